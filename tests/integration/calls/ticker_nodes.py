"""What the tests of `ticker_app` (tests/apps/kit/ticker_main.cpp) share."""

import json
import urllib.error
import urllib.request

from integration.lib import PROGRAMS, TIMEOUT, LocalClusterTest, troupe, wait_until

TICKER = PROGRAMS / "ticker_app"


class TickerTest(LocalClusterTest):
    def start(self, count, **options):
        self.first_up(count, "--program", TICKER, **options)
        self.addresses = [x["http"] for x in self.nodes()]
        for node in range(count):
            wait_until(lambda node=node: all(
                len(self.ask(f"providers ticker.{x}", node)) == count
                for x in ("Source", "Mill", "Score")), "all providers")

    def shell(self, command, node=0):
        return troupe("shell", "--connect", self.nodes()[node]["link"], "--json", "-c", command)

    def ask(self, command, node=0):
        return json.loads(self.succeeds(self.shell(command, node)).stdout)

    def post(self, method, node=0, **request):
        call = urllib.request.Request(f"http://{self.addresses[node]}/svc/ticker.{method}",
                                      json.dumps(request).encode())
        try:
            with urllib.request.urlopen(call, timeout=TIMEOUT) as reply:
                return reply.status, json.load(reply)
        except urllib.error.HTTPError as refused:
            with refused:
                return refused.code, json.load(refused)

    def counted(self, name, nodes=None):
        """The sum of a counter over its labels, and over the nodes."""
        result = 0
        for node in range(len(self.addresses)) if nodes is None else nodes:
            with urllib.request.urlopen(f"http://{self.addresses[node]}/metrics",
                                        timeout=TIMEOUT) as page:
                result += sum(float(x.rsplit(" ", 1)[1]) for x in page.read().decode().splitlines()
                              if x.startswith(name + "{"))
        return result
