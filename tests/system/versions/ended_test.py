"""
Goal: a plan reads ended orders only if they are counted or affected, and finds the same hazards either way.
Method: plan each kind of change with and without `skip_ended`, and count the pages behind many ended orders.
"""

import re

from system.versions import bags
from system.versions.bags import BAG, HOUR, RENAMED, RENAMES, edit

KEPT = BAG + "forget: 9h\nkeep: 20d\n"
# Each change of KEPT, its step under `migrate`, and whether it affects ended orders.
CHANGES = (
    (("  note:", "  gift: {type: boolean}\n  note:"), None, False),
    (("note: {", "note: {indexed: true, "), None, False),
    (("code: {type: string, unique: true}", "code: {type: string}"), None, False),
    (("72h", "2h"), None, False),
    (("PACKED", "READY"), "states: {PACKED: READY}", False),
    (("keep: 20d", "keep: 10h"), None, True),
    (("keep: 20d", "keep: 30d"), None, True),
    (("forget: 9h", "forget: 4h"), None, True),
    (("forget: 9h\n", ""), None, True),
    (("note: {", "note: {personal: true, "), None, True),
    (("is: customer", "is: id"), None, True),
    (("[phone]", "[phone, note]"), None, True),
    (("customer", "account"), None, True),
    (("  code: {type: string, unique: true}\n", ""), "drop: [code]", False),
    (("  total:", "  sum:", "  shelf: {type: string, indexed: true}\n", ""), "drop: [total, shelf]", True),
)


class Ended(bags.Test):
    def page(self, *definition, **params):
        return self.call("machine.plan", machine=self.name, sources=[self.yaml(*definition).read_text()],
                         **params)

    def test_hazards_are_the_same(self):
        kept = edit(KEPT, "  note:", "  shelf: {type: string, indexed: true}\n  note:")
        self.put(2, kept)
        self.bag(1, "pack", "collect", customer="c", note="n", shelf="s", code="1")
        self.cluster.advance(6 * HOUR)
        self.bag(2, "pack", "collect", customer="c", phone="5")
        self.cluster.advance(5 * HOUR)
        for live in 0, 1:
            for pairs, step, affects in CHANGES:
                with self.subTest(live=live, change=pairs):
                    self.compare((3, edit(kept, *pairs), step), live, affects)
            self.bag(f"live-{live}", "pack", customer="c", code=f"live-{live}")

    def compare(self, definition, live, affects):
        full, short = self.page(*definition), self.page(*definition, skip_ended=True)
        self.assertEqual(full["versions"], [{"version": 2, "live": live, "ended": 2}])
        self.assertNotIn("ended_skipped", full)
        self.assertEqual(short.get("ended_skipped", False), not affects)
        self.assertEqual(short["versions"], full["versions"] if affects
                         else [{"version": 2, "live": 1, "ended": 0}] * live)
        self.assertEqual((short["hazards"], short["samples"]), (full["hazards"], full["samples"]))
        path = self.yaml(*definition)
        table = self.ctl("machine", "plan", path, status=None)
        exact = self.ctl("machine", "plan", path, "-o", "json", status=None)
        self.assertEqual(table.returncode, exact.returncode)
        self.assertEqual(re.findall(r"orders of version 2: (.*)", table.stdout),
                         [f"{live} live, 2 ended"] if affects else ["1 live"] * live)
        self.assertRegex(exact.stdout, r'"ended": ?2')

    def test_state_that_is_final_in_one_version(self):
        self.bag(1, "pack", "collect")
        self.put(2, edit(BAG, "DONE: {final: true}", "DONE: {}\n  GONE: {final: true}")
                 + "  leave: {from: DONE, to: GONE}\n")
        self.bag(2, "pack", "collect")
        self.bag(3, "pack", "collect", "leave")
        self.assertEqual(self.call("machine.plan", machine=self.name, skip_ended=True)["versions"],
                         [{"version": 2, "live": 1, "ended": 0}])

    def test_ended_orders_add_no_pages(self):
        for at in range(0, 21_000, 500):
            self.call("order.batch", atomic=True, operations=[
                {"op": "create", "id": f"ended-{at + i}", "machine": self.name, "state": "DONE"}
                for i in range(500)])
        self.bag(1)
        page = self.page(2, RENAMED, RENAMES, skip_ended=True)
        self.assertEqual((page["versions"], page["cursor"]), ([{"version": 1, "live": 1, "ended": 0}], None))
        self.assertEqual(self.plan(1, BAG, status=0)["machines"][0]["orders"],
                         [{"version": 1, "live": 1, "ended": 21_000}])
