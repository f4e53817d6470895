"""
Goal: `cluster open` reapplies each restriction that follows the restored moment, and grants nothing.
Method: changes a node while it is backed up, restores an earlier moment, and compares the opened cluster.
"""

import functools
import json
import shutil
import struct
import subprocess
import tarfile

import harness
from system.storage.closed import PARCEL, Restoring, digest

SECOND = PARCEL.replace("version: 1", "version: 2")


class Access(Restoring):
    def principals(self):
        return {one["name"]: (one["may"], one["roles"], one["machines"], one["tokens"])
                for one in self.call("access.list")["principals"]}

    def test_revocations_apply_and_grants_are_printed(self):
        for name in "agency", "gone", "leaked", "limited":
            self.call("access.put", name=name, may=["read", "write"], roles=["a", "b"], tokens=[digest(name)])
        self.call("access.put", name="moved", may=["read"], machines=["parcel"], tokens=[digest("moved")])
        self.follow()
        until, before = self.moment(), self.principals()
        self.call("access.put", name="agency", may=["read", "amend"], roles=["b", "c"])
        self.call("access.remove", name="gone")
        self.call("access.put", name="leaked", tokens=[digest("rotated")])
        self.call("access.put", name="limited", machines=["parcel"])
        self.call("access.put", name="moved", machines=["letter"])
        self.call("access.put", name="new", may=["admin"])
        self.call("access.set", enabled=True)
        # This rejected command is in the log too.
        self.refused(100, self.call, "access.put", name="limited", may=["admin"], tokens=[])
        after = self.principals()
        self.finish_backup()

        self.assertIn("principal gone was removed", self.restore("--until", until))
        commands = self.plan()["commands"]
        self.assertEqual(self.principals(), before)
        self.assertIn("leaked is left without a token", self.open().stdout)
        self.assertEqual(self.principals(), {
            "agency": (["read"], ["b"], [], [digest("agency")]),
            "leaked": (["read", "write"], ["a", "b"], [], []),
            "limited": after["limited"],
            "moved": ([], [], ["parcel"], [digest("moved")])})
        with self.assertRaisesRegex(harness.Refused, "unauthorized"):
            self.connect("leaked")
        for command in commands:
            self.run_printed(command)
        self.assertIn("Nothing has changed", self.open().stdout)
        self.assertEqual({name: one[:3] for name, one in self.principals().items()},
                         {name: one[:3] for name, one in after.items()})


class Consumers(Restoring):
    has_secret = False

    def running(self):
        return {one["name"] for one in self.call("consumer.list")["consumers"] if one["stopped"] is None}

    def test_only_unchanged_ones_start(self):
        url = f"http://{self.cluster.address(5)}/"
        put = functools.partial(self.call, "consumer.put", url=url, include=["address", "phone"])
        for name in "same", "tuned", "removed", "stopped", "moved", "rotated", "narrowed", "idle":
            put(name=name)
        self.call("consumer.stop", name="idle")
        self.follow()
        until = self.moment()
        put(name="tuned", lease_ms=5000)
        self.call("consumer.remove", name="removed")
        self.call("consumer.stop", name="stopped")
        put(name="moved", url=url + "?a=1&b=$HOME")
        self.root("consumer", "put", "rotated", "--new-secret")
        put(name="narrowed", include=["phone"])
        self.call("consumer.put", name="new", machines=["parcel"], enters=["SENT"])
        self.call("resource.put", kind="van", name="Ann's van", capacity=3)
        after = {one["name"]: one for one in self.call("consumer.list")["consumers"]}
        self.finish_backup()

        output = self.restore("--open", "--paused", "--until", until)
        self.assertIn("consumer removed was removed", output)
        self.assertEqual([line.split()[-1] for line in output.splitlines() if "consumer start" in line],
                         ["same", "tuned"])
        self.restore("--until", until)
        self.open()
        self.assertEqual(self.running(), set())
        self.assertIn("`consumer start`: same, tuned;", self.root("cluster", "status").stdout)
        self.open("--start-consumers")
        self.assertEqual(self.running(), {"same", "tuned"})
        for command in self.plan()["commands"]:
            self.run_printed(command)
        self.assertEqual(self.running(), {"same", "tuned", "new"})
        for one in self.call("consumer.list")["consumers"]:
            for key in "url", "include", "lease_ms", "retry_ms", "secret_version", "enters":
                self.assertEqual(one[key], after[one["name"]][key], key)
        self.assertEqual(self.call("resource.list", kind="van")["resources"][0]["capacity"], 3)
        self.call("consumer.start", name="moved")
        self.open("--force", "--except=consumers")
        self.assertIn("moved", self.running())
        self.open("--force")
        self.assertEqual(self.running(), {"same", "tuned", "new"})


