"""Processes the events of a consumer: takes leases, calls the handler, and reports the results.

With a lease, a worker gets events of one shard, which is a fixed subset of the orders. Until the lease ends,
no other worker gets events of this shard. The worker renews the lease until the results are stored, so a
handler may run for hours. The worker sends the results of a lease and, without waiting for the answer,
requests the next lease.
"""

import asyncio
import contextlib
import heapq
import inspect
import itertools
import logging
import signal
from typing import Any, Awaitable, Callable, Dict, List, Optional, Set

from . import clock
from .errors import NotFound, QuorderError, Refused, UnknownOutcome
from .methods import new_request_id
from .pages import OUTAGE, Ask, is_mistake
from .records import Event
from .values import plain

Handler = Callable[[Event], Awaitable[Any]]

WAIT = 5.0  # The longest time, in seconds, that a node waits for events before it answers.
STOPPED_PAUSE = 1.0  # Seconds between two requests while the consumer is stopped.
# After handling the events of a lease for this many seconds, the worker reports the results that it has, and
# the remaining events can be leased again. This limits how many handled events are delivered twice if the
# process dies before it has reported them.
BATCH_TIME = 1.0
LIMIT = 100  # The events of a lease, unless the consumer's `concurrency` needs more.
ERROR_BYTES = 256  # The longest error message that the cluster stores for a failed event.

_log = logging.getLogger("quorder")


def describe_error(error: BaseException) -> str:
    sentence = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
    allowed = "".join(character for character in sentence if character >= " " or character in "\n\t")
    return allowed.encode(errors="replace")[:ERROR_BYTES].decode(errors="ignore")


def is_shutdown(error: BaseException) -> bool:
    """Whether a handler was interrupted because the program ends, which is not the fault of its event.
    Handlers of signals often call sys.exit(), with 0 or with 128 plus the signal."""
    if isinstance(error, SystemExit):
        return error.code in (None, 0, 128 + signal.SIGINT, 128 + signal.SIGTERM)
    return isinstance(error, (KeyboardInterrupt, GeneratorExit))


def is_cancellation(error: BaseException) -> bool:
    """A handler also raises CancelledError if it has awaited another task that was cancelled."""
    task = asyncio.current_task()
    return isinstance(error, asyncio.CancelledError) and (task is None or task.cancelling() > 0)


