"""
Goal: events have the levels of the resources that they change, feeds and consumers can select them, and
`resource.history` explains the capacity and the held amount of each article.
Method: scenarios on a node with a frozen clock, each with its own articles. Then a random workload on a
cluster with kills, a rebuild and a restore, after which each history must add up, and agree with the feed.
"""

import contextlib
import itertools
import shutil
import subprocess
from typing import Any

import harness
from harness import BUILD, HANG, Refused, eventually

STOCK = harness.definition("stock").read_text()
SALE = """
machine: sale
version: 1
initial: HELD
attributes:
  goods: {type: counts}
  found: {type: amounts}
  lost:  {type: counts}
  desk:  {type: string}
  other: {type: string}
  name:  {type: string, personal: true}
resources: {stock: goods, desk: desk}
states: {HELD: {holds: [stock, desk]}, OVER: {final: true}}
events:
  change:  {from: HELD, accepts: [goods]}
  recount: {from: HELD, requires: [found], accepts: [goods], sets: {stock: found}}
  break:   {from: HELD, requires: [lost], removes: {stock: lost}}
  ship:    {from: HELD, to: OVER, spends: [stock]}
  cancel:  {from: HELD, to: OVER}
  both:    {from: HELD, to: OVER, requires: [other], then: [{order: other, event: ship}]}
  try:     {from: HELD, to: OVER, requires: [other, lost],
            then: [{order: other, event: break, with: [lost], optional: true}]}
"""
VISIT = """
machine: visit
version: 1
keep: 1h
initial: BOOKED
attributes: {seats: {type: counts}}
resources: {slot: seats}
states: {BOOKED: {holds: [slot]}, OVER: {final: true}}
events: {leave: {from: BOOKED, to: OVER}}
"""
NUMBERS = ("capacity", "held", "capacity_change", "held_change")
Map = dict[str, Any]


def level(*numbers: int) -> dict[str, int]:
    return dict(zip(NUMBERS, numbers))


def read_history(client: harness.Client, name: str, kind: str = "stock",
                 limit: int = 100) -> tuple[list[Map], bool]:
    """Returns the changes of all pages, and `complete` of the last page."""
    changes: list[Map] = []
    cursor = None
    while True:
        page = client.call("resource.history", kind=kind, name=name, limit=limit, cursor=cursor)
        changes += page["changes"]
        if (cursor := page["cursor"]) is None:
            return changes, page["complete"]
        assert len(page["changes"]) == limit and page["complete"], page


def rows(changes: list[Map]) -> list[tuple[Any, ...]]:
    return [(one["event"], *(one[key] for key in NUMBERS)) for one in changes]


class Shop(harness.Test):
    machines: tuple[str, ...] = (STOCK, SALE, VISIT)
    ids = (f"o-{n}" for n in itertools.count())

    def setUp(self) -> None:
        self.client = self.cluster.client(self.rng)
        self.addCleanup(self.client.close)

    def create(self, machine: str, **attributes: Any) -> Map:
        return self.client.call("order.create", id=next(self.ids), machine=machine, attributes=attributes)

    def send(self, receipt: Map, event: str, **attributes: Any) -> Map:
        return self.client.call("order.transition", id=receipt["id"], event=event, attributes=attributes)

    def put(self, name: str, capacity: int, kind: str = "stock") -> None:
        self.client.call("resource.put", kind=kind, name=name, capacity=capacity)


