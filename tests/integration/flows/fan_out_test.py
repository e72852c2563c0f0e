"""Many slow messages run once each in one Python worker, and leave room for its entities."""

import time

from integration.flows.chores_app import ChoresTest
from integration.lib import LONG, Workers, main
from integration.sdk.projects import Python

PARTS = 600  # More than the worker has threads.
PART_SECONDS = 2.0 if LONG else 0.5


class FanOutTest(ChoresTest):
    def call_another_entity(self, stopping):
        seconds = []
        while not stopping.wait(0.1):
            begin = time.monotonic()
            self.assertEqual(self.call("Job/Count", name="other")["done"], len(seconds) + 1)
            seconds.append(time.monotonic() - begin)
        return seconds

    def fan_out(self, method):
        self.begin()
        self.worker(Python)
        self.call("Job/Read", name="other")
        self.fates["parts"] = PART_SECONDS
        begin = time.monotonic()
        with Workers(self.call_another_entity) as workers:
            self.call("Job/Send", name="parts", method=method, count=PARTS)
            self.await_reply({"done": PARTS}, "Job/Read", name="parts")
        seconds, = workers.results()
        self.assertEqual((len(self.keys["parts"]), len(set(self.keys["parts"]))), (PARTS, PARTS))
        print(f"{PARTS} parts took {time.monotonic() - begin:.1f} s; the slowest of {len(seconds)} "
              f"other calls took {max(seconds):.2f} s")
        if LONG:
            self.assertLess(max(seconds), 1)  # The default deadline of a call.

    def test_parts_with_replies(self):
        self.fan_out("Do")

    def test_parts_that_call_their_entity(self):
        self.fan_out("Report")


if __name__ == "__main__":
    main()
