"""
Goal: every node answers HTTP on its port, for curl, load balancers and Prometheus, and reports
correctly whether it is ready.
Method: send HTTP requests over sockets and with Python's HTTP client. Also send requests in Quorder's own
protocol, and check that the metrics count them.
"""

import re
import socket

import harness
from harness import eventually

CLUSTER = harness.ROOT / "cluster"
MONITORING = CLUSTER / "monitoring"
ORDER = harness.definition("order@1").read_text()
SHOP = {"customer_id": "c-7", "total_cents": 1999, "currency": "EUR"}

BLINK = """
machine: blink
version: 1
initial: LIT
states: {LIT: {timeout: {after: 1ms, event: end}}, DARK: {final: true}}
events: {end: {from: LIT, to: DARK}}
"""

LAMP = """
machine: lamp
version: 1
initial: DARK
attributes: {next: {type: string}}
states: {DARK: {}, BRIGHT: {final: true}}
events:
  light: {from: DARK, to: BRIGHT, then: [{order: next, event: follow, optional: true}]}
  follow: {from: DARK, to: BRIGHT}
"""


class Http(harness.Test):
    flags = harness.CALM  # Only the leader counts, so an election would change the metrics.
    machines = (ORDER, BLINK, LAMP)

    def ask(self, n, path, method="GET", body=None):
        return self.cluster.ask_http(n, path, method, body)

    def raw(self, n, data):
        """Sends parts of a request to node n, and returns the whole answer."""
        host, port = self.cluster.address(n).rsplit(":", 1)
        with socket.create_connection((host, int(port)), timeout=harness.HANG) as connection:
            for part in data:
                connection.sendall(part)
            answer = b""
            while more := connection.recv(65536):
                answer += more
        return answer

    def test_every_node_is_alive_and_ready(self):
        for n in self.cluster.all():
            self.assertEqual(self.ask(n, "/livez"), (200, "ok\n"))
            eventually(lambda n=n: self.ask(n, "/readyz?verbose") == (200, "ok\n"), what="readiness")

    def test_each_health_path_in_the_manual_exists(self):
        pages = [harness.ROOT / "README.md", *harness.ROOT.glob("docs/**/*.md"), *CLUSTER.glob("*.yaml")]
        health_path = re.compile(r"[`\s\d](/(?:health|live|read[iy])\w*)")
        paths = {path: page for page in pages for path in health_path.findall(page.read_text())}
        self.assertLessEqual({"/livez", "/readyz"}, set(paths))
        for path, page in paths.items():
            self.assertNotEqual(self.ask(1, path)[0], 404, f"{page} names {path}")

    def test_other_paths_name_the_gateway(self):
        status, text = self.ask(1, "/orders")
        self.assertEqual((status, text.count("\n")), (404, 2))
        self.assertIn("quorder-gate", text)
        status, text = self.ask(1, "/orders", "POST", "{}")
        self.assertEqual(status, 405)
        self.assertIn("quorder-gate", text)

    def test_split_and_large_headers(self):
        parts = [bytes([byte]) for byte in b"GET /livez HTTP/1.1\r\nHost: x\r\n\r\n"]
        self.assertTrue(self.raw(1, parts).endswith(b"\r\n\r\nok\n"))
        self.assertTrue(self.raw(1, [b"GET /livez HTTP/1.0\n\n"]).startswith(b"HTTP/1.1 200 "))
        for path in b"/livez", b"/readyz", b"/metrics":  # Simple health checks send no host.
            self.assertTrue(self.raw(1, [b"GET ", path, b" HTTP/1.1\r\n\r\n"]).startswith(b"HTTP/1.1 200 "))
        self.assertTrue(self.raw(1, [b"GET /", b"x" * 9000]).startswith(b"HTTP/1.1 431 "))
        self.assertNotIn(b"ok\n", self.raw(1, [b"HEAD /livez HTTP/1.1\r\n\r\n"]))

    def test_metrics_count_answers(self):
        self.cluster.repeat_after_elections(self.check_answers)

    def check_answers(self, _):
        n = self.cluster.leader()
        count = self.cluster.metric(n, 'quorder_requests_total{method="order.get",code="not_found"}')
        with self.cluster.connect(n) as connection:
            for _ in range(3):
                self.refused(200, connection.call, "order.get", id="absent")
        after = self.cluster.metric(n, 'quorder_requests_total{method="order.get",code="not_found"}')
        self.assertEqual(after - count, 3)
        self.assertEqual(self.cluster.metric(n, "quorder_leader"), 1)
        self.assertGreaterEqual(
            self.cluster.metric(n, 'quorder_request_duration_seconds_count{method="order.get"}'), 3)

    def test_alerts_and_dashboard_use_existing_metrics(self):
        metrics = self.ask(1, "/metrics")[1]
        there = set(re.findall(r"^# TYPE (\w+)", metrics, re.M))
        for name in ("alerts.yml", "dashboard.json"):
            wanted = set(re.findall(r"\bquorder_(?!relay_|gate_)\w+", (MONITORING / name).read_text()))
            self.assertLessEqual({re.sub("_(bucket|sum|count)$", "", w) for w in wanted}, there, name)
            self.assertGreater(len(wanted), 5)
        explained = set(re.findall(r"^# HELP (\w+) \w.*\.$", metrics, re.M))
        self.assertEqual(explained, there)
        checked = harness.run(["promtool", "check", "metrics"], input=metrics, text=True,
                              capture_output=True, timeout=harness.HANG, check=False)
        self.assertEqual((checked.returncode, checked.stderr), (0, ""))

    def test_metrics_count_orders(self):
        self.cluster.repeat_after_elections(self.check_orders)

    def check_orders(self, turn):
        n = self.cluster.leader()
        machine, ids = f"order-{turn}", [f"m-{turn}-{i}" for i in range(3)]
        with self.cluster.connect(n) as connection:
            connection.call("machine.put", source=ORDER.replace("machine: order\n", f"machine: {machine}\n"))
            for order in ids:
                connection.call("order.create", id=order, machine=machine, attributes=SHOP)
            for _ in range(2):  # The second request is a repeat.
                connection.call("order.transition", id=ids[0], event="pay", request_id="p-1",
                                attributes={"payment_id": "p"})
            self.refused(202, connection.call, "order.transition", id=ids[0], event="pay")
            self.refused(202, connection.call, "order.transition", id=ids[1], event="nonsense")
        decided = f'quorder_transitions_total{{machine="{machine}",event="%s",result="%s"}}'
        for event, result, count in (("create", "ok", 3), ("pay", "ok", 1), ("pay", "replayed", 1),
                                     ("pay", "invalid_transition", 1),
                                     ("(other)", "invalid_transition", 1)):
            self.assertEqual(self.cluster.metric(n, decided % (event, result)), count, (event, result))
        # The metrics count the orders that existed before metrics were first requested, and also later
        # events.
        for member in self.cluster.all():
            eventually(lambda m=member: self.orders(m, machine) == {"CREATED": 2, "PAID": 1}, what="counts")
        with self.cluster.connect(n) as connection:
            connection.call("order.transition", id=ids[1], event="pay", attributes={"payment_id": "q"})
        for member in self.cluster.all():
            eventually(lambda m=member: self.orders(m, machine) == {"CREATED": 1, "PAID": 2},
                       what="a later event")

    def orders(self, n, machine):
        """Returns the number of orders in each state, from a single answer of node n. The node may lag
        behind the leader."""
        metrics = re.findall(rf'^quorder_orders\{{machine="{machine}",state="(\w+)"\}} (\d+)$',
                             self.ask(n, "/metrics")[1], re.M)
        return {state: int(count) for state, count in metrics if int(count) > 0}

    def test_metrics_count_taken_orders_and_effects(self):
        self.cluster.repeat_after_elections(self.check_taken_orders)

    def check_taken_orders(self, turn):
        n = self.cluster.leader()
        counted = 'quorder_transitions_total{machine="lamp",event="%s",result="ok"}'
        before = [self.cluster.metric(n, counted % event) for event in ("light", "follow")]
        follower = f"follower-{turn}"
        self.cluster.call(n, "order.create", id=follower, machine="lamp")
        self.cluster.call(n, "order.create", id=f"first-{turn}", machine="lamp",
                          attributes={"next": follower})
        taken = self.cluster.call(n, "order.take", machine="lamp", state="DARK", event="light",
                                  match={"next": follower})
        self.assertEqual(len(taken["orders"]), 1)
        after = [self.cluster.metric(n, counted % event) for event in ("light", "follow")]
        self.assertEqual([now - then for now, then in zip(after, before)], [1, 1])

    def test_metrics_count_the_operations_of_a_batch_once(self):
        """The node reuses the memory of a batch for the next one. This must not change the counts."""
        self.cluster.repeat_after_elections(self.check_batches)

    def check_batches(self, turn):
        n = self.cluster.leader()
        created = 'quorder_transitions_total{machine="lamp",event="create",result="ok"}'
        before = self.cluster.metric(n, created)
        for batch in range(5):
            self.cluster.call(n, "order.batch", atomic=True, operations=[
                {"op": "create", "id": f"b-{turn}-{batch}-{i}", "machine": "lamp",
                 "attributes": {"next": "x" * 9000}} for i in range(40)])
        self.assertEqual(self.cluster.metric(n, created) - before, 200)

    def test_counters_exist_before_their_first_increase(self):
        metrics = self.ask(1, "/metrics")[1]
        for sample in ('quorder_requests_total{method="resource.put",code="overloaded"} 0\n',
                       'quorder_transitions_total{machine="order",event="return",result="ok"} 0\n',
                       "quorder_needs_rebuild 0\n", "quorder_disk_slow 0\n"):
            self.assertIn("\n" + sample, metrics)

    def test_metrics_count_timeouts(self):
        self.cluster.repeat_after_elections(self.check_timeouts)

    def check_timeouts(self, turn):
        def count(name):  # Only the leader counts, so the other nodes add 0.
            return sum(self.cluster.metric(n, name) for n in self.cluster.all())

        names = ('quorder_transitions_total{machine="blink",event="end",result="ok"}',
                 "quorder_timer_lateness_seconds_count")
        before = [count(name) for name in names]
        with self.cluster.client(self.rng) as client:
            client.call("order.create", id=f"b-{turn}", machine="blink")
        eventually(lambda: count(names[0]) > before[0], what="the timeout")
        self.assertEqual([count(name) for name in names], [number + 1 for number in before])

    def test_node_without_a_majority_is_alive_but_not_ready(self):
        others = [n for n in self.cluster.all() if n != 1]
        for n in others:
            self.cluster.run("kill", str(n))
        try:
            eventually(lambda: self.ask(1, "/readyz")[0] == 503, what="the loss of the majority")
            self.assertEqual(self.ask(1, "/livez")[0], 200)
        finally:
            for n in others:
                self.cluster.run("restart", str(n))
        eventually(lambda: self.ask(1, "/readyz")[0] == 200, what="readiness")