class LateOpening(Restoring):
    def test_consumers_start_after_the_erasures(self):
        self.call("consumer.put", name="mail")
        self.create("erased")
        self.follow()
        until = self.moment()
        self.call("order.transition", id="erased", event="send")
        self.forget("erased")
        self.finish_backup()
        self.restore("--until", until)
        self.root("cluster", "open", "--without-report")
        self.assertIn("no consumer was started", self.open("--start-consumers", status=1).stderr)
        for words in ["--force", "--start-consumers"], [], ["--start-consumers"]:
            self.assertIn("Order erased was erased, but is live again", self.open(*words, status=1).stdout)
        self.assertEqual(self.call("consumer.list")["consumers"][0]["stopped"], "restored")
        self.call("order.transition", id="erased", event="send")
        self.open("--start-consumers")
        self.assertFalse(self.has_address("erased"))
        methods = [record["method"] for record in self.call("audit.read")["records"]][::-1]
        self.assertGreater(methods.index("order.forget"), methods.index("consumer.start"))


class Erasures(Restoring):
    def test_ended_waiting_revived_and_recreated_orders(self):
        self.follow()
        self.create("taken")
        self.create("waiting")
        self.create("revived")
        self.create("ended", "send")
        until = self.moment()
        self.call("order.take", machine="parcel", state="NEW", event="pack")
        self.call("order.transition", id="revived", event="send")
        self.create("lost", "send")
        for order in "ended", "waiting", "revived", "lost":
            self.forget(order)
        self.finish_backup()

        self.restore("--until", until)
        self.assertNotIn("Hill Road", self.report.read_text())
        plan = self.plan("--accept-loss")
        self.assertEqual((plan["events"], plan["orders"], plan["taken"]),
                         (7, ["taken", "revived", "lost", "ended"], ["taken"]))
        self.assertEqual(self.plan("--accept-loss", "--except=live")["obstacles"], [])
        self.assertIn("revived was erased, but is live", self.open("--accept-loss", status=1).stderr)
        self.run_printed(*plan["obstacles"])
        self.assertIn("--accept-loss", self.open(status=1).stderr)
        self.assertTrue(self.has_address("ended"))
        self.open("--accept-loss")
        self.assertFalse(self.has_address("ended") or self.has_address("revived"))
        self.call("order.transition", id="waiting", event="send")
        harness.eventually(lambda: not self.has_address("waiting"), what="the pending erasure")
        self.create("lost", "send")
        self.assertIn("Nothing has changed", self.open().stdout)
        self.open("--recreated")
        self.assertFalse(self.has_address("lost"))

        self.restore("--until", until)
        self.open("--accept-loss", "--except", "holds,erasures")
        self.open("--recreated")
        self.assertIn("--force", self.open(status=1).stderr)
        self.assertTrue(self.has_address("ended"))
        self.open("--force", "--except=live")
        self.assertFalse(self.has_address("ended"))

        self.restore("--until", until)
        self.create("lost", "send")
        words = "--accept-loss", "--except=live", "--start-consumers"
        self.assertIn("were recreated (1)", self.open(*words, status=1).stderr)
        self.assertTrue(self.call("cluster.status")["closed"])
        self.open(*words, "--recreated")
        self.assertFalse(self.has_address("lost"))


