"""
Goal: writes to one order that are pipelined on one connection are decided in the sequence in which
they were sent, both on the leader and through a follower. Small writes of other connections overtake a bulk
job, and the cluster names the job.
Method: in each round, send a few hundred writes to several orders, with random sizes and in random
pieces, so that the node splits them at random points into iterations of its event loop and into log
entries. Each write depends on the state after the previous one, so it is rejected if it overtakes
another one. To build up a backlog, suspend members while a bulk job is sent.
"""

import contextlib
import json
from collections.abc import Iterator

import harness
from harness import eventually, scale

ROUNDS = scale(2, 8, 100)
ORDERS, STEPS = 8, 100  # ORDERS * STEPS is below a connection's limit of unanswered requests.
BATCH = 1000


def batch(name: str, count: int) -> tuple[str, dict[str, object]]:
    """Returns a batch that creates one order. Its other operations are rejected, which takes little time."""
    missing = [{"op": "transition", "id": "missing", "event": "go"}] * (count - 1)
    return "order.batch", {"atomic": False, "timeout_ms": 60000,
                           "operations": [{"op": "create", "id": name, "machine": "toggle"}, *missing]}


class Pipeline(harness.Test):
    machines = (harness.TOGGLE,)
    flags = harness.CALM

    def writes(self, name):
        """Returns the requests of a round. Writes to different orders are interleaved at random."""
        places = [order for order in range(ORDERS) for _ in range(STEPS)]
        self.rng.shuffle(places)
        versions = [0] * ORDERS
        requests = []
        for order in places:
            versions[order] += 1
            version = versions[order]
            params = {"id": f"{name}-{order}", "request_id": f"{version}", "timeout_ms": 30000,
                      "attributes": {"note": "n" * self.rng.choice((0, 10, 100, 2000))}}
            if version == 1:
                requests.append(("order.create", dict(params, machine="toggle")))
            else:
                event = harness.toggle_event(version)
                requests.append(("order.transition", dict(params, event=event)))
        return requests

    def send(self, connection, requests):
        """Sends the requests in pieces without reading any answers. Returns their msgids."""
        ids = []
        while len(ids) < len(requests):
            ids += connection.send_many(requests[len(ids):len(ids) + self.rng.randint(1, 100)])
        return ids

    def run_round(self, n, name):
        """Runs one round through node n. Returns false if there was an election, because then the
        sequence of writes is not guaranteed."""
        requests = self.writes(name)
        with self.cluster.connect(n, 60.0) as connection:
            answers = [connection.wait_any([i]) for i in self.send(connection, requests)]
        if any(error and error[0] in harness.TRY_AGAIN for _, error, _ in answers):
            return False
        last_seq = {}
        for (method, params), (_, error, receipt) in zip(requests, answers):
            self.assertIsNone(error, f"{method} {params['id']} {params['request_id']}")
            self.assertEqual(f"{receipt['version']}", params["request_id"])
            self.assertGreater(receipt["seq"], last_seq.get(params["id"], 0))
            last_seq[params["id"]] = receipt["seq"]
        return True

    def check(self, which):
        whole = 0
        for i in range(ROUNDS):
            leader = self.cluster.leader()
            n = leader if which == "leader" else self.cluster.others(leader)[i % 2]
            whole += self.run_round(n, f"{which}-{i}")
        print(f"{which}: {whole} of {ROUNDS} rounds without an election", flush=True)
        self.assertGreater(whole, 0)

    def test_on_the_leader(self):
        self.check("leader")

    def test_through_a_follower(self):
        self.check("follower")

    @contextlib.contextmanager
    def suspended(self, numbers: list[int]) -> Iterator[None]:
        self.cluster.suspend(numbers)
        try:
            yield
        finally:
            self.cluster.resume(numbers)

    def batches_before_light_write(self, n: int, name: str, count: int, suspended: list[int]) -> int:
        """Sends `count` large batches and then a small one through node n, on two connections. Returns the
        number of large ones that were decided first."""
        with self.cluster.connect(n, 60.0) as bulk, self.cluster.connect(n, 60.0) as light:
            light.wait(light.send(*batch(f"{name}-first", 2)))
            with self.suspended(suspended):
                sent = bulk.send_many([batch(f"{name}-{i}", BATCH) for i in range(count)])
                bulk.call("ping")  # The node has read all batches.
                small = light.send(*batch(name, 2))
                light.call("ping")
            seq = light.wait(small)["results"][0]["receipt"]["seq"]
            seqs = [bulk.wait(i)["results"][0]["receipt"]["seq"] for i in sent]
        self.assertEqual(seqs, sorted(seqs))
        return sum(other < seq for other in seqs)

    def test_light_write_waits_for_one_batch(self) -> None:
        def check(turn: int) -> int:
            leader = self.cluster.leader()
            return self.batches_before_light_write(leader, f"direct-{turn}", 6, self.cluster.others(leader))
        self.assertLessEqual(self.cluster.repeat_after_elections(check), 1)

    def test_few_writes_share_an_entry_under_load(self) -> None:
        def check(turn: int) -> set[int]:
            leader = self.cluster.leader()
            with self.cluster.connect(leader, 60.0) as connection:
                sent = []
                with self.suspended(self.cluster.others(leader)):
                    for number, size in enumerate((12, 1, 1, 1)):
                        sent.append(connection.send(*batch(f"grouped-{turn}-{number}", size)))
                        connection.call("ping")
                        connection.call("ping")  # The iteration that read the batch has ended.
                return {connection.wait(one)["results"][0]["receipt"]["at"] for one in sent[1:]}
        self.assertEqual(len(self.cluster.repeat_after_elections(check)), 1, "an entry has one time")

    def test_light_write_overtakes_through_a_follower(self) -> None:
        def check(turn: int) -> int:
            leader = self.cluster.leader()
            return self.batches_before_light_write(self.cluster.others(leader)[0], f"sent-on-{turn}", 30,
                                                   [leader])
        self.assertLess(self.cluster.repeat_after_elections(check), 30)

    def test_full_queue_admits_light_writes(self) -> None:
        def check(turn: int) -> int:
            leader = self.cluster.leader()
            with self.cluster.connect(leader, 60.0) as bulk, self.cluster.connect(leader, 60.0) as light:
                bulk.call("hello", client='night "job"')
                with self.suspended(self.cluster.others(leader)):
                    sent = bulk.send_many([batch(f"full-{turn}-{i}", BATCH) for i in range(70)])
                    _, error, _ = bulk.wait_any(sent[-1:])
                    if error is None or error[0] != 400:
                        raise harness.Unsettled(f"the last batch got {error}")
                    small = light.send(*batch(f"full-{turn}", 2))
                    light.call("ping")
                    metrics = self.cluster.ask_http(leader, "/metrics")
                    busiest = light.call("cluster.connections", limit=1)["connections"]
                    eventually(lambda: r'name="night \"job\"" in_flight=' in
                               self.cluster.log(leader).read_text(), what="a warning that names the job")
                    bulk.reset()  # Its waiting batches are dropped.
                self.assertIn("receipt", light.wait(small)["results"][0])
            self.assertIn(r'quorder_client_connections{principal="",name="night \"job\""} 1', metrics[-1])
            self.assertEqual([one["name"] for one in busiest], ['night "job"'])
            self.assertGreater(busiest[0]["in_flight"], 60 * BATCH)
            return int(leader)
        self.cluster.repeat_after_elections(check)

    def test_forwarded_requests_count_for_their_client(self) -> None:
        leader = self.cluster.leader()
        follower, other = self.cluster.others(leader)
        with self.cluster.connect(follower, 60.0) as job:
            job.call("hello", client="import")
            job.wait_any([job.send(*batch("counted", BATCH))])

            def listed() -> list[int]:
                rows = json.loads(harness.run(
                    [harness.BUILD / "tools/ctl/quorderctl", "-e", self.cluster.address(other), "--node",
                     self.cluster.address(other), "cluster", "connections", "-o", "json"],
                    capture_output=True, check=True).stdout)
                return [row["node_id"] for row in rows
                        if row["name"] == "import" and row["operations"] > BATCH]
            self.assertEqual(eventually(listed, what="a report of the follower"), [follower])
        operations = 'quorder_client_operations_total{principal="",name="import"}'
        self.assertGreater(self.cluster.metric(follower, operations), BATCH)
        self.assertEqual(self.cluster.metric(leader, operations), 0)
