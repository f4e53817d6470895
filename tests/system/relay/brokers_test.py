"""
Goal: with a real broker, every event arrives, the first copies of an order's events arrive in sequence, and
every incoming message takes effect exactly once or goes to --refused.
Method: run relays between a cluster and Kafka or RabbitMQ. Kill the relays, the broker and the leader in
turn. Each class starts its broker once, and once more after the kill.
"""

import collections
import json
import re
import signal
import time

import confluent_kafka
import pytest

import harness
from harness import relay
from harness.relay import TRACE, Message, archived_seq, eventually, read_archive
from system.files.large import INVOICE, SALE
from system.relay import brokers, incoming
from system.relay.incoming import line

pytestmark = pytest.mark.step("brokers")


class Common:
    """The tests that apply to both brokers."""

    nodes = 3
    flags = ("--election-ms", "1000")

    @classmethod
    def setUpClass(cls):
        cls.make_broker.install()  # May skip the test, so it comes before any process is started.
        super().setUpClass()
        cls.broker = cls.make_broker(cls.cluster.directory / "broker")
        cls.addClassCleanup(cls.broker.end)
        cls.broker.start()

    def out(self, name, *options, to=None, **more):
        return self.relay("out", name, "--to", to or self.broker.to(name), *options, **more)

    def into(self, name, *options, source=None, **more):
        return self.relay("in", name, "--from", source or self.broker.source(name), "--refused",
                          f"{name}.refused", *(options or self.options_of_in()), **more)

    def options_of_in(self):
        return ()

    weak_options = options_without_pipelining = options_of_in

    def consumer(self, name):
        return self.call("consumer.list", name=name)["consumers"][0]

    def wait_until_done(self, name):
        def is_done():
            state = self.consumer(name)
            self.assertEqual(state["dead"], 0)
            return not (state["lag"] or state["parked"] or state["leases"])
        eventually(is_done, what=f"the consumer {name} is done")

    def reason(self, name):
        return json.loads(self.ctl("consumer", "status", name, "-o", "json").output)["reason"]

    def wait_for_reason(self, name, pattern):
        eventually(lambda: re.match(pattern, self.reason(name) or ""), what=f"the reason {pattern}")

    def failed(self, name):
        return {one["seq"]: one["error"] for one in self.call("consumer.parked", name=name)["parked"]}

    def create_many(self, prefix, count, **attributes):
        orders = [f"{prefix}-{n}" for n in range(count)]
        self.call("order.batch", atomic=False, operations=[
            {"op": "create", "machine": "parcel", "id": order, "attributes": attributes} for order in orders])
        return orders

    def warm_up(self, name, rounds):
        """Widens the relay's window to at least 2**rounds events, and stops the consumer."""
        for n in range(rounds):
            self.create(f"{name}-warm-{n}")
            self.wait_until_done(name)
        self.call("consumer.stop", name=name)

    def received_orders(self, name):
        return [json.loads(one.body)["data"]["id"] for one in self.broker.read(name)]

    def check_delivery(self, name, events):
        """Checks that the first copies in the broker are `events`, in the sequence of each order."""
        self.wait_until_done(name)
        found, expected, seen = collections.defaultdict(list), collections.defaultdict(list), set()
        for message in self.broker.read(name):
            data = json.loads(message.body)["data"]
            self.assertEqual(message.id, f"{data['epoch']}-{data['seq']}")
            if message.id not in seen:
                seen.add(message.id)
                found[data["id"]].append(data)
        for event in events:
            expected[event["id"]].append(event)
        self.assertEqual(found, expected)

    def send(self, name, *bodies):
        self.broker.send(name, [Message(body, b"key", {}, f"{name}-{self.rng.random()}") for body in bodies])

    def wait_for_order(self, order, version=1):
        def found():
            (one,) = self.as_root("order.get_many", ids=[order])["orders"]
            return one if one and one["version"] >= version else None
        return eventually(found, what=f"version {version} of {order}")

    def wait_for_refusals(self, name, count):
        eventually(lambda: len(self.broker.read(f"{name}.refused")) >= count, what="the refused messages")
        return self.broker.read(f"{name}.refused")

    # -- Out -------------------------------------------------------------------------------------------

    def test_out_needs_its_consumer_and_waits_for_the_destination(self):
        self.create("o-1", attributes={"note": "Grüße", "weight": 19.99}, trace=TRACE)
        self.create("o-2", trace="not a traceparent")
        self.out("all").fails("create it with `quorderctl consumer put all`")
        self.call("consumer.put", name="all", from_seq=1)
        running = self.out("all", watched=True)
        running.says("waiting for the")
        self.wait_for_reason("all", r"The relay \S+ reports: waiting for the .*'all'")
        self.assertEqual((self.consumer("all")["leases"], running.get("/livez")[0]), ([], 200))
        self.assertRegex("%d %s" % running.get("/readyz"), "^503 waiting for the")
        self.assertEqual(running.metric("waiting", "broker"), 1)
        self.assertFalse(self.broker.exists("all"))
        self.broker.create("all")
        self.check_delivery("all", self.feed())
        running.wait_until_ready()
        self.assertGreaterEqual(running.metric("events_total"), len(self.feed()))
        eventually(lambda: self.reason("all") is None, what="a status without a reason")
        running.stop()
        messages = {json.loads(one.body)["data"]["id"]: one for one in self.broker.read("all")}
        body = json.loads(messages["o-1"].body)
        self.assertEqual((list(body), body["type"]), (["type", "timestamp", "data"], "parcel.create"))
        self.assertEqual(messages["o-1"].headers["traceparent"], TRACE)
        self.assertNotIn("traceparent", messages["o-2"].headers)
        self.check_envelope(messages["o-1"], body)

    def test_out_obeys_the_consumer(self):
        self.broker.create("sent")
        self.call("consumer.put", name="sent", enters=["SENT"], include=["note", "to"])
        self.call("consumer.stop", name="sent", reason="restored")
        running = self.out("sent")
        running.says("is stopped (restored)")
        self.create("p-1", attributes={"note": "fragile", "to": "Eva"})
        self.call("order.transition", id="p-1", event="send", actor="eva")
        self.call("order.forget", id="p-1", reason="request 7")
        self.call("consumer.start", name="sent")
        order = {"state": "SENT", "version": 3, "attributes": {"note": "fragile"}}
        self.check_delivery("sent", [dict(self.feed(ids=["p-1"])[1], order=order)])
        self.call("consumer.remove", name="sent")
        running.fails("does not exist, perhaps after a removal")
        self.call("consumer.put", name="hook", url="http://127.0.0.1:1/")
        self.out("hook", to=self.broker.to("sent")).fails("has a url")

    def test_out_keeps_its_leases_while_the_broker_hangs(self):
        self.broker.create("slow")
        self.call("consumer.put", name="slow", lease_ms=3000, retry_ms=[])
        seq = self.create("s-1")
        running = self.out("slow")
        self.wait_until_done("slow")
        self.broker.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.process.send_signal, signal.SIGCONT)
        self.create("s-2")
        (first,) = eventually(lambda: self.consumer("slow")["leases"])
        eventually(lambda: self.consumer("slow")["leases"][0]["until"] > first["until"], what="a renewal")
        running.stop()
        state = self.consumer("slow")
        self.assertEqual((state["leases"], state["lag"], state["dead"]), ([], 1, 0))
        self.broker.process.send_signal(signal.SIGCONT)
        running.start()
        self.check_delivery("slow", self.feed()[seq - 1:])

    def test_an_invoice_with_2048_items_fits_the_default_limits(self):
        self.call("machine.put", source=SALE)
        self.call("resource.put", kind="stock", name="*", capacity=10)
        self.call("consumer.put", name="invoices", machines=["sale"], include=["*"])
        self.create_both("orders")
        self.broker.create("invoices")
        self.send("orders", line("invoice", machine="sale", attributes=INVOICE))
        self.into("orders")
        self.wait_for_order("invoice")
        self.out("invoices")
        self.wait_until_done("invoices")
        event = json.loads(self.broker.read("invoices")[0].body)["data"]
        self.assertTrue(event["attributes"] == event["order"]["attributes"] == INVOICE)
        self.assertEqual(len(event["levels"]["stock"]), 2048)

    def test_out_continues_after_a_large_event(self):
        self.create_with_limit("small", 3000)
        self.call("consumer.put", name="small", retry_ms=[3600000])
        running = self.out("small", *self.weak_options())
        self.warm_up("small", 6)
        before = self.create_many("big-before", 20)
        large = [self.create(order, attributes={"note": "x" * 5000}) for order in ("big-1", "big-2")]
        edit = self.call("order.transition", id="big-1", event="edit")["seq"]
        after = self.create_many("big-after", 20)
        self.call("consumer.start", name="small")
        running.says("has failed: too large")
        eventually(lambda: self.consumer("small")["lag"] == 0, what="the events of the other orders")
        self.assertEqual(list(self.failed("small")), large)
        self.assertEqual({order for order in self.received_orders("small") if order.startswith("big-")},
                         {*before, *after})
        self.assertIn("1 of the events were ignored",
                      self.ctl("consumer", "skip", "small", *large, edit).output)
        self.check_delivery("small", [event for event in self.feed()[large[0] - 27:]
                                      if event["seq"] not in large])
        self.assertNotIn("PRECONDITION_FAILED", running.log())
        self.assertEqual("ignoring acks" in running.log(), bool(self.weak_options()))

    def test_out_discards_unsent_messages_when_its_lease_ends(self):
        """The broker hangs. Its host accepts the first messages, and the others wait in the relay."""
        self.broker.create("ended")
        self.call("consumer.put", name="ended")
        running = self.out("ended", *self.options_without_pipelining())
        self.warm_up("ended", 10)
        orders = [order for n in range(8) for order in self.create_many(f"ended-{n}", 50, note="\n" * 8000)]
        self.broker.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.process.send_signal, signal.SIGCONT)
        self.call("consumer.start", name="ended")
        running.says("it does not confirm messages")
        self.wait_for_reason("ended", "The relay .* it does not confirm messages")
        self.call("consumer.reset", name="ended", from_seq=self.create("ended-last"))
        running.says("a lease has ended")
        running.says("it has worked before")
        self.assertNotIn("TLS", running.log())
        self.broker.process.send_signal(signal.SIGCONT)
        self.wait_until_done("ended")
        received = self.received_orders("ended")
        self.assertIn("ended-last", received)
        self.assertLess(len(set(received) & set(orders)), 25)

    def test_out_stops_publishing_without_renewals(self):
        self.broker.create("cut")
        self.call("consumer.put", name="cut", lease_ms=1500)
        running = self.out("cut")
        self.create("cut-1")
        self.wait_until_done("cut")
        self.broker.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.broker.process.send_signal, signal.SIGCONT)
        self.create("cut-2")
        eventually(lambda: self.consumer("cut")["leases"])
        self.turn_access_on()
        running.says("the cluster has not renewed a lease in time; discarding")

    # -- In --------------------------------------------------------------------------------------------

    def test_rights(self):
        for name in "guarded", "guarded.refused", "watched":
            self.broker.create(name)
        self.create("r-0", "toggle")
        self.create("r-1")
        self.call("consumer.put", name="watched")
        token = self.principal("reader", "read")
        self.turn_access_on()
        self.out("watched", token_file=token)
        self.send("guarded", line("r-0", "go", attributes={"note": "a"}),
                  line("r-1", "edit", attributes={"due": "2030-01-01"}), line("r-2", actor="eva"),
                  line("r-3"))
        late = self.file("late.token", "wrong-token-0123456789abcdef")
        running = self.into("guarded", token_file=late)
        running.says("unauthorized")
        late.write_text(self.principal("shop", "read", machines=["parcel"]).read_text())
        running.says("forbidden")
        self.assertEqual(self.broker.read("guarded.refused"), [])
        self.principal("shop", "read", "write", machines=["parcel"])
        self.wait_for_order("r-3")
        self.wait_for_order("r-1", 2)
        self.assertEqual([(json.loads(one.body)["id"], one.headers["quorder-code"])
                          for one in self.wait_for_refusals("guarded", 2)],
                         [("r-0", "forbidden"), ("r-2", "forbidden")])
        running.says("give the relay's principal the role, machine or permission")
        eventually(lambda: len(self.broker.read("watched")) >= 2)

    def test_tls_and_login(self):
        for name in "secure", "secure.in":
            self.broker.create(name)
        self.call("consumer.put", name="secure")
        self.send("secure.in", line("t-1"))
        for host, authority, password, problem in (
                ("127.0.0.1", "stranger", brokers.PASSWORD, "certificate"),
                ("localhost", "authority", brokers.PASSWORD, "certificate"),
                ("127.0.0.1", "authority", "wrong", self.wrong_password)):
            address, options = self.secured("secure", host, authority, password)
            running = self.out("secure", *options, to=address)
            running.says(problem)
            running.kill()
        address, options = self.secured("secure", "127.0.0.1", "authority", brokers.PASSWORD)
        relays = [self.out("secure", *options, to=address),
                  self.into("secure.in", *options, source=address.replace("exchange", "queue") + ".in")]
        self.wait_for_order("t-1")
        self.check_delivery("secure", self.feed(ids=["t-1"]))
        for running in relays:
            running.stop()
            self.assertNotIn("sesame", running.log())

    def test_z_kills(self):
        """Messages come in through two relays, and their events go out through two, and into files."""
        orders, steps, sent = [f"k-{n}" for n in range(20)], 8, 0
        for name in "commands", "commands.refused", "events":
            self.broker.create(name)
        seq = self.create("k-first")
        self.call("consumer.put", name="events", lease_ms=2000, from_seq=seq)
        path = self.cluster.directory / "archive"
        relays = [self.into("commands"), self.out("events"),
                  self.relay("out", "files", "--to", f"dir:{path}", "--with-personal", "--file-seconds", 1),
                  self.into("commands"), self.out("events")]

        def kill_relays():
            for running in relays:
                running.restart()

        def kill_broker():
            self.broker.kill()
            self.create("k-outage")
            for running in relays[:2]:
                running.stop(may_be_unfinished=True)
                running.start()
            self.broker.start()

        def body(order, version):
            """`go` and `back` must alternate, so a repeat or a swap would be refused."""
            if version == 1:
                return line(order, machine="toggle")
            return line(order, harness.toggle_event(version))

        for fault in kill_relays, kill_broker, self.kill_leader, kill_relays:
            versions = range(sent + 1, sent + steps + 1)
            self.broker.send("commands", [Message(body(order, n), order.encode(), {}, f"{order}/{n}")
                                          for n in versions for order in orders])
            self.wait_for_event(orders[0], sent + 1)
            fault()
            sent += steps
        self.assertEqual([self.wait_for_order(order, sent)["version"] for order in orders], [sent] * 20)
        eventually(lambda: self.broker.unread("commands", "commands") == 0)
        events = self.feed()
        self.assertEqual(len(events), seq + 1 + sent * len(orders))
        self.check_delivery("events", events[seq - 1:])
        eventually(lambda: archived_seq(path) == len(events))
        for running in relays:
            running.stop()
        self.assertEqual(read_archive(path), events)
        self.assertEqual((self.feed(), self.broker.read("commands.refused")), (events, []))

    def wait_for_event(self, order, version):
        """Returns at once when the event exists, so that a fault meets the messages that follow it."""
        seq, deadline = 1, time.monotonic() + harness.HANG
        while time.monotonic() < deadline:
            page = self.call("feed.read", from_seq=seq, ids=[order], wait_ms=10000)
            if any(event["version"] >= version for event in page["events"]):
                return
            seq = page["next_seq"]
        self.fail(f"{order} does not reach version {version}")


