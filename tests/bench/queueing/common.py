"""The cluster, the definition and the result rows that all parts of tests/bench/queues share."""

import collections
import contextlib
import shutil
import statistics
import sys
import time
import uuid
from collections.abc import Iterator
from typing import Any, NamedTuple

from common.builds import PROGRAM
from harness import Cluster, Connection, Refused

BATCH, IN_FLIGHT = 1000, 4
TIMEOUT_MS = 60_000
SCAN_SECONDS_MAX = 600
DEFINITION = """
machine: NAME
version: 1
initial: PLACED
attributes:
  kitchen:  {type: string}
  goods:    {type: counts}
  failures: {type: integer}
resources: {stock: goods}
states:
  PLACED:  {}
  COOKING: {holds: [stock], timeout: {after: 1h, event: give_back}}
  SERVED:  {final: true}
  DEAD:    {}
events:
  cook:  {from: PLACED, to: COOKING}
  serve: {from: COOKING, to: SERVED}
  give_back:
    - {from: COOKING, to: DEAD, when: failures >= 24}
    - {from: COOKING, to: PLACED, set: {failures: failures + 1}}
  redrive: {from: DEAD, to: PLACED, set: {failures: nil}}
"""
# A take with the parameters that a worker sends.
TAKE = {"machine": "food", "state": "PLACED", "event": "cook", "failed": "give_back",
        "retry_ms": [1000, 10_000, 60_000, 600_000]}


class Row(NamedTuple):
    title: str
    result: str
    target: str = ""
    is_met: bool = True


def median_and_range(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"


def expect(name: str, found: object, expected: object) -> None:
    if found != expected:
        sys.exit(f"{PROGRAM}: {name}: found {found}, expected {expected}")


@contextlib.contextmanager
def new_cluster(name: str, **options: Any) -> Iterator[Cluster]:
    """Keeps the nodes' files only after a failure."""
    cluster = Cluster(f"queues-{name}", **options)
    try:
        yield cluster
    finally:
        cluster.end()
    shutil.rmtree(cluster.directory)


def connect(cluster: Cluster) -> Connection:
    return cluster.connect(cluster.leader(), 2 * TIMEOUT_MS / 1000)


def fill(cluster: Cluster, count: int, machine: str = "food", **attributes: object) -> None:
    """Appends orders to a queue, and defines its machine if necessary."""
    prefix = uuid.uuid4().hex[:8]
    pending: collections.deque[int] = collections.deque()
    with connect(cluster) as connection:
        connection.call("machine.put", source=DEFINITION.replace("NAME", machine))
        for first in range(0, count, BATCH):
            operations = [{"op": "create", "id": f"{prefix}-{n}", "machine": machine,
                           "attributes": attributes} for n in range(first, min(first + BATCH, count))]
            pending.append(connection.send(
                "order.batch", {"atomic": True, "timeout_ms": TIMEOUT_MS, "operations": operations}))
            if len(pending) == IN_FLIGHT:
                connection.wait(pending.popleft())
        for request in pending:
            connection.wait(request)
    cluster.caught_up()


def count_orders(cluster: Cluster, state: str, machine: str = "food") -> int:
    with cluster.client() as client:
        return int(client.call("order.count", machine=machine)["states"].get(state, 0))


def log_index(cluster: Cluster) -> int:
    return int(cluster.status(cluster.leader())["digest"]["index"])


def scan(connection: Connection, take: dict[str, Any]) -> float:
    """Returns the seconds until the leader has found that no order is eligible."""
    began = time.monotonic()
    while time.monotonic() < began + SCAN_SECONDS_MAX:
        try:
            expect("taken orders", connection.call("order.take", **take, timeout_ms=TIMEOUT_MS)["orders"], [])
            return time.monotonic() - began
        except Refused as refused:
            if refused.details.get("reason") != "scanning":
                raise
    sys.exit(f"{PROGRAM}: the scan has not finished after {SCAN_SECONDS_MAX} s")
