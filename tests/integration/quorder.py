"""Library of the integration tests: a client of the protocol, and clusters in which a test can cause
faults.

The client is written from include/PROTOCOL.md and uses only Debian's python3-msgpack. It shares no
code with libquorder or the server, so that a mistake in their encoder cannot remain hidden.

Two exceptions report failures. Refused is an error answer of a node. Gone means that the connection was
closed or that no answer came in time, so the outcome of the requests on this connection is unknown.
"""

import atexit
import collections
import hmac
import http.client
import itertools
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import msgpack

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests" / "support"))
from ports import reserve as reserve_ports  # noqa: E402

LOCAL = str(ROOT / "cluster" / "local")

# The size of the tests: `short` in tests/run, `default` with its option --thorough, `full` with --full.
SCALE = os.environ.get("QO_SCALE", "default")
BUILD = pathlib.Path(os.environ.get("QUORDER_BUILD", "build/release"))
if not BUILD.is_absolute():
    BUILD = ROOT / BUILD

# Failed assertions and reports of sanitizers. A node's log must not contain any of these.
FAULTS = re.compile(r"assert_failed|AddressSanitizer|LeakSanitizer|ThreadSanitizer|runtime error:|"
                    r"UndefinedBehaviorSanitizer")

IP_BIND_ADDRESS_NO_PORT = 24  # <linux/in.h>: connect() chooses the port, not bind().

# The first bytes of a link, which is a connection from one member to another. They are the start of this
# MessagePack request: [0, 1, "peer.link", [bin 8 ...
LINK_OPENING = b"\x94\x00\x01\xa9peer.link\x91\xc4"

# Errors after which Client repeats a request. If the request was already applied, its request id makes the
# repeat harmless.
TRY_AGAIN = {300, 301, 302, 303, 400}
# Errors that a correct node can return on a slow host, because there was an election or a link between
# members has not been reconnected yet.
UNSETTLED = {300, 301, 302, 303}
REPEATS_MAX = 9  # Of a check that elections have disturbed.
# Flags of quorderd for tests that are not about elections. The long election timeout prevents unwanted
# elections on slow hosts.
CALM = ("--election-ms", "3000")

# Time limit in seconds for everything that a test waits for. Even on a busy host, nothing takes
# longer. It is below the time limit of a whole test, so that a test can report what it has waited for.
HANG = 300.0 if SCALE == "full" else 200.0

# Time limit of a write in seconds. After a kill of all nodes, the leader first has to execute its
# log: 28 s with a debug build on two busy cores.
WRITE_SECONDS = 120.0


def scale(short, default, full):
    """Returns the argument that belongs to the current QO_SCALE."""
    return {"short": short, "default": default, "full": full}[SCALE]


def preloaded(name):
    """Returns the path of a library of tests/support for LD_PRELOAD.

    LD_PRELOAD cannot contain paths with spaces or colons. If the library has such a path, returns
    the path of a link to it."""
    path = BUILD / "tests" / "integration" / name
    if not re.search(r"[\s:]", str(path)):
        return path
    directory = pathlib.Path(tempfile.gettempdir()) / f"quorder-test-{os.getpid()}"
    # The directory exists already if the test has restarted itself with exec.
    directory.mkdir(mode=0o700, exist_ok=True)
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    link = directory / name
    link.unlink(missing_ok=True)
    link.symlink_to(path)
    return link


def seed():
    """Returns the random generator of a test, and prints its seed."""
    value = int(os.environ.get("QO_SEED", time.time_ns() % 2**63))
    print(f"seed {value}; to repeat this run, set QO_SEED={value}", flush=True)
    return random.Random(value)


class Refused(Exception):
    """An error answer of a node."""

    def __init__(self, error):
        self.number, self.text, self.details = error
        self.code = self.details["code"]
        super().__init__(f"{self.number} {self.code}: {self.text} {self.details}")


class Gone(Exception):
    """The connection was closed, or no answer came in time."""


class Unsettled(AssertionError):
    """A result that is correct only if there was an election, such as error 301 instead of another."""


