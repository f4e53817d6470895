"""Kitchens wait with `match` behind a backlog that they cannot take.

One cluster runs the phases first with one kitchen, and then with all kitchens and the idle consumers. A job
is a creation, a take and a transition. In `edits` and `amounts`, the load lasts until every kitchen has been
sent a job. A search lasts until a sample of the kitchens has received an order from behind the backlog. If
the initial search stalls, there is no idle cost to subtract, so the phases are reported as stalled.
"""

import argparse
import asyncio
import itertools
import pathlib
import random
from collections.abc import Iterator
from typing import Any

import quorder
from harness import TOGGLE
from queueing.common import BATCH, Row
from quorder.work import TAKE_WAIT
from tenants import sellers
from tenants.market import Cost, Market, describe_deliveries, log, new_market, ratio_row

CONCURRENCY = 8  # Lets one kitchen keep up with the whole load.
EDITS_PER_S = 100  # In one batch.
SAMPLED_KITCHENS = 10
# Idle consumers log their positions about every 1,000 events. A longer run includes its share of that cost.
WRITES_FACTOR = 2.5
BALANCE = 10**9
FOOD = """
machine: food
version: VERSION
initial: PLACED
attributes:
  kitchen: {type: string, indexed: true}
  cents:   {type: integer}
  minutes: {type: integer}
states: {PLACED: {}, COOKING: {timeout: {after: 1h, event: give_back}}, SERVED: {final: true}}
events:
  estimate:  {from: PLACED, requires: [minutes]}
  cook:      {from: PLACED, to: COOKING EFFECT}
  serve:     {from: COOKING, to: SERVED}
  give_back: {from: COOKING, to: PLACED}
"""
CHARGE = ", then: [{order: kitchen, event: charge, with: {cents: cents}}]"
ACCOUNT = """
machine: account
version: 1
initial: OPEN
attributes: {balance: {type: integer}, cents: {type: integer}}
states: {OPEN: {}, CLOSED: {final: true}}
events:
  charge: {from: OPEN, requires: [cents], when: cents <= balance, set: {balance: balance - cents}}
  close:  {from: OPEN, to: CLOSED}
"""
# The title of each phase, and the target for its ratio.
RATIOS = {"writes": ("an unrelated write, against no waiting workers", 1.5),
          "jobs": ("a job, against one kitchen", 3),
          "edits": ("a job while the backlog is edited, against one kitchen", 3),
          "amounts": ("a job behind orders refused by amount, against one kitchen", 3),
          "search": ("the first search after a new version, against one kitchen", 5)}


class Kitchens:
    def __init__(self, market: Market, has_accounts: bool) -> None:
        self.market, self.options, self.has_accounts = market, market.options, has_accounts
        self.names = [f"kitchen-{n}" for n in range(self.options.kitchens)]
        self.waiting: list[str] = []
        self.versions = itertools.count(1)
        self.random = random.Random(1)

    async def put_version(self) -> None:
        source = FOOD.replace("VERSION", str(next(self.versions)))
        await self.market.shop.put_machine(source.replace(" EFFECT", CHARGE if self.has_accounts else ""))

    async def create_all(self, machine: str, orders: Iterator[tuple[str, dict[str, Any]]]) -> None:
        while batch := [{"op": "create", "id": order, "machine": machine, "attributes": attributes}
                        for order, attributes in itertools.islice(orders, BATCH)]:
            await self.market.shop.batch(batch, atomic=True)

    async def fill(self) -> None:
        await self.market.shop.put_machine(TOGGLE)
        if self.has_accounts:
            await self.market.shop.put_machine(ACCOUNT)
            await self.create_all("account", ((name, {"balance": BALANCE}) for name in self.names))
        await self.put_version()
        owners = itertools.cycle(self.names if self.has_accounts else ["closed"])
        await self.create_all("food", ((f"old-{n}", {"kitchen": next(owners), "cents": 2 * BALANCE + n})
                                       for n in range(self.options.backlog)))

    async def work(self, client: quorder.AsyncClient, name: str) -> None:
        async def cook(job: quorder.AsyncJob) -> None:
            self.market.receive(job.order.id, name)

        await client.work("food", "PLACED", "cook", cook, done="serve", failed="give_back",
                          match={"kitchen": name}, concurrency=CONCURRENCY)

    async def send_write(self, _: int) -> None:
        await self.market.shop.create(next(self.market.ids), "toggle")

    async def send_job(self, n: int) -> None:
        name = self.waiting[n % len(self.waiting)]
        await self.market.place("food", name, kitchen=name, cents=1)

    async def send_job_and_edits(self, n: int) -> None:
        if n % self.options.rate == 0:
            edited = self.random.sample(range(self.options.backlog), min(EDITS_PER_S, self.options.backlog))
            await self.market.shop.batch([{"op": "transition", "id": f"old-{one}", "event": "estimate",
                                           "attributes": {"minutes": n}} for one in edited], atomic=True)
        await self.send_job(n)

    async def send_sample(self) -> None:
        await asyncio.gather(*map(self.send_job, range(SAMPLED_KITCHENS)))

    async def restart_search(self) -> None:
        await self.put_version()
        await self.send_sample()

    async def measure_phase(self, phase: str) -> Cost:
        market = self.market
        if phase == "search":
            return await market.measure(phase, self.restart_search(), 1, self.options.patience)
        send = {"writes": self.send_write, "edits": self.send_job_and_edits}.get(phase, self.send_job)
        count = market.operations
        if phase == "writes":
            count = round(count * WRITES_FACTOR)
        elif phase != "jobs":
            count = max(count, len(self.waiting))
        return await market.measure(phase, market.send_at_rate(count, send), count)

    async def measure_with(self, count: int, phases: list[str]) -> tuple[str, dict[str, Cost]]:
        """Starts workers until `count` kitchens wait. Returns the idle cost, and the cost of each phase."""
        log(f"waiting kitchens: {count}")
        await self.market.start_workers(self.names[len(self.waiting):count], self.work, TAKE_WAIT)
        self.waiting = self.random.sample(self.names[:count], count)
        if count > 0:
            search = await self.market.measure("initial search", self.send_sample(), 1, self.options.patience)
            if search.starved:
                return f"stalled for {self.options.patience:g} s", {}
        return await self.market.measure_idle(), {phase: await self.measure_phase(phase) for phase in phases}


async def measure(build: pathlib.Path, options: argparse.Namespace, phases: list[str]) -> list[Row]:
    async with new_market(build, options) as market:
        kitchens = Kitchens(market, has_accounts="amounts" in phases)
        await kitchens.fill()
        _, alone = await kitchens.measure_with(0, ["writes"]) if "writes" in phases else ("", {})
        idle_one, one = await kitchens.measure_with(1, [phase for phase in phases if phase != "writes"])
        await sellers.start_consumers(market)
        idle_many, many = await kitchens.measure_with(options.kitchens, phases)
    backlog = "refused by amount" if kitchens.has_accounts else "of a closed kitchen"
    rows = [Row(f"idle share of a core with {options.kitchens:,} kitchens, {options.consumers} consumers and "
                f"{options.backlog:,} orders {backlog}, against one kitchen",
                f"{idle_many} against {idle_one}")]
    for phase in phases:
        (title, limit), cost = RATIOS[phase], many.get(phase)
        rows.append(ratio_row(title, cost, (alone | one).get(phase), limit))
        if phase != "writes":
            rows.append(Row("deliveries to the kitchens meanwhile", describe_deliveries(cost), "none starves",
                            cost is not None and not cost.starved))
    return rows
