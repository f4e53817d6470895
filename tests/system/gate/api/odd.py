"""Values, bodies and headers that a client might send by mistake, for requests_test.py.

Strings stand for bytes through "surrogateescape": "\\udcff" is the byte 0xff, which is not UTF-8.
"""

import json
import urllib.parse


def to_bytes(text):
    return text.encode(errors="surrogateescape")


def to_json(value):
    return to_bytes(json.dumps(value, ensure_ascii=False))


def to_text(value):
    """Returns a value as a client writes it into a path, a query or a header."""
    return value if isinstance(value, str) else json.dumps(value)


def quote(value):
    return urllib.parse.quote(to_bytes(to_text(value)), safe="")


def nest(depth, value=1, key="at"):
    for _ in range(depth):
        value = {key: value} if key else [value]
    return value


# Messages quote the beginning of a string, so the long ones have a character across every boundary.
STRINGS = ["", " ", "x", "..", "a/b?c#d&e=f%", "a,,b", "=", "\0", "a\r\nb: c", "\"\\", "\x7f\u202e\U0001f600",
           "\udcff", "\udcc3", "é" * 200, "x" + "é" * 200, "x" * 64, "x" * 257, "x" * 5000, "%s%n", "true",
           "-1", "1e999", "nan", "0x10", "2026-12-24T18:00:00+01:00", "0000-01-01T00:00:00Z",
           "9999-12-31T23:59:60-23:59", "customer=c", "customer=", "weight=nan", "tags=t", "count=1.5"]
NUMBERS = [0, 1, -1, 255, 65536, 2**31, 2**32, 2**53 + 1, 2**63 - 1, 2**63, -2**63, 2**64, 0.1, -0.0, 1e308]
LISTS = [[], [None], [""], ["x", "x"], [0], [-1], [2**63 - 1], [1.5], [[]], [{}], ["x", 1, {}], ["x"] * 300,
         list(range(1, 1100)), nest(15, key=None), nest(19, key=None)]
OBJECTS = [{}, {"": ""}, {"x": None}, {"customer": []}, {"customer": ["c", 1, [], {}]}, {"customer": nest(3)},
           {"weight": 0.1 + 0.2}, {"count": 2**63 - 1}, {"goods": {"tea": -1}}, {"é" * 200: 1},
           {"customer": "\"attributes\":\u202e"}, {f"k{n}": n for n in range(300)},
           *({"extra": nest(depth)} for depth in (14, 15, 16, 17, 18, 100))]
KINDS = [[None, True, False], STRINGS, NUMBERS, LISTS, OBJECTS]
VALUES = [value for kind in KINDS for value in kind]

BODIES = [b"", b" \r\n", b"{}", b'{"x": 1}', b'{"x": null}', b'{"": {}}', b"[]", b"null", b"1", b'"x"', b"{",
          b'{"id": "a", "id": "b"}', b'{"id": "\\ud800"}', b'{"\\u0000": 1}', b"{} {}", b"\xef\xbb\xbf{}",
          b"\0", b"\xff\xfe", b"[" * 3000, b'{"attributes":' * 1000 + b"1" + b"}" * 1000,
          to_json({"x" + "é" * 200: 1}), b'"' + to_bytes("é" * 9) + b"\\x", b"a=1&b=2", b"\x81\xa1x\x01",
          b"--b\r\nContent-Disposition: form-data; name=x\r\n\r\n1\r\n--b--\r\n", b"machine: x\nstates: [",
          b"a: &a [*a]", b"x" * 70000]

QUERIES = ["", "&", "=", "x", "x=1", "=1", "%", "%zz=1", "limit=%00", "%ff=%ff", "limit", "limit=1&limit=2",
           "times=iso", "times=", "times=iso&times=us", "a+b=c+d", "x" + "%C3%A9" * 200, "id=1&" * 300]

# Headers also get STRINGS. The gateway only compares the hosts in these values, and never contacts them.
HEADERS = {
    "Authorization": ["Bearer", "Bearer  ", "Basic eDp5", "Bearer eyJ..", "Bearer eyJ9.e30.AA",
                      "Bearer root.", "Bearer root.1.00", "Bearer eyJ" + "a" * 9000 + ".a.a"],
    "Cookie": [";", "quorder_token", "quorder_token=", 'quorder_token="', "quorder_token_2=x",
               "quorder_token=" + "a" * 3900, "quorder_login_=e30", "a=b; " * 200,
               "; ".join(f"quorder_token{n}=" + "a" * 3900 for n in ("", "_2", "_3"))],
    "If-Match": ["*", '"1"', 'W/"1"', '"0"', '"1", "2", "3"', '"', '"' + "9" * 19 + '"', '"1",' * 17],
    "If-None-Match": ["*", '"1"', 'W/"1", "2"', '"', '"1",' * 17],
    "Prefer": ["wait=1", "wait=0", "wait", "wait=", 'wait="5"; x', "wait=" + "9" * 30, "respond-async, ;"],
    "Last-Event-ID": ["1-1", "0-0", "9-1", "1-", "-", f"1-{2**63 - 2}", f"{2**63 - 1}-1", f"{2**64}-{2**64}"],
    "traceparent": [f"00-{'1' * 32}-{'2' * 16}-01", "00-"],
    "Idempotency-Key": ["same", "gate-" + "-" * 36],
    "Quorder-Actor": ["u-1"],
    "Origin": ["null", "http://", "http://[", "https://127.0.0.1", "http://localhost"],
    "Host": ["localhost", "[", "localhost:99999"],
    "X-Forwarded-Host": ["localhost, localhost", "x" * 261],
    "X-Forwarded-Proto": ["https"],
    "Sec-Fetch-Site": ["same-origin"],
    "Content-Type": ["application/json; charset=utf-16", "application/x-www-form-urlencoded",
                     "multipart/form-data; boundary=b"],
    "Content-Encoding": ["gzip"],
    "Accept": ["text/html"],
    "Range": ["bytes=5-1"],
    "Expect": ["100-continue"],
    "Upgrade": ["websocket"],
    "Connection": ["close", "Upgrade"],
    "X-Padding": ["x" * 40000],
}


def damage(rng, data):
    """Returns a copy in which a few bytes are replaced, inserted or removed."""
    data = bytearray(data)
    for _ in range(rng.randint(1, 3)):
        at = rng.randint(0, len(data))
        data[at:at + rng.randint(0, 2)] = rng.choices(b'{}[]:,"\\ \n-.0e%&*\0\xc3', k=rng.randint(0, 2))
    return bytes(data)


def change(rng, value):
    """Returns a copy of a value in which one part, at any depth, is one of VALUES."""
    if not isinstance(value, (dict, list)) or not value or rng.random() < 0.2:
        return rng.choice(VALUES)
    copy = value.copy()
    key = rng.choice(list(copy) if isinstance(copy, dict) else range(len(copy)))
    copy[key] = change(rng, copy[key])
    return copy
