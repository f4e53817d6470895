"""Opens the data of story.py with a later build, compares all recorded results, and continues to work with
the data. check-data calls check_all()."""

import json
import shutil

import kit
from level5 import check as level_5
from level5.story import answer_of

from . import story


class Store(level_5.Store):
    NAME, STORY = "level10", story

    def check_queues(self, part):
        """Checks that stored failures count, and that a blocked order gets the units that arrive."""
        self.ask({"orders": [{"id": f"{part} failing", "attempt": 3}]}, "order.take",
                 **story.take_of(part, "failing", failed="fail", retry_ms=[]))
        for capacity, orders in (5, []), (6, [{"id": f"{part} more 0"}]):
            self.ask({}, "resource.put", kind=f"{part}.ware", name=f"{part}.more", capacity=capacity)
            self.ask({"orders": orders}, "order.take", **story.take_of(part, "more"))

    def check_payments(self, part):
        """Checks that `order send` recognises the rows that the release has sent, also after a rename, and
        without the option --run, which 0.10.0 has removed."""
        for name, paid in ("run", 17), ("dated", 5), ("dated-run", 10):
            story.send_payments(self.nodes, part, name, "price")
            self.compare(f"the payments of {part} {name}", self.order(f"{part} {name}")["attributes"]["paid"],
                         paid)

    def check_undo(self, part):
        """Checks that a rerun changes nothing, and that an event of the release can be undone."""
        for name in "undone", "cancelled":
            story.undo(self.nodes, part, name)
            self.ask({"state": "PACKING", "version": 4}, "order.get", id=f"{part} {name}")
        self.ask({"states": {"VOID": 2}}, "order.count", machine=f"{part}.refund")
        self.ask({"held": 4}, "resource.put", kind=f"{part}.ware", name="mug", capacity=9)

    def check_consent(self, part):
        """Checks that `enters` accepts both a changed rule and the end of an order."""
        for accept, count in ([], 0), (["enters"], 2):
            self.ask({"migrated": count}, "order.migrate", machine=f"{part}.sale", machine_version=2,
                     ids=[f"{part} open twin", f"{part} shipped twin"], accept=accept)
        self.ask({"attributes": {"price": 3, "paid": 3}}, "order.get", id=f"{part} open twin")
        self.ask({"final": True}, "order.get", id=f"{part} shipped twin")

    def check_work(self, parts):
        for part in parts if self.is_restored else ():
            self.ask({}, "consumer.start", name=f"{part}.hook")
        self.check_webhooks()
        for step in (self.check_repeats, self.check_queues, self.check_payments, self.check_undo,
                     self.check_consent):
            for part in parts:
                step(part)


def check_copies(store):
    """After the usual checks, restores the release's off-site copy. This build then continues the backup and
    replaces that copy, which must have the same data."""
    store.check()
    nodes, backup = store.nodes, store.nodes.directory.with_name("backup")
    for is_of_release in True, False:
        shutil.rmtree(nodes.directory)
        nodes.init("restore", "--from", backup / "bucket")
        nodes.start()
        store.check_answers(story.RESTORED, "order.")
        if is_of_release:
            story.copy_off_site(nodes, backup / "followed", backup / "bucket")
        nodes.stop()


def check_opening(store):
    """Checks that the node is still closed, and that the release's lost.json restores the restrictions."""
    node = store.nodes
    node.addresses, store.callers.address = [story.RESTORED], story.RESTORED
    report = node.directories()[0] / "lost.json"
    node.start()
    store.check_floor()
    with store.callers, kit.Wire(story.RESTORED) as stranger:
        store.ask({"closed": json.loads(report.read_text())["closure"]}, "cluster.status", "root")
        store.ask({"attributes": {"mail": "eva@shop.example"}}, "order.get", "root", id="b erased")
        try:
            store.callers["admin"].once("order.get", {"id": "b erased"})
            store.faults.append("a closed cluster has served a client")
        except kit.Refused as refused:
            store.compare("a closed cluster", refused.details, {"code": "unavailable", "reason": "closed"})
        kit.command(store.build.ctl, "-e", story.RESTORED, "cluster", "open", report, "--accept-loss",
                    "--start-consumers", "--secret-file", node.directory.with_suffix(".secret"),
                    env=node.environment)
        store.ask({"attributes": {}}, "order.get", id="b erased")
        store.ask({"orders": [None]}, "order.get_many", ids=["b lost"])
        store.ask({"holds": [{"name": "a.lawsuit"}, {"name": "b.lawsuit"}]}, "keep.status")
        store.ask({"consumers": [{"stopped": None}] * 2}, "consumer.list")
        store.ask({"changed": True}, "timeouts.resume")
        store.compare("a revoked token", answer_of(stranger, "hello", {"token": kit.token("b.leaked")}),
                      {"error": 102})
    node.stop()


def check_all(*arguments):
    level_5.check_all(*arguments, Store,
                      (*level_5.RUNS[:2], ("followed", check_copies), ("closed", check_opening)))
