"""Does each kind of job through the bare protocol, as cheaply as a client can.

Requests are encoded before the measurement, unless they depend on a response. Orders, events and attributes
in responses are skipped, not decoded.
"""

import contextlib
import itertools
import secrets
import time
from collections.abc import Iterable, Iterator
from typing import Any

import msgpack

from features.stage import Job, Stage
from harness import HANG, Connection
from stores.files import evict

COUNTED = {"orders", "events", "results", "resources", "ids"}
SKIPPED = {"attributes", "bytes"}
PAGE, WINDOW, WORKERS = 1000, 256, 8
READ_BYTES = 1 << 18
ACCEPTED = ["values", "rules"]  # The hazards of migrations that replace values.

Params = dict[str, Any]


def encode(method: str, params: Params, msgid: int = 0) -> bytes:
    return bytes(Connection.encode(msgid, method, {"timeout_ms": 60_000, **params}))


class Link:
    def __init__(self, stage: Stage) -> None:
        self.socket = stage.cluster.connect(1, HANG).socket
        self.socket.settimeout(None)  # A timeout would add a poll() to each call.
        self.input = msgpack.Unpacker(self, read_size=READ_BYTES)

    def read(self, size: int) -> bytes:
        return bytes(self.socket.recv(size))

    def close(self) -> None:
        self.socket.close()

    def receive(self, decoded: str = "") -> Params:
        """Returns the next result. Each of its long lists, except `decoded`, is replaced by its length."""
        self.input.read_array_header()
        self.input.skip()
        self.input.skip()
        if error := self.input.unpack():
            raise AssertionError(f"the node has refused a request: {error}")
        result = {}
        for _ in range(self.input.read_map_header()):
            key = self.input.unpack()
            if key in COUNTED and key != decoded:
                result[key] = self.input.read_array_header()
                for _ in range(result[key]):
                    self.input.skip()
            else:
                result[key] = self.input.skip() if key in SKIPPED else self.input.unpack()
        return result

    def exchange(self, message: bytes, responses: int = 1) -> list[Params]:
        self.socket.sendall(message)
        return [self.receive() for _ in range(responses)]

    def call(self, method: str, decoded: str = "", **params: Any) -> Params:
        self.socket.sendall(encode(method, params))
        return self.receive(decoded)

    def pages(self, method: str, decoded: str = "", **params: Any) -> Iterator[Params]:
        page = self.call(method, decoded, **params)
        yield page
        while page.get("cursor"):
            page = self.call(method, decoded, **params, cursor=page["cursor"])
            yield page

    def count_events(self, from_seq: int, **filters: Any) -> int:
        events = 0
        while True:
            page = self.call("feed.read", from_seq=from_seq, limit=PAGE, **filters)
            events, from_seq = events + page["events"], page["next_seq"]
            if from_seq > page["high_seq"]:
                return events

    def count_orders(self, machine: str, **params: Any) -> int:
        return sum(page["orders"] for page in self.pages("order.list", machine=machine, limit=PAGE, **params))


def link_to(stage: Stage) -> Link:
    """Returns the connection to the node's current process."""
    return stage.once(("link", stage.cluster.pid(1)),
                      lambda: stage.cleanups.enter_context(contextlib.closing(Link(stage))))


@contextlib.contextmanager
def timed(job: Job) -> Iterator[Link]:
    link = link_to(job.stage)
    with job.timed(time.thread_time):
        yield link


def encode_groups(method: str, requests: Iterable[Params], window: int) -> list[tuple[bytes, int]]:
    """Returns the arguments of Link.exchange() for `window` requests at a time."""
    return [(b"".join(encode(method, params, msgid) for msgid, params in enumerate(group)), len(group))
            for group in itertools.batched(requests, window)]


def send_all(job: Job, method: str, requests: Iterable[Params], window: int = 1) -> list[Params]:
    groups = encode_groups(method, requests, window)
    with timed(job) as link:
        return [result for group in groups for result in link.exchange(*group)]


def with_request_ids(requests: Iterable[Params]) -> list[Params]:
    """Every client library adds a request id to a write."""
    return [{**params, "request_id": secrets.token_hex(16)} for params in requests]


def batches(job: Job, kind: str, requests: Iterable[Params]) -> list[Params]:
    operations = ({"op": kind, **params} for params in with_request_ids(requests))
    return [{"atomic": False, "operations": group}
            for group in itertools.batched(operations, job.shape.batch)]


def send_batches(job: Job, kind: str, requests: Iterable[Params]) -> int:
    return sum(result["results"] for result in send_all(job, "order.batch", batches(job, kind, requests)))


def payments(job: Job) -> list[Params]:
    return [{"id": order, "event": "pay", "attributes": {"payment": order}} for order in job.ids]


def create(job: Job) -> int:
    return sum(one["to"] == "NEW" for one in send_all(job, "order.create", with_request_ids(job.creations())))


def send(job: Job) -> int:
    receipts = send_all(job, "order.transition", with_request_ids(payments(job)))
    return sum(one["to"] == "PAID" for one in receipts)


def create_in_batches(job: Job) -> int:
    return send_batches(job, "create", job.creations())


def send_in_batches(job: Job) -> int:
    return send_batches(job, "transition", payments(job))


