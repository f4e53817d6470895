"""
Goal: a visitor can play each demo to its end, also while the leader is killed or the cluster is down.
Method: Chromium clicks through the pages. With QO_PICTURES=DIRECTORY, the screenshots go there;
docs/pictures/demo.webp is shop-1280.webp.
"""

import base64
import http.client
import json
import os
import pathlib
import unittest

import pytest

from harness import eventually
from harness.browser import Browser, Loading
from system.demos.demo import Demo

pytestmark = pytest.mark.needs("chromium")


class Visit(unittest.TestCase):
    def visit(self, name, *changes):
        self.demo = Demo(name, *changes)
        self.addCleanup(lambda: self.assertEqual(self.demo.stop(), 0, self.demo.log.read_text()))
        self.demo.show()
        self.browser = Browser()
        self.addCleanup(self.browser.end)
        self.browser.look_at(self.demo.url)

    def tearDown(self):
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def find(self, selector, text, action="true"):
        """Waits for an element with this text. Evaluates `action` before the page can replace it."""
        def attempt():
            try:
                return self.browser.run(f"""{{
                    const one = [...document.querySelectorAll({json.dumps(selector)})]
                      .find((one) => one.textContent.includes({json.dumps(text)}) && !one.disabled);
                    one && (({action}) ?? true) }}""")
            except Loading:
                return False
        return eventually(attempt, what=f"'{text}' in {selector}")

    def click(self, within, *labels):
        for label in labels:
            self.find(f"{within} button", label, "one.click()")

    def see_error(self, within, label, error):
        """An error disappears after some seconds, so the page itself waits for it."""
        shown = "one.onclick().then(() => document.querySelector('#error').textContent || 'no error')"
        self.assertEqual(self.find(f"{within} button", label, shown), error)

    def see_marked(self, machine, state):
        self.click("#machines", machine)
        self.find("#diagram .here .name", state)
        self.find("#rules pre", f"machine: {machine}\n")

    def id_in(self, link):
        return self.find("#customer a", link, "one.href").rpartition("/")[2]

    def take_pictures(self):
        folder = os.environ.get("QO_PICTURES")
        for width in (390, 1280):
            self.browser.call("Emulation.setDeviceMetricsOverride", width=width, height=800,
                              deviceScaleFactor=1, mobile=False)
            self.find("#diagram svg", "", "(one.clientHeight > one.clientWidth) === innerWidth < 800")
            self.assertEqual(self.browser.run("document.documentElement.scrollWidth"), width)
            if not folder:
                continue
            picture = self.browser.call("Page.captureScreenshot", format="webp", quality=90,
                                        captureBeyondViewport=True)["data"]
            pathlib.Path(folder, f"{self.demo.name}-{width}.webp").write_bytes(base64.b64decode(picture))


