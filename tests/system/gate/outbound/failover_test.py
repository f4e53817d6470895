"""
Goal: after a timeout, the gateway's own requests leave a dead HTTP/2 connection, and healthy ones stay open.
Method: a load balancer (balancer.mjs) stops responding on its open connections, and accepts new ones.
"""

import json
import pathlib
import shutil
import subprocess
import unittest

import harness
from harness import CTL, eventually, gate
from system.gate.issuer import Company, Issuer, Key
from system.gate.outbound.traces_test import SAMPLED
from system.gate.outbound.webhooks_test import KEY, Receiver


class Balancer:
    def __init__(self, test, folder, origin):
        if not shutil.which("node"):
            test.skipTest("needs Node.js; run cluster/packages test")
        self.ca_file = folder / "ca.pem"
        if not folder.exists():
            for words in ("ca", folder), ("make", folder, "front", "127.0.0.1"):
                harness.run([CTL, "cert", *words], check=True, capture_output=True)
        self.process = test.enterContext(harness.Process(
            ["node", pathlib.Path(__file__).with_name("balancer.mjs"), folder / "front.pem",
             folder / "front.key", origin], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.origin = f"https://127.0.0.1:{int(self.process.stdout.readline())}"

    def fail_over(self):
        print(file=self.process.stdin, flush=True)
        assert self.process.stdout.readline() == "failed over\n"


class Failover(gate.GateTest):
    nodes = 1
    machines = ("bench",)

    def create(self, order):
        self.assertEqual(self.gate.ask("POST", "/orders", {"id": order, "machine": "bench"}).status, 201)

    def test_webhooks_and_spans(self):
        """One test has all cases, because each waits for a timeout."""
        failing, healthy, collector = Receiver(), Receiver(), Receiver()
        fronts = [Balancer(self, self.cluster.directory / "certs", one.origin)
                  for one in (failing, healthy, collector)]
        key = self.cluster.directory / "webhook.key"
        key.write_bytes(KEY)
        sender = gate.Gate(
            self.cluster, "--webhook-key", key, "--webhook-ca-file", fronts[0].ca_file,
            *(f"--webhook-allow={front.origin}" for front in fronts), port=11,
            environment={"OTEL_EXPORTER_OTLP_ENDPOINT": fronts[2].origin, "no_proxy": "*",
                         "OTEL_EXPORTER_OTLP_CERTIFICATE": str(fronts[0].ca_file)})
        for name, url in (("first", fronts[0].origin), ("second", fronts[0].origin),
                          ("healthy", fronts[1].origin), ("hanging", f"{fronts[1].origin}/hang")):
            # With a single retry, an event is lost if its retry uses a dead connection.
            definition = {"url": url, "retry_ms": [1], "headers": {"X-Consumer": name}}
            self.assertEqual(sender.ask("PUT", f"/consumers/{name}", definition).status, 201)
        self.create("before")
        connection = healthy.next()[0]["x-connection"]
        for name in "first", "second":
            eventually(lambda path=f"/consumers/{name}": self.gate.ask("GET", path).json["lag"] == 0)
            failing.next()
        sender.ask("GET", "/orders/before", traceparent=SAMPLED)
        exported = collector.next()[0]["x-connection"]

        fronts[0].fail_over()
        fronts[2].fail_over()
        orders = [f"after-{n}" for n in range(3)]
        for order in orders:
            self.create(order)
            self.assertEqual(healthy.next()[0]["x-connection"], connection)
        requests = [failing.next() for _ in range(6)]
        arrived = [(headers["X-Consumer"], json.loads(body)["data"]["id"]) for headers, body in requests]
        self.assertCountEqual(arrived, [(name, order) for name in ("first", "second") for order in orders])

        eventually(lambda: self.gate.ask("GET", "/consumers/hanging").json["parked"], what="a timeout")
        self.create("last")
        self.assertEqual(healthy.next()[0]["x-connection"], connection)

        def exports_again():
            sender.ask("GET", "/orders/before", traceparent=SAMPLED)
            return not collector.requests.empty() and collector.next()[0]["x-connection"] != exported
        eventually(exports_again, what="an export on a new connection")
        sender.kill()  # It would wait for the receiver that hangs.


class IdleConnections(gate.GateTest):
    nodes = 1
    machines = ("bench",)

    def test_their_sum_is_limited(self):
        """With 512 descriptors, 64 connections may be idle."""
        receiver, key, count = Receiver(), self.cluster.directory / "webhook.key", 100
        key.write_bytes(KEY)
        for n in range(count):
            self.cluster.call(1, "consumer.put", name=f"c-{n}", url=receiver.origin)
        sender = gate.Gate(self.cluster, "--webhook-key", key, "--webhook-allow", receiver.origin, port=11,
                           launcher=("prlimit", "--nofile=512"))
        self.cluster.call(1, "order.create", id="o-1", machine="bench")
        for _ in range(count):
            receiver.next()

        def count_connections():
            rows = [row.split() for row in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
            return sum(row[2].endswith(f":{receiver.server_port:04X}") and row[3] == "01" for row in rows)
        eventually(lambda: 0 < count_connections() <= 64, what="closed connections")
        sender.stop()


class Provider(unittest.TestCase):
    def test_keys(self):
        company, old, new = Company("failover"), Key("old", "EC"), Key("new", "EC")
        self.addCleanup(company.cluster.end)
        issuer = Issuer(old)
        self.addCleanup(issuer.end)
        front = Balancer(self, company.cluster.directory / "certs", issuer.url)
        issuer.url = front.origin
        server = company.gate(issuer.url, "--oidc-ca-file", front.ca_file)

        def accepts(key):
            return server.ask("GET", "/principal", Authorization=f"Bearer {issuer.token(key)}").status == 200
        eventually(lambda: accepts(old), what="the first key")
        front.fail_over()
        issuer.keys = [new]
        eventually(lambda: accepts(new), what="the rotated key")
