"""
Goal: the callers of the blocking Python client do its I/O, and nothing that happens to one of them harms
another: an interruption, a signal handler, a fork, or close(). A client that was idle is as safe as a busy
one.
Method: use a real node. A profiler function interrupts a call at each point where a signal could.
"""

import concurrent.futures
import itertools
import os
import select
import signal
import socket
import sys
import threading
from unittest import mock

import harness
import quorder
from harness import HANG

COUNTER = """{machine: counter, version: 1, initial: OPEN,
states: {OPEN: {}, UNUSED: {}, DONE: {final: true}},
events: {count: {from: OPEN, to: OPEN}, park: {from: OPEN, to: UNUSED}, end: {from: UNUSED, to: DONE}}}"""


def poller_of(client):
    return client._direct.session().poller


def connection_of(client):
    return next(iter(poller_of(client).streams)).end


class Base(harness.Test):
    nodes = 1
    machines = (COUNTER,)
    flags = harness.CALM

    def setUp(self):
        self.earlier_threads = set(threading.enumerate())
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(64))
        self.enterContext(mock.patch("quorder.core.SILENCE", HANG))  # A slow host must not end a connection.
        self.q = self.enterContext(
            quorder.Client(self.cluster.addresses(), timeout=HANG, copy_timeout=60, connect_timeout=HANG))
        self.order = self._testMethodName[:60]
        self.q.create(self.order, "counter")

    def count(self):
        return self.q.send(self.order, "count").version

    def block(self):
        self.q.take("counter", "UNUSED", "end", wait=60)

    def await_blocked(self, count):
        poller = poller_of(self.q)
        harness.eventually(lambda: sum(bool(call.node) for call in poller.core.calls.copy()) == count
                           and poller.is_polling and not poller.lock.locked(), what="waiting calls")


