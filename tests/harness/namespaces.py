"""A cluster whose nodes run in separate network namespaces, so that they can be disconnected.

Each namespace has one interface. A bridge connects all of them with the test, which runs in another
namespace. To disconnect a node, its port of the bridge stops forwarding: all packets from and to the
node are dropped, and neither side gets a reset, an ICMP message or a lost carrier. The nodes have
static ARP entries for each other, because unanswered ARP requests would be reported as `host
unreachable`. To create a partition, the interfaces of several nodes move to a second bridge, where
they can only reach each other.

Nothing is visible outside the namespaces, and nothing is left behind: the nodes end with this process,
and the namespaces with the nodes. Needs iproute2 and the permission to create namespaces.
"""

import contextlib
import ctypes
import functools
import os
import pathlib
import signal
import subprocess

import harness

CLONE = {"mount": 0x20000, "user": 0x10000000, "net": 0x40000000}
NETWORK = "10.77.0"
PORT = 7400
TEST = 99  # The last byte of the test's IP address. A node's address ends in the node's number.
PLACES = 60  # Node numbers must be below this limit.

# Script that connects a new namespace with the test's namespace by a pair of virtual interfaces, and
# then runs the node with exec. Arguments: <number> <numbers of neighbours> -- <command>.
HOST = f"""
set -e
n=$1
ip link set lo up
ip link add eth0 address 02:00:00:00:00:$n type veth peer name node-$n netns "$PPID"
nsenter --target "$PPID" --net ip link set node-$n master switch up
ip address add {NETWORK}.$n/24 dev eth0
ip link set eth0 up
for other in $2; do
    echo neighbour replace {NETWORK}.$other lladdr 02:00:00:00:00:$other dev eth0
done | ip -batch -
shift 3
exec "$@"
"""


@functools.cache
def enter(*kinds):
    """Moves this process to new namespaces. Unless it runs as root, it must have only one thread."""
    user, group = os.geteuid(), os.getegid()
    flags = sum(CLONE[kind] for kind in kinds) + (CLONE["user"] if user else 0)
    if ctypes.CDLL(None, use_errno=True).unshare(flags) != 0:
        raise OSError(ctypes.get_errno(), f"cannot create the namespaces {kinds}")
    if user:
        for name, text in ("setgroups", "deny"), ("uid_map", f"0 {user} 1"), ("gid_map", f"0 {group} 1"):
            pathlib.Path("/proc/self", name).write_text(text)
    if "mount" in kinds:
        run("mount", "--make-rprivate", "/")
    os.environ["PATH"] += ":/usr/sbin:/sbin"  # For `bridge`.


def run(*line):
    done = harness.run(line, capture_output=True, text=True, timeout=harness.HANG, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(line)}: {done.stdout}{done.stderr}")


@contextlib.contextmanager
def in_network_of(pid):
    """Within this context, sockets of this thread are created in the network namespace of
    process `pid`."""
    libc = ctypes.CDLL(None, use_errno=True)

    def switch(file):
        if libc.setns(file.fileno(), CLONE["net"]) != 0:
            raise OSError(ctypes.get_errno(), "setns")

    with open("/proc/thread-self/ns/net", "rb") as ours, open(f"/proc/{pid}/ns/net", "rb") as theirs:
        switch(theirs)
        try:
            yield
        finally:
            switch(ours)


def hardware(place):
    return f"02:00:00:00:00:{place}"


