"""
Goal: `GET /resources/{kind}?watch=` sends the available amounts and their changes, and many streams cost
the nodes no more than a few. --metrics-listen counts requests and streams.
Method: streams stay open while orders and resource.put change the stock, and while the node is killed or
restored. The node's metrics count the requests that it gets.
"""

import json
import resource
import socket
import time
import urllib.parse

import pytest

import harness
from harness import CTL, eventually, gate

SALE = """
machine: sale
version: 1
initial: NEW
attributes: {goods: {type: counts}, cups: {type: counts}, table: {type: string}}
resources: {stock: goods, cup: cups, table: table}
states: {NEW: {holds: [stock, cup, table]}, SENT: {final: true}, CANCELLED: {final: true}}
events:
  send:   {from: NEW, to: SENT, spends: [stock]}
  cancel: {from: NEW, to: CANCELLED}
"""
QUORDERD = harness.BUILD / "src" / "server" / "quorderd"
ROUNDS_PER_S = 2.5


class WatchTest(gate.GateTest):
    nodes = 1
    machines = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        assert cls.gate.ask("PUT", "/machines", SALE).status == 200

    def watch(self, names, kind="stock", server=None):
        stream = gate.Watch(server or self.gate, f"/resources/{kind}?watch={names}")
        self.addCleanup(stream.close)
        return stream

    def put(self, name, capacity, kind="stock"):
        path = f"/resources/{kind}/{urllib.parse.quote(name, safe='')}"
        self.assertEqual(self.gate.ask("PUT", path, {"capacity": capacity}).status, 200)

    def sell(self, order, **attributes):
        answer = self.gate.ask("POST", "/orders", {"id": order, "machine": "sale", "attributes": attributes})
        self.assertEqual(answer.status, 201, answer)

    def send(self, order, event):
        self.assertEqual(self.gate.ask("POST", f"/orders/{order}/events/{event}").status, 200)


