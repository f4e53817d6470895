"""The gateway's consumer options, webhook options and single sign-on."""

import base64
import hashlib
import json
import time
import urllib.parse

import kit
from consumers.wire import BASKET, CONSUMER, ERASURE, MACHINE, HERE
from orders import gateway
from orders.gateway import RECEIPT

# The provider's RSA key is made of two well-known primes, so it is not a secret.
P, Q, EXPONENT = 2**127 - 1, 2**2203 - 1, 65537
KEY_BYTES = ((P * Q).bit_length() + 7) // 8
SHA256_PREFIX = bytes.fromhex("003031300d060960864801650304020105000420")  # RFC 8017, 9.2.


def encoded(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


KEYS = {"keys": [{"kty": "RSA", "kid": "k", "n": encoded((P * Q).to_bytes(KEY_BYTES, "big")),
                  "e": encoded(EXPONENT.to_bytes(3, "big"))}]}


class Provider(kit.Receiver):
    """An identity provider. Like its base class, it also receives webhooks."""

    class Handler(kit.Receiver.Handler):
        def send_json(self, value):
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(value).encode())

        def do_GET(self):  # pylint: disable=invalid-name
            origin = self.server.origin
            self.send_json({
                "/.well-known/openid-configuration": {
                    "issuer": origin, "jwks_uri": f"{origin}/keys", "token_endpoint": f"{origin}/token",
                    "authorization_endpoint": f"{origin}/authorize"},
                "/keys": KEYS}.get(self.path, {}))

        def do_POST(self):  # pylint: disable=invalid-name
            if self.path != "/token":
                return super().do_POST()
            body = self.rfile.read(int(self.headers["Content-Length"]))
            self.server.form = dict(urllib.parse.parse_qsl(body.decode()))
            return self.send_json({"access_token": self.server.page_token, "token_type": "Bearer"})

    def __init__(self, address):
        super().__init__(address)
        self.origin = f"http://{address}"
        self.form = {}  # Of the last request for a token.
        self.page_token = self.jwt(scope="openid orders.read")

    def jwt(self, **claims):
        """Returns a token with RS256."""
        claims = {"iss": self.origin, "aud": "kit", "sub": "u-1", "login": "eva", "exp": int(time.time()) + 3600,
                  **claims}
        text = ".".join(encoded(json.dumps(one).encode()) for one in ({"alg": "RS256", "kid": "k"}, claims))
        padded = b"\0\1" + (SHA256_PREFIX + hashlib.sha256(text.encode()).digest()).rjust(KEY_BYTES - 2, b"\xff")
        signature = pow(int.from_bytes(padded, "big"), pow(EXPONENT, -1, (P - 1) * (Q - 1)), P * Q)
        return f"{text}.{encoded(signature.to_bytes(KEY_BYTES, 'big'))}"


def flags(directory, provider):
    """Returns the gateway's new options. The provider is also the proxy of webhooks, and the receiver behind it."""
    (directory / "reader.token").write_text(kit.token("reader"))
    authority = directory / "certs" / "ca.pem"
    return ("--oidc-issuer", provider.origin, "--oidc-audience", "kit", "--oidc-actor", "login",
            "--oidc-map", f"realm.roles:staff={directory}/kit.token",
            "--oidc-map", f"scope:orders.read={directory}/reader.token", "--oidc-ca-file", authority,
            "--oidc-client-id", "page", "--oidc-scope", "openid orders.read", "--webhook-key", directory / "secret",
            "--webhook-allow", provider.origin, "--webhook-proxy", provider.origin, "--webhook-ca-file", authority)


