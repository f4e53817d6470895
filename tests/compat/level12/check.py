"""Opens the data of story.py with a later build, compares all recorded results, and continues to work with
the data. check-data calls check_all()."""

import gzip
import json
import shutil

import kit
from level5 import check as level_5
from level7 import postgres
from level10.story import ctl
from level11 import check as level_11
from level11.story import time_of

from . import story


class Store(level_11.Store):
    NAME, STORY = "level12", story

    def check_refusals(self, part):
        """Checks that the floor accepts the commands that the log has refused at level 12."""
        for attributes, *_ in story.OVERSIZED:
            self.ask({"replayed": False}, "order.transition", id=f"{part} large", event="change",
                     attributes=attributes)
        self.refused(204, {"attribute": "mail", "why": "missing"}, "order.amend", **story.AMENDMENT)

    def check_cursors(self):
        """Checks that quorderctl continues the release's cursors, also after an upgrade."""
        for _, method, params, wanted in self.expected["answers"]:
            if method == "order.list" and "cursor" in params:
                self.ask(wanted, method, **params)
                if params["machine"] == "a.bill" and params.get("state"):
                    page = ctl(self.nodes, "order", "list", "a.bill", "--state", params["state"], "--cursor",
                               params["cursor"], *["--newest"] * params["descending"])
                    self.compare("order list --cursor", page["orders"], wanted["orders"])

    def check_months(self, part):
        self.ask({}, "order.transition", id=f"{part} rent", event="extend", attributes={"months": 13})
        self.compare("28 February 2027", self.order(f"{part} rent")["attributes"]["due"], time_of(365 + 58))

    def check_bookings(self, part):
        """Checks that the release's bookings are recognised, so that no item is booked twice."""
        for name, items in story.BOOKINGS.items():
            self.compare(f"the booking {part}.{name}", story.book_file(self.nodes, part, name),
                         {"orders": 2, "booked": 0, "booked_before": len(items)})
            self.ask({"resources": [{"capacity": 3}] * 2}, "resource.get", kind=f"{part}.stock",
                     names=[items[0], items[-1]])

    def check_files(self, part):
        """Checks that the release's rows count as already sent, and that an appended row is sent."""
        for name, line in (("payments", "PART.ch_4,PART.B-3,2.00,EUR,Paid"),
                           ("refunds", "re_4,PART.ch_2,-2.00,EUR,Succeeded"), ("rents", "PART rent,t-3,9,,")):
            self.compare(f"the rows of {part} {name}", story.send_file(self.nodes, part, name, line),
                         {"moved": 1, "unchanged": 2, "refused": 0})
        for name, attribute, cents in (".ch_2", "refunded_cents", 300), (" rent", "paid", 21):
            self.compare(f"{attribute} of {part}{name}", self.order(part + name)["attributes"][attribute],
                         cents)

    def check_shop(self, parts):
        """Runs the release's handlers and workers on its live orders, and on new ones. Except in the killed
        cluster, new orders get the definitions of this build."""
        if self.kind != "killed":
            skipped = self.nodes.build.project / "tests/support/definitions/remittance@2.yaml"
            ctl(self.nodes, "machine", "put", skipped, "--accept", "effect")  # Versions are consecutive.
            story.put_shop(self.nodes, "--accept", "effect")
        for phase, *prefixes in ("start", "new"), ("finish", *parts, "new"):
            self.faults += story.run_shop(self.nodes, phase, *prefixes)
            self.counts["steps"] += 1

    def check_archive(self):
        """Checks that the relay continues the release's archive without a gap or a repeat."""
        admin = self.callers["admin"]
        held = next(hold["seq"] for hold in admin.call("keep.status")["holds"] if hold["name"] == "archive")
        files = sorted(story.archive_events(self.nodes, admin).glob("????-??-??/*"), key=lambda one: one.name)
        events = [json.loads(line) for file in files
                  for line in gzip.decompress(file.read_bytes()).splitlines()]
        feed = admin.feed()
        self.compare("the seqs in the archive", [one["seq"] for one in events], [one["seq"] for one in feed])
        self.compare("the new events in the archive", events[held:], feed[held:])

    def check_copy(self):
        """Checks that the relay continues the release's copy in PostgreSQL."""
        if postgres.INITDB is None:
            kit.skip("the copy in PostgreSQL", "it needs quorder-relay and PostgreSQL's `initdb`")
            return
        admin = self.callers["admin"]
        with postgres.server() as database:
            database.run((self.nodes.directory / "copy.sql").read_text())
            database.copy(self.nodes, admin)
            self.compare("the feed, compared with the copy", admin.feed(),
                         database.rows("SELECT seq, id, event, attributes FROM copy.events ORDER BY seq"))

    def check_relays(self):
        if not self.build.relay.exists():
            kit.skip("the relay", "the build has no quorder-relay")
        elif self.kind == "killed":
            self.check_copy()
        elif self.kind == "stopped":
            self.check_archive()

    def check_work(self, parts):
        self.check_cursors()
        for part in parts:
            self.check_refusals(part)
        for part in parts if self.is_restored else ():
            self.ask({}, "consumer.start", name=f"{part}.hook")
        self.check_webhooks()
        self.check_shop(parts)
        for step in (self.check_repeats, self.check_periods, self.check_months, self.check_bookings,
                     self.check_files):
            for part in parts:
                step(part)
        self.check_relays()


