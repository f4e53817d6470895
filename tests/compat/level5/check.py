"""Opens the data of story.py with a later build, compares all recorded answers, and continues to work with
the data. check-data calls check_all()."""

import collections
import json
import pathlib

import kit
from kit import Failed, Refused

from . import story
from .story import answer_of, drain

EXACT = "attributes", "states", "resources", "chosen"  # Maps whose keys are data, so no key may be added.
# Keys that an event must not get afterwards.
OPTIONAL = "cause", "resources", "not_done", "principal", "levels", "migration", "renamed_from", "shortened"
LOCAL = ("order.", "resource.", "consumer.")  # Reads that each node can answer from its own store.


def difference(found, wanted, ignored=(), place=""):
    """Describes the first difference of `found` from `wanted`, or returns None. Maps may have new keys."""
    name = place.rpartition(".")[2]
    if not place and isinstance(found, dict) and "error" in found and "error" not in wanted:
        return f"error {found['error']}: {found['details']}"
    if isinstance(wanted, dict) and isinstance(found, dict) and name not in EXACT:
        for key, value in wanted.items():
            if key not in found:
                return f"no key {place}.{key} in {kit.text_of(found)[:200]}"
            why = None if key in ignored else difference(found[key], value, ignored, f"{place}.{key}")
            if why:
                return why
        added = [key for key in OPTIONAL if "shard" in wanted and key in found and key not in wanted]
        return f"{place} has the new keys {added}" if added else None
    if isinstance(wanted, list) and isinstance(found, list):
        if len(found) != len(wanted):
            return f"{place} has {len(found)} items, not {len(wanted)}"
        whys = (difference(*pair, ignored, f"{place}[{n}]") for n, pair in enumerate(zip(found, wanted)))
        return next(filter(None, whys), None)
    if kit.same(found, wanted):
        return None
    return f"{place} is {kit.text_of(found)[:200]}, not {kit.text_of(wanted)[:200]}"


