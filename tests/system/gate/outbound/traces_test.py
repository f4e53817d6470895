"""
Goal: the gateway exports spans as docs/operate/gateway.md describes.
Method: an HTTP server stores the exports. OpenTelemetry's own package decodes them.
"""

import itertools
import socket
import ssl
import time

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest

from harness import eventually, gate
from system.gate import market
from system.gate.outbound import webhooks_test

TRACE, PARENT = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
SAMPLED = f"00-{TRACE}-{PARENT}-01"


def attributes(holder):
    return {one.key: getattr(one.value, one.value.WhichOneof("value")) for one in holder.attributes}


class TracesTest(gate.GateTest):
    nodes = 1

    def setUp(self):
        self.collector, self.receiver = webhooks_test.Receiver(), webhooks_test.Receiver()
        key = self.cluster.directory / "webhook.key"
        key.write_bytes(webhooks_test.KEY)
        self.traced = gate.Gate(
            self.cluster, "--webhook-key", key, "--webhook-allow", self.receiver.origin, port=11,
            environment={"OTEL_EXPORTER_OTLP_ENDPOINT": self.collector.origin, "no_proxy": "*",
                         "OTEL_EXPORTER_OTLP_HEADERS": " x-key = a%20b , broken",
                         "OTEL_SERVICE_NAME": "orders",
                         "OTEL_RESOURCE_ATTRIBUTES": "service.name=other, zone = a%2Cb"})
        self.addCleanup(self.traced.stop)

    def trace_an_order(self):
        """Returns the exports, and the traceparent of each webhook attempt."""
        self.receiver.answers.put((500, {}))
        self.traced.ask("PUT", "/consumers/hook", {"url": f"{self.receiver.origin}/secret?secret",
                                                   "retry_ms": [100]})
        for other in f"00-{TRACE}-{PARENT}-00", "01":
            self.traced.ask("GET", "/livez", traceparent=other)
        order = {"machine": "order", "id": "secret", "attributes": {**gate.SHOP, "customer_id": "secret"}}
        self.traced.ask("POST", "/orders", order, traceparent=SAMPLED, Authorization="Bearer secret")
        self.traced.ask("POST", "/orders/secret/events/ship", traceparent=SAMPLED)
        self.traced.ask("secret", "/secret", traceparent=SAMPLED)
        attempts = [self.receiver.next()[0]["traceparent"] for _ in range(2)]
        exports = [self.collector.next()]
        while sum(body.count(bytes.fromhex(TRACE)) for _, body in exports) < 5:
            exports.append(self.collector.next())
        return exports, attempts


