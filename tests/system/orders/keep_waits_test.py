"""
Goal: retention waits during a pause, and for a limited time for an event that a consumer still needs.
Method: a node with a manual clock. Each test has its own machine and consumer.
"""

import harness

DAY = 86400
SALE = """
machine: {name}
version: {version}
{periods}
initial: PAID
attributes: {{address: {{type: string, personal: true}}}}
states: {{PAID: {{}}, CANCELLED: {{final: true}}}}
events: {{note: {{from: PAID}}, cancel: {{from: PAID, to: CANCELLED}}}}
"""


class Waits(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self):
        self.name = self._testMethodName[5:45].strip("_")

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def define(self, periods, version=1):
        self.call("machine.put", source=SALE.format(name=self.name, version=version, periods=periods),
                  accept=["retention"])

    def consume(self, **options):
        self.call("consumer.put", name=self.name, machines=[self.name], retry_ms=[], **options)
        self.addCleanup(self.call, "consumer.remove", name=self.name)  # It would slow later removals.

    def create(self, order):
        return self.call("order.create", id=f"{self.name}/{order}", machine=self.name,
                         attributes={"address": "Elm"})

    def cancel(self, order):
        self.create(order)
        return self.call("order.transition", id=f"{self.name}/{order}", event="cancel")

    def add_notes(self, count):
        note = {"op": "transition", "id": f"{self.name}/live", "event": "note"}
        for _ in range(count // 1000):
            self.call("order.batch", atomic=True, operations=[note] * 1000)

    def get(self, order):
        return self.call("order.get_many", ids=[f"{self.name}/{order}"])["orders"][0]

    def work(self, fails=False, limit=100):
        """Handles one lease, and returns the names of its events."""
        lease = self.call("consumer.take", name=self.name, limit=limit, wait_ms=5000)
        failed = [{"seq": lease["events"][0]["seq"], "error": "down"}] if fails else []
        self.call("consumer.done", name=self.name, lease=lease["lease"], failed=failed)
        return [event["event"] for event in lease["events"]]

    def consumer(self, *keys):
        [consumer] = self.call("consumer.list", name=self.name)["consumers"]
        return [consumer[key] for key in keys]

    def wait(self):
        [kept] = self.call("keep.status", machine=self.name)["machines"]
        return kept.get("waits_for"), kept.get("waits_until")

    def advance(self, days):
        self.cluster.advance(days * DAY)

    def test_a_pause_stops_all_but_requested_erasure(self):
        self.define("keep: 90d\nforget: 30d")
        self.cancel("a")
        self.create("b")
        self.call("timeouts.pause")
        self.call("order.forget", id=f"{self.name}/b", reason="request")
        self.call("order.transition", id=f"{self.name}/b", event="cancel")
        self.advance(365)
        self.assertEqual([self.get(order)["attributes"] for order in "ab"], [{"address": "Elm"}, {}])
        self.call("timeouts.resume")
        self.advance(1)
        self.assertIsNone(self.get("a"))

    def test_a_dead_letter_can_be_retried(self):
        self.define("keep: 90d\nforget: 60d")
        self.cancel("before")
        self.consume(enters=["CANCELLED"])
        deadline = self.cancel("a")["at"] + 120 * DAY * 10**6
        self.work(fails=True)
        self.advance(119)
        self.assertEqual((self.get("before"), self.get("a")["attributes"]), (None, {}))
        self.assertEqual(self.wait(), (self.name, deadline))
        self.assertRegex(self.ctl("keep", "status").output, f"WAITS FOR CONSUMER.*\n({self.name} +){{2}}20")
        labels = f'{{machine="{self.name}",consumer="{self.name}"}}'
        self.assertEqual(self.cluster.metric(1, "quorder_keep_wait_deadline_timestamp_seconds" + labels),
                         deadline // 10**6)
        self.call("consumer.retry", name=self.name)
        self.assertEqual(self.work(), ["cancel"])
        self.cluster.advance(10)
        self.assertEqual((self.get("a"), self.wait(), self.consumer("lost")), (None, (None, None), [0]))

    def test_the_wait_ends_after_one_more_period(self):
        self.define("keep: 2d")
        self.consume(enters=["CANCELLED"], skip_dead=True)
        self.cancel("dead")
        self.work(fails=True)
        self.advance(1)
        self.cancel("unread")
        self.advance(0.5)
        self.cancel("later")
        self.cluster.advance(2.5 * DAY - 1)
        self.assertEqual(self.consumer("dead", "lost"), [1, 0])
        self.cluster.advance(1)
        self.assertEqual((self.get("dead"), self.consumer("lost", "stopped")), (None, [1, None]))
        self.assertIsNotNone(self.get("unread"))
        # A consumer that has lost its position delays nothing.
        self.advance(1)
        self.assertEqual((self.get("later"), self.consumer("stopped")), (None, ["position_lost"]))

    def test_an_event_behind_a_skipped_one(self):
        self.define("keep: 2d")
        self.consume()
        self.cancel("a")
        self.work(fails=True)
        self.call("consumer.skip", name=self.name, seqs=[self.get("a")["seq"] - 1])
        self.advance(3)
        self.assertEqual(self.work(), ["cancel"])

    def test_many_other_events_behind_a_skipped_one(self):
        self.define("keep: 2d")
        self.consume(events=["create"])
        skipped = self.create("live")["seq"]
        self.add_notes(5000)
        self.create("dead")
        for _ in range(2):
            self.work(fails=True, limit=1)
        self.call("consumer.skip", name=self.name, seqs=[skipped])
        self.advance(3)
        self.assertEqual(self.consumer("dead", "stopped"), [1, None])

    def test_a_hold_does_not_hide_the_deadline(self):
        self.define("keep: 2d")
        self.consume()
        deadline = self.create("a")["at"] + 4 * DAY * 10**6
        self.call("keep.hold", name=self.name, machine=self.name)
        self.advance(5)
        self.assertEqual(self.wait(), (self.name, deadline))

    def test_a_shorter_period_begins_the_wait(self):
        self.define("")
        self.consume(enters=["CANCELLED"])
        cancelled_at = self.cancel("a")["at"]
        self.call("consumer.stop", name=self.name)
        self.advance(100)
        self.define("keep: 10d", version=2)
        self.advance(10)
        self.assertEqual(self.wait(), (self.name, cancelled_at + 111 * DAY * 10**6))
        self.advance(1)
        self.assertIsNone(self.get("a"))

    def test_other_events_are_not_waited_for(self):
        """There are more of them than one removal can check."""
        self.define("keep: 2d")
        self.consume(enters=["CANCELLED"])
        self.create("live")
        self.add_notes(10_000)
        seq = self.cancel("a")["seq"]
        self.advance(3)
        self.assertEqual(self.call("keep.status", machine=self.name)["machines"][0]["first_seq"], seq)
        self.assertEqual(self.work(), ["cancel"])

    def test_a_hold_outlasts_the_wait_for_other_events(self):
        self.define("keep: 10d")
        self.consume(enters=["CANCELLED"])
        self.create("live")
        self.add_notes(5000)
        self.call("keep.hold", name=self.name, machine=self.name)
        self.advance(9)
        deadline = self.cancel("a")["at"] + 20 * DAY * 10**6
        self.advance(12)
        self.call("keep.release", name=self.name)
        self.advance(1)
        self.assertEqual(self.wait(), (self.name, deadline))
        self.assertEqual(self.work(), ["cancel"])

    def test_events_of_other_machines_cause_no_delay(self):
        self.define("keep: 1d")
        self.consume(events=["note"])
        quiet, self.name = self.name, "busy"
        self.define("")
        self.create("live")
        self.add_notes(60_000)
        self.name = quiet
        self.cancel("a")
        self.cluster.advance(DAY + 1)
        self.assertEqual((self.get("a"), self.consumer("stopped")), (None, [None]))
