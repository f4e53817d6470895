"""
Goal: a provider's file books its successful payments and refunds once, and nothing else.
Method: as in send_test.py, a dry run must predict each real run.
"""

import json
from typing import Any

import harness
from system.files.send_test import Bills
from system.storage import closed

CHARGE = """
initial: NEW
attributes:
  cents:    {type: integer, required: true, immutable: true, min: 1, money: currency}
  currency: {type: string, immutable: true}
  sale:     {type: string}
  payer:    {type: string, personal: true}
  account:  {type: string, immutable: true}
  part:     {type: integer, money: currency}
  returned: {type: integer, max: cents}
  goods:    {type: counts}
states: {NEW: {}, DONE: {final: true}, VOID: {final: true}}
events:
  refund: {from: NEW, requires: [part], accepts: [account], set: {returned: returned + part}}
  apply:  {from: NEW, to: DONE, accepts: [sale]}
  void:   {from: NEW, to: VOID}
"""
CREATE = "--event create "
REFUND = "--event refund --request-id-column Tx "
DAY = 24 * 3600


class Charges(Bills):
    nodes = 1
    make_cluster = harness.TemporaryNode

    def setUp(self) -> None:
        self.name = self.id().rsplit(".", 1)[1][5:50]
        self.client = self.enterContext(self.cluster.client())
        self.file = self.cluster.directory / "refused"
        self.define(CHARGE)
        self.webhook("a", cents=5000, currency="EUR", sale="s-1", payer="eva")

    def webhook(self, order: str, **attributes: object) -> bool:
        """Returns whether the creation was a retry."""
        return bool(self.client.call("order.create", id=self.name + order, machine=self.name,
                                     request_id="webhook", attributes=attributes)["replayed"])

    def values(self, order: str = "a") -> Any:
        return self.client.call("order.get", id=self.name + order)["attributes"]

    def run_file(self, command: str, rows: str, words: str, status: int = 0) -> str:
        return "".join(self.ctl("order", command, "-", "-m", self.name, *words.split(),
                                input=self.table(rows), status=status))


class Creations(Charges):
    def test_files_and_webhooks_overlap(self) -> None:
        rows = "Tx,Gross,Currency,Sale,Day @a,50,eur,s-1, @b,7.5,EUR,,2025-01-01 @c,3,JPY,s, @b,7.5,EUR,,"
        words = CREATE + "--map Tx=id --map Gross*money=cents --map Day=created_at"
        self.assertRegex(self.send(rows, words, moved=2), "(?s)count once.*Ignoring the times")
        self.assertTrue(self.webhook("b", cents=750, currency="EUR"))
        self.event("apply", attributes={"sale": "s-2"})
        self.send(rows, words)
        self.send(rows.replace("s-1", "s-2"), words)

    def test_other_values(self) -> None:
        messages = self.send("id,cents,payer @a,1, @a,5000,bob @b,5,eva @b,6, @b,5, @c,0,", CREATE, 1, 4)
        self.assertIn(f"`cents` differs: order '{self.name}a' has 5000", messages)
        self.assertNotIn("eva", messages)
        self.send(self.file.read_text().replace("c,0", "c,9"), CREATE, moved=1, refused=3)

    def test_doubtful_ids_and_states(self) -> None:
        self.client.call("machine.put", source="machine: other\nversion: 1" + CHARGE)
        self.ctl("order", "create", "s-1", "other", "-acents:=5")
        messages = self.send("id,cents s-1,5 NOTPROVIDED,5 00417,5 417,5", CREATE, refused=4)
        self.assertRegex(messages, "(?s)machine 'other'.*placeholder.*only in their zeros")
        self.assertIn("'00417,", self.file.read_text())
        self.send("id,cents,Status @b,5,new @c,5,void", CREATE + "--map Status=state", moved=1, refused=1)

    def test_import_erasure_and_rename(self) -> None:
        self.run_file("import", "id,state,cents,sale,payer @b,DONE,5,s-2,bob @c,NEW,6,s-3,", "")
        self.ctl("order", "forget", self.name + "b", "--reason=r")
        self.ctl("order", "transition", self.name + "c", "apply", "-asale=s-4")
        rows = "id,cents,sale,payer @a,5000,s-1,eva @b,5,s-2,bob @c,6,s-3, @b,6,s-2,bob"
        self.send(rows, CREATE, refused=1)
        self.define(CHARGE.replace("sale", "bill") + "migrate: {attributes: {sale: bill}}", 8)
        self.send(rows.replace("sale", "bill"), CREATE, refused=1)

    def test_overwritten_values(self) -> None:
        self.define(CHARGE + "  create: {to: NEW, accepts: [part], set: {part: part + 1}}", 8)
        self.send("id,cents,part @b,5,1", CREATE, moved=1)
        self.assertIn("1 already sent", self.run_file("send", "id,cents,part @b,5,1", CREATE))

    def test_undo(self) -> None:
        self.send("id,cents @b,5", CREATE + "--actor wrong", moved=1)
        self.ctl("order", "undo", "--since=2026-01-01", "--actor=wrong", "-m", self.name, "--reason=r",
                 f"--end={self.name}=VOID")
        self.assertIn(f"`order amend {self.name}b --state", self.send("id,cents @b,5", CREATE, refused=1))
        self.ctl("order", "amend", self.name + "b", "--state=NEW", "--reason=r")
        self.ctl("order", "transition", self.name + "b", "apply")
        self.send("id,cents @b,5", CREATE)

    def test_more_rows_than_a_batch(self) -> None:
        rows = "id,cents " + " ".join(f"@{n % 290},5" for n in range(300))
        self.send(rows, CREATE, moved=290)
        self.send(rows.replace(",5", ",6"), CREATE, refused=300)

    def test_usage(self) -> None:
        self.assertIn("--map COLUMN=id", self.run_file("send", "id @b", CREATE + "--request-id-column id", 2))
        done = self.ctl("order", "send", "-", *CREATE.split(), input=self.table("id @a"), status=2)
        self.assertIn("needs --machine", done.stderr)
        self.send("id,state @a,DONE", CREATE + "--event apply", moved=1)


