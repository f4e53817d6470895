"""
Goal: work() of the Python clients handles the interruptions, threads and request ids that the shared
scenarios of work_test.py cannot express.
Method: run workers in this process, against one node.
"""

import asyncio
import concurrent.futures
import re
import signal
import sys
import threading
import types
import unittest

import harness
import quorder
from harness.cluster import TemporaryNode
from quorder import core
from system.clients.work_test import FOOD, LONG

ASYNC_SERVICE = """
import asyncio, contextlib, signal, sys, quorder

async def cook(job):
    signal.raise_signal(signal.SIGTERM)
    await job.send("remind")

async def main():
    ADVICE
    async with quorder.AsyncClient(sys.argv[1]) as q:
        await q.work(sys.argv[2], "PLACED", "cook", cook, done="serve", failed="give_back")

with contextlib.suppress(asyncio.CancelledError):
    asyncio.run(main())
"""


class PythonWorkers(harness.Test):
    make_cluster = TemporaryNode
    nodes = 1

    def setUp(self):
        self.name = self.id().rpartition(".test_")[2][:60]
        self.q = quorder.Client(self.cluster.addresses())
        self.addCleanup(self.q.close)
        self.q.put_machine(FOOD.replace("NAME", self.name).replace("TIMEOUT", LONG))
        self.q.create(self.name, self.name)

    def work(self, client, handler):
        return client.work(self.name, "PLACED", "cook", handler, done="serve", failed="give_back", wait=0)

    def events(self):
        return [one["event"] for one in self.cluster.history(1, self.name)[1:]]

    def test_a_second_cancellation_does_not_wait(self):
        async def play():
            jobs = asyncio.Queue()

            async def cook(job):
                jobs.put_nowait(job)
                await asyncio.Event().wait()

            async with quorder.AsyncClient(self.cluster.addresses()) as client:
                worker = asyncio.create_task(self.work(client, cook))
                job = await jobs.get()
                worker.cancel()
                await job.send("remind")
                self.assertFalse(worker.done())
                worker.cancel()
                with self.assertRaises(asyncio.CancelledError):
                    await worker
                with self.assertRaises(quorder.VersionConflict):
                    await job.send("remind")
        asyncio.run(play())
        self.assertEqual(self.events(), ["cook", "remind"])

    def test_a_second_keyboard_interrupt_does_not_wait(self):
        jobs, released = [], threading.Event()
        self.addCleanup(released.set)
        previous = signal.signal(signal.SIGINT, signal.default_int_handler)
        self.addCleanup(signal.signal, signal.SIGINT, previous)

        def cook(job):
            jobs.append(job)
            [worker] = self.q.client._running_workers()  # pylint: disable=protected-access
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            harness.eventually(lambda: worker.is_stopping, what="the shutdown")
            job.send("remind")
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)
            released.wait()

        self.assertRaises(KeyboardInterrupt, self.work, self.q, cook)
        harness.eventually(lambda: jobs[0].lost, what="the loss of the lease")
        self.assertEqual(self.events(), ["cook", "remind"])

    def test_the_readme_lets_async_jobs_finish_after_sigterm(self):
        package = harness.ROOT / "src/client/python"
        advice = re.search("SIGTERM with asyncio.*?`(.*?)`", (package / "README.md").read_text())[1]
        harness.run([sys.executable, "-c", ASYNC_SERVICE.replace("ADVICE", advice), self.cluster.address(1),
                     self.name], cwd=package, check=True, timeout=harness.HANG)
        self.assertEqual(self.events(), ["cook", "remind", "serve"])

    def test_an_invalid_schedule_is_rejected_before_any_take(self):
        for retry in [-1], [604_801], [float("nan")], [1] * 21:
            with self.assertRaisesRegex(ValueError, "retry must"):
                self.q.work(self.name, "PLACED", "cook", print, failed="give_back", retry=retry, wait=0)
        self.assertEqual(self.events(), [])

    def test_a_handler_can_close_its_client(self):
        self.assertRaises(quorder.Closed, self.work, self.q, lambda _: self.q.close())
        self.assertEqual(self.events(), ["cook"])

    def test_an_exit_in_a_handler_returns_the_order_and_ends_the_worker(self):
        with self.assertLogs("quorder"), self.assertRaises(SystemExit):
            self.work(self.q, lambda _: sys.exit("no\x7f\x85\ud800 gas"))
        self.assertEqual(self.events(), ["cook", "give_back"])
        self.assertEqual(self.q.submit(quorder.AsyncClient.get, self.name).result().state, "PLACED")

    def test_an_ordinary_function_does_not_block_the_event_loop(self):
        async def play():
            async with quorder.AsyncClient(self.cluster.addresses()) as client:
                await self.work(client, lambda _: {"tray": threading.current_thread().name})
        asyncio.run(play())
        self.assertEqual(self.q.get(self.name).attributes["tray"], "quorder-job")

    def test_a_second_job_can_repeat_a_request_id(self):
        replayed = []

        def cook(job):
            for _ in range(2):
                replayed.append(job.send("edit", note="hot", request_id="note").replayed)
            with self.assertRaises(quorder.RequestIdReused):
                job.send("edit", note="cold", request_id="note")
            return job.send("give_back") if len(replayed) == 2 else None

        self.work(self.q, cook)
        self.assertEqual(replayed, [False, True, True, True])
        self.assertEqual(self.events(), ["cook", "edit", "give_back", "cook", "serve"])

    def test_an_expected_version_cannot_bypass_the_lease(self):
        def cook(job):
            if job.order.version == 2:
                self.q.send(self.name, "remind")
                for wrong in 2, 9:
                    self.assertRaises(quorder.VersionConflict, job.send, "remind", expect_version=wrong)
                job.send("remind", expect_version=3)
                edit = self.q.send(self.name, "edit", note="hot")
                self.assertRaises(quorder.VersionConflict, job.send, "decline", expect_version=edit.version)

        self.work(self.q, cook)
        self.assertEqual(self.events(), ["cook", "remind", "remind", "edit", "give_back", "cook", "serve"])


