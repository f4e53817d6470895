"""The backend of a small shop: checkout with stock, the webhooks of a payment provider, and workers.

    PAYMENT_SECRET=secret python3 cluster/examples/shop.py 8000

It keeps no state, so you can run several instances. Every request can be repeated, on any instance.
"""

import asyncio
import contextlib
import hashlib
import hmac
import json
import os
import re
import signal
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from quorder import (AlreadyExists, AsyncClient, Client, Failed, InvalidTransition, NotFound, Refused,
                     RequestIdReused, UnknownOutcome)

PRICES = {"mug": 1999, "tea": 450}  # In cents.
SECRET = os.environ["PAYMENT_SECRET"].encode()
q = Client()  # Connects to QUORDER_ENDPOINTS.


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
    """Records a payment under the provider's id. A repeat has no effect, unless it contradicts the order
    with that id: then a person must decide."""
    payment_id, cents, currency = body.get("payment_id"), body.get("cents"), body.get("currency")
    if cents == 0 and cents is not False:  # The provider has only checked a card.
        return
    values = {"sale": body.get("order_id"), "cents": cents, "currency": currency}
    try:
        with contextlib.suppress(AlreadyExists, RequestIdReused):
            if not q.create(payment_id, "remittance", values, request_id="webhook").replayed:
                apply(payment_id)
                return
        known = q.get(payment_id)
        if (known.machine != "remittance" or known.state == "VOID" or known.attributes["cents"] != cents
                or known.attributes["currency"].upper() != str(currency).upper()):
            q.create(f"conflict-{uuid.uuid4()}", "remittance", values, conflicts_with=payment_id,
                     report="payment")
    except Refused as error:
        receive_reversal(dict(body, event_id=None, report=f"payment for {values['sale']}: {error.code}"))


def receive_refund(body):
    payment_id, refund_id = body.get("payment_id"), body.get("refund_id") or None
    try:
        record_refund(payment_id, refund_id, body.get("cents"))
        if not q.get(payment_id).state.startswith("REFUNDED") or not find_sale(payment_id):
            return
        problem = "unmatched"  # So the payment could not stop its sale.
    except Refused as error:
        problem = error.code
    receive_reversal(dict(body, event_id=refund_id, currency=None, report=f"refund {refund_id}: {problem}"))


def record_refund(payment_id, refund_id, cents):
    values = {"refund_id": refund_id, "refund_cents": cents}
    try:
        q.send(payment_id, "record_refund", values, request_id=refund_id)
    except RequestIdReused as error:
        if error.details.get("reason") != "undone":
            raise
    if refund_id not in q.get(payment_id).attributes.get("refund_ids", []):
        q.send(payment_id, "record_refund", values)  # The first record was undone.


def receive_reversal(body):
    """Stores a report, which waits for a person. The provider repeats its webhook until then, so no value
    may cause a refusal."""
    cents, report = body.get("cents"), body.get("report")
    if type(cents) is not int or not 0 < abs(cents) < 2**53:
        cents, report = 1, f"invalid amount {cents}: {report}"
    event_id = storable(body.get("event_id") or uuid.uuid4())
    values = {"conflicts_with": storable(body.get("payment_id")), "cents": abs(cents),
              "currency": storable(body.get("currency")), "report": storable(report)}
    digest = hashlib.sha256("\0".join([event_id, *map(str, values.values())]).encode()).hexdigest()[:32]
    if sale := find_sale(values["conflicts_with"]):
        values["suspends"] = sale
    try:
        with contextlib.suppress(RequestIdReused):  # A redelivery, after its sale was suspended.
            q.create(f"report-{event_id}", "remittance", values, request_id=digest)
    except Refused:  # The id is taken or invalid.
        with contextlib.suppress(AlreadyExists):
            q.create(f"report-{digest}", "remittance", values)


def storable(value):
    return re.sub("[\0\ud800-\udfff]", "?", str(value or "unknown")[:500])


def find_sale(payment_id):
    """Returns the id of the unshipped sale that has this payment, even if the payment was missed."""
    try:
        sales = q.orders("purchase", states=["PAID", "PACKING", "DEAD"], match={"payment_id": payment_id})
        return next((sale.id for sale in sales), None)
    except Refused:  # For example, the token may not read sales.
        return None


