"""
Goal: no request ends the gateway, and each gets a well-formed answer.
Method: for each route of /openapi.json, make a valid request, and vary its method, caller, body, parameters,
query and headers (odd.py). One gateway has no access control; the other has it, and an identity provider.
Each run draws other values; with QO_SCALE=full, every parameter and header gets all of them.
"""

import base64
import dataclasses
import http.client
import itertools
import json
import re
import socket
import unittest

import pytest

import harness
from harness import gate
from system.gate.api import odd
from system.gate.issuer import Company, Issuer, Key, encode
from system.gate.outbound.webhooks_test import KEY, Receiver

RNG = harness.seed()
METHODS = ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE", "CONNECT", "get", "BREW"]
STREAMS_MAX = 50
QUERY_ITEMS_MAX = 300  # With many more, libmicrohttpd closes the connection: see test_broken_http().
MACHINE = """machine: shop
version: 1
initial: OPEN
attributes:
  customer: {type: string, indexed: true, personal: true}
  tags:     {type: list, indexed: true}
  count:    {type: integer, indexed: true}
  number:   {type: string, unique: true}
  weight:   {type: number}
  goods:    {type: counts}
  extra:    {type: map}
resources:
  stock: goods
states:
  OPEN: {holds: [stock]}
  CLOSED: {final: true}
events:
  touch: {from: OPEN, accepts: [customer, tags, count, weight, extra]}
  close: {from: OPEN, to: CLOSED}
"""
ATTRIBUTES = {"customer": "c", "tags": ["t"], "count": 1, "weight": 0.5, "extra": {"a": [1]}}
OPERATION = {"op": "transition", "id": "o", "event": "touch", "attributes": ATTRIBUTES, "actor": "u-1",
             "expect_state": "OPEN", "reason": "r", "since": 1, "first_of": None, "expect_version": None}
# Valid values, by the name of the parameter. Other parameters get a value from their schema.
USUAL = {"machine": "shop", "machines": ["shop"], "state": "OPEN", "states": ["OPEN"], "expect_state": "OPEN",
         "event": "touch", "events": ["touch"], "enters": ["OPEN"], "id": "o", "ids": ["o"], "kind": "stock",
         "attributes": ATTRIBUTES, "match": {"customer": "c"}, "first_of": {"customer": ["c"]}, "keep": "30d",
         "attribute": "number", "value": "1", "operations": [OPERATION], "headers": {"X-Shop": "1"},
         "failed": [{"seq": 1, "error": "e"}], "actor": "u-1", "name": "n", "capacity": 5}
# Optional parameters without which a route fails or does little.
NEEDED = {"/forget": ["machine", "match"], "/orders/{id}/amend": ["attributes"],
          "/feed": ["machine", "match"], "/consumers/{name}/retry": ["seqs"]}


def sample(values, short, default):
    return RNG.sample(values, min(len(values), harness.scale(short, default, len(values))))


@dataclasses.dataclass
class Request:
    method: str
    path: str  # With placeholders, which are filled from `params`.
    params: dict
    headers: dict
    body: bytes | None = None  # Replaces the JSON of the parameters.
    query: str = ""

    def but(self, params=(), headers=(), **fields):
        return dataclasses.replace(self, params={**self.params, **dict(params)},
                                   headers={**self.headers, **dict(headers)}, **fields)

    def target_and_body(self):
        params = dict(self.params)
        path = re.sub(r"{(\w+)}", lambda found: odd.quote(params.pop(found[1])), self.path)
        if self.method in ("POST", "PUT"):
            pairs, body = [], odd.to_json(params) if params else b""
        else:
            pairs, body = [f"{name}={odd.quote(item)}" for name, value in params.items()
                           for item in query_items(value)], b""
        query = "&".join(filter(None, [*pairs, self.query]))
        return f"{path}?{query}" if query else path, body if self.body is None else self.body


def query_items(value):
    if isinstance(value, dict):
        return [f"{name}={odd.to_text(item)}" for name, item in value.items()]
    return value[:QUERY_ITEMS_MAX] if isinstance(value, list) else [value]


