"""
Goal: the upgrade to level 6 repairs what retention and `order.forget` have left at level 5: positions of the
feed that are invalid without need, amendments of removed orders, and errors of consumers.
Method: create these states with the release 2556c6c0, update all nodes, and upgrade the cluster.
"""

from harness import BUILD, eventually
from release import updates

RELEASE = "2556c6c0"
VISIT = """
machine: visit
version: 1
keep: 1s
initial: OPEN
attributes: {phone: {type: string, personal: true}}
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
"""


class Leftovers(updates.Updates):
    release = RELEASE
    machines = (VISIT, VISIT.replace("visit", "unused"),
                VISIT.replace("visit", "paper").replace("keep: 1s", ""))

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def serve(self, order, machine):
        self.call("order.create", id=order, machine=machine)
        return self.call("order.transition", id=order, event="end")["seq"]

    def first_seqs(self):
        return {kept["machine"]: kept["first_seq"] for kept in self.call("keep.status")["machines"]}

    def visible(self):
        return repr((self.call("feed.read", from_seq=1, machines=["visit"]),
                     self.call("consumer.parked", name="mail")))

    def in_files(self, values):
        self.cluster.caught_up()
        for n in self.cluster.all():
            self.cluster.call(n, "keep.clean", timeout_ms=60000)
        try:
            contents = [path.read_bytes() for n in self.cluster.all()
                        for path in self.cluster.data(n).rglob("*") if path.is_file()]
        except FileNotFoundError:  # A node has just deleted a file.
            return values
        return [value for value in values if any(value.encode() in content for content in contents)]

    def test_the_upgrade_repairs_them(self):
        phone, error, kept = (f"{self.rng.getrandbits(64):016x}" for _ in range(3))
        self.call("keep.hold", name="test")
        self.call("consumer.put", name="mail", machines=["paper"], from_seq=1)
        self.serve("forgotten", "visit")
        self.call("order.forget", id="forgotten", reason="request")
        position = self.serve("amended", "visit") + 1
        last = self.serve("mailed", "paper")
        taken = self.call("consumer.take", name="mail")
        self.call("consumer.done", name="mail", lease=taken["lease"],
                  failed=[{"seq": position, "error": error, "final": True}])
        self.call("order.amend", id="amended", attributes={"phone": phone}, reason="corrected")
        self.call("order.forget", id="mailed", reason="request")
        self.call("keep.hold", name="test", seq=last)
        eventually(lambda: self.first_seqs() == {"visit": last + 1, "unused": last + 1, "paper": 1},
                   what="removals")
        self.serve("amended", "visit")  # Another order with the same id, which must keep its data.
        self.call("order.amend", id="amended", attributes={"phone": kept}, reason="corrected")
        for value in (phone, error):
            self.assertIn(value, self.visible())

        self.stop_and_update()
        eventually(self.upgrade, what="the upgrade")
        eventually(lambda: max(self.first_seqs().values()) == position, what="valid positions")
        self.cluster.caught_up()
        self.assertEqual(self.call("feed.read", from_seq=position)["events"][0]["id"], "mailed")
        eventually(lambda: phone not in self.visible(), what="the erasure of the amendment")
        self.assertNotIn(error, self.visible())
        self.assertIn(kept, self.visible())
        eventually(lambda: not self.in_files([phone, error]), what="clean files")
        self.cluster.digests()


class Consumers(updates.Updates):
    """Consumers of level 5 keep their meaning, and get the new parameters with the upgrade."""

    release = RELEASE
    machines = (VISIT.replace("keep: 1s", ""),)

    def test_consumers_across_the_upgrade(self):
        with self.cluster.client() as client:
            client.call("consumer.put", name="old", states=["DONE"], url="shop", secret_version=4)
            client.call("order.create", id="imported", machine="visit", state="DONE")
            [before] = client.call("consumer.list")["consumers"]
            for n in self.cluster.all():
                self.restart_with(n, BUILD)
                # The members of the older release must execute the same commands with the same result.
                if n == 1:
                    self.lead([n])
                client.call("consumer.put", name="mixed", url="http://shop.example/", secret_version=n + 1)
                client.call("consumer.remove", name="mixed")
            self.cluster.digests()
            before["pending_seq"] = 1  # This key depends on the release, not on the level.
            self.assertEqual(client.call("consumer.list")["consumers"], [before])
            for key, value in (("enters", ["DONE"]), ("skip_imported", True), ("match", {}),
                               ("include", ["*"]), ("concurrency", 2), ("headers", {}), ("workers", [])):
                details = self.refused(100, client.call, "consumer.put", name="new", **{key: value})
                self.assertEqual((details["field"], details["reason"]), (key, "level"))
            eventually(self.upgrade, what="the upgrade")
            self.cluster.caught_up()
            self.assertEqual(client.call("consumer.list")["consumers"], [dict(
                before, enters=None, skip_imported=False, match=None, include=None, concurrency=1,
                headers=None, workers=None, paused_until=None, lost=0, waiting=[], resources=None,
                from_seq=1)])
            self.assertEqual(client.call("consumer.take", name="old")["events"][0]["event"], "@import")
            client.call("consumer.put", name="old", enters=["DONE"])
            self.assertEqual(client.call("consumer.list")["consumers"][0]["secret_version"], 4)
            self.cluster.digests()


pytestmark = updates.needs(RELEASE)
