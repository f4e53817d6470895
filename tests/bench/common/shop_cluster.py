"""A new cluster that is filled with shop orders, for benchmarks such as tests/bench/size."""

import json
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import time
import urllib.request

from harness import eventually

ROOT = pathlib.Path(__file__).resolve().parents[3]

BUILD = pathlib.Path(os.environ.get("QUORDER_BUILD", ROOT / "build" / "release")).resolve()
SERVER = BUILD / "src" / "server" / "quorderd"
CTL = BUILD / "tools" / "ctl" / "quorderctl"
BENCH = BUILD / "tools" / "bench" / "quorder-bench"
PORT = int(os.environ.get("QO_COST_PORT", 28800))
MIB = 1 << 20
EVENTS_PER_ORDER = 4
LOAD_SECONDS_MAX = 60
START_SECONDS_MAX = 120
ENDINGS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
PROBE = """
machine: probe
version: 1
initial: A
states: {A: {}, B: {final: true}}
events: {end: {from: A, to: B}}
"""


def metric(address, name, tls=None, token=None):
    """Returns the sum of a node's samples of a metric. `tls` is an ssl.SSLContext."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=tls))
    direct.addheaders = [("Authorization", f"Bearer {token}")] if token else []
    with direct.open(f"{'https' if tls else 'http'}://{address}/metrics", timeout=60) as page:
        return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", page.read().decode(), re.M)))


def peak_bytes(pid):
    """Returns the highest resident memory that a process has had."""
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024


class Cluster:
    def __init__(self, data, nodes, flags, build=BUILD):
        self.data, self.nodes, self.flags = data.resolve(), nodes, flags
        self.build, self.ctl = build, build / CTL.relative_to(BUILD)
        self.address = f"127.0.0.1:{PORT + 1}"
        self.environment = {
            **os.environ, "QUORDER_BUILD": str(build), "QUORDER_POINTER": str(self.data / "pointer"),
            "QUORDER_ENDPOINTS": ",".join(f"127.0.0.1:{PORT + n}" for n in range(1, nodes + 1))}
        self.started = []
        self.events = self.loads = 0
        self.longest_ms = 0.0  # Of a request in the last grow().

    def __enter__(self):
        self.data.mkdir(parents=True)
        try:
            self.local("start", "--nodes", self.nodes, "--base-port", PORT, "--", *self.flags)
            (self.data / "probe.yaml").write_text(PROBE)
            self.run(self.ctl, "machine", "put", self.data / "probe.yaml")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        """Ends all programs and deletes the data. A second Ctrl-C does not interrupt this."""
        handlers = {ending: signal.signal(ending, signal.SIG_IGN) for ending in ENDINGS}
        try:
            for process in self.started:
                process.kill()
                process.wait()
            self.local("stop")
        finally:
            shutil.rmtree(self.data)
            for ending, handler in handlers.items():
                signal.signal(ending, handler)

    def start(self, *words, stdout=subprocess.PIPE):
        """Starts a program that knows the cluster's endpoints."""
        process = subprocess.Popen([str(word) for word in words], env=self.environment, stdout=stdout)
        self.started.append(process)
        return process

    def run(self, *words):
        process = self.start(*words)
        output = process.communicate()[0]
        if process.returncode != 0:
            raise SystemExit(f"{words[0]} failed with status {process.returncode}")
        return output

    def local(self, command, *words):
        self.run(ROOT / "cluster" / "local", command, "--data", self.data, *words)

    def pids(self):
        return [int((self.data / f"node-{n}.pid").read_text()) for n in range(1, self.nodes + 1)]

    def peak_bytes(self):
        return max(map(peak_bytes, self.pids()))

    def bench(self, seconds):
        """Returns the command line of a full load. Each has its own articles, because a load that was
        killed leaves reservations."""
        self.loads += 1
        return (BENCH, "--workload", "shop", "--prefix", f"s{self.loads}", "--quiet",
                "--batch", 50, "--connections", 16, "--outstanding", 4,
                "--data", self.data, "--output", "json", "--timeout", "60s",
                "--warmup", 0, "--seconds", seconds)

    def grow(self, events):
        """Runs a full load until the cluster has executed `events`, or up to a second longer. Returns
        the events a second, and a node's CPU microseconds and written bytes for each event."""
        first, elapsed, cpu_us, written = self.events, 0, 0.0, 0.0
        seconds, self.longest_ms = 1, 0.0
        while True:
            report = json.loads(self.run(*self.bench(seconds)))
            assert report["errors"] == 0, report
            count = round(report["ops_per_s"] * seconds)
            self.events += count
            self.longest_ms = max(self.longest_ms, report["max_us"] / 1000)
            elapsed += seconds
            cpu_us += report["nodes"][0]["cpu_us_per_op"] * count
            written += report["nodes"][0]["written_bytes_per_op"] * count
            added = self.events - first
            if self.events >= events:
                return added / elapsed, cpu_us / added, written / added
            remaining = (events - self.events) * elapsed // max(added, 1)
            seconds = min(LOAD_SECONDS_MAX, 4 * elapsed, 1 + remaining)

    def end(self, ending):
        """Ends all nodes at once with a signal, and waits for them."""
        processes = [os.pidfd_open(pid) for pid in self.pids()]
        for process in processes:
            signal.pidfd_send_signal(process, ending)
        for process in processes:
            select.select([process], [], [])
            os.close(process)

    def restart(self):
        """Starts the nodes with a cold page cache. Returns the seconds until a write succeeds."""
        for path in filter(pathlib.Path.is_file, self.data.glob("node-*/**/*")):
            with open(path, "rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        began = time.monotonic()
        # `cluster/local start` waits for all nodes, but a write needs only a majority.
        starting = self.start(ROOT / "cluster" / "local", "start", "--data", self.data)
        name = f"probe-{time.time_ns()}"
        create = [CTL, "--timeout", "200ms", "order", "create", name, "probe", "--request-id", name]
        # quorderctl pauses for up to a second between attempts, which would count as downtime.
        eventually(lambda: subprocess.run(create, env=self.environment, capture_output=True).returncode == 0,
                   START_SECONDS_MAX, what="a write")
        seconds = time.monotonic() - began
        starting.communicate()
        return seconds
