#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../support/python" "$0" "$@"'
"""Prints the commands per second of one program that uses the Python client, like pace.c for
libquorder: pace.py ENDPOINTS CALLS SECONDS NAME

It switches CALLS orders back and forth between two states. Each order has one command in flight.
The ids of the orders begin with NAME."""

import asyncio
import sys
import time

import quorder


async def walk(client, order, until):
    version = (await client.create(order, "toggle")).version
    while time.monotonic() < until:
        event = "go" if version % 2 else "back"
        version = (await client.send(order, event, expect_version=version)).version
    return version


async def main(endpoints, calls, seconds, name):
    begin = time.monotonic()
    async with quorder.AsyncClient(endpoints) as client:
        done = await asyncio.gather(*(walk(client, f"{name}-{i}", begin + float(seconds))
                                      for i in range(int(calls))))
    print(round(sum(done) / (time.monotonic() - begin)))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
