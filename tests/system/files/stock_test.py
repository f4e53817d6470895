"""
Goal: `resource put FILE` sets the stock of a shop from a file. The same file can be sent again, and rejected
rows change nothing. With --book, it happens exactly once. A dry run of `order import` or `order send`
predicts the real run, even if orders compete for stock and unique values.
Method: send small tables and JSON files to a node with quorderctl, and compare the resources. Send
each file of orders twice, first as a dry run, and compare the two reports.
"""

import json
import os
import pathlib
import random
import re
import tempfile

import harness
from harness import CTL

SALE = """
machine: sale
version: 1
initial: OPEN
attributes: {goods: {type: counts}, tray: {type: string, required: true}}
resources: {stock: goods, tray: tray}
states: {OPEN: {holds: [stock, tray]}, DONE: {final: true}}
events: {ship: {from: OPEN, to: DONE, spends: [stock]}}
"""
STOCK = harness.definition("stock").read_text()
TRIP = """
machine: trip
version: 1
initial: NEW
attributes:
  code:  {type: string, unique: true}
  rank:  {type: integer, unique: true}
  food:  {type: counts}
  seats: {type: list}
  bus:   {type: string}
  card:  {type: string}
  extra: {type: list}
resources: {food: food, seat: seats, bus: bus}
states:
  NEW:    {holds: [food, seat]}
  BOOKED: {holds: [food, seat, bus]}
  DONE:   {final: true}
  BACK:   {final: true}
events:
  book: {from: NEW, to: BOOKED, accepts: [bus, code], then: [{order: card, event: pay}]}
  undo: {from: BOOKED, to: NEW, accepts: [bus, code]}
  end:  {from: BOOKED, to: DONE, spends: [food]}
  back: {from: NEW, to: BACK, supplies: {food: food}}
"""
CARD = """
machine: card
version: 1
initial: OPEN
attributes: {left: {type: integer, required: true, min: 0}, bill: {type: string}}
states: {OPEN: {}, OVER: {final: true}}
events:
  pay: {from: OPEN, set: {left: left - 1}, then: [{create: bill, id: bill}]}
  new: {from: OPEN, set: {bill: nil}}
  end: {from: OPEN, to: OVER}
"""
BILL = """
machine: bill
version: 1
initial: DUE
states: {DUE: {timeout: {after: 1d, event: pay}}, PAID: {final: true}}
events: {pay: {from: DUE, to: PAID}}
"""


