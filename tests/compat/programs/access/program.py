"""Uses the Python client with TLS, tokens and a consumer: program.py HOST:PORT

The working directory and the node are as secured() in check-programs describes. The node has the machine
kit.visit and the consumer `python`. Prints each difference, then `N checks, N faults`.
"""

import asyncio
import os
import sys

import quorder
from orders import program as client
from orders.program import refused, same
from quorder import AsyncClient, Client

TOKEN = "test-token-of-kit"


def check_options(address):
    tls = {"ca_file": "certs/ca.pem", "server_name": "node"}
    with Client(address, token_file="kit.token", **tls) as q:
        q.create("p-1", "kit.visit")
        same(q.send("p-1", "enter", first_of={"rooms": [["p1", "p2"]]}).chosen, ["p1", "p2"], "a chosen list")
        same(next(q.history("p-1")).actor, "kit", "the actor of a principal")
        error = refused(quorder.Forbidden, q.send, "p-1", "inspect")
        same((error.needs, error.roles), ("role", ["inspector"]), "a missing role")
    with Client(address, cert_file="certs/reader.pem", key_file="certs/reader.key", **tls) as q:
        same(q.get("p-1").state, "IN", "a read with a certificate")
        same(refused(quorder.Forbidden, q.send, "p-1", "leave").needs, "write", "a missing right")
    with Client(address) as q:
        refused(quorder.Unauthorized, q.get, "p-1")


def check_consume(address):
    seen = []

    def handle(event):
        seen.append((event.event, event.attempt))
        if len(seen) == 1:
            raise RuntimeError("not now")
        return [{"op": "transition", "id": event.id, "event": "leave"}] if event.event == "enter" else None

    with Client(address, token=TOKEN) as q:
        q.consume("python", handle, wait=1.5, limit=1, actor="worker")
        same(seen, [("create", 1), ("create", 2), ("enter", 1), ("leave", 1)], "consume")
        refused(quorder.NotFound, q.consume, "none", handle, wait=1.5)


async def check_async(address):
    seen = []

    async def handle(event):
        seen.append(event.id)

    os.environ.update(QUORDER_TOKEN_FILE="kit.token", QUORDER_CA_FILE="certs/ca.pem")
    async with AsyncClient(address) as q:
        await q.create("p-2", "kit.visit")
        await q.consume("python", handle, wait=1)
    same(seen, ["p-2"], "consume with asyncio and the environment")


def main(address):
    for check in check_options, check_consume, lambda at: asyncio.run(check_async(at)):
        try:
            check(address)
        except Exception as error:  # pylint: disable=broad-exception-caught
            client.faults.append(f"{check.__name__}: {type(error).__name__}: {error}")
    print("\n".join([*client.faults, f"{client.checks} checks, {len(client.faults)} faults"]))
    return 1 if client.faults else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
