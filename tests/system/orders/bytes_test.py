"""
Goal: no input from a client stops a node, disturbs other connections, or makes the node's memory
grow.
Method: send random bytes and modified valid requests of every method, each on a new connection. The
node must answer with typed errors or close the connection. Further tests use idle connections,
incomplete requests and clients that do not read, and they reach every limit of the protocol exactly
and exceed it by one. During each test, a well-behaved client uses the same node and must see no
errors or delays.
"""

import collections
import contextlib
import selectors
import socket
import string
import struct
import threading
import time

import msgpack
import pytest

import harness
from harness import Gone, Refused, eventually, scale, toggle_event

STRINGS = scale(1000, 10000, 100000)
AT_ONCE = 32
# The node's memory may grow by this much during the test, because of memtables and the allocator. A leak
# would cause more growth.
GROWTH_MAX = 64 << 20
# Maximum duration of a request of the well-behaved client. On a busy host, it can take 10 s, and with
# AddressSanitizer more than 30 s. A request that had to wait behind all the other requests of the test would
# take minutes.
LATE_SECONDS = scale(60.0, 30.0, 30.0)
REFUSED_READS = 'quorder_requests_total{method="order.get_many",code="overloaded"}'

GOOD_REQUESTS = [
    ("hello", {"protocol": 1, "client": "test"}),
    ("ping", {}),
    ("order.create", {"id": "bytes-1", "machine": "parcel", "request_id": "r1", "actor": "a",
                      "attributes": {"owner": "o", "code": "c", "size": 3, "weight": 1.5,
                                     "fragile": True, "due": 1700000000000000, "kind": "SMALL",
                                     "extra": {"deep": [1, {"er": None}]}, "many": [1, 2.5, "x"]}}),
    ("order.transition", {"id": "bytes-1", "event": "mark", "expect_version": 1,
                          "expect_state": "NEW", "attributes": {"note": "n"}, "reason": "why",
                          "trace": "00-aa-bb-01", "timeout_ms": 1000}),
    ("order.get", {"id": "bytes-1", "consistency": "local", "min_seq": 1}),
    ("order.get_many", {"ids": ["bytes-1", "bytes-2"]}),
    ("order.history", {"id": "bytes-1", "from_version": 1, "limit": 10, "descending": True}),
    ("order.list", {"machine": "parcel", "state": "NEW", "limit": 5}),
    ("order.list", {"machine": "parcel", "attribute": "code", "value": "c"}),
    ("order.batch", {"atomic": True, "request_id": "b", "operations": [
        {"op": "create", "id": "bytes-3", "machine": "toggle"},
        {"op": "transition", "id": "bytes-1", "event": "mark"}]}),
    ("feed.read", {"from_seq": 1, "limit": 10, "wait_ms": 10, "shards": [1, 2],
                   "machines": ["parcel"], "states": ["NEW"]}),
    ("feed.subscribe", {"from_seq": 1, "credit": 10}),
    ("feed.credit", {"subscription": 1, "credit": 5}),
    ("feed.unsubscribe", {"subscription": 1}),
    ("machine.put", {"source": harness.TOGGLE}),
    ("machine.get", {"machine": "toggle"}),
    ("machine.list", {}),
    ("cluster.status", {}),
]


def mutated(rng, samples):
    """Returns random bytes or a modified valid request."""
    kind = rng.randrange(8)
    if kind == 0:
        return rng.randbytes(rng.randrange(1, 400))
    data = bytearray(rng.choice(samples))
    for _ in range(rng.choice((1, 1, 2, 5))):
        place = rng.randrange(len(data))
        if kind in (1, 2):
            data[place] ^= 1 << rng.randrange(8)
        elif kind == 3:
            data[place] = rng.choice(b"\xc1\xc0\xc7\xd9\xda\xdb\xdc\xdd\xde\xdf\xcb\xcf\xd3\xff\x90")
        elif kind == 4:
            data = data[:max(1, place)]
        elif kind == 5:
            data[place:place] = rng.randbytes(rng.randrange(1, 9))
        elif kind == 6:
            other = rng.choice(samples)
            data[place:] = other[rng.randrange(len(other)):] or b"\xc0"
        else:
            data += rng.choice(samples)
    return bytes(data)


