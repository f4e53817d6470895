"""
Goal: the gateway accepts exactly the valid JWTs of its provider, and gives each user the rights of a
principal and a name of their own. Neither the provider nor invalid tokens can stop other requests.
Method: a provider that the test controls (issuer.py) issues right and wrong tokens, changes its keys,
hangs and fails. Where time matters, the test moves the clock of the gateway.
"""

import concurrent.futures
import functools
import http.cookies
import json
import os
import select
import time
import unittest
import urllib.parse

from cryptography.hazmat.primitives import serialization

import harness
from harness import eventually, gate
from system.gate.issuer import Company, Issuer, Key, encode

RSA, CURVE, OTHER = Key("rsa"), Key("curve", "EC"), Key("other", "EC")
CLIENT = ("--oidc-client-id", "page")
LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout"
SALE = """
machine: sale
version: 1
initial: NEW
attributes: {goods: {type: counts}}
resources: {stock: goods}
states: {NEW: {holds: [stock]}, SENT: {final: true}}
events: {send: {from: NEW, to: SENT, spends: [stock]}}
"""


def setUpModule():
    global company
    company = Company("jwt")
    unittest.addModuleCleanup(company.cluster.end)


def ask(server, token, method="GET", path="/principal", body=None, **headers):
    return server.ask(method, path, body, Authorization=f"Bearer {token}", **headers)


def stop(server):
    status, log = server.stop(), server.log.read_text()
    assert status == 0, log
    assert "eyJ" not in log and company.token("support") not in log, f"a token is in the log: {log}"
    server.log.unlink()


def run_gate(*options):
    # Even if it accepted the options, the gateway would end before it calls the provider.
    ending = ["--webhook-allow=https://*", "--webhook-key=/missing", "-e", company.cluster.address(1)]
    return harness.run([harness.BUILD / "tools" / "gate" / "quorder-gate", *options, *ending],
                       capture_output=True, text=True, timeout=harness.HANG, check=False)


