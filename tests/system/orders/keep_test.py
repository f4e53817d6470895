"""
Goal: a machine sets with `keep` how long its ended orders and its events are kept. They disappear for every
reader when that period is over, and not before. `keep.hold` delays the removal. A feed that needs removed
events gets an error. All members have the same state.
Method: use a machine that keeps its data for a few seconds, and one that keeps it forever. The members of
the cluster are killed during the test.
"""

import contextlib
import json
import time

import pytest

import harness
from harness import BUILD, HANG, Refused, eventually
from system.orders.forget_test import files_with

PERIOD = 3
LATE = 10  # Seconds after the period within which a node must remove the data.

NOTICE = """
machine: notice
version: {version}
{keep}
initial: OPEN
attributes: {{who: {{type: string, indexed: true}}, text: {{type: string}}}}
states: {{OPEN: {{}}, SEEN: {{final: true}}}}
events: {{note: {{from: OPEN, accepts: [text]}}, see: {{from: OPEN, to: SEEN}}}}
"""


def source(machine, version=1, keep=f"keep: {PERIOD}s"):
    return NOTICE.format(version=version, keep=keep).replace("notice", machine)


class Notices(harness.Test):
    def setUp(self):
        self.leader = self.cluster.leader()
        with self.cluster.client() as client:
            client.call("machine.put", source=source("notice"))
            client.call("machine.put", source=source("paper", keep=""))

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def run_keep(self, *words):
        return harness.run([BUILD / "tools/ctl/quorderctl", "-e", ",".join(self.cluster.addresses()),
                            "keep", *words], capture_output=True, text=True, check=True).stdout

    def serve(self, order, machine="notice", ends=True, who="eva"):
        self.call("order.create", id=order, machine=machine, request_id="c", attributes={"who": who})
        if ends:
            self.call("order.transition", id=order, event="see", request_id="s")

    @contextlib.contextmanager
    def nothing_removed(self):
        """Prevents all removals during the `with` block. This is for steps that may take longer than the
        period on a busy host."""
        self.call("keep.hold", name="test")
        yield
        self.call("keep.release", name="test")

    def removed(self, order):
        eventually(lambda: self.gone(order), within=PERIOD + LATE + 20, what="the removal of an order")

    def gone(self, order):
        [found] = self.call("order.get_many", ids=[order])["orders"]
        return found is None

    def first_seq(self, machine="notice"):
        [kept] = self.call("keep.status", machine=machine)["machines"]
        return kept["first_seq"]


class Keep(Notices):
    def test_removes_what_is_too_old(self):
        began = time.monotonic()
        self.serve("ended", who="max")
        self.serve("live", ends=False, who="max")
        self.serve("paper", machine="paper", who="max")
        self.removed("ended")
        self.assertGreaterEqual(time.monotonic() - began, PERIOD - 0.5)
        self.cluster.kill(self.leader)
        for machine in ("notice", "paper"):
            listed = self.call("order.list", machine=machine)["orders"]
            self.assertEqual(self.call("order.count", machine=machine)["total"], len(listed))
            found = self.call("order.list", machine=machine, match={"who": "max"})["orders"]
            self.assertEqual(found, [order for order in listed if order["attributes"]["who"] == "max"])
            self.assertEqual(len(found), 1)
        eventually(lambda: not self.call("order.history", id="live")["events"], what="no old events")
        self.assertEqual(self.call("order.get", id="live")["version"], 1)
        self.cluster.restart(self.leader)
        self.refused(200, self.call, "order.get", id="live", as_of=1)
        with self.nothing_removed():
            self.call("order.transition", id="live", event="note", attributes={"text": "x"})
            [event] = self.call("order.history", id="live")["events"]
        self.assertEqual(event["version"], 2)

        self.lost_before = harness.Client.lost
        receipt = self.first(self.call("order.create", id="ended", machine="notice", request_id="c"))
        self.assertEqual(receipt["version"], 1)
        self.cluster.caught_up()
        self.cluster.digests()

    def test_no_file_has_a_removed_value(self):
        value = f"{self.rng.getrandbits(64):016x}"
        live = [f"live {number}" for number in range(3)]
        for order in live:
            self.serve(order, ends=False)
        for number in range(20):
            self.serve(f"file {number}", who=value)
        with self.assertRaises(Refused):
            self.call("order.transition", id="file 0", event="see", actor=value)
        self.assertTrue(self.files_with(value))
        self.removed("file 19")
        eventually(lambda: self.cluster.metric(self.leader, "quorder_keep_unclean_seconds") > 0,
                   what="a removal that is still in files")
        self.serve("after", machine="paper")
        self.run_keep("clean")
        self.assertEqual(self.files_with(value), [])
        self.check_lists_by_time(live)
        self.cluster.kill_at_once(self.cluster.all())
        for node in self.cluster.all():
            self.cluster.restart(node)
        self.assertTrue(self.gone("file 19"))
        self.assertFalse(self.gone("after"))
        self.cluster.digests()

    def check_lists_by_time(self, live):
        """Lists must find the orders `live` by time, although their events are no longer in the files."""
        def listed(**params):
            found = self.call("order.list", machine="notice", state="OPEN", **params)["orders"]
            return [order["id"] for order in found if order["id"] in live]

        middle = self.call("order.get", id=live[1])["entered_at"]
        self.assertEqual(listed(entered_after=middle), live[2:])
        self.assertEqual(listed(entered_before=middle, descending=True), live[:1])
        self.assertEqual(listed(entered_after=2**63 - 1), [])

    def files_with(self, value):
        return [found for node in self.cluster.all() for found in files_with(self.cluster, node, [value])]

    def test_backup_moves_its_hold(self):
        directory = self.cluster.directory / "followed"
        with harness.Process([BUILD / "tools/ctl/quorderctl", "-e", ",".join(self.cluster.addresses()),
                              "backup", "follow", directory, "--hold", "backup"]) as follow:
            try:
                for number in range(2):
                    self.serve(f"saved {number}", machine="paper")
                    last = self.call("order.get", id=f"saved {number}")["seq"]
                    eventually(lambda seq=last: self.held("backup") >= seq, what="the hold at the last event")
            finally:
                follow.terminate()
        self.run_keep("release", "backup")

    def held(self, name):
        holds = self.call("keep.status")["holds"]
        return max([hold["seq"] for hold in holds if hold["name"] == name], default=-1)


