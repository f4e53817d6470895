"""Provides the sockets and the clock for core.py. That module decides what a client sends to which node,
but does no I/O. Everything here runs on asyncio's event loop."""

import asyncio
import os
import socket
import ssl
import struct
from typing import Optional, Sequence, Tuple, cast

from . import clock
from .core import Core, Link, Node
from .errors import Unreachable
from .security import Security

RESET = struct.pack("ii", 1, 0)  # SO_LINGER: closing the socket drops unsent bytes and sends a reset.


def host_and_port(address: str) -> Tuple[str, int]:
    """Splits "host:port" or "[::1]:port". Raises ValueError for anything else."""
    host, _, port = address.rpartition(":")
    bracketed = host.startswith("[") and host.endswith("]")
    host = host[1:-1] if bracketed else host
    if not host or (":" in host) != bracketed or not port.isascii() or not port.isdigit():
        raise ValueError(f"'{address}' is not host:port")
    if not 1 <= int(port) <= 65535:
        raise ValueError(f"'{address}' has no port from 1 to 65535")
    return host, int(port)


def _reason(fault: Exception) -> str:
    """Returns the operating system's message for an error. asyncio replaces it with messages of its own."""
    number = getattr(fault, "errno", None) or 0
    # DNS errors have negative numbers, and TLS errors have those of OpenSSL.
    if number > 0 and not isinstance(fault, ssl.SSLError):
        return os.strerror(number)
    return getattr(fault, "strerror", None) or str(fault) or "the node closed the connection"


async def dial(host: str, port: int) -> socket.socket:
    """Connects to a host. Raises OSError if none of its addresses accepts the connection.

    If a node on this host is stopped, the kernel may choose the node's port as the local port of this
    connection. With SO_REUSEADDR, the node can nevertheless listen on that port when it starts again.
    """
    loop = asyncio.get_running_loop()
    fault = OSError("the name has no address")
    for family, kind, protocol, _, address in await loop.getaddrinfo(host, port, type=socket.SOCK_STREAM):
        try:
            end = socket.socket(family, kind, protocol)
        except OSError as why:  # For example, IPv6 is disabled on this host.
            fault = why
            continue
        try:
            end.setblocking(False)
            if os.name == "posix":  # On Windows the option has another meaning.
                end.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            await loop.sock_connect(end, address)
            if end.getsockname() != end.getpeername():
                return end
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
            fault = ConnectionRefusedError("connection refused")  # The socket has connected to itself.
        except OSError as why:
            fault = why
        except BaseException:
            end.close()
            raise
        end.close()
    raise fault


class Connection(asyncio.Protocol, Link):
    """One connection to a node. write() passes bytes to the socket at once. While the socket accepts no
    more, `is_full` is set, and further output stays in the Core (core.py). If the connection is lost, the
    Core therefore knows that this output was never sent."""

    def __init__(self, connections: "Connections", node: Node) -> None:
        self.connections = connections
        self.node = node
        self.transport: Optional[asyncio.Transport] = None
        self.token = ""
        self.task = asyncio.ensure_future(self.connect())

    async def connect(self) -> None:
        security = self.connections.security
        try:
            self.token = security.token()
            context = security.context()
        except (OSError, ValueError) as fault:
            self.lost(_reason(fault), settings=True)
            return
        self.node.why_no_token = "" if self.token else security.explain_missing_token()
        try:
            host, port = host_and_port(self.node.address)
            end = await dial(host, port)
            await asyncio.get_running_loop().create_connection(
                lambda: self, sock=end, ssl=context,
                server_hostname=security.expected_name(host) if context else None)
        except ssl.SSLCertVerificationError as fault:
            self.lost(f"the certificate was rejected: {fault.verify_message}", settings=True)
        except (OSError, ValueError) as fault:
            self.lost(_reason(fault))

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)  # Some event loops use another class.
        self.is_full = False
        # For asyncio, a buffer is full if its size is above `high`; with TLS, also if it is equal to `high`.
        # So with TLS and high=0, even an empty buffer would be full.
        is_encrypted = transport.get_extra_info("sslcontext") is not None
        self.transport.set_write_buffer_limits(high=1 if is_encrypted else 0, low=0)
        if self.node.link is self:
            self.connections.wake()
            self.connections.core.connected(self.node, self.token)
        else:
            self.abort()  # The core has given up this connection in the meantime.

    def data_received(self, data: bytes) -> None:
        if self.node.link is self:
            self.connections.wake()
            self.connections.core.received(self.node, data)

    def pause_writing(self) -> None:
        self.is_full = True

    def resume_writing(self) -> None:
        self.is_full = False
        self.connections.wake()

    def connection_lost(self, exc: Optional[Exception]) -> None:
        self.lost(_reason(exc) if exc else "the node closed the connection")

    def lost(self, why: str, **details: bool) -> None:
        if self.node.link is self:
            self.connections.wake()
            self.connections.core.lose(self.node, Unreachable(f"{self.node.address}: {why}.", details))

    def write(self, data: bytes) -> None:
        assert self.transport
        self.transport.write(data)

    def abort(self) -> None:
        self.task.cancel()
        if self.transport:
            end = self.transport.get_extra_info("socket")
            if end is not None:
                end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
            self.transport.abort()


class Connections:
    """Runs a Core (core.py): calls its turn() after every socket event, and when a timer is due."""

    def __init__(self, addresses: Sequence[str], name: str, connect_timeout: float,
                 security: Security, cluster: str) -> None:
        self.security = security
        self.core = Core(addresses, lambda node: Connection(self, node), name, connect_timeout, cluster)
        self.loop = asyncio.get_running_loop()
        self.timer: Optional[clock.Timer] = None
        self.timer_at = 0.0  # When the timer fires; 0 after it has fired.
        self.was_frozen = False  # The clock was frozen when the timer was set.
        self.is_woken = False
        self.is_closed = False
        self.wake()

    def wake(self) -> None:
        """Sets the core's clock, and schedules turn() after the events that are already queued."""
        self.core.now = clock.now()
        if not self.is_woken:
            self.is_woken = True
            self.loop.call_soon(self.turn)

    def turn(self) -> None:
        if self.is_closed:
            return
        self.is_woken = False
        self.core.now = clock.now()
        due = self.core.turn()
        if not self.core.now < self.timer_at <= due or self.was_frozen != clock.is_frozen():
            if self.timer:
                self.timer.cancel()
            self.timer_at, self.was_frozen = due, clock.is_frozen()
            self.timer = clock.call_later(due - self.core.now, self.on_timer)

    def on_timer(self) -> None:
        # With a coarse clock, as on Windows, a timer can fire early. turn() would then rely on it again.
        self.timer_at = 0.0
        self.turn()

    def close(self) -> None:
        self.is_closed = True
        if self.timer:
            self.timer.cancel()
        self.core.close()
