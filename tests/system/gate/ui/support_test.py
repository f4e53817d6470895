"""
Goal: support staff can answer the questions of customers with the gateway's web page alone, even without
a mouse.
Method: use the page in Debian's chromium, with the orders of a small shop.
"""

import csv

import pytest

import harness
from harness import eventually
from system.gate.ui import page

SALE = """
machine: sale
version: 1
initial: NEW
attributes:
  customer_id: {type: string, required: true, indexed: true}
  goods:       {type: counts}
  note:        {type: string}
  points:      {type: integer}
  length:      {type: integer}
  payment_id:  {type: string}
resources: {stock: goods}
states: {NEW: {holds: [stock]}, PAID: {holds: [stock]}, SENT: {final: true}}
events:
  pay:  {from: NEW, to: PAID, requires: [payment_id]}
  send: {from: PAID, to: SENT, spends: [stock]}
"""
MONEY = """
machine: money
version: 1
initial: ASKED
attributes: {sale: {type: string, indexed: true}}
states: {ASKED: {}, GIVEN: {final: true}}
events: {give: {from: ASKED, to: GIVEN}}
"""
LETTER = MONEY.replace("money", "letter").replace("indexed", "personal")
VOUCHER = """
machine: voucher
version: 1
initial: NEW
attributes: {money: {type: string}}
states: {NEW: {}, USED: {final: true}}
events:
  create: {then: [{create: money, id: money, with: {cents: 5}, optional: true}]}
  use:    {from: NEW, to: USED}
"""
DINNER = """
machine: dinner
version: 1
initial: EATING
attributes: {table_id: {type: string, required: true}}
resources: {table: table_id}
states: {EATING: {holds: [table]}, PAID: {final: true}}
events: {pay: {from: EATING, to: PAID}}
"""
# Strings that a spreadsheet would evaluate or change. A leading apostrophe prevents this, and one of the
# strings already has it.
FORMULAS = ["=1+1", "+49 30 1234", "-5", "@SUM(A1)", "\uff1d1+1", "'=1+1", "a\"b,c", "two\nlines", " x"]