class OmittedErasures(Restoring):
    def test_each_request_is_listed(self):
        self.follow()
        self.create("waiting")
        self.create("wrong", "send")
        until = self.create("both", "send")
        for order in "waiting", "wrong", "both":
            self.call("order.forget", id=order, actor="job", reason="cleanup\u202e")
        self.forget("both")  # This request leaves no event.
        self.finish_backup()
        self.restore("--until", until)
        self.assertEqual(self.plan()["omitted_erasures"], [])
        self.assertEqual(self.plan("--except=erasures")["omitted_erasures"], [
            {"actor": "job", "reason": "cleanup\u202e", "orders": ["waiting", "wrong", "both"]},
            {"actor": "root", "reason": "request", "orders": ["both"]}])
        output = self.open("--except=erasures", "--dry-run").stdout
        self.assertIn("actor root, reason request: both\n", output)
        self.assertNotIn("\u202e", output)
        self.forget("both")

        report = self.read_report()
        for erasure in report["erasures"]:
            del erasure["requests"]  # As in release 0.6.0.
        self.report.write_text(json.dumps(report))
        self.assertIn("reason unknown: waiting wrong both",
                      self.open("--except=erasures", "--accept-loss").stdout)
        self.assertEqual((self.has_address("wrong"), self.has_address("both")), (True, False))


class LostPayments(Restoring):
    """Follows runbooks/lost-writes.md for two orders that were paid, sent and erased. One of them is lost."""
    machines = ("""
machine: parcel
version: 1
initial: NEW
attributes: {address: {type: string, personal: true}}
states: {NEW: {}, PAID: {}, SENT: {final: true}}
events:
  pay: {from: NEW, to: PAID, roles: [bank]}
  send: {from: PAID, to: SENT}
""",)
    opens_early = has_access_control = False

    def pay(self, order):
        bank = self.connect("t" if self.has_access_control else None)
        return bank.call("order.transition", id=order, event="pay", request_id=f"p-{order}")

    def lose_payments(self):
        if self.has_access_control:
            self.call("access.put", name="bank", may=["read", "write", "admin"], roles=["bank"],
                      tokens=[digest("t")])
            self.call("access.set", enabled=True)
        self.call("consumer.put", name="mail")
        self.follow()
        until = self.create("kept")
        self.create("lost")
        for order in "kept", "lost":
            self.pay(order)
            self.call("order.transition", id=order, event="send")
            self.forget(order)
        self.root("keep", "hold", "mistake")
        self.finish_backup()
        self.restore("--until", until)

    def book_payments(self):
        rows, token = self.cluster.directory / "rows.csv", self.cluster.directory / "token"
        rows.write_text("id,Key\nlost,p-lost\nkept,p-kept\n")
        send = "order", "send", rows, "--machine=parcel", "--event=pay", "--request-id-column=Key"
        if self.has_access_control:
            self.assertIn("role", self.root(*send, status=1).stderr)
            token.touch(mode=0o600)
            token.write_text("t")
            self.ctl("--token-file", token, *send)
        else:
            self.root(*send)

    def is_consumer_stopped(self):
        return self.call("consumer.list")["consumers"][0]["stopped"] is not None

    def test_payments_come_before_amendments(self):
        self.lose_payments()
        (obstacle,) = self.plan("--accept-loss")["obstacles"]
        self.assertIn("First record its missing payments", obstacle)
        if self.opens_early:
            self.open("--accept-loss", "--except=holds,live")
        self.create("lost")
        self.book_payments()
        self.run_printed(obstacle)
        self.call("order.amend", id="lost", state="SENT", reason="restored")
        self.assertTrue(self.is_consumer_stopped())
        self.open("--accept-loss", "--except=holds", "--start-consumers", "--recreated")
        self.assertFalse(self.is_consumer_stopped())
        self.assertEqual(self.holds(), {})
        harness.eventually(lambda: not any(map(self.has_address, ("kept", "lost"))), what="the erasures")
        self.assertEqual([self.pay(order)["replayed"] for order in ("kept", "lost")], [True, True])


class LostPaymentsWithRoles(LostPayments):
    opens_early = has_access_control = True


class LostPaymentsWithoutSecret(LostPayments):
    opens_early, has_secret = True, False


