"""
Goal: a short jump of the backup host's clock deletes no backup, adds none, and leaves no wrong time behind.
The nodes count it. Pruning follows a jump that lasts.
Method: the test sets the wall clock and the uptime of `backup follow`. It skips the pause between two rounds
of pruning by letting time pass.
"""

import fcntl
import os
import time

from harness import CTL, eventually
from harness.backups import BackupTest, microseconds, now
from harness.jumping_clock import DAY, SETTLE, YEAR, HostClock

ROUND = 11


class BackupClock(BackupTest):
    def setUp(self):
        super().setUp()
        self.clock = HostClock()
        self.addCleanup(self.clock.close)
        self.program = ("env", *self.clock.environment.split(), CTL)

    def full_backups(self):
        return set(self.backups.glob("*.tar"))

    def await_rounds(self):
        """Waits for a whole round of pruning. Each begins by removing abandoned files."""
        for _ in range(2):
            abandoned = self.backups / ".quorder-1.part"
            self.write_dated(self.place / "part", -30 * DAY).rename(abandoned)
            self.clock.let_pass(ROUND)
            eventually(lambda abandoned=abandoned: not abandoned.exists(), what="a round of pruning")

    def write_dated(self, path, ahead):
        path.touch()
        os.utime(path, (time.time() + ahead,) * 2)
        return path

    def jump(self):
        reported = self.cluster.metric(1, "quorder_backup_clock_jumps_total")
        self.clock.set_ahead(YEAR)
        eventually(lambda: self.cluster.metric(1, "quorder_backup_clock_jumps_total") == reported + 1,
                   what="the report")

    def test_pruning_follows_only_a_lasting_jump(self):
        with self.follow("--keep", "14d", program=self.program):
            self.await_backup()
            first, = self.full_backups()
            self.write()
            self.ctl("backup", "create", self.backups)
            self.write()
            before = self.full_backups()
            self.jump()
            self.await_rounds()
            self.assertIn("do not restart", self.log.read_text())
            mark, = self.backups.glob("*.followed")
            self.assertLess(microseconds(mark.read_text().split()[2]), now() + DAY * 10**6)
            self.clock.set_ahead(0)
            self.await_rounds()
            self.assertIn("has been corrected", self.log.read_text())
            self.assertEqual(self.full_backups(), before)

            self.jump()
            self.clock.let_pass(SETTLE)
            self.await_rounds()
            self.assertIn("accepted", self.log.read_text())
            self.assertFalse(first.exists())

    def test_a_doubt_of_the_time_repeats_no_full_backup(self):
        self.clock.set_ahead(YEAR)
        variables = f"{self.clock.environment} QUORDER_CLOCK_GUARD=1"
        self.cluster.run("restart", "1", environment={"QUORDER_NODE_ENV": variables})
        self.addCleanup(self.cluster.run, "restart", "1", environment={"QUORDER_NODE_ENV": ""})
        with self.follow("--keep", "9", program=self.program):
            eventually(self.full_backups, what="the first full backup")
            for _ in range(4):
                self.await_rounds()
            self.assertEqual(len(self.full_backups()), 1)

    def test_a_jump_back_adds_no_full_backup(self):
        with self.follow("--keep", "2", "--copy", "true", program=self.program):
            self.await_backup()
            self.await_rounds()
            before = self.full_backups()
            for ahead in -YEAR, 0:
                self.clock.set_ahead(ahead)
                self.await_rounds()
            self.assertEqual(self.full_backups(), before)
            self.assertNotIn("has jumped", self.log.read_text())

    def test_only_abandoned_parts_are_removed_whatever_their_date(self):
        self.backups.mkdir()
        future = self.write_dated(self.backups / ".quorder-1.part", YEAR)
        with open(self.write_dated(self.backups / ".quorder-2.part", -YEAR), "rb") as in_use:
            fcntl.flock(in_use, fcntl.LOCK_EX)
            self.ctl("backup", "create", self.backups)
            self.assertEqual((future.exists(), os.path.exists(in_use.name)), (False, True))
