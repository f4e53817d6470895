"""Tests of the web page: a cluster, a gateway, and a browser that shows the page."""

import json
import urllib.parse

import pytest

from harness import eventually, gate
from harness.browser import Browser, Loading


@pytest.mark.needs("chromium")
class PageTest(gate.GateTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.url = f"http://{cls.gate.listen}/"

    @classmethod
    def tearDownClass(cls):
        cls.browser.end()
        super().tearDownClass()

    def tearDown(self):
        self.assertEqual(self.browser.complaints(), [])

    def text(self, selector):
        """Returns the text of an element, or "" while the page is still loading."""
        try:
            return self.browser.run(f"(document.querySelector({json.dumps(selector)})?.innerText || '')")
        except Loading:
            return ""

    def texts(self, selector):
        return self.browser.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                                ".map((one) => one.textContent)")

    def see(self, text, within="body"):
        """Waits until the page shows a text."""
        try:
            eventually(lambda: text in self.text(within), what=f"'{text}' in {within}")
        except AssertionError as error:
            self.browser.picture(self.cluster.directory / "page.png")
            raise AssertionError(f"{error}; the page has: {self.text(within)[:2000]}") from error

    def click(self, selector, text=""):
        """Clicks the first element that begins with a text."""
        self.browser.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                         f".find((one) => one.textContent.startsWith({json.dumps(text)})).click()")

    def select(self, selector, value):
        self.browser.run(f"{{ const one = document.querySelector({json.dumps(selector)}); "
                         f"one.value = {json.dumps(value)}; one.dispatchEvent(new Event('change')); }}")

    def fill(self, **fields):
        """Fills in the fields of a dialog."""
        for name, text in fields.items():
            self.browser.run(f"document.querySelector('#ask [name={name}]').value = {json.dumps(text)}")

    def enter(self, selector, text):
        """Replaces the text of a field by typing."""
        self.browser.run(f"{{ const one = document.querySelector({json.dumps(selector)}); one.value = ''; "
                         "one.focus(); }")
        self.browser.type(text)

    def find(self, text):
        """Searches for orders, like a user who types and presses Enter."""
        self.browser.run("document.querySelector('#find input').select()")
        self.browser.type(text)
        self.browser.press("Enter")

    @staticmethod
    def quoted(text):
        return urllib.parse.quote(text, safe="")
