"""
Goal: every error that a client can cause has the right number, keys and value of `applied`. If a
request has several errors, the answer is the one that the protocol requires to be checked first.
Method: send tables of requests to a follower and to the leader, and compare the answers. This file does
not cover the errors 102, 103, 207 and 208, which need other features, the error 500, and some causes of
300 (see peers_test.py).
"""

import math
import selectors
import socket
import time

import msgpack

import pytest

import harness
from harness import Gone, Refused, scale

GOOD = {"owner": "o"}
CART = """
machine: cart
version: 1
initial: OPEN
attributes:
  goods:  {type: counts, max: 99}
  part:   {type: counts}
  prices: {type: amounts}
  seats:  {type: list}
  weight: {type: number}
  people: {type: integer}
  next:   {type: string}
resources: {seat: seats}
states: {OPEN: {holds: [seat]}, DONE: {final: true}}
events:
  edit:   {from: OPEN, accepts: [prices, seats, weight]}
  add:    {from: OPEN, requires: [part], set: {goods: goods + part}}
  remove: {from: OPEN, requires: [part], set: {goods: goods - part}}
  share:  {from: OPEN, requires: [people], set: {people: 6 / people}}
  copy:
    from: OPEN
    to: DONE
    requires: [part]
    then: [{create: cart, id: next, with: {goods: goods + part}}]
"""


