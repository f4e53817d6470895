"""The common part of the tests that find orders in the web UI: one node, and a browser in New Zealand."""

import csv
import io

from harness import eventually
from system.gate.ui import page

ZONE = "Pacific/Auckland"  # Its days differ much from those of UTC.


class FindingTest(page.PageTest):
    nodes = 1
    machines = ()
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser.call("Emulation.setTimezoneOverride", timezoneId=ZONE)

    def tearDown(self):
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    @classmethod
    def must(cls, method, path, body=None):
        answer = cls.gate.ask(method, path, body)
        assert answer.status < 300, answer
        return answer.json

    @classmethod
    def create(cls, machine, orders):
        """`orders` maps ids to attributes."""
        cls.must("POST", "/batch", {"atomic": True, "operations": [
            {"op": "create", "id": order, "machine": machine, "attributes": attributes}
            for order, attributes in orders.items()]})

    @classmethod
    def fail_events(cls, consumer, count):
        """Fails events until a consumer has `count` dead letters, and returns the first ones."""
        while cls.must("GET", f"/consumers/{consumer}")["dead"] < count:
            taken = cls.must("POST", f"/consumers/{consumer}/take", {"wait_ms": 10_000})
            failed = [{"seq": one["seq"], "error": "no paper"} for one in taken["events"]]
            cls.must("POST", f"/consumers/{consumer}/done", {"lease": taken["lease"], "failed": failed})
        return cls.must("GET", f"/consumers/{consumer}/parked")["parked"]

    def picture(self, name):
        """Also checks that nothing is wider than the screen."""
        self.browser.picture(self.cluster.directory / f"{name}.png", whole=False)
        self.assertTrue(self.browser.run("[...document.querySelectorAll('html, #ask')]"
                                         ".every((one) => one.scrollWidth <= one.clientWidth)"))

    def open(self, view, text, within="body", **screen):
        self.browser.look_at(f"{self.url}#{view}", **screen)
        self.see(text, within)

    def lists(self, *orders):
        eventually(lambda: self.texts("#rows .id") == list(orders) and "loaded" in self.text("#loaded"),
                   what=f"{orders} in the list")

    def export(self):
        self.browser.run("window.saved = null; "
                         "saveFile = (name, type, text) => { window.saved = text; window.savedAs = name; }")
        self.tap("#export")
        return list(csv.DictReader(io.StringIO(eventually(lambda: self.browser.run("saved"))[1:])))
