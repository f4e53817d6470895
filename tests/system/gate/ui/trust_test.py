"""
Goal: with the names, ids and sizes of a real shop, the web UI shows no guess as a fact, and a dialog acts
only on the order behind it.
Method: Chromium against one node with access control. The shop numbers both its orders and its customers,
has several amounts for each order, and 5,000 items. To delay a request, the test wraps `fetch`.
"""

import asyncio

import quorder

from harness import eventually
from system.gate.ui import layout_test
from system.gate.ui.layout_test import HOLD, MARKUP

SALE = """
machine: sale
version: 1
initial: NEW
attributes:
  customer_id:    {type: string, indexed: true, personal: true}
  discount_total: {type: integer, money: EUR}
  shipping_total: {type: integer, money: EUR}
  total:          {type: integer, money: EUR}
  refund:         {type: integer, money: EUR}
  refunded:       {type: integer, money: EUR}
  payout:         {type: string}
  goods:          {type: counts}
resources: {stock: goods}
states:
  CANCELLED: {final: true}
  DELIVERED: {final: true}
  NEW: {holds: [stock]}
  PACKED: {}
  PAID: {}
events:
  cancel:  {from: [NEW, PAID], to: CANCELLED}
  deliver: {from: PACKED, to: DELIVERED}
  pack:    {from: PAID, to: PACKED}
  pay:     {from: NEW, to: PAID}
  unpack:  {from: PACKED, to: PAID}
  refund:
    from: NEW
    requires: [refund]
    set: {refunded: refunded + refund, payout: nil}
    then: [{create: payout, id: payout, with: {cents: refund}}]
"""
PAYOUT = """
machine: payout
version: 1
initial: DUE
attributes: {cents: {type: integer, money: EUR}}
states: {DUE: {}, PAID: {final: true}}
events: {pay: {from: DUE, to: PAID}}
"""
ITEMS = [f"MUG-{n:04}" for n in range(4999)] + ["TEAPOT-BLUE"]
DELAY_CHANGES = """{
  const real = fetch;
  window.waiting = 0;
  window.fetch = async (path, options) => {
    if (options?.headers?.['Idempotency-Key']) await (waiting += 1, window.held);
    return real(path, options);
  };
}"""

COUNT_POLL_REQUESTS = """(async () => {
  const real = fetch;
  let requests = 0;
  window.fetch = (path, options) => (requests += path.includes('limit=1000'), real(path, options));
  await drawResources().finally(() => { window.fetch = real; });
  return requests;
})()"""


