"""
Goal: members join and leave while the network is partitioned, nodes crash, and paused leaders
resume. No term has two leaders, no acknowledged write is lost, and there is a leader soon after the
last fault.
Method: run the nodes in separate network namespaces. Clients write and an operator changes members,
while random nodes are separated, killed or stopped, and new members join. Nodes that are separated
from the test also receive writes from their own side of the partition, because an old leader there
must not acknowledge writes that are lost later. At the end of each round all faults are repaired
and the nodes are compared. QO_ROUNDS sets the number of rounds.
"""

import collections
import math
import os
import random
import re
import signal
import threading
import time

import pytest

import harness
from harness import namespaces

pytestmark = pytest.mark.namespaces("net")

ROUNDS = int(os.environ.get("QO_ROUNDS", harness.scale(1, 2, 10)))
STORM_S = 6.0  # Duration of the faults in each round.
REPAIRED_S = 60.0  # Time limit for all members to follow one leader afterwards, on a busy host.
PATIENCE_S = 2.0  # Time limit for an answer of a node that may be separated.
FIRST, MEMBERS_MAX = 3, 5
NOT_JOINED, REMOVED = 11, 19  # Exit statuses of quorderd.
LEADING = re.compile(r"^(\S+) \w+ leading ", re.MULTILINE)
CHANGED = re.compile(r" member_change .* outcome=ok$", re.MULTILINE)
FOLLOWS = re.compile(r" leader node=\d+ leader=(\d+) term=(\d+)$", re.MULTILINE)


class ImpatientClient(harness.Client):
    """Connects to a random current member, with a short timeout because the member may be
    separated."""

    def __init__(self, cluster, rng):
        super().__init__(cluster.addresses(), rng)
        self.cluster = cluster

    def connect(self):
        if self.connection is None:
            place = self.rng.choice(self.cluster.addresses())
            self.connection = harness.Connection(place, PATIENCE_S)
        return self.connection


class ChangingCluster(namespaces.NamespaceCluster):
    """A cluster with changing members. A node is identified by the number of its namespace, not
    by its member id."""

    def client(self, rng=None):
        return ImpatientClient(self, rng)

    def start_nodes(self, numbers):
        """Starts nodes. A node that is not one of the initial members runs `quorderd join`, which
        also resumes an interrupted join."""
        for n in numbers:
            join = ("join", "--listen", self.address(n), "--from", ",".join(self.addresses()))
            self.start_host(n, *(join if n > FIRST else ()))

    def newest_leader(self):
        """Returns the node that became leader last, according to the logs. The other members may not
        have noticed its election yet."""
        return max((when, n) for n in self.processes for when in LEADING.findall(self.log_text(n)))[1]

    def leaders(self):
        """Returns the leaders of each term, as reported in the logs of all members."""
        named = collections.defaultdict(set)
        for n in self.processes:
            for leader, term in FOLLOWS.findall(self.log_text(n)):
                named[int(term)].add(int(leader))
        return named

    def changes(self):
        return sum(len(CHANGED.findall(self.log_text(n))) for n in self.processes)

    def log_text(self, n):
        return self.log(n).read_text(errors="replace")

    def update_members(self):
        """Marks removed nodes, which have exited. Restarts nodes that failed to join because
        there was no leader."""
        for n in self.all():
            status = self.processes[n].poll()
            if status == REMOVED:
                self.left.add(n)
            elif status == NOT_JOINED and n > FIRST:
                self.unplug(n)
                self.start_nodes([n])
            else:
                assert status in (None, -signal.SIGKILL), f"node {n} has ended with {status}"

    def is_rebuilding(self, n):
        """Returns whether node n is still fetching the state of another member, and will restart
        with that state. A node that is killed during a requested rebuild keeps its own state, and
        ends the rebuild with the log event `counts_again` instead of `reborn`."""
        text = self.log_text(n)
        return text.rfind(" rebuild ") > max(text.rfind(" reborn "), text.rfind(" counts_again "))

    def settled(self):
        """Returns whether all running nodes are members and follow the leader."""
        self.update_members()
        if any(self.is_rebuilding(n) for n in self.all()):
            return False
        try:
            members = self.call(self.newest_leader(), "cluster.status")["members"]
        except (harness.Gone, harness.Refused):
            return False
        follow = [m["address"] for m in members if m["role"] != "spare"]
        return set(self.addresses()) <= set(follow)


class Operator(threading.Thread):
    """Requests random changes of members and transfers of leadership one after the other.
    Repeats each request until it is done or rejected, as quorderctl does."""

    def __init__(self, cluster, rng):
        super().__init__(daemon=True)
        self.client = cluster.client(rng)
        self.rng = rng
        self.ending = threading.Event()
        self.fault = None

    def change(self):
        if self.rng.random() < 0.2:
            return self.client.call("leader.transfer", timeout_ms=1000)
        members = [m for m in self.client.call("cluster.status")["members"] if m["role"] != "spare"]
        if not members:  # The node that answered has no state yet, so it does not know any roles.
            return self.client.close()
        voters = [m["id"] for m in members if m["role"] == "voter"]
        chosen = self.rng.choice(members)["id"]
        actions = ["demote", "rebuild"] if chosen in voters and len(voters) > 2 else ["promote"]
        if len(members) > FIRST:
            actions.append("remove")
        return self.client.call("member.change", action=self.rng.choice(actions), id=chosen,
                                timeout_ms=1500)

    def run(self):
        while not self.ending.wait(self.rng.uniform(0.0, 0.3)):
            try:
                self.change()
            except harness.Refused:
                pass  # The cluster would lose its majority, or another change is in progress.
            except BaseException as fault:  # pylint: disable=broad-except
                self.fault = fault
                return

    def finish(self):
        self.ending.set()
        self.join()
        self.client.close()
        if self.fault:
            raise self.fault


