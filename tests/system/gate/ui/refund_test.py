"""
Goal: a new member of support refunds, counts stock and erases on the web page, reads and types money as
usual, and sees the consequences of an event before it is sent.
Method: one node with access control, and Chromium as a principal without `operate`. The machines are the
shipped ones, and a sale with partial refunds. To lose a response, the test replaces `fetch`.
The screenshots stay in the test's directory below run/.
"""

import json

import pytest

from harness import definition, eventually, gate
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.ui import page

MARKUP = "<img src=x>"
SALE = """
machine: sale
version: 1
initial: PAID
attributes:
  seller:   {type: string, indexed: true}
  email:    {type: string, indexed: true, personal: true}
  currency: {type: string}
  goods:    {type: counts, required: true}
  prices:   {type: amounts, required: true, money: currency}
  refunded: {type: integer, money: currency}
  total:    {type: integer, money: currency}
  parcel:   {type: counts}
  payout:   {type: string}
states: {PAID: {}, CLOSED: {final: true}}
events:
  create: {set: {total: sum(goods * prices)}}
  refund:
    from: PAID
    requires: [parcel]
    when: parcel <= goods
    set: {goods: goods - parcel, refunded: refunded + sum(parcel * prices), payout: nil}
    supplies: {stock: parcel}
    then: [{create: payout, id: payout, with: {amount: sum(parcel * prices)}}]
  close: {from: PAID, to: CLOSED, then: [{order: payout, event: pay, optional: true}]}
"""
PAYOUT = """
machine: payout
version: 1
initial: DUE
attributes: {amount: {type: integer, money: EUR}}
states: {DUE: {}, PAID: {final: true}}
events: {pay: {from: DUE, to: PAID}}
"""
INTERCEPT = """{
  const real = fetch;
  window.dryRuns = 0;
  window.fetch = async (path, options) => {
    window.dryRuns += Boolean(options?.body?.includes('dry_run'));
    const response = await real(path, options);
    if (options?.body && window.losesAnswers) throw new TypeError('lost');
    return response;
  };
}"""


