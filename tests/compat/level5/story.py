"""Writes the data of level 5 into a three-node cluster with access control. make-data calls make().

The same data is written twice. Part `a` is in the files of the store, and in the state of the backup. Part
`b` is only in the log when the nodes are killed, and in the log of the backup. So a later release has to read
each new kind of row, and to execute each new kind of command.
"""

import json
import lzma
import pathlib
import subprocess

import kit
from kit import Failed, Refused

HERE = pathlib.Path(__file__).parent
PORTS = range(12731, 12737)
# RECEIVER is the address in the `url` of webhook consumers. check.py uses RESTORED and GATE.
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
WEBHOOK_KEY = "the webhook key of these tests"
FLAGS = ("--log-bytes", "1048576", "--memtable-bytes", "1048576")
PARTS = "a", "b"
RIGHTS = ["read", "write", "amend", "operate", "admin", "impersonate"]
PAST = 1767225600000000
FUTURE = 2**53
DAY_MS = 86400 * 1000
FLUSHES = 16  # The store merges the files of `orders` when it has 12.
ERASED = "erased street"  # Only in the personal attributes of forgotten and waiting orders.


def drain(wire, name, failure=lambda event: None):
    """Takes and finishes all due events of a consumer, and returns them. `failure` returns the keys of
    `failed` for an event that fails."""
    seen = []
    while True:
        page = wire.call("consumer.take", name=name)
        if page["lease"] is None:
            return seen
        seen += page["events"]
        failed = [dict(failure(event), seq=event["seq"]) for event in page["events"] if failure(event)]
        wire.call("consumer.done", name=name, lease=page["lease"], failed=failed)


def answer_of(wire, method, params):
    """Returns the result or the error, without the opaque `cursor`."""
    try:
        result = wire.call(method, **params)
    except Refused as refused:
        return {"error": refused.number, "details": refused.details}
    if result.pop("cursor", None) is not None:
        raise Failed(f"{method} {params} has more than one page")
    return result


