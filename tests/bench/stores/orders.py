"""The two kinds of orders, and the sequence in which a shop sends their events.

Orders have numbers, from which their ids and values follow. So the client stores nothing for an order.
"""

import dataclasses
import functools
import json
import random
import re
from collections.abc import Callable
from typing import Any

import msgpack

MACHINE = "purchase"
FINAL = "DELIVERED"
ID_BYTES = 16
POOL_BYTES = 1 << 22  # Much more than a block of the store, so that compression finds no repeated values.
ORDERS_PER_CUSTOMER = 12
ACTIVE_CUSTOMERS = 10_000

Values = dict[bytes, bytes]


def scramble(number: int) -> int:
    """Maps numbers one to one to 64-bit numbers that look random."""
    number = (number + 1) * 0x9E3779B97F4A7C15 & 0xFFFFFFFFFFFFFFFF
    return (number ^ number >> 31) * 0xBF58476D1CE4E5B9 & 0xFFFFFFFFFFFFFFFF


def order_id(number: int) -> str:
    return f"{scramble(number):016x}"


def slot(name: str, size: int) -> str:
    """Returns a placeholder for a value of exactly `size` bytes."""
    return f"<{name}".ljust(size - 1, "~") + ">"


def template(parameters: dict[str, Any]) -> bytes:
    """Encodes a map as a format string. Filling its slots costs much less than encoding each map."""
    return re.sub(rb"<([a-z]\w+)~+>", rb"%(\1)s", msgpack.packb(parameters).replace(b"%", b"%%"))


@dataclasses.dataclass(frozen=True, eq=False)
class Kind:
    name: str
    body: str  # The definition, without its first lines. It ends with the attributes.
    events: list[dict[str, Any]]  # The parameters of the creation, and then of each transition.
    values: Callable[[int], Values]  # Returns the values of an order's slots.
    sizes: tuple[int, int]  # The default numbers of orders.
    stored_bytes_max: int | None = None  # For one order.

    def definition(self, version: int = 1) -> str:
        """A hold suspends `keep`, until the benchmark moves it. Version 2 adds an optional attribute."""
        added = "  remark: {type: string}\n" if version == 2 else ""
        return f"machine: {MACHINE}\nversion: {version}\nkeep: 1s\n{self.body}{added}"

    @functools.cache
    def operations(self, first: int, end: int) -> bytes:
        """Returns the template of a range of an order's events, as operations of a batch."""
        return b"".join(template({"op": "transition" if "event" in event else "create", **event})
                        for event in self.events[first:end])

    @functools.cache
    def request(self, step: int) -> bytes:
        """Returns the template of one event: the end of a request, from its method on."""
        method: bytes = msgpack.packb("order.transition" if step else "order.create")
        return method + b"\x91" + template(self.events[step])


