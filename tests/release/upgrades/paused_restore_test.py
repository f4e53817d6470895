"""
Goal: a backup of 0.4.0 can be restored with paused timeouts, and resumed without an upgrade.
Method: this build restores three members and resumes them. One of them then returns to 0.4.0.
"""

import shutil

import harness
from release import updates

RELEASE = "ec3dee1d"  # The last release without `timeouts.pause`.

pytestmark = updates.needs(RELEASE)

SHORT = """
machine: short
version: 1
initial: NEW
states: {NEW: {timeout: {after: 1ms, event: cancel}}, CANCELLED: {final: true}}
events: {cancel: {from: NEW, to: CANCELLED}}
"""


def restore_paused(test):
    backup = test.cluster.directory / "backup.tar"
    test.ctl("backup", "create", backup)
    test.cluster.stop()
    members = [f"--member={n}={test.cluster.address(n)}" for n in test.cluster.all()]
    for n in test.cluster.all():
        shutil.rmtree(test.cluster.data(n))
        harness.output([harness.SERVER, "restore", "--from", backup, "--data", test.cluster.data(n),
                        "--id", str(n), *members, "--paused"])
    test.cluster.run("start", environment={"QUORDER_BUILD": str(harness.BUILD)})


class PausedRestore(updates.Updates):
    release = RELEASE
    machines = (SHORT,)

    def state(self):
        with self.cluster.client() as client:
            return client.call("order.get", id="o")["state"]

    def test_resume_keeps_the_level(self):
        level = self.cluster.status(self.cluster.leader())["level"]
        restore_paused(self)
        self.ctl("order", "create", "o", "short")
        self.cluster.outlast(self.cluster.leader(), 300)
        self.assertIn("all timeouts are paused", self.ctl("cluster", "status").stdout)
        self.assertIn("cluster upgrade", self.ctl("timeouts", "pause", status=1).stderr)
        self.assertEqual(self.state(), "NEW")
        self.assertIn("have resumed", self.ctl("timeouts", "resume").stdout)
        harness.eventually(lambda: self.state() == "CANCELLED", what="the timeout")

        self.restart_with(1, updates.old_build(self.release))
        self.lead([2, 3])
        self.assertIn("not paused", self.ctl("timeouts", "resume").stdout)
        self.cluster.digests()
        self.assertEqual(self.cluster.status(1)["level"], level)


class PauseAfterRollback(updates.Updates):
    """Follows docs/reference/upgrade-notes.md for a pause that 0.4.0 has kept without obeying it."""

    release = RELEASE
    machines = (SHORT,)

    def test_a_second_resume_reaches_a_member_that_has_missed_the_first(self):
        restore_paused(self)
        self.restart_with(1, updates.old_build(self.release))
        self.lead([2, 3])
        self.ctl("timeouts", "resume")
        self.cluster.caught_up()
        self.stop_and_update()
        self.lead([2, 3])
        self.assertEqual(self.paused_members(), [1])
        self.ctl("timeouts", "resume")
        harness.eventually(lambda: not self.paused_members(), what="the end of the pause")

    def paused_members(self):
        return [n for n in self.cluster.all() if self.cluster.status(n).get("timeouts_paused")]
