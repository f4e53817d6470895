"""The wire contract as programs use it: every method, parameter, key, error and limit.

access/wire.py has the errors 102 and 103. No client can cause 300 (for members only) and 500 (a bug).
"""

import http.client
import pathlib
import re

import msgpack

import kit
from kit import Refused, Wire

RECEIPT = "id machine machine_version event from to version seq at epoch replayed"
ORDER = ("id machine machine_version state version attributes created_at updated_at entered_at seq "
         "final allowed deadline")
EVENT = ("seq kind epoch id machine machine_version shard version event from to at actor reason "
         "request_id trace attributes")
MEMBER = "id address role state applied_index committed_index lag"
LIMITS = {
    "id": 128, "request_id": 64, "name": 64, "actor": 256, "reason": 256, "trace": 256,
    "attributes": 16384, "message": 1048576, "operations": 1024, "nesting": 16, "ids": 256,
    "subscriptions": 64, "credit": 2**31, "definitions": 4096, "limit": 1000, "wait_ms": 60000,
    "outstanding": 1024,
    "definition": {"source": 262144, "states": 256, "events": 512, "attributes": 128},
}
RESOURCE = "name capacity held available"
MACHINE = "kit.parcel"
RIDE = (pathlib.Path(__file__).parent / "ride.yaml").read_text()
MEAL = (pathlib.Path(__file__).parent / "meal.yaml").read_text()
METRICS = (pathlib.Path(__file__).parent / "metrics").read_text().split()
COMMON = {"trace": "00-trace", "timeout_ms": 4000}


def metrics_of(text):
    """Returns the names of the metrics with the names of their labels, such as requests_total{method}."""
    return {re.sub(r'="(?:[^"\\\\]|\\\\.)*"', "", line.rsplit(" ", 1)[0])
            for line in text.splitlines() if line and not line.startswith("#")}


