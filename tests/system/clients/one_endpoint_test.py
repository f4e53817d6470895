"""
Goal: a client finds the other members if the only node that it has used is gone for good.
Method: give the client only the leader's address, so that it has no reason to connect to another member.
Then kill the leader.
"""

import harness
from system.clients import players
from system.clients.scenarios_test import Player


class OneEndpoint:
    machines = (harness.TOGGLE,)

    def create(self, player, order):
        answer = player.answer(player.start({"do": "create", "id": order, "machine": "toggle"}))
        self.assertEqual(answer["outcome"], "ok", answer)

    def test_the_other_members_are_found(self):
        leader = self.cluster.leader()
        player = Player(self.player_line, [self.cluster.address(leader)], 5000, 60000)
        self.create(player, "before")
        self.cluster.kill(leader)
        self.create(player, "after")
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
