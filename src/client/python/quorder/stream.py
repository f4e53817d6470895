"""The connections of poller.py: non-blocking sockets, with or without TLS."""

import contextlib
import os
import socket
import ssl
import threading
from typing import TYPE_CHECKING

from . import clock, sockets
from .core import Link, Node
from .errors import Unreachable

if TYPE_CHECKING:
    from .poller import Poller

FORK_WAIT = 0.25  # Seconds after the start of a connection attempt during which os.fork() waits for it.
TIMEOUT_MAX = 86_400.0  # Sockets reject an infinite timeout.

_WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)

_dialling: dict[threading.Thread, float] = {}  # With their start times.


def _join_dialling() -> None:
    """A call can return while other nodes are still being dialled. A child that is forked then could inherit
    a held lock of the resolver or of OpenSSL."""
    for thread, began in _dialling.copy().items():
        thread.join(max(0.0, began + FORK_WAIT - clock.now()))


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_join_dialling, after_in_child=_dialling.clear)


class Stream(Link):
    """One connection to a node. A short-lived thread opens it, because getaddrinfo() has no timeout, and
    because the handshake must continue if another node has already answered the call."""

    def __init__(self, poller: Poller, node: Node) -> None:
        self.poller = poller
        self.node = node
        self.end: socket.socket | None = None
        self.unsent: bytes | memoryview = b""
        self.is_aborted = False
        poller.streams.add(self)
        try:
            threading.Thread(target=self.run_thread, name="quorder-connect", daemon=True).start()
        except RuntimeError:  # Functions of atexit cannot start threads.
            self.open()

    def run_thread(self) -> None:
        _dialling[threading.current_thread()] = clock.now()
        try:
            self.open()
            self.poller.drain()
        finally:
            _dialling.pop(threading.current_thread(), None)

    def open(self) -> None:
        security, is_settings = self.poller.settings.security, True
        try:
            token, context = security.token(), security.context()
            is_settings = False
            end = self.dial()
            if context:
                name = security.expected_name(sockets.host_and_port(self.node.address)[0])
                end = self.encrypt(end, context, name)
            end.setblocking(False)
        except (OSError, ValueError) as fault:
            self.poller.post(self.lose, sockets.unreachable(self.node, fault, is_settings))
        else:
            self.poller.post(self.opened, end, token)

    def dial(self) -> socket.socket:
        fault = OSError("the name has no address")
        found = socket.getaddrinfo(*sockets.host_and_port(self.node.address), type=socket.SOCK_STREAM)
        for family, address in sockets.in_turn(self.node, [] if self.is_aborted else found):
            try:
                with sockets.connecting(family) as end:
                    end.settimeout(min(self.poller.settings.connect_timeout, TIMEOUT_MAX))
                    end.connect(address)
                return end
            except OSError as why:
                if self.is_aborted or isinstance(why, socket.timeout):
                    raise  # The next address needs an attempt of its own, with the full time.
                fault = why
        raise fault

    @staticmethod
    def encrypt(plain: socket.socket, context: ssl.SSLContext, name: str) -> socket.socket:
        end = context.wrap_socket(plain, server_hostname=name, do_handshake_on_connect=False)
        sockets.opened.add(end)
        try:
            end.do_handshake()
        except BaseException:
            end.close()
            raise
        return end

    # -- Only the polling thread calls the following methods ---------------------------------------

    def opened(self, end: socket.socket, token: str) -> None:
        if self.node.link is not self:
            end.close()
            return
        self.end, self.is_full, self.poller.watched = end, False, None
        self.node.why_no_token = "" if token else self.poller.settings.security.explain_missing_token()
        self.poller.core.connected(self.node, token)

    def lose(self, error: Unreachable) -> None:
        if self.node.link is self:
            self.poller.core.lose(self.node, error)

    def receive(self) -> bytes | memoryview:
        """Returns the bytes that have arrived, if any. They are valid until the next read of any stream."""
        if self.end is None:
            return b""
        try:
            if size := self.end.recv_into(self.poller.buffer):
                return self.poller.buffer[:size]
            self.fail(EOFError())
        except _WOULD_BLOCK:
            pass
        except OSError as fault:
            self.fail(fault)
        return b""

    def fail(self, fault: Exception) -> None:
        """Reports the end of the connection before any further call begins."""
        if isinstance(fault, OSError) and fault.errno is None:
            raise fault  # From a signal handler, such as TimeoutError.
        self.poller.inbox.appendleft((self.lose, (sockets.unreachable(self.node, fault),)))

    def read(self) -> bool:
        """Passes received bytes to the core. Returns whether there were any."""
        data = self.receive()
        if data:
            self.poller.core.received(self.node, data)
        return bool(data)

    def write(self, data: bytes | memoryview) -> None:
        assert self.end
        try:
            sent = self.end.send(data)
        except _WOULD_BLOCK:
            sent = 0
        except OSError as fault:
            sent = 0
            self.fail(fault)
        if self.is_full or sent < len(data):
            self.is_full = sent < len(data)
            self.unsent = memoryview(data)[sent:] if self.is_full else b""
            self.poller.watched = None

    def abort(self) -> None:
        self.is_aborted, self.poller.watched = True, None
        if self.end:
            with contextlib.suppress(OSError):
                self.end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, sockets.RESET)
            self.end.close()
        self.end, self.unsent = None, b""
        self.poller.streams.discard(self)
