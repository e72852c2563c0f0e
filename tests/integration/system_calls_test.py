"""A lone request needs few system calls: counted with strace, from outside."""

import re
import shutil
import signal
import subprocess

from durable_write_test import may_trace
from local_cluster import TIMEOUT, LocalClusterTest, environment, main
from resp_client import Connection

REQUESTS = 300
KEYS = [f"key{i}" for i in range(20)]  # Of all shards.

# A line of strace: the thread, and the name of a call that begins or is resumed.
CALL = re.compile(r"(\d+) +(?:(\w+)\(|<\.\.\. (\w+) resumed)")
WRITE_OF_SYNCED = re.compile(r"pwrite64\(\d+, .*, 16, 0\b")


def fewest_calls(trace, command):
    """For each key, the calls of the client's thread from a read of the command to the next.
    Timers of the node add calls to some requests, so the request with the fewest counts."""
    thread, rounds = None, []
    # Every 2 ms a thread is woken to write SYNCED. With a slower disk, no request is without that.
    is_disk_slow = len(WRITE_OF_SYNCED.findall(trace)) > REQUESTS * 3 // 4
    for line in trace.splitlines():
        if "recvfrom" in line and (key := re.search(rf"{command}.*(key\d+)", line)):
            thread = line.split()[0]
            rounds.append((key[1], ["recvfrom"]))
        elif (call := CALL.match(line)) and call[1] == thread and "<unfinished" not in line:
            name = (call[2] or call[3]).replace("pwait", "wait")
            if name != "futex" or not is_disk_slow:
                rounds[-1][1].append(name)
    return {key: min((calls for x, calls in rounds[:-1] if x == key), key=len) for key in KEYS}


class SystemCallsTest(LocalClusterTest):
    def setUp(self):
        super().setUp()
        if shutil.which("strace") is None:
            self.skipTest("strace is not installed: run make setup")
        if not may_trace():
            self.skipTest("ptrace is not allowed here: the nodes' system calls cannot be counted")

    def trace(self, client, command, *more):
        path = self.folder / "trace"
        # With some clock sources, such as those of older virtual machines, the time is a call.
        strace = ["strace", "-f", "-s", "64", "-e", "trace=!clock_gettime"]
        with subprocess.Popen([*strace, "-o", path, "-p", str(self.pids()[0])],
                              stderr=subprocess.PIPE, text=True) as tracer:
            try:
                self.assertIn("attached", tracer.stderr.readline())
                for i in range(REQUESTS):
                    client.command(command, KEYS[i % len(KEYS)], *more)
            finally:
                tracer.send_signal(signal.SIGINT)
                tracer.communicate(timeout=TIMEOUT)
        return fewest_calls(path.read_text(encoding="utf-8"), command)

    def test_a_get_waits_reads_and_writes_whichever_loop_has_its_shard(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="8"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            for key in KEYS:
                client.command("SET", key, 1)
            found = self.trace(client, "GET")
        self.assertEqual(found, {key: ["recvfrom", "sendto", "epoll_wait"] for key in KEYS})

    def test_a_set_sets_no_timer_and_reads_once(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="2"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            client.command("SET", "first", 1)
            found = self.trace(client, "SET", 1)
        for calls in found.values():
            self.assertEqual((calls.count("recvfrom"), calls.count("sendto")), (1, 1), calls)
            # For the request, and for the log: io_uring interrupts a wait before it reports.
            self.assertLessEqual(calls.count("epoll_wait"), 3, calls)
            self.assertFalse({"timerfd_settime", "epoll_ctl"} & set(calls), calls)
            self.assertLessEqual(len(calls), 6, calls)  # And one that starts the log's write.


if __name__ == "__main__":
    main()