def operations_of(result: Any) -> Any:
    """Returns a copy of the operations in a handler's result. Ignores other results, such as a receipt."""
    if result is None:
        return []
    if inspect.iscoroutine(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(f"the handler returned a {type(result).__name__}, which has not run; "
                        "return None or a list of operations")
    items = result if isinstance(result, (list, tuple)) else [result]
    if isinstance(result, list) or any(isinstance(one, dict) and one.get("op") in ("create", "transition")
                                       for one in items):
        return plain(items, ("operations",))
    return []


class Step:
    """An event and the result of its handler."""

    def __init__(self, event: Event) -> None:
        self.event = event
        self.operations: List[Any] = []
        self.error: Optional[str] = None
        self.is_finished = False  # It was handled, or skipped after a failed event of its order.
        self.next: Optional[int] = None  # The index of its order's next event in the lease.


class Schedule:
    """Decides which events of a lease may be handled now. Each waits for the previous event of its order."""

    def __init__(self, events: List[Dict[str, Any]]) -> None:
        self.steps = [Step(Event(one)) for one in events]
        self.ready: List[int] = []  # A heap of indexes.
        self.begun = -1  # The highest index that has begun.
        self.end = clock.now() + BATCH_TIME
        latest: Dict[str, Step] = {}
        for index, step in enumerate(self.steps):
            if step.event.id in latest:
                latest[step.event.id].next = index
            else:
                self.ready.append(index)
            latest[step.event.id] = step

    def begin(self) -> Optional[Step]:
        """Returns the first event that need not wait. Only the first events of a lease can be reported, so
        after BATCH_TIME, it still returns those before an event that has begun."""
        if not self.ready or (self.ready[0] > self.begun >= 0 and clock.now() >= self.end):
            return None
        self.begun = max(self.begun, self.ready[0])
        return self.steps[heapq.heappop(self.ready)]

    def finish(self, step: Step) -> None:
        """After a failure, the later events of the order are skipped: they are delivered again."""
        step.is_finished = True
        has_failed = step.error is not None
        while has_failed and step.next is not None:
            step = self.steps[step.next]
            step.is_finished = True
        if step.next is not None:
            heapq.heappush(self.ready, step.next)

    def handled(self) -> List[Step]:
        """Returns the steps before the first unfinished one."""
        return list(itertools.takewhile(lambda step: step.is_finished, self.steps))


class Report:
    """The parameters of `consumer.done`. If an event fails, the cluster delivers it again, and also the later
    events of the same order. So the operations of these later events are omitted."""

    def __init__(self, steps: List[Step]) -> None:
        self.failed: List[Dict[str, Any]] = []
        self.operations: List[Any] = []
        self.owners: List[Step] = []  # For each operation, the step that it came from.
        orders: Set[str] = set()
        for step in steps:
            if step.event.id in orders:
                continue
            if step.error is not None:
                orders.add(step.event.id)
                self.failed.append({"seq": step.event.seq, "error": step.error})
            self.operations += step.operations if step.error is None else []
            self.owners += [step] * (len(self.operations) - len(self.owners))


class Worker:
    """One call of consume()."""

    def __init__(self, ask: Ask, name: str, handler: Handler, *, wait: Optional[float], limit: Optional[int],
                 actor: Optional[str], max_concurrency: Optional[int], is_closed: Callable[[], bool]) -> None:
        self.ask = ask
        self.name = name
        self.handler = handler
        self.wait = wait
        self.limit = limit
        self.actor = actor
        self.max_concurrency = max_concurrency
        self.concurrency = 1
        self.is_closed = is_closed  # Whether the client is closed, so that no result can be reported.
        self.lease_time = 0.0  # Seconds.
        self.fatal: Optional[BaseException] = None  # Ends the worker after it has reported the failure.

    async def run(self) -> None:
        await self.start()
        reporting: Optional["asyncio.Task[None]"] = None
        try:
            while self.fatal is None:
                taken = await self.take(self.wait)
                if taken is None and reporting:
                    # The shard of the last lease may have more events, but it is free only after the report.
                    await asyncio.shield(reporting)
                    taken = await self.take(0.0)
                if reporting and reporting.done():
                    reporting.result()  # Raises the task's error, if it has failed.
                if taken is None:
                    break
                renewing = asyncio.create_task(self.renew(taken["lease"]))
                self.read_concurrency(taken)
                schedule = Schedule(taken["events"])
                try:
                    await self.handle(schedule)
                finally:  # Reports after a cancellation too, so that unfinished events can be leased at once.
                    steps = schedule.handled()
                    reporting = asyncio.create_task(self.report(taken["lease"], steps, renewing, reporting))
                    await asyncio.sleep(0)  # Lets report() start, so it usually sends before the next take().
        finally:
            if reporting:
                await reporting
        if self.fatal is not None:
            raise self.fatal

    async def start(self) -> None:
        """Reads the consumer's definition. In an outage, waits for as long as it would wait for events."""
        began = clock.now()
        while not self.lease_time:
            try:
                await self.read_lease_time()
            except OUTAGE as error:
                if is_mistake(error) or (self.wait is not None and clock.now() >= began + self.wait):
                    raise

    async def read_lease_time(self) -> None:
        found = await self.ask("consumer.list", {"name": self.name, "skip_lag": True})
        self.lease_time = found["consumers"][0]["lease_ms"] / 1000
        self.read_concurrency(found["consumers"][0])

    def read_concurrency(self, answer: Dict[str, Any]) -> None:
        wanted = answer["concurrency"]
        self.concurrency = min(wanted, self.max_concurrency or wanted)

    async def take(self, wait: Optional[float]) -> Optional[Dict[str, Any]]:
        """Returns a lease with its events, or None after `wait` seconds without events."""
        end = None if wait is None else clock.now() + wait
        request_id = new_request_id()
        limit = max(LIMIT, 2 * self.concurrency) if self.limit is None else self.limit
        while True:
            left = WAIT if end is None else max(0.0, min(WAIT, end - clock.now()))
            params = {"name": self.name, "limit": limit, "wait_ms": round(left * 1000) or None,
                      "request_id": request_id, "actor": self.actor}
            try:
                taken: Dict[str, Any] = await self.request_lease(params)
            except (*OUTAGE, UnknownOutcome):  # A repeat with the same id returns the same lease.
                if end is not None and clock.now() >= end:
                    raise
                continue
            if taken["lease"] is not None:
                return taken
            if end is not None and clock.now() >= end:
                return None
            if taken["stopped"] is not None:
                await clock.sleep(STOPPED_PAUSE if end is None else
                                  max(0.0, min(STOPPED_PAUSE, end - clock.now())))
            request_id = new_request_id()

    async def request_lease(self, params: Dict[str, Any]) -> Any:
        """Sends consumer.take. If the worker is cancelled, the request still waits on the node and may get a
        lease, which would block its shard until it expires. So answered_late() releases this lease."""
        request = asyncio.ensure_future(self.ask("consumer.take", params))
        try:
            return await asyncio.shield(request)
        except asyncio.CancelledError:
            request.add_done_callback(self.answered_late)
            raise

    def answered_late(self, request: "asyncio.Future[Any]") -> None:
        if not request.cancelled() and not request.exception() and request.result()["lease"] is not None:
            asyncio.ensure_future(self.release(request.result()["lease"]))

    async def release(self, lease: str) -> None:
        with contextlib.suppress(QuorderError):
            await self.ask("consumer.done", {"name": self.name, "lease": lease, "count": 0})

    async def handle(self, schedule: Schedule) -> None:
        """Calls the handler for the events of a lease, up to `concurrency` at a time."""
        others = [asyncio.create_task(self.handle_in_turn(schedule))
                  for _ in range(min(self.concurrency, len(schedule.ready)) - 1)]
        try:
            await self.handle_in_turn(schedule)
            await asyncio.gather(*others)
        finally:
            for task in others:
                task.cancel()
            await asyncio.gather(*others, return_exceptions=True)

    async def handle_in_turn(self, schedule: Schedule) -> None:
        while not self.is_closed() and (step := schedule.begin()):
            try:
                step.operations = operations_of(await self.handler(step.event))
            except BaseException as error:  # pylint: disable=broad-exception-caught
                if is_cancellation(error) or not self.record_failure(schedule, step, error):
                    raise
            schedule.finish(step)

    def record_failure(self, schedule: Schedule, step: Step, error: BaseException) -> bool:
        """Fails the event of `step`. Returns False instead if `error` only interrupted the handler."""
        if not isinstance(error, Exception):
            if is_shutdown(error) or self.is_closed():
                return False
            self.fatal = error
            schedule.end = 0.0  # Earlier events must finish, or the failure cannot be reported.
        _log.warning("%s: event %d of order %s failed", self.name, step.event.seq, step.event.id,
                     exc_info=error)
        step.error = describe_error(error)
        return True

    async def renew(self, lease: str) -> None:
        """Renews a lease until the task is cancelled or the lease is lost."""
        while True:
            await clock.sleep(self.lease_time / 3)
            try:
                await self.ask("consumer.renew", {"name": self.name, "lease": lease})
            except NotFound:
                _log.warning("%s: a lease has expired; its events are delivered again", self.name)
                with contextlib.suppress(QuorderError):
                    await self.read_lease_time()  # The lease time may have become shorter.
                return
            except QuorderError:
                pass  # The cluster is unavailable. The lease stays valid until another worker gets its shard.

    async def report(self, lease: str, steps: List[Step], renewing: "asyncio.Task[None]",
                     previous: Optional["asyncio.Task[None]"]) -> None:
        """Stores the results of a lease. Events that are not in `steps` can be leased again at once."""
        try:
            if previous:
                await previous
            while not await self.is_reported(lease, steps):
                pass
        finally:
            renewing.cancel()

    async def is_reported(self, lease: str, steps: List[Step]) -> bool:
        """Sends the results. If the cluster refuses an operation, changes `steps` and returns False: the
        caller must try again."""
        report = Report(steps)
        params = {"name": self.name, "lease": lease, "count": len(steps), "failed": report.failed or None,
                  "operations": report.operations or None}
        try:
            await self.ask("consumer.done", params)
        except Refused as error:
            if isinstance(error, NotFound) and error.what in ("lease", "consumer"):
                return True  # The events are delivered again.
            if not report.owners:
                raise
            index = error.details.get("index")
            if index is None and report.owners[0] is not report.owners[-1]:
                # The error does not name an operation. The likely cause is that the operations of all steps
                # together are too many or too large. The next attempt therefore reports only the steps up to
                # the first one that has operations.
                del steps[steps.index(report.owners[0]) + 1:]
            else:
                report.owners[index or 0].error = describe_error(error)
            return False
        except (*OUTAGE, UnknownOutcome) as error:
            _log.warning("%s: results were not stored, so events may be redelivered: %s", self.name, error)
        return True
