"""Runs the loads of `make bench BENCH=actors` against a server whose faults are given."""

import json
import os
import subprocess
import sys
import tempfile
import threading
import unittest
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest.mock import patch

import contestants
from actor_loads import (CONNECTIONS, COUNTER, HOT_KEY, READ, TRANSFER, Load, check_counts,
                         create_counters)
from flow_loads import Flows, check_steps
from http_load import body_of, open_loop
from resident_memory import resident_bytes

KEYS = 100


class Server(ThreadingHTTPServer):
    request_queue_size = 2 * CONNECTIONS
    step, status, barrier = 1, 200, None


class Counters(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.barrier:
            self.server.barrier.wait(60)
        with self.server.lock:
            for key in () if self.path.endswith("Read") else request.values():
                self.server.counts[key] += self.server.step
            body = json.dumps({"count": str(self.server.counts[request["name"]])}).encode()
        self.send_response_only(self.server.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class LoadsTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(("127.0.0.1", 0), Counters))
        self.server.counts, self.server.lock = Counter(), threading.Lock()
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.shutdown)
        self.enterContext(patch("actor_loads.becomes_idle"))
        self.contestant = contestants.Contestant([self.server.server_port], [], [])
        create_counters(self.contestant, KEYS)

    def test_the_counts_of_a_correct_server_pass(self):
        for work in COUNTER, HOT_KEY, READ, TRANSFER:
            load = Load(work, self.contestant, KEYS)
            load.take_round(0.02)
            load.p99_us(0.02)
        check_counts(self.contestant)
        self.assertGreater(self.server.counts.total(), KEYS)

    def test_a_lost_or_doubled_call_fails_the_check(self):
        for self.server.step, key in (0, "0"), (2, "1"):
            load = Load(COUNTER, self.contestant, KEYS)
            load.position = int(key)
            load.take_round(0)
            with self.assertRaisesRegex(SystemExit, f"Counter {key} has {1 + self.server.step} "):
                check_counts(self.contestant)

    def test_a_wrong_result_or_count_of_steps_fails(self):
        with self.assertRaisesRegex(SystemExit, "a flow of 3 steps has the result"):
            Flows(self.contestant, "Walk", ["Read"]).run(3, 1, count=1)
        self.assertEqual(check_steps(self.contestant), 0)
        self.server.counts["all"] = 1
        with self.assertRaisesRegex(SystemExit, "1 steps have run instead of 0"):
            check_steps(self.contestant)

    def test_a_refused_call_fails_its_round(self):
        self.server.status = 503
        with self.assertRaisesRegex(SystemExit, "1 of 1 calls have failed"):
            Load(COUNTER, self.contestant, KEYS).take_round(0)

    def test_a_fixed_rate_waits_for_no_reply_and_counts_from_the_plan(self):
        self.server.barrier = threading.Barrier(8)
        request = self.contestant.request(contestants.FIRST_CALL)
        replies = open_loop(self.contestant.ports, [request] * 8, 1_000)
        self.assertEqual([x.began for x in sorted(replies)], [i / 1_000 for i in range(8)])

    def test_a_response_is_whole_only_with_its_last_byte(self):
        response = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}"
        self.assertEqual([body_of(response[:i]) for i in range(len(response) + 1)],
                         [None] * len(response) + [b"{}"])

    def test_restate_does_not_start_with_a_network(self):
        links = '[{"ifname": "lo"}, {"ifname": "eth0"}]'
        with (patch("own_network.run", return_value=links), patch("contestants.Worker") as worker,
              patch("contestants.peer_command", side_effect=AssertionError),
              self.assertRaisesRegex(SystemExit, "must not run with a network")):
            self.enterContext(contestants.restate(None, 1))
        worker.assert_not_called()


class MemoryTest(unittest.TestCase):
    def test_shared_pages_count_in_full_and_once(self) -> None:
        size = 64 << 20
        file = self.enterContext(tempfile.TemporaryFile())
        os.truncate(file.fileno(), size)
        reader = (f"import mmap; x = mmap.mmap({file.fileno()}, 0); x[::mmap.PAGESIZE]; "
                  "print(flush=True); open(0).read()")
        readers = [self.enterContext(subprocess.Popen(
            [sys.executable, "-S", "-c", reader], pass_fds=[file.fileno()], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE)) for _ in range(3)]
        self.assertEqual([x.stdout and x.stdout.readline() for x in readers], [b"\n"] * 3)
        for count in 1, 3:
            self.assertEqual(resident_bytes(x.pid for x in readers[:count]) // size, 1)


if __name__ == "__main__":
    unittest.main()
