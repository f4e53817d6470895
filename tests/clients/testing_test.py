#!/usr/bin/python3
"""
Goal: `quorder.testing` starts a node, moves its time, provokes faults, and leaves nothing behind.
Method: use it as the tests of a service would, with unittest and with pytest.
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest
from datetime import datetime, timedelta, timezone
from unittest import mock

from bed import ROOT, integration

sys.path.insert(0, str(ROOT / "src" / "client" / "python"))

import quorder  # noqa: E402

ORDER = ROOT / "cluster" / "machines" / "order.yaml"
START = datetime(2026, 1, 1, tzinfo=timezone.utc)


class Testing(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict(
            os.environ, QUORDERD=str(integration.BUILD / "src/server/quorderd"), TMPDIR=str(self.directory),
            QUORDER_CA_FILE="production.pem", QUORDER_TOKEN_FILE="production.token"))

    def test_clock_and_faults(self):
        with quorder.testing.Node(ORDER, clock=START) as node:
            for order, fault in ("o-1", "lost_answer"), ("o-2", "unavailable"):
                node.fault(fault)
                receipt = node.client.create(order, "order", customer_id="c", total_cents=1, currency="EUR")
                self.assertEqual((receipt.version, receipt.replayed), (1, fault == "lost_answer"))
            self.assertEqual(node.advance(timedelta(minutes=29)).fired, 0)
            self.assertEqual(node.advance(60).fired, 2)
            self.assertEqual(node.client.get("o-1").state, "CANCELLED")
            node.advance(START + timedelta(days=3650))
            self.assertEqual(node.now(), START + timedelta(days=3650))
            self.assertRaises(quorder.BadRequest, node.advance, START)
        node.stop()
        self.assertEqual(list(self.directory.iterdir()), [])

    def test_errors_name_their_cause(self):
        wrong = self.directory / "wrong.yaml"
        wrong.write_text("machine: wrong")
        self.assertRaisesRegex(quorder.InvalidMachine, "wrong.yaml: ", quorder.testing.Node, wrong)
        self.assertEqual(list(self.directory.iterdir()), [wrong])
        self.assertRaisesRegex(RuntimeError, "--clock must be", quorder.testing.Node,
                               clock=START.replace(year=1960))
        os.environ["QUORDERD"] = "missing"
        self.assertRaisesRegex(FileNotFoundError, "QUORDERD is missing", quorder.testing.Node)

    def test_fixture(self):
        (self.directory / "pytest.ini").write_text("[pytest]\nquorder_machines = order.yaml\n")
        (self.directory / "order.yaml").write_text(ORDER.read_text())
        (self.directory / "test_it.py").write_text(
            "def test_it(quorder_node):\n    assert quorder_node.client.get_machine('order').version == 1\n")
        done = subprocess.run([sys.executable, "-m", "pytest", "-p", "quorder.pytest_plugin"],
                              cwd=self.directory,
                              env=dict(os.environ, PYTHONPATH=str(ROOT / "src/client/python")),
                              capture_output=True, text=True, check=False)
        self.assertIn("1 passed", done.stdout, done.stderr)


if __name__ == "__main__":
    integration.main()
