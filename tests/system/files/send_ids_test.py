"""
Goal: with --request-id-column, `order send` books each request id of an order once, or reports its row.
Method: as in send_test.py, a dry run must predict each real run.
"""

import datetime
import json
import time

import harness
from system.files.send_test import BILL, Bills

IDS = "--event pay --request-id-column Tx"
ROWS = "id,cents,Tx "
DATED = "id,cents,Tx,entered_at "
DAY = 24 * 3600


class NewBills(Bills):
    nodes = 1
    make_cluster = harness.TemporaryNode

    def create(self, *orders: str) -> None:
        for order in orders:
            self.client.call("order.create", id=self.name + order, machine=self.name)

    def pay(self, request_id: str, **attributes: object) -> None:
        self.event("pay", request_id=request_id, attributes=attributes)

    def now(self, seconds: int = 0) -> str:
        at = self.client.call("ping")["at"] // 10**6 + seconds
        return f"{datetime.datetime.fromtimestamp(at, datetime.timezone.utc):%FT%TZ}"


class RequestIds(NewBills):
    def test_files_and_a_service_share_ids(self) -> None:
        self.create("b")
        self.pay("t-1", cents=5)
        self.send(ROWS + "@a,5,t-1 @a,5,t-2 @b,5,t-1", IDS, moved=2)
        self.assertIn("count once", self.send(ROWS + "@a,5,t-3 @a,5,t-2 @a,5,t-3", IDS, moved=1))
        self.send(DATED + "@a,5,t-4,2025-01-01 @a,5,t-1,2025-01-01", IDS + " --actor bank", moved=1)
        self.pay("t-4", cents=5)
        self.event("close")
        self.send(ROWS + "@a,5,t-4 @a,5,t-5", IDS, refused=1)
        self.assertEqual((self.paid(), self.paid("b")), (20, 5))

    def test_other_values_or_another_event(self) -> None:
        self.assertIn("has used the request id 't-1'", self.send(ROWS + "@a,5,t-1 @a,6,t-1", IDS, 1, 1))
        self.send(self.file.read_text(), IDS, refused=1)
        self.send(ROWS + "@a,5,t-1", IDS.replace("pay", "refund"), refused=1)
        self.send(ROWS + "@a,9000,t-2 @a,9,t-2", IDS, moved=1, refused=1)
        self.assertEqual(self.paid(), 14)

    def test_only_the_node_knows_the_whole_content(self) -> None:
        self.event("pay", request_id="t-1", attributes={"cents": 5}, expect_version=1)
        words, rows = ["order", "send", "-", *IDS.split()], self.table(ROWS + "@a,5,t-1")
        self.assertIn("Not predicted: refusals of rows", self.ctl(*words, "--dry-run", input=rows).stderr)
        self.assertIn("0 sent, 0 already sent, 1 refused", self.ctl(*words, input=rows, status=1).stdout)

    def test_the_column_fills_an_attribute_and_keeps_zeros(self) -> None:
        self.pay("0007", cents=5, bank="0007")
        words = IDS + " --map Tx=bank"
        self.assertNotIn("Ignoring", self.send("ID;Cents;TX @a;5;0007 @b;5;0008", words, refused=1))
        self.assertIn(";'0008;", self.file.read_text())
        self.create("b")
        self.send(self.file.read_text(), words, moved=1)
        self.send("id,cents,bank @b,5,0008", "--event pay --request-id-column bank")

    def test_ids_that_a_spreadsheet_has_changed(self) -> None:
        self.pay("001417", cents=5)
        rows = "id;cents;Tx @a;5;1417 @a;5;1,417 @a;5;t-1 @a;5;'t-1 @a;5;14170"
        self.assertIn("in another form", self.send(rows, IDS, moved=2, refused=3))
        self.send(ROWS + "@a,5,1417", IDS + " --assume-new", moved=1)
        self.send(ROWS + "@a,5,1417 @a,5,001417", IDS)

    def test_rows_with_the_state_of_another_event(self) -> None:
        rows = "id,state,cents,Tx @a,PART,5,t-1 @a,,5,t-2 @a,CLOSED,5,t-3 @a,failed,5,t-4 @a,booked,5,t-5"
        self.assertIn("`pay` never leads to CLOSED", self.send(rows, IDS + " --state booked=PART", 3, 2))

    def test_json(self) -> None:
        self.pay("17", cents=5)
        for key, column, moved in ("tx", "Tx", 1), ("x", "x.id", 0):
            rows = [{"id": "@a", "cents": 5, key: value if key == "tx" else {"id": value}}
                    for value in (17, "t-2", 1.5, None, " t-2")]
            self.send(json.dumps(rows) + "\n", IDS.replace("Tx", column), moved, refused=3)

    def test_invalid_ids(self) -> None:
        for cell, cause in (("", "is missing"), ("NULL", "is missing"), ("x" * 65, "longer than 64"),
                            ("n/a", "placeholder"), ("NOTPROVIDED", "placeholder"), ("-", "separator"),
                            ("1.23E+15", "shortened"), ("17.0", "without the decimal")):
            self.assertIn(cause, self.send(ROWS + "@a,5," + cell, IDS, refused=1))
        self.assertIn("the id is missing", self.send(ROWS + f"@a,5,{'x' * 64} ,5,t-2", IDS, 1, 1))

    def test_usage(self) -> None:
        for words, cause in (("--request-id-column Tx", "exactly one --event"), ("--assume-new", "needs --"),
                             (IDS + " --run 1", "unknown option"), (IDS + "n", "no column 'Txn'"),
                             (IDS.replace("pay", "pai"), "no event `pai`"), ("--event pay", "For payments")):
            done = self.ctl("order", "send", "-", *words.split(), input=self.table(ROWS + "@a,5,t"), status=2)
            self.assertIn(cause, done.stderr)

    def test_undo(self) -> None:
        self.pay("t-1", cents=5)
        self.send(ROWS + "@a,7,t-2", IDS + " --actor wrong", moved=1)
        self.ctl("order", "undo", "--since=2026-01-01", "--actor=wrong", "-m", self.name, "--reason=r")
        rows = ROWS + "@a,5,t-1 @a,7,t-2"
        self.assertIn("'t-2.redo'", self.send(rows, IDS + " --assume-new", refused=1))
        self.send(rows + ".redo", IDS, moved=1)
        self.send(rows, IDS, refused=1)
        self.assertEqual(self.paid(), 12)

    def test_redo_keeps_the_payment_id(self) -> None:
        rows, words = ROWS + "@a,7,0417", " --map Tx=bank"
        self.send(rows, IDS + words, moved=1)
        self.ctl("order", "undo", "--since=2026-01-01", "--event=pay", "-m", self.name, "--reason=r")
        self.assertIn("add a column with '0417.redo'", self.send(rows, IDS + words, refused=1))
        for moved in 1, 0:
            self.send("id,cents,Tx,Redo @a,7,0417,0417.redo", IDS.replace("Tx", "Redo") + words, moved)
        self.assertEqual(self.client.call("order.get", id=self.name + "a")["attributes"],
                         {"bank": "0417", "cents": 7, "paid": 7})

    def test_erasure(self) -> None:
        rows = "id,cents,payer,Tx @a,5,eva,t-1"
        self.send(rows, IDS, moved=1)
        self.event("close")
        self.ctl("order", "forget", self.name + "a", "--reason=r")
        self.send(rows, IDS)
        self.send(ROWS + "@a,5,t-1", IDS.replace("pay", "refund"), refused=1)

    def test_rename(self) -> None:
        self.pay("t-1", cents=5)
        self.define(BILL.replace("cents", "amount") + "migrate: {attributes: {cents: amount}}", 8)
        rows = "id,amount,Tx @a,5,t-1 @a,5,t-2"
        self.send(rows, IDS, moved=1)
        self.ctl("machine", "migrate", self.name)
        self.pay("t-3", cents=5)
        self.send(rows + " @a,5,t-3 @a,5,t-4 @a,6,t-1", IDS, moved=1, refused=1)
        self.assertEqual(self.paid(), 20)

    def test_more_rows_than_a_batch_and_a_page(self) -> None:
        rows = ROWS + " ".join(f"@a,1,t-{n}" for n in range(1100))
        self.send(rows, IDS, moved=1100)
        self.send(rows + " @a,1,last", IDS, moved=1)