class Store:
    """Checks one archive. `kind` is "killed", "stopped" or "followed"."""

    NAME, STORY = "guarded", story  # The prefix of the archives, and the module that has written them.

    def __init__(self, build, nodes, expected, kind):
        self.build = build
        self.nodes = nodes
        self.expected = expected
        self.kind = kind
        self.is_restored = kind == "followed"
        self.ignored = ("epoch",) if self.is_restored else ()
        self.callers = kit.Callers(nodes.addresses[-1])
        self.faults = []
        self.counts = collections.Counter()

    def compare(self, what, found, wanted, count="steps"):
        why = difference(found, wanted, self.ignored)
        if why:
            self.faults.append(f"{what}: {why}")
        self.counts[count] += 1

    def ask(self, wanted, method, by="admin", **params):
        """Sends a request, compares its answer with `wanted`, and returns the answer."""
        found = answer_of(self.callers[by], method, params)
        self.compare(f"{method} {kit.text_of(params)[:200]} by {by}", found, wanted)
        return found

    def refused(self, number, details, method, by="admin", **params):
        self.ask({"error": number, "details": details}, method, by, **params)

    # -- Stored data -------------------------------------------------------------------------------

    def check_answers(self, address, only=""):
        """Repeats the recorded reads on one node, from its own store if the method allows that."""
        local = {"consistency": "local", "min_seq": self.expected["seq"]}
        with kit.Callers(address) as callers:
            callers["admin"].call("order.get_many", ids=["-"], **local)
            for by, method, params, wanted in self.expected["answers"]:
                if not method.startswith(only):
                    continue
                found = answer_of(callers[by], method, dict(params, **local)
                                  if method.startswith(LOCAL) else params)
                if "consumers" in wanted:
                    wanted = {"consumers": [self.promised(one) for one in wanted["consumers"]]}
                self.compare(f"{method} {kit.text_of(params)[:200]} by {by} at {address}", found, wanted,
                             "recorded answers")

    def promised(self, consumer):
        """Returns the part of a recorded consumer that must still be true."""
        # Its lag counts removed events until their rows are deleted.
        if consumer["stopped"] == "position_lost":
            return {key: value for key, value in consumer.items() if key not in ("lag", "oldest_at")}
        if not self.is_restored:
            return consumer
        return dict(consumer, stopped=self.reason(consumer["stopped"]), leases=[])

    def reason(self, stored):
        """Returns why a consumer is stopped. A restore stops all, and before level 7 also replaces their
        reasons."""
        return stored if not self.is_restored or (stored and self.expected["level"] >= 7) else "restored"

    def check_tokens(self, part):
        address = self.nodes.addresses[0]
        for name, principal in (("seller", "seller"), ("seller-2", "seller"), ("leaked", "leaked")):
            with kit.Wire(address, caller=f"{part}.{name}") as wire:
                self.compare(f"hello of {name}", wire.call("hello"), {"principal": f"{part}.{principal}"})
        for name in "revoked", "removed", None:
            with kit.Wire(address) as wire:
                request = ("hello", {"token": kit.token(f"{part}.{name}")}) if name else ("machine.list", {})
                self.compare(f"the token {name}", answer_of(wire, *request), {"error": 102})

    # -- New requests ------------------------------------------------------------------------------

    def check_repeats(self, part):
        for by, method, params, wanted in self.expected["parts"][part]["repeats"]:
            if method != "consumer.done":
                self.ask(dict(wanted, replayed=True), method, by, **params)
            elif not self.is_restored:
                results = [{"receipt": dict(one["receipt"], replayed=True)} for one in wanted["results"]]
                self.ask({"replayed": True, "results": results}, method, by, **params)
            if params.get("id") == f"{part} forgotten 1":  # The content of such a repeat does not count.
                self.ask(dict(wanted, replayed=True), method, by,
                         **dict(params, attributes={"shop": "other"}))

    def check_tickets(self, part):
        """Checks that stored roles, capacities, holders and deadlines still decide new commands."""
        seller, ticket = f"{part}.seller", f"{part}.ticket"
        book = {"id": f"{part} open", "event": "book"}
        self.refused(103, {"needs": "write"}, "order.transition", f"{part}.reader", **book)
        self.refused(103, {"needs": "role", "roles": ["usher"]}, "order.transition", seller,
                     id=f"{part} first",
                     event="use")
        self.refused(103, {"needs": "machine"}, "order.create", seller, id="none", machine=f"{part}.letter")
        self.refused(103, {"needs": "impersonate"}, "order.transition", seller, actor="eva", **book)
        self.refused(103, {"needs": "role", "roles": ["seller"]}, "order.create", "root", id="none",
                     machine=ticket)
        self.refused(207, {"held_by": f"{part} swap"}, "order.transition", attributes={"seats": ["s5"]},
                     **book)
        self.refused(208, {"available": 5}, "order.transition", attributes={"snacks": {"new": 6}}, **book)
        self.refused(208, {"available": 1}, "order.transition", attributes={"snacks": {"nut": 2}}, **book)
        self.refused(205, {"held_by": f"{part} first"}, "order.create", id="none", machine=ticket,
                     attributes={"mail": "first@shop.example"})
        self.ask({"to": "BOOKED", "chosen": ["bench", "s6"]}, "order.transition", seller,
                 first_of={"seats": [["s2", "s6"], ["bench", "s6"]]}, **book)
        self.ask({"to": "USED"}, "order.transition", id=f"{part} imported expired", event="use")
        self.ask({"resources": [{"capacity": 4, "held": 1}]}, "resource.get", kind=f"{part}.snack",
                 names=["gum"])
        # The timeout is 45 minutes earlier.
        due = self.callers["admin"].call("ping")["clock"] + 30 * 60 * 10**6
        self.ask({"to": "BOOKED"}, "order.transition", id=f"{part} first", event="note",
                 attributes={"due": due})
        kit.eventually(lambda: self.order(f"{part} first")["state"] == "LAPSED", "a timeout before a time",
                       20)
        self.ask({"resources": [{"held": 0}] * 2}, "resource.get", kind=f"{part}.seat", names=["s1", "s2"])

    def order(self, name):
        return answer_of(self.callers["admin"], "order.get", {"id": name})

    def deliver(self, part, name, seen=()):
        """Checks that a consumer delivers exactly the events that it owes, in the sequence of each order."""
        seen = [*seen, *drain(self.callers["admin"], f"{part}.{name}")]
        self.check_delivered(part, name, seen)
        self.ask({"consumers": [{"lag": 0, "parked": 0, "dead": 0, "blocked": False, "stopped": None,
                                 "leases": []}]},
                 "consumer.list", name=f"{part}.{name}")

    def check_delivered(self, part, name, seen):
        self.compare(f"the events of {part}.{name}", sorted(event["seq"] for event in seen),
                     sorted(self.expected["parts"][part]["owed"][name]))
        for order in {event["id"] for event in seen}:
            seqs = [event["seq"] for event in seen if event["id"] == order]
            self.compare(f"the sequence of {order} in {part}.{name}", seqs, sorted(seqs))
        self.counts["deliveries"] += len(seen)

    def check_consumers(self, part):
        def ask(wanted, method, name, **params):
            return self.ask(wanted, f"consumer.{method}", name=f"{part}.{name}", **params)

        recorded = self.expected["parts"][part]
        lease = recorded["lease"]
        ask({"lease": None, "stopped": self.reason("new template")}, "take", "stopped")
        for name in recorded["owed"] if self.is_restored else ["stopped"]:
            ask({}, "start", name)
        if self.is_restored:  # A restore ends all leases.
            ask({"error": 200, "details": {"what": "lease"}}, "done", "leased", lease=lease["lease"])
            self.deliver(part, "leased")
        else:
            ask({}, "renew", "leased", lease=lease["lease"])
            ask({key: lease[key] for key in ("lease", "shard", "events")}, "take", "leased",
                request_id="taken",
                actor="worker 1")
            ask({"replayed": False, "results": [{"receipt": {"to": "LAPSED"}}]}, "done", "leased",
                lease=lease["lease"],
                operations=[{"op": "transition", "id": f"{part} by consumer", "event": "drop"}])
            self.deliver(part, "leased", lease["events"])
        dead = self.callers["admin"].call("consumer.parked", name=f"{part}.failing", dead=True)["parked"]
        ask({"count": 1}, "skip", "failing", seqs=[one["seq"] for one in dead])
        for name in "failing", "skipping", "blocked":
            ask({"count": 1}, "retry", name)
        probe = ask({"events": [{"attempt": 1}]}, "take", "blocked", wait_ms=12000)
        ask({}, "done", "blocked", lease=probe["lease"])
        self.deliver(part, "blocked", probe["events"])
        for name in "ahead", "expired", "failing", "skipping", "stopped", "reset":
            self.deliver(part, name)
        ask({"error": 210}, "start", "lost")
        page = self.callers["admin"].call("feed.read", from_seq=1, machines=[f"{part}.brief"])
        ask({}, "reset", "lost", from_seq=page["events"][0]["seq"])
        ask({}, "start", "lost")
        seen = drain(self.callers["admin"], f"{part}.lost")
        self.compare("the events after a reset", sorted(event["seq"] for event in seen),
                     [event["seq"] for event in page["events"]])

    def check_webhooks(self):
        """Checks that a gateway continues at the stored positions, and signs with the secret of the release.
        Returns the requests."""
        directory, parts = self.nodes.directory.parent, self.expected["parts"]
        (directory / "webhook.key").write_text(story.WEBHOOK_KEY)
        flags = ("--endpoints", self.nodes.addresses[0], "--webhook-key", directory / "webhook.key",
                 "--webhook-allow", f"http://{self.STORY.RECEIVER}")

        def is_done():
            return not any(self.callers["admin"].call("consumer.list",
                                                      name=f"{part}.hook")["consumers"][0]["lag"]
                           for part in parts)

        with kit.Receiver(self.STORY.RECEIVER) as receiver, kit.Gate(
                self.build, directory, self.STORY.GATE, *flags, QUORDER_TOKEN=kit.token("admin")):
            kit.eventually(is_done, "the delivery of all webhooks", 30)
        for part, recorded in parts.items():
            requests = [(headers, body) for path, headers, body in receiver.requests if path == f"/{part}"]
            self.check_delivered(part, "hook", [json.loads(body)["data"] for _, body in requests])
            signed = all(kit.is_signed(recorded["webhook_secret"], *one) for one in requests)
            self.compare(f"the signatures of {part}.hook", signed, True)
        return receiver.requests

    def release(self, part):
        """Ends the waiting order, forgets another one, and releases the holds."""
        self.ask({"to": "LAPSED"}, "order.transition", id=f"{part} waiting", event="drop")
        self.ask({"forgotten": 1, "waiting": 0}, "order.forget", id=f"{part} remembered", reason="asked")
        self.ask({"forgotten": 1}, "order.forget", id=f"{part} forgotten 1", reason="again")
        for name in "held", "legal":
            self.ask({"state": "SENT"}, "order.get", id=f"{part} {name}")
        for name in "archive", "lawsuit":
            self.ask({}, "keep.release", name=f"{part}.{name}")

    def check_released(self, part):
        """Checks the results of release(), which take up to 10 seconds."""
        kit.eventually(lambda: self.order(f"{part} waiting")["version"] == 4,
                       "the erasure of a waiting order", 30)
        kit.eventually(lambda: all("error" in self.order(f"{part} {name}") for name in ("held", "legal")),
                       "the removal of orders after the release of their holds", 30)
        erased = {"actor": None, "reason": None, "trace": None}
        for name in "waiting", "remembered", "forgotten 1":
            self.ask({"attributes": {"shop": "south"}, "version": 4}, "order.get", id=f"{part} {name}")
            self.ask({"events": [dict(erased, attributes={"shop": "south"}), dict(erased, attributes={}),
                                 erased,
                                 {"event": "@forget"}]}, "order.history", id=f"{part} {name}")
            self.ask({"refusals": []}, "order.refusals", id=f"{part} {name}")
        self.ask({"state": "NEW", "version": 3, "attributes": {"text": "later"}}, "order.get",
                 id=f"{part} live")
        self.ask({"events": []}, "order.history", id=f"{part} live")
        self.ask({"states": {"NEW": 2}}, "order.count", machine=f"{part}.brief")
        self.ask({"version": 1}, "order.create", id=f"{part} held", machine=f"{part}.letter")

    def check_clean(self):
        """Checks that keep.clean removes erased bytes from files that the release has written."""
        directory = self.nodes.directories()[-1]
        self.callers["admin"].timeout = 5 * kit.HANG  # A cleaning that has timed out continues.
        self.ask({}, "keep.clean", timeout_ms=50000)
        self.compare("files with erased bytes", kit.files_with(directory, story.ERASED), [])

    def check_audit(self):
        """Checks that new records continue the stored ones."""
        stored = next(wanted for _, method, _, wanted in self.expected["answers"] if method == "audit.read")
        self.ask({"changed": True}, "access.put", name="a.idle", may=["read"],
                 tokens=[kit.token_digest("a.idle")])
        records = self.ask({}, "audit.read",
                           **{"from": stored["next"]})["records"]  # An upgrade also has one.
        self.compare("new audit records", [records[0], records[-1]], [
            {"number": stored["next"]}, {"principal": "admin", "method": "access.put", "target": "a.idle"}])
        self.order("a first")  # After this read, the node knows the new token even if it is a follower.
        self.ask({"id": "a first"}, "order.get", "a.idle", id="a first")

    # -- All checks --------------------------------------------------------------------------------

    def check_work(self, parts):
        self.check_audit()
        for step in self.check_tokens, self.check_repeats, self.check_tickets, self.check_consumers:
            for part in parts:
                step(part)
        self.check_webhooks()
        self.check_answers(self.nodes.addresses[0], "keep.")  # No hold has failed in the meantime.
        for step in self.release, self.check_released:
            for part in parts:
                step(part)
        self.check_clean()

    def check_status(self):
        """Compares the level and the digest. An overdue cleaning starts with the node, and adds log entries
        within a second. If it was faster than this call, the stored digest is no longer available."""
        found = self.ask({"level": self.expected["level"]}, "cluster.status")["digest"]
        stored = self.expected["digest"]
        has_cleaned = any(" store_cleaned " in pathlib.Path(f"{data}.log").read_text(errors="replace")
                          for data in self.nodes.directories())
        if not (has_cleaned and found["index"] > stored["index"]):
            self.compare("the digest", found, stored)

    def check(self):
        """Compares the recorded answers, then continues the work. The stopped cluster is upgraded in
        between."""
        self.nodes.start(*self.build.without_grace)
        with self.callers:
            if not self.is_restored:
                self.check_status()
            for address in self.nodes.addresses:
                self.check_answers(address)
            if self.kind == "stopped":
                kit.upgrade(self.callers["admin"])
            self.check_work(self.expected["parts"])
        kit.digests(self.nodes.addresses, "admin")
        self.nodes.stop()


