"""
Goal: the pages of the web UI keep the user's place, cost nothing while hidden, and are accessible on any
screen. A bulk action shows which orders and how much money it affects.
Method: Chromium against one node with access control, and npm's axe-core. To record or to delay requests,
the test wraps `fetch`.
"""

import pytest

from harness import eventually, gate
from harness.browser import Browser
from system.gate import packages
from system.gate.issuer import Company
from system.gate.ui import page

MARKUP = "<img src=x>"
LONG = "W" * 120
CHARGE = """
machine: NAME
version: 1
initial: DUE
attributes:
  customer: {type: string, indexed: true, personal: true}
  currency: {type: string}
  total:    {type: integer, money: currency}
  fee:      {type: integer, money: EUR}
  goods:    {type: counts}
resources: {stock: goods}
states: {DUE: {holds: [stock]}, DEAD: {}, VOID: {final: true}}
events:
  fail:  {from: DUE, to: DEAD}
  retry: {from: DEAD, to: DUE}
  void:  {from: DEAD, to: VOID, when: fee > 0}
"""
INTERCEPT = """{
  const real = fetch;
  window.paths = [];
  window.fetch = async (path, options) => {
    paths.push(path);
    if (/history|refusals|ids=slow/.test(path)) await window.held;
    return real(path, options);
  };
}"""
HOLD = "void (window.held = new Promise((resolve) => { window.release = resolve; }))"
AXE = """axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
  resultTypes: ['violations'] })
  .then(({ violations }) => violations.map(({ id, nodes: [one] }) => [id, one.html, one.failureSummary]))"""