class HiddenIds(NewBills):
    def check_hidden(self, order: str, cause: str, seconds: int = 0) -> None:
        """The order's ids must be hidden up to `seconds` from now."""
        before = self.paid(order)
        rows = DATED + f"@{order},1,u-1, @{order},2,u-2,{self.now(seconds - 2)} "
        rows += f"@{order},4,u-3,{self.now(seconds + DAY)}"
        self.assertIn(cause, self.send(rows, IDS, moved=1, refused=2))
        self.assertIn("--assume-new allows: 2", self.send(self.file.read_text(), IDS + " --assume-new", 2))
        self.send(rows, IDS)
        self.assertEqual(self.paid(order), before + 7)

    def test_import(self) -> None:
        for order, words in ("b", []), ("c", ["--events"]):
            self.ctl("order", "import", "-", "-m", self.name, *words,
                     input=self.table(f"id,state,cents @{order},PART,5"))
        Bills.create(self, "d")
        for order in "bcd":
            self.check_hidden(order, "was imported")

    def test_events_of_files_without_ids(self) -> None:
        self.send("id,state,cents @a,PART,5", moved=1)
        self.send(ROWS + "@a,1,r-1", IDS.replace("pay", "refund"), moved=1)
        self.check_hidden("a", "without such an id")

    def test_effects(self) -> None:
        self.client.call("machine.put", source="""{machine: transfer, version: 1, initial: NEW,
            attributes: {bill: {type: string, required: true}, cents: {type: integer, required: true}},
            states: {NEW: {}, DONE: {final: true}},
            events: {apply: {from: NEW, to: DONE, then: [{order: bill, event: pay, with: [cents]}]}}}""")
        self.ctl("order", "create", "u-1", "transfer", f"-abill={self.name}a", "-acents:=1")
        self.ctl("order", "transition", "u-1", "apply", "--request-id=u-1")
        self.assertIn("with --machine transfer", self.send(ROWS + "u-1,1,t-1", IDS, refused=1))
        self.check_hidden("a", "without such an id")

    def test_retention(self) -> None:
        # The last steps happen at the real time, because the command also asks for the host's clock.
        self.cluster.advance(time.time() - self.client.call("ping")["at"] / 10**6 - 12 * DAY)
        self.define(BILL + "keep: 10d", 8)
        self.pay("t-1", cents=5)
        self.cluster.advance(9 * DAY)
        self.pay("t-2", cents=5)
        self.cluster.advance(DAY - 60)
        self.send(ROWS + "@a,5,t-1 @a,6,t-1", IDS, refused=1)
        self.assertEqual(self.client.call("order.refusals", id=self.name + "a")["refusals"], [],
                         "an id that is about to expire must not be sent")
        self.cluster.advance(2 * DAY)
        harness.eventually(lambda: len(self.client.call("order.history", id=self.name + "a")["events"]) == 1)
        self.send(ROWS + "@a,5,t-1 @a,5,t-2", IDS, refused=1)
        self.check_hidden("a", "retention may have removed", -10 * DAY)

    def test_retention_frees_order_ids(self) -> None:
        self.define(BILL + "keep: 1800s", 8)
        self.assertIn("retention may", self.send(DATED + "@a,5,t-1,2025-01-01 @a,5,t-2,", IDS, 1, 1))

    def test_retention_with_overwritten_values(self) -> None:
        self.define(BILL + "keep: 1800s", 8)
        self.pay("t-1", cents=5)
        self.send("id,tip,Tx @a,5,t-2", IDS.replace("pay", "thank"), moved=1)
        self.assertIn("too long ago", self.send("id,tip,Tx @a,7,t-2", IDS.replace("pay", "thank"), refused=1))