class Shop(Visit):
    def test_from_the_cart_to_the_return(self):
        self.visit("shop")
        vase = ".product:has(.vase)"
        for left in (2, 1):
            self.find(vase, f"{left} left")
            self.click(vase, "Add")
        self.see_error(vase, "Add", "Not enough in stock: 0 left.")
        self.find("#cart", "€136.00Reserved until")
        self.click("main", "Check out")
        self.find("input", "", "one.value = '  ', true")
        self.find("#checkout button", "To payment", "one.onclick().then(() => true)")
        self.find("input:invalid", "", "one.value = '<b>Mill Lane'")
        self.click("#checkout", "To payment")
        self.find("select", "", "one.value = 'declined'")
        self.click("#checkout", "To review", "Place order", "Try again", "To review")
        self.find("#checkout", "Place order")
        self.see_marked("checkout", "REVIEW")
        self.browser.look_at(self.demo.url)
        self.find("#checkout", "€136.00, to <b>Mill Lane")
        self.demo.ctl("staff", "order", "create", "loss-1", "stock", "-a", "lost=vase=1")
        self.click("#checkout", "Back", "To review", "Place order")
        self.find("#checkout", "We no longer have all goods")
        self.click("#cart", "Remove one")
        self.click("#checkout", "Try again", "To review")
        self.find("#checkout", "€68.00, to")
        self.click("#checkout", "Place order")
        self.find("#cart:empty", "")
        self.find("#orders .history", "Delivered")
        for step in ("created", "confirmed", "packed", "shipped", "out for delivery", "delivered"):
            self.find("#inbox", f"Your order is {step}.")
        self.click("#orders", "Return")
        self.find("#orders", "refund of €68.00")
        self.click("main", "Add", "Check out")
        self.click("#checkout", "To payment", "To review")
        self.find("#checkout", "Place order")
        self.click("#cart", "Remove one")
        self.assertNotIn("Place order", self.find("#checkout", "Add an item", "one.textContent"))
        self.click("#products", "Add")
        self.find("#checkout", "Place order")
        self.see_marked("order", "RETURNED")
        self.take_pictures()
        self.check_that_staff_find_the_order()

    def check_that_staff_find_the_order(self):
        shown = self.find("#orders .id", "", "one.textContent")
        self.browser.look_at(self.find("aside a", "web UI", "one.href"))
        self.find("#find:not([hidden]) input", "", f"one.value = '{shown}', one.form.requestSubmit()")
        self.find("#results a", f"The order with the id {shown}", "one.click()")
        self.find("#place", "RETURNED")


@pytest.mark.long
class Meals(Visit):
    def test_three_owners_an_outage_and_a_killed_leader(self):
        self.visit("meals", ("trip.yaml", "after: 20s", "after: 1h"),
                   ("../stage/hosts.py", "RESTARTS_MAX = 10", "RESTARTS_MAX = 1"))  # No program may end.
        self.find("select", "", "one.value = 'declined'")
        self.see_error("#products", "Order", "Your card was declined.")
        self.find("select", "", "one.value = 'valid'")
        self.click("main", "Order", "Confirm: 15", "Accept")
        self.demo.ctl("staff", "order", "transition", self.id_in("Correct"), "correct_address",
                      "-a", "address=Mill Lane")
        self.find("#driver", "To Mill Lane")
        self.see_marked("trip", "ACCEPTED")
        self.outlast_an_outage()
        self.click("aside", "Kill the leader")
        eventually(lambda: "Killed the leader" in self.demo.log.read_text())
        self.click("main", "Ready", "Pick up", "Deliver")
        self.find("#customer", "Delivered")
        self.find("#inbox", "Enjoy your meal")

        self.order_six_meals()
        self.click("#restaurant", "Confirm: 30")
        self.click("#driver", "Accept")
        self.find("#restaurant article:first-child", "Cooking")
        self.click("#restaurant", "Confirm: 30")  # This trip waits, because the only driver is busy.
        self.find("#restaurant article:nth-child(2)", "Cooking")
        self.take_pictures()
        self.click("main", "Ready", "Pick up", "Cancel, for half")
        self.find("#inbox", "You get half of the price back.")
        self.find("#driver", "Offered")
        self.click("#driver", "Decline")
        self.find("#restaurant article:first-child", "Placed")

    def outlast_an_outage(self):
        """The page notices the silence after 25 seconds, by when each take of the backend has failed."""
        for node in "123":
            self.demo.local("kill", node)
        self.find("#stale", "may be out of date")
        for node in "123":
            self.demo.local("restart", node)
        self.find("#stale:empty", "")

    def order_six_meals(self):
        """The visitor orders the first one. A guest may order only five, so another one orders the rest."""
        self.click(".product:nth-child(2)", "Order")
        self.find("#restaurant", "Curry")
        self.browser.run("""import('/web/owner.js').then(({ logIn }) => Promise.all([1, 2, 3, 4, 5].map((n) =>
          logIn('customer', 'visitor-2').post('/meals',
            { restaurant: 'visitor-restaurant', dish: 'ramen', card: 'valid', address: `Road ${n}` }))))""")
        self.find("#restaurant article:nth-child(6)", "Ramen")


