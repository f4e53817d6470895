"""
Goal: `cluster open --reverted` accepts only a report that begins where the cluster has left its backup.
The reports of later restores distinguish the two histories.
Method: reverts one node to a copy of its directory, recovers it, and tries the reports of several restores.
operations/disaster_test.py follows the runbook.
"""

import json
import pathlib
import re
import shutil
import time

import harness
from system.storage.closed import PARCEL, Restoring, digest

SALE = """
machine: sale
version: 1
initial: A
attributes: {note: {type: string}}
states: {A: {}, B: {final: true}}
events: {send: {from: A, to: B, then: [{create: notice, id: note}]}}
"""


class Reverting(Restoring):
    def take_snapshot(self) -> None:
        self.cluster.kill(1)
        shutil.copytree(self.cluster.data(1), self.cluster.directory / "snapshot")
        self.start()

    def revert(self) -> None:
        self.cluster.kill(1)
        shutil.rmtree(self.cluster.data(1))
        shutil.copytree(self.cluster.directory / "snapshot", self.cluster.data(1))
        self.start()

    def recover(self) -> None:
        self.cluster.kill(1)
        harness.output([harness.SERVER, "recover", "--data", self.cluster.data(1)])
        self.start()

    def use_report(self, *words: object) -> None:
        data = self.cluster.directory / "restored"
        harness.output([harness.SERVER, "restore", "--from", self.backup, "--data", data,
                        "--replace", "--id=1", "--member=1=127.0.0.1:1", *map(str, words)])
        self.report: pathlib.Path = data / "lost.json"

    def advised_time(self) -> str:
        refusal = self.open("--reverted", "--accept-loss", status=1).stderr
        found: list[str] = re.findall(r"`--until (\S+)`", refusal)
        self.assertEqual(len(found), 1, refusal)
        return found[0]

    def put_tokens(self, *tokens: str) -> None:
        self.call("access.put", name="intern", may=["read"], tokens=[digest(token) for token in tokens])


class RestorePoint(Reverting):
    def test_only_the_last_shared_write_is_accepted(self) -> None:
        self.follow()
        self.put_tokens("old")
        before_event = self.moment()
        self.create("shared", "send")
        before_token = self.moment()
        self.put_tokens("old", "leaked")
        self.take_snapshot()
        self.put_tokens("old")
        after_revocation = self.moment()
        self.forget("shared")
        self.create("reused", "send")
        self.forget("reused")
        self.finish_backup()
        self.revert()
        self.create("reused", "send")
        self.use_report()
        self.assertIn("first run `quorderd recover", self.open("--reverted", status=1).stderr)
        self.recover()

        fork = self.advised_time()
        for until in before_event, before_token, after_revocation:
            self.use_report("--until", until)
            self.assertEqual(self.advised_time(), fork)
        self.use_report("--until", fork, "--skip-report")
        self.assertIn("without --skip-report", self.open("--reverted", status=1).stderr)
        self.use_report("--until", fork)
        self.assertIn("belongs to another restore", self.open("--accept-loss", status=1).stderr)
        self.assertIn("The lost order reused", self.open("--reverted", "--accept-loss", status=1).stderr)
        self.assertTrue(self.has_address("shared"))

        report = self.read_report()
        report["erasures"] = [item for item in report["erasures"] if item["id"] != "reused"]
        self.report.write_text(json.dumps(report))
        self.assertIn("the events 3 to 4", self.open("--reverted", "--accept-loss").stdout)
        self.assertEqual((self.has_address("shared"), self.has_address("reused")), (False, True))
        self.assertEqual(self.call("access.list")["principals"][0]["tokens"], [digest("old")])
        self.assertRegex(self.open("--reverted").stdout, "(?s)the events 3 to 4.*Nothing has changed")

        self.recover()
        self.assertIn("before the cluster's last recovery", self.open("--reverted", status=1).stderr)


