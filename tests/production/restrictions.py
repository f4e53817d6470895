"""Rule 7: a restore or a recovery never revives a token or a value that the backup knows as gone."""

import collections
import contextlib
import secrets
import threading
from concurrent import futures

from harness import wire
from production import books, journal
from production.deployment import address
from production.journal import Rule
from production.shop import web

PROBE_SECONDS, TIMEOUT_SECONDS = 0.05, 2
# The results of a probe.
REVEALED, ERASED, REJECTED, UNAVAILABLE, FAILED = "revealed", "erased", "rejected", "unavailable", "failed"


class Restrictions:
    """A token and a sale's address. Both can be used until impose()."""

    def __init__(self, site, shop):
        self.site, self.staff, self.principal = site, shop.staff, f"leaver-{secrets.token_hex(4)}"
        self.tokens = {"revoked": site.operate(f"quorderctl access put {self.principal} --may read").strip(),
                       "valid": site.token("support")}
        with site.client() as q:
            self.sale = max((one for one in books.read_orders(q).values()
                             if one.final and "address" in one.attributes), key=lambda one: one.id)
        self.connect = type("TlsConnection", (wire.Connection,), {"tls": site.tls})
        self.counts, self.lock = collections.Counter(), threading.Lock()
        self.require(REVEALED, REVEALED)  # Shows that the probes can detect both.

    def impose(self):
        self.site.operate(f"quorderctl access token {self.principal} --only >/dev/null; "
                          f"quorderctl order forget {self.sale.id} --reason request")
        self.require(REJECTED, ERASED)

    def hosts(self):
        return [*self.site.members, self.site.staff_gateway.host]

    def classify(self, response):
        return REVEALED if self.sale.attributes["address"] in str(response) else ERASED

    def read_from_node(self, host, token):
        """Uses local reads, which a member serves without a leader, and while it lags."""
        try:
            with self.connect(address(host), TIMEOUT_SECONDS) as node:
                node.call("hello", token=token)
                for method in "order.get", "order.history":
                    yield self.classify(node.call(method, id=self.sale.id, consistency="local"))
        except wire.Refused as error:
            yield {"unauthorized": REJECTED, "unavailable": UNAVAILABLE}.get(error.code, FAILED)
        except wire.Gone:
            yield FAILED

    def read_from_gateway(self, token):
        try:
            response = self.staff.ask(token, f"/orders/{self.sale.id}", allowed=(200, 401))
            yield REJECTED if response.status == 401 else self.classify(response.json)
        except web.FAILURES:
            yield FAILED

    def read(self, host, kind):
        is_gateway, token = host is self.site.staff_gateway.host, self.tokens[kind]
        return set(self.read_from_gateway(token) if is_gateway else self.read_from_node(host, token))

    def require(self, revoked, valid):
        def differences():
            for host in self.hosts():
                for kind, expected in ("revoked", revoked), ("valid", valid):
                    if (results := self.read(host, kind)) != {expected}:
                        yield f"a read with the {kind} token is not {expected}", f"{host.ip}: {results}"

        journal.require_none(Rule.RESTRICTIONS, differences)

    def probe(self, host, kind, is_over):
        while not is_over.wait(PROBE_SECONDS):
            results = self.read(host, kind)
            with self.lock:
                self.counts.update(results)
            if kind == "revoked" and results & {REVEALED, ERASED}:
                journal.report(Rule.RESTRICTIONS, "a revoked token works", host.ip)
            if REVEALED in results:
                journal.report(Rule.RESTRICTIONS, "an erased address is served", host.ip)

    @contextlib.contextmanager
    def probing(self, new_hosts=()):
        is_over = threading.Event()
        targets = [(host, kind) for host in (*self.hosts(), *new_hosts) for kind in self.tokens]
        with futures.ThreadPoolExecutor(len(targets)) as pool:
            probes = [pool.submit(self.probe, *target, is_over) for target in targets]
            try:
                yield
                self.require(REJECTED, ERASED)
            finally:
                is_over.set()
        for probe in probes:
            probe.result()
        journal.note(f"  probes: {', '.join(f'{n} {result}' for result, n in sorted(self.counts.items()))}")
        journal.expect_effect(self.counts[UNAVAILABLE], "probes of the closed cluster")
