"""Runs the shipped deployment with everything on, through routine work and faults. Needs root, and the build
in QUORDER_BUILD (default: build/verified). Installs missing packages. tests/production/README.md has the
rules."""

import argparse
import itertools
import logging
import os
import pathlib
import random
import shutil
import signal
import sys
import tempfile
import textwrap
from concurrent import futures

import harness
from production import journal, known, schedule
from production.hosts import Network
from production.world import World
from release import updates


def step_list(text):
    for name in text.replace("+", ",").split(","):
        if name not in schedule.STEPS:
            raise argparse.ArgumentTypeError(f"unknown step '{name}'; --help lists the steps")
    return text.split(",")


def not_negative(kind):
    def number(text):
        if (value := kind(text)) < 0:
            raise argparse.ArgumentTypeError("must not be negative")
        return value
    return number


def read_options():
    steps = "".join(f"  {name:18}{step.__doc__.splitlines()[0]}\n" for name, step in schedule.STEPS.items())
    parser = argparse.ArgumentParser("tests/soak", description=__doc__, epilog=f"steps:\n{steps}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=os.environ.get("QO_SEED", random.randrange(10**6)),
                        help="chooses the steps, and begins with the last release if it is odd; --steps "
                        "overrides both (default: QO_SEED, or random)")
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--minutes", type=not_negative(float), default=10,
                        help="begin no step after this time (default: 10)")
    length.add_argument("--count", type=not_negative(int),
                        help="run this many steps, however long they take; 0 only starts and checks")
    length.add_argument("--steps", type=step_list, metavar="A,B+C", help="run A, and then B and C together")
    parser.add_argument("--programs", type=pathlib.Path, metavar="PREFIX",
                        help="test this installation instead of the build")
    parser.add_argument("--keep", action="store_true", help="keep the logs of a run that passes")
    options = parser.parse_args()
    if options.programs and not (options.programs / "bin/quorder-relay").exists():
        parser.error(f"{options.programs}/bin lacks Quorder's programs")
    if not options.programs and not harness.SERVER.exists():
        parser.error(f"{harness.SERVER} is missing; check QUORDER_BUILD, or run `.ci/run --only build`")
    return options


def install(build, prefix):
    harness.output(["cmake", "--install", build, "--prefix", prefix])
    return prefix


def has_update(options):
    if options.steps:
        return "update" in ",".join(options.steps)
    return schedule.begins_with_last_release(options.seed)


def create_world(options, directory):
    prefix = first = (options.programs or install(harness.BUILD, directory / "new")).resolve()
    if has_update(options):
        if not updates.is_built():
            journal.note(f"building the last release, {updates.LAST}")
            updates.make_build()
        first = install(updates.LAST_BUILD, directory / "old")
    journal.note("starting the deployment")
    network = Network(directory)
    os.environ["TMPDIR"] = tempfile.tempdir = "/run"  # It disappears with the namespace.
    os.environ["ASAN_OPTIONS"] += ":quarantine_size_mb=16"  # A larger one would look like growth.
    for name in [name for name in os.environ
                 if name.startswith("QUORDER_") or name.lower().endswith("_proxy")]:
        del os.environ[name]
    return World(network, prefix, first, options.seed)


def chosen_steps(options):
    if options.steps:
        return options.steps
    for name, fault in known.OPEN.items():
        print(f"Omitting {name}: {fault}.")
    if options.count is not None:
        return itertools.islice(schedule.choose(options.seed), options.count)
    end = journal.now() + 60 * options.minutes
    return itertools.takewhile(lambda _: journal.now() < end, schedule.choose(options.seed))


def run(options, directory, begun):
    def run_step(name):
        with journal.reporting(name):
            schedule.STEPS[name](world, random.Random(f"{options.seed} {len(begun)} {name}"))
            return True
        return False

    world = create_world(options, directory)
    world.settle()
    # Its threads last for the whole run, because PostgreSQL ends with the thread that has started it.
    with futures.ThreadPoolExecutor() as pool:
        for step in chosen_steps(options):
            if journal.findings:
                return
            journal.note(step)
            begun.append(step)
            if all(list(pool.map(run_step, step.split("+")))):
                world.settle()
        if not journal.findings:
            journal.note("the last checks")
            world.finish()
        if not journal.findings:
            journal.note(f"passed: {len(begun)} steps, {world.site.clock.day} nights, "
                         f"{len(world.shop.sales)} sales")


def write_timeline(directory):
    (directory / "timeline.log").write_text("\n".join(journal.timeline) + "\n")


def end_at_interrupt(directory):
    """Ctrl-C also ends parts of the deployment, which must not look like a finding."""
    def end(*_):
        journal.has_ended.set()
        try:
            write_timeline(directory)
            os.write(2, f"\nThe soak test was interrupted. Logs and timeline: {directory}\n".encode())
        finally:  # The reader of stderr may have exited.
            os._exit(130)

    for number in signal.SIGINT, signal.SIGTERM:  # As pid 1, the process would ignore SIGTERM.
        signal.signal(number, end)


def print_failure(options, directory, begun):
    write_timeline(directory)
    for (rule, subject), detail in journal.findings.items():
        print(f"\nRule {rule.value}: {subject}\n{textwrap.indent(detail, '    ')}".rstrip())
    programs = f" --programs {options.programs}" if options.programs else ""
    # A run begins with the last release only if its steps include the update.
    steps = options.steps or begun + ["update"] * (has_update(options) and "update" not in begun)
    print(f"\nThe soak test has failed. Logs and timeline: {directory}\n"
          f"Repeat: tests/soak --seed {options.seed}{programs} "
          + (f"--steps {','.join(steps)}" if steps else "--count 0"))


def main():
    options, begun = read_options(), []
    directory = harness.ROOT / "run" / f"soak-{options.seed}-{os.environ['SOAK_RUN']}"
    directory.mkdir(parents=True)
    logging.basicConfig(filename=directory / "client.log", format="%(asctime)s %(message)s")
    end_at_interrupt(directory)
    journal.note(f"seed {options.seed}; logs in {directory}")
    with journal.reporting("the test"):
        run(options, directory, begun)
    journal.has_ended.set()
    if journal.findings:
        print_failure(options, directory, begun)
    elif not options.keep:
        harness.run(["umount", "--lazy", *directory.glob("*/data")], check=True)
        shutil.rmtree(directory, ignore_errors=True)
    sys.stdout.flush()
    os._exit(bool(journal.findings))  # The kernel ends all other processes of the namespace.


main()
