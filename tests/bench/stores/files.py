"""Measures the disk space of a node, and keeps its files out of the page cache."""

import contextlib
import os
import pathlib
import stat
import threading
from collections.abc import Callable, Iterable, Iterator

EVICT_EVERY_SECONDS = 1.0  # A pass over thousands of files takes CPU time from the node.
SAMPLE_EVERY_SECONDS = 0.5


def files_in(directory: pathlib.Path) -> Iterator[str]:
    return (f"{folder}/{name}" for folder, _, names in os.walk(directory) for name in names)


def deleted_files(pid: int) -> Iterator[str]:
    """Yields the descriptors of the files that a process has deleted but not closed."""
    for path in files_in(pathlib.Path(f"/proc/{pid}/fd")):
        with contextlib.suppress(OSError):
            if os.readlink(path).endswith(" (deleted)"):
                yield path


def allocated_bytes(paths: Iterable[str]) -> int:
    """Returns the size of files, in which the hard links of checkpoints count once."""
    sizes = {}
    for path in paths:
        with contextlib.suppress(FileNotFoundError):
            found = os.stat(path)
            if stat.S_ISREG(found.st_mode):
                sizes[found.st_ino] = found.st_blocks * 512
    return sum(sizes.values())


def disk_bytes(directory: pathlib.Path) -> int:
    return allocated_bytes(files_in(directory))


def evict(paths: Iterable[pathlib.Path]) -> None:
    for path in paths:
        with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def repeating(action: Callable[[], None], seconds: float) -> Iterator[None]:
    """Calls `action` before the block, and then periodically during it."""
    has_ended = threading.Event()

    def repeat() -> None:
        while not has_ended.wait(seconds):
            action()

    action()
    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
        if not thread.is_alive():
            raise RuntimeError("a periodic action has failed, so the measurement is invalid")
    finally:
        has_ended.set()
        thread.join()


def cold_cache(store: pathlib.Path) -> contextlib.AbstractContextManager[None]:
    """Evicts the store's files from the page cache."""
    return repeating(lambda: evict(store.glob("*.sst")), EVICT_EVERY_SECONDS)


class DiskPeak:
    """The most disk space that a node has used, with its log and checkpoints."""

    def __init__(self, directory: pathlib.Path, pid: int) -> None:
        self.directory, self.pid = directory, pid
        self.bytes = 0

    def sample(self) -> None:
        self.bytes = max(self.bytes, allocated_bytes([*files_in(self.directory), *deleted_files(self.pid)]))

    def watch(self) -> contextlib.AbstractContextManager[None]:
        return repeating(self.sample, SAMPLE_EVERY_SECONDS)
