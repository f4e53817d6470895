"""
Goal: order.list with `by` returns exactly the orders in its range, in the right sequence.
Method: compares random searches on three members with a brute-force model, while orders change between
the pages. The rounds add erasures, retention, restarts, a new index, a renamed attribute and a changed type.
The class ManyOrders has more orders than one request reads.
"""

import hashlib
import itertools
import re

import msgpack

import harness
from harness import eventually, scale

MACHINE = """
machine: bill
version: {version}
keep: {keep}
initial: A
attributes:
  number: {{type: integer, indexed: true}}
  {due}:  {{type: timestamp, indexed: true}}
  late:   {{type: integer, indexed: {is_late_indexed}}}
  mixed:  {{type: {mixed}, indexed: true}}
  text:   {{type: string, indexed: true}}
  phone:  {{type: string, indexed: loose, personal: true}}
  words:  {{type: list, indexed: true}}
  group:  {{type: enum, values: [X, Y], indexed: true}}
  code:   {{type: string, unique: true}}
states: {{A: {{}}, B: {{}}, Z: {{final: true}}}}
events:
  edit: {{from: [A, B], accepts: [number, {due}, late, mixed, text, phone, words, group]}}
  flip: [{{from: A, to: B}}, {{from: B, to: A}}]
  end: {{from: [A, B], to: Z}}
{migrate}
"""
LOWEST, HIGHEST = -2**63, 2**63 - 1
# The numbers around each change of MessagePack's encoding.
EDGES = [edge + step for edge in (0, -32, -2**7, 2**7, 2**8, -2**15, 2**16, -2**31, 2**32)
         for step in (-1, 0, 1)] + [LOWEST, LOWEST + 1, HIGHEST - 1, HIGHEST]
LENGTHS = (0, 1, 2, 3, 3, 4, 4, 5, 6, 31, 32, 33, 61, 62, 63, 64, 300)
LETTERS = {"text": "abbé", "phone": "aAb -1", "words": "ab"}
DAY = 86_400_000_000
ROUNDS = scale(1, 4, 40)  # After each disturbance.


def definition(version, keep="400d"):
    """Version 2 indexes `late`, renames `due`, and changes the type of `mixed`."""
    is_first = version == 1
    return MACHINE.format(version=version, keep=keep, due="due" if is_first else "due_at",
                          is_late_indexed=str(not is_first).lower(),
                          mixed="string" if is_first else "integer",
                          migrate="migrate: {attributes: {due: due_at}, drop: [mixed]}" * (version == 2))


def loosen(text):
    return re.sub("[ /()-]", "", text).lower()


def rank_of_text(text):
    encoded = msgpack.packb(text)
    return (1, hashlib.sha256(encoded).digest()) if len(encoded) > 64 else (0, len(encoded), encoded)


def passes_filters(order, values, query):
    return (order["state"] in query.get("states", "ABZ")
            and order["entered_at"] > query.get("entered_after", 0)
            and all(values.get(name) == value and (name != "code" or not order["final"])
                    for name, value in query.get("match", {}).items()))


def place_of(order, query):
    """Returns the order's sort key, or None if the search must omit it."""
    values = {name.removesuffix("_at"): value for name, value in order["attributes"].items()}
    value = values.get(query["by"].removesuffix("_at"))
    if value is None or not passes_filters(order, values, query):
        return None
    if "prefix" in query:
        fold = loosen if query["by"] == "phone" else str
        texts = map(fold, value if isinstance(value, list) else [value])
        value = min((rank_of_text(text) for text in texts if text.startswith(fold(query["prefix"]))),
                    default=None)
    elif isinstance(value, str) or not query.get("at_least", LOWEST) <= value < query.get("below", 2**63):
        value = None
    return None if value is None else (value, order["created_at"], order["id"])


