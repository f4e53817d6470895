"""
Goal: quorder-replay sends 2,000 orders through the machine `marketplace` with 32 workers while the
leader is killed three times. No event is lost, duplicated or reordered, and no read returns an
older version than before.
Method: quorder-replay reads the orders from the CSV file in QO_ORDERS, or generates similar ones.
Meanwhile, clients read the orders. At the end, the acknowledged events are compared with the histories on
all nodes, with the feed, and with the rows of the file.
"""

import csv
import json
import os
import random
import threading

import pytest

import harness
from harness import BUILD, Gone, Refused, check_feed, scale
from system.orders.feed_test import Reader

REPLAY = BUILD / "tools" / "replay" / "quorder-replay"
MACHINE = harness.definition("marketplace").read_text()
REAL = os.environ.get("QO_ORDERS")
ORDERS = scale(300, 2000, 2000)
# RATE is in events per second. A slow host needs seconds for a kill, an election and a start, and all
# three kills must happen during the replay. So the replay is divided into SHARES equal parts, and the
# leader is killed after each of the first KILLS parts.
RATE = scale(50, 200, 200)
KILLS, SHARES = 3, 6


class Watcher(threading.Thread):
    """Sends linearizable reads to all nodes. The version of an order must never decrease."""

    def __init__(self, cluster, acknowledged, seen, lock, rng_seed):
        super().__init__(daemon=True)
        self.client = cluster.client(random.Random(rng_seed))
        self.acknowledged = acknowledged  # Newest acknowledged version by order, updated by the test.
        self.seen = seen  # Newest version by order that a completed read of any watcher has returned.
        self.lock = lock
        self.ending = threading.Event()
        self.reads = 0
        self.fault = None

    def watch(self):
        with self.lock:
            if not self.acknowledged:
                return
            recent = list(self.acknowledged)[-50:]
            order = self.client.rng.choice(recent)
            floor = max(self.acknowledged[order], self.seen.get(order, 0))
        if self.client.rng.random() < 0.1:
            self.client.close()
        try:
            read = self.client.connect().call("order.get", id=order, timeout_ms=2000)
        except (Gone, Refused) as error:
            assert isinstance(error, Gone) or error.number in (300, 301, 303), error
            self.client.close()
            return
        assert read["version"] >= floor, f"{order} went back: {read['version']} after {floor}"
        with self.lock:
            self.seen[order] = max(self.seen.get(order, 0), read["version"])
        self.reads += 1

    def run(self):
        try:
            while not self.ending.is_set():
                self.watch()
                harness.pause(0.001)
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()


