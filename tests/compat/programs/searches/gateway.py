"""The gateway's sorted lists, and its limit for idle connections. The node has the data of wire.py."""

from orders import gateway, wire
from searches.wire import HERE, MACHINE
from stock import gateway as stock_gateway


class Gateway(stock_gateway.Gateway):
    def flags(self, directory):
        return "--idle-connections", "6000", "--metrics-listen", self.metrics

    def test_sorted(self):
        for wanted, query in (("w-3 w-2", {"by": "due_at", "below": "2026-01-03T00:00:00Z"}),
                              ("w-1 w-3", {"by": "cents", "at_least": 0, "descending": "true"}),
                              ("w-2 w-1", {"by": "name", "prefix": "hub"})):
            page = self.ask(200, "orders cursor complete", "GET /orders", machine=MACHINE, **query)
            self.hold([one["id"] for one in page["orders"]] == wanted.split(), f"GET /orders {query}: {page}")

    def test_metrics(self):
        found = wire.metrics_of(gateway.Gateway(self.metrics).ask(200, "", "GET /metrics").decode())
        self.has("/metrics", found, (HERE / "gate-metrics").read_text())

    def test_document(self):
        schemas = self.ask(200, "paths", "GET /openapi.json", times="iso")["components"]["schemas"]
        found = schemas["Order"]["properties"]["created_at"]
        self.hold(found["type"] == "string", f"a time in the document for `times=iso`: {found}")

    def check(self):
        self.run(self.test_sorted, self.test_metrics, self.test_document)