class LayoutTest(page.PageTest):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.company = Company(cls.__name__.lower())
        cls.cluster = cls.company.cluster
        cls.gate = gate.Gate(cls.cluster)
        cls.browser, cls.url = Browser(), f"http://{cls.gate.listen}/"

    def ask(self, method, path, body=None, status=(200, 201)):
        answer = self.gate.ask(method, path, body, Authorization=f"Bearer {self.company.administrator}")
        self.assertIn(answer.status, status, answer)
        return answer.json

    def strand(self, machine, orders):
        """Stores a machine, and a dead letter for each map of attributes. Every fifth one is a fraud."""
        self.ask("PUT", "/machines", CHARGE.replace("NAME", machine))
        operations = [{"id": f"{machine}-{n}", **step} for n, attributes in enumerate(orders) for step in (
            {"op": "create", "machine": machine, "attributes": attributes},
            {"op": "transition", "event": "fail",
             "reason": f"Request req_{n:014}: {'unavailable' if n % 5 else f'fraud {MARKUP}'}"})]
        for first in range(0, len(operations), 500):
            self.ask("POST", "/batch", {"atomic": True, "operations": operations[first:first + 500]})

    def open(self, view, text, token=None, width=1440, **screen):
        self.browser.call("Page.navigate", url="about:blank")
        self.browser.call("Network.setCookie", name="quorder_token", url=self.url,
                          value=token or self.company.administrator)
        self.browser.look_at(f"{self.url}{view}", width=width, **screen)
        self.see(text, "main")
        self.browser.run(INTERCEPT)

    def loaded(self, text):
        eventually(lambda: self.text("#loaded p") == f"{text} loaded", what=f"{text} loaded")

    def has_focus(self, selector):
        eventually(lambda: self.browser.run(f"document.activeElement.matches('{selector}')"), what=selector)

    def tearDown(self):
        """The browser also complains about responses with an error status, which these tests provoke."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])
        self.assertEqual(self.browser.run("document.images.length"), 0)


class Lists(LayoutTest):
    def test_selects_by_a_part_of_the_reason_and_keeps_the_place(self):
        self.strand("card", [{}] * 55)
        self.open("#card/DEAD", "other reasons")
        self.assertLessEqual(self.browser.run("$('#rows').rows[17].getBoundingClientRect().bottom"), 900)
        self.tap("#rows input", "card-50")  # The filter hides this order, and so must deselect it.
        self.enter("#filters [name=reason]", "Unavail")
        self.loaded("40 of 50")
        self.browser.run(HOLD)
        self.tap("#load-all")
        self.see("55 loaded, reading reasons", "#loaded")
        self.assertEqual(self.texts("#orders [type=checkbox]:enabled"), [])
        self.browser.run("release()")
        self.loaded("44 of 55")
        self.has_focus("#loaded p")
        self.tap("#orders thead input")
        self.see("44 selected", "#selection")

        self.browser.run("scrollTo(0, 400)")
        self.click("#rows a", "card-31")
        self.see("History", "#detail")
        self.browser.run("history.back()")
        self.loaded("44 of 55")
        self.see("44 selected", "#selection")
        self.has_focus("[data-key=card-31]")
        self.assertEqual(self.browser.run("[scrollY, location.hash]"), [400, "#card/DEAD?reason=Unavail"])

        self.click("#rows a", "card-31")
        self.ask("POST", "/orders/card-31/events/retry")
        self.see("In DUE", "#place")
        self.click("#back")
        self.loaded("43 of 54")
        self.see("43 selected", "#selection")

    def test_showing_one_group_deselects_the_others(self):
        self.strand("group", [{}] * 3)
        self.open("#group", "fraud")
        self.tap("#orders thead input")
        self.tap("#reasons button", "fraud")
        self.loaded("1 of 3")
        self.assertEqual(self.text("#selection b"), "1 selected")
        self.assertEqual(len(self.texts("#reasons input:enabled")), 1)

    def test_the_dialog_sums_money_and_warns_of_ending_orders(self):
        amounts = [("EUR", 2**62, 1), ("eur", 2**62 + 1, 1), ("JPY", 500, 1), (MARKUP, 7, 1), ("JPY", 9, 0)]
        self.strand("debit", [dict(zip(("currency", "total", "fee"), one)) for one in amounts])
        self.open("#debit", "5 loaded")
        self.tap("#orders thead input")
        self.assertEqual(self.texts("#selection .ends"), ["void…"])
        self.tap("#selection button", "retry")
        self.see("509 JPY", "#sums")
        self.assertEqual(self.texts("#ask .danger, #preview .bad"), [])
        self.browser.press("Escape")
        self.has_focus("#selection button")
        self.tap("#selection button", "void")
        self.see("This ends 4 orders.", "#preview")
        self.see("5 orders of “debit”", "#ask-title")
        self.assertCountEqual(self.texts("#sums b"), ["92233720368547758.09 EUR", "500 JPY", "0.04 EUR",
                                                      f"7 minor units of “{MARKUP}”"])
        self.browser.type("written off")
        self.tap("#ask .danger", "Send to 4")
        self.see("Sent to 4 of 5", "#preview")
        self.tap("#ask button", "Close")
        self.has_focus("#loaded p")

    def test_adjacent_periods_have_each_order_once(self):
        self.strand("month", [])
        february = 1_580_515_200_000_000
        for order, since in ("early", february - 1), ("exact", february):
            self.ask("POST", "/orders", {"id": order, "machine": "month", "since": since})
        self.open("#month", "2 loaded")
        self.browser.run(f"Date.now = () => {february // 1000} + 7 * 86400000")
        for time, order in (("/2020-02-01T00:00:00Z", "early"), ("2020-02-01T00:00:00Z/", "exact"),
                            ("older-168h", "early"), ("1w", "exact")):
            self.browser.run(f"location.hash = 'month?time={time}'")
            eventually(lambda order=order: self.texts("#rows a") == [order], what=time)
            self.see("1 found", "#total")


@pytest.mark.slow
@pytest.mark.long
class Pages(LayoutTest):
    def test_hidden_pages_send_no_requests(self):
        self.strand("quiet", [{}])
        self.open("#quiet//quiet-0", "History")
        eventually(lambda: self.browser.run("window.first = source; source?.readyState === 1"))
        self.go("Orders", "Overview", "Inventory", "Consumers", "Activity", "Refusals", "Audit log", "Events")

        def requests_during(checks):
            """The UI checks its connection every 2 s. Its longest other period is 10 s."""
            eventually(lambda: self.browser.run("paths").count("/cluster") >= checks)
            return set(self.browser.run("paths.splice(0)"))

        self.browser.run("paths.length = 0")
        requests_during(2)
        self.ask("POST", "/orders/quiet-0/events/retry")
        self.see("retry", "#feed")
        self.assertEqual(requests_during(7), {"/cluster"})
        self.assertTrue(self.browser.run("source === first"))
        self.go("Orders")
        self.see("DUE", "#rows")

    def test_users_see_only_the_pages_of_their_permissions(self):
        self.strand("secret", [{}])
        for may, pages in (("write", ["Overview"]), ("admin", ["Overview", "Activity"]),
                           ("read", ["Overview", "Orders", "Inventory", "Consumers", "Activity"])):
            token = self.company.ctl("access", "put", f"only-{may}", "--may", may).stdout.strip()
            self.open("#secret", "secret-0" if may == "read" else "You need the permission “read”", token)
            self.assertEqual(self.texts("#pages a:not([hidden])"), pages)
            self.assertEqual("Audit log" in self.texts("#views a:not([hidden])"), may == "admin")

    def test_a_page_recovers_from_an_outage(self):
        self.strand("outage", [{}])
        self.open("", "All nodes are up")
        self.gate.kill()
        self.go("Consumers")
        self.see("could not be loaded", "#consumers")
        self.see("Connection to the gateway lost", "#away")
        self.go("Orders")
        self.see("a request has failed", "#orders")
        self.gate.start()
        self.see("outage-0", "#rows")
        self.go("Consumers")
        self.see("There are no consumers.", "#consumers")

    def test_an_incomplete_index_is_reported_and_not_exported(self):
        """A real index is built too quickly for a browser, so the test changes the responses."""
        self.strand("early", [{"customer": "eva"}])
        self.open("#early", "1 loaded")
        self.browser.run("""{
          const real = fetch;
          window.fetch = async (path, options) => (!path.includes('match=') ? real(path, options)
            : Response.json({ ...await (await real(path, options)).json(), complete: false }));
          saveFile = () => { window.isSaved = true; };
        }""")
        self.find("eva")
        self.see("The index is still being built", "#orders")
        self.click("#export")
        self.see("Nothing was exported.", "#away")
        self.assertIsNone(self.browser.run("window.isSaved"))
        self.find("tom")
        self.see("No order has", "#missed")
        self.assertIn("The index is still being built", self.text("#missed"))

    def test_a_list_of_1000_orders_reuses_its_rows_and_renders_few(self):
        self.strand("flood", [{}] * 1000)
        self.open("#flood", "50 loaded")
        self.tap("#load-all")
        self.loaded("1,000")
        self.browser.run("void (window.before = new Set($('#rows').rows))")
        self.enter("#filters [name=reason]", "unavailable")
        self.loaded("800 of 1,000")
        self.assertTrue(self.browser.run("[...$('#rows').rows].every((row) => before.has(row))"))
        eventually(lambda: self.browser.run("itemsOf($('#rows')).filter((link) => "
                                            "link.checkVisibility({ contentVisibilityAuto: true })).length")
                   < 200)


@pytest.mark.slow
@pytest.mark.long
class StaleData(LayoutTest):
    def test_erased_values_leave_the_kept_list(self):
        self.strand("person", [{"customer": "eva@example.com", "fee": 1}] * 2)
        for n in 0, 1:
            self.ask("POST", f"/orders/person-{n}/events/void")
        self.open("#person", "eva@")
        self.tap("#orders thead input")  # A list with a selection does not refresh.
        self.click("#rows a", "person-0")
        self.see("History", "#detail")
        self.click("#forget")
        self.select("#ask select", "1")
        self.see("number of orders (2)", "#ask")
        self.enter("#ask [name=reason]", "request 17")
        self.enter("#ask [name=orders]", "2")
        self.tap("#ask .danger")
        self.see("personal attributes erased", "#line")
        self.tap("#ask button", "Close")
        self.assertNotIn("eva@", self.texts("main")[0])
        self.click("#back")
        self.loaded("2")
        self.assertNotIn("eva@", self.text("#rows"))

    def test_another_user_inherits_nothing(self):
        self.strand("theirs", [{}])
        self.strand("mine", [{}])
        token = self.company.ctl("access", "put", "clerk", "--may", "read,write", "--machine", "mine").stdout
        self.open("#theirs", "1 loaded")
        self.tap("#orders thead input")
        self.browser.call("Network.setCookie", name="quorder_token", url=self.url, value=token.strip())
        self.browser.run("dispatchEvent(new Event('visibilitychange'))")  # After a login in another tab.
        self.see("clerk", "#user")
        self.assertEqual(self.texts("#rows a, #selection:not([hidden])"), [])
        self.open("#theirs//theirs-0", "theirs-0", token.strip())
        self.see("The token does not cover", "#order")

    def test_a_slow_search_does_not_replace_a_later_page(self):
        self.strand("slow", [{}])
        self.open("#slow", "fraud")
        self.browser.run(f"{HOLD}; void (window.search = findOrders('slow-0'))")
        self.go("Consumers")
        self.browser.run("release(); search")
        self.assertEqual(self.browser.run("location.hash"), "#slow?show=consumers")

    def test_an_order_does_not_show_the_refusals_of_another(self):
        self.strand("twice", [{}] * 2)
        self.ask("POST", "/orders/twice-0/events/fail", status=[409])
        self.open("#twice//twice-0?show=refusals&of=order", "not possible")
        self.find("twice-1")
        self.see("History", "#detail")
        self.browser.run(HOLD)
        self.tap("#rest button", "Refusals")
        self.assertEqual(self.texts("#refusals tbody a"), [])
        self.browser.run("release()")
        self.see("no recent refusals", "#refusals")


@pytest.mark.slow
@pytest.mark.long
class Accessibility(LayoutTest):
    @classmethod
    def setUpClass(cls):
        packages.install()
        super().setUpClass()

    def find_problems(self):
        """Returns the violations and overflows in light and dark."""
        problems = []
        for scheme in "light", "dark":
            self.browser.call("Emulation.setEmulatedMedia", features=[
                {"name": "prefers-color-scheme", "value": scheme},
                {"name": "prefers-reduced-motion", "value": "reduce"}])
            problems += self.browser.run(AXE)
        return problems + self.browser.run("""['html', '#ask', '#pages']
          .filter((one) => $(one).scrollWidth > $(one).clientWidth).map((one) => [one, location.hash])""")

    def test_each_view_meets_wcag_and_fits_a_phone(self):
        self.strand("charge", [{"customer": LONG, "currency": "EUR", "total": 950, "fee": 5}] * 3)
        self.ask("PUT", "/resources/stock/mug", {"capacity": 9})
        self.ask("PUT", f"/resources/stock/{LONG}", {"capacity": 1})
        self.ask("PUT", "/consumers/mail", {"retry_ms": []})
        seq = self.ask("POST", "/orders", {"id": LONG, "machine": "charge",
                                           "attributes": {"goods": {"mug": 2, LONG: 1}}})["seq"]
        self.ask("POST", f"/orders/{LONG}/events/void", status=[409])
        lease = self.ask("POST", "/consumers/mail/take", {})["lease"]
        self.ask("POST", "/consumers/mail/done", {"lease": lease, "failed": [{"seq": seq, "error": LONG}]})
        views = {"?show=overview": ["mail 1 dead letter", "3 dead letters"], "?show=feed": ["DUE → DEAD"],
                 f"//{LONG}": ["stock/mug: 2 reserved", "Failed deliveries", "Linked orders"],
                 "?show=resources&open=mug": ["Reserved by"], "?show=consumers&open=mail": ["Retry now"],
                 "?show=refusals": ["not possible"], "?show=audit": ["machine.put"],
                 "/VOID?time=/&diagram=true": ["No orders match", "Boxes are states"],
                 f"?match=customer={LONG}": ["fraud"]}
        problems = []
        for width in 1440, 390:
            self.open("", "Overview", width=width)
            self.browser.run((packages.PLACE / "node_modules/axe-core/axe.min.js").read_text() + ";0")
            for view, texts in views.items():
                self.browser.run(f"location.hash = 'charge{view}'")
                for text in texts:
                    self.see(text, "main")
                problems += self.find_problems()
            self.find(LONG)  # An id, and a customer.
            self.see("Select a match", "#missed")
            for selector, label, text in (("#orders thead input", "", "3 selected"),
                                          ("#selection button", "void", "This ends 3 orders")):
                self.tap(selector, label)
                self.see(text)
                problems += self.find_problems()
        self.assertEqual(problems, [])
