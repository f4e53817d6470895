"""
Goal: the gateway's loops neither stall nor spin, and a worker that has left gets no work.
Method: raw sockets, and the list of a consumer's waiting workers.
"""

import contextlib
import json
import pathlib
import resource
import signal
import socket

import harness
from harness import eventually, gate, pki


class Loops(gate.GateTest):
    nodes = 1
    options = ("--threads", "1")

    @staticmethod
    def states(server, without=None):
        threads = pathlib.Path(f"/proc/{server.process.pid}/task").glob("*/stat")
        stats = (one.read_text().partition("(")[2].rpartition(")") for one in threads)
        return {rest.split()[0] for name, _, rest in stats if name != without}

    def test_a_full_batch_of_epoll(self):
        connections = [self.gate.connect() for _ in range(128)]
        for one in connections:
            self.addCleanup(one.close)
            one.request("GET", "/livez")
            one.getresponse().read()
        self.gate.process.send_signal(signal.SIGSTOP)
        eventually(lambda: self.states(self.gate) == {"T"})
        for one in connections:
            one.request("GET", "/livez")
        self.gate.process.send_signal(signal.SIGCONT)
        self.assertEqual({one.getresponse().status for one in connections}, {200})

    def test_the_loops_sleep_while_no_file_is_left(self):
        pid = self.gate.process.pid
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        with socket.create_connection(("127.0.0.1", self.gate.port)):
            eventually(lambda: "Too many open files; raise the limit" in self.gate.log.read_text())
            # The client library polls 17 slots, which poll() rejects under a limit as low as this one.
            eventually(lambda: self.states(self.gate, without="quorder-client") == {"S"})
            resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        self.assertEqual(self.gate.ask("GET", "/livez").status, 200)

    def begin_wait(self, path, **params):
        worker = self.gate.connect(timeout=50)
        self.addCleanup(worker.close)
        worker.request("POST", path, json.dumps({**params, "wait_ms": 60_000}))
        return worker

    def test_a_worker_that_has_left_takes_no_order(self):
        old, new = (self.begin_wait("/take", machine="bench", state="A", event="go") for _ in range(2))
        old.sock.shutdown(socket.SHUT_WR)
        old.sock.recv(1)  # The wait has ended.
        self.gate.ask("POST", "/orders", {"machine": "bench", "id": "b-1"})
        self.assertEqual(gate.Answer(new.getresponse()).json["orders"][0]["id"], "b-1")

    def test_a_worker_that_has_left_gets_no_lease(self):
        def waiting():
            return self.gate.ask("GET", "/consumers/mail").json["waiting"]

        self.gate.ask("PUT", "/consumers/mail", {"machines": ["order"]})
        old, new = (self.begin_wait("/consumers/mail/take", actor=name) for name in ("old", "new"))
        eventually(lambda: waiting() == ["new", "old"])
        old.close()
        eventually(lambda: waiting() == ["new"])
        self.gate.ask("POST", "/orders", {"machine": "order", "attributes": gate.SHOP})
        self.assertEqual(len(gate.Answer(new.getresponse()).json["events"]), 1)


class Tunnels(Loops):
    """Repeats the tests with HTTPS."""

    @classmethod
    def prepare_cluster(cls):
        files = pki.Pki(cls.cluster.directory / "tls")
        files.issue("gate", extensions=pki.HOST)
        cls.gate = gate.SecureGate(cls.cluster, files.cert("gate"), "--cert-file", files.cert("gate"),
                                   "--key-file", files.key("gate"), *cls.options)
        cls.gate.put_machines(*cls.machines)

    def test_all_threads_sleep_during_an_unfinished_handshake(self):
        with socket.create_connection(("127.0.0.1", self.gate.port)) as slow:
            slow.sendall(b"\x16\x03")
            self.assertEqual(self.gate.ask("GET", "/livez").status, 200)
            eventually(lambda: self.states(self.gate) == {"S"})
            self.assertEqual(self.gate.stop(), 0)
        self.gate.start()

    def test_large_messages_and_a_client_that_pauses(self):
        notes = {f"big-{n}": f"{n:2000}" for n in range(400)}
        operations = [{"op": "create", "id": order, "machine": "order",
                       "attributes": {**gate.SHOP, "tracking_id": note}} for order, note in notes.items()]
        answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
        self.assertEqual(answer.status, 200)
        with contextlib.closing(self.gate.connect()) as slow:
            slow.request("GET", "/orders?machine=order&limit=1000", headers={"Connection": "close"})
            response = slow.getresponse()
            eventually(lambda: self.states(self.gate) == {"S"})
            self.gate.process.terminate()
            orders = gate.Answer(response).json["orders"]
        found = {one["id"]: one["attributes"]["tracking_id"] for one in orders if one["id"] in notes}
        self.assertEqual(found, notes)
        self.assertEqual(self.gate.process.wait(), 0)
        self.gate.start()

    def test_closed_connections_release_their_files(self):
        def count_sockets():
            links = []
            for one in pathlib.Path(f"/proc/{self.gate.process.pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    links.append(one.readlink().name)
            return sum(link.startswith("socket:") for link in links)

        before = count_sockets()
        for _ in range(10):
            self.gate.ask("GET", "/livez")
            for junk in b"", b"GET / HTTP/1.1\r\n\r\n":
                with socket.create_connection(("127.0.0.1", self.gate.port)) as stranger:
                    stranger.sendall(junk)
        self.gate.ask("GET", "/livez")
        eventually(lambda: count_sockets() < before + 5)  # The gateway may have dialled a collector.


class Followers(harness.Test):
    flags = harness.CALM
    machines = (harness.TOGGLE,)

    def test_a_cancel_right_behind_its_take(self):
        self.cluster.caught_up()
        for node in self.cluster.all():
            with self.cluster.connect(node, 50) as connection:
                take = connection.send("order.take", {"machine": "toggle", "state": "A", "event": "go",
                                                      "wait_ms": 60_000, "timeout_ms": 30_000})
                connection.call("wait.cancel", request=take)
                self.assertEqual(connection.wait(take)["orders"], [])
                self.assertEqual(connection.call("wait.cancel", request=take), {})
