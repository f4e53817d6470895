"""
Goal: after an update, a member deletes by itself the erased values that the release 2556c6c0 has left
in its files, and reports clean files only then. It does so once. Before the upgrade, it can return to
that release, and repairs its store again after the next update.
Method: make the release leave erased values in two ways.
"""

from harness import BUILD, Refused, eventually
from release import updates
from release.updates import Updates, old_build

RELEASE = "2556c6c0"
VISIT = """
machine: visit
version: 1
keep: 1s
initial: OPEN
attributes:
  phone: {type: string, personal: true, indexed: true}
states: {OPEN: {}, DONE: {final: true}}
events:
  end: {from: OPEN, to: DONE, accepts: [phone]}
"""
PATIENT = VISIT.replace("visit", "patient").replace("keep: 1s\n", "")
UNCLEAN = "quorder_keep_unclean_seconds"


class Repair(Updates):
    release = RELEASE
    nodes = 1
    machines = (VISIT, PATIENT)

    def call(self, method, **params):
        with self.cluster.client(self.rng) as client:
            return client.call(method, **params)

    def create(self, order, machine):
        """Returns the order's phone number."""
        phone = f"{self.rng.getrandbits(96):024x}"
        self.call("order.create", id=order, machine=machine, attributes={"phone": phone})
        return phone

    def is_removed(self, order):
        try:
            self.call("order.get", id=order)
        except Refused as refused:
            self.assertEqual(refused.code, "not_found")
            return True
        return False

    def in_files(self, phones):
        """Returns the numbers that are in a file. A key omits the start that it shares with another."""
        while True:
            try:
                files = [path.read_bytes() for path in self.cluster.data(1).rglob("*") if path.is_file()]
                return [phone for phone in phones if any(phone[8:20].encode() in file for file in files)]
            except FileNotFoundError:
                pass  # The node has deleted or renamed a file meanwhile.

    def restart_after_stop(self, build):
        self.cluster.stop()
        self.cluster.run("restart", "1", environment={"QUORDER_BUILD": str(build)})

    def leave_erased_values(self, name):
        """Makes the release leave two values in its files, and returns them. Each change of a hold
        writes the delayed index rows."""
        self.call("keep.hold", name="test")
        changed = self.create(f"{name}-changed", "visit")
        self.call("keep.hold", name="test")
        self.call("order.transition", id=f"{name}-changed", event="end", attributes={"phone": "other"})
        self.restart_after_stop(old_build(RELEASE))  # Loses the deletion of the first number's row.
        self.call("keep.release", name="test")
        eventually(lambda: self.is_removed(f"{name}-changed"), what="the removal of the order")

        self.call("keep.hold", name="test")
        forgotten = self.create(f"{name}-forgotten", "patient")
        self.call("order.transition", id=f"{name}-forgotten", event="end")
        self.call("order.forget", id=f"{name}-forgotten", reason="request")
        self.call("keep.clean", timeout_ms=60000)
        self.call("keep.hold", name="test")  # Writes the deletion of the forgotten number's row again.
        self.restart_after_stop(old_build(RELEASE))
        return [changed, forgotten]

    def assert_found(self, order, phone):
        found = self.call("order.list", machine="patient", match={"phone": phone})["orders"]
        self.assertEqual([one["id"] for one in found], [order])

    def count_repairs(self):
        return self.cluster.log(1).read_text(errors="replace").count("indexes_checked")

    def test_update_return_and_update(self):
        kept = self.create("kept", "patient")
        for repairs, name in enumerate(("first", "second"), 1):
            erased = self.leave_erased_values(name)
            self.assert_found("kept", kept)
            self.assertEqual((self.in_files(erased), self.cluster.metric(1, UNCLEAN)), (erased, 0))

            self.restart_after_stop(BUILD)
            eventually(lambda: self.cluster.metric(1, UNCLEAN) == 0, what="the end of the repair")
            self.assertEqual(self.in_files([kept, *erased]), [kept])
            self.assert_found("kept", kept)

            self.restart_after_stop(BUILD)
            self.assertEqual(self.cluster.metric(1, UNCLEAN), 0)
            self.call("keep.clean", timeout_ms=60000)  # It would wait for another repair.
            self.assertEqual(self.count_repairs(), repairs)
            self.restart_after_stop(old_build(RELEASE))


pytestmark = updates.needs(RELEASE)
