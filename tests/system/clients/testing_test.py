"""
Goal: `quorder.testing` starts a node, moves its time, provokes faults, and leaves nothing behind. It and
the clients work under freezegun. Feeds and consumers outlast an outage of the node.
Method: use it as the tests of a service would, with unittest and with pytest.
"""

import asyncio
import contextlib
import os
import pathlib
import signal
import socket
import sys
import tempfile
import unittest
from datetime import datetime, timedelta, timezone
from unittest import mock

import freezegun

import harness
import quorder
from harness import ROOT

ORDER = harness.definition("order@1")
START = datetime(2026, 1, 1, tzinfo=timezone.utc)
SALE = {"customer_id": "c", "total_cents": 1, "currency": "EUR"}
PLAIN = {"ca_file": "", "token": ""}  # Overrides the environment of setUp().
HANG_S = 60

# Tests of a service, for pytest.
FROZEN = """
import freezegun

@freezegun.freeze_time("2026-01-01")
def test_import():
    from quorder.testing import Node
    with Node() as node:
        node.fault("unavailable")
        node.client.put_consumer("mail")
        node.client.consume("mail", print, wait=0.05)
"""
FIXTURE = """
import freezegun

@freezegun.freeze_time("2026-01-01")
def test_fixture(quorder_node):
    quorder_node.fault("unavailable")
    assert quorder_node.client.put_consumer("mail").created
    assert quorder_node.client.get_machine("order").version == 1
"""


