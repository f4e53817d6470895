"""Runs the handlers and workers of the release's payment recipe: program.py ADDRESS

The node has the definitions that this build ships in cluster/definitions/shop. PYTHONPATH has the recipe.
"""

import sys

from quorder import Client
from recipe import apply_payments, on_payment, on_refund, on_reversal, pay_refunds

CENTS = 1999
checks, faults = [], []


def same(found, wanted, what):
    checks.append(what)
    if found != wanted:
        faults.append(f"{what}: {found}, not {wanted}")


class Shop:
    """The sale `s-NAME` has the payment `p-NAME`."""

    def __init__(self, q):
        self.q = q

    def place(self, name):
        self.q.create(f"s-{name}", "purchase", customer_id="c-7", goods={"mug": 1}, total_cents=CENTS)

    def pay(self, name, sale=None, cents=CENTS):
        on_payment(self.q, f"p-{name}", f"s-{sale or name}", cents, "EUR")

    def buy(self, name, *events):
        self.place(name)
        self.pay(name)
        for event in events:
            self.q.send(f"s-{name}", event)

    def ship(self, name):
        self.q.send(f"s-{name}", "ship", tracking_id=name)

    def report_refund(self, name, number, cents):
        on_refund(self.q, f"p-{name}", f"re-{name}-{number}", cents)

    def expect(self, name, sale, payment):
        found = [order and order.state for order in self.q.get_many([f"s-{name}", f"p-{name}"])]
        same(found, [sale, payment], f"the sale and the payment {name}")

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
        self.q.send("p-twice", "refund")
        self.q.send("p-wrong", "void")
        for name in "partly", "refunded":
            self.q.send(f"s-{name}", "cancel")
        return {"twice": CENTS, "cancelled": CENTS, "partly": CENTS - 500}

    def check_ends(self):
        for row in (("placed", "PAID", "APPLIED"), ("early", "PAID", "APPLIED"), ("packing", "SHIPPED", "APPLIED"),
                    ("twice", None, "REFUNDED"), ("wrong", "PLACED", "VOID"), ("cancelled", "CANCELLED", "REFUNDED"),
                    ("partly", "CANCELLED", "REFUNDED"), ("refunded", "CANCELLED", "REFUNDED")):
            self.expect(*row)
        self.pay("wrong", cents=1)  # The provider contradicts a voided payment.
        conflicts = self.q.orders("remittance", match={"conflicts_with": "p-wrong"})
        same([order.state for order in conflicts], ["CONFLICT_DEAD"], "the conflicts")

    def check_dispute(self):
        self.buy("disputed")
        on_reversal(self.q, "p-disputed", "dp-1", -CENTS, "EUR", "dispute dp-1")
        self.expect("disputed", "SUSPENDED", "APPLIED")
        same(self.q.get("report-dp-1").state, "CONFLICT_DEAD", "the report of a dispute")

    def run_workers(self, owed):
        calls = []
        apply_payments(self.q)
        pay_refunds(self.q, lambda *call: calls.append(call))
        same(sorted(calls), sorted((f"p-{name}", cents, f"p-{name}.refund") for name, cents in owed.items()),
             "the calls to the provider")
        for name, cents in owed.items():
            same(self.q.get(self.q.get(f"p-{name}").attributes["refund"]).state, "PAID", f"the refund of {name}")
            self.report_refund(name, 2, cents)


def main(address):
    with Client(address) as q:
        shop = Shop(q)
        shop.start()
        shop.check_redeliveries()
        shop.run_workers(shop.decide())
        shop.check_ends()
        shop.check_dispute()
    print(*faults, f"{len(checks)} checks, {len(faults)} faults", sep="\n")
    return bool(faults)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
