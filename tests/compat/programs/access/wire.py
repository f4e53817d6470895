"""The protocol for access control, consumers, retention and erasure.

The node has TLS and access control, as secured() in check-programs describes.
"""

import contextlib
import http.client
import pathlib
import ssl

import kit
from orders import wire
from orders.wire import COMMON, EVENT, RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.visit"
CONSUMER = ("name machines states events lease_ms retry_ms max_leases max_failures skip_dead url secret_version "
            "stopped blocked lag oldest_at parked dead leases")
READ = dict(COMMON, consistency="linearizable", min_seq=1)
PAST = 1767225600000000


class Contract(wire.Contract):
    """Sends requests as the principal `kit`. `directory` has the certificates."""

    def __init__(self, address, directory):
        super().__init__(address, (HERE / "visit.yaml").read_text())
        self.directory = directory
        self.wire.call("hello", token=kit.token("kit"))

    def same(self, found, wanted, what):
        self.hold(found == wanted, f"{what}: {str(found)[:300]}, not {wanted}")

    def test_orders(self):
        self.same(self.ask("machine.put", "version", source=self.source)["version"], 2, "a first version")
        self.ask("resource.put", "capacity held", kind="towel", name="*", capacity=2)
        placed = self.ask("order.create", RECEIPT, id="w-1", machine=MACHINE, state="IN", created_at=PAST,
                          since=PAST + 1, actor="eva", attributes={"guest": "g", "rooms": ["a", "b"]})
        self.same((placed["event"], placed["to"]), ("@import", "IN"), "an imported order")
        order = self.ask("order.get", "created_at", id="w-1")
        self.same((order["created_at"], order["entered_at"]), (PAST, PAST + 1), "the times of an imported order")
        self.same(self.ask("order.history", "events", id="w-1")["events"][0].get("principal"), "kit", "`principal`")
        self.ask("order.batch", "results", atomic=True, operations=[
            {"op": "create", "id": "w-2", "machine": MACHINE, "state": "ASKED", "created_at": PAST,
             "attributes": {"guest": "g"}}, {"op": "create", "id": "w-3", "machine": MACHINE}])
        for name, first_of, chosen in (("w-2", {"rooms": [["b", "c"], ["c", "d"]]}, ["c", "d"]),
                                       ("w-3", {"towels": [{"x": 3}, {"x": 2}]}, {"x": 2})):
            found = self.ask("order.transition", f"{RECEIPT} chosen", id=name, event="enter", first_of=first_of)
            self.same(found["chosen"], chosen, "first_of")
        found = self.ask("resource.list", "resources", kind="towel", limit=1)["resources"]
        self.same([(one["name"], one["available"]) for one in found], [("*", 2), ("x", 0)], "a default capacity")
        page = self.ask("feed.read", "events", from_seq=1, machines=[MACHINE], skip_imported=True)
        self.same([one["event"] for one in page["events"]], ["create", "enter", "enter"], "skip_imported")
        found = self.ask("feed.subscribe", "subscription", credit=1, skip_imported=True)
        self.ask("feed.unsubscribe", "", subscription=found["subscription"])
        self.refused(209, "invalid_machine", "line column why", "machine.put", source=self.source.replace(
            MACHINE, "kit.other").replace("{room: rooms, towel: towels}", "{room: towels, towel: rooms}"))

    def test_consumers(self):
        name = {"name": "w", **COMMON}
        self.ask("order.create", RECEIPT, id="w-5", machine=MACHINE)
        self.ask("order.transition", RECEIPT, id="w-5", event="enter")
        definition = dict(name, machines=[MACHINE], states=["IN"], events=["enter"], from_seq=1,
                          lease_ms=3600000, retry_ms=[60000] * 20, max_leases=256, max_failures=10000,
                          skip_dead=False)
        for created in True, False:
            found = self.ask("consumer.put", "created changed", **definition)
            self.same((found["created"], found["changed"]), (created, created), "consumer.put")
        leases = []
        for number in range(3):  # The three orders are in different shards.
            leases.append(self.ask("consumer.take", "lease until shard events stopped", limit=1000, wait_ms=1000,
                                   request_id=f"t-{number}", actor="worker", **name))
            self.has("an event of a consumer", leases[-1]["events"][0], f"{EVENT} attempt")
        self.same(self.ask("consumer.take", "lease", request_id="t-2", actor="worker", **name)["lease"],
                  leases[2]["lease"], "a repeated take")
        self.same(self.ask("consumer.take", "lease", **name)["lease"], None, "a take without events")
        listed = self.ask("consumer.list", "consumers", **dict(READ, name="w"))["consumers"][0]
        self.has("a consumer", listed, CONSUMER)
        self.has("a lease", listed["leases"][0], "shard lease actor until")
        self.ask("consumer.renew", "until", lease=leases[0]["lease"], **name)
        self.refused(202, "invalid_transition", "index=0", "consumer.done", lease=leases[0]["lease"], **name,
                     operations=[{"op": "transition", "id": "w-1", "event": "enter"}])
        for replayed in False, True:
            done = self.ask("consumer.done", "results replayed", lease=leases[0]["lease"], count=1, **name,
                            operations=[{"op": "create", "id": "w-4", "machine": MACHINE}])
            self.same((done["replayed"], done["results"][0]["receipt"]["id"]), (replayed, "w-4"), "consumer.done")
        seqs = [lease["events"][0]["seq"] for lease in leases]
        for lease, failure in ((leases[1], {"retry_ms": 600000}), (leases[2], {"final": True})):
            self.ask("consumer.done", "results replayed", lease=lease["lease"], **name,
                     failed=[dict(failure, seq=lease["events"][0]["seq"], error="e" * 256)])
        page = self.ask("consumer.parked", "parked cursor", **dict(READ, name="w"), limit=1)
        self.has("a failed event", page["parked"][0], "seq id attempts error retry_at")
        page = self.ask("consumer.parked", "parked cursor", **name, cursor=page["cursor"])
        dead = self.ask("consumer.parked", "parked cursor", **name, dead=True)
        self.same([[one["seq"] for one in found["parked"]] for found in (page, dead)], [seqs[2:]] * 2,
                  "consumer.parked")
        self.same(self.ask("consumer.retry", "count", seqs=seqs[1:2], **name)["count"], 1, "consumer.retry")
        self.same(self.ask("consumer.skip", "count", seqs=seqs[2:], **name)["count"], 1, "consumer.skip")
        for reason, params in (("why", {"reason": "why"}), ("operator", {})):
            self.ask("consumer.stop", "", **name, **params)
            self.same(self.ask("consumer.take", "stopped", **name)["stopped"], reason, "a stopped consumer")
            self.ask("consumer.start", "", **name)
        self.ask("consumer.reset", "", from_seq=1, **name)
        self.same(self.ask("consumer.list", "consumers", **name)["consumers"][0]["lag"], 3, "the lag after a reset")
        self.refused(200, "not_found", "what=lease", "consumer.renew", lease=leases[1]["lease"], **name)
        self.ask("consumer.put", "created", name="w-hook", url=f"http://{self.wire.address}/",
                 secret_version=2**32 - 1)
        self.same(self.ask("consumer.list", "consumers", name="w-hook")["consumers"][0]["skip_dead"], True,
                  "skip_dead")
        self.ask("consumer.remove", "", name="w-hook", **COMMON)
        self.refused(200, "not_found", "what=consumer", "consumer.take", name="w-hook")

    def test_keeping(self):
        self.ask("order.transition", RECEIPT, id="w-1", event="leave")
        found = self.ask("order.forget", "forgotten waiting cursor", id="w-1", reason="r", actor="op", **COMMON)
        self.same((found["forgotten"], found["waiting"]), (1, 0), "order.forget")
        page = {"machine": MACHINE, "match": {"guest": "g"}, "reason": "r", "limit": 1}
        self.same(self.ask("order.forget", "forgotten waiting cursor", **page)["waiting"], 1,
                  "order.forget with match")
        event = self.ask("order.history", "events", id="w-1", descending=True)["events"][0]
        self.same((event["event"], event["attributes"], event["actor"]), ("@forget", {"guest": None}, "op"),
                  "@forget")
        self.same(self.ask("order.forgotten", "orders cursor applied_seq", limit=1000, **READ)["orders"], ["w-1"],
                  "order.forgotten")
        self.ask("keep.clean", "", timeout_ms=15000)
        self.same(self.ask("keep.hold", "seq", name="h", seq=2, machine=MACHINE, **COMMON)["seq"], 2, "keep.hold")
        status = self.ask("keep.status", "machines holds", machine=MACHINE, keep="1s", **COMMON)
        self.has("a machine of keep.status", status["machines"][0], "machine keep first_seq orders complete")
        self.same([[hold[key] for key in ("name", "seq", "machine")] for hold in status["holds"]],
                  [["h", 2, MACHINE]], "holds")
        for number in range(15):
            self.ask("keep.hold", "seq", name=f"h-{number}")
        self.ask("keep.release", "", name="h", **COMMON)
        self.refused(200, "not_found", "what=hold", "keep.release", name="h")

    def test_access(self):
        hello = self.ask("hello", "members principal may roles machines")
        self.same((hello["principal"], hello["members"]), ("kit", [self.wire.address]), "hello")
        tokens = [kit.token_digest(f"w{number}") for number in range(4)]
        principal = {"name": "w", "may": ["read", "write"], "roles": ["cook"], "machines": ["kit.other"],
                     "tokens": tokens}
        for changed in True, False:
            self.same(self.ask("access.put", "changed", **principal, **COMMON)["changed"], changed, "access.put")
        page = self.ask("access.list", "enabled principals cursor", limit=2, **COMMON)
        listed = self.ask("access.list", "enabled principals cursor", cursor=page["cursor"])["principals"][0]
        self.same({key: sorted(listed[key]) for key in principal}, {key: sorted(principal[key]) for key in principal},
                  "access.list")
        own = self.wire
        with kit.Wire(own.address) as self.wire:
            self.refused(102, "unauthorized", "applied=False", "order.get", id="w-1")
            self.refused(102, "unauthorized", "applied=False", "hello", token="wrong")
            self.ask("hello", "principal", token=kit.token("w3"))
            self.refused(103, "forbidden", "needs=machine", "order.get", id="w-1")
            self.refused(103, "forbidden", "needs=impersonate", "order.create", id="x", machine=MACHINE, actor="eva")
            for needs, method, params in (("amend", "order.forget", {"id": "w-1", "reason": "r"}),
                                          ("operate", "keep.clean", {}), ("admin", "audit.read", {})):
                self.refused(103, "forbidden", f"needs={needs}", method, **params)
        with kit.Wire(own.address) as self.wire:
            self.same(self.ask("hello", "principal", token=kit.root_token())["principal"], "root", "the root token")
        self.wire = own
        self.refused(103, "forbidden", "needs=role roles=['inspector']", "order.transition", id="w-2",
                     event="inspect")
        for enabled in False, True:
            self.same(self.ask("access.set", "changed", enabled=enabled, **COMMON)["changed"], True, "access.set")
        self.same(self.ask("access.remove", "changed", name="w", **COMMON)["changed"], True, "access.remove")
        page = self.ask("audit.read", "records next", limit=1000, **COMMON)
        self.has("a record", page["records"][0], "number at principal method target")
        last = self.ask("audit.read", "records next", **{"from": page["next"] - 1})["records"][0]
        self.same((last["principal"], last["method"], last["target"]), ("kit", "access.remove", "w"), "audit.read")

    def test_members(self):
        self.ask("member.change", "id changed", action="promote", id=1, client="kit")
        self.ask("backup.point", "index seq")
        status = self.ask("cluster.status", "level time_ahead_ms")
        self.has("a member", status["members"][0], "version disk disk_reserve")

    def get(self, path, token=None):
        """Returns the status and the body of an HTTPS request to the node."""
        context = ssl.create_default_context(cafile=self.directory / "certs" / "ca.pem")
        asked = http.client.HTTPSConnection(self.wire.address, timeout=10, context=context)
        asked.request("GET", path, headers={"Authorization": f"Bearer {kit.token(token)}"} if token else {})
        with asked.getresponse() as answer:
            return answer.status, answer.read().decode()

    def test_http(self):
        for path, status in ("/livez", 200), ("/readyz", 200), ("/metrics", 401):
            self.same(self.get(path)[0], status, f"{path} without a token")
        missing = set((HERE / "metrics").read_text().split())
        self.checks += len(missing)

        def has_all():  # The node computes some metrics in the background.
            missing.difference_update(wire.metrics_of(self.get("/metrics", "reader")[1]))
            return not missing

        with contextlib.suppress(kit.Failed):
            kit.eventually(has_all, "all metrics", 15)
        self.hold(not missing, f"/metrics has no {' '.join(sorted(missing))}")

    def check(self):
        self.run(self.test_orders, self.test_consumers, self.test_keeping, self.test_access, self.test_members,
                 self.test_http)
