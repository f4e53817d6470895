"""
Goal: each benchmark in tests/bench still works.
Method: run it at a tiny size. It must end normally and print figures, whose values mean nothing here.
"""

import os
import re
import select
import shlex
import signal
import subprocess
import unittest

import pytest

import harness
from harness import BUILD, ROOT

FOLDER = ROOT / "tests" / "bench"
MISSED_GOAL = 3  # An exit status.
# The arguments of each program. A comma separates several runs.
TINY = {
    "applications": "--rounds 1 --seconds 0.05 --chart {data}.svg",
    "compare": "HEAD --pairs 2 --seconds 1 --load '-c 1 -n 1 --orders 100' --data {data}",
    "compare-shop": "--build {build} --rounds 1 --seconds 1, "
                    "--build {build} --rounds 1 --seconds 1 --production",
    "consumers": "",
    "distance": "--build {build} --rounds 1 --seconds 1 --distances 1",
    "explore": "100",
    "failover": "--times 2, --times 2 --silent, --times 2 --dropped",
    "fairness": "0.1",
    "followers": "--builds {build} {build} --seconds 1 --orders 100 --data {data}",
    "gateway": "--requests 100 {build}/tools/gate/quorder-gate {build}/tools/gate/quorder-gate",
    "indexes": "1",
    "jwt-speed": "1 1",
    "marketplace": "{build} {build} --kitchens 20 --consumers 5 --backlog 200 --seconds 0.1",
    "memory": "--events 1000 --data {data}",
    "idle-streams": "100 20",
    "migration": "2000",
    "move": "--orders 200 --rehearse --export",
    "names": "5000",
    "owners-speed": "1 1",
    "polling-clients": "20 100",
    "postgres-speed": "--short",
    "queues": "--scale 0.01 --rounds 1 --baseline {build} --only throughput backlog stock idle failures",
    "relay-speed": "--short",
    "restart": "--orders 1000 --seconds 1 --data {data}",
    "scrub": "--events 1000 --rounds 1 --data {data}",
    "size": "--orders 1000 --data {data}, "
            "--realistic 6000,9000 --tiny 6000,30000 --invoices 6000,9000 --seconds 1 --data {data}",
    "speed": "reads-during-writes backups",
    "start": "2",
    "sustained": "--build {build} --rounds 2 --minutes 4 --minute-seconds 1 --chart {data}.svg",
    "tls": "1",
    "tls-burst": "20",
    "transitions": "HEAD",
    "undo": "1000",
    "webhook-speed": "300",
    "wide": "--scale 0.01 --rounds 1 --no-warm-up, --against {build} --scale 0.01 --rounds 2 '^get .small'",
}


class Listed(unittest.TestCase):
    def test_each_benchmark_has_a_tiny_size(self):
        programs = {path.name for path in FOLDER.iterdir() if path.is_file() and os.access(path, os.X_OK)}
        self.assertEqual(programs, set(TINY), "list each program of tests/bench in TINY")

    def test_each_benchmark_is_documented(self):
        pages = (FOLDER / "README.md").read_text() + (ROOT / "docs/reference/performance.md").read_text()
        self.assertEqual(set(TINY) - set(re.findall(r"tests/(?:bench/)?([\w-]+)", pages)), set())


@pytest.mark.step("benchmarks")
class Tiny(unittest.TestCase):
    def check(self, program, runs=""):
        for arguments in runs.split(", "):
            data = harness.directory(f"bench-{program.name}") / "data"
            words = [word.format(build=BUILD, data=data) for word in shlex.split(arguments)]
            done = harness.run([program, *words], cwd=ROOT, stdout=subprocess.PIPE, text=True,
                               env={**os.environ, "QO_RUNS": "1", "QO_SECONDS": "1"})
            print(done.stdout)
            self.assertIn(done.returncode, (0, MISSED_GOAL))
            self.assertRegex(done.stdout, r"\d")

    def test_wire(self):
        self.check(BUILD / "tests" / "bench" / "wire_benchmark")

    def test_size_deletes_its_data_after_an_interruption(self):
        data = harness.directory("bench-interrupted") / "data"
        process = harness.Process([FOLDER / "size", "--tiny", "6000,30000", "--data", data], cwd=ROOT)
        harness.eventually((data / "purchase@2.yaml").exists, what="the plan")
        node = os.pidfd_open(int((data / "node-1.pid").read_text()))
        self.addCleanup(os.close, node)
        process.terminate()
        self.assertEqual(process.wait(), 128 + signal.SIGTERM)
        self.assertEqual(select.select([node], [], [], 0)[0], [node], "the node still runs")
        self.assertFalse(data.exists())


for each in TINY:
    setattr(Tiny, f"test_{each.replace('-', '_')}",
            lambda self, name=each: self.check(FOLDER / name, TINY[name]))
