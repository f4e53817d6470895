"""Helpers for the tests of quorder-relay."""

import collections
import contextlib
import functools
import gzip
import hashlib
import hmac
import itertools
import json
import os
import re
import signal
import time
import urllib.error
import urllib.request

import harness
from harness import BUILD, HANG, ROOT, processes

# QO_RELAY selects the relay of another build, such as one with sanitizers.
PROGRAM = ROOT / os.environ.get("QO_RELAY", BUILD / "tools/relay/quorder-relay")
QUORDERD, QUORDERCTL = BUILD / "src/server/quorderd", BUILD / "tools/ctl/quorderctl"
TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

PARCEL = """
machine: parcel
version: 1
initial: OPEN
attributes:
  to: {type: string, personal: true}
  note: {type: string}
  due: {type: timestamp}
  weight: {type: number}
states: {OPEN: {}, SENT: {final: true}}
events:
  edit: {from: OPEN, accepts: [note, due]}
  send: {from: OPEN, to: SENT}
"""

# `key` is the key in Kafka or the routing key, and `id` the header ce_id or the message_id.
Message = collections.namedtuple("Message", "body key headers id", defaults=(None, None, None))


def eventually(check, what="the expected state"):
    """Like harness.eventually(), but fails at once if a relay has crashed."""
    def checked():
        for relay in Relay.running:
            assert (relay.process.poll() or 0) >= 0 and not harness.FAULTS.search(relay.log()), relay.log()
        return check()
    return harness.eventually(checked, int(os.environ.get("QUORDER_WAIT", HANG)), what)


def dying_with_parent(line):
    return ["setpriv", "--pdeathsig", "KILL", *map(str, line)]


