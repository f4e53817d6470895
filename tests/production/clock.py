"""The wall clock of Quorder's programs. It runs at its usual speed, and skips the nights."""

import ctypes
import mmap
import pathlib
import time

import harness

DAY = 86400


class Clock:
    def __init__(self):
        library, shift = "/run/shifted_clock.so", pathlib.Path("/run/clock-shift")
        # Not a part of the build, whose sanitizers would be preloaded into shell scripts too.
        harness.run(["cc", "-O2", "-shared", "-fPIC", "-Wall", "-Werror", "-o", library,
                     pathlib.Path(__file__).with_name("shifted_clock.c")], check=True)
        shift.write_bytes(bytes(8))
        with open(shift, "r+b") as file:
            self.shift = ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 8))
        self.environment = {"LD_PRELOAD": library, "QO_CLOCK_SHIFT": str(shift), "QUORDER_CLOCK_GUARD": "0"}

    @property
    def day(self):
        return self.shift.value // DAY

    def now(self):
        return time.time() + self.shift.value

    def skip_a_day(self):
        self.shift.value += DAY
