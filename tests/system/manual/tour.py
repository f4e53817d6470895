"""Calls every method on a real node, so that every key of a result and every listed error occurs.

The first call of each method with `show()` is its example in the manual.
"""

from __future__ import annotations

import hashlib
import hmac
import shutil
import tempfile
import time
from typing import Any

import harness
from description import ROOT
from examples import Answer

SECRET = "the secret of the cluster in the examples"
MACHINES = ROOT / "tests/system/manual/machines"
MUG = {"customer": "c-7", "goods": {"mug": 1}}


class Tour:
    def __init__(self, cluster: harness.Cluster) -> None:
        self.cluster = cluster
        self.connection = cluster.connect(1, harness.HANG)
        self.answers: list[Answer] = []

    def call(self, method: str, /, **params: Any) -> Any:
        result = self.connection.call(method, **{"timeout_ms": 60_000, **params})
        self.answers.append(Answer(method, params, result))
        return result

    def show(self, method: str, /, **params: Any) -> Any:
        result = self.call(method, **params)
        self.answers[-1].is_example = True
        return result

    def fail(self, code: str, method: str, /, **params: Any) -> None:
        try:
            raise AssertionError(f"{method} {params}: expected {code}, got {self.call(method, **params)}")
        except harness.Refused as refused:
            assert refused.code == code, f"{method} {params}: expected {code}, got {refused}"
            self.answers.append(Answer(method, params, error=code, details=refused.details))

    def fail_operation(self, code: str, op: str, **params: Any) -> None:
        """Provokes an error with an operation, alone and in an atomic batch."""
        self.fail(code, f"order.{op}", **params)
        own = {"request_id": params.pop("request_id")} if "request_id" in params else {}
        self.fail(code, "order.batch", atomic=True, operations=[{"op": op, **params}], **own)

    def machines(self) -> None:
        self.show("hello", protocol=1, client="shop")
        self.show("machine.put", source=(MACHINES / "payment.yaml").read_text())
        self.call("machine.put", source=(MACHINES / "order.yaml").read_text())
        self.show("machine.get", machine="payment")
        self.show("machine.list")
        self.show("ping")
        self.show("wait.cancel", request=7)
        self.fail("invalid_machine", "machine.put", source="machine: order")
        self.fail("not_found", "machine.get", machine="none")

    def orders(self) -> None:
        self.show("resource.put", kind="stock", name="mug", capacity=3)
        self.show("consumer.put", name="mail", machines=["order"], enters=["PAID"], from_seq=1,
                  include=["customer_id"])
        self.show("order.create", id="o-1", machine="order", attributes=MUG, request_id="basket-17")
        self.show("order.batch", atomic=True, request_id="basket-18", operations=[
            {"op": "create", "id": "p-2", "machine": "payment"},
            {"op": "create", "id": "o-2", "machine": "order", "attributes": {**MUG, "coupon": "A1"}}])
        self.show("order.transition", id="o-1", event="pay", attributes={"payment": "p-2"},
                  expect_version=1, actor="payments", request_id="p-2")
        self.show("order.get", id="o-2")
        self.show("order.get_many", ids=["o-1", "o-404"])
        self.show("order.history", id="o-1", from_version=2)
        self.show("order.list", machine="order", match={"customer": "c-7"}, limit=1)
        self.show("order.count", machine="order")
        self.show("order.take", machine="order", state="PAID", event="pack", actor="packer-1", wait_ms=1000,
                  failed="cancel", retry_ms=[1000, 10000])
        self.call("order.transition", id="o-1", event="assign", first_of={"driver": ["d-7", "d-3"]})
        self.show("resource.get", kind="driver", names=["d-7", "d-3"])
        self.show("resource.list", kind="stock")
        self.show("resource.history", kind="stock", name="mug")
        self.call("order.amend", id="o-2", reason="a test", state="PAID", dry_run=True)
        self.call("order.transition", id="o-2", event="cancel", dry_run=True)
        self.show("order.amend", id="o-2", reason="wrong customer", attributes={"customer": "c-8"},
                  request_id="ticket-4711")
        self.fail("invalid_transition", "order.transition", id="o-2", event="pack", actor="packer-1")
        self.show("order.refusals", machine="order")

    def refusals(self) -> None:
        new: dict[str, Any] = {"id": "o-3", "machine": "order"}
        self.fail_operation("not_found", "create", id="o-3", machine="none")
        self.fail_operation("already_exists", "create", id="o-1", machine="order", attributes=MUG)
        self.fail_operation("request_id_reused", "create", id="o-1", machine="order", request_id="basket-17")
        self.fail_operation("invalid_transition", "create", **new, attributes={"customer": "banned"})
        self.fail_operation("not_found", "transition", id="o-404", event="pay")
        self.fail_operation("version_conflict", "transition", id="o-2", event="cancel", expect_version=9)
        self.fail("request_id_reused", "order.transition", id="o-1", event="cancel", request_id="p-2")
        self.call("order.create", **new, attributes={"customer": "c-9"})
        for code, attributes in (("invalid_attribute", {"coupon": 1}), ("not_unique", {"coupon": "A1"}),
                                 ("resource_taken", {"driver": "d-7"}),
                                 ("insufficient", {"goods": {"mug": 9}})):
            self.fail_operation(code, "create", id="o-4", machine="order", attributes={**MUG, **attributes})
            self.fail(code, "order.transition", id="o-3", event="change", attributes=attributes)
            self.fail(code, "order.amend", id="o-3", reason="a test", attributes=attributes)
        self.fail("already_exists", "order.transition", id="o-3", event="charge",
                  attributes={"payment": "p-2"})
        self.fail("not_found", "order.amend", id="o-404", reason="a test")
        self.fail("version_conflict", "order.amend", id="o-2", reason="a test", expect_version=9)
        self.fail("request_id_reused", "order.amend", id="o-2", reason="a test", request_id="ticket-4711")
        self.call("order.batch", atomic=False,
                  operations=[{"op": "transition", "id": "o-404", "event": "pay"}])
        self.fail("not_found", "order.take", machine="none", state="PAID", event="pack")
        for method in ("order.get", "order.history"):
            self.fail("not_found", method, id="o-404")
        for method in ("order.list", "order.count", "keep.status"):
            self.fail("not_found", method, machine="none")
        self.fail("not_found", "order.refusals", codes=["none"])
        self.fail("not_found", "resource.put", kind="none", name="mug", capacity=1)
        self.fail("version_conflict", "resource.put", kind="stock", name="mug", capacity=1, expect_capacity=9)
        self.fail("version_conflict", "order.create", id="o-4", machine="order", attributes=MUG,
                  expect_capacity={"stock": {"mug": 9}})
        self.fail("not_found", "resource.get", kind="none", names=["mug"])
        self.fail("not_found", "resource.list", kind="none")
        self.fail("not_found", "resource.history", kind="none", name="mug")

    def feed(self) -> None:
        epoch = self.show("feed.read", from_seq=1, limit=1, machines=["order"])["epoch"]
        subscription = self.show("feed.subscribe", from_seq=1, credit=100)["subscription"]
        self.show("feed.credit", subscription=subscription, credit=100)
        self.show("feed.unsubscribe", subscription=subscription)
        self.fail("position_lost", "feed.read", from_seq=1, epoch=epoch + 1)
        self.fail("position_lost", "feed.subscribe", from_seq=1, epoch=epoch + 1, credit=1)
        self.fail("not_found", "feed.credit", subscription=subscription, credit=1)
        self.fail("not_found", "feed.unsubscribe", subscription=subscription)

    def consumers(self) -> None:
        taken = self.show("consumer.take", name="mail", actor="mailer-1", wait_ms=30_000)
        seq = taken["events"][0]["seq"]
        self.show("consumer.list", name="mail")
        self.show("consumer.renew", name="mail", lease=taken["lease"])
        self.call("consumer.renew", name="mail", lease=taken["lease"], pause_ms=1)
        self.show("consumer.done", name="mail", lease=taken["lease"],
                  failed=[{"seq": seq, "error": "mailbox is full", "retry_ms": 60_000}])
        self.show("consumer.parked", name="mail")
        self.show("consumer.retry", name="mail", seqs=[seq])
        self.show("consumer.skip", name="mail", seqs=[seq])
        self.show("consumer.reset", name="mail", from_seq=1)
        lease = self.call("consumer.take", name="mail", wait_ms=30_000)["lease"]
        self.call("consumer.done", name="mail", lease=lease,
                  operations=[{"op": "create", "id": "p-3", "machine": "payment"}])
        self.call("consumer.put", name="mail", machines=["order"], enters=["PAYED"])
        self.show("consumer.stop", name="mail", reason="maintenance")
        self.call("consumer.take", name="mail")
        self.show("consumer.start", name="mail")
        self.show("consumer.remove", name="mail")
        self.call("consumer.put", name="mail", url="https://shop.example/events")
        self.call("consumer.remove", name="mail")
        for method in ("list", "take", "parked", "retry", "stop", "start", "remove"):
            self.fail("not_found", f"consumer.{method}", name="mail")
        for method in ("renew", "done"):
            self.fail("not_found", f"consumer.{method}", name="mail", lease=lease)
        self.fail("not_found", "consumer.skip", name="mail", seqs=[seq])
        self.fail("not_found", "consumer.reset", name="mail", from_seq=1)

    def personal_data(self) -> None:
        self.call("order.transition", id="o-1", event="cancel")  # Its optional effect is refused.
        self.call("feed.read", from_seq=1)
        self.show("order.forget", machine="order", match={"customer": "c-7"}, reason="request 2031")
        self.call("order.forget", id="o-2", reason="a test", dry_run=True)
        self.show("order.forgotten")
        self.call("order.create", id="o-live", machine="order", attributes={"customer": "c-10"})
        self.call("order.forget", id="o-live", reason="a test")
        self.call("order.history", id="o-live")
        self.show("keep.clean")
        self.fail("not_found", "order.forget", id="o-404", reason="a test")

    def retention(self) -> None:
        self.show("keep.hold", name="archive", seq=4, machine="order")
        self.show("keep.status")
        self.show("keep.release", name="archive")
        self.fail("not_found", "keep.hold", name="archive", machine="none")
        self.fail("not_found", "keep.release", name="archive")
        self.call("machine.put", source=(MACHINES / "visit.yaml").read_text())
        self.call("consumer.put", name="late", machines=["visit"])
        seq = self.call("order.create", id="v-1", machine="visit", attributes={"guest": "Anna-Lena"})["seq"]
        self.call("order.forget", machine="visit", match={"guest": "Annalena"}, reason="a test", dry_run=True)
        harness.eventually(lambda: self.call("consumer.list")["consumers"][0]["stopped"],
                           what="the removal of an event")
        self.fail("position_lost", "keep.hold", name="archive", seq=seq - 1)
        self.fail("position_lost", "consumer.put", name="later", machines=["visit"], from_seq=seq)
        self.fail("position_lost", "consumer.start", name="late")
        self.fail("position_lost", "consumer.reset", name="late", from_seq=seq)
        self.call("consumer.reset", name="late", from_seq=1)

    def versions(self) -> None:
        first = ("machine: bag\nversion: 1\ninitial: NEW\nattributes: {note: {type: string}}\n"
                 "states: {NEW: {}, DONE: {final: true}}\nevents: {end: {from: NEW, to: DONE}}\n")
        self.call("machine.put", source=first)
        self.call("order.create", id="b-1", machine="bag", request_id="used")
        self.call("order.create", id="b-2", machine="bag", attributes={"note": "fragile"})
        self.call("machine.put", source=first.replace("1", "2").replace("NEW", "OPEN")
                  + "migrate: {states: {NEW: OPEN}, drop: [note]}")
        self.show("machine.plan", machine="bag")
        personal = first.replace("1", "3").replace("NEW", "OPEN").replace("string", "string, personal: true")
        self.call("machine.plan", machine="bag", sources=[personal])
        self.call("machine.plan", machine="bag", skip_ended=True)
        self.fail("not_found", "machine.plan", machine="none")
        self.fail("invalid_machine", "machine.plan", machine="bag", sources=[first])
        both: dict[str, Any] = {"machine": "bag", "ids": ["b-1", "b-2"]}
        self.fail("not_found", "order.migrate", **both, machine_version=3)
        self.fail("request_id_reused", "order.migrate", **both, machine_version=2, run="used")
        self.show("order.migrate", **both, machine_version=2)
        self.call("order.history", id="b-1")
        for dry_run in (True, False):
            self.call("order.amend", id="b-2", reason="a test", explain=True, dry_run=dry_run)

    def backups(self) -> None:
        index = self.show("backup.point")["index"]
        self.show("backup.begin", backup=4711, index=index)
        self.show("backup.read", backup=4711, file=1, offset=0)
        self.show("backup.end", backup=4711)
        self.show("backup.log", index=index)
        self.fail("not_found", "backup.read", backup=4711, file=1, offset=0)

    def members(self) -> None:
        self.show("cluster.status")
        self.show("cluster.connections", limit=1)
        self.show("timeouts.pause")
        self.show("timeouts.resume")
        self.show("clock.accept", time=1767225600000000)
        self.show("cluster.open")
        self.show("cluster.upgrade")
        self.show("leader.transfer", to=1)
        address = self.cluster.address(2)  # The member never starts, so its promotion stays pending.
        member = self.show("member.join", address=address, proof=signed(f"quorderd join {address}"))["id"]
        pending = self.connection.send("member.change", {"action": "replace", "id": 1, "address": address,
                                                         "timeout_ms": 60_000})
        harness.eventually(lambda: "change" in self.call("cluster.status"), what="a pending change")
        self.show("member.change", action="remove", id=member)
        self.connection.wait_any([pending])

    def access(self) -> None:
        now = int(time.time())
        self.call("hello", token=f"root.{now}.{signed(f'quorder root {now}')}")
        self.show("access.put", name="shop", may=["read", "write"], roles=["customer"],
                  tokens=[hashlib.sha256(b"the token of the shop").hexdigest()])
        self.call("access.put", name="anna", may=["admin"], tokens=[hashlib.sha256(b"a token").hexdigest()])
        self.show("access.set", enabled=True)
        self.show("access.list")
        self.call("hello")
        self.call("order.create", id="p-4", machine="payment", actor="shop")
        self.call("order.history", id="p-4")
        self.show("access.remove", name="shop")
        self.show("audit.read", limit=2)
        self.call("audit.read")
        source = (MACHINES / "payment.yaml").read_text().replace("version: 1", "version: 2")
        self.call("machine.put", source=source + "owners: {guest: {is: id}}", accept=["owners"])
        self.call("access.put", name="anna", roles=["guest"])
        self.call("hello", token="a token")

    def hazards(self) -> None:
        source = (MACHINES / "order.yaml").read_text().replace("machine: order", "machine: parcel")
        self.call("machine.put", source=source.replace("to: CANCELLED,", "to: CANCELLED, spends: [stock],"))
        self.fail("needs_consent", "machine.put",
                  source=source.replace("version: 1", "version: 2").replace("400d", "18m"))
        self.call("resource.put", kind="stock", name="cup", capacity=1)
        self.call("order.create", id="h-1", machine="parcel", attributes={**MUG, "goods": {"cup": 1}})
        self.fail_operation("needs_consent", "amend", id="h-1", state="CANCELLED", reason="a test")
        self.call("consumer.put", name="parcels", machines=["parcel"])
        self.fail("needs_consent", "consumer.put", name="parcels")
        self.call("keep.hold", name="lawsuit")
        self.fail("needs_consent", "keep.hold", name="lawsuit", machine="parcel")

    def testing(self) -> None:
        node = harness.TemporaryNode("reference-clock")
        with node.connect(1, harness.HANG) as self.connection:
            self.show("clock.advance", by_ms=1_800_000)
            self.show("test.fault", next="lost_answer")
        node.end()
        shutil.rmtree(node.directory)


def signed(text: str) -> str:
    return hmac.new(SECRET.encode(), text.encode(), "sha256").hexdigest()


def run() -> list[Answer]:
    """Starts a cluster of one node, and returns its answers."""
    with tempfile.NamedTemporaryFile("w") as secret:
        secret.write(SECRET)
        secret.flush()
        cluster = harness.Cluster("reference", nodes=1, flags=("--secret-file", secret.name))
        try:
            cluster.leader()
            tour = Tour(cluster)
            for part in (tour.machines, tour.orders, tour.refusals, tour.feed, tour.consumers,
                         tour.personal_data, tour.retention, tour.versions, tour.backups, tour.members,
                         tour.hazards, tour.access):
                part()
            tour.connection.close()
            tour.testing()
        finally:
            cluster.end()
    shutil.rmtree(cluster.directory)
    return tour.answers


def metrics_page() -> str:
    cluster = harness.Cluster("reference-metrics", nodes=1)
    try:
        page = cluster.ask_http(cluster.leader(), "/metrics")[1]
    finally:
        cluster.end()
    shutil.rmtree(cluster.directory)
    return page
