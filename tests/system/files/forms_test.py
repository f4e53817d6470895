"""
Goal: `quorderctl order import` reads the same orders from a table, in whichever format people have saved
it.
Method: import a table once. Then write it again with a random encoding, separator, line end, decimal
mark, form of times and so on. An import compares the file with the orders of the cluster, so it must
find that all of them exist already.
"""

import csv
import datetime
import io
import json
import os

import harness
from harness import CTL

SHOP = """
machine: shop
version: 1
initial: NEW
attributes:
  customer: {type: string}
  total:    {type: number}
  cents:    {type: integer}
  paid:     {type: boolean}
  due_at:   {type: timestamp}
  note:     {type: string}
states: {NEW: {}, PAID: {}, SENT: {final: true}}
events: {pay: {from: NEW, to: PAID}, send: {from: PAID, to: SENT}}
"""
NAMES = ("id", "state", "customer", "total", "cents", "paid", "due_at", "note")
ORDERS = (
    ("o-1", "NEW", "Anna Smith", 1250.5, 125050, False, "2025-12-24 18:00", "ring; twice, please"),
    ("o-2", "PAID", "José Müller", 19.9, 1990, True, "2025-01-02 09:30", ""),
    ("o-3", "SENT", "Eva Größe", 2300, 230000, True, "2025-07-13 08:00", "Second | floor\tleft"),
    ("o-4", "NEW", 'Max "Mad" Lee', 0.25, 25, False, "2025-03-30 02:30", None))

GROUPS = {".": ",", ",": "."}
TIMES = ("%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d %H:%M", "%Y/%m/%d %H:%M", "%d.%m.%Y %H:%M", "%d %b %Y %H:%M",
         "%B %d, %Y %H:%M", "%Y-%m-%dT%H:%M:%S+00:00")


def write_number(value, mark, has_groups):
    text = f"{value:,}" if has_groups else str(value)
    return text.replace(",", "_").replace(".", mark).replace("_", GROUPS[mark])


def write_table(chance):
    """Returns the orders as a file in a random form, and a description of the form."""
    form = {"encoding": chance.choice(("utf-8", "utf-8-sig", "utf-16", "cp1252")),
            "delimiter": chance.choice(",;\t|"), "end": chance.choice(("\n", "\r\n", "\r")),
            "quotes": chance.choice((csv.QUOTE_MINIMAL, csv.QUOTE_ALL)), "mark": chance.choice(".,"),
            "groups": chance.random() < 0.5, "times": chance.choice(TIMES), "title": chance.random() < 0.3,
            "columns": chance.sample(range(len(NAMES)), len(NAMES)),
            "upper": chance.random() < 0.5, "total": chance.random() < 0.3}
    out = io.StringIO()
    if form["title"]:
        out.write("Orders of the shop" + 2 * form["end"])
    writer = csv.writer(out, delimiter=form["delimiter"], lineterminator=form["end"], quoting=form["quotes"])
    writer.writerow([NAMES[i].upper().replace("_", " ") if form["upper"] else NAMES[i]
                     for i in form["columns"]])
    for order in ORDERS:
        row = list(order)
        row[3], row[4] = (write_number(value, form["mark"], form["groups"]) for value in order[3:5])
        row[5] = str(order[5]).upper() if form["upper"] else str(order[5]).lower()
        row[6] = datetime.datetime.fromisoformat(order[6]).strftime(form["times"])
        row[7] = "'" if order[7] == "" else order[7] or ""  # The apostrophe marks an empty string.
        writer.writerow([row[i] for i in form["columns"]])
    if form["total"]:
        sums = {3: write_number(3570.65, form["mark"], form["groups"])}
        writer.writerow([sums.get(i, "") for i in form["columns"]])
    return out.getvalue().encode(form["encoding"]), form


class Forms(harness.Test):
    nodes = 1
    machines = (SHOP,)

    def load(self, text, *words):
        environment = dict(os.environ, QUORDER_ENDPOINTS=",".join(self.cluster.addresses()))
        done = harness.run([CTL, "order", "import", "-", "-m", "shop", "-o", "json", *words],
                           env=environment, input=text, capture_output=True, timeout=harness.HANG,
                           check=False)
        return json.loads(done.stdout or "{}"), done.stderr.decode()

    def test_every_form_has_the_same_orders(self):
        chance = harness.seed()
        rows = [{name: value for name, value in zip(NAMES, order) if value is not None} for order in ORDERS]
        sums, err = self.load("\n".join(map(json.dumps, rows)).encode())
        self.assertEqual(sums.get("imported"), len(ORDERS), err)
        for _ in range(harness.scale(10, 60, 600)):
            text, form = write_table(chance)
            sums, err = self.load(text, *["--encoding=cp1252"] * (form["encoding"] == "cp1252"))
            self.assertEqual((sums.get("there_already"), sums.get("refused")), (len(ORDERS), 0),
                             f"{form}\n{err}\n{text}")
