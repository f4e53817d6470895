"""
Goal: the web UI shows every value that a node accepts and the orders of every version, and reports its own
failures.
Method: Chromium against one node, with values at the limits of their types, and a machine with two versions.
"""

from harness import eventually
from system.gate.ui import finding

LOWEST, HIGHEST = -2**63, 2**63 - 1
END_OF_9999 = 253_402_300_799_999_999
RENTAL = """
machine: rental
version: 1
initial: OUT
attributes:
  ends_at: {type: timestamp, indexed: true}
  seen_at: {type: timestamp}
  total:   {type: integer, indexed: true, money: EUR}
  goods:   {type: counts}
resources: {stock: goods}
states: {OUT: {holds: [stock], timeout: {at: ends_at, event: take_back}}, BACK: {final: true}}
events: {take_back: {from: OUT, to: BACK}}
"""
BAG = """
machine: bag
version: 1
initial: PACKED
attributes:
  customer: {type: string, indexed: true}
  cents:    {type: integer, indexed: true}
  shelf:    {type: integer, indexed: true}
  size:     {type: enum, values: [S, XXL], indexed: true}
  things:   {type: counts}
resources: {stock: things}
states: {PACKED: {holds: [stock]}, SENT: {}, DONE: {final: true}}
events: {send: {from: PACKED, to: SENT}, finish: {from: SENT, to: DONE}}
"""
BAG_2 = """
machine: bag
version: 2
migrate:
  states: {PACKED: READY}
  attributes: {customer: account, cents: total, things: goods}
  drop: [shelf]
initial: READY
attributes:
  account: {type: string, indexed: true}
  total:   {type: integer, indexed: true, money: EUR}
  size:    {type: enum, values: [S], indexed: true}
  goods:   {type: counts}
resources: {stock: goods}
states: {READY: {holds: [stock]}, SENT: {final: true}}
events: {send: {from: READY, to: SENT}}
"""
VISIT = """
machine: visit
version: 1
initial: NEW
attributes: {deposit: {type: integer, money: EUR}, fee: {type: integer, money: EUR}}
states: {NEW: {}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
"""
AWKWARD = """
machine: constructor
version: 1
initial: __proto__
attributes:
  __proto__: {type: integer, money: EUR}
  toString:  {type: counts}
  then:      {type: map}
  contains:  {type: string}
  elements:  {type: integer}
  onsubmit:  {type: string}
states: {__proto__: {}, constructor: {}, hasOwnProperty: {final: true}}
events:
  valueOf: {from: __proto__, to: constructor, accepts: [__proto__, contains, elements, onsubmit]}
  toJSON:  {from: constructor, to: hasOwnProperty}
"""


