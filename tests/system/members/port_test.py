"""
Goal: clients and members share one port. The node recognizes a link, a connection from another
member, by its first bytes, even if they arrive in pieces. Clients that use up all connections do not
keep members out.
Method: run a node with a low limit of open files, so that it accepts few connections, and open
links that do not come from members. The node must answer them like a link or close them, but never
answer them like a client.
"""

import os
import pathlib
import socket
import sys
import threading

import harness
from harness import LINK_OPENING, Gone

FILES = 800
PLACES = FILES // 4  # The number of client connections that a node accepts with this limit of files.
SPARE = 32  # Further connections that the node accepts to find out whether they are links.
# 127.0.0.1 as a number, in the format of /proc/net/tcp.
LOOPBACK = int.from_bytes(socket.inet_aton("127.0.0.1"), sys.byteorder)
HELLO = LINK_OPENING + b"\x40" + bytes(64)  # The start of a link, with an invalid hello message.


class Port(harness.Test):
    nodes = 1
    environment = f"prlimit --nofile={FILES}:{FILES}"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sockets_alone = cls.sockets()

    @classmethod
    def sockets(cls):
        """Returns the number of open sockets of the node."""
        files = f"/proc/{cls.cluster.pid(1)}/fd"
        names = []
        for name in os.listdir(files):
            try:
                names.append(os.readlink(f"{files}/{name}"))
            except FileNotFoundError:
                pass  # Closed in the meantime.
        return sum(name.startswith("socket:") for name in names)

    def connect(self):
        connection = self.cluster.connect(1)
        self.addCleanup(connection.close)
        return connection

    def pieces(self, connection, data, cuts):
        """Sends `data` in pieces that end at `cuts`. The node reads each piece separately."""
        for begin, end in zip([0, *cuts], [*cuts, len(data)]):
            connection.send_bytes(data[begin:end])
            # When the ping is answered, the node has completed an iteration of its event loop.
            self.bystander.call("ping")

    def check_closed_as_link(self, connection):
        """Checks that the node closes the connection without sending an answer in the clients'
        protocol."""
        answer = b""
        connection.socket.settimeout(harness.HANG)
        try:
            while more := connection.socket.recv(1 << 16):
                answer += more
        except ConnectionResetError:
            pass
        self.assertFalse(answer.startswith(b"\x94\x01"), answer)

    def setUp(self):
        # Connections of the previous test count until the node has noticed that they are closed.
        harness.eventually(lambda: self.sockets() <= self.sockets_alone,
                           what="a node without connections")
        self.bystander = self.connect()
        self.bystander.call("ping")

    def tearDown(self):
        self.bystander.call("ping")
        log = self.cluster.log(1).read_text(errors="replace")
        self.assertNotIn("connection_refused", log, "the node mistook a link for a client")

    def test_link_arrives_in_pieces(self):
        every = list(range(1, len(HELLO)))
        for cuts in [[]] + [[i] for i in range(1, len(LINK_OPENING) + 3)] + [every]:
            with self.subTest(cuts=cuts):
                connection = self.connect()
                try:
                    self.pieces(connection, HELLO, cuts)
                except Gone:
                    pass  # The node may close the connection before the last piece.
                self.check_closed_as_link(connection)

    def test_client_request_that_starts_like_a_link(self):
        """A request can begin with the same bytes as a link. When the first different byte arrives, the
        node must still process the bytes before it."""
        table = {  # Requests by the number of first bytes that they share with a link.
            1: b"\x94\x00\x05\xa4ping\x90",
            2: b"\x94\x00\x02\xa9peer.link\x90",
            3: b"\x94\x00\x01\xa4ping\x90",
            4: b"\x94\x00\x01\xa9order.abc\x90",
            10: b"\x94\x00\x01\xa9peer.lost\x90",
            13: b"\x94\x00\x01\xa9peer.link\x90",
            14: b"\x94\x00\x01\xa9peer.link\x91\x80",
        }
        for same, request in table.items():
            self.assertEqual(request[:same], LINK_OPENING[:same])
            for cuts in ([], [same], list(range(1, len(request)))):
                with self.subTest(same=same, cuts=cuts):
                    connection = self.connect()
                    self.pieces(connection, request, cuts)
                    msgid, error, _ = connection.wait_any([1, 2, 5])
                    self.assertEqual(msgid, request[2])
                    self.assertEqual(error and error[0], None if b"ping" in request else 101)
                    self.assertIn("clock", connection.call("ping"))

    def test_only_a_new_connection_can_be_a_link(self):
        """A client cannot turn its connection into a link after the first request."""
        connection = self.connect()
        connection.call("ping")
        connection.send_bytes(LINK_OPENING[:-1] + b"\x80")
        self.refused(101, connection.wait, 1)

    def fill(self):
        """Opens connections until the node's limit is reached, and returns them."""
        clients = [self.bystander]
        while True:
            connection = self.connect()
            try:
                connection.call("ping")
            except Gone:
                self.assertEqual(len(clients), PLACES)
                return clients
            clients.append(connection)

    def test_operator_enters_a_node_that_many_small_clients_fill(self):
        for number, connection in enumerate(self.fill()[1:]):
            connection.call("hello", client=f"pod-{number // 3}")
        with self.assertRaises(Gone):
            self.connect().call("hello", client="another pod")
        ctl = [harness.BUILD / "tools" / "ctl" / "quorderctl", "-e", self.cluster.address(1)]
        self.assertIn(b"pod-1", harness.output([*ctl, "cluster", "connections"]))

    def check_links_are_accepted(self, count):
        links = [self.connect() for _ in range(count)]
        for link in links:
            link.send_bytes(HELLO)
        for link in links:
            self.check_closed_as_link(link)

    def test_clients_do_not_keep_members_out(self):
        clients = self.fill()
        # Rejected links are closed immediately, so they do not use up connections.
        for _ in range(3):
            self.check_links_are_accepted(SPARE)
        # Connections that send nothing do not keep members out either.
        idle = [self.connect() for _ in range(SPARE + 5)]
        self.check_links_are_accepted(SPARE)
        for connection in idle:
            _, closed = connection.read_to_end()
            self.assertTrue(closed)
        for connection in clients:
            self.assertIn("clock", connection.call("ping"))

    def test_too_many_connections(self):
        """The node rejects further clients, closes idle connections, and accepts a client when
        there is room."""
        clients = self.fill()
        idle = [self.connect() for _ in range(2 * SPARE)]
        for connection in idle:
            _, closed = connection.read_to_end()
            self.assertTrue(closed, "an idle connection stays open")
        with self.assertRaises(Gone):
            self.connect().call("ping")
        clients.pop().close()
        harness.eventually(self.accepts_a_client, what="room for a client")
        for connection in clients:
            self.assertIn("clock", connection.call("ping"))
        self.assertIn("connections_full", self.cluster.log(1).read_text(errors="replace"))

    def test_idle_connections_make_room_for_other_clients(self):
        """A client with far more connections than a new one loses the one that is idle for longest."""
        self.bystander.call("hello", client="bystander")
        _, waiting, longest_idle, *others = self.fill()
        pending = waiting.send("feed.read", {"from_seq": 1 << 40, "wait_ms": 60000})
        for connection in (waiting, longest_idle, *others):
            connection.call("ping")
        operator = self.connect()
        operator.call("hello", client="operator")
        self.assertTrue(longest_idle.read_to_end()[1])
        with self.assertRaises(Gone):  # It would be another connection of the largest client.
            self.connect().call("hello")
        for connection in (operator, waiting, *others):
            self.assertIn("clock", connection.call("ping"))
        self.assertNotIn(pending, waiting.answers)
        waiting.reset()
        self.assertRegex(self.cluster.log(1).read_text(errors="replace"),
                         rf'connection_displaced .*principal="" connections={PLACES - 1}\b')

    def test_answered_health_checks_make_room(self):
        """A connection above the limit stays open for a moment after its HTTP response. The node must be
        able to close it for a newer one."""
        self.fill()
        for _ in range(SPARE + 1):
            check = self.connect()
            check.send_bytes(b"GET /livez HTTP/1.1\r\n\r\n")
            self.assertTrue(check.socket.recv(1 << 16).startswith(b"HTTP/1.1 200"))

    def accepts_a_client(self):
        try:
            return self.connect().call("ping")
        except Gone:
            return None


