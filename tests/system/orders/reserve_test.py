"""
Goal: orders never reserve more of an article than is in stock, and all unsold units are released.
Method: 64 clients reserve the same few cups, buy some of them and release the others, while leaders
are killed. At the end, the stock on every node must match the sales that the clients have counted.
In the sequence of events, there must never be more reserved or sold cups than the stock had.
"""

import random
import threading

import harness
from harness import Refused, scale

CUPS = """
machine: cart
version: 1
initial: EMPTY
attributes:
  basket: {type: counts}
resources:
  stock: basket
states:
  EMPTY: {}
  FULL:  {holds: [stock], timeout: {after: 30m, event: forget}}
  SOLD:  {final: true}
  LEFT:  {final: true}
events:
  fill:   {from: EMPTY, to: FULL, requires: [basket]}
  let_go: {from: FULL, to: EMPTY}
  buy:    {from: FULL, to: SOLD, spends: [stock]}
  leave:  {from: EMPTY, to: LEFT}
  forget: {from: FULL, to: EMPTY}
"""
CLIENTS = 64
STOCK = 100


class Buyer(threading.Thread):
    """Creates `rounds` carts. `bought` is the number of cups that were acknowledged as sold."""

    def __init__(self, cluster, name, rounds, rng):
        super().__init__()
        self.cluster, self.name_, self.rounds, self.rng = cluster, name, rounds, rng
        self.bought, self.refused, self.failure = 0, 0, None

    def send(self, client, order, event, step, **attributes):
        return client.call("order.transition", id=order, event=event,
                           request_id=f"{order}/{step}", attributes=attributes)

    def shop(self, client, turn):
        order, cups = f"{self.name_}-{turn}", self.rng.randint(1, 3)
        client.call("order.create", id=order, machine="cart", request_id=f"{order}/0")
        try:
            self.send(client, order, "fill", 1, basket={"cup": cups})
        except Refused as refused:
            if refused.number != 208:
                raise
            self.refused += 1
            self.send(client, order, "leave", 2)
            return
        if self.rng.random() < 0.1:
            self.send(client, order, "buy", 2)
            self.bought += cups
        else:
            self.send(client, order, "let_go", 2)
            self.send(client, order, "leave", 3)

    def run(self):
        try:
            with self.cluster.client(self.rng) as client:
                for turn in range(self.rounds):
                    self.shop(client, turn)
        except BaseException as failure:  # pylint: disable=broad-except
            self.failure = failure


class Reserve(harness.Test):
    def stock(self, n):
        [cups] = self.cluster.at(n).call("resource.get", kind="stock", names=["cup"],
                                         consistency="local")["resources"]
        return cups

    def test_popular_article_while_leaders_are_killed(self):
        with self.cluster.client() as client:
            client.call("machine.put", source=CUPS)
            client.call("resource.put", kind="stock", name="cup", capacity=STOCK)
        buyers = [Buyer(self.cluster, f"c{i}", scale(4, 12, 200), random.Random(i))
                  for i in range(CLIENTS)]
        for buyer in buyers:
            buyer.start()
        for _ in range(scale(1, 3, 10)):
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.cluster.restart(leader)
            self.cluster.caught_up()
        for buyer in buyers:
            buyer.join()
        self.assertEqual([b.failure for b in buyers if b.failure is not None], [])
        bought = sum(buyer.bought for buyer in buyers)
        self.cluster.digests()
        for n in self.cluster.all():
            cups = self.stock(n)
            self.assertEqual((cups["capacity"], cups["held"]), (STOCK - bought, 0))
        self.check_stock_is_never_exceeded(self.cluster.feed(1))
        print(f"{bought} cups sold; {sum(b.refused for b in buyers)} times there were not enough",
              flush=True)

    def check_stock_is_never_exceeded(self, events):
        free = STOCK
        for event in events:
            free += event.get("resources", {}).get("stock", {}).get("cup", 0)
            self.assertGreaterEqual(free, 0)
        self.assertLessEqual(free, STOCK)
