"""Goal: `order undo` and amendments in a batch follow the rules of docs/operate/undo.md.

Method: causes each situation on a real node, and compares every undo with its dry run.
"""
import json
import subprocess
import unittest

import pytest

import harness
from system.storage.closed import Restoring, digest

SHOP = tuple(path.read_text() for path in sorted((harness.ROOT / "cluster/definitions/shop").glob("*.yaml")))
TAB = """
machine: tab
version: 1
initial: OPEN
keep: 1d
attributes:
  {total: {type: integer}, due: {type: timestamp}, table: {type: string, unique: true}, note: {type: string}}
states: {OPEN: {timeout: {at: due, event: close}}, CLOSED: {final: true}}
events:
  add: {from: OPEN, set: {total: total + 1}}
  close: {from: OPEN, to: CLOSED}
"""
LINK = """
machine: link
version: 1
initial: NEW
attributes: {peer: {type: string}, tab: {type: string}}
states: {NEW: {}, DONE: {final: true}}
events:
  forward: {from: NEW, to: DONE, then: [{order: peer, event: open, with: [tab]}]}
  open: {from: NEW, to: DONE, accepts: [tab], then: [{create: tab, id: tab}]}
"""
UNDO = ("order", "undo", "--since=2020-01-01", "--reason=incident")
CANCELS = ("--event=cancel", "--actor=cleanup", "--end=refund=VOID")


def purchase(order, *events, **attributes):
    """Returns the operations that create and pay a purchase, and then send `events` as `cleanup`."""
    return [{"op": "create", "id": order, "machine": "purchase", "request_id": f"create {order}",
             "attributes": {"customer_id": "c", "goods": {"mug": 1}, "total_cents": 1, **attributes}},
            transition(order, "pay", request_id=f"pay {order}", attributes={"payment_id": "p"}),
            *(transition(order, event, request_id=f"{event} {order}", actor="cleanup") for event in events)]


def transition(order, event, **params):
    return {"op": "transition", "id": order, "event": event, **params}


def amendment(order, **params):
    return {"op": "amend", "id": order, "reason": "test", **params}


class Undoing(unittest.TestCase):
    def setUp(self):
        self.node = harness.TemporaryNode("undo")
        self.addCleanup(self.node.end)
        for source in *SHOP, TAB:
            self.call("machine.put", source=source)
        self.call("resource.put", kind="stock", name="mug", capacity=3)

    def call(self, method, **params):
        return self.node.call(1, method, **params)

    def send(self, *operations):
        results = self.call("order.batch", atomic=False, operations=operations)["results"]
        self.assertEqual([one for one in results if "error" in one], [])

    def states(self, *ids):
        return [order["state"] for order in self.call("order.get_many", ids=ids)["orders"]]

    def undo(self, *words):
        """Returns the number of undone steps, and the code of each skipped order."""
        path, runs = self.node.directory / "skipped", []
        for more in ["--dry-run"], []:
            done = self.node.ctl(*UNDO, "-ojson", "--refused", path, *words, *more, status=None)
            self.sums = {**json.loads(done.stdout), "dry_run": None}
            self.assertEqual(done.returncode, self.sums["skipped"] > 0 or not self.sums["complete"])
            self.warnings = [line for line in done.stderr.splitlines() if line.startswith("Warning")]
            runs.append((self.sums, path.read_text(), self.warnings))
        self.assertEqual(*runs)
        rows = map(json.loads, path.read_text().splitlines())
        return self.sums["undone"], {row["id"]: row["code"] for row in rows}


