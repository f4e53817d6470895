"""Opens the data of story.py with a later build, compares all recorded answers, and continues to work with
the data. check-data calls check_all()."""

import gzip
import json

import kit
from level5 import check as level_5
from level5.story import FUTURE, PAST, drain

from . import story


class Store(level_5.Store):
    NAME, STORY = "level6", story

    def promised(self, consumer):
        """A pause lasts at most an hour, so check_consumers() checks it."""
        return {key: value for key, value in super().promised(consumer).items() if key != "paused_until"}

    def send(self, wanted, name, event, **attributes):
        """Sends an event, and compares the attributes that it has set."""
        self.ask({"event": event}, "order.transition", id=name, event=event, attributes=attributes)
        self.ask({"events": [{"attributes": {**attributes, **wanted}}]}, "order.history", id=name,
                 descending=True,
                 limit=1)

    def wait_for(self, name, what, check):
        kit.eventually(lambda: check(self.order(name)["attributes"]), f"{what} of {name}", 30)
        self.counts["steps"] += 1

    def check_baskets(self, part):
        """Checks that the journal of resources, the stored formulas and the indexes decide new commands."""
        def create(wanted, name, **goods):
            self.ask(wanted, "order.create", id=f"{part} {name}", machine=f"{part}.basket", attributes={
                "phone": f"0 {name}", "shop": "NORTH", "goods": goods, "prices": dict.fromkeys(goods, 101)})

        def search(names, **match):
            self.ask({"orders": [{"id": f"{part} {name}"} for name in names], "complete": True}, "order.list",
                     machine=f"{part}.basket", match=match)

        for ware, available in ("mug", 10), ("tea", 5), ("gift", 0), ("retired", 0), ("other", 7):
            create({"error": 208, "details": {"available": available}}, "New", **{ware: 11})
        create({"to": "OPEN"}, "New", mug=2, other=1)
        self.ask({"attributes": {"phone": "0 New", "shop": "NORTH", "goods": {"mug": 2, "other": 1},
                                 "cents": 793,
                                 "prices": {"mug": 101, "other": 101}, "fee": 90}}, "order.get",
                 id=f"{part} New")
        self.send({"payments": ["p-3"]}, f"{part} Open", "unpay", payment="p-1")
        self.send({"payments": ["p-3", "p-2"], "parts": 2}, f"{part} Open", "pay", payment="p-2")
        self.refused(202, {}, "order.transition", id=f"{part} Open", event="pay",
                     attributes={"payment": "p-3"})
        search(["New"], phone="0-NEW")
        search(["Open"], payments="p-2")
        search([], payments="p-1")
        self.send({}, f"{part} Open", "load", van="small")
        self.refused(207, {"held_by": f"{part} Open"}, "order.transition", id=f"{part} New", event="load",
                     attributes={"van": "small"})
        self.send({}, f"{part} Loaded", "send")
        self.send({"goods": {"mug": 3, "tea": 1}, "refunded": 1454}, f"{part} Loaded", "take_back",
                  parcel={"mug": 1, "tea": 2})
        for name, parcel in ("Loaded", {"tea": 2}), ("West", {"mug": 1}):
            self.refused(202, {}, "order.transition", id=f"{part} {name}", event="take_back",
                         attributes={"parcel": parcel})

    def check_stock(self, part):
        """Checks the results of check_baskets(), after erasures have merged the journal."""
        self.ask({"resources": [{"capacity": 12, "held": 3}, {"capacity": 7, "held": 0}]}, "resource.get",
                 kind=f"{part}.ware", names=["mug", "tea"])
        found = self.ask({}, "resource.list", kind=f"{part}.van")["resources"]
        self.compare(f"the vans of {part}", [[one["name"], one["held"]] for one in found],
                     [["*", 0], ["small", 1]])

    def check_invoices(self, part):
        """Checks that fired timeouts stay fired, until a restart or a later time, and that the others
        fire."""
        self.send({}, f"{part} reminded", "touch")
        self.ask({"deadline": {"event": "hand_over"}}, "order.get", id=f"{part} reminded")
        self.send({}, f"{part} not due", "extend", due=FUTURE - 1)
        for name, event, attributes, wanted in (
                ("reminded", "extend", {"due": PAST + 1}, [1, 2]),
                ("not due", "extend", {"due": PAST}, [1, 1]),
                ("no date", "renew", {}, [2, None])):
            self.ask({}, "order.transition", id=f"{part} {name}", event=event, attributes=attributes)
            self.wait_for(f"{part} {name}", f"the timeouts {wanted}",
                          lambda found, w=wanted: [found.get("nudges"), found.get("reminders")] == w)

    def check_consumers(self, part):
        def ask(wanted, method, name, by="admin", **params):
            return self.ask(wanted, f"consumer.{method}", by, name=f"{part}.{name}", **params)

        until = next(wanted["consumers"][0]["paused_until"] for _, method, params,
                     wanted in self.expected["answers"]
                     if method == "consumer.list" and params["name"] == f"{part}.paused")
        if not self.is_restored and self.callers["admin"].call("ping")["clock"] < until - 60 * 10**6:
            ask({"consumers": [{"paused_until": until}]}, "list", "paused")
            ask({"lease": None}, "take", "paused")
        for name in self.expected["parts"][part]["owed"] if self.is_restored else ["paused"]:
            ask({}, "start", name)
        for name in "enters", "hook":
            ask({"error": 103}, "take", name, f"{part}.reader")
        lease = ask({"concurrency": 8}, "take", "enters", f"{part}.worker")
        ask({}, "done", "enters", f"{part}.worker", lease=lease["lease"])
        seen = lease["events"] + drain(self.callers[f"{part}.worker"], f"{part}.enters")
        self.compare(f"the orders in the events of {part}.enters", [event["order"] for event in seen], [
            {"state": "IN", "attributes": {"name": f"{event['id'][2:]}'s name"}} for event in seen])
        self.deliver(part, "enters", seen)
        for name in "match", "again", "paused", "own":
            self.deliver(part, name)
        ask({"created": True, "secret_version": 7}, "put", "retired", url=f"http://{story.RECEIVER}/retired",
            machines=["none"])

    def check_webhooks(self):
        for _, headers, body in super().check_webhooks():
            self.compare("the headers of a webhook", {name: headers[name] for name in story.HEADERS},
                         story.HEADERS)
            self.compare("the order in a webhook", sorted(json.loads(body)["data"]["order"]["attributes"]),
                         ["name", "shop"])

    def check_archive(self, name):
        """Checks that the relay continues an archive at its position: no event is missing, and none is
        there twice."""
        admin, path = self.callers["admin"], self.nodes.directory / "archives" / name
        held = next(hold["seq"] for hold in admin.call("keep.status")["holds"] if hold["name"] == name)
        with kit.Relay(self.nodes, path, "--file-seconds", "1", *story.ARCHIVES[name]) as relay:
            relay.finish(admin)
        events = []
        for file in sorted(path.glob("????-??-??/*"), key=lambda file: file.name):
            lines = [json.loads(line) for line in gzip.decompress(file.read_bytes()).splitlines()]
            self.compare("a file of an archive", file.name,
                         f"{lines[0]['seq']:020}-{lines[-1]['seq']:020}.jsonl.gz")
            events += lines
        new = admin.feed(held + 2)
        self.compare(f"the seqs in the archive {name}", [event["seq"] for event in events],
                     list(range(1 if name == "whole" else held + 1, new[-1]["seq"] + 1)))
        if name == "moved":
            new = [dict(event, actor="timer" if event["actor"] == "timer" else None, reason=None, attributes={
                key: value for key, value in event["attributes"].items() if key != "name"}) for event in new]
        self.compare(f"the new events in the archive {name}", events[-len(new):], new)

    def release(self, part):
        """Releases the hold, and shortens a period."""
        for name in "held", "amended", "long ago":
            self.compare(f"personal data of {name}", "name" in self.order(f"{part} {name}")["attributes"],
                         True)
        self.ask({}, "keep.release", name=f"{part}.lawsuit")
        self.ask({}, "machine.put", source=story.guests(f"{part}.long", "forget: 1s\n", 3))
        self.ask({"to": "OUT"}, "order.transition", id=f"{part} still here", event="leave")

    def check_released(self, part):
        for name in "held", "amended", "long ago", "still here":
            self.wait_for(f"{part} {name}", "the erasure", lambda found: found == {"shop": "north"})
            self.ask({"events": [{"event": "@forget", "actor": "timer"}]}, "order.history",
                     id=f"{part} {name}",
                     descending=True, limit=1)
        self.ask({"version": 3}, "order.get", id=f"{part} timed")  # It is not forgotten twice.

    def check_work(self, parts):
        for step in self.check_repeats, self.check_baskets, self.check_invoices, self.check_consumers:
            for part in parts:
                step(part)
        self.check_webhooks()
        self.ask({}, "order.create", id="last", machine="a.guest", attributes={"name": "a name"},
                 reason="why")
        for name in story.ARCHIVES:
            if not self.build.relay.exists():
                kit.skip("the relay's archives", "the build has no quorder-relay")
            elif not self.is_restored:  # An archive ends with a restore.
                self.check_archive(name)
            self.ask({}, "keep.release", name=name)
        for step in self.release, self.check_released, self.check_stock:
            for part in parts:
                step(part)


def check_all(*arguments):
    level_5.check_all(*arguments, Store, level_5.RUNS[:3])
