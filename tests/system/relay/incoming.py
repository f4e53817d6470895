"""The tests of `quorder-relay in`. The classes of brokers_test.py include them, and share their brokers."""

import contextlib
import json
import os
import signal
import socket
import struct
import threading
import time

import confluent_kafka
import pika

import harness
from harness import relay
from harness.relay import HANG, Message, eventually
from system.manual import reader

RESTORED = "the cluster was restored"


def line(order, event=None, **more):
    operation = {"op": "transition", "event": event} if event else {"op": "create", "machine": "parcel"}
    return json.dumps({**operation, "id": order, **more}).encode()


class Restorable(relay.Test):
    """A cluster of one node, for a test that must not restore the shared one."""

    def back_up(self):
        harness.run([relay.QUORDERCTL, "-e", self.cluster.address(1), "backup", "create",
                     self.cluster.directory / "backup.tar"], check=True, capture_output=True)

    def go_back(self):
        directory = self.cluster.directory
        self.cluster.stop()
        self.cluster.data(1).rename(directory / f"original-{self.rng.random()}")
        harness.run([relay.QUORDERD, "restore", "--open", "--from", directory / "backup.tar", "--id", "1",
                     "--data", self.cluster.data(1), f"--member=1={self.cluster.address(1)}"], check=True,
                    capture_output=True)
        self.cluster.start()

    def versions(self):
        return {event["id"]: event["version"] for event in self.feed()}


class Common:
    def create_both(self, name, *partitions, **settings):
        self.broker.create(name, *partitions, **settings)
        self.broker.create(f"{name}.refused", *partitions)

    def restorable(self, name):
        """Returns a new cluster, and a function that starts a relay for it."""
        Restorable.setUpClass()
        self.addCleanup(Restorable.doClassCleanups)
        own = Restorable()
        self.addCleanup(own.doCleanups)
        return own, lambda *options: own.relay("in", name, "--from", self.broker.source(name), "--refused",
                                               f"{name}.refused", *self.options_of_in(), *options)

    def test_in_gives_up_messages_that_another_relay_has_got(self):
        self.create_both("lost")
        late, ready = self.principal("late", "read"), self.principal("ready", "read", "write")
        self.turn_access_on()
        backlog = [line(f"lost-other-{n}") for n in range(600)]
        self.send("lost", line("lost-1", "send"), line("lost-1"), *backlog)
        first = self.into("lost", token_file=late)
        first.says("forbidden")
        first.process.send_signal(signal.SIGSTOP)
        self.end_connections()
        second = self.into("lost", token_file=ready)
        self.wait_for_order("lost-1")
        self.principal("late", "read", "write")
        first.process.send_signal(signal.SIGCONT)
        second.stop()
        self.send("lost", line("lost-2"))
        self.wait_for_order("lost-2")
        first.stop()
        self.assertEqual(self.wait_for_order("lost-1")["state"], "OPEN")
        self.assertEqual([one.body for one in self.broker.read("lost.refused")], [line("lost-1", "send")])

    def test_in_recognises_a_repeat_with_a_relative_time(self):
        self.create_both("twice")
        bodies = [line("twice-1", request_id="a", attributes={"due": "now"}),
                  line("twice-1", "edit", request_id="b", attributes={"due": "in 2h", "note": "now"})]
        others = [line("twice-1", "edit", request_id="b", attributes={"due": "in 2h", "note": "other"}),
                  line("twice-1", request_id="a", attributes={"due": "2030-01-01"})]
        self.send("twice", *bodies)
        running = self.into("twice")
        self.wait_for_order("twice-1", 2)
        self.send("twice", *bodies, *others, line("twice-1", "send"))
        self.assertEqual(self.wait_for_order("twice-1", 3)["state"], "SENT")
        running.stop()
        refused = self.broker.read("twice.refused")
        self.assertEqual([(one.body, one.headers["quorder-code"]) for one in refused],
                         [(body, "request_id_reused") for body in others])

    def test_in_refuses_the_repeat_of_an_undone_message(self):
        self.create_both("undone")
        body = line("undone-1", "send", request_id="s")
        self.send("undone", line("undone-1"), body)
        self.into("undone")
        self.wait_for_order("undone-1", 2)
        self.ctl("order", "undo", "--since=1h ago", "--id=undone-1", "--event=send", "--reason=mistake")
        self.send("undone", body)
        (refused,) = self.wait_for_refusals("undone", 1)
        self.assertEqual((refused.body, refused.headers["quorder-code"]), (body, "request_id_reused"))
        self.assertIn("undone", refused.headers["quorder-error"])
        self.assertEqual(self.wait_for_order("undone-1")["state"], "OPEN")

    def test_in_applies_or_refuses(self):
        good = [line("i-1", attributes={"due": "2030-01-01T00:00:00Z"}) + b"\r\n",
                line("i-1", "edit", request_id="own", attributes={"due": "2030-01-02"}),
                line("i-1", "edit", request_id="own", attributes={"due": "2030-01-02"}), line("i-2")]
        bad = {line("i-3", "send"): "not_found", line("i-1", "fly"): "invalid_transition",
               b"\xff\x00{": "bad_request", b"[]": "bad_request", line("x" * 200): "bad_request",
               line("i-4", color=1): "bad_request", line("i-5", attributes={"due": "soon"}): "bad_request",
               json.dumps({"op": "amend", "id": "i-1", "reason": "r"}).encode(): "bad_request",
               line("i-6", reason="x" * 400000): "bad_request"}
        running = self.into("lines", watched=True)
        running.says("waiting for the")
        eventually(lambda: running.metric("waiting", "broker") == 1)
        self.assertFalse(self.broker.exists("lines"))
        self.broker.create("lines")
        self.broker.send("lines", [Message(body, b"key", {"from": "shop", "quorder-code": "old"}, f"m-{n}")
                                   for n, body in enumerate([*good, *bad, line("i-3")])])
        running.says("'lines.refused'")
        self.assertFalse(self.broker.exists("lines.refused"))
        self.broker.create("lines.refused")
        self.assertEqual(self.wait_for_order("i-3")["state"], "OPEN")
        refused = self.wait_for_refusals("lines", len(bad))
        eventually(lambda: running.metric("waiting", "broker") == 0)
        self.assertEqual(running.metric("refused_messages_total"), len(bad))
        running.stop()
        self.assertEqual([(one.body, one.headers["quorder-code"]) for one in refused], list(bad.items()))
        for one in refused:
            self.assertTrue(one.headers["quorder-error"] and one.headers["from"] == "shop", one.headers)
        self.assertRegex(refused[-1].headers["quorder-error"],
                         r"^The body has 400\d+ bytes, but must have 1 to 393216\.$")
        running.says("refused a message as not_found")
        self.assertLessEqual(running.log().count("refused a message as bad_request"), 1)
        self.assertEqual([event["attributes"]["due"] for event in self.feed(ids=["i-1"])],
                         [1893456000 * 10**6, 1893542400 * 10**6])
        self.assertEqual(self.broker.unread("lines", "lines"), 0)


