"""Sets up Quorder's programs as the manual says. README.md lists what differs."""

import json
import re
import secrets
import socket
import ssl
import urllib.request

import quorder

from harness import pki, relay
from harness.units import read_assignments
from production import journal
from production.hosts import OUTSIDE
from production.manual import ENDPOINTS, MEMBERS, Manual, adapt
from system.gate import issuer
from system.relay import postgres

COMPANIES = f"http://{OUTSIDE}:8000"  # The receiver of webhooks, the collector, and the shop's web site.
CERTIFICATE_DAYS, BACKUP_DAYS = 3, 1
SIZES = {"memory_bytes": 256 << 20, "log_bytes": 4 << 20, "memtable_bytes": 1 << 20, "disk_reserve": 64 << 20}
PRINCIPALS = {"shop": "--may read,write", "workers": "--may read,write", "support": "--may read",
              "erp": "--may read,write", "customers": "--may read,write,impersonate --role customer",
              "webhooks": "--may read,operate", "relay": "--may read,operate", "backup": "--may read,operate",
              "prometheus": ""}
# Debian's settings around the shipped file.
NGINX = """daemon off; master_process off; pid /run/nginx.pid; events { worker_connections 768; }
http { include /etc/quorder/quorder.conf; }"""


def unit(line, restart, variables=None):
    """Returns the unit of a program for which none is shipped."""
    file = f"EnvironmentFile=/etc/quorder/{variables}\n" if variables else ""
    return f"{file}ExecStart={line}\nRestart={restart}\nRestartSec=1\n"


def address(host):
    return f"{host.ip}:7401"


def node(host):
    return host.services["quorderd"]


def is_ready(place):
    try:
        with urllib.request.urlopen(f"http://{place}/readyz", timeout=10):
            return True
    except OSError:
        return False