class ShortPeriod(Reverting):
    def test_removed_events_hide_no_write(self) -> None:
        """Retention removes the last event before the snapshot, and the first and last one after it."""
        def put_cart(version: int, keep: str) -> None:
            self.call("machine.put", accept=["retention"],
                      source=f"machine: cart\nversion: {version}\nkeep: {keep}\ninitial: A\n"
                             "states: {A: {final: true}}\nevents: {}\n")

        def create(*orders: str) -> None:
            for order in orders:
                self.call("order.create", id=order, machine="cart" if "cart" in order else "parcel")

        put_cart(1, "400d")
        self.follow()
        create("first", "shared", "cart-1")
        self.take_snapshot()
        create("lost")
        self.finish_backup()
        self.revert()
        create("cart-2", "new", "cart-3")
        put_cart(2, "1s")
        harness.eventually(lambda: not self.call("order.list", machine="cart")["orders"] and any(
            one["first_seq"] == 7 for one in self.call("keep.status")["machines"]), what="retention")
        self.recover()
        self.use_report()
        self.use_report("--until", self.advised_time())
        self.assertCountEqual(self.read_report()["orders"], ["cart-1", "lost"])
        self.assertRegex(self.open("--reverted", "--accept-loss").stdout,
                         "written the events 3 to 6.* removed the events before 5")


class ExpiredEffect(Reverting):
    def test_the_last_shared_entry_has_lost_only_its_last_event(self) -> None:
        notice = "machine: notice\ninitial: A\nstates: {A: {final: true}}\nevents: {}\n"
        self.call("machine.put", source=notice + "version: 1\nkeep: 400d")
        self.call("machine.put", source=SALE)
        self.follow()
        self.call("order.create", id="shared", machine="sale")
        self.call("order.transition", id="shared", event="send")
        self.take_snapshot()
        self.create("lost")
        self.finish_backup()
        self.revert()
        self.create("new")
        self.call("machine.put", source=notice + "version: 2\nkeep: 1s", accept=["retention"])
        harness.eventually(lambda: any(one["first_seq"] > 3 for one in self.call("keep.status")["machines"]),
                           what="retention")
        self.recover()
        self.use_report()
        self.use_report("--until", self.advised_time())
        self.assertEqual(self.read_report()["orders"], ["lost"])
        self.assertIn("written the events 4 to 4", self.open("--reverted", "--accept-loss").stdout)


class NoEventLeft(Reverting):
    def test_the_time_of_the_snapshot_gives_an_accepted_report(self) -> None:
        """Neither an event nor the last audit record shows that the first report belongs to the cluster."""
        self.follow()
        self.put_tokens("old", "leaked")
        snapshot = self.moment()
        self.take_snapshot()
        self.put_tokens("old")
        self.finish_backup()
        self.revert()
        self.recover()
        self.use_report()
        self.assertIn("If they are correct, restore the backup again with --until set to the disk snapshot's",
                      self.open("--reverted", status=1).stderr)
        self.use_report("--until", snapshot)
        self.open("--reverted", "--accept-loss")
        self.assertEqual(self.call("access.list")["principals"][0]["tokens"], [digest("old")])


class AfterTheOpening(Reverting):
    def test_retention_has_removed_the_last_shared_event(self) -> None:
        notice = "machine: notice\ninitial: A\nstates: {A: {final: true}}\nevents: {}\n"
        self.call("machine.put", source=notice + "version: 1\nkeep: 400d")
        self.follow()
        self.create("first", "send")
        early = self.moment()
        self.create("second")
        self.call("order.create", id="shared", machine="notice")
        self.take_snapshot()
        self.create("lost", "send")
        self.forget("lost")
        late = self.moment()
        self.finish_backup()
        self.revert()
        for number in range(3):
            self.call("order.create", id=f"new-{number}", machine="notice")
        self.recover()
        self.use_report()
        self.use_report("--until", self.advised_time())
        self.open("--reverted", "--accept-loss")
        self.follow()
        self.call("timeouts.resume")
        self.create("lost", "send")
        self.call("machine.put", source=notice + "version: 2\nkeep: 1s", accept=["retention"])
        harness.eventually(lambda: any(one["first_seq"] > 7 for one in self.call("keep.status")["machines"]),
                           what="retention")
        self.open("--reverted", "--accept-loss", "--recreated")
        self.assertFalse(self.has_address("lost"))

        self.finish_backup()  # It now ends in the new epoch.
        # Retention has removed the cluster's event with the id of the second point, which misses the erasure.
        for until in early, late:
            self.use_report("--until", until)
            self.use_report("--until", self.advised_time())
            self.assertEqual(self.read_report()["restore_point"]["seq"], 3)
        self.open("--reverted", "--accept-loss", "--recreated")


