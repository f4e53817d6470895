"""The webhook handlers and the workers of docs/recipes/payment-webhook.md."""

import re
from collections.abc import Callable
from contextlib import suppress
from hashlib import sha256
from typing import Any
from uuid import uuid4

from quorder import AlreadyExists, Client, InvalidTransition, Job, NotFound, Refused, RequestIdReused


def on_payment(q: Client, payment_id: str, sale: str | None, cents: object, currency: str | None) -> None:
    if cents == 0 and cents is not False:  # A card check.
        return
    values = {"sale": sale, "cents": cents, "currency": currency}
    try:
        with suppress(AlreadyExists, RequestIdReused):
            if not q.create(payment_id, "remittance", values, request_id="webhook").replayed:
                return apply(q, payment_id)  # At once, or the sale may expire.
        known = q.get(payment_id)
        if (known.machine != "remittance" or known.state == "VOID" or known.attributes["cents"] != cents
                or known.attributes["currency"].upper() != str(currency).upper()):
            q.create(f"conflict-{uuid4()}", "remittance", values, conflicts_with=payment_id, report="payment")
    except Refused as error:
        on_reversal(q, payment_id, None, cents, currency, f"payment for {sale}: {error.code}")


def on_refund(q: Client, payment_id: str, refund_id: str | None, cents: object) -> None:
    values = {"refund_id": refund_id or None, "refund_cents": cents}
    try:
        try:
            q.send(payment_id, "record_refund", values, request_id=refund_id)
        except RequestIdReused as error:
            if error.details.get("reason") != "undone":
                raise
        if refund_id not in q.get(payment_id).attributes.get("refund_ids", []):
            q.send(payment_id, "record_refund", values)  # The first record was undone.
        if q.get(payment_id).state.startswith("REFUNDED") and find_sale(q, payment_id):
            on_reversal(q, payment_id, refund_id, cents, None, f"refund {refund_id}: unmatched")
    except Refused as error:
        on_reversal(q, payment_id, refund_id, cents, None, f"refund {refund_id}: {error.code}")


def on_reversal(q: Client, payment_id: str | None, event_id: str | None, cents: object, currency: str | None,
                report: str) -> None:
    """`report` is for staff, such as "refund.failed re_1"."""
    if type(cents) is not int or not 0 < abs(cents) < 2**53:
        cents, report = 1, f"invalid amount {cents}: {report}"
    event_id = storable(event_id or uuid4())
    values: dict[str, Any] = {"conflicts_with": storable(payment_id), "cents": abs(cents),
                              "currency": storable(currency), "report": storable(report)}
    digest = sha256("\0".join([event_id, *map(str, values.values())]).encode()).hexdigest()[:32]
    if sale := find_sale(q, values["conflicts_with"]):
        values["suspends"] = sale
    try:
        with suppress(RequestIdReused):  # A redelivery.
            q.create(f"report-{event_id}", "remittance", values, request_id=digest)
    except Refused:  # The id is taken or invalid.
        with suppress(AlreadyExists):
            q.create(f"report-{digest}", "remittance", values)


def storable(value: object) -> str:
    return re.sub("[\0\ud800-\udfff]", "?", str(value or "unknown")[:500])


def find_sale(q: Client, payment_id: str) -> str | None:
    with suppress(Refused, StopIteration):
        unshipped = q.orders("purchase", states=["PAID", "PACKING", "DEAD"], match={"payment_id": payment_id})
        return next(unshipped).id
    return None


def has_report(q: Client, payment_id: str) -> bool:
    return any(q.orders("remittance", state="CONFLICT_DEAD", match={"conflicts_with": payment_id}))


def apply(q: Client, payment_id: str) -> None:
    try:  # A report can precede its payment.
        q.send(payment_id, "escalate" if has_report(q, payment_id) else "apply", expect_version=1)
    except NotFound:
        pass  # The sale has ten minutes to arrive.
    except Refused as error:
        with suppress(InvalidTransition):  # Another instance was faster.
            q.send(payment_id, "escalate", reason=error.code)


def apply_payments(q: Client) -> None:
    """Call this every few seconds."""
    for payment in q.orders("remittance", state="RECEIVED"):
        apply(q, payment.id)


def pay_refunds(q: Client, call_provider: Callable[[str, int, str], object]) -> None:
    """`call_provider` gets the payment's id, the cents and an idempotency key. A real worker omits `wait`,
    and never returns."""
    def pay_back(job: Job) -> None:
        if has_report(q, job.order.attributes["payment_id"]):
            raise RuntimeError("a report waits for a decision")
        payment = q.get(job.order.attributes["payment_id"])
        cents = payment.attributes["cents"] - payment.attributes.get("refunded_cents", 0)
        if cents > 0:
            last_failed = payment.attributes.get("reversed_ids", [])[-1:]
            call_provider(payment.id, cents, ".".join([payment.id, "refund", *last_failed]))

    q.work("refund", "DUE", "take", pay_back, done="paid", failed="give_back", wait=0, wait_for_retries=False)