class Connection:
    """A TCP connection to a node, for use by one thread. Requests can be pipelined."""

    tls = None  # A test with TLS sets the ssl.SSLContext of its connections here, before it opens them.

    def __init__(self, address, timeout=15.0):
        host, port = address.rsplit(":", 1)
        self.address = address
        self.timeout = timeout
        self.answers = {}
        self.notifications = collections.deque()
        self.last_id = 0
        self.unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
        try:
            self.socket = socket.create_connection((host, int(port)), timeout=timeout)
            if self.tls is not None:
                self.socket = self.tls.wrap_socket(self.socket, server_hostname=host)
        except OSError as error:
            raise Gone(f"{address}: {error}") from error
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.socket.close()

    def reset(self):
        """Closes the connection with a TCP reset, like a killed client."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        self.socket.close()

    def send_bytes(self, data):
        try:
            self.socket.sendall(data)
        except OSError as error:
            raise Gone(f"{self.address}: {error}") from error

    @staticmethod
    def encode(msgid, method, params):
        return msgpack.packb([0, msgid, method, [params]], use_bin_type=True)

    def send(self, method, params):
        """Sends a request. Returns its msgid, the number by which wait() finds the answer."""
        return self.send_many([(method, params)])[0]

    def send_many(self, requests):
        """Sends requests in a single write to the socket. Returns their msgids."""
        data = b""
        ids = []
        for method, params in requests:
            self.last_id += 1
            ids.append(self.last_id)
            data += self.encode(self.last_id, method, params)
        self.send_bytes(data)
        return ids

    def read_some(self, deadline):
        left = deadline - time.monotonic()
        if left <= 0:
            raise Gone(f"{self.address}: no answer in time")
        try:
            self.socket.settimeout(left)
            data = self.socket.recv(1 << 18)
        except OSError as error:
            raise Gone(f"{self.address}: {error}") from error
        if not data:
            raise Gone(f"{self.address}: closed by the node")
        self.unpacker.feed(data)
        for message in self.unpacker:
            if message[0] == 1:
                self.answers[message[1]] = message
            elif message[0] == 2:
                self.notifications.append(message[1:])
            else:
                raise AssertionError(f"a node sent {message!r}")

    def wait_any(self, ids, timeout=None):
        """Waits for the first answer to one of `ids`. Returns (id, error or None, result)."""
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        while True:
            for msgid in ids:
                if msgid in self.answers:
                    _, _, error, result = self.answers.pop(msgid)
                    return msgid, error, result
            self.read_some(deadline)

    def wait(self, msgid, timeout=None):
        _, error, result = self.wait_any([msgid], timeout)
        if error is not None:
            raise Refused(error)
        return result

    def call(self, method, **params):
        return self.wait(self.send(method, params))

    def notify(self, method, params):
        self.send_bytes(msgpack.packb([2, method, [params]]))

    def wait_notification(self, timeout=None):
        deadline = time.monotonic() + (self.timeout if timeout is None else timeout)
        while not self.notifications:
            self.read_some(deadline)
        return self.notifications.popleft()

    def read_to_end(self, timeout=HANG):
        """Reads until the node closes the connection. Returns the answers, and whether the node closed the
        connection within `timeout`."""
        deadline = time.monotonic() + timeout
        try:
            while True:
                self.read_some(deadline)
        except Gone as gone:
            closed = "closed by the node" in str(gone) or "reset" in str(gone)
        return [self.answers[k] for k in sorted(self.answers)], closed


class Client:
    """Sends each request to any of the nodes, and repeats it until the outcome is known.

    Writes without a request id get one, so that they are applied only once.
    """

    # How often a request of any client had an unknown outcome and was sent again. The receipt (the result
    # of a successful write) of such a request may be marked as a repeat.
    lost = 0
    made_ids = itertools.count(1)

    def __init__(self, addresses, rng=None):
        self.addresses = list(addresses)
        self.rng = rng or random.Random(0)
        self.connection = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def connect(self):
        if self.connection is None:
            self.connection = Connection(self.rng.choice(self.addresses))
        return self.connection

    @classmethod
    def with_request_ids(cls, method, params):
        def named(one):
            return dict({"request_id": f"made-{next(cls.made_ids)}"}, **one)

        if method == "order.batch" and not params["atomic"]:
            return dict(params, operations=[named(one) for one in params["operations"]])
        if method in ("order.create", "order.transition", "order.batch"):
            return named(params)
        return params

    def call(self, method, within=WRITE_SECONDS, **params):
        """Returns the result, or raises Refused after a final rejection."""
        params = self.with_request_ids(method, params)
        deadline = time.monotonic() + within
        unanswered_until = 0.0
        while True:
            sent = time.monotonic()
            lifetime = params.get("timeout_ms", 5000) / 1000 + 0.2
            try:
                return self.connect().call(method, **params)
            except Gone:
                Client.lost += 1
                unanswered_until = sent + lifetime
                self.close()
            except Refused as refused:
                if refused.number not in TRY_AGAIN:
                    # An earlier copy of this request that got no answer can still be applied until its
                    # timeout. So the rejection is final only after that time.
                    if time.monotonic() >= unanswered_until:
                        raise
                    unanswered_until = min(unanswered_until, time.monotonic() + lifetime)
                elif refused.details["applied"] is None:
                    Client.lost += 1
                    unanswered_until = sent + lifetime
                self.close()
            if time.monotonic() > deadline:
                raise AssertionError(f"{method} {params}: outcome unknown after {within} s")
            pause(0.05)


def one_of_many(address, timeout):
    """Connects from a random loopback address, for tests that open thousands of connections. The
    port of a closed connection stays in use for a minute, and 127.0.0.1 would run out of ports."""
    connection = socket.socket()
    connection.settimeout(timeout)
    connection.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
    connection.bind((f"127.1.{random.randrange(256)}.{random.randrange(1, 255)}", 0))
    connection.connect(address)
    return connection


def settled(connection, msgid, method, params):
    """Waits for the answer to a request. If there was an election, repeats the request. So a write must
    have a request id."""
    try:
        return connection.wait(msgid)
    except Refused as refused:
        if refused.number not in UNSETTLED:
            raise
        Client.lost += refused.details["applied"] is None
    with Client([connection.address]) as client:
        return client.call(method, **params)


def pause(seconds):
    """Sleeps between two checks of a condition. A test must not rely on the length of the pause."""
    threading.Event().wait(seconds)


def eventually(check, within=HANG, what="the expected state"):
    """Calls `check` until it returns a true value, and returns that value."""
    deadline = time.monotonic() + within
    while True:
        value = check()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"timeout after {within} s: {what}")
        pause(0.05)


class Cluster:
    """A cluster that the script cluster/local has started on free ports, in a new directory below run/."""

    def __init__(self, name, nodes=3, flags=(), environment=""):
        self.begin(name, nodes)
        self.flags = list(flags)
        self.environment = dict(
            os.environ,
            QUORDER_WAIT=os.environ.get("QUORDER_WAIT", str(int(HANG / 2))),
            QUORDER_BUILD=str(BUILD),
            QUORDER_POINTER=str(self.directory / "pointer"),
            QUORDER_NODE_ENV=environment,
        )
        self.base = reserve_ports()
        done = self.run("start", "--nodes", str(nodes), "--base-port", str(self.base),
                        *(["--", *self.flags] if self.flags else []), check=False)
        if done.returncode != 0:
            self.end()
            raise AssertionError(f"cluster/local start: {done.stdout}{done.stderr}{self.logs()}")

    def begin(self, name, nodes):
        """Creates an empty directory, and sets the fields that describe the members."""
        self.directory = ROOT / "run" / f"test-{name}-{os.getpid()}"
        self.nodes = nodes
        self.joined = {}  # Processes of nodes that joined later, by number.
        self.moved = {}  # New addresses of nodes that have moved, by number.
        self.left = set()  # Numbers of removed nodes.
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir(parents=True)

    def run(self, *words, check=True, environment=None):
        words = list(words)
        line = [LOCAL, words[0], "--data", str(self.directory), *words[1:]]
        done = subprocess.run(line, env=dict(self.environment, **(environment or {})),
                              capture_output=True, text=True, timeout=HANG, check=False)
        if check and done.returncode != 0:
            raise AssertionError(f"{' '.join(line)}: {done.stdout}{done.stderr}")
        return done

    def logs(self, lines=15):
        text = ""
        for n in self.all():
            path = self.log(n)
            if path.exists():
                text += f"\n-- {path}\n"
                text += "\n".join(path.read_text(errors="replace").splitlines()[-lines:])
        return text

    def log(self, n):
        return self.directory / f"node-{n}.log"

    def data(self, n):
        return self.directory / f"node-{n}"

    def pid(self, n):
        return int((self.directory / f"node-{n}.pid").read_text())

    def all(self):
        return sorted({*range(1, self.nodes + 1), *self.joined} - self.left)

    def run_joined(self, n, *words):
        """Starts node n directly, without the script cluster/local. end() kills the process."""
        with open(self.log(n), "a", encoding="utf-8") as log:
            self.joined[n] = subprocess.Popen(
                [BUILD / "src" / "server" / "quorderd", *words, "--data", str(self.data(n)),
                 *self.flags], stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        (self.directory / f"node-{n}.pid").write_text(str(self.joined[n].pid))

    def join(self, n, *words):
        """Adds node n to the cluster, and waits until it answers."""
        members = ",".join(self.addresses())
        self.run_joined(n, "join", "--listen", self.address(n), "--from", members, *words)
        eventually(lambda: self.answers(n), what=f"node {n} answers")

    def answers(self, n):
        try:
            return self.call(n, "ping") is not None
        except (Gone, OSError):
            if n in self.joined and self.joined[n].poll() is not None:
                raise AssertionError(f"node {n} has ended: {self.log(n).read_text()[-2000:]}") from None
            return False

    def members(self, asked=None):
        """Returns the members by id, as the leader or the node `asked` reports them."""
        status = self.status(asked or self.leader())
        return {member["id"]: member for member in status["members"]}

    def others(self, n):
        return [m for m in self.all() if m != n]

    def address(self, n):
        return self.moved.get(n, f"127.0.0.1:{self.base + n}")

    def addresses(self):
        return [self.address(n) for n in self.all()]

    def number(self, address):
        return next((n for n, place in self.moved.items() if place == address),
                    int(address.rsplit(":", 1)[1]) - self.base)

    def connect(self, n, timeout=15.0):
        return Connection(self.address(n), timeout)

    def client(self, rng=None):
        return Client(self.addresses(), rng)

    def at(self, n):
        """Returns a client that uses only node n."""
        return Client([self.address(n)])

    def call(self, n, method, **params):
        """Sends a request once, on a new connection."""
        with self.connect(n) as connection:
            return connection.call(method, **params)

    def status(self, n):
        """Returns cluster.status of node n. If access control is on, asks as root, for which the cluster's
        secret must be in the file `secret` of its directory."""
        with self.connect(n) as connection:
            try:
                return connection.call("cluster.status")
            except Refused as refused:
                if refused.number != 102:
                    raise
            at = int(time.time())
            secret = (self.directory / "secret").read_bytes().removesuffix(b"\n")
            proof = hmac.new(secret, f"quorder root {at}".encode(), "sha256").hexdigest()
            connection.call("hello", token=f"root.{at}.{proof}")
            return connection.call("cluster.status")

    def leader(self, among=None, within=HANG):
        """Waits until all nodes in `among` (default: all nodes) report the same leader. The leader must be
        one of these nodes, and must answer reads. Returns the leader's number."""
        among = list(among or self.all())

        def named():
            try:
                names = {self.call(n, "hello")["leader"] for n in among}
            except (Gone, Refused):
                return None
            name = names.pop() if len(names) == 1 else None
            if name is None or self.number(name) not in among:
                return None
            try:
                self.call(self.number(name), "order.get", id="no such order", timeout_ms=500)
            except Gone:
                return None
            except Refused as refused:
                # Error 200 is `not_found`. Error 102 means that the read needs a token.
                return self.number(name) if refused.number in (102, 200) else None
            raise AssertionError("this order should not exist")

        return eventually(named, within, "a leader that all nodes agree on")

    def outlast(self, n, ms):
        """Returns when a timer of `ms` has expired in node n, and so have all its earlier timers. Unlike a
        pause of the test, this also holds for a node that a busy host has not let run."""
        with self.connect(n, HANG) as connection:
            _, error, _ = connection.wait_any([connection.send("order.get", {
                "id": "-", "consistency": "local", "min_seq": 2**50, "timeout_ms": ms})])
        assert error and error[2]["code"] == "timeout", error

    def term(self):
        """Returns the term of the leader. Each election begins a new one."""
        return self.status(self.leader())["term"]

    def repeat_after_elections(self, check):
        """Runs `check`, which needs the same leader from start to finish, and returns its result. Runs it
        again if there was an election meanwhile, and `check` has raised Unsettled or one of the errors
        UNSETTLED. Any other failure is final, because an election must not cause wrong results. `check`
        receives the number of earlier attempts, and must not cause an election itself."""
        for turn in itertools.count():
            term = self.term()
            try:
                return check(turn)
            except (Refused, Unsettled) as error:
                if isinstance(error, Refused) and error.number not in UNSETTLED:
                    raise
                if turn == REPEATS_MAX or self.term() == term:
                    raise
                print(f"repeating {check.__name__} after an election in term {term}: {error}", flush=True)
        return None

    def kill(self, n):
        if n in self.joined:
            self.joined[n].kill()
            self.joined[n].wait()
            return
        self.run("kill", str(n))

    def kill_at_once(self, numbers):
        """Kills several nodes at the same time, and waits until they have ended."""
        for n in numbers:
            os.kill(self.pid(n), signal.SIGKILL)
        for n in numbers:
            self.kill(n)

    def suspend(self, numbers):
        """Stops several nodes with SIGSTOP at the same time. `cluster/local pause` is not enough: it stops
        only one node, and on a slow host the other nodes could elect a leader before the next node is
        stopped."""
        for n in numbers:
            os.kill(self.pid(n), signal.SIGSTOP)
        eventually(lambda: all(self.state(n) == "T" for n in numbers),
                   what=f"stopped processes of nodes {numbers}")

    def resume(self, numbers):
        for n in numbers:
            os.kill(self.pid(n), signal.SIGCONT)

    def restart(self, n, *flags):
        if n in self.joined:
            self.run_joined(n, *flags)
            eventually(lambda: self.answers(n), what=f"node {n} answers")
            return
        self.run("restart", str(n), *(["--", *flags] if flags else []))

    def start(self):
        self.run("start")

    def stop(self):
        self.run("stop")

    def end(self):
        """Stops all processes of the cluster."""
        for process in self.joined.values():
            process.kill()
            process.wait()
        self.run("stop", check=False)

    def state(self, n):
        """Returns the state of the process of node n (R, S, D, T, Z ...), or None if it has ended."""
        try:
            with open(f"/proc/{self.pid(n)}/stat", encoding="ascii") as file:
                return file.read().split()[2]
        except (FileNotFoundError, ProcessLookupError):
            return None

    def ended(self, n):
        """Returns whether the process of node n has ended, including its last thread. Until then
        it may hold the port and the directory."""
        try:
            return self.state(n) in (None, "Z") and len(os.listdir(f"/proc/{self.pid(n)}/task")) == 1
        except FileNotFoundError:
            return True

    def rss(self, n):
        """Returns the resident memory of node n in bytes."""
        pages = (pathlib.Path("/proc") / str(self.pid(n)) / "statm").read_text().split()[1]
        return int(pages) * os.sysconf("SC_PAGE_SIZE")

    def ask_http(self, n, path, method="GET", body=None):
        """Sends an HTTP request to node n. Returns the status and the body."""
        connection = http.client.HTTPConnection(self.address(n), timeout=HANG)
        connection.request(method, path, body)
        answer = connection.getresponse()
        text = answer.read().decode()
        connection.close()
        return answer.status, text

    def metric(self, n, name):
        """Returns the value of a metric, or 0 if node n does not report it. `name` includes the labels."""
        for line in self.ask_http(n, "/metrics")[1].splitlines():
            if line.startswith(name + " "):
                return float(line.rsplit(" ", 1)[1])
        return 0

    def digests(self, within=HANG):
        """Waits until all nodes have executed the log up to the same index. Returns the index, and the
        digest (hash) of their state at that index. Fails if the digests differ."""

        def same():
            try:
                found = [self.status(n)["digest"] for n in self.all()]
            except (Gone, Refused):
                return None
            if len({d["index"] for d in found}) != 1:
                return None
            values = {d["value"] for d in found}
            assert len(values) == 1, f"digests differ: {found}"
            return found[0]["index"], values.pop()

        return eventually(same, within, "the same log index on all nodes")

    def caught_up(self, within=HANG):
        """Waits until every node has executed all entries that any node had executed at the time of the
        call."""

        def indexes():
            try:
                return [self.status(n)["digest"]["index"] for n in self.all()]
            except (Gone, Refused):
                return None

        want = max(eventually(indexes, within, "an answer of all nodes"))
        eventually(lambda: min(indexes() or [0]) >= want, within, f"log index {want} on all nodes")

    def history(self, n, order, **params):
        """Returns all events of an order from node n."""
        events = []
        with self.at(n) as client:
            while True:
                page = client.call("order.history", id=order, from_version=len(events) + 1,
                                   limit=1000, **params)
                events += page["events"]
                if not page["more"]:
                    return events

    def feed(self, n, **params):
        """Returns all events of the feed from node n."""
        events, next_seq = [], 0
        with self.connect(n) as connection:
            while True:
                page = connection.call("feed.read", from_seq=next_seq, limit=1000, **params)
                events += page["events"]
                next_seq = page["next_seq"]
                if next_seq > page["high_seq"]:
                    return events


