"""
Goal: streams work over WebSocket as docs/reference/streams.md describes, with and without TLS.
Method: the package `websockets`, and `quorder/browser` in Chromium.
"""

import base64
import contextlib
import itertools
import json
import re
import time

import pytest
from websockets.frames import Opcode

import harness
from harness import eventually, gate
from harness.browser import Browser
from harness.websocket import WebSocket
from system.gate import issuer, market


def after(message):
    epoch, seq = message["id"].split("-")
    return f"&epoch={epoch}&from_seq={int(seq) + 1}"


class Plain(market.MarketTest):
    options = ("--public-resources", "stock", "--allow-origin", "capacitor://localhost", "--threads", "2",
               "--streams-per-address", "3")

    def test_both_protocols_have_the_same_events_and_losses(self):
        socket = self.socket("a driver")
        old, new = self.follow("a driver"), self.follow("a driver", "&notices=true")
        self.assertEqual(socket.next(skip=["position"])["event"], "ready")
        self.assertEqual([new.next()[0], new.next()[0]], ["position", "ready"])
        order = 'a"}\\ü'
        self.market.create(order, driver="a", address="Graz\n\nevent: gone\ndata: {}")
        self.market.assign(order, driver="b")
        self.market.create("a-2", driver="a")
        self.send("a driver", "a-2", "decline")
        messages = [tuple(socket.next().values()) for _ in range(4)]
        self.assertEqual([one[::2] for one in messages[1::2]],
                         [("gone", {"id": order}), ("gone", {"id": "a-2"})])
        events = (one for one in iter(new.next, None) if one[0] != "position")
        self.assertEqual([next(events) for _ in messages], messages)
        self.assertEqual([old.next(), old.next()], messages[::2])

    def test_an_upgrade_is_counted(self):
        name = 'quorder_gate_requests_total{method="GET",route="/feed",status="101"}'
        before = self.gate.metrics().get(name, 0)
        self.socket("m driver")
        eventually(lambda: self.gate.metrics().get(name) == before + 1)

    def test_another_epoch_does_not_reveal_a_lost_order(self):
        live = self.socket("p driver")  # Keeps the events in the gateway's window.
        self.market.create("p-1", driver="p")
        self.market.assign("p-1", driver="other")
        self.assertEqual([live.next()["event"], live.next()["event"]], ["order", "gone"])
        resumed = self.socket("p driver", "&epoch=1&from_seq=1")
        self.assertEqual(resumed.next()["event"], "position_lost")
        self.market.create("p-2", driver="p")
        self.assertEqual(resumed.next()["data"]["id"], "p-2")

    def test_an_owner_in_another_role_keeps_the_order(self):
        self.market.create("k-1", driver="k", customer="k")
        socket = self.socket("k all")
        self.market.assign("k-1", driver="other")
        self.market.assign("k-1", customer="other")
        self.assertEqual([socket.next()["event"], socket.next()["event"]], ["order", "gone"])

    def test_origins_rights_and_levels(self):
        path = "/resources/stock?watch=mug"
        with WebSocket(self.gate, path, Origin="capacitor://localhost") as socket:
            self.assertEqual(socket.next(), {"event": "level", "id": None,
                                             "data": {"name": "mug", "available": market.NUMBER}})
        for origin in "https://other.example", f"capacitor://{self.gate.listen}", "null":
            self.assertEqual(WebSocket(self.gate, path, Origin=origin).status, 403)
        self.assertEqual(WebSocket(self.gate, "/feed?machine=trip").status, 401)
        self.assertEqual(self.socket("o unmapped").status, 403)
        self.assertEqual(self.gate.ask("GET", path, Upgrade="websocket").status, 400)

    def test_a_lost_connection_frees_its_place(self):
        sockets = [self.socket("l") for _ in range(4)]
        self.assertEqual([one.status for one in sockets], [101, 101, 101, 429])
        sockets[0].socket.close()
        eventually(lambda: self.socket("l").status == 101)

    def test_the_gateway_ends_a_closed_connection(self):
        sockets = [self.socket("z") for _ in range(3)]
        sockets[0].protocol.send_close(1000)
        next(sockets[0].frames(Opcode.CLOSE))
        self.assertEqual(sockets[0].socket.recv(1), b"")
        eventually(lambda: self.socket("z").status == 101)

    def test_frames_of_clients(self):
        polite, talking, flooding, invalid = (self.socket(f"f-{n}") for n in range(4))
        polite.protocol.send_ping(b"there?")
        self.assertEqual(next(polite.frames(Opcode.PONG)), b"there?")
        polite.protocol.send_close(1000)
        talking.protocol.send_text(b"cancel")
        for _ in range(100):
            flooding.protocol.send_pong(b"x" * 125)
        invalid.socket.sendall(b"\x81\x00")  # Not masked.
        self.assertEqual([one.end()[0] for one in (polite, talking, flooding, invalid)],
                         [1000, 1003, 1008, 1002])
        next(self.socket("f").frames(Opcode.PING))

    def test_slow_readers_miss_nothing_and_do_not_prevent_a_stop(self):
        self.market.create("s-1", customer="s")
        slow = self.socket("s")
        self.socket("s")  # Never reads.
        for number in range(150):
            self.market.assign("s-1", address=f"{number:15000}")
        self.assertEqual([int(slow.next()["data"]["attributes"]["address"]) for _ in range(150)],
                         list(range(150)))
        self.assertEqual(self.gate.stop(), 0)
        self.gate.start()

    def test_the_limit_of_open_files(self):
        small = self.other_gate("--owners", "--threads", "1", tls=self.tls,
                                launcher=("prlimit", "--nofile=192"))
        sockets = []

        def is_rejected():
            try:
                sockets.append(self.socket(f"n-{len(sockets)}", server=small))
            except TimeoutError:
                raise
            except (OSError, AssertionError):  # The gateway has closed the connection.
                return True
            return sockets[-1].status == 503

        # An upgrade briefly holds further files, so a single rejection can precede the lasting limit.
        self.assertTrue(any(all(is_rejected() for _ in range(4)) for _ in range(96)))
        self.assertGreater(len(sockets), 96 / 3, "a WebSocket needs only one file")
        self.assertEqual(small.log.read_text().count("limit of 192 open files; raise it"), 1)
        self.assertEqual(small.ask_monitor("/metrics").status, 200)
        self.market.create("n-1", customer="n-0")
        self.assertEqual(sockets[0].next()["data"]["id"], "n-1")
        for one in sockets:
            one.socket.close()
        eventually(lambda: not is_rejected())

    def test_data_before_the_upgrade(self):
        connection = self.enterContext(contextlib.closing(self.gate.connect()))
        connection.send(b"GET /resources/stock?watch=mug HTTP/1.1\r\nHost: [::1]\r\nConnection: Upgrade\r\n"
                        b"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                        b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n\x88\x80\0\0\0\0")
        connection.sock.sendall(b"\x88\x80\0\0\0\0")
        self.assertRegex(connection.sock.makefile("rb").read(),
                         b"(?s)^HTTP/1.1 101 .*data before the upgrade$")


