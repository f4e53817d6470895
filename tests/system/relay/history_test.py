"""
Goal: an archive and a copy in PostgreSQL stop if the cluster has lost their last event, and for no similar
reason. They prefer the leader, and are not ready with a follower that lags.
Method: a node's directory is replaced by an earlier copy, a follower's disk stalls, and a preloaded library
hides the other members from the relay. The same tests run for both destinations.
"""

import itertools
import json
import pathlib
import re
import shutil

import pytest

import harness
from harness import relay
from harness.relay import archive_files, archived_seq, eventually, read_archive
from system.relay import postgres
from system.relay.archive_test import BRIEF

RUNBOOK = "docs/operate/runbooks/reverted-cluster.md"
LONG_AGO = 1_500_000_000_000_000


class Base(relay.Test):
    machines = (relay.PARCEL, BRIEF)
    numbers = itertools.count(1)

    def setUp(self):
        self.name = f"copy{next(self.numbers)}"

    def add(self, count=1, machine="parcel", **params):
        return [self.create(f"o-{next(self.numbers)}", machine, **params) for _ in range(count)][-1]

    def hold(self):
        return {hold["name"]: hold["seq"] for hold in self.call("keep.status")["holds"]}.get(self.name)

    def wait_for(self, running, seq):
        def check():
            assert running.process.poll() is None, running.log()
            return self.copied_seq() >= seq
        eventually(check, what=f"seq {seq} in {self.name}")

    def take_snapshot(self):
        self.cluster.stop()
        shutil.copytree(self.cluster.data(1), self.cluster.directory / f"{self.name}.snapshot")
        self.cluster.start()

    def revert(self):
        self.cluster.stop()
        shutil.rmtree(self.cluster.data(1))
        (self.cluster.directory / f"{self.name}.snapshot").rename(self.cluster.data(1))
        self.cluster.start()

    def recover(self):
        self.cluster.stop()
        harness.run([relay.QUORDERD, "recover", "--open", "--data", self.cluster.data(1)], check=True,
                    capture_output=True)
        self.cluster.start()

    def copy_lost_events(self):
        """Returns a running relay with three events that the snapshot is missing, and the snapshot's hold."""
        running = self.copy()
        self.wait_for(running, self.add())
        running.stop()
        hold = self.hold()
        self.take_snapshot()
        running.start()
        self.wait_for(running, self.add(3))
        return running, hold

    def check_restart_stops(self, *options):
        kept, hold = self.contents(), self.hold()
        running = self.copy(*options, watched=True)
        while running.process.poll() is None:
            try:
                self.assertNotEqual(running.get("/readyz")[0], 200)
            except ConnectionError:  # The relay has exited during the request.
                break
        running.fails(RUNBOOK)
        self.assertEqual((self.contents(), self.hold()), (kept, hold))


class Archive(Base):
    @property
    def path(self):
        return self.cluster.directory / self.name

    def copy(self, *options, **more):
        return self.relay("out", self.name, "--to", f"dir:{self.path}", "--file-seconds", 1,
                          "--with-personal", *options, **more)

    def copied_seq(self):
        return archived_seq(self.path)

    def contents(self):
        return read_archive(self.path)


@pytest.mark.step("brokers")
class Tables(Base):
    @classmethod
    def setUpClass(cls):
        cls.server = postgres.Server()
        cls.addClassCleanup(cls.server.end)
        cls.server.create()
        super().setUpClass()

    def copy(self, *options, **more):
        return self.relay("out", self.name, "--to", self.server.uri(), *options, **more)

    def copied_seq(self):
        return (self.server.position(self.name) or {"seq": 0})["seq"]

    def contents(self):
        return self.server.tables(self.name)


class Reverts:
    def test_a_running_relay_stops_and_stops_again(self):
        running, hold = self.copy_lost_events()
        kept = self.contents()
        self.revert()
        running.fails(RUNBOOK)
        self.assertEqual((self.contents(), self.hold()), (kept, hold))
        for count in 2, 1, 1:  # The cluster is before, at and after the position.
            self.add(count)
            self.check_restart_stops()

    def test_the_cluster_passes_a_relay_that_does_not_see_the_outage(self):
        running, hold = self.copy_lost_events()
        kept = self.contents()
        with running.suspended():
            self.revert()
            self.add(5)
        running.fails(RUNBOOK)
        self.assertEqual((self.contents(), self.hold()), (kept, hold))

    def test_a_revert_that_loses_no_copied_event(self):
        running = self.copy()
        self.wait_for(running, self.add())
        running.stop()
        self.take_snapshot()
        self.add(2)
        self.revert()
        running.start()
        self.wait_for(running, self.add())


class Changes:
    def first_seq(self):
        return self.call("keep.status", machine="brief")["machines"][0]["first_seq"]

    def test_imports_erasure_and_retention_stop_nothing(self):
        running = self.copy()
        self.wait_for(running, self.add(state="OPEN", since=LONG_AGO))
        running.restart()
        self.wait_for(running, self.create("erased", attributes={"to": "Eva"}, actor="eva"))
        running.stop()
        self.call("order.forget", id="erased", reason="request")
        running.start()
        # Retention removes exactly the last copied event, and keeps the earlier ones of the other machine.
        for is_running in False, True:
            last = self.add(machine="brief")
            self.wait_for(running, last)
            running.stop()
            if is_running:
                running.start()
            eventually(lambda seq=last: self.first_seq() > seq, what="the removal of the last event")
            if not is_running:
                running.start()
        self.wait_for(running, self.add())
        running.stop()
        self.call("keep.release", name=self.name)


