"""
Goal: no request stops a node. A size or count at its limit is accepted or gets a typed error, one above is
rejected, and all accepted data survives a crash.
Method: take the methods, parameters and limits from the protocol's tables. Send each limit alone to a
follower, then as many together as the node accepts, in a random sequence. Every name in the cluster has its
maximum length. A new method fails the test until a request of it succeeds, and so does a new parameter type.
"""

import hashlib
import hmac
import itertools
import json
import re
import time

import msgpack

import harness
import programs
from harness import Refused
from harness.wire import UNSETTLED

NAME_MAX, ID_MAX, ATTRIBUTES_MAX, MESSAGE_MAX, SOURCE_MAX, NESTING_MAX = 64, 128, 65535, 1 << 20, 1 << 18, 16
MACHINE, STATE, EVENT, TEXT, KIND, NAME = (letter * NAME_MAX for letter in "msetkn")
RESOURCE = "r" * ID_MAX
DEFINITION = {
    "machine": MACHINE, "version": 1, "initial": STATE, "resources": {KIND: "goods", "seat": "seat"},
    "attributes": {TEXT: {"type": "string", "indexed": True}, "tree": {"type": "list"},
                   "person": {"type": "string", "personal": True, "indexed": True},
                   "goods": {"type": "counts"}, "seat": {"type": "string"}, "more": {"type": "counts"},
                   "friend": {"type": "string"}, "size": {"type": "integer", "indexed": True}},
    "states": {STATE: {}, "HELD": {"holds": [KIND, "seat"]}, "DONE": {"final": True}},
    "events": {EVENT: {"from": STATE, "to": STATE, "accepts": [TEXT, "tree", "seat"]},
               "hold": {"from": STATE, "to": "HELD", "accepts": ["seat"]},
               "append": {"from": STATE, "set": {"tree": f"tree + {TEXT}"}},
               "add": {"from": STATE, "accepts": ["more"], "set": {"goods": "goods + more", "more": "nil"}},
               "copy": {"from": STATE, "accepts": ["friend"],
                        "then": [{"order": "friend", "event": EVENT, "with": {TEXT: TEXT, "tree": "tree"}}]},
               "end": {"from": [STATE, "HELD"], "to": "DONE"}}}

# The test only checks that these stop no node. They would change the members, or need a test node.
NEVER_ACCEPTED = {"member.change", "member.join", "clock.advance", "test.fault"}
# These are not combined: two could delay a response, and the others would replace a new id or name.
ALONE = {"wait_ms", "min_seq", "id", "name"}
OF_REQUEST = {"trace", "timeout_ms", "dry_run", "as_owner", "explain", "migration"}  # Not of an operation.
# Valid values, which begin the lists and replace the generic names.
KNOWN = {"machine": MACHINE, "machines": MACHINE, "state": STATE, "states": STATE, "expect_state": STATE,
         "enters": STATE, "event": EVENT, "events": EVENT, "failed": EVENT, "attribute": TEXT, "by": TEXT,
         "include": TEXT, "kind": KIND, "name": NAME}
BY_PERSON = {"id": None, "machine": MACHINE, "match": {"person": "x"}}
# The other parameters that a parameter needs.
COMPANIONS = {("order.create", "created_at"): {"state": STATE},
              ("order.list", "value"): {"attribute": TEXT}, ("order.list", "prefix"): {"by": TEXT},
              ("order.list", "at_least"): {"by": "size"}, ("order.list", "below"): {"by": "size"},
              ("order.forget", "match"): BY_PERSON, ("order.forget", "spellings"): BY_PERSON,
              ("keep.status", "keep"): {"machine": MACHINE}}


def filler(number, size):
    """Returns a string that is valid as a name, an id, and the hash of a token."""
    return f"{number:0{size}x}"


def sized(build, limit):
    """Returns build(text) with an encoding of `limit` bytes, and with one more."""
    size = limit - len(msgpack.packb(build("x" * 1000))) + 1000
    return build("x" * size), build("x" * (size + 1))


def nested(depth):
    return [nested(depth - 1)] if depth else 1


