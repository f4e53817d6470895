"""
Goal: connections that wait for their clients cannot exhaust a gateway's memory, and other clients still work.
No request is lost while clients are quick.
Method: more connections than the limits, in each state.
"""

import contextlib
import resource
import socket
from concurrent import futures
from unittest import mock

import pytest

import harness
from harness import eventually, gate, pki
from harness.websocket import WebSocket
from system.gate.issuer import Issuer, Key

HEAD = b"GET /livez HTTP/1.1\r\nHost: [::1]\r\n"
EXCESS = 100
OPEN = "quorder_gate_connections"
SHED = 'quorder_gate_connections_shed_total{way="%s"}'


def read_to_end(client):
    with contextlib.suppress(ConnectionError):
        while client.recv(1 << 16):
            pass


class Crowd(gate.GateTest):
    nodes = 1
    options = ("--threads", "2")
    limit = 4096

    @classmethod
    def setUpClass(cls):
        with mock.patch.object(gate.Recording, "is_enabled", False):  # Thousands of identical responses.
            super().setUpClass()

    @property
    def hard_limit(self):
        return self.limit * 5 // 4

    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def open(self, data, tls=True):
        client = socket.create_connection(("127.0.0.1", self.gate.port), harness.HANG)
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls and self.gate.context:
            client = self.gate.context.wrap_socket(client, server_hostname="127.0.0.1")
        self.enterContext(client).sendall(data)
        return client

    def open_batch(self, data):
        """Overlaps the handshakes, so that a busy host reaches the limit before connections time out."""
        if not self.gate.context:
            return [self.open(data) for _ in range(EXCESS)]
        with futures.ThreadPoolExecutor(32) as pool:
            return list(pool.map(self.open, [data] * EXCESS))

    def crowd(self, data, tls=True):
        return [self.open(data, tls) for _ in range(self.hard_limit + EXCESS)]

    def check_limit(self, clients):
        self.assertEqual(self.gate.ask_monitor("/livez").status, 200)
        self.assertEqual(self.gate.ask("GET", "/livez").status, 200)
        self.assertIn(f"slow connections at the limit of {self.hard_limit};", self.gate.log.read_text())
        eventually(lambda: abs(self.gate.metrics()[OPEN] - self.hard_limit) < EXCESS / 2)
        self.assertGreater(self.gate.metrics()[SHED % "eviction"], 0)
        read_to_end(clients[0])

    def check_keep_alive(self):
        websocket = self.enterContext(WebSocket(self.gate, "/feed"))
        stream = self.open(b"GET /feed HTTP/1.1\r\nHost: [::1]\r\n\r\n")
        self.assertEqual(stream.recv(12), b"HTTP/1.1 200")
        self.assertEqual(self.gate.ask("PUT", "/consumers/mail", {"machines": ["bench"]}).status, 201)
        poll, upload, pooled = (self.enterContext(contextlib.closing(self.gate.connect())) for _ in range(3))
        poll.request("POST", "/consumers/mail/take", '{"wait_ms": 60000}')
        body = '{"id": "late", "machine": "bench"}'
        upload.request("POST", "/orders", body[:-1], {"Content-Length": len(body)})
        clients, before = [], self.gate.metrics()
        while len(clients) < self.limit + EXCESS:
            pooled.request("GET", "/livez")
            clients += self.open_batch(HEAD + b"\r\n")
            self.assertEqual({one.recv(12) for one in clients[-EXCESS:]}, {b"HTTP/1.1 200"})
            answer = gate.Answer(pooled.getresponse())
            self.assertEqual((answer.status, answer.headers["Connection"]), (200, None))
        self.assertGreater(self.gate.metrics()[SHED % "response"], before[SHED % "response"])
        self.assertIn(f"more than {self.limit} are idle or slow", self.gate.log.read_text())
        self.assertEqual(self.gate.metrics()[SHED % "eviction"], before[SHED % "eviction"])
        for _ in range(self.hard_limit - self.limit + EXCESS):
            self.open(b"", tls=False)
        self.check_limit(clients)
        upload.send(b"}")
        self.assertEqual(upload.getresponse().status, 201)
        self.assertIn('"late"', gate.Answer(poll.getresponse()).text)
        self.assertIn("late", str(websocket.next()))
        self.assertTrue(any(b'"late"' in line for line in self.enterContext(stream.makefile("rb"))))


class Http(Crowd):
    def test_idle_connections_displace_no_active_one(self):
        self.check_keep_alive()