class Exports(TracesTest):
    def test_spans_have_no_values(self):
        for headers, body in self.trace_an_order()[0]:
            self.assertEqual((headers["Content-Type"], headers["x-key"]), ("application/x-protobuf", "a b"))
            self.assertNotIn(b"secret", body)

    def test_a_failed_export_is_counted(self):
        self.collector.answers.put((500, {}))
        self.traced.ask("GET", "/livez", traceparent=SAMPLED)
        eventually(lambda: self.traced.metrics()["quorder_gate_spans_dropped_total"] == 1)
        self.assertEqual(self.collector.requests.qsize(), 1)
        self.assertIn("cannot export spans: status 500; check the collector", self.traced.log.read_text())

    def test_a_busy_collector_gets_the_spans_later(self):
        for answer in (502, {}), (503, {"Retry-After": "3"}):
            self.collector.answers.put(answer)
        began = time.monotonic()
        self.traced.ask("GET", "/livez", traceparent=SAMPLED)
        self.assertEqual(len({self.collector.next()[1] for _ in range(3)}), 1)
        self.assertGreaterEqual(time.monotonic() - began, 3.5)
        self.assertEqual(self.traced.metrics()["quorder_gate_spans_dropped_total"], 0)

    def test_retries_end(self):
        for seconds in 1, 1, 1, 1, 3600:
            self.collector.answers.put((503, {"Retry-After": seconds}))
        self.traced.ask("GET", "/livez", traceparent=SAMPLED)
        eventually(lambda: self.traced.metrics()["quorder_gate_spans_dropped_total"] == 1)
        self.traced.ask("GET", "/livez", traceparent=SAMPLED)
        self.assertEqual(self.traced.stop(), 0)
        self.assertEqual(self.collector.requests.qsize(), 5)

    def test_an_invalid_traceparent_fails_no_request(self):
        for header, trace in ("a" * 300, None), ("\xff", None), ("a\tb", None), ("invalid", "own"):
            order = {"machine": "bench", "trace": trace}
            answer = self.traced.ask("POST", "/orders", order, traceparent=header)
            self.assertEqual(answer.status, 201, answer)
            [event] = self.gate.ask("GET", f"/orders/{answer.json['id']}/history").json["events"]
            self.assertEqual(event.get("trace"), trace)

    def test_a_collector_that_never_answers(self):
        for _ in range(100):
            self.collector.answers.put((None, {}))
        request = f"GET /livez HTTP/1.1\r\nHost: [::1]\r\ntraceparent: {SAMPLED}\r\n\r\n".encode()
        with socket.create_connection(("127.0.0.1", self.traced.port)) as connection:
            answers = (line for line in connection.makefile("rb") if line == b"ok\n")
            while self.traced.metrics()["quorder_gate_spans_dropped_total"] == 0:
                connection.sendall(request * 200)
                self.assertEqual(len(list(itertools.islice(answers, 200))), 200)
        self.assertEqual(self.traced.stop(), 0)
        self.assertIn("cannot export spans: Timeout", self.traced.log.read_text())


class Variables(gate.GateTest):
    nodes = 1

    def export(self, collector, **variables):
        """Runs a gateway for one request. Returns the exports and the log."""
        environment = {"OTEL_EXPORTER_OTLP_ENDPOINT": collector.origin, "no_proxy": "*", **variables}
        traced = gate.Gate(self.cluster, port=11, environment=environment)
        traced.ask("GET", "/livez", traceparent=SAMPLED)
        self.assertEqual(traced.stop(), 0)
        return [collector.next() for _ in range(collector.requests.qsize())], traced.log.read_text()

    def test_variables_for_traces_take_precedence(self):
        general, own = webhooks_test.Receiver(), webhooks_test.Receiver()
        self.export(general, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=f"{own.origin}/spans",
                    OTEL_EXPORTER_OTLP_HEADERS="a=1", OTEL_EXPORTER_OTLP_TRACES_HEADERS="b=2,c=%0Ad:3",
                    OTEL_RESOURCE_ATTRIBUTES="zone=north", OTEL_SDK_DISABLED="1")
        headers, body = own.next()
        self.assertEqual((general.paths, own.paths), (set(), {"/spans"}))
        self.assertEqual([headers[name] for name in "abcd"], [None, "2", None, None])
        self.assertIn(b"north", body)

    def test_the_export_can_be_disabled(self):
        self.assertEqual(self.export(webhooks_test.Receiver(), OTEL_SDK_DISABLED="True")[0], [])

    def test_one_invalid_attribute_discards_all(self):
        [(_, body)], log = self.export(webhooks_test.Receiver(), OTEL_RESOURCE_ATTRIBUTES="zone=north,a=%FF")
        self.assertNotIn(b"north", body)
        self.assertIn("ignoring OTEL_RESOURCE_ATTRIBUTES", log)

    def test_authorities(self):
        folder = self.cluster.directory / "certificates"
        self.ctl("cert", "ca", folder)
        self.ctl("cert", "make", folder, "collector", "127.0.0.1")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "collector.pem", folder / "collector.key")
        self.assertEqual(self.export(webhooks_test.Receiver(context))[0], [])
        for name in "SSL_CERT_FILE", "OTEL_EXPORTER_OTLP_CERTIFICATE":
            exports, log = self.export(webhooks_test.Receiver(context), **{name: str(folder / "ca.pem")})
            self.assertEqual(len(exports), 1, log)


