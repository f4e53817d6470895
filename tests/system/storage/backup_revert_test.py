"""
Goal: `backup follow` stops if its cluster goes back in time, and only then. It does not count as caught up
while it reads from a member that lags.
Method: a copy of a stopped node's directory stands in for a disk snapshot. The backup runs, is suspended or
is down while the node starts from that copy, and writes a second history.
"""

import datetime
import json
import os
import re
import shutil
import signal

import pytest

import harness
from harness.backups import BackupTest, microseconds, now

RUNBOOK = "runbooks/reverted-cluster.md"
NOTE = """
machine: note
version: 1
initial: DONE
attributes: {text: {type: string, personal: true}}
states: {DONE: {final: true}}
events: {}
"""


class RevertTest(BackupTest):
    machines = (harness.TOGGLE, NOTE)
    flags = ("--log-bytes", "1048576")

    def take_snapshot(self):
        self.cluster.kill(1)
        shutil.copytree(self.cluster.data(1), self.place / "snapshot")
        self.start_node()

    def start_node(self):
        self.cluster.restart(1, *self.flags)
        self.cluster.leader()

    def revert(self):
        self.cluster.kill(1)
        shutil.rmtree(self.cluster.data(1))
        (self.place / "snapshot").rename(self.cluster.data(1))
        self.start_node()

    def trim_log(self):
        """Writes until the node has deleted the entry after its current last one."""
        with self.cluster.at(1) as client:
            index = client.call("backup.log")["index"] + 1

            def is_trimmed():
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"n-{now()}-{n}", "machine": "note",
                     "attributes": {"text": "x" * 4000}} for n in range(60)])
                try:
                    return not client.call("backup.log", index=index, restorable_epoch=0)
                except harness.Refused:
                    return True

            harness.eventually(is_trimmed, what="a trimmed log")

    def back_up(self, count=3):
        """Runs the backup for some writes, and returns the last seq."""
        with self.follow():
            self.await_backup()
            seq = self.write(count)
            self.await_mark()
            self.await_mark()  # The digest follows its entry.
        return seq

    def contents(self):
        return {path.name: path.read_bytes() for path in self.backups.iterdir()
                if path.suffix in (".tar", ".log") and path.stat().st_size > 0}

    def assert_stops(self, process, sign):
        self.assertEqual(process.wait(harness.HANG), 1)
        last = self.log.read_text().splitlines()[-1]
        self.assertIn(sign, last)
        self.assertIn(RUNBOOK, last)

    def assert_does_not_start(self, sign):
        before = self.contents(), self.counted("log"), self.counted("full")
        with self.follow() as process:
            self.assert_stops(process, sign)
        self.assertIn(RUNBOOK, self.ctl("backup", "create", self.backups, status=1).stderr)
        self.assertEqual((self.contents(), self.counted("log"), self.counted("full")), before)


class Reverted(RevertTest):
    def test_while_the_backup_runs(self):
        self.take_snapshot()
        with self.follow() as process:
            self.await_backup()
            seq = self.write(5)
            self.await_mark()
            self.revert()
            self.assert_stops(process, "its log is shorter")
        self.assert_does_not_start("its log is shorter")
        self.write(10)
        self.assert_does_not_start("last log entry differs")
        self.assertEqual(self.restored_seq(self.backups), seq)

        self.cluster.kill(1)
        self.await_next_epoch_of(self.ranges()[-1]["epoch"])
        harness.output([harness.SERVER, "recover", "--open", "--data", self.cluster.data(1)])
        self.start_node()
        self.assertEqual(self.back_up(), self.restored_seq(self.backups))
        self.assertEqual(len({one["epoch"] for one in self.ranges()}), 2)

    @staticmethod
    def await_next_epoch_of(epoch):
        harness.eventually(lambda: now() > (epoch + 1) * 1000000, what="the next second")


class StillShorter(RevertTest):
    def test_the_cluster_has_passed_only_the_last_mark(self):
        self.take_snapshot()
        with self.follow() as process:
            self.await_backup()
            self.write()
            self.await_mark()
            self.await_mark()
            with self.cluster.at(1) as client:
                for order in [*map(str, range(20)), "the-last-order"]:
                    client.call("order.create", id=order, machine="note")
            harness.eventually(lambda: b"the-last-order" in b"".join(self.contents().values()))
            process.send_signal(signal.SIGSTOP)
            self.revert()
            self.write(5)
            process.send_signal(signal.SIGCONT)
            self.assert_stops(process, "its log is shorter")


class Passed(RevertTest):
    def test_between_two_requests(self):
        self.take_snapshot()
        with self.follow() as process:
            self.await_backup()
            seq = self.write(3)
            self.await_mark()
            process.send_signal(signal.SIGSTOP)
            self.revert()
            self.write(10)
            process.send_signal(signal.SIGCONT)
            self.assert_stops(process, "last log entry differs")
        self.assertEqual(self.restored_seq(self.backups), seq)

    def test_an_election_does_not_hide_the_previous_entry(self):
        """Raft's own entries have no contents, so two histories can end with equal ones."""
        self.write()
        self.cluster.kill(1)
        election = self.start_node_and_find_election()
        before, after = (self.cluster.call(1, "backup.log", index=index, restorable_epoch=0)["previous"]
                         for index in (election, election + 1))
        self.assertEqual(before, after)
        self.assertNotEqual(before, 0)

    def start_node_and_find_election(self):
        self.start_node()
        self.write()
        return int(re.findall(r" log_loaded .*?last_index=(\d+)", self.cluster.log(1).read_text())[-1]) + 1


