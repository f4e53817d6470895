"""Writes the data of level 13 into a three-node cluster with access control. make-data calls make().

As in level5/story.py, part `a` is in the files of the store, and part `b` only in the log when the nodes are
killed. Timeouts are paused, so that the shop's orders stay live. Two further archives each have one node: one
is closed after a restore, and one was reverted to a disk snapshot.
"""

import json
import lzma
import shutil
import subprocess

import kit
from kit import Failed
from level5 import story as level_5
from level5.story import PARTS, flush
from level10.story import ctl
from level11 import story as level_11
from level12 import story as level_12

HERE = kit.HERE / "level13"
PORTS = range(12820, 12826)
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
FLAGS = ("--log-bytes", "1048576", "--memtable-bytes", "33554432")  # Part `b` must fit into a memtable.
NAMES = dict.fromkeys(map(str, range(2048)), 1)
NOTE = "x" * 60000
# The attributes of events that exceed a limit of level 13, each with its error and details.
OVERSIZED = (({"goods": dict(NAMES, more=1)}, 204, {"attribute": "goods", "why": "type"}),
             ({"prices": dict(NAMES, more=1)}, 204, {"attribute": "prices", "why": "type"}),
             ({"remark": "x" * 6000}, 100, {"field": "attributes", "limit": 65535}))
EDITS = 250  # So many edits of a large order exceed the cost of one log entry.
# Only the first row has the immutable value, which the release no longer omits from a request.
RENTS = "id,Transaction,cents,contract\nPART rent,t-1,5,c-1\nPART rent,t-2,7,\n"


def source_of(part, version=1):
    source = (HERE / "invoice.yaml").read_text().replace("kit.", f"{part}.")
    return source.replace("version: 1", f"version: {version}")


def edits(part):
    return [{"op": "transition", "id": f"{part} edited", "event": "change", "request_id": f"e{number}"}
            for number in range(EDITS)]


def send_rents(nodes, part, new_lines=""):
    path = nodes.directory.with_name("rents.csv")
    path.write_text((RENTS + new_lines).replace("PART", part))
    return ctl(nodes, "order", "send", path, "--event", "pay", "--request-id-column", "Transaction")


class Story(level_12.Story):
    """Writes one part, and records the questions and requests that check.py repeats."""

    def __init__(self, nodes, callers, part):
        super().__init__(nodes, callers, part)
        self.invoice = f"{part}.invoice"

    def bill_for(self, name, **attributes):
        return self.create(name, self.invoice, attributes={"mail": "eva@example.org", **attributes})

    def large_orders(self):
        """Leaves a webhook with a backlog of large events, and logs the refusals of oversized orders."""
        self.admin.call("machine.put", source=source_of(self.part))
        self.admin.call("resource.put", kind=f"{self.part}.item", name="*", capacity=1)
        self.admin.call("consumer.put", name=f"{self.part}.hook", machines=[self.invoice], events=["create"],
                        match={"number": "large"}, url=f"http://{RECEIVER}/{self.part}")
        self.owed = {"hook": [self.bill_for("large", number="large", note=NOTE)["seq"],
                              self.bill_for("wide", number="large", goods=NAMES, prices=NAMES)["seq"]]}
        self.send("wide", "reserve")
        for attributes, number, details in OVERSIZED:
            self.expect({"error": number, **details}, "order.transition", id=f"{self.part} large",
                        event="change", attributes=attributes)

    def costs(self):
        """Sends a batch whose cuts depend on the cost of large orders, and an atomic one that is refused."""
        self.bill_for("edited", note=NOTE)
        self.expect({"error": 100}, "order.batch", atomic=True, request_id="all", timeout_ms=15000,
                    operations=[{"op": "transition", "id": f"{self.part} edited", "event": "change"}] * EDITS)
        results = self.admin.call("order.batch", atomic=False, timeout_ms=15000,
                                  operations=edits(self.part))["results"]
        if len({result["receipt"]["at"] for result in results}) < 2:
            raise Failed("the batch was not cut")

    def sorted_lists(self):
        for n, cents in enumerate((70, -5, 300, 70, 12)):
            self.bill_for(f"sorted {n}", number=f"R-{cents}", cents=cents)

    def rents(self):
        self.create("rent", f"{self.part}.rent")
        send_rents(self.nodes, self.part)

    def erase(self):
        for name in "corrected", "moved", "untouched":
            self.bill_for(f"erased {name}")
            self.send(f"erased {name}", "pay")
            self.admin.call("order.forget", id=f"{self.part} erased {name}", reason="asked")

    def amendments(self):
        """Amends erased orders, which are missing a required value. Only a final state accepts that."""
        self.admin.call("machine.put", source=source_of(self.part, 2))
        self.expect({"error": 204, "why": "missing"}, "order.amend", id=f"{self.part} erased corrected",
                    state="OPEN", reason="back")
        self.write("order.amend", "erased corrected", state="VOID", reason="wrong")
        self.write("order.amend", "erased moved", machine_version=2, reason="newer")
        self.expect({"migrated": 2}, "order.migrate", machine=self.invoice, machine_version=2,
                    ids=[f"{self.part} large", f"{self.part} wide"])

    def write_all(self):
        for step in (self.prepare, self.large_orders, self.costs, self.shop, self.erase, self.amendments,
                     self.rents, self.sorted_lists):
            step()

    def later_pages(self):
        """Yields the parameters of order.list that continue each sorted list after its first order."""
        for more in ({"by": "cents"}, {"by": "cents", "at_least": 0, "below": 300, "state": "OPEN"},
                     {"by": "number", "prefix": "R-"}):
            for descending in False, True:
                params = dict(more, machine=self.invoice, descending=descending)
                yield dict(params, limit=1000,
                           cursor=self.admin.call("order.list", **params, limit=1)["cursor"])

    def questions(self):
        asked = [(method, {"id": name}) for name in self.ids for method in ("order.get", "order.history")
                 if (method, name) != ("order.history", f"{self.part} edited")]
        asked += [("order.list", params) for params in self.later_pages()]
        asked += [("order.list", {"machine": name}) for name in ("purchase", "remittance", "refund")]
        asked += [("order.refusals", {"machine": self.invoice}),
                  ("resource.get", {"kind": f"{self.part}.item", "names": ["0", "2047", "*"]}),
                  ("consumer.list", {"name": f"{self.part}.hook"})]
        return [("admin", *one) for one in asked]


