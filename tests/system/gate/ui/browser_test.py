"""
Goal: the gateway's web page shows the current orders and events, changes an order after a confirmation,
and never interprets data as markup.
Method: open the page in Debian's chromium, with real orders, some of which contain markup. The
screenshots stay in the test's directory below run/.
"""

import http.server
import time

import pytest

from harness import eventually, gate
from system.gate.ui import page, silence

MARKUP = '<img src=x onerror="window.hurt=1"><script>window.hurt=1</script>\'"&amp;'


class BadGateway(http.server.BaseHTTPRequestHandler):
    """Responds like a proxy whose gateway has stopped."""

    def do_GET(self):  # pylint: disable=invalid-name
        self.server.paths.append(self.path)
        self.send_error(502)

    def log_message(self, *_):
        pass


@pytest.mark.slow
class Page(page.PageTest):
    def create(self, order, **attributes):
        body = {"id": order, "machine": "order", "attributes": {**gate.SHOP, **attributes}}
        answer = self.gate.ask("POST", "/orders", body)
        self.assertEqual(answer.status, 201, answer)

    def test_markup_stays_text(self):
        self.create(MARKUP, customer_id=MARKUP, items=[MARKUP], address={MARKUP[:60]: MARKUP})
        answer = self.gate.ask("POST", f"/orders/{self.quoted(MARKUP)}/events/cancel",
                               {"attributes": {"cancel_reason": MARKUP}, "actor": MARKUP,
                                "reason": MARKUP})
        self.assertEqual(answer.status, 200, answer)
        self.browser.look_at(f"{self.url}#order/CANCELLED/{self.quoted(MARKUP)}")
        self.see(MARKUP, "#order-title")
        self.see(f"by {MARKUP}", "#line")
        self.go("Orders")
        self.see(MARKUP, "#rows")
        self.go("Activity")
        self.see(MARKUP, "#feed tbody")
        refused = self.gate.ask("POST", f"/orders/{self.quoted(MARKUP)}/events/pay",
                                {"attributes": {"payment_id": "p"}, "actor": MARKUP})
        self.assertEqual(refused.status, 409, refused)
        self.go("Refusals")
        self.see(f"by {MARKUP}", "#refusals")
        self.assertEqual(self.browser.run("[typeof window.hurt, document.images.length, "
                                          "document.scripts.length]"), ["undefined", 0, 1])

    def test_shows_live_events(self):
        self.browser.look_at(f"{self.url}#order?diagram=true")
        self.see("PAID", "#picture")
        count = "document.querySelector('#picture [data-state=PAID] .count').textContent"
        before = int(self.browser.run(count))
        self.create("live")
        self.see("live", "#rows")
        pay = self.gate.ask("POST", "/orders/live/events/pay", {"attributes": {"payment_id": "p"}})
        self.assertEqual(pay.status, 200)
        eventually(lambda: int(self.browser.run(count)) == before + 1, what="the new number")
        self.go("Activity")
        self.see("live", "#feed tbody")

    def test_sends_an_event_after_a_confirmation(self):
        self.create("asked")
        self.browser.look_at(f"{self.url}#order//asked")
        self.see("pay", "#events")
        self.click("#events button", "pay")
        self.browser.type("p-1")  # The field has the focus.
        self.browser.press("Enter")
        self.see("CREATED → PAID", "#preview")
        self.assertEqual(self.gate.ask("GET", "/orders/asked").json["version"], 1)
        self.browser.press("Enter")
        self.see("In PAID", "#detail")
        order = self.gate.ask("GET", "/orders/asked").json
        self.assertEqual((order["state"], order["attributes"]["payment_id"]), ("PAID", "p-1"))

    def test_a_preview_names_the_state_that_the_conditions_select(self):
        put = self.gate.ask("PUT", "/machines", """
machine: parcel
version: 1
initial: GOES
attributes: {tries: {type: integer}, who: {type: string}, note: {type: string}}
states: {GOES: {}, BACK: {final: true}, DONE: {final: true}}
events:
  end:
    - {from: GOES, to: BACK, when: tries > 2, accepts: [note]}
    - {from: GOES, to: DONE, requires: [who]}
""")
        self.assertEqual(put.status, 200, put)
        self.gate.ask("POST", "/orders", {"id": "entries", "machine": "parcel"})
        self.browser.look_at(f"{self.url}#parcel//entries")
        self.see("end", "#events")
        self.click("#events button", "end")
        self.assertEqual(self.browser.run("[...document.querySelectorAll('#ask input')].map((one) => "
                                          "[one.name, one.required])"),
                         [["note", False], ["who", False], ["reason for the event", False]])
        self.fill(who="a neighbour")
        self.click("#ask button", "Preview")
        self.see("GOES → DONE", "#preview")

    def test_opens_with_the_latest_order(self):
        for machine, attributes in (("bench", {}), ("order", gate.SHOP)):
            body = {"id": f"last-{machine}", "machine": machine, "attributes": attributes}
            self.assertEqual(self.gate.ask("POST", "/orders", body).status, 201)
            self.browser.look_at(self.url)
            self.go("Orders")
            self.see(machine, "#machines [aria-pressed=true]")
            self.see(f"last-{machine}", "#rows tr")

    def test_shows_a_new_order(self):
        self.gate.put_machines("food-delivery")
        meal = {"customer_id": "c-7", "restaurant_id": "r-1", "items": [], "total_cents": 1999}
        operations = [{"op": "create", "id": f"meal-{n}", "machine": "food-delivery",
                       "attributes": {**meal, "payment_id": f"p-{n}"}}
                      for n in range(51)]  # More than the first page of the list.
        answer = self.gate.ask("POST", "/batch", {"atomic": False, "operations": operations})
        self.assertEqual(answer.status, 200, answer)
        self.browser.look_at(f"{self.url}#food-delivery?sort=oldest")
        self.see("meal-0", "#rows")
        self.click("#new", "New order")
        self.see("Create order", "#ask")
        self.fill(customer_id="c-7", restaurant_id="r-1", payment_id="p", items="[]", total_cents="19.00")
        self.browser.run("document.querySelector('#ask [name=\"order id\"]').value = 'made-here'")
        self.click("#ask button", "Create order")
        self.see("`total_cents` must be a whole number.", "#ask")
        self.browser.told.clear()  # The rejected request is not an error of the page.
        self.fill(total_cents="1999")
        self.click("#ask button", "Create order")
        self.see("made-here", "#order-title")
        self.see("create", "#line")
        self.go("Orders")
        self.see("made-here", "#apart")
        self.browser.run("document.querySelector('#rows a').click()")
        self.go("Orders")
        eventually(lambda: self.browser.run("document.querySelector('#apart').innerText") == "")
        self.assertEqual(self.browser.run(
            "document.querySelectorAll('#orders [aria-current=true]').length"), 1)

    def put_plain(self, name):
        """Stores a machine without timeouts."""
        source = (f"machine: {name}\nversion: 1\ninitial: A\nstates: {{A: {{}}, B: {{final: true}}}}\n"
                  "events: {go: {from: A, to: B}}")
        self.assertEqual(self.gate.ask("PUT", "/machines", source).status, 200)

    def test_marks_imported_orders(self):
        self.put_plain("plain")
        day = 86400 * 1000000
        entered = time.time_ns() // 1000 - 11 * day
        for order, request_id in (("old", "import-" + "0a" * 16), ("other", "import-1")):
            body = {"id": order, "machine": "plain", "since": entered, "request_id": request_id}
            self.assertEqual(self.gate.ask("POST", "/orders", body).status, 201)
        self.browser.look_at(f"{self.url}#plain//old")
        self.see("for 11 d", "#detail")
        self.see("imported ", "#line")
        self.browser.look_at(f"{self.url}#plain//other")
        self.see("for 11 d", "#detail")
        self.assertNotIn("imported", self.browser.run("document.querySelector('#line').innerText"))

    def test_reports_an_unknown_machine(self):
        self.create("lonely")
        self.browser.look_at(f"{self.url}#no-such-machine")
        self.see("Unknown machine “no-such-machine”.", "#orders")
        self.assertTrue(self.browser.run("document.querySelector('#new').hidden"))
        self.put_plain("late")
        self.browser.run("location.hash = 'late?diagram=true'")
        self.see("This machine has no orders yet.", "#orders")
        self.see("Boxes are states", "#about")
        self.assertFalse(self.browser.run("document.querySelector('#new').hidden"))

    def test_by_keyboard(self):
        self.create("keys")
        self.browser.look_at(f"{self.url}#order?diagram=true")
        self.see("CREATED", "#picture")
        self.browser.run("document.querySelector('#picture [data-state=CREATED]').focus()")
        self.browser.press("Enter")
        self.see("Orders in CREATED", "#orders-title")
        self.browser.run("document.querySelector('#find input').focus()")
        self.browser.type("keys")
        self.browser.press("Enter")
        self.see("keys", "#order-title")
        self.see("create", "#line")
        unnamed = self.browser.run("[...document.querySelectorAll('button, input, a')]"
                                   ".filter((one) => !one.textContent && !one.ariaLabel)"
                                   ".filter((one) => !one.labels?.length).length")
        self.assertEqual(unnamed, 0)

    def test_fits_a_phone(self):
        self.create("small " + "x" * 100, customer_id="y" * 200)
        for width in (390, 1280):
            for dark in (False, True):
                self.browser.look_at(f"{self.url}#order//small%20{'x' * 100}", width, 900, dark)
                self.see("History", "#detail")
                wide = self.browser.run("document.documentElement.scrollWidth")
                self.assertLessEqual(wide, width)
                name = f"page-{width}-{'dark' if dark else 'light'}.png"
                self.browser.picture(self.cluster.directory / name)
                self.go("Overview")
                self.see("Node 1", "#members")

    def test_reconnects_to_the_gateway(self):
        self.browser.look_at(f"{self.url}#order?diagram=true")
        self.see("CREATED", "#picture")
        self.go("Overview")
        self.see("Node 1", "#members")
        self.go("Activity")
        # The browser can resume its stream only after an event that it has received, so it needs one
        # event before the gateway stops.
        self.create("before-stop")
        self.see("before-stop", "#feed tbody")
        grey = "document.querySelector('#members').classList.contains('unknown')"
        eventually(lambda: not self.browser.run(grey), what="green nodes")
        self.assertEqual(self.gate.stop(), 0)
        self.see("Connection to the gateway lost")
        self.assertTrue(self.browser.run(grey), "the nodes are still green")
        self.browser.told.clear()  # The failed requests are not errors of the page.
        self.gate.start()
        self.create("back-again")
        self.see("back-again", "#feed tbody")
        eventually(lambda: self.browser.run("document.querySelector('#away').hidden"))
        eventually(lambda: not self.browser.run(grey), what="green nodes")
        self.browser.told.clear()

    def test_misses_no_event_after_an_error_response(self):
        self.browser.look_at(f"{self.url}#order?show=feed")
        self.create("before-error")
        self.see("before-error", "#feed tbody")
        self.assertEqual(self.gate.stop(), 0)
        with http.server.ThreadingHTTPServer(("127.0.0.1", self.gate.port), BadGateway) as proxy:
            proxy.paths, proxy.timeout = [], 0.1
            eventually(lambda: proxy.handle_request() or any(path.startswith("/feed") for path in proxy.paths),
                       what="a request for the feed")
        with self.cluster.client() as client:
            client.call("order.create", id="during-error", machine="order", attributes=gate.SHOP)
        self.cluster.caught_up()
        self.gate.start()
        self.see("during-error", "#feed tbody")
        self.assertEqual(self.text("#feed tbody").count("before-error"), 1)
        self.browser.told.clear()  # The failed requests are not errors of the page.

    def test_notices_a_silent_stream(self):
        def is_warned(advance_ms=0):
            return self.browser.run(f"advance({advance_ms}).then(() => !$('#silent').hidden)")
        proxy = silence.Proxy(self.gate)
        self.addCleanup(proxy.end)
        silence.control_timers(self.browser)
        # The page uses server-sent events if its first WebSocket gets no answer.
        for kind, silenced in ("WebSocket", None), ("EventSource", "GET /feed(?!.*notices)"):
            proxy.silenced = silenced
            self.browser.look_at(f"{proxy.url}/#order?diagram=true")
            self.see("CREATED", "#picture")
            eventually(lambda: self.browser.run(f"advance({5000 if silenced else 0}).then(() => "
                                                f"source instanceof {kind} && source.readyState === 1)"))
            self.go("Activity")
            self.create(f"before-{kind}")
            self.see(f"before-{kind}", "#feed tbody")
            self.assertFalse(is_warned())
            proxy.silenced = "GET /feed"
            self.create(f"during-{kind}")
            eventually(lambda: is_warned(5000), what="the warning")
            proxy.silenced = silenced
            eventually(lambda: not is_warned(2000), what="the end of the warning")
            self.see(f"during-{kind}", "#feed tbody")
            self.assertEqual(self.text("#feed tbody").count(f"before-{kind}"), 1)
        self.browser.look_at("about:blank")
        self.browser.told.clear()  # The abandoned connections are not errors of the page.