class WithoutEntries(RevertTest):
    def test_the_cluster_has_deleted_them(self):
        self.take_snapshot()
        self.back_up()
        self.revert()
        self.write(10)
        self.trim_log()
        self.assert_does_not_start("last event differs")

    def test_a_known_revert_is_remembered(self):
        """The lost write has no event, so nothing shows it once the log is trimmed."""
        self.back_up()
        self.take_snapshot()
        with self.follow() as process:
            self.ctl("keep", "hold", "lost")
            self.await_mark()
            self.revert()
            self.assert_stops(process, "its log")
        self.trim_log()
        self.assert_does_not_start("an earlier run")

    def test_the_backup_has_only_a_full_backup(self):
        self.take_snapshot()
        self.ctl("keep", "hold", "without-event")
        with self.follow():
            self.await_backup()
        self.revert()
        self.assert_does_not_start("its log")
        self.write(5)
        self.assert_does_not_start("last log entry differs")

    def test_a_directory_without_a_log_gets_a_warning(self):
        self.take_snapshot()
        self.write()
        self.assertEqual(self.ctl("backup", "create", self.backups).stderr.count(RUNBOOK), 0)
        self.revert()
        self.assertEqual(self.ctl("backup", "create", self.backups).stderr.count(RUNBOOK), 1)


class NotReverted(RevertTest):
    def test_erasure_and_trimming(self):
        with self.follow():
            self.await_backup()
            self.ctl("order", "create", "last", "note", "-a", "text=personal")
            self.await_mark()
            self.await_mark()
        self.ctl("order", "forget", "last", "--reason", "request")
        self.trim_log()
        self.assertEqual(self.back_up(), self.restored_seq(self.backups))

    def test_a_snapshot_that_has_lost_nothing(self):
        self.back_up()
        self.take_snapshot()
        self.revert()
        self.assertEqual(self.back_up(), self.restored_seq(self.backups))


class Copies(RevertTest):
    def test_the_right_cluster_returns(self):
        self.take_snapshot()
        self.back_up()
        original = self.swap_node(self.place / "snapshot")
        self.assert_does_not_start("its log")
        self.swap_node(original)
        self.assertEqual(self.back_up(), self.restored_seq(self.backups))
        self.assertEqual(list(self.backups.glob("*.reverted")), [])


@pytest.mark.needs("rclone")
class BackupHost(RevertTest):
    def upload(self, count):
        """Writes, and then runs the backup until the bucket has these writes."""
        seq, copied = self.write(count), self.place / "copied"
        last = self.cluster.call(1, "backup.point")["index"]
        copied.write_text("")
        command = f'rclone copy -q --ignore-existing "$1" {self.bucket} && ls -R {self.bucket} >>{copied}'
        with self.follow("--copy", command):
            harness.eventually(lambda: any(int(end) >= last
                                           for end in re.findall(r"-(\d+)\.log", copied.read_text())),
                               what="the upload")
        return seq

    def test_the_bucket_gets_both_histories(self):
        self.back_up()
        shutil.copytree(self.backups, self.place / "host", ignore=shutil.ignore_patterns("sealed"))
        self.take_snapshot()
        lost = self.upload(3)
        shutil.rmtree(self.backups)
        (self.place / "host").rename(self.backups)
        moment = datetime.datetime.now(datetime.timezone.utc)
        self.revert()
        self.upload(8)
        self.assertRegex(self.ctl("backup", "verify", self.bucket, status=1).stderr,
                         f"two histories.*{RUNBOOK}")
        drill = self.ctl("backup", "drill", self.bucket, self.place, "--wait", "1ms", "-o", "json", status=1,
                         env={"PATH": f"{harness.SERVER.parent}:{os.environ['PATH']}"})
        self.assertEqual(json.loads(drill.stdout)["cause"], "other_history")
        harness.output(["rclone", "copy", "-q", "--min-age", moment.strftime("%FT%T.%fZ"), self.bucket,
                        self.place / "before"])
        self.assertEqual(self.restored_seq(self.place / "before"), lost)


class SlowMember(BackupTest):
    nodes = 3
    environment = f"LD_PRELOAD={harness.preloaded('failing_writes.so')}"

    def test_only_a_chosen_member_delays_the_backup(self):
        self.cluster.repeat_after_elections(self.stall_a_follower)

    def stall_a_follower(self, _):
        slow = self.cluster.others(self.cluster.leader())[0]
        control = self.cluster.data(slow).with_suffix(".fails")
        chosen, chosen_log = self.place / "chosen", self.place / "chosen.log"
        line = [harness.CTL, "-e", self.cluster.address(slow), "backup", "follow"]

        def counted():
            return self.cluster.metric(slow, 'quorder_backups_total{kind="log"}')

        def await_mark(directory):
            moment = now()
            harness.eventually(lambda: any(microseconds(mark.read_text().split()[2]) > moment
                                           for mark in directory.glob("*.followed")), what="the mark")

        def has_printed(text):
            return text in chosen_log.read_text()

        bound_line = [*line, chosen, "--node", self.cluster.address(slow)]
        with harness.Process([*line, self.backups], log=self.log) as free, \
                harness.Process(bound_line, log=chosen_log) as bound:
            try:
                harness.eventually(lambda: counted() > 0, what="a restorable backup")
                control.write_text("STALL")
                harness.eventually(lambda: self.write() and has_printed("behind the leader"), what="the lag")
                await_mark(self.backups)
                await_mark(self.backups)
                before = counted()
                await_mark(self.backups)
                self.assertEqual(counted(), before)
                control.unlink()
                harness.eventually(lambda: has_printed("has caught up") and counted() > before,
                                   what="a current backup")
                await_mark(chosen)
                self.assertNotIn("behind the leader", self.log.read_text())
            finally:
                control.unlink(missing_ok=True)
                free.kill()
                bound.kill()
