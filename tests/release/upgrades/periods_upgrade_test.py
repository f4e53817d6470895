"""
Goal: `backup follow --full-every` works with nodes that do not know the period, which still get its other
reports. A node gets the period as soon as it is upgraded.
Method: the command keeps running while its node is upgraded and rolled back.
"""

import harness
from harness.backups import BackupTest
from release import updates

RELEASE = "96caf32f"  # The last release without `full_period_ms`.
PERIOD = "quorder_backup_full_period_seconds"

pytestmark = updates.needs(RELEASE)


class PeriodsUpgrade(BackupTest, updates.Updates):
    release = RELEASE

    def await_reports(self):
        self.write()
        self.await_backup()
        harness.eventually(lambda: self.cluster.metric(1, "quorder_backup_copy_reports_total"), what="copies")

    def test_an_upgrade_and_a_rollback(self):
        with self.follow("--keep", "14d", "--full-every", "3d", "--copy", "true"):
            self.await_reports()
            self.restart_with(1, harness.BUILD)
            harness.eventually(lambda: self.cluster.metric(1, PERIOD) == 3 * 86400, what="the period")
            self.restart_with(1, updates.old_build(RELEASE))
            self.await_reports()
        self.assertEqual(self.log.read_text().count("expect daily full backups"), 1)
