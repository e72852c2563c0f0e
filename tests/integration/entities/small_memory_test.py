"""A node with a limits.memory of 512 MiB stays below it, and refuses no write.

LONG=1 uses a million entities and timers, and loads 3 GB."""

import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from integration.entities.till_client import TILL, Client
from integration.lib import (LONG, SANITIZED, Connection, LocalClusterTest, environment, main,
                             memory_bytes, request_of, wait_until)

BUDGET = 512 << 20
CLIENTS = 16
ENTITIES = 1_000_000 if LONG else 800
VALUES = 3_000_000 if LONG else 16_000
PIPELINE = 100
# Setting all timers takes about so long, and then they are due together.
TIMERS_DUE_SECONDS = 600 if LONG else 2
# An entity counts as more than 2 KiB. The quick form sets a small size, for each service.
ENTITY_MIB = 32 if LONG else 1
KEPT_MAX = ENTITY_MIB * 512


class SmallMemoryTest(LocalClusterTest):
    def up(self, *arguments):
        return super().up(*arguments, env=environment(
            TILL_TIMERS="1", TROUPE_LIMITS_MEMORY="512 MiB",
            TROUPE_ENTITY_BYTES_MAX="auto" if LONG else f"{ENTITY_MIB} MiB"))

    def check_peak(self):
        if not SANITIZED:
            self.assertLess(memory_bytes(self.pids()[0], "VmHWM"), BUDGET)

    def for_all(self, count, action):
        """Calls `action` with a client and each number below `count`."""
        def for_some(first):
            client = Client(self.nodes())
            try:
                for number in range(first, count, CLIENTS):
                    action(client, number)
            finally:
                client.close()

        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(for_some, range(CLIENTS)))

    def call(self, client, method, number, key=None, **fields):
        status, body = client.post(method, {"buyer": f"buyer {number}", **fields}, key)
        self.assertEqual(status, 200, body)
        return body

    def in_memory(self, service):
        """Counts up to 1,000."""
        return len(self.ask(f"entities till.{service}"))

    def test_entities_and_their_timers_stay_within_the_memory(self):
        self.first_up(1, "--program", TILL)
        due = time.monotonic() + TIMERS_DUE_SECONDS
        self.for_all(ENTITIES, lambda client, i: self.call(
            client, "Basket/Hold", i, str(i), ms=max(int(1000 * (due - time.monotonic())), 1000)))
        time.sleep(max(due - time.monotonic(), 0) + (5 if LONG else 0))
        self.check_peak()
        self.end(self.pids()[0])
        self.succeeds(self.up())

        def await_timer(client, i):
            deadline = time.monotonic() + (1200 if LONG else 60)
            while not (charged := self.call(client, "Basket/Read", i)["charged"]):
                self.assertLess(time.monotonic(), deadline, f"timer {i} has not fired")
                time.sleep(0.1)
            self.assertEqual(charged, 1, i)

        # A timer could fire again as long as its message is in the outbox.
        self.for_all(ENTITIES // 100, lambda client, i: await_timer(client, 100 * i))
        wait_until(lambda: not self.ask("outbox"), "an empty outbox")
        self.for_all(ENTITIES, await_timer)
        self.for_all(min(ENTITIES, 100_000), lambda client, i: self.call(client, "Account/Read", i))
        if not LONG:
            for service in ("Basket", "Account"):
                wait_until(lambda name=service: self.in_memory(name) <= KEPT_MAX,
                           f"{service} within its size")
                self.assertGreater(self.in_memory(service), KEPT_MAX // 16, service)
        self.check_peak()

    def test_a_load_on_one_core_fails_no_write(self):
        self.first_up(1)
        node = self.nodes()[0]
        core = min(os.sched_getaffinity(0))
        if LONG:
            for thread in Path(f"/proc/{node['pid']}/task").iterdir():
                os.sched_setaffinity(int(thread.name), {core})

        def load(first):
            values = random.Random(first)
            with Connection(node["resp"], timeout=60) as redis:
                for start in range(first * PIPELINE, VALUES, CLIENTS * PIPELINE):
                    redis.socket.sendall(b"".join(
                        request_of("SET", f"key {i}", values.randbytes(1000))
                        for i in range(start, start + PIPELINE)))
                    self.assertEqual({redis.read() for _ in range(PIPELINE)}, {"OK"})

        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(load, range(CLIENTS)))
        self.check_peak()


if __name__ == "__main__":
    main()
