"""The gateway over HTTPS and with a token: consumers, webhooks, retention and erasure."""

import http.client
import json
import ssl

import kit
from access.wire import CONSUMER, MACHINE, HERE
from orders import gateway
from orders.gateway import DAY, EVENT, ORDER, RECEIPT


class Gateway(gateway.Gateway):
    """Sends requests as the principal `kit`. `receiver` is a kit.Receiver at `origin`."""

    def __init__(self, address, directory, receiver, origin):
        super().__init__(address)
        self.context = ssl.create_default_context(cafile=directory / "certs" / "ca.pem")
        self.always = {"Authorization": f"Bearer {kit.token('kit')}"}
        self.receiver = receiver
        self.origin = origin

    def connect(self, timeout):
        return http.client.HTTPSConnection(self.address, timeout=timeout, context=self.context)

    def test_orders(self):
        self.ask(200, "version", "PUT /machines", (HERE / "visit.yaml").read_bytes())
        outline = self.ask(200, "outline", f"GET /machines/{MACHINE}")["outline"]
        self.has("an outline", outline, "resources")
        self.hold(any(way.get("roles") == ["inspector"] for way in outline["ways"]), f"roles: {outline}")
        self.hold(any(one.get("indexed") for one in outline["attributes"]), f"indexed: {outline}")
        for name, state in ("h-1", "OUT"), ("h-2", "OUT"), ("h-3", "ASKED"):
            found = self.ask(201, RECEIPT, "POST /orders", {"id": name, "machine": MACHINE, "state": state,
                                                            "created_at": DAY, "attributes": {"guest": name}})
            self.hold(found["event"] == "@import", f"an imported order: {found}")
        found = self.ask(200, "orders more applied_seq", "GET /lookup", ids=["h-1", "none"],
                         consistency="local", min_seq=1)
        self.has("an order of /lookup", found["orders"][0], ORDER)
        self.hold(found["orders"][1] is None, f"/lookup: {found}")
        self.ask(304, "", "GET /orders/h-1", headers={"If-None-Match": '"1"'})
        self.ask(412, "", "GET /orders/h-1", headers={"If-Match": '"2"'})
        self.ask(200, RECEIPT, "POST /orders/h-3/events/enter", {"first_of": {"rooms": [["h1", "h2"]]}},
                 {"If-Match": '"7", "1"'})

    def test_feed(self):
        asked = self.connect(20)
        asked.request("GET", f"/feed?from_seq=1&machine={MACHINE}&match=guest=h-2", headers=self.always)
        line = next(line for line in asked.getresponse() if line.startswith(b"data: "))
        self.hold(json.loads(line[6:])["id"] == "h-2", f"a feed with match: {line}")
        asked.close()

    def test_consumers(self):
        definition = {"machines": [MACHINE], "states": ["IN", "OUT"], "events": ["enter"], "from_seq": 1,
                      "lease_ms": 60000, "retry_ms": [60000], "max_leases": 2, "max_failures": 9, "skip_dead": False}
        for status in 201, 200:
            self.ask(status, "created changed", "PUT /consumers/h", definition)
        found = self.ask(200, "consumers", "GET /consumers", name="h", min_seq=1)
        self.has("a consumer", found["consumers"][0], CONSUMER)
        self.ask(200, CONSUMER, "GET /consumers/h", consistency="local")
        lease = self.ask(200, "lease until shard events stopped", "POST /consumers/h/take",
                         {"limit": 1, "wait_ms": 1000, "request_id": "t", "actor": "worker"})
        self.has("an event of a consumer", lease["events"][0], f"{EVENT} attempt")
        seq = lease["events"][0]["seq"]
        self.ask(200, "until", "POST /consumers/h/renew", {"lease": lease["lease"]})
        self.ask(200, "results replayed", "POST /consumers/h/done", {
            "lease": lease["lease"], "count": 1, "failed": [{"seq": seq, "error": "no", "final": True}],
            "operations": [{"op": "create", "id": "h-4", "machine": MACHINE}]})
        page = self.ask(200, "parked cursor", "GET /consumers/h/parked", dead="true", limit=1)
        self.has("a failed event", page["parked"][0], "seq id attempts error retry_at")
        for verb in "retry", "skip":
            self.hold(self.ask(200, "count", f"POST /consumers/h/{verb}", {"seqs": [seq]})["count"] == 1, verb)
        self.ask(200, "", "POST /consumers/h/stop", {"reason": "why"})
        self.ask(200, "", "POST /consumers/h/reset", {"from_seq": 1})
        self.ask(200, "", "POST /consumers/h/start")
        self.ask(200, "", "DELETE /consumers/h")
        self.refused(404, "not_found", "what", "GET /consumers/h")

    def test_webhooks(self):
        put = self.ask(201, "created changed secret", "PUT /consumers/shop", {
            "machines": [MACHINE], "events": ["enter"], "from_seq": 1, "url": f"{self.origin}/shop",
            "secret_version": 1})
        path, headers, body = kit.eventually(lambda: self.receiver.requests, "a webhook", 30)[0]
        self.hold(path == "/shop" and kit.is_signed(put["secret"], headers, body), f"a signature: {headers}")
        found = json.loads(body)
        self.has("a webhook", found, "type timestamp data")
        self.has("the event of a webhook", found["data"], EVENT)
        self.hold((found["type"], found["data"]["id"]) == (f"{MACHINE}.enter", "h-3"), f"a webhook: {found}")

    def test_keeping(self):
        found = self.ask(200, "forgotten waiting cursor", "POST /orders/h-1/forget", {"reason": "r", "actor": "op"})
        self.hold(found["forgotten"] == 1, f"forget: {found}")
        self.ask(200, "forgotten waiting cursor", "POST /forget",
                 {"reason": "r", "machine": MACHINE, "match": {"guest": "h-2"}, "limit": 5})
        page = self.ask(200, "orders cursor applied_seq", "GET /forgotten", limit=1, consistency="local", min_seq=1)
        page = self.ask(200, "orders", "GET /forgotten", cursor=page["cursor"])
        self.hold(page["orders"] == ["h-2"], f"/forgotten: {page}")
        self.ask(200, "seq", "PUT /keep/holds/h", {"seq": 1, "machine": MACHINE})
        found = self.ask(200, "machines holds", "GET /keep", machine=MACHINE, keep="30d")
        self.has("a machine of /keep", found["machines"][0], "machine keep first_seq orders complete")
        self.has("a hold", found["holds"][0], "name seq machine")
        self.ask(200, "", "DELETE /keep/holds/h")

    def test_access(self):
        self.refused(403, "forbidden", "needs", "POST /orders/h-3/events/inspect")
        self.always = {}
        for path in "/livez", "/readyz":
            self.ask(200, "", f"GET {path}")
        self.refused(401, "unauthorized", "", "GET /orders/h-1")
        self.hold("Bearer" in self.headers.get("WWW-Authenticate", ""), "WWW-Authenticate")
        self.ask(204, "", "POST /login", {"token": kit.token("reader")})
        self.always = {"Cookie": self.headers["Set-Cookie"].split(";")[0]}
        found = self.ask(200, "principal may roles machines", "GET /principal")
        self.hold((found["principal"], found["may"]) == ("reader", ["read"]), f"/principal: {found}")
        self.ask(200, ORDER, "GET /orders/h-1")
        self.refused(403, "forbidden", "needs", "POST /orders", {"machine": MACHINE})
        self.ask(204, "", "POST /logout")
        self.hold("Max-Age=0" in self.headers.get("Set-Cookie", ""), f"/logout: {self.headers}")

    def check(self):
        self.run(self.test_orders, self.test_feed, self.test_consumers, self.test_webhooks, self.test_keeping,
                 self.test_access)
