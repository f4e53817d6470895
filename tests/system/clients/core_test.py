"""
Goal: the core of the Python client reports true outcomes and ends each call in time, whatever the nodes
answer, and even if requests are lost or executed late.
Method: the core runs in simulated time with a model of a cluster that does everything PROTOCOL.md allows: it
refuses, redirects, answers that the outcome is unknown, loses connections, and executes a request from a lost
connection at any time before its timeout. Thousands of calls with hundreds of seeds take a few seconds. The
test must detect a core that treats every refusal as final.
"""

import heapq
import itertools
import os
import random
import time
import unittest

import msgpack

from quorder import core, errors, judge
from quorder.wire import Request

ADDRESSES = ["a:1", "b:1", "c:1"]
SEEDS = {"short": 50, "default": 200, "full": 2000}[os.environ.get("QO_SCALE", "default")]
CALLS, ORDERS = 60, 3
EVENTS = {"go": ("A", "B"), "back": ("B", "A")}


class Link(core.Link):
    """A connection to one node of the model."""

    def __init__(self, world, node):
        self.world, self.node = world, node
        self.is_full = True
        self.is_open = True
        self.unpacker = msgpack.Unpacker()
        self.pending = {}  # Requests that the node has not decided, or may not have received.
        world.after(world.chance.uniform(0, 0.01), self.open)

    def open(self):
        if self.is_open and self.world.chance.random() < 0.1:
            self.lose("refused")
        elif self.is_open:
            self.is_full = False
            self.world.core.connected(self.node)

    def write(self, data):
        assert not self.is_full
        self.unpacker.feed(data)
        for _, msgid, method, (params,) in self.unpacker:
            self.pending[msgid] = method, params
            self.world.after(self.world.chance.expovariate(100), lambda one=msgid: self.take(one))

    def take(self, msgid):
        """Lets the node decide a request, unless the connection has ended."""
        if self.is_open and msgid in self.pending:
            method, params = self.pending.pop(msgid)
            error, result = self.world.answer(self, method, params)
            self.world.after(self.world.chance.expovariate(200), lambda: self.say(msgid, error, result))

    def say(self, msgid, error, result):
        if self.is_open:
            self.world.core.received(self.node, msgpack.packb([1, msgid, error, result]))

    def abort(self):
        """Closes the connection. The node may still execute pending requests until their timeouts."""
        self.is_open = False
        for _, params in self.pending.values():
            self.world.maybe_later(params)
        self.pending.clear()

    def lose(self, why):
        if self.is_open:
            self.world.core.lose(self.node, errors.Unreachable(why))


