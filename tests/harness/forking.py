"""A plugin of pytest that runs each class of tests, and each test without a class, in a new process.

Threads, ports, namespaces and changes of the environment end with that process, so they cannot affect
another class. The parent sends one test at a time, and passes the child's reports to pytest.
"""

import atexit
import contextlib
import fcntl
import multiprocessing
import os
import signal
import traceback
import unittest

import pytest
from _pytest.runner import runtestprotocol

from harness import processes


def unit(item):
    """Returns the node of pytest that has a process of its own."""
    return item.getparent(pytest.Class) or item


@contextlib.contextmanager
def sub_test(_, msg=None, **params):
    """Replaces TestCase.subTest(): the first failure ends the test. pytest would report each subtest from
    the child, where the report is lost, and would let the test itself pass."""
    try:
        yield
    except Exception as error:
        error.add_note(f"in the subtest {params if msg is None else msg}")
        raise


class ForkPerClass:
    def __init__(self, cpu_file):
        self.cpu_file = cpu_file
        self.name = None  # Of the class that the child runs.
        self.child = None  # A pid in the parent, and 0 in the child.
        self.pipe = None

    @pytest.hookimpl(tryfirst=True)
    def pytest_timeout_set_timer(self):
        """Turns the parent's time limit off. The child's limit shows where the test hangs."""
        return None if self.child == 0 else True

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_protocol(self, item, nextitem):
        if self.child == 0:
            self.pipe.send([item.ihook.pytest_report_to_serializable(config=item.config, report=report)
                            for report in runtestprotocol(item, log=False, nextitem=nextitem)])
            return True
        item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
        for report in self.run_in_child(item, nextitem):
            item.ihook.pytest_runtest_logreport(report=report)
        item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
        return True

    def pytest_sessionfinish(self):
        if self.child:
            self.end_child()

    def run_in_child(self, item, nextitem):
        if self.child is None:
            self.fork(item)
        is_last = nextitem is None or unit(nextitem) is not unit(item)
        try:
            self.pipe.send((item.nodeid, None if is_last else nextitem.nodeid))
            reports = self.pipe.recv()
        except (EOFError, ConnectionError):
            message = f"the process of the test ended with status {self.end_child()}"
            return [pytest.TestReport(item.nodeid, item.location, {}, "failed", message, "call"),
                    pytest.TestReport(item.nodeid, item.location, {}, "passed", None, "teardown")]
        if is_last:
            self.end_child()
        return [item.ihook.pytest_report_from_serializable(config=item.config, data=one) for one in reports]

    def end_child(self):
        child, self.child = self.child, None
        self.pipe.close()
        _, status, usage = os.wait4(child, 0)
        with open(self.cpu_file, "a", encoding="utf-8") as file:
            print(f"{usage.ru_utime + usage.ru_stime:5.0f} s  {self.name}", file=file)
        return os.waitstatus_to_exitcode(status)

    def fork(self, item):
        ours, theirs = multiprocessing.Pipe()
        self.name, self.child = unit(item).nodeid, os.fork()
        self.pipe, unused = (ours, theirs) if self.child else (theirs, ours)
        unused.close()
        if self.child == 0:
            try:
                self.serve(item)
            except Exception:
                traceback.print_exc()
            finally:
                os._exit(0)

    def serve(self, first):
        """Runs the tests that the parent sends. Also cleans up after Ctrl-C, or the end of the parent."""
        items = {item.nodeid: item for item in first.session.items}
        for number in signal.SIGINT, signal.SIGTERM:  # A background job begins with SIGINT ignored.
            signal.signal(number, signal.default_int_handler)
        processes.prctl(processes.PR_SET_PDEATHSIG, signal.SIGTERM)
        atexit._clear()  # These handlers belong to the parent.
        unittest.TestCase.subTest = sub_test
        with open(first.config.inipath, "rb") as lock, contextlib.ExitStack() as cleanups:
            cleanups.callback(atexit._run_exitfuncs)
            cleanups.callback(first.session._setupstate.teardown_exact, None)
            cleanups.callback(processes.kill_all)
            fcntl.flock(lock, fcntl.LOCK_EX if unit(first).get_closest_marker("alone") else fcntl.LOCK_SH)
            with contextlib.suppress(EOFError, ConnectionError):
                while True:
                    item, nextitem = map(items.get, self.pipe.recv())
                    item.ihook.pytest_runtest_protocol(item=item, nextitem=nextitem)
