"""
Goal: a command that reads a file reports the rows that it has skipped, excluded or joined, and stays
silent about a correct file.
Method: small files for one node. As in send_test.py, a dry run must predict each real run.
"""

import json
from typing import Any

import harness
from system.files.providers_test import CREATE, REFUND, Charges
from system.files.send_test import Bills

PARCEL = """
initial: DEPOT
attributes: {attempts: {type: integer}, place: {type: string}}
states: {DEPOT: {}, VAN: {}, SHOP: {}, DONE: {final: true}}
events:
  load:    {from: [DEPOT, SHOP], to: VAN}
  fail:    {from: VAN, to: DEPOT, accepts: [place], set: {attempts: attempts + 1}}
  divert:  {from: VAN, to: SHOP}
  deliver: {from: [VAN, SHOP], to: DONE}
"""
SCANS = "id,state,entered_at,place "
STOCK = "name,capacity,Location mug,5,Linz mug,5,Graz tea,2,Linz tea,2,Graz pot,x,Wien"


class Outdated(Bills):
    nodes = 1
    make_cluster = harness.TemporaryNode

    def setUp(self) -> None:
        self.name = self.id().rsplit(".", 1)[1][5:50]
        self.client = self.enterContext(self.cluster.client())
        self.file = self.cluster.directory / "refused"
        self.define(PARCEL)
        self.create(*"abcdef")

    def states(self, orders: str) -> str:
        return " ".join(self.client.call("order.get", id=self.name + order)["state"] for order in orders)

    def test_newest_first(self) -> None:
        rows = SCANS + "@a,VAN,2025-03-04T07:00Z, @a,DEPOT,2025-03-03T22:00Z, @b,VAN,2025-03-04T07:00Z,"
        for moved in 2, 0:
            messages = self.send(rows, moved=moved)
            self.assertEqual(messages.count("Skipping 1 outdated row (the first is on line 3)"), 2)
            self.assertNotIn("warning", messages)
        late = self.table(SCANS + "@b,DEPOT,2025-03-03,")
        sums = json.loads(self.ctl("order", "send", "-", "-ojson", input=late).stdout)
        self.assertEqual((sums["unchanged"], sums["outdated"]), (1, 1))
        self.assertEqual(self.states("ab"), "VAN VAN")

    def test_values_and_new_states_are_sent(self) -> None:
        self.send(SCANS + "@c,VAN,2025-03-04,", moved=1)
        for rows in "@a,VAN,2025-03-04, @a,DEPOT,2025-03-03,Linz", "@b,VAN,2025-03-04, @b,SHOP,2025-03-03,":
            self.assertIn("line 3: warning: the file is not sorted", self.send(SCANS + rows, moved=2))
            self.assertEqual(self.send(SCANS + rows), "")
        self.assertIn("the files are not sorted", self.send(SCANS + "@c,SHOP,2025-03-03,", moved=1))
        self.assertEqual(self.states("abc"), "DEPOT SHOP SHOP")

    def test_rows_that_may_be_newer_are_sent(self) -> None:
        """In Berlin, 2025-10-26 has 25 hours, and 2025-03-30 has 23."""
        times = {"a": ("2025-03-04T07:00", "2025-03-04"), "b": ("2025-03-04T07:00:30", "2025-03-04T07:00"),
                 "c": ("2025-10-26T23:30", "2025-10-26"), "d": ("2025-03-04", ""),
                 "e": ("2025-03-04", "2025-03-04"), "f": ("2025-03-31", "2025-03-30")}
        rows = " ".join(f"@{order},VAN,{van}, @{order},DEPOT,{depot},"
                        for order, (van, depot) in times.items())
        self.assertNotIn("warning", self.send(SCANS + rows, "--time-zone Europe/Berlin", moved=11))
        self.assertEqual(self.states("abcdef"), "DEPOT " * 5 + "VAN")

    def test_a_refused_row_outdates_nothing(self) -> None:
        self.send(SCANS + "@a,VAN,2025-03-01, @a,DEPOT,2025-03-02,", moved=2)
        rows = SCANS + "@a,DONE,2025-03-04T12:00Z, @a,VAN,2025-03-04T07:00Z, @a,DEPOT,2025-03-03,"
        self.assertIn("not sorted", self.send(rows, moved=1, refused=1))
        self.assertEqual(self.states("a"), "VAN")

    def test_sorted_files_grow_silently(self) -> None:
        rows = SCANS + "@a,DEPOT,2025-03-01, @a,VAN,2025-03-02, @a,DEPOT,2025-03-03, "
        self.assertEqual(self.send(rows, moved=2) + self.send(rows + "@a,VAN,2025-03-04,", moved=1), "")

    def test_an_undone_row_does_not_count(self) -> None:
        self.send(SCANS + "@a,VAN,2025-03-01,", moved=1)
        self.send(SCANS + "@a,SHOP,2025-03-09,", "--actor wrong", moved=1)
        self.ctl("order", "undo", "--since=2026-01-01", "--actor=wrong", "-m", self.name, "--reason=r")
        self.send(SCANS + "@a,DEPOT,2025-03-02,", moved=1)


