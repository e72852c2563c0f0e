"""Rules during an upgrade: stored ones keep their meaning, and new ones do no harm to old nodes.

`make test-upgrade` runs it. EARLIER_MALL is the path of `bin/mall` of 0c2b9207."""

import json
import os
import sys
from pathlib import Path

from integration.lib import (TROUPE, LocalClusterTest, http_reply, main, run_program, troupe,
                             wait_until)

EARLIER = os.environ.get("EARLIER_MALL", "")
CURRENT = Path(TROUPE).with_name("mall")
RULES = """[[rule]]
name = "local"
service = "mall.Inventory"
condition = "host=127.0.0.0/8 & method=Reserve =>"

[[rule]]
name = "closed"
service = "mall.Inventory"
methods = ["Stock"]
callers = ["nobody"]
"""


class RulesUpgradeTest(LocalClusterTest):
    def shell(self, node, command, *flags):
        return self.succeeds(troupe("shell", "--connect", self.nodes()[node - 1]["link"],
                                    "-c", command, *flags)).stdout

    def is_blocked(self, node):
        return "local: blocks" in self.shell(node, "explain mall.Inventory Reserve")

    def is_closed(self, node):
        url = f"http://{self.nodes()[node - 1]['http']}/svc/mall.Inventory/Stock"
        return http_reply(url, b'{"item": "7"}')[0] == 403

    def is_reported(self):
        return any("plain text" in x["text"] for x in json.loads(self.shell(1, "alerts", "--json")))

    def up_earlier(self, *arguments):
        self.succeeds(run_program(EARLIER, "up", "--dir", self.directory, *arguments))

    def test_both_versions_apply_what_they_understand(self):
        file = self.write_file("rules.toml", RULES)
        self.up_earlier("--nodes", "3", "--base-port", str(self.base))
        self.shell(1, f'rules set "{file}"')
        self.succeeds(self.up("--rolling", "--program", CURRENT, "--watch", "1s", "--only", "n1"))
        wait_until(lambda: self.is_closed(1), "the stored rules on the new node")
        self.assertFalse(self.is_blocked(1))

        self.assertIn("calls from n2, n3 ignore it", self.shell(1, f'rules set "{file}"'))
        wait_until(lambda: self.is_blocked(1), "the network")
        self.end(self.pids()[1])
        self.succeeds(self.up())
        wait_until(lambda: "does not allow" in self.shell(2, "explain mall.Inventory Stock"),
                   "the other rule on an old node that has restarted")
        self.assertIn("#2|[[rule]]", self.shell(2, "rules show"))
        self.assertFalse(self.is_blocked(2))

        self.succeeds(self.up("--rolling", "--program", CURRENT, "--watch", "1s"))
        wait_until(lambda: self.is_blocked(2), "the network on a node that was old")
        self.shell(1, "rules rollback")
        wait_until(lambda: not self.is_blocked(2), "the meaning of the release")
        wait_until(self.is_reported, "the alert")
        self.assertTrue(self.is_closed(3))


if __name__ == "__main__":
    if not os.path.isfile(EARLIER):
        sys.exit("set EARLIER_MALL to bin/mall of 0c2b9207")
    main()