class Story:
    """Writes one part, and records the questions and requests that check.py repeats."""

    def __init__(self, callers, part):
        self.callers = callers
        self.admin = callers["admin"]
        self.part = part
        self.ticket, self.letter = f"{part}.ticket", f"{part}.letter"
        self.ids = []
        self.repeats = []  # Each item is [principal, method, params, result].
        self.owed = {}  # The seqs of the events that each consumer has not finished.
        self.lease = None

    def write(self, method, name, by="admin", **params):
        params = dict(params, id=f"{self.part} {name}", request_id=f"r{len(self.repeats)}")
        result = self.callers[by].call(method, **params)
        self.repeats.append([by, method, params, result])
        if params["id"] not in self.ids:
            self.ids.append(params["id"])
        return result

    def create(self, name, machine, **params):
        return self.write("order.create", name, machine=machine, **params)

    def send(self, name, event, **params):
        return self.write("order.transition", name, event=event, **params)

    def refused(self, number, name, event, by="admin", **params):
        params.update(id=f"{self.part} {name}", event=event)
        if answer_of(self.callers[by], "order.transition", params).get("error") != number:
            raise Failed(f"{params} was not refused with {number}")

    def put_letters(self, name, keep=""):
        source = (HERE / "letter.yaml").read_text().replace("NAME\n", f"{name}\n")
        self.admin.call("machine.put", source=source + (f"keep: {keep}\n" if keep else ""))

    def principals(self):
        def put(name, *tokens, **params):
            digests = [kit.token_digest(f"{self.part}.{one}") for one in tokens]
            self.admin.call("access.put", name=f"{self.part}.{name}", tokens=digests, **params)

        put("seller", "seller", "seller-2", may=["read", "write"], roles=["seller", "other"],
            machines=[self.ticket, "unused"])
        put("reader", "reader", may=["read"])
        put("proxy", "proxy", may=["write", "impersonate"], roles=["seller"])
        put("leaked", "revoked", may=["read", "amend"])
        put("leaked", "leaked")
        put("removed", "removed", may=RIGHTS)
        self.admin.call("access.remove", name=f"{self.part}.removed")
        put("idle")
        for enabled in (False, True):
            self.admin.call("access.set", enabled=enabled)
        # After this read, the node knows the new tokens even if it is a follower.
        self.admin.call("machine.list")

    def tickets(self):
        """Writes default capacities, lists of resources, choices, roles and a timeout before a time."""
        part, seller = self.part, f"{self.part}.seller"
        source = (HERE / "ticket.yaml").read_text().replace("PART.", f"{part}.")
        self.admin.call("machine.put", source=source)
        for kind, name, capacity in (("snack", "*", 5), ("snack", "tea", 1), ("seat", "*", 2),
                                     *(("seat", f"s{n}", 1) for n in range(1, 7))):
            self.admin.call("resource.put", kind=f"{part}.{kind}", name=name, capacity=capacity)
        for name in "first", "second", "snack", "old", "swap", "used", "open":
            self.create(name, self.ticket, by=seller, attributes={
                "customer": f"c-{name}", "mail": f"{name}@shop.example", "shop": "north"})
        for name in "first", "second":
            self.send(name, "book", by=seller, attributes={"snacks": {"nut": 1}, "due": FUTURE},
                      first_of={"seats": [["s1", "s2"], ["s3", "s4", "bench"]]})
        self.send("snack", "book", by=seller, first_of={"snacks": [{"tea": 2}, {"tea": 1, "fig": 5}]})
        self.send("old", "book", attributes={"seats": ["s5"]})
        self.send("swap", "swap", attributes={"seats": ["s5"], "before": f"{part} old"})
        self.send("used", "book", attributes={"snacks": {"nut": 2}})
        self.refused(103, "used", "use", by=seller)
        self.send("used", "use")
        self.refused(202, "open", "swap", attributes={"seats": ["s9"], "before": f"{part} used"})
        self.create("by proxy", self.ticket, by=f"{part}.proxy", actor="eva")
        for name, state, due in (("expired", "BOOKED", PAST), ("due", "BOOKED", FUTURE),
                                 ("ended", "USED", PAST)):
            self.create(f"imported {name}", self.ticket, state=state, created_at=PAST - 10**9, since=PAST,
                        attributes={"seats": [f"{name} seat"], "snacks": {"gum": 1}, "due": due,
                                    "shop": "old"})
        # A shorter period, which takes effect after 24 hours.
        self.admin.call("machine.put",
                        source=source.replace("version: 3", "version: 4").replace("36500d", "30000d"))

    def persons(self):
        """Writes forgotten orders, a live order that waits to be forgotten, and one that is not forgotten."""
        for name, customer in (("forgotten 1", "c-gone"), ("forgotten 2", "c-gone"), ("waiting", "c-gone"),
                               ("forgotten alone", "c-alone"), ("remembered", "c-stays")):
            street = "known street" if name == "remembered" else ERASED
            self.create(name, self.ticket, actor=customer, reason="by phone", trace="t-1", attributes={
                "customer": customer, "mail": f"{name}@shop.example", "shop": "south"})
            self.send(name, "note", attributes={"address": {"street": street}})
            self.refused(202, name, "use", actor=customer)
            if name != "waiting":
                self.send(name, "drop")
        found = self.admin.call("order.forget", machine=self.ticket, match={"customer": "c-gone"},
                                reason="asked")
        if (found["forgotten"], found["waiting"]) != (2, 1):
            raise Failed(f"order.forget: {found}")
        self.admin.call("order.forget", id=f"{self.part} forgotten alone", reason="asked", actor="clerk")

    def keeping(self):
        """Writes removed events and orders, and others that only a hold keeps."""
        part, brief, legal = self.part, f"{self.part}.brief", f"{self.part}.legal"
        for machine in brief, legal:
            self.put_letters(machine, "2s")
        self.admin.call("keep.hold", name=f"{part}.lawsuit", machine=legal)
        self.admin.call("keep.hold", name=f"{part}.released", machine=legal)
        self.admin.call("keep.release", name=f"{part}.released")
        self.admin.call("consumer.put", name=f"{part}.lost", machines=[brief])
        self.create("legal", legal, attributes={"text": "held"})
        self.send("legal", "send")
        first = len(self.repeats)
        for name in "live", "reused", "removed":
            self.create(name, brief, attributes={"text": name})
            last = self.send(name, "note" if name == "live" else "send")
        kit.eventually(lambda: "error" in answer_of(self.admin, "order.get", {"id": last["id"]}), "a removal")
        for request in self.repeats[first:]:
            request[1] = None  # Its request id has been removed together with its event.
        self.admin.call("keep.hold", name=f"{part}.archive", machine=brief, seq=last["seq"])
        self.send("live", "note", attributes={"text": "later"})
        self.create("reused", brief)
        self.create("held", brief, attributes={"text": "held"})
        self.send("held", "send")
        if self.admin.call("consumer.take", name=f"{part}.lost")["stopped"] != "position_lost":
            raise Failed("a consumer has not noticed the removal of its events")

    def consumers(self):
        """Leaves a consumer in each situation, and records the events that it still has to deliver."""
        self.put_letters(self.letter)
        slow = [DAY_MS, DAY_MS]
        definitions = {
            "ahead": {"events": ["create", "note", "send"]}, "leased": {"lease_ms": 3600000, "max_leases": 4},
            "expired": {"lease_ms": 1000}, "failing": {"retry_ms": slow}, "skipping": {"skip_dead": True},
            "blocked": {"max_failures": 1, "retry_ms": slow}, "stopped": {"states": ["SENT"]}, "reset": {},
            "removed": {}, "hook": {"url": f"http://{RECEIVER}/{self.part}", "secret_version": 2}}
        for name, definition in definitions.items():
            self.admin.call("consumer.put", name=f"{self.part}.{name}", machines=[self.letter], **definition)
        early = [receipt["seq"] for n in range(6) for receipt in (
            self.create(f"letter {n}", self.letter),
            self.send(f"letter {n}", "note", attributes={"text": "x"}))]
        for name in "ahead", "reset", "hook":
            drain(self.admin, f"{self.part}.{name}")
        late = [self.send(f"letter {n}", "send")["seq"] for n in range(6)]
        self.owed = {"leased": early + late, "expired": early + late, "blocked": early + late,
                     "stopped": late,
                     "reset": early[5:] + late, "hook": late, "ahead": late, "skipping": early[:1],
                     "failing": early[:2] + early[3:4] + late[:2]}
        self.leave_consumers(early)

    def leave_consumers(self, early):
        def call(method, name, **params):
            return self.admin.call(f"consumer.{method}", name=f"{self.part}.{name}", **params)

        page = call("take", "ahead")
        done = {"name": f"{self.part}.ahead", "lease": page["lease"], "count": 1, "operations": [
            {"op": "create", "id": f"{self.part} by consumer", "machine": self.ticket}]}
        self.repeats.append(["admin", "consumer.done", done, self.admin.call("consumer.done", **done)])
        self.ids.append(f"{self.part} by consumer")
        self.owed["ahead"] = [seq for seq in self.owed["ahead"] if seq != page["events"][0]["seq"]]
        self.lease = call("take", "leased", request_id="taken", actor="worker 1")
        self.lease["until"] = call("renew", "leased", lease=self.lease["lease"])["until"]
        call("take", "expired", actor="worker 2")
        failures = {early[0]: {"error": "no answer"}, early[2]: {"error": "no such address", "final": True}}
        drain(self.admin, f"{self.part}.failing", lambda event: failures.get(event["seq"]))
        drain(self.admin, f"{self.part}.skipping", lambda event: event["seq"] == early[0] and {"final": True})
        page = call("take", "blocked", limit=1)
        call("done", "blocked", lease=page["lease"],
             failed=[{"seq": page["events"][0]["seq"], "retry_ms": DAY_MS}])
        call("stop", "stopped", reason="new template")
        call("stop", "reset")
        call("reset", "reset", from_seq=early[5])
        call("start", "reset")
        call("remove", "removed")

    def questions(self):
        """Returns the reads whose answers describe the part, each as (principal, method, params)."""
        part, page = self.part, {"limit": 1000}
        machines = [f"{part}.{name}" for name in ("ticket", "letter", "brief", "legal")]
        asked = [("order.get_many", {"ids": self.ids})]
        for name in self.ids:
            asked += [("order.get", {"id": name}), ("order.history", dict(page, id=name))]
        for _, method, params, result in self.repeats:
            if method != "consumer.done":
                asked.append(("order.get", {"id": params["id"], "as_of": result["at"]}))
        for machine in machines:
            asked += [("feed.read", dict(page, from_seq=seq, machines=[machine])) for seq in (1, 2)]
            asked += [(method, dict(page, machine=machine)) for method in ("order.list", "order.refusals")]
            asked += [(method, {"machine": machine}) for method in ("order.count", "machine.get",
                                                                    "keep.status")]
        asked.append(("feed.read", dict(page, from_seq=1, machines=[self.ticket], skip_imported=True)))
        for match in ({"customer": "c-gone"}, {"customer": "c-alone"}, {"customer": "c-stays"},
                      {"shop": "south"},
                      {"shop": "old"}, {"mail": "first@shop.example"}, {"mail": "waiting@shop.example"}):
            asked.append(("order.list", dict(page, machine=self.ticket, match=match)))
        for text in "held", "removed", "later":
            asked.append(("order.list", dict(page, machine=f"{part}.brief", match={"text": text})))
        for kind in f"{part}.seat", f"{part}.snack":
            asked += [("resource.list", dict(page, kind=kind)),
                      ("resource.get", {"kind": kind, "names": ["*", "never used"]})]
        for name in *self.owed, "lost", "removed":
            asked += [("consumer.list", {"name": f"{part}.{name}"}),
                      *(("consumer.parked", {"name": f"{part}.{name}", "dead": dead}) for dead in (False,
                                                                                                   True))]
        return [("admin", *one) for one in asked] + [
            (f"{part}.seller", "order.get", {"id": f"{part} letter 0"}),
            (f"{part}.seller", "order.refusals", page),
            (f"{part}.proxy", "order.get", {"id": f"{part} first"}),
            (f"{part}.reader", "access.list", {})]

    def tell(self, between=lambda: None):
        for step in self.principals, self.tickets, self.persons, self.keeping, self.consumers:
            step()
            between()


