"""
Goal: a client finds the other members if the only node that it has used is cut off, or gone for good.
Method: give the client only the leader's address, so that it has no reason to connect to another member.
Then cut the leader off from the other members, or kill it.
"""

import pytest

import harness
from harness import namespaces
from system.clients import players
from system.clients.scenarios_test import Player

pytestmark = pytest.mark.namespaces("net")


class OneEndpoint:
    make_cluster = namespaces.NamespaceCluster
    machines = (harness.TOGGLE,)

    def create(self, player, order):
        answer = player.answer(player.start({"do": "create", "id": order, "machine": "toggle"}))
        self.assertEqual(answer["outcome"], "ok", answer)

    def use_only_the_leader(self, order):
        leader = self.cluster.leader()
        player = Player(self.player_line, [self.cluster.address(leader)], 5000, 60000)
        self.create(player, order)
        return leader, player

    def test_its_node_is_cut_off(self):
        leader, player = self.use_only_the_leader("before-cut")
        with self.cluster.cut_off(leader):
            self.create(player, "during-cut")
        player.close()
        self.cluster.caught_up()

    def test_its_node_is_killed(self):
        leader, player = self.use_only_the_leader("before-kill")
        self.cluster.kill(leader)
        self.create(player, "after-kill")
        player.close()


class C(OneEndpoint, players.C):
    pass


class BlockingPython(OneEndpoint, players.BlockingPython):
    pass


class Node(OneEndpoint, players.Node):
    pass


class Go(OneEndpoint, players.Go):
    pass


class Java(OneEndpoint, players.Java):
    pass