@pytest.mark.smoke
class Periods(Notices):
    """The meaning of periods and holds, on a node whose clock the test moves."""
    make_cluster = harness.TemporaryNode
    nodes = 1

    def removed(self, order):
        self.cluster.advance(PERIOD + 1)
        self.assertTrue(self.gone(order))

    def test_feeds_never_skip_a_removed_event(self):
        leader = self.cluster.at(self.leader)
        with self.nothing_removed():
            self.serve("a")
            self.serve("b", machine="paper")
            first = self.call("order.get", id="a")["seq"]
            overtaken = self.cluster.connect(self.leader)
            subscribed = overtaken.call("feed.subscribe", from_seq=first, credit=1)["subscription"]
        self.removed("a")
        with self.nothing_removed():
            self.serve("c", ends=False)
            self.cluster.caught_up()
            kept = self.first_seq()
            self.assertGreater(kept, first)
            lost = self.refused(210, leader.call, "feed.read", from_seq=2)
            self.assertEqual(lost["first_seq"], kept)
            self.refused(210, leader.call, "feed.subscribe", from_seq=2, credit=1)
            self.assertGreaterEqual(leader.call("feed.read", from_seq=1)["events"][0]["seq"], kept)
            papers = leader.call("feed.read", from_seq=2, machines=["paper"])["events"]
            self.assertIn("b", [event["id"] for event in papers])
        self.cluster.advance(PERIOD + 1)  # Removes the event of `c`, which the subscription has not read.
        while True:
            _, params = overtaken.wait_notification(HANG)
            [page] = params
            if "error" in page:
                break
        self.assertEqual((page["subscription"], page["error"][0]), (subscribed, 210))
        self.assertEqual(page["error"][2]["first_seq"], self.first_seq())
        self.refused(200, overtaken.call, "feed.credit", subscription=subscribed, credit=1)
        overtaken.close()

    def test_holds_and_periods(self):
        # Without `seq`, the hold keeps all data. The test sets its position below.
        self.call("keep.hold", name="archive")
        self.serve("held")
        seq = self.call("order.get", id="held")["seq"]
        self.assertEqual(self.call("keep.hold", name="archive", seq=seq - 1)["seq"], seq - 1)
        self.serve("later")
        self.call("machine.put", source=source("recent", keep="keep: 1s"))
        holds = json.loads(self.run_keep("status", "-o", "json"))["holds"]
        self.assertEqual(holds, [{"name": "archive", "seq": seq - 1, "machine": None}])
        self.cluster.advance(PERIOD + 1)
        self.assertGreaterEqual(self.call("keep.status", machine="notice")["machines"][0]["orders"], 2)
        self.assertEqual(self.first_seq(), seq)
        self.assertFalse(self.gone("held"))
        metric = 'quorder_keep_overdue_seconds{machine="notice"}'
        self.assertGreater(self.cluster.metric(self.leader, metric), 0)
        metric = 'quorder_keep_overdue_seconds{machine="recent"}'
        self.assertEqual(self.cluster.metric(self.leader, metric), 0)  # This machine has no data.
        self.serve("young", machine="recent")
        self.cluster.advance(3)
        self.assertEqual(self.cluster.metric(self.leader, metric), 2)  # Other machines' events do not count.
        [dry] = self.call("keep.status", machine="paper", keep="1s")["machines"]
        self.assertEqual((dry["keep"], dry["complete"]), (None, True))
        self.refused(210, self.call, "keep.hold", name="archive", seq=1)
        self.refused(200, self.call, "keep.release", name="nothing")
        self.run_keep("release", "archive")
        self.removed("held")
        self.assertEqual(self.cluster.metric(self.leader, metric), 0)

    def test_the_first_period_applies_to_existing_orders(self):
        self.call("machine.put", source=source("letter", keep=""))
        self.serve("letter", machine="letter")
        self.cluster.advance(2)
        self.assertEqual(self.call("keep.status", machine="letter", keep="1s")["machines"][0]["orders"], 1)
        self.call("machine.put", source=source("letter", 2, "keep: 1s"), accept=["retention"])
        self.removed("letter")


