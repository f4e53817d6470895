"""
Goal: a node does not execute or keep the reads of a client that has left, or whose time has run out.
Method: send many costly counts, abandon them, and compare the processor time of the leader's readers with
the cost of one count.
"""

import pathlib

import harness

MARKET = """
machine: market
version: 1
initial: PAID
attributes: {seller: {type: string, indexed: true}}
states: {PAID: {}, SHIPPED: {final: true}}
events: {ship: {from: PAID, to: SHIPPED}}
"""
ORDERS = 10_000
COUNT = {"machine": "market", "match": {"seller": "s"}, "timeout_ms": 60_000}
COUNTS = 60  # Fewer than a reader takes from its queue at once.


class Abandoned(harness.Test):
    machines = (MARKET,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with cls.cluster.client() as client:
            for first in range(0, ORDERS, 1000):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"o-{n}", "machine": "market", "attributes": {"seller": "s"}}
                    for n in range(first, first + 1000)])

    def readers_ns(self, n):
        threads = pathlib.Path(f"/proc/{self.cluster.pid(n)}/task").iterdir()
        return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads
                   if (thread / "comm").read_text() == "qo-reader\n")

    def check_dropped(self, abandon, counts=COUNTS, through_follower=False, **params):
        """`abandon` receives the client's connection and its node, once the first count is answered."""
        def check(_):
            leader = self.cluster.leader()
            n = self.cluster.others(leader)[0] if through_follower else leader
            with self.cluster.connect(leader, harness.HANG) as other, self.cluster.connect(n) as connection:
                before = self.readers_ns(leader)
                for _ in range(3):
                    other.call("order.count", **COUNT)
                one_ns = (self.readers_ns(leader) - before) / 3
                connection.wait_any(connection.send_many([("order.count", COUNT | params)] * counts))
                abandon(connection, n)
                self.cluster.outlast(leader, 50)
                before = self.readers_ns(leader)
                for msgid in other.send_many([("order.count", COUNT)] * 2):  # They queue behind the others.
                    other.wait(msgid)
                self.assertLess((self.readers_ns(leader) - before) / one_ns, COUNTS / 4)

        self.cluster.repeat_after_elections(check)

    def test_reset(self):
        self.check_dropped(lambda connection, _: connection.reset())

    def test_time_has_run_out(self):
        self.check_dropped(lambda _, n: self.cluster.outlast(n, 30), timeout_ms=30)

    def test_reset_at_a_follower(self):
        def reset(connection, n):
            connection.reset()
            self.cluster.outlast(n, 50)

        self.check_dropped(reset, 500, through_follower=True)

    def test_death_of_a_follower(self):
        killed = []
        self.addCleanup(lambda: self.cluster.restart(killed[0]))
        self.check_dropped(lambda _, n: (killed.append(n), self.cluster.kill(n)), 500, through_follower=True)


class WithoutMajority(harness.Test):
    flags = ("--slow-request-ms", "1000")

    def test_reads_that_wait_for_a_round_are_dropped(self):
        """The leader keeps its role for a minute, and its client has reached the limit of pending requests,
        so that the node no longer reads the socket."""
        n = self.cluster.others(self.cluster.leader())[0]
        self.cluster.restart(n, "--election-ms", "60000", *self.flags)
        harness.eventually(lambda: self.ctl("leader", "transfer", n, status=None).returncode == 0,
                           what="the transfer")
        self.cluster.suspend(self.cluster.others(n))
        self.addCleanup(self.cluster.resume, self.cluster.others(n))
        connection = self.cluster.connect(n)
        connection.send_many([("order.get", {"id": "abandoned", "timeout_ms": 60_000})] * 1024)
        for _ in range(6):  # The log limits its lines, so only the abandoned reads may be slow.
            self.cluster.outlast(n, 200)
        connection.reset()
        harness.eventually(lambda: 'outcome=client_gone id="abandoned"' in self.cluster.log(n).read_text(),
                           30, "a dropped read")
