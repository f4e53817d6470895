"""The timeline of a run, its faults, and the rules that were broken. Any thread may use it."""

import contextlib
import dataclasses
import enum
import math
import threading
import time
import traceback

import harness

RESUME_SECONDS = 90  # The limit for each command, and for each part to catch up.
POLL_SECONDS = 0.25
AFTERMATH_SECONDS = 10  # After a finding, longer waits would only show its consequences.


class Rule(enum.Enum):
    BOOKS = "1, the books agree"
    ROUTINE = "2, routine is invisible"
    RESUMES = "3, everything resumes"
    ALERTS = "4, alerts are true"
    LEVEL = "5, nothing accumulates"
    SURPRISE = "6, no surprise"
    RESTRICTIONS = "7, restrictions survive"
    QUEUES = "8, no order blocks another"
    EFFECT = "of the test, each step has an effect"


class Broken(Exception):
    """A step cannot continue. The journal has the finding."""


@dataclasses.dataclass
class Fault:
    may_fail_calls: bool
    ended: float = math.inf


timeline, faults = [], []
findings = {}  # The first detail for each rule and subject.
began = time.monotonic()
has_ended = threading.Event()


def now():
    return time.monotonic() - began


def note(text):
    timeline.append(line := f"{now():7.1f} s  {text}")
    print(f"{line}\n", end="")


def report(rule, subject, detail=""):
    if (rule, subject) not in findings and not has_ended.is_set():
        findings[rule, subject] = str(detail).strip()
        note(f"  BROKEN: rule {rule.value}: {subject}")


def fail(rule, subject, detail=""):
    report(rule, subject, detail)
    raise Broken


def expect_effect(has_happened, what):
    if not has_happened:
        fail(Rule.EFFECT, f"expected {what}")


def begin_fault(may_fail_calls=True):
    faults.append(Fault(may_fail_calls))


def end_faults():
    for fault in faults:
        fault.ended = min(fault.ended, now())


def has_fault():
    return any(fault.ended == math.inf for fault in faults)


def report_failed_call(subject, since, error):
    if not any(fault.may_fail_calls and fault.ended > since for fault in faults):
        report(Rule.ROUTINE, f"{subject} has failed", repr(error))


def poll(find_problems, within):
    """Calls the function until it finds no problem, or the time is over. Returns its last result."""
    since = now()
    while (problems := find_problems()) and (waited := now() - since) < within:
        if findings and waited > AFTERMATH_SECONDS:
            raise Broken
        harness.pause(max(POLL_SECONDS, waited / 20))
    return problems


def wait_until(check, what, rule=Rule.RESUMES, within=RESUME_SECONDS):
    if poll(lambda: not check(), within):
        fail(rule, f"waited {within} s for {what}")


def require_none(rule, find_problems, within=RESUME_SECONDS):
    """Waits until the function returns no pair of a subject and a detail. Reports those that stay."""
    problems = poll(lambda: list(find_problems()), within)
    for subject, detail in problems:
        report(rule, subject, detail)
    if problems:
        raise Broken


@contextlib.contextmanager
def reporting(name):
    try:
        yield
    except Broken:
        pass
    except Exception:
        report(Rule.SURPRISE, f"an exception in {name}", traceback.format_exc())


def spawn(function, *arguments):
    threading.Thread(target=reporting(function.__name__)(function), args=arguments, daemon=True).start()


def repeat(function, seconds):
    """Calls the function in a thread until the run ends, with pauses of this length."""
    def loop():
        while not has_ended.wait(seconds):
            function()
    loop.__name__ = function.__name__
    spawn(loop)
