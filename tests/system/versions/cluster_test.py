"""
Goal: a migration loses nothing if it is killed, under load, or when the leader fails. It respects rights, and
its result survives a restore.
Method: migrate thousands of orders on three nodes while a worker changes them, and count the feed's events.
"""

import collections
import concurrent.futures
import subprocess

import harness
import harness.relay
from harness.settings import CTL
from system.versions import bags
from system.versions.bags import RENAMED, RENAMES


class Interruptions(bags.Test):
    make_cluster = harness.Cluster
    nodes = 3

    def work(self, ids):
        with self.cluster.client() as client:
            for at in range(0, len(ids), 10):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "transition", "id": order, "event": "pack", "expect_version": 1}
                    for order in ids[at:at + 10]])

    def start_migration(self, marker):
        """Returns the running command once it has moved the order `marker`."""
        process = harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "--timeout", "60s",
                                   "machine", "migrate", self.name], stdout=subprocess.DEVNULL)
        while self.get(marker)["machine_version"] == 1 and process.poll() is None:
            pass
        return process

    def test_kills(self):
        ids = self.fill(12000, customer="c", goods={"mug": 1})
        packed = self.rng.sample(ids[1::2], 3000)
        self.put(2, RENAMED, RENAMES)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            worker = pool.submit(self.work, packed)
            first = self.start_migration(ids[0])
            first.kill()
            first.wait()
            leader = self.cluster.leader()
            second = self.start_migration(ids[6000])
            self.cluster.kill_at_once([leader])
            self.assertEqual(second.wait(harness.HANG), 0)
            worker.result()
        self.cluster.restart(leader)
        self.cluster.digests()
        self.cluster.caught_up()
        events = collections.Counter((event["event"], event["id"]) for event in self.cluster.feed(leader))
        self.assertEqual(events, {(event, order): 1 for event, some in (("create", ids), ("@amend", ids),
                                                                        ("pack", packed)) for order in some})
        states = self.cluster.call(leader, "order.count", machine=self.name, consistency="local")["states"]
        self.assertEqual(states, {"NEW": 9000, "READY": 3000})
        self.assertEqual(self.call("resource.get", kind="stock", names=["mug"])["resources"][0]["held"], 3000)


class Guarded(bags.Test, harness.relay.Test):
    make_cluster = staticmethod(harness.relay.Test.make_cluster)

    def token(self, name, *may, **params):
        return self.principal(name, *may, **params).read_text().strip()

    def test_rights_and_audit(self):
        order = self.fill(2100, customer="c", phone="5", note="n")[0]
        self.call("order.transition", id=order, event="pack")
        reader, mover = self.token("ci", "read"), self.token("mover", "read", "amend")
        stranger = self.token("stranger", "read", "amend", machines=["parcel"])
        app = self.token("app", "read", "write", "impersonate", roles=["buyer"])
        deployer = self.token("deployer", "operate")
        self.turn_access_on()
        self.assertEqual(self.plan(2, RENAMED, RENAMES, status=0, token=reader)["unchecked"], [])
        self.assertIn("may not read", self.plan(2, RENAMED, token=stranger)["unchecked"][0])
        self.assertIn("Not checked", self.put(2, RENAMED, RENAMES, token=deployer).stderr)
        with self.cluster.connect(1) as owner:
            owner.call("hello", token=app)
            listed = owner.call("order.list", machine=self.name, owner="c", limit=1)["orders"]
            self.assertEqual(listed[0]["attributes"], {"phone": "5"})
            self.assertNotIn("operations", owner.call("order.history", id=order, owner="c")["events"][0])
            owner.call("order.transition", id=order, event="collect", actor="c", as_owner=True)
        with self.cluster.connect(1) as other:
            other.call("hello", token=stranger)
            self.refused(103, other.call, "order.migrate", machine=self.name, machine_version=2, ids=[order])
        self.migrate(token=reader, status=7)
        self.migrate("--dry-run", token=mover)
        self.assertEqual(self.migrate(token=mover)["migrated"], 2099)
        self.assertEqual([record["principal"] for record in self.as_root("audit.read")["records"]
                          if (record["method"], record["target"]) == ("order.migrate", self.name)], ["mover"])

    def test_restore(self):
        ids = [self.bag(i, "pack", customer="c") for i in range(2)]
        self.put(2, RENAMED, RENAMES)
        self.migrate("--limit", 1)
        self.restore()
        self.assertEqual(self.ids(match={"account": "c"}), ids)
        self.assertEqual(self.migrate()["migrated"], 1)
        self.assertEqual(self.ids(state="READY"), ids)
        self.call("order.transition", id=ids[0], event="collect", expect_version=2)
