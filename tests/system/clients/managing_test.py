"""
Goal: call() of the Python client, and its methods for consumers, personal data and holds, work as client.py
describes.
Method: use them on a real cluster.
"""

import harness
import quorder

LETTER = """
machine: letter
version: 1
keep: 30d
initial: OPEN
attributes:
  customer: {type: string, indexed: true, personal: true}
states: {OPEN: {}, SENT: {final: true}}
events: {send: {from: OPEN, to: SENT}}
"""


class Managing(harness.Test):
    machines = (LETTER,)
    flags = harness.CALM

    def setUp(self):
        self.q = quorder.Client(",".join(self.cluster.addresses()))
        self.addCleanup(self.q.close)

    def test_call_gives_writes_a_request_id(self):
        receipt = self.q.call("order.create", {"id": "c-1", "machine": "letter", "actor": None})
        (event,) = self.q.call("order.history", {"id": "c-1", "consistency": "local",
                                                 "min_seq": receipt.seq}).events
        repeat = {"id": "c-1", "machine": "letter", "request_id": event["request_id"]}
        self.assertEqual(self.q.call("order.create", repeat), {**receipt, "replayed": True})
        with self.assertRaises(quorder.AlreadyExists) as refused:
            self.q.call("order.create", {"id": "c-1", "machine": "letter"})
        self.assertEqual(len(refused.exception.request_id), 32)

    def test_call_returns_each_outcome_of_a_batch(self):
        operations = [{"op": "create", "id": "b-1", "machine": "letter"},
                      {"op": "transition", "id": "none", "event": "send"}]
        created, refused = self.q.call("order.batch", {"atomic": False, "operations": operations}).results
        self.assertEqual(created["receipt"]["to"], "OPEN")
        self.assertIsInstance(refused["error"], quorder.NotFound)
        self.assertNotIn("request_id", operations[0])
        self.assertIsNotNone(next(self.q.history("b-1")).request_id)
        sent = self.q.call("order.batch", {"atomic": True, "operations": [{**operations[1], "id": "b-1"}]})
        self.assertEqual(sent.results[0]["receipt"]["to"], "SENT")

    def test_call_reaches_the_chosen_node(self):
        for n in self.cluster.all():
            self.assertEqual(self.q.call("cluster.status", node=self.cluster.address(n)).node_id, n)
        node = self.cluster.address(1)
        self.q.call("backup.begin", {"backup": 7}, node=node)
        piece = self.q.call("backup.read", {"backup": 7, "file": 1, "offset": 0}, node=node)
        self.assertEqual(len(piece.bytes), piece.size)
        self.assertEqual(self.q.call("backup.end", {"backup": 7}, node=node), {})

    def test_call_rejects_what_it_cannot_send(self):
        for field, method, params in (
                ("method", "feed.subscribe", {"credit": 1}), ("method", "peer.hello", {}),
                ("timeout_ms", "ping", {"timeout_ms": 1}), ("colour", "ping", {"colour": 1}),
                ("params", "ping", dict.fromkeys("abcdefghijklmno", 1))):
            with self.assertRaises(quorder.BadRequest) as refused:
                self.q.call(method, params)
            self.assertEqual(refused.exception.field, field)
        with self.assertRaises(quorder.UnknownMethod):
            self.q.call("order.paint")

    def fail_an_event(self, name):
        taken = self.q.call("consumer.take", {"name": name, "wait_ms": 60_000})
        seq = taken.events[0]["seq"]
        done = self.q.call("consumer.done", {"name": name, "lease": taken.lease,
                                             "failed": [{"seq": seq, "error": "full"}]})
        self.assertEqual(done, {"results": [], "replayed": False})
        return seq

    def test_consumers(self):
        options = {"machines": ["letter"], "states": ["OPEN"], "events": ["create"], "lease_ms": 60_000,
                   "retry_ms": [], "max_leases": 2, "max_failures": 9, "skip_dead": False}
        self.assertTrue(self.q.put_consumer("mail", **options).created)
        self.assertFalse(self.q.put_consumer("mail", **options).changed)
        self.assertLessEqual(options.items(), self.q.get_consumer("mail").items())
        seq = self.q.create("m-1", "letter").seq
        self.assertEqual(self.fail_an_event("mail"), seq)
        (dead,) = self.q.failed_events("mail", dead=True)
        self.assertEqual((dead.id, dead.error, dead.retry_at), ("m-1", "full", None))
        self.assertEqual(self.q.retry_events("mail"), 1)
        self.assertEqual(self.fail_an_event("mail"), seq)
        self.assertEqual(self.q.skip_events("mail", [seq, seq + 99]), 1)
        self.assertEqual(list(self.q.failed_events("mail")), [])
        self.q.reset_consumer("mail", seq)
        self.q.stop_consumer("mail", reason="holiday")
        self.assertEqual([(one.name, one.stopped) for one in self.q.consumers()], [("mail", "holiday")])
        self.q.start_consumer("mail")
        self.assertEqual(self.fail_an_event("mail"), seq)
        self.q.remove_consumer("mail")
        self.assertRaises(quorder.NotFound, self.q.get_consumer, "mail")

    def test_forgetting_covers_all_pages(self):
        ids = [f"f-{n}" for n in range(250)]
        self.q.batch([{"op": "create", "id": one, "machine": "letter", "attributes": {"customer": "c-7"}}
                      for one in ids], atomic=True)
        self.q.batch([{"op": "transition", "id": one, "event": "send"} for one in ids[1:-1]], atomic=True)
        tried = self.q.forget_matching("letter", {"customer": "c-7"}, "a test", dry_run=True)
        self.assertEqual((tried.forgotten, tried.dry_run), (248, True))
        one = self.q.forget("f-1", "request 1", actor="anna")
        self.assertEqual((one.forgotten, one.waiting), (1, 0))
        self.assertEqual(list(self.q.history("f-1"))[-1].actor, "anna")
        rest = self.q.forget_matching("letter", {"customer": "c-7"}, "request 2")
        self.assertEqual((rest.forgotten, rest.waiting, rest.cursor), (247, 2, None))
        self.assertEqual(rest.erased, ["customer"])
        self.assertEqual([one["id"] for one in rest.waiting_orders], ["f-0", "f-249"])
        self.assertEqual({len(one.attributes) for one in self.q.get_many(ids[1:-1])}, {0})
        self.assertLessEqual(set(ids[1:-1]), set(self.q.forgotten()))

    def test_spellings_and_waiting_orders(self):
        self.q.put_machine(LETTER.replace("letter", "card").replace("indexed: true", "indexed: loose"))
        self.q.batch([{"op": "create", "id": f"s-{n}", "machine": "card",
                       "attributes": {"customer": "eva" if n < 100 else "e-va"}} for n in range(101)])
        request = ("card", {"customer": "eva"}, "request")
        self.assertRaises(quorder.BadRequest, self.q.forget_matching, *request)
        tried = self.q.forget_matching(*request, dry_run=True)
        self.assertEqual((sorted(tried.spellings), len(tried.selected)), (["e-va", "eva"], 101))
        self.assertEqual(self.q.forget_matching(*request, spellings=["e-va"]).waiting, 1)
        self.assertIn("s-100", set(self.q.forgotten(waiting=True)) - set(self.q.forgotten()))

    def test_a_reset_logs_that_events_were_removed(self):
        self.q.put_machine(LETTER.replace("letter", "note").replace("30d", "1s"))
        seq = self.q.create("n-1", "note").seq
        harness.eventually(lambda: self.q.retention("note").machines[0]["first_seq"] > seq,
                           what="the removal of the event")
        self.assertIn("Retention", self.q.put_consumer("late", machines=["note"], from_seq=1).warnings[0])
        with self.assertLogs("quorder", "WARNING") as logs:
            self.q.reset_consumer("late", 1)
        self.assertIn("late: Retention has removed", logs.output[0])
        self.q.remove_consumer("late")

    def test_holds(self):
        seq = self.q.create("h-1", "letter").seq
        self.assertEqual(self.q.put_hold("archive", seq=seq, machine="letter"), seq)
        found = self.q.retention("letter")
        self.assertEqual(found.holds, [{"name": "archive", "seq": seq, "machine": "letter"}])
        self.assertEqual(found.machines[0]["keep"], "30d")
        self.q.put_hold("archive")
        self.assertRaises(quorder.NeedsConsent, self.q.put_hold, "archive", machine="letter")
        self.q.put_hold("archive", machine="letter", accept=["hold"])
        self.q.release_hold("archive")
        self.assertEqual(self.q.retention().holds, [])
        self.assertRaises(quorder.NotFound, self.q.release_hold, "archive")