class JwtTest(unittest.TestCase):
    def setUp(self):
        self.issuer = Issuer(RSA, CURVE)
        self.addCleanup(self.issuer.end)
        self.clock = company.cluster.directory / "clock"
        self.clock.write_text("0000")

    def start(self, *options, port=10, issuer=None, environment=None):
        environment = {"LD_PRELOAD": harness.preloaded("wrong_clock.so"), "QO_CLOCK_FILE": str(self.clock),
                       **(environment or {})}
        server = company.gate((issuer or self.issuer).url, *options, port=port, environment=environment)
        self.addCleanup(stop, server)
        return server

    def set_clock(self, seconds_ahead):
        with self.clock.open("r+") as file:
            file.write(f"{seconds_ahead:04}")

    def fetches(self):
        return self.issuer.requests.count("/keys")

    def check_invalid(self, answer, reason):
        self.assertEqual((answer.status, answer.headers["WWW-Authenticate"]),
                         (401, 'Bearer error="invalid_token"'), answer)
        self.assertIn(reason, answer.json["detail"])
        self.assertNotIn("eyJ", answer.text)

    def token_of_size(self, size):
        for length in range(size * 3 // 4, 0, -1):
            for spaces in "", " ":
                token = self.issuer.token(CURVE, {"typ": f"JWT{spaces}"}, filler="x" * length)
                if len(token) == size:
                    return token
        raise AssertionError("no such token")


class Tokens(JwtTest):
    def test_valid_tokens(self):
        server, token, now = self.start(), self.issuer.token, time.time()
        for valid in (token(), token(header={"alg": "PS256"}), token(CURVE), token(CURVE, {"kid": None}),
                      token(aud=["billing", "quorder"]), token(exp=now - 30), token(nbf=now + 30),
                      token(exp=1e300), token(tenant=2**64 - 1), self.token_of_size(16384),
                      token(header={"typ": "at+jwt"}, typ="Bearer", token_use="access", events=["sale"])):
            self.assertEqual(ask(server, valid).json.get("actor"), "u-1")
        self.assertEqual(ask(server, company.token("till")).json["principal"], "till")
        self.assertEqual(ask(server, "eyJ.not-a-jwt", path="/machines").headers["WWW-Authenticate"], "Bearer")

    def test_invalid_tokens(self):
        weak, encrypts = Key("weak", bits=1024), Key("encrypts", "EC", use="enc")
        narrow = Key("narrow", alg="RS256")
        self.issuer.keys += [weak, encrypts, narrow, {"kty": "oct", "kid": "oct", "k": encode(b"k" * 32)},
                             {"kty": "RSA"}, {"kty": "EC", "crv": "P-256", "x": "AA", "y": "AA"}, 7]
        server, token, now = self.start(), self.issuer.token, time.time()
        head, claims, signature = token().split(".")
        foreign = Issuer(OTHER)
        self.addCleanup(foreign.end)
        cases = {
            "`alg`": [token(header={"alg": name}) for name in ("none", "HS256", "RS512")],
            "`crit`": [token(header={"crit": ["exp"]})],
            "`iss`": [token(iss=f"{self.issuer.url}/"), token(iss=None), token(iss=[self.issuer.url])],
            "`aud`": [token(aud="quorder2"), token(aud=["billing"]), token(aud=None), token(aud=[])],
            "`exp`": [token(exp=now - 90), token(exp=None), token(exp=str(int(now) + 99)), token(exp=-1e300)],
            "`nbf`": [token(nbf=now + 900), token(nbf="0")],
            "actor": [token(sub=sub) for sub in (None, "", 7, "a\nb", "x" * 257, "timer")],
            "an ID token": [token(typ="ID"), token(token_use="id")],
            "a refresh token": [token(typ="Refresh"), token(typ="Offline")],
            "a logout token": [token(typ="Logout"), token(events={LOGOUT_EVENT: {}})],
            "not an access token": [token(header={"typ": name}) for name in (
                "logout+jwt", "Application/Logout+JWT", "id_token+jwt", "secevent+jwt")],
            "signature of the JWT is wrong": [
                f"{head}.{token(sub='boss').split('.')[1]}.{signature}", f"{head}.{claims}.{signature[:-8]}",
                token(OTHER, {"kid": "curve"}), token(CURVE, {"kid": "rsa"}), token(narrow, {"alg": "PS256"}),
                token(CURVE)[:-2], token(CURVE) + "AA", token(CURVE)[:-84]],
            "unknown key": [token(weak), token(encrypts), token(OTHER, {"kid": None}),
                            token(OTHER, {"jwk": OTHER.jwk(), "jku": f"{foreign.url}/keys"})],
            "malformed": ["eyJ..", f"{head}.{claims}.", f"{head}.{encode([1])}.{signature}", "eyJ!.a.b",
                          f"{head}.{claims}.{signature}==", token(sub="a\0b")],
            "too long": [self.token_of_size(16385)],
        }
        for reason, tokens in cases.items():
            for number, invalid in enumerate(tokens):
                with self.subTest(reason=reason, number=number):
                    self.check_invalid(ask(server, invalid), reason)
        self.assertEqual(foreign.requests, [])
        self.assertEqual(ask(server, token(narrow)).status, 200)
        self.assertEqual(ask(server, token(exp=1), path="/").status, 200)

    def test_the_audience_in_another_claim(self):
        server, token = self.start("--oidc-audience-claim", "client_id"), self.issuer.token
        self.assertEqual(ask(server, token(aud=None, client_id="quorder")).status, 200)
        self.check_invalid(ask(server, token(client_id="billing")), "another audience")
        self.check_invalid(ask(server, token()), "no audience")

    def test_maps(self):
        screen, till = company.file("screen"), company.file("till")
        maps = [f"scope:orders.write={till}", f"realm_access.roles:a=b:c={screen}", f"scp:write={till}",
                rf"https\://shop\.example/role:wall={screen}", f"verified:true={till}"]
        server = self.start(*(f"--oidc-map={text}" for text in maps))
        for claims, principal in (({"groups": "support"}, "support"), ({"scope": "a  orders.write"}, "till"),
                                  ({"realm_access": {"roles": ["x", "a=b:c"]}}, "screen"),
                                  ({"https://shop.example/role": "wall"}, "screen"),
                                  ({"scp": "a write"}, "till"),
                                  ({"scope": "orders.write", "groups": ["support"]}, "till"),
                                  ({"verified": True}, "till")):
            answer = ask(server, self.issuer.token(**{"groups": None, **claims}))
            self.assertEqual(answer.json.get("principal"), principal, claims)
        for claims in ({}, {"groups": "staff support"}, {"scope": "orders.writer"}, {"groups": [["support"]]},
                       {"realm_access.roles": ["a=b:c"]}, {"realm_access": ["a=b:c"]}):
            self.assertEqual(ask(server, self.issuer.token(**{"groups": None, **claims})).status, 403, claims)
        wall = self.issuer.token(realm_access={"roles": "a=b:c"})
        self.assertEqual(ask(server, wall, "POST", "/orders", {"machine": "bench"}).json["needs"], "write")
        self.assertEqual(ask(server, wall, path="/orders?machine=order").json["needs"], "machine")
        warnings = server.log.read_text()
        warning = "till.token: its principal does not have the permission `impersonate`"
        self.assertEqual(warnings.count(warning), 1)
        self.assertNotIn("support.token", warnings)
        self.assertNotIn("screen.token", warnings)

    def test_the_user_is_the_actor_of_every_command(self):
        server = self.start("--oidc-actor", "user.email")
        eva = self.issuer.token(user={"email": "éva@shop.example"})
        company.ctl("consumer", "put", "mail")

        def operations(**more):
            return [{"op": "create", "id": f"in-{len(sent)}", "machine": "bench", "actor": None},
                    {"op": "create", "id": f"next-{len(sent)}", "machine": "bench", **more}]

        def done(**more):
            take = {"actor": "worker", "wait_ms": 9000}
            lease = ask(server, eva, "POST", "/consumers/mail/take", take).json
            return {"lease": lease["lease"], "operations": operations(**more)}

        sent = []
        for path, body in (("/orders", lambda **more: {"id": "a-1", "machine": "bench", **more}),
                           ("/orders/a-1/events/go", dict),
                           ("/take", functools.partial(dict, machine="bench", state="B", event="back")),
                           ("/orders/a-1/amend", lambda **more: {"reason": "typo", "state": "B", **more}),
                           ("/batch", lambda **more: {"atomic": True, "operations": operations(**more)}),
                           ("/consumers/mail/done", done)):
            sent.append(path)
            for other in "boss", "":
                self.assertEqual(ask(server, eva, "POST", path, body(actor=other)).status, 403, path)
            request = body()
            self.assertEqual(ask(server, eva, "POST", path, request, Quorder_Actor="boss").status, 403, path)
            self.assertIn(ask(server, eva, "POST", path, request).status, (200, 201), path)
        forget, back = {"reason": "r", "actor": "boss"}, {"actor": "éva@shop.example"}
        self.assertEqual(ask(server, eva, "POST", "/orders/a-1/forget", forget).status, 403)
        self.assertEqual(ask(server, eva, "POST", "/orders/a-1/events/back", back).status, 200)
        events = [event for order in ("a-1", "in-5", "next-5", "in-6", "next-6")
                  for event in ask(server, eva, path=f"/orders/{order}/history").json["events"]]
        self.assertEqual([(event["actor"], event["principal"]) for event in events],
                         [("éva@shop.example", "support")] * 9)
        self.check_invalid(ask(server, self.issuer.token()), "actor")

    def test_rate_limits_count_subjects(self):
        server = self.start("--requests-per-second", "5")
        eventually(lambda: ask(server, self.issuer.token()).status == 200)
        self.assertIn(429, (ask(server, self.issuer.token(CURVE, jti=n)).status for n in range(500)))
        expired = (self.issuer.token(CURVE, sub=f"{n}", exp=1) for n in range(500))
        self.assertIn(429, (ask(server, token).status for token in expired))
        self.assertEqual({ask(server, self.issuer.token(CURVE, sub=f"{n}")).status for n in range(30)}, {200})

    def test_a_limit_for_each_minute(self):
        server = self.start("--requests-per-minute", "1")
        eventually(lambda: ask(server, self.issuer.token(sub=f"{time.time()}")).status == 200)
        first, second = (ask(server, self.issuer.token()) for _ in range(2))
        self.assertEqual((first.status, second.status), (200, 429))
        self.assertGreater(int(second.headers["Retry-After"]), 1)

    def test_wrong_options(self):
        issuer, audience = "--oidc-issuer=https://127.0.0.1:1", "--oidc-audience=quorder"
        for options, message in (([issuer], "needs --oidc-audience"), ([audience], "need --oidc-issuer"),
                                 (["--oidc-issuer=http://login.example", audience], "https://"),
                                 (["--oidc-issuer=http://127.0.0.1.example", audience], "https://"),
                                 (["--oidc-issuer=http://localhost@login.example", audience], "https://"),
                                 ([issuer, audience, "--oidc-map=groups=file"], "CLAIM:VALUE=FILE"),
                                 ([issuer, audience, "--oidc-map=a..b:c=file"], "CLAIM:VALUE=FILE"),
                                 ([issuer, audience, "--oidc-map=a:b=/missing"], "cannot read /missing"),
                                 (["--oidc-audience-claim=a"], "need --oidc-issuer"),
                                 ([issuer, audience, "--oidc-audience-claim="], "name of a claim"),
                                 ([issuer, audience, "--oidc-param=a=b"], "needs --oidc-client-id"),
                                 ([issuer, audience, *CLIENT, "--oidc-param=a&b=c"], "NAME=VALUE"),
                                 ([issuer, audience, *CLIENT, "--oidc-param=state=1"], "cannot set `state`"),
                                 ([issuer, audience, *CLIENT, *["--oidc-param=a=b"] * 17], "at most 16"),
                                 ([issuer, audience, *[f"--oidc-map=a:b={self.clock}"] * 65], "at most 64")):
            done = run_gate(*options)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)

    def test_a_warning_if_access_control_is_off(self):
        company.ctl("access", "off")
        self.addCleanup(company.ctl, "access", "on")
        self.assertIn("access control is off", self.start().log.read_text())

    def test_a_token_file_can_be_replaced(self):
        file = company.file("desk")
        file.write_text(company.ctl("access", "put", "desk", "--may", "read").stdout)
        server, token = self.start(f"--oidc-map=groups:staff={file}"), self.issuer.token()
        self.assertEqual(ask(server, token, path="/machines").status, 200)
        file.write_text(company.ctl("access", "token", "desk", "--only").stdout)
        eventually(lambda: ask(server, token, path="/machines").status == 200, what="the new token")


