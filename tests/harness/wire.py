"""A client of the protocol.

The client is written from include/PROTOCOL.md and uses only the library msgpack. It shares no
code with libquorder or the server, so that a mistake in their encoder cannot remain hidden.

Two exceptions report failures. Refused is an error answer of a node. Gone means that the connection was
closed or that no answer came in time, so the outcome of the requests on this connection is unknown.
"""

import collections
import itertools
import random
import socket
import time

import msgpack

from harness.settings import HANG, pause

IP_BIND_ADDRESS_NO_PORT = 24  # <linux/in.h>: connect() chooses the port, not bind().

# The first bytes of a link, which is a connection from one member to another. They are the start of this
# MessagePack request: [0, 1, "peer.link", [bin 8 ...
LINK_OPENING = b"\x94\x00\x01\xa9peer.link\x91\xc4"

# Errors after which Client repeats a request. If the request was already applied, its request id makes the
# repeat harmless.
TRY_AGAIN = {300, 301, 302, 303, 400}
# Errors that a correct node can return on a slow host, because there was an election or a link between
# members has not been reconnected yet.
UNSETTLED = {300, 301, 302, 303}

# Time limit of a write in seconds. After a kill of all nodes, the leader first has to execute its
# log: 28 s with a debug build on two busy cores.
WRITE_SECONDS = 120.0


class Refused(Exception):
    """An error answer of a node."""

    def __init__(self, error):
        self.number, self.text, self.details = error
        self.code = self.details["code"]
        super().__init__(f"{self.number} {self.code}: {self.text} {self.details}")


class Gone(Exception):
    """The connection was closed, or no answer came in time."""


class Unsettled(AssertionError):
    """A result that is correct only if there was an election, such as error 301 instead of another."""


