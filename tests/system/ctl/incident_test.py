"""
Goal: an operator finds the orders of an incident, and sends each of them an event exactly once.
Method: each test has its own machine. Most use a node with a manual clock.
"""

import functools
import json
import pathlib
import re
from typing import Any

import harness

JOB = """
machine: NAME
version: 1
initial: DUE
attributes: {credits: {type: integer}, email: {type: string, personal: true}, copy: {type: string}}
states:
  DUE: {}
  BUSY: {timeout: {after: 1d, event: lost}}
  REVIEW: {}
  DONE: {final: true}
events:
  take: {from: DUE, to: BUSY}
  lost: {from: BUSY, to: DUE}
  fail: {from: BUSY, to: DUE}
  park: {from: DUE, to: REVIEW}
  retry: {from: REVIEW, to: DUE}
  credit: {from: [DUE, REVIEW], set: {credits: credits + 1}}
  wake: {from: DUE, then: [{order: copy, event: retry, optional: true}]}
  close:
    - {from: DUE, to: DONE, then: [{create: NAME, id: copy}]}
    - {from: REVIEW, to: DONE, roles: [support]}
"""
RUN = ("--reason", "the bank is back", "--request-id", "incident-7")


class Incident(harness.Test):
    def setUp(self) -> None:
        self.machine = self.id().rsplit(".test_", 1)[1]
        self.source = JOB.replace("NAME", self.machine)
        self.file: pathlib.Path = self.cluster.directory / "selection.jsonl"
        self.client = self.enterContext(self.cluster.client())
        self.client.call("machine.put", source=self.source)

    def create(self, prefix: str, count: int, events: str = "", reason: str = "") -> None:
        steps = [{"op": "create", "machine": self.machine},
                 *({"op": "transition", "event": event, "reason": reason} for event in events.split())]
        for step in steps:
            self.client.call("order.batch", atomic=True,
                             operations=[{"id": f"{prefix}-{n}", **step} for n in range(count)])

    def order(self, *words: object, **options: Any) -> Any:
        return json.loads(self.ctl("order", *words, "-o", "json", **options).stdout)

    def select(self, *words: str) -> None:
        self.file.write_text(self.ctl("order", "list", self.machine, *words, "--all", "-o", "jsonl").stdout)

    def send(self, *words: object, **options: Any) -> tuple[int, int, int]:
        """Also checks that the preview predicts the sent, already sent and skipped orders."""
        runs = [self.order("transition", "--selection", self.file, *RUN, *words, *mode, **options)
                for mode in (["--dry-run"], [])]
        preview, real = [(run["sent"], run["already_sent"], run["skipped"]) for run in runs]
        self.assertEqual(preview, real)
        return real


