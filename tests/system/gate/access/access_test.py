"""
Goal: the gateway has no rights of its own. Each caller has the rights of its token, until the token is
revoked.
Method: the test secures a cluster with quorderctl, as an operator would. Then it uses the tokens of
different principals (users) in requests, in a browser's cookie and for a feed.
"""

import functools
import hashlib
import json
import os
import secrets
import unittest.mock

import harness
from harness import gate
from system.gate.ui import page

TICKET = """
machine: ticket
version: 1
initial: OPEN
states: {OPEN: {}, CLOSED: {final: true}, LOST: {final: true}}
events: {close: {from: OPEN, to: CLOSED}, lose: {from: OPEN, to: LOST, roles: [boss]}}
"""


class Access(page.PageTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # All members stop before they get a secret, because members with and without it would not connect to
        # each other.
        cls.cluster.stop()
        cls.secret = cls.cluster.directory / "secret"
        cls.secret.touch(mode=0o600)
        cls.secret.write_text(secrets.token_hex(32) + "\n")
        cls.cluster.run("start", "--", "--secret-file", str(cls.secret), *harness.CALM)
        cls.cluster.leader()
        cls.administrator = cls.ctl("--secret-file", cls.secret, "access", "put", "ann", "--may",
                                    "read,write,amend,operate,admin").stdout.strip()
        cls.ctl = staticmethod(functools.partial(cls.ctl, token=cls.administrator))
        cls.writer = cls.ctl("access", "put", "shop", "--may", "read,write").stdout.strip()
        cls.reader = cls.ctl("access", "put", "screen", "--may", "read", "--machine", "bench").stdout.strip()
        cls.ctl("access", "on")
        cls.cluster.caught_up()  # After this, each node knows the valid tokens and rejects all others.

    def ask(self, token, method, path, body=None):
        return self.gate.ask(method, path, body, Authorization=f"Bearer {token}")

    def test_each_caller_has_its_own_rights(self):
        order = {"id": "o-1", "machine": "bench"}
        harness.eventually(lambda: self.gate.ask("GET", "/readyz").status == 200, what="readiness")
        for answer in (self.gate.ask("POST", "/orders", order), self.ask("wrong", "POST", "/orders", order)):
            self.assertEqual((answer.status, answer.json["code"]), (401, "unauthorized"))
            self.assertIn("Bearer", answer.headers["WWW-Authenticate"])
        answer = self.ask(self.reader, "POST", "/orders", order)
        self.assertEqual((answer.status, answer.json["needs"]), (403, "write"))
        self.assertEqual(self.ask(self.writer, "POST", "/orders", order).status, 201)
        self.assertEqual(self.ask(self.reader, "GET", "/orders/o-1").status, 200)
        event = self.ask(self.reader, "GET", "/orders/o-1/history").json["events"][0]
        self.assertEqual(event["actor"], "shop")
        self.assertEqual(self.ask(self.reader, "GET", "/orders?machine=order").json["needs"], "machine")

    def test_events_name_the_principal_of_another_actor(self):
        token = self.ctl("access", "put", "desk", "--may", "write,impersonate").stdout.strip()
        self.cluster.caught_up()
        order = {"id": "for-eva", "machine": "bench", "actor": "eva"}
        self.assertEqual(self.ask(token, "POST", "/orders", order).status, 201)
        [event] = self.ask(self.reader, "GET", "/orders/for-eva/history").json["events"]
        self.assertEqual((event["actor"], event["principal"]), ("eva", "desk"))
        self.assertEqual(json.loads(self.ctl("order", "history", "for-eva", "-o", "jsonl").stdout), event)

    def test_an_empty_token_file_for_webhooks_is_named(self):
        empty = self.cluster.directory / "empty.token"
        empty.touch(mode=0o600)
        with unittest.mock.patch.dict(os.environ, QUORDER_TOKEN_FILE=str(empty)):
            sender = gate.Gate(self.cluster, "--webhook-key", self.secret, "--webhook-allow",
                               f"http://{self.gate.listen}", port=14)
        self.addCleanup(sender.kill)
        harness.eventually(lambda: "the token file is empty" in sender.log.read_text(), what="the cause")
        self.assertNotIn("unreachable", sender.log.read_text())
        self.assertEqual(sender.stop(), 0)

    def test_a_new_token_works_at_once(self):
        """The gateway has already sent the token to the nodes before it is added, and they have rejected it.
        That rejection must not be remembered."""
        token = "0123456789abcdef"
        self.assertEqual(self.ask(token, "GET", "/orders?machine=bench").status, 401)
        digest = hashlib.sha256(token.encode()).hexdigest()
        with self.cluster.connect(self.cluster.leader()) as connection:
            connection.call("hello", token=self.administrator)
            connection.call("access.put", name="new", may=["read"], tokens=[digest])
        self.cluster.caught_up()
        self.assertEqual(self.ask(token, "GET", "/orders?machine=bench").status, 200)

    def test_only_a_valid_token_has_its_own_rate_limit(self):
        limited = gate.Gate(self.cluster, "--requests-per-second", "5", port=12)

        def status(token, path="/openapi.json"):
            return limited.ask("GET", path, Authorization=f"Bearer {token}").status

        def is_separate():
            self.assertIn(429, (status(f"wrong-{n}") for n in range(200)))
            return [status(self.reader) for _ in range(3)] == [200] * 3

        try:
            self.assertEqual(status(self.reader, "/machines"), 200)
            harness.eventually(is_separate, what="a separate limit for the valid token")
            self.assertIn(429, (status(self.reader) for _ in range(200)))
        finally:
            self.assertEqual(limited.stop(), 0)

    def test_callers_learn_their_rights(self):
        self.assertEqual(self.ask(self.reader, "GET", "/principal").json,
                         {"principal": "screen", "may": ["read"], "roles": [], "machines": ["bench"]})
        self.assertEqual(self.gate.ask("GET", "/principal").json,
                         {"principal": None, "may": [], "roles": [], "machines": []})

    def test_a_page_logs_in_and_out(self):
        self.assertEqual(self.gate.ask("POST", "/login", {"token": "wrong"}).status, 401)
        answer = self.gate.ask("POST", "/login", {"token": self.writer})
        self.assertEqual(answer.status, 204)
        cookie, *flags = answer.headers["Set-Cookie"].split("; ")
        self.assertIn("HttpOnly", flags)
        self.assertIn("SameSite=Strict", flags)
        self.assertEqual(self.gate.ask("GET", "/orders?machine=bench", Cookie=cookie).status, 200)
        answer = self.gate.ask("POST", "/logout", Cookie=cookie)
        self.assertEqual((answer.status, answer.headers["Set-Cookie"].split(";")[0]), (204, "quorder_token="))

    def test_login_under_any_name_and_behind_a_proxy(self):
        harness.eventually(lambda: self.gate.ask("GET", "/livez", Host="orders.example").status == 200)
        for scheme in ("http", "https"):
            page_at = {"Origin": f"{scheme}://orders.example", "Host": "orders.example"}
            answer = self.gate.ask("POST", "/login", {"token": self.writer}, **page_at)
            cookie, *flags = answer.headers["Set-Cookie"].split("; ")
            self.assertEqual("Secure" in flags, scheme == "https")
            order = {"id": f"named-{scheme}", "machine": "bench"}
            self.assertEqual(self.gate.ask("POST", "/orders", order, Cookie=cookie, **page_at).status, 201)
            page_at["Origin"] = f"{scheme}://other.example"
            self.assertEqual(self.gate.ask("POST", "/orders", order, Cookie=cookie, **page_at).status, 403)
        answer = self.gate.ask("POST", "/login", {"token": self.writer}, X_Forwarded_Proto="https")
        self.assertIn("; Secure", answer.headers["Set-Cookie"])

    def test_a_403_names_the_roles(self):
        self.assertEqual(self.ask(self.administrator, "PUT", "/machines", TICKET).status, 200)
        order = {"id": "r-1", "machine": "ticket"}
        self.assertEqual(self.ask(self.writer, "POST", "/orders", order).status, 201)
        answer = self.ask(self.writer, "POST", "/orders/r-1/events/lose")
        self.assertEqual((answer.status, answer.json["needs"], answer.json["roles"]), (403, "role", ["boss"]))

    def test_forms_of_a_bearer_token(self):
        self.assertEqual(self.ask(f" {self.reader}", "GET", "/machines").status, 200)
        answer = self.ask("x" * 2000, "GET", "/machines")
        self.assertEqual((answer.status, answer.headers["WWW-Authenticate"]), (401, "Bearer"))

    def test_the_status_needs_a_token_and_has_a_rate(self):
        fresh = gate.Gate(self.cluster, port=13)  # It has no samples from before `access on`.
        self.addCleanup(fresh.kill)

        def status():
            answer = fresh.ask("GET", "/cluster", Authorization=f"Bearer {self.reader}")
            for stranger in ({}, {"Authorization": "Bearer wrong"}):
                self.assertEqual(fresh.ask("GET", "/cluster", **stranger).status, 401)
            return answer.json

        def has_rate():
            self.assertEqual(self.ask(self.writer, "POST", "/orders", {"machine": "order", "attributes":
                                                                       gate.SHOP}).status, 201)
            return status().get("transitions_per_s")

        harness.eventually(has_rate, what="a rate above 0")
        harness.eventually(lambda: all(one["state"] != "unreachable" for one in status()["members"]),
                           what="the status of all members")
        self.assertEqual(fresh.stop(), 0)

    def log_in(self, token, place):
        """Logs in on the page, and reloads the page, so that all its requests have the token."""
        self.see("Token", "#ask")
        self.browser.type(token)
        self.browser.press("Enter")
        self.see("Log out")
        self.browser.told.clear()  # Discards the errors of the requests that had no token.
        self.browser.look_at(f"{self.url}{place}")

    def offered(self):
        return self.browser.run("[...document.querySelectorAll('#new, #correct, #events button')]"
                                ".filter((one) => one.checkVisibility()).map((one) => one.innerText)")

    def test_the_page_offers_only_what_works(self):
        self.assertEqual(self.ask(self.administrator, "PUT", "/machines", TICKET).status, 200)
        for order, machine in (("b-1", "bench"), ("t-1", "ticket")):
            answer = self.ask(self.writer, "POST", "/orders", {"id": order, "machine": machine})
            self.assertEqual(answer.status, 201)
        self.url = f"http://localhost:{self.gate.port}/"  # Not the name in --listen.
        self.browser.look_at(self.url)
        self.log_in(self.reader, "#bench//b-1")
        self.see("History", "#detail")
        self.assertEqual(self.offered(), [])
        self.go("Overview")
        self.see("leader", "#members")
        harness.eventually(lambda: self.text("#pace b")[:1].isdigit(), what="the rate on the page")
        self.go("Orders")
        self.see("bench", "#machines")
        self.assertEqual(self.offered(), [])
        self.assertNotIn("ticket", self.text("#machines"))
        self.assertEqual(self.browser.complaints(), [])
        self.click("#leave")
        self.log_in(self.writer, "#ticket//t-1")
        self.see("History", "#detail")
        self.assertEqual(self.offered(), ["close"])
        self.go("Orders")
        self.see("t-1", "#rows")
        self.assertEqual(self.offered(), ["New order"])

    def test_a_revoked_token_ends_the_feed(self):
        token = self.ctl("access", "put", "leaver", "--may", "read", "--machine", "bench").stdout.strip()
        answer = self.ask(self.writer, "POST", "/orders", {"id": "f-1", "machine": "bench"})
        self.assertEqual(answer.status, 201, answer)
        self.cluster.caught_up()
        self.assertEqual(self.gate.ask("GET", "/feed").status, 401)
        connection = self.gate.connect(timeout=harness.HANG)
        connection.request("GET", "/feed?from_seq=1", headers={"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        self.assertEqual(response.status, 200)
        while b'"f-1"' not in response.readline():
            pass
        self.ctl("access", "remove", "leaver")
        while response.readline():  # The stream must end within the timeout.
            pass
        connection.close()
        self.assertEqual(self.ask(token, "GET", "/orders/f-1").status, 401)

    def test_quorderctl(self):
        self.assertIn("shop", self.ctl("access", "list").stdout)
        self.ctl("order", "list", "bench", token="wrong", status=7)
        self.ctl("access", "list", token=self.writer, status=7)
        old = self.ctl("access", "put", "till", "--may", "read").stdout.strip()
        new = self.ctl("access", "token", "till", "--only").stdout.strip()
        self.ctl("machine", "list", token=old, status=7)
        self.ctl("machine", "list", token=new)
        self.assertIn("till", self.ctl("audit", "list").stdout)

    def test_quorder_bench(self):
        tool = harness.BUILD / "tools" / "bench" / "quorder-bench"
        line = [tool, "--endpoints", ",".join(self.cluster.addresses()), "--connections", "2", "--orders",
                "1000", "--warmup", "0", "--seconds", "1"]
        for token, status in ((self.administrator, 0), ("wrong", 1)):
            done = harness.run(line, env={**os.environ, "QUORDER_TOKEN": token}, capture_output=True,
                               text=True, timeout=harness.HANG, check=False)
            self.assertEqual(done.returncode, status, f"{done.stdout}{done.stderr}")
