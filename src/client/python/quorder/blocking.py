"""The client for programs without asyncio: the methods of AsyncClient, but each waits for its answer."""

import asyncio
import contextlib
import inspect
import logging
import os
import queue
import threading
from concurrent.futures import Future
from functools import partial, wraps
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Generic, Iterator, Optional, Set, Tuple, TypeVar

from . import clock
from .client import DEFAULT_ENDPOINTS, AsyncClient, Endpoints
from .consume import is_shutdown
from .errors import Closed
from .pages import Pages
from .records import Event

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec

    P = ParamSpec("P")

T = TypeVar("T")

_log = logging.getLogger("quorder")


def _blocking(method: "Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, T]]",
              ) -> "Callable[Concatenate[Client, P], T]":
    """Turns a method of AsyncClient into one that waits for the answer."""
    @wraps(method)
    def call(self: "Client", /, *args: "P.args", **options: "P.kwargs") -> T:
        return self.wait(method(self.client, *args, **options))
    return call


def _iterated(method: "Callable[Concatenate[AsyncClient, P], Pages[T]]",
              ) -> "Callable[Concatenate[Client, P], Items[T]]":
    """Turns a method of AsyncClient into one that returns an ordinary iterator."""
    @wraps(method)
    def call(self: "Client", /, *args: "P.args", **options: "P.kwargs") -> "Items[T]":
        return Items(self, method(self.client, *args, **options))
    return call


class Items(Iterator[T], Generic[T]):
    """Iterates over the items of all pages. For one thread at a time."""

    def __init__(self, client: "Client", pages: Pages[T]) -> None:
        self._client = client
        self._pages = pages

    @property
    def complete(self) -> bool:
        """False if items may be missing, because an index is still being built or a history ends early."""
        return self._pages.complete

    def __next__(self) -> T:
        if not self._pages.items:
            self._client.wait(self._pages.fill())
        if not self._pages.items:
            raise StopIteration
        return self._pages.items.popleft()


class Submitted(Future[T]):
    """The future of Client.submit(). An ordinary one would run its callbacks on the event loop."""

    def __init__(self, call: "Future[T]", run_callback: Callable[..., None]) -> None:
        super().__init__()
        self._call: "Optional[Future[T]]" = call
        self._run_callback = run_callback
        call.add_done_callback(self._complete)

    def _complete(self, call: "Future[T]") -> None:
        self._call = None  # Breaks a reference cycle.
        if call.cancelled():
            super().cancel()
            self.set_running_or_notify_cancel()
        elif call.exception() is not None:
            self.set_exception(call.exception())
        else:
            self.set_result(call.result())

    def cancel(self) -> bool:
        call = self._call
        return call.cancel() if call else self.cancelled()

    def add_done_callback(self, fn: "Callable[[Future[T]], object]") -> None:
        super().add_done_callback(partial(self._run_callback, fn))


class Handoff:
    """Runs the handler of Client.consume() on the thread that called it, so that the handler may block and
    use the client. Meanwhile the event loop renews this worker's lease on the events, so that no other worker
    gets them."""

    def __init__(self, handler: Callable[[Event], Any], awaited: "Set[asyncio.Future[Any]]") -> None:
        self._handler = handler
        self._awaited = awaited
        # Each item is an event and the future for its result. None means that consume() has ended.
        self._events: "queue.SimpleQueue[Optional[Tuple[Event, asyncio.Future[Any]]]]" = queue.SimpleQueue()
        self.fatal: Optional[BaseException] = None  # The handler's last error that is no Exception.

    async def handle(self, event: Event) -> Any:
        """Called on the event loop: passes an event to run(), and waits for the result of the handler."""
        future = asyncio.get_running_loop().create_future()
        self._awaited.add(future)
        future.add_done_callback(self._awaited.discard)
        self._events.put((event, future))
        return await future

    async def consume(self, consuming: Coroutine[Any, Any, None]) -> None:
        """Awaits `consuming`, and then makes run() return."""
        try:
            await consuming
        except BaseException as error:  # pylint: disable=broad-exception-caught
            if self.fatal is None or isinstance(error, Exception):
                raise  # Otherwise Client.consume() raises it; here, SystemExit would end the event loop.
        finally:
            self._events.put(None)

    def run(self) -> None:
        """Calls the handler for each event that handle() passes in, until consume() has ended."""
        for event, future in iter(self._events.get, None):
            result = None
            error: Optional[BaseException] = None
            try:
                result = self._handler(event)
            except Exception as raised:  # pylint: disable=broad-exception-caught
                error = raised
            except BaseException as raised:  # pylint: disable=broad-exception-caught
                if is_shutdown(raised):
                    raise
                error = self.fatal = raised
            with contextlib.suppress(RuntimeError):  # The client and its event loop have been closed.
                future.get_loop().call_soon_threadsafe(self._complete, future, result, error)
            del event, future, error  # Avoids a reference cycle: the error's traceback refers to this frame.

    @staticmethod
    def _complete(future: "asyncio.Future[Any]", result: Any, error: Optional[BaseException]) -> None:
        if future.done():
            return  # Cancelled.
        if isinstance(error, StopIteration):  # A future does not accept this exception.
            error = RuntimeError("the handler raised StopIteration")
        if error is not None:
            future.set_exception(error)
        else:
            future.set_result(result)

    def drain(self) -> None:
        """Waits for the end of consume() after it was cancelled."""
        while self._events.get():
            pass


