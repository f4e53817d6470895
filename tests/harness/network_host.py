"""Runs nodes on a network address. The test needs the marker namespaces("net")."""

import secrets
import unittest
import urllib.request

import harness
from harness import HANG, SERVER, eventually
from harness.pki import Pki

HOST = "192.0.2.1"


def address(n, host=HOST):
    return f"{host}:{7400 + n}"


def fetch(n, path, host=HOST):
    """Returns the body of a successful response, or None."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{address(n, host)}{path}", timeout=HANG) as response:
            return response.read().decode()
    except OSError:
        return None


class NetworkHost(unittest.TestCase):
    def setUp(self):
        harness.run(["ip", "link", "set", "lo", "up"], check=True)
        harness.run(["ip", "address", "replace", f"{HOST}/32", "dev", "lo"], check=True)
        self.directory = harness.directory(self._testMethodName)
        secret = self.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text(secrets.token_hex(32))
        self.secret = "--secret-file", secret

    def data(self, n):
        return self.directory / f"node-{n}"

    def log(self, n):
        return (self.directory / f"{n}.log").read_text()

    def certificate(self):
        """Creates a certificate, and returns the flags that use it."""
        files = Pki(self.directory / "pki")
        files.issue("node", extensions=[f"subjectAltName=IP:{HOST}"])
        return "--tls-cert-file", files.cert("node"), "--tls-key-file", files.key("node")

    def quorderd(self, *words, status=0, program=SERVER):
        """Runs a command that must exit with `status`, and returns its output."""
        done = harness.run([program, *words], capture_output=True, text=True, timeout=HANG, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def init(self, n, *words, count=1, host=HOST, **options):
        members = [f"--member={m}={address(m, host)}" for m in range(1, count + 1)]
        return self.quorderd("init", "--data", self.data(n), "--cluster", "net", "--id", str(n), *members,
                             *words, **options)

    def start(self, n, *words, program=SERVER):
        node = harness.Process([program, *words, "--data", self.data(n)], log=self.directory / f"{n}.log")
        self.addCleanup(self.stop, node)
        return node

    @staticmethod
    def stop(node):
        node.kill()
        node.wait()

    @staticmethod
    def wait_until_ready(*members):
        for n in members:
            eventually(lambda n=n: fetch(n, "/readyz"), what=f"member {n} is ready")

    @staticmethod
    def ctl(n, *words, **options):
        return harness.ctl("--timeout", f"{HANG:.0f}s", *words, endpoints=[address(n)], **options)