class Keys(JwtTest):
    def test_a_change_of_keys(self):
        server, old = self.start(), self.issuer.token()
        self.assertEqual(ask(server, old).status, 200)
        self.issuer.keys = [OTHER]
        self.assertEqual(ask(server, self.issuer.token()).status, 200)
        self.issuer.keys, began = [CURVE], time.monotonic()
        answers = [ask(server, token) for token in [old] + [self.issuer.token()] * 20]
        self.check_invalid(answers[0], "unknown key")
        self.assertLessEqual(self.fetches(), 3 if time.monotonic() - began > 5 else 2)
        self.set_clock(11)
        self.assertEqual(ask(server, self.issuer.token()).status, 200)

    def test_keys_are_fetched_every_hour(self):
        server, old = self.start(), self.issuer.token()
        self.assertEqual(ask(server, old).status, 200)
        self.issuer.keys = [CURVE]
        self.assertEqual(ask(server, old).status, 200)
        self.set_clock(3601)
        eventually(lambda: ask(server, old).status == 401, what="the end of the old key")

    def test_an_outage(self):
        self.issuer.is_down = True
        server, token = self.start(*CLIENT), self.issuer.token()
        self.assertEqual(ask(server, token).status, 503)
        self.assertEqual(server.ask("GET", "/login/start").status, 503)
        self.assertEqual(ask(server, company.token("till"), path="/machines").status, 200)
        self.assertIn("cannot fetch the discovery document", server.log.read_text())
        self.issuer.is_down = False
        self.set_clock(11)
        eventually(lambda: ask(server, token).status == 200, what="the first keys")

        self.issuer.is_down = True
        self.issuer.answers.clear()
        self.set_clock(30)
        count = len(self.issuer.requests)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(ask, server, self.issuer.token(OTHER))
            eventually(lambda: len(self.issuer.requests) > count, what="a request that hangs")
            self.assertEqual(ask(server, self.issuer.token(sub="new")).status, 200)
            self.assertFalse(waiting.done())
            self.issuer.answers.set()
            self.check_invalid(waiting.result(), "unknown key")
        self.assertEqual(ask(server, self.issuer.token(sub="later")).status, 200)

    def test_wrong_discovery_documents(self):
        for port, (members, message) in enumerate((({"issuer": "https://a.example"}, "unlike --oidc-issuer"),
                                                   ({"jwks_uri": "ftp://127.0.0.1:1/"}, "https://"),
                                                   ({"more": "x" * (1 << 20)}, "too large")), 10):
            self.issuer.discovery = members
            server = self.start(port=port)
            self.assertEqual(ask(server, self.issuer.token()).status, 503)
            self.assertIn(message, server.log.read_text())

    def test_a_private_authority(self):
        folder = company.cluster.directory / "certs"
        company.ctl("cert", "ca", folder)
        company.ctl("cert", "make", folder, "login", "127.0.0.1")
        issuer = Issuer(CURVE, certificate=folder / "login.pem")
        self.addCleanup(issuer.end)
        self.assertEqual(ask(self.start(issuer=issuer), issuer.token()).status, 503)
        trusting = self.start("--oidc-ca-file", folder / "ca.pem", issuer=issuer, port=11)
        self.assertEqual(ask(trusting, issuer.token()).status, 200, trusting.log.read_text())
        company.ctl("cert", "ca", folder / "other")
        system = {"SSL_CERT_FILE": str(folder / "ca.pem")}
        for port, options, status in (12, (), 200), (13, ("--oidc-ca-file", folder / "other/ca.pem"), 503):
            server = self.start(*options, issuer=issuer, port=port, environment=system)
            self.assertEqual(ask(server, issuer.token()).status, status, server.log.read_text())


