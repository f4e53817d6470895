"""The tests of `quorder-relay in`. The classes of brokers_test.py include them, and share their brokers."""

import json

import relay
from relay import Message, eventually


def line(order, event=None, **more):
    operation = {"op": "transition", "event": event} if event else {"op": "create", "machine": "parcel"}
    return json.dumps({**operation, "id": order, **more}).encode()


class Common:
    def test_in_applies_or_refuses(self):
        good = [line("i-1", attributes={"due": "2030-01-01T00:00:00Z"}) + b"\r\n",
                line("i-1", "edit", request_id="own", attributes={"due": "2030-01-02"}),
                line("i-1", "edit", request_id="own", attributes={"due": "2030-01-02"}), line("i-2")]
        bad = {line("i-3", "send"): "not_found", line("i-1", "fly"): "invalid_transition",
               b"\xff\x00{": "bad_request", b"[]": "bad_request", line("x" * 200): "bad_request",
               line("i-4", color=1): "bad_request", line("i-5", attributes={"due": "soon"}): "bad_request",
               line("i-6", reason="x" * 400000): "bad_request"}
        running = self.into("lines")
        running.says("waiting for the")
        self.assertFalse(self.broker.exists("lines"))
        self.broker.create("lines")
        self.broker.send("lines", [Message(body, b"key", {"from": "shop", "quorder-code": "old"}, f"m-{n}")
                                   for n, body in enumerate([*good, *bad, line("i-3")])])
        running.says("'lines.refused'")
        self.assertFalse(self.broker.exists("lines.refused"))
        self.broker.create("lines.refused")
        self.assertEqual(self.wait_for_order("i-3")["state"], "OPEN")
        refused = self.wait_for_refusals("lines", len(bad))
        running.stop()
        self.assertEqual([(one.body, one.headers["quorder-code"]) for one in refused], list(bad.items()))
        for one in refused:
            self.assertTrue(one.headers["quorder-error"] and one.headers["from"] == "shop", one.headers)
        self.assertEqual([event["attributes"]["due"] for event in self.feed(ids=["i-1"])],
                         [1893456000 * 10**6, 1893542400 * 10**6])
        self.assertEqual(self.broker.unread("lines", "lines"), 0)

    # -- Both directions -------------------------------------------------------------------------------


class Kafka(Common):
    def test_other_group_repeats_without_an_effect(self):
        name = "long." * 20 + "topic"  # Too long for a request id.
        for topic in name, "first.refused", "second.refused":
            self.broker.create(topic, 1)
        self.send(name, line("g-1"), line("g-1", "edit", attributes={"due": "in 2h"}), line("g-1", "edit"))
        for group in "first", "second":
            running = self.into(group, source=self.broker.source(name))
            eventually(lambda group=group: self.broker.unread(name, group) == 0)
            running.stop()
            self.assertEqual(self.broker.read(f"{group}.refused"), [])
        self.assertEqual(len(self.feed(ids=["g-1"])), 3)


class RabbitMQ(Common):
    def test_message_ids(self):
        for name in "ids", "ids.refused":
            self.broker.create(name)
        long = "\n" + "x" * 200
        self.broker.send("ids", [
            Message(line("m-1"), id="a"), Message(line("m-1", "edit"), id=long),
            Message(line("m-1", "edit"), id=long), Message(line("m-1", "edit", request_id="b")),
            Message(line("m-1", "send"))])
        self.into("ids")
        (refused,) = self.wait_for_refusals("ids", 1)
        self.assertEqual(refused.body, line("m-1", "send"))
        self.assertEqual(refused.headers["quorder-code"], "bad_request")
        self.assertEqual([event["request_id"] for event in self.feed(ids=["m-1"])][::2], ["a", "b"])
        self.assertEqual(self.wait_for_order("m-1")["version"], 3)

    def test_recipe(self):
        page = (relay.ROOT / "docs/recipes/payments-from-a-queue.md").read_text()
        self.assertTrue(relay.check_page(self.file("recipe.md", page.replace("5672", str(self.broker.port)))))

    def test_one_relay_reads_a_queue(self):
        for kind in "classic", "quorum":
            self.broker.create(kind, **{"x-queue-type": kind})
            first = self.into(kind)
            self.send(kind, line(kind))
            self.wait_for_order(kind)
            self.into(kind).says("another consumer reads")
            first.stop()
            self.send(kind, line(kind, "send"))
            self.wait_for_order(kind, 2)
