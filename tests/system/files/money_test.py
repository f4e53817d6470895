"""
Goal: a file stores each amount in the minor units of its currency, or its order is refused. `order send`
names the events that it sends, because only one of them may refund the money.
Method: send tables and JSON to a node with quorderctl, and read the orders.
"""

import json
import re
import shlex
from typing import Any

import harness

BILL = """
machine: bill
version: 1
initial: PAID
attributes:
  currency: {type: string}
  total:    {type: integer, money: currency}
  prices:   {type: amounts, money: currency}
  refund:   {type: integer, money: currency}
  fee:      {type: integer, money: EUR}
  grams:    {type: integer}
states: {PAID: {}, CANCELLED: {final: true}, RETURNED: {final: true}}
events:
  cancel:  {from: PAID, to: CANCELLED, set: {refund: total}}
  abandon: {from: PAID, to: CANCELLED}
  return:  {from: PAID, to: RETURNED, requires: [refund]}
"""


class Money(harness.Test):
    nodes = 1
    machines = (BILL,)

    def load(self, status: int, text: str, *maps: str, more: str = "") -> str:
        return self.ctl("order", "import", "-", "--machine", "bill", "--state", "PAID", *more.split(),
                        *(f"--map={one}" for one in maps), input=text, status=status).stderr

    def send(self, status: int, text: str, words: str) -> Any:
        return self.ctl("order", "send", "-", *shlex.split(words), input=text, status=status)

    def stored(self, attribute: str, ids: str) -> list[Any]:
        with self.cluster.client() as client:
            orders = client.call("order.get_many", ids=ids.split())["orders"]
        return [order and order["attributes"].get(attribute) for order in orders]

    def test_the_advice_is_right_and_a_wrong_factor_is_refused(self) -> None:
        table = "id,Total,Currency\na1,19.99,EUR\na2,1500,JPY\na3,12.500,KWD\na4,0,JPY\na5,-3.500000,usd\n"
        self.assertIn("--map 'Total*money=total'", self.load(1, table))
        for more in "--dry-run", "":
            self.assertIn("line 3: `total` is in JPY, which has 0 decimals, so the factor 100 is wrong",
                          self.load(1, table, "Total*100=total", more=more))
        self.assertEqual(self.stored("total", "a1 a2 a3 a4 a5"), [1999, None, None, 0, -350])
        self.load(0, table, "Total*money=total")
        self.assertEqual(self.stored("total", "a1 a2 a3 a4 a5"), [1999, 1500, 12500, 0, -350])

    def test_bare_integers_and_unknown_currencies_are_not_checked(self) -> None:
        self.load(0, "id,total,currency\nb1,1999,EUR\nb2,1500,JPY\n")
        self.load(0, "id,total,currency\nb3,1.5,\nb4,1.5,points\n", "total*100=total")
        self.assertEqual(self.stored("total", "b1 b2 b3 b4"), [1999, 1500, 150, 150])

    def test_signs(self) -> None:
        for cell in "20.00 USD", "$20", "$20 USD", "£20", "20 zł":
            self.assertIn("is in EUR, but the file has", self.load(1, f"id,fee\nc0,{cell}\n", "fee*100=fee"))
        self.assertIn("'fee*money=fee', or write only digits", self.load(1, "id,fee\nc0,20 EUR\n"))
        self.assertIn("factor 1 is wrong", self.load(1, "id;fee\nc0;20,00 €\n", more="--decimal-mark comma"))
        self.assertIn("is in JPY", self.load(1, "id,total\nc0,1500 JPY\n", "total*100=total"))
        self.load(1, "id,total,currency\nc1,$20,CAD\nc2,¥20,JPY\nc3,€20,EUR\nc4,€20,USD\n",
                  "total*money=total")
        self.assertEqual(self.stored("total", "c0 c1 c2 c3 c4"), [None, 2000, 20, 2000, None])

    def test_several_currencies_have_the_pound_sign(self) -> None:
        self.load(0, "id,total,currency\np1,£15.00,EGP\np2,£2.00,GBP\np3,3.00 GBP,GBP\n", "total*100=total")
        self.load(1, "id,total,currency\np4,£15.00 GBP,EGP\n", "total*100=total")
        self.assertEqual(self.stored("total", "p1 p2 p3 p4"), [1500, 200, 300, None])

    def test_nothing_is_rounded_or_guessed(self) -> None:
        for row, problem in (("1.5,JPY", "0 decimals; round"), ("0.00001,EUR", "than its currency"),
                             ("1,", "is missing"), ("1,XYZ", "ISO 4217"), ("9" * 17 + ",JPY", "`total`")):
            self.assertIn(problem, self.load(1, f"id,total,currency\nd,{row}\n", "total*money=total"))
        self.assertIn("all columns", self.load(1, "id,a,b\nd,1,1\n", "a*money+=fee", "b*100+=fee"))
        for attribute in "grams", "prices":
            self.assertIn("declares `money`", self.load(2, "id,a\nd,1\n", f"a*money={attribute}"))
        self.assertEqual(self.stored("total", "d"), [None])

    def test_items_use_the_currency_of_another_row(self) -> None:
        table = "id,sku,price,currency\ne1,a,1.5,\ne2,a,0,JPY\ne2,b,7,\ne1,b,2,KWD\n"
        self.load(1, table, "price*100=prices[sku]")
        self.load(0, table, "price*money=prices[sku]", "price*money+=total")
        order = json.dumps({"id": "e3", "currency": "KWD",
                            "items": [{"sku": "a", "price": 1.5}, {"sku": "b", "price": "2.00 KWD"}]})
        self.load(1, order, "items.price*100+=total")
        self.load(0, order, "items.price*money=prices[items.sku]", "items.price*money+=total")
        self.assertEqual(self.stored("total", "e1 e2 e3"), [3500, 7, 3500])
        dinars = {"a": 1500, "b": 2000}
        self.assertEqual(self.stored("prices", "e1 e2 e3"), [dinars, {"a": 0, "b": 7}, dinars])

    def test_each_currency_has_the_decimals_of_the_web_page(self) -> None:
        script = (harness.ROOT / "tools/gate/page/script/base/money.js").read_text()
        units = {code: 10 ** int(decimals) for decimals, codes in re.findall(r"(\d): ['`]([A-Z\s]+)", script)
                 for code in codes.split()}
        self.assertGreater(len(units), 150)
        self.load(0, "id,total,currency\n" + "".join(f"{code},1,{code}\n" for code in units),
                  "total*money=total")
        self.assertEqual(self.stored("total", " ".join(units)), list(units.values()))

    def test_an_event_uses_the_stored_currency(self) -> None:
        self.load(0, "id,currency\nf1,JPY\nf2,KWD\n")
        for status, factor, refunds in (1, "100", [None, None]), (0, "money", [5, 5000]):
            self.send(status, "id,back\nf1,5\nf2,5\n", f"--state RETURNED --map back*{factor}=refund")
            self.assertEqual(self.stored("refund", "f1 f2"), refunds)

    def test_a_choice_of_events_is_refused(self) -> None:
        self.load(0, "id,total\ng1,900\ng2,900\n")
        for more in "--dry-run", "", "--event abandon --event cancel":
            out, err = self.send(1, "id\ng1\ng2\n", f"--state CANCELLED {more}")
            self.assertIn("2 refused", out)
            self.assertIn("line 2: several events lead from PAID to CANCELLED (`abandon`, `cancel`); choose "
                          "one with --event.\n", err)

    def test_an_import_refuses_a_choice_of_events(self) -> None:
        table = "id,state,total,refund\ni1,RETURNED,9,9\ni2,CANCELLED,9,\n"
        self.assertEqual(self.load(0, table, more="--dry-run"), "")
        for more in "--events --dry-run", "--events":
            (refusal,) = self.load(1, table, more=more).splitlines()
            self.assertIn("line 3: both `abandon` and `cancel` lead", refusal)
        self.ctl("order", "get", "i2", status=1)

    def test_event_and_reason(self) -> None:
        self.load(0, "id,total\nh,900\n")
        for event, problem in (("cancle", "version 1 of 'bill' has no event `cancle`"),
                               ("return", "no --event leads from PAID to CANCELLED")):
            self.assertIn(problem, self.send(1, "id\nh\n", f"--state CANCELLED --event {event}").stderr)
        for more, events in ("--dry-run", {"cancel": 1}), ("", {"cancel": 1}), ("", {}):
            out, err = self.send(0, "id\nh\n", f"-s CANCELLED --event cancel --reason closed -o json {more}")
            self.assertEqual((json.loads(out)["events"], err), (events, ""))
        self.assertEqual(self.stored("refund", "h"), [900])
        self.assertRegex(self.ctl("order", "history", "h").stdout, "(?s)cancel.*closed")
