"""
Goal: if free disk space is below the reserve, writes are rejected with `overloaded`, reason `disk`, while
reads and the feed continue. Writes resume when there is room again. If only one member has room, that
member becomes the leader. Down to half of the reserve, the remedies for a full disk still work.
Method: restart the nodes with a reserve that is larger than their free space, then with a small one.
"""

import shutil

import harness

STORAGE = 12  # Exit status of quorderd.
LARGER_THAN_ANY_DISK = str(1 << 60)
# An order must be forgotten before it can be removed.
CART = """
machine: cart
version: %d
keep: 2s
forget: 1s
initial: OPEN
attributes: {name: {type: string, personal: true}, shop: {type: string, indexed: true}%s}
states: {OPEN: {}, CLOSED: {final: true}}
events: {close: {from: OPEN, to: CLOSED}}
"""


class Disk(harness.Test):
    machines = (harness.TOGGLE,)

    def restart_all(self, *flags):
        for n in self.cluster.all():
            self.cluster.restart(n, *flags)
        return self.cluster.leader()

    def test_writes_are_rejected_below_the_reserve(self):
        client = self.cluster.client(self.rng)
        first = client.call("order.create", id="kept", machine="toggle", request_id="1")
        client.close()
        self.restart_all("--disk-reserve", LARGER_THAN_ANY_DISK)
        writes = [
            ("order.create", {"id": "new", "machine": "toggle"}),
            ("order.transition", {"id": "kept", "event": "go"}),
            ("order.batch", {"atomic": True, "operations": [
                {"op": "create", "id": "new", "machine": "toggle"}]}),
            ("machine.put", {"source": harness.PARCEL}),
            ("keep.hold", {"name": "late"}),
        ]
        for n in self.cluster.all():
            with self.cluster.connect(n) as connection:
                for method, params in writes:
                    with self.subTest(method=method, node=n):
                        details = self.refused(400, connection.call, method, **params)
                        self.assertEqual(details["reason"], "disk")
                        self.assertGreater(details["retry_after_ms"], 0)
                        self.assertIs(details["applied"], False)
            with self.cluster.at(n) as client:
                self.assertEqual(client.call("order.get", id="kept")["version"], 1)
                # A follower may still execute entries that were committed before the restart.
                events = harness.eventually(
                    lambda: client.call("feed.read", from_seq=1)["events"], what="the feed")
                self.assertEqual([e["id"] for e in events], ["kept"])
                self.assertEqual(client.call("order.history", id="kept")["events"], events)
        self.restart_all("--disk-reserve", "1")
        client = self.cluster.client(self.rng)
        moved = client.call("order.transition", id="kept", event="go", request_id="2")
        self.assertEqual((moved["version"], moved["seq"]), (2, first["seq"] + 1))
        client.close()

    def test_writes_continue_if_one_member_has_room(self):
        """A leader without room transfers its leadership to the member that has room."""
        for n in self.cluster.all():
            self.cluster.restart(n, "--disk-reserve", "1" if n == 2 else LARGER_THAN_ANY_DISK)
        harness.eventually(lambda: self.cluster.leader() == 2, what="leadership of the member with room")
        with self.cluster.client(self.rng) as client:
            client.call("order.create", id="there is room", machine="toggle", request_id="3")

    def test_node_that_cannot_write_its_store_ends_with_its_status(self):
        """If RocksDB cannot write to its own log file, it ignores the error. At the next write to this
        file, an assertion of RocksDB fails. The test uses a limit for the size of files, which has the
        same effect as a full disk. The limit is below the size of a manifest, because RocksDB 8.5 starts
        without its larger files."""
        stopped = self.cluster.others(self.cluster.leader())[0]
        self.cluster.kill(stopped)
        done = harness.run([*harness.settings.NO_COVERAGE, "prlimit", "--fsize=256", harness.SERVER,
                            "--data", self.cluster.directory / f"node-{stopped}"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False,
                           restore_signals=False)  # SIGXFSZ stays ignored.
        self.assertEqual(done.returncode, STORAGE, done.stderr)
        # RocksDB 9.10 has no such assertion, and reports the next file that it cannot write.
        self.assertRegex(done.stderr, "the disk is full or damaged|File too large")
        self.cluster.restart(stopped)


class Remedies(harness.Test):
    machines = (CART % (1, ""),)

    def test_remedies_work_below_the_reserve(self):
        """All requests go through a follower whose disk is full too."""
        def is_removed(order):
            return client.call("order.get_many", ids=[order])["orders"] == [None]

        def create(order, *events):
            return [{"op": "create", "id": order, "machine": "cart", "attributes": {"name": "A"}},
                    *({"op": "transition", "id": order, "event": event} for event in events)]

        with self.cluster.client(self.rng) as client:
            client.call("keep.hold", name="lawsuit")
            client.call("consumer.put", name="unused")
            client.call("order.batch", atomic=True, operations=create("ended", "close") + create("live"))
        reserve = shutil.disk_usage(self.cluster.directory).free * 3 // 2
        for n in self.cluster.all():
            self.cluster.restart(n, "--disk-reserve", str(reserve))
        follower = self.cluster.others(self.cluster.leader())[0]
        with self.cluster.at(follower) as client, self.cluster.connect(follower) as connection:
            client.call("machine.put", source=CART % (2, ", note: {type: string}"))
            for method, params in (
                    ("machine.put", {"source": CART % (3, ", note: {type: string, indexed: true}")}),
                    ("order.create", {"id": "imported", "machine": "cart", "state": "CLOSED"}),
                    ("order.amend", {"id": "live", "state": "CLOSED", "reason": "a test"}),
                    ("order.migrate", {"machine": "cart", "machine_version": 2, "ids": ["live"]})):
                self.assertEqual(self.refused(400, connection.call, method, **params)["reason"], "disk", method)
            client.call("keep.hold", name="lawsuit", seq=0)
            self.assertFalse(is_removed("ended"))
            client.call("consumer.skip", name="unused", seqs=[1])
            client.call("consumer.reset", name="unused", from_seq=2)
            client.call("consumer.remove", name="unused")
            client.call("keep.release", name="lawsuit")
            harness.eventually(lambda: is_removed("ended"), what="the removal")
        self.ctl("keep", "clean")
        self.cluster.join(4, "--disk-reserve", "1")
        harness.eventually(lambda: self.cluster.leader() == 4, what="leadership of the larger member")
        self.ctl("order", "create", "new", "cart")
