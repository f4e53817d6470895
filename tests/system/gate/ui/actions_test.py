"""
Goal: an action on the web UI applies to what the user saw, and reports what happened.
Method: Chromium against one node. A second client changes the data while a dialog is open. To lose a
response, the test wraps `fetch`.
"""

import harness
from system.gate.ui import finding

SALE = """
machine: sale
version: 1
initial: NEW
attributes:
  email: {type: string, indexed: true, personal: true}
  total: {type: integer, indexed: true, money: EUR}
  note:  {type: string}
  label: {type: string}
  goods: {type: counts}
  extra: {type: counts}
  address: {type: map}
  currency: {type: string}
  fee: {type: integer, money: currency}
resources: {stock: goods}
states: {NEW: {holds: [stock]}, PAID: {holds: [stock]}, SENT: {final: true}}
events:
  pay:  {from: NEW, to: PAID, accepts: [total, note]}
  send: {from: [NEW, PAID], to: SENT, spends: [stock]}
"""
LOSE_NEXT_RESPONSE = """{
  const real = fetch;
  window.fetch = async (path, options) => {
    if (!options?.body || options.body.includes('dry_run')) return real(path, options);
    window.fetch = real;
    await real(path, options);
    throw new TypeError('lost');
  };
}"""


class Actions(finding.FindingTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.must("PUT", "/machines", SALE)
        cls.ctl("machine", "put", harness.definition("stock"))

    def ship(self, orders):
        self.create("sale", orders)
        self.must("POST", "/batch", {"atomic": True, "operations": [
            {"op": "transition", "id": order, "event": "send"} for order in orders]})

    def capacity(self, name):
        return self.must("GET", f"/resources/stock/{name}")["capacity"]

    def attributes(self, order):
        return self.must("GET", f"/orders/{order}")["attributes"]

    def amend(self, order, **attributes):
        self.must("POST", f"/orders/{order}/amend", {"reason": "a colleague", "attributes": attributes})

    def confirm_erasure(self, orders):
        self.see(f"number of orders ({orders})", "#ask")
        self.enter("#ask [name=reason]", "request 17")
        self.enter("#ask [name=orders]", str(orders))
        self.tap("#ask .main")

    def test_a_count_does_not_undo_a_shipment(self):
        self.must("PUT", "/resources/stock/mug", {"capacity": 10})
        self.open("sale?show=resources&open=mug", "Book a count", width=390)
        self.tap("#resources .inner button", "Book")
        self.see("The capacity is 10", "#ask")
        self.ship({"mugs": {"goods": {"mug": 3}}})
        self.fill(pieces="10", reason="stocktake")
        self.tap("#ask .main")
        self.see("Nothing was booked: the capacity has changed to 7", "#ask")
        self.picture("count")
        self.assertEqual(self.capacity("mug"), 7)
        self.fill(pieces="6")
        self.tap("#ask .main")
        self.see("Capacity 6,", "#ask")

        self.tap("#ask button", "Close")
        self.see("6 of 6 free", "#resources")
        self.tap("#resources .inner button", "Set capacity")
        self.ship({"more mugs": {"goods": {"mug": 1}}})
        self.fill(capacity="8")
        self.tap("#ask .main")
        self.see("Nothing was set: the capacity has changed to 5", "#ask")
        self.browser.run(LOSE_NEXT_RESPONSE)
        self.tap("#ask .main")
        self.see("The outcome is unknown", "#ask")
        self.tap("#ask .main")
        harness.eventually(lambda: not self.browser.run("$('#ask').open"))
        self.assertEqual(self.capacity("mug"), 8)

    def test_creating_an_item_is_a_separate_step(self):
        self.must("PUT", "/resources/stock/teapot-blue", {"capacity": 4})
        self.open("sale?show=resources&name=teapot", "teapot-blue", width=390)
        self.assertEqual(self.texts("#resources .expander"), ["teapot-blue"])
        self.picture("partial")
        self.tap("#new-item", "New item “teapot”")
        self.see("Create the item “teapot”? No item has this name.", "#ask")
        self.picture("new-item")
        self.tap("#ask button", "Book")
        self.see("The capacity is 0", "#ask")
        self.fill(pieces="2", reason="a new article")
        self.tap("#ask .main")
        self.see("2 of 2 free", "#resources")
        self.assertTrue(self.browser.run("$('#new-item').hidden"))

    def test_skip_and_retry_say_that_a_colleague_was_faster(self):
        self.must("PUT", "/consumers/mail", {"retry_ms": []})
        self.create("sale", {"letter-1": {}, "letter-2": {}})
        first, second = (one["seq"] for one in self.fail_events("mail", 2))
        self.open("sale?show=consumers&open=mail", "letter-2", "#consumers")
        self.browser.run("void (window.retry = $('#consumers li:last-child button'))")  # Outlasts a poll.
        self.tap("#consumers li button", "Skip")
        self.must("POST", "/consumers/mail/retry", {"seqs": [first]})
        lease = self.must("POST", "/consumers/mail/take", {"wait_ms": 10_000})["lease"]
        self.must("POST", "/consumers/mail/done", {"lease": lease})
        self.tap("#ask .main")
        self.see(f"Nothing was done. Event {first} is no longer a failed event of “mail”", "#missed")
        self.picture("skip")
        self.must("POST", "/consumers/mail/skip", {"seqs": [second]})
        self.browser.run("retry.click()")
        self.see(f"Nothing was done. Event {second} is no longer", "#missed")

        self.create("sale", {"letter-3": {}})
        self.fail_events("mail", 1)
        self.open("sale?show=consumers&open=mail", "dead letter", "#consumers li")
        self.tap("#consumers li button", "Skip")
        self.browser.run(LOSE_NEXT_RESPONSE)
        self.tap("#ask .main")
        self.see("The outcome is unknown", "#ask")
        self.tap("#ask .main")
        self.see("Your first attempt has skipped it", "#missed")

    def test_an_erasure_assumes_no_scope_and_reports_all_that_it_did(self):
        self.ship({f"eva-{n}": {"email": "eva@example.com", "total": 4990} for n in range(12)})
        self.open("sale//eva-0?match=total=4990", "Forget person", width=390)
        self.click("#forget")
        self.assertEqual(self.texts("#ask option"),
                         ["Select", "Only this order", "All with email eva@example.com"])
        self.assertEqual(self.texts("#ask :is(option:checked, button:disabled)"), ["Select", "Forget"])
        self.select("#ask select", "0")
        self.see("This does not erase 11 other orders with email eva@example.com.", "#ask")
        self.picture("forget")
        self.browser.run(LOSE_NEXT_RESPONSE)
        self.confirm_erasure(1)
        self.see("The outcome is unknown", "#ask")
        self.tap("#ask .main")
        self.see("Only order eva-0 was forgotten Erased in 1 ended order: email.", "#ask")
        self.see("11 other orders", "#ask")

        self.open("sale//eva-1", "Forget person")
        self.click("#forget")
        self.select("#ask select", "1")
        self.see("Will be erased now in 11 ended orders", "#ask")
        self.browser.run(LOSE_NEXT_RESPONSE)
        self.confirm_erasure(11)
        self.see("The outcome is unknown", "#ask")
        self.ship({"eva-later": {"email": "eva@example.com"}})
        self.tap("#ask .main")
        self.see("Not completely forgotten yet: the person of order eva-1 Erased in 11 ended orders", "#ask")
        self.see("This has not erased 1 newer order with the same value.", "#ask")
        self.assertEqual([n for n in (*range(12), "later") if "email" in self.attributes(f"eva-{n}")],
                         ["later"])

    def test_an_erasure_asks_again_if_other_orders_match(self):
        self.ship({f"ann-{n}": {"email": "ann@example.com"} for n in range(2)})
        self.open("sale//ann-0", "Forget person")
        self.click("#forget")
        self.select("#ask select", "1")
        self.see("number of orders (2)", "#ask")
        self.amend("ann-0", email="tom@example.com")
        self.ship({"ann-2": {"email": "ann@example.com"}})
        self.confirm_erasure(2)
        self.see("Nothing was erased, because the matching orders have changed", "#ask")
        self.see("ann-2 (ann@example.com)", "#ask")
        self.assertIn("email", self.attributes("ann-1"))
        self.assertEqual(self.texts("#ask button:disabled"), ["Forget"])
        self.confirm_erasure(2)
        self.see("Forgotten: 2 orders, but not order ann-0", "#ask")
        self.assertEqual(["email" in self.attributes(f"ann-{n}") for n in range(3)], [True, False, False])

        self.open("sale//ann-0", "tom@example.com", "#detail")
        self.click("#forget")
        self.select("#ask select", "0")
        self.confirm_erasure(1)
        self.see("Only order ann-0 was forgotten", "#ask")

    def test_an_order_shows_that_it_waits_for_its_erasure(self):
        self.create("sale", {"live": {"email": "bob@example.com"}})
        self.assertEqual(self.ctl("order", "get", "live").stderr, "")
        self.open("sale//live", "Forget person", width=390)
        self.assertNotIn("erasure", self.text("#place"))
        self.click("#forget")
        self.select("#ask select", "0")
        self.confirm_erasure(1)
        self.see("waits for its erasure", "#place")
        self.tap("#ask button", "Close")
        self.picture("waiting")
        self.assertIn("waits for its erasure", self.ctl("order", "get", "live").stderr)
        self.must("POST", "/orders/live/events/send")
        self.see("personal attributes erased", "#line")
        self.assertNotIn("erasure", self.text("#place") + self.ctl("order", "get", "live").stderr)

    def test_a_correction_shows_a_change_and_keeps_the_input(self):
        self.create("sale", {"wrong": {"total": 500, "note": "old"}})
        self.open("sale//wrong", "History", width=390)
        self.tap("#correct")
        self.browser.type("a typo")
        self.fill(note="mine", label="fragile")
        self.must("POST", "/orders/wrong/events/pay", {"attributes": {"total": 600, "note": "<b>theirs"}})
        self.tap("#ask .main")
        for text in ("state NEW → PAID", "total 5.00 EUR → 6.00 EUR", "note old → <b>theirs",
                     "Your input would replace the new value of note."):
            self.see(text, "#ask")
        self.picture("correct")
        self.assertEqual(self.browser.run("[...$('#ask').querySelectorAll('input, select')]"
                                          ".map((one) => one.value).filter(Boolean).sort()"),
                         ["6.00", "PAID", "a typo", "fragile", "mine"])
        self.tap("#ask .main")
        self.see("“a typo”", "#line")
        self.see("In PAID", "#place")
        self.assertEqual(self.attributes("wrong"), {"total": 600, "note": "mine", "label": "fragile"})

    def test_a_correction_keeps_the_entries_that_a_colleague_has_changed(self):
        extra = {f"sku-{n:02}": 2 for n in range(40)}
        address = {"street": "Old Road", "zip": "1010", "floor": "2", "bell": {"name": "Eva", "side": "left"}}
        self.create("sale", {"moved": {"address": address, "extra": extra}})
        self.open("sale//moved", "History", width=390)
        self.tap("#correct")
        self.browser.type("a typo")
        for name, text in ("address.zip", "1020"), ("address.bell.name", "Eve"), ("extra.sku-39", "5"):
            self.enter(f"#ask [name='{name}']", text)
        address = {"street": "<b>New Road", "zip": "1030", "bell": {"name": "Eva", "side": "right"}}
        extra |= {f"sku-{n:02}": 1 for n in range(20)} | {"sku-40": 7}
        self.amend("moved", address=address, extra=extra)
        self.tap("#ask .main")
        for text in ("address › street Old Road → <b>New Road", "address › floor 2 → (none)",
                     "extra › sku-00 2 → 1", "and 15 more.", "would replace the new value of address › zip."):
            self.see(text, "#ask")
        self.picture("entries")
        self.enter("#ask [name='address.zip']", "1010")  # The first value, which is now an edit.
        self.amend("moved", note="again")
        self.tap("#ask .main")
        self.see("note (none) → again", "#ask")
        self.tap("#ask .main")
        self.see("“a typo”", "#line")
        self.assertEqual(self.attributes("moved"), {
            "address": address | {"zip": "1010", "bell": {"name": "Eve", "side": "right"}},
            "extra": extra | {"sku-39": 5}, "note": "again"})

    def test_an_edit_after_a_lost_response_says_that_the_first_input_was_stored(self):
        self.create("sale", {"twice": {}})
        self.open("sale//twice", "History")
        self.tap("#correct")
        self.browser.type("a typo")
        self.browser.run(LOSE_NEXT_RESPONSE)
        for note, message in ("first", "The outcome is unknown"), ("second", "An earlier input was stored"):
            self.fill(note=note)
            self.tap("#ask .main")
            self.see(message, "#ask")
        self.assertEqual(self.attributes("twice"), {"note": "first"})

    def test_a_correction_warns_if_the_currency_of_an_amount_changes(self):
        self.create("sale", {"abroad": {"fee": 5000, "currency": "EUR"}})
        self.open("sale//abroad", "History")
        self.tap("#correct")
        self.browser.type("a typo")
        self.enter("#ask [name=fee]", "60")
        self.amend("abroad", currency="JPY")
        self.tap("#ask .main")
        self.see("Your input for fee now means JPY, not EUR.", "#ask")
