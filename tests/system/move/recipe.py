"""Runs the commands of docs/recipes/from-postgresql.md in one shell, and pauses wherever the caller acts."""

import collections
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import time

import harness
from harness import ROOT, relay
from system.manual import page, reader

PAGE = ROOT / "docs/recipes/from-postgresql.md"


class Recipe:
    def __init__(self, cluster, server):
        self.cluster = cluster
        self.folder, environment = reader.prepare(cluster)
        environment.update({key: value for key, value in server.environment.items() if key.startswith("PG")},
                           QUORDER_ENDPOINTS=",".join(cluster.addresses()),
                           PATH=f"{relay.PROGRAM.resolve().parent}:{server.programs}:{environment['PATH']}")
        steps = page.steps_of(PAGE.read_text())
        for name, text in page.files_of(PAGE).items():
            (self.folder / name).write_text(text)
        self.commands = collections.deque(step for step in steps if isinstance(step, page.Command))
        self.shell = harness.Process(["bash"], cwd=self.folder, env=environment, stdin=subprocess.PIPE,
                                     stdout=subprocess.PIPE, text=True, start_new_session=True)

    def end(self):
        self.shell.expect_signal(signal.SIGKILL)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)  # Also ends the page's background jobs.
        self.shell.communicate()

    def omit(self, part):
        self.commands = collections.deque(one for one in self.commands if part not in one.text)

    def run(self, command):
        """Compares the output with the page, and prints it. Returns the duration in seconds."""
        path, start = self.cluster.directory / "output", time.monotonic()
        print("$", command.text, flush=True)
        script = reader.localized(command.text, self.cluster)
        print(f"{{ {script}\n}} </dev/null >{shlex.quote(str(path))} 2>&1;",
              "echo $?", file=self.shell.stdin, flush=True)
        status = int(self.shell.stdout.readline())
        seconds, output = time.monotonic() - start, path.read_text()
        print(f"{output}({seconds:.1f} s)", flush=True)
        fault = reader.fault_of(command.expected, output, status)
        assert not fault, f"{PAGE}:{command.line}: {fault}\n$ {command.text}\n{output}"
        for text in (output, *map(pathlib.Path.read_text, self.folder.glob("*.log"))):
            assert not harness.FAULTS.search(text), text
        return seconds

    def run_through(self, part, twice=False):
        """Continues up to and including the next command that contains `part`. Returns the seconds."""
        seconds = 0
        while True:
            command = self.commands.popleft()
            seconds += self.run(command)
            if part in command.text:
                return seconds + (self.run(command) if twice else 0)
