"""
Goal: a plan shows each consequence of a new version, and a migration does only what was accepted.
Method: provoke each kind of hazard on a node with a manual clock. For random changes, compare the plan with
the migration, and with the differences between the orders before and after it.
"""

import collections

from system.versions import bags
from system.versions.bags import BAG, HOUR, NEW_RULES, RENAMED, RENAMES, counts, edit, messages

ALL = ("--accept", "timeout,enters,stock,values")
SHORTER = edit(BAG, "72h", "48h")


class Uploads(bags.Test):
    def test_undeclared_renames(self):
        self.bag(1, "pack", "collect", customer="c")
        self.bag(2)
        self.call("consumer.put", name="texts", machines=[self.name], enters=["PACKED"])
        plan = self.plan(2, RENAMED)
        self.assertEqual(counts(plan), {"consumer": 0, "owners": 1, "erasure": 1, "enters": 1})
        self.assertEqual(plan["machines"][0]["orders"], [{"version": 1, "live": 1, "ended": 1}])
        self.assertEqual(self.call("machine.get", machine=self.name)["version"], 1)
        self.ctl("machine", "plan", self.yaml(2, RENAMED), "--accept", "consumer,owners", "--accept=erasure",
                 *NEW_RULES)
        self.assertIn("add its new name `READY`", self.plan(2, RENAMED, RENAMES)["hazards"][0]["message"])
        refused = self.put(2, RENAMED, accept=False, status=4)
        self.assertRegex(refused.stderr, "(?s)`texts`.*the owner `buyer`")
        self.assertIn("indexed `customer`", self.put(2, RENAMED).stderr)
        self.assertEqual(counts(self.plan(1, BAG)), {"outdated": 0})
        self.assertIn("as version 3", self.put(1, BAG).stderr)

    def test_competing_orders(self):
        self.call("resource.put", kind="stock", name="rare", capacity=1)
        self.fill(3, goods={"rare": 1})
        holding = edit(BAG, "NEW: {}", "NEW: {holds: [stock]}")
        self.assertIn("compete for a resource", str(self.plan(2, holding)["unchecked"]))
        self.put(2, holding)
        accept = ("--accept", "rules,stock")
        self.assertIn("checked alone", self.migrate(*accept, "--dry-run")["unchecked"][0])
        self.assertIn("checked alone", self.ctl("machine", "migrate", self.name, *accept, "--dry-run").stderr)
        self.assertEqual(self.migrate(*accept, status=4)["left"], 2)

    def test_releases_do_not_compete(self):
        for suffix in 1, 2:
            self.bag(suffix, "pack", goods={"mug": 1})
        self.put(2, edit(BAG, "holds: [stock], ", "", "NEW: {}", "NEW: {holds: [stock]}"))
        self.assertEqual(self.migrate("--accept", "rules,stock", "--dry-run")["unchecked"], [])

    def test_shared_default_of_a_unique_value(self):
        self.fill(2)
        self.put(2, BAG, "default: {code: '\"none\"'}")
        accept = ("--accept", "rules,values")
        self.assertIn("share a value of `code`", self.migrate(*accept, "--dry-run")["unchecked"][0])
        self.assertEqual(self.migrate(*accept, status=4)["left"], 1)

    def test_doubts(self):
        self.bag(1, "pack", note="n")
        self.assertIn("becomes unique",
                      self.plan(2, edit(BAG, "note: {", "note: {unique: true, "))["unchecked"][0])
        self.assertIn("earlier versions of `typo`", self.plan(2, BAG, None, "typo", status=0)["unchecked"][0])
        self.assertIn("gets the personal value", self.put(2, BAG, "set: {note: phone}", "typo").stderr)
        self.assertIn("only later versions", self.put(1, BAG, None, "typo", status=4).stderr)
        self.call("consumer.put", name="late", machines=[self.name], enters=["PACKED"], match={"note": "n"})
        enum = edit(BAG, "note: {type: string", "note: {type: enum, values: [m]")
        self.assertEqual(counts(self.plan(2, enum)), {"refused": 1, "consumer": 0})
        self.put(2, RENAMED, RENAMES)
        for words in ("plan", self.yaml(2, RENAMED, RENAMES)), ("migrate", self.name, "--dry-run"):
            self.assertIn("the consumer `late`", self.ctl("machine", *words).stderr)

    def test_differences(self):
        body = edit(RENAMED, "72h", "2d", "  wave:", "  hail:", "to: READY}", "to: READY, when: total > 0}")
        self.assertEqual(self.plan(2, body + "keep: 9d\n", RENAMES, status=0)["machines"][0]["changes"], [
            "~ machine differences: keep", "~ attribute account: renamed from customer",
            "~ attribute barcode: renamed from code", "~ attribute mobile: renamed from phone, personal",
            "~ state READY: renamed from PACKED, timeout (no_show after 2d, was no_show after 3d)",
            "- event wave", "+ event hail", "~ event pack: when"])
        roles = self.plan(2, edit(BAG, "buyer", "client"))["hazards"][0]["message"]
        self.assertRegex(roles, "`client` becomes.*`buyer` is no longer")

    def test_effect(self):
        van = ("initial: A\nattributes: {effect: {type: string}}\nstates: {A: {}, B: {final: true}}\n"
               "events: {go: {from: A, to: B, then: [{order: effect, event: wave}]}}\n")
        self.put(1, van, None, "van")
        files = self.yaml(2, edit(BAG, "wave", "hail")), self.yaml(2, edit(van, "wave", "hail"), None, "van")
        self.assertEqual(counts(self.json("machine", "plan", files[0], status=4)), {"effect": 0})
        self.ctl("machine", "plan", *files)
        self.call("order.create", id="van", machine="van")
        self.assertEqual(counts(self.json("machine", "plan", *files, status=4)), {"effect": 0, "enters": 1})

    def test_retention(self):
        self.bag(1, "pack", "collect", phone="5")
        self.bag(2, "pack", "collect")
        self.bag(3)
        self.cluster.advance(5 * HOUR)
        self.bag(4, "pack", "collect", phone="5")
        self.assertEqual(counts(self.plan(2, BAG + "keep: 4h\n")), {"retention": 2})
        self.assertEqual(counts(self.plan(2, BAG + "forget: 4h\n")), {"retention": 1})
        for body in BAG + "keep: 6h\n", edit(BAG, "note: {", "note: {personal: true, "):
            self.assertEqual(counts(self.plan(2, body)), {"retention": 0})

    def test_owners(self):
        self.bag(1, "pack", "collect", note="n")
        for pair in ("[phone]", "[phone, note]"), ("is: customer", "is: id"):
            self.assertEqual(counts(self.plan(2, edit(BAG, *pair))), {"owners": 0})
        self.plan(2, edit(BAG, "[phone]", "[phone, a]", "  note:", "  a: {type: list}\n  note:"), status=0)

    def test_attributes_that_only_ended_orders_have(self):
        """The buyer would lose sight of an old value, or see one that was hidden."""
        self.bag(1, "pack", "collect", note="n")
        shown, removed = edit(BAG, "[phone]", "[phone, note]"), edit(BAG, "  note: {type: string}\n", "")
        self.put(2, removed, "drop: [note]")
        self.assertEqual(counts(self.plan(3, shown)), {"owners": 0})
        self.put(3, shown)
        self.assertEqual(counts(self.plan(4, removed, "drop: [note]")), {"owners": 0})

    def test_copy_that_erasure_would_miss(self):
        self.bag(1, phone="1")
        copy = edit(BAG, "  note:", "  contact: {type: string}\n  note:")
        for step in "default: {contact: phone}", "set: {contact: phone}":
            self.assertIn("`contact` would keep personal data", messages(self.plan(2, copy, step))["enters"])
            self.plan(2, edit(copy, "contact: {", "contact: {personal: true, "), step, status=0)
        self.put(2, copy, "default: {contact: phone}")
        self.assertEqual(counts(self.migrate(status=4)), {"enters": 1})

    def test_old_orders_fail_no_later_plan(self):
        self.bag(1)
        self.assertEqual(messages(self.plan(2, SHORTER)),
                         {"enters": "the order gets new rules: the state `PACKED` has changed"})
        self.put(2, SHORTER)
        for later in (2, SHORTER), (3, SHORTER + "  touch: {from: NEW}\n"):
            self.assertIn("live orders of version 1", self.plan(*later, status=0)["unchecked"][0])
        self.assertIn("The plan is incomplete", self.ctl("machine", "plan", self.yaml(2, SHORTER)).stdout)
        self.assertEqual(counts(self.migrate(status=4)), {"enters": 1})

    def test_many_changes_hide_no_other_reason(self):
        self.put(2, BAG + "".join(f"  e{i}: {{from: NEW}}\n" for i in range(20)))
        self.bag(1)
        self.bag(2, "pack")
        ending = 3, BAG, "states: {PACKED: DONE}"
        plan = self.plan(*ending)
        self.put(*ending)
        for result in plan, self.migrate(*ALL):
            self.assertRegex(messages(result)["enters"],
                             r"`e0` is removed, .*and more; the order in `PACKED` ends in `DONE` \(1\)$")

    def test_put_checks_all_files_first(self):
        error = self.json("machine", "put", self.yaml(2, BAG), self.yaml(4, BAG), status=4)
        self.assertIn("Versions must be consecutive", str(error))
        self.assertEqual(self.call("machine.get", machine=self.name)["version"], 1)

    def test_a_refusal_names_the_version(self):
        order = self.bag(1, "pack")
        self.put(2, edit(BAG, "wave", "hail"))
        self.assertIn("has version 1", self.ctl("order", "transition", order, "hail", status=4).stderr)


