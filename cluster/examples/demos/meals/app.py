"""The backend of the delivery service. It creates meals, finds drivers, and works on two queues.

Customers, restaurants and drivers send their events to the gateway for owners. Retries, time limits and the
circuit breaker are in the definitions. Any number of instances can run.
"""

import asyncio
from contextlib import suppress
from pathlib import Path

from fastapi import Depends, HTTPException
from pydantic import BaseModel, Field
from quorder import AlreadyExists, AsyncJob, Event, InvalidTransition, ResourceTaken

from demos.backend import CUSTOMER, Declined, api, call, q, request_key, serve
from demos.meals import NEARBY_DRIVERS, PRICES

WAIT_SECONDS = 20
CALLS_AT_ONCE = 4
RETRY_SECONDS = [1]  # The definitions have their own backoff, which the default schedule would prolong.


class Meal(BaseModel):
    restaurant: str
    dish: str
    card: str
    address: str = Field(pattern=r"\S", max_length=100)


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
        raise HTTPException(503, "The payment provider has not responded yet.") from error
    if answer.to == "DECLINED":
        raise HTTPException(402, "Your card was declined.")
    try:
        await q.create(f"meal-{key}", "meal", guest=customer, restaurant_id=meal.restaurant, charge=charge.id,
                       dishes={meal.dish: 1}, address=meal.address, drivers=NEARBY_DRIVERS[meal.restaurant],
                       request_id="create")
    except InvalidTransition as error:
        if error.order == customer:
            raise HTTPException(409, "You can order five meals an hour.") from error
        raise


async def pay(job: AsyncJob) -> dict[str, str] | None:
    charge, task = job.order, job.order.attributes["task"].lower()
    cents = charge.attributes["refund_cents" if task == "refund" else "cents"]
    try:
        return {"reference": await call(task, key=f"{charge.id}.{task}", about=charge.id, amount=cents,
                                        card=charge.attributes["card"])}
    except Declined:
        await job.send("declined")
        return None


async def notify(job: AsyncJob) -> None:
    notice = job.order
    await call("mail", key=notice.id, **{name: notice.attributes[name] for name in ("about", "to", "text")})


async def dispatch(event: Event) -> None:
    """Offers a trip to its first free driver. If all are busy, it waits for an event that frees one."""
    if event.to == "WANTED":
        with suppress(ResourceTaken, InvalidTransition):  # The trip may have a driver by now.
            await q.send(event.id, "offer", first_of={"driver_id": event.attributes["drivers"]})
    if driver := event.attributes.get("freed"):
        await q.take("trip", "WANTED", "offer", driver_id=driver)  # The oldest trip near this driver.


if __name__ == "__main__":
    serve(Path(__file__).parent, PRICES, q.consume("dispatch", dispatch),
          q.work("charge", "DUE", "call", pay, done="done", failed="failed", concurrency=CALLS_AT_ONCE,
                 retry=RETRY_SECONDS),
          q.work("notice", "DUE", "take", notify, done="sent", failed="failed", concurrency=CALLS_AT_ONCE,
                 retry=RETRY_SECONDS))