class KeyFile(JwtTest):
    def setUp(self):
        super().setUp()
        self.issuer.url = "our shop"
        self.file = company.cluster.directory / "keys.pem"

    def replace(self, text, encoding="utf-8"):
        self.file.with_suffix(".new").write_bytes(text.encode(encoding))
        self.file.with_suffix(".new").replace(self.file)

    def test_formats(self):
        self.replace(CURVE.pem())
        server = self.start("--oidc-key-file", self.file)
        self.assertEqual(ask(server, self.issuer.token(CURVE)).status, 200)
        for key, text, encoding in (
                (RSA, RSA.pem(), "utf-8"),
                (OTHER, f"# 2027\n{CURVE.pem()}\n{OTHER.pem()}".replace("\n", "\r\n"), "utf-8-sig"),
                (RSA, RSA.pem("PKCS1").strip(), "utf-16"),
                (CURVE, json.dumps(CURVE.jwk()), "utf-8"),
                (RSA, json.dumps({"keys": [OTHER.jwk(), RSA.jwk()]}), "utf-8-sig")):
            self.check_invalid(ask(server, self.issuer.token(key)), "unknown key")
            self.replace(text, encoding)
            for kid in key.kid, None:
                self.assertEqual(ask(server, self.issuer.token(key, {"kid": kid})).status, 200, text)
        self.assertEqual(self.issuer.requests, [])

    def test_a_certificate(self):
        folder, key = company.cluster.directory / "signer", Key(None, "EC")
        company.ctl("cert", "ca", folder)
        company.ctl("cert", "make", folder, "shop", "127.0.0.1")
        key.private = serialization.load_pem_private_key((folder / "shop.key").read_bytes(), None)
        server = self.start("--oidc-key-file", folder / "shop.pem")
        self.assertEqual(ask(server, self.issuer.token(key)).status, 200)

    def test_only_a_valid_file_replaces_the_keys(self):
        self.replace(RSA.pem())
        server, token = self.start("--oidc-key-file", self.file), self.issuer.token(RSA)
        for change, message in ((lambda: self.replace(CURVE.pem() + OTHER.pem()[:80]), "complete PEM"),
                                (self.file.unlink, "No such file")):
            change()
            eventually(lambda text=message: text in server.log.read_text(), what=message)
            self.assertEqual(ask(server, token).status, 200)
        self.replace('{"keys": []}')
        eventually(lambda: ask(server, token).status == 401, what="the end of the key")

    def test_wrong_files(self):
        private = RSA.private.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8,
                                            serialization.NoEncryption()).decode()
        for text, options, message in (
                (private, (), "has a private key"),
                (json.dumps({**CURVE.jwk(), "d": "AA"}), (), "private key"),
                ("", (), "neither complete PEM nor a JWK set"), ('{"keys": 1}', (), "nor a JWK set"),
                (RSA.pem() + Key("weak", bits=1024).pem(), (), "2,048 bits"),
                (CURVE.pem() * 65, (), "limit 64"), (" " * (1 << 20) + CURVE.pem(), (), "at most 1 MiB"),
                (RSA.pem(), CLIENT, "omit --oidc-client-id")):
            self.replace(text)
            done = run_gate("--oidc-issuer=shop", "--oidc-audience=q", "--oidc-key-file", self.file, *options)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


