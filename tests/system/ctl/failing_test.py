"""
Goal: `order list --failing` finds the orders whose jobs fail, and no others.
Method: each test has its own machine, and builds histories on a node with a manual clock.
"""

import json
from typing import Any

import yaml

import harness

JOB = """
machine: NAME
version: 1
initial: DUE
attributes:
  job: {type: string, indexed: true}
  mode: {type: string, indexed: true}
  email: {type: string, personal: true}
states:
  DUE: {}
  BUSY: {timeout: {after: 1m, event: fail}}
  WAITING: {timeout: {after: 1h, event: again}}
  RESTING: {timeout: {after: 1h, event: again}}
  SHIPPED: {timeout: {after: 1m, event: complete}}
  PARKED: {timeout: {after: 1h, event: complete}}
  DEAD: {final: true}
  DONE: {final: true}
events:
  take: {from: DUE, to: BUSY}
  alive: {from: BUSY, restart: true}
  fail:
    - {from: BUSY, to: DEAD, when: mode = "die"}
    - {from: BUSY, to: PARKED, when: mode = "park"}
    - {from: BUSY, to: WAITING, when: mode = "wait"}
    - {from: BUSY, to: DUE}
  reject: {from: BUSY, to: DUE}
  rest: {from: BUSY, to: RESTING}
  again: {from: [WAITING, RESTING], to: DUE}
  redrive: {from: PARKED, to: DUE}
  ship: {from: [DUE, BUSY], to: SHIPPED}
  complete: {from: [SHIPPED, PARKED], to: DONE}
"""


