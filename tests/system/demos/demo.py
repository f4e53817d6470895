"""Runs cluster/demo, also from a copy in which a test has changed a file."""

import shutil
import signal
import socket

import harness
from harness import ROOT

DEMOS = "cluster/examples/demos"


class Demo:
    def __init__(self, name, *changes):
        """Each change is a file of the demo, a string in it, and its replacement."""
        self.name, self.root, self.process = name, ROOT, None
        self.port = harness.reserve_ports(84)
        self.folder = harness.directory(f"demo-{name}-{self.port}")
        self.data, self.log = self.folder / "its data", self.folder / "output"
        self.url = f"http://127.0.0.1:{self.port + 82}/"
        if changes:
            self.root = self.folder / "copy"
            shutil.copytree(ROOT / "cluster", self.root / "cluster",
                            ignore=shutil.ignore_patterns("__pycache__"))  # Other tests write there.
            for shared in ".python-version", "build", "src":
                (self.root / shared).symlink_to(ROOT / shared)
        for file, old, new in changes:
            path = self.root / DEMOS / name / file
            assert path.read_text().count(old) == 1, old
            path.write_text(path.read_text().replace(old, new))

    def start(self, *options):
        if not (self.data / "cluster").exists():  # A later start must find its ports.
            options = ("--base-port", str(self.port), *options)
        self.log.write_text("")
        self.process = harness.Process(
            ["env", f"QUORDER_BUILD={harness.BUILD}", self.root / "cluster/demo", self.name,
             "--data", self.data, *options], log=self.log)

    def show(self):
        self.start()
        harness.eventually(lambda: self.url in self.log.read_text() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log.read_text()

    def run(self, *options):
        """Returns the exit status and the output."""
        self.start(*options)
        try:
            return self.process.wait(harness.HANG), self.log.read_text()
        finally:
            self.stop()

    def local(self, *words):
        harness.run(["env", f"QUORDER_BUILD={harness.BUILD}", f"QUORDER_POINTER={self.data}/current",
                     self.root / "cluster/local", *words, "--data", self.data], check=True)

    def ctl(self, token, *words):
        nodes = ",".join(f"127.0.0.1:{self.port + node}" for node in (1, 2, 3))
        harness.run([harness.CTL, "--endpoints", nodes, "--token-file", self.data / f"{token}.token",
                     "--timeout", f"{harness.HANG:.0f}s", *words], check=True)

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        status = self.process.wait(harness.HANG)
        for offset in (1, 2, 3, 80, 81, 82, 83):
            with socket.socket() as probe:
                assert probe.connect_ex(("127.0.0.1", self.port + offset)), f"P+{offset} is still open"
        return status
