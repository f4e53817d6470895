"""Lets the simulated people act, either until Ctrl-C or for a check."""

import asyncio
import itertools
import time
from contextlib import suppress
from typing import Protocol

from quorder import Failed, InvalidTransition, Order, UnknownOutcome

from demos.stage.hosts import PATIENCE_SECONDS
from demos.stage.world import Audit, NoAnswer, World

CHECKED_CUSTOMERS = 12
ROUND_SECONDS, THINKING_SECONDS, ARRIVAL_SECONDS = 0.25, 1.5, 4
ROUNDS_MAX = int(1.5 * PATIENCE_SECONDS / ROUND_SECONDS)  # A slow host has longer rounds, and so more time.
OUTAGE = (Failed, UnknownOutcome, NoAnswer)  # These end a check, but not a show.


class Disagreement(Exception):
    """The check has failed. The last line of the message has the sums."""


class People(Protocol):
    """The module `people` of a demo."""

    SHOWN: str  # The machine whose orders the page counts.
    UNFINISHED: dict[str, list[str]]  # For each machine, the states that wait for a person or a worker.

    async def arrive(self, world: World, number: int) -> None:
        """Lets a new customer order."""

    async def act(self, world: World, order: Order) -> None:
        """Takes the next step of an unfinished order, if it is a simulated person's turn."""

    async def audit(self, world: World, customers: int) -> Audit:
        """Returns the sums that must agree when all orders are finished."""


async def play_round(world: World, people: People, thinking_seconds: float) -> list[str]:
    """Lets people act on each unfinished order. Returns descriptions of these orders."""
    async def act(order: Order) -> None:
        if time.time() - order.entered_at / 1e6 >= thinking_seconds:
            with suppress(InvalidTransition):  # The visitor was faster.
                await people.act(world, order)

    orders = {order.id: order for machine, states in people.UNFINISHED.items()
              async for order in world.q.orders(machine, states=states)}.values()
    await asyncio.gather(*map(act, orders), asyncio.sleep(ROUND_SECONDS))
    return [f"{order.id} in {order.state}" for order in orders]


async def show(world: World, people: People) -> None:
    async def arrive() -> None:
        for number in itertools.count(world.sums("arrival").total()):
            world.record("arrival", str(number), "customers")
            with suppress(*OUTAGE):
                await people.arrive(world, number)
            await asyncio.sleep(ARRIVAL_SECONDS)

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(arrive())
        while True:
            with suppress(*OUTAGE):
                await play_round(world, people, THINKING_SECONDS)


async def finish(world: World, people: People) -> list[str]:
    """Plays until all work is done, or ROUNDS_MAX is reached. Returns the remaining work."""
    for _ in range(ROUNDS_MAX):
        before = (await world.q.count(people.SHOWN)).applied_seq
        work = await play_round(world, people, 0)
        work += [f"consumer {one.name}" for one in await world.q.consumers()
                 if one.lag or one.parked or one.dead]
        # These reads are one snapshot only if no event has happened between them.
        is_quiet = before == (await world.q.count(people.SHOWN)).applied_seq
        if is_quiet and not work and not world.hosts.kill_wanted.is_set():
            break
    return work


async def check(world: World, people: People) -> str:
    """Returns the sums. Compares each of their parts, so that two mistakes cannot cancel each other."""
    print(f"{CHECKED_CUSTOMERS} customers order. Each request is sent twice.")
    for number in range(CHECKED_CUSTOMERS):
        await people.arrive(world, number)
    problems = [f"unfinished: {work}" for work in await finish(world, people)]
    audit = await people.audit(world, CHECKED_CUSTOMERS)
    problems += [f"{name} of {part}: {ours[part]} in the cluster, {theirs[part]} outside"
                 for name, (ours, theirs) in audit.items()
                 for part in sorted({*ours, *theirs}) if ours[part] != theirs[part]]
    sums = ", ".join(f"{name} {ours.total()} {'=' if ours == theirs else '!='} {theirs.total()}"
                     for name, (ours, theirs) in audit.items())
    if problems:
        raise Disagreement("\n".join([*problems, f"The logs are in {world.hosts.data}.", f"FAILED: {sums}"]))
    return f"The cluster and the outside records agree: {sums}"