@pytest.mark.long
class Books(Visit):
    def test_an_operator_repeats_a_delivery_after_a_restart(self):
        self.visit("books")
        self.click("main", "Add", "e-books")
        self.find("#receipt", "needs no delivery")
        self.click("main", "Add", "Add")
        self.click(".product:nth-child(2)", "Add")
        self.click("main", "Buy in print", "Pick up")
        self.find("#customer", "1 × Middlemarch, 2 × Moby-Dick")
        for address in ("Mill Lane", "Mill Road"):
            self.demo.ctl("staff", "order", "transition", self.id_in("Correct"), "correct_address",
                          "-a", f"address={address}")
            self.find("#partner", f"To {address}")
        self.click("main", "Damaged")
        link = self.find("#customer a", "Try again", "one.href")
        self.find("#customer a", "Correct the address")
        self.see_marked("delivery", "PENDING_BY_OPERATOR")
        self.assertEqual(self.browser.run("document.querySelectorAll('#customer article').length"), 1)
        self.check_that_other_sites_cannot_kill()
        self.check_that_a_key_names_one_request()
        errors = self.browser.run("""import('/web/owner.js').then(({ logIn, post }) => Promise.all(
          [post, logIn('customer', 'visitor').post].map((send) =>
            send('/parcels/R-1/delivered').catch((error) => error.message))))""")
        self.assertEqual(errors, ["Log in first.", "This needs the role partner."])
        self.check_that_a_missing_role_loses_no_payment()

        self.browser.look_at("about:blank")
        self.assertEqual(self.demo.stop(), 0)
        self.demo.show()
        self.browser.look_at(link)
        self.click("#events", "try_again")
        self.find("#preview", "REPLACED")
        self.click("#ask", "Send")
        self.find("#order", ".next.")

        self.browser.look_at(self.demo.url)
        self.click("main", "Pick up")
        self.find("#partner", "Lost")
        self.find("#partner", "To Mill Road")
        self.take_pictures()
        self.click("main", "Deliver", "Confirm")
        self.find("#inbox", "The purchase is complete.")

    def check_that_a_missing_role_loses_no_payment(self):
        """The provider repeats its message after a 503. The next start of the demo restores the role."""
        self.demo.ctl("admin", "access", "put", "backend", "--may", "read,write", "--role", "partner")
        status = self.browser.run("""import('/web/owner.js').then(async ({ post, settings }) => {
          const jwt = await post(`${settings.outside}/login`, { role: 'payments', person: 'visitor' });
          const headers = { Authorization: `Bearer ${jwt}`, 'Content-Type': 'application/json' };
          const body = JSON.stringify(
            { purchase: 'p', customer: 'c', books: { t: 1 }, address: 'a', format: 'print', cents: 1 });
          return (await fetch('/payments', { method: 'POST', headers, body })).status; })""")
        self.assertEqual(status, 503)

    def ask_outside(self, method, path, body=None, **headers):
        connection = http.client.HTTPConnection("127.0.0.1", self.demo.port + 83)
        self.addCleanup(connection.close)
        connection.request(method, path, body, headers)
        return connection.getresponse()

    def check_that_a_key_names_one_request(self):
        def final_status(service, amount):
            status = self.ask_outside(
                "POST", f"/services/{service}", json.dumps({"about": "o", "amount": amount}),
                **{"Content-Type": "application/json", "Idempotency-Key": "o"}).status
            return status != 503 and status  # The provider has outages.

        calls = [("authorise", 5), ("authorise", 5), ("authorise", 6), ("refund", 5)]
        self.assertEqual([eventually(lambda call=call: final_status(*call)) for call in calls],
                         [200, 200, 422, 422])

    def check_that_other_sites_cannot_kill(self):
        request = self.ask_outside
        for origin in ("https://other.example", "null", "http://127.0.0.1"):
            self.assertEqual(request("POST", "/kill-leader", Origin=origin).status, 403)
        self.assertEqual(request("POST", "/kill-leader", Host="other.example").status, 400)
        self.assertEqual(request("GET", "/kill-leader").status, 405)
        self.assertFalse(json.load(request("GET", "/status?person=visitor"))["is_killing"])