class Files(Charges):
    def put(self, rows: str, words: str, status: int = 0) -> Any:
        return self.ctl("resource", "put", "-", "--kind=stock", *words.split(), input=self.table(rows),
                        status=status)

    def test_excluded_values(self) -> None:
        rows = "id,cents,Type,Status @b,5,sale,Paid @c,5,sale,Failed @d,5,sale,Refunded "
        rows += "@e,5,sale,Refunded @f,5,fee,x"
        objects = "".join(json.dumps(dict(zip(rows.split()[0].split(","), row.split(",")))) + "\n"
                          for row in rows.split()[1:])
        for command, words, text in ("send", CREATE, rows), ("import", "--state NEW ", objects):
            words += "--dry-run --where Type=sale --where Status=paid --where Status=Refund"
            output = self.run_file(command, text, words)
            self.assertIn("other rows\n  2 excluded with 'Refunded' in 'Status'\n"
                          "  1 excluded with 'fee' in 'Type'\n  1 excluded with 'Failed' in 'Status'\n"
                          "warning: no row has 'Refund' in 'Status'", output)
            output = self.run_file(command, text, words + " -o json")
            sums, end = json.JSONDecoder().raw_decode(output)
            self.assertEqual(sums["excluded_values"][0], {"column": "Status", "value": "Refunded", "rows": 2})
            self.assertEqual(output[end:].count("warning"), 1)

    def test_excluded_values_are_limited(self) -> None:
        rows = f'id,cents,Status\n@b,5,Paid\n@c,5,"x\n\x1b{"ä" * 99}"\n'
        rows += "".join(f"@c,5,{n}\n" for n in range(1500))
        lines = self.run_file("send", rows, CREATE + "--where Status=Paid").splitlines()
        self.assertEqual(lines[21:], ["  1481 excluded with other values"])
        self.assertRegex(lines[1], r"'x\\n\\\w+\.\.\.' in")

    def test_refused_rows_need_not_have_every_value(self) -> None:
        words = CREATE + "--where Status=Paid --where Status=Refunded"
        self.send("id,cents,Status @b,0,Paid @c,5,Refunded", words, moved=1, refused=1)
        self.assertEqual(self.send(self.file.read_text().replace(",0,", ",1,"), words, moved=1), "")

    def test_split_orders(self) -> None:
        words = "--state NEW --map Qty=goods[SKU] --where Item=open"
        rows = "id,cents,SKU,Qty,Item @b,5,mug,1,open @b,,tea,1, @c,5,mug,1,sent @c,,tea,1,sent "
        self.assertNotIn("warning", self.run_file("import", rows, words))
        rows += " ".join(f"@{n},5,mug,1,sent @{n},5,tea,1,open @{n},5,pot,1,sent" for n in range(7))
        for more in " --dry-run", " -o json":
            self.assertRegex(self.run_file("import", rows, words + more),
                             r"7 selected orders: '\w+0' \(line 6\), .*4' \(line 18\) and more")
        rows = "id,cents,SKU,Qty,Item @x,5,mug,1,open ,,tea,1,sent"
        self.assertIn("of 1 selected order", self.run_file("import", rows, words + " --dry-run"))
        rows = "id,part,Tx,Status @a,5,r-1,Done @a,5,r-2,Failed"
        self.assertEqual(self.send(rows, REFUND + "--where Status=Done", moved=1), "")

    def test_stray_quotes(self) -> None:
        for text in ('@b,"Bill 1,5\n@c,thanks,6\n@d,TV 55",7\n', '@b,"Bill,5,\r\n\r\n@d,TV 55",7,\r\n',
                     '@b, "Bill 1, 5\n@d, TV 55", 7\n'):
            for delimiter in ",;|":
                rows = ("id,sale,cents\n" + text).replace(",", delimiter)
                for command, words in ("send", CREATE), ("import", "--state NEW -o json --where cents=5"):
                    output = self.run_file(command, rows, words + " --dry-run")
                    self.assertEqual(output.count("line 2: warning: a quote is closed"), 1)
        rows = "id,sale,cents\n" + '@b,"x,5\n@d,y",5\n' * 30
        output = self.run_file("import", rows, "--state NEW --keep-equal-rows")
        self.assertEqual(output.count("a quote is closed"), 10)

    def test_cells_with_line_breaks(self) -> None:
        cells = "Floor 2, left\nHill Road 1, Town", "Eva Doe\nHill Road 1, 1010, Town", "1,2\n3,4", "a\nb"
        rows = "id,cents,payer\n" + "".join(f'@{n},5,"{cell}"\n' for n, cell in enumerate(cells))
        self.assertEqual(self.send(rows, CREATE, moved=4), "")

    def test_locations_of_a_stock_file(self) -> None:
        self.ctl("machine", "put", harness.ROOT / "cluster/definitions/stock.yaml")
        received = "--book received --id in --where Location="
        out, err = self.put(STOCK, received + "Linz")
        self.assertIn("0 booked before; --where excluded 3 other rows\n  2 excluded with 'Graz'", out)
        self.assertNotIn("--where", err)
        only_linz = "name,capacity mug,5 tea,2"
        self.assertIn("2 booked before", self.put(only_linz, "--book received --id in").stdout)
        self.assertIn("with a new --id", self.put(STOCK, received + "Graz").stderr)
        self.assertIn("another file", self.put(STOCK.replace("5,G", "6,G"), received + "Graz", 4).stderr)
        sums = json.loads(self.put(STOCK, received.replace("in", "in2") + "Graz -ojson").stdout)
        mug, = self.client.call("resource.get", kind="stock", names=["mug"])["resources"]
        self.assertEqual((sums["excluded"], mug["capacity"]), (3, 10))
        listed = json.dumps({"resources": [{"name": "mug", "capacity": 4, "Location": place}
                                           for place in ("Linz", "Graz")]}) + "\n"
        for rows, words in (STOCK, "--book counted --id count "), (STOCK, ""), (listed, ""):
            self.assertRegex(self.put(rows, words + "--where Location=Linz").stderr, "'mug'.*whole capacity")
        self.assertIn("COLUMN=VALUE", self.put(STOCK, "--where Linz", 2).stderr)
        self.ctl("resource", "put", "stock/mug", "1", "--where=a=b", status=2)
