"""The client for asyncio and its methods. blocking.py offers them to programs without asyncio."""

import logging
import os
import re
from asyncio import Future
from datetime import datetime
from functools import partial, wraps
from typing import (Any, Callable, Coroutine, Dict, Iterable, List, Mapping, Optional, Sequence, Set, TypeVar,
                    Union, cast)

from . import clock
from .connections import Connections
from .consume import Handler, Worker
from .core import ANY, FOREVER, LEADER, Call, Done, Fence
from .errors import Closed, InvalidAttribute, QuorderError
from .job import AsyncJob
from .methods import METHODS, UNKNOWN, add_request_ids, check_call, scoped_ids
from .pages import Feed, History, Listing, Orders, Pages
from .records import (Consumer, Counts, Erasure, Event, FailedEvent, Machine, Order, Receipt, Record, Refusal,
                      Resource, ResourceChange, Retention, Status)
from .security import Security
from .sockets import Settings, host_and_port
from .values import plain
from .wire import Request
from .work import QueueSettings, QueueWorker

_log = logging.getLogger("quorder")

Attributes = Optional[Mapping[str, Any]]
# Maps one attribute to the candidate values from which the cluster chooses (see create()). A candidate is the
# name of a resource, a list of names, or a map from names to counts.
FirstOf = Optional[Mapping[str, Union[Sequence[str], Sequence[Sequence[str]], Sequence[Mapping[str, int]]]]]
Endpoints = Union[str, Iterable[str], None]  # "host:port,host:port", or a list of them.
Time = Union[int, datetime]  # Microseconds since 1970, or a datetime with a time zone.
Bound = Union[int, datetime]  # The value of an integer or a timestamp.
Match = Optional[Mapping[str, Any]]  # All must match. Except in a take, they must be indexed or unique.


class _Default(str):
    """The default address. QUORDER_ENDPOINTS overrides the default, but not an address that the program
    passes. This class tells the two apart even if the strings are equal."""


DEFAULT_ENDPOINTS = _Default("127.0.0.1:7401")

# Limits of the protocol.
IDS_MAX = 256  # In one order.get_many or resource.get.
COPY_TIMEOUT_MAX = 60  # Seconds.

Method = TypeVar("Method", bound=Callable[..., Coroutine[Any, Any, Any]])


def _addresses_of(endpoints: Endpoints) -> List[str]:
    """Splits endpoints at commas and blanks, since settings files use both. Without endpoints, reads
    QUORDER_ENDPOINTS. Raises ValueError for an invalid address."""
    if endpoints is None or isinstance(endpoints, _Default):
        endpoints = os.environ.get("QUORDER_ENDPOINTS", str(DEFAULT_ENDPOINTS))
        if not endpoints.strip(", \t\r\n"):
            raise ValueError("QUORDER_ENDPOINTS is empty; give it the host:port of a node")
    if isinstance(endpoints, str):
        endpoints = re.split(r"[,\s]+", endpoints.strip(", \t\r\n"))
    addresses = [one.strip() for one in endpoints]
    if not addresses:
        raise ValueError("the list of endpoints is empty")
    for one in addresses:
        host_and_port(one)
    return list(dict.fromkeys(addresses))


def _cluster_of(cluster: Optional[str]) -> str:
    """Returns the id of the expected cluster, or "". Raises ValueError for an invalid id."""
    cluster = (os.environ.get("QUORDER_CLUSTER", "") if cluster is None else cluster).strip()
    if not re.fullmatch("[a-z0-9-]{0,63}", cluster):
        raise ValueError(f"cluster or QUORDER_CLUSTER must be the id of a cluster, not '{cluster}': up to 63 "
                         "characters of a-z, 0-9 and -, as `quorderctl cluster status` prints it")
    return cluster


def complete_future(future: "Future[Any]", result: Any, error: Optional[QuorderError]) -> None:
    if future.done():
        return  # Cancelled.
    if error:
        future.set_exception(error)
    else:
        future.set_result(result)


def _explains_options(method: Method) -> Method:
    """A keyword argument such as `reason` is an option of the call, even if the machine has an attribute of
    the same name. If the program has passed such a keyword and the cluster reports that the attribute is
    missing, this decorator adds a hint to the error."""
    @wraps(method)
    async def call(*args: Any, **options: Any) -> Any:
        try:
            return await method(*args, **options)
        except InvalidAttribute as refusal:
            name = refusal.attribute
            is_missing = refusal.why in ("missing", "has") and refusal.order is None
            if is_missing and options.get(name) is not None:
                meaning = "the comment of the event" if name == "reason" else "an option of the call"
                refusal.args = (f"{refusal} `{name}=` is {meaning}; pass the attribute as "
                                f"attributes={{'{name}': …}}.",)
            raise
    return cast(Method, call)


