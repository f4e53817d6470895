"""The argument of a handler of work(), and the threads on which blocking handlers run."""

import asyncio
import contextlib
import inspect
import queue
import threading
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from . import clock
from .core import FOREVER
from .lease import Lease
from .records import Order, Receipt


def attempt_of(order: Order) -> int:
    return int(order.get("attempt", 1))


class AsyncJob:
    """An order that AsyncClient.work() has taken. `order` is the order just after the take.
    `attempt` counts from 1."""

    def __init__(self, order: Order, lease: Lease) -> None:
        self.order = order
        self.attempt = attempt_of(order)
        self._lease = lease

    @property
    def lost(self) -> bool:
        """True if the job has lost its lease. Its result is then ignored, so the handler should stop."""
        return self._lease.is_lost

    async def send(self, event: str, /, attributes: Mapping[str, Any] | None = None, *,
                   first_of: Mapping[str, Sequence[Any]] | None = None,
                   expect_version: int | None = None, expect_state: str | None = None,
                   actor: str | None = None, reason: str | None = None,
                   request_id: str | None = None, trace: str | None = None,
                   timeout: float | None = None, **more: Any) -> Receipt:
        """Sends an event to the job's order like the client's send(), but needs no `expect_version`.
        Raises VersionConflict if the job has lost its lease. Without `timeout`, it waits during an outage for
        as long as the lease holds. If the event moves the order to another state, nothing more is sent."""
        params = {"event": event, "attributes": {**(attributes or {}), **more} or None, "first_of": first_of,
                  "expect_version": expect_version, "expect_state": expect_state, "actor": actor,
                  "reason": reason, "request_id": request_id, "trace": trace}
        return await self._lease.send(params, FOREVER if timeout is None else clock.now() + timeout)


class Runner:
    """Calls a handler: an async function on the event loop, and any other function on a thread. The threads
    are reused, so that a handler can keep a connection in each. Unlike those of an executor, they do not
    delay the program's exit."""

    def __init__(self, handler: Callable[[AsyncJob], Any]) -> None:
        self.handler = handler
        self.is_async = any(map(inspect.iscoroutinefunction, (handler, getattr(handler, "__call__"))))
        # None ends a thread.
        self.calls: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self.threads = self.busy = 0

    async def run(self, job: AsyncJob) -> Any:
        result = self.handler(job) if self.is_async else await self.run_on_thread(job)
        return await result if inspect.isawaitable(result) else result

    async def run_on_thread(self, job: AsyncJob) -> Any:
        if self.busy == self.threads:
            threading.Thread(target=self.serve, name="quorder-job", daemon=True).start()
            self.threads += 1
        outcome = asyncio.get_running_loop().create_future()
        self.busy += 1
        self.calls.put(partial(self.call, job, outcome))
        result, error = await outcome
        self.busy -= 1
        if error is not None:
            raise error
        return result

    def serve(self) -> None:
        for call in iter(self.calls.get, None):
            call()

    def call(self, job: AsyncJob, outcome: asyncio.Future[tuple[Any, BaseException | None]]) -> None:
        result, error = None, None
        try:
            result = self.handler(job)
        except BaseException as raised:  # pylint: disable=broad-exception-caught
            error = raised

        def complete() -> None:
            if not outcome.cancelled():
                outcome.set_result((result, error))  # set_exception() would reject StopIteration.

        with contextlib.suppress(RuntimeError):  # The event loop has been closed.
            outcome.get_loop().call_soon_threadsafe(complete)

    def close(self) -> None:
        for _ in range(self.threads):
            self.calls.put(None)