class Errors(harness.Test):
    machines = (harness.TOGGLE, harness.PARCEL)
    flags = harness.CALM

    def setUp(self):
        leader = self.cluster.leader()
        self.nodes_asked = (leader, self.cluster.others(leader)[0])
        self.connection = self.cluster.connect(leader)
        self.addCleanup(self.connection.close)
        client = self.cluster.at(leader)
        self.addCleanup(client.close)
        self.call = client.call

    def parcel(self, order, **attributes):
        return self.call("order.create", id=order, machine="parcel",
                         attributes=dict(GOOD, code=order, **attributes))

    def test_bad_request_names_the_field(self):
        table = [
            ("order.create", {"machine": "toggle"}, "id", None),
            ("order.create", {"id": "x"}, "machine", None),
            ("order.create", {"id": "", "machine": "toggle"}, "id", None),
            ("order.create", {"id": "x" * 129, "machine": "toggle"}, "id", 128),
            ("order.create", {"id": 7, "machine": "toggle"}, "id", None),
            ("order.create", {"id": "a\nb", "machine": "toggle"}, "id", None),
            ("order.create", {"id": "x", "machine": "to ggle"}, "machine", None),
            ("order.create", {"id": "x", "machine": "m" * 65}, "machine", 64),
            ("order.create", {"id": "x", "machine": "toggle", "typo": 1}, "typo", None),
            ("order.create", {"id": "x", "machine": "toggle", "actor": "timer"}, "actor", None),
            ("order.create", {"id": "x", "machine": "toggle", "actor": "a" * 257}, "actor", 256),
            ("order.create", {"id": "x", "machine": "toggle", "reason": "a" * 257}, "reason", 256),
            ("order.create", {"id": "x", "machine": "toggle", "trace": "a" * 257}, "trace", 256),
            ("order.create", {"id": "x", "machine": "toggle", "request_id": "r" * 65},
             "request_id", 64),
            ("order.create", {"id": "x", "machine": "toggle", "request_id": ""},
             "request_id", None),
            ("order.create", {"id": "x", "machine": "toggle", "timeout_ms": 0}, "timeout_ms", None),
            ("order.create", {"id": "x", "machine": "toggle", "timeout_ms": 60001},
             "timeout_ms", 60000),
            ("order.create", {"id": "x", "machine": "toggle", "attributes": [1]},
             "attributes", None),
            ("order.create", {"id": "x", "machine": "toggle", "attributes": {"note": math.nan}},
             "attributes.note", None),
            ("order.create", {"id": "x", "machine": "toggle", "attributes": {"note": math.inf}},
             "attributes.note", None),
            ("order.transition", {"id": "x"}, "event", None),
            ("order.transition", {"id": "x", "event": "go", "expect_version": -1},
             "expect_version", None),
            ("order.transition", {"id": "x", "event": "go", "expect_version": 1.5},
             "expect_version", None),
            ("order.get", {"id": "x", "consistency": "strong"}, "consistency", None),
            ("order.get_many", {"ids": []}, "ids", None),
            ("order.get_many", {"ids": ["x"] * 257}, "ids", 256),
            ("order.get_many", {"ids": ["x", 1]}, "ids[1]", None),
            ("order.history", {"id": "x", "limit": 0}, "limit", None),
            ("order.history", {"id": "x", "limit": 1001}, "limit", 1000),
            ("order.list", {"state": "A"}, "machine", None),
            ("order.list", {"machine": "toggle", "cursor": "no such"}, "cursor", None),
            ("order.list", {"machine": "toggle", "cursor": "e0x1"}, "cursor", None),
            ("order.list", {"machine": "toggle", "cursor": "e" + "f" * 19}, "cursor", None),
            ("order.list", {"machine": "absent", "cursor": "no such"}, "cursor", None),
            ("order.list", {"machine": "parcel", "attribute": "code", "value": "x",
                            "cursor": "no such"}, "cursor", None),
            ("order.batch", {"atomic": True, "operations": []}, "operations", None),
            ("order.batch", {"operations": [{"op": "create", "id": "x", "machine": "toggle"}]},
             "atomic", None),
            ("order.batch", {"atomic": False, "request_id": "r", "operations": [
                {"op": "create", "id": "x", "machine": "toggle"}]}, "request_id", None),
            ("order.batch", {"atomic": False, "operations": [
                {"op": "create", "id": "x", "machine": "toggle"},
                {"op": "create", "id": "x" * 129, "machine": "toggle"}]}, "operations[1].id", 128),
            ("order.batch", {"atomic": False, "operations": [{"op": "erase", "id": "x"}]},
             "operations[0].op", None),
            ("order.batch", {"atomic": True, "request_id": "r", "operations": [
                {"op": "create", "id": "x", "machine": "toggle", "request_id": "s"}]},
             "operations[0].request_id", None),
            ("feed.read", {"wait_ms": 60001}, "wait_ms", 60000),
            ("feed.read", {"shards": "all"}, "shards", None),
            ("feed.subscribe", {"credit": 0}, "credit", None),
            ("feed.subscribe", {}, "credit", None),
            ("machine.put", {}, "source", None),
            ("machine.put", {"source": "x" * (256 * 1024 + 1)}, "source", 256 * 1024),
        ]
        for n in self.nodes_asked:
            with self.cluster.connect(n) as connection:
                for method, params, field, limit in table:
                    with self.subTest(method=method, field=field, node=n):
                        details = self.refused(100, connection.call, method, **params)
                        self.assertEqual(details["field"], field)
                        self.assertIs(details["applied"], False)
                        if limit is not None:
                            self.assertEqual(details["limit"], limit)

    def test_invalid_params_keep_the_connection(self):
        inside = {
            "duplicate key": b"\x82\xa2id\xa1a\xa2id\xa1b",
            "key is not a string": b"\x81\x01\xa1a",
            "extension type": b"\x81\xa2id\xd4\x05\x00",
            "bad UTF-8": b"\x81\xa2id\xa2\xc3\x28",
            "params are not a map": b"\x01",
        }
        for name, params in inside.items():
            with self.subTest(name):
                self.connection.send_bytes(b"\x94\x00\xcd\x03\xe8\xa9order.get\x91" + params)
                details = self.refused(100, self.connection.wait, 1000)
                self.assertIn("field", details)
        self.assertIn("clock", self.call("ping"))

    def test_invalid_message_closes_the_connection(self):
        ping = msgpack.packb([0, 5, "ping", []])
        table = {
            "invalid MessagePack": b"\xc1",
            "not an array": b"\x05",
            "arity": msgpack.packb([0, 7, "ping"]),
            "kind": msgpack.packb([9, 7, "ping", []]),
            "msgid": msgpack.packb([0, -1, "ping", []]),
            "msgid too large": msgpack.packb([0, 2**32, "ping", []]),
            "method is not a string": msgpack.packb([0, 7, 7, []]),
            "a response": msgpack.packb([1, 7, None, None]),
            "two params": msgpack.packb([0, 7, "ping", [{}, {}]])
        }
        for name, data in table.items():
            with self.subTest(name), self.cluster.connect(1) as connection:
                connection.send_bytes(ping + data)
                if name == "two params":  # After this error, the node keeps the connection open.
                    connection.socket.shutdown(socket.SHUT_WR)
                answers, closed = connection.read_to_end()
                self.assertTrue(closed, answers)
                numbers = [a[2][0] for a in answers if a[2] is not None]
                self.assertEqual(numbers, [100], answers)
                self.assertEqual(sum(a[2] is None for a in answers), 1, "ping is answered first")

    def test_unknown_notification_closes_the_connection(self):
        with self.cluster.connect(1) as connection:
            connection.notify("order.create", {"id": "notified", "machine": "toggle"})
            _, closed = connection.read_to_end()
            self.assertTrue(closed)
        self.refused(200, self.call, "order.get", id="notified")

    def test_msgid_is_used_twice(self):
        with self.cluster.connect(1) as connection:
            read = connection.encode(9, "feed.read", {"wait_ms": 3000})
            connection.send_bytes(read + read)
            self.refused(100, connection.wait, 9)

    def test_unknown_method(self):
        for n in self.nodes_asked:
            with self.cluster.connect(n) as connection:
                details = self.refused(101, connection.call, "order.erase", id="x")
                self.assertEqual(details["method"], "order.erase")
                connection.call("ping")

    def test_not_found(self):
        self.parcel("found")
        table = [
            ("order", "order.get", {"id": "absent"}),
            ("order", "order.get", {"id": "absent", "consistency": "local"}),
            ("order", "order.history", {"id": "absent"}),
            ("order", "order.transition", {"id": "absent", "event": "go"}),
            ("order", "order.get", {"id": "found", "as_of": 1}),
            ("machine", "order.create", {"id": "x", "machine": "absent"}),
            ("machine", "machine.get", {"machine": "absent"}),
            ("machine", "order.list", {"machine": "absent"}),
            ("version", "order.create", {"id": "x", "machine": "toggle", "machine_version": 9}),
            ("version", "machine.get", {"machine": "toggle", "version": 9}),
            ("subscription", "feed.credit", {"subscription": 77, "credit": 1}),
            ("subscription", "feed.unsubscribe", {"subscription": 77}),
        ]
        for n in self.nodes_asked:
            with self.cluster.connect(n) as connection:
                for what, method, params in table:
                    with self.subTest(method=method, what=what, node=n):
                        details = self.refused(200, connection.call, method, **params)
                        self.assertEqual(details["what"], what)

    def test_rejections_by_the_machine(self):
        first = self.parcel("one")
        details = self.refused(201, self.call, "order.create", id="one", machine="toggle")
        self.assertEqual((details["version"], details["state"]), (1, "NEW"))
        details = self.refused(202, self.call, "order.transition", id="one", event="leave")
        self.assertEqual((details["from"], details["event"]), ("NEW", "leave"))
        self.assertEqual(details["allowed"], ["lose", "mark", "ready"])
        details = self.refused(202, self.call, "order.transition", id="one", event="unknown")
        self.assertEqual(details["allowed"], ["lose", "mark", "ready"])
        for wrong in ({"expect_version": 5}, {"expect_state": "READY"}, {"expect_version": 0},
                      {"expect_version": 2**64 - 1}):
            details = self.refused(203, self.call, "order.transition", id="one", event="mark",
                                   **wrong)
            self.assertEqual((details["version"], details["state"]), (1, "NEW"))
        self.assertEqual(self.call("order.get", id="one")["seq"], first["seq"])

    def test_invalid_attribute(self):
        self.parcel("a")
        self.call("order.transition", id="a", event="ready", attributes={"size": 1})
        self.parcel("b")
        create = {"machine": "parcel", "id": "new"}
        table = [
            ("order.create", dict(create, attributes={"owner": "o"}), "code", "missing"),
            ("order.create", dict(create), "code", "missing"),
            ("order.create", dict(create, attributes=dict(GOOD, code="n", size="1")), "size",
             "type"),
            ("order.create", dict(create, attributes=dict(GOOD, code="n", size=1.5)), "size",
             "type"),
            ("order.create", dict(create, attributes=dict(GOOD, code="n", kind="HUGE")), "kind",
             "enum"),
            ("order.create", dict(create, attributes=dict(GOOD, code="n", color="red")), "color",
             "undeclared"),
            ("order.transition", {"id": "b", "event": "ready"}, "size", "missing"),
            ("order.transition", {"id": "b", "event": "ready", "attributes": {"size": None}},
             "size", "missing"),
            ("order.transition", {"id": "b", "event": "lose", "attributes": {"note": "n"}}, "note",
             "not_accepted"),
            ("order.transition", {"id": "b", "event": "mark", "attributes": {"owner": "o"}},
             "owner", "immutable"),
            ("order.transition", {"id": "a", "event": "mark", "attributes": {"size": None}},
             "size", "has"),
        ]
        for n in self.nodes_asked:
            with self.cluster.connect(n) as connection:
                for method, params, attribute, why in table:
                    with self.subTest(attribute=attribute, why=why, node=n):
                        details = self.refused(204, connection.call, method, **params)
                        self.assertEqual((details["attribute"], details["why"]), (attribute, why))

    def test_messages_name_the_exceeded_limit(self):
        call = self.connection.call
        call("machine.put", source=CART)
        full = {f"a-{n}": 1 for n in range(2048)}
        call("order.create", id="cart", machine="cart", attributes={"goods": full, "next": "cart-2"})
        too_many, too_large = "has too many names: at most 2048", "at most 9007199254740992"
        for event, attributes, why, message in (
                ("edit", {"prices": {**full, "b": 1}}, "type", f"The attribute `prices` {too_many}"),
                ("edit", {"prices": {"x" * 129: 1}}, "type", "use 1 to 128 bytes"),
                ("edit", {"prices": {"": 1}}, "type", "use 1 to 128 bytes"),
                ("edit", {"prices": {"a": 2**53 + 1}}, "type", too_large),
                ("edit", {"prices": {"a": -1}}, "type", "integers of 0 or more"),
                ("edit", {"weight": 2**53 + 1}, "type", "cannot hold exactly"),
                ("edit", {"seats": [*full][:257]}, "type", "`seats` has too many names: at most 256 are allowed."),
                ("add", {"part": {"b": 1}}, "max", f"A calculation with `goods` {too_many}"),
                ("remove", {"part": {"b": 1}}, "min", "has a count or an amount below 0"),
                ("share", {"people": 0}, "max", "divides by zero"),
                ("copy", {"part": {"b": 1}}, "max",
                 f"Order `cart-2`: A calculation with `goods` {too_many}")):
            with self.assertRaises(Refused) as caught:
                call("order.transition", id="cart", event=event, attributes=attributes)
            self.assertEqual(caught.exception.details["why"], why)
            self.assertIn(message, str(caught.exception))
        call("machine.put", source=harness.TOGGLE.replace("toggle", "scale").replace("string", "number"))
        for method, params, message in (
                ("order.amend", {"id": "cart", "reason": "r", "attributes": {"part": {**full, "b": 1}}},
                 too_many),
                ("order.create", {"id": "scale", "machine": "scale", "attributes": {"note": 2**53 + 1}},
                 "cannot hold exactly")):
            with self.assertRaisesRegex(Refused, message):
                call(method, **params)

    def test_not_unique(self):
        self.parcel("holder")
        details = self.refused(205, self.call, "order.create", id="other", machine="parcel",
                               attributes=dict(GOOD, code="holder"))
        self.assertEqual((details["attribute"], details["held_by"]), ("code", "holder"))
        # An order in a final state releases its unique value.
        self.call("order.transition", id="holder", event="lose")
        self.call("order.create", id="other", machine="parcel",
                  attributes=dict(GOOD, code="holder"))
        found = self.call("order.list", machine="parcel", attribute="code", value="holder")
        self.assertEqual([o["id"] for o in found["orders"]], ["other"])

    def test_unique_within_one_entry(self):
        """Two orders in the same batch have the same value. When the second one is checked, the store
        does not have the first one yet."""
        for atomic in (False, True):
            code = f"same-{atomic}"
            operations = [{"op": "create", "id": f"{code}-{i}", "machine": "parcel",
                           "attributes": dict(GOOD, code=code)} for i in range(2)]
            if atomic:
                details = self.refused(205, self.call, "order.batch", atomic=True,
                                       operations=operations)
                self.assertEqual(details["index"], 1)
                self.refused(200, self.call, "order.get", id=f"{code}-0")
            else:
                results = self.call("order.batch", atomic=False, operations=operations)["results"]
                self.assertIn("receipt", results[0])
                self.assertEqual(results[1]["error"][0], 205)
        # The value can also be released and used in one batch.
        self.parcel("free-1")
        results = self.call("order.batch", atomic=False, operations=[
            {"op": "transition", "id": "free-1", "event": "lose"},
            {"op": "create", "id": "free-2", "machine": "parcel",
             "attributes": dict(GOOD, code="free-1")}])["results"]
        self.assertEqual([list(r) for r in results], [["receipt"], ["receipt"]])

    def test_invalid_machine(self):
        details = self.refused(209, self.call, "machine.put", source="machine: x\nversion: 2\n")
        self.assertEqual(sorted(details), ["applied", "code", "column", "line", "why"])
        details = self.refused(209, self.call, "machine.put", source="")
        self.assertEqual((details["line"], details["column"]), (1, 1))
        details = self.refused(209, self.call, "machine.put",
                               source=harness.TOGGLE.replace("note", "nota"))
        self.assertEqual(details["line"], 3)
        again = self.call("machine.put", source=harness.TOGGLE + "# a comment\n")
        self.assertEqual((again["version"], again["changed"]), (1, False))

    def test_position_lost(self):
        epoch = self.call("cluster.status")["epoch"]
        details = self.refused(210, self.call, "feed.read", from_seq=1, epoch=epoch + 1)
        self.assertEqual(details["epoch"], epoch)
        self.assertIn("first_seq", details)
        self.assertIn("high_seq", details)
        self.refused(210, self.call, "feed.subscribe", from_seq=1, epoch=epoch + 1, credit=1)
        read = self.call("feed.read", from_seq=1, epoch=epoch, limit=1)
        self.assertEqual(read["epoch"], epoch)

    def test_order_of_checks(self):
        """Each request has two errors. The answer must report the error that the protocol checks
        first."""
        made = self.call("order.create", id="checks", machine="parcel", request_id="made",
                         attributes=dict(GOOD, code="checks"))
        self.parcel("taken")
        transition = {"id": "checks", "event": "ready"}
        table = [
            # The format is checked first.
            (100, "order.transition", {"id": "absent", "event": "go", "typo": 1}),
            (100, "order.create", {"id": "checks", "machine": "absent", "typo": 1}),
            (101, "order.erase", {"typo": 1}),
            # The existence of the order is checked before the request id, machine and event.
            (200, "order.transition", {"id": "absent", "event": "unknown", "expect_version": 9}),
            (201, "order.create", {"id": "checks", "machine": "absent"}),
            (206, "order.create", {"id": "checks", "machine": "absent", "request_id": "made"}),
            # The request id is checked before the event, version, state and attributes.
            (206, "order.transition", dict(transition, event="unknown", request_id="made")),
            (206, "order.transition", dict(transition, expect_version=9, request_id="made")),
            (206, "order.transition", dict(transition, event="leave", request_id="made")),
            # The existence of the machine and event is checked before the version.
            (202, "order.transition", dict(transition, event="unknown", expect_version=9)),
            (200, "order.create", {"id": "new", "machine": "absent", "attributes": {"x": 1}}),
            # The version is checked before the state.
            (203, "order.transition", dict(transition, event="leave", expect_version=9)),
            (203, "order.transition", dict(transition, event="leave", expect_state="GONE")),
            # The state is checked before the attributes.
            (202, "order.transition", dict(transition, event="leave", attributes={"x": 1})),
            # Attributes are checked before unique values.
            (204, "order.create", {"id": "new", "machine": "parcel",
                                   "attributes": dict(GOOD, code="taken", kind="HUGE")}),
            (205, "order.create", {"id": "new", "machine": "parcel",
                                   "attributes": dict(GOOD, code="taken")}),
        ]
        for number, method, params in table:
            with self.subTest(number=number, params=params):
                self.refused(number, self.call, method, **params)
        after = self.call("order.get", id="checks")
        self.assertEqual((after["version"], after["seq"]), (1, made["seq"]),
                         "a rejected request had an effect")

    def test_timeout_of_a_read(self):
        for consistency in ("local", "linearizable"):
            self.refused(303, self.connection.call, "order.get", id="checks", min_seq=2**40,
                         timeout_ms=200, consistency=consistency)


