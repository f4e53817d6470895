"""
Goal: --replace of `quorderd restore` and `quorderd join` never loses the old node directory.
Method: run both with an operator's mistakes. operations/disaster_test.py uses them in the runbooks.
"""

import subprocess

import harness
from harness import CTL, SERVER


class Replace(harness.Test):
    nodes = 1

    def setUp(self):
        self.place = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.place.mkdir()
        self.data, self.backup = self.place / "node", self.place / "backup.tar"
        self.address = f"127.0.0.1:{self.cluster.base + 8}"
        self.member = ("--id", "1", "--member", f"1={self.address}")
        harness.output([CTL, "backup", "create", self.backup, "-e", self.cluster.address(1), "-t", "60s"])
        harness.output([SERVER, "init", "--data", self.data, "--cluster", "old", *self.member])
        self.identity = (self.data / "identity").read_bytes()

    def replace(self, status, *words):
        done = harness.run([SERVER, *words, "--replace"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def restore(self, status, data, *words):
        return self.replace(status, "restore", "--from", self.backup, "--data", data, *self.member, *words)

    def test_each_attempt_is_kept(self):
        link = self.place / "link"
        link.symlink_to(self.data)
        self.assertIn("node.old-1", self.restore(0, f"{self.data}/"))
        self.assertIn("node.old-2", self.restore(0, link, "--closed"))
        self.assertEqual((self.place / "node.old-1/identity").read_bytes(), self.identity)
        self.assertTrue((self.data / "lost.json").exists())
        self.assertNotIn(".old-", self.restore(0, self.place / "new"))

    def test_a_failure_changes_nothing(self):
        join = ("join", "--data", self.data, "--listen", self.address, "--from", self.cluster.address(1))
        self.assertIn("old data again", self.replace(11, *join, "--no-start", "--cluster", "other"))
        self.assertIn("--no-start", self.replace(2, *join))
        self.replace(2, "recover", "--data", self.data)
        self.assertIn("stop its node", self.restore(11, self.cluster.data(1)))
        self.assertNotIn(".old-", self.restore(11, self.place))  # It is not a node directory.
        self.assertIn("old data again", self.restore(11, self.data, "--until", "@99999"))
        self.backup.write_bytes(self.backup.read_bytes()[:-4096])
        self.assertIn("old data again", self.restore(11, self.data))
        self.assertEqual(sorted(self.place.iterdir()), [self.backup, self.data])
        self.assertEqual((self.data / "identity").read_bytes(), self.identity)
