"""An identity provider that a test controls, and a cluster with principals for its users.

A real provider (login_test.py) issues no wrong tokens, and does not fail on demand.
"""

import base64
import functools
import hashlib
import hmac
import http.server
import json
import secrets
import ssl
import sys
import threading
import time
import urllib.parse

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

import harness
from harness import gate


def encode(data):
    data = json.dumps(data).encode() if isinstance(data, (dict, list)) else data
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def encode_number(number, size=None):
    return encode(number.to_bytes(size or (number.bit_length() + 7) // 8, "big"))


class Key:
    """A private key. `members` are further members of its JWK."""

    def __init__(self, kid, kind="RSA", bits=2048, **members):
        self.kid, self.kind, self.members = kid, kind, members
        self.private = (rsa.generate_private_key(65537, bits) if kind == "RSA"
                        else ec.generate_private_key(ec.SECP256R1()))

    def jwk(self):
        numbers = self.private.public_key().public_numbers()
        public = ({"n": encode_number(numbers.n), "e": encode_number(numbers.e)} if self.kind == "RSA" else
                  {"crv": "P-256", "x": encode_number(numbers.x, 32), "y": encode_number(numbers.y, 32)})
        return {"kty": self.kind, "kid": self.kid, **public, **self.members}

    def pem(self, form="SubjectPublicKeyInfo"):
        return self.private.public_key().public_bytes(serialization.Encoding.PEM,
                                                      getattr(serialization.PublicFormat, form)).decode()

    def signature(self, algorithm, data):
        if algorithm == "none":
            return b""
        if algorithm == "HS256":  # With the public key as the secret.
            return hmac.digest(json.dumps(self.jwk()).encode(), data, "sha256")
        digest = hashes.SHA512() if algorithm.endswith("512") else hashes.SHA256()
        if self.kind == "EC":
            pair = utils.decode_dss_signature(self.private.sign(data, ec.ECDSA(digest)))
            return b"".join(number.to_bytes(32, "big") for number in pair)
        scheme = padding.PSS(padding.MGF1(digest), 32) if algorithm == "PS256" else padding.PKCS1v15()
        return self.private.sign(data, scheme, digest)

    def sign(self, claims, **header):
        """Returns a JWT. Members whose value is None are omitted."""
        header = {"alg": "RS256" if self.kind == "RSA" else "ES256", "kid": self.kid, **header}
        signed = ".".join(encode({name: value for name, value in part.items() if value is not None})
                          for part in (header, claims))
        return f"{signed}.{encode(self.signature(header['alg'], signed.encode()))}"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        issuer = self.server
        issuer.requests.append(self.path)
        issuer.answers.wait()
        if issuer.is_down:
            self.answer(503, {})
        elif self.path == "/.well-known/openid-configuration":
            self.answer(200, {"issuer": issuer.url, "jwks_uri": f"{issuer.url}/keys",
                              "authorization_endpoint": f"{issuer.url}/authorize?tenant=1",
                              "token_endpoint": f"{issuer.url}/token", **issuer.discovery})
        else:
            self.answer(200, {"keys": [key.jwk() if isinstance(key, Key) else key for key in issuer.keys]})

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.server.requests.append(self.path)
        self.server.answers.wait()
        self.server.forms.append(form)
        tokens = self.redeem_code(form) if "code" in form else self.server.renewals.get(form["refresh_token"])
        if self.server.is_down:
            self.answer(503, {})
        elif tokens:
            self.answer(200, {**tokens, "token_type": "Bearer"})
        else:
            self.answer(400, {"error": "invalid_grant"})

    def redeem_code(self, form):
        query, tokens = self.server.codes.pop(form["code"], ({}, None))
        challenge = encode(hashlib.sha256(form["code_verifier"].encode()).digest())
        is_right = tokens and (challenge, form.get("redirect_uri"), form["client_id"]) == (
            query["code_challenge"], query["redirect_uri"], query["client_id"])
        return tokens if is_right else None

    def answer(self, status, body):
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


class Issuer(http.server.ThreadingHTTPServer):
    """Publishes `keys`. It hangs while `answers` is cleared, and fails while `is_down` is set.
    `renewals` has the answer to each refresh token, and `forms` the requests for tokens."""

    request_queue_size = 128

    def __init__(self, *keys, certificate=None, host="127.0.0.1"):
        super().__init__((host, 0), Handler)
        self.url = f"{'https' if certificate else 'http'}://{host}:{self.server_port}"
        self.keys, self.requests, self.codes, self.discovery, self.is_down = list(keys), [], {}, {}, False
        self.renewals, self.forms = {}, []
        self.answers = threading.Event()
        self.answers.set()
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, certificate.with_suffix(".key"))
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def handle_error(self, *request):
        if not isinstance(sys.exc_info()[1], OSError):  # Otherwise, a gateway has given up.
            super().handle_error(*request)

    def token(self, key=None, header=None, **claims):
        usual = {"iss": self.url, "aud": "quorder", "sub": "u-1", "groups": ["staff", "support"],
                 "exp": int(time.time()) + 86400}
        return (key or self.keys[0]).sign({**usual, **claims}, **header or {})

    def authorize(self, location, token, **others):
        """Acts as if a user had logged in at `location`. Returns the path of the callback."""
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(location).query))
        code = secrets.token_hex(8) + "+/="
        self.codes[code] = query, {"access_token": token, **others}
        answer = {"code": code, "state": query["state"], "iss": self.url, "session_state": "1"}
        return f"/login/callback?{urllib.parse.urlencode(answer)}"

    def end(self):
        self.answers.set()
        self.shutdown()
        self.server_close()


class Company:
    """A node with access control, and a token file for each principal."""

    PRINCIPALS = {"support": ("--may", "read,write,amend,impersonate"),
                  "screen": ("--may", "read", "--machine", "bench"), "till": ("--may", "read,write")}

    def __init__(self, name, nodes=1):
        self.cluster = harness.Cluster(name, nodes=nodes, flags=harness.CALM)
        self.cluster.stop()
        secret = self.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text(secrets.token_hex(32) + "\n")
        self.cluster.run("start", "--", "--secret-file", str(secret), *harness.CALM)
        self.cluster.leader()
        self.ctl = self.cluster.ctl
        self.administrator = self.ctl("--secret-file", secret, "access", "put", "ann", "--may",
                                      "read,write,amend,operate,admin").stdout.strip()
        self.ctl = functools.partial(self.cluster.ctl, token=self.administrator)
        for principal, rights in self.PRINCIPALS.items():
            self.file(principal).write_text(self.ctl("access", "put", principal, *rights).stdout)
        for machine in "bench", "order@1":
            self.ctl("machine", "put", harness.definition(machine))
        self.ctl("access", "on")

    def file(self, principal):
        return self.cluster.directory / f"{principal}.token"

    def token(self, principal):
        return self.file(principal).read_text().strip()

    def gate(self, issuer_url, *options, **keywords):
        return gate.Gate(self.cluster, "--oidc-issuer", issuer_url, "--oidc-audience", "quorder", *options,
                         "--oidc-map", f"groups:support={self.file('support')}", **keywords)
