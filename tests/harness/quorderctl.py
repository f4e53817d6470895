"""Runs quorderctl."""

import os
import subprocess

from harness import processes
from harness.settings import CTL, HANG


class Result(subprocess.CompletedProcess):
    """Can be unpacked: `out, err = ctl(...)`."""

    def __iter__(self):
        return iter((self.stdout, self.stderr))

    @property
    def output(self):
        return self.stdout + self.stderr


def ctl(*words, endpoints=(), token=None, status=0, input="", env=None, **options):
    """Runs quorderctl, which must exit with `status` unless that is None. `env` adds variables."""
    variables = {**os.environ, **(env or {})}
    if endpoints:
        variables["QUORDER_ENDPOINTS"] = ",".join(endpoints)
    if token is not None:
        variables["QUORDER_TOKEN"] = token
    line = [CTL, *(word if isinstance(word, bytes) else str(word) for word in words)]
    done = processes.run(line, env=variables, input=input.encode() if isinstance(input, str) else input,
                         capture_output=True, **{"timeout": HANG, **options})
    result = Result(line, done.returncode, done.stdout.decode(), done.stderr.decode())
    assert status in (None, result.returncode), f"{words}: status {result.returncode}: {result.output}"
    return result
