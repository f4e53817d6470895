"""Confines an event loop to its greenlet. Under gevent, all "threads" share one thread of the system, so each
would see the loop as running. Django would then reject its queries, and no second loop could start."""

import asyncio
import contextlib
import os
import select
import sys
from asyncio.events import _set_running_loop
from collections.abc import Iterator
from typing import Any

_loops: dict[Any, asyncio.AbstractEventLoop] = {}  # By greenlet.
_inherited: set[Any] = set()


def is_patched() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return bool(monkey and monkey.is_module_patched("threading"))


def let_others_run() -> None:
    """Greenlets are not preempted, so a long computation must call this, or the event loop stalls."""
    if is_patched():
        sys.modules["gevent"].sleep(0)


def poll_class() -> Any:
    """Returns select.poll, or None. It may switch greenlets only if the locks of `threading` do so too."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and not is_patched() and monkey.is_object_patched("select", "poll"):
        return monkey.get_original("select", "poll")
    return getattr(select, "poll", None)


class _Tracer:
    """Called at each switch between greenlets."""

    def __init__(self, previous: Any) -> None:
        self.previous = previous

    def __call__(self, event: str, greenlets: tuple[Any, Any]) -> None:
        origin, target = greenlets
        if origin in _loops or target in _loops:
            _set_running_loop(_loops.get(target))
        if self.previous:
            self.previous(event, greenlets)


def _end_inherited() -> None:
    """Unlike a thread, a greenlet survives a fork. It would repeat the parent's calls in the child."""
    for greenlet in _loops.keys() - _inherited:
        _inherited.add(greenlet)
        sys.modules["gevent"].kill(greenlet)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_end_inherited)


@contextlib.contextmanager
def confined(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    if not is_patched():
        yield
        return
    module = sys.modules["greenlet"]
    if not isinstance(module.gettrace(), _Tracer):
        module.settrace(_Tracer(module.gettrace()))
    current = module.getcurrent()
    _loops[current] = loop
    try:
        yield
    except module.GreenletExit:
        if current in _inherited:  # Never ends, because `threading` has forgotten it and would complain.
            sys.modules["gevent"].get_hub().switch()
    finally:
        del _loops[current]
        _set_running_loop(None)
