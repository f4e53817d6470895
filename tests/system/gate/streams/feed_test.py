"""
Goal: a client of the feed over HTTP receives every event once and in order, whichever process fails.
Method: streams reconnect with `Last-Event-ID`, as browsers do, while orders are created and the gateway
and the leader are stopped and killed. The received events are compared with the feed of the cluster.
"""

import json
import subprocess
import threading
import urllib.parse

import harness
from harness import check_feed, eventually, gate, scale

RIDE = """
machine: ride
version: 1
initial: MOVING
attributes:
  driver: {type: string, indexed: true}
  seats: {type: integer, indexed: true}
  plate: {type: string}
states: {MOVING: {}, DONE: {final: true}}
events:
  assign: {from: MOVING, to: MOVING, accepts: [driver, seats]}
  end: {from: MOVING, to: DONE}
"""

CALL = """
machine: call
version: {version}
initial: OPEN
attributes:
  phone: {{type: string, indexed: {phone}}}
  tags: {{type: list, indexed: {tags}}}
states: {{OPEN: {{}}, DONE: {{final: true}}}}
events:
  edit: {{from: OPEN, accepts: [phone, tags]}}
  end: {{from: OPEN, to: DONE}}
"""

VISIT = """
machine: {machine}
version: 1
{keep}
initial: LEFT
attributes: {{guest: {{type: string, personal: true}}}}
states: {{LEFT: {{final: true}}}}
events: {{}}
"""


