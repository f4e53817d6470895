"""The protocol for consumer options, formulas and `forget`, and the methods of a test node.

The node of Contract is as secured() in check-programs describes.
"""

import contextlib
import pathlib

import kit
from access import wire as access_wire
from orders import wire
from orders.wire import COMMON, RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.basket"
CONSUMER = (f"{access_wire.CONSUMER} enters skip_imported match include concurrency headers workers paused_until "
            "lost waiting")
ERASURE = "forgotten waiting cursor erased personal waiting_orders dry_run"
BASKET = {"customer": "Eva@Example.org", "shop": "NORTH"}
START = 1767225600000000  # The clock of a node for tests: 2026-01-01T00:00:00Z.
HOUR = 3600 * 10**6


class Contract(access_wire.Contract):
    METRICS = HERE / "metrics"

    def __init__(self, address, directory):
        super().__init__(address, directory)
        self.source = (HERE / "basket.yaml").read_text()

    def test_orders(self):
        self.ask("machine.put", "version", source=self.source)
        self.ask("resource.put", "capacity held", kind="ware", name="mug", capacity=9)
        self.ask("resource.put", "capacity held", kind="ware", name="none", capacity=0)
        found = self.ask("resource.list", "resources", kind="ware")["resources"]
        self.same([one["name"] for one in found], ["mug", "none"], "a capacity that equals the default")
        goods = dict(BASKET, goods={"mug": 2})
        self.refused(204, "invalid_attribute", "why=missing", "order.create", id="w-1", machine=MACHINE,
                     attributes=dict(goods, prices={"tea": 1}))
        for name, shop in ("w-1", "NORTH"), ("w-2", "NORTH"), ("w-3", "SOUTH"):
            self.ask("order.create", RECEIPT, id=name, machine=MACHINE,
                     attributes=dict(goods, shop=shop, prices={"mug": 950, "gift": 0}))
            self.ask("order.transition", RECEIPT, id=name, event="pay", attributes={"payment": f"p-{name}"})
        found = self.ask("order.list", "orders complete", machine=MACHINE,
                         match={"customer": "eva@example.org", "payments": "p-w-2"})["orders"]
        self.same([(one["id"], one["attributes"]["cents"]) for one in found], [("w-2", 1900)], "the new indexes")
        self.refused(103, "forbidden", "needs=role roles=['inspector']", "order.transition", id="w-1", event="inspect")

    def test_consumers(self):
        name = {"name": "w", **COMMON}
        options = {"enters": ["PAID"], "skip_imported": True, "match": {"shop": "NORTH"}, "include": ["cents", "no"],
                   "concurrency": 256, "workers": ["reader"]}
        found = self.ask("consumer.put", "created changed warnings", machines=[MACHINE], from_seq=1, **name, **options)
        self.same(len(found["warnings"]), 1, "the warnings about an unknown attribute")
        listed = self.ask("consumer.list", "consumers", name="w")["consumers"][0]
        self.has("a consumer", listed, CONSUMER)
        self.same({key: listed[key] for key in options}, options, "consumer.list")
        lease = self.ask("consumer.take", "lease events concurrency", wait_ms=1000, **name)
        event = lease["events"][0]
        self.same((event["id"], event["order"], lease["concurrency"]),
                  ("w-1", {"state": "PAID", "version": 2, "attributes": {"cents": 1900}}, 256), "a lease")
        self.ask("consumer.renew", "until paused_until", lease=lease["lease"], pause_ms=60000, **name)
        self.ask("consumer.done", "results", lease=lease["lease"], pause_ms=3600000, **name,
                 failed=[{"seq": event["seq"], "error": "no", "final": True}])
        self.same(self.ask("consumer.take", "lease", **name)["lease"], None, "a take during a pause")
        self.ask("consumer.start", "", **name)
        self.same([len(self.ask("consumer.parked", "parked cursor", id=order, **name)["parked"])
                   for order in ("w-1", "w-2")], [1, 0], "consumer.parked with `id`")
        for again in False, True:
            lease = self.ask("consumer.take", "lease events", wait_ms=1000, **name)
            self.same([one["id"] for one in lease["events"]], ["w-2"], f"a delivery, again: {again}")
            self.ask("consumer.done", "results", lease=lease["lease"], **name)
            found = self.ask("consumer.retry", "count", seqs=[lease["events"][0]["seq"]], again=not again, **name)
            self.same(found["count"], int(not again), "consumer.retry of an event that is done")

    def test_webhooks(self):
        origin = f"http://{self.wire.address}"
        hook = {"name": "w-hook", "url": f"{origin}/path"}
        headers = {f"X-{number:02}": "v" * 252 for number in range(16)}  # The limits: 16 headers of 4,096 bytes.
        self.ask("consumer.put", "created", headers=headers, workers=["kit"], secret_version=3, **hook)
        self.same(self.ask("consumer.put", "changed", **hook)["changed"], False, "a put without the kept values")
        self.refused(100, "bad_request", "field=headers.Host", "consumer.put", headers={"Host": "other"}, **hook)
        own = self.wire
        with kit.Wire(own.address, caller="reader") as self.wire:
            listed = self.ask("consumer.list", "consumers", name="w-hook")["consumers"][0]
            self.same((listed["url"].rstrip("/"), listed["headers"]), (origin, dict.fromkeys(headers)), "a reader")
            self.refused(103, "forbidden", "needs=operate", "consumer.take", name="w-hook")
        self.wire = own
        self.ask("consumer.remove", "", name="w-hook")
        self.same(self.ask("consumer.put", "secret_version", **hook)["secret_version"], 5, "a name that is used again")

    def test_forgetting(self):
        self.ask("order.transition", RECEIPT, id="w-1", event="send")
        for dry_run in True, False:
            found = self.ask("order.forget", ERASURE, machine=MACHINE, match={"shop": "NORTH"}, reason="r",
                             dry_run=dry_run)
            self.same([found[key] for key in ("forgotten", "erased", "personal", "waiting_orders", "dry_run")],
                      [1, ["customer"], ["address", "customer"], [{"id": "w-2", "state": "PAID"}], dry_run],
                      "order.forget")

    def test_access(self):
        tokens = [kit.token_digest(name) for name in ("reader", "newer")]
        self.ask("access.put", "changed", name="reader", tokens=tokens)
        found = self.ask("access.list", "principals")["principals"][-1]
        self.same(found.get("newest_token"), tokens[1], "newest_token")
        page = self.ask("audit.read", "records next", descending=True, limit=1)
        self.same([one["target"] for one in page["records"]], ["reader"], "audit.read, descending")
        page = self.ask("audit.read", "records next", descending=True, **{"from": page["next"]})
        self.same((page["records"][-1]["number"], page["next"]), (1, 0), "the last page of audit.read")
        for method in "clock.advance", "test.fault":
            self.refused(101, "unknown_method", "", method)

    def test_http(self):
        for metric in self.METRICS.read_text().split():
            with contextlib.suppress(kit.Failed):  # The node computes some metrics in the background.
                kit.eventually(lambda m=metric: m in wire.metrics_of(self.get("/metrics", "reader")[1]), metric, 15)
            self.hold(metric in wire.metrics_of(self.get("/metrics", "reader")[1]), f"/metrics has no {metric}")

    def check(self):
        self.run(self.test_orders, self.test_consumers, self.test_webhooks, self.test_forgetting, self.test_access,
                 self.test_http)


