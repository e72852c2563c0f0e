"""An acknowledged write is on the disks of a majority: counted in the system calls of the
nodes, from outside."""

import itertools
import re
import shutil
import signal
import subprocess
import sys
import time

from integration.lib import TIMEOUT, Connection, LocalClusterTest, Process, environment, main

WRITES = 1000

# A line of strace: thread, time, and a call or its end.
LINE = re.compile(r"(\d+) +([\d.]+) (.*)")


def may_trace():
    """Whether this user may trace a process that is not its child, as nodes are not."""
    with Process("sleep", TIMEOUT) as child:
        try:
            Tracer(child.pid, "/dev/null").end()
        except PermissionError:
            return False
    return True


class Tracer:
    """Writes the syncs and the reads of sockets of a process to a file, with their times."""

    def __init__(self, pid, path):
        self.path = path
        self.process = Process("strace", "-f", "-y", "-ttt",
                               "-e", "trace=fdatasync,io_uring_enter,recvfrom", "-o", path,
                               "-p", pid, stderr=subprocess.PIPE, text=True)
        first = self.process.stderr.readline()
        if "attached" not in first:
            self.process.kill()
            self.end()
            raise PermissionError(first)

    def end(self):
        self.process.send_signal(signal.SIGINT)
        self.process.communicate(timeout=TIMEOUT)

    def returns(self, begin, end):
        """How many syncs of the log were successful within the time: calls of fdatasync, and
        requests to io_uring. budgets_test.py checks that those flush the device."""
        success, count = {}, 0
        with open(self.path, encoding="utf-8") as lines:
            for line in lines:
                thread, at, what = LINE.match(line).groups()
                if what.startswith("fdatasync(") and "/log/" in what:
                    success[thread] = " = 0"
                elif what.startswith("io_uring_enter("):
                    success[thread] = " = 1"
                elif not what.startswith("<..."):
                    success.pop(thread, None)
                if thread in success and what.endswith(success[thread]):
                    count += begin <= float(at) <= end
        return count

    def count(self, text):
        return self.path.read_text(encoding="utf-8").count(text)


class DurableWriteTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        if shutil.which("strace") is None:
            self.skipTest("strace is not installed: run make setup")
        if not may_trace():
            self.skipTest("ptrace is not allowed here: the nodes' system calls cannot be counted")

    def test_each_of_sequential_writes_is_synced_by_a_majority(self):
        tracers = self.check_syncs("io_uring", WRITES)
        # Each write makes at least four reads of links.
        self.assertLess(sum(x.count("EAGAIN") for x in tracers), WRITES / 5)

    def test_the_thread_of_the_log_calls_fdatasync(self):
        tracers = self.check_syncs("thread", WRITES // 5)
        self.assertEqual(sum(x.count("io_uring_enter") for x in tracers), 0)

    def check_syncs(self, log_io, writes):
        self.first_up(3, env=environment(TROUPE_STORAGE_LOG_IO=log_io))
        tracers = [Tracer(node["pid"], self.folder / f"{node['name']}.strace")
                   for node in self.nodes()]
        with Connection(self.nodes()[0]["resp"], timeout=TIMEOUT) as client:
            client.command("SET", "first", "traced")
            begin = time.time()
            for i in range(writes):
                self.assertEqual(client.command("SET", f"key:{i}", i), "OK")
            end = time.time()
        for tracer in tracers:
            tracer.end()
        counts = [tracer.returns(begin, end) for tracer in tracers]
        print(f"{writes} writes, {end - begin:.1f} s; syncs of logs on each node: {counts}",
              flush=True)
        self.assertGreaterEqual(sum(counts), 2 * writes)
        for pair in itertools.combinations(counts, 2):
            self.assertGreaterEqual(sum(pair), writes)
        return tracers


if __name__ == "__main__":
    sys.exit(main())