class Bystander(threading.Thread):
    """A well-behaved client. Checks that each answer is correct, and measures the longest delay."""

    def __init__(self, cluster, n, order):
        super().__init__()
        self.connection = cluster.connect(n, LATE_SECONDS)
        self.order = order
        self.version = self.call("order.create", machine="toggle")["version"]
        self.ending = threading.Event()
        self.fault = None
        self.longest = 0.0

    def call(self, method, **params):
        """Sends a request. Repeats it after an election, a lost link to the leader, or `overloaded`."""
        params = harness.Client.with_request_ids(
            method, dict(params, id=self.order, timeout_ms=60000))
        msgid = self.connection.send(method, params)
        try:
            return harness.settled(self.connection, msgid, method, params)
        except Refused as refused:
            if refused.number != 400:
                raise
        with harness.Client([self.connection.address]) as client:
            return client.call(method, **params)

    def run(self):
        try:
            while not self.ending.is_set():
                before = time.monotonic()
                event = toggle_event(self.version + 1)
                receipt = self.call("order.transition", event=event)
                order = self.call("order.get")
                if not receipt["version"] == order["version"] == self.version + 1:
                    raise AssertionError(f"{receipt} {order} after version {self.version}")
                self.version += 1
                self.longest = max(self.longest, time.monotonic() - before)
                harness.pause(0.02)
        except Exception as fault:  # pylint: disable=broad-except
            self.fault = fault

    def finish(self):
        self.ending.set()
        self.join(LATE_SECONDS + 20)
        self.connection.close()
        if self.fault:
            raise self.fault
        return self.longest


