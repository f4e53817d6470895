"""
Goal: every key that a node accepts passes through each client unchanged, in both directions.
Method: each order has one awkward or random key as the name of an attribute if that is valid, in counts,
in amounts and in nested maps. A last order has all keys. The client writes each order. Then the harness
and the client read it.
"""

import json
import re
import string

from system.clients import players
from system.clients.scenarios_test import Player

NAME = re.compile(r"[A-Za-z0-9_.:-]{1,64}")
SKU_BYTES_MAX = 128
BOM = "\ufeff"
AWKWARD = [
    # Special to JavaScript or Python.
    "__proto__", "constructor", "prototype", "toString", "toJSON", "valueOf", "hasOwnProperty", "then",
    "length", "__class__", "__dict__", "self", "keys", ".constructor",
    # The protocol's own keys, and keys that a client might convert to camelCase or snake_case.
    "attributes", "bytes", "error", "levels", "results", "timeout_ms", "unit_price", "unitPrice", "_",
    # Keys that look like other types.
    "0", "1", "01", "10", "-1", "-0", "1.5", "1e3", "4294967295", "18446744073709551616", "NaN", "null",
    "true",
    # Composed and decomposed letters, case pairs, and characters that decoders drop or replace.
    "Gr\u00f6\u00dfe", "Gro\u0308\u00dfe", "K", "k", "\u212a", "茶", "😀", " ", "a b ", "a/b", "*", '"\\',
    "\x7f", "\u2028", "\ufffd", "\uffff", "\U0010ffff",
    # Libraries decode short and long strings differently.
    *(BOM + "x" * size for size in (0, 6, 20, SKU_BYTES_MAX - 3, 2000)), f"{BOM}{BOM}x", f"x{BOM}",
    # The longest names and SKUs, and the limits of MessagePack's string headers.
    "", *("x" * size for size in (31, 32, 64, 65, SKU_BYTES_MAX, 255, 256)), "茶" * (SKU_BYTES_MAX // 3),
]
LONGEST = BOM + "x" * 65_500  # Nearly fills an order.
RANDOM_KEYS = 98 - len(AWKWARD)  # One take returns all orders, and its limit is 100.
ALPHABETS = (string.ascii_letters + string.digits + "_.:-", string.digits, f"a_ é茶😀{BOM}")


def definition(machine, keys):
    own = {key: {"type": "integer"} for key in keys if NAME.fullmatch(key)}
    return json.dumps({
        "machine": machine, "version": 1, "initial": "NEW",
        "attributes": {"the.goods": {"type": "counts"}, "the.prices": {"type": "amounts"},
                       "the.map": {"type": "map"}, **own},
        "resources": {"stock": "the.goods"},
        "states": {"NEW": {"holds": ["stock"]}, "TAKEN": {"final": True}},
        "events": {"take": {"from": "NEW", "to": "TAKEN", "spends": ["stock"]}}})


def skus(keys):
    return [key for key in keys if 0 < len(key.encode()) <= SKU_BYTES_MAX and key != "*"]


class Keys:
    nodes = 1
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.client = self.enterContext(self.cluster.client())
        self.player = Player(self.player_line, self.cluster.addresses(), 30_000, 60_000)
        self.addCleanup(self.player.close)

    def ask(self, **question):
        answer = self.player.answer(self.player.start(question))
        self.assertEqual(answer["outcome"], "ok", f"{answer} for {question!a:.500}")
        return answer

    def draw_key(self):
        return "".join(self.rng.choices(self.rng.choice(ALPHABETS), k=self.rng.choice((1, 3, 9, 16, 60))))

    def draw_attributes(self, keys):
        attributes = {key: self.rng.randrange(1 - 2**53, 2**53) for key in keys if NAME.fullmatch(key)}
        attributes["the.map"] = {key: [{key: {"value": key}}, None, 2**40] for key in keys}
        if skus(keys):
            attributes["the.goods"] = {key: self.rng.randint(1, 9) for key in skus(keys)}
            attributes["the.prices"] = {key: self.rng.randrange(2**53) for key in skus(keys)}
        return attributes

    def test_every_key_passes_unchanged(self):
        keys = list(dict.fromkeys(AWKWARD + [self.draw_key() for _ in range(RANDOM_KEYS)]))
        self.rng.shuffle(keys)
        self.client.call("machine.put", source=definition("sale", keys))
        self.client.call("resource.put", kind="stock", name="*", capacity=1000)
        first_seq = self.client.call("feed.read", from_seq=1)["high_seq"] + 1
        # A client may decode a whole message differently because of one key, so most orders have only one.
        orders = [*(self.draw_attributes([key]) for key in keys), self.draw_attributes(keys),
                  {"the.map": {LONGEST: 1}}]
        for number, attributes in enumerate(orders):
            self.ask(do="create", id=f"o-{number}", machine="sale", attributes=attributes)
            self.assertEqual(self.client.call("order.get", id=f"o-{number}")["attributes"], attributes)
            self.assertEqual(self.ask(do="get", id=f"o-{number}")["attributes"], attributes)

        listed = self.ask(do="orders", machine="sale")["orders"]
        self.assertEqual([order["attributes"] for order in listed], orders)
        # Events also have the SKUs as keys of `resources` and `levels`.
        events = self.ask(do="feed", from_seq=first_seq, count=len(orders))["events"]
        self.assertEqual([event["id"] for event in events], [order["id"] for order in listed])
        taken = self.ask(do="take", machine="sale", state="NEW", event="take", limit=len(orders))["orders"]
        self.assertEqual([order["attributes"] for order in taken], orders)

    def test_states_are_counted_by_name(self):
        names = [key for key in AWKWARD if NAME.fullmatch(key)]
        self.client.call("machine.put", source=json.dumps({
            "machine": "fan", "version": 1, "initial": "NEW",
            "states": {"NEW": {}, **{name: {"final": True} for name in names}},
            "events": {name: {"from": "NEW", "to": name} for name in names}}))
        for name in names:
            self.ask(do="create", id=name, machine="fan")
            self.assertEqual(self.ask(do="send", id=name, event=name)["to"], name)
        self.assertEqual(self.ask(do="count", machine="fan")["states"], dict.fromkeys(names, 1))


class C(Keys, players.C):
    pass


class Node(Keys, players.Node):
    pass


class Go(Keys, players.Go):
    pass


class Java(Keys, players.Java):
    pass


class Python(Keys, players.Python):
    pass
