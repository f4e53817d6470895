"""The lease of a job: its order's stay in the state that the take has entered.

The cluster does not know about this lease. Each event of the job expects the last version at which the lease
is known to hold. After a conflict, the order's history shows whether the events in between have ended it.
"""

import asyncio
import contextlib
import logging
from collections.abc import Callable
from functools import partial
from typing import Any

from . import clock
from .changes import Changes
from .core import FOREVER, Fence, Restored
from .errors import (Closed, NotFound, QuorderError, Refused, RequestIdReused, Unauthorized, UnknownOutcome,
                     VersionConflict, WrongCluster)
from .methods import new_request_id
from .pages import Ask, History
from .records import Order, Receipt

# All times are in seconds.
ANSWER_TIME = 3.0  # If the order cannot be read within this time after its deadline, the lease is lost.
HEARTBEAT_LEAST = 0.1  # The shortest interval between heartbeats.
OVERDUE_LEAST, OVERDUE_MOST = 0.05, 1.0  # Pause between two reads of an order whose timeout is late.
REPEAT_PAUSE = 0.5  # Pause before a failed call is repeated. Some errors arrive without delay.
EDITED = "The order was edited while a worker had it."

_log = logging.getLogger("quorder")


def is_outage(error: QuorderError) -> bool:
    """Whether a call may succeed later, given that the client's settings have worked before."""
    return isinstance(error, Unauthorized) or not isinstance(error, (Refused, Closed, WrongCluster))


