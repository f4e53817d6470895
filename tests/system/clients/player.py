#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../support/python" "$0" "$@"'
"""Makes calls with the Python client for tests/system/clients/scenarios_test.py, which tests all clients.

The test writes the calls to standard input and reads the results from standard output, in the formats of
src/client/scenarios.md.

    player.py [--believe-refusals | --blocking] ENDPOINTS COPY_MS CALL_MS

COPY_MS is the time limit of each copy of a request, and CALL_MS is the time limit of the whole call.
With --believe-refusals the client has a defect: it treats every refusal as final. With --blocking, the
calls use the connections of a Client instead of an AsyncClient, and `work` is that of the Client.
"""

import asyncio
import collections
import concurrent.futures
import functools
import json
import pathlib
import queue
import signal
import sys
import threading

import quorder
from quorder import judge

ERROR_KEYS = ("state", "version", "allowed", "attribute", "why", "held_by", "field", "what", "index")


def describe_error(error):
    outcome = ("refused" if isinstance(error, quorder.Refused) else
               "unknown" if isinstance(error, quorder.UnknownOutcome) else "failed")
    return {"outcome": outcome, "code": error.code, "message": str(error),
            **{key: error.details[key] for key in ERROR_KEYS if key in error.details}}


async def do_create(client, id, machine, **options):  # pylint: disable=redefined-builtin
    return await client.create(id, machine, **options)


async def do_send(client, id, event, **options):  # pylint: disable=redefined-builtin
    return await client.send(id, event, **options)


async def do_amend(client, id, reason, **options):  # pylint: disable=redefined-builtin
    return await client.amend(id, reason, **options)


async def do_get(client, id, **options):  # pylint: disable=redefined-builtin
    return await client.get(id, **options)


async def do_batch(client, operations, **options):
    results = await client.batch(operations, **options)
    return {"results": [describe_error(one) if isinstance(one, Exception) else dict(one, outcome="ok")
                        for one in results]}


async def do_history(client, id, **options):  # pylint: disable=redefined-builtin
    found = client.history(id, **options)
    return {"events": [event async for event in found], "complete": found.complete}


async def do_resource_history(client, kind, name):
    found = client.resource_history(kind, name)
    return {"count": len([change async for change in found]), "complete": found.complete}


async def do_orders(client, machine, **options):
    found = client.orders(machine, **options)
    return {"orders": [order async for order in found], "complete": found.complete}


async def do_count(client, machine, **options):
    return await client.count(machine, **options)


async def do_take(client, machine, state, event, wait_ms=0, **options):
    return {"orders": await client.take(machine, state, event, wait=wait_ms / 1000, **options)}


async def do_refusals(client, machine=None, id=None, **options):  # pylint: disable=redefined-builtin
    return {"refusals": [one async for one in client.refusals(machine, order=id, **options)]}


async def do_put_resource(client, kind, name, capacity, **options):
    return await client.put_resource(kind, name, capacity, **options)


async def do_get_resources(client, kind, names):
    return {"resources": await client.get_resources(kind, names)}


async def do_feed(client, from_seq, count, **options):
    events = []
    async for event in client.feed(from_seq=from_seq, **options):
        events.append(event)
        if len(events) == count:
            return {"events": events}
    raise AssertionError("the feed has ended")


async def do_consume(client, name, wait_ms, file, fail="", operate=None, wait_for=None, **options):
    seqs = []

    async def handle(event):
        seqs.append(event.seq)
        with open(file, "a", encoding="utf-8") as out:
            out.write(f"{event.seq} {event.id} {event.version} {event.attempt}\n")
        if wait_for:
            await asyncio.to_thread(pathlib.Path(wait_for).read_text)
        if event.event == fail and event.attempt == 1:
            raise ValueError("no address\x07\r\n")
        return [{"op": "transition", "id": operate, "event": "count"}] if operate else None

    await client.consume(name, handle, wait=wait_ms / 1000, **options)
    return {"seqs": seqs}


class Worker:
    """A call of AsyncClient.work(). Each handler obeys the commands in its queue. A command is a pair of the
    question, and for `job_send` the future of the answer."""

    def __init__(self):
        self.jobs = []  # Pairs of a job and its queue.
        self.task = None
        self.fail_first = 0

    def add(self, job, commands):
        self.jobs.append((job, commands))
        if (job, commands) in self.jobs[:self.fail_first]:  # Other threads may have added jobs since.
            raise ValueError("no gas")
        return commands

    @staticmethod
    def result_of(question):
        if "error" in question:
            raise ValueError(question["error"])
        return question.get("attributes")

    async def handle(self, job):
        commands = self.add(job, asyncio.Queue())
        while True:
            question, sent = await commands.get()
            if sent is None:
                return self.result_of(question)
            try:
                sent.set_result(await job.send(question["event"], question.get("attributes")))
            except quorder.QuorderError as error:
                sent.set_exception(error)

    async def run(self, client, *arguments, **options):
        self.task = asyncio.ensure_future(client.work(*arguments, self.handle, **options))
        await asyncio.wait([self.task])
        if not self.task.cancelled():
            self.task.result()

    async def stop(self):
        self.task.cancel()


