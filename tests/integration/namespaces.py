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
import os
import signal
import subprocess
import sys

import quorder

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


def enter_namespace(what="--net"):
    """Starts this program again in a new network namespace or, with `--mount`, a new mount namespace.
    A program must call this function first. In the new namespace, the call does nothing."""
    if os.environ.get("QO_OWN_PLACE") != "yes":
        os.environ["QO_OWN_PLACE"] = "yes"
        # The command `bridge` is in one of these directories. Only root has them in its PATH.
        os.environ["PATH"] += ":/usr/sbin:/sbin"
        how = [what] if os.geteuid() == 0 else ["--map-root-user", what]
        os.execvp("unshare", ["unshare", *how, "/usr/bin/python3", *sys.argv])


def run(*line):
    done = subprocess.run(line, capture_output=True, text=True, timeout=quorder.HANG, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(line)}: {done.stdout}{done.stderr}")


@contextlib.contextmanager
def in_network_of(pid):
    """Within this context, sockets of this thread are created in the network namespace of
    process `pid`."""
    libc = ctypes.CDLL(None, use_errno=True)

    def enter(file):
        if libc.setns(file.fileno(), 0x40000000) != 0:  # CLONE_NEWNET
            raise OSError(ctypes.get_errno(), "setns")

    with open("/proc/thread-self/ns/net", "rb") as ours, open(f"/proc/{pid}/ns/net", "rb") as theirs:
        enter(theirs)
        try:
            yield
        finally:
            enter(ours)


def hardware(place):
    return f"02:00:00:00:00:{place}"


class NamespaceCluster(quorder.Cluster):
    """Nodes in network namespaces. Only one such cluster can exist at a time. A node ends with
    the thread that has started it."""

    def __init__(self, name, nodes=3, flags=(), environment=""):  # pylint: disable=super-init-not-called
        self.begin(name, nodes)
        self.server = str(quorder.BUILD / "src" / "server" / "quorderd")
        self.hosts = {}
        self.flags = flags
        self.variables = dict(os.environ, **dict(v.split("=", 1) for v in environment.split()))
        self.build_network()
        members = [word for n in self.all() for word in ("--member", f"{n}={self.address(n)}")]
        try:
            for n in self.all():
                run(self.server, "init", "--data", str(self.data(n)), "--id", str(n),
                    "--cluster", f"namespaces-{os.getpid()}", *members)
            for n in self.all():
                self.start_host(n)
            self.leader()
        except BaseException as fault:
            self.end()
            raise AssertionError(f"{fault}{self.logs()}") from fault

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
                self.server, *words, "--data", str(self.data(n)), *self.flags]
        with open(self.log(n), "ab") as log:
            self.hosts[n] = subprocess.Popen(line, env=self.variables, stdin=subprocess.DEVNULL,
                                                stdout=log, stderr=log)
        run("ip", "neighbour", "replace", f"{NETWORK}.{n}", "lladdr", hardware(n), "dev", "switch")
        quorder.eventually(lambda: os.path.exists(f"/proc/self/net/dev_snmp6/node-{n}")
                           or self.hosts[n].poll() is not None,
                           what=f"the network interface of node {n}")

    def disconnect(self, n):
        """Drops all packets from and to node n from now on."""
        run("bridge", "link", "set", "dev", f"node-{n}", "state", "0")

    def reconnect(self, n):
        run("bridge", "link", "set", "dev", f"node-{n}", "state", "3")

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
                self.hosts[n].wait(quorder.HANG)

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

    def end(self):
        for host in self.hosts.values():
            host.terminate()
            host.send_signal(signal.SIGCONT)  # A suspended process ends only after SIGCONT.
        for n, host in self.hosts.items():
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
        subprocess.run(["ip", "link", "delete", f"node-{n}"], capture_output=True, check=False)

    def kill(self, n):
        self.hosts[n].kill()
        self.hosts[n].wait()
        self.unplug(n)

    def pid(self, n):
        return self.hosts[n].pid

    def address(self, n):
        return f"{NETWORK}.{n}:{PORT}"

    def number(self, address):
        return int(address.rsplit(":", 1)[0].rsplit(".", 1)[1])
