"""The cluster, the workers and the load that all phases of tests/bench/marketplace share.

Requests are sent at a fixed rate, whether or not earlier ones have been answered. Their cost is the CPU
time of all nodes, minus the idle cost: the CPU time for an equally long period in which the same workers
only wait. The workers are those of the Python client, with their usual poll times.
"""

import argparse
import asyncio
import contextlib
import itertools
import math
import pathlib
import secrets
import subprocess
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from typing import Any, NamedTuple

import quorder
from common.usage import cpu_seconds
from harness import Cluster
from queueing.common import Row, new_cluster

WORKERS_PER_CLIENT = 100
STARVED_S = 5  # An order that is not delivered this long after the end of the load has starved.
Call = Coroutine[Any, Any, Any]


class Cost(NamedTuple):
    cpu_ms: float  # For one operation.
    longest_s: float = 0  # From sending an order until its delivery.
    starved: int = 0  # Tenants with an undelivered order. If there are any, `cpu_ms` is a lower bound.

    def __str__(self) -> str:
        return f"{'over ' if self.starved else ''}{self.cpu_ms:,.{2 if self.cpu_ms < 100 else 0}f} ms"


def log(text: str) -> None:
    print(time.strftime("%T"), text, file=sys.stderr, flush=True)


async def sleep_until(due: float) -> None:
    """Does not yield if the time has passed, so that a late sender catches up even in a busy event loop."""
    if (remaining := due - time.monotonic()) > 0:
        await asyncio.sleep(remaining)


def ratio_row(title: str, many: Cost | None, few: Cost | None, limit: float | None = None) -> Row:
    """A cost is None if a stalled search has prevented its measurement."""
    target = f"at most {limit:g} times" if limit else ""
    result = f"{many or 'stalled'} against {few or 'stalled'}"
    if not many or not few or many.starved or few.starved:
        return Row(title, result, target, not limit)
    if min(many.cpu_ms, few.cpu_ms) <= 0:
        return Row(title, f"{result}: lost in the noise of the idle cost", target, not limit)
    ratio = many.cpu_ms / few.cpu_ms
    return Row(title, f"{result}: {ratio:.2f} times", target, not limit or ratio <= limit)


def describe_deliveries(cost: Cost | None) -> str:
    if not cost:
        return "stalled"
    return f"{cost.starved:,} starved" if cost.starved else f"all within {cost.longest_s:.2f} s"


