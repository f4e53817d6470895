"""Random customers, staff and faults, which act on a shop that follows the payment recipe."""

import collections
import contextlib

import quorder

import harness
from system.payments import shop
from system.payments.books import PRICE

STEPS = harness.scale(120, 120, 600)
UNDO_CANCEL = "--event cancel --end refund=VOID --restart PLACED --restart APPLIED"


class History(shop.Shop):
    def setUp(self):
        super().setUp()
        self.sales, self.cancelled, self.archive = [], set(), {}
        self.unreported = []  # Refunds that staff have made at the provider.
        self.delayed = []  # Reports that the provider has not delivered yet.
        self.undone, self.returns = [], set()
        self.missed = self.move_in(6)[-1]

    def payments(self):
        return list(self.books.payments.values())

    def pick(self, machine, *states):
        """Returns a list of at most one order."""
        orders = list(self.q.orders(machine, states=states))
        return self.rng.sample(orders, min(1, len(orders)))

    def check_out(self):
        self.sales.append(f"s-{len(self.sales)}")
        self.buy(self.sales[-1])

    def pay(self):
        """Pays for a recent sale, or the next one. Some webhooks are lost."""
        sale = f"s-{max(0, len(self.sales) - self.rng.randrange(4))}"
        payment = self.books.charge(sale, self.rng.choice([PRICE] * 8 + [(1, "EUR"), (1999, "JPY")]))
        if self.rng.random() < 0.8:
            self.deliver(payment)

    def redeliver(self):
        self.deliver(self.rng.choice(self.payments()))
        self.deliver_refund(self.rng.choice(self.books.refunds))
        for report in self.rng.sample(self.books.reports, min(1, len(self.books.reports))):
            self.deliver_report(report)

    def load_file(self):
        self.load(self.payments()[-self.rng.randint(1, 30):])

    def refund_at_provider(self):
        payment = self.rng.choice(self.payments()[-15:])
        if payment.remainder > 0 and payment.id not in self.books.disputes:
            cents = self.rng.choice([payment.remainder, self.rng.randint(1, payment.remainder)])
            self.unreported.append(self.refund(payment.id, cents))

    def refund(self, payment_id, cents, key=None):
        """Half of the refunds stay pending, until they succeed or are cancelled."""
        refund = self.books.refund(payment_id, cents, key)
        if refund and self.rng.random() < 0.5:
            self.books.pending.add(refund[1])
        return refund

    def end_pending_refund(self):
        pending = [refund for refund in self.books.refunds if self.books.status(refund[1]) == "pending"]
        for refund in self.rng.sample(pending, min(1, len(pending))):
            if self.rng.random() < 0.5:
                self.books.pending.remove(refund[1])
                self.unreported.append(refund)
            else:
                self.delayed.append(self.books.fail_refund(*refund))

    def report_early(self):
        """A dispute or a refund overtakes the webhook of a new payment, which must then pay no sale."""
        self.check_out()
        payment = self.books.charge(self.sales[-1])
        if self.rng.random() < 0.5:
            self.deliver_report(self.books.dispute(payment))
        else:
            self.deliver_refund(self.refund(payment.id, self.rng.choice([500, payment.cents])))
        self.deliver(payment)
        self.assertEqual(self.q.get(payment.sale).state, "PLACED")

    def reverse_at_provider(self):
        """Fails a refund or a capture, or opens or closes a dispute. The report may overtake others."""
        books, payment = self.books, self.rng.choice([self.missed, *self.payments()[-15:]])
        refund = self.rng.choice(books.refunds[-8:])
        kind = self.rng.choice(["refund"] * 3 + ["dispute"] * 2 + ["won", "lost", "capture"])
        if kind == "refund" and refund[1] not in books.failed:
            self.delayed.append(books.fail_refund(*refund))
        elif payment.id in books.disputes or (kind in ("won", "lost") and books.disputes):
            disputed = books.payments[self.rng.choice(list(books.disputes))]
            self.delayed.append(books.close_dispute(disputed, "won" if kind == "won" else "lost"))
        elif kind == "capture" and payment.refunded == 0:
            self.delayed.append(books.fail_capture(payment))
        elif payment.remainder > 0:
            self.delayed.append(books.dispute(payment))
        if self.delayed and self.rng.random() < 0.7:
            self.deliver_report(self.delayed.pop())

    def catch_up(self):
        """Some refunds and reports precede their payment."""
        while self.unreported:
            refund = self.unreported.pop()
            if self.rng.random() < 0.5:
                self.deliver(self.books.payments[refund[0]])
            self.deliver_refund(refund)
        while self.delayed:
            self.deliver_report(self.delayed.pop())

    def work(self):
        """No worker can allow for a report that it cannot know. Its own refunds may stay unreported."""
        self.catch_up()
        waiting, count = self.reported(), len(self.books.refunds)
        super().work(self.refund)
        self.assertFalse(waiting & {refund[0] for refund in self.books.refunds[count:]})
        jobs = collections.Counter(job.attributes["payment_id"]
                                   for job in self.q.orders("refund", states=["DUE", "PAYING", "DEAD"]))
        self.assertLessEqual(max(jobs.values(), default=0), 1, jobs)

    def reported(self):
        reports = self.q.orders("remittance", state="CONFLICT_DEAD")
        return {report.attributes["conflicts_with"] for report in reports}

    def take_back(self):
        for order in self.pick("remittance", "APPLIED"):
            self.q.send(order.id, "refund")
            self.returns.add(order.id)
            if order.id in self.books.shipped.values():
                self.books.returned.add(order.id)

    def ship(self, sale):
        self.q.send(sale.id, "ship", tracking_id="t-1")
        self.assertNotIn(sale.id, self.books.shipped)
        self.books.shipped[sale.id] = sale.attributes["payment_id"]

    def check_may_ship(self, payment):
        """If the import has missed the payment, only a report from a webhook stops its sale."""
        is_missed = payment is self.missed
        for report in self.reports(payment):
            self.assertTrue(is_missed and not report.startswith("report-"), f"reported: {payment}, {report}")
        unknown = {refund[0] for refund in self.unreported} | {report.payment for report in self.delayed}
        self.assertTrue(payment.remainder > 0 or payment.id in unknown or is_missed, f"refunded: {payment}")

    def pack(self):
        for sale in self.pick("purchase", "PACKING"):
            self.check_may_ship(self.books.payments[sale.attributes["payment_id"]])
            self.ship(sale)
        for sale in self.pick("purchase", "PAID"):
            self.q.send(sale.id, "pack")

    def cancel(self):
        for sale in self.pick("purchase", "PLACED", "PAID", "SUSPENDED"):
            # Refused until staff have found the payment that the import has missed.
            with contextlib.suppress(quorder.NotFound, quorder.InvalidTransition):
                self.q.send(sale.id, "cancel")
                self.cancelled.add(sale.id)

    def undo_something(self):
        for sale in self.pick("purchase", "PAID"):
            self.undo(sale.attributes["payment_id"], statuses=(0, 1))
            if self.q.get(sale.id).state != "PAID":
                self.undone.append((sale.attributes["payment_id"], shop.UNDO_OPTIONS))
        for sale in self.pick("purchase", "CANCELLED"):
            self.undo(sale.id, UNDO_CANCEL, (0, 1))
            if self.q.get(sale.id).state != "CANCELLED":
                self.cancelled.discard(sale.id)
                self.undone.append((sale.id, UNDO_CANCEL))

    def decide_on_reports(self):
        for report in self.pick("remittance", "CONFLICT_DEAD"):
            payment = self.books.payments[report.attributes["conflicts_with"]]
            if payment.id not in self.books.disputes:
                self.catch_up()
                self.settle_reports(payment)
        for sale in self.pick("purchase", "SUSPENDED"):
            paid_by = sale.attributes["payment_id"]
            if paid_by not in self.reported() and self.q.get(paid_by).state == "APPLIED":
                self.resume(sale.id)

    def decide(self):
        """Follows the runbook's tables."""
        for order in self.pick("remittance", "REFUNDED_DEAD"):
            sales = (self.archive | self.orders("purchase")).values()
            if all(sale.attributes.get("payment_id") != order.id for sale in sales):
                self.q.send(order.id, "confirm_refund")
        for order in self.pick("remittance", "DEAD"):
            payment = self.books.payments[order.id]
            paid = [sale for sale in (self.archive | self.orders("purchase")).values()
                    if sale.attributes.get("payment_id") == payment.id and sale.state != "CANCELLED"]
            unpaid = self.pick("purchase", "PLACED")  # Usually not the sale that the payment names.
            if self.reports(payment):
                continue
            if payment.refunded != order.attributes.get("refunded_cents", 0):
                self.load([payment])
                self.record_reports(payment)
            elif paid and payment.id not in self.books.returned:
                self.q.send(payment.id, "dismiss_as_booked", sale=paid[0].id)
            elif (unpaid and (payment.cents, payment.currency) == PRICE and self.rng.random() < 0.7
                  and not {"refund_ids", "reopened"} & order.attributes.keys()
                  and payment.id not in self.books.returned):
                self.q.send(payment.id, "apply", sale=unpaid[0].id)
            else:
                self.q.send(payment.id, "refund")

    def trade(self, steps=STEPS, has_staff=True):
        """Without staff, only reports get decisions."""
        weights = {self.check_out: 7, self.pay: 10, self.redeliver: 5, self.load_file: 1, self.work: 3,
                   self.refund_at_provider: 3, self.pack: 4, self.cancel: 2, self.reverse_at_provider: 4,
                   self.decide_on_reports: 3, self.end_pending_refund: 2, self.report_early: 1}
        if has_staff:
            weights |= {self.decide: 4, self.undo_something: 1, self.take_back: 1}
        for step in self.rng.choices(list(weights), list(weights.values()), k=steps):
            step()

    def settle(self):
        self.check_out()  # For the last early payment.
        self.load(self.payments())
        self.work()
        while self.pick("purchase", "PAID", "PACKING"):
            self.pack()
        self.load(self.payments())
        self.books.check_money(self.reported() | self.orders("remittance", state="REFUNDED_DEAD").keys())

    def check(self):
        self.settle()
        for order in self.orders("remittance", state="RECEIVED").values():
            self.assertIn(order.attributes["sale"], self.archive)
            self.q.send(order.id, "escalate")  # As its timeout would.
        waiting = self.orders("remittance", states=["DEAD", "REFUNDED_DEAD"])
        self.books.check_differences(self.orders("remittance"), self.reported() | waiting.keys())
        for payment in waiting:  # If a file has recreated it after retention, its reports are missing.
            self.record_reports(self.books.payments[payment])
        for payment in list(self.books.disputes):
            self.deliver_report(self.books.close_dispute(self.books.payments[payment], "lost"))
        for payment in sorted(self.reported()):
            self.settle_reports(self.books.payments[payment])
        self.settle()
        payments = {key: order for key, order in self.orders("remittance").items()
                    if "report" not in order.attributes}
        self.books.check_orders(payments, self.archive | self.orders("purchase"))
