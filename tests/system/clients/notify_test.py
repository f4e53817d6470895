"""
Goal: the example of a notification service sends each message, even if the provider that delivers the
messages fails.
Method: runs the example with a cluster and a provider on this host, which rejects the first request.
"""

import http.server
import json
import os
import sys
import threading

import harness
from harness import ROOT
from system.clients import players

SHOP = {"total_cents": 1999, "currency": "EUR"}
STEPS = (("pay", {"payment_id": "p-1"}), ("ship", {"tracking_id": "t-1"}))


class Provider(http.server.ThreadingHTTPServer):
    """Receives messages."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.rejected = None  # The key of the first request.
        self.messages = {}  # The received messages, by key.
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        key = self.headers["Idempotency-Key"]
        is_first = self.server.rejected is None
        if is_first:
            self.server.rejected = key
        else:
            self.server.messages[key] = message
        self.send_response(503 if is_first else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, format, *args):  # pylint: disable=redefined-builtin
        pass


class Notify:
    machines = (harness.definition("order@2").read_text(),)

    def test_each_shipped_order_has_one_message(self):
        provider = Provider()
        self.addCleanup(provider.server_close)
        self.addCleanup(provider.shutdown)
        orders = {f"o-{i}": f"c-{i}" for i in range(5)}
        with self.cluster.client(self.rng) as client:
            client.call("consumer.put", name="notify", machines=["order"], enters=["SHIPPED"], retry_ms=[1])
            for order, customer in orders.items():
                client.call("order.create", id=order, machine="order",
                            attributes=dict(SHOP, customer_id=customer))
                for event, attributes in STEPS:
                    client.call("order.transition", id=order, event=event, attributes=attributes)
        line = [*self.line, ",".join(self.cluster.addresses()),
                f"http://127.0.0.1:{provider.server_port}/messages"]
        environment = dict(os.environ, PYTHONPATH=str(ROOT / "src" / "client" / "python"))
        with harness.Process(line, env=environment) as worker:
            harness.eventually(lambda: len(provider.messages) == len(orders) or worker.poll() is not None,
                               what="all messages")
            worker.terminate()
        self.assertEqual(
            sorted((message["to"], message["text"]) for message in provider.messages.values()),
            [(customer, f"Your order {order} is on its way.") for order, customer in orders.items()])
        self.assertIn(provider.rejected, provider.messages)


class Python(Notify, players.Python):
    line = (sys.executable, ROOT / "src/client/python/examples/notify.py")


class Node(Notify, players.Node):
    line = ("node", ROOT / "src/client/node/examples/notify.mjs")
