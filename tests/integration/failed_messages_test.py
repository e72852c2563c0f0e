"""A refused message on real nodes: shell, alert, journal and metrics."""

import json
import urllib.request

from backed_up import MALL, BackedUpTest
from local_cluster import TIMEOUT, main, troupe, wait_until


class FailedMessagesTest(BackedUpTest):
    def metric(self, name):
        result = 0
        for node in self.nodes():
            with urllib.request.urlopen(f"http://{node['http']}/metrics", timeout=TIMEOUT) as page:
                result += sum(float(line.split()[-1]) for line in page.read().decode().splitlines()
                              if line.startswith(f"troupe_router_outbox_{name}"))
        return result

    def failed(self):
        return self.ask(self.nodes()[0], "outbox failed")

    def test_a_refused_message_is_kept_until_somebody_drops_it(self):
        self.first_up(3, "--program", MALL)
        node = self.nodes()[0]
        request = {"item": "lamp", "order": "<b>17"}  # It lacks a quantity.
        self.ask(node, 'jobs add buy "in 1 s" message mall.Inventory Reserve '
                       + json.dumps(request))
        wait_until(self.failed, "a failed message")
        [row] = self.failed()
        self.assertEqual((row["to"], row["code"]), ("mall.Inventory.Reserve", "invalid_argument"))
        self.assertEqual(json.loads(self.ask(node, f"outbox show {row['id']}")["content"]), request)
        for command in ("outbox failed", f"outbox show {row['id']}"):
            shown = self.succeeds(troupe("shell", "--connect", node["link"], "-c", command))
            self.assertIn("the quantity is 0", shown.stdout)
        wait_until(lambda: "messages_failed" in json.dumps(self.ask(node, "alerts")), "the alert")
        wait_until(lambda: row["id"] in json.dumps(self.ask(node, "journal --kind messages")),
                   "a line in the journal")
        wait_until(lambda: self.metric("failed_messages") == 1, "the metric")

        self.assertEqual(self.ask(node, f"outbox retry {row['id']}"), row["id"])
        wait_until(lambda: [x for x in self.failed() if x["id"] != row["id"]], "a second refusal")
        self.assertEqual(self.ask(node, "outbox drop failed")["count"], 1)
        self.assertEqual(self.failed(), [])
        wait_until(lambda: self.metric("failed_messages") == 0, "the end of the metric")


if __name__ == "__main__":
    main()
