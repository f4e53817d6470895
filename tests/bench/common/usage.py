"""Reads the CPU time of processes and threads from the kernel."""

import collections
import contextlib
import ctypes
import os
import pathlib
import resource
import time

TICKS = os.sysconf("SC_CLK_TCK")
READ_ATTEMPTS = 1000


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of all threads of a process. /proc would round it to 10 ms."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def children_seconds() -> float:
    """Returns the CPU time of this process's children that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def thread_seconds(pid: int) -> dict[str, float]:
    """Returns the CPU time of the living threads, by name. The first thread has the name `main`."""
    seconds: dict[str, float] = collections.defaultdict(float)
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = "main" if task.name == str(pid) else (task / "comm").read_text().strip()
            seconds[name] += int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def tree_ticks(pid: int) -> int:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    children = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return sum(map(int, fields[11:15])) + sum(tree_ticks(int(child)) for child in children)


def tree_seconds(pid: int) -> float:
    """Returns the CPU time of a process and all its descendants, including those that have ended."""
    for _ in range(READ_ATTEMPTS):  # The time of a child that ends meanwhile moves to its parent.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return tree_ticks(pid) / TICKS
    raise ProcessLookupError(f"process {pid} has ended, or its children keep changing")


def host_seconds() -> dict[str, float]:
    """Returns the time of all processors: busy, idle, and withheld by a hypervisor."""
    words = pathlib.Path("/proc/stat").read_text().split()
    user, nice, system, idle, waiting, interrupts, soft_interrupts, stolen = map(int, words[1:9])
    return {"busy": (user + nice + system + interrupts + soft_interrupts) / TICKS,
            "idle": (idle + waiting) / TICKS, "stolen": stolen / TICKS}
