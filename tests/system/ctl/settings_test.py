"""
Goal: a command that changes one setting keeps the others, or reports those that it drops.
Method: compare the stored definition before and after each command.
"""

import json
import secrets

import harness

SALE = """
machine: sale
version: 1
initial: NEW
attributes:
  zip: {type: string}
  rate: {type: number}
  due: {type: timestamp}
  gift: {type: boolean}
  goods: {type: counts}
resources: {stock: goods}
states: {NEW: {holds: [stock]}, PAID: {final: true}}
events: {pay: {from: NEW, to: PAID}}
"""
# This machine comes first by name, and has another type for `zip`.
AREA = SALE.replace("sale", "area").replace("string", "integer")
URL = "http://user:hidden@127.0.0.1:1/events"
FULL = {"machines": ["sale"], "states": ["PAID"], "events": ["pay"], "enters": ["PAID"],
        "resources": ["stock"], "skip_imported": True, "include": [], "concurrency": 2, "lease_ms": 7000,
        "match": {"zip": "007", "rate": 2.5, "due": 1767225600000001, "gift": False}, "retry_ms": [],
        "max_leases": 3, "max_failures": 9, "skip_dead": False, "url": URL, "secret_version": 4,
        "headers": {"Key": "hidden", "X-Shop": "1"}, "workers": ["ann"]}
ACCEPT = "--accept", "filter"
FILTERS = {"--machine": "machines", "--state": "states", "--event": "events", "--enters": "enters",
           "--resource": "resources", "--match": "match"}


