"""
Goal: `backup follow` without --keep deletes no more than the run before it, and every deletion is logged.
Method: the command runs several times on one directory, to which the test adds full backups.
"""

import re

from harness.backups import BackupTest


class KeepTest(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.record = self.backups / "keep.txt"
        self.assertRegex(self.prune(leaves=1), r"^[^\n]* with --keep 14d, the default\.\n(?!.*warning)")

    def add_full_backups(self, count: int) -> None:
        for _ in range(count):
            self.write()
            self.ctl("backup", "create", self.backups)

    def prune(self, *words: str, leaves: int) -> str:
        """Returns the messages of one run."""
        self.log.unlink(missing_ok=True)
        before = set(self.backups.glob("*.tar"))
        with self.follow(*words):
            self.await_backup()
        after, messages = set(self.backups.glob("*.tar")), self.log.read_text()
        self.assertEqual(len(after), leaves, messages)
        self.assertCountEqual(re.findall(r"deleted (.*\.tar)\.\n", messages), map(str, before - after))
        return str(messages)


class Recorded(KeepTest):
    def test_the_last_value_applies(self) -> None:
        self.assertIn("will expire", self.ctl("backup", "create", self.backups / "named.tar").stderr)
        self.assertEqual(self.ctl("backup", "create", self.place / "named.tar").stderr, "")
        self.add_full_backups(1)
        self.assertIn("--keep 14d, as recorded", self.prune(leaves=3))
        self.assertRegex(self.prune("--keep", "1", leaves=1), r"(?s)it was --keep 14d.*deleted \S+/named.tar")
        self.add_full_backups(1)
        self.prune(leaves=1)

    def test_minutes_are_not_months(self) -> None:
        for option, remedy in ("--keep", "such as 90d"), ("--full-every", "from 1d to 7d"):
            self.assertIn(remedy, self.ctl("backup", "follow", self.backups, option, "3m", status=2).stderr)
        self.assertEqual(self.record.read_text(), "14d\n")

    def test_recorded_minutes_keep_working(self) -> None:
        self.record.write_text("3m\n")
        self.ctl("backup", "follow", self.backups, "--keep", "4m", status=2)
        for words in ["--keep", "3m"], []:
            self.assertEqual(self.prune(*words, leaves=1).count("--keep 3m is in minutes, not months"), 1)

    def test_a_rejected_cluster_does_not_change_it(self) -> None:
        self.addCleanup(self.swap_node, self.start_empty())
        self.ctl("backup", "follow", self.backups, "--keep", "1", status=1)
        self.assertEqual(self.record.read_text(), "14d\n")

    def test_a_damaged_record_suspends_pruning(self) -> None:
        self.add_full_backups(2)
        for damaged in "1", "soon\n":
            self.record.write_text(damaged)
            self.assertRegex(self.prune(leaves=3), "keep.txt.*\n.*not pruning")

    def test_pruning_does_not_depend_on_writing_it(self) -> None:
        self.add_full_backups(1)
        self.record.unlink()
        self.record.mkdir()
        self.assertIn("cannot record --keep", self.prune("--keep", "1", leaves=1))


class Unrecorded(KeepTest):
    def setUp(self) -> None:
        super().setUp()
        self.record.unlink()

    def test_one_full_backup_gets_the_default(self) -> None:
        self.assertIn("--keep 14d, the default", self.prune(leaves=1))
        self.assertEqual(self.record.read_text(), "14d\n")

    def test_several_full_backups_stay(self) -> None:
        self.add_full_backups(1)
        self.assertIn("restart with --keep", self.prune(leaves=2))
        self.assertFalse(self.record.exists())
        self.prune("--keep", "1", leaves=1)
