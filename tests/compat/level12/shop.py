"""The shop of 0.8.0, with the handlers and workers of its manual: shop.py ADDRESS PHASE PREFIX ...

The phase `start` leaves live sales, payments and refunds, whose ids begin with a PREFIX. `finish` continues
them, possibly in a later release. The node has the definitions of cluster/definitions/shop.
"""

import sys

from payments import apply_payments, on_payment, on_refund, pay_refunds
from quorder import Client

CENTS = 1999
checks, faults = [], []


def same(found, wanted, what):
    checks.append(what)
    if found != wanted:
        faults.append(f"{what}: {found}, not {wanted}")


class Shop:
    """The sale `s-NAME` has the payment `p-NAME`. Both ids follow the prefix."""

    def __init__(self, q, prefix):
        self.q, self.prefix = q, prefix

    def sale(self, name):
        return f"{self.prefix}.s-{name}"

    def payment(self, name):
        return f"{self.prefix}.p-{name}"

    def place(self, name):
        self.q.create(self.sale(name), "purchase", customer_id="c-7", goods={"mug": 1}, total_cents=CENTS)

    def pay(self, name, sale=None, cents=CENTS):
        on_payment(self.q, self.payment(name), self.sale(sale or name), cents, "EUR")

    def buy(self, name, *events):
        self.place(name)
        self.pay(name)
        for event in events:
            self.q.send(self.sale(name), event)

    def ship(self, name):
        self.q.send(self.sale(name), "ship", tracking_id=name)

    def report_refund(self, name, number, cents):
        on_refund(self.q, self.payment(name), f"{self.prefix}.re-{name}-{number}", cents)

    def expect(self, name, sale, payment):
        found = [order and order.state for order in self.q.get_many([self.sale(name), self.payment(name)])]
        same(found, [sale, payment], f"the sale and the payment {name} of {self.prefix}")

    def start(self):
        self.place("placed")
        self.pay("early")
        self.buy("paid")
        self.buy("packing", "pack")
        self.pay("twice", sale="paid")
        self.place("wrong")
        self.pay("wrong", cents=1)
        self.buy("cancelled", "cancel")
        for name, cents in ("partly", 500), ("refunded", CENTS):
            self.buy(name)
            self.report_refund(name, 1, cents)

    def check_redeliveries(self):
        for name in "paid", "packing", "cancelled", "partly", "refunded":
            self.pay(name)
        self.report_refund("partly", 1, 500)
        for row in (("placed", "PLACED", None), ("early", None, "RECEIVED"), ("paid", "PAID", "APPLIED"),
                    ("packing", "PACKING", "APPLIED"), ("twice", None, "DEAD"), ("wrong", "PLACED", "DEAD"),
                    ("cancelled", "CANCELLED", "REFUNDING"), ("partly", "PAID", "APPLIED"),
                    ("refunded", "SUSPENDED", "REFUNDED_DEAD")):
            self.expect(*row)

    def decide(self):
        """Sends the events of the shop and its staff. Returns the refunds that are then owed."""
        self.pay("placed")
        self.place("early")
        self.ship("packing")
        self.q.send(self.payment("twice"), "refund")
        self.q.send(self.payment("wrong"), "void")
        for name in "partly", "refunded":
            self.q.send(self.sale(name), "cancel")
        return {"twice": CENTS, "cancelled": CENTS, "partly": CENTS - 500}

    def check_ends(self):
        for row in (("placed", "PAID", "APPLIED"), ("early", "PAID", "APPLIED"),
                    ("packing", "SHIPPED", "APPLIED"), ("twice", None, "REFUNDED"),
                    ("wrong", "PLACED", "VOID"), ("cancelled", "CANCELLED", "REFUNDED"),
                    ("partly", "CANCELLED", "REFUNDED"), ("refunded", "CANCELLED", "REFUNDED")):
            self.expect(*row)
        self.pay("wrong", cents=1)  # The provider contradicts a voided payment.
        conflicts = self.q.orders("remittance", match={"conflicts_with": self.payment("wrong")})
        same([order.state for order in conflicts], ["CONFLICT_DEAD"], f"the conflicts of {self.prefix}")


def finish(q, shops):
    """Runs the workers once for all shops, because they take the orders of every prefix."""
    for shop in shops:
        shop.check_redeliveries()
    owed = [(shop, name, cents) for shop in shops for name, cents in shop.decide().items()]
    calls = []
    apply_payments(q)
    pay_refunds(q, lambda *call: calls.append(call))
    same(sorted(calls), sorted((shop.payment(name), cents, f"{shop.payment(name)}.refund")
                               for shop, name, cents in owed), "the calls to the provider")
    for shop, name, cents in owed:
        same(q.get(q.get(shop.payment(name)).attributes["refund"]).state, "PAID", f"the refund of {name}")
        shop.report_refund(name, 2, cents)
    for shop in shops:
        shop.check_ends()


def main(address, phase, *prefixes):
    with Client(address) as q:
        shops = [Shop(q, prefix) for prefix in prefixes]
        for shop in shops if phase != "finish" else ():
            shop.start()
        if phase != "start":
            finish(q, shops)
    print(*faults, f"{len(checks)} checks, {len(faults)} faults", sep="\n")
    return bool(faults)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
