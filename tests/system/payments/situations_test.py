"""
Goal: the payment recipe handles the situations in which a shop that refunds on refusal loses money.
Method: cause each one, follow the manual, and check the states and the provider's refunds.
"""

import dataclasses

from system.payments import released, shop


class Situations(shop.Shop):
    def check_refunded_payment_after_an_undo(self):
        payment = self.sell("cancelled")
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "DEAD", "CANCELLED", 0)
        self.q.send(payment.id, "refund")
        self.work()
        self.undo(payment.sale, "--event cancel --restart PLACED")
        self.expect(payment, "REFUNDED", "PLACED", 1999)

    def check_undone_payment(self):
        payment = self.sell("undone")
        self.deliver(payment)
        self.assertEqual(self.q.get(payment.sale).state, "PAID", "without a worker")
        self.undo(payment.id)
        self.expect(payment, "DEAD", "PLACED", 0)
        self.q.send(payment.id, "apply")
        self.expect(payment, "APPLIED", "PAID", 0)
        self.q.send(payment.sale, "cancel")
        self.expect(payment, "REFUNDING", "CANCELLED", 1999)

    def check_declined_attempt(self):
        payment = self.sell("declined")
        self.books.write_files(self.folder, [payment])
        self.shell(shop.LOAD_PAYMENTS.partition("--where")[0], statuses=(2,))
        self.load([payment])
        self.work()
        self.assertEqual(list(self.orders("remittance", match={"sale": payment.sale})), [payment.id])
        self.assertEqual(self.q.get(payment.sale).attributes["payment_id"], payment.id)

    def check_payments_from_before_a_move(self):
        imported, missed = self.move_in(2)
        self.expect(imported, "APPLIED", "PAID", 500)
        self.expect(missed, "DEAD", "PAID", 0)
        self.q.send(missed.id, "dismiss_as_booked", sale=missed.sale)
        for payment in imported, missed:
            self.q.send(payment.sale, "cancel")
            self.expect(payment, "REFUNDING", "CANCELLED", 1999)

    def check_conflicts(self):
        payment = self.sell("voided")
        self.handlers.on_payment(self.q, payment.id, payment.sale, 19, "EUR")
        self.deliver(payment)
        self.q.send(payment.id, "void")
        self.handlers.on_payment(self.q, payment.id, payment.sale, 19, "EUR")
        self.handlers.on_payment(self.q, payment.sale, payment.sale, 1999, "EUR")
        conflicts = self.q.orders("remittance", state="CONFLICT_DEAD")
        self.assertEqual([one.attributes["conflicts_with"] for one in conflicts],
                         [payment.id, payment.id, payment.sale])
        self.shell(f"quorderctl order amend {payment.id} --state DEAD -a cents:=1999 --reason real",
                   "operator")
        for conflict in self.reports(payment):
            self.q.send(conflict, "void")
        self.q.send(payment.id, "apply")
        self.expect(payment, "APPLIED", "PAID", 0)

    def check_the_case_of_currencies(self):
        for first, second in ("eur", "EUR"), ("EUR", "eur"):
            payment = self.sell(first)
            self.load([dataclasses.replace(payment, currency=first)])
            self.expect(dataclasses.replace(payment, currency=second), "APPLIED", "PAID", 0)
        self.assertFalse(self.orders("remittance", state="CONFLICT_DEAD"))

    def check_voided_refund(self):
        payment = self.sell("kept")
        self.deliver(payment)
        self.q.send(payment.sale, "cancel")
        self.q.send(self.q.get(payment.id).attributes["refund"], "void")
        self.expect(payment, "REFUNDING", "CANCELLED", 0)
        self.shell(f"quorderctl order amend {payment.id} --state DEAD --reason 'refund voided'", "operator")
        self.q.send(payment.id, "refund")
        self.expect(payment, "REFUNDING", "CANCELLED", 1999)

    def test_situations(self):
        self.check_the_case_of_currencies()
        self.check_voided_refund()
        self.check_refunded_payment_after_an_undo()
        self.check_undone_payment()
        self.check_declined_attempt()
        self.check_payments_from_before_a_move()
        self.check_conflicts()


class ReleasedHandlers(Situations):
    """The handlers and workers of release 0.8.0 run with the new definitions."""

    handlers = released
