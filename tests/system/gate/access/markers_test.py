"""
Goal: a gateway with --owners shows no hidden value and nothing of other people's orders, now and after
routes, parameters or errors are added.
Method: all hidden values and other orders have a marker. The test reads the routes and parameters of the
full gateway from its /openapi.json, and the errors from results.txt, and searches every answer for markers.
"""

import json
import re
import urllib.parse

import harness
from system.gate import market
from system.gate.market import MARKER, NUMBER
from system.gate.outbound import traces_test, webhooks_test

OTHER, BILL = f"{MARKER}-order", f"{MARKER}-bill"
OPEN = {"GET /orders": {"machine", "state", "states", "descending", "limit", "cursor", "new_names"},
        "GET /orders/{id}": set(),
        "GET /orders/{id}/history": {"from_version", "limit", "descending"},
        "GET /feed": {"machine", "id", "from_seq", "epoch", "notices"},
        "POST /orders/{id}/events/{event}": {"attributes", "expect_state", "expect_version", "request_id"},
        "GET /resources/{kind}": {"watch", "watch_name"},
        "GET /openapi.json": set(), "GET /livez": set(), "GET /readyz": set()}
VALUES = {"machine": "trip", "state": "OPEN", "states": "OPEN", "expect_state": "OPEN", "owner": MARKER,
          "match": f"{MARKER}_note={MARKER}", "actor": MARKER, "times": "iso", "consistency": "local",
          "attributes": {"tip": 1}, "first_of": {"slot": ["a"]}, "watch": "a", "watch_name": "a",
          "If-Match": '"1"', "Prefer": "wait=5", "Last-Event-ID": "1-0"}


def operations(document):
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield f"{method.upper()} {path}", operation


def parameters(operation):
    """Yields the place, the name and a valid value of each parameter."""
    body = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
    found = [(one["in"], one["name"], one["schema"]) for one in operation["parameters"]]
    found += [("body", name, schema) for name, schema in body.get("properties", {}).items()]
    for place, name, schema in found:
        usual = {"integer": 1, "boolean": True, None: 1}.get(schema.get("type"), OTHER)
        if place != "path":
            yield place, name, VALUES.get(name, usual)