class Sharing(JwtTest):
    def follow(self, server, token, query=""):
        connection = server.connect()
        self.addCleanup(connection.close)
        connection.request("GET", f"/feed{query}", headers={"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        self.assertEqual(response.status, 200)
        return response

    @staticmethod
    def next_id(stream):
        return next(json.loads(line[6:])["id"] for line in stream if line.startswith(b"data: "))

    def create(self, server, order, machine="bench"):
        body = {"id": order, "machine": machine, "attributes": gate.SHOP if machine == "order" else {}}
        answer = ask(server, company.token("till"), "POST", "/orders", body)
        self.assertEqual(answer.status, 201, answer)
        return answer.json["seq"]

    def test_streams_of_many_users_share_one_connection(self):
        server = self.start()
        streams = [self.follow(server, self.issuer.token(CURVE, sub=f"u-{n}")) for n in range(400)]
        self.create(server, "for-all")
        self.assertEqual({self.next_id(stream) for stream in streams}, {"for-all"})
        self.assertLess(len(os.listdir(f"/proc/{server.process.pid}/task")), 20)

    def test_a_stream_has_the_current_rights_of_its_principal(self):
        file = company.file("wall")
        file.write_text(company.ctl("access", "put", "wall", "--may", "read").stdout)
        server, token = self.start(f"--oidc-map=groups:staff={file}"), self.issuer.token()
        early = self.follow(server, token)
        first = self.create(server, "secret-1", "order")
        self.assertEqual(self.next_id(early), "secret-1")
        company.ctl("access", "put", "wall", "--may", "read", "--machine", "bench")
        late = self.follow(server, token, f"?from_seq={first}")
        for number in 2, 3:
            self.create(server, f"secret-{number}", "order")
            self.create(server, f"public-{number}")
            self.assertEqual([self.next_id(early), self.next_id(late)], [f"public-{number}"] * 2)
        company.ctl("access", "remove", "wall")
        self.assertNotIn(b"data:", early.read() + late.read())

    def test_a_stream_ends_when_its_jwt_expires(self):
        server, token = self.start(), self.issuer.token(exp=time.time() + 500)
        stream, lasting = self.follow(server, token), self.follow(server, self.issuer.token())
        self.set_clock(561)
        self.create(server, "too-late")
        self.assertNotIn(b"too-late", stream.read())
        self.assertEqual(self.next_id(lasting), "too-late")
        self.check_invalid(ask(server, token, path="/feed"), "expired")

    def test_a_watch_ends_with_its_right_its_token_or_its_jwt(self):
        definition = company.cluster.directory / "sale.yaml"
        definition.write_text(SALE)
        company.ctl("machine", "put", definition)
        tokens = {name: company.ctl("access", "put", name, "--may", "read").stdout.strip()
                  for name in ("ex", "less")}
        tokens |= {"brief": self.issuer.token(exp=time.time() + 500), "lasting": self.issuer.token()}
        server, path = self.start(), "/resources/stock?watch=mug"
        streams = {name: gate.Watch(server, path, Authorization=f"Bearer {token}")
                   for name, token in tokens.items()}
        for stream in streams.values():
            self.addCleanup(stream.close)
            self.assertEqual(stream.next(), ("mug", 0))
        self.assertEqual(server.ask("GET", path).status, 401)
        company.ctl("access", "remove", "ex")
        company.ctl("access", "put", "less", "--may", "write")
        self.set_clock(561)
        put = ask(server, tokens["lasting"], "PUT", "/resources/stock/mug", {"capacity": 4})
        self.assertEqual(put.status, 200, put)
        self.assertEqual([stream.next() for stream in streams.values()], [None, None, None, ("mug", 4)])
        self.assertEqual([ask(server, tokens[name], path=path).status for name in ("ex", "less", "brief")],
                         [401, 403, 401])

    def test_invalid_tokens_displace_no_valid_one(self):
        server = self.start()
        self.assertEqual(ask(server, company.token("till"), path="/machines").status, 200)
        company.cluster.suspend([1])  # No check ends, so that all their places are in use.
        connections = [server.connect() for _ in range(300)]
        try:
            for number, connection in enumerate(connections):
                self.addCleanup(connection.close)
                connection.request("GET", "/machines", headers={"Authorization": f"Bearer wrong-{number}"})
            self.assertEqual(eventually(lambda: displaced(connections)).status, 503)
            valid = server.connect()
            valid.request("GET", "/machines", headers={"Authorization": f"Bearer {company.token('screen')}"})
        finally:
            company.cluster.resume([1])
        self.assertEqual(valid.getresponse().status, 200)
        self.assertEqual(ask(server, company.token("till"), path="/machines").status, 200)
        eventually(lambda: len(os.listdir(f"/proc/{server.process.pid}/task")) < 20, what="few threads")
        valid.close()


def displaced(connections):
    """Returns a response that has arrived, or None."""
    ready = select.select([connection.sock for connection in connections], [], [], 0)[0]
    return next((connection.getresponse() for connection in connections if connection.sock in ready), None)


def cookies_of(answer):
    jar = http.cookies.SimpleCookie()
    for header in answer.headers.get_all("Set-Cookie", []):
        assert len(header) < 4096 and "; HttpOnly" in header, header
        jar.load(header)
    return "; ".join(f"{name}={cookie.value}" for name, cookie in jar.items() if cookie["max-age"] != "0")


class Logins(JwtTest):
    def begin(self, server, view="order", token=None, **headers):
        """Returns the path of the callback, and the browser's cookies."""
        answer = server.ask("GET", f"/login/start?{urllib.parse.urlencode({'view': view})}", **headers)
        self.assertEqual(answer.status, 302, answer)
        self.location = answer.headers["Location"]
        return self.issuer.authorize(self.location, token or self.issuer.token()), cookies_of(answer)

    def test_any_gateway_finishes_a_login_and_accepts_its_session(self):
        first, second = self.start(*CLIENT), self.start(*CLIENT, port=11)
        for token in self.issuer.token(name="Eva"), self.token_of_size(16384), self.token_of_size(3900):
            callback, cookies = self.begin(first, "order/PAID/a%2Fb?show=consumers", token)
            answer = second.ask("GET", callback, Cookie=cookies)
            self.assertEqual(answer.headers["Location"], "/#order/PAID/a%2Fb?show=consumers")
            session = cookies_of(answer)
            parts = sorted(part.split("=") for part in session.split("; "))
            self.assertEqual("".join(value for _, value in parts), token)
            self.assertEqual(first.ask("GET", "/principal", Cookie=session).json["actor"], "u-1")
            leaving = first.ask("POST", "/logout", Cookie=session)
            self.assertEqual((cookies_of(leaving), len(leaving.headers.get_all("Set-Cookie"))),
                             ("", session.count("=") + 1))  # The refresh token is removed too.
        order = {"machine": "bench"}
        foreign = first.ask("POST", "/orders", order, Cookie=session, Origin="https://a.example")
        self.assertEqual(foreign.status, 403)

    def test_a_session_ends_with_its_token(self):
        server = self.start(*CLIENT)
        callback, cookies = self.begin(server, token=self.issuer.token(exp=time.time() + 100))
        session = cookies_of(server.ask("GET", callback, Cookie=cookies))
        self.set_clock(161)
        self.check_invalid(server.ask("GET", "/machines", Cookie=session), "expired")
        again = server.ask("POST", "/login", {"token": company.token("till")}, Cookie=session)
        self.assertEqual(again.status, 204)

    def test_a_view_never_leads_to_another_site(self):
        server = self.start(*CLIENT)
        for view in "//a.example", "https://a.example", "a\r\nSet-Cookie: b=c", "\\a.example é", "x" * 5000:
            callback, cookies = self.begin(server, view)
            location = server.ask("GET", callback, Cookie=cookies).headers["Location"]
            self.assertEqual(urllib.parse.unquote(location), f"/#{view if len(view) < 2048 else ''}")
            self.assertRegex(location, r"^/#[!-\[\]-~]*$")

    def test_only_the_browser_that_began_can_finish(self):
        server = self.start(*CLIENT)
        (callback, cookies), (other_callback, other) = self.begin(server), self.begin(server)
        renamed = f"{cookies.split('=')[0]}={other.split('=')[1]}"
        for path, sent in ((callback, ""), (callback, other), (callback, renamed),
                           ("/login/callback", cookies), (callback.replace("iss=", "iss=x"), cookies)):
            answer = server.ask("GET", path, Cookie=sent)
            self.assertEqual((answer.status, cookies_of(answer)), (400, ""), path)
        self.assertNotIn("/token", self.issuer.requests)
        for path in callback, other_callback:  # Two tabs of one browser.
            self.assertEqual(server.ask("GET", path, Cookie=f"{cookies}; {other}").status, 302)
        self.assertIn("invalid_grant", server.ask("GET", callback, Cookie=cookies).json["detail"])

    def test_failed_logins_name_the_cause(self):
        server = self.start(*CLIENT)
        for token, reason in ("opaque", "not a JWT"), (self.issuer.token(aud="account"), "`aud`"):
            callback, cookies = self.begin(server, token=token)
            self.check_invalid(server.ask("GET", callback, Cookie=cookies), reason)
        denied = f"{callback}&error=access_denied&error_description=Not+you"
        answer = server.ask("GET", denied, Cookie=cookies)
        self.assertEqual((answer.status, answer.json["detail"][-22:]), (403, "access_denied: Not you"))
        self.issuer.is_down = True
        self.assertEqual(server.ask("GET", callback, Cookie=cookies).status, 503)
        self.assertEqual(self.start(port=11).ask("GET", "/login/start").status, 404)

    def test_logins_that_wait_are_limited(self):
        server = self.start(*CLIENT)
        callback, cookies = self.begin(server)
        self.issuer.answers.clear()
        connections = [server.connect() for _ in range(65)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request("GET", callback, headers={"Cookie": cookies})
        self.assertIn(b"too many logins", eventually(lambda: displaced(connections)).read())
        self.issuer.answers.set()

    def test_further_parameters(self):
        params = {"audience": "https://orders.example/?a=b&c", "resource": "urn:orders"}
        server = self.start(*CLIENT, *(f"--oidc-param={name}={value}" for name, value in params.items()))
        callback, cookies = self.begin(server)
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.location).query))
        self.assertEqual(query, {**query, **params})
        self.assertEqual(server.ask("GET", callback, Cookie=cookies).status, 302)
        form = self.issuer.forms[-1]
        self.assertEqual((form["resource"], form.get("audience")), ("urn:orders", None))

    def test_behind_a_proxy(self):
        server = self.start(*CLIENT, "--oidc-scope", "openid api://quorder/orders")
        proxy = {"X_Forwarded_Proto": "https", "X_Forwarded_Host": "orders.example"}
        callback, cookies = self.begin(server, **proxy)
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.location).query))
        self.assertEqual(query, {**query, "redirect_uri": "https://orders.example/login/callback",
                                 "tenant": "1", "scope": "openid api://quorder/orders",
                                 "code_challenge_method": "S256"})
        answer = server.ask("GET", callback, Cookie=cookies, **proxy)
        self.assertIn("; Secure", answer.headers["Set-Cookie"])


