"""Flows that wait cost their worker neither CPU time nor memory."""

import os
import time
from pathlib import Path

from integration.flows.chores_app import ChoresTest
from integration.lib import LONG, main, memory_bytes, wait_until
from integration.sdk.projects import Python, TypeScript

BATCH_SIZE = 500
BATCH_COUNT = 200 if LONG else 8
IDLE_SECONDS = 20 if LONG else 3
GROWTH_BYTES_MAX = 20 << 20  # Less than 300 bytes for each flow of the long form.


def idle_cpu_seconds(pid):
    def used():
        fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    before = used()
    time.sleep(IDLE_SECONDS)
    return used() - before


class WaitingFlowsTest(ChoresTest):
    def start_flows(self, batches):
        for batch in batches:
            self.call("Job/Spawn", name=str(batch), count=BATCH_SIZE)
            self.await_reply({"waits_for": ["wake"]}, "Job/Waiting",
                             name=f"{batch}-{BATCH_SIZE - 1}")
        wait_until(lambda: not self.ask("outbox"), "the start of all flows")

    def measure(self, language):
        self.begin()
        server = self.worker(language).server()
        idle = idle_cpu_seconds(server)
        # The first turns make the heap and the compiled code grow, whether flows wait or not.
        warm = BATCH_COUNT // 4
        self.start_flows(range(warm))
        before = memory_bytes(server)
        self.start_flows(range(warm, BATCH_COUNT))
        waiting, after = idle_cpu_seconds(server), memory_bytes(server)
        print(f"{language.language}: {before / 1e6:.1f} MB with {warm * BATCH_SIZE} flows, "
              f"{after / 1e6:.1f} MB with {BATCH_COUNT * BATCH_SIZE}; in {IDLE_SECONDS} s, "
              f"{idle:.2f} CPU seconds without flows, and {waiting:.2f} with them")
        self.assertLess(after - before, GROWTH_BYTES_MAX)
        self.assertLess(waiting - idle, 0.3)
        self.call("Job/Wake", name="0-0")
        self.await_reply({"state": "SUCCEEDED"}, "Job/Waiting", name="0-0")

    def test_in_python(self):
        self.measure(Python)

    def test_in_typescript(self):
        self.measure(TypeScript)


if __name__ == "__main__":
    main()
