"""
Goal: `order batch` and `order import` understand files in every common encoding and format. An
invalid line does not affect the other lines, and every error names the cause.
Method: send small files of each kind to a node with quorderctl, and compare the stored orders.
"""

import json
import shlex
import subprocess

import pytest

import harness
from harness import CTL

KIT = """
machine: kit
version: 1
initial: OPEN
attributes:
  ref:   {type: string, required: true, immutable: true, unique: true}
  note:  {type: string}
  count: {type: integer}
  price: {type: number}
  gift:  {type: boolean}
  due:   {type: timestamp}
  size:  {type: enum, values: [S, M]}
  lines: {type: list}
  extra: {type: map}
states:
  OPEN: {}
  DONE: {final: true}
events:
  set: {from: OPEN, accepts: [note, count, price, gift, due, size, lines, extra]}
  end: {from: OPEN, to: DONE}
"""
DUE = 1798135200000000  # 2026-12-24T18:00:00Z


class Files(harness.Test):
    nodes = 1
    machines = (KIT,)

    def batch(self, status, text, *words):
        """Sends a file with `order batch`. Returns the result of each line, and standard error."""
        if isinstance(text, str):
            text = text.encode()
        out, err = self.ctl("order", "batch", "-", "-o", "jsonl", *words, input=text, status=status)
        return [json.loads(line) for line in out.splitlines()], err

    def attributes(self, order):
        return json.loads(self.ctl("order", "get", order, "-o", "json").stdout)["attributes"]

    def create(self, order):
        self.ctl("order", "create", order, "kit", "-a", f"ref={order}")

    @staticmethod
    def set(order, **attributes):
        return json.dumps({"op": "transition", "id": order, "event": "set",
                           "attributes": attributes}) + "\n"