class Threads(Base):
    def test_calls_need_no_other_thread(self):
        self.assertEqual([event.version for event in self.q.history(self.order)], [1])
        harness.eventually(lambda: set(threading.enumerate()) <= self.earlier_threads,
                           what="no thread of the client")

    def test_threads_share_one_connection(self):
        with mock.patch("quorder.poller.STALLED", 3600):  # A missed wake-up would hang.
            versions = list(self.pool.map(lambda _: self.count(), range(1000)))
        self.assertEqual(sorted(versions), list(range(2, 1002)))
        self.assertEqual(len(poller_of(self.q).streams), 1)

    def test_a_call_does_not_overtake_a_submitted_one(self):
        for _ in range(20):
            first = self.q.submit(quorder.AsyncClient.send, self.order, "count")
            self.assertEqual(self.q.send(self.order, "count").version, first.result().version + 1)

    def test_a_request_that_exceeds_the_socket_buffer_without_poll(self):
        operations = [{"op": "transition", "id": self.order, "event": "count", "reason": "x" * 200}] * 500
        connection_of(self.q).setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
        with mock.patch.dict(vars(select)):
            del select.poll
            self.assertEqual(self.q.batch(operations)[-1].version, 501)

    def test_the_core_adopts_a_call_without_sending_it_again(self):
        for wait_ms in (0, 1000) * 10:
            with mock.patch("quorder.poller.ALONE_MS", wait_ms):
                self.assertFalse(self.q.send(self.order, "count").replayed)
                self.assertRaises(quorder.InvalidTransition, self.q.send, self.order, "end")
        self.assertEqual(len(list(self.q.history(self.order))), 21)

    def test_close_ends_the_calls_of_other_threads(self):
        calls = [self.pool.submit(self.block) for _ in range(3)]
        self.await_blocked(3)
        self.q.close()
        for call in calls:
            self.assertIsInstance(call.exception(HANG).__cause__, quorder.Closed)
        self.assertRaises(quorder.Closed, self.count)

    def test_too_many_calls(self):
        blocked = self.pool.submit(self.block)
        self.await_blocked(1)
        with mock.patch("quorder.core.CALLS_MAX", 1):
            self.assertRaises(quorder.LocalOverloaded, self.count)
        self.q.close()
        self.assertRaises(quorder.UnknownOutcome, blocked.result, HANG)

    def is_interrupted(self, point, request_id):
        points = itertools.count()

        def interrupt(_frame, event, function):
            # Python 3.15 reports the return of a lock's __enter__(), but runs no signal handler there.
            if event == "c_return" and function.__name__ == "__enter__":
                return
            if event in ("call", "c_return") and next(points) == point:
                raise KeyboardInterrupt

        try:
            sys.setprofile(interrupt)
            self.q.send(self.order, "count", request_id=request_id)
            sys.setprofile(None)
        except KeyboardInterrupt:
            pass
        return next(points) > point

    @mock.patch("quorder.session.Session.must_hand_off", lambda _: False)
    def test_an_interruption_at_any_point(self):
        for point in itertools.count():
            other = self.pool.submit(self.count)
            if point % 2:
                other.result(HANG)
                for _ in range(2):  # The next call is alone, and finds everything prepared.
                    self.q.get(self.order)
            is_interrupted = self.is_interrupted(point // 2, f"r-{point}")
            other.result(HANG)
            self.q.send(self.order, "count", request_id=f"r-{point}")
            self.assertEqual(self.q.get(self.order).version, 3 + 2 * point)
            if point >= 200 and not is_interrupted:
                break
        self.assertEqual(poller_of(self.q).core.bytes, 0)

    def test_a_handler_can_wait_for_the_first_calls_of_other_threads(self):
        poller, versions = poller_of(self.q), []

        def handle(frame, event, _argument):
            if event == "call" and frame.f_code.co_name == "write" and not versions:
                self.assertTrue(poller.lock.locked())
                versions.append(self.pool.submit(self.count).result(HANG))
                versions.append(self.q.submit(quorder.AsyncClient.get, self.order).result(HANG).version)

        sys.setprofile(handle)
        self.addCleanup(sys.setprofile, None)
        self.q.get(self.order)
        self.assertEqual(versions, [2, 2])

    def test_the_main_thread_does_not_poll_for_others(self):
        self.pool.submit(self.count).result(HANG)
        files = set()
        sys.setprofile(lambda frame, *_: files.add(os.path.basename(frame.f_code.co_filename)))
        self.addCleanup(sys.setprofile, None)
        self.assertEqual(self.count(), 3)
        self.assertEqual(files & {"session.py", "core.py"}, {"session.py"})

    def test_a_signal_handler_can_call_wait_for_threads_and_close(self):
        versions, poller = [], poller_of(self.q)

        def handle(*_):
            if poller.lock.locked():
                self.pool.submit(send_signal)
                return
            versions.extend((self.count(), self.pool.submit(self.count).result(HANG)))
            self.q.close()

        def send_signal():
            self.await_blocked(1)
            signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, handle))
        self.pool.submit(send_signal)
        self.assertRaises(quorder.UnknownOutcome, self.block)
        self.assertEqual(versions, [2, 3])

    def test_a_child_shares_no_socket_lock_or_request_id(self):
        self.q.submit(quorder.AsyncClient.get, self.order).result()
        session, inherited = self.q._direct.session(), connection_of(self.q)
        with session.lock, session.poller.lock:
            child = os.fork()
            if child == 0:
                try:
                    self.assertEqual(inherited.fileno(), -1)
                    self.count()
                    self.q.submit(quorder.AsyncClient.send, self.order, "count").result(HANG)
                    self.q.close()
                    os._exit(0)
                finally:
                    os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        self.assertEqual(self.count(), 4)


class Idle(Base):
    def test_a_closed_connection_puts_no_write_in_doubt(self):
        """The cluster cannot recognise a repeat of this write, so a lost copy would hide the refusal."""
        self.cluster.kill(1)
        self.cluster.restart(1)
        self.cluster.leader()
        self.assertRaises(quorder.NotFound, self.q.remove_consumer, "missing")

    @staticmethod
    def much_later():
        """Exceeds SILENCE, because a hello may still be unanswered."""
        return mock.patch("quorder.clock.now", lambda now=quorder.clock.now: now() + 2 * HANG)

    def test_a_past_restart_is_not_logged_as_an_outage(self):
        self.cluster.kill(1)
        self.cluster.restart(1)
        self.cluster.leader()
        with self.much_later(), self.assertNoLogs("quorder", "WARNING"):
            self.assertEqual(self.count(), 2)

    def suspend(self):
        self.cluster.suspend([1])
        self.addCleanup(self.cluster.resume, [1])

    def test_a_node_that_has_frozen_meanwhile_gets_no_write(self):
        self.suspend()
        with self.much_later():
            self.assertRaises(quorder.Failed, self.q.send, self.order, "count", timeout=0.2)

    def test_an_abandoned_write_resets_its_connection(self):
        """Otherwise the node would execute the write whenever it resumes."""
        end = connection_of(self.q)
        self.suspend()
        with self.assertRaises(quorder.QuorderError) as raised:
            self.q.send(self.order, "count", timeout=0.5)
        # On a stalled host, the call can end before it was sent.
        self.assertTrue(end.fileno() == -1 or isinstance(raised.exception, quorder.Failed))
