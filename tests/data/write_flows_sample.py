#!/usr/bin/env python3
"""Writes a sample with flows and replies of messages to TO.tar.xz and TO.json. See README.md.

    TROUPE_PROGRAM=PROGRAM write_flows_sample.py TO
"""

import json
import sys
import threading
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent))

from integration.flows.chores_sample import ChoresSampleTest  # noqa: E402
from integration.lib import wait_until  # noqa: E402
from integration.sdk.projects import Python  # noqa: E402
from write_sample import pack  # noqa: E402


class Writer(ChoresSampleTest):
    """A test case, because the helpers that run the app belong to one."""

    def write(self) -> None:
        self.start_node()
        self.worker(Python)
        self.write_flows()
        self.write_waiting_messages()
        self.bare.kill(1)
        (self.data / "written").write_text(str(int(time.time())), encoding="utf-8")
        to = Path(sys.argv[1])
        pack(self.data, to.with_suffix(".tar.xz"))
        ids = {name: keys[0] for name, keys in self.keys.items()}
        to.with_suffix(".json").write_text(json.dumps(ids, indent=2) + "\n", encoding="utf-8")

    def write_flows(self) -> None:
        for name in "woken", "forgotten":
            self.call("Job/Wait", name=name)
        self.call("Job/Wake", name="early")
        self.call("Job/Pay", name="ended")
        self.call("Job/Paid", name="ended")
        for name in "retried", "dropped":
            self.fates[name] = "fail"
            self.call("Job/Pay", name=name)
        self.await_parked(2)
        wait_until(lambda: not self.ask("outbox"), "an empty outbox")

    def write_waiting_messages(self) -> None:
        """The outside server never responds, so these messages stay in the outbox."""
        self.fates["paying"] = threading.Event()
        self.call("Job/Pay", name="paying")
        self.await_requests("paying", 1)
        self.hold("replied")
        self.hold("failing", method="Final")
        self.assertEqual(len(self.ask("outbox failed")), 2)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit(not unittest.TextTestRunner().run(unittest.TestSuite([Writer("write")]))
             .wasSuccessful())
