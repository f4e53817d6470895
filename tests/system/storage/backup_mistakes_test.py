"""
Goal: after any sequence of operator mistakes, every moment that `backup verify` calls restorable restores
correctly, and no command destroys a moment within --keep.
Method: a seeded sequence of mistakes hits a real directory. After each, the test restores the ends of some
ranges and a random moment within each, and compares the results with the feed of that epoch.
"""

import os
import re
import shutil

import pytest

import harness
from harness.backups import BackupTest, corrupt, microseconds


@pytest.mark.slow
class Mistakes(BackupTest):
    def entries(self):
        return {(one["epoch"], index) for one in self.ranges()
                for index in range(one["first_index"], one["last_index"] + 1)}

    def work(self):
        """Runs the cluster and its backup normally."""
        before, epoch = self.entries(), self.cluster.call(1, "hello")["epoch"]
        # A count promises nothing about older full backups of the current epoch, so a new one uses it.
        keep = "14d" if epoch in self.events else "1"
        with self.follow("--keep", keep, "--copy", "true"):
            self.write(self.rng.randint(1, 3))
            self.await_backup()
            if self.rng.random() < 0.4:
                self.ctl("backup", "create", self.backups)
            self.write(self.rng.randint(1, 3))
            self.await_mark()
        self.events[epoch] = self.cluster.feed(1)
        self.assertLessEqual(before, self.entries())
        self.assertGreaterEqual(self.ranges()[-1]["until"], self.events[epoch][-1]["at"])

    def check(self, directory):
        ranges = self.ranges(directory)
        for one in self.rng.sample(ranges, min(len(ranges), harness.scale(2, 3, 10))):
            events = self.events[one["epoch"]]
            edges = [event["at"] - early for event in events for early in (0, 1)]
            inner = [at for at in edges if one["from"] <= at <= one["until"]]
            for moment in {one["from"], self.rng.choice(inner or [one["from"]]), one["until"]}:
                done = self.restore(directory, "--until", moment)
                self.assertEqual(done.returncode, 0, (moment, ranges, done.stderr))
                seq, at = re.search(r"up to event (\d+) of (\S+Z)", done.stdout).groups()
                self.assertEqual(int(seq), sum(event["at"] <= moment for event in events), (moment, ranges))
                self.assertTrue(one["from"] <= microseconds(at) <= moment, (at, moment, ranges))

    def pick(self, *patterns):
        return self.rng.choice(sorted(path for pattern in patterns for path in self.backups.glob(pattern)))

    def truncate(self, path):
        os.truncate(path, int(self.rng.random() * path.stat().st_size))

    def start_a_wrong_cluster(self):
        real = self.start_empty()
        if self.rng.random() < 0.5:
            self.ctl("backup", "create", "--force", self.place / "foreign.tar")
            self.start_restored(self.place / "foreign.tar")
        self.assert_rejected()
        self.swap_node(real)

    def restore_some_moment(self):
        before, one = self.entries(), self.rng.choice(self.ranges())
        self.start_restored(self.backups, "--until", int(self.rng.uniform(one["from"], one["until"])))
        self.assertEqual(self.entries(), before)

    def interrupt_copies(self):
        """Copies some files completely and some in part, on top of the earlier copies."""
        (sealed,) = (self.backups / "sealed").iterdir()
        for source, target in (self.backups, self.place / "plain"), (sealed, self.bucket / sealed.name):
            target.mkdir(exist_ok=True)
            for path in sorted(source.glob("*.*")):
                fate = self.rng.random()
                if fate < 0.85 and path.suffix != ".part":
                    shutil.copy(path, target)
                    if fate < 0.15:
                        self.truncate(target / path.name)
        self.check(self.place / "plain")
        self.check(self.bucket)

    def delete_a_file(self):
        self.pick("*.tar", "*.log", "*.followed").unlink()

    def truncate_a_file(self):
        self.truncate(self.pick("*.tar", "*.log", "*.digests"))

    def corrupt_a_full_backup(self):
        corrupt(max(self.backups.glob("*.tar"), key=lambda path: path.stat().st_size))

    def test_restorable_moments_restore_and_stay(self):
        self.events = {}
        mistakes = [self.start_a_wrong_cluster, self.restore_some_moment, self.restore_some_moment,
                    self.interrupt_copies, self.interrupt_copies, self.delete_a_file, self.truncate_a_file,
                    self.corrupt_a_full_backup] * harness.scale(1, 1, 5)
        self.rng.shuffle(mistakes)
        self.work()
        for mistake in mistakes:
            print(mistake.__name__)
            mistake()
            self.check(self.backups)
            self.work()
        self.check(self.backups)
