"""
Goal: a restarted member still has its orders, its machines and the cluster's feature level, even while no
other member runs. If it cannot answer a request yet, it returns `unavailable` or another error after which
clients try again, never a final rejection.
Method: use an idle cluster with so little data that the stores were never flushed. Stop or kill its members,
alone and together. Compare the results of local reads before and after each restart.
"""

import harness
from harness import Refused, eventually

ORDERS = 20
SEATS = """
machine: seat
version: 1
initial: FREE
attributes: {seat: {type: string}, guest: {type: string, indexed: true}}
resources: {seat: seat}
states: {FREE: {}, TAKEN: {holds: [seat]}, LEFT: {final: true}}
events: {sit: {from: FREE, to: TAKEN, requires: [seat]}, leave: {from: TAKEN, to: LEFT}}
"""


class Restart(harness.Test):
    machines = (SEATS,)

    def name(self):
        return self.id().rsplit("_", 1)[1]

    def fill(self):
        client = self.cluster.client(self.rng)
        for i in range(ORDERS):
            client.call("order.create", id=f"{self.name()}-{i}", machine="seat", attributes={"guest": f"g-{i % 3}"})
        client.close()

    def known(self, n):
        """Returns the answers of node n to local reads."""
        call = self.cluster.connect(n).call
        return (call("order.get_many", ids=[f"{self.name()}-{i}" for i in range(ORDERS)], consistency="local"),
                call("order.list", machine="seat", match={"guest": "g-1"}, consistency="local"),
                call("feed.read", from_seq=1, limit=100)["events"])

    def settled(self):
        """Waits until each member has executed everything and has recorded the committed index. Returns
        the answers of each member to local reads."""
        def recorded(n):
            path = self.cluster.data(n) / "committed"
            status = self.cluster.connect(n).call("cluster.status")
            own, = (member for member in status["members"] if member["id"] == n)
            return path.exists() and int.from_bytes(path.read_bytes()[4:12], "little") >= own["committed_index"]

        self.cluster.caught_up()
        eventually(lambda: all(recorded(n) for n in self.cluster.all()), what="the index is recorded")
        return {n: self.known(n) for n in self.cluster.all()}

    def test_a_member_that_is_alone(self):
        self.fill()
        before = self.settled()
        for signal in ("stop", "kill"):
            for n in self.cluster.all():
                if signal == "kill":
                    self.cluster.kill(n)
            if signal == "stop":
                self.cluster.run("stop")
            for n in self.cluster.all():
                with self.subTest(signal=signal, node=n):
                    self.cluster.run("restart", str(n))
                    self.assertEqual(self.known(n), before[n])
                    self.expect_unavailable(n)
                    self.cluster.kill(n)
            self.cluster.run("start")
            self.cluster.leader()

    def expect_unavailable(self, n):
        """Checks that requests that need a majority get errors after which clients try again."""
        call = self.cluster.connect(n).call
        for method, params in (("order.transition", {"id": f"{self.name()}-1", "event": "sit", "attributes": {"seat": "1a"}}),
                               ("resource.put", {"kind": "seat", "name": "1a", "capacity": 1}),
                               ("order.list", {"machine": "seat", "match": {"guest": "g-1"}})):
            with self.assertRaises(Refused) as caught:
                call(method, timeout_ms=300, **params)
            self.assertIn(caught.exception.number, (300, 301, 302, 303), f"{method}: {caught.exception}")

    def test_killed_right_after_a_read(self):
        """The member may not have recorded that the order is committed. In this case it must return
        `unavailable`, not `not_found`."""
        for n in self.cluster.all():
            order = f"{self.name()}-{n}"
            with self.cluster.client(self.rng) as client:
                client.call("order.create", id=order, machine="seat")
            with self.cluster.at(n) as client:
                harness.eventually(lambda client=client, order=order: client.call(
                    "order.get_many", ids=[order], consistency="local")["orders"][0], what="the order")
            self.cluster.kill_at_once(self.cluster.all())
            self.cluster.restart(n)
            for method, params in (("order.get", {"id": order}), ("order.history", {"id": order}),
                                   ("order.get_many", {"ids": [order]})):
                with self.subTest(method=method, node=n):
                    try:
                        answer = self.cluster.call(n, method, consistency="local", **params)
                        self.assertNotEqual(answer.get("orders"), [None])
                    except Refused as refused:
                        self.assertEqual(refused.number, 301, refused)
            self.cluster.start()
            self.cluster.leader()
            # Once there is a leader, the member can report that an order does not exist.
            with self.cluster.at(n) as client:
                self.refused(200, client.call, "order.get", id="none", consistency="local")

    def test_one_after_the_other(self):
        self.fill()
        before = self.settled()
        for n in self.cluster.all():
            self.cluster.kill(n)
            self.cluster.run("restart", str(n))
            self.assertEqual(self.known(n), before[n])
            self.assertRegex(self.cluster.log(n).read_text().rsplit(" log_loaded ", 1)[1],
                             r"(?s) executes_log .*until_index=[1-9].* started ")
            self.cluster.leader()
