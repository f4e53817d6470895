"""Uses the Python client's consumers, erasure and test node, and generated code: program.py MACHINE_FILE

PYTHONPATH has the generated module. Prints each difference, then `N checks, N faults`.
"""

import asyncio
import sys
from datetime import datetime, timedelta, timezone

import kit_basket as basket
from orders import program as client
from orders.program import same
from quorder import AsyncClient
from quorder.testing import Node

START = datetime(2026, 1, 1, tzinfo=timezone.utc)


def check_generated(node, q):
    q.put_resource("ware", "mug", 9)
    node.fault("lost_answer")
    receipt = basket.create(q, "p-1", customer="c-1", shop="NORTH", goods={"mug": 2}, prices={"mug": 950}, due=START,
                            gift=True, kg=1.5, address={"city": "Graz"}, note="n", machine_version=basket.VERSION)
    same(receipt.replayed, True, "a repeat after a lost answer")
    basket.pay(q, "p-1", payment="x", note=None, request_id="x", expect_version=1)
    order = basket.get_order(q, "p-1")
    found = order.attributes
    same((order.state, found.cents, found.payments, found.due, found.note), ("PAID", 1900, ["x"], START, None),
         "a typed order")
    same(basket.parse_order(q.get("p-1")).raw.version, 2, "parse_order")


def check_consumers(node, q):
    async def consume():
        async def fail(event):
            seen.append(event.order)
            raise RuntimeError("no")

        async with AsyncClient(node.address) as other:
            await other.consume("mail", fail, wait=0.2, max_concurrency=2)

    seen = []
    same(q.put_consumer("mail", machines=["kit.basket"], enters=["PAID"], skip_imported=True, match={"shop": "NORTH"},
                        include=["cents"], concurrency=4, workers=[], from_seq=1, retry_ms=[]).created, True, "put")
    asyncio.run(consume())
    same(seen, [{"state": "PAID", "version": 2, "attributes": {"cents": 1900}}], "the order of an event")
    failed, = q.failed_events("mail", dead=True)
    same((failed.id, q.get_consumer("mail").dead), ("p-1", 1), "a dead letter")
    same((q.retry_events("mail", [failed.seq]), q.skip_events("mail", [failed.seq])), (1, 1), "retry and skip")
    q.stop_consumer("mail", reason="why")
    q.reset_consumer("mail", 1)
    same([(one.stopped, one.lag) for one in q.consumers()], [("why", 1)], "consumers")
    q.start_consumer("mail")
    q.remove_consumer("mail")
    same(q.call("consumer.list", {}, node=node.address).consumers, [], "call")


def check_keeping(node, q):
    same(q.forget("p-1", "why", actor="op", dry_run=True).waiting_orders, [{"id": "p-1", "state": "PAID"}], "forget")
    basket.send(q, "p-1")
    same(q.forget_matching("kit.basket", {"customer": "C1"}, "why").erased, ["address", "customer"], "forget_matching")
    same(list(q.forgotten()), ["p-1"], "forgotten")
    same(q.put_hold("h", seq=1, machine="kit.basket"), 1, "put_hold")
    same([one["name"] for one in q.retention("kit.basket", keep="1d").holds], ["h"], "retention")
    q.release_hold("h")
    basket.create(q, "p-2", customer="c-2", shop="SOUTH")
    times = 60, timedelta(hours=1), START + timedelta(days=1)
    same([node.advance(time).fired for time in times], [0, 1, 1], "advance")
    same(node.now(), START + timedelta(days=1), "now")


def main(machine):
    with Node(machine, clock=START) as node:
        for check in check_generated, check_consumers, check_keeping:
            check(node, node.client)
    print("\n".join([*client.faults, f"{client.checks} checks, {len(client.faults)} faults"]))
    return 1 if client.faults else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
