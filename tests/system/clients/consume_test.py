"""
Goal: workers that call consume() need no code of their own to survive failures. Each event is handled at
least once, the events of each order are handled in order, and operations are executed exactly once.
Method: run the workers of a consumer on a real cluster, and kill a worker and the leader. Each worker is a
player: a small program that makes calls with a client library for the test (src/client/scenarios.md).
"""

import collections
import os

import pytest

import harness
from system.clients import players
from system.clients.scenarios_test import Player

COUNTER = """
machine: counter
version: 1
initial: OPEN
states:
  OPEN: {}
  ENDED: {final: true}
events:
  count: {from: OPEN}
  end: {from: OPEN, to: ENDED}
"""
ORDERS = harness.scale(10, 20, 100)
STEPS = 20  # The number of events of each order.
IDLE_MS = 10_000  # After this time without events, a worker ends.
LEASE_MS = 6_000  # Long enough that a lease is renewed in time on a busy host.


class Consume:
    machines = (harness.TOGGLE, COUNTER)
    flags = harness.CALM
    has_operations = True

    def start(self, name, **options):
        """Starts a worker. Returns its player, the queue for the player's answer, and the file in which the
        worker notes the events that it has handled."""
        player = Player(self.player_line, self.cluster.addresses(), 5000, 30000)
        file = self.cluster.directory / f"{name}-{player.process.pid}"
        file.touch()
        return player, player.start(dict(options, do="consume", name=name, file=str(file))), file

    def put(self, name, **params):
        with self.cluster.client(self.rng) as client:
            client.call("consumer.put", name=name, machines=["toggle"], **params)

    def call(self, method, **params):
        with self.cluster.client(self.rng) as client:
            return client.call(method, **params)

    @staticmethod
    def read(file):
        """Returns `seq`, `id`, `version` and `attempt` of the handled events."""
        lines = [line.split() for line in file.read_text().splitlines()]
        return [(int(seq), order, int(version), int(attempt)) for seq, order, version, attempt in lines]

    def test_a_failed_event_is_repeated_before_later_ones_of_its_order(self):
        self.put("failing", retry_ms=[1, 1])
        first = self.call("order.create", id="failing", machine="toggle")["seq"]
        self.call("order.transition", id="failing", event="go")
        other = self.call("order.create", id="passing", machine="toggle")["seq"]
        player, answer, file = self.start("failing", wait_ms=IDLE_MS, fail="create")
        answer = player.answer(answer)
        self.assertEqual(answer["outcome"], "ok", answer)
        events = self.read(file)
        self.assertEqual(answer["seqs"], [event[0] for event in events])
        self.assertEqual([event[2:] for event in events if event[1] == "failing"], [(1, 1), (1, 2), (2, 1)])
        self.assertEqual([event[2:] for event in events if event[1] == "passing"], [(1, 1), (1, 2)])
        self.assertLess(first, other)
        answer = player.answer(player.start({"do": "consume", "name": "missing", "wait_ms": 0,
                                             "file": str(file)}))
        self.assertEqual((answer["outcome"], answer["code"]), ("refused", "not_found"))
        player.close()

    def test_a_refused_operation_fails_the_event(self):
        self.put("refusing", retry_ms=[])
        [seq, _] = [self.call("order.create", id=one, machine="toggle")["seq"] for one in ("r-1", "r-2")]
        player, answer, _ = self.start("refusing", wait_ms=0, operate="nowhere")
        self.assertEqual(player.answer(answer)["outcome"], "ok")
        player.close()
        parked = self.call("consumer.parked", name="refusing")["parked"]
        self.assertEqual([one["id"] for one in parked], ["r-1", "r-2"])
        self.assertEqual(parked[0]["seq"], seq)
        self.assertIn("nowhere", parked[0]["error"])

    def test_a_lease_is_renewed_while_a_handler_runs(self):
        self.put("slow", lease_ms=LEASE_MS)
        self.call("order.create", id="slow", machine="toggle")
        gate = self.cluster.directory / "gate"
        os.mkfifo(gate)  # Reading it blocks until the test has written to it.
        player, answer, file = self.start("slow", wait_ms=0, wait_for=str(gate))

        def lease():
            leases = self.call("consumer.list", name="slow")["consumers"][0]["leases"]
            return leases and leases[0]

        first = harness.eventually(lease, what="a lease")
        other, nothing, empty = self.start("slow", wait_ms=IDLE_MS)
        harness.eventually(lambda: lease()["until"] > first["until"] + LEASE_MS * 1000, what="renewals")
        self.assertEqual(lease()["lease"], first["lease"])
        self.assertEqual(other.answer(nothing)["seqs"], [])
        gate.write_text("")
        self.assertEqual(len(player.answer(answer)["seqs"]), 1)
        self.assertEqual((len(self.read(file)), self.read(empty)), (1, []))
        player.close()
        other.close()

    def test_events_are_not_lost_when_a_worker_and_the_leader_are_killed(self):
        self.put("killed", lease_ms=1000, retry_ms=[1] * 20)
        self.call("order.create", id="total", machine="counter")
        options = {"operate": "total"} if self.has_operations else {}
        workers = [self.start("killed", wait_ms=60_000, **options) for _ in range(3)]
        sent = []
        for step in range(STEPS):
            if step == STEPS // 4:
                killed = harness.eventually(
                    lambda: next((player for player, _, file in workers if self.read(file)), None),
                    what="the first events of a worker")
                killed.process.kill()
                killed.process.wait()
            if step == STEPS // 2:
                leader = self.cluster.leader()
                self.cluster.kill(leader)
                self.cluster.leader(self.cluster.others(leader))
                self.cluster.restart(leader)
            for i in range(ORDERS):
                event = {"event": "go" if step % 2 else "back"} if step else {"machine": "toggle"}
                method = "order.transition" if step else "order.create"
                sent.append(self.call(method, id=f"killed-{i}", **event)["seq"])
        harness.eventually(self.is_done, what="the end of the events")
        files = [self.read(file) for *_, file in workers]
        handled = collections.Counter(event[0] for events in files for event in events)
        self.assertEqual(set(handled), set(sent))
        for events in files:
            latest, seen = {}, set()
            for seq, order, version, _ in events:
                if seq not in seen:  # After its lease has expired, a worker can get an event again.
                    self.assertGreater(version, latest.get(order, 0), f"{order} went back")
                    latest[order] = version
                    seen.add(seq)
        if self.has_operations:
            self.assertEqual(self.call("order.get", id="total")["version"], 1 + len(sent))
        for player, *_ in workers:
            player.process.kill()
            player.process.wait()
        print(f"{len(sent)} events, {sum(handled.values())} deliveries", flush=True)

    def is_done(self):
        [found] = self.call("consumer.list", name="killed")["consumers"]
        return found["lag"] == found["parked"] == found["dead"] == 0


class C(Consume, players.C):
    has_operations = False  # The handlers of this client cannot return operations.
    test_a_refused_operation_fails_the_event = None


class Python(Consume, players.Python):
    pass


class Node(Consume, players.Node):
    pass


class Go(Consume, players.GoWithRaceDetector):
    pass


@pytest.mark.step("java")
class Java(Consume, players.Java):
    pass