class Values(finding.FindingTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for source in RENTAL, VISIT, BAG:
            cls.must("PUT", "/machines", source)
        cls.must("PUT", "/resources/stock/sand", {"capacity": 2**53})
        cls.must("PUT", "/resources/stock/mug", {"capacity": 10})
        cls.create("rental", {
            "open-ended": {"ends_at": END_OF_9999, "seen_at": -1, "total": LOWEST},
            "endless": {"ends_at": HIGHEST - 1, "seen_at": LOWEST, "total": HIGHEST,
                        "goods": {"sand": 2**53}}})
        cls.create("visit", {"v-1": {"deposit": 100, "fee": 1}, "v-2": {"fee": 2}, "v-3": {"fee": 3}})
        cls.create("bag", {"old": {"customer": "v-1", "cents": 950, "shelf": 77, "things": {"mug": 2}},
                           "sent": {"size": "XXL"}})
        cls.must("POST", "/orders/sent/events/send")
        cls.must("PUT", "/machines", BAG_2)
        cls.create("bag", {"new": {"account": "v-1", "total": 1200}})

    def test_shows_values_at_their_limits(self):
        self.open("rental//open-ended", "at 10000-01-01 12:59:59", "#place")
        self.see("-92233720368547758.08 EUR", "#facts")
        self.open("rental//endless", f"{LOWEST} µs since 1970", "#facts")
        self.click("#events button", "take_back")
        self.see("9,007,199,254,740,992 → 0", "#ask")
        self.open("rental?by=-total", "92233720368547758.07 EUR", "#rows")
        self.assertEqual([(row["ends_at"], row["seen_at"], row["total"]) for row in self.export()],
                         [(str(HIGHEST - 1), str(LOWEST), str(HIGHEST)),
                          ("9999-12-31T23:59:59.999999Z", "1969-12-31T23:59:59.999999Z", str(LOWEST))])
        self.open("rental?show=resources&kind=stock&open=sand", "endless rental · OUT", "#resources")

    def test_a_correction_keeps_extreme_times(self):
        self.must("PUT", "/machines", RENTAL.replace("rental", "lease"))
        self.create("lease", {"lease-1": {"ends_at": HIGHEST - 1, "seen_at": LOWEST}})
        self.open("lease//lease-1", "History")
        self.click("#correct")
        self.see("seen_at, in microseconds since 1970", "#ask")
        self.fill(seen_at=str(LOWEST + 1))
        self.enter("#ask [name^=reason]", "typo")
        self.browser.press("Enter")
        eventually(lambda: self.must("GET", "/orders/lease-1")["attributes"]
                   == {"ends_at": HIGHEST - 1, "seen_at": LOWEST + 1})

    def test_names_may_be_those_of_javascript_properties(self):
        self.must("PUT", "/machines", AWKWARD)
        skus = {"__proto__": 1, "constructor": 2, "prototype": 3, "toJSON": 4}
        stored = {"toString": skus, "then": {"__proto__": {"constructor": "a"}}}
        self.create("constructor", {"prototype": stored})
        self.open("constructor//prototype", "__proto__ 1 constructor 2 prototype 3 toJSON 4", "#facts")
        self.click("#events button", "valueOf")
        self.see("Preview", "#ask")
        self.enter("#ask [name^=contains]", "glass")
        self.enter("#ask [name^=elements]", "4")
        self.enter("#ask [name^=__proto__]", "9.50")
        self.tap("#ask .main", "Preview")
        self.see("9.50 EUR", "#preview")
        self.tap("#ask .main", "Send")
        stored |= {"contains": "glass", "elements": 4, "__proto__": 950}
        eventually(lambda: self.must("GET", "/orders/prototype")["attributes"] == stored)

        self.open("constructor//prototype", "glass", "#facts")
        self.click("#correct")
        self.enter("#ask [name='toString.__proto__']", "5")
        self.enter("#ask [name^=reason]", "typo")
        self.browser.press("Enter")
        skus["__proto__"] = 5
        eventually(lambda: self.must("GET", "/orders/prototype")["attributes"] == stored)

    def test_reports_a_failure_of_its_script(self):
        self.open("visit", "3 loaded")
        self.browser.run("drawPlace = () => { throw new Error('<b>bug</b>'); }")
        self.click("#rows a", "v-2")
        self.see("The web UI has failed", "#broken")
        self.see("Error: <b>bug</b>", "#broken")
        self.see("could not be loaded", "#order")
        self.tap("#back")
        self.see("3 in total")
        self.assertTrue(self.browser.run("document.querySelector('#broken').hidden"))
        self.browser.told.clear()

    def test_prefers_an_amount_that_the_orders_have(self):
        self.open("visit", "0.02 EUR", "#rows")
        self.assertEqual(self.texts("#listing .amount"), ["fee", "0.03 EUR", "0.02 EUR", "0.01 EUR"])

    def test_names_the_states_of_older_versions(self):
        for view in "bag?diagram=true", "bag/READY":
            self.open(view, "PACKED (1)", "#old-states")
        self.tap("#old-states a")
        self.lists("old")
        self.open("", "PACKED 1 oldest", "#live")
        self.see("SENT 1 oldest", "#live")  # It is final only in version 2.

    def test_follows_renamed_and_removed_attributes(self):
        self.open("bag?by=total", "9.50 EUR", "#rows")
        self.assertEqual(self.texts("#rows .value"), ["v-1", "", "v-1", ""])
        self.find("77")
        self.see("shelf: 77", "#matched")
        self.lists("old")
        self.find("XXL")
        self.lists("sent")
        self.open("visit//v-1", "old bag · PACKED", "#referring")
        self.open("bag?show=resources&kind=stock&open=mug", "old bag · PACKED", "#resources")
        self.open("bag//old?match=account=v-1", "History")
        self.click("#forget")
        self.see("All with account v-1", "#ask")

    def test_a_bookmark_follows_a_renamed_attribute(self):
        self.open("bag?by=-cents&range=1000/", "Orders without total are hidden", "#bounds")
        self.lists("new")
        self.assertEqual(self.browser.run("document.querySelector('#numbers [name=at_least]').value"),
                         "10.00")
        self.assertEqual(self.browser.run("location.hash"), "#bag?by=-total&range=1000%2F")

    def test_lists_a_kind_that_only_older_versions_use(self):
        loan = ("{machine: loan, version: %d, initial: OUT, attributes: {tool: {type: string}}, %s"
                "states: {OUT: {%s}, BACK: {final: true}}, events: {close: {from: OUT, to: BACK}}}")
        self.must("PUT", "/machines", loan % (1, "resources: {tools: tool}, ", "holds: [tools]"))
        self.create("loan", {"lent": {"tool": "drill"}})
        self.must("PUT", "/machines", loan % (2, "", ""))
        self.open("loan?show=resources&kind=tools&open=drill", "lent loan · OUT", "#resources")

    def test_retries_a_failed_count(self):
        self.open("bag", "3 loaded")
        self.browser.run("""{
          window.real = fetch;
          window.fetch = (path, options) => (path.includes('counts?match=')
            ? Promise.reject(new TypeError('Failed to fetch')) : real(path, options));
          choose({ match: 'account=v-1' });
        }""")
        self.lists("new", "old")
        self.see("… found", "#total")
        poll = "window.fetch = real; pollView().then(() => document.querySelector('#total').textContent)"
        self.assertEqual(self.browser.run(poll), "2 found")

    def test_an_index_whose_type_has_changed_is_not_searched(self):
        for version, declaration, more in ((1, "string, indexed: true", ""),
                                           (2, "integer", "migrate: {drop: [ref]}")):
            self.cluster.call(1, "machine.put", source=(
                f"machine: ship\nversion: {version}\ninitial: A\nstates: {{A: {{final: true}}}}\n"
                f"attributes: {{ref: {{type: {declaration}}}}}\nevents: {{}}\n{more}"))
        self.assertNotIn("old_indexes", self.must("GET", "/machines/ship")["outline"])