def get(job: Job) -> int:
    return sum(one["state"] == "NEW" for one in send_all(job, "order.get", ({"id": one} for one in job.ids)))


def get_on_new_connections(job: Job) -> int:
    found = 0
    with timed(job):
        for order in job.ids:
            with contextlib.closing(Link(job.stage)) as link:
                found += link.call("order.get", id=order)["state"] == "NEW"
    return found


def history(job: Job) -> int:
    return sum(one["events"] for one in send_all(job, "order.history", ({"id": one} for one in job.ids)))


def searched_attribute(job: Job) -> str:
    return "goods" if job.shape.indexes_names == "true" else "customer"


def search(job: Job) -> int:
    searches = ({"machine": job.machine, "match": {searched_attribute(job): order}} for order in job.ids)
    return sum(page["orders"] for page in send_all(job, "order.list", searches))


def count(job: Job) -> int:
    counts = send_all(job, "order.count", [{"machine": job.machine}] * job.count)
    return sum(one["total"] == job.count for one in counts)


def list_orders(job: Job, **params: Any) -> int:
    with timed(job) as link:
        return link.count_orders(job.machine, **params)


def last_events(job: Job) -> int:
    """Lists the orders, and reads the last event of each."""
    requests = ({"id": order, "descending": True, "limit": 1} for order in job.ids)
    groups = encode_groups("order.history", requests, WINDOW)
    with timed(job) as link:
        return min(link.count_orders(job.machine),
                   sum(one["events"] for group in groups for one in link.exchange(*group)))


def read_pages(job: Job, is_cold: bool = False) -> int:
    """Sends the requests in `params`. Returns the number of full pages. Evictions do not count."""
    def read_page(params: Params) -> Params:
        spent = time.thread_time()
        evict(job.stage.cluster.data(1).glob("store/db/*.sst") if is_cold else ())
        evictions.append(time.thread_time() - spent)
        return link.call("order.get_many" if "ids" in params else "order.list", **params)

    evictions: list[float] = []
    link = link_to(job.stage)
    with job.timed(lambda: time.thread_time() - sum(evictions)):
        return sum(read_page(params)["orders"] == (params.get("limit") or len(params["ids"]))
                   for params in job.params)


def feed(job: Job) -> int:
    with timed(job) as link:
        return link.count_events(job.from_seq, machines=[job.machine])


def feed_and_orders(job: Job) -> int:
    with timed(job) as link:
        return min(link.count_events(job.from_seq), link.count_orders(job.machine))


def put_consumer(job: Job, **params: Any) -> None:
    job.stage.call("consumer.put", name=job.machine, machines=[job.machine], from_seq=job.from_seq, **params)


def consume(job: Job) -> int:
    events = 0
    put_consumer(job)
    with timed(job) as link:
        while (taken := link.call("consumer.take", name=job.machine))["lease"]:
            link.call("consumer.done", name=job.machine, lease=taken["lease"])
            events += taken["events"]
    return events


def work(job: Job) -> int:
    """Orders are taken in the sequence of their creation, so their ids are known in advance."""
    shipped, shipments = 0, with_request_ids({"id": order, "event": "ship"} for order in job.ids)
    groups = encode_groups("order.transition", shipments, WORKERS)
    with timed(job) as link:
        for group in groups:
            link.call("order.take", machine=job.machine, state="NEW", event="pack", limit=WORKERS)
            shipped += sum(one["to"] == "SHIPPED" for one in link.exchange(*group))
    return shipped


def forget(job: Job) -> int:
    erasures = send_all(job, "order.forget", ({"id": order, "reason": "r"} for order in job.ids), WINDOW)
    return sum(one["forgotten"] for one in erasures)


def scan_feed(job: Job) -> int:
    with timed(job) as link:
        return link.count_events(job.from_seq)


def undo(job: Job) -> int:
    """Scans the feed once, and amends each order."""
    amendments = batches(job, "amend", ({"id": order, "state": "NEW", "reason": "r"} for order in job.ids))
    groups = encode_groups("order.batch", amendments, 1)
    with timed(job) as link:
        link.count_events(job.from_seq)
        return sum(one["results"] for group in groups for one in link.exchange(*group))


def latest_version(job: Job) -> int:
    return int(job.stage.call("machine.get", machine=job.machine)["version"])


def plan(job: Job) -> int:
    sources = [job.shape.source(job.machine, 2)]
    with timed(job) as link:
        pages = link.pages("machine.plan", machine=job.machine, sources=sources)
        return sum(version["live"] for page in pages for version in page["versions"])


def migrate(job: Job) -> int:
    params = {"machine": job.machine, "machine_version": latest_version(job), "accept": ACCEPTED}
    groups = itertools.batched(job.ids, job.shape.batch)
    results = send_all(job, "order.migrate", ({**params, "ids": ids} for ids in groups))
    return sum(one["migrated"] for one in results)


def put_resources(job: Job) -> int:
    puts = ({"kind": job.machine, "name": name, "capacity": 5} for name in job.ids)
    return sum(one["capacity"] == 5 for one in send_all(job, "resource.put", puts, WINDOW))


def list_resources(job: Job) -> int:
    with timed(job) as link:
        return sum(page["resources"] for page in link.pages("resource.list", kind=job.machine, limit=PAGE))
