"""
Goal: the web UI shows green only for what it has verified, and explains a failure in plain words.
Method: Chromium against three nodes with access control, a gateway that delivers webhooks, and their
receiver.
"""

from harness import eventually, gate
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.outbound.webhooks_test import Receiver
from system.gate.ui import layout_test

PARCEL = """
machine: NAME
version: 1
initial: NEW
attributes: {weight: {type: integer}, sizes: {type: list}}
states: {NEW: {}, SENT: {final: true}}
events: {send: {from: NEW, to: SENT}}
"""


class Health(layout_test.LayoutTest):
    @classmethod
    def setUpClass(cls):
        cls.company = Company("health", nodes=3)
        cls.cluster, cls.receiver = cls.company.cluster, Receiver()
        cls.addClassCleanup(cls.receiver.shutdown)
        key = cls.cluster.directory / "webhook.key"
        key.write_text("a key for the tests of webhooks\n")
        cls.gate = gate.Gate(cls.cluster, "--webhook-key", key, "--webhook-allow", cls.receiver.origin,
                             environment={"QUORDER_TOKEN": cls.company.administrator})
        cls.browser, cls.url = Browser(), f"http://{cls.gate.listen}/"
        for name in "parcel", "letter":
            cls.company.ctl("machine", "put", "-", input=PARCEL.replace("NAME", name))

    def create(self, machine, *orders):
        self.ask("POST", "/batch", {"atomic": True, "operations": [
            {"op": "create", "id": order, "machine": machine} for order in orders]})

    def picture(self, name):
        self.browser.picture(self.cluster.directory / f"{name}.png", whole=False)

    def add_webhook(self, name, answer, **options):
        """Adds a webhook whose receiver fails once, and waits until the cluster knows that."""
        self.receiver.answers.put(answer)
        self.ask("PUT", f"/consumers/{name}", {"url": self.receiver.origin, "machines": [name], **options})
        self.ask("PUT", "/machines", PARCEL.replace("NAME", name))
        self.create(name, name)
        eventually(lambda: any(map(self.ask("GET", f"/consumers/{name}").get,
                                   ("parked", "dead", "paused_until"))), what=f"the failure of {name}")

    def test_a_consumer_that_does_not_deliver_needs_attention(self):
        self.add_webhook("retrying", (500, {}), retry_ms=[3_600_000])
        self.add_webhook("dead", (500, {}), retry_ms=[])
        self.add_webhook("paused", (429, {"Retry-After": "3600"}))
        other_origin = self.receiver.origin.replace("http:", "https:")  # The gateway does not allow it.
        self.company.ctl("consumer", "put", "unserved", "--url", other_origin)
        self.ask("PUT", "/consumers/nightly", {})
        statuses = {"retrying": "failing", "dead": "1 dead letter", "unserved": "no gateway"}
        self.open("", "Consumers", width=390)
        for name, status in statuses.items():
            self.see(f"{name} {status}", "#problems")
        self.assertRegex(self.text("#problems"), r"paused\s+(failing, )?paused")
        self.assertNotIn("nightly", self.text("#problems"))
        self.picture("attention")
        self.go("Consumers")
        self.see("dead 1 dead letter", "#consumers")
        self.assertNotIn("up to date", self.text("#consumers"))
        for name in *statuses, "paused", "nightly":
            self.ask("DELETE", f"/consumers/{name}")

    def test_a_restricted_user_sees_earlier_events_and_the_end_of_the_login(self):
        self.create("letter", "l-1", "l-2")
        self.ask("POST", "/orders/l-1/events/send")
        self.create("parcel", *(f"p-{n}" for n in range(30)))
        token = self.company.ctl("access", "put", "desk", "--may", "read", "--machine", "letter").stdout
        self.browser.call("Network.clearBrowserCookies")
        self.browser.look_at(f"{self.url}#letter?show=feed")
        self.see("You need an access token", "#ask")
        self.browser.type(f" {token.strip()} ")
        self.browser.press("Enter")
        self.see("l-2", "#feed")
        self.create("letter", "l-3")
        self.go("Refusals", "Events")
        eventually(lambda: self.texts("#feed tbody a") == ["l-3", "l-1", "l-2", "l-1"])
        self.company.ctl("access", "remove", "desk")
        self.see("Your session has ended. Log in again.", "#ask")

    def test_a_value_that_cannot_be_stored_is_explained(self):
        self.create("parcel", "heavy")
        self.open("#parcel//heavy", "History")
        self.tap("#correct")
        self.browser.type("weighed again")
        for values, message in (({"weight": "9" * 20}, "`weight` is too large."),
                                ({"weight": "", "sizes": "[1e999]"}, "A value cannot be stored.")):
            self.fill(**values)
            self.tap("#ask .main")
            self.see(message, "#ask")

    def test_without_a_quorum_nothing_is_green(self):
        self.ask("PUT", "/consumers/idle", {})
        self.open("", "All nodes are up")
        self.see("No problems found", "#calm")
        self.go("Consumers")
        self.see("idle no worker", "#consumers")
        self.go("Overview")
        leader = self.cluster.leader()
        self.cluster.kill_at_once(self.cluster.others(leader))
        self.see("No leader", "#health")
        self.assertIn("Problems cannot be checked", self.text("#calm"))
        self.cluster.kill(leader)
        self.see("Unreachable", "#health")
        self.see("Node 1 unknown", "#members")
        self.see("Problems cannot be checked", "#calm")
        self.picture("unreachable")
        self.see("The cluster does not respond.", "#away")
        self.go("Consumers")
        self.see("idle unknown", "#consumers")
        self.cluster.start()
        self.see("idle no worker", "#consumers")
        self.go("Overview")
        self.see("All nodes are up", "#health")
        self.ask("DELETE", "/consumers/idle")
