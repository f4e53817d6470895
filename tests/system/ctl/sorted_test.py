"""
Goal: `order list` and `order export` sort and bound orders with --by, and no other command accepts it.
Method: run quorderctl against a node with a few invoices.
"""

import json
import re
import shlex
import time

import harness
from system.clients.sorted_test import BILL, create_long_bills

INVOICE = """
machine: invoice
version: 1
initial: OPEN
attributes:
  due_at: {type: timestamp, indexed: true}
  total: {type: integer, indexed: true}
  phone: {type: string, indexed: loose, personal: true}
  tags: {type: list, indexed: true}
  weight: {type: integer}
states:
  OPEN: {}
  BUSY: {timeout: {after: 1h, event: fail}}
  PAID: {final: true}
events:
  take: {from: OPEN, to: BUSY}
  fail: {from: BUSY, to: OPEN}
  pay: {from: OPEN, to: PAID}
"""
DAY_US = 86_400_000_000
MIN, MAX = -2**63, 2**63 - 1


class Sorted(harness.Test):
    nodes = 1
    machines = (INVOICE, BILL)

    @classmethod
    def prepare_cluster(cls):
        super().prepare_cluster()
        node, now = cls.cluster.at(1), time.time_ns() // 1000
        for order, attributes in {
                "later": {"due_at": now + 5 * DAY_US, "total": MAX, "phone": "+43 664 12", "tags": ["red"]},
                "soon": {"due_at": now + DAY_US // 2, "total": 0, "phone": "+43 664 1"},
                "late": {"due_at": 1_577_836_800_000_000, "total": -5, "phone": "+49 30 1"},
                "paid": {"due_at": now - DAY_US, "total": MIN, "tags": ["blue", "rose"]},
                "bare": {}}.items():
            node.call("order.create", id=order, machine="invoice", attributes=attributes)
        node.call("order.transition", id="paid", event="pay")
        for order in "later", "late":
            node.call("order.transition", id=order, event="take")
            node.call("order.transition", id=order, event="fail", reason="bank")

    def run_line(self, line, **options):
        return self.ctl("order", *shlex.split(line), **options)

    def ids(self, line):
        rows = self.run_line(line + " -o jsonl").stdout.splitlines()
        return " ".join(json.loads(row)["id"] for row in rows)

    def test_ranges_combine_with_filters(self):
        for options, expected in {
                "--by due_at": "late paid soon later",
                "--by due_at --below 'in 1d' --state OPEN": "late soon",
                "--by due_at --at-least 2020-01-01 --below now --descending": "paid late",
                "--by due_at --at-least '2020-01-01 00:01' --entered-after '1h ago'": "paid soon later",
                "--by due_at --entered-before '1h ago'": "",
                "--by due_at --below 'in 1d' --match total=0": "soon",
                "--by due_at --at-least now --consistency local": "soon later",
                "--by total --at-least -5 --below 1 --consistency local": "late soon",
                "--by total --below 0": "paid late",
                f"--by total --at-least {MIN} --below {MAX}": "paid late soon",
                "--by phone --prefix +43664": "soon later",
                "--by tags --prefix r": "later paid",
                "--descending --state OPEN": "late later bare soon"}.items():
            for command in "list", "export":
                with self.subTest(command=command, options=options):
                    self.assertEqual(self.ids(f"{command} invoice {options}"), expected)

    def test_ranges_combine_with_histories(self):
        self.assertEqual(self.ids("list invoice --by total --failing --failed fail --all"), "late later")
        self.assertEqual(self.ids("list invoice --by total --at-least 0 --last-reason bank"), "later")
        self.assertEqual(self.ids("list invoice --by total --why --descending -n 2"), "later soon")

    def test_tables_show_the_value(self):
        for options in "", "--why", "--failing":
            table = self.run_line(f"list invoice --by due_at {options}").stdout
            self.assertRegex(table, r"^ID +DUE_AT .*\nlate +2020-01-01T00:00:00Z ")
        self.assertNotIn("by", json.loads(self.run_line("list invoice --by total -n 1 -o jsonl").stdout))

    def test_tables_show_a_renamed_attribute(self):
        first, node = INVOICE.replace("invoice", "renamed"), self.cluster.at(1)
        node.call("machine.put", source=first)
        node.call("order.create", id="old", machine="renamed", attributes={"due_at": DAY_US})
        node.call("machine.put", source=first.replace("version: 1", "version: 2").replace("due_at", "pay_by")
                  + "migrate: {attributes: {due_at: pay_by}}")
        node.call("order.create", id="new", machine="renamed", attributes={"pay_by": 0})
        for name in "due_at", "pay_by":
            self.assertRegex(self.run_line(f"list renamed --by {name} --why --below now").stdout,
                             r"\nnew +1970-01-01T00:00:00Z .*\nold +1970-01-02T00:00:00Z ")

    def test_the_next_page_has_the_same_bound(self):
        first = self.run_line("list invoice --by due_at --at-least 2020-01-01 --below 'in 1d' -n 2")
        options = re.search(r"Continue with (--cursor \S+ --below \S+Z), or", first.stderr)[1]
        self.assertEqual(self.ids(f"list invoice --by due_at --at-least 2020-01-01 {options}"), "soon")

    def test_all_pages_are_read_once(self):
        ids = create_long_bills(self.cluster, 1001)
        self.assertEqual(self.ids("list bill --by name --prefix n --all").split(), ids)
        self.assertEqual(self.ids("export bill --by name --prefix n --descending").split(), ids[::-1])

    def test_an_export_warns(self):
        self.assertIn("can miss orders whose value", self.run_line("export invoice --by total").stderr)
        self.assertNotIn("Warning", self.run_line("export invoice").stderr)

    def test_no_error_shows_the_cursor(self):
        first = self.run_line("list invoice --by phone --prefix +4 -n 1 -o json")
        cursor = json.loads(first.stdout)["cursor"]
        done = self.run_line(f"list invoice --by total --cursor {cursor} -o json", status=1,
                             env={"QUORDER_LOG": "1"})
        self.assertIn("`cursor`", done.stderr)
        self.assertNotIn(cursor, done.output)

    def test_usage_errors(self):
        for options, message in {
                "--below 5": "require --by",
                "--prefix a": "require --by",
                "--by total --newest": "use --descending",
                "--by total --below 5 --prefix a": "cannot be combined",
                "--by total --prefix 5": "`total` is a whole number",
                "--by phone": "`phone` is a string",
                "--by total --at-least 500.00": "such as 1250 cents for 12.50, not '500.00'",
                "--by total --at-least 500.00 --consistency local": "1250 cents",
                "--by total --below now": "--below must be a whole number",
                f"--by total --below {MAX + 1}": "--below ",
                "--by total --below ''": "--below ",
                "--by due_at --below 2027": "--below must be a time"}.items():
            for command in "list", "export":
                done = self.run_line(f"{command} invoice {options}", status=2)
                self.assertEqual(done.stdout, "")
                self.assertIn(message, done.stderr)

    def test_errors_name_the_option_without_an_index(self):
        for options, option in (("--by weight", "--by"), ("--by totl --match total=1", "--by"),
                                ("--by total --match weight=1", "--match")):
            self.assertRegex(self.run_line(f"list invoice {options}", status=1).stderr,
                             f"{option} requires an indexed .*`due_at`")
        self.assertIn("did you mean 'invoice'", self.run_line("list invoce --by total", status=1).stderr)

    def test_other_commands_reject_the_options(self):
        for command in ("order count invoice --why", "order forget -m invoice --match phone=1 --dry-run",
                        "order take invoice OPEN take", "machine migrate invoice", "consumer put all",
                        "consumer update all", "feed tail", "order transition pay --selection file"):
            for option in "--by", "--at-least", "--below", "--prefix":
                self.assertIn(f"has no option {option};",
                              self.ctl(*command.split(), option, "1", status=2).stderr)
