"""A gateway whose node does not know the parameter `by`, like those before 0.9.0."""

import contextlib
import select
import socket
import socketserver
import threading

from harness import gate


class Renamer(socketserver.BaseRequestHandler):
    """Renames `by` in requests, so that the real node rejects it, and restores the name in responses. Also
    replaces the node's address, to which the gateway would otherwise connect directly."""

    def handle(self):
        ends = self.server.node, self.server.server_address
        addresses = [f"{host}:{port}".encode() for host, port in ends]
        assert len(addresses[0]) == len(addresses[1]), "MessagePack strings have a length"
        with socket.create_connection(self.server.node) as node, contextlib.suppress(ConnectionError):
            while data := (source := select.select([node, self.request], [], [])[0][0]).recv(1 << 20):
                if source is node:
                    data = data.replace(b"\xa2bQ", b"\xa2by").replace(b"`bQ`", b"`by`")
                    self.request.sendall(data.replace(*addresses))
                else:
                    node.sendall(data.replace(b"\xa2by", b"\xa2bQ"))


def gate_without_by(test):
    """Starts such a gateway for a test whose cluster has one node."""
    proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Renamer)
    proxy.daemon_threads, proxy.node = True, tuple(test.cluster.addresses()[0].split(":"))
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    test.addCleanup(proxy.server_close)
    test.addCleanup(proxy.shutdown)
    front = gate.Gate(test.cluster, "--endpoints", f"127.0.0.1:{proxy.server_address[1]}", port=12)
    test.addCleanup(front.stop)
    return front
