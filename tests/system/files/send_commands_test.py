"""
Goal: `order send` never turns a command that the node would refuse into one that it accepts.
Method: random distinct rows go to some orders as files, and to their twins as single commands. A command
omits only the immutable values that its event can never receive, if they equal those of the order.
"""

import json
import random
from typing import Any

import harness
from system.files.send_test import Bills

INVOICE = """
initial: OPEN
attributes:
  currency: {type: string, immutable: true}
  transfer: {type: string, immutable: true}
  cents:    {type: integer}
  paid:     {type: integer, max: 40}
states: {OPEN: {}, PART: {}, CLOSED: {final: true}}
events:
  deposit: {from: [OPEN, PART], requires: [cents], accepts: [transfer], set: {paid: paid + cents}}
  wire:    {from: [OPEN, PART], requires: [cents, transfer], set: {paid: paid + cents}}
  cash:    {from: [OPEN, PART], requires: [cents], set: {paid: paid + cents}}
  pay:
    - {from: OPEN, to: PART, requires: [cents], accepts: [transfer], set: {paid: paid + cents}}
    - {from: PART, requires: [cents], set: {paid: paid + cents}}
  close:   {from: PART, to: CLOSED}
"""
# In the second version, `transfer` is renamed, and `cash` can receive it.
RENAMED = (INVOICE.replace("], requires: [cents], set", "], requires: [cents], accepts: [transfer], set")
           .replace("transfer", "reference") + "migrate: {attributes: {transfer: reference}}")
OLD, ORDERS, ROWS = 6, 12, 16


class Twins(Bills):
    nodes = 1

    def setUp(self) -> None:
        self.name = "invoice"
        self.client = self.enterContext(self.cluster.client())
        self.file = self.cluster.directory / "refused"

    def command(self, order: int, event: str, request_id: str, values: dict[str, Any]) -> bool:
        """Returns whether the node accepts the row."""
        held = self.client.call("order.get", id=f"single{order}")["attributes"]
        name = "transfer" if order < OLD else "reference"
        sent = {name if key == "reference" else key: value for key, value in values.items() if value}
        for key in ["currency"] + [name] * (event == "cash" and order < OLD):
            if key in sent and sent[key] == held.get(key):
                del sent[key]
        try:
            self.client.call("order.transition", id=f"single{order}", event=event, request_id=request_id,
                             attributes=sent)
        except harness.Refused:
            return False
        return True

    def play(self, rng: random.Random, event: str, name: str) -> None:
        rows, accepted = "id,Tx,cents,reference,currency", 0
        for line in range(ROWS):
            order = rng.randrange(ORDERS)
            values = {"cents": rng.randint(1, 9), "reference": rng.choice(["", "t1", "t1", "t1", "t2"]),
                      "currency": rng.choice(["", "EUR", "EUR", "EUR", "USD"])}
            rows += f" @{order},{name}-{line}," + ",".join(map(str, values.values()))
            accepted += self.command(order, event, f"{name}-{line}", values)
        self.send(rows, f"--event {event} --request-id-column Tx", accepted, ROWS - accepted)
        for order in range(ORDERS):
            twins = [self.client.call("order.get", id=f"{kind}{order}") for kind in (self.name, "single")]
            found = [[twin[key] for key in ("state", "version", "attributes")] for twin in twins]
            self.assertEqual(found[0], found[1], json.dumps([event, rows]))

    def test_files_equal_single_commands(self) -> None:
        rng = harness.seed()
        for version, source, orders in (1, INVOICE, range(OLD)), (2, RENAMED, range(OLD, ORDERS)):
            self.define(source, version)
            for order in orders:
                for kind in self.name, "single":
                    self.client.call("order.create", id=f"{kind}{order}", machine=self.name,
                                     attributes={"currency": "EUR"})
        events = ["deposit", "wire", "cash", "pay"] * 2
        rng.shuffle(events)
        for number, event in enumerate(events):
            self.play(rng, event, f"f{number}")
