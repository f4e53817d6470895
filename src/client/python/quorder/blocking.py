"""The client for programs without asyncio: the methods of AsyncClient, but each waits for its answer."""

import contextlib
import inspect
import os
import weakref
from concurrent.futures import Future
from functools import partial, wraps
from operator import attrgetter
from typing import (Any, Callable, Concatenate, Coroutine, Dict, Generic, Iterator, Optional, ParamSpec,
                    Sequence, Set, TypeVar)

from .client import DEFAULT_ENDPOINTS, AsyncClient, Attributes, Endpoints, Match
from .core import Fence
from .errors import Closed
from .handoff import BlockingWorker, Submitted
from .job import AsyncJob
from .pages import Pages
from .poller import Poller, Waiter
from .records import Event
from .session import Session
from .work import QueueWorker

P = ParamSpec("P")
T = TypeVar("T")

# pylint: disable=protected-access

_value_of = attrgetter("value")  # From `.value`, pylint would infer a wrong type for the result of each call.


def _run(call: Coroutine[Any, Any, T]) -> T:
    """Returns the result of a coroutine of _Direct."""
    try:
        call.send(None)
    except StopIteration as end:
        result: T = _value_of(end)
        return result
    raise AssertionError("a blocking call never suspends")


def _blocking(method: "Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, T]]",
              ) -> "Callable[Concatenate[Client, P], T]":
    """Turns a method of AsyncClient into one that waits for the answer."""
    @wraps(method)
    def call(self: "Client", /, *args: "P.args", **options: "P.kwargs") -> T:
        return _run(method(self._direct, *args, **options))
    return call


def _iterated(method: "Callable[Concatenate[AsyncClient, P], Pages[T]]",
              ) -> "Callable[Concatenate[Client, P], Items[T]]":
    """Turns a method of AsyncClient into one that returns an ordinary iterator."""
    @wraps(method)
    def call(self: "Client", /, *args: "P.args", **options: "P.kwargs") -> "Items[T]":
        return Items(method(self._direct, *args, **options))
    return call


def _on_loop(method: "Callable[Concatenate[AsyncJob, P], Coroutine[Any, Any, T]]",
             ) -> "Callable[Concatenate[Job, P], T]":
    """Turns a method of AsyncJob into one that waits for the answer."""
    @wraps(method)
    def call(self: "Job", /, *args: "P.args", **options: "P.kwargs") -> T:
        return self._session.wait(method(self._job, *args, **options))
    return call


class Job:
    """An order that Client.work() has taken. `order` is the order just after the take.
    `attempt` counts from 1."""

    def __init__(self, job: AsyncJob, session: Session) -> None:
        self.order = job.order
        self.attempt = job.attempt
        self._job = job
        self._session = session

    @property
    def lost(self) -> bool:
        """True if the job has lost its lease. Its result is then ignored, so the handler should stop."""
        return self._job.lost

    send = _on_loop(AsyncJob.send)


class Items(Iterator[T], Generic[T]):
    """Iterates over the items of all pages. For one thread at a time."""

    def __init__(self, pages: Pages[T]) -> None:
        self._pages = pages

    @property
    def complete(self) -> bool:
        """False if items may be missing, because an index is still being built or a history ends early."""
        return self._pages.complete

    def __next__(self) -> T:
        if not self._pages.items:
            _run(self._pages.fill())
        if not self._pages.items:
            raise StopIteration
        return self._pages.items.popleft()


