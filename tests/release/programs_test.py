"""
Goal: programs that were written for the last release keep working.
Method: run each part of tests/compat/check-programs, which does not depend on the harness.
"""

import sys
import unittest

import pytest

from harness import ROOT, jvm, needs

pytestmark = pytest.mark.slow


def check_programs(part):
    needs.passes(sys.executable, ROOT / "tests/compat/check-programs", ROOT, part)


@pytest.mark.alone  # These parts share their ports, and have time limits that other load would exceed.
class Subjects(unittest.TestCase):
    def test_names(self):
        check_programs("names")

    @pytest.mark.no_asan("links released programs, which have no sanitizer, with libquorder")
    @pytest.mark.long
    def test_c(self):
        check_programs("c")

    @pytest.mark.needs("node")
    @pytest.mark.long
    def test_orders(self):
        check_programs("orders")

    @pytest.mark.needs("node")
    @pytest.mark.long
    def test_access(self):
        check_programs("access")

    @pytest.mark.long
    def test_consumers(self):
        check_programs("consumers")

    def test_stock(self):
        check_programs("stock")

    def test_migrations(self):
        check_programs("migrations")

    @pytest.mark.needs("node")
    def test_workers(self):
        check_programs("workers")

    def test_undo(self):
        check_programs("undo")

    def test_imports(self):
        check_programs("imports")

    def test_payments(self):
        check_programs("payments")

    @pytest.mark.needs("node")
    def test_searches(self):
        check_programs("searches")


class Languages(unittest.TestCase):
    @pytest.mark.needs("node")
    def test_scripts(self):
        check_programs("scripts")

    @pytest.mark.step("types")
    @pytest.mark.needs("go")
    def test_go(self):
        check_programs("go")

    @pytest.mark.step("java")
    def test_java(self):
        with jvm.repository_lock():
            check_programs("java")
