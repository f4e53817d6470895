"""The circuit breaker of a queue worker, which slows the worker down while all its jobs fail."""

from . import clock

# Failures without a success that open the breaker, and then the seconds between the starts of two jobs.
RETRIED_FAILURES, RETRIED_INTERVAL = 100, 0.2
TERMINAL_FAILURES, TERMINAL_INTERVAL, TERMINAL_INTERVAL_MAX = 2, 1.0, 60.0


class Breaker:
    """A failure is terminal unless the cluster has reported that the order can return to its queue."""

    def __init__(self, has_backoff: bool) -> None:
        self.has_backoff = has_backoff
        self.retried_failures = self.terminal_failures = 0
        self.interval = 0.0
        self.last_start = 0.0

    def is_open(self) -> bool:
        return self.interval > 0

    def next_start(self) -> float:
        return self.last_start + self.interval

    def record_start(self, is_trial: bool) -> None:
        """A trial is a take that was sent while the breaker was open. Only trials double the interval, so
        that a short outage cannot stop a worker with many slots for a minute."""
        self.last_start = clock.now()
        if is_trial and self.terminal_failures >= TERMINAL_FAILURES:
            self.interval = min(2 * self.interval, TERMINAL_INTERVAL_MAX)

    def record_success(self) -> None:
        self.retried_failures = self.terminal_failures = 0
        self.interval = 0.0

    def record_failure(self, attempt: int, is_retried: bool) -> None:
        if not is_retried:
            self.terminal_failures += 1
        elif attempt == 1 or not self.has_backoff:  # Backoff already slows down known poison jobs.
            self.retried_failures += 1
        if self.terminal_failures >= TERMINAL_FAILURES:
            self.interval = max(self.interval, TERMINAL_INTERVAL)
        elif self.retried_failures >= RETRIED_FAILURES:
            self.interval = RETRIED_INTERVAL
