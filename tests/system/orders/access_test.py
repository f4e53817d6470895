"""
Goal: as soon as a change of the rights of a principal (a user or service) is acknowledged, it is effective on
all members.
Method: in a cluster with a secret, the built-in principal root creates other principals. Connections with
their tokens send allowed and forbidden requests to the leader and to followers.
"""

import hashlib
import hmac
import http.client
import os
import secrets
import time

import harness

TICKET = """
machine: ticket
version: 1
attributes: {note: {type: string}}
states: {OPEN: {}, TAKEN: {}, DONE: {final: true}}
initial: OPEN
events:
  touch: {from: OPEN, accepts: [note]}
  take: {from: OPEN, to: TAKEN, roles: [clerk]}
  close: {from: TAKEN, to: DONE, roles: [clerk]}
  expire: {from: OPEN, to: DONE, roles: []}
"""
VISIT = """
machine: visit
version: 1
attributes: {seat: {type: string}}
resources: {seat: seat}
states: {BOOKED: {holds: [seat]}, OVER: {final: true}}
initial: BOOKED
events: {leave: {from: BOOKED, to: OVER}}
"""
LETTER = """
machine: letter
version: 1
keep: 1s
attributes: {to: {type: string, personal: true, indexed: true}}
states: {SENT: {}, READ: {final: true}}
initial: SENT
events: {read: {from: SENT, to: READ}}
"""
EXPENSE = """
machine: expense
version: 1
attributes: {approver: {type: string, required: true}}
states: {ASKED: {}, PAID: {final: true}}
initial: ASKED
events: {approve: {from: ASKED, to: PAID, when: actor = approver}}
"""
# Each event of a courier has an effect on a vault.
VAULT = """
machine: vault
version: 1
attributes: {code: {type: string, unique: true}}
states: {SEALED: {}, OPENED: {final: true}}
initial: SEALED
events: {open: {from: SEALED, to: OPENED}, tap: {from: SEALED}}
"""
COURIER = """
machine: courier
version: 1
attributes: {vault: {type: string}, code: {type: string}}
states: {OUT: {}, BACK: {final: true}}
initial: OUT
events:
  open: {from: OUT, requires: [vault], then: [{order: vault, event: open}]}
  build: {from: OUT, requires: [vault, code], then: [{create: vault, id: vault, with: {code: code}}]}
  return: {from: OUT, to: BACK}
"""
ALARM = """
machine: alarm
version: 1
attributes: {old: {type: string}, new: {type: string}}
states: {SET: {timeout: {after: 1ms, event: ring}}, RUNG: {final: true}}
initial: SET
events:
  ring:
    from: SET
    to: RUNG
    then: [{order: old, event: stop, optional: true}, {create: siren, id: new, optional: true}]
"""
SIREN = """
machine: siren
version: 1
attributes: {volume: {type: integer}}
states: {READY: {}, LOUD: {}, QUIET: {final: true}}
initial: READY
events: {start: {from: READY, to: LOUD}, stop: {from: LOUD, to: QUIET}}
"""
QUORDERCTL = harness.BUILD / "tools" / "ctl" / "quorderctl"
QUORDERD = harness.BUILD / "src" / "server" / "quorderd"
EVERYTHING = ["read", "write", "amend", "operate", "admin"]


def digest(token):
    return hashlib.sha256(token.encode()).hexdigest()


class Connection(harness.Connection):
    """A connection that repeats requests after an election. It does not reconnect, because a new connection
    would first have to send its token again."""

    def call(self, method, **params):
        params = harness.Client.with_request_ids(method, params)

        def answer():
            try:
                return [self.wait(self.send(method, params))]
            except harness.Refused as refused:
                if refused.number not in harness.UNSETTLED:
                    raise
                return None

        return harness.eventually(answer, what=f"an answer to {method}")[0]


