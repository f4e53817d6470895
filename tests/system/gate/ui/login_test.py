"""
Goal: support staff log in with their company's account, and the history has their name.
Method: Chromium opens the page, and logs in at a real provider (npm's oidc-provider), which is another
site than the gateway.
"""

import shutil
import unittest

import pytest

import harness
from harness.browser import Browser
from system.gate.issuer import Company
from system.gate.ui import page

PLACE = harness.ROOT / "run" / "gate-provider"


def install():
    shutil.copytree(harness.ROOT / "tests/system/gate/ui/provider", PLACE, dirs_exist_ok=True)
    done = harness.run([harness.ROOT / "tests" / "support" / "npm-install", "--no-package-lock",
                        "--prefer-offline"], cwd=PLACE, check=False)
    if done.returncode == 77:
        raise unittest.SkipTest("npm cannot download the provider")
    done.check_returncode()


@pytest.mark.slow
class Login(page.PageTest):
    @classmethod
    def setUpClass(cls):
        install()
        cls.company = Company("login")
        cls.cluster = cls.company.cluster
        port, cls.url = cls.cluster.base + 11, f"http://127.0.0.1:{cls.cluster.base + 10}/"
        log = cls.cluster.directory / "provider.txt"
        with log.open("w") as output:
            provider = harness.Process(["node", "provider.js", str(port), cls.url], cwd=PLACE, stdout=output,
                                       stderr=output)
        cls.addClassCleanup(provider.wait)
        cls.addClassCleanup(provider.kill)
        harness.eventually(lambda: "listening" in log.read_text() or provider.poll(), what="the provider")
        assert provider.poll() is None, log.read_text()
        cls.clock = cls.cluster.directory / "clock"
        cls.clock.write_text("0000")
        environment = {"LD_PRELOAD": harness.preloaded("wrong_clock.so"), "QO_CLOCK_FILE": str(cls.clock)}
        cls.gate = cls.company.gate(f"http://localhost:{port}", "--oidc-client-id", "quorder-page",
                                    environment=environment)
        cls.browser = Browser()

    def set_clock(self, seconds_ahead):
        with self.clock.open("r+") as file:
            file.write(f"{seconds_ahead:04}")

    def setUp(self):
        self.set_clock(0)

    def tearDown(self):
        """Requests without a login fail, and the browser reports that."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def log_in(self, account, view):
        self.browser.call("Network.clearBrowserCookies")
        self.browser.look_at(f"{self.url}{view}")
        self.see("your company account", "#ask")
        self.click("#ask button", "Log in")
        self.see("Account", "form")
        self.browser.run(f"document.forms[0].login.value = '{account}'; document.forms[0].submit()")

    def test_a_user_logs_in_and_sends_an_event(self):
        self.company.ctl("order", "create", "a/b 1", "bench")
        self.log_in("eva", "#bench//a%2Fb%201")
        self.see("Eva <b>Example</b>", "#user")
        self.see("History", "#detail")
        self.assertEqual(self.browser.run("location.href"), f"{self.url}#bench//a%2Fb%201")
        self.assertEqual(self.browser.run("document.cookie + JSON.stringify(localStorage)"), "{}")
        self.browser.look_at(f"{self.url}#bench//a%2Fb%201", 360, 640)
        self.see("Eva <b>Example</b>", "#user")
        self.see("History", "#detail")
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), 360)
        self.browser.picture(self.cluster.directory / "phone.png")
        self.click("#events button", "go")
        self.click("#ask button", "Preview")
        self.see("Send go", "#ask button.main")
        self.click("#ask button.main")
        self.see("by eva", "#detail")
        self.assertIn('"actor":"eva"', self.company.ctl("order", "history", "a/b 1", "-o", "jsonl").stdout)
        self.click("#leave")
        self.see("your company account", "#ask")
        self.click("#ask button", "Use a token")
        self.browser.type(self.company.token("till"))
        self.browser.press("Enter")
        self.see("till", "#user")

    def begin_correction(self, account, order):
        self.company.ctl("order", "create", order, "bench")
        self.log_in(account, f"#bench//{order}")
        self.see("History", "#detail")
        self.click("#correct")
        self.see("reason", "#ask")
        self.browser.run("""{ const { elements } = document.querySelector('#ask form');
            elements['reason for the correction'].value = 'typed before the end';
            elements['state of the order'].value = 'B'; }""")

    def test_a_session_is_renewed_behind_an_open_form(self):
        self.begin_correction("eva", "r-1")
        self.set_clock(200)
        self.click("#ask button.main")
        self.see("typed before the end", "#detail")
        self.company.ctl("order", "create", "r-2", "bench")
        self.go("Activity")
        self.see("r-2", "#feed")
        self.assertEqual(self.browser.run("document.cookie + document.querySelector('#ask').open"), "false")

    def test_a_form_outlasts_a_session_that_cannot_be_renewed(self):
        self.begin_correction("guest", "r-3")
        self.set_clock(200)
        self.see("Log in again in a new tab", "#ask")
        self.browser.picture(self.cluster.directory / "ended.png")
        self.browser.call("Network.deleteCookies", name="quorder_token", url=self.url)
        self.set_clock(0)  # Otherwise the next JWT would have expired too.
        link = self.browser.run("document.querySelector('#ended a').href")
        tab = self.browser.call("Target.createTarget", url=link, background=True)
        self.addCleanup(self.browser.call, "Target.closeTarget", **tab)
        harness.eventually(lambda: not self.text("#ended"), what="the new session")
        self.click("#ask button.main")
        self.see("typed before the end", "#detail")

    def test_a_user_without_a_map_is_told_so(self):
        self.log_in("visitor", "")
        self.see("visitor has no access", "#away")
        self.see("Log out", "header")
