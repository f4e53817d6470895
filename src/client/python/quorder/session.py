"""The state of a Client in one process: its poller, and the threads for submit(), wait() and the workers."""

import asyncio
import contextlib
import logging
import queue
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future
from functools import partial
from typing import Any

from . import clock, greenlets
from .client import complete_future
from .core import Call, Done
from .errors import Closed, QuorderError
from .poller import Poller, Waiter
from .work import QueueWorker


_log = logging.getLogger("quorder")


class Session:
    """The first coroutine starts three threads. One runs the event loop, one waits in the poller on behalf of
    the loop's calls, and one runs the callbacks of futures."""

    def __init__(self, poller: Poller) -> None:
        self.poller = poller
        self.is_shared = False  # A thread other than the main thread has made a call.
        self.lock = threading.RLock()
        self.closed = threading.Event()  # Set under the lock, so no call starts after the loop has ended.
        self.loop: asyncio.AbstractEventLoop | None = None
        self.threads: list[threading.Thread] = []  # The loop's thread is the first.
        self.submitted = self.started = 0  # Numbers of coroutines. `started` is a lower bound.
        # Work for the two other threads. None ends a thread.
        self.waits: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        self.callbacks: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        # Only the event loop uses the following fields.
        self.awaited: set[asyncio.Future[Any]] = set()  # Results that workers await from their handlers.
        self.workers: set[QueueWorker] = set()
        self.pending = 0  # Calls in progress.
        self.idle = Waiter()  # Done when `pending` has returned to 0.

    def must_hand_off(self) -> bool:
        """The main thread must not poll for others, because its signal handlers may wait for them."""
        poller = self.poller
        if threading.get_ident() != poller.main_thread:
            self.is_shared = True
            return False
        if not (self.is_shared or self.loop) or poller.has_greenlets or poller.is_reentered():
            return False
        # No thread can start while the interpreter exits.
        return threading.active_count() > 1 and threading.main_thread().is_alive()

    def ensure_loop(self) -> asyncio.AbstractEventLoop:
        with self.lock:
            if self.closed.is_set():
                raise Closed("The client is closed.")
            if self.loop is None:
                loop = asyncio.new_event_loop()
                setattr(loop, "time", clock.now)  # Another thread may freeze the usual clock at any moment.
                self.threads = [threading.Thread(target=run, name=name, daemon=True) for name, run in (
                    ("quorder", partial(self.run_loop, loop)),
                    ("quorder-poller", partial(self.work, self.waits)),
                    ("quorder-callbacks", partial(self.work, self.callbacks)))]
                for thread in self.threads:
                    thread.start()
                self.loop = loop
            return self.loop

    def run_loop(self, loop: asyncio.AbstractEventLoop) -> None:
        with greenlets.confined(loop):
            loop.run_forever()
            loop.close()
            self.waits.put(None)
            self.callbacks.put(None)

    @staticmethod
    def work(tasks: queue.SimpleQueue[Callable[[], object] | None]) -> None:
        for task in iter(tasks.get, None):
            try:
                task()
            except BaseException:  # pylint: disable=broad-exception-caught
                _log.exception("A callback of submit() has failed.")

    def start[T](self, call: Coroutine[Any, Any, T]) -> Future[T]:
        with self.lock:
            if self.closed.is_set():
                call.close()
            future = asyncio.run_coroutine_threadsafe(call, self.ensure_loop())
            self.submitted += 1
            return future

    def wait[T](self, call: Coroutine[Any, Any, T]) -> T:
        self.check_thread()
        future = self.start(call)
        try:
            return future.result()
        finally:
            future.cancel()  # Has an effect only if this thread was interrupted.
            del future  # Avoids a reference cycle: the future has the error, whose traceback has this frame.

    def wait_gracefully(self, call: Coroutine[Any, Any, None]) -> None:
        """Like wait(), but after an interruption, cancels the call and waits for its end. A second
        interruption cancels it again, and does not wait."""
        tasks: list[asyncio.Task[Any]] = []

        async def run() -> BaseException | None:
            tasks.extend(filter(None, [asyncio.current_task()]))
            try:
                await call
            except BaseException as raised:  # pylint: disable=broad-exception-caught
                return raised  # Here, SystemExit would end the event loop.
            return None

        async def cancel() -> None:
            tasks[0].cancel()

        self.check_thread()
        future = self.start(run())
        try:
            error = future.result()
        except BaseException:
            try:
                with contextlib.suppress(Closed):
                    self.start(cancel())
                future.result()
            finally:
                future.cancel()
            raise
        if error is not None:
            raise error

    def wait_for_starts(self) -> None:
        """Keeps a blocking call from overtaking a call that was submitted before it."""
        self.check_thread()
        submitted = self.submitted
        if self.started < submitted:
            with self.lock:
                loop = self.ensure_loop()
                barrier = asyncio.run_coroutine_threadsafe(asyncio.sleep(0), loop)
            barrier.result()
            self.started = submitted

    def is_on_loop(self) -> bool:
        return bool(self.threads) and threading.current_thread() is self.threads[0]

    def check_thread(self) -> None:
        if self.is_on_loop():
            raise RuntimeError("a blocking call on the client's own thread, for example in a log handler, "
                               "would deadlock; use submit()")

    def run_callback(self, callback: Callable[[Any], object], future: Future[Any]) -> None:
        if self.is_on_loop():
            self.callbacks.put(partial(callback, future))
        else:
            callback(future)

    async def call(self, prepare: Callable[[Done], Call], is_limited: bool) -> Any:
        """Makes a call on the event loop."""
        if self.loop is None:
            self.ensure_loop()
        future = asyncio.get_running_loop().create_future()
        if self.poller.is_stuck():
            waiter = Waiter()
            call = prepare(waiter.finish)
            self.poller.run_apart(call, waiter)
            assert call.outcome
            complete_future(future, *call.outcome)
            return await future
        call = prepare(partial(self.complete, future))
        self.poller.post(self.poller.begin, call, is_limited)
        self.pending += 1
        if self.pending == 1:
            self.idle = Waiter()
            self.waits.put(partial(self.poller.wait, self.idle))
        try:
            return await future
        finally:
            if call.outcome is None:
                self.poller.post(self.poller.core.abandon, call)
            self.pending -= 1
            if self.pending == 0:
                self.poller.post(self.idle.finish)
            del future, call  # Breaks a reference cycle through the error's traceback.

    @staticmethod
    def complete(future: asyncio.Future[Any], result: Any, error: QuorderError | None) -> None:
        with contextlib.suppress(RuntimeError):  # The call was cancelled, and the loop has been closed.
            future.get_loop().call_soon_threadsafe(complete_future, future, result, error)

    def close(self) -> None:
        with self.lock:
            if self.closed.is_set():
                return
            self.closed.set()
        self.poller.close()
        if self.loop:
            ending = asyncio.run_coroutine_threadsafe(self.end_tasks(), self.loop)
            ending.add_done_callback(partial(self.stop_loop, self.loop))
        for thread in self.threads if not self.poller.is_reentered() else ():
            if thread is not threading.current_thread():
                thread.join()

    def close_workers(self) -> None:
        for worker in self.workers:
            worker.close()

    async def end_tasks(self) -> None:
        self.close_workers()
        for result in self.awaited:
            result.cancel()  # A handler that has called close() cannot return until close() does.
        others = asyncio.all_tasks() - {asyncio.current_task()}
        await asyncio.gather(*others, return_exceptions=True)

    @staticmethod
    def stop_loop(loop: asyncio.AbstractEventLoop, _: object) -> None:
        loop.call_soon_threadsafe(loop.stop)
