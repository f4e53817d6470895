#!/usr/bin/env python3
"""Reserves ports of 127.0.0.1 for a test. No other test on the host gets them, even while nothing listens.

    tests/harness/ports.py [COUNT]

Python tests call reserve(). Other tests read the first port from this program, which keeps the reservation
until they close the pipe.
"""

import errno
import os
import select
import socket
import sys

BLOCK = 20
# Above the ports in the released data of tests/compat, and below the kernel's ephemeral ports, which any
# outgoing connection may take.
PORTS = range(13000, 20000)

claims = []


def bind(family, address):
    """Returns a socket with this address, or None if the address is in use."""
    bound = socket.socket(family)
    try:
        bound.bind(address)
    except OSError as error:
        bound.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return None
    return bound


def is_free(port):
    probe = bind(socket.AF_INET, ("127.0.0.1", port))
    if probe:
        probe.close()
    return probe is not None


def claim(ports):
    """Returns whether the ports are now reserved. The name of an abstract socket is unique in a network
    namespace, and disappears with its process. The nodes of a killed test can still hold their ports."""
    names = [bind(socket.AF_UNIX, f"\0quorder-test-{first}") for first in ports[::BLOCK]]
    if all(names) and all(map(is_free, ports)):
        claims.extend(names)
        return True
    for name in filter(None, names):
        name.close()
    return False


def reserve(count=BLOCK):
    """Reserves `count` consecutive ports until the process ends. Returns the first one."""
    firsts = range(PORTS.start, PORTS.stop - count + 1, BLOCK)
    for turn in range(len(firsts)):
        first = firsts[(os.getpid() + turn) % len(firsts)]
        if claim(range(first, first + count)):
            return first
    raise RuntimeError(f"no {count} free ports from {PORTS[0]} to {PORTS[-1]}; stop the nodes of old tests")


if __name__ == "__main__":
    print(reserve(*map(int, sys.argv[1:])), flush=True)
    reader = select.poll()
    reader.register(sys.stdout, 0)  # Reports only errors and hang-ups.
    reader.poll()