class Markers(market.MarketTest):
    options = (*market.MarketTest.options, "--public-resources", "slot")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.market.call("order.create", id=BILL, machine=f"{MARKER}_bill", attributes={"customer": "me"})
        cls.market.create(OTHER, customer=MARKER, address=MARKER, coupon="taken", slot="taken")
        cls.market.create("mine", customer="me", driver=MARKER, address="Graz", goods={"mug": 1},
                          slot=MARKER, **{f"{MARKER}_bill": BILL})

    def assert_clean(self, *parts):
        # Available amounts differ from NUMBER in their last digits.
        self.assertNotRegex(" ".join(map(str, parts)), f"{MARKER}|{NUMBER // 100}")

    def request(self, route, order, place=None, name=None, value=None):
        """Returns the status, the headers and the body. Of a stream, reads the first message."""
        method, path = route.split()
        parts = {"query": {"machine": "trip"} if route in ("GET /orders", "GET /feed") else {}, "body": {},
                 "header": {"Authorization": self.bearer("me")}, None: {}}
        parts[place][name] = "true" if value is True and place == "query" else value
        path = path.format(id=order, event="change", kind="slot", name="trip")
        connection = self.gate.connect()
        connection.request(method, f"{path}?{urllib.parse.urlencode(parts['query'])}",
                           json.dumps(parts["body"]) if parts["body"] else None, parts["header"])
        with connection.getresponse() as response:
            is_stream = response.headers.get_content_type() == "text/event-stream"
            text = response.readline() if is_stream else response.read()
        connection.close()
        return response.status, [one for one in response.getheaders() if one[0] != "Date"], text

    def test_every_route_and_parameter_of_the_full_gateway(self):
        full = dict(operations(self.other_gate().ask("GET", "/openapi.json").json))
        self.assertGreater(len(full), 50)
        for route, operation in full.items():
            for place, name, value in [(None, None, None), *parameters(operation)]:
                with self.subTest(route=route, name=name):
                    own, other, none = (self.request(route, order, place, name, value)
                                        for order in ("mine", OTHER, "none"))
                    self.assert_clean(own, other)
                    self.assertEqual(other, none)
                    if route not in OPEN:
                        self.assertIn(own[0], (404, 405))
                    elif place in ("query", "body"):
                        self.assertEqual(own[0] == 400, name not in OPEN[route] - {"cursor"}, own)

    def test_the_description_has_only_the_open_routes(self):
        document = self.gate.ask("GET", "/openapi.json").json
        described = {route: {name for place, name, _ in parameters(operation) if place != "header"}
                     for route, operation in operations(document)}
        self.assertEqual(described, {**OPEN, "GET /feed": {*OPEN["GET /feed"], "access_token"}})
        history = self.get("me", "/orders/mine/history").json
        answers = {"OwnOrder": self.get("me", "/orders/mine").json, "OwnHistory": history,
                   "OwnOrders": self.get("me", "/orders?machine=trip").json, "OwnEvent": history["events"][0],
                   "OwnReceipt": self.send("me", "mine", "change").json,
                   "Problem": self.get("me", "/orders/none").json}
        schemas = document["components"]["schemas"]
        self.assertEqual(set(schemas), {*answers, "Attributes"})
        for name, answer in answers.items():
            self.assertEqual(set(answer), set(schemas[name]["properties"]), name)

    def test_other_orders_look_like_missing_ones(self):
        for route in (route for route in OPEN if "{id}" in route):
            for name in "If-Match", "If-None-Match", "Idempotency-Key":
                for value in '"1"', '"9"', "*", MARKER:
                    none = self.request(route, "none", "header", name, value)
                    for order in OTHER, BILL:
                        self.assertEqual(self.request(route, order, "header", name, value), none)
        self.assertEqual(self.send("me", OTHER, "unknown").text, self.get("me", "/orders/none").text)

    def test_every_error_and_the_streams(self):
        live = self.follow("me")
        self.market.create("lost", customer="me", **{f"{MARKER}_bill": f"{MARKER}-none"})
        self.send("me", "mine", "change", Idempotency_Key="used")
        cases = [("change", {"goods": {"mug": NUMBER * 2}}, "insufficient", None),
                 ("change", {"coupon": "taken"}, "not_unique", "coupon"),
                 ("change", {"slot": "taken"}, "resource_taken", None),
                 ("change", {"tip": NUMBER * 2}, "invalid_attribute", "tip"),
                 ("change", {"driver": "me"}, "invalid_attribute", "driver"),
                 ("change", {"address": "x" * 65521}, "bad_request", None),
                 ("haggle", {}, "invalid_transition", None), ("unknown", {}, "invalid_transition", None),
                 ("probe", {"tip": 1}, "forbidden", None), ("probe", {"tip": NUMBER * 2}, "forbidden", None),
                 ("settle", {"tip": 9}, "invalid_attribute", None), ("rebill", {}, "already_exists", None)]
        answers = [self.send("me", "mine", event, {"attributes": values}) for event, values, *_ in cases]
        self.assertEqual([(one.json["code"], one.json.get("attribute")) for one in answers],
                         [case[2:] for case in cases])
        self.assertEqual(self.send("me", "mine", "settle", {"attributes": {"tip": 1}}).status, 200)
        answers += [self.send("me", "mine", "settle"), self.send("me", "lost", "settle"),
                    self.send("me", "mine", "change", {"expect_version": 1}),
                    self.send("me", "mine", "remind", Idempotency_Key="used"),
                    self.send("me", "mine", "change", f"{{{MARKER}"), self.get("me", f"/{MARKER}"),
                    self.get("me unmapped", "/orders/mine"), self.gate.ask("GET", "/orders/mine")]
        results = (harness.ROOT / "src" / "wire" / "results.txt").read_text()
        codes = re.search(r"method order\.transition -> \w+, ([\w ]+):", results)[1].split()
        self.assertEqual(set(codes) - {one.json["code"] for one in answers}, set())
        for one in answers:
            self.assertEqual(set(one.json) - {"attribute"}, {"title", "status", "detail", "code", "applied"})
            self.assert_clean(one.text, one.headers)
        self.check_streams(live)

    def check_streams(self, live):
        self.assertEqual(self.send("me", "mine", "remind").status, 200)
        sockets = [self.socket("me")]
        self.market.assign(OTHER, address=MARKER)
        self.market.call("order.amend", id="mine", reason=MARKER, attributes={f"{MARKER}_note": MARKER * 2})
        self.market.assign("lost", customer=MARKER, address=MARKER)
        self.market.assign("mine", address="last")
        for stream in (live, self.follow("me", "&from_seq=1"), self.follow("me", "&from_seq=2&epoch=9"),
                       self.follow("me", f"&from_seq=1&id=mine&id={OTHER}&id={BILL}")):
            event = {}
            while event.get("attributes") != {"address": "last"}:
                event = stream.next()[2]
                self.assert_clean(event)
        for socket in *sockets, self.socket("me", "&from_seq=1"), self.socket("me", "&from_seq=2&epoch=9"):
            while (message := socket.next(skip=()))["data"].get("attributes") != {"address": "last"}:
                self.assert_clean(message)
        self.assert_clean(self.get("me", "/orders/mine/history").text)

    def test_spans(self):
        collector = webhooks_test.Receiver()
        self.gate = self.other_gate("--owners", *self.options, environment={
            "OTEL_EXPORTER_OTLP_ENDPOINT": collector.origin, "no_proxy": "*"})
        for route in OPEN:
            for order in "mine", OTHER:
                self.request(route, order, "header", "traceparent", traces_test.SAMPLED)
        self.gate.ask("HEAD", f"/feed?machine=trip&id={OTHER}&access_token={self.market.jwt(MARKER)}",
                      traceparent=traces_test.SAMPLED)
        exports = b""
        while b"HEAD /feed" not in exports:
            exports += collector.next()[1]
        self.assert_clean(exports)
        self.assertNotRegex(exports, b"eyJ[a-zA-Z0-9]{8}|Graz|mine")
