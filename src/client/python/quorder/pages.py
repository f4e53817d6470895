"""Iterators over answers that have several pages, and over the feed, which has no end."""

import logging
from collections import deque
from typing import Any, AsyncIterator, Awaitable, Callable, Deque, Dict, Generic, List, TypeVar

from . import clock
from .core import ANY, LEADER
from .errors import NotLeader, Overloaded, ProtocolError, QuorderError, Timeout, Unavailable, Unreachable
from .records import Event, Order

_log = logging.getLogger("quorder")

T = TypeVar("T")
# A function that sends a request and returns the answer. In this file, the protocol method is already bound,
# so the only positional argument is the dictionary of parameters.
Ask = Callable[..., Awaitable[Any]]

FEED_LIMIT = 1_000  # Events in one page.
FEED_WAIT_MS = 5_000  # How long a node waits for an event; then the feed may ask another node.
INDEX_PAUSE = 0.1  # Seconds between two requests for a page whose index is being built.
OUTAGE = (NotLeader, Unavailable, Timeout, Overloaded, Unreachable, ProtocolError)


def is_mistake(error: QuorderError) -> bool:
    """Whether an error of OUTAGE shows that the client has wrong settings. Before the first answer, this ends
    a feed or a consumer. Later, the settings have worked, so the cause is probably temporary."""
    return isinstance(error, ProtocolError) or "settings" in error.details


class Pages(AsyncIterator[T], Generic[T]):
    """Yields items and requests the next page when the previous one is used up."""

    def __init__(self, ask: Ask, params: Dict[str, Any]) -> None:
        self.ask = ask
        self.params = params  # For the next page.
        self.items: Deque[T] = deque()
        self.is_last = False
        self.complete = True  # False while an index is being built, or if a history ends early.

    async def next_page(self) -> List[T]:
        """Requests a page. Sets `params` for the next page, or `is_last` if there is none."""
        raise NotImplementedError

    async def fill(self) -> None:
        """Requests pages until there is an item or no further page."""
        while not self.items and not self.is_last:
            self.items.extend(await self.next_page())

    async def __anext__(self) -> T:
        if not self.items:
            await self.fill()
        if not self.items:
            raise StopAsyncIteration
        return self.items.popleft()


class History(Pages[Event]):
    """The events of one order."""

    has_read = False

    def lacks_events(self, events: List[Event]) -> bool:
        """Whether retention has removed events of this page. It removes the oldest ones first."""
        start = self.params.get("from_version")
        if self.params.get("descending"):
            return self.is_last and (events[-1].version > 1 if events else start != 0)
        start = start or 1
        return events[0].version > start if events else start == 1 or self.has_read

    async def next_page(self) -> List[Event]:
        page = await self.ask(self.params)
        events = [Event(one) for one in page["events"]]
        self.is_last = not page["more"]
        self.complete = self.complete and not self.lacks_events(events)
        self.has_read = True
        if events:
            step = -1 if self.params.get("descending") else 1
            self.params["from_version"] = events[-1].version + step
        return events


class Listing(Pages[T]):
    """A list that continues at a cursor."""

    def __init__(self, ask: Ask, params: Dict[str, Any], key: str, kind: Callable[[Any], T]) -> None:
        super().__init__(ask, params)
        self.key = key  # The key of the items in a page.
        self.kind = kind  # The class of the items.

    async def fetch(self) -> Any:
        return await self.ask(self.params)

    async def next_page(self) -> List[T]:
        page = await self.fetch()
        self.params["cursor"] = page["cursor"]
        self.is_last = page["cursor"] is None
        self.complete = self.complete and page.get("complete", True)
        return [self.kind(one) for one in page[self.key]]


class Orders(Listing[Order]):
    """The orders of a machine. Waits up to `timeout` seconds for an index that is being built."""

    def __init__(self, ask: Ask, params: Dict[str, Any], timeout: float,
                 sleep: Callable[[float], Awaitable[None]]) -> None:
        super().__init__(ask, params, "orders", Order)
        self.timeout = timeout
        self.sleep = sleep

    async def fetch(self) -> Any:
        deadline = clock.now() + self.timeout
        while True:
            page = await super().fetch()
            if page.get("complete", True) or not self.complete:
                return page
            if clock.now() + INDEX_PAUSE >= deadline:
                _log.warning("%s: orders may be missing, because an index is still being built",
                             self.params["machine"])
                return page
            await self.sleep(INDEX_PAUSE)


class Feed(Pages[Event]):
    """The events of the cluster from a position on, without a gap or a repeat, even after an outage."""

    def __init__(self, ask: Ask, params: Dict[str, Any]) -> None:
        super().__init__(ask, dict(params, limit=FEED_LIMIT))
        self.is_begun = False
        self.has_news = False

    async def next_page(self) -> List[Event]:
        # The first request does not wait for events. If the program gave no `from_seq`, the answer to this
        # request sets the position at which the feed starts.
        wait_ms = FEED_WAIT_MS if self.is_begun else None
        # If the last answer had no new events, its node may lag or be cut off, so ask the leader.
        to = ANY if self.has_news else LEADER
        try:
            page = await self.ask(dict(self.params, wait_ms=wait_ms), to=to)
        except OUTAGE as error:
            if self.is_begun or not is_mistake(error):
                return []
            raise
        self.is_begun = True
        self.has_news = page["next_seq"] != self.params["from_seq"]
        self.params["from_seq"] = page["next_seq"]
        self.params["epoch"] = page["epoch"]  # Lets nodes detect a position from before a restore.
        return [Event(one) for one in page["events"]]