class Majority(harness.Test):
    """Answers while the majority is missing."""

    machines = (harness.TOGGLE,)

    def test_short_timeouts_reach_the_leader(self):
        """A follower without a connection to the leader opens one, even if all requests have
        short timeouts."""
        follower = self.cluster.others(self.cluster.leader())[0]
        self.cluster.restart(follower)
        harness.eventually(lambda: self.cluster.call(follower, "hello")["leader"],
                           what="a follower that knows the leader")
        call = self.cluster.connect(follower).call
        names = iter(range(1 << 30))

        def created():
            name = f"short-{next(names)}"
            try:
                return call("order.create", id=name, machine="toggle", timeout_ms=100)
            except Refused as refused:
                self.assertIn(refused.number, harness.TRY_AGAIN)
                return None

        harness.eventually(created, what="a write with a timeout of 100 ms")

    def test_unknown_outcome_and_timeout(self):
        done = any(self.write_without_a_majority(f"stuck-{attempt}") for attempt in range(20))
        self.assertTrue(done, "no leader received a write before it gave up")

    def write_without_a_majority(self, order):
        """Returns false if the leader gave up its leadership before it received the write, as on a slow
        computer."""
        with self.cluster.client(self.rng) as client:
            client.call("order.create", id=order, machine="toggle")
        self.cluster.caught_up()
        leader = self.cluster.leader()
        others = self.cluster.others(leader)
        connection = self.cluster.connect(leader)
        self.addCleanup(self.cluster.resume, others)
        # The requests must follow immediately: a leader without a majority soon gives up its leadership.
        self.cluster.suspend(others)
        write = connection.send("order.transition", {"id": order, "event": "go",
                                                     "request_id": "w", "timeout_ms": 700})
        read = connection.send("order.get", {"id": order, "timeout_ms": 700})
        with self.assertRaises(Refused) as refused:
            connection.wait(write)
        if refused.exception.number in (300, 301, 303):
            self.assertIs(refused.exception.details["applied"], False)
            self.cluster.resume(others)
            return False
        self.assertEqual(refused.exception.number, 302)
        self.assertIsNone(refused.exception.details["applied"])
        try:
            connection.wait(read)
            self.fail("a linearizable read without a majority was answered")
        except Refused as refused:
            self.assertIn(refused.number, (301, 303))
            self.assertIs(refused.details["applied"], False)
        local = connection.call("order.get", id=order, consistency="local")
        self.assertEqual(local["version"], 1)
        self.cluster.resume(others)
        client = self.cluster.client(self.rng)
        receipt = client.call("order.transition", id=order, event="go", request_id="w")
        self.assertEqual(receipt["version"], 2)
        client.close()
        return True

    def test_unavailable_without_a_leader(self):
        leader = self.cluster.leader()
        alone = self.cluster.others(leader)[0]
        call = self.cluster.connect(alone).call
        others = self.cluster.others(alone)
        self.cluster.kill_at_once(others)
        harness.eventually(lambda: call("hello")["leader"] is None, what="the loss of the leader")
        details = self.refused(301, call, "order.create", id="absent", machine="toggle")
        self.assertIs(details["applied"], False)
        self.refused(301, call, "order.get", id="absent")
        self.assertIn("clock", call("ping"))
        self.assertIsNone(call("cluster.status")["leader"])
        self.assertIn("events", call("feed.read", from_seq=1))
        for n in others:
            self.cluster.restart(n)
        self.cluster.leader()

    def test_leader_changes_during_forwarding(self):
        """A follower forwards a request to a suspended leader. When that node reads the request, another
        node already leads."""
        seen = set()
        for attempt in range(scale(3, 20, 20)):
            leader = self.cluster.leader()
            others = self.cluster.others(leader)
            connections = [self.cluster.connect(n, harness.HANG) for n in others]
            self.cluster.suspend([leader])
            sent = [(c, c.send("order.create", {"id": f"hop-{attempt}-{i}", "machine": "toggle",
                                                "timeout_ms": 9000}))
                    for i in range(50) for c in connections]
            self.cluster.leader(others)
            self.cluster.resume([leader])
            for connection, msgid in sent:
                try:
                    connection.wait(msgid)
                except Refused as refused:
                    seen.add(refused.number)
                    self.assertIn(refused.number, (300, 301, 302, 303))
                except Gone:
                    self.fail("a follower closed the connection of a client")
            for connection in connections:
                connection.close()
            if 300 in seen:
                break
        print(f"refusals seen: {sorted(seen)}", flush=True)
        self.assertTrue(seen, "no request met the change of leader")


