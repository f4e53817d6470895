"""
Goal: the Python client reports at once that no node responds. A client without arguments connects to the
endpoints in QUORDER_ENDPOINTS. Calls end in time, even if the clock is coarse.
Method: connect clients to closed ports, and to listeners that never answer. The test needs no cluster.
"""

import asyncio
import os
import socket
import unittest
from unittest import mock

import pytest

import harness
import quorder

HANG_S = 30


@pytest.mark.tsan
class Blocking(unittest.TestCase):
    def test_outage_is_logged_at_once(self):
        """The client logs the outage at once, but the call keeps waiting, because the node may start
        soon."""
        with self.assertLogs("quorder", "INFO") as logs, \
                quorder.Client("127.0.0.1:1", timeout=HANG_S) as client:
            future = client.submit(quorder.AsyncClient.get, "o-1")
            harness.eventually(lambda: logs.output or future.done(), what="a message")
            self.assertFalse(future.done())
            future.cancel()
        [line] = logs.output
        self.assertRegex(line, "WARNING:quorder:No node responds; .*127.0.0.1:1: Connection refused")

    def test_calls_end_with_a_coarse_clock(self):
        """A busy event loop runs timers up to one step of its clock early. On Windows, a step is 1/64 s."""
        async def error_of_call(address):
            loop = asyncio.get_running_loop()
            loop._clock_resolution = 1 / 64  # pylint: disable=protected-access
            async with quorder.AsyncClient(address, timeout=0.5) as client:
                call, end = asyncio.create_task(client.get("o-1")), loop.time() + HANG_S
                while not call.done() and loop.time() < end:
                    await asyncio.sleep(0)  # Keeps the loop busy.
                self.assertTrue(call.done())
                return call.exception()

        with socket.socket() as silent:
            silent.bind(("127.0.0.1", 0))  # Reserves a port, but does not listen.
            error = asyncio.run(error_of_call(f"127.0.0.1:{silent.getsockname()[1]}"))
        self.assertIsInstance(error, quorder.Unreachable)

    def connects(self, listener, *args):
        """Returns whether a client with these arguments connects to the listener."""
        with quorder.Client(*args, timeout=HANG_S) as client:
            future = client.submit(quorder.AsyncClient.get, "o-1")
            listener.settimeout(HANG_S)
            listener.accept()[0].close()
            future.cancel()
        return True

    def test_endpoints_from_the_environment(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            address = f"127.0.0.1:{listener.getsockname()[1]}"
            for value in address, f" 127.0.0.1:1 , {address}\r", f"{address} 127.0.0.1:1":
                with mock.patch.dict(os.environ, QUORDER_ENDPOINTS=value):
                    self.assertTrue(self.connects(listener))
                    self.assertTrue(self.connects(listener, None))
            with mock.patch.dict(os.environ, QUORDER_ENDPOINTS="nowhere"):
                self.assertTrue(self.connects(listener, address))
                self.assertTrue(self.connects(listener, ["127.0.0.1:1", address]))
                self.assertTrue(self.connects(listener, f"127.0.0.1:1 {address},"))
                self.assertRaisesRegex(ValueError, "empty", quorder.Client, [])
                self.assertRaisesRegex(ValueError, "'nowhere' is not host:port", quorder.Client)

    def test_the_option_cluster_overrides_the_environment(self):
        with mock.patch.dict(os.environ, QUORDER_CLUSTER="Orders EU"):
            self.assertRaisesRegex(ValueError, "id of a cluster, not 'Orders EU'", quorder.AsyncClient)
            self.assertRaisesRegex(ValueError, "not 'EU'", quorder.AsyncClient, cluster="EU")
            for valid in "", "orders-eu\r":
                quorder.AsyncClient(cluster=valid)
