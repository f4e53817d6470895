"""
Goal: /readyz lets a deployment replace gateways without harm. A new one is ready only when it can serve,
and an old one reports its end while it still serves.
Method: ask both addresses of a gateway while its provider is away, and after signals.
"""

import contextlib
import os
import signal
import unittest
from unittest import mock

from harness import eventually, gate
from harness.websocket import WebSocket
from system.gate import issuer


class Readiness(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.company = issuer.Company("readiness")

    def setUp(self):
        self.issuer = issuer.Issuer(issuer.Key("first", "EC"))
        self.addCleanup(self.issuer.end)

    def start(self, *options):
        server = self.company.gate(self.issuer.url, *options)
        self.addCleanup(server.stop)
        return server

    def wait_for(self, server, status, text):
        for ask in lambda: server.ask("GET", "/readyz"), lambda: server.ask_monitor("/readyz"):
            eventually(lambda: ((answer := ask()).status, answer.text) == (status, f"{text}\n"), what=text)

    def test_owners_need_the_first_keys(self):
        self.issuer.answers.clear()
        server = self.start("--owners")
        self.wait_for(server, 503, "this gateway has no keys of the identity provider")
        self.assertEqual(server.ask("GET", "/livez").status, 200)
        self.issuer.answers.set()
        self.wait_for(server, 200, "ok")

        self.issuer.is_down = True
        unknown = self.issuer.token(issuer.Key("second", "EC"))
        self.assertEqual(server.ask("GET", "/orders/o", Authorization=f"Bearer {unknown}").status, 401)
        self.assertIn("cannot fetch", server.log.read_text())
        self.wait_for(server, 200, "ok")

    def test_a_gateway_is_not_ready_before_it_listens(self):
        def is_up(server):
            with contextlib.suppress(OSError):
                return server.ask_monitor("/livez")
            return False

        pipe = self.company.cluster.directory / "certificate"  # Reading it blocks the start.
        os.mkfifo(pipe)
        with mock.patch.object(gate.Gate, "is_up", is_up):
            server = self.company.gate(self.issuer.url, "--cert-file", pipe, "--key-file", pipe)
        self.addCleanup(server.kill)
        answer = server.ask_monitor("/readyz")
        self.assertEqual((answer.status, answer.text), (503, "this gateway is starting\n"))

    def test_other_gateways_need_no_keys(self):
        self.issuer.is_down = True
        self.wait_for(self.start(), 200, "ok")

    def test_a_gateway_serves_during_its_delay(self):
        server, bearer = self.start("--stop-delay", "60"), f"Bearer {self.issuer.token()}"
        early = self.enterContext(WebSocket(server, "/feed", Authorization=bearer))
        server.process.terminate()
        self.wait_for(server, 503, "this gateway is stopping")
        self.assertEqual(server.ask("GET", "/livez").status, 200)
        late = self.enterContext(WebSocket(server, "/feed", Authorization=bearer))
        created = server.ask("POST", "/orders", {"machine": "bench", "id": "o"}, Authorization=bearer)
        self.assertEqual((created.status, created.headers["Connection"]), (201, "close"))
        self.assertEqual([one.next()["data"]["id"] for one in (early, late)], ["o", "o"])
        server.process.terminate()  # The second signal.
        self.assertEqual([one.end()[0] for one in (early, late)], [1001, 1001])
        self.assertEqual(server.process.wait(30), 0)

    def test_the_delay_ends_and_ctrl_c_has_none(self):
        for delay, number in ("1", signal.SIGTERM), ("60", signal.SIGINT):
            server = self.start("--stop-delay", delay)
            server.process.send_signal(number)
            self.assertEqual(server.process.wait(30), 0)
