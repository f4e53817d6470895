"""
Goal: the lag of consumers has a bounded cost, a count that gives up says so, and callers that need only
the settings of a consumer do not pay for it.
Method: consumers with `match` use up the budget of a list. A proxy records the requests of the callers.
"""

import contextlib
import socket
import socketserver
import threading
import types

import pytest

import harness
from harness import eventually, gate, jvm, relay
from harness.quorderctl import ctl
from system.clients import players
from system.clients.scenarios_test import Player
from system.gate.outbound import webhooks_test

SALE = """
machine: sale
version: 1
initial: PAID
attributes: {seller: {type: string}}
states: {PAID: {}, SHIPPED: {final: true}}
events: {ship: {from: PAID, to: SHIPPED}}
"""


class Backlog(harness.Test):
    nodes = 1
    machines = (SALE,)

    def test_a_count_that_gives_up(self):
        call = self.enterContext(self.cluster.client(self.rng)).call

        def sell(order, seller):
            return call("order.create", id=order, machine="sale", attributes={"seller": seller})["at"]

        def lags(**params):
            return {one["name"]: (one["lag"], one["oldest_at"], one.get("lag_incomplete"))
                    for one in call("consumer.list", timeout_ms=60_000, **params)["consumers"]}

        position, early = sell("first", "other"), sell("early", "x-early")
        for batch in range(4):
            call("order.batch", atomic=True, operations=[
                {"op": "create", "id": f"o-{batch}-{n}", "machine": "sale"} for n in range(1000)])
        late = sell("late", "y-late")
        for name in *(f"s-{n:02}" for n in range(50)), "x-early", "y-late":
            call("consumer.put", name=name, match={"seller": name}, from_seq=1)
        call("consumer.put", name="z-done")

        listed = lags()
        self.assertEqual([listed[name] for name in ("s-00", "x-early", "y-late", "z-done")],
                         [(0, None, None), (1, early, True), (0, position, True), (0, None, None)])
        self.assertEqual(lags(name="y-late"), {"y-late": (1, late, None)})
        self.assertEqual(lags(name="y-late", skip_lag=True), {"y-late": (0, position, True)})

        pending = {one["name"]: one["pending_seq"]
                   for one in call("consumer.list", timeout_ms=60_000)["consumers"]}
        self.assertEqual((pending["s-00"], pending["x-early"]), (None, 2))
        self.assertIn(pending["y-late"], range(1000, 4003))  # The end of the scan, before the event.
        self.assertNotIn("pending_seq", call("consumer.list", skip_lag=True)["consumers"][0])

        table = self.ctl("consumer", "list", "--timeout", "60s").stdout
        self.assertRegex(table, r"(?s)x-early +running +1\+ .*y-late +running +unknown .*stopped counting")

        def metric(name, consumer="y-late"):
            return self.cluster.metric(1, f'quorder_consumer_lag_{name}{{consumer="{consumer}"}}')

        eventually(lambda: metric("incomplete") == 1)
        self.assertGreater(metric("seconds"), 0)
        self.assertEqual((metric("incomplete", "s-00"), metric("seconds", "s-00")), (0, 0))


class Recorder(socketserver.ThreadingTCPServer):
    """Forwards connections to a node and records the requests. It replaces the node's address in the
    answers, so that clients keep using it."""

    daemon_threads = True

    def __init__(self, node, port):
        super().__init__(("127.0.0.1", port), None)
        self.node, self.address, self.sent = node, f"127.0.0.1:{port}", []
        assert len(self.node) == len(self.address)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, request, client_address):
        self.sent.append(sent := bytearray())
        with contextlib.suppress(OSError), socket.create_connection(self.node.split(":")) as node:
            threading.Thread(target=self.forward_answers, args=(node, request), daemon=True).start()
            while data := request.recv(65536):
                sent += data
                node.sendall(data)
            node.shutdown(socket.SHUT_RDWR)

    def forward_answers(self, node, client):
        with contextlib.suppress(OSError):
            while data := node.recv(65536):
                client.sendall(data.replace(self.node.encode(), self.address.encode()))

    def count(self, word):
        return sum(sent.count(word) for sent in self.sent)