class Migrations(bags.Test):
    def test_new_rules_end_no_order(self):
        """An order reaches a mapped state after the plan. A later page has only new rules."""
        def consents(result):
            return [(one["kind"], one["consent"], one["accepted"]) for one in result["hazards"]]

        late = self.bag("late")
        ending = 2, SHORTER, "states: {PACKED: DONE}"
        self.assertEqual(consents(self.plan(*ending)), [("enters", "rules", False)])
        plan = "machine", "plan", self.yaml(*ending)
        self.assertIn("add --accept rules\n", self.ctl(*plan, status=4).stdout)
        for word in "rules", "enters":
            self.assertEqual(consents(self.json(*plan, "--accept", word)), [("enters", "rules", True)])

        self.call("order.transition", id=late, event="pack")
        self.fill(1001)
        self.assertIn("add --accept enters\n", self.ctl(*plan, *NEW_RULES, status=4).stdout)
        self.assertIn("With `rules` instead", self.ctl(*plan, status=4).stdout)
        self.assertNotIn("With `rules` instead", self.ctl(*plan, *NEW_RULES, status=4).stdout)
        self.put(*ending)
        result = self.migrate(*NEW_RULES, status=4)
        self.assertEqual((result["migrated"], result["left"], consents(result)),
                         (1001, 1, [("enters", "enters", False)]))
        self.assertEqual(self.get(late)["machine_version"], 1)
        self.migrate("--accept", "enters")
        self.assertTrue(self.get(late)["final"])

    def test_steps(self):
        full, empty = self.bag(1, phone="5", note="n", total=1, goods={"mug": 2}), self.bag(2)
        self.put(2, RENAMED, RENAMES + ", drop: [note], default: {mobile: '\"unknown\"', total: 5}, "
                                       "set: {total: total + sum(goods)}")
        self.assertEqual(self.migrate("--dry-run", *ALL)["migrated"], 2)
        result = self.migrate(*NEW_RULES, status=4)
        self.assertEqual((result["migrated"], result["left"], counts(result)),
                         (1, 1, {"enters": 2, "values": 1}))
        self.assertEqual(self.get(empty)["attributes"], {"mobile": "unknown", "total": 5})
        self.assertEqual(self.get(full)["version"], 1)
        self.assertEqual(self.call("order.refusals", machine=self.name)["refusals"], [])
        self.ctl("machine", "migrate", self.name, "--accept", "refused", status=2)
        self.migrate("--accept", "enters,values,consumer")
        self.assertEqual(self.get(full)["attributes"], {"mobile": "5", "total": 3, "goods": {"mug": 2}})
        self.refused(203, self.call, "order.transition", id=full, event="pack", expect_version=1)

    def test_refusals(self):
        self.bag(1, "pack", note="n", total=0, code="k")
        for body, migrate, why in (
                (edit(BAG, "PACKED", "READY"), None, "the state `PACKED` is gone"),
                (edit(BAG, "note", "remark"), None, "`note` is no longer declared"),
                (edit(BAG, "immutable: true", "min: 1"), None, "`total` is below"),
                (BAG, "set: {total: 1 / total}", "division by zero"),
                (edit(BAG, "note: {type: string", "note: {type: list"), "set: {note: note}", "not fit")):
            self.assertIn(why, self.plan(2, body, migrate)["hazards"][0]["message"])
        self.bag(2, note="n" * 33000)
        self.assertIn("limit of its attributes", str(self.plan(2, BAG, "default: {phone: note}")))

    def test_a_bad_version_is_passed(self):
        order = self.bag(1, "pack", note="n")
        self.cluster.advance(HOUR)
        deadline = self.get(order)["deadline"]
        self.put(2, edit(BAG, "72h", "72s", "note", "typo"))
        self.put(3, BAG)
        self.assertEqual(self.migrate()["migrated"], 1)
        self.assertEqual(self.get(order)["deadline"], deadline)

    def test_timeouts_that_are_over(self):
        def reminding(hours):
            return edit(BAG, "timeout: {after: 72h, event: no_show}", "timeouts: [{after: 72h, event: "
                        f"no_show}}, {{after: {hours}h, event: wave}}]", ", restart: true", "")

        self.call("order.create", id="imported", machine=self.name, state="PACKED", since=1)
        self.put(2, BAG + "description: d\n")
        self.migrate()
        self.assertIsNone(self.get("imported")["deadline"])
        self.put(3, reminding(9))
        order = self.bag(1, "pack")
        self.cluster.advance(10 * HOUR)
        self.put(4, reminding(5))
        self.assertEqual(self.migrate(*NEW_RULES, status=4)["hazards"][0]["examples"], ["imported"])
        self.cluster.advance(62 * HOUR)
        self.assertEqual([event["event"] for event in self.history(order)[2:]], ["wave", "@amend", "no_show"])

    def amend(self, order, version, **params):
        return self.call("order.amend", id=order, reason="r", machine_version=version, explain=True, **params)

    def test_amendments(self):
        order = self.bag(1, "pack", note="n", goods={"mug": 2})
        self.cluster.advance(50 * HOUR)
        before = self.get(order)
        self.put(2, edit(BAG, "PACKED", "READY"))
        newer = self.bag(2, "pack")
        self.put(3, SHORTER)
        self.assertRegex(self.ctl("order", "amend", order, "--state", "DONE", "-a", "note=m", "--dry-run")
                         .stderr, "(?s)releases 2 of `stock/mug`.*`note` is replaced")
        self.assertEqual(counts(self.amend(order, 3, dry_run=True)), {"timeout": 1})
        emptied = self.amend(order, 3, migration=True, attributes={"goods": None}, dry_run=True)
        self.assertEqual(counts(emptied), {"timeout": 1, "enters": 1, "stock": 1, "values": 1})
        self.amend(order, 2, migration=True, state="READY")
        after = self.get(order)
        self.assertEqual((after["entered_at"], after["deadline"]), (before["entered_at"], before["deadline"]))
        self.assertEqual(self.history(order)[-1]["renamed_from"], "PACKED")
        self.assertEqual(self.ids(state="READY"), [newer, order])
        self.assertEqual(self.ids(state="READY", entered_before=before["entered_at"] + 1), [order])
        self.call("order.transition", id=order, event="collect", expect_version=before["version"])

    def test_one_order_by_hand(self):
        order = self.bag(1, total=8)
        self.put(2, BAG, "set: {total: total * 100}")
        self.assertIn("is skipped", str(self.amend(order, 2, dry_run=True)["hazards"]))
        self.amend(order, 2, migration=True)
        self.assertEqual(self.get(order)["attributes"], {"total": 800})
        self.assertIn("not reverted", str(self.amend(order, 1)["hazards"]))

    def test_repeats_and_cuts(self):
        ids = self.fill(1000, note="n" * 3000)  # Several pages of a plan, and several entries.
        self.assertEqual(counts(self.plan(2, BAG, "drop: [note]")), {"values": 1000})
        self.put(2, BAG, "drop: [note]")
        params = {"machine": self.name, "machine_version": 2, "accept": ["values"], "run": "r"}
        for some, migrated in ((ids, 1000), (ids, 1000), ([ids[0], "none"], 0)):
            result = self.call("order.migrate", ids=some, **params)
            self.assertEqual((result["migrated"], result["left"]), (migrated, 0))
        self.assertEqual(self.get(ids[-1])["version"], 2)
        self.refused(100, self.call, "order.migrate", ids=[*ids, "more"], **params)
        self.refused(100, self.call, "order.migrate", ids=ids, **{**params, "accept": ["refused"]})
        self.refused(100, self.call, "machine.plan", machine=self.name, sources=["a"] * 65)

    def test_many_reasons(self):
        goods = {f"g{i}": 1 for i in range(40)}
        for name in goods:
            self.call("resource.put", kind="stock", name=name, capacity=1)
        result = self.json("order", "amend", self.bag(1, goods=goods), "--state", "PACKED", "--dry-run")
        self.assertEqual(list(result["hazards"][0]["reasons"])[16:], ["and more"])


