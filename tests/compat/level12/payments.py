"""The payment handlers and workers of the manual of 0.8.0."""

from contextlib import suppress
from uuid import uuid4
from quorder import AlreadyExists, InvalidTransition, NotFound, Refused, RequestIdReused


def on_payment(q, payment_id, sale, cents, currency):
    values = {"sale": sale, "cents": cents, "currency": currency}
    with suppress(AlreadyExists, RequestIdReused):
        if not q.create(payment_id, "remittance", values, request_id="webhook").replayed:
            apply(q, payment_id)    # At once, so that the sale cannot expire while the worker is down.
            return
    known = q.get(payment_id)
    if (known.machine != "remittance" or known.state == "VOID" or known.attributes["cents"] != cents
            or known.attributes["currency"].upper() != currency.upper()):
        q.create(f"conflict-{uuid4()}", "remittance", values, conflicts_with=payment_id)


def on_refund(q, payment_id, refund_id, cents):
    q.send(payment_id, "record_refund", refund_id=refund_id, refund_cents=cents, request_id=refund_id)


def apply(q, payment_id):
    try:
        q.send(payment_id, "apply", expect_version=1)
    except NotFound:
        pass    # The sale may still arrive. After ten minutes, a timeout escalates the payment.
    except Refused as error:
        with suppress(InvalidTransition):    # Another instance was faster.
            q.send(payment_id, "escalate", reason=error.code)


def apply_payments(q):
    """Call this every few seconds, for early webhooks, files and brokers."""
    for payment in q.orders("remittance", state="RECEIVED"):
        apply(q, payment.id)


def pay_refunds(q, call_provider):
    """A real worker omits `wait`, and so never returns."""
    def pay_back(job):
        payment = q.get(job.order.attributes["payment_id"])
        cents = payment.attributes["cents"] - payment.attributes.get("refunded_cents", 0)
        if cents > 0:
            call_provider(payment.id, cents, f"{payment.id}.refund")
    q.work("refund", "DUE", "take", pay_back, done="paid", failed="give_back", wait=0)