@pytest.mark.slow
@pytest.mark.long
class Refund(page.PageTest):
    @classmethod
    def setUpClass(cls):
        cls.company = Company("refund")
        cls.cluster = cls.company.cluster
        cls.token = cls.company.ctl("access", "put", "desk", "--may", "read,write,amend", "--role", "support",
                                    "--role", "warehouse", "--role", "payments").stdout.strip()
        cls.gate = gate.Gate(cls.cluster)
        cls.browser, cls.url = Browser(), f"http://{cls.gate.listen}/"
        cls.browser.call("Network.setCookie", name="quorder_token", value=cls.token, url=cls.url)
        shipped = [definition(name).read_text()
                   for name in ("shop/notice", "shop/refund", "shop/purchase", "stock", "order@2", "order@3")]
        for source in *shipped, PAYOUT, SALE:
            cls.ask("PUT", "/machines", source, cls.company.administrator)
        cls.ask("POST", "/orders", {"id": "first", "machine": "stock", "attributes": {
            "received": {"mug": 20, "north.mug": 10, "north.kettle": 5}}})
        for order in "o-1", "o-2":
            cls.ask("POST", "/orders", {"id": order, "machine": "order", "attributes": {
                **gate.SHOP, "total_cents": 5790, "goods": {"mug": 2}, "address": {"city": "Leeds"}}})
            cls.ask("POST", f"/orders/{order}/events/pay", {"attributes": {"payment_id": f"p-{order}"}})
        cls.company.ctl("machine", "put", definition("order"))  # The first version with `money`.

    def tearDown(self):
        """The browser also complains about responses with an error status, which these tests provoke."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    @classmethod
    def ask(cls, method, path, body=None, token=None):
        answer = cls.gate.ask(method, path, body, Authorization=f"Bearer {token or cls.token}")
        assert answer.status < 300, answer
        return answer.json

    def sell(self, order, **attributes):
        given = {"currency": "eur", "goods": {"north.mug": 3, MARKUP: 1},
                 "prices": {"north.mug": 950, MARKUP: 2940}, **attributes}
        self.ask("POST", "/orders", {"id": order, "machine": "sale", "attributes": given})

    def stored(self, order):
        return self.ask("GET", f"/orders/{order}")

    def open(self, view, button=None, **screen):
        self.browser.look_at(f"{self.url}{view}", **screen)
        self.see("History", "#detail")
        self.browser.run(INTERCEPT)
        if button:
            self.click("#order button", button)

    def press(self, label):
        self.see(label, "#ask button.main:enabled")
        self.click("#ask button.main")

    def picture(self, name):
        self.assertTrue(self.browser.run("document.images.length === 0 && [...document.querySelectorAll("
                                         "'html, #ask')].every((one) => one.scrollWidth <= one.clientWidth)"))
        self.browser.picture(self.cluster.directory / f"{name}.png", whole=False)

    def test_reads_amounts_as_people_type_them(self):
        self.open("#order//o-1")
        cases = {
            "EUR": {"57.9": 5790, "57,90": 5790, " 57.90 eur": 5790, "€57": 5700, ".5": 50, "-0,07": -7,
                    "1,234.56": 123456, "1.234,56": 123456, "1 234": 123400, "1.15": 115,
                    "92233720368547758.07": 2**63 - 1, "92233720368547758.08": "too large",
                    "1,234": "ambiguous", "1.234": "ambiguous", "0.999": "only 2 decimals", "5 USD": "in EUR",
                    "1.234.56": "in EUR", "57 90": "in EUR", "1e3": "in EUR", "EUR": "in EUR"},
            "JPY": {"5790": 5790, "57.9": "no decimals"}, "KWD": {"5.790": 5790, "5,790": "ambiguous"},
            "IQD": {"1": 1000}, "RSD": {"1": 100}, None: {"5790": 5790, "57.90": "unknown"}}
        for currency, texts in cases.items():
            for text, expected in texts.items():
                parsed = self.browser.run(f"parseMoney(...{json.dumps([text, currency])})")
                if isinstance(expected, int):
                    self.assertEqual(parsed, {"units": str(expected)}, text)
                else:
                    self.assertIn(expected, parsed.get("problem", ""), text)
        self.assertEqual(self.browser.run("formatMoney(-7, 'EUR')"), "-0.07 EUR")

    def test_lists_come_first_with_totals_that_follow_the_filter(self):
        for n, currency in enumerate(("eur", "JPY", "KWD", "coins", None)):
            self.sell(f"list-{n}", seller="south", currency=currency)
        self.sell("unlisted")
        self.ask("POST", "/orders/list-1/amend", {"state": "CLOSED", "reason": "done"})
        for width in 390, 1280:
            self.browser.look_at(self.url, width=width)
            for link, text in ("Overview", "All nodes are up"), ("Orders", "Diagram"):
                self.go(link)
                self.see(text)
                self.assertNotRegex(self.text("body"), "Node 1|transitions/s|Boxes are states")
            self.find("south")
            self.see("5 found", "#total")
            self.see("sale 5 of", "#machines")
            eventually(lambda: self.texts("#rows .amount") == [
                "total 5790", "total 5790", "5.790 KWD", "5790 JPY", "57.90 EUR"])
            self.assertCountEqual(self.texts("[name=state] option"),
                                  ["All states (5)", "PAID (4)", "CLOSED (1)"])
            self.picture(f"list-{width}")
        self.assertEqual(self.texts("#picture [data-state=PAID] .count"), ["4"])
        self.select("#filters [name=state]", "CLOSED")
        self.see("1 found", "#total")
        self.browser.run("location.hash = '#sale?time=/2020-01-01T00:00:00Z'")
        self.see("0 found", "#total")
        self.browser.run("location.hash = '#sale/PAID?time=1h&match=seller=south'")
        self.see("4 found", "#total")

    def test_refunds_chosen_items_after_a_preview(self):
        self.sell("s-1")
        for version, width, refunded in (1, 1280, "9.50 EUR"), (2, 390, "9.50 EUR → 19.00 EUR (+9.50 EUR)"):
            self.open("#sale//s-1", "refund", width=width)
            self.assertNotIn("<=", self.text("#ask"))
            self.press("Preview")
            self.see("parcel: enter at least one item.", "#ask")
            self.enter("[name='parcel.north.mug']", "4")
            self.press("Preview")
            self.see("Not possible", "#ask")
            self.picture(f"refused-{width}")
            self.enter("[name='parcel.north.mug']", "2")
            self.press("Preview")
            self.see("Send refund", "#ask")
            self.click("[aria-label='One less north.mug']")
            self.assertEqual(self.text("#preview"), "")
            self.press("Preview")
            for text in (f"refunded\n{refunded}", "stock/north.mug\ncapacity", "Also creates the payout",
                         "amount\n9.50 EUR", f"goods\nnorth.mug {4 - version} → {3 - version}"):
                self.see(text, "#preview")
            self.enter("[name='reason for the event']", f"chipped, photo {version}")
            self.picture(f"refund-{width}")
            self.assertEqual((self.browser.run("dryRuns"), self.stored("s-1")["version"]), (3, version))
            self.press("Send refund")
            self.see(f"“chipped, photo {version}”", "#line")
        self.see("refunded: 19.00 EUR", "#line")
        payout = self.stored("s-1")["attributes"]["payout"]
        self.click("#events button", "close")
        self.see(f"Also sends “pay” to {payout}\nState\nDUE → PAID", "#preview")
        self.ask("POST", f"/orders/{payout}/events/pay")
        self.click("#ask button", "Close")
        self.click("#events button", "close")
        self.see(f"“pay” will not happen for {payout}", "#preview")

    def test_refunds_an_amount_of_an_order_whose_version_has_no_money(self):
        self.open("#order//o-1", "cancel", width=390, dark=True)
        self.see("57.90 EUR", "#detail dl")
        self.enter("[name=cancel_reason]", "too late")
        for typed, answer in ("1,250", "is ambiguous"), ("12,5", "12.50 EUR"):
            self.enter("[name=refund_cents]", typed)
            self.press("Preview")
            self.see(answer, "#ask")
        self.see("PAID → CANCELLED", "#preview")
        self.picture("amount")
        self.press("Send cancel")
        self.see("In CANCELLED", "#place")
        self.assertEqual(self.stored("o-1")["attributes"]["refund_cents"], 1250)

    def test_explains_an_amount_that_is_too_high(self):
        self.ask("POST", "/orders", {"id": "o-5", "machine": "order", "attributes": gate.SHOP})
        self.ask("POST", "/orders/o-5/events/pay", {"attributes": {"payment_id": "p-5"}})
        self.open("#order//o-5", "cancel")
        self.enter("[name=cancel_reason]", "too late")
        self.assertNotIn("refund_cents", self.text("#ask"))
        self.enter("[name=refund_cents]", "60")
        self.press("Preview")
        self.see("is too high", "#ask")

    def test_mentions_effects_that_the_user_may_not_see(self):
        self.sell("limited")
        token = self.company.ctl("access", "put", "sales", "--may", "read,write", "--machine",
                                 "sale").stdout.strip()
        cookie = {"name": "quorder_token", "url": self.url}
        self.browser.call("Network.setCookie", value=token, **cookie)
        self.addCleanup(self.browser.call, "Network.setCookie", value=self.token, **cookie)
        self.open("#sale//limited", "refund")
        self.click("[aria-label='One more north.mug']")
        self.press("Preview")
        self.see("Also changes 1 order that cannot be shown", "#preview")

    def test_sends_only_the_previewed_event_and_only_once(self):
        self.sell("raced")
        self.open("#sale//raced", "refund")
        self.click("[aria-label='One more north.mug']")
        self.press("Preview")
        self.see("9.50 EUR", "#preview")
        self.assertFalse(self.browser.run("document.querySelector('#ask button.main').dispatchEvent("
                                          "new MouseEvent('click', { detail: 2, cancelable: true }))"))
        self.ask("POST", "/orders/raced/events/refund", {"attributes": {"parcel": {"north.mug": 1}}})
        self.press("Send refund")
        self.see("The order has changed", "#ask")
        self.press("Preview")
        self.see("19.00 EUR", "#preview")
        self.browser.run("window.losesAnswers = true")
        self.press("Send refund")
        self.see("The outcome is unknown", "#ask")
        self.assertEqual(self.texts("#ask input:enabled"), [])
        self.browser.run("window.losesAnswers = false")
        self.press("Send refund")
        eventually(lambda: not self.text("#ask[open]"))
        self.assertEqual(self.stored("raced")["attributes"]["refunded"], 1900)

    def test_corrects_money_and_its_currency(self):
        self.sell("typo", currency="euro")
        self.open("#sale//typo", "Correct", width=390)
        self.browser.type("wrong price")
        self.see("minor units", "#ask")
        self.enter("[name=currency]", "EUR")
        self.enter("[name='prices.north.mug']", "8,5")
        self.picture("correct")
        self.press("Correct order")
        self.see("8.50 EUR", "table[aria-label=prices]")
        self.assertEqual(self.ask("GET", "/orders/typo/history")["events"][-1]["attributes"],
                         {"currency": "EUR", "prices": {"north.mug": 850, MARKUP: 2940}})

    def test_asks_before_a_correction_sells_goods_again(self):
        self.ask("POST", "/orders", {"id": "left", "machine": "purchase", "attributes": {
            "customer_id": "c-2", "goods": {"mug": 1}, "total_cents": 950}})
        self.open("#purchase//left", "Correct")
        self.browser.type("lost scan")
        self.select("[name='state of the order']", "SHIPPED")
        self.fill(payment_id="p-9", tracking_id="t-9")
        self.press("Correct order")
        self.see("Released goods are for sale again", "#ask")
        self.assertEqual(self.stored("left")["state"], "PLACED")
        self.press("Correct order")
        eventually(lambda: self.stored("left")["state"] == "SHIPPED")

    def test_previews_the_refund_of_the_shipped_shop(self):
        self.ask("POST", "/orders", {"id": "u-1", "machine": "purchase", "attributes": {
            "customer_id": "c-1", "goods": {"mug": 1}, "total_cents": 950}})
        self.ask("POST", "/orders/u-1/events/pay", {"attributes": {"payment_id": "p-1"}})
        self.open("#purchase//u-1", "cancel")
        self.see("Also creates the refund u-1.refund.3", "#preview")
        self.picture("shop")
        self.press("Send cancel")
        self.see("u-1.refund.3 refund · DUE", "#detail")

    def test_counts_an_article_found_by_a_part_of_its_name(self):
        self.ask("POST", "/orders", {"id": "o-4", "machine": "order", "attributes": {
            **gate.SHOP, "goods": {"north.kettle": 5}}})
        self.open("#stock//first")
        self.go("Orders")
        self.click("#new")
        self.see("Select the item", "#ask")
        self.press("Show inventory")
        self.see("mug", "#resources tbody")
        self.enter("#resources input", "Kettle")
        self.browser.press("Enter")
        eventually(lambda: "mug" not in self.text("#resources tbody"))
        self.see("north.kettle", "#resources tbody")
        self.click("#resources .expander", "north.kettle")
        self.see("Book", "#resources .inner")
        self.picture("article")
        self.click("#resources .inner button", "Book")
        self.see("Book north.kettle", "#ask")
        self.fill(pieces="4", reason="stocktake")
        self.press("Book")
        self.see("Capacity 4,", "#ask")
        self.see("Orders hold 1 more than exist.", "#ask")

    def test_forgets_only_by_personal_or_searched_values(self):
        for n, email in enumerate(("a@example.com", "a@example.com", "b@example.com")):
            self.sell(f"west-{n}", seller="west", email=email)
            self.ask("POST", f"/orders/west-{n}/amend", {"state": "CLOSED", "reason": "done"})
        for query, searched in (("?match=seller=west", ["All with seller west"]), ("?match=seller=east", []),
                                ("", [])):
            self.open(f"#sale//west-0{query}", "Forget", width=390)
            self.assertCountEqual(self.texts("[name=scope] option"),
                                  ["Select", "Only this order", "All with email a@example.com", *searched])
        self.select("[name=scope]", "1")
        self.see("type the number of orders (2)", "#ask")
        self.enter("#ask [name=reason]", "request 17")
        self.enter("[name=orders]", "1")
        self.assertEqual(self.texts("#ask button:disabled"), ["Forget"])
        self.enter("[name=orders]", "2")
        self.picture("forget")
        self.press("Forget")
        self.see("Erased in 2 ended orders: email.", "#ask")
        self.assertIn("email", self.stored("west-2")["attributes"])

    def test_forgets_a_customer_of_the_shipped_order(self):
        self.ask("POST", "/orders", {"id": "o-3", "machine": "order", "attributes": {
            **gate.SHOP, "customer_id": "c-9", "address": {"city": "Hull"}}})
        for event in "cancel", "close":
            self.ask("POST", f"/orders/o-3/events/{event}")
        self.open("#order//o-3", "Forget")
        self.see("first search for the person", "#ask")
        self.click("#ask button", "Close")
        self.find("c-9")
        self.see("c-9", "#matched")
        self.see("o-3", "#rows")
        self.click("#rows a", "o-3")
        self.see("Hull", "#detail")
        self.click("#forget")
        self.select("[name=scope]", "1")
        self.see("Orders: o-3 (c-9)", "#ask")
        self.enter("#ask [name=reason]", "request 18")
        self.enter("[name=orders]", "1")
        self.press("Forget")
        self.see("Erased in 1 ended order: address.", "#ask")
