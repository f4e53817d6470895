"""
Goal: the bulk commands of quorderctl need no round trip for each order, and have the results of a command
that sends one request at a time.
Method: quorderctl reaches the nodes through a proxy that counts requests and round trips, and can lose
responses.
"""

import collections
import contextlib
import json
import socket
import socketserver
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import msgpack

import harness
from system.storage.closed import Restoring, digest

ORDERS = 200
TICKET = """
machine: ticket
version: 1
initial: OPEN
attributes:
  name: {type: string, personal: true}
  seat: {type: string, unique: true}
  notes: {type: list}
states: {OPEN: {}, CLOSED: {final: true}}
events:
  touch: {from: OPEN}
  close: {from: OPEN, to: CLOSED}
"""
FORGET = "order", "forget", "-", "--reason=request", "-ojson"


class Forwarder(socketserver.BaseRequestHandler):
    """Forwards all requests of one read together."""

    server: "Proxy"

    def handle(self) -> None:
        requests = msgpack.Unpacker()
        self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with self.server.connect() as node, contextlib.suppress(ConnectionError):
            while data := self.request.recv(1 << 20):
                requests.feed(data)
                calls = [(number, method, params[0] if params else {})
                         for _, number, method, params in requests]
                methods = [method for _, method, _ in calls]
                self.server.requests.update(methods)
                self.server.round_trips.update(set(methods))
                sent = [(number, node.send(method, params)) for number, method, params in calls]
                responses = b"".join(self.await_response(node, *numbers) for numbers in sent)
                if self.server.loses(methods):
                    return
                self.request.sendall(responses)

    @staticmethod
    def await_response(node: Any, number: int, msgid: int) -> bytes:
        try:
            response = None, node.wait(msgid)
        except harness.Refused as refused:
            response = [refused.number, refused.text, refused.details], None
        return bytes(msgpack.packb([1, number, *response]))


class Proxy(socketserver.ThreadingTCPServer):
    def __init__(self, connect: Callable[[], Any], loses: Callable[[list[str]], bool]) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.connect, self.loses = connect, loses
        self.requests: collections.Counter[str] = collections.Counter()
        self.round_trips: collections.Counter[str] = collections.Counter()
        self.option = f"--node=127.0.0.1:{self.server_address[1]}"


class Tickets(harness.Test):
    nodes = 1
    machines = (TICKET,)

    def setUp(self) -> None:
        self.client = self.enterContext(self.cluster.client(self.rng))
        self.name = self.id().rsplit(".", 1)[1]
        self.ids = [f"{self.name}-{n:03}" for n in range(ORDERS)]
        self.client.call("machine.put", source=TICKET.replace("ticket", self.name))
        self.batch([{"op": "create", "id": order, "machine": self.name,
                     "attributes": {"name": "Ada", "seat": order}} for order in self.ids])

    def batch(self, operations: list[dict[str, Any]]) -> None:
        results = self.client.call("order.batch", atomic=False, operations=operations)["results"]
        self.assertEqual([one for one in results if "error" in one], [])

    def send(self, event: str, ids: list[str], **params: Any) -> None:
        self.batch([{"op": "transition", "id": order, "event": event, **params} for order in ids])

    @contextlib.contextmanager
    def proxy(self, loses: Callable[[list[str]], bool] = lambda _: False) -> Iterator[Proxy]:
        with Proxy(lambda: self.cluster.connect(self.cluster.leader()), loses) as proxy:
            threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
            try:
                yield proxy
            finally:
                proxy.shutdown()

    def run_counted(self, method: str, *words: str, **options: Any) -> tuple[Any, int]:
        """Returns the JSON output, and the number of requests for `method`, which must be pipelined."""
        with self.proxy() as proxy:
            output = self.ctl(*words, proxy.option, **options).stdout
        self.assertLess(proxy.round_trips[method], ORDERS / 2)
        return json.loads(output), proxy.requests[method]

    def erased(self) -> list[str]:
        """Returns the ids in the sequence of their `@forget` events."""
        leader = self.cluster.leader()
        return [event["id"] for event in self.cluster.feed(leader, machines=[self.name])
                if event["event"] == "@forget"]


class Reading(Tickets):
    def test_reasons(self) -> None:
        self.send("touch", self.ids[::2], reason="late")
        output, requests = self.run_counted("order.history", "order", "count", self.name, "--why", "-ojson")
        self.assertEqual(requests, ORDERS)
        self.assertEqual({group["last_reason"]: group["orders"] for group in output["groups"]},
                         {"late": ORDERS / 2, None: ORDERS / 2})

    def test_repeated_selection(self) -> None:
        path = self.cluster.directory / "selection"
        path.write_text(self.ctl("order", "list", self.name, "--all", "-ojsonl").stdout)
        words = "order", "transition", "close", f"--selection={path}", "--reason=r", "--request-id=r"
        for options, histories, repeated in (["--dry-run"], ORDERS, 0), ([], 0, 0), ([], ORDERS, ORDERS):
            output, requests = self.run_counted("order.history", *words, "-ojson", *options)
            self.assertEqual((requests, output["already_sent"]), (histories, repeated))

    def test_undo_reads_only_selected_and_erased_orders(self) -> None:
        selected, erased = self.ids[0], self.ids[1]
        self.send("touch", self.ids)
        self.send("close", [selected, erased], actor="wrong")
        self.client.call("order.forget", id=erased, reason="request")
        output, requests = self.run_counted("order.history", "order", "undo", "--since=2020-01-01", "-ojson",
                                            f"--machine={self.name}", "--actor=wrong", "--reason=r", status=1)
        self.assertLessEqual(requests, 2)
        self.assertEqual((output["undone"], output["skipped"], output["without_actor"]),
                         (1, 3, 2 * ORDERS - 2))

    def test_dry_undo_of_unique_values(self) -> None:
        self.send("close", self.ids)
        self.client.call("order.create", id="holder", machine=self.name, attributes={"seat": self.ids[7]})
        output, requests = self.run_counted("order.list", "order", "undo", "--since=2020-01-01", "-ojson",
                                            f"--machine={self.name}", "--event=close", "--dry-run", status=1)
        self.assertEqual((requests, output["undone"], output["skipped"]), (ORDERS, ORDERS - 1, 1))

    def test_lines_of_a_list_equal_those_of_get(self) -> None:
        values = [[19.99, 1e15, 1e-7, -0.0, 2.0], [0.1, 1 / 3], ["\n\t\"\\/"], ["\x7f\x9b\u202e\u200dä😀"]]
        ids = [f"odd-{n}" for n in range(len(values))]
        self.batch([{"op": "create", "id": order, "machine": "ticket", "attributes": {"notes": notes}}
                    for order, notes in zip(ids, values, strict=True)])
        self.assertEqual(sorted(self.ctl("order", "list", "ticket", "-ojsonl").stdout.split("\n")),
                         sorted(self.ctl("order", "get", *ids, "-ojsonl").stdout.split("\n")))