class TemporaryNode(Cluster):
    """A node whose time moves only with advance(). It cannot restart."""

    START = 1_767_225_600_000_000  # 2026-01-01T00:00:00Z

    def __init__(self, name, nodes=1, flags=(), environment=""):
        assert nodes == 1 and not environment
        self.begin(name, 1)
        with open(self.log(1), "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                [BUILD / "src" / "server" / "quorderd", "--dev", "--temporary", "--listen", "127.0.0.1:0",
                 "--clock", "2026-01-01T00:00:00Z", *flags],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
                env=dict(os.environ, TMPDIR=str(self.directory)))
        (self.directory / "node-1.pid").write_text(str(self.process.pid))
        with self.process.stdout as output:
            line = output.readline()
        assert line.startswith("listening "), self.logs()
        self.moved[1] = line.split()[1]
        self.base = 0

    def data(self, n):
        return next(self.directory.glob("quorder-*"))

    def advance(self, seconds):
        with self.connect(1, HANG) as connection:
            return connection.call("clock.advance", by_ms=round(seconds * 1000), timeout_ms=60_000)

    def end(self):
        self.process.stdin.close()
        assert self.process.wait(HANG) == 0, self.logs()


class Test(unittest.TestCase):
    """Base class of tests. All tests of a class use one cluster. If a test fails, the cluster's
    directory is kept."""

    make_cluster = Cluster
    nodes = 3
    flags = ()
    environment = ""
    machines = ()
    cluster = None

    @classmethod
    def setUpClass(cls):
        cls.rng = seed()
        cls.cluster = cls.make_cluster(cls.__name__, cls.nodes, cls.flags, cls.environment)
        cls.addClassCleanup(cls.end_cluster)
        client = cls.cluster.client(cls.rng)
        for source in cls.machines:
            client.call("machine.put", source=source)
        client.close()

    @classmethod
    def end_cluster(cls):
        cls.cluster.end()
        for n in cls.cluster.all():
            lines = cls.cluster.log(n).read_text(errors="replace").splitlines()
            for place, line in enumerate(lines):
                if FAULTS.search(line):
                    raise AssertionError(f"node {n}, see {cls.cluster.log(n)}:\n"
                                         + "\n".join(lines[place:place + 60]))
        if getattr(cls, "all_passed", True):
            shutil.rmtree(cls.cluster.directory, ignore_errors=True)
        else:
            print(f"the data and logs of the nodes are in {cls.cluster.directory}", flush=True)

    def run(self, result=None):
        before = len(result.failures) + len(result.errors)
        self.lost_before = Client.lost
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            type(self).all_passed = False
            print(self.cluster.logs(), flush=True)

    def refused(self, number, call, *arguments, **params):
        """Checks that a call is rejected with error `number`. Returns the details of the error.

        If the call fails with an error that an election can cause (UNSETTLED), it is repeated, unless
        `number` itself is such an error.
        """
        def outcome():
            try:
                result = call(*arguments, **params)
            except Refused as refused:
                if refused.number in UNSETTLED and number not in UNSETTLED:
                    return None
                return refused
            raise AssertionError(f"{number} expected, but {arguments} {params} gave {result}")

        refused = eventually(outcome, what=f"error {number} for {arguments} {params}")
        if refused.number != number and refused.number in UNSETTLED:
            raise Unsettled(f"{number} expected, but {arguments} {params} gave {refused}")
        self.assertEqual(refused.number, number, f"{refused} for {arguments} {params}")
        self.assertLessEqual(len(refused.text.encode()), 200)
        self.assertIn("applied", refused.details)
        return refused.details

    def first(self, receipt):
        """Checks that a receipt is not marked as a repeat, and returns the receipt. Skips the check if a
        request of this test had an unknown outcome, because the client has then repeated that request."""
        if Client.lost == self.lost_before:
            self.assertFalse(receipt["replayed"], receipt)
        return receipt


