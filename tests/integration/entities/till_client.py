"""Calls the entities of till_app through HTTP."""

import http.client
import json
import time

from integration.lib import PROGRAMS, TIMEOUT

TILL = PROGRAMS / "till_app"


class Client:
    """Repeats a request until a node has answered it."""

    def __init__(self, nodes):
        self.addresses = [x["http"] for x in nodes]
        self.connection = http.client.HTTPConnection(self.addresses[0], timeout=TIMEOUT)

    def post(self, method, request, key=None):
        deadline = time.monotonic() + TIMEOUT
        while time.monotonic() < deadline:
            try:
                self.connection.request("POST", f"/svc/till.{method}", json.dumps(request),
                                        {"Idempotency-Key": key} if key else {})
                response = self.connection.getresponse()
                body = json.loads(response.read())
                if response.status not in (502, 503, 504):
                    return response.status, body
            except (OSError, http.client.HTTPException):
                self.close()
                self.addresses.append(self.addresses.pop(0))
                self.connection = http.client.HTTPConnection(self.addresses[0], timeout=TIMEOUT)
            time.sleep(0.05)
        raise AssertionError(f"no node has answered {method} {request}")

    def close(self):
        self.connection.close()
