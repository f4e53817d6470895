"""
Goal: `quorderd join` adds a voter with the same data as the other members, even if it is killed
meanwhile. If the cluster rejects it, it reports the reason and leaves no files.
Method: nodes join a cluster that has a secret. They are killed after each of their log events, and get
wrong secrets, cluster ids, addresses and directories.
"""

import secrets
import shutil
import subprocess

import pytest

import harness
from harness import SERVER

# Log events of a joining node, in this order.
EVENTS = ("waits_for_state", "started", "rebuild", "state_fetched_from", "state_fetched",
          "starts_anew", "reborn", "log_loaded", "joined")


@pytest.mark.smoke
class Joins(harness.Test):
    machines = (harness.TOGGLE,)
    exit_statuses = (harness.REMOVED,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.stop()
        cls.right, cls.wrong = (cls.secret_file(name) for name in ("right", "wrong"))
        cls.cluster.flags = ["--secret-file", cls.right]
        cls.cluster.run("start", "--", *cls.cluster.flags)

    @classmethod
    def secret_file(cls, name):
        path = cls.cluster.directory / name
        path.touch(mode=0o600)
        path.write_text(secrets.token_hex(32))
        return str(path)

    def at(self, n):
        """Returns the member with the address of node n, or {}."""
        return next((m for m in self.cluster.members(1).values()
                     if m["address"] == self.cluster.address(n)), {})

    def wait_for_vote(self, n):
        return harness.eventually(lambda: self.at(n).get("role") == "voter" and self.at(n)["id"],
                                  what=f"a vote of node {n}")

    def remove_member(self, member):
        """Removes a member, and waits until node 1 does not list it any more."""
        with self.cluster.client() as client:
            client.call("member.change", action="remove", id=member)
        harness.eventually(lambda: member not in self.cluster.members(1), what="the removal at node 1")

    def remove(self, n):
        self.remove_member(self.at(n)["id"])
        self.cluster.left.add(n)
        self.assertEqual(self.cluster.joined[n].wait(harness.HANG), 19)

    def test_new_member_becomes_voter(self):
        with self.cluster.client(self.rng) as client:
            for i in range(200):
                client.call("order.create", id=f"j-{i}", machine="toggle", request_id="1")
        last = max(self.cluster.members(1))
        self.cluster.join(4)
        self.assertGreater(self.wait_for_vote(4), last)
        self.cluster.digests()
        self.assertEqual(self.cluster.history(4, "j-7"), self.cluster.history(1, "j-7"))
        self.remove(4)

    def test_killed_at_each_step(self):
        """After each kill, running the same command again resumes the join."""
        members = ",".join(self.cluster.addresses())
        words = ("join", "--listen", self.cluster.address(5), "--from", members)
        for event in EVENTS:
            self.cluster.run_joined(5, *words)
            harness.eventually(
                lambda event=event: f" {event} " in self.cluster.log(5).read_text(errors="replace"),
                what=event)
            self.cluster.kill(5)
        self.cluster.run_joined(5, *words)
        self.wait_for_vote(5)
        self.cluster.digests()
        self.remove(5)

    def test_directory_is_lost_before_the_first_start(self):
        """The cluster has already assigned an id to the member. The next `join` gets another one."""
        last = max(self.cluster.members(1))
        harness.run([SERVER, "join", "--no-start", "--data", self.cluster.data(6), "--listen",
                     self.cluster.address(6), "--from", self.cluster.address(1), "--secret-file",
                     self.right], check=True, capture_output=True, timeout=harness.HANG)
        first = harness.eventually(lambda: self.at(6).get("id"), what="the new member at node 1")
        self.assertGreater(first, last)
        shutil.rmtree(self.cluster.data(6))
        self.cluster.join(6)
        self.assertGreater(self.wait_for_vote(6), first)
        self.remove(6)

    def check_rejected(self, status, sentence, *words, at=None, data=None):
        """Checks that a `join` fails, and that it changes neither the directory nor the cluster."""
        before = self.cluster.members(1)
        data = data or self.cluster.directory / "refused"
        had = data.exists()
        done = harness.run(
            [SERVER, "join", "--data", data, "--listen", at or self.cluster.address(9), "--from",
             self.cluster.address(1), *words], capture_output=True, text=True, timeout=harness.HANG,
            check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(sentence, done.stderr)
        self.assertEqual(data.exists(), had)
        self.assertEqual(self.cluster.members(1).keys(), before.keys())

    def test_rejected_joins(self):
        right = ("--secret-file", self.right)
        cluster = self.cluster.call(1, "hello")["cluster_id"]
        self.check_rejected(11, "This cluster has a secret: pass it with --secret-file.")
        self.check_rejected(11, "The secret in --secret-file is not this cluster's.", "--secret-file",
                            self.wrong)
        self.check_rejected(11, f"This is cluster {cluster}, not other.", *right, "--cluster", "other")
        self.check_rejected(18, "cannot listen on", *right, at=self.cluster.address(2))
        foreign = self.cluster.directory / "foreign"
        harness.run([SERVER, "init", "--data", foreign, "--cluster", "other", "--id", "1",
                     "--member", f"1={self.cluster.address(9)}"], check=True,
                    stdout=subprocess.DEVNULL)
        self.check_rejected(11, "belongs to member 1 of cluster other", *right, data=foreign)

    def test_unreachable_member_is_reported(self):
        """Without the message, an operator could not tell a wrong port from a long wait."""
        closed = self.cluster.address(8)
        with harness.Process([SERVER, "join", "--data", self.cluster.directory / "waits", "--listen",
                              self.cluster.address(9), "--from", closed], stderr=subprocess.PIPE,
                             text=True) as process:
            self.assertIn(f"{closed}: Connection refused", process.stderr.readline())
            process.kill()

    def test_address_of_a_dead_member(self):
        """The dead member must be removed before a new one can use its address."""
        self.cluster.join(7)
        old = self.wait_for_vote(7)
        self.cluster.kill(7)
        self.check_rejected(11, f"quorderctl member remove {old}", "--secret-file", self.right,
                            at=self.cluster.address(7))
        self.remove_member(old)
        shutil.rmtree(self.cluster.data(7))
        self.cluster.join(7)
        self.assertGreater(self.wait_for_vote(7), old)
        self.remove(7)
