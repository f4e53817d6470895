"""The protocol for retries in a queue, undo and `cluster.open`.

The node is as secured() in check-programs describes.
"""

import pathlib

import kit
from consumers import wire as consumers_wire
from orders.wire import RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.sale"


class Contract(consumers_wire.Contract):
    """Leaves version 1 of both machines, the principal `customers`, and two open orders. `w-1` has failed
    twice."""

    METRICS = HERE / "metrics"

    def test_queue(self):
        for name in "refund", "sale@1":
            self.ask("machine.put", "version", source=(HERE / f"{name}.yaml").read_text())
        self.ask("access.put", "changed", name="customers", may=["read", "write", "impersonate"],
                 roles=["customer"], tokens=[kit.token_digest("customers")])
        self.ask("order.create", RECEIPT, id="w-1", machine=MACHINE)
        take = {"machine": MACHINE, "state": "OPEN", "event": "pack", "failed": "fail",
                "retry_ms": [1, 3_600_000]}
        for attempt in 1, 2:
            found = self.ask("order.take", "orders", wait_ms=15000, **take)
            self.same((found["orders"][0]["attempt"], found["retries"], found["states"]),
                      (attempt, True, ["OPEN"]), "a take with `retry_ms`")
            self.ask("order.transition", RECEIPT, id="w-1", event="fail", reason="bank: down")
        self.same(self.ask("order.take", "orders", **take)["orders"], [], "a take during the backoff")

    def test_undo(self):
        self.ask("order.create", RECEIPT, id="w-2", machine=MACHINE)
        seq = self.ask("order.transition", RECEIPT, id="w-2", event="close")["seq"]
        amend = {"op": "amend", "id": "w-2", "state": "OPEN", "reason": "mistake", "expect_version": 2}
        self.refused(200, "not_found", "what=history", "order.batch", atomic=True,
                     operations=[dict(amend, undoes=1)])
        self.ask("order.batch", "results", atomic=True, operations=[dict(amend, undoes=seq)])
        last = self.ask("order.history", "events", id="w-2")["events"][-1]
        self.same(kit.lacks(last, {"event": "@amend", "to": "OPEN", "undoes": seq}), None, "an undo")

    def test_open(self):
        for dry_run in True, False:
            self.same(self.ask("cluster.open", "level", dry_run=dry_run)["changed"], False, "an open cluster")

    def check(self):
        self.run(self.test_queue, self.test_undo, self.test_open, self.test_http)
