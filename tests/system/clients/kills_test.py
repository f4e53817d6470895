"""
Goal: the outcomes that a client reports are true, even if leaders and consumers are killed.
Method: many workers send events to the same few orders while leaders are killed. Some commands are accepted,
some are refused, and some have a timeout that is too short. Each has a unique request id, so that the test
can compare the reported outcomes with the histories of the orders. At the same time the client's example
program for consumers stores the feed in SQLite and is killed many times.
"""

import asyncio
import collections
import contextlib
import gc
import json
import os
import signal
import sqlite3
import subprocess
import sys
import time

import pytest

import harness
import quorder
from harness import BUILD, ROOT, scale
from system.clients import players

PACKAGE = ROOT / "src" / "client" / "python"

COMMANDS = scale(2_000, 10_000, 100_000)
KILLS = scale(1, 4, 20)
PART = COMMANDS // KILLS
WORKERS, ORDERS = 100, 40
SHORT_S = 0.05  # The timeout of some calls. It is shorter than a change of the leader takes.
SLACK_S = 30.0  # How late a call may end on an overloaded host.


class Played:
    """Wraps the client library that a player uses. Has the methods of AsyncClient that the class
    Workers calls."""

    classes = {one.code: one for one in quorder.errors.BY_NUMBER.values()}

    def __init__(self, line, endpoints):
        self.line = [*line, endpoints, "5000", "30000"]
        self.asked = 0
        self.waiting = {}
        self.process = self.reading = None

    async def __aenter__(self):
        self.process = await asyncio.create_subprocess_exec(
            *self.line, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.reading = asyncio.create_task(self.read())
        return self

    async def __aexit__(self, *_):
        self.process.stdin.close()
        await self.reading
        assert await self.process.wait() == 0

    async def read(self):
        async for line in self.process.stdout:
            answer = json.loads(line)
            self.waiting.pop(answer["n"]).set_result(answer)

    async def ask(self, **question):
        self.asked += 1
        answered = self.waiting[self.asked] = asyncio.get_running_loop().create_future()
        self.process.stdin.write(json.dumps(dict(question, n=self.asked)).encode() + b"\n")
        answer = await answered
        if answer["outcome"] == "ok":
            return quorder.Receipt(answer)
        if answer["outcome"] == "unknown":
            raise quorder.UnknownOutcome(answer["code"])
        raise self.classes[answer["code"]](answer["code"])

    async def create(self, order, machine):
        return await self.ask(do="create", id=order, machine=machine)

    async def send(self, order, event, request_id, timeout):
        return await self.ask(do="send", id=order, event=event, request_id=request_id,
                              call_ms=round(timeout * 1000))


class Workers:
    """Sends commands and records the outcome of each."""

    def __init__(self, client, rng):
        self.client, self.rng = client, rng
        self.started = self.finished = 0
        self.began = asyncio.Event()  # Set whenever a command starts.
        # Number of commands that may start. allow() increases it before each kill, so that each kill hits
        # commands in progress.
        self.allowed = asyncio.Semaphore(0)
        # For each request id: the order, the class of the result or error, and the seq. The errors
        # themselves are not kept, because their tracebacks would occupy the garbage collector for seconds.
        self.outcomes = {}
        self.latest = 0.0  # The longest time by which a call has exceeded its timeout.

    async def command(self, number):
        order = f"kills-{self.rng.randrange(ORDERS)}"
        options = {"request_id": f"r-{number}", "timeout": self.rng.choice((SHORT_S, 30.0, 30.0, 30.0))}
        event = self.rng.choice(("go", "back"))
        begin = time.monotonic()
        outcome = await self.ask(order, event, **options)
        self.latest = max(self.latest, time.monotonic() - begin - options["timeout"])
        if outcome is quorder.UnknownOutcome and self.rng.random() < 0.5:
            # Half of the commands with an unknown outcome are repeated with a longer timeout, to learn the
            # outcome.
            await self.ask(order, event, request_id=options["request_id"], timeout=60.0)
        self.finished += 1

    async def ask(self, order, event, request_id, timeout):
        try:
            receipt = await self.client.send(order, event, request_id=request_id, timeout=timeout)
            self.outcomes[request_id] = order, quorder.Receipt, receipt.seq
        except quorder.QuorderError as error:
            self.outcomes[request_id] = order, type(error), None
        return self.outcomes[request_id][1]

    async def allow(self, count):
        """Allows `count` more commands to start, and returns when the first of them are in progress."""
        before = self.started
        for _ in range(count):
            self.allowed.release()
        while self.started < before + WORKERS * 2:
            self.began.clear()
            await self.began.wait()

    async def work(self):
        while True:
            await self.allowed.acquire()
            self.started += 1
            self.began.set()
            await self.command(self.started)


class Consumer:
    """The example program of the client, with its database. It can be killed and started again."""

    def __init__(self, line, cluster):
        self.path = cluster.directory / "consumer.db"
        self.line = [*line, ",".join(cluster.addresses()), self.path]
        self.process = None
        self.kills = 0
        self.start()

    def start(self):
        self.begin = self.changed_at()
        self.process = harness.Process(
            self.line, env=dict(os.environ, PYTHONPATH=str(PACKAGE)))

    def changed_at(self):
        files = self.path, self.path.with_name(self.path.name + "-wal")
        return max((one.stat().st_mtime_ns for one in files if one.exists()), default=0)

    def has_moved(self):
        """Returns whether the database has changed since the last start. Does not open the database, because
        that could block the test while the disk is busy, and so delay the calls that the test measures."""
        if self.process.poll() is not None:
            raise AssertionError(f"the consumer ended with status {self.process.returncode}")
        return self.changed_at() != self.begin

    def next_seq(self):
        try:
            with contextlib.closing(sqlite3.connect(f"file:{self.path}?mode=ro", uri=True)) as db:
                return (db.execute("SELECT * FROM position").fetchone() or (1, 0))[1]
        except sqlite3.OperationalError:
            return 0  # The tables do not exist yet, or are locked.

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def restart(self):
        self.kill()
        self.kills += 1
        self.start()

    def steps(self):
        with contextlib.closing(sqlite3.connect(self.path)) as db:
            return db.execute("SELECT seq, id, event, state FROM steps ORDER BY rowid").fetchall()


class Kills:
    machines = (harness.TOGGLE,)

    def connect(self, endpoints):
        return Played(self.player_line, endpoints)

    def replace(self, leader):
        """Waits until the other nodes have a leader, and restarts the old one, which was killed."""
        self.cluster.kill(leader)
        self.cluster.leader(self.cluster.others(leader))
        self.cluster.restart(leader)

    async def disturb(self, workers, consumer):
        """Lets the workers send their commands in KILLS parts. During each part, kills the consumer and a
        leader."""
        for _ in range(KILLS):
            await workers.allow(PART // 2)
            # Waits until the consumer has made progress. Otherwise every kill might hit it while it is
            # starting.
            await asyncio.to_thread(harness.eventually, consumer.has_moved, 60, "the consumer's progress")
            await asyncio.to_thread(consumer.restart)
            leader = await asyncio.to_thread(self.cluster.leader)
            await workers.allow(PART // 2)  # Most of these commands have no answer yet at the kill below.
            self.cluster.signal(leader, signal.SIGKILL)
            await asyncio.to_thread(self.replace, leader)

    async def run_workers(self, consumer):
        async with self.connect(",".join(self.cluster.addresses())) as client:
            for i in range(ORDERS):
                await client.create(f"kills-{i}", "toggle")
            workers = Workers(client, self.rng)
            begin = time.monotonic()
            tasks = [asyncio.create_task(workers.work()) for _ in range(WORKERS)]
            await self.disturb(workers, consumer)
            while workers.finished < COMMANDS:
                done, _ = await asyncio.wait(tasks, timeout=0.01)
                for task in done:
                    task.result()  # Workers end only with an exception.
            for task in tasks:
                task.cancel()
            print(f"{COMMANDS} commands and {KILLS} kills in {time.monotonic() - begin:.0f} s; the latest "
                  f"call ended {workers.latest:.3f} s after its time", flush=True)
        return workers

    def test_outcomes_are_true(self):
        consumer = Consumer(self.consumer_line, self.cluster)
        self.addCleanup(consumer.kill)
        workers = asyncio.run(self.run_workers(consumer))
        self.assertEqual(len(workers.outcomes), COMMANDS)
        self.cluster.caught_up()
        events = self.cluster.feed(self.cluster.leader())
        harness.check_feed(events)
        self.compare(workers.outcomes, events)
        harness.eventually(lambda: consumer.next_seq() > events[-1]["seq"], what="the consumer's end")
        self.assertEqual(consumer.kills, KILLS)
        self.assertEqual(consumer.steps(), [(e["seq"], e["id"], e["event"], e["to"]) for e in events])
        self.assertLess(workers.latest, SLACK_S, "a call ended long after its time")

    def compare(self, outcomes, events):
        """Compares the reported outcomes with the events."""
        done = collections.defaultdict(list)
        for event in events:
            done[event["id"], event["request_id"]].append(event)
        counts = collections.Counter()
        for request_id, (order, answer, seq) in outcomes.items():
            found = [event["seq"] for event in done.pop((order, request_id), [])]
            self.assertLessEqual(len(found), 1, f"{request_id} was done twice")
            counts[answer.__name__] += 1
            if answer is quorder.Receipt:
                self.assertEqual(found, [seq])
            elif answer is not quorder.UnknownOutcome:
                self.assertEqual(found, [], f"{request_id} was reported as {answer}, and was done")
        self.assertEqual({event for _, event in done if event.startswith("r-")}, set())
        print(dict(counts), flush=True)
        self.assertGreater(min(counts["Receipt"], counts["InvalidTransition"]), COMMANDS / 5)


class Python(Kills, players.Python):
    connect = quorder.AsyncClient
    consumer_line = (sys.executable, PACKAGE / "examples/consumer.py")

    def test_refusals_create_no_reference_cycles(self):
        """With reference cycles, the garbage collector would pause a program that gets many refusals."""
        with quorder.Client(",".join(self.cluster.addresses())) as client:
            for _ in range(2):  # The first round also connects, and is not counted.
                gc.collect()
                gc.disable()
                self.addCleanup(gc.enable)
                for _ in range(100):
                    with contextlib.suppress(quorder.NotFound):
                        client.get("missing")
                found = gc.collect()
        self.assertLess(found, 100)


@pytest.mark.smoke
class C(Kills, players.C):
    consumer_line = (BUILD / "tests/system/clients/consumer",)


class Node(Kills, players.Node):
    consumer_line = ("node", ROOT / "src/client/node/examples/consumer.mjs")
