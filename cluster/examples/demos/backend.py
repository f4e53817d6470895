"""The parts that all three backends share: the web server, logins, errors, and calls to other companies.

Environment: QUORDER_ENDPOINTS, QUORDER_TOKEN_FILE, PORT, LOGIN_KEY (the public key of the login),
GATEWAY_URL (the gateway for owners), OUTSIDE_URL (the other companies) and BROWSER_MODULE (the file of
`quorder/browser` in the npm package).
"""

import asyncio
import hashlib
import logging
import os
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import httpx
import jwt
import uvicorn
from fastapi import Depends, FastAPI, Header, HTTPException, Request
from fastapi.responses import FileResponse, JSONResponse
from fastapi.staticfiles import StaticFiles
from quorder import AsyncClient, Event, Forbidden, QuorderError, Refused, Unauthorized

CALL_SECONDS = 5  # Shorter than the timeouts of the work queues.
URLS = {"gateway": os.environ["GATEWAY_URL"], "outside": os.environ["OUTSIDE_URL"]}

q = AsyncClient()
api = FastAPI(docs_url=None, redoc_url=None)
outside = httpx.AsyncClient(base_url=URLS["outside"], timeout=CALL_SECONDS, trust_env=False)


class Declined(Exception):
    """The payment provider has declined a card."""


async def call(service: str, *, key: str, **body: Any) -> str:
    """Calls another company, and returns its reference. The call may be repeated, so `key` names a step of
    the business: see "Idempotency keys for other systems" in docs/build/retries.md."""
    response = await outside.post(f"/services/{service}", json=body, headers={"Idempotency-Key": key})
    if response.status_code == 402:
        raise Declined
    response.raise_for_status()
    return str(response.json()["reference"])


def step_key(event: Event) -> str:
    """Names a step that can recur. A counter would repeat its values after an undo or a restore."""
    return hashlib.sha256(str(event.request_id or event.at).encode()).hexdigest()[:24]


async def is_undone(event: Event) -> bool:
    """A consumer still receives the events that `quorderctl order undo` has reverted."""
    later = q.history(event.id, from_version=event.version + 1)
    return any([one["undoes"] <= event.seq async for one in later if one.get("undoes")])


def caller(role: str) -> Callable[[str], Awaitable[str]]:
    """Returns a dependency that requires a JWT with this role, and yields its subject."""
    async def verify(authorization: str = Header("")) -> str:
        try:
            key = jwt.Key.load(os.environ["LOGIN_KEY"], "ES256")
            claims = jwt.decode(authorization.removeprefix("Bearer "), key, ["ES256"],
                                issuer="demo", audience="quorder")
        except jwt.InvalidTokenError as error:
            raise HTTPException(401, "Log in first.") from error
        if claims["role"] != role:
            raise HTTPException(403, f"This needs the role {role}.")
        return str(claims["sub"])
    return verify


CUSTOMER = Depends(caller("customer"))


async def request_key(customer: str = CUSTOMER, idempotency_key: str = Header()) -> str:
    """Returns an id that is the same for each repeat of a request, and differs between customers."""
    return hashlib.sha256(f"{customer}\n{idempotency_key}".encode()).hexdigest()[:24]


@api.exception_handler(QuorderError)
async def report(_: Request, error: QuorderError) -> JSONResponse:
    """A refusal is final, unless the backend's own token has caused it. The caller repeats after a 503."""
    is_final = isinstance(error, Refused) and not isinstance(error, (Unauthorized, Forbidden))
    if not is_final:
        logging.error("a request has failed: %s", error)
    # The error's message may name the orders of other customers.
    return JSONResponse({"detail": "This is not possible now.", "code": error.code}, 409 if is_final else 503)


def serve(folder: Path, catalogue: object, *workers: Awaitable[None]) -> None:
    """Runs the API, the page and the workers. A worker outlasts outages; if it ends, so does the process."""
    @api.get("/")
    async def page() -> FileResponse:
        return FileResponse(folder / "page.html", headers={"X-Frame-Options": "DENY"})

    @api.get("/page.js")
    async def script() -> FileResponse:
        return FileResponse(folder / "page.js")

    @api.get("/quorder/browser.js")
    async def module() -> FileResponse:
        return FileResponse(os.environ["BROWSER_MODULE"])

    @api.get("/settings")
    async def settings() -> dict[str, Any]:
        return {**URLS, "catalogue": catalogue}

    async def run() -> None:
        server = uvicorn.Server(uvicorn.Config(api, port=int(os.environ["PORT"]), log_level="warning"))
        await next(iter(asyncio.as_completed([server.serve(), *workers])))

    api.mount("/web", StaticFiles(directory=Path(__file__).with_name("web")))
    asyncio.run(run())
