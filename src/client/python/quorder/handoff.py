"""Keeps the callbacks of Client.submit() and the handlers of Client.consume() off the event loop."""

import asyncio
import contextlib
import queue
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import Any

from . import greenlets
from .client import complete_future
from .consume import Schedule, Worker, operations_of
from .pages import Ask
from .records import Event
from .session import Session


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


class BlockingWorker(Worker):
    """Runs the handler of Client.consume() on the thread that called it, so that the handler may block and
    use the client. Meanwhile the event loop renews the lease. The thread gets a whole lease at a time,
    because switching threads costs more than the rest of an event's processing."""

    def __init__(self, session: Session, ask: Ask, name: str, handler: Callable[[Event], Any],
                 **options: Any) -> None:
        super().__init__(ask, name, handler, max_concurrency=1, **options)
        self._session = session
        # Each item is a lease's events, and the future that handle() awaits. None means that run() has ended.
        self._leases: queue.SimpleQueue[tuple[Schedule, asyncio.Future[None]] | None] = queue.SimpleQueue()

    # -- The event loop calls the following methods ------------------------------------------------

    async def run(self) -> None:
        try:
            await super().run()
        except BaseException as error:  # pylint: disable=broad-exception-caught
            if self.fatal is None or isinstance(error, Exception):
                raise  # Otherwise consume() raises it; here, SystemExit would end the event loop.
        finally:
            self._leases.put(None)

    async def handle(self, schedule: Schedule) -> None:
        handled = asyncio.get_running_loop().create_future()
        self._session.awaited.add(handled)
        handled.add_done_callback(self._session.awaited.discard)
        self._leases.put((schedule, handled))
        await handled

    # -- The caller's thread calls the following methods -------------------------------------------

    def consume(self) -> None:
        """Starts run() on the event loop, and handles its leases until it has ended."""
        running = self._session.start(self.run())
        try:
            for schedule, handled in iter(self._leases.get, None):
                self._handle_here(schedule, handled)
                with contextlib.suppress(RuntimeError):  # The client and its event loop have been closed.
                    handled.get_loop().call_soon_threadsafe(complete_future, handled, None, None)
            running.result()
        except BaseException:
            if running.cancel():  # The program was interrupted. Cancelling releases the unhandled events.
                while self._leases.get():
                    pass
            raise
        if self.fatal is not None:
            raise self.fatal

    def _has_lost_lease(self, handled: asyncio.Future[None]) -> bool:
        """In a forked child, the lease still belongs to the parent, which handles the remaining events."""
        return handled.cancelled() or self.is_closed() or self._session.poller.is_inherited

    def _handle_here(self, schedule: Schedule, handled: asyncio.Future[None]) -> None:
        while not self._has_lost_lease(handled) and (step := schedule.begin()):
            try:
                step.operations = operations_of(self.handler(step.event))
            except StopIteration:  # Python also converts this error of an async handler.
                self.record_failure(schedule, step, RuntimeError("the handler raised StopIteration"))
            except BaseException as error:  # pylint: disable=broad-exception-caught
                if not self.record_failure(schedule, step, error):
                    raise
            schedule.finish(step)
            greenlets.let_others_run()
