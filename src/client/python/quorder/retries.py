"""The retry schedule of a queue worker. The leader applies the backoff; the worker only tracks the retries
that it must await before it returns."""

from collections.abc import Sequence
from typing import Any

from . import clock
from .records import Order

# All times are in seconds.
DEFAULT_SCHEDULE = (1, 10, 60, 600)
DELAYS_MAX, DELAY_MAX = 20, 604_800  # The protocol's limits for a schedule.
DUE_MARGIN = 0.1  # Added to a delay, because the leader uses another clock.
PENDING_MAX = 10_000  # Further orders share one entry.


class Retries:
    """For one call of work()."""

    def __init__(self, schedule: Sequence[float] | None, done: str | None, failed: str | None,
                 are_awaited: bool) -> None:
        delays = list(DEFAULT_SCHEDULE if schedule is None else schedule)
        if len(delays) > DELAYS_MAX or not all(0 <= delay <= DELAY_MAX for delay in delays):
            raise ValueError(f"retry must have at most {DELAYS_MAX} delays, each from 0 to {DELAY_MAX} s")
        self.schedule = delays if failed and failed != done else []  # Otherwise a cycle may be healthy.
        self.failed = failed
        self.are_awaited = are_awaited and bool(self.schedule)
        self.pending: dict[str, float] = {}  # The end of each backoff, by order id.

    def take_params(self) -> dict[str, Any]:
        return {"failed": self.failed, "retry_ms": [round(1000 * delay) for delay in self.schedule]}

    def record_release(self, order_id: str, attempt: int, states: Sequence[str], event: str, to: str) -> None:
        """Notes that a job's own event has ended its lease. `states` are the names of the queue's state."""
        if self.are_awaited and event == self.failed and to in states:
            due = clock.now() + self.schedule[min(attempt, len(self.schedule)) - 1] + DUE_MARGIN
            key = order_id if len(self.pending) < PENDING_MAX else ""
            self.pending[key] = max(due, self.pending.get(key, due))

    def record_take(self, orders: Sequence[Order], sent_at: float) -> None:
        for order in orders:
            self.pending.pop(order.id, None)
        if not orders:  # The orders that were due have left the queue, or are no longer eligible.
            self.pending = {key: due for key, due in self.pending.items() if due > sent_at}
