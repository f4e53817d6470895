"""
Goal: the consumer of docs/recipes/several-sellers.md serves thousands of sellers, even while one is down.
Method: run the page's definitions and worker. Only the call to the seller is made to fail.
"""

import re

import quorder

import harness
from system.manual import page, reader

RECIPE = harness.ROOT / "docs/recipes/several-sellers.md"
SELLERS = [f"s{n}" for n in range(2000)]
FAILING_PARTS = 120  # More than the default of `max_failures`.
PARTS_PER_BASKET = 10


class ManySellers(harness.Test):
    make_cluster, nodes = harness.TemporaryNode, 1

    def setUp(self):
        self.files = page.files_of(RECIPE)
        _, self.variables = reader.prepare(self.cluster)
        self.q = self.enterContext(quorder.Client(self.cluster.address(1), timeout=harness.HANG))
        for name in "basket.yaml", "part.yaml", "part-refund.yaml":
            self.q.put_machine(self.files[name])
        self.q.put_resource("stock", "mug", len(SELLERS) + FAILING_PARTS)

    def buy_from(self, sellers):
        for first in range(0, len(sellers), PARTS_PER_BASKET):
            basket = f"{sellers[0]}-{first}"
            parts = [{"op": "create", "id": f"{basket}.{n}", "machine": "part", "attributes": {
                "basket": basket, "seller": seller, "goods": {"mug": 1}, "prices": {"mug": 1}}}
                for n, seller in enumerate(sellers[first:first + PARTS_PER_BASKET])]
            self.q.batch([{"op": "create", "id": basket, "machine": "basket"}, *parts], atomic=True)
            self.q.send(basket, "pay", paid=len(parts))

    def notified(self, down=None):
        program = self.files["notify.py"].replace("    print(", f"    assert seller != {down!r}\n    print(")
        done = harness.run(["python3", "-c", program], env=self.variables, check=True, capture_output=True,
                           text=True)
        return re.findall(r"^to (\w+):", done.stdout, re.M)

    def test_an_outage_of_one_seller_delays_no_other(self):
        self.buy_from(["large"] * FAILING_PARTS)
        self.assertEqual(self.notified(down="large"), [])
        self.buy_from(SELLERS)
        self.assertCountEqual(self.notified(down="large"), SELLERS)
        self.q.send("large-0.0", "reject")
        self.cluster.advance(60)
        self.assertEqual(self.notified(), ["large"] * (FAILING_PARTS - 1))
