"""A marketplace with customers, drivers and guests, for the tests and the benchmark of `--owners`."""

import hashlib
import time
import unittest

import harness
from harness import gate, pki
from harness.websocket import WebSocket
from system.gate import issuer

# Every value, name and condition that owners must not see has one of these markers.
MARKER, NUMBER = "qzsecret", 918273645546372
BILL = f"""
machine: {MARKER}_bill
version: 1
initial: OPEN
attributes: {{tip: {{type: integer, max: 5}}, customer: {{type: string, indexed: true}}}}
states: {{OPEN: {{}}, {MARKER}_CLOSED: {{final: true}}}}
events: {{{MARKER}_close: {{from: OPEN, to: {MARKER}_CLOSED, accepts: [tip]}}}}
"""
TRIP = """
machine: trip
version: 1
initial: OPEN
attributes:
  customer: {type: string, indexed: true, personal: true}
  driver:   {type: string, indexed: true}
  address:  {type: string, personal: true}
  goods:    {type: counts}
  coupon:   {type: string, unique: true}
  slot:     {type: string}
  tip:      {type: integer, max: qzsecret_margin}
  qzsecret_margin: {type: integer, required: true}
  qzsecret_note:   {type: string, indexed: true}
  qzsecret_bill:   {type: string}
  qzsecret_extra:  {type: string}
owners:
  customer: {is: customer, sees: [address, goods, tip]}
  driver:   {is: driver, sees: [address, slot]}
  guest:    {is: id}
resources: {stock: goods, slot: slot}
states:
  OPEN: {holds: [stock, slot], timeout: {after: 30d, event: expire}}
  DONE: {final: true}
events:
  change:  {from: OPEN, accepts: [address, goods, coupon, slot, tip], roles: [customer, qzsecret_staff]}
  assign:  {from: OPEN, accepts: [driver, customer, address, qzsecret_note]}
  decline: {from: OPEN, set: {driver: nil}, roles: [driver]}
  deliver: {from: OPEN, to: DONE, roles: [driver]}
  haggle:  {from: OPEN, when: qzsecret_extra = "qzsecret", roles: [customer]}
  probe:   {from: OPEN, accepts: [tip], when: tip > qzsecret_margin, roles: [qzsecret_staff]}
  reward:
    - {from: OPEN, requires: [tip], when: tip < 10, roles: [customer]}
    - {from: OPEN, requires: [tip]}
  settle:
    {from: OPEN, accepts: [tip], roles: [customer],
     then: [{order: qzsecret_bill, event: qzsecret_close, with: {tip: tip}}]}
  remind:
    {from: OPEN, roles: [customer], then: [{order: qzsecret_bill, event: qzsecret_close, optional: true}]}
  rebill: {from: OPEN, roles: [customer], then: [{create: qzsecret_bill, id: qzsecret_bill}]}
  expire: {from: OPEN, to: DONE}
"""
KINDS = {"customer": {"roles": ["customer"]}, "driver": {"roles": ["driver"]}, "guest": {"roles": ["guest"]},
         "all": {"roles": ["customer", "driver", "guest", f"{MARKER}_staff"]},
         "elsewhere": {"roles": ["customer"], "machines": ["bench"]}, "spare": {"roles": []},
         "staff": {"roles": [f"{MARKER}_staff"]}}