class Rules(Undoing):
    def test_the_retry_of_an_undone_request_is_refused(self):
        """The long history puts the undo of the first addition far behind it."""
        self.call("order.create", id="a", machine="tab")
        additions = [transition("a", "add", request_id=f"add-{n}") for n in range(50)]
        self.send(*additions)
        self.assertEqual(self.undo("--event=add"), (50, {}))
        results = self.call("order.batch", atomic=False, operations=additions)["results"]
        errors = [one["error"] for one in results]
        self.assertEqual({(error[0], error[2]["reason"]) for error in errors}, {(206, "undone")})
        done = self.node.ctl("order", "transition", "a", "add", "--request-id=add-0", status=4)
        self.assertIn("and then undone", done.stderr)
        done = self.node.ctl("order", "batch", "-", input=json.dumps(additions[0]), status=None)
        self.assertEqual((done.returncode > 0, "undone" in done.output), (True, True))
        self.assertEqual(self.call("order.refusals", id="a")["refusals"][0]["details"]["reason"], "undone")
        self.assertEqual(self.undo("--event=add"), (0, {}))
        self.assertEqual(self.call("order.get", id="a")["version"], 101)

    def test_an_undone_import_is_not_counted_as_existing(self):
        row = json.dumps({"id": "a", "machine": "tab", "state": "OPEN"})
        self.node.ctl("order", "import", "-", input=row)
        self.assertEqual(self.undo("--id=a", "--end=tab=CLOSED"), (1, {}))
        for words in ["--dry-run"], []:
            done = self.node.ctl("order", "import", "-", *words, input=row, status=1)
            self.assertIn("already exists with another", done.output)

    def test_wrong_cancellations(self):
        for order in "refunded", "erased", "a", "b", "late":
            self.send(*purchase(order, "cancel"))
        self.send(*purchase("named", "cancel", refund="r"), transition("refunded.refund.3", "take"),
                  *purchase("anonymous"), transition("anonymous", "cancel"), *purchase("buyer"))
        self.call("order.forget", id="erased", reason="request")
        self.call("consumer.put", name="mail", enters=["PAID", "VOID"])
        self.call("consumer.put", name="both", enters=["PAID", "CANCELLED"])
        self.assertEqual(self.undo("--event=cancel", "--id=a"), (0, {"a": "needs_end"}))
        self.assertEqual(self.undo(*CANCELS, "--until=2021-01-01"), (0, {}))

        skipped = {"refunded": "moved_on", "erased": "erased", "late": "insufficient", "named": "id_in_use"}
        self.assertEqual(self.undo(*CANCELS), (2, skipped))
        self.assertEqual(self.sums["restored"], [{"machine": "purchase", "state": "PAID", "orders": 2}])
        self.assertEqual(self.sums["without_actor"], 1)
        self.assertEqual(self.states("a", "a.refund.3", "late", "late.refund.3"),
                         ["PAID", "VOID", "CANCELLED", "DUE"])
        self.assertEqual(self.call("consumer.take", name="mail")["events"], [])
        self.assertIn("undoes", self.call("consumer.take", name="both")["events"][0])
        self.assertEqual((self.undo(*CANCELS), self.sums["already_undone"]), ((0, skipped), 2))

        self.send(transition("a", "cancel"))
        self.assertEqual(self.states("a.refund.5"), ["DUE"])
        self.call("order.forget", id="a", reason="request")
        events = self.call("order.history", id="a")["events"]
        self.assertEqual((events[3]["undoes"], events[3]["reason"]), (events[2]["seq"], None))
        self.assertIn(f"undoes seq {events[2]['seq']}", self.node.ctl("order", "history", "a").stdout)

    def test_an_erased_order_needs_no_required_value(self):
        source = TAB.replace("note: {", "note: {personal: true, required: true, ")
        self.call("machine.put", source=source.replace("machine: tab", "machine: bill"))
        self.call("order.create", id="a", machine="bill", state="CLOSED",
                  attributes={"total": 7, "note": "Jo"})
        self.call("order.forget", id="a", reason="request")
        self.send(amendment("a", attributes={"total": 0}))
        self.assertEqual(self.undo("--event=@amend"), (1, {}))
        self.assertEqual(self.call("order.get", id="a")["attributes"], {"total": 7})

    def test_an_amendment_mentions_the_pause_of_timeouts(self):
        self.call("order.create", id="a", machine="tab")
        self.call("timeouts.pause")
        done = self.node.ctl("order", "amend", "a", "-a", "due@=2020-01-01T00:00:00Z", "--reason=test")
        self.assertIn("fires at once, unless timeouts are paused", done.stderr)

    def test_timeouts_unique_values_and_spent_stock(self):
        self.send(*purchase("paid"), *purchase("sent", "pack"),
                  transition("sent", "ship", attributes={"tracking_id": "t"}))
        self.assertEqual(self.undo("--event=pay"), (0, {"paid": "needs_restart", "sent": "moved_on"}))
        self.assertEqual(self.undo("--event=pay", "--restart=PLACED", "--id=paid"), (1, {}))
        self.assertEqual(self.undo("--event=ship"), (0, {"sent": "stock_changed"}))
        for order, minutes in ("overdue", 1), ("first", 9), ("second", 9):
            self.call("order.create", id=order, machine="tab",
                      attributes={"due": self.node.START + minutes * 60 * 10**6, "table": "t"})
            self.send(transition(order, "close", request_id=order))
        self.node.advance(61)
        self.assertEqual(self.undo("--event=close", "--restart=OPEN"),
                         (1, {"overdue": "overdue", "second": "not_unique"}))

    def test_batches_and_a_chain(self):
        for order in "ab":
            self.call("order.create", id=order, machine="tab", attributes={"total": 7}, request_id=order)
        self.call("order.batch", atomic=True, operations=[transition(order, "add") for order in "ab"])
        count = harness.scale(20, 700, 700)  # The longer chain spans two chunks.
        for part in "uvwxyz":
            self.send(*(transition("a", "add", request_id=f"{part}{n}") for n in range(count)))
        self.assertEqual(self.undo("--event=add", "--id=a"), (6 * count, {"a": "partly_selected"}))
        self.assertEqual(self.sums["restored"], [{"machine": "tab", "state": "OPEN", "orders": 1}])
        self.assertEqual(self.undo("--event=add"), (1, {}))
        self.assertEqual([self.call("order.get", id=one)["attributes"] for one in "ab"], [{"total": 7}] * 2)

    @pytest.mark.long
    def test_undos_do_not_push_steps_out_of_reach(self):
        self.call("order.create", id="a", machine="tab", attributes={"total": 7})
        for part in range(73):  # One step more than the limit.
            self.send(*(transition("a", "add", request_id=f"{part}-{n}") for n in range(137)))
        self.assertEqual(self.undo("--event=add"), (10000, {"a": "moved_on"}))
        self.assertEqual(self.call("order.get", id="a")["attributes"], {"total": 8})
        self.assertEqual((self.undo("--event=add")[0], self.sums["already_undone"]), (0, 10000))

    def test_a_step_that_another_client_has_partly_undone(self):
        self.send(*purchase("a", "cancel"), amendment("a", state="PAID", undoes=3))
        self.assertEqual(self.undo(*CANCELS), (0, {"a": "partly_undone"}))
        self.send(amendment("a.refund.3", state="VOID", undoes=4))
        self.assertEqual((self.undo(*CANCELS), self.sums["already_undone"]), ((0, {}), 1))

    def test_an_id_that_an_effect_has_passed_on(self):
        self.call("machine.put", source=LINK)
        for order, attributes in ("named", {"tab": "t"}), ("generated", {}):
            self.call("order.create", id=f"{order}-2", machine="link")
            self.call("order.create", id=order, machine="link",
                      attributes={"peer": f"{order}-2", **attributes})
            self.send(transition(order, "forward", request_id=order))
        self.assertEqual(self.undo("--event=forward", "--end=tab=CLOSED"), (1, {"named": "id_in_use"}))
        self.send(transition("generated", "forward"))

    def test_orders_that_need_several_responses(self):
        for n in range(80):
            self.call("order.create", id=f"t-{n}", machine="tab", request_id=f"r-{n}",
                      attributes={"note": "x" * 16000})
        self.assertEqual(self.undo("--event=create", "--end=tab=CLOSED"), (80, {}))

    def test_retention_and_versions(self):
        self.call("order.create", id="old", machine="tab", attributes={"total": 7})
        self.node.advance(2 * 86400)
        harness.eventually(lambda: not self.call("order.history", id="old")["events"], what="the removal")
        for order in "migrated", "amended", "new":
            self.call("order.create", id=order, machine="tab", request_id=order)
        self.send(*(transition(order, "add", request_id=f"add {order}") for order in ("old", "migrated")))
        self.call("machine.put", source=TAB.replace("version: 1", "version: 2").replace("CLOSED", "VOID"))
        self.call("order.migrate", machine="tab", machine_version=2, ids=["migrated"], accept=["enters"])
        self.call("order.amend", id="amended", machine_version=2, reason="test")
        self.assertEqual(self.undo("--event=@amend"), (0, {"migrated": "migration", "amended": "migration"}))
        self.assertEqual(self.undo("--event=add"), (0, {"old": "removed", "migrated": "moved_on"}))
        self.assertEqual((self.undo("--id=new", "--end=tab=VOID"), self.sums["complete"]), ((1, {}), False))
        self.assertEqual(self.states("new"), ["VOID"])

    def test_wrong_options_and_the_note_of_amend(self):
        self.send(*purchase("a", "cancel"))
        for words in ([], ["--actor="], ["--principal="], ["--id=a", "--end=refund"],
                      ["--id=a", "--end=refund=DUE"], ["--id=a", "--leave=refund"],
                      ["--id=a", "--leave=refund=DUE"]):
            self.node.ctl(*UNDO, *words, status=2)
        self.assertIn("purchse", self.node.ctl(*UNDO, *CANCELS, "--machine=purchse", status=1).stderr)
        for words in ["--dry-run"], []:
            done = self.node.ctl("order", "amend", "a", "--state=PAID", "--reason=test", *words)
            self.assertIn("it created refund 'a.refund.3'", done.stderr)
            self.assertIn("also amend their other orders", done.stderr)
            self.assertEqual("order undo" in done.stderr, "--dry-run" in words)
        done = self.node.ctl("order", "amend", "a", "-atracking_id=t", "--dry-run")
        self.assertNotIn("effect", done.stderr)


