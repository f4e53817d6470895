"""
Goal: the example backends of a shop lose no order, process none twice and leave none behind, although
they have no code for failures of the cluster.
Method: customers order more mugs than there are, and a payment provider sends each message twice, while
the leader and a backend are killed.
"""

import collections
import concurrent.futures
import hashlib
import hmac
import http.client
import itertools
import json
import os
import re
import sys
import threading

import harness
from harness import CLIENTS, ROOT, eventually, jvm
from system.clients import players

SECRET = "secret"
MACHINES = ROOT / "cluster" / "definitions" / "shop"
EXAMPLES = ROOT / "cluster" / "examples"
MUGS = harness.scale(20, 60, 300)
CUSTOMERS = MUGS + 5


def definition(path):
    """Returns the definition at `path` with a shorter timeout: the orders of a lost worker go to other
    workers after three seconds, not after a minute."""
    source = path.read_text()
    assert source.count("after: 1m") == (path.stem != "remittance"), path
    return source.replace("after: 1m", "after: 3s")


class Backends:
    def setUp(self):
        self.processes = []
        self.addCleanup(self.end)
        # The cluster has reserved these ports.
        self.ports = [self.cluster.base + 10 + number for number in range(len(self.backends))]
        self.turns = itertools.cycle(self.ports)
        self.processes = [self.start(number) for number in range(len(self.backends))]
        self.await_backends()

    def await_backends(self):
        for port in self.ports:
            eventually(lambda port=port: self.ask(port, "GET", "/orders/none"), what="the backend answers")

    def output(self, number):
        return self.cluster.directory / f"backend-{number}.log"

    def start(self, number):
        backend = self.backends[number]
        environment = dict(os.environ, PAYMENT_SECRET=SECRET, PYTHONPATH=str(ROOT / "src/client/python"),
                           QUORDER_ENDPOINTS=",".join(self.cluster.addresses()))
        with open(self.output(number), "a", encoding="utf-8") as output:
            return harness.Process([*backend, str(self.ports[number])], env=environment,
                                   stdout=output, stderr=output)

    def end(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            self.assertEqual(process.wait(harness.HANG), 0)

    @staticmethod
    def ask(port, method, path, body=None):
        """Sends a request once. Returns the status and the body, or None if there is no answer."""
        data = json.dumps(body).encode()
        signature = hmac.new(SECRET.encode(), data, hashlib.sha256).hexdigest()
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=harness.HANG)
        try:
            connection.request(method, path, data, {"X-Signature": signature})
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read())
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def new_reports(self, port, path, body):
        """Sends a webhook to one backend, and returns the attributes of the reports that it has stored."""
        with self.cluster.client(self.rng) as client:
            def reports():
                found = client.call("order.list", machine="remittance", state="CONFLICT_DEAD", limit=1000)
                return {one["id"]: one["attributes"] for one in found["orders"]}

            known = reports()
            self.assertEqual(self.ask(port, "POST", path, body), (200, {}), body)
            return [values for key, values in reports().items() if key not in known]


class OtherMachines(Backends):
    """Without the state DEAD, the search for a sale is refused."""

    machines = [*(definition(MACHINES / f"{name}.yaml") for name in ("notice", "refund", "remittance")),
                definition(MACHINES / "purchase.yaml").replace("DEAD", "STUCK")]

    def test_a_report_is_stored_once(self):
        """Any backend recognizes a redelivery. A sale has the first id, and the last one is too long."""
        with self.cluster.client(self.rng) as client:
            client.call("resource.put", kind="stock", name="tea", capacity=1)
            client.call("order.create", id="report-sale", machine="purchase",
                        attributes={"customer_id": "c", "goods": {"tea": 1}, "total_cents": 450})
        for event, payment, cents in itertools.product(("sale", "e-1", "x" * 125), ("p-1", "pé"), (450, 1)):
            dispute = {"payment_id": payment, "event_id": event, "cents": cents, "currency": "EUR",
                       "report": "dispute"}
            next(self.turns)
            stored = [self.new_reports(next(self.turns), "/reversals", dispute) for _ in self.ports * 2]
            self.assertEqual(sum(stored, []), [{"conflicts_with": payment, "cents": cents, "currency": "EUR",
                                                "report": "dispute"}])

    def test_a_string_that_cannot_be_stored_is_replaced(self):
        for port, path in itertools.product(self.ports, ("/payments", "/refunds", "/reversals")):
            def reports(number, port=port, path=path, **change):
                name = f"{port}{path}-{number}"
                return self.new_reports(port, path, {
                    "payment_id": "p-1", "order_id": "o-1", "refund_id": f"r-{name}", "event_id": f"e-{name}",
                    "cents": -1, "currency": "EUR", "report": "dispute"} | change)

            self.assertEqual([one["conflicts_with"] for one in reports(0, payment_id="é\0")], ["é?"])
            for number, (key, bad) in enumerate(itertools.product(
                    ("payment_id", "report", "order_id", "refund_id", "event_id", "currency"),
                    ("\ud800", "\0", "😀" * 9000)), 1):
                stored = reports(number, **{key: f"{port}{path}-{number}{bad}"})
                self.assertEqual(len(stored), 1, (port, path, key, bad[0]))


