"""The gateway's WebSockets, notices and traces, and its options for proxies and owners.

The node has the data of wire.py.
"""

import base64
import contextlib
import json
import socket
import time
import urllib.parse

import kit
from migrations.wire import MACHINE, STOCK
from orders import gateway
from orders.gateway import EVENT, RECEIPT
from stock import gateway as stock_gateway

TEXT, CLOSE = 1, 8  # Opcodes of RFC 6455.
TRACE = "0123456789abcdef" * 2


def messages(stream):
    """Yields the messages of a WebSocket."""
    data, deadline = b"", time.monotonic() + kit.HANG
    while time.monotonic() < deadline:
        first, size = stream.read(2)
        payload = stream.read(size if size < 126 else int.from_bytes(stream.read(2 if size == 126 else 8), "big"))
        if first & 15 == CLOSE:
            raise kit.Failed(f"a WebSocket was closed: {payload}")
        if first & 15 <= TEXT:
            data += payload
            if first & 128:
                yield json.loads(data)
                data = b""


def until(found, event):
    return next(one for one in found if one["event"] == event)


class Gateway(stock_gateway.Gateway):
    """`node` is the address of the node. The provider also collects the spans."""

    def __init__(self, address, provider, metrics, node):
        super().__init__(address, provider, metrics)
        self.node = node

    def flags(self, directory):
        return (*super().flags(directory), "--trusted-proxy", "127.0.0.0/8", "--address-requests-per-minute", "9000",
                "--allow-origin", "capacitor://localhost")

    def environment(self):
        return {"OTEL_EXPORTER_OTLP_ENDPOINT": self.provider.origin, "OTEL_SERVICE_NAME": "kit-gate",
                "OTEL_EXPORTER_OTLP_HEADERS": "x-kit=1", "no_proxy": "*"}

    @contextlib.contextmanager
    def websocket(self, path, **query):
        headers = {"Host": self.address, "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": 13,
                   "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(), "Origin": "capacitor://localhost",
                   **self.always}
        lines = f"GET {path}?{urllib.parse.urlencode(query)} HTTP/1.1", *(f"{k}: {v}" for k, v in headers.items())
        with socket.create_connection(self.address.rsplit(":", 1), 30) as end, end.makefile("rb") as stream:
            end.sendall("\r\n".join((*lines, "", "")).encode())
            status = stream.readline()
            if b" 101 " not in status:
                raise kit.Failed(f"a WebSocket for {path}: {status}")
            while stream.readline().strip():
                pass
            yield messages(stream)

    def test_routes(self):
        self.refused(409, "version_conflict", "capacity", "POST /orders", {
            "machine": STOCK, "attributes": {"counted": {"mug": 1}}, "expect_capacity": {STOCK: {"mug": 0}}})
        self.ask(200, "hazards", "POST /orders/w-3/amend",
                 {"machine_version": 2, "reason": "r", "migration": True, "explain": True, "dry_run": True})
        self.ask(200, RECEIPT, "POST /orders/w-1/events/edit", {}, {"If-Match": 'W/"2"'})
        self.ask(200, "cursor", "GET /orders", None, {"X-Forwarded-Prefix": "/shop"}, machine=MACHINE, limit=1)
        link = urllib.parse.urljoin("/shop/orders", self.headers["Link"][1:])
        self.hold(link.startswith("/shop/orders?"), f"Link behind a proxy: {link}")

    def test_traces(self):
        self.ask(200, "id", "GET /orders/w-1", None, {"traceparent": f"00-{TRACE}-{TRACE[:16]}-01"})
        path, headers, body = kit.eventually(lambda: self.provider.requests, "a span", 20)[0]
        self.hold((path, headers["x-kit"]) == ("/v1/traces", "1"), f"the request with a span: {path}")
        for word in b"kit-gate", b"GET /orders/{id}", b"http.route", b"http.response.status_code":
            self.hold(word in body, f"a span has no {word}")
        metrics = gateway.Gateway(self.metrics).ask(200, "", "GET /metrics")
        self.hold(b"\nquorder_gate_spans_dropped_total " in metrics, "the metric of dropped spans")

    def check(self):
        self.run(self.test_routes, self.test_traces)


class Streams(Gateway):
    def flags(self, directory):
        return "--allow-origin", "capacitor://localhost"

    def test_streams(self):
        with self.websocket("/feed", id="w-1", from_seq=1) as found:
            self.hold(next(found)["event"] == "position", "the first message of a WebSocket")
            first = until(found, "order")
        self.has("an event in a WebSocket", first["data"], EVENT)
        epoch, seq = map(int, first["id"].split("-"))
        with self.websocket("/feed", id="w-1", from_seq=seq + 1, epoch=epoch) as found:
            self.has("the next event", until(found, "order")["data"], "migration renamed_from")
        with self.websocket(f"/resources/{STOCK}", watch="mug") as found:
            level = until(found, "level")
        self.hold((level["id"], level["data"]["name"], level["data"]["available"]) == (None, "mug", 9), level)
        for query, event in ({"notices": "true"}, "position"), ({}, "order"):
            self.hold(self.first_event("/feed", from_seq=1, **query)["event"] == event, f"a stream with {query}")

    def check(self):
        self.run(self.test_streams)


class Owners(Gateway, stock_gateway.Owners):
    """Checks a gateway with --owners."""

    def flags(self, directory):
        return (*super().flags(directory), "--write-kib-per-hour", "2048")

    def test_streams(self):
        with self.websocket("/feed", machine=MACHINE, access_token=self.jwt()) as found, kit.Wire(
                self.node, caller="kit") as wire:
            self.hold(until(found, "ready")["id"], "the id of `ready`")
            wire.call("order.transition", id="w-2", event="edit")
            self.has("an owner's event", until(found, "order")["data"], stock_gateway.OWN_EVENT)
            wire.call("order.transition", id="w-2", event="edit", attributes={"account": "tom"})
            self.hold(until(found, "gone")["data"]["id"] == "w-2", "the notice `gone`")

    def check(self):
        self.always = {}
        self.run(self.test_streams)