class Levels(WatchTest):
    def test_present_values_and_then_each_change(self):
        self.put("mug", 9)
        stream = self.watch("mug,tea")
        self.assertEqual(stream.response.headers["Content-Type"], "text/event-stream")
        self.assertEqual(stream.take(2), [("mug", 9), ("tea", 0)])
        self.sell("s-1", goods={"mug": 2})
        self.assertEqual(stream.next(), ("mug", 7))
        self.send("s-1", "send")  # Leaves the available amount as it is.
        self.put("unwatched", 5)
        self.put("tea", 2**53)
        self.assertEqual(stream.next(), ("tea", 2**53))
        self.sell("s-2", goods={"mug": 3})
        self.assertEqual(stream.next(), ("mug", 4))
        self.put("mug", 1)  # Less than orders hold.
        self.assertEqual(stream.next(), ("mug", 0))
        self.send("s-2", "cancel")
        self.assertEqual(stream.next(), ("mug", 1))

    def test_first_values_are_never_older_than_the_request(self):
        self.watch("jug")
        for capacity in range(1, 20):
            self.put("jug", capacity)
            self.assertEqual(self.watch("jug").next(), ("jug", capacity))

    def test_a_change_of_the_default(self):
        self.put("red", 1, "cup")
        stream = self.watch("red,blue", "cup")
        self.assertEqual(stream.take(2), [("red", 1), ("blue", 0)])
        self.put("*", 6, "cup")
        self.assertEqual(stream.next(), ("blue", 6))

    def test_a_kind_with_names_shows_no_order(self):
        stream = self.watch("t-1", "table")
        self.assertEqual(stream.next(), ("t-1", 1))
        self.sell("guest", table="t-1")
        self.assertEqual(stream.next(), ("t-1", 0))  # next() checks that there are no other keys.

    def test_names(self):
        names = ["grüner Tee", 'a "b" \\/&', "x" * 128, "red, large"]
        for number, name in enumerate(names):
            self.put(name, number + 1)
        first, second, third, comma = (urllib.parse.quote(name, safe="") for name in names)
        stream = self.watch(f"{first}%2C{second},{first}&watch={third}&watch_name={comma}")
        self.assertEqual(stream.take(4), list(zip(names, range(1, 5))))
        self.put(names[0], 8)
        self.assertEqual(stream.next(), (names[0], 8))  # The duplicate has no events of its own.
        most = [f"n{n}" for n in range(256)]
        self.assertEqual(self.watch(",".join(most)).take(256), [(name, 0) for name in most])

    def test_invalid_requests_disturb_no_stream(self):
        stream = self.watch("pot")
        self.assertEqual(stream.next(), ("pot", 0))
        most = ",".join(f"n{n}" for n in range(256))
        for query in ("", "a,,b", "x" * 129, "a%0Ab", "%FF", f"{most},one", f"{most}&watch_name=one",
                      "a&limit=5", "a&cursor=b"):
            answer = self.gate.ask("GET", f"/resources/stock?watch={query}")
            self.assertEqual((answer.status, answer.json["code"]), (400, "bad_request"), query)
        for kind, status in ("unknown", 404), ("k" * 200, 400), ("no%20name", 400):
            self.assertEqual(self.gate.ask("GET", f"/resources/{kind}?watch=pot").status, status, kind)
        self.put("pot", 2)
        self.assertEqual(stream.next(), ("pot", 2))

    def test_head_and_description(self):
        answer = self.gate.ask("HEAD", "/resources/stock?watch=mug")
        self.assertEqual((answer.status, answer.type), (200, "text/event-stream"))
        route = self.gate.ask("GET", "/openapi.json").json["paths"]["/resources/{kind}"]["get"]
        self.assertIn("watch", [one["name"] for one in route["parameters"]])
        self.assertEqual(list(route["responses"]["200"]["content"]),
                         ["application/json", "text/event-stream"])

    def test_origins_the_limit_of_an_address_and_shutdown(self):
        origin = "https://shop.example"
        limited = gate.Gate(self.cluster, "--streams-per-address", "2", "--allow-origin", origin, port=11)
        self.addCleanup(limited.kill)
        foreign = limited.ask("GET", "/resources/stock?watch=a", Origin="https://x.example")
        self.assertEqual(foreign.status, 403)
        stream = gate.Watch(limited, "/resources/stock?watch=a", Origin=origin)
        self.addCleanup(stream.close)
        self.assertEqual(stream.response.headers["Access-Control-Allow-Origin"], origin)
        feed = limited.connect()
        self.addCleanup(feed.close)
        feed.request("GET", "/feed")
        self.assertEqual(feed.getresponse().status, 200)
        self.assertEqual(limited.ask("GET", "/resources/stock?watch=a").status, 429)
        self.assertEqual(limited.stop(), 0)
        self.assertEqual([stream.next(), stream.next()], [("a", 0), None])

    def test_metrics(self):
        orders = 'method="GET",route="/orders/{id}"'
        self.assertEqual(self.gate.metrics()[f'quorder_gate_requests_total{{{orders},status="503"}}'], 0)
        for number in range(3):
            self.gate.ask("GET", f"/orders/missing-{number}")
            self.gate.ask("GET", f"/missing-{number}")
        self.watch("missing")
        feed = gate.Stream(self.gate)
        self.addCleanup(feed.close)
        self.assertTrue(feed.opened.wait(60))
        found = self.gate.metrics()
        for name in (f'requests_total{{{orders},status="404"}}',
                     'requests_total{method="other",route="other",status="404"}',
                     f"request_duration_seconds_count{{{orders}}}",
                     f'request_duration_seconds_bucket{{{orders},le="+Inf"}}'):
            self.assertEqual(found[f"quorder_gate_{name}"], 3, name)
        self.assertGreater(found[f"quorder_gate_request_duration_seconds_sum{{{orders}}}"], 0)
        self.assertEqual(found['quorder_gate_streams{type="feed"}'], 1)
        self.assertGreater(found['quorder_gate_streams{type="watch"}'], 0)
        self.assertNotIn("missing", "".join(found))
        self.assertEqual(self.gate.ask("GET", "/metrics").text, "")
        statuses = [self.gate.ask_monitor(path).status for path in ("/livez", "/readyz", "/machines")]
        self.assertEqual(statuses, [200, 200, 404])
        page = self.gate.ask_monitor("/metrics").text
        reference = (harness.ROOT / "docs" / "reference" / "metrics.md").read_text()
        for words in (line.split() for line in page.splitlines() if line.startswith("# TYPE")):
            self.assertIn(f"| `{words[2]}` | {words[3]} |", reference)

    def test_an_invalid_or_busy_address_for_metrics(self):
        for address, status, message in (("7481", 2, "needs one host:port"),
                                         (self.gate.listen, 1, "cannot listen")):
            done = harness.run([self.gate.program, "-e", self.cluster.address(1), "--metrics-listen",
                                address, "--listen", f"127.0.0.1:{self.cluster.base + 12}"],
                               capture_output=True, text=True, timeout=harness.HANG, check=False)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(message, done.stderr)


