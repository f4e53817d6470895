"""
Goal: a test fails if one of its processes or threads has failed, even if the test itself does not notice.
Method: run pytest on the tests in samples.py, which end real nodes and gateways in different ways.
"""

import os
import pathlib
import re
import shutil
import sys
import unittest
import xml.etree.ElementTree

import pytest

import harness


@pytest.mark.slow
class Samples(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        report = harness.directory("samples") / "report.xml"
        harness.run([sys.executable, "-m", "pytest", pathlib.Path(__file__).with_name("samples.py"),
                     "--junitxml", report], capture_output=True)
        cls.problems, cls.directories = {}, {}
        for case in xml.etree.ElementTree.parse(report).iter("testcase"):
            name = case.get("classname").rsplit(".", 1)[1]
            cls.problems.setdefault(name, []).extend(one.text for one in case if one.get("message"))
            for path in re.findall(r"^directory (.*)", case.findtext("system-out", ""), re.M):
                cls.directories[name] = path
                cls.addClassCleanup(shutil.rmtree, path, ignore_errors=True)

    def fails(self, name, text):
        self.assertRegex("\n".join(self.problems[name]), text)

    def test_announced_ends_pass(self):
        self.assertEqual(self.problems["Announced"], [])

    def test_only_a_failed_test_keeps_its_files(self):
        self.assertFalse(os.path.exists(self.directories["Announced"]))
        self.assertTrue(os.path.exists(self.directories["FollowerCrash"]))

    def test_a_failed_assertion(self):
        self.fails("NodeAssertion", "node 1 reported:(?s:.*)assert_failed")

    def test_a_crash(self):
        self.fails("FollowerCrash", r"node \d ended unexpectedly with status -11")
        self.fails("GatewayCrash", "quorder-gate.* ended unexpectedly with status -11")
        self.fails("RequestAfterCrash", "quorder-gate.* ended unexpectedly.*\nKept: ")
        self.fails("CrashInThread", "ended unexpectedly with status -11")

    def test_an_exception_in_another_thread(self):
        for name in "AssertionInThread", "ThreadAfterLastTest", "UnreadFuture", "AssertionInHandler":
            self.fails(name, "a thread failed with AssertionError.*500 != 202")
        self.assertEqual(self.problems["ReadFuture"], [])

    def test_a_response_that_violates_the_openapi_document(self):
        self.fails("UndescribedResponse", "getLogin, status 200: .*'other' is a required property")

    def test_a_restart_hides_no_exit(self):
        self.fails("ExitBeforeRestart", "node 1 ended unexpectedly with status 0")

    def test_a_report_of_a_running_process(self):
        self.fails("GatewayReport", "quorder-gate.* reported:(?s:.*)ThreadSanitizer")

    def test_other_programs(self):
        self.fails("DiscardedReport", "reported:\n.*runtime error:")
        self.fails("UnreadStatus", "ended unexpectedly with status 1")

    def test_a_failed_cleanup(self):
        self.fails("FailedCleanup", "invalid literal")

    def test_a_failed_subtest(self):
        self.fails("FailedSubtest", "2 != 1\n.*in the subtest {'number': 2}")

    def test_a_time_limit(self):
        self.fails("Hanging", "Timeout")

    def test_the_end_of_the_interpreter(self):
        self.fails("Exiting", "the process of the test ended with status 0")
