"""The driver for Python with asyncio; see programs.py. Each caller is a task."""

import asyncio
import json
import random
import sys
import time

import asyncpg
import quorder
from workload import CONSISTENCIES, READ, READ_ORDERS, STATES, STEP, loads, new_order, send_step


class Quorder:
    def __init__(self):
        self.client = quorder.AsyncClient()

    async def resize(self, _):
        pass

    async def step(self, order, step, basket):
        assert (await send_step(self.client, order, step, basket)).to == STATES[step]

    async def read(self, order, consistency):
        attributes = (await self.client.get(order, consistency=consistency)).attributes
        return attributes["customer_id"], attributes["address"]["city"]


class Postgres:
    def __init__(self):
        self.connections, self.pool = [], None

    async def resize(self, size):
        while len(self.connections) < size:
            connection = await asyncpg.connect(ssl=False)
            await connection.set_type_codec("jsonb", schema="pg_catalog", encoder=json.dumps,
                                            decoder=json.loads)
            self.connections.append({sql: await connection.prepare(sql) for sql in (STEP, READ)})
        self.pool = asyncio.Queue()
        for statements in self.connections[:size]:
            self.pool.put_nowait(statements)

    async def query(self, sql, *values):
        statements = await self.pool.get()
        row = await statements[sql].fetchrow(*values)
        self.pool.put_nowait(statements)
        return row

    async def step(self, order, step, basket):
        await self.query(STEP, order, step, *basket)

    async def read(self, order, _):
        row = await self.query(READ, order)
        return row["customer"], row["address"]["city"]


async def call_until(store, workload, end):
    calls = 0
    while calls == 0 or time.monotonic() < end:
        if workload in CONSISTENCIES:
            number = random.randrange(READ_ORDERS)
            found = await store.read(f"read-{number}", CONSISTENCIES[workload])
            assert found == (f"c-{number}", "Sampletown")
            calls += 1
        else:
            order, basket = new_order()
            for step in range(len(STATES)):
                await store.step(order, step, basket)
                calls += 1
    return calls


async def main():
    # asyncio allocates 256 KiB for each read. Until glibc has freed a larger block, as it has in any real
    # service, each of them can cost an mmap().
    bytearray(1 << 22)
    store = Postgres() if sys.argv[1] == "postgres" else Quorder()
    while load := await asyncio.to_thread(next, loads(), None):
        workload, callers, pool_size, seconds = load
        await store.resize(pool_size)
        end = time.monotonic() + seconds
        counts = await asyncio.gather(*(call_until(store, workload, end) for _ in range(callers)))
        print(sum(counts), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
