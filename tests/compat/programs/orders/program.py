"""The Python client as programs use it: program.py HOST:PORT

Calls every public method of Client and AsyncClient and checks known answers.
Prints each difference, then `N checks, N faults`. Exit status: 0 no fault, 1 some.
"""

import asyncio
import datetime
import pathlib
import sys

import quorder
from quorder import AsyncClient, Client

HERE = pathlib.Path(__file__).parent
SINCE = datetime.datetime(2026, 1, 1, tzinfo=datetime.timezone.utc)
faults = []
checks = 0


def same(found, wanted, what):
    global checks
    checks += 1
    if found != wanted:
        faults.append(f"{what}: {found!r}, not {wanted!r}")


def refused(kind, call, *args, **options):
    """Returns the error of a call, which must be of this class and a subclass of quorder.Refused."""
    try:
        same(call(*args, **options), kind.__name__, f"{call.__name__} {args}")
    except quorder.QuorderError as error:
        same(type(error), kind, f"{call.__name__} {args}: {error}")
        same(isinstance(error, quorder.Refused), True, f"{kind.__name__} is no refusal")
        same((error.applied, error.details["code"]), (False, error.code), f"{kind.__name__}")
        return error
    return None


def check_orders(q):
    first = q.create("p-1", "kit.meal", {"table": 1}, customer="p", request_id="r-1", actor="eva", reason="why",
                     trace="t", machine_version=1, timeout=20)
    same((first.to, first["from"], first.version, first.replayed), ("ORDERED", None, 1, False), "create")
    same(q.create("p-1", "kit.meal", {"table": 1}, customer="p", request_id="r-1", machine_version=1).replayed,
         True, "a repeat")
    same(first.chosen, None, "chosen")
    moved = q.send("p-1", "seat", table=2, expect_version=1, expect_state="ORDERED", request_id="r-2", trace="t",
                   actor="eva", reason="why", timeout=20)
    same((moved.event, moved.version), ("seat", 2), "send")
    order = q.get("p-1", consistency="local", min_seq=moved.seq, timeout=20)
    same((order.state, order.attributes), ("ORDERED", {"customer": "p", "table": 2}), "get")
    same((order["final"], order.allowed, order.deadline), (False, ["cook", "seat"], None), "an order")
    same(q.get("p-1", as_of=first.at).version, 1, "as_of")
    same([one and one.id for one in q.get_many(["p-1", "none"])], ["p-1", None], "get_many")
    same([one.version for one in q.history("p-1", descending=True)], [2, 1], "history")
    same([one.event for one in q.history("p-1", from_version=2)], ["seat"], "history from_version")
    done = q.batch([{"op": "create", "id": f"p-{n}", "machine": "kit.meal", "attributes": {"customer": "p"}}
                    for n in (2, 3)], atomic=True, request_id="b", trace="t", timeout=20)
    same([one.id for one in done], ["p-2", "p-3"], "an atomic batch")
    done = q.batch([{"op": "transition", "id": "p-2", "event": "seat"},
                    {"op": "transition", "id": "p-2", "event": "serve"}])
    same((done[0].version, type(done[1])), (2, quorder.InvalidTransition), "a batch")
    plan = q.amend("p-3", "why", state="COOKING", dry_run=True)
    same((plan.state, q.get("p-3").state), ("COOKING", "ORDERED"), "amend with dry_run")
    done = q.amend("p-3", "why", {"table": 5}, state="SERVED", machine_version=1, expect_version=1, actor="op",
                   request_id="a", trace="t", timeout=20)
    same((done.event, done.to), ("@amend", "SERVED"), "amend")


def check_lists(q):
    found = q.orders("kit.meal", match={"customer": "p"}, descending=True)
    same(([one.id for one in found], found.complete), (["p-3", "p-2", "p-1"], True), "orders with match")
    found = q.orders("kit.meal", states=["SERVED"], entered_after=SINCE, entered_before=2**60)
    same("p-3" in [one.id for one in found], True, "orders by state and time")
    q.send("p-1", "seat", code="p-code")
    found = q.orders("kit.meal", attribute="code", value="p-code", consistency="linearizable")
    same([one.id for one in found], ["p-1"], "orders by a unique value")
    same("p-2" in [one.id for one in q.orders("kit.meal", state="ORDERED")], True, "orders of a state")
    counts = q.count("kit.meal", match={"customer": "p"})
    same((counts.states, counts.total, counts.complete), ({"ORDERED": 2, "SERVED": 1}, 3, True), "count")
    taken = q.take("kit.meal", "ORDERED", "cook", {"cook": "eva"}, match={"customer": "p"}, limit=5, wait=0.01,
                   actor="eva", timeout=20)
    same([(one.id, one.state) for one in taken], [("p-1", "COOKING"), ("p-2", "COOKING")], "take")
    refusal = next(q.refusals("kit.meal", order="p-2", codes=["invalid_transition"]))
    same((refusal.id, refusal.event, refusal.details["code"]), ("p-2", "serve", "invalid_transition"), "refusals")
    events = q.feed(from_seq=1, ids=["p-1"], machines=["kit.meal"], states=["COOKING"], shards=list(range(16)))
    event = next(events)
    same((event.id, event.event, event.cause, event.resources), ("p-1", "cook", None, None), "feed")
    refused(quorder.PositionLost, next, q.feed(from_seq=1, epoch=event.epoch + 1))


