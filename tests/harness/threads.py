"""Collects the exceptions of a test's other threads, which Python would only print, or drop."""

import concurrent.futures
import functools
import socketserver
import ssl
import sys
import threading
import traceback

# Tests kill the clients of their servers, and let them give up.
CLIENT_IS_GONE = (ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)

uncaught = []
unread = set()  # Futures of thread pools whose outcome no caller has received.


def note_handler_error(*_):
    if not isinstance(error := sys.exc_info()[1], CLIENT_IS_GONE):
        uncaught.append(error)


def read(future, method, timeout=None):
    try:
        return method(timeout)
    finally:
        if future.done():
            unread.discard(future)


def watch():
    """Watches all threads, thread pools and servers of this process."""
    original = concurrent.futures.ThreadPoolExecutor.submit

    def submit(pool, function, /, *arguments, **keywords):
        future = original(pool, function, *arguments, **keywords)
        if pool._thread_name_prefix != "asyncio":  # asyncio drops the outcome of a cancelled call.
            unread.add(future)
            future.result = functools.partial(read, future, future.result)
            future.exception = functools.partial(read, future, future.exception)
        return future

    concurrent.futures.ThreadPoolExecutor.submit = submit
    socketserver.BaseServer.handle_error = note_handler_error
    threading.excepthook = lambda hook: uncaught.append(hook.exc_value)


def take_failures():
    """Returns a description of each distinct exception since the last call."""
    errors = [uncaught.pop(0) for _ in range(len(uncaught))]
    errors += [future.exception() for future in unread.copy() if future.done() and not future.cancelled()]
    return list(dict.fromkeys(f"a thread failed with {error!r}:\n{''.join(traceback.format_exception(error))}"
                              for error in errors if error is not None))
