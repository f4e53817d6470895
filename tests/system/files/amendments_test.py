"""
Goal: an amendment in `order batch` follows the rules of `order amend`, with and without --atomic.
Method: send files to a node with access control, and compare the results, the orders and the audit log.
"""

import json

from system.ctl.repairing import Repairing

SALE = """
version: 1
initial: PAID
attributes: {goods: {type: counts}, cents: {type: integer}, due: {type: timestamp}, note: {type: string}}
resources: {stock: goods}
states: {PAID: {holds: [stock]}, SHIPPED: {final: true}}
events: {edit: {from: PAID, accepts: [cents]}, ship: {from: PAID, to: SHIPPED, spends: [stock]}}
"""
MODES = (), ("--atomic",)


class Amendments(Repairing):
    nodes = 1

    def setUp(self):
        super().setUp()
        self.call("machine.put", source=f"machine: {self.machine}{SALE}")
        self.q.call("resource.put", {"kind": "stock", "name": "mug", "capacity": 100})
        for name in "a", "b":
            self.create(name, cents=1, note="n", goods={"mug": 1})

    def principal(self, name, *words):
        return self.ctl("access", "put", name, *words, token=self.admin).stdout.strip()

    def line(self, name, **keys):
        return {"op": "amend", "id": self.id_of(name), "reason": "fix", **keys}

    def batch(self, lines, *words, status=0, token=None):
        """Returns the error code of each row, or None."""
        self.result = self.ctl("order", "batch", "-", "-o", "jsonl", *words, status=status,
                               input="".join(f"{json.dumps(line)}\n" for line in lines),
                               token=token or self.token)
        self.rows = [json.loads(row) for row in self.result.stdout.splitlines()]
        return [row.get("error", {}).get("code") for row in self.rows]

    def test_lines_apply_in_sequence_and_once(self):
        self.token = self.principal("portal", "--may", "read,write,amend,impersonate")
        for name, mode in zip(("c", "d"), MODES):
            order = self.id_of(name)
            lines = [{"op": "create", "id": order, "machine": self.machine, "attributes": {"note": "n"}},
                     self.line(name, expect_version=1, actor="eva", state=None,
                               attributes={"cents": 2, "due": "2030-01-01", "note": None}),
                     {"op": "transition", "id": order, "event": "edit", "attributes": {"cents": 3}},
                     self.line(name, expect_version=3, attributes={"cents": 4})]
            for replayed in False, True:
                self.assertEqual(self.batch(lines, "--request-id", name, *mode), [None] * 4)
                self.assertEqual([(row["line"], row["receipt"]["version"], row["receipt"]["replayed"])
                                  for row in self.rows], [(n, n, replayed) for n in range(1, 5)])
            self.assertEqual(self.orders()[name].attributes, {"cents": 4, "due": 1893456000 * 10**6})
            event = self.call("order.history", name)["events"][1]
            self.assertEqual((event["event"], event["actor"], event["reason"]), ("@amend", "eva", "fix"))
            self.assertIn(order, self.ctl("audit", "list", "-o", "jsonl", token=self.admin).stdout)
            self.assertEqual(self.batch(lines[1:2], *mode, status=4), ["version_conflict"])

    def test_a_refusal_stops_only_an_atomic_batch(self):
        lines = [self.line("a", expect_version=2), self.line("none"), self.line("a", state="LOST"),
                 self.line("b", attributes={"cents": 2})]
        self.assertEqual(self.batch(lines[::-3], "--atomic", status=4), ["version_conflict"])
        self.assertIn("line 2; nothing was changed", self.result.stderr)
        self.assertEqual(self.values("cents"), {"a": 1, "b": 1})
        self.assertEqual(self.batch(lines, status=4), ["version_conflict", "not_found", "not_found", None])
        self.assertEqual(self.values("cents"), {"a": 1, "b": 2})

    def test_invalid_lines(self):
        before = self.orders()
        lines = [self.line("a", **{key: value}) for key, value in (
            ("reason", None), ("reason", ""), ("state", 1), ("expect_state", "PAID"), ("machine_version", 1),
            ("undoes", 1), ("accept", ["stock"]), ("attributes", {"due": "soon"}), ("reason", "r" * 300))]
        lines.append({"op": "create", "id": self.id_of("c"), "machine": self.machine, "state": "SHIPPED"})
        self.assertEqual(self.batch(lines, status=1), ["bad_request"] * len(lines))
        for line in lines:
            self.batch([self.line("b"), line], "--atomic", status=1)
            self.assertIn("line 2", self.result.stderr)
        self.assertEqual(self.orders(), before)

    def test_stock_needs_consent(self):
        for name, mode in zip(("a", "b"), MODES):
            lines, words = [self.line(name, state="SHIPPED")], ("--request-id", name, *mode)
            self.assertEqual(self.batch(lines, *words, status=4), ["needs_consent"])
            self.assertIn("add --accept stock", self.result.stderr)
            self.batch(lines, *words, "--accept", "values", status=2)
            self.assertEqual(self.orders()[name].state, "PAID")
            self.batch(lines, *words, "--accept", "stock")
            self.assertEqual(self.orders()[name].state, "SHIPPED")

    def test_dry_run(self):
        before = self.orders()
        lines = [self.line("a", attributes={"cents": 2}, request_id="r"), self.line("a", expect_version=2),
                 self.line("b", state="SHIPPED"),
                 {"op": "transition", "id": self.id_of("a"), "event": "ship"}]
        self.assertEqual(self.batch(lines, "--dry-run", status=4),
                         [None, "version_conflict", "needs_consent", "bad_request"])
        self.assertEqual(self.rows[0]["order"]["attributes"]["cents"], 2)
        self.batch(lines[2:3], "--dry-run", "--accept", "stock")
        self.batch(lines, "--dry-run", "--atomic", status=2)
        self.assertEqual(self.orders(), before)

    def test_permissions(self):
        lines = [self.line(name, attributes={"cents": 2}) for name in ("a", "b")]
        writer = self.principal("writer", "--may", "read,write")
        for mode in MODES:
            self.assertEqual(self.batch(lines, *mode, token=writer, status=7), ["forbidden"])
        stranger = self.principal("stranger", "--may", "read,write,amend", "--machine", "other")
        self.assertEqual(self.batch(lines, token=stranger, status=1), ["forbidden"] * 2)
        self.assertEqual(self.values("cents"), {"a": 1, "b": 1})
        self.batch(lines, token=self.principal("corrector", "--may", "read,amend"))
        self.assertEqual(self.values("cents"), {"a": 2, "b": 2})
