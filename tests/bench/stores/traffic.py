"""Sends single events at a fixed rate, and measures their latency.

The load is an open loop: latency counts from the time at which an event is due, even if a stalled node keeps
the client from sending it. So a stall counts for every event that it delays.
"""

import collections
import concurrent.futures
import math
import select
import struct
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

import harness
from stores.node import BACKOFF_SECONDS, STALL_SECONDS_MAX, Node, check_retry
from stores.orders import Shop

EVENTS_PER_SECOND = 2300
IN_FLIGHT_MAX = 1024  # A node reads no more from one connection.

Job = Callable[[], float | None]  # May return the monotonic time at which its work really began.


class Latency(NamedTuple):
    p99_ms: float
    longest_ms: float
    seconds: float  # The duration of the job.
    events: int  # All that were sent, also before the job's work began.


class Traffic:
    def __init__(self, connection: harness.Connection, shop: Shop) -> None:
        self.connection, self.shop = connection, shop
        # An event must not be sent while the previous one of its order may need a retry.
        self.window = min(IN_FLIGHT_MAX, shop.gap * len(shop.kind.events))
        self.unsent: collections.deque[bytes] = collections.deque()
        self.pending: dict[int, bytes] = {}  # By the event's number, oldest first.
        self.retries: collections.deque[tuple[float, int]] = collections.deque()
        self.retried: set[int] = set()
        self.latencies: list[float] = []  # One for each event that was sent.
        self.began = time.monotonic()

    def due_at(self, number: int) -> float:
        return self.began + number / EVENTS_PER_SECOND

    def next_due_at(self, until: float) -> float:
        """Returns infinity if the next event must wait for a response, or is not needed."""
        number = len(self.latencies)
        if number - next(iter(self.pending), number) >= self.window:
            return math.inf
        # One event is due after `until`, so that even the shortest job has one.
        return self.due_at(number) if self.unsent or self.due_at(number - 1) <= until else math.inf

    def send_due(self, until: float) -> None:
        now, requests = time.monotonic(), []
        while self.retries and self.retries[0][0] <= now:
            requests.append(self.pending[self.retries.popleft()[1]])
        while self.next_due_at(until) <= now:
            if not self.unsent:
                self.unsent.extend(self.shop.next_requests())
            number = len(self.latencies)
            self.pending[number] = struct.pack(">BBBI", 0x94, 0, 0xCE, number) + self.unsent.popleft()
            self.latencies.append(math.inf)
            requests.append(self.pending[number])
        if requests:
            self.connection.send_bytes(b"".join(requests))

    def receive(self, until: float) -> None:
        """Waits for responses, but only until there is something to send."""
        wake_at = min(self.next_due_at(until), self.retries[0][0] if self.retries else math.inf)
        if wake_at < math.inf:
            if not select.select([self.connection.socket], [], [], max(0, wake_at - time.monotonic()))[0]:
                return
        self.connection.read_some(time.monotonic() + STALL_SECONDS_MAX)
        now = time.monotonic()
        for _, number, error, _ in self.connection.answers.values():
            # Without a request id, a retry is refused if the first copy was executed.
            if error is None or (number in self.retried and error[0] in range(200, 300)):
                self.latencies[number] = now - self.due_at(number)
                del self.pending[number]
            else:
                check_retry(error, self.due_at(number))
                self.retried.add(number)
                self.retries.append((now + BACKOFF_SECONDS, number))
        self.connection.answers.clear()

    def during(self, start: float, end: float) -> Latency:
        first, last = (int(max(0, at - self.began) * EVENTS_PER_SECOND) for at in (start, end))
        times = sorted(self.latencies[first:last + 1])
        return Latency(times[math.ceil(0.99 * len(times)) - 1] * 1000, times[-1] * 1000, end - start,
                       len(self.latencies))


def start_job(job: Job) -> concurrent.futures.Future[tuple[float, float]]:
    """Runs a job in a thread that does not delay the exit. The result is its start and its end."""
    future: concurrent.futures.Future[tuple[float, float]] = concurrent.futures.Future()

    def run() -> None:
        began = time.monotonic()
        try:
            future.set_result((job() or began, time.monotonic()))
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def measure(node: Node, shop: Shop, job: Job) -> Latency:
    """Returns the latency of the events that are due while the job works."""
    with node.connect() as connection:
        traffic, future, until = Traffic(connection, shop), start_job(job), math.inf
        while True:
            if until == math.inf and future.done():
                until = future.result()[1]
            traffic.send_due(until)
            if not traffic.pending and traffic.next_due_at(until) == math.inf:
                return traffic.during(*future.result())
            traffic.receive(until)
