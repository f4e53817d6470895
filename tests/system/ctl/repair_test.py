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
MONEY = "cents: {type: integer}"
WRONG = ("--erased", "cleanup")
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
                  "guests: {type: counts}, "
                  "number: {type: integer, personal: true}, address: {type: string, personal: true}")
        self.put(f"{others}, customer: {{type: string, personal: true}}")
        people = {"loose": {"phone": "+43 (1) 234-56"},
                  "listed": {"mails": ["a@example.org", "b@example.org"]},
                  "numbered": {"number": LARGE}, "renamed": {"customer": "Müller, Jo"}, "a=b": {},
                  "counted": {"guests": {"ann": 1, "bob": 2}}, "other": {"number": LARGE + 1}}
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
                f"client=\"Müller, Jo\"\r\n\t{self.id_of('a=b')}\r\ncustomer:=\"absent\"\r\nguests=bob")
        for encoding in "utf-8-sig", "utf-16", "windows-1252":
            self.requests.write_bytes(text.encode(encoding))
            self.assertEqual(self.repair(*WRONG, *node, "--encoding=cp1252")["reasons"], {"requested": 6})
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
        self.assertIn("never restores the erased values", self.run_repair("--erased", "timer", *node).stdout)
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
        pki.issue("ca", extensions=["basicConstraints=critical,CA:TRUE"])
        pki.issue("repairer", issuer="ca")
        node = self.start_test_node("--tls-cert-file", pki.cert("node"), "--tls-key-file", pki.key("node"),
                                    "--tls-client-ca-file", pki.cert("ca"), "--tls-required", "false")
        self.forget("cleanup", "a")
        tls = {"QUORDER_FROM_CA_FILE": str(pki.cert("node"))}
        self.assertIn("certificate", self.run_repair(*WRONG, *node, "-t", "1s", env=tls, status=3).stderr)
        tls["QUORDER_FROM_SERVER_NAME"] = "copy.example.org"
        self.run_repair(*WRONG, *node, "--dry-run", env=tls)

        harness.ctl("-e", node[1], "--secret-file", node[3], "cluster", "open", "--without-report")
        bare = (*WRONG, *node[:2], *node[4:])
        self.run_repair(*bare, env=tls, status=7)
        self.run_repair(*bare, env=tls | {"QUORDER_FROM_CERT_FILE": str(pki.cert("repairer")),
                                          "QUORDER_FROM_KEY_FILE": str(pki.key("repairer"))})
        self.assertEqual(self.values("address"), {"a": "a Road"})

    def test_a_staging_copy_is_rejected(self):
        self.put(PERSON, MOVE)
        self.create("a", address="Hill Road")
        node = self.start_test_node()
        for words in (("cluster", "open", "--without-report"), ("timeouts", "resume"),
                      ("order", "transition", self.id_of("a"), "move", "-a", "address=Test Road")):
            harness.ctl("-e", node[1], "--secret-file", node[3], *words)
        self.send("a", "close")
        self.forget("cleanup", "a")
        result = self.run_repair(*WRONG, *node, status=None)
        self.assertEqual((result.returncode, self.values("address")), (2, {}))
        self.assertIn("staging", result.stderr)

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