class Kafka(Common):
    def end_connections(self):
        """Kafka ends the session of a stopped relay by itself."""

    def produce(self, name, *messages, **settings):
        """Sends one batch of (body, key, headers), which may have nulls."""
        errors = []
        producer = confluent_kafka.Producer(self.broker.settings(**{
            "message.max.bytes": 10**8, "enable.idempotence": True, **settings}))
        for body, key, headers in messages:
            producer.produce(name, body, key, headers=headers,
                             on_delivery=lambda error, _: errors.append(error))
        producer.flush(HANG)
        self.assertEqual(errors, [None] * len(messages))

    def commit(self, name, offset):
        """Moves the group without metadata, as Kafka's tools and the relay of release 0.2.0 do."""
        consumer, _ = self.broker.consumer(name, name)
        consumer.commit(offsets=[confluent_kafka.TopicPartition(name, 0, offset)], asynchronous=False)
        consumer.close()

    def remove_before(self, name, offset):
        """Sends DeleteRecords, which has the effect of retention. The Python client does not have it."""
        request = struct.pack(f">hhihih{len(name)}siiqi", 21, 1, 1, 0, 1, len(name), name.encode(),
                              1, 0, offset, 30000)
        with socket.create_connection(("127.0.0.1", self.broker.port), HANG) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            answer = connection.makefile("rb")
            self.assertEqual(answer.read(struct.unpack(">i", answer.read(4))[0])[-10:],
                             struct.pack(">qh", offset, 0))

    def test_in_finishes_its_batch_before_a_rebalance(self):
        self.broker.create("shared", 2)
        orders = [f"shared-{n}" for n in range(40)]
        self.broker.send("shared", [Message(body, order.encode()) for order in orders
                                    for body in (line(order, "send"), line(order))])
        settings = self.file("shared.conf", "heartbeat.interval.ms=100\ndebug=cgrp\n"
                                            "partition.assignment.strategy=cooperative-sticky\n")
        first = self.into("shared", "--kafka-config", settings)
        first.says("waiting for the topic 'shared.refused'")
        second = self.into("shared", "--kafka-config", settings)
        first.says("rebalance in progress")
        self.broker.create("shared.refused")
        eventually(lambda: self.broker.unread("shared", "shared") == 0)
        self.broker.send("shared", [Message(line(order, "edit"), order.encode()) for order in orders])
        second.stop()
        self.assertEqual({self.wait_for_order(order, 2)["state"] for order in orders}, {"OPEN"})
        first.stop()
        self.assertCountEqual([one.body for one in self.broker.read("shared.refused")],
                              [line(order, "send") for order in orders])

    def test_in_keeps_a_refusal_and_leaves_with_a_backlog(self):
        self.broker.create("final", 1)
        bodies = [line("final-1", "send"), b"[]"]
        self.send("final", *bodies, *(line(f"final-other-{n}") for n in range(600)))
        running = self.into("final")
        running.says("waiting for the topic 'final.refused'")
        running.stop()
        # This needs a group without members.
        self.into("final", "--replay-from", "now").fails("will read 0 messages", status=0)
        self.create("final-1")
        self.broker.create("final.refused", 1)
        running.start()
        self.wait_for_order("final-other-599")
        running.stop()
        self.assertEqual(self.wait_for_order("final-1")["state"], "OPEN")
        refused = self.broker.read("final.refused")
        self.assertEqual([(one.body, one.headers["quorder-code"]) for one in refused],
                         list(zip(bodies, ["not_found", "bad_request"])))
        self.assertRegex(refused[0].headers["quorder-error"], "^The order .*does not exist")

    def test_in_replays_after_a_restore(self):
        self.create_both("back", 1)
        own, start = self.restorable("back")
        start("--replay-from", "now").fails("has no offsets")
        self.send("back", line("by-an-old-relay"))
        self.commit("back", 1)
        began = str(time.time_ns() // 1000)
        # Each `send` is refused, and would be accepted if it were tried again.
        self.send("back", line("a", "send"), line("a", attributes={"due": "now"}))
        running = start()
        eventually(lambda: own.versions() == {"a": 1})
        own.back_up()
        self.send("back", line("b", "send"), line("b"), line("a", "edit"))
        eventually(lambda: self.broker.unread("back", "back") == 0)
        start("--replay-from", began).fails("stop all its relays")
        for count, is_running in (5, True), (6, False):
            own.go_back()
            if is_running:
                running.fails(RESTORED)
                self.send("back", line("b", "edit"))
            start().fails(f"{RESTORED}, or is another one")
            self.assertEqual(own.versions(), {"a": 1})
            start("--replay-from", began).fails(f"will read {count} messages again", status=0)
            running = start()
            eventually(lambda: self.broker.unread("back", "back") == 0)
            running.stop()
            self.assertEqual(own.versions(), {"a": 2, "b": 2})
            self.assertEqual([one.body for one in self.broker.read("back.refused")],
                             [line("a", "send"), line("b", "send")])
        self.remove_before("back", 2)
        start("--replay-from", began).fails("removed the messages of partition 0 before offset 2", status=0)

    def test_in_marks_the_refusals_of_a_replay(self):
        def replay():
            start("--replay-from", began).fails("messages again", status=0)
            running.start()
            eventually(lambda: self.broker.unread("marked", "marked") == 0)

        self.create_both("marked", 1)
        own, start = self.restorable("marked")
        own.back_up()
        own.create("lost")
        began = str(time.time_ns() // 1000)
        self.send("marked", line("lost", "edit"), line("never", "edit"))
        running = start()
        eventually(lambda: self.broker.unread("marked", "marked") == 0)
        own.cluster.stop()
        running.says("waiting for the cluster")
        self.send("marked", *[line("unread", request_id="same")] * 300)
        own.go_back()
        running.fails(RESTORED)
        start("--replay-from", "in 1h").fails("is in the future", status=2)
        replay()
        running.says("the replay has refused 1 messages that were probably applied")
        running.stop()
        own.create("lost")
        own.create("never")
        replay()
        self.assertEqual(own.versions(), {"unread": 1, "lost": 2, "never": 1})
        self.assertEqual([(one.body, one.headers.get("quorder-replayed"))
                          for one in self.broker.read("marked.refused")],
                         [(line("never", "edit"), None), (line("lost", "edit"), "true")])

    def test_in_notices_removed_messages(self):
        self.create_both("short", 1)
        self.send("short", *(line(f"short-{n}") for n in range(6)))
        self.commit("short", 1)
        self.remove_before("short", 4)
        running = self.into("short", watched=True)
        eventually(lambda: running.metric("applied_messages_total") == 2)
        self.assertEqual(running.metric("missed_messages_total"), 3)
        running.stop()
        running.says("missed up to 3 messages: Kafka removed the offsets 1 to 3")
        self.send("short", line("short-6"), line("short-7"))
        self.remove_before("short", 8)
        running.start()
        running.says("missed up to 2 messages: Kafka removed the offsets 6 to 7")
        eventually(lambda: self.broker.unread("short", "short") == 0)
        running.stop()
        self.assertEqual(running.log().count("missed"), 2)

    def test_in_continues_after_odd_messages(self):
        self.broker.create("odd", 1)
        self.broker.create("odd.refused", 1, **{"max.message.bytes": "20000", "cleanup.policy": "compact"})
        self.produce("odd", (line("odd-1"), None, [("", None)]), (None, b"null", [("", b"")]),
                     (b"keyless", None, []), (b"headers", b"k" * 1000, [("large", b"x" * 50000)]))
        self.produce("odd", (b" " * 3000000, b"large", []), **{"compression.type": "gzip"})
        self.send("odd", line("odd-1", "send"))
        running = self.into("odd")
        self.wait_for_order("odd-1", 2)
        running.stop()
        refused = self.broker.read("odd.refused")
        self.assertEqual([(one.body, one.headers.get("quorder-shortened")) for one in refused],
                         [(None, None), (b"keyless", "7"), (b"headers", "7"), (b" " * 16384, "3000000")])
        for offset, one in enumerate(refused, 1):
            self.assertRegex(one.headers["quorder-source"], rf"^odd/odd/0/{offset}/\d+$")

    def test_in_waits_at_a_damaged_batch(self):
        self.create_both("torn", 1)
        (segment,) = (self.broker.directory / "data/torn-0").glob("*.log")
        self.send("torn", line("torn-1"))
        self.produce("torn", (line("torn-2") + b" " * 1000, None, []), **{"compression.type": "gzip"})
        with open(segment, "r+b") as file:
            file.seek(-20, os.SEEK_END)
            file.write(b"damage")
        self.send("torn", line("torn-3"))
        running = self.into("torn")
        running.says("partition 0, is damaged at offset 1")
        self.wait_for_order("torn-1")
        running.stop()
        self.assertEqual(self.broker.unread("torn", "torn"), 2)
        self.commit("torn", 2)
        running.start()
        self.wait_for_order("torn-3")
        running.stop()
        self.assertEqual(self.feed(ids=["torn-2"]), [])

    def test_in_reports_a_stuck_group_and_reconnects(self):
        self.create_both("stuck", 1)
        settings = self.broker.settings(**{"group.id": "stuck", "enable.auto.commit": False})
        with contextlib.closing(confluent_kafka.Consumer(settings)) as busy:
            busy.subscribe(["stuck"], on_revoke=lambda *_: None)  # A rebalance waits for its next poll.
            eventually(lambda: busy.poll(0.1) is None and busy.assignment())
            running = self.into("stuck", watched=True, with_clock=True)
            running.says("waiting to join the group")
            running.pass_minute()
            running.says("cannot join the group in 60 s; reconnecting")
            self.assertGreater(running.metric("stalled_seconds"), 60)
        self.send("stuck", line("stuck-1"))
        self.wait_for_order("stuck-1")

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
    def end_connections(self):
        self.broker.evaluate('[exit(Pid, kill) || Pid <- rabbit_networking:connections()]')

    def publish(self, name, *messages):
        """Sends pairs of a body and headers."""
        with self.broker.channel() as channel:
            channel.confirm_delivery()
            for body, headers in messages:
                channel.basic_publish("", name, body, pika.BasicProperties(
                    delivery_mode=2, message_id=f"{self.rng.random():.9f}", headers=headers))

    def test_in_stops_after_a_restore(self):
        self.create_both("back")
        own, start = self.restorable("back")
        own.back_up()
        self.send("back", line("a"))
        running = start()
        eventually(lambda: own.versions() == {"a": 1})
        own.cluster.stop()
        running.says("waiting for the cluster")
        own.cluster.start()
        running.says("the cluster is available")
        own.go_back()
        running.fails("the queue no longer has the messages since the backup")
        start("--replay-from", "now").fails("--replay-from is only for in with kafka://", status=2)
        self.assertEqual(own.versions(), {})
        self.send("back", line("a", "send"))
        self.broker.create("back.again")
        self.send("back.again", line("a"))
        again = start("--from", self.broker.source("back.again"))
        eventually(lambda: own.versions() == {"a": 1})
        again.stop()
        running.start()
        eventually(lambda: own.versions() == {"a": 2})

    def test_in_continues_after_odd_messages(self):
        self.create_both("odd", **{"x-queue-type": "quorum", "x-delivery-limit": 2})
        odd = {"": "north", "null": None, "nested": {"": [{}, ""]}}
        # These fill a frame, and exceed it with the broker's header x-delivery-count.
        huge = {"large": "x" * 131015}
        self.publish("odd", (line("odd-1"), odd), (line("odd-1", "edit"), huge), (b"", odd), (b"huge", huge),
                     (line("odd-1", "send"), None))
        with self.broker.channel() as channel:  # A return makes every version add that header.
            for _ in range(5):
                channel.basic_get("odd")
        running = self.into("odd")
        self.wait_for_order("odd-1", 3)
        running.stop()
        empty, shortened = self.broker.read("odd.refused")
        self.assertEqual((empty.body, {name: empty.headers[name] for name in odd}), (b"", odd))
        self.assertEqual((shortened.body, sorted(shortened.headers)),
                         (b"huge", ["quorder-code", "quorder-error", "quorder-shortened"]))

    def test_in_stops_at_headers_that_it_cannot_decode(self):
        # RabbitMQ accepts no such headers, so a proxy gives one of them an unknown type.
        def forward(source, target):
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    target.sendall(data.replace(b"\x07unknownS", b"\x07unknown?"))
            with contextlib.suppress(OSError):
                target.shutdown(socket.SHUT_RDWR)

        self.create_both("alien")
        self.publish("alien", (line("alien-1"), {"unknown": "type"}))
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(HANG)
            running = self.into("alien", source=self.broker.source("alien").replace(
                str(self.broker.port), str(listener.getsockname()[1])))
            ends = listener.accept()[0], socket.create_connection(("127.0.0.1", self.broker.port))
        for pair in ends, ends[::-1]:
            threading.Thread(target=forward, args=pair, daemon=True).start()
        running.fails("cannot decode the headers")
        eventually(lambda: self.broker.unread("alien", "alien") == 1)

    def test_in_explains_a_blocked_copy(self):
        self.create_both("blocked")
        large = b"x" * 15000000  # More than the sockets' buffers hold.
        self.send("blocked", large, line("blocked-1"))
        self.broker.set_memory_alarm(True)
        self.addCleanup(self.broker.set_memory_alarm, False)
        self.into("blocked").says("memory")
        self.broker.set_memory_alarm(False)
        self.wait_for_order("blocked-1")
        self.assertTrue([one.body for one in self.broker.read("blocked.refused")] == [large])

    def test_in_refuses_a_stream(self):
        self.broker.create("stream", **{"x-queue-type": "stream"})
        self.into("stream").fails("the queue 'stream' is a stream")
        # The check costs no delivery, and accepts a message that a shovel has taken from a stream.
        self.create_both("shovelled", **{"x-queue-type": "quorum", "x-delivery-limit": 0})
        self.publish("shovelled", (line("shovelled-1"), {"x-stream-offset": 7}))
        self.into("shovelled")
        self.wait_for_order("shovelled-1")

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
        page = (harness.ROOT / "docs/operate/relay-in.md").read_text()
        reader.check(self.file("recipe.md", page.replace("5672", str(self.broker.port))))

    def test_one_relay_reads_a_queue(self):
        for kind, arguments in (("classic", {}), ("quorum", {"x-queue-type": "quorum"}),
                                ("single", {"x-single-active-consumer": True})):
            self.broker.create(kind, **arguments)
            first = self.into(kind)
            self.send(kind, line(kind))
            self.wait_for_order(kind)
            self.into(kind).says("another consumer reads")
            first.stop()
            self.send(kind, line(kind, "send"))
            self.wait_for_order(kind, 2)
