"""
Goal: `order export --new-names` adds the values of older orders under the new names of attributes, and
changes nothing else. ../relay/postgres_test.py has longer chains of renames.
Method: export an ended order of a version whose attributes the next one renames.
"""

import csv
import json

import harness

REST = """
initial: OPEN
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
"""
FIRST = """
machine: till
version: 1
attributes:
  cents: {type: integer}
  kg:    {type: integer}
  due:   {type: timestamp}
  size:  {type: enum, values: [S]}
  who:   {type: string}
"""
SECOND = """
machine: till
version: 2
migrate:
  attributes: {cents: total, kg: grams, due: until, size: cut, who: buyer}
  values: {cut: {S: SMALL}}
  set: {grams: grams * 1000}
attributes:
  total: {type: integer}
  grams: {type: integer}
  until: {type: timestamp}
  cut:   {type: enum, values: [SMALL]}
  buyer: {type: string, personal: true}
"""
STORED = {"cents": 7, "kg": 2, "due": 1_800_000_000_000_000, "size": "S", "who": "secret"}
ADDED = {"total": 7, "until": STORED["due"], "cut": "SMALL", "buyer": "secret"}


class NewNames(harness.Test):
    machines = (FIRST + REST, SECOND + REST)

    def export(self, *options):
        return self.ctl("order", "export", "till", *options).stdout

    def test_export(self):
        self.cluster.at(1).call("order.create", id="t-1", machine="till", machine_version=1, state="DONE",
                                attributes=STORED)
        self.assertEqual(json.loads(self.export("-o", "jsonl"))["attributes"], STORED)
        self.assertEqual(json.loads(self.export("-o", "jsonl", "--new-names"))["attributes"], STORED | ADDED)
        [plain], [row] = (csv.DictReader(self.export(*more).splitlines()) for more in ([], ["--new-names"]))
        self.assertEqual(row, plain | ADDED | {"total": "7", "until": plain["due"]})
        for form in "table", "jsonl":
            self.assertNotIn("secret", self.export("--new-names", "--without-personal", "-o", form))
