"""
Goal: tens of thousands of customers each follow their own order, through three gateways.
Method: one client process for each gateway has a plain socket for each customer. The test changes groups
of orders. It measures the delay of each event, from the event's time `at` until the customer has
received it.

QO_SCALE=full has 50,000 customers. All connections are on this host. The test fails after 10 minutes.
On two busy cores, 50,100 customers received an event after 88 ms (median; 99 %: 417 ms).
"""

import json
import multiprocessing
import re
import resource
import selectors
import time

from harness import gate, one_of_many, scale

GATES = 3
GROUP = 100  # The number of orders per gateway that the test creates or changes at the same time.
SECONDS = 600
OPENED = re.compile(rb"^HTTP/1.1 200 .*?\r\n\r\n.*?: here\n", re.DOTALL)
EVENT = re.compile(rb"event: order\ndata: (.*)\n\n")


class Clients:
    """The customers of one gateway. Each has a stream with the events of the order `own-NUMBER`."""

    def __init__(self, port, pipe):
        self.port, self.pipe = port, pipe
        self.until = time.monotonic() + SECONDS
        self.selector = None

    def run(self):
        """Executes the commands `open` and `read` from the pipe, until the test sends None."""
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self.selector = selectors.EpollSelector()
        while order := self.pipe.recv():
            what, numbers = order
            self.pipe.send(self.open(numbers) if what == "open" else self.read(set(numbers), EVENT))

    def open(self, numbers):
        for number in numbers:
            stream = one_of_many(("127.0.0.1", self.port), 60)
            stream.sendall(f"GET /feed?id=own-{number} HTTP/1.1\r\nHost: [::1]\r\n\r\n".encode())
            self.selector.register(stream, selectors.EVENT_READ, (number, bytearray()))
        return len(self.read(set(numbers), OPENED))

    def read(self, wanted, pattern):
        """Reads all streams until the text of each customer in `wanted` has matched `pattern`. Returns
        (number, matching text, time) for each of these customers."""
        found = []
        while len(found) < len(wanted):
            assert time.monotonic() < self.until, f"{len(wanted) - len(found)} customers still wait"
            for key, _ in self.selector.select(1):
                number, text = key.data
                part = key.fileobj.recv(65536)
                assert part, f"the stream of customer {number} has ended: {bytes(text)}"
                text += part
                if match := pattern.search(text):
                    assert number in wanted, f"customer {number} received {bytes(text)}"
                    found.append((number, match[match.re.groups].decode(), time.time()))
                    del text[:match.end()]
        return found


class Customers(gate.GateTest):
    nodes = 1
    machines = ("bench",)

    def setUp(self):
        self.gates = [self.gate, *(gate.Gate(self.cluster, port=10 + n) for n in range(1, GATES))]
        self.pipes = []
        for one in self.gates:
            pipe, other = multiprocessing.Pipe()
            client = multiprocessing.Process(target=Clients(one.port, other).run, daemon=True)
            client.start()
            other.close()  # With this end closed, recv() fails when the client process has ended.
            self.pipes.append(pipe)
            self.addCleanup(client.join)
            self.addCleanup(pipe.send, None)

    def tearDown(self):
        for other in self.gates[1:]:
            self.assertEqual(other.stop(), 0)

    def change(self, numbers, **operation):
        operations = [{"id": f"own-{n}", **operation} for n in numbers]
        answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
        self.assertEqual(answer.status, 200, answer)

    def test_customers_follow_their_own_orders(self):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        # Each gateway gets more customers than GATE_FILTERS_MAX. That limit must not apply to filters
        # with `id`.
        wanted = scale(1500 * GATES, 6000, 50000)
        rounds = min(-(-wanted // GATES), hard - 500) // GROUP + 1
        count = rounds * GROUP * GATES
        groups = [[range(begin + n * GROUP, begin + (n + 1) * GROUP) for n in range(GATES)]
                  for begin in range(0, count, GROUP * GATES)]
        empty = [one.resident_bytes() for one in self.gates]
        begin = time.monotonic()
        for group in groups:
            self.change(range(group[0].start, group[-1].stop), op="create", machine="bench")
            for pipe, numbers in zip(self.pipes, group):
                pipe.send(("open", numbers))
            self.assertEqual([pipe.recv() for pipe in self.pipes], [GROUP] * GATES)
        opened = time.monotonic() - begin
        used = [one.resident_bytes() for one in self.gates]
        delays = []
        for group in groups:
            for pipe, numbers in zip(self.pipes, group):
                pipe.send(("read", numbers))
            self.change(range(group[0].start, group[-1].stop), op="transition", event="go")
            for pipe in self.pipes:
                for number, text, now in pipe.recv():
                    event = json.loads(text)
                    self.assertEqual((event["id"], event["event"]), (f"own-{number}", "go"))
                    delays.append(1e3 * (now - event["at"] / 1e6))
        self.assertEqual(len(delays), count)
        delays.sort()
        print(f"{count} customers connected within {opened:.0f} s; memory of the gateways: "
              f"{', '.join(f'{size / 1e6:.0f}' for size in used)} MB "
              f"({', '.join(f'{size / 1e6:.0f}' for size in empty)} before); delay of an event: "
              f"median {delays[count // 2]:.0f} ms, 99 % {delays[count * 99 // 100]:.0f} ms, "
              f"longest {delays[-1]:.0f} ms")