class Batches(Restoring):
    def test_rights_audit_repeats_and_a_restore(self):
        for name, may in ("writer", []), ("fixer", ["amend"]), ("limited", ["amend"]):
            self.call("access.put", name=name, may=["read", "write", *may], tokens=[digest(name)],
                      machines=["parcel"] * (name == "limited"))
        self.call("access.set", enabled=True)
        erased, seq = self.create("erased", "send"), self.create("p", "send")
        self.forget("erased")
        writer, fixer = self.connect("writer"), self.connect("fixer")
        undo = amendment("p", state="NEW", undoes=seq)

        details = self.refused(103, writer.call, "order.batch", atomic=True, operations=[undo])
        self.assertEqual(details["needs"], "amend")
        self.assertIn("error", writer.call("order.batch", atomic=False, operations=[undo])["results"][0])
        details = self.refused(100, writer.call, "consumer.done", name="c", lease="l", operations=[undo])
        self.assertEqual(details["field"], "operations[0].op")
        for token in "writer", "limited":
            self.ctl(*UNDO, "--event=send", token=token, status=7)
        for order, wrong in ("p", erased), ("p", 99), ("erased", erased):
            self.refused(200, fixer.call, "order.batch", atomic=True,
                         operations=[amendment(order, undoes=wrong)])

        for is_repeat in False, True:
            [result] = fixer.call("order.batch", atomic=True, request_id="u", operations=[undo])["results"]
            self.assertEqual(result["receipt"]["replayed"], is_repeat)
        self.refused(206, fixer.call, "order.batch", atomic=True, request_id="u",
                     operations=[{**undo, "undoes": seq - 1}])
        fixer.call("order.batch", atomic=False,
                   operations=[transition("p", "send", request_id="s"), amendment("erased")])

        self.root("backup", "create", f"{self.backup}/")
        self.restore("--open")
        self.assertIn("already undone: 1", self.ctl(*UNDO, "--event=send", "--id=p", token="fixer").stdout)
        records = self.call("audit.read")["records"]
        self.assertEqual([one["number"] for one in records], list(range(1, len(records) + 1)))
        batches = [(one["principal"], one["target"]) for one in records if one["method"] == "order.batch"]
        self.assertEqual(batches, [("fixer", "p"), ("fixer", "erased"), ("fixer", "p")])


