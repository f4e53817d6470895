"""
Goal: a leader that is disconnected from the network without noticing does not acknowledge writes or
answer linearizable reads. If a follower has forwarded requests to such a leader, and the link has
been unresponsive for too long, the follower itself answers them with the correct error.
Method: run the nodes in separate network namespaces. A client in the leader's namespace sends
requests while the leader is disconnected, before and after the other nodes have elected a new one.
Forwarding is tested with two nodes, because neither can replace the other. So only the timeout of
the link between the two reveals the problem: there is no election and no TCP reset, and the kernel
would retransmit for 15 minutes.
"""

import time

import pytest

import harness
from harness import namespaces, scale

pytestmark = pytest.mark.namespaces("net")

UNKNOWN_ORDER = 200
UNAVAILABLE, UNKNOWN_OUTCOME = 301, 302
ELECTION_MS = 2500
# The timeout of the requests. It is longer than the test, so it never expires.
LONG_MS = 60000


class DisconnectedLeader(harness.Test):
    make_cluster = namespaces.NamespaceCluster
    machines = (harness.TOGGLE,)

    def send_requests(self, connection, name, about):
        """Sends three requests in a single write: read an order, change it, create another one.
        Returns their msgids."""
        write = {"timeout_ms": 3000}
        return connection.send_many([
            ("order.get", {"id": name, "timeout_ms": 3000}),
            ("order.transition", dict(write, id=name, event="go", request_id=f"{name}-{about}")),
            ("order.create", dict(write, id=f"{name}-{about}", machine="toggle")),
        ])

    def disconnect_leader(self, name):
        """Creates an order and disconnects the leader. Returns the leader's number and a connection to
        the leader."""
        while True:
            leader = self.cluster.leader()
            with self.cluster.at(leader) as client:
                client.call("order.create", id=name, machine="toggle", request_id="create")
            inside = self.cluster.connect_inside(leader)
            self.cluster.disconnect(leader)
            if inside.call("hello")["leader"] in (self.cluster.address(leader), None):
                return leader, inside
            # There was an election, so this node is a follower now. It would forward the requests
            # of the test, and the kernel would deliver them as soon as the node is connected again.
            # So the test closes the connection and tries again.
            inside.close()
            self.cluster.reconnect(leader)

    def test_disconnected_leader_does_not_answer(self):
        for round_ in range(scale(2, 5, 25)):
            name = f"order-{round_}"
            leader, inside = self.disconnect_leader(name)
            others = self.cluster.others(leader)
            with inside:
                asked = self.send_requests(inside, name, "early")
                there = harness.Client([self.cluster.address(n) for n in others], self.rng)
                there.call("order.transition", id=name, event="go", request_id=f"{name}-there")
                there.close()
                asked += self.send_requests(inside, name, "late")
                for msgid in asked:
                    with self.assertRaises(harness.Refused) as error:
                        inside.wait(msgid)
                    self.assertIn(error.exception.number, harness.TRY_AGAIN)
                # The node still answers local reads.
                old = inside.call("order.get", id=name, consistency="local")
                self.assertEqual(old["version"], 1)
            self.cluster.reconnect(leader)
            self.cluster.leader()
            self.cluster.caught_up()
            for n in self.cluster.all():
                events = self.cluster.history(n, name)
                self.assertEqual([e["request_id"] for e in events[1:]], [f"{name}-there"])
                for about in ("early", "late"):
                    self.refused(UNKNOWN_ORDER, self.cluster.call, n, "order.get",
                                 id=f"{name}-{about}")


class Forwarding(harness.Test):
    make_cluster = namespaces.NamespaceCluster
    # The follower cannot replace the leader, so only the timeout of the link ends the requests.
    nodes = 2
    machines = (harness.TOGGLE,)
    flags = ("--election-ms", f"{ELECTION_MS}")

    def test_forwarding_to_a_disconnected_leader(self):
        leader = self.cluster.leader()
        follower = self.cluster.others(leader)[0]
        self.cluster.at(follower).call("order.create", id="before", machine="toggle")
        with self.cluster.connect(follower, harness.HANG) as connection:
            connection.call("ping")
            # The requests are sent right after the disconnection, because the follower must still
            # have a leader when it receives them.
            self.cluster.disconnect(leader)
            begin = time.monotonic()
            write, read = connection.send_many([
                ("order.create", {"id": "sent", "machine": "toggle", "request_id": "sent",
                                  "timeout_ms": LONG_MS}),
                ("order.get", {"id": "before", "timeout_ms": LONG_MS}),
            ])
            self.refused(UNKNOWN_OUTCOME, connection.wait, write)
            self.refused(UNAVAILABLE, connection.wait, read)
        self.assertLess(time.monotonic() - begin, LONG_MS / 1000)
        self.assertFalse(self.cluster.ended(leader))
        self.cluster.reconnect(leader)
        # The write may have been applied or not. A repeat with the same request id is harmless.
        self.cluster.at(follower).call("order.create", id="sent", machine="toggle",
                                       request_id="sent")
        self.assertEqual(len(self.cluster.history(follower, "sent")), 1)
