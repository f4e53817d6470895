"""
Goal: wrong clusters, repeated restores, plain copies and damaged files do not destroy a backup, and
`verify`, `restore` and the metrics report what it can restore.
Method: `backup follow` runs while its only node is replaced, or while the test changes its files.
"""

import json
import os
import pty
import re
import shutil
import subprocess

import pytest

import harness
from harness.backups import BackupTest, corrupt, microseconds, now


class Lineage(BackupTest):
    def test_an_empty_cluster_is_rejected_also_after_its_own_restore(self):
        with self.follow() as follow:
            last = self.write(3)
            self.await_backup()
            self.addCleanup(self.swap_node, self.start_empty())
            self.assertEqual(follow.wait(harness.HANG), 1)
        self.assertEqual(self.counted("log"), 0)
        self.assert_rejected()
        self.ctl("backup", "create", self.backups / "named.tar", status=1)
        self.ctl("backup", "create", self.place / "foreign.tar")
        self.start_restored(self.place / "foreign.tar")
        self.assert_rejected()
        self.assertEqual(self.restored_seq(self.backups), last)

    def test_an_older_cluster_with_a_newer_epoch_is_rejected(self):
        self.ctl("backup", "create", self.place / "older.tar")
        self.start_empty()
        self.ctl("backup", "create", self.backups)
        self.start_restored(self.place / "older.tar")
        self.assert_rejected()


class Ranges(BackupTest):
    def test_restore_attempts_keep_the_original_history(self):
        with self.follow("--keep", "1"):
            self.await_backup()
            last = self.write(20)
            self.await_backup()
            for until in last - 12, last - 14:
                self.start_restored(self.backups, "--until", until)
                self.await_backup()
        self.assertEqual(self.restored_seq(self.backups), last - 14)
        for until in last, f"@{self.ranges()[0]['last_index']}":
            self.assertEqual(self.restored_seq(self.backups, "--until", until), last)
        self.assertEqual(self.restored_seq(self.backups, "--until", self.ranges()[0]["until"]), last)
        self.assertRegex(self.ctl("backup", "verify", self.backups).stdout,
                         r"(Restorable: .*\nGap: .*restored.*\n){2}Restorable: .*\n.*\n.* intact.\n$")

    def test_a_copy_that_never_deletes_restores(self):
        for _ in range(2):
            with self.follow("--copy", "true"):  # Each start seals the growing segment.
                self.write()
                self.await_backup()
                self.await_mark()
                last = self.write(2)
                self.await_mark()
            shutil.copytree(self.backups, self.bucket, dirs_exist_ok=True)
        self.assertGreater(len(list(self.bucket.glob("*.log"))), len(list(self.backups.glob("*.log"))))
        self.ctl("backup", "verify", self.bucket)
        self.assertEqual(self.restored_seq(self.bucket), last)

    def test_look_and_verify_print_the_same_position(self):
        self.ctl("backup", "create", self.place / "old.tar")
        self.start_restored(self.place / "old.tar")
        with self.follow():
            self.await_backup()
            self.write()
            self.await_mark()
        self.cluster.kill(1)
        look = harness.output([harness.SERVER, "recover", "--data", self.cluster.data(1), "--look"],
                              text=True)
        self.cluster.restart(1)
        self.assertIn("quorderctl backup verify", look)
        for position in r"ends with entry \d+ of term \d+", r"in epoch \d+":
            self.assertIn(re.search(position, look)[0], self.ctl("backup", "verify", self.backups).stdout)

    def test_until_accepts_the_times_of_quorderctl(self):
        self.ctl("backup", "create", self.backups)
        before = now()
        done = self.restore(self.backups, "--until", "1h ago")
        instant = microseconds(re.match(r"Restoring the state of (\S+Z)\.", done.stdout)[1])
        self.assertTrue(before <= instant + 3600_000_000 <= now())
        self.assertIn("later than --until", done.stderr)
        self.assertIn("2025-12-24T00:00:00", self.restore(self.backups, "--until", "24 Dec 2025").stdout)
        self.assertIn("--until must be", self.restore(self.backups, "--until", "1970-01-01").stderr)


class Attempts(BackupTest):
    def lost_events(self, until):
        self.assertEqual(self.restored_seq(self.backups, "--closed", "--until", until), until)
        return json.loads((self.place / "restored/lost.json").read_text())["events"]

    def test_a_number_selects_the_epoch_that_wrote_it(self):
        with self.follow():
            self.await_backup()
            last = self.write(6)
            self.await_mark()
            self.start_restored(self.backups, "--until", last - 4)
            self.await_backup()
            self.assertEqual([self.lost_events(last - 4), self.lost_events(last - 3)], [4, 3])
            newest = self.write(5)
            self.await_mark()
        self.assertEqual(self.lost_events(newest), 0)
        done = self.restore(self.backups, "--closed", "--until", last)
        for time in re.search(r"ambiguous.* such as (\S+) or (\S+)", done.stderr).groups():
            self.assertEqual(self.restored_seq(self.backups, "--closed", "--until", time), last)
        self.assertIn(f"has selected epoch {self.ranges()[-1]['epoch']}",
                      self.restore(self.backups, "--until", last).stdout)

    def test_a_time_between_nightly_backups_names_the_earlier_one(self):
        first = self.write()
        self.ctl("backup", "create", self.backups)
        (earlier,), between = self.backups.iterdir(), now()
        self.write()
        self.ctl("backup", "create", self.backups)
        until = re.search(r"gap from (\S+) to", self.restore(self.backups, "--until", between).stderr)[1]
        self.assertEqual(self.restored_seq(self.backups, "--until", until), first)
        self.assertIn("has newer files", self.restore(earlier, "--closed").stdout)

    def test_the_backup_of_a_closed_cluster_needs_an_empty_directory(self):
        self.ctl("backup", "create", self.backups)
        self.restored_seq(self.backups, "--closed")
        self.addCleanup(self.swap_node, self.swap_node(self.place / "restored", is_closed=True))
        self.assertIn("is closed", self.ctl("backup", "create", self.backups, status=1).stderr)
        self.assertEqual(len(list(self.backups.iterdir())), 1)
        self.ctl("backup", "create", self.bucket)


