"""The HTTP client of one buyer: a kept connection and cookies. It notes every attempt."""

import http.client
import json
import select
import time
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from history import History, Outcome, Request
from machines import PUBLIC_ADDRESS, STEP_SECONDS_MAX, Trouble

RETRY_SECONDS = 0.25


@dataclass(frozen=True)
class Answer:
    status: int
    text: str
    headers: http.client.HTTPMessage

    def json(self) -> Any:
        return json.loads(self.text)

    def code(self) -> str:
        """The shop's code for an error, the state in the waiting room, or the status."""
        if self.status == 200 or "json" not in self.headers.get("Content-Type", ""):
            return str(self.status)
        fields = self.json()
        return str(fields.get("code") or fields.get("state") or self.status)


class Visitor:
    def __init__(self, name: str, history: History) -> None:
        self.name = name
        self.history = history
        self.cookies: dict[str, str] = {}
        # Shorter than the grace, so that a request that hangs for as long counts as failed.
        self.seconds_max = history.grace * 0.8
        self.connection = http.client.HTTPConnection(PUBLIC_ADDRESS, timeout=self.seconds_max)

    def ask(self, path: str, body: object = None, refusals: Collection[str] = ()) -> Answer:
        """A GET, or with a body a POST. It is repeated until it succeeds, or is refused with one
        of these codes."""
        deadline = time.monotonic() + STEP_SECONDS_MAX
        while not (answer := self.attempt(path, body, refusals)):
            if time.monotonic() > deadline:
                raise Trouble(f"{self.name} has got no answer to {path}")
            time.sleep(RETRY_SECONDS)
        return answer

    def attempt(self, path: str, body: object, refusals: Collection[str]) -> Answer | None:
        begin = time.monotonic()

        def note(outcome: Outcome, detail: str, server: str = "") -> None:
            self.history.requests.append(Request(
                begin, time.monotonic(), self.name, path.split("?")[0], outcome, detail, server))

        try:
            answer = self.exchange(path, body)
            code = answer.code()
        except (OSError, http.client.HTTPException, ValueError) as trouble:
            self.connection.close()
            note("failed", getattr(trouble, "strerror", None) or str(trouble))
            return None
        server = answer.headers.get("X-Server") or answer.headers.get("Shop-Version", "")
        if answer.status != 200 and code not in refusals:
            note("failed", f"{answer.status} {answer.text.strip()[:200]}", server)
            return None
        note("answered" if answer.status == 200 else "refused", code, server)
        return answer

    def exchange(self, path: str, body: object) -> Answer:
        kept = self.connection.sock
        if kept and select.select([kept], [], [], 0)[0]:  # The server has closed it.
            self.connection.close()
        self.connection.request(
            "GET" if body is None else "POST", path,
            None if body is None else json.dumps(body).encode(),
            {"Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items()),
             "Content-Type": "application/json",
             "Connect-Timeout-Ms": str(int(self.seconds_max * 1000))})
        response = self.connection.getresponse()
        for cookie in response.headers.get_all("Set-Cookie", []):
            name, _, value = cookie.split(";")[0].partition("=")
            self.cookies[name] = value
        return Answer(response.status, response.read().decode(errors="replace"), response.headers)
