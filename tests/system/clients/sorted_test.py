"""
Goal: each client continues a list that is sorted by an attribute, even at the longest cursor. Python converts
its bounds. scenarios.yaml and the clients' own tests cover the rest.
Method: list more than one page of orders whose ids and values are as long as a cursor can hold.
"""

from datetime import datetime, timezone

import quorder

import harness
from system.clients import players
from system.clients.scenarios_test import Player

BILL = """
machine: bill
version: 1
initial: OPEN
attributes:
  name: {type: string, indexed: true}
  cents: {type: integer, indexed: true}
  due: {type: timestamp, indexed: true}
states: {OPEN: {}, PAID: {final: true}}
events: {pay: {from: OPEN, to: PAID}}
"""


def create_long_bills(cluster, count):
    """Returns their ids, sorted by `name`."""
    ids = [str(count - i).rjust(128, "i") for i in range(count)]
    cluster.at(1).call("order.batch", atomic=True, request_id="long", operations=[
        {"op": "create", "id": order, "machine": "bill", "attributes": {"name": f"n{i:061}"}}
        for i, order in enumerate(ids)])
    return ids


class LongCursor:
    nodes = 1
    machines = (BILL,)

    def test_continues(self):
        ids = create_long_bills(self.cluster, 101)
        first = self.cluster.at(1).call("order.list", machine="bill", by="name", prefix="n")
        self.assertGreater(len(first["cursor"]), 270)
        player = Player(self.player_line, self.cluster.addresses(), 5000, 30_000)
        self.addCleanup(player.close)
        found = player.answer(player.start({"do": "orders", "machine": "bill", "by": "name", "prefix": "n"}))
        self.assertEqual([order["id"] for order in found["orders"]], ids)


class C(LongCursor, players.C):
    pass


class Node(LongCursor, players.Node):
    pass


class Go(LongCursor, players.Go):
    pass


class Java(LongCursor, players.Java):
    pass


class Python(LongCursor, players.Python):
    pass


class PythonBounds(harness.Test):
    nodes = 1
    machines = (BILL,)

    def setUp(self):
        self.q = self.enterContext(quorder.Client(self.cluster.address(1)))

    def ids(self, **options):
        return [order.id for order in self.q.orders("bill", **options)]

    def test_bounds_are_times_or_have_64_bits(self):
        due = datetime(2999, 12, 31, tzinfo=timezone.utc)
        self.q.create("high", "bill", due=0, cents=2**63 - 1)
        self.q.create("low", "bill", due=due, cents=-2**63)
        self.assertEqual(self.ids(by="due", at_least=due), ["low"])
        self.assertEqual(self.ids(by="due", below=due), ["high"])
        self.assertEqual(self.ids(by="cents", at_least=-2**63, below=2**63 - 1), ["low"])
        for bound in 2**63, 0.5, due.replace(tzinfo=None), due.date():
            with self.assertRaises(quorder.BadRequest) as refused:
                self.ids(by="due", below=bound)
            self.assertEqual(refused.exception.field, "below")

    def test_a_take_warns_once_that_the_keyword_is_an_attribute(self):
        self.q.create("waiting", "bill")
        with self.assertLogs("quorder") as logs:
            for _ in range(2):
                self.assertEqual(self.q.take("bill", "OPEN", "pay", by="cents"), [])
        self.assertEqual(["It cannot sort, so `by=`" in line for line in logs.output], [True])