class Callers:
    """Each test runs callers that read the settings of a consumer."""

    nodes = 1
    flags = harness.CALM
    machines = (SALE,)
    knows_skip_lag = True

    def setUp(self):
        self.name = self.id().rsplit("_", 1)[1]
        self.call = self.enterContext(self.cluster.client(self.rng)).call
        self.call("consumer.put", name=self.name)
        self.seq = self.call("order.create", id=self.name, machine="sale")["seq"]
        self.recorder = self.enterContext(Recorder(self.cluster.address(1), harness.reserve_ports(1)))
        self.addCleanup(self.recorder.shutdown)
        self.endpoints = [self.recorder.address]

    def check_requests(self):
        lists, skips = self.recorder.count(b"consumer.list"), self.recorder.count(b"skip_lag")
        self.assertGreater(skips, 0)
        self.assertLessEqual(lists, skips if self.knows_skip_lag else 2 * skips)

    def through_recorder(self):
        return types.SimpleNamespace(base=self.cluster.base, directory=self.cluster.directory,
                                     cleanups=self.cluster.cleanups, addresses=lambda: self.endpoints)

    def test_gateway(self):
        receiver, key = webhooks_test.Receiver(), self.cluster.directory / "webhook.key"
        key.write_bytes(webhooks_test.KEY)
        self.call("consumer.put", name=self.name, url=receiver.origin)
        sender = gate.Gate(self.through_recorder(), "--webhook-key", key, "--webhook-allow", receiver.origin)
        self.assertIn(b"sale.create", receiver.next()[1])
        self.assertEqual(sender.stop(), 0)
        self.assertNotIn("cannot read the consumers", sender.log.read_text())
        self.check_requests()

    def test_quorderctl(self):
        source, key = self.cluster.directory / "sale.yaml", self.cluster.directory / "webhook.key"
        source.write_text(SALE.replace("version: 1", "version: 2"))
        key.write_bytes(webhooks_test.KEY)
        for words in (("consumer", "run", self.name, "--exec", "true", "--limit", 1),
                      ("consumer", "put", self.name, "--new-secret"),
                      ("consumer", "secret", self.name, "--key", key),
                      ("cluster", "status"), ("machine", "put", source)):
            with self.subTest(words):
                self.recorder.sent.clear()
                self.assertNotIn("bad_request", ctl(*words, endpoints=self.endpoints).output)
                self.check_requests()

    def test_relay(self):
        broker = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        broker.settimeout(harness.HANG)
        self.cluster.call(1, "consumer.put", name=self.name)
        out = relay.Relay(self.through_recorder(), "out", self.name,
                          "--to", f"amqp://guest@127.0.0.1:{broker.getsockname()[1]}/?exchange=orders")
        self.addCleanup(out.end)
        broker.accept()[0].close()  # The relay connects only after it has read its consumer.
        self.check_requests()

    def consume(self, player_line):
        player = Player(player_line, self.endpoints, 5000, 30000)
        answer = player.answer(player.start({"do": "consume", "name": self.name, "wait_ms": 0,
                                             "file": "/dev/null"}))
        player.close()
        self.assertEqual((answer["outcome"], answer.get("seqs")), ("ok", [self.seq]), answer)
        self.check_requests()

    def test_c(self):
        self.consume(players.C.player_line)

    def test_python(self):
        self.consume(players.Python.player_line)

    @pytest.mark.needs("node")
    def test_node(self):
        self.consume(players.Node.player_line)

    @pytest.mark.needs("go")
    def test_go(self):
        self.consume(players.Go.player_line)

    @pytest.mark.needs("java")
    def test_java(self):
        self.consume(jvm.java("io.quorder.Player"))


class Settings(Callers, harness.Test):
    pass
