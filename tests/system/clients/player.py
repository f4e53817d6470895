#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../support/python" "$0" "$@"'
"""Makes calls with the Python client for tests/system/clients/scenarios_test.py, which tests all clients.

The test writes the calls to standard input and reads the results from standard output, in the formats of
src/client/scenarios.md.

    player.py [--believe-refusals | --blocking] ENDPOINTS COPY_MS CALL_MS

COPY_MS is the time limit of each copy of a request, and CALL_MS is the time limit of the whole call.
With --believe-refusals the client has a defect: it treats every refusal as final. With --blocking, the
calls use the connections of a Client instead of an AsyncClient.
"""

import asyncio
import json
import pathlib
import sys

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


async def do_history(client, id):  # pylint: disable=redefined-builtin
    return {"events": [event async for event in client.history(id)]}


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
            blocking.wait(play(blocking.client))
    else:
        asyncio.run(play(quorder.AsyncClient(endpoints, **options)))


if __name__ == "__main__":
    main()
