"""Works on a queue: takes orders for free slots, calls the handler, and sends `done` or `failed`.

lease.py decides whether a job may still change its order.
"""

import asyncio
import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from . import clock
from .breaker import Breaker
from .changes import Changes
from .consume import describe_error, is_cancellation
from .core import FOREVER, Fence
from .errors import BadRequest, Closed, QuorderError, Refused, Unauthorized
from .job import AsyncJob, Runner, attempt_of
from .judge import is_scanning
from .lease import REPEAT_PAUSE, Lease, is_outage
from .pages import Ask, is_mistake
from .records import Order, Receipt
from .retries import Retries

# All times are in seconds. A shutdown waits for the open take, so its two limits are short.
TAKE_WAIT = 2.0  # For an order.
TAKE_TIMEOUT = 10.0  # For the cluster.
BUSY_TAKE_WAIT = 0.5  # The minimum while jobs or retries are pending, so that a short `wait` cannot spin.
TAKE_LIMIT = 100  # The protocol's limit for the orders of one take.

_log = logging.getLogger("quorder")


@dataclass(frozen=True)
class QueueSettings:
    """The arguments of work()."""

    take: dict[str, Any]  # The parameters of order.take.
    done: str | None
    failed: str | None
    heartbeat: str | None
    concurrency: int
    wait: float
    retry: Sequence[float] | None
    wait_for_retries: bool


def _attributes_of(result: Any) -> Mapping[str, Any] | None:
    if result is None or isinstance(result, Receipt):  # As in `return job.send(…)`.
        return None
    if not isinstance(result, Mapping):
        raise TypeError(f"the handler returned a {type(result).__name__}; return attributes or None")
    return result or None


