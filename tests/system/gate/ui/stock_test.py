"""
Goal: the history of an article is available over HTTP and on the web page, streams and webhooks select
events by resource, and the page books a delivery, a loss or a count exactly once.
Method: orders and bookings change the stock on one node with access control. Chromium uses the page as
different principals; to lose an answer, the test replaces `fetch` with one that throws after the request.
"""

import json

import pytest

import harness
from harness import gate
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.outbound.webhooks_test import Receiver
from system.gate.ui import page

SALE = """
machine: {name}
version: 1
initial: NEW
{keep}
attributes:
  goods: {{type: counts}}
  cups:  {{type: counts}}
  table: {{type: string}}
  buyer: {{type: string, indexed: true}}
resources: {{stock: goods, cup: cups, table: table}}
states: {{NEW: {{holds: [stock, cup, table]}}, SENT: {{final: true}}}}
events:
  pass: {{from: NEW, to: NEW, accepts: [buyer]}}
  send: {{from: NEW, to: SENT, spends: [stock]}}
"""
LOSE_AN_ANSWER = """{
  const real = fetch;
  window.fetch = async (path, options) => {
    const response = await real(path, options);
    if (options?.method === 'POST') throw new TypeError('lost');
    return response;
  };
}"""


@pytest.mark.slow
@pytest.mark.long
class Stock(page.PageTest):
    """The tests run in the order of their names, and the first one installs the machine `stock`."""

    @classmethod
    def setUpClass(cls):
        cls.company = Company("stock")
        cls.cluster, cls.receiver = cls.company.cluster, Receiver()
        cls.clerk = cls.company.ctl("access", "put", "clerk", "--may", "read,write,amend,operate", "--role",
                                    "warehouse").stdout.strip()
        key = cls.cluster.directory / "webhook.key"
        key.write_text("a key for the tests of webhooks\n")
        cls.gate = gate.Gate(cls.cluster, "--webhook-key", key, "--webhook-allow", cls.receiver.origin,
                             environment={"QUORDER_TOKEN": cls.company.administrator})
        for name, keep in ("sale", ""), ("brief", "keep: 1s"):
            answer = cls.gate.ask("PUT", "/machines", SALE.format(name=name, keep=keep),
                                  Authorization=f"Bearer {cls.company.administrator}")
            assert answer.status == 200, answer
        cls.browser, cls.url = Browser(), f"http://{cls.gate.listen}/"

    def tearDown(self):
        """The browser also complains about responses with an error status, which these tests provoke."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def ask(self, method, path, body=None):
        answer = self.gate.ask(method, path, body, Authorization=f"Bearer {self.clerk}")
        self.assertLess(answer.status, 300, answer)
        return answer

    def create(self, order, machine="sale", reason=None, **attributes):
        body = {"id": order, "machine": machine, "reason": reason, "attributes": attributes}
        return self.ask("POST", "/orders", body).json["seq"]

    def changes(self, name):
        return self.ask("GET", f"/resources/stock/{name}/history").json["changes"]

    def follow(self, query):
        stream = gate.Stream(self.gate, query, token=self.clerk)
        self.addCleanup(stream.close)
        self.assertTrue(stream.opened.wait(60))
        return stream

    def open_article(self, name, button, token=None, **looks):
        self.browser.call("Network.setCookie", name="quorder_token", value=token or self.clerk, url=self.url)
        self.browser.look_at(f"{self.url}#sale?show=resources", **looks)
        self.press_in_article(name, button)

    def press_in_article(self, name, button):
        self.see("stock", "#resources select")
        self.select("#resources select", "stock")
        self.browser.run(f"document.querySelector('#resources input').value = {json.dumps(name)}")
        self.click("#resources form button")
        harness.eventually(lambda: self.text("#resources tbody").startswith(name)
                           or name in self.text("#new-item"), what=f"{name} in the list")
        if name in self.text("#new-item"):
            self.click("#new-item")
            self.click("#ask button", button)
            return
        self.click("#resources .expander", name)
        self.see(button, "#resources .inner")
        self.click("#resources .inner button", button)

    def book(self, sort, pieces, reason):
        self.see("Reason", "#ask")
        self.select("#ask select", sort)
        self.fill(pieces=pieces, reason=reason)
        self.click("#ask button.main")

    def rows(self):
        return self.browser.run("[...document.querySelectorAll('#changes tbody tr')]"
                                ".map((row) => [...row.cells].map((cell) => cell.innerText.split('\\n')))")

    def check_fits(self, picture):
        """Checks that the dialog needs no horizontal scrolling."""
        self.assertTrue(self.browser.run("{ const one = document.querySelector('#ask'); "
                                         "one.scrollWidth <= one.clientWidth }"))
        self.browser.picture(self.cluster.directory / f"{picture}.png")

    def test_a_missing_machine_or_role_is_explained(self):
        self.open_article("mug", "Book", width=390)
        self.see("quorderctl machine put cluster/definitions/stock.yaml", "#ask")
        self.check_fits("missing")
        self.company.ctl("machine", "put", harness.definition("stock"))
        self.open_article("mug", "Book", self.company.token("till"))
        self.see("Booking needs the role “warehouse”. Ask an administrator to give it to till.", "#ask")

    def test_bookings(self):
        self.open_article("jug", "Book", width=390)
        self.book("received", "10", "delivery 7")
        self.see("Capacity 10,", "#ask")
        self.create("jugs", goods={"jug": 2})
        self.click("#ask button", "Book")
        self.book("lost", "11", "dropped")
        self.see("Nothing was booked: the capacity is only 10.", "#ask")
        self.check_fits("booking")
        self.book("lost", "1", "dropped")
        self.see("Booked. Capacity 9,", "#ask")
        self.see("loss-", "#changes")
        self.click("#ask button", "Book")
        self.book("counted", "0", "stocktake")
        self.see("Capacity 0, held by orders 2, free 0.", "#ask")
        self.check_fits("narrow")
        self.assertEqual([(one["capacity_change"], one["reason"]) for one in self.changes("jug")],
                         [(-9, "stocktake"), (-1, "dropped"), (0, None), (10, "delivery 7")])

    def test_booking_after_a_lost_answer_and_a_reload(self):
        self.open_article("vase", "Book")
        self.browser.run(LOSE_AN_ANSWER)
        self.book("received", "5", "delivery 8")
        self.see("It is not known whether this booking has arrived.", "#ask")
        self.assertTrue(self.browser.run("document.querySelector('#ask [name=pieces]').disabled"))
        self.check_fits("unknown")
        self.browser.run("document.querySelector('#resources select').remove(); location.reload()")
        self.press_in_article("vase", "Book")
        self.see("Send again", "#ask")
        self.click("#ask button.main")
        self.see("Capacity 5,", "#ask")
        self.assertEqual(len(self.changes("vase")), 1)
        self.click("#ask button", "Book")
        self.book("received", "5", "delivery 8")
        self.see("Capacity 10,", "#ask")

    def test_history_over_http(self):
        path = "/resources/stock/a%2Fb%20%C3%BC"
        self.ask("PUT", path, {"capacity": 3})
        seq = self.create("slash", reason="why", goods={"a/b ü": 2})
        first = self.ask("GET", f"{path}/history?limit=1&times=iso")
        [change] = first.json["changes"]
        self.assertRegex(change.pop("at"), r"^\d{4}-.*Z$")
        self.assertEqual(change, {"seq": seq, "id": "slash", "machine": "sale", "event": "create",
                                  "actor": "clerk", "reason": "why", "capacity": 3, "held": 2,
                                  "capacity_change": 0, "held_change": 2})
        rest = self.ask("GET", first.headers["Link"][1:].split(">")[0]).json
        self.assertEqual(([one["event"] for one in rest["changes"]], rest["cursor"], rest["complete"]),
                         (["@put"], None, True))
        for kind, token, status in ("table", self.clerk, 400), ("none", self.clerk, 404), ("stock", "", 401):
            answer = self.gate.ask("GET", f"/resources/{kind}/x/history", Authorization=f"Bearer {token}")
            self.assertEqual(answer.status, status, answer)

    def test_history_on_the_page(self):
        self.ask("PUT", "/resources/stock/tea", {"capacity": 100})
        sales = [{"op": "create", "id": f"t-{n}", "machine": "sale", "attributes": {"goods": {"tea": 1}}}
                 for n in range(55)]
        self.ask("POST", "/batch", {"atomic": False, "operations": sales})
        self.ask("POST", "/orders/t-0/events/send", {"reason": "<b>express</b>"})
        self.open_article("tea", "History")
        self.see("Show older", "#ask")
        cause, capacity, held = self.rows()[0]
        self.assertEqual((cause[:2], capacity, held),
                         (["send t-0", "<b>express</b>"], ["99", "−1"], ["54", "−1"]))
        self.assertEqual(len(self.rows()), 50)
        self.check_fits("wide")
        self.click("#ask button", "Show older")
        self.see("This is the whole history.", "#ask")
        self.assertEqual((len(self.rows()), self.rows()[-1][0][0]), (57, "Capacity set directly"))
        self.click("#changes a", "t-54")
        self.see("t-54", "#order-title")
        self.assertFalse(self.browser.run("document.querySelector('#ask').open"))

    def test_history_that_is_hidden_or_not_complete(self):
        self.ask("PUT", "/resources/stock/pot", {"capacity": 5})
        self.create("old", "brief", goods={"pot": 1})
        self.ask("POST", "/orders/old/events/send")
        self.create("private", "stock", lost={"pot": 1})
        harness.eventually(lambda: not self.ask("GET", "/resources/stock/pot/history").json["complete"],
                           what="the removal of events")
        limited = self.company.ctl("access", "put", "seller", "--may", "read", "--machine",
                                   "sale").stdout.strip()
        self.open_article("pot", "History", limited, width=390, dark=True)
        self.see("This history is not complete.", "#ask")
        self.assertEqual(self.rows()[0][0][0], "An order that you may not see")
        self.assertNotIn("Book", self.text("#ask"))
        self.check_fits("cut")

    def test_streams_and_webhooks_select_resources(self):
        for path in "stock/fork", "stock/forks", "stock/a,b", "cup/fork":
            self.ask("PUT", f"/resources/{path}", {"capacity": 9})
        self.ask("PUT", "/consumers/forks", {"url": f"{self.receiver.origin}/", "resources": ["stock/fork"]})
        wanted = {"resource=stock/fork": ["f-4", "f-4"], "resource=cup": ["f-2", "f-5"],
                  "resource=stock/a,b&resource=stock/forks": ["f-1", "f-3"],
                  "resource=stock&state=SENT": ["f-4"],
                  "resource=stock&machine=sale&match=buyer=eva": ["f-4"]}
        live = [self.follow(f"?{query}") for query in wanted]
        first = self.create("f-0", table="fork")
        self.create("f-1", goods={"forks": 1})
        self.create("f-2", cups={"fork": 1})
        self.create("f-3", goods={"a,b": 1})
        self.create("f-4", goods={"fork": 2})
        self.ask("POST", "/orders/f-4/events/pass", {"attributes": {"buyer": "eva"}})
        self.ask("POST", "/orders/f-4/events/send")
        self.create("f-5", cups={"fork": 1})
        # A new stream with a token reads earlier events in pages from the node.
        late = [self.follow(f"?{query}&from_seq={first}") for query in wanted]
        for stream, orders in zip(live + late, [*wanted.values()] * 2):
            self.assertEqual([stream.next()[2]["id"] for _ in orders], orders, stream.query)
        hooks = [json.loads(self.receiver.next()[1])["data"] for _ in range(2)]
        self.assertEqual([(one["event"], one["levels"]["stock"]["fork"]["capacity"]) for one in hooks],
                         [("create", 9), ("send", 7)])
        answer = self.gate.ask("GET", "/feed?resource=stock/", Authorization=f"Bearer {self.clerk}")
        self.assertEqual(answer.status, 400, answer)