class SlowHttp(Crowd):
    def test_bodies_that_never_arrive(self):
        self.check_limit(self.crowd(HEAD + b"Content-Length: 1\r\n\r\n"))

    @pytest.mark.long
    def test_unfinished_heads(self):
        self.check_limit(self.crowd(HEAD))


@pytest.mark.long
class FewFiles(Crowd):
    # On a busy host, a second thread can be slow to close evicted sockets, which then use up the spare files.
    options = ("--threads", "1")
    hard_limit = 4308

    @classmethod
    def prepare_cluster(cls):
        cls.gate = gate.Gate(cls.cluster, *cls.options, launcher=("prlimit", "--nofile=4500"))

    def test_silent_clients_do_not_use_up_the_files(self):
        self.check_limit(self.crowd(b""))


class Terminals(Crowd):
    """Each terminal keeps its connection, unless a response ends it."""

    limit = 200
    options = (*Crowd.options, "--idle-connections", str(limit))

    def poll(self, terminals):
        """Returns the number of responses that have ended their connections."""
        for terminal in sorted(terminals, key=lambda one: one.sock is not None):  # First the reconnects.
            terminal.request("GET", "/machines")
        answers = [gate.Answer(terminal.getresponse()) for terminal in terminals]
        self.assertEqual({answer.status for answer in answers}, {200})
        return sum(answer.headers["Connection"] == "close" for answer in answers)

    def test_every_request_is_answered(self):
        terminals = [self.enterContext(contextlib.closing(self.gate.connect()))
                     for _ in range(2 * self.limit)]
        self.assertEqual([self.poll(terminals[:self.limit]) for _ in range(2)], [0, 0])
        closed = [self.poll(terminals[:self.limit + self.limit // 5]) for _ in range(3)]
        closed += [self.poll([terminal]) for terminal in terminals]
        self.assertGreater(sum(closed), self.limit / 2)
        metrics = self.gate.metrics()
        self.assertEqual((metrics[SHED % "response"], metrics[SHED % "eviction"]), (sum(closed), 0))

    def test_a_limit_that_the_files_do_not_allow(self):
        done = harness.run(["prlimit", "--nofile=1000", self.gate.program, "--idle-connections", "1000",
                            "--listen", f"127.0.0.1:{harness.reserve_ports(1)}",
                            "--endpoints", self.cluster.addresses()[0]], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1)
        self.assertIn("needs about 1442 open files, but the limit is 1000", done.stderr)


class SecureCrowd(Crowd):
    @classmethod
    def prepare_cluster(cls):
        files = pki.Pki(cls.cluster.directory / "tls")
        files.issue("gate", extensions=pki.HOST)
        cls.gate = gate.SecureGate(cls.cluster, files.cert("gate"), "--cert-file", files.cert("gate"),
                                   "--key-file", files.key("gate"), *cls.options)
        cls.gate.put_machines(*cls.machines)


class Https(SecureCrowd):
    limit = 2048

    def test_unfinished_handshakes(self):
        self.check_limit(self.crowd(b"\x16\x03", tls=False))

    def test_an_oversized_handshake(self):
        record = b"\x16\x03\x01\x40\x00"  # The header of a handshake record with 16 KiB.
        client = self.open(record + b"\x01\xff\xff\xff".ljust(1 << 14), tls=False)
        with self.assertRaises(ConnectionError):
            client.sendall((record + bytes(1 << 14)) * 1000)


@pytest.mark.long
class HttpsWithLogin(SecureCrowd):
    limit = 1024

    @classmethod
    def prepare_cluster(cls):
        provider = Issuer(Key("one", "EC"))
        cls.addClassCleanup(provider.end)
        token = cls.cluster.directory / "token"
        token.touch(mode=0o600)
        token.write_text("unused")
        cls.options += ("--oidc-issuer", provider.url, "--oidc-audience", "quorder",
                        "--oidc-client-id", "page", "--oidc-map", f"groups:staff={token}")
        super().prepare_cluster()

    def test_idle_connections_displace_no_active_one(self):
        self.check_keep_alive()

    def test_unread_responses(self):
        """Counts files, because a tunnel with unsent output outlives its HTTP connection."""
        for _ in range(0, self.hard_limit + EXCESS, EXCESS):
            batch = self.open_batch(b"GET / HTTP/1.1\r\nHost: [::1]\r\n\r\n" * 50)
            self.assertEqual({one.recv(12) for one in batch}, {b"HTTP/1.1 200"})
        self.assertIn(f"slow connections at the limit of {self.hard_limit};", self.gate.log.read_text())
        eventually(lambda: self.gate.metrics()["quorder_gate_files"] < 3 * self.hard_limit + EXCESS)