@pytest.mark.long
class Overload(harness.Test):
    """With this long election timeout, a leader without a majority keeps leading long enough for its
    queues to fill."""

    machines = (harness.TOGGLE, harness.PARCEL)
    flags = ("--election-ms", "8000", "--memory-bytes", str(2 << 30))

    def try_write(self, connection, method, params):
        """Sends a write. Returns the arguments for harness.settled() if it was accepted, or None
        if the queue is full. The leader rejects a write immediately, that is, before it answers
        the ping that follows."""
        write, ping = connection.send_many([(method, params), ("ping", {})])
        first, error, _ = connection.wait_any([write, ping])
        if first == ping:
            return write, method, params
        if error[0] in harness.UNSETTLED:
            raise Refused(error)
        self.assertEqual((error[0], error[2]["reason"], error[2]["applied"]), (400, "queue", False))
        return None

    def fill(self, connection, operation):
        """Sends batches of 1 MB until one is rejected. Returns the accepted ones."""
        taken = []
        for i in range(100):
            operations = [operation(f"{i}-{k}") for k in range(64)]
            params = {"atomic": False, "operations": operations, "timeout_ms": 60000}
            one = self.try_write(connection, "order.batch", params)
            if one is None:
                return taken
            taken.append(one)
        raise AssertionError("no batch was rejected")

    def pile_up(self, connection, order):
        """Fills the queues of a leader without a majority with creations and with events for
        `order`."""
        note = "n" * 15000
        mark = {"id": order, "event": "mark"}
        small = ("order.create", {"id": f"{order}-small", "machine": "toggle"})
        created = self.fill(connection, lambda name: {
            "op": "create", "id": f"{order}-{name}", "machine": "parcel", "request_id": "made",
            "attributes": dict(GOOD, code=f"{order}-{name}", note=note)})
        self.assertIsNone(self.try_write(connection, *small))
        between = self.try_write(connection, "order.transition",
                                 dict(mark, request_id="between", timeout_ms=60000))
        self.assertIsNotNone(between, "a transition is accepted when creations are not")
        marked = self.fill(connection, lambda name: dict(
            mark, op="transition", request_id=name, attributes={"note": note}))
        self.assertIsNone(self.try_write(connection, "order.transition", mark))
        self.assertIsNone(self.try_write(connection, *small))
        self.assertIsNone(self.try_write(connection, "machine.put", {"source": harness.TOGGLE}))
        print(f"accepted batches: {len(created)} with creations, {len(marked)} others", flush=True)
        self.assertAlmostEqual(len(created) / len(created + marked), 0.7, delta=0.04)
        self.assertLess(len(created + marked), 60, "this budget has room for less than 64 MiB of writes")
        return between, created + marked

    def test_creations_are_rejected_first(self):
        """Creations can fill 70 % of the queue. Every accepted write is applied exactly once."""
        self.addCleanup(self.cluster.resume, self.cluster.all())
        for attempt in range(5):
            order = f"heavy-{attempt}"
            leader = self.cluster.leader()
            others = self.cluster.others(leader)
            with self.cluster.client(self.rng) as client:
                client.call("order.create", id=order, machine="parcel", request_id="made",
                            attributes=dict(GOOD, code=order))
            connection = self.cluster.connect(leader, 60.0)
            self.cluster.suspend(others)
            try:
                between, batches = self.pile_up(connection, order)
                break
            except Refused as refused:  # On a slow computer, the leader gave up its leadership meanwhile.
                print(f"again: {refused}", flush=True)
            finally:
                self.cluster.resume(others)
        else:
            self.fail("no leader led for long enough")
        harness.settled(connection, *between)
        want = [(order, "made"), (order, "between")]
        for batch in batches:
            results = harness.settled(connection, *batch)["results"]
            self.assertEqual({key for result in results for key in result}, {"receipt"})
            want += [(one["id"], one["request_id"]) for one in batch[2]["operations"]]
        connection.close()
        self.cluster.digests()
        for n in self.cluster.all():
            events = [(event["id"], event["request_id"])
                      for event in self.cluster.feed(n, machines=["parcel"])
                      if event["id"].startswith(order)]
            self.assertEqual(len(events), len(want), f"events on node {n}")
            self.assertEqual(set(events), set(want))

    def test_overloaded(self):
        """Without a majority, the queue of proposals and its memory are limited."""
        leader = self.cluster.leader()
        others = self.cluster.others(leader)
        self.cluster.at(leader).call("order.create", id="full", machine="toggle")
        self.addCleanup(self.cluster.resume, others)
        self.cluster.suspend(others)
        note = "n" * 15000
        numbers = []
        before = self.cluster.rss(leader)
        connections = [self.cluster.connect(leader, 30.0) for _ in range(8)]
        sent = []
        for i in range(8 * 1000):
            connection = connections[i % 8]
            sent.append((connection, connection.send("order.create", {
                "id": f"full-{i}", "machine": "toggle", "attributes": {"note": note},
                "timeout_ms": 3000})))
        for connection in connections:
            connection.call("ping")  # The node has read all requests.
        with self.cluster.connect(leader, 30.0) as light:
            _, error, _ = light.wait_any([light.send("order.create", {
                "id": "light", "machine": "toggle", "timeout_ms": 1})])
            self.assertNotEqual(error[0], 400, "a connection without waiting writes has room of its own")
        for connection, msgid in sent:
            try:
                connection.wait(msgid)
                numbers.append(0)
            except Refused as refused:
                numbers.append(refused.number)
                if refused.number == 400:
                    self.assertGreater(refused.details["retry_after_ms"], 0)
                    self.assertIs(refused.details["applied"], False)
        print({n: numbers.count(n) for n in set(numbers)}, flush=True)
        self.assertIn(400, numbers)
        self.assertLess(self.cluster.rss(leader) - before, 600 << 20)
        self.cluster.resume(others)
        client = self.cluster.client(self.rng)
        client.call("order.transition", id="full", event="go", request_id="after")
        client.close()


