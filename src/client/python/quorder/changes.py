"""Lets tasks wait for a condition, with time limits that also work while Python's clock is frozen."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from . import clock
from .core import FOREVER


class Changes:
    """Code that changes the value of a condition must call notify(). For one event loop."""

    def __init__(self) -> None:
        self.waiters: set[asyncio.Event] = set()

    def notify(self, _: object = None) -> None:
        for waiter in self.waiters:
            waiter.set()

    async def wait_for(self, condition: Callable[[], object], until: float = FOREVER) -> bool:
        """Returns True when the condition holds, or False at the time `until` of clock.now()."""
        while not condition():
            if clock.now() >= until:
                return False
            waiter = asyncio.Event()
            timer = clock.call_later(until - clock.now(), waiter.set) if until < FOREVER else None
            self.waiters.add(waiter)
            try:
                await waiter.wait()
            finally:
                self.waiters.remove(waiter)
                if timer:
                    timer.cancel()
        return True

    async def run_unless[T](self, condition: Callable[[], object], call: Coroutine[Any, Any, T],
                            until: float = FOREVER) -> T | None:
        """Returns the result of `call`. If the condition or the time `until` comes first, cancels the call
        and returns None."""
        task = asyncio.create_task(call)
        task.add_done_callback(self.notify)
        try:
            await self.wait_for(lambda: task.done() or condition(), until)
            return task.result() if task.done() else None
        finally:
            if not task.cancel() and not task.cancelled():
                task.exception()  # Keeps asyncio from logging an error that a cancellation has hidden.