@pytest.mark.slow
@pytest.mark.long
class Kafka(Common, incoming.Kafka, relay.Test):
    make_broker = brokers.Kafka
    wrong_password = "Authentication failed"
    has_scram_bug = confluent_kafka.libversion()[1] < 0x02060100  # Both use the system's librdkafka.

    def options_of_in(self):
        """A short session, so that the group does not wait long for a killed relay."""
        return "--kafka-config", self.file("in.conf", "session.timeout.ms=3000\nheartbeat.interval.ms=300\n"
                                                      "topic.metadata.refresh.interval.ms=500\n")

    def secured(self, name, host, authority, password, mechanism="PLAIN"):
        settings = self.file(f"{mechanism}.conf", f"""security.protocol=sasl_ssl
            ssl.ca.location={self.broker.certificates.cert(authority)}
            broker.address.family=v4
            sasl.mechanism={mechanism}
            sasl.username={brokers.USER}
            sasl.password={password}""")
        return f"kafka://{host}:{self.broker.tls_port}/{name}", ("--kafka-config", settings)

    def check_envelope(self, message, body):
        self.assertEqual(message.key, b"o-1")
        self.assertEqual(message.headers, {
            "ce_specversion": "1.0", "ce_id": message.id, "ce_type": "parcel.create", "ce_subject": "o-1",
            "ce_source": f"/quorder/{self.call('hello')['cluster_id']}", "ce_time": body["timestamp"],
            "content-type": "application/json", "traceparent": TRACE})

    def create_with_limit(self, name, size):
        self.broker.create(name, **{"max.message.bytes": str(size)})

    def weak_options(self):
        """Without acknowledgements, the relay would not notice a rejection."""
        return "--kafka-config", self.file("weak.conf", "acks=0\n")

    def options_without_pipelining(self):
        return "--kafka-config", self.file("serial.conf", "max.in.flight=1\nbatch.num.messages=1\n")

    def log_in(self, name, mechanism, password=brokers.PASSWORD):
        """Starts a relay for each direction. The incoming one finds a message that creates an order."""
        for topic in name, f"{name}.in":
            self.broker.create(topic)
        self.call("consumer.put", name=name)
        self.send(f"{name}.in", line(name))
        address, options = self.secured(name, "127.0.0.1", "authority", password, mechanism)
        return self.out(name, *options, to=address), self.into(f"{name}.in", *options, source=f"{address}.in")

    def test_scram_logs_in_or_names_the_bug(self):
        advice = ("SCRAM login failed: either the password is wrong, or Kafka 4 rejects this librdkafka "
                  "(older than 2.6.1); if so, use the relay of the release archive or image")
        for mechanism in brokers.SCRAM:
            name = mechanism.lower()
            relays = self.log_in(name, mechanism)
            if self.has_scram_bug:
                self.wait_for_reason(name, f".*{re.escape(advice)}")
                for running in relays:
                    running.says(advice)
            else:
                self.wait_for_order(name)
                self.check_delivery(name, self.feed(ids=[name]))
            for running in relays:
                running.kill()
                self.assertNotIn("sesame", running.log())

    def test_other_failed_logins_do_not_blame_the_library(self):
        for running in self.log_in("denied", "PLAIN" if self.has_scram_bug else "SCRAM-SHA-512", "wrong"):
            running.says(self.wrong_password)
            self.assertNotIn("librdkafka", running.log())

    def test_backlog_is_split_for_a_small_topic(self):
        self.broker.create("narrow", **{"max.message.bytes": "3000"})
        self.call("consumer.put", name="narrow")
        orders = self.create_many("n", 120)
        running = self.out("narrow")
        self.check_delivery("narrow", self.feed(ids=orders))
        self.assertNotIn("too large", running.log())


