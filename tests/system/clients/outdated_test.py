"""
Goal: after a client has connected to a recovered cluster, it ignores members that still have the data from
before the recovery.
Method: stop a cluster, recover a new cluster from one of its members, and let the client use the new
cluster. Then start the other two members, which still have the old data and elect a leader. The client
has the addresses of all three.
"""

import pytest

import harness
from harness import SERVER
from system.clients import players
from system.clients.scenarios_test import Player

ROUNDS = 30


class Outdated:
    machines = (harness.TOGGLE,)

    def ask(self, **question):
        answer = self.player.answer(self.player.start(question))
        self.assertEqual(answer["outcome"], "ok", f"{question}: {answer}")
        return answer

    def test_old_members_are_not_believed(self):
        with self.cluster.client() as client:
            client.call("order.create", id="old", machine="toggle")
        self.cluster.digests()
        self.cluster.kill_at_once(self.cluster.all())
        harness.run([SERVER, "recover", "--open", "--data", self.cluster.data(1)], check=True,
                    capture_output=True, timeout=harness.HANG)
        # Without this file the old members continue, as if they could not reach the survivor.
        (self.cluster.data(1) / "formers").unlink()
        self.cluster.restart(1)
        self.player = Player(self.player_line, self.cluster.addresses(), 5000, 30000)
        seq = self.ask(do="create", id="new-0", machine="toggle")["seq"]

        for n in (2, 3):
            self.cluster.restart(n)
        old = self.cluster.leader([2, 3])
        with self.cluster.at(old) as client:  # This event gets a seq that the new cluster has also used.
            lost = client.call("order.create", id="lost", machine="toggle")
        self.assertLessEqual(lost["seq"], seq)
        for i in range(1, ROUNDS):
            self.ask(do="create", id=f"new-{i}", machine="toggle")
            self.ask(do="get", id=f"new-{i}", consistency="local")
            self.ask(do="get", id=f"new-{i}")
            events = self.ask(do="feed", from_seq=seq, count=i + 1)["events"]
            self.assertEqual([event["id"] for event in events], [f"new-{j}" for j in range(i + 1)])
        self.player.close()


class C(Outdated, players.C):
    pass


class Python(Outdated, players.Python):
    pass


class Node(Outdated, players.Node):
    pass


class Go(Outdated, players.GoWithRaceDetector):
    pass


@pytest.mark.step("java")
class Java(Outdated, players.Java):
    pass
