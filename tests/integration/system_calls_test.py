"""A lone request needs few system calls: counted with strace, from outside."""

import re
import shutil
import signal
import subprocess
from collections import Counter

from durable_write_test import may_trace
from local_cluster import TIMEOUT, LocalClusterTest, environment, main
from resp_client import Connection

REQUESTS = 300
KEYS = [f"key{i}" for i in range(20)]  # Of all shards.

# The beginning of a call in a line of strace: thread and name.
CALL = re.compile(r"(\d+) +(\w+)\(")


def usual_calls(trace, command):
    """The calls that the client's thread makes most often from one read of the command to the
    next, and how often. Timers and the node's own requests add calls to some of them."""
    thread, rounds = None, []
    for line in trace.splitlines():
        if "recvfrom" in line and f"\\n{command}\\r" in line:
            thread = line.split()[0]
            rounds.append([])
        if (call := CALL.match(line)) and call[1] == thread:
            rounds[-1].append(call[2].replace("pwait", "wait"))
    # A call that strace shows in two lines begins before the line that has its input.
    return Counter(tuple(sorted(x)) for x in rounds).most_common(1)[0]


class SystemCallsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        if shutil.which("strace") is None:
            self.skipTest("strace is not installed: run make setup")
        if not may_trace():
            self.skipTest("ptrace is not allowed here: the nodes' system calls cannot be counted")

    def trace(self, client, command, *more):
        path = self.folder / "trace"
        with subprocess.Popen(["strace", "-f", "-o", path, "-p", str(self.pids()[0])],
                              stderr=subprocess.PIPE, text=True) as tracer:
            try:
                self.assertIn("attached", tracer.stderr.readline())
                for i in range(REQUESTS):
                    client.command(command, KEYS[i % len(KEYS)], *more)
            finally:
                tracer.send_signal(signal.SIGINT)
                tracer.communicate(timeout=TIMEOUT)
        return usual_calls(path.read_text(encoding="utf-8"), command)

    def test_a_get_waits_reads_and_writes_whichever_loop_has_its_shard(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="8"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            for key in KEYS:
                client.command("SET", key, 1)
            calls, count = self.trace(client, "GET")
        self.assertEqual(calls, ("epoll_wait", "recvfrom", "sendto"))
        # The client's loop has a quarter of the keys.
        self.assertGreater(count, REQUESTS / 2)

    def test_a_set_sets_no_timer_and_reads_once(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="2"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            client.command("SET", "first", 1)
            calls, _ = self.trace(client, "SET", 1)
        self.assertEqual((calls.count("recvfrom"), calls.count("sendto")), (1, 1), calls)
        self.assertLessEqual(calls.count("epoll_wait"), 2, calls)
        self.assertFalse({"timerfd_settime", "epoll_ctl", "read"} & set(calls), calls)


if __name__ == "__main__":
    main()
