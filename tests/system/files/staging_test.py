"""
Goal: an export and an import make a copy without personal data, in which each order keeps its version.
Method: export orders of two versions that differ in states and attributes, and import them with new ids.
Each import follows a dry run, which must predict it.
"""

import json

import harness

FIRST = """
machine: bag
version: 1
initial: NEW
attributes: {size: {type: string}, note: {type: string, personal: true}, phone: {type: string},
             due: {type: timestamp}}
states: {NEW: {}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
"""
SECOND = """
machine: bag
version: 2
initial: OPEN
attributes: {phone: {type: string, personal: true}, note: {type: string}, weight: {type: number}}
states: {DONE: {final: true}, CALLED: {has: [phone]}, OPEN: {}}
events: {call: {from: OPEN, to: CALLED, requires: [phone]}, finish: {from: CALLED, to: DONE}}
"""
ORDERS = [(1, "NEW", {"size": "L", "due": 1_700_000_000_000_000}), (2, "CALLED", {}),
          (2, "OPEN", {"weight": 0.1}), (1, "DONE", {})]


class Staging(harness.Test):
    nodes = 1
    machines = (FIRST, SECOND)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for i, (version, state, values) in enumerate(ORDERS):
            cls.cluster.at(1).call("order.create", id=f"b{i}", machine="bag", machine_version=version,
                                   state=state, attributes=dict(values, phone="secret", note="secret"))
        cls.exports = {form: cls.ctl("order", "export", "bag", "--without-personal", "-o", form)
                       for form in ("table", "json", "jsonl")}

    def copies(self, prefix):
        return [dict(order, id=prefix + order["id"]) for order in json.loads(self.exports["json"].stdout)]

    def load(self, orders, *words, status=0):
        lines = "".join(json.dumps(order) + "\n" for order in orders)
        dry = self.ctl("order", "import", "-", *words, "--dry-run", input=lines, status=status)
        real = self.ctl("order", "import", "-", *words, input=lines, status=status)
        self.assertEqual(dry.stderr, real.stderr)
        return real

    def test_personal_values_of_any_version_are_omitted(self):
        for form, done in self.exports.items():
            self.assertNotIn("secret", done.stdout)
            self.assertIn("0.1", done.stdout)
            self.assertRegex(done.stderr, "will refuse 1 of them .*`phone` is missing")
            self.assertEqual("older machine version of 2 of them" in done.stderr, form == "table")
        self.assertEqual([order["attributes"] for order in self.copies("")], [one[2] for one in ORDERS])

    def test_orders_keep_their_versions_and_sequence(self):
        orders = self.copies("kept-")
        self.assertIn("`phone` is missing", self.load(orders[1:2], "--keep-versions", status=1).stderr)
        orders[1]["attributes"]["phone"] = "placeholder"
        self.assertEqual(self.load(orders, "--keep-versions").stderr, "")
        stored = json.loads(self.ctl("order", "export", "bag", "-o", "json").stdout)[-len(orders):]
        for key in "id", "machine_version", "state", "attributes", "created_at", "entered_at":
            self.assertEqual([one[key] for one in stored], [one[key] for one in orders])
        self.assertIn("4 existed already", self.load(orders, "--keep-versions").stdout)

    def test_a_changed_version_is_reported(self):
        *_, latest, older = self.copies("changed-")
        self.assertEqual(self.load([latest]).stderr, "")
        self.assertIn("Using version 2 for 1 order with", self.load([latest, older]).stderr)
        self.assertEqual(self.load([older], "--machine-version", 2).stderr, "")
        self.assertIn("another machine, version", self.load([older], "--keep-versions", status=1).stderr)

    def test_a_wrong_version_refuses_only_its_order(self):
        order = self.copies("wrong-")[0]
        done = self.load([dict(order, machine_version=one) for one in (3, None, 2, 1)], "--keep-versions",
                         status=1)
        self.assertRegex(done.stderr, "line 1: cannot fetch version 3 .*\nline 2: `machine_version` is .*\n"
                                      "line 3: version 2 of 'bag' has no attribute")
        self.assertIn("1 imported", done.stdout)

    def test_tables_and_conflicting_options_are_rejected(self):
        done = self.ctl("order", "import", "-", "--keep-versions", input=self.exports["table"].stdout,
                        status=2)
        self.assertIn("-o jsonl", done.stderr)
        for option in "--events", "--machine-version=1", "--map=a=note":
            self.load(self.copies("no-"), "--keep-versions", option, status=2)