class Waits(harness.Test):
    """Reads that wait for future events leave room for other requests."""

    machines = (harness.TOGGLE,)
    flags = harness.CALM
    waiting_max = 1 << 14

    def read_until(self, crowd, count):
        """Reads until the connections have received `count` answers."""
        deadline = time.monotonic() + 60
        with selectors.DefaultSelector() as selector:
            for connection in crowd:
                selector.register(connection.socket, selectors.EVENT_READ, connection)
            while sum(len(connection.answers) for connection in crowd) < count:
                ready = selector.select(deadline - time.monotonic())
                self.assertTrue(ready, "no answer in time")
                for key, _ in ready:
                    key.data.read_some(deadline)

    def test_waiting_reads_are_limited(self):
        leader = self.cluster.leader()
        call = self.cluster.at(leader).call
        next_seq = call("order.create", id="w", machine="toggle")["seq"] + 1
        crowd = [self.cluster.connect(leader) for _ in range(33)]
        feed = ("feed.read", {"from_seq": next_seq, "wait_ms": 30000})
        get = ("order.get", {"id": "w", "min_seq": next_seq, "consistency": "local",
                             "timeout_ms": 60000})
        for connection in crowd:
            self.addCleanup(connection.close)
            connection.send_many(([feed] + [get] * 9) * 100)
        refused = 33 * 1000 - self.waiting_max
        self.read_until(crowd, refused)
        self.assertEqual(call("order.get", id="w")["version"], 1)
        call("order.transition", id="w", event="go", request_id="go")
        self.read_until(crowd, 33 * 1000)
        errors = [answer[2] for connection in crowd for answer in connection.answers.values()
                  if answer[2] is not None]
        self.assertEqual({error[0] for error in errors}, {400})
        self.assertGreaterEqual(len(errors), refused - 33 * 100,
                                "some feed.read may have waited for 30 s")
