"""
Goal: `backup follow --copy` fills a bucket with files that never change, and a download of it restores.
Method: rclone copies to a local directory. Each start of `backup follow` copies at once, so only one test
waits for a minute. The unit test of copy.c covers the hourly copy and the timeout.
"""

import os
import pathlib
import re
import shutil
import time

import pytest

import harness
from harness.backups import BackupTest
from harness.units import read_assignments

pytestmark = pytest.mark.needs("rclone")


class WithBucket(BackupTest):
    def command(self):
        return f'rclone --config /dev/null copy --immutable "$1" {self.bucket}'

    def copy(self, keep="14d", until=lambda: True):
        before = self.counted("copy")
        with self.follow("--keep", keep, "--copy", self.command()):
            harness.eventually(lambda: self.counted("copy") > before and until(), what="a copy")
        self.assertNotIn("failed", self.log.read_text())

    def uploaded(self, pattern):
        return sorted(self.bucket.glob(f"*/{pattern}"), key=os.path.getmtime)


class Copies(WithBucket):
    def test_new_hosts_continue_and_old_files_expire(self):
        self.copy()
        first = self.write(3)
        self.copy()
        self.assertEqual(self.restored_seq(self.bucket), first)
        for is_restored in False, True:
            shutil.rmtree(self.backups)
            if is_restored:
                self.start_restored(self.bucket)
            self.write()
            self.copy()
            last = self.write()
            self.copy()
            self.assertEqual(self.restored_seq(self.bucket), last)
        ranges = self.ranges(self.bucket)
        self.assertEqual(len(ranges), 3)
        self.assertEqual(self.restored_seq(self.bucket, "--until", ranges[0]["until"] - 1), first - 1)
        self.assertIn("has a gap", self.restore(self.bucket, "--until", ranges[0]["until"] + 1).stderr)
        files = self.uploaded("*")
        for expired in files[:files.index(self.uploaded("*.tar")[-1])]:
            expired.unlink()
            self.ctl("backup", "verify", self.bucket)
        self.assertEqual(self.restored_seq(self.bucket), last)

    def test_a_damaged_directory_leaves_no_gap_in_the_bucket(self):
        self.copy()
        for damage in "truncated", "abandoned", "link":
            with self.follow("--keep", "14d"):
                self.await_backup()
                self.write(3)
                self.await_mark()
            log = max(self.backups.glob("*.log"))
            if damage == "truncated":
                os.truncate(log, log.stat().st_size - 1)
            else:
                before = self.counted("copy")
                with self.follow("--keep", "14d", "--copy", "true"):
                    harness.eventually(lambda n=before: self.counted("copy") > n, what="sealing")
                    self.write()
                    self.await_mark()
                [link] = self.backups.glob(f"sealed/*/{log.stem}-*.log")
                link.unlink()
                if damage == "abandoned":
                    (self.backups / link.name).rename(log)
                else:
                    link.touch()
            last = self.write()
            self.copy()
            self.assertEqual(self.restored_seq(self.bucket), last, damage)

    def test_an_interrupted_upload_restores_up_to_the_gap(self):
        seqs = []
        for _ in range(3):
            seqs.append(self.write())
            self.copy()
        segment = self.uploaded("*.log")[-2]
        for interrupt in lambda: os.truncate(segment, 30), segment.unlink:
            interrupt()
            self.ctl("backup", "verify", self.bucket, status=1)
            until = re.search(r"`--until (\S+)` restores", self.restore(self.bucket).stderr)[1]
            self.assertEqual(self.restored_seq(self.bucket, "--until", until), seqs[0])
        self.copy()
        self.assertEqual(self.restored_seq(self.bucket), seqs[-1])

    def test_an_empty_cluster_gets_its_own_subdirectory(self):
        last = self.write()
        self.copy()
        (real,) = self.bucket.iterdir()
        shutil.rmtree(self.backups)
        self.addCleanup(self.swap_node, self.start_empty())
        self.assertIn("off-site copies", self.ctl("backup", "follow", self.bucket, status=1).stderr)
        self.copy()
        for done in self.restore(self.bucket), self.ctl("backup", "verify", self.bucket, status=1):
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("backups of 2 clusters", done.stderr)
            self.assertIn(f"{real.name} (last full backup: event {last} ", done.stderr)
        self.assertEqual(self.restored_seq(real), last)

    def test_a_rejected_follower_copies_its_last_writes(self):
        self.copy()
        with self.follow():
            last = self.write()
            self.await_mark()
        self.addCleanup(self.swap_node, self.start_empty())
        self.ctl("backup", "follow", self.backups, "--copy", self.command(), status=1)
        self.assertEqual(self.restored_seq(self.bucket), last)

    def test_an_old_file_does_not_hide_a_download(self):
        self.ctl("backup", "create", self.bucket)
        self.write()
        self.copy()
        self.assertIn("both backup files and a download", self.restore(self.bucket).stderr)

    def test_an_idle_cluster_gets_a_daily_full_backup(self):
        self.check_replacement(hours_ago=25)

    def test_a_clock_that_was_set_back_does_not_delay_it(self):
        self.check_replacement(hours_ago=-25)

    def check_replacement(self, hours_ago):
        self.copy()
        (old,) = self.backups.glob("*.tar")
        written = int(time.time()) - hours_ago * 3600
        for path in old, *self.uploaded("*.tar"):
            os.utime(path, (written, written))
        self.copy("1", until=lambda: len(self.uploaded("*.tar")) == 2)
        self.assertEqual(list(self.backups.rglob(old.name)), [])

    def test_a_slow_file_system_clock_causes_no_further_full_backups(self):
        with self.follow("--copy", "true"):
            (first,) = harness.eventually(lambda: list(self.backups.glob("*.tar")), what="a full backup")
            os.utime(first, (0, 0))
            unfinished = self.backups / ".quorder-unfinished"
            # Each check of the directory removes this file. Two follow the new backup at once, and the
            # third would start another.
            for _ in range(4):
                unfinished.touch()
                os.utime(unfinished, (0, 0))
                harness.eventually(lambda: not unfinished.exists(), what="a check of the directory")
            self.assertEqual(list(self.backups.glob("*.tar")), [first])

    def test_a_failing_or_hung_command_does_not_delay_the_backup(self):
        before, pid = self.counted("copy"), self.place / "pid"
        with self.follow("--copy", ""):
            self.await_backup()
        self.assertFalse((self.backups / "sealed").exists())
        with self.follow("--copy", "exit 7"):
            harness.eventually(lambda: "failed with status 7" in self.log.read_text(), what="the failure")
            self.await_backup()
        with self.follow("--copy", f"sleep 600 & echo $! >{pid}; wait"):
            number = harness.eventually(lambda: pid.exists() and pid.read_text().strip(), what="the command")
            last = self.write()
            self.await_backup()
        harness.eventually(lambda: not pathlib.Path(f"/proc/{number}/cwd").exists(), what="its termination")
        self.assertEqual(self.restored_seq(self.backups), last)
        self.assertEqual(self.counted("copy"), before)
        self.assertGreater(self.cluster.metric(1, "quorder_backup_copy_reports_total"), 0)


