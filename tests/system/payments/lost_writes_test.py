"""
Goal: after the printed commands of lost-writes.md, money, shipments and stock agree with independent books,
and no sale ships whose payment is disputed, refunded or being returned.
Method: a restore loses random trade, and stories that begin before the backup: chargebacks, staff decisions,
and undos of which the operator has no record. Trade continues afterwards.
"""

import harness
from system.payments.history import UNDO_CANCEL
from system.payments.reconciliation import Reconciliation

STEPS = harness.scale(40, 40, 300)


class Stories(Reconciliation):
    """Each story is a generator, which yields at the moment of the backup."""

    def order(self):
        self.check_out()
        return self.books.charge(self.sales[-1])

    def paid_order(self):
        payment = self.order()
        self.deliver(payment)
        return payment

    def cancelled_order(self):
        payment = self.paid_order()
        self.q.send(payment.sale, "cancel")
        self.cancelled.add(payment.sale)
        return payment

    def dispatch(self, sale):
        self.q.send(sale, "pack")
        self.ship(self.q.get(sale))

    def spend_again(self, payment):
        self.check_out()
        self.q.send(payment.id, "apply", sale=self.sales[-1])
        self.dispatch(self.sales[-1])

    def void_refund(self, payment):
        self.q.send(self.q.get(payment.id).attributes["refund"], "void")
        self.amend(payment.id, "DEAD")

    def chargebacks(self):
        old, shipped, overtaken = self.paid_order(), self.paid_order(), self.order()
        for payment in overtaken, self.paid_order():  # The operator's file repeats only the second report.
            self.deliver_report(self.books.dispute(payment))
        yield
        self.deliver(overtaken)
        self.dispatch(shipped.sale)
        for payment in old, shipped, self.paid_order():
            self.deliver_report(self.books.dispute(payment))

    def settled_chargeback(self):
        payment = self.paid_order()
        yield
        self.deliver_report(self.books.dispute(payment))
        self.deliver_report(self.books.close_dispute(payment, "lost"))
        self.settle_reports(payment)

    def ordinary_sales(self):
        packed, late = self.paid_order(), self.order()
        self.q.send(packed.sale, "pack")
        yield
        self.q.send(packed.sale, "give_back")
        for payment in packed, late:
            self.q.send(payment.sale, "cancel")
            self.cancelled.add(payment.sale)
        self.deliver(late)
        self.dispatch(self.paid_order().sale)

    def voided_refunds(self):
        spent, kept = self.cancelled_order(), self.cancelled_order()
        yield
        for payment in spent, kept:
            self.void_refund(payment)
        self.voided.add(kept.id)
        self.spend_again(spent)

    def undone_cancellations(self):
        kept, refunded = self.cancelled_order(), self.cancelled_order()
        yield
        for payment in kept, refunded:
            self.undo(payment.sale, UNDO_CANCEL)
            self.cancelled.remove(payment.sale)
            self.dispatch(payment.sale)
        self.deliver_refund(self.books.refund(refunded.id, refunded.cents))

    def reassigned_payments(self):
        moved, replaced = self.paid_order(), self.paid_order()
        yield
        for payment in moved, replaced:
            self.undo(payment.id)
            self.spend_again(payment)
        self.deliver(self.books.charge(replaced.sale))
        self.dispatch(replaced.sale)

    def returned_payment(self):
        payment = self.paid_order()
        yield
        self.q.send(payment.id, "refund")
        self.returns.add(payment.id)

    def lose(self, stories, has_staff):
        self.trade(STEPS)
        self.check_out()  # An early payment may name the next sale, so no story uses it.
        self.rng.shuffle(stories)
        for story in stories:
            next(story)
        self.back_up()
        for story in stories:
            next(story, None)
        self.trade(STEPS, has_staff)
        self.restore_and_reconcile(has_staff)
        self.trade(STEPS)
        self.check()


class NewPayments(Stories):
    def test_the_books_agree(self):
        self.lose([self.chargebacks(), self.settled_chargeback(), self.ordinary_sales()], has_staff=False)


class LostDecisions(Stories):
    def test_the_books_agree(self):
        self.lose([self.chargebacks(), self.ordinary_sales(), self.voided_refunds(), self.returned_payment(),
                   self.undone_cancellations(), self.reassigned_payments()], has_staff=True)