class Testing(unittest.TestCase):
    def setUp(self):
        signal.alarm(HANG_S)
        self.addCleanup(signal.alarm, 0)
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(
            os.environ, QUORDERD=str(harness.BUILD / "src/server/quorderd"), TMPDIR=str(self.directory),
            QUORDER_CA_FILE="production.pem", QUORDER_TOKEN_FILE="production.token"))

    def test_a_cancelled_take_takes_nothing(self):
        async def cancel(node):
            async with quorder.AsyncClient(node.address, **PLAIN) as client:
                take = asyncio.create_task(client.take("order", "CREATED", "cancel", wait=50))
                for _ in range(2):  # Afterwards, the take waits on the node.
                    await client.count("order")
                take.cancel()
                await asyncio.wait([take])
                await client.create("o-1", "order", **SALE)
                return await client.take("order", "CREATED", "cancel")

        with quorder.testing.Node(ORDER) as node:
            self.assertEqual(len(asyncio.run(cancel(node))), 1)

    def test_clock_and_faults(self):
        with quorder.testing.Node(ORDER, clock=START) as node:
            for order, fault in ("o-1", "lost_answer"), ("o-2", "unavailable"):
                node.fault(fault)
                receipt = node.client.create(order, "order", **SALE)
                self.assertEqual((receipt.version, receipt.replayed), (1, fault == "lost_answer"))
            self.assertEqual(node.advance(timedelta(minutes=29)).fired, 0)
            self.assertEqual(node.advance(60).fired, 2)
            self.assertEqual(node.client.get("o-1").state, "CANCELLED")
            node.advance(START + timedelta(days=3650))
            self.assertEqual(node.now(), START + timedelta(days=3650))
            self.assertRaises(quorder.BadRequest, node.advance, START)
        node.stop()
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_errors_name_their_cause(self):
        wrong = self.directory / "wrong.yaml"
        wrong.write_text("machine: wrong")
        self.assertRaisesRegex(quorder.InvalidMachine, "wrong.yaml: ", quorder.testing.Node, wrong)
        self.assertEqual(list(self.directory.iterdir()), [wrong])
        self.assertRaisesRegex(RuntimeError, "--clock must be", quorder.testing.Node,
                               clock=START.replace(year=1960))
        os.environ["QUORDERD"] = "missing"
        self.assertRaisesRegex(FileNotFoundError, "QUORDERD is missing", quorder.testing.Node)

    def use_timers(self, node, name):
        """Repeats a call after a pause, and waits for events of a stopped consumer, with both clients."""
        async def with_asyncio():
            async with quorder.AsyncClient(node.address, **PLAIN) as q:
                node.fault("unavailable")
                await q.create(f"{name}-2", "order", **SALE)
                await q.consume("mail", None, wait=0.05)
                return await anext(q.feed(from_seq=1, ids=[f"{name}-2"]))

        node.fault("unavailable")
        node.client.create(f"{name}-1", "order", **SALE)
        node.client.put_consumer("mail")
        node.client.stop_consumer("mail")
        node.client.consume("mail", None, wait=0.05)
        self.assertEqual(asyncio.run(with_asyncio()).id, f"{name}-2")

    def test_frozen_after_the_start(self):
        with quorder.testing.Node(ORDER) as node:
            for name, time, options in ("early", "1970-01-01", {}), ("ticking", START, {"tick": True}):
                with freezegun.freeze_time(time, **options):
                    self.use_timers(node, name)
            self.use_timers(node, "thawed")

    def test_frozen_before_the_start(self):
        with freezegun.freeze_time(START, auto_tick_seconds=3600), quorder.testing.Node(ORDER) as node:
            self.use_timers(node, "jumping")
            self.assertEqual(node.now().year, START.year)
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_a_call_times_out_if_the_clock_is_frozen_meanwhile(self):
        async def call():
            async with quorder.AsyncClient("127.0.0.1:1", timeout=0.2, **PLAIN) as q:
                task = asyncio.create_task(q.get("o-1"))
                await asyncio.sleep(0)
                with freezegun.freeze_time("1970-01-01"):
                    await task

        self.assertRaises(quorder.Unreachable, asyncio.run, call())

    def test_loops_outlast_an_outage_at_their_start_and_a_full_client(self):
        async def run(node, port):
            async def forward(reader, writer):
                while data := await reader.read(65536):
                    writer.write(data)
                writer.close()

            async def serve(reader, writer):
                far = await asyncio.open_connection(*node.address.split(":"))
                await asyncio.gather(forward(reader, far[1]), forward(far[0], writer), return_exceptions=True)

            async with quorder.AsyncClient(f"127.0.0.1:{port.getsockname()[1]}", timeout=0.2, **PLAIN) as q:
                events = asyncio.Queue()
                other = asyncio.create_task(q.get("o-1", timeout=HANG_S))
                feed = asyncio.ensure_future(anext(q.feed(from_seq=1)))
                worker = asyncio.create_task(q.consume("mail", events.put))
                await asyncio.sleep(0)
                with self.assertRaises(quorder.LocalOverloaded):
                    await q.get("o-1")
                with self.assertRaises(quorder.Unreachable):
                    await q.consume("mail", None, wait=0.3)
                self.assertFalse(feed.done() or worker.done())
                # `async with` would wait for the client's connection to end.
                with contextlib.closing(await asyncio.start_server(serve, sock=port)):
                    self.assertEqual([(await one).id for one in (other, feed, events.get())], ["o-1"] * 3)
                    worker.cancel()
                    await asyncio.wait([worker])

        with quorder.testing.Node(ORDER) as node, socket.socket() as port, self.assertLogs("quorder"):
            port.bind(("127.0.0.1", 0))  # Does not listen until the outage ends.
            node.client.put_consumer("mail")
            node.client.create("o-1", "order", **SALE)
            with mock.patch("quorder.core.CALLS_MAX", 1):
                asyncio.run(run(node, port))

    def test_wrong_settings_end_a_loop_at_its_start(self):
        with quorder.Client("127.0.0.1:1", timeout=0.2) as q, self.assertLogs("quorder"):
            self.assertRaisesRegex(quorder.Unreachable, "No such file", next, q.feed())
            self.assertRaisesRegex(quorder.Unreachable, "No such file", q.consume, "mail", None)

    def pytest(self, source, *options):
        (self.directory / "test_it.py").write_text(source)
        done = harness.run([sys.executable, "-m", "pytest", *options], cwd=self.directory,
                           env=dict(os.environ, PYTHONPATH=str(ROOT / "src/client/python")),
                           capture_output=True, text=True, check=False)
        self.assertIn("1 passed", done.stdout, done.stderr)

    def test_fixture(self):
        (self.directory / "pytest.ini").write_text("[pytest]\nquorder_machines = order.yaml\n")
        (self.directory / "order.yaml").write_text(ORDER.read_text())
        self.pytest(FIXTURE, "-p", "quorder.pytest_plugin")

    def test_import_while_frozen(self):
        self.pytest(FROZEN)