@pytest.mark.slow
@pytest.mark.long
class RabbitMQ(Common, incoming.RabbitMQ, relay.Test):
    make_broker = brokers.RabbitMQ
    wrong_password = "ACCESS_REFUSED"

    def secured(self, name, host, authority, password):
        return (f"amqps://{brokers.USER}@{host}:{self.broker.tls_port}/%2F?exchange={name}",
                ("--password-file", self.file("password", password + "\n"),
                 "--amqp-ca-file", self.broker.certificates.cert(authority)))

    def check_envelope(self, message, _body):
        self.assertEqual(message.key, b"parcel.create")

    def create_with_limit(self, name, size):
        self.broker.create(name)
        self.broker.limit_messages(size)
        self.addCleanup(self.broker.limit_messages, 2**24)

    def test_rejected_event_is_not_overtaken(self):
        self.broker.create("full", **{"x-max-length": 2, "x-overflow": "reject-publish"})
        self.call("consumer.put", name="full")
        self.create("full-1")
        for _ in range(3):
            self.call("order.transition", id="full-1", event="edit")
        self.out("full").says("it rejects messages")
        eventually(lambda: len(self.broker.read("full")) == 4)
        self.check_delivery("full", self.feed(ids=["full-1"]))

    def test_full_queue_causes_few_repeats_and_holds_no_erased_data(self):
        self.broker.create("jam", **{"x-max-length": 0, "x-overflow": "reject-publish"})
        with self.broker.channel() as channel:
            channel.queue_declare("healthy", durable=True)
            channel.queue_bind("healthy", "jam.all")
        self.call("consumer.put", name="jam")
        self.create("jam-first", attributes={"to": "Eva"})
        orders = self.create_many("jam", 100)
        running = self.out("jam", watched=True)
        eventually(lambda: (running.metric("rejected_events_total") or 0) >= 3, what="repeats")
        self.assertEqual(set(self.received_orders("healthy")), {"jam-first"})
        self.wait_for_reason("jam", "The relay .* a queue may be full")
        self.call("order.transition", id="jam-first", event="send")  # A live order would keep its data.
        self.assertEqual(self.call("order.forget", id="jam-first", reason="request 7")["forgotten"], 1)
        count = len(self.broker.read("healthy"))
        with self.broker.channel() as channel:
            channel.queue_delete("jam")
        self.wait_until_done("jam")
        later = self.broker.read("healthy")[count + 1:]  # One copy may have been in flight.
        self.assertEqual([one for one in later if b"Eva" in one.body], [])
        self.assertEqual([order for order in sorted(self.received_orders("healthy")) if order != "jam-first"],
                         sorted(orders))

    def test_events_without_a_queue(self):
        with self.broker.channel() as channel:
            channel.exchange_declare("strict", "topic", durable=True)
            channel.queue_declare("strict", durable=True)
            channel.queue_bind("strict", "strict", "parcel.create")
            channel.queue_bind("strict", "strict", "parcel.send")
        self.call("consumer.put", name="strict", retry_ms=[3600000])
        orders = self.create_many("routed", 40)
        edits = [self.call("order.transition", id=order, event="edit")["seq"] for order in orders[::4]]
        for order in orders:
            self.call("order.transition", id=order, event="send")
        events = self.feed(ids=orders)

        running = self.out("strict", watched=True)
        running.says("has failed: no queue")
        eventually(lambda: self.consumer("strict")["lag"] == 0, what="the events of the other orders")
        self.assertEqual(self.failed("strict"), dict.fromkeys(edits, "no queue is bound to 'parcel.edit'"))
        self.assertEqual(running.metric("unrouted_events_total"), len(edits))
        with self.broker.channel() as channel:
            channel.queue_bind("strict", "strict", "parcel.edit")
        self.call("consumer.retry", name="strict")
        self.check_delivery("strict", events)

    def test_blocked_consumer_is_not_ready(self):
        with self.broker.channel() as channel:
            channel.exchange_declare("unbound", "fanout", durable=True)
        self.call("consumer.put", name="unbound", max_failures=1, retry_ms=[100, 3600000])
        self.create_many("unbound", 3)
        running = self.out("unbound", watched=True)
        eventually(lambda: (running.metric("stalled_seconds") or 0) > 3, what="no progress")
        self.assertRegex("%d %s" % running.get("/readyz"), "^503 waiting: the consumer is blocked")
        self.assertEqual(running.metric("waiting", "broker"), 1)
        with self.broker.channel() as channel:
            channel.queue_declare("unbound", durable=True)
            channel.queue_bind("unbound", "unbound")
        self.call("consumer.retry", name="unbound")
        running.wait_until_ready()

    def test_memory_alarm_is_named(self):
        self.broker.create("alarm")
        self.call("consumer.put", name="alarm")
        orders = self.create_many("alarm", 20)
        self.broker.set_memory_alarm(True)
        self.addCleanup(self.broker.set_memory_alarm, False)
        self.out("alarm").says("it blocks publishers: low on memory")
        self.wait_for_reason("alarm", "The relay .* low on memory")
        self.broker.set_memory_alarm(False)
        self.check_delivery("alarm", self.feed(ids=orders))

    def test_readiness_has_the_latest_reason(self):
        self.broker.create("latest")
        self.call("consumer.put", name="latest")
        self.call("consumer.stop", name="latest")
        running = self.out("latest", watched=True)
        eventually(lambda: running.metric("waiting", "consumer") == 1, what="the stop")
        self.turn_access_on()
        eventually(lambda: running.metric("waiting", "cluster") == 1, what="the rejected token")
        self.assertEqual(running.metric("waiting", "consumer"), 0)

    def test_wrong_ports_are_explained(self):
        self.call("consumer.put", name="ports")
        address, port = self.broker.to("ports"), str(self.broker.port)
        for text, wrong in (("needs amqps://", address.replace(port, str(self.broker.tls_port))),
                            ("its port for TLS", address.replace("amqp:", "amqps:")),
                            ("cannot connect", address.replace(port, str(self.broker.base + 17)))):
            self.out("ports", to=wrong).says(text)

    def test_deleted_exchange_and_queue(self):
        self.broker.create("gone")
        self.broker.create("gone.in")
        self.call("consumer.put", name="gone")
        relays = [self.out("gone"), self.into("gone.in")]
        self.send("gone.in", line("d-1"))
        self.wait_for_order("d-1")
        self.wait_until_done("gone")
        with self.broker.channel() as channel:
            channel.exchange_delete("gone")
            channel.queue_delete("gone.in")
        self.create("d-2")
        for running in relays:
            running.says("NOT_FOUND")
        self.broker.create("gone")
        self.broker.create("gone.in")
        self.send("gone.in", line("d-3"))
        self.wait_for_order("d-3")
        self.check_delivery("gone", self.feed(ids=["d-1", "d-2", "d-3"]))