class Secure(Plain):
    tls = True


class Silence(gate.GateTest):
    machines = ("order@1", "order@2")

    def messages(self, socket):
        """Returns the events that have arrived."""
        socket.protocol.send_ping(b"")
        frames = itertools.takewhile(lambda one: one.opcode != Opcode.PONG, iter(socket.read, None))
        return [json.loads(one.data)["event"] for one in frames if one.opcode == Opcode.TEXT]

    def test_streams_look_alive_only_while_the_cluster_answers(self):
        paths = "/feed?notices=true", "/resources/stock?watch=mug"
        feed, stock = (self.enterContext(WebSocket(self.gate, path)) for path in paths)
        events, levels = (self.enterContext(contextlib.closing(gate.Watch(self.gate, path)))
                          for path in paths)
        self.assertEqual(levels.next()[0], "mug")
        self.cluster.kill_at_once([2, 3])  # Node 1 still answers `feed.read`.
        while events.response.readline() != b": here\n":
            pass
        for socket in feed, stock:
            self.messages(socket)
        self.assertEqual([events.response.readline() for _ in range(3)], [b"\n", b": here\n", b"\n"])
        self.assertEqual([levels.response.readline() for _ in range(4)], [b"\n", b": here\n"] * 2)
        self.assertEqual([self.messages(feed), self.messages(stock)], [[], []])
        self.cluster.start()
        self.assertEqual(feed.next(skip=())["event"], "position")
        self.assertEqual(stock.next(skip=()), {"event": "alive", "id": None, "data": {}})
        self.assertIn(b"event: position\n", iter(events.response.readline, b""))


