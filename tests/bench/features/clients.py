"""Does jobs through the five client libraries, with the drivers `calls` in tests/bench/drivers.

For each input line `OPERATION NAME COUNT ARGUMENT`, a driver works on the orders NAME-0 to NAME-(COUNT - 1)
of the machine NAME, one call at a time. It prints the number of items with the expected result.

    load      reads the order NAME, whose attributes are then those of all new orders
    create, send, get, list
    batch     creates the orders in batches of ARGUMENT
    search    finds each order by the attribute ARGUMENT, which contains its id
    feed      reads COUNT events from the position ARGUMENT
    consume   handles the events of the consumer NAME, until it has been idle for ARGUMENT ms
    work      ships the orders as a queue worker, ARGUMENT at a time. The C client has no such function
    encode    like batch, but also prints the seconds of the encoding alone. Only in Python
"""

import dataclasses
import functools
import os
import subprocess
import sys
from collections.abc import Callable

import harness
from common.builds import PROGRAM, Build
from drivers.programs import CLIENTS, HERE, OUTPUT, run
from features import bare, scenes
from features.stage import Job, Stage, Way, clock_of, expect
from harness import BUILD, ROOT, jvm

IDLE_MS = 200
Command = list[object]


def sources_of(build: Build, language: str) -> str:
    return str(build.tree / CLIENTS.relative_to(ROOT) / language)


def build_c(build: Build) -> Command:
    """A preloaded library replaces the one with which the driver was linked."""
    (library,) = build.directory.glob("src/client/**/libquorder.so")
    driver = BUILD / "tests/bench/calls"
    if not driver.exists():
        sys.exit(f"{PROGRAM}: {driver} is missing; build the target qo_calls")
    return ["env", f"LD_PRELOAD={library}", driver]


def build_python(build: Build) -> Command:
    return ["env", f"PYTHONPATH={sources_of(build, 'python')}", sys.executable, HERE / "calls/calls.py"]


def build_go(build: Build) -> Command:
    output = OUTPUT / build.data.name
    output.mkdir(parents=True, exist_ok=True)
    module = (HERE / "go.mod").read_text()
    (output / "go.mod").write_text(module.replace("../../../src/client/go", f'"{sources_of(build, "go")}"'))
    (output / "go.sum").write_text((HERE / "go.sum").read_text())
    run(ROOT / "tests/support/with-go", "go", "build", "-mod=mod", f"-modfile={output}/go.mod",
        "-o", output / "go", "./calls/go")
    return [output / "go"]


def build_node(build: Build) -> Command:
    run("node", "prepare.js", cwd=sources_of(build, "node"))
    return ["node", HERE / "calls/calls.mjs", sources_of(build, "node")]


def build_java(build: Build) -> Command:
    output = OUTPUT / build.data.name / "java"
    if not jvm.LIBRARIES.exists():
        jvm.maven("dependency:build-classpath", f"-Dmdep.outputFile={jvm.LIBRARIES}")
    libraries = jvm.LIBRARIES.read_text()
    run("javac", *(f"-J{option}" for option in jvm.FRUGAL), "-proc:none", "-cp", libraries, "-d", output,
        "-sourcepath", f"{sources_of(build, 'java')}/src/main/java", HERE / "calls/Calls.java")
    # The time of a compiler thread that has ended could not be subtracted.
    return ["java", "-XX:-UseDynamicNumberOfCompilerThreads", "-cp", f"{output}:{libraries}", "Calls"]


LANGUAGES: dict[str, Callable[[Build], Command]] = {
    "C": build_c, "Python": build_python, "Go": build_go, "Node.js": build_node, "Java": build_java}


@functools.cache
def command_of(language: str, build: Build) -> Command:
    return LANGUAGES[language](build)


def start_driver(language: str, stage: Stage) -> harness.Process:
    process = harness.Process(command_of(language, stage.build), text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              env={**os.environ, "QUORDER_ENDPOINTS": stage.address})
    stage.cleanups.enter_context(process)
    stage.cleanups.callback(process.kill)
    return process


def ask(driver: harness.Process, *words: object) -> list[str]:
    print(*words, file=driver.stdin, flush=True)
    answer: str = driver.stdout.readline()
    expect(bool(answer), True, "the driver responds")
    return answer.split()


def load_template(driver: harness.Process, job: Job) -> None:
    """The template has no computed attributes, because a creation may not send them."""
    plain = dataclasses.replace(job.shape, creation="")
    template = job.stage.once(("template", plain), lambda: scenes.filled_job(job.stage, plain, 1))
    ask(driver, "load", template.ids[0], 1, 0)


def drive(language: str, operation: str, job: Job) -> int:
    driver = job.stage.once(language, lambda: start_driver(language, job.stage))
    load_template(driver, job)
    if operation == "consume":
        bare.put_consumer(job)
    argument = {"batch": job.shape.batch, "encode": job.shape.batch, "search": bare.searched_attribute(job),
                "feed": job.from_seq, "consume": IDLE_MS, "work": bare.WORKERS}.get(operation, 0)
    with job.timed(clock_of(driver.pid)):
        done, *seconds = ask(driver, operation, job.machine, job.count, argument)
    if seconds and job.cost:
        job.cost = job.cost._replace(interface=float(seconds[0]) * 1e6 / job.count)
    return int(done)


def ways(operation: str) -> dict[str, Way]:
    return {language: functools.partial(drive, language, operation) for language in LANGUAGES
            if (language, operation) != ("C", "work")}
