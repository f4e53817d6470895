"""
Goal: a cluster of the first release reaches this build in both supported ways: by stopping all nodes, or
member by member through each release in turn. New features work only after `cluster.upgrade` has raised
the cluster's level.
Method: clients write all the time and repeat each request until its outcome is known. At the end, the
orders on every node are compared with the acknowledged versions.
"""

import harness
from harness import BUILD, eventually
from release import updates
from release.updates import LAST, LEVEL, OLDER, SINCE, TABLES, Updates, old_build

NOTE = {"machine": "toggle", "attributes": {"note": "two\nlines"}}  # The newline needs level 4.


class FromFirstRelease(Updates):
    release = OLDER[0]
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.walker = harness.Walker(self.cluster, "w", 4, self.rng.random(), window=4)
        self.walker.start()
        self.addCleanup(self.walker.ending.set)
        harness.load([self.walker], 20)

    def upgrade_and_check(self):
        upgraded = eventually(self.upgrade, what="an upgrade of the level")
        self.assertEqual(upgraded, {"level": LEVEL, "changed": True})
        self.assertEqual(eventually(self.upgrade), {"level": LEVEL, "changed": False})
        # Every member must accept the request, even one that has not received the new level yet.
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                client.call("order.create", id=f"note-{n}", **NOTE)
        with self.cluster.client() as client:
            self.seat_guests(client)
        self.walker.finish()
        self.cluster.digests()
        for n in self.cluster.all():
            self.walker.check(self.cluster, n)

    def seat_guests(self, client):
        """Uses features of level 4 after the upgrade."""
        client.call("machine.put", source=TABLES)
        for guest in ("ann", "bob"):
            client.call("order.create", id=guest, machine="table", attributes={"guest": guest})
        seat = {"event": "seat", "actor": "waiter", "attributes": {"table": "t-1"}}
        client.call("order.transition", id="ann", **seat)
        taken = self.refused(207, client.call, "order.transition", id="bob", **seat)
        self.assertEqual(taken["held_by"], "ann")
        client.call("order.transition", id="ann", event="leave")
        client.call("order.transition", id="bob", **seat)


class AllAtOnce(FromFirstRelease):
    def test_stop_all_nodes(self):
        self.stop_and_update()
        harness.load([self.walker], 20)
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                self.check_level_1(client, f"through-{n}")
        self.upgrade_and_check()

    def check_level_1(self, client, order):
        """Each member accepts or forwards requests of level 1, and rejects features of level 4."""
        client.call("order.create", id=order, machine="toggle")
        self.assertEqual(client.call("order.get", id=order)["state"], "A")
        self.refused(100, client.call, "order.create", id="note", **NOTE)
        self.assertEqual(self.refused(209, client.call, "machine.put", source=TABLES)["reason"], "level")
        self.refused(101, client.call, "resource.get", kind="table", names=["t-1"])
        self.refused(101, client.call, "order.amend", id=order, reason="r", state="A")
        self.refused(100, client.call, "order.create", id="new", machine="toggle", since=SINCE)
        self.refused(101, client.call, "peer.hello", cluster_id="any", node_id=3)


class InTurn(FromFirstRelease):
    def test_through_each_release(self):
        for release in *OLDER[1:], LAST:
            self.update_each_member(old_build(release))
            eventually(self.upgrade, what=f"the level of {release}")
        self.update_each_member(BUILD)
        self.upgrade_and_check()

    def update_each_member(self, build):
        for n in self.cluster.all():
            self.restart_with(n, build)
            harness.load([self.walker], 20)


pytestmark = updates.needs(*OLDER, LAST)
