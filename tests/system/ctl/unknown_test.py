"""
Goal: if the outcome of a request is unknown, quorderctl exits with 6, sends nothing that depends on the
request, and gives advice that is safe to follow.
Method: quorderctl reaches a node through a proxy that drops all requests with a certain string.
"""

import contextlib
import signal
import socketserver
import subprocess
import threading

import msgpack

import harness
from harness import CTL

PARCEL = """
machine: parcel
version: 1
initial: NEW
states: {NEW: {}, PAID: {}, DONE: {final: true}}
events:
  pay:    {from: NEW, to: PAID}
  finish: {from: [NEW, PAID], to: DONE}
"""


class Proxy(socketserver.BaseRequestHandler):
    def handle(self):
        requests = msgpack.Unpacker()
        with self.server.cluster.connect(1) as node, contextlib.suppress(ConnectionError):
            while data := self.request.recv(1 << 16):
                requests.feed(data)
                for _, number, method, params in requests:
                    if self.server.dropped not in repr((method, params)):
                        result = node.call(method, **params[0]) if params else node.call(method)
                        self.request.sendall(msgpack.packb([1, number, None, result]))
                    else:
                        self.server.has_dropped.set()


class Unknown(harness.Test):
    nodes = 1
    machines = (PARCEL,)

    def lose(self, dropped, *words, text="", interrupts=False):
        """Runs quorderctl, which must exit with 6. Returns its standard error. With `interrupts`, it gets
        SIGINT after the first dropped request."""
        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy) as proxy:
            proxy.cluster, proxy.dropped, proxy.has_dropped = self.cluster, dropped, threading.Event()
            threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
            line = [CTL, *words, "--timeout", "3s", "--node", f"127.0.0.1:{proxy.server_address[1]}"]
            ctl = harness.Process(line, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE)
            try:
                if interrupts and proxy.has_dropped.wait(harness.HANG):
                    ctl.send_signal(signal.SIGINT)
                out, err = ctl.communicate(text, timeout=harness.HANG)
            finally:
                ctl.kill()
                proxy.shutdown()
        self.assertEqual(ctl.returncode, 6, out + err)
        return err

    def test_later_row_does_not_overtake_a_lost_one(self):
        self.cluster.call(1, "order.create", id="sent", machine="parcel")
        self.lose("'pay'", "order", "send", "-", text="id,state\nsent,PAID\nsent,DONE\n")
        self.assertEqual(self.cluster.call(1, "order.get", id="sent")["state"], "NEW")

    def test_take_is_not_described_as_safe_to_repeat(self):
        self.cluster.call(1, "order.create", id="taken", machine="parcel")
        self.cluster.call(1, "order.transition", id="taken", event="pay")
        for dropped, words in (("order.take", ()), ("order.transition", ("--exec", "true", "--done", "pay"))):
            # A worker repeats the event of its job until it is interrupted.
            err = self.lose(dropped, "order", "take", "parcel", "PAID", "finish", "--limit", "1", *words,
                            "--wait", "1s", interrupts=bool(words))
            self.assertIn("rerunning the command takes other orders", err)
            self.assertNotIn("--request-id", err)

    def test_printed_command_is_valid(self):
        self.cluster.call(1, "consumer.put", name="mail")
        err = self.lose("consumer.take", "consumer", "run", "mail", "--exec", "true", "--wait", "1s")
        self.assertIn(f"  {CTL} consumer run mail --exec true ", err)
