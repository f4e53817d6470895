"""The protocol for renamed values, paused timeouts and `skip_lag`.

The node is as secured() in check-programs describes.
"""

import pathlib

import kit
from consumers import wire as consumers_wire
from orders.wire import RECEIPT
from stock import wire as stock_wire

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.loan"


class Contract(consumers_wire.Contract):
    """Leaves all versions of the machine, 9 mugs, the principal `customers`, the consumer `all`, and three
    orders of version 1: `w-1` has ended, `w-2` is lent, and `w-3` is held."""

    METRICS = HERE / "metrics"

    def test_versions(self):
        first, *later = (path.read_text() for path in sorted(HERE.glob("loan@*.yaml")))
        for source in first, (stock_wire.HERE / "stock.yaml").read_text():
            self.ask("machine.put", "version", source=source)
        self.ask("access.put", "changed", name="kit", roles=["seller"])
        self.ask("access.put", "changed", name="customers", may=["read", "write", "impersonate"],
                 roles=["customer"], tokens=[kit.token_digest("customers")])
        self.ask("resource.put", "capacity", kind="kit.stock", name="mug", capacity=9)
        for name, *events in ("w-1", "lend", "give"), ("w-2", "lend"), ("w-3",):
            self.ask("order.create", RECEIPT, id=name, machine=MACHINE,
                     attributes={"reader": "eva", "size": "S", "cents": 950})
            for event in events:
                self.ask("order.transition", RECEIPT, id=name, event=event)
        samples = self.ask("machine.plan", "samples", machine=MACHINE, sources=later)["samples"]
        self.has("a sample", samples[0], "id")
        self.same({one["attribute"]: (one["change"], one["before"], one["after"]) for one in samples},
                  {"days": ("added", {}, {"days": 14}),
                   "size": ("renamed", {"size": "S"}, {"size": "SMALL"})}, "the samples of a plan")
        for source in later:
            self.ask("machine.put", "version", source=source)
        self.same(self.ask("machine.get", "", machine=MACHINE)["events"][:2], ["bill", "fine"], "`events`")

    def test_pause(self):
        for method, paused in ("timeouts.pause", True), ("timeouts.resume", None):
            self.same([self.ask(method, "changed")["changed"] for _ in range(2)], [True, False], method)
            self.same(self.ask("cluster.status", "").get("timeouts_paused"), paused, f"after {method}")

    def test_parameters(self):
        self.ask("consumer.put", "created", name="all", from_seq=2)
        found, = self.ask("consumer.list", "consumers", skip_lag=True)["consumers"]
        self.same(kit.lacks(found, {"from_seq": 2, "lag": 0, "lag_incomplete": True}), None, "`skip_lag`")
        self.ask("keep.clean", "", request_id="r" * 64)

    def check(self):
        self.run(self.test_versions, self.test_pause, self.test_parameters, self.test_http)
