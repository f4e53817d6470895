"""
Goal: a dispute, a failed refund, a failed capture or a refused refund stops the parcel and the refunds, and
staff can then correct the books. No sequence of events breaks the invariants of a reversal.
Method: cause each report, and follow the runbook's tables. Search the definitions with `explore`.
"""

import decimal
import json
import pathlib
import re
import tempfile
import unittest

import quorder

import harness
from system.payments import shop

# A refund is queued only from DEAD or APPLIED, so no live job in these states means never two. A suspended
# sale can be cancelled in each state of its payment but RECEIVED, VOID and, after 400 days, CLOSED.
RULES = ["p-1 where size(reversed_ids) > size(refund_ids)",
         *(f"p-1 = {payment} and p-1.refund.4 = {job}"
           for payment in ("DEAD", "APPLIED") for job in ("DUE", "PAYING", "DEAD")),
         *(f"o-1 = SUSPENDED and p-1 = {payment}" for payment in ("RECEIVED", "VOID")),
         *(f"o-1 = {sale} and p-1 = REFUNDING" for sale in ("PAID", "PACKING", "DEAD"))]
FLOW = ["put stock/mug 1",
        "o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 2} -> PLACED",
        "p-1 create remittance {sale: o-1, cents: 2, currency: EUR} -> RECEIVED",
        "p-1 apply -> APPLIED",
        "p-1 record_refund {refund_id: r-1, refund_cents: 1} -> APPLIED",
        *(f"never {rule}" for rule in RULES),
        f"explore {harness.scale(5000, 5000, 200_000)} allow-traps"]
# The decimal places of amounts in the providers' APIs.
DECIMALS = {"Stripe": {"ISK": 2, "UGX": 2, "MGA": 0, "HUF": 2, "JPY": 0},
            "Adyen": {"CLP": 2, "ISK": 2, "CVE": 0, "IDR": 0, "KWD": 3}}


