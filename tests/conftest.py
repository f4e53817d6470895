"""Connects pytest with the harness: selects and orders tests, provides their needs, and checks their
processes. pyproject.toml describes the markers."""

import functools
import inspect
import os
import re
import shutil
import sys
import unittest
import uuid

import pytest

import harness
from harness import forking, namespaces, needs, openapi, processes, recordings, settings, threads

# The tests that have AddressSanitizer in each .ci/run, in addition to those with the marker `smoke`. They
# send unusual input. With --thorough, all tests have it.
SANITIZED = ("system/files/", "system/gate/access/", "system/gate/api/", "system/gate/server/",
             "system/gate/streams/", "system/members/port_test.py", "system/orders/bytes_test.py",
             "system/orders/errors_test.py", "system/orders/limits_test.py", "system/storage/flips_test.py")

failed = []  # The failed tests of this process, which runs one class.


def pytest_addoption(parser):
    parser.addoption("--step", help="run only the tests of this step of tests/run or .ci/run")
    parser.addoption("--thorough", action="store_true", help="run long tests too, and sanitize all tests")
    parser.addoption("--cpu-file", default=os.devnull, help="append the processor time of each class to it")
    parser.addoption("--match", default="", help="run only tests whose id contains this regular expression")


@pytest.hookimpl(tryfirst=True)  # Before pytest-timeout reads its limit.
def pytest_configure(config):
    os.environ.setdefault("PYTEST_TIMEOUT", str(settings.TEST_LIMIT))
    if not harness.SERVER.exists():
        raise pytest.UsageError(f"{harness.SERVER} is missing: run tests/run once, or set QUORDER_BUILD")
    config.pluginmanager.register(forking.ForkPerClass(config.getoption("cpu_file")))
    threads.watch()
    recordings.Recording.is_enabled = True
    os.environ["QUORDER_BUILD"] = str(harness.BUILD)
    # Scripts get the same Python as the tests. Only root has the last two folders in its PATH.
    os.environ["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}:/usr/sbin:/sbin"
    os.environ.setdefault("QO_RUN", uuid.uuid4().hex)


def has(item, marker):
    return item.get_closest_marker(marker) is not None


def arguments(item, marker):
    return sorted({argument for one in item.iter_markers(marker) for argument in one.args})


@functools.cache
def has_counts(module):
    """Reports whether QO_SCALE changes the tests of a module."""
    return hasattr(module, "__file__") and bool(re.search(r"\b(scale\(|SCALE\b)", inspect.getsource(module)))


def pytest_ignore_collect(collection_path, config):
    """Saves each worker of the step `smoke` from importing all other tests."""
    if config.getoption("step") == "smoke" and collection_path.name.endswith("_test.py"):
        return b"mark.smoke" not in collection_path.read_bytes() or None
    return None


def pytest_itemcollected(item):
    for mark in item.iter_markers("no_asan"):
        if len(mark.args) != 1 or not isinstance(mark.args[0], str) or not mark.args[0].strip():
            raise pytest.UsageError(f'{item.nodeid}: no_asan needs a reason: no_asan("...")')


def steps_of(item):
    if step := item.get_closest_marker("step"):
        return step.args
    is_chosen = item.config.getoption("thorough") or has(item, "smoke") or item.nodeid.startswith(SANITIZED)
    is_sanitized = is_chosen and not has(item, "no_asan")
    modules = map(inspect.getmodule, item.cls.__mro__) if item.cls else [item.module]
    runs = {"system": True, "smoke": has(item, "smoke") and not has(item, "needs"),
            "asan": is_sanitized, "no_asan": not is_sanitized, "tsan": has(item, "tsan"),
            "counts": is_sanitized and any(map(has_counts, modules))}
    return [name for name in runs if runs[name]]


def is_in_step(item, step):
    is_too_long = has(item, "long") and step != "system" and not item.config.getoption("thorough")
    return step in steps_of(item) and not is_too_long


def pytest_collection_modifyitems(config, items):
    step, pattern = config.getoption("step"), config.getoption("match")
    scripts = "".join((harness.ROOT / name).read_text() for name in ("tests/run", ".ci/run"))
    for name in {name for item in items for name in steps_of(item)} | {step or "system"}:
        if f"\nstep_{name}()" not in scripts:
            raise pytest.UsageError(f"neither tests/run nor .ci/run has the step '{name}'")
    items[:] = [item for item in items if (not step or is_in_step(item, step))
                and (pattern == item.nodeid or re.search(pattern, item.nodeid))]
    items.sort(key=lambda item: (has(forking.unit(item), "alone"), not has(forking.unit(item), "slow")))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    if failed and getattr(item.cls, "cluster", None):
        pytest.skip(f"{failed[0]} has failed, and may have damaged the cluster")
    for name in arguments(item, "needs"):
        needs.provide(name)
    if kinds := arguments(item, "namespaces"):
        namespaces.enter(*kinds)


@pytest.hookimpl(trylast=True)
def pytest_runtest_call():
    processes.check()
    processes.fail_with(threads.take_failures() + openapi.take_violations())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if report.failed:
        failed.append(item.name)
        if hasattr(report.longrepr, "addsection"):  # The summary of tests/run shows only `longrepr`.
            causes = [fault.splitlines()[0] for fault in processes.failures]
            kept = [f"Kept: {path}" for path in settings.directories]
            report.longrepr.addsection("Processes and files", "\n".join(causes + kept))
        report.sections += [(f"Files are in {one.directory}", one.logs()) for one in harness.Cluster.created]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_teardown(nextitem):
    outcome = yield
    if nextitem is None and not failed and not outcome.excinfo:
        for path in settings.directories:
            shutil.rmtree(path, ignore_errors=True)


@pytest.fixture(scope="module", autouse=True)
def end_processes():
    """Runs after each class, because each class has its own process."""
    yield
    try:
        unittest.case.doModuleCleanups()  # pytest does not call these.
    finally:
        harness.Cluster.end_all()
    processes.fail_with(threads.take_failures() + openapi.take_violations())