class Contract:
    """Checks a node that has no other clients. `faults` describes the differences; `checks` is the number of
    checks."""

    def __init__(self, address, source):
        self.wire = Wire(address)
        self.source = source
        self.checks = 0
        self.faults = []

    def hold(self, is_so, what):
        self.checks += 1
        if not is_so:
            self.faults.append(f"wire: {what}")

    def has(self, what, found, keys):
        missing = [key for key in keys.split() if key not in found]
        self.hold(not missing, f"{what} has no {', '.join(missing)}")

    def ask(self, method, keys, **params):
        """Returns the answer, which must have these keys, or an empty map after an error."""
        try:
            answer = self.wire.call(method, **params)
        except Refused as refused:
            self.hold(False, f"{method} {str(params)[:300]}: {refused}")
            return {}
        self.has(method, answer, keys)
        return answer

    def refused(self, number, code, keys, method, **params):
        """Checks that a request is rejected. `keys` are keys of the error's details, or `key=value` to check
        the value too. Returns the details."""
        try:
            answer = self.wire.once(method, params)
            self.hold(False, f"{method} {str(params)[:300]}: {answer}, not {number}")
            return {}
        except Refused as refused:
            found = refused.details
            self.hold(refused.number == number and found.get("code") == code and
                      "applied" in found, f"{method} {str(params)[:300]}: {refused}, not {number}")
        for key in keys.split():
            key, _, value = key.partition("=")
            self.hold(key in found and value in ("", str(found[key])),
                      f"details of {number}: {key} {value}: {found}")
        return found

    # -- Methods -----------------------------------------------------------------------------------

    def test_node(self):
        hello = self.ask("hello", "protocol server cluster_id node_id leader shards epoch limits",
                         protocol=1, client="kit", token="none", **COMMON)
        self.hold(hello["protocol"] == 1, "protocol 1 is not spoken")
        for name, least in LIMITS.items():
            here = hello["limits"].get(name, 0)
            pairs = [(name, here, least)] if isinstance(least, int) else [
                (f"{name}.{key}", here.get(key, 0), value) for key, value in least.items()]
            for limit, now, then in pairs:
                self.hold(now >= then, f"limit {limit} was {then} and is {now}")
        self.ask("ping", "at clock", **COMMON)
        status = self.ask("cluster.status", "cluster_id node_id leader term epoch shards members "
                          "digest store uptime_s", **COMMON)
        self.has("a member", status["members"][0], MEMBER)
        self.has("digest", status["digest"], "index value")

    def test_machines(self):
        put = self.ask("machine.put", "machine version checksum changed", source=self.source,
                       **COMMON)
        self.hold(put["changed"], "a new machine is said not to be one")
        got = self.ask("machine.get", "machine version checksum source", machine=MACHINE, version=1,
                       **COMMON)
        self.hold(got["source"] == self.source, "another source is answered")
        self.ask("machine.get", "machine version checksum source", machine=MACHINE)
        listed = self.ask("machine.list", "machines", **COMMON)["machines"]
        self.has("machine.list", listed[0], "machine versions")
        self.has("machine.list", listed[0]["versions"][0], "version checksum at")

    def test_writes(self):
        create = dict(id="o-1", machine=MACHINE, machine_version=1, actor="a", reason="b",
                      request_id="r-1", **COMMON,
                      attributes={"owner": "o", "code": "1", "once": "x", "extra": {"a": [None]}})
        first = self.ask("order.create", RECEIPT, **create)
        again = self.ask("order.create", RECEIPT, **create)
        self.hold(again == dict(first, replayed=True), "a repeat gets another receipt")
        ready = self.ask("order.transition", RECEIPT, id="o-1", event="ready", expect_version=1,
                         expect_state="NEW", attributes={"size": 1, "note": None}, actor="a",
                         reason="b", request_id="r-2", **COMMON)
        self.hold((ready["from"], ready["to"], ready["version"]) == ("NEW", "READY", 2), ready)
        # An old client, whose MessagePack has binary data instead of strings, long headers, a float32, and
        # keys in another order.
        old = (b"\xdc\x00\x04\x00\xd2\x00\x01\x00\x00\xc4\x10order.transition\x91\xde\x00\x04"
               b"\xc4\x0arequest_id\xc4\x02m1\xc4\x0aattributes\x81\xc4\x06weight"
               b"\xca\x3f\xc0\x00\x00"
               b"\xc4\x02id\xc4\x03o-1\xc4\x05event\xc4\x04mark")
        self.wire.socket.sendall(old)
        marked = self.wire.wait(0x10000)
        again = self.ask("order.transition", RECEIPT, id="o-1", event="mark", request_id="m1",
                         attributes={"weight": 1.5})
        self.hold(again == dict(marked, replayed=True), "an old client's request is another one")

    def test_batches(self):
        create = dict(op="create", id="b-1", machine=MACHINE, machine_version=1, actor="a",
                      reason="b", attributes={"owner": "o", "code": "b"})
        ready = dict(op="transition", id="b-1", event="ready", expect_version=1, expect_state="NEW",
                     attributes={"size": 1}, actor="a", reason="b")
        whole = self.ask("order.batch", "results", atomic=True, operations=[create, ready],
                         request_id="all", **COMMON)
        for item in whole["results"]:
            self.has("a receipt of a batch", item["receipt"], RECEIPT)
        each = self.ask("order.batch", "results", atomic=False, operations=[
            dict(create, id="b-2", attributes={"owner": "o", "code": "b2"}, request_id="1"),
            dict(ready, request_id="2")])
        self.has("a receipt of a batch", each["results"][0]["receipt"], RECEIPT)
        self.hold(each["results"][1]["error"][0] == 203, f"an error of a batch: {each}")

    def test_reads(self):
        reads = dict(consistency="linearizable", min_seq=1, **COMMON)
        order = self.ask("order.get", f"{ORDER} applied_seq", id="o-1", **reads)
        self.has("a deadline", order["deadline"], "at event")
        for more in ({"as_of": order["updated_at"]}, {"consistency": "local"}):
            found = self.ask("order.get", f"{ORDER} applied_seq", id="o-1", **more)
            self.hold(kit.lacks(found, order) is None, f"order.get with {more}: {found}")
        many = self.ask("order.get_many", "orders more applied_seq", ids=["o-1", "none"], **reads)
        self.has("an order of many", many["orders"][0], ORDER)
        self.hold(many["orders"][1] is None, "what there is not is not nil")
        page = self.ask("order.history", "events more applied_seq", id="o-1", from_version=2,
                        limit=1, descending=True, **reads)
        self.has("an event", page["events"][0], EVENT)
        self.hold(page["events"][0]["version"] == 2 and page["more"], f"order.history: {page}")
        page = self.ask("order.list", "orders cursor applied_seq", machine=MACHINE, state="READY",
                        entered_before=2**62, limit=1, **reads)
        self.has("an order of a list", page["orders"][0], ORDER)
        page = self.ask("order.list", "orders cursor applied_seq", machine=MACHINE, state="READY",
                        limit=1, cursor=page["cursor"])
        self.hold([one["id"] for one in page["orders"]] == ["b-1"], f"the next page: {page}")
        page = self.ask("order.list", "orders cursor applied_seq", machine=MACHINE,
                        attribute="code", value="1", **reads)
        self.hold([one["id"] for one in page["orders"]] == ["o-1"], f"by a unique value: {page}")

    def test_feed(self):
        epoch = self.ask("hello", "epoch")["epoch"]
        only = dict(from_seq=1, epoch=epoch, shards=list(range(16)), machines=[MACHINE],
                    states=["READY"], **COMMON)
        page = self.ask("feed.read", "events next_seq high_seq epoch", limit=2, wait_ms=100, **only)
        self.has("an event of the feed", page["events"][0], EVENT)
        self.hold({event["to"] for event in page["events"]} == {"READY"}, f"feed.read: {page}")
        one = self.ask("feed.subscribe", "subscription next_seq", credit=1, **only)
        for _ in range(2):
            kit.eventually(lambda: self.wire.notifications or self.wire.once("ping", {}) and False,
                           "feed.events", 5)
            method, params = self.wire.notifications.pop(0)
            self.hold(method == "feed.events", f"a notification {method}")
            self.has(method, params[0], "subscription events next_seq high_seq")
            self.has("an event of a subscription", params[0]["events"][0], EVENT)
            self.hold(len(params[0]["events"]) == 1, "more events than credit")
            self.wire.socket.sendall(msgpack.packb([2, "feed.credit", [
                {"subscription": one["subscription"], "credit": 1}]]))
        self.ask("feed.credit", "", subscription=one["subscription"], credit=1, **COMMON)
        self.ask("feed.unsubscribe", "", subscription=one["subscription"], **COMMON)

    def test_rules(self):
        self.ask("machine.put", "version", source=RIDE)
        put = {"kind": "seat", "name": "window", **COMMON}
        self.ask("resource.put", "capacity held", capacity=1, expect_capacity=0, **put)
        self.refused(203, "version_conflict", "capacity=1", "resource.put", capacity=2,
                     expect_capacity=3, **put)
        go = dict(event="go", first_of={"driver": ["ann", "bob"]})
        for ride in ("r-1", "r-2", "r-3"):
            self.ask("order.create", RECEIPT, id=ride, machine="kit.ride")
        first = self.ask("order.transition", f"{RECEIPT} chosen", id="r-1",
                         attributes={"seats": {"window": 1}, "next": "r-3"}, **go)
        self.hold(first["chosen"] == "ann", f"first_of: {first}")
        self.refused(208, "insufficient", "resource=seat/window available=0", "order.transition",
                     id="r-2", event="go", attributes={"driver": "bob", "seats": {"window": 1}})
        self.refused(207, "resource_taken", "resource=driver/ann held_by=r-1", "order.transition",
                     id="r-2", event="go", attributes={"driver": "ann"})
        self.refused(202, "invalid_transition", "when", "order.transition", id="r-1", event="stop")
        self.ask("order.transition", RECEIPT, id="r-1", event="stop", actor="ann")
        effect = self.ask("order.history", "events", id="r-3", descending=True)["events"][0]
        self.has("an effect", effect, f"{EVENT} cause resources")
        self.has("a cause", effect["cause"], "id seq")
        self.hold(effect["resources"] == {"driver": {"ann": -1}}, f"resources: {effect}")
        reads = dict(consistency="linearizable", min_seq=1, **COMMON)
        for method, more in (("resource.get", {"names": ["ann", "zoe"]}),
                             ("resource.list", {"limit": 1, "cursor": "a"})):
            page = self.ask(method, "resources applied_seq", kind="driver", **more, **reads)
            self.has(method, page["resources"][0], f"{RESOURCE} held_by")
            self.hold(page["resources"][0]["held_by"] == "r-3", f"{method}: {page}")
        page = self.ask("resource.list", "resources applied_seq cursor", kind="seat")
        self.has("a resource of counts", page["resources"][0], RESOURCE)
        self.refused(200, "not_found", "what=kind", "resource.get", kind="wheel", names=["left"])

    def test_queue(self):
        """Checks queues, counts, indexes, refusals, amendments and `since`."""
        put = self.ask("machine.put", "warnings", source=MEAL)
        self.has("a warning", put["warnings"][0], "line column why")
        since = 1767225600000000
        for n in range(1, 5):
            self.ask("order.create", RECEIPT, id=f"m-{n}", machine="kit.meal", since=since + n,
                     attributes={"customer": f"c-{n % 2}", "table": n})
        late = self.ask("order.get", ORDER, id="m-1")
        self.hold(late["created_at"] == late["entered_at"] == since + 1, f"since: {late}")
        take = dict(machine="kit.meal", state="ORDERED", event="cook", **COMMON)
        taken = self.ask("order.take", "orders", limit=2, wait_ms=10, match={"customer": "c-1"},
                         attributes={"cook": "eva"}, actor="eva", consistency="linearizable", min_seq=1,
                         **take)["orders"]
        self.hold([one["id"] for one in taken] == ["m-1", "m-3"], f"order.take: {taken}")
        self.has("a taken order", taken[0], ORDER)
        self.hold(taken[0]["state"] == "COOKING" and taken[0]["attributes"]["cook"] == "eva", taken)
        self.hold(self.ask("order.take", "orders", **dict(take, state="SERVED"))["orders"] == [],
                  "a take from an empty state")
        event = self.ask("order.history", "events", id="m-1", descending=True)["events"][0]
        self.hold((event["actor"], event["trace"]) == ("eva", "00-trace"), f"the event of a take: {event}")
        reads = dict(consistency="linearizable", min_seq=1, **COMMON)
        found = self.ask("order.count", "states total complete applied_seq", machine="kit.meal", **reads)
        self.hold((found["states"], found["total"]) == ({"ORDERED": 2, "COOKING": 2}, 4), found)
        found = self.ask("order.count", "complete", machine="kit.meal", match={"customer": "c-0"})
        self.hold(found["states"] == {"ORDERED": 2}, f"order.count with match: {found}")
        for wanted, more in (
                (["m-3"], {"match": {"customer": "c-1", "table": 3}}),
                (["m-3", "m-1"], {"match": {"customer": "c-1"}, "descending": True}),
                (["m-2", "m-4"], {"states": ["ORDERED", "SERVED"]}),
                (["m-4", "m-2"], {"state": "ORDERED", "descending": True}),
                (["m-4"], {"state": "ORDERED", "entered_after": since + 2}),
                (["m-2"], {"state": "ORDERED", "entered_before": since + 4})):
            page = self.ask("order.list", "orders cursor applied_seq", machine="kit.meal", **more, **reads)
            self.hold([one["id"] for one in page["orders"]] == wanted, f"order.list {more}: {page}")
            self.hold("match" not in more or page["complete"] is True, f"complete: {page}")
        one = self.ask("feed.subscribe", "subscription", credit=1, from_seq=2**40, ids=["m-1"])
        self.ask("feed.unsubscribe", "", subscription=one["subscription"])
        page = self.ask("feed.read", "events", from_seq=1, ids=["m-1", "none"])
        self.hold([one["id"] for one in page["events"]] == ["m-1", "m-1"], f"ids of the feed: {page}")
        self.test_amend(reads)

    def test_amend(self, reads):
        amend = dict(id="m-1", reason="by hand", state="SERVED", machine_version=1, expect_version=2,
                     attributes={"customer": "c-9", "cook": None}, actor="op", **COMMON)
        order = self.ask("order.amend", ORDER, dry_run=True, **amend)
        self.hold(order["state"] == "SERVED" and order["attributes"] == {"customer": "c-9", "table": 1},
                  f"dry_run: {order}")
        receipt = self.ask("order.amend", RECEIPT, request_id="a-1", **amend)
        again = self.ask("order.amend", RECEIPT, request_id="a-1", **amend)
        self.hold(again == dict(receipt, replayed=True), "a repeated amendment gets another receipt")
        self.hold((receipt["event"], receipt["from"], receipt["to"]) == ("@amend", "COOKING", "SERVED"),
                  f"order.amend: {receipt}")
        seat = dict(id="m-2", event="seat")
        for why, table in (("min", 0), ("max", 10)):
            self.refused(204, "invalid_attribute", f"attribute=table why={why}", "order.transition",
                         attributes={"table": table}, **seat)
        self.ask("order.transition", RECEIPT, attributes={"code": "x", "guests": ["m-1"]}, **seat)
        self.ask("order.transition", RECEIPT, id="m-2", event="cook")
        self.refused(202, "invalid_transition", "order=m-1", "order.transition", id="m-2", event="serve")
        page = self.ask("order.refusals", "refusals cursor applied_seq", machine="kit.meal",
                        codes=["invalid_attribute", "not_unique"], limit=1, **reads)
        self.has("a refusal", page["refusals"][0], "at id event code details actor request_id")
        self.has("details of a refusal", page["refusals"][0]["details"], "code applied attribute why")
        self.hold(page["refusals"][0]["details"]["why"] == "max", f"the newest refusal: {page}")
        page = self.ask("order.refusals", "refusals", id="m-2", cursor=page["cursor"], limit=1000)
        self.hold([one["details"]["why"] for one in page["refusals"]] == ["min"], f"the next page: {page}")
        for what, method, params in (
                ("attribute", "order.list", {"machine": "kit.meal", "match": {"cook": "eva"}}),
                ("state", "order.list", {"machine": "kit.meal", "states": ["NO"]}),
                ("code", "order.refusals", {"codes": ["no"]})):
            self.refused(200, "not_found", f"what={what}", method, **params)
        self.refused(100, "bad_request", "field=since", "order.create", id="m-9", machine="kit.meal",
                     since=2**62, attributes={"customer": "c"})

    def test_members(self):
        """Checks the methods for operators in a cluster with one member."""
        hello = self.ask("hello", "members")
        self.hold(hello["members"] == [self.wire.address], f"members: {hello}")
        status = self.ask("cluster.status", "level time_ahead_ms")
        self.has("a member", status["members"][0], "version disk disk_reserve")
        done = self.ask("cluster.upgrade", "level changed", **COMMON)
        self.hold(done["level"] >= 4 and done["changed"] is False, f"cluster.upgrade: {done}")
        done = self.ask("leader.transfer", "leader id", to=1, **COMMON)
        self.hold((done["leader"], done["id"]) == (self.wire.address, 1), f"leader.transfer: {done}")
        self.refused(100, "bad_request", "field=to", "leader.transfer", to=7)
        done = self.ask("member.change", "id changed", action="promote", id=1, force=False, **COMMON)
        self.hold(done == {"id": 1, "changed": False}, f"member.change: {done}")
        for action in ("demote", "remove"):
            self.refused(100, "bad_request", "", "member.change", action=action, id=1)
        cluster = self.ask("hello", "cluster_id")["cluster_id"]
        joined = self.ask("member.join", "id birth index", address="127.0.0.1:12715",
                          cluster_id=cluster, **COMMON)
        done = self.ask("member.change", "id changed", action="remove", id=joined["id"], **COMMON)
        self.hold(done == {"id": joined["id"], "changed": True}, f"a member that never came: {done}")

    def test_http(self):
        """Checks the paths that probes and Prometheus request on the same port."""
        for path in ("/livez", "/readyz", "/metrics"):
            asked = http.client.HTTPConnection(self.wire.address, timeout=10)
            asked.request("GET", path)
            answer = asked.getresponse()
            text = answer.read().decode()
            self.hold(answer.status == 200, f"{path}: {answer.status}")
            asked.close()
        names = metrics_of(text)
        missing = [name for name in METRICS if name not in names]
        self.checks += len(METRICS)
        self.hold(not missing, f"/metrics has no {' '.join(missing)}")

    # -- Errors ------------------------------------------------------------------------------------

    def test_errors(self):
        new = dict(id="e-1", machine=MACHINE, attributes={"owner": "o", "code": "e"})
        self.refused(100, "bad_request", "field=id applied=False", "order.get")
        self.refused(100, "bad_request", "field=limit limit", "order.list", machine=MACHINE,
                     limit=2**40)
        self.refused(100, "bad_request", "field=actor", "order.create", **dict(new, actor="timer"))
        self.refused(100, "bad_request", "field=operations[0].id", "order.batch", atomic=True,
                     operations=[{"op": "create", "machine": MACHINE}])
        self.refused(100, "bad_request", "field=no_such_key", "ping", no_such_key=1)
        self.refused(101, "unknown_method", "method=order.no_such", "order.no_such")
        for what, method, params in (
                ("order", "order.get", {"id": "none"}),
                ("machine", "order.create", dict(new, machine="none")),
                ("version", "machine.get", {"machine": MACHINE, "version": 77}),
                ("subscription", "feed.credit", {"subscription": 77, "credit": 1})):
            self.refused(200, "not_found", f"what={what}", method, **params)
        self.refused(201, "already_exists", "version=3 state=READY", "order.create",
                     **dict(new, id="o-1"))
        found = self.refused(202, "invalid_transition", "from=READY event=ready allowed",
                             "order.transition", id="o-1", event="ready", attributes={"size": 1})
        self.hold(found.get("allowed") == ["leave", "lose", "mark"], f"allowed: {found}")
        self.refused(203, "version_conflict", "version=3 state=READY", "order.transition", id="o-1",
                     event="mark", expect_version=1)
        self.refused(203, "version_conflict", "version=3 state=READY", "order.transition", id="o-1",
                     event="mark", expect_state="NEW")
        for why, attribute, params in (
                ("missing", "owner", {"code": "x"}), ("type", "size", {"size": "1"}),
                ("enum", "kind", {"kind": "HUGE"}), ("undeclared", "color", {"color": 1})):
            attributes = params if why == "missing" else dict(new["attributes"], **params)
            self.refused(204, "invalid_attribute", f"attribute={attribute} why={why}",
                         "order.create", **dict(new, attributes=attributes))
        for why, attribute, event, value in (("immutable", "once", "mark", "x"),
                                             ("not_accepted", "size", "leave", 1),
                                             ("has", "size", "mark", None)):
            self.refused(204, "invalid_attribute", f"attribute={attribute} why={why}",
                         "order.transition", id="o-1", event=event, attributes={attribute: value})
        self.refused(205, "not_unique", "attribute=code held_by=o-1", "order.create",
                     **dict(new, attributes={"owner": "o", "code": "1"}))
        self.refused(206, "request_id_reused", "seq", "order.transition", id="o-1", event="lose",
                     request_id="r-2")
        self.refused(202, "invalid_transition", "index=1", "order.batch", atomic=True, operations=[
            {"op": "transition", "id": "o-1", "event": "lose"},
            {"op": "transition", "id": "o-1", "event": "lose"}])
        self.refused(209, "invalid_machine", "line=1 column=1 why", "machine.put", source="")
        epoch = self.ask("hello", "epoch")["epoch"]
        self.refused(210, "position_lost", f"epoch={epoch} first_seq=1 high_seq", "feed.read",
                     epoch=epoch + 8)
        self.refused(303, "timeout", "applied=False", "order.get", id="o-1", min_seq=2**40,
                     consistency="local", timeout_ms=50)

    def test_backups(self):
        index = self.ask("backup.point", "index", **COMMON)["index"]
        begun = self.ask("backup.begin", "index term seq at epoch level digest files bytes", backup=7,
                         index=index, **COMMON)
        self.hold(begun["index"] >= index, "a state that is older than was asked for")
        piece = self.ask("backup.read", "name size bytes", backup=7, file=begun["files"], offset=0,
                         **COMMON)
        self.hold(len(piece["bytes"]) == min(piece["size"], 983040), "another size of pieces")
        self.ask("backup.log", "index epoch bytes", index=index, offset=0, **COMMON)
        self.ask("backup.end", "", backup=7, **COMMON)
        self.refused(200, "not_found", "what=backup", "backup.read", backup=7, file=1, offset=0)

    # -- Limits: later releases must accept these largest requests too -----------------------------

    def test_limits(self):
        deep = 1
        for _ in range(LIMITS["nesting"]):
            deep = [deep]
        room = LIMITS["attributes"] - len(msgpack.packb(
            {"owner": "", "code": "c", "many": deep})) - 2  # A long string has a longer header.
        self.ask("order.create", RECEIPT, id="i" * 128, machine=MACHINE, request_id="r" * 64,
                 actor="a" * 256, reason="r" * 256, trace="t" * 256, timeout_ms=60000,
                 attributes={"owner": "o" * room, "code": "c", "many": deep})
        self.ask("order.get_many", "orders", ids=["none"] * 256)
        self.ask("order.history", "events", id="o-1", limit=1000)
        self.ask("feed.read", "events", from_seq=1, wait_ms=60000)
        many = [{"op": "create", "id": f"l-{i}", "machine": MACHINE, "reason": "r" * 256,
                 "attributes": {"owner": "o" * 580, "code": f"l-{i}"}} for i in range(1024)]
        many = self.ask("order.batch", "results", atomic=True, operations=many)
        self.hold(len(many.get("results", [])) == 1024, "a batch of 1,024 operations")
        name = "m" * 64
        states = "".join(f"  S{i}: {{final: true}}\n" for i in range(255))
        events = "".join(f"  e{i}: {{from: S, to: S{i % 255}}}\n" for i in range(512))
        attributes = "".join(f"  a{i}: {{type: string}}\n" for i in range(128))
        source = (f"machine: {name}\nversion: 1\ninitial: S\nattributes:\n{attributes}"
                  f"states:\n  S: {{}}\n{states}events:\n{events}")
        source += "#" * (LIMITS["definition"]["source"] - 1 - len(source)) + "\n"
        put = self.ask("machine.put", "version", source=source)
        self.hold(put.get("version") == 1, "the largest machine")
        subscribe = ("feed.subscribe", {"credit": 2**31, "from_seq": 2**40})
        subscriptions = self.wire.call_many([subscribe] * 64)
        pings = self.wire.call_many([("ping", {})] * 1024)
        self.hold(not any(isinstance(one, Refused) for one in subscriptions + pings),
                  "64 subscriptions and 1,024 requests under way")

    def check(self):
        self.run(self.test_node, self.test_machines, self.test_writes, self.test_batches, self.test_reads,
                 self.test_feed, self.test_rules, self.test_queue, self.test_members, self.test_http,
                 self.test_errors, self.test_backups, self.test_limits)

    def run(self, *tests):
        for test in tests:
            try:
                test()
            except (kit.Failed, Refused, KeyError, TypeError, IndexError, OSError) as error:
                self.hold(False, f"{test.__name__}: {type(error).__name__}: {error}")
        self.wire.socket.close()