def check_without_tokens(store):
    """Checks a restore with --drop-tokens: the principals stay, and only the secret gives access."""
    stored = next(wanted for _, method, _, wanted in store.expected["answers"] if method == "access.list")
    dropped = {"tokens": [], "newest_token": None}
    store.nodes.start()
    with store.callers, kit.Wire(store.nodes.addresses[0]) as wire:
        principals = [{key: dropped.get(key, value) for key, value in one.items()}
                      for one in stored["principals"]]
        store.ask({"enabled": True, "principals": principals}, "access.list", "root", limit=1000)
        store.compare("a dropped token", answer_of(wire, "hello", {"token": kit.token("admin")}),
                      {"error": 102})
    store.nodes.stop()


RUNS = (("killed", Store.check), ("stopped", Store.check), ("followed", Store.check),
        ("followed", check_without_tokens, "--drop-tokens"))


def check_all(build, directory, scratch, results, read, unpack, make_store=Store, runs=RUNS):
    """Checks the three archives of a set one after the other, because they need the same ports. Appends
    (archive, faults, counts) to `results`. `read` and `unpack` are functions of check-data."""
    if not (directory / f"{make_store.NAME}.json.xz").exists():
        return
    expected = read(directory / f"{make_store.NAME}.json.xz")
    for kind, check, *flags in runs:
        archive = directory / f"{make_store.NAME}-{kind}.tar.xz"
        place, is_restored = scratch / f"{make_store.NAME}-{kind}{len(flags)}", kind == "followed"
        addresses = [make_store.STORY.RESTORED] if is_restored else expected["addresses"]
        nodes = kit.Guarded(build, place / "nodes", addresses)
        store = make_store(build, nodes, expected, kind)
        try:
            place.mkdir(parents=True)
            unpack(archive, place / "backup" if is_restored else nodes.directory)
            if is_restored:
                kit.command(build.ctl, "backup", "verify", place / "backup" / "followed")
                nodes.init("restore", "--from", place / "backup" / "followed", *flags)
            check(store)
        except (Failed, Refused, OSError, KeyError, TypeError, IndexError) as error:
            store.faults += [f"{type(error).__name__}: {error}", *kit.last_words(nodes.directory)]
        finally:
            nodes.end()
        results.append((archive, store.faults, store.counts))
