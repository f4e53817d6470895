"""A base class for tests of `quorderctl backup follow` with one node, which they restore or replace."""

import contextlib
import datetime
import json
import re
import shutil
import time

import harness


def now():
    return time.time_ns() // 1000


def microseconds(text):
    return round(datetime.datetime.fromisoformat(text).timestamp() * 1e6)


def corrupt(path):
    """Flips a bit in the first stored file of a full backup, which only a complete read detects."""
    data = bytearray(path.read_bytes())
    data[re.search(rb"store/OPTIONS", data).start() + 600] ^= 1
    path.write_bytes(data)


class BackupTest(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.place = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.backups, self.bucket = self.place / "backups", self.place / "bucket"
        self.log = self.place / "follow.log"
        self.bucket.mkdir(parents=True)
        self.cluster_id = self.cluster.call(1, "hello")["cluster_id"]

    def write(self, count=1):
        """Creates orders, and returns the last seq."""
        with self.cluster.client() as client:
            return [client.call("order.create", id=f"o-{now()}", machine="toggle")["seq"]
                    for _ in range(count)][-1]

    def counted(self, kind):
        return self.cluster.metric(1, f'quorder_backups_total{{kind="{kind}"}}')

    @contextlib.contextmanager
    def follow(self, *words, program=(harness.CTL,)):
        line = [*program, "-e", self.cluster.address(1), "backup", "follow", self.backups, *words]
        with harness.Process(line, log=self.log, restore_signals=False) as process:
            try:
                yield process
            finally:
                process.kill()

    def await_mark(self):
        """Waits until the log in the directory is up to date."""
        moment = now()
        harness.eventually(lambda: any(microseconds(mark.read_text().split()[2]) > moment
                                       for mark in self.backups.glob("*.followed")), what="the mark")

    def await_backup(self):
        """Waits until `backup follow` has checked and pruned the directory, and has caught up."""
        self.await_mark()
        before = self.counted("log")
        harness.eventually(lambda: self.counted("log") > before, what="a restorable backup")

    def ranges(self, directory=None):
        done = harness.run([harness.CTL, "backup", "verify", directory or self.backups, "-o", "json"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)
        return [one for row in json.loads(done.stdout) for one in row.get("ranges", [])]

    def restore(self, directory, *words):
        """Adds --open, unless `words` has --closed."""
        data = self.place / "restored"
        shutil.rmtree(data, ignore_errors=True)
        words = words if "--closed" in words else ("--open", *words)
        return harness.run([harness.SERVER, "restore", "--from", directory, "--data", data, "--id", "1",
                            f"--member=1={self.cluster.address(1)}", *map(str, words)],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)

    def restored_seq(self, directory, *words):
        done = self.restore(directory, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return int(re.search(r"up to event (\d+) of", done.stdout)[1])

    def swap_node(self, data, is_closed=False):
        """Runs the node with another directory. Returns the new path of its previous one."""
        self.cluster.kill(1)
        previous = self.cluster.data(1).rename(self.place / f"node-{now()}")
        data.rename(self.cluster.data(1))
        self.cluster.run_joined(1)
        harness.eventually(lambda: self.cluster.answers(1), what="the node")
        if not is_closed:
            self.cluster.leader()
        return previous

    def await_next_epoch(self):
        """Epochs count seconds, and no operator starts two clusters within one."""
        epoch = self.cluster.call(1, "hello")["epoch"]
        harness.eventually(lambda: time.time() > epoch + 1, what="the next second")

    def start_restored(self, directory, *words):
        self.restored_seq(directory, *words)
        self.await_next_epoch()
        return self.swap_node(self.place / "restored")

    def start_empty(self):
        self.await_next_epoch()
        harness.output([harness.SERVER, "init", "--data", self.place / "empty", "--id", "1",
                        "--cluster", self.cluster_id, f"--member=1={self.cluster.address(1)}"])
        return self.swap_node(self.place / "empty")

    def assert_rejected(self):
        before = self.ranges(), self.counted("full"), self.counted("log")
        for command in "create", "follow":
            done = self.ctl("backup", command, self.backups, status=1)
            self.assertIn("different `quorderd init`", done.stderr)
        self.assertEqual((self.ranges(), self.counted("full"), self.counted("log")), before)
