"""
Goal: a leader that may have been deposed gives a worker no answer from its own state: neither a lease, whose
events may have been erased since, nor an answer that writes nothing.
Method: both followers are suspended, so the leader cannot tell whether they have elected another one. Each
request must fail with a temporary error. It gets its usual answer when the followers are back.
"""

import functools
import hashlib
import secrets

import harness
from harness import HANG, UNSETTLED, Refused

# The parameters of consumer.take, by the answer that a leader with a majority gives.
TAKES = {
    "nothing": {"name": "idle"},
    "nothing after a wait": {"name": "idle", "wait_ms": 50},
    "nothing with limit 0": {"name": "busy", "limit": 0},
    "stopped": {"name": "stopped"},
    "not_found": {"name": "missing"},
    "forbidden": {"name": "private"},
    "lease that is repeated": {"name": "repeated", "request_id": "first"},
    "lease": {"name": "busy", "request_id": "second"},
}


def kind_of_answer(connection, msgid):
    try:
        taken = connection.wait(msgid)
    except Refused as refused:
        return "unsettled" if refused.number in UNSETTLED else refused.code
    return "lease" if taken["lease"] else "stopped" if taken["stopped"] else "nothing"


class CutOff(harness.Test):
    make_cluster = functools.partial(harness.Cluster, options=["--access"])
    flags = harness.CALM

    def connect(self, n, token):
        connection = self.enterContext(self.cluster.connect(n, HANG))
        connection.call("hello", token=token)
        return connection

    def prepare_consumers(self, token):
        admin_token = (self.cluster.directory / "admin.token").read_text().strip()
        admin = self.connect(self.cluster.leader(), admin_token)
        admin.call("machine.put", source=harness.TOGGLE)
        admin.call("access.put", name="worker", may=["read"],
                   tokens=[hashlib.sha256(token.encode()).hexdigest()])
        for name in ("busy", "repeated", "stopped"):
            admin.call("consumer.put", name=name, lease_ms=3_600_000)
        admin.call("consumer.put", name="private", workers=["another"])
        admin.call("consumer.stop", name="stopped")
        admin.call("order.create", id="o-1", machine="toggle", request_id="create")
        admin.call("consumer.put", name="idle")
        admin.call("consumer.take", **TAKES["lease that is repeated"])

    def test_no_answer_without_a_majority(self):
        token = secrets.token_hex(16)
        self.cluster.repeat_after_elections(lambda _: self.prepare_consumers(token))
        leader = self.cluster.leader()
        worker = self.connect(leader, token)
        self.cluster.suspend(self.cluster.others(leader))
        try:
            msgids = worker.send_many([("consumer.take", {**take, "timeout_ms": 1000})
                                       for take in TAKES.values()])
            kinds = {name: kind_of_answer(worker, msgid) for name, msgid in zip(TAKES, msgids)}
        finally:
            self.cluster.resume(self.cluster.others(leader))
        self.assertEqual(kinds, dict.fromkeys(TAKES, "unsettled"))

        def settled_kind(take):
            kind = kind_of_answer(worker, worker.send("consumer.take", take))
            return kind != "unsettled" and kind

        for name, take in TAKES.items():
            self.assertEqual(harness.eventually(functools.partial(settled_kind, take)), name.split()[0])