# Each is an edit of the definition, and a step under `migrate`.
CHANGES = (
    (("72h", "30h"), None),
    (("NEW: {", "NEW: {holds: [stock]"), None),
    (("PACKED: {holds: [stock], ", "PACKED: {"), None),
    (("immutable: true", "max: 7"), None),
    (("personal: true", "required: true"), None),
    (("  note: {type: string}\n", ""), "drop: [note]"),
    ((), "states: {NEW: PACKED}"),
    ((), "states: {PACKED: DONE}"),
    ((), "default: {phone: id}"),
    ((), "default: {code: '\"taken\"'}"),
    ((), "set: {total: 'min(total, 5)'}"),
    (("customer", "account"), "attributes: {customer: account}"),
)
# The other changes give every order new rules.
SAME_RULES = (*CHANGES[5:8], CHANGES[-1])


class Forecasts(bags.Test):
    def create_orders(self):
        self.bag("holder", code="taken", phone="5", total=0)
        for i in range(30):
            events = ("pack", "collect")[:self.rng.choice((0, 0, 1, 1, 2))]
            values = {"customer": "c", "phone": "5", "code": f"k{i}", "note": "n", "total": i % 10,
                      "goods": {"mug" if events or i % 4 else "sold_out": 1}}
            self.bag(i, *events, **{name: value for name, value in values.items() if self.rng.random() < 0.8})
            self.cluster.advance(2 * HOUR)

    def observe(self, before, has_new_rules=False):
        """Returns the hazards that the order has really met."""
        later = self.history(before["id"])[before["version"]:]
        if not later:
            return [] if before["final"] else ["refused"]
        changed = set(later[0]["attributes"]) & set(before["attributes"]) - {"customer"}
        met = {"timeout": len(later) > 1, "enters": has_new_rules or later[0]["from"] != later[0]["to"],
               "stock": "resources" in later[0], "values": changed}
        return [kind for kind in met if met[kind]]

    def test_random_changes(self):
        for number, first in enumerate(CHANGES):
            self.begin(f"random{number}")
            self.create_orders()
            body, files = BAG, []
            changes = [first, *self.rng.sample([other for other in CHANGES if other != first], number % 3)]
            if CHANGES[7] in changes and CHANGES[6] in changes:
                changes.remove(CHANGES[6])  # The holder would end, and the others compete for its code.
            for version, (pair, migrate) in enumerate(changes, 2):
                body = edit(body, *pair)
                files.append(self.yaml(version, body, migrate))
            orders = self.call("order.list", machine=self.name)["orders"]
            plan = self.json("machine", "plan", *files, status=None)
            self.ctl("machine", "put", *files)
            self.assertEqual(self.migrate(status=None)["hazards"], plan["hazards"], changes)
            self.cluster.advance(0.001)
            self.assertLessEqual({kind for order in orders for kind in self.observe(order)}, {"refused"})
            self.assertEqual(counts(self.migrate(*ALL, status=None)), counts(plan), changes)
            self.cluster.advance(0.001)
            has_new_rules = any(change not in SAME_RULES for change in changes)
            met = collections.Counter(kind for order in orders for kind in self.observe(order, has_new_rules))
            self.assertEqual(met, counts(plan), changes)
