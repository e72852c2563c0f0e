"""A lone request needs few system calls: counted with strace, from outside."""

import re
import shutil
import signal
import subprocess

from integration.lib import TIMEOUT, Connection, LocalClusterTest, Process, environment, main
from integration.storage.durable_write_test import may_trace

REQUESTS = 300
TRACES_MAX = 5
KEYS = [f"key{i}" for i in range(20)]  # Of all shards.

# A line of strace: the thread, and the name of a call that begins or is resumed.
CALL = re.compile(r"(\d+) +(?:(\w+)\(|<\.\.\. (\w+) resumed)")
FUTEX = re.compile(r"(\d+) +futex\((\w+), FUTEX_(WAIT|WAKE)")
WRITE_OF_SYNCED = re.compile(r"(\d+) +pwrite64\(\d+<[^>]*/SYNCED>")


def without_wakeups_for_synced(trace):
    """Every 2 ms a thread is woken to write SYNCED. If a write takes longer, no request is without
    that. Returns the lines without the wake-ups after which the next work of that thread is
    this write. Each futex call is one line."""
    lines = [x.replace("<unfinished", "") if FUTEX.match(x) else x
             for x in trace.splitlines() if "<... futex resumed" not in x]
    writers = set(WRITE_OF_SYNCED.findall(trace))
    sleepers = {address: thread for thread, address, does in FUTEX.findall(trace)
                if does == "WAIT" and thread in writers}
    wakeups, dropped = {thread: [] for thread in writers}, set()
    for number, line in enumerate(lines):
        if futex := FUTEX.match(line):
            if futex[3] == "WAKE" and futex[2] in sleepers:
                wakeups[sleepers[futex[2]]].append(number)
        elif (call := CALL.match(line)) and call[2] and call[1] in writers:
            if WRITE_OF_SYNCED.match(line):
                dropped.update(wakeups[call[1]])
            wakeups[call[1]] = []
    return [line for number, line in enumerate(lines) if number not in dropped]


def calls_of_requests(trace, command):
    """For each request its key, and the calls of the client's thread until it reads the next."""
    thread, rounds = None, []
    for line in without_wakeups_for_synced(trace):
        if "recvfrom" in line and (key := re.search(rf"{command}.*(key\d+)", line)):
            thread = line.split()[0]
            rounds.append((key[1], ["recvfrom"]))
        elif (call := CALL.match(line)) and call[1] == thread and "<unfinished" not in line:
            rounds[-1][1].append((call[2] or call[3]).replace("pwait", "wait"))
    return rounds[:-1]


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
        strace = ["strace", "-f", "-y", "-s", "64", "-e", "trace=!clock_gettime"]
        with Process(*strace, "-o", path, "-p", self.pids()[0], stderr=subprocess.PIPE, text=True,
                     stop=None) as tracer:
            try:
                self.assertIn("attached", tracer.stderr.readline())
                for i in range(REQUESTS):
                    client.command(command, KEYS[i % len(KEYS)], *more)
            finally:
                tracer.send_signal(signal.SIGINT)
                tracer.communicate(timeout=TIMEOUT)
        return calls_of_requests(path.read_text(encoding="utf-8"), command)

    def fewest_calls(self, count_max, client, *command):
        """Timers of the node add calls to some requests, and on a busy machine to most. So for
        each key the request with the fewest calls counts, if need be of several traces."""
        rounds = []
        for _ in range(TRACES_MAX):
            rounds += self.trace(client, *command)
            found = {key: min((calls for x, calls in rounds if x == key), key=len) for key in KEYS}
            if all(len(calls) <= count_max for calls in found.values()):
                break
        return found

    def test_a_get_waits_reads_and_writes_whichever_loop_has_its_shard(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="8"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            for key in KEYS:
                client.command("SET", key, 1)
            found = self.fewest_calls(3, client, "GET")
        self.assertEqual(found, {key: ["recvfrom", "sendto", "epoll_wait"] for key in KEYS})

    def test_a_set_sets_no_timer_and_reads_once(self):
        self.first_up(1, env=environment(TROUPE_ENGINE_LOOPS="2"))
        with Connection(self.nodes()[0]["resp"], TIMEOUT) as client:
            client.command("SET", "first", 1)
            found = self.fewest_calls(6, client, "SET", 1)
        for calls in found.values():
            self.assertEqual((calls.count("recvfrom"), calls.count("sendto")), (1, 1), calls)
            # For the request, and for the log: io_uring interrupts a wait before it reports.
            self.assertLessEqual(calls.count("epoll_wait"), 3, calls)
            self.assertFalse({"timerfd_settime", "epoll_ctl"} & set(calls), calls)
            self.assertLessEqual(len(calls), 6, calls)  # And one that starts the log's write.


if __name__ == "__main__":
    main()
