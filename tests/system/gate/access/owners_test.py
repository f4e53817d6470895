"""
Goal: owners read, follow and change their own orders through a gateway with --owners, also across new
owners, versions, roles, imports, erasure, retention, crashes and restores. markers_test.py covers hidden
values.
Method: HTTP requests with JWTs, against nodes with access control.
"""

import pytest

import harness
from harness import BUILD, Refused, eventually, gate
from system.gate import market
from system.gate.market import MARKER, TRIP

OWNERS = TRIP[TRIP.index("owners:"):TRIP.index("resources:")]


@pytest.mark.smoke
class Owners(market.MarketTest):
    def put_version(self, name, version, *replacements):
        source = TRIP.replace("machine: trip\nversion: 1", f"machine: {name}\nversion: {version}")
        for old, new in replacements:
            self.assertIn(old, source)
            source = source.replace(old, new, 1)
        return str(self.market.call("machine.put", source=source, accept=["owners"]).get("warnings"))

    def listed(self, who, query):
        """Follows the header Link, and returns the ids of all pages."""
        ids, path = [], f"/orders?{query}"
        eventually(lambda: self.get(who, path).status != 503, what="a complete index")
        while path:
            answer = self.get(who, path)
            self.assertNotIn(MARKER, answer.text)
            ids += [order["id"] for order in answer.json["orders"]]
            path = answer.headers.get("Link", "")[1:].partition(">")[0]
        return ids

    def test_only_the_owning_roles_count(self):
        self.market.create("a-1", customer="a", driver="b", address="Graz", slot="a", tip=1)
        of_customer = ["change", "haggle", "rebill", "remind", "reward", "settle"]
        for who, attributes, allowed in (("a all", {"address": "Graz", "tip": 1}, of_customer),
                                         ("b all", {"address": "Graz", "slot": "a"}, ["decline", "deliver"]),
                                         ("a-1 guest", {}, [])):
            order = self.get(who, "/orders/a-1").json
            self.assertEqual((order["attributes"], order["allowed"]), (attributes, allowed))
        for who in "a driver", "A customer", "a elsewhere", "a staff", "a spare":
            self.assertEqual(self.get(who, "/orders/a-1").status, 404, who)
            self.assertEqual(self.send(who, "a-1", "change").status, 404, who)
            self.assertEqual(self.listed(who, "machine=trip"), [], who)
        for who, event, tip, status in (("b all", "change", 1, 403), ("a all", "assign", None, 403),
                                        ("a", "reward", 20, 403), ("a", "reward", 5, 200)):
            self.assertEqual(self.send(who, "a-1", event, {"attributes": {"tip": tip}}).status, status, event)
        self.assertEqual(self.market.call("order.history", id="a-1")["events"][1]["actor"], "a")
        self.assertEqual(self.get("a", "/orders/a-1", If_None_Match='"2"').status, 304)
        self.assertEqual(self.get("a", "/orders/a-1", If_Match='"1"').status, 412)
        self.assertEqual(self.send("a", "a-1", "change", If_Match='"1"').status, 412)
        self.assertEqual(self.send("a", "a-1", "change", If_Match='"1", "2"').headers["ETag"], '"3"')
        page = self.get("a", "/orders/a-1/history?from_version=2&limit=1").json
        self.assertEqual((page["events"][0]["attributes"], page["more"]), ({"tip": 5}, True))

    def test_a_list_merges_all_roles(self):
        for order, roles in (("m-9", ["driver"]), ("m-8", ["customer", "driver"]), ("m", []),
                             ("m-x", []), ("m-7", ["customer"])):
            self.market.create(order, **dict.fromkeys(roles, "m"))
        for order in "m-2", "m-1":
            self.market.call("order.create", id=order, machine="trip", state="DONE", since=1000, attributes={
                "customer" if order == "m-2" else "driver": "m", f"{MARKER}_margin": 0})
        wanted = ["m-1", "m-2", "m-9", "m-8", "m", "m-7"]
        for limit in 1, 2, 100:
            self.assertEqual(self.listed("m all", f"machine=trip&limit={limit}"), wanted)
            self.assertEqual(self.listed("m all", f"machine=trip&limit={limit}&descending=true"),
                             wanted[::-1])
        self.assertEqual(self.listed("m all", "machine=trip&states=DONE&limit=1"), wanted[:2])
        self.assertEqual(self.listed("m all", "machine=bench"), [])
        stream = self.follow("m all")
        self.market.call("order.amend", id="m-8", reason="r",
                         attributes={"tip": 1, "slot": "m", "coupon": "m"})
        self.assertEqual(self.expect(stream, "m-8 2")[0]["attributes"], {"slot": "m", "tip": 1})

    def test_owners_cannot_search_by_an_attribute(self):
        """A cursor could reveal the value of another owner."""
        for query in "by=driver&prefix=d", "by=tip", "at_least=1", "below=1", "prefix=d":
            self.assertEqual(self.get("a", f"/orders?machine=trip&{query}").status, 400, query)

    def test_an_owner_with_many_orders(self):
        attributes = {"customer": "big", f"{MARKER}_margin": 0}
        self.market.create("big-first", customer="big")
        for batch in range(21):
            self.market.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": f"big-{batch}-{n}", "machine": "trip", "state": "DONE",
                 "attributes": attributes} for n in range(1000)])
        seq = self.market.create("big-last", customer="big")["seq"]
        page = self.get("big", "/orders?machine=trip&state=OPEN").json
        self.assertEqual([order["id"] for order in page["orders"]], ["big-first", "big-last"])
        self.market.create("not-big")
        stream = self.follow("big", f"&from_seq={seq}")
        self.market.assign("big-first")
        self.expect(stream, "big-last 1", "big-first 2")

    def test_another_owner_in_the_same_entry(self):
        first, second = self.follow("d-1 driver"), self.follow("d-2 driver")
        self.market.create("r-1", driver="d-1", address="old")
        self.market.call("order.batch", atomic=True, operations=[
            {"op": "transition", "id": "r-1", "event": "assign", "attributes": attributes}
            for attributes in ({"address": "new"}, {"driver": "d-2"}, {"address": "newer"})])
        self.market.create("r-2", driver="d-1")
        self.expect(first, "r-1 1", "r-1 2", "r-2 1")
        self.expect(second, "r-1 3", "r-1 4")
        self.assertEqual(self.get("d-1 driver", "/orders/r-1/history").status, 404)
        self.assertEqual(self.send("d-1 driver", "r-1", "deliver").status, 404)
        self.expect(self.follow("d-1 driver", "&from_seq=1"), "r-2 1")
        self.expect(self.follow("d-2 driver", "&from_seq=1"), "r-1 1", "r-1 2", "r-1 3", "r-1 4")
        self.assertEqual(len(self.get("d-2 driver", "/orders/r-1/history").json["events"]), 4)

    def test_idempotency_keys_are_separate(self):
        self.market.create("k-1", customer="7", driver="7")
        for replayed in False, True:  # The driver's own event takes the order from it.
            receipts = [self.send("7", "k-1", "change", Idempotency_Key="k").json,
                        self.send("7 driver", "k-1", "decline", Idempotency_Key="k").json,
                        self.market.call("order.transition", id="k-1", event="assign", request_id="k")]
            self.assertEqual([(one["version"], one["replayed"]) for one in receipts],
                             [(version, replayed) for version in (2, 3, 4)])
        self.assertEqual(self.send("7 driver", "k-1", "deliver", Idempotency_Key="k").status, 404)

    def test_the_retry_of_an_undone_request_has_a_reason(self):
        self.market.create("u-1", customer="7")
        self.send("7", "u-1", "change", Idempotency_Key="k")
        seq = self.market.call("order.history", id="u-1")["events"][-1]["seq"]
        self.market.call("order.batch", atomic=True,
                         operations=[{"op": "amend", "id": "u-1", "undoes": seq, "reason": "a mistake"}])
        error = self.send("7", "u-1", "change", Idempotency_Key="k").json
        self.assertEqual((error["code"], error["reason"]), ("request_id_reused", "undone"))

    def test_the_latest_version_applies(self):
        self.put_version("old", 1, (OWNERS, ""), ("indexed: true, personal", "indexed: loose, personal"),
                         ("[tip], roles: [customer]", f"[{MARKER}_bill], roles: [customer]"))
        for order, customer in ("v-1", "ab"), (f"{MARKER}-v", "A-B"), ("v-2", "ab"):
            self.market.create(order, "old", customer=customer, address="Graz")
        stream = self.follow("ab", machine="old")
        self.assertEqual(self.get("ab", "/orders/v-1").status, 404)
        self.assertIn("also applies to live orders", self.put_version("old", 2))
        self.assertEqual(self.listed("ab", "machine=old&limit=1"), ["v-1", "v-2"])
        chosen_target = {"attributes": {f"{MARKER}_bill": "b"}}
        self.assertEqual(self.send("ab", "v-1", "settle", chosen_target).status, 422)
        self.market.assign(f"{MARKER}-v")
        self.market.assign("v-1", address="Linz")
        self.assertEqual(self.expect(stream, "v-1 2")[0]["attributes"], {"address": "Linz"})
        self.put_version("old", 3, ("[address, goods, tip]", "[]"))
        self.market.assign("v-1", address="Wien")
        self.assertEqual(self.expect(stream, "v-1 3")[0]["attributes"], {})
        self.assertEqual(self.get("ab", "/orders/v-1").json["attributes"], {})
        self.assertIn("`guest` is no longer under `owners`", self.put_version("old", 4, ("guest:", "gest:")))

    def test_a_list_with_new_names(self):
        def put(version, migrate, names):
            declared = "".join(f", {name}: {{type: integer}}" for name in names)
            self.market.call("machine.put", source=f"""
                machine: till
                version: {version}
                {migrate}
                initial: OPEN
                attributes: {{customer: {{type: string, indexed: true}}{declared}}}
                owners: {{customer: {{is: customer, sees: [{", ".join(names[:2])}]}}}}
                states: {{OPEN: {{}}, DONE: {{final: true}}}}
                events: {{end: {{from: OPEN, to: DONE}}}}""")
            self.market.call("order.create", id=f"till-{version}", machine="till", state="DONE",
                             attributes={"customer": "t", **dict.fromkeys(names, version)})

        def attributes(query):
            self.assertEqual(self.listed("t", f"machine=till&limit=1{query}"), ["till-1", "till-2"])
            return [one["attributes"] for one in self.get("t", f"/orders?machine=till{query}").json["orders"]]

        put(1, "", ["cents", "kg", "cost"])
        put(2, "migrate: {attributes: {cents: total, kg: grams, cost: outlay}, set: {grams: grams * 1000}}",
            ["total", "grams", "outlay"])
        newer = {"total": 2, "grams": 2}
        for query in "", "&new_names=false":
            self.assertEqual(attributes(query), [{"cents": 1, "kg": 1}, newer])
        self.assertEqual(attributes("&new_names=true"), [{"cents": 1, "kg": 1, "total": 1}, newer])
        for query in "machine=none", "state=DONE":
            self.assertEqual(self.get("t", f"/orders?{query}&new_names=true").status,
                             self.get("t", f"/orders?{query}").status)

    def test_roles_change_and_other_gateways_refuse_owners(self):
        full = self.other_gate()
        self.market.create("s-1", customer="s")
        for roles, here, there in ([], 404, 200), (["customer"], 200, 403), ([], 404, 200):
            self.market.call("access.put", name="spare", roles=roles)
            self.assertEqual(self.get("s spare", "/orders/s-1").status, here)
            eventually(lambda wanted=there: full.ask(
                "GET", "/orders/s-1", Authorization=self.bearer("s spare")).status == wanted)
        for who in "s", "s all", "s elsewhere":
            for path in "/orders/s-1", "/feed", "/machines", "/cluster", "/principal":
                self.assertEqual(full.ask("GET", path, Authorization=self.bearer(who)).status, 403, path)

    def test_erasure(self):
        self.market.create("e-1", customer="e", driver="e", address="Graz")
        stream = self.follow("e driver")
        self.send("e driver", "e-1", "deliver")
        self.market.call("order.forget", id="e-1", reason="asked")
        self.expect(stream, "e-1 2", "e-1 3")
        self.assertEqual(self.get("e", "/orders/e-1").status, 404)
        self.assertNotIn("Graz", str(self.expect(self.follow("e driver", "&from_seq=1"), "e-1 1", "e-1 2")))

    def test_a_restart(self):
        stream = self.follow("z")
        self.market.create("z-1", customer="z")
        self.expect(stream, "z-1 1")
        self.assertEqual(self.gate.stop(), 0)
        self.market.assign("z-1")
        self.market.cluster.kill(1)
        self.market.cluster.restart(1)
        self.gate.start()
        self.assertEqual(eventually(lambda: self.send("z", "z-1", "change", Idempotency_Key="z").json.get(
            "version")), 3)
        self.expect(stream, "z-1 2", "z-1 3")

    def test_nodes_reject_searches_by_hidden_values(self):
        for method, params in (("order.get", {"id": "x", "as_of": 1, "owner": "a"}),
                               ("order.list", {"machine": "trip", "match": {"driver": "b"}, "owner": "a"}),
                               ("feed.read", {"resources": ["stock"], "owner": "a"}),
                               ("order.transition",
                                {"id": "x", "event": "e", "dry_run": True, "as_owner": True})):
            with self.assertRaisesRegex(Refused, "cannot be combined"):
                self.market.call(method, **params)


