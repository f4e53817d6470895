"""Uses work() of both Python clients, and generated code that follows renames.

The programs in the other languages do the same: the first job ends its order itself, and the
second fails once. Both orders have version 1, and are read with the types of version 3.
"""

import asyncio
import sys

import kit_loan as loan
from quorder import AsyncClient
from quorder.testing import Node


def handle(job):
    if job.order.id == "l-1":
        job.send("give", cents=1)
    elif job.order.version == 2 or job.lost:
        raise ValueError("torn")
    return {"cents": 2}


async def work(address):
    async def give(job):
        await job.send("give", {"cents": 3})

    async with AsyncClient(address) as client:
        await client.work("kit.loan", "HELD", "lend", give, wait=0)


with Node(*sys.argv[1:]) as node:
    q = node.client
    for name, reader in ("l-1", "eva"), ("l-2", "eva"), ("l-3", "tom"):
        q.create(name, "kit.loan", {"reader": reader, "size": "S"}, machine_version=1)
    q.work("kit.loan", "HELD", "lend", handle, done="give", failed="hold", heartbeat="renew", concurrency=2,
           match={"reader": "eva"}, attributes={"place": "top"}, actor="ann", wait=0)
    asyncio.run(work(node.address))
    found = [(one.state, one.attributes.total, one.attributes.size, one.attributes.shelf)
             for one in (loan.get_order(q, f"l-{number}") for number in (1, 2, 3))]
    failure = list(q.history("l-2"))[2]
    found += [failure.event, failure.actor, "torn" in failure.reason]
WANTED = [("HOME", 1, "SMALL", "top"), ("HOME", 2, "SMALL", "top"), ("HOME", 3, "SMALL", None),
          "hold", "ann", True]
print("1 checks, 0 faults" if found == WANTED else found)
