"""
Goal: add_months needs level 12, so no node of an earlier release receives it.
Method: upload and plan a version with the function on a cluster of 0.7.0 during its update, and after
`cluster upgrade`. Then use it in a migration, and in an event after a restore.
"""

import subprocess

import harness
from harness import BUILD, SERVER, eventually
from release import updates

LOAN = """
machine: loan
version: 1
initial: OPEN
attributes: {lent_at: {type: timestamp}, due_at: {type: timestamp}}
states: {OPEN: {}, BACK: {final: true}}
events:
  end: {from: OPEN, to: BACK}
"""
MONTHLY = LOAN.replace("version: 1", "version: 2") + """
  extend: {from: OPEN, set: {due_at: 'add_months(lent_at, 2)'}}
migrate: {default: {due_at: 'add_months(lent_at, 1)'}}
"""
DAY_US = 86400 * 10**6
LENT_AT = 30 * DAY_US  # 31 January 1970


class Months(updates.Updates):
    release = "290362cf"
    pytestmark = updates.needs(release)
    machines = (LOAN,)

    def check_level_11(self, file):
        for command in "put", "plan":
            self.assertIn("cluster upgrade", self.ctl("machine", command, file, status=4).stderr)
        for n in self.cluster.all():
            error = self.refused(209, self.cluster.at(n).call, "machine.put", source=MONTHLY)
            self.assertEqual(error["reason"], "level")
        self.assertEqual(self.cluster.at(1).call("machine.get", machine="loan")["version"], 1)
        self.cluster.digests()

    def check_restore(self):
        backup, data = self.cluster.directory / "backup.tar", self.cluster.directory / "restored"
        self.ctl("backup", "create", backup)
        self.cluster.stop()
        harness.run([SERVER, "restore", "--from", backup, "--data", data, "--id", "1",
                     f"--member=1={self.cluster.address(1)}"], capture_output=True, check=True)
        with harness.Process([SERVER, "--data", data], stderr=subprocess.DEVNULL) as node:
            try:
                self.cluster.at(1).call("order.transition", id="l", event="extend")
                self.assertEqual(self.days_lent(), 28 + 31)
            finally:
                node.kill()

    def days_lent(self):
        return (self.cluster.at(1).call("order.get", id="l")["attributes"]["due_at"] - LENT_AT) / DAY_US

    def test_before_and_after_the_upgrade(self):
        file = self.cluster.directory / "loan.yaml"
        file.write_text(MONTHLY)
        self.cluster.at(1).call("order.create", id="l", machine="loan", attributes={"lent_at": LENT_AT})
        self.restart_with(1, BUILD)
        self.lead([2, 3])
        self.refused(209, self.cluster.at(1).call, "machine.put", source=MONTHLY)
        self.restart_with(2, BUILD)
        self.lead([1, 2])
        self.check_level_11(file)
        self.restart_with(3, BUILD)
        self.check_level_11(file)

        eventually(self.upgrade)
        self.cluster.caught_up()
        self.ctl("machine", "plan", file, "--accept", "rules")
        self.ctl("machine", "put", file)
        self.ctl("machine", "migrate", "loan", "--accept", "rules")
        self.assertEqual(self.days_lent(), 28)
        self.cluster.digests()
        self.check_restore()
