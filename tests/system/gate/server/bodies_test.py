"""
Goal: bodies cannot exhaust the 512 MiB that kubernetes.yaml gives a gateway, or block other clients.
Method: flood a gateway with its largest and most expensive bodies, and read its peak memory.
"""

import contextlib
import json
import pathlib
import re
import socket
from concurrent import futures

import pytest

import harness
from harness import eventually, gate, pki

CAP, BODY_MAX, RESPONSES_MAX = 512 << 20, 4 << 20, 96 << 20
MACHINE = """machine: bag
version: 1
initial: OPEN
attributes:
  things: {type: map}
states:
  OPEN: {}
  CLOSED: {final: true}
events:
  close: {from: OPEN, to: CLOSED}
"""
PADDED = b'{"machine": "bag"}'.ljust(BODY_MAX)


def full_of(value):
    values = b",".join([value] * ((BODY_MAX - 100) // (len(value) + 1)))
    return b'{"machine": "bag", "attributes": {"things": {"a": [%b]}}}' % values


def densest_batch():
    """Fills a message with empty objects. Each has one byte there, and over 200 when it is parsed."""
    operations = [{"op": "create", "id": f"o-{n}", "machine": "bag",
                   "attributes": {"things": {"a": [{}] * 16_300}}} for n in range(64)]
    batch = {"atomic": True, "request_id": "dense", "timeout_ms": 60_000, "operations": operations}
    return json.dumps(batch, separators=(",", ":")).encode().ljust(BODY_MAX)


def peak_bytes(server):
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10


class Bodies(gate.GateTest):
    nodes = 1

    def setUp(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", MACHINE).status, 200)

    def begin_upload(self, server):
        """Sends all of the largest body but its last byte."""
        connection = self.enterContext(contextlib.closing(server.connect(harness.HANG)))
        connection.request("POST", "/orders", PADDED[:-1], {"Content-Length": BODY_MAX})
        return connection

    def finish_upload(self, connection):
        connection.send(b" ")
        answer = gate.Answer(connection.getresponse())
        if answer.status == 503:
            self.assertEqual((answer.json["code"], answer.json["applied"], answer.headers["Retry-After"]),
                             ("overloaded", False, "1"))
        return answer.status


class Budget(Bodies):
    def test_too_many_values(self):
        answer = self.gate.ask("POST", "/orders", full_of(b"{}"))
        self.assertEqual((answer.status, answer.json["applied"]), (413, False))

    def test_stalled_uploads_block_no_other_request(self):
        stalled = [self.begin_upload(self.gate) for _ in range(40)]
        self.assertEqual(self.gate.ask("POST", "/orders", {"machine": "bag"}).status, 201)
        eventually(lambda: self.gate.ask("POST", "/orders", iter([PADDED])).status == 201)
        statuses = [self.finish_upload(one) for one in stalled]
        self.assertEqual(set(statuses), {201, 503})
        orders = self.gate.ask("GET", "/orders?machine=bag").json["orders"]
        self.assertEqual(len(orders), 2 + statuses.count(201))


@pytest.mark.no_asan("measures the C library's malloc")
class WithoutBodies(gate.GateTest):
    """These requests need no token and are not charged, and a client that stops reading keeps them open."""

    nodes = 1

    def setUp(self):
        self.server = gate.Gate(self.cluster, "--threads", "1", port=11)
        self.addCleanup(self.server.stop)

    def test_a_query_full_of_commas(self):
        self.assertEqual(self.server.ask("GET", "/feed?machine=" + "," * 256).status, 400)
        before = self.server.resident_bytes()
        self.assertEqual(self.server.ask("GET", "/feed?machine=" + "," * 30_000).status, 400)
        self.assertLess(self.server.resident_bytes() - before, 1 << 20)

    def test_unread_documents_are_shared(self):
        host, port = self.server.listen.split(":")
        for path in "/", "/openapi.json":
            before = self.server.resident_bytes()
            for _ in range(50):
                client = self.enterContext(socket.create_connection((host, int(port)), harness.HANG))
                client.sendall(f"GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode() * 5)
                self.assertEqual(client.recv(12), b"HTTP/1.1 200")
            self.assertLess(self.server.resident_bytes() - before, 50 * (80 << 10), path)


@pytest.mark.no_asan("measures the C library's malloc")
class Responses(Bodies):
    LIST = "/orders?machine=bag&limit=1000&timeout_ms=60000"

    def setUp(self):
        super().setUp()
        order = {"machine": "bag", "attributes": {"things": {"a": "x" * 16_000}}}
        for number in range(60):
            self.gate.ask("POST", "/orders", {**order, "id": f"o-{number}"})
        self.count = 3 * RESPONSES_MAX // len(self.gate.ask("GET", self.LIST).text)

    def test_a_burst_of_unread_lists(self):
        clients = [self.enterContext(contextlib.closing(self.gate.connect(harness.HANG)))
                   for _ in range(self.count)]
        for client in clients:
            client.request("GET", self.LIST)
        responses = [client.getresponse() for client in clients]
        self.assertLess(peak_bytes(self.gate), 2 * RESPONSES_MAX)
        self.assertEqual({one.status for one in responses}, {200, 503})
        self.assertEqual(self.gate.ask("GET", "/orders/o-0").status, 200)
        self.assertEqual(self.gate.ask("POST", "/orders", PADDED).status, 201)
        self.assertEqual(self.gate.ask("GET", self.LIST).json["code"], "local_overloaded")
        for answer in map(gate.Answer, responses):
            self.assertEqual(len(answer.json.get("orders", ())), 60 if answer.status == 200 else 0)
        eventually(lambda: self.gate.ask("GET", self.LIST).status == 200)


@pytest.mark.no_asan("measures the C library's malloc")
class Flood(Bodies):
    def flood(self, server, rounds):
        batch = densest_batch()
        requests = [("/batch", batch, 200), ("/orders", full_of(b"{}"), 413), ("/orders", PADDED, 201),
                    ("/orders", full_of(b'""'), 400), ("/orders", full_of(b"[]"), 400)]

        def send(number):
            path, body, status = requests[number % len(requests)]
            answer = server.ask("POST", path, iter([body]) if number % 2 else body)
            self.assertIn(answer.status, (status, 503), answer)

        stalled = [self.begin_upload(server) for _ in range(150)]
        eventually(lambda: server.ask("POST", "/batch", batch).status == 200)
        with futures.ThreadPoolExecutor(10) as pool:
            list(pool.map(send, range(rounds * len(requests))))
        for connection in stalled:
            connection.close()
        # This needs nearly the whole budget, so the flood has left no charge behind.
        self.assertEqual(server.ask("POST", "/batch", batch).status, 200)
        peak = peak_bytes(server)
        print(f"peak: {peak >> 20} MiB")
        self.assertLess(peak, CAP - RESPONSES_MAX - (96 << 20), "the feed's window and connections must fit")
        self.assertEqual(server.stop(), 0)

    def test_under_a_memory_cap(self):
        capped = gate.Gate(self.cluster, "--threads", "1", port=11, launcher=("prlimit", f"--data={CAP}"))
        self.flood(capped, 2)

    @pytest.mark.long
    def test_with_https_and_all_threads(self):
        """Has no RLIMIT_DATA, which would also count the pages that each thread has returned."""
        files = pki.Pki(self.cluster.directory / "tls")
        files.issue("gate", extensions=pki.HOST)
        self.flood(gate.SecureGate(self.cluster, files.cert("gate"), "--cert-file", files.cert("gate"),
                                   "--key-file", files.key("gate"), "--threads", "4", port=12), 10)
