"""
Goal: if free disk space is below the reserve, writes are rejected with `overloaded`, reason `disk`, while
reads and the feed continue. Writes resume when there is room again. If only one member has room, that
member becomes the leader.
Method: restart the nodes with a reserve that is larger than any disk, then with a small one.
"""

import harness

STORAGE = 12  # Exit status of quorderd.
LARGER_THAN_ANY_DISK = str(1 << 60)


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
        same effect as a full disk."""
        stopped = self.cluster.others(self.cluster.leader())[0]
        self.cluster.kill(stopped)
        done = harness.run([*harness.settings.NO_COVERAGE, "prlimit", "--fsize=4096", harness.SERVER,
                            "--data", self.cluster.directory / f"node-{stopped}"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False,
                           restore_signals=False)  # SIGXFSZ stays ignored.
        self.assertEqual(done.returncode, STORAGE, done.stderr)
        # RocksDB 9.10 has no such assertion, and reports the next file that it cannot write.
        self.assertRegex(done.stderr, "the disk is full or damaged|File too large")
        self.cluster.restart(stopped)