class Scenarios(Shop):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def changed(self, receipt: Map) -> tuple[Any, Any]:
        """Returns `resources` and `levels` of an event, which its order's history and the feed share."""
        (event,) = self.client.call("feed.read", from_seq=receipt["seq"], limit=1)["events"]
        self.assertEqual(self.client.call("order.history", id=receipt["id"])["events"][event["version"] - 1],
                         event)
        return event.get("resources"), event.get("levels")

    def assert_changed(self, receipt: Map, name: str, freed: int, *numbers: int) -> None:
        self.assertEqual(self.changed(receipt), ({"stock": {name: freed}} if freed else None,
                                                 {"stock": {name: level(*numbers)}}))

    def history(self, name: str, kind: str = "stock") -> tuple[list[tuple[Any, ...]], bool]:
        changes, complete = read_history(self.client, name, kind)
        for limit in 1, 2:
            self.assertEqual(read_history(self.client, name, kind, limit), (changes, complete))
        return rows(changes), complete

    def test_events_have_the_levels_after_them(self) -> None:
        self.assert_changed(self.create("stock", received={"mug": 10}), "mug", 10, 10, 0, 10, 0)
        sale = self.create("sale", goods={"mug": 3}, desk="d-1")
        self.assertEqual(self.changed(sale), ({"desk": {"d-1": -1}, "stock": {"mug": -3}},
                                              {"stock": {"mug": level(10, 3, 0, 3)}}))
        self.assertEqual(self.changed(self.send(sale, "change")), (None, None))
        self.assertEqual(self.changed(self.send(sale, "ship")), ({"desk": {"d-1": 1}},
                                                                 {"stock": {"mug": level(7, 0, -3, -3)}}))
        self.assert_changed(self.create("stock", counted={"mug": 4}), "mug", -3, 4, 0, -3, 0)
        self.assertEqual(self.changed(self.create("stock", counted={"mug": 4})), (None, None))
        self.assert_changed(self.create("stock", counted={"mug": 0}), "mug", -4, 0, 0, -4, 0)

    def test_a_reserved_piece_can_break(self) -> None:
        self.put("cup", 3)
        sale = self.create("sale", goods={"cup": 3})
        refused = self.refused(208, self.create, "stock", lost={"cup": 4})
        self.assertEqual((refused["resource"], refused["available"]), ("stock/cup", 3))
        self.assert_changed(self.create("stock", lost={"cup": 2}), "cup", -2, 1, 3, -2, 0)
        self.assert_changed(self.send(sale, "ship"), "cup", 0, 0, 0, -1, -3)  # Only one was there.

    def test_sets_applies_before_holds_and_overrides_the_default(self) -> None:
        sale = self.create("sale")
        self.refused(208, self.send, sale, "recount", found={"jug": 1}, goods={"jug": 2})
        done = self.send(sale, "recount", found={"jug": 5, "jar": 0}, goods={"jug": 2})
        self.assert_changed(done, "jug", 3, 5, 2, 5, 2)
        listed = self.client.call("resource.list", kind="stock")["resources"]
        self.assertIn({"name": "jar", "capacity": 0, "held": 0, "available": 0}, listed)
        self.assertEqual(self.history("jar"), ([], True))

    def test_a_history_names_orders_and_puts(self) -> None:
        self.put("pot", 7310)
        sale = self.client.call("order.create", id="pots", machine="sale", actor="eva", reason="by phone",
                                attributes={"goods": {"pot": 2}, "name": "Eva"})
        self.put("pot", 4170)
        now = self.cluster.advance(1)["at"]
        self.put("pot", 5)
        nobody = dict.fromkeys(("seq", "id", "machine", "actor", "reason"))
        expected = [{**nobody, "at": now, "event": "@put", **level(5, 2, -7305, 0)},
                    {"seq": sale["seq"], "at": sale["at"], "id": "pots", "machine": "sale", "event": "create",
                     "actor": "eva", "reason": "by phone", **level(7310, 2, 0, 2)},
                    {**nobody, "at": sale["at"], "event": "@put", **level(7310, 0, 7310, 0)}]
        self.assertEqual(read_history(self.client, "pot"), (expected, True))

        self.send(sale, "cancel")
        self.assertEqual(self.client.call("order.forget", id="pots", reason="by request")["forgotten"], 1)
        expected[1] |= {"actor": None, "reason": None}
        self.assertEqual(read_history(self.client, "pot")[0][1:], expected)
        self.assertEqual(self.history("pot")[0][0], ("cancel", 5, 0, 0, -2))

    def test_defaults_and_retention(self) -> None:
        self.put("*", 4, "slot")
        self.assertEqual(self.history("unused", "slot"), ([("@put", 4, 0, 4, 0)], True))
        self.send(self.create("visit", seats={"noon": 3}), "leave")
        listed = self.client.call("resource.list", kind="slot")["resources"]
        self.assertEqual([one["name"] for one in listed], ["*"])
        self.put("*", 6, "slot")
        expected = [("@put", 6, 0, 2, 0), ("leave", 4, 0, 0, -3), ("create", 4, 3, 0, 3),
                    ("@put", 4, 0, 4, 0)]
        self.assertEqual(self.history("noon", "slot"), (expected, True))
        cursor = self.client.call("resource.history", kind="slot", name="noon", limit=2)["cursor"]

        self.cluster.advance(2 * 3600)
        self.create("visit", seats={"noon": 1})
        self.put("noon", 9, "slot")
        self.put("*", 0, "slot")  # No longer applies.
        eventually(lambda: not read_history(self.client, "noon", "slot")[1], what="the removal")
        eventually(lambda: len(read_history(self.client, "noon", "slot")[0]) == 3, what="the whole removal")
        self.assertEqual(self.history("noon", "slot"),
                         ([("@put", 9, 1, 3, 0), ("create", 6, 1, 0, 1), expected[0]], False))
        page = self.client.call("resource.history", kind="slot", name="noon", cursor=cursor)
        self.assertEqual((page["changes"], page["cursor"], page["complete"]), ([], None, False))

    def test_one_command_changes_an_article_several_times(self) -> None:
        def batch(*operations: tuple[str, Map]) -> list[Map]:
            return [one["receipt"] for one in self.client.call("order.batch", atomic=True, operations=[
                {"op": "create", "id": next(self.ids), "machine": machine, "attributes": attributes}
                for machine, attributes in operations])["results"]]

        sale = ("sale", {"goods": {"pan": 1}})
        self.refused(208, batch, ("stock", {"received": {"pan": 1}}), sale, sale)
        _, first, second, third, fourth = batch(("stock", {"received": {"pan": 4}}), *[sale] * 4)
        self.send(first, "both", other=second["id"])
        self.send(third, "try", other=fourth["id"], lost={"pan": 9})  # Its effect is refused.
        self.assertEqual(self.history("pan"), ([
            ("try", 3, 1, 0, -1), ("ship", 3, 2, -1, -1), ("both", 4, 3, 0, -1),
            *[("create", 4, held, 0, 1) for held in (4, 3, 2, 1)], ("create", 4, 0, 4, 0)], True))

    def test_imports_and_corrections(self) -> None:
        self.put("bowl", 5)
        self.client.call("order.create", id="old", machine="sale", state="HELD", since=1,
                         attributes={"goods": {"bowl": 2}})
        for dry_run in True, False:
            self.client.call("order.amend", id="old", reason="a typo", attributes={"goods": {"bowl": 1}},
                             dry_run=dry_run)
        self.assertEqual(self.history("bowl"),
                         ([("@amend", 5, 1, 0, -1), ("@import", 5, 2, 0, 2), ("@put", 5, 0, 5, 0)], True))

    def test_invalid_requests(self) -> None:
        def ask(number: int, **params: Any) -> Map:
            return self.refused(number, self.client.call, "resource.history", **params)

        self.assertEqual(ask(100, kind="desk", name="d-1")["field"], "kind")
        self.assertEqual(ask(200, kind="none", name="d-1")["what"], "kind")
        for _ in range(2):
            self.create("stock", received={"fork": 1})
        other = self.client.call("resource.history", kind="stock", name="fork", limit=1)["cursor"]
        for cursor in other, "x", "e0", "effffffffffffffff":
            self.assertEqual(ask(100, kind="stock", name="spoon", cursor=cursor)["field"], "cursor")
        for item in "", "stock/", "/mug", "st ock", "stock/" + "x" * 129:
            refused = self.refused(100, self.client.call, "feed.read", resources=["stock", item])
            self.assertEqual(refused["field"], "resources[1]")

    def test_filters(self) -> None:
        long = "a/" + "x" * 126
        tea = self.create("stock", received={"tea": 5, long: 1})["seq"]
        pear = self.create("stock", received={"pear": 5})["seq"]
        self.create("sale", desk="d-2")
        shipped = self.send(self.create("sale", goods={"tea": 1}), "ship")["seq"]
        teas = [tea, shipped - 1, shipped]
        table: list[tuple[list[str], list[int]]] = [
            (["stock/tea"], teas), (["stock"], sorted([*teas, pear])), ([], []),
            (["stock/pear", f"stock/{long}"], [tea, pear]),
            (["desk", "desk/d-2", "slot/tea", "stock/te"], [])]
        for number, (resources, expected) in enumerate(table):
            with self.subTest(resources), self.cluster.connect(1, HANG) as connection:
                page = connection.call("feed.read", from_seq=tea, resources=resources)
                self.assertEqual([event["seq"] for event in page["events"]], expected)
                self.assertEqual(self.consume(f"c{number}", tea, resources), page["events"])
                if expected:
                    connection.call("feed.subscribe", from_seq=tea, resources=resources, credit=100)
                    self.assertEqual(connection.wait_notification()[1][0]["events"], page["events"])
        warnings = self.client.call("consumer.put", name="odd", resources=["desk", "stock/new"])["warnings"]
        self.assertEqual(warnings,
                         ["`resources` names the countable kind `desk`, which no definition has."])
        for name, item in ("star", "stock/*"), ("comma", "stock/mug,stock/tea"):
            [warning] = self.client.call("consumer.put", name=name, resources=[item])["warnings"]
            self.assertIn("are part of a name", warning)

    def consume(self, name: str, from_seq: int, resources: list[str]) -> list[Map]:
        self.client.call("consumer.put", name=name, from_seq=from_seq, resources=resources)
        (consumer,) = self.client.call("consumer.list", name=name)["consumers"]
        self.assertEqual(consumer["resources"], sorted(resources))
        events: list[Map] = []
        while (leased := self.client.call("consumer.take", name=name))["lease"] is not None:
            events += [{key: one[key] for key in one.keys() - {"attempt"}} for one in leased["events"]]
            self.client.call("consumer.done", name=name, lease=leased["lease"])
        self.client.call("consumer.remove", name=name)
        return sorted(events, key=lambda event: event["seq"])

    def test_levels_that_would_not_fit_are_omitted(self) -> None:
        kinds = ", ".join(f"k{n}: goods" for n in range(32))
        self.client.call("machine.put", source=(
            "machine: wide\nversion: 1\ninitial: A\nattributes: {goods: {type: counts}}\n"
            f"states: {{A: {{final: true}}}}\nevents: {{create: {{supplies: {{{kinds}}}}}}}\n"))
        resources, levels = self.changed(self.create("wide", goods={f"{n:040}": 1 for n in range(256)}))
        self.assertEqual((len(resources), levels), (32, None))
        self.assertEqual(self.history(f"{255:040}", "k9"), ([("create", 1, 0, 1, 0)], True))


