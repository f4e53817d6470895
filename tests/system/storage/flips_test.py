"""
Goal: a flipped bit on a member's disk is detected or harmless. The member does not start, stops
when it reads the damaged data, or continues with correct data. It never serves wrong data, and the
other two members continue.
Method: kill all nodes under load, flip one bit in the log, metadata or store of one node, and restart
all. If the node runs, its orders, histories and feed must equal those of another node. Then flip the
bit back, after which the node must work again.

In runs with QO_SCALE=full, no node served wrong data after any of 400 flips, and the other nodes continued.
Parts marked with (copies) are stored twice, so one flip is harmless:

    the bit was in                                   harmless   did not start   stopped later
    the log: records                                                       59
    the log: headers, vote, manifest, mark (copies)       135
    the node's identity                                                    76
    the store: tables                                       1               4              58
    the store: RocksDB's own files                         40              27
"""

import collections

import pytest

import harness
from harness import Gone, scale

FLIPS = scale(5, 6, 200)
BETWEEN = scale(100, 200, 400)  # Minimum number of acknowledged writes before each flip.
HEADER = 4096                   # Bytes of the header of a log segment.

# The places in which a bit can be flipped. Each row has a name, a pattern for the files, and the
# start and end of the byte range.
PLACES = (
    ("log record", "log/segment-*", HEADER, None),
    ("log header", "log/segment-*", 0, HEADER),
    ("log metadata", "log/[vm]*", 0, None),
    ("node metadata", "*", 0, None),
    ("store table", "store/db/*.sst", 0, None),
    ("store metadata", "store/db/[MCOI]*", 0, None),
)


class Flip:
    """Flips a random bit in a file. Chooses a byte that is not zero, because unused space is zero."""

    def __init__(self, rng, path, begin, end):
        data = path.read_bytes()[begin:end]
        used = [at for at, byte in enumerate(data) if byte]
        self.path = path
        self.at = begin + rng.choice(used)
        self.bit = 1 << rng.randrange(8)
        self.around = None
        self.toggle()

    @staticmethod
    def candidates(directory, pattern, begin, end):
        return [path for path in sorted(directory.glob(pattern))
                if path.is_file() and any(path.read_bytes()[begin:end])]

    def toggle(self):
        """Flips the bit. The second call flips it back, unless the node has written to this
        place meanwhile."""
        try:
            with open(self.path, "r+b") as file:
                file.seek(max(0, self.at - 8))
                around = bytearray(file.read(17))
                if self.around is not None and self.around != around:
                    return
                around[min(self.at, 8)] ^= self.bit
                file.seek(max(0, self.at - 8))
                file.write(around)
                self.around = around
        except FileNotFoundError:
            pass

    def __str__(self):
        return f"{self.path.name} byte {self.at} bit {self.bit:#x}"


@pytest.mark.long
class Flips(harness.Test):
    machines = (harness.TOGGLE,)
    flags = ("--log-bytes", "4194304", "--memtable-bytes", "1048576")
    exit_statuses = harness.ANY_EXIT  # The status depends on the damaged file.

    def load(self, count):
        harness.load(self.walkers, count)

    def flip(self, n):
        """Flips a random bit of node n. Returns the name of the place and the Flip."""
        while True:
            place, pattern, begin, end = self.rng.choice(PLACES)
            found = Flip.candidates(self.cluster.data(n), pattern, begin, end)
            if found:
                return place, Flip(self.rng, self.rng.choice(found), begin, end)

    def fatal_line(self, n):
        """Returns the last log line of a node that has stopped by itself."""
        lines = self.cluster.log(n).read_text(errors="replace").splitlines()
        fatal = [line for line in lines[-5:] if " error fatal " in line]
        self.assertTrue(fatal, f"node {n} stopped without logging the reason: {lines[-5:]}")
        return fatal[-1]

    def everything(self, n, seq):
        """Returns all orders as node n reports them."""
        answers = []
        with self.cluster.connect(n, 60.0) as connection:
            for walker in self.walkers:
                for order, receipts in walker.steps.items():
                    if receipts:
                        answers.append(connection.call("order.get", id=order, consistency="local",
                                                       min_seq=seq, timeout_ms=50000))
        return answers

    def serves_the_same(self, n, other):
        """Compares the data of two nodes. Returns false if node n has detected the flip and
        stopped."""
        seq = max(w.steps[order][-1]["seq"] for w in self.walkers for order in w.steps
                  if w.steps[order])
        try:
            answers = self.everything(n, seq)
            self.assertEqual([(o["id"], o["version"] >= 1) for o in answers],
                             [(o["id"], True) for o in answers])
            for walker in self.walkers:
                walker.check(self.cluster, n)
            feed = self.cluster.feed(n)
        except Gone:
            harness.eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
            return False
        self.assertEqual(answers, self.everything(other, seq))
        self.assertEqual(feed, self.cluster.feed(other)[:len(feed)])
        harness.check_feed(feed)
        return True

    def joins(self, n):
        """Waits until all nodes agree on a leader. Returns false if node n has detected the flip
        and stopped."""
        def settled():
            try:
                return self.cluster.ended(n) or self.cluster.leader(within=1.0)
            except AssertionError:
                return None
        harness.eventually(settled, what=f"a leader, or the end of node {n}")
        return not self.cluster.ended(n)

    def stop_walkers(self):
        for walker in self.walkers:
            walker.finish()

    def start_walkers(self):
        old = getattr(self, "walkers", None)
        self.walkers = [harness.Walker(self.cluster, f"flip-{i}", 40, self.rng.random(), 20, rest=0.1)
                        for i in range(4)]
        for i, walker in enumerate(self.walkers):
            if old:
                walker.steps, walker.acknowledged = old[i].steps, old[i].acknowledged
            walker.daemon = True
            walker.start()

    def flip_one(self, outcomes):
        n = self.rng.choice(list(self.cluster.all()))
        others = self.cluster.others(n)
        self.cluster.kill_at_once(list(self.cluster.all()))
        place, flip = self.flip(n)
        for m in others:
            self.cluster.restart(m)
        started = self.cluster.run("restart", str(n), check=False).returncode == 0
        self.load(BETWEEN)  # The other nodes continue.
        self.stop_walkers()
        runs = started and self.joins(n)
        if not runs:
            self.cluster.leader(others)
        if not started:
            outcome = "did not start"
        elif runs and self.serves_the_same(n, others[0]):
            outcome = "harmless"
        else:
            outcome = "stopped later"
        why = "" if outcome == "harmless" else self.fatal_line(n)
        print(f"node {n}, {place}, {flip}: {outcome} {why[-200:]}", flush=True)
        outcomes[place][outcome] += 1
        self.cluster.kill(n)  # Otherwise a background thread could still find the flip.
        flip.toggle()
        self.cluster.restart(n)
        self.start_walkers()

    def test_never_serves_wrong_data(self):
        outcomes = collections.defaultdict(collections.Counter)
        self.start_walkers()
        self.load(20 * BETWEEN)
        for _ in range(FLIPS):
            self.load(BETWEEN)
            self.flip_one(outcomes)
        self.load(BETWEEN)
        self.stop_walkers()
        self.cluster.digests()
        for n in self.cluster.all():
            for walker in self.walkers:
                walker.check(self.cluster, n)
        for place, counts in sorted(outcomes.items()):
            shares = ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items()))
            print(f"{place}: {shares}", flush=True)
