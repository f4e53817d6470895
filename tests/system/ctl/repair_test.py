"""Goal: `order repair` follows the rules of docs/reference/repair.md.

Method: causes each mistake in three members with access control, restores real test nodes, and compares
every repair with its dry run.
"""

import contextlib
import json
import os
import threading
from concurrent import futures

import harness
from harness.pki import Pki
from system.ctl.repairing import Repairing, definition

PERSON = "address: {type: string, personal: true}, customer: {type: string, personal: true, indexed: true}"
REQUIRED = ("address: {type: string, personal: true, required: true}, cents: {type: integer}, "
            "age: {type: integer, personal: true, required: true, min: 18}")
MOVE = "move: {from: OPEN, accepts: [address]}"
MONEY = "cents: {type: integer}, note: {type: string}, billed: {type: integer}"
BILLING = ("bill: {from: OPEN, set: {billed: cents}}, reprice: {from: OPEN, accepts: [cents]}, "
           "touch: {from: OPEN}")
OVERWRITE = "migrate: {set: {cents: 0}}"
WRONG = ("--erased", "cleanup")
CENTS = ("--migration", 2, "--value", "cents")
LARGE = 1234567890123456789  # A double cannot hold it.


class Erasures(Repairing):
    def create_people(self, *names):
        for name in names:
            self.create(name, "close", address=f"{name} Road", customer=name)

    def test_real_requests_are_respected_with_and_without_a_trace(self):
        self.put(PERSON)
        self.create_people("plain", "moved", "before", "again", "by_id", "by_value", "same_reason")
        self.create("waiting", address="Hill Road")
        self.forget("request", "before", "waiting")
        self.forget("cleanup", "same_reason")
        self.amend("before", address="New Road")
        node = self.start_test_node()
        self.send("waiting", "close")
        self.forget("cleanup", *self.orders())
        self.amend("moved", address="New Road")
        self.amend("again", address="New Road")
        self.forget("request", "again", "by_id", "by_value")
        self.assertEqual(self.call("order.history", "by_id")["events"][-1]["reason"], "cleanup")
        self.assertIn("--requests FILE", self.run_repair(*WRONG, *node[:4], status=2).stderr)

        self.requests.write_text(f"{self.id_of('by_id')}\ncustomer=by_value\n")
        exempt = self.folder / "repaired"
        summary = self.repair(*WRONG, *node, "--repaired", exempt, status=1)
        self.assertEqual(summary["reasons"], {"requested": 2, "erased_earlier": 2})
        self.assertEqual(self.values("address"), {"plain": "plain Road", "moved": "New Road"})
        self.assertEqual(self.values("customer"), {"plain": "plain", "moved": "moved"})
        self.assertEqual(exempt.read_text().split(), [self.id_of("moved"), self.id_of("plain")])
        self.assertNotIn("Road", self.result.output + self.refused_file.read_text())

        self.requests.write_text(f"{self.requests.read_text()}customer=plain\n")
        summary = self.repair(*WRONG, *node, status=1)
        self.assertEqual((summary["repaired"], summary["already_repaired"]), (0, 1))
        self.assertIn(("plain", "needs_erasure"), self.problems())

    def test_values_that_may_have_changed_are_not_copied(self):
        self.put(PERSON, MOVE)
        for name in "closed", "moved", "live":
            self.create(name, address="Old Road")
        first = self.start_test_node()
        self.send("moved", "move", address="New Road")
        self.send("moved", "close")
        self.send("closed", "close")
        self.create_people("new")
        second = self.start_test_node()
        self.forget("cleanup", *self.orders())
        self.repair(*WRONG, *first, status=1)
        self.assertEqual(self.problems(), [("live", "pending"), ("moved", "too_new"), ("new", "too_new")])
        self.send("live", "close")
        self.forget("cleanup", "live")
        self.repair(*WRONG, *second)
        self.assertEqual(self.values("address"),
                         {"closed": "Old Road", "moved": "New Road", "live": "Old Road", "new": "new Road"})

    def test_an_erasure_that_is_pending_on_the_test_node_may_be_real(self):
        self.put(PERSON, MOVE)
        for name in "closed", "moved":
            self.create(name, address="Old Road")
        first = self.start_test_node()
        self.forget("cleanup", "closed", "moved")
        self.send("moved", "move", address="New Road")
        second = self.start_test_node()
        for name in "closed", "moved":
            self.send(name, "close")
        harness.eventually(lambda: not self.values("address"), what="the erasures")
        self.assertEqual(self.repair(*WRONG, *first, status=1)["reasons"], {"too_new": 1})
        self.assertEqual(self.repair(*WRONG, *second, status=1)["already_repaired"], 1)
        self.assertEqual(self.problems(), [("moved", "erased_earlier")])
        self.assertEqual(self.values("address"), {"closed": "Old Road"})

    def test_the_list_of_requests(self):
        others = ("phone: {type: string, personal: true, indexed: loose}, mails: {type: list}, "
                  "number: {type: integer, personal: true}, address: {type: string, personal: true}")
        self.put(f"{others}, customer: {{type: string, personal: true}}")
        people = {"loose": {"phone": "+43 (1) 234-56"},
                  "listed": {"mails": ["a@example.org", "b@example.org"]},
                  "numbered": {"number": LARGE}, "renamed": {"customer": "Müller, Jo"}, "a=b": {},
                  "other": {"number": LARGE + 1}}
        for name, values in people.items():
            self.create(name, "close", address="Hill Road", **values)
        node = self.start_test_node()
        self.put(f"{others}, client: {{type: string, personal: true}}",
                 more="migrate: {attributes: {customer: client}}")
        self.forget("cleanup", *people)
        for line in ("c-7", "custmer=c-7", "client=", "client=c-7,c-8", "client=c-7 # ticket", "number=many",
                     "mails:=[]", "client\tc-7", "x" * 200, "client=" + "x" * 5000):
            self.requests.write_text(f"client=c-1\n{line}\n")
            error = self.run_repair(*WRONG, *node, status=2).stderr
            self.assertIn("line 2 ", error)
            self.assertNotIn("c-7", error.replace("customer_id=c-7", ""))
        self.requests.write_text("client=c\n" * 500_001)
        self.assertIn("limit 500000", self.run_repair(*WRONG, *node, status=2).stderr)
        self.assertEqual(self.values("address"), {})

        text = (f"phone = +43 123456 \r\n\r\n mails=B@example.org\r\nnumber={LARGE}\r\n"
                f"client=\"Müller, Jo\"\r\n\t{self.id_of('a=b')}\r\ncustomer:=\"absent\"")
        for encoding in "utf-8-sig", "utf-16", "windows-1252":
            self.requests.write_bytes(text.encode(encoding))
            self.assertEqual(self.repair(*WRONG, *node, "--encoding=cp1252")["reasons"], {"requested": 5})
            self.assertIn("matches line 7 of", self.result.stderr)
        self.assertEqual((self.values("address"), self.values("number")),
                         ({"other": "Hill Road"}, {"other": LARGE + 1}))

    def test_an_undone_repair_is_repeated_with_a_longer_list(self):
        self.put(PERSON)
        self.create_people("wrong", "requested")
        node = self.start_test_node()
        self.forget("cleanup", "wrong", "requested")
        self.repair("--erased", "cleanup", *node)
        self.undo_repairs()
        self.requests.write_text(self.id_of("requested"))
        self.assertEqual(self.repair("--erased", "cleanup", *node, status=1)["repaired"], 1)
        self.assertEqual(self.problems(), [("requested", "needs_erasure")])
        self.assertEqual(self.values("address"), {"wrong": "wrong Road"})

    def test_a_short_forget(self):
        self.put(PERSON)
        self.create_people("early", "requested")
        node = self.start_test_node()
        self.forget("request", "requested")
        self.put(PERSON, more="forget: 1s")
        harness.eventually(lambda: not self.values("address"), what="the erasure")
        self.assertEqual(self.repair("--erased", "timer", *node)["reasons"], {"due": 1})
        self.put(PERSON.replace("address", "street"),
                 more="forget: 90d\nmigrate: {attributes: {address: street}}")
        self.call("order.amend", "early", machine_version=3, migration=True, reason="rename")
        self.assertEqual(self.repair("--erased", "timer", *node)["repaired"], 1)
        self.assertEqual(self.values("street"), {"early": "early Road"})

    def test_the_test_node_has_its_own_credentials(self):
        self.put(PERSON)
        self.create_people("a")
        node = self.start_test_node()
        self.forget("cleanup", "a")
        reader = self.ctl("access", "put", "reader", "--may", "read,amend", token=self.admin).stdout.strip()
        denied = self.run_repair("--removed", *node, "--dry-run", token=reader, status=7)
        self.assertIn("`write`", denied.stderr)

        # An open copy accepts the cluster's tokens, so a refusal shows that it has received none.
        on_node = ("-e", node[1], "--secret-file", node[3])
        harness.ctl(*on_node, "cluster", "open", "--without-report")
        harness.ctl("order", "count", self.machine, endpoints=[node[1]], token=self.token)
        bare = (*WRONG, *node[:2], *node[4:])
        self.assertIn("cannot read the test node", self.run_repair(*bare, status=7).stderr)
        own = {"QUORDER_FROM_TOKEN": self.token, "QUORDER_CLUSTER": self.call("hello")["cluster_id"]}
        self.assertIn("wrong_cluster",
                      self.run_repair(*bare, env=own | {"QUORDER_FROM_CLUSTER": "other"}, status=1).stderr)
        feed = harness.ctl(*on_node, "feed", "tail", "--no-follow").stdout
        self.run_repair(*bare, env=own | {"QUORDER_FROM_CLUSTER": "rehearsal"})
        self.assertEqual(self.values("address"), {"a": "a Road"})
        self.assertEqual(harness.ctl(*on_node, "feed", "tail", "--no-follow").stdout, feed)

        self.test_node.kill()
        self.assertIn("cannot read the test node",
                      self.run_repair(*bare, "-t", "1s", env=own, status=3).stderr)

    def test_the_test_node_has_its_own_tls(self):
        self.put(PERSON)
        self.create_people("a")
        pki = Pki(self.folder / "pki")
        pki.issue("node", extensions=["subjectAltName=DNS:copy.example.org"])
        node = self.start_test_node("--tls-cert-file", pki.cert("node"), "--tls-key-file", pki.key("node"),
                                    "--tls-required", "false")
        self.forget("cleanup", "a")
        tls = {"QUORDER_FROM_CA_FILE": str(pki.cert("node"))}
        self.assertIn("certificate", self.run_repair(*WRONG, *node, "-t", "1s", env=tls, status=3).stderr)
        self.run_repair(*WRONG, *node, env=tls | {"QUORDER_FROM_SERVER_NAME": "copy.example.org"})
        self.assertEqual(self.values("address"), {"a": "a Road"})

    def test_only_a_copy_is_a_test_node(self):
        self.put(PERSON)
        staging = harness.TemporaryNode("staging")
        self.addCleanup(staging.end)
        staging.call(1, "machine.put", source=definition(self.machine, 1, PERSON))
        staging.call(1, "order.create", id="staged", machine=self.machine, state="DONE")
        words = ("--removed", "--requests", self.requests, "--from")
        self.assertIn("not a copy", self.run_repair(*words, staging.address(1), status=2).stderr)
        member = self.cluster.address(self.cluster.leader())
        rejected = self.run_repair(*words, member, env={"QUORDER_FROM_TOKEN": self.token}, status=2)
        self.assertIn("cluster itself", rejected.stderr)
        self.assertEqual(self.orders(), {})