class Renewals(JwtTest):
    def log_in(self, server, token, refresh_token):
        started = server.ask("GET", "/login/start")
        callback = self.issuer.authorize(started.headers["Location"], token, refresh_token=refresh_token)
        return server.ask("GET", callback, Cookie=cookies_of(started))

    def renew(self, server, cookies, **headers):
        return server.ask("POST", "/login/renew", Cookie=cookies, **headers)

    def test_any_gateway_renews_a_session(self):
        first, second = self.start(*CLIENT), self.start(*CLIENT, port=11)
        entered = self.log_in(first, self.issuer.token(exp=time.time() + 100), "r 1;ä=")
        self.assertIn("; Path=/login/renew; SameSite=Strict", str(entered.headers))
        self.set_clock(161)
        self.check_invalid(first.ask("GET", "/principal", Cookie=cookies_of(entered)), "expired")
        self.issuer.renewals = {
            "r 1;ä=": {"access_token": self.issuer.token(name="Eva"), "refresh_token": "r-2"},
            "r-2": {"access_token": self.issuer.token(name="Eva B.")}}
        renewed = self.renew(second, cookies_of(entered))
        self.assertEqual(renewed.status, 204, renewed)
        self.assertEqual(self.issuer.forms[-1],
                         {"grant_type": "refresh_token", "refresh_token": "r 1;ä=", "client_id": "page"})
        self.assertEqual(first.ask("GET", "/principal", Cookie=cookies_of(renewed)).json["name"], "Eva")
        again = self.renew(first, cookies_of(renewed))
        self.assertNotIn("quorder_refresh", str(again.headers))  # The browser keeps `r-2`.
        self.assertEqual(first.ask("GET", "/principal", Cookie=cookies_of(again)).json["name"], "Eva B.")

    def test_the_longest_tokens(self):
        server, token = self.start(*CLIENT), self.token_of_size(16384)
        self.issuer.renewals = {"r" * 3900: {"access_token": token, "refresh_token": "s" * 3900},
                                "s" * 3900: {"access_token": token, "refresh_token": "t" * 3901}}
        answer = self.log_in(server, token, "r" * 3900)
        for _ in range(2):
            answer = self.renew(server, cookies_of(answer), User_Agent="x" * 4000)
            self.assertEqual(server.ask("GET", "/principal", Cookie=cookies_of(answer)).status, 200)
        self.assertIn("no refresh token", self.renew(server, cookies_of(answer)).json["detail"])
        self.assertIn("a refresh token is too long", server.log.read_text())

    def test_failed_renewals_name_the_cause(self):
        server = self.start(*CLIENT)
        cookies = cookies_of(self.log_in(server, self.issuer.token(), "r-1"))
        self.assertEqual(self.renew(server, cookies, Origin="https://a.example").status, 403)
        refused = self.renew(server, cookies)
        self.assertEqual((refused.status, refused.json["detail"][-22:]), (401, "renewal: invalid_grant"))
        self.issuer.renewals = {"r-1": {"access_token": self.issuer.token(aud="billing")}}
        self.check_invalid(self.renew(server, cookies), "`aud`")
        self.issuer.is_down = True
        self.assertEqual(self.renew(server, cookies).status, 503)
        self.assertEqual(self.renew(self.start(port=11), cookies).status, 404)

    def test_a_refresh_token_does_not_outlive_its_session(self):
        server = self.start(*CLIENT)
        for answer in (server.ask("POST", "/logout"), self.log_in(server, self.issuer.token(), None),
                       server.ask("POST", "/login", {"token": company.token("till")})):
            self.assertRegex(str(answer.headers), "quorder_refresh=; Path=/login/renew;.*Max-Age=0")
