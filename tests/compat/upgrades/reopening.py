"""Takes recorded data through `restore --closed --until` and `recover --closed`, up to `cluster open`.

The level must rise while the cluster is closed and paused, and the cluster must stay so."""

import json

import kit

from .archives import checking

RECEIPTS_MAX = 300  # Of the base story, which has thousands.
# A further rewind would revive an erased order, and `cluster open` would then require manual steps.
LOST_RECEIPTS = {"level8-followed.tar.xz": 1}
PROBE = """
machine: reopened
version: 1
initial: OPEN
states: {OPEN: {}, DONE: {final: true}}
events: {close: {from: OPEN, to: DONE}}
"""


def receipts_of(repeats):
    """Returns the latest receipts among recorded requests, oldest first."""
    receipts = [result for *_, method, _, result in repeats if method in ("order.create", "order.transition")]
    return sorted(receipts, key=lambda receipt: receipt["seq"])[-RECEIPTS_MAX:]


def check_closed(store, report):
    store.check_floor()
    store.ask({"closed": json.loads(report.read_text())["closure"], "timeouts_paused": True},
              "cluster.status", "root")
    with kit.Wire(store.nodes.addresses[0]) as stranger:
        try:
            stranger.once("order.get_many", {"ids": ["-"]})
            store.faults.append("a closed cluster has served a client")
        except kit.Refused as refused:
            store.compare("a closed cluster", refused.details, {"code": "unavailable", "reason": "closed"})


def check_opening(store, kept, lost=()):
    """Starts a closed member, which must have the events of the receipts `kept` and none of `lost`. Then
    opens it."""
    node = store.nodes
    address, report = node.addresses[0], node.directories()[0] / "lost.json"
    node.start(*store.build.without_grace)
    check_closed(store, report)
    store.callers.close()
    node.kill()
    node.start(*store.build.without_grace)
    check_closed(store, report)
    for receipt in kept:
        store.ask({"events": [{key: receipt[key] for key in ("seq", "at", "version", "to")}]},
                  "order.history", "root", id=receipt["id"], from_version=receipt["version"], limit=1)
    last = store.callers["root"].call("backup.point")["seq"]
    store.compare("events after the restore point", [one["seq"] for one in lost if one["seq"] <= last], [])
    kit.command(store.build.ctl, "-e", address, "cluster", "open", report, "--accept-loss",
                "--start-consumers", "--secret-file", node.directory.with_suffix(".secret"),
                env=node.environment)
    status = store.ask({"timeouts_paused": True, "level": max(kit.FLOOR, store.expected["level"])},
                       "cluster.status", "root")
    store.compare("the closure after `cluster open`", status.get("closed"), None)
    store.ask({}, "access.put", "root", name="client", may=["read", "write"],
              tokens=[kit.token_digest("client")])
    store.ask({}, "machine.put", "root", source=PROBE)
    store.ask({"version": 1}, "order.create", "client", id="reopened", machine="reopened")
    store.ask({"changed": True}, "timeouts.resume", "root")
    node.stop()


def check_restore(build, archive, scratch, results, unpack, address, level, receipts):
    """Rewinds to one of the last receipts, which are in the log of the backup."""
    until = receipts[-1 - LOST_RECEIPTS.get(archive.name, 3)]
    place = scratch / f"rewound-{archive.name.removesuffix('.tar.xz')}"
    with checking(build, archive, place, results, [address], {"level": level}) as store:
        unpack(archive, place / "backup")
        store.nodes.init("restore", "--from", place / "backup" / "followed", "--closed",
                         "--until", str(until["seq"]))
        # An event is restored together with its log entry, whose events have the same time.
        check_opening(store, [one for one in receipts if one["seq"] <= until["seq"]],
                      [one for one in receipts if one["seq"] > until["seq"] and one["at"] > until["at"]])


def check_recovery(build, archive, scratch, results, unpack, address, level, receipts):
    """Recovers the first of three members."""
    place = scratch / f"recovered-{archive.name.removesuffix('.tar.xz')}"
    with checking(build, archive, place, results, [address], {"level": level}) as store:
        unpack(archive, store.nodes.directory)
        kit.command(build.server, "recover", "--data", store.nodes.directories()[0], "--cluster", "recovered",
                    "--closed")
        check_opening(store, receipts)


def check_base(build, directory, scratch, results, read, unpack, cluster, restored):
    """`cluster` is the expected data of the three members, and `restored` an address for the backup."""
    level = cluster.get("level", 1)
    check_recovery(build, min(directory.glob("cluster-*.tar.xz")), scratch, results, unpack,
                   cluster["addresses"][0], level, receipts_of(cluster["repeats"]))
    if (backup := directory / "followed.tar.xz").exists():
        check_restore(build, backup, scratch, results, unpack, restored, level,
                      receipts_of(read(directory / "backup.json.xz")["repeats"]))


def check_level(build, directory, scratch, results, read, unpack, store_class):
    """Checks a level's story, but only in the set of the release that has introduced the level."""
    name, story = store_class.NAME, store_class.STORY
    if not (path := directory / f"{name}.json.xz").exists():
        return
    expected = read(path)
    if story.__package__ == f"level{expected['level']}":
        receipts = receipts_of(one for part in expected["parts"].values() for one in part["repeats"])
        check_recovery(build, directory / f"{name}-killed.tar.xz", scratch, results, unpack,
                       expected["addresses"][0], expected["level"], receipts)
        check_restore(build, directory / f"{name}-followed.tar.xz", scratch, results, unpack, story.RESTORED,
                      expected["level"], receipts)