class QueueWorker:
    """One call of work()."""

    def __init__(self, call: Ask, settings: QueueSettings, handler: Callable[[AsyncJob], Any]) -> None:
        if settings.concurrency < 1:
            raise ValueError("concurrency must be at least 1")
        self.call = call
        self.settings = settings
        self.machine = settings.take["machine"]
        self.retries = Retries(settings.retry, settings.done, settings.failed,
                               are_awaited=settings.wait_for_retries and settings.wait < FOREVER)
        self.breaker = Breaker(has_backoff=bool(self.retries.schedule))
        self.runner = Runner(handler)
        self.busy: set[asyncio.Task[None]] = set()  # For each busy slot, the task of its job.
        self.idle_since = clock.now()  # The start, or the last time that a slot became free.
        self.outage_since = FOREVER
        self.working_since = FOREVER  # The first answer, which shows that the settings and the token work.
        self.is_stopping = self.is_closed = False
        self.fatal: BaseException | None = None  # Raised after the remaining jobs have ended.
        self.changes = Changes()

    async def run(self) -> None:
        serving = asyncio.create_task(self.serve())
        serving.add_done_callback(self.changes.notify)
        try:
            await self.changes.wait_for(lambda: serving.done() or self.is_closed)
        except asyncio.CancelledError:
            self.stop()
            await self.changes.wait_for(lambda: serving.done() or self.is_closed)
            raise
        finally:
            for task in serving, *self.busy:
                task.cancel()
            self.runner.close()
        if self.is_closed:
            raise Closed("The client is closed.")
        if self.fatal is not None:
            raise self.fatal

    def stop(self, fatal: BaseException | None = None) -> None:
        """Starts the shutdown, which lets the jobs finish."""
        self.fatal = self.fatal or fatal
        self.is_stopping = True
        self.changes.notify()

    def close(self) -> None:
        """Ends the worker at once, because its client was closed."""
        self.is_closed = True
        self.changes.notify()

    async def serve(self) -> None:
        try:
            await self.changes.run_unless(lambda: self.is_stopping, self.start())
            self.idle_since = clock.now()
            while await self.may_take() and await self.take():
                pass
        except Exception as error:  # pylint: disable=broad-exception-caught
            self.stop(error)
        await self.changes.wait_for(lambda: not self.busy)

    async def ask(self, method: str, params: dict[str, Any], fence: Fence | None = None) -> Any:
        """Makes one call. Returns None if the worker must retry it."""
        began = clock.now()
        try:
            result = await self.call(method, params, fence=fence, timeout=TAKE_TIMEOUT)
        except QuorderError as error:
            if is_scanning(error):
                self.outage_since = FOREVER
            elif not self.outlasts(error, began):
                raise
            await self.changes.wait_for(lambda: self.is_stopping, clock.now() + REPEAT_PAUSE)
            return None
        self.working_since, self.outage_since = min(self.working_since, clock.now()), FOREVER
        return result

    def outlasts(self, error: QuorderError, began: float) -> bool:
        """Returns whether the error is an outage that the worker waits out, and logs its start."""
        is_suspect = is_mistake(error) or isinstance(error, Unauthorized)
        if not is_outage(error) or (is_suspect and self.working_since == FOREVER):
            return False
        if self.outage_since == FOREVER:
            _log.warning("%s: the worker waits for the cluster: %s", self.machine, error)
            self.outage_since = began
        return bool(self.busy) or clock.now() < self.outage_since + self.settings.wait

    # -- The start ---------------------------------------------------------------------------------

    async def read(self, method: str, **params: Any) -> Any:
        while (result := await self.ask(method, params)) is None:
            pass
        return result

    async def start(self) -> None:
        """Checks the right `read`, and that some version of the machine has each event."""
        latest = await self.read("machine.get", machine=self.machine)
        named = {option: getattr(self.settings, option) for option in ("done", "failed", "heartbeat")}
        missing = set(named.values()) - {None, *latest["events"]}
        machines = (await self.read("machine.list"))["machines"] if missing else []
        for version in (one["version"] for found in machines if found["machine"] == self.machine
                        for one in reversed(found["versions"])):
            if missing and version != latest["version"]:
                older = await self.read("machine.get", machine=self.machine, version=version)
                missing -= set(older["events"])
        for option, event in named.items():
            if event in missing:
                raise BadRequest(f"`{option}` is invalid: the machine `{self.machine}` has no event "
                                 f"`{event}`. It has {', '.join(latest['events'])}.", {"field": option})

    # -- Slots -------------------------------------------------------------------------------------

    async def may_take(self) -> bool:
        """Waits for a free slot and for the breaker. Returns False at the shutdown."""
        await self.changes.wait_for(lambda: self.is_stopping or len(self.busy) < self.settings.concurrency)
        await self.changes.wait_for(lambda: self.is_stopping or not self.breaker.is_open(),
                                    self.breaker.next_start())
        return not self.is_stopping

    async def take(self) -> bool:
        """Takes orders for the free slots. Returns False if the worker has been idle for `wait`."""
        sent_at, is_trial = clock.now(), self.breaker.is_open()
        end = FOREVER if self.busy or self.retries.pending else self.idle_since + self.settings.wait
        wait = max(self.settings.wait, BUSY_TAKE_WAIT) if end == FOREVER else max(0.0, end - sent_at)
        params = dict(self.settings.take, **self.retries.take_params(),
                      limit=1 if is_trial else min(self.settings.concurrency - len(self.busy), TAKE_LIMIT),
                      wait_ms=round(1000 * min(wait, TAKE_WAIT)) or None)
        fence = Fence(self.working_since)
        taken = await self.ask("order.take", params, fence)
        if taken is None:
            return True
        fence.is_fixed = True
        orders = [Order(one) for one in taken["orders"]]
        self.retries.record_take(orders, sent_at)
        if not orders:
            return clock.now() < end
        self.breaker.record_start(is_trial)
        for order in orders:
            released = partial(self.retries.record_release, order.id, attempt_of(order), taken["states"])
            lease = Lease(self.call, order, fence, self.settings.take["actor"], released)
            task = asyncio.create_task(self.occupy_slot(order, lease, taken["retries"]))
            self.busy.add(task)
            task.add_done_callback(self.free_slot)
        return True

    def free_slot(self, task: asyncio.Task[None]) -> None:
        self.busy.remove(task)
        self.idle_since = clock.now()
        self.changes.notify()
        if not task.cancelled() and task.exception():
            self.stop(task.exception())

    async def occupy_slot(self, order: Order, lease: Lease, is_retried: bool) -> None:
        has_failed = await self.run_job(order, lease)
        if lease.is_lost:  # Neither a failure nor a success.
            return
        was_open = self.breaker.is_open()
        if has_failed:
            self.breaker.record_failure(attempt_of(order), is_retried)
        else:
            self.breaker.record_success()
        if self.breaker.is_open() and not was_open:
            _log.warning("%s: jobs keep failing, so the worker slows down until one succeeds", self.machine)

    # -- Jobs --------------------------------------------------------------------------------------

    async def run_job(self, order: Order, lease: Lease) -> bool:
        """Returns whether the job has failed."""
        failed = self.settings.failed
        watching = asyncio.create_task(lease.watch())
        keeping = asyncio.create_task(lease.keep(self.settings.heartbeat, failed))
        try:
            reason = await self.attempt(AsyncJob(order, lease), lease)
            if reason is not None and failed and lease.is_held():
                await lease.try_send({"event": failed, "reason": reason})
            if lease.is_edited():
                await keeping
            return reason is not None
        except BaseException:
            lease.lose("the worker has ended")
            raise
        finally:
            lease.end()
            watching.cancel()
            keeping.cancel()

    async def attempt(self, job: AsyncJob, lease: Lease) -> str | None:
        """Calls the handler and sends `done`. Returns the reason of a failure, or None."""
        try:
            result = await self.runner.run(job)
            attributes = _attributes_of(result) if self.settings.done and lease.is_held() else None
        except BaseException as error:  # pylint: disable=broad-exception-caught
            if is_cancellation(error) or isinstance(error, GeneratorExit):
                raise
            if not isinstance(error, (Exception, asyncio.CancelledError)):
                self.stop(error)
            _log.warning("order %s: the job has failed", lease.order_id, exc_info=True)
            return describe_error(error)
        finally:
            give_up_at = clock.now() + self.settings.wait
            lease.keeps_result = lambda: not self.is_stopping and clock.now() < give_up_at
        try:
            if self.settings.done and lease.is_held():
                await lease.send({"event": self.settings.done, "attributes": attributes})
        except Refused as refusal:
            if lease.is_held():
                _log.warning("order %s: the job has failed, because `%s` was refused: %s", lease.order_id,
                             self.settings.done, refusal)
                return describe_error(refusal)
        return None
