"""The base class of tests with a cluster."""

import unittest

from harness.cluster import Cluster
from harness.settings import eventually, seed
from harness.wire import UNSETTLED, Client, Refused, Unsettled


class Test(unittest.TestCase):
    """Base class of tests. All tests of a class use one cluster. If a test fails, the cluster's
    directory is kept."""

    make_cluster = Cluster
    nodes = 3
    flags = ()
    environment = ""
    machines = ()
    exit_statuses = ()  # With which a node may end by itself.
    cluster = None

    @classmethod
    def setUpClass(cls):
        cls.rng = seed()
        cls.cluster = cls.make_cluster(cls.__name__, cls.nodes, cls.flags, cls.environment)
        cls.addClassCleanup(cls.cluster.end)
        cls.cluster.expect_exits(*cls.exit_statuses)
        cls.ctl = staticmethod(cls.cluster.ctl)
        cls.prepare_cluster()

    @classmethod
    def prepare_cluster(cls):
        with cls.cluster.client(cls.rng) as client:
            for source in cls.machines:
                client.call("machine.put", source=source)

    def run(self, result=None):
        self.lost_before = Client.lost
        return super().run(result)

    def refused(self, number, call, *arguments, **params):
        """Checks that a call is rejected with error `number`. Returns the details of the error.

        If the call fails with an error that an election can cause (UNSETTLED), it is repeated, unless
        `number` itself is such an error.
        """
        def outcome():
            try:
                result = call(*arguments, **params)
            except Refused as refused:
                if refused.number in UNSETTLED and number not in UNSETTLED:
                    return None
                return refused
            raise AssertionError(f"{number} expected, but {arguments} {params} gave {result}")

        refused = eventually(outcome, what=f"error {number} for {arguments} {params}")
        if refused.number != number and refused.number in UNSETTLED:
            raise Unsettled(f"{number} expected, but {arguments} {params} gave {refused}")
        self.assertEqual(refused.number, number, f"{refused} for {arguments} {params}")
        self.assertLessEqual(len(refused.text.encode()), 200)
        self.assertIn("applied", refused.details)
        return refused.details

    def first(self, receipt):
        """Checks that a receipt is not marked as a repeat, and returns the receipt. Skips the check if a
        request of this test had an unknown outcome, because the client has then repeated that request."""
        if Client.lost == self.lost_before:
            self.assertFalse(receipt["replayed"], receipt)
        return receipt
