"""
Goal: staff find what is due or large, and values by their beginning. The range applies to all that a list
offers.
Method: Chromium against one node. To record requests and to shorten pages, the test wraps `fetch`.
"""

import datetime
import zoneinfo

from system.gate.ui import finding

INVOICE = """
machine: invoice
version: 1
initial: OPEN
attributes:
  phone:    {type: string, indexed: loose}
  due_at:   {type: timestamp, indexed: true}
  currency: {type: string}
  total:    {type: integer, indexed: true, money: currency}
states: {OPEN: {}, PAID: {final: true}}
events: {pay: {from: OPEN, to: PAID}, postpone: {from: OPEN, accepts: [due_at]}}
"""
# Each page of a sorted list has at most one order, and the first is empty. The first order then returns.
SHORT_PAGES = """{
  const real = fetch;
  let first;
  window.paths = [];
  window.fetch = async (path, options) => {
    paths.push(path);
    if (!path.includes('by=')) return real(path, options);
    if (!path.includes('cursor=')) return Response.json({ orders: [], cursor: 'start', complete: true });
    const single = path.replace('&cursor=start', '').replace(/limit=\\d+/, 'limit=1');
    const page = await (await real(single)).json();
    first ??= page.orders[0];
    return Response.json(page.cursor ? page : { ...page, orders: [...page.orders, first] });
  };
}"""
FIXED_CLOCK = "Date = class extends Date { constructor(...all) { super(...(all.length ? all : [%d])); } }"


def local(*parts):
    return datetime.datetime(*parts, tzinfo=zoneinfo.ZoneInfo(finding.ZONE))


def us(time):
    return round(time.timestamp()) * 10**6


