"""
Goal: membership changes with quorderctl disturb no client: no call of libquorder fails, and the feed
continues without a gap.
Method: run a steady load (steady.c) on a real cluster. The cluster grows to five members and shrinks again,
each original member is replaced, and one member moves to another address. The test prints the longest time
without an answer.
"""

import signal
import subprocess

import pytest

import harness
from system.clients.steady import Steady

CTL = str(harness.BUILD / "tools" / "ctl" / "quorderctl")
REMOVED = 19  # The exit status of a node that was removed from its cluster.


def ending(told):
    """Returns the output of quorderctl without the lines about waiting, which depend on the speed of the
    host, and without the old address, which ctl/destructive_test.py checks."""
    omitted = "Waiting: ", "Before this command", "  address: "
    return "".join(line for line in told.splitlines(True) if not line.startswith(omitted))


@pytest.mark.long
class Members(harness.Test):
    machines = (harness.TOGGLE,)
    exit_statuses = (harness.REMOVED,)

    def line(self, *words):
        return [CTL, "member", *words, "-e", ",".join(self.cluster.addresses())]

    def member(self, *words, status=0):
        """Runs `quorderctl member` and returns its output and errors."""
        done = harness.run(self.line(*words), capture_output=True, text=True, timeout=harness.HANG,
                           check=False)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return ending(done.stdout + done.stderr)

    def begin(self, *words):
        process = harness.Process(
            self.line(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.kill)
        return process

    def next(self):
        """Returns the number of the next node, which becomes its id."""
        return max({*self.cluster.left, *self.cluster.members()}) + 1

    def join(self):
        n = self.next()
        self.cluster.join(n)
        harness.eventually(lambda: self.cluster.members().get(n, {}).get("role") == "voter",
                           what=f"member {n} votes")
        return n

    def check_left(self, n):
        """Checks that the node has ended because it was removed, and that it exits again if it is
        restarted."""
        self.cluster.left.add(n)
        harness.eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")

        def start():
            again = harness.run([harness.BUILD / "src" / "server" / "quorderd", "--data",
                                 self.cluster.data(n)], capture_output=True, text=True,
                                timeout=harness.HANG, check=False)
            return None if "in use by another process" in again.stderr else again

        again = harness.eventually(start, what="the end of its last thread")
        self.assertEqual(again.returncode, REMOVED, again.stderr)
        self.assertIn("this node was removed from its cluster", again.stderr)

    def test_a_five_members_and_back(self):
        steady = Steady(self.cluster, "five")
        joined = [self.join(), self.join()]
        for n in joined:
            self.assertEqual(self.member("remove", str(n)), f"Member {n} was removed.\n")
            self.check_left(n)
        self.assertEqual(sorted(self.cluster.members()), [1, 2, 3])
        steady.finish("to five and back")

    def test_b_without_a_leader(self):
        """quorderctl waits for a leader until its own timeout, not only for the duration of one request."""
        self.cluster.kill_at_once(self.cluster.all())
        asked = self.begin("promote", "2", "--timeout", "2m")
        self.cluster.start()
        told, _ = asked.communicate(timeout=harness.HANG)
        self.assertRegex(ending(told), "^Member 2 is (already|now) a voter.\n$")

    def test_b_second_change(self):
        address = self.cluster.address(19)
        first = self.begin("replace", "3", "--with", address)
        waits = f"Waiting: no member has joined at {address} yet (quorderd join).\n"
        while (line := first.stdout.readline()) != waits:
            self.assertIn("Waiting: ", line)  # For example, it may wait for a leader first.
        harness.eventually(
            lambda: "Member 3 is being replaced: one change at a time." in self.ask_other(),
            what="an error that names the first change")
        first.send_signal(signal.SIGINT)
        self.assertEqual(first.wait(harness.HANG), 128 + signal.SIGINT)
        self.assertIn("interrupted. The change stops at its current step", first.stdout.read())
        harness.eventually(lambda: "already" in self.ask_other(), what="the end of the first change")

    def test_b_too_many_requests(self):
        """At most sixteen requests may wait for the same change."""
        change = ("member.change", {"action": "replace", "id": 3, "timeout_ms": 2000,
                                    "address": self.cluster.address(19)})
        with self.cluster.connect(self.cluster.leader()) as connection:
            asked = connection.send_many([change] * 17)
            self.refused(400, connection.wait, asked[-1])
        harness.eventually(lambda: "already" in self.ask_other(), what="the end of the change")

    def ask_other(self):
        """Requests a change that has no effect, because member 2 votes already. Returns the messages."""
        done = harness.run(self.line("promote", "2"), capture_output=True, text=True, check=False,
                           timeout=harness.HANG)
        told = ending(done.stderr)
        self.assertEqual(done.returncode, 1 if told else 0)
        return done.stdout + told

    def test_c_each_replaced(self):
        """Replaces member 1 with two concurrent requests before the new node joins, member 2 after the new
        node has joined, and member 3 while it is dead."""
        steady = Steady(self.cluster, "replaced")
        for old in 1, 2, 3:
            new = self.next()
            words = ("replace", str(old), "--with", self.cluster.address(new))
            if old == 3:
                self.cluster.kill(old)
            if old == 2:
                self.cluster.join(new)
                told = self.member(*words)
            else:
                asked = [self.begin(*words) for _ in range(2 if old == 1 else 1)]
                self.cluster.join(new)
                (told, *others) = (ending(a.communicate(timeout=harness.HANG)[0]) for a in asked)
                self.assertEqual(others, [told] * len(others))
            self.assertEqual(
                told, f"Member {old} was replaced by the member at {self.cluster.address(new)}.\n")
            if old == 3:  # Member 3 is dead, so it cannot learn that it was removed.
                self.cluster.left.add(old)
            else:
                self.check_left(old)
        members = self.cluster.members()
        self.assertEqual([m["role"] for m in members.values()], ["voter"] * 3)
        steady.finish("each replaced")
        self.cluster.digests()

    def test_d_moved(self):
        n = self.cluster.others(self.cluster.leader())[0]
        steady = Steady(self.cluster, "moved")
        place, mistyped = (f"127.0.0.1:{self.cluster.base + port}" for port in (18, 17))
        told = self.member("move", str(n), mistyped)
        self.assertIn(f"Member {n} is now at {mistyped}.\n"
                      f"quorderctl: no process listens at {mistyped}: ", told)
        self.cluster.signal(n, signal.SIGTERM)
        harness.eventually(lambda: self.cluster.ended(n), what="its end")
        self.cluster.run_joined(n, "--listen", place)
        self.cluster.moved[n] = place
        harness.eventually(lambda: self.cluster.answers(n), what="an answer there")
        self.assertEqual(self.member("move", str(n), place), f"Member {n} is now at {place}.\n")
        self.cluster.caught_up()
        self.cluster.kill(n)
        self.cluster.run_joined(n)  # The node has stored its new address.
        harness.eventually(lambda: self.cluster.answers(n), what="an answer there")
        self.cluster.caught_up()
        steady.finish("moved")

    def test_e_votes(self):
        """Demotes and promotes members, including the leader, which transfers its leadership first."""
        steady = Steady(self.cluster, "votes")
        for n in self.cluster.leader(), self.cluster.others(self.cluster.leader())[0]:
            self.assertEqual(self.member("demote", str(n)), f"Member {n} no longer has a vote.\n")
            self.assertEqual(self.cluster.members()[n]["role"], "standby")
            self.assertEqual(self.member("promote", str(n)), f"Member {n} is now a voter.\n")
        steady.finish("demoted and promoted")

    def test_f_removals_that_would_stop_the_cluster(self):
        """If one of three members is dead, it must be removed before another one can leave."""
        leader = self.cluster.leader()
        dead, alive = self.cluster.others(leader)
        self.cluster.kill(dead)
        harness.eventually(
            lambda: self.cluster.members(leader)[dead]["state"] == "unreachable", what="its absence")
        for action in "remove", "demote":
            told = self.member(action, str(alive), status=1)
            self.assertIn(f"Without member {alive} only 1 of 2 voters would respond", told)
        self.assertEqual(self.member("remove", str(dead)), f"Member {dead} was removed.\n")
        told = self.member("remove", str(alive))
        self.assertIn(f"Member {alive} was removed.\n", told)
        self.assertIn("only one voter remains", told)
