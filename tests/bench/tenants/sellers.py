"""Notifies sellers of their parts, as in docs/recipes/several-sellers.md.

Either each seller has a consumer with `match`, or one consumer includes the seller in its events. Each
design gets a new cluster. The cost of a notification includes the creation of its part.
"""

import argparse
import asyncio
import pathlib

import quorder
from queueing.common import Row
from quorder.consume import WAIT
from tenants.market import Cost, Market, describe_deliveries, log, new_market, ratio_row

PART = """
machine: part
version: 1
initial: CONFIRMED
attributes: {seller: {type: string, required: true, immutable: true, indexed: true}}
states: {CONFIRMED: {}, SHIPPED: {final: true}}
events: {ship: {from: CONFIRMED, to: SHIPPED}}
"""


async def start_consumers(market: Market, is_shared: bool = False) -> None:
    async def notify(event: quorder.Event) -> None:
        market.receive(event.id, event.order["attributes"]["seller"])

    names = ["sellers"] if is_shared else [f"seller-{n}" for n in range(market.options.consumers)]
    await market.shop.put_machine(PART)
    await asyncio.gather(*(market.shop.put_consumer(name, machines=["part"], include=["seller"],
                                                    match=None if is_shared else {"seller": name})
                           for name in names))
    await market.start_workers(names, lambda client, name: client.consume(name, notify), WAIT)


async def measure_design(build: pathlib.Path, options: argparse.Namespace, is_shared: bool) -> Cost:
    async def confirm(n: int) -> None:
        seller = f"seller-{n if is_shared else n % options.consumers}"
        await market.place("part", seller, seller=seller)

    async with new_market(build, options) as market:
        log("one consumer for all sellers" if is_shared else "a consumer for each seller")
        await start_consumers(market, is_shared)
        await market.measure_idle()
        return await market.measure("sellers", market.send_at_rate(market.operations, confirm),
                                    market.operations)


async def measure(build: pathlib.Path, options: argparse.Namespace) -> list[Row]:
    shared = await measure_design(build, options, is_shared=True)
    separate = await measure_design(build, options, is_shared=False)
    return [ratio_row(f"a notification with {options.consumers} `match` consumers, against a shared one",
                      separate, shared),
            Row("deliveries to the sellers",
                f"{describe_deliveries(separate)} against {describe_deliveries(shared)}")]
