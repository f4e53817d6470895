#!/usr/bin/python3
"""
Goal: a cluster of the first release can be updated member by member under load, and downgraded
again, without errors for clients. New features work only after `cluster.upgrade` has raised the
cluster's level.
Method: build the release from the project's history. Clients write all the time and repeat each
request until its outcome is known. At the end, the orders on every node are compared with the
acknowledged versions.
"""

import subprocess
import threading

import msgpack
import quorder
import updates
from quorder import BUILD, eventually, toggle_event
from updates import LEVEL, SINCE, TABLES, Updates, old_build

RELEASE = "5fa66b4"
WRITERS = 4


class Update(Updates):
    release = RELEASE
    machines = (quorder.TOGGLE,)

    def write(self, name, ending, acknowledged):
        """Sends events to an order until `ending` is set. Stores its last version in
        `acknowledged`."""
        with self.cluster.client() as client:
            version = 1
            client.call("order.create", id=name, machine="toggle", request_id=f"{name}/1")
            while not ending.is_set():
                version += 1
                client.call("order.transition", id=name, event=toggle_event(version),
                            request_id=f"{name}/{version}", expect_version=version - 1)
            acknowledged[name] = version

    def test_member_by_member_and_back(self):
        ending, acknowledged = threading.Event(), {}
        writers = [threading.Thread(target=self.write, args=[f"w-{i}", ending, acknowledged])
                   for i in range(WRITERS)]
        for writer in writers:
            writer.start()
        try:
            note = {"id": "note", "machine": "toggle", "attributes": {"note": "two\nlines"}}
            for n in (1, 2):
                self.restart_with(n, BUILD)
            self.cluster.repeat_after_elections(self.check_upgrade_is_too_early)
            self.refused(100, self.cluster.call, 1, "order.create", **note)
            self.check_level_4_is_rejected()
            self.check_forwarding(old=3)
            self.restart_with(1, old_build(RELEASE))
            for n in (1, 3):
                self.restart_with(n, BUILD)
            self.refused(100, self.cluster.call, 1, "order.create", **note)
            self.check_level_4_is_rejected()
            peers = [self.connect_as_old_follower(n) for n in self.cluster.all()]
            for peer in peers:
                self.check_only_client_messages_are_accepted(peer)
            upgraded = eventually(self.upgrade, what="an upgrade of the level")
            self.assertEqual(upgraded, {"level": LEVEL, "changed": True})
            self.assertEqual(eventually(self.upgrade), {"level": LEVEL, "changed": False})
            self.refused(101, self.cluster.call, 1, "peer.hello", cluster_id="any", node_id=3)
            for peer in peers:
                self.assertTrue(peer.read_to_end()[1], "a connection of the old protocol stays open")
            # Every member must accept the request, even one that has not received the new level
            # yet.
            for n in self.cluster.all():
                with self.cluster.at(n) as client:
                    client.call("order.create", **dict(note, id=f"note-{n}"))
            with self.cluster.client() as client:
                client.call("order.create", request_id="note", **note)
                self.seat_guests(client)
        finally:
            ending.set()
            for writer in writers:
                writer.join()
        self.assertEqual(len(acknowledged), WRITERS)
        self.cluster.digests()
        for n in self.cluster.all():
            for name, version in acknowledged.items():
                events = self.cluster.history(n, name, consistency="local")
                self.assertEqual([e["version"] for e in events], list(range(1, version + 1)))

    def connect_as_old_follower(self, n):
        peer = self.cluster.connect(n)
        self.addCleanup(peer.close)
        peer.call("peer.hello", cluster_id=peer.call("hello")["cluster_id"], node_id=n % 3 + 1)
        return peer

    def check_only_client_messages_are_accepted(self, peer):
        """The old protocol does not authenticate members, so it must carry neither an identity nor an
        audit record."""
        read = peer.encode(1, "order.get", {"id": "w-0"})
        for name, message in ("identity", b"\xc1\x01\x04root" + read), ("record", b"\xc0\x00\x01x\x00"):
            with self.subTest(name):
                response = peer.call("peer.forward", origin=3, deadline_us=2**62, message=message)
                error = msgpack.unpackb(response)[2]
                self.assertEqual(error and error[0], 100)

    def check_upgrade_is_too_early(self, _):
        leader = self.cluster.leader()
        self.refused(100 if leader != 3 else 101, self.cluster.call, leader, "cluster.upgrade")

    def check_level_4_is_rejected(self):
        """Leaders of both releases must reject features of level 4."""
        with self.cluster.client() as client:
            refusal = self.refused(209, client.call, "machine.put", source=TABLES)
            self.assertIn(refusal.get("reason"), (None, "level"))  # The old release sends no `reason`.
            self.refused(101, client.call, "resource.get", kind="table", names=["t-1"])
            self.refused(101, client.call, "order.amend", id="w-0", reason="r", state="A")
            self.refused(100, client.call, "order.create", id="new", machine="toggle", since=SINCE)

    def seat_guests(self, client):
        """Uses features of level 4 after the upgrade."""
        client.call("machine.put", source=TABLES)
        for guest in ("ann", "bob"):
            client.call("order.create", id=guest, machine="table", attributes={"guest": guest})
        seat = {"event": "seat", "actor": "waiter", "attributes": {"table": "t-1"}}
        client.call("order.transition", id="ann", **seat)
        taken = self.refused(207, client.call, "order.transition", id="bob", **seat)
        self.assertEqual(taken["held_by"], "ann")
        client.call("order.transition", id="ann", event="leave")
        client.call("order.transition", id="bob", **seat)

    def check_forwarding(self, old):
        """Clients can use every member: followers of each release forward requests to a leader of
        the other release."""
        new = self.cluster.others(old)
        self.lead(new)
        self.cluster.at(old).call("order.get", id="w-0")
        self.lead([old])
        self.assertRegex(self.ctl("cluster", "upgrade"),
                         f"Member {old} does not run this release yet")
        for n in new:
            with self.cluster.at(n) as client:
                for i in range(100):
                    order = f"forwarded-{n}-{i}"
                    client.call("order.create", id=order, machine="toggle")
                    self.assertEqual(client.call("order.get", id=order)["state"], "A")

    def ctl(self, *words):
        """Runs quorderctl, which must fail. Returns its messages."""
        done = subprocess.run([BUILD / "tools" / "ctl" / "quorderctl", "-e",
                               ",".join(self.cluster.addresses()), *words], capture_output=True,
                              text=True, timeout=quorder.HANG, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        return done.stderr


if __name__ == "__main__":
    updates.main(RELEASE)
