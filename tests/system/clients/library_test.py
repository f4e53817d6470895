"""
Goal: batch() and consume() of the Python client behave as client.py describes, also with unusual arguments
and when the program stops a worker. Values keep their meaning, and callbacks cannot block the client.
Method: call them on a real cluster, or on a simulated node if an answer must be missing.
"""

import asyncio
import concurrent.futures
import decimal
import enum
import itertools
import threading
import types
import uuid
from datetime import date, datetime, timedelta, timezone
from unittest import mock

import msgpack
import pytest

import harness
import quorder

HANG_S = 30
BOX = """{machine: box, version: 1, initial: OPEN, states: {OPEN: {}, DONE: {final: true}},
attributes: {size: {type: string, indexed: true}, grace: {type: integer, indexed: true}, notes: {type: map}},
events: {close: {from: OPEN, to: DONE}}}"""
Size = enum.Enum("Size", {"X_LARGE": "x-large"}, type=str)
Colour = enum.Enum("Colour", "RED")


def in_thread(call, *args):
    """Returns the result of `call`. Raises TimeoutError if it hangs."""
    future = concurrent.futures.Future()

    def run():
        try:
            future.set_result(call(*args))
        except Exception as error:  # pylint: disable=broad-exception-caught
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future.result(HANG_S)


async def unanswered_batch(operations):
    """Sends a batch to a simulated node, which closes the client when the batch arrives. Returns the error of
    the call and the request ids that the node received."""
    received = []

    async def serve(reader, writer):
        unpacker = msgpack.Unpacker()
        while data := await reader.read(4096):
            unpacker.feed(data)
            for _, msgid, method, params in unpacker:
                if method == "order.batch":
                    received.extend(one["request_id"] for one in params[0]["operations"])
                    await q.close()
                    writer.close()
                    return
                hello = {"protocol": 1, "cluster_id": "c", "epoch": 1, "leader": address}
                writer.write(msgpack.packb([1, msgid, None, hello]))

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        q = quorder.AsyncClient(address, timeout=HANG_S)
        [error] = await asyncio.gather(q.batch(operations), return_exceptions=True)
    return error, received