@pytest.mark.slow
@pytest.mark.long
class Crowds(WatchTest):
    def tearDown(self):
        """Restarts the gateway, which would notice closed streams only at its next keep-alive message."""
        self.assertEqual(self.gate.stop(), 0)
        self.gate.start()

    def open_all(self, queries):
        """Opens a stream for each list of names, and reads its first event."""
        streams = []
        for begin in range(0, len(queries), 500):
            for query in queries[begin:begin + 500]:
                streams.append(harness.one_of_many(("127.0.0.1", self.gate.port), 60))
                self.addCleanup(streams[-1].close)
                request = f"GET /resources/stock?watch={query} HTTP/1.1\r\nHost: [::1]\r\n\r\n"
                streams[-1].sendall(request.encode())
            for stream in streams[begin:]:
                self.read_until(stream, b"event: level")
        return streams

    def read_until(self, stream, wanted):
        text = b""
        while wanted not in text:
            part = stream.recv(65536)
            self.assertTrue(part, text[-500:])
            text += part
            self.assertNotIn(b"problem+json", text)
        return text

    def requests_of_node(self):
        lines = self.cluster.ask_http(1, "/metrics")[1].splitlines()
        return sum(int(line.split()[1]) for line in lines if line.startswith("quorder_requests_total{"))

    def test_ten_thousand_streams_share_their_reads(self):
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        count = min(10000, files - 500)
        streams = self.open_all([f"hit,a-{n % 250}" for n in range(count)])
        self.assertEqual(self.gate.metrics()['quorder_gate_streams{type="watch"}'], count)
        began, before = time.monotonic(), self.requests_of_node()
        self.put("hit", 77)
        for stream in streams:
            self.read_until(stream, b'{"name":"hit","available":77}')
        requests = self.requests_of_node() - before
        # One call in each round has all names. The gateway also asks for the latest event once a second.
        self.assertLess(requests, (time.monotonic() - began) * (ROUNDS_PER_S + 1) + 6)

    def test_the_limit_of_watched_resources(self):
        self.open_all([",".join(f"{n}-{m}" for m in range(256)) for n in range(256)])
        self.assertEqual(self.gate.metrics()["quorder_gate_watched_resources"], 65536)
        answer = self.gate.ask("GET", "/resources/stock?watch=0-0,new")
        self.assertEqual((answer.status, answer.json["code"]), (503, "overloaded"))
        self.assertEqual(self.watch("0-0,255-255").take(2), [("0-0", 0), ("255-255", 0)])

    def test_a_slow_client_skips_values(self):
        names = [f"{n:0110}" for n in range(256)]
        slow = socket.socket()
        self.addCleanup(slow.close)
        slow.settimeout(harness.HANG)
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        slow.connect(("127.0.0.1", self.gate.port))
        slow.sendall(f"GET /resources/cup?watch={','.join(names)} HTTP/1.0\r\n\r\n".encode())
        for capacity in range(1, 16):
            self.put("*", capacity, "cup")
            # A new stream makes the gateway read the values at once.
            quick = self.watch(",".join(names), "cup")
            self.assertEqual(quick.take(256)[-1], (names[-1], capacity))
            quick.close()
        last = json.dumps({"name": names[-1], "available": 15}, separators=(",", ":"))
        self.assertLess(self.read_until(slow, last.encode()).count(b"event: level"), 15 * 256)

    def test_a_closed_stream_is_no_longer_read(self):
        self.watch("gone").close()

        def is_forgotten():
            self.put("gone", time.monotonic_ns())  # The gateway notices a closed connection when it writes.
            return self.gate.metrics()["quorder_gate_watched_resources"] == 0
        eventually(is_forgotten, what="no watched resource")

    def test_a_stream_outlasts_an_outage_and_a_restore(self):
        self.put("vase", 3)
        backup, data = self.cluster.directory / "backup.tar", self.cluster.data(1)
        harness.run([CTL, "-e", self.cluster.address(1), "backup", "create", backup], check=True)
        self.sell("lost", goods={"vase": 2})
        stream = self.watch("vase")
        self.assertEqual(stream.next(), ("vase", 1))
        self.cluster.kill(1)
        self.assertEqual(self.gate.ask_monitor("/readyz").status, 503)
        self.assertEqual(self.gate.ask("GET", "/resources/stock?watch=vase").status, 503)
        data.rename(data.with_name("lost"))
        harness.run([QUORDERD, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     f"--member=1={self.cluster.address(1)}"], check=True)
        self.cluster.restart(1)
        self.assertEqual(stream.next(), ("vase", 3))
