"""Makes all decisions of a client about its calls, the nodes and the leader. Uses no sockets and no clock.

A driver reports the time and the events of its sockets, and then calls turn(): connections.py for asyncio,
and poller.py for threads. When a call ends, its function `done` receives the result. A node is `ready` when
it is connected and has answered hello.

A copy is one transmission of a call's request. A copy is in doubt if its effect is unknown, and it is live
while a node may still execute it. judge.py has the rules that follow from this.
"""

import logging
import random
from collections import OrderedDict
from copy import copy
from typing import Any, Callable, Dict, Iterable, List, Optional, Sequence, Set, Tuple

from . import judge
from .cluster_id import ClusterId
from .errors import (Closed, LocalOverloaded, NotFound, NotLeader, PositionLost, ProtocolError, QuorderError,
                     Refused, Timeout, Unauthorized, Unavailable, UnknownOutcome, Unreachable, WrongCluster,
                     error_of, explain)
from .judge import Verdict
from .records import Receipt
from .wire import MSGID_MAX, Messages, Request

NODES_MAX = 16  # Configured endpoints plus the addresses that the client has learned from nodes.
CALLS_MAX = 65_536  # Calls in progress.
BYTES_MAX = 64 << 20  # Total size of the requests of all calls in progress.
# The protocol allows 1,024 unanswered requests on a connection; the other 24 are reserved for hello.
CONNECTION_CALLS_MAX = 1_000
CONNECTION_BYTES_MAX = 4 << 20  # Bytes that one socket has not accepted yet.
LATE_MAX = 1_024  # Request ids that are remembered after an unknown outcome (Core.late).
REDIRECTS_MAX = 2  # Consecutive redirects that are followed without a pause.

# All times are in seconds.
TICK = 0.005  # The shortest sleep that turn() asks for. Work that is due within this time is done together.
ANSWER_GRACE = 1.0  # Added to a copy's timeout. A node that has not answered by then is stuck.
# The interval between two hellos to a node. HELLO_SEEKING applies while there are calls but no known leader,
# HELLO_BUSY while there are calls and a leader, and HELLO_IDLE while there are no calls.
HELLO_SEEKING, HELLO_BUSY, HELLO_IDLE = 0.1, 0.5, 10.0
# A node that sends nothing for SILENCE after a hello counts as lost. If the client knows that another node
# leads, it waits only for DEPOSED_SILENCE.
SILENCE, DEPOSED_SILENCE = 3.0, 1.0
SUSPECT = 1.0  # After a node answers with an error of _NOT_LEADING, it is not used as the leader this long.
LEADERLESS = 2.0  # A missing leader is logged after this time. Most elections take less.
RETRY_LEAST, RETRY_MOST = 0.02, 1.0  # Pause before a call is repeated.
RECONNECT_LEAST, RECONNECT_MOST = 0.05, 2.0  # Pause before the next attempt to connect to a node.
RETRY_AFTER_MOST = 10.0  # The longest pause that a node can request.
# A connection with a replaced token stays open this long for its pending answers. Closing it at once would
# put its writes in doubt.
DRAIN = 0.1
EMPTY_PAUSE, EMPTY_READS_MAX = 0.1, 20  # `command > file` empties a token file before it writes the token.

LEADER, ANY = "the leader", "any node"  # Destinations of calls, besides the address of one node.
FOREVER = float("inf")

_log = logging.getLogger("quorder")

# Errors with which a node answers if it has lost the leadership or its majority.
_NOT_LEADING = (NotLeader, Unavailable, UnknownOutcome, Timeout)

Done = Callable[[Any, Optional[QuorderError]], None]


class Fence:
    """Confines calls to one epoch, because a restored cluster reuses the versions of its orders. Until the
    fence is fixed, it records the epoch of the node that receives the latest copy."""

    def __init__(self, working_since: float) -> None:
        self.working_since = working_since  # By this time, the cluster had answered a read.
        self.epoch = 0
        self.is_fixed = False

    def trusts(self, node: "Node") -> bool:
        """Until its first log entry, a restored cluster reports the epoch 0, and a new one 1. But clusters
        from old releases keep the epoch 1, so a later hello must confirm it."""
        if node.epoch == 1 and not self.is_fixed:
            return node.asked_at >= self.working_since and not node.hello_msgid
        return node.epoch != 0

    def admits(self, epoch: int) -> bool:
        if not self.is_fixed:
            self.epoch = epoch
        return epoch == self.epoch