def flush(callers, nodes):
    """Fills the log with refused requests until each node has taken a snapshot, which flushes its store."""
    def taken():
        counts = []
        for address in nodes.addresses:
            with kit.Wire(address, caller="root") as wire:
                counts.append(wire.call("cluster.status")["store"]["checkpoints"])
        return counts

    admin, before = callers["admin"], taken()
    admin.call("order.transition", id="filler", event="note", attributes={"text": f"flush {before}"})
    admin.call("order.create", id=f"filler {max(before)}", machine="filler")

    def is_flushed():
        large = {"id": "filler", "machine": "filler", "attributes": {"text": "x" * 15000}}
        for _ in range(10):
            answer_of(admin, "order.create", large)
        return all(now > then for now, then in zip(taken(), before))

    kit.eventually(is_flushed, "a snapshot of all nodes")


def order_files(directory):
    """Returns the numbers of merged and of flushed files of the column family `orders`. Only merged files are
    compressed."""
    files = [path.read_bytes() for path in directory.rglob("*.sst") if "checkpoint" not in str(path)]
    merged = [b"LZ4" in data[-4096:] for data in files if b"nameorders" in data[-4096:]]
    return sum(merged), len(merged) - sum(merged)


def backup_time(build, directory):
    """Returns the time of the last entry in the backup, or 0 if the backup is not complete yet."""
    done = subprocess.run([build.ctl, "backup", "verify", directory, "-o", "json"], capture_output=True,
                          text=True, check=False)
    return json.loads(done.stdout)[-1]["time"] or 0 if done.returncode == 0 else 0