class Stock(harness.Test):
    nodes = 1
    machines = (SALE, STOCK)

    def put(self, status, text, *words):
        """Sends a file. Returns the numbers of changed, unchanged and refused rows, and standard error."""
        out, err = self.ctl("resource", "put", "-", "-o", "json", *words, input=text, status=status)
        sums = json.loads(out)
        return (sums["changed"], sums["unchanged"], sums["refused"]), err

    def capacities(self, kind):
        page = json.loads(self.ctl("resource", "list", kind, "--all", "-o", "json").stdout)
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
        page = self.ctl("resource", "list", "stock", "--all", "-o", "json").stdout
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
                    "line 10: the names in lines 10 and 11 differ only in their zeros or in full-width "
                    "characters; write each name consistently.",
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
        self.ctl("resource", "put", "tray/*", "4")
        self.assertEqual(self.put(0, "name,capacity\nt-4,4\nt-5,5\n", "--kind", "tray")[0], (1, 1, 0))
        self.ctl("resource", "put", "tray/*", "9")
        trays = self.capacities("tray")
        self.assertEqual((trays["t-4"], trays["t-5"], trays["*"]), (4, 5, 9))

    def test_only_a_file_sets_a_name_that_looks_like_a_pattern(self):
        for name in "car@*", "*@2027-03-01":
            _, err = self.ctl("resource", "put", f"stock/{name}", "3", status=2)
            self.assertIn("default of the whole kind with 'stock/*'", err)
            self.assertNotIn(name, self.capacities("stock"))
        self.ctl("resource", "put", "stock/M8*40", "3")
        self.put(0, "name,capacity\ncar@*,4\n", "--kind", "stock")
        stock = self.capacities("stock")
        self.assertEqual((stock["M8*40"], stock["car@*"]), (3, 4))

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
            self.assertIn(message, self.ctl("resource", "put", *words, input="", status=2).stderr)
        _, err = self.ctl("resource", "put", "-", input="SKU,capacity\na,1\n", status=2)
        self.assertIn("for example with --map SKU=name", err)
        _, err = self.ctl("resource", "put", "-", "--kind", "stock", input="name,capacity\na,1.5\n", status=1)
        self.assertIn("has decimals (1.5 in line 2), but `capacity` is a whole number.", err)

    def book(self, status, sort, name, quantities, *words):
        """Books a file. Returns the report and standard error."""
        table = "name,capacity\n" + "".join(f"{article},{count}\n" for article, count in quantities.items())
        out, err = self.ctl("resource", "put", "-", "--kind", "stock", "--book", sort, "--id", name,
                            "-o", "json", *words, input=table, status=status)
        return json.loads(out or "null"), err

    def levels(self, names):
        capacities = self.capacities("stock")
        return {name: capacities.get(name, 0) for name in names}

    def count(self, status, name, text, *words):
        """Books a count. Returns all that the command prints."""
        return "".join(self.ctl("resource", "put", "-", "--kind", "stock", "--book", "counted", "--id", name,
                                *words, input=text, status=status))

    def test_rows_of_one_article_add_up(self):
        table = "name,capacity,expect_capacity\nr-1,2,\nr-2,0,\nr-1,3,0\nr-2,4,\nr-1,3,0\n"
        self.assertIn("line 7: an earlier row of 'r-1' has a different",
                      self.count(1, "r", table + "r-1,1,1"))
        self.assertIn("is 0, not 1", self.count(4, "r", table + "r-2,1,1"))
        self.assertIn("Adding 3 rows to an earlier row of the same item", self.count(0, "r", table))
        self.assertIn("2 booked before", self.count(0, "r", table))
        self.assertEqual(self.levels(["r-1", "r-2"]), {"r-1": 8, "r-2": 4})

    def test_rows_without_a_name_can_be_skipped(self):
        table = "SKU,capacity,title\nu,2,Mug\n,,Photo\n,-7,Gift\n"
        objects = '{"SKU": "u", "capacity": 2}\n{"SKU": "", "capacity": 1}\n{"capacity": 1}\n'
        for text, malformed in (table, ",v,3,Tea\n"), (objects, '{"SKU": [1], "capacity": 3}\n'):
            self.assertIn("COLUMN=name?", self.count(1, "u", text, "--map", "SKU=name"))
            self.count(1, "u", text + malformed, "--map", "SKU=name?")
            self.assertIn("Ignoring 2 rows without a name", self.count(0, "u", text, "--map", "SKU=name?"))
        self.assertEqual(self.levels(["u"]), {"u": 2})

    def test_new_and_similar_names_are_reported(self):
        # The last names are on the second page of the list.
        known = ["00417", "blue plate", "sold out", *(f"n-{i}" for i in range(1000)), "ÖL-1"]
        self.book(0, "counted", "n", dict.fromkeys(known, 0))
        table = "name,capacity\n417,1\nöl-1,1\nblue\xa0plate,1\nsold out,1\nfork,1\nFork,1\n"
        for err in (self.put(0, table, "--kind", "stock", "--dry-run")[1],
                    self.count(0, "n2", table, "--dry-run"), self.count(0, "n2", table)):
            self.assertEqual(re.findall(r"line (\d): warning: .* same as '(.*)'", err),
                             [("2", "00417"), ("3", "ÖL-1"), ("4", "blue plate"), ("7", "fork")])
        self.assertIn("5 items are new to the cluster, first '417' in line 2.", err)
        self.assertNotIn("new", self.count(0, "n3", table))
        err = self.book(0, "received", "n4", {f"N-{i}": 1 for i in range(30)}, "--dry-run")[1]
        self.assertEqual((err.count("warning"), "In all, 30 new names" in err), (20, True))

    def test_a_count_does_not_undo_a_shipment(self):
        self.book(0, "received", "s", {"s": 10})
        self.ctl("order", "create", "sold", "sale", "-a", "goods=s=4", "-a", "tray=sold")
        self.ctl("order", "transition", "sold", "ship")
        table = "name,capacity,expect_capacity\n" + "".join(f"s-{i},1,0\n" for i in range(300))
        for words in (), ("--dry-run",):
            self.assertRegex(self.count(4, "s2", table + "s,9,10", *words),
                             "(?s)line 302: the capacity of 's' is 6, not 10.*booked nothing")
        self.assertEqual(self.levels(["s", "s-0"]), {"s": 6, "s-0": 0})
        for report in "301 booked,", "301 booked before":
            self.assertIn(report, self.count(0, "s2", table + "s,5,6"))
        self.assertEqual(self.levels(["s", "s-0"]), {"s": 5, "s-0": 1})

    def test_the_node_checks_capacities_in_the_same_step(self):
        count = {"id": "x", "machine": "stock", "attributes": {"counted": {"x": 9}},
                 "expect_capacity": {"stock": {"x": 0}}}
        delivery = {"id": "x-in", "machine": "stock", "attributes": {"received": {"x": 2}}}
        with self.cluster.client() as client:
            details = self.refused(203, client.call, "order.batch", atomic=True,
                                   operations=[{"op": "create", **one} for one in (delivery, count)])
            self.assertEqual((details["capacity"], details["index"]), (2, 1))
            self.assertEqual(client.call("order.refusals", id="x")["refusals"][0]["details"]["capacity"], 2)
            for wrong in ({"tray": {"x": 1}}, {"stock": 0}, {"stock": None}, {"stock": {"x": "0"}},
                          {"stock": {"x": None}}, {"stock": {"": 0}}, {"stock": {"x" * 129: 0}}):
                details = self.refused(100, client.call, "order.create", **count | {"expect_capacity": wrong})
                self.assertIn("expect_capacity", details["field"])
            client.call("order.create", **count, request_id="x")
            self.assertTrue(client.call("order.create", **count, request_id="x")["replayed"])
            self.refused(206, client.call, "order.create", **count | {"expect_capacity": {}}, request_id="x")
            self.refused(203, client.call, "order.create", **count | {"id": "x2"}, state="BOOKED")
        self.assertEqual(self.levels(["x"]), {"x": 9})

    def test_a_booking_happens_once(self):
        goods = {f"b-{i}": i + 1000 for i in range(513)}
        sums = {"articles": 513, "orders": 3}
        self.assertEqual(self.book(0, "received", "note", {**goods, "none": 0}, "--reason", "truck")[0],
                         {**sums, "booked": 513, "booked_before": 0})
        for reason in "truck", "again":
            self.assertEqual(self.book(0, "received", "note", goods, "--reason", reason)[0],
                             {**sums, "booked": 0, "booked_before": 513})
        for sort, other in (("received", {**goods, "b-512": 7}), ("received", {**goods, "more": 1}),
                            ("received", dict(list(goods.items())[:300])), ("lost", goods)):
            err = self.book(4, sort, "note", other)[1]
            self.assertIn("The id 'note' was used for another file or order", err)
            self.assertIn("has booked nothing", err)
        self.assertEqual(self.levels([*goods, "more"]), {**goods, "more": 0})

    def test_losses_are_checked_first_and_a_booking_can_continue(self):
        goods = {f"c-{i}": 1000 for i in range(300)}
        typo = {**goods, "c-299": 1001}
        self.book(0, "counted", "count", goods)
        for words in (), ("--dry-run",):
            sums, err = self.book(4, "lost", "fire", typo, *words)
            self.assertEqual([sums["booked"], *map(sums["error"].get, ("code", "resource", "available"))],
                             [0, "insufficient", "stock/c-299", 1000])
            self.assertIn("line 301: the loss is 1001, but the capacity is 1000.", err)
            self.assertIn("The capacity of `stock/c-299` is only 1000", err)
        self.assertEqual(self.levels(goods), goods)
        # Booked losses are not checked against the capacities that they have lowered.
        self.book(0, "lost", "fire", dict(list(goods.items())[:256]))
        err = self.book(4, "lost", "fire", typo)[1]
        self.assertRegex(err, "256 of 300 items are booked: those before line 258.\n.*the same --id")
        self.assertIn("'fire-1' does not match the rows from line 2 on",
                      self.book(4, "lost", "fire", {**goods, "c-0": 1})[1])
        self.assertEqual(self.book(0, "lost", "fire", goods)[0],
                         {"articles": 300, "orders": 2, "booked": 44, "booked_before": 256})
        self.assertEqual(set(self.levels(goods).values()), {0})

    def test_an_amendment_does_not_change_what_was_booked(self):
        self.book(0, "received", "typo", {"m-1": 10})
        self.ctl("order", "amend", "typo-1", "-a", "received=m-1=1", "--reason", "typo")
        self.book(4, "received", "typo", {"m-1": 1})
        self.assertEqual(self.book(0, "received", "typo", {"m-1": 10})[0]["booked_before"], 1)
        self.assertIn("The capacity of `stock/m-1` is only 10.",
                      self.ctl("order", "create", "all", "stock", "-a", "lost=m-1=11", status=4).stderr)
        self.assertIn("adds 10 stock/m-1", self.ctl("order", "history", "typo-1").stdout)

    def test_a_dry_run_predicts_a_booking(self):
        self.book(0, "counted", "d", {"d-1": 5, "d-2": 3})
        for sort, changed in ("counted", ["d-1"]), ("received", ["d-1", "d-2"]), ("lost", ["d-1", "d-2"]):
            booking = (0, sort, f"d-{sort}", {"d-1": 2, "d-2": 3})
            before = self.levels(changed)
            preview = self.book(*booking, "--dry-run")[0]
            self.assertEqual(self.levels(changed), before)
            changes = preview.pop("changes")
            self.assertEqual(preview, {**self.book(*booking)[0], "dry_run": True})
            self.assertEqual([(one["name"], one["capacity_before"], one["capacity"]) for one in changes],
                             [(name, before[name], after) for name, after in self.levels(changed).items()])
            self.assertEqual(self.book(*booking, "--dry-run")[0]["changes"], [])

    def test_the_feed_of_a_resource(self):
        for name, article in ("f", "f-a"), ("g", "f-b"), ("i", "f-a"):
            self.book(0, "received", name, {article: 1})
        for words, ids in (("--no-follow", ["f-1", "i-1"]), ("-n 2", ["f-1", "i-1"]),
                           ("-n 1 --id g-1 --id i-1", ["i-1"])):
            out = self.ctl(*f"feed tail --from-seq 1 -o jsonl --resource stock/f-a {words}".split()).stdout
            self.assertEqual([json.loads(line)["id"] for line in out.splitlines()], ids)

    def test_forgetting_a_booking_reports_what_it_erases(self):
        self.book(0, "received", "e", {"e": 1}, "--actor", "bob")
        out, err = self.ctl("order", "forget", "e-1", "--reason", "request")
        self.assertRegex(out, "erased +the actor, reason and trace of each event")
        self.assertIn("If attributes have personal data too", err)
        self.assertNotIn("bob", self.ctl("resource", "history", "stock/e").stdout)
        self.assertEqual(self.book(0, "received", "e", {"e": 1})[0]["booked_before"], 1)

    def test_the_audit_log_needs_the_secret(self):
        self.assertRegex(self.ctl("audit", "list", status=7).stderr,
                         "add --secret-file .* If the cluster has no secret")

    def test_history(self):
        self.ctl("resource", "put", "stock/h", "5")
        self.book(0, "lost", "h", {"h": 2}, "--reason", "dropped", "--actor", "bob")
        first = json.loads(self.ctl("resource", "history", "stock/h", "-n", "1", "-o", "json").stdout)
        self.assertEqual([(one["id"], one["actor"], one["reason"], one["capacity"], one["capacity_change"])
                          for one in first["changes"]], [("h-1", "bob", "dropped", 3, -2)])
        self.assertEqual((first["more"], first["complete"]), (True, True))
        out, err = self.ctl("resource", "history", "stock/h", "--cursor", first["cursor"])
        self.assertRegex(out, r"\n\S+ +- +@put +5 +5 +0 +0 ")
        self.assertEqual(err, "")

    def test_long_names_need_more_orders(self):
        goods = {f"{i:03}".ljust(128, "x"): 2**40 for i in range(256)}
        self.assertEqual(self.book(0, "received", "long", goods)[0]["orders"], 3)
        self.assertEqual(self.levels(goods), goods)

    def test_an_invalid_booking_sends_nothing(self):
        for row, problem in (("stock,*,1,", "cannot be booked"), ("tray,a,1,", "only the kind 'stock'"),
                             (f"stock,good,{2**53},", "too large"), ("stock,a,,", "capacity is missing")):
            err = self.ctl("resource", "put", "-", "--book", "received", "--id", "bad",
                           input=f"kind,name,capacity,expect_capacity\nstock,good,1,\n{row}\n",
                           status=1).stderr
            self.assertRegex(err, f"line 3: .*{problem}.*\n.*nothing was booked")
        self.assertEqual(self.levels(["good"]), {"good": 0})
        err = self.ctl("resource", "put", "-", "--book", "lost", "--id", "x",
                       input="name,capacity\ntray/a,1\n", status=1).stderr
        self.assertIn("needs a machine 'tray'", err)
        for words in ("- --book lost", "- --book found --id x", "- --id x", "stock/a 1 --reason x",
                      "stock/a 1 --book lost --id x",
                      "- --book lost --id " + "x" * 122):
            self.ctl("resource", "put", *words.split(), input="name,capacity\nstock/a,1\n", status=2)


