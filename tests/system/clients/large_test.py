"""
Goal: each client writes the largest orders, and reads them.
Method: one order has 2,048 items, and a timeout has doubled another.
"""

from system.clients import players
from system.clients.scenarios_test import Player
from system.files import large


class Large:
    nodes = 1

    def ask(self, **question):
        answer = self.player.answer(self.player.start(question))
        self.assertEqual(answer["outcome"], "ok", answer.get("message"))
        return answer

    def test_reads_and_writes(self):
        with self.cluster.client() as client:
            seqs = [event["seq"] for event in large.create_orders(client)]
        self.player = Player(self.player_line, self.cluster.addresses(), 30_000, 60_000)
        self.addCleanup(self.player.close)
        for order, attributes in large.ORDERS.items():
            self.assertTrue(self.ask(do="get", id=order)["attributes"] == attributes)
        self.assertEqual([event["seq"] for event in self.ask(do="feed", from_seq=1, count=3)["events"]], seqs)
        self.assertEqual([event["seq"] for event in self.ask(do="history", id="twin")["events"]], seqs[1:])
        self.ask(do="create", id="second", machine="sale", attributes=large.INVOICE)
        self.ask(do="create", id="full", machine="twin", attributes={"flags": large.FLAGS})
        orders = self.ask(do="orders", machine="sale")["orders"]
        self.assertTrue([order["attributes"] for order in orders] == [large.INVOICE] * 2)


class C(Large, players.C):
    pass


class Node(Large, players.Node):
    pass


class Go(Large, players.Go):
    pass


class Java(Large, players.Java):
    pass


class Python(Large, players.Python):
    pass