class Retention(Charges):
    def test_retention_has_removed_the_request_id(self) -> None:
        self.define(CHARGE + "keep: 1d", 8)
        self.cluster.advance(2 * DAY)
        self.event("refund", attributes={"part": 1})
        harness.eventually(lambda: len(self.client.call("order.history", id=self.name + "a")["events"]) == 1)
        self.send("id,cents @a,5000 @a,5", CREATE, refused=1)


class Permissions(closed.Restoring):
    def test_read_and_write_for_one_machine(self) -> None:
        self.call("machine.put", source="machine: charge\nversion: 1" + CHARGE)
        self.create("s-1")
        for name, may in ("reader", ["read"]), ("writer", ["read", "write"]):
            self.call("access.put", name=name, may=may, machines=["charge"], tokens=[closed.digest(name)])
        self.call("access.set", enabled=True)
        for token, rows, status, sums in (("reader", "a,5", 7, "0 sent, 0 already sent"),
                                          ("writer", "a,5 a,5 a,6", 1, "1 sent, 1 already sent, 1 refused"),
                                          ("writer", "s-1,5", 7, "0 sent, 0 already sent")):
            done = self.ctl("order", "send", "-", "-m", "charge", *CREATE.split(), token=token,
                            input=f"id,cents {rows}".replace(" ", "\n"), status=status)
            self.assertIn(sums, done.stdout)


