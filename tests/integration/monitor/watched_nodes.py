"""Nodes that a test asks as an operator and a monitor would."""

import json
import os

from integration.lib import TROUPE, BareNodes, LocalClusterTest, http_reply, troupe, wait_until

EARLIER = os.environ.get("EARLIER_TROUPE")


class WatchedNodesTest(LocalClusterTest):
    flags = ()

    def found(self, count, program=TROUPE):
        self.cluster = self.enterContext(BareNodes(self.folder, count))
        self.start(*self.cluster.numbers, program=program)
        for number in self.cluster.numbers:
            self.cluster.wait_until_served(number)

    def start(self, *numbers, more=(), program=TROUPE):
        for number in numbers:
            self.cluster.start(program, number, *self.flags, *more)

    def shell(self, number, command):
        return troupe("shell", "--connect", self.cluster.link(number), "--json", "-c", command)

    def ask(self, number, command):
        """Waits for a node that is starting."""
        def answer():
            run = self.shell(number, command)
            return run.returncode == 0 and [json.loads(run.stdout)]
        return wait_until(answer, f"an answer of n{number} to '{command}'")[0]

    def problems(self, number):
        return "\n".join(self.ask(number, "status").get("problems", ["not joined"]))

    def alert(self, number, condition):
        return wait_until(
            lambda: next((x for x in self.ask(number, "alerts")
                          if x["condition"] == condition and x["id"] != "0"), None),
            f"the alert {condition} on n{number}")

    def get(self, number, path):
        return http_reply(f"http://{self.cluster.http(number)}{path}", timeout=30)

    def metrics(self, number):
        lines = self.get(number, "/metrics")[1].splitlines()
        return {name: float(value) for name, value in
                (x.rsplit(" ", 1) for x in lines if not x.startswith("#"))}

    def shows(self, number, series, value):
        wait_until(lambda: self.metrics(number).get(series) == value,
                   f"{series} = {value} on n{number}")
