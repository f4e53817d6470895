"""
Goal: clients that have stopped reading their streams cannot keep a gateway from exiting.
Method: open streams on a backlog that exceeds their socket buffers, and send SIGTERM.
"""

import contextlib
import socket

from harness import gate
from harness.websocket import WebSocket
from system.gate.server.bodies_test import MACHINE

ORDERS = 300


class Stalled(gate.GateTest):
    nodes = 1

    def test_the_gateway_exits(self):
        self.gate.ask("PUT", "/machines", MACHINE)
        for first in range(0, ORDERS, 50):
            operations = [{"op": "create", "id": f"o-{n}", "machine": "bag",
                           "attributes": {"things": {"a": "x" * 15_000}}} for n in range(first, first + 50)]
            batch = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
            self.assertEqual(batch.status, 200)
        server = gate.Gate(self.cluster, "--threads", "1", port=11)
        self.addCleanup(server.kill)
        self.enterContext(WebSocket(server, "/feed?from_seq=1"))
        for kib in range(4, 100, 8):  # Some sockets become full within a chunk, and others between two.
            client = self.enterContext(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, kib << 10)
            client.connect(("127.0.0.1", server.port))
            client.sendall(b"GET /feed?from_seq=1 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        reader = self.enterContext(contextlib.closing(gate.Stream(server, "?from_seq=1")))
        for _ in range(ORDERS):  # Meanwhile, the other streams fill their buffers.
            reader.next()
        self.assertEqual(server.stop(), 0)