class Admission(market.MarketTest):
    options = ("--public-resources", "stock,seat", "--allow-origin", "https://shop.example")

    def test_only_jwts_in_the_header_count(self):
        jwt = self.market.jwt("c")
        for path, headers in (("", {}), (f"&access_token={jwt}", {}),
                              ("", {"Cookie": f"quorder_token={jwt}"}),
                              ("", {"Authorization": f"Bearer {self.market.administrator}"}),
                              ("", {"Authorization": f"Bearer {self.market.jwt('c', exp=1)}"})):
            eventually(lambda path=path, headers=headers: self.gate.ask(
                "GET", f"/orders?machine=trip{path}", **headers).status == 401)
        answer = self.get("c", "/orders?machine=trip", Origin="https://shop.example")
        self.assertEqual((answer.status, answer.headers["Access-Control-Allow-Origin"]),
                         (200, "https://shop.example"))
        self.assertEqual(self.get("c", "/orders?machine=trip", Origin="https://other.example").status, 403)

    def test_public_resources(self):
        watch = gate.Watch(self.gate, "/resources/stock?watch=tea")
        self.addCleanup(watch.close)
        self.market.call("resource.put", kind="stock", name="tea", capacity=3)
        self.assertIn(("tea", 3), (watch.next() for _ in range(2)))
        for path, status in ("stock", 400), ("slot?watch=a", 404), ("stock/tea", 404):
            self.assertEqual(self.gate.ask("GET", f"/resources/{path}").status, status, path)

    def test_default_limits(self):
        for _ in range(20):
            self.addCleanup(gate.Watch(self.gate, "/feed?machine=trip", Authorization=self.bearer("l")).close)
        self.assertEqual(self.get("l", "/feed?machine=trip").status, 429)
        self.follow("l driver")
        eager = self.bearer("eager")
        count = next(n for n in range(5000) if self.gate.ask("GET", "/x", Authorization=eager).status == 429)
        self.assertGreaterEqual(count, 600)
        self.assertEqual(self.get("calm", "/orders?machine=trip").status, 200)

    def test_without_access_control(self):
        stream = self.follow("o")
        self.market.create("o-1", customer="o")
        self.expect(stream, "o-1 1")
        self.market.call("access.set", enabled=False)
        self.addCleanup(self.market.call, "access.set", enabled=True)
        for path in ("/orders/o-1", "/orders/o-1/history", "/orders?machine=trip", "/feed?machine=trip",
                     "/resources/stock?watch=tea"):
            self.assertEqual(self.get("o", path).status, 503, path)
        self.assertEqual(self.send("o", "o-1", "change").status, 503)
        self.market.assign("o-1")
        self.market.call("access.set", enabled=True)
        self.market.assign("o-1")
        self.expect(stream, "o-1 2", "o-1 3")

    def test_a_waiting_read_skips_no_event_when_access_control_ends(self):
        seq = self.market.create("v-1", customer="v")["seq"]
        with self.market.connect(self.market.token("customer")) as connection:
            read = connection.send("feed.read", {"owner": "v", "from_seq": seq + 1, "wait_ms": 30_000})
            connection.call("ping")
            self.market.call("access.set", enabled=False)
            self.addCleanup(self.market.call, "access.set", enabled=True)
            self.market.assign("v-1")
            with self.assertRaisesRegex(Refused, "need access control"):
                connection.wait(read)

    def test_retention_and_a_reused_id(self):
        self.market.call("machine.put", source=TRIP.replace("machine: trip", "keep: 1s\nmachine: brief"))
        self.market.create("b-0", "brief", driver="old")
        seq = self.market.create("b-1", "brief", driver="old")["seq"]
        self.send("old driver", "b-1", "deliver")
        eventually(lambda: self.get("old driver", "/orders/b-1").status == 404, what="the removal")
        self.market.call("keep.hold", name="test")
        self.market.create("b-1", "brief", driver="new")
        self.market.assign("b-0")
        stream = self.follow("old driver", f"&from_seq={seq}", machine="brief")
        self.assertEqual(stream.next()[::2], ("position_lost", {"code": "position_lost"}))
        self.expect(stream, "b-0 2")
        self.expect(self.follow("new driver", "&from_seq=1", machine="brief"), "b-1 1")

    def test_a_wrong_setup_is_explained(self):
        eventually(lambda: "staff.token: no machine lists a role" in self.gate.log.read_text())
        self.assertNotIn("driver.token", self.gate.log.read_text())
        self.assertIn("No --oidc-map", self.get("c unmapped", "/orders/x").json["detail"])
        self.market.create("w-1", customer="w")
        with self.assertRaisesRegex(AssertionError, "only if --actor owns the order"):
            self.market.ctl("--token-file", self.market.file("customer"), "order", "transition", "w-1",
                            "change")

    def test_errors_name_the_origin_and_the_size(self):
        self.assertIn("--allow-origin", self.get("c", "/orders/x", Origin="https://x.example").json["detail"])
        self.assertIn("too large", self.send("c", "x", "change", Content_Length="65537").json["detail"])

    def test_wrong_options(self):
        for options, message in ((["--owners"], "needs --oidc-issuer"),
                                 (["--public-resources", "stock"], "needs --owners"),
                                 (["--write-kib-per-hour", "200"], "needs --owners"),
                                 (["--public-resources", "a,,b"], "needs kinds of resources")):
            done = harness.run([self.gate.program, *options], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


class Failover(market.MarketTest):
    nodes = 3

    def change(self, key):
        return eventually(lambda: self.send("f", "f-1", "change", Idempotency_Key=key).json.get("version"))

    def test_the_crash_of_the_leader(self):
        cluster = self.market.cluster
        self.market.create("f-1", customer="f")
        cluster.caught_up()
        stream = self.follow("f", "&from_seq=1")
        self.assertEqual(self.change("before"), 2)
        cluster.kill(cluster.leader())
        self.assertEqual((self.change("after"), self.change("before")), (3, 2))
        self.expect(stream, "f-1 1", "f-1 2", "f-1 3")
        self.assertEqual(self.get("stranger", "/orders/f-1").status, 404)


class Restore(market.MarketTest):
    def test_a_restore_returns_an_order_to_its_earlier_owner(self):
        cluster = self.market.cluster
        backup, data = cluster.directory / "backup.qob", cluster.data(1)
        self.market.create("r-1", driver="first")
        self.market.ctl("backup", "create", backup)
        first, second = self.follow("first driver"), self.follow("second driver")
        self.market.assign("r-1", driver="second")
        self.expect(second, "r-1 2")
        cluster.kill(1)
        data.rename(data.with_name("lost"))
        harness.run([BUILD / "src/server/quorderd", "restore", "--open", "--from", backup, "--data", data,
                     "--id", "1", f"--member=1={cluster.address(1)}"], check=True)
        cluster.restart(1)
        for stream in first, second:
            self.assertEqual(stream.next()[0], "position_lost")
        cluster.leader()
        self.market.assign("r-1")
        self.market.create("r-2", driver="second")
        self.expect(first, "r-1 1", "r-1 2")
        self.expect(second, "r-2 1")
        self.assertEqual(self.get("second driver", "/orders/r-1").status, 404)
