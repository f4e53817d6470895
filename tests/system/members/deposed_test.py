"""
Goal: when a leader loses its leadership, its answers to pending writes are correct. If the answer is
a receipt, the event is present once on all nodes, with the same version and seq. If it is an error
with `applied: false`, the event is on no node and never will be. If the entry of a write is
committed after the loss of the leadership, the client still gets its receipt.
Method: the leader loses its majority in three different ways while a client writes to it. The
client stays connected and waits for all answers. At the end, the feeds of all nodes are compared
with the answers.
"""

import collections

import pytest

import harness
from harness import Refused, namespaces, scale

pytestmark = pytest.mark.namespaces("net")

ROUNDS = scale(2, 8, 60)
# More than the limit of entries in flight (QO_ENTRIES_IN_FLIGHT), so some writes are proposed and
# others wait.
WRITES = 12


class Deposed(harness.Test):
    make_cluster = namespaces.NamespaceCluster
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.ends = {}  # Receipt or value of `applied`, by (order, request id).
        self.kinds = collections.Counter()

    def send(self, connection, name, turns=WRITES):
        """Creates orders and sends an event to each. Returns the msgids by (order, request id).
        After each of the first `turns` writes, sends a ping. The ping makes the node complete an
        iteration of its event loop, so the write gets a log entry of its own."""
        sent = {}
        for i in range(WRITES):
            params = {"id": f"{name}-{i // 2}", "request_id": f"{i % 2}", "timeout_ms": 30000}
            method, more = (("order.create", {"machine": "toggle"}) if i % 2 == 0 else
                            ("order.transition", {"event": "go"}))
            sent[params["id"], params["request_id"]] = connection.send(method, {**params, **more})
            if i < turns:
                connection.call("ping")
        return sent

    def collect_answers(self, connection, sent):
        for write, msgid in sent.items():
            try:
                self.ends[write] = connection.wait(msgid, harness.HANG)
                self.kinds["receipt"] += 1
            except Refused as refused:
                self.ends[write] = refused.details["applied"]
                self.kinds[refused.number] += 1

    def write_to_others(self, leader, name):
        """Waits until the other nodes elect a leader, and writes entries that replace the last ones
        in the log of the old leader."""
        others = self.cluster.others(leader)
        self.cluster.leader(others)
        with harness.Client([self.cluster.address(n) for n in others], self.rng) as client:
            for i in range(WRITES):
                client.call("order.create", id=f"{name}-there-{i}", machine="toggle")

    def check_truth(self):
        print(f"answers: {dict(self.kinds)}", flush=True)
        # Once a later write is on all nodes, a missing write cannot appear any more.
        with self.cluster.client(self.rng) as client:
            client.call("order.create", id=f"end of {self.id()}", machine="toggle")
        self.cluster.digests()
        for n in self.cluster.all():
            there = collections.defaultdict(list)
            for event in self.cluster.feed(n):
                there[event["id"], event["request_id"]].append((event["version"], event["seq"]))
            for write, end in self.ends.items():
                found = there[write]
                what = f"{write} on node {n}, answered {end}"
                if end is None:
                    self.assertLessEqual(len(found), 1, what)
                elif end is False:
                    self.assertEqual(found, [], what)
                else:
                    self.assertEqual((end["id"], found),
                                     (write[0], [(end["version"], end["seq"])]), what)

    def test_followers_receive_the_entries_late(self):
        """The followers are paused until the leader steps down. When they resume, they find the
        leader's entries in their sockets. So each receipt belongs to an entry that was committed
        after the leader had stepped down."""
        for i in range(5 * ROUNDS):
            leader = self.cluster.leader()
            others = self.cluster.others(leader)
            with self.cluster.connect(leader, 60.0) as connection:
                self.cluster.suspend(others)
                try:
                    sent = self.send(connection, f"late-{i}")
                    harness.eventually(lambda: connection.call("hello")["leader"] is None,
                                       what="the end of the leadership")
                finally:
                    self.cluster.resume(others)
                self.collect_answers(connection, sent)
            # Further rounds are needed if no receipt has arrived. On a slow host, an election may
            # take longer than QO_UNKNOWN_GRACE_MS, the time that the old leader waits for the outcome.
            if i + 1 >= ROUNDS and self.kinds["receipt"]:
                break
        self.check_truth()
        self.assertGreater(self.kinds["receipt"], 0,
                           "no receipt arrived after the end of the leadership")

    def test_followers_never_receive_the_entries(self):
        for i in range(ROUNDS):
            leader = self.cluster.leader()
            with self.cluster.connect_inside(leader) as connection:
                self.cluster.disconnect(leader)
                try:
                    sent = self.send(connection, f"never-{i}")
                    self.write_to_others(leader, f"never-{i}")
                finally:
                    self.cluster.reconnect(leader)
                self.collect_answers(connection, sent)
        self.check_truth()

    def test_leader_is_stopped(self):
        """The leader is paused at a random time, so the followers may have all, some or none of the
        entries."""
        for i in range(ROUNDS):
            leader = self.cluster.leader()
            with self.cluster.connect(leader, 60.0) as connection:
                sent = self.send(connection, f"still-{i}", turns=self.rng.randrange(WRITES))
                self.cluster.suspend([leader])
                try:
                    self.write_to_others(leader, f"still-{i}")
                finally:
                    self.cluster.resume([leader])
                self.collect_answers(connection, sent)
        self.check_truth()