class IntactMember(Reverting):
    def test_the_plan_says_that_nothing_is_lost(self) -> None:
        self.follow()
        self.create("a")
        self.finish_backup()
        self.recover()
        self.use_report()
        self.assertIn("a member that was not reverted", self.open("--reverted", "--dry-run").stdout)


class LaterRestores(Reverting):
    def repair(self) -> None:
        second = int(time.time())  # The new epoch must begin after the new writes.
        harness.eventually(lambda: time.time() > second + 1, what="the next second")
        self.recover()
        self.use_report()
        self.use_report("--until", self.advised_time())
        self.open("--reverted", "--accept-loss")
        self.follow()
        self.finish_backup()

    def write_both_histories(self) -> tuple[int, int]:
        """Returns a time before the snapshot, and one within the lost history."""
        self.follow()
        self.create("a", "send")
        self.create("b", "send")
        before = self.call("order.create", id="shared", machine="parcel")["at"]
        self.take_snapshot()
        self.create("lost", "send")
        self.forget("lost")
        self.root("backup", "create", self.backup)
        within = self.call("order.create", id="within", machine="parcel")["at"]
        self.forget("a")
        self.call("access.put", name="guest", may=["read"])
        self.create("last")
        self.finish_backup()
        self.revert()
        self.forget("b")
        self.call("access.put", name="guest", may=["read"])
        self.call("access.remove", name="guest")
        self.call("keep.hold", name="lawsuit")
        self.create("new", "send")
        return before, within

    def erased(self) -> set[str]:
        return {item["id"] for item in self.read_report()["erasures"]}

    def test_reports_have_the_restrictions_of_both_histories(self) -> None:
        before, within = self.write_both_histories()
        self.repair()

        # The new history has four events, including the erasure that the repair has reapplied.
        for until, erased, events in (before, {"a", "b", "lost"}, 6 + 4), (within, {"a", "b"}, 2 + 4):
            self.use_report("--until", until)
            report = self.read_report()
            self.assertEqual((self.erased(), report["events"]), (erased, events))
            self.assertIn("new", report["orders"])
            self.assertEqual([hold["name"] for hold in report["holds"]], ["lawsuit"])
            self.assertEqual(report["commands"], [])

        self.restore()
        self.report = self.cluster.data(1) / "lost.json"
        self.assertEqual((self.erased(), self.read_report()["unknown_earlier"]), ({"a", "lost"}, []))
        self.open("--accept-loss")
        self.create("lost", "send")
        self.open("--recreated")
        self.assertFalse(self.has_address("lost"))


class Retention(Reverting):
    machines = (PARCEL + "keep: 10s",)

    def test_an_id_that_retention_has_freed_since_the_revert_is_not_erased(self) -> None:
        self.follow()
        self.create("freed")
        self.put_tokens("old")
        self.take_snapshot()
        self.forget("freed")
        self.finish_backup()
        self.revert()
        self.call("order.transition", id="freed", event="send")
        harness.eventually(lambda: not self.call("order.list", machine="parcel")["orders"], what="retention")
        self.create("freed")
        self.recover()

        self.use_report()
        self.use_report("--until", self.advised_time())
        self.assertEqual([item["restored"] for item in self.read_report()["erasures"]], [True])
        self.assertEqual(self.plan("--reverted")["steps"], [])


class Clone(Reverting):
    def test_the_report_of_a_clone_with_the_same_id_is_rejected(self) -> None:
        self.follow()
        self.create("shared", "send")
        self.finish_backup()
        self.take_snapshot()
        epoch = self.call("hello")["epoch"]
        harness.eventually(lambda: time.time() > epoch + 1, what="the next second")
        self.restore("--open")
        self.backup = self.cluster.directory / "backup-of-the-clone"
        self.follow()
        until = self.moment()
        self.forget("shared")
        self.finish_backup()
        epoch = self.call("hello")["epoch"]
        harness.eventually(lambda: time.time() > epoch + 1, what="the next second")
        self.revert()
        self.recover()

        self.use_report("--until", until)
        self.assertIn("belongs to another cluster", self.open("--reverted", "--accept-loss", status=1).stderr)
        self.assertTrue(self.has_address("shared"))