class Retention(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def test_an_incomplete_history_is_marked(self):
        with self.cluster.client(self.rng) as client:
            client.call("machine.put", source=STOCK + "keep: 1d\n")
            client.call("order.create", id="old", machine="stock", attributes={"received": {"mug": 1}})
            self.cluster.advance(2 * 86400)
            client.call("order.create", id="new", machine="stock", attributes={"received": {"mug": 1}})
        words = ("resource", "history", "stock/mug")
        harness.eventually(lambda: "Earlier changes are missing" in self.ctl(*words).stderr)
        self.assertIs(json.loads(self.ctl(*words, "-o", "json").stdout)["complete"], False)


class DryRuns(harness.Test):
    nodes = 1
    machines = (TRIP, CARD, BILL)

    def setUp(self):
        self.client = self.cluster.client(self.rng)
        self.addCleanup(self.client.close)

    def run_file(self, command, rows, *words, **variables):
        """Sends rows with `order COMMAND`. Returns the exit status, the counts, the reason for each refused
        id, and standard error."""
        refused = self.cluster.directory / "refused.jsonl"
        environment = dict(os.environ, QUORDER_ENDPOINTS=",".join(self.cluster.addresses()), **variables)
        done = harness.run([CTL, "order", command, "-", "-o", "json", "--refused", refused, *words],
                           env=environment, input="".join(json.dumps(row) + "\n" for row in rows),
                           capture_output=True, timeout=harness.HANG, check=False, text=True)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        self.assertNotRegex(done.stderr, harness.FAULTS)
        sums = json.loads(done.stdout)
        del sums["dry_run"]
        reasons = [json.loads(line) for line in refused.read_text().splitlines()]
        messages = re.sub(r"(?m)^\d+ %: .*\n", "", done.stderr)  # A slow run prints its progress.
        return done.returncode, sums, [(row["id"], row["refused_because"]) for row in reasons], messages

    def compare(self, command, rows, *words, machine="trip"):
        """Checks that a dry run writes nothing and predicts the real run. Returns counts and reasons."""
        words = ("-m", machine, *words)
        before = self.client.call("cluster.status")["digest"]["value"]
        predicted = self.run_file(command, rows, *words, "--dry-run")
        self.assertEqual(self.client.call("cluster.status")["digest"]["value"], before)
        real = self.run_file(command, rows, *words)
        for part, real_part in zip(predicted, real):
            self.assertEqual(part, real_part)
        return real[1], dict(real[2])

    def create(self, order, machine="trip", **attributes):
        self.client.call("order.create", id=order, machine=machine, attributes=attributes)

    def put(self, kind, name, capacity):
        self.client.call("resource.put", kind=kind, name=name, capacity=capacity)

    def test_placed_orders_compete_with_the_cluster_and_with_earlier_rows(self):
        self.put("food", "*", 2)
        self.put("food", "soup", 5)
        self.put("bus", "big", 2)
        self.create("old", code="taken", rank=1, food={"soup": 2, "tea": 2}, seats=["a1"])
        self.put("food", "tea", 1)
        rows = {"p-1": {"code": "taken"}, "p-2": {"code": "taken", "state": "DONE"}, "p-3": {"rank": 1},
                "p-4": {"code": "new", "food": {"soup": 4}}, "p-5": {"code": "new", "food": {"soup": 3}},
                "p-6": {"code": "new"}, "p-7": {"food": {"soup": 1}}, "p-8": {"food": {"tea": 1}},
                "p-9": {"food": {"jam": 2}}, "p-10": {"food": {"jam": 1}},
                "p-11": {"seats": ["a2", "a1"]}, "p-12": {"seats": ["a2", "a3"]}, "p-13": {"seats": ["a3"]},
                "p-14": {"state": "BOOKED", "bus": "big"}, "p-15": {"state": "BOOKED", "bus": "big"},
                "p-16": {"state": "BOOKED", "bus": "big"}, "p-17": {"bus": "big"}, "old": {},
                "p-18": {"created_at": "1969-01-01"}, "p-19": {"extra": json.loads("[" * 16 + "]" * 16)}}
        rows = [{"id": name, "state": "NEW", **row} for name, row in rows.items()]
        sums, reasons = self.compare("import", rows)
        self.assertEqual(list(reasons), [f"p-{n}" for n in (1, 3, 4, 6, 7, 8, 10, 11, 13, 16)] + ["old", "p-18"])
        self.assertIn("p-5", reasons["p-6"])
        self.assertIn("old", reasons["p-11"])
        self.assertEqual(self.compare("import", rows)[0]["there_already"], sums["imported"])

    def test_orders_that_have_changed_since_their_import(self):
        for prefix, words in (("m", ()), ("n", ("--events",))):
            rows = [{"id": f"{prefix}-{n}", "state": "BOOKED", "created_at": "2024-01-01"} for n in range(4)]
            rows[3]["entered_at"] = "2024-01-02"
            self.compare("import", rows, *words)
            for row in rows:
                self.client.call("order.transition", id=row["id"], event="end")
            rows[1]["created_at"] = "2024-02-02"
            rows[2]["rank"] = 77
            sums, reasons = self.compare("import", rows, *words)
            self.assertEqual((sums["there_already"], list(reasons)), (2, [f"{prefix}-1", f"{prefix}-2"]))
        self.assertEqual(self.compare("import", rows)[0]["refused"], 4)

    def test_unique_values_of_other_versions(self):
        for version in (3, 4):
            source = TRIP.replace("machine: trip", "machine: tour").replace("version: 1", f"version: {version}")
            self.client.call("machine.put", source=source)
            self.create(f"v-{version}", "tour", code=f"v{version}", seats=[f"v{version}"])
        rows = [{"id": f"w-{n}", "state": "NEW", "code": f"v{n}"} for n in (3, 4, 5)]
        self.assertEqual(list(self.compare("import", rows, machine="tour")[1]), ["w-3", "w-4"])

    def test_effects_on_other_orders(self):
        self.create("empty", "card", left=0)
        self.create("used", "card", left=2)
        for event in ("pay", "new"):
            self.client.call("order.transition", id="used", event=event)
        cards = ("empty", "missing", "used", "used")
        rows = [{"id": f"e-{n}", "state": "BOOKED", "card": card} for n, card in enumerate(cards)]
        self.assertEqual(list(self.compare("import", rows, "--events")[1]), ["e-0", "e-1", "e-3"])

    def test_sent_rows_see_the_rows_before_them(self):
        self.create("s-1", code="s")
        self.create("s-2")
        self.client.call("order.transition", id="s-1", event="book", attributes={"bus": "s"})
        rows = [{"id": "s-2", "state": "BOOKED", "bus": "s"}, {"id": "s-1", "state": "DONE"},
                {"id": "s-2", "state": "BOOKED", "bus": "s", "code": "s"}, {"id": "s-2", "state": "DONE"},
                {"id": "s-2", "state": "DONE"}]
        self.assertEqual(self.compare("send", rows)[0],
                         {"rows": 5, "moved": 3, "events": {"book": 1, "end": 2}, "unchanged": 1, "refused": 1})

    def test_rows_of_states_that_an_order_has_passed_change_nothing(self):
        self.create("past-1")
        self.create("past-2")
        self.client.call("order.transition", id="past-2", event="back")
        booked = {"id": "past-1", "state": "BOOKED", "bus": "past"}
        rows = [booked, {"id": "past-1", "state": "DONE"}, booked, dict(booked, id="past-2")]
        self.assertEqual(self.compare("send", rows)[0],
                         {"rows": 4, "moved": 2, "events": {"book": 1, "end": 1}, "unchanged": 1, "refused": 1})
        sums, reasons = self.compare("send", rows)
        self.assertEqual((sums["unchanged"], list(reasons)), (3, ["past-2"]))

    def test_files_that_are_longer_than_one_batch_of_reads(self):
        rng = random.Random(1)
        for n in range(40):
            self.put("food", f"r{n}", 30)

        def pick(count):
            return f"r{rng.randrange(count)}"

        for prefix, words in (("a", ()), ("b", ("--events",))):
            rows = [{"id": f"{prefix}-{n}", "state": rng.choice(("NEW", "BOOKED", "DONE", "BACK")),
                     "code": pick(1500), "food": {pick(40): rng.randint(1, 5), pick(40): 1},
                     "seats": [pick(1500), "s" + pick(1500)], "bus": pick(600)} for n in range(700)]
            sums, _ = self.compare("import", rows, *words)
            self.assertGreater(min(sums["imported"], sums["refused"]), 50)
        rows = [{"id": f"a-{rng.randrange(700)}", "state": rng.choice(("NEW", "BOOKED", "DONE", "BACK"))}
                for _ in range(1500)]
        for row in rows:
            row.update({"bus": pick(600), "code": pick(1500)} if row["state"] == "BOOKED" else {})
        self.assertGreater(self.compare("send", rows)[0]["moved"], 50)

    def test_gaps_of_the_prediction_are_reported(self):
        rows = [{"id": "g-1", "state": "DUE", "created_at": "2024-01-01"}]
        words = ("-m", "bill", "--dry-run", "--accept", "expired")
        self.assertNotIn("Not predicted", self.run_file("import", rows, *words)[3])
        self.assertIn("Not predicted: timeouts", self.run_file("import", rows, *words, "--events")[3])
        status, sums, _, err = self.run_file("import", rows, *words, TMPDIR=str(self.cluster.directory / "no"))
        self.assertEqual((status, sums["imported"]), (0, 1))
        self.assertIn("Not predicted: unique values, resources and effects on other orders, because no "
                      "temporary directory", err)