class _Direct(AsyncClient):
    """Its coroutines block instead of suspending, so they need no event loop."""

    def __init__(self, endpoints: Endpoints, **options: Any) -> None:
        super().__init__(endpoints, **options)
        # By process id. A forked child keeps its parent's session, whose finalizers must not run there.
        self._sessions: Dict[int, Session] = {}
        _clients.add(self)

    def session(self) -> Session:
        """Returns the session of this process. It is created at the first use, because a worker of gunicorn
        lets gevent replace locks and sockets only after the fork."""
        process = os.getpid()
        session = self._sessions.get(process)
        if session is None and not self._is_closed:
            # A repeat in the child must reach the cluster that knows the request id.
            earlier = list(self._sessions.values())
            poller = earlier[-1].poller.sibling() if earlier else Poller(self._settings)
            session = self._sessions.setdefault(process, Session(poller))
        if session is None or self._is_closed:
            raise Closed("The client is closed.")
        return session

    def end(self, on_loop: AsyncClient) -> None:
        if session := self._sessions.get(os.getpid()):
            session.check_thread()
        self._is_closed = on_loop._is_closed = True
        if session := self._sessions.get(os.getpid()):  # Another thread may have created it meanwhile.
            session.close()

    # pylint: disable-next=inconsistent-return-statements
    async def _call(self, method: str, params: Dict[str, Any], *, to: Optional[str] = None,
                    timeout: Optional[float] = None, is_limited: bool = True,
                    fence: Optional[Fence] = None) -> Any:
        session, waiter = self.session(), Waiter()
        if session.must_hand_off():
            prepare = partial(self._prepare, method, params, to, timeout, fence=fence)
            return session.wait(session.call(prepare, is_limited))
        call = self._prepare(method, params, to, timeout, waiter.finish, fence)
        if session.loop:
            session.wait_for_starts()
        session.poller.run(call, is_limited, waiter)
        assert call.outcome
        result, error = call.outcome
        if error is None:
            return result
        try:
            raise error
        finally:
            del call, error  # Breaks a reference cycle: the error's traceback holds this frame.

    async def _sleep(self, delay: float) -> None:
        self.session().closed.wait(delay)


_clients: "weakref.WeakSet[_Direct]" = weakref.WeakSet()


def _disown_sessions() -> None:
    """A descendant can get the id of a process that has ended. Ids are still needed, because servers that
    fork in C, such as uWSGI, may not call this hook."""
    for client in _clients:
        for session in client._sessions.values():
            session.poller.is_inherited = True
        client._sessions = {-index: one for index, one in enumerate(client._sessions.values())}


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_disown_sessions)


class _OnLoop(AsyncClient):
    """Client.client. Its coroutines run on the session's event loop, and use the session's connections."""

    def __init__(self, direct: _Direct, endpoints: Endpoints, **options: Any) -> None:
        super().__init__(endpoints, **options)
        self._direct = direct

    async def close(self) -> None:
        self._is_closed = True
        with contextlib.suppress(Closed):
            self._direct.session().poller.close()
            self._direct.session().close_workers()

    def _running_workers(self) -> Set[QueueWorker]:
        return self._direct.session().workers

    # pylint: disable-next=inconsistent-return-statements
    async def _call(self, method: str, params: Dict[str, Any], *, to: Optional[str] = None,
                    timeout: Optional[float] = None, is_limited: bool = True,
                    fence: Optional[Fence] = None) -> Any:
        prepare = partial(self._prepare, method, params, to, timeout, fence=fence)
        return await self._direct.session().call(prepare, is_limited)


