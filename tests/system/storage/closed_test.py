"""
Goal: a closed cluster serves no client and removes nothing, after restarts, on joiners and with old data.
Method: restores and recovers real nodes, and calls them with and without the secret.
"""

import tarfile

import harness
from system.storage.closed import PARCEL, Restoring, digest


class WithSecret(Restoring):
    def test_only_root_is_served_until_the_opening(self):
        self.call("access.put", name="shop", may=["read", "write", "operate"], tokens=[digest("shop")])
        self.call("access.set", enabled=True)
        self.create("p")
        lineage = self.call("backup.point")["epoch"]
        self.root("backup", "create", f"{self.backup}/")
        self.restore()
        self.cluster.kill(1)
        self.start()
        self.cluster.join(2, "--standby")
        harness.eventually(lambda: "joined" in self.cluster.log(2).read_text(), what="the second member")
        self.await_ready(2)
        for node in 1, 2:
            shop = self.connect("shop", node)
            self.assert_closed(shop, id="p", consistency="local")
            self.assert_closed(shop, "feed.subscribe", credit=1)
            self.assert_closed(shop, "order.create", id="q", machine="parcel")
            self.assert_closed(shop, "cluster.open", dry_run=False)
            self.assert_closed(self.connect(node=node))
            self.assertEqual(shop.call("cluster.status")["closed"], self.read_report()["closure"])
            self.assertEqual(self.call("order.get", node, id="p")["state"], "NEW")
        self.assertIn("closed", self.ctl("cluster", "status", token="shop").stdout)
        self.assertIn("cluster open", self.root("timeouts", "resume", status=None).stderr)
        self.assertIn("is closed", self.ctl("order", "get", "p", "-t", "2s", token="shop", status=5).stderr)

        self.assertIn("has 1 voter.\nMembers that are still joining", self.open().stdout)
        self.cluster.kill(1)
        self.start()
        self.assertEqual(self.connect("shop").call("order.get", id="p")["state"], "NEW")
        self.assertTrue(self.call("cluster.status")["timeouts_paused"])
        self.assertEqual(self.call("backup.log")["lineage"], lineage)
        methods = [record["method"] for record in self.call("audit.read")["records"]]
        self.assertEqual(methods.count("cluster.open"), 1)


class WithoutSecret(Restoring):
    has_secret = False

    def recover(self):
        self.cluster.kill(1)
        harness.output([harness.SERVER, "recover", "--data", self.cluster.data(1)])
        self.start()

    def test_conflicting_options(self):
        restore = "restore", "--from=none", "--id=1", "--member=1=127.0.0.1:1"
        for words, advice in (((*restore, "--open", "--closed"), "--open excludes --closed"),
                              (("recover", "--open", "--closed"), "--open excludes --closed"),
                              ((*restore, "--member=2=127.0.0.1:2"), "quorderd join"),
                              ((*restore, "--open", "--successor=none"), "without --open"),
                              ((*restore, "--accept=overlap,all"), "knows only"),
                              ((*restore, "--staging-epochs=1,"), "is not a whole number"),
                              ((*restore, "--staging-epochs=1" + ",1" * 32), "too many"),
                              (("recover", "--epoch=1"), "are for"), (("--open",), "are for")):
            done = harness.run([harness.SERVER, *words, "--data=none"], capture_output=True, text=True)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn(advice, done.stderr)

    def test_recoveries_keep_an_unapplied_report(self):
        self.follow()
        self.create("p", "send")
        until = self.moment()
        self.forget("p")
        self.create("lost", "send")
        self.forget("lost")
        self.finish_backup()
        self.restore("--until", until)
        self.recover()
        self.assertEqual(self.cluster.metric(1, "quorder_cluster_closed"), 1)
        self.assert_closed(self.connect())
        self.assert_closed(self.connect(), "backup.log", index=1)
        self.root("order", "amend", "p", "-a", "phone=1", "--reason", "test")
        self.open("--accept-loss")
        self.assertFalse(self.has_address("p"))

        outdated = self.report.read_bytes()
        self.root("timeouts", "resume")
        self.recover()
        erasures = self.read_report()["erasures"]
        self.assertEqual([(one["id"], one["inherited"]) for one in erasures], [("p", True), ("lost", True)])
        self.assertTrue(self.call("cluster.status")["timeouts_paused"])
        for text, message in ((b"\xef\xbb\xbf" + outdated, "another restore"), (outdated[:-9], "complete"),
                              (self.report.read_bytes().replace(b"erasures", b"x"), "erasures")):
            self.report.write_bytes(text)
            result = self.open(status=None)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(message, result.stderr)
        self.root("cluster", "open", status=2)
        self.open("--except", "erasure", status=2)
        self.assert_closed(self.connect())
        self.root("cluster", "open", "--without-report")
        self.assertFalse(self.has_address("p"))


class Retention(Restoring):
    has_secret = False
    machines = (PARCEL + "keep: 10s", PARCEL.replace("parcel", "letter") + "forget: 10s")

    def test_the_pause_of_a_restore_suspends_it(self):
        self.call("keep.hold", name="setup")
        self.create("p", "send")
        self.create("l", "send", machine="letter")
        self.root("backup", "create", f"{self.backup}/")
        self.restore("--open", "--paused")
        self.call("keep.release", name="setup")
        overdue = 'quorder_keep_overdue_seconds{machine="parcel"}'
        harness.eventually(lambda: self.cluster.metric(1, overdue) > 6, what="overdue retention")
        self.assertTrue(self.has_address("p") and self.has_address("l"))
        self.call("timeouts.resume")
        harness.eventually(lambda: not self.has_address("l"), what="the scheduled erasure")
        harness.eventually(lambda: not self.call("order.list", machine="parcel")["orders"], what="retention")


class OldLevel(Restoring):
    def test_the_level_rises_while_the_cluster_is_closed(self):
        """The backup has level 4, which has neither access control nor holds."""
        with tarfile.open(harness.ROOT / "tests/compat/data/0.1.0-1c09339/followed.tar.xz") as archive:
            archive.extractall(self.cluster.directory)
        self.backup = self.cluster.directory / "followed"
        self.restore()
        self.assert_closed(self.connect())
        self.assertEqual(self.call("cluster.status")["level"], 13)
        self.open()
        self.assertEqual(self.connect().call("backup.log")["lineage"], 0)

        self.backup = self.cluster.directory / "backup"
        self.follow()
        until = self.moment()
        self.call("cluster.upgrade")
        self.call("keep.hold", name="lawsuit")
        self.finish_backup()
        self.restore("--until", until)
        self.open()
        self.assertEqual(self.call("cluster.status")["level"], 13)
        self.assertEqual(list(self.holds()), ["lawsuit"])
