"""
Goal: a node that has not yet learned the cluster's level never rejects a request because of the level.
A node that is ready accepts the features of the newest level.
Method: start new nodes, and send each of them such requests from the moment at which it listens.
"""

import shutil
import time

import harness
from harness import UNSETTLED, Gone, Refused

PERSONAL = """
machine: letter
version: 1
initial: SENT
attributes: {name: {type: string, personal: true}}
states: {SENT: {final: true}}
events: {}
"""
# A definition, a write, a linearizable read, a local read, and two requests with their own checks.
REQUESTS = (
    ("machine.put", {"source": PERSONAL}),
    ("keep.hold", {"name": "archive"}),
    ("consumer.list", {}),
    ("feed.read", {"skip_imported": True}),
    ("member.change", {"action": "promote", "id": 1}),
    ("cluster.upgrade", {}),
)


class FirstEntry(harness.Test):
    nodes = 1

    def setUp(self):
        self.cluster.stop()
        self.deadline = time.monotonic() + harness.HANG

    def start(self, n, *words):
        self.cluster.run_joined(n, *words)
        self.addCleanup(self.remove, n)

    def remove(self, n):
        self.cluster.kill(n)
        del self.cluster.joined[n]
        shutil.rmtree(self.cluster.data(n))

    def connect(self, n):
        """Connects as soon as node n listens."""
        while True:
            try:
                return self.enterContext(self.cluster.connect(n))
            except Gone:
                self.assertIsNone(self.cluster.joined[n].poll(), f"node {n} has ended")
                self.check_time()

    def check_time(self):
        """Pauses only briefly, because the level is unknown for just a few milliseconds."""
        self.assertLess(time.monotonic(), self.deadline)
        harness.pause(0.0005)

    def count_accepted(self, connection):
        """Sends all requests at once. Returns how many have succeeded. Fails after a final error."""
        accepted = 0
        for msgid in [connection.send(*request) for request in REQUESTS]:
            try:
                connection.wait(msgid)
                accepted += 1
            except Refused as refused:
                self.assertIn(refused.number, UNSETTLED, f"{connection.address}: {refused}")
        return accepted

    def send_until_accepted(self, numbers):
        left = [self.connect(n) for n in numbers]
        while left := [one for one in left if self.count_accepted(one) < len(REQUESTS)]:
            self.check_time()

    def test_dev_node(self):
        for n in 2, 3:
            self.start(n, "--dev", "--listen", self.cluster.address(n))
            self.send_until_accepted([n])

    def test_ready_node_accepts_at_once(self):
        for n in 2, 3:
            self.start(n, "--dev", "--listen", self.cluster.address(n))
            connection = self.connect(n)
            while self.cluster.ask_http(n, "/readyz")[0] != 200:
                self.check_time()
            self.assertEqual(self.count_accepted(connection), len(REQUESTS))

    def test_new_cluster_and_joining_member(self):
        first = {2: 1, 3: 2, 4: 3}  # Member ids by the number of the node.
        members = [f"--member={member}={self.cluster.address(n)}" for n, member in first.items()]
        for n, member in first.items():
            harness.run([harness.BUILD / "src/server/quorderd", "init", "--data", self.cluster.data(n),
                         "--cluster", "new", "--id", str(member), *members],
                        check=True, capture_output=True)
        for n in first:
            self.start(n)
        self.send_until_accepted(first)
        self.start(5, "join", "--listen", self.cluster.address(5), "--from", self.cluster.address(2))
        while True:
            try:
                return self.send_until_accepted([5])
            except Gone:  # The new member restarts when it has fetched its state.
                self.check_time()
