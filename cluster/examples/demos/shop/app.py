"""The backend of the shop. It creates carts and checkouts, moves money and sends mail.

All other requests of customers go to the gateway for owners. Any number of instances can run.
"""

from pathlib import Path
from typing import Any

from fastapi import Depends, HTTPException
from pydantic import BaseModel, Field
from quorder import Event, Insufficient, InvalidTransition

from demos.backend import CUSTOMER, Declined, api, call, q, request_key, serve
from demos.shop import PRICES

FAILURES: dict[type, str] = {
    Declined: "CARD_DECLINED", InvalidTransition: "CART_CHANGED", Insufficient: "SOLD_OUT"}


class Item(BaseModel):
    article: str
    count: int = Field(ge=1, le=1000)


@api.post("/cart")
async def add_to_cart(item: Item, customer: str = CUSTOMER, key: str = Depends(request_key)) -> None:
    if item.article not in PRICES:
        raise HTTPException(404, "We do not sell this article.")
    cart = f"cart-{customer}"
    await q.create(cart, "cart", customer_id=customer, request_id="create")
    try:
        await q.send(cart, "add", items={item.article: item.count}, prices=PRICES, request_id=key)
    except Insufficient as error:
        # `error.available` would include the pieces that are already in this cart.
        [stock] = await q.get_resources("stock", [item.article])
        raise HTTPException(409, f"Not enough in stock: {stock.available} left.") from error


@api.post("/cart/removals")
async def remove_from_cart(item: Item, customer: str = CUSTOMER, key: str = Depends(request_key)) -> None:
    await q.send(f"cart-{customer}", "remove", items={item.article: item.count}, request_id=key)


@api.post("/checkouts")
async def begin_checkout(customer: str = CUSTOMER, key: str = Depends(request_key)) -> None:
    await q.create(f"checkout-{key}", "checkout", customer_id=customer, cart=f"cart-{customer}",
                   request_id="create")


async def place(event: Event) -> None:
    """Verifies the card. `confirm` then empties the cart, and creates the order and its tracking."""
    assert event.order
    if event.order["version"] != event.version:
        return  # This placing is over, and the customer may have chosen another card since.
    order = event.id.replace("checkout", "order")
    try:
        await call("verify", key=f"{event.id}.verify.{event.attributes['placings']}", about=order,
                   card=event.order["attributes"]["card"])
        await q.send(event.id, "confirm", order=order, expect_version=event.version)
    except (Declined, InvalidTransition, Insufficient) as error:
        await q.send(event.id, "fail", error=FAILURES[type(error)], expect_version=event.version)


async def bill(event: Event) -> list[dict[str, Any]]:
    """The events of an order arrive in sequence, so a refund never overtakes its payment."""
    assert event.order
    customer = event.order["attributes"]["customer_id"]
    if event.event == "create":
        cents = event.attributes["total_cents"]
        payment = await call("capture", key=f"{event.id}.capture", about=event.id, to=customer, amount=cents)
        # The cluster executes this in the step that marks `event` as done.
        return [{"op": "transition", "id": event.id, "event": "pay", "attributes": {"payment_id": payment}}]
    if cents := event.attributes.get("refund_cents"):
        await call("refund", key=f"{event.id}.refund", about=event.id, to=customer, amount=cents)
    return []


async def mail(event: Event) -> None:
    assert event.order
    if event["from"] != event.to:
        tracking = event.order["attributes"]
        await call("mail", key=f"{event.epoch}-{event.seq}", about=tracking["order"],
                   to=tracking["customer_id"], text=f"Your order is {event.to.lower().replace('_', ' ')}.")


if __name__ == "__main__":
    serve(Path(__file__).parent, PRICES,
          q.consume("placing", place), q.consume("billing", bill), q.consume("mail", mail))
