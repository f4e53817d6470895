"""Simulated customers, restaurants and drivers. See `People` in stage/play.py."""

from collections import Counter

from quorder import Order

from demos.meals import PRICES
from demos.stage.world import Audit, World, habit

SHOWN = "meal"
UNFINISHED = {"meal": ["PLACED", "COOKING", "READY", "ON_THE_WAY"],
              "trip": ["OFFERED", "ACCEPTED", "CARRYING"],
              "charge": ["DUE", "CALLING", "WAITING", "REVIEW"],
              "notice": ["DUE", "SENDING", "WAITING", "DEAD"]}
HABITS = {2: "silent driver", 3: "bad card", 4: "one driver declines", 5: "rejected", 7: "cancels late",
          9: "all drivers decline"}
REFUNDED_PERCENT = {"deliver": 0, "cancel": 50, "lose": 100}


async def arrive(world: World, number: int) -> None:
    customer = f"customer-{number}"
    manner = habit(customer, HABITS)
    restaurant = f"restaurant-{3 if manner == 'silent driver' else number % 3}"
    await world.post("customer", customer, "/meals", restaurant=restaurant, dish=list(PRICES)[number % 3],
                     address="Hill Road 1", card="declined" if manner == "bad card" else "valid")


async def act(world: World, order: Order) -> None:
    if order.machine == "meal" and not order.attributes["restaurant_id"].startswith("visitor"):
        await cook(world, order, order.attributes["restaurant_id"])
    elif order.machine == "trip" and not order.attributes["driver_id"].startswith("visitor"):
        await drive(world, order, order.attributes["driver_id"])
    elif order.state in ("REVIEW", "DEAD"):
        await world.q.send(order.id, "retry" if order.machine == "charge" else "send_again")


async def cook(world: World, meal: Order, restaurant: str) -> None:
    match meal.state:
        case "PLACED" if habit(meal.attributes["guest"], HABITS) == "rejected":
            await world.send("restaurant", restaurant, meal, "reject")
        case "PLACED":
            await world.send("restaurant", restaurant, meal, "accept", minutes=15)
        case "COOKING":
            await world.send("restaurant", restaurant, meal, "ready")


async def drive(world: World, trip: Order, driver: str) -> None:
    meal = await world.q.get(trip.attributes["meal"])
    is_first_offer = trip.attributes["drivers"] == meal.attributes["drivers"]
    match trip.state, habit(meal.attributes["guest"], HABITS), is_first_offer:
        case "OFFERED", "silent driver", _:
            pass
        case ("OFFERED", "all drivers decline", _) | ("OFFERED", "one driver declines", True):
            await world.send("driver", driver, trip, "decline")
        case "OFFERED", _, _:
            await world.send("driver", driver, trip, "accept")
        case "ACCEPTED", _, _ if meal.state == "READY":
            if await world.send("driver", driver, trip, "pick_up"):
                world.record("counter", trip.id, meal.id)
        case "CARRYING", "cancels late", _:
            await world.send("customer", meal.attributes["guest"], meal, "cancel")
        case "CARRYING", _, _:
            await world.send("driver", driver, trip, "deliver")


async def audit(world: World, customers: int) -> Audit:
    """Derives the expected sums from the history of each meal. The stock is the dishes handed to drivers."""
    guests = [f"customer-{number}" for number in range(customers)]
    theirs = {"orders": Counter(guest for guest in guests if habit(guest, HABITS) != "bad card"),
              "authorised": world.sums("authorise"), "money": world.sums("capture"),
              "voided": world.sums("void"), "refunds": world.sums("refund"),
              "stock": world.sums("counter"), "messages": world.sums("mail")}
    ours: dict[str, Counter[str]] = {name: Counter() for name in theirs}
    async for meal in world.q.orders("meal"):
        events = [event async for event in world.q.history(meal.id)]
        states, last = {event.to for event in events}, events[-1]
        charge, [dish] = meal.attributes["charge"], meal.attributes["dishes"]
        ours["orders"][meal.attributes["guest"]] += 1
        ours["authorised"][charge] = PRICES[dish]
        ours["money" if "ON_THE_WAY" in states else "voided"][charge] = PRICES[dish]
        if last["from"] == "ON_THE_WAY":
            ours["refunds"][charge] = PRICES[dish] * REFUNDED_PERCENT[last.event] // 100
        ours["stock"][meal.id] = int("ON_THE_WAY" in states)
        ours["messages"][meal.id] = len(states - {"PLACED", "READY"})
    return {name: (ours[name], theirs[name]) for name in theirs}
