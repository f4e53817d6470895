"""Customers whose apps keep a live list. They resume their streams and apply each event, as
docs/reference/streams.md allows. A new list after each message would hide a lost event."""

import contextlib
import json
import urllib.parse

from websockets.frames import Opcode

import harness
from harness.websocket import WebSocket
from production import journal
from production.shop import web

JWT_SECONDS = (30, 3600)  # The expiry of a short one would also end a stream that hangs.
NO_KEYS_RETRY = "10"  # The header Retry-After of a gateway without the provider's keys.
FIRST_MESSAGE_SECONDS = 5


class Patience:
    """Limits the wait for a message, as docs/reference/streams.md advises. Keep-alives do not count."""

    def __init__(self, socket):
        self.socket, self.until = socket, journal.now() + FIRST_MESSAGE_SECONDS

    def read(self, function):
        self.socket.settimeout(max(self.until - journal.now(), 0.001))
        return function()

    def renew(self):
        self.until = journal.now() + web.SILENCE_SECONDS


class Customer:
    def __init__(self, site, number):
        self.site, self.name, self.prefers_websocket = site, f"c-{number}", number % 2 == 0
        self.jwt_seconds = JWT_SECONDS[number // 2 % 2]
        self.server = web.Server(f"{site.proxy.ip}:443", site.tls)
        self.orders, self.position, self.lost_positions = {}, "", 0
        journal.repeat(self.follow, 0.5)

    def jwt(self):
        return self.site.provider.token(sub=self.name, kind="customer",
                                        exp=int(self.site.clock.now()) + self.jwt_seconds)

    def cancel(self, order):
        """Returns whether the order was cancelled."""
        # nginx repeats only reads. So the app repeats an event that has reached a gateway without keys.
        while True:
            answer = self.server.ask(self.jwt(), f"/orders/{order}/events/cancel", {}, order,
                                     allowed=(200, 404, 409, 502, 503))
            if answer.status < 500:
                return answer.status == 200
            has_no_keys = answer.headers["Retry-After"] == NO_KEYS_RETRY and journal.has_fault()
            if not has_no_keys:
                raise web.BadStatus(f"{order}: {answer}")
            harness.pause(0.1)

    def load_list(self):
        orders, cursor = {}, ""
        while cursor is not None:
            page = self.server.ask(self.jwt(), f"/orders?machine=sale&limit=500{cursor}").json
            orders |= {one["id"]: (one["version"], one["state"]) for one in page["orders"]}
            cursor = page["cursor"] and f"&cursor={urllib.parse.quote(page['cursor'])}"
        self.orders = orders

    def read_websocket(self, path):
        # The harness asserts that a WebSocket stays open. An app reconnects.
        with contextlib.suppress(AssertionError), WebSocket(self.server, path) as socket:
            if socket.status != 101:
                raise web.BadStatus(socket.status)
            patience = Patience(socket.socket)
            while (frame := patience.read(socket.read)).opcode != Opcode.CLOSE:
                if frame.opcode == Opcode.TEXT:
                    yield json.loads(frame.data)
                    patience.renew()

    def read_server_sent_events(self, path):
        with contextlib.closing(self.server.connect()) as connection:
            connection.request("GET", f"{path}&notices=true")
            socket = connection.sock
            response, fields = connection.getresponse(), {}
            if response.status != 200:
                raise web.BadStatus(response.status)
            patience = Patience(socket)
            while line := patience.read(response.readline):
                name, _, fields[name] = line.decode().rstrip("\n").partition(": ")
                if line == b"\n":
                    if "data" in fields:
                        yield fields | {"data": json.loads(fields["data"])}
                        patience.renew()
                    fields = {}

    def handle(self, message):
        kind, data = message["event"], message["data"]
        if kind == "ready":
            self.load_list()
        elif kind == "position_lost":
            self.lost_positions += 1
        elif kind == "order":
            self.orders[data["id"]] = max(self.orders.get(data["id"], ()), (data["version"], data["to"]))
        if message.get("id"):
            epoch, seq = message["id"].split("-")
            self.position = f"&epoch={epoch}&from_seq={int(seq) + 1}"

    def follow(self):
        read = self.read_websocket if self.prefers_websocket else self.read_server_sent_events
        since, day = journal.now(), self.site.clock.day
        try:
            for message in read(f"/feed?machine=sale&access_token={self.jwt()}{self.position}"):
                since, day = journal.now(), self.site.clock.day
                self.handle(message)
        except web.FAILURES as error:
            if day == self.site.clock.day:  # Otherwise the JWT has expired on its way.
                journal.report_failed_call("a customer's stream", since, error)
