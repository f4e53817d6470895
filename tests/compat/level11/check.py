"""Opens the data of story.py with a later build, compares all recorded results, and continues to work with
the data. check-data calls check_all()."""

import math
import subprocess

import kit
from level5 import check as level_5
from level10.story import ctl

from . import story


class Store(level_5.Store):
    NAME, STORY = "level11", story

    def check_consumers(self, part):
        """Checks that skipped events stay skipped, and that another reset skips too."""
        name = f"{part}.skipping"
        self.deliver(part, "skipping")
        receipt = self.ask({}, "order.transition", id=f"{part} skipped", event="drop")
        self.ask({}, "consumer.reset", name=name, from_seq=receipt["seq"] + 1)
        self.ask({"events": []}, "consumer.take", name=name)

    def check_periods(self, part):
        """Adds imports for days with and without imports of the release. Each period must then list the
        same orders as a filter of the whole list."""
        for kind, day in ("bill", 1.75), ("notice", 10), ("bill", 0.25):
            self.ask({}, "order.create", id=f"{part} later {day}", machine=f"{part}.{kind}", state="OPEN",
                     created_at=story.PAST, since=story.time_of(day))
        admin = self.callers["admin"]
        for machine in f"{part}.bill", f"{part}.notice":
            orders = admin.call("order.list", machine=machine, limit=1000)["orders"]
            for params in story.period_lists(machine):
                after, before = params.get("entered_after", 0), params.get("entered_before", math.inf)
                wanted = [{"id": order["id"]} for order in orders if after < order["entered_at"] < before
                          and params.get("state") in (None, order["state"])]
                self.ask({"orders": wanted[::-1] if "descending" in params else wanted}, "order.list",
                         **params)

    def check_payments(self, part):
        """Checks that the release's rows count as already sent, and that an appended row is sent."""
        for name, paid, *new_rows in (("plain", 17), ("late", 12), ("imported", 5),
                                      ("plain", 26, "t-4,9,paid")):
            self.compare(f"the rows of {part} {name}", story.send_payments(self.nodes, part, name, *new_rows),
                         {"moved": len(new_rows), "unchanged": len(story.PAYMENTS[name]) - 1, "refused": 0})
            self.compare(f"the payments of {part} {name}", self.order(f"{part} {name}")["attributes"]["paid"],
                         paid)

    def check_consent(self, part):
        """Checks that `rules` accepts a changed rule, but not the end of an order."""
        for accept, count in ([], 0), (["rules"], 1), (["enters"], 1):
            self.ask({"migrated": count}, "order.migrate", machine=f"{part}.bill", machine_version=2,
                     ids=[f"{part} open twin", f"{part} sent twin"], accept=accept)

    def check_work(self, parts):
        for part in parts if self.is_restored else ():
            for name in parts[part]["owed"]:
                self.ask({}, "consumer.start", name=f"{part}.{name}")
        self.compare("the headers of updated webhooks",
                     [[headers["X-Old"], headers["X-New"]] for _, headers, _ in self.check_webhooks()],
                     [["1", "2"]] * len(parts))
        for step in (self.check_repeats, self.check_consumers, self.check_periods, self.check_payments,
                     self.check_consent):
            for part in parts:
                step(part)


def check_pruning(store, followed):
    """Adds two full backups to the release's directory. Only these two must remain."""
    nodes, oldest = store.nodes, next(followed.glob("*.tar"))
    nodes.start()
    with kit.Wire(nodes.addresses[0], caller="admin") as admin:
        for _ in range(2):
            admin.call("order.transition", id="filler", event="note")
            ctl(nodes, "backup", "create", followed)
    with subprocess.Popen([store.build.ctl, "-e", nodes.addresses[0], "backup", "follow", followed,
                           "--keep", "2"],
                          env=dict(nodes.environment, QUORDER_TOKEN=kit.token("admin")),
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as follower:
        try:
            kit.eventually(lambda: not oldest.exists(), "the deletion of the oldest full backup")
        finally:
            follower.terminate()
    store.compare("the number of full backups", len(list(followed.glob("*.tar"))), 2)
    kit.command(store.build.ctl, "backup", "verify", followed)
    nodes.stop()


def start_single(store):
    store.nodes.addresses, store.callers.address = [story.RESTORED], story.RESTORED
    store.nodes.start()


def check_cleaning(store):
    """Checks that `keep.clean` completes the release's cleaning, and reaches the old checkpoints too."""
    directory = store.nodes.directory
    store.compare("erased bytes before the start", bool(kit.files_with(directory, story.ERASED)), True)
    start_single(store)
    with store.callers:
        store.callers["admin"].timeout = kit.HANG
        store.ask({}, "keep.clean", timeout_ms=50000)
        store.compare("the files with erased bytes", kit.files_with(directory, story.ERASED), [])
        store.ask({"attributes": {}}, "order.get", id="erased")
        store.ask({"attributes": {"mail": story.KEPT}}, "order.get", id="kept")
    store.nodes.stop()


def check_indexing(store):
    """Checks that this build finishes the release's index, with the orders from before and after its stop."""
    search = {"machine": "tagged", "match": {"tags": "north"}}
    start_single(store)
    with store.callers:
        kit.eventually(lambda: store.callers["admin"].call("order.list", **search)["complete"], "the index")
        store.ask({"orders": [{"id": name} for name in ("early", "moved", "late")]}, "order.list", **search)
    store.nodes.stop()


def check_all(build, directory, scratch, results, read, unpack):
    def check_stopped(store):
        store.check()
        backup = store.nodes.directory.with_name("backup")
        unpack(directory / "level11-followed.tar.xz", backup)
        check_pruning(store, backup / "followed")

    level_5.check_all(build, directory, scratch, results, read, unpack, Store, (
        ("killed", Store.check), ("stopped", check_stopped), ("followed", Store.check),
        ("cleaning", check_cleaning), ("indexing", check_indexing)))