class World:
    """Simulated time, a cluster, and its client."""

    def __init__(self, seed):
        self.chance = random.Random(seed)
        random.seed(seed)  # The core uses this generator.
        self.now = 0.0
        self.queue, self.order = [], itertools.count()
        self.leader = self.chance.choice(ADDRESSES)
        self.states = ["A"] * ORDERS
        self.done = set()  # Request ids that had an effect.
        self.reported = {}  # The receipt or the error that the core has reported for each request id.
        self.core = core.Core(ADDRESSES, lambda node: Link(self, node), "test", 2.0)
        self.turn_at = 0.0

    def after(self, wait, what):
        heapq.heappush(self.queue, (self.now + wait, next(self.order), what))

    def run(self, until):
        while self.queue or self.turn_at < until:
            at = min(self.turn_at, self.queue[0][0] if self.queue else until)
            if at >= until:
                break
            self.now = self.core.now = at
            if self.queue and self.queue[0][0] <= at:
                heapq.heappop(self.queue)[2]()
            self.turn_at = self.core.turn()

    # -- The cluster -------------------------------------------------------------------------------

    def execute(self, params):
        """Decides a command like a cluster. Returns an error or a receipt."""
        request_id, event, place = params["request_id"], params["event"], int(params["id"])
        if request_id in self.done:
            return None, {"replayed": True}
        source, target = EVENTS[event]
        if self.states[place] != source:
            return [202, "No.", {"code": "invalid_transition", "applied": False}], None
        self.states[place] = target
        self.done.add(request_id)
        return None, {"replayed": False}

    def maybe_later(self, params):
        for one in params.get("operations", ()):
            if self.chance.random() < 0.7:
                self.after(self.chance.uniform(0, params["timeout_ms"] / 1000),
                           lambda one=one: self.execute(one))

    def answer(self, link, method, params):
        if method == "hello":
            return None, {"protocol": 1, "cluster_id": "c", "epoch": 1,
                          "leader": self.leader if self.chance.random() < 0.9 else None}
        error = self.trouble(link, params)
        if error:
            return error, None
        results = []
        for one in params["operations"]:
            error = self.trouble(link, dict(params, operations=[one])) if self.chance.random() < 0.3 else None
            receipt = None
            if not error:
                error, receipt = self.execute(one)
            results.append({"error": error} if error else {"receipt": receipt})
        return None, {"results": results}

    def trouble(self, link, params):
        """Sometimes returns a random error that does not depend on the order's state. Otherwise returns
        None."""
        luck = self.chance.random()
        if luck < 0.05:
            self.maybe_later(params)
            return [302, "Outcome unknown.", {"code": "unknown_outcome", "applied": None}]
        if luck < 0.06:
            self.maybe_later(params)
            return [599, "An error that this client does not know.", {"code": "new", "applied": None}]
        if luck < 0.08:
            return [301, "No leader.", {"code": "unavailable", "applied": False}]
        if luck < 0.10:
            return [400, "Full.", {"code": "overloaded", "applied": False, "retry_after_ms": 50}]
        if link.node.address != self.leader and luck < 0.5:
            return [300, "Not me.", {"code": "not_leader", "applied": False, "leader": self.leader}]
        return None

    # -- Calls and faults ---------------------------------------------------------------------------

    def call(self, number):
        deadline = self.now + self.chance.choice((0.2, 2.0, 20.0))
        operations = [{"id": str(self.chance.randrange(ORDERS)), "event": self.chance.choice(list(EVENTS)),
                       "request_id": f"r-{number}-{i}"} for i in range(self.chance.choice((1, 1, 3)))]
        ids = [one["request_id"] for one in operations]

        def done(results, error):
            assert ids[0] not in self.reported, "it ended twice"
            assert self.now <= deadline + 2 * core.TICK, "it ended late"
            outcomes = results or getattr(error, "results", None) or [error] * len(ids)
            self.reported.update(zip(ids, outcomes))

        self.core.begin(core.Call(Request("order.batch", {"atomic": False, "operations": operations}),
                                  to=core.LEADER, done=done, copy_timeout=1.0, deadline=deadline,
                                  is_write=True, request_ids=ids,
                                  scoped_ids=[(one["id"], one["request_id"]) for one in operations]))

    def disturb(self):
        """Ends a connection, changes the leader, or changes the state of an order as another client would."""
        luck = self.chance.random()
        node = self.chance.choice(self.core.nodes)
        if luck < 0.4 and node.link:
            node.link.lose("reset")
        elif luck < 0.5:
            self.leader = self.chance.choice(ADDRESSES)
        else:
            place = self.chance.randrange(ORDERS)
            self.states[place] = "B" if self.states[place] == "A" else "A"

    def play(self):
        for number in range(CALLS):
            self.after(self.chance.uniform(0, 10), lambda one=number: self.call(one))
        for _ in range(200):
            self.after(self.chance.uniform(0, 12), self.disturb)
        self.run(until=60.0)
        assert {int(one.split("-")[1]) for one in self.reported} == set(range(CALLS)), "a call never ended"
        for request_id, outcome in self.reported.items():
            if not isinstance(outcome, Exception):
                assert request_id in self.done, f"{request_id} was reported as done, and was not"
            elif not isinstance(outcome, errors.UnknownOutcome):
                assert request_id not in self.done, f"{request_id} was done; reported: {outcome!r}"


