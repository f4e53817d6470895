"""Requests to a gateway or its proxy, as an application with a tracing library sends them."""

import contextlib
import http.client
import json

from harness import collector
from harness.gate import Answer

SILENCE_SECONDS = 25  # An idle stream has a message every 10 seconds.


class BadStatus(Exception):
    pass


FAILURES = (OSError, http.client.HTTPException, BadStatus)


class Server:
    def __init__(self, listen, context):
        self.listen, self.context = listen, context

    def connect(self, _timeout=None):
        return http.client.HTTPSConnection(self.listen, timeout=SILENCE_SECONDS, context=self.context)

    def ask(self, token, path, body=None, key=None, allowed=(200, 201)):
        headers = {"Authorization": f"Bearer {token}", "traceparent": collector.SAMPLED}
        with contextlib.closing(self.connect()) as connection:
            if body is None:
                connection.request("GET", path, headers=headers)
            else:
                connection.request("POST", path, json.dumps(body), headers | {"Idempotency-Key": key})
            answer = Answer(connection.getresponse())
        if answer.status not in allowed:
            raise BadStatus(f"{path}: {answer}")
        return answer