class Client:
    """AsyncClient for programs without asyncio, with the same options.

    Any thread or greenlet may use it. They share one connection to each node, and do the I/O themselves.
    After os.fork(), the child opens its own connections. submit(), wait(), work() and consume() start an
    event loop on a separate thread. So does the main thread, if it shares the client with other threads.
    """

    def __init__(self, endpoints: Endpoints = DEFAULT_ENDPOINTS, **options: Any) -> None:
        self._direct = _Direct(endpoints, **options)
        self.client: AsyncClient = _OnLoop(self._direct, self._direct._settings.addresses, **options)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes all connections. Calls in progress end with an error that shows their outcome."""
        self._direct.end(self.client)

    def submit(self, method: "Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, T]]", /,
               *args: "P.args", **options: "P.kwargs") -> "Future[T]":
        """Starts a call without waiting for it: `q.submit(AsyncClient.send, "o-1", "pay").result()`. This
        way, one thread can have many calls in progress. Do not change the arguments until the call has ended.
        The callbacks of all futures run one at a time on a separate thread, and may use the client."""
        session = self._direct.session()
        return Submitted(session.start(method(self.client, *args, **options)), session.run_callback)

    def wait(self, call: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine of `self.client` on the event loop, waits for it, and returns its result."""
        try:
            session = self._direct.session()
        except Closed:
            call.close()
            raise
        return session.wait(call)

    def work(self, machine: str, state: str, event: str, handler: Callable[[Job], Any], /, *,
             done: Optional[str] = None, failed: Optional[str] = None, heartbeat: Optional[str] = None,
             concurrency: int = 1, match: Match = None, attributes: Attributes = None,
             actor: Optional[str] = None, wait: Optional[float] = None,
             retry: Optional[Sequence[float]] = None, wait_for_retries: bool = True) -> None:
        """Like AsyncClient.work(), but `handler` is an ordinary function, which runs on other threads. After
        KeyboardInterrupt, or sys.exit() in a signal handler, the worker finishes its jobs and then raises
        that exception. After a second one, it raises it at once, and its jobs lose their leases."""
        # pylint: disable=too-many-locals
        if inspect.iscoroutinefunction(handler):
            raise TypeError("the handler is an async function; use AsyncClient.work()")
        session = self._direct.session()
        session.wait_gracefully(self.client.work(
            machine, state, event, lambda job: handler(Job(job, session)), done=done, failed=failed,
            heartbeat=heartbeat, concurrency=concurrency, match=match, attributes=attributes, actor=actor,
            wait=wait, retry=retry, wait_for_retries=wait_for_retries))

    def consume(self, name: str, handler: Callable[[Event], Any], /, *, wait: Optional[float] = None,
                limit: Optional[int] = None, actor: Optional[str] = None) -> None:
        """Like AsyncClient.consume(), but `handler` is an ordinary function. The handler is called on this
        thread, one event at a time."""
        if inspect.iscoroutinefunction(handler):  # It would never run, but its events would count as done.
            raise TypeError("the handler is an async function; use AsyncClient.consume()")
        BlockingWorker(self._direct.session(), partial(self.client._call, is_limited=False), name, handler,
                       wait=wait, limit=limit, actor=actor,
                       is_closed=lambda: self.client._is_closed).consume()

    create = _blocking(AsyncClient.create)
    send = _blocking(AsyncClient.send)
    amend = _blocking(AsyncClient.amend)
    batch = _blocking(AsyncClient.batch)
    take = _blocking(AsyncClient.take)
    put_machine = _blocking(AsyncClient.put_machine)
    put_resource = _blocking(AsyncClient.put_resource)
    get = _blocking(AsyncClient.get)
    get_many = _blocking(AsyncClient.get_many)
    count = _blocking(AsyncClient.count)
    get_resources = _blocking(AsyncClient.get_resources)
    get_machine = _blocking(AsyncClient.get_machine)
    machines = _blocking(AsyncClient.machines)
    status = _blocking(AsyncClient.status)
    call = _blocking(AsyncClient.call)
    put_consumer = _blocking(AsyncClient.put_consumer)
    get_consumer = _blocking(AsyncClient.get_consumer)
    consumers = _blocking(AsyncClient.consumers)
    retry_events = _blocking(AsyncClient.retry_events)
    skip_events = _blocking(AsyncClient.skip_events)
    reset_consumer = _blocking(AsyncClient.reset_consumer)
    stop_consumer = _blocking(AsyncClient.stop_consumer)
    start_consumer = _blocking(AsyncClient.start_consumer)
    remove_consumer = _blocking(AsyncClient.remove_consumer)
    forget = _blocking(AsyncClient.forget)
    forget_matching = _blocking(AsyncClient.forget_matching)
    put_hold = _blocking(AsyncClient.put_hold)
    release_hold = _blocking(AsyncClient.release_hold)
    retention = _blocking(AsyncClient.retention)
    history = _iterated(AsyncClient.history)
    orders = _iterated(AsyncClient.orders)
    refusals = _iterated(AsyncClient.refusals)
    resources = _iterated(AsyncClient.resources)
    resource_history = _iterated(AsyncClient.resource_history)
    feed = _iterated(AsyncClient.feed)
    failed_events = _iterated(AsyncClient.failed_events)
    forgotten = _iterated(AsyncClient.forgotten)