class RemovedOrders(Restoring):
    has_secret = False
    machines = (PARCEL + "keep: 10s",)

    def test_an_erasure_belongs_to_its_order_and_outlives_it(self):
        self.follow()
        self.create("removed", "send")
        until = self.create("reused", "send")
        self.forget("removed")
        harness.eventually(lambda: not self.call("order.list", machine="parcel")["orders"], what="retention")
        self.create("reused", "send")
        self.forget("reused")
        self.finish_backup()
        self.restore("--until", until)
        self.assertIn("orders of parcel that retention had removed", self.open("--accept-loss").stdout)
        self.open("--recreated")
        self.assertEqual((self.has_address("removed"), self.has_address("reused")), (False, True))


class ScheduledErasures(Restoring):
    has_secret = False
    machines = (PARCEL + "forget: 10s", PARCEL.replace("parcel", "letter") + "forget: 10s")

    def test_they_recur_unless_a_later_change_caused_them(self):
        self.follow()
        self.call("keep.hold", name="released", machine="letter")
        self.create("held", "send", machine="letter")
        self.create("live")
        until = self.create("due", "send")
        self.call("keep.release", name="released")
        self.call("order.transition", id="live", event="send")
        orders = "due", "held", "live"
        harness.eventually(lambda: not any(map(self.has_address, orders)), what="the erasures")
        self.finish_backup()
        self.restore("--until", until)
        self.assertEqual(self.plan("--except=scheduled")["steps"], [])
        self.assertIn("omits 2 scheduled erasures", self.open("--accept-loss").stdout)
        self.assertEqual(list(filter(self.has_address, orders)), ["held", "live"])


class FullBackupsOnly(Restoring):
    has_secret = False
    machines = (PARCEL.replace("van: {type: string}", "van: {type: counts}"),)

    def test_later_full_backups_replace_the_log(self):
        until = self.create("p")
        self.root("backup", "create", f"{self.backup}/")
        (older,) = self.backup.glob("*.tar")
        self.call("order.transition", id="p", event="send")
        self.call("order.forget", id="p", reason="retention")
        self.root("backup", "create", self.backup)
        self.restore("--until", until)
        (obstacle,) = self.plan("--accept-loss")["obstacles"]
        self.assertIn("live again", obstacle)
        self.assertNotIn("order amend", obstacle)  # It would release stock.
        self.assertIn("`resource put`", obstacle)
        self.root("order", "amend", "p", "--state=SENT", "--reason=restored")
        self.root("resource", "put", "van/small", "0")
        self.assertEqual(self.plan("--accept-loss")["obstacles"], [])
        self.backup = older
        self.assertIn("newer files", self.restore())
        self.open(status=1)


class HoldsAndDefinitions(Restoring):
    has_secret = False
    machines = (PARCEL + "keep: 1d", PARCEL.replace("parcel", "letter"))

    def test_nothing_becomes_removable(self):
        self.follow()
        self.create("p", "send")
        self.call("keep.hold", name="archive", seq=1)
        self.call("keep.hold", name="audit", machine="letter", seq=1)
        until = self.moment()
        self.call("keep.hold", name="archive", seq=2)
        self.call("keep.hold", name="audit", machine="parcel", seq=1, accept=["hold"])
        self.call("keep.hold", name="lawsuit", machine="parcel", seq=2)
        self.call("machine.put", source=SECOND + "keep: 9d", accept=["retention"])
        marked = SECOND.replace("phone: {type: string", "phone: {type: string, personal: true")
        self.call("machine.put", source=marked.replace("parcel", "letter"), accept=["retention"])
        self.finish_backup()

        self.restore("--until", until)
        self.assertIn("marks `phone` as personal", self.open(status=1).stderr)
        self.run_printed(self.plan()["commands"][1])
        self.open()
        self.assertEqual(self.holds(), {"archive": (None, 1), "audit": (None, 0), "lawsuit": ("parcel", 0),
                                        "restored-parcel": ("parcel", 0)})

        self.restore("--until", until)
        for number in range(14):
            self.call("keep.hold", name=f"other-{number}", seq=2)
        self.assertIn("limit of 16 holds", self.open("--except=personal", status=1).stderr)
        self.call("keep.release", name="other-0")
        self.open("--except=personal")
        self.assertEqual(self.holds()["restored"], (None, 0))
        self.assertIn("Nothing has changed", self.open("--except=personal").stdout)


