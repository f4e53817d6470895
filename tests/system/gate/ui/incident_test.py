"""
Goal: in an incident, the web UI shows where orders are stuck and why, and sends one event to many of them,
to each at most once. The overview does a bounded amount of work.
Method: Chromium with real mouse clicks, against real nodes. To pause a send or to lose its responses, the
test wraps `fetch`. The screenshots stay in the test's directory below run/.
"""

import collections
import time

import pytest

from harness import eventually, gate
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.ui import page

BANK, FRAUD, MARKUP = "bank: 503", "suspected fraud, do not retry", "<img src=x> & <b>bold</b>"
JOB = """
machine: NAME
version: 1
initial: DUE
attributes: {failures: {type: integer}, cents: {type: integer}, credited: {type: integer}}
states:
  DUE: {}
  RUNNING: {timeout: {after: 1h, event: give_back}}
  DEAD: {}
  DONE: {final: true}
events:
  run: {from: DUE, to: RUNNING}
  finish: {from: RUNNING, to: DONE}
  alive: {from: RUNNING, restart: true}
  poll_again: {from: RUNNING, to: DUE}
  give_back:
    - {from: RUNNING, to: DEAD, when: failures >= 1}
    - {from: RUNNING, to: DUE, set: {failures: failures + 1}}
  redrive: {from: DEAD, to: DUE, set: {failures: nil}}
  drop: {from: DEAD, to: DONE, roles: [boss]}
  credit: {from: DUE, requires: [cents], when: credited < 100, set: {credited: credited + cents}}
"""
DEATH = ("run", "give_back") * 2
INTERCEPT = """{
  const real = fetch;
  const released = new Promise((resolve) => { window.release = resolve; });
  Object.assign(window, { sends: 0, holdAfter: Infinity, loses: () => false });
  window.fetch = async (path, options) => {
    if (!options?.headers?.['Idempotency-Key']) return real(path, options);
    const place = ++window.sends;
    if (place > window.holdAfter) await released;
    const response = await real(path, options);
    if (window.loses(place)) throw new TypeError('lost');
    return response;
  };
}"""
COUNT_SURVEY = """survey().then(async () => {
  const real = fetch;
  const work = { requests: 0, orders: 0 };
  window.fetch = async (path, options) => {
    const response = await real(path, options);
    if (/^.orders.(machine=)?NAME/.test(path)) {
      work.requests += 1;
      work.orders += (await response.clone().json()).orders?.length ?? 0;
    }
    return response;
  };
  PREPARE;
  await survey();
  window.fetch = real;
  return work;
})"""


def transition(order, event, **more):
    return {"op": "transition", "id": order, "event": event, **more}


