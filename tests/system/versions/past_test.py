"""
Goal: a migration respects an order's past, a later version can add a forgotten `migrate`, enum values can
be renamed, and the plan shows the changed values.
Method: plan and migrate bags on a node with a manual clock. tests/unit/apply/twins_past_test.c and
late_steps_test.c cover random timeouts, chains of defaults and level 8.
"""

from system.versions import bags
from system.versions.bags import BAG, HOUR, NEW_RULES, RENAMED, RENAMES, counts, edit, messages

SIZED = edit(BAG, "  note:", "  size: {type: enum, values: [S, XS, M, L], indexed: true}\n"
                             "  shelf: {type: enum, values: [A, B], unique: true}\n  note:")
RESIZED = edit(SIZED, "S, XS, M, L", "SMALL, MEDIUM, L", "[A, B]", "[TOP, B]")
VALUES = "values: {size: {S: SMALL, XS: SMALL, M: MEDIUM}, shelf: {A: TOP}}"
REMINDED = edit(BAG, "timeout: {after: 72h, event: no_show}",
                "timeouts: [{after: 1h, event: remind}, {after: 72h, event: no_show}]",
                "  wave:", "  remind: {from: PACKED}\n  wave:")


class Past(bags.Test):
    def message(self, *definition):
        return str(messages(self.plan(*definition)))

    def test_missing_value(self):
        self.bag(1, "pack")
        self.bag(2)
        self.bag(3, "pack", note="n")
        body = edit(BAG, "to: PACKED}", "to: PACKED, requires: [note]}")
        plan = self.plan(2, body)
        self.assertEqual(counts(plan), {"enters": 3, "values": 1})
        self.assertIn("no `note`, which every path to `PACKED` sets", messages(plan)["values"])
        self.assertEqual(counts(self.plan(2, body, "default: {note: id}")), {"enters": 3})

    def test_fired_reminder(self):
        self.put(2, REMINDED)
        self.bag(1, "pack")
        self.cluster.advance(2 * HOUR)
        self.assertIn("under another name", self.message(3, edit(REMINDED, "remind", "nag", "1h", "9h")))
        leaving = edit(REMINDED, "remind: {from: PACKED", "remind: {to: DONE, from: PACKED")
        self.assertIn("never takes the order out", self.message(3, leaving))

    def test_correction_skips_an_overdue_reminder(self):
        self.put(2, REMINDED)
        fired = self.bag("fired", "pack")
        self.cluster.advance(2 * HOUR)
        self.call("timeouts.pause")
        self.addCleanup(self.call, "timeouts.resume")
        overdue, entering = self.bag("overdue", "pack"), self.bag("entering")
        self.cluster.advance(2 * HOUR)
        pending = self.bag("pending", "pack")
        self.put(3, REMINDED + "description: next\n")
        self.put(4, edit(REMINDED, "{after: 72h", "{after: 3h, event: remind}, {after: 72h"))

        def reasons(order, version, **params):
            result = self.call("order.amend", id=order, reason="test", machine_version=version,
                               explain=True, dry_run=True, **params)
            return [reason for hazard in result["hazards"] for reason in hazard["reasons"]]

        skipped = ["the timeout `remind` of `PACKED` is overdue, and will not fire"]
        self.assertEqual(reasons(overdue, 3), skipped)
        self.assertEqual(reasons(fired, 4), skipped)  # It has had only the first of two reminders.
        self.assertEqual([reasons(fired, 3), reasons(pending, 3), reasons(entering, 3, state="PACKED"),
                          reasons(overdue, 3, migration=True)], [[]] * 4)
        self.call("order.amend", id=overdue, reason="test", machine_version=3)
        order = self.get(overdue)
        self.assertEqual(order["deadline"]["at"], order["entered_at"] + 72 * HOUR * 10**6)

    def test_correction_moves_the_time_of_a_fired_reminder(self):
        dated = edit(REMINDED, "after: 1h", "at: due", "  note:", "  due: {type: timestamp}\n  note:")
        self.put(2, dated)
        order = self.bag(1, "pack", due=10)
        self.cluster.advance(HOUR)
        self.put(3, edit(dated, "at: due", "at: day", "  due: {", "  due: {type: string}\n  day: {"))
        for day, expected in (10, {"values"}), (11, {"values", "timeout"}):
            result = self.call("order.amend", id=order, reason="test", machine_version=3, explain=True,
                               dry_run=True, attributes={"due": "soon", "day": day})
            self.assertEqual(set(counts(result)), expected)

    def test_ambiguous_pairing(self):
        self.put(2, edit(REMINDED, "{after: 72h", "{after: 9h, event: remind}, {after: 72h"))
        reminded = self.bag(1, "pack")
        self.cluster.advance(2 * HOUR)
        self.bag(2, "pack")
        self.assertIn("`remind` of `PACKED` is skipped", self.message(3, edit(REMINDED, "1h", "8h")))
        self.put(3, edit(REMINDED, "1h", "8h"))
        result = self.migrate(*NEW_RULES, status=4)
        self.assertEqual((result["migrated"], result["hazards"][0]["examples"]), (1, [reminded]))

    def test_forgotten_migrate(self):
        order = self.bag(1, "pack", customer="c", phone="1", code="k")
        self.cluster.advance(HOUR)
        before = self.get(order)
        self.put(2, RENAMED)
        self.assertIn("add `personal: true` to `mobile`", self.put(3, RENAMED, RENAMES, status=4).stderr)
        self.put(3, edit(RENAMED, "loose", "loose, personal: true"), RENAMES)
        self.assertEqual(counts(self.migrate(status=4)), {"enters": 1})
        self.migrate("--accept", "enters")
        after = self.get(order)
        self.assertEqual((after["state"], after["attributes"], after["deadline"]),
                         ("READY", {"account": "c", "mobile": "1", "barcode": "k"}, before["deadline"]))
        self.assertEqual((self.ids(state="READY"), self.ids(state="PACKED")), ([order], []))
        self.assertEqual((self.ids(match={"account": "c"}), self.ids(match={"customer": "c"})), ([order], []))
        self.assertEqual(self.refused(205, self.bag, 2, barcode="k")["held_by"], order)

    def test_enum_values(self):
        self.put(2, SIZED)
        renamed, kept, merged = (self.bag(size, size=size) for size in ("M", "L", "XS"))
        unique = self.bag("A", shelf="A")
        self.assertIn("add it to `values`", self.message(3, RESIZED))
        self.put(3, RESIZED, VALUES)
        self.assertCountEqual(self.migrate(*NEW_RULES, status=4)["hazards"][1]["examples"], [merged, unique])
        self.migrate("--accept", "enters,values")
        self.assertEqual([self.ids(match={"size": size}) for size in ("MEDIUM", "L", "SMALL", "M")],
                         [[renamed], [kept], [merged], []])
        self.assertEqual(self.history(renamed)[-1]["attributes"], {"size": "MEDIUM"})
        self.assertEqual(self.refused(205, self.bag, 2, shelf="TOP")["held_by"], unique)

    def test_invalid_values(self):
        many = ", ".join(f"v{i}: L" for i in range(257))
        for values, why in (("goods: {S: L}", "`goods` is not an enum"),
                            ("size: {S: TINY}", "`TINY` is not a value of `size`"),
                            ("size: {L: SMALL}", "still a value of `size`"),
                            ("size: {XXS: SMALL}", "`XXS` of `size`, which no earlier version has"),
                            (f"size: {{{many}}}", "at most 256 keys")):
            files = self.yaml(2, SIZED), self.yaml(3, RESIZED, f"values: {{{values}}}")
            self.assertIn(why, self.ctl("machine", "check", *files, status=4).stderr)

    def test_samples(self):
        self.put(2, SIZED)
        first = self.bag(1, size="M", total=7, phone="555", note="n" * 300)
        self.bag(2, size="M", total=8)
        steps = VALUES + ", drop: [phone, note], default: {customer: id}, set: {total: total * 100}"
        text = self.ctl("machine", "plan", self.yaml(3, RESIZED, steps), status=4).stdout
        self.assertEqual([line.strip() for line in text.splitlines() if ", as in " in line], [
            f"note is dropped, as in {first}: not shown (large)",
            f"phone is dropped, as in {first}: not shown (personal)",
            f'size is renamed, as in {first}: "M" -> "MEDIUM"',
            f"total is replaced, as in {first}: 7 -> 700",
            f'customer is added, as in {first}: nil -> "{first}"'])
        copied = self.plan(3, SIZED, "default: {customer: phone}", status=None)["machines"][0]["samples"]
        self.assertEqual(copied, [
            {"attribute": "customer", "change": "added", "id": first, "hidden": "personal"}])

    def test_limit_of_samples(self):
        self.bag(1)
        names = [f"a{i}" for i in range(33)]
        body = edit(BAG, "  note:", "".join(f"  {name}: {{type: integer}}\n" for name in names) + "  note:")
        plan = self.plan(2, body, f"default: {{{', '.join(f'{name}: 1' for name in names)}}}", status=0)
        self.assertEqual(len(plan["machines"][0]["samples"]), 32)

    def test_help_of_amend_names_the_migration(self):
        self.assertIn("machine migrate", self.ctl("order", "amend", "--help").stdout)
