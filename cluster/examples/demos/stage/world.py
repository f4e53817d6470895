"""The simulated companies' own records, the login, and the requests of simulated people."""

import asyncio
import sqlite3
import time
import uuid
from collections import Counter
from typing import Any

import httpx
import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from quorder import Order

from demos.stage.hosts import PATIENCE_SECONDS, DemoError, Hosts

RETRY_SECONDS = 0.25
JWT_SECONDS = 3600
# For each sum: its parts in the cluster, and in the records of the companies.
Audit = dict[str, tuple[Counter[str], Counter[str]]]


class NoAnswer(DemoError):
    """A request has had no final answer in time."""


def habit(customer: str, habits: dict[int, str]) -> str:
    """Returns how a customer behaves. The habits repeat after twelve customers."""
    kind, _, number = customer.partition("-")
    return habits.get(int(number) % 12, "usual") if kind == "customer" else "visitor"


class World:
    def __init__(self, hosts: Hosts) -> None:
        self.hosts, self.q = hosts, hosts.q
        self.has_ended = False
        self.http = httpx.AsyncClient(timeout=PATIENCE_SECONDS, trust_env=False)
        self.key: Any = ec.generate_private_key(ec.SECP256R1())
        (hosts.data / "login.pem").write_bytes(
            self.key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
        self.db = sqlite3.connect(hosts.data / "outside.sqlite", isolation_level=None)
        self.db.row_factory = sqlite3.Row
        self.db.executescript("""
            PRAGMA synchronous = OFF;
            CREATE TABLE IF NOT EXISTS records (service, key, about, amount, person, text,
                                                UNIQUE (service, key));
            CREATE INDEX IF NOT EXISTS by_person ON records (person);
            CREATE TABLE IF NOT EXISTS keys (key PRIMARY KEY, content);""")

    def claim_key(self, key: str, content: str) -> bool:
        """Returns False if the key has come with other content before, even for another service."""
        self.db.execute("INSERT OR IGNORE INTO keys VALUES (?, ?)", (key, content))
        [first] = self.db.execute("SELECT content FROM keys WHERE key = ?", (key,)).fetchone()
        return bool(first == content)

    def record(self, service: str, key: str, about: str, amount: int = 1, to: str = "",
               text: str = "") -> None:
        """Like a real provider, ignores a repeated key, and cannot recognise any other duplicate."""
        self.db.execute("INSERT OR IGNORE INTO records VALUES (?, ?, ?, ?, ?, ?)",
                        (service, key, about, amount, to, text))

    def reference(self, service: str, key: str) -> str | None:
        row = self.db.execute("SELECT rowid FROM records WHERE service = ? AND key = ?", (service, key))
        return next((f"R-{number}" for number, in row), None)

    def sums(self, service: str) -> Counter[str]:
        rows = self.db.execute("SELECT about, sum(amount) FROM records WHERE service = ? GROUP BY about",
                               (service,))
        return Counter({about: amount for about, amount in rows})

    def sign(self, role: str, person: str) -> str:
        return jwt.encode({"iss": "demo", "aud": "quorder", "role": role, "sub": person,
                           "exp": int(time.time()) + JWT_SECONDS}, jwt.Key.load(self.key, "ES256"), "ES256")

    async def request(self, method: str, url: str, **options: Any) -> httpx.Response:
        """Repeats a request until its answer is final."""
        for _ in range(int(PATIENCE_SECONDS / RETRY_SECONDS)):
            try:
                response = await self.http.request(method, url, **options)
                if response.status_code < 500 and response.status_code != 429:
                    return response
            except httpx.TransportError:
                pass
            finally:
                if self.has_ended:  # Older versions of httpx can swallow a cancellation while they connect.
                    raise asyncio.CancelledError
            await asyncio.sleep(RETRY_SECONDS)
        raise NoAnswer(f"{url} does not respond")

    async def post(self, role: str, person: str, path: str, **body: Any) -> bool:
        """Sends a request twice, like a double click. Returns whether it was accepted."""
        url = self.hosts.urls["owners" if path.startswith("/orders/") else "backend"] + path
        headers = {"Authorization": f"Bearer {self.sign(role, person)}", "Idempotency-Key": uuid.uuid4().hex}
        for _ in range(2):
            response = await self.request("POST", url, json=body, headers=headers)
        if response.status_code not in (200, 402, 404, 409, 412):
            raise DemoError(f"{url} returned {response.status_code}: {response.text}")
        return response.is_success

    async def send(self, role: str, person: str, order: Order, event: str, **attributes: Any) -> bool:
        """Sends an event as an owner."""
        return await self.post(role, person, f"/orders/{order.id}/events/{event}", attributes=attributes)