class OneNode(Incident):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def overview(self) -> list[str]:
        """Returns the state, orders, oldest age by the node's clock, failing jobs and dead letters."""
        now = self.client.call("ping")["at"]
        return sorted(f"{row['state']} {row['orders']} {(now - row['oldest_entered_at']) / 1e6:.0f}s "
                      f"{row['failing']}{'+' * row['truncated']} {row['dead_letters']}"
                      for row in self.order("count") if row["machine"] == self.machine)

    def groups(self, *words: str) -> list[tuple[Any, ...]]:
        return [(group["orders"], group["state"], group["last_event"], group["last_reason"])
                for group in self.order("count", self.machine, "--why", *words)["groups"]]

    def test_overview(self) -> None:
        self.create("ended", 1, "park close")
        self.create("waiting", 150)
        self.cluster.advance(3600)
        self.create("failing", 2, "take fail", "bank: 503")
        self.create("running", 1, "take")
        self.cluster.advance(61)
        self.assertEqual(self.overview(), ["BUSY 1 61s 0 0", "DUE 152 3661s 2 0"])
        self.create("later", 60)
        self.assertIn("DUE 212 3661s 2+ 0", self.overview())
        self.assertRegex(self.ctl("order", "count").stdout, r"\noverview +DUE +212 +\d+d\w* +2\+ +0\n")
        self.ctl("order", "count", "--why", status=2)
        self.ctl("order", "count", self.machine, "--state", "DUE", status=2)

    def test_reasons(self) -> None:
        self.create("fraud", 1, "park", "[bank] fraud")
        self.cluster.advance(1)
        before = self.order("transition", "fraud-0", "retry", "--dry-run")["at"]
        self.create("outage", 3, "park", "bank: 503")
        self.create("closed", 1, "park close", "asked by Eva")
        fraud, outage = (1, "REVIEW", "park", "[bank] fraud"), (3, "REVIEW", "park", "bank: 503")
        self.assertEqual(self.groups(), [outage, fraud])
        self.assertEqual(self.groups("--entered-before", str(before)), [fraud])
        for pattern, groups in ("[bank] fraud", [fraud]), ("bank: *", [outage]), ("bank", []):
            self.assertEqual(self.groups("--last-reason", pattern), groups)
        self.assertRegex(self.ctl("order", "list", self.machine, "--why", "-n", 1).stdout,
                         r"LAST EVENT +LAST REASON\nfraud-0 +REVIEW +\S+ +park +\[bank\] fraud\n$")
        self.ctl("order", "forget", "closed-0", "--reason", "request 1")
        self.assertNotIn("Eva", str(self.groups("--state", "DONE")))

    def test_a_rename_hides_nothing(self) -> None:
        self.create("old", 3, "park", "bank: 503")
        self.cluster.advance(61)
        self.client.call("machine.put", source=self.source.replace("REVIEW", "DEAD").replace(
            "version: 1", "version: 2\nmigrate: {states: {REVIEW: DEAD}}"))
        self.ctl("machine", "migrate", self.machine, "--limit", 2)
        self.assertEqual(self.overview(), ["DEAD 3 61s 0 3"])
        self.assertEqual(self.groups(), [(3, "DEAD", "park", "bank: 503")])

    def test_shipped_charges(self) -> None:
        """Their workers fail with another event than that of the timeout."""
        self.ctl("machine", "put", harness.ROOT / "cluster/definitions/meals/provider.yaml")
        for self.machine, folder, card in (("shipped", "definitions", []),
                                           ("demo", "examples/demos", ["-a", "card=valid"])):
            source = (harness.ROOT / "cluster" / folder / "meals/charge.yaml").read_text()
            self.client.call("machine.put", source=re.sub(
                r"machine: charge\nversion: \d+", f"machine: {self.machine}\nversion: 1", source))
            self.order("create", self.machine, "provider")
            for event, *words in ["done", "-a", "reference=r"], ["failed", "--reason", "from the bank"]:
                charge = f"{self.machine}-{event}"
                self.order("create", charge, self.machine, f"-aprovider={self.machine}", "-acents:=9", *card)
                self.order("transition", charge, "call")
                self.order("transition", charge, event, *words)
            self.assertEqual(self.groups("--failing"), [(1, "WAITING", "failed", "from the bank")])
            self.cluster.advance(62)
            self.assertEqual(self.groups("--failing"), [(1, "DUE", "again", "from the bank")])
            self.assertEqual(self.overview(), ["AUTHORISED 1 62s 0 0", "DUE 1 61s 1 0"])

    def test_reruns(self) -> None:
        self.create("stuck", 3, "park", "bank: 503")
        self.create("suspect", 1, "park", "fraud")
        self.select("--last-reason", "bank: 503")
        self.order("transition", "stuck-2", "credit")
        self.file.write_text(self.file.read_text() + '\n{"id": "removed", "version": 2}\n')
        skipped = self.file.with_name("skipped.jsonl")
        self.assertEqual(self.send("retry", "--refused", skipped, status=1), (2, 0, 2))
        rows = map(json.loads, skipped.read_text().splitlines())
        self.assertEqual([(row["id"], row["code"]) for row in rows],
                         [("stuck-2", "version_conflict"), ("removed", "not_found")])
        self.assertEqual(self.groups("--state", "DUE"), [(2, "DUE", "retry", "the bank is back")])

        self.order("transition", "stuck-0", "park", "--reason", "bank: 503")
        self.assertEqual(self.send("retry", status=1), (0, 2, 2))
        self.select("--last-reason", "bank: 503")
        self.assertEqual(self.send("retry", status=1), (0, 0, 1))
        self.assertEqual(self.order("transition", "--selection", self.file, "retry", "--reason", "once more",
                                    "--request-id", "incident-8")["sent"], 1)

    def test_each_event_can_be_undone_alone(self) -> None:
        self.create("wrong", 50)
        self.select()
        self.send("park", "--actor", "tired")
        self.order("transition", "wrong-25", "credit")
        sums = self.order("undo", "--since", "2026-01-01 00:00", "--actor", "tired", "--reason", "mistake",
                          "--machine", self.machine, status=1)
        self.assertEqual((sums["undone"], sums["skipped"]), (49, 1))

    def test_after_an_undo(self) -> None:
        self.create("retried", 2, "park", "bank: 503")
        self.create("stolen", 1, "park", "fraud")
        self.select()
        before = self.groups()
        self.send("retry", "--actor", "hasty")
        self.order("undo", "--since", "2026-01-01 00:00", "--actor", "hasty", "--reason", "mistake")
        self.assertEqual(self.groups(), before)
        self.assertEqual(self.send("retry", status=1), (0, 0, 3))

    def test_age_of_an_import(self) -> None:
        self.create("recent", 1)
        since = self.client.call("ping")["at"] - 3600_000_000
        self.client.call("order.create", id="imported", machine=self.machine, since=since)
        self.assertEqual(self.overview(), ["DUE 2 3600s 0 0"])

    def test_preview_shows_refused_effects(self) -> None:
        self.create("idle", 1)
        self.order("create", "waker", self.machine, "-a", "copy=idle-0")
        self.file.write_text('{"id": "waker", "version": 1}')
        preview = self.ctl("order", "transition", "--selection", self.file, "wake", "--dry-run")
        self.assertIn("`retry` that will not happen (invalid_transition): 1.", preview.stderr)

    def test_preview_shows_effects(self) -> None:
        self.create("previewed", 2)
        self.select()
        preview = self.ctl("order", "transition", "--selection", self.file, "close", "--dry-run")
        self.assertRegex(preview.stdout,
                         r"\n2 +\w+ +close +DUE +DONE\n2 +\w+ +create +- +DUE\n2 orders: 2 can be sent, ")

    def test_mistakes_change_nothing(self) -> None:
        self.create("kept", 1, "park")
        self.select()
        damaged = self.file.with_name("damaged.jsonl")
        damaged.write_text(self.file.read_text() + '{"id": "kept-1"}\n')
        for words, status, message in (
                ([self.file, "retry", *RUN[:2]], 2, "--request-id"),
                ([self.file, "kept-0", "retry", *RUN], 2, "only argument"),
                ([self.file, "retry", *RUN, "--refused", self.file], 1, "input file"),
                ([self.file, "retry", *RUN[:3], "x" * 56], 2, "55 bytes"),
                ([damaged, "retry", *RUN], 1, "line 2"),
                (["-", "retry", *RUN], 1, "regular file")):
            done = self.ctl("order", "transition", "--selection", *words, status=status)
            self.assertIn(message, done.stderr)
        self.assertEqual(self.send("retry"), (1, 0, 0))


