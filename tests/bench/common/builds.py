"""Builds a commit and runs a cluster of it, for the benchmarks that compare."""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
AREA = ROOT / "run" / "compare"
PROGRAM = f"tests/bench/{pathlib.Path(sys.argv[0]).name}"
WARMUP_S = 1


class Build:
    """The cluster of one source tree. Each run starts with empty data directories, but reuses the
    compiled programs, which are in `directory` (default: build/release of the tree)."""

    def __init__(self, name, tree, data, base_port, directory=None):
        self.tree = tree
        self.directory = directory or tree / "build" / "release"
        self.data = data / f"cluster-{name}"
        self.base_port = base_port
        self.addresses = [f"127.0.0.1:{base_port + node}" for node in (1, 2, 3)]
        # With a separate QUORDER_POINTER file, the default cluster of cluster/local stays the same.
        self.environment = {**os.environ, "QUORDER_POINTER": str(AREA / f"{name}.pointer"),
                            "QUORDER_BUILD": str(self.directory)}
        AREA.mkdir(parents=True, exist_ok=True)

    def make(self, *targets):
        """Builds programs with the preset `release`."""
        log = AREA / f"{self.data.name}.build.log"
        with open(log, "wb") as out:
            for command in (["cmake", "--preset", "release"],
                            ["cmake", "--build", "--preset", "release", "--target", *targets]):
                if subprocess.run(command, cwd=self.tree, stdout=out, stderr=out,
                                  check=False).returncode != 0:
                    sys.exit(f"{PROGRAM}: cannot build {self.tree}; see {log}")

    def local(self, command, *options):
        """Runs a command of cluster/local from this tree."""
        subprocess.run([self.tree / "cluster" / "local", command, "--data", self.data, *options],
                       env=self.environment, stdout=subprocess.DEVNULL, check=True)

    def start(self, *options):
        """Starts a new cluster, with options of `cluster/local start`."""
        if self.data.exists():
            self.stop()
            shutil.rmtree(self.data)
        self.local("start", "--base-port", str(self.base_port), *options)

    def stop(self):
        if self.data.exists():
            self.local("stop")

    def bench(self, tools, seconds, load):
        """Returns the command that runs the quorder-bench of the build `tools` against this cluster."""
        return [tools.directory / "tools/bench/quorder-bench", "--endpoints", ",".join(self.addresses),
                "--data", self.data, "--quiet", "--output", "json", "--warmup", str(WARMUP_S),
                "--seconds", str(seconds), *load]

    def measure(self, tools, seconds, load):
        """Runs bench(), and returns its report."""
        run = subprocess.run(self.bench(tools, seconds, load), stdout=subprocess.PIPE, check=False)
        result = json.loads(run.stdout) if run.stdout else {}
        if run.returncode != 0 or result["errors"] > 0:
            sys.exit(f"{PROGRAM}: `quorder-bench {shlex.join(load)}` failed on {self.data}: "
                     f"exit status {run.returncode}, errors {result.get('errors_by_code')}")
        return result


def absolute(name: str) -> pathlib.Path:
    return pathlib.Path(name).resolve()


def unpack(commit):
    """Extracts a commit without changing the repository. Returns its short name and the directory."""
    command = ["git", "rev-parse", "--quiet", "--short", "--verify", f"{commit}^{{commit}}"]
    name = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True,
                          check=False).stdout.strip()
    if not name:
        sys.exit(f"{PROGRAM}: no commit '{commit}' in this repository")
    tree = AREA / f"tree-{name}"
    tree.mkdir(parents=True, exist_ok=True)
    command = f"git archive {name} | tar -x -C {shlex.quote(str(tree))}"
    subprocess.run(["bash", "-o", "pipefail", "-c", command], cwd=ROOT, check=True)
    return name, tree