def source(size, version=1):
    text = json.dumps(DEFINITION | {"version": version}) + "\n#"
    return text + "x" * (size - len(text))


def string_limits(param):
    if param["limits"] is None:  # Only the message limits it, which bytes_test.py exceeds.
        return [("x" * size, None) for size in (256, 65536, MESSAGE_MAX - 1024)]
    most = param["limits"][1]
    if param["name"] == "source":
        return [(source(most), source(most + 1))]
    start = {"url": "http://127.0.0.1:1/"}.get(param["name"], "")
    return [(start.ljust(most, "r"), start.ljust(most + 1, "r"))]


def list_limits(param, item, size):
    """`item(number, size)` returns an element."""
    items = [item(number, size) for number in range(param["limits"][1] + 1)]
    return [(items[:-1], items), (items[:1], [item(0, size + 1)])]


def strings_limits(param):
    if param["name"] == "sources":
        sources = [source(0, 2 + number) for number in range(param["limits"][1] + 1)]
        return [(sources[:-1], sources), ([source(SOURCE_MAX, 2)], [source(SOURCE_MAX + 1, 2)])]
    start = f"{KIND}/" if param["name"] == "resources" else ""
    return list_limits(param, lambda number, size: start + filler(number, size), ID_MAX)


def names_limits(param):
    words = (param["words"] or {"may": "read"}.get(param["name"], "")).split()
    known = KNOWN.get(param["name"])

    def item(number, size):
        if size == NAME_MAX and (words or (known and number == 0)):
            return words[number % len(words)] if words else known
        return filler(number, size)

    return list_limits(param, item, NAME_MAX)


def integers_limits(param):
    if param["name"] == "shards":
        return [(list(range(257)), None), ([2**64 - 1], None)]
    most, week_ms = param["limits"][1], 604800000
    if param["name"] == "retry_ms":
        return [([week_ms] * most, [week_ms] * (most + 1)), ([week_ms], [week_ms + 1])]
    return [(list(range(1, most + 1)), list(range(1, most + 2)))]