class Changes(harness.Test):
    make_cluster = ChangingCluster
    exit_statuses = (REMOVED, NOT_JOINED)
    nodes = FIRST
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.inside = {}  # Receipts of writes inside partitions, by the id of the order.
        self.hurt = []  # Current faults: (end time, repair function, nodes).

    # -- Faults: each method returns the function that repairs the nodes ---------------------------

    def part(self, numbers):
        self.cluster.partition(numbers)
        self.write_inside(self.rng.choice(numbers))
        return self.cluster.end_partition

    def write_inside(self, n):
        """Writes inside the partition, where an old leader may still run. Acknowledged writes
        must survive."""
        name = f"{self.round}-inside-{len(self.hurt)}-{time.monotonic_ns()}"
        try:
            with self.cluster.connect_inside(n) as there:
                for i, msgid in enumerate(there.send_many([
                        ("order.create", {"id": f"{name}-{i}", "machine": "toggle",
                                          "timeout_ms": 300}) for i in range(20)])):
                    _, refusal, receipt = there.wait_any([msgid], PATIENCE_S)
                    if refusal is None:
                        self.inside[f"{name}-{i}"] = receipt
        except (harness.Gone, FileNotFoundError):  # The node was removed and has exited.
            pass

    def crash(self, numbers):
        for n in numbers:
            self.cluster.processes[n].kill()
        for n in numbers:
            self.cluster.kill(n)
        return self.cluster.start_nodes

    def suspend(self, numbers):
        """Stops processes with SIGSTOP. When a stopped leader continues, it still assumes that
        it leads."""
        self.signal(numbers, signal.SIGSTOP)
        return lambda halted: self.signal(halted, signal.SIGCONT)

    def signal(self, numbers, number):
        for n in numbers:
            self.cluster.processes[n].send_signal(number)

    def repair(self, until):
        for fault in [fault for fault in self.hurt if fault[0] <= until]:
            self.hurt.remove(fault)
            _, how, numbers = fault
            how(numbers)

    def healthy(self):
        hurt = {n for _, _, numbers in list(self.hurt) for n in numbers}
        return [n for n in self.cluster.all() if n not in hurt]

    def victims(self):
        """Returns random healthy nodes for the next fault. They usually include the leader, and are
        usually so few that the other nodes keep a majority."""
        well = self.healthy()
        hurt = len(self.cluster.all()) - len(well)
        most = max(0, (hurt + len(well) - 1) // 2 - hurt)
        if self.rng.random() < 0.15:
            most = len(well)
        chosen = set(self.rng.sample(well, self.rng.randint(min(most, 1), most)))
        leader = self.cluster.newest_leader()
        if chosen and leader in well and self.rng.random() < 0.6:
            chosen.pop()
            chosen.add(leader)
        return sorted(chosen)

    def storm(self):
        end = time.monotonic() + STORM_S
        while time.monotonic() < end:
            self.repair(time.monotonic())
            self.cluster.update_members()
            victims = self.victims()
            if victims:
                how = self.rng.choice((self.part, self.crash, self.suspend))(victims)
                self.hurt.append((time.monotonic() + self.rng.uniform(0.1, 2.0), how, victims))
            if len(self.cluster.all()) < MEMBERS_MAX and self.rng.random() < 0.3:
                self.cluster.nodes += 1
                self.cluster.start_nodes([self.cluster.nodes])
            harness.pause(self.rng.uniform(0.1, 1.4))  # Faults start at random times.
        self.repair(math.inf)

    # -- Checks ------------------------------------------------------------------------------------

    def holds_all(self, walkers, n):
        """Checks the events of node n. Returns false if the node does not answer, which can happen
        if the operator's last request has started a rebuild."""
        try:
            for walker in walkers:
                walker.check(self.cluster, n)
        except (harness.Gone, harness.Refused):
            return False
        return True

    def check(self, walkers):
        begin = time.monotonic()
        harness.eventually(self.cluster.settled, REPAIRED_S, "all members follow")
        self.cluster.leader(within=REPAIRED_S)
        took = time.monotonic() - begin
        harness.load(walkers, 100)
        for walker in walkers:
            walker.finish()
        self.cluster.digests()
        for n in self.cluster.all():
            harness.eventually(lambda n=n: self.holds_all(walkers, n),
                               what=f"all acknowledged events in node {n}")
        with self.cluster.client(self.rng) as client:
            for order, receipt in self.inside.items():
                self.assertEqual(client.call("order.get", id=order)["seq"], receipt["seq"])
        for term, leaders in self.cluster.leaders().items():
            self.assertEqual(len(leaders), 1, f"leaders of term {term}: {leaders}")
        return took

    def test_members_change_during_faults(self):
        for self.round in range(ROUNDS):
            walkers = [harness.Walker(self.cluster, f"{self.round}-{i}", 20, self.rng.random(), 8)
                       for i in range(3)]
            operator = Operator(self.cluster, random.Random(self.rng.random()))
            for thread in (*walkers, operator):
                thread.daemon = True
                thread.start()
            self.storm()
            operator.finish()
            took = self.check(walkers)
            print(f"round {self.round + 1}: {sum(w.acknowledged for w in walkers)} acknowledged, "
                  f"{len(self.inside)} of them in partitions; {len(self.cluster.leaders())} leaders and "
                  f"{self.cluster.changes()} member changes so far; one leader after {took:.1f} s",
                  flush=True)