class Core(unittest.TestCase):
    """Runs the core with the model."""

    def test_reported_outcomes_are_true(self):
        begin = int(os.environ.get("QO_SEED", time.time_ns() % 2**40))
        kinds = {}
        for seed in range(begin, begin + SEEDS):
            with self.subTest(QO_SEED=seed):
                world = World(seed)
                world.play()
                for outcome in world.reported.values():
                    kinds[type(outcome).__name__] = kinds.get(type(outcome).__name__, 0) + 1
        print(kinds, flush=True)
        self.assertLess({"Receipt", "InvalidTransition", "UnknownOutcome"}, set(kinds))

    def test_detects_a_core_that_treats_every_refusal_as_final(self):
        right = judge.judge
        self.addCleanup(setattr, judge, "judge", right)
        judge.judge = lambda error, live, unrecognised: right(error, False)
        with self.assertRaisesRegex(AssertionError, "was done; reported: InvalidTransition"):
            for seed in range(SEEDS):
                World(seed).play()

    def put_capacity(self, loses_first_answer):
        """Sends resource.put with `expect_capacity`. Returns the error, and how often the core has sent the
        request."""
        world, ends, copies = World(1), [], []

        def answer(link, method, _):
            if method == "hello":
                return None, {"protocol": 1, "cluster_id": "c", "epoch": 1, "leader": world.leader}
            copies.append(link)
            if loses_first_answer and len(copies) == 1:
                link.lose("reset")
            return [203, "The capacity is 2, not as expected.", {"code": "version_conflict", "applied": False,
                                                                 "capacity": 2}], None

        world.answer = answer
        params = {"kind": "seat", "name": "left", "capacity": 2, "expect_capacity": 1}
        world.core.begin(core.Call(Request("resource.put", params), to=core.LEADER, copy_timeout=5.0,
                                   done=lambda *end: ends.append(end), deadline=30.0, is_write=True))
        world.run(until=40.0)
        [(_, error)] = ends
        return error, len(copies)

    def test_refusal_after_a_lost_answer_is_unknown_without_a_request_id(self):
        """The request whose answer was lost may have set the capacity. Then its repeat is refused, although
        the capacity was set as requested."""
        error, copies = self.put_capacity(loses_first_answer=True)
        self.assertEqual((type(error), copies), (errors.UnknownOutcome, 2))
        self.assertIsInstance(error.__cause__, errors.VersionConflict)
        error, copies = self.put_capacity(loses_first_answer=False)
        self.assertEqual((type(error), copies), (errors.VersionConflict, 1))

    def send_without_rights(self, details, loses_first_answer):
        """Sends a write with a request id, which is refused with `details`. Returns the error."""
        world, ends, copies = World(1), [], []

        def answer(link, method, _):
            if method == "hello":
                return None, {"protocol": 1, "cluster_id": "c", "epoch": 1, "leader": world.leader}
            copies.append(link)
            if loses_first_answer and len(copies) == 1:
                link.lose("reset")
            return [103 if "needs" in details else 102, "No.", {**details, "applied": False}], None

        world.answer = answer
        world.core.begin(core.Call(Request("order.transition", {}), to=core.LEADER, copy_timeout=5.0,
                                   done=lambda *end: ends.append(end), deadline=30.0, is_write=True,
                                   request_ids=["r"]))
        world.run(until=40.0)
        return ends[0][1]

    def test_lost_rights_after_a_lost_answer_leave_the_outcome_unknown(self):
        """Nodes check rights before the request id, so the first copy may have been executed."""
        for details in ({"code": "unauthorized"}, {"code": "forbidden", "needs": "write"}):
            self.assertIsInstance(self.send_without_rights(details, True), errors.UnknownOutcome)
            self.assertIsInstance(self.send_without_rights(details, False), errors.Refused)

    def test_waiting_for_a_leader_is_logged_once(self):
        world, ends = World(1), []
        leader, world.leader = world.leader, None
        world.answer = lambda link, method, _: (
            (None, {"protocol": 1, "cluster_id": "c", "epoch": 1, "leader": world.leader})
            if method == "hello" else
            (None, {}) if link.node.address == world.leader else
            ([301, "No leader.", {"code": "unavailable", "applied": False}], None))
        world.core.begin(core.Call(Request("resource.put", {}), to=core.LEADER, copy_timeout=5.0,
                                   done=lambda *end: ends.append(end), deadline=30.0, is_write=True))
        with self.assertLogs("quorder", "INFO") as logs:
            world.run(until=core.LEADERLESS)
            self.assertEqual(logs.output, [], "an election may take this time")
            world.run(until=20.0)
            world.leader = leader
            world.run(until=40.0)
        self.assertEqual(logs.output, [
            "WARNING:quorder:No node knows a leader; calls that need one wait until their deadline.",
            f"INFO:quorder:{leader} leads."])
        self.assertEqual(ends, [({}, None)])

    def test_unknown_errors_are_judged_by_their_range(self):
        for number, applied, family, doubtful in ((299, False, errors.Refused, False),
                                                  (399, False, errors.Failed, False),
                                                  (399, None, errors.Failed, True),
                                                  (599, False, errors.Internal, False),
                                                  (599, None, errors.Internal, True)):
            error = errors.error_of([number, "New.", {"code": "new", "applied": applied}])
            self.assertEqual((type(error), error.number, judge.is_doubtful(error)),
                             (family, number, doubtful))

    def test_nodes_wait_no_longer_than_the_call_lasts(self):
        """If a node waited longer, it could assign an order to a caller that has already given up."""
        world, ends, copies = World(1), [], []

        def answer(_, method, params):
            if method != "hello":
                copies.append((world.now, params))
                return None, {"orders": []}
            return None, {"protocol": 1, "cluster_id": "c", "epoch": 1, "leader": world.leader}

        class Deaf(Link):
            def take(self, msgid):
                method, params = self.pending.get(msgid, ("hello", None))
                if method == "hello" or copies:
                    super().take(msgid)
                else:
                    copies.append((world.now, params))
                    world.after(25, lambda: self.lose("reset"))

        world.answer = answer
        world.core.connect = lambda node: Deaf(world, node)
        world.core.begin(core.Call(Request("order.take", {"machine": "m", "wait_ms": 30000}),
                                   to=core.LEADER, done=lambda *end: ends.append(end), copy_timeout=5.0,
                                   deadline=35.0, wait=30.0, is_write=True))
        world.run(until=60.0)
        self.assertEqual(ends, [({"orders": []}, None)])
        self.assertEqual(copies[0][1]["wait_ms"], 30000)
        for at, params in copies:
            self.assertLessEqual(at + (params["wait_ms"] + params["timeout_ms"]) / 1000, 35.1)
