"""Measures the time from the receipt of a new order until a feed or a worker has its event.

Each connection stays with one node, which the client libraries do not offer. Each event must arrive once."""

import asyncio
import contextlib
import itertools
import random
import statistics
import sys
import time
import uuid

import msgpack
from common.builds import PROGRAM

SALE = """
machine: sale
version: 1
initial: OPEN
states: {OPEN: {}, PAID: {final: true}}
events: {pay: {from: OPEN, to: PAID}}
"""
WORKERS = 16
PATIENCE_S = 60  # For the last event.
QUIET_GAP_S = (0.1, 0.2)  # Between the orders of a quiet cluster.


class Connection(asyncio.Protocol):
    def __init__(self):
        self.transport = None
        self.input, self.msgids, self.calls = msgpack.Unpacker(), itertools.count(1), {}
        self.notified = None  # Receives the parameters of each notification.

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.input.feed(data)
        for kind, *message in self.input:
            if kind == 1:
                self.calls.pop(message[0]).put_nowait(message[1:])
            else:
                self.notified(message[1][0])

    async def call(self, method, **params):
        msgid = next(self.msgids)
        self.calls[msgid] = answer = asyncio.Queue()
        self.transport.write(msgpack.packb([0, msgid, method, [params]]))
        error, result = await answer.get()
        if error is not None:
            sys.exit(f"{PROGRAM}: {method} failed: {error}")
        return result


class Measurement(contextlib.ExitStack):
    def __init__(self, ports):
        super().__init__()
        self.ports = ports
        self.leader = self.leader_port = None
        self.name = f"m{uuid.uuid4().hex}"
        self.numbers = itertools.count()
        self.receipts, self.arrivals = {}, []  # Each event has its seq, its order's id and a time.

    async def connect(self, port):
        transport, connection = await asyncio.get_running_loop().create_connection(
            Connection, "127.0.0.1", port)
        self.callback(transport.close)
        return connection

    async def start(self):
        """Creates the order `name`, and returns its receipt."""
        hello = await (await self.connect(self.ports[0])).call("hello")
        self.leader_port = int(hello["leader"].rsplit(":", 1)[1])
        self.leader = await self.connect(self.leader_port)
        await self.leader.call("machine.put", source=SALE)
        return await self.leader.call("order.create", id=self.name, machine="sale")

    async def create(self):
        order = f"{self.name}-{next(self.numbers)}"
        receipt = await self.leader.call("order.create", id=order, machine="sale", request_id=order)
        self.receipts[receipt["seq"], order] = time.monotonic()

    async def read(self):
        if (await self.leader.call("order.get", id=self.name))["state"] != "OPEN":
            sys.exit(f"{PROGRAM}: a read returns a wrong state")

    def note_events(self, page):
        self.arrivals += [((event["seq"], event["id"]), time.monotonic()) for event in page["events"]]

    async def work(self):
        connection = await self.connect(self.leader_port)
        while True:
            taken = await connection.call("consumer.take", name=self.name, wait_ms=30000,
                                          request_id=uuid.uuid4().hex)
            self.note_events(taken)
            if taken["lease"]:
                await connection.call("consumer.done", name=self.name, lease=taken["lease"])

    async def median_ms(self):
        until = time.monotonic() + PATIENCE_S
        while len(self.arrivals) < len(self.receipts) and time.monotonic() < until:
            await asyncio.sleep(0.01)
        if sorted(event for event, _ in self.arrivals) != sorted(self.receipts):
            sys.exit(f"{PROGRAM}: the delivered events differ from the receipts")
        return statistics.median(at - self.receipts[event] for event, at in self.arrivals) * 1000


async def repeat_at_random(call, rate, seconds):
    """Starts each call at a random time, without waiting for earlier ones."""
    calls, began = [], time.monotonic()
    for due in sorted(random.uniform(0, seconds) for _ in range(round(rate * seconds))):
        await asyncio.sleep(began + due - time.monotonic())
        calls.append(asyncio.create_task(call()))
    await asyncio.gather(*calls)


async def measure_feed(ports, seconds):
    """Returns the median in ms for a subscription on a follower, in a quiet cluster."""
    with Measurement(ports) as measurement:
        first = await measurement.start()
        follower = await measurement.connect(next(port for port in ports if port != measurement.leader_port))
        follower.notified = measurement.note_events
        await follower.call("feed.subscribe", from_seq=first["seq"] + 1, epoch=first["epoch"], credit=10000)
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            await asyncio.sleep(random.uniform(*QUIET_GAP_S))
            await measurement.create()
        return await measurement.median_ms()


async def measure_workers(ports, seconds, events_rate, reads_rate):
    """Returns the median in ms for workers that are connected to the leader."""
    with Measurement(ports) as measurement:
        await measurement.start()
        await measurement.leader.call("consumer.put", name=measurement.name)
        workers = [asyncio.create_task(measurement.work()) for _ in range(WORKERS)]
        await asyncio.gather(repeat_at_random(measurement.create, events_rate, seconds),
                             repeat_at_random(measurement.read, reads_rate, seconds))
        median = await measurement.median_ms()
        for worker in workers:
            worker.cancel()
        await measurement.leader.call("consumer.remove", name=measurement.name)
        return median