# -- Definitions -----------------------------------------------------------------------------------

# A machine with two states that lead to each other, so that an order can receive any number of events.
TOGGLE = """
machine: toggle
version: 1
initial: A
attributes:
  note: {type: string}
states:
  A: {}
  B: {}
events:
  go:   {from: A, to: B, accepts: [note]}
  back: {from: B, to: A, accepts: [note]}
"""

# A machine with attributes of every type, and with rules that tests violate.
PARCEL = """
machine: parcel
version: 1
initial: NEW
attributes:
  owner:  {type: string, required: true, immutable: true}
  code:   {type: string, required: true, immutable: true, unique: true}
  note:   {type: string}
  size:   {type: integer}
  weight: {type: number}
  fragile: {type: boolean}
  due:    {type: timestamp}
  kind:   {type: enum, values: [SMALL, LARGE]}
  extra:  {type: map}
  many:   {type: list}
states:
  NEW:   {}
  READY: {has: [size]}
  GONE:  {final: true}
  LOST:  {final: true}
events:
  ready: {from: NEW, to: READY, requires: [size], accepts: [note, kind, weight, fragile, due]}
  mark:  {from: [NEW, READY], accepts: [note, kind, size, owner, extra, many]}
  leave: {from: READY, to: GONE, accepts: [note]}
  lose:  {from: [NEW, READY], to: LOST}
"""


