"""Real time, even while a test has frozen Python's clock, as freezegun does. Nodes count the timeout of a
request in real time, so the client must do the same."""

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable
from functools import partial
from types import BuiltinFunctionType

type Timer = asyncio.TimerHandle | threading.Timer

# freezegun replaces time.monotonic in all modules, but neither clock_gettime nor the function in a partial.
now: Callable[[], float] = (partial(time.clock_gettime, time.CLOCK_MONOTONIC)
                            if hasattr(time, "clock_gettime") else partial(time.monotonic))


def is_frozen() -> bool:
    """Whether the clock of event loops has been replaced, so that their timers may never fire."""
    return not isinstance(time.monotonic, BuiltinFunctionType)


def call_later(delay: float, callback: Callable[[], object]) -> Timer:
    """Calls `callback` on the running event loop after `delay` seconds. It may still be called just after the
    timer was cancelled."""
    loop = asyncio.get_running_loop()
    if not is_frozen():
        return loop.call_later(delay, callback)

    def fire() -> None:
        with contextlib.suppress(RuntimeError):  # The event loop has been closed.
            loop.call_soon_threadsafe(callback)

    timer = threading.Timer(delay, fire)
    timer.daemon = True
    timer.start()
    return timer


async def sleep(delay: float) -> None:
    elapsed = asyncio.Event()
    timer = call_later(delay, elapsed.set)
    try:
        await elapsed.wait()
    finally:
        timer.cancel()
