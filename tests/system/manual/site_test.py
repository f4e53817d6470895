"""
Goal: the manual builds as a site without dead links, and a reader can search it, also on a phone.

Method: build it, serve it on loopback, and open it in Chromium. A request to another host fails the test.
"""

import functools
import html
import http.server
import re
import textwrap
import threading
import unittest

import pytest

import harness
from harness.browser import Browser, Loading
from harness.settings import directory
from system.manual import page

RESULTS = "[...document.querySelectorAll('.md-search-result__item')]"
TOGGLE = "document.querySelector('[data-md-component=palette] label:not([hidden])')"
SEARCHES = {
    "vulnerability": "SECURITY.html",
    "rollback": "operate/updates.html",
    "rotate": "operate/security.html",
    "CORS": "operate/gateway.html",
    "SSO": "operate/login.html",
    "mTLS": "operate/security.html",
    "RBAC": "operate/security.html",
    "inventory": "recipes/stock.html",
    "pagination": "reference/methods/finding.html",
}
FIRST_RESULTS = {
    "restore": "operate/runbooks/back-up-and-restore.html",
    "disaster recovery": "operate/runbooks/undo-recover-or-restore.html",
    "high availability": "operate/availability.html",
    "failover": "operate/availability.html",
    "RTO": "operate/availability.html",
    "RPO": "operate/availability.html",
}
RUNBOOK = "operate/runbooks/back-up-and-restore"
BLOCKS = "[...document.querySelectorAll('article pre > code')]"
# Each option in the page's code, with the number of lines that it occupies.
OPTION_LINES = r"""[...document.querySelectorAll('article code, article code *')]
    .flatMap(element => [...element.childNodes].filter(node => node.nodeType == Node.TEXT_NODE))
    .flatMap(node => [...node.data.matchAll(/--[a-z][\w-]*/g)].map(found => {
        const range = new Range();
        range.setStart(node, found.index);
        range.setEnd(node, found.index + found[0].length);
        const boxes = [...range.getClientRects()].filter(box => box.width > 0);
        return [found[0], new Set(boxes.map(box => box.top)).size];
    }))"""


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
        cls.browser.call("Network.enable")
        cls.browser.call("Emulation.setFocusEmulationEnabled", enabled=True)

    def tearDown(self):
        requests = [event["params"]["request"]["url"] for event in self.browser.told
                    if event.get("method") == "Network.requestWillBeSent"]
        self.assertEqual([url for url in requests if not url.startswith((f"{self.url}/", "data:"))], [])
        self.assertEqual(self.browser.complaints(), [])

    def wait_for(self, expression):
        def value():
            try:
                return self.browser.run(expression)
            except Loading:
                return None
        return harness.eventually(value, what=expression)

    def open(self, name, **options):
        self.browser.look_at(f"{self.url}/{name}", **options)
        self.wait_for("document.readyState == 'complete' && !!document.querySelector('article h1')")

    def search(self, word):
        """Types into the search box, and returns the links of the first three results."""
        # The theme's search can get stuck if a query arrives while it is still starting.
        self.wait_for("!/Initializing/.test(document.querySelector('.md-search-result__meta').textContent)")
        self.browser.run("var box = document.forms.search.query; box.focus(); box.select()")
        self.browser.press("Backspace")
        self.wait_for(f"{RESULTS}.length == 0")
        self.browser.type(word)
        self.browser.press("End")  # The theme searches when a key is released.
        self.wait_for(r"/^(No|\d+) matching/.test(document.querySelector('.md-search-result__meta')"
                      ".innerText)")
        links = self.browser.run(f"{RESULTS}.slice(0, 3).map(one => one.querySelector('a').pathname)")
        return [link.lstrip("/") for link in links]

    def copy(self, block):
        """Clicks the copy button of a `pre` element, and returns the copied text."""
        self.browser.run("window.copied = null; "
                         "addEventListener('copy', event => { copied = event.target.value }, {once: true})")
        # The theme adds the button only to a fully visible block. At the top, rounding can hide its edge.
        self.browser.run(f"var block = {block}; block.scrollIntoView({{block: 'center'}})")
        button = "block.querySelector('button')"
        self.wait_for(f"!!{button}")
        self.browser.call("Runtime.evaluate", expression=f"{button}.click()", userGesture=True)
        return self.wait_for("window.copied").strip()

    def test_no_page_or_style_refers_to_another_host(self):
        for path in self.site.rglob("*.html"):
            self.assertNotRegex(path.read_text(), r'<(?:script|link|img)[^>]*"(?:https?:)?//', path)
        for path in self.site.rglob("*.css"):
            self.assertNotRegex(path.read_text(), r"""(?:url\(|@import) *["']?(?:https?:)?//""", path)

    def test_the_search_finds_standard_terms_and_identifiers(self):
        self.open("index.html")
        found = {word: self.search(word) for word in SEARCHES}
        self.assertEqual({word: links for word, links in found.items() if SEARCHES[word] not in links}, {})
        self.assertEqual({words: self.search(words)[0] for words in FIRST_RESULTS}, FIRST_RESULTS)
        for word, link in (("QuorderUnclean", "operate/monitoring.html#"),
                           ("quorder/browser", "build/browser.html")):
            self.search(word)
            self.wait_for(f"!!document.querySelector('.md-search-result a[href*=\"{link}\"]')")

    def test_code_is_highlighted_in_light_and_dark_mode(self):
        self.open("start.html")
        colours = set()
        for scheme in "default", "slate":
            self.wait_for(f"document.body.dataset.mdColorScheme == '{scheme}'")
            colours |= {self.browser.run(f"getComputedStyle(document.querySelector('{selector}')).color")
                        for selector in ("pre code", "pre code .k")}
            self.wait_for(f"!!{TOGGLE}")
            self.browser.run(f"{TOGGLE}.click()")
        self.assertEqual(len(colours), 4)

    def test_the_copy_button_copies_only_commands(self):
        self.open("start.html")
        self.assertEqual(self.copy("document.querySelector('pre:has(.gp)')"),
                         "quorderctl machine put cluster/definitions/order.yaml")

    def test_runbook_commands_are_fully_visible_and_copied_unchanged(self):
        source = (harness.ROOT / f"docs/{RUNBOOK}.md").read_text()
        commands = [textwrap.dedent(block).strip() for _, _, block in page.BLOCK.findall(source)]
        for width in 1280, 390:
            self.open(f"{RUNBOOK}.html", width=width)
            hidden = self.browser.run(f"{BLOCKS}.map(code => code.scrollWidth - code.clientWidth)")
            self.assertEqual(hidden, [0] * len(commands), width)
            self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), width)
        for number, command in enumerate(commands):
            self.assertEqual(self.copy(f"{BLOCKS}[{number}].parentElement"), command)

    def test_no_line_breaks_within_an_option(self):
        for name in RUNBOOK, "operate/backups":
            self.open(f"{name}.html", width=390)
            options = self.browser.run(OPTION_LINES)
            self.assertIn(["--until", 1], options)
            self.assertEqual([option for option, lines in options if lines != 1], [], name)

    def test_no_part_of_a_command_is_marked_as_output(self):
        for source in harness.ROOT.glob("docs/*/*.md"):
            built = (self.site / source.parent.name / f"{source.stem}.html").read_text()
            copied = html.unescape(re.sub(r'<span class="go">[^<]*|</?span.*?>', "", built))
            for step in page.steps_of(source.read_text()):
                self.assertTrue(step.text in copied, f"{source}: {step.text}")

    def test_a_page_with_tables_fits_on_a_phone(self):
        self.open("operate/troubleshooting.html", width=390)
        self.wait_for("!!document.querySelector('.md-typeset__scrollwrap')")
        self.assertEqual(self.browser.run("document.documentElement.scrollWidth"), 390)
        self.assertTrue(self.browser.run("!!document.querySelector('nav a[href=\"../index.html\"]')"))