@pytest.mark.slow
@pytest.mark.long
class Bytes(harness.Test):
    machines = (harness.TOGGLE, harness.PARCEL)
    flags = harness.CALM

    def setUp(self):
        self.cluster.caught_up()  # Entries of an earlier test must not delay this one.
        # The test uses a follower, so that forwarding is tested as well.
        self.n = self.cluster.others(self.cluster.leader())[0]
        self.pid = self.cluster.pid(self.n)
        self.bystander = Bystander(self.cluster, self.n, f"bystander-{self.id()}")
        self.bystander.start()
        self.addCleanup(self.bystander.ending.set)

    def tearDown(self):
        self.assertLess(self.bystander.finish(), LATE_SECONDS)
        for n in self.cluster.all():
            self.cluster.call(n, "ping")
        self.assertEqual(self.cluster.pid(self.n), self.pid)

    # -- Random input ----------------------------------------------------------------------------

    def check_answers(self, sent, data):
        unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
        unpacker.feed(data)
        for message in unpacker:
            if message[0] == 2:
                self.assertEqual(message[1], "feed.events", sent)
                continue
            self.assertEqual(len(message), 4, sent)
            self.assertEqual(message[0], 1, sent)
            if message[2] is not None:
                number, text, details = message[2]
                self.assertIn(number // 100, (1, 2, 3, 4), f"{message} to {sent!r}")
                self.assertIsInstance(text, str)
                self.assertIn("applied", details)
                self.counts["refused"] += 1
            else:
                self.counts["answered"] += 1

    def open_string(self, selector, data, address):
        connection = harness.one_of_many(address, 10)
        try:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # The node may have closed the connection after the first bytes.
        connection.setblocking(False)
        state = {"sent": data, "got": bytearray(), "until": time.monotonic() + LATE_SECONDS}
        selector.register(connection, selectors.EVENT_READ, state)

    def read_strings(self, selector):
        """Reads available answers. Checks and removes connections that the node has closed, or that have been
        open for too long."""
        for key, _ in selector.select(0.2):
            try:
                data = key.fileobj.recv(1 << 16)
            except BlockingIOError:
                continue
            except OSError:
                data = b""
            if data:
                key.data["got"] += data
                continue
            self.counts["closed"] += 1
            self.end_string(selector, key)
        now = time.monotonic()
        for key in [k for k in selector.get_map().values() if k.data["until"] < now]:
            self.counts["left open"] += 1
            self.end_string(selector, key)

    def end_string(self, selector, key):
        selector.unregister(key.fileobj)
        key.fileobj.close()
        self.check_answers(key.data["sent"], bytes(key.data["got"]))

    def test_strings(self):
        samples = [harness.Connection.encode(i, m, p) for i, (m, p) in enumerate(GOOD_REQUESTS)]
        address = ("127.0.0.1", self.cluster.base + self.n)
        self.counts = {"closed": 0, "left open": 0, "answered": 0, "refused": 0}
        selector = selectors.DefaultSelector()
        sent, before = 0, None
        while sent < STRINGS or selector.get_map():
            while sent < STRINGS and len(selector.get_map()) < AT_ONCE:
                self.open_string(selector, mutated(self.rng, samples), address)
                sent += 1
            self.read_strings(selector)
            if before is None and sent > STRINGS // 4:
                before = self.cluster.rss(self.n)
        growth = self.cluster.rss(self.n) - before
        print(f"{sent} strings: {self.counts}; memory grew by {growth >> 10} KiB", flush=True)
        self.assertGreater(self.counts["answered"], 0)
        self.assertGreater(self.counts["refused"], STRINGS // 10)
        self.assertLess(self.counts["left open"], STRINGS // 50 + 5)
        self.assertLess(growth, GROWTH_MAX)

    # -- Misbehaving connections -----------------------------------------------------------------

    def test_incomplete_requests_and_idle_connections(self):
        """Incomplete messages delay no other client. The node closes their connections 30 s after the last
        byte, or 60 s after the first one, and does not close idle connections. The unit test server/sessions
        checks these times without waiting."""
        idle = [self.cluster.connect(self.n) for _ in range(50)]
        half = [self.cluster.connect(self.n) for _ in range(scale(50, 200, 1000))]
        request = harness.Connection.encode(3, "order.get", {"id": "x" * 100})
        for place, connection in enumerate(half):
            if place % 4 == 0:  # Every fourth connection sends the first bytes of a link between members.
                connection.send_bytes(harness.LINK_OPENING[:1 + place % 14])
            else:
                connection.send_bytes(request[:1 + place % (len(request) - 1)])
        if harness.SCALE == "full":
            self.check_real_timeouts(half, request)
        for connection in idle:
            connection.call("ping")
        for connection in idle + half:
            connection.close()

    def check_real_timeouts(self, half, request):
        drip, begin, ended = self.cluster.connect(self.n), time.monotonic(), None
        while ended is None and time.monotonic() - begin < harness.HANG:
            place = int((time.monotonic() - begin) / 0.9)
            try:
                drip.send_bytes(request[place:place + 1] or b"x")
                drip.read_some(time.monotonic() + 0.9)
                ended = time.monotonic() - begin
            except Gone as gone:
                if "closed" in str(gone) or "Broken" in str(gone) or "reset" in str(gone):
                    ended = time.monotonic() - begin
        self.assertIsNotNone(ended, "a connection that sends byte by byte is never closed")
        self.assertGreater(ended, 55)
        for connection in half:
            answers, closed = connection.read_to_end()
            self.assertTrue(closed)
            self.assertEqual([(a[1], a[2][0]) for a in answers], [(0, 100)])

    def test_client_that_does_not_read(self):
        """Unread answers fill a bounded buffer. Then the node stops reading from the socket."""
        before = self.cluster.rss(self.n)
        deaf = []
        for _ in range(8):
            connection = self.cluster.connect(self.n)
            connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.socket.settimeout(1.0)
            request = connection.encode(1, "machine.get", {"machine": "parcel"})
            try:
                for _ in range(400):
                    connection.socket.sendall(request * 500)
            except OSError:
                pass
            deaf.append(connection)
        growth = self.cluster.rss(self.n) - before
        print(f"memory grew by {growth >> 20} MiB", flush=True)
        self.assertLess(growth, 160 << 20)
        for connection in deaf:
            connection.reset()

    def test_many_large_answers(self):
        """Each answer is as large as a message can be. Most requests are rejected, and all are
        answered."""
        call = self.cluster.at(self.n).call
        ids = [f"large-{i}" for i in range(64)]
        for order in ids:
            call("order.create", id=order, machine="toggle", attributes={"note": "n" * 16000})
        for n in (self.cluster.leader(), self.cluster.others(self.cluster.leader())[0]):
            for consistency in ("local", "linearizable"):
                deaf = self.cluster.connect(n)
                self.cluster.call(n, "order.get_many", ids=ids)
                before, refused = self.cluster.rss(n), self.cluster.metric(n, REFUSED_READS)
                sent = deaf.send_many(scale(512, 1024, 1024) * [("order.get_many", {
                    "ids": ids, "consistency": consistency, "timeout_ms": 60000})])
                eventually(lambda n=n, earlier=refused: self.cluster.metric(n, REFUSED_READS) > earlier,
                           what="a rejected request")
                grown = 0
                numbers = collections.Counter()
                for place, msgid in enumerate(sent):
                    if place % 16 == 0:
                        grown = max(grown, self.cluster.rss(n) - before)
                    try:
                        self.assertEqual(len(deaf.wait(msgid, 60)["orders"]), 64)
                        numbers[0] += 1
                    except Refused as refused:
                        numbers[refused.number] += 1
                deaf.close()
                print(f"{consistency}: {dict(numbers)}, grew by {grown >> 20} MiB", flush=True)
                self.assertLessEqual({0, 400}, set(numbers))
                # Some requests may time out, or there may be an election.
                self.assertLessEqual(set(numbers), {0, 300, 301, 303, 400})
                # Resident memory grows because of unsent answers and their copies, unused memory of the
                # allocator, and tables that the node allocated at its start but touches only now.
                # AddressSanitizer also keeps 256 MiB of freed memory, to detect its use.
                self.assertLess(grown, 256 + scale(256, 0, 0) << 20)

    def test_client_that_closes_its_side_gets_all_answers(self):
        """The node sends all answers, even if the client reads slowly or its last message was invalid."""
        ids = [f"slow-{i}" for i in range(60)]
        with self.cluster.connect(self.n) as connection:
            for order in ids:
                connection.call("order.create", id=order, machine="toggle",
                                attributes={"note": "n" * 16000})
        for last in (b"", b"\xc1"):
            slow = self.cluster.connect(self.n, 60)
            slow.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
            slow.send_bytes(b"".join(slow.encode(i, "order.get_many", {
                "ids": ids, "consistency": "local", "timeout_ms": 60000}) for i in range(1, 25)) + last)
            slow.socket.recv(1, socket.MSG_PEEK)  # Waits until the node has begun to answer.
            slow.socket.shutdown(socket.SHUT_WR)
            # This is longer than the node normally keeps a closing connection after its last answer.
            self.cluster.outlast(self.n, 2000)
            answers, closed = slow.read_to_end()
            self.assertTrue(closed)
            self.assertEqual([a[1] for a in answers], list(range(0 if last else 1, 25)))

    def test_resets_in_the_middle(self):
        for i in range(scale(100, 500, 2000)):
            connection = self.cluster.connect(self.n)
            connection.send_bytes(connection.encode(1, "order.create", {
                "id": f"reset-{i}", "machine": "toggle"}))
            connection.send_bytes(connection.encode(2, "feed.subscribe", {
                "from_seq": 1, "credit": 1000})[:20 + i % 20])
            connection.reset()

    def test_outstanding(self):
        """After 1,024 unanswered requests, the node stops reading from this connection only."""
        call = self.cluster.at(self.n).call
        seq = call("order.create", id="before", machine="toggle")["seq"]
        connection = self.cluster.connect(self.n)
        read = {"from_seq": seq, "wait_ms": 60000, "timeout_ms": 60000, "ids": ["awaited"]}
        reads = connection.send_many([("feed.read", read)] * 1024)
        ping = connection.send("ping", {})
        with self.assertRaises(Gone):
            connection.wait(ping, 1.5)
        self.cluster.call(self.n, "ping")
        call("order.create", id="awaited", machine="toggle")
        for msgid in [ping, *reads]:
            connection.wait(msgid, 60)
        connection.close()

    def fill_feed(self, order):
        """Creates more events than one feed.read examines."""
        operations = [{"op": "transition", "id": order, "event": toggle_event(version)}
                      for version in range(2, 1026)]
        with self.cluster.at(self.n) as client:
            client.call("order.create", id=order, machine="toggle")
            for _ in range(10):
                client.call("order.batch", atomic=True, operations=operations)
        self.cluster.caught_up()

    def read_local(self, order):
        with self.cluster.connect(self.n, LATE_SECONDS) as connection:
            connection.call("order.get", id=order, consistency="local",
                            timeout_ms=int(1000 * LATE_SECONDS))

    def test_expired_reads(self):
        """Ten thousand slow reads that have timed out do not delay later requests."""
        self.fill_feed("hasty")
        hasty = [self.cluster.connect(self.n, 60) for _ in range(10)]
        reads = [("feed.read", {"from_seq": 1, "machines": ["none"], "timeout_ms": 500})] * 1000
        sent = [connection.send_many(reads) for connection in hasty]
        for connection, msgids in zip(hasty, sent):
            while msgids:
                msgids.remove(connection.wait_any(msgids)[0])
            connection.close()
        self.read_local("hasty")

    @contextlib.contextmanager
    def slow_reads(self, n):
        """Keeps ten thousand slow reads waiting at node `n`. Yields a list that grows with each answered
        read."""
        ending = threading.Event()
        answered = []

        def ask(connection):
            reads = [("feed.read", {"from_seq": 1, "machines": ["none"], "timeout_ms": 60000})]
            connection.send_many(reads * 200)
            while not ending.is_set():
                try:
                    connection.read_some(time.monotonic() + 0.2)
                except Gone:
                    continue
                count = len(connection.answers)
                answered.extend(connection.answers)
                connection.answers.clear()
                connection.send_many(reads * count)
            connection.reset()

        asking = [threading.Thread(target=ask, args=[self.cluster.connect(n, 60)])
                  for _ in range(50)]
        for thread in asking:
            thread.start()
        try:
            yield answered
        finally:
            ending.set()
            for thread in asking:
                thread.join()

    def test_slow_reads_do_not_block_others(self):
        """Other clients can read while ten thousand slow reads are waiting."""
        self.fill_feed("slow-feed")
        with self.slow_reads(self.n) as answered:
            for _ in range(20):
                before = len(answered)
                self.read_local("slow-feed")
                # If the request waited for all slow reads, ten thousand of them would have been answered
                # meanwhile.
                self.assertLess(len(answered) - before, 5000)

    def test_slow_reads_do_not_block_forwarded_requests(self):
        """All requests that a follower forwards reach the leader on one connection. The leader
        must not treat them like the requests of a single busy client."""
        self.fill_feed("slow-leader")
        get = ("order.get", {"id": "slow-leader", "timeout_ms": int(1000 * LATE_SECONDS)})
        with self.slow_reads(self.cluster.leader()) as answered, \
                self.cluster.connect(self.n, LATE_SECONDS) as connection:
            for _ in range(5):
                before = len(answered)
                for msgid in connection.send_many([get] * 100):
                    harness.settled(connection, msgid, *get)
                # If the requests waited for all slow reads, ten thousand of those would have been answered
                # meanwhile. The limit is generous because the node serves its connections in turn: if a slow
                # build receives the hundred requests in many parts, it answers about 1,000 slow reads in
                # between.
                self.assertLess(len(answered) - before, 5000)

    def test_memory_of_feed_filters(self):
        """The memory for the filters of all connections together is limited."""
        names = [f"{i:064}" for i in range(4096)]
        filters = {"machines": names, "states": names}
        for method, params, count in (("feed.read", {"wait_ms": 60000}, 250),
                                      ("feed.subscribe", {"credit": 1}, 64)):
            connections, refused = [], 0
            while not refused and len(connections) < 5:
                connection = self.cluster.connect(self.n)
                connection.last_id = count
                connections.append(connection)
                request = connection.encode(0, method, dict(filters, **params))[3:]
                for msgid in range(count):
                    connection.send_bytes(b"\x94\x00\xcc" + bytes([msgid]) + request)
                connection.call("ping")
                errors = [answer[2] for answer in connection.answers.values() if answer[2]]
                self.assertEqual({error[0] for error in errors} - {400}, set())
                refused = len(errors)
            self.assertGreater(refused, 0, method)
            for connection in connections:
                connection.reset()

    # -- Limits ----------------------------------------------------------------------------------

    def over(self, field, bound, method, **params):
        with self.cluster.connect(self.n) as connection:
            details = self.refused(100, connection.call, method, **params)
            self.assertEqual((details["field"], details.get("limit")), (field, bound))
            connection.call("ping")

    def test_limits_of_strings(self):
        call = self.cluster.at(self.n).call
        call("order.create", id="i" * 128, machine="toggle", request_id="r" * 64, actor="a" * 256,
             reason="b" * 256, trace="t" * 256)
        for field, limit in (("id", 128), ("request_id", 64), ("actor", 256), ("reason", 256),
                             ("trace", 256), ("machine", 64)):
            params = dict({"id": "limits", "machine": "toggle"}, **{field: "x" * (limit + 1)})
            self.over(field, limit, "order.create", **params)
        self.refused(200, call, "order.create", id="limits", machine="m" * 64)
        self.refused(200, call, "order.get", id="limits")

    def test_limits_of_attributes(self):
        call = self.cluster.at(self.n).call
        room = 65535 - len(msgpack.packb({"note": ""})) - 2  # The header of the long string has 2 more bytes.
        call("order.create", id="at-limit", machine="toggle", attributes={"note": "n" * room})
        self.over("attributes", 65535, "order.create", id="over-limit", machine="toggle",
                  attributes={"note": "n" * (room + 1)})
        # The limit also applies to the order's attributes after the change.
        base = {"owner": "o", "code": "held"}
        call("order.create", id="held", machine="parcel", attributes=dict(base, note="n" * 33000))
        self.over("attributes", 65535, "order.transition", id="held", event="mark",
                  attributes={"extra": {"k": "e" * 33000}})
        with self.assertRaisesRegex(Refused, "would exceed"):
            self.cluster.at(self.n).call("order.transition", id="held", event="mark",
                                         attributes={"extra": {"k": "e" * 33000}})

        def nested(levels):
            value = 1
            for _ in range(levels):
                value = [value]
            return value

        call("order.create", id="nested", machine="parcel",
             attributes=dict(base, code="nested", many=nested(16)))
        with self.cluster.connect(self.n) as connection:
            for levels in (17, 100, 400):
                details = self.refused(100, connection.call, "order.create", id="too-nested",
                                       machine="parcel",
                                       attributes=dict(base, code="x", many=nested(levels)))
                self.assertEqual((details["field"], details.get("limit")), ("attributes.many", 16),
                                 levels)

    def test_limits_of_lists(self):
        call = self.cluster.at(self.n).call
        self.assertEqual(len(call("order.get_many", ids=["none"] * 256)["orders"]), 256)
        self.over("ids", 256, "order.get_many", ids=["none"] * 257)
        operations = [{"op": "create", "id": f"ops-{i}", "machine": "toggle"} for i in range(1025)]
        self.assertEqual(len(call("order.batch", atomic=False,
                                  operations=operations[:1024])["results"]), 1024)
        self.over("operations", 1024, "order.batch", atomic=False, operations=operations)
        for method, params in (("order.history", {"id": "ops-1"}),
                               ("order.list", {"machine": "toggle"}), ("feed.read", {})):
            call(method, limit=1000, **params)
            self.over("limit", 1000, method, limit=1001, **params)
        call("order.get", id="ops-1", timeout_ms=60000)
        self.over("timeout_ms", 60000, "order.get", id="ops-1", timeout_ms=60001)
        self.over("wait_ms", 60000, "feed.read", wait_ms=60001)

    @staticmethod
    def results(connection, batch):
        """Sends an encoded batch with the msgid 1, and repeats it after an election."""
        def answer():
            connection.send_bytes(batch)
            try:
                return connection.wait(1)["results"]
            except Refused as refused:
                if refused.number not in harness.UNSETTLED:
                    raise
                return None

        return eventually(answer, what="the results of a batch")

    def test_limit_of_an_entry(self):
        """Sends a valid message whose operations do not fit in one log entry."""
        letters = string.ascii_letters
        names = list(letters) + [a + b for a in "ab" for b in letters][:74]
        floats = b"".join(msgpack.packb(n) + b"\xca" + struct.pack(">f", 0.1) for n in names)

        def message(count):
            pack = msgpack.packb
            operations = b"".join(
                b"\x84" + pack("op") + pack("create") + pack("id") + pack(f"big-{i}")
                + pack("machine") + pack("m") + pack("attributes")
                + b"\xde" + struct.pack(">H", len(names)) + floats for i in range(count))
            return (b"\x94\x00\x01" + pack("order.batch") + b"\x91\x83" + pack("atomic")
                    + pack(False) + pack("trace") + pack("t" * 256) + pack("operations")
                    + b"\xdd" + struct.pack(">I", count) + operations)

        for n in (self.cluster.leader(), self.n):
            with self.cluster.connect(n, 60) as connection:
                self.assertLess(len(message(1024)), 1 << 20)
                connection.send_bytes(message(1024))
                details = self.refused(100, connection.wait, 1, 60)
                self.assertEqual(details["field"], "operations")
                self.assertGreater(details["limit"], 1 << 20)
                self.assertEqual(len(self.results(connection, message(10))), 10)

    def test_batches_are_separate_entries(self):
        """Large batches that arrive together do not share a log entry, so the events of each batch have their
        own time."""
        operations = [{"op": "transition", "id": "many", "event": toggle_event(version)}
                      for version in range(2, 1026)]
        with self.cluster.at(self.cluster.leader()) as client:
            client.call("order.create", id="many", machine="toggle")
            connection = client.connect()
            batches = [("order.batch", {"atomic": True, "operations": operations,
                                        "request_id": f"many-{i}", "timeout_ms": 60000})
                       for i in range(16)]
            times = set()
            for msgid, batch in zip(connection.send_many(batches), batches):
                results = harness.settled(connection, msgid, *batch)["results"]
                times.add(results[0]["receipt"]["at"])
                self.assertEqual(results[0]["receipt"]["at"], results[-1]["receipt"]["at"])
        self.assertEqual(len(times), len(batches))

    def test_queue_of_batches_is_limited(self):
        """When the queue is full, further batches are rejected immediately, so that other requests do
        not wait for too long."""
        operations = [{"op": "transition", "id": "pile", "event": toggle_event(version)}
                      for version in range(2, 1026)]
        with self.cluster.connect(self.cluster.leader(), 60) as connection:
            connection.call("order.create", id="pile", machine="toggle")
            batch = ("order.batch", {"atomic": True, "operations": operations, "timeout_ms": 60000})
            numbers = collections.Counter()
            for msgid in connection.send_many([batch] * 200):
                _, error, _ = connection.wait_any([msgid])
                numbers[error[0] if error else 0] += 1
        self.assertGreaterEqual(numbers[0], 64, numbers)
        self.assertGreater(numbers[400], 0)

    def test_limits_of_subscriptions(self):
        with self.cluster.connect(self.n) as connection:
            for _ in range(64):
                connection.call("feed.subscribe", credit=2**31)
            details = self.refused(100, connection.call, "feed.subscribe", credit=1)
            self.assertEqual(details["limit"], 64)
        self.over("credit", 2**31, "feed.subscribe", credit=2**31 + 1)

    def batch_of(self, size, prefix):
        """Returns an encoded request with a batch that is `size` bytes long, and its number of
        operations."""
        operations = [{"op": "create", "id": f"{prefix}-{i}", "machine": "toggle",
                       "attributes": {"note": "n" * 15000}} for i in range(size // 15100)]
        operations.append({"op": "create", "id": f"{prefix}-last", "machine": "toggle",
                           "attributes": {"note": "n" * 1000}})
        encode = harness.Connection.encode
        room = size - len(encode(1, "order.batch", {"atomic": False, "operations": operations}))
        first = operations[0]["attributes"]
        while room > 0:
            step = min(room, 1000)
            first["note"] += "n" * step
            room -= step
            first = operations[(operations.index(next(
                o for o in operations if o["attributes"] is first)) + 1)]["attributes"]
        data = encode(1, "order.batch", {"atomic": False, "operations": operations})
        self.assertEqual(len(data), size)
        return data, len(operations)

    def test_limit_of_a_message(self):
        with self.cluster.connect(self.n) as connection:
            data, count = self.batch_of(1 << 20, "exact")
            self.assertEqual(len(self.results(connection, data)), count)
        with self.cluster.connect(self.n) as connection:
            data, _ = self.batch_of((1 << 20) + 1, "over")
            try:
                connection.send_bytes(data)
            except Gone:
                pass
            answers, closed = connection.read_to_end()
            self.assertTrue(closed)
            self.assertEqual([a[2][0] for a in answers], [100])
            details = answers[0][2][2]
            self.assertEqual((details["field"], details["limit"]), ("message", 1 << 20))
        self.refused(200, self.cluster.at(self.n).call, "order.get", id="over-0")

    def definition(self, name, states=2, events=2, attributes=0, padding=0):
        lines = [f"machine: {name}", "version: 1", "initial: S0"]
        if attributes:
            lines += ["attributes:"] + [f"  a{i}: {{type: string}}" for i in range(attributes)]
        lines += ["states:"] + [f"  S{i}: {{}}" for i in range(states)]
        lines += ["events:"]
        for i in range(events):
            source = i % states
            lines.append(f"  e{i}: {{from: S{source}, to: S{(source + 1) % states}}}")
        text = "\n".join(lines) + "\n"
        if padding:
            text += "#" + "x" * (padding - len(text) - 2) + "\n"
        return text

    def test_limits_of_a_definition(self):
        call = self.cluster.at(self.n).call
        call("machine.put", source=self.definition("at-states", states=256, events=256))
        call("machine.put", source=self.definition("at-events", states=256, events=512))
        call("machine.put", source=self.definition("at-attributes", attributes=128).replace(
            "to: S1}", "to: S1, accepts: [" + ", ".join(f"a{i}" for i in range(128)) + "]}", 1))
        call("machine.put", source=self.definition("at-source", padding=256 * 1024))
        self.over("source", 256 * 1024, "machine.put",
                  source=self.definition("over", padding=256 * 1024 + 1))
        for source, line in ((self.definition("over", states=257, events=257), 5 + 256),
                             (self.definition("over", states=256, events=513), 6 + 256 + 512),
                             (self.definition("over", attributes=129), 5 + 128),
                             (self.definition("m" * 65), 1)):
            details = self.refused(209, call, "machine.put", source=source)
            self.assertEqual(details["line"], line, details)


@pytest.mark.long
class Definitions(harness.Test):
    flags = harness.CALM

    def test_limit_of_definitions(self):
        """A cluster accepts 4,096 versions of machines. It rejects one more, but accepts a
        repeated one."""
        leader = self.cluster.leader()
        with self.cluster.connect(leader, 60.0) as connection:
            sources = [harness.TOGGLE.replace("machine: toggle", f"machine: toggle-{i}")
                       for i in range(4097)]
            for begin in range(0, 4096, 256):
                ids = connection.send_many([("machine.put", {"source": source, "timeout_ms": 50000})
                                            for source in sources[begin:min(begin + 256, 4096)]])
                for msgid in ids:
                    self.assertTrue(connection.wait(msgid)["changed"])
            details = self.refused(209, connection.call, "machine.put", source=sources[4096])
            self.assertIn("why", details)
            self.assertFalse(connection.call("machine.put", source=sources[7])["changed"])
            self.refused(200, connection.call, "machine.get", machine="toggle-4096")
            connection.call("order.create", id="d", machine="toggle-4095")
            listed = connection.call("machine.list")
            self.assertCountEqual([one["machine"] for one in listed["machines"]],
                                  [f"toggle-{i}" for i in range(4096)])