def attributes_limits(param):
    if param["name"] == "expect_capacity":
        return [sized(lambda text: {KIND: {text: 0}}, ATTRIBUTES_MAX),
                ({KIND: {filler(0, ID_MAX): 0}}, {KIND: {filler(0, ID_MAX + 1): 0}})]
    many = {filler(number, 4): 0 for number in range((ATTRIBUTES_MAX - 3) // 6)}
    return [sized(lambda text: {TEXT: text}, ATTRIBUTES_MAX),
            sized(lambda text: {"person": text}, ATTRIBUTES_MAX),
            ({TEXT: "x" * 65000}, {TEXT + "t": "x"}),
            (many, many | {"more": 0}),
            ({"tree": nested(NESTING_MAX)}, {"tree": nested(NESTING_MAX + 1)})]


def first_of_limits(_):
    seats = [filler(number, ID_MAX) for number in range(65)]
    return [({"seat": seats[:-1]}, {"seat": seats}), sized(lambda text: {"seat": [text]}, ATTRIBUTES_MAX)]


def headers_limits(param):
    headers = [(f"X-{number:02}", "x" * 252) for number in range(param["limits"][1] + 1)]
    return [(dict(headers[:-1]), dict(headers)), ({"X": "x" * 4095}, {"X": "x" * 4096}),
            ({"X" * 4096: ""}, {"X" * 4097: ""})]


# Each returns pairs of a value at a limit and one above it. None stands for a limit of the encoding.
LIMITS = {
    "string": string_limits,
    "name": lambda param: [] if param["words"] else [(KNOWN.get(param["name"], NAME), NAME + "n")],
    "integer": lambda param: [(most := (param["limits"] or [0, 2**63 - 1])[1], most + 1)],
    "unsigned integer": lambda _: [(2**32, None), (2**64 - 1, None)],
    "time": lambda _: [(2**63 - 1, None), (-2**63, None)],
    "boolean": lambda _: [],
    "value of an attribute": lambda _: [sized(lambda text: text, ATTRIBUTES_MAX)],
    "list of strings": strings_limits,
    "list of names": names_limits,
    "list of integers": integers_limits,
    "map of attributes": attributes_limits,
    "map of attributes without nil": attributes_limits,
    "map of one attribute to a list": first_of_limits,
    "map of strings": headers_limits,
}


class LimitsTest(harness.Test):
    flags = harness.CALM
    machines = (json.dumps(DEFINITION),)
    numbers = itertools.count(1 << 20)

    @classmethod
    def setUpClass(cls):
        """From here on, each connection has the token of a principal with all permissions."""
        super().setUpClass()
        cls.cluster.stop()
        secret, at, token = filler(1, 64), int(time.time()), filler(2, 64)
        cls.secret_file = cls.cluster.directory / "secret"
        cls.secret_file.touch(mode=0o600)
        cls.secret_file.write_text(secret)
        cls.start_nodes()
        proof = hmac.new(secret.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()
        harness.Connection.token = f"root.{at}.{proof}"
        with cls.cluster.client() as root:
            root.call("access.put", name="p" * NAME_MAX, may=["read", "write", "amend", "operate", "admin"],
                      tokens=[hashlib.sha256(token.encode()).hexdigest()])
        cls.cluster.caught_up()
        harness.Connection.token = token

    @classmethod
    def start_nodes(cls):
        cls.cluster.run("start", "--", "--secret-file", str(cls.secret_file), *cls.flags)

    def setUp(self):
        tables = programs.tables()
        self.methods = {method["name"]: method["params"] for method in tables["methods"]}
        self.errors = {error["number"] for error in tables["errors"]} - {500}
        self.node = self.cluster.connect(self.cluster.others(self.cluster.leader())[0], harness.HANG)
        self.addCleanup(self.node.close)
        self.call = self.enterContext(self.cluster.client()).call

    def send(self, method, params):
        """Returns the typed error, or None after a success."""
        def outcome():
            try:
                self.node.wait(self.node.send(method, params))
            except Refused as refused:
                self.assertIn(refused.number, self.errors, f"{method} {params!s:.500}: {refused}")
                return None if refused.number in UNSETTLED and "min_seq" not in params else [refused]
            return [None]

        return harness.eventually(outcome, what=f"a response to {method}")[0]

    def new_id(self):
        return filler(next(self.numbers), ID_MAX)

    def new_order(self, **attributes):
        return self.call("order.create", id=self.new_id(), machine=MACHINE, attributes=attributes)["id"]

    def new_consumer(self, events=1, **options):
        """Replaces the consumer NAME with one that has some events of one order. Returns the order."""
        self.send("consumer.remove", {"name": NAME})
        self.call("consumer.put", name=NAME, **options)
        order = self.new_order()
        if events > 1:
            self.call("order.batch", atomic=True,
                      operations=[{"op": "transition", "id": order, "event": EVENT}] * (events - 1))
        return order

    def take(self, **params):
        return harness.eventually(lambda: (taken := self.call("consumer.take", name=NAME, **params))["lease"]
                                  and taken, what="a lease")

    def read_everything(self):
        def pages(method, key, **params):
            page = self.call(method, **params)
            return page[key] + (pages(method, key, **params | {"cursor": page["cursor"]})
                                if page.get("cursor") else [])

        orders = pages("order.list", "orders", machine=MACHINE, limit=1000)
        consumers = [{key: consumer[key] for key in ("name", "machines", "match", "url", "headers", "dead")}
                     for consumer in pages("consumer.list", "consumers")]
        return [orders, consumers, pages("order.refusals", "refusals"), pages("access.list", "principals"),
                pages("resource.list", "resources", kind=KIND), self.call("machine.list")["machines"],
                self.call("audit.read", limit=1000)["records"], self.cluster.feed(1)]

    def assert_survives_a_crash(self):
        self.cluster.digests()
        before = self.read_everything()
        self.cluster.kill_at_once(self.cluster.all())
        self.start_nodes()
        self.cluster.digests()
        self.assertTrue(self.read_everything() == before, "the data has changed")  # Too large for a diff.


class Methods(LimitsTest):
    def prepare(self, method):
        """Returns parameters with which the method succeeds, after it has created what they refer to."""
        params = {param["name"]: KNOWN.get(param["name"], "x")
                  for param in self.methods[method] if param["required"]}
        match method.split("."):
            case "order", "create":
                params["id"] = self.new_id()
            case "order", "batch":
                params |= {"atomic": True, "operations": [self.operation("create")]}
            case "order", "transition" | "amend" | "forget":
                params["id"] = self.new_order(person="x")
            case "order", "get" | "history":
                params["id"] = self.order
            case "order", "get_many" | "migrate":
                params |= {"ids": [self.order]} | ({"machine_version": 1} if "machine" in params else {})
            case "machine", "put":
                params["source"] = source(0)
            case "resource", "put" | "history":
                params |= {"name": RESOURCE} | ({"capacity": 1} if "capacity" in params else {})
            case "resource", "get":
                params["names"] = [RESOURCE]
            case "feed", "read":
                params["from_seq"] = 1
            case "feed", "subscribe":
                params |= {"credit": 1, "ids": ["none"]}
            case "feed", _:
                subscribed = self.node.call("feed.subscribe", credit=1, ids=["none"])
                params = dict.fromkeys(params, 1) | {"subscription": subscribed["subscription"]}
            case "consumer", "put":
                params["name"] = self.new_id()[-NAME_MAX:]
            case "consumer", "renew" | "done":
                self.new_consumer()
                params["lease"] = self.take()["lease"]
            case "consumer", _:
                self.new_consumer()
                params |= {key: value for key, value in (("seqs", []), ("from_seq", 1)) if key in params}
            case "keep", "release":
                self.call("keep.hold", name=NAME)
            case "access", "remove":
                self.call("access.put", name=NAME)
            case "access", "set":
                params["enabled"] = False
            case "backup", "begin" | "end":
                params["backup"] = 1
            case "backup", "read":
                self.node.call("backup.begin", backup=1)
                params |= {"backup": 1, "file": 1, "offset": 0}
            case "wait", "cancel":
                params["request"] = 0
            case "member", "change":  # It never names a valid address, so the node contacts no host.
                params |= {"action": "promote", "id": 99}
            case "clock", "accept":
                params["time"] = 0
            case "test", "fault":
                params["next"] = "unavailable"
        return params

    def operation(self, kind):
        return {"op": kind} | self.prepare(f"order.{kind}")

    def list_of_maps_limits(self, param):
        most = param["limits"][1]
        if param["name"] == "failed":
            failed = [{"seq": seq, "error": "x" * 256, "retry_ms": 604800000} for seq in range(1, most + 2)]
            return [(failed[:-1], failed), (failed[:1], [{"seq": 1, "error": "x" * 257}])]
        operations = [{"op": "transition", "id": self.new_order(), "event": EVENT, "actor": "x" * 256,
                       "reason": "x" * 256}] * (most + 1)
        pairs = [(operations[:-1], operations)]
        for kind in "create", "transition", "amend":
            for inner in self.methods[f"order.{kind}"]:
                for values in [] if inner["name"] in OF_REQUEST else self.limits(inner):
                    pairs.append([value and [self.operation(kind) | {inner["name"]: value}]
                                  for value in values])
        return pairs

    def limits(self, param):
        return (LIMITS | {"list of maps": self.list_of_maps_limits})[param["type"]](param)

    def attempt(self, method, values):
        """Returns None after a success."""
        params = self.prepare(method) | values | ({"timeout_ms": 1} if "min_seq" in values else {})
        if len(msgpack.packb(params)) > MESSAGE_MAX - NAME_MAX:
            return "too large for a message"
        return self.send(method, params)

    def check_method(self, method):
        """Returns whether the method succeeds with its required parameters."""
        succeeded, accepted, together = self.attempt(method, {}) is None, [], {}
        for param in self.methods[method]:
            name, companions = param["name"], COMPANIONS.get((method, param["name"]), {})
            for at, above in self.limits(param):
                if self.attempt(method, companions | {name: at}) is None and name not in ALONE:
                    accepted.append(companions | {name: at})
                if above is not None:
                    error = self.attempt(method, companions | {name: above})
                    self.assertIn(getattr(error, "code", error), ("bad_request", "unknown_method"),
                                  f"{method} with {name}={above!s:.200}")
        self.rng.shuffle(accepted)
        for values in accepted:
            if values.keys() - together.keys() and self.attempt(method, values | together) is None:
                together = values | together
        return succeeded

    def test_each_limit_alone_and_together(self):
        self.order = self.new_order(**sized(lambda text: {TEXT: text}, ATTRIBUTES_MAX)[0])
        failing = set()
        for method in self.methods:
            self.setUp()  # A new connection, without subscriptions.
            if not self.check_method(method):
                failing.add(method)
        self.assertEqual(failing, NEVER_ACCEPTED)
        self.assert_survives_a_crash()


class Growth(LimitsTest):
    def transition(self, order, event, attributes, dry_run=False):
        return self.send("order.transition",
                         {"id": order, "event": event, "attributes": attributes, "dry_run": dry_run})

    def repeat_until_refused(self, order, event, attributes):
        for count in range(100):
            if error := self.transition(order, event, attributes()):
                self.assertGreater(count, 1, error)
                return
        self.fail(f"`{event}` has no limit")

    def test_values_that_grow_through_requests(self):
        order = self.new_order(**{TEXT: "x" * 4000})
        self.repeat_until_refused(order, "append", dict)
        self.repeat_until_refused(self.new_order(), "add",
                                  lambda: {"more": {self.new_id(): 2**53 for _ in range(50)}})
        self.repeat_until_refused(self.new_order(), "add", lambda: {"more": {"mug": 2**51}})
        # An attribute becomes the id of an effect's order, or the name of a resource.
        for size, dry_run in itertools.product((ID_MAX, ID_MAX + 1, 256, 60000), (True, False)):
            for event, name in ("copy", "friend"), ("hold", "seat"):
                error = self.transition(self.new_order(), event, {name: "x" * size}, dry_run)
                self.assertTrue(error or size == ID_MAX, f"{event} has accepted {size} bytes")
        self.assertTrue(self.transition(order, "copy", {"friend": self.new_order(person="x" * 60000)}))

        self.new_consumer(events=1000, skip_dead=True, retry_ms=[], max_failures=10000, include=["*"])
        taken = self.take(limit=1000, actor="x" * 256, request_id="x" * 64)
        seqs = [event["seq"] for event in taken["events"]]
        self.assertEqual(len(seqs), 1000)
        self.call("consumer.retry", name=NAME, seqs=seqs, again=True)
        self.call("consumer.done", name=NAME, lease=taken["lease"],
                  failed=[{"seq": seq, "error": "x" * 256, "final": True} for seq in seqs])
        self.assert_survives_a_crash()


class Definitions(harness.Test):
    nodes = 1
    SOURCES = ("tests/compat/every-rule.yaml", "tests/compat/every-sum.yaml",
               "tests/compat/level9/loan@2.yaml", "cluster/examples/demos/meals/meal.yaml")

    def test_each_word_beyond_8_and_16_bits(self):
        """Pads all occurrences of a word, so that names still match, and numbers keep their value."""
        with self.cluster.at(1) as client:
            for path in self.SOURCES:
                text = re.sub(r"(?m)(^| )#.*", "", (harness.ROOT / path).read_text())
                words = sorted(set(re.findall(r"\w+", text)))
                for word, size in itertools.product(words, (NAME_MAX, 256, 65536)):
                    padded = word.rjust(size, "0") if word[0].isdigit() else word.ljust(size, "x")
                    changed = re.sub(rf"\b{word}\b", padded, text, count=0 if size < 65536 else 3)
                    try:
                        client.call("machine.put", source=changed)
                    except Refused as refused:
                        self.assertIn(refused.code, ("invalid_machine", "needs_consent"), word)
            before = client.call("machine.list")["machines"]
            self.cluster.restart(1)
            self.assertEqual(client.call("machine.list")["machines"], before)
