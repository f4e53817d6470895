"""
Goal: no two tests get the same port, and no test gets a port that another program holds.
Method: reserve ports with other processes, and try to reserve the same ports here.
"""

import socket
import subprocess
import unittest
import unittest.mock

import harness
from harness import ports


class Ports(unittest.TestCase):
    def holder(self, count):
        """Returns a process that has reserved ports, and these ports."""
        process = self.enterContext(harness.Process([ports.__file__, str(count)], stdout=subprocess.PIPE))
        first = int(process.stdout.readline())
        return process, range(first, first + count)

    def test_reservations_do_not_overlap(self):
        reserved = [port for count in (20, 81, 20, 1) for port in self.holder(count)[1]]
        self.assertEqual(len(set(reserved)), 122)
        self.assertLessEqual(set(reserved), set(ports.PORTS))

    def test_a_reservation_lasts_until_the_pipe_is_closed(self):
        process, held = self.holder(81)
        with unittest.mock.patch.object(ports, "PORTS", range(held[-1], held[-1] + ports.BLOCK)):
            self.assertRaisesRegex(RuntimeError, "no 20 free ports", ports.reserve)
        process.stdout.close()
        self.assertEqual(process.wait(60), 0)

    def test_a_port_in_use_is_skipped(self):
        first = ports.reserve()
        with socket.create_server(("127.0.0.1", first + 7)):
            ports.claims.pop().close()
            self.assertNotEqual(ports.reserve(), first)