def toggle_event(version):
    """Returns the event that leads to `version` of an order of machine `toggle`."""
    return "go" if version % 2 == 0 else "back"


# -- Load with checks ------------------------------------------------------------------------------


class Walker(threading.Thread):
    """A thread that sends events to its own `toggle` orders, and remembers every receipt.

    Each event has its own request id and the expected version, and is repeated until its outcome is
    known. So a rejection means that an acknowledged event was lost, or that one was applied twice.
    """

    def __init__(self, cluster, name, orders, rng_seed, window=32):
        super().__init__(name=name)
        self.rng = random.Random(rng_seed)
        self.client = cluster.client(self.rng)
        # For each order, the list of its receipts. The receipt of version v is at index v - 1.
        self.steps = {f"{name}-{i}": [] for i in range(orders)}
        self.window = window
        self.acknowledged = 0
        self.fault = None
        self.ending = threading.Event()

    def request(self, order):
        version = len(self.steps[order]) + 1
        params = {"id": order, "request_id": f"{order}/{version}", "timeout_ms": 5000}
        if version == 1:
            return "order.create", dict(params, machine="toggle")
        return "order.transition", dict(params, event=toggle_event(version),
                                        expect_version=version - 1)

    def note(self, order, receipt):
        version = len(self.steps[order]) + 1
        if receipt["version"] != version or receipt["id"] != order:
            raise AssertionError(f"{order} version {version} was answered {receipt}")
        self.steps[order].append(receipt)
        self.acknowledged += 1

    def round(self):
        orders = self.rng.sample(sorted(self.steps), min(self.window, len(self.steps)))
        unknown = set(orders)
        try:
            connection = self.client.connect()
            ids = connection.send_many([self.request(order) for order in orders])
            for order, msgid in zip(orders, ids):
                try:
                    self.note(order, connection.wait(msgid))
                    unknown.discard(order)
                except Refused as refused:
                    if refused.number not in TRY_AGAIN:
                        raise AssertionError(f"{self.request(order)} was refused: {refused}")
        except Gone:
            self.client.close()
        for order in sorted(unknown):
            method, params = self.request(order)
            try:
                self.note(order, self.client.call(method, **params))
            except Refused as refused:
                raise AssertionError(f"{method} {params} was refused: {refused}") from refused

    def run(self):
        try:
            while not self.ending.is_set():
                self.round()
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()

    def finish(self):
        self.ending.set()
        self.join(HANG)
        if self.is_alive():
            raise AssertionError(f"{self.name} does not end")
        if self.fault:
            raise self.fault

    def check(self, cluster, n):
        """Checks that the histories on node n have every acknowledged event once, and no others."""
        seq = max((s[-1]["seq"] for s in self.steps.values() if s), default=0)
        with cluster.connect(n, 60.0) as connection:
            for order, receipts in self.steps.items():
                if not receipts:
                    continue
                events, params = [], {"consistency": "local", "min_seq": seq, "limit": 1000,
                                      "timeout_ms": 50000}
                while True:
                    page = connection.call("order.history", id=order,
                                           from_version=len(events) + 1, **params)
                    events += page["events"]
                    if not page["more"]:
                        break
                found = [(e["version"], e["seq"], e["at"], e["request_id"]) for e in events]
                want = [(r["version"], r["seq"], r["at"], f"{order}/{r['version']}")
                        for r in receipts]
                assert found == want, f"node {n}, {order}: {difference(found, want)}"


