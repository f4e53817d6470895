"""
Goal: a consumer selects the events that a notification needs, adds the order to them, keeps its secrets,
and explains why it waits.
Method: call the methods and quorderctl on a node whose clock the test moves. Then check rights, waiting
workers, a restart, a rebuild and a restore on three nodes.
"""

import hashlib
import hmac
import json
import re
import secrets
import subprocess
import time

import harness
from harness import BUILD, HANG, eventually
from system.orders.access_test import Connection

QUORDERD = BUILD / "src" / "server" / "quorderd"
PARCEL = """
machine: parcel
version: 1
initial: NEW
attributes:
  shop: {type: string}
  email: {type: string, personal: true}
  cents: {type: integer}
  kilos: {type: number}
states: {NEW: {}, SHIPPED: {final: true}}
events:
  edit: {from: NEW, accepts: [shop, cents]}
  ship: {from: NEW, to: SHIPPED}
"""
LETTER = PARCEL.replace("machine: parcel", "machine: letter\nkeep: 1h")
URL = "https://erp:hunter2@Shop.example:8443/in?key=k-4711"


def root_token(secret):
    at = int(time.time())
    return f"root.{at}." + hmac.new(secret.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()


class Base(harness.Test):
    machines = (PARCEL, LETTER)

    def setUp(self):
        self.name = self.id().split(".test_")[1][:40]
        self.client = self.cluster.client()
        self.addCleanup(self.client.close)

    def call(self, method, **params):
        return self.client.call(method, **params)

    def act(self, verb, **params):
        return self.call(f"consumer.{verb}", name=self.name, **params)

    def listed(self, *keys):
        [consumer] = self.act("list")["consumers"]
        return [consumer[key] for key in keys] if keys else consumer

    def create(self, order, machine="parcel", state=None, **attributes):
        return self.call("order.create", id=f"{self.name}/{order}", machine=machine, state=state,
                         attributes=attributes)["seq"]

    def send(self, order, event, **attributes):
        return self.call("order.transition", id=f"{self.name}/{order}", event=event,
                         attributes=attributes)["seq"]

    def amend(self, order, **params):
        return self.call("order.amend", id=f"{self.name}/{order}", reason="corrected", **params)["seq"]

    def drain(self):
        """Finishes all events, and returns them by seq."""
        events = []
        while (taken := self.act("take"))["lease"]:
            events += taken["events"]
            self.act("done", lease=taken["lease"])
        return sorted(events, key=lambda event: event["seq"])

    def seqs(self):
        return [event["seq"] for event in self.drain()]

    def fail_next(self, **failure):
        taken = self.act("take", limit=1)
        self.act("done", lease=taken["lease"], failed=[{"seq": taken["events"][0]["seq"], **failure}])

    def run_ctl(self, *words, status=0):
        return self.ctl("-t", "60s", *words, status=status).output

    def manage(self, verb, *words, status=0):
        return self.run_ctl("consumer", verb, self.name, *words, status=status)


class OneNode(Base):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def remove_letters(self, first_seq):
        def removed():
            self.cluster.advance(3600)
            return self.call("keep.status", machine="letter")["machines"][0]["first_seq"] >= first_seq

        eventually(removed, what="the removal of old letters")

    def test_enters(self):
        self.manage("put", "--enters", "SHIPPED", "--enters", "NEW")
        entering = [self.create("a", email="eva@example.org")]
        self.send("a", "edit", cents=1)
        entering.append(self.send("a", "ship"))
        self.amend("a", attributes={"cents": 2})
        self.call("order.forget", id=f"{self.name}/a", reason="request")
        self.create("imported", state="NEW")
        entering.append(self.amend("imported", state="SHIPPED"))
        self.assertEqual(self.listed("lag"), [3])
        self.assertEqual(self.seqs(), entering)

    def test_a_new_version_of_the_machine_enters_no_state(self):
        source = PARCEL.replace("parcel", "crate")
        self.call("machine.put", source=source)
        self.create("a", "crate")
        self.call("machine.put", source=source.replace("version: 1", "version: 2")
                  .replace("initial: NEW", "initial: DRAFT").replace("{NEW: {},", "{DRAFT: {}, NEW: {},")
                  + "  place: {from: DRAFT, to: NEW}\n")
        self.act("put", enters=["NEW"])
        self.amend("a", machine_version=2)
        self.assertEqual(self.seqs(), [])

    def test_skip_imported(self):
        self.manage("put", "--state", "NEW", "--skip-imported")
        self.create("imported", state="NEW")
        edited = self.send("imported", "edit", cents=1)
        self.assertEqual(self.seqs(), [edited])

    def test_match_converts_its_values(self):
        self.manage("put", "--match", "cents=5", "--match", "kilos=2", "--match", "shop=7")
        self.create("a", cents=5, kilos=2.5, shop="7")
        matching = self.create("b", cents=5, kilos=2, shop="7")
        self.assertEqual(self.seqs(), [matching])
        self.assertEqual(self.refused(100, self.act, "put", match={"email": "x"})["field"], "match.email")

    def test_an_omitted_event_is_not_compared_again(self):
        self.act("put", match={"shop": "north"})
        self.create("a", shop="south")
        self.assertEqual(self.seqs(), [])
        moved = self.send("a", "edit", shop="north")
        self.assertEqual(self.seqs(), [moved])

    def test_a_leased_event_is_not_compared_again(self):
        self.act("put", match={"shop": "north"}, lease_ms=1000)
        endings = {
            "returned": lambda taken: self.act("done", lease=taken["lease"], count=0),
            "expired": lambda taken: self.cluster.advance(2),
            "stopped": lambda taken: (self.act("stop"), self.act("start")),
            "failed": lambda taken: self.act("done", lease=taken["lease"],
                                             failed=[{"seq": taken["events"][1]["seq"], "retry_ms": 0}])}
        for order, end in endings.items():
            leased = [self.create(order, shop="north"), self.send(order, "edit", cents=1)]
            taken = self.act("take")
            self.send(order, "edit", shop="south")
            end(taken)
            self.assertEqual(self.seqs(), leased[1:] if order == "failed" else leased, order)

    def test_include(self):
        self.manage("put", "--include", "email, cents,kilos", "--concurrency", 64)
        self.create("a", email="eva@example.org", cents=5, shop="north")
        self.send("a", "ship")
        taken = self.act("take", limit=1)
        self.assertEqual((taken["concurrency"], taken["events"][0]["order"]), (64, {
            "state": "SHIPPED", "version": 2, "attributes": {"email": "eva@example.org", "cents": 5}}))
        self.act("done", lease=taken["lease"], failed=[{"seq": taken["events"][0]["seq"], "retry_ms": 0}])
        self.manage("put", "--include", "*")
        self.call("order.forget", id=f"{self.name}/a", reason="request")
        events = self.drain()
        self.assertEqual([event["order"]["attributes"] for event in events],
                         [{"cents": 5, "shop": "north"}] * 3)
        self.assertNotIn("eva@", repr(events))
        self.act("put")
        self.create("b")
        self.assertNotIn("order", self.drain()[0])

    def test_a_removed_order_is_nil(self):
        self.create("a", "letter")
        shipped = self.send("a", "ship")
        self.act("put", machines=["letter"], include=["*"])
        amended = self.amend("a", attributes={"cents": 1})
        self.call("keep.hold", name=self.name, seq=shipped)
        self.remove_letters(shipped + 1)
        self.create("a", "letter", shop="another customer")
        for _ in range(4):
            self.send("a", "edit", cents=2)
        events = self.drain()
        self.assertEqual((events[0]["seq"], events[0]["order"]), (amended, None))
        self.assertEqual(events[-1]["order"]["version"], 5)
        self.call("keep.release", name=self.name)

    def test_retention_counts_lost_events(self):
        self.act("put", machines=["letter"], match={"shop": "north"})
        failed = self.create("a", "letter", shop="north")
        self.fail_next(final=True)
        self.remove_letters(self.create("of another seller", "letter", shop="south") + 1)
        self.assertEqual(self.listed("lost", "dead", "stopped"), [1, 0, None])
        self.assertRegex(self.manage("status"), r"lost +1")
        self.assertRegex(self.cluster.log(1).read_text(),
                         f"consumer_events_lost .*consumer={self.name} events=1 first_seq={failed}")
        self.assertEqual(self.act("retry", seqs=[failed], again=True), {"count": 0})
        self.assertIn("retention has removed", self.manage("reset", "--since", "2020-01-01"))
        self.remove_letters(self.create("missed", "letter", shop="north") + 1)
        self.assertEqual(self.listed("lost", "stopped"), [1, "position_lost"])
        self.assertIn("consumer replay", self.manage("status"))
        self.assertIn("consumer replay", self.manage("start", status=1))
        # A feed reader's lost position is no reason to reset consumers, which would repeat their work.
        advice = self.run_ctl("feed", "tail", "--epoch", 1, "--from-seq", 2, "--no-follow", status=1)
        self.assertRegex(advice, r"continue from the given position\.$")

    def test_the_manual_delivers_the_events_that_a_reset_would_skip(self):
        self.act("put", machines=["letter", "parcel"])
        self.create("done")
        self.drain()
        self.cluster.advance(1)
        failed = self.create("failed")
        self.fail_next(final=True)
        self.cluster.advance(1)
        pending = self.create("pending")
        self.remove_letters(self.create("missed", "letter") + 1)
        later = [self.create("later", "letter"), self.create("last")]
        self.assertIn("docs/build/retention.md", self.manage("replay", "--from-seq", 1, status=4))

        self.run_ctl("keep", "hold", self.name)
        self.addCleanup(self.run_ctl, "keep", "release", self.name)
        since = re.search(r"\d{4}-\S+Z", self.run_ctl("order", "history", f"{self.name}/failed"))[0]
        delivered = []
        for machine in "letter", "parcel":
            self.manage("update", "--machine", machine)
            self.manage("reset", "--since", since)
            self.manage("start")
            delivered += self.seqs()
            self.assertEqual(self.listed("lag", "parked", "dead"), [0, 0, 0])
        self.assertEqual(sorted(delivered), [failed, pending, *later])
        self.manage("update", "--machine", "letter", "--machine", "parcel")
        self.manage("reset", "--from-seq", 1)
        self.manage("start")
        self.assertEqual(self.seqs(), later)

    def test_a_start_after_removed_events_warns(self):
        self.remove_letters(self.create("old", "letter") + 1)
        new = self.create("new", "letter")
        warning = r"Retention has removed old events, so the consumer starts at seq \d+ .*order export`.$"
        self.assertRegex(self.act("put", machines=["letter"], from_seq=1)["warnings"][0], warning)
        self.assertEqual(self.seqs(), [new])
        self.assertRegex(self.act("reset", from_seq=0)["warnings"][0], warning)
        self.assertRegex(self.manage("reset", "--from-seq", 1), warning)
        self.assertEqual(self.act("reset", from_seq=new), {})
        self.act("remove")
        self.assertRegex(self.manage("put", "--from-seq", 1), warning)
        self.act("remove")
        self.assertNotIn("warnings", self.act("put", machines=["parcel"], from_seq=1))
        self.assertIn("The consumer is stopped", self.act("put", accept=["filter"])["warnings"][0])

    def test_invalid_parameters(self):
        too_many = {f"X-{n}": "" for n in range(17)}
        headers = [{name: "x"}
                   for name in ("hOST", "Webhook-Id", "TraceParent", "Expect", "a b", "a:", "", "ü")]
        headers += [{"A": value} for value in ("x\r\nB: y", "\t", "\x7f", "\x85", 1, None, "x" * 4096)]
        urls = ["htps//shop", "ftp://shop/", "https://", "https:///in", "http://a b/", "http://shop:99999",
                "http://shop:x/", "http://a@b@c/", "http://[::1/", "shop.example"]
        for key, values in (("headers", [*headers, too_many, {"a": "1", "A": "2"}]), ("url", urls),
                            ("concurrency", [0, 257]), ("enters", [["*"]])):
            for value in values:
                field = self.refused(100, self.act, "put", **{key: value})["field"]
                self.assertTrue(field.startswith(key), (value, field))
        self.act("put", url="HTTP://[::1]:80?x", headers={"A": "x" * 4095})
        self.assertEqual(self.refused(100, self.act, "retry", again=True)["field"], "seqs")
        self.assertEqual(self.refused(100, self.act, "renew", lease="x", pause_ms=3_600_001)["limit"],
                         3_600_000)
        self.assertNotIn("k-4711", self.manage("put", "--header", "k-4711", status=2))

    def test_warnings(self):
        self.assertNotIn("warnings", self.act("put", machines=["parcel"], events=["create", "ship"],
                                              include=["*"], enters=["NEW"], match={"shop": "a"}))
        printed = self.manage("put", "--accept=filter",
                              "-m", "parcel", "-m", "parsel", "--state", "OLD", "--enters", "SHIPED",
                              "--event", "sink", "--include", "mail", "--match", "seller=a")
        for name in ("parsel", "OLD", "SHIPED", "sink", "mail", "seller"):
            self.assertRegex(printed, f"Warning: .*`{name}`")

    def test_kept_values(self):
        kept = ("secret_version", "workers", "headers")
        self.manage("put", "--url", URL, "--header", "X-Key:  a: b ", "--header", "x~y:", "--worker",
                    "mailer")
        self.act("put", url=URL, secret_version=5)
        for url in ("https://shop.example/v2", None, URL):
            self.act("put", url=url)
            self.assertEqual(self.listed(*kept), [5, ["mailer"], {"X-Key": "a: b", "x~y": ""}])
        self.assertFalse(self.act("put", url=URL)["changed"])
        self.act("put")
        self.act("put", url="https://other.example/")
        self.assertEqual(self.listed(*kept), [5, ["mailer"], None])
        self.assertTrue(self.act("put", url="https://other.example/", headers={"A": "1"})["changed"])
        self.manage("put", "--url", "https://other.example/", "--header", "", "--worker", "")
        self.assertEqual(self.listed(*kept), [5, None, None])

    def test_new_secrets(self):
        self.manage("put", "--new-secret", status=1)
        self.act("put", url=URL, machines=["parcel"], enters=["NEW"], match={"kilos": 1.5}, include=[],
                 skip_imported=True, concurrency=3, headers={"A": "1"}, workers=["w"], retry_ms=[],
                 skip_dead=False, lease_ms=2000, max_leases=2, max_failures=3, resources=["stock/mug"])
        before = self.listed()
        self.manage("put", "--new-secret")
        self.assertEqual(self.listed(), dict(before, secret_version=2))
        self.manage("put", "--new-secret", "--url", URL, "--accept", "filter")
        self.assertEqual(self.listed("secret_version", "enters"), [3, None])
        self.act("put", secret_version=1)
        self.act("remove")
        self.assertEqual(self.act("put", url=URL)["secret_version"], 5, "version 4 would also sign with 3")
        self.assertEqual(self.listed("secret_version", "headers", "workers"), [5, None, None])
        self.act("put", secret_version=2**32 - 2)
        self.act("remove")
        self.assertEqual(self.refused(100, self.act, "put")["field"], "secret_version")

    def test_pause(self):
        self.act("put", url=URL)
        first = self.create("a")
        taken = self.act("take")
        until = self.act("renew", lease=taken["lease"], pause_ms=8000)["paused_until"]
        self.act("done", lease=taken["lease"], count=0, pause_ms=1000)
        self.assertEqual((self.listed("paused_until"), self.seqs()), ([until], []))
        self.assertIn("asked for a pause", self.manage("status"))
        self.cluster.advance(9)
        self.assertEqual((self.listed("paused_until"), self.seqs()), ([None], [first]))
        for order, end in (("b", lambda: self.act("start")), ("c", lambda: self.act("put", url=URL + "2"))):
            seq = self.create(order)
            self.act("done", lease=self.act("take")["lease"], count=0, pause_ms=8000)
            self.assertEqual(self.seqs(), [])
            end()
            self.assertEqual(self.seqs(), [seq])

    def test_reset_since(self):
        self.act("put", machines=["parcel"])
        times, seqs = [], []
        for order in range(4):
            self.cluster.advance(10)
            seqs.append(self.create(order))
            times.append(self.call("order.get", id=f"{self.name}/{order}")["created_at"])
            self.create(f"{order} between", "letter")
        for since, first in ((times[0], 0), (times[2] - 1, 2), (times[2], 2), (times[2] + 1, 3),
                             (times[3] + 1, 4)):
            self.manage("reset", "--since", since)
            self.assertEqual(self.seqs(), seqs[first:])
        self.manage("reset", "--since", "now", "--from-seq", 1, status=2)

    def test_retry_again(self):
        self.act("put", events=["create", "ship"])
        created, edited, other = self.create("a"), self.send("a", "edit", cents=1), self.create("b")
        self.assertEqual(self.act("retry", seqs=[created], again=True), {"count": 1})
        self.assertEqual(self.seqs(), [created, other], "an event that was not done arrives once")
        self.assertEqual((self.act("retry", seqs=[created]), self.seqs()), ({"count": 0}, []))
        self.assertIn("2 of the events will not", self.manage("retry", created, edited, 10**9, "--again"))
        self.fail_next()
        shipped = self.send("a", "ship")
        self.assertEqual(self.seqs(), [shipped], "a repeated event does not delay its order")
        self.act("retry")
        self.assertEqual(self.seqs(), [created])
        leased = self.create("c")
        taken = self.act("take")
        self.act("retry", seqs=[leased], again=True)
        self.act("done", lease=taken["lease"])
        self.assertEqual((self.seqs(), self.listed("parked", "dead")), ([leased], [0, 0]))

    def test_status_gives_the_reason(self):
        self.act("put", max_failures=1)
        self.create("a")
        self.assertIn("no worker", json.loads(self.manage("status", "-o", "json"))["reason"])
        with self.cluster.connect(1, HANG) as worker:
            self.fail_next(final=True)
            worker.send("consumer.take", {"name": self.name, "wait_ms": 60000, "actor": "eva"})
            eventually(lambda: self.listed("waiting") == [["eva"]], what="a waiting worker")
            self.assertRegex(self.manage("status"), "reason +It is blocked .* dead letter")
        self.act("put", url=URL)
        eventually(lambda: "no gateway that allows its URL" in self.manage("status"),
                   what="no waiting worker")
        self.act("stop")
        self.assertRegex(self.manage("status"), "reason +It is stopped")


class ThreeNodes(Base):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.stop()  # All members must be stopped to introduce a secret.
        cls.secret_file = cls.cluster.directory / "secret"
        cls.secret_file.touch(mode=0o600)
        cls.secret_file.write_text(secrets.token_hex(32))
        cls.cluster.run("start", "--", "--secret-file", str(cls.secret_file), *harness.CALM)
        cls.cluster.leader()

    def root(self, *words):
        return self.run_ctl("--secret-file", self.secret_file, *words)

    def test_waiting_workers_of_all_members(self):
        self.act("put")
        workers = {n: self.cluster.connect(n, HANG) for n in self.cluster.all()}
        for n, worker in workers.items():
            for _ in range(2):
                worker.send("consumer.take", {"name": self.name, "wait_ms": 60000, "actor": f"w-{n}"})
        for n in self.cluster.all():
            eventually(lambda: self.listed("waiting") == [[f"w-{n}" for n in workers]],
                       what=f"{list(workers)}")
            workers.pop(n).close()
        eventually(lambda: self.listed("waiting") == [[]], what="no waiting worker")

    def test_a_take_with_limit_0_is_listed_and_gets_no_events(self):
        self.act("put")
        seq = self.create("a")
        for n in self.cluster.all():
            with self.cluster.connect(n, HANG) as worker:
                self.assertIsNone(worker.call("consumer.take", name=self.name, limit=0, wait_ms=1)["lease"])
                worker.send("consumer.take",
                            {"name": self.name, "limit": 0, "wait_ms": 60000, "actor": f"{n}"})
                eventually(lambda: self.listed("waiting", "leases") == [[f"{n}"], []], what="the worker")
        self.assertEqual(self.seqs(), [seq])

    def test_moves_of_a_hold_are_not_audited(self):
        for seq in (5, 5, 6, 7, 6, None, 8):
            self.call("keep.hold", name=self.name, seq=seq)
        self.call("keep.release", name=self.name)
        with self.connect_as("auditor", may=["admin"]) as auditor:
            records = auditor.call("audit.read", **{"from": 1, "limit": 1000})["records"]
        self.assertEqual([record["method"] for record in records if record["target"] == self.name],
                         ["keep.hold"] * 4 + ["keep.release"])

    def connect_as(self, name, **keys):
        """Creates a principal, and connects it to a follower."""
        token = secrets.token_hex(16)
        leader = self.cluster.leader()
        with Connection(self.cluster.address(leader), HANG) as root:
            root.call("hello", token=root_token(self.secret_file.read_text()))
            root.call("access.put", name=name, tokens=[hashlib.sha256(token.encode()).hexdigest()], **keys)
        self.cluster.caught_up()
        connection = Connection(self.cluster.address(self.cluster.others(leader)[0]), HANG)
        connection.call("hello", token=token)
        return connection

    def test_rights(self):
        reader, mailer = self.connect_as("reader", may=["read"]), self.connect_as("mailer", may=["read"])
        seller = self.connect_as("seller", may=["read"], machines=["parcel"])
        operator = self.connect_as("operator", may=["read", "write", "operate"])
        for connection in (reader, mailer, seller, operator):
            self.addCleanup(connection.close)
        self.root("access", "on")
        self.addCleanup(self.root, "access", "off")
        self.client = operator
        for number, (definition, allowed, refused, needs) in enumerate((
                ({"machines": ["parcel"]}, seller, None, None),
                ({"machines": ["parcel", "letter"]}, reader, seller, "machine"),
                ({}, reader, seller, "machine"),
                ({"workers": ["mailer"]}, mailer, reader, "operate"),
                ({}, operator, reader, "operate"),
                ({"url": URL, "headers": {"X-Key": "k-4711"}}, operator, mailer, "operate"))):
            self.act("put", accept=["filter"], **definition)
            self.create(number)
            lease = {"name": self.name, "lease": allowed.call("consumer.take", name=self.name)["lease"]}
            for verb, params in (("take", {"name": self.name}), ("renew", lease), ("done", lease)):
                if refused:
                    error = self.refused(103, refused.call, f"consumer.{verb}", **params)
                    self.assertEqual(error["needs"], needs)
            allowed.call("consumer.done", **lease)
        self.assertEqual(self.listed("url", "headers"), [URL, {"X-Key": "k-4711"}])
        [seen] = mailer.call("consumer.list", name=self.name, consistency="local",
                             min_seq=self.create("a"))["consumers"]
        self.assertEqual((seen["url"], seen["headers"]), ("https://Shop.example:8443", {"X-Key": None}))
        self.assertNotIn("hunter2", "".join(self.cluster.log(n).read_text() for n in self.cluster.all()))

        for machines, shop in ((["parcel"], "north"), (["letter"], None), (["letter", "parcel"], None),
                               (None, None)):
            self.call("consumer.put", name="matching", machines=machines, match={"shop": "north"},
                      accept=["filter"])
            for params in ({}, {"name": "matching"}):
                for principal, seen in ((seller, shop), (reader, "north")):
                    listed = principal.call("consumer.list", **params)["consumers"]
                    self.assertEqual([one["match"] for one in listed if one["name"] == "matching"],
                                     [{"shop": seen}])
        self.call("consumer.remove", name="matching")

        self.act("put", workers=[])
        self.drain()
        self.create("b", "letter")
        self.fail_next(retry_ms=0)
        self.act("put", machines=["parcel"])
        self.assertEqual(seller.call("consumer.parked", name=self.name)["parked"], [])
        self.assertEqual(self.refused(103, seller.call, "consumer.take", name=self.name)["needs"], "machine")

    def test_restart_rebuild_and_restore(self):
        self.act("put", secret_version=7)
        self.act("remove")
        self.call("consumer.put", name="removed", secret_version=3)
        self.call("consumer.remove", name="removed")
        self.act("put", url=URL, headers={"A": "1"}, workers=["w"], enters=["NEW"], match={"shop": "north"},
                 include=["shop"], concurrency=8)
        seq = self.create("a", shop="north")
        self.act("done", lease=self.act("take")["lease"], count=0, pause_ms=3_600_000)
        self.send("a", "edit", shop="south")
        before, backup = self.listed(), self.cluster.directory / "backup"
        self.assertEqual((before["secret_version"], before["lag"]), (9, 1))
        self.run_ctl("backup", "create", backup)
        restarted, rebuilt = self.cluster.others(self.cluster.leader())
        for n in (restarted, rebuilt):
            self.cluster.kill(n)
            if n == rebuilt:
                harness.run([QUORDERD, "rebuild", "--data", self.cluster.data(n)], check=True,
                            capture_output=True, timeout=HANG)
            self.cluster.restart(n)
            self.cluster.caught_up()
            self.assertEqual(self.cluster.call(n, "consumer.list", name=self.name, consistency="local"),
                             {"consumers": [before]})
        self.cluster.digests()

        address, data = f"127.0.0.1:{self.cluster.base + 8}", self.cluster.directory / "restored"
        harness.run([QUORDERD, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     "--cluster", "again", f"--member=1={address}"],
                    check=True, capture_output=True, timeout=HANG)
        with harness.Process([QUORDERD, "--data", data], stderr=subprocess.DEVNULL) as process:
            try:
                with harness.Client([address]) as self.client:
                    harness.eventually(lambda: self.listed()["stopped"], what="the first entry of the epoch")
                    self.assertEqual(self.listed(), dict(before, stopped="restored"))
                    self.act("start")
                    self.assertEqual(self.seqs(), [seq])
                    self.assertEqual(self.call("consumer.put", name="removed", url=URL)["secret_version"], 5)
            finally:
                process.kill()
