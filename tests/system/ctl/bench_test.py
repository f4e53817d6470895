"""
Goal: the shop workload of quorder-bench plays whole lives, and fails if the stock is wrong.
Method: run it against one node, and compare its report with the orders and the stock of that node.
"""

import json
import signal
import subprocess

import harness

BENCH = harness.BUILD / "tools" / "bench" / "quorder-bench"
FULL = 10**12


class Bench(harness.Test):
    nodes = 1
    machines = ()

    def command(self, *options):
        return [BENCH, "-e", self.cluster.address(1), "-c", "2", "-n", "2", "--warmup", "0",
                "-o", "json", *options]

    def bench(self, status, *options):
        done = harness.run(self.command("-s", "1", *options), capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return json.loads(done.stdout) if status == 0 else done.stderr

    def test_whole_lives_twice_with_the_same_articles(self):
        shop = ("--workload", "shop", "--articles", "7", "--prefix", "twice")
        before = 0
        for options in (("--rate", "101"), ("--batch", "5", "--rate", "1000")):
            report = self.bench(0, *shop, *options)
            self.assertEqual((report["stock_is_correct"], report["errors"]), (True, 0))
            stock = self.cluster.call(1, "resource.get", kind="stock",
                                      names=[f"twice-{n}" for n in range(7)])["resources"]
            self.assertEqual({article["held"] for article in stock}, {0})
            sold = sum(FULL - article["capacity"] for article in stock)
            delivered = sum(event["event"] == "deliver" and event["id"].startswith("twice+")
                            for event in self.cluster.feed(1))
            self.assertEqual(sold, 6 * delivered)
            self.assertGreaterEqual(4 * (delivered - before), report["ops"])
            before = delivered

    def test_wrong_stock_is_a_failure(self):
        command = self.command("--workload", "shop", "--articles", "1", "--prefix", "wrong",
                               "--rate", "50", "-s", "600")
        with harness.Process(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                             text=True) as bench:
            try:
                self.assertIn("ops/s", bench.stderr.readline())
                self.cluster.call(1, "resource.put", kind="stock", name="wrong-0", capacity=10**6)
            finally:
                bench.send_signal(signal.SIGINT)
            out, err = bench.communicate(timeout=harness.HANG)
        self.assertEqual(bench.returncode, 1, out + err)
        self.assertFalse(json.loads(out)["stock_is_correct"])
        self.assertRegex(err, r"stock/wrong-0 has capacity \d+ with 0 held, but the receipts add up")

        self.cluster.call(1, "order.create", id="other", machine="order", attributes={
            "customer_id": "c", "total_cents": 1, "currency": "EUR", "goods": {"wrong-0": 1}})
        self.assertIn("still hold stock/wrong-0; use another --prefix",
                      self.bench(1, "--workload", "shop", "--articles", "1", "--prefix", "wrong"))

    def test_plain_transitions_in_batches(self):
        report = self.bench(0, "--batch", "10", "--orders", "85", "--rate", "500")
        self.assertEqual((report["errors"], report["ops"] % 10), (0, 0))
        orders = self.cluster.call(1, "order.get_many", ids=[f"bench-{n:08}" for n in range(85)])
        self.assertGreaterEqual(sum(order["version"] - 1 for order in orders["orders"]),
                                report["ops"])

    def test_options_that_do_not_fit(self):
        for options, message in ((("--articles", "3"), "needs --workload shop"),
                                 (("--workload", "shop", "--orders", "9"), "cannot be combined"),
                                 (("--batch", "2", "--mix", "read=100"), "only for writes"),
                                 (("--batch", "10", "--orders", "79"), "at least 80")):
            self.assertIn(message, self.bench(2, *options))
