"""A network in front of a cluster that can delay messages.

Each node has a gate, a TCP proxy, at the address that clients and other members use. The node itself
listens elsewhere. A gate can hold back messages: all those of a node that is cut off, or those of a
client's connections. A gate can also close such a connection on the client's side, and still deliver its
messages to the node later.
"""

import socket
import threading

import harness

# Where a member writes its id in the first bytes of a connection (src/consensus/links/link_hello.h).
MEMBER_ID = slice(20, 24)
OTHER = 99  # The number of a node of another cluster.
SEEN_MAX = 1 << 20  # Bytes of each direction that wait_held() and wait_told() can search.


def end(one):
    try:
        one.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass  # Already closed.


class Stream:
    """One connection through a gate. `source` is the member that opened it, or None for a client."""

    def __init__(self, network, dialled, target):
        self.network, self.dialled, self.target = network, dialled, target
        self.source = None
        self.held = False  # Messages of this client are held back.
        self.lost = False  # The connection has ended for the client, but not for the node.
        self.onward = None
        self.sent = b""

    def is_blocked(self, upward):
        """Returns whether messages to the node (`upward`), or from it, must wait. The caller holds the
        network's lock."""
        ends = {self.source, self.target}
        return (bool(ends & self.network.cut) or (self.held and upward)
                or (self.source is not None and bool(ends & self.network.parted)))

    def serve(self):
        try:
            first = self.dialled.recv(1 << 16)
            if first.startswith(harness.LINK_OPENING):
                self.source = int.from_bytes(first[MEMBER_ID], "little")
            self.onward = socket.create_connection(self.network.real(self.target))
            self.onward.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        except OSError:
            self.dialled.close()
            return
        back = threading.Thread(target=self.pass_back, daemon=True)
        back.start()
        try:
            while first:
                self.pass_on(first)
                first = self.dialled.recv(1 << 16)
        except OSError:
            pass
        with self.network.changed:
            self.network.changed.wait_for(lambda: self.network.closed or not self.lost)
        end(self.onward)
        back.join()
        self.onward.close()
        self.dialled.close()

    def pass_on(self, data):
        with self.network.changed:
            self.sent = (self.sent + data)[-SEEN_MAX:]
            self.network.changed.notify_all()
            self.network.changed.wait_for(lambda: not self.is_blocked(upward=True))
        self.onward.sendall(data)

    def pass_back(self):
        try:
            while data := self.onward.recv(1 << 16):
                with self.network.changed:
                    if self.source is None:
                        self.network.told = (self.network.told + data)[-SEEN_MAX:]
                        self.network.changed.notify_all()
                    self.network.changed.wait_for(lambda: not self.is_blocked(upward=False))
                try:
                    self.dialled.sendall(data)
                except OSError:
                    pass  # The client has gone, but the node may still answer.
        except OSError:
            pass
        end(self.dialled)


class Network:
    """The gates of one cluster. The constructor restarts the nodes at other addresses, behind the
    gates."""

    def __init__(self, cluster, flags):
        self.cluster = cluster
        self.changed = threading.Condition()
        # The lock of `changed` guards everything below.
        self.streams = []
        self.cut, self.parted = set(), set()
        self.told = b""  # The bytes that nodes have sent to clients since forget_told().
        self.closed = False
        self.listeners = []
        self.other = None
        for n in cluster.all():
            cluster.kill(n)
            listener = socket.create_server(("127.0.0.1", cluster.base + n), backlog=128)
            self.listeners.append(listener)
            threading.Thread(target=self.accept, args=(listener, n), daemon=True).start()
            host, port = self.real(n)
            cluster.restart(n, "--listen", f"{host}:{port}", *flags)
        cluster.leader()

    def add_other(self, address):
        """Opens a gate to a node of another cluster, which gets the number OTHER. Returns its address."""
        host, port = address.rsplit(":", 1)
        self.other = host, int(port)
        listener = socket.create_server(("127.0.0.1", 0), backlog=128)
        self.listeners.append(listener)
        threading.Thread(target=self.accept, args=(listener, OTHER), daemon=True).start()
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def sent_to(self, n):
        with self.changed:
            return b"".join(stream.sent for stream in self.streams if stream.target == n)

    def real(self, n):
        if n == OTHER:
            return self.other
        return "127.0.0.1", self.cluster.base + 10 + n

    def real_addresses(self):
        return [f"{host}:{port}" for host, port in map(self.real, self.cluster.all())]

    def accept(self, listener, n):
        while True:
            try:
                dialled, _ = listener.accept()
            except OSError:
                return
            dialled.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            stream = Stream(self, dialled, n)
            with self.changed:
                self.streams.append(stream)
            threading.Thread(target=stream.serve, daemon=True).start()

    # -- Faults ------------------------------------------------------------------------------------

    def hold(self):
        """Holds back what clients send on their present connections."""
        with self.changed:
            for stream in self.streams:
                stream.held = stream.source is None

    def lose(self):
        """Ends the connections that are held back, but only for the clients. The nodes do not notice."""
        with self.changed:
            for stream in self.streams:
                if stream.held:
                    stream.lost = True
                    end(stream.dialled)

    def deliver(self):
        """Delivers the messages that were held back."""
        with self.changed:
            for stream in self.streams:
                stream.held = False
            self.changed.notify_all()

    def cut_off(self, n):
        with self.changed:
            self.cut.add(n)

    def part(self, n):
        """Disconnects a node from the other members, but not from clients."""
        with self.changed:
            self.parted.add(n)

    def heal(self):
        """Removes all faults. Nodes learn that lost connections have ended."""
        with self.changed:
            self.cut.clear()
            self.parted.clear()
            for stream in self.streams:
                stream.held = stream.lost = False
            self.changed.notify_all()

    def forget_told(self):
        with self.changed:
            self.told = b""

    def wait_held(self, text, within=300.0):
        self.wait(lambda: any(s.held and text.encode() in s.sent for s in self.streams),
                  within, f"delayed message with `{text}`")

    def wait_told(self, text, within=300.0):
        self.wait(lambda: text.encode() in self.told, within, f"answer with `{text}`")

    def wait(self, check, within, what):
        with self.changed:
            if not self.changed.wait_for(check, within):
                raise AssertionError(f"no {what} within {within} s")

    def close(self):
        for listener in self.listeners:
            end(listener)
            listener.close()
        with self.changed:
            self.closed = True
            self.changed.notify_all()
            for stream in self.streams:
                end(stream.dialled)