@pytest.mark.smoke
class Library(harness.Test):
    machines = (harness.TOGGLE, BOX)
    flags = harness.CALM

    def setUp(self):
        self.q = quorder.Client(self.cluster.addresses())
        self.addCleanup(self.q.close)

    def add_consumer(self, name, events):
        """Creates a consumer whose leases do not expire during the test, and an order with this name and this
        number of events."""
        with self.cluster.client(self.rng) as client:
            client.call("consumer.put", name=name, lease_ms=3_600_000)
        if events > 0:
            self.q.create(name, "toggle")
        for number in range(1, events):
            self.q.send(name, "go" if number % 2 else "back")

    def test_each_operation_of_a_batch_has_a_request_id(self):
        self.q.batch([{"op": "create", "id": "batch", "machine": "toggle", "request_id": None},
                      {"op": "transition", "id": "batch", "event": "go", "request_id": "mine"}])
        created, sent = self.q.history("batch")
        self.assertIsNotNone(created.request_id)
        self.assertEqual(sent.request_id, "mine")

    def test_an_unknown_outcome_has_the_request_ids_of_a_batch(self):
        operation = {"op": "transition", "id": "o-1", "event": "go"}
        error, received = asyncio.run(unanswered_batch([operation, {**operation, "request_id": "mine"}]))
        self.assertIsInstance(error, quorder.UnknownOutcome)
        self.assertEqual(error.request_ids, [received[0], "mine"])

    def test_a_handler_can_close_the_client(self):
        self.add_consumer("closing", events=3)
        with self.assertRaises(quorder.Closed):
            in_thread(self.q.consume, "closing", lambda _: self.q.close())

    def test_no_event_is_handled_after_close(self):
        """The results could not be reported, so these events would be handled twice."""
        self.add_consumer("closed", events=3)
        q, versions = quorder.AsyncClient(self.cluster.addresses()), []

        async def handle(event):
            versions.append(event.version)
            await q.close()

        with self.assertRaises(quorder.Closed):
            asyncio.run(q.consume("closed", handle))
        self.assertEqual(versions, [1])

    def test_a_worker_that_does_not_wait_handles_all_events(self):
        self.add_consumer("draining", events=10)
        versions = []
        self.q.consume("draining", lambda event: versions.append(event.version), wait=0, limit=1)
        self.assertEqual(versions, list(range(1, 11)))

    def test_a_cancelled_worker_does_not_keep_later_events(self):
        self.add_consumer("cancelled", events=0)

        async def start_waiting(q, handler):
            worker = asyncio.create_task(q.consume("cancelled", handler))
            for _ in range(3):  # Meanwhile the worker sends its two requests, on the same connection.
                await q.count("toggle")
            return worker

        async def run():
            async with quorder.AsyncClient(self.cluster.addresses()) as q:
                events = asyncio.Queue()
                (await start_waiting(q, events.put)).cancel()
                second = await start_waiting(q, events.put)
                await q.create("cancelled", "toggle")
                event = await asyncio.wait_for(events.get(), HANG_S)
                second.cancel()
                return event

        self.assertEqual(asyncio.run(run()).attempt, 1)

    def test_the_blocking_client_rejects_an_async_handler(self):
        self.add_consumer("async", events=1)
        with self.assertRaisesRegex(TypeError, "use AsyncClient"):
            self.q.consume("async", asyncio.Queue().put, wait=0)

    def test_values_keep_their_meaning(self):
        wanted = types.MappingProxyType({"size": Size.X_LARGE, "grace": 1_800_000_000})
        notes = {Size.X_LARGE: (None, b"a", True, 2**63 - 1, datetime.fromtimestamp(1, timezone.utc))}
        self.q.create("v-1", "box", wanted, notes=notes)
        self.q.batch([{"op": "create", "id": "v-2", "machine": "box", "attributes": wanted}], atomic=True)
        self.assertEqual(self.q.get("v-1").attributes, {
            "size": "x-large", "grace": 1_800_000_000,
            "notes": {"x-large": [None, "a", True, 2**63 - 1, 1_000_000]}})
        self.assertEqual([one.id for one in self.q.orders("box", match=wanted)], ["v-1", "v-2"])

    def test_other_values_are_rejected_with_their_field(self):
        for value in (Colour.RED, decimal.Decimal("19.99"), uuid.uuid4(), date.today(), datetime.now(), {1},
                      timedelta(1), 2**64, float("nan"), "\ud800", b"\xff", {1: 2}):
            operation = {"op": "create", "id": "v-3", "machine": "box", "attributes": {"notes": [value]}}
            with self.subTest(value=ascii(value)), self.assertRaisesRegex(
                    quorder.BadRequest, r"^`operations\[0\].attributes.notes\[0\]` .*; "):
                self.q.batch([operation])
        self.assertRaisesRegex(quorder.BadRequest, "`lease_ms` .* timedelta", self.q.put_consumer, "v",
                               lease_ms=timedelta(seconds=1))
        circle = []
        circle.append(circle)
        self.assertRaisesRegex(quorder.BadRequest, "`match.size` .* itself", self.q.count, "box",
                               match={"size": circle})

    def test_values_of_maps_are_checked_like_those_of_lists(self):
        deep = 1
        for _ in range(31):
            deep = {"a": deep}
        for value, message in ((2**64, "notes` needs more"), (-2**63 - 1, "notes` needs more"),
                               ("\ud800", "notes` is not valid Unicode"), (float("inf"), "notes` is inf"),
                               ({"\ud800": 1}, "notes` is not valid Unicode"), (deep, "notes` is nested")):
            with self.subTest(value=ascii(value)), self.assertRaisesRegex(quorder.BadRequest, message):
                self.q.create("v-4", "box", notes=value)

    def test_the_events_of_a_lease_do_not_wait_for_the_event_loop(self):
        self.add_consumer("direct", events=3)
        is_blocked, is_done, blocks = threading.Event(), threading.Event(), []

        async def block_loop(_):
            is_blocked.set()
            return is_done.wait(HANG_S)

        def handle(event):
            if event.version == 1:
                blocks.append(self.q.submit(block_loop))
                is_blocked.wait(HANG_S)
            elif event.version == 3:
                is_done.set()

        self.q.consume("direct", handle, wait=0)
        self.assertTrue(blocks[0].result(HANG_S))

    def test_an_interrupt_reports_finished_events_and_releases_the_others(self):
        self.add_consumer("interrupted", events=5)
        delivered = []

        def handle(event):
            delivered.append((event.version, event.attempt))
            if len(delivered) == 3:
                raise KeyboardInterrupt

        self.assertRaises(KeyboardInterrupt, self.q.consume, "interrupted", handle, wait=0)
        self.q.consume("interrupted", handle, wait=0)
        self.assertEqual(delivered, [(version, 1) for version in (1, 2, 3, 3, 4, 5)])

    def test_a_failure_holds_back_the_later_events_of_its_order(self):
        self.add_consumer("stopping", events=4)
        versions = []

        def handle(event):
            versions.append(event.version)
            if event.version == 2:
                raise StopIteration

        with self.assertLogs("quorder"):
            self.q.consume("stopping", handle, wait=0)
        self.assertEqual(set(versions), {1, 2})
        [failed] = self.q.failed_events("stopping")
        self.assertEqual(failed.error, "RuntimeError: the handler raised StopIteration")

    def test_operations_of_a_handler_are_not_lost(self):
        self.add_consumer("results", events=4)
        shared = {"op": "create", "machine": "box"}

        def handle(event):
            if event.id != "results":
                return self.q.get(event.id)
            shared["id"] = f"result-{event.version}"
            return ([shared], (shared,), shared, (one for one in [shared]))[event.version - 1]

        with self.assertLogs("quorder"):
            self.q.consume("results", handle, wait=0)
        self.assertEqual([bool(one) for one in self.q.get_many([f"result-{i}" for i in range(1, 5)])],
                         [True, True, True, False])
        [failed] = self.q.failed_events("results")
        self.assertIn("returned a generator", failed.error)

    def test_a_fatal_error_fails_its_event_but_a_shutdown_does_not(self):
        async def consume(name, handler):
            async def handle(event):
                handler(event)

            async with quorder.AsyncClient(self.cluster.addresses()) as q:
                await q.consume(name, handle, wait=0)

        workers = (lambda *args: self.q.consume(*args, wait=0), lambda *args: asyncio.run(consume(*args)))
        errors = ((SystemExit(2), 1), (asyncio.CancelledError(), 1), (BaseException(), 1), (SystemExit(0), 0),
                  (KeyboardInterrupt(), 0))
        for number, (work, (error, failures)) in enumerate(itertools.product(workers, errors)):
            name = f"fatal-{number}"
            with self.subTest(name=name, error=error), mock.patch("quorder.consume._log"):
                self.add_consumer(name, events=1)
                self.assertRaises(type(error), work, name, mock.Mock(side_effect=error))
                self.assertEqual(len(list(self.q.failed_events(name))), failures)
                self.assertEqual(self.q.get_consumer(name).leases, [])

    def test_a_callback_may_use_and_close_the_client(self):
        counted, release = concurrent.futures.Future(), concurrent.futures.Future()

        def callback(_):
            total = self.q.count("box").total
            self.q.close()
            counted.set_result(total)

        async def held(_):
            await asyncio.wrap_future(release)

        self.q.submit(held).add_done_callback(callback)
        release.set_result(None)
        self.assertGreaterEqual(counted.result(HANG_S), 0)

    def test_a_blocking_call_on_the_thread_of_the_client_fails(self):
        async def nested(_):
            self.q.close()

        self.assertRaisesRegex(RuntimeError, "use submit", self.q.submit(nested).result, HANG_S)