def restore_orders(store, source):
    """Restores `source`. Returns the last order of each part, and the order `last`."""
    node = kit.Guarded(store.build, source.with_name(f"from-{source.name}"), [story.RESTORED])
    try:
        node.init("restore", "--from", source)
        node.start()
        with kit.Wire(story.RESTORED, caller="admin") as admin:
            return admin.call("order.get_many", ids=["a tenant", "b tenant", "last"])["orders"]
    finally:
        node.end()


def check_following(store, backup):
    """Continues the release's backup without --keep, and restores it. Then adds full backups, of which the
    remembered number must remain."""
    nodes, followed = store.nodes, backup / "followed"
    released = sorted(path.name for path in followed.glob("*.tar"))
    nodes.start()
    with kit.Wire(nodes.addresses[0], caller="admin") as admin:
        with story.following(nodes, followed):
            admin.call("order.create", id="last", machine="filler")
        # A new daily full backup would hide a gap in the log.
        continued = shutil.copytree(followed, backup / "continued", ignore=lambda _, names: [
            name for name in names if name.endswith(".tar") and name not in released])
        store.compare("a restore from the continued backup", restore_orders(store, continued),
                      [{"attributes": {}}, {"state": "GONE"}, {"version": 1}])
        for _ in range(2):
            admin.call("order.transition", id="filler", event="note")
            ctl(nodes, "backup", "create", followed)
    with story.following(nodes, followed):
        kit.eventually(lambda: not (followed / released[0]).exists(), "the pruning of a full backup")
    # The daily full backup may have added one since.
    store.compare("enough full backups", len(list(followed.glob("*.tar"))) >= story.KEEP, True)
    nodes.stop()


def check_download(store):
    """After the usual checks, restores the release's download, which has omitted a full backup."""
    store.check()
    store.compare("a restore from the download",
                  restore_orders(store, store.nodes.directory.with_name("backup") / "download"),
                  [{"attributes": {}}, {"state": "GONE"}, None])


def check_indexing(store):
    """Checks that this build finishes the release's index, which was being filled from the state lists."""
    search = {"machine": "tagged", "match": {"tags": "north"}}
    store.nodes.addresses, store.callers.address = [story.RESTORED], story.RESTORED
    store.nodes.start()
    with store.callers:
        kit.eventually(lambda: store.callers["admin"].call("order.list", **search)["complete"], "the index")
        store.ask({"orders": [{"id": name} for name in ("early", "moved", "late")]}, "order.list", **search)
    store.nodes.stop()


def check_all(build, directory, scratch, results, read, unpack):
    def check_stopped(store):
        store.check()
        backup = store.nodes.directory.with_name("backup")
        unpack(directory / "level12-followed.tar.xz", backup)
        check_following(store, backup)

    level_5.check_all(build, directory, scratch, results, read, unpack, Store, (
        ("killed", Store.check), ("stopped", check_stopped), ("followed", check_download),
        ("indexing", check_indexing)))
