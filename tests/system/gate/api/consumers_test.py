"""
Goal: a service can create a consumer and process its events with HTTP alone.
Method: send requests to a gateway in front of a real cluster.
"""

from harness import gate


class Consumers(gate.GateTest):
    def ask(self, status, method, path, body=None):
        answer = self.gate.ask(method, path, body)
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def create(self, order):
        return self.ask(201, "POST", "/orders", {"id": order, "machine": "order",
                                                 "attributes": gate.SHOP})["seq"]

    def test_a_service_processes_events(self):
        definition = {"machines": ["order"], "retry_ms": [60000]}
        self.assertEqual(self.ask(201, "PUT", "/consumers/mail", definition),
                         {"created": True, "changed": True})
        self.assertEqual(self.ask(200, "PUT", "/consumers/mail", definition),
                         {"created": False, "changed": False})
        seq = self.create("mail-1")
        leased = self.ask(200, "POST", "/consumers/mail/take?times=iso",
                          {"limit": 10, "wait_ms": 60000, "actor": "eva"})
        [event] = leased["events"]
        self.assertEqual((event["id"], event["seq"], event["attempt"]), ("mail-1", seq, 1))
        self.assertRegex(leased["until"], r"^\d{4}-\d\d-\d\dT")
        self.ask(200, "POST", "/consumers/mail/renew", {"lease": leased["lease"]})
        done = self.ask(200, "POST", "/consumers/mail/done", {
            "lease": leased["lease"], "failed": [{"seq": seq, "error": "no address"}]})
        self.assertEqual(done, {"results": [], "replayed": False})
        parked = self.ask(200, "GET", "/consumers/mail/parked")
        self.assertEqual([(p["seq"], p["error"]) for p in parked["parked"]], [(seq, "no address")])
        self.assertEqual(self.ask(200, "POST", "/consumers/mail/retry", {"seqs": [seq]}),
                         {"count": 1})
        self.assertEqual(self.ask(200, "POST", "/consumers/mail/skip", {"seqs": [seq]}),
                         {"count": 1})
        mail = self.ask(200, "GET", "/consumers/mail")
        self.assertEqual((mail["name"], mail["lag"], mail["parked"]), ("mail", 0, 0))
        self.assertEqual(self.ask(200, "GET", "/consumers")["consumers"], [mail])

    def test_iso_times_are_found_by_their_type(self):
        self.create("timed-1")
        self.ask(201, "PUT", "/consumers/timed", {"from_seq": 1})
        self.ask(201, "PUT", "/consumers/matching", {"match": {"until": 5}})
        lease = self.ask(200, "POST", "/consumers/timed/take", {"wait_ms": 60000})["lease"]
        renewed = self.ask(200, "POST", "/consumers/timed/renew?times=iso",
                           {"lease": lease, "pause_ms": 600000})
        timed = self.ask(200, "GET", "/consumers/timed?times=iso")
        batch = self.ask(200, "POST", "/batch?times=iso", {"atomic": False, "operations": [
            {"op": "transition", "id": order, "event": "cancel"} for order in ("timed-1", "missing")]})
        for time in (renewed["paused_until"], timed["paused_until"], timed["leases"][0]["until"],
                     batch["results"][0]["receipt"]["at"]):
            self.assertRegex(time, r"^\d{4}-\d\d-\d\dT")
        self.assertEqual(self.ask(200, "GET", "/consumers/matching?times=iso")["match"], {"until": 5})
        for name in ("timed", "matching"):
            self.ask(200, "DELETE", f"/consumers/{name}")

    def test_operators_stop_and_reset(self):
        seq = self.create("print-1")
        self.ask(201, "PUT", "/consumers/print", {})
        self.ask(200, "POST", "/consumers/print/stop", {"reason": "paper"})
        self.assertEqual(self.ask(200, "POST", "/consumers/print/take")["stopped"], "paper")
        self.ask(200, "POST", "/consumers/print/reset", {"from_seq": seq})
        self.ask(200, "POST", "/consumers/print/start")
        leased = self.ask(200, "POST", "/consumers/print/take", {"wait_ms": 60000})
        self.assertEqual(leased["events"][0]["seq"], seq)
        operation = {"op": "transition", "id": "print-1", "event": "cancel"}
        done = self.ask(200, "POST", "/consumers/print/done",
                        {"lease": leased["lease"], "operations": [operation]})
        self.assertEqual(done["results"][0]["receipt"]["to"], "CANCELLED")
        self.assertEqual(self.ask(200, "DELETE", "/consumers/print"), {})
        self.assertEqual(self.ask(404, "GET", "/consumers/print")["what"], "consumer")