WEBHOOKS = {"payments": receive_payment, "refunds": receive_refund, "reversals": receive_reversal}


def receive(kind, body):
    """Returns the answer to a webhook. After any refusal, the provider must retry."""
    try:
        WEBHOOKS[kind](body)
    except Refused as error:
        return 503, {"error": str(error), "code": error.code}
    return 200, {}


def has_report(payment_id):
    return any(q.orders("remittance", state="CONFLICT_DEAD", match={"conflicts_with": payment_id}))


def apply(payment_id):
    """Pays the sale. If the sale refuses, or the payment has changed, as by an undo, a person must decide."""
    try:  # A report can precede its payment.
        q.send(payment_id, "escalate" if has_report(payment_id) else "apply", expect_version=1)
    except NotFound:
        pass  # The sale may still arrive.
    except Refused as error:
        with contextlib.suppress(InvalidTransition):  # Another instance was faster.
            q.send(payment_id, "escalate", reason=error.code)


async def apply_payments(client):
    """Applies the payments from early webhooks, files and brokers."""
    while True:
        with contextlib.suppress(Failed, UnknownOutcome):
            async for payment in client.orders("remittance", state="RECEIVED"):
                await asyncio.to_thread(apply, payment.id)
        await asyncio.sleep(2)


def respond(method, path, data, signature):
    """Returns the status and the body of the answer."""
    try:
        match method, path.split("/")[1:]:
            case "GET", ["orders", order_id]:
                return 200, show_order(order_id)
            case "PUT", ["orders", order_id]:
                return 200, place_order(order_id, json.loads(data))
            case "POST", [kind] if kind in WEBHOOKS:
                if hmac.compare_digest(signature, hmac.new(SECRET, data, hashlib.sha256).hexdigest()):
                    return receive(kind, dict(json.loads(data)))
                return 401, {"error": "wrong signature"}
        return 404, {"error": "unknown path"}
    except (KeyError, TypeError, ValueError) as error:
        return 400, {"error": f"invalid request: {error!r}"}
    except Refused as error:  # For example, the mugs are sold out.
        return 404 if isinstance(error, NotFound) else 409, {"error": str(error), "code": error.code}
    except (Failed, UnknownOutcome):  # For example, no node can be reached.
        return 503, {"error": "please retry the request"}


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


# These functions stand for calls to other services. A job can run twice, for example if its worker was
# killed, so each call has an idempotency key that names its step of the business.
def pack(job):
    print(f"buy a label (key {job.order.id}.label)", flush=True)
    return {"tracking_id": f"t-{job.order.id}"}


def pay_back(job):
    """The key names the payment, because the refund can have another id after a restore. It also names
    the last failed refund, or the provider would repeat that failure."""
    if has_report(job.order.attributes["payment_id"]):
        raise RuntimeError("a report about the payment waits for a decision")
    payment = q.get(job.order.attributes["payment_id"])
    cents = payment.attributes["cents"] - payment.attributes.get("refunded_cents", 0)
    if cents > 0:
        key = ".".join([payment.id, "refund", *payment.attributes.get("reversed_ids", [])[-1:]])
        print(f"pay back {cents} of {payment.id} (key {key})", flush=True)


def write(job):
    message = "to {to}: your order {about} is {text}".format_map(job.order.attributes)
    print(f"{message} (key {job.order.id})", flush=True)


async def main(port):
    """Runs until SIGTERM or Ctrl-C. The workers then finish their jobs."""
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    server = ThreadingHTTPServer(("127.0.0.1", port), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    async with AsyncClient() as client, asyncio.TaskGroup() as workers:
        workers.create_task(apply_payments(client))
        workers.create_task(client.work("purchase", "PAID", "pack", pack, done="ship", failed="give_back"))
        workers.create_task(client.work("refund", "DUE", "take", pay_back, done="paid", failed="give_back"))
        workers.create_task(client.work("notice", "DUE", "take", write, done="sent", failed="failed"))


if __name__ == "__main__":
    with contextlib.suppress(asyncio.CancelledError, KeyboardInterrupt):
        asyncio.run(main(int(sys.argv[1])))
