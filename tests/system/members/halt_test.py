"""
Goal: after a pause, a node does not execute requests that no client waits for: neither those from
connections that were reset during the pause, nor those that have timed out.
Method: stop the leader or a follower with SIGSTOP. A client sends a write and resets its
connection, which was opened before or during the pause. After SIGCONT, the write must never be
applied. A write on an open connection must be applied, so that a node that drops everything fails
the test.
"""

import contextlib

import harness
from harness import Gone, Refused, scale

ROUNDS = scale(2, 4, 20)
# Pauses in seconds. The node's event loop detects the long pause, because it exceeds QO_HALT_MS. That
# pause is still shorter than an election timeout. The loop does not detect the short pause, and
# processes the bytes and the reset of a connection in the same iteration.
LONG, SHORT = 0.4, 0.05
# Time limits of a request in seconds: the test waits for PATIENCE_S, the node for REQUEST_S.
PATIENCE_S, REQUEST_S = 50, 60


class Halt(harness.Test):
    machines = (harness.TOGGLE,)
    flags = harness.CALM  # The leader changes only when a test causes it.

    @contextlib.contextmanager
    def paused(self, n, seconds):
        """Pauses node n during the `with` block and for `seconds` more, and checks that the node does
        not answer meanwhile."""
        with self.cluster.connect(n) as witness:
            witness.call("ping")
            self.cluster.suspend([n])
            try:
                ping = witness.send("ping", {})
                yield
                with self.assertRaises(Gone):
                    witness.wait(ping, seconds)
            finally:
                self.cluster.resume([n])
            witness.wait(ping)

    def write_during_pause(self, n, name, seconds):
        """Sends writes to node n while it is paused. Returns the ids of the orders that were sent on
        connections that were then reset, and whether the write on the open connection was accepted."""
        before, kept = self.cluster.connect(n), self.cluster.connect(n)
        for connection in (before, kept):
            connection.call("ping")
        with self.paused(n, seconds):
            during = self.cluster.connect(n)
            for place, connection in (("before", before), ("during", during)):
                connection.send("order.create", {"id": f"{name}-{place}", "machine": "toggle"})
                connection.reset()
            alive = kept.send("order.create", {"id": f"{name}-alive", "machine": "toggle"})
        taken = True
        try:
            self.assertEqual(kept.wait(alive)["version"], 1)
        except Refused as refused:  # There may have been an election.
            self.assertIn(refused.number, harness.TRY_AGAIN)
            taken = False
        kept.call("ping")
        kept.close()
        return [f"{name}-before", f"{name}-during"], taken

    def check_dropped(self, which, halts):
        reset, taken = [], 0
        for i in range(ROUNDS):
            for seconds in halts:
                leader = self.cluster.leader()
                n = leader if which == "leader" else self.cluster.others(leader)[i % 2]
                ids, one = self.write_during_pause(n, f"{which}-{seconds}-{i}", seconds)
                reset += ids
                taken += one
        print(f"{which}: {len(reset)} writes from reset connections, {taken} others accepted",
              flush=True)
        self.assertGreater(taken, 0)
        with self.cluster.client(self.rng) as client:
            found = client.call("order.get_many", ids=reset)["orders"]
        self.assertEqual([o["id"] for o in found if o], [], "writes of reset connections were applied")

    def test_a_leader_drops_reset_writes(self):
        self.check_dropped("leader", (LONG, SHORT))

    def test_a_follower_drops_reset_writes(self):
        self.check_dropped("follower", (LONG, SHORT))

    def test_timeout_during_a_pause(self):
        """The node cannot know when during the pause a request arrived, so it counts the request's
        timeout from before the pause."""
        for i in range(ROUNDS):
            leader = self.cluster.leader()
            for n in (leader, self.cluster.others(leader)[0]):
                with self.cluster.connect(n) as connection:
                    connection.call("ping")
                    with self.paused(n, LONG):
                        late = connection.send("order.create", {
                            "id": f"late-{i}-{n}", "machine": "toggle", "timeout_ms": 100})
                    try:
                        connection.wait(late)
                        self.fail("accepted after its timeout")
                    except Refused as refused:
                        self.assertIn(refused.number, (300, 301, 303))
                        self.assertIs(refused.details["applied"], False)
                self.refused(200, self.cluster.call, self.cluster.leader(), "order.get",
                             id=f"late-{i}-{n}")

    def pause_leader(self, name, place):
        """Pauses the leader. Returns its number, and a connection to a follower that has not noticed
        the pause yet."""
        while True:
            leader = self.cluster.leader()
            follower = self.cluster.others(leader)[place]
            self.cluster.at(follower).call("order.create", id=f"{name}-before", machine="toggle",
                                           request_id="before")
            connection = self.cluster.connect(follower, PATIENCE_S)
            self.cluster.suspend([leader])
            if connection.call("hello")["leader"] == self.cluster.address(leader):
                return leader, connection
            self.cluster.resume([leader])  # There was an election.
            connection.close()

    def test_requests_do_not_wait_for_a_replaced_leader(self):
        """A request that was forwarded to a paused leader is answered as soon as there is a new
        leader."""
        for round_ in range(ROUNDS):
            name = f"replaced-{round_}"
            leader, connection = self.pause_leader(name, round_ % 2)
            with connection:
                try:
                    with self.assertRaises(Refused) as error:
                        connection.call("order.create", id=name, machine="toggle",
                                        request_id=name, timeout_ms=REQUEST_S * 1000)
                finally:
                    self.cluster.resume([leader])
            self.assertIn(error.exception.number, harness.TRY_AGAIN)
            receipt = self.cluster.client(self.rng).call("order.create", id=name,
                                                         machine="toggle", request_id=name)
            self.assertEqual(receipt["version"], 1)
