"""
Goal: a cluster that was idle for weeks upgrades without doubting the time. During the upgrade, a leader of
this build doubts a jump, and a member of the last release executes the operator's acceptance.
Method: all nodes share one shifted clock.
"""

import time

from harness import BUILD, eventually
from harness.jumping_clock import DAY, HostClock
from release import updates

pytestmark = updates.MARKS


class ClockUpdate(updates.Updates):
    @classmethod
    def setUpClass(cls):
        cls.clock = HostClock(-60 * DAY)
        cls.addClassCleanup(cls.clock.close)
        cls.environment = f"{cls.clock.environment} QUORDER_CLOCK_GUARD=1"
        super().setUpClass()

    def is_doubted(self):
        return "doubted_time" in self.cluster.status(self.cluster.leader())

    def lead_with_this_build(self):
        if self.cluster.leader() == 3:
            self.cluster.at(1).call("leader.transfer", to=1)
        return self.cluster.leader() != 3

    def test_only_a_jump_needs_an_operator(self):
        for n in 1, 2:
            self.restart_with(n, BUILD)
        self.clock.set_ahead(-30 * DAY)
        eventually(lambda: self.lead_with_this_build() and self.is_doubted(), what="the doubt")
        self.cluster.at(3).call("timeouts.pause")
        self.cluster.at(1).call("clock.accept", time=int((time.time() - 30 * DAY) * 1e6))
        self.cluster.digests()
        self.assertGreater(self.cluster.call(3, "ping")["at"] / 1e6, time.time() - 31 * DAY)

        self.restart_with(3, BUILD)
        self.cluster.stop()
        self.clock.set_ahead(0)
        self.cluster.run("start", environment={"QUORDER_BUILD": str(BUILD)})
        eventually(self.upgrade, what="the upgrade")
        self.assertFalse(self.is_doubted())
        self.assertGreater(self.cluster.call(self.cluster.leader(), "ping")["at"] / 1e6, time.time() - DAY)
