"""The driver for threads: the callers themselves run core.py, in the leader/followers pattern.

One waiting thread, the owner, polls the sockets and runs the core for all. Other threads put their calls into
its inbox and sleep. When the owner's own call has ended, it wakes a successor. So a single caller never
switches threads, and the requests of many callers share system calls. Without a caller, nothing runs.

A signal handler can run at any point on the main thread. If it raises an exception within the core, the core
recovers. If it makes a call, that call gets temporary connections. If it blocks while its thread polls in
serve(), another thread takes over.
"""

import contextlib
import os
import select
import socket
import threading
from collections import deque
from collections.abc import Callable, Sequence
from typing import Any

from . import clock, greenlets, sockets
from .core import Call, Core
from .errors import Closed, LocalOverloaded, QuorderError, UnknownOutcome
from .sockets import Settings
from .stream import Stream
from .wire import MSGID_MAX, sole_success

# All times are in seconds.
UNWATCHED = 0.001  # After this time without polling, the sockets are read before a request is sent.
POLL_MOST = 0.5  # The longest wait of the owner.
STALLED = 1.0  # An owner that has not run the core for this time is replaced.
ALONE_MS = 10  # The longest wait of run_alone(), in milliseconds. Another caller ends it early.
READS_MAX = 64  # From one socket in catch_up().

_IN, _OUT = getattr(select, "POLLIN", 1), getattr(select, "POLLOUT", 4)

Events = Sequence[tuple[int, int]]


class _Select:
    """Replaces select.poll(), which Windows does not have."""

    def __init__(self) -> None:
        self.masks: dict[int, int] = {}
        self.register = self.masks.__setitem__

    def poll(self, timeout_ms: float) -> Events:
        if not self.masks:  # The client is closing.
            return ()
        full = [number for number, mask in self.masks.items() if mask & _OUT]
        readable, writable, _ = select.select(list(self.masks), full, [], timeout_ms / 1000)
        return [(number, 0) for number in {*readable, *writable}]


class Waiter:
    """An event for which one thread waits in Poller.wait()."""

    is_done = False
    bell: Any | None = None  # A lock whose release wakes the thread. A single caller needs none.

    def finish(self, _result: Any = None, _error: QuorderError | None = None) -> None:
        self.is_done = True
        if self.bell is not None:
            self.wake()

    def wake(self) -> None:
        try:
            if self.bell is not None:
                self.bell.release()
        except RuntimeError:
            pass  # Already woken.

    def sleep(self) -> None:
        """The first call returns at once, so that the caller notices events from before the bell existed."""
        if self.bell is None:
            self.bell = threading.Lock()
        self.bell.acquire(True, STALLED)  # pylint: disable=consider-using-with


