"""Erased and removed data that the release 2556c6c0 has left behind at level 5, and that must disappear.

In `leftovers-files`, a node has erased values in its index rows, although it reports clean files.
`leftovers-returned` has such values from after a later release (--with) had repaired that store, and was
rolled back. In `leftovers-rows`, three members have invalid feed positions, the amendment of a removed order,
and a consumer's error about an erased order."""

import json
import re
import urllib.request

import kit
from kit import Failed
from level5.story import answer_of

from .archives import check_archives, new_cluster, require_other, restart

LEVEL = 5
PORTS = range(12835, 12838)
MEMBERS = [f"127.0.0.1:{port}" for port in PORTS]
VISIT = """
machine: visit
version: 1
keep: 1s
initial: OPEN
attributes: {phone: {type: string, personal: true, indexed: true}}
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE, accepts: [phone]}}
"""
PATIENT = VISIT.replace("visit", "patient").replace("keep: 1s\n", "")
# The values are random, so that compression does not hide them.
KEPT = "3fa81c07d95e62b4a0c7e1d8"
ERASED = {"files": ("b72e90d4c1f6a8357e0b94ca", "5d0c6ae93b17f482d9a3c605"),
          "returned": ("e4197bd0a25c83f6b8d02e7f", "80c5f2a6e9b3174d6c1fa593")}
AMENDED, ERROR = "c93a5e07f1b8d2649b5d70e2", "17e6b4d8a0f3c9522af8c41b"


def call(nodes, method, **params):
    with kit.Wire(nodes.addresses[0], timeout=5 * kit.HANG, caller="admin") as admin:
        return admin.call(method, **params)


def in_files(nodes, values):
    """Returns the values that are in a file. A key omits the start that it shares with the previous one."""
    return [value for value in values if kit.files_with(nodes.directory, value[8:20])]


def is_clean(nodes):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
            f"http://{nodes.addresses[0]}/metrics", timeout=kit.HANG) as response:
        metrics = response.read().decode()
    return float(re.search(r"(?m)^quorder_keep_unclean_seconds\S* (\S+)", metrics)[1]) == 0


def first_seqs(nodes):
    return {kept["machine"]: kept["first_seq"] for kept in call(nodes, "keep.status")["machines"]
            if kept["machine"] in ("visit", "unused")}


def visible(nodes):
    return repr((call(nodes, "feed.read", from_seq=1, machines=["visit"]),
                 call(nodes, "consumer.parked", name="mail")))


# -- Recording -------------------------------------------------------------------------------------


def leave_erased_values(node, name):
    """Makes the release leave two values in its files. A change of a hold writes the delayed index rows."""
    def is_removed():
        with kit.Wire(node.addresses[0], caller="admin") as admin:
            return "error" in answer_of(admin, "order.get", {"id": f"{name} changed"})

    changed, forgotten = ERASED[name]
    call(node, "keep.hold", name="test")
    call(node, "order.create", id=f"{name} changed", machine="visit", attributes={"phone": changed})
    call(node, "keep.hold", name="test")
    call(node, "order.transition", id=f"{name} changed", event="end", attributes={"phone": "other"})
    restart(node, node.build)  # Loses the deletion of the first value's row.
    call(node, "keep.release", name="test")
    kit.eventually(is_removed, "the removal of the order")

    call(node, "keep.hold", name="test")
    call(node, "order.create", id=f"{name} forgotten", machine="patient", attributes={"phone": forgotten})
    call(node, "order.transition", id=f"{name} forgotten", event="end")
    call(node, "order.forget", id=f"{name} forgotten", reason="request")
    call(node, "keep.clean", timeout_ms=60000)
    call(node, "keep.hold", name="test")  # Writes the deletion of the second value's row again.
    restart(node, node.build)
    if not is_clean(node) or len(in_files(node, ERASED[name])) != 2:
        raise Failed("the release does not report clean files that have both values")
    node.stop()


def make_files(build, other, directory, target, pack):
    with new_cluster(build, directory, MEMBERS[:1]) as node:
        for source in VISIT, PATIENT:
            call(node, "machine.put", source=source)
        call(node, "order.create", id="kept", machine="patient", attributes={"phone": KEPT})
        leave_erased_values(node, "files")
        pack(directory, target / "leftovers-files.tar.xz")
        restart(node, other)
        kit.eventually(lambda: is_clean(node) and not in_files(node, ERASED["files"]), "the repair")
        restart(node, build)
        leave_erased_values(node, "returned")
        pack(directory, target / "leftovers-returned.tar.xz")


