"""Nodes with the load balancer and the ZooKeeper port, and requests to their HTTP ports."""

import json
from pathlib import Path

from integration.lib import (TIMEOUT, TROUPE, BareNodes, Connection, LocalClusterTest, http_reply,
                             wait_until)


def fetch(address, path, body=None, fields=()):
    """The status and the text of the response."""
    return http_reply(f"http://{address}{path}", body and body.encode(),
                      {"Content-Type": "application/json", "X-Troupe": "1", **dict(fields)})


class OpenNodesTest(LocalClusterTest):
    def start(self, count, *flags, program="mall"):
        self.cluster = self.enterContext(BareNodes(self.folder, count))
        self.program, self.flags = Path(TROUPE).parent / program, flags
        self.start_nodes()

    def start_nodes(self):
        for x in self.cluster.numbers:
            self.cluster.start(self.program, x, "--front.listen", self.front(x),
                               "--zookeeper.listen", f"127.0.0.1:{self.zookeeper(x)}", *self.flags)
        for x in self.cluster.numbers:
            self.cluster.wait_until_served(x)
        wait_until(lambda: min(x["format"] or 0 for x in self.ask("shards")) >= 4, "the format")

    def front(self, node=1):
        return f"127.0.0.1:{self.cluster.base + 50 + node}"

    def zookeeper(self, node=1):
        return self.cluster.base + 70 + node

    def post(self, command, *arguments, node=1):
        return fetch(self.cluster.http(node), f"/api/{command}", json.dumps({"args": arguments}))

    def ask(self, command, *arguments, node=1):
        status, text = self.post(command, *arguments, node=node)
        self.assertEqual(status, 200, text)
        return json.loads(text)

    def redis(self, node=1, database=3):
        result = self.enterContext(Connection(self.cluster.resp(node), TIMEOUT))
        result.command("SELECT", database)
        return result

    def check_all_live(self):
        for number, process in self.cluster.processes.items():
            self.assertIsNone(process.poll(), self.cluster.log(number)[-4000:])
