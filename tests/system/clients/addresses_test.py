"""
Goal: a client works if some addresses of a host name are dead or hang, and if it cannot reach the address
that the leader advertises.
Method: the node listens at the last address of a name in a private /etc/hosts, and advertises another one.
"""

import os
import socket

import pytest

import harness
from harness import namespaces
from system.clients import players
from system.clients.scenarios_test import Player

pytestmark = pytest.mark.namespaces("mount")

# All have the same common prefix with 127.0.0.1, so that resolvers keep their order.
ADDRESSES = DROPS, HANGS, REFUSES, WORKS = "127.0.0.4", "127.0.0.5", "127.0.0.6", "127.0.0.7"


class Addresses:
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster
        cls.port = cluster.base + 1
        cluster.kill(1)
        cluster.moved[1] = f"{WORKS}:{cls.port}"
        cluster.run_joined(1, "--listen", cluster.address(1))
        harness.eventually(lambda: cluster.answers(1) and cluster.call(1, "hello")["leader"], what="a leader")

    def ask(self, host, **question):
        player = Player(self.player_line, [f"{host}:{self.port}"], 5000, 120_000)
        self.addCleanup(player.process.kill)
        answer = player.answer(player.start(question))
        player.close()
        return answer

    def test_a_feed_reports_its_lost_position(self):
        hello = self.cluster.call(1, "hello")
        self.assertNotEqual(hello["leader"], self.cluster.address(1))
        answer = self.ask(WORKS, do="feed", from_seq=1, epoch=hello["epoch"] + 1, count=1)
        self.assertEqual(answer.get("code"), "position_lost", answer)

    def test_each_address_of_a_name_gets_its_turn(self):
        hosts = self.cluster.directory / "hosts"
        hosts.write_text("".join(f"{address} nodes.test\n" for address in ADDRESSES))
        namespaces.run("mount", "--bind", str(hosts), "/etc/hosts")
        self.addCleanup(namespaces.run, "umount", "--lazy", "/etc/hosts")
        os.environ["RESOLV_MULTI"] = "on"  # Otherwise glibc may return only the first line.
        # The kernel drops attempts to connect to a listener whose backlog is full.
        self.enterContext(socket.create_server((DROPS, self.port), backlog=0))
        self.enterContext(socket.create_connection((DROPS, self.port)))
        self.enterContext(socket.create_server((HANGS, self.port)))
        answer = self.ask("nodes.test", do="get", id="o-1")
        self.assertEqual(answer.get("code"), "not_found", answer)


class C(Addresses, players.C):
    pass


class Python(Addresses, players.Python):
    pass


class BlockingPython(Addresses, players.BlockingPython):
    pass


class Node(Addresses, players.Node):
    pass


class Go(Addresses, players.Go):
    pass


@pytest.mark.step("java")
class Java(Addresses, players.Java):
    pass