@pytest.mark.slow
@pytest.mark.long
class Replay(harness.Test):
    machines = (MACHINE,)

    def start_replay(self):
        """Starts quorder-replay. Returns the process, the file of acknowledged events, and the file of the
        report."""
        acknowledged = self.cluster.directory / "acknowledged"
        acknowledged.touch()
        line = [REPLAY, "--endpoints", ",".join(self.cluster.addresses()), "--workers", "32",
                "--rate", str(RATE), "--acknowledged", acknowledged, "-q", "-o", "json"]
        self.rows = None
        if REAL is not None:
            with open(REAL, newline="", encoding="utf-8") as file:
                self.rows = list(csv.DictReader(file))[:ORDERS]
            part = self.cluster.directory / "orders.csv"
            with open(part, "w", newline="", encoding="utf-8") as file:
                writer = csv.DictWriter(file, self.rows[0].keys(), lineterminator="\n")
                writer.writeheader()
                writer.writerows(self.rows)
            line.append(part)
            print(f"{len(self.rows)} orders from {REAL}", flush=True)
        else:
            line += ["--made", str(ORDERS)]
            print(f"{ORDERS} generated orders with the same mix", flush=True)
        report = open(self.cluster.directory / "report", "w+", encoding="utf-8")
        self.addCleanup(report.close)
        return harness.Process(line, stdout=report), acknowledged, report

    def read_acknowledged(self, file):
        """Reads the events that were acknowledged since the last call. Updates the versions that the watchers
        use."""
        while True:
            text = file.readline()
            if not text.endswith(b"\n"):  # The end of the file, or an incomplete line.
                file.seek(-len(text), os.SEEK_CUR)
                return
            event = json.loads(text)
            self.events.append(event)
            with self.lock:
                self.acknowledged[event["id"]] = max(event["version"],
                                                     self.acknowledged.get(event["id"], 0))

    def test_replay_while_leaders_are_killed(self):
        self.events, self.acknowledged, seen, self.lock = [], {}, {}, threading.Lock()
        reader = Reader(self.cluster, 7)
        watchers = [Watcher(self.cluster, self.acknowledged, seen, self.lock, i) for i in range(3)]
        process, acknowledged, report = self.start_replay()
        self.addCleanup(process.kill)
        for thread in (reader, *watchers):
            thread.daemon = True
            thread.start()
        down = None
        with open(acknowledged, "rb") as file:
            for kill in range(KILLS):
                def far_enough(share=(kill + 1) / SHARES):
                    self.read_acknowledged(file)
                    return len(self.events) > share * 3.9 * ORDERS or process.poll() is not None
                harness.eventually(far_enough, what="enough orders")
                self.assertIsNone(process.poll(), "the replay ended before the kill")
                down = self.cluster.leader()
                self.cluster.kill_at_once([down])
                self.cluster.leader(self.cluster.others(down))
                self.cluster.restart(down)

            def ended():
                self.read_acknowledged(file)
                return process.poll() is not None

            harness.eventually(ended, what="the end of the replay")
            self.read_acknowledged(file)
        for watcher in watchers:
            watcher.ending.set()
            watcher.join(harness.HANG)
            if watcher.fault:
                raise watcher.fault
        report.seek(0)
        summary = json.load(report)
        self.assertEqual(process.returncode, 0, summary)
        self.check_rows(summary)
        self.check_feed_and_histories(reader)
        index, value = self.cluster.digests()
        print(f"{summary['orders']} orders, {summary['acknowledged']} events acknowledged, "
              f"{summary['replayed']} of them after a repeat, {summary['refused']} rejected; leader killed "
              f"{KILLS} times; {sum(w.reads for w in watchers)} reads, none of them stale; digest "
              f"{value} at {index} on all nodes", flush=True)

    def check_rows(self, summary):
        """Checks that each order has the state that its row in the CSV file names, or that the report lists
        its rejected events."""
        self.assertEqual((summary["orders"], summary["failed"], summary["unknown"]), (ORDERS, 0, 0))
        self.assertEqual(summary["acknowledged"], len(self.events))
        reported = {row["order_id"]: row for row in summary["rows"]}
        if self.rows is None:
            return
        with self.cluster.client() as client:
            for begin in range(0, len(self.rows), 200):
                rows = self.rows[begin:begin + 200]
                page = client.call("order.get_many", ids=[r["order_id"] for r in rows])
                self.assertFalse(page["more"])
                for row, order in zip(rows, page["orders"]):
                    if order is None or order["state"] != row["status"]:
                        self.assertIn(row["order_id"], reported, f"{row} ended in {order}")
                        self.assertTrue(reported[row["order_id"]]["refused"])

    def check_feed_and_histories(self, reader):
        self.cluster.caught_up()  # A new leader may still be executing entries.
        high = self.cluster.call(self.cluster.leader(), "feed.read", from_seq=1, limit=1)["high_seq"]
        reader.until = high
        reader.join(harness.HANG)
        self.assertFalse(reader.is_alive(), "the reader did not reach the last event")
        if reader.fault:
            raise reader.fault
        check_feed(reader.events)
        self.assertEqual(len(reader.events), high)
        by_seq = {e["seq"]: e for e in reader.events}
        self.assertEqual(len({e["seq"] for e in self.events}), len(self.events))
        for event in self.events:
            self.assertEqual({k: by_seq[event["seq"]][k] for k in
                              ("id", "request_id", "event", "to", "version")},
                             {k: event[k] for k in ("id", "request_id", "event", "to", "version")})
        # Every request was acknowledged in the end, so the feed must not have any other events.
        self.assertEqual(high, len(self.events), "the feed has events that were not acknowledged")
        orders = {}
        for event in reader.events:
            orders.setdefault(event["id"], []).append(event)
        for n in self.cluster.all():
            with self.cluster.connect(n, 60) as connection:
                for order, events in orders.items():
                    page = connection.call("order.history", id=order, consistency="local",
                                           min_seq=high)
                    self.assertEqual(page["events"], events, f"node {n}")
