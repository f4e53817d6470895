"""Writes the data of level 10 into a three-node cluster with access control. make-data calls make().

As in level5/story.py, part `a` is in the files of the store, and part `b` only in the log when the nodes are
killed. A further archive has one node that is closed after a restore.
"""

import json
import lzma
import struct
import subprocess

import kit
from kit import Failed
from level5 import story as level_5
from level5.story import PARTS, flush
from level8 import story as level_8

HERE = kit.HERE / "level10"
PORTS = range(12780, 12786)
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
UNLESS_WAITING, UNLESS_FREE = 2, 3  # The kinds of guards in the log entry of a take.
# The files of `order send`, by the name of their order: header, rows and options.
PAYMENTS = {"run": ("id,cents", ["5", "5", "7"], ["--run", "march"]),
            "dated": ("id,cents,entered_at", ["5,2026-03-01T10:00:00Z"], []),
            "dated-run": ("id,cents,entered_at", ["5,2026-03-01T10:00:00Z", "5,2026-03-02T10:00:00Z"],
                          ["--run", "march"])}


def source_of(name, part):
    return (HERE / f"{name}.yaml").read_text().replace("kit.", f"{part}.")


def ctl(nodes, *words):
    """Runs quorderctl as `admin`, and returns its JSON."""
    return json.loads(kit.command(nodes.build.ctl, "-e", nodes.addresses[0], "-o", "json", *words,
                                  env=dict(nodes.environment, QUORDER_TOKEN=kit.token("admin"))))


def send_payments(nodes, part, name, attribute, *options):
    header, rows, _ = PAYMENTS[name]
    path = nodes.directory.with_name("payments.csv")
    path.write_text(header + "\n" + "".join(f"{part} {name},{row}\n" for row in rows))
    ctl(nodes, "order", "send", path, "--state", "PAID", "--event", "pay", "--map", f"cents={attribute}",
        *options)


def undo(nodes, part, name):
    ctl(nodes, "order", "undo", "--since", "2026-01-01T00:00:00Z", "--id", f"{part} {name}",
        "--event", "cancel", "--end", f"{part}.refund=VOID", "--restart", "PACKING", "--reason", "mistake")


def take_of(part, lane, **params):
    return {"machine": f"{part}.sale", "state": "OPEN", "event": "pack", "match": {"lane": lane}, **params}


