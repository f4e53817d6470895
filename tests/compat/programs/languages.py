"""Runs the programs for the Go and Java clients, for the clients' test nodes, and for generated code.

Each program runs twice: with the code that `machine generate` wrote at the release, and with the code that it
writes now. `languages.py go|java PROJECT` prints the names of a client, for RELEASE/go.txt and java.txt.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
RELEASE = HERE / "0.2.0-8028be82"  # All generated code is for the machine of this release.
# The releases that have generated code, each with its program in Python.
GENERATED = {RELEASE: "client6.py", HERE / "0.3.0-67f8a2dc": "client7.py"}
PATIENCE = 240  # Seconds. A first run downloads packages and fills the caches of the compilers.
JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")  # Short programs need less processor time with these.


class Missing(Exception):
    """This host lacks a toolchain, or cannot download the packages of a client."""


class Broken(Exception):
    """A program does not compile, or fails."""


def run(*words, error=Broken, **more):
    try:
        done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False, **more)
    except subprocess.TimeoutExpired as expired:  # An unreachable registry may not answer at all.
        raise error(str(expired)) from None
    if done.returncode != 0:
        raise error(f"{pathlib.Path(words[0]).name}: status {done.returncode}: {(done.stdout + done.stderr)[-1500:]}")
    return done.stdout


def need(*programs):
    for program in programs:
        if shutil.which(program) is None:
            raise Missing(f"there is no `{program}` on the PATH")


def go_names(project):
    client = project / "src" / "client" / "go"
    names = run("go", "run", "names.go", client, client / "quordertest", cwd=HERE)
    return [name.rstrip() for name in names.splitlines()]


def java_build(project, directory):
    """Compiles the client, and returns its class path. Maven only names and fetches the dependencies."""
    need("javac", "javap", "mvn")
    client, classes = project / "src" / "client" / "java", directory / "classes"
    shutil.copy(client / "pom.xml", directory)
    run("mvn", "-B", "-q", "dependency:build-classpath", "-Dmdep.outputFile=libraries", error=Missing, cwd=directory,
        env=dict(os.environ, MAVEN_OPTS=" ".join((*JVM, os.environ.get("MAVEN_OPTS", "")))))
    path = f"{classes}:{(directory / 'libraries').read_text()}"
    javac(path, classes, *(client / "src" / "main").rglob("*.java"))
    return path


def javac(path, into, *sources):
    run("javac", *(f"-J{flag}" for flag in JVM), "-encoding", "UTF-8", "-cp", path, "-d", into, *sources)


def java_names(directory):
    """Returns a line for each supertype and each public member of the public classes that java_build() made."""
    names = []
    text = run("javap", "-public", *sorted((directory / "classes").rglob("*.class")))
    declaration = r"(?m)^public [a-z ]*?(class|interface) (\S+)(.*) \{\n((?:  .*\n)*)"
    for kind, name, parents, body in re.findall(declaration, text):
        members = [re.sub(r"\b(final|synchronized) ", "", line.strip(" ;")) for line in body.splitlines()]
        parents = re.findall(r"(?:[\w$]+\.)+[\w$]+(?:<.*?>)?", parents.partition(" permits ")[0])
        names += [f"{name}: {one}" for one in (kind, *(f"is a {parent}" for parent in parents), *members)]
    return [re.sub(r"\b(?:java\.(?:lang|util|time)|io\.quorder)\.(?=[A-Z])", "", name) for name in names]


class Languages:
    """`results` and `run_client` are those of check-programs. Each check needs `address` for its test nodes."""

    def __init__(self, build, results, directory, address, run_client):
        self.build, self.results, self.directory, self.run_client = build, results, directory, run_client
        directory.mkdir(parents=True)
        shutil.copy(RELEASE / "machine.yaml", directory)
        # The clients ask for any free port. This script gives their nodes a port of the kit instead.
        server = directory / "quorderd"
        server.write_text(f'#!/bin/bash\nexec "$SERVER" "${{@/%:0/:{address.rsplit(":", 1)[1]}}}"\n')
        server.chmod(0o755)
        self.environment = build.environment(directory, QUORDERD=str(server), SERVER=str(build.server))

    def variants(self, language):
        """Fills the folder `machines` with the generated code of a release, then with the new. Yields the release
        and a name for each."""
        folder = self.directory / "machines"
        generate = ("machine", "generate", RELEASE / "machine.yaml", "--language", language, "--out", folder)
        for release in GENERATED:
            shutil.rmtree(folder, ignore_errors=True)
            shutil.copytree(release / "generated" / language, folder)
            yield release, f"{language} of {release.name}, code of the release"
            files = json.loads(run(self.build.ctl, *generate, "-o", "json"))
            if any(file["status"] != "current" for file in files):
                yield release, f"{language} of {release.name}, code generated now"

    def compare_names(self, language, names):
        for path in sorted(HERE.glob(f"*/{language}.txt")):
            then = path.read_text().splitlines()
            self.results.count("names of clients", len(then))
            self.results.faults += [f"{language}: the client has no {name}" for name in then if name not in names]

    def check_python(self):
        path = f"{self.build.project / 'src' / 'client' / 'python'}:{self.directory / 'machines'}"
        for release, name in self.variants("python"):
            self.run_client(self.results, name, sys.executable, "-B", HERE / GENERATED[release],
                            RELEASE / "machine.yaml", env=dict(self.environment, PYTHONPATH=path))

    def check_node(self):
        """The directory must have the client in node_modules."""
        self.run_client(self.results, "Node.js, level 6", "node", "client6.mjs", "machine.yaml", cwd=self.directory,
                        env=self.environment)
        run("node", "--input-type=commonjs", "-e", "require('quorder').Client.name + require('quorder/testing')"
            ".startNode.name", cwd=self.directory)

    def check_typescript(self):
        own = self.build.project / "src" / "client" / "node" / "node_modules" / ".bin"
        compiler = shutil.which("tsc", path=f"{own}:{os.environ['PATH']}")
        if compiler is None:
            raise Missing("there is no `tsc` on the PATH or in src/client/node/node_modules")
        (self.directory / "package.json").write_text('{"type": "module"}')
        for release, name in self.variants("typescript"):
            shutil.copy(release / "typed.ts", self.directory)
            run(compiler, "--strict", "--skipLibCheck", "--target", "es2022", "--module", "nodenext", "typed.ts",
                cwd=self.directory)
            self.run_client(self.results, name, "node", "typed.js", cwd=self.directory, env=self.environment)

    def check_go(self):
        need("go")
        client = self.build.project / "src" / "client" / "go"
        shutil.copy(client / "go.sum", self.directory)
        # The module has the client's version of Go and its dependencies. Its import path stays that of the release.
        module = (client / "go.mod").read_text().partition("\n")[2]
        (self.directory / "go.mod").write_text(f"module program\n{module}\nrequire quorder.example/quorder v0.0.0\n"
                                               f'replace quorder.example/quorder => "{client}"\n')
        run("go", "mod", "download", error=Missing, cwd=self.directory)
        self.compare_names("go", go_names(self.build.project))
        shutil.copy(sorted(HERE.glob("*/go/comparable.go"))[-1], self.directory)  # Compiled with each program.
        for release, _ in self.variants("go"):
            shutil.copy(release / "go" / "program_test.go", self.directory)
            run("go", "test", "-count=1", "-vet=off", ".", cwd=self.directory, env=self.environment)
            self.results.count("client checks")

    def check_java(self):
        path = java_build(self.build.project, self.directory)
        self.compare_names("java", java_names(self.directory))
        program = self.directory / "program"
        for release, name in self.variants("java"):
            javac(path, program, release / "java" / "Program.java", *(self.directory / "machines").glob("*.java"))
            self.run_client(self.results, name, "java", *JVM, "-cp", f"{path}:{program}", "Program",
                            RELEASE / "machine.yaml", env=self.environment)


def main(language, project):
    with tempfile.TemporaryDirectory() as directory:
        if language == "java":
            java_build(project, pathlib.Path(directory))
        names = java_names(pathlib.Path(directory)) if language == "java" else go_names(project)
    print("\n".join(sorted(set(names))))


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]).resolve())