class NamespaceCluster(harness.Cluster):
    """Nodes in network namespaces. Only one such cluster can exist at a time. A node ends with
    the thread that has started it."""

    def __init__(self, *arguments):
        assert enter.cache_info().currsize, "this cluster needs the marker namespaces('net')"
        super().__init__(*arguments)

    def create_nodes(self):
        self.build_network()
        members = [word for n in self.all() for word in ("--member", f"{n}={self.address(n)}")]
        for n in self.all():
            run(str(harness.SERVER), "init", "--data", str(self.data(n)), "--id", str(n),
                "--cluster", f"namespaces-{os.getpid()}", "--insecure", *members)
        for n in self.all():
            self.start_host(n)
        self.leader()

    @staticmethod
    def build_network():
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "switch", "address", hardware(TEST), "type", "bridge")
        run("ip", "link", "add", "elsewhere", "type", "bridge")
        run("ip", "address", "add", f"{NETWORK}.{TEST}/24", "dev", "switch")
        run("ip", "link", "set", "switch", "up")
        run("ip", "link", "set", "elsewhere", "up")

    def start_host(self, n, *words):
        """Starts node n, with the command in `words` if there is one (such as `join`)."""
        neighbours = " ".join(str(other) for other in [TEST, *range(1, PLACES)] if other != n)
        # The kernel kills the node when this thread ends, for any reason.
        line = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net",
                "/bin/sh", "-c", HOST, "host", f"{n}", neighbours, "--",
                harness.SERVER, *words, "--data", str(self.data(n)), *self.flags]
        variables = dict(one.split("=", 1) for one in self.environment["QUORDER_NODE_ENV"].split())
        self.spawn(n, line, env=dict(os.environ, **variables))
        run("ip", "neighbour", "replace", f"{NETWORK}.{n}", "lladdr", hardware(n), "dev", "switch")
        harness.eventually(lambda: os.path.exists(f"/proc/self/net/dev_snmp6/node-{n}")
                           or self.processes[n].poll() is not None,
                           what=f"the network interface of node {n}")

    def disconnect(self, n):
        """Drops all packets from and to node n from now on."""
        run("bridge", "link", "set", "dev", f"node-{n}", "state", "0")

    def reconnect(self, n):
        run("bridge", "link", "set", "dev", f"node-{n}", "state", "3")

    @contextlib.contextmanager
    def cut_off(self, n):
        """Drops the packets from node n to the other nodes meanwhile. The test still reaches it."""
        def send_to(place_of):
            with in_network_of(self.pid(n)):
                for other in self.others(n):
                    run("ip", "neighbour", "replace", f"{NETWORK}.{other}",
                        "lladdr", hardware(place_of(other)), "dev", "eth0")

        send_to(lambda _: 0)
        yield
        send_to(lambda other: other)

    def plug(self, numbers, bridge):
        """Connects the interfaces of some nodes to a bridge. Skips nodes that have ended, because they
        have no interface."""
        for n in numbers:
            try:
                run("ip", "link", "set", f"node-{n}", "master", bridge)
            except AssertionError:
                # The kernel can remove the interface shortly before it reports the end of the process.
                if os.path.exists(f"/proc/self/net/dev_snmp6/node-{n}"):
                    raise
                self.processes[n].wait(harness.HANG)

    def partition(self, numbers):
        """Separates these nodes from all others. They can still reach each other."""
        self.plug(numbers, "elsewhere")

    def end_partition(self, numbers):
        self.plug(numbers, "switch")

    def connect_inside(self, n):
        """Returns a connection from the namespace of node n, which works while the node is
        disconnected."""
        with in_network_of(self.pid(n)):
            return self.connect(n)

    def stop_nodes(self):
        for host in self.processes.values():
            host.terminate()
            host.send_signal(signal.SIGCONT)  # A suspended process ends only after SIGCONT.
        for n, host in self.processes.items():
            try:
                host.wait(60)
            except subprocess.TimeoutExpired:
                host.kill()
                host.wait()
            self.unplug(n)
        run("ip", "link", "delete", "switch")
        run("ip", "link", "delete", "elsewhere")

    @staticmethod
    def unplug(n):
        """Removes the interface of a node that has ended. The kernel would do it too, but later."""
        harness.run(["ip", "link", "delete", f"node-{n}"], capture_output=True, check=False)

    def kill(self, n):
        self.processes[n].kill()
        self.processes[n].wait()
        self.unplug(n)

    def address(self, n):
        return f"{NETWORK}.{n}:{PORT}"

    def number(self, address):
        return int(address.rsplit(":", 1)[0].rsplit(".", 1)[1])
