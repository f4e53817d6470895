"""Controls headless Chromium through a pipe (--remote-debugging-pipe), without further packages."""

import base64
import json
import os
import pathlib
import shutil
import tempfile

import harness

FLAGS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--hide-scrollbars", "--remote-debugging-pipe",
         # Even without a window, Chromium would load the popups of its address bar.
         "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup")

KEYS = {"Enter": 13, "Tab": 9, "Escape": 27, "ArrowDown": 40, "Backspace": 8, "End": 35}


class Loading(Exception):
    """The page was replaced by another one during a call."""


class Browser:
    """One page in a new browser, for use by one thread."""

    def __init__(self):
        program = shutil.which("chromium")
        assert program, "Debian's chromium is missing: cluster/packages test"
        self.directory = tempfile.mkdtemp(prefix="quorder-browser-")
        to_browser, self.write_end = os.pipe()
        self.read_end, from_browser = os.pipe()
        # Chromium reads commands from file descriptor 3 and writes answers to 4. The shell connects
        # both to our pipes.
        line = ["/bin/bash", "-c", f'exec "$@" 3<&{to_browser} 4>&{from_browser}', "sh", program,
                *FLAGS, f"--user-data-dir={self.directory}/data",
                *(["--no-sandbox"] if os.geteuid() == 0 else []), "about:blank"]
        self.log = open(f"{self.directory}/log", "wb")
        self.process = harness.Process(line, pass_fds=(to_browser, from_browser), stdout=self.log,
                                       stderr=self.log)
        os.close(to_browser)
        os.close(from_browser)
        self.buffer, self.last_id, self.session, self.told = b"", 0, None, []
        pages = [t for t in self.call("Target.getTargets")["targetInfos"] if t["type"] == "page"]
        self.session = self.call("Target.attachToTarget", targetId=pages[0]["targetId"],
                                 flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")

    def read(self):
        while b"\0" not in self.buffer:
            piece = os.read(self.read_end, 1 << 20)
            assert piece, f"chromium ended: {pathlib.Path(self.log.name).read_text()[-2000:]}"
            self.buffer += piece
        message, self.buffer = self.buffer.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **params):
        self.last_id += 1
        message = {"id": self.last_id, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.write_end, json.dumps(message).encode() + b"\0")
        while True:
            answer = self.read()
            # The browser would not answer until somebody closes the dialog.
            assert answer.get("method") != "Page.javascriptDialogOpening", answer
            if answer.get("id") == self.last_id:
                if answer.get("error", {}).get("code") == -32000:
                    raise Loading(answer)
                assert "error" not in answer, answer
                return answer["result"]
            self.told.append(answer)

    def run(self, expression):
        """Returns the value of a JavaScript expression on the page."""
        answer = self.call("Runtime.evaluate", expression=expression, awaitPromise=True,
                           returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def look_at(self, url, width=1280, height=900, dark=False):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 700)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self.call("Emulation.setEmulatedMedia", features=[scheme])
        # Opens a blank page first, because the browser would not reload the page if only the part
        # after `#` differs.
        self.call("Page.navigate", url="about:blank")
        self.call("Page.navigate", url=url)

    def press(self, key, code=None):
        for kind in ("keyDown", "keyUp"):
            text = {"text": "\r"} if key == "Enter" and kind == "keyDown" else {}
            self.call("Input.dispatchKeyEvent", type=kind, key=key, code=code or key,
                      windowsVirtualKeyCode=KEYS[key], **text)

    def click(self, x, y):
        for kind in ("mouseMoved", "mousePressed", "mouseReleased"):
            button = {} if kind == "mouseMoved" else {"button": "left", "clickCount": 1}
            self.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, **button)

    def type(self, text):
        self.call("Input.insertText", text=text)

    def picture(self, path, whole=True):
        data = self.call("Page.captureScreenshot", captureBeyondViewport=whole)["data"]
        pathlib.Path(path).write_bytes(base64.b64decode(data))

    def complaints(self):
        """Returns the errors of the page's script, and violations of its Content-Security-Policy."""
        found = []
        for told in self.told:
            if told.get("method") == "Runtime.exceptionThrown":
                found.append(told["params"]["exceptionDetails"])
            if told.get("method") == "Log.entryAdded" and told["params"]["entry"]["level"] == "error":
                found.append(told["params"]["entry"])
        return found

    def end(self):
        self.process.terminate()
        self.process.wait(timeout=harness.HANG)
        self.log.close()
        os.close(self.write_end)
        os.close(self.read_end)
        shutil.rmtree(self.directory, ignore_errors=True)