class Outage(harness.Test):
    nodes = 1
    machines = (FOOD.replace("NAME", "food").replace("TIMEOUT", LONG),)

    def test_a_job_warns_once_while_it_repeats_its_event(self):
        self.cluster.call(1, "order.create", id="f-1", machine="food", request_id="create")
        with quorder.Client(self.cluster.addresses(), timeout=0.2) as q, self.assertLogs("quorder") as logs, \
                concurrent.futures.ThreadPoolExecutor() as pool:
            worker = pool.submit(q.work, "food", "PLACED", "cook", lambda _: self.cluster.kill(1),
                                 done="serve", wait=0)
            try:
                harness.eventually(lambda: logs.output, what="the warning")
                for _ in range(5):  # Meanwhile, the job fails again.
                    self.assertRaises(quorder.Failed, q.get, "f-1")
                self.cluster.start()
                worker.result(harness.HANG)
            finally:
                q.close()
        self.assertEqual(sum("order f-1: the job waits for the cluster" in line for line in logs.output), 1)
        self.assertEqual(self.cluster.call(1, "order.get", id="f-1")["state"], "SERVED")


class Fences(unittest.TestCase):
    def test_a_take_waits_for_the_epoch_of_a_new_or_restored_cluster(self):
        fence = core.Fence(working_since=10.0)
        for epoch, asked_at, hello_msgid, is_trusted in ((0, 11.0, 0, False), (1, 9.0, 0, False),
                                                         (1, 11.0, 7, False), (1, 11.0, 0, True),
                                                         (1_800_000_000, 9.0, 7, True)):
            node = types.SimpleNamespace(epoch=epoch, asked_at=asked_at, hello_msgid=hello_msgid)
            self.assertEqual(fence.trusts(node), is_trusted, node)
