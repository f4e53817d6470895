"""
Goal: `order take --exec` outlasts an unfinished scan.
Method: a real scan ends too soon, so a proxy reports one.
"""

import contextlib
import socketserver
import threading

import msgpack

import harness

JOB = """
machine: chore
version: 1
initial: NEW
states: {NEW: {}, TAKEN: {timeout: {after: 1h, event: give_back}}, DONE: {final: true}}
events:
  take: {from: NEW, to: TAKEN}
  finish: {from: TAKEN, to: DONE}
  give_back: {from: TAKEN, to: NEW}
"""
WORK = "order", "take", "chore", "NEW", "take", "--failed", "give_back"


class ScanningProxy(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        requests = msgpack.Unpacker()
        scans = 3
        with self.server.cluster.connect(1) as node, contextlib.suppress(ConnectionError):
            while data := self.request.recv(1 << 16):
                requests.feed(data)
                for _, number, method, params in requests:
                    if method == "order.take" and scans > 0:
                        scans -= 1
                        response = [301, "Scanning.", {"code": "unavailable", "reason": "scanning",
                                                       "applied": False, "retry_after_ms": 500}], None
                    else:
                        response = None, node.call(method, **(params[0] if params else {}))
                    self.request.sendall(msgpack.packb([1, number, *response]))


class Scanning(harness.Test):
    nodes = 1
    machines = (JOB,)

    def test_is_neither_an_outage_nor_an_empty_queue(self) -> None:
        self.ctl("order", "create", "chore-1", "chore")
        proxy = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), ScanningProxy))
        proxy.cluster = self.cluster
        threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(proxy.shutdown)
        done = self.ctl(*WORK, "--exec", "true", "--done", "finish", "--wait", "1ms", "--timeout", "5s",
                        "--node", f"127.0.0.1:{proxy.server_address[1]}")
        self.assertEqual(done.output, "chore-1 finish DONE\n")
