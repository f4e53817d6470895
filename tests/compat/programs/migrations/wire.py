"""The protocol for plans, migrations, expected capacities and cancelled takes.

The node is as secured() in check-programs describes.
"""

import pathlib

import kit
from access.wire import READ
from consumers import wire as consumers_wire
from orders.wire import EVENT, ORDER, RECEIPT
from stock import wire as stock_wire
from stock.wire import STOCK

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.bag"
HAZARD = "kind orders examples reasons"


class Contract(consumers_wire.Contract):
    """Leaves both versions of the machine, 9 mugs, the principal `customers`, and the orders `w-1` to `w-6`, of
    which the first two are migrated."""

    METRICS = HERE / "metrics"

    def test_bookings(self):
        for path in HERE / "bag@1.yaml", stock_wire.HERE / "stock.yaml":
            self.ask("machine.put", "version", source=path.read_text())
        count = {"machine": STOCK, "attributes": {"counted": {"mug": 9}}, "expect_capacity": {STOCK: {"mug": 0}}}
        self.ask("order.create", RECEIPT, id="count", **count)
        self.refused(203, "version_conflict", "capacity=9", "order.create", id="stale", **count)

    def test_plan(self):
        for number in range(1, 7):
            self.ask("order.create", RECEIPT, id=f"w-{number}", machine=MACHINE,
                     attributes={"customer": "eva", "note": "n", "cents": 1})
        source = (HERE / "bag@2.yaml").read_text()
        plan = self.ask("machine.plan", "cursor applied_seq", machine=MACHINE, sources=[source], **READ)
        self.same(kit.lacks(plan["versions"][0], {"version": 1, "live": 6, "ended": 0}), None, "a plan's versions")
        self.has("a hazard", plan["hazards"][0], HAZARD)
        self.same([(one["kind"], one["orders"]) for one in plan["hazards"] if one["kind"] != "enters"],
                  [("values", 6)], "a plan's hazards")
        self.ask("machine.put", "version", source=source)

    def test_migrate(self):
        move = {"machine": MACHINE, "machine_version": 2, "ids": ["w-1", *map(str, range(999))], "actor": "ann",
                "reason": "r"}
        accept = {"accept": ["timeout", "enters", "stock", "values"], "run": "r" * 64}
        for more, wanted in ({}, (0, 1)), (dict(accept, dry_run=True), (1, 0)), (accept, (1, 0)), (accept, (1, 0)):
            found = self.ask("order.migrate", "hazards", **move, **more)
            self.same((found["migrated"], found["left"]), wanted, f"order.migrate with {more}")
        _, event = self.ask("order.history", "events", id="w-1")["events"]
        self.has("a migration", event, EVENT)
        self.same(kit.lacks(event, {"event": "@amend", "migration": True, "renamed_from": "PACKED", "from": "READY"}),
                  None, "the event of a migration")
        amend = {"id": "w-2", "machine_version": 2, "reason": "r", "migration": True, "explain": True}
        self.has("a hazard", self.ask("order.amend", ORDER, dry_run=True, **amend)["hazards"][0], HAZARD)
        self.has("a hazard", self.ask("order.amend", RECEIPT, **amend)["hazards"][0], HAZARD)

    def test_cost(self):
        """The limit may rise, but 80,000 changes of stock must always fit into an atomic batch."""
        self.wire.timeout = kit.HANG
        self.ask("resource.put", "capacity", kind=STOCK, name="*", capacity=1)
        self.ask("order.create", RECEIPT, id="wide", machine=MACHINE, machine_version=1,
                 attributes={"goods": dict.fromkeys(map(str, range(200)), 1)})
        moves = [{"op": "transition", "id": "wide", "event": event} for event in ["unpack", "pack"] * 200 + ["remind"]]
        moves[-1]["expect_version"] = 1  # Refuses the batch at its end, so that nothing is stored.
        self.refused(203, "version_conflict", "index=400", "order.batch", atomic=True, operations=moves,
                     timeout_ms=50000)
        self.ask("order.transition", RECEIPT, id="wide", event="collect")

    def test_cancel(self):
        take, = self.wire.send_many([("order.take", {"machine": MACHINE, "state": "ASIDE", "event": "pack",
                                                     "wait_ms": 30000})])
        self.ask("wait.cancel", "", request=take)
        self.same(self.wire.wait(take)["orders"], [], "a cancelled take")

    def test_cluster(self):
        self.ask("access.put", "changed", name="customers", may=["read", "write", "impersonate"], roles=["customer"],
                 tokens=[kit.token_digest("customers")])
        with kit.Wire(self.wire.address) as old:
            old.call("hello", client="quorder-gate/0.3.9", token=kit.token("kit"))
            self.has("an older tool", self.ask("cluster.status", "")["older_tools"][0], "name version address")
            found = self.ask("cluster.connections", "connections")["connections"]
            self.hold(("quorder-gate", "0.3.9") in [(one["name"], one.get("version")) for one in found], found)

    def check(self):
        self.run(self.test_bookings, self.test_plan, self.test_migrate, self.test_cost, self.test_cancel,
                 self.test_cluster, self.test_http)
