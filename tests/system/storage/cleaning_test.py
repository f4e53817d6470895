"""
Goal: a cleaning needs less free space than a copy of the orders, and an automatic one never causes rejected
writes. Members start their automatic cleanings at different times.
Method: a node on a small, nearly full file system, and nodes with a simulated wall clock.
"""

import base64
import concurrent.futures
import re

import pytest

import harness
from harness import eventually
from harness.simulated_clock import Clock
from system.orders import forget_test
from system.storage import storage_test

MIB = 1 << 20
HOUR_US = 3600 * 10**6
MIDNIGHT_US = 1_767_225_600_000_000
RESERVE = 64 * MIB
ORDERS, ORDERS_BYTES = 6000, 6000 * storage_test.NOTE_BYTES
LETTER = """
machine: letter
version: 1
initial: OPEN
attributes: {name: {type: string, personal: true, indexed: true}, text: {type: string}}
states: {OPEN: {}, SENT: {final: true}}
events: {touch: {from: OPEN}, send: {from: OPEN, to: SENT}}
"""
CART = "{machine: cart, version: 1, keep: 1h, initial: CLOSED, states: {CLOSED: {final: true}}, events: {}}"


class Erasing(harness.Test):
    machines = (LETTER,)

    @classmethod
    def setUpClass(cls):
        cls.clock = Clock(MIDNIGHT_US + HOUR_US)
        cls.addClassCleanup(cls.clock.path.unlink)
        cls.environment = cls.clock.environment
        super().setUpClass()

    @classmethod
    def erase_a_name(cls):
        """Returns a part of the name that neither compression nor a shared prefix hides."""
        order, name = (f"{cls.rng.getrandbits(128):032x}" for _ in range(2))
        with cls.cluster.client(cls.rng) as client:
            client.call("order.create", id=order, machine="letter", attributes={"name": name})
            client.call("order.transition", id=order, event="send")
            client.call("order.forget", id=order, reason="on request")
        return name[8:24]

    def is_clean(self, n):
        return self.cluster.metric(n, "quorder_keep_unclean_seconds") == 0


@pytest.mark.namespaces("mount")
class NearlyFull(Erasing, storage_test.SmallDisks):
    nodes = 1
    machines = (LETTER, CART)
    flags = ("--disk-reserve", str(RESERVE), "--log-bytes", "1048576", "--memtable-bytes", "1048576")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with cls.cluster.at(1) as client:
            for first in range(0, ORDERS, 25):
                texts = (base64.b64encode(cls.rng.randbytes(storage_test.NOTE_BYTES * 3 // 4))
                         for _ in range(25))
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"l-{n}", "machine": "letter",
                     "attributes": {"text": text.decode()}}
                    for n, text in enumerate(texts, first)])
                client.call("order.create", id=f"c-{first}", machine="cart")
        cls.erase_a_name()
        cls.ctl("keep", "clean")  # Leaves no compactions that would free space later.

    def setUp(self):
        self.addCleanup((self.cluster.data(1) / "filler").unlink, missing_ok=True)
        self.log_start = self.cluster.log(1).stat().st_size

    def has_logged(self, event):
        return f" {event} ".encode() in self.cluster.log(1).read_bytes()[self.log_start:]

    def files_with(self, name):
        (self.cluster.data(1) / "filler").unlink(missing_ok=True)  # Reading it would take long.
        return forget_test.files_with(self.cluster, 1, [name])

    def test_less_than_a_copy_of_the_orders_is_enough(self):
        name = self.erase_a_name()
        self.assertTrue(self.files_with(name))
        self.leave_only(RESERVE + ORDERS_BYTES * 2 // 3)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cleaning = pool.submit(self.ctl, "keep", "clean")
            for n in range(100):
                self.cluster.call(1, "order.transition", id=f"l-{n}", event="touch")
            cleaning.result()
        self.assertFalse(self.has_logged("disk_low") or self.has_logged("cleaning_failed"))
        self.assertEqual(self.files_with(name), [])

    def test_a_cleaning_waits_for_a_backup_whose_files_would_not_fit(self):
        """Each file of events also has carts, which retention removes."""
        name = self.erase_a_name()
        self.clock.move(self.clock.now + 2 * HOUR_US)
        eventually(lambda: not self.cluster.call(1, "order.count", machine="cart")["states"],
                   what="the removal")
        with concurrent.futures.ThreadPoolExecutor() as pool, self.cluster.connect(1) as backup:
            backup.call("backup.begin", backup=1)
            self.leave_only(RESERVE + ORDERS_BYTES * 2 // 3)
            cleaning = pool.submit(self.ctl, "keep", "clean")
            eventually(lambda: self.has_logged("cleaning_waits"), what="the pause")
            self.assertRegex(self.cluster.log(1).read_text(), r"cleaning_waits .* copy=yes")
            backup.call("backup.end", backup=1)
            cleaning.result()
        self.assertFalse(self.has_logged("disk_low"))
        self.assertEqual(self.files_with(name), [])

    def test_only_a_requested_cleaning_uses_the_reserve(self):
        name = self.erase_a_name()
        self.leave_only(RESERVE + 24 * MIB)  # A step needs about 40.
        self.clock.move(self.clock.now + 13 * HOUR_US)
        eventually(lambda: self.has_logged("cleaning_waits"), what="the pause")
        self.assertFalse(self.has_logged("disk_low") or self.is_clean(1))
        self.ctl("keep", "clean")
        self.assertEqual(self.files_with(name), [])

    def test_the_space_that_a_rejection_names_is_enough(self):
        name, free = self.erase_a_name(), RESERVE // 2 + MIB
        self.leave_only(free)
        with self.assertRaises(harness.Refused) as refused:
            self.cluster.call(1, "keep.clean", timeout_ms=60_000)
        missing = re.search(r"Member 1 needs (\d+) MiB more free disk space", refused.exception.text)
        self.free(1)
        self.leave_only(free + (int(missing[1]) + 1) * MIB)
        self.ctl("keep", "clean")
        self.assertEqual(self.files_with(name), [])


class Turns(Erasing):
    def test_members_clean_four_hours_apart(self):
        self.erase_a_name()
        self.cluster.caught_up()
        for hour, clean in (4, {2}), (8, {2, 3}), (12, {1, 2, 3}):
            self.clock.move(MIDNIGHT_US + hour * HOUR_US + 10**6)
            eventually(lambda clean=clean: all(map(self.is_clean, clean)), what=f"the cleaning at {hour}:00")
            self.assertEqual(set(filter(self.is_clean, self.cluster.all())), clean)
