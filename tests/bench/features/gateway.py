"""Does jobs through the gateway. The CPU time of the HTTP client or receiver does not count."""

import contextlib
import http.client
import http.server
import json
import socket
import threading
import urllib.parse
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from features import bare
from features.stage import Job, Stage, Unsupported, clock_of, expect
from harness import HANG
from harness.gate import Gate
from harness.websocket import WebSocket

Ask = Callable[..., Any]  # Takes the path, and for a POST the body. Returns the decoded response.


@contextlib.contextmanager
def timed(job: Job, is_secure: bool = False) -> Iterator[Ask]:
    def ask(path: str, body: object = None) -> Any:
        connection.request("POST" if body else "GET", path, json.dumps(body).encode() if body else None)
        response = connection.getresponse()
        text = response.read()
        expect(response.status // 100, 2, f"the status of {path} ({text[:500]!r})")
        return json.loads(text)

    gate = job.stage.gate(is_secure)
    with contextlib.closing(gate.connect()) as connection:
        ask("/principal")  # Connects.
        with job.timed(clock_of(gate.process.pid)):
            yield ask


def create(job: Job, is_secure: bool = False) -> int:
    creations = bare.with_request_ids(job.creations())
    with timed(job, is_secure) as ask:
        return sum(ask("/orders", body)["to"] == "NEW" for body in creations)


def send(job: Job) -> int:
    with timed(job) as ask:
        return sum(ask(f"/orders/{body.pop('id')}/events/{body.pop('event')}", body)["to"] == "PAID"
                   for body in bare.with_request_ids(bare.payments(job)))


def create_in_batches(job: Job) -> int:
    batches = bare.batches(job, "create", job.creations())
    with timed(job) as ask:
        return sum("receipt" in one for body in batches for one in ask("/batch", body)["results"])


def get(job: Job, is_secure: bool = False) -> int:
    with timed(job, is_secure) as ask:
        return sum(ask(f"/orders/{order}")["attributes"]["customer"] == order for order in job.ids)


def get_on_new_connections(job: Job, curve: str = "", resumes: bool = False) -> int:
    """With a `curve` for the key exchange, uses HTTPS."""
    def get_once(order: str) -> bool:
        nonlocal session, resumed
        link = socket.create_connection(("127.0.0.1", gate.port), HANG)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if curve:
            link = gate.context.wrap_socket(link, server_hostname="127.0.0.1", session=session)
        with link, http.client.HTTPResponse(link) as response:
            link.sendall(f"GET /orders/{order} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
            response.begin()
            is_found = json.load(response)["id"] == order
            if resumes:
                session, resumed = link.session, resumed + link.session_reused
            return bool(is_found)

    gate, session, resumed = job.stage.gate(is_secure=bool(curve)), None, 0
    if curve:
        gate.context.set_ecdh_curve(curve)
    get_once(job.ids[0])
    with job.timed(clock_of(gate.process.pid)):
        found = sum(map(get_once, job.ids))
    if resumes and resumed == 0:
        raise Unsupported
    expect(resumed, job.count if resumes else 0, "resumed sessions")
    return found


def history(job: Job) -> int:
    with timed(job) as ask:
        return sum(len(ask(f"/orders/{order}/history")["events"]) for order in job.ids)


def search(job: Job) -> int:
    path = f"/orders?machine={job.machine}&match={bare.searched_attribute(job)}="
    with timed(job) as ask:
        return sum([found["id"] for found in ask(path + order)["orders"]] == [order] for order in job.ids)


def count(job: Job) -> int:
    with timed(job) as ask:
        return sum(ask(f"/machines/{job.machine}/counts")["total"] == job.count for _ in job.ids)


def list_orders(job: Job) -> int:
    orders, query = 0, {"machine": job.machine, "limit": bare.PAGE}
    with timed(job) as ask:
        while True:
            page = ask(f"/orders?{urllib.parse.urlencode(query)}")
            orders, query["cursor"] = orders + len(page["orders"]), page["cursor"]
            if page["cursor"] is None:
                return orders


def consume(job: Job) -> int:
    events = 0
    bare.put_consumer(job)
    with timed(job) as ask:
        while (taken := ask(f"/consumers/{job.machine}/take", {"actor": "http"}))["lease"]:
            ask(f"/consumers/{job.machine}/done", {"lease": taken["lease"]})
            events += len(taken["events"])
    return events


def count_expected(job: Job, events: Iterable[Any]) -> int:
    """Reads one event for each order of the job."""
    return sum(event["id"] == order for order, event in zip(job.ids, events))


def feed_path(job: Job) -> str:
    return f"/feed?machine={job.machine}&from_seq={job.from_seq}"


def restart_gate(stage: Stage) -> Gate:
    """A gateway that has served a stream still has its events, already converted."""
    gate = stage.gate()
    gate.stop()
    gate.start()
    return gate


def server_sent_events(job: Job) -> int:
    gate = restart_gate(job.stage)
    with contextlib.closing(gate.connect()) as connection, job.timed(clock_of(gate.process.pid)):
        connection.request("GET", feed_path(job))
        lines = (line for line in connection.getresponse() if line.startswith(b"data: "))
        return count_expected(job, (json.loads(line.removeprefix(b"data: ")) for line in lines))


def websocket(job: Job) -> int:
    gate = restart_gate(job.stage)
    with job.timed(clock_of(gate.process.pid)), WebSocket(gate, feed_path(job)) as stream:
        return count_expected(job, (message["data"] for message in iter(stream.next, None)))


class Receiver(http.server.ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Webhook)
        self.origin = f"http://127.0.0.1:{self.server_port}"
        self.missing: set[str] = set()  # Ids of orders.
        self.has_all = threading.Event()


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"]
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")
        self.server.missing.discard(event["id"])
        if not self.server.missing:
            self.server.has_all.set()


def start_webhooks(stage: Stage) -> tuple[Receiver, Gate]:
    receiver = stage.cleanups.enter_context(Receiver())
    threading.Thread(target=receiver.serve_forever, daemon=True).start()
    stage.cleanups.callback(receiver.shutdown)
    key = stage.directory / "webhook.key"
    key.write_text("a key for the benchmark of webhooks\n")
    return receiver, stage.start_gate("--webhook-key", key, "--webhook-allow", receiver.origin)


def webhooks(job: Job, concurrency: int) -> int:
    receiver, gate = job.stage.once("webhooks", lambda: start_webhooks(job.stage))
    receiver.missing = set(job.ids)
    receiver.has_all.clear()
    with job.timed(clock_of(gate.process.pid)):
        bare.put_consumer(job, url=receiver.origin, concurrency=concurrency)
        receiver.has_all.wait(HANG)
    return job.count - len(receiver.missing)