@pytest.mark.long
@pytest.mark.slow
class LastMinute(WithBucket):
    def test_the_last_writes_of_a_lost_cluster_are_copied(self):
        with self.follow("--copy", self.command()):
            harness.eventually(lambda: self.counted("copy"), what="the first copy")
            last = self.write()
            self.await_mark()
            self.cluster.kill(1)
            end = self.ranges()[-1]["last_index"]
            harness.eventually(lambda: any(path.stat().st_size for path in self.uploaded(f"*0{end}.log")),
                               within=120, what="the last segment")
        self.assertEqual(self.restored_seq(self.bucket), last)


@pytest.mark.long
@pytest.mark.slow
class SlowUpload(WithBucket):
    def test_the_log_passes_a_full_backup(self):
        """Uses the settings of first-cluster.md, and holds back the run that has no list."""
        settings = read_assignments((harness.ROOT / "docs/operate/first-cluster.md").read_text())
        gate, uploads = self.place / "gate", self.place / "rclone.log"
        shipped = settings["BACKUP_COPY"].replace("vault:quorder", f"{self.bucket} -v --log-file {uploads}")
        command = f'until [ "$QUORDER_COPY_LIST" ] || [ -e {gate} ]; do sleep 0.1; done; {shipped}'
        variable = f"QUORDER_COPY_CONCURRENT={settings['QUORDER_COPY_CONCURRENT']}"
        self.copy()
        self.write()
        self.ctl("backup", "create", self.backups)
        with self.follow("--keep", "14d", "--copy", command, program=("env", variable, harness.CTL)):
            harness.eventually(lambda: len(list(self.backups.glob("sealed/*/*.tar"))) == 2, what="the upload")
            last = self.write()
            harness.eventually(lambda: uploads.exists() and "Elapsed" in uploads.read_text(), within=120,
                               what="a run for the log")
            self.assertEqual((len(self.uploaded("*.tar")), self.restored_seq(self.bucket)), (1, last))
            before = self.counted("copy")
            gate.touch()
            harness.eventually(lambda: self.counted("copy") > before, what="the full backup")
        copied = re.findall(r"(\S+): Copied", uploads.read_text())
        self.assertCountEqual(copied, set(copied))
        self.assertEqual((len(self.uploaded("*.tar")), self.restored_seq(self.bucket)), (2, last))