class Principals(Restoring):
    def test_a_principal_under_other_actors(self):
        path = self.cluster.directory / "skipped"
        for name in "gate", "shop":
            self.call("access.put", name=name, may=["read", "write", "amend", "impersonate"],
                      tokens=[digest(name)])
        senders = {"own": ("gate", None), "posed": ("gate", "shop"), "other": ("shop", None),
                   "blamed": ("shop", "gate"), "posed-erased": ("gate", "anna"),
                   "other-erased": ("shop", "anna"), "unknown": ("shop", None)}
        for order in senders:
            self.create(order)
        self.call("access.set", enabled=True)
        for order, (token, actor) in senders.items():
            self.connect(token).call("order.transition", id=order, event="send", actor=actor)
        for order in "posed-erased", "other-erased", "unknown":
            self.forget(order)

        def undo(*words):
            done = self.ctl(*UNDO, "--principal=gate", "--event=send", "--refused", path, *words,
                            token="shop", status=1)
            rows = map(json.loads, path.read_text().splitlines())
            self.assertEqual({row["id"]: row["code"] for row in rows},
                             {"posed-erased": "erased", "unknown": "erased"}, done.stderr)
            orders = self.call("order.get_many", ids=list(senders))["orders"]
            return {order["id"] for order in orders if order["state"] == "NEW"}

        self.assertEqual(undo("--actor=shop"), {"posed"})
        self.assertEqual(undo(), {"own", "posed"})


