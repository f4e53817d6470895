"""
Goal: the cluster's level determines which features are on. A feature of a newer level works only after
`cluster.upgrade`. At an older level, this build executes the log exactly as the release of that level does.
Method: start clusters with older releases. To compare the results, members of two builds share a log and
compare their digests (state hashes), although operators may mix only consecutive releases.
"""

import shutil

import harness
from harness import BUILD, Client, eventually
from release import updates
from release.updates import LEVEL, SINCE, TABLES, old_build
from release.upgrades import guarded_update_test

RELEASE = "1c09339"
RELEASE_LEVEL = 4
PERSONAL = """
machine: letter
version: 1
initial: SENT
attributes: {name: {type: string, personal: true}}
states: {SENT: {final: true}}
events: {}
"""
# Requests that need a higher level than the release supports. Each row is (error before the
# upgrade, method, parameters).
NEWER = (
    (101, "order.forget", {"id": "last guest", "reason": "r"}),
    (101, "order.forgotten", {}),
    (101, "keep.clean", {"timeout_ms": 60000}),
    (101, "consumer.put", {"name": "mail"}),
    (101, "consumer.take", {"name": "mail"}),
    (209, "machine.put", {"source": PERSONAL}),
    (101, "machine.plan", {"machine": "table"}),
    (101, "order.migrate", {"machine": "table", "machine_version": 1, "ids": ["last guest"]}),
    (101, "keep.hold", {"name": "archive"}),
    (101, "keep.status", {"machine": "table", "keep": "30d"}),
    (101, "keep.release", {"name": "archive"}),
    (100, "order.batch", {"atomic": True, "operations": [{"op": "amend", "id": "last guest", "reason": "r"}]}),
    (101, "timeouts.pause", {}),
    (100, "order.take", {"machine": "table", "state": "ASKED", "event": "seat", "retry_ms": []}),
)


class Levels(updates.Updates):
    release = RELEASE
    machines = (TABLES,)

    def test_two_releases_in_one_cluster(self):
        for n in (1, 2):
            self.restart_with(n, BUILD)
        for leader in self.cluster.all():
            self.lead([leader])
            with self.cluster.client() as client:
                self.serve_guest(client, f"guest {leader}")
                for number, method, params in NEWER:
                    self.refused(number, client.call, method, **params)
                self.refused(101, client.call, "access.list")
            for n in self.cluster.all():  # Each follower forwards to a leader of either release.
                self.cluster.at(n).call("order.get", id=f"guest {leader}")
            self.cluster.digests()
        self.restart_with(1, old_build(RELEASE))
        for n in (1, 3):
            self.restart_with(n, BUILD)
        upgraded = eventually(self.upgrade, what="an upgrade of the level")
        self.assertEqual(upgraded, {"level": LEVEL, "changed": LEVEL > RELEASE_LEVEL})
        eventually(lambda: all(self.cluster.at(n).call("cluster.status")["level"] == LEVEL
                               for n in self.cluster.all()), what="the level on all members")
        with self.cluster.client() as client:
            self.serve_guest(client, "last guest")
            for _, method, params in NEWER:
                client.call(method, **params)
            # This method needs a token even while access control is off.
            self.refused(102, client.call, "access.list")
        self.cluster.digests()

    def serve_guest(self, client, name):
        """Uses features that the release already supports."""
        client.call("order.create", id=name, machine="table", since=SINCE,
                    attributes={"guest": name, "extra": []})
        lost = Client.lost
        taken = client.call("order.take", machine="table", state="ASKED", event="seat",
                            actor="waiter", trace="t", attributes={"table": "t-1"})
        if Client.lost == lost:  # Otherwise an answer was lost, and the repeated request found no order.
            self.assertEqual([order["id"] for order in taken["orders"]], [name])
        self.assertEqual(client.call("order.get", id=name)["state"], "SEATED")
        client.call("order.amend", id=name, reason="r", state="LEFT")
        self.assertEqual(client.call("order.get", id=name)["created_at"], SINCE)


