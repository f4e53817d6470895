"""
Goal: the HTTP interface is exactly as documented. Errors are described in words and do not affect other
clients.
Method: send requests with curl and Python's HTTP client to a gateway in front of a real cluster.
"""

import json
import re
import select
import socket
import threading
import time
import uuid

import pytest

import harness
from harness import Client, collector, eventually, gate


def curl(*words):
    """Sends a request with curl. Returns the status, the headers in lower case, and the body."""
    done = harness.run(["curl", "-sS", "-i", "--max-time", "60", *words], capture_output=True,
                       text=True, timeout=harness.HANG, check=True)
    head, _, body = done.stdout.partition("\n\n")
    lines = head.split("\n")
    headers = dict(line.lower().split(": ", 1) for line in lines[1:])
    return int(lines[0].split()[1]), headers, json.loads(body) if body else None


@pytest.mark.slow
class Rest(gate.GateTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.resting = cls.gate.connect()
        cls.resting.request("GET", "/machines")
        assert gate.Answer(cls.resting.getresponse()).status == 200
        cls.rests_until = time.monotonic() + 62

    def create(self, order, **more):
        answer = self.gate.ask("POST", "/orders",
                               {"id": order, "machine": "order", "attributes": gate.SHOP, **more})
        self.assertEqual(answer.status, 201, answer)
        return answer

    def expect(self, answer, status, code, **details):
        """Checks that the answer is a problem document (RFC 9457) with these members."""
        self.assertEqual((answer.status, answer.type), (status, "application/problem+json"), answer)
        self.assertEqual(answer.json["code"], code, answer)
        self.assertIs(answer.json["applied"], False, answer)
        for name, value in details.items():
            self.assertEqual(answer.json[name], value, answer)

    # -- Orders ----------------------------------------------------------------------------------

    def test_curl_moves_an_order(self):
        url = f"http://{self.gate.listen}"
        body = json.dumps({"machine": "order", "attributes": gate.SHOP})
        create = ["-X", "POST", f"{url}/orders", "-H", "Idempotency-Key: walk", "-d", body]
        status, headers, receipt = curl(*create)
        self.assertEqual((status, headers["etag"], receipt["replayed"]), (201, '"1"', False))
        order = url + headers["location"]
        self.assertEqual(uuid.UUID(receipt["id"]).version, 8)

        status, _, again = curl(*create)
        self.assertEqual((status, again), (201, {**receipt, "replayed": True}))

        pay = ["-X", "POST", f"{order}/events/pay", "-d", '{"attributes": {"payment_id": "p"}}',
               "-H", "Idempotency-Key: pay", "-H", "Quorder-Actor: till"]
        status, _, problem = curl(*pay, "-H", 'If-Match: "7"')
        self.assertEqual((status, problem["code"], problem["version"]), (412, "version_conflict", 1))
        status, headers, receipt = curl(*pay, "-H", 'If-Match: "1"')
        self.assertEqual((status, headers["etag"], receipt["to"]), (200, '"2"', "PAID"))
        status, _, receipt = curl(*pay, "-H", 'If-Match: "1"')
        self.assertEqual((status, receipt["replayed"], receipt["version"]), (200, True, 2))

        status, headers, read = curl(order)
        self.assertEqual((status, headers["etag"], read["state"]), (200, '"2"', "PAID"))
        status, _, history = curl(f"{order}/history")
        self.assertEqual([e["event"] for e in history["events"]], ["create", "pay"])
        self.assertEqual(history["events"][1]["actor"], "till")

    def test_a_generated_request_id_repeats_the_creation(self):
        """A response with status 504 has this request id, and advises the client to repeat with it."""
        body = {"machine": "bench"}
        receipt = self.gate.ask("POST", "/orders", body).json
        [event] = self.gate.ask("GET", f"/orders/{receipt['id']}/history").json["events"]
        again = self.gate.ask("POST", "/orders", body, Idempotency_Key=event["request_id"])
        self.assertEqual(again.json, {**receipt, "replayed": True})

    def test_ids(self):
        made = self.create(None).json["id"]
        self.assertEqual(uuid.UUID(made).version, 7)
        for order in ("a/b", "100 %", "é?x=1&y#z", '<b>"\'&', ".x"):
            answer = self.create(order)
            place = answer.headers["Location"]
            self.assertRegex(place, r"^/orders/[\w.~%-]+$")
            self.assertEqual(self.gate.ask("GET", place).json["id"], order)
            self.assertEqual(self.gate.ask("GET", f"{place}/history").json["events"][0]["id"], order)

    def test_values_are_unchanged(self):
        attributes = {**gate.SHOP, "total_cents": 2**63 - 1,
                      "items": [{"price": 19.99, "n": 2, "x": None}, 1e300, [True]]}
        self.create("values", attributes=attributes)
        self.assertEqual(self.gate.ask("GET", "/orders/values").json["attributes"], attributes)
        self.assertIn("19.99,", self.gate.ask("GET", "/orders/values").text)

    def test_line_breaks_of_html_forms(self):
        self.create("lines", attributes={**gate.SHOP, "items": [{"note": "Ring\r\ntwice"}]})
        self.assertEqual(self.gate.ask("GET", "/orders/lines").json["attributes"]["items"], [{"note": "Ring\ntwice"}])

    def test_invisible_characters_are_escaped(self):
        for order, items in (("hidden-1", ["é\u200b"]), ("hidden-2", ["é\u200b", 1.5])):
            body = {"id": order, "machine": "order", "attributes": {**gate.SHOP, "items": items}}
            self.assertEqual(self.gate.ask("POST", "/orders", body).status, 201)
            self.assertIn('"é\\u200b"', self.gate.ask("GET", f"/orders/{order}").text)

    def test_reads(self):
        receipt = self.create("read").json
        for event, attributes in (("pay", {"payment_id": "p"}), ("ship", {"tracking_id": "t"})):
            answer = self.gate.ask("POST", f"/orders/read/events/{event}", {"attributes": attributes})
            self.assertEqual(answer.status, 200, answer)
        ask = self.gate.ask
        self.assertEqual(ask("GET", f"/orders/read?as_of={receipt['at']}").json["state"], "CREATED")
        seq = answer.json["seq"]
        local = ask("GET", f"/orders/read?consistency=local&min_seq={seq}").json
        self.assertEqual(local["state"], "SHIPPED")
        page = ask("GET", "/orders/read/history?limit=1&descending=true&from_version=2").json
        self.assertEqual(([e["version"] for e in page["events"]], page["more"]), ([2], True))
        page = ask("GET", "/orders/read/history?descending=true&from_version=0").json
        self.assertEqual(len(page["events"]), 3)
        iso = ask("GET", "/orders/read?times=iso").json
        self.assertRegex(iso["created_at"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$")
        self.assertEqual(ask("HEAD", "/orders/read").text, "")

    def test_times_in_any_format(self):
        ask = self.gate.ask
        for order in ("timed-1", "timed-2"):
            self.create(order)
        first, second = (ask("GET", f"/orders/timed-{n}?times=iso").json["entered_at"] for n in (1, 2))
        page = ask("GET", f"/orders?machine=order&entered_after={first}&times=iso").json
        self.assertEqual([(one["id"], one["entered_at"]) for one in page["orders"]], [("timed-2", second)])
        self.assertEqual(ask("GET", f"/orders/timed-1?as_of={first}").json["version"], 1)
        self.assertEqual(ask("PUT", "/machines", """
machine: parking
version: 1
initial: HERE
attributes: {until: {type: timestamp, indexed: true}}
states: {HERE: {}, GONE: {final: true}}
events: {leave: {from: HERE, to: GONE}}
""").status, 200)
        us, since = 1700000000000000, "2023-11-14T23:13:20+01:00"
        car = {"machine": "parking", "since": since, "attributes": {"until": us}}
        self.assertEqual(ask("POST", "/orders", {"id": "car-1", **car}).status, 201)
        batch = {"atomic": True, "operations": [{"op": "create", "id": "car-2", **car}]}
        self.assertEqual(ask("POST", "/batch", batch).status, 200)
        page = ask("GET", f"/orders?machine=parking&match=until={since}").json
        self.assertEqual([(one["id"], one["created_at"]) for one in page["orders"]],
                         [("car-1", us), ("car-2", us)])
        for wrong in ("2023-11-14T23:13:20", "2023-11-14", "now", "2023-02-30T00:00:00Z"):
            answer = ask("GET", f"/orders?machine=order&entered_before={wrong}")
            self.expect(answer, 400, "bad_request", field="entered_before")
            self.expect(ask("POST", "/orders", {**car, "since": wrong}), 400, "bad_request", field="since")

    def test_lists(self):
        for n in range(5):
            self.create(f"list-{n}")
        seen, path = [], "/orders?machine=order&state=CREATED&limit=2"
        while path:
            answer = self.gate.ask("GET", path)
            self.assertEqual(answer.status, 200, answer)
            seen += [order["id"] for order in answer.json["orders"]]
            link = re.fullmatch(r'<(/orders\?.*)>; rel="next"', answer.headers.get("Link", ""))
            self.assertEqual(link is not None, answer.json["cursor"] is not None)
            path = link and link.group(1)
        self.assertEqual([s for s in seen if s.startswith("list-")], [f"list-{n}" for n in range(5)])
        self.expect(self.gate.ask("GET", "/orders"), 400, "bad_request", field="machine")
        self.expect(self.gate.ask("GET", "/orders?machine=none"), 404, "not_found", what="machine")

    def test_unique_attributes(self):
        source = ("machine: seat\nversion: 1\ninitial: HELD\nattributes:\n"
                  "  row: {type: integer, required: true, immutable: true, unique: true}\n"
                  "states: {HELD: {}, SOLD: {final: true}}\nevents: {sell: {from: HELD, to: SOLD}}\n")
        self.assertTrue(self.gate.ask("PUT", "/machines", source).json["changed"])
        self.assertFalse(self.gate.ask("PUT", "/machines", source).json["changed"])
        seat = {"id": "seat-7", "machine": "seat", "attributes": {"row": 7}}
        self.assertEqual(self.gate.ask("POST", "/orders", seat).status, 201)
        found = self.gate.ask("GET", "/orders?machine=seat&attribute=row&value=7").json["orders"]
        self.assertEqual([order["id"] for order in found], ["seat-7"])
        self.expect(self.gate.ask("GET", "/orders?machine=seat&attribute=row&value=x"), 400,
                    "bad_request", field="value")
        self.expect(self.gate.ask("POST", "/orders", {**seat, "id": "seat-8"}), 409, "not_unique",
                    attribute="row", held_by="seat-7")

    def test_batches(self):
        create = {"op": "create", "machine": "order", "attributes": gate.SHOP}
        both = {"atomic": True, "operations": [{**create, "id": "b-1"}, {**create, "id": "b-2"}]}
        results = self.gate.ask("POST", "/batch", both, Idempotency_Key="both").json["results"]
        self.assertEqual([r["receipt"]["id"] for r in results], ["b-1", "b-2"])
        results = self.gate.ask("POST", "/batch", both, Idempotency_Key="both").json["results"]
        self.assertTrue(all(r["receipt"]["replayed"] for r in results))
        each = {"atomic": False, "operations": [{**create, "id": "b-3"},
                                                {"op": "transition", "id": "b-0", "event": "pay"}]}
        first, second = self.gate.ask("POST", "/batch", each).json["results"]
        self.assertEqual(first["receipt"]["id"], "b-3")
        self.assertEqual((second["error"][0], second["error"][2]["code"]), (200, "not_found"))
        both["operations"][1]["id"] = "b-9"
        both["operations"][0]["id"] = "b-1"
        self.expect(self.gate.ask("POST", "/batch", both), 409, "already_exists", index=0)

    def test_a_batch_cannot_place_orders(self):
        schema = self.gate.ask("GET", "/openapi.json").json["components"]["schemas"]["Operation"]
        for key, value in (("state", "PAID"), ("created_at", 1767225600000000)):
            create = {"op": "create", "id": "placed", "machine": "order", "attributes": gate.SHOP, key: value}
            answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": [create]})
            self.expect(answer, 400, "bad_request", field=f"operations[0].{key}")
            self.assertNotIn(key, schema["properties"])
        amend = {"op": "amend", "id": "placed", "state": "PAID", "reason": "r"}
        self.expect(self.gate.ask("POST", "/batch", {"atomic": True, "operations": [amend]}), 400,
                    "bad_request", field="operations[0].op")

    def test_resources(self):
        ask = self.gate.ask
        put = ask("PUT", "/machines", """
machine: ride
version: 1
initial: NEW
attributes: {driver: {type: string}, seats: {type: counts}}
resources: {driver: driver, seat: seats}
states: {NEW: {}, GOES: {holds: [driver, seat]}}
events: {go: {from: NEW, to: GOES, requires: [driver], accepts: [seats]}, stop: {from: GOES, to: NEW}}
""")
        self.assertEqual(put.status, 200, put)
        for name, capacity in (("aisle", 1), ("window", 2)):
            answer = ask("PUT", f"/resources/seat/{name}", {"capacity": capacity, "expect_capacity": 0})
            self.assertEqual(answer.json, {"capacity": capacity, "held": 0})
        self.expect(ask("PUT", "/resources/seat/aisle", {"capacity": 3, "expect_capacity": 0}), 409,
                    "version_conflict", capacity=1)
        for ride in ("ride-1", "ride-2"):
            self.assertEqual(ask("POST", "/orders", {"id": ride, "machine": "ride"}).status, 201)
        go = {"first_of": {"driver": ["ann"]}, "attributes": {"seats": {"window": 2}}}
        self.assertEqual(ask("POST", "/orders/ride-1/events/go", go).json["chosen"], "ann")
        self.expect(ask("POST", "/orders/ride-2/events/go", go), 409, "resource_taken",
                    resource="driver/ann", held_by="ride-1")
        for drivers, field in (("ann", "first_of"), ([], "first_of"), ([5], "first_of.driver"),
                               (["ann"] * 65, "first_of.driver")):
            wrong = {"first_of": {"driver": drivers}}
            self.expect(ask("POST", "/orders/ride-2/events/go", wrong), 400, "bad_request",
                        field=field)
            operation = {"op": "transition", "id": "ride-2", "event": "go", **wrong}
            self.expect(ask("POST", "/batch", {"atomic": False, "operations": [operation]}), 400,
                        "bad_request", field="operations[0].first_of")
        self.assertEqual(ask("GET", "/resources/driver/ann").json["held_by"], "ride-1")
        sit = {"first_of": {"seats": [{"window": 1}, {"aisle": 1}]}, "attributes": {"driver": "bob"}}
        operation = {"op": "transition", "id": "ride-2", "event": "go", **sit}
        result = ask("POST", "/batch", {"atomic": False, "operations": [operation]}).json["results"][0]
        self.assertEqual(result["receipt"]["chosen"], {"aisle": 1})
        self.assertEqual(ask("POST", "/orders/ride-2/events/stop").status, 200)
        self.assertEqual(ask("POST", "/orders/ride-2/events/go", sit).json["chosen"], {"aisle": 1})
        for wrong in ([{"aisle": "1"}], [{"aisle": 1}, "window"], ["window", {"aisle": 1}]):
            operation["first_of"] = {"seats": wrong}
            self.expect(ask("POST", "/batch", {"atomic": False, "operations": [operation]}), 400,
                        "bad_request", field="operations[0].first_of")
        since = {"id": "ride-old", "machine": "ride", "since": 1700000000000000}
        self.assertEqual(ask("POST", "/orders", since).status, 201)
        self.assertEqual(ask("GET", "/orders/ride-old").json["created_at"], since["since"])
        self.expect(ask("POST", "/orders", {**since, "since": 0}), 400, "bad_request", field="since")
        page = ask("GET", "/resources/seat?limit=1").json
        self.assertEqual([one["name"] for one in page["resources"]], ["aisle"])
        page = ask("GET", f"/resources/seat?cursor={page['cursor']}").json
        self.assertEqual([(one["name"], one["available"]) for one in page["resources"]], [("window", 0)])
        self.expect(ask("GET", "/resources/wheel/left"), 404, "not_found", what="kind")
        outline = ask("GET", "/machines/ride").json["outline"]
        self.assertEqual({one["type"] for one in outline["attributes"]}, {"string", "counts"})

    def test_counts(self):
        def counts():
            answer = self.gate.ask("GET", "/machines/bench/counts")
            self.assertTrue(answer.json["complete"], answer)
            return answer.json

        before = counts()
        for n in range(3):
            body = {"id": f"count-{n}", "machine": "bench"}
            self.assertEqual(self.gate.ask("POST", "/orders", body).status, 201)
        order = self.gate.ask("GET", "/orders/count-0").json
        moved = self.gate.ask("POST", f"/orders/count-0/events/{order['allowed'][0]}")
        self.assertEqual(moved.status, 200, moved)
        after = counts()
        self.assertEqual(after["total"], before["total"] + 3)
        change = {s: after["states"][s] - before["states"][s] for s in after["states"]}
        self.assertEqual((change[order["state"]], change[moved.json["to"]]), (2, 1))
        self.expect(self.gate.ask("GET", "/machines/none/counts"), 404, "not_found")

    def test_orders_are_found_and_taken(self):
        ask = self.gate.ask
        put = ask("PUT", "/machines", """
machine: parcel
version: 1
initial: WAITS
attributes:
  city: {type: string, indexed: true}
  weight: {type: integer, indexed: true}
  courier: {type: string}
states: {WAITS: {}, GOES: {timeout: {after: 1h, event: give_back}}, DONE: {final: true}}
events:
  take: {from: WAITS, to: GOES, requires: [courier]}
  give_back: {from: GOES, to: WAITS}
  done: {from: GOES, to: DONE}
""")
        self.assertEqual(put.status, 200, put)
        for order, city in (("p-1", "Bonn"), ("p-2", "Bonn"), ("p-3", "Bonn"), ("p-4", "Ulm, west")):
            body = {"id": order, "machine": "parcel", "attributes": {"city": city, "weight": 7}}
            self.assertEqual(ask("POST", "/orders", body).status, 201)
        seen, path = [], "/orders?machine=parcel&match=city=Bonn&match=weight=7&states=WAITS,GOES&limit=2"
        while path:
            page = ask("GET", path)
            self.assertTrue(page.json["complete"], page)
            seen += [order["id"] for order in page.json["orders"]]
            path = re.match(r"<(.*)>|$", page.headers.get("Link", "")).group(1)
        self.assertEqual(seen, ["p-1", "p-2", "p-3"])
        page = ask("GET", "/orders?machine=parcel&match=city=Ulm%2C%20west&descending=true").json
        self.assertEqual([order["id"] for order in page["orders"]], ["p-4"])
        for wrong in ("weight=heavy", "weight"):
            self.expect(ask("GET", f"/orders?machine=parcel&match={wrong}"), 400, "bad_request",
                        field="match")
        self.expect(ask("GET", "/orders?machine=parcel&match=courier=ann"), 404, "not_found",
                    what="attribute")

        take = {"machine": "parcel", "state": "WAITS", "event": "take", "match": {"city": "Bonn"},
                "attributes": {"courier": "ann"}, "limit": 2, "wait_ms": 100}
        taken = [[order["id"] for order in ask("POST", "/take", take).json["orders"]] for _ in range(3)]
        self.assertEqual(taken, [["p-1", "p-2"], ["p-3"], []])
        counts = ask("GET", "/machines/parcel/counts?match=city=Bonn").json
        self.assertEqual((counts["states"], counts["total"]), ({"WAITS": 0, "GOES": 3, "DONE": 0}, 3))

        refused = ask("POST", "/orders/p-1/events/take", {"attributes": {"courier": "bob"}})
        self.expect(refused, 409, "invalid_transition")
        page = ask("GET", "/refusals?machine=parcel&id=p-1&codes=invalid_transition").json
        self.assertEqual([(one["event"], one["details"]["allowed"]) for one in page["refusals"]],
                         [("take", ["done", "give_back"])])

    def test_an_order_is_amended(self):
        self.create("amend")
        right = {"reason": "wrong customer", "attributes": {"customer_id": "c-8"}}
        answer = self.gate.ask("POST", "/orders/amend/amend", {**right, "dry_run": True})
        self.assertEqual((answer.status, answer.json["attributes"]["customer_id"]), (200, "c-8"), answer)
        self.assertNotIn("applied_seq", answer.json)
        self.assertEqual(self.gate.ask("GET", "/orders/amend").json["attributes"]["customer_id"], "c-7")
        answer = self.gate.ask("POST", "/orders/amend/amend", right, If_Match='"1"', Idempotency_Key="a")
        self.assertEqual((answer.status, answer.json["event"]), (200, "@amend"), answer)
        answer = self.gate.ask("POST", "/orders/amend/amend", right, If_Match='"1"', Idempotency_Key="b")
        self.expect(answer, 412, "version_conflict", version=2)
        self.expect(self.gate.ask("POST", "/orders/amend/amend", {}), 400, "bad_request", field="reason")

    def test_a_person_is_forgotten(self):
        self.create("person", attributes={**gate.SHOP, "customer_id": "c-person"})
        right = {"reason": "request of May"}
        path = "/orders/person/forget"
        answer = self.gate.ask("POST", path, right, Quorder_Actor="clerk")
        self.assertEqual((answer.status, answer.json["waiting"]), (200, 1), answer)
        self.assertEqual(self.gate.ask("POST", "/orders/person/events/cancel", {}).status, 200)
        eventually(lambda: "person" in self.gate.ask("GET", "/forgotten").json.get("orders", ()),
                   what="a forgotten order")
        last = self.gate.ask("GET", "/orders/person/history").json["events"][-1]
        self.assertEqual((last["event"], last["actor"]), ("@forget", "clerk"))
        answer = self.gate.ask("POST", path, right)
        self.assertEqual((answer.status, answer.json["forgotten"]), (200, 1), answer)

        source = ("machine: visit\nversion: 1\ninitial: LEFT\nstates: {LEFT: {final: true}}\n"
                  "events: {}\nattributes: {guest: {type: string, indexed: true, personal: true}}\n")
        answer = self.gate.ask("PUT", "/machines", source)
        self.assertEqual(answer.status, 200, answer)
        visit = {"id": "visit", "machine": "visit", "attributes": {"guest": "Ada"}}
        self.assertEqual(self.gate.ask("POST", "/orders", visit).status, 201)
        several = {"machine": "visit", "match": {"guest": "Ada"}, **right}
        answer = self.gate.ask("POST", "/forget", several)
        self.assertEqual((answer.status, answer.json["forgotten"], answer.json["cursor"]), (200, 1, None))
        self.assertEqual(self.gate.ask("GET", "/orders/visit").json["attributes"], {})
        self.expect(self.gate.ask("POST", "/orders/nobody/forget", right), 404, "not_found", what="order")
        self.expect(self.gate.ask("POST", path, {}), 400, "bad_request", field="reason")

    def test_machines(self):
        machines = self.gate.ask("GET", "/machines").json["machines"]
        self.assertIn("order", [m["machine"] for m in machines])
        machine = self.gate.ask("GET", "/machines/order").json
        self.assertEqual(machine["source"], harness.definition("order@1").read_text())
        ways = {(w["from"], w["event"]): w for w in machine["outline"]["ways"]}
        self.assertEqual(machine["events"], sorted({event for _, event in ways}))
        self.assertEqual(ways["CREATED", "pay"]["requires"], ["payment_id"])
        self.assertEqual(ways["CREATED", "expire"]["after"], "30m")
        wrong = machine["source"].replace("initial: CREATED", "initial: NOWHERE")
        put = self.gate.ask("PUT", "/machines?trace=t&timeout_ms=9000", machine["source"])
        self.assertEqual((put.status, put.json["changed"]), (200, False))
        self.expect(self.gate.ask("PUT", "/machines?source=x", machine["source"]), 400, "bad_request",
                    field="source")
        answer = self.gate.ask("PUT", "/machines", wrong)
        line = wrong.split("\n").index("initial: NOWHERE") + 1
        self.expect(answer, 400, "invalid_machine", line=line, column=10)

    # -- Headers ---------------------------------------------------------------------------------

    def test_headers_and_bodies_agree(self):
        self.create("agree")
        pay = {"attributes": {"payment_id": "p"}}
        path = "/orders/agree/events/pay"
        for header, value, key, other in (
                ("Idempotency-Key", "a", "request_id", "b"), ("If-Match", '"1"', "expect_version", 2),
                ("Prefer", "wait=5", "timeout_ms", 4000), ("Quorder-Actor", "a", "actor", "b"),
                ("traceparent", collector.SAMPLED, "trace", "b")):
            answer = self.gate.ask("POST", path, {**pay, key: other}, **{header: value})
            self.expect(answer, 400, "bad_request")
        for wrong in ("1", '"1" "2"', 'w/"1"', '*, "1"', "", '"1', ", ".join(f'"{n}"' for n in range(1, 18))):
            self.expect(self.gate.ask("POST", path, pay, If_Match=wrong), 400, "bad_request",
                        field="If-Match")
        for other in ('"0"', 'W/"2"', '""', '"x"', '"2", "3"', '"01"'):
            self.expect(self.gate.ask("POST", path, pay, If_Match=other), 412, "version_conflict")
        self.expect(self.gate.ask("POST", "/orders", {"machine": "order"}, If_Match="*"), 400,
                    "bad_request", field="If-Match")
        answer = self.gate.ask("POST", path, {**pay, "actor": "a", "timeout_ms": 5000}, If_Match="*",
                               Prefer="respond-async, wait=5", Quorder_Actor="a", traceparent="t-1")
        self.assertEqual(answer.status, 200, answer)
        event = self.gate.ask("GET", "/orders/agree/history").json["events"][1]
        self.assertEqual((event["actor"], event["trace"]), ("a", "t-1"))

    def test_origins(self):
        body = {"id": "foreign", "machine": "order", "attributes": gate.SHOP}
        for origin in ("http://evil.example", "null", f"https://{self.gate.listen}", ""):
            answer = self.gate.ask("POST", "/orders", body, Origin=origin)
            self.expect(answer, 403, "forbidden")
        self.assertEqual(self.gate.ask("GET", "/orders/foreign").status, 404)
        own = self.gate.ask("POST", "/orders", body, Origin=f"http://{self.gate.listen}")
        self.assertEqual(own.status, 201, own)
        for origin, host, site, status in (("http://localhost:7", "localhost:7", "", 200),
                                           ("http://10.0.0.9", "10.0.0.9", "", 200),
                                           ("https://localhost", "localhost", "", 200),
                                           ("https://orders.example", "10.0.0.9", "same-origin", 200),
                                           ("https://shop.example", "localhost", "same-site", 403),
                                           ("http://localhost:8", "localhost:7", "", 403)):
            answer = self.gate.ask("GET", "/orders/foreign", Origin=origin, Host=host, Sec_Fetch_Site=site)
            self.assertEqual(answer.status, status, origin)
            self.assertNotIn("Access-Control-Allow-Origin", answer.headers)
        other = gate.Gate(self.cluster, "--allow-origin", "https://shop.example", port=11)
        try:
            asked = other.ask("OPTIONS", "/orders", Origin="https://shop.example")
            self.assertEqual((asked.status, asked.headers["Access-Control-Allow-Origin"]),
                             (204, "https://shop.example"))
            for name in "Idempotency-Key", "traceparent", "tracestate", "baggage", "sentry-trace":
                self.assertIn(name, asked.headers["Access-Control-Allow-Headers"].split(", "))
            read = other.ask("GET", "/orders/foreign", Origin="https://shop.example")
            self.assertEqual(read.headers["Access-Control-Allow-Origin"], "https://shop.example")
            self.expect(other.ask("GET", "/orders/foreign", Origin="https://shop.example.evil"), 403,
                        "forbidden")
        finally:
            self.assertEqual(other.stop(), 0)

    # -- Invalid requests ------------------------------------------------------------------------

    def test_invalid_requests(self):
        order = {"machine": "order", "attributes": gate.SHOP}
        cases = [
            ("POST", "/orders", "{", "body"), ("POST", "/orders", "[1]", "body"),
            ("POST", "/orders", '{"machine": "a", "machine": "a"}', "body"),
            ("POST", "/orders", b'{"machine": "\xff"}', "body"),
            ("POST", "/orders", '{"machine": "a\\u0000b"}', "body"),
            ("POST", "/orders", "[" * 100000, "body"),
            ("POST", "/orders", {}, "machine"), ("POST", "/orders", {"machine": 1}, "machine"),
            ("POST", "/orders", {**order, "colour": 1}, "colour"),
            ("POST", "/orders", {**order, "attributes": [1]}, "attributes"),
            ("POST", "/orders", {**order, "id": "x" * 129}, "id"),
            ("POST", "/orders", {**order, "timeout_ms": 60001}, "timeout_ms"),
            ("POST", "/orders", {**order, "attributes": {"items": "x" * 70000}}, "attributes"),
            ("POST", "/batch", {"atomic": False, "operations": []}, "operations"),
            ("POST", "/batch", {"atomic": False, "operations": [{"op": "x", "id": "a"}]},
             "operations[0].op"),
            ("POST", "/batch", {"atomic": False, "operations": [{"op": "create"}, 7]},
             "operations[1]"),
            ("GET", "/orders/%zz", None, "path"), ("GET", "/orders/a%00", None, "path"),
            ("GET", "/orders/a?limit=1", None, "limit"), ("GET", "/orders/a?as_of=x", None, "as_of"),
            ("GET", "/orders?machine=order&limit=0", None, "limit"),
            ("GET", "/orders?machine=order&limit=1001", None, "limit"),
            ("GET", "/orders/a?consistency=strong", None, "consistency"),
            ("GET", "/feed?shard=x", None, "shard"),
        ]
        for method, path, body, field in cases:
            with self.subTest(path=path, body=str(body)[:60]):
                answer = self.gate.ask(method, path, body)
                self.expect(answer, 400, "bad_request")
                self.assertTrue(answer.json["field"].startswith(field), answer)
        self.expect(self.gate.ask("GET", "/none"), 404, "unknown_method")
        answer = self.gate.ask("DELETE", "/orders/a")
        self.expect(answer, 405, "unknown_method")
        self.assertIn("GET", answer.headers["Allow"])

    def test_the_page_ignores_the_query(self):
        for query in ("times=x", "utm_source=mail", "limit=1&limit=2", "%zz"):
            answer = self.gate.ask("GET", f"/?{query}")
            self.assertEqual((answer.status, answer.type), (200, "text/html"), query)

    def test_long_bodies(self):
        long = "x" * (4 * 1024 * 1024 + 1)
        with socket.create_connection(("127.0.0.1", self.gate.port), 30) as raw:
            raw.sendall(b"POST /orders HTTP/1.1\r\nHost: [::1]\r\nContent-Length: 99999999999\r\n\r\n")
            # The answer comes before any byte of the body is sent.
            self.assertIn(b" 413 ", raw.recv(4096))

        def pieces():
            for begin in range(0, len(long), 65536):
                yield long[begin:begin + 65536].encode()

        connection = self.gate.connect()
        connection.request("POST", "/orders", pieces(), encode_chunked=True,
                           headers={"Transfer-Encoding": "chunked"})
        self.expect(gate.Answer(connection.getresponse()), 413, "bad_request")
        connection.close()

        with socket.create_connection(("127.0.0.1", self.gate.port), 30) as raw:
            raw.sendall(b"POST /orders HTTP/1.1\r\nHost: [::1]\r\nTransfer-Encoding: chunked\r\n\r\n")
            with self.assertRaises(ConnectionError):  # The gateway stops reading an endless body.
                for _ in range(128):
                    raw.sendall(b"100000\r\n" + bytes(1 << 20) + b"\r\n")

        connection = self.gate.connect()
        body = json.dumps({"id": "chunks", "machine": "order", "attributes": gate.SHOP}).encode()
        connection.request("POST", "/orders", (body[n:n + 7] for n in range(0, len(body), 7)),
                           encode_chunked=True, headers={"Transfer-Encoding": "chunked"})
        self.assertEqual(gate.Answer(connection.getresponse()).status, 201)
        # The gateway has closed the connection, so the client opens another one.
        connection.request("GET", "/orders/chunks")
        self.assertEqual(gate.Answer(connection.getresponse()).status, 200)
        connection.close()

    def test_incomplete_requests_do_not_block_others(self):
        halves = []
        for head in (b"", b"GET /orders/a HT", b"POST /orders HTTP/1.1\r\nHost: [::1]\r\n",
                     b"POST /orders HTTP/1.1\r\nHost: [::1]\r\nContent-Length: 100\r\n\r\n{\"mach"):
            for _ in range(50):
                half = socket.create_connection(("127.0.0.1", self.gate.port), 30)
                half.sendall(head)
                halves.append(half)
        self.create("beside-halves")
        self.assertEqual(self.gate.ask("GET", "/orders/beside-halves").status, 200)
        for half in halves:
            half.close()

    def test_concurrent_clients(self):
        """Every client gets the responses to its own requests."""
        created = []

        def walk(n):
            connection = self.gate.connect()
            for i in range(50):
                order = f"many-{n}-{i}"
                body = json.dumps({"id": order, "machine": "bench"})
                connection.request("POST", "/orders", body)
                answer = gate.Answer(connection.getresponse())
                self.assertEqual((answer.status, answer.json.get("id")), (201, order), answer)
                created.append(order)
            connection.close()

        threads = [threading.Thread(target=walk, args=(n,)) for n in range(20)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(len(created), 20 * 50)

    def test_unused_connection_stays_open_for_a_minute(self):
        """Proxies keep idle connections for a minute, and the next request must not fail. Tests run in the
        order of their names, so the others use this minute."""
        left = max(0, self.rests_until - time.monotonic())
        self.assertEqual(select.select([self.resting.sock], [], [], left)[0], [])
        self.resting.request("GET", "/machines")
        self.assertEqual(gate.Answer(self.resting.getresponse()).status, 200)
        self.resting.close()

    # -- Failures --------------------------------------------------------------------------------

    def test_leader_is_killed(self):
        """Receipts stay valid, and every Idempotency-Key has one effect."""
        leader = self.cluster.leader()
        answers = []
        for n in range(60):
            if n == 20:
                self.cluster.kill(leader)
            body = {"id": f"kill-{n}", "machine": "bench"}
            answer = self.gate.ask("POST", "/orders", body, Idempotency_Key=f"kill-{n}")
            while answer.status in (503, 504):  # The client must repeat the request.
                self.assertIn(answer.json["applied"], (False, None))
                answer = self.gate.ask("POST", "/orders", body, Idempotency_Key=f"kill-{n}")
            self.assertEqual(answer.status, 201, answer)
            answers.append(answer.json["seq"])
        self.assertEqual(len(set(answers)), 60)

        # This check is repeated, because a busy member may sometimes answer the gateway too late.
        def shows_the_dead_member():
            members = self.gate.ask("GET", "/cluster").json["members"]
            states = {member["id"]: member["state"] for member in members}
            disks = {m["id"]: m["disk_free"] and m["disk_reserve"] for m in members}
            return states[leader] == "unreachable" and all(
                disks[n] is None if n == leader else (disks[n] or 0) > 0 for n in disks)

        eventually(shows_the_dead_member, what="the state of each member")
        self.cluster.restart(leader)

        def whole():
            told = self.gate.ask("GET", "/cluster").json
            return told["leader"] and all(m["lag"] == 0 for m in told["members"])

        eventually(whole, what="a whole cluster")

    def test_without_nodes(self):
        """If a gateway reaches no node, it responds that the request was not applied."""
        class Nowhere:
            base, directory, cleanups = self.cluster.base, self.cluster.directory, self.cluster.cleanups

            @staticmethod
            def addresses():
                return [f"127.0.0.1:{self.cluster.base + 15}"]

        lonely = gate.Gate(Nowhere, port=12)
        try:
            answer = lonely.ask("POST", "/orders", {"id": "x", "machine": "order"}, Prefer="wait=1")
            self.assertIn(answer.status, (503, 504), answer)
            self.assertIs(answer.json["applied"], False)
            self.assertEqual(lonely.ask("GET", "/cluster").status, 503)
            self.assertEqual(lonely.ask("GET", "/feed").status, 503)
        finally:
            self.assertEqual(lonely.stop(), 0)

    # -- Tables ----------------------------------------------------------------------------------

    def test_table_of_routes(self):
        program = self.gate.process.args[0]
        table = harness.run([program, "--routes"], capture_output=True, text=True, check=True).stdout
        rows = re.findall(r"^\| `(\w+ /\S*)` \| [^|]* \| (?:`[\w.]+`)? \| \w.*\. \|$", table, re.M)
        self.assertEqual(len(rows), len(table.splitlines()) - 2, table)
        paths = self.gate.ask("GET", "/openapi.json").json["paths"]
        described = {f"{method.upper()} {path}" for path, methods in paths.items() for method in methods}
        self.assertEqual(set(rows), described)

    def test_receipts_match_the_cluster(self):
        receipt = self.create("told").json
        with Client(self.cluster.addresses()) as client:
            order = client.call("order.get", id="told")
        self.assertEqual((order["seq"], order["created_at"]), (receipt["seq"], receipt["at"]))