class Deployment:
    def __init__(self, network, prefix, first_prefix):
        """The manual and the shipped files are those of `prefix`. Hosts begin with `first_prefix`."""
        self.network, self.clock, self.manual = network, network.clock, Manual(prefix)
        self.prefix, self.installed = prefix, first_prefix
        self.cluster, self.secret = "orders-eu", secrets.token_hex(32)
        self.pki = pki.Pki(network.directory / "certificates")
        self.pki.issue("ca", days=3650, extensions=pki.AUTHORITY)
        self.tls = ssl.create_default_context(cafile=self.pki.cert("ca"))
        self.certificates = {}  # For each host, the name of its files and the day of their expiry.
        self.clients = []  # The services whose variables name the nodes.
        self.voters, self.standbys = [self.add_host() for _ in range(3)], []
        self.office = self.add_host()  # The operator's workstation, with all tokens.
        self.start_nodes()
        self.standbys.append(self.join(self.add_node_host(), "--standby"))
        self.start_provider()
        self.proxy, self.vault = self.add_host(), self.add_host()
        self.staff_gateway = self.start_staff_gateway()
        self.owner_gateways = [self.start_owner_gateway() for _ in range(2)]
        self.gateways = [self.staff_gateway, *self.owner_gateways]
        self.nginx = self.start_nginx()
        self.backup, self.relay = self.start_backup(), self.start_relay()

    # -- Using the cluster -----------------------------------------------------------------------

    @property
    def members(self):
        return self.voters + self.standbys

    @property
    def is_last_release(self):
        return self.installed != self.prefix

    @property
    def backup_directory(self):
        return self.vault.path(f"/var/lib/quorder-backup/{self.cluster}")

    def endpoints(self):
        return ",".join(map(address, self.voters))

    def member_options(self):
        return " ".join(f"--member {n}={address(host)}" for n, host in enumerate(self.voters, 1))

    def variables(self):
        return {"QUORDER_ENDPOINTS": self.endpoints(), "QUORDER_CLUSTER": self.cluster,
                "QUORDER_CA_FILE": "/etc/quorder/ca.pem"}

    def token_file(self, principal):
        return self.office.path(f"/etc/quorder/{principal}.token")

    def token(self, principal):
        return self.token_file(principal).read_text().strip()

    def operate(self, commands, host=None, check=True):
        variables = self.variables() | {"QUORDER_TOKEN_FILE": str(self.token_file("admin"))}
        return (host or self.office).run(commands, variables, check)

    def ctl(self, words):
        return json.loads(self.operate(f"quorderctl -o json {words}"))

    def client(self, principal="admin", **options):
        return quorder.Client(self.endpoints(), cluster=self.cluster, ca_file=str(self.pki.cert("ca")),
                              token_file=str(self.token_file(principal)), **options)

    def connect(self, host, port):
        return self.tls.wrap_socket(socket.create_connection((host.ip, port), 30), server_hostname=host.ip)

    def status(self):
        with self.client() as q:
            q.machines()  # Waits for a leader.
            return q.status()

    def leader(self):
        leader = self.status().leader
        return next(host for host in self.voters if address(host) == leader)

    def member_id(self, host):
        with self.client() as q:
            return next(one["id"] for one in q.status(address(host)).members
                        if one["address"] == address(host))

    def is_healthy(self):
        return (all(is_ready(address(host)) for host in self.members)
                and self.operate("quorderctl cluster status --check", check=False) is not None)

    # -- Hosts and their files -------------------------------------------------------------------

    def add_host(self):
        host = self.network.add_host()
        host.install(self.installed)
        host.write("ca.pem", self.pki.cert("ca").read_text())
        return host

    def issue_certificate(self, host, name):
        expiry = self.clock.day + CERTIFICATE_DAYS
        self.pki.issue(host.ip, "ca", expiry, [f"subjectAltName=IP:{host.ip}"])
        host.write(f"{name}.key", self.pki.key(host.ip).read_text())
        host.write(f"{name}.pem", self.pki.cert(host.ip).read_text())
        self.certificates[host] = name, expiry

    def give_token(self, host, principal):
        return host.write(f"{principal}.token", self.token(principal))

    def configure(self, service, **variables):
        """Writes the present nodes and these variables to the file of a service. It keeps running."""
        path = service.host.path(service.unit["EnvironmentFile"].lstrip("-"))
        merged = (read_assignments(path.read_text()) if path.exists() else {}) | self.variables() | variables
        service.host.write(path.relative_to(service.host.path("/etc/quorder")),
                           "".join(f"{name}='{value}'\n" for name, value in merged.items()))

    def start_client(self, host, name, unit_text, principal=None, **variables):
        service = host.add_service(name, unit_text)
        if principal:
            variables["QUORDER_TOKEN_FILE"] = self.give_token(host, principal)
        self.configure(service, **variables)
        self.clients.append(service)
        service.start()
        return service

    # -- Nodes -----------------------------------------------------------------------------------

    def prepare_node(self, host):
        secured = re.search(r"<<END\n(.*)END", self.manual.block("first-cluster", "# node.sh"), re.S)[1]
        sizes = "".join(f"{name}: {size}\n" for name, size in SIZES.items())
        host.write("quorderd.yaml", self.manual.file("quorderd.yaml") + secured + sizes)
        host.write("secret", self.secret)
        self.issue_certificate(host, "node")
        host.add_service("quorderd", self.manual.file("quorderd.service"))
        return host

    def add_node_host(self):
        return self.prepare_node(self.add_host())

    def start_nodes(self):
        for number, host in enumerate(self.voters, 1):
            self.prepare_node(host).run(
                self.manual.line("first-cluster", "quorderd init",
                                 {"$1": number, MEMBERS: self.member_options()}))
            node(host).start()
        journal.wait_until(lambda: all(is_ready(address(host)) for host in self.voters), "the first leader")
        self.office.write("secret", self.secret)
        self.office.run(self.manual.line("first-cluster", "access put admin", {"$ ": ""}), self.variables())
        for name, rights in PRINCIPALS.items():
            self.operate(f"quorderctl access put {name} {rights} >{name}.token")
        if self.is_last_release:
            self.operate("quorderctl access on")

    def join(self, host, option=""):
        self.operate(self.manual.block("runbooks/add-a-member", "quorderd join", {
            "10.0.0.4": host.ip, "10.0.0.1:7401,10.0.0.2:7401": f"{self.endpoints()} {option}"}), host)
        journal.wait_until(lambda: is_ready(address(host)), f"the new member {host.ip}")
        return host

    def retire(self, host):
        node(host).stop()
        host.run("rm -rf /var/lib/quorder/*")
        (self.voters if host in self.voters else self.standbys).remove(host)
        del self.certificates[host]

    # -- The programs around them ----------------------------------------------------------------

    def start_provider(self):
        self.pki.issue("login", "ca", 3650, [f"subjectAltName=IP:{OUTSIDE}"])
        self.provider = issuer.Issuer(issuer.Key("first", "EC"), certificate=self.pki.cert("login"),
                                      host=OUTSIDE)

    def start_gateway(self, host, options, principal=None):
        usual = read_assignments(self.manual.block("gateway", "GATE_ARGUMENTS", {"127.0.0.1": host.ip}))
        service = self.start_client(host, "quorder-gate", self.manual.file("quorder-gate.service"), principal,
                                    GATE_ARGUMENTS=f"{usual['GATE_ARGUMENTS']} {options}",
                                    OTEL_EXPORTER_OTLP_ENDPOINT=COMPANIES)
        journal.wait_until(lambda: is_ready(f"{host.ip}:7481"), service)
        return service

    def start_staff_gateway(self):
        host = self.add_host()
        self.issue_certificate(host, "gate")
        return self.start_gateway(
            host, "--cert-file /etc/quorder/gate.pem --key-file /etc/quorder/gate.key "
            f"--webhook-key {host.write('webhook.key', secrets.token_hex())} --webhook-allow {COMPANIES}",
            "webhooks")

    def start_owner_gateway(self):
        host = self.add_host()
        return self.start_gateway(
            host, f"--owners --trusted-proxy {self.proxy.ip} --allow-origin {COMPANIES} "
            f"--oidc-issuer {self.provider.url} --oidc-ca-file /etc/quorder/ca.pem --oidc-audience quorder "
            f"--oidc-map kind:customer={self.give_token(host, 'customers')}")

    def start_nginx(self):
        self.issue_certificate(self.proxy, "api")
        del self.certificates[self.proxy]  # Only customers verify it, and their clocks skip no night.
        first_form = self.manual.file("nginx.conf").partition("# -- Second form")[0]
        self.proxy.write("quorder.conf", re.sub(r"(?: +server [\d.:]+(.*\n))+", lambda match: "".join(
            f"    server {one.host.ip}:7480{match[1]}" for one in self.owner_gateways), first_form))
        service = self.proxy.add_service(
            "nginx", unit(f"nginx -e stderr -c {self.proxy.write('nginx.conf', NGINX)}", "always"))
        service.start()
        return service

    def start_backup(self):
        """Uses the unit and the copy command of the installed release."""
        manual = Manual(self.installed)
        text = manual.file("quorder-backup-follow.service")
        if not self.vault.path("/etc/quorder/rclone.conf").exists():
            self.vault.write("rclone.conf", "[bucket]\ntype = alias\nremote = /srv/quorder\n")
            self.vault.run(self.manual.line("first-cluster", "create vault crypt", {"$ ": ""}))
        copy = read_assignments(manual.block("first-cluster", "# backup.sh"))["BACKUP_COPY"]
        return self.start_client(self.vault, "quorder-backup-follow", text, "backup", BACKUP_COPY=copy,
                                 BACKUP_KEEP=f"{BACKUP_DAYS}d", BACKUP_ARGUMENTS="--hold backup")

    def start_relay(self):
        relay.PROGRAM = self.prefix / "bin/quorder-relay"
        self.postgres = postgres.Server(postgres.TEST_SETTINGS | {"listen_addresses": "*"})
        self.postgres.create()
        with open(self.postgres.directory / "data/pg_hba.conf", "a") as rules:
            print("host shop relay 10.0.0.0/24 scram-sha-256", file=rules)
        self.postgres.run("SELECT pg_reload_conf()")
        host, server = self.add_host(), f"{OUTSIDE}:{self.postgres.port}"
        host.write("relay/shop.pgpass", f"{server}:shop:relay:{self.postgres.password}\n")
        variables = read_assignments(adapt(self.manual.block("postgres", "RELAY_ARGUMENTS"), {
            ENDPOINTS: self.endpoints(),
            "db-1:5432/reports": f"{server}/shop?sslmode=disable --metrics-listen {host.ip}:7490"}))
        return self.start_client(host, "quorder-relay@shop", self.manual.file("quorder-relay@.service"),
                                 "relay", **variables)
