"""A worker with typed handlers, for both clients."""

import asyncio
import pathlib

import quorder
from quorder.testing import Node

from first import meal


def edit(client: quorder.Client) -> None:
    meal.edit(client, "m-1", note="hot")  # renamed


def cook(job: meal.Job) -> meal.ServeResult:
    food: str = job.order.attributes.dish  # renamed
    if job.attempt == 1 or job.lost:
        raise ValueError("burnt")
    print(job.order.state == "COOKING")  # renamed
    assert job.send(meal.EditResult(note="hot")).event == "edit"  # renamed
    return meal.ServeResult(tray=food, cents=job.attempt, heat="MILD")  # renamed


async def cook_async(job: meal.AsyncJob) -> meal.ServeResult:
    await job.send(meal.EditResult(note="hot"))  # renamed
    return meal.ServeResult(tray="soup", cents=2, heat="FIERY")  # renamed


def test_workers(quorder_node: Node) -> None:
    client = quorder_node.client
    queue: meal.State = "PLACED"  # renamed

    async def work() -> None:
        async with quorder.AsyncClient(quorder_node.address) as other:
            await meal.work_then_serve(other, queue, "cook", cook_async, wait=0)

    client.create("m-1", "meal", dish="soup", machine_version=1)  # stored
    meal.work_then_serve(client, queue, "cook", cook, failed="give_back", retry=[0.001], wait=0)
    client.create("m-2", "meal", dish="soup", machine_version=1)  # stored
    asyncio.run(work())
    client.put_machine(pathlib.Path("meal@2.yaml").read_text())
    client.create("m-3", "meal", dish="soup", machine_version=1)  # stored
    client.create("m-4", "meal", course="soup")
    meal.work_then_serve(client, queue, "cook", cook, failed="give_back", retry=[0.001], wait=0)
    served = dict(dish="soup", tray="soup", note="hot", cents=2)  # stored
    # Version 2 merges WARM into FIERY, which must not be sent as WARM.
    for order, heat in ("m-1", "MILD"), ("m-2", "FIERY"), ("m-3", "MILD"):  # stored
        assert client.get(order).attributes == dict(served, heat=heat)
    assert client.get("m-4").attributes["heat"] == "GENTLE"