def copy_off_site(nodes, followed, bucket):
    """Continues a backup until it has been copied once. Like a `sync`, the command keeps only the files
    that are in $1."""
    bucket.mkdir(exist_ok=True)
    command = 'test -e "$BUCKET.done" || { rm -r "$BUCKET" && cp -r "$1"/. "$BUCKET" && :>"$BUCKET.done"; }'
    environment = dict(nodes.environment, QUORDER_TOKEN=kit.token("admin"), BUCKET=str(bucket))
    with subprocess.Popen([nodes.build.ctl, "-e", nodes.addresses[0], "backup", "follow", followed,
                           "--keep", "3000d", "--copy", command], env=environment,
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as follower:
        try:
            kit.eventually(bucket.with_suffix(".done").exists, "an off-site copy")
        finally:
            follower.terminate()
    bucket.with_suffix(".done").unlink()


def encode_guard(kind, name, number):
    return bytes([kind, len(name)]) + name.encode() + struct.pack("<Q", number)


class Story(level_8.Story):
    """Writes one part, and records the questions and requests that check.py repeats."""

    def __init__(self, nodes, callers, part):
        super().__init__(callers, part)
        self.nodes, self.sale, self.ware = nodes, f"{part}.sale", f"{part}.ware"
        self.logged_guards = []  # Encoded guards that the log must contain.

    def sell(self, name, *events, **attributes):
        receipt = self.create(name, self.sale, since=level_5.PAST, attributes=attributes)
        for event in events:
            receipt = self.send(name, event)
        return receipt["seq"]

    def prepare(self):
        self.admin.call("access.set", enabled=True)
        for name in "refund", "sale@1":
            self.admin.call("machine.put", source=source_of(name, self.part))
        self.admin.call("resource.put", kind=self.ware, name="mug", capacity=9)

    def race(self, lane, amounts, capacity, taken):
        """Queues orders for an item of which 3 units are free. Then pipelines a new capacity and takes, so
        that the leader searches before that capacity applies. Returns the orders' seqs."""
        item = {"kind": self.ware, "name": f"{self.part}.{lane}"}
        self.admin.call("resource.put", capacity=3, **item)
        seqs = [self.sell(f"{lane} {n}", lane=lane, goods={item["name"]: amount})
                for n, amount in enumerate(amounts)]
        with kit.Wire(self.admin.call("hello")["leader"], caller="admin") as leader:
            _, *results = leader.call_many([("resource.put", dict(item, capacity=capacity)),
                                            *[("order.take", take_of(self.part, lane))] * 2])
        found = sorted(order["id"] for result in results for order in result["orders"])
        if found != [f"{self.part} {lane} {n}" for n in taken]:
            raise Failed(f"the takes of the lane {lane} have returned {found}")
        return seqs

    def guards(self):
        """Logs both kinds of guards, passed and failed."""
        for lane, capacity, taken in ("same", 3, [1]), ("more", 4, [1]), ("enough", 5, [0]):
            self.race(lane, [5, 1], capacity, taken)
            self.logged_guards.append(encode_guard(UNLESS_FREE, f"{self.part}.{lane}", 3))
        # The second take has a guard for the order of the first, which the lower capacity refuses.
        for lane, capacity, taken in ("served", 3, [0, 1]), ("refused", 1, [1]):
            first, _ = self.race(lane, [2, 1], capacity, taken)
            self.logged_guards.append(encode_guard(UNLESS_WAITING, f"{self.part} {lane} 0", first))

    def failures(self):
        self.sell("failing", lane="failing")
        for _ in range(2):
            self.admin.call("order.take", **take_of(self.part, "failing", failed="fail", retry_ms=[]))
            self.send("failing", "fail", reason="torn")

    def payments(self):
        for name in PAYMENTS:
            self.sell(name)
            send_payments(self.nodes, self.part, name, "cents", *PAYMENTS[name][2])

    def mistakes(self):
        """Cancels two orders, and undoes one cancellation. The webhook does not receive the undo."""
        self.admin.call("consumer.put", name=f"{self.part}.hook", machines=[self.sale], enters=["PACKING"],
                        match={"lane": "wrong"}, url=f"http://{RECEIVER}/{self.part}")
        self.owed = {"hook": []}
        for name in "undone", "cancelled":
            self.owed["hook"].append(self.sell(name, "pack", lane="wrong", goods={"mug": 2}))
            self.send(name, "cancel")
        undo(self.nodes, self.part, "undone")

    def migrations(self):
        """Migrates without consent and with `enters`, and sends an event with the other version's name."""
        for twin in "", " twin":
            self.sell(f"open{twin}")
            self.sell(f"shipped{twin}", "pack", "ship")
        self.admin.call("machine.put", source=source_of("sale@2", self.part))
        for accept, count in ([], 0), (["enters"], 2):
            self.expect({"migrated": count}, "order.migrate", machine=self.sale, machine_version=2,
                        ids=[f"{self.part} open", f"{self.part} shipped"], accept=accept)
        self.send("open", "pay", attributes={"cents": 3})
        self.send("open twin", "pay", attributes={"price": 3})

    def restrictions(self):
        """Ends with the changes that restore_closed() loses."""
        leaked = f"{self.part}.leaked"
        self.admin.call("access.put", name=leaked, may=["read"], tokens=[kit.token_digest(leaked)])
        self.sell("erased", "close", mail="eva@shop.example")
        self.admin.call("access.remove", name=leaked)
        self.admin.call("order.forget", id=f"{self.part} erased", reason="asked")
        self.admin.call("keep.hold", name=f"{self.part}.lawsuit", machine=self.sale)
        self.sell("lost")

    def write_all(self):
        for step in (self.prepare, self.guards, self.failures, self.payments, self.mistakes, self.migrations,
                     self.restrictions):
            step()

    def questions(self):
        """Returns the reads whose results describe the part, each as (principal, method, params)."""
        asked = [(method, {"id": name}) for name in self.ids for method in ("order.get", "order.history")]
        asked += [("resource.list", {"kind": self.ware}), ("order.count", {"machine": f"{self.part}.refund"})]
        return [("admin", *one) for one in asked]


def tell(nodes, callers, followed):
    """Writes both parts, and the off-site copy `bucket` next to the backup. Returns the stories."""
    first, second = (Story(nodes, callers, part) for part in PARTS)
    first.write_all()
    flush(callers, nodes)
    with level_5.following(nodes, callers["admin"], followed):
        second.write_all()
    log = b"".join(path.read_bytes() for path in followed.glob("*.log"))
    if missing := [guard for guard in second.logged_guards if guard not in log]:
        raise Failed(f"the leader has searched too late to log the guards {missing}; run this again")
    copy_off_site(nodes, followed, followed.with_name("bucket"))
    return first, second


def check_files(directory):
    """Fails unless part `a` is in the store of a killed node, and `b` is not."""
    in_store = [any(name.endswith(".sst") for name in kit.files_with(directory, text))
                for text in ("a.lawsuit", "b.refund")]
    if in_store != [True, False]:
        raise Failed(f"the parts in the store of {directory.name}: {in_store}")


def restore_closed(node, followed, expected):
    """Restores the state just before the restrictions of part `b`."""
    until = max(receipt["seq"] for *_, receipt in expected["parts"]["b"]["repeats"]
                if receipt["id"] == "b erased")
    node.init("restore", "--from", followed, "--closed", "--until", str(until))


def make(build, scratch, target, pack):
    """Writes level10-*.tar.xz and level10.json.xz to `target`. `pack(directory, archive)` packs a
    directory."""
    level_5.write_archives(kit.Guarded(build, scratch / "nodes", MEMBERS), target / "level10", pack, tell,
                           check_files)
    node = kit.Guarded(build, scratch / "closed", [RESTORED])
    with lzma.open(target / "level10.json.xz", "rt", encoding="utf-8") as file:
        restore_closed(node, scratch / "backup" / "followed", json.load(file))
    try:
        node.start()
    finally:
        node.kill()
    pack(node.directory, target / "level10-closed.tar.xz")
