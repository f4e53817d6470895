"""A simulated wall clock for the nodes of a test (see tests/support/simulated_clock.c)."""

import mmap
import pathlib
import struct
import tempfile

import harness


class Clock:
    """The time of all nodes that start with the variables in `environment`, in microseconds since 1970."""

    def __init__(self, now):
        with tempfile.NamedTemporaryFile(prefix="quorder-clock-", delete=False) as file:
            file.write(bytes(8))
            file.flush()
            self.path = pathlib.Path(file.name)
            self.map = mmap.mmap(file.fileno(), 8)
        library = harness.preloaded("simulated_clock.so")
        self.environment = f"LD_PRELOAD={library} QO_CLOCK={self.path} QUORDER_CLOCK_GUARD=0"
        self.move(now)

    def move(self, now):
        self.now = now
        self.map[:] = struct.pack("=q", now)
