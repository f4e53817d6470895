"""
Goal: if the leader is too old for `by`, each client and quorderctl say what to upgrade.
Method: one follower of a cluster of 0.8.0 is upgraded, and the clients know only its address.
"""

import pytest

from harness import BUILD, jvm
from release import updates
from system.clients import players
from system.clients.scenarios_test import Player
from system.clients.sorted_test import BILL

RELEASE = "96caf32f"  # The last release without `by`.
ADVICE = "upgrade all nodes to 0.9.0 or later"
pytestmark = updates.needs(RELEASE)


class OldLeader(updates.Updates):
    release = RELEASE
    machines = (BILL,)

    def check_quorderctl(self, address):
        for command in "list", "export":
            done = self.ctl("-e", address, "order", command, "bill", "--by", "cents", "--below", "0",
                            "--match", "name=n", status=1)
            self.assertEqual(done.stdout, "")
            self.assertIn(ADVICE, done.stderr)

    def check_client(self, line, address):
        player = Player(line, [address], 5000, 30_000)
        self.addCleanup(player.close)
        answer = player.answer(player.start({"do": "orders", "machine": "bill", "by": "cents", "below": 0}))
        self.assertEqual((answer["outcome"], answer["code"]), ("refused", "bad_request"), line)
        self.assertIn(ADVICE, answer["message"])

    @pytest.mark.needs("go")
    @pytest.mark.needs("java")
    @pytest.mark.needs("node")
    def test_errors_say_what_to_upgrade(self):
        new = self.cluster.others(self.cluster.leader())[0]
        address = self.cluster.address(new)
        self.check_quorderctl(address)
        self.restart_with(new, BUILD)
        self.lead(self.cluster.others(new))
        self.check_quorderctl(address)
        for client in players.C, players.Python, players.Node, players.Go:
            self.check_client(client.player_line, address)
        self.check_client(jvm.java("io.quorder.Player"), address)
        self.ctl("--node", address, "order", "list", "bill", "--by", "cents", "--consistency", "local")
