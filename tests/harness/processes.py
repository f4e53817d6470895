"""Starts the processes of a test, and finds out whether one has failed.

conftest.py calls check() after each test, and again when the processes of a class have ended.
"""

import contextlib
import ctypes
import os
import re
import signal
import stat
import subprocess
import tempfile
import threading

from harness.settings import ROOT

# Failed assertions and reports of sanitizers.
FAULTS = re.compile(r"assert_failed|(Address|Leak|Thread|UndefinedBehavior)Sanitizer|runtime error:")
REPORT_CHARACTERS = 6000
# Exit statuses, as subprocess reports them.
CRASHES = {-signal.SIGABRT, -signal.SIGBUS, -signal.SIGFPE, -signal.SIGILL, -signal.SIGSEGV, -signal.SIGSYS,
           -signal.SIGTRAP}
ANY_EXIT = range(256)
STOPPING = (signal.SIGKILL, signal.SIGTERM, signal.SIGINT)
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36

# An abort shows a report even if a test expects status 1. The link order allows LD_PRELOAD.
os.environ.setdefault("ASAN_OPTIONS", "detect_leaks=1:abort_on_error=1:handle_sigill=1:handle_sigtrap=1")
os.environ["ASAN_OPTIONS"] += ":verify_asan_link_order=0"
os.environ.setdefault("UBSAN_OPTIONS", "print_stacktrace=1:abort_on_error=1")
os.environ.setdefault("LSAN_OPTIONS", f"suppressions='{ROOT}/tests/support/lsan.supp'")

watched = []  # Processes that run, or that have not been checked since their end.
failures = []  # Descriptions of all failures that were raised.
thread_failures = []  # Those of other threads, which may catch the exception.
adopters = []
adopters_lock = threading.Lock()


class Process(subprocess.Popen):
    """Like subprocess.Popen, but fails the test if the process

    - crashes, or writes a failed assertion or a sanitizer's report to its standard error;
    - exits with an error, and the test has neither stopped it nor read its status;
    - is a `server`, and ends for any other reason than kill(), terminate() or expect_exit().

    With `log`, both outputs are appended to that file.
    """

    def __init__(self, line, *, log=None, server=False, **options):
        self.is_server, self.is_noticed, self.expected = server, False, set()
        self.unchecked, self.error_file = "", None
        with contextlib.ExitStack() as files:
            if log:
                options["stderr"] = files.enter_context(open(log, "ab"))
                options.setdefault("stdout", options["stderr"])
            elif options.get("stderr") == subprocess.DEVNULL:
                options["stderr"] = files.enter_context(tempfile.TemporaryFile())
            self.is_merged = options.get("stderr") == subprocess.STDOUT
            self.follow(options.get("stdout" if self.is_merged else "stderr"))
            super().__init__(line, **options)
        watched.append(self)

    def follow(self, file):
        """Opens the file again, because a test may delete or rename it."""
        if hasattr(file, "fileno") and stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            self.error_file = open(f"/proc/self/fd/{file.fileno()}", "rb")
            self.error_file.seek(0, os.SEEK_END)

    def expect_exit(self, *statuses):
        """Allows these exit statuses. A negative one is a signal."""
        self.expected.update(statuses)

    def expect_signal(self, number):
        """Allows the end that a signal causes, unless the process has ended before."""
        if number in STOPPING and super().poll() is None:
            self.expect_exit(-number, *((0,) if self.is_server else ANY_EXIT))

    def send_signal(self, number):
        self.expect_signal(number)
        super().send_signal(number)

    def poll(self):
        status = super().poll()
        self.is_noticed |= status is not None
        return status

    def wait(self, timeout=None):
        status = super().wait(timeout)
        self.is_noticed = True
        return status

    def communicate(self, input=None, timeout=None):
        outputs = super().communicate(input, timeout)
        errors = outputs[0 if self.is_merged else 1] or ""
        self.unchecked += errors if isinstance(errors, str) else errors.decode(errors="replace")
        return outputs

    def fault(self):
        """Returns a description of the process's failure, or None."""
        status = super().poll()
        errors, self.unchecked = self.unchecked, ""
        if self.error_file:
            errors += self.error_file.read().decode(errors="replace")
        if status is not None and self in watched:
            watched.remove(self)
        name = " ".join(map(str, self.args)) if isinstance(self.args, (list, tuple)) else self.args
        if report := FAULTS.search(errors):
            return f"{name} reported:\n" + errors[max(report.start() - 200, 0):][:REPORT_CHARACTERS]
        self.unchecked = errors[-REPORT_CHARACTERS:]
        if status is None or status in self.expected:
            return None
        if status in CRASHES or self.is_server or (status != 0 and not self.is_noticed):
            cause = f" ({signal.strsignal(-status)})" if status < 0 else ""
            return f"{name} ended unexpectedly with status {status}{cause}:\n{self.unchecked}"
        return None


class Adopted(Process):
    """A server that a script has started within adopting(). Its log begins at `offset`."""

    def __init__(self, name, pid, log, offset):
        self.adopted_pid = pid
        super().__init__(name, log=log, server=True)
        self.error_file.seek(offset)

    def _execute_child(self, *_):
        self.pid = self.adopted_pid


def prctl(option, value):
    if ctypes.CDLL(None, use_errno=True).prctl(option, ctypes.c_ulong(value), 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "prctl")


@contextlib.contextmanager
def adopting():
    """Within this context, the daemons of a script that ends become children of this process. Only a
    parent can read an exit status."""
    with adopters_lock:
        adopters.append(threading.get_ident())
        prctl(PR_SET_CHILD_SUBREAPER, True)
    try:
        yield
    finally:
        with adopters_lock:
            adopters.remove(threading.get_ident())
            prctl(PR_SET_CHILD_SUBREAPER, bool(adopters))


def run(line, *, input=None, capture_output=False, timeout=None, check=False, **options):
    """Like subprocess.run(), with the checks of Process."""
    if input is not None:
        options["stdin"] = subprocess.PIPE
    if capture_output:
        options.update(stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    with Process(line, **options) as process:
        watched.remove(process)  # Checked below, by the calling thread.
        try:
            outputs = process.communicate(input, timeout)
        finally:
            process.kill()
    if fault := process.fault():
        (failures if threading.current_thread() is threading.main_thread() else thread_failures).append(fault)
        raise AssertionError(fault)
    done = subprocess.CompletedProcess(line, process.returncode, *outputs)
    if check:
        done.check_returncode()
    return done


def output(line, **options):
    """Like subprocess.check_output(), with the checks of Process."""
    return run(line, stdout=subprocess.PIPE, check=True, **options).stdout


def check(among=watched):
    """Fails if a process has failed since the last check."""
    found = [process.fault() for process in list(among) if process in watched] + thread_failures
    thread_failures.clear()
    fail_with(found)


def fail_with(found):
    """Fails if `found` has a description of a failure."""
    if faults := "\n".join(filter(None, found)):
        failures.append(faults)
        print(faults, flush=True)  # If the test has failed too, pytest shows only the test's exception.
        raise AssertionError(faults)


def kill_all():
    for process in reversed(watched):
        if subprocess.Popen.poll(process) is None:
            process.kill()
            process.wait()
