"""
Goal: the compiler accepts valid `owners` and `money`, and explains mistakes; flows test roles with `as`.
Method: run `quorderctl machine check` and `machine test` on variants of a definition, and store
machines that send values to each other.
"""

import json
import tempfile
import unittest

import harness

SOURCE = """
machine: trip
version: 1
initial: OPEN
attributes:
  customer: {type: string, indexed: true}
  note: {type: string}
  bill: {type: string}
  total: {type: integer, money: EUR}
  prices: {type: amounts, money: bill}
owners: {customer: {is: customer, sees: [note, total]}, guest: {is: id}}
states: {OPEN: {}, DONE: {final: true}}
events:
  change: {from: OPEN, accepts: [note], roles: [customer]}
  cancel: {from: OPEN, to: DONE, roles: [customer, support], then: [{order: bill, event: void}]}
"""
CREATE = "events:\n  create: {roles: [customer], then: [{order: bill, event: use}]"
CART = """
machine: cart
version: 1
initial: OPEN
attributes:
  {customer: {type: string, indexed: true}, text: {type: string}, copy: {type: string}, ids: {type: list},
   n: {type: integer}, total: {type: integer, money: unit}, unit: {type: string}, prices: {type: amounts},
   goods: {type: counts}, more: {type: counts}, few: {type: counts, max: 5}, back: {type: counts}}
owners: {customer: {is: customer}}
resources: {stock: goods}
states: {OPEN: {holds: [stock]}, DONE: {final: true}}
events:
  send: {from: OPEN, roles: [customer], WORDS}
  note: {from: OPEN, set: {ids: ids + copy}}
  end: {from: OPEN, to: DONE, supplies: {stock: back}, then: [{order: ids, event: use}]}
"""
BILL = """
machine: bill
version: 1
initial: OPEN
attributes: {fee: {type: integer}, cents: {type: integer, money: EUR}}
states: {OPEN: {}, DONE: {final: true}}
events: {charge: {from: OPEN, to: DONE, requires: [fee], set: {cents: fee}}}
"""


class Language(unittest.TestCase):
    def machine(self, status, source, *words):
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write(source)
            file.flush()
            return harness.ctl("machine", *words, file.name, status=status)

    def test_errors(self):
        many = ", ".join(f"r{n}: {{is: id}}" for n in range(16))
        for old, new, message in (
                ("is: customer", "is: note", "`indexed: true`"), ("is: customer", "is: client", "`client`"),
                ("indexed: true", "indexed: loose", "`indexed: true`"), ("is: id", "is: [id]", "attribute"),
                ("string, indexed", "list, indexed", "`type: string`"), ("{is: id}", "{}", "`is`"),
                ("{is: id}", "id", "{is: customer_id"), ("[note, total]", "[colour]", "`colour`"),
                ("guest:", "customer:", "`customer`"), ("guest: {is: id}", many, "at most 16"),
                ("to: DONE,", "to: DONE, accepts: [bill],", "any id in `bill`"),
                ("to: DONE,", "to: DONE, requires: [note], set: {bill: note},", "any id in `note`"),
                ("events:", CREATE + "}", "any id in `bill`"),
                ("money: EUR", "money: eur", "three capital"),
                ("money: EUR", "money: total", "string or enum"),
                ("integer, money", "number, money", "an integer or amounts")):
            with self.subTest(new):
                self.assertIn(message, self.machine(4, SOURCE.replace(old, new), "check").stderr)

    def test_warnings(self):
        for name, message in ("customer", "to another owner"), ("bill", "at any order"):
            self.assertIn(message, self.machine(0, SOURCE.replace("[note],", f"[{name}],"), "check").stderr)
        safe = SOURCE.replace("events:", CREATE + ", accepts: [customer]}")
        self.assertNotIn("the owner", self.machine(0, safe, "check").stderr)

    def test_values_are_followed_through_set(self):
        for name, words, warning in (
                ("text", "set: {copy: text}", "reaches `ids`, and so aim an effect"),
                ("text", "set: {ids: ids - text}", None),
                ("text", "set: {customer: text}", "to another owner"),
                ("n", "set: {total: total - n * 2}", "set an amount of money"),
                ("prices", "set: {total: sum(goods * prices)}", "set an amount of money"),
                ("unit", "", "set an amount of money"),
                ("more", "set: {total: sum(more * prices), goods: goods - more}", None),
                ("few", "set: {back: few}", "change a capacity"),
                ("goods", "", "without a limit"),
                ("goods", "when: sum(goods) > 0 and size(goods) < 5", "without a limit"),
                ("goods", "when: sum(goods) < 5 or n = 1", "without a limit"),
                ("goods", "when: sum(goods) < 5 and n = 1", None),
                ("few", "set: {goods: few}", None),
                ("few", "set: {goods: goods + few}", "limit the total"),
                ("more", "when: sum(goods) < 5, set: {goods: goods + more}", "without a limit"),
                ("more", "when: sum(goods + more) < 5, set: {goods: goods + more}", None)):
            with self.subTest(words):
                said = self.machine(0, CART.replace("WORDS", f"requires: [{name}], {words}"), "check").stderr
                self.assertEqual(said.count("the owner"), warning is not None, said)
                self.assertIn(warning or "", said)

    def test_the_checksum_depends_on_the_meaning(self):
        def checksum(old, new):
            done = self.machine(0, SOURCE.replace(old, new), "check", "-o", "jsonl")
            return json.loads(done.stdout)["checksum"]

        sums = [checksum(*pair) for pair in (("", ""), ("note, total", "total, note"), (", total", ""),
                                             ("guest", "visitor"), ("EUR", "CHF"))]
        self.assertEqual((sums[0], len(set(sums))), (sums[1], 4))

    def test_flows(self):
        lines = ["t-1 create trip {customer: c-1} as support -> OPEN",
                 "t-1 change by c-2 as customer !! forbidden {needs: role}", "t-1 change by c-2 -> OPEN",
                 "t-1 change as customer !! forbidden", "t-1 change by c-1 as support !! forbidden",
                 "t-1 change by c-1 as customer -> OPEN", "explore"]
        self.machine(0, "".join(f"#> {line}\n" for line in lines) + SOURCE, "test")
        self.assertIn("one role", self.machine(1, "#> t-1 change as a,b -> OPEN" + SOURCE, "test").stderr)


class Uploads(harness.Test):
    def put(self, source):
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            file.write(source)
            file.flush()
            return self.ctl("machine", "put", file.name).stderr

    def test_values_are_followed_through_with(self):
        """The machine that is stored later gets the warning."""
        cart = CART.replace("WORDS", "requires: [n], then: [{order: text, event: charge, with: {fee: n}}]")
        self.assertNotIn("the owner", self.put(cart))
        self.assertIn("`customer` of machine `cart` can send `n`, which reaches `cents`", self.put(BILL))
        self.assertIn("can send `n`, which reaches `cents` of machine `bill`, and so set an amount",
                      self.put(cart.replace("cart", "basket")))
