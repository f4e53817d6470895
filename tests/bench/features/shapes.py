"""The kinds of orders that tests/bench/wide times, and their definitions."""

import dataclasses
from typing import Any

SALE = """
machine: {machine}
version: {version}
initial: NEW
{shape.header}
{migrate}
attributes:
  customer: {{type: string, indexed: true}}
  email:    {{type: string, personal: true}}
  cents:    {{type: integer}}
  due_at:   {{type: timestamp, indexed: true}}
  bill_at:  {{type: timestamp}}
  goods:    {{type: counts, indexed: {shape.indexes_names}}}
  prices:   {{type: amounts}}
  taxes:    {{type: amounts}}
  lines:    {{type: list}}
  payment:  {{type: string}}
resources: {{stock: goods}}
states:
  NEW:       {{holds: [stock]}}
  PAID:      {{holds: [stock]}}
  PACKING:   {{holds: [stock], timeout: {{after: 1h, event: unpack}}}}
  SHIPPED:   {{final: true}}
  CANCELLED: {{final: true}}
events:
  {shape.creation}
  pay:    {{from: NEW, to: PAID, accepts: [payment]}}
  pack:   {{from: [NEW, PAID], to: PACKING}}
  unpack: {{from: PACKING, to: PAID}}
  ship:   {{from: PACKING, to: SHIPPED, spends: [stock]}}
  cancel: {{from: [NEW, PAID], to: CANCELLED}}
"""
COMPUTING = "create: {{accepts: [customer, email, cents, due_at, goods, prices], set: {{{}}}}}"
CENTS, DUE_AT, MINUTE = 1999, 1_800_000_000_000_000, 60_000_000
FEATURE_LEVEL = 14  # The cluster level of calendars, indexed names, arithmetic per line and `replaces`.


@dataclasses.dataclass(frozen=True)
class Shape:
    title: str
    values: dict[str, Any] = dataclasses.field(compare=False)  # The attributes that all its orders share.
    singles: int  # Orders in a row that sends a request for each.
    bulk: int  # Orders in the other rows.
    batch: int  # Orders in a batch.
    header: str = ""
    creation: str = ""
    indexes_names: str = "false"
    computes: str = ""  # An attribute that the creation must set.

    def source(self, machine: str, version: int = 1, migrate: str = "") -> str:
        return SALE.format(shape=self, machine=machine, version=version,
                           migrate=migrate and f"migrate: {migrate}")

    def attributes(self, order: str, number: int) -> dict[str, Any]:
        """An order's id is also its customer, and with indexed names one of its goods."""
        own = {"goods": {**self.values["goods"], order: 1}} if self.indexes_names == "true" else {}
        return {"customer": order, "email": f"u{number}@mail.example", "cents": CENTS,
                "due_at": DUE_AT - number * MINUTE, **self.values, **own}


def maps_of(lines: int) -> dict[str, Any]:
    return {"goods": {f"sku-{n:05}": 1 + n % 5 for n in range(lines)},
            "prices": {f"sku-{n:05}": 100 + n for n in range(lines)}}


def list_of(lines: int) -> dict[str, Any]:
    return {"lines": [{"sku": f"sku-{n:05}", "qty": 1 + n % 5, "cents": 100 + n} for n in range(lines)]}


def with_calendar(shape: Shape) -> Shape:
    return dataclasses.replace(
        shape, title=f"{shape.title}, calendar", computes="bill_at",
        header="calendars: {shop: {zone: Europe/Berlin, closed: [sat, sun]}}",
        creation=COMPUTING.format("bill_at: 'at_time(add_open_days(due_at, 10, shop), 09:00, shop)'"))


def with_amounts(shape: Shape) -> Shape:
    return dataclasses.replace(shape, title=f"{shape.title}, amounts per line", computes="taxes",
                               creation=COMPUTING.format("taxes: (goods * prices * 19 + 50) / 100"))


def with_names(shape: Shape) -> Shape:
    return dataclasses.replace(shape, title=f"{shape.title}, indexed names", indexes_names="true")


SMALL = Shape("small", maps_of(3), singles=500, bulk=5000, batch=1000)
LINES = Shape("1,000 lines", maps_of(1000), singles=30, bulk=60, batch=20)
LISTED = Shape("1,000 lines in a list", list_of(1000), singles=30, bulk=60, batch=20)
# A sorted export examines up to 1,000 orders for each page, so it needs more than that.
LARGEST = Shape("65 KB", list_of(2200), singles=30, bulk=1500, batch=10)