class Migrations(Repairing):
    def test_values_come_from_the_history_and_their_readers_are_listed(self):
        self.put(MONEY, BILLING)
        for name in "plain", "raced", "billed", "repriced":
            self.create(name, cents=LARGE)
        self.create("empty")
        self.put(MONEY, BILLING, OVERWRITE)
        self.send("raced", "reprice", cents=7)
        self.migrate()
        self.create("new", "touch", cents=0)
        self.send("plain", "touch")
        seq = self.send("billed", "bill")["seq"]
        self.send("repriced", "reprice", cents=9)
        self.send("repriced", "bill")
        for repaired in 4, 0:
            self.assertEqual(self.repair(*CENTS, status=1)["repaired"], repaired)
            self.assertEqual(self.problems(), [("billed", "used"), ("repriced", "set_later")])
            self.assertIn(f'"seq":{seq},', self.refused_file.read_text())
        self.assertEqual(self.values("cents"),
                         {"plain": LARGE, "raced": 7, "billed": LARGE, "repriced": 9, "new": 0})
        self.assertRegex(self.run_repair(*CENTS, status=1).stdout, "Not repaired: .*effects")

    def test_a_later_event_has_computed_the_wrong_value_rightly(self):
        events = "settle: {from: OPEN, set: {cents: '0'}}"
        self.put(MONEY, events)
        self.create("settled", cents=100)
        self.put(MONEY, events, OVERWRITE)
        self.migrate()
        self.send("settled", "settle")
        self.repair(*CENTS, status=1)
        self.assertEqual(self.problems(), [("settled", "set_later")])
        self.assertIn('"attribute":"cents"', self.refused_file.read_text())
        self.assertEqual(self.values("cents"), {"settled": 0})

    def test_a_request_names_a_value_that_the_migration_has_replaced(self):
        self.put(PERSON)
        for name in "kept", "listed":
            self.create(name, address=name)
        self.put(PERSON, more="migrate: {set: {address: '\"unknown\"'}}")
        self.migrate()
        self.requests.write_text("address=listed\n")
        words = "--migration", 2, "--value", "address", "--requests", self.requests
        self.assertIn("is personal", self.run_repair(*words[:4], status=2).stderr)
        self.repair(*words, status=1)
        self.assertEqual(self.problems(), [("listed", "needs_erasure")])
        self.forget("request", "listed")
        self.assertEqual(self.values("address"), {"kept": "kept", "listed": "unknown"})
        self.requests.write_text("address=listed\naddress=kept\n")
        self.repair(*words, status=1)
        self.assertEqual(self.problems(), [("kept", "needs_erasure")])

    def test_a_forgotten_rename_is_repaired_under_its_old_name(self):
        note, remark = "note: {type: string}", "remark: {type: string}"
        self.put(note)
        self.create("damaged", note="n")
        self.put(remark, more="migrate: {drop: [note]}")
        self.migrate()
        self.put(remark, more="migrate: {attributes: {note: remark}}")
        self.migrate()
        self.assertIn("old name", self.run_repair("--migration", 2, "--value", "remark", status=2).stderr)
        self.put(f"{note}, {remark}")
        self.migrate()
        self.repair("--migration", 2, "--value", "note")
        self.assertEqual(self.values("note"), {"damaged": "n"})

    def test_an_order_has_passed_other_steps_in_the_same_event(self):
        price, cents, fee = (f"{name}: {{type: integer}}" for name in ("price", "cents", "fee"))
        self.put(f"{price}, {fee}")
        self.create("skipping", price=700)
        self.put(f"{cents}, {fee}", more="migrate: {drop: [price]}")
        self.put(f"{cents}, {fee}", more="migrate: {attributes: {price: cents}, default: {fee: '70'}}")
        self.put(f"{cents}, {fee}", more="migrate: {set: {cents: '0'}, drop: [fee]}")
        self.migrate()
        for name in "cents", "fee":
            self.assertEqual(self.repair("--migration", 4, "--value", name, status=1)["repaired"], 0)
            self.assertEqual(self.problems(), [("skipping", "converted")])

    def test_effects_and_conditions_read_values(self):
        attributes = "cents: {type: integer}, child: {type: string}"
        events = (f"spawn: {{from: OPEN, then: [{{create: {self.machine}, id: child, with: [cents]}}]}}, "
                  "check: {from: OPEN, when: cents < 100}")
        self.put(attributes, events)
        self.create("parent", cents=5, child=self.id_of("child"))
        self.put(attributes, events, OVERWRITE)
        self.migrate()
        for event in "spawn", "check", "close":
            self.send("parent", event)
        self.assertEqual(self.repair(*CENTS, status=1)["used"], 2)
        self.assertEqual(self.values("cents"), {"parent": 5, "child": 0})

    def test_a_dropped_value_returns_to_live_and_ended_orders(self):
        without_note = "cents: {type: integer}"
        words = ("--migration", 2, "--value", "note")
        self.put(MONEY)
        for name in "live", "ended":
            self.create(name, note=name, cents=1)
        self.put(without_note, more="migrate: {drop: [note]}")
        self.migrate()
        self.send("ended", "close")
        self.call("order.create", "skipping", machine=self.machine, machine_version=1,
                  attributes={"note": "s"})
        self.assertIn("declares it again", self.run_repair(*words, status=2).stderr)
        self.put(f"{without_note}, note: {{type: string}}")
        self.assertEqual(self.repair(*words, status=1)["repaired"], 1)
        self.assertEqual(self.problems(), [("live", "not_migrated")])
        self.migrate()
        self.repair(*words)
        self.assertEqual(self.values("note"), {"live": "live", "ended": "ended", "skipping": "s"})

    def test_other_migrations_are_not_mixed_in(self):
        self.put(MONEY)
        self.create("ended", note="n", cents=1)
        self.put("cents: {type: integer}", more="migrate: {drop: [note]}")
        self.migrate()
        self.send("ended", "close")
        self.put(MONEY, more="migrate: {set: {cents: cents * 100}}")
        self.repair("--migration", 2, "--value", "note", status=1)
        self.assertEqual(self.problems(), [("ended", "converted")])
        self.call("order.create", "old", machine=self.machine, machine_version=2, attributes={"cents": 1})
        self.put(MONEY, more=OVERWRITE)
        self.migrate()
        self.repair("--migration", 4, "--value", "cents", status=1)
        self.assertEqual(self.problems(), [("old", "converted")])

    def end_after_wrong_version(self):
        self.put("cents: {type: integer}, note: {type: string}")
        self.create("ended", cents=900, note="fragile")
        self.put("cents: {type: integer}", more="migrate: {drop: [note], set: {cents: 0}}")
        self.migrate()
        self.send("ended", "close")

    def test_the_rename_in_one_repair_does_not_count_as_another(self):
        self.end_after_wrong_version()
        self.put("total: {type: integer}, note: {type: string}", more="migrate: {attributes: {cents: total}}")
        for name in "note", "total":
            self.assertEqual(self.repair("--migration", 2, "--value", name)["repaired"], 1)
        self.assertEqual((self.values("note"), self.values("total")), ({"ended": "fragile"}, {"ended": 900}))
        rerun = self.repair("--migration", 2, "--value", "note", "--value", "total")
        self.assertEqual((rerun["repaired"], rerun["already_repaired"]), (0, 1))

    def test_an_ended_order_gains_no_default(self):
        self.end_after_wrong_version()
        self.put("cents: {type: integer}, note: {type: string}, fee: {type: integer}",
                 more="migrate: {default: {fee: 7000}}")
        self.assertEqual(self.repair("--migration", 2, "--value", "note", status=1)["repaired"], 0)
        self.assertEqual(self.problems(), [("ended", "converted")])

    def test_a_repaired_value_skips_no_conversion(self):
        self.end_after_wrong_version()
        self.put("cents: {type: integer}, note: {type: string}", more="migrate: {set: {cents: cents * 10}}")
        self.assertEqual(self.repair(*CENTS, "--value", "note", status=1)["repaired"], 0)
        self.assertEqual(self.problems(), [("ended", "converted")])

    def test_a_pending_inverse_set_is_not_preempted(self):
        self.put(MONEY)
        self.create("live", cents=900)
        self.put(MONEY, more="migrate: {set: {cents: cents + 500}}")
        self.migrate()
        self.put(MONEY, more="migrate: {set: {cents: cents - 500}}")
        self.repair(*CENTS, status=1)
        self.assertEqual(self.problems(), [("live", "not_migrated")])
        self.migrate()
        self.assertEqual(self.repair(*CENTS, status=1)["repaired"], 0)
        self.assertEqual(self.problems(), [("live", "set_later")])
        self.assertEqual(self.values("cents"), {"live": 900})

    def test_a_later_version_gives_the_old_value_by_chance(self):
        self.put(MONEY)
        for name in "two-steps", "written":
            self.create(name, cents=500)
        self.put(MONEY, more=OVERWRITE)
        self.migrate()
        self.amend("written", cents=0)  # A client saves the value that it has read.
        self.call("order.create", "one-step", machine=self.machine, machine_version=1,
                  attributes={"cents": 500})
        self.put(MONEY, more="migrate: {set: {cents: cents + 500}}")
        self.migrate()
        self.assertEqual(list(self.values("cents").values()), [500] * 3)  # Each owes 1,000.
        self.assertEqual(self.repair(*CENTS, status=1)["repaired"], 0)
        self.assertEqual(dict(self.problems()),
                         {"one-step": "converted", "two-steps": "set_later", "written": "set_later"})

    def test_a_later_version_gives_a_dropped_value_by_chance(self):
        self.put(MONEY)
        self.create("live", cents=500, note="n")
        self.put("", more="migrate: {drop: [cents, note]}")
        self.migrate()
        self.put(MONEY, more="migrate: {set: {cents: cents + 500}, default: {note: '\"n\"'}}")
        self.migrate()
        self.assertEqual(self.orders()["live"].attributes, {"cents": 500, "note": "n"})
        self.repair("--migration", 2, "--value", "note")  # The old value would have overridden the default.
        self.assertEqual(self.repair(*CENTS, status=1)["repaired"], 0)
        self.assertEqual(self.problems(), [("live", "converted")])

    def test_the_repair_of_another_migration_does_not_count(self):
        self.put("cents: {type: integer}, fee: {type: integer}")
        self.create("live", fee=250)
        self.put("cents: {type: integer}", more="migrate: {drop: [fee]}")
        self.migrate()
        self.put("cents: {type: integer}, fee: {type: integer}", more="migrate: {default: {fee: 0}}")
        self.migrate()
        self.repair("--migration", 3, "--value", "fee")
        summary = self.repair("--migration", 2, "--value", "fee", status=1)
        self.assertEqual((summary["already_repaired"], self.problems()), (0, [("live", "set_later")]))

    def test_a_personal_value_that_is_due_stays_away(self):
        self.put(PERSON)
        self.create("ended", address="Hill Road")
        self.put(PERSON, more="migrate: {set: {address: nil}}")
        self.migrate()
        self.send("ended", "close")
        # Otherwise the erasure could run during the repair.
        self.ctl("keep", "hold", self.machine, "--machine", self.machine, token=self.admin)
        self.put(PERSON, more="forget: 1s")
        words = ("--migration", 2, "--value", "address", "--requests", self.requests)
        harness.eventually(lambda: "due" in self.run_repair(*words, "--dry-run").stdout, what="the period")
        self.assertEqual(self.repair(*words)["reasons"], {"due": 1})

    def test_an_undone_repair_is_repeated(self):
        self.put(MONEY, BILLING)
        self.create("live", cents=900)
        self.put(MONEY, BILLING, OVERWRITE)
        self.migrate()
        self.repair(*CENTS)
        self.undo_repairs()
        self.send("live", "bill")
        summary = self.repair(*CENTS, status=1)
        self.assertEqual((summary["repaired"], summary["used"], self.values("cents")), (1, 1, {"live": 900}))

    def test_an_event_has_booked_an_emptied_value(self):
        attributes = "goods: {type: counts}"
        events = "receive: {from: OPEN, accepts: [goods], supplies: {stock: goods}}"
        self.put(attributes, events)
        for name in "received", "resent":
            self.create(name, goods={"mug": 2})
        self.put(attributes, events, "migrate: {set: {goods: nil}}")
        self.migrate()
        self.send("received", "receive")
        self.call("order.transition", "resent", event="receive", attributes={"goods": {"mug": 2}})
        self.assertEqual(self.repair("--migration", 2, "--value", "goods", status=1)["used"], 2)

    def test_readers_of_a_value_that_is_computed_from_the_wrong_one(self):
        events = BILLING + ", reduce: {from: OPEN, set: {cents: cents - 1}}"
        self.put(MONEY, events)
        for name in "reduced", "repriced":
            self.create(name, cents=100)
        self.put(MONEY, events, OVERWRITE)
        self.migrate()
        self.send("reduced", "reduce")
        seq = self.send("reduced", "bill")["seq"]
        self.send("repriced", "reduce")
        self.send("repriced", "reprice", cents=99)
        self.send("repriced", "bill")
        self.repair(*CENTS, status=1)
        self.assertEqual([name for name, code in self.problems() if code == "used"],
                         ["reduced", "reduced", "repriced"])
        self.assertIn(f'"seq":{seq},', self.refused_file.read_text())

    def test_each_skipped_value_is_reported(self):
        attributes = "cents: {type: integer}, tax: {type: integer}"
        self.put(attributes)
        self.create("edited", cents=100, tax=19)
        self.put(attributes, more="migrate: {set: {cents: 0, tax: 0}}")
        self.migrate()
        self.amend("edited", cents=1, tax=1)
        summary = self.repair(*CENTS, "--value", "tax", status=1)
        self.assertEqual((summary["skipped"], summary["reasons"]), (1, {"set_later": 1}))
        self.assertEqual(self.problems(), [("edited", "set_later")] * 2)
        for name in "cents", "tax":
            self.assertIn(f'"attribute":"{name}"', self.refused_file.read_text())

    def test_the_events_of_a_wrong_owner_are_listed(self):
        attributes = "buyer: {type: string, indexed: true}, payer: {type: string, indexed: true}"
        owners = "owners: {customer: {is: buyer}, bank: {is: payer}}"
        events = ("cancel: {from: OPEN, to: DONE, roles: [customer]}, audit: {from: OPEN, roles: [bank]}, "
                  "give: {from: OPEN, requires: [buyer], roles: [customer]}")
        self.put(attributes, events, owners)
        for name in "cancel", "give", "audit":
            self.create(name, buyer="c-1", payer="c-2")
        self.put(attributes, events, owners + "\nmigrate: {set: {buyer: payer}}")
        self.migrate()
        token = self.ctl("access", "put", "portal", "--may", "write,impersonate", "--role", "customer",
                         "--role", "bank", token=self.admin).stdout.strip()
        for event, *more in ("cancel",), ("give", "-a", "buyer=c-3"), ("audit",):
            self.ctl("order", "transition", self.id_of(event), event, "--actor", "c-2", *more, token=token)
        self.repair("--migration", 2, "--value", "buyer", status=1)
        self.assertEqual(self.problems(), [("cancel", "used"), ("give", "set_later"), ("give", "used")])
        self.assertEqual(self.values("buyer"), {"cancel": "c-1", "give": "c-3", "audit": "c-1"})

    def test_a_required_attribute_returns_as_an_optional_one(self):
        required = "prices: {type: amounts, required: true, immutable: true}"
        self.put(required)
        self.create("old", prices={"mug": 950})
        self.put("", more="migrate: {drop: [prices]}")
        self.migrate()
        self.create("new")
        self.put("prices: {type: amounts, immutable: true}")
        self.ctl("machine", "migrate", self.machine, token=self.admin)
        self.repair("--migration", 2, "--value", "prices")
        self.assertEqual(self.values("prices"), {"old": {"mug": 950}})

        self.put(required)
        refused = self.ctl("machine", "migrate", self.machine, "--accept=rules", token=self.admin, status=4)
        self.assertIn(self.id_of("new"), refused.stdout + refused.stderr)
        self.amend("new", prices={"mug": 900})
        self.ctl("machine", "migrate", self.machine, "--accept=rules", token=self.admin)
        self.assertEqual({order.machine_version for order in self.orders().values()}, {4})

    def test_renames_and_refusals(self):
        self.put("cents: {type: integer}")
        self.create("small", cents=5)
        self.create("large", cents=500)
        self.put("total: {type: integer}", more="migrate: {attributes: {cents: total}, set: {total: 0}}")
        self.migrate()
        self.put("amount: {type: integer, max: 100}", more="migrate: {attributes: {total: amount}}")
        self.migrate()
        self.repair("--migration", 2, "--value", "amount", status=1)
        self.assertEqual(self.values("amount"), {"small": 5, "large": 0})
        self.assertEqual(self.problems(), [("large", "invalid_attribute")])

    def test_personal_values_of_erased_orders_stay_away(self):
        self.put(PERSON)
        for name in "kept", "pending", "erased":
            self.create(name, address="Hill Road")
        self.put(PERSON, more="migrate: {set: {address: '\"unknown\"'}}")
        self.migrate()
        self.send("erased", "close")
        self.forget("request", "pending", "erased")
        summary = self.repair("--migration", 2, "--value", "address", "--requests", self.requests)
        self.assertEqual(summary["reasons"], {"requested": 2})
        self.assertEqual(self.values("address"), {"kept": "Hill Road", "pending": "unknown"})

    def test_a_long_history_is_skipped(self):
        self.put(MONEY, BILLING)
        for name, batches in ("long", 2), ("too_long", 20):
            self.create(name, cents=5)
            for _ in range(batches):
                self.call("order.batch", atomic=False,
                          operations=[{"op": "transition", "id": self.id_of(name), "event": "touch"}] * 1000)
        self.put(MONEY, BILLING, OVERWRITE)
        self.migrate()
        self.repair(*CENTS, status=1)
        self.assertEqual((self.problems(), self.values("cents")),
                         ([("too_long", "history_too_long")], {"long": 5, "too_long": 0}))

    def test_a_kill_and_a_rerun_with_a_racing_writer(self):
        names = [f"o{n}" for n in range(1000)]
        expected, is_done = dict.fromkeys(names, 5), threading.Event()

        def write():
            while not is_done.is_set():
                name = self.rng.choice(names)
                if self.rng.random() < 0.3:
                    expected[name] = self.rng.randrange(10, 99)
                    self.send(name, "reprice", cents=expected[name])
                else:
                    self.send(name, "touch")

        self.put(MONEY, BILLING)
        self.call("order.batch", atomic=False, operations=[
            {"op": "create", "id": self.id_of(name), "machine": self.machine, "attributes": {"cents": 5}}
            for name in names])
        self.put(MONEY, BILLING, OVERWRITE)
        self.migrate()
        start = self.send(names[0], "touch")["seq"]
        line = [harness.CTL, "-e", ",".join(self.cluster.addresses()), "order", "repair", self.machine,
                *map(str, CENTS)]
        with futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
            stack.callback(is_done.set)
            with harness.Process(line, env=os.environ | {"QUORDER_TOKEN": self.token}) as process:
                page = self.call("feed.read", from_seq=start + 1, wait_ms=60_000)
                process.kill()
            self.assertEqual(page["events"][0]["event"], "@amend")
            writer = pool.submit(write)
            summary = json.loads(self.run_repair(*CENTS, "-o", "json", status=None).stdout)
            is_done.set()
            writer.result()
        self.assertGreater(summary["already_repaired"], 0)
        self.assertLessEqual(set(summary["reasons"]), {"set_later"})
        self.assertEqual(self.values("cents"), expected)
        feed = self.ctl("feed", "tail", "--no-follow", "--from-seq", start, "-o", "jsonl", token=self.admin)
        repaired = [event["id"] for event in map(json.loads, feed.stdout.splitlines())
                    if event["event"] == "@amend"]
        self.assertEqual(len(repaired), len(set(repaired)))

    def test_usage_errors(self):
        self.put(MONEY)
        for words in ((), ("--removed",), ("--removed", *CENTS), ("--migration", 2), CENTS, ("--erased", ""),
                      (*CENTS, "--from", "127.0.0.1:1"), (*CENTS, "--repaired", self.requests)):
            self.run_repair(*words, status=2)


