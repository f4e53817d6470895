"""
Goal: `order import` stores the right values of the files that shops export, or refuses them with the cause.
Method: run the commands of the manual on the example files, import a small file of each difficult kind, and
compare every stored value.
"""

import datetime
import json
import re
import shlex

import harness
from harness import ROOT

EXPORTS = ROOT / "cluster" / "examples" / "exports"
CART = """
machine: cart
version: 1
initial: NEW
attributes:
  text:   {type: string}
  cents:  {type: integer}
  pieces: {type: integer}
  weight: {type: number}
  due:    {type: timestamp}
  goods:  {type: counts}
  prices: {type: amounts}
states: {NEW: {}, SENT: {final: true}}
events: {send: {from: NEW, to: SENT}}
"""


def utc(text):
    return int(datetime.datetime.fromisoformat(text + "+00:00").timestamp()) * 1000000


class Exports(harness.Test):
    nodes = 1
    machines = (CART, (EXPORTS / "sale.yaml").read_text())
    imports = 0
    known = {"old", "late"}  # Ids that other cases use.

    def in_exports(self, *words, text=""):
        return self.ctl(*words, cwd=EXPORTS, input=text, status=None)

    def orders(self, machine):
        lines = self.in_exports("order", "list", machine, "--all", "-o", "jsonl").stdout.splitlines()
        return {order["id"]: order for order in map(json.loads, lines)}

    def check(self, text, options, status, stored, *messages):
        """Imports a file in which `@` begins each id. `stored` has the attributes of all resulting orders."""
        Exports.imports += 1
        prefix = f"n{Exports.imports}-"
        with self.subTest(text=text[:200], options=options):
            done = self.in_exports("order", "import", "-", "-m", "cart", "--state", "NEW",
                                   *shlex.split(options),
                                   text=text.replace("@", prefix))
            orders = self.orders("cart")
            new = {name.removeprefix(prefix): orders[name]["attributes"]
                   for name in orders.keys() - self.known}
            self.known.update(orders)
            self.assertEqual((done.returncode, new), (status, stored), done.stderr)
            for message in messages:
                self.assertIn(message, done.stderr)

    def test_commands_of_the_manual(self):
        page = (ROOT / "docs" / "recipes" / "from-shops.md").read_text().replace("\\\n", "")
        for command in re.findall(r"^\$ quorderctl (order import .*)", page, re.MULTILINE):
            done = self.in_exports(*shlex.split(command))
            self.assertEqual(done.returncode, 0, done.stderr)
        expected = {
            "#1001": ("PAID", "2024-03-05 15:00", None, {
                "email": "c7@shop.example", "zip": "01067", "note": "Ring twice,\nthen wait",
                "currency": "USD",
                "goods": {"mug-red": 6, "mug-blue": 6}, "prices": {"mug-red": 950, "mug-blue": 950},
                "total_cents": 11900}),
            "#1002": ("OPEN", "2024-03-06 23:30", None, {
                "email": "c8@shop.example", "zip": "80331-1234", "currency": "USD",
                "goods": {"pot": 1, "tea": 2},
                "prices": {"pot": 1200, "tea": 400}, "total_cents": 2000}),
            "#1003": ("PAID", "2024-03-07 14:15", None, {
                "email": "c9@shop.example", "zip": "02134", "note": "Gift\nNo invoice", "currency": "USD",
                "goods": {"mug-red": 2, "tea": 1}, "prices": {"mug-red": 950, "tea": 400},
                "total_cents": 2800}),
            "2041": ("SHIPPED", "2024-01-15 08:30", None, {
                "email": "c7@shop.example", "zip": "01067", "goods": {"mug-red": 2, "tea": 1},
                "prices": {"mug-red": 950, "tea": 450}, "total_cents": 2840}),
            "2042": ("PAID", "2024-07-01 21:05", None, {
                "email": "c8@shop.example", "zip": "80331", "note": "Leave at the door", "goods": {"urn": 1},
                "prices": {"urn": 125000}, "total_cents": 125000}),
            "111-0000001-0000001": ("SHIPPED", "2024-05-02 14:03:11", "2024-05-03 08:00", {
                "zip": "02134-1001", "currency": "USD", "goods": {"mug-red": 2, "mug-blue": 2},
                "total_cents": 4199}),
            "111-0000002-0000002": ("CANCELLED", "2024-05-04 20:45", "2024-05-04 21:00", {
                "zip": "98101", "goods": {}})}
        self.assertEqual({name: (order["state"], order["created_at"], order["entered_at"],
                                 order["attributes"])
                          for name, order in self.orders("sale").items()},
                         {name: (state, utc(created), utc(entered or created), attributes)
                          for name, (state, created, entered, attributes) in expected.items()})

    def test_items_and_sums(self):
        self.check("Order,SKU,Qty,Line total\n@1,mug,2,19.00\n@1,tea,1,4.50\n@2,mug,1,9.50\n",
                   "--map Order=id --map Qty=goods[SKU] --map Qty+=pieces --map 'Line total*100+=cents'", 0,
                   {"1": {"goods": {"mug": 2, "tea": 1}, "pieces": 3, "cents": 2350},
                    "2": {"goods": {"mug": 1}, "pieces": 1, "cents": 950}})
        self.check("id,s,n\n@1,a,1\n,b,1\n@2,a,1\n@3,a,1\n", "--map n=goods[s]", 1,
                   {"3": {"goods": {"a": 1}}}, "line 2: an adjacent row has no id")
        self.check("id,s,n\n@1,a,1\n@\uff11,b,1\n", "--map n=goods[s]", 1, {}, "full-width")
        self.check("id,kg\n@1,0.1\n@1,0.2\n", "--map kg+=weight", 0, {"1": {"weight": 0.3}})
        self.check(f"id,n\n@1,{2**63 - 1}\n@1,1\n", "--map n+=cents", 1, {},
                   "the sum of `cents` is too large")
        self.check("id,s,n\n@1,,2\n@2,mug,\n@3,mug,-1\n@4,mug,0.5\n@5,1.2E+12,1\n@6,mug,2.00\n",
                   "--map n=goods[s]", 1,
                   {"6": {"goods": {"mug": 2}}}, "has no 's'", "'mug' of `goods` has no count",
                   "has -1 of 'mug'")
        self.check("id,s,p\n@1,mug,9.50\n@1,mug,8.00\n", "--map p*100=prices[s]", 1, {},
                   "different values of `prices`")
        self.check("id,s,p\n@1,mug,9.00\n", "--map p=prices[s]", 1, {}, "--map 'p*100=prices[s]'")
        self.check("id,goods\n" + "".join(f"@1,s{n}=1\n" for n in range(2049)), "", 1, {}, "at most 2048")
        self.check(",,,\nid,Item,Qty,Total\n,,,\n@1,,3,US $9.00\n@1,71,1,\n@1,72,2,\n\n"
                   "1,record(s) downloaded,\n"
                   "Seller ID : s\n", "--map Qty=goods[Item?] --map Qty+=pieces --map Total*100=cents", 0,
                   {"1": {"goods": {"71": 1, "72": 2}, "pieces": 3, "cents": 900}})

    def test_rows_that_are_apart_or_equal(self):
        items = "--map n=goods[s]"
        self.check("id,s,n,text\n@1,a,1,\n@2,a,2,\n@1,b,3,x\n@1,a,4,\n@2,b,5,\n", items, 0,
                   {"1": {"goods": {"a": 5, "b": 3}, "text": "x"}, "2": {"goods": {"a": 2, "b": 5}}},
                   "Joining the rows of 2 orders")
        two = {"2": {"goods": {"a": 2}}}
        for rest, message in (("@1,b,x", "line 4 of the same order"), ("@1,b,1,9", "has 4 columns"),
                              ("@1,a,1", "--keep-equal-rows"),
                              ("id,s,n\n@1,b,1", "move these rows together")):
            self.check(f"id,s,n\n@1,a,1\n@2,a,2\n{rest}\n", items, 1, two, message)
        self.check("id,s,n\n@1,a,1\n@2,a,2\n@3,a,1\n,c,1\n@1,b,1\n", items, 1, two, "adjacent row has no id")
        self.check("id,s,n\n@1,a,1\n@1,a,1\n@2,a,2\n@1,a,1\n3 record(s) downloaded\n",
                   f"{items} --keep-equal-rows", 0, {"1": {"goods": {"a": 3}}, **two})

    def test_an_order_is_created_with_its_first_item(self):
        self.check("id,n,created_at\n@1,1,2024-03-05 8:27\n@1,2,2024-03-05 8:26\n"
                   "@2,1,2024-03-05 8:27\n@2,2,2024-03-06 8:27\n", "--map n+=pieces", 1, {"1": {"pieces": 3}},
                   "different times")
        self.assertEqual(self.orders("cart")[f"n{Exports.imports}-1"]["created_at"], utc("2024-03-05 08:26"))

    def test_a_column_of_items_is_not_a_value_of_the_order(self):
        table = "id,sku,pieces\n@1,a,6\n@1,b,6\n@2,a,1\n@2,b,{}\n@3,a,5\n"
        self.check(table.format("2"), "", 1, {"3": {"pieces": 5}}, "line 2: lines 4 and 5 of another",
                   "pieces+=pieces")
        self.check(table.format("1.0"), "", 0, {"1": {"pieces": 6}, "2": {"pieces": 1}, "3": {"pieces": 5}},
                   "counts once")

    def test_a_typing_error_in_a_string_refuses_only_its_order(self):
        for column, value, typed, stored in (("text", "c-1", "c1", "c-1"),
                                             ("due", "2024-01-02", "2024-01-03", utc("2024-01-02 00:00"))):
            self.check(f"id,{column},goods\n@1,{value},a=1\n@1,{value},b=1\n@2,{value},a=1\n@2,{typed},b=1\n",
                       "", 1, {"1": {column: stored, "goods": {"a": 1, "b": 1}}}, "lines 4 and 5 of the same")

    def test_paths_of_items(self):
        lines = [{"n": 2, "variant": {"sku": "a"}, "price": {"cents": 5}},
                 {"n": 1, "variant": [{"sku": 7}], "price": {"cents": 6}}]
        maps = "--map l.n=goods[l.variant.sku] --map l.price.cents=prices[l.variant.sku]"
        self.check(json.dumps({"id": "@1", "l": lines}) + '\n{"id": "@2", "l": []}', maps, 0,
                   {"1": {"goods": {"a": 2, "7": 1}, "prices": {"a": 5, "7": 6}}, "2": {}})
        for line, message in (({"variant": {"sku": "b"}}, "'b' of `goods` has no count"),
                              ({"n": 1}, "has no 'l.variant.sku'"),
                              ({"n": 1, "variant": [{"sku": "b"}, {"sku": "c"}]}, "several values")):
            self.check(json.dumps([{"id": "@1", "l": [line, *lines]}]), maps, 1, {}, message)
        self.check('{"id": "@1", "n": 1, "p": {"s": "a"}}\n{"id": "@2", "p": {"s": "b"}}',
                   "--map n=goods[p.s]", 1, {"1": {"goods": {"a": 1}}}, "'b' of `goods` has no count")
        self.check('{"id": "@1", "l.n": 1, "l.s": "a"}', "--map l.n=goods[l.s]", 0,
                   {"1": {"goods": {"a": 1}}})

    def test_items_without_a_name_are_reported(self):
        stored = {"1": {"goods": {"a": 1}, "prices": {"a": 5}, "cents": 5}, "2": {}}
        maps = "--map l.n=goods[l.s?] --map l.p=prices[l.s] --map l.p+=cents"
        self.check("id,l.s,l.n,l.p\n@1,a,1,5\n@1,,2,6\n@2,,3,7\n", maps, 0, stored,
                   "2 rows without 'l.s', first in line 3")
        self.check('{"id": "@1", "l": [{"s": "a", "n": 1, "p": 5}, {"n": 2, "p": 6}]}\n'
                   '{"id": "@2", "l": [{"s": null, "n": 3, "p": 7}]}', maps, 0, stored,
                   "2 objects without 'l.s', first in line 1")
        self.check('{"id": "@1", "l": [{"s": "a", "n": 1}, {"S": "b", "N": 1}, "c"]}', "--map l.n=goods[l.s]",
                   0, {"1": {"goods": {"a": 1}}}, "2 objects without 'l.s'")

    def test_missing_numbers_in_sums(self):
        table = "id,n\n@1,{0}\n@1,5\n@2,{0}\n"
        objects = '{{"id": "@1", "l": [{{"n": {0}}}, {{"n": 5}}]}}\n{{"id": "@2", "l": [{{"n": {0}}}]}}'
        for cell in "n/a", "#N/A", "NaN", "k.A.":
            self.check(table.format(cell), "--map n+=cents", 1, {"2": {}}, f"line 2 has '{cell}'")
        self.check(objects.format('"n/a"'), "--map l.n+=cents", 1, {"2": {}}, "the sum `cents` is unknown")
        self.check("id,a,b\n@1,5,n/a\n", "--map a+=cents --map b+=cents", 1, {}, "the sum `cents` is unknown")
        self.check("id,s,p\n@1,a,5\n@1,b,n/a\n@2,a,5\n@2,a,n/a\n", "--map p+=prices[s]", 1,
                   {"1": {"prices": {"a": 5}}}, "line 5 has 'n/a'")
        stored = {"1": {"cents": 5}, "2": {}}
        for cell in "", "-", "NULL":
            self.check(table.format(cell), "--map n+=cents", 0, stored,
                       "2 missing numbers, first 'n' in line 2")
        self.check(objects.format("null"), "--map l.n+=cents", 0, stored, "2 missing numbers")

    def test_errors_of_formulas_are_not_ids_or_names(self):
        items, one = "--map n=goods[s]", {"1": {"goods": {"a": 1}}}
        for error in "#REF!", "#NAME?", "#DIV/0!", "#BEZUG!", "#NV", "Err:502":
            self.check(f"id,s,n\n{error},a,1\n@1,a,1\n{error},b,2\n@2,{error},1\n", items, 1, one,
                       f"the id is '{error}'", f"the name of an item is '{error}'")
        self.check("id,s,n\n@1,a,1\n@2,a,1\n#REF!,b,1\n@2,c,1\n", items, 1, one, "adjacent row has no id")
        self.check("id,s,n\nn/a,a,1\nn/a,b,1\n@1,a,1\n", items, 1, one, "'n/a' in place of an id")
        self.check('{"id": "#REF!"}\n{"id": "@1", "text": "#REF!"}', "", 1, {"1": {"text": "#REF!"}},
                   "the error of a formula", "such as '#REF!' as strings")
        for command in ("order", "send", "-m", "cart", "--state", "SENT"), ("resource", "put", "--kind", "k"):
            done = self.in_exports(*command, "-", text="id,name,capacity\n#REF!,#REF!,1\n")
            self.assertIn("the error of a formula", done.stderr)

    def test_maps_must_fit_the_file(self):
        for text in "id,Total\n@1,1\n", '{"id": "@1", "Total": 1}':
            for option in "Totl=cents", "Totl+=cents", "Total=goods[Totl]":
                self.check(text, f"--map {option}", 2, {}, "'Totl'; correct or remove its --map")
            self.check(text, "--map Sum=cents --map Total=cents --map Other=", 0, {"1": {"cents": 1}})
        self.check("id,a\n@1,1\n", "--map a=cents --map a=pieces", 2, {}, "already assigns this column")
        self.check("id,a\n@1,1\n", "--map a=cents[id]", 2, {}, "only counts and amounts have items")

    def test_money(self):
        for text in "id,cents\n@1,20.00\n", "id,cents\n@1,$20\n", '{"id": "@1", "cents": 20.00}':
            self.check(text, "", 1, {}, "*100")
            self.check(text, "--decimal-mark point", 0, {"1": {"cents": 20}})
        factor = "--map T*100=cents"
        self.check('id,T\n@1,$19.99\n@2,"$1,250.00"\n@3,-$5\n', factor, 0,
                   {"1": {"cents": 1999}, "2": {"cents": 125000}, "3": {"cents": -500}})
        self.check("id;T\n@1;1.250,50\u00a0€\n@2;EUR 3\n", factor, 0,
                   {"1": {"cents": 125050}, "2": {"cents": 300}})
        self.check('{"id": "@1", "T": "£1,250.00"}', factor, 0, {"1": {"cents": 125000}})
        for text in "id,T\n@1,$1\n@2,1 €\n", '\n{"id": "@1", "T": "$1"}\n{"id": "@2", "T": "1 €"}':
            self.check(text, factor, 1, {}, "two currencies, $ in line 2 and EUR in line 3")
        self.check("id,T\n@1,16.448\n@2,1.50\n", factor, 1, {"2": {"cents": 150}}, "has more than 2 decimals")
        self.check("id,T\n@1,5 KGS\n@2,$5k\n@3,($5.00)\n@4,€1.250\n@5,$.50\n", factor, 1, {})

    def test_one_decimal_comma_does_not_decide(self):
        self.check('id,weight\n@1,1.250\n@2,2.500\n@3,"0,5"\n', "", 1, {"3": {"weight": 0.5}},
                   "--decimal-mark")
        self.check('id,weight\n@1,1.250\n@2,2.500\n@3,"0,5"\n@4,"1,5"\n', "", 1,
                   {"3": {"weight": 0.5}, "4": {"weight": 1.5}}, "--decimal-mark")
        self.check("id;weight\n@1;1.250\n@2;2,5\n@3;0,5\n", "", 0,
                   {"1": {"weight": 1250}, "2": {"weight": 2.5}, "3": {"weight": 0.5}})

    def test_rows_that_are_not_orders(self):
        both = {"1": {"cents": 1}, "2": {"cents": 2}}
        for row in "Subtotal,1", "@1 Total,1", "id,cents", '\ufeff"id","cents"':
            self.check(f"id,cents\n@1,1\n{row}\n@2,2\n", "", 0, both, "Ignoring line 3")
        for row in "---,", "...,", "--,-----", "---+---", "===,===", ":--,--:", "\u2500" * 3 + ",", "(1 row)":
            self.check(f"id,text\n@1,a\n{row}\n", "", 0, {"1": {"text": "a"}}, "Ignoring line 3")
        for text in "id,cents\n---,1\n", "id,cents\n-,1\n", '{"id": "---"}':
            self.check(text, "", 1, {}, "the id is only a separator line")
        self.check("id,cents,text\n@1,1,\nTotal,3,EUR\n@2,2,\n", "", 1, both,
                   "line 3: the row seems to have totals")
        self.check("id,cents\n@1,1\ncents,id\n2,@2\n", "", 1, {},
                   "a second header with other columns in line 3")
        self.check("@3,3\n@4,4\nid,cents\n@1,1\n@2,2\n", "", 0, both,
                   "Ignoring lines 1 to 2 above the header")

    def test_cells_that_are_not_values(self):
        self.check("id,text,due\n@1,NULL,\\N\n@2,'NULL,\n@3,'01067,\n@4,=\"007\",\n@5,'24,\n@6,Null,\n", "",
                   0,
                   {"1": {}, "2": {"text": "NULL"}, "3": {"text": "01067"}, "4": {"text": "007"},
                    "5": {"text": "'24"}, "6": {"text": "Null"}}, "such as NULL as empty, first in line 2")
        for cell in "None", "(null)", "#REF!":
            self.check(f"id,text\n@1,{cell}\n", "", 0, {"1": {"text": cell}}, f"such as '{cell}' as strings")
        self.check("id,text\n@1,'1012 AB\n@2,'90s\n", "", 0,
                   {"1": {"text": "1012 AB"}, "2": {"text": "'90s"}})
        self.check('id\ttext\n@1\t"Big" mug\n', "", 0, {"1": {"text": '"Big" mug'}})
        self.check('id\ttext\n@1\t"Big mug\n@2\tpot 4"\n', "", 1, {}, "closed only in a later row")
        self.check("id,text\n@1," + "é" * 600000, "", 1, {}, "is longer than")

    def test_dates(self):
        for options, cells in (
                ("", {"6/10/2024 5:56": "2024-06-10 05:56", "4/22/2024 17:40": "2024-04-22 17:40"}),
                ("", {"06/10/24": "2024-06-10 00:00", "04/22/24 12:05 am": "2024-04-22 00:05"}),
                ("", {"14-Nov-24": "2024-11-14 00:00", "Sep-04-99": "1999-09-04 00:00",
                      "3/3/2024": "2024-03-03 00:00",
                      "Jun 9, 2024 2:15:00\u202fPM": "2024-06-09 14:15",
                      "2.1.24, 12:00 PM": "2024-01-02 12:00"}),
                ("", {"27.03.01": "2001-03-27 00:00"}),
                ("--date-order dmy", {"22/04/24": "2024-04-22 00:00"}),
                ("--date-order mdy", {"11.05.2024": "2024-11-05 00:00"}),
                ("--date-order mdy", {"12/1/10 8:26": "2010-12-01 08:26"}),
                ("--date-order ymd --time-zone +05:30", {"24/11/14 6:00": "2024-11-14 00:30"}),
                ("--time-zone America/Los_Angeles", {
                    "2024-01-01": "2024-01-01 08:00", "2024-11-03 01:30 PDT": "2024-11-03 08:30",
                    "2024-11-03 01:30 PST": "2024-11-03 09:30", "2024-07-01T10:00Z": "2024-07-01 10:00"})):
            stored = {str(n): {"due": utc(time)} for n, time in enumerate(cells.values())}
            self.check("id;due\n" + "".join(f"@{n};{cell}\n" for n, cell in enumerate(cells)), options, 0,
                       stored)
            self.check(json.dumps([{"id": f"@{n}", "due": cell} for n, cell in enumerate(cells)]), options, 0,
                       stored)
        for options, cells, message in (
                ("", ("6/10/2024",), "--date-order"), ("", ("24/11/14", "24/11/15"), "--date-order"),
                ("", ("27/03/01", "28/05/01", "29/07/01"), "--date-order"),
                ("", ("24-01-01", "25-02-01"), "--date-order"),
                ("", ("22/04/24", "25/12/24"), "--date-order"),
                ("", ("11.05.2024", "11.23.2024"), "--date-order mdy"),
                ("", ("4/22/2024", "22/4/2024", "1/2/2024"), "write all in one form"),
                ("--date-order dmy", ("4/22/2024",), "does not exist"),
                ("", ("2024-01-01 13:00 PM",), "not a time"),
                ("", ("2024-01-01 10:00 PST",), "--time-zone"),
                ("--time-zone Europe/Berlin", ("2024-03-31 02:30", "2024-10-27 02:30"), "occurs twice")):
            self.check("id;due\n" + "".join(f"@{n};{cell}\n" for n, cell in enumerate(cells)), options, 1, {},
                       message)
        self.check("id,due\n@1,11.05.2024\n@2,4/22/2024\n", "", 1, {"2": {"due": utc("2024-04-22 00:00")}},
                   "is ambiguous")
        self.check("id,due\n@1,1.2.24\n@2,13.2.24\n@3,14.2.24\n@4,2.15.24\n", "", 1,
                   {str(n): {"due": utc(f"2024-02-{day:02} 00:00")} for n, day in ((1, 1), (2, 13), (3, 14))})
        self.check("id\n@1\n", "--time-zone Europe/Berln", 2, {}, "not 'Europe/Berln'")

    def test_json_keys(self):
        text = '{"id": "@1", "a": 1, "by": {"id": 7}}\n{"id": "@2", "b": 2, "lines": [{"n": 2}, {"n": 2}]}'
        self.check(text, "--map by.id=text --map lines.n+=pieces", 0,
                   {"1": {"text": "7"}, "2": {"pieces": 4}},
                   "has no attribute: a, b.")
        self.check('{"id": "@1", "text": 26}', "", 1, {}, "--map text=text")
        self.check('{"id": "@1", "text": 26}', "--map text=text", 0, {"1": {"text": "26"}})
        self.check(text, "--map lines.n=pieces", 1, {"1": {}}, "has a value for each item")

    def test_send_does_not_drop_items(self):
        done = self.in_exports("order", "send", "-", "-m", "cart", "--state", "SENT", "--map", "n=goods[s]",
                               text="id,s,n\nold,a,1\nold,b,2\n")
        self.assertEqual(done.returncode, 1)
        self.assertIn("their items cannot be added up", done.stderr)

    def test_send_stores_the_time_of_the_state(self):
        self.in_exports("order", "import", "-", "-m", "cart", "--state", "NEW",
                        text="id,created_at\nold,2024-01-01\nlate,2024-06-01\n")
        for words in ("--dry-run",), ():
            done = self.in_exports("order", "send", "-", "--state", "SENT", "--time-zone", "+01:00", *words,
                                   text="id,entered_at\nold,3/25/2024 10:00\nlate,3/5/2024 10:00\n")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("In 1 row, `entered_at` is before", done.stderr)
        orders = self.orders("cart")
        self.assertEqual([orders[name]["entered_at"] for name in ("old", "late")],
                         [utc("2024-03-25 09:00"), utc("2024-06-01 00:00")])