class Connection:
    """A TCP connection to a node, for use by one thread. Requests can be pipelined."""

    tls = None  # A test with TLS sets the ssl.SSLContext of its connections here, before it opens them.
    token = None  # Likewise, a token that each new connection sends.

    def __init__(self, address, timeout=15.0):
        host, port = address.rsplit(":", 1)
        self.address = address
        self.timeout = timeout
        self.answers = {}
        self.notifications = collections.deque()
        self.last_id = 0
        self.unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
        try:
            self.socket = socket.create_connection((host, int(port)), timeout=timeout)
            if self.tls is not None:
                self.socket = self.tls.wrap_socket(self.socket, server_hostname=host)
        except OSError as error:
            raise Gone(f"{address}: {error}") from error
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if Connection.token:
            self.call("hello", token=Connection.token)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.socket.close()

    def reset(self):
        """Closes the connection with a TCP reset, like a killed client."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        self.socket.close()

    def send_bytes(self, data):
        try:
            self.socket.sendall(data)
        except OSError as error:
            raise Gone(f"{self.address}: {error}") from error

    @staticmethod
    def encode(msgid, method, params):
        return msgpack.packb([0, msgid, method, [params]], use_bin_type=True)

    def send(self, method, params):
        """Sends a request. Returns its msgid, the number by which wait() finds the answer."""
        return self.send_many([(method, params)])[0]

    def send_many(self, requests):
        """Sends requests in a single write to the socket. Returns their msgids."""
        data = b""
        ids = []
        for method, params in requests:
            self.last_id += 1
            ids.append(self.last_id)
            data += self.encode(self.last_id, method, params)
        self.send_bytes(data)
        return ids

    def read_some(self, deadline):
        left = deadline - time.monotonic()
        if left <= 0:
            raise Gone(f"{self.address}: no answer in time")
        try:
            self.socket.settimeout(left)
            data = self.socket.recv(1 << 18)
        except OSError as error:
            raise Gone(f"{self.address}: {error}") from error
        if not data:
            raise Gone(f"{self.address}: closed by the node")
        self.unpacker.feed(data)
        for message in self.unpacker:
            if message[0] == 1:
                self.answers[message[1]] = message
            elif message[0] == 2:
                self.notifications.append(message[1:])
            else:
                raise AssertionError(f"a node sent {message!r}")

    def wait_any(self, ids, timeout=None):
        """Waits for the first answer to one of `ids`. Returns (id, error or None, result)."""
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        while True:
            for msgid in ids:
                if msgid in self.answers:
                    _, _, error, result = self.answers.pop(msgid)
                    return msgid, error, result
            self.read_some(deadline)

    def wait(self, msgid, timeout=None):
        _, error, result = self.wait_any([msgid], timeout)
        if error is not None:
            raise Refused(error)
        return result

    def call(self, method, **params):
        return self.wait(self.send(method, params))

    def notify(self, method, params):
        self.send_bytes(msgpack.packb([2, method, [params]]))

    def wait_notification(self, timeout=None):
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        while not self.notifications:
            self.read_some(deadline)
        return self.notifications.popleft()

    def read_to_end(self, timeout=HANG):
        """Reads until the node closes the connection. Returns the answers, and whether the node closed the
        connection within `timeout`."""
        deadline = time.monotonic() + timeout
        try:
            while True:
                self.read_some(deadline)
        except Gone as gone:
            closed = "closed by the node" in str(gone) or "reset" in str(gone)
        return [self.answers[k] for k in sorted(self.answers)], closed


class Client:
    """Sends each request to any of the nodes, and repeats it until the outcome is known.

    Writes without a request id get one, so that they are applied only once.
    """

    # How often a request of any client had an unknown outcome and was sent again. The receipt (the result
    # of a successful write) of such a request may be marked as a repeat.
    lost = 0
    made_ids = itertools.count(1)

    def __init__(self, addresses, rng=None):
        self.addresses = list(addresses)
        self.rng = rng or random.Random(0)
        self.connection = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def connect(self):
        if self.connection is None:
            self.connection = Connection(self.rng.choice(self.addresses))
        return self.connection

    @classmethod
    def with_request_ids(cls, method, params):
        def named(one):
            return dict({"request_id": f"made-{next(cls.made_ids)}"}, **one)

        if method == "order.batch" and not params["atomic"]:
            return dict(params, operations=[named(one) for one in params["operations"]])
        if method in ("order.create", "order.transition", "order.batch"):
            return named(params)
        return params

    def call(self, method, within=WRITE_SECONDS, **params):
        """Returns the result, or raises Refused after a final rejection."""
        params = self.with_request_ids(method, params)
        deadline = time.monotonic() + within
        unanswered_until = 0.0
        while True:
            sent = time.monotonic()
            lifetime = params.get("timeout_ms", 5000) / 1000 + 0.2
            try:
                return self.connect().call(method, **params)
            except Gone:
                Client.lost += 1
                unanswered_until = sent + lifetime
                self.close()
            except Refused as refused:
                if refused.number not in TRY_AGAIN:
                    # An earlier copy of this request that got no answer can still be applied until its
                    # timeout. So the rejection is final only after that time.
                    if time.monotonic() >= unanswered_until:
                        raise
                    unanswered_until = min(unanswered_until, time.monotonic() + lifetime)
                elif refused.details["applied"] is None:
                    Client.lost += 1
                    unanswered_until = sent + lifetime
                self.close()
            if time.monotonic() > deadline:
                raise AssertionError(f"{method} {params}: outcome unknown after {within} s")
            pause(0.05)


def one_of_many(address, timeout):
    """Connects from a random loopback address, for tests that open thousands of connections. The
    port of a closed connection stays in use for a minute, and 127.0.0.1 would run out of ports."""
    connection = socket.socket()
    connection.settimeout(timeout)
    connection.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
    connection.bind((f"127.1.{random.randrange(256)}.{random.randrange(1, 255)}", 0))
    connection.connect(address)
    return connection


def settled(connection, msgid, method, params):
    """Waits for the answer to a request. If there was an election, repeats the request. So a write must
    have a request id."""
    try:
        return connection.wait(msgid)
    except Refused as refused:
        if refused.number not in UNSETTLED:
            raise
        Client.lost += refused.details["applied"] is None
    with Client([connection.address]) as client:
        return client.call(method, **params)