class Retention(Repairing):
    def remove_all(self, attributes, events="", more="keep: 400d"):
        """Lets retention remove all events and all ended orders, and then corrects the period."""
        self.put(attributes, events, "keep: 1s")
        harness.eventually(lambda: not any(order.final for order in self.orders().values()),
                           what="the removal")
        harness.eventually(lambda: not any(self.call("order.history", name)["events"]
                                           for name in self.orders()),
                           what="the removal of the events")
        if more:
            self.put(attributes, events, more)

    def test_ended_orders_return(self):
        self.put(REQUIRED)
        for name in "plain", "reused", "listed", "erased", "interrupted":
            self.create(name, "close", address="Hill Road", age=40, cents=LARGE)
        self.create("live", address="Hill Road", age=40)
        self.forget("request", "erased")
        before, first = self.orders(), self.start_test_node()
        self.send("live", "close")
        self.create("new", "close", address="New Road", age=40)
        second = self.start_test_node()
        self.remove_all(REQUIRED, more="")
        self.assertEqual(self.repair("--removed", *second)["reasons"], {"due": 7})

        self.put(REQUIRED, more="keep: 400d")
        self.create("reused", address="Other Road", age=20)
        self.call("order.create", "interrupted", machine=self.machine, state="DONE",
                  created_at=before["interrupted"].created_at, request_id="order-repair.removed.erase",
                  attributes={"address": "erased", "age": 18, "cents": LARGE})
        self.requests.write_text(f"{self.id_of('listed')}\n")
        with self.consumers(by_state=("--state", "DONE"), by_entry=("--enters", "DONE")):
            summary = self.repair("--removed", *first, status=1)
            self.assertEqual(summary["consumers"], ["by_state"])
            self.assertEqual({one["name"]: one["lag"] > 0 for one in self.call("consumer.list")["consumers"]},
                             {"by_state": True, "by_entry": False})
        self.assertEqual((summary["repaired"], summary["without_personal"], summary["complete"]),
                         (3, 2, False))
        self.assertRegex(summary["not_repaired"], "request ids, orders that the test node never had")
        self.assertEqual(self.problems(), [("live", "too_new"), ("reused", "id_reused")])
        self.assertEqual(self.values("address"), {"plain": "Hill Road", "reused": "Other Road"})
        self.assertEqual(self.values("cents"),
                         dict.fromkeys(("plain", "listed", "erased", "interrupted"), LARGE))
        plain = self.orders()["plain"]
        self.assertEqual((plain.created_at, plain.entered_at, plain.machine_version),
                         (before["plain"].created_at, before["plain"].entered_at, 1))

        summary = self.repair("--removed", *second, status=1)
        self.assertEqual((summary["repaired"], summary["already_repaired"], summary["complete"]),
                         (2, 4, True))
        self.assertEqual(self.values("address").keys(), {"plain", "reused", "live", "new"})

    def test_a_later_test_node_contradicts_an_import(self):
        self.put(MONEY)
        for name in "plain", "amended", "reopened":
            self.create(name, "close", cents=100)
        first = self.start_test_node()
        self.amend("amended", cents=60)
        self.call("order.amend", "reopened", state="OPEN", reason="test")
        second = self.start_test_node()
        self.send("reopened", "close")
        self.remove_all(MONEY)
        self.assertEqual(self.repair("--removed", *first, status=1)["repaired"], 3)
        self.assertEqual(self.repair("--removed", *second, status=1)["already_repaired"], 1)
        self.assertEqual(self.problems(), [("amended", "differs"), ("reopened", "differs")])

    def test_due_erasures_refused_imports_and_foreign_orders(self):
        attributes = f"{REQUIRED}, years: {{type: integer, max: age}}"
        self.put(attributes)
        self.create("old", "close", address="Hill Road", age=40, cents=1)
        self.create("refused", "close", address="Hill Road", age=40, years=30)  # Above the placeholder.
        node = self.start_test_node()
        harness.ctl("-e", node[1], "--secret-file", node[3], "order", "import", "-", "-m", self.machine,
                    input=f"id,state,address,age\n{self.id_of('foreign')},DONE,Hill Road,40\n")
        self.remove_all(attributes, more="keep: 400d\nforget: 1s")
        self.assertEqual(self.repair("--removed", *node, status=1)["without_personal"], 1)
        self.assertEqual(self.problems(), [("foreign", "not_removed"), ("refused", "invalid_attribute")])
        self.assertEqual(self.orders()["old"].attributes, {"cents": 1})

    def test_an_imported_order_may_have_passed_a_wrong_migration(self):
        self.put(MONEY)
        self.create("ended", cents=900)
        self.put(MONEY, more=OVERWRITE)
        self.migrate()
        self.send("ended", "close")
        node = self.start_test_node()
        self.remove_all(MONEY)
        self.assertEqual(self.repair("--removed", *node, status=None)["repaired"], 1)
        self.repair(*CENTS, status=1)
        self.assertEqual(self.problems(), [("ended", "history_removed")])

    def test_a_migration_whose_history_is_removed(self):
        self.put(MONEY)
        for name in "early", "late":
            self.create(name, cents=5)
        node = self.start_test_node()
        self.put(MONEY, more=OVERWRITE)
        self.call("order.amend", "early", machine_version=2, migration=True, reason="test")
        self.remove_all(MONEY)
        self.call("order.amend", "late", machine_version=2, migration=True, reason="test")
        self.repair(*CENTS, status=1)
        self.assertEqual(self.problems(), [("early", "history_removed"), ("late", "history_removed")])
        self.repair(*CENTS, *node, status=1)
        self.assertEqual(self.values("cents"), {"early": 0, "late": 5})