class Quiet(harness.Test):
    """Positions of the feed stay valid unless an event that the reader needs is removed."""
    nodes = 1
    machines = (source("unused", keep="keep: 1s"), source("refund", keep="keep: 1s"), source("paper", keep=""))

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def serve(self, order, machine):
        self.call("order.create", id=order, machine=machine)
        return self.call("order.transition", id=order, event="see")["seq"]

    def tail(self, *words):
        return harness.run([BUILD / "tools/ctl/quorderctl", "-e", self.cluster.address(1), "feed", "tail",
                            "--limit", "1", *words], capture_output=True, text=True, check=True)

    def first_seqs(self):
        return {kept["machine"]: kept["first_seq"] for kept in self.call("keep.status")["machines"]}

    def test_only_removed_events_move_first_seq(self):
        self.call("keep.hold", name="test")
        position = self.serve("r-1", "refund") + 1
        self.serve("p-1", "paper")
        self.call("consumer.put", name="mail", from_seq=position)
        eventually(lambda: self.call("keep.status", machine="paper", keep="1s")["machines"][0]["orders"],
                   what="events that are older than the period")
        self.call("keep.release", name="test")
        eventually(lambda: self.first_seqs()["refund"] > 1, what="a removal")
        self.cluster.kill(1)
        self.cluster.restart(1)
        self.assertEqual(self.first_seqs(), {"unused": 1, "refund": position, "paper": 1})
        self.assertEqual(self.call("keep.hold", name="archive", seq=position - 1)["seq"], position - 1)
        self.serve("r-2", "refund")
        for machines, ids in ((None, ["p-1", "r-2"]), (["refund"], ["r-2"]), (["unused", "paper"], ["p-1"])):
            for from_seq in (1, position):
                events = self.call("feed.read", from_seq=from_seq, machines=machines, states=["SEEN"])["events"]
                self.assertEqual([event["id"] for event in events], ids)
        self.assertEqual(self.call("feed.subscribe", from_seq=position, credit=1)["next_seq"], position)
        self.assertEqual(self.call("consumer.take", name="mail")["events"][0]["seq"], position)
        self.call("feed.read", from_seq=2, machines=["unused"])
        self.refused(210, self.call, "feed.read", from_seq=position - 1, machines=["refund"])
        self.assertIn("p-1", self.tail("--no-follow").stdout)
        self.assertIn(f"starts at seq {position}", self.tail("--from-seq", "1").stderr)
        self.assertEqual(self.tail("--from-seq", "1", "--machine", "paper").stderr, "")

        # The next removal has to search the events that the restarted node has not read yet.
        last = self.call("order.get", id="r-2")["seq"]
        self.serve("p-2", "paper")
        self.call("keep.release", name="archive")
        eventually(lambda: self.first_seqs()["refund"] > last, what="the next removal")
        self.assertEqual(self.first_seqs(), {"unused": 1, "refund": last + 1, "paper": 1})


class Personal(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1
    machines = (source("notice", keep="keep: 1s").replace("indexed: true", "indexed: true, personal: true"),)

    def test_nothing_of_an_amended_order_outlives_it(self):
        order, value = (f"{self.rng.getrandbits(64):016x}" for _ in range(2))
        with self.cluster.client() as client:
            client.call("keep.hold", name="test")
            client.call("order.create", id=order, machine="notice")
            seq = client.call("order.transition", id=order, event="see")["seq"]
            client.call("order.amend", id=order, attributes={"who": value}, reason="corrected")
            client.call("keep.hold", name="test", seq=seq)  # Only the end of the order is old enough.
            self.cluster.advance(2)
            self.assertEqual(client.call("order.get_many", ids=[order])["orders"], [None])
            events = client.call("feed.read", from_seq=seq + 1)["events"]
            self.assertEqual([(event["event"], event["attributes"], event["reason"]) for event in events],
                             [("@amend", {}, None), ("@forget", {"who": None}, "retention")])
            client.call("keep.clean", timeout_ms=60000)
            self.assertEqual(files_with(self.cluster, 1, [value]), [])
            client.call("keep.release", name="test")
