"""Three members that were killed during concurrent writes, and the list of acknowledged writes.

The members' logs end at different entries, and one member is far behind. With --with, that earlier release
creates the cluster, which then keeps its level."""

import itertools
import signal
import threading

import kit
from kit import Failed, Refused
from level5.story import flush

from .archives import checking, new_cluster, restart

PORTS = range(12830, 12833)
MEMBERS = [f"127.0.0.1:{port}" for port in PORTS]
WRITERS = 12
WRITES = 300  # In each of three phases: before a snapshot, after it, and while one member is suspended.
PIPELINED = 100  # With more retries in flight, they would time out on a busy host.
RECEIPT = "id", "seq", "version", "at", "to"
SOURCE = """
machine: parcel
version: 1
initial: NEW
attributes:
  code:  {type: string, unique: true}
  goods: {type: counts}
  scans: {type: integer}
  step:  {type: integer}
resources:
  box: goods
states:
  NEW:    {}
  PACKED: {holds: [box]}
  GONE:   {final: true}
events:
  pack: {from: NEW, to: PACKED}
  scan: {from: PACKED, requires: [step], set: {scans: scans + step}}
  lose: {from: PACKED, to: GONE}
"""


def requests_of(writer):
    for n in itertools.count():
        name = f"{writer}-{n}"
        yield "order.create", {"id": name, "request_id": "create", "machine": "parcel",
                               "attributes": {"code": name, "goods": {"small": 1}}}
        yield "order.transition", {"id": name, "request_id": "pack", "event": "pack"}
        for step in 1, 2:
            yield "order.transition", {"id": name, "request_id": f"scan {step}", "event": "scan",
                                       "attributes": {"step": step}}


class Load:
    """Writers that each have one request in flight, until the members are killed."""

    def __init__(self, addresses):
        self.acknowledged, self.unanswered = [], []
        self.threads = [threading.Thread(target=self.write, args=(n, addresses[n % len(addresses)]))
                        for n in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def write(self, writer, address):
        with kit.Wire(address, timeout=kit.HANG, caller="admin") as wire:
            for method, params in requests_of(writer):
                try:
                    receipt = wire.call(method, **params)
                except (Failed, OSError):
                    self.unanswered.append([method, params])
                    return
                self.acknowledged.append([method, params, {key: receipt[key] for key in RECEIPT}])

    def wait_for_more(self):
        count = len(self.acknowledged) + WRITES
        kit.eventually(lambda: len(self.acknowledged) >= count, f"{count} writes")


def make(build, other, scratch, target, pack):
    """Writes under-load.tar.xz and under-load.json.xz to `target`."""
    with new_cluster(other or build, scratch / "nodes", MEMBERS) as nodes:
        if other:
            restart(nodes, build)
        with kit.Callers(MEMBERS[0]) as callers:
            admin = callers["admin"]
            admin.call("machine.put", source=SOURCE)
            admin.call("resource.put", kind="box", name="small", capacity=10**6)
            level, load = admin.call("cluster.status")["level"], Load(MEMBERS)
            load.wait_for_more()
            flush(callers, nodes)
            load.wait_for_more()
            follower = (MEMBERS.index(admin.call("hello")["leader"]) + 1) % len(MEMBERS)
        nodes.processes[follower].send_signal(signal.SIGSTOP)
        load.wait_for_more()
    for thread in load.threads:
        thread.join()
    if len(load.unanswered) != WRITERS:
        raise Failed("a writer has ended before the kill")
    pack(nodes.directory, target / "under-load.tar.xz")
    kit.write_json(target / "under-load.json.xz", {
        "level": level, "acknowledged": load.acknowledged, "unanswered": load.unanswered})


def check_member(store, address):
    """Checks that the member's own store has the event of each acknowledged write."""
    receipts = [receipt for *_, receipt in store.expected["acknowledged"]]
    local = {"consistency": "local", "min_seq": max(receipt["seq"] for receipt in receipts)}
    with kit.Wire(address, caller="admin") as wire:
        wire.call("order.get_many", ids=["-"], **local)
        events = {event["seq"]: event for event in wire.feed()}
    for receipt in receipts:
        store.compare(f"the write {receipt['seq']} at {address}", events.get(receipt["seq"], {}), receipt)


def check(store):
    nodes, expected = store.nodes, store.expected
    nodes.start()
    store.check_floor()
    kit.digests(MEMBERS, "admin")
    for address in MEMBERS:
        check_member(store, address)
    admin = store.callers["admin"]
    repeats = [result for writes in itertools.batched(expected["acknowledged"], PIPELINED)
               for result in admin.call_many([(method, params) for method, params, _ in writes])]
    for found, (_, params, receipt) in zip(repeats, expected["acknowledged"]):
        store.compare(f"a retry of {params}", str(found) if isinstance(found, Refused) else found,
                      dict(receipt, replayed=True), "acknowledged writes")
    # After their retries, the unanswered requests have also been executed exactly once.
    for method, params in expected["unanswered"]:
        store.ask({"id": params["id"]}, method, **params)
    requests = [params for _, params, *_ in expected["acknowledged"] + expected["unanswered"]]
    events = [event for event in admin.feed() if event["machine"] == "parcel"]
    store.compare("the executed requests", sorted([one["id"], one["request_id"]] for one in events),
                  sorted([one["id"], one["request_id"]] for one in requests))
    store.ask({"resources": [{"held": sum(one["request_id"] == "pack" for one in requests)}]},
              "resource.get", kind="box", names=["small"])
    kit.upgrade(admin, kit.NEWEST_LEVEL)
    kit.digests(MEMBERS, "admin")
    nodes.stop()


def check_all(build, directory, scratch, results, read, unpack):
    if (archive := directory / "under-load.tar.xz").exists():
        expected = read(directory / "under-load.json.xz")
        with checking(build, archive, scratch / "under-load", results, MEMBERS, expected) as store:
            unpack(archive, store.nodes.directory)
            check(store)
