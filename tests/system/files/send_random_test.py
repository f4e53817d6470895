"""
Goal: no sequence of files and undos books a dated payment twice.
Method: a bank's cumulative file grows, and changes its sequence. A careless operator sends it, or any earlier
file of refused rows, and undoes the newest payments.
"""

import collections
import random

import harness
from system.files.send_test import DATED, Bills

STEPS = 14


class Mistakes(Bills):
    nodes = 1

    def booked(self, order: str) -> list[tuple[int, int]]:
        """Returns the time and the amount of each payment in force."""
        payments: list[tuple[int, int, int]] = []
        for event in self.client.call("order.history", id=self.name + order)["events"]:
            if "undoes" in event:
                payments = [one for one in payments if one[0] < event["undoes"]]
            elif event["event"] == "pay":
                payments.append((event["seq"], event["at"], event["attributes"]["cents"]))
        return [(at, cents) for _, at, cents in payments]

    def play(self, rng: random.Random, order: str) -> None:
        amounts, refused, story = [5], [], []
        for _ in range(STEPS):
            if (payments := self.booked(order)) and rng.random() < 0.25:
                since = rng.choice(payments)[0]
                self.ctl("order", "undo", "--since", since, "--id", self.name + order, "--reason=r")
                story.append(f"undo all but {len(self.booked(order))}")
            amounts += rng.choice([[], [], [5], [7]])
            rng.shuffle(amounts)
            whole = self.table(DATED + " ".join(f"@{order},PART,{cents},2025-02-01" for cents in amounts))
            rows = rng.choice(refused) if refused and rng.random() < 0.5 else whole
            if self.client.call("order.get", id=self.name + order)["state"] == "PART":
                self.event("remind", order)  # A file sends no event that stays in a state.
            status = self.ctl("order", "send", "-", "--event=pay", "--refused", self.file, input=rows,
                              status=None).returncode
            refused += [self.file.read_text()] * (status != 0)
            found = collections.Counter(cents for _, cents in self.booked(order))
            story.append(f"{rows} status {status}, {found}")
            self.assertLessEqual(found, collections.Counter(amounts), "\n".join(story))

    def test_random(self) -> None:
        rng = harness.seed()
        for order in map(str, range(harness.scale(3, 40, 300))):
            self.create(order)
            self.play(rng, order)
