"""
Goal: staff can reach every item of a large order, every event of a long history, and every failed event.
Method: Chromium against one node. A second client changes the order while the user reads it.
"""

from harness import eventually
from system.gate.ui import finding

SALE = """
machine: sale
version: 1
initial: NEW
attributes:
  goods: {type: counts}
  part:  {type: counts}
states: {NEW: {}, SENT: {final: true}}
events:
  note:   {from: NEW}
  refund: {from: NEW, requires: [part]}
  send:   {from: NEW, to: SENT}
"""


class LongLists(finding.FindingTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.must("PUT", "/machines", SALE)

    def visible(self, selector):
        return self.browser.run(f"[...document.querySelectorAll('{selector}')]"
                                ".filter((one) => one.checkVisibility()).map((one) => one.textContent)")

    def add_note(self, order, reason):
        self.must("POST", f"/orders/{order}/events/note", {"reason": reason})
        self.see(reason, "#line")

    def test_filters_1500_items_and_keeps_the_place(self):
        self.create("sale", {"big": {"goods": {f"sku-{n:04}": 2 for n in range(1500)}}})
        self.open("sale//big", "1,500 items", "#facts", width=390)
        self.enter("#facts input", "SKU-14")
        self.see("100 of 1,500 items", "#facts")
        self.browser.run("$('dd.items').scrollTop = 700")
        self.add_note("big", "from a colleague")
        self.assertEqual(self.browser.run("[$('dd.items').scrollTop, document.activeElement.value]"),
                         [700, "SKU-14"])
        self.assertEqual(len(self.visible("#facts tbody tr")), 100)
        self.picture("items")

        self.tap("#events button", "refund")
        self.enter("#ask .search", "1499")
        self.tap("#ask .item button", "One more sku-1499")
        self.enter("#ask .search", "0007")
        self.browser.press("Enter")
        self.assertEqual([text[:8] for text in self.visible("#ask .item")], ["sku-0007", "sku-1499"])
        self.picture("refund")
        self.tap("#ask .main", "Preview")
        self.see("part 1 sku-1499", "#preview")
        self.tap("#ask button", "Close")
        self.tap("#correct")
        self.picture("correction")
        self.enter("#ask .search", "0042")
        self.assertEqual(self.visible("#ask .entries label"), ["sku-0042"])

    def test_pages_a_history_and_failed_events_to_their_end(self):
        self.must("PUT", "/consumers/mail", {"retry_ms": [], "skip_dead": True, "max_failures": 1000})
        self.create("sale", {"old": {}})
        note = {"op": "transition", "id": "old", "event": "note"}
        self.must("POST", "/batch", {"atomic": True, "operations": [note] * 119})
        self.fail_events("mail", 120)
        self.open("sale//old", "Show older", "#facts")
        self.click("#facts .more")
        eventually(lambda: len(self.texts("#line li")) == 120)
        self.add_note("old", "one more")
        self.assertEqual((len(self.texts("#line li")), self.texts("#facts .more")), (121, []))
        for view, part in ("sale//old", "#failures"), ("sale?show=consumers&open=mail", "#consumers"):
            self.open(view, "Show more failed events of mail", part, width=390)
            for rows in 100, 120:
                self.click(f"{part} .more")
                eventually(lambda part=part, rows=rows: len(self.texts(f"{part} li")) == rows)
            self.assertEqual(self.texts(f"{part} .more"), [])
