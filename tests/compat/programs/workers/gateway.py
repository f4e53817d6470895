"""The gateway for owners, with renamed attributes, metrics, traces and --stop-delay.

The node has the data of wire.py.
"""

import kit
from migrations import gateway as migrations_gateway
from orders import gateway
from orders import wire
from workers.wire import MACHINE, HERE


class Owners(migrations_gateway.Owners):
    def flags(self, directory):
        return (*super().flags(directory), "--metrics-listen", self.metrics, "--stop-delay", "60")

    def environment(self):
        return {"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": f"{self.provider.origin}/spans", "no_proxy": "*",
                "OTEL_EXPORTER_OTLP_TRACES_HEADERS": "x-kit = 9", "OTEL_RESOURCE_ATTRIBUTES": "kit.zone=a"}

    def test_public(self):
        self.ask(204, "", "OPTIONS /orders", None,
                 {"Origin": "capacitor://localhost", "Access-Control-Request-Method": "GET"})
        self.has("a preflight", self.headers["Access-Control-Allow-Headers"].lower(), "tracestate baggage")
        with self.websocket("/resources/kit.stock", watch="mug") as found:
            self.has("the notice `alive`", migrations_gateway.until(found, "alive"), "data")
        found = wire.metrics_of(gateway.Gateway(self.metrics).ask(200, "", "GET /metrics").decode())
        self.has("/metrics", found, (HERE / "gate-metrics").read_text())

    def test_orders(self):
        headers = {"Authorization": f"Bearer {self.jwt()}",
                   "traceparent": f"00-{migrations_gateway.TRACE}-{migrations_gateway.TRACE[:16]}-01"}
        for query, more in ({}, {}), ({"new_names": "true"}, {"total": 950}):
            found = self.ask(200, "", "GET /orders", None, headers, machine=MACHINE, **query)["orders"][0]
            self.hold(found["attributes"] == {"cents": 950, **more}, f"a list with {query}: {found}")
        path, headers, body = kit.eventually(lambda: self.provider.requests, "a span", 20)[0]
        self.hold((path, headers["x-kit"], b"kit.zone" in body) == ("/spans", "9", True), f"spans at {path}")

    def check(self):
        self.always = {}
        self.run(self.test_public, self.test_orders)


class Leaving(Owners):
    """Checks the gateway after SIGTERM."""

    def is_leaving(self):
        probe = gateway.Gateway(self.address)
        probe.ask(503, "", "GET /readyz")
        return not probe.faults

    def check(self):
        kit.eventually(self.is_leaving, "status 503 of /readyz after SIGTERM", 20)
        self.ask(200, "id", "GET /orders/w-1", None, {"Authorization": f"Bearer {self.jwt()}"})