def make_rows(nodes):
    """Returns the seq of the first event that retention has not removed, and the list of consumers."""
    def serve(order, machine):
        call(nodes, "order.create", id=order, machine=machine)
        return call(nodes, "order.transition", id=order, event="end")["seq"]

    visit = VISIT.replace(", indexed: true", "")
    for source in visit, visit.replace("visit", "unused"), PATIENT:
        call(nodes, "machine.put", source=source)
    call(nodes, "keep.hold", name="test")
    call(nodes, "consumer.put", name="mail", machines=["patient"], from_seq=1)
    serve("forgotten", "visit")
    call(nodes, "order.forget", id="forgotten", reason="request")
    position = serve("amended", "visit") + 1
    last = serve("mailed", "patient")
    call(nodes, "consumer.done", name="mail", lease=call(nodes, "consumer.take", name="mail")["lease"],
         failed=[{"seq": position, "error": ERROR, "final": True}])
    call(nodes, "order.amend", id="amended", attributes={"phone": AMENDED}, reason="corrected")
    call(nodes, "order.forget", id="mailed", reason="request")
    call(nodes, "keep.hold", name="test", seq=last)
    kit.eventually(lambda: set(first_seqs(nodes).values()) == {last + 1}, "the removals")
    serve("amended", "visit")  # Another order with the same id, which must keep its data.
    call(nodes, "order.amend", id="amended", attributes={"phone": KEPT}, reason="corrected")
    if not all(value in visible(nodes) for value in (AMENDED, ERROR)):
        raise Failed("the release has left no erased values")
    call(nodes, "consumer.put", name="old", machines=["patient"], states=["DONE"], url="shop",
         secret_version=4)
    call(nodes, "order.create", id="imported", machine="patient", state="DONE")
    return {"position": position, "consumer": call(nodes, "consumer.list", name="old")["consumers"][0]}


def make(build, other, scratch, target, pack):
    """Writes leftovers-*.tar.xz to `target`."""
    require_other(other, "0.9.0")
    make_files(build, other, scratch / "files", target, pack)
    with new_cluster(build, scratch / "rows", MEMBERS) as nodes:
        (nodes.directory / "expected.json").write_text(json.dumps(make_rows(nodes)))
        kit.digests(MEMBERS, "admin")
        nodes.stop()
    pack(nodes.directory, target / "leftovers-rows.tar.xz")


# -- Checking --------------------------------------------------------------------------------------


def check_files(store, erased):
    """The node must delete the values by itself, report clean files only then, and repair only once."""
    node = store.nodes
    store.compare("the values before the start", in_files(node, [KEPT, *erased]), [KEPT, *erased])
    node.start()
    store.check_floor()
    kit.eventually(lambda: is_clean(node), "the end of the repair")
    store.compare("the values after the repair", in_files(node, [KEPT, *erased]), [KEPT])
    restart(node, store.build)
    store.compare("clean files after a restart", is_clean(node), True)
    call(node, "keep.clean", timeout_ms=60000)  # It would wait for another repair.
    store.compare("the number of repairs", node.logs()[0].read_text().count("indexes_checked"), 1)
    store.ask({"orders": [{"id": "kept"}]}, "order.list", machine="patient", match={"phone": KEPT})
    node.stop()


def check_consumer(store, recorded):
    """A consumer of level 5 keeps its meaning, and gets the defaults of the later parameters."""
    store.ask({"consumers": [dict(
        recorded, enters=None, skip_imported=False, match=None, include=None, concurrency=1, headers=None,
        workers=None, paused_until=None, lost=0, waiting=[], resources=None)]}, "consumer.list", name="old")
    store.ask({"events": [{"event": "@import"}]}, "consumer.take", name="old")
    store.ask({}, "consumer.put", name="old", machines=["patient"], enters=["DONE"])
    store.ask({"consumers": [{"secret_version": 4}]}, "consumer.list", name="old")


def check_rows(store):
    def is_erased():
        for address in MEMBERS:
            with kit.Wire(address, timeout=5 * kit.HANG, caller="admin") as admin:
                admin.call("keep.clean", timeout_ms=60000)
        return not in_files(nodes, [AMENDED, ERROR])

    nodes = store.nodes
    expected = json.loads((nodes.directory / "expected.json").read_text())
    store.compare("the values before the start", in_files(nodes, [AMENDED, ERROR]), [AMENDED, ERROR])
    nodes.start()
    store.check_floor()
    kit.eventually(lambda: max(first_seqs(nodes).values()) == expected["position"], "valid positions")
    kit.digests(MEMBERS, "admin")
    store.ask({"events": [{"id": "mailed"}]}, "feed.read", from_seq=expected["position"], limit=1)
    kit.eventually(lambda: AMENDED not in visible(nodes), "the erasure of the amendment")
    store.compare("the visible values", [value for value in (ERROR, KEPT) if value in visible(nodes)], [KEPT])
    kit.eventually(is_erased, "clean files")
    check_consumer(store, expected["consumer"])
    kit.digests(MEMBERS, "admin")
    nodes.stop()


def check_all(build, directory, scratch, results, _, unpack):
    check_archives(build, directory, scratch, results, unpack, LEVEL, (
        ("leftovers-files", MEMBERS[:1], lambda store: check_files(store, ERASED["files"])),
        ("leftovers-returned", MEMBERS[:1], lambda store: check_files(store, ERASED["returned"])),
        ("leftovers-rows", MEMBERS, check_rows)))