class Restored(Refused):
    """Ends a call whose fence has another epoch than the cluster."""


class Call:
    """A request of the application that is in progress. It ends when `done` receives its result or error."""

    def __init__(self, request: Request, to: str, done: Done, copy_timeout: float, deadline: float,
                 wait: float = 0.0, is_write: bool = False, request_ids: Sequence[str] = (),
                 request_id: Optional[str] = None, scoped_ids: Sequence[Tuple[str, str]] = (),
                 is_recognised: bool = False, fence: Optional[Fence] = None) -> None:
        self.request = request
        self.to = to
        self.done = done
        self.copy_timeout = copy_timeout
        self.deadline = deadline
        self.wait = wait  # How long a node may wait before it answers.
        self.is_write = is_write
        self.request_ids = request_ids  # The ids by which the cluster recognises a repeat.
        self.request_id = request_id  # The request id of the whole call, or None.
        self.scoped_ids = scoped_ids  # Pairs of an order or a consumer, and a request id.
        self.is_recognised = is_recognised or bool(request_ids)  # The cluster recognises a repeat.
        self.fence = fence
        # The state of the call, over all copies.
        self.attempts = 0
        self.redirects = 0
        self.empty_reads = 0  # Of the token file.
        self.has_new_token = False
        self.not_before: Optional[float] = None  # The call backs off ("rests") until this time.
        self.error: Optional[QuorderError] = None  # The last error.
        self.results: List[Any] = []  # For a batch, the known result of each operation.
        self.doubt = False
        self.live_until = 0.0
        self.outcome: Optional[Tuple[Any, Optional[QuorderError]]] = None  # The arguments for `done`.
        # The state of the copy in flight.
        self.node: Optional["Node"] = None
        self.msgid = 0
        self.copy_time = 0.0
        self.sent_live = False  # An earlier copy was still live when this one was sent.


class Slot:
    """A request that a node has not answered yet. Without a `call`, its answer will be dropped."""

    __slots__ = ("call", "end", "due")

    def __init__(self, call: Optional[Call], end: int, due: float) -> None:
        self.call = call
        self.end = end  # The value of the node's `queued` after this request was added.
        self.due = due  # A node that has not answered by then is stuck.


class Link:
    """One connection. Each driver has an implementation."""

    is_full = True  # The connection accepts no more bytes for now.

    def write(self, data: bytes) -> None:
        """Sends bytes. The caller must assume that all of them reach the node, even after abort()."""
        raise NotImplementedError

    def abort(self) -> None:
        """Closes the connection with a reset, so that the node can drop what it has not read. Does not report
        the end of the connection."""
        raise NotImplementedError


class Node:
    """One address, and the connection to it."""

    def __init__(self, address: str, given: bool) -> None:
        self.address = address
        self.given = given  # The program has configured this address, so it is never dropped.
        self.failures = 0
        self.is_unreachable = False  # The last attempt to connect has failed.
        self.connect_at = 0.0
        self.last_ip = ""  # The last IP address that was dialled.
        self.suspect_until = 0.0
        self.epoch = 0  # From the node's last answer to hello.
        self.other_cluster = ""  # A message, if the last connection has reached another cluster.
        self.disconnect()

    def disconnect(self) -> None:
        """Resets everything that belongs to a connection."""
        self.link: Optional[Link] = None
        self.ready = False
        self.knows_leader = False
        self.messages = Messages()
        self.slots: Dict[int, Slot] = {}
        self.slots_due = FOREVER  # At or before the earliest `due` of a slot.
        self.abandoned: Set[int] = set()  # The msgids of unanswered writes whose calls have ended.
        self.out: List[bytes] = []
        self.queued = self.written = 0  # Total bytes added to `out`, and total bytes passed to the link.
        self.next_msgid = 1
        self.hello_msgid = 0  # The msgid of the unanswered hello, or 0.
        self.token = ""  # The token with which the connection was opened.
        self.close_at = FOREVER  # If set, the token was replaced, and the connection gets no new calls.
        self.why_no_token = ""  # If set, replaces the message of the error `unauthorized`.
        self.shows_token = False  # The last hello that was sent contained the token.
        self.asked_at = self.heard_at = 0.0  # Time of the last hello, and of the last bytes received.

    def has_room(self) -> bool:
        return (len(self.slots) < CONNECTION_CALLS_MAX and self.close_at == FOREVER
                and self.queued - self.written < CONNECTION_BYTES_MAX)

    def send(self, request: Request, timeout_ms: int, call: Optional[Call], due: float) -> int:
        """Appends a copy to the output and returns its msgid."""
        msgid = self.next_msgid
        self.next_msgid = msgid % MSGID_MAX + 1
        data = request.copy(msgid, timeout_ms)
        self.out.append(data)
        self.queued += len(data)
        self.slots[msgid] = Slot(call, self.queued, due)
        if due < self.slots_due:
            self.slots_due = due
        return msgid

    def flush(self) -> None:
        if self.out and self.link and not self.link.is_full:
            data = b"".join(self.out)
            self.out.clear()
            self.written = self.queued
            self.link.write(data)


