"""Times batched writes, and the bulk commands of quorderctl that benchmarks compare with them."""

import contextlib
import itertools
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

import msgpack

from harness import Cluster, Connection
from harness.settings import CTL

BATCH, IN_FLIGHT = 1000, 4


def send_batches(cluster: Cluster, operations: Iterator[dict[str, Any]]) -> float:
    """Returns the seconds without the time for encoding."""
    batches = iter(lambda: list(itertools.islice(operations, BATCH)), [])
    messages = [Connection.encode(n, "order.batch", {"atomic": False, "timeout_ms": 60000, "operations": one})
                for n, one in enumerate(batches)]
    with cluster.connect(cluster.leader(), 60) as connection:
        answers, waiting = msgpack.Unpacker(), 0
        start = time.monotonic()
        for message in (*messages, None):
            while waiting >= (IN_FLIGHT if message else 1):
                try:
                    answers.skip()  # Decoding would slow the transitions. The caller checks their result.
                    waiting -= 1
                except msgpack.OutOfData:
                    answers.feed(connection.socket.recv(1 << 20) or sys.exit("the leader has gone"))
            connection.send_bytes(message or b"")
            waiting += 1
        return time.monotonic() - start


def peak_mib(pid: int) -> float:
    found = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    return int(found[1]) / 1024 if found else 0


def run_ctl(cluster: Cluster, *words: object) -> tuple[float, float]:
    """Returns the seconds and the MiB of the command."""
    start, mib = time.monotonic(), 0.0
    process = subprocess.Popen([CTL, "-e", ",".join(cluster.addresses()), *map(str, words)],
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    while process.poll() is None:
        mib = max(mib, peak_mib(process.pid))
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(0.02)
    assert process.returncode == 0, words
    return time.monotonic() - start, mib
