#!/usr/bin/python3
"""
Goal: writes to one order that are pipelined on one connection are decided in the sequence in which
they were sent, both on the leader and through a follower.
Method: in each round, send a few hundred writes to several orders, with random sizes and in random
pieces, so that the node splits them at random points into iterations of its event loop and into log
entries. Each write depends on the state after the previous one, so it is rejected if it overtakes
another one.
"""

import quorder
from quorder import scale

ROUNDS = scale(2, 8, 100)
ORDERS, STEPS = 8, 100  # ORDERS * STEPS is below a connection's limit of unanswered requests.


class Pipeline(quorder.Test):
    machines = (quorder.TOGGLE,)
    flags = quorder.CALM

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
                event = quorder.toggle_event(version)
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
        if any(error and error[0] in quorder.TRY_AGAIN for _, error, _ in answers):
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


if __name__ == "__main__":
    quorder.main()
