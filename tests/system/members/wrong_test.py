"""
Goal: an idle cluster finds a member with a wrong state. Without a majority, the members report it and discard
nothing. With one, the member stops and stays down until it is rebuilt.
Method: change the digest in the store of a stopped member.
"""

import harness
from harness import eventually


class WrongMember(harness.Test):
    machines = (harness.TOGGLE,)
    exit_statuses = (14,)

    def quorderd(self, n, *words):
        return harness.run([harness.SERVER, *words, "--data", self.cluster.data(n)], check=False,
                           capture_output=True, text=True, timeout=harness.HANG)

    def differences(self, n):
        return self.cluster.metric(n, "quorder_digest_differences")

    def test_wrong_leader_stays_down_until_it_is_rebuilt(self):
        right, wrong, away = 1, 2, 3
        self.cluster.digests()
        self.cluster.kill_at_once([wrong, away])
        harness.run([harness.BUILD / "tests/support/other_digest", self.cluster.data(wrong)], check=True,
                    capture_output=True, timeout=harness.HANG)
        self.cluster.restart(wrong)
        eventually(lambda: self.differences(right) == self.differences(wrong) == 1, what="a difference")
        self.assertIn("members 1 and 2 differ", self.ctl("cluster", "status", "--check", status=1).output)

        # After a clean stop, the member has no entry to execute, but still compares.
        self.cluster.stop()
        for n in right, wrong:
            self.cluster.restart(n)
        eventually(lambda: self.differences(wrong) == 1, what="the difference after a restart")

        # A copy of either state would decide the vote.
        self.cluster.leader([right, wrong])
        self.cluster.join(4, "--standby")
        eventually(lambda: "disputed" in self.cluster.log(4).read_text(), what="a refused copy")
        if self.cluster.leader([right, wrong]) != wrong:
            self.ctl("leader", "transfer", str(wrong))

        self.cluster.restart(away)
        eventually(lambda: self.cluster.ended(wrong), what="the end of the wrong member")
        self.ctl("order", "create", "next", "toggle")
        self.assertEqual(self.differences(right), 1)
        for words, status, advice in ((), 14, "quorderd rebuild"), (("recover",), 11, "another member"):
            done = self.quorderd(wrong, *words)
            self.assertEqual(done.returncode, status)
            self.assertIn(advice, done.stderr)

        self.assertEqual(self.quorderd(wrong, "rebuild").returncode, 0)
        self.cluster.restart(wrong)
        eventually(lambda: "counts_again" in self.cluster.log(wrong).read_text(), what="the rebuild")
        self.cluster.digests()
        eventually(lambda: not any(map(self.differences, (right, wrong, away))), what="equal digests")
        self.assertNotIn("differ", self.ctl("cluster", "status").output)
