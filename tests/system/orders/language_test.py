"""
Goal: amounts, indexed lists, loose indexes, `timeouts` and `forget` work together with amendments, imports,
holds, retention, consumers, restarts and restores.
Method: a node with a manual clock, and one that is restarted and restored. tests/rules compares the results
of expressions and timeouts with a model.
"""

import subprocess
import unittest

import harness
from harness import BUILD, HANG, eventually

SECOND = 1_000_000
MINUTE, DAY = 60 * SECOND, 86400 * SECOND

SALE = """
machine: NAME
version: 1
initial: OPEN
forget: 90d
keep: 400d
attributes:
  goods:     {type: counts}
  prices:    {type: amounts}
  total:     {type: integer}
  phone:     {type: string, indexed: loose, personal: true}
  code:      {type: string, indexed: true}
  note:      {type: string}
  payment:   {type: string}
  payments:  {type: list, indexed: true}
  tags:      {type: list}
  big:       {type: integer}
  reminders: {type: integer}
states:
  OPEN: {timeouts: [{after: 30m, event: cancel}, {after: 10m, event: remind}, {after: 20m, event: remind}]}
  DONE: {final: true}
events:
  create: {set: {total: sum(goods * prices)}}
  remind: {from: OPEN, set: {reminders: reminders + 1, big: big * 2}}
  pay:    {from: OPEN, requires: [payment], set: {payments: payments + payment}}
  cancel: {from: OPEN, to: DONE}
"""


def sale(name, version=1, **replaced):
    source = SALE.replace("NAME", name).replace("version: 1", f"version: {version}")
    for old, new in replaced.values():
        assert old in source, old
        source = source.replace(old, new)
    return source


