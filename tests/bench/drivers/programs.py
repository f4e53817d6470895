"""Builds and runs the drivers of tests/bench/applications: the same application in each language.

A driver's last argument is its system: `quorder`, `postgres` or `http`. The environment has the
addresses. For each input line `WORKLOAD CALLERS POOL_SIZE SECONDS`, it runs that load and prints the
number of calls. Each caller finishes its last order. Connections stay open for the next line. A wrong
answer ends the driver.
"""

import pathlib
import subprocess
import sys
import time
from typing import Callable, NamedTuple

from common.builds import PROGRAM
from common.usage import cpu_seconds
from harness import BUILD, ROOT, jvm

HERE = pathlib.Path(__file__).resolve().parent
OUTPUT = BUILD / "drivers"
CLIENTS = ROOT / "src" / "client"
# go.mod has the version of pgx.
PYTHON_PACKAGES = ("psycopg2-binary==2.9.13", "asyncpg==0.32.0", "msgpack==1.2.4")
PG = "pg@8.23.1"
JDBC_VERSION = "42.7.15"


def run(*line, cwd=HERE):
    subprocess.run(line, cwd=cwd, stdout=sys.stderr, check=True)


def build_python(program):
    packages = OUTPUT / "+".join(PYTHON_PACKAGES)
    if not packages.exists():
        run(sys.executable, "-m", "pip", "install", "--quiet", "--target", packages, *PYTHON_PACKAGES)
    return ["env", f"PYTHONPATH={packages}:{CLIENTS / 'python'}", sys.executable, HERE / program]


def build_node():
    packages = OUTPUT / PG / "node_modules"
    run("node", "prepare.js", cwd=CLIENTS / "node")
    if not packages.exists():
        run("npm", "install", "--no-audit", "--no-fund", "--prefix", packages.parent, PG)
    return ["env", f"NODE_PATH={packages}", "node", HERE / "driver.mjs"]


def build_go():
    run(ROOT / "tests/support/with-go", "go", "build", "-o", OUTPUT / "go", ".")
    return [OUTPUT / "go"]


def build_java():
    jvm.maven("compile", "dependency:build-classpath", f"-Dmdep.outputFile={jvm.LIBRARIES}",
              "dependency:copy", f"-Dartifact=org.postgresql:postgresql:{JDBC_VERSION}",
              f"-DoutputDirectory={OUTPUT}")
    jvm.javac(OUTPUT, HERE / "Driver.java")
    return ["java", "-cp", f"{OUTPUT}:{OUTPUT}/postgresql-{JDBC_VERSION}.jar:{jvm.classpath()}", "Driver"]


class Language(NamedTuple):
    titles: dict[str, str]  # By system, with PostgreSQL first.
    build: Callable[[], list]  # Returns the command line.
    compiling: float = 0  # The time that a JIT compiler gets, as a multiple of a measurement's length.


LANGUAGES = {
    "python": Language({"postgres": "psycopg2", "quorder": "Python, threads"},
                       lambda: build_python("with_threads.py")),
    "asyncio": Language({"postgres": "asyncpg", "quorder": "Python, asyncio"},
                        lambda: build_python("with_asyncio.py")),
    "node": Language({"postgres": "pg", "quorder": "Node.js"}, build_node, compiling=1),
    "java": Language({"postgres": "JDBC", "quorder": "Java"}, build_java, compiling=5),
    "go": Language({"postgres": "pgx", "quorder": "Go", "http": "Go over HTTP"}, build_go),
}


class Measurement(NamedTuple):
    rate: float  # Calls a second.
    mean_us: float  # Of a call, including its wait for a connection.
    cpu_us: float  # Of the driver's process, for each call.


class Driver(subprocess.Popen):
    def __init__(self, title, command, system, environment):
        super().__init__([*command, system], env=environment, stdin=subprocess.PIPE,
                         stdout=subprocess.PIPE, text=True)
        self.title, self.system, self.events = title, system, 0

    def __exit__(self, *details):
        self.kill()
        super().__exit__(*details)

    def measure(self, workload, callers, pool_size, seconds):
        began, cpu_before = time.monotonic(), cpu_seconds(self.pid)
        print(workload, callers, pool_size, seconds, file=self.stdin, flush=True)
        answer = self.stdout.readline()
        if not answer:
            sys.exit(f"{PROGRAM}: the driver for {self.title} failed")
        calls, elapsed, cpu = int(answer), time.monotonic() - began, cpu_seconds(self.pid) - cpu_before
        self.events += calls if workload == "events" else 0
        result = Measurement(calls / elapsed, elapsed * callers / calls * 1e6, cpu / calls * 1e6)
        pool = f", pool {pool_size}" if self.system == "postgres" else ""
        print(f"{self.title}, callers {callers}{pool}: {result.rate:,.0f} {workload} a second, "
              f"{result.cpu_us:.0f} µs of CPU each", file=sys.stderr)
        return result