class Search(unittest.TestCase):
    def search(self, old="", new=""):
        """Each job reaches DEAD at its first failure. Replaces `old` in the definitions."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, source in shop.DEFINITIONS.items():
            source = re.sub(r"(?m)^#.*\n", "", source).replace("failures >= 24", "failures >= 0")
            flow = "".join(f"#> {line}\n" for line in FLOW if name == "remittance")
            (folder / f"{name}.yaml").write_text(flow + source.replace(old, new))
        done = harness.ctl("machine", "test", "-o", "json", *folder.iterdir(), status=None)
        return [one.get("reason") for row in json.loads(done.stdout) for one in row.get("explorations", [])]

    def test_the_invariants_hold(self):
        self.assertEqual(self.search(), [None])

    def test_each_guard_is_needed(self):
        for old, new in ((" and not refund_id in reversed_ids", ""), ("event: withdraw", "event: void"),
                         (", when: reopened = nil", ""),
                         (", {order: sale, event: suspend, optional: true}", "")):
            self.assertIn("never", self.search(old, new)[0], old)


class Reports(shop.Shop):
    def paid(self, sale):
        payment = self.sell(sale)
        self.deliver(payment)
        return payment

    def deliver_twice(self, report):
        for _ in range(2):
            self.deliver_report(report)

    def keys(self, payment):
        return [self.books.keys[refund] for owner, refund, _ in self.books.refunds if owner == payment.id]

    def check_won_dispute(self):
        payment = self.paid("won")
        self.deliver_twice(self.books.dispute(payment))
        self.expect(payment, "APPLIED", "SUSPENDED", 0)
        self.deliver_twice(self.books.close_dispute(payment, "won"))
        self.assertEqual(len(self.reports(payment)), 2)
        self.settle_reports(payment)
        self.resume(payment.sale)
        self.deliver_twice(self.books.reports[-2])
        self.expect(payment, "APPLIED", "PAID", 0)

    def check_lost_dispute_of_a_cancelled_sale(self):
        payment = self.paid("lost")
        self.deliver_twice(self.books.dispute(payment))
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDING", "CANCELLED", 0)
        self.assertFalse(self.q.get(self.q.get(payment.id).attributes["refund"]).final)
        self.deliver_twice(self.books.close_dispute(payment, "lost"))
        self.settle_reports(payment)
        self.expect(payment, "REFUNDED", "CANCELLED", 1999)

    def check_failed_capture(self):
        """Adyen's cancellation has the same row in the runbook."""
        self.assertIn("successful `CANCELLATION`", shop.providers_of("`on_reversal`")["Adyen"])
        payment = self.paid("capture")
        self.deliver_twice(self.books.fail_capture(payment))
        self.settle_reports(payment)
        self.expect(payment, "REFUNDED_DEAD", "SUSPENDED", 1999)
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDED", "CANCELLED", 1999)

    def check_return_whose_refunds_fail(self):
        """The first failure overtakes the report of its success."""
        payment = self.paid("return")
        self.q.send(payment.id, "refund")
        for is_recorded in False, True:
            self.expect(payment, "REFUNDING", "SUSPENDED", 1999)
            refund = self.books.refunds[-1]
            if is_recorded:
                self.deliver_refund(refund)
            self.deliver_twice(self.books.fail_refund(*refund))
            self.settle_reports(payment)
            self.deliver_refund(refund)
            self.expect(payment, "DEAD", "SUSPENDED", 0)
            self.q.send(payment.id, "refund")
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDING", "CANCELLED", 1999)
        self.assertEqual(self.keys(payment), [f"{payment.id}.refund", *(
            f"{payment.id}.refund.{refund}" for _, refund, _ in self.books.refunds[-3:-1])])

    def check_partial_refund_that_fails_while_the_rest_is_queued(self):
        payment = self.paid("partial")
        refund = self.books.refund(payment.id, 500)
        self.deliver_refund(refund)
        self.q.send(payment.sale, "cancel")
        self.deliver_twice(self.books.fail_refund(*refund))
        self.expect(payment, "REFUNDING", "CANCELLED", 0)
        self.settle_reports(payment)
        self.q.send(payment.id, "refund")
        self.expect(payment, "REFUNDING", "CANCELLED", 1999)
        jobs = self.q.orders("refund", match={"payment_id": payment.id})
        self.assertEqual([job.state for job in jobs], ["VOID", "PAID"])

    def check_partial_refunds_that_fail(self):
        """Together they exceed the payment, but only one is owed."""
        payment = self.paid("twice")
        for _ in range(2):
            refund = self.books.refund(payment.id, 1000)
            self.deliver_refund(refund)
            self.deliver_twice(self.books.fail_refund(*refund))
        self.settle_reports(payment)
        self.deliver_refund(self.books.refund(payment.id, 1000))
        self.expect(payment, "DEAD", "SUSPENDED", 1000)
        self.q.send(payment.id, "dismiss_as_booked", sale=payment.sale)
        self.resume(payment.sale)
        self.expect(payment, "APPLIED", "PAID", 1000)

    def check_amounts_that_no_payment_has(self):
        payment = self.paid("sign")
        for cents in 0, -1999:
            self.handlers.on_reversal(self.q, payment.id, f"sign{cents}", cents, "EUR", "reversed")
        self.assertEqual(len(self.reports(payment)), 2)

    def check_worker_that_crashes_after_its_call(self):
        def call_provider(*call):
            calls.append(call)
            if len(calls) == 1:
                raise ConnectionError("the response is lost")
        payment, calls = self.paid("crash"), []
        self.q.send(payment.sale, "cancel")
        self.handlers.pay_refunds(self.q, call_provider)
        self.assertEqual(calls, [(payment.id, 1999, f"{payment.id}.refund")] * 2)

    def check_refund_that_was_undone(self):
        payment = self.paid("undone")
        refund = self.books.refund(payment.id, 1999)
        self.deliver_refund(refund)
        self.undo(payment.id, "--event record_refund --restart APPLIED")
        self.assertEqual(self.q.get(payment.sale).state, "PAID")
        self.deliver_refund(refund)
        recorded = self.q.get(payment.id)
        self.assertEqual((recorded.state, self.q.get(payment.sale).state), ("REFUNDED_DEAD", "SUSPENDED"))
        self.assertEqual(recorded.attributes["refund_ids"], [refund[1]])
        self.deliver_refund(refund)
        self.assertEqual(self.q.get(payment.id).version, recorded.version)

    def check_early_refund(self):
        for sale, arrive in ("webhook", self.deliver), ("file", lambda payment: self.load([payment])):
            payment = self.sell(sale)
            for _ in range(2):
                self.deliver_refund((payment.id, f"early-{sale}", 500))
            arrive(payment)
            self.expect(payment, "DEAD", "PLACED", 0)
            self.assertEqual(list(self.reports(payment)), [f"report-early-{sale}"])

    def check_refund_of_an_ended_payment(self):
        for state in "VOID", "CLOSED":
            payment = self.paid(state)
            self.call("order.amend", id=payment.id, state=state, reason="ended")
            refund = self.books.refund(payment.id, 500)
            for _ in range(2):
                self.deliver_refund(refund)
            self.assertEqual(len(self.reports(payment)), 1)

    def check_contradiction(self):
        payment = self.paid("contradicted")
        self.handlers.on_payment(self.q, payment.id, payment.sale, 19, "EUR")
        self.expect(payment, "APPLIED", "SUSPENDED", 0)

    def check_pending_refund_that_is_cancelled(self):
        payment = self.paid("pending")
        refund = self.books.refund(payment.id, 1999)
        self.books.pending.add(refund[1])
        self.deliver_refund(refund)
        self.assertEqual(self.q.get(payment.sale).state, "SUSPENDED")
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDED", "CANCELLED", 1999)
        self.deliver_twice(self.books.fail_refund(*refund))
        self.settle_reports(payment)
        self.deliver_refund(refund)
        self.expect(payment, "DEAD", "CANCELLED", 0)

    def check_dispute_that_a_refund_settles(self):
        """Staff record the refund before its webhook arrives, or after."""
        for is_early in True, False:
            payment = self.paid(f"claim-{is_early}")
            self.handlers.on_reversal(self.q, payment.id, payment.sale, 500, "EUR", "dispute")
            refund = self.books.refund(payment.id, 500)
            if not is_early:
                self.deliver_refund(refund)
            self.q.send(payment.id, "record_refund", refund_id=refund[1], refund_cents=500)
            self.q.send(f"report-{payment.sale}", "void")
            self.deliver_refund(refund)
            self.q.send(payment.sale, "cancel")
            self.expect(payment, "REFUNDING", "CANCELLED", 1999)

    def check_dispute_of_a_missed_payment(self):
        """The payment is missing, or a redelivery has left it unmatched."""
        for is_delivered in False, True:
            payment = self.missed(f"missed-{is_delivered}")
            if is_delivered:
                self.deliver(payment)
            self.deliver_twice(self.books.dispute(payment))
            self.expect(payment, "DEAD", "SUSPENDED", 0)
            self.deliver_twice(self.books.close_dispute(payment, "won"))
            self.settle_reports(payment)
            self.q.send(payment.id, "dismiss_as_booked", sale=payment.sale)
            self.resume(payment.sale)
            self.deliver_twice(self.books.reports[-2])
            self.expect(payment, "APPLIED", "PAID", 0)

    def check_webhooks_that_cannot_be_recorded(self):
        handlers, known = self.handlers, self.orders("remittance").keys()
        handlers.on_payment(self.q, "card-check", "save-card", 0, "EUR")
        self.assertEqual(self.orders("remittance").keys(), known)
        webhooks = [(handlers.on_payment, "negative", "s", -1, "EUR"),
                    (handlers.on_payment, None, "s", 1, "EUR"),
                    (handlers.on_payment, "x" * 200, "s", 1, "EUR"),
                    (handlers.on_payment, "bare", "s", None, None),
                    (handlers.on_refund, None, "orphan", 1),
                    (handlers.on_refund, "p-0", "zero", 0),
                    (handlers.on_refund, "p-0", None, 1),
                    (handlers.on_reversal, None, "second", 1, "EUR", "lost"),
                    (handlers.on_reversal, "", None, None, None, "lost"),
                    *((handlers.on_payment, "odd", "s", cents, "EUR")
                      for cents in (False, 19.99, "19.99", decimal.Decimal("19.99"), 2 ** 70)),
                    (handlers.on_payment, "odd", "s", 1, 978),
                    (handlers.on_payment, 4711, "s", 1, "EUR"),
                    (handlers.on_payment, "x" * 70_000, "s", 1, "EUR"),
                    (handlers.on_refund, "odd", "x" * 125, 1),
                    (handlers.on_refund, "odd", 4711, "5.00"),
                    (handlers.on_reversal, "odd", "x" * 125, 1, "EUR", "lost"),
                    (handlers.on_reversal, 4711, 4712, 19.99, 978, "lost")]
        for handler, *values in webhooks:
            handler(self.q, *values)
        added = [order.state for key, order in self.orders("remittance").items() if key not in known]
        self.assertEqual(added, ["CONFLICT_DEAD"] * len(webhooks))

    def missed(self, sale):
        payment = self.sell(sale)
        self.q.send(sale, "pay", payment_id=payment.id)
        return payment

    def check_invalid_dispute(self):
        payment = self.missed("decimal")
        self.handlers.on_reversal(self.q, payment.id, "decimal", "19.99", "EUR", "dispute")
        (report,) = self.reports(payment).values()
        self.assertRegex(report.attributes["report"], r"^invalid amount 19\.99: dispute$")
        self.assertEqual(self.q.get(payment.sale).state, "SUSPENDED")

    def check_report_whose_id_is_taken(self):
        """A sale has the id, or a report about another payment, or one with another amount or text."""
        self.buy("report-sale")
        for number, event in enumerate(("sale", "shared", "shared", "x" * 125)):
            payment = self.paid(f"taken-{number}")
            reports = [(1999, "dispute"), (500, "dispute"), (500, "second dispute")]
            for cents, text in reports * 2:
                self.handlers.on_reversal(self.q, payment.id, event, cents, "EUR", text)
            self.assertCountEqual([(one.attributes["cents"], one.attributes["report"])
                                   for one in self.reports(payment).values()], reports)
            self.assertEqual(self.q.get(payment.sale).state, "SUSPENDED")

    def check_empty_refund_id(self):
        payment = self.paid("empty")
        self.deliver_refund(self.books.refund(payment.id, 100))
        for cents in 200, 300:
            self.handlers.on_refund(self.q, payment.id, "", cents)
        self.assertEqual(sorted(one.attributes["cents"] for one in self.reports(payment).values()),
                         [200, 300])
        self.assertEqual(self.q.get(payment.id).attributes["refunded_cents"], 100)

    def check_strings_that_cannot_be_stored(self):
        handlers = self.handlers
        for bad, stored in ("é\0", "é?"), ("ü\ud800", "ü?"), ("😀" * 20_000, "😀" * 500):
            for named, handler, *values in ((stored, handlers.on_payment, bad, "s", 1, "EUR"),
                                            (stored, handlers.on_refund, bad, "escaped", 1),
                                            (stored, handlers.on_reversal, bad, bad, 1, bad, bad),
                                            ("odd", handlers.on_payment, "odd", bad, 1, "EUR"),
                                            ("odd", handlers.on_refund, "odd", bad, 1),
                                            ("odd", handlers.on_reversal, "odd", "escaped", 1, "EUR", bad)):
                known = self.orders("remittance")
                handler(self.q, *values)
                (report,) = (one for key, one in self.orders("remittance").items() if key not in known)
                self.assertEqual(report.attributes["conflicts_with"], named)
                self.assertIn(stored[:100], named + report.attributes["report"])

    def check_token_that_cannot_read_sales(self):
        payment = self.paid("unread")
        self.call("access.put", name="hook", may=["read", "write"], machines=["remittance"],
                  tokens=[shop.digest("hook")])
        with quorder.Client(self.cluster.address(1), token="hook", timeout=harness.HANG) as q:
            for _ in range(2):
                self.handlers.on_reversal(q, payment.id, "unread", 1999, "EUR", "dispute")
            self.assertEqual(list(self.reports(payment)), ["report-unread"])
            self.buy("report-hidden")
            self.handlers.on_reversal(q, payment.id, "hidden", 1999, "EUR", "dispute")
        self.assertEqual(len(self.reports(payment)), 2)
        self.assertEqual(self.q.get(payment.sale).state, "SUSPENDED")

    def check_report_with_a_wrong_id(self):
        """The runbook's second report stops a queued refund, and a sale whose payment was missed."""
        queued, missed = self.paid("wrong-queued"), self.missed("wrong-missed")
        self.q.send(queued.sale, "cancel")
        for payment, command in ((queued, shop.SECOND_REPORT.partition("-a suspends")[0]),
                                 (missed, shop.SECOND_REPORT)):
            self.handlers.on_reversal(self.q, None, payment.sale, 1999, "EUR", "dispute")
            self.shell(command.replace("REPORT", f"report-{payment.sale}").replace("PAYMENT", payment.id)
                       .replace("SALE", payment.sale), "shop")
        self.expect(queued, "REFUNDING", "CANCELLED", 0)
        self.expect(missed, "DEAD", "SUSPENDED", 0)

    def check_full_refund_of_a_missed_payment(self):
        """The first refund is partial. A second payment's refund leaves the sale alone."""
        payment = self.missed("missed-refund")
        second = self.books.charge(payment.sale)
        for one, cents in (second, 1999), (payment, 999):
            self.deliver(one)
            self.deliver_refund(self.books.refund(one.id, cents))
        self.expect(payment, "DEAD", "PAID", 999)
        refund = self.books.refund(payment.id, 1000)
        for _ in range(2):
            self.deliver_refund(refund)
        self.expect(payment, "REFUNDED_DEAD", "SUSPENDED", 1999)
        self.q.send(*self.reports(payment), "void")
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDED", "CANCELLED", 1999)

    def check_unmatched_payment_that_staff_refund(self):
        """They overlook its sale, or follow the runbook, which stops the sale before the webhook."""
        for state in "PAID", "SUSPENDED":
            payment = self.missed(f"owed-{state}")
            self.deliver(payment)
            self.amend(payment.sale, state)
            self.q.send(payment.id, "refund")
            self.expect(payment, "REFUNDING", state, 1999)
            self.deliver_refund(self.books.refunds[-1])
            self.expect(payment, "REFUNDED", "SUSPENDED", 1999)
            self.assertEqual(len(self.reports(payment)), state == "PAID")

    def check_missed_payment_that_has_failed(self):
        payment = self.missed("missed-failed")
        self.deliver(payment)
        self.amend(payment.sale, "SUSPENDED")
        self.q.send(payment.id, "record_refund", refund_id="failed-capture", refund_cents=1999)
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDED", "CANCELLED", 0)

    def check_crash_after_recording_a_full_refund(self):
        payment = self.missed("missed-crash")
        self.deliver(payment)
        refund = self.books.refund(payment.id, 1999)
        self.q.send(payment.id, "record_refund", refund_id=refund[1], refund_cents=1999, request_id=refund[1])
        self.deliver_refund(refund)
        self.expect(payment, "REFUNDED_DEAD", "SUSPENDED", 1999)

    def check_money_that_the_shop_keeps(self):
        """Staff cancel a refund on purpose, or the money arrives after a failed capture."""
        for sale, refund_id, end in ("kept", "r-kept", "CANCELLED"), ("arrived", "failed-capture", "PAID"):
            payment = self.paid(sale)
            self.q.send(payment.id, "record_refund", refund_id=refund_id, refund_cents=1999)
            if end == "CANCELLED":
                self.q.send(sale, "cancel")
            self.q.send(payment.id, "reverse_refund", refund_id=refund_id, refund_cents=1999)
            self.q.send(payment.id, "dismiss_as_booked", sale=sale)
            if end == "PAID":
                self.resume(sale)
            self.expect(payment, "APPLIED", end, 0)

    def cancel_refund(self, payment):
        refund = self.books.refund(payment.id, payment.cents)
        self.deliver_refund(refund)
        self.deliver_report(self.books.fail_refund(*refund))
        self.record_reports(payment)
        self.q.send(*self.reports(payment), "void")

    def check_kept_money_for_an_unpaid_sale(self):
        payment = self.books.charge("unpaid")
        self.deliver(payment)
        self.cancel_refund(payment)
        self.buy(payment.sale)
        self.assertRaises(quorder.InvalidTransition, self.q.send, payment.id, "apply", sale=payment.sale)
        self.shell(shop.ALLOW_APPLY.replace("PAYMENT", payment.id), "operator")
        self.q.send(payment.id, "apply", sale=payment.sale)
        self.expect(payment, "APPLIED", "PAID", 0)

    def check_kept_money_that_pays_no_sale(self):
        """The payment has no sale, or is the second one. A later refund does not stop the sale."""
        first = self.paid("paid-twice")
        for sale in None, first.sale:
            payment = self.books.charge(sale)
            self.deliver(payment)
            self.cancel_refund(payment)
            self.shell(shop.CLOSE.replace("PAYMENT", payment.id), "operator")
            self.deliver(payment)
            self.assertEqual((self.q.get(payment.id).state, self.reports(payment)), ("CLOSED", {}))
            self.deliver_refund(self.books.refund(payment.id, 1999))
            self.assertEqual(len(self.reports(payment)), 1)
        self.expect(first, "APPLIED", "PAID", 0)

    def check_capture_that_fails_again(self):
        """The runbook's suffix records the second failure, so nothing is refunded."""
        (suffix,) = re.findall(r"`failed-capture` is in .* append `(.*?)`", shop.DECISIONS)
        payment = self.paid("again")
        for event in "record_refund", "reverse_refund":
            self.q.send(payment.id, event, refund_id="failed-capture", refund_cents=1999)
        self.q.send(payment.id, "dismiss_as_booked", sale=payment.sale)
        self.q.send(payment.id, "record_refund", refund_id=f"failed-capture{suffix}", refund_cents=1999)
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDED", "CANCELLED", 0)

    def check_webhooks_that_cannot_be_stored(self):
        """The handler raises an exception, so that the provider retries."""
        self.call("access.put", name="reader", may=["read"], tokens=[shop.digest("reader")])
        with quorder.Client(self.cluster.address(1), token="reader", timeout=harness.HANG) as q:
            self.assertRaises(quorder.Forbidden, self.handlers.on_payment, q, "new", "s", 1, "EUR")
            self.assertRaises(quorder.Forbidden, self.handlers.on_refund, q, "p-0", "new", 1)
            self.assertRaises(quorder.Forbidden, self.handlers.on_reversal, q, "p-0", "new", 1, "EUR", "lost")

    def check_minor_units(self):
        """A converted webhook agrees with a file that has 500 whole units."""
        for provider, decimals in DECIMALS.items():
            for currency, digits in decimals.items():
                payment, cents = f"{provider}-{currency}", 500 * 10 ** digits
                if currency in shop.providers_of("divide by 100")[provider]:
                    cents //= 100
                if currency in shop.providers_of("multiply by 100")[provider]:
                    cents *= 100
                (self.folder / "units.csv").write_text(f"id,Amount,currency\n{payment},500,{currency}\n")
                self.shell("quorderctl order send units.csv -m remittance --event create "
                           "--map 'Amount*money=cents'", "shop")
                self.assertEqual(self.q.get(payment).attributes["cents"], cents, payment)

    def test_reports(self):
        self.check_won_dispute()
        self.check_lost_dispute_of_a_cancelled_sale()
        self.check_failed_capture()
        self.check_return_whose_refunds_fail()
        self.check_partial_refund_that_fails_while_the_rest_is_queued()
        self.check_partial_refunds_that_fail()
        self.check_amounts_that_no_payment_has()
        self.check_worker_that_crashes_after_its_call()
        self.check_early_refund()
        self.check_refund_of_an_ended_payment()
        self.check_contradiction()
        self.check_pending_refund_that_is_cancelled()
        self.check_dispute_that_a_refund_settles()
        self.check_dispute_of_a_missed_payment()
        self.check_webhooks_that_cannot_be_recorded()
        self.check_invalid_dispute()
        self.check_token_that_cannot_read_sales()
        self.check_report_with_a_wrong_id()
        self.check_full_refund_of_a_missed_payment()
        self.check_unmatched_payment_that_staff_refund()
        self.check_missed_payment_that_has_failed()
        self.check_crash_after_recording_a_full_refund()
        self.check_money_that_the_shop_keeps()
        self.check_report_whose_id_is_taken()
        self.check_empty_refund_id()
        self.check_strings_that_cannot_be_stored()
        self.check_kept_money_for_an_unpaid_sale()
        self.check_kept_money_that_pays_no_sale()
        self.check_capture_that_fails_again()
        self.check_webhooks_that_cannot_be_stored()
        self.check_minor_units()
        self.check_refund_that_was_undone()  # Last, because a file then refuses its row.