class BlockingWorker(Worker):
    """A call of Client.work(). Only the main thread receives KeyboardInterrupt, so it runs the worker if it
    is free. The other workers cannot be stopped."""

    client = None
    main_calls = queue.SimpleQueue()  # None ends the main thread.
    on_main = None

    def handle(self, job):
        commands = self.add(job, queue.Queue())
        while True:
            question, sent = commands.get()
            if sent is None:
                return self.result_of(question)
            try:
                sent.set_result(job.send(question["event"], question.get("attributes")))
            except quorder.QuorderError as error:
                sent.set_exception(error)

    def work(self, ended, *arguments, **options):
        error = None
        try:
            self.client.work(*arguments, self.handle, **options)
        except KeyboardInterrupt:
            pass
        except quorder.QuorderError as raised:
            error = raised
        if BlockingWorker.on_main is self:
            BlockingWorker.on_main = None
        ended.set_result(error)

    async def run(self, _, *arguments, **options):
        ended = concurrent.futures.Future()
        call = functools.partial(self.work, ended, *arguments, **options)
        if BlockingWorker.on_main:
            threading.Thread(target=call).start()
        else:
            BlockingWorker.on_main = self
            self.main_calls.put(call)
        if error := await asyncio.wrap_future(ended):
            raise error

    async def stop(self):
        assert BlockingWorker.on_main is self
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)


workers = collections.defaultdict(lambda: BlockingWorker() if BlockingWorker.client else Worker())


async def do_work(client, worker, machine, state, event, wait_ms=None, retry_ms=None, **options):
    wait = None if wait_ms is None else wait_ms / 1000
    retry = retry_ms and [delay / 1000 for delay in retry_ms]
    workers[worker].fail_first = options.pop("fail_first", 0)
    await workers[worker].run(client, machine, state, event, wait=wait, retry=retry, **options)
    return {}


async def do_jobs(_, worker):
    return {"jobs": [dict(job.order, attempt=job.attempt, lost=job.lost) for job, _ in workers[worker].jobs]}


async def do_job_send(_, worker, job, **question):
    sent = concurrent.futures.Future()
    workers[worker].jobs[job][1].put_nowait((question, sent))
    return await asyncio.wrap_future(sent)


async def do_job_end(_, worker, job, **question):
    workers[worker].jobs[job][1].put_nowait((question, None))
    return {}


async def do_stop(_, worker):
    await workers[worker].stop()
    return {}


async def answer(client, question):
    number, what, call_ms = question.pop("n"), question.pop("do"), question.pop("call_ms", None)
    if call_ms:
        question["timeout"] = call_ms / 1000
    try:
        result = dict(await globals()[f"do_{what}"](client, **question), outcome="ok")
    except quorder.QuorderError as error:
        result = describe_error(error)
    print(json.dumps(dict(result, n=number)), flush=True)


async def play(client):
    lines = asyncio.StreamReader(limit=1 << 24)
    await asyncio.get_running_loop().connect_read_pipe(
        lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    tasks = set()
    async with client:
        async for line in lines:
            task = asyncio.ensure_future(answer(client, json.loads(line)))
            tasks.add(task)
            task.add_done_callback(tasks.discard)
    await asyncio.gather(*tasks)


def main():
    *flags, endpoints, copy_ms, call_ms = sys.argv[1:]
    options = {"copy_timeout": int(copy_ms) / 1000, "timeout": int(call_ms) / 1000}
    if flags == ["--believe-refusals"]:
        right = judge.judge
        judge.judge = lambda error, live, unrecognised: right(error, False, unrecognised)
    if flags == ["--blocking"]:
        with quorder.Client(endpoints, **options) as blocking:
            BlockingWorker.client = blocking
            signal.signal(signal.SIGINT, signal.default_int_handler)  # A background job ignores the signal.
            playing = blocking.submit(play)
            playing.add_done_callback(lambda _: BlockingWorker.main_calls.put(None))
            for call in iter(BlockingWorker.main_calls.get, None):
                call()
            playing.result()
    else:
        asyncio.run(play(quorder.AsyncClient(endpoints, **options)))


if __name__ == "__main__":
    main()