class Retention(Incident):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def test_a_reused_id_is_not_selected(self) -> None:
        self.client.call("machine.put", source=self.source.replace("version: 1", "version: 2\nkeep: 1d"))
        self.create("reused", 1, "park", "bank: 503")
        self.select()
        self.order("transition", "reused-0", "close")
        self.cluster.advance(2 * 86400)
        harness.eventually(lambda: not self.order("list", self.machine)["orders"])
        self.create("reused", 1, "park", "fraud")
        self.assertEqual(self.send("retry", status=1), (0, 0, 1))


class Secured(Incident):
    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    nodes = 1

    def test_rights_and_roles(self) -> None:
        self.create("open", 1)
        self.create("guarded", 1, "park")
        self.select()
        access = functools.partial(self.ctl, "--secret-file", self.cluster.directory / "secret", "access")
        self.client.call("machine.put", source=JOB.replace("NAME", "hidden"))
        self.order("create", "hidden", "hidden")
        access("put", "ann", "--may", "admin")
        clerk = access("put", "clerk", "--may", "read,write").stdout.strip()
        reader = access("put", "reader", "--may", "read", "--machine", self.machine).stdout.strip()
        access("on")
        self.assertEqual({row["machine"] for row in self.order("count", token=reader)}, {self.machine})
        denied = self.order("transition", "--selection", self.file, "close", *RUN, token=reader, status=7)
        self.assertEqual(denied["error"]["code"], "forbidden")
        self.assertEqual(self.send("close", token=clerk, status=1), (1, 0, 1))


class Failover(Incident):
    def test_each_order_gets_one_event(self) -> None:
        for prefix in "abc":
            self.create(prefix, 1000)
        self.select()
        leader = self.cluster.leader()
        line = [harness.CTL, "-e", ",".join(self.cluster.addresses()), "order", "transition",
                "--selection", self.file, "credit", *RUN]
        with harness.Process(line) as process:
            self.client.call("feed.read", from_seq=3001, wait_ms=10000, limit=1)
            self.cluster.kill_at_once([leader])
            self.assertEqual(process.wait(harness.HANG), 0)
        orders = self.order("list", self.machine, "--all")["orders"]
        self.assertEqual([order["attributes"]["credits"] for order in orders], [1] * 3000)
