"""Messages on real nodes: refusals in the shell, alerts, journal and metrics; failure methods of
timers; and the order after a restore."""

import json

from integration.backups.backed_up import BackedUpTest
from integration.lib import MALL, PROGRAMS, environment, main, metric_values, troupe, wait_until

TILL = PROGRAMS / "till_app"


class FailedMessagesTest(BackedUpTest):
    def metric(self, name):
        return sum(sum(metric_values(x["http"], f"troupe_router_outbox_{name}"))
                   for x in self.nodes())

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

    def test_a_refused_timer_calls_its_failure_method(self):
        self.first_up(1, "--program", TILL, env=environment(TILL_RECEIVERS="1"))
        node = self.nodes()[0]
        self.call(node, "till.Sender", "Remind", buyer="ann", ms=50)

        def undone():
            return self.call(node, "till.Sender", "Read", buyer="ann")["charged"]

        wait_until(lambda: undone() >= 2 and not self.ask(node, "outbox"), "the failure methods")
        self.assertEqual(sorted((x["to"], x["code"]) for x in self.failed()),
                         [("till.Sender.Refuse", "no")])
        for row in self.failed():
            shown = self.ask(node, f"outbox show {row['id']}")
            self.assertEqual(json.loads(shown["content"]), {"buyer": "ann", "ms": 50})
        self.assertEqual(undone(), 2)

    def test_restored_messages_keep_their_order(self):
        """No receiver is served until the restore has ended, and more messages are sent."""
        def send():
            self.succeeds(troupe("shell", "--connect", self.nodes()[0]["link"], input="".join(
                ['call till.Sender Send {"buyer": "ann"}\n'] * 3)))

        self.first_up(1, "--program", TILL,
                      env=environment(TILL_SENDERS="1", TROUPE_OUTBOX_DEADLINE="500ms"))
        node = self.nodes()[0]
        for _ in range(6):  # Each shell gives its messages other keys.
            send()
        backup = self.back_up(node)
        send()
        self.succeeds(self.restore(node, backup, "--force"))
        send()
        self.succeeds(self.down())
        self.succeeds(self.up("--program", TILL, env=environment(TILL_RECEIVERS="1")))

        def books():
            return self.call(node, "till.Receiver", "Read", buyer="ann")

        wait_until(lambda: books()["sold"] >= 42 and not self.ask(node, "outbox"), "the messages")
        self.assertEqual((books()["sold"], books()["confirmed"]), (42, 42))


if __name__ == "__main__":
    main()
