"""
Goal: a command that reads a file refuses doubtful rows, reports those that it has skipped or excluded, and
stays silent about a correct file.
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

    def events(self, order: str) -> str:
        history = self.client.call("order.history", id=self.name + order)["events"]
        return " ".join(event["event"] for event in history[1:])

    def test_newest_first(self) -> None:
        rows = "@a,VAN,2025-03-04T07:00Z, @a,DEPOT,2025-03-03T22:00Z,Linz @b,VAN,2025-03-04T07:00Z,"
        for moved in 2, 0:
            self.send(SCANS + rows, moved=moved)
        for moved in 2, 0:
            self.send(SCANS + "@a,VAN,2025-03-06, @a,DEPOT,2025-03-05,Wels " + rows, moved=moved)
        self.assertEqual(self.events("a"), "load fail load")
        late = self.table(SCANS + "@b,DEPOT,2025-03-03,")
        out, err = self.ctl("order", "send", "-", "-ojson", input=late)
        self.assertEqual([json.loads(out)[key] for key in ("unchanged", "outdated")], [1, 1])
        self.assertIn("Skipping 1 outdated row (the first is on line 2)", err)
        self.assertEqual(self.states("ab"), "VAN VAN")

    def test_any_sequence_has_the_same_result(self) -> None:
        scans = "DEPOT", "DEPOT", "VAN", "DEPOT", "DEPOT", "VAN", "SHOP", "DONE"
        rows = [f"@{order},{state},2025-03-0{day},{'Linz' * (state == 'DEPOT')}"
                for order in "abcdef" for day, state in enumerate(scans, 1)]
        for moved in 30, 0:
            self.rng.shuffle(rows)
            self.send(SCANS + " ".join(rows), moved=moved)
        self.assertEqual(set(map(self.events, "abcdef")), {"load fail load divert deliver"})

    def test_outdated_values_and_new_states_are_refused(self) -> None:
        self.send(SCANS + "@a,VAN,2025-03-04,", moved=1)
        for row in "@a,DEPOT,2025-03-03,Linz", "@a,SHOP,2025-03-03,":
            self.assertIn("already reflects a later row", self.send(SCANS + row, refused=1))
            self.send(self.file.read_text(), refused=1)
        self.assertEqual(self.events("a"), "load")

    def test_scans_that_another_client_has_sent(self) -> None:
        self.event("load")
        self.send(SCANS + "@a,VAN,2025-03-04, @a,DEPOT,2025-03-03,")
        self.send(SCANS + "@a,VAN,2025-03-04, @a,DEPOT,2025-03-03,Linz", refused=1)
        self.assertEqual(self.events("a"), "load")

    def test_ties_follow_the_direction_of_the_file(self) -> None:
        for rows, moved in (("@a,SHOP,2025-03-04, @a,VAN,2025-03-04, @a,DEPOT,2025-03-03,", 2),
                            ("@b,SHOP,2025-03-04, @b,VAN,2025-03-04, @c,VAN,2025-03-03,", 3),
                            ("@d,VAN,2025-03-04, @d,SHOP,2025-03-04, @e,DEPOT,2025-03-01, "
                             "@e,VAN,2025-03-02,", 3)):
            self.send(SCANS + rows, moved=moved)
            self.send(SCANS + rows)
        self.assertEqual(self.states("abd"), "SHOP SHOP SHOP")

    def test_refused_ties_are_not_reversed_again(self) -> None:
        self.send(SCANS + "@x,SHOP,2025-03-04, @x,VAN,2025-03-04, @y,VAN,2025-03-03,", refused=3)
        self.create("x", "y")
        self.send(self.file.read_text(), moved=3)

    def test_rows_that_may_be_newer_keep_their_places(self) -> None:
        """In Berlin, 2025-10-26 has 25 hours, and 2025-03-30 has 23."""
        times = {"a": ("2025-03-04T07:00", "2025-03-04"), "b": ("2025-03-04T07:00:30", "2025-03-04T07:00"),
                 "c": ("2025-10-26T23:30", "2025-10-26"), "d": ("2025-03-04", ""),
                 "e": ("2025-03-04", "2025-03-04"), "f": ("2025-03-31", "2025-03-30")}
        for order, (van, depot) in times.items():
            rows = f"{SCANS}@{order},VAN,{van}, @{order},DEPOT,{depot},"
            self.send(rows, "--time-zone Europe/Berlin", moved=1 if order == "f" else 2)
        self.assertEqual(self.states("abcdef"), "DEPOT " * 5 + "VAN")

    def test_rows_with_request_ids_are_sorted_too(self) -> None:
        self.define(PARCEL + "  scan: {from: DEPOT, accepts: [place]}", 8)
        self.create("x")
        rows = "id,entered_at,place,Scan @x,2025-03-04,Wels,2 @x,2025-03-03,Linz,1"
        for moved in 2, 0:
            self.send(rows, "--event scan --request-id-column Scan --assume-new", moved=moved)
        self.assertEqual(self.client.call("order.get", id=self.name + "x")["attributes"], {"place": "Wels"})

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
        rows += "@x,5,mug,1,sent @x,,tea,1,open @y,5,mug,1,open"
        for more in " --dry-run", f" --refused {self.file}":
            output = self.run_file("import", rows, words + more, 1)
            self.assertRegex(output, "1 refused(?s:.*)line 6: --where excludes line 6, which is part")
        self.assertIn("1 refused", self.run_file("import", self.file.read_text(), words, 1))
        self.ctl("order", "get", self.name + "x", status=1)
        rows = "id,cents,SKU,Qty,Item @x,5,mug,1,open ,,tea,1,sent"
        self.assertIn("excludes line 3", self.run_file("import", rows, words, 1))
        rows = "id,cents,SKU,Qty,Item @z,5,mug,1,open @w,5,mug,1,open ,10,,2,total"
        self.assertIn("2 imported", self.run_file("import", rows, words))
        rows = "id,part,Tx,Status @a,5,r-1,Done @a,5,r-2,Failed"
        self.assertEqual(self.send(rows, REFUND + "--where Status=Done", moved=1), "")

    def test_stray_quotes(self) -> None:
        for text in ('@b,"Bill 1,5\n@c,thanks,6\n@d,TV 55",7\n', '@b,"Bill,5,\r\n\r\n@d,TV 55",7,\r\n',
                     '@b, "Bill 1, 5\n@d, TV 55", 7\n'):
            for delimiter in ",;|":
                rows = ("id,sale,cents\n" + text).replace(",", delimiter)
                for command, words in ("send", CREATE), ("import", "--state NEW --where cents=5"):
                    output = self.run_file(command, rows, words, 1)
                    self.assertEqual(output.count("line 2: the quote in line 2 is closed only"), 1)
        self.send('id,sale,cents\n@b,"x,5\n@d,y",5\n', CREATE, refused=1)
        self.send(self.file.read_text(), CREATE, refused=1)
        self.send(json.dumps({"id": "@b", "sale": "x,5\nd,y", "cents": 5}) + "\n", CREATE, moved=1)
        rows = 'id,SKU,Qty,cents\n@c,"mug,1,5\n@d,TV 55",1,5\n@d,tea,1,5\n@e,tea,1,5\n'
        output = self.run_file("import", rows, "--state NEW --map Qty=goods[SKU]", 1)
        self.assertRegex(output, "1 imported(?s:.*)line 4: the quote in line 2 may hide items")

    def test_stray_quotes_around_short_rows(self) -> None:
        for text in '@b,"Bill 1,5\n@c,thanks\n@d,TV 55",7\n', '@b,"Bill 1\n@c,thanks,6\n@d,TV 55",7\n':
            self.assertIn("the quote in line 2", self.send("id,sale,cents\n" + text, CREATE, refused=1))

    def test_addresses_and_price_lists_have_no_stray_quotes(self) -> None:
        cells = "Ann Lee,\n12 High St,\nLondon, UK", "Ann Lee,\r\nLondon, UK"
        for number, cell in enumerate(cells):
            self.send(f'id,sale,cents\n@b{number},"{cell}",5\n', CREATE, moved=1)
        self.send('id,sale,cents,other\n@c,"Mug 4,50\nTea 2,10\nPot 9,90",5,\n', CREATE, moved=1)

    def test_a_status_column_must_be_named(self) -> None:
        rows = "id,part,Tx,Status @a,5,r-1,Failed"
        for words in REFUND, "--state NEW ":
            self.assertIn("nothing was sent", self.run_file("send", rows, words, 2))
        self.send(rows, REFUND + "--map Status=", moved=1)

    def test_a_header_below_many_notices(self) -> None:
        rows = "Statement\n" + "A notice, in prose\n\n" * 400 + "id;cents\n@b;5\n"
        self.assertIn("Ignoring lines 1 to 800 above", self.send(rows, CREATE, moved=1))
        rows = "id,remark\n" + "".join(f"@h{n},x\n" for n in range(25)) + "id,cents\n@h99,5\n"
        self.assertIn("second header", self.run_file("import", rows, "--state NEW", 1))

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
        self.assertEqual(self.put(STOCK, received + "Linz").stderr, "")
        for words in "Graz", "Graz --dry-run":
            self.assertIn("another --where", self.put(STOCK, received + words, 4).stderr)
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

    def test_locations_of_an_amended_or_older_booking(self) -> None:
        """After an amendment, only request ids identify a booking, as for a principal that may not read."""
        self.ctl("machine", "put", harness.ROOT / "cluster/definitions/stock.yaml")
        rows = "name,capacity,Location cup,5,Linz cup,5,Graz"
        new, old = (f"--book received --id {name} --where Location=" for name in ("new", "old"))
        self.put(rows, new + "Linz")
        self.put("name,capacity cup,5", "--book received --id old")
        for _ in range(2):
            self.assertIn("1 booked before", self.put(rows, new + "Linz").stdout)
            self.put(rows, new + "Graz", 4)
            self.assertIn("with a new --id", self.put(rows, old + "Linz").stderr)
            for order in "new-1", "old-1":
                self.ctl("order", "amend", order, "--reason", "typo", "-a", "received=cup=6")
        cup, = self.client.call("resource.get", kind="stock", names=["cup"])["resources"]
        self.assertEqual(cup["capacity"], 10)
