"""Stores at level 11 that 0.7.0 and a later release (--with) have written in turn.

Only the later release records the dates of imports, and the two fill a new index differently. In
`rollback-periods`, the first of three members has changed its release with each round of imports, and the
second only for the last round. In `rollback-indexing`, 0.7.0 has finished an index that the later release had
begun, and the later release was stopped while it filled a second one."""

import math
import random

import kit
from kit import Failed
from level5.story import FLAGS, PAST
from level11.story import DAY, STEP_ROWS, TAGS_MAX, log_of, wait_for_log_event

from .archives import check_archives, new_cluster, require_other, restart

LEVEL = 11
PORTS = range(12840, 12843)
MEMBERS = [f"127.0.0.1:{port}" for port in PORTS]
MACHINES = "sale", "other"
SALE = """
machine: {name}
version: {version}
initial: NEW
states: {{NEW: {{}}, {paid}: {{}}, DONE: {{final: true}}}}
events:
  pay: {{from: NEW, to: {paid}}}
  end: {{from: [NEW, {paid}], to: DONE}}
"""
TAGGED = """
machine: tagged
version: {version}
initial: OPEN
attributes: {{a: {{type: list, indexed: {a}}}, b: {{type: list, indexed: {b}}}}}
states: {{OPEN: {{}}, DONE: {{final: true}}}}
events: {{close: {{from: OPEN, to: DONE}}}}
"""
FILLERS = STEP_ROWS // TAGS_MAX + 1  # With this many orders, the filling of an index needs two steps.


def pick_time(rng):
    return PAST + rng.randrange(200) * DAY // 4


def write_round(admin, name):
    """Mixes dated imports with undated orders, backdated events, amendments and migrations."""
    rng = random.Random(name)
    for n in range(12):
        order, machine = f"{name} {n}", rng.choice(MACHINES)
        admin.call("order.batch", atomic=True, operations=[
            {"op": "create", "id": f"{order} new {i}", "machine": machine}
            for i in range(rng.choice((1, 3, 70)))])
        admin.call("order.create", id=order, machine=machine, machine_version=1, since=pick_time(rng))
        if n % 4:
            admin.call("order.transition", id=order, event="end" if n % 4 == 1 else "pay",
                       since=pick_time(rng) + 50 * DAY)
        if n % 4 == 2:
            admin.call("order.amend", id=order, state="NEW", reason="r")
        if n % 4 == 3:
            admin.call("order.amend", id=order, machine_version=2, state="READY", migration=True, reason="r")


def make_periods(nodes, other):
    with kit.Wire(MEMBERS[0], caller="admin") as admin:
        for name in MACHINES:
            for version, paid in (1, "PAID"), (2, "READY"):
                admin.call("machine.put", source=SALE.format(name=name, version=version, paid=paid))
    for n, members in enumerate(((), (1,), (), (1,), (), (2,))):
        nodes.stop()  # Keeps all rows of the previous release. After a crash, the next would rewrite them.
        nodes.builds = dict.fromkeys(members, other)
        nodes.start(*FLAGS)
        with kit.Wire(MEMBERS[2], caller="admin") as admin:
            write_round(admin, f"round {n}")
        kit.digests(MEMBERS, "admin")
    nodes.stop()


def interrupt_index(node, version, b):
    """Stops the node after the first step of the filling."""
    node.logs()[0].write_text("")
    with kit.Wire(MEMBERS[0], caller="admin") as admin:
        admin.call("machine.put", source=TAGGED.format(version=version, a="true", b=b))
    wait_for_log_event(node, "index_building")
    node.stop()
    if " index_built " in log_of(node):
        raise Failed("the node has finished the index before the stop; run this again")


def wait_for_indexes(admin):
    kit.eventually(lambda: admin.call("cluster.status")["store"]["index_builds"] == 0, "complete indexes")