class Language(harness.Test):
    """Each test has its own machine, whose name is also the prefix of its ids."""
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self):
        self.connection = self.enterContext(self.cluster.connect(1, HANG))
        self.name = self.id().rsplit(".", 1)[1][:60]
        self.begin = self.call("ping")["at"]
        self.put()

    def call(self, method, **params):
        if "id" in params:
            params["id"] = self.name + params["id"]
        return self.connection.call(method, **{"timeout_ms": 60_000, **params})

    def put(self, version=1, **replaced):
        return self.call("machine.put", source=sale(self.name, version, **replaced), accept=["retention"])

    def create(self, order, **attributes):
        self.call("order.create", id=order, machine=self.name, attributes=attributes)

    def end(self, order, **attributes):
        self.create(order, **attributes)
        return self.call("order.transition", id=order, event="cancel")["seq"]

    def advance(self, us):
        self.call("clock.advance", to=self.call("ping")["at"] + us)

    def value(self, order, name):
        return self.call("order.get", id=order)["attributes"].get(name)

    def deadline(self, order, **params):
        deadline = self.call("order.get", id=order, **params)["deadline"]
        return deadline and (deadline["event"], (deadline["at"] - self.begin) // MINUTE)

    def find(self, **match):
        def page():
            found = self.call("order.list", machine=self.name, match=match)
            return found["complete"] and found
        return [order["id"].removeprefix(self.name) for order in eventually(page)["orders"]]

    def test_a_missing_amount_is_named(self):
        with self.assertRaises(harness.Refused) as caught:
            self.create("a", goods={"mug": 1, "tea": 2}, prices={"mug": 0})
        self.assertEqual(caught.exception.details["why"], "missing")
        self.assertIn("`tea`", caught.exception.text)

    def test_rows_of_an_import_join_their_amounts(self):
        table = f"id,state,goods,prices\n{self.name}a,OPEN,mug=2,mug=950\n{self.name}a,OPEN,gift=1,gift=0\n"
        line = ("order", "import", "-", "-m", self.name, "-e", self.cluster.address(1))
        self.assertEqual(harness.ctl(*line, input=table, status=None).returncode, 0)
        self.assertEqual(self.value("a", "prices"), {"gift": 0, "mug": 950})
        self.assertIn("whole numbers",
                      harness.ctl(*line, input="id,state,prices\nx,OPEN,mug=12.00\n", status=None).stderr)

    def test_every_match_uses_the_index(self):
        self.call("consumer.put", name="loose", machines=[self.name], match={"payments": "p-2"},
                  events=["pay"])
        self.create("a", phone="+43 (1) 234-56\u00a078", payments=["p-1", "p-1"])
        self.create("b", phone="Eva@Example.org")
        self.call("order.transition", id="a", event="pay", attributes={"payment": "p-3"})
        self.call("order.transition", id="b", event="pay", attributes={"payment": "p-2"})
        self.assertEqual(self.find(phone="+4312345678", payments="p-3"), ["a"])
        self.assertEqual((self.find(payments="p-1"), self.find(payments="P-1")), (["a"], []))
        self.assertEqual([event["id"] for event in self.call("consumer.take", name="loose")["events"]],
                         [self.name + "b"])
        self.call("consumer.remove", name="loose")
        listed = harness.ctl("order", "list", self.name, "--match", "payments=p-2", "-e",
                             self.cluster.address(1), status=None)
        self.assertIn(self.name + "b", listed.stdout)
        self.refused(100, self.call, "order.list", machine=self.name, match={"payments": ["p-2"]})
        taken = self.call("order.take", machine=self.name, state="OPEN", event="cancel",
                          match={"phone": "eva@example.ORG", "payments": "p-2"})
        self.assertEqual([order["attributes"]["phone"] for order in taken["orders"]], ["Eva@Example.org"])
        self.call("order.forget", machine=self.name, match={"phone": "EVA@example.org"}, reason="asked")
        self.assertEqual(self.find(phone="eva@example.org"), [])

    def test_new_indexes_cover_old_orders(self):
        self.create("a", code="AB-1", tags=[1, *(f"t-{n}" for n in range(65))])
        self.put(2, code=("{type: string, indexed: true}", "{type: string, indexed: loose}"),
                 tags=("{type: list}", "{type: list, indexed: true}"))
        self.put(3)
        self.create("b", code="ab 1")
        self.assertEqual(self.find(code="Ab1"), ["a", "b"])
        self.assertEqual((self.find(tags="t-63"), self.find(tags="t-64")), (["a"], []))
        self.assertEqual(self.refused(204, self.call, "order.amend", id="a", machine_version=2,
                                      reason="move")["why"], "max")

    def test_the_deadline_is_the_next_timeout(self):
        self.create("a")
        self.create("overflows", big=2**62)
        self.advance(25 * MINUTE)
        self.assertEqual((self.value("a", "reminders"), self.deadline("a")), (2, ("cancel", 30)))
        self.assertEqual(self.deadline("a", as_of=self.begin + 15 * MINUTE), ("remind", 20))
        self.advance(5 * MINUTE)
        self.assertEqual(self.call("order.get", id="overflows")["state"], "DONE")
        self.assertEqual((self.value("overflows", "reminders"), self.deadline("a")), (None, None))

    def test_timeouts_that_are_due_together_all_fire(self):
        self.put(2, first=("10m", "20m"))
        self.create("a")
        self.advance(20 * MINUTE)
        self.assertEqual((self.value("a", "reminders"), self.deadline("a")), (2, ("cancel", 30)))

    def test_moves_and_imports_repeat_no_reminders(self):
        self.create("a")
        self.advance(15 * MINUTE)
        self.put(2, first=("10m", "12m"))
        self.call("order.amend", id="a", machine_version=2, reason="move")
        self.call("order.create", id="imported", machine=self.name, state="OPEN", since=self.begin)
        self.assertEqual((self.deadline("a"), self.deadline("imported")), 2 * (("remind", 20),))
        self.advance(DAY)
        self.assertEqual((self.value("a", "reminders"), self.value("imported", "reminders")), (2, 1))

    def test_forgetting_comes_before_removal(self):
        self.end("a", phone="1", note="stays")
        self.call("order.create", id="imported", machine=self.name, state="DONE", since=self.begin - 99 * DAY,
                  attributes={"phone": "1"})
        self.advance(90 * DAY - 1)
        self.assertEqual(self.find(phone="1"), ["imported", "a"])
        self.advance(DAY)
        last = self.cluster.history(1, self.name + "a")[-1]
        self.assertEqual((last["event"], last["actor"], last["reason"], last["at"]),
                         ("@forget", "timer", None, self.begin + 90 * DAY))
        self.assertEqual((self.find(phone="1"), self.value("a", "note")), ([], "stays"))
        self.call("order.amend", id="a", reason="resend", attributes={"phone": "2"})
        self.advance(90 * DAY)
        self.assertIsNone(self.value("a", "phone"))
        self.put(2, note=("note:      {type: string}", "note: {type: string, personal: true}"))
        self.advance(SECOND)
        self.assertIsNone(self.value("a", "note"))
        self.advance(220 * DAY)
        self.refused(200, self.call, "order.get", id="a")

    def test_holds_and_longer_periods_delay_forgetting(self):
        seq = self.end("a", phone="1")
        self.end("b", phone="1")
        self.call("keep.hold", name="all", machine=self.name)
        self.call("keep.hold", name="some", machine=self.name, seq=seq)
        self.advance(91 * DAY)
        self.assertEqual(self.find(phone="1"), ["a", "b"])
        self.call("keep.release", name="all")
        self.advance(SECOND)
        self.assertEqual(self.find(phone="1"), ["b"])
        self.put(2, period=("90d", "200d"))
        self.call("keep.release", name="some")
        self.advance(DAY)
        self.put(3)
        self.advance(DAY - 1)
        self.assertEqual(self.find(phone="1"), ["b"])
        self.advance(1)
        self.assertEqual(self.find(phone="1"), [])

    def test_removal_does_not_overtake_forgetting_after_a_hold(self):
        ids = [f"{self.name}{n}" for n in range(3000)]
        self.call("keep.hold", name="copy", machine=self.name)
        for first in range(0, len(ids), 500):
            self.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": one, "machine": self.name, "attributes": {"phone": "1"}}
                for one in ids[first:first + 500]])
        self.advance(900 * DAY)
        seq = self.call("feed.read")["next_seq"]
        self.call("keep.release", name="copy")
        for _ in range(2):  # The second round of retention finds the forgotten orders.
            self.advance(SECOND)
        self.assertEqual(self.call("order.count", machine=self.name)["total"], 0)
        forgotten = []
        while (page := self.call("feed.read", from_seq=seq, limit=1000, machines=[self.name]))["events"]:
            forgotten += [event["id"] for event in page["events"] if event["event"] == "@forget"]
            seq = page["next_seq"]
        self.assertEqual(sorted(forgotten), sorted(ids))

    def test_many_orders_and_long_histories_are_forgotten(self):
        self.call("order.batch", atomic=False, operations=[
            {"op": "create", "id": f"{self.name}{n}", "machine": self.name, "attributes": {"phone": "1"}}
            for n in range(200)] + 300 * [{"op": "transition", "id": f"{self.name}7", "event": "remind"}])
        self.advance(91 * DAY)
        self.assertEqual(self.find(phone="1"), [])
        last = self.call("order.history", id="7", descending=True, limit=1)["events"][0]
        self.assertEqual((last["event"], last["actor"], last["reason"]), ("@forget", "timer", None))