class Histories(Repairing):
    def test_the_events_of_a_former_repair_of_a_migration(self):
        """0.9.0 has stored such amendments, which could also migrate an ended order."""
        self.put(PERSON)
        for name in "before", "between", "after":
            self.create(name, "close", address="Hill Road")
        self.put(f"{PERSON}, {MONEY}")

        def restore_cents(name):
            self.call("order.amend", name, attributes={"cents": 5}, machine_version=2, migration=True,
                      reason="repair", request_id="order-repair.migrated.2.1")

        restore_cents("before")
        node = self.start_test_node()
        restore_cents("between")
        self.forget("cleanup", *self.orders())
        restore_cents("after")
        self.assertEqual(self.repair(*WRONG, *node, status=1)["already_repaired"], 0)
        self.assertEqual(self.problems(), [("between", "too_new")])
        self.assertEqual(self.values("address"), {"before": "Hill Road", "after": "Hill Road"})
        self.assertEqual(self.values("cents"), dict.fromkeys(self.orders(), 5))

    def test_a_converted_value_is_skipped(self):
        self.put(PERSON)
        self.create("a", "close", address="Hill Road", customer="c-1")
        node = self.start_test_node()
        self.forget("cleanup", "a")
        self.put(PERSON, more="migrate: {set: {address: nil}}")
        self.call("order.amend", "a", machine_version=2, migration=True, reason="test")
        self.repair(*WRONG, *node, status=1)
        self.assertEqual(self.problems(), [("a", "converted")])
        self.assertEqual(self.orders()["a"].attributes, {"customer": "c-1"})

    def test_a_long_history_is_skipped(self):
        self.put(PERSON, "touch: {from: OPEN}")
        for name, batches in ("long", 2), ("too_long", 20):
            self.create(name, address="Hill Road")
            for _ in range(batches):
                self.call("order.batch", atomic=False,
                          operations=[{"op": "transition", "id": self.id_of(name), "event": "touch"}] * 1000)
            self.send(name, "close")
        node = self.start_test_node()
        self.forget("cleanup", "long", "too_long")
        self.repair(*WRONG, *node, status=1)
        self.assertEqual((self.problems(), self.values("address")),
                         ([("too_long", "history_too_long")], {"long": "Hill Road"}))

    def test_a_kill_and_a_rerun_with_a_racing_writer(self):
        names = [f"o{n}" for n in range(1000)]
        expected, is_done = dict.fromkeys(names, "Hill Road"), threading.Event()

        def write():
            while not is_done.is_set():
                name = self.rng.choice(names)
                if self.rng.random() < 0.3:
                    expected[name] = f"{self.rng.randrange(99)} New Road"
                    self.amend(name, address=expected[name])
                else:
                    self.amend(name, cents=1)

        self.put(f"{PERSON}, {MONEY}")
        self.call("order.batch", atomic=False, operations=[
            {"op": "create", "id": self.id_of(name), "machine": self.machine, "state": "DONE",
             "attributes": {"address": "Hill Road", "customer": "c-1"}} for name in names])
        node = self.start_test_node()
        self.ctl("order", "forget", "-", "--reason", "cleanup", token=self.admin,
                 input="".join(f"{self.id_of(name)}\n" for name in names))
        start = self.call("order.amend", names[0], reason="test")["seq"]
        line = [harness.CTL, "-e", ",".join(self.cluster.addresses()), "order", "repair", self.machine,
                *WRONG, *node]
        with futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
            stack.callback(is_done.set)
            with harness.Process(line, env=os.environ | {"QUORDER_TOKEN": self.token}) as process:
                page = self.call("feed.read", from_seq=start + 1, wait_ms=60_000)
                process.kill()
            self.assertEqual(page["events"][0]["event"], "@amend")
            writer = pool.submit(write)
            summary = json.loads(self.run_repair(*WRONG, *node, "-o", "json").stdout)
            is_done.set()
            writer.result()
        self.assertGreater(summary["already_repaired"], 0)
        self.assertEqual(self.values("address"), expected)
        feed = self.ctl("feed", "tail", "--no-follow", "--from-seq", start, "-o", "jsonl", token=self.admin)
        repaired = [event["id"] for event in map(json.loads, feed.stdout.splitlines())
                    if event.get("reason") == "repair"]
        self.assertEqual(sorted(repaired), sorted(map(self.id_of, names)))

    def test_usage_errors(self):
        self.put(PERSON)
        node = "--from", self.cluster.address(1), "--requests", self.requests
        for words, message in (((), "either"), (("--removed", *WRONG), "either"), (("--removed",), "--from"),
                               (("--erased", ""), "the reason"), ((*WRONG, *node[:2]), "--requests"),
                               ((*WRONG, *node, "--repaired", self.requests), "separate file")):
            self.assertIn(message, self.run_repair(*words, status=2).stderr)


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
