"""A node of one build, with its gateways and drivers, and the meter of their CPU time."""

import contextlib
import dataclasses
import functools
import itertools
import pathlib
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

import harness
from common.builds import Build
from common.usage import children_seconds, cpu_seconds, thread_seconds
from features.shapes import Shape
from harness.gate import Gate, SecureGate
from harness.pki import AUTHORITY, HOST, Pki

# Their work is caused by earlier rows, or by the start of the JVM.
BACKGROUND_THREADS = ("rocksdb", "C1 Compiler", "C2 Compiler")
STARTS = 5

Clock = Callable[[], float]


class Unsupported(Exception):
    """The build does not have the feature."""


class Cost(NamedTuple):
    """Microseconds for an item."""

    interface: float
    node: float
    wall: float

    @property
    def cpu(self) -> float:
        return self.interface + self.node


def expect(found: object, expected: object, what: str) -> None:
    if found != expected:
        raise AssertionError(f"{what}: found {found}, expected {expected}")


def clock_of(pid: int) -> Clock:
    def read() -> float:
        threads = thread_seconds(pid).items()
        return cpu_seconds(pid) - sum(spent for name, spent in threads if name.startswith(BACKGROUND_THREADS))
    return read


class Stage:
    def __init__(self, build: Build, scale: float, flags: Sequence[str]) -> None:
        self.build, self.scale = build, scale
        self.cluster = harness.Cluster(build.data.name, 1, flags, build=build.directory)
        self.directory, self.address = self.cluster.directory, self.cluster.address(1)
        self.cleanups = self.cluster.cleanups
        self.client = self.cleanups.enter_context(self.cluster.client())
        self.numbers, self.gate_ports = itertools.count(1), itertools.count(12)
        self.resources: dict[object, Any] = {}

    def close(self) -> None:
        try:
            self.cluster.end()
        finally:
            shutil.rmtree(self.directory)

    def call(self, method: str, **params: Any) -> Any:
        return self.client.call(method, timeout_ms=60_000, **params)

    @functools.cached_property
    def level(self) -> int:
        return int(self.call("cluster.status")["level"])

    def scaled(self, count: int) -> int:
        return max(2, round(count * self.scale))

    def new_name(self) -> str:
        return f"m{next(self.numbers):05}"

    def once[T](self, key: object, create: Callable[[], T]) -> T:
        """Returns the result of the first call with this key."""
        if key not in self.resources:
            self.resources[key] = create()
        found: T = self.resources[key]
        return found

    def ctl(self, *words: object, text: str = "") -> str:
        """Runs quorderctl, and returns its output."""
        done = harness.run([self.build.directory / "tools/ctl/quorderctl", "--endpoints", self.address,
                            "--timeout", "60s", *map(str, words)],
                           input=text, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        expect(done.returncode, 0, f"the exit status of quorderctl {words} ({done.stderr[-1000:]})")
        return str(done.stdout)

    @functools.cached_property
    def ctl_start_seconds(self) -> float:
        def ping() -> float:
            before = children_seconds()
            self.ctl("ping")
            return children_seconds() - before
        return min(ping() for _ in range(STARTS))

    def start_gate(self, *options: object, is_secure: bool = False) -> Gate:
        keywords = {"port": next(self.gate_ports), "environment": {"OTEL_SDK_DISABLED": "true"},
                    "program": self.build.directory / "tools/gate/quorder-gate"}
        if not is_secure:
            return Gate(self.cluster, *options, **keywords)
        pki = Pki(self.directory / "pki")
        pki.issue("ca", extensions=AUTHORITY)
        pki.issue("gate", "ca", extensions=HOST)
        return SecureGate(self.cluster, pki.cert("ca"), "--cert-file", pki.cert("gate"),
                          "--key-file", pki.key("gate"), *options, **keywords)

    def gate(self, is_secure: bool = False) -> Gate:
        return self.once(("gate", is_secure), lambda: self.start_gate(is_secure=is_secure))


@dataclasses.dataclass
class Job:
    """The input of one measurement: `count` orders of a machine."""

    stage: Stage
    shape: Shape
    machine: str
    count: int
    from_seq: int  # The machine has no earlier events.
    params: list[dict[str, Any]] = dataclasses.field(default_factory=list)  # For rows with given requests.
    cost: Cost | None = None

    @property
    def ids(self) -> list[str]:
        return [f"{self.machine}-{number}" for number in range(self.count)]

    def creations(self) -> list[dict[str, Any]]:
        return [{"id": order, "machine": self.machine, "attributes": self.shape.attributes(order, number)}
                for number, order in enumerate(self.ids)]

    def file(self, suffix: str, text: str) -> pathlib.Path:
        path: pathlib.Path = self.stage.directory / f"input.{suffix}"
        path.write_text(text)
        return path

    @contextlib.contextmanager
    def timed(self, interface: Clock, discount: float = 0.0) -> Iterator[None]:
        """Sets `cost`. The first `discount` seconds of the interface do not count."""
        node = clock_of(self.stage.cluster.pid(1))
        node_before, interface_before, began = node(), interface(), time.monotonic()
        yield
        wall = time.monotonic() - began
        spent = (interface() - interface_before - discount, node() - node_before, wall)
        self.cost = Cost(*(max(1.0, seconds * 1e6) / self.count for seconds in spent))


# Does a job through one interface, within Job.timed(). Returns the number of items that it has seen done.
Way = Callable[[Job], int]
