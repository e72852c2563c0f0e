"""Providers whose threads are blocked, on real nodes.

LONG=1 adds a peak of three times the capacity. It needs a machine that is otherwise idle."""

import time
from concurrent.futures import ThreadPoolExecutor

from integration.calls.ticker_nodes import TickerTest
from integration.lib import LONG, main, wait_until


class OverloadTest(TickerTest):
    def test_a_blocked_provider_refuses_describes_and_alerts(self):
        self.start(1)
        self.addCleanup(self.end, self.pids()[0])  # It would wait for the method.

        def refusal():
            status, body = self.post("Mill/Work", bytes=600_000)
            return status == 503 and body
        for _ in range(5):
            self.assertIn("the provider is overloaded", wait_until(refusal, "a refusal")["why"])
        alert = wait_until(lambda: next((x for x in self.ask("alerts")
                                         if x["condition"] == "provider_overloaded"), None),
                           "the alert")
        self.assertEqual(alert["subject"], "ticker.Mill")
        before = self.counted("troupe_router_provider_calls_total")
        wait_until(lambda: self.shell("describe ticker.Mill").returncode == 0
                   and self.counted("troupe_router_provider_calls_total") > before,
                   "a description from the provider")
        self.assertEqual(self.counted("troupe_app_executed_total"), 0)

    def peak(self):
        """Three providers can do 15 calls a second."""
        self.start(3)

        def call(number):
            return self.post("Mill/Work", number % 3, bytes=200,
                             count=int(time.time() * 1000) + 1000)[0]
        times = ([i / 5 for i in range(15)] + [3 + i / 45 for i in range(135)]
                 + [6 + i / 5 for i in range(50)])
        begin = time.monotonic()
        calls = []
        with ThreadPoolExecutor(64) as pool:
            for number, due in enumerate(times):
                time.sleep(max(begin + due - time.monotonic(), 0))
                calls.append(pool.submit(call, number))
        statuses = [x.result() for x in calls]
        executed = self.counted("troupe_app_executed_total")
        expired = self.counted("troupe_app_expired_total")
        late = [due - 6 for due, status in zip(times, statuses) if due >= 6 and status != 200]
        print(f"{len(times)} calls: {statuses.count(200)} answered, {statuses.count(503)} refused, "
              f"{executed:.0f} executed, {expired:.0f} of them expired; "
              f"failed after the peak at {late} s")
        self.assertEqual([x for x in late if x >= 1], [])
        self.assertLessEqual(expired, 0.05 * executed)

    if LONG:
        test_all_calls_succeed_a_second_after_a_peak = peak


if __name__ == "__main__":
    main()
