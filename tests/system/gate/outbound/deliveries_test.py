"""
Goal: webhooks reach receivers that are slow, busy, behind a proxy or protected, and no receiver delays
the webhooks of another one.
Method: receivers and a proxy on this host hold back their answers until the test releases them.
"""

import json
import os
import socket
import socketserver
import ssl
import threading

import harness
from harness import CTL, eventually, gate
from system.gate.outbound.webhooks_test import KEY, Receiver

TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


class Proxy(socketserver.ThreadingTCPServer):
    """Stores the head of each request, and refuses it. It connects to nothing."""

    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), None)
        self.heads = []
        self.url = f"http://gate:pass@127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        self.heads.append(request.recv(8192).decode())
        request.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


class Deliveries(gate.GateTest):
    nodes = 1
    machines = ("bench",)

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1][5:]
        self.receiver, self.ports = Receiver(), iter(range(11, 15))
        self.key = self.cluster.directory / "webhook.key"
        self.key.write_bytes(KEY)

    def start(self, *options, **keywords):
        sender = gate.Gate(self.cluster, "--webhook-key", self.key, "--webhook-allow", self.receiver.origin,
                           *options, port=next(self.ports), **keywords)
        self.addCleanup(lambda: self.assertEqual(sender.stop(), 0, sender.log.read_text()))
        return sender

    def put(self, sender, name=None, **definition):
        path = f"/consumers/{name or self.name}"
        answer = sender.ask("PUT", path, {"url": self.receiver.origin, **definition})
        self.assertIn(answer.status, (200, 201), answer)
        self.addCleanup(self.gate.ask, "DELETE", path)

    def create(self, count, events=()):
        """Creates orders in one log entry, and sends the events to each."""
        operations = [{"op": "transition", "event": event} if event else {"op": "create", "machine": "bench"}
                      for event in (None, *events)]
        batch = [{**one, "id": f"{self.name}-{n}"} for n in range(count) for one in operations]
        self.assertEqual(self.gate.ask("POST", "/batch", {"atomic": True, "operations": batch}).status, 200)

    def status(self):
        return self.gate.ask("GET", f"/consumers/{self.name}").json

    def first_failure(self):
        path = f"/consumers/{self.name}/parked"
        return eventually(lambda: self.gate.ask("GET", path).json["parked"], what="a failed event")[0]

    def received(self, count):
        return [json.loads(self.receiver.next()[1])["data"] for _ in range(count)]

    def test_more_consumers_than_fit_into_one_message(self):
        sender, names = self.start(), [f"large-{n}" for n in range(5)]
        for name in names:
            self.put(sender, name, url=None, events=[f"e{n:063}" for n in range(4096)])
        self.put(sender, "last", events=["create", *(f"e{n:063}" for n in range(4095))])
        first = self.gate.ask("GET", "/consumers").json
        rest = self.gate.ask("GET", f"/consumers?cursor={first['cursor']}").json
        self.assertEqual([one["name"] for one in first["consumers"] + rest["consumers"]], [*names, "last"])
        self.assertNotIn("cursor", rest)
        listed = harness.run([CTL, "--endpoints", self.cluster.address(1), "consumer", "list"],
                             capture_output=True, text=True, check=True)
        self.assertEqual([line.split()[0] for line in listed.stdout.splitlines()[1:]], [*names, "last"])
        self.create(1)
        self.assertEqual(self.received(1)[0]["id"], f"{self.name}-0")

    def test_every_consumer_fits_into_one_message(self):
        path = f"/consumers/{self.name}"
        lists = dict.fromkeys(("machines", "states", "events"), [f"e{n:063}" for n in range(4096)])
        self.put(self.gate, url=None, **lists)
        self.assertEqual(self.status()["events"], lists["events"])
        answer = self.gate.ask("PUT", path, {**lists, "enters": lists["states"][:100]})
        self.assertEqual((answer.status, answer.json["limit"]), (400, 784 * 1024))

    def test_a_string_in_place_of_a_list(self):
        answer = self.gate.ask("PUT", f"/consumers/{self.name}", {"include": "*"})
        self.assertEqual((answer.status, answer.json["detail"]), (400, "`include` must be a list."))

    def test_headers_trace_and_order(self):
        # A gateway that exports traces would send the id of its own span.
        sender = self.start(environment={"OTEL_EXPORTER_OTLP_ENDPOINT": ""})
        self.put(sender, headers={"X-Key": "k" * 3000, "X-Empty": ""}, include=["*"])
        for number, trace in enumerate((TRACE, "not a traceparent")):
            order = {"id": f"{self.name}-{number}", "machine": "bench", "trace": trace,
                     "attributes": {"note": "n"}}
            self.assertEqual(self.gate.ask("POST", "/orders", order).status, 201)
            headers, body = self.receiver.next()
            self.assertEqual([headers[name] for name in ("X-Key", "X-Empty", "traceparent")],
                             ["k" * 3000, "", TRACE if trace == TRACE else None])
            self.assertEqual(json.loads(body)["data"]["order"],
                             {"state": "A", "version": 1, "attributes": {"note": "n"}})

    def test_concurrency_keeps_the_sequence_of_each_order(self):
        self.receiver.may_answer.clear()
        self.put(self.start(), concurrency=3, max_leases=2, retry_ms=[1])
        self.create(200, ("go", "back"))
        events = self.received(6)
        self.assertEqual(len({event["id"] for event in events}), 6)
        self.assertTrue(self.status()["leases"] and self.receiver.requests.empty())
        self.receiver.answers.put((500, {}))
        self.receiver.may_answer.set()
        events += self.received(595)
        eventually(lambda: self.status()["lag"] == self.status()["parked"] == 0, what="the last event")
        self.assertTrue(self.receiver.requests.empty(), "an event was repeated without a reason")
        versions = {}
        for event in events:
            versions.setdefault(event["id"], []).append(event["version"])
        self.assertEqual(sorted(versions.values()), [[1, 1, 2, 3]] + [[1, 2, 3]] * 199)

    def test_a_busy_receiver_pauses_all_gateways(self):
        self.put(self.start(), max_leases=1, retry_ms=[1])
        self.start()
        self.receiver.answers.put((429, {"Retry-After": "600"}))
        self.create(50)
        failure = self.first_failure()
        status = self.status()
        self.assertEqual(failure["error"], "status 429")
        self.assertAlmostEqual(status["paused_until"], failure["retry_at"], delta=60e6)
        eventually(lambda: self.status()["waiting"], what="a gateway that asks for events")
        self.assertEqual((self.receiver.requests.qsize(), self.status()["leases"]), (1, []))
        self.gate.ask("POST", f"/consumers/{self.name}/start", {})
        self.assertEqual(len({event["id"] for event in self.received(50)}), 50)

    def test_other_statuses_pause_only_their_order(self):
        self.put(self.start())
        self.receiver.answers.put((500, {"Retry-After": "600"}))
        self.create(20)
        self.received(20)
        self.assertIsNone(self.status()["paused_until"])

    def test_receivers_that_hang_delay_no_other(self):
        """The gateway may open 1,024 files, so that its consumers share 512 requests."""
        silent = socket.create_server(("127.0.0.1", 0), backlog=1024)
        origin = f"http://127.0.0.1:{silent.getsockname()[1]}"
        sender = self.start("--webhook-allow", origin, launcher=("prlimit", "--nofile=1024"))
        self.addCleanup(silent.close)
        for number in range(20):
            self.put(sender, f"silent-{number}", url=origin, concurrency=64, retry_ms=[3_600_000])
        self.put(sender)
        self.create(300)
        self.received(300)
        consumers = self.gate.ask("GET", "/consumers").json["consumers"]
        self.assertLess(max(one["parked"] for one in consumers), 100, "it has waited for the silent ones")
        self.assertLess(len(os.listdir(f"/proc/{sender.process.pid}/fd")), 900)

    def test_a_proxy(self):
        proxy = Proxy()
        sender = self.start("--webhook-proxy", proxy.url, "--webhook-allow", "https://*",
                            environment={"no_proxy": "*"})
        for url in "https://localhost/", "https://127.0.0.1:1/", "http://127.0.0.1:1/":
            self.assertEqual(sender.ask("PUT", f"/consumers/{self.name}", {"url": url}).status, 400)
        self.put(sender, "plain", retry_ms=[3_600_000])
        self.put(sender, url="https://shop.invalid/in", headers={"X-Key": "k"}, retry_ms=[3_600_000])
        self.create(1)
        self.assertEqual(self.first_failure()["error"], "status 403 of the proxy")
        tunnel, plain = eventually(lambda: len(proxy.heads) == 2 and sorted(proxy.heads), what="requests")
        self.assertTrue(tunnel.startswith("CONNECT shop.invalid:443 "), tunnel)
        self.assertTrue(plain.startswith(f"POST {self.receiver.origin}/ "), plain)
        self.assertIn("Proxy-Authorization: Basic", tunnel)
        self.assertNotIn("X-Key", tunnel)
        self.assertEqual(self.receiver.connections, 0)

    def test_further_authorities(self):
        """The authorities of the system, here in SSL_CERT_FILE, stay trusted."""
        receivers = {}
        for name in "company", "system":
            folder = self.cluster.directory / name
            for words in ("ca", folder), ("make", folder, "hook", "127.0.0.1"):
                harness.run([CTL, "cert", *words], check=True, capture_output=True)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(folder / "hook.pem", folder / "hook.key")
            receivers[name] = Receiver(context)
        sender = self.start("--webhook-ca-file", self.cluster.directory / "company" / "ca.pem",
                            *(f"--webhook-allow={one.origin}" for one in receivers.values()),
                            environment={"SSL_CERT_FILE": str(self.cluster.directory / "system" / "ca.pem")})
        for name, receiver in receivers.items():
            self.put(sender, name, url=receiver.origin)
        self.create(1)
        for receiver in receivers.values():
            self.assertEqual(json.loads(receiver.next()[1])["type"], "bench.create")

    def test_a_slow_lookup_delays_no_other_consumer(self):
        sender = self.start("--webhook-allow", "http://slow.invalid",
                            environment={"LD_PRELOAD": harness.preloaded("hanging_lookup.so")})
        self.put(sender, url="http://slow.invalid/", retry_ms=[3_600_000])
        self.put(sender, "quick")
        self.create(1)
        self.assertRegex(self.first_failure()["error"], "(?i)timeout")
        self.assertEqual(self.gate.ask("POST", f"/orders/{self.name}-0/events/go").status, 200)
        self.assertEqual([event["event"] for event in self.received(2)], ["create", "go"])
