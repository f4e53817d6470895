#!/usr/bin/python3
"""Prints the commands per second of one program that uses the Python client, like pace.c for
libquorder: pace.py ENDPOINTS CALLS SECONDS NAME

It switches CALLS orders back and forth between two states. Each order has one command in flight.
The ids of the orders begin with NAME."""

import asyncio
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src" / "client" / "python"))

import quorder  # noqa: E402  pylint: disable=wrong-import-position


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
