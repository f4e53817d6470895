"""
Goal: on the web page, staff read items, correct addresses, forget people, and find out why a notification
has not arrived. Each user is offered only what the user's rights allow.
Method: one node with access control, and one Chromium that logs in with tokens. The screenshots stay in
the test's directory below run/.
"""

import json

import pytest

from harness import eventually, gate
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.ui import page

MARKUP = '<img src=x onerror="window.hurt=1">'
SHOP = """# <b>A comment</b>
machine: shop
version: 1
initial: PLACED
attributes:
  customer: {type: string, required: true, indexed: true}
  goods:    {type: counts}
  prices:   {type: amounts, required: true, indexed: true}
  payments: {type: list, indexed: true, required: true}
  phone:    {type: string, indexed: loose, personal: true}
  address:  {type: map, personal: true}
  items:    {type: list}
states:
  PLACED: {timeouts: [{after: 30h, event: cancel}, {after: 20h, event: remind}]}
  CLOSED: {final: true}
events:
  remind: {from: PLACED}
  cancel: {from: PLACED, to: CLOSED}
"""
ADDRESS = {"street": "1 Mill Lane", "zip": "01234", "floor": 2, "lift": True, "note": "ring\ntwice",
           "geo": {"lat": 53.0, "lon": -1.5}, "code": 2**60 + 1, "tags": ["a", 1.0], "none": None,
           "empty": "", "__proto__": "x", MARKUP: MARKUP}


