"""The driver for Python; see features/clients.py."""

import asyncio
import itertools
import sys
import time
from typing import Any

import quorder


class Calls:
    def __init__(self) -> None:
        self.client = quorder.Client()
        self.attributes: dict[str, Any] = {}

    def load(self, order: str, *_: object) -> int:
        self.attributes = dict(self.client.get(order).attributes)
        return 1

    def create(self, machine: str, ids: list[str], _: str) -> int:
        return sum(self.client.create(order, machine, self.attributes).to == "NEW" for order in ids)

    def send(self, _: str, ids: list[str], __: str) -> int:
        return sum(self.client.send(order, "pay", payment=order).to == "PAID" for order in ids)

    def get(self, _: str, ids: list[str], __: str) -> int:
        return sum(self.client.get(order).attributes["customer"] == order for order in ids)

    def batches(self, machine: str, ids: list[str], size: str) -> list[list[dict[str, Any]]]:
        return [[{"op": "create", "id": order, "machine": machine, "attributes": self.attributes}
                 for order in group] for group in itertools.batched(ids, int(size))]

    def batch(self, machine: str, ids: list[str], size: str) -> int:
        return sum(receipt.to == "NEW" for operations in self.batches(machine, ids, size)
                   for receipt in self.client.batch(operations))

    def encode(self, machine: str, ids: list[str], size: str) -> str:
        """An eager task runs until it first waits, which is after it has checked and encoded its request."""
        async def send_all() -> str:
            created, seconds = 0, 0.0
            async with quorder.AsyncClient() as client:
                await client.call("ping", {})
                for operations in self.batches(machine, ids, size):
                    began = time.thread_time()
                    task = asyncio.create_task(client.batch(operations), eager_start=True)
                    seconds += time.thread_time() - began
                    created += sum(receipt.to == "NEW" for receipt in await task)
            return f"{created} {seconds}"
        return asyncio.run(send_all())

    def search(self, machine: str, ids: list[str], attribute: str) -> int:
        return sum(found.id == order for order in ids
                   for found in self.client.orders(machine, match={attribute: order}))

    def feed(self, machine: str, ids: list[str], from_seq: str) -> int:
        events = self.client.feed(from_seq=int(from_seq), machines=[machine])
        return sum(event.id == order for order, event in zip(ids, events))

    def consume(self, name: str, _: list[str], idle_ms: str) -> int:
        seen: set[str] = set()
        self.client.consume(name, lambda event: seen.add(event.id), wait=int(idle_ms) / 1000)
        return len(seen)

    def work(self, machine: str, _: list[str], concurrency: str) -> int:
        seen: set[str] = set()
        self.client.work(machine, "NEW", "pack", lambda job: seen.add(job.order.id), done="ship",
                         concurrency=int(concurrency), wait=0, wait_for_retries=False)
        return len(seen)

    def list(self, machine: str, *_: object) -> int:
        return sum(order.state == "NEW" for order in self.client.orders(machine))


def main() -> None:
    calls = Calls()
    for line in sys.stdin:
        operation, name, count, argument = line.split()
        ids = [f"{name}-{number}" for number in range(int(count))]
        print(getattr(calls, operation)(name, ids, argument), flush=True)


if __name__ == "__main__":
    main()
