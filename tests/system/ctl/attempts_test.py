"""
Goal: a read of quorderctl may take as long as --timeout allows, while a write is retried every 5 seconds.
Method: quorderctl reaches a node through a proxy that records the time limit of each request.
"""

import contextlib
import socketserver
import threading

import msgpack

import harness


class Attempts(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    def timeout_ms(self, method: str, *words: str) -> int:
        """Runs quorderctl, and returns the `timeout_ms` of its last request for the method."""
        limits: dict[str, int] = {}
        cluster = self.cluster

        class Proxy(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                requests = msgpack.Unpacker()
                with cluster.connect(1) as node, contextlib.suppress(ConnectionError):
                    while data := self.request.recv(1 << 16):
                        requests.feed(data)
                        for _, number, name, [params] in requests:
                            limits[name] = params.get("timeout_ms", 5000)
                            self.request.sendall(msgpack.packb([1, number, None, node.call(name, **params)]))

        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy) as proxy:
            threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
            try:
                self.ctl(*words, "--node", f"127.0.0.1:{proxy.server_address[1]}")
            finally:
                proxy.shutdown()
        return limits[method]

    def test_only_reads_get_long_attempts(self) -> None:
        self.assertEqual(self.timeout_ms("order.create", "order", "create", "o", "toggle", "-t", "5m"), 5000)
        self.assertEqual(self.timeout_ms("keep.hold", "keep", "hold", "audit", "-t", "5m"), 5000)
        self.assertEqual(self.timeout_ms("order.get", "order", "get", "o", "-t", "5m"), 60_000)
        self.assertEqual(self.timeout_ms("order.count", "order", "count", "toggle", "-t", "5m"), 60_000)