def check_resources(q):
    same(q.put_resource("seat", "p-left", 2, expect_capacity=0, timeout=20), {"capacity": 2, "held": 0},
         "put_resource")
    q.create("p-ride", "kit.ride")
    q.create("p-ride 2", "kit.ride")
    done = q.send("p-ride", "go", seats={"p-left": 2}, first_of={"driver": ["p-ann", "p-bob"]})
    same(done.chosen, "p-ann", "first_of")
    found = q.get_resources("driver", ["p-ann", "p-zoe"])
    same([(one.held, one.held_by) for one in found], [(1, "p-ride"), (0, None)], "get_resources")
    found = {one.name: (one.capacity, one.available, one.held_by) for one in q.resources("seat")}
    same(found["p-left"], (2, 0, None), "resources")
    error = refused(quorder.ResourceTaken, q.send, "p-ride 2", "go", driver="p-ann")
    same((error.resource, error.held_by), ("driver/p-ann", "p-ride"), "a taken resource")
    error = refused(quorder.Insufficient, q.send, "p-ride 2", "go", driver="p-bob", seats={"p-left": 1})
    same((error.resource, error.available), ("seat/p-left", 0), "a missing resource")
    error = refused(quorder.InvalidTransition, q.send, "p-ride", "stop")
    same((error.when, error.allowed, error.event), ("actor = driver", ["stop"], "stop"), "a condition")


def check_cluster(q, address):
    source = (HERE / "meal.yaml").read_text()
    same((q.put_machine(source).changed, len(q.put_machine(source).warnings)), (False, 1), "put_machine")
    same((q.get_machine("kit.meal", 1).source, q.get_machine("kit.meal").version), (source, 1), "get_machine")
    same("kit.meal" in [one.machine for one in q.machines()], True, "machines")
    status = q.status(address)
    same((status.leader, status.node_id, len(status.members)), (address, 1, 1), "status")
    same(q.submit(AsyncClient.get, "p-1").result().id, "p-1", "submit")
    same(q.wait(q.client.get("p-1")).id, "p-1", "wait")


def check_errors(q):
    same(refused(quorder.NotFound, q.get, "none").what, "order", "not_found")
    same(refused(quorder.AlreadyExists, q.create, "p-1", "kit.meal", customer="x").state, "COOKING", "exists")
    same(refused(quorder.VersionConflict, q.send, "p-1", "serve", expect_version=1).version, 4, "a conflict")
    error = refused(quorder.InvalidAttribute, q.create, "p-9", "kit.meal", customer="x", table=99)
    same((error.attribute, error.why), ("table", "max"), "invalid_attribute")
    same(refused(quorder.NotUnique, q.create, "p-9", "kit.meal", customer="x", code="p-code").held_by, "p-1",
         "not_unique")
    refused(quorder.RequestIdReused, q.create, "p-1", "kit.meal", customer="other", request_id="r-1")
    same(refused(quorder.InvalidMachine, q.put_machine, "machine: x").line, 1, "invalid_machine")
    refused(quorder.BadRequest, q.get, "x" * 999)


async def check_async(address):
    async with AsyncClient(address, timeout=20, copy_timeout=4, connect_timeout=2, name="kit") as q:
        found = await asyncio.gather(q.get("p-1"), q.count("kit.meal", match={"customer": "p"}))
        same((found[0].id, found[1].total), ("p-1", 3), "AsyncClient")
        async for event in q.feed(from_seq=1, ids=["p-1"]):
            same(event.event, "create", "an asynchronous feed")
            break
        same([one.id async for one in q.orders("kit.meal", match={"customer": "p"})], ["p-1", "p-2", "p-3"],
             "asynchronous pages")


def main(address):
    with Client(address, timeout=20, copy_timeout=4, connect_timeout=2, name="kit") as q:
        for name in "meal.yaml", "ride.yaml":
            q.put_machine((HERE / name).read_text())
        for check, *more in ((check_orders,), (check_lists,), (check_resources,), (check_cluster, address),
                             (check_errors,)):
            try:
                check(q, *more)
            except Exception as error:  # pylint: disable=broad-exception-caught
                faults.append(f"{check.__name__}: {type(error).__name__}: {error}")
    q.close()  # A second time has no effect.
    try:
        q.get("p-1")
    except quorder.Failed as error:
        same((type(error), error.applied), (quorder.Closed, False), "a closed client")
    asyncio.run(check_async(address))
    print("\n".join([*faults, f"{checks} checks, {len(faults)} faults"]))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