@pytest.mark.slow
class Staff(page.PageTest):
    @classmethod
    def setUpClass(cls):
        cls.company = Company("staff")
        cls.cluster = cls.company.cluster
        cls.gate = gate.Gate(cls.cluster)
        cls.url = f"http://{cls.gate.listen}/"
        cls.browser = Browser()
        cls.ask("PUT", "/machines", SHOP)

    @classmethod
    def ask(cls, method, path, body=None):
        answer = cls.gate.ask(method, path, body, Authorization=f"Bearer {cls.company.administrator}")
        assert answer.status in (200, 201), answer
        return answer.json

    def create(self, order, customer="c", **attributes):
        given = {"customer": customer, "prices": {"mug": 950}, "payments": [], **attributes}
        return self.ask("POST", "/orders", {"id": order, "machine": "shop", "attributes": given})["seq"]

    def attributes(self, order):
        return self.ask("GET", f"/orders/{order}")["attributes"]

    def open(self, view, principal=None, **screen):
        """Opens a view as a principal, by default as the administrator."""
        token = self.company.token(principal) if principal else self.company.administrator
        self.browser.call("Page.navigate", url="about:blank")
        self.browser.call("Network.setCookie", name="quorder_token", value=token, url=self.url)
        self.browser.look_at(f"{self.url}{view}", **screen)
        self.see(principal or "ann", "#user")

    def table(self, name):
        return self.browser.run(f"[...document.querySelector('table[aria-label={name}]').rows]"
                                ".map((row) => [...row.cells].map((cell) => cell.innerText))")

    def picture(self, name):
        self.assertEqual(self.browser.run("[typeof window.hurt, document.images.length]"), ["undefined", 0])
        self.browser.picture(self.cluster.directory / f"{name}.png")

    def fail_events(self, consumer):
        """Fails all events of a consumer."""
        while (taken := self.ask("POST", f"/consumers/{consumer}/take", {}))["lease"]:
            failed = [{"seq": event["seq"], "error": f"{MARKUP} {event['id']}"}
                      for event in {event["id"]: event for event in reversed(taken["events"])}.values()]
            failed.sort(key=lambda one: one["seq"])
            self.ask("POST", f"/consumers/{consumer}/done", {"lease": taken["lease"], "failed": failed})

    def test_shows_items_as_tables(self):
        self.create("items", goods={"mug": 2}, prices={"gift": 0, "mug": 950}, address=ADDRESS,
                    items=[{"qty": 2, "sku": "mug"}, {"sku": MARKUP, "toString": True}])
        self.open("#shop//items")
        self.see("street: 1 Mill Lane", "#detail dl")
        self.assertEqual(self.table("goods"), [["item", "quantity"], ["mug", "2"]])
        self.assertCountEqual(self.table("prices"), [["item", "amount"], ["gift", "0"], ["mug", "950"]])
        self.assertEqual(self.table("items"),
                         [["qty", "sku", "toString"], ["2", "mug", ""], ["", MARKUP, "true"]])
        self.assertNotIn("Mill Lane", self.text("#line"))  # Long values of an event are folded.
        self.picture("items")
        self.click("#line summary")
        self.see("Mill Lane", "#line")
        self.ask("POST", "/orders/items/amend", {"attributes": {"customer": "c-2"}, "reason": "a redraw"})
        self.see("a redraw", "#line")
        self.assertIn("Mill Lane", self.text("#line"))

    def test_creates_and_finds_orders_with_amounts_lists_and_loose_values(self):
        self.open("#shop?diagram=true")
        self.see("PLACED", "#picture")
        self.click("#new")
        self.see("Create order", "#ask")
        self.browser.type("new")  # The first field is the id.
        self.fill(customer="c", payments='["p-1", "p-2"]')
        self.enter("#ask .entry input", "tea")
        self.enter("#ask .entry input:last-child", "0")
        self.browser.press("Enter")
        self.see("p-1, p-2", "#detail dl")
        self.see("“remind” follows automatically in 19 h", "#place")
        self.assertEqual(self.table("prices")[1], ["tea", "0"])
        self.create("called", phone="+43 1 234-56")
        for text, match, order in (("p-2", "payments", "new"), ("tea", "prices", "new"),
                                   ("+43123456", "phone", "called")):
            self.find(text)
            self.see(f"{match}: {text}", "#matched")
            eventually(lambda order=order: self.browser.run(
                "[...document.querySelectorAll('#rows a')].map((one) => one.innerText)") == [order])

    def test_corrects_a_map_field_by_field(self):
        self.create("moved", address=ADDRESS, goods={"mug": 2})
        self.open("#shop//moved", "support", dark=True)
        self.see("History", "#detail")
        self.click("#correct")
        self.browser.type("has moved")
        for name, text in (("address.zip", "99"), ("address.floor", "third"), ("address.geo.lon", "2"),
                           ("address.street", ""), ("goods.mug", "3")):
            self.enter(f"#ask [name='{name}']", text)
        self.click("#ask [name=address] button", "Add a field")
        self.browser.type("zip")
        self.enter("#ask .entry input:last-child", "7")
        self.assertEqual(self.browser.run("document.querySelectorAll('#ask input:invalid').length"), 2)
        self.enter("#ask [name='address.floor']", "3")
        self.enter("#ask .entry input", "door")
        self.picture("correct")
        self.browser.press("Enter")
        self.see("“has moved”", "#line")
        expected = {**ADDRESS, "zip": "99", "floor": 3, "geo": {"lat": 53.0, "lon": 2.0}, "door": "7"}
        del expected["street"]
        # The text distinguishes 2.0 from 2, which are equal in Python.
        self.assertEqual(json.dumps(self.attributes("moved")["address"], sort_keys=True),
                         json.dumps(expected, sort_keys=True))
        amended = self.ask("GET", "/orders/moved/history")["events"][-1]["attributes"]
        self.assertEqual((sorted(amended), amended["goods"]), (["address", "goods"], {"mug": 3}))

    def test_forgets_a_person_after_a_confirmation(self):
        for order, customer in (("ended", "eva"), ("live", "eva"), ("stranger", "bob")):
            self.create(order, customer, phone="1")
        for order in ("ended", "stranger"):
            self.ask("POST", f"/orders/{order}/events/cancel")
        self.open("#shop//ended?match=customer=eva", "support")
        self.see("Forget person", "#detail")
        self.click("#forget")
        self.select("#ask [name=scope]", "0")
        self.see("Will be erased now in 1 ended order: phone.", "#ask")
        self.select("#ask [name=scope]", "1")
        self.see("Will wait: 1 live order. live (PLACED)", "#ask")
        self.assertIn("phone", self.attributes("ended"))
        self.enter("#ask [name=reason]", "asked by letter")
        self.enter("#ask [name=orders]", "2")
        self.picture("forget")
        self.browser.press("Enter")
        self.see("Not completely forgotten yet", "#ask")
        self.see("Erased in 1 ended order: phone.", "#ask")
        self.see("Not erased yet: 1 live order. live (PLACED)", "#ask")
        self.see("“asked by letter”", "#line")
        self.assertEqual(["phone" in self.attributes(order) for order in ("ended", "live", "stranger")],
                         [False, True, True])

    def test_asks_which_spellings_to_forget(self):
        for order, phone in (("mine", "7-77"), ("similar", "77-7")):
            self.create(order, phone=phone)
            self.ask("POST", f"/orders/{order}/events/cancel")
        self.open("#shop//mine", "support")
        self.see("Forget person", "#detail")
        self.click("#forget")
        self.select("#ask [name=scope]", "1")
        self.see("These spellings may belong to different persons", "#ask")
        self.see("similar (77-7)", "#ask")
        self.assertTrue(self.browser.run("document.querySelector('#ask button.danger').disabled"))
        self.click("#ask [name=spelling]")
        self.see("Will be erased now in 1 ended order: phone.", "#ask")
        self.enter("#ask [name=reason]", "asked by letter")
        self.enter("#ask [name=orders]", "1")
        self.picture("spellings")
        self.browser.press("Enter")
        self.see("Erased in 1 ended order: phone.", "#ask")
        self.assertEqual(["phone" in self.attributes(order) for order in ("mine", "similar")], [False, True])

    def test_shows_the_versions_of_a_definition(self):
        first = "# <b>first</b>\n" + SHOP.replace("shop", "kiosk")
        self.ask("PUT", "/machines", first)
        self.ask("POST", "/orders", {"id": "early", "machine": "kiosk",
                                     "attributes": {"customer": "c", "prices": {"a": 1}, "payments": []}})
        self.ask("PUT", "/machines", first.replace("version: 1", "version: 2"))
        self.open("#kiosk", "till")
        self.see("Version 2", "#definition")
        self.find("early")
        self.see("Definition, version 1", "#detail")
        self.click("#rest button", "Definition")
        self.see(first.strip(), "#source")
        self.select("#ask [name=version]", "2")
        self.see("version: 2", "#source")
        self.picture("definition")

    def test_shows_the_failed_deliveries_of_an_order(self):
        first = self.create("unlucky-0")
        operations = [{"op": "create", "id": f"unlucky-{n}", "machine": "bench"} for n in range(1, 121)]
        self.ask("POST", "/batch", {"atomic": True, "operations": operations})
        last = self.create("last")
        self.ask("PUT", "/consumers/mail", {"from_seq": first, "retry_ms": [], "skip_dead": True,
                                            "max_failures": 1000})
        self.fail_events("mail")
        reminded = self.ask("POST", "/orders/last/events/remind")["seq"]
        self.fail_events("mail")
        one = self.ask("GET", "/consumers/mail/parked?id=last&limit=1")
        two = self.ask("GET", f"/consumers/mail/parked?id=last&limit=1&cursor={one['cursor']}")
        self.assertEqual(([event["seq"] for event in one["parked"] + two["parked"]], two["cursor"]),
                         ([last, reminded], None))
        self.assertEqual(self.ask("GET", "/consumers/mail/parked?id=none"), {"parked": [], "cursor": None})
        self.open("#shop//last", "till")
        self.see("remind to mail", "#failures")
        self.assertEqual(self.text("#failures").count(f"{MARKUP} last"), 2)
        self.assertNotIn("Retry", self.text("#failures"))
        self.open("#shop//last")
        self.see("create to mail", "#failures")
        self.picture("failures")
        self.click("#failures button", "Skip")
        self.click("#ask button", "Skip event")
        eventually(lambda: "create to mail" not in self.text("#failures"))
        self.open("#bench//unlucky-1", "screen")  # The consumer has machines that this principal may not see.
        self.see("History", "#detail")
        self.browser.run("drawFailures()")
        self.assertEqual(self.text("#failures"), "")

    def test_explains_why_a_consumer_waits_like_quorderctl(self):
        self.ask("PUT", "/consumers/idle", {"machines": ["shop"], "enters": ["CLOSED"], "workers": ["till"],
                                            "match": {"customer": MARKUP}})
        self.company.ctl("consumer", "put", "hook", "--url", "http://127.0.0.1:9/hook")
        for name in ("halted", "paused", "working", "blocked", "relayed"):
            self.ask("PUT", f"/consumers/{name}", {"max_failures": 1, "retry_ms": [], "lease_ms": 300000})
        self.create("awaited")
        self.ask("POST", "/consumers/halted/stop", {})
        self.ask("POST", "/consumers/working/take", {"actor": "packer"})
        lease = self.ask("POST", "/consumers/paused/take", {})["lease"]
        self.ask("POST", "/consumers/paused/done", {"lease": lease, "pause_ms": 600000})
        self.fail_events("blocked")
        relay = self.gate.connect()
        self.addCleanup(relay.close)
        relay.request("POST", "/consumers/relayed/take", json.dumps(
            {"limit": 0, "wait_ms": 60000, "actor": "quorder-relay host:7: a queue is full"}),
            {"Authorization": f"Bearer {self.company.administrator}"})
        eventually(lambda: self.ask("GET", "/consumers/relayed")["waiting"])
        self.open("#shop?show=consumers")
        self.see("working", "#consumers")
        for name, texts in (("hook", ["no gateway that allows its URL"]), ("halted", ["It is stopped"]),
                            ("blocked", ["It is blocked", "dead letter"]), ("working", ["packer"]),
                            ("relayed", ["The relay host:7 reports: a queue is full."]),
                            ("paused", ["The receiver asked for a pause until"]),
                            ("idle", ["It has no worker", "CLOSED", f"customer: {MARKUP}", "till"])):
            self.click("#consumers .expander", name)
            for text in texts:
                self.see(text, "#consumers .inner")
            if name not in ("paused", "working"):  # The page prints times in the user's format.
                status = " ".join(self.company.ctl("consumer", "status", name).stdout.replace("`",
                                                                                              "").split())
                self.assertIn(self.text("#consumers .say"), status)
            self.assertEqual(self.text("#consumers .say") == "", name == "working")
        self.picture("consumers")

    def test_administrators_read_the_audit_log(self):
        for n in range(26):
            self.ask("PUT", f"/keep/holds/hold-{n}", {})
            self.ask("DELETE", f"/keep/holds/hold-{n}")
        records = self.ask("GET", "/audit?limit=1000")["records"]
        newest = self.ask("GET", "/audit?descending=true&limit=2")
        rest = self.ask("GET", f"/audit?descending=true&limit=1000&from={newest['next']}")
        self.assertEqual((newest["records"] + rest["records"], rest["next"]), (records[::-1], 0))
        self.assertEqual(self.ask("GET", "/audit?descending=true&from=0"), {"records": [], "next": 0})
        self.open("#shop?show=audit")
        self.see("keep.release hold-25", "#audit tbody tr")
        self.see("by ann", "#audit tbody tr")
        self.picture("audit")
        self.click("#audit button", "Older")
        self.see("keep.release hold-0", "#audit")

    def test_offers_only_what_the_rights_allow(self):
        self.create("guarded")
        self.open("#shop//guarded?show=audit", "till")
        self.see("History", "#detail")
        self.assertNotIn("Forget", self.text("#order"))
        self.go("Activity")
        self.assertNotIn("Audit", self.text("#activity"))
        token = self.company.token("support")
        self.assertEqual(self.gate.ask("GET", "/audit", Authorization=f"Bearer {token}").status, 403)

    def test_a_phone_has_the_search_field_on_the_first_screen(self):
        self.create("phone", goods={"mug": 1}, address={"street": "1 Mill Lane", "city": "Leeds"},
                    items=[{f"column {n}": "wide" for n in range(12)}])
        for dark in (False, True):
            self.open("", width=360, height=640, dark=dark)
            self.see("Node 1", "#members")
            self.go("Orders")
            self.see("Diagram", "#orders")
            self.see("phone", "#rows")
            self.click("#rows a", "phone")
            self.see("column 11", "#detail")
            box = self.browser.run("document.querySelector('#find').getBoundingClientRect().toJSON()")
            self.assertTrue(box["top"] >= 0 and box["bottom"] <= 640, box)
            self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)
            self.picture(f"phone-{'dark' if dark else 'light'}")
        self.go("Orders")
        self.click("#unfold")
        self.see("PLACED", "#picture")