class Shop(layout_test.LayoutTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for source in PAYOUT, SALE:
            cls.company.ctl("machine", "put", "-", input=source)
        cls.put_items(ITEMS)
        cls.browser.call("Emulation.setTimezoneOverride", timezoneId="Europe/Berlin")

    @classmethod
    def put_items(cls, names):
        async def put():
            token = cls.company.administrator
            async with quorder.AsyncClient(cls.cluster.addresses(), token=token) as client:
                for first in range(0, len(names), 500):
                    await asyncio.gather(*(
                        client.call("resource.put", {"kind": "stock", "name": name, "capacity": 40})
                        for name in names[first:first + 500]))
        asyncio.run(put())

    def sell(self, order, customer, since=None, **attributes):
        given = {"customer_id": customer, "discount_total": 500, "shipping_total": 490, "total": 12900}
        self.ask("POST", "/orders", {"id": str(order), "machine": "sale", "since": since,
                                     "attributes": {**given, **attributes}})

    def lists(self, *orders):
        eventually(lambda: self.texts("#rows a") == [str(one) for one in orders], what=f"the list {orders}")

    def is_dialog_open(self):
        return self.browser.run("$('#ask').open")

    def find_item(self, text):
        self.enter("#resources input", text)
        self.browser.press("Enter")

    def type_keys(self, selector, keys):
        self.browser.run(f"$('{selector}').focus()")
        for key in keys:
            self.browser.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=key,
                              windowsVirtualKeyCode=ord(key))
        self.browser.run("document.activeElement.blur()")

    def test_names_the_amount_and_sums_a_bulk_refund(self):
        self.sell(2001, "20", refund=300, refunded=300)
        self.sell(2002, "20")
        self.open("#sale//2001", "History")
        self.assertEqual(self.text("#amount"), "total 129.00 EUR")
        self.click("#detail dl a", "20")
        self.lists(2002, 2001)
        self.loaded("2")
        self.assertEqual(self.texts("#listing .amount"), ["total", "129.00 EUR", "129.00 EUR"])
        self.assertEqual([text.split()[0] for text in self.texts("[name=state] option")][1:],
                         ["NEW", "PAID", "PACKED", "DELIVERED", "CANCELLED"])
        self.tap("#orders thead input")
        self.tap("#selection button", "refund")
        self.enter("#ask [name=refund]", "10")
        self.tap("#ask .main", "Preview")
        for text in ("refund 20.00 EUR in 2 orders", "refunded 3.00 EUR → 23.00 EUR (+20.00 EUR)",
                     "cents of new payout 20.00 EUR"):
            self.see(text, "#changed-sums")
        self.see("total 258.00 EUR", "#sums")

    def test_a_number_can_be_an_order_and_a_customer(self):
        self.sell(1042, MARKUP)
        self.sell(5001, "1042")
        self.open("#sale/DELIVERED", "no orders in this state")
        self.see("customer_id", "#searched")
        self.find("1042")
        self.see("“1042” was found. Select a match", "#missed")
        self.assertEqual(self.texts("#results a"),
                         ["The order with the id 1042", "Orders of “sale” with customer_id 1042"])
        self.assertEqual(self.browser.run("location.hash"), "#sale/DELIVERED")
        self.tap("#results a", "customer_id")
        self.lists(5001)
        self.click("#rows a")
        self.see("may be unrelated", "#numbered")
        self.assertEqual((self.texts("#numbered a"), self.texts("#referring a")), (["1042"], []))
        self.assertIn("match=customer_id%3D1042", self.browser.run("$('#detail dl a').href"))
        self.find(MARKUP)
        self.lists(1042)
        self.find("5001")
        self.see("This is the order with the id 5001. No order has 5001 as its customer_id.", "#missed")

    def test_dates_give_way_to_long_values(self):
        self.sell("a" * 36, "b" * 36)
        self.sell(8001, "80")
        for customer, has_dates in ("b" * 36, False), ("80", True):
            self.open(f"#sale?match=customer_id={customer}", "1 loaded")
            self.assertEqual(self.browser.run("$('#rows .since').clientWidth > 0"), has_dates)

    def test_finds_an_integer_with_19_digits(self):
        self.company.ctl("machine", "put", "-", input=PAYOUT.replace("payout", "bonus").replace(
            "{cents: {type: integer, money: EUR}}", "{buyer: {type: integer, indexed: true}}"))
        self.ask("POST", "/orders", {"id": "b-1", "machine": "bonus", "attributes": {"buyer": 2**63 - 1}})
        self.open("#bonus/PAID", "no orders in this state")
        self.find(str(2**63 - 1))
        self.lists("b-1")

    def test_a_search_shows_that_it_works_and_uses_a_new_index(self):
        token = self.company.ctl("access", "put", "desk", "--may", "read", "--machine", "slow").stdout.strip()
        self.strand("slow", [{"currency": "slow"}])
        self.sell("slow", "9")
        self.open("#slow", "1 loaded", token)
        self.browser.run(HOLD)
        self.find("slow")
        self.see("Searching…", "#find")
        self.browser.run("release()")
        self.see("Only the machines that you may read were searched.", "#missed")
        self.assertEqual(self.text("#searching"), "")
        self.ask("PUT", "/machines", layout_test.CHARGE.replace("NAME", "slow").replace("n: 1", "n: 2")
                 .replace("{type: string}", "{type: string, indexed: true}"))
        eventually(lambda: self.ask("GET", "/orders?machine=slow&match=currency=slow")["complete"])
        self.find("slow")
        self.see("currency: slow", "#matched")

    def test_finds_any_item_and_invents_none(self):
        self.open("#sale?show=resources", "Only the first 100 names are shown.")
        self.find_item("teapot-blue")
        self.see("TEAPOT-BLUE 40 0 40 of 40 free", "#resources")
        self.assertEqual(self.texts("#resources .expander"), ["TEAPOT-BLUE"])
        self.find_item("mug-4")
        self.see("Only the first 100 matches are shown.", "#resources")
        self.find_item("teapot-red")
        self.see("No name contains “teapot-red”.", "#resources")

        self.put_items([f"BOWL-{n}" for n in range(5001)])
        self.find_item("teapot")
        self.see("Only the first 10,000 names were searched.", "#resources")
        self.assertEqual(self.texts("#resources .expander"), [])
        self.click("#resources .more", "Search more")
        self.see("TEAPOT-BLUE", "#resources")
        self.assertLessEqual(self.browser.run(COUNT_POLL_REQUESTS), 4, "two pages, perhaps in two polls")

    def test_reports_holders_that_it_cannot_list(self):
        self.strand("kiosk", [])
        self.sell(6001, "60", goods={"MUG-0001": 3})
        token = self.company.ctl("access", "put", "kiosk", "--may", "read", "--machine", "kiosk").stdout
        self.open("#kiosk?show=resources&name=MUG-0001&open=MUG-0001",
                  "The orders for 3 of the 3 reserved are not listed.", token.strip())
        self.assertNotIn("No order holds it", self.text("#resources"))

    def test_a_date_needs_no_time(self):
        new_year = 1_577_833_200_000_000  # The start of 2020 in Berlin.
        self.sell(3001, "30", since=new_year - 1)
        self.sell(3002, "30", since=new_year)
        self.open("#sale?match=customer_id=30&time=/", "2020-01-01 00:00:00 GMT+1")
        self.browser.call("Emulation.setFocusEmulationEnabled", enabled=True)
        self.see("Europe/Berlin", "#range")
        self.type_keys("[name=after]", "01")
        self.see("“From” is incomplete", "#orders")
        self.browser.run("$('[name=after]').value = ''")
        self.type_keys("[name=before]", "01012020")
        self.lists(3001)
        self.assertEqual(self.text("#range-problem"), "")
        self.type_keys("[name=before_time]", "1201A")
        self.lists(3002, 3001)

    def test_back_closes_each_dialog(self):
        self.sell(7001, "70")
        self.sell(7002, "71")
        self.open("#sale//7001", "History")
        for button in "Forget", "Correct", "cancel":
            self.find("7002")
            self.see("71", "#detail dl")
            self.click("#order button", button)
            self.see("7002", "#ask-title")
            self.browser.run("history.back()")
            self.see("7001", "#order-title")
            self.assertFalse(self.is_dialog_open(), button)

    def test_a_double_click_confirms_nothing(self):
        self.sell(7101, "72")
        self.open("#sale//7101", "History")
        self.tap("#correct")
        self.browser.type("a mistake")
        self.browser.run("$('#ask .main').scrollIntoView(); $('#ask form').onsubmit = (event) => {"
                         "event.preventDefault(); window.submits = (window.submits ?? 0) + 1; }; 0")
        box = self.browser.run("$('#ask .main').getBoundingClientRect().toJSON()")
        for count in 2, 1:
            for kind in "mousePressed", "mouseReleased":
                self.browser.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=count,
                                  x=box["x"] + 9, y=box["y"] + 9)
        self.assertEqual(self.browser.run("submits"), 1)

    def leave_during_send(self, label, requests):
        self.browser.run(f"{DELAY_CHANGES}; {HOLD}")
        self.tap("#ask .main", label)
        eventually(lambda: self.browser.run("waiting") == requests)
        self.browser.run("new Promise((resolve) => { $('#ask').onclose = () => resolve(); "
                         "location.hash = 'sale?show=consumers'; })")

    def test_a_send_that_outlasts_its_dialog_reports_its_result(self):
        for order in range(7201, 7207):
            self.sell(order, "73")
        self.open("#sale?match=customer_id=73", "6 loaded")
        self.tap("#orders thead input")
        self.tap("#selection button", "pay")
        self.browser.type("paid in cash")
        self.leave_during_send("Send to 6", 4)
        self.browser.run("release()")
        self.see("Sent to 4 of 6 orders", "#missed")

        self.open("#sale//7201", "History")
        self.click("#events button", "cancel")
        self.leave_during_send("Send cancel", 1)
        self.ask("POST", "/orders/7201/events/pay")
        self.browser.run("release()")
        self.see("Send “cancel” to 7201? The order has changed", "#missed")
