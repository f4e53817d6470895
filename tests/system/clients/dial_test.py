"""
Goal: the kernel may choose the port of a stopped node as the local port of a connection of the Python
client. The node must still be able to restart on that port. Also, the client reads its access token from a
file in any encoding that editors use, and reports why TLS has failed.
Method: connect to a listener, then listen at the local port that the kernel has chosen for the connection.
"""

import asyncio
import socket
import tempfile
import unittest
from unittest import mock

import quorder
from quorder import connections, core, security


def listen(port=0):
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        listener.bind(("127.0.0.1", port))
        listener.listen()
    except OSError:
        listener.close()
        raise
    return listener


def dial(host, port):
    return asyncio.run(connections.dial(core.Node(f"{host}:{port}", given=True)))


def is_free(node):
    """Connects to `node`. Returns whether another node could listen at the local port of this connection."""
    with dial("localhost", node.getsockname()[1]) as end:
        try:
            listen(end.getsockname()[1]).close()
            return True
        except OSError:
            return False


class Dial(unittest.TestCase):
    def test_another_program_can_listen_at_its_port(self):
        """One success in ten attempts is enough, because another program may use the same port."""
        with listen() as node:
            self.assertTrue(any(is_free(node) for _ in range(10)))

    def test_connection_refused(self):
        with socket.socket() as silent:  # Reserves a port, but does not listen.
            silent.bind(("127.0.0.1", 0))
            with self.assertRaises(ConnectionRefusedError):
                dial("127.0.0.1", silent.getsockname()[1])

    def test_an_unsupported_address_is_skipped(self):
        with listen() as node:
            address = node.getsockname()
            families = (socket.AF_UNSPEC, socket.AF_INET)
            found = [(family, socket.SOCK_STREAM, 0, "", address) for family in families]
            with mock.patch("socket.getaddrinfo", return_value=found), dial("localhost", address[1]) as end:
                self.assertEqual(end.getpeername(), address)

    def test_an_error_of_tls_has_its_own_message(self):
        with listen() as node, tempfile.NamedTemporaryFile() as empty, self.assertLogs("quorder"), \
                quorder.Client(f"127.0.0.1:{node.getsockname()[1]}", ca_file=empty.name, timeout=1) as client:
            self.assertRaisesRegex(quorder.Unreachable, "no certificate", client.get, "o-1")


class Tokens(unittest.TestCase):
    def test_token_file_in_any_encoding(self):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            with tempfile.NamedTemporaryFile() as file:
                file.write("right\r\n".encode(encoding))
                file.flush()
                self.assertEqual(security.Security(token_file=file.name).token(), "right", encoding)
