"""
Goal: at an older level, plan and migrate name the checks that they omit, and recommend the upgrade.
Method: plan a rename on a node of an earlier release, and again after the update and `cluster upgrade`.
"""

import json

from harness import BUILD, eventually
from release import updates
from system.versions.linked_test import BAG, CAPTURE, PAYMENT

RELEASE = "ec3dee1d"


class Plan(updates.Updates):
    release = RELEASE
    pytestmark = updates.needs(release)
    nodes = 1

    def write(self, name, version, body):
        file = self.cluster.directory / f"{name}@{version}.yaml"
        file.write_text(f"machine: {name}\nversion: {version}\n{body}")
        return file

    def plan(self, file, status):
        return json.loads(self.cluster.ctl("machine", "plan", file, "-o", "json", status=status).stdout)

    def test_before_and_after_the_upgrade(self):
        self.cluster.ctl("machine", "put", self.write("pay", 1, PAYMENT),
                         self.write("bag", 1, BAG.replace("PAY", "pay")))
        renamed = self.write("pay", 2,
                             PAYMENT.replace("cents", "due") + "migrate: {attributes: {cents: due}}")
        plan = self.plan(renamed, 4)
        self.assertIn("cluster upgrade", str(plan["hazards"]))
        self.assertEqual(plan["unchecked"], [])
        self.cluster.at(1).call("order.create", id="p", machine="pay")
        self.assertIn("cluster upgrade", self.plan(renamed, 4)["unchecked"][0])
        self.restart_with(1, BUILD)
        changed = self.write("bag", 2, BAG.replace("PAY", "pay").replace("clerk", "boss"))
        self.cluster.at(1).call("order.create", id="b", machine="bag")
        self.assertRegex(self.plan(changed, 0)["unchecked"][-1], "changed rules.*cluster upgrade")
        eventually(self.upgrade)
        self.assertEqual(self.plan(renamed, 0)["unchecked"], [])
        self.assertEqual([hazard["kind"] for hazard in self.plan(changed, 4)["hazards"]], ["enters"])


class Migrate(updates.Updates):
    release = "c886e4b0"  # The last release that does not check changed rules.
    pytestmark = updates.needs(release)
    nodes = 1
    write = Plan.write

    def test_note_of_unchecked_rules(self):
        ctl = self.cluster.ctl
        ctl("machine", "put", self.write("pay", 1, PAYMENT))
        for order in "abc":
            ctl("order", "create", order, "pay")
        ctl("machine", "put", self.write("pay", 2, PAYMENT + CAPTURE))
        self.restart_with(1, BUILD)
        self.assertEqual(ctl("machine", "migrate", "pay", "--dry-run").stderr, "")
        changed = self.write("pay", 3, PAYMENT.replace("> 0", "> 9"))
        note = ctl("machine", "plan", changed).stderr.splitlines()[-1]
        self.assertRegex(note, "^Not checked: the changed rules .* version 1 .*cluster upgrade")
        ctl("machine", "put", changed)
        for options in ("--dry-run",), ("--limit", 2):
            self.assertEqual(ctl("machine", "migrate", "pay", *options).stderr.count(note), 1)
        eventually(self.upgrade)
        self.assertNotIn("Not checked", ctl("machine", "migrate", "pay", status=4).stderr)
