"""
Goal: a member with `leads_last` leads only while no other voter can.
Method: member 1, which normally starts the first election, has the setting. Leaders are killed and stopped.
"""

import signal

import pytest

import harness
from harness import eventually


@pytest.mark.alone  # Other load can make the other voters so slow that member 1 rightly leads.
class LeadsLast(harness.Test):
    machines = (harness.TOGGLE,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.run("kill", "1")
        cls.cluster.run("restart", "1", "--", "--leads-last", "true")

    def settle(self):
        """Waits until member 2 or 3 leads. Returns the leader and the other one of the two."""
        self.cluster.caught_up()
        eventually(lambda: self.cluster.members()[1].get("leads_last"), what="the setting in the status")
        leader = eventually(lambda: (n := self.cluster.leader()) != 1 and n, what="another leader")
        return leader, 5 - leader

    def transfers_of_member_1(self):
        return self.cluster.log(1).read_text().count(" hands_over ")

    def test_another_member_replaces_a_leader(self):
        for how in signal.SIGKILL, signal.SIGTERM:
            leader, other = self.settle()
            self.cluster.signal(leader, how)
            eventually(lambda: self.cluster.ended(leader), what="the end of the leader")
            elected = self.cluster.leader([1, other])
            self.cluster.run("restart", str(leader))
            self.assertEqual(elected, other, how)

    def test_it_leads_with_the_newest_log_and_then_transfers(self):
        leader, other = self.settle()
        before = self.transfers_of_member_1()
        self.cluster.run("kill", str(other))
        with self.cluster.at(leader) as client:
            client.call("order.create", id="newest", machine="toggle")
        self.cluster.run("kill", str(leader))
        self.cluster.run("restart", str(other))
        eventually(lambda: self.cluster.leader([1, other]) == other, what="the transfer")
        self.cluster.run("restart", str(leader))
        self.assertGreater(self.transfers_of_member_1(), before)
        with self.cluster.at(other) as client:
            self.assertEqual(client.call("order.get", id="newest")["version"], 1)

    def test_transfers_avoid_it(self):
        leader, other = self.settle()
        with self.cluster.at(leader) as client:
            with self.assertRaisesRegex(harness.Refused, "leads_last"):
                client.call("leader.transfer", to=1)
            self.assertNotEqual(client.call("leader.transfer")["id"], 1)
