"""The gateway's routes for stock levels, its metrics, and the gateway for owners.

The node has the data of wire.py.
"""

import contextlib
import json
import urllib.parse

import kit
from consumers import gateway as consumers_gateway
from orders import gateway
from orders import wire
from stock.wire import CHANGE, CONNECTION, MACHINE, HERE, STOCK

OWN_ORDER = "id machine state version final created_at updated_at entered_at deadline attributes allowed"
OWN_EVENT = "id machine version event from to at"


class Gateway(consumers_gateway.Gateway):
    """`metrics` is the address for --metrics-listen."""

    def __init__(self, address, provider, metrics):
        super().__init__(address, provider)
        self.metrics = metrics

    def flags(self, directory):
        return (*consumers_gateway.flags(directory, self.provider), "--cluster", "guarded",
                "--metrics-listen", self.metrics, "--oidc-param", "audience=orders",
                "--oidc-map", f"kind:customer={directory}/customers.token")

    def first_event(self, path, headers=None, **query):
        """Returns the fields of the first event of a stream."""
        found = {}
        with contextlib.closing(self.connect(20)) as asked:
            asked.request("GET", f"{path}?{urllib.parse.urlencode(query)}", headers={**self.always, **(headers or {})})
            for line, _ in zip(asked.getresponse(), range(12)):
                key, _, found[key] = line.decode().rstrip("\n").partition(": ")
                if key == "data":
                    return dict(found, data=json.loads(found["data"]))
        raise kit.Failed(f"no event in {path}: {found}")

    def test_watch(self):
        for query in {"watch": "mug"}, {"watch_name": "mug"}:
            found = self.first_event(f"/resources/{STOCK}", **query)
            self.hold((found["event"], found["data"]["name"], found["data"]["available"]) == ("level", "mug", 7), found)

    def test_routes(self):
        found = self.ask(200, "changes cursor complete", f"GET /resources/{STOCK}/mug/history", limit=1, times="iso")
        self.has("a change", found["changes"][0], CHANGE)
        self.has("an event", self.first_event("/feed", from_seq=1, resource=f"{STOCK}/mug")["data"], "levels")
        self.ask(200, "preview", "POST /orders/w-1/events/cancel", {"dry_run": True})
        self.ask(200, "orders", "GET /forgotten", waiting="true")
        self.has("a connection", self.ask(200, "missing", "GET /cluster/connections")["connections"][0], CONNECTION)
        found = self.ask(200, "outline", f"GET /machines/{MACHINE}")["outline"]["attributes"]
        found = {one["name"]: one.get("money") or one.get("personal") for one in found}
        self.hold([found[name] for name in ("cents", "prices", "mail")] == [
            {"currency": "EUR"}, {"attribute": "currency"}, True], f"money and personal in an outline: {found}")
        owner = self.provider.jwt(kind="customer")
        self.ask(403, "code", "GET /orders/w-1", None, {"Authorization": f"Bearer {owner}"})
        self.ask(302, "", "GET /login/start")
        self.hold("audience=orders" in self.headers["Location"], "--oidc-param")

    def test_metrics(self):
        def missing():
            found = wire.metrics_of(gateway.Gateway(self.metrics).ask(200, "", "GET /metrics").decode())
            return set((HERE / "gate-metrics").read_text().split()) - found

        self.ask(201, "secret", "PUT /consumers/h", {"url": self.provider.origin, "from_seq": 1, "resources": [STOCK]})
        with contextlib.suppress(kit.Failed):
            kit.eventually(lambda: not missing(), "the metrics of a webhook", 15)
        self.hold(not missing(), f"/metrics has no {missing()}")

    def check(self):
        self.run(self.test_watch, self.test_routes, self.test_metrics)


class Owners(Gateway):
    """Checks a gateway with --owners, which has the provider's key in a file."""

    def flags(self, directory):
        (directory / "keys.json").write_text(json.dumps(consumers_gateway.KEYS))
        return ("--owners", "--public-resources", f"{STOCK},other", "--requests-per-minute", "1000",
                "--oidc-key-file", directory / "keys.json", "--oidc-issuer", "shop", "--oidc-audience", "app",
                "--oidc-audience-claim", "client_id", "--oidc-map", f"kind:customer={directory}/customers.token")

    def jwt(self):
        return self.provider.jwt(iss="shop", client_id="app", kind="customer", sub="eva")

    def test_public(self):
        for status, path in (200, "/livez"), (200, "/readyz"), (401, "/orders/w-1"):
            self.ask(status, "", f"GET {path}")
        found = self.first_event("/feed", machine=MACHINE, id="w-1", from_seq=1, access_token=self.jwt())
        self.has("an owner's event", found["data"], f"{OWN_EVENT} attributes")

    def test_orders(self):
        self.always = {"Authorization": f"Bearer {self.jwt()}"}
        found = self.ask(200, OWN_ORDER, "GET /orders/w-1")
        self.hold((sorted(found["attributes"]), found["allowed"]) == (["cents", "mail"], ["note"]), found)
        found = self.ask(200, "orders cursor", "GET /orders", machine=MACHINE, states="OPEN,CANCELLED", limit=9,
                         descending="true")
        self.hold([one["id"] for one in found["orders"]] == ["w-1"], found)
        note = {"attributes": {"mail": "eva@shop.example"}, "expect_state": "OPEN"}
        for replayed in False, True:
            found = self.ask(200, OWN_EVENT, "POST /orders/w-1/events/note", note,
                             {"Idempotency-Key": "k", "If-Match": '"1"'})
            self.hold(found["replayed"] is replayed, found)
        found = self.ask(200, "events more", "GET /orders/w-1/history", from_version=2, limit=1)
        self.hold(found["events"][0]["attributes"] == note["attributes"], found)
        last = self.first_event("/feed", machine=MACHINE, from_seq=1)["id"]
        found = self.first_event("/feed", {"Last-Event-ID": last}, machine=MACHINE)
        self.hold((found["event"], found["data"]["event"]) == ("order", "note"), found)
        self.refused(404, "not_found", "", "GET /orders/w-2")
        self.refused(403, "forbidden", "", "POST /orders/w-1/events/cancel")
        self.refused(409, "version_conflict", "", "POST /orders/w-1/events/note", {"expect_version": 1})
        self.refused(422, "invalid_attribute", "attribute", "POST /orders/w-1/events/note", {"attributes": {"mail": 1}})

    def check(self):
        self.always = {}
        self.run(self.test_watch, self.test_public, self.test_orders)
