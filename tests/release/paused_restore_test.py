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


class PausedRestore(updates.Updates):
    release = RELEASE
    machines = (SHORT,)

    def state(self):
        with self.cluster.client() as client:
            return client.call("order.get", id="o")["state"]

    def test_resume_keeps_the_level(self):
        backup = self.cluster.directory / "backup.tar"
        self.ctl("backup", "create", backup)
        level = self.cluster.status(self.cluster.leader())["level"]
        self.cluster.stop()
        members = [f"--member={n}={self.cluster.address(n)}" for n in self.cluster.all()]
        for n in self.cluster.all():
            shutil.rmtree(self.cluster.data(n))
            harness.output([harness.SERVER, "restore", "--from", backup, "--data", self.cluster.data(n),
                            "--id", str(n), *members, "--paused"])
        self.cluster.run("start", environment={"QUORDER_BUILD": str(harness.BUILD)})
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