class Outgoing(harness.Test):
    """The kernel can assign the port of a stopped node to an outgoing connection."""

    def outgoing(self):
        """Returns the local ports of the nodes' outgoing connections, without those that other
        programs use too."""
        sockets = set()
        for n in self.cluster.all():
            for file in pathlib.Path(f"/proc/{self.cluster.pid(n)}/fd").iterdir():
                try:
                    sockets.add(os.readlink(file))
                except FileNotFoundError:
                    pass  # Closed in the meantime.
        own = {self.cluster.base + n for n in self.cluster.all()}
        ports, foreign = set(), set()
        for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]:
            words = line.split()
            address, port = (int(word, 16) for word in words[1].split(":"))
            if address not in (0, LOOPBACK):
                continue  # The port of another address is not in use at 127.0.0.1.
            ours = f"socket:[{words[9]}]" in sockets
            if words[3] == "01" and port not in own and ours:
                ports.add(port)
            elif not ours:
                foreign.add(port)
        return ports - foreign

    def test_outgoing_connections_do_not_block_their_ports(self):
        """Another node must be able to listen at these ports."""
        def can_listen():
            ports = self.outgoing()
            try:
                for port in ports:
                    with socket.socket() as listener:
                        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                        listener.bind(("127.0.0.1", port))
                        listener.listen()
            except OSError:  # Another program may have begun to use the port too.
                return False
            return ports

        harness.eventually(can_listen, 60, "free ports of connections between nodes")

    def test_node_waits_for_its_port(self):
        """If another program has the node's port for an outgoing connection, the node waits until
        it is free."""
        self.cluster.kill(3)
        with socket.socket() as other:
            # Connections of the killed node may still hold the port for a minute. SO_REUSEADDR lets
            # this socket bind to the port nevertheless.
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            other.bind(("127.0.0.1", self.cluster.base + 3))
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 0)
            other.connect(("127.0.0.1", self.cluster.base + 1))
            start = threading.Thread(target=self.cluster.restart, args=(3,))
            start.start()
            harness.eventually(lambda: "port_taken" in self.cluster.log(3).read_text(),
                               what="port_taken in the log")
            other.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        start.join()
        self.assertIn("clock", self.cluster.call(3, "ping"))
