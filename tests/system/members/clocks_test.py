"""
Goal: the log of every member reports the member with a wrong clock, and no other member.
Method: run one node with tests/support/wrong_clock.c.
"""

import re

import pytest

import harness

pytestmark = pytest.mark.alone

LIBRARY = harness.preloaded("wrong_clock.so")
AHEAD_S = 10


class Clocks(harness.Test):
    def found(self, n):
        """Returns (member, off_ms) of each `clock_off` event in the log of node n. Skips events
        for which the node had compared fewer than three clocks."""
        log = self.cluster.log(n).read_text(errors="replace")
        return re.findall(r" clock_off node=\d .*member=(\d) off_ms=(-?\d+) clocks=3", log)

    def test_all_members_report_the_wrong_clock(self):
        environment = f"LD_PRELOAD={LIBRARY} QO_CLOCK_AHEAD_S={AHEAD_S}"
        self.cluster.run("restart", "3", environment={"QUORDER_NODE_ENV": environment})
        for n in self.cluster.all():
            harness.eventually(lambda n=n: self.found(n), what=f"clock_off in the log of node {n}")
            for member, off_ms in self.found(n):
                self.assertEqual(member, "3")
                self.assertAlmostEqual(int(off_ms), AHEAD_S * 1000, delta=600)