class Failing(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self) -> None:
        self.machine = self.id().rsplit(".", 1)[1]
        self.client = self.enterContext(self.cluster.client())
        self.client.call("machine.put", source=JOB.replace("NAME", self.machine))

    def create(self, job: str, events: str = "", mode: str = "loop") -> None:
        self.client.call("order.create", id=job, machine=self.machine,
                         attributes={"job": job, "mode": mode, "email": "eva@example.com"})
        self.send(job, events)

    def send(self, job: str, events: str) -> None:
        """`TAKE` is a take from the queue; all other words are transitions. `rest` has no reason."""
        for number, event in enumerate(events.split(), 1):
            if event == "TAKE":
                taken = self.client.call("order.take", machine=self.machine, state="DUE", event="take",
                                         match={"job": job})
                self.assertEqual(len(taken["orders"]), 1)
            elif event == "rest":
                self.client.call("order.transition", id=job, event=event)
            else:
                self.client.call("order.transition", id=job, event=event, reason=f"step {number}")

    def output(self, *words: str, status: int = 0) -> str:
        return str(self.ctl("order", "list", self.machine, "--failing", *words, status=status).output)

    def page(self, *words: str) -> Any:
        return json.loads(self.output("-o", "json", *words))

    def attempts(self, *words: str) -> dict[str, int]:
        return {order["id"]: order["attempts"] for order in self.page(*words)["orders"]}

    def test_finds_orders_at_each_stage(self) -> None:
        self.create("queued", "TAKE alive fail take fail")
        self.create("running", "TAKE fail TAKE alive")
        self.create("delayed", "TAKE fail", "wait")
        self.create("parked", "TAKE fail", "park")
        self.create("dead", "TAKE fail", "die")
        self.assertEqual(self.attempts(), {"queued": 2, "running": 2, "delayed": 1, "parked": 1, "dead": 1})
        self.cluster.advance(3600)
        self.send("delayed", "TAKE fail")
        self.assertEqual(self.attempts(), {"queued": 2, "running": 2, "delayed": 2, "dead": 1})

    def test_omits_healthy_orders(self) -> None:
        self.create("first-attempt", "TAKE alive")
        self.create("recovered", "TAKE fail TAKE ship")
        self.create("withdrawn", "TAKE fail ship")
        self.create("cycling", "TAKE fail TAKE rest")
        self.create("redriven", "TAKE fail redrive", "park")
        self.create("reserved", "take")  # It times out, but no worker has taken it.
        self.create("released", "take")
        self.client.call("order.transition", id="released", event="fail")
        self.create("corrected", "TAKE fail")
        self.client.call("order.amend", id="corrected", state="BUSY", reason="by hand")
        self.assertEqual(self.attempts(), {})
        self.cluster.advance(3600)
        self.assertEqual([(order["id"], order["last_reason"]) for order in self.page()["orders"]],
                         [("first-attempt", "timeout")])

    def test_output_formats(self) -> None:
        self.create("shown", "TAKE fail")
        self.cluster.advance(5)
        self.send("shown", "TAKE alive fail")
        [order] = self.client.call("order.list", machine=self.machine)["orders"]
        order |= {"attempts": 2, "first_failure_at": self.cluster.history(1, "shown")[2]["at"],
                  "last_reason": "step 3", "truncated": False}
        self.assertEqual(self.page(), {"orders": [order], "more": False, "cursor": None})
        self.assertEqual(yaml.safe_load(self.output("-o", "yaml")), self.page())
        self.assertEqual(json.loads(self.output("-o", "jsonl")), order)
        self.assertRegex(self.output(),
                         r"^ID +STATE +ATTEMPTS +FIRST FAILURE +LAST REASON\n"
                         r"shown +DUE +2 +\d{4}-.* step 3\n$")

    def test_other_failure_events(self) -> None:
        self.create("rejected", "TAKE")
        self.cluster.advance(60)
        self.send("rejected", "TAKE reject")
        self.create("rested", "TAKE rest")
        self.assertEqual(self.attempts(), {"rejected": 2})
        self.assertEqual(self.attempts("--failed", "rest"), {"rested": 1})

    def test_rejects_wrong_names(self) -> None:
        self.assertIn("did you mean `reject`", self.output("--failed", "rejct", status=1))
        self.assertIn("did you mean `BUSY`", self.output("--state", "BUSI", status=1))
        self.assertIn("absent", self.ctl("order", "list", "absent", "--failing", status=1).output)
        self.ctl("order", "list", self.machine, "--failed", "fail", status=2)
        self.machine = "without_version_1"
        self.client.call("machine.put", source=JOB.replace("NAME\nversion: 1", f"{self.machine}\nversion: 2"))
        self.assertIn("did you mean `BUSY`", self.output("--state", "BUSI", status=1))

    def test_filters_and_pages(self) -> None:
        jobs = [f"bad-{number}" for number in range(5)]
        for job in jobs:
            self.create(job, "TAKE fail", "park" if job == "bad-3" else "loop")
            self.client.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": f"{job}-{number}", "machine": self.machine} for number in range(100)])
            self.cluster.advance(1)
        pages = [self.page("--limit", "2")]
        while pages[-1]["more"]:
            pages.append(self.page("--limit", "2", "--cursor", pages[-1]["cursor"]))
        self.assertEqual([[order["id"] for order in page["orders"]] for page in pages],
                         [jobs[:2], jobs[2:4], jobs[4:]])
        self.assertEqual(list(self.attempts("--all", "--newest")), jobs[::-1])
        self.assertEqual(list(self.attempts("--match", "mode=park", "--consistency", "local")), ["bad-3"])
        self.assertEqual(list(self.attempts("--state", "PARKED", "--state", "DONE")), ["bad-3"])
        self.assertEqual(self.attempts("--entered-before", "2000-01-01T00:00:00Z"), {})

    def test_work_is_bounded(self) -> None:
        for first in range(0, 10000, 1000):
            self.client.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": f"idle-{first + number}", "machine": self.machine}
                for number in range(1000)])
        self.cluster.advance(1)
        self.create("poison", "take fail " * 101)
        page = self.page()
        self.assertEqual((page["orders"], page["more"]), ([], True))
        [order] = self.page("--cursor", page["cursor"])["orders"]
        self.assertEqual((order["attempts"], order["truncated"]), (100, True))
        self.assertRegex(self.output("--all"), r"poison +DUE +100\+ ")

    def test_follows_renames(self) -> None:
        self.create("renamed", "TAKE fail TAKE")
        source = JOB.replace("NAME", self.machine).replace("DUE", "READY").replace("BUSY", "ACTIVE")
        self.client.call("machine.put", source=source.replace(
            "version: 1", "version: 2\nmigrate: {states: {DUE: READY, BUSY: ACTIVE}}"))
        self.ctl("machine", "migrate", self.machine)
        self.send("renamed", "fail take fail")
        self.assertEqual(self.attempts(), {"renamed": 3})

    def test_erased_dead_letter(self) -> None:
        self.create("erased", "TAKE fail", "die")
        self.ctl("order", "forget", "erased", "--reason", "request 1")
        [order] = self.page()["orders"]
        self.assertEqual((order["attempts"], order["last_reason"]), (1, None))
