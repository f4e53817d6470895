"""A real node for the tests of a service, with a clock that the test moves.

    with quorder.testing.Node("machines/order.yaml") as node:
        checkout(node.client, "o-1")
        node.advance(timedelta(minutes=30))
        assert node.client.get("o-1").state == "CANCELLED"

With pytest, the fixture `quorder_node` (pytest_plugin.py) starts and stops a Node.
"""

import contextlib
import os
import pathlib
import selectors
import shutil
import subprocess
import tempfile
from datetime import UTC, datetime, timedelta
from typing import IO, Literal

from .blocking import Client
from .errors import InvalidMachine
from .records import Record
from .values import EPOCH

__all__ = ["Node"]

type Path = str | os.PathLike[str]

_SECONDS_MAX = 60.0  # For the start, for the end, and for one advance.


def _find_program() -> str:
    named = os.environ.get("QUORDERD")
    program = shutil.which(named or "quorderd")
    if program is None:
        raise FileNotFoundError(f"QUORDERD is {named}, which is not a program" if named else
                                "quorderd is not on the PATH; install it, or set QUORDERD to its path")
    return program


def _in_utc(time: datetime) -> datetime:
    if time.tzinfo is None:
        raise ValueError("the datetime needs a time zone, such as timezone.utc")
    return time.astimezone(UTC)


def _is_readable(process: subprocess.Popen[bytes]) -> bool:
    """Waits for output, or for the end of the process. Unlike Popen.wait(), this counts real time even if a
    test has frozen the clock."""
    assert process.stdout is not None
    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ)
        return bool(selector.select(_SECONDS_MAX))


def _read_address(process: subprocess.Popen[bytes], log: IO[bytes]) -> str:
    line = process.stdout.readline().decode() if process.stdout and _is_readable(process) else ""
    if not line.startswith("listening "):
        log.seek(0)
        raise RuntimeError(f"quorderd did not start: {log.read().decode(errors='replace').strip()}")
    return line.split()[1]


def _end(process: subprocess.Popen[bytes]) -> None:
    process.terminate()  # Closing its input is not enough if a forked process has a copy of the pipe.
    if not _is_readable(process):
        process.kill()
        raise subprocess.TimeoutExpired(process.args, _SECONDS_MAX)


class Node:
    """Starts `quorderd --dev --temporary` on a free port, and stores the definitions in `files`.

    The program is QUORDERD, or `quorderd` on the PATH. The node's time starts at `clock`, by default the
    present second, and moves only with advance(). The node ends with stop(), at the end of a `with` block, or
    with this process.

    client    a Client of the node. It ignores the environment's token and certificates
    address   "host:port", for a service in another process (QUORDER_ENDPOINTS) or for an AsyncClient
    """

    def __init__(self, *files: Path, clock: datetime | None = None) -> None:
        start = _in_utc(clock) if clock else datetime.now(UTC).replace(microsecond=0)
        command = [_find_program(), "--dev", "--temporary", "--listen", "127.0.0.1:0",
                   "--clock", start.isoformat(), "--log-level", "warn"]
        with contextlib.ExitStack() as stack:
            log = stack.enter_context(tempfile.TemporaryFile())
            process = stack.enter_context(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log))
            stack.callback(_end, process)
            self.address = _read_address(process, log)
            plain = dict.fromkeys(("cluster", "token", "ca_file", "cert_file", "key_file", "server_name"), "")
            self.client = stack.enter_context(Client(self.address, **plain))
            # A fault closes the connection of `client`, and the code under test may close `client` itself.
            self._control = stack.enter_context(
                Client(self.address, timeout=_SECONDS_MAX, copy_timeout=_SECONDS_MAX, **plain))
            self.put(*files)
            self._resources = stack.pop_all()

    def __enter__(self) -> Node:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def put(self, *files: Path) -> None:
        """Stores the definitions in the given sequence."""
        for file in files:
            try:
                self._control.put_machine(pathlib.Path(file).read_text(encoding="utf-8-sig"))
            except InvalidMachine as error:
                error.args = (f"{os.fspath(file)}: {error}",)
                raise

    def advance(self, time: timedelta | float | datetime, /) -> Record:
        """Moves the node's time by a timedelta or a number of seconds, or to a datetime. Returns when all
        that was due has happened, with `at` (the new time, in microseconds) and `fired` (how many timeouts
        fired)."""
        if isinstance(time, datetime):
            to = (_in_utc(time) - EPOCH) // timedelta(microseconds=1)
            return self._control.call("clock.advance", {"to": to})
        span = time if isinstance(time, timedelta) else timedelta(seconds=time)
        return self._control.call("clock.advance", {"by_ms": span // timedelta(milliseconds=1)})

    def now(self) -> datetime:
        """Returns the node's time."""
        return EPOCH + timedelta(microseconds=self._control.call("ping").at)

    def fault(self, next: Literal["lost_answer", "unavailable"]) -> None:  # pylint: disable=redefined-builtin
        """Makes the next write of any client fail once. With "lost_answer" the node executes the write and
        closes the connection; with "unavailable" it rejects the write. Clients retry the call."""
        self._control.call("test.fault", {"next": next})

    def stop(self) -> None:
        """Closes the client and ends the node, which removes its data. Further calls do nothing."""
        self._resources.close()
