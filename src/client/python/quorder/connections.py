"""The driver for asyncio: provides the sockets and the clock for core.py, on the running event loop."""

import asyncio
import socket
from typing import Optional, cast

from . import clock, sockets
from .core import Call, Core, Link, Node
from .sockets import Settings


async def dial(node: Node) -> socket.socket:
    """Connects to a node. Raises OSError if none of its IP addresses accepts the connection."""
    loop = asyncio.get_running_loop()
    fault = OSError("the name has no address")
    found = await loop.getaddrinfo(*sockets.host_and_port(node.address), type=socket.SOCK_STREAM)
    for family, address in sockets.in_turn(node, found):
        try:
            with sockets.connecting(family) as end:
                end.setblocking(False)
                await loop.sock_connect(end, address)
            return end
        except OSError as why:
            fault = why
    raise fault


class Connection(asyncio.BufferedProtocol, Link):
    """One connection to a node. write() passes bytes to the socket at once. While the socket accepts no
    more, `is_full` is set, and further output stays in the Core (core.py). If the connection is lost, the
    Core therefore knows that this output was never sent."""

    def __init__(self, connections: "Connections", node: Node) -> None:
        self.connections = connections
        self.node = node
        self.transport: Optional[asyncio.Transport] = None
        self.token = ""
        self.buffer = memoryview(bytearray(sockets.READ_BYTES))
        self.task = asyncio.ensure_future(self.connect())

    async def connect(self) -> None:
        security = self.connections.security
        try:
            self.token = security.token()
            context = security.context()
        except (OSError, ValueError) as fault:
            self.lost(fault, is_settings=True)
            return
        self.node.why_no_token = "" if self.token else security.explain_missing_token()
        try:
            host, _ = sockets.host_and_port(self.node.address)
            end = await dial(self.node)
            await asyncio.get_running_loop().create_connection(
                lambda: self, sock=end, ssl=context,
                server_hostname=security.expected_name(host) if context else None)
        except (OSError, ValueError) as fault:
            self.lost(fault)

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

    def get_buffer(self, sizehint: int) -> memoryview:
        return self.buffer

    def buffer_updated(self, nbytes: int) -> None:
        if self.node.link is self:
            core = self.connections.core
            core.now = clock.now()
            try:
                core.received(self.node, self.buffer[:nbytes])
            finally:
                if core.queues or core.now >= core.nodes_due:
                    self.connections.wake()

    def pause_writing(self) -> None:
        self.is_full = True

    def resume_writing(self) -> None:
        self.is_full = False
        self.connections.wake()

    def connection_lost(self, exc: Optional[Exception]) -> None:
        self.lost(exc or EOFError())

    def lost(self, fault: Exception, is_settings: bool = False) -> None:
        if self.node.link is self:
            self.connections.wake()
            self.connections.core.lose(self.node, sockets.unreachable(self.node, fault, is_settings))

    def write(self, data: bytes) -> None:
        assert self.transport
        self.transport.write(data)

    def abort(self) -> None:
        self.task.cancel()
        if self.transport:
            end = self.transport.get_extra_info("socket")
            if end is not None:
                end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, sockets.RESET)
            self.transport.abort()


class Connections:
    """Runs a Core (core.py): calls its turn() after socket events, and when a timer is due."""

    def __init__(self, settings: Settings) -> None:
        self.security = settings.security
        self.core = Core(settings.addresses, lambda node: Connection(self, node), settings.name,
                         settings.connect_timeout, settings.cluster, settings.security.reread_token)
        self.loop = asyncio.get_running_loop()
        self.timer: Optional[clock.Timer] = None
        self.timer_at = 0.0  # When the timer fires; 0 after it has fired.
        self.was_frozen = False  # The clock was frozen when the timer was set.
        self.is_woken = False
        self.is_closed = False
        self.wake()

    def begin(self, call: Call, is_limited: bool) -> None:
        """Starts a call. A single call is sent at once. Concurrent calls share one system call."""
        core = self.core
        core.now = clock.now()
        core.begin(call, is_limited)
        if call.node and len(core.calls) == 1:
            self.set_timer(core.turn())
        elif not self.is_woken:
            self.wake()

    def abandon(self, call: Call) -> None:
        if not self.loop.is_closed():
            self.wake()  # Sends wait.cancel.
            self.core.abandon(call)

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
        self.set_timer(self.core.turn())

    def set_timer(self, due: float) -> None:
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