class Client:
    """AsyncClient for programs without asyncio, with the same options.

    Any thread may use it. It runs an event loop on a separate thread, and does not work in the child
    process after os.fork().
    """

    def __init__(self, endpoints: Endpoints = DEFAULT_ENDPOINTS, **options: Any) -> None:
        self.client = AsyncClient(endpoints, **options)
        self._process = os.getpid()
        self._lock = threading.Lock()
        self._is_closed = False  # Guarded by the lock, so that no call starts after the loop has ended.
        # The results that workers await from their handlers. Only the event loop uses this set.
        self._awaited: "Set[asyncio.Future[Any]]" = set()
        self._loop = asyncio.new_event_loop()
        setattr(self._loop, "time", clock.now)  # Another thread may freeze the usual clock at any moment.
        self._thread = threading.Thread(target=self._loop.run_forever, name="quorder", daemon=True)
        self._thread.start()
        # The callbacks of submit()'s futures that are due. None ends their thread.
        self._callbacks: "queue.SimpleQueue[Optional[Callable[[], object]]]" = queue.SimpleQueue()
        self._callback_thread = threading.Thread(target=self._run_callbacks, name="quorder-callbacks",
                                                 daemon=True)
        self._callback_thread.start()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes all connections. Calls in progress end with an error that shows their outcome."""
        if self._is_forked():
            return
        self._check_thread()
        with self._lock:
            if self._is_closed:
                return
            self._is_closed = True
        asyncio.run_coroutine_threadsafe(self._end(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()
        self._callbacks.put(None)
        if threading.current_thread() is not self._callback_thread:
            self._callback_thread.join()

    async def _end(self) -> None:
        await self.client.close()
        for result in self._awaited:
            result.cancel()  # A handler that has called close() cannot return until close() does.
        others = asyncio.all_tasks() - {asyncio.current_task()}
        await asyncio.gather(*others, return_exceptions=True)

    def submit(self, method: "Callable[Concatenate[AsyncClient, P], Coroutine[Any, Any, T]]", /,
               *args: "P.args", **options: "P.kwargs") -> "Future[T]":
        """Starts a call without waiting for it: `q.submit(AsyncClient.send, "o-1", "pay").result()`. This
        way, one thread can have many calls in progress. Do not change the arguments until the call has ended.
        The callbacks of all futures run one at a time on a separate thread, and may use the client."""
        return Submitted(self._start(method(self.client, *args, **options)), self._run_callback)

    def _run_callback(self, callback: Callable[[Any], object], future: "Future[Any]") -> None:
        if threading.current_thread() is self._thread:
            self._callbacks.put(partial(callback, future))
        else:
            callback(future)

    def _run_callbacks(self) -> None:
        for callback in iter(self._callbacks.get, None):
            try:
                callback()
            except BaseException:  # pylint: disable=broad-exception-caught
                _log.exception("A callback of submit() has failed.")

    def _check_thread(self) -> None:
        if threading.current_thread() is self._thread:
            raise RuntimeError("a blocking call on the client's own thread, for example in a log handler, "
                               "would never end; use submit()")

    def _is_forked(self) -> bool:
        """Whether the client was created in a parent process, before os.fork(). The client is unusable in
        the child: the event loop's thread does not exist, and the lock may stay locked forever."""
        return os.getpid() != self._process

    def _start(self, call: Coroutine[Any, Any, T]) -> "Future[T]":
        if self._is_forked():
            call.close()
            raise Closed("The client was created before os.fork(); create a new one in this process.")
        with self._lock:
            if not self._is_closed:
                return asyncio.run_coroutine_threadsafe(call, self._loop)
        call.close()
        raise Closed("The client is closed.")

    def wait(self, call: Coroutine[Any, Any, T]) -> T:
        """Runs a coroutine of `self.client` on the event loop, waits for it, and returns its result."""
        self._check_thread()
        future = self._start(call)
        try:
            return future.result()
        finally:
            future.cancel()  # Has an effect only if this thread was interrupted.
            del future  # Avoids a reference cycle: the future has the error, whose traceback has this frame.

    def consume(self, name: str, handler: Callable[[Event], Any], /, *, wait: Optional[float] = None,
                limit: Optional[int] = None, actor: Optional[str] = None) -> None:
        """Like AsyncClient.consume(), but `handler` is an ordinary function. The handler is called on this
        thread, one event at a time."""
        if inspect.iscoroutinefunction(handler):  # It would never run, but its events would count as done.
            raise TypeError("the handler is an async function; use AsyncClient.consume()")
        handoff = Handoff(handler, self._awaited)
        consuming = self.client.consume(name, handoff.handle, wait=wait, limit=limit, actor=actor,
                                        max_concurrency=1)
        future = self._start(handoff.consume(consuming))
        try:
            handoff.run()
            future.result()
        except BaseException:
            if future.cancel():  # The program was interrupted. Cancelling releases the unhandled events.
                handoff.drain()
            raise
        if handoff.fatal is not None:
            raise handoff.fatal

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
