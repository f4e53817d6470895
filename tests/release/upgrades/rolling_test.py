"""
Goal: a cluster of the last release can be updated one node at a time without a failed request, whether
the leader is updated first or last. It keeps its level, and can return to that release, until
`quorderctl cluster upgrade`. Nodes restart as in docs/operate/runbooks/restart-all-in-turn.md.
Method: during each update, clients write, and each node has a client that reads only from that node. Every
linearizable read must show the writes that were acknowledged before it. Between the two updates, the
members return to the last release. After `cluster upgrade`, that release must refuse to start.
"""

import signal
import threading
import time

import harness
from harness import BUILD, UNSETTLED, Gone, Refused, eventually
from release import updates
from release.updates import LAST_BUILD, LAST_LEVEL, LEVEL, Updates

# Time limit of a request with all its repeats: the default of libquorder.
DEADLINE = 30.0
READS = 20  # Minimum number of reads at each node between two restarts.


class Reader(threading.Thread):
    """A thread that reads orders from one node, one after the other. The orders belong to the walkers,
    the threads that write (harness.Walker)."""

    def __init__(self, cluster, n, walkers):
        super().__init__(name=f"reader of node {n}")
        self.cluster, self.n, self.walkers = cluster, n, walkers
        self.client = harness.Client([cluster.address(n)])
        # Incremented before and after each restart, so it is odd while the node restarts.
        self.restarts = 0
        self.reads = 0
        self.fault = None
        self.ending = threading.Event()

    def read(self, order, least):
        """Reads an order, whose version must be at least `least`. Repeats the request after errors that a
        client must expect."""
        deadline = time.monotonic() + DEADLINE
        while True:
            restarts = self.restarts
            try:
                version = self.client.connect().call("order.get", id=order)["version"]
                assert version >= least, f"node {self.n}: {order} has version {version}, not {least}"
                return
            except Refused as refused:
                assert refused.number in UNSETTLED, f"node {self.n}: {refused}"
                error = refused
            except Gone as gone:
                self.client.close()
                assert restarts % 2 == 1 or self.restarts != restarts, f"node {self.n}: {gone}"
                error = gone
            if restarts % 2 == 1:
                deadline = time.monotonic() + DEADLINE
            assert time.monotonic() < deadline, f"node {self.n}, for {DEADLINE} s: {error}"
            harness.pause(0.02)

    def run(self):
        try:
            while not self.ending.is_set():
                for walker in self.walkers:
                    for order, steps in list(walker.steps.items()):
                        if steps and not self.ending.is_set():
                            self.read(order, len(steps))
                            self.reads += 1
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()

    def finish(self):
        self.ending.set()
        self.join(harness.HANG)
        if self.fault:
            raise self.fault


class Rolling(Updates):
    flags = harness.CALM
    machines = (harness.TOGGLE,)

    def replace(self, n, build):
        """Restarts node n as in the runbook, with the programs of another build."""
        reader = self.readers[n]
        reader.restarts += 1
        self.cluster.signal(n, signal.SIGTERM)
        eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        eventually(lambda: self.cluster.ask_http(n, "/readyz")[0] == 200, what=f"node {n} is ready")
        reader.restarts += 1
        self.check_load()

    def check_load(self):
        """Waits until every node has answered reads and the walkers have written."""
        harness.load(self.walkers, 50)
        before = {n: reader.reads for n, reader in self.readers.items()}
        eventually(lambda: any(reader.fault for reader in self.readers.values())
                   or all(reader.reads >= before[n] + READS for n, reader in self.readers.items()),
                   what="reads at every node")
        for reader in self.readers.values():
            if reader.fault:
                raise reader.fault

    def update_all(self, build, leader_first):
        left = self.cluster.all()
        while left:
            leader = self.cluster.leader()
            fitting = [n for n in left if (n == leader) == (leader_first and len(left) == self.cluster.nodes)]
            n = (fitting or left)[0]
            self.replace(n, build)
            left.remove(n)
            self.assertEqual(self.levels(), {LAST_LEVEL})
            if len(left) == 1 and build == BUILD:
                self.assertRegex(self.run_upgrade().stderr, r"Member \d does not run this release yet")

    def levels(self):
        return {self.cluster.call(n, "cluster.status")["level"] for n in self.cluster.all()}

    def run_upgrade(self):
        return harness.run([BUILD / "tools/ctl/quorderctl", "-e", ",".join(self.cluster.addresses()),
                            "cluster", "upgrade"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)

    def test_no_request_fails(self):
        self.walkers = [harness.Walker(self.cluster, f"w{i}", 4, self.rng.random(), window=4)
                        for i in range(2)]
        self.readers = {n: Reader(self.cluster, n, self.walkers) for n in self.cluster.all()}
        threads = [*self.walkers, *self.readers.values()]
        for thread in threads:
            thread.start()
        try:
            self.check_load()
            self.update_all(BUILD, leader_first=True)
            self.update_all(LAST_BUILD, leader_first=False)
            self.update_all(BUILD, leader_first=False)
            eventually(lambda: self.run_upgrade().returncode == 0, what="an upgrade of the level")
            eventually(lambda: self.levels() == {LEVEL}, what="the level on all members")
            self.check_load()
        finally:
            for thread in threads:
                thread.ending.set()
        for thread in threads:
            thread.finish()
        for n in self.cluster.all():
            for walker in self.walkers:
                walker.check(self.cluster, n)
        self.cluster.digests()
        self.check_no_rollback()

    def check_no_rollback(self):
        self.cluster.stop()
        for n in self.cluster.all():
            done = harness.run([LAST_BUILD / "src/server/quorderd", "--data", self.cluster.data(n)],
                               capture_output=True, text=True, timeout=harness.HANG)
            self.assertEqual(done.returncode, 17, done.stderr)


pytestmark = updates.MARKS