class IncidentTest(page.PageTest):
    token = None

    def tearDown(self):
        """The browser also complains about responses with an error status, which these tests provoke."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def ask(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        answer = self.gate.ask(method, path, body, **headers)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def picture(self, name):
        self.browser.picture(self.cluster.directory / f"{name}.png", whole=False)
        self.assertTrue(self.browser.run("document.images.length === 0 && [...document.querySelectorAll("
                                         "'html, #ask')].every((one) => one.scrollWidth <= one.clientWidth)"))

    def send_until(self, count):
        """Starts the send, and returns when `count` orders are done and the next requests are held."""
        self.browser.run(f"{INTERCEPT} holdAfter = {count}")
        self.tap("#ask .main", "Send to")
        eventually(lambda: self.browser.run("sends === holdAfter + WINDOW"))


class BankOutage(IncidentTest):
    flags = ()
    machines = ("meals/provider", "meals/charge")

    def strand(self, reasons):
        """Lets the fifth call of each charge fail."""
        attributes = {"provider": "bank", "cents": 900, "task": "CAPTURE", "tries": 4}
        operations = [{"op": "create", "id": "bank", "machine": "provider"}]
        for order, reason in reasons.items():
            operations += [
                {"op": "create", "id": order, "machine": "charge", "state": "DUE", "attributes": attributes},
                transition(order, "call"), transition(order, "failed", reason=reason),
                transition("bank", "good")]
        with self.cluster.client() as client:
            results = client.call("order.batch", atomic=False, operations=operations)["results"]
        self.assertEqual([one for one in results if "error" in one], [])

    def test_retries_200_of_251_charges_once_despite_a_killed_leader(self):
        reasons = {f"c-{n}": MARKUP if n == 250 else BANK if n % 5 else FRAUD for n in range(251)}
        self.strand(reasons)
        self.browser.look_at(self.url)
        self.see("failing", "#overview .trouble:last-child")
        self.picture("first-screen")
        self.tap("#overview .trouble", "REVIEW 251 orders oldest")
        self.see("Version 3", "#definition")
        self.tap("#load-all", "Load all 251")
        eventually(lambda: self.texts("#reasons button") == [f"“{BANK}”200", f"“{FRAUD}”50", f"“{MARKUP}”1"])
        self.tap("#reasons input", BANK)
        self.see("200 selected (at most 1,000)", "#selection")
        self.picture("selection")
        self.tap("#selection button", "retry")
        self.browser.type("the bank is back")
        self.see("200 × REVIEW → DUE", "#preview")
        self.picture("preview")
        self.assertEqual(self.ask("GET", "/machines/charge/counts")["states"]["REVIEW"], 251)

        self.send_until(80)
        leader = self.cluster.leader()
        followers = self.cluster.others(leader)
        self.cluster.suspend(followers)  # The leader cannot respond to the next requests before it dies.
        self.browser.run("loses = (place) => place % 50 === 0; release()")
        self.picture("sending")
        self.cluster.kill(leader)
        self.cluster.resume(followers)
        self.see("Sent to 200 of 200 orders", "#preview")
        self.tap("#ask button", "Close")
        self.go("Overview")
        self.see("REVIEW 51", "#overview")
        self.assertLessEqual(self.clicks, 6)
        feed = self.cluster.feed(self.cluster.leader(followers))
        retries = [one for one in feed if one["event"] == "retry"]
        self.assertCountEqual([(one["id"], one["reason"]) for one in retries],
                              [(one, "the bank is back") for one in reasons if reasons[one] == BANK])
        self.assertEqual(len({one["request_id"] for one in retries}), 200)


@pytest.mark.slow
@pytest.mark.long
class Jobs(IncidentTest):
    @classmethod
    def setUpClass(cls):
        cls.company = Company("jobs")
        cls.cluster, cls.token = cls.company.cluster, cls.company.administrator
        cls.gate = gate.Gate(cls.cluster)
        cls.browser, cls.url = Browser(), f"http://{cls.gate.listen}/"

    def define(self, machine, may="read,write"):
        """Stores a machine, and logs in as a principal that is limited to it."""
        self.machine = machine
        self.ask("PUT", "/machines", JOB.replace("NAME", machine))
        token = self.company.ctl("access", "put", machine, "--may", may, "--machine", machine).stdout.strip()
        self.browser.call("Network.setCookie", name="quorder_token", value=token, url=self.url)

    def create(self, numbers, *events, reason=BANK, **creation):
        operations = []
        for order in (f"{self.machine}-{n}" for n in numbers):
            operations.append({"op": "create", "id": order, "machine": self.machine, **creation})
            operations += [transition(order, event, **({"reason": reason} if event == "give_back" else {}))
                           for event in events]
        for first in range(0, len(operations), 500):
            self.ask("POST", "/batch", {"atomic": True, "operations": operations[first:first + 500]})

    def open(self, view="", **screen):
        self.browser.look_at(f"{self.url}#{self.machine}{view}", **screen)
        eventually(lambda: self.text("#loaded p").endswith("loaded"))
        self.see("Version", "#definition")

    def start_send(self, event):
        self.tap("#orders thead input")
        self.tap("#selection button", event)
        self.enter("#ask [name^=reason]", "incident 7")

    def listed(self, *numbers):
        eventually(lambda: self.texts("#rows a") == [f"{self.machine}-{n}" for n in numbers])

    def test_each_figure_leads_to_its_orders(self):
        self.define("mail", may="read")
        self.create([0], since=int((time.time() - 3.5 * 3600) * 1e6))
        self.create([1], "run", "give_back")
        self.create([2], "run", "give_back", "run")
        self.create([3], "run", "give_back", "run", "poll_again")
        self.create([4], *DEATH, reason=MARKUP)
        self.create([5], *DEATH, "redrive")
        self.create([6], "run", "give_back", "run", "finish")
        self.ask("PUT", "/machines", JOB.replace("NAME", "mail").replace("version: 1", "version: 2"))
        self.company.ctl("machine", "migrate", "mail")
        self.open(width=390, height=800)
        self.go("Overview")
        self.see("2 failing", "#overview")
        self.picture("phone-first-screen")
        self.tap("#overview a", "2 failing")
        self.listed(1, 2)
        self.assertEqual(self.texts("#rows .why"), [f"give_back · “{BANK}”", f"run · “{BANK}”"])
        self.go("Overview")
        self.tap("#overview a", "1 dead letter")
        self.listed(4)
        self.see(f"give_back · “{MARKUP}”", "#rows")
        self.go("Overview")
        self.picture("phone-overview")
        self.assertNotIn("bench", self.text("#overview"))
        self.tap("#overview a", "DUE 4 oldest 3 h")
        self.listed(0, 1, 3, 5)
        self.tap("#reasons button", BANK)
        self.listed(1)
        self.select("#filters [name=time]", "older-1h")
        self.listed(0)
        self.assertEqual(self.texts("#orders [type=checkbox]"), [])

    def test_erasure_removes_a_reason_from_the_list(self):
        self.define("letter")
        self.create([0], "run")
        self.ask("POST", "/orders/letter-0/events/finish", {"reason": "Ann has signed"})
        self.open()
        self.browser.call("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)
        self.see("Ann has signed", "#reasons")
        self.ask("POST", "/orders/letter-0/forget", {"reason": "request 17"})
        self.see("forgotten", "#rows")
        self.assertNotIn("Ann", self.text("#orders"))

    def test_an_expired_lease_is_a_failure(self):
        self.define("lease")
        self.ask("PUT", "/machines", JOB.replace("NAME", "lease").replace("version: 1", "version: 2")
                 .replace("1h", "1s"))
        self.create([0])
        self.ask("POST", "/take", {"machine": "lease", "state": "DUE", "event": "run"})
        self.create([1], "run")
        eventually(lambda: self.ask("GET", "/machines/lease/counts")["states"]["DUE"] == 2)
        self.open("?failing=true")
        self.listed(0)
        self.see("give_back · “timeout”", "#rows")

    def test_heartbeats_hide_no_failure(self):
        self.define("video")
        attempt = ["run", *["alive"] * 15]
        self.create([0], *attempt, "give_back")
        self.create([1], *attempt, "give_back", *attempt)
        self.create([2], *attempt)
        self.open()
        self.go("Overview")
        self.see("2 failing", "#overview")

    def test_load_all_includes_orders_that_have_aged(self):
        self.define("aging")
        self.create(range(55), since=int((time.time() - 7200) * 1e6))
        self.create([55], since=int((time.time() - 1800) * 1e6))
        self.open("?time=older-1h&sort=oldest")
        self.browser.call("Input.dispatchMouseEvent", type="mouseMoved", x=0, y=0)  # Hovering stops updates.
        self.browser.run("{ const { now } = Date; Date.now = () => now() + 1800000; } pollList()")
        self.tap("#load-all", "Load all 56")
        self.see("56 loaded", "#loaded")

    def test_an_undo_restores_the_reasons(self):
        self.define("haste")
        self.create([0, 1], *DEATH)
        self.create([2], *DEATH, reason=FRAUD)
        self.open()
        self.start_send("redrive")
        self.tap("#ask .main", "Send to 3")
        self.see("Sent to 3 of 3", "#preview")
        since = self.ask("GET", "/orders/haste-2")["created_at"]
        self.company.ctl("order", "undo", "--since", since, "--actor", "haste", "--reason", "mistake")
        self.open()
        self.assertEqual(self.texts("#reasons button"), [f"“{BANK}”2", f"“{FRAUD}”1"])
        self.start_send("redrive")
        self.see("3 × DEAD → DUE", "#preview")

    def test_a_reused_id_is_not_selected(self):
        self.define("brief")
        self.ask("PUT", "/machines", JOB.replace("NAME", "brief").replace(": 1\n", ": 2\nkeep: 1s\n"))
        self.create([0], "run")
        self.open()
        self.tap("#orders thead input")
        self.ask("POST", "/orders/brief-0/events/finish", {})
        eventually(lambda: not self.ask("GET", "/orders?machine=brief")["orders"])
        self.create([0], "run")
        self.tap("#selection button", "finish")
        self.see("1 × The order has changed", "#preview")

    def test_skips_changed_orders_and_reports_why(self):
        self.define("label")
        self.create(range(6), *DEATH)
        self.create([6])
        self.open(width=390, height=800, dark=True)
        self.tap("#orders thead input")
        self.tap("#rows input", "label-5")
        self.picture("phone-selection")
        self.assertCountEqual(self.texts("#selection .buttons button"), ["redrive…", "run…", "credit…"])
        self.ask("POST", "/orders/label-0/amend", {"reason": FRAUD, "attributes": {"cents": 1}})
        self.tap("#selection button", "redrive")
        self.tap("#ask .main", "Send to 4 orders")
        self.see("Give a reason", "#ask")
        self.browser.type(MARKUP)
        self.picture("phone-preview")
        self.ask("POST", "/orders/label-1/amend", {"reason": FRAUD, "attributes": {"cents": 1}})
        self.tap("#ask .main", "Send to 4 orders")
        self.see("Sent to 3 of 6 orders", "#preview")
        self.tap("#preview summary", "2 × The order has changed")
        self.picture("phone-result")
        self.browser.run("saveFile = (name, type, text) => { window.saved = text; }")
        self.tap("#preview button", "Save report")
        self.assertEqual(self.browser.run("saved").splitlines()[1:], [
            "label-6,Skipped,Refused: not possible in DUE", *(f"label-{n},Sent," for n in (4, 3, 2)),
            *(f"label-{n},Skipped,The order has changed since it was listed" for n in (1, 0))])
        self.tap("#ask button", "Close")
        self.select("#filters [name=state]", "DEAD")
        self.listed(5, 1, 0)

    def test_an_interrupted_send_credits_nothing_twice(self):
        def preview():
            self.open()
            self.start_send("credit")
            self.enter("#ask [name=cents]", "5")
            self.tap("#ask .main", "Preview")

        def credits():
            orders = self.ask("GET", "/orders?machine=bill")["orders"]
            return collections.Counter(one["attributes"].get("credited") for one in orders)

        self.define("bill")
        self.create(range(20))
        preview()
        self.send_until(6)
        self.browser.press("Escape")
        self.browser.run("loses = () => true; release()")
        self.see("4 × Outcome unknown", "#preview")
        self.see("10 × Not sent", "#preview")
        self.assertEqual(credits(), {5: 10, None: 10})
        preview()
        self.see("10 × Already received “credit”", "#preview")
        self.picture("repeat")
        self.tap("#ask .main", "Send to 10")
        self.see("Sent to 10 of 20", "#preview")
        self.assertEqual(credits(), {5: 20})
        preview()
        self.tap("#ask [type=checkbox]")
        self.tap("#ask .main", "Preview")
        self.tap("#ask .main", "Send to 20")
        self.see("Sent to 20 of 20", "#preview")
        self.assertEqual(credits(), {10: 20})

    def test_resumes_after_a_restart_of_the_gateway(self):
        self.define("parcel")
        self.create(range(12), *DEATH)
        self.open()
        self.start_send("redrive")
        self.send_until(3)
        self.gate.kill()
        self.browser.run("release()")
        self.see("It is safe to resume", "#ask")
        self.picture("interrupted")
        self.gate.start()
        self.tap("#ask .main", "Resume (9 left)")
        self.see("Sent to 12 of 12", "#preview")
        self.assertEqual(self.ask("GET", "/machines/parcel/counts")["states"]["DUE"], 12)

    def test_a_revoked_right_applies_during_a_send(self):
        self.define("call")
        self.create(range(8), *DEATH)
        self.open()
        self.start_send("redrive")
        self.send_until(2)
        self.company.ctl("access", "put", "call", "--may", "read", "--machine", "call")
        self.browser.run("release()")
        self.see("Sent to 2 of 8", "#preview")
        self.assertRegex(self.text("#preview"), r"Skipped\s+6 .*write")
        self.assertEqual(self.ask("GET", "/machines/call/counts")["states"]["DEAD"], 6)

    def test_a_selection_has_up_to_1000_orders(self):
        self.define("flood")
        self.create(range(1010), *DEATH)
        self.open("/DEAD")
        self.tap("#load-all", "Load up to 1,000")
        eventually(lambda: self.text("#loaded p") == "1,000 loaded")
        self.tap("#more")
        eventually(lambda: self.text("#loaded p") == "1,010 loaded")
        self.start_send("redrive")
        self.tap("#ask .main", "Send to 1,000 orders")
        self.see("Sent to 1,000 of 1,000", "#preview")
        self.assertEqual(self.ask("GET", "/machines/flood/counts")["states"]["DEAD"], 10)

    def test_the_work_of_the_overview_does_not_grow_with_the_orders(self):
        def work(prepare):
            return self.browser.run(COUNT_SURVEY.replace("NAME", "heap").replace("PREPARE", prepare))

        self.define("heap")
        for numbers in range(400), range(400, 4000):
            self.create(numbers, "run", "give_back")
            self.browser.look_at(f"{self.url}#heap?show=overview")
            self.see("+ failing", "#overview")
            self.assertEqual(work("diagnoses.clear()"), {"requests": 102, "orders": 300})
        self.browser.run("survey()")
        self.assertEqual(work(""), {"requests": 2, "orders": 300})
        self.see("300+ failing", "#overview")
