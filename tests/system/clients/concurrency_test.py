"""
Goal: `consumer run` and consume() of Python and Node.js handle up to `concurrency` events at once, keep
each order's events in sequence, and repeat only what has failed.
Method: each handler connects to the test, sends the id and version of its event, and waits for the result
that the test chooses. So the test sees exactly which handlers run.
"""

import collections
import os
import select
import socket
import sys

import pytest

import harness
from harness import ROOT

SHELL = """#!/bin/bash
read -r event
exec 3<>/dev/tcp/127.0.0.1/$PORT
[[ $event =~ \\"id\\":\\"([^\\"]*).*\\"version\\":([0-9]+) ]] && echo "${BASH_REMATCH[@]:1}" >&3
read -r result <&3 && [[ $result == done ]]
"""
PYTHON = """
import asyncio, os, socket, sys, quorder

def handle(event):
    with socket.create_connection(("127.0.0.1", int(os.environ["PORT"]))) as test:
        test.sendall(f"{event.id} {event.version}\\n".encode())
        assert test.recv(9) == b"done\\n"

async def main():
    async with quorder.AsyncClient() as client:
        await client.consume(sys.argv[1], lambda event: asyncio.to_thread(handle, event))

asyncio.run(main()) if sys.argv[2] == "async" else quorder.Client().consume(sys.argv[1], handle)
"""
NODE = """
import { once } from 'node:events';
import { connect } from 'node:net';
import { Client } from 'quorder';

await new Client().consume(process.argv[1], async ({ id, version }) => {
  const test = connect(Number(process.env.PORT), '127.0.0.1');
  test.write(`${id} ${version}\\n`);
  const [result] = await once(test, 'data');
  test.end();
  if (String(result) !== 'done\\n') throw new Error('failed');
});
"""
CONCURRENCY = 3
CLIENTS = ROOT / "src" / "client"


class Concurrency(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    def prepare(self, name):
        """Creates a consumer, and six orders of one shard with two events each. Returns their ids."""
        with self.cluster.client() as client:
            shards = collections.defaultdict(list)
            for number in range(6 * 16):
                order = f"{name}-{number}"
                client.call("order.create", id=order, machine="toggle")
                shards[client.call("order.history", id=order)["events"][0]["shard"]].append(order)
            orders = max(shards.values(), key=len)[:6]
            client.call("consumer.put", name=name, concurrency=CONCURRENCY, retry_ms=[1])
            client.call("order.batch", atomic=True, operations=[
                {"op": "transition", "id": order, "event": harness.toggle_event(version)}
                for order in orders for version in (2, 3)])
        return orders

    def is_finished(self, name):
        [consumer] = self.cluster.call(1, "consumer.list", name=name)["consumers"]
        return consumer["lag"] == consumer["parked"] == 0

    def check(self, name, line, concurrency=CONCURRENCY, folder=None):
        orders = self.prepare(name)
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(harness.HANG)
        environment = {**os.environ, "QUORDER_ENDPOINTS": self.cluster.address(1),
                       "PORT": str(server.getsockname()[1])}
        worker = harness.Process(line, env=environment, cwd=folder)
        self.addCleanup(worker.wait)
        self.addCleanup(worker.kill)
        running, versions = {}, collections.defaultdict(list)

        def accept():
            connection = server.accept()[0]
            order, version = connection.makefile().readline().split()
            self.assertNotIn(order, running, "two events of one order run at once")
            running[order] = connection
            versions[order].append(int(version))

        def answer(order, result):
            with running.pop(order) as connection:
                connection.sendall(result)

        for _ in range(concurrency):
            accept()
        self.assertEqual(set(running), set(orders[:concurrency]))
        self.assertEqual(select.select([server], [], [], 0)[0], [], "too many handlers run")
        answer(orders[0], b"failed\n")
        while sum(map(len, versions.values())) < 2 * len(orders) + 1 or running:
            if running:
                answer(next(iter(running)), b"done\n")
            else:
                accept()
        harness.eventually(lambda: self.is_finished(name), what="the report of all events")
        self.assertEqual(versions, {order: [2, 2, 3] if order == orders[0] else [2, 3] for order in orders})

    def test_consumer_run(self):
        program = self.cluster.directory / "handle"
        program.write_text(SHELL)
        program.chmod(0o755)
        ctl = harness.BUILD / "tools" / "ctl" / "quorderctl"
        self.check("run", [ctl, "consumer", "run", "run", "--exec", program])

    def test_python(self):
        self.check("async", [sys.executable, "-Bc", PYTHON, "async", "async"], folder=CLIENTS / "python")

    def test_blocking_python(self):
        self.check("blocking", [sys.executable, "-Bc", PYTHON, "blocking", ""], 1, CLIENTS / "python")

    @pytest.mark.needs("node")
    def test_node(self):
        self.check("node", ["node", "--input-type=module", "-e", NODE, "node"], folder=CLIENTS / "node")
