"""
Goal: if two clients request the same transition at the same time, exactly one of them succeeds.
Method: in each race, send `go` or `back` for one order to two different nodes. A race counts only
if neither request was answered before both were sent. The two clients take turns at sending first,
and the other one follows after a random time. Otherwise the client with the shorter path to the
leader would win every race. Each client must win at least a tenth of the races.
"""

import select
import time

import harness
from harness import Refused, scale, toggle_event

RACES = scale(500, 3000, 10000)


class Race(harness.Test):
    machines = (harness.TOGGLE,)
    flags = harness.CALM

    def answer(self, connection, msgid):
        """Returns (receipt, None) or (None, error). Raises Refused if there was an election."""
        try:
            return connection.wait(msgid), None
        except Refused as refused:
            if refused.number in harness.UNSETTLED:
                raise
            self.assertIn(refused.number, (202, 203), refused)
            return None, refused

    def one_race(self, sides, order, version, first):
        """Returns the winner, or None if one answer arrived before both requests were sent."""
        event = toggle_event(version)
        sent = {}
        both_in_flight = True
        for place, side in enumerate((first, 1 - first)):
            if place == 1:
                until = time.perf_counter() + self.rng.random() * 0.0006
                while time.perf_counter() < until:
                    pass
                both_in_flight = not select.select([sides[first].socket], [], [], 0)[0]
            params = {"id": order, "event": event, "request_id": f"{side}/{version}"}
            if version % 4 < 2:
                params["expect_version"] = version - 1
            sent[side] = sides[side].send("order.transition", params)
        answers = [self.answer(sides[side], sent[side]) for side in (0, 1)]
        winners = [side for side in (0, 1) if answers[side][0] is not None]
        self.assertEqual(len(winners), 1, answers)
        receipt, refusal = answers[winners[0]][0], answers[1 - winners[0]][1]
        self.assertEqual((receipt["version"], receipt["replayed"]), (version, False))
        self.assertEqual(refusal.number, 203 if version % 4 < 2 else 202)
        self.assertIs(refusal.details["applied"], False)
        return winners[0] if both_in_flight else None

    def test_exactly_one_wins(self):
        leader = self.cluster.leader()
        others = self.cluster.others(leader)
        pairs = [(leader, others[0]), (others[0], others[1]), (others[1], leader)]
        wins, ignored, race, versions = [0, 0], 0, 0, {}
        deadline = time.monotonic() + 600
        call = self.cluster.at(leader).call
        while sum(wins) < RACES:
            self.assertLess(time.monotonic(), deadline, f"{wins} won, {ignored} ignored")
            pair = pairs[race % len(pairs)]
            sides = [self.cluster.connect(n) for n in pair]
            order = f"race-{race}"
            call("order.create", id=order, machine="toggle")
            race += 1
            try:
                for version in range(2, 102):
                    winner = self.one_race(sides, order, version, version // 2 % 2)
                    if winner is None:
                        ignored += 1
                    else:
                        wins[winner] += 1
                versions[order] = version
            except Refused as refused:  # The outcome of the last race is unknown.
                print(f"an election: {refused}", flush=True)
            for side in sides:
                side.close()
        print(f"{sum(wins)} races, won {wins}; {ignored} ignored because one answer was early",
              flush=True)
        self.assertGreaterEqual(min(wins), sum(wins) // 10)
        for order, version in versions.items():
            events = self.cluster.history(self.rng.choice(self.cluster.all()), order)
            self.assertEqual([e["version"] for e in events], list(range(1, version + 1)))
