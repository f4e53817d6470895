"""The protocol for positions in batches, and for the hazard of a changed rule.

The node is as secured() in check-programs describes.
"""

import pathlib

import kit
from consumers import wire as consumers_wire
from orders.wire import RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.bill"


class Contract(consumers_wire.Contract):
    """Leaves version 1 of both machines, two open orders and an ended one."""

    def test_batch(self):
        for name in "notice", "bill@1":
            self.ask("machine.put", "version", source=(HERE / f"{name}.yaml").read_text())
        self.ask("order.batch", "results", atomic=True, request_id="all",
                 operations=[{"op": "create", "id": f"w-{n}", "machine": MACHINE} for n in (1, 2, 3)])
        self.ask("order.transition", RECEIPT, id="w-3", event="close")
        self.same([(event["operation"], event["operations"]) for event in self.wire.feed()],
                  [(0, 3), (1, 3), (2, 3), (0, 1)], "the positions of events in their batches")

    def test_plan(self):
        plan = self.ask("machine.plan", "versions hazards", machine=MACHINE,
                        sources=[(HERE / "bill@2.yaml").read_text()])
        self.same(kit.lacks(plan["versions"][0], {"version": 1, "live": 2, "ended": 1}), None, "a plan's versions")
        self.same([(one["kind"], one["consent"], one["orders"]) for one in plan["hazards"]],
                  [("enters", "rules", 2)], "a plan's hazards")

    def check(self):
        self.run(self.test_batch, self.test_plan)