@dataclasses.dataclass
class Shop:
    """A shop whose number of live orders is constant, as it is with a constant rate of sales.

    With each new order, one older order in each live state gets its next event."""

    kind: Kind
    gap: int  # New orders between two events of an order.
    created: int = 0

    @property
    def live(self) -> int:
        return self.gap * (len(self.kind.events) - 1)

    @property
    def ended(self) -> int:
        """The orders with lower numbers than this have ended."""
        return max(0, self.created - self.live)

    def version(self, number: int, created: int) -> int:
        """Returns how many events an order has once the shop has created this many orders."""
        return max(0, min(len(self.kind.events), (created - 1 - number) // self.gap + 1))

    def next_requests(self) -> list[bytes]:
        """Advances by one new order. The shop must have all its live orders."""
        self.created += 1
        return [self.kind.request(step) % self.kind.values(self.created - 1 - step * self.gap)
                for step in range(len(self.kind.events))]


# -- Tiny orders ---------------------------------------------------------------------------------

TINY_BODY = f"""initial: OPEN
states: {{OPEN: {{}}, {FINAL}: {{final: true}}}}
events: {{deliver: {{from: OPEN, to: {FINAL}}}}}
attributes:
  customer: {{type: string, indexed: true}}
  address: {{type: string, personal: true}}
"""
ID = slot("id", ID_BYTES)


def tiny_values(number: int) -> Values:
    noise = scramble(number)
    generation = number // (ACTIVE_CUSTOMERS * ORDERS_PER_CUSTOMER)
    customer = (generation * ACTIVE_CUSTOMERS + noise % ACTIVE_CUSTOMERS) * 0x9E3779B1 & 0xFFFFFFFF
    return {b"id": b"%016x" % noise, b"customer": b"customer%08x" % customer,
            b"address": b"Hill Rd %08x" % (customer ^ 0x5BD1E995)}


TINY = Kind("tiny", TINY_BODY,
            [{"id": ID, "machine": MACHINE,
              "attributes": {"customer": slot("customer", 16), "address": slot("address", 16)}},
             {"id": ID, "event": "deliver"}],
            tiny_values, (5_000_000, 50_000_000), stored_bytes_max=450)

# -- Realistic orders ----------------------------------------------------------------------------

STATES = ("PLACED", "CHECKED", "PAID", "ROUTED", "PICKED", "PACKED", "INVOICED", "SHIPPED", "ARRIVING", FINAL)
STEPS = ("check", "pay", "route", "pick", "pack", "invoice", "ship", "announce", "deliver")
# Together with the other attributes, an ended order has 5 KB.
CART_BYTES = 3400
REPORT_BYTES = 150
REQUEST_ID_BYTES = 32


def realistic_body() -> str:
    lines = ["initial: PLACED", "states:", "  PLACED: {timeout: {after: 1d, event: cancel}}",
             *(f"  {state}: {{}}" for state in STATES[1:-1]),
             f"  {FINAL}: {{final: true}}", "  CANCELLED: {final: true}",
             "events:", "  cancel: {from: PLACED, to: CANCELLED}",
             *(f"  {step}: {{from: {source}, to: {target}, requires: [{step}_report]}}"
               for step, source, target in zip(STEPS, STATES, STATES[1:])),
             "attributes:", "  customer: {type: string, required: true, indexed: true}",
             "  email: {type: string, personal: true, indexed: true}",
             "  address: {type: string, personal: true}", "  cart: {type: string}",
             *(f"  {step}_report: {{type: string}}" for step in STEPS)]
    return "\n".join(lines) + "\n"


def realistic_events() -> list[dict[str, Any]]:
    attributes = {"customer": slot("customer", 16), "email": slot("email", 29),
                  "address": slot("address", 16), "cart": slot("cart", CART_BYTES)}
    return [{"id": ID, "machine": MACHINE, "actor": "checkout", "attributes": attributes,
             "request_id": slot("create_id", REQUEST_ID_BYTES)},
            *({"id": ID, "event": step, "actor": f"{step}-service",
               "request_id": slot(f"{step}_id", REQUEST_ID_BYTES),
               "attributes": {f"{step}_report": slot(step, REPORT_BYTES)}} for step in STEPS)]


@functools.cache
def pools() -> tuple[bytes, bytes]:
    """Returns line items as JSON, which LZ4 compresses to about half, and random hexadecimal digits."""
    rng = random.Random(1)
    words = ["".join(rng.choices("aaeeiioubcdfghklmnprrsstt", k=rng.randint(3, 9))) for _ in range(2000)]
    items = bytearray()
    while len(items) < POOL_BYTES:
        item = {"sku": f"{rng.getrandbits(40):010X}", "title": " ".join(rng.choices(words, k=4)),
                "quantity": rng.randint(1, 3), "unit_price_cents": rng.randint(99, 19_999),
                "currency": "EUR", "tax_percent": rng.choice((7, 19)), "warehouse": rng.choice(words[:8])}
        items += json.dumps(item, separators=(",", ":")).encode()
    return bytes(items), rng.randbytes(POOL_BYTES // 2).hex().encode()


REPORT_SLOTS = [step.encode() for step in STEPS]
REQUEST_ID_SLOTS = [f"{step}_id".encode() for step in ("create", *STEPS)]


def realistic_values(number: int) -> Values:
    items, digits = pools()
    values = tiny_values(number)
    start = scramble(number) % (POOL_BYTES - CART_BYTES - len(STEPS) * REPORT_BYTES)
    values[b"email"] = values[b"customer"] + b"@mail.example"
    values[b"cart"] = items[start:start + CART_BYTES]
    for place, name in enumerate(REPORT_SLOTS):
        at = start + CART_BYTES + place * REPORT_BYTES
        values[name] = items[at:at + REPORT_BYTES]
    for place, name in enumerate(REQUEST_ID_SLOTS):
        at = start + place * REQUEST_ID_BYTES
        values[name] = digits[at:at + REQUEST_ID_BYTES]
    return values


REALISTIC = Kind("realistic", realistic_body(), realistic_events(), realistic_values, (300_000, 3_000_000))