class OldRemittance(Backends):
    """It refuses a report that names a sale."""

    machines = [*(definition(MACHINES / f"{name}.yaml") for name in ("notice", "refund", "purchase")),
                harness.definition("remittance@2").read_text()]

    def test_a_refused_report_is_not_acknowledged(self):
        with self.cluster.client(self.rng) as client:
            client.call("resource.put", kind="stock", name="tea", capacity=1)
            client.call("order.create", id="o-1", machine="purchase",
                        attributes={"customer_id": "c", "goods": {"tea": 1}, "total_cents": 450})
            client.call("order.amend", id="o-1", state="DEAD", attributes={"payment_id": "p-1"},
                        reason="imported")
        for port in self.ports:
            status, _ = self.ask(port, "POST", "/reversals", {
                "payment_id": "p-1", "event_id": "e-1", "cents": 450, "currency": "EUR", "report": "dispute"})
            self.assertEqual(status, 503)


class Shop(Backends):
    machines = [definition(path) for path in MACHINES.glob("*.yaml")]

    def request(self, method, path, body=None):
        """Sends a request to one backend after the other until the answer is not 503."""
        def outcome():
            answer = self.ask(next(self.turns), method, path, body)
            return answer if answer and answer[0] != 503 else None
        return eventually(outcome, what=f"{method} {path}")

    def buy(self, customer):
        """Returns whether the customer gets a mug."""
        order = f"o-{customer}"
        status, answer = self.request("PUT", f"/orders/{order}",
                                      {"customer_id": customer, "goods": {"mug": 1}})
        if status == 409:
            self.assertEqual(answer["code"], "insufficient", answer)
            return False
        self.assertEqual((status, answer["total_cents"]), (200, 1999), answer)
        self.pay(order, f"p-{customer}")
        self.sold.release()
        return True

    def report(self, path, **body):
        for _ in range(2):
            self.assertEqual(self.request("POST", path, body), (200, {}))

    def pay(self, order, payment, cents=1999):
        self.report("/payments", order_id=order, payment_id=payment, cents=cents, currency="EUR")

    def await_counts(self, machine, **states):
        eventually(lambda: self.counts(machine) == states, what=f"{machine} in {states}")

    def check_unmatched_payments(self, paid):
        with self.cluster.client(self.rng) as client:
            self.pay(paid, "p-again")
            self.pay(None, "p-foreign")
            for payment, sale in ("p-file", paid), ("p-early", "o-later"):
                client.call("order.create", id=payment, machine="remittance",
                            attributes={"sale": sale, "cents": 1999, "currency": "eur"})
                self.pay(sale, payment)
            self.await_counts("remittance", APPLIED=MUGS, DEAD=3, RECEIVED=1)
            self.assertEqual(self.counts("refund"), {})
            self.report("/refunds", payment_id="p-again", refund_id="r-1", cents=999)
            client.call("order.transition", id="p-again", event="refund")
            client.call("order.transition", id="p-foreign", event="void")
            self.pay(None, "p-foreign")
            self.pay(paid, "p-file", cents=1)
            self.pay(paid, paid)
            conflicts = client.call("order.list", machine="remittance", state="CONFLICT_DEAD")["orders"]
        self.assertEqual({one["attributes"]["conflicts_with"] for one in conflicts},
                         {"p-foreign", "p-file", paid})

    def check_reports(self):
        """A refund precedes its payment, and fails later."""
        self.report("/refunds", payment_id="p-late", refund_id="r-2", cents=500)
        with self.cluster.client(self.rng) as client:
            def send(order, event, **attributes):
                client.call("order.transition", id=order, event=event, attributes=attributes)

            def has_failed():
                return client.call("order.get", id=job)["attributes"].get("failures")

            self.pay("o-later", "p-late")
            self.assertEqual(client.call("order.get", id="p-late")["state"], "DEAD")
            self.report("/refunds", payment_id="p-late", refund_id="r-2", cents=500)
            recorded = client.call("order.history", id="p-late")["events"][-1]
            client.call("order.batch", atomic=True, operations=[
                {"op": "amend", "id": "p-late", "attributes": {"refund_ids": None, "refunded_cents": None},
                 "undoes": recorded["seq"], "reason": "a mistake"}])
            self.report("/refunds", payment_id="p-late", refund_id="r-2", cents=500)
            late = client.call("order.get", id="p-late")
            self.assertEqual(late["attributes"]["refunded_cents"], 500)
            self.report("/refunds", payment_id="p-late", refund_id="r-2", cents=500)
            self.assertEqual(client.call("order.get", id="p-late")["version"], late["version"])
            send("report-r-2", "void")
            failure = {"payment_id": "p-late", "cents": -500, "currency": "EUR", "report": "failed r-2"}
            self.report("/reversals", event_id="e-1", **failure)
            send("p-late", "refund")
            job = client.call("order.get", id="p-late")["attributes"]["refund"]
            eventually(has_failed, what="the worker gives the refund back")
            send("p-late", "reverse_refund", refund_id="r-2", refund_cents=500)
            send("report-e-1", "void")
            send("p-late", "refund")

    def check_unusual_webhooks(self):
        """A card check is ignored, and the others become reports. One stops a sale without a remittance."""
        with self.cluster.client(self.rng) as client:
            client.call("resource.put", kind="stock", name="tea", capacity=1)
            client.call("order.create", id="o-old", machine="purchase",
                        attributes={"customer_id": "c", "goods": {"tea": 1}, "total_cents": 450})
            client.call("order.amend", id="o-old", state="DEAD", attributes={"payment_id": "p-missed"},
                        reason="imported")
            self.pay("card", "p-check", cents=0)
            self.pay("o-old", "p-negative", cents=-1)
            dispute = {"cents": 450, "currency": "EUR", "report": "dispute"}
            self.report("/reversals", event_id="e-2", **dispute)
            self.report("/reversals", event_id="e-3", payment_id="p-missed", **dispute)
            reports = client.call("order.list", machine="remittance", state="CONFLICT_DEAD")["orders"]
            named = {one["attributes"]["conflicts_with"] for one in reports}
            self.assertEqual(named & {"p-check", "p-negative", "unknown"}, {"p-negative", "unknown"})
            self.assertEqual(client.call("order.get", id="o-old")["state"], "SUSPENDED")

    def check_invalid_values(self, port):
        valid = {"payment_id": f"p-bad-{port}", "refund_id": "r-bad", "event_id": "e-bad", "cents": 1,
                 "currency": "EUR", "report": "dispute"}
        webhooks = [("/payments", {"payment_id": "p-bad", "currency": "EUR"}),
                    *(("/payments", dict(valid, cents=cents))
                      for cents in (None, False, 19.99, "20.00", 2 ** 70)),
                    ("/payments", dict(valid, payment_id="x" * 70_000)),
                    ("/refunds", dict(valid, refund_id="x" * 125)),
                    ("/refunds", dict(valid, refund_id=f"r-{port}", cents="5.00")),
                    *(("/reversals", valid | change) for change in (
                        {"event_id": None}, {"event_id": ""}, {"event_id": "x" * 125}, {"cents": 19.99},
                        {"event_id": f"e-{port}", "currency": 978}))]
        for path, body in webhooks:
            (report,) = self.new_reports(port, path, body)
            self.assertEqual(report["conflicts_with"], body["payment_id"][:500])
        (report,) = self.new_reports(port, "/reversals", dict(valid, cents="29.99"))
        self.assertRegex(report["report"], r"^invalid .*29\.99")

    def check_empty_refund_id(self, port):
        for cents in 100, 200:
            (report,) = self.new_reports(port, "/refunds",
                                         {"payment_id": "p-file", "refund_id": "", "cents": cents})
            self.assertEqual(report["conflicts_with"], "p-file")

    def check_search_for_the_sale(self, port):
        """A dispute suspends the first of two sales, and a full refund of the unmatched payment the other."""
        dispute = {"payment_id": f"p-{port}", "cents": 450, "currency": "EUR", "report": "dispute"}
        sales = [f"o-{port}-{number}" for number in range(2)]
        with self.cluster.client(self.rng) as client:
            client.call("resource.put", kind="stock", name="tea", capacity=100)
            for sale in sales:
                client.call("order.create", id=sale, machine="purchase",
                            attributes={"customer_id": "c", "goods": {"tea": 1}, "total_cents": 450})
                client.call("order.amend", id=sale, state="DEAD", attributes={"payment_id": f"p-{port}"},
                            reason="imported")
        (report,) = self.new_reports(port, "/reversals", dict(dispute, event_id=f"first-{port}"))
        self.assertEqual(report["suspends"], sales[0])
        self.pay(sales[1], f"p-{port}", cents=450)
        refund = {"payment_id": f"p-{port}", "refund_id": f"full-{port}", "cents": 450}
        (report,) = self.new_reports(port, "/refunds", refund)
        self.assertEqual((report["suspends"], report["report"]), (sales[1], f"refund full-{port}: unmatched"))

    def counts(self, machine):
        with self.cluster.client(self.rng) as client:
            states = client.call("order.count", machine=machine)["states"]
        return {state: count for state, count in states.items() if count}

    def test_leader_and_backend_are_killed(self):
        self.sold = threading.Semaphore(0)
        with self.cluster.client(self.rng) as client:
            client.call("resource.put", kind="stock", name="mug", capacity=MUGS)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            buyers = {f"c-{i}": pool.submit(self.buy, f"c-{i}") for i in range(CUSTOMERS)}
            for _ in range(MUGS // 3):
                self.assertTrue(self.sold.acquire(timeout=harness.HANG))
            killed = self.cluster.leader()
            self.processes[0].kill()
            self.cluster.kill_at_once([killed])
            self.processes[0].wait(harness.HANG)
            self.processes[0] = self.start(0)
            orders = {f"o-{customer}" for customer, buyer in buyers.items() if buyer.result()}
        self.assertEqual(len(orders), MUGS)
        self.await_backends()  # A backend that is still starting cannot handle SIGTERM yet.

        self.await_counts("purchase", SHIPPED=MUGS)
        self.check_unmatched_payments(min(orders))
        self.check_reports()
        self.await_counts("notice", SENT=MUGS)
        self.await_counts("refund", PAID=2, VOID=1)
        # leader() returns after a new leader has executed all entries. So its feed is complete.
        self.check_events(self.cluster.leader(self.cluster.others(killed)), orders)
        self.check_messages(orders)
        with self.cluster.client(self.rng) as client:
            stock = client.call("resource.get", kind="stock", names=["mug"])["resources"][0]
        self.assertEqual((stock["capacity"], stock["held"]), (0, 0))
        self.check_unusual_webhooks()
        for port in self.ports:
            self.check_invalid_values(port)
            self.check_empty_refund_id(port)
            self.check_search_for_the_sale(port)

    def check_events(self, node, orders):
        steps = collections.defaultdict(list)
        for event in self.cluster.feed(node, machines=["purchase"]):
            steps[event["id"]].append(event["event"])
        self.assertEqual(steps.keys(), orders)
        for order, events in steps.items():
            # `pack` is repeated if its worker was killed, or did not receive the answer of the killed leader.
            once = [event for event in events if event not in ("pack", "give_back")]
            self.assertEqual(once, ["create", "pay", "ship"], order)

    def check_messages(self, orders):
        written = "".join(self.output(number).read_text() for number in range(len(self.backends)))
        for order in orders:
            self.assertIn(f"your order {order} is shipped", written)
        # All languages must use the same keys, because a job can run again in another backend.
        self.assertEqual(set(re.findall(r"buy a label \(key (.*?)\)", written)),
                         {f"{order}.label" for order in orders})
        self.assertEqual(set(re.findall(r"pay back (\d+) of (\S+) \(key (.*?)\)", written)),
                         {("1000", "p-again", "p-again.refund"), ("1999", "p-late", "p-late.refund.r-2")})


class Python(Shop, players.Python):
    backends = [(sys.executable, EXAMPLES / "shop.py")]


class NodeAndPython(Shop, players.Node):
    backends = [("node", EXAMPLES / "shop.js"), *Python.backends]


class Go(Shop, players.Go):
    backends = [(CLIENTS / "go/shop",)]


class Java(Shop, players.Java):
    def setUp(self):
        self.backends = [jvm.java("Shop")]
        super().setUp()


class OtherMachinesInNodeAndPython(OtherMachines, players.Node):
    backends = NodeAndPython.backends


class OtherMachinesInGo(OtherMachines, players.Go):
    backends = Go.backends


class OtherMachinesInJava(OtherMachines, players.Java):
    def setUp(self):
        self.backends = [jvm.java("Shop")]
        super().setUp()


class OldRemittanceInNodeAndPython(OldRemittance, players.Node):
    backends = NodeAndPython.backends


class OldRemittanceInGo(OldRemittance, players.Go):
    backends = Go.backends


class OldRemittanceInJava(OldRemittance, players.Java):
    def setUp(self):
        self.backends = [jvm.java("Shop")]
        super().setUp()
