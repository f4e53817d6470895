"""
Goal: running programs and their children outlast a new token and a move to another host.
Method: start each program once, with a token file and the address of the only node. After each change, create
an order, which all programs must receive.
"""

import gzip
import http.server
import os
import threading
import unittest

import harness
from harness import BUILD, CTL, SERVER, eventually, gate
from system.gate.market import Market


def read(path):
    return gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.bodies += self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Programs(unittest.TestCase):
    def setUp(self):
        self.market = Market("uninterrupted")
        self.cluster, self.ctl = self.market.cluster, self.market.ctl
        self.addCleanup(self.cluster.end)
        self.folder = self.cluster.directory
        self.cluster.flags = (*harness.CALM, "--secret-file", str(self.folder / "secret"))
        self.market.call("machine.put", source=harness.TOGGLE)
        file = self.market.file("service")
        file.write_text(self.ctl("access", "put", "service", "--may", "read,write,operate").stdout)
        self.variables = {**os.environ, "QUORDER_TOKEN_FILE": str(file),
                          "QUORDER_ENDPOINTS": self.cluster.address(1)}
        self.programs = {}
        self.start_gateway()
        self.start_tools()

    def start_gateway(self):
        self.receiver = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver))
        self.receiver.bodies = ""
        threading.Thread(target=self.receiver.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(self.receiver.shutdown)
        url = f"http://127.0.0.1:{self.receiver.server_port}"
        self.ctl("consumer", "put", "hook", "--url", url)
        self.gate = self.market.open_gate("--webhook-key", self.folder / "secret", "--webhook-allow", url,
                                          environment=self.variables)
        self.stream = gate.Stream(self.gate, "?machine=toggle", token=self.market.jwt("eva", "staff"))
        self.addCleanup(self.stream.close)
        self.assertTrue(self.stream.opened.wait(harness.HANG))

    def start_tools(self):
        job = self.folder / "job"
        job.write_text(f"#!/bin/sh\n'{CTL}' order list toggle --timeout 1m >&2\n")
        job.chmod(0o700)
        self.ctl("consumer", "put", "mail", "--machine", "toggle", "--enters", "B")
        self.start("consumer", CTL, "consumer", "run", "mail", "--exec", job)
        self.start("queue", CTL, "order", "take", "toggle", "A", "go", "--exec", job)
        self.start("tail", CTL, "feed", "tail", "--from-seq", "1")
        self.start("backup", CTL, "backup", "follow", self.folder / "backup")
        self.start("relay", BUILD / "tools/relay/quorder-relay", "out", "archive", "--file-seconds", "1",
                   "--to", f"dir:{self.folder}/archive", "--with-personal")
        eventually(lambda: self.count_states() == 1, what="the first backup")

    def start(self, name, *line):
        process = harness.Process(line, log=self.folder / f"{name}.out", server=True, env=self.variables)
        self.programs[name] = process
        self.addCleanup(process.kill)

    def count_states(self):
        return len(list(self.folder.glob("backup/*.tar")))

    def wait_for_text(self, pattern, text):
        eventually(lambda: any(text.encode() in read(path) for path in self.folder.glob(pattern)),
                   what=f"{text} in {pattern}")

    def get(self, path, token):
        return self.gate.ask("GET", path, Authorization=f"Bearer {token}")

    def check_all_receive(self, order):
        self.ctl("order", "create", order, "toggle")
        self.assertEqual(self.get(f"/orders/{order}", self.market.jwt("eva", "staff")).status, 200)
        for pattern in "consumer.out", "queue.out", "tail.out", "backup/*", "archive/*/*.gz":
            self.wait_for_text(pattern, order)
        eventually(lambda: order in self.receiver.bodies, what="the webhook")
        self.assertEqual([self.stream.next()[2]["id"] for _ in range(2)], [order] * 2)

    def replace_token(self, principal):
        self.market.file(principal).write_text(self.ctl("access", "token", principal).stdout)
        self.ctl("access", "token", principal, "--revoke-old")

    def replace_tokens(self):
        old = self.market.token("service")
        self.assertEqual(self.get("/orders/at-first", old).status, 200)
        self.replace_token("service")
        self.assertEqual(self.get("/orders/at-first", old).status, 401)
        self.replace_token("staff")
        self.assertEqual(self.get("/orders/at-first", self.market.jwt("eva", "staff")).status, 200)
        # The old token shows no roles. That must not let an owner read all orders with the new one.
        self.replace_token("customer")
        self.assertEqual(self.get("/orders/at-first", self.market.jwt("c-1")).status, 403)

    def move(self):
        self.cluster.expect_exits(harness.REMOVED)
        self.cluster.join(2)
        self.ctl("member", "promote", 2)
        self.ctl("leader", "transfer", 2)
        self.cluster.leader()
        with self.market.connect() as connection:  # Lets two seconds pass, in which busy clients send hello.
            connection.call("feed.read", machines=["bench"], wait_ms=2000)
        self.cluster.left.add(1)
        self.ctl("member", "remove", 1)
        eventually(lambda: self.cluster.ended(1), what="the end of the old member")
        self.assertEqual(self.get("/orders/at-first", self.market.administrator).status, 200)

    def test_programs_continue(self):
        self.check_all_receive("at-first")
        self.replace_tokens()
        self.check_all_receive("new-token")
        self.move()
        self.check_all_receive("new-host")
        for reader in "tail", "relay":  # They would report position_lost.
            self.programs[reader].kill()
        self.cluster.kill(2)
        harness.run([SERVER, "recover", "--open", "--data", self.cluster.data(2)], check=True,
                    capture_output=True)
        self.cluster.run_joined(2)
        eventually(lambda: self.count_states() == 2, what="a backup by a child, from the new host")