class Model(harness.Test):
    nodes = 3
    machines = (definition(1),)

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))
        self.orders, self.version, self.found = {}, 1, 0

    def value(self, name, version):
        rng = self.rng
        if name in ("due", "due_at"):
            return 1_800_000_000_000_000 + rng.randrange(40) * DAY
        if name == "group":
            return rng.choice("XXXXY")
        if name == "words":
            return [self.text(name) for _ in range(rng.randrange(5))]
        if name in LETTERS or (name, version) == ("mixed", 1):
            return self.text(name)
        return rng.choice([rng.choice(EDGES), rng.choice((-1, 1)) * rng.getrandbits(rng.randint(1, 62))])

    def text(self, name):
        return "".join(self.rng.choices(LETTERS.get(name, "12"), k=self.rng.choice(LENGTHS)))

    def values(self, version, count):
        names = ["number", "due" if version == 1 else "due_at", "late", "mixed", "group", *LETTERS]
        return {name: self.value(name, version) for name in self.rng.sample(names, count)}

    def operation(self, name):
        order, choice = self.orders.get(name), self.rng.random()
        if order is None:
            return {"op": "create", "id": name, "machine": "bill",
                    "attributes": {**self.values(self.version, 7), "code": name[:8]}}
        event = "edit" if choice < 0.7 else "flip" if choice < 0.9 else "end"
        values = self.values(order["machine_version"], 2 * (event == "edit"))
        return {"op": "transition", "id": name, "event": event,
                "attributes": {key: value if choice < 0.6 else None for key, value in values.items()}}

    def reload(self, names):
        for name, order in zip(names, self.client.call("order.get_many", ids=names)["orders"], strict=True):
            if order is None:
                self.orders.pop(name, None)
            else:
                self.orders[name] = order

    def change(self, count):
        """Returns the ids of the changed orders. The ids of removed orders are used again."""
        names = [f"b-{n}".ljust(128 if n % 10 == 0 else 0, ".") for n in self.rng.sample(range(256), count)]
        self.client.call("order.batch", atomic=False, operations=[self.operation(name) for name in names])
        self.reload(names)
        return set(names)

    def write_index_rows(self):
        """The store delays index rows by up to 4,096 events."""
        names = [name for name, order in self.orders.items() if not order["final"]][:100]
        for _ in range(4096 // (10 * len(names)) + 1):
            self.client.call("order.batch", atomic=False, operations=10 * [
                {"op": "transition", "id": name, "event": "flip"} for name in names])
        self.reload(names)

    def query(self):
        rng, some = self.rng, self.rng.choice(list(self.orders.values()))
        newer = ["late", "mixed", "due_at"] if self.version > 1 else []
        by = rng.choice(["number", "number", "due", *LETTERS, *newer])
        query = {"machine": "bill", "by": by, "descending": rng.random() < 0.5}
        if by in LETTERS:
            text = some["attributes"].get(by) or ["a"]
            prefix = (text if isinstance(text, str) else text[0])[:rng.choice((1, 1, 2, 3, 31, 32, 62, 63))]
            query["prefix"] = prefix if loosen(prefix) else "a"
        else:
            query |= {bound: self.value(by, 2) for bound in ("at_least", "below") if rng.random() < 0.5}
        filters = [("states", rng.sample("ABZ", rng.randint(1, 2)), 0.5),
                   ("entered_after", some["entered_at"], 0.1), ("match", {"group": rng.choice("XY")}, 0.3),
                   ("match", {"code": some["id"][:8]}, 0.05)]
        return query | {name: value for name, value, chance in filters if rng.random() < chance}

    def expected(self, query):
        places = filter(None, (place_of(order, query) for order in self.orders.values()))
        return [name for *_, name in sorted(places, reverse=query["descending"])]

    def check_search(self, query, has_changes):
        expected, places, changed, cursor = self.expected(query), [], set(), None
        limit = max(self.rng.choice((1, 3, 40, 1000)), len(expected) // 10)
        while True:
            node = self.rng.randint(1, 3)
            page = self.cluster.call(node, "order.list", limit=limit, cursor=cursor, **query)
            self.assertTrue(page["complete"])
            self.assertEqual(page["orders"], [self.orders[order["id"]] for order in page["orders"]])
            places += [place_of(order, query) for order in page["orders"]]
            if (cursor := page["cursor"]) is None:
                break
            self.assertEqual(len(page["orders"]), limit)
            changed |= self.change(3) if has_changes else set()
        self.assertNotIn(None, places, query)
        self.assertEqual(places, sorted(set(places), reverse=query["descending"]), query)
        self.assertEqual([name for *_, name in places if name not in changed],
                         [name for name in expected if name not in changed], query)
        self.found += len(places)

    def check_searches(self):
        for _ in range(ROUNDS):
            for _ in range(25):
                self.check_search(self.query(), has_changes=self.rng.random() < 0.2)
            self.change(self.rng.choice((5, 30, 150)))

    def put(self, **options):
        self.version += 1
        self.client.call("machine.put", source=definition(self.version, **options), accept=["retention"])

    def await_index(self):
        for node in self.cluster.all():
            eventually(lambda n=node: self.cluster.call(n, "order.list", machine="bill", by="late", limit=1,
                                                        consistency="local")["complete"], what="the index")

    def erase(self):
        ended = [name for name, order in self.orders.items() if order["final"]]
        for name in ended[::2]:
            self.client.call("order.forget", id=name, reason="request")
        self.reload(ended)

    def restart(self):
        self.cluster.kill_at_once(self.cluster.all())
        self.cluster.start()
        if self.version > 1:
            self.await_index()

    def add_version(self):
        self.put()
        self.cluster.caught_up()
        self.await_index()

    def remove_ended(self):
        self.put(keep="1s")
        eventually(lambda: not self.client.call("order.list", machine="bill", state="Z")["orders"],
                   what="retention")
        self.put()
        self.reload(list(self.orders))

    def test_searches_agree_with_the_model(self):
        for _ in range(4):
            self.change(200)
        self.check_searches()
        for disturb in (self.write_index_rows, self.erase, self.add_version, self.restart, self.remove_ended,
                        self.write_index_rows, self.erase):
            disturb()
            self.check_searches()
        self.assertGreater(self.found, 1000)


class ManyOrders(harness.Test):
    """In the sequence of `number`: an order in A, too many in Z, one in A, too many in B, and one in A."""

    nodes = 1
    machines = (definition(1),)
    TOO_MANY = 21_000

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        states = "A" + "Z" * cls.TOO_MANY + "A" + "B" * cls.TOO_MANY + "A"
        operations = [{"op": "create", "id": str(n), "machine": "bill", "state": state,
                       "attributes": {"number": n, "group": "Y" if state == "A" else "X"}}
                      for n, state in enumerate(states)]
        for start in range(0, len(operations), 1000):
            cls.cluster.call(1, "order.batch", atomic=False, timeout_ms=60_000,
                             operations=operations[start:start + 1000])
        cls.few = [n for n, state in enumerate(states) if state == "A"]

    def page(self, **params):
        page = self.cluster.call(1, "order.list", machine="bill", by="number", timeout_ms=60_000, **params)
        return [int(order["id"]) for order in page["orders"]], page["cursor"]

    def test_a_rare_state_or_value_needs_one_request(self):
        for params in {"state": "A"}, {"match": {"group": "Y"}}:
            self.assertEqual(self.page(**params), (self.few, None))
            self.assertEqual(self.page(**params, descending=True), (self.few[::-1], None))

    def test_orders_in_other_states_are_skipped(self):
        first = self.few[1]
        self.assertEqual(self.page(states=["A", "B"], limit=3)[0], [0, first, first + 1])

    def test_a_page_ends_early_at_the_limit(self):
        last = self.cluster.call(1, "order.get", id=str(self.few[-1]))["entered_at"]
        everything, cursor, pages = [], None, []
        while cursor is not None or not pages:
            numbers, cursor = self.page(entered_after=last - 1, limit=1000, cursor=cursor)
            pages.append(len(numbers))
            everything += numbers
        self.assertEqual(pages[:2], [0, 0])
        self.assertEqual(everything, list(range(self.few[-1] + 1 - len(everything), self.few[-1] + 1)))
        self.assertEqual(everything, self.page(entered_after=last - 1, at_least=41_000, limit=1000)[0])


class Parameters(harness.Test):
    nodes = 1
    machines = (definition(1),)

    def call(self, method="order.list", **params):
        return self.cluster.call(1, method, machine="bill", **params)

    def test_wrong_parameters_are_named(self):
        for field, params in (("by", {"below": 1}), ("by", {"prefix": "a"}), ("by", {"by": "text"}),
                              ("by", {"by": "group", "prefix": "X"}), ("by", {"by": "due", "prefix": "1"}),
                              ("by", {"by": "number", "owner": "anna"}),
                              ("by", {"by": "number", "attribute": "code", "value": "c"}),
                              ("prefix", {"by": "text", "prefix": "a", "below": 1}),
                              ("prefix", {"by": "text", "prefix": ""}),
                              ("prefix", {"by": "phone", "prefix": "( "}),
                              ("below", {"by": "due", "below": 1_800_000_000_000}),
                              ("entered_after", {"entered_after": 1_800_000_000}),
                              ("entered_before", {"entered_before": 1_800_000_000_123}),
                              ("at_least", {"by": "due", "at_least": 1_800_000_000}),
                              ("below", {"by": "number", "below": 2**63})):
            self.assertEqual(self.refused(100, self.call, **params)["field"], field, params)
        for by, bound in ("due", 0), ("due", -315 * 10**12), ("due", 253 * 10**15), ("number", 1_800_000_000):
            self.assertIn("orders", self.call(by=by, below=bound))
        for name in "late", "code", "unknown":
            self.assertEqual(self.refused(200, self.call, by=name)["what"], "attribute")

    def test_other_methods_refuse_the_parameters(self):
        for method, params in (("order.count", {}), ("order.forget", {"match": {"text": "a"}, "reason": "r"}),
                               ("order.take", {"state": "A", "event": "flip"})):
            self.assertEqual(self.refused(100, self.call, method, by="number", **params)["field"], "by")

    def test_cursors_belong_to_their_index_and_are_not_logged(self):
        for n in range(2):
            self.call("order.create", id=f"c-{n}", attributes={"number": n, "text": f"secret-{n}"})
        cursor = self.call(by="text", prefix="secret", limit=1)["cursor"]
        others = [self.call(limit=1)["cursor"], self.call(match={"number": 0}, limit=1)["cursor"] or ""]
        for wrong in cursor, *others, ".", cursor[1:], "0" * 500 + ".c", cursor + "x" * 500:
            self.assertEqual(self.refused(100, self.call, by="number", cursor=wrong)["field"], "cursor")
        self.refused(100, self.call, cursor=cursor)
        self.assertNotRegex(self.cluster.log(1).read_text(), f"secret|{b'secret'.hex()}")

    def test_large_orders_fill_a_message(self):
        count = 150
        for start in range(0, count, 50):
            self.cluster.call(1, "order.batch", atomic=False, operations=[
                {"op": "create", "id": f"large-{n}", "machine": "bill",
                 "attributes": {"due": count - n, "mixed": "x" * 12_000}} for n in range(start, start + 50)])
        first = self.call(by="due", limit=1000)
        rest = self.call(by="due", limit=1000, cursor=first["cursor"])
        self.assertLess(len(first["orders"]), count)
        self.assertEqual([order["attributes"]["due"] for order in first["orders"] + rest["orders"]],
                         list(range(1, count + 1)))

    def test_a_page_is_measured_by_the_size_of_its_response(self):
        """Tiny attributes take half as much again in the store, where this page exceeds a message."""
        count, tiny = 1001, {f"a{n:03}": 1 for n in range(125)}
        declared = "".join(f"  {name}: {{type: integer}}\n" for name in tiny)
        self.cluster.call(1, "machine.put", source=(
            "machine: wide\nversion: 1\ninitial: A\nstates: {A: {}, Z: {final: true}}\n"
            f"events: {{end: {{from: A, to: Z}}}}\n"
            f"attributes:\n  n: {{type: integer, indexed: true}}\n{declared}"))
        for numbers in itertools.batched(range(count), 100):
            self.cluster.call(1, "order.batch", atomic=False, operations=[
                {"op": "create", "id": f"w{n}", "machine": "wide", "attributes": {"n": n, **tiny}}
                for n in numbers])
        first = self.cluster.call(1, "order.list", machine="wide", by="n", limit=1000)
        rest = self.cluster.call(1, "order.list", machine="wide", by="n", cursor=first["cursor"])
        self.assertEqual(len(first["orders"]), 1000)
        self.assertEqual([order["id"] for order in rest["orders"]], ["w1000"])
