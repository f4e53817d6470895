"""The node under test: its files, its use of resources, and calls to it."""

import os
import pathlib
import re
import time
from typing import Any, NamedTuple

import harness
from common.builds import PROGRAM
from common.shop_cluster import Cluster, metric
from common.usage import cpu_seconds

TIMEOUT_MS = 60_000  # The highest that the protocol allows.
STALL_SECONDS_MAX = 600  # The benchmark fails if a write takes longer, including its retries.
BACKOFF_SECONDS = 0.05
IDLE_SHARE = 0.1  # Of a core.
SETTLE_SECONDS_MAX = 300


class Usage(NamedTuple):
    cpu_seconds: float
    read_bytes: float  # From the disk, not from the page cache.

    def since(self, earlier: "Usage", count: int) -> "Usage":
        """Returns the usage of each of `count` operations."""
        return Usage((self.cpu_seconds - earlier.cpu_seconds) / count,
                     (self.read_bytes - earlier.read_bytes) / count)


class Node:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.directory: pathlib.Path = cluster.data / "node-1"
        self.store = self.directory / "store" / "db"

    @property
    def pid(self) -> int:
        return int(self.cluster.pids()[0])

    def connect(self) -> harness.Connection:
        return harness.Connection(self.cluster.address, timeout=STALL_SECONDS_MAX)

    def call(self, method: str, **parameters: Any) -> Any:
        with self.connect() as connection:
            return connection.call(method, timeout_ms=TIMEOUT_MS, **parameters)

    def events(self) -> int:
        return int(metric(self.cluster.address, "quorder_events_total"))

    def usage(self) -> Usage:
        io = pathlib.Path(f"/proc/{self.pid}/io").read_text()
        return Usage(cpu_seconds(self.pid), int(re.findall(r"^read_bytes: (\d+)", io, re.M)[0]))

    def settle(self) -> None:
        """Waits for the end of compactions, so that they do not count towards the next measurement."""
        deadline = time.monotonic() + SETTLE_SECONDS_MAX
        while time.monotonic() < deadline:
            before = cpu_seconds(self.pid)
            harness.pause(1)
            if cpu_seconds(self.pid) - before < IDLE_SHARE:
                return
        log(f"the node is still busy after {SETTLE_SECONDS_MAX} s, so the next CPU times are too high")


def check_retry(error: list[Any], first_sent: float) -> None:
    """Exits unless a write that has failed with this error should be retried."""
    number, sentence, details = error
    if (number not in harness.TRY_AGAIN or details.get("reason") == "disk"
            or time.monotonic() - first_sent > STALL_SECONDS_MAX):
        raise SystemExit(f"{PROGRAM}: a write has failed: {sentence}")


def log(message: str) -> None:
    os.write(2, f"{time.strftime('%T')} {message}\n".encode())