class Workload(Shop):
    ARTICLES = ("mug", "tea", "pot", "cup")

    def counts(self, least: int = 1) -> dict[str, int]:
        names = self.rng.sample(self.ARTICLES[:3], self.rng.randint(1, 2))
        return {name: self.rng.randint(least, 4) for name in names}

    def work(self, live: list[Map], steps: int) -> None:
        """Only sales change `cup`, so it follows the default, and has a row only while it is held."""
        pick = self.rng.choice
        actions = (
            lambda: self.create("stock", received=self.counts()),
            lambda: self.create("stock", **pick([{"lost": self.counts()}, {"counted": self.counts(0)}])),
            lambda: self.put(pick(["*", *self.ARTICLES[:2]]), self.rng.randint(0, 20)),
            lambda: live.append(self.create("sale", goods=self.counts())),
            lambda: self.send(self.create("sale", goods={"cup": 1}), "cancel"),
            lambda: self.send(pick(live), "change", goods=self.counts()),
            lambda: self.send(pick(live), "recount", found=self.counts(0), goods=self.counts()),
            lambda: self.send(live.pop(), pick(["ship", "cancel"])),
            lambda: self.send(live.pop(), "try", other=live[0]["id"], lost=self.counts()))
        for _ in range(steps):
            with contextlib.suppress(Refused):
                pick(actions if len(live) > 1 else actions[:5])()

    def check(self, client: harness.Client) -> dict[str, list[Map]]:
        histories = {}
        for resource in client.call("resource.get", kind="stock", names=self.ARTICLES)["resources"]:
            name, capacity, held = resource["name"], 0, 0
            changes, complete = read_history(client, name, limit=self.rng.randint(5, 50))
            for change in reversed(changes):
                capacity, held = capacity + change["capacity_change"], held + change["held_change"]
                self.assertEqual((change["capacity"], change["held"]), (capacity, held), change)
            self.assertEqual((resource["capacity"], resource["held"], complete), (capacity, held, True))
            events = client.call("feed.read", from_seq=1, resources=[f"stock/{name}"], limit=1000)["events"]
            self.assertEqual([(one["seq"], one["levels"]["stock"][name]) for one in events],
                             [(one["seq"], {key: one[key] for key in NUMBERS})
                              for one in reversed(changes) if one["seq"] is not None])
            histories[name] = changes
        return histories

    def avoid(self, n: int) -> None:
        """A client that keeps meeting a dead node can never be sure that a refusal is final."""
        self.client.close()
        self.client.addresses = [self.cluster.address(other) for other in self.cluster.others(n)]

    def rebuild(self, n: int) -> None:
        def accepted() -> bool:
            with contextlib.suppress(Refused):  # The leader may not have seen all members yet.
                return bool(self.client.call("member.change", action="rebuild", id=n))
            return False

        self.avoid(n)
        eventually(accepted, what="a rebuild")
        eventually(lambda: " counts_again " in self.cluster.log(n).read_text(), what="the end of the rebuild")

    def start_ctl(self, *words: object) -> "subprocess.Popen[bytes]":
        return harness.Process([BUILD / "tools/ctl/quorderctl", "-e", ",".join(self.cluster.addresses()),
                                *map(str, words)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def check_restored(self, seq: int, histories: dict[str, list[Map]], live: list[Map]) -> None:
        """Restores the state after the event `seq` from a state and the log that follows it."""
        data, address = self.cluster.directory / "restored", f"127.0.0.1:{self.cluster.base + 11}"
        server = BUILD / "src/server/quorderd"
        line = [server, "restore", "--open", "--from", self.cluster.directory / "backups", "--data", data,
                "--id", "1", f"--member=1={address}", "--until", str(seq)]

        def is_restored() -> bool:
            shutil.rmtree(data, ignore_errors=True)
            done = harness.run(line, capture_output=True, text=True, timeout=HANG, check=False)
            return done.returncode == 0 and f"up to event {seq} of" in done.stdout

        eventually(is_restored, what="a backup with the event")
        with harness.Process([server, "--data", data], stderr=subprocess.DEVNULL) as node:
            try:
                with harness.Client([address]) as self.client:
                    self.assertEqual(self.check(self.client), histories)
                    self.work(live, 40)
                    self.check(self.client)
            finally:
                node.kill()

    def test_histories_add_up(self) -> None:
        live: list[Map] = []
        self.put("*", 5)
        self.work(live, 60)
        backups = self.cluster.directory / "backups"
        follower = self.start_ctl("backup", "follow", backups)
        self.addCleanup(follower.wait)
        self.addCleanup(follower.kill)
        eventually(lambda: list(backups.glob("*.tar")), what="the first backup file")
        for victim in self.cluster.leader(), self.rng.choice(self.cluster.all()):
            self.avoid(victim)
            self.cluster.kill(victim)
            self.cluster.leader(self.cluster.others(victim))
            self.work(live, 40)
            self.cluster.restart(victim)
            self.cluster.caught_up()
        self.rebuild(self.rng.choice(self.cluster.others(self.cluster.leader())))
        self.work(live, 40)
        seq = self.create("stock", received={"mug": 1})["seq"]
        self.cluster.caught_up()
        histories = self.check(self.client)
        self.create("stock", received={"mug": 1})  # The restored log ends before this event.
        self.work(live, 40)
        self.cluster.digests()  # They cover the levels and the links in all events.
        self.check(self.client)
        self.check_restored(seq, histories, live)
