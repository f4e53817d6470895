"""
Goal: a process that runs on a copy of a member's node directory exits with status 20 and logs the
reason. The cluster continues without loss. Copies of all members do not form a second cluster.
Method: copy the directories of stopped nodes and start the copies on other ports, first while clients
write to the cluster, then while the cluster is down and starts later.
"""

import pathlib
import shutil

import harness

SERVER = pathlib.Path(harness.BUILD) / "src" / "server" / "quorderd"
COPY = 20  # The exit status of a process that runs on a copy.


class Copies(harness.Test):
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.copies = {}

    def copy(self, n):
        """Copies the directory of a node, which must be stopped."""
        shutil.rmtree(self.directory(n), ignore_errors=True)
        shutil.copytree(self.cluster.data(n), self.directory(n))

    def directory(self, n):
        return self.cluster.directory / f"copy-{n}"

    def address(self, n):
        return f"127.0.0.1:{self.cluster.base + 10 + n}"

    def start_copy(self, n):
        with open(f"{self.directory(n)}.log", "wb") as log:
            self.copies[n] = harness.Process(
                [SERVER, "--data", self.directory(n), "--listen", self.address(n)], stderr=log)
        self.addCleanup(self.copies[n].wait)
        self.addCleanup(self.copies[n].kill)

    def log_of_copy(self, n):
        return pathlib.Path(f"{self.directory(n)}.log").read_text(errors="replace")

    def check_copies_are_rejected(self):
        """Checks that each copy exits with the right status and has never led, and that a member
        has logged the copy's address."""
        for n, copy in self.copies.items():
            self.assertEqual(copy.wait(harness.HANG), COPY, self.log_of_copy(n))
            self.assertIn("another process that", self.log_of_copy(n))
            self.assertNotIn(" leading ", self.log_of_copy(n))
            harness.eventually(
                lambda n=n: any(f"copy_refused node={m} member={n} address=127.0.0.1:"
                                in self.cluster.log(m).read_text(errors="replace")
                                for m in self.cluster.others(n)),
                what="copy_refused in the log of a member")

    def start_walkers(self):
        walkers = [harness.Walker(self.cluster, f"{self._testMethodName}-{i}", 20, self.rng.random(),
                                  rest=0.05) for i in range(2)]
        for walker in walkers:
            walker.daemon = True
            walker.start()
        return walkers

    def check(self, walkers, pids):
        harness.load(walkers, 200)
        for walker in walkers:
            walker.finish()
        self.assertEqual([self.cluster.pid(n) for n in self.cluster.all()], pids)
        self.cluster.digests()
        for n in self.cluster.all():
            self.assertFalse(self.cluster.ended(n))
            for walker in walkers:
                walker.check(self.cluster, n)

    def test_copies_while_the_cluster_runs(self):
        """Starts single copies, then all of them at once."""
        walkers = self.start_walkers()
        for n in self.cluster.all():
            harness.load(walkers, 100)
            self.cluster.kill(n)
            self.copy(n)
            self.cluster.restart(n)
        harness.load(walkers, 100)
        pids = [self.cluster.pid(n) for n in self.cluster.all()]
        for some in ([1], [3], [1, 2, 3]):
            self.copies = {}
            for n in some:
                self.start_copy(n)
            harness.load(walkers, 100)
            self.check_copies_are_rejected()
        self.check(walkers, pids)

    def test_copies_before_the_members(self):
        """While no member runs, each copy waits and has no leader. Then the members start and lose
        nothing."""
        self.cluster.stop()
        for n in self.cluster.all():
            self.copy(n)
            self.start_copy(n)
        for n, copy in self.copies.items():
            harness.eventually(lambda n=n: " started " in self.log_of_copy(n),
                               what="the start of a copy")
            self.assertIsNone(copy.poll(), self.log_of_copy(n))
            with harness.Connection(self.address(n)) as connection:
                self.assertIsNone(connection.call("hello")["leader"])
        self.cluster.start()
        pids = [self.cluster.pid(n) for n in self.cluster.all()]
        self.cluster.leader()
        walkers = self.start_walkers()
        self.check_copies_are_rejected()
        self.check(walkers, pids)
