"""
Goal: the gateway delivers events as webhooks, as docs/build/webhooks.md describes.
Method: receivers on this host store the requests, and answer as each case requires. The tests check the
signatures.
"""

import base64
import hashlib
import hmac
import http.server
import itertools
import json
import pathlib
import queue
import re
import ssl
import threading
import time

import pytest

import harness
from harness import CTL, gate

PAGE = (harness.ROOT / "docs" / "build" / "webhooks.md").read_text()
KEY = b"a key for the tests of webhooks\n"


class Receiver(http.server.ThreadingHTTPServer):
    """Stores requests. Answers each with the next status and headers in `answers`, or with 204 if there are
    none."""

    daemon_threads = True
    request_queue_size = 128  # The gateway opens many connections at once.

    def __init__(self, context=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if context:
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.connections = 0
        self.paths = set()
        self.requests = queue.Queue()
        self.answers = queue.Queue()
        self.may_answer = threading.Event()
        self.may_answer.set()
        self.origin = f"{'https' if context else 'http'}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def get_request(self):
        self.connections += 1
        return super().get_request()

    def next(self):
        """Returns the headers and the body of the next request."""
        return self.requests.get(timeout=harness.HANG)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.paths.add(self.path)
        self.server.requests.put((self.headers, body))
        self.server.may_answer.wait()
        try:
            status, headers = self.server.answers.get_nowait()
        except queue.Empty:
            status, headers = 204, {}
        if status is None:  # No response until the gateway gives up.
            self.close_connection = True
            self.rfile.read(1)
            return
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        if "Content-Length" in headers:  # The body will be cut short.
            self.close_connection = True
        elif status != 204:
            self.send_header("Content-Length", "6")
        self.end_headers()
        if status != 204:
            self.wfile.write(b"secret")

    def log_message(self, format, *args):  # pylint: disable=redefined-builtin
        pass


def sign(secret, headers, body):
    """Returns the signature as a receiver calculates it."""
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    return "v1," + base64.b64encode(hmac.new(key, signed, hashlib.sha256).digest()).decode()


def example(language):
    """Returns the code of the page that verifies a signature."""
    blocks = re.findall(rf"```{language}\n(.*?)```", PAGE, re.DOTALL)
    return next(code for code in blocks if "hmac" in code.lower())


@pytest.mark.smoke
class Webhooks(gate.GateTest):
    @classmethod
    def setUpClass(cls):
        cls.receiver, cls.other, cls.silent = Receiver(), Receiver(), Receiver()
        super().setUpClass()
        certificates = cls.cluster.directory / "certificates"
        for words in (("ca", certificates), ("make", certificates, "hook", "127.0.0.1")):
            harness.run([CTL, "cert", *words], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificates / "hook.pem", certificates / "hook.key")
        cls.secure = Receiver(context)
        key = cls.cluster.directory / "webhook.key"
        key.write_bytes(KEY)
        cls.key = str(key)
        cls.hooks = gate.Gate(cls.cluster, "--webhook-key", cls.key,
                              "--webhook-allow", cls.receiver.origin,
                              "--webhook-allow", cls.secure.origin,
                              "--webhook-allow", cls.silent.origin,
                              port=11)
        # Prepares test_no_response(). The gateway waits 15 s for a response, and renews its lease on the
        # event meanwhile. To save time, that wait starts now and runs during the other tests.
        cls.silent.answers.put((None, {}))
        definition = {"url": f"{cls.silent.origin}/", "machines": ["order"], "lease_ms": 10000,
                      "retry_ms": [3_600_000]}
        assert cls.hooks.ask("PUT", "/consumers/no_response", definition).status == 201
        assert cls.gate.ask("POST", "/orders", {"machine": "order", "attributes": gate.SHOP}).status == 201

    @classmethod
    def tearDownClass(cls):
        status = cls.hooks.stop()
        assert status == 0, f"status {status}: {cls.hooks.log.read_text()}"
        super().tearDownClass()

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1][5:]
        self.addCleanup(self.hooks.ask, "DELETE", f"/consumers/{self.name}")

    def put(self, status=201, **definition):
        definition = {"url": f"{self.receiver.origin}/{self.name}", "machines": ["bench"], **definition}
        answer = self.hooks.ask("PUT", f"/consumers/{self.name}", definition)
        self.assertEqual(answer.status, status, answer)
        return answer.json

    def create(self, order=None):
        order = order or self.name
        answer = self.gate.ask("POST", "/orders", {"id": order, "machine": "bench"})
        self.assertEqual(answer.status, 201, answer)
        return answer.json

    def parked(self):
        return self.hooks.ask("GET", f"/consumers/{self.name}/parked").json["parked"]

    def status(self):
        return self.hooks.ask("GET", f"/consumers/{self.name}").json

    def test_signed_event(self):
        secret = self.put()["secret"]
        began = time.time()
        receipt = self.create()
        headers, body = self.receiver.next()
        message = json.loads(body)
        self.assertEqual(headers["content-type"], "application/json")
        self.assertEqual(headers["webhook-id"], f"{receipt['epoch']}-{receipt['seq']}")
        self.assertLess(abs(int(headers["webhook-timestamp"]) - began), 60)
        self.assertEqual(headers["webhook-signature"], sign(secret, headers, body))
        self.assertEqual(message["type"], "bench.create")
        self.assertRegex(message["timestamp"], r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$")
        [event] = self.gate.ask("GET", f"/orders/{self.name}/history").json["events"]
        self.assertEqual({key: message["data"].get(key) for key in event}, event)
        expected = hmac.new(KEY, f"{self.name}.1".encode(), hashlib.sha256).digest()
        self.assertEqual(secret, "whsec_" + base64.b64encode(expected).decode())
        self.assertNotIn("secret", self.put(200))

    def test_metrics(self):
        def counted():
            return {name.removeprefix("quorder_gate_").replace('consumer="metrics"', ""): value
                    for name, value in self.hooks.metrics().items()
                    if 'consumer="metrics"' in name and "_bucket" not in name and "_sum" not in name}

        self.put(retry_ms=[1])
        self.receiver.answers.put((500, {}))
        self.receiver.may_answer.clear()
        self.addCleanup(self.receiver.may_answer.set)
        self.create()
        self.receiver.next()
        self.assertEqual(counted()["webhooks_in_progress{}"], 1)
        self.receiver.may_answer.set()
        self.receiver.next()
        wanted = {'webhooks_total{,result="delivered"}': 1, 'webhooks_total{,result="failed"}': 1,
                  "webhook_duration_seconds_count{}": 2, "webhooks_in_progress{}": 0}
        harness.eventually(lambda: counted() == wanted, what=str(wanted))
        self.hooks.ask("DELETE", "/consumers/metrics")
        harness.eventually(lambda: not counted(), what="no metrics of the removed consumer")

    @pytest.mark.needs("node")
    def test_examples_for_receivers(self):
        secret = self.put()["secret"]
        self.create()
        headers, body = self.receiver.next()
        headers = {name.lower(): value for name, value in headers.items()}
        names = {}
        exec(example("python"), names)  # pylint: disable=exec-used
        self.assertTrue(names["is_authentic"](secret, headers, body))
        self.assertFalse(names["is_authentic"](secret, headers, body + b" "))
        program = example("js") + f"""
            const [headers, body] = {json.dumps([headers, body.decode()])};
            const check = (text) => isAuthentic('{secret}', headers, Buffer.from(text));
            console.log(check(body), check(`${{body}} `));"""
        done = harness.run(["node", "--input-type=module", "-"], input=program, check=True,
                           capture_output=True, text=True)
        self.assertEqual(done.stdout, "true false\n")

    def test_second_version_of_a_secret(self):
        first = self.put()["secret"]
        self.put(200, secret_version=2)
        line = [CTL, "consumer", "secret", self.name,
                "--key", self.key, "--endpoints", ",".join(self.cluster.addresses())]
        second = harness.run(line, check=True, capture_output=True, text=True).stdout.strip()
        self.assertNotEqual(first, second)
        numbers = itertools.count()

        def two_signatures():  # The gateway learns about the new version within seconds.
            self.create(f"{self.name}-{next(numbers)}")
            headers, body = self.receiver.next()
            signatures = headers["webhook-signature"].split(" ")
            return (signatures, headers, body) if len(signatures) == 2 else None

        signatures, headers, body = harness.eventually(two_signatures, what="a second signature")
        self.assertEqual(signatures, [sign(second, headers, body), sign(first, headers, body)])

    def test_failures_are_repeated(self):
        self.put(retry_ms=[1, 1, 1])
        for answer in (500, {}), (302, {"Location": f"{self.other.origin}/"}), (404, {}):
            self.receiver.answers.put(answer)
        self.create()
        requests = [self.receiver.next() for _ in range(4)]
        self.assertEqual(len({headers["webhook-id"] for headers, _ in requests}), 1)
        self.assertEqual(len({body for _, body in requests}), 1)
        harness.eventually(lambda: self.parked() == [], what="the end of the retries")
        self.assertTrue(self.other.requests.empty(), "a redirect was followed")

    def test_only_the_status_counts(self):
        self.put(retry_ms=[1])
        self.receiver.answers.put((200, {"Content-Length": "100"}))
        self.receiver.answers.put((200, {"Content-Length": "100"}))
        self.create()
        self.receiver.next()
        self.assertEqual(self.gate.ask("POST", f"/orders/{self.name}/events/go").status, 200)
        self.assertEqual(json.loads(self.receiver.next()[1])["type"], "bench.go")

    def test_authorities_are_not_read_for_each_connection(self):
        def bytes_read():
            return int(pathlib.Path(f"/proc/{self.hooks.process.pid}/io").read_text().split()[1])

        before, attempts = bytes_read(), 10
        self.put(url=f"{self.secure.origin}/", retry_ms=[1] * (attempts - 1) + [3_600_000])
        wanted = self.secure.connections + attempts
        self.create()
        harness.eventually(lambda: self.secure.connections >= wanted, what="all attempts")
        size = pathlib.Path("/etc/ssl/certs/ca-certificates.crt").stat().st_size
        self.assertLess(bytes_read() - before, attempts // 2 * size)

    def test_retry_after(self):
        self.put(retry_ms=[1])
        self.receiver.answers.put((503, {"Retry-After": "3600"}))
        at = self.create()["at"]
        self.receiver.next()
        [failed] = harness.eventually(self.parked, what="the failed event")
        # The error does not include the body of the response.
        self.assertEqual(failed["error"], "status 503")
        self.assertGreater(failed["retry_at"], at + 3_500_000_000)

    def test_gone(self):
        self.put()
        self.receiver.answers.put((410, {}))
        seq = self.create()["seq"]
        self.receiver.next()
        harness.eventually(lambda: self.status()["stopped"] == "410 Gone", what="the stop")
        self.assertEqual((self.status()["lag"], self.parked()), (1, []))
        self.hooks.ask("POST", f"/consumers/{self.name}/start", {})
        headers, _ = self.receiver.next()
        self.assertTrue(headers["webhook-id"].endswith(f"-{seq}"))

    def delay_gone(self):
        """Creates a consumer and an event, whose request gets 410 once `may_answer` is set. Returns the
        receiver and the only gateway that may contact it."""
        slow = Receiver()
        slow.may_answer.clear()
        slow.answers.put((410, {}))
        sender = gate.Gate(self.cluster, "--webhook-key", self.key, "--webhook-allow", slow.origin,
                           "--webhook-allow", self.receiver.origin, port=12)
        self.addCleanup(sender.stop)
        definition = {"url": slow.origin, "machines": ["bench"]}
        self.assertEqual(sender.ask("PUT", f"/consumers/{self.name}", definition).status, 201)
        self.create()
        slow.next()
        return slow, sender

    def test_late_gone_of_a_replaced_url(self):
        slow, _ = self.delay_gone()
        self.put(200)
        slow.may_answer.set()
        self.assertEqual(json.loads(self.receiver.next()[1])["data"]["id"], self.name)
        self.assertIsNone(self.status()["stopped"])

    def test_late_gone_of_a_removed_consumer(self):
        slow, sender = self.delay_gone()
        with self.cluster.client() as client:
            client.call("consumer.remove", name=self.name)
            client.call("consumer.put", name=self.name, machines=["bench"], url=slow.origin)
        slow.may_answer.set()
        self.assertEqual(sender.stop(), 0)  # The gateway handles the answer before it exits.
        self.assertIsNone(self.status()["stopped"])

    def test_other_addresses(self):
        """A gateway rejects URLs that are not allowed. If another program has stored such a URL, the
        gateway does not contact it."""
        url = f"{self.other.origin}/"
        self.assertEqual(self.put(400, url=url)["field"], "url")
        answer = self.gate.ask("PUT", f"/consumers/{self.name}", {"url": f"{self.receiver.origin}/"})
        self.assertEqual((answer.status, answer.json["field"]), (400, "url"))
        with self.cluster.client() as client:
            client.call("consumer.put", name=self.name, machines=["bench"], url=url)
            client.call("consumer.put", name="allowed", machines=["bench"], url=f"{self.receiver.origin}/")
            self.create()
            self.receiver.next()  # The gateway has read both definitions.
            self.assertEqual(self.status()["lag"], 1)
            self.assertTrue(self.other.requests.empty())
            client.call("consumer.remove", name="allowed")

    def test_name_is_used_again(self):
        """The URL of a removed consumer gets no events of a new consumer with the same name."""
        self.put()
        self.create()
        self.receiver.next()
        with self.cluster.client() as client:
            # The changes bypass the gateway, whose request for a lease is still waiting.
            with self.cluster.connect(self.cluster.leader()) as connection:
                requests = [("consumer.remove", {"name": self.name}),
                            ("consumer.put", {"name": self.name, "machines": ["bench"]})]
                for request in connection.send_many(requests):
                    connection.wait(request)
            self.create(f"{self.name}-worker")
            client.call("consumer.put", name="later", machines=["bench"], url=f"{self.receiver.origin}/")
            self.addCleanup(self.hooks.ask, "DELETE", "/consumers/later")
            self.create(f"{self.name}-later")
            self.assertEqual(json.loads(self.receiver.next()[1])["data"]["id"], f"{self.name}-later")
            harness.eventually(lambda: self.status()["leases"] == [], what="the return of the leases")
            self.assertEqual(self.status()["lag"], 2)

    def test_certificates_are_verified(self):
        self.put(url=f"{self.secure.origin}/", retry_ms=[3_600_000])
        self.create()
        [failed] = harness.eventually(self.parked, what="the failed event")
        self.assertRegex(failed["error"], "certificate")
        self.assertTrue(self.secure.requests.empty())

    def test_public_hosts_only(self):
        """The name of the host is allowed, but not the address to which it resolves."""
        public = gate.Gate(self.cluster, "--webhook-key", self.key, "--webhook-allow", "https://*", port=12)
        self.addCleanup(public.stop)
        connections = self.other.connections
        definition = {"url": f"https://localhost:{self.other.server_port}/", "machines": ["bench"]}
        answer = public.ask("PUT", f"/consumers/{self.name}", definition)
        self.assertEqual(answer.status, 201, answer)
        self.create()
        [failed] = harness.eventually(self.parked, what="the failed event")
        self.assertEqual(failed["error"], "the host has no public address")
        self.assertEqual(self.other.connections, connections)

    def test_no_response(self):
        [failed] = harness.eventually(self.parked, what="the end of the request")
        self.assertRegex(failed["error"], "(?i)timeout")
        self.assertEqual(self.silent.requests.qsize(), 1)
