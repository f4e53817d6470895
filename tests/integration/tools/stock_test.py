#!/usr/bin/python3
"""
Goal: `resource put FILE` sets the stock of a shop from a file. The same file can be sent again, and
rejected rows change nothing.
Method: send small tables and JSON files to a node with quorderctl, and compare the resources.
"""

import json
import os
import pathlib
import subprocess
import tempfile

import quorder
from quorder import BUILD

CTL = BUILD / "tools" / "ctl" / "quorderctl"
SALE = """
machine: sale
version: 1
initial: OPEN
attributes: {goods: {type: counts}, tray: {type: string, required: true}}
resources: {stock: goods, tray: tray}
states: {OPEN: {holds: [stock, tray]}, DONE: {final: true}}
events: {ship: {from: OPEN, to: DONE, spends: [stock]}}
"""


class Stock(quorder.Test):
    nodes = 1
    machines = (SALE,)

    def ctl(self, status, *words, text=None):
        """Runs quorderctl, which must exit with `status`. Returns its standard output and error."""
        environment = dict(os.environ, QUORDER_ENDPOINTS=",".join(self.cluster.addresses()))
        done = subprocess.run([CTL, *words], env=environment, input=text, capture_output=True,
                              timeout=quorder.HANG, check=False, text=True)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout, done.stderr

    def put(self, status, text, *words):
        """Sends a file. Returns the numbers of changed, unchanged and refused rows, and standard error."""
        out, err = self.ctl(status, "resource", "put", "-", "-o", "json", *words, text=text)
        sums = json.loads(out)
        return (sums["changed"], sums["unchanged"], sums["refused"]), err

    def capacities(self, kind):
        page = json.loads(self.ctl(0, "resource", "list", kind, "--all", "-o", "json")[0])
        return {resource["name"]: resource["capacity"] for resource in page["resources"]}

    def test_table_with_other_column_names(self):
        table = "Article;In stock;Price\n" + "".join(f"a-{i};{i};1,50\n" for i in range(1, 301))
        words = ("--kind", "stock", "--map", "Article=name", "--map", "In stock=capacity")
        self.assertEqual(self.put(0, table, *words, "--dry-run")[0], (300, 0, 0))
        self.assertNotIn("a-1", self.capacities("stock"))
        sums, err = self.put(0, table, *words)
        self.assertEqual((sums, err), ((300, 0, 0), "Ignoring columns that resources do not have: Price.\n"))
        self.assertLessEqual({f"a-{i}": i for i in range(1, 301)}.items(), self.capacities("stock").items())
        self.assertEqual(self.put(0, table, *words)[0], (0, 300, 0))
        # The output of `resource list` can be sent as a file.
        page = self.ctl(0, "resource", "list", "stock", "--all", "-o", "json")[0]
        self.assertEqual(self.put(0, page)[0], (0, len(json.loads(page)["resources"]), 0))
        self.assertEqual(self.put(0, page.replace('"capacity": 77,', '"capacity": 78,'))[0][0], 1)

    def test_refused_rows_change_nothing_and_can_be_corrected(self):
        table = ("kind,name,capacity,expect_capacity\n"
                 "stock,mug,\"1,250,000\",\n"
                 "tray,mug,2,\n"
                 "stock,tea,5,4\n"
                 "stock,jam,,\n"
                 "stock,oil,-1,\n"
                 "Zürich,bmw,1,\n"
                 "stock,two,1,\nstock,two,2,\n"
                 "stock,0012,1,\nstock,12,1,\n"
                 ",pen,1,\n"
                 "stock,1.2E+12,1,\n")
        messages = ("line 4: the capacity is 0, not 4.",
                    "line 5: the capacity is missing.",
                    "line 6: `capacity` must be from 0 to 9007199254740992, not -1.",
                    "line 7: no machine uses resources of the kind 'Zürich'.",
                    "line 8: 'stock/two' appears in lines 8 and 9; write one row for it.",
                    "line 9: 'stock/two' appears in lines 8 and 9; write one row for it.",
                    "line 10: the names in lines 10 and 11 differ only in their zeros; write each name "
                    "always in the same way.",
                    "line 12: the kind is missing; --kind KIND sets it for all resources.")
        with tempfile.TemporaryDirectory() as folder:
            refused = pathlib.Path(folder) / "refused.csv"
            for words in (("--dry-run",), ("--refused", str(refused))):
                sums, err = self.put(1, table, *words)
                self.assertEqual(sums, (2, 0, 10), err)
                for message in messages:
                    self.assertIn(message, err)
            self.assertEqual((self.capacities("tray")["mug"], self.capacities("stock")["mug"]), (2, 1250000))
            rows = refused.read_text("utf-8").splitlines()
            self.assertEqual(len(rows), 11)
            corrected = "\n".join((rows[0], rows[1].replace(",5,4,", ",5,0,"))) + "\n"
            self.assertEqual(self.put(0, corrected)[0], (1, 0, 0))
        self.assertEqual(self.capacities("stock")["tea"], 5)

    def test_capacity_of_a_kind_does_not_replace_those_of_a_file(self):
        self.ctl(0, "resource", "put", "tray/*", "4")
        self.assertEqual(self.put(0, "name,capacity\nt-4,4\nt-5,5\n", "--kind", "tray")[0], (1, 1, 0))
        self.ctl(0, "resource", "put", "tray/*", "9")
        trays = self.capacities("tray")
        self.assertEqual((trays["t-4"], trays["t-5"], trays["*"]), (4, 5, 9))

    def test_thousands_need_the_decimal_mark(self):
        table = "name;capacity\nnail;1.000\n"
        sums, err = self.put(1, table, "--kind", "stock")
        self.assertEqual(sums, (0, 0, 1))
        self.assertIn("add --decimal-mark comma if the mark separates thousands", err)
        self.put(0, table, "--kind", "stock", "--decimal-mark", "comma")
        self.assertEqual(self.capacities("stock")["nail"], 1000)

    def test_last_row_without_a_name_is_not_a_total(self):
        sums, err = self.put(1, "name,capacity\nbolt,5\n,7\n", "--kind", "stock")
        self.assertEqual((sums, err), ((1, 0, 1), "line 3: the name is missing.\n"))
        sums, err = self.put(0, "name,capacity\nbolt,5\nTotal,5\n", "--kind", "stock")
        self.assertEqual((sums, err), ((0, 1, 0), "Ignoring line 3, a row of totals.\n"))

    def test_options_of_the_other_form(self):
        for words, message in ((("stock/mug",), "To set a single resource, add its CAPACITY."),
                               (("stock/mug", "1", "--dry-run"), "--dry-run needs a file"),
                               (("-", "--expect-capacity", "1"), "--expect-capacity needs KIND/NAME")):
            self.assertIn(message, self.ctl(2, "resource", "put", *words, text="")[1])
        _, err = self.ctl(2, "resource", "put", "-", text="SKU,capacity\na,1\n")
        self.assertIn("for example with --map SKU=name", err)
        _, err = self.ctl(1, "resource", "put", "-", "--kind", "stock", text="name,capacity\na,1.5\n")
        self.assertIn("has decimals (1.5 in line 2), but `capacity` is a whole number.", err)


if __name__ == "__main__":
    quorder.main()
