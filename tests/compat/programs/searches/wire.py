"""The protocol for sorted lists and large orders.

The node is as secured() in check-programs describes.
"""

import pathlib

from consumers import wire as consumers_wire
from orders.wire import RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.invoice"
START, DAY = consumers_wire.START, 86400 * 10**6
INVOICES = {"w-1": {"due_at": START + 2 * DAY, "cents": 900, "name": "Hubertus", "words": ["red", "mug"]},
            "w-2": {"due_at": START + DAY, "cents": -5, "name": "Huber", "words": ["mugs"]},
            "w-3": {"due_at": START, "cents": 70, "name": "Anna Huber"}}


class Contract(consumers_wire.Contract):
    """Leaves the open orders of INVOICES, and the ended orders `ended` and `large`."""

    METRICS = HERE / "metrics"

    def test_sorted(self):
        self.ask("machine.put", "version", source=(HERE / "invoice.yaml").read_text())
        for name, attributes in {**INVOICES, "ended": {"name": "Ida"}}.items():
            self.ask("order.create", RECEIPT, id=name, machine=MACHINE, attributes=attributes)
        self.ask("order.transition", RECEIPT, id="ended", event="close")
        for wanted, params in (("w-3 w-2 w-1", {"by": "due_at", "state": "OPEN"}),
                               ("w-3 w-2", {"by": "cents", "at_least": -5, "below": 900, "descending": True}),
                               ("w-2 w-1", {"by": "name", "prefix": "hub"}),
                               ("w-1 w-2", {"by": "words", "prefix": "mug"}),
                               ("w-1", {"by": "cents", "match": {"words": "red"}})):
            page = self.ask("order.list", "orders cursor complete", machine=MACHINE, **params)
            self.same([one["id"] for one in page["orders"]], wanted.split(), f"order.list with {params}")
        first = self.ask("order.list", "cursor", machine=MACHINE, by="cents", limit=2)
        rest = self.ask("order.list", "orders", machine=MACHINE, by="cents", cursor=first["cursor"])
        self.same([one["id"] for one in rest["orders"]], ["w-1"], "the second page of a sorted list")
        self.refused(200, "not_found", "what=attribute", "order.list", machine=MACHINE, by="note")

    def test_large(self):
        self.hold(self.ask("hello", "limits")["limits"]["attributes"] >= 65535, "the limit of attributes")
        attributes = {"goods": dict.fromkeys(map(str, range(2048)), 1), "note": 50000 * "x"}
        self.ask("order.create", RECEIPT, id="large", machine=MACHINE, attributes=attributes)
        self.hold(self.ask("order.get", "attributes", id="large")["attributes"] == attributes, "a large order")
        self.ask("order.transition", RECEIPT, id="large", event="close")

    def check(self):
        self.run(self.test_sorted, self.test_large)


class AfterDrill(Contract):
    """Checks the metrics, of which one exists only after a backup drill."""

    def check(self):
        self.run(self.test_http)