def load(walkers, count):
    """Waits until `count` more writes are acknowledged. Raises the exception of a walker that
    has failed."""
    begin = sum(w.acknowledged for w in walkers)
    eventually(
        lambda: sum(w.acknowledged for w in walkers) - begin >= count
        or any(w.fault for w in walkers), what=f"{count} acknowledged writes")
    for walker in walkers:
        if walker.fault:
            raise walker.fault


def difference(found, want):
    for place, (a, b) in enumerate(zip(found, want)):
        if a != b:
            return f"at {place}: history has {a}, receipt has {b}"
    return f"{len(found)} events and {len(want)} receipts; last {found[-1:]} and {want[-1:]}"


def check_feed(events):
    """Checks that the events are numbered 1, 2, 3 ... in their field `seq`, without a gap or a repeat."""
    seqs = [e["seq"] for e in events]
    assert seqs == list(range(1, len(seqs) + 1)), "the feed has a gap or a repeat"


def main():
    # A test stops at its first failure, because later results with a damaged cluster are meaningless.
    # Warnings about open sockets are ignored, because the end of the process closes the sockets.
    unittest.main(verbosity=2, buffer=False, failfast=True, warnings="ignore")


if __name__ == "__main__":
    sys.exit("this file is a library; run one of the *_test.py files")