class Relay:
    """A process of quorder-relay. It can be started again with the same arguments."""

    numbers = itertools.count(1)
    running = set()

    def __init__(self, cluster, *arguments, token_file="", watched=False, with_clock=False, program=PROGRAM):
        self.port = cluster.base + 11  # For --metrics-listen; one relay at a time can use it.
        if watched:
            arguments += ("--metrics-listen", f"127.0.0.1:{self.port}")
        self.line = dying_with_parent([program, *arguments])
        self.environment = dict(os.environ, QUORDER_ENDPOINTS=",".join(cluster.addresses()),
                                QUORDER_TOKEN_FILE=str(token_file))
        self.path = cluster.directory / f"relay-{next(self.numbers)}.log"
        if with_clock:
            self.environment.update(
                LD_PRELOAD=str(harness.preloaded("late_clock.so")),
                QO_MINUTE_FILE=str(self.path.with_suffix(".minute")),
                ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        self.start()

    def pass_minute(self):
        """Moves the relay's clock, once. Needs `with_clock`."""
        self.path.with_suffix(".minute").touch()

    def reach_only(self, cluster, member):
        """From the next start on, the relay cannot connect to the other members."""
        ports = [cluster.address(n).split(":")[1] for n in cluster.others(member)]
        self.environment.update(
            LD_PRELOAD=str(harness.preloaded("unreachable_ports.so")),
            QO_UNREACHABLE_PORTS=f",{','.join(ports)},",
            ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")

    @contextlib.contextmanager
    def suspended(self):
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def start(self):
        self.size_at_start = self.path.stat().st_size if self.path.exists() else 0
        self.process = harness.Process(self.line, env=self.environment, log=self.path, server=True)
        self.running.add(self)

    def log(self):
        return self.path.read_text(errors="replace")

    def says(self, text):
        """Waits for a line of the log."""
        def check():
            ended = self.process.poll() is not None
            assert not ended or text in self.log(), f"the relay ended without {text!r}:\n{self.log()}"
            return text in self.log()
        eventually(check, what=f"{text!r} in {self.path}")

    def get(self, path, method="GET"):
        """Returns the status and the body. The status is 0 while the relay does not listen."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=HANG) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except urllib.error.URLError:
            return 0, ""

    def metric(self, name, label=""):
        found = re.search(rf"^quorder_relay_{name}{{.*{label}.*}} (.+)$", self.get("/metrics")[1], re.M)
        return found and float(found[1])

    def wait_until_ready(self):
        eventually(lambda: self.get("/readyz") == (200, "ok\n"), what="a ready relay")

    def fails(self, text, status=1):
        self.process.expect_exit(status)
        assert self.process.wait(HANG) == status and text in self.log(), self.log()

    def stop(self, may_be_unfinished=False):
        """Without its broker, a relay cannot finish the work that it has begun, and exits with status 1."""
        eventually(lambda: self.path.stat().st_size > self.size_at_start, what="the relay handles signals")
        if may_be_unfinished:
            self.process.expect_exit(1)
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(HANG)
        is_unfinished = status == 1 and "stopped with unfinished work" in self.log().splitlines()[-1]
        assert status == 0 or (may_be_unfinished and is_unfinished), self.log()

    def kill(self):
        self.running.discard(self)
        self.process.kill()
        self.process.wait()

    def restart(self):
        assert self.process.poll() is None, self.log()
        self.kill()
        self.start()

    def end(self):
        self.kill()
        processes.check([self.process])


def archive_files(path):
    return sorted(path.glob("*/*.jsonl.gz"), key=lambda file: file.name)


def read_archive(path):
    """Returns the events of all files, after checking their names."""
    events = []
    for file in archive_files(path):
        lines = [json.loads(line) for line in gzip.decompress(file.read_bytes()).splitlines()]
        day = time.strftime("%Y-%m-%d", time.gmtime(lines[0]["at"] // 10**6))
        assert file == path / day / f"{lines[0]['seq']:020}-{lines[-1]['seq']:020}.jsonl.gz", file
        events += lines
    return events


def archived_seq(path):
    return max((int(re.split("[-.]", file.name)[1]) for file in archive_files(path)), default=0)


class Test(harness.Test):
    """Has a cluster with a secret, so that a test can turn access control on."""

    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    nodes = 1
    machines = (harness.TOGGLE, PARCEL)
    program = PROGRAM

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.client = cls.cluster.client(cls.rng)

    def call(self, method, **params):
        return self.client.call(method, **params)

    def relay(self, *arguments, **options):
        relay = Relay(self.cluster, *arguments, program=self.program, **options)
        self.addCleanup(relay.end)
        return relay

    def file(self, name, text):
        path = self.cluster.directory / name
        path.write_text(text)
        return path

    def feed(self, **params):
        """Returns all events that have been acknowledged."""
        return self.cluster.feed(self.cluster.leader(), **params)

    def create(self, order, machine="parcel", **params):
        return self.call("order.create", id=order, machine=machine, **params)["seq"]

    def kill_leader(self):
        """Kills the leader, and starts it again when another member leads."""
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.leader(self.cluster.others(leader))
        self.cluster.restart(leader)

    def as_root(self, method, **params):
        at = int(time.time())
        secret = (self.cluster.directory / "secret").read_bytes().removesuffix(b"\n")
        proof = hmac.new(secret, f"quorder root {at}".encode(), "sha256").hexdigest()
        with self.cluster.connect(self.cluster.leader()) as connection:
            connection.call("hello", token=f"root.{at}.{proof}")
            return connection.call(method, **params)

    def principal(self, name, *may, **params):
        """Creates or changes a principal. Returns the file with its token."""
        token = f"token-of-{name}-0123456789abcdef"
        self.as_root("access.put", name=name, may=may, tokens=[hashlib.sha256(token.encode()).hexdigest()],
                     **params)
        return self.file(f"{name}.token", token + "\n")

    def turn_access_on(self):
        self.principal("administrator", "admin")
        self.as_root("access.set", enabled=True)
        self.addCleanup(self.as_root, "access.set", enabled=False)

    def restore(self):
        """Replaces a cluster of one node by a restored backup, at the same address."""
        backup, data = self.cluster.directory / "backup.tar", self.cluster.directory / "restored"
        harness.run([QUORDERCTL, "-e", self.cluster.address(1), "backup", "create", backup], check=True,
                    capture_output=True)
        self.cluster.stop()
        harness.run([QUORDERD, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     f"--member=1={self.cluster.address(1)}"], check=True, capture_output=True)
        self.cluster.data(1).rename(self.cluster.directory / "original")
        data.rename(self.cluster.data(1))
        self.cluster.start()