class Poller:
    """The connections of a Client in one process."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.process = os.getpid()
        self.has_greenlets = greenlets.is_patched()
        self.is_inherited = False  # This is the copy in a forked child.
        self.main_thread = threading.main_thread().ident
        self.apart: set[int] = set()  # The threads in run_apart().
        # Any thread may change these three, with atomic operations.
        self.inbox: deque[tuple[Callable[..., None], tuple[Any, ...]]] = deque()
        self.waiters: dict[int, Waiter] = {}  # By thread.
        self.is_polling = False  # The owner reads the inbox only after a byte on `pipe`.
        self.pipe: list[socket.socket] = []
        self.pipe_lock = threading.RLock()  # Keeps the pipe open during a write.
        self.lock = threading.Lock()  # Guards the following fields. It is free while serve() polls.
        self.core = Core(settings.addresses, lambda node: Stream(self, node), settings.name,
                         settings.connect_timeout, settings.cluster, settings.security.reread_token)
        self.owner: Waiter | None = None
        self.streams: set[Stream] = set()
        self.buffer = memoryview(bytearray(sockets.READ_BYTES))
        self.by_number: dict[int, Stream] = {}
        self.watched: Any = None  # A poll object for the streams. None after a change.
        self.watching_thread = 0  # Threads cannot share a poll object.
        self.is_closed = False

    def sibling(self) -> Poller:
        """Returns a poller without connections that knows this one's cluster, epoch and writes in doubt."""
        known, settings = self.core.cluster_id, self.settings
        other = Poller(settings._replace(cluster=known.value) if known.is_settled else settings)
        other.core.epoch = self.core.epoch
        other.core.late, other.core.late_dropped = self.core.late.copy(), self.core.late_dropped
        return other

    # -- Any thread --------------------------------------------------------------------------------

    def is_reentered(self) -> bool:
        """Whether a handler of a signal or of the log has interrupted this thread in wait()."""
        return threading.get_ident() in self.waiters

    def is_stuck(self) -> bool:
        """Whether a signal handler blocks the main thread, in a call from before the client was shared."""
        if self.main_thread not in self.waiters:
            return False
        if is_free := self.lock.acquire(timeout=STALLED):  # pylint: disable=consider-using-with
            self.lock.release()
        return not is_free

    def run(self, call: Call, is_limited: bool, waiter: Waiter) -> None:
        """Returns when the call has its outcome."""
        if self.waiters and (self.is_reentered() or self.is_stuck()):
            self.run_apart(call, waiter)
            return
        try:
            if not self.waiters and not self.has_greenlets and self.run_alone(call, waiter):
                return
            self.post(self.begin, call, is_limited)
            self.wait(waiter)
        except BaseException:
            self.post(self.core.abandon, call)
            self.drain()
            raise
        if call.outcome is None:
            call.outcome = None, UnknownOutcome("The call began before os.fork(); the parent completes it.")

    def run_alone(self, call: Call, waiter: Waiter) -> bool:
        """A shortcut for the usual call, which is alone and soon succeeds: it skips the core's bookkeeping.
        Returns False if the call must continue in the core."""
        thread, core = threading.get_ident(), self.core
        self.waiters[thread] = waiter
        with self.lock:
            now = clock.now()
            if self.owner or self.inbox or not self.watched or self.watching_thread != thread:
                return False
            if now - core.now > UNWATCHED and (now >= core.nodes_due or not self.is_quiet()):
                return False
            core.now = now
            data = core.first_copy(call)
            if data is None:
                return False
            try:
                self.exchange(call, data)
            except BaseException:
                core.now, call.copy_time = clock.now(), call.copy_timeout
                core.put_in_doubt(call)
                core.remember_late(call)
                self.recover()
                raise
        if call.outcome is None:
            return False
        self.leave(thread)
        return True

    def exchange(self, call: Call, data: bytes) -> None:
        node: Any = self.core.leader
        watched, stream, answer = self.watched, node.link, b""
        self.is_polling = True
        stream.write(data)
        if not stream.is_full and not self.inbox and len(watched.poll(ALONE_MS)) == 1:
            answer = stream.receive()
        self.is_polling = False
        result = sole_success(answer, node.next_msgid)
        if result is not None:
            call.outcome = result, None
            node.next_msgid = node.next_msgid % MSGID_MAX + 1
            return
        self.core.adopt(call)
        if answer:
            self.core.now = clock.now()
            self.core.received(node, answer)

    def run_apart(self, call: Call, waiter: Waiter) -> None:
        thread = threading.get_ident()
        if thread in self.apart:
            raise RuntimeError("a log handler would call the client recursively; use submit()")
        other = self.sibling()
        try:
            self.apart.add(thread)
            other.run(call, False, waiter)
        finally:
            self.apart.discard(thread)
            other.close()
            self.post(self.core.remember_late, call)

    def post(self, action: Callable[..., None], *args: Any) -> None:
        """Lets the present or next owner call `action`. After an interruption, it may be called twice."""
        self.inbox.append((action, args))
        if self.is_polling:
            self.is_polling = False
            with self.pipe_lock:
                if self.pipe and self.process == os.getpid():
                    with contextlib.suppress(BlockingIOError):
                        self.pipe[1].send(b"\0")

    def drain(self) -> None:
        """Waits until the posted actions have run."""
        waiter = Waiter()
        self.post(waiter.finish)
        self.wait(waiter)

    def close(self) -> None:
        self.post(self.shut_down)
        if not self.is_reentered():
            self.drain()

    def wait(self, waiter: Waiter) -> None:
        """Polls or sleeps until the waiter is done. Also returns in a greenlet that a fork has copied."""
        thread = threading.get_ident()
        try:
            self.waiters[thread] = waiter
            while not waiter.is_done and not self.is_inherited:
                if self.owner is None or clock.now() > self.core.now + STALLED:
                    self.serve(waiter, thread)
                else:
                    waiter.sleep()
            self.leave(thread)
        except BaseException:
            if self.owner is waiter:
                self.owner = None
            self.leave(thread)
            raise

    def leave(self, thread: int) -> None:
        self.waiters.pop(thread, None)
        if self.waiters and self.owner is None:
            # The latest caller will probably wait longest, which saves changes of the owner.
            for waiter in reversed(self.waiters.copy().values()):
                if not waiter.is_done:
                    waiter.wake()
                    break

    # -- The owner ---------------------------------------------------------------------------------

    def serve(self, waiter: Waiter, thread: int) -> None:
        """Runs the core until the waiter is done, unless another thread is or becomes the owner."""
        events: Events = ()
        while True:
            with self.lock:
                now = clock.now()
                if self.owner is not None and self.owner is not waiter and now <= self.core.now + STALLED:
                    return
                try:
                    self.owner, self.is_polling = waiter, False
                    timeout = self.step(events, now) - now
                    if waiter.is_done:
                        if not self.core.calls:
                            self.core.pause()
                        self.owner = None
                        return
                    if self.watched is None or self.watching_thread != thread:
                        self.watch(thread)
                except BaseException:
                    self.recover()
                    raise
                watched, self.is_polling = self.watched, True
            if self.inbox:
                timeout = 0.0
            events = watched.poll(1000.0 * (timeout if timeout < POLL_MOST else POLL_MOST))
            if self.is_inherited:
                return

    def step(self, events: Events, now: float) -> float:
        """Handles the events and the inbox. Returns the time of the next step."""
        core, inbox = self.core, self.inbox
        before, core.now = core.now, now
        if now - before > (STALLED if events else UNWATCHED):
            self.catch_up()
            events = ()
        for number, _ in events:
            if stream := self.by_number.get(number):
                stream.read()
                if stream.unsent:
                    stream.write(stream.unsent)
            elif self.pipe:
                try:
                    self.pipe[0].recv(256)
                except BlockingIOError:
                    pass
        while inbox:
            action, args = inbox[0]
            action(*args)
            inbox.popleft()
        if self.is_closed:
            return now + UNWATCHED
        return core.turn() if core.calls or now >= core.nodes_due else core.nodes_due

    def is_quiet(self) -> bool:
        """True if nothing has arrived. The poll() of gevent cannot check this without waiting."""
        can_poll = self.watched and self.watching_thread == threading.get_ident() and not self.has_greenlets
        return bool(can_poll and not self.watched.poll(0))

    def catch_up(self) -> None:
        """Reads all that has arrived, above all the end of a connection: a write to it would be in doubt."""
        self.inbox.appendleft((self.core.resume, ()))  # Runs after the losses that the reads report.
        for stream in () if self.is_quiet() else list(self.streams):
            reads = 1
            while stream.read() and reads < READS_MAX:
                reads += 1

    def watch(self, thread: int) -> None:
        if not self.pipe and not self.is_closed:
            pipe = socket.socketpair()
            for end in pipe:
                sockets.opened.add(end)
                end.setblocking(False)
            self.pipe = list(pipe)
        watched = (greenlets.poll_class() or _Select)()
        self.by_number = {one.end.fileno(): one for one in self.streams if one.end}
        for number, stream in self.by_number.items():
            watched.register(number, _IN | _OUT if stream.is_full else _IN)
        if self.pipe:
            watched.register(self.pipe[0].fileno(), _IN)
        self.watched, self.watching_thread = watched, thread

    def begin(self, call: Call, is_limited: bool) -> None:
        if call in self.core.calls:
            return
        try:
            if call.outcome is None:
                if self.is_closed:
                    raise Closed("The client is closed.")
                self.core.begin(call, is_limited)
                return
        except (Closed, LocalOverloaded) as error:
            call.outcome = None, error.with_traceback(None)
        assert call.outcome
        call.done(*call.outcome)

    def recover(self) -> None:
        for stream in list(self.streams):
            stream.abort()
        self.core.recover()

    def shut_down(self) -> None:
        self.is_closed, self.watched = True, None
        self.core.close()
        with self.pipe_lock:
            pipe, self.pipe = self.pipe, []
        for end in pipe:
            end.close()