def spoil_entry(directory, word):
    """Changes the log entry that contains `word`, so that executing it ends the process."""
    for path in directory.glob("*.log"):
        data, at = bytearray(path.read_bytes()), 0
        while at < len(data):
            end = at + 24 + struct.unpack_from("<I", data, at + 16)[0]
            if word in data[at:end]:
                data[data.index(word, at)] ^= 1
                crc = 0xFFFFFFFF
                for byte in data[at:at + 20] + data[at + 24:end]:
                    crc ^= byte
                    for _ in range(8):
                        crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
                struct.pack_into("<I", data, at + 20, crc ^ 0xFFFFFFFF)
            at = end
        path.write_bytes(data)


class Gaps(Restoring):
    has_secret = False

    def test_the_replay_survives_a_fatal_entry(self):
        self.follow()
        self.create("before", "send")
        self.create("behind", "send")
        operations = [{"op": "create", "id": f"o-{n}", "machine": "parcel"} for n in range(3)]
        self.call("order.batch", atomic=False, operations=operations)
        self.forget("before")
        self.create("fatal")
        self.forget("behind")
        self.forget("o-0")
        self.finish_backup()
        later = self.cluster.directory / "later.tar"
        self.root("backup", "create", later)
        spoil_entry(self.backup, b"fatal")

        self.assertIn("the replay failed", self.restore("--until", 5))
        self.assertEqual(self.read_report()["orders"], ["o-1", "o-2", "before"])
        later.rename(self.backup / later.name)
        self.restore("--until", 5)
        report = self.read_report()
        self.assertEqual([one["id"] for one in report["erasures"]], ["before", "behind", "o-0"])
        self.assertEqual((report["events"], len(report["unread"])), (5, 1))
        self.restore("--until", 5, "--skip-report")
        self.assertIn("skipped", self.open(status=1).stdout)


class Epochs(Restoring):
    def test_restrictions_of_all_later_epochs_add_up(self):
        self.follow()
        self.call("access.put", name="leaked", may=["read"])
        first = self.create("early", "send")
        self.create("late", "send")
        self.call("access.put", name="innocent", may=["read"])
        until = self.call("order.create", id="last", machine="parcel")["at"]
        self.call("keep.hold", name="first")
        self.call("access.put", name="leaked", may=["read", "write"])
        self.forget("late")
        self.finish_backup()
        self.restore("--open", "--paused", "--until", first)
        self.forget("early")
        self.call("access.remove", name="leaked")
        self.follow()
        self.call("keep.hold", name="second")
        self.finish_backup()

        self.restore("--until", until)
        self.assertIn("restored or recovered", self.open("--accept-loss").stdout)
        self.assertEqual(list(self.holds()), ["first", "second"])
        self.assertEqual(self.read_report()["commands"], [])  # The removal has superseded the grant.
        self.assertFalse(self.has_address("early") or self.has_address("late"))
        self.assertEqual([one["name"] for one in self.call("access.list")["principals"]], ["innocent"])


class NewClusterId(Restoring):
    def test_the_replay_continues_in_the_directory_of_the_new_id(self):
        self.call("access.put", name="shop", may=["read"], tokens=[digest("first")])
        self.follow()
        first, original = self.moment(), self.backup
        self.create("twice", "send")
        self.call("access.put", name="shop", tokens=[digest("first"), digest("second")])
        self.finish_backup()
        self.restore("--open", "--until", first, "--cluster", "renamed")
        self.backup = original.with_name("renamed")
        self.follow()
        self.create("twice", "send")
        self.forget("twice")
        self.root("access", "token", "shop", "--only")
        self.finish_backup()

        renamed, self.backup = self.backup, original
        for words, message in ((), "renamed in "), (("--successor=renamed,typo",), "'typo'"):
            with self.assertRaises(subprocess.CalledProcessError) as refusal:
                self.restore(*words)
            self.assertIn(message, refusal.exception.output)
        self.assertIn("is not in --successor", self.restore("--successor=none"))
        self.assertEqual(self.plan()["steps"], [])
        self.restore("--successor=renamed")
        self.assertIn("add --recreated", self.open("--accept-loss", status=1).stderr)
        self.open("--accept-loss", "--recreated")
        self.assertFalse(self.has_address("twice"))
        self.assertEqual(self.call("access.list")["principals"][0]["tokens"], [])

        for path in renamed.glob("*.tar"):
            path.rename(renamed / "nightly.tar").write_bytes(b"")
        self.assertIn("no usable full backup", self.restore("--successor=renamed"))
        self.open(status=1)
        for name in next(original.glob("*.log")).name, "no-log":
            (renamed / name).touch()  # A file of another cluster, and then only a damaged full backup.
            with self.assertRaises(subprocess.CalledProcessError) as refusal:
                self.restore()
            self.assertIn("unreadable: ", refusal.exception.output)
            for path in renamed.glob("*.log"):
                path.unlink()