class Temporary(Contract):
    """Checks a node for tests whose clock is at START."""

    def test_clock(self):
        self.ask("machine.put", "version", source=self.source)
        self.same(self.ask("order.create", RECEIPT, id="t-1", machine=MACHINE, attributes=BASKET)["at"], START, "now")
        for params, hours, fired in ({"by_ms": 1800000}, 0.5, 0), ({"to": START + 3 * HOUR}, 3, 2):
            found = self.ask("clock.advance", "at fired", **params, **COMMON)
            self.same((found["at"], found["fired"]), (START + hours * HOUR, fired), f"clock.advance {params}")
        self.ask("clock.advance", "at fired", by_ms=100 * 24 * 3600000)
        events = self.ask("order.history", "events", id="t-1")["events"]
        self.same([(one["event"], (one["at"] - START) // HOUR) for one in events],
                  [("create", 0), ("remind", 1), ("lapse", 2), ("@forget", 2 + 90 * 24)], "the times of timeouts")
        self.refused(100, "bad_request", "", "clock.advance", to=START)

    def test_faults(self):
        create = {"id": "t-2", "machine": MACHINE, "attributes": BASKET, "request_id": "once"}
        self.ask("test.fault", "", next="unavailable")
        self.refused(301, "unavailable", "applied=False", "order.create", **create)
        self.ask("test.fault", "", next="lost_answer")
        with kit.Wire(self.wire.address) as other, contextlib.suppress(kit.Failed, ConnectionError):
            self.hold(False, f"an answer that should be lost: {other.once('order.create', create)}")
        self.same(self.ask("order.create", RECEIPT, **create)["replayed"], True, "a repeat after a lost answer")

    def check(self):
        self.run(self.test_clock, self.test_faults)