class Market(issuer.Company):
    """Has a principal and an --oidc-map for each of KINDS."""

    PRINCIPALS = {}

    def __init__(self, name, nodes=1):
        super().__init__(name, nodes)
        self.key = issuer.Key(None, "EC")
        self.key_file = self.cluster.directory / "shop.pem"
        self.key_file.write_text(self.key.pem())
        self.call("access.put", name="ann", may=["read", "write", "amend", "operate", "admin", "impersonate"])
        for kind, grants in KINDS.items():
            token = hashlib.sha256(kind.encode()).hexdigest()
            self.file(kind).write_text(token)
            self.call("access.put", name=kind, may=["read", "write", "impersonate"],
                      tokens=[hashlib.sha256(token.encode()).hexdigest()], **grants)
        for source in BILL, TRIP:
            self.call("machine.put", source=source)
        self.call("resource.put", kind="stock", name="mug", capacity=NUMBER)

    def connect(self, token=None):
        connection = self.cluster.connect(1, harness.HANG)
        connection.call("hello", token=token or self.administrator)
        return connection

    def call(self, method, /, **params):
        with self.connect() as connection:
            return connection.call(method, timeout_ms=60_000, **params)

    def create(self, order, machine="trip", **attributes):
        hidden = {f"{MARKER}_margin": NUMBER, f"{MARKER}_note": MARKER}
        return self.call("order.create", id=order, machine=machine, attributes={**hidden, **attributes},
                         actor=MARKER, reason=MARKER, trace=MARKER, request_id=MARKER)

    def assign(self, order, **attributes):
        return self.call("order.transition", id=order, event="assign", actor=MARKER, reason=MARKER,
                         attributes={f"{MARKER}_note": MARKER, **attributes})

    def jwt(self, subject, kind="customer", **claims):
        return self.key.sign({"iss": "shop", "aud": "quorder", "sub": subject, "kind": kind,
                              "exp": int(time.time()) + 86400, **claims})

    def open_gate(self, *options, port=10, tls=False, **keywords):
        maps = [word for kind in KINDS for word in ("--oidc-map", f"kind:{kind}={self.file(kind)}")]
        options = ("--oidc-issuer", "shop", "--oidc-audience", "quorder", "--oidc-key-file", self.key_file,
                   *maps, *options)
        if not tls:
            return gate.Gate(self.cluster, *options, port=port, **keywords)
        files = pki.Pki(self.cluster.directory / f"tls-{port}")
        files.issue("gate", extensions=pki.HOST)
        return gate.SecureGate(self.cluster, files.cert("gate"), "--cert-file", files.cert("gate"),
                               "--key-file", files.key("gate"), *options, port=port, **keywords)


class MarketTest(unittest.TestCase):
    maxDiff = None
    nodes = 1
    tls = False
    options = ("--requests-per-minute", "100000", "--streams-per-address", "10000")

    @classmethod
    def setUpClass(cls):
        cls.market = Market(cls.__name__.lower(), cls.nodes)
        cls.cluster = cls.market.cluster
        cls.gate = cls.market.open_gate("--owners", *cls.options, tls=cls.tls)
        cls.addClassCleanup(cls.end_gate, cls.gate)

    @staticmethod
    def end_gate(one):
        status, log = one.stop(), one.log.read_text()
        assert status == 0 and "eyJ" not in log, log

    def other_gate(self, *options, **keywords):
        other = self.market.open_gate(*options, port=11, **keywords)
        self.addCleanup(self.end_gate, other)
        return other

    def bearer(self, who):
        """`who` is an owner's id, optionally with a kind: `d-1 driver`."""
        return f"Bearer {self.market.jwt(*who.split())}"

    def get(self, who, path, **headers):
        return self.gate.ask("GET", path, Authorization=self.bearer(who), **headers)

    def send(self, who, order, event, body=None, **headers):
        return self.gate.ask("POST", f"/orders/{order}/events/{event}", body, Authorization=self.bearer(who),
                             **headers)

    def follow(self, who, query="", machine="trip", last_id=None):
        stream = gate.Stream(self.gate, f"?machine={machine}&access_token={self.bearer(who)[7:]}{query}",
                             last_id)
        self.addCleanup(stream.close)
        self.assertTrue(stream.opened.wait(harness.HANG))
        return stream

    def socket(self, who, query="", server=None, **claims):
        jwt = self.market.jwt(*who.split(), **claims)
        return self.enterContext(
            WebSocket(server or self.gate, f"/feed?machine=trip&access_token={jwt}{query}"))

    def expect(self, stream, *wanted):
        """Each wanted event is `ORDER VERSION`. Returns the events."""
        events = [stream.next()[2] for _ in wanted]
        self.assertEqual([f"{event['id']} {event['version']}" for event in events], list(wanted))
        return events
