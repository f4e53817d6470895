"""Keeps the callbacks of Client.submit() and the handlers of Client.consume() off the event loop."""

import asyncio
import contextlib
import queue
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from functools import partial
from typing import Any

from .consume import is_shutdown
from .records import Event


class Submitted[T](Future[T]):
    """The future of Client.submit(). An ordinary one would run its callbacks on the event loop."""

    def __init__(self, call: Future[T], run_callback: Callable[..., None]) -> None:
        super().__init__()
        self._call: Future[T] | None = call
        self._run_callback = run_callback
        call.add_done_callback(self._complete)

    def _complete(self, call: Future[T]) -> None:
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

    def add_done_callback(self, fn: Callable[[Future[T]], object]) -> None:
        super().add_done_callback(partial(self._run_callback, fn))


class Handoff:
    """Runs the handler of Client.consume() on the thread that called it, so that the handler may block and
    use the client. Meanwhile the event loop renews this worker's lease on the events, so that no other worker
    gets them."""

    def __init__(self, handler: Callable[[Event], Any], awaited: set[asyncio.Future[Any]]) -> None:
        self._handler = handler
        self._awaited = awaited
        # Each item is an event and the future for its result. None means that consume() has ended.
        self._events: queue.SimpleQueue[tuple[Event, asyncio.Future[Any]] | None] = queue.SimpleQueue()
        self.fatal: BaseException | None = None  # The handler's last error that is no Exception.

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
            error: BaseException | None = None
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
    def _complete(future: asyncio.Future[Any], result: Any, error: BaseException | None) -> None:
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