class Settings(harness.Test):
    nodes = 1
    machines = (AREA, SALE)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.secret = cls.cluster.directory / "secret"
        cls.secret.touch(mode=0o600)
        cls.secret.write_text(secrets.token_hex(32))
        cls.cluster.stop()
        cls.cluster.run("start", "--", "--secret-file", str(cls.secret))

    def setUp(self):
        self.call = self.cluster.at(1).call
        self.call("consumer.put", name="c", **FULL)

    def root(self, *words):
        return self.ctl(*words, "--secret-file", self.secret)

    def stored(self):
        return self.call("consumer.list", name="c")["consumers"][0]

    def update(self, *words, status=0, **changes):
        """Checks that the command makes exactly these changes. Returns its standard error."""
        before = self.stored()
        result = self.ctl("consumer", "update", "c", *words, status=status)
        self.assertEqual(self.stored(), before | changes)
        self.assertNotIn("hidden", result.output)
        return result.stderr

    def test_each_option_changes_only_its_setting(self):
        self.call("consumer.stop", name="c")
        self.assertEqual(self.update("--concurrency", 8, concurrency=8),
                         "Before this command, consumer 'c' had:\n  --concurrency: 2 (now 8)\n")
        self.update("--lease", "9s", "--retry", "1s", lease_ms=9000, retry_ms=[1000])
        self.update("--include", "zip", "--worker", "eva", include=["zip"], workers=["eva"])
        self.update("--enters", "NEW", "--enters", "PAID", enters=["NEW", "PAID"])
        self.update("--new-secret", "--concurrency", 3, secret_version=5, concurrency=3)
        self.assertIn("removes `due` from `match`", self.update("--match", "zip=12", status=4))
        self.assertIn("--match rate: 2.5 (now none)", self.update("--match", "", *ACCEPT, match=None))
        self.update("--match", "zip=12", match={"zip": "12"})
        self.update("--match", "zip=12", "--machine", "area", match={"zip": 12}, machines=["area"])

    def test_the_stored_bytes_survive(self):
        """`max_leases` has a default that is listed as another value, and an empty filter selects nothing."""
        for definition in FULL, {"concurrency": 2, "states": []}:
            self.call("consumer.put", name="c", accept=["filter"], **definition)
            result = self.ctl("consumer", "update", "c", "--concurrency", 2, "-o", "json")
            self.assertEqual(json.loads(result.stdout), {"created": False, "changed": False})

    def test_an_empty_value_removes_a_setting(self):
        for option, key in (FILTERS | {"--url": "url"}).items():
            self.assertIn(option, self.update(option, "", *ACCEPT, **{key: None}))
        self.update("--worker", "", "--header", "", workers=None, headers=None)

    def test_headers_are_merged_by_name(self):
        self.update("--header", "x-shop: 7", "--header", "X: 1",
                    headers={"Key": "hidden", "x-shop": "7", "X": "1"})
        self.update("--header", "X:", headers={"Key": "hidden", "x-shop": "7"})
        self.update("--header", "", "--header", "A: b", headers={"A": "b"})

    def test_another_host_inherits_no_header(self):
        same, other = "http://127.0.0.1:2/new", "http://127.0.0.2:1/"
        self.update("--url", same, url=same)
        for more in (), ("--header", "X-Shop: 2"):
            self.assertIn("the header Key", self.update("--url", other, *more, status=2))
        self.update("--url", other, "--header", "Key: new", "--header", "X-Shop:",
                    url=other, headers={"Key": "new"})
        self.update("--url", "", url=None)
        self.update("--url", same, status=2)
        self.update("--url", same, "--header", "", url=same, headers=None)

    def test_mistakes_change_nothing(self):
        for words in (), ("--from-seq", 1), ("--header", "hidden"), ("--match", "rate=x"):
            self.update(*words, status=2)
        self.ctl("consumer", "update", "typo", "--concurrency", 8, status=1)
        self.assertEqual(len(self.call("consumer.list")["consumers"]), 1)

    def test_put_reports_dropped_settings(self):
        result = self.ctl("consumer", "put", "c", "--concurrency", 8, *ACCEPT, "-o", "json")
        self.assertEqual(json.loads(result.stdout), {"created": False, "changed": True})
        for words in *FILTERS, "--skip-imported", "--url", '["PAID"]', "consumer update":
            self.assertIn(words, result.stderr)
        self.assertNotIn("hidden", result.stderr)
        self.assertEqual({self.stored()[key] for key in (*FILTERS.values(), "url")}, {None})
        self.assertEqual(self.ctl("consumer", "put", "c", "--concurrency", 8).stderr, "")

    def test_permissions(self):
        tokens = {may: self.root("access", "put", may, "--may", may).stdout.strip()
                  for may in ("read", "operate", "admin")}
        self.root("access", "on")
        self.addCleanup(self.root, "access", "off")
        for may in "read", "operate":
            self.ctl("consumer", "update", "c", "--header", "A: b", token=tokens[may], status=7)
            self.ctl("consumer", "replay", "c", "--from-seq", 1, token=tokens[may], status=7)
        for line in ("consumer put c --accept filter", "consumer reset c --from-seq 1", "keep hold blind",
                     "keep release blind"):
            self.assertRegex(self.ctl(*line.split(), token=tokens["operate"]).stderr,
                             "^Warning: could not read .* without the permission `read`.*\n$")
        remove = "consumer", "remove", "c"
        self.assertIn("may have undelivered", self.ctl(*remove, token=tokens["operate"], status=4).stderr)
        self.ctl(*remove, "--accept", "backlog", token=tokens["operate"])

    def test_access_put_reports_dropped_values(self):
        put = "access", "put", "relay"
        self.root(*put, "--may", "read,write", "--role", "payments", "--machine", "sale")
        self.assertRegex(self.root(*put, "--role", "payments", "--role", "shop").stderr,
                         "^No token was printed.*`access token relay`.*\n$")
        self.assertRegex(self.root(*put, "--may", "write", "--role", "shop", "--machine", "area").stderr,
                         '--may.*dropped ."read"..\n.*--role.*dropped ."payments"..\n.*--machine.*"sale"')

    def test_keep_hold_reports_another_scope(self):
        hold = "keep", "hold", "lawsuit"
        for seq in (), (0,):
            self.assertEqual(self.ctl(*hold, *seq, "--machine", "sale").stderr, "")
        self.assertIn('"sale" (now "area")', self.ctl(*hold, "--machine", "area", "--accept=hold").stderr)
        self.assertIn('"area" (now all)', self.ctl(*hold, 0).stderr)


class LateHold(harness.Test):
    nodes = 1
    machines = ("{machine: cart, version: 1, keep: 1s, initial: CLOSED, states: {CLOSED: {final: true}},"
                " events: {}}",)

    def test_advice_for_removed_events(self):
        client = self.enterContext(self.cluster.client())
        client.call("order.create", id="c-1", machine="cart")
        harness.eventually(lambda: not client.call("order.count", machine="cart")["states"], what="retention")
        self.assertIn("Omit SEQ", self.ctl("keep", "hold", "late", 0, status=1).stderr)
        self.ctl("keep", "hold", "late")
