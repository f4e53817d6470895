"""Helpers for the tests of quorder-gate: a gateway with a real cluster, and plain HTTP.

The tests use Python's HTTP client, so they only depend on the documented interface.
"""

import contextlib
import http.client
import json
import os
import pathlib
import queue
import ssl
import threading
import time

import harness
from harness import collector
from harness.recordings import Recording

SHOP = {"customer_id": "c-7", "total_cents": 1999, "currency": "EUR"}


class Answer:
    """A response: status, headers and body."""

    def __init__(self, response):
        self.status = response.status
        self.headers = response.headers
        self.text = response.read().decode()
        self.type = response.headers.get_content_type()
        is_json = self.type in ("application/json", "application/problem+json")
        self.json = json.loads(self.text) if is_json and self.text else None

    def __repr__(self):
        return f"{self.status} {self.text[:400]}"


class Gate:
    """One process of quorder-gate. `port` is an offset from the first port of the test's
    cluster. As in production, it has metrics and exports traces. openapi.py validates its responses."""

    context = None  # For TLS.
    recording = None

    def __init__(self, cluster, *options, port=10, environment=None, launcher=(), program=None):
        self.cluster = cluster
        self.program = program or harness.BUILD / "tools" / "gate" / "quorder-gate"
        self.port = cluster.base + port
        self.listen = f"127.0.0.1:{self.port}"
        self.options, self.launcher = options, launcher
        self.monitor = f"127.0.0.1:{harness.reserve_ports(1)}"
        self.environment = {**os.environ, "OTEL_EXPORTER_OTLP_ENDPOINT": collector.origin(),
                            **(environment or {})}
        self.log = cluster.directory / f"gate-{port}.log"
        self.process = None
        self.start()
        cluster.cleanups.callback(self.stop)

    def start(self):
        line = [*self.launcher, self.program, "--listen", self.listen, "--metrics-listen", self.monitor,
                "--endpoints", ",".join(self.cluster.addresses()), *self.options]
        self.recording = Recording(self.cluster.directory) if Recording.is_enabled else None
        environment = self.recording.add_to(self.environment) if self.recording else self.environment
        self.process = harness.Process(line, log=self.log, server=True, env=environment)
        harness.eventually(self.is_up, what="the first response of the gateway")

    def is_up(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the gateway stopped: {self.log.read_text()}")
        try:
            answer = self.ask("GET", "/openapi.json", traceparent=collector.UNSAMPLED)
        except OSError:
            return False
        if self.recording and not self.recording.documents and answer.status == 200:
            self.recording.documents[""] = answer.text
            if "--owners" not in self.options:
                self.recording.documents["iso"] = self.fetch_iso_document()
        return answer.status == 200

    def fetch_iso_document(self):
        with contextlib.closing(self.connect()) as connection:
            connection.source_address = ("127.255.0.1", 0)  # Leaves the test's rate limit untouched.
            connection.request("GET", "/openapi.json?times=iso")
            answer = Answer(connection.getresponse())
        assert answer.status == 200, answer
        return answer.text

    def stop(self):
        """Stops the process like a service manager. Returns its exit status."""
        self.process.terminate()
        return self.process.wait(timeout=harness.HANG)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def connect(self, timeout=harness.HANG):
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=timeout)

    def ask(self, method, path, body=None, **headers):
        """Sends one request over a new connection. Keyword arguments become headers: `If_Match`
        becomes `If-Match`."""
        connection = self.connect()
        try:
            data = json.dumps(body) if isinstance(body, (dict, list)) else body
            names = {name.replace("_", "-"): value for name, value in headers.items()}
            if method == "GET":  # A write would store the trace in its event.
                names.setdefault("traceparent", collector.SAMPLED)
            connection.request(method, path, data, names)
            return Answer(connection.getresponse())
        finally:
            connection.close()

    def put_machines(self, *names):
        for name in names:
            answer = self.ask("PUT", "/machines", harness.definition(name).read_text())
            assert answer.status == 200, answer

    def ask_monitor(self, path):
        """Sends a request to the address of --metrics-listen."""
        connection = http.client.HTTPConnection(self.monitor, timeout=harness.HANG)
        try:
            connection.request("GET", path)
            return Answer(connection.getresponse())
        finally:
            connection.close()

    def metrics(self):
        """Returns the values of --metrics-listen, by their names with labels."""
        lines = self.ask_monitor("/metrics").text.splitlines()
        return {name: float(value) for name, value in (line.split() for line in lines if line[0] != "#")}

    def resident_bytes(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmRSS:")[1].split()[0]) * 1024


class SecureGate(Gate):
    """A gateway whose clients trust one certificate authority."""

    def __init__(self, cluster, authority, *options, **keywords):
        self.context = ssl.create_default_context(cafile=str(authority))
        super().__init__(cluster, *options, **keywords)

    def connect(self, timeout=harness.HANG):
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout, context=self.context)


class Stream:
    """Reads /feed like a browser: stores the last id and reconnects with it."""

    def __init__(self, gate, query="", last_id=None, token=None):
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}
        self.gate, self.query, self.last_id = gate, query, last_id
        self.events = queue.Queue()
        self.ending = threading.Event()
        self.opened = threading.Event()
        self.response = None
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.ending.is_set():
            try:
                self.follow()
            except (OSError, http.client.HTTPException, ValueError, AttributeError):
                pass  # Reconnect, like a browser.
            self.ending.wait(0.1)

    def follow(self):
        connection = self.gate.connect()
        headers = {"Last-Event-ID": self.last_id} if self.last_id else {}
        connection.request("GET", f"/feed{self.query}", headers={**self.headers, **headers})
        response = connection.getresponse()
        if response.status != 200:
            connection.close()
            return
        self.opened.set()
        name, data, new_id = "message", "", None
        for raw in response:
            line = raw.decode().rstrip("\n")
            field, _, value = line.partition(": ")
            if line == "":  # An empty line ends the event. Only now does its id count as received.
                self.last_id = new_id or self.last_id
                if data:
                    self.events.put((name, self.last_id, json.loads(data)))
                name, data, new_id = "message", "", None
            elif field == "id":
                new_id = value
            elif field == "event":
                name = value
            elif field == "data":
                data += value
            if self.ending.is_set():
                break
        connection.close()

    def next(self, timeout=harness.HANG):
        return self.events.get(timeout=timeout)

    def close(self):
        self.ending.set()


class Watch:
    """Reads the events `level` of one connection."""

    def __init__(self, gate, path, **headers):
        self.connection = gate.connect()
        self.connection.request("GET", path, headers=headers)
        self.response = self.connection.getresponse()
        assert self.response.status == 200, Answer(self.response)

    def next(self):
        """Returns the name and the available amount of the next event, or None if the stream has ended."""
        deadline = time.monotonic() + harness.HANG
        for line in self.response:
            assert time.monotonic() < deadline, "only keep-alive messages arrive"
            if line not in (b"\n", b": here\n"):
                assert line == b"event: level\n", line
                level = json.loads(self.response.readline().removeprefix(b"data: "))
                assert list(level) == ["name", "available"], level
                return level["name"], level["available"]
        return None

    def take(self, count):
        return [self.next() for _ in range(count)]

    def close(self):
        self.response.close()
        self.connection.close()


class GateTest(harness.Test):
    """A cluster and a gateway for all tests of a class."""

    flags = harness.CALM
    options = ()
    machines = ("order@1", "bench")  # Names for harness.definition().

    @classmethod
    def prepare_cluster(cls):
        cls.gate = Gate(cls.cluster, *cls.options)
        cls.gate.put_machines(*cls.machines)