def encode_request(request, host):
    target, body = request.target_and_body()
    headers = {"Host": host, **request.headers}
    if RNG.random() < 0.1:
        parts = filter(None, (body[:1], body[1:]))
        headers["Transfer-Encoding"] = "chunked"
        body = b"".join(b"%x\r\n%b\r\n" % (len(part), part) for part in (*parts, b""))
    else:
        headers["Content-Length"] = str(len(body))
    lines = [f"{request.method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
    return odd.to_bytes("\r\n".join(lines)) + b"\r\n\r\n" + body


class Route:
    """An operation of /openapi.json."""

    def __init__(self, method, path, operation):
        self.method, self.path = method.upper(), path
        body = operation.get("requestBody", {}).get("content", {})
        schema = body.get("application/json", {}).get("schema", {})
        given = [one for one in operation["parameters"] if one["in"] != "header" and one["name"] != "times"]
        self.is_yaml = "application/yaml" in body
        self.schemas = {**schema.get("properties", {}), **{one["name"]: one["schema"] for one in given}}
        self.required = [*schema.get("required", []), *(one["name"] for one in given if one["required"]),
                         *NEEDED.get(path, [])]
        self.headers = [one["name"] for one in operation["parameters"] if one["in"] == "header"]


def value_of(schema):
    schema = schema.get("oneOf", [schema])[0]
    if schema.get("type") == "array":
        return [value_of(schema["items"])]
    if "enum" in schema:
        return RNG.choice(schema["enum"])
    values = {"integer": max(schema.get("minimum", 0), 1), "boolean": True, "string": "x"}
    return values.get(schema.get("type"), {})


class Requests:
    """The cases for both gateways. `callers` has the headers of each caller; the first has all rights."""

    consumer = "none"

    @classmethod
    def start(cls, cluster, make_gate, token=""):
        cls.receiver = Receiver()
        cls.addClassCleanup(cls.receiver.shutdown)
        key = cluster.directory / "webhook.key"
        key.write_bytes(KEY)
        cls.cluster, cls.token, cls.connection, cls.streams = cluster, token, None, []
        cls.gate = make_gate("--webhook-key", key, "--webhook-allow", cls.receiver.origin,
                             environment={"QUORDER_TOKEN": token})
        cls.addClassCleanup(cls.stop)
        paths = cls.gate.ask("GET", "/openapi.json").json["paths"]
        cls.routes = [Route(method, path, one) for path in paths for method, one in paths[path].items()]
        cls.must("PUT", "/machines", MACHINE)
        cls.must("POST", "/orders", {"id": "o", "machine": "shop", "attributes": ATTRIBUTES})
        cls.must("PUT", "/resources/stock/n", {"capacity": 5})

    @classmethod
    def stop(cls):
        status, log = cls.gate.stop(), cls.gate.log.read_text(errors="replace")
        assert status == 0, f"the gateway exited with {status}: {log}"

    @classmethod
    def must(cls, method, path, body=None):
        answer = cls.gate.ask(method, path, body, **cls.callers[0])
        assert answer.status < 300, answer
        return answer.json

    # -- Sending and checking --

    def confine(self, params):
        """Makes each address point to this test's receiver, and keeps valid waits short."""
        for name, value in params.items():
            if re.search("url|uri|address|endpoint|host", name) and isinstance(value, str):
                params[name] = f"{self.receiver.origin}/{value}"
        if isinstance(params.get("wait_ms"), int) and 0 < params["wait_ms"] < 2**31:
            params["wait_ms"] = 1
        if params.get("min_seq", 0) not in (0, 1):
            params["timeout_ms"] = 10

    def exchange(self, method, data):
        """Returns a response and its body. Keeps the latest streams open, so that events reach them."""
        cls = type(self)
        connection = cls.connection or socket.create_connection(("127.0.0.1", self.gate.port), harness.HANG)
        cls.connection = None
        try:
            connection.sendall(data)
        except ConnectionError:
            pass  # The gateway can answer before it has read the body.
        response = http.client.HTTPResponse(connection, method=method)
        response.begin()
        if response.headers.get_content_type() == "text/event-stream":
            cls.streams = [*self.streams[-STREAMS_MAX:], response]
            return response, b""
        body = response.read()
        cls.connection = None if response.will_close else connection
        return response, body

    def send(self, request):
        request = request.but()
        self.confine(request.params)
        data = encode_request(request, self.gate.listen)
        try:
            response, body = self.exchange(request.method, data)
            self.check(request, response, body)
        except (OSError, http.client.HTTPException, ValueError, AssertionError) as error:
            log = self.gate.log.read_text(errors="replace")
            raise AssertionError(f"{data[:1500]!r}: {error!r}\n{log}") from error
        return response

    def check(self, request, response, body):
        media = response.headers.get_content_type()
        if "X-Content-Type-Options" not in response.headers:  # From libmicrohttpd: the head is too long.
            self.assertIn(response.status, (413, 414, 431), body)
            return
        self.assertNotEqual(response.status, 500, body)
        if response.status >= 400 and request.path != "/readyz":
            self.assertEqual(media, "application/problem+json")
        if media.endswith("json") and request.method != "HEAD":
            answer = json.loads(body.decode())
            self.assertIsInstance(answer, dict)
            if response.status >= 400:
                self.assertEqual(answer["status"], response.status)
                self.assertTrue(answer["code"] and answer["detail"], answer)
                self.assertNotEqual(answer["detail"], "(not UTF-8)")

    # -- Valid requests --

    def usual(self, route, name):
        if name == "name" and route.path.startswith("/machines"):
            return "shop"
        if name == "name" and route.path.startswith("/consumers"):
            return self.consumer
        if name == "id" and (route.method, route.path) == ("POST", "/orders"):
            return f"o-{RNG.getrandbits(64)}"
        if name == "token":
            return self.token or "x"
        return USUAL.get(name) or value_of(route.schemas[name])

    def valid(self, route):
        """Returns a valid request. It uses a new consumer, because the previous one may be stopped."""
        if route.path.startswith("/consumers"):
            self.gate.ask("DELETE", f"/consumers/{self.consumer}", **self.callers[0])
            type(self).consumer = f"c{RNG.getrandbits(32)}"
            self.must("PUT", f"/consumers/{self.consumer}", {"from_seq": 1})
        params = {name: self.usual(route, name) for name in route.required}
        if "lease" in params:
            params["lease"] = self.must("POST", f"/consumers/{self.consumer}/take")["lease"]
        return Request(route.method, route.path, params, self.callers[0],
                       body=MACHINE.encode() if route.is_yaml else None)

    def vary_caller(self, request):
        """Most requests keep all rights, so that they get past the access control."""
        if RNG.random() < 0.3:
            others = dict(pair for pair in request.headers.items() if pair not in self.callers[0].items())
            request = dataclasses.replace(request, headers={**RNG.choice(self.callers), **others})
        return request.but(query="times=iso") if not request.query and RNG.random() < 0.3 else request

    # -- Cases --

    def test_all_callers(self):
        failing = []
        for route in self.routes:
            request = self.valid(route)
            statuses = [self.send(dataclasses.replace(request, headers=caller, body=body)).status
                        for body in (request.body, b'{"x": 1}') for caller in self.callers]
            failing += [f"{route.method} {route.path}: {statuses[0]}"] if statuses[0] >= 400 else []
        # The other cases would show little if they began with invalid requests.
        self.assertLess(len(failing), len(self.routes) / 10, f"add values to USUAL or NEEDED for {failing}")

    def test_methods(self):
        for route in {route.path: route for route in self.routes}.values():
            request = self.valid(route)
            for method in METHODS:
                self.send(self.vary_caller(request.but(method=method, body=RNG.choice(odd.BODIES))))
        for method, path in itertools.product(METHODS, ("*", "//", "/%", "/orders/%ff", "/orders/o/", "x")):
            self.send(Request(method, path, {}, self.callers[0]))

    def test_bodies(self):
        for route in self.routes:
            request = self.valid(route)
            usual = request.target_and_body()[1]
            has_body = route.method in ("POST", "PUT")
            damaged = [odd.damage(RNG, usual) for _ in range(harness.scale(2, 5, 100) if usual else 0)]
            for body in (odd.BODIES if has_body else sample(odd.BODIES, 1, 3)) + damaged:
                self.send(self.vary_caller(request.but(body=body)))

    def test_parameters(self):
        for route in self.routes:
            request = self.valid(route)
            for name, schema in route.schemas.items():
                usual = self.usual(route, name)
                alike = [value for value in odd.VALUES if type(value) is type(usual)]
                limits = [schema[key] + step for key in ("minimum", "maximum") if key in schema
                          for step in (-1, 0, 1)]
                others = [value for kind in sample(odd.KINDS, 2, 5) for value in sample(kind, 1, 1)]
                for value in usual, *sample(limits, 1, 3), *sample(alike, 1, 3), *others:
                    self.send(self.vary_caller(request.but({name: value})))

    def test_combinations_of_parameters(self):
        for route in filter(lambda route: route.schemas, self.routes):
            request = self.valid(route)
            for _ in range(harness.scale(1, 2, 40) * len(route.schemas)):
                params = {name: self.usual(route, name) for name in route.schemas if RNG.random() < 0.3}
                if params and RNG.random() < 0.7:
                    name = RNG.choice(list(params))
                    params[name] = odd.change(RNG, params[name])
                self.send(self.vary_caller(request.but(params)))

    def test_repeated_requests(self):
        for route in filter(lambda route: "request_id" in route.schemas, self.routes):
            request = self.valid(route).but({"request_id": f"r-{RNG.getrandbits(64)}"})
            for params in {}, {}, *({name: self.usual(route, name)} for name in route.schemas):
                self.send(request.but(params))

    def test_queries(self):
        for route in self.routes:
            request = self.valid(route)
            for query in sample(odd.QUERIES, 2, 6):
                self.send(self.vary_caller(request.but(query=query)))

    def test_headers(self):
        strings = [text for text in odd.STRINGS if not re.search("[\0\r\n]", text)]
        for route in self.routes:
            request = self.valid(route)
            for name in dict.fromkeys([*odd.HEADERS, *route.headers]):
                values = odd.HEADERS.get(name, [])
                if name in route.headers:
                    values = sample(values, 1, 8) + sample(strings, 1, 3)
                else:
                    values = sample(values + sample(strings, 1, 1), int(RNG.random() < 0.3), 1)
                for value in values:
                    self.send(self.vary_caller(request.but(headers={name: value})))

    @pytest.mark.long
    def test_the_deepest_value(self):
        # Answers wrap an attribute in further lists and maps, and must still have its value.
        deepest = {"extra": odd.nest(16, "bottom")}
        seq = self.must("POST", "/orders", {"id": "deep", "machine": "shop", "attributes": deepest})["seq"]
        self.must("PUT", "/consumers/deep", {"from_seq": seq, "include": ["extra"]})
        newest = "machine=shop&state=OPEN&descending=true"
        for path in "/orders/deep?", "/orders/deep/history?", "/lookup?ids=deep&", f"/orders?{newest}&":
            self.assertIn("bottom", json.dumps(self.must("GET", f"{path}times=iso")), path)
        taken = self.must("POST", "/consumers/deep/take?times=iso", {"limit": 1})
        self.assertEqual(taken["events"][0]["order"]["attributes"], deepest)
        operation = {"op": "transition", "id": "deep", "event": "touch", "attributes": deepest}
        self.must("POST", "/consumers/deep/done", {"lease": taken["lease"], "operations": [operation]})

    def test_broken_http(self):
        """The gateway may close these connections without an answer."""
        head = b"POST /orders HTTP/1.1\r\nHost: localhost\r\n"
        rests = [b"Content-Length: 9\r\n\r\n{", b"Content-Length: -1\r\n\r\n",
                 b"Content-Length: 5000000\r\n\r\n",
                 b"Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\nzz\r\n", b"Transfer-Encoding: gzip\r\n\r\n{}",
                 b"Host: localhost\r\n\r\n", b"x\r\n\r\n", b"A: b\r\n c\r\n\r\n", b"A: \0\r\n\r\n"]
        whole = b"GET /orders?machine=shop&limit=1 HTTP/1.1\r\nHost: localhost\r\nCookie: a=\"b\"; c\r\n\r\n"
        crowded = whole.replace(b"limit=1", b"id=1&" * 1000)
        damaged = [odd.damage(RNG, whole) for _ in range(100)]
        for data in crowded, *(head + rest for rest in rests), *damaged:
            with socket.create_connection(("127.0.0.1", self.gate.port), harness.HANG) as connection:
                connection.sendall(data)
        self.assertEqual(self.gate.ask("GET", "/livez").status, 200)

    def test_logout_with_a_body(self):
        self.assertEqual(self.gate.ask("POST", "/logout", {}).status, 204)
        self.assertEqual(self.gate.ask("POST", "/logout", {"x": 1}).json["field"], "x")


@pytest.mark.slow
class WithoutAccessControl(Requests, unittest.TestCase):
    callers = [{}, {"Authorization": "Bearer unknown"}]

    @classmethod
    def setUpClass(cls):
        cluster = harness.Cluster("requests", nodes=1, flags=harness.CALM)
        cls.addClassCleanup(cluster.end)
        cls.start(cluster, lambda *options, **keywords: gate.Gate(cluster, *options, **keywords))


class WithAccessControl(Requests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        company = Company("requests-access")
        cls.addClassCleanup(company.cluster.end)
        cls.issuer = Issuer(Key("curve", "EC"))
        cls.addClassCleanup(cls.issuer.end)
        tokens = [company.administrator, company.token("screen"), cls.issuer.token(),
                  cls.issuer.token(groups=[]), cls.issuer.token(exp=1)]
        cls.callers = [*({"Authorization": f"Bearer {token}"} for token in tokens), {},
                       {"Cookie": f"quorder_token={company.token('till')}"},
                       {"Cookie": f"quorder_token={cls.issuer.token()}"}]
        cls.start(company.cluster, lambda *options, **keywords: company.gate(
            cls.issuer.url, "--oidc-client-id", "page", *options, **keywords), company.administrator)

    def odd_token(self):
        """Returns a JWT with a correct signature, and an odd claim or member of its header."""
        name = RNG.choice(["sub", "name", "aud", "exp", "nbf", "iss", "groups"])
        value = RNG.choice(odd.VALUES)
        if RNG.random() < 0.2:
            return self.issuer.token(header={RNG.choice(["kid", "typ", "crit"]): value})
        return self.issuer.token(**{name: value})

    def test_jwts(self):
        for _ in range(harness.scale(60, 200, 3000)):
            headers = {"Authorization": f"Bearer {self.odd_token()}"}
            self.send(Request("GET", RNG.choice(["/principal", "/feed"]), {}, headers))

    def test_logins(self):
        """Begins logins, and changes one thing in each: the view, the token, the cookie or the callback."""
        statuses = set()
        for change in ["nothing", "view", "token", "cookie", "query"] * harness.scale(8, 30, 400):
            view = {"view": RNG.choice(odd.STRINGS)} if change == "view" else {}
            started = self.send(Request("GET", "/login/start", view, {}))
            if started.status != 302:
                continue
            name, value = started.headers["Set-Cookie"].split(";")[0].split("=")
            token = RNG.choice([self.odd_token(), RNG.choice(odd.VALUES)]) if change == "token" else None
            callback = self.issuer.authorize(started.headers["Location"], token or self.issuer.token())
            path, query = callback.split("?")
            if change == "cookie":
                login = json.loads(base64.urlsafe_b64decode(value + "=="))
                value = encode(odd.to_json(odd.change(RNG, login)))
            if change == "query":
                name_in_query = RNG.choice(["code", "state", "iss", "error", "error=e&error_description"])
                query = f"{name_in_query}={odd.quote(RNG.choice(odd.STRINGS))}&{query}"
            finished = self.send(Request("GET", path, {}, {"Cookie": f"{name}={value}"}, query=query))
            statuses.add(finished.status)
        self.assertIn(302, statuses)