class Access(harness.Test):
    machines = (harness.TOGGLE, TICKET, VISIT, LETTER, EXPENSE, VAULT, COURIER)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.stop()  # All members must be stopped to introduce a secret.
        cls.secret = secrets.token_hex(32)
        cls.secret_file = cls.cluster.directory / "secret"
        cls.secret_file.touch(mode=0o600)
        cls.secret_file.write_text(cls.secret + "\n")
        cls.cluster.run("start", "--", "--secret-file", str(cls.secret_file), *harness.CALM)
        cls.cluster.leader()

    def tearDown(self):
        with self.root() as root:
            root.call("access.set", enabled=False)

    def root_token(self, late=0):
        at = str(int(time.time()) - late)
        proof = hmac.new(self.secret.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()
        return f"root.{at}.{proof}"

    def shown(self, token, n=None):
        """Connects with a token, by default to the leader."""
        address = self.cluster.address(self.cluster.leader() if n is None else n)
        connection = Connection(address, harness.HANG)
        connection.hello = connection.call("hello", token=token)
        return connection

    def root(self):
        return self.shown(self.root_token())

    def put(self, name, **keys):
        """Creates a principal and returns its token."""
        token = secrets.token_hex(16)
        with self.root() as root:
            root.call("access.put", name=name, tokens=[digest(token)], **keys)
        return token

    def turn_on(self):
        with self.root() as root:
            self.assertTrue(root.call("access.set", enabled=True)["changed"])
        self.cluster.caught_up()

    def test_root_needs_the_secret_and_the_time(self):
        with self.root() as root:
            self.assertEqual(root.hello["principal"], "root")
            self.assertFalse(root.call("access.set", enabled=False)["changed"])
        for token in (self.root_token(late=400), self.root_token()[:-1] + "g", "root.1.2", "x"):
            with self.shown(token) as stranger:  # Invalid tokens are ignored while access control is off.
                self.assertIsNone(stranger.hello["principal"])
                self.refused(102, stranger.call, "access.list")
                stranger.call("order.create", id=f"off-{token[-9:]}", machine="toggle")
        for params in ({"name": "root"}, {"name": "timer"}, {"name": "a", "may": ["fly"]},
                       {"name": "a", "tokens": ["00"]},
                       {"name": "a", "may": ["admin"], "machines": ["ticket"]}):
            with self.root() as root:
                self.refused(100, root.call, "access.put", **params)

    def test_wrong_tokens_are_slow_and_the_fifth_closes(self):
        self.turn_on()
        with self.cluster.connect(1) as connection:
            for _ in range(5):
                begun = time.monotonic()
                self.refused(102, connection.call, "hello", token="wrong")
                self.assertGreaterEqual(time.monotonic() - begun, 0.1)
            self.assertRaises(harness.Gone, connection.call, "ping")

    def test_a_wrong_token_is_rejected_despite_a_short_timeout(self):
        self.turn_on()
        with self.root() as connection:
            with self.assertRaises(harness.Refused) as caught:
                connection.wait(connection.send("hello", {"token": "wrong", "timeout_ms": 1}))
            self.assertEqual(caught.exception.number, 102)
            self.refused(102, connection.call, "access.list")

    def test_a_token_can_be_shown_before_it_is_added(self):
        """A service may connect before an administrator adds its token."""
        token = secrets.token_hex(16)
        with self.shown(token) as early:
            self.assertIsNone(early.hello["principal"])
            with self.root() as root:
                root.call("access.put", name="early", may=["write"], tokens=[digest(token)])
            self.turn_on()
            early.call("order.create", id="early-1", machine="toggle")
            self.refused(103, early.call, "order.get", id="early-1")

    def test_a_rejected_token_works_once_it_is_added(self):
        token = secrets.token_hex(16)
        self.turn_on()
        connections = [Connection(address) for address in self.cluster.addresses()]
        for early in connections:
            self.refused(102, early.call, "hello", token=token)
            self.refused(102, early.call, "order.list", machine="toggle")
        with self.root() as root:
            root.call("access.put", name="rejected", may=["read"], tokens=[digest(token)])
        self.cluster.caught_up()
        for early in connections:
            early.call("order.list", machine="toggle")
            self.assertEqual(early.call("hello")["principal"], "rejected")
            early.close()

    def test_connections_without_a_principal_close(self):
        token = self.put("idle")
        self.turn_on()
        with self.cluster.connect(1) as silent, self.cluster.connect(1) as stranger, \
                self.shown(token, 1) as client:
            stranger.call("ping")
            for connection in silent, stranger:
                self.assertEqual(connection.read_to_end(), ([], True))
            client.call("ping")

    def test_each_right_allows_its_methods(self):
        calls = {
            "read": ("order.list", {"machine": "toggle"}),
            "write": ("order.create", {"id": "w", "machine": "toggle"}),
            "amend": ("order.amend", {"id": "absent", "reason": "r"}),
            "operate": ("machine.put", {"source": TICKET}),
            "admin": ("access.list", {})}
        tokens = {right: self.put(f"only-{right}", may=[right]) for right in calls}
        self.turn_on()
        for n in self.cluster.all():
            with self.cluster.connect(n) as stranger:
                stranger.call("ping")
                self.refused(102, stranger.call, "cluster.status")
                for method, params in calls.values():
                    self.refused(102, stranger.call, method, **params)
            for held, token in tokens.items():
                with self.shown(token, n) as client:
                    self.assertEqual((client.hello["principal"], client.hello["may"]),
                                     (f"only-{held}", [held]))
                    client.call("cluster.status")
                    for right, (method, params) in calls.items():
                        if right == held:
                            try:
                                client.call(method, **params)
                            except harness.Refused as refused:
                                self.assertGreaterEqual(refused.number, 200)
                        else:
                            details = self.refused(103, client.call, method, **params)
                            self.assertEqual(details["needs"], right)

    def test_forgetting_needs_the_right_and_the_machine(self):
        eraser = self.put("eraser", may=["read", "write", "amend"], roles=["clerk"], machines=["ticket"])
        stranger = self.put("stranger", may=["read", "amend"], machines=["toggle"])
        author = self.put("author", may=["read", "write"])
        self.turn_on()
        forget = {"id": "person", "reason": "request of May"}
        with self.shown(eraser) as client:
            client.call("order.create", id="person", machine="ticket")
            for event in "take", "close":
                client.call("order.transition", id="person", event=event)
            self.assertEqual(client.call("order.forget", dry_run=True, **forget)["forgotten"], 1)
            self.assertEqual(client.call("order.forget", **forget)["forgotten"], 1)
            self.assertEqual(client.call("order.forgotten")["orders"], ["person"])
            last = client.call("order.history", id="person")["events"][-1]
            self.assertEqual((last["event"], last["actor"]), ("@forget", "eraser"))
        for token, needs in (stranger, "machine"), (author, "amend"):
            with self.shown(token) as client:
                self.assertEqual(self.refused(103, client.call, "order.forget", **forget)["needs"], needs)
                details = self.refused(103, client.call, "order.forget", dry_run=True, **forget)
                self.assertEqual(details["needs"], needs)
                details = self.refused(103, client.call, "order.forget", machine="letter",
                                       match={"to": "unknown"}, reason="a guess")
                self.assertEqual(details["needs"], needs)
        with self.shown(stranger) as client:
            self.assertEqual(client.call("order.forgotten")["orders"], [])
        with self.root() as root:
            records = root.call("audit.read", limit=1000)["records"]
        self.assertEqual([(record["principal"], record["target"]) for record in records
                          if record["method"] == "order.forget"], [("eraser", "person")])

    def test_spellings_need_the_right_to_read(self):
        eraser, reader = self.put("blind", may=["amend"]), self.put("seeing", may=["read", "amend"])
        with self.root() as root:
            loose = LETTER.replace("indexed: true", "indexed: loose").replace("keep: 1s", "")
            root.call("machine.put", source=loose.replace("letter", "card"))
            root.call("order.create", id="card", machine="card", attributes={"to": "e-va"})
        self.turn_on()
        for token in eraser, reader:
            with self.shown(token) as client, self.assertRaisesRegex(harness.Refused, "spellings") as refused:
                client.call("order.forget", machine="card", match={"to": "eva"}, reason="a guess")
            self.assertEqual("e-va" in str(refused.exception), token == reader)
        with self.shown(reader) as client:
            client.call("order.forget", machine="card", match={"to": "eva"}, spellings=["e-va"], reason="r")
        with self.root() as root:
            self.assertNotIn("e-va", repr(root.call("audit.read", limit=1000)))

    def test_operations_of_a_worker_need_the_right_to_write(self):
        reader = self.put("reader", may=["read"])
        with self.root() as root:
            root.call("consumer.put", name="mail", machines=["ticket"])
            root.call("order.create", id="mailed", machine="ticket")
        self.turn_on()
        with self.shown(reader) as client:
            done = {"name": "mail", "lease": client.call("consumer.take", name="mail")["lease"]}
            operations = [{"op": "transition", "id": "mailed", "event": "touch"}]
            details = self.refused(103, client.call, "consumer.done", operations=operations, **done)
            self.assertEqual(details["needs"], "write")
            self.assertEqual(client.call("consumer.done", **done)["results"], [])

    def test_a_principal_with_machines_cannot_use_the_lease_of_a_worker(self):
        limited = self.put("limited", may=["read"], machines=["toggle"])
        self.turn_on()
        with self.root() as root, self.shown(limited) as client:
            root.call("consumer.put", name="billing", machines=["ticket"])
            root.call("order.create", id="billed", machine="ticket")
            lease = {"name": "billing", "lease": root.call("consumer.take", name="billing")["lease"]}
            for method in "consumer.renew", "consumer.done":
                self.assertEqual(self.refused(103, client.call, method, **lease)["needs"], "machine")
            self.assertFalse(root.call("consumer.done", **lease)["replayed"])

    def test_stock_needs_a_role_and_hides_other_machines(self):
        erp = self.put("erp", may=["read", "write"], roles=["warehouse"], machines=["stock"])
        till = self.put("till", may=["read", "write"], machines=["ticket", "stock"])
        viewer = self.put("viewer", may=["read"], machines=["ticket"])
        mugs = {"kind": "stock", "name": "mug"}
        booking = {"id": "mugs", "machine": "stock", "reason": "late", "attributes": {"received": {"mug": 2}}}
        with self.root() as root:
            root.call("machine.put", source=harness.definition("stock").read_text())
            root.call("resource.put", capacity=1, **mugs)
        self.turn_on()
        with self.shown(till) as client:
            self.assertEqual(self.refused(103, client.call, "order.create", **booking)["needs"], "role")
        with self.shown(erp) as client:
            client.call("order.create", **booking)
            change, put = client.call("resource.history", **mugs)["changes"]
            self.assertEqual((change["id"], change["actor"], change["reason"]), ("mugs", "erp", "late"))
        with self.shown(viewer) as client:
            hidden = dict.fromkeys(("id", "machine", "event", "actor", "reason"))
            self.assertEqual(client.call("resource.history", **mugs)["changes"], [{**change, **hidden}, put])
            self.assertEqual(client.call("feed.read", from_seq=1, resources=["stock"])["events"], [])

    def test_roles_machines_and_actors(self):
        clerk = self.put("clerk", may=["read", "write"], roles=["clerk"], machines=["ticket"])
        guest = self.put("guest", may=["read", "write", "impersonate"])
        self.turn_on()
        with self.shown(guest) as client:
            client.call("order.create", id="t-1", machine="ticket")
            client.call("order.create", id="other", machine="toggle")
            details = self.refused(103, client.call, "order.transition", id="t-1", event="take")
            self.assertEqual((details["needs"], details["roles"]), ("role", ["clerk"]))
            details = self.refused(103, client.call, "order.take", machine="ticket", state="OPEN",
                                   event="take", wait_ms=100)
            self.assertEqual(details["needs"], "role")
            client.call("order.transition", id="t-1", event="touch", actor="eva")
            event = client.call("order.history", id="t-1")["events"][-1]
            self.assertEqual((event["actor"], event["principal"]), ("eva", "guest"))
        with self.shown(clerk) as client:
            for method, params in (("order.get", {"id": "other"}), ("order.list", {"machine": "toggle"}),
                                   ("order.create", {"id": "x", "machine": "toggle"})):
                self.assertEqual(self.refused(103, client.call, method, **params)["needs"], "machine")
            details = self.refused(103, client.call, "order.transition", id="t-1", event="touch",
                                   actor="eva")
            self.assertEqual(details["needs"], "impersonate")
            self.refused(103, client.call, "order.transition", id="t-1", event="expire")
            taken = client.call("order.take", machine="ticket", state="OPEN", event="take", limit=10)
            self.assertIn("t-1", [order["id"] for order in taken["orders"]])
            event = client.call("order.history", id="t-1")["events"][-1]
            self.assertEqual(event["actor"], "clerk")
            self.assertNotIn("principal", event)
            machines = {event["machine"] for event in client.call("feed.read", from_seq=1)["events"]}
            self.assertEqual(machines, {"ticket"})

    def test_errors_show_nothing_of_other_machines(self):
        token = self.put("courier", may=["read", "write", "amend"], machines=["courier"])
        tap = {"id": "v-1", "event": "tap", "request_id": "tap"}
        batch = {"atomic": True, "request_id": "both", "operations": [
            {"op": "create", "id": "c-1", "machine": "courier"},
            {"op": "transition", "id": "v-1", "event": "tap"}]}
        with self.root() as root:
            root.call("order.create", id="v-1", machine="vault", attributes={"code": "7"})
            root.call("order.create", id="v-2", machine="vault")
            root.call("order.transition", id="v-2", event="open")
            root.call("order.transition", **tap)
            root.call("order.batch", **batch)
        self.turn_on()
        operations = [("create", {"id": "v-1", "machine": "courier"}),
                      ("transition", {"id": "v-1", "event": "unknown"}),
                      ("transition", {"id": "v-1", "event": "tap", "expect_version": 99})]
        operations += [("transition", {"id": "c-1", "event": event, "attributes": attributes})
                       for event, attributes in (("open", {"vault": "v-2"}),
                                                 ("build", {"vault": "v-1", "code": "8"}),
                                                 ("build", {"vault": "v-3", "code": "7"}))]
        calls = [(f"order.{op}", params) for op, params in operations]
        calls += [("order.batch", {"atomic": True, "operations": [{"op": op, **params}]})
                  for op, params in operations]
        calls += [("order.transition", tap), ("order.transition", {**tap, "event": "open"}),
                  ("order.batch", batch), ("order.forget", {"id": "v-2", "reason": "r"}),
                  ("order.amend", {"id": "v-1", "reason": "r", "expect_version": 99}),
                  ("order.amend", {"id": "v-1", "reason": "r", "request_id": "tap"}),
                  ("order.amend", {"id": "v-1", "reason": "r", "dry_run": True})]
        with self.shown(token) as client:
            for method, params in calls:
                details = self.refused(103, client.call, method, **params)
                self.assertEqual(details["needs"], "machine")
                self.assertLessEqual(set(details), {"code", "applied", "needs", "index", "order"})
            each = client.call("order.batch", atomic=False,
                               operations=[{"op": op, **params} for op, params in operations])
            self.assertEqual(repr(each).count("'needs': 'machine'"), len(operations))
            listed = client.call("order.refusals", id="c-1")["refusals"]
            self.assertEqual(repr(listed).count("'needs': 'machine'"), 9)
            self.assertNotRegex(repr([each, listed]), "SEALED|OPENED|version")
            self.assertEqual(client.call("order.refusals", codes=["invalid_transition"])["refusals"], [])
            own = self.refused(202, client.call, "order.transition", id="c-1", event="unknown")
            self.assertEqual(own["from"], "OUT")
        with self.root() as root:  # An operator still sees why the effect has failed.
            self.assertIn("OPENED", repr(root.call("order.refusals", id="c-1")))

    def test_warnings_about_actors_end_with_access_control(self):
        def warnings():
            with self.root() as root:
                return [repr(root.call("machine.put", source=source)).count("only while access control")
                        for source in (TICKET, EXPENSE)]

        def printed(source=EXPENSE):
            return harness.run([QUORDERCTL, "--endpoints", ",".join(self.cluster.addresses()),
                                "--secret-file", self.secret_file, "machine", "put", "-"], input=source,
                               check=True, capture_output=True, text=True, timeout=harness.HANG).stderr

        self.assertEqual(warnings(), [0, 1])  # Only EXPENSE has a condition on `actor`.
        self.assertNotIn("only while access control", printed(TICKET))
        self.assertIn("only while access control", printed())
        self.turn_on()
        self.assertEqual(warnings(), [0, 0])
        self.assertNotIn("only while access control", printed())

    def test_lost_effects_follow_the_order_that_caused_them(self):
        tokens = {name: self.put(f"of-{name}", may=["read"], machines=[name]) for name in ("alarm", "siren")}
        with self.root() as root:
            root.call("machine.put", source=SIREN)
            root.call("machine.put", source=ALARM)
            stricter = SIREN.replace("version: 1", "version: 2").replace("integer", "integer, required: true")
            [warning] = root.call("machine.put", source=stricter)["warnings"]
            self.assertRegex(warning["why"], "requires `volume`, so it refuses .* machine `alarm`")
            root.call("order.create", id="busy", machine="siren", attributes={"volume": 1})
            root.call("order.create", id="a-1", machine="alarm", attributes={"old": "busy"})
            listed = harness.eventually(lambda: root.call("order.refusals", machine="alarm")["refusals"])
        self.assertEqual([(one["id"], one["event"], one["actor"], one["code"], one["details"]["effect"],
                           one["details"]["order"]) for one in listed],
                         [("a-1", "ring", "timer", "invalid_attribute", "create", "a-1.new.2"),
                          ("a-1", "ring", "timer", "invalid_transition", "stop", "busy")])
        lost = 'quorder_lost_effects_total{machine="alarm",event="ring",result="invalid_attribute"}'
        self.assertEqual(sum(self.cluster.metric(n, lost) or 0 for n in self.cluster.all()), 1)
        self.turn_on()
        with self.shown(tokens["siren"]) as client:
            self.assertEqual(client.call("order.refusals")["refusals"], [])
        with self.shown(tokens["alarm"]) as client:
            self.assertEqual(client.call("order.refusals")["refusals"][1]["details"],
                             {"code": "forbidden", "applied": False, "needs": "machine", "order": "busy",
                              "effect": "stop"})
        with self.root() as root:
            root.call("order.forget", id="a-1", reason="r")
            self.assertEqual(root.call("order.refusals", machine="alarm")["refusals"], [])

    def test_a_dry_run_needs_the_right_to_read(self):
        blind, seeing = self.put("blind", may=["amend"]), self.put("seeing", may=["amend", "read"])
        amend = {"id": "tried", "reason": "r"}
        with self.root() as root:
            root.call("order.create", id="tried", machine="ticket")
        self.turn_on()
        with self.shown(blind) as client:
            details = self.refused(103, client.call, "order.amend", dry_run=True, **amend)
            self.assertEqual(details["needs"], "read")
            client.call("order.amend", **amend)
        with self.shown(seeing) as client:
            self.assertEqual(client.call("order.amend", dry_run=True, **amend)["state"], "OPEN")

    def test_the_list_names_the_newest_token(self):
        steps = (("5", "5"), ("51", "1"), ("519", "9"), ("19", "9"), ("1923", None), ("23", None),
                 ("234", "4"), (None, "4"), ("", None))
        with self.root() as root:
            for tokens, newest in steps:
                keys = {"may": ["read"]} if tokens is None else {"tokens": [digest(one) for one in tokens]}
                root.call("access.put", name="rotated", **keys)
                [listed] = [one for one in root.call("access.list")["principals"] if one["name"] == "rotated"]
                self.assertEqual(listed["newest_token"], newest and digest(newest), tokens)

    def test_a_full_list_of_consumers_is_named_as_the_cause(self):
        with self.root() as root:
            names = [f"many-{n}" for n in range(256 - len(root.call("consumer.list")["consumers"]))]
            for sent in [root.send("consumer.put", {"name": name}) for name in names]:
                root.wait(sent)
            with self.assertRaisesRegex(harness.Refused, "at most 256 consumers"):
                root.call("consumer.put", name="one-more")
            for sent in [root.send("consumer.remove", {"name": name}) for name in names]:
                root.wait(sent)

    def test_a_revoked_token_ends_everywhere(self):
        token = self.put("leaver", may=["read", "write"])
        self.turn_on()
        connections = [self.shown(token, n) for n in self.cluster.all()]
        for connection in connections:
            connection.call("order.list", machine="toggle")
        feed = self.shown(token, self.cluster.others(self.cluster.leader())[0])
        feed.call("feed.subscribe", credit=10)
        with self.root() as root:
            root.call("access.remove", name="leaver")
        for number, connection in enumerate(connections):
            for method, params in (("order.create", {"id": f"late-{number}", "machine": "toggle"}),
                                   ("order.list", {"machine": "toggle"})):
                try:
                    connection.call(method, **params)
                    self.fail(f"{method} after the token was revoked")
                except harness.Refused as refused:
                    self.assertEqual(refused.number, 102)
                except harness.Gone:
                    pass  # The node has already closed the connection.
        self.assertTrue(feed.read_to_end()[1])
        for connection in connections:
            connection.close()
        feed.close()

    def test_a_subscription_without_a_principal_gets_no_events(self):
        stranger = self.cluster.connect(self.cluster.leader())
        removed = self.shown(self.put("removed", may=["read"], machines=["ticket"]))
        with stranger, removed, self.root() as root:
            stranger.call("feed.subscribe", credit=10)
            root.call("access.set", enabled=True)
            removed.call("feed.subscribe", credit=10)
            root.call("access.remove", name="removed")
            root.call("order.create", id="unseen", machine="toggle")
            for name, feed in (("removed", removed), ("stranger", stranger)):
                with self.subTest(name):
                    self.assertTrue(feed.read_to_end()[1])
                    self.assertEqual([page for _, [page] in feed.notifications if page["events"]], [])

    def test_a_subscription_without_credit_survives_removal_in_other_machines(self):
        token = self.put("waiting", may=["read"], machines=["ticket"])
        self.turn_on()
        with self.shown(token) as reader, self.root() as root:
            subscription = reader.call("feed.subscribe", credit=1)["subscription"]
            for ticket in "first", "second":
                root.call("order.create", id=ticket, machine="ticket")
            seq = root.call("order.create", id="letter", machine="letter")["seq"]
            harness.eventually(
                lambda: root.call("keep.status", machine="letter")["machines"][0]["first_seq"] > seq,
                what="the removal of the letter's event")
            reader.call("ping")
            reader.call("feed.credit", subscription=subscription, credit=1)
            received = []
            while len(received) < 2:
                _, [page] = reader.wait_notification(harness.HANG)
                self.assertNotIn("error", page)
                received += [event["id"] for event in page["events"]]
            self.assertEqual(received, ["first", "second"])
            # New feeds do not lose these events either.
            for params in {"from_seq": 1}, {"from_seq": seq - 2}, {"from_seq": 1, "machines": ["ticket", "letter"]}:
                events = reader.call("feed.read", ids=received, **params)["events"]
                self.assertEqual([event["id"] for event in events], received)
            self.assertEqual(reader.call("feed.subscribe", from_seq=seq - 2, credit=1)["next_seq"], seq - 2)

    def test_order_send_acts_as_the_principal(self):
        token = self.put("eva", may=["read", "write"])
        self.turn_on()
        with self.shown(token) as eva:
            eva.call("order.create", id="lunch", machine="expense", attributes={"approver": "eva"})
            for words, state in ((("--dry-run",), "ASKED"), ((), "PAID")):
                done = harness.run(
                    [QUORDERCTL, "--endpoints", ",".join(self.cluster.addresses()), "--timeout", "60s",
                     "order", "send", "-", "--machine", "expense", *words], input="id,state\nlunch,PAID\n",
                    env=dict(os.environ, QUORDER_TOKEN=token), capture_output=True, text=True,
                    timeout=harness.HANG, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual(eva.call("order.get", id="lunch")["state"], state)

    def test_restore_without_tokens(self):
        token = self.put("keeper", may=["read", "write"])
        self.turn_on()
        backup = self.cluster.directory / "backup.tar"
        harness.run([QUORDERCTL, "--endpoints", ",".join(self.cluster.addresses()), "--secret-file",
                     self.secret_file, "backup", "create", backup], check=True, capture_output=True,
                    timeout=harness.HANG)
        for number, (words, error) in enumerate((((), None), (("--drop-tokens",), 102)), 11):
            address = f"127.0.0.1:{self.cluster.base + number}"
            data = self.cluster.directory / f"restored-{number}"
            done = harness.run([QUORDERD, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                                "--cluster", "again", f"--member=1={address}", *words], check=True,
                               capture_output=True, text=True, timeout=harness.HANG)
            self.assertIn(f"quorderd --data {data} --secret-file FILE\n", done.stdout)
            self.assertEqual("All tokens are dropped" in done.stdout, bool(words))
            refused = harness.run([QUORDERD, "--data", data], capture_output=True, timeout=harness.HANG,
                                  check=False)
            self.assertEqual(refused.returncode, 10, "access control needs a secret")
            with open(f"{data}.log", "w", encoding="utf-8") as log, harness.Process(
                    [QUORDERD, "--data", data, "--secret-file", self.secret_file], stdout=log,
                    stderr=log) as process:
                try:
                    client = harness.eventually(lambda at=address: self.leader_at(at), what="the new cluster")
                    if error is None:
                        client.call("hello", token=token)
                        client.call("order.list", machine="toggle")
                    else:
                        self.refused(error, client.call, "hello", token=token)
                    client.call("hello", token=self.root_token())
                    names = [one["name"] for one in client.call("access.list")["principals"]]
                    self.assertIn("keeper", names)
                    client.close()
                finally:
                    process.kill()

    @staticmethod
    def leader_at(address):
        """Returns a connection to the only node of a cluster if it already leads, or None."""
        try:
            connection = Connection(address)
            if connection.call("hello")["leader"]:
                return connection
            connection.close()
        except harness.Gone:
            pass
        return None

    def test_metrics_need_a_token(self):
        token = self.put("prometheus")
        self.turn_on()
        for path, headers, status in (("/livez", {}, 200), ("/metrics", {}, 401),
                                      ("/metrics", {"Authorization": "Bearer wrong"}, 401),
                                      ("/metrics", {"Authorization": f"Bearer {token}"}, 200)):
            connection = http.client.HTTPConnection(self.cluster.address(1), timeout=harness.HANG)
            connection.request("GET", path, headers=headers)
            self.assertEqual(connection.getresponse().status, status, f"{path} {headers}")
            connection.close()

    def next_record(self):
        """Returns the number of the next audit record."""
        with self.root() as root:
            page = root.call("audit.read", limit=1000)
            while page["records"]:
                page = root.call("audit.read", **{"from": page["next"]})
        return page["next"]

    def transfers(self, root, to):
        """Transfers the leadership to member `to`. Returns false if this member does not become the leader in
        time, as on a busy computer."""
        try:
            return root.call("leader.transfer", to=to)["id"] == to
        except harness.Refused as refused:
            self.assertEqual(refused.number, 100)
            return False

    def test_audit_records(self):
        start = self.next_record()
        with self.root() as root:
            root.call("access.put", name="boss", may=EVERYTHING)
            root.call("access.put", name="boss", may=["read"])
            root.call("machine.put", source=TICKET)
            root.call("order.create", id="audited", machine="ticket")
            root.call("order.amend", id="audited", reason="r", dry_run=True)
            root.call("order.amend", id="audited", reason="r")
            self.refused(200, root.call, "order.amend", id="nothing", reason="r")
            root.call("resource.put", kind="seat", name="left", capacity=2)
            root.call("access.remove", name="boss")
            root.call("access.set", enabled=False)
            root.call("cluster.upgrade")
        follower = self.cluster.others(self.cluster.leader())[0]
        with self.shown(self.root_token(), follower) as root:
            root.call("backup.begin", backup=7)
            root.call("backup.end", backup=7)
            harness.eventually(lambda: self.transfers(root, follower), what="a transfer")
        with self.root() as root:
            records = root.call("audit.read", **{"from": start})["records"]
        self.assertEqual([(record["method"], record["target"]) for record in records], [
            ("access.put", "boss"), ("access.put", "boss"), ("machine.put", "ticket@1"),
            ("order.amend", "audited"), ("resource.put", "seat/left"), ("access.remove", "boss"),
            ("access.set", "off"), ("cluster.upgrade", None), ("backup.begin", None),
            ("leader.transfer", str(follower))])
        self.assertEqual([record["number"] for record in records],
                         list(range(start, start + len(records))))
        self.assertEqual({record["principal"] for record in records}, {"root"})
        self.assertEqual([(record["capacity_before"], record["capacity"]) for record in records
                          if "capacity" in record], [(1, 2)])

    def test_audit_records_of_consumers(self):
        start = self.next_record()
        follower = self.cluster.others(self.cluster.leader())[0]
        commands = {"stop": {}, "start": {}, "retry": {}, "skip": {"seqs": [1]}, "reset": {"from_seq": 1},
                    "remove": {}}
        with self.shown(self.root_token(), follower) as root:
            root.call("consumer.put", name="audited", machines=["ticket"])
            root.call("order.create", id="consumed", machine="ticket")
            lease = root.call("consumer.take", name="audited", wait_ms=10000)["lease"]
            for method in "consumer.renew", "consumer.done":
                root.call(method, name="audited", lease=lease)
            for command, params in commands.items():
                root.call(f"consumer.{command}", name="audited", **params)
            self.refused(200, root.call, "consumer.stop", name="audited")
            records = root.call("audit.read", **{"from": start})["records"]
        self.assertEqual([(record["method"], record["principal"], record["target"]) for record in records],
                         [(f"consumer.{command}", "root", "audited") for command in ("put", *commands)])

    def test_an_address_of_another_member_is_recognised(self):
        """The leader asks the node at the address for its id, and has no token."""
        self.turn_on()
        moved, other = self.cluster.others(self.cluster.leader())
        address = self.cluster.address(other).replace("127.0.0.1", "localhost")
        with self.root() as root, self.assertRaisesRegex(harness.Refused, f"[Mm]ember {other}"):
            root.call("member.change", action="move", id=moved, address=address, timeout_ms=30000)

    def test_audit_records_of_members(self):
        self.turn_on()  # A node joins without a token.
        start = self.next_record()
        self.cluster.join(4, "--secret-file", self.secret_file)
        with self.root() as root:
            member = next(one["id"] for one in root.call("cluster.status")["members"]
                          if one["address"] == self.cluster.address(4))
            root.call("member.change", action="remove", id=member, timeout_ms=60000)
            self.cluster.left.add(4)
            records = root.call("audit.read", **{"from": start})["records"]
        self.cluster.joined[4].expect_exit(harness.REMOVED)
        self.assertEqual(self.cluster.joined[4].wait(harness.HANG), 19)
        self.assertEqual([(record["method"], record["target"]) for record in records],
                         [("member.join", str(member)), ("member.change", str(member))])


class LostQuorum(harness.Test):
    def transfer_without_followers(self):
        """Returns None if the leader has stepped down before the request arrives."""
        leader = self.cluster.leader()
        followers = self.cluster.others(leader)
        self.cluster.suspend(followers)
        try:
            return self.cluster.call(leader, "leader.transfer", to=leader)
        except harness.Refused as refused:
            self.assertIn(refused.number, harness.UNSETTLED)
            return None
        finally:
            self.cluster.resume(followers)

    def test_a_request_is_answered_if_no_leader_writes_its_audit_record(self):
        """A transfer to the leader itself succeeds without a quorum, but its audit record needs one."""
        self.cluster.caught_up()
        harness.eventually(self.transfer_without_followers, what="a transfer")
        self.cluster.caught_up()