class Selection(Charges):
    def test_declined_attempts(self) -> None:
        for title in "Status", "State", "Order_Status":
            rows = f"id,cents,{title} @b{title},5,Paid @c{title},5,Failed"
            self.assertIn(f"'Paid', 'Failed'. Select the successful rows with --where {title}=",
                          self.run_file("send", rows, CREATE, 2))
            self.assertEqual(self.send(rows, CREATE + f"--where {title}=Paid", moved=1), "")
            self.send(rows, CREATE + f"--map {title}=", moved=1)
        rows = "id,cents,State,Status,CVC_Status @d,5,TX,Paid,pass"
        self.assertIn("'Status'", self.run_file("send", rows, CREATE + "--where State=TX", 2))
        self.send(rows, CREATE + "--where Status=Paid", moved=1)

    def test_a_status_among_the_attributes(self) -> None:
        rows = ('{"id": "@b", "attributes": {"cents": 5, "status": "paid"}}\n'
                '{"id": "@c", "attributes": {"cents": 5, "status": "failed"}}\n')
        self.assertIn("'paid', 'failed'", self.run_file("send", rows, CREATE, 2))
        self.send(rows, CREATE + "--where status=paid", moved=1)
        self.send(rows, CREATE + "--where attributes.status=paid", moved=0)
        self.send(rows, CREATE + "--map status=", moved=1)

    def test_events_need_it_too(self) -> None:
        rows = "id,part,Tx,Status @a,5,r-1,Done @a,5,r-2,Failed"
        self.assertNotIn("warning", self.send(rows, REFUND + "--where Status=Done", moved=1))
        self.assertRegex(self.run_file("send", rows, REFUND, 2), "nothing was sent.*'Done', 'Failed'")

    def test_other_rows_are_not_checked(self) -> None:
        rows = "id,cents,Type,Status @b,5,sale,Paid @b,$0.30,fee,Paid @c,6,sale,SETTLED ,x,sale,Failed End"
        words = "--where Status=paid --where type=sale --where status=Settled"
        self.assertIn("first in line 6", self.send(rows, CREATE + words, moved=2))
        self.assertIn("2 rows: 0 sent, 2 already sent, 0 refused; --where excluded 3 other rows\n",
                      self.run_file("send", rows, CREATE + words))
        rows = rows.replace("@b,$", "@f,$")  # An import refuses a part of an order.
        self.assertRegex(self.run_file("import", rows, words + " --state NEW -o json"), '"excluded": ?3')

    def test_shifted_cells_are_refused(self) -> None:
        self.send("id,payer,cents,Status @b,Doe,Jo,5,Paid @c,,0,Paid @d,,0,Failed",
                  CREATE + "--where Status=Paid", refused=2)
        self.send(self.file.read_text().replace("Doe,", "").replace(",0,", ",1,"),
                  CREATE + "--where Status=Paid", moved=2)

    def test_mistakes(self) -> None:
        for rows in "id,cents,Status @b,5,Paid", '{"id": "@b", "cents": 5, "Status": "Paid"}\n':
            for command, words in ("send", CREATE), ("import", "--state NEW "):
                for where, status, cause in (("Stat=Paid", 2, "'Stat', only 'id', 'cents', 'Status'"),
                                             ("Status", 2, "COLUMN=VALUE"), ("Status!=Paid", 2, "COLUMN="),
                                             ("Status=ok", 0, "no row matches --where; 'Status' has 'Paid'")):
                    self.assertIn(cause, self.run_file(command, rows, f"{words}--where {where}", status))

    def test_json(self) -> None:
        rows = json.dumps([{"id": "@b", "cents": 5, "status": {"code": 1}, "live": True, "error": None},
                           {"id": "@c", "cents": 0, "status": {"code": 1}, "live": True},
                           {"id": "@d", "cents": 0.5, "status": {"code": 2}, "live": True},
                           {"id": "@e", "cents": 5, "status": {"code": 1}, "live": False}]) + "\n"
        words = CREATE + "--where status.code=1 --where live=true --where error="
        self.run_file("send", rows, CREATE, 2)
        self.send(rows, words, moved=1, refused=1)
        self.send(self.file.read_text().replace('"cents":0', '"cents":1'), words, moved=1)

    def test_first_selected_row_names_the_machine(self) -> None:
        rows = self.table("id,part,Tx,Type none,1,f-1,fee @a,5,r-1,refund")
        self.ctl("order", "send", "-", *REFUND.split(), "--where=Type=refund", input=rows)
        self.assertEqual(self.values()["returned"], 5)

    def test_items_follow_their_order(self) -> None:
        rows = "id,cents,Status,SKU,Qty @b,5,paid,mug,1 @b,,,tea,2 @c,5,void,mug,1 @c,,,tea,1 @b,,,pot,3"
        words = "--state NEW --map Qty=goods[SKU] --where Status=paid"
        self.assertRegex(self.run_file("import", rows, words), "(?s)1 imported.*excluded 2.*empty cell")
        self.assertEqual(self.values("b")["goods"], {"mug": 1, "tea": 2, "pot": 3})
        for item in ",,,tea,1", "@d,,,tea,green,1":
            self.assertIn(" 0 imported", self.run_file("import", f"{rows} @d,5,paid,mug,1 {item}", words, 1))


