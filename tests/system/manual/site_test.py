"""
Goal: the manual builds as a site without dead links, and a reader can search it, also on a phone.

Method: build it, serve it on loopback, and open it in Chromium.
"""

import functools
import http.server
import threading
import unittest

import pytest

import harness
from harness.browser import Browser, Loading
from harness.settings import directory


@pytest.mark.needs("mkdocs", "chromium")
class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = directory("site")
        harness.output([harness.ROOT / "tools/site/build", cls.site])
        server = http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=cls.site))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        cls.url = f"http://127.0.0.1:{server.server_port}"
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.end)

    def wait_for(self, expression):
        def value():
            try:
                return self.browser.run(expression)
            except Loading:
                return None
        return harness.eventually(value, what=expression)

    def test_pages_load_nothing_from_other_hosts(self):
        for page in self.site.rglob("*.html"):
            self.assertNotRegex(page.read_text(), r'<(?:script|link|img)[^>]*"(?:https?:)?//', page)

    def test_the_search_finds_a_section(self):
        self.browser.look_at(f"{self.url}/search.html?q=QuorderUnclean")
        self.wait_for("!!document.querySelector('article a[href*=\"operate/monitoring.html#\"]')")
        self.assertEqual(self.browser.complaints(), [])
        self.browser.look_at(f"{self.url}/search.html?q=quorder/browser")
        self.wait_for("!!document.querySelector('article a[href*=\"build/browser.html\"]')")

    def test_a_page_with_tables_fits_on_a_phone(self):
        self.browser.look_at(f"{self.url}/operate/updates.html", width=390)
        self.wait_for("!!document.querySelector('.wy-table-responsive')")
        self.assertEqual(self.browser.run("document.documentElement.scrollWidth"), 390)
        self.assertTrue(self.browser.run("!!document.querySelector('nav a[href=\"../index.html\"]')"))
