"""Simulated readers, the partner's couriers, and an operator. See `People` in stage/play.py."""

from collections import Counter

from quorder import Order

from demos.books import PRICES
from demos.stage.world import Audit, World, habit

SHOWN = "delivery"
UNFINISHED = {"delivery": ["CREATED", "PICKED_UP", "DELIVERED", "DELIVERY_FAILED", "PENDING_BY_OPERATOR"]}
HABITS = {3: "ebook", 5: "WRONG_ADDRESS", 8: "ebook", 10: "DAMAGED"}


async def arrive(world: World, number: int) -> None:
    customer, purchase = f"customer-{number}", f"{number:06}"
    books = dict.fromkeys(list(PRICES)[:1 + number % 3], 1 + number % 2)
    cents = sum(PRICES[title] * count for title, count in books.items())
    edition = "ebook" if habit(customer, HABITS) == "ebook" else "print"
    world.record(f"paid {edition}", purchase, purchase, cents)
    await world.post("payments", "provider", "/payments", purchase=purchase, customer=customer, books=books,
                     address="Hill Road 1", format=edition, cents=cents)


async def act(world: World, order: Order) -> None:
    customer = order.attributes["customer_id"]
    manner = habit(customer, HABITS)
    parcel = world.db.execute("SELECT 'R-' || rowid FROM records WHERE person = ? AND about = ?",
                              (customer, order.id)).fetchone()
    if manner == "visitor" or parcel is None:
        return
    path = f"/parcels/{parcel[0]}"
    match order.state:
        case "CREATED":
            await world.post("partner", "courier", f"{path}/picked-up", delivery=order.id)
        case "PICKED_UP" if manner != "usual" and "previous" not in order.attributes:
            await world.post("partner", "courier", f"{path}/failed", reason=manner)
        case "PICKED_UP":
            await world.post("partner", "courier", f"{path}/delivered")
        case "DELIVERED":
            await world.send("customer", customer, order, "confirm")
        case "PENDING_BY_OPERATOR" if manner == "WRONG_ADDRESS" and "corrections" not in order.attributes:
            await world.q.send(order.id, "correct_address", address="Mill Road 1")
        case "PENDING_BY_OPERATOR":
            await world.q.send(order.id, "try_again")


async def audit(world: World, customers: int) -> Audit:
    """The money is that for printed books, and the stock is the books that the partner was to fetch."""
    money, parcels, messages = Counter[str](), Counter[str](), Counter[str]()
    async for delivery in world.q.orders("delivery"):
        parcels[delivery.id] += sum(delivery.attributes["books"].values())
        if delivery.state == "DELIVERY_CONFIRMED":
            money[delivery.attributes["ordering_id"]] += delivery.attributes["cents"]
            messages[delivery.attributes["ordering_id"]] += 1
    return {"money": (money, world.sums("paid print")), "stock": (parcels, world.sums("parcel")),
            "messages": (messages, world.sums("mail"))}
