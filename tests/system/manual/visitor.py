"""Helpers for the tests that open a web page of the manual."""

import contextlib
import re
import urllib.request

import harness
from harness.browser import Loading


def responds(url):
    with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=harness.HANG) as response:
        return response.read().decode()
    return None


def wait_for_text(browser, pattern):
    def shown():
        with contextlib.suppress(Loading):
            return re.fullmatch(pattern, " ".join(browser.run("document.body?.innerText ?? ''").split()))
        return None
    harness.eventually(shown, what=f"the text {pattern}")