class Damage(BackupTest):
    def newest(self):
        return max(self.backups.glob("*.tar"), key=os.path.getmtime)

    def test_a_damaged_full_backup_is_skipped_and_replaced(self):
        for damage in corrupt, lambda path: os.truncate(path, 5000):
            with self.follow("--keep", "14d"):
                self.await_backup()
                self.write()
                self.ctl("backup", "create", self.backups)
                last = self.write()
                self.await_mark()
            damaged = self.newest()
            damage(damaged)
            self.assertIn("Restorable:", self.ctl("backup", "verify", self.backups, status=1).stdout)
            done = self.restore(self.backups)
            self.assertIn(f"up to event {last} of", done.stdout)
            self.assertIn(f"skipped {damaged}", done.stderr)
            with self.follow("--keep", "14d"):
                harness.eventually(damaged.with_suffix(".tar.damaged").exists, what="the replacement")
            self.ctl("backup", "verify", self.backups)
            self.assertEqual(self.restored_seq(self.newest()), last)

    def test_skipping_never_loses_writes_silently(self):
        first = self.write()
        self.ctl("backup", "create", self.backups)
        self.write()
        self.ctl("backup", "create", self.backups)
        for damage in corrupt, lambda path: os.truncate(path, 0):
            damage(self.newest())
            done = self.restore(self.backups)
            self.assertNotEqual(done.returncode, 0)
            until = re.search(r"`--until (\S+)` restores", done.stderr)[1]
            self.assertEqual(self.restored_seq(self.backups, "--until", until), first)

    def test_a_log_without_a_full_backup_does_not_count(self):
        kinds = "full", "log", "copy"
        before = list(map(self.counted, kinds))
        limited = (*harness.settings.NO_COVERAGE, "prlimit", "--fsize=4096", harness.CTL)
        with self.follow("--copy", "true", program=limited):
            harness.eventually(lambda: "cannot write" in self.log.read_text(), what="a failed full backup")
            self.await_mark()
        self.assertEqual(list(map(self.counted, kinds)), before)

    def test_a_deleted_growing_segment_is_fetched_again(self):
        with self.follow():
            self.await_backup()
            last = self.write()
            self.await_mark()
            max(self.backups.glob("*.log")).unlink()
            self.await_mark()
        self.assertEqual(self.restored_seq(self.backups), last)

    def test_a_truncated_growing_segment_is_continued(self):
        with self.follow():
            self.await_backup()
            self.await_mark()
            last = self.write(3)
            self.await_mark()
        growing = max(self.backups.glob("*.log"))
        os.truncate(growing, growing.stat().st_size - 1)
        with self.follow():
            self.await_backup()
        self.ctl("backup", "verify", self.backups)
        self.assertEqual(self.restored_seq(self.backups), last)


class Progress(BackupTest):
    flags = ("--transfer-bytes-per-s", str(4 << 20))  # A backup then takes seconds.

    def test_only_a_terminal_shows_progress(self):
        self.assertEqual(self.ctl("backup", "create", self.bucket).stderr, "")
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        harness.run([harness.CTL, "-e", self.cluster.address(1), "backup", "create", self.bucket],
                    stdout=subprocess.DEVNULL, stderr=terminal, timeout=harness.HANG, check=True)
        os.close(terminal)
        self.assertRegex(os.read(screen, 65536), rb"^(Fetching the backup: +[\d.]+%\r)+ +\r$")


@pytest.mark.needs("strace")
@pytest.mark.no_asan("LeakSanitizer does not work under strace")
class SlowRestore(BackupTest):
    def test_a_terminal_shows_progress(self):
        self.ctl("backup", "create", self.bucket)
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        slow_disk = "strace", "-o", os.devnull, "-e", "inject=pwrite64:delay_enter=1100ms:when=1"
        harness.run([*slow_disk, harness.SERVER, "restore", "--open", "--from", self.bucket, "--id=1",
                     "--data", self.place / "restored", f"--member=1={self.cluster.address(2)}"],
                    stdout=subprocess.DEVNULL, stderr=terminal, timeout=harness.HANG, check=True)
        os.close(terminal)
        self.assertRegex(os.read(screen, 65536), rb"^(Extracting the full backup: +[\d.]+%\r)+ +\r")
