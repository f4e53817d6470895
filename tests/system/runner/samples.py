"""Tests for processes_test.py. All but the first two must fail without noticing it themselves."""

import concurrent.futures
import http.server
import os
import resource
import signal
import socket
import subprocess
import threading
import unittest

import pytest

import harness
from harness import gate

resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
os.environ["ASAN_OPTIONS"] += ":handle_segv=0"  # The harness must notice a crash without a report.


def append(path, line):
    with open(path, "a", encoding="utf-8") as log:
        print(line, file=log)


class Sample(gate.GateTest):
    nodes = 1
    flags = machines = ()

    def setUp(self):
        print("directory", self.cluster.directory)

    def end_node(self, n, number):
        os.kill(self.cluster.pid(n), number)
        harness.eventually(lambda: self.cluster.ended(n))


class Announced(Sample):
    def test(self):
        self.cluster.kill(1)
        self.cluster.restart(1)
        self.gate.kill()


class ReadFuture(unittest.TestCase):
    def test(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertRaises(ValueError, pool.submit(int, "expected").result)


class UnreadFuture(unittest.TestCase):
    def test(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(self.assertEqual, 500, 202)


class AssertionInThread(unittest.TestCase):
    def test(self):
        thread = threading.Thread(target=self.assertEqual, args=(500, 202))
        thread.start()
        thread.join()


class ThreadAfterLastTest(AssertionInThread):
    def test(self):
        self.addClassCleanup(super().test)


class AssertionInHandler(unittest.TestCase):
    def test(self):
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), lambda *_: self.assertEqual(500, 202)) as web:
            with socket.create_connection(web.server_address) as client:
                web.handle_request()
                client.recv(1)


class NodeAssertion(Sample):
    def test(self):
        append(self.cluster.log(1), "level=error event=assert_failed")
        self.end_node(1, signal.SIGABRT)


class FollowerCrash(Sample):
    nodes = 3

    def test(self):
        self.end_node(self.cluster.others(self.cluster.leader())[0], signal.SIGSEGV)


class ExitBeforeRestart(Sample):
    def test(self):
        self.end_node(1, signal.SIGTERM)
        self.cluster.restart(1)


class GatewayCrash(Sample):
    def test(self):
        self.gate.process.send_signal(signal.SIGSEGV)
        self.gate.process.wait()


class UndescribedResponse(Sample):
    def test(self):
        documents = self.gate.recording.documents
        documents[""] = documents[""].replace('"session"', '"other"')
        harness.run(["curl", "-sf", "--noproxy", "*", f"http://{self.gate.listen}/login"], check=True)


class RequestAfterCrash(GatewayCrash):
    def test(self):
        super().test()
        self.gate.ask("GET", "/machines")


class CrashInThread(unittest.TestCase):
    def test(self):
        thread = threading.Thread(target=harness.run, args=(["sh", "-c", "kill -SEGV $$"],))
        thread.start()
        thread.join()


class GatewayReport(Sample):
    def test(self):
        append(self.gate.log, "WARNING: ThreadSanitizer: data race")


class DiscardedReport(unittest.TestCase):
    def test(self):
        harness.run(["sh", "-c", "echo runtime error: >&2"], stderr=subprocess.DEVNULL)


class UnreadStatus(unittest.TestCase):
    def test(self):
        os.waitid(os.P_PID, harness.Process(["false"]).pid, os.WEXITED | os.WNOWAIT)


class FailedCleanup(unittest.TestCase):
    def test(self):
        self.addClassCleanup(int, "not a number")


class FailedSubtest(unittest.TestCase):
    def test(self):
        for number in 1, 2:
            with self.subTest(number=number):
                self.assertEqual(number, 1)


class Exiting(unittest.TestCase):
    def test(self):
        os._exit(0)


@pytest.mark.timeout(1)
class Hanging(unittest.TestCase):
    def test(self):
        threading.Event().wait()