class Renames(market.MarketTest):
    def test_an_order_of_an_older_version_loses_its_owner(self):
        self.market.create("o-1", driver="a")
        source = re.sub(r"(is: |accepts: \[|set: \{)driver|driver(?=: +\{type)", r"\1courier", market.TRIP)
        self.market.call("machine.put", source=source.replace(
            "version: 1", "version: 2\nmigrate: {attributes: {driver: courier}}"))
        socket = self.socket("a driver")
        self.market.assign("o-1", driver="b")
        self.assertEqual(socket.next()["event"], "gone")


class Endings(market.MarketTest):
    def test_no_event_is_lost_while_the_jwt_is_renewed(self):
        first = self.socket("e", exp=time.time() + 5)
        position = first.next(skip=())
        self.assertEqual(first.end(), (4401, "the JWT has expired"))
        self.market.create("e-1", customer="e")
        self.assertEqual(self.socket("e", after(position)).next()["data"]["id"], "e-1")

    def test_only_the_streams_of_a_revoked_key_end(self):
        old_key, new_key = self.market.key, issuer.Key(None, "EC")

        def publish(*keys):
            draft = self.market.key_file.with_name("draft")
            draft.write_text("".join(key.pem() for key in keys))
            draft.replace(self.market.key_file)

        revoked = self.socket("r")
        events = gate.Watch(self.gate, "/feed?machine=trip", Authorization=self.bearer("r"))
        publish(old_key, new_key)
        self.market.key = new_key
        kept = self.socket("r")
        publish(new_key)
        self.assertEqual(revoked.end(), (4401, "the key of the JWT was revoked"))
        self.market.create("r-1", customer="r")
        self.assertEqual(kept.next()["data"]["id"], "r-1")
        self.assertNotIn(b"r-1", events.response.read())

    def test_the_full_gateway_and_a_lost_right(self):
        full, bearer = self.other_gate(), f"Bearer {self.market.token('staff')}"
        sockets = [WebSocket(full, path, Authorization=bearer)
                   for path in ("/feed?id=t-1&times=iso", "/resources/stock?watch=mug")]
        self.market.create("t-1")
        self.assertIsInstance(sockets[0].next()["data"]["at"], str)
        self.assertEqual(sockets[1].next()["event"], "level")
        self.market.call("access.put", name="staff", may=["write"])
        self.assertEqual([one.end()[0] for one in sockets], [1000, 1000])


@pytest.mark.needs("chromium")
class Outages(market.MarketTest):
    nodes = 3
    tls = True

    def change(self, version):
        eventually(lambda: self.send("c", "c-1", "change", Idempotency_Key=str(version)).status == 200)

    def open_app(self):
        browser = Browser()
        self.addCleanup(browser.end)
        browser.call("Security.setIgnoreCertificateErrors", ignore=True)
        browser.look_at(f"https://{self.gate.listen}/livez")
        module = base64.b64encode((harness.ROOT / "src/client/node/browser.js").read_bytes()).decode()
        browser.run(f"""var view; import('data:text/javascript;base64,{module}').then(({{owner}}) =>
            owner(location.origin, () => {json.dumps(self.market.jwt('c'))})
                .orders({{machine: 'trip'}}, (latest) => view = latest))""")
        eventually(lambda: browser.run("view?.live"))
        return browser

    def test_a_restart_and_the_loss_of_the_leader(self):
        self.market.create("c-1", customer="c")
        self.cluster.caught_up()
        browser, socket = self.open_app(), self.socket("c")
        self.change(2)
        last = socket.next()
        self.gate.process.terminate()
        self.assertEqual(socket.end(), (1001, "the gateway is stopping"))
        self.assertEqual(self.gate.process.wait(), 0)
        self.market.assign("c-1")
        self.gate.start()
        socket = self.socket("c", after(last))
        self.change(4)
        self.cluster.kill(self.cluster.leader())
        self.change(5)
        self.assertEqual([one["data"]["version"] for one in (last, *(socket.next() for _ in range(3)))],
                         [2, 3, 4, 5])
        eventually(lambda: browser.run("view.live && view.orders[0].version") == 5)