class Owners(market.MarketTest):
    def test_the_trace_continues_but_sampling_is_limited(self):
        collector, receiver = webhooks_test.Receiver(), webhooks_test.Receiver()
        key, token = self.cluster.directory / "webhook.key", self.cluster.directory / "webhook.token"
        key.write_bytes(webhooks_test.KEY)
        token.write_text(self.market.administrator)
        gate.Gate(self.cluster, "--webhook-key", key, "--webhook-allow", receiver.origin, port=12,
                  environment={"QUORDER_TOKEN_FILE": str(token)})
        public = self.other_gate("--owners", environment={"OTEL_EXPORTER_OTLP_ENDPOINT": collector.origin,
                                                          "no_proxy": "*"})
        self.market.call("consumer.put", name="hook", url=receiver.origin, events=["change"])
        for owner in "eager", "calm":
            self.market.create(owner, customer=owner)

        def forwarded(owner, traceparent=SAMPLED):
            answer = public.ask("POST", f"/orders/{owner}/events/change", traceparent=traceparent,
                                Authorization=self.bearer(owner))
            self.assertEqual(answer.status, 200, answer)
            parts = receiver.next()[0].get("traceparent", "").split("-")
            return parts[1::2]

        began, sampled = time.monotonic(), 0
        while (seen := forwarded("eager")) == [TRACE, "01"]:
            sampled += 1
            self.assertLessEqual(sampled, 30 + (time.monotonic() - began) / 2)
        self.assertEqual(seen, [TRACE, "00"])
        self.assertGreaterEqual(sampled, 30)
        self.assertEqual(forwarded("calm", f"01-{TRACE}-{PARENT}-ff-more"), [TRACE, "01"])
        self.assertEqual(forwarded("calm", f"00-{TRACE}-{PARENT}-00"), [TRACE, "00"])
        self.assertEqual(forwarded("calm", "invalid"), [])
        self.assertEqual(public.stop(), 0)
        bodies = [collector.next()[1] for _ in range(collector.requests.qsize())]
        self.assertEqual(sum(body.count(bytes.fromhex(TRACE)) for body in bodies), sampled + 1)


class Decoded(TracesTest):
    def test_requests_and_webhooks(self):
        decode, spans = ExportTraceServiceRequest.FromString, []
        exports, attempts = self.trace_an_order()
        for _, body in exports:
            (batch,) = decode(body).resource_spans
            self.assertEqual(len(batch.resource.attributes), 3)
            self.assertLessEqual({("service.name", "orders"), ("zone", "a,b")},
                                 attributes(batch.resource).items())
            spans += batch.scope_spans[0].spans
        spans.sort(key=lambda one: one.kind)
        self.assertEqual([(one.name, one.kind, one.status.code) for one in spans], [
            ("POST /orders", 2, 0), ("POST /orders/{id}/events/{event}", 2, 0), ("HTTP", 2, 0),
            ("POST", 3, 2), ("POST", 3, 0)])
        for one in spans:
            self.assertEqual((one.trace_id.hex(), one.parent_span_id.hex()), (TRACE, PARENT))
            self.assertTrue(10**18 < one.start_time_unix_nano <= one.end_time_unix_nano)
        self.assertEqual([f"00-{TRACE}-{one.span_id.hex()}-01" for one in spans[3:]], attempts)
        created, refused, _, failed, repeated = map(attributes, spans)
        common = {"http.request.method": "POST", "quorder.machine": "order", "quorder.event": "create"}
        self.assertEqual(created, {**common, "http.route": "/orders", "url.path": "/orders",
                                   "url.scheme": "http", "http.response.status_code": 201})
        self.assertEqual(refused["quorder.error.code"], "invalid_transition")
        self.assertEqual(failed, {**common, "url.full": f"{self.receiver.origin}/REDACTED",
                                  "server.address": "127.0.0.1", "server.port": self.receiver.server_port,
                                  "http.response.status_code": 500, "error.type": "500"})
        self.assertEqual(repeated["http.request.resend_count"], 1)