@pytest.mark.slow
class Support(page.PageTest):
    machines = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for source in (SALE, MONEY):
            assert cls.gate.ask("PUT", "/machines", source).status == 200
        assert cls.gate.ask("PUT", "/resources/stock/mug", {"capacity": 1000}).status == 200

    def create(self, order, customer, machine="sale", **attributes):
        given = {"customer_id": customer, **attributes} if machine == "sale" else attributes
        answer = self.gate.ask("POST", "/orders", {"id": order, "machine": machine, "attributes": given})
        self.assertEqual(answer.status, 201, answer)
        return answer.json["seq"]

    def listed(self):
        return self.browser.run("[...document.querySelectorAll('#rows a')].map((one) => one.innerText)")

    def lists(self, *orders):
        eventually(lambda: self.listed() == list(orders), what=f"{orders} in the list")

    def test_finds_the_orders_of_a_customer(self):
        for n in range(3):
            self.create(f"find-{n}", "c-17")
            self.create(f"other-{n}", "bob")
        self.browser.look_at(f"{self.url}#money?diagram=true")
        self.see("ASKED", "#picture")
        self.find("c-17")
        self.see("customer_id: c-17", "#matched")
        self.lists("find-2", "find-1", "find-0")
        self.select("#filters [name=sort]", "oldest")
        self.lists("find-0", "find-1", "find-2")
        self.select("#filters [name=time]", "1h")
        self.lists("find-0", "find-1", "find-2")
        self.browser.run("location.hash = '#sale?match=customer_id=c-17&time=/2020-01-01T00:00:00Z'")
        self.see("No orders match these filters.", "#orders")
        self.find("nobody")
        self.see("No order has the id “nobody”", "#missed")

    def test_keyboard_users_reach_the_selected_order(self):
        operations = [{"op": "create", "id": f"many-{n}", "machine": "sale",
                       "attributes": {"customer_id": "c"}} for n in range(60)]
        answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
        self.assertEqual(answer.status, 200, answer)
        self.browser.look_at(f"{self.url}#sale//many-7")
        self.see("many-7", "#order-title")
        self.see("pay", "#events")
        focused = "document.activeElement.dataset.key || document.activeElement.id"
        self.browser.press("Tab")
        self.assertEqual(self.browser.run(focused), "skip")
        self.browser.press("Enter")
        self.assertEqual(self.browser.run(focused), "order-title")
        self.browser.press("Tab")
        self.browser.press("Tab")
        self.assertEqual(self.browser.run(focused), "pay")
        self.go("Orders")
        self.see("many-59", "#rows")
        self.browser.run("document.querySelector('#rows a').focus()")
        self.browser.press("ArrowDown")
        self.browser.press("Enter")
        self.see("many-58", "#order-title")
        self.see("pay", "#events")
        stops = 0
        while self.browser.run(focused) != "correct":
            self.browser.press("Tab")
            stops += 1
        self.assertLessEqual(stops, 2)
        self.find("many-9")
        eventually(lambda: self.browser.run(focused) == "order-title")
        self.see("many-9", "#order-title")

    def test_shows_related_orders(self):
        self.create("money-1", None, "money", sale="sale-1")
        self.create("sale-1", "c", payment_id="money-2")
        self.create("money-2", None, "money")
        self.browser.look_at(f"{self.url}#sale//sale-1")
        self.see("money-2 money · ASKED", "#detail dl")
        self.see("money-1 money · ASKED · sale", "#referring")
        self.click("#referring a")
        self.see("money-1", "#order-title")
        self.see("sale-1 sale · NEW", "#detail dl")

    def test_claims_an_erasure_only_if_attributes_are_personal(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", LETTER).status, 200)
        for machine, label in (("letter", "personal attributes erased"),
                               ("money", "forgotten, but no attribute is marked as personal")):
            order = f"forgotten-{machine}"
            self.create(order, None, machine, sale="for Ada")
            self.assertEqual(self.gate.ask("POST", f"/orders/{order}/events/give").status, 200)
            answer = self.gate.ask("POST", f"/orders/{order}/forget", {"reason": "asked"})
            self.assertEqual(answer.status, 200, answer)
            self.browser.look_at(f"{self.url}#{machine}//{order}")
            self.see(label, "#detail")
            self.assertEqual("for Ada" in self.text("#detail"), machine == "money")

    def test_corrects_an_order(self):
        self.create("wrong", "eva", points=7, note="first\nsecond")
        self.browser.look_at(f"{self.url}#sale//wrong")
        self.see("NEW", "#detail")
        self.click("#correct")
        self.browser.type("typed by mistake")  # The first field is the reason.
        self.fill(customer_id="eve", points="", length="30")
        self.browser.run("document.querySelector('#ask [name=\"state of the order\"]').value = 'PAID'")
        self.browser.press("Enter")
        self.see("“typed by mistake”", "#line")
        order = self.gate.ask("GET", "/orders/wrong").json
        self.assertEqual((order["state"], order["attributes"]),
                         ("PAID", {"customer_id": "eve", "length": 30, "note": "first\nsecond"}))

    def test_a_correction_names_released_stock(self):
        self.create("fetched", "ida", goods={"mug": 2}, points=1)
        self.browser.look_at(f"{self.url}#sale//fetched")
        self.see("NEW", "#detail")
        self.click("#correct")
        self.browser.type("at the shop")
        self.fill(points="2")
        self.browser.run("document.querySelector('#ask [name=\"state of the order\"]').value = 'SENT'")
        self.browser.press("Enter")
        self.see("releases 2 of", "#ask")
        self.see("is replaced", "#ask")
        self.assertEqual(self.gate.ask("GET", "/orders/fetched").json["state"], "NEW")
        self.click("#ask button.main")
        self.see("“at the shop”", "#line")

    def test_exports_the_list(self):
        for n, text in enumerate(FORMULAS):
            self.create(f"=id-{n}", "csv", note=text, points=-n * 10**17, goods={"mug": 1})
        self.create("not-exported", "eva")
        self.browser.call("Browser.setDownloadBehavior", behavior="allow",
                          downloadPath=str(self.cluster.directory))
        self.browser.look_at(f"{self.url}#sale?match=customer_id=csv&sort=oldest")
        self.lists(*(f"=id-{n}" for n in range(len(FORMULAS))))
        self.click("#export")
        eventually(lambda: list(self.cluster.directory.glob("sale-*.csv")), what="the file")
        [file] = self.cluster.directory.glob("sale-*.csv")
        with open(file, encoding="utf-8-sig", newline="") as table:
            rows = list(csv.DictReader(table))
        for n, (row, text) in enumerate(zip(rows, FORMULAS, strict=True)):
            is_harmless = text[0] not in "=+-@\uff1d'"
            self.assertEqual(row["note"], text if is_harmless else f"'{text}")
            self.assertEqual((row["id"], row["points"], row["goods"]),
                             (f"'=id-{n}", str(-n * 10**17), '{"mug":1}'))
        line = [harness.BUILD / "tools" / "ctl" / "quorderctl", "--endpoints",
                ",".join(self.cluster.addresses()), "order", "import", file, "--dry-run"]
        done = harness.run(line, capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 0, f"{done.stdout}{done.stderr}")

    def test_exports_orders_that_change_their_state_meanwhile(self):
        operations = [{"op": "create", "id": f"full-{n}", "machine": "money"} for n in range(1001)]
        answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
        self.assertEqual(answer.status, 200, answer)
        self.browser.call("Browser.setDownloadBehavior", behavior="allow",
                          downloadPath=str(self.cluster.directory))
        self.browser.look_at(f"{self.url}#money")
        self.see("full-1000", "#rows")
        # Changes the oldest order after the export has read the first of its two pages of orders.
        self.browser.run("""{
          const original = window.fetch;
          window.fetch = async (path, options) => {
            const response = await original(path, options);
            if (path.includes('limit=1000')) {
              window.fetch = original;
              await original('/orders/full-0/events/give', { method: 'POST' });
            }
            return response;
          };
        }""")
        self.click("#export")
        eventually(lambda: list(self.cluster.directory.glob("money-*.csv")), what="the file")
        [file] = self.cluster.directory.glob("money-*.csv")
        with open(file, encoding="utf-8-sig", newline="") as table:
            states = {row["id"]: row["state"] for row in csv.DictReader(table)}
        self.assertEqual((len([one for one in states if one.startswith("full-")]), states.get("full-0")),
                         (1001, "GIVEN"))

    def test_shows_refusals(self):
        self.create("refused", "eva")
        for path, body in (("/orders/refused/events/send", {"actor": "ann"}),
                           ("/orders", {"id": "greedy", "machine": "sale",
                                        "attributes": {"customer_id": "c", "goods": {"mug": 5000}}})):
            self.assertEqual(self.gate.ask("POST", path, body).status, 409)
        self.browser.look_at(f"{self.url}#sale//refused?show=refusals")
        self.see("send: not possible in NEW", "#refusals")
        self.see("by ann", "#refusals")
        self.see("of stock/mug available", "#refusals")
        self.select("#refusals select", "order")
        eventually(lambda: "stock/mug" not in self.text("#refusals"))
        self.see("send: not possible in NEW", "#refusals")

    def test_shows_lost_effects(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", VOUCHER).status, 200)
        self.assertEqual(self.gate.ask("POST", "/orders", {"id": "v", "machine": "voucher"}).status, 201)
        self.browser.look_at(f"{self.url}#voucher//v?show=refusals")
        self.see("create happened, but not its effect create: cents is unknown (order v.money.1)",
                 "#refusals")

    def test_shows_resources_with_their_holders(self):
        self.assertEqual(self.gate.ask("PUT", "/resources/stock/kettle", {"capacity": 3}).status, 200)
        self.create("holder", "eva", goods={"kettle": 2})
        self.browser.look_at(f"{self.url}#sale?show=resources")
        self.see("1 of 3 free", "#resources")
        self.click("#resources .expander", "kettle")
        self.see("holder sale · NEW", "#resources")
        self.click("#resources .inner button", "Set capacity")
        self.fill(capacity="8")
        self.click("#ask button", "Set capacity")
        self.see("6 of 8 free", "#resources")

    def test_shows_no_holders_of_a_resource_with_a_similar_name(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", DINNER).status, 200)
        self.assertEqual(self.gate.ask("PUT", "/resources/table/1", {"capacity": 2}).status, 200)
        answer = self.gate.ask("POST", "/orders", {"id": "guests", "machine": "dinner",
                                                   "attributes": {"table_id": "12"}})
        self.assertEqual(answer.status, 201, answer)
        self.browser.look_at(f"{self.url}#dinner?show=resources")
        self.see("2 of 2 free", "#resources")
        self.click("#resources .expander", "1")
        self.see("No order holds it.", "#resources")

    def test_shows_consumers_with_their_failed_events(self):
        seq = self.create("mailed", "eva")
        definition = {"machines": ["sale"], "retry_ms": [], "from_seq": seq}
        self.assertEqual(self.gate.ask("PUT", "/consumers/mail", definition).status, 201)
        lease = self.gate.ask("POST", "/consumers/mail/take", {"wait_ms": 60000}).json["lease"]
        done = {"lease": lease, "failed": [{"seq": seq, "error": "no such mailbox"}]}
        self.assertEqual(self.gate.ask("POST", "/consumers/mail/done", done).status, 200)
        self.browser.look_at(f"{self.url}#sale?show=consumers")
        self.see("1 dead letter", "#consumers")
        self.click("#consumers .expander", "mail")
        self.see("no such mailbox", "#consumers")
        self.click("#consumers li button", "Retry now")
        self.see("1 order waiting for a retry", "#consumers")
        self.click("#consumers li button", "Skip")
        self.see("Later events of the order continue.", "#ask")
        self.click("#ask button", "Skip event")
        eventually(lambda: "no such mailbox" not in self.text("#consumers"))
        self.click("#consumers .inner button", "Stop")
        self.see("stopped: operator", "#consumers")
