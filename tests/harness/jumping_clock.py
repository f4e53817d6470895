"""The clocks of a host, which a test can set while programs run (see tests/support/jumping_clock.c)."""

import ctypes
import mmap
import tempfile
import time

import harness

DAY = 86400
YEAR = 365 * DAY
SETTLE = 600  # The time for which a jump is ignored.


class HostClock:
    """Applies to the programs that start with `variables`. All values are in seconds."""

    def __init__(self, ahead=0, uptime=DAY):
        self.file = tempfile.NamedTemporaryFile(prefix="quorder-clock-")
        self.file.truncate(16)
        self.shifts = (ctypes.c_int64 * 2).from_buffer(mmap.mmap(self.file.fileno(), 16))
        self.shifts[:] = ahead, uptime - int(time.clock_gettime(time.CLOCK_BOOTTIME))
        self.variables = {"LD_PRELOAD": str(harness.preloaded("jumping_clock.so")),
                          "QO_CLOCK_SHIFTS": self.file.name}
        self.environment = " ".join(f"{name}={value}" for name, value in self.variables.items())

    def close(self):
        self.file.close()

    def set_ahead(self, seconds):
        self.shifts[0] = seconds

    def let_pass(self, seconds):
        self.shifts[0] += seconds
        self.shifts[1] += seconds
