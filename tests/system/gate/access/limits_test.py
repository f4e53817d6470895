"""
Goal: one client of a gateway for owners cannot use up the gateway, the store or a node.
Method: one client reaches each limit, and another one is still served.
"""

import socket

import pytest

import harness
from harness import eventually
from system.gate import market
from system.gate.market import MARKER, TRIP


class Limits(market.MarketTest):
    def test_bodies(self):
        self.market.create("b-1", customer="b")
        self.assertEqual(self.send("b", "b-1", "change", {"attributes": {"address": "ü" * 8000}}).status, 200)
        self.assertEqual(self.send("b", "b-1", "change", Content_Length="65537").status, 413)
        self.assertEqual(self.send("b", "b-1", "change", iter([b" " * 65537])).status, 413)
        self.assertEqual(self.gate.ask("GET", "/livez", Content_Length="65537").status, 413)

    def test_writes(self):
        self.market.create("w-1", customer="w", driver="w")
        body = {"attributes": {"address": "x" * 15000}}
        answers = [self.send("w", "w-1", "change", body) for _ in range(80)]
        self.assertEqual({one.status for one in answers[:65]}, {200})
        self.assertIn("Retry-After", next(one for one in answers if one.status == 429).headers)
        self.assertEqual(self.get("w", "/orders/w-1").status, 200)
        self.assertEqual(self.send("w driver", "w-1", "deliver").status, 200)

    def test_many_versions_store_one_refusal(self):
        self.market.create("v-1", customer="v")
        tags = ", ".join(f'"{n}"' for n in range(2, 18))
        self.assertEqual(self.send("v", "v-1", "change", If_Match=tags).status, 412)
        self.assertEqual(len(self.market.call("order.refusals", id="v-1")["refusals"]), 1)

    def test_addresses_behind_proxies(self):
        server = self.other_gate("--owners", "--trusted-proxy", "127.0.0.1", "--trusted-proxy", "10.0.0.0/9",
                                 "--address-requests-per-minute", "1")
        cases = (("192.0.2.1", 404), ("192.0.2.1:4711", 429), ("192.0.2.9, 192.0.2.1, 10.127.0.1", 429),
                 ("192.0.2.1, 10.128.0.1", 404), ("2001:db8::1", 404), ("[2001:db8::2]:80", 429),
                 ("192.0.2.8, unknown", 429))  # The harness has used the allowance of the proxy itself.
        for number, (forwarded, status) in enumerate(cases):
            self.assertEqual(server.ask("OPTIONS", "/orders/x", X_Forwarded_For=forwarded).status, 204)
            answer = server.ask("GET", "/orders/x", X_Forwarded_For=forwarded,
                                Authorization=self.bearer(f"user-{number}"))
            self.assertEqual(answer.status, status, forwarded)

    def test_other_clients_cannot_choose_their_address(self):
        server = self.other_gate("--owners", "--trusted-proxy", "::1", "--requests-per-minute", "1")
        self.assertEqual(server.ask("GET", "/x", X_Forwarded_For="192.0.2.1").status, 429)
        for values in ["proxy.example"], ["10.0.0.0/33"], ["::1"] * 65:
            done = harness.run([server.program, *(f"--trusted-proxy={one}" for one in values)],
                               capture_output=True, check=False)
            self.assertEqual(done.returncode, 2)

    def test_unverified_addresses(self):
        server = self.other_gate("--owners", "--oidc-actor", "email")
        for verified, status in (True, 200), (None, 200), (False, 401), ("false", 401):
            jwt = self.market.jwt("u", email="ida@shop.example", email_verified=verified)
            self.assertEqual(server.ask("GET", "/orders?machine=trip", Authorization=f"Bearer {jwt}").status,
                             status)


class UnreadLists(market.MarketTest):
    """An app on a stalled network asks for lists that do not fit into the sockets' buffers."""

    OPEN_MAX, PATH = 32, "/orders?machine=trip&limit=1000"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.create_orders("u")

    @classmethod
    def create_orders(cls, who):
        attributes = {"customer": who, "driver": who, "address": "x" * 8000, f"{MARKER}_margin": 0}
        cls.market.call("order.batch", atomic=False, operations=[
            {"op": "create", "id": f"{who}-{n}", "machine": "trip", "attributes": attributes}
            for n in range(100)])

    def begin_request(self, who, headers=""):
        phone = self.enterContext(socket.socket())
        phone.settimeout(harness.HANG)
        phone.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        phone.connect(("127.0.0.1", self.gate.port))
        phone.sendall(f"GET {self.PATH} HTTP/1.1\r\nHost: [::1]\r\n{headers}"
                      f"Authorization: {self.bearer(who)}\r\n\r\n".encode())
        return phone, int(phone.recv(12)[9:])

    def leave_unread(self, who):
        """Returns the connections that got a list, and the status of the first one that did not."""
        phones = []
        while (begun := self.begin_request(who))[1] == 200:
            phones.append(begun[0])
        return phones, begun[1]


