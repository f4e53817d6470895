"""Opens the data of story.py with a later build, compares all recorded results, and continues to work with
the data. check-data calls check_all()."""

import kit
from level5 import check as level_5
from level5.story import FLAGS, answer_of, flush
from level12 import check as level_12
from upgrades import reopening

from . import story


class Store(level_12.Store):
    NAME, STORY = "level13", story

    def check_cursors(self):
        for _, method, params, wanted in self.expected["answers"]:
            if "cursor" in params:
                self.compare(f"the page {params}", answer_of(self.callers["admin"], method, params), wanted)

    def check_large_orders(self, part):
        """Checks that a stored order holds its 2,048 items and releases them, and that a large one moves."""
        other = {"id": f"{part} sorted 0", "event": "reserve"}
        self.ask({}, "order.transition", id=other["id"], event="change", attributes={"goods": {"2047": 1}})
        self.refused(208, {"available": 0}, "order.transition", **other)
        for name in "wide", "large":
            self.ask({"to": "PAID"}, "order.transition", id=f"{part} {name}", event="pay")
        self.ask({"to": "RESERVED"}, "order.transition", **other)
        self.compare("the large value", self.order(f"{part} large")["attributes"]["note"], story.NOTE)

    def check_cuts(self, part):
        first, *_, last = story.edits(part)
        self.ask({"results": [{"receipt": {"version": version, "replayed": True}}
                              for version in (2, story.EDITS + 1)]},
                 "order.batch", atomic=False, operations=[first, last])

    def check_amendments(self, part):
        amendment = {"id": f"{part} erased untouched", "reason": "wrong"}
        self.refused(204, {"attribute": "mail", "why": "missing"}, "order.amend", state="OPEN", **amendment)
        self.ask({"to": "VOID"}, "order.amend", state="VOID", **amendment)

    def check_files(self, part):
        """Checks that the release's rows count as already sent, and that an appended row is sent."""
        self.compare(f"the rows of {part}", story.send_rents(self.nodes, part, "PART rent,t-3,9,\n"),
                     {"moved": 1, "unchanged": 2, "refused": 0})
        self.compare(f"the payments of {part}", self.order(f"{part} rent")["attributes"]["paid"], 21)

    def check_work(self, parts):
        self.check_cursors()
        for part in parts if self.is_restored else ():
            self.ask({}, "consumer.start", name=f"{part}.hook")
        self.check_webhooks()
        self.check_shop(parts)
        for step in (self.check_repeats, self.check_large_orders, self.check_cuts, self.check_amendments,
                     self.check_files):
            for part in parts:
                step(part)
        if not self.build.relay.exists():
            kit.skip("the relay", "the build has no quorder-relay")
        elif self.kind == "stopped":
            self.check_archive()


def check_closed(store):
    """Checks that the release's lost.json opens the node, and reapplies the lost erasure."""
    store.nodes.addresses, store.callers.address = [story.RESTORED], story.RESTORED
    with store.callers:
        reopening.check_opening(store, kept=[])
        store.callers.close()
        store.nodes.start()
        store.ask({"attributes": {}, "state": "PAID"}, "order.get", id="b erased untouched")
        store.ask({"orders": [None]}, "order.get_many", ids=["b sorted 0"])
    store.nodes.stop()


def check_reverted(store):
    """Checks that `backup follow` does not add a second history to the release's backup. Once the log is
    trimmed, only the backup's file *.reverted shows the loss."""
    node, followed = store.nodes, store.nodes.directory / "followed"
    node.addresses = [story.RESTORED]
    node.start(*FLAGS)
    with kit.Callers(story.RESTORED) as callers:
        end = {"index": callers["admin"].call("backup.point")["index"], "restorable_epoch": 0}
        while "error" not in answer_of(callers["admin"], "backup.log", end):
            flush(callers, node)
    store.compare("the exit status of `backup follow`", story.follow(node, followed), 1)
    store.compare("the number of full backups", len(list(followed.glob("*.tar"))), 1)
    node.stop()


def check_all(*arguments):
    level_5.check_all(*arguments, Store,
                      (*level_5.RUNS[:3], ("closed", check_closed), ("reverted", check_reverted)))
