"""The backend of the delivery service. It creates meals, and works on three queues.

Customers, restaurants and drivers send their events to the gateway for owners. Retries, time limits and the
circuit breaker are in the definitions. Any number of instances can run.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path

import httpx
from fastapi import Depends, HTTPException
from pydantic import BaseModel
from quorder import AlreadyExists, InvalidTransition, Order, VersionConflict

from demos.backend import CUSTOMER, Declined, api, call, q, request_key, serve
from demos.meals import NEARBY_DRIVERS, PRICES

WAIT_SECONDS = 20
Outcome = tuple[str, dict[str, str]]  # An event and its attributes.


class Meal(BaseModel):
    restaurant: str
    dish: str
    card: str


@api.post("/meals")
async def order_meal(meal: Meal, customer: str = CUSTOMER, key: str = Depends(request_key)) -> None:
    """A repeat continues where the first request stopped. A charge that gets no meal voids itself."""
    if meal.dish not in PRICES or meal.restaurant not in NEARBY_DRIVERS:
        raise HTTPException(404, "This dish is not on the menu.")
    with suppress(AlreadyExists):  # A request id would expire after `keep`, but the guest stays.
        await q.create(customer, "guest")
    charge = await q.create(f"charge-{key}", "charge", provider="cards", card=meal.card,
                            cents=PRICES[meal.dish], request_id="create")
    answers = q.feed(from_seq=charge.seq, ids=[charge.id], states=["AUTHORISED", "DECLINED"])
    try:
        answer = await asyncio.wait_for(anext(answers), WAIT_SECONDS)
    except TimeoutError as error:
        raise HTTPException(503, "The payment provider has not answered yet.") from error
    if answer.to == "DECLINED":
        raise HTTPException(402, "Your card was declined.")
    try:
        await q.create(f"meal-{key}", "meal", guest=customer, restaurant_id=meal.restaurant, charge=charge.id,
                       dishes={meal.dish: 1}, drivers=NEARBY_DRIVERS[meal.restaurant], request_id="create")
    except InvalidTransition as error:
        if error.order == customer:
            raise HTTPException(409, "You can order five meals an hour.") from error
        raise


async def pay(charge: Order) -> Outcome:
    task, cents, card = (charge.attributes[name] for name in ("task", "cents", "card"))
    try:
        reference = await call(task.lower(), key=charge.id, about=charge.id, amount=cents, card=card)
    except Declined:
        return "declined", {}
    return "done", {"reference": reference}


async def notify(notice: Order) -> Outcome:
    await call("mail", key=notice.id, **{name: notice.attributes[name] for name in ("about", "to", "text")})
    return "sent", {}


async def work(machine: str, take: str, handle: Callable[[Order], Awaitable[Outcome]]) -> None:
    while True:
        for order in await q.take(machine, "DUE", take, wait=WAIT_SECONDS):
            try:
                event, attributes = await handle(order)
            except httpx.HTTPError:
                event, attributes = "failed", {}
            with suppress(VersionConflict):  # The order has changed. Its timeout returns it to the queue.
                await q.send(order.id, event, attributes, expect_version=order.version)


async def dispatch(driver: str) -> None:
    """Offers the oldest suitable trip whenever the driver is free."""
    while True:
        await q.take("trip", "WANTED", "offer", driver_id=driver, wait=WAIT_SECONDS)


if __name__ == "__main__":
    drivers = {driver for nearby in NEARBY_DRIVERS.values() for driver in nearby}
    serve(Path(__file__).parent, PRICES,
          work("charge", "call", pay), work("notice", "take", notify), *map(dispatch, drivers))
