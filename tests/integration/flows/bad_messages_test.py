"""A message that ends or hangs its workers is parked, and the other work goes on."""

import time

from integration.flows.chores_app import QUICK_ALERTS, ChoresTest
from integration.lib import LONG, main, wait_until
from integration.sdk.projects import Python, TypeScript

INNOCENT_COUNT = 8
INNOCENT_SECONDS = 5.0


class BadMessagesTest(ChoresTest):
    def survive(self, language, worker_count, method, fate):
        self.begin(**QUICK_ALERTS)
        for _ in range(worker_count):
            self.worker(language, supervised=True)
        release = self.hold("innocent", count=INNOCENT_COUNT)
        # Those that are held run until their worker ends, and their repeats are slow.
        self.fates.update(innocent=INNOCENT_SECONDS, bad=fate)
        begin = time.monotonic()
        self.call("Job/Send", name="bad", method=method)
        self.await_requests("bad", 2)
        release.set()
        parked, = self.await_parked(1)
        deaths = len(self.keys["bad"])
        wait_until(lambda: all(map(self.provides, self.workers)), "all workers")
        for number in range(20):
            self.await_reply({"done": 1}, "Job/Count", name=f"other {number}")
        seconds = time.monotonic() - begin
        print(f"{language.language}, {worker_count} workers, {method}, {fate}: all entities "
              f"answered after {seconds:.1f} s and {deaths} attempts")
        if LONG:
            self.assertLess(seconds, 60)

        self.await_reply({"done": INNOCENT_COUNT}, "Job/Read", name="innocent")
        self.assertEqual([x["id"] for x in self.ask("outbox failed")], [parked["id"]])
        self.await_alert(parked["id"], method)
        self.assertNotIn("without TLS", str(self.ask("alerts"))
                         + "".join(x.log.read_text() for x in self.workers))
        self.assertEqual((self.call("Job/Read", name="bad")["failed"],
                          len(self.keys["bad"])), (0, deaths))
        del self.fates["bad"]
        self.ask(f"outbox retry {parked['id']}")
        self.await_reply({"done": 1}, "Job/Read", name="bad")
        self.assertEqual(len(set(self.keys["bad"])), 1)

    def test_a_message_ends_one_python_worker(self):
        self.survive(Python, 1, "Break", "exit")

    def test_a_timer_ends_three_python_workers(self):
        self.survive(Python, 3, "Trip", "exit")

    def test_a_message_hangs_one_python_worker(self):
        self.survive(Python, 1, "Break", "hang")

    def test_a_timer_hangs_three_typescript_workers(self):
        self.survive(TypeScript, 3, "Trip", "hang")

    if LONG:
        def test_a_timer_ends_one_typescript_worker(self):
            self.survive(TypeScript, 1, "Trip", "exit")

        def test_a_message_ends_three_typescript_workers(self):
            self.survive(TypeScript, 3, "Break", "exit")

        def test_a_timer_hangs_one_typescript_worker(self):
            self.survive(TypeScript, 1, "Trip", "hang")

        def test_a_message_hangs_three_python_workers(self):
            self.survive(Python, 3, "Break", "hang")


if __name__ == "__main__":
    main()