class Restored(harness.Test):
    nodes = 1
    machines = (sale("sale", period=("90d", "1s"), first=("10m", "1ms")),)

    def check(self, client, order):
        """Checks an order that has had its first reminder. Then ends it, and waits until it is forgotten."""
        found = client.call("order.list", machine="sale", match={"phone": order.upper(), "payments": "p-1"})
        deadline, created_at = found["orders"][0]["deadline"], found["orders"][0]["created_at"]
        self.assertEqual(deadline, {"event": "remind", "at": created_at + 20 * MINUTE})
        client.call("order.transition", id=order, event="cancel")
        eventually(lambda: "phone" not in client.call("order.get", id=order)["attributes"])
        self.assertEqual([event["event"] for event in client.call("order.history", id=order)["events"]],
                         ["create", "remind", "cancel", "@forget"])

    def test_a_restart_and_a_restore(self):
        client = self.enterContext(self.cluster.client())
        for order in "a", "b":
            client.call("order.create", id=order, machine="sale",
                        attributes={"phone": order, "payments": ["p-1"]})
        eventually(lambda: client.call("order.get", id="b")["version"] == 2)
        self.cluster.kill(1)
        self.cluster.restart(1)
        self.check(client, "a")
        backup, address = self.cluster.directory / "backup.tar", self.cluster.address(1)
        self.assertEqual(harness.ctl("backup", "create", backup, "-e", address, status=None).returncode, 0)
        self.cluster.kill(1)
        quorderd, data = BUILD / "src" / "server" / "quorderd", self.cluster.directory / "restored"
        harness.run([quorderd, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     f"--member=1={address}"], capture_output=True, timeout=HANG, check=True)
        with harness.Process([quorderd, "--data", data], stderr=subprocess.DEVNULL) as node:
            try:
                self.check(client, "b")
                self.assertEqual(client.call("order.get", id="a")["version"], 4)
            finally:
                node.kill()


class Tools(unittest.TestCase):
    def test_a_diagram_has_all_timeouts(self):
        for form in "dot", "mermaid":
            drawn = harness.ctl("machine", "graph", "-", "-f", form, input=sale("sale"), status=None).stdout
            self.assertIn("remind after 10m, after 20m", drawn)
            self.assertIn("cancel after 30m", drawn)

    def test_a_personal_copy_in_another_order_is_reported(self):
        effect = "cancel: {then: [{create: sale, id: code, with: {note: phone}, optional: true}], "
        warned = harness.ctl("machine", "check", "-", input=sale("sale", effect=("cancel: {", effect)),
                             status=None).stderr
        self.assertIn("`note` of machine `sale` gets the personal value of `phone`", warned)
