"""
Goal: a transfer of the leadership that is rejected has no effect later. If the target may still start an
election, the outcome is unknown, and quorderctl waits for it.
Method: suspend the target just before the transfer, so that it reads the leader's signal late.
"""

import json
import subprocess

import harness
from harness import CTL


class Transfer(harness.Test):
    flags = harness.CALM  # The leader signals a member that has answered within the election timeout.

    def signal_suspended_member(self, transfer):
        """Calls `transfer(leader, target)` while the target is suspended, until the leader has signalled
        the target. Returns the target and the result of the call."""
        def attempt():
            self.cluster.digests()
            leader = self.cluster.leader()
            target = self.cluster.others(leader)[0]
            before = self.count_signals(leader)
            self.cluster.suspend([target])
            try:
                result = transfer(leader, target)
            finally:
                self.cluster.resume([target])
            return (target, result) if self.count_signals(leader) > before else None
        return harness.eventually(attempt, what="a signal to a suspended member")

    def count_signals(self, leader):
        return self.cluster.log(leader).read_text().count('why="it did not become the leader"')

    def start_ctl(self, leader, target, timeout):
        return harness.Process([CTL, "-e", self.cluster.address(leader), "-t", timeout, "-o", "json",
                                "leader", "transfer", str(target)],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def test_outcome_is_unknown_after_the_signal(self):
        def transfer(leader, target):
            with self.assertRaises(harness.Refused) as refused:
                self.cluster.call(leader, "leader.transfer", to=target)
            return refused.exception

        _, error = self.signal_suspended_member(transfer)
        self.assertEqual((error.details["code"], error.details["applied"]), ("unknown_outcome", None))

    def test_quorderctl_reports_an_unknown_outcome(self):
        def transfer(leader, target):
            process = self.start_ctl(leader, target, "1s")
            return process, process.communicate(timeout=harness.HANG)

        _, (process, (output, messages)) = self.signal_suspended_member(transfer)
        self.assertEqual(process.returncode, 6, messages)
        self.assertIsNone(json.loads(output)["error"]["applied"])
        self.assertIn("The leader may still change", messages)

    def test_quorderctl_outlasts_a_rejection(self):
        def transfer(leader, target):
            log = self.cluster.log(leader)
            before = log.read_text().count('why="it does not respond"')
            process = self.start_ctl(leader, target, "120s")
            self.addCleanup(process.kill)
            harness.eventually(lambda: log.read_text().count('why="it does not respond"') > before,
                               what="a rejection of the repeated request")
            return process

        target, process = self.signal_suspended_member(transfer)
        output, messages = process.communicate(timeout=harness.HANG)
        self.assertEqual(process.returncode, 0, messages)
        self.assertEqual(json.loads(output)["id"], target)