class Lease:
    """`is_lost` and `is_over` are both false while the lease holds. After an edit, only `is_lost` is true,
    because the order is still in its state. If the job has ended the lease itself, only `is_over` is true."""

    def __init__(self, call: Ask, order: Order, fence: Fence, actor: str | None,
                 on_release: Callable[[str, str], None]) -> None:
        self.call = call
        self.order_id = order.id
        self.fence = fence
        self.actor = actor
        self.on_release = on_release  # Receives the job's own event that leaves the state, and the new state.
        self.keeps_result: Callable[[], bool] = lambda: False  # Whether an outage may outlast the deadline.
        self.is_lost = self.is_over = False
        self.version, self.state = order.version, order.state  # After the last event that was examined.
        self.prefix = new_request_id()[:24]  # Marks the job's own events in the history.
        self.expected: dict[str, int] = {}  # For each request id from the handler: its `expect_version`.
        self.taken = clock.now()
        self.taken_at = order.updated_at  # The same moment by the cluster's clock.
        self.deadline = self.deadline_of(order)
        self.is_stale = False  # An event may have moved the deadline.
        self.is_in_outage = False  # An outage was logged, and no request has had an answer since.
        self.sending = asyncio.Lock()  # Concurrent events would expect the same version.
        self.changes = Changes()

    def deadline_of(self, order: Order) -> float:
        """Converts the order's deadline to the local clock."""
        return self.taken + float(order.deadline["at"] - self.taken_at) / 1e6 if order.deadline else FOREVER

    def is_held(self) -> bool:
        return not (self.is_lost or self.is_over)

    def is_edited(self) -> bool:
        return self.is_lost and not self.is_over

    def end(self) -> None:
        self.is_over = True
        self.changes.notify()

    def lose(self, why: str, is_over: bool = True) -> None:
        if self.is_held():
            _log.warning("order %s: the job has lost its lease, because %s", self.order_id, why)
            self.is_lost = True
        self.is_over = self.is_over or is_over
        self.changes.notify()

    def conflict(self) -> VersionConflict:
        what = "has lost its lease on" if self.is_lost else "has already released"
        return VersionConflict(f"The job {what} the order `{self.order_id}`.",
                               {"version": self.version, "state": self.state})

    # -- Requests ----------------------------------------------------------------------------------

    async def ask(self, method: str, params: dict[str, Any], until: float = FOREVER) -> Any:
        """Repeats a request about the order during an outage, but only until the lease has ended for good."""
        params = dict(params, id=self.order_id)

        async def repeat() -> Any:
            unknown: QuorderError | None = None  # A later failure does not settle an unknown outcome.
            while True:
                timeout = until - clock.now() if until < FOREVER else None
                try:
                    result = await self.call(method, params, fence=self.fence, timeout=timeout)
                    self.is_in_outage = False
                    return result
                except QuorderError as error:
                    if is_outage(error) and not self.is_in_outage:
                        _log.warning("order %s: the job waits for the cluster: %s", self.order_id, error)
                    self.is_in_outage = is_outage(error)
                    if not self.is_in_outage:
                        raise
                    unknown = error if isinstance(error, UnknownOutcome) else unknown
                    if clock.now() + REPEAT_PAUSE >= until:
                        raise (unknown or error) from None
                await clock.sleep(REPEAT_PAUSE)

        try:
            result = await self.changes.run_unless(lambda: self.is_lost and self.is_over, repeat())
            if result is not None:
                return result
        except Restored:
            self.lose("the cluster was restored")
        except NotFound as error:
            if error.what != "order" or error.order is not None:
                raise
            self.lose("the order was removed")
        raise self.conflict()

    async def send(self, params: dict[str, Any], until: float = FOREVER, after_edit: bool = False) -> Receipt:
        """Sends an event while the lease holds. Raises VersionConflict if it does not."""
        may_send = self.is_edited if after_edit else self.is_held
        given, wanted = params.get("request_id"), params.get("expect_version")
        params = dict(params, actor=params.get("actor") or self.actor,
                      request_id=given or f"{self.prefix}-{new_request_id()[:16]}")
        async with self.sending:
            if wanted is not None and wanted > self.version:
                await self.verify(wanted)
            while may_send():
                # The cluster recognises a repeat only if it expects the same version.
                expected = self.expected.setdefault(given, self.version) if given else self.version
                params["expect_version"] = expected if wanted is None else wanted
                try:
                    receipt = Receipt(await self.ask("order.transition", params, until))
                except Refused as refusal:
                    self.expected.pop(params["request_id"], None)
                    if isinstance(refusal, VersionConflict) and refusal.order is None:
                        await self.catch_up(refusal.version)
                        if self.version != expected and wanted is None:
                            continue
                    is_reused = isinstance(refusal, RequestIdReused) and wanted is None
                    if is_reused and given and await self.recall(given, expected):
                        continue
                    raise
                self.advance(receipt, is_own=True)
                return receipt
        raise self.conflict()

    async def verify(self, version: int) -> None:
        """The handler's own `expect_version` must not skip an event that has ended the lease."""
        await self.refresh()
        if self.is_held() and version > self.version:
            raise VersionConflict(f"The order `{self.order_id}` has version {self.version}, not {version}.",
                                  {"version": self.version, "state": self.state})

    async def recall(self, request_id: str, refused: int) -> bool:
        """An earlier job may have sent the same event with this request id. If it has expected another
        version than `refused`, notes that version for the repeat and returns True."""
        async for event in History(partial(self.ask, "order.history"), {"descending": True}):
            if event.request_id == request_id and event.version - 1 != refused:
                self.expected[request_id] = event.version - 1
                return True
        return False

    def advance(self, event: dict[str, Any], is_own: bool) -> None:
        """Applies an event or a receipt to the lease."""
        if self.is_over or event["version"] <= self.version:
            return
        self.version, self.state, self.is_stale = event["version"], event["to"], True
        if event["from"] != event["to"] and is_own:
            self.end()
            self.on_release(event["event"], event["to"])
        elif event["from"] != event["to"]:
            self.lose(f"`{event['event']}` has moved the order to {event['to']}")
        elif not is_own and event["attributes"] and not event.get("keeps_values"):
            self.lose(f"`{event['event']}` has edited the order", is_over=False)
        self.changes.notify()

    async def catch_up(self, version: int) -> None:
        """Examines the history at least up to `version`."""
        while self.version < version and not self.is_over:
            first = self.version + 1
            try:
                events = (await self.ask("order.history", {"from_version": first}))["events"]
            except Refused:
                events = []
            if not events or events[-1]["version"] != first + len(events) - 1:
                self.lose("a part of the order's history cannot be read")
            for event in events:
                request_id = event["request_id"] or ""
                self.advance(event, request_id.startswith(self.prefix) or request_id in self.expected)

    # -- Tasks that run during the job -------------------------------------------------------------

    async def watch(self) -> None:
        """Reads the order at its deadline, and after events that may have moved the deadline."""
        while True:
            pause = min(max(clock.now() - self.deadline, OVERDUE_LEAST), OVERDUE_MOST)
            await self.changes.wait_for(lambda: self.is_stale or self.is_over,
                                        max(self.deadline, clock.now() + pause))
            if self.is_over:
                return
            until = max(self.deadline, clock.now()) + ANSWER_TIME
            try:
                order = await self.changes.run_unless(lambda: False, self.refresh(), until)
                if not order and not self.keeps_result():
                    self.lose("the cluster has not responded by the order's deadline")
            except QuorderError as error:
                self.lose(f"the order cannot be read: {error}")

    async def refresh(self) -> Order:
        known = self.version
        order = Order(await self.ask("order.get", {}))
        if order.version < known:
            self.lose("the order was removed and created again")
        await self.catch_up(order.version)
        self.deadline, self.is_stale = self.deadline_of(order), order.version < self.version
        self.changes.notify()
        return order

    async def keep(self, heartbeat: str | None, failed: str | None) -> None:
        """Sends the heartbeats. After an edit, returns the order to its queue."""
        with contextlib.suppress(Closed, WrongCluster):  # The worker reports these.
            if heartbeat:
                await self.send_heartbeats(heartbeat)
            await self.changes.wait_for(lambda: not self.is_held())
            if failed and self.is_edited():
                await self.try_send({"event": failed, "reason": EDITED}, after_edit=True)

    async def send_heartbeats(self, event: str) -> None:
        await self.changes.wait_for(lambda: self.deadline < FOREVER or not self.is_held())
        interval = max((self.deadline - self.taken) / 3, HEARTBEAT_LEAST)
        due = self.taken + interval
        while not await self.changes.wait_for(lambda: not self.is_held(), due):
            due = clock.now() + interval
            receipt = await self.try_send({"event": event}) if self.deadline < FOREVER else None
            if receipt and receipt["from"] != receipt.to:
                _log.warning("order %s: the job has lost its lease, because its heartbeat has moved the "
                             "order to %s", self.order_id, receipt.to)
                self.is_lost = True

    async def try_send(self, params: dict[str, Any], after_edit: bool = False) -> Receipt | None:
        """Sends an event whose refusal is only logged."""
        try:
            return await self.send(params, after_edit=after_edit)
        except Refused as refusal:
            if self.is_edited() if after_edit else self.is_held():
                _log.warning("order %s: `%s` was refused: %s", self.order_id, params["event"], refusal)
            return None
