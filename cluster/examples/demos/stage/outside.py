"""The HTTP server of the simulated companies, the login, and the controls on the page.

It trusts every program on this host, but no web site except the demo's page.
"""

from collections import deque
from collections.abc import Awaitable, Callable
from typing import Any, Literal

from fastapi import Body, FastAPI, Header, HTTPException, Request, Response
from fastapi.middleware.cors import CORSMiddleware
from fastapi.middleware.trustedhost import TrustedHostMiddleware
from fastapi.responses import RedirectResponse
from pydantic import BaseModel

from demos.stage.hosts import NODES
from demos.stage.world import World

COSTLY = ("capture", "parcel")  # The services for which a duplicate costs money.
CRASH_AT, OUTAGE_AT, OUTAGE_EVERY = 2, 6, 40  # Counted in calls of these services.
OUTAGE_CALLS = 3
EVENTS_SHOWN, RECORDS_SHOWN = 7, 100


class Call(BaseModel):
    about: str
    amount: int = 1
    to: str = ""
    text: str = ""
    card: str = ""


class Outside:
    def __init__(self, world: World, machine: str, is_check: bool) -> None:
        self.world, self.hosts, self.machine, self.is_check = world, world.hosts, machine, is_check
        self.costly_calls = self.failures_left = 0
        self.events: deque[dict[str, Any]] = deque(maxlen=EVENTS_SHOWN)
        self.api = api = FastAPI(openapi_url=None)
        api.add_middleware(CORSMiddleware, allow_origins=self.hosts.origins, allow_methods=["GET", "POST"],
                           allow_headers=["Authorization", "Idempotency-Key"])
        api.middleware("http")(self.reject_other_sites)
        api.add_middleware(TrustedHostMiddleware, allowed_hosts=["127.0.0.1", "localhost"])
        api.post("/services/{service}")(self.serve)
        api.post("/login")(self.log_in)
        api.post("/kill-leader")(self.kill_leader)
        api.get("/status")(self.status)
        api.get("/machines/{name}")(self.describe)
        api.get("/staff")(self.open_staff_page)

    async def reject_other_sites(self, request: Request,
                                 proceed: Callable[[Request], Awaitable[Response]]) -> Response:
        """Browsers send `Origin` with each POST. CORS alone would only hide the answer."""
        if request.headers.get("Origin") not in (None, *self.hosts.origins):
            return Response(status_code=403)
        return await proceed(request)

    async def serve(self, service: str, call: Call, idempotency_key: str = Header()) -> dict[str, Any]:
        if self.failures_left and service != "mail":
            self.failures_left -= 1
            raise HTTPException(503)
        if not self.world.claim_key(idempotency_key, f"{service} {call}"):
            raise HTTPException(422, "This idempotency key was used for another request.")
        if call.card == "declined":
            raise HTTPException(402)
        self.world.record(service, idempotency_key, call.about, call.amount, call.to, call.text)
        if service in COSTLY:
            self.costly_calls += 1
            if self.costly_calls % OUTAGE_EVERY == OUTAGE_AT:
                self.failures_left = OUTAGE_CALLS
            if self.is_check and self.costly_calls == CRASH_AT:
                self.hosts.processes["backend"].kill()
                self.hosts.kill_wanted.set()
                print(f"Killed the backend with SIGKILL, after a {service} was booked, before its response.")
        return {"reference": self.world.reference(service, idempotency_key)}

    async def log_in(self, role: str = Body(), person: str = Body()) -> str:
        if not person.startswith("visitor"):
            raise HTTPException(403, "The name of a visitor must begin with 'visitor'.")
        return self.world.sign(role, person)

    def staff_token(self) -> str:
        return (self.hosts.data / "staff.token").read_text().strip()

    async def describe(self, name: str, direction: Literal["right", "down"]) -> dict[str, str]:
        """A gateway for owners shows no definitions, so the diagram comes from the one for staff."""
        source = (await self.world.q.get_machine(name)).source
        picture = await self.world.request(
            "GET", f"{self.hosts.urls['staff']}/machines/{name}/graph.svg",
            params={"direction": direction, "conditions": "false"},
            headers={"Authorization": f"Bearer {self.staff_token()}"})
        picture.raise_for_status()
        return {"source": source, "picture": picture.text}

    async def open_staff_page(self, request: Request) -> Response:
        """Logs the visitor in at the gateway. Its cookie is valid for all ports of a host."""
        login = await self.world.request("POST", f"{self.hosts.urls['staff']}/login",
                                         json={"token": self.staff_token()})
        self.world.http.cookies.clear()
        response = RedirectResponse(f"http://{request.url.hostname}:{self.hosts.ports['staff']}/")
        for cookie in login.headers.get_list("Set-Cookie"):
            response.headers.append("Set-Cookie", cookie)
        return response

    async def kill_leader(self) -> None:
        self.hosts.kill_wanted.set()

    async def follow_events(self) -> None:
        async for event in self.world.q.feed(machines=[self.machine]):
            self.events.appendleft({key: event[key] for key in ("id", "to", "at")})

    async def status(self, person: str) -> dict[str, Any]:
        roles = {await self.hosts.leader(): "leader", self.hosts.killed: "down"}
        records = self.world.db.execute("SELECT 'R-' || rowid AS reference, * FROM records WHERE person = ? "
                                        "ORDER BY rowid DESC LIMIT ?", (person, RECORDS_SHOWN))
        return {"nodes": [roles.get(node, "follower") for node in NODES], "events": list(self.events),
                "is_killing": self.hosts.kill_wanted.is_set(), "records": [dict(row) for row in records],
                "states": (await self.world.q.count(self.machine, consistency="local")).states}
