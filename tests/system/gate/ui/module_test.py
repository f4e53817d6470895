"""
Goal: `quorder/browser` keeps a page current, and never calls it live when it is not: through a restart, a
restore, an expired JWT, another login and a silent network. An event whose answer is lost is executed once.
Method: Chromium loads the module's file, and reaches a real gateway for owners through a proxy that can drop
answers. The test advances the page's timers, so it does not wait for the module's time limits.
"""

import functools
import http.server
import json
import threading
import time

import pytest

import harness
from harness import eventually
from harness.browser import Browser
from system.gate import market
from system.gate.ui import silence

JWT_TOLERANCE_S = 60
APP = """import('/browser.js').then(({owner}) => {
  window.login = {jwt: %s, next: null, refreshes: 0};
  window.me = owner('%s/', async ({refresh}) => {
    if (login.jwt === null) throw new Error('offline');
    if (refresh) Object.assign(login, {jwt: login.next ?? login.jwt, refreshes: login.refreshes + 1});
    return login.jwt;
  });
  // Keeps all views of a watch. Each callback also throws, which must stop nothing.
  window.views = {};
  const keep = (name) => (views[name] = [], (view) => { views[name].push(view); throw new Error(name); });
  window.list = (name, filter) => me.orders({machine: 'trip', ...filter}, keep(name));
  window.stock = (name, names) => me.stock('stock', names, keep(name));
  window.settle = (promise) =>
    promise.catch(({code, outcome, key, attribute}) => ({code, outcome, key, attribute}));
})"""
SUMMARY = """views.%s.slice(-1).map(({orders, error, ...rest}) => ({...rest,
  orders: orders?.map((one) => `${one.id} ${one.version}`) ?? null, error: error?.code ?? null}))[0]"""


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@pytest.mark.needs("chromium")
class Module(market.MarketTest):
    @classmethod
    def setUpClass(cls):
        site = http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), functools.partial(Files, directory=harness.ROOT / "src/client/node"))
        threading.Thread(target=site.serve_forever, daemon=True).start()
        cls.addClassCleanup(site.server_close)
        cls.addClassCleanup(site.shutdown)
        cls.origin = f"http://127.0.0.1:{site.server_port}"
        cls.options = ("--allow-origin", cls.origin, "--public-resources", "stock")
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.end)
        silence.control_timers(cls.browser)

    def setUp(self):
        self.proxy = silence.Proxy(self.gate)
        self.addCleanup(self.proxy.end)

    def tearDown(self):
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def open_app(self, who, **claims):
        self.browser.look_at(f"{self.origin}/")
        self.browser.run(APP % (json.dumps(self.market.jwt(*who.split(), **claims)), self.proxy.url))

    def wait(self, check, what, advance_ms=0):
        """With `advance_ms`, the page's time advances by that much before each check."""
        return eventually(lambda: self.browser.run(f"advance({advance_ms})") or check(), what=what)

    def see(self, name, advance_ms=0, **wanted):
        """Waits until the latest view of a watch has these values."""
        def view():
            return self.browser.run(SUMMARY % name) or {}
        try:
            self.wait(lambda: wanted.items() <= view().items(), str(wanted), advance_ms)
        except AssertionError as error:
            raise AssertionError(f"{error}; the view is {view()}") from error

    def batch(self, operations):
        self.market.call("order.batch", atomic=True, operations=operations)

    def test_a_driver_gets_whole_orders_and_loses_them(self):
        self.market.create("d-1", address="Mill Lane")
        self.open_app("anna driver")
        self.browser.run("list('all'); list('done', {states: ['DONE']})")
        self.see("all", orders=[], live=True, more=False, error=None)
        self.market.assign("d-1", driver="anna")
        self.see("all", orders=["d-1 2"], live=True)
        order = self.browser.run("views.all.at(-1).orders[0]")
        self.assertEqual((order["attributes"], sorted(order["allowed"])),
                         ({"address": "Mill Lane"}, ["decline", "deliver"]))
        self.assertEqual(self.browser.run("me.get('d-1')"), order)
        self.market.assign("d-1", driver="ben")
        self.see("all", orders=[], live=True)
        self.assertEqual(self.browser.run("views.done.flatMap((view) => view.orders)"), [])
        self.assertEqual(self.proxy.count("GET /feed"), 1)

    def test_a_large_order_arrives_through_the_stream(self):
        address = "\n" * 60000
        self.market.create("large")
        self.open_app("lea driver")
        self.browser.run("list('all')")
        self.see("all", orders=[], live=True)
        self.market.assign("large", driver="lea", address=address)
        self.see("all", orders=["large 2"], live=True)
        self.assertTrue(self.browser.run("views.all.at(-1).orders[0].attributes.address") == address)

    def test_an_ended_order_has_the_new_names(self):
        for version, name, migrate in (1, "cents", ""), (2, "total", "migrate: {attributes: {cents: total}}"):
            self.market.call("machine.put", source=f"""
                machine: till
                version: {version}
                {migrate}
                initial: OPEN
                attributes: {{customer: {{type: string, indexed: true}}, {name}: {{type: integer}}}}
                owners: {{customer: {{is: customer, sees: [{name}]}}}}
                states: {{OPEN: {{}}, DONE: {{final: true}}}}
                events: {{end: {{from: OPEN, to: DONE}}}}""")
        self.market.call("order.create", id="till", machine="till", machine_version=1, state="DONE",
                         attributes={"customer": "tom", "cents": 5})
        self.open_app("tom")
        self.browser.run("list('all', {machine: 'till'})")
        self.see("all", orders=["till 1"], live=True)
        self.assertEqual(self.browser.run("views.all.at(-1).orders[0].attributes"), {"cents": 5, "total": 5})

    def test_stop(self):
        def streams():
            return self.gate.metrics()['quorder_gate_streams{type="feed"}']
        self.open_app("stopper")
        eventually(lambda: streams() == 0, what="the end of the earlier page's streams")
        self.browser.run("var first = list('first'), second = list('second'); list('never')()")
        self.see("first", live=True)
        calls = self.browser.run("first(); first(); views.first.length")
        self.market.create("s-1", customer="stopper")
        self.see("second", orders=["s-1 1"], live=True)
        self.assertEqual(streams(), 1)
        self.browser.run("second()")
        eventually(lambda: streams() == 0, what="the end of the stream")
        self.browser.run("list('third'); second()")
        self.see("third", orders=["s-1 1"], live=True)
        self.assertEqual(self.browser.run("[views.first.length, views.never.length]"), [calls, 0])
        self.assertTrue(self.browser.run("views.second.at(-1).live"), "stop() has called the callback")

    def test_pages(self):
        order = {"op": "create", "machine": "trip", "attributes": {"customer": "many", "qzsecret_margin": 1}}
        for first in 0, 501:
            self.batch([{**order, "id": f"p-{n:04}"} for n in range(first, first + 501)])
        self.batch([{"op": "transition", "id": "p-0000", "event": "assign"}] * 120)
        newest = [f"p-{n:04} 1" for n in range(1001, 0, -1)]
        self.open_app("many")
        self.browser.run("list('usual'); list('most', {limit: 1001}); list('all', {limit: 5000})")
        self.see("usual", orders=newest[:100], more=True)
        self.see("most", orders=newest, more=True)
        self.see("all", orders=[*newest, "p-0000 121"], more=False)
        events = self.browser.run("me.history('p-0000')")
        self.assertEqual([one["version"] for one in events], [*range(1, 122)])

    def test_lists_share_two_reads_a_second(self):
        self.market.create("b-1", customer="busy")
        began = time.monotonic()
        self.open_app("busy")
        self.browser.run("list('one'); list('two')")
        self.see("two", live=True)
        version = 1
        while self.proxy.count("GET /orders?") < 5:
            version = self.market.assign("b-1")["version"]
        for name in "one", "two":
            self.see(name, orders=[f"b-1 {version}"], live=True)
        self.assertLessEqual(self.proxy.count("GET /orders?"), 1 + 2 * (time.monotonic() - began))

    def test_a_restart(self):
        self.market.create("g-1", customer="restarted")
        self.open_app("restarted")
        self.browser.run("list('all')")
        self.see("all", orders=["g-1 1"], live=True)
        self.assertEqual(self.gate.stop(), 0)
        self.see("all", orders=["g-1 1"], live=False, error="unreachable")
        self.market.create("g-2", customer="restarted")
        self.gate.start()
        self.see("all", 200, orders=["g-2 1", "g-1 1"], live=True, error=None)

    def test_a_restore(self):
        backup, data = self.cluster.directory / "backup.qob", self.cluster.data(1)
        self.market.create("r-1", customer="restored")
        self.market.ctl("backup", "create", backup)
        self.market.assign("r-1", address="lost")
        self.market.create("r-2", customer="restored")
        self.open_app("restored")
        self.browser.run("list('all')")
        self.see("all", orders=["r-2 1", "r-1 2"], live=True)
        self.assertEqual(self.browser.run("me.get('r-1')")["attributes"], {"address": "lost"})
        self.cluster.kill(1)
        data.rename(data.with_name("lost"))
        harness.output([harness.SERVER, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                        f"--member=1={self.cluster.address(1)}"])
        self.cluster.restart(1)
        self.see("all", orders=["r-1 1"], live=True)
        self.market.assign("r-1", address="restored")
        self.see("all", orders=["r-1 2"], live=True)
        self.assertEqual(self.browser.run("me.get('r-1')")["attributes"], {"address": "restored"})

    def test_an_expired_jwt(self):
        self.open_app("late", exp=1)
        error = self.browser.run("settle(me.get('j-1'))")
        self.assertEqual((error, self.browser.run("login.refreshes")),
                         ({"code": "unauthorized", "outcome": "refused"}, 1))
        self.browser.run("list('all')")
        self.see("all", orders=None, live=False, error="unauthorized")
        for jwt, code in ("null", "unreachable"), ("''", "unauthorized"):
            self.assertEqual(self.browser.run(f"login.jwt = {jwt}; settle(me.get('j-1'))")["code"], code)

        ending = self.market.jwt("late", exp=int(time.time()) - JWT_TOLERANCE_S + 3)
        self.open_app("late")
        self.browser.run(f"login.next = login.jwt; login.jwt = '{ending}'; list('all')")
        eventually(lambda: self.browser.run("login.refreshes > 0 || views.all.some((view) => !view.live)"))
        self.market.create("j-1", customer="late")
        self.see("all", orders=["j-1 1"], live=True, error=None)
        self.assertTrue(self.browser.run("login.jwt === login.next"))

    def log_in(self, who):
        self.browser.run(f"login.jwt = '{self.market.jwt(*who.split()) if who else ''}'")

    def test_another_user_and_a_logout(self):
        for name in "ann", "bob":
            self.market.create(name, customer=name)
        self.market.create("driven")
        self.market.assign("driven", driver="bob")
        self.open_app("ann")
        self.browser.run("list('all'); list('open', {states: ['OPEN']})")
        self.see("open", orders=["ann 1"], live=True)
        self.log_in("bob")
        views = self.browser.run("me.get('bob').then(() => [views.all.at(-1), views.open.at(-1)])")
        self.assertNotIn("ann", [one["id"] for view in views for one in view["orders"]])
        self.see("all", 200, orders=["bob 1"], live=True)
        self.market.assign("bob")
        self.see("all", orders=["bob 2"], live=True)
        self.assertEqual(self.browser.run("views.all.filter((view) => view.error)"), [])
        # No request and no message reveals these changes.
        for who, orders, error in (("bob driver", ["driven 2"], None), ("bob stranger", [], "forbidden"),
                                   ("ann", ["ann 1"], None), ("", [], "unauthorized"),
                                   ("bob", ["bob 2"], None)):
            self.log_in(who)
            self.see("all", 1000, orders=orders, live=not error, error=error)

    def test_a_new_jwt_for_each_request(self):
        for claim in "jti", "custom":
            self.market.create(claim, customer=claim)
            self.open_app(claim)
            jwts = [self.market.jwt(claim, **{claim: str(n)}) for n in range(30)]
            self.browser.run(f"var jwts = {json.dumps(jwts)};"
                             "Object.defineProperty(login, 'jwt', {get: () => jwts.pop()}); list('all')")
            self.see("all", orders=[f"{claim} 1"], live=True)
            self.browser.run("advance(10000)")
            self.market.assign(claim)
            self.see("all", orders=[f"{claim} 2"], live=True)
            self.assertTrue(self.browser.run("views.all.every((view) => view.live && view.orders.length)"))
            if claim == "jti":
                self.assertEqual(self.proxy.count("GET /feed"), 1)

    def test_late_results_for_the_previous_user(self):
        for name in "cem", "dan":
            self.market.create(name, customer=name)
        self.open_app("cem")
        self.browser.run("""var release, released = new Promise((resolve) => release = resolve);
            var held = 0, realFetch = fetch;
            fetch = (...request) => realFetch(...request).finally(() => (held++, released));
            var calls = [me.get('cem'), me.history('cem')].map(settle); list('all')""")
        eventually(lambda: self.browser.run("held === 3"), what="three delayed responses")
        self.browser.run("""fetch = realFetch; var slowJwt = login.jwt;
            login.jwt = released.then(() => slowJwt); calls.push(settle(me.get('cem')))""")
        self.log_in("dan")
        errors = self.browser.run("me.get('dan').then(release).then(() => Promise.all(calls))")
        self.assertEqual([one.get("code") for one in errors], ["unauthorized"] * 3)
        self.see("all", orders=["dan 1"], live=True)
        self.assertTrue(self.browser.run("views.all.every((view) => view.orders[0].id === 'dan')"))

    def test_a_silent_proxy(self):
        self.open_app("cut")
        self.browser.run("list('all'); stock('shelf', ['mug'])")
        self.see("all", orders=[], live=True)
        self.see("shelf", live=True)
        self.proxy.silenced = "GET"
        self.market.create("c-1", customer="cut")
        self.see("all", 5000, orders=[], live=False, error="unreachable")
        self.see("shelf", 5000, levels={"mug": market.NUMBER}, live=False)
        self.proxy.silenced = "GET /feed"  # Lists work without a WebSocket, but are not live.
        self.see("all", 1000, orders=["c-1 1"], live=False, error=None)
        self.proxy.silenced = None
        self.see("all", 1000, orders=["c-1 1"], live=True)
        self.see("shelf", 1000, live=True)

    def test_retry_after(self):
        strict = self.other_gate("--owners", *self.options, "--requests-per-minute", "1")
        self.proxy.target = ("127.0.0.1", strict.port)
        self.open_app("eager")
        self.browser.run("list('all')")  # The stream uses the only request.
        self.see("all", orders=None, live=False, error="overloaded")
        pause_ms = self.browser.run("views.all[0].error.retryAfterMs")
        self.browser.run("var skipped = 0")
        eventually(lambda: self.browser.run("skipped += 5000; advance(5000).then(() => views.all[1])"))
        self.assertGreater(self.browser.run("skipped + performance.now()"), pause_ms)

    def test_send(self):
        order = "e/1 ?#"
        self.market.create(order, customer="sender")
        self.open_app("sender")
        self.browser.run(f"var order = {json.dumps({'id': order, 'state': 'OPEN'})}")
        receipt = self.browser.run("me.send(order, 'change', {tip: 1})")
        self.assertEqual((receipt["id"], receipt["version"], receipt["replayed"]), (order, 2, False))
        for call, code, attribute in (("{...order, state: 'DONE'}, 'change'", "version_conflict", None),
                                      ("{id: order.id}, 'change'", "bad_request", None),
                                      ("order, 'change', {}, {key: 'заказ-1'}", "bad_request", None),
                                      ("order, 'change', {tip: 'x'}", "invalid_attribute", "tip")):
            error = self.browser.run(f"settle(me.send({call}))")
            self.assertEqual((error["code"], error["outcome"], error.get("attribute")),
                             (code, "refused", attribute))

    def lose_first_answer(self, order):
        """Starts a send() whose event is executed. The page's variable `result` gets its receipt or error."""
        self.market.create(order, customer="unsure")
        self.open_app("unsure")
        self.proxy.silenced = "POST"
        self.browser.run(f"""var result, change = (options) =>
            me.send({{id: '{order}', state: 'OPEN'}}, 'change', {{tip: 1}}, options);
            void settle(change()).then((one) => result = one)""")
        eventually(lambda: self.proxy.dropped, what="a lost answer")

    def test_an_unknown_outcome(self):
        self.lose_first_answer("u-1")
        error = self.wait(lambda: self.browser.run("result"), "the end of send()", 2000)
        self.assertEqual((error["code"], error["outcome"]), ("unreachable", "unknown"))
        self.proxy.silenced = None
        receipt = self.browser.run(f"change({{key: '{error['key']}'}})")
        self.assertEqual((receipt["version"], receipt["replayed"]), (2, True))
        self.assertEqual(self.market.call("order.get", id="u-1")["version"], 2)

    def test_a_refusal_after_a_lost_answer_proves_nothing(self):
        self.lose_first_answer("u-2")
        self.proxy.silenced = None
        self.browser.run(f"login.jwt = '{self.market.jwt('unsure', exp=1)}'; advance(15000)")
        error = eventually(lambda: self.browser.run("result"), what="the end of send()")
        self.assertEqual((error["code"], error["outcome"]), ("unauthorized", "unknown"))

    def test_an_event_is_not_retried_as_another_user(self):
        self.lose_first_answer("u-3")
        self.proxy.silenced = None
        self.market.assign("u-3", customer="heir")
        self.log_in("heir")
        error = self.wait(lambda: self.browser.run("result"), "the end of send()", 2000)
        self.assertEqual((error.get("code"), error.get("outcome")), ("unauthorized", "unknown"))
        self.assertEqual(self.market.call("order.get", id="u-3")["version"], 3)

    @pytest.mark.needs("node")
    def test_generated_code_after_a_rename(self):
        files = sorted((harness.ROOT / "tests/system/generate").glob("meal*.yaml"))
        out = self.cluster.directory / "machines"
        self.market.ctl("machine", "put", files[0])
        self.market.call("order.create", id="m-1", machine="meal", attributes=dict(guest="eater", dish="tea"))
        self.market.ctl("machine", "generate", *files, "--language", "typescript", "--out", out)
        harness.output(["node", harness.ROOT / "src/client/node/node_modules/typescript/bin/tsc", "--noCheck",
                        "--target", "es2022", "--lib", "es5", out / "meal.ts"], cwd=out)
        self.open_app("eater")
        self.browser.run(f"""var meals, shown, code = {json.dumps((out / "meal.js").read_text())};
            import(`data:text/javascript,${{encodeURIComponent(code)}}`).then((meal) => {{
              meals = meal.forOwner(me);
              meals.orders({{states: ['WAITING']}}, (view) => shown = view);
            }})""")
        self.wait(lambda: self.browser.run("shown?.error?.code === 'not_found'"), "an unknown state", 200)
        self.market.ctl("machine", "put", files[1])
        self.market.call("order.create", id="m-2", machine="meal",
                         attributes={"guest": "eater", "course": "soup"})
        orders = self.wait(lambda: self.browser.run("shown.orders?.[1] && shown.orders"), "both orders", 200)
        self.assertEqual([(one["state"], one["raw"]["state"]) for one in orders],
                         [("WAITING", "WAITING"), ("WAITING", "PLACED")])
        self.assertEqual(orders[0]["attributes"], {"course": "soup"})
        self.assertEqual(orders[1]["attributes"], {"course": "tea"})
        receipt = self.browser.run("meals.get('m-1').then((one) => meals.send(one, 'edit', {remark: 'hot'}))")
        self.assertEqual(receipt["version"], 2)

    def test_stock(self):
        self.market.call("resource.put", kind="stock", name="tea, green", capacity=3)
        self.open_app("nobody", exp=1)
        self.browser.run("var end = stock('shelf', ['mug', 'tea, green', 'mug']); stock('empty', [])")
        self.see("shelf", levels={"mug": market.NUMBER, "tea, green": 3}, live=True)
        self.see("empty", levels={}, live=True)
        self.assertEqual(self.browser.run("views.shelf.map((view) => view.live)"), [False, True])
        self.browser.run("end(); stock('tea', ['tea, green'])")
        self.market.create("t-1", goods={"tea, green": 2})
        self.see("tea", levels={"tea, green": 1}, live=True)
        self.assertEqual(self.browser.run("views.shelf.length"), 2)
        self.browser.run("""var names = (count, size) =>
            Array.from({length: count}, (_, n) => String(n).padStart(size, 'x'))""")
        for count, size in ((256, 48), (153, 128)):  # The longest queries that the module accepts.
            self.browser.run(f"stock('long{count}', names({count}, {size}))")
            self.see(f"long{count}", live=True)
        for call in ("stock('all', names(257, 3))", "stock('all', names(256, 49))",
                     "list('all', {states: 'DONE'})", "list('all', {by: 'due_at'})"):
            self.assertEqual(self.browser.run(f"settle((async () => {call})())")["code"], "bad_request")