class Ranges(finding.FindingTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.must("PUT", "/machines", INVOICE)
        # In this zone, 2030-04-07 has 25 hours.
        cls.create("invoice", {
            "late": {"due_at": us(local(2030, 4, 7)) - 1, "total": 50_000, "currency": "EUR"},
            "dawn": {"due_at": us(local(2030, 4, 7)), "total": 49_999, "currency": "EUR"},
            "dusk": {"due_at": us(local(2030, 4, 8)) - 1, "total": -250, "currency": "EUR"},
            "soon": {"due_at": us(local(2030, 4, 8)), "total": 700, "currency": "JPY",
                     "phone": "+43 664 <b>1</b>"},
            "far": {"due_at": us(local(2030, 4, 15)), "phone": "+43 665 2"},
            "never": {"phone": "+43 66"}})

    def test_sorts_and_filters_dates_in_the_zone_of_the_browser(self):
        self.open("invoice", "6 loaded")
        self.browser.run(FIXED_CLOCK % (us(local(2030, 4, 7, 12)) // 1000))
        self.browser.run("document.querySelector('th [data-key=due_at]').focus()")
        self.browser.press("Enter")
        self.lists("late", "dawn", "dusk", "soon", "far")
        self.see("Orders without due_at are hidden.", "#bounds")
        self.see("5 found", "#total")
        self.browser.press("Enter")  # The header has kept the focus.
        self.lists("far", "soon", "dusk", "dawn", "late")
        for period, orders in ("past", ["dawn", "late"]), ("next-7d", ["soon", "dusk"]), \
                              ("today", ["dusk", "dawn"]):
            self.select("#bounds [name=range]", period)
            self.lists(*orders)
        self.see("2 found", "#total")
        self.assertEqual(self.browser.run("location.hash"), "#invoice?by=-due_at&range=today")
        self.select("#bounds [name=range]", "/")
        self.browser.run("{ const one = document.querySelector('#dates [name=after]'); "
                         "one.value = '2030-04-08'; "
                         "one.dispatchEvent(new Event('change', { bubbles: true })); }")
        self.lists("far", "soon")
        self.tap("#bounds button", "Reset")
        self.see("6 in total", "#total")

    def test_takes_money_as_it_is_shown(self):
        self.open("invoice", "6 loaded")
        self.tap("th button", "total")
        self.lists("late", "dawn", "soon", "dusk")
        for text, orders in ("500.00 EUR", ["late"]), ("-2,50", ["late", "dawn", "dusk"]):
            self.enter("#numbers [name=at_least]", text)
            self.browser.press("Enter")
            self.lists(*orders)
        self.enter("#numbers [name=below]", "1,250")
        self.browser.press("Enter")
        self.see("ambiguous", "#bounds-problem")
        self.open("invoice?by=total&range=700/701&currency=JPY", "Only orders in JPY are listed")
        self.lists("soon")
        self.assertEqual(self.browser.run("document.querySelector('#numbers [name=below]').value"), "701")

    def test_a_range_of_money_has_only_its_currency(self):
        self.must("PUT", "/machines", INVOICE.replace("invoice", "bill"))
        for first in range(0, 600, 200):
            self.create("bill", {f"huf-{n}": {"total": 1_000_000, "currency": "HUF"}
                                 for n in range(first, first + 200)})
        self.create("bill", {"upper": {"total": 60_000, "currency": "EUR"}, "none": {"total": 55_000},
                             "lower": {"total": 50_000, "currency": "eur"},
                             "small": {"total": 100, "currency": "EUR"}})
        self.open("bill?by=-total", "50 loaded", width=390)
        self.see("HUF", "#numbers")
        self.enter("#numbers [name=at_least]", "500 eur")
        self.browser.press("Enter")
        self.see("are not in EUR")
        self.see("2 found", "#total")
        self.assertEqual(self.texts("#numbers option"), ["HUF", "EUR"])
        self.picture("currency")
        self.tap("#more")
        self.lists("upper", "lower")
        self.browser.call("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)  # A hover stops a refresh.
        self.browser.run("refreshList()")  # As after any event.
        self.assertEqual((self.texts("#rows .id"), self.text("#reload")), (["upper", "lower"], "Refresh"))
        self.assertEqual([row["id"] for row in self.export()], ["upper", "lower"])
        self.assertRegex(self.browser.run("savedAs"), r"^bill-total-EUR-\d{4}-\d\d-\d\d-\d{6}\.csv$")
        self.tap("#rows input", "upper")
        self.tap("#rows input", "lower")
        self.tap("#selection button", "pay")
        self.see("Send to 2 orders", "#ask")
        self.see("1100.00 EUR", "#sums")
        self.tap("#ask button", "Close")
        self.browser.run("$('#numbers select').value = 'HUF'; $('#numbers').onchange()")
        self.see("600 found", "#total")

    def test_a_phone_shows_the_value_that_sorts_the_list(self):
        self.open("invoice", "6 loaded", width=375)
        self.select("#filters [name=sort]", "by:due_at")
        self.see("2030-04-15 00:00:00", "#rows")
        self.select("#bounds [name=range]", "/")
        self.see(finding.ZONE, "#dates")
        self.assertEqual(self.browser.run("document.documentElement.scrollWidth"), 375)

    def test_short_pages_and_repeated_orders_count_once(self):
        self.must("PUT", "/machines", INVOICE.replace("invoice", "fee"))
        self.create("fee", {f"fee-{n}": {"total": n, "currency": "EUR"} for n in range(5)})
        self.open("fee", "5 in total")
        self.browser.run(SHORT_PAGES)
        self.browser.run("location.hash = '#fee?by=-total&range=1/4'")
        self.lists("fee-3", "fee-2", "fee-1")
        self.see("3 found", "#total")
        self.browser.run("paths.length = 0")
        self.assertEqual([row["id"] for row in self.export()], ["fee-3", "fee-2", "fee-1"])
        self.see("whose total changed during the export may be missing", "#missed")
        self.assertEqual([one for one in self.browser.run("paths") if "entered_after" in one], [])
        self.tap("thead input")
        self.tap("#selection button", "pay")
        self.see("Send to 3 orders", "#ask")
        self.browser.type("paid in cash")
        self.browser.press("Enter")
        self.see("Sent to 3 of 3", "#preview")
        self.assertEqual(self.must("GET", "/machines/fee/counts")["states"], {"OPEN": 2, "PAID": 3})

    def test_counts_a_state_behind_many_other_orders(self):
        self.must("PUT", "/machines", INVOICE.replace("invoice", "rent"))
        for batch in range(11):
            self.create("rent", {f"rent-{n}": {"due_at": n} for n in range(batch * 100, batch * 100 + 100)})
        for n in range(1040, 1100):
            self.must("POST", f"/orders/rent-{n}/events/pay")
        self.open("rent/PAID?by=due_at&range=past", "60 found", "#total")
        self.see("50 loaded", "#loaded")
        self.tap("#more")
        self.lists(*(f"rent-{n}" for n in range(1040, 1100)))

    def test_list_count_and_export_agree_while_orders_fall_due(self):
        self.must("PUT", "/machines", INVOICE.replace("invoice", "loan"))
        self.create("loan", {f"loan-{n}": {"due_at": us(local(2030, 5, 1 + max(0, n - 51)))}
                             for n in range(55)})
        self.open("loan", "55 in total")

        def set_day(day):
            self.browser.run(FIXED_CLOCK % (us(local(2030, 5, day, 12)) // 1000))

        def check(orders):
            self.see(f"{orders} found", "#total")
            self.assertEqual(len(self.export()), orders)

        set_day(1)
        self.browser.run("location.hash = '#loan?by=due_at&range=past'")
        check(52)
        set_day(2)
        self.browser.run("pollList()")  # A short list follows the time.
        check(53)
        self.tap("#more")
        self.see("53 loaded", "#loaded")
        set_day(4)
        self.browser.run("pollList()")
        check(53)
        self.tap("#reload")
        check(55)

    def test_offers_beginnings_but_never_opens_them(self):
        self.open("invoice", "6 loaded")
        self.find("+43664")
        self.see("These values begin with “+43664”", "#missed")
        self.assertEqual(self.texts("#results a"), ["Orders of “invoice” with phone +43 664 <b>1</b>"])
        self.assertEqual(self.browser.run("location.hash"), "#invoice")
        self.tap("#results a")
        self.lists("soon")
        self.find("+4366")
        self.see("“+4366” was found", "#missed")
        self.assertCountEqual([text.split(" phone ")[1] for text in self.texts("#results a")],
                              ["+4366", "+43 664 <b>1</b>", "+43 665 2"])
        self.find("+436652")  # The only candidate.
        self.lists("far")
        self.find("(")
        self.see("No order has the id “(”", "#missed")
        self.assertNotIn("Only whole values", self.text("#missed"))

    def test_the_start_of_a_phone_number_opens_no_amount(self):
        self.must("PUT", "/machines", INVOICE.replace("invoice", "call"))
        self.create("call", {"stranger": {"total": 66455, "currency": "EUR"},
                             "caller": {"phone": "0664 55 123"}, "local": {"phone": "66455-9"}})
        self.open("call", "3 loaded", width=390)
        for text, offers in ("066455", ["phone 0664 55 123"]), ("66455", ["total 66455", "phone 66455-9"]):
            self.find(text)
            self.see(f"These values begin with “{text}”", "#missed")
            self.assertEqual([one.split(" with ")[1] for one in self.texts("#results a")], offers)
            self.assertEqual(self.browser.run("location.hash"), "#call")
        self.picture("search")
        self.create("call", {f"regular-{n}": {"phone": "0699 1234"} for n in range(120)})
        self.find("0699 1234")
        self.see("120 found", "#total")

    def test_searches_for_dates(self):
        self.open("invoice", "6 loaded")
        for text, orders in (("2030-04-07", ["dawn", "dusk"]), ("2030-04-15 00:00:00 GMT+12", ["far"]),
                             ("2030-04-07T12:00:00Z", ["soon"]), (str(us(local(2030, 4, 7))), ["dawn"])):
            self.find(text)
            self.lists(*orders)
        self.find("7.4.2030")
        self.see("To search due_at, enter a date such as", "#missed")
