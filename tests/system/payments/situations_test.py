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


class Restore(shop.Shop):
    def test_payments_with_lost_decisions_wait(self):
        plain, *decided = map(self.sell, ("plain", "late", "moved", "undone", "voided", "disputed"))
        late, moved, undone, voided, disputed = decided
        seq = self.back_up()
        self.q.send(late.sale, "cancel")
        for payment in plain, late, undone:
            self.deliver(payment)
        self.load([moved, voided])
        for payment in late, moved:
            self.buy(f"{payment.sale}-2")
            self.q.send(payment.id, "apply", sale=f"{payment.sale}-2")
        self.undo(undone.id)
        for event in "escalate", "void":
            self.q.send(voided.id, event)
        self.lose_events_after(seq)
        self.call("order.create", id="report-1", machine="remittance", attributes={
            "cents": 1999, "currency": "EUR", "conflicts_with": disputed.id, "report": "dispute"})
        self.load([plain, *decided], token=None)
        self.shell(shop.APPLY + shop.ESCALATE)
        self.open("--accept-loss", "--recreated")
        self.expect(plain, "APPLIED", "PAID", 0)
        for payment in decided:
            self.expect(payment, "DEAD", "PLACED", 0)


class RevivedRefund(shop.Shop):
    def test_payments_that_were_spent_again_are_listed(self):
        _, kept, moved = payments = list(map(self.sell, ("plain", "kept", "moved")))
        for payment in payments:
            self.deliver(payment)
        self.q.send(kept.sale, "cancel")
        self.lose_events_after(self.back_up())
        for payment in kept, moved:  # After the backup, staff had applied these to other sales.
            self.call("order.create", id=f"{payment.sale}-2", machine="purchase", attributes=shop.CART)
            self.call("order.amend", id=f"{payment.sale}-2", state="SHIPPED", reason="restored",
                      attributes={"payment_id": payment.id, "tracking_id": "t-1"})
        self.assertCountEqual(self.shell(shop.FIND_SPENT).splitlines(),
                              [f"kept-2 {kept.id}", f"moved-2 {moved.id}"])
        for payment in kept, moved:
            self.call("order.amend", id=payment.id, state="DEAD", reason="restored")
        refund = self.call("order.get", id=kept.id)["attributes"]["refund"]
        self.call("order.transition", id=refund, event="void")
        self.assertEqual(self.shell(shop.FIND_SPENT), "")
        self.open("--accept-loss", "--recreated")
        self.expect(kept, "DEAD", "CANCELLED", 0)
