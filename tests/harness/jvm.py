"""Builds the Java client in the build directory, and runs programs with it. Skips the test if a JDK or
Maven is missing, or if Maven cannot reach its registry."""

import contextlib
import fcntl
import os
import re
import shutil
import subprocess
import unittest

import harness
from harness.settings import BUILD, CLIENTS, ROOT

PROJECT = ROOT / "src" / "client" / "java"
OUTPUT = CLIENTS / "java"
LIBRARIES = OUTPUT / "classpath.txt"
EXAMPLES = (PROJECT / "examples" / "First.java", ROOT / "cluster" / "examples" / "Shop.java")
# Short programs need much less processor time with these options.
FRUGAL = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
# Maven also warns about optional files that a registry does not have, which must not hide a failure.
UNREACHABLE = re.compile(r"^\[ERROR\].*(Could not transfer (artifact|metadata)|failed to transfer from)",
                         re.M)


@contextlib.contextmanager
def repository_lock():
    """Maven does not lock its local repository against other processes."""
    with open(PROJECT / "pom.xml", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@repository_lock()
def maven(*words, project=PROJECT):
    """Runs Maven, and returns its output."""
    if not shutil.which("mvn") or not shutil.which("javac"):
        raise unittest.SkipTest("this test needs a JDK and Maven")
    environment = dict(os.environ, QUORDERD=str(BUILD / "src" / "server" / "quorderd"),
                       MAVEN_OPTS=" ".join((*FRUGAL, os.environ.get("MAVEN_OPTS", ""))))
    output = [f"-Doutput={OUTPUT}"] if project == PROJECT else []
    # Without -U, Maven would remember a failed download for a day.
    done = harness.run(["mvn", "-B", "-U", "-ntp", f"-DargLine={' '.join(FRUGAL)}", *output, *words],
                       cwd=project, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                       stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    if done.returncode != 0:
        print(done.stdout)
        if UNREACHABLE.search(done.stdout):
            raise unittest.SkipTest("Maven cannot download the packages")
        raise AssertionError(f"mvn {words} has failed")
    return done.stdout


def classpath():
    return f"{OUTPUT}/classes:{OUTPUT}/test-classes:{OUTPUT}/examples:{LIBRARIES.read_text()}"


def javac(into, *sources):
    harness.run(["javac", *(f"-J{one}" for one in FRUGAL), "--release", "25", "-Xlint:all,-path",
                 "-Werror", "-cp", classpath(), "-d", into, *sources], check=True)


def build_java():
    maven("test-compile", "dependency:build-classpath", f"-Dmdep.outputFile={LIBRARIES}")
    javac(OUTPUT / "examples", *EXAMPLES)


def java(name, options=FRUGAL):
    """Returns the command line that runs a class."""
    return ["java", *options, "-cp", classpath(), name]
