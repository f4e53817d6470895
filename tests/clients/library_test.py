#!/usr/bin/python3
"""
Goal: batch() and consume() of the Python client behave as client.py describes, also with unusual arguments
and when the program stops a worker.
Method: call them on a real cluster, or on a simulated node if an answer must be missing.
"""

import asyncio
import concurrent.futures
import sys
import threading

import msgpack

from bed import ROOT, integration

sys.path.insert(0, str(ROOT / "src" / "client" / "python"))

import quorder  # noqa: E402  pylint: disable=wrong-import-position

HANG_S = 30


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


class Library(integration.Test):
    machines = (integration.TOGGLE,)
    flags = integration.CALM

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


if __name__ == "__main__":
    integration.main()