class Core:
    """A client without its sockets. The caller must update `now` before calling any method."""

    def __init__(self, addresses: Sequence[str], connect: Callable[[Node], Link], name: str,
                 connect_timeout: float, cluster: str = "",
                 reread_token: Callable[[], Optional[str]] = lambda: None) -> None:
        self.now = 0.0
        self.reread_token = reread_token
        self.connect = connect
        self.connect_timeout = connect_timeout
        self.hello = Request("hello", {"protocol": 1, "client": name})
        # In random order, so that requests for any node are spread over all nodes.
        self.nodes = [Node(one, given=True) for one in random.sample(addresses, len(addresses))]
        self.members: List[str] = []  # From the last hello that named a leader, until they are tried.
        self.leader: Optional[Node] = None
        self.cluster_id = ClusterId(cluster)
        self.epoch = 0  # The highest one seen in a hello.
        self.trouble: QuorderError = Unreachable("The call timed out before a node was reached.")
        self.has_outage = False  # No node responds, and this has been logged.
        # Since this time, calls have been waiting and no node has named a leader.
        self.leaderless_since = FOREVER
        self.lacks_leader = False  # The missing leader was logged.
        self.calls: Dict[Call, None] = {}
        self.bytes = 0
        self.queues: Dict[str, "OrderedDict[Call, None]"] = {}  # Calls to be sent, by destination.
        self.calls_due = FOREVER  # At or before the next time at which a call is due.
        self.nodes_due = 0.0  # The same for the nodes. A change of a node or of the leader resets it.
        self.was_idle = True  # There were no calls when `nodes_due` was computed.
        # For the `scoped_ids` of calls that ended with an unknown outcome: the time at which their copies
        # cease to be live.
        self.late: "OrderedDict[Tuple[str, str], float]" = OrderedDict()
        # When `late` is full, its oldest entry is dropped. This is the latest time of all dropped entries. It
        # applies to every id, because any id may have been dropped.
        self.late_dropped = 0.0

    # -- Calls -------------------------------------------------------------------------------------

    def begin(self, call: Call, is_limited: bool = True) -> None:
        """Starts a call. Its `done` will be called once, at the deadline at the latest. The limits do not
        apply to feeds and consumers, which have only a few calls in progress and must not end in an outage.
        """
        if is_limited and (len(self.calls) >= CALLS_MAX or self.bytes + call.request.size > BYTES_MAX):
            raise LocalOverloaded(f"{len(self.calls)} calls are in progress; wait for some of them.")
        self.calls[call] = None
        self.bytes += call.request.size
        if self.late and call.scoped_ids:
            call.live_until = max(self.late.get(one, 0.0) for one in call.scoped_ids)
            call.live_until = max(call.live_until, self.late_dropped)
            call.doubt = call.live_until > self.now
        if call.deadline < self.calls_due:
            self.calls_due = call.deadline
        if self.was_idle:
            self.nodes_due = 0.0
        # The call skips the queue unless turn() has work to do first.
        is_next = not self.queues and self.now < self.nodes_due and self.now < self.calls_due
        node = self.choose_node(call.to) if is_next and self.cluster_id.is_settled else None
        if node and node.has_room():
            self.send(call, node)
        else:
            self.enqueue(call)

    def end_call(self, call: Call, result: Any, error: Optional[QuorderError]) -> None:
        assert call.outcome is None, "a call ends once"
        if error:
            error.request_id = call.request_id
            error.request_ids = list(call.request_ids)
        if error and isinstance(error, NotFound):
            explain(error, call.request.params)
        elif call.results:
            self.explain_results(call)
        # recover() relies on the sequence of the next three lines.
        call.outcome = result, error
        call.done(result, error)
        del self.calls[call]
        self.bytes -= call.request.size
        if call.to in self.queues:
            self.queues[call.to].pop(call, None)

    @staticmethod
    def explain_results(call: Call) -> None:
        if not any(isinstance(one, NotFound) for one in call.results):
            return
        for one, operation in zip(call.results, call.request.params["operations"]):
            if isinstance(one, NotFound):
                explain(one, operation)

    def give_up(self, call: Call) -> None:
        """Ends a call that has no final answer."""
        if call.node:  # A copy has been sent, or may be sent at any moment.
            call.node.slots[call.msgid].call = None
            if call.is_write:
                call.node.abandoned.add(call.msgid)
            self.put_in_doubt(call)
        # Copied, because all calls of a lost connection share one error.
        error = copy(call.error or self.trouble)
        if not call.error and any(node.ready for node in self.nodes):
            error = Timeout("The call timed out before a node responded.")
        done_in_part = any(not isinstance(one, QuorderError) for one in call.results)
        if call.doubt or done_in_part:
            unknown = UnknownOutcome(
                "The outcome is unknown; retry the call with the same request id to find out."
                if call.request_ids else
                f"The outcome is unknown; check it before you retry the call. The last error: {error}")
            unknown.__cause__ = error
            unknown.results = [unknown if call.doubt and isinstance(one, QuorderError) else one
                               for one in call.results]
            self.remember_late(call)
            error = unknown
        self.end_call(call, None, error)

    def abandon(self, call: Call) -> None:
        """Ends a call for which its caller no longer waits. Its copies may still be executed."""
        if call in self.calls:
            if call.node and call.is_write and call.wait > 0:  # The node could still assign work to it.
                call.node.send(Request("wait.cancel", {"request": call.msgid}), 1000, None, FOREVER)
            self.give_up(call)

    def enqueue(self, call: Call) -> None:
        assert call in self.calls and call not in self.queues.get(call.to, ())
        call.node = call.not_before = None
        self.queues.setdefault(call.to, OrderedDict())[call] = None

    def rest(self, call: Call, until: float) -> None:
        """Repeats a call at the given time, or ends it now if its deadline comes first."""
        call.node = None
        if until >= call.deadline:
            self.give_up(call)
            return
        call.not_before = until
        self.calls_due = min(self.calls_due, until)

    def rest_a_while(self, call: Call, error: Optional[QuorderError] = None) -> None:
        """Repeats a call after the pause that the node has requested, or else after the back-off."""
        requested = error.details.get("retry_after_ms") if error else None
        if isinstance(requested, int):  # Up to 25% of jitter, so that the calls are not all repeated at once.
            wait = min(requested / 1000, RETRY_AFTER_MOST) * (1 + random.random() / 4)
        else:
            wait = judge.backoff(call.attempts, RETRY_LEAST, RETRY_MOST, random.random())
        call.attempts += 1
        self.rest(call, self.now + wait)

    def dispatch(self) -> None:
        """Sends the calls whose node is ready and has room."""
        for to, queue in list(self.queues.items()):
            while queue:
                node = self.choose_node(to)
                if node is None or not self.cluster_id.settle(self.now):
                    self.reject_if_wrong_cluster(to, queue)
                    break
                if not node.has_room():
                    break
                self.send(queue.popitem(last=False)[0], node)
            if not queue:
                del self.queues[to]

    def reject_if_wrong_cluster(self, to: str, queue: Iterable[Call]) -> None:
        why = self.cluster_id.rejection([one for one in self.nodes if to in (LEADER, ANY, one.address)])
        for call in list(queue) if why else ():
            call.error = WrongCluster(why)
            self.give_up(call)

    def send(self, call: Call, node: Node) -> None:
        assert call.node is None and node.ready, "one copy at a time, after the greeting"
        if call.fence and not call.fence.trusts(node):
            self.rest_a_while(call)
            return
        if call.fence and not call.fence.admits(node.epoch):
            self.end_call(call, None, Restored("The cluster was restored."))
            return
        left = call.deadline - self.now
        if 0 < call.wait >= left:
            # Less time than `wait` is left, because an earlier copy has used some or the call has been in the
            # queue. A node must not wait beyond the call's deadline: it could assign an order to a caller
            # that has already given up.
            call.wait = max(left, 0.0) / 2
            call.request = call.request.waiting(int(1000 * call.wait))
        timeout_ms = judge.copy_timeout_ms(call.copy_timeout, left - call.wait)
        call.copy_time = timeout_ms / 1000
        call.node = node
        call.sent_live = self.now < call.live_until
        due = self.now + call.wait + call.copy_time + ANSWER_GRACE
        call.msgid = node.send(call.request, timeout_ms, call, due)
        if due < self.nodes_due:
            self.nodes_due = due

    def put_in_doubt(self, call: Call) -> None:
        """Notes that the effect of the call's last copy is unknown."""
        if call.is_write:
            call.doubt = True
            call.live_until = max(call.live_until, judge.live_until(self.now, call.copy_time))

    def remember_late(self, call: Call) -> None:
        """Remembers the request ids of a call that ends while its copies are live. If the program repeats the
        call, no refusal is final until these copies have expired."""
        for one in call.scoped_ids if call.live_until > self.now else ():
            self.late[one] = max(call.live_until, self.late.pop(one, 0.0))
            if len(self.late) > LATE_MAX:
                self.late_dropped = max(self.late_dropped, self.late.popitem(last=False)[1])

    def answered(self, call: Call, node: Node, result: Any, error: Optional[QuorderError]) -> None:
        """Continues or ends a call after an answer."""
        errors = [error]
        if error is None and call.request_id is None and "results" in result:
            errors = self.take_results(call, result["results"])
        # The slot is removed only now. If the code above raises an exception for a malformed answer, lose()
        # still finds the slot and treats the copy as unanswered.
        del node.slots[call.msgid]
        live = call.sent_live and call.is_write
        if any(judge.is_doubtful(one) for one in errors):
            self.put_in_doubt(call)
        if isinstance(error, _NOT_LEADING) and not judge.is_scanning(error):
            self.suspect(node)
        call.error = error or next((one for one in errors if one), None)
        recognised = call.is_recognised and not any(judge.is_denied(one) for one in errors)
        unrecognised = call.is_write and call.doubt and not recognised
        verdict = max(judge.judge(one, live, unrecognised) for one in errors)
        is_unauthorized = any(isinstance(one, Unauthorized) for one in errors)
        if is_unauthorized and (retry_at := self.token_retry_at(call, node)) is not None:
            self.rest(call, retry_at)
        elif isinstance(error, PositionLost) and not self.knows_epoch():
            self.rest_a_while(call, error)
        elif call.fence and judge.is_scanning(error):  # A queue worker retries with a new time limit.
            self.end_call(call, None, error)
        elif verdict is Verdict.FINAL and not (error and call.results):
            self.end_call(call, call.results or result, error)
        elif verdict is Verdict.REDIRECTED and error:
            self.follow_redirect(call, error.details["leader"])
        elif verdict is Verdict.AGAIN_LATE:
            self.rest(call, call.live_until)
        elif verdict is Verdict.UNKNOWN:
            call.node = None
            self.give_up(call)
        else:
            self.rest_a_while(call, error)

    def token_retry_at(self, call: Call, node: Node) -> Optional[float]:
        """Reads the token file after `unauthorized`. If it has another token, replaces the connections.
        Returns when to repeat the call, or None if the answer is final."""
        token = None if call.has_new_token else self.reread_token()
        if token == "" and call.empty_reads < EMPTY_READS_MAX and self.now + 2 * EMPTY_PAUSE < call.deadline:
            call.empty_reads += 1
            return self.now + EMPTY_PAUSE
        if not token or token == node.token:
            return None
        call.has_new_token = True
        for one in self.nodes:
            if one.link and one.token != token:
                one.close_at = min(one.close_at, self.now + DRAIN)
        return self.now

    @staticmethod
    def take_results(call: Call, answers: List[Any]) -> List[Optional[QuorderError]]:
        """Updates the results of a batch that is not atomic, and returns the errors. An operation keeps its
        receipt, even if the answer to a later copy has none."""
        known = call.results or [None] * len(answers)
        call.results = [
            old if old is not None and not isinstance(old, QuorderError)
            else Receipt(new["receipt"]) if "receipt" in new else error_of(new["error"])
            for old, new in zip(known, answers)]
        return [one if isinstance(one, QuorderError) else None for one in call.results]

    def follow_redirect(self, call: Call, leader: str) -> None:
        self.learn_leader(leader)
        if self.leader and call.to is LEADER and call.redirects < REDIRECTS_MAX:
            call.redirects += 1
            self.enqueue(call)
        else:
            call.redirects = 0
            self.rest_a_while(call)

    # -- Nodes -------------------------------------------------------------------------------------

    def find_node(self, address: str) -> Optional[Node]:
        """Returns the node with that address, adding it if necessary. Returns None if there are too many
        nodes."""
        for node in self.nodes:
            if node.address == address:
                return node
        if len(self.nodes) >= NODES_MAX:
            unused = [one for one in self.nodes if not one.given and not one.link]
            if not unused:
                return None
            self.nodes.remove(unused[0])
        self.nodes_due = 0.0  # Makes turn() run again, which connects to the node.
        self.nodes.append(Node(address, given=False))
        return self.nodes[-1]

    def choose_node(self, to: str) -> Optional[Node]:
        """Returns the node to which a call should be sent now, or None if the call has to wait."""
        if to is LEADER and self.leader:
            if self.leader.ready:
                return self.leader
            if self.leader.failures == 0:
                return None  # The client is still connecting to the leader.
        if to not in (LEADER, ANY):
            node = self.find_node(to)
            return node if node and node.ready else None
        ready = [node for node in self.nodes if node.ready]
        good = [node for node in ready if node.knows_leader and self.now >= node.suspect_until]
        return next(iter(good or ready), None)

    def knows_epoch(self) -> bool:
        """Whether to trust an answer that a position of the feed is lost. A node with outdated data, from an
        older epoch, gives this answer too. To rule that out, the client must have tried all addresses, so
        that it knows the highest epoch, and a node must name a leader. The leader's own address may be
        unreachable for this client."""
        return (all(node.ready or node.failures for node in self.nodes)
                and any(node.ready and node.knows_leader for node in self.nodes))

    def learn_leader(self, address: Optional[str]) -> None:
        node = self.find_node(address) if address else None
        if node and self.now >= node.suspect_until:
            self.leader = node

    def watch_leader(self, leader: Optional[str]) -> None:
        """Logs once when calls are waiting because no node names a leader, and once when there is one
        again."""
        if leader or not self.calls:
            self.leaderless_since = FOREVER
        else:
            self.leaderless_since = min(self.leaderless_since, self.now)
        if leader and self.lacks_leader:
            self.lacks_leader = False
            _log.info("%s leads.", leader)
        elif self.now - self.leaderless_since >= LEADERLESS and not self.lacks_leader:
            self.lacks_leader = True
            _log.warning("No node knows a leader; calls that need one wait until their deadline.")

    def suspect(self, node: Node) -> None:
        """Handles a node whose answer suggests that it is not a working leader. For a while, the client does
        not accept it as the leader, even if other nodes name it."""
        node.suspect_until = self.now + SUSPECT
        if self.leader is node:
            self.leader = None

    def connected(self, node: Node, token: str = "") -> None:
        node.heard_at = self.now
        node.token = token
        self.send_hello(node, token)

    def send_hello(self, node: Node, token: str = "") -> None:
        """Sends hello. Only the first hello of a connection has the token, because the node remembers the
        client's identity."""
        self.nodes_due = 0.0
        node.asked_at = self.now
        node.shows_token = bool(token)
        hello = Request("hello", {**self.hello.params, "token": token}) if token else self.hello
        node.hello_msgid = node.send(hello, 1000, None, FOREVER)

    def refused(self, node: Node, error: QuorderError) -> None:
        """Handles an error as the answer to hello. Raises ValueError if the node must not be used."""
        if error.details.get("needs") == "tls":
            message = f"{node.address}: the node requires TLS; set ca_file."
            self.lose(node, Unreachable(message, {"settings": True}))
        elif node.shows_token:
            # The node has rejected the token, so hello is sent again without it. The node then rejects each
            # call with an error that gives the reason, which is clearer than a lost connection.
            self.send_hello(node)
        else:
            raise ValueError(f"it has rejected hello: {error}")

    def greeted(self, node: Node, hello: Any) -> None:
        """Handles the answer to hello. Raises ValueError if the node must not be used."""
        if not hello or hello["protocol"] != 1:
            raise ValueError("it does not support version 1 of the protocol")
        other_cluster = self.cluster_id.check(node, hello, self.nodes, self.now)
        if other_cluster:
            self.lose(node, ProtocolError(other_cluster), other_cluster)
            return
        node.other_cluster = ""
        node.epoch = hello["epoch"]
        if node.epoch < self.epoch:
            raise ValueError("it has the data from before the cluster was restored or recovered")
        self.epoch = node.epoch
        for one in self.nodes:
            if one.ready and one.epoch < self.epoch:
                self.lose(one, Unreachable(f"{one.address}: another node has a newer epoch."))
        node.hello_msgid = 0
        node.ready = True
        node.failures = 0
        node.is_unreachable = False
        if self.has_outage:
            self.has_outage = False
            _log.info("%s responds.", node.address)
        node.knows_leader = hello["leader"] is not None
        if self.leader is node and not node.knows_leader:
            self.leader = None
        self.learn_leader(hello["leader"])
        self.watch_leader(hello["leader"])
        if node.knows_leader:  # A node without a leader may have missed changes of the members.
            self.members = hello.get("members", self.members)
        if self.lacks_leader or any(one.given and one.failures for one in self.nodes):
            # The known nodes may be cut off, or an endpoint may have left the cluster. Try all members.
            for address in hello.get("members", ()):
                self.find_node(address)

    def received(self, node: Node, data: bytes | memoryview) -> None:
        node.heard_at = self.now
        try:
            for msgid, error, result in node.messages.feed(data):
                slot = node.slots.get(msgid)
                if slot is None:
                    raise ValueError("it responded to a request that was never sent")
                if error is None and slot.call and "results" not in result:  # A success is always final.
                    del node.slots[msgid]
                    self.end_call(slot.call, result, None)
                    continue
                self.nodes_due = 0.0
                if error and node.why_no_token and error[2]["code"] == "unauthorized":
                    error = (error[0], node.why_no_token, error[2])
                if slot.call:
                    self.answered(slot.call, node, result, error_of(error) if error else None)
                else:
                    del node.slots[msgid]
                    node.abandoned.discard(msgid)
                    if msgid == node.hello_msgid and error:
                        self.refused(node, error_of(error))
                    elif msgid == node.hello_msgid:
                        self.greeted(node, result)
                    if node.link is None:
                        return
        except (ValueError, KeyError, TypeError) as fault:
            self.lose(node, ProtocolError(f"{node.address} is not a node of this cluster: {fault}."))

    def lose(self, node: Node, error: QuorderError, other_cluster: str = "") -> None:
        """Closes a connection, or records that it has ended. A copy that was not passed to the link
        completely had no effect; every other copy is in doubt."""
        link, slots, written = node.link, node.slots, node.written
        assert written <= node.queued
        self.nodes_due = 0.0
        node.is_unreachable = not node.ready
        node.disconnect()
        if link:
            link.abort()
        node.other_cluster = other_cluster
        self.trouble = next((ProtocolError(one.other_cluster) for one in self.nodes if one.other_cluster),
                            error)
        if self.leader is node:
            self.leader = None
        node.connect_at = self.now + judge.backoff(node.failures, RECONNECT_LEAST, RECONNECT_MOST,
                                                   random.random())
        node.failures += 1
        if all(one.is_unreachable for one in self.nodes):  # They may all have left the cluster.
            while self.members:
                self.find_node(self.members.pop())
        if not self.has_outage and all(one.is_unreachable for one in self.nodes):
            self.has_outage = True
            _log.warning("No node responds; calls wait until their deadline. The last error: %s", error)
        for slot in slots.values():
            if slot.call:
                if slot.end <= written:
                    self.put_in_doubt(slot.call)
                slot.call.error = error
                self.rest_a_while(slot.call)

    # -- Time --------------------------------------------------------------------------------------

    def turn(self) -> float:
        """Does everything that is due, and sends requests. Returns when it must be called again."""
        now = self.now
        if now >= self.nodes_due:
            self.was_idle = not self.calls
            self.nodes_due = FOREVER
            due = min(map(self.check_node, self.nodes))
            self.nodes_due = min(self.nodes_due, due)
        if now >= self.calls_due:
            self.check_calls()
        if self.queues:
            self.dispatch()
        for node in self.nodes:
            if node.out:
                node.flush()
        due = self.nodes_due if self.nodes_due < self.calls_due else self.calls_due
        if not self.cluster_id.is_settled and now < self.cluster_id.wait_until:
            due = min(due, self.cluster_id.wait_until)
        return due if due > now + TICK else now + TICK

    def check_node(self, node: Node) -> float:
        """Connects, sends hello, or closes a connection that does not respond. Returns when to check
        again."""
        if node.link is None:
            if self.now < node.connect_at:
                return node.connect_at
            node.asked_at = self.now
            node.link = self.connect(node)
        if not node.ready:
            due = node.asked_at + self.connect_timeout
            trouble = f"{node.address}: the node did not respond to hello in time."
        elif node.close_at < FOREVER:
            due = node.close_at
            trouble = f"{node.address}: the token was rotated."
        elif node.hello_msgid:
            deposed = self.leader not in (None, node)
            due = max(node.heard_at, node.asked_at) + (DEPOSED_SILENCE if deposed else SILENCE)
            trouble = f"{node.address}: the node does not respond."
        else:
            pause = HELLO_IDLE if not self.calls else HELLO_BUSY if self.leader else HELLO_SEEKING
            due = node.asked_at + pause
            if self.now >= due:
                self.send_hello(node)
                return self.now + TICK
            trouble = ""
        if self.now >= node.slots_due:
            node.slots_due = min((slot.due for slot in node.slots.values()), default=FOREVER)
        if self.now >= min(due, node.slots_due):
            self.lose(node, Unreachable(trouble or f"{node.address}: a request got no response."))
            return node.connect_at
        return min(due, node.slots_due)

    def check_calls(self) -> None:
        """Ends the calls whose deadline has passed, and queues those whose back-off has ended."""
        self.calls_due = FOREVER
        for call in list(self.calls):
            if self.now >= call.deadline:
                self.give_up(call)
                continue
            if call.not_before is not None and self.now >= call.not_before:
                self.enqueue(call)
            self.calls_due = min(self.calls_due, call.deadline, call.not_before or FOREVER)

    # -- For a driver that runs only during calls --------------------------------------------------

    def first_copy(self, call: Call) -> Optional[bytes]:
        """If the client has no other work, returns the bytes that begin() would send to the leader. The
        driver may send them itself. Unless they succeed at once, it must then call adopt()."""
        node, now = self.leader, self.now
        if self.calls or self.queues or self.was_idle or call.wait or call.to is not LEADER:
            return None
        if not (node and node.ready and self.cluster_id.is_settled) or node.slots or node.close_at < FOREVER:
            return None
        if now >= self.nodes_due or now >= self.calls_due or now >= call.deadline:
            return None
        timeout_ms = judge.copy_timeout_ms(call.copy_timeout, call.deadline - now)
        return call.request.copy(node.next_msgid, timeout_ms)

    def adopt(self, call: Call) -> None:
        """Begins a call whose first_copy() has been sent. `now` must not have changed since then."""
        self.begin(call, is_limited=False)
        assert call.node
        call.node.out.clear()
        call.node.written = call.node.queued

    def pause(self) -> None:
        """Prepares for a time without calls and without turn(). No timer could then reset the connection to a
        stuck node, which might execute an abandoned write long after its timeout. So this resets it now."""
        for node in self.nodes:
            if node.abandoned:
                self.lose(node, Unreachable(f"{node.address}: a request got no response."))

    def resume(self) -> None:
        """Discards outdated knowledge. A node that has missed its regular hello must answer one before it
        gets a request, because a write to a dead connection would be in doubt."""
        for node in self.nodes:
            if self.now > node.asked_at + HELLO_IDLE:
                self.leaderless_since = FOREVER
                node.other_cluster = ""
                if node.ready and not node.hello_msgid:
                    node.ready = False
                    self.send_hello(node)

    def recover(self) -> None:
        """Restores a consistent state after an exception, such as KeyboardInterrupt, at any point of another
        method. All connections count as lost. The `done` of a call may receive the same result twice."""
        for node in self.nodes:
            if node.link:
                node.link.abort()
            node.disconnect()
        self.queues.clear()
        self.nodes_due = self.calls_due = 0.0
        for call in list(self.calls):
            if call.outcome:
                call.done(*call.outcome)
                del self.calls[call]
                continue
            if call.copy_time:
                self.put_in_doubt(call)
            self.enqueue(call)
        self.bytes = sum(call.request.size for call in self.calls)

    def close(self) -> None:
        """Ends all calls and connections."""
        for call in list(self.calls):
            call.error = Closed("The client was closed before the response arrived.")
            self.give_up(call)
        for node in self.nodes:
            if node.link:
                node.link.abort()
                node.disconnect()
