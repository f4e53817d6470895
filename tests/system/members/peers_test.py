"""
Goal: a forwarded request is executed once, and never after its timeout. If the link to the leader
breaks, the outcome of a write is unknown and a read fails with `unavailable`.
Method: put a proxy in front of each node, at the address that the other members know. The proxies
can delay the messages between members or close their links.
"""

import socket
import threading

import harness
from harness import Refused, eventually


class Links:
    """Controls the links between members in all proxies."""

    def __init__(self):
        self.lock = threading.Lock()
        self.sockets = set()  # Sockets of the links.
        self.other_openings = []  # The first bytes of all other connections.
        # While this is not set, messages between members wait in the proxies.
        self.flows = threading.Event()
        self.flows.set()

    def close_all(self):
        with self.lock:
            for one in self.sockets:
                shut(one)
            self.sockets.clear()


def shut(one):
    try:
        one.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass  # Already closed.


class Proxy:
    """Listens at the known address of a node, and forwards connections to its real address."""

    def __init__(self, links, known, real):
        self.links = links
        self.real = real
        host, port = known.rsplit(":", 1)
        self.listener = socket.create_server((host, int(port)), backlog=128)
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        shut(self.listener)
        self.listener.close()

    def accept(self):
        while True:
            try:
                taken, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.serve, args=(taken,), daemon=True).start()

    def serve(self, taken):
        """Forwards in both directions until one side closes."""
        host, port = self.real.rsplit(":", 1)
        try:
            with taken, socket.create_connection((host, int(port))) as onward:
                first = taken.recv(1 << 16)
                link = first.startswith(harness.LINK_OPENING)
                if link:
                    with self.links.lock:
                        self.links.sockets.update((taken, onward))
                else:
                    self.links.other_openings.append(first)
                for one in (taken, onward):
                    one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                onward.sendall(first)
                flows = self.links.flows if link else None
                back = threading.Thread(target=forward, args=(onward, taken, flows), daemon=True)
                back.start()
                forward(taken, onward, flows)
                back.join()
        except OSError:
            pass


def forward(source, target, flows):
    try:
        while data := source.recv(1 << 16):
            if flows is not None:
                flows.wait()
            target.sendall(data)
    except OSError:
        pass
    shut(source)
    shut(target)


class BehindProxies(harness.Test):
    machines = (harness.TOGGLE,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.links = Links()
        for n in cls.cluster.all():
            cls.cluster.kill(n)
            proxy = Proxy(cls.links, cls.cluster.address(n), cls.real(n))
            cls.addClassCleanup(proxy.close)
            cls.cluster.restart(n, "--listen", cls.real(n), *cls.flags)
        cls.cluster.leader()

    @classmethod
    def real(cls, n):
        return f"127.0.0.1:{cls.cluster.base + 10 + n}"


class Probe:
    """Replaces `Links.flows`. Before a proxy passes on a message, sends a request to each node, until one
    of them answers `not_leader`."""

    def __init__(self, addresses):
        self.addresses = addresses
        self.lock = threading.Lock()
        self.redirect = None  # The address of that node, and the details of its error.

    def wait(self):
        with self.lock:
            for address in self.addresses:
                if self.redirect is None:
                    self.ask(address)

    def ask(self, address):
        try:
            with harness.Connection(address) as connection:
                connection.call("order.create", id="early", machine="toggle", timeout_ms=100)
        except Refused as refused:
            if refused.code == "not_leader":
                self.redirect = address, refused.details
        except harness.Gone:
            pass  # The node has not started yet.


class LeaderIsNotReady(BehindProxies):
    def test_follower_without_a_level_names_the_leader(self):
        """After a power cut, the stores are empty, so no member knows the cluster's level. The followers
        learn of the new leader before it accepts forwarded requests."""
        nodes = {self.real(n): n for n in self.cluster.all()}
        self.cluster.kill_at_once(self.cluster.all())
        probe = self.links.flows = Probe(list(nodes))
        for n in self.cluster.all():
            (self.cluster.data(n) / "committed").unlink(missing_ok=True)
            self.cluster.restart(n, "--listen", self.real(n))
        self.cluster.leader()
        self.assertEqual([first for first in self.links.other_openings if b"peer." in first], [])
        self.assertIsNotNone(probe.redirect)
        follower, details = probe.redirect
        self.assertIs(details["applied"], False)
        self.assertIn(self.cluster.number(details["leader"]), self.cluster.others(nodes[follower]))
        with self.cluster.at(nodes[follower]) as client:
            client.call("order.create", id="later", machine="toggle")


class Peers(BehindProxies):
    flags = ("--election-ms", "5000")  # The leader stays the same while messages are delayed.

    def run_with_delays(self, check):
        """Runs `check(order)`, which delays messages, with a connection to a follower. Repeats it with
        another order if the delay has caused an election."""
        def attempt(turn):
            self.leader = self.cluster.leader()
            with self.cluster.connect(self.cluster.others(self.leader)[0]) as self.connection:
                try:
                    check(f"{check.__name__}-{turn}")
                finally:
                    self.links.flows.set()

        self.cluster.repeat_after_elections(attempt)

    def create_and_delay(self, name):
        """Creates an order through the follower's link to the leader, then delays all messages between
        members."""
        def made():
            try:
                return self.connection.call("order.create", id=name, machine="toggle",
                                            request_id="begin")
            except Refused as refused:
                self.assertIn(refused.number, harness.TRY_AGAIN)
                return None

        eventually(made, what="a link to the leader")
        self.links.flows.clear()

    def events(self, name):
        return [e["request_id"] for e in self.cluster.history(self.leader, name)[1:]]

    def test_delayed_request_is_not_executed_after_its_timeout(self):
        """The client has given up, so it does not expect the write to take effect any more."""
        self.run_with_delays(self.check_late_request)

    def check_late_request(self, order):
        self.create_and_delay(order)
        write = {"id": order, "event": "go"}
        ids = self.connection.send_many([
            ("order.transition", dict(write, request_id="late", timeout_ms=2000)),
            ("order.transition", dict(write, request_id="in-time", timeout_ms=60000))])
        self.assertIsNone(self.refused(302, self.connection.wait, ids[0])["applied"])
        self.links.flows.set()
        # This request follows the expired one on the same link.
        receipt = self.connection.wait(ids[1], 60)
        self.assertEqual(receipt["version"], 2)
        self.assertEqual(self.events(order), ["in-time"])

    def test_link_breaks(self):
        """Requests on the link get correct errors and are not sent again."""
        self.run_with_delays(self.check_broken_link)

    def check_broken_link(self, order):
        self.create_and_delay(order)
        write, read = self.connection.send_many([
            ("order.transition", {"id": order, "event": "go", "request_id": "lost",
                                  "timeout_ms": 60000}),
            ("order.get", {"id": order, "timeout_ms": 60000})])
        # When the ping is answered, the follower has forwarded the earlier requests.
        self.connection.call("ping")
        self.links.close_all()
        self.assertIsNone(self.refused(302, self.connection.wait, write)["applied"])
        self.assertIs(self.refused(301, self.connection.wait, read)["applied"], False)
        self.links.flows.set()
        receipt = self.cluster.at(self.leader).call("order.transition", id=order, event="go",
                                                    request_id="after")
        self.assertEqual(receipt["version"], 2)
        self.assertEqual(self.events(order), ["after"])
