"""
Goal: after a loop over the history of an order or a resource, each client tells whether retention has cut it.
Method: retention removes the first events, and a hold then keeps the later ones, which fill several pages.
"""

import harness
from system.clients import players
from system.clients.scenarios_test import Player

CART = """
machine: cart
version: 1
keep: 1s
initial: OPEN
attributes: {goods: {type: counts}}
resources: {stock: goods}
states: {OPEN: {holds: [stock]}, DONE: {final: true}}
events: {touch: {from: OPEN}, finish: {from: OPEN, to: DONE}}
"""
LAST = 120  # The version of the order `cut`. A page has 100 events.
WARNING = "the history is incomplete"


class Loop:
    nodes = 1
    machines = (CART,)
    warns = False

    def create(self, order, goods):
        self.node.call("resource.put", kind="stock", name=goods, capacity=5)
        self.node.call("order.create", id=order, machine="cart", attributes={"goods": {goods: 1}})

    def setUp(self):
        self.node = self.cluster.at(1)
        self.create("empty", "mug")
        self.create("cut", "mug")
        harness.eventually(lambda: not self.node.call("order.history", id="cut")["events"], what="retention")
        self.node.call("keep.hold", name="test")
        self.node.call("order.batch", atomic=False,
                       operations=[{"op": "transition", "id": "cut", "event": "touch"}] * (LAST - 1))
        self.create("whole", "tea")
        self.node.call("order.batch", atomic=False,
                       operations=[{"op": "transition", "id": "whole", "event": "touch"}] * (LAST - 1))
        self.log = self.cluster.directory / "player.txt"
        with self.log.open("w") as log:
            self.player = Player(self.player_line, self.cluster.addresses(), 5000, 60_000, stderr=log)
        self.addCleanup(self.player.close)

    def ask(self, **question):
        return self.player.answer(self.player.start(question))

    def test_histories(self):
        for order, options, *expected in (
                ("whole", {}, LAST, True), ("whole", {"descending": True}, LAST, True),
                ("whole", {"from_version": LAST + 1}, 0, True), ("cut", {"from_version": 2}, LAST - 1, True),
                ("cut", {"from_version": 0, "descending": True}, 0, True),
                ("cut", {}, LAST - 1, False), ("cut", {"descending": True}, LAST - 1, False),
                ("empty", {}, 0, False), ("empty", {"descending": True}, 0, False)):
            found = self.ask(do="history", id=order, **options)
            self.assertEqual([len(found["events"]), found["complete"]], expected, (order, options))
        for name, complete in ("tea", True), ("mug", False):
            self.assertEqual(self.ask(do="resource_history", kind="stock", name=name)["complete"], complete)
        if self.warns:
            harness.eventually(lambda: f"stock/mug: {WARNING}" in self.log.read_text(), what="the warning")
            self.assertEqual(self.log.read_text().count(WARNING), 5)


class Python(Loop, players.Python):
    pass


class BlockingPython(Loop, players.BlockingPython):
    pass


class Node(Loop, players.Node):
    warns = True


class Go(Loop, players.Go):
    pass


class Java(Loop, players.Java):
    pass
