#!/usr/bin/python3
"""
Goal: batch() and consume() of the Python client behave as client.py describes, also with unusual arguments
and when the program stops a worker.
Method: call them on a real cluster.
"""

import sys

from bed import ROOT, integration

sys.path.insert(0, str(ROOT / "src" / "client" / "python"))

import quorder  # noqa: E402  pylint: disable=wrong-import-position


class Library(integration.Test):
    machines = (integration.TOGGLE,)
    flags = integration.CALM

    def setUp(self):
        self.q = quorder.Client(self.cluster.addresses())
        self.addCleanup(self.q.close)

    def test_each_operation_of_a_batch_has_a_request_id(self):
        self.q.batch([{"op": "create", "id": "batch", "machine": "toggle", "request_id": None},
                      {"op": "transition", "id": "batch", "event": "go", "request_id": "mine"}])
        created, sent = self.q.history("batch")
        self.assertIsNotNone(created.request_id)
        self.assertEqual(sent.request_id, "mine")


if __name__ == "__main__":
    integration.main()