class Feed(gate.GateTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.epoch = cls.cluster.call(1, "hello")["epoch"]

    def make(self, first, count):
        """Creates orders without the gateway, which may be stopped. Returns the last seq."""
        seq = None
        with self.cluster.client() as client:
            for n in range(first, first + count):
                seq = client.call("order.create", id=f"feed-{n}", machine="bench")["seq"]
        return seq

    def all_events(self):
        events, next_seq = [], 1
        with self.cluster.client() as client:
            while True:
                page = client.call("feed.read", from_seq=next_seq, limit=1000)
                events += page["events"]
                next_seq = page["next_seq"]
                if next_seq > page["high_seq"]:
                    return events

    def gather(self, stream, until_seq):
        """Reads events up to the one with `until_seq`, and checks their ids."""
        got = []
        while not got or got[-1]["seq"] < until_seq:
            name, last_id, event = stream.next()
            self.assertEqual((name, last_id), ("order", f"{event['epoch']}-{event['seq']}"))
            got.append(event)
        return got

    def test_every_event_arrives_once(self):
        streams = [gate.Stream(self.gate, "?from_seq=1") for _ in range(5)]
        for stream in streams:
            self.assertTrue(stream.opened.wait(60))
        for round_number in range(scale(1, 2, 10)):
            first = 1000 * round_number
            self.make(first, 50)
            self.assertEqual(self.gate.stop(), 0)  # Also ends the streams.
            self.make(first + 50, 50)
            self.gate.start()
            self.make(first + 100, 50)
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.make(first + 150, 50)
            self.gate.kill()
            self.make(first + 200, 50)
            self.gate.start()
            self.cluster.restart(leader)
            self.make(first + 250, 50)
        truth = self.all_events()
        for stream in streams:
            got = self.gather(stream, truth[-1]["seq"])
            check_feed(got)
            self.assertEqual(got, truth)
            stream.close()

    def test_filters(self):
        first = self.make(900000, 20)
        wanted = gate.Stream(self.gate, f"?machine=order&state=PAID,CREATED&from_seq={first}")
        for event, body in (("", {"id": "f", "machine": "order", "attributes": gate.SHOP}),
                            ("/f/events/pay", {"attributes": {"payment_id": "p"}}),
                            ("/f/events/ship", {"attributes": {"tracking_id": "t"}}),
                            ("", {"id": "g", "machine": "order", "attributes": gate.SHOP})):
            self.assertIn(self.gate.ask("POST", f"/orders{event}", body).status, (200, 201))
        got = [wanted.next()[2] for _ in range(3)]
        self.assertEqual([(e["id"], e["to"]) for e in got],
                         [("f", "CREATED"), ("f", "PAID"), ("g", "CREATED")])
        wanted.close()

    def test_single_orders(self):
        """A stream can be filtered by order ids, which may contain commas. The filter applies to past
        and new events."""
        odd = 'a,"b"&c'
        first = self.make(940000, 3)
        for name in (odd, "h", "i"):
            self.gate.ask("POST", "/orders", {"id": name, "machine": "order", "attributes": gate.SHOP})
        query = f"?id={urllib.parse.quote(odd)}&id=h&from_seq={first}"
        wanted = [gate.Stream(self.gate, query), gate.Stream(self.gate, query + "&state=PAID")]
        for stream in wanted:
            self.assertTrue(stream.opened.wait(60))
        for name in (odd, "h", "i"):
            path = f"/orders/{urllib.parse.quote(name, safe='')}/events/pay"
            self.assertEqual(self.gate.ask("POST", path, {"attributes": {"payment_id": "p"}}).status, 200)
        got = [[(e["id"], e["to"]) for e in (stream.next()[2] for _ in range(count))]
               for stream, count in zip(wanted, (4, 2))]
        self.assertEqual(got[0], [(odd, "CREATED"), ("h", "CREATED"), (odd, "PAID"), ("h", "PAID")])
        self.assertEqual(got[1], [(odd, "PAID"), ("h", "PAID")])
        for stream in wanted:
            stream.close()
        many = "&".join(f"id=n-{n}" for n in range(257))
        self.assertEqual(self.gate.ask("GET", f"/feed?{many}").status, 400)

    def test_orders_of_one_value(self):
        """`match` selects orders by an indexed attribute, which events may set and change."""
        ask = self.gate.ask
        self.assertEqual(ask("PUT", "/machines", RIDE).status, 200)

        def create(order, **attributes):
            answer = ask("POST", "/orders", {"id": order, "machine": "ride", "attributes": attributes})
            self.assertEqual(answer.status, 201, answer)
            return answer.json["seq"]

        def assign(order, **attributes):
            answer = ask("POST", f"/orders/{order}/events/assign", {"attributes": attributes})
            self.assertEqual(answer.status, 200, answer)

        first = create("r-1", driver="d-7", seats=4)
        create("r-2", driver="d-8", seats=4)
        live = gate.Stream(self.gate, "?machine=ride&match=driver=d-7")
        past = gate.Stream(self.gate, f"?machine=ride&match=driver=d-7&from_seq={first}")
        seats = gate.Stream(self.gate, "?machine=ride&match=seats=4&state=MOVING")
        for stream in (live, past, seats):
            self.assertTrue(stream.opened.wait(60))
        create("r-3", driver="d-7", seats=2)
        assign("r-1", seats=3)
        assign("r-2", driver="d-7")
        assign("r-3", driver="d-8")
        assign("r-3", seats=4)
        assign("r-2", seats=4)
        create("r-4", driver="d-7", seats=1)
        wanted = [("r-3", 1), ("r-1", 2), ("r-2", 2), ("r-3", 2), ("r-2", 3), ("r-4", 1)]
        for stream, events in ((live, wanted), (past, [("r-1", 1), *wanted]),
                               (seats, [("r-1", 2), ("r-2", 2), ("r-3", 3), ("r-2", 3)])):
            got = [stream.next()[2] for _ in events]
            self.assertEqual([(event["id"], event["version"]) for event in got], events)
            stream.close()
        for query, status in (("match=driver=d-7", 400), ("machine=ride&match=driver", 400),
                              ("machine=ride,order&match=driver=d-7", 400),
                              ("machine=ride&match=driver=a&match=seats=1", 400),
                              ("machine=ride&match=seats=x", 400), ("machine=ride&match=plate=x", 404),
                              ("machine=none&match=driver=d-7", 404)):
            self.assertEqual(ask("GET", f"/feed?{query}").status, status, query)

    def test_a_match_follows_a_rename(self):
        first = CALL.format(version=1, phone="loose", tags="true").replace("machine: call", "machine: ring")
        second = first.replace("version: 1", "version: 2").replace("phone", "mobile").replace("loose", "true")
        with self.cluster.client() as client:
            for source in first, second + "\nmigrate: {attributes: {phone: mobile}}":
                client.call("machine.put", source=source)
            streams = [gate.Stream(self.gate, f"?machine=ring&match={name}=a1")
                       for name in ("phone", "mobile")]
            for stream in streams:
                self.addCleanup(stream.close)
                self.assertTrue(stream.opened.wait(60))
            client.call("order.create", id="ring", machine="ring", machine_version=1,
                        attributes={"phone": "A1"})
            client.call("order.migrate", machine="ring", machine_version=2, ids=["ring"], accept=["enters"])
            for change in ({}, {"mobile": "b"}, {}, {"mobile": "a-1"}):
                client.call("order.transition", id="ring", event="edit", attributes=change)
        for stream in streams:
            self.assertEqual([stream.next()[2]["version"] for _ in range(5)], [1, 2, 3, 4, 6])

    def test_a_match_compares_like_the_index(self):
        """Loose and list indexes apply to streams, also if only an earlier version declares them."""
        for version, phone, tags in ((3, "loose", "true"), (4, "true", "false")):
            source = CALL.format(version=version, phone=phone, tags=tags)
            self.assertEqual(self.gate.ask("PUT", "/machines", source).status, 200)
        wanted = {"phone": "A-1 23", "tags": ["x", 5, "vip"]}
        with self.cluster.client() as client:
            seq = client.call("order.create", id="c-1", machine="call", attributes=wanted)["seq"]
            streams = [gate.Stream(self.gate, f"?machine=call&match={match}&from_seq={seq + 1}")
                       for match in ("phone=(a)123", "tags=vip")]
            for stream in streams:
                self.addCleanup(stream.close)
                self.assertTrue(stream.opened.wait(60))
            client.call("order.create", id="c-2", machine="call", attributes=wanted)
            client.call("order.create", id="c-3", machine="call", attributes={"phone": "a1", "tags": ["VIP"]})
            for change in ({"phone": "a12/3", "tags": ["vip"]}, {}, {"phone": "b", "tags": []}, {}, wanted):
                client.call("order.transition", id="c-1", event="edit", attributes=change)
        events = [("c-2", 1), ("c-1", 2), ("c-1", 3), ("c-1", 4), ("c-1", 6)]
        for stream in streams:
            got = [stream.next()[2] for _ in events]
            self.assertEqual([(event["id"], event["version"]) for event in got], events)

    def test_a_match_finds_a_name_of_counts(self):
        source = CALL.format(version=1, phone="true", tags="true").replace("machine: call", "machine: cart")
        self.assertEqual(self.gate.ask("PUT", "/machines", source.replace("list", "counts")).status, 200)
        with self.cluster.client() as client:
            seq = client.call("order.create", id="k-1", machine="cart", attributes={"tags": {"7": 1}})["seq"]
            stream = gate.Stream(self.gate, f"?machine=cart&match=tags=7&from_seq={seq + 1}")
            self.addCleanup(stream.close)
            self.assertTrue(stream.opened.wait(60))
            for order, tags in ("k-2", {"8": 7}), ("k-3", {"6": 1, "7": 2}):
                client.call("order.create", id=order, machine="cart", attributes={"tags": tags})
            client.call("order.transition", id="k-1", event="edit")
        self.assertEqual([stream.next()[2]["id"] for _ in range(2)], ["k-3", "k-1"])

    def test_a_stream_that_is_behind_omits_events_with_another_value(self):
        source = CALL.format(version=1, phone="true", tags="true").replace("machine: call", "machine: back")
        self.assertEqual(self.gate.ask("PUT", "/machines", source).status, 200)
        with self.cluster.client() as client:
            seq = client.call("order.create", id="back-1", machine="back", attributes={"phone": "a"})["seq"]
            query = f"?machine=back&match=phone=a&from_seq={seq + 1}"
            live = gate.Stream(self.gate, query)
            self.addCleanup(live.close)
            self.assertTrue(live.opened.wait(60))
            for change in ({"phone": "b"}, {}, {"phone": "a"}) * 9:
                client.call("order.transition", id="back-1", event="edit", attributes=change)
        while live.next()[2]["version"] < 28:
            pass
        behind = gate.Stream(self.gate, query)
        self.addCleanup(behind.close)
        # The gateway remembers the last eight periods with `b`, so the stream gets version 3.
        versions = [version for version in range(2, 29) if version % 3 or version == 3]
        self.assertEqual([behind.next()[2]["version"] for _ in versions], versions)

    def read_some(self, path, blocks, **headers):
        """Returns the first blocks of a stream. A block is an event or a comment, and ends with an
        empty line."""
        connection = self.gate.connect()
        connection.request("GET", path, headers={k.replace("_", "-"): v for k, v in headers.items()})
        response = connection.getresponse()
        self.assertEqual((response.status, response.headers.get_content_type()),
                         (200, "text/event-stream"))
        text = ""
        while text.count("\n\n") < blocks:
            text += response.readline().decode()
        connection.close()
        return text.split("\n\n")[:blocks]

    def test_a_new_stream_begins_with_the_next_event(self):
        for n in range(20):
            body = {"id": f"next-{n}", "machine": "bench"}
            seq = self.gate.ask("POST", "/orders", body).json["seq"]
            self.assertIn(f"id: {self.epoch}-{seq}", self.read_some("/feed", 1)[0])

    def test_an_idle_stream_keeps_its_position(self):
        begin = self.read_some("/feed?machine=none", 1)[0]
        stream = gate.Stream(self.gate, "?machine=none")
        self.assertTrue(stream.opened.wait(60))
        # The filter excludes these events, so the stream receives only the id of the last one. That can
        # take a while, because the node that serves the feed may lag.
        last = self.make(910000, 5)
        self.assertTrue(begin.startswith(":"), begin)
        eventually(lambda: stream.last_id == f"{self.epoch}-{last}", what="an id without an event")
        self.assertTrue(stream.events.empty())
        stream.close()

    def test_a_stream_continues_after_a_lost_position(self):
        self.make(920000, 4)
        blocks = self.read_some("/feed", 3, Last_Event_ID="7-12")
        lost = dict(line.split(": ", 1) for line in blocks[1].split("\n"))
        self.assertEqual((lost["id"], lost["event"]), (f"{self.epoch}-0", "position_lost"))
        self.assertEqual(json.loads(lost["data"])["first_seq"], 1)
        self.assertIn(f"id: {self.epoch}-1\n", blocks[2] + "\n")
        self.assertIn("event: position_lost", self.read_some("/feed?from_seq=2&epoch=7", 2)[1])

    def test_last_event_id_overrides_from_seq(self):
        self.make(930000, 4)
        block = self.read_some("/feed?from_seq=1", 2, Last_Event_ID=f"{self.epoch}-3")[1]
        self.assertTrue(block.startswith(f"id: {self.epoch}-4\n"), block)
        for wrong in ("x", "1", "1-", "-1", "1-2-3", "1-x"):
            self.assertEqual(self.gate.ask("GET", "/feed", Last_Event_ID=wrong).status, 400)

    def test_times_as_strings(self):
        data = self.read_some("/feed?from_seq=1&times=iso", 2)[1].split("data: ")[1]
        self.assertRegex(json.loads(data)["at"], r"^\d{4}-\d\d-\d\dT.*Z$")

    def test_idle_clients_do_not_delay_others(self):
        """Clients that do not read do not affect one that does."""
        lazy = []
        for _ in range(20):
            connection = self.gate.connect()
            connection.request("GET", "/feed?from_seq=1")
            lazy.append(connection)
        busy = gate.Stream(self.gate, "?from_seq=1")
        text = "x" * 8000
        for n in range(scale(200, 1000, 5000)):
            body = {"id": f"lazy-{n}", "machine": "order", "attributes": {**gate.SHOP, "items": [text]}}
            self.assertEqual(self.gate.ask("POST", "/orders", body).status, 201)
        truth = self.all_events()
        check_feed(self.gather(busy, truth[-1]["seq"]))
        busy.close()
        for connection in lazy:
            connection.close()


class RideTest(gate.GateTest):
    """Helpers for streams that have a token and `match`. Access control is off, so any token is valid."""

    nodes = 1
    machines = ("bench",)

    def setUp(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", RIDE).status, 200)

    def follow(self, driver, more="", token="any"):
        stream = gate.Stream(self.gate, f"?machine=ride&match=driver={driver}{more}", token=token)
        self.addCleanup(stream.close)
        eventually(lambda: stream.opened.is_set() or not self.gate.is_up(), what="an open stream")
        return stream

    def create(self, order, driver):
        body = {"id": order, "machine": "ride", "attributes": {"driver": driver}}
        answer = self.gate.ask("POST", "/orders", body)
        self.assertEqual(answer.status, 201, answer)
        return answer.json["seq"]

    def check_ends(self, streams, orders, driver):
        """Ends the orders, and checks that each stream receives all these events."""
        ends = [{"op": "transition", "id": order, "event": "end"} for order in orders]
        self.assertEqual(self.gate.ask("POST", "/batch", {"atomic": False, "operations": ends}).status, 200)
        self.create(f"{driver}-last", driver)
        for stream in streams:
            ended = []
            while (event := stream.next()[2]).get("id") != f"{driver}-last":
                if event.get("event") == "end":
                    ended.append(event["id"])
            self.assertEqual(ended, orders)


class Tokens(RideTest):
    def test_streams_with_the_same_match_are_independent(self):
        """The second stream begins in the past, and shares its filter with the first one."""
        first = self.follow("ann")
        self.create("ann-0", "ann")
        first.next()
        self.create("ann-1", "ann")
        seq = self.create("ann-2", "ann")
        self.assertEqual(self.follow("ann", f"&from_seq={seq}").next()[2]["id"], "ann-2")
        self.check_ends([first], ["ann-0", "ann-1", "ann-2"], "ann")

    def test_orders_that_are_created_while_a_stream_opens(self):
        orders, opened = [], threading.Event()

        def create_orders():
            while not opened.is_set() and len(orders) < 900:
                orders.append(f"bob-{len(orders)}")
                self.create(orders[-1], "bob")

        thread = threading.Thread(target=create_orders)
        thread.start()
        streams = [self.follow("bob") for _ in range(10)]
        opened.set()
        thread.join()
        self.check_ends(streams, orders, "bob")


class Restored(RideTest):
    def back_up(self, name):
        backup = self.cluster.directory / f"{name}.tar"
        ctl = harness.BUILD / "tools" / "ctl" / "quorderctl"
        harness.run([ctl, "-e", self.cluster.address(1), "backup", "create", backup], check=True)
        return backup

    def restore(self, backup):
        data, quorderd = self.cluster.data(1), harness.BUILD / "src" / "server" / "quorderd"
        self.cluster.kill(1)
        data.rename(data.with_name(f"lost-{backup.stem}"))
        harness.run([quorderd, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     f"--member=1={self.cluster.address(1)}"], check=True)
        self.cluster.restart(1)

    def test_quorderctl_reads_all_pages_from_one_epoch(self):
        """The command waits in its first page, because nothing reads its output."""
        backup = self.back_up("pages")
        with self.cluster.at(1) as client:
            for batch in range(11):
                client.call("order.batch", atomic=False, operations=[
                    {"op": "create", "id": f"page-{batch}-{n}", "machine": "ride"} for n in range(100)])
        line = [harness.CTL, "-e", self.cluster.address(1), "feed", "tail", "--no-follow", "-o", "jsonl"]
        with harness.Process(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tail:
            tail.stdout.readline()
            self.restore(backup)
            self.assertIn("position_lost", tail.stdout.read()[-1000:])

    def test_a_match_with_a_token_continues_after_a_restore(self):
        backup = self.back_up("match")
        for n in range(5):
            self.create(f"gone-{n}", "other")
        stream = self.follow("cem")
        self.restore(backup)
        self.assertEqual(stream.next()[0], "position_lost")
        orders = [f"cem-{n}" for n in range(5)]
        for order in orders:
            self.create(order, "cem")
        self.check_ends([stream], orders, "cem")

    def test_a_match_discards_its_orders_after_a_restore(self):
        """The restore undoes a swap of two drivers. The streams without a token share a filter."""
        self.create("eva-0", "eva")
        self.create("foreign", "other")
        backup = self.back_up("swap")
        streams = [self.follow("eva", token=token) for token in ("any", None, None)]
        for order, driver in (("eva-0", "other"), ("foreign", "eva")):
            body = {"attributes": {"driver": driver}}
            self.assertEqual(self.gate.ask("POST", f"/orders/{order}/events/assign", body).status, 200)
        for stream in streams:
            while stream.next()[2]["id"] != "foreign":
                pass
        self.restore(backup)
        for stream in streams:
            self.assertEqual(stream.next()[0], "position_lost")
        for n in range(2):  # Takes the numbers of the lost events.
            self.create(f"filler-{n}", "other")
        self.assertEqual(self.gate.ask("POST", "/orders/foreign/events/end", {}).status, 200)
        self.check_ends(streams, ["eva-0"], "eva")

    def test_a_match_ignores_the_window_from_before_a_restore(self):
        """The gateway's buffer of events begins 8,192 events before the end of the lost feed."""
        self.assertEqual(self.gate.stop(), 0)  # Empties the buffer.
        self.gate.start()
        backup = self.back_up("window")
        for part in range(9):
            creates = [{"op": "create", "id": f"w-{part}-{n}", "machine": "bench"} for n in range(920)]
            answer = self.gate.ask("POST", "/batch", {"atomic": False, "operations": creates})
            self.assertEqual(answer.status, 200, answer)
        anonymous = self.gate.connect()
        anonymous.request("GET", "/feed")
        with anonymous.getresponse() as response:
            self.create("filled", "other")
            while b'"filled"' not in response.readline():
                pass
        anonymous.close()
        for n in range(5):  # The gateway notices the closed connection when it writes an event.
            self.create(f"unread-{n}", "other")
        self.restore(backup)
        self.create("dan-0", "dan")
        self.check_ends([self.follow("dan")], ["dan-0"], "dan")

    def test_a_stream_misses_nothing_after_a_restore(self):
        """The restored cluster has lost events that clients have seen, and reuses their numbers."""
        def make(name, count):
            for n in range(count):
                answer = self.gate.ask("POST", "/orders", {"id": f"{name}-{n}", "machine": "bench"})
                self.assertEqual(answer.status, 201, answer)

        make("kept", 5)
        backup = self.back_up("plain")
        make("lost", 50)
        self.restore(backup)
        make("first", 1)
        stream = gate.Stream(self.gate)
        self.assertTrue(stream.opened.wait(60))
        make("new", 5)
        self.assertEqual([stream.next()[2]["id"] for _ in range(5)], [f"new-{n}" for n in range(5)])
        stream.close()


class Kept(gate.GateTest):
    """Tests of streams while the cluster removes old events and erases personal data."""

    make_cluster = harness.TemporaryNode
    nodes = 1

    def visit(self, order, machine):
        body = {"id": order, "machine": machine, "attributes": {"guest": "Ada"}}
        answer = self.gate.ask("POST", "/orders", body)
        self.assertEqual(answer.status, 201, answer)
        return answer.json["seq"]

    def test_removed_and_erased_events(self):
        for machine, keep in (("brief", "keep: 1s"), ("visit", "")):
            answer = self.gate.ask("PUT", "/machines", VISIT.format(machine=machine, keep=keep))
            self.assertEqual(answer.status, 200, answer)
        self.visit("a", "brief")
        second = self.visit("b", "brief")
        self.cluster.advance(2)
        self.assertEqual(self.gate.ask("GET", "/orders/b").status, 404)
        behind = gate.Stream(self.gate, f"?from_seq={second}")
        name, _, lost = behind.next()
        self.assertEqual((name, lost["first_seq"]), ("position_lost", second + 1))
        seq = self.visit("c", "visit")
        oldest = gate.Stream(self.gate, "?from_seq=1")
        for stream in (behind, oldest):
            event = stream.next()[2]
            self.assertEqual((event["seq"], event["attributes"]), (seq, {"guest": "Ada"}))
            stream.close()

        answer = self.gate.ask("POST", "/orders/c/forget", {"reason": "request of May"})
        self.assertEqual((answer.status, answer.json["forgotten"]), (200, 1), answer)
        live = gate.Stream(self.gate, f"?from_seq={seq + 1}")
        self.assertEqual(live.next()[2]["event"], "@forget")
        again = gate.Stream(self.gate, f"?from_seq={seq}")
        self.assertEqual([again.next()[2]["attributes"] for _ in range(2)], [{}, {"guest": None}])
        for stream in (live, again):
            stream.close()

        seq = self.visit("d", "brief")
        self.visit("e", "visit")
        self.cluster.advance(2)
        eventually(lambda: self.first_name(seq) == "position_lost", what="a removed event")

    def first_name(self, seq):
        stream = gate.Stream(self.gate, f"?from_seq={seq}")
        name = stream.next()[0]
        stream.close()
        return name
