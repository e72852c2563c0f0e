"""The app in chores/, and the outside server that its methods ask."""

import threading
import time
from collections import defaultdict

from integration.flows.apps import AppTest
from integration.lib import Origin, OriginHandler, wait_until

# So alerts come soon.
QUICK_ALERTS = {"TROUPE_ALERTS_INTERVAL": "200ms"}


class Outside(OriginHandler):
    def do_GET(self):
        name = self.path[1:]
        self.server.keys[name].append(self.headers["Idempotency-Key"])
        fate = self.server.fates.get(name, "")
        if isinstance(fate, threading.Event):
            fate.wait(600)
        elif isinstance(fate, float):
            time.sleep(fate)
        self.reply(fate.encode() if isinstance(fate, str) else b"", 503 if fate == "fail" else 200)


class ChoresTest(AppTest):
    """`keys` has the message id of each request, by the task's name. `fates` says what happens to
    them: "fail", "exit", "hang", the seconds that they take, or an event for which they wait."""

    app, services = "chores", ("Job", "Work")

    def setUp(self):
        super().setUp()
        self.keys, self.fates = defaultdict(list), {}
        outside = self.enterContext(Origin(Outside, keys=self.keys, fates=self.fates))
        self.variables["OUTSIDE"] = f"http://127.0.0.1:{outside.server_port}"

    def hold(self, name, method="Do", count=1):
        """Returns when the messages run, with the event that lets them end."""
        release = self.fates[name] = threading.Event()
        self.addCleanup(release.set)
        self.call("Job/Send", name=name, method=method, count=count)
        self.await_requests(name, count)
        return release

    def await_requests(self, name, count):
        wait_until(lambda: len(self.keys[name]) >= count, f"{count} requests of {name}")

    def await_parked(self, count):
        def rows():
            found = self.ask("outbox failed")
            return len(found) >= count and found
        return wait_until(rows, "parked messages")
