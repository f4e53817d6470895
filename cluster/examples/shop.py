"""The backend of a small shop: checkout with stock, the webhook of a payment provider, and workers.

    PAYMENT_SECRET=secret python3 cluster/examples/shop.py 8000

It keeps no state, so you can run several instances. Every request can be repeated, on any instance.
"""

import hashlib
import hmac
import json
import logging
import os
import signal
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from quorder import Client, Failed, InvalidTransition, NotFound, Refused, UnknownOutcome

PRICES = {"mug": 1999, "tea": 450}  # In cents.
SECRET = os.environ["PAYMENT_SECRET"].encode()
q = Client()  # Connects to QUORDER_ENDPOINTS.
stopping = threading.Event()


def show_order(order_id):
    order = q.get(order_id)
    return {"id": order.id, "state": order.state, **order.attributes}


def place_order(order_id, body):
    """Creates the order, which reserves the goods for half an hour. The browser chooses the order's id, so
    a second click changes nothing."""
    goods = dict(body["goods"])
    total = sum(PRICES[name] * count for name, count in goods.items())
    q.create(order_id, "purchase", customer_id=body["customer_id"], goods=goods, total_cents=total,
             request_id="checkout")
    return show_order(order_id)


def receive_payment(body):
    """Handles the webhook of the payment provider. The provider repeats its message until it gets status 200,
    but only the first message has an effect."""
    order_id, payment_id = body["order_id"], body["payment_id"]
    try:
        q.send(order_id, "pay", payment_id=payment_id, request_id=payment_id)
    except InvalidTransition:  # Paid twice or too late: the customer gets the money back.
        q.create(f"refund-{payment_id}", "refund", about=order_id, payment_id=payment_id,
                 request_id=payment_id)
    return {}


def respond(method, path, data, signature):
    """Returns the status and the body of the answer."""
    try:
        match method, path.split("/")[1:]:
            case "GET", ["orders", order_id]:
                return 200, show_order(order_id)
            case "PUT", ["orders", order_id]:
                return 200, place_order(order_id, json.loads(data))
            case "POST", ["payments"]:
                if hmac.compare_digest(signature, hmac.new(SECRET, data, hashlib.sha256).hexdigest()):
                    return 200, receive_payment(json.loads(data))
                return 401, {"error": "wrong signature"}
        return 404, {"error": "unknown path"}
    except (KeyError, TypeError, ValueError) as error:
        return 400, {"error": f"invalid request: {error!r}"}
    except Refused as error:  # For example, the mugs are sold out.
        return 404 if isinstance(error, NotFound) else 409, {"error": str(error), "code": error.code}
    except (Failed, UnknownOutcome):  # For example, no node can be reached.
        return 503, {"error": "please repeat the request"}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self):
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, body = respond(self.command, self.path, data, self.headers.get("X-Signature", ""))
        encoded = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(encoded)))
        self.end_headers()
        self.wfile.write(encoded)

    do_GET = do_PUT = do_POST = answer


def work(machine, state, event, job, done):
    """Runs a worker. It takes the oldest order in `state` by sending it `event`, calls `job`, and then sends
    the event `done` with the job's result."""
    while not stopping.is_set():
        try:
            for order in q.take(machine, state, event, wait=2):
                q.send(order.id, done, job(order.id, order.attributes))
        except Exception:  # pylint: disable=broad-except
            logging.exception("%s: if an order was taken, a timeout returns it to %s", machine, state)
            stopping.wait(1)


# These functions stand for calls to other services. A job can run twice, for example if its worker was
# killed, so pass the order's id as the key by which the service recognises a repeat.
def pack(order_id, _):
    return {"tracking_id": f"t-{order_id}"}


def pay_back(_, refund):
    print(f"pay back {refund['payment_id']}", flush=True)


def write(_, notice):
    print(f"to {notice['to']}: your order {notice['about']} is {notice['text']}", flush=True)


if __name__ == "__main__":
    for queue in (("purchase", "PAID", "pack", pack, "ship"), ("refund", "DUE", "take", pay_back, "paid"),
                  ("notice", "DUE", "take", write, "sent")):
        threading.Thread(target=work, args=queue).start()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
    finally:
        stopping.set()  # The workers finish their orders.
