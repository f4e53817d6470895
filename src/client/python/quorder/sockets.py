"""The parts of connecting to a node that both drivers share."""

import contextlib
import os
import socket
import ssl
import struct
import weakref
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from . import greenlets
from .core import HELLO_IDLE, Node
from .errors import Unreachable
from .security import Security

READ_BYTES = 65_536  # More than a TLS record, so no decrypted bytes remain after a read.
RESET = struct.pack("ii", 1, 0)  # SO_LINGER: closing the socket drops unsent bytes and sends a reset.

# A forked child closes its copies of these sockets. Otherwise the parent could not reset a connection.
opened: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def close_inherited() -> None:
    for end in list(opened):
        with contextlib.suppress(OSError):
            if greenlets.is_patched():  # A greenlet may watch the descriptor. libev aborts if it is invalid.
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as unconnected:
                    os.dup2(unconnected.fileno(), end.fileno(), inheritable=False)
            else:
                end.close()
    opened.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=close_inherited)


class Settings(NamedTuple):
    """The options of a client that concern its connections."""

    addresses: Sequence[str]
    name: str
    connect_timeout: float
    security: Security
    cluster: str


def host_and_port(address: str) -> tuple[str, int]:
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


def unreachable(node: Node, fault: Exception, is_settings: bool = False) -> Unreachable:
    why = _reason(fault)
    if isinstance(fault, ssl.SSLCertVerificationError):
        why, is_settings = f"the certificate was rejected: {fault.verify_message}", True
    return Unreachable(f"{node.address}: {why}.", {"settings": True} if is_settings else {})


def in_turn(node: Node, found: Sequence[Any]) -> Iterator[tuple[int, Any]]:
    """Yields the families and addresses from getaddrinfo(). After a failed attempt, the next address in
    sorted order comes first, so one that hangs cannot hide the others. Otherwise the last one does."""
    if node.is_unreachable:
        found = sorted(found, key=lambda one: (one[4][0] <= node.last_ip, one[4][0]))
    else:
        found = sorted(found, key=lambda one: bool(one[4][0] != node.last_ip))
    for family, _, _, _, address in found:
        node.last_ip = address[0]
        yield family, address


@contextlib.contextmanager
def connecting(family: int) -> Iterator[socket.socket]:
    """Provides a socket for the block to connect, and closes it if that fails.

    If a node on this host is stopped, the kernel may choose the node's port as the local port of this
    connection. With SO_REUSEADDR, the node can nevertheless listen on that port when it starts again.
    """
    end = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    try:
        opened.add(end)
        if os.name == "posix":  # On Windows the option has another meaning.
            end.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # An idle Client sends no hello, and firewalls forget connections without traffic.
        end.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        if hasattr(socket, "TCP_KEEPIDLE"):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, int(HELLO_IDLE))
        yield end
        if end.getsockname() == end.getpeername():  # The socket has connected to itself.
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
            raise ConnectionRefusedError("connection refused")
    except BaseException:
        end.close()
        raise
