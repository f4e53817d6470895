"""
Goal: every payment ends up applied, refunded or waiting, and none is refunded twice. No customer gets both
goods and money without an alert.
Method: random customers, staff and faults act on a shop that follows the manual, through an import, a restore
and retention. The provider and the warehouse keep their own books. A handler that refunds on refusal fails.
"""

import contextlib
import re

import quorder

import harness
from system.payments import shop
from system.payments.books import PRICE

STEPS = harness.scale(120, 120, 600)  # In each of four periods.
UNDO_CANCEL = "--event cancel --end refund=VOID --restart PLACED --restart APPLIED"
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


class History(shop.Shop):
    def setUp(self):
        super().setUp()
        self.sales, self.cancelled, self.archive = [], set(), {}
        self.unreported = []  # Refunds that staff have made at the provider.
        self.undone = []
        self.move_in(6)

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

    def load_file(self):
        self.load(self.payments()[-self.rng.randint(1, 30):])

    def refund_at_provider(self):
        payment = self.rng.choice(self.payments()[-15:])
        if payment.remainder > 0:
            cents = self.rng.choice([payment.remainder, self.rng.randint(1, payment.remainder)])
            self.unreported.append(self.books.refund(payment.id, cents))

    def work(self):
        """No worker can allow for a refund that it cannot know. Its own refunds may stay unreported."""
        while self.unreported:
            refund = self.unreported.pop()
            self.deliver(self.books.payments[refund[0]])
            self.deliver_refund(refund)
        super().work()

    def pack(self):
        for sale in self.pick("purchase", "PACKING"):
            self.q.send(sale.id, "ship", tracking_id="t-1")
            self.assertNotIn(sale.id, self.books.shipped)
            self.books.shipped[sale.id] = sale.attributes["payment_id"]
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

    def decide(self):
        """Follows the recipe's tables."""
        for order in self.pick("remittance", "REFUNDED_DEAD"):
            sales = (self.archive | self.orders("purchase")).values()
            if all(sale.attributes.get("payment_id") != order.id for sale in sales):
                self.q.send(order.id, "confirm_refund")
        for order in self.pick("remittance", "DEAD"):
            payment = self.books.payments[order.id]
            paid = [sale for sale in (self.archive | self.orders("purchase")).values()
                    if sale.attributes.get("payment_id") == payment.id and sale.state != "CANCELLED"]
            unpaid = self.pick("purchase", "PLACED")  # Usually not the sale that the payment names.
            if payment.refunded != order.attributes.get("refunded_cents", 0):
                self.load([payment])
            elif paid:
                self.q.send(payment.id, "dismiss_as_booked", sale=paid[0].id)
            elif unpaid and (payment.cents, payment.currency) == PRICE and self.rng.random() < 0.7:
                self.q.send(payment.id, "apply", sale=unpaid[0].id)
            else:
                self.q.send(payment.id, "refund")

    def trade(self):
        weights = {self.check_out: 7, self.pay: 10, self.redeliver: 5, self.load_file: 1, self.work: 3,
                   self.refund_at_provider: 3, self.pack: 4, self.cancel: 2, self.decide: 4,
                   self.undo_something: 1}
        for step in self.rng.choices(list(weights), list(weights.values()), k=STEPS):
            step()

    def settle(self):
        self.check_out()  # For the last early payment.
        self.load(self.payments())
        self.work()
        while self.pick("purchase", "PAID", "PACKING"):
            self.pack()
        self.load(self.payments())
        self.books.check_money(self.orders("remittance", state="REFUNDED_DEAD"))


class Ledger(History):
    def restore_and_reconcile(self, seq):
        """Follows steps 2 to 5 of lost-writes.md."""
        ended_unpaid = [sale.id for sale in self.q.orders("purchase", state="CANCELLED")
                        if "payment_id" not in sale.attributes]
        self.lose_events_after(seq)
        for order, options in self.undone:
            self.undo(order, options, (0, 1), token=None)
        for sale in self.sales:
            self.call("order.create", id=sale, machine="purchase", attributes=shop.CART,
                      request_id="checkout")
        self.load(self.payments(), token=None)
        for sale in ended_unpaid:
            if self.call("order.get", id=sale)["state"] == "PLACED":
                self.call("order.transition", id=sale, event="cancel")
        self.shell(shop.APPLY, statuses=(0, 1))
        self.shell(shop.ESCALATE)
        for sale, payment in self.books.shipped.items():
            order, values = self.call("order.get", id=sale), {"tracking_id": "t-1"}
            if "payment_id" not in order["attributes"]:
                values["payment_id"] = payment
            elif self.books.payments[order["attributes"]["payment_id"]].sale == sale:
                # If the customer has paid twice, either payment can cover the goods.
                self.books.shipped[sale] = order["attributes"]["payment_id"]
            if order["state"] != "SHIPPED":
                self.call("order.amend", id=sale, state="SHIPPED", attributes=values, reason="restored")
        self.open("--accept-loss", "--recreated")
        for sale in sorted(self.cancelled):
            if self.q.get(sale).state == "PACKING":
                self.q.send(sale, "give_back")
            if self.q.get(sale).state != "CANCELLED":
                self.q.send(sale, "cancel")
        self.call("timeouts.resume")

    def set_retention(self, increment, keep):
        for name in "purchase", "remittance":
            source = re.sub(r"(?m)(?<=^version: )\d+", lambda old: str(int(old[0]) + increment),
                            shop.DEFINITIONS[name])
            self.call("machine.put", source=f"{source}keep: {keep}\n")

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

    def check(self):
        self.settle()
        for order in self.orders("remittance", state="RECEIVED").values():
            self.assertIn(order.attributes["sale"], self.archive)
            self.q.send(order.id, "escalate")  # As its timeout would.
        self.books.check_orders(self.orders("remittance"), self.archive | self.orders("purchase"))

    def test_the_books_agree(self):
        self.trade()
        seq = self.back_up()
        self.undone.clear()
        self.trade()
        self.restore_and_reconcile(seq)
        self.trade()
        self.check()
        self.remove_old_orders()
        self.check()
        self.trade()
        self.check()


class DirectHandler(History):
    handlers = shop.handlers_of(DIRECT)

    def load(self, payments, token=None):
        for payment in payments:
            self.deliver(payment)

    def deliver_refund(self, refund):
        """This shop does not record refunds."""

    def refund_at_provider(self):
        """Omitted, so that each loss is the handler's own."""

    def work(self):
        for refund in self.q.take("refund", "DUE", "take", limit=100):
            payment = self.books.payments[refund.attributes["payment_id"]]
            self.books.refund(payment.id, payment.cents)
            self.q.send(refund.id, "paid")

    def test_the_books_show_a_loss(self):
        self.trade()
        self.assertRaisesRegex(AssertionError, "goods and money|refunded twice", self.settle)