class AsyncClient:
    """A client of one cluster, for one event loop.

    endpoints        "host:port,host:port" of some or all nodes; by default the environment variable
                     QUORDER_ENDPOINTS, or "127.0.0.1:7401"
    timeout          seconds for a whole call. The call returns or raises an error within this time
    copy_timeout     seconds for one copy (one transmission) of a request. A call sends another copy if it
                     gets no final answer. No node executes a copy after this time. If the answer to a copy
                     was lost and a later copy is refused, the call reports the refusal only after this time,
                     because until then the earlier copy may still be executed
    connect_timeout  seconds for one attempt to connect
    name             identifies the program to the nodes
    cluster          the id of the expected cluster; "" for none. Nodes of other clusters get no requests.
                     If there are no others, calls raise WrongCluster. Without an id, they raise it if the
                     endpoints report two clusters before the first request
    token            authenticates the program. Alternatively, token_file names a file with the token
    ca_file          certificates of the authorities that sign the nodes' certificates. If it is set, all
                     connections use TLS, with no fallback to plain TCP
    cert_file        the program's own certificate; key_file is its private key
    server_name      the name in the nodes' certificates, if it differs from the host in the address

    `cluster` and the options after it default to environment variables such as QUORDER_CA_FILE. The files
    are read again for each new connection.

    A method that fails raises a QuorderError. Refused and Failed mean that the call had no effect, and
    UnknownOutcome that it may have had one. Calls may run concurrently, as tasks. Writes to one order are
    executed in the sequence in which they were started, as long as no connection is lost. If a write is
    cancelled, it may still be executed.

    By default, reads are never stale. With consistency="local", any node can answer, and its data may be
    older. `min_seq` is the number of an event, such as `receipt.seq`: the node waits until it has this event,
    so that a program can read its own writes.

    If no node responds, or none knows a leader, calls wait until their timeout, and the logger "quorder" gets
    a warning.
    """

    def __init__(self, endpoints: Endpoints = DEFAULT_ENDPOINTS, *, timeout: float = 30.0,
                 copy_timeout: float = 5.0, connect_timeout: float = 2.0,
                 name: str = "quorder-python", token: Optional[str] = None,
                 token_file: Optional[str] = None, ca_file: Optional[str] = None,
                 cert_file: Optional[str] = None, key_file: Optional[str] = None,
                 server_name: Optional[str] = None, cluster: Optional[str] = None) -> None:
        addresses = _addresses_of(endpoints)
        if not 0.001 <= copy_timeout <= COPY_TIMEOUT_MAX:
            raise ValueError(f"copy_timeout must be from 0.001 to {COPY_TIMEOUT_MAX} seconds")
        security = Security(token, token_file, ca_file, cert_file, key_file, server_name)
        self._settings = Settings(addresses, name, connect_timeout, security, _cluster_of(cluster))
        self._connections: Optional[Connections] = None
        self._process = 0  # The id of the process that opened the connections.
        self._is_closed = False
        self._workers: Set[QueueWorker] = set()
        self._warned: Set[str] = set()  # See _warn_about_sorting().
        self._timeout = timeout
        self._copy_timeout = copy_timeout

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes all connections. Calls in progress end with an error that shows their outcome."""
        self._is_closed = True
        if self._connections and self._process == os.getpid():
            self._connections.close()
            for worker in self._workers:
                worker.close()

    def _running_workers(self) -> Set[QueueWorker]:
        """Returns the workers that close() must end, because they may have no call in progress."""
        return self._workers

    def _connected(self) -> Connections:
        if self._is_closed:
            raise Closed("The client is closed.")
        if self._connections is None:
            self._connections, self._process = Connections(self._settings), os.getpid()
        if self._process != os.getpid():
            raise Closed("The client was used before os.fork(); create a new one in this process.")
        return self._connections

    def _prepare(self, method: str, given: Dict[str, Any], to: Optional[str], timeout: Optional[float],
                 done: Done, fence: Optional[Fence] = None) -> Call:
        params = {key: one for key, one in given.items() if one is not None}
        kind, repeat = METHODS.get(method, UNKNOWN)
        is_write = kind == "write" and not params.get("dry_run")
        ids = add_request_ids(repeat, params) if is_write else ()
        params = plain(params)
        wait = params["wait_ms"] / 1000 if "wait_ms" in params else 0.0
        to = to or (ANY if kind == "local" or params.get("consistency") == "local" else LEADER)
        deadline = clock.now() + wait + (self._timeout if timeout is None else timeout)
        return Call(Request(method, params), to, done, self._copy_timeout, deadline, wait, is_write, ids,
                    params.get("request_id", params.get("lease")), scoped_ids(repeat, params) if ids else (),
                    repeat == "idempotent", fence)

    async def _call(self, method: str, params: Dict[str, Any], *, to: Optional[str] = None,
                    timeout: Optional[float] = None, is_limited: bool = True,
                    fence: Optional[Fence] = None) -> Any:
        """Sends a request and repeats it until the outcome is known or the call times out."""
        connections = self._connected()
        future = connections.loop.create_future()
        call = self._prepare(method, params, to, timeout, partial(complete_future, future), fence)
        connections.begin(call, is_limited)
        try:
            return await future
        finally:
            if call.outcome is None:
                connections.abandon(call)
            # Breaks a reference cycle: both variables refer to the error, whose traceback holds this frame.
            del future, call

    async def _sleep(self, delay: float) -> None:
        await clock.sleep(delay)

    async def _write(self, method: str, timeout: Optional[float], attributes: Attributes,
                     more: Mapping[str, Any], params: Dict[str, Any]) -> Receipt:
        params["attributes"] = {**attributes, **more} if attributes else more or None
        params["request_id"] = params["request_id"] or None
        return Receipt(await self._call(method, params, timeout=timeout))

    async def call(self, method: str, params: Optional[Mapping[str, Any]] = None, /, *,
                   node: Optional[str] = None, timeout: Optional[float] = None) -> Record:
        """Calls a method of the protocol by its name, and returns its result: `q.call("keep.clean")`.
        `params` has the protocol's names and units. The call is repeated like any other, and gets a request
        id if its method has one. With `node` ("host:port"), the request goes only to this node, which methods
        such as `backup.read` need.

        In the `results` of a batch, each `error` is a QuorderError. For subscriptions, use feed().
        """
        if node is not None:
            host_and_port(node)
        params = dict(params or {})
        check_call(method, params)
        result = await self._call(method, params, to=node, timeout=timeout)
        if isinstance(result, list):  # The core has judged each operation of a batch that is not atomic.
            return Record(results=[{"error" if isinstance(one, QuorderError) else "receipt": one}
                                   for one in result])
        return Record(result)

    # -- Writes ------------------------------------------------------------------------------------

    @_explains_options
    async def create(self, order: str, machine: str, /, attributes: Attributes = None, *,
                     first_of: FirstOf = None, machine_version: Optional[int] = None,
                     actor: Optional[str] = None, reason: Optional[str] = None,
                     request_id: Optional[str] = None, trace: Optional[str] = None,
                     timeout: Optional[float] = None, **more: Any) -> Receipt:
        """Creates an order. Extra keyword arguments are attributes. If an attribute has the same name as an
        option, such as `reason` (the comment of the event), pass it in `attributes`. `first_of` offers up to
        64 values for one attribute: strings, lists or counts, such as {"driver_id": ["d-7", "d-3"]}. Each
        value names resources, and the order gets the first value whose resources are free. The receipt has
        this value in `chosen`."""
        return await self._write("order.create", timeout, attributes, more, {
            "id": order, "machine": machine, "first_of": first_of, "machine_version": machine_version,
            "actor": actor, "reason": reason, "request_id": request_id, "trace": trace})

    @_explains_options
    async def send(self, order: str, event: str, /, attributes: Attributes = None, *,
                   first_of: FirstOf = None, expect_version: Optional[int] = None,
                   expect_state: Optional[str] = None, actor: Optional[str] = None,
                   reason: Optional[str] = None, request_id: Optional[str] = None,
                   trace: Optional[str] = None, timeout: Optional[float] = None,
                   **more: Any) -> Receipt:
        """Sends an event to an order, which may move it to another state. The keyword arguments work as in
        create()."""
        return await self._write("order.transition", timeout, attributes, more, {
            "id": order, "event": event, "first_of": first_of, "expect_version": expect_version,
            "expect_state": expect_state, "actor": actor, "reason": reason, "request_id": request_id,
            "trace": trace})

    @_explains_options
    async def amend(self, order: str, reason: str, /, attributes: Attributes = None, *,
                    state: Optional[str] = None, machine_version: Optional[int] = None,
                    expect_version: Optional[int] = None, actor: Optional[str] = None,
                    request_id: Optional[str] = None, trace: Optional[str] = None,
                    timeout: Optional[float] = None, dry_run: bool = False,
                    accept: Sequence[str] | None = None, **more: Any) -> Record:
        """Corrects an order manually: sets its state, the version of its machine, or attributes, without an
        event. The result must satisfy the rules of the new state and version. Returns the receipt. With
        `dry_run`, changes nothing and returns the order as it would be after the correction.
        `accept` names the hazards of NeedsConsent that must not prevent it."""
        params: Dict[str, Any] = {
            "id": order, "reason": reason, "state": state, "machine_version": machine_version,
            "expect_version": expect_version, "actor": actor, "trace": trace, "accept": accept}
        if not dry_run:
            params["request_id"] = request_id
            return await self._write("order.amend", timeout, attributes, more, params)
        params.update(attributes={**(attributes or {}), **more} or None, dry_run=True)
        return Order(await self._call("order.amend", params, timeout=timeout))

    async def batch(self, operations: Sequence[Mapping[str, Any]], *, atomic: bool = False,
                    request_id: Optional[str] = None, trace: Optional[str] = None,
                    timeout: Optional[float] = None) -> List[Any]:
        """Sends 1 to 1,024 operations in one request: dictionaries with `op` ("create" or "transition") and
        the parameters of order.create or order.transition. An atomic batch returns all receipts,
        or raises the error of the first operation that failed, with its `index`. Without `atomic`,
        the operations are independent, and the returned list has the receipt or the error of each."""
        params = {"atomic": atomic, "operations": operations, "trace": trace,
                  "request_id": request_id or None}
        done = await self._call("order.batch", params, timeout=timeout)
        return [Receipt(one["receipt"]) for one in done["results"]] if atomic else list(done)

    @_explains_options
    async def take(self, machine: str, state: str, event: str, /, attributes: Attributes = None, *,
                   match: Match = None, limit: Optional[int] = None, wait: float = 0.0,
                   actor: Optional[str] = None, timeout: Optional[float] = None,
                   **more: Any) -> List[Order]:
        """Sends the event to up to `limit` orders (default 1) that have been in the state for the longest
        time, and returns these orders as they are after the event. No other caller gets the same orders. If
        no order is in the state, waits up to `wait` seconds for an order, and returns an empty list if none
        arrives. Orders that refuse the event are skipped; to learn the reason, send() the event to one of
        them.

        This request has no request id, so if the answer is lost, the caller cannot learn which orders it has
        taken. To recover such orders, define a timeout that moves them back from the event's target state.
        """
        params = {"machine": machine, "state": state, "event": event, "match": match, "actor": actor,
                  "attributes": {**(attributes or {}), **more} or None, "limit": limit,
                  "wait_ms": round(wait * 1000) or None}
        taken = await self._call("order.take", params, timeout=timeout)
        if not taken["orders"]:
            self._warn_about_sorting(more)
        return [Order(one) for one in taken["orders"]]

    def _warn_about_sorting(self, keywords: Mapping[str, Any]) -> None:
        """A take with an undeclared attribute skips every order. It cannot reject `by=`, because a machine
        may have an attribute of this name."""
        for name in "by", "at_least", "below", "prefix":
            if name in keywords and name not in self._warned:
                self._warned.add(name)
                _log.warning("take() found no order. It cannot sort, so `%s=` sets an attribute; if that is "
                             "intended, pass attributes={'%s': ...}", name, name)

    # pylint: disable-next=too-many-locals
    async def work(self, machine: str, state: str, event: str, handler: Callable[[AsyncJob], Any], /, *,
                   done: Optional[str] = None, failed: Optional[str] = None, heartbeat: Optional[str] = None,
                   concurrency: int = 1, match: Match = None, attributes: Attributes = None,
                   actor: Optional[str] = None, wait: Optional[float] = None,
                   retry: Optional[Sequence[float]] = None, wait_for_retries: bool = True) -> None:
        """Works on a queue: takes orders from `state` with `event`, and calls `handler` with a job for each,
        up to `concurrency` at a time. A handler that is no async function runs on another thread.

        done       the event to send when the handler returns, with the returned attributes
        failed     the event to send after an exception, a refused `done`, or an edit of the order
        retry      the seconds that an order waits after each failure; the last delay repeats. The default is
                   [1, 10, 60, 600], and [] disables backoff
        heartbeat  an event that restarts the state's timeout, sent after each third of that time
        match      as in take(), like `attributes`
        actor      the actor of all events
        wait       returns after this many seconds without jobs and orders; by default never. The worker first
                   retries the orders that it has returned to the queue, unless `wait_for_retries` is false

        A job has a lease while its order stays in the state and is not edited. After that, `job.lost` is
        true, and the job changes nothing. The worker needs the rights `read` and `write`. It outlasts outages
        that are shorter than `wait`, and raises an error only after a mistake, such as a misspelt event.

        After a cancellation, the worker finishes its jobs and then raises CancelledError. A second
        cancellation, or close(), cancels the jobs. If a handler raises a BaseException that is no Exception,
        its job fails, and the worker finishes the other jobs and raises it.
        """
        take = {"machine": machine, "state": state, "event": event, "match": match,
                "attributes": attributes or None, "actor": actor}
        settings = QueueSettings(take, done, failed, heartbeat, concurrency,
                                 FOREVER if wait is None else wait, retry, wait_for_retries)
        worker = QueueWorker(partial(self._call, is_limited=False), settings, handler)
        workers = self._running_workers()
        workers.add(worker)
        try:
            await worker.run()
        finally:
            workers.remove(worker)

    async def consume(self, name: str, handler: Handler, /, *, wait: Optional[float] = None,
                      limit: Optional[int] = None, actor: Optional[str] = None,
                      max_concurrency: Optional[int] = None) -> None:
        """Calls `handler` for the events of the consumer `name`. If several workers do this at the same time,
        they share the events. Returns after `wait` seconds without events. By default it never returns.

        If the handler raises an exception, the event has failed: it is delivered again after a delay, and
        later events of its order wait. If the handler returns a list, its items are operations as in batch().
        The cluster executes them and marks the event as done in one atomic step. If an operation is refused,
        the event has failed. An event may be delivered twice after a crash. Events of different orders may be
        handled at the same time: by different workers, and by this one up to the consumer's `concurrency`,
        or up to `max_concurrency` if that is lower.

        After a BaseException that is no Exception, the event has failed too, and consume() raises it. A
        cancellation, KeyboardInterrupt and sys.exit(0) end consume() without a failure.

        `limit` is the maximum number of events that the worker gets at a time (default: 100, or twice
        the concurrency). `actor` identifies the worker to the cluster's operators.
        """
        await Worker(partial(self._call, is_limited=False), name, handler, wait=wait, limit=limit,
                     actor=actor, max_concurrency=max_concurrency, is_closed=lambda: self._is_closed).run()

    async def put_machine(self, source: str, *, accept: Sequence[str] | None = None,
                          timeout: Optional[float] = None) -> Machine:
        """Stores a definition in YAML. Storing the same definition again changes nothing."""
        return Machine(await self._call("machine.put", {"source": source, "accept": accept}, timeout=timeout))

    async def put_resource(self, kind: str, name: str, capacity: int, /, *,
                           expect_capacity: Optional[int] = None,
                           timeout: Optional[float] = None) -> Record:
        """Sets the capacity of a resource. The name `*` stands for all resources of the kind that have no
        capacity of their own. Returns `capacity` and `held`."""
        params = {"kind": kind, "name": name, "capacity": capacity, "expect_capacity": expect_capacity}
        return Record(await self._call("resource.put", params, timeout=timeout))

    # -- Reads -------------------------------------------------------------------------------------

    async def get(self, order: str, /, *, consistency: Optional[str] = None,
                  min_seq: Optional[int] = None, as_of: Optional[Time] = None,
                  timeout: Optional[float] = None) -> Order:
        """Returns an order in its present state, or as it was at the time `as_of`."""
        params = {"id": order, "consistency": consistency, "min_seq": min_seq, "as_of": as_of}
        return Order(await self._call("order.get", params, timeout=timeout))

    async def get_many(self, orders: Sequence[str], /, *, consistency: Optional[str] = None,
                       min_seq: Optional[int] = None,
                       timeout: Optional[float] = None) -> List[Optional[Order]]:
        """Returns the order for each id in `orders`, in the same sequence, with None for a missing order."""
        found: List[Optional[Order]] = []
        while len(found) < len(orders):
            params = {"ids": orders[len(found):len(found) + IDS_MAX], "consistency": consistency,
                      "min_seq": min_seq}
            page = await self._call("order.get_many", params, timeout=timeout)
            found += [one and Order(one) for one in page["orders"]]
        return found

    def history(self, order: str, /, *, from_version: Optional[int] = None, descending: bool = False,
                consistency: Optional[str] = None, min_seq: Optional[int] = None) -> Pages[Event]:
        """Iterates over the events of an order, starting at `from_version`. Afterwards, `complete` is false
        if retention has removed some of them."""
        params = {"id": order, "from_version": from_version, "descending": descending,
                  "consistency": consistency, "min_seq": min_seq}
        return History(partial(self._call, "order.history"), params)

    # pylint: disable-next=too-many-locals
    def orders(self, machine: str, /, *, state: Optional[str] = None,
               states: Optional[Sequence[str]] = None, match: Match = None,
               entered_after: Optional[Time] = None, entered_before: Optional[Time] = None,
               by: Optional[str] = None, at_least: Optional[Bound] = None, below: Optional[Bound] = None,
               prefix: Optional[str] = None,
               descending: bool = False, attribute: Optional[str] = None, value: Any = None,
               consistency: Optional[str] = None, min_seq: Optional[int] = None) -> Pages[Order]:
        """Iterates over the orders of a machine, sorted by the time at which they entered their state. With
        `match`, finds the orders with these attributes, sorted by the time of their creation. The iterator
        waits for a new index. After the client's timeout, it logs that orders may be missing, and its
        `complete` becomes False. With `attribute` and `value`, finds the order that has this value of a
        unique attribute and is not in a final state.

        `by` sorts by an indexed attribute instead, and omits the orders without it. `at_least` and `below`
        bound an integer or a timestamp. A string or a list requires `prefix`."""
        params = {"machine": machine, "state": state, "states": states, "match": match,
                  "entered_after": entered_after, "entered_before": entered_before,
                  "by": by, "at_least": at_least, "below": below, "prefix": prefix,
                  "descending": descending or None, "attribute": attribute, "value": value,
                  "consistency": consistency, "min_seq": min_seq}
        return Orders(partial(self._call, "order.list"), params, self._timeout, self._sleep)

    async def count(self, machine: str, /, *, match: Match = None, consistency: Optional[str] = None,
                    min_seq: Optional[int] = None, timeout: Optional[float] = None) -> Counts:
        """Counts the orders of a machine in each state. Without `match` the numbers are always exact. With
        `match` they may be too low; the result's `complete` is then False."""
        params = {"machine": machine, "match": match, "consistency": consistency, "min_seq": min_seq}
        return Counts(await self._call("order.count", params, timeout=timeout))

    def refusals(self, machine: Optional[str] = None, /, *, order: Optional[str] = None,
                 codes: Optional[Sequence[str]] = None, consistency: Optional[str] = None,
                 min_seq: Optional[int] = None) -> Pages[Refusal]:
        """Iterates over recently refused operations, newest first. `machine` and `order` restrict the list to
        one machine or one order."""
        params = {"machine": machine, "id": order, "codes": codes, "consistency": consistency,
                  "min_seq": min_seq}
        return Listing(partial(self._call, "order.refusals"), params, "refusals", Refusal)

    async def get_resources(self, kind: str, names: Sequence[str], /, *,
                            consistency: Optional[str] = None, min_seq: Optional[int] = None,
                            timeout: Optional[float] = None) -> List[Resource]:
        """Returns resources of one kind, in the sequence of `names`."""
        found: List[Resource] = []
        while len(found) < len(names):
            params = {"kind": kind, "names": names[len(found):len(found) + IDS_MAX],
                      "consistency": consistency, "min_seq": min_seq}
            page = await self._call("resource.get", params, timeout=timeout)
            found += [Resource(one) for one in page["resources"]]
        return found

    def resources(self, kind: str, /, *, consistency: Optional[str] = None,
                  min_seq: Optional[int] = None) -> Pages[Resource]:
        """Iterates over the resources of a kind that have a capacity or are held, sorted by name."""
        params = {"kind": kind, "consistency": consistency, "min_seq": min_seq}
        return Listing(partial(self._call, "resource.list"), params, "resources", Resource)

    def resource_history(self, kind: str, name: str, /, *, consistency: Optional[str] = None,
                         min_seq: Optional[int] = None) -> Pages[ResourceChange]:
        """Iterates over the changes of a resource with counts, newest first. After the last one, the
        iterator's `complete` is False if older changes are unknown."""
        params = {"kind": kind, "name": name, "consistency": consistency, "min_seq": min_seq}
        return Listing(partial(self._call, "resource.history"), params, "changes", ResourceChange)

    def feed(self, *, from_seq: Optional[int] = None, epoch: Optional[int] = None,
             machines: Optional[Sequence[str]] = None, states: Optional[Sequence[str]] = None,
             shards: Optional[Sequence[int]] = None, ids: Optional[Sequence[str]] = None,
             resources: Optional[Sequence[str]] = None) -> Pages[Event]:
        """Iterates over all events from the position `from_seq` on, and waits for new ones. 1 is the first
        event; None starts with the next new event. Store `event.seq + 1` and `event.epoch` together with
        your results. After a restart, pass them as `from_seq` and `epoch` to continue."""
        params = {"from_seq": from_seq, "epoch": epoch, "machines": machines, "states": states,
                  "shards": shards, "ids": ids, "resources": resources}
        return Feed(partial(self._call, "feed.read", is_limited=False), params)

    async def get_machine(self, machine: str, /, version: Optional[int] = None, *,
                          timeout: Optional[float] = None) -> Machine:
        """Returns a definition with its source, by default the latest version."""
        params = {"machine": machine, "version": version}
        return Machine(await self._call("machine.get", params, timeout=timeout))

    async def machines(self, *, timeout: Optional[float] = None) -> List[Record]:
        """Returns the names of all machines with their `versions`."""
        found = await self._call("machine.list", {}, timeout=timeout)
        return [Record(one) for one in found["machines"]]

    async def status(self, node: Optional[str] = None, *, timeout: Optional[float] = None) -> Status:
        """Returns the status of the cluster as `node` ("host:port") sees it. By default, any node answers."""
        return Status(await self._call("cluster.status", {}, to=node, timeout=timeout))

    # -- Consumers ---------------------------------------------------------------------------------

    # pylint: disable-next=too-many-locals
    async def put_consumer(self, name: str, /, *, machines: Optional[Sequence[str]] = None,
                           states: Optional[Sequence[str]] = None, events: Optional[Sequence[str]] = None,
                           from_seq: Optional[int] = None, lease_ms: Optional[int] = None,
                           retry_ms: Optional[Sequence[int]] = None, max_leases: Optional[int] = None,
                           max_failures: Optional[int] = None, skip_dead: Optional[bool] = None,
                           url: Optional[str] = None, secret_version: Optional[int] = None,
                           enters: Optional[Sequence[str]] = None, skip_imported: Optional[bool] = None,
                           match: Optional[Mapping[str, Any]] = None, include: Optional[Sequence[str]] = None,
                           concurrency: Optional[int] = None, headers: Optional[Mapping[str, str]] = None,
                           workers: Optional[Sequence[str]] = None, resources: Optional[Sequence[str]] = None,
                           accept: Sequence[str] | None = None, timeout: Optional[float] = None) -> Record:
        """Creates a consumer, or replaces its whole definition: omitted options get their defaults, except
        `secret_version`, `headers` and `workers`. A new consumer starts at `from_seq`, by default with the
        next event; an existing one keeps its position. With `url`, gateways deliver the events as webhooks.
        Returns `created` and `changed`, and `warnings` if retention has removed the oldest events, or if no
        definition has one of the names."""
        return await self.call("consumer.put", {
            "name": name, "machines": machines, "states": states, "events": events, "from_seq": from_seq,
            "lease_ms": lease_ms, "retry_ms": retry_ms, "max_leases": max_leases,
            "max_failures": max_failures, "skip_dead": skip_dead, "url": url,
            "secret_version": secret_version, "enters": enters, "skip_imported": skip_imported,
            "match": match, "include": include, "concurrency": concurrency, "headers": headers,
            "workers": workers, "resources": resources, "accept": accept}, timeout=timeout)

    async def get_consumer(self, name: str, /, *, timeout: Optional[float] = None) -> Consumer:
        """Returns the definition and the state of a consumer."""
        return Consumer((await self.call("consumer.list", {"name": name}, timeout=timeout)).consumers[0])

    async def consumers(self, *, timeout: Optional[float] = None) -> List[Consumer]:
        """Returns all consumers."""
        found: List[Consumer] = []
        cursor = None
        while True:
            page = await self.call("consumer.list", {"cursor": cursor}, timeout=timeout)
            found.extend(Consumer(one) for one in page.consumers)
            cursor = page.get("cursor")
            if cursor is None:
                return found

    def failed_events(self, name: str, /, *, dead: bool = False) -> Pages[FailedEvent]:
        """Iterates over the failed events of a consumer. With `dead`, only over its dead letters: the events
        whose last retry has failed."""
        params = {"name": name, "dead": dead or None}
        return Listing(partial(self._call, "consumer.parked"), params, "parked", FailedEvent)

    async def retry_events(self, name: str, seqs: Optional[Sequence[int]] = None, /, *,
                           timeout: Optional[float] = None) -> int:
        """Makes failed events of a consumer due now, by default all. Returns how many it has found."""
        return int((await self.call("consumer.retry", {"name": name, "seqs": seqs}, timeout=timeout)).count)

    async def skip_events(self, name: str, seqs: Sequence[int], /, *, timeout: Optional[float] = None) -> int:
        """Discards failed events of a consumer, so that their orders continue. Returns how many it has
        found."""
        return int((await self.call("consumer.skip", {"name": name, "seqs": seqs}, timeout=timeout)).count)

    async def reset_consumer(self, name: str, from_seq: int, /, *, timeout: Optional[float] = None) -> None:
        """Moves a consumer to the event `from_seq`, ends its leases and discards its failed events. If
        retention has removed the oldest events, the logger "quorder" gets a warning."""
        result = await self.call("consumer.reset", {"name": name, "from_seq": from_seq}, timeout=timeout)
        for warning in result.get("warnings", ()):
            _log.warning("%s: %s", name, warning)

    async def stop_consumer(self, name: str, /, *, reason: Optional[str] = None,
                            timeout: Optional[float] = None) -> None:
        """Ends the leases of a consumer. Its workers get no events until start_consumer()."""
        await self.call("consumer.stop", {"name": name, "reason": reason}, timeout=timeout)

    async def start_consumer(self, name: str, /, *, timeout: Optional[float] = None) -> None:
        """Lets a stopped consumer continue at its position."""
        await self.call("consumer.start", {"name": name}, timeout=timeout)

    async def remove_consumer(self, name: str, /, *, timeout: Optional[float] = None) -> None:
        """Removes a consumer with its position and its failed events."""
        await self.call("consumer.remove", {"name": name}, timeout=timeout)

    # -- Personal data and retention ---------------------------------------------------------------

    async def forget(self, order: str, reason: str, /, *, actor: Optional[str] = None, dry_run: bool = False,
                     timeout: Optional[float] = None) -> Erasure:
        """Erases the personal data of an order and its history. A live order is erased when it has ended, and
        counts as `waiting`. Only attributes that the machine marks as `personal` are erased; `erased` names
        those that had a value. A repeat is harmless. With `dry_run`, changes nothing."""
        params = {"id": order, "reason": reason, "actor": actor, "dry_run": dry_run}
        return Erasure(await self.call("order.forget", params, timeout=timeout))

    async def forget_matching(self, machine: str, match: Mapping[str, Any], reason: str, /, *,
                              actor: Optional[str] = None, dry_run: bool = False,
                              spellings: Optional[Sequence[str]] = None,
                              timeout: Optional[float] = None) -> Erasure:
        """Like forget(), for all orders of a machine with these values of indexed attributes. Makes a request
        for each page of orders, each with its own `timeout`, and returns the sum of their results. After an
        error, some orders may already be erased: repeat the call. If a loose index finds other spellings,
        raises BadRequest until `spellings` chooses among them; a dry run lists them."""
        params = {"machine": machine, "match": match, "reason": reason, "actor": actor,
                  "dry_run": dry_run, "spellings": spellings}
        total = Erasure(await self.call("order.forget", params, timeout=timeout))
        while total.cursor is not None:
            params["cursor"] = total.cursor
            page = Erasure(await self.call("order.forget", params, timeout=timeout))
            total.update(forgotten=total.forgotten + page.forgotten, waiting=total.waiting + page.waiting,
                         cursor=page.cursor, erased=sorted({*(total.erased or ()), *(page.erased or ())}),
                         waiting_orders=[*(total.waiting_orders or ()), *(page.waiting_orders or ())])
            if page.selected:
                total["selected"] = [*(total.selected or ()), *page.selected]
            if page.spellings:
                total["spellings"] = sorted({*(total.spellings or ()), *page.spellings})
        return total

    def forgotten(self, *, waiting: bool = False) -> Pages[str]:
        """Iterates over the ids of the forgotten orders that still exist. With `waiting`, includes the orders
        whose erasure waits for their end."""
        return Listing(partial(self._call, "order.forgotten"), {"waiting": waiting or None}, "orders", str)

    async def put_hold(self, name: str, /, *, seq: Optional[int] = None, machine: Optional[str] = None,
                       accept: Sequence[str] | None = None, timeout: Optional[float] = None) -> int:
        """Keeps the events after `seq`, and the orders that ended after it, until release_hold(). By default,
        the hold keeps all data that still exists, of all machines. It replaces a hold of the same name.
        Returns the seq after which all events are kept."""
        params = {"name": name, "seq": seq, "machine": machine, "accept": accept}
        return int((await self.call("keep.hold", params, timeout=timeout)).seq)

    async def release_hold(self, name: str, /, *, timeout: Optional[float] = None) -> None:
        """Ends a hold, so that data whose period is over can be removed."""
        await self.call("keep.release", {"name": name}, timeout=timeout)

    async def retention(self, machine: Optional[str] = None, /, *, keep: Optional[str] = None,
                        timeout: Optional[float] = None) -> Retention:
        """Returns how long machines keep their data, and the holds. With a period in `keep`, such as "30d",
        counts the orders that this period would remove now."""
        return Retention(await self.call("keep.status", {"machine": machine, "keep": keep}, timeout=timeout))