class Erasing(Tickets, Restoring):
    def setUp(self) -> None:
        Restoring.setUp(self)
        super().setUp()

    def audited(self) -> list[str]:
        return [record["target"] for record in self.call("audit.read", limit=1000)["records"]
                if record["method"] == "order.forget" and record["target"].startswith(self.name)]

    def test_events_and_audit_keep_the_sequence(self) -> None:
        """The long histories need several log entries each."""
        self.send("touch", self.ids[10:12] * 300)
        self.send("close", self.ids[:-2])
        lines = [*self.ids[:50], "missing", self.ids[3], *self.ids[50:]]
        output, requests = self.run_counted("order.forget", *FORGET, input="\n".join(lines))
        self.assertEqual(requests, ORDERS + 1)
        self.assertEqual((output["forgotten"], output["erased"]), (ORDERS - 2, ["name"]))
        self.assertEqual([order["id"] for order in output["waiting_orders"]], self.ids[-2:])
        self.assertEqual((self.erased(), self.audited()), (self.ids[:-2], self.ids))

    def test_nothing_is_erased_after_an_invalid_id(self) -> None:
        self.send("close", self.ids)
        for invalid in b"x" * 129, b"a\tb", b"\xff":
            lines = [*map(str.encode, self.ids[:100]), invalid, *map(str.encode, self.ids[100:])]
            done = self.ctl(*FORGET, input=b"\n".join(lines), status=1)
            self.assertEqual(json.loads(done.stdout)["error"]["field"], "id")
            self.assertEqual(self.erased(), self.ids[:100])

    def test_no_id_waits_for_further_input(self) -> None:
        self.send("close", self.ids)
        line = [harness.CTL, "-e", self.cluster.address(1), *FORGET]
        with harness.Process(line, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as ctl:
            print(*self.ids[:5], sep="\n", file=ctl.stdin, flush=True)
            harness.eventually(lambda: self.erased() == self.ids[:5])
        self.assertEqual(ctl.returncode, 0)


class Failover(Tickets):
    nodes = 3

    def test_responses_are_lost_with_the_leader(self) -> None:
        self.send("close", self.ids)
        killed: list[int] = []

        def loses(methods: list[str]) -> bool:
            if killed or proxy.requests["order.forget"] < ORDERS / 2 or "order.forget" not in methods:
                return False
            killed.append(self.cluster.leader())
            self.cluster.kill(killed[0])
            return True

        lines = [line for order in self.ids for line in (order, f"missing-{order}")]
        with self.proxy(loses) as proxy:
            proxy.connect = lambda: self.cluster.connect(
                self.cluster.leader(self.cluster.others(killed[0]) if killed else None))
            done = self.ctl(*FORGET, proxy.option, "--timeout=60s", input="\n".join(lines))
        self.cluster.restart(killed[0])
        self.assertEqual(json.loads(done.stdout)["forgotten"], ORDERS)
        self.assertIn(f"{ORDERS} orders do not exist", done.stderr)
        self.assertEqual(sorted(self.erased()), self.ids)


class Permissions(Restoring):
    def test_nothing_is_erased_after_a_denied_id(self) -> None:
        for machine in "ticket", "foreign":
            self.call("machine.put", source=TICKET.replace("ticket", machine))
        self.call("order.create", id="foreign", machine="foreign")
        principals = {"reader": ["read", "amend"], "blind": ["amend"]}
        for name, may in principals.items():
            self.call("access.put", name=name, may=may, machines=["ticket"], tokens=[digest(name)])
            for n in range(10):
                self.call("order.create", id=f"{name}-{n}", machine="ticket")
        self.call("access.set", enabled=True)
        for name in principals:
            ids = [f"{name}-{n}" for n in range(10)]
            self.ctl(*FORGET, input="\n".join([*ids[:5], "foreign", *ids[5:]]), token=name, status=7)
            waiting = self.call("order.forgotten", waiting=True)["orders"]
            self.assertEqual([order for order in waiting if order.startswith(name)], ids[:5])


class Closed(Restoring):
    has_secret = False

    def test_erasures_do_not_wait_for_reads(self) -> None:
        ids = ["a", "b", "c"]
        for order in ids:
            self.create(order, "send")
        self.ctl("backup", "create", f"{self.backup}/")
        self.restore()
        done = self.ctl(*FORGET, "--timeout=1h", input="\n".join(ids))
        self.assertEqual(json.loads(done.stdout)["forgotten"], len(ids))