class Behind(updates.Updates):
    release = RELEASE
    flags = harness.CALM
    machines = (TABLES,)

    def import_guest(self):
        """Imports an order, and returns the messages of quorderctl."""
        file = self.cluster.directory / "guests.csv"
        file.write_text("id,state,guest\nann,ASKED,Ann\n")
        return updates.run(BUILD / "tools/ctl/quorderctl", "-e", self.cluster.address(1), "order", "import",
                           file, "--machine", "table", text=True).stderr

    def test_follower_that_has_missed_the_upgrade(self):
        newer = (("feed.read", {"skip_imported": True}), ("keep.hold", {"name": "archive"}),
                 ("consumer.list", {}))
        self.stop_and_update()
        for n in self.cluster.all():  # A level that is really too low is a final error on every member.
            for (method, params), number in zip(newer, (100, 101, 101)):
                self.assertEqual(self.refused(number, self.cluster.call, n, method, **params)["reason"],
                                 "level")
        self.assertIn("only after `quorderctl cluster upgrade`", self.import_guest())
        leader = self.cluster.leader()
        behind, down = self.cluster.others(leader)

        def upgrade_without_follower():
            self.cluster.suspend([behind])
            try:
                return self.cluster.call(leader, "cluster.upgrade")
            except harness.Refused:  # Not all members have reported their level lately.
                self.cluster.resume([behind])
                return None

        with self.cluster.connect(behind) as connection:
            connection.call("hello")
            eventually(upgrade_without_follower, what="an upgrade of the level")
            self.cluster.kill(down)
            sent = [connection.send(*request) for request in newer]
            self.cluster.resume([behind])
            for msgid, request in zip(sent, newer):
                harness.settled(connection, msgid, *request)


class Young(updates.Updates):
    release = RELEASE
    machines = (TABLES,)

    def test_update_does_not_raise_the_level(self):
        """A power cut has left two members with an empty store and no commit index. So the new leader is
        elected before it has executed the entry that sets the level."""
        self.cluster.digests()
        self.cluster.kill_at_once(self.cluster.all())
        for n in (1, 2):
            (self.cluster.data(n) / "committed").unlink(missing_ok=True)
            self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(BUILD)})
        leader = self.cluster.at(self.cluster.leader([1, 2]))
        leader.call("order.create", id="guest", machine="table", attributes={"guest": "g"})
        self.assertEqual(leader.call("cluster.status")["level"], RELEASE_LEVEL)


class Restored(updates.Updates):
    release = RELEASE

    def test_update_does_not_raise_the_level(self):
        """The former followers of a restored cluster are updated while the third member is down."""
        programs, backup = old_build(RELEASE), self.cluster.directory / "backup.tar"
        updates.run(programs / "tools/ctl/quorderctl", "-e", self.cluster.address(1), "backup", "create",
                    backup)
        name = self.cluster.call(1, "hello")["cluster_id"]
        members = [f"--member={n}={self.cluster.address(n)}" for n in self.cluster.all()]
        self.cluster.stop()
        for n in self.cluster.all():
            shutil.rmtree(self.cluster.data(n))
            updates.run(programs / "src/server/quorderd", "restore", "--from", backup, "--data",
                        self.cluster.data(n), "--id", str(n), "--cluster", name, *members)
        self.cluster.start()
        with self.cluster.client() as client:
            client.call("machine.put", source=TABLES)
        self.cluster.digests()
        old = self.cluster.leader()
        self.cluster.kill_at_once(self.cluster.all())
        updated = self.cluster.others(old)
        for n in updated:
            self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(BUILD)})
        leader = self.cluster.at(self.cluster.leader(updated))
        leader.call("order.create", id="guest", machine="table", attributes={"guest": "g"})
        self.assertEqual(leader.call("cluster.status")["level"], RELEASE_LEVEL)


class Level5(guarded_update_test.GuardedUpdate):
    release = "2556c6c0"
    release_level = 5

    def raise_level(self):
        loose = guarded_update_test.LETTERS.replace("letter", "card")
        loose = loose.replace("indexed: true", "indexed: loose")
        self.refused(209, self.root.call, "machine.put", source=loose)
        super().raise_level()
        self.assertTrue(self.root.call("machine.put", source=loose)["changed"])


pytestmark = updates.needs(RELEASE, Level5.release)
