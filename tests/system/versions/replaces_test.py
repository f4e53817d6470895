"""
Goal: after `replaces`, `machine migrate` gives each order the right values, or lists it unchanged.
Method: one scenario for each way in which a correction can go wrong, on a node with a manual clock.
"""

import json

import harness

INTEGER, STRING = "{type: integer}", "{type: string}"
SOURCE = """
machine: {name}
version: {version}
{migrate}
{more}
initial: OPEN
attributes: {{price: {{type: integer}}, {attributes}}}
states: {{{states}, DONE: {{final: true}}}}
events:
  touch:  {{from: OPEN}}
  edit:   {{from: OPEN, requires: [price]}}
  finish: {{from: OPEN, to: DONE}}
  {events}
"""
DAY = 86400


class Replaces(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self):
        self.name = self._testMethodName[5:45].strip("_")
        self.version = 0
        self.file = self.cluster.directory / f"{self.name}.jsonl"
        self.call = self.enterContext(self.cluster.client()).call

    def source(self, migrate="", attributes="", more="", states="OPEN: {}", events=""):
        return SOURCE.format(name=self.name, version=self.version + 1, attributes=attributes, more=more,
                             migrate=migrate and f"migrate: {{{migrate}}}", states=states, events=events)

    def put(self, *arguments, **options):
        self.call("machine.put", source=self.source(*arguments, **options), accept=["retention"])
        self.version += 1

    def plan(self, *arguments, status=4, **options):
        path = self.cluster.directory / "next.yaml"
        path.write_text(self.source(*arguments, **options))
        return self.ctl("machine", "plan", path, status=status).output

    def create(self, order, version=None, **attributes):
        self.call("order.create", id=f"{self.name}/{order}", machine=self.name, attributes=attributes,
                  machine_version=version or self.version)

    def send(self, order, event, **attributes):
        self.call("order.transition", id=f"{self.name}/{order}", event=event, attributes=attributes)

    def migrate(self, *words, accept="values,rules", status=0):
        return self.ctl("machine", "migrate", self.name, "--refused", self.file,
                        *(["--accept", accept] if accept else []), *words, status=status).output

    def get(self, order):
        return self.call("order.get", id=f"{self.name}/{order}")

    def values(self, orders):
        return [(order["machine_version"], order["attributes"]) for order in map(self.get, orders)]

    def rows(self, *keys):
        rows = map(json.loads, self.file.read_text().splitlines())
        return {row["id"].split("/")[1]: [row[key] for key in keys] for row in rows}

    def test_a_set_that_corrects_another(self):
        self.put()
        self.create("a", price=17)
        self.create("b", price=19)
        self.put("set: {price: price * 10}")
        self.migrate("--limit=1")
        self.create("c", price=500)
        self.put("set: {price: price * 10}")
        self.migrate()
        self.put("replaces: 3")
        self.put("replaces: 2, set: {price: price * 100}")
        self.migrate()
        self.assertEqual(self.values("abc"), [(5, {"price": price}) for price in (1700, 1900, 500)])

    def test_a_division_has_lost_digits(self):
        self.put("", f"euros: {INTEGER}")
        self.create("a", euros=17)
        self.create("b", euros=19)
        self.put("attributes: {euros: cents}, set: {cents: cents / 100}", f"cents: {INTEGER}")
        self.migrate("--limit=1")
        self.create("c", cents=500)
        right = "replaces: 2, set: {cents: cents * 100}", f"cents: {INTEGER}"
        self.assertRegex(self.plan(*right), r"(?s)replaces version 2.*17 -> 1700.*\nrules .*\nvalues ")
        self.put(*right)
        before = self.values("ab")
        self.migrate(accept="rules", status=4)
        self.migrate("--dry-run")
        self.assertEqual(self.values("ab"), before)
        self.migrate()
        self.assertEqual(self.values("abc"), [(3, {"cents": cents}) for cents in (1700, 1900, 500)])
        self.assertEqual(self.get("a")["version"], 3)

    def test_later_migrations_skip_a_wrong_set(self):
        self.put()
        self.create("a", price=100)
        self.put("set: {tax: price * 2}", f"tax: {INTEGER}")
        self.put("replaces: 2, set: {tax: price / 5}", f"tax: {INTEGER}")
        self.put("", f"tax: {INTEGER}, note: {STRING}")
        self.migrate()
        self.assertEqual(self.values("a"), [(4, {"price": 100, "tax": 20})])

    def test_a_later_version_has_used_the_wrong_value(self):
        self.put()
        self.create("a", price=10)
        self.put("set: {price: price * 10}")
        self.migrate()
        self.put("default: {tax: price / 5}", f"tax: {INTEGER}")
        self.migrate()
        right = "replaces: 2, set: {price: price * 100, tax: price * 20}", f"tax: {INTEGER}"
        self.assertIn("also skips `migrate` of version 3", self.plan(*right))
        self.put(*right)
        self.migrate()
        self.assertEqual(self.values("a"), [(4, {"price": 1000, "tax": 200})])

    def test_exactly_the_orders_with_later_events_are_listed(self):
        self.put()
        for order, price in zip("abc", (10, 20, 30)):
            self.create(order, price=price)
        self.put("set: {price: 0}")
        self.migrate()
        self.create("d", price=40)
        self.send("a", "edit", price=10)  # The old value returns by chance.
        self.send("b", "touch")
        self.send("d", "touch")
        self.assertRegex(self.plan("replaces: 2"), r"replaced .*has a later event\n +2 orders")
        self.put("replaces: 2")
        listed = {"a": ["moved_on", 3, {"price": 10}, {"price": 0}, {"price": 10}, ["edit"]],
                  "b": ["moved_on", 3, {"price": 20}, {"price": 0}, {"price": 0}, ["touch"]]}
        for _ in range(2):
            self.assertIn("add --accept replaced", self.migrate(accept=None, status=4))
            self.assertEqual(self.rows("code", "version", "before", "after", "now", "later"), listed)
        self.assertEqual(self.values("abcd"),
                         [(2, {"price": 10}), (2, {"price": 0}), (3, {"price": 30}), (3, {"price": 40})])
        result = self.call("order.migrate", machine=self.name, machine_version=3, ids=[f"{self.name}/b"])
        self.assertEqual((result["left"], result["replaced"]), (1, [f"{self.name}/b"]))

        self.ctl("order", "amend", f"{self.name}/b", "-a", "price:=20", "--expect-version=3", "--reason=r")
        self.ctl("machine", "migrate", self.name, "--accept=replaced", "--refused=/dev/full", status=1)
        self.assertEqual(self.get("a")["machine_version"], 2)
        self.file.write_text('{"id": "x/torn", "before": null}')  # Without a line break.
        self.assertIn("1 order migrated", self.migrate("--limit=1", accept="replaced"))
        self.migrate("--dry-run", accept="replaced")
        self.assertIn("1 order migrated to version 3, 0 left", self.migrate(accept="replaced"))
        self.assertEqual(self.rows("before"), {"torn": [None], "a": [{"price": 10}], "b": [{"price": 20}]})
        self.assertEqual(self.values("ab"), [(3, {"price": 10}), (3, {"price": 20})])
        self.migrate(accept=None)
        self.assertEqual(len(self.file.read_text().splitlines()), 3)

    def test_a_value_that_was_dropped_on_purpose(self):
        both = f"note: {STRING}, junk: {STRING}"
        self.put("", both)
        self.create("a", note="fragile", junk="x")
        self.create("b", note="cold", junk="y")
        self.put("drop: [note, junk]")
        self.migrate("--limit=1")
        self.put("replaces: 2, drop: [junk]", f"note: {STRING}")
        self.migrate()
        self.assertEqual(self.values("ab"), [(3, {"note": "fragile"}), (3, {"note": "cold"})])

    def test_an_ended_order_is_listed(self):
        self.put("", f"note: {STRING}, address: {{type: string, personal: true}}")
        self.create("a", note="fragile", address="Elm")
        self.create("b", note="cold")
        self.put("drop: [note, address]")
        self.migrate("--limit=1")
        self.create("c")
        self.send("a", "finish")
        self.send("c", "finish")
        required = "note: {type: string, required: true}"
        self.put("replaces: 2", required)
        self.migrate(accept="rules", status=4)  # The older order needs no consent to `values`.
        self.assertEqual(self.rows("final", "before", "now"), {"a": [True, {"note": "fragile"}, {}]})
        self.assertEqual(self.values("ab"), [(2, {}), (3, {"note": "cold"})])
        self.migrate(accept="replaced")
        self.put("", f"{required}, more: {STRING}")
        self.ctl("machine", "migrate", self.name)

    def test_retention_has_removed_the_old_value(self):
        self.put(more="keep: 30d")
        self.create("a", price=10)
        self.create("b", price=1)
        self.cluster.advance(40 * DAY)
        self.send("b", "edit", price=15)
        self.put("set: {price: 0}", more="keep: 30d")
        self.create("c", version=1, price=20)
        self.migrate()
        self.put("replaces: 2", more="keep: 30d")
        self.migrate(status=4)
        self.assertEqual(self.rows("code", "before", "after"), {"a": ["removed", {}, {"price": 0}]})
        self.assertEqual(self.values("abc"), [(2, {"price": 0}), (3, {"price": 15}), (3, {"price": 20})])

    def test_a_value_that_was_sent_with_the_migration(self):
        self.put("", f"note: {STRING}")
        self.create("a", price=10)
        self.put("set: {price: 0}", f"note: {STRING}")
        self.call("order.amend", id=f"{self.name}/a", machine_version=2, migration=True, reason="r",
                  attributes={"note": "urgent"})
        self.put("replaces: 2", f"note: {STRING}")
        self.migrate(status=4)
        self.assertEqual(self.rows("code"), {"a": ["amended"]})
        self.assertEqual(self.values("a"), [(2, {"note": "urgent", "price": 0})])

    def test_a_merged_enum_value(self):
        self.put("", "size: {type: enum, values: [S, M, L]}")
        self.create("a", size="S")
        self.create("b", size="M")
        self.create("c", size="M")
        self.send("c", "finish")
        self.put("values: {size: {S: SMALL, M: SMALL}}", "size: {type: enum, values: [SMALL, L]}")
        self.migrate()
        self.put("replaces: 2, values: {size: {S: SMALL}}", "size: {type: enum, values: [SMALL, M, L]}")
        self.migrate()
        self.assertEqual(self.values("ab"), [(3, {"size": "SMALL"}), (3, {"size": "M"})])
        exported = self.ctl("order", "export", self.name, "--state=DONE", "--new-names", "-o", "jsonl")
        self.assertEqual(json.loads(exported.stdout)["attributes"], {"size": "M"})

    def test_a_wrong_correction(self):
        self.put()
        self.create("a", price=17)
        for _ in range(70):  # Its value is then in a snapshot.
            self.send("a", "touch")
        self.put("set: {price: 0}")
        self.migrate()
        self.put("replaces: 2, set: {price: price * 10}")
        self.migrate()
        self.assertIn("write `replaces: 2`", self.plan("replaces: 3", status=None))
        self.put("replaces: 2, set: {price: price * 100}")
        self.migrate()
        self.assertEqual(self.values("a"), [(4, {"price": 1700})])

    def test_two_wrong_versions_the_older_one_first(self):
        self.put()
        self.create("a", price=1)
        self.create("b", price=2)
        self.put("set: {price: 0}")
        self.create("c", price=30)
        self.put("set: {price: price * 7}")
        self.call("order.migrate", machine=self.name, machine_version=3, accept=["values", "rules"],
                  ids=[f"{self.name}/{order}" for order in "ac"])
        self.put("replaces: 2, set: {price: price * 1000}")
        self.call("order.migrate", machine=self.name, machine_version=4, accept=["values", "rules"],
                  ids=[f"{self.name}/{order}" for order in "ac"])
        self.send("a", "touch")
        self.put("replaces: 3, set: {price: price * 100}")
        self.migrate()
        self.assertEqual(self.values("abc"), [(5, {"price": price}) for price in (1000, 2000, 3000)])

    def test_skipping_an_earlier_correction_is_a_hazard(self):
        self.put()
        self.create("a", price=10)
        self.put()
        self.put("set: {price: 0}")
        self.put("replaces: 3, set: {price: price * 100}")
        self.migrate()
        self.put("replaces: 2")
        self.assertIn("also skips `migrate` of version 4", self.migrate(accept=None, status=4))
        self.assertEqual(self.values("a"), [(4, {"price": 1000})])

    def test_an_order_that_was_moved_back(self):
        self.put()
        self.create("a", price=17)
        self.put("set: {price: price * 10}")
        self.migrate()
        self.call("order.amend", id=f"{self.name}/a", machine_version=1, migration=True, reason="r")
        self.put("replaces: 2, set: {price: price * 100}")
        self.migrate()
        self.assertEqual(self.values("a"), [(3, {"price": 1700})])

    def test_a_refused_order_is_listed_and_amended(self):
        self.put("", f"note: {STRING}")
        self.create("a", note="fragile")
        self.put("drop: [note]")
        self.migrate()
        self.send("a", "touch")
        self.put("replaces: 2", "note: {type: string, required: true}")
        self.assertIn("a version of its own", self.migrate(status=4))
        self.assertEqual(self.rows("before"), {"a": [{"note": "fragile"}]})
        self.put("", f"note: {STRING}")
        self.migrate(accept="replaced,rules")
        version, before = self.rows("version", "before")["a"]
        amendment = {"op": "amend", "id": f"{self.name}/a", "expect_version": version + 1,
                     "attributes": before}
        self.ctl("order", "batch", "-", input=json.dumps(amendment | {"reason": "r"}))
        self.assertEqual(self.values("a"), [(4, {"note": "fragile"})])

    def test_times_survive_and_workers_notice(self):
        states = "OPEN: {timeout: {after: 10d, event: finish}}"
        self.put(states=states)
        self.create("a", price=1)
        self.create("b", price=0)
        before = [self.get("a")[key] for key in ("deadline", "entered_at")]
        self.cluster.advance(DAY)
        self.put("set: {price: 0}", states=states)
        self.migrate()
        self.cluster.advance(DAY)
        self.put("replaces: 2", states=states)
        self.migrate(accept=None)
        self.assertEqual([self.get("a")[key] for key in ("deadline", "entered_at")], before)
        self.refused(203, self.call, "order.transition", id=f"{self.name}/a", event="touch", expect_version=2)
        self.call("order.transition", id=f"{self.name}/b", event="touch", expect_version=1)

    def test_merged_states_are_separated(self):
        both = {"states": "OPEN: {}, HELD: {}",
                "events": "hold: {from: OPEN, to: HELD}\n  drop: {from: HELD, to: DONE}"}
        self.put(**both)
        self.create("a")
        self.send("a", "hold")
        self.put("states: {HELD: OPEN}")
        self.migrate(accept="enters")
        self.put("replaces: 2", **both)
        self.assertIn("enters `HELD`", self.migrate(status=4))
        self.migrate(accept="enters")
        self.assertEqual(self.get("a")["state"], "HELD")

    def test_invalid_numbers(self):
        self.put()
        self.put()
        for number in "1", "3", "two", "[2]":
            self.assertIn("`replaces` must be", self.plan(f"replaces: {number}", status=None))