class Market:
    def __init__(self, cluster: Cluster, options: argparse.Namespace, **credentials: Any) -> None:
        self.cluster, self.options, self.credentials = cluster, options, credentials
        self.pids = [cluster.pid(n) for n in cluster.all()]
        self.clients: list[quorder.AsyncClient] = []
        self.shop = self.connect()
        self.tasks: list[asyncio.Task[None]] = []
        self.ids = (f"order-{n}" for n in itertools.count())
        self.operations = math.ceil(options.rate * options.seconds)  # In one measurement.
        self.idle_cores = 0.0
        self.undelivered: dict[str, tuple[str, float]] = {}  # The tenant and the send time, by order id.
        self.all_delivered = asyncio.Event()
        self.longest_s = 0.0

    def connect(self) -> quorder.AsyncClient:
        self.clients.append(quorder.AsyncClient(self.cluster.addresses(), **self.credentials))
        return self.clients[-1]

    async def close(self) -> None:
        for task in self.tasks:
            task.cancel()
        await asyncio.gather(*(client.close() for client in self.clients))
        await asyncio.gather(*self.tasks, return_exceptions=True)

    async def start_workers(self, names: Sequence[str], work: Callable[[quorder.AsyncClient, str], Call],
                            poll_s: float) -> None:
        """Spreads the starts over one poll time, because independent workers do not poll in step."""
        began, period = time.monotonic(), min(poll_s, self.options.seconds)
        for n, name in enumerate(names):
            if n % WORKERS_PER_CLIENT == 0:
                client = self.connect()
            await sleep_until(began + period * n / len(names))
            self.tasks.append(asyncio.create_task(work(client, name)))

    async def place(self, machine: str, tenant: str, **attributes: Any) -> None:
        """Creates an order that a worker must pass to receive()."""
        order = next(self.ids)
        self.undelivered[order] = tenant, time.monotonic()
        self.all_delivered.clear()
        await self.shop.create(order, machine, attributes=attributes)

    def receive(self, order: str, tenant: str) -> None:
        if order in self.undelivered and self.undelivered[order][0] == tenant:
            self.longest_s = max(self.longest_s, time.monotonic() - self.undelivered.pop(order)[1])
            if not self.undelivered:
                self.all_delivered.set()

    async def send_at_rate(self, count: int, send: Callable[[int], Call]) -> None:
        began = time.monotonic()
        async with asyncio.TaskGroup() as requests:
            for n in range(count):
                await sleep_until(began + n / self.options.rate)
                requests.create_task(send(n))

    def cpu_seconds(self) -> float:
        return sum(map(cpu_seconds, self.pids))

    async def measure_idle(self) -> str:
        """Measures the idle cost, which measure() subtracts from now on."""
        cpu, own_cpu, began = self.cpu_seconds(), time.process_time(), time.monotonic()
        await asyncio.sleep(self.options.seconds)
        elapsed = time.monotonic() - began
        self.idle_cores = (self.cpu_seconds() - cpu) / elapsed
        own_cores = (time.process_time() - own_cpu) / elapsed
        log(f"  idle: {self.idle_cores:.1%} of a core for the nodes, {own_cores:.1%} for the workers")
        return f"{self.idle_cores:.1%}"

    async def measure(self, name: str, load: Call, count: int, patience: float = STARVED_S) -> Cost:
        """Runs a load of `count` operations, and waits for the delivery of its orders."""
        self.undelivered.clear()
        self.all_delivered.set()
        self.longest_s = 0
        cpu, began = self.cpu_seconds(), time.monotonic()
        await load
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self.all_delivered.wait(), patience)
        cpu = self.cpu_seconds() - cpu - self.idle_cores * (time.monotonic() - began)
        for task in filter(asyncio.Task.done, self.tasks):
            task.result()  # A failed worker must not pass for a starved or a cheap one.
        cost = Cost(cpu * 1000 / count, self.longest_s, len({one for one, _ in self.undelivered.values()}))
        log(f"  {name}: {cost}, {describe_deliveries(cost)}")
        return cost


@contextlib.asynccontextmanager
async def new_market(build: pathlib.Path, options: argparse.Namespace) -> AsyncIterator[Market]:
    def ctl(*words: str | pathlib.Path) -> str:
        done = subprocess.run([build / "tools/ctl/quorderctl", *words], capture_output=True, text=True)
        return done.stdout.strip() if done.returncode == 0 else sys.exit(done.stderr)

    with tempfile.TemporaryDirectory() as keys:
        secret, ca_file = pathlib.Path(keys, "secret"), f"{keys}/ca.pem"
        secret.touch(0o600)
        secret.write_text(secrets.token_hex(32))
        ctl("cert", "ca", keys)
        ctl("cert", "make", keys, "node", "127.0.0.1")
        flags = ("--tls-required", "true", "--secret-file", str(secret),
                 "--tls-cert-file", f"{keys}/node.pem", "--tls-key-file", f"{keys}/node.key")
        with new_cluster("market", build=build, flags=flags) as cluster:
            root = ("-e", ",".join(cluster.addresses()), "--ca-file", ca_file, "--secret-file", secret)
            token = ctl(*root, "access", "put", "market", "--may", "read,write,operate")
            ctl(*root, "access", "on")
            market = Market(cluster, options, token=token, ca_file=ca_file)
            log(f"{build}: nodes {','.join(map(str, market.pids))}")
            try:
                yield market
            finally:
                await market.close()
