"""
Goal: after SIGKILL, every acknowledged write is present exactly once on every node.
Method: clients send events to their own orders, each with its own request id. At random times, one or
all nodes are killed and restarted. At the end, the events of every order on every node are compared
with the receipts. An unexpected rejection is a failure too (see harness.Walker).
"""

import pytest

import harness
from harness import scale

KILLS = scale(4, 8, 200)
BETWEEN = scale(200, 500, 1000)  # Minimum number of acknowledged writes between two kills.


@pytest.mark.tsan
@pytest.mark.smoke
class Crash(harness.Test):
    machines = (harness.TOGGLE,)
    kills = KILLS
    all_of = 4  # One kill in this many hits all nodes at once.

    def acknowledged(self):
        return sum(w.acknowledged for w in self.walkers)

    def load(self, count):
        """Waits until `count` more writes are acknowledged."""
        begin = self.acknowledged()
        harness.eventually(
            lambda: self.acknowledged() - begin >= count or any(w.fault for w in self.walkers),
            what=f"{count} acknowledged writes")

    def start_walkers(self):
        self.walkers = [harness.Walker(self.cluster, f"crash-{i}", 60, self.rng.random(), 24)
                        for i in range(4)]
        for walker in self.walkers:
            walker.daemon = True
            walker.start()

    def kill_some(self, kill):
        if kill % self.all_of == self.all_of - 1:
            numbers = list(self.cluster.all())
        elif kill % 2:
            numbers = [self.cluster.leader()]
        else:
            numbers = [self.rng.choice(list(self.cluster.all()))]
        harness.pause(self.rng.random() * 0.05)
        self.cluster.kill_at_once(numbers)
        self.rng.shuffle(numbers)
        if len(numbers) == 1 and self.rng.random() < 0.3:
            self.load(100)  # The other two continue, so the node has to catch up.
        for n in numbers:
            self.cluster.restart(n)
        return numbers

    def finish(self):
        for walker in self.walkers:
            walker.finish()

    def check_all(self):
        index, value = self.cluster.digests()
        for n in self.cluster.all():
            for walker in self.walkers:
                walker.check(self.cluster, n)
        harness.check_feed(self.cluster.feed(self.rng.choice(list(self.cluster.all()))))
        print(f"digest {value} at log index {index} on all nodes", flush=True)

    def test_nothing_acknowledged_is_lost(self):
        self.start_walkers()
        whole = 0
        for kill in range(self.kills):
            self.load(BETWEEN + self.rng.randrange(BETWEEN // 2))
            numbers = self.kill_some(kill)
            whole += len(numbers) > 1
            if any(w.fault for w in self.walkers):
                break
            if kill % 20 == 19:
                print(f"{kill + 1} kills, {self.acknowledged()} acknowledged", flush=True)
        self.load(BETWEEN)
        self.finish()
        self.check_all()
        print(f"{self.kills} kills, {whole} of them of all nodes; {self.acknowledged()} "
              "acknowledged writes, all present once on every node", flush=True)