def tell(nodes, callers, followed):
    """Writes both parts. The relay's archive ends with part `a`."""
    first, second = (Story(nodes, callers, part) for part in PARTS)
    first.write_all()
    level_12.archive_events(nodes, callers["admin"])
    ctl(nodes, "keep", "clean")
    flush(callers, nodes)
    with level_12.following(nodes, followed, "--keep", "3000d", "--full-every", "7d"):
        kit.eventually(lambda: list(followed.glob("*.tar")), "a full backup")
        second.write_all()
    return first, second


def follow(node, followed):
    """Runs `backup follow`, which is expected to exit by itself, and returns its exit status."""
    return subprocess.run(["timeout", "30", node.build.ctl, "-e", RESTORED, "backup", "follow", followed],
                          env=dict(node.environment, QUORDER_TOKEN=kit.token("admin")),
                          capture_output=True, check=False).returncode


def revert(node):
    """Reverts the node to before a write without an event, which its backup has."""
    data, followed = node.directories()[0], node.directory / "followed"
    snapshot = node.directory.with_name("snapshot")
    node.stop()
    shutil.copytree(data, snapshot)
    node.start(*level_5.FLAGS)
    with kit.Wire(RESTORED, caller="admin") as admin, level_5.following(node, admin, followed):
        admin.call("access.put", name="lost", may=["read"])
    node.stop()
    shutil.rmtree(data)
    snapshot.rename(data)
    node.start(*level_5.FLAGS)
    with kit.Callers(RESTORED) as callers:
        for n in range(5):
            callers["admin"].call("access.put", name=f"other-{n}", may=["read"])
        if follow(node, followed) != 1 or not any(followed.glob("*.reverted")):
            raise Failed("the backup has not recorded the revert")
    node.stop()


def make(build, scratch, target, pack):
    """Writes level13-*.tar.xz and level13.json.xz to `target`."""
    level_5.write_archives(kit.Guarded(build, scratch / "nodes", MEMBERS), target / "level13", pack, tell,
                           level_11.check_files, FLAGS)
    node = kit.Guarded(build, scratch / "closed", [RESTORED])
    with lzma.open(target / "level13.json.xz", "rt", encoding="utf-8") as file:
        until = next(receipt["seq"] for *_, receipt in json.load(file)["parts"]["b"]["repeats"]
                     if (receipt["id"], receipt["version"]) == ("b erased untouched", 2))
    node.init("restore", "--from", scratch / "backup" / "followed", "--closed", "--until", str(until))
    try:
        node.start()
    finally:
        node.kill()
    pack(node.directory, target / "level13-closed.tar.xz")
    with level_11.single_node(build, scratch / "reverted", RESTORED) as (node, _):
        revert(node)
    pack(node.directory, target / "level13-reverted.tar.xz")
