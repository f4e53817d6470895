"""
Goal: lists by time, new indexes and plans are right during an upgrade from 0.7.0, and after a rollback.
Method: the members change their release in turn, while orders are imported and an index is filled.
"""

import signal

import harness
from harness import BUILD, eventually
from release import updates
from system.orders.periods_test import SALE, Sales

RELEASE = "290362cf"  # The last release that records no dates of imports, and has no `skip_ended`.
OLD = updates.old_build(RELEASE)
pytestmark = updates.needs(RELEASE)


class Members(updates.Updates):
    release = RELEASE

    def replace(self, n, build):
        """Keeps all rows of the previous build. After a crash, the next one would write them again."""
        self.cluster.signal(n, signal.SIGTERM)
        eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        self.cluster.caught_up()


class Periods(Members):
    flags = harness.CALM

    def work(self, sales):
        for _ in range(4):
            sales.step()
        self.cluster.digests()
        for n in self.cluster.all():
            sales.check(15, lambda method, n=n, **params: self.cluster.at(n).call(
                method, consistency="local", **params))

    def plan(self, n):
        file = self.cluster.directory / "sale.yaml"
        file.write_text(SALE.format(name="sale", version=2, paid="READY"))
        return harness.run([BUILD / "tools/ctl/quorderctl", "-e", self.cluster.address(n), "machine", "plan",
                            file], capture_output=True, text=True, check=False).stdout

    def test_imports_by_both_releases(self):
        sales = Sales(self, self.enterContext(self.cluster.client(self.rng)).call)
        sales.create("sale", 1)
        self.work(sales)
        first, second = self.cluster.others(self.cluster.leader())
        self.replace(first, BUILD)
        self.lead(self.cluster.others(first))
        for n in first, second:
            self.assertRegex(self.plan(n), r"version 1: \d+ live, \d+ ended")
        for build in OLD, BUILD, OLD:
            self.work(sales)
            self.replace(first, build)
        self.work(sales)
        for n in self.cluster.all():
            self.replace(n, BUILD)
        sales.check(30)  # No member has recorded the latest imports.
        self.assertRegex(self.plan(1), r"version 1: \d+ live\n")
        eventually(self.upgrade)
        self.work(sales)


class NewIndex(Members):
    nodes = 1
    ORDERS = 30_000  # With two events each, they need two steps of the filling.

    def send(self, operations):
        for at in range(0, len(operations), 1000):
            self.cluster.at(1).call("order.batch", atomic=True, request_id=operations[at]["op"],
                                    operations=operations[at:at + 1000])

    def add_index(self, version, *indexed):
        attributes = ", ".join(f"{name}: {{type: integer, indexed: {str(name in indexed).lower()}}}"
                               for name in "ab")
        self.cluster.at(1).call("machine.put", source=SALE.format(name="sale", version=version, paid="PAID")
                                .replace("shop: {type: string, indexed: true}", attributes))

    def wait_for_first_step(self, attribute):
        eventually(lambda: f"machine=sale attribute={attribute}" in self.cluster.log(1).read_text(),
                   what="the first step of the filling")

    def check(self, attribute):
        eventually(lambda: self.cluster.status(1)["store"]["index_builds"] == 0, what="a complete index")
        counts = [self.cluster.at(1).call("order.count", machine="sale", match={attribute: value})
                  for value in range(2)]
        self.assertEqual([count["states"] for count in counts], [{"DONE": self.ORDERS // 2}] * 2)

    def test_rollback_and_upgrade_during_the_filling(self):
        self.add_index(1)
        self.replace(1, BUILD)
        ids = [f"s{i}" for i in range(self.ORDERS)]
        self.send([{"op": "create", "id": order, "machine": "sale", "attributes": {"a": i % 2, "b": i % 2}}
                   for i, order in enumerate(ids)])
        self.send([{"op": "transition", "id": order, "event": "end"} for order in ids])
        self.add_index(2, "a")
        self.wait_for_first_step("a")
        self.replace(1, OLD)
        self.check("a")

        self.replace(1, BUILD)
        self.add_index(3, "a", "b")
        self.wait_for_first_step("b")
        eventually(self.upgrade)
        self.check("b")
