"""
Goal: the repeats of `keep clean` wait for one cleaning, and a repeated `order.forget` leaves an audit
record only if it erases something.
Method: one node. An open backup keeps a cleaning from ending, as a large store would.
"""

import concurrent.futures
import tempfile

import harness

NOTE = """
machine: note
version: 1
initial: OPEN
attributes: {name: {type: string, personal: true, indexed: true}}
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
"""


class Audited(harness.Test):
    """A cluster with a secret, which is needed to read the audit log."""

    @classmethod
    def setUpClass(cls) -> None:
        secret = cls.enterClassContext(tempfile.NamedTemporaryFile(buffering=0))
        secret.write(b"a secret of the cluster\n")
        cls.as_root = ("--secret-file", secret.name)
        cls.flags = (*cls.flags, *cls.as_root)
        super().setUpClass()

    def count_forgets(self) -> int:
        return self.ctl("audit", "list", *self.as_root).stdout.count("order.forget")


class Repeats(Audited):
    nodes = 1
    flags = ("--log-level", "debug")
    machines = (NOTE,)

    def forget_new_order(self, order: str) -> None:
        self.cluster.at(1).call("order.create", id=order, machine="note")
        self.cluster.call(1, "order.transition", id=order, event="end")
        self.assertTrue(self.is_audited(id=order))

    def is_audited(self, **params: object) -> bool:
        before = self.count_forgets()
        self.cluster.at(1).call("order.forget", reason="on request", **params)
        return self.count_forgets() > before

    def count_logged(self, text: str) -> int:
        return self.cluster.log(1).read_text().count(text)

    def await_timeout_of_clean(self) -> None:
        before = self.count_logged("keep.clean")
        harness.eventually(lambda: self.count_logged("keep.clean") > before)

    def test_a_cleaning_does_not_wait_for_later_erasures(self) -> None:
        self.forget_new_order("a-1")
        with concurrent.futures.ThreadPoolExecutor() as pool, self.cluster.connect(1) as backup:
            backup.call("backup.begin", backup=1)
            cleaning = pool.submit(self.ctl, "keep", "clean")
            self.await_timeout_of_clean()
            self.forget_new_order("a-2")
            self.await_timeout_of_clean()
            backup.call("backup.end", backup=1)
            cleaning.result()
        self.assertEqual(self.count_logged("store_cleaned"), 1)
        self.ctl("keep", "clean")
        self.assertEqual(self.cluster.metric(1, "quorder_keep_unclean_seconds"), 0)

    def test_a_repeat_is_audited_only_for_the_refusals_of_its_order(self) -> None:
        for order in "b-1", "b-2":
            self.forget_new_order(order)
        for restarts in False, True:
            with self.assertRaises(harness.Refused):
                self.cluster.call(1, "order.transition", id="b-1", event="end")
            if restarts:
                self.cluster.stop()
                self.cluster.start()
            self.assertEqual([self.is_audited(id=one) for one in ("b-2", "b-1", "b-1")], [False, True, False])
            self.assertEqual(self.cluster.call(1, "order.refusals", id="b-1")["refusals"], [])

    def test_an_order_that_waits_is_audited_once(self) -> None:
        self.cluster.call(1, "order.create", id="c-1", machine="note", attributes={"name": "Ann"})
        self.assertTrue(self.is_audited(machine="note", match={"name": "Ann"}))
        self.assertFalse(self.is_audited(id="c-1"))
