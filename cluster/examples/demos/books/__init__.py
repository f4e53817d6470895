"""The delivery service of a bookshop: its catalogue, and the settings of its cluster."""

from quorder import AsyncClient

PRICES = {"Moby-Dick": 1800, "Middlemarch": 1600, "The Odyssey": 1200}
OWNERS = ["customer"]
ROLES = {"backend": ["payments", "partner"], "staff": ["operator"]}
RETRY_MS = [1000 * seconds for seconds in (1, 1, 2, 5, 10, 30, 60, 600, 3600)]


async def install(q: AsyncClient) -> None:
    await q.put_consumer("partner", machines=["delivery"], events=["create", "correct_address"],
                         include=["customer_id", "ordering_id", "repeats"], lease_ms=5000, retry_ms=RETRY_MS)
    await q.put_consumer("order-management", machines=["delivery"], enters=["DELIVERY_CONFIRMED", "GIVEN_UP"],
                         include=["ordering_id", "customer_id", "books"], lease_ms=5000, retry_ms=RETRY_MS)
