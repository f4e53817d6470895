"""
Goal: `backup drill` passes only if a backup restores the running cluster, names the cause of each failure,
and leaves no files.
Method: rclone encrypts into a local directory. Each start of `backup follow` copies at once. A wrapper around
quorderd holds the restore, so that a test can act while it runs.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
from collections.abc import Iterator
from typing import Any

import pytest

import harness
from harness.backups import BackupTest, corrupt, now
from harness.cluster import TemporaryNode
from harness.units import read_assignments
from system.storage.backup_revert_test import NOTE, RevertTest

pytestmark = pytest.mark.needs("rclone")

GAUGE = "quorder_backup_proven_timestamp_seconds"
LONG = f"{harness.HANG:.0f}s"
VAULT = "vault:quorder"
# Waits at a named pipe before the restore, after it has recorded its process id.
HELD_QUORDERD = """#!/bin/sh
case $* in
*--from*) echo $$ >{place}/held.part && mv {place}/held.part {place}/held && cat {place}/gate ;;
esac
exec {server} "$@"
"""


class DrillTest(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.work, self.config = self.place / "work", self.place / "rclone.conf"
        self.scratch = self.work / "quorder-drill.tmp"
        self.work.mkdir()
        self.set_key("right")
        self.variables = {"RCLONE_CONFIG": str(self.config), "QUORDER_ENDPOINTS": self.cluster.address(1),
                          "PATH": f"{harness.SERVER.parent}:{os.environ['PATH']}"}

    def set_key(self, key: str) -> None:
        harness.output(["rclone", "--config", self.config, "config", "create", "vault", "crypt",
                        f"remote={self.bucket}", "--obscure", f"password={key}"])

    def copy(self, *words: str) -> None:
        """Runs the backup until the bucket has all writes."""
        before = self.counted("copy")
        command = f'rclone --config {self.config} copy --immutable "$1" {VAULT}'
        with self.follow("--keep", "14d", "--copy", command, *words):
            harness.eventually(lambda: self.counted("copy") > before, what="a copy")

    def catch_up(self) -> None:
        with self.follow("--keep", "14d"):
            self.await_backup()

    def drill(self, source: object, *words: str, status: int = 0, wait: str = "1ms", **variables: str) -> Any:
        done = harness.ctl("backup", "drill", source, self.work, "--wait", wait, "-o", "json", *words,
                           status=status, env=self.variables | variables)
        result = json.loads(done.stdout)
        self.assertEqual(result["passed"], status == 0)
        if status != 0:
            self.assertEqual(done.stderr.splitlines()[-1],
                             f"quorderctl: the drill has failed: {result['message']}.")
        return result

    def assert_fails(self, source: object, cause: str, text: str, *words: str, status: int = 1,
                     **variables: str) -> None:
        result = self.drill(source, *words, status=status, **variables)
        self.assertEqual(result["cause"], cause, result)
        self.assertIn(text, result["message"])
        self.assertEqual(list(self.work.iterdir()), [])

    @contextlib.contextmanager
    def running(self, source: object, **variables: str) -> Iterator[Any]:
        line = [harness.CTL, "backup", "drill", source, self.work]
        with harness.Process(line, log=self.place / "drill.log",
                             env=os.environ | self.variables | variables) as process:
            try:
                yield process
            finally:
                process.kill()

    def output(self) -> str:
        return str((self.place / "drill.log").read_text())

    @contextlib.contextmanager
    def held(self) -> Iterator[tuple[Any, int]]:
        """Yields a drill of the directory that is about to restore, and the process id of its quorderd."""
        wrapper, pid = self.place / "quorderd", self.place / "held"
        wrapper.write_text(HELD_QUORDERD.format(place=self.place, server=harness.SERVER))
        wrapper.chmod(0o700)
        for path in pid, self.place / "gate":
            path.unlink(missing_ok=True)
        os.mkfifo(self.place / "gate")
        with self.running(self.backups, PATH=f"{self.place}:{os.environ['PATH']}") as process:
            harness.eventually(pid.exists, what="the restore")
            yield process, int(pid.read_text())

    def release(self) -> None:
        with (self.place / "gate").open("w"):
            (self.place / "gate").unlink()
            (self.place / "gate").touch()


def list_files(directory: pathlib.Path) -> dict[pathlib.Path, tuple[int, int]]:
    paths = directory, *directory.rglob("*")
    return {path: (path.stat().st_size, path.stat().st_ctime_ns) for path in paths}


def is_running(pid: int) -> bool:
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


class Results(DrillTest):
    def test_the_gauge_shows_only_what_a_drill_has_proven(self) -> None:
        self.cluster.restart(1)
        self.cluster.leader()
        self.assertNotIn(f"\n{GAUGE} ", self.cluster.ask_http(1, "/metrics")[-1])
        self.assert_fails(VAULT, "no_backup", "has no full backup")
        self.assertEqual(self.cluster.metric(1, GAUGE), 0)
        self.copy()
        seq = self.write(3)
        self.copy()
        kinds, began = ("full", "log", "copy"), now()
        before = list_files(self.bucket), list_files(self.backups), [*map(self.counted, kinds)]
        for source in VAULT, self.backups, self.backups / "sealed":
            result = self.drill(source)
            self.assertEqual((result["seq"], result["cluster_id"], result["warnings"]),
                             (seq, self.cluster_id, []))
        after = list_files(self.bucket), list_files(self.backups), [*map(self.counted, kinds)]
        self.assertEqual(after, before)
        self.assertEqual(list(self.work.iterdir()), [])
        proven = self.cluster.metric(1, GAUGE)
        self.assertTrue(began < proven * 1e6 < now())

        self.write()
        self.assert_fails(self.backups, "behind", "`backup follow`")
        self.catch_up()
        self.assert_fails(VAULT, "behind", "its copy command")
        self.assertEqual(self.cluster.metric(1, GAUGE), proven)

    def test_a_full_backup_without_a_log_passes_until_the_next_event(self) -> None:
        index = self.cluster.call(1, "backup.point")["index"]
        self.ctl("backup", "create", self.backups)
        self.ctl("keep", "hold", "without-event")
        result = self.drill(self.backups)
        self.assertGreaterEqual(result["index"], index)
        self.assertIn("was not compared", *result["warnings"])
        self.write()
        self.assert_fails(self.backups, "behind", "the backup is behind")

    def test_it_waits_for_the_copy(self) -> None:
        self.copy()
        seq = self.write()
        with self.running(VAULT) as drill:
            harness.eventually(lambda: "waiting for the backup" in self.output(), what="the wait")
            self.write()
            self.copy()
            self.assertEqual(drill.wait(harness.HANG), 0, self.output())
        self.assertIn(f"up to event {seq}.", self.output())

    def test_a_wrong_key_and_a_failed_download(self) -> None:
        self.copy()
        self.assert_fails("unknown:quorder", "download", "cannot list")
        download = self.place / "download"
        harness.ctl("backup", "download", VAULT, download, env=self.variables)
        self.drill(download)
        self.write()
        self.assert_fails(download, "behind", "the backup is behind")
        (download / "quorder-download.incomplete").touch()
        self.assert_fails(download, "download", "the download is incomplete")
        largest = max(filter(pathlib.Path.is_file, self.bucket.rglob("*")), key=os.path.getsize)
        largest.write_bytes(largest.read_bytes()[:-20] + bytes(20))
        self.assert_fails(VAULT, "download", "cannot download", RCLONE_RETRIES="1",
                          RCLONE_LOW_LEVEL_RETRIES="1")
        self.set_key("wrong")
        self.assert_fails(VAULT, "no_backup", "the encryption key")

    def test_damaged_files(self) -> None:
        for _ in range(2):
            self.write()
            self.copy()
        self.write()
        self.ctl("backup", "create", self.backups)
        self.catch_up()
        newest = max(self.backups.glob("*.tar"), key=os.path.getmtime)
        segment = min(self.backups.glob("*-*.log"))
        intact = newest.read_bytes()
        corrupt(newest)  # A restore would fall back to the older one.
        self.assert_fails(self.backups, "damaged", newest.name)
        newest.write_bytes(intact)
        self.drill(self.backups)
        os.truncate(segment, 10)
        self.assert_fails(self.backups, "damaged", segment.name)

    def test_damaged_digests(self) -> None:
        with self.follow():
            self.write()
            harness.eventually(lambda: any(map(os.path.getsize, self.backups.glob("*.digests"))),
                               what="a digest")
            self.await_backup()
        digests = min(self.backups.glob("*.digests"))
        intact = digests.read_bytes()
        digests.write_bytes(intact[:20] + bytes([intact[20] ^ 1]) + intact[21:])
        self.assert_fails(self.backups, "damaged", digests.name)
        self.assertIn(digests.name, self.ctl("backup", "verify", self.backups, status=1).stderr)
        digests.write_bytes(intact + intact[:20])  # A crash has cut the last record.
        self.ctl("backup", "verify", self.backups)
        digests.unlink()
        self.drill(self.backups)

    def test_an_older_gap_is_a_warning(self) -> None:
        for _ in range(3):
            self.write()
            self.copy()
        missing = max(self.backups.glob("*-*.log"))
        self.write()
        self.ctl("backup", "create", self.backups)
        self.catch_up()
        self.assertEqual(self.ctl("backup", "verify", self.backups).stderr, "")
        missing.unlink()
        (warning,) = self.drill(self.backups)["warnings"]
        self.assertIn("no moment between", warning)
        self.assertIn(warning, self.ctl("backup", "verify", self.backups).stderr)

    def test_a_live_directory_is_pruned_during_the_drill(self) -> None:
        with self.follow("--keep", "14d"):
            self.await_backup()
        (first,) = self.backups.glob("*.tar")
        with self.held() as (drill, _):
            self.write()
            self.ctl("backup", "create", self.backups)
            seq = self.write()
            with self.follow("--keep", "1"):
                harness.eventually(lambda: not first.exists(), what="pruning")
                self.release()
                self.assertEqual(drill.wait(harness.HANG), 0, self.output())
        self.assertIn(f"up to event {seq}.", self.output())

    def test_problems_that_need_no_download(self) -> None:
        self.catch_up()
        self.assert_fails(self.backups, "setup", "needs quorderd", PATH="/nonexistent")
        self.assert_fails(self.place / "misspelt", "no_backup", "No such file")
        self.assert_fails(self.place, "setup", "within the backup")
        self.assert_fails(self.backups, "cluster", "unreachable", "--timeout=1s", status=3,
                          QUORDER_ENDPOINTS=f"127.0.0.1:{harness.reserve_ports(1)}")


class Files(DrillTest):
    def test_a_signal_leaves_neither_files_nor_processes(self) -> None:
        self.catch_up()
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL:
            with self.held() as (drill, restore):
                self.assertEqual([path for path in self.work.rglob("*") if path.stat().st_mode & 0o077], [])
                drill.send_signal(number)
                drill.wait(harness.HANG)
                if number == signal.SIGKILL:
                    harness.eventually(lambda: not self.scratch.exists(), what="the removal")
                else:
                    self.assertIn(f"interrupted by signal {number}", self.output())
                self.assertFalse(self.scratch.exists())
                harness.eventually(lambda: not is_running(restore), what="the end of the restore")

    def test_the_unit_and_the_next_drill_clean_up_after_a_crash(self) -> None:
        unit = read_assignments((harness.ROOT / "cluster/quorder-backup-drill.service").read_text())
        stop = unit["ExecStopPost"].removeprefix("-").replace("/var/lib/quorder-backup", str(self.work))
        self.catch_up()
        for clean_up in lambda: harness.run(["sh", "-c", stop]), lambda: self.drill(self.backups):
            with self.held() as (drill, restore):
                self.assertIn("another drill", self.drill(self.backups, status=1)["message"])
                harness.run(["sh", "-c", stop], check=False)
                (self.scratch / "link").symlink_to(self.backups)
                sweeper = os.getpgid(restore)
                drill.send_signal(signal.SIGSTOP)
                os.killpg(sweeper, signal.SIGKILL)
                drill.kill()
                drill.wait()
            harness.eventually(lambda pid=sweeper: not is_running(pid), what="the end of the sweeper")
            self.assertTrue(self.scratch.exists())
            clean_up()
            self.assertFalse(self.scratch.exists())
        self.drill(self.backups)

    def test_it_deletes_no_files_of_the_user(self) -> None:
        self.catch_up()
        own = self.place / "own"
        own.mkdir(mode=0o700)
        self.scratch.symlink_to(own)
        self.assertIn("not from a drill", self.drill(self.backups, status=1)["message"])
        self.scratch.unlink()
        (own / "notes").touch()
        own.rename(self.scratch)
        self.assertIn("not from a drill", self.drill(self.backups, status=1)["message"])
        self.assertTrue((self.scratch / "notes").exists())


@pytest.mark.namespaces("mount")
class SmallDisk(DrillTest):
    def test_it_leaves_space_for_the_backup(self) -> None:
        self.copy()
        harness.run(["mount", "-t", "tmpfs", "-o", "size=256m", "small", self.work], check=True)
        self.addCleanup(harness.run, ["umount", "--lazy", self.work])
        for source in VAULT, self.backups:
            self.assert_fails(source, "disk_space", "but needs")
        harness.run(["mount", "-o", "remount,size=300m", self.work], check=True)
        with self.held() as (drill, _):
            harness.run(["mount", "-o", "remount,size=200m", self.work], check=True)
            self.assertEqual(drill.wait(harness.HANG), 1)
        self.assertIn("down to the reserve", self.output())
        self.assertEqual(list(self.work.iterdir()), [])


class Reverts(DrillTest, RevertTest):
    def test_erasure_retention_and_trimming_are_no_revert(self) -> None:
        with self.follow("--keep", "14d"):
            self.await_backup()
            self.ctl("order", "create", "last", "note", "-a", "text=personal")
            self.ctl("order", "forget", "last", "--reason", "request")
            self.trim_log()
            self.cluster.call(1, "machine.put", source=NOTE.replace("note", "brief") + "keep: 1s\n")
            self.ctl("order", "create", "gone", "brief")
            harness.eventually(lambda: self.ctl("order", "get", "gone", status=None).returncode != 0,
                               what="retention")
            self.drill(self.backups, wait=LONG)
        self.trim_log()
        self.assert_fails(self.backups, "behind", "the backup is behind")

    def test_a_reverted_cluster(self) -> None:
        self.take_snapshot()
        self.write(5)
        self.catch_up()
        self.revert()
        self.assert_fails(self.backups, "other_history", "its log is shorter")
        self.write(10)
        self.assert_fails(self.backups, "other_history", "reverted-cluster.md")


class Histories(DrillTest):
    def test_the_restore_compares_the_digest(self) -> None:
        self.catch_up()
        earlier = self.cluster.call(1, "backup.point")
        self.write()
        self.catch_up()
        self.assertEqual(self.restore(self.backups, "--digest", earlier["digest"]).returncode, 14)
        self.assertFalse((self.place / "restored" / "store").exists())
        self.restored_seq(self.backups, "--digest", self.cluster.call(1, "backup.point")["digest"])

    def test_a_restored_cluster_and_a_staging_copy(self) -> None:
        self.copy()
        production = self.start_restored(self.backups)
        self.assert_fails(VAULT, "behind", "no full backup since the cluster was restored")
        self.write()
        self.copy()
        for source in VAULT, self.backups:
            self.drill(source)
        self.swap_node(production)  # The restored cluster was only a copy.
        self.assert_fails(VAULT, "other_cluster", "such as a staging system")
        self.assertEqual(self.cluster.metric(1, GAUGE), 0)

    def test_other_clusters_in_the_bucket(self) -> None:
        self.copy()
        original = self.start_empty()
        self.addCleanup(self.swap_node, original)
        self.assert_fails(self.backups, "other_cluster", "different `quorderd init`")
        self.assert_fails(VAULT, "no_backup", "backups of other clusters")
        self.start_restored(self.backups, "--cluster", "renamed")
        self.assert_fails(self.backups, "other_cluster", "but this is cluster renamed")
        shutil.rmtree(self.backups)
        self.copy()
        self.assertEqual(self.drill(VAULT)["cluster_id"], "renamed")


class Days(DrillTest):
    @classmethod
    def make_cluster(cls, name: str, *_: object) -> Any:
        return TemporaryNode(name, 1, ("--clock", "2100-01-01T00:00:00Z"))

    def test_full_backups_that_have_stopped(self) -> None:
        """By the backup host's clock, no full backup is ever due."""
        with self.follow("--keep", "14d"):
            self.await_backup()
            self.write()
            self.cluster.advance(36 * 3600)
            self.write()
            self.drill(self.backups, wait=LONG)
            self.cluster.advance(36 * 3600)
            self.write()
            self.assert_fails(self.backups, "old_full_backup", "full backups have stopped", wait=LONG)
            self.ctl("backup", "create", self.backups)
            self.drill(self.backups, wait=LONG)

    def test_the_limit_follows_the_reported_period(self) -> None:
        with self.follow("--keep", "14d"):
            self.await_backup()
            self.write()
            self.cluster.advance(5 * 86400)
            self.write()
            self.assert_fails(self.backups, "old_full_backup", "more than 2 days", wait=LONG)
        with self.follow("--full-every", "3d"):
            self.await_backup()
            self.drill(self.backups, wait=LONG)
            self.cluster.advance(2 * 86400)
            self.write()
            self.assert_fails(self.backups, "old_full_backup", "more than 6 days", wait=LONG)