class OpenRequests(UnreadLists):
    def test_one_owner_reaches_the_limit(self):
        stream = self.socket("u")  # It does not count.
        phones = [self.begin_request("u", "Content-Length: 1\r\nExpect: 100-continue\r\n")[0]
                  for _ in range(self.OPEN_MAX)]
        for refused in self.get("u", "/orders/u-0"), self.send("u", "u-0", "change", {}):
            self.assertEqual((refused.status, refused.json["code"], refused.json["applied"],
                              refused.headers["Retry-After"]), (429, "overloaded", False, "1"))
        self.assertEqual(self.get("v", self.PATH).status, 200)
        self.assertEqual((stream.status, self.socket("u").status), (101, 101))
        phones[0].close()
        eventually(lambda: self.get("u", "/orders/u-0").status == 200, what="a free place")

    def test_one_owner_gets_a_share_of_the_memory(self):
        phones, _ = self.leave_unread("u driver")
        refused = self.get("u driver", self.PATH)
        self.assertEqual((refused.status, refused.json["code"], refused.headers["Retry-After"]),
                         (429, "overloaded", "1"))
        self.assertEqual(self.get("u driver", "/orders/u-0").status, 200)
        self.assertEqual(self.get("u", self.PATH).status, 200)
        phones[0].close()
        text = eventually(lambda: (page := self.get("u driver", self.PATH)).status == 200 and page.text,
                          what="a free share")
        self.assertEqual(len(phones), (8 << 20) // len(text))


@pytest.mark.no_asan("the sanitizer keeps freed memory")
class Memory(UnreadLists):
    def test_unread_lists_of_many_owners(self):
        size, phones = len(self.get("u", self.PATH).text), []
        before = self.gate.resident_bytes()
        for number in range(16):
            self.create_orders(f"w{number}")
            for kind in "customer", "driver", "all":
                unread, status = self.leave_unread(f"w{number} {kind}")
                phones += unread
        self.assertEqual(status, 503)
        self.assertAlmostEqual(len(phones) * size, 64 << 20, delta=2 * size)
        self.assertLess((self.gate.resident_bytes() - before) / len(phones) / size, 1.5)
        self.assertEqual(self.get("u", self.PATH).headers["Retry-After"], "1")
        self.assertEqual((self.get("u", "/orders/u-0").status, self.send("u", "u-0", "change", {}).status,
                          self.socket("u").status), (200, 200, 101))
        for phone in phones:
            phone.close()
        eventually(lambda: self.get("u", self.PATH).status == 200, what="free memory")


class Reads(market.MarketTest):
    def create(self, prefix, count, customer, machine="trip"):
        ids = [f"{prefix}-{n}" for n in range(count)]
        self.market.call("order.batch", atomic=False, operations=[
            {"op": "create", "id": one, "machine": machine, "state": "DONE",
             "attributes": {"customer": customer, f"{MARKER}_margin": 0}} for one in ids])
        return ids

    def test_pages_beyond_the_rate_arrive_later(self):
        ids = self.create("p", 600, "p")
        socket = self.socket("p", "&from_seq=1", self.other_gate("--owners", "--requests-per-second", "1"))
        self.assertEqual([socket.next()["data"]["id"] for _ in ids], ids)

    def test_the_work_of_a_read_does_not_grow_with_other_orders(self):
        source = TRIP.replace("machine: trip", "machine: old")
        loose = source.replace(source[source.index("owners:"):source.index("resources:")], "")
        self.market.call("machine.put", source=loose.replace("indexed: true", "indexed: loose", 1))
        self.market.call("machine.put", source=source.replace("version: 1", "version: 2"))
        self.market.create("first", "old", customer="ab")
        self.market.create("early", customer="ab")
        ids = self.create("own", 300, "ab")
        for batch in range(21):
            self.create(f"{MARKER}-{batch}", 1000, "A-B", "old")
        self.market.create("last", "old", customer="ab")
        self.market.assign("early")
        with self.market.connect(self.market.token("customer")) as connection:
            page = connection.call("feed.read", owner="ab", machines=["trip"], from_seq=1, limit=1000)
        self.assertEqual([one["id"] for one in page["events"]], ["early", *ids, "early"])
        for descending, wanted in ("false", [["first"], ["last"]]), ("true", [["last"], ["first"]]):
            path = f"/orders?machine=old&descending={descending}"
            first = eventually(lambda: (one := self.get("ab", path)).status == 200 and one)
            pages = first.json, self.get("ab", f"{path}&cursor={first.json['cursor']}").json
            self.assertEqual([[order["id"] for order in one["orders"]] for one in pages], wanted)
            self.assertNotIn(MARKER, first.text)

    def test_without_a_node_no_address_is_shown(self):
        self.cluster.kill(1)
        self.addCleanup(self.cluster.restart, 1)
        self.assertEqual(self.gate.ask("GET", "/readyz").text, "the cluster is not available\n")