class Failures(harness.Test):
    machines = SHOP

    def start_undo(self, client):
        """Returns the process once it has undone a step."""
        def undone():
            return client.call("order.count", machine="purchase")["states"].get("PAID", 0)

        before = undone()
        process = harness.Process([harness.CTL, "-e", ",".join(map(self.cluster.address, self.cluster.all())),
                                   *UNDO, *CANCELS, "--restored", self.cluster.directory / "restored"],
                                  stdout=subprocess.DEVNULL)
        harness.eventually(lambda: undone() > before or process.poll() is not None, what="an undo")
        return process

    def test_an_interruption_and_a_killed_leader(self):
        orders = 6000
        with self.cluster.client() as client:
            client.call("resource.put", kind="stock", name="mug", capacity=orders)
            for first in range(0, orders, 300):
                client.call("order.batch", atomic=False, operations=[
                    one for n in range(first, first + 300) for one in purchase(f"o-{n}", "cancel")])
            leader = self.cluster.leader()
            process = self.start_undo(client)
            process.kill()
            process.wait()
            process = self.start_undo(client)
            self.cluster.kill(leader)
            self.assertEqual(process.wait(harness.HANG), 0)
            self.assertEqual(len((self.cluster.directory / "restored").read_text().splitlines()), orders)
            refunds = client.call("order.count", machine="refund")
            self.assertEqual((refunds["states"], refunds["applied_seq"]), ({"VOID": orders}, 6 * orders))
        self.cluster.restart(leader)
        self.cluster.digests()
