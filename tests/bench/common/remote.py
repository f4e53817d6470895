"""An encrypted rclone remote, `vault:`, for the backups of both Quorder and PostgreSQL."""

import os
import pathlib
import re
import secrets
import shlex
import subprocess
from typing import Any


class Remote:
    """A directory takes the place of the bucket. `account` has the user who copies, as options of Popen."""

    def __init__(self, directory: pathlib.Path, **account: Any) -> None:
        self.account, self.times = account, directory / "rclone.times"
        self.environment = {"RCLONE_CONFIG": str(directory / "rclone.conf")}
        self.run("config", "create", "vault", "crypt", "--obscure", f"remote={directory}/bucket",
                 f"password={secrets.token_hex()}")
        self.run("mkdir", "vault:")

    def run(self, *words: str) -> str:
        return str(subprocess.check_output(["rclone", "--quiet", *words], text=True, cwd=self.times.parent,
                                           env={"PATH": os.environ["PATH"], **self.environment},
                                           **self.account))

    def list_files(self) -> list[str]:
        return self.run("lsf", "--recursive", "--files-only", "vault:").splitlines()

    def timed(self, command: str) -> str:
        """Returns a shell command that also records its CPU time."""
        return f"{command}; status=$?; times >>{shlex.quote(str(self.times))}; exit $status"

    def cpu_seconds(self) -> float:
        """Returns the CPU time of the timed() commands that have ended."""
        text = self.times.read_text() if self.times.exists() else ""
        times = re.findall(r"(\d+)m(\S+)s", text)
        return sum(60 * int(minutes) + float(seconds) for minutes, seconds in times)