def tell(build, nodes, callers, followed):
    """Writes both parts. A backup in `followed` starts between them. Returns the stories."""
    callers["root"].call("access.put", name="admin", may=RIGHTS, roles=["seller", "usher"],
                         tokens=[kit.token_digest("admin")])
    admin = callers["admin"]
    first, second = (Story(callers, part) for part in PARTS)
    first.put_letters("filler")
    admin.call("order.create", id="filler", machine="filler")
    admin.call("keep.clean", timeout_ms=15000)
    for _ in range(FLUSHES - 7):
        flush(callers, nodes)
    first.tell(lambda: flush(callers, nodes))
    for _ in range(2):
        flush(callers, nodes)
    with subprocess.Popen([build.ctl, "-e", nodes.addresses[0], "backup", "follow", followed],
                          env=dict(nodes.environment, QUORDER_TOKEN=kit.token("admin")),
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as follower:
        try:
            kit.eventually(lambda: list(followed.glob("*.tar")), "the state of a backup")
            second.tell()
            kit.pause(2.5)  # The periods of held orders and the short leases end.
            admin.call("keep.hold", name="everything", seq=admin.call("backup.point")["seq"])
            end = admin.call("ping")["at"]
            kit.eventually(lambda: backup_time(build, followed) >= end, "a backup of all entries")
        finally:
            follower.terminate()
    return first, second


def expectations(build, nodes, callers, stories):
    """Reads all data from the nodes, and returns it in the form that check.py needs."""
    admin = callers["admin"]
    asked = [("admin", method, params) for method, params in (
        ("access.list", {"limit": 1000}), ("audit.read", {"limit": 1000}), ("keep.status", {}),
        ("machine.list", {}),
        ("order.forgotten", {"limit": 1000}), ("feed.read", {"from_seq": 1, "limit": 1000}))]
    asked += [question for story in stories for question in story.questions()]
    key = nodes.directory.parent / "webhook.key"
    key.write_text(WEBHOOK_KEY)
    parts = {}
    for story in stories:
        secret = subprocess.run([build.ctl, "-e", nodes.addresses[0], "consumer", "secret",
                                 f"{story.part}.hook",
                                 "--key", key], env=dict(nodes.environment, QUORDER_TOKEN=kit.token("admin")),
                                capture_output=True, text=True, check=True).stdout.strip()
        parts[story.part] = {"owed": story.owed, "lease": story.lease, "webhook_secret": secret,
                             "repeats": [request for request in story.repeats if request[1]]}
    status = admin.call("cluster.status")
    return {"addresses": nodes.addresses, "level": status["level"], "digest": status["digest"],
            "seq": admin.call("backup.point")["seq"], "parts": parts,
            "answers": [[by, method, params, answer_of(callers[by], method, params)] for by, method,
                        params in asked]}


def make(build, scratch, target, pack):
    """Writes guarded-*.tar.xz and guarded.json.xz to `target`. Calls `pack(directory, archive)`."""
    nodes = kit.Guarded(build, scratch / "nodes", MEMBERS)
    followed = scratch / "backup" / "followed"
    followed.parent.mkdir()
    try:
        nodes.init()
        nodes.start(*FLAGS)
        with kit.Callers(MEMBERS[0]) as callers:
            stories = tell(build, nodes, callers, followed)
            digest = kit.digests(MEMBERS, "admin")
            expected = expectations(build, nodes, callers, stories)
        kit.pause(1.0)  # The nodes write the committed index to disk only at intervals.
        nodes.kill()
        for directory in nodes.directories():
            if not all(order_files(directory)):
                raise Failed(f"{directory.name} has {order_files(directory)} "
                             "merged and flushed files of orders")
            if not kit.files_with(directory, ERASED):
                raise Failed(f"{directory.name} has no erased bytes that keep.clean could remove")
        pack(nodes.directory, target / "guarded-killed.tar.xz")
        nodes.start(*FLAGS)
        if kit.digests(MEMBERS, "admin") != digest:
            raise Failed("the state has changed in a restart")
        nodes.stop()
        pack(nodes.directory, target / "guarded-stopped.tar.xz")
    finally:
        nodes.end()
    pack(followed.parent, target / "guarded-followed.tar.xz")
    with lzma.open(target / "guarded.json.xz", "wt", preset=9 | lzma.PRESET_EXTREME,
                   encoding="utf-8") as file:
        answers = ",\n".join(json.dumps(one) for one in expected.pop("answers"))
        file.write(f'{json.dumps(expected)[:-1]},\n"answers": [\n{answers}\n]}}\n')
