#!/usr/bin/python3
"""Builds the Java client in the build directory, and runs programs with it.

    jvm.py build            compile the client, its tests and its examples
    jvm.py mvn GOAL ...     run Maven on the client
    jvm.py CLASS [ARG ...]  run a class that `build` has compiled; an example can be named by its file

The exit status is 77, which skips a test, if a JDK or Maven is missing, or if Maven cannot reach its
registry.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / os.environ.get("QUORDER_BUILD", "build/release")
PROJECT = ROOT / "src" / "client" / "java"
OUTPUT = BUILD / "java"
LIBRARIES = OUTPUT / "classpath.txt"
EXAMPLES = (PROJECT / "examples" / "First.java", ROOT / "cluster" / "examples" / "Shop.java")
# Short programs need much less processor time with these options.
FRUGAL = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
UNREACHABLE = re.compile("Could not transfer (artifact|metadata)|failed to transfer from")


def skip(reason):
    print(reason)
    sys.exit(77)


def maven(*words, project=PROJECT):
    """Runs Maven, and returns its output. Ends the program if Maven fails."""
    if not shutil.which("mvn") or not shutil.which("javac"):
        skip("this test needs a JDK and Maven")
    environment = dict(os.environ, QUORDERD=str(BUILD / "src" / "server" / "quorderd"),
                       MAVEN_OPTS=" ".join((*FRUGAL, os.environ.get("MAVEN_OPTS", ""))))
    output = [f"-Doutput={OUTPUT}"] if project == PROJECT else []
    # Without -U, Maven would remember a failed download for a day.
    done = subprocess.run(["mvn", "-B", "-U", "-ntp", f"-DargLine={' '.join(FRUGAL)}", *output, *words],
                          cwd=project, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    if done.returncode != 0:
        print(done.stdout)
        if UNREACHABLE.search(done.stdout):
            skip("Maven cannot download the packages")
        sys.exit(1)
    return done.stdout


def classpath():
    if not LIBRARIES.exists():
        skip("the Java client is not built: run tests/clients/jvm.py build")
    return f"{OUTPUT}/classes:{OUTPUT}/test-classes:{OUTPUT}/examples:{LIBRARIES.read_text()}"


def javac(into, *sources):
    subprocess.run(["javac", *(f"-J{one}" for one in FRUGAL), "--release", "17", "-Xlint:all,-path",
                    "-Werror", "-cp", classpath(), "-d", into, *sources], check=True)


def build():
    maven("test-compile", "dependency:build-classpath", f"-Dmdep.outputFile={LIBRARIES}")
    javac(OUTPUT / "examples", *EXAMPLES)


def java(name, options=FRUGAL):
    """Returns the command line that runs a class."""
    return ["java", *options, "-cp", classpath(), name]


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__.strip())
    if sys.argv[1] == "build":
        build()
    elif sys.argv[1] == "mvn":
        print(maven(*sys.argv[2:]))
    else:
        os.execvp("java", java(os.path.basename(sys.argv[1]).removesuffix(".java")) + sys.argv[2:])
