"""Tests of the web page: a cluster, a gateway, and a browser that shows the page."""

import json
import urllib.parse

import pytest

from harness import eventually, gate
from harness.browser import Browser, Loading


@pytest.mark.needs("chromium")
class PageTest(gate.GateTest):
    clicks = 0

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
        """Returns the text of an element, or "" while its page is hidden or still loading."""
        try:
            return self.browser.run(f"{{ const one = document.querySelector({json.dumps(selector)}); "
                                    "!one || one.closest('.page[hidden]') ? '' : one.innerText || '' }")
        except Loading:
            return ""

    def texts(self, selector):
        return self.browser.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                                ".map((one) => one.textContent)")

    def see(self, text, within="body"):
        """Waits until the page shows a text. A space also matches the gap between two cells."""
        def is_shown():
            shown = self.text(within)
            return text in shown or text in " ".join(shown.split())

        try:
            eventually(is_shown, what=f"'{text}' in {within}")
        except AssertionError as error:
            self.browser.picture(self.cluster.directory / "page.png")
            raise AssertionError(f"{error}; the page has: {self.text(within)[:2000]}") from error

    def click(self, selector, text=""):
        """Clicks the first element that begins with a text."""
        self.browser.run(f"[...document.querySelectorAll({json.dumps(selector)})]"
                         f".find((one) => one.textContent.startsWith({json.dumps(text)})).click()")

    def tap(self, selector, text=""):
        """Clicks with the mouse, as soon as the element is enabled and nothing covers it."""
        self.browser.click(*eventually(lambda: self.browser.run(f"""(() => {{
          const one = [...document.querySelectorAll({json.dumps(selector)})]
            .find((one) => !one.disabled && (one.ariaLabel ?? one.textContent).includes({json.dumps(text)}));
          if (!one) return null;
          one.scrollIntoView({{ block: 'center' }});
          const box = one.getBoundingClientRect();
          const point = [box.x + box.width / 2, box.y + box.height / 2];
          return one.contains(document.elementFromPoint(...point)) && point;
        }})()"""), what=f"'{text}' in {selector}"))
        self.clicks += 1

    def go(self, *links):
        """Follows links of the navigation."""
        for link in links:
            eventually(lambda link=link: link in self.text("#pages") + self.text("#views"), what=link)
            self.browser.run(f"""new Promise((resolve) => {{
              const link = [...document.querySelectorAll('nav a')].find((one) => one.text === '{link}');
              if (link.href === location.href) resolve();
              addEventListener('hashchange', () => resolve(), {{ once: true }});
              link.click();
            }})""")

    def select(self, selector, value):
        self.browser.run(f"{{ const one = document.querySelector({json.dumps(selector)}); "
                         f"one.value = {json.dumps(value)}; one.dispatchEvent(new Event('change')); }}")

    def fill(self, **fields):
        """Fills in the fields of a dialog."""
        for name, text in fields.items():
            # A name such as `length` gets a space, so that it hides no property of the form.
            selector = f'#ask :is([name={name}], [name="{name} "])'
            self.browser.run(f"document.querySelector('{selector}').value = {json.dumps(text)}")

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
