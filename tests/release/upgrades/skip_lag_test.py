"""
Goal: tools and clients that spare a node the count of a consumer's lag work with nodes of 0.4.0, which
reject that parameter.
Method: the callers of system/orders/lag_test.py use such a node. Then a new follower forwards to one.
"""

import harness
from release import updates
from system.orders import lag_test

RELEASE = "ec3dee1d"


class OlderNode(lag_test.Callers, updates.Updates):
    release = RELEASE
    pytestmark = updates.needs(release)
    knows_skip_lag = False

    def test_only_a_reset_works_without_pending_seq(self):
        words = self.name, "--since", "2100-01-01"
        self.assertIn("Upgrade all nodes", self.ctl("consumer", "replay", *words, status=1).stderr)
        self.assertRegex(self.ctl("consumer", "reset", *words).stderr, "may have skipped.*\n  lag: 1,")


class OlderLeader(updates.Updates):
    release = RELEASE
    pytestmark = updates.needs(release)
    flags = harness.CALM

    def test_a_newer_follower_passes_the_rejection_on(self):
        self.ctl("consumer", "put", "mail")
        follower = self.cluster.others(self.cluster.leader())[0]
        self.restart_with(follower, harness.BUILD)
        self.lead(self.cluster.others(follower))
        node = self.cluster.at(follower)
        self.assertEqual(self.refused(100, node.call, "consumer.list", skip_lag=True)["field"], "skip_lag")
        [mail] = node.call("consumer.list", skip_lag=True, consistency="local")["consumers"]
        self.assertEqual(mail["name"], "mail")