class Refunds(Charges):
    def test_negative_factors(self) -> None:
        self.event("refund", request_id="r-1", attributes={"part": 1050})
        for factor, value in ("-100", "-10.50"), ("-money", '"-€10.50"'), ("-1", "-1050"):
            for rows in f"id,Tx,Gross @a,r-1,{value}", f'{{"id": "@a", "Tx": "r-1", "Gross": {value}}}\n':
                self.send(rows, REFUND + f"--map Gross*{factor}=part")
        self.send("id,Tx,Net,Fee @a,r-1,-11,-0.5", REFUND + "--map Net*-100+=part --map Fee*100+=part")
        for factor, value, advice in (-1, -10.5, "*-money"), (-10, -1, "*-money"), (-1, -2**63, "too large"):
            words = REFUND + f"--map Gross*{factor}=part"
            self.assertIn(advice, self.send(f"id,Tx,Gross @a,r-2,{value}", words, refused=1))

    def test_minus_is_never_dropped(self) -> None:
        table, lines = "id,Tx,Gross @a,r-1,1", '{"id": "@a", "Tx": "r-1", "Gross": 1}\n'
        for rows, left in (table, "-Gross*100"), (table, "Gross-"), (table, "-Gross+"), (lines, "-Gross"):
            self.assertIn("'Gross*-100'", self.run_file("send", rows, REFUND + f"--map={left}=part", 2))
        self.assertIn("column of numbers", self.run_file("send", table, REFUND + "--map Gross*-1=sale", 2))
        self.send(table.replace("Gross", "-Gross"), REFUND + "--map=-Gross*100=part", moved=1)
        self.assertEqual(self.values()["returned"], 100)

    def test_currency_is_compared(self) -> None:
        self.event("refund", request_id="r-1", attributes={"part": 1})
        rows = "id,Tx,part,Currency @a,r-1,1,EUR @a,r-2,2,eur @a,r-3,4,BRL @a,r-1,1,BRL"
        self.assertIn("`currency` differs", self.send(rows, REFUND, moved=1, refused=2))
        self.event("refund", request_id="r-2", attributes={"part": 2})
        self.define(CHARGE.replace("currency", "unit") + "migrate: {attributes: {currency: unit}}", 8)
        self.send(rows.replace("Currency", "unit") + " @a,r-4,8,EUR", REFUND, moved=1, refused=2)
        self.assertEqual(self.values()["returned"], 11)

    def test_only_the_first_accepted_row_sets_the_value(self) -> None:
        rows = "id,Tx,part,account @a,r-0,9000,x @a,r-1,1,x @a,r-2,8,x @a,r-1,1,x @a,r-3,4,X @a,r-4,2,"
        self.assertRegex(self.send(rows, REFUND, moved=2, refused=3), "line 4: .*`account`")
        self.send(rows, REFUND, refused=3)
        self.event("refund", request_id="r-1", attributes={"part": 1, "account": "x"})
        self.assertEqual(self.values()["returned"], 3)

    def test_a_retry_keeps_its_content(self) -> None:
        """0.8.0 has sent r-1 without the account, which the order already had."""
        self.event("refund", attributes={"part": 1, "account": "x"}, request_id="by-hand")
        self.event("refund", attributes={"part": 2}, request_id="r-1")
        rows = "id,Tx,part,account,currency @a,r-1,2,x,EUR @a,r-2,4,x,EUR @a,r-1,2,y,EUR"
        self.send(rows, REFUND, refused=2)
        self.define(CHARGE.replace("account", "iban") + "migrate: {attributes: {account: iban}}", 8)
        self.send(rows.replace("account", "iban"), REFUND, refused=2)
        self.ctl("machine", "migrate", self.name)
        self.send(rows.replace("account", "iban"), REFUND, refused=2)
        self.assertEqual(self.values()["returned"], 3)

    def test_a_retry_of_an_event_that_also_sets_the_value(self) -> None:
        self.define(CHARGE + """  open:
    - {from: NEW, when: part > 1, requires: [part], set: {account: sale}}
    - {from: NEW, requires: [part], accepts: [account]}""", 8)
        self.ctl("machine", "migrate", self.name, "--accept=rules")
        self.event("open", attributes={"part": 2}, request_id="r-1")
        self.event("open", attributes={"part": 1}, request_id="r-2")
        self.send("id,Tx,part,account @a,r-2,1,s-1 @a,r-3,1,s-1", REFUND.replace("refund", "open"), refused=1)

    def test_unicode_minus(self) -> None:
        self.event("refund", request_id="r-1", attributes={"part": 225})
        for factor, value in ("-100", "−2.25"), ("-money", "−€2.25"), ("-money", "€−2,25"), ("-1", "−225"):
            for rows in f'id,Tx,Gross @a,r-1,"{value}"', f'{{"id": "@a", "Tx": "r-1", "Gross": "{value}"}}\n':
                self.send(rows, REFUND + f"--map Gross*{factor}=part")
        self.assertIn("has decimals", self.send("id,Tx,part @a,r-2,−2.25 @a,r-3,5", REFUND, refused=2))
        self.send('{"id": "@a", "Tx": "r-2", "part": "−25"}\n', REFUND, moved=1)
        self.assertEqual(self.values()["returned"], 200)
