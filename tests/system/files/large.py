"""The largest orders, and the tests that the programs of this build and of the last release read them."""

import csv
import io
import json

import msgpack

import harness
from harness import BUILD, gate, relay
from harness.relay import eventually
from harness.websocket import WebSocket
from system.gate.outbound.webhooks_test import KEY, Receiver

SALE = """
machine: sale
version: 1
initial: PAID
attributes:
  customer: {type: string, indexed: true, personal: true}
  goods:    {type: counts, required: true}
  prices:   {type: amounts}
  part:     {type: counts}
  total:    {type: integer}
  note:     {type: string}
resources: {stock: goods}
states: {PAID: {holds: [stock]}, SHIPPED: {final: true}, CANCELLED: {final: true}}
events:
  refund:
    from: PAID
    requires: [part]
    set: {goods: goods - part, total: total - sum(part * prices), part: nil}
  add:    {from: PAID, requires: [part], set: {goods: goods + part, part: nil}}
  ship:   {from: PAID, to: SHIPPED, spends: [stock], accepts: [note]}
  cancel: {from: PAID, to: CANCELLED}
"""
GOODS = {f"sku-{n:04}": 2 for n in range(2048)}
PRICES = {name: 1000 + n for n, name in enumerate(GOODS)}
INVOICE = {"customer": "ann@example.org", "goods": GOODS, "prices": PRICES, "total": 2 * sum(PRICES.values())}

# The timeout doubles the order.
TWIN = """
machine: twin
version: 1
initial: NEW
attributes: {flags: {type: list}, copy: {type: list}}
states: {NEW: {timeout: {after: 1s, event: double}}, DOUBLED: {}, TAKEN: {final: true}}
events:
  double: {from: NEW, to: DOUBLED, set: {copy: flags}}
  take:   {from: DOUBLED, to: TAKEN}
"""
FLAGS = [False] * 65525  # No value grows more in JSON: from one byte to six.
assert len(msgpack.packb({"flags": FLAGS})) == 65535
DOUBLED = {"flags": FLAGS, "copy": FLAGS}
ORDERS = {"invoice": INVOICE, "twin": DOUBLED}


def create_orders(client):
    """Creates ORDERS, and returns their events."""
    for source in SALE, TWIN:
        client.call("machine.put", source=source)
    client.call("resource.put", kind="stock", name="*", capacity=100)
    client.call("order.create", id="invoice", machine="sale", attributes=INVOICE)
    client.call("order.create", id="twin", machine="twin", attributes={"flags": FLAGS})
    eventually(lambda: client.call("order.get", id="twin")["state"] == "DOUBLED", what="the timeout")
    return [event for order in ORDERS for event in client.call("order.history", id=order)["events"]]


def contents(events):
    """Returns the large parts of events."""
    events = sorted((event for event in events if event.get("id") in ORDERS), key=lambda event: event["seq"])
    return [[event.get(key) for key in ("seq", "attributes", "resources", "levels")] for event in events]


class Stored:
    """A mixin for harness.relay.Test, whose cluster has ORDERS. The programs are those of `build`."""

    build = BUILD

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.events = create_orders(cls.client)
        cls.program = cls.build / "tools/relay/quorder-relay"

    def same(self, found, expected):
        self.assertTrue(found == expected, str(found)[:300])  # A diff of these sizes would take minutes.

    def quorderctl(self, *words):
        return harness.output([self.build / "tools/ctl/quorderctl", "-e", self.cluster.address(1),
                               "--timeout", f"{int(harness.HANG)}s", *words], text=True)

    def lines(self, *words):
        return [json.loads(line) for line in self.quorderctl(*words, "-o", "jsonl").splitlines()]

    def put_consumer(self, name, **params):
        self.call("consumer.put", name=name, from_seq=1, include=["*"], **params)

    def check_deliveries(self, events):
        """Checks the events of a consumer from put_consumer()."""
        self.same(contents(events), contents(self.events))
        self.same({event["id"]: event["order"]["attributes"] for event in events}, ORDERS)


class Readers(Stored):
    def test_quorderctl(self):
        for (order, attributes), machine in zip(ORDERS.items(), ("sale", "twin")):
            for words in ("get", order), ("list", machine), ("export", machine):
                self.same([one["attributes"] for one in self.lines("order", *words)], [attributes])
                self.assertIn(order, self.quorderctl("order", *words))
            self.assertIn("create", self.quorderctl("order", "history", order))
        history = [event for order in ORDERS for event in self.lines("order", "history", order)]
        self.same(contents(history), contents(self.events))
        self.addCleanup(csv.field_size_limit, csv.field_size_limit(1 << 20))
        (row,) = csv.DictReader(io.StringIO(self.quorderctl("order", "export", "twin")))
        self.same({name: json.loads(row[name]) for name in DOUBLED}, DOUBLED)

    def test_programs_of_workers(self):
        received = self.cluster.directory / "received"
        program = self.file("worker", f"#!/bin/sh\n(cat; echo) >>{received}\n")
        program.chmod(0o755)
        self.put_consumer("worker", machines=["sale", "twin"])
        self.quorderctl("consumer", "run", "worker", "--exec", program, "-n", str(len(self.events)))
        self.check_deliveries([json.loads(line) for line in received.read_text().split("\n") if line])

        received.unlink()
        self.call("machine.put", source=TWIN.replace("machine: twin", "machine: job"))
        self.create("job", "job", attributes={"flags": FLAGS})
        self.quorderctl("order", "take", "job", "DOUBLED", "take", "--exec", program, "-n", "1", "--wait",
                        "1m")
        self.same(json.loads(received.read_text())["attributes"], DOUBLED)

    def test_gateway(self):
        receiver = Receiver()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        server = gate.Gate(self.cluster, "--webhook-key", self.file("key", KEY.decode()), "--webhook-allow",
                           receiver.origin, program=self.build / "tools/gate/quorder-gate")
        for order, attributes in ORDERS.items():
            self.same(server.ask("GET", f"/orders/{order}").json["attributes"], attributes)
        history = [server.ask("GET", f"/orders/{order}/history").json["events"] for order in ORDERS]
        self.same(contents(sum(history, [])), contents(self.events))

        query = "?from_seq=1&id=invoice&id=twin"
        stream = gate.Stream(server, query)
        self.addCleanup(stream.close)
        found = (data for name, _, data in iter(stream.next, None) if "id" in data)
        self.same(contents([next(found) for _ in self.events]), contents(self.events))
        with WebSocket(server, f"/feed{query}") as socket:
            self.same(contents([socket.next()["data"] for _ in self.events]), contents(self.events))

        self.put_consumer("hook", url=f"{receiver.origin}/", machines=["sale", "twin"])
        self.check_deliveries([json.loads(receiver.next()[1])["data"] for _ in self.events])

    def test_archive(self):
        path = self.cluster.directory / "archive"
        for last in "before", "after":  # The second run reads its position from the files.
            seq = self.create(last, "toggle")
            running = self.relay("out", "archive", "--to", f"dir:{path}", "--with-personal",
                                 "--file-seconds", "1")
            eventually(lambda seq=seq: relay.archived_seq(path) >= seq, what="the archive")
            running.stop()
        self.same(contents(relay.read_archive(path)), contents(self.events))