class SecondRestore(Restoring):
    def send_an_erased_order_again(self, *words):
        self.follow()
        self.create("kept", "send")
        until = self.call("order.create", id="last", machine="parcel")["at"]
        self.create("lost", "send")
        self.forget("lost")
        self.forget("kept")
        self.finish_backup()
        self.restore("--until", until, *words)
        self.open("--accept-loss", "--except=erasures")
        self.create("lost", "send")
        return until

    def assert_inherited(self):
        self.assertIn("--recreated", self.open().stdout)
        output = self.open("--recreated", status=1).stdout
        self.assertEqual((self.has_address("lost"), self.has_address("kept")), (False, True))
        self.run_printed(output.split("intended, run: ")[1].splitlines()[0])
        self.assertFalse(self.has_address("kept"))


class AbandonedAttempt(SecondRestore):
    def test_an_abandoned_attempt_loses_no_erasure(self):
        until = self.send_an_erased_order_again()
        self.root("backup", "create", self.backup)
        self.restore("--until", until)
        self.restore()
        self.assert_inherited()


class NewHost(SecondRestore):
    def test_a_new_host_finds_the_erasures_under_the_former_id(self):
        self.send_an_erased_order_again("--cluster=renamed")
        self.backup = self.backup.with_name("renamed")
        self.follow()
        self.finish_backup()
        self.cluster.kill(1)
        shutil.rmtree(self.cluster.data(1))
        self.restore()
        self.assert_inherited()


class MissingEpoch(SecondRestore):
    def test_unknown_erasures_are_reported(self):
        warning = "earlier restore or recovery may be missing"
        self.send_an_erased_order_again()
        archive, log = next(self.backup.glob("*.tar")), next(self.backup.glob("*.log"))
        epoch = log.name.split(".")[1]
        self.follow()
        self.finish_backup()
        self.assertIn(warning, self.restore("--skip-report"))
        for paths in [archive], list(self.backup.glob(f"*.{epoch}.*")):
            for path in paths:
                path.unlink()
            self.assertIn(warning, self.restore())
        self.assertIn(warning, self.open().stdout)
        self.assertIn("may still be served", self.open("--recreated", status=1).stderr)


class SupersededGrants(Restoring):
    def test_only_an_operator_supersedes_a_grant(self):
        for name in "shop", "agency":
            self.call("access.put", name=name, may=["read"], tokens=[digest(name)])
        self.follow()
        until = self.call("order.create", id="last", machine="parcel")["at"]
        for name in "shop", "agency":
            self.call("access.put", name=name, may=["read", "write"], tokens=[])
        self.finish_backup()
        self.restore("--until", until)
        agency, shop = self.plan()["commands"]
        self.open()
        self.call("access.put", name="agency", may=["read", "write"])
        self.call("access.put", name="agency", may=["read"])
        self.root("backup", "create", self.backup)
        self.restore("--until", until)
        plan = self.plan()
        self.assertEqual((plan["commands"], plan["superseded"]), ([shop], [agency]))


class ForeignArchives(Restoring):
    def test_only_an_intact_archive_is_foreign(self):
        self.follow()
        self.finish_backup()
        sibling = self.cluster.directory / "sibling"
        sibling.mkdir()
        with tarfile.open(sibling / "settings.tar", "w") as archive:
            archive.addfile(tarfile.TarInfo("settings"))
        self.restore()
        (sibling / "nightly.tar").write_bytes(b"X" + next(self.backup.glob("*.tar")).read_bytes()[1:])
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            self.restore()
        self.assertIn("nightly.tar", refusal.exception.output)
