"""
Goal: every payment ends up applied, refunded or waiting, and none is refunded twice. No customer gets both
goods and money without an alert, and each difference from the provider's books has a waiting order.
Method: random customers, staff and faults act on a shop that follows the manual, through an import, a restore
and retention. Refunds stay pending, fail or are cancelled, and reports overtake their payments. The provider
and the warehouse keep their own books. A handler that refunds on refusal fails, and so does that of 0.8.0.
"""

import contextlib
import re

import quorder

import harness
from system.payments import released, shop
from system.payments.history import History
from system.payments.reconciliation import Reconciliation

DIRECT = """
from quorder import InvalidTransition, NotFound

def on_payment(q, payment_id, sale, cents, currency):
    try:
        q.send(sale, "pay", payment_id=payment_id, request_id=payment_id)
    except InvalidTransition:
        q.create(f"refund-{payment_id}", "refund", about=sale, payment_id=payment_id, request_id=payment_id)
    except NotFound:
        pass  # The provider retries.
"""


class Ledger(Reconciliation):
    def deliver_refund(self, refund):
        """A webhook must count at once. Otherwise only the next file would stop the sale."""
        super().deliver_refund(refund)
        payment, report = self.call("order.get_many", ids=[refund[0], f"report-{refund[1]}"])["orders"]
        self.assertTrue(report or refund[1] in payment["attributes"].get("refund_ids", []), refund)

    def set_retention(self, increment, keep):
        for name in "purchase", "remittance":
            source = re.sub(r"(?m)(?<=^version: )\d+", lambda old: str(int(old[0]) + increment),
                            shop.DEFINITIONS[name])
            self.call("machine.put", source=f"{source}keep: {keep}\n", accept=["retention"])

    def remove_old_orders(self):
        """Retention removes ended sales, and half of the settled payments. The others lose their events."""
        for sale in self.orders("purchase", state="PLACED"):
            self.q.send(sale, "cancel")  # As its timeout would.
        self.archive = self.orders("purchase", states=["SHIPPED", "CANCELLED"])
        for order in list(self.q.orders("remittance", states=["APPLIED", "REFUNDED"]))[::2]:
            if order.attributes["sale"] in self.archive:
                self.call("order.amend", id=order.id, state="CLOSED", reason="400 days have passed")
        self.assertTrue(self.orders("remittance", state="CLOSED"))
        self.set_retention(1, "1s")
        harness.eventually(lambda: not self.orders("remittance", state="CLOSED")
                           and not self.archive.keys() & self.orders("purchase").keys(), what="retention")
        self.set_retention(2, "400d")
        self.load_statuses = (0, 1)  # Without its first event, a reassigned payment differs from its row.

    def test_the_books_agree(self):
        self.trade()
        self.back_up()
        self.trade()
        self.restore_and_reconcile()
        self.trade()
        self.check()
        self.remove_old_orders()
        self.check()
        self.trade()
        self.check()


class ReleasedHandler(History):
    handlers = released

    def deliver_refund(self, refund):
        with contextlib.suppress(quorder.NotFound):
            super().deliver_refund(refund)

    def deliver_report(self, report):
        """That recipe passes chargebacks to `on_refund`, and ignores failures."""
        if report.kind == "dispute":
            self.deliver_refund((report.payment, report.subject, report.cents))

    def decide_on_reports(self):
        """No report waits."""

    def report_early(self):
        """That recipe loses an early report."""

    def check_may_ship(self, payment):
        """Only the books may show the difference."""

    def test_the_books_show_a_difference(self):
        with self.assertRaisesRegex(AssertionError, "unnoticed difference"):
            for _ in range(10):
                self.trade()
                self.catch_up()
                self.load(self.payments())
                waiting = self.orders("remittance", states=["DEAD", "REFUNDED_DEAD"])
                self.books.check_differences(self.orders("remittance"), waiting)


class DirectHandler(History):
    handlers = shop.handlers_of(DIRECT)

    def load(self, payments, token=None):
        for payment in payments:
            self.deliver(payment)

    def deliver_refund(self, refund):
        """This shop does not record refunds."""

    def refund_at_provider(self):
        """Omitted, so that each loss is the handler's own."""

    reverse_at_provider = take_back = decide_on_reports = report_early = refund_at_provider

    def check_may_ship(self, payment):
        """Only the books may show the loss."""

    def work(self):
        for refund in self.q.take("refund", "DUE", "take", limit=100):
            payment = self.books.payments[refund.attributes["payment_id"]]
            self.books.refund(payment.id, payment.cents)
            self.q.send(refund.id, "paid")

    def test_the_books_show_a_loss(self):
        self.trade()
        self.assertRaisesRegex(AssertionError, "goods and money|refunded twice", self.settle)