def make_indexing(node, other):
    build, tags = node.build, [str(n) for n in range(TAGS_MAX)]
    north = {"machine": "tagged", "attributes": {"a": ["north"], "b": ["north"]}}
    restart(node, other)
    with kit.Wire(MEMBERS[0], caller="admin") as admin:
        admin.call("machine.put", source=TAGGED.format(version=1, a="false", b="false"))
        for name in "early", "moved":
            admin.call("order.create", id=name, **north)
        admin.call("order.batch", atomic=False, timeout_ms=15000, operations=[
            {"op": "create", "id": str(n), "machine": "tagged", "attributes": {"a": tags, "b": tags}}
            for n in range(FILLERS)])
        admin.call("order.create", id="late", **north)
        admin.call("order.transition", id="moved", event="close")
    interrupt_index(node, 2, "false")
    restart(node, build)
    with kit.Wire(MEMBERS[0], caller="admin") as admin:
        wait_for_indexes(admin)
    restart(node, other)
    interrupt_index(node, 3, "true")


def make(build, other, scratch, target, pack):
    """Writes rollback-*.tar.xz to `target`."""
    require_other(other, "0.9.0")
    for name, addresses, write in (("periods", MEMBERS, make_periods),
                                   ("indexing", MEMBERS[:1], make_indexing)):
        with new_cluster(build, scratch / name, addresses) as nodes:
            write(nodes, other)
        pack(nodes.directory, target / f"rollback-{name}.tar.xz")


def list_all(wire, **params):
    orders, page = [], {"cursor": None}
    while True:
        page = wire.call("order.list", consistency="local", cursor=page["cursor"], **params)
        orders += page["orders"]
        if page["cursor"] is None:
            return orders


def check_lists(store, address, rng):
    """Compares random periods with a filter of the whole list, in the member's own store."""
    with kit.Wire(address, caller="admin") as wire:
        created = {(event["machine"], event["id"]) for event in wire.feed()}
        for machine in MACHINES:
            orders = list_all(wire, machine=machine, limit=1000)
            store.compare(f"the orders of {machine} at {address}", sorted(order["id"] for order in orders),
                          sorted(name for owner, name in created if owner == machine))
            times = sorted({order["entered_at"] for order in orders})
            for _ in range(30):
                after, before = sorted(rng.choice(times) + rng.choice((-1, 0, 1)) for _ in range(2))
                period = rng.choice(({"entered_after": after}, {"entered_before": before},
                                     *[{"entered_after": after, "entered_before": before}] * 4))
                states = rng.choice((None, None, ["NEW"], ["READY"], ["PAID", "READY", "DONE"]))
                wanted = [order["id"] for order in orders if (states is None or order["state"] in states)
                          and period.get("entered_after", 0) < order["entered_at"]
                          < period.get("entered_before", math.inf)]
                params = dict(period, machine=machine, states=states, descending=rng.random() < 0.5,
                              limit=rng.choice((1 + len(wanted) // 5, 1000)))
                store.compare(f"{params} at {address}", [order["id"] for order in list_all(wire, **params)],
                              wanted[::-1] if params["descending"] else wanted)


def check_periods(store):
    store.nodes.start()
    store.check_floor()
    for name in "before", "after":
        if name == "after":
            write_round(store.callers["admin"], "later")
        kit.digests(MEMBERS, "admin")
        for address in MEMBERS:
            check_lists(store, address, random.Random(name))
    store.nodes.stop()


def check_indexing(store):
    store.nodes.start()
    store.check_floor()
    wait_for_indexes(store.callers["admin"])
    for attribute in "ab":
        store.ask({"orders": [{"id": name} for name in ("early", "moved", "late")], "complete": True},
                  "order.list", machine="tagged", match={attribute: "north"})
        for tag in 0, TAGS_MAX - 1:
            store.ask({"states": {"OPEN": FILLERS}}, "order.count", machine="tagged",
                      match={attribute: str(tag)})
    store.nodes.stop()


def check_all(build, directory, scratch, results, _, unpack):
    check_archives(build, directory, scratch, results, unpack, LEVEL, (
        ("rollback-periods", MEMBERS, check_periods), ("rollback-indexing", MEMBERS[:1], check_indexing)))