class Gateway(gateway.Gateway):
    """Sends requests as the principal `kit`, and then with the provider's tokens."""

    def __init__(self, address, provider):
        super().__init__(address)
        self.always = {"Authorization": f"Bearer {kit.token('kit')}"}
        self.provider = provider

    def test_orders(self):
        self.ask(200, "version", "PUT /machines", (HERE / "basket.yaml").read_bytes())
        self.ask(200, "capacity", "PUT /resources/ware/mug", {"capacity": 9})
        for name in "h-1", "h-2":
            self.ask(201, RECEIPT, "POST /orders", {"id": name, "machine": MACHINE, "attributes": dict(
                BASKET, goods={"mug": 2}, prices={"mug": 950})})
        self.ask(200, RECEIPT, "POST /orders/h-1/events/pay", {"attributes": {"payment": "p-1"}})
        found = self.ask(200, "orders", "GET /orders", machine=MACHINE,
                         match=["customer=eva@example.org", "payments=p-1"])
        self.hold([one["attributes"]["prices"] for one in found["orders"]] == [{"mug": 950}], f"match: {found}")
        self.refused(403, "forbidden", "needs roles", "POST /orders/h-1/events/inspect")
        self.ask(200, ERASURE, "POST /orders/h-1/forget", {"reason": "r", "dry_run": True})
        self.ask(200, ERASURE, "POST /forget", {"reason": "r", "machine": MACHINE, "match": {"shop": "NORTH"},
                                                "dry_run": True})

    def test_consumers(self):
        self.ask(201, "created changed warnings", "PUT /consumers/h", {
            "enters": ["PAID"], "skip_imported": True, "match": {"shop": "NORTH"}, "include": ["cents", "no"],
            "concurrency": 2, "workers": ["reader"], "from_seq": 1})
        self.ask(200, CONSUMER, "GET /consumers/h")
        lease = self.ask(200, "lease events concurrency", "POST /consumers/h/take", {"wait_ms": 1000})
        self.has("the order of an event", lease["events"][0]["order"], "state version attributes")
        self.ask(200, "until paused_until", "POST /consumers/h/renew", {"lease": lease["lease"], "pause_ms": 60000})
        self.ask(200, "results", "POST /consumers/h/done", {"lease": lease["lease"], "pause_ms": 1})
        self.ask(200, "count", "POST /consumers/h/retry", {"seqs": [lease["events"][0]["seq"]], "again": True})
        self.hold(len(self.ask(200, "parked", "GET /consumers/h/parked", id="h-1")["parked"]) == 1, "parked with `id`")

    def test_webhooks(self):
        hook = {"enters": ["PAID"], "from_seq": 1, "url": f"{self.provider.origin}/shop", "include": ["cents"],
                "headers": {"X-Api-Key": "k-1"}}
        put = self.ask(201, "secret", "PUT /consumers/shop", hook)
        path, headers, body = kit.eventually(lambda: self.provider.requests, "a webhook", 30)[0]
        self.hold(path == hook["url"], f"a request to a proxy has the whole URL, not {path}")
        self.hold(headers["X-Api-Key"] == "k-1" and kit.is_signed(put["secret"], headers, body), f"headers: {headers}")
        self.hold(json.loads(body)["data"]["order"]["attributes"] == {"cents": 1900}, f"a webhook: {body}")
        self.ask(200, "", "DELETE /consumers/shop")
        self.ask(201, "secret secret_version", "PUT /consumers/shop", hook)

    def test_operating(self):
        page = self.ask(200, "records next", "GET /audit", descending="true", limit=1)
        self.has("a record", page["records"][0], "number at principal method target")
        self.ask(200, "records next", "GET /audit", **{"from": page["next"]})
        self.always = {}
        self.ask(200, "", "GET /metrics")
        self.refused(401, "unauthorized", "", "GET /cluster")

    def test_tokens(self):
        def bearer(**claims):
            return {"Authorization": f"Bearer {self.provider.jwt(**claims)}"}

        staff, pay = bearer(realm={"roles": ["staff"]}), {"attributes": {"payment": "p-2"}}
        self.refused(403, "forbidden", "needs", "POST /orders/h-2/events/pay", pay, bearer(scope="orders.read"))
        self.ask(403, "code", "POST /orders/h-2/events/pay", dict(pay, actor="max"), staff)
        self.ask(200, RECEIPT, "POST /orders/h-2/events/pay", pay, staff)
        event = self.ask(200, "events", "GET /orders/h-2/history", None, staff)["events"][-1]
        self.hold((event["actor"], event["principal"]) == ("eva", "kit"), f"the actor of a JWT: {event}")
        self.ask(403, "code", "GET /orders/h-2", None, bearer())
        for wrong in {"aud": "other"}, {"exp": 1}:
            self.ask(401, "code detail", "GET /orders/h-2", None, bearer(scope="orders.read", **wrong))
            self.hold('error="invalid_token"' in self.headers["WWW-Authenticate"], f"a JWT with {wrong}")

    def cookies(self):
        return {"Cookie": "; ".join(one.split(";")[0] for one in self.headers.get_all("Set-Cookie"))}

    def test_login(self):
        """The address of the callback is registered at the provider, so it must never change."""
        self.ask(200, "provider session", "GET /login")
        self.ask(302, "", "GET /login/start", view="orders")
        place, _, query = self.headers["Location"].partition("?")
        query = dict(urllib.parse.parse_qsl(query))
        self.hold([place, query["client_id"], query["scope"], query["redirect_uri"]] == [
            f"{self.provider.origin}/authorize", "page", "openid orders.read", f"http://{self.address}/login/callback"],
            f"/login/start: {place} {query}")
        self.ask(302, "", "GET /login/callback", None, self.cookies(), code="c-1", state=query["state"])
        form = self.provider.form
        self.hold(encoded(hashlib.sha256(form["code_verifier"].encode()).digest()) == query["code_challenge"], form)
        found = self.ask(200, "principal may", "GET /principal", None, self.cookies())
        self.hold(found["principal"] == "reader", f"/principal after a login: {found}")

    def check(self):
        self.run(self.test_orders, self.test_consumers, self.test_webhooks, self.test_operating, self.test_tokens,
                 self.test_login)