@pytest.mark.smoke
class Batches(Files):
    def test_invalid_line_does_not_affect_others(self):
        self.create("one")
        bad = (self.set("one", note="Ring twice\ror call"), "nothing\n",
               '{"op":"transition","id":"one"\n', '{"op":"erase","id":"one"}\n',
               self.set("one", extra={"street": ["Rue 1\rX"]}), self.set("one" * 50, count=1))
        message = ("`note` contains a line break", "is not valid JSON", "is not valid JSON", "`op` must be",
                   "`extra` contains a line break", "`id` must be at most 128 bytes")
        for count, (line, part) in enumerate(zip(bad, message)):
            rows, _ = self.batch(1, self.set("one", count=count) + line +
                                 self.set("one", price=count, due="2026-12-24T18:00:00Z"))
            self.assertEqual([row["line"] for row in rows], [1, 2, 3])
            self.assertIn("receipt", rows[0], rows)
            self.assertIn(part, rows[1]["error"]["message"])
            self.assertIn("receipt", rows[2], rows)
            self.assertEqual(self.attributes("one"), {"ref": "one", "count": count, "price": count,
                                                      "due": DUE})

    def test_strings_can_have_line_breaks(self):
        self.create("lines")
        self.batch(0, self.set("lines", note="Ring twice\nor\tcall"))
        self.assertEqual(self.attributes("lines")["note"], "Ring twice\nor\tcall")

    def test_error_of_an_atomic_batch_names_the_line(self):
        self.create("all")
        for text in (self.set("all", count=1) + self.set("all", note="a\rb"),
                     self.set("all", count=1) + self.set("all", nothing=1)):
            rows, err = self.batch(1 if "\\r" in text else 4, text, "--atomic")
            self.assertEqual([row for row in rows if "receipt" in row], [])
            self.assertIn("line 2", err)
            self.assertIn("othing was changed", err)
        self.assertEqual(self.attributes("all"), {"ref": "all"})

    def test_values_are_converted_to_the_declared_types(self):
        self.create("fit")
        for value, stored in (("2026-12-24T18:00:00Z", DUE), ("2026-12-24 19:00+01:00", DUE),
                              (DUE, DUE), (float(DUE), DUE)):
            self.batch(0, self.set("fit", due=value, count="12"))
            self.batch(0, self.set("fit", due=value, count=12.0))
            self.assertEqual(self.attributes("fit"), {"ref": "fit", "due": stored, "count": 12})
        for name, value, message in (
                ("due", DUE // 1000, "write 2026-12-24T18:00:00Z if it counts milliseconds"),
                ("due", "01/02/2024", "is ambiguous"),
                ("count", 12.5, "must be a whole number, not 12.5"),
                ("count", "12.0", "must be a whole number, not \"12.0\"; remove the quotes"),
                ("note", 12, "must be a string, not 12; put it in quotes"),
                ("count", "é" * 40 + "\r", "contains a line break"),
                ("count", "é" * 40, "must be a whole number, not \"é"),
                ("gift", "yes", "must be true or false")):
            rows, _ = self.batch(1, self.set("fit", **{name: value}))
            self.assertIn(message, rows[0]["error"]["message"])

    def test_values_of_orders_from_the_same_file_are_converted(self):
        create = {"op": "create", "id": "new", "machine": "kit",
                  "attributes": {"ref": "new", "due": "2026-12-24"}}
        self.batch(0, json.dumps(create) + "\n" + self.set("new", due="2026-12-24 18:00"))
        self.assertEqual(self.attributes("new"), {"ref": "new", "due": DUE})

    @pytest.mark.long
    def test_all_encodings_and_line_ends(self):
        self.create("form")
        lines = self.set("form", note="Müller") + self.set("form", count=2)
        for count, text in enumerate((
                lines, "\ufeff" + lines, lines.replace("\n", "\r\n"), lines.replace("\n", "\r"),
                lines.encode("utf-16"), json.dumps([json.loads(line) for line in lines.splitlines()]),
                json.dumps([json.loads(line) for line in lines.splitlines()], indent=2))):
            rows, _ = self.batch(0, text, "--request-id", f"form-{count}")
            self.assertEqual(len(rows), 2)
            self.assertTrue(all(row["receipt"]["replayed"] is False for row in rows), rows)
            self.assertEqual(self.attributes("form"), {"ref": "form", "note": "Müller", "count": 2})
            again, _ = self.batch(0, text, "--request-id", f"form-{count}")
            self.assertTrue(all(row["receipt"]["replayed"] for row in again), again)

        self.batch(0, self.set("form", note="Gen__ve").encode().replace(b"__", b"\xe8"), "--encoding",
                   "windows-1252")
        self.assertEqual(self.attributes("form")["note"], "Genève")

    def test_times_are_readable(self):
        self.create("seen")
        self.batch(0, self.set("seen", due=DUE))
        for words in (("get", "seen"), ("list", "kit"), ("history", "seen")):
            out, _ = self.ctl("order", *words)
            self.assertIn('"due":"2026-12-24T18:00:00Z"', out)
            self.assertNotIn(str(DUE), out)
        _, err = self.ctl("order", "get", "seen", "--as-of", "in 1h", status=1)
        self.assertRegex(err, r"--as-of may be at most 20\d\d-\d\d-\d\dT")

    def test_duplicate_attribute_is_an_error(self):
        self.create("twice")
        _, err = self.ctl("order", "transition", "twice", "set", "-a", "note=a", "-a", "note=b", status=2)
        self.assertIn("'note' is given twice", err)

    def test_arguments_must_be_utf8(self):
        for words in (("-a", "\udcff=1"), ("-a", "note=\udcff"), ("--first-of", "note=a,\udcff")):
            _, err = self.ctl("order", "transition", "absent", "set", *words, status=2)
            self.assertIn("is not valid UTF-8", err)


SHOP = """
machine: shop
version: 1
initial: NEW
attributes:
  customer:  {type: string, required: true, immutable: true, indexed: true}
  total:     {type: integer, min: 0}
  fee_cents: {type: integer}
  currency:  {type: enum, values: [CHF, EUR, USD]}
  paid_at:   {type: timestamp, immutable: true}
  parcel:    {type: string}
  weight:    {type: number}
  items:     {type: list}
  state:     {type: string}
states:
  NEW:  {}
  PAID: {has: [paid_at]}
  SENT: {final: true}
events:
  pay:  {from: NEW, to: PAID, requires: [paid_at]}
  send: {from: PAID, to: SENT, requires: [parcel]}
"""


LATE = """
machine: late
version: 1
initial: OPEN
states:
  OPEN: {timeout: {after: 1d, event: expire}}
  PAID: {final: true}
  GONE: {final: true}
events:
  pay:    {from: OPEN, to: PAID}
  expire: {from: OPEN, to: GONE}
"""

DEBT = """
machine: debt
version: "1"
initial: OPEN
attributes: {cents: {type: integer, required: true}, left: {type: integer}}
states: {OPEN: {}, PAID: {final: true}}
events:
  create: {accepts: [], set: {left: cents}}
  pay:    {from: OPEN, to: PAID}
"""

HISTORY = """
machine: sale
version: 1
initial: PLACED
attributes: {goods: {type: counts}, card: {type: string}, cents: {type: integer}}
resources: {shelf: goods}
states: {PLACED: {holds: [shelf]}, DONE: {final: true}}
events:
  ship: {from: PLACED, to: DONE, spends: [shelf], then: [{order: card, event: pay, with: {by: cents}}]}
---
machine: gift
version: 1
initial: OPEN
attributes: {cents: {type: integer, required: true, min: 0}, by: {type: integer}}
states: {OPEN: {}, OVER: {final: true}}
events:
  pay: {from: OPEN, requires: [by], set: {cents: cents - by}}
  end: {from: OPEN, to: OVER}
"""

STAIRS = """
machine: stairs
version: 1
initial: LOW
attributes: {next: {type: string}, note: {type: string}}
states: {LOW: {}, MIDDLE: {}, TOP: {final: true}}
events:
  up:
    - {from: LOW, to: MIDDLE, accepts: [note], then: [{order: next, event: up}]}
    - {from: MIDDLE, to: TOP}
  lift: {from: LOW, to: TOP, when: actor = note and id = next}
"""


@pytest.mark.slow
class Orders(Files):
    machines = (SHOP,)

    def load(self, status, text, *words):
        """Imports a file. Returns the counts of the result, and standard error."""
        if isinstance(text, str):
            text = text.encode()
        out, err = self.ctl("order", "import", "-", "-o", "json", *words, input=text, status=status)
        return json.loads(out) if out else None, err

    def order(self, name):
        return json.loads(self.ctl("order", "get", name, "-o", "json").stdout)

    def test_import_of_a_table(self):
        table = ("Order No;Customer;Status;Paid at;Total;Parcel;Shelf\r\n"
                 "t-1;Müller, Anna;new;;1999;;3\r\n"
                 "t-2;Smith;sent;2026-12-01 10:00+01:00;12.0;Z-7;\r\n").encode("cp1252")
        maps = ("-m", "shop", "--map", "Order No=id", "--map", "Status=state", "--encoding", "cp1252")
        sums, _ = self.load(0, table, *maps, "--dry-run")
        self.assertEqual((sums["imported"], sums["dry_run"]), (2, True))
        self.ctl("order", "get", "t-1", status=1)
        sums, err = self.load(0, table, *maps)
        self.assertEqual((sums["imported"], sums["refused"]), (2, 0))
        self.assertIn("for which 'shop' has no attribute: Shelf", err)
        first, second = self.order("t-1"), self.order("t-2")
        self.assertEqual((first["state"], first["attributes"]),
                         ("NEW", {"customer": "Müller, Anna", "total": 1999}))
        self.assertEqual((second["state"], second["attributes"]),
                         ("SENT", {"customer": "Smith", "total": 12, "parcel": "Z-7",
                                   "paid_at": 1796115600000000}))
        sums, _ = self.load(0, table, *maps)
        self.assertEqual((sums["imported"], sums["there_already"]), (0, 2))
        self.assertEqual(self.order("t-2")["version"], second["version"])

    def test_one_column_fills_created_at_and_an_attribute(self):
        maps = ["--map=ordered=created_at", "--map=ordered=paid_at"]
        for order, text in (("table", "id,customer,ordered\ntable,a,2024-01-01 08:00\n"),
                            ("json", '{"id": "json", "customer": "a", "ordered": "2024-01-01 08:00"}\n')):
            self.load(0, text, "-m", "shop", "--state=PAID", *maps)
            stored = self.order(order)
            self.assertEqual([stored["created_at"], stored["attributes"]["paid_at"]], [1704096000000000] * 2)
            maps.reverse()
        self.assertIn("already fills", self.load(2, text, "-m", "shop", *maps, "--map=paid=paid_at")[1])

    def test_import_with_original_times(self):
        table = ("id,state,customer,paid_at,ordered,created_at,entered_at\n"
                 "old,PAID,a,2024-01-02,2024-01-01 08:00,,2024-01-02 09:00\n"
                 "new,NEW,a,,2024-03-01T00:00:00Z,,\n"
                 "odd,NEW,a,,2024-03-01 10:00,,2024-02-29\n"
                 "later,NEW,a,,2199-01-01,,\n"
                 "day,PAID,a,2024-01-05,2024-01-05 20:00 -05:00,,5.1.2024\n"
                 "wrong,NEW,a,,03/04/2024,,\n")
        sums, err = self.load(1, table, "-m", "shop", "--map", "ordered=created_at")
        self.assertEqual((sums["imported"], sums["refused"]), (3, 3))
        for part in ("line 4: `entered_at` (2024-02-29T00:00:00Z) is before `created_at` "
                     "(2024-03-01T10:00:00Z)",
                     "line 5: `created_at` is in the future",
                     "line 7: `created_at`: '03/04/2024' is ambiguous",):
            self.assertIn(part, err)
        old, new = self.order("old"), self.order("new")
        history, _ = self.ctl("order", "history", "old")
        self.assertIn("imported; `order get` shows its original times", history)
        self.assertEqual((old["created_at"], old["entered_at"]), (1704096000000000, 1704186000000000))
        self.assertEqual((new["created_at"], new["entered_at"]), (1709251200000000,) * 2)
        day = self.order("day")
        self.assertEqual((day["created_at"], day["entered_at"]), (1704502800000000,) * 2)
        _, err = self.load(1, "id,state,customer,created_at\nnew,NEW,a,2.3.2024\n", "-m", "shop")
        self.assertIn("already exists with another machine, state, attributes or times", err)
        self.ctl("order", "create", "today", "shop", "-a", "customer=a")
        for words, found in ((("--entered-before", "2024-02-01"), ["old"]),
                             (("--entered-before", "2024-02-01", "--newest"), ["old"]),
                             (("--entered-after", "2024-02-01", "--newest"), ["today", "new"]),
                             (("--entered-after", "2024-04-01"), ["today"])):
            page = json.loads(self.ctl("order", "list", "shop", "-o", "json", *words).stdout)
            self.assertEqual([order["id"] for order in page["orders"]
                              if order["id"] in ("old", "new", "today")], found, words)

        # The export contains the times, so that they can be imported again.
        exported, _ = self.ctl("order", "export", "shop", "--state", "PAID")
        exported = "".join(line for line in exported.splitlines(True) if not line.startswith("pick-"))
        row = exported.splitlines()[1].split(",")
        self.assertEqual(row[-2:], ["2024-01-01T08:00:00Z", "2024-01-02T09:00:00Z"])
        self.load(0, exported.replace("old", "again"), "-m", "shop")
        again = self.order("again")
        self.assertEqual([again[key] for key in ("created_at", "entered_at")],
                         [old[key] for key in ("created_at", "entered_at")])

    def test_order_that_is_created_by_an_event_has_one_time(self):
        table = ("id,state,customer,created_at,entered_at\n"
                 "first,NEW,a,2024-01-01,2024-01-03\n"
                 "same,NEW,a,2024-01-01,2024-01-01\n")
        message = ("1 order is still in the initial state, for which the cluster stores one time: "
                   "`entered_at` replaces `created_at`.")
        for words in (("--dry-run",), ()):
            sums, err = self.load(0, table, "-m", "shop", "--events", *words)
            self.assertEqual((sums["imported"], err.splitlines()[-1]), (2, message))
        first = self.order("first")
        self.assertEqual((first["created_at"], first["entered_at"]), (1704240000000000,) * 2)
        sums, err = self.load(0, table, "-m", "shop", "--events")
        self.assertEqual((sums["there_already"], err), (2, ""))
        # Without --events, the order keeps both times.
        sums, err = self.load(0, table.replace("first", "placed").replace("same", "equal"), "-m", "shop")
        self.assertEqual((sums["imported"], err), (2, ""))
        placed = self.order("placed")
        self.assertEqual((placed["created_at"], placed["entered_at"]), (1704067200000000, 1704240000000000))

    def test_creation_by_events_sets_attributes(self):
        """If a machine sets attributes when an order is created, the file may contain these attributes too,
        but only with the values that the machine sets."""
        self.ctl("machine", "put", "-", input=DEBT.encode())
        table = "id,state,cents,left\nowe-1,OPEN,500,500\nowe-2,PAID,500,500\nowe-3,OPEN,500,100\n"
        sums, err = self.load(1, table, "-m", "debt", "--events")
        self.assertEqual((sums["imported"], sums["refused"]), (2, 1))
        self.assertIn("line 4: no events lead to OPEN with these attributes: the creation sets `left` to "
                      "500, and does not accept it.", err)
        self.assertEqual(self.order("owe-2")["attributes"], {"cents": 500, "left": 500})
        sums, _ = self.load(1, table, "-m", "debt", "--events")
        self.assertEqual(sums["there_already"], 2)

    def test_state_names_are_mapped_and_expired_timeouts_reported(self):
        self.ctl("machine", "put", "-", input=LATE.encode())
        table = "id,state,since\ne-1,offen,2 days ago\ne-2,offen,2024-01-01\ne-3,bezahlt,\n"
        words = ("-m", "late", "--map", "since=entered_at", "--state", "offen=OPEN", "--state",
                 "bezahlt=PAID")
        message = "2 timeouts expired before the import, and would fire at once"
        self.assertIn(message, self.load(4, table, *words, "--events", "--dry-run")[1])
        self.assertIn(message, self.load(4, table, *words, "--events")[1])
        self.ctl("order", "get", "e-3", status=1)
        words += ("--accept", "expired")
        self.load(0, table, *words, "--events")
        placed = table.replace("e-1", "e-4").replace("e-2", "e-5").replace("e-3", "e-6")
        self.assertIn("2 timeouts expired before the import", self.load(0, placed, *words)[1])
        self.assertIsNone(self.order("e-4")["deadline"])
        self.assertEqual(self.order("e-4")["state"], "OPEN")
        harness.eventually(lambda: self.order("e-1")["state"] == "GONE", what="the timeout")
        self.assertEqual(self.order("e-3")["state"], "PAID")

    def test_rows_of_one_order_are_joined(self):
        self.ctl("machine", "put", "-", input=HISTORY.split("---\n")[0].encode())
        table = ("id,state,goods,card\n"
                 "r-1,DONE,mug=2,c\nr-1,,tea=1,\nr-1,,mug=1,\n"
                 "r-2,DONE,mug=1,a\nr-2,,tea=1,b\n"
                 "r-3,DONE,mug=1,\nr-3,DONE,mug=1,\n"
                 "r-4,DONE,mug=1,\nr-5,DONE,mug=1,\nr-4,DONE,tea=1,\n"
                 "r-6,DONE,mug=1,\nr-6,,tea=1,\nr-6,,cup=1,\nr-6,,tea=1,\n")
        sums, err = self.load(1, table, "-m", "sale")
        self.assertEqual((sums["imported"], sums["refused"]), (2, 5))
        self.assertEqual(self.order("r-1")["attributes"], {"goods": {"mug": 3, "tea": 1}, "card": "c"})
        for part in ("lines 5 and 6 of the same order have different values of `card`",
                     "lines 7 and 8 are equal",
                     "lines 13 and 15 are equal",
                     "order 'r-4' appears in lines 9 and 11; move these rows together"):
            self.assertIn(part, err)

    def test_order_with_a_damaged_row_is_not_imported_in_part(self):
        self.ctl("machine", "put", "-", input=HISTORY.split("---\n")[0].encode())
        for rows, message in (
                ("part,,tea=1,cup=1\n", "line 3 of the same order: the row has 4 columns"),
                ("x,DONE,y\npart,,tea=1,cup=1\n", "order 'part' appears in lines 2 and 4"),
                (",,tea=1\npart,,cup=1\n", "order 'part' appears in lines 2 and 4"),
                ('part,,"tea=1\n', "the next row is unreadable")):
            with self.subTest(rows):
                sums, err = self.load(1, "id,state,goods\npart,DONE,mug=1\n" + rows, "-m", "sale")
                self.assertEqual(sums["imported"], 0)
                self.assertIn(message, err)

    def test_numbers_are_read_in_the_format_of_their_file(self):
        maps = ("-m", "shop", "--map", "Total=total")
        table = "id;state;customer;Total\n{0}-1;NEW;a;19,99\n{0}-2;NEW;a;20\n{0}-3;NEW;a;1.035,00\n"
        sums, err = self.load(1, table.format("eur"), *maps)
        self.assertEqual(sums["refused"], 3)
        self.assertIn("column 'Total' has decimals (19,99 in line 2), but `total` is a whole number", err)
        sums, _ = self.load(0, table.format("eur"), "-m", "shop", "--map", "Total*100=total")
        self.assertEqual([self.order(f"eur-{n}")["attributes"]["total"] for n in (1, 2, 3)],
                         [1999, 2000, 103500])
        rows = [{"id": f"json-{n}", "state": "NEW", "customer": "a", "Total": total}
                for n, total in enumerate((19.99, 20, "7.5"))]
        self.load(0, json.dumps(rows), "-m", "shop", "--map", "Total*100=total")
        self.assertEqual([self.order(f"json-{n}")["attributes"]["total"] for n in range(3)],
                         [1999, 2000, 750])
        table = "id,state,customer,Total\nsheet,NEW,a,1.25E+02\n"
        _, err = self.load(1, table, "-m", "shop", "--map", "Total*100=total")
        self.assertIn("`total` cannot be multiplied, because '1.25E+02' has an exponent", err)
        table = "id,state,customer,total,weight\n,,,-,kg\nw-1,NEW,a,n/a,\"1,250.5\"\nTotal,,,,1250.5\n"
        sums, err = self.load(0, table, "-m", "shop")
        self.assertEqual((sums["imported"], self.order("w-1")["attributes"]),
                         (1, {"customer": "a", "weight": 1250.5}))
        self.assertIn("Ignoring line 2, a row of units.", err)
        self.assertIn("Ignoring line 4, a row of totals.", err)

    def test_thousands_are_not_read_as_decimals(self):
        for number, (mark, name, cell, option, stored) in enumerate((
                (",", "total", "1.000", "comma", 1000), (",", "total", "2.000", "point", 2),
                (";", "total", "1,999", "point", 1999), (";", "fee_cents", "4.500", "comma", 4500),
                (";", "weight", "1.250", "comma", 1250), ("|", "weight", "1,250", "comma", 1.25),
                (",", "weight", "1.250", None, 1.25))):
            table = f"id,state,customer,{name}\nmark-{number},NEW,a,".replace(",", mark) + cell
            if option:
                _, err = self.load(1, table, "-m", "shop")
                self.assertIn(f"column '{name}' is ambiguous ({cell} in line 2); add --decimal-mark", err)
            self.load(0, table, "-m", "shop", *(("--decimal-mark", option) if option else ()))
            self.assertEqual(self.order(f"mark-{number}")["attributes"][name], stored)

    def test_refused_numbers_keep_their_meaning(self):
        """Only the first row reveals whether the decimal mark is a comma or a point. That row is accepted, so
        it is not in the file of refused rows. Importing that file must still give the same numbers."""
        for number, (shows, cells) in enumerate((("1.000,5", ("1.250", "1,250")),
                                                 ("1,000.5", ("1,250", "1.250")))):
            refused = self.cluster.directory / f"marks-{number}.csv"
            rows = (f"kept-{number}-{n}|NEW|{'' if n else 'a'}|{cell}" for n, cell in enumerate((shows, *cells)))
            self.load(1, "\n".join(("id|state|customer|weight", *rows)), "-m", "shop", "--refused", str(refused))
            self.load(0, refused.read_text(encoding="utf-8").replace("|NEW||", "|NEW|a|"), "-m", "shop")
            self.assertEqual([self.order(f"kept-{number}-{n}")["attributes"]["weight"] for n in (1, 2)],
                             [1250, 1.25])

    def test_dash_in_a_refused_row_still_means_no_value(self):
        refused = self.cluster.directory / "dash.csv"
        self.load(1, "id,state,customer,total\ndash,NEW,,-\n", "-m", "shop", "--refused", str(refused))
        self.load(0, refused.read_text().replace(",NEW,,", ",NEW,a,"), "-m", "shop")
        self.assertEqual(self.order("dash")["attributes"], {"customer": "a"})

    def test_a_wrong_decimal_mark_is_named(self):
        _, err = self.load(1, "id;state;customer;Total\nwrong-mark;NEW;a;19,99\n", "-m", "shop", "--map",
                           "Total*100=total", "--decimal-mark", "point")
        self.assertIn("the comma in '19,99' is neither the file's decimal mark nor a thousands separator", err)

    def test_keywords_in_any_case_and_width(self):
        table = ("id,ｓｔａｔｅ,customer,currency,Total\n"
                 "wide-1,ＮＥＷ,Ａ,ＥＵＲ,１２．５\nwide-2,new,a,chf,1.999E+01\nwide-3,NEW,a,EUR+,1\n")
        _, err = self.load(1, table, "-m", "shop", "--map", "Total*100=total")
        self.assertEqual(err, "line 4: `currency` must be CHF, EUR or USD, not EUR+.\n")
        self.assertEqual([self.order(f"wide-{n}")["attributes"] for n in (1, 2)],
                         [{"customer": "Ａ", "currency": "EUR", "total": 1250},
                          {"customer": "a", "currency": "CHF", "total": 1999}])

    def test_doubtful_counts_are_rejected(self):
        self.ctl("machine", "put", "-", input=HISTORY.split("---\n")[0].replace("sale", "lot").encode())
        _, err = self.load(1, "id,state,goods\nn-1,DONE,nail=1.000\nn-2,DONE,mug=1\0\n", "-m", "lot")
        self.assertIn("line 2: `goods` must be counts, such as mug=2,tea=1, not 'nail=1.000'", err)
        self.assertIn("line 3: `goods` contains a NUL", err)
        rows = [{"id": f"n-{count}", "state": "DONE", "goods": {"mug": count}} for count in (2.5, 3.0)]
        _, err = self.load(1, json.dumps(rows), "-m", "lot")
        self.assertEqual(err, 'line 1: `goods` must be a map of counts, such as {"mug": 2}, not {"mug":2.5}.\n')
        self.assertEqual(self.order("n-3.0")["attributes"], {"goods": {"mug": 3}})

    def test_ids_that_a_program_has_changed(self):
        table = "id,state,customer\n000123,NEW,a\n123,NEW,a\n2001.0,NEW,a\n77,NEW,a\n"
        sums, err = self.load(1, table, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (1, 3))
        self.assertIn("the ids in lines 2 and 3 differ only in their zeros", err)
        self.assertIn("a program has changed the id to '2001.0'", err)
        self.load(0, '{"id": 17, "state": "NEW", "customer": "a"}', "-m", "shop")
        self.assertEqual(self.order("17")["state"], "NEW")

    def test_damaged_ids_and_customers_are_rejected(self):
        table = ('id,state,customer,parcel\n"v-1\u00a0",NEW,a,\n\u200bv-2,NEW,a,\nv-3,NEW,"a\u00a0",\n'
                 "v-4,NEW,2001.0,\nv-5,NEW,a,3.40434E+17\nv-6,NEW,a\u00a0b,2.0\n")
        sums, err = self.load(1, table, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (2, 4))
        for part in ("line 2: the id ends with a no-break space (U+00A0); remove it",
                     "line 3: the id begins with a zero width space",
                     "line 4: the value of `customer` ends with a no-break space",
                     "Column 'customer' has the string '2001.0' in line 5, which is not changed",
                     "line 6: a spreadsheet has shortened the value of `parcel` to '3.40434E+17'"):
            self.assertIn(part, err)

    def test_customers_that_differ_only_in_zeros_are_rejected(self):
        table = ("id,state,customer,parcel\nz-1,NEW,000123,07\nz-2,NEW,123,1\nz-3,NEW,2001.0,2\n"
                 "z-4,NEW,2001,3\nz-5,NEW,123,4\nz-6,NEW,007,5\nz-7,NEW,007,6\nz-8,NEW,2.0,7\n")
        sums, err = self.load(1, table, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (3, 5))
        for line, lines in ((2, "2 and 3"), (3, "2 and 3"), (4, "4 and 5"), (5, "4 and 5"), (6, "2 and 3")):
            self.assertIn(f"line {line}: the values of `customer` in lines {lines} differ only in their zeros", err)
        self.assertEqual(self.order("z-8")["attributes"]["customer"], "2.0")
        rows = [{"id": f"z-{name}", "state": "NEW", "customer": name} for name in ("09", "9", "9.0x")]
        self.assertEqual(self.load(0, json.dumps(rows), "-m", "shop")[0]["imported"], 3)

    def test_export_with_values_that_look_damaged_is_imported_unchanged(self):
        self.ctl("machine", "put", "-", input=SHOP.replace("machine: shop", "machine: odd").encode())
        values = ("8.0", "8", "0008", "1E+10", "'1E+10", "odd\u00a0")
        for value in values:
            self.ctl("order", "create", value, "odd", "-a", f"customer:={json.dumps(value)}")
        for words in ((), ("-o", "json"), ("-o", "jsonl")):
            sums, err = self.load(0, self.ctl("order", "export", "odd", *words).stdout)
            self.assertEqual((sums["there_already"], err), (len(values), ""))
        # A number that a spreadsheet has shortened is still rejected, also from a file of refused rows.
        table = self.ctl("order", "export", "odd").stdout.replace(",0008,", ',"1,23457E+12",')
        refused = self.cluster.directory / "shortened.csv"
        self.assertIn("has shortened", self.load(1, table, "--refused", refused)[1])
        self.assertIn("has shortened", self.load(1, refused.read_bytes())[1])

    def test_file_moves_existing_orders(self):
        refused = self.cluster.directory / "shipments.csv"
        for number in range(3):
            self.ctl("order", "create", f"ship-{number}", "shop", "-a", "customer=a")
        self.ctl("order", "transition", "ship-0", "pay", "-a", "paid_at:=1700000000000000")
        table = ("Order;Parcel;Status\nship-0;T0;shipped\nship-1;T1;shipped\nship-2;;paid\n"
                 "somebody;T9;shipped\n")
        words = ("order", "send", "-", "-o", "json", "--map", "Order=id", "--map", "Parcel=parcel", "--map",
                 "Status=state", "--state", "shipped=SENT", "--state", "paid=PAID")
        for more, moved, unchanged in ((("--dry-run",), 1, 0), ((), 1, 0), ((), 0, 1)):
            out, err = self.ctl(*words, *more, "--refused", str(refused), input=table.encode(), status=1)
            sums = json.loads(out)
            self.assertEqual([sums[key] for key in ("rows", "moved", "unchanged", "refused")],
                             [4, moved, unchanged, 3], err)
        self.assertIn("there is no order 'somebody' of this machine", err)
        self.assertIn("no event leads from NEW to SENT with these attributes", err)
        self.assertIn("somebody;T9;shipped", refused.read_text())
        self.assertEqual((self.order("ship-0")["state"], self.order("ship-0")["attributes"]["parcel"]),
                         ("SENT", "T0"))
        self.ctl("order", "get", "somebody", status=1)
        _, err = self.ctl(*words, input=b"Order;Status\nsomebody;paid\n", status=2)
        self.assertIn("the first one does not exist; add --machine NAME", err)
        _, err = self.load(1, "id,state,customer\nship-0,NEW,a\n", "-m", "shop")
        self.assertIn("use `quorderctl order send`", err)

    def test_file_does_not_move_an_order_beyond_its_state(self):
        """The event of the first row also moves the second order, after the command has read it."""
        self.ctl("machine", "put", "-", input=STAIRS.encode())
        self.load(0, "id,state,next\nstep-1,LOW,step-2\nstep-2,LOW,\n", "-m", "stairs")
        for words in (("--dry-run",), ()):
            out, _ = self.ctl("order", "send", "-", "--state", "MIDDLE", *words,
                              input=b"id\nstep-1\nstep-2\n", status=1)
            self.assertRegex(out, "2 rows: 1 .*moved, 0 .*, 1 refused")
        self.assertEqual(self.order("step-2")["state"], "MIDDLE")

    def test_file_with_large_rows_moves_orders(self):
        self.ctl("machine", "put", "-", input=STAIRS.encode())
        self.load(0, "id\n" + "".join(f"big-{n}\n" for n in range(100)), "-m", "stairs", "--state", "LOW")
        table = "id,note\n" + "".join(f"big-{n},{'x' * 15000}\n" for n in range(100))
        self.assertIn("100 moved",
                      self.ctl("order", "send", "-", "--state", "MIDDLE", input=table.encode()).stdout)

    def test_file_sends_events_whose_conditions_read_actor_and_id(self):
        self.ctl("machine", "put", "-", input=STAIRS.encode())
        self.load(0, "id,state,next,note\nlifted,LOW,lifted,eva\n", "-m", "stairs")
        for status, actor in ((1, "bob"), (0, "eva")):
            self.ctl("order", "send", "-", "--actor", actor, input=b"id,state\nlifted,TOP\n", status=status)
        self.assertEqual(self.order("lifted")["state"], "TOP")

    def test_import_of_ended_orders_has_no_effects(self):
        """Importing ended orders spends no stock, charges no card and creates no other orders."""
        for machine in HISTORY.split("---\n"):
            self.ctl("machine", "put", "-", input=machine.encode())
        self.ctl("resource", "put", "shelf/mug", "5")
        self.ctl("order", "create", "card", "gift", "-a", "cents:=100")
        table = ("id,state,goods,card,cents\n"
                 "h-1,DONE,mug=2,,\nh-2,DONE,lamp=1,card,30\nh-3,DONE,mug=9,,\n")
        sums, _ = self.load(0, table, "-m", "sale", "--dry-run")
        self.assertEqual(sums["imported"], 3)
        sums, _ = self.load(0, table, "-m", "sale")
        self.assertEqual(sums["imported"], 3)
        sums, _ = self.load(0, table, "-m", "sale", "--dry-run")
        self.assertEqual((sums["imported"], sums["there_already"]), (0, 3))
        self.assertEqual(self.order("card")["attributes"]["cents"], 100)
        shelf = json.loads(self.ctl("resource", "get", "shelf/mug", "-o", "json").stdout)
        self.assertEqual(shelf["capacity"], 5)
        events = self.ctl("feed", "tail", "--from-seq", "1", "--no-follow", "-m", "sale", "-o",
                          "jsonl").stdout
        self.assertEqual([json.loads(line)["event"] for line in events.splitlines()], ["@import"] * 3)
        self.assertEqual(self.ctl("feed", "tail", "--from-seq", "1", "--no-follow", "-m", "sale",
                                  "--skip-imported", "-o", "jsonl").stdout, "")
        # With --events, the effects of the events are executed too.
        self.load(0, "id,state,goods,card,cents\nh-4,DONE,mug=2,card,30\n", "-m", "sale", "--events")
        self.assertEqual(self.order("card")["attributes"]["cents"], 70)

    def test_rejected_rows_can_be_corrected(self):
        refused = self.cluster.directory / "refused.csv"
        table = ("id,state,customer,total,paid_at,parcel\n"
                 "m-1,NEW,a,1,,\n"
                 "m-2,PAID,a,1,,\n"
                 "m-3,NEW,a,12 pieces,,\n"
                 "m-4,LOST,a,1,,\n"
                 "m-5,PAID,a,1,01/02/2024,\n"
                 "m-1,NEW,b,1,,\n"
                 "m-6,NEW,=1+1,x,,\n"
                 "m-7,NEW,a,1,,\n")
        sums, err = self.load(1, table, "-m", "shop", "--refused", str(refused))
        self.assertEqual((sums["imported"], sums["refused"]), (1, 7))
        message = ("line 3: `paid_at` is missing; an order in PAID must have it",
                   "line 4: `total` must be a whole number, not '12 pieces'; write only digits",
                   "line 5: 'shop' has no state 'LOST', only NEW, PAID, SENT",
                   "line 6: `paid_at` must be a time: '01/02/2024' is ambiguous",
                   "order 'm-1' appears in lines 2 and 7; move these rows together",
                   "line 8: `total` must be a whole number, not 'x'")
        for part in message:
            self.assertIn(part, err)
        text = refused.read_text()
        for part in message:
            self.assertIn(part.split(" must be a whole")[0].split(", ")[0], text)
        self.assertIn(",'=1+1,", text, "a spreadsheet must not evaluate this as a formula")
        text = text.replace("12 pieces", "13").replace("LOST", "NEW").replace("01/02/2024", "2024-02-01")
        text = text.replace(",x,", ",2,")
        sums, _ = self.load(1, text, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (4, 3))
        self.assertEqual(self.order("m-6")["attributes"]["customer"], "=1+1")

    def test_file_of_rejected_rows_has_all_text_of_malformed_rows(self):
        refused = self.cluster.directory / "malformed.csv"
        table = 'id,state,customer,parcel\nwide,NEW,Smith, Ann,Z-1\nquote,NEW,"Al"s shop,Z-2\n'
        self.load(1, table, "-m", "shop", "--refused", str(refused))
        text = refused.read_text()
        self.assertIn("\nwide,NEW,Smith,Ann,Z-1,", text)
        self.assertIn('\nquote,NEW,"Al""s shop",Z-2,', text)
        self.assertIn("line 2: the row has 6 columns", self.load(1, text, "-m", "shop")[1])

    def test_file_of_rejected_rows_has_the_same_format(self):
        refused = self.cluster.directory / "sheet.csv"
        for number, mark in enumerate(",;\t|"):
            rows = (("id", "state", "customer", "total"), (f"s-{number}", "NEW", "Müller", "x"))
            table = "".join(mark.join(row) + "\r\n" for row in rows)
            self.load(1, table.encode("cp1252"), "-m", "shop", "--encoding=cp1252", "--refused", str(refused))
            text = refused.read_text("utf-8")
            self.assertTrue(text.startswith("\ufeff" + mark.join((*rows[0], "refused_because\n"))), text)
            self.assertIn("\n" + mark.join((*rows[1], "\"line 2: `total` must be")), text)
            self.load(0, text.replace(f"{mark}x{mark}", f"{mark}7{mark}"), "-m", "shop")
            self.assertEqual(self.order(f"s-{number}")["attributes"], {"customer": "Müller", "total": 7})

    def test_printed_command_imports_the_corrected_rows(self):
        table = self.cluster.directory / "their orders.csv"
        refused = self.cluster.directory / "to mend.csv"
        table.write_bytes("No;Shop's state;Customer;Fee\nc-1;new;Zoë;12,50\n".encode("cp1252"))
        out, err = self.ctl("order", "import", str(table), "-m", "shop", "--map", "No=id", "--map",
                            "Shop's state=state", "--map=Fee=fee_cents", "--refused", str(refused),
                            "--encoding=windows-1252", status=1)
        self.assertIn("convert all of them with --map 'Fee*100=fee_cents'", err)
        self.assertIn("1 order: 0 imported, 0 existed already, 1 refused\n", out)
        refused.write_text(refused.read_text().replace('"12,50"', "1250"))
        self.assertIn(f"Correct the refused row in {refused}, then import that file:\n", out)
        program, *words = shlex.split(out.splitlines()[-1])
        self.assertEqual(program, str(CTL))
        self.assertIn("1 order: 1 imported", self.ctl(*words).stdout)
        self.assertEqual(self.order("c-1")["attributes"], {"customer": "Zoë", "fee_cents": 1250})

    def test_proposed_options_quote_the_text_of_the_file(self):
        name, quoted = "it's $(date)", "'it'\\''s $(date)"
        for text, words, option in (
                (f"id,state,customer,{name}\na,NEW,b,1.5\n", ("--map", f"{name}=total"),
                 f"--map {quoted}*100=total'"),
                (f"id,state,customer\na,{name},b\n", (), f"--state {quoted}=STATE'")):
            self.assertIn(option, self.load(1, text, "-m", "shop", *words)[1])

    def test_long_value_in_the_file_of_rejected_rows(self):
        refused = self.cluster.directory / "long.csv"
        # The error message quotes only the first 48 bytes of the value.
        table = f"id,state,customer,total\nl-1,NEW,a,x{'é' * 40}\n"
        self.load(1, table, "-m", "shop", "--refused", str(refused))
        sums, _ = self.load(0, refused.read_text("utf-8").replace("x" + "é" * 40, "7"), "-m", "shop")
        self.assertEqual(sums["imported"], 1)

    def test_errors_explain_enums_and_cents(self):
        order = {"id": "w-1", "state": "NEW", "customer": "a"}
        for name, value, message in (
                ("currency", "EURO", "`currency` must be CHF, EUR or USD, not EURO"),
                ("fee_cents", 12.5, "such as 1250 for 12.50, not '12.5'"),
                ("fee_cents", "12.50", "such as 1250 for 12.50, not '12.50'"),
                ("fee_cents", "1250.0", "must be a whole number, not \"1250.0\"")):
            _, err = self.load(1, json.dumps({**order, name: value}), "-m", "shop")
            self.assertIn(message, err)

    def test_json_as_people_write_it(self):
        text = """```json
// from the old shop
[
  {"id": 170, "state": "NEW", "customer": "a", "total": "12", "weight": "1.5", "fee_cents": "n/a",},
  {"id": 180, "state": "NEW", "customer": "b", "total": 20, "paid_at": "24 Dec 2025"},
]
```
"""
        self.assertEqual(self.load(0, text, "-m", "shop")[0]["imported"], 2)
        self.assertEqual(self.order("170")["attributes"], {"customer": "a", "total": 12, "weight": 1.5})
        self.assertEqual(self.order("180")["attributes"],
                         {"customer": "b", "total": 20, "paid_at": 1766534400000000})

    def test_json_amounts_are_not_cents(self):
        """If another line has 19.99, the number 20 is an amount of money too, not a number of cents."""
        text = "".join(json.dumps({"id": f"sum-{cents}", "state": "NEW", "customer": "a", "total": cents})
                       + "\n" for cents in (20, 19.99, "20"))
        sums, err = self.load(1, text, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (0, 3))
        self.assertIn("line 1: `total` is a whole number, but has decimals in line 2 (19.99)", err)

    def test_ids_in_scientific_notation_are_rejected(self):
        ids = ("1,23457E+12", "1.23457E+12", "1E+15", "1.23e+100")
        others = ("1E12", "E+12", "12E+12", "1.5", "1,E+1", "A1.2E+12", "1.2E+12-a", "1234567890123")
        rows = "".join(f"{name};NEW;a\n" for name in (*ids, *others))
        sums, err = self.load(1, "id;state;customer\n" + rows, "-m", "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (len(others), len(ids)))
        for line, name in enumerate(ids, 2):
            self.assertIn(f"line {line}: a spreadsheet has shortened the id to '{name}'; format", err)

    def test_amounts_with_two_decimals_are_not_cents(self):
        """In a column of cents, 12.00 is rejected, because it is probably an amount of money like 12.50. But
        1250.0 is accepted, because it is an integer that a spreadsheet has reformatted."""
        for number, (cell, right) in enumerate((("12.00", False), ('"12,00"', False),
                                                ("1250.0", True), ("1250", True))):
            table = f"id,state,customer,fee_cents\nwhole-{number},NEW,a,{cell}\n"
            sums, err = self.load(0 if right else 1, table, "-m", "shop")
            self.assertEqual(sums["imported"], int(right))
            self.assertEqual("--map 'fee_cents*100=fee_cents'" in err, not right, err)

    def test_dry_run_rejects_the_same_rows(self):
        rows = ("d-1,NEW,a,1,EUR,,", "d-2,NEW,a,1,EURO,,", "d-3,NEW,a,-1,EUR,,", "d-4,NEW,,1,EUR,,",
                f"{'d' * 129},NEW,a,1,EUR,,", f"d-6,NEW,{'a' * 33000},1,EUR,{'z' * 33000},",
                f"d-7,NEW,a,1,EUR,,\"{'[' * 17}{']' * 17}\"", "d-8,NEW,a,0,CHF,,")
        table = "\n".join(("id,state,customer,total,currency,parcel,items", *rows))
        message = ("line 3: `currency` must be CHF, EUR or USD, not EURO.",
                   "line 4: `total` must be at least 0, not -1.",
                   "line 5: `customer` is missing; every order must have it.",
                   "line 6: the id is longer than 128 bytes.",
                   "line 7: the attributes have 66043 bytes; the limit of an order is 65535.",
                   "line 8: `items` is nested deeper than 16 levels or longer than 65535 bytes.")
        for words in (("--dry-run",), ()):
            sums, err = self.load(1, table, "-m", "shop", *words)
            self.assertEqual((sums["imported"], sums["refused"]), (2, 6), err)
            self.assertEqual(err.splitlines()[-6:], list(message))

    def test_empty_id_does_not_affect_other_rows(self):
        text = "".join(json.dumps({"id": name, "state": "NEW", "customer": "a"}) + "\n" for name in ("", "e"))
        sums, err = self.load(1, text, "-m", "shop", "--dry-run")
        self.assertEqual((sums["imported"], sums["refused"]), (1, 1))
        self.assertIn("line 1: the id is missing", err)

    def test_existing_order_is_not_changed(self):
        self.ctl("order", "create", "there", "shop", "-a", "customer=me")
        sums, err = self.load(1, "id,state,customer,paid_at\nthere,PAID,you,2026-01-01\n", "-m",
                              "shop")
        self.assertEqual((sums["imported"], sums["refused"]), (0, 1))
        self.assertIn("order 'there' already exists with another machine, state, attributes or "
                      "times", err)
        self.assertEqual((self.order("there")["state"], self.order("there")["version"]), ("NEW", 1))

    def test_export_can_be_imported_without_changes(self):
        rows = [{"id": f"out-{i}", "machine": "shop", "state": "SENT",
                 "attributes": {"customer": text, "paid_at": DUE + i, "parcel": "", "total": i,
                                "weight": i / 3, "items": ["a,b", {"c": None}], "state": "inner"}}
                for i, text in enumerate(("=1+1", "+41 22", "-", "@a", "'tis", "'=x", "", "'", " a ",
                                          'say "no"', "a;b", "Genève 👩‍🎨", "1,5", "007", "true"))]
        sums, _ = self.load(0, json.dumps(rows))
        self.assertEqual(sums["imported"], len(rows))
        for turn, words in enumerate(((), ("-o", "json"), ("-o", "jsonl"))):
            out, _ = self.ctl("order", "export", "shop", "--state", "SENT", *words)
            if not words:
                for cell in out.replace('"', "").split(","):
                    self.assertNotIn(cell[:1], ("=", "+", "@"), out)
            sums, _ = self.load(0, out)
            self.assertEqual((sums["imported"], sums["there_already"]), (0, sums["orders"]))
            sums, _ = self.load(0, out.replace("out-", f"back-{turn}-"))
            self.assertGreaterEqual(sums["imported"], len(rows))
            for i, row in enumerate(rows):
                self.assertEqual(self.order(f"back-{turn}-{i}")["attributes"], row["attributes"])

    def test_export_with_the_filters_of_a_list(self):
        table = "id,state,customer,paid_at,created_at\n"
        for i, (state, customer) in enumerate((("NEW", "ann"), ("PAID", "ann"), ("PAID", "bob"))):
            table += f"pick-{i},{state},{customer},2024-01-01,2025-0{i + 1}-01\n"
        self.load(0, table, "-m", "shop")
        for words, found in ((("--match", "customer=ann"), [0, 1]),
                             (("--match", "customer=ann", "--state", "PAID"), [1]),
                             (("--state", "NEW", "--state", "PAID", "--entered-before", "2025-02-15"),
                              [0, 1]),
                             (("--state", "PAID", "--entered-after", "2025-02-15", "--newest"), [2])):
            out, _ = self.ctl("order", "export", "shop", "-o", "jsonl", *words)
            orders = [json.loads(line)["id"] for line in out.splitlines()]
            self.assertEqual([order for order in orders if order.startswith("pick-")],
                             [f"pick-{i}" for i in found], words)
        self.assertIn("has no state `PAYED`",
                      self.ctl("order", "export", "shop", "--state", "PAYED", status=1).stderr)

    def test_export_has_orders_that_change_their_state_meanwhile(self):
        self.ctl("machine", "put", "-", input=KIT.encode())
        table = "id,state,ref,note\n" + "".join(f"full-{n},OPEN,{n},{'x' * 200}\n" for n in range(1001))
        self.load(0, table, "-m", "kit")
        oldest = json.loads(self.ctl("order", "list", "kit", "--limit", "1", "-o", "json").stdout)
        line = [CTL, "order", "export", "kit", "--newest", "-o", "jsonl", "-e",
                ",".join(self.cluster.addresses())]
        with harness.Process(line, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as export:
            # The first page of 1,000 orders does not fit in the pipe, so the export blocks before it requests
            # the second page.
            first = export.stdout.readline()
            self.ctl("order", "transition", oldest["orders"][0]["id"], "end")
            found = [json.loads(row)["id"] for row in (first, *export.stdout)]
        self.assertEqual((export.returncode, sorted(found)), (0, sorted(f"full-{n}" for n in range(1001))))

    def test_incomplete_files_and_options(self):
        for status, text, words, message in (
                (2, "id,state\n", (), "does not name the machine of its orders"),
                (1, "id,state\n", ("-m", "nothing"), "no machine 'nothing'"),
                (3, "id,state\n", ("-m", "shop", "-e", "127.0.0.1:1"), "unreachable"),
                (2, "no,state\n", ("-m", "shop"), "has no column 'id'"),
                (2, "Nummer;Kunde;Status\n1;a;NEW\n", ("-m", "shop"), "has no column 'id', only "
                 "Nummer, Kunde, Status. Name the column of the id, for example with --map "
                 "Nummer=id.\n"),
                (2, "Kunde;Order no\na;1\n", ("-m", "shop", "--map", "Kunde=customer"),
                 "for example with --map 'Order no=id'.\n"),
                (2, "id,customer\n", ("-m", "shop"), "has no column 'state'"),
                (1, "id,state,customer,Customer\n", ("-m", "shop"), "two columns 'customer'"),
                (2, "id,state\n", ("-m", "shop", "--map", "id"), "--map takes COLUMN=ATTRIBUTE"),
                (2, "id,state\n", ("-m", "shop", "--map", "id=x"), "has no attribute 'x'"),
                (1, b"id,state,customer\na,NEW,M\xfcller\n", ("-m", "shop"),
                 "--encoding windows-1252")):
            _, err = self.load(status, text, *words)
            self.assertIn(message, err)
        sums, _ = self.load(0, b"id,state,customer\nlatin,NEW,Gen\xe8ve\n", "-m", "shop",
                            "--encoding", "windows-1252")
        self.assertEqual(sums["imported"], 1)
        self.assertEqual(self.order("latin")["attributes"]["customer"], "Genève")
