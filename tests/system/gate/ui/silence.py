"""For tests of pages on a silent network: a proxy that drops answers, and timers that a test can advance."""

import contextlib
import re
import socket
import socketserver
import threading

REQUEST_LINE = re.compile(rb"(\w+ /\S*) HTTP/1\.1\r\n")

# Timers still fire in real time. advance(ms) brings all pending ones closer to their end.
TIMERS = """{
  const [start, stop, pending] = [setTimeout, clearTimeout, new Map()];
  const arm = (id, action, at) => pending.set(id, {
    action, at, real: start(() => { pending.delete(id); action(); }, at - performance.now())});
  let lastId = 0;
  window.setTimeout = (action, ms = 0) => { arm(++lastId, action, performance.now() + ms); return lastId; };
  window.clearTimeout = (id) => { stop(pending.get(id)?.real); pending.delete(id); };
  window.advance = (ms) => {
    for (const [id, {action, at, real}] of [...pending]) {
      stop(real);
      arm(id, action, at - ms);
    }
    return new Promise((resolve) => start(resolve));
  };
}"""


def control_timers(browser):
    """Gives each page that the browser loads from now on the function advance(ms)."""
    browser.call("Page.addScriptToEvaluateOnNewDocument", source=TIMERS)


class Forwarder(socketserver.BaseRequestHandler):
    last_request = ""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as onward:
            self.server.sockets += [self.request, onward]
            threading.Thread(target=self.forward_answers, args=(onward,), daemon=True).start()
            while data := self.request.recv(1 << 16):
                if line := REQUEST_LINE.match(data):
                    self.last_request = line[1].decode()
                    self.server.requests.append(self.last_request)
                onward.sendall(data)
            onward.shutdown(socket.SHUT_RDWR)

    def forward_answers(self, onward):
        with contextlib.suppress(OSError):
            while data := onward.recv(1 << 16):
                if self.server.silenced and re.match(self.server.silenced, self.last_request):
                    self.server.dropped.append(self.last_request)
                    return
                self.request.sendall(data)
            self.request.shutdown(socket.SHUT_RDWR)


class Proxy(socketserver.ThreadingTCPServer):
    """Forwards connections to a gateway. If the pattern `silenced` matches a request, such as `GET /feed`,
    the request still arrives. But its connection then stays open, and never delivers another byte."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, gate):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.target, self.url = ("127.0.0.1", gate.port), f"http://127.0.0.1:{self.server_address[1]}"
        self.silenced, self.requests, self.dropped, self.sockets = None, [], [], []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def count(self, prefix):
        return sum(request.startswith(prefix) for request in self.requests)

    def end(self):
        """Also closes all connections, which Chromium can keep open after it has left their page."""
        self.shutdown()
        self.server_close()
        for one in self.sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