class Followers:
    nodes = 3
    flags = harness.CALM
    environment = f"LD_PRELOAD={harness.preloaded('failing_writes.so')}"

    def stall(self, member):
        control = pathlib.Path(f"{self.cluster.data(member)}.fails")
        control.write_text("STALL")
        self.addCleanup(control.unlink, missing_ok=True)
        return control

    def test_lag_and_failover(self):
        leader = self.cluster.leader()
        follower = self.cluster.others(leader)[0]
        running = self.copy("-e", self.cluster.address(follower), watched=True)
        running.wait_until_ready()
        control = self.stall(follower)
        with self.cluster.connect(leader) as connection:
            seq = connection.call("order.create", id="ahead", machine="parcel")["seq"]
        self.wait_for(running, seq)

        # The follower is now behind the copy.
        running.kill()
        running.reach_only(self.cluster, follower)
        running.start()
        eventually(lambda: running.metric("waiting", "cluster") == 1, what="a waiting relay")
        self.assertEqual(running.get("/readyz")[0], 503)
        control.unlink()
        running.wait_until_ready()

        # The follower has all events of the copy, but not those of the leader.
        control = self.stall(follower)
        seq = self.cluster.call(leader, "order.create", id="behind", machine="parcel")["seq"]
        eventually(lambda: running.metric("waiting", "cluster") == 1, what="a waiting relay")
        eventually(lambda: running.metric("stalled_seconds") > 8, what="time without progress")
        self.assertEqual(running.get("/readyz")[0], 503)
        control.unlink()
        self.wait_for(running, seq)
        running.wait_until_ready()

        running.kill()
        running = self.copy()
        self.wait_for(running, self.add())
        self.kill_leader()
        self.wait_for(running, self.add())


class ArchiveReverts(Reverts, Archive):
    def test_records_of_the_last_event(self):
        running, _ = self.copy_lost_events()
        running.stop()
        self.revert()
        self.add(5)
        record = self.path / ".epoch"
        complete = record.read_text()
        record.write_text(f'{{"epoch":{json.loads(complete)["epoch"]}}}\n')  # As from an older relay.
        self.check_restart_stops()
        record.write_text(complete)
        for day in self.path.glob("2*"):
            shutil.rmtree(day)
        self.check_restart_stops()

    def test_a_new_archive_after_the_recovery(self):
        running, _ = self.copy_lost_events()
        self.revert()
        running.fails(RUNBOOK)
        last = self.add(5)
        self.recover()
        self.copy().fails("the cluster was restored")
        self.setUp()
        running = self.copy()
        self.wait_for(running, last)
        running.restart()  # All its events have the earlier epoch.
        self.wait_for(running, self.add())
        self.assertEqual(self.contents(), self.feed())


class ArchiveChanges(Changes, Archive):
    def test_a_record_that_differs_from_the_files(self):
        running, record = self.copy(), self.path / ".epoch"
        self.wait_for(running, self.add())
        running.stop()
        stale, hold = record.read_text(), self.hold()
        self.assertEqual(json.loads(stale), {key: self.contents()[-1][key] for key in ("epoch", "seq", "at")}
                         | {"personal": True})
        running.start()
        last = self.add()
        self.wait_for(running, last)
        running.stop()
        whole = self.contents()

        # As after a crash between the record and its file.
        archive_files(self.path)[-1].unlink()
        self.call("keep.hold", name=self.name, seq=hold)
        running.start()
        self.wait_for(running, last)
        self.assertEqual(self.contents(), whole)

        for text in stale, re.sub(",.*", "}", stale):
            running.stop()
            record.write_text(text)
            for day in self.path.glob("2*"):
                shutil.rmtree(day)
            running.start()
            last = self.add()
            self.wait_for(running, last)
            self.assertEqual([event["seq"] for event in self.contents()], [last])
        running.stop()
        self.call("keep.release", name=self.name)


class ArchiveFollowers(Followers, Archive):
    pass


class TablesReverts(Reverts, Tables):
    def test_start_over_after_the_recovery(self):
        running, _ = self.copy_lost_events()
        standby = self.copy()
        self.revert()
        for one in running, standby:
            one.fails(RUNBOOK)
        self.add(5)
        self.check_restart_stops("--start-over")
        self.recover()
        self.copy().fails("the cluster was restored")
        self.wait_for(self.copy("--start-over"), self.add())
        self.assertEqual(self.contents()[1:], postgres.read_cluster(self.client))

    def test_an_interrupted_first_copy(self):
        running, _ = self.copy_lost_events()
        running.stop()
        self.server.run(f"TRUNCATE {self.name}.position")
        self.revert()
        self.add(5)
        self.check_restart_stops()


class TablesChanges(Changes, Tables):
    def test_tables_without_events(self):
        running = self.copy()
        self.wait_for(running, self.add())
        running.stop()
        self.server.run(f"TRUNCATE {self.name}.events")
        running.start()
        self.wait_for(running, self.add())
        running.stop()
        self.call("keep.release", name=self.name)


class TablesFollowers(Followers, Tables):
    pass
