"""The backend of the shop. It creates carts and checkouts, moves money and sends mail.

All other requests of customers go to the gateway for owners. Any number of instances can run.
"""

from pathlib import Path

from fastapi import Depends, HTTPException
from pydantic import BaseModel, Field
from quorder import AsyncJob, Event, Insufficient, InvalidTransition

from demos.backend import CUSTOMER, Declined, api, call, is_undone, q, request_key, serve, step_key
from demos.shop import PRICES, RETRY_SECONDS

FAILURES: dict[type, str] = {
    Declined: "CARD_DECLINED", InvalidTransition: "CART_CHANGED", Insufficient: "SOLD_OUT"}


class Item(BaseModel):
    article: str
    count: int = Field(ge=1, le=1000)


@api.post("/cart")
async def add_to_cart(item: Item, customer: str = CUSTOMER, key: str = Depends(request_key)) -> None:
    if item.article not in PRICES:
        raise HTTPException(404, "We do not sell this item.")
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
        await call("verify", key=f"{event.id}.verify.{step_key(event)}", about=order,
                   card=event.order["attributes"]["card"])
        await q.send(event.id, "confirm", order=order, expect_version=event.version)
    except (Declined, InvalidTransition, Insufficient) as error:
        await q.send(event.id, "fail", error=FAILURES[type(error)], expect_version=event.version)


async def move_money(job: AsyncJob) -> dict[str, str]:
    """The key names the order, because a transfer can have another id after a restore."""
    transfer = job.order.attributes
    order, kind = transfer["order"], transfer["kind"].lower()
    return {"reference": await call(kind, key=f"{order}.{kind}", about=order, to=transfer["customer"],
                                    amount=transfer["cents"])}


async def mail(event: Event) -> None:
    assert event.order
    if event["from"] != event.to and not await is_undone(event):
        tracking = event.order["attributes"]
        await call("mail", key=f"{event.epoch}-{event.seq}", about=tracking["order"],
                   to=tracking["customer_id"], text=f"Your order is {event.to.lower().replace('_', ' ')}.")


if __name__ == "__main__":
    serve(Path(__file__).parent, PRICES, q.consume("placing", place), q.consume("mail", mail),
          q.work("transfer", "DUE", "call", move_money, done="done", failed="failed", retry=RETRY_SECONDS))
