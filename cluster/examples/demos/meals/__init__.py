"""A delivery service for meals: its menu, its map, and the settings of its cluster."""

from contextlib import suppress

from quorder import AlreadyExists, AsyncClient

PRICES = {"ramen": 1350, "curry": 1200, "dumplings": 850}
NEARBY_DRIVERS = {
    "restaurant-0": ["driver-0", "driver-1"],
    "restaurant-1": ["driver-1", "driver-2", "driver-3"],
    "restaurant-2": ["driver-3", "driver-4"],
    "restaurant-3": ["driver-5"],
    "visitor-restaurant": ["visitor-driver"],
}
OWNERS = ["customer", "restaurant", "driver"]
ROLES = {"backend": ["service"], "staff": ["support"]}
RETRY_MS = [1000 * seconds for seconds in (1, 1, 2, 5, 10, 30, 60)]


async def install(q: AsyncClient) -> None:
    await q.put_resource("kitchen", "*", 20)
    await q.put_consumer("dispatch", machines=["trip"], events=["create", "decline", "deliver", "stop"],
                         lease_ms=5000, retry_ms=RETRY_MS)
    with suppress(AlreadyExists):
        await q.create("cards", "provider")
