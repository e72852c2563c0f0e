"""Popped values reach their client through failovers, and each script has a time of its own."""

import os
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from integration.lib import (TIMEOUT, Connection, RespError, environment, main, request_of,
                             wait_until)
from integration.redis.cluster import RedisClusterTest

POPS = 500
KILLS = 10
NOT_EXECUTED = "^(TRYAGAIN|CLUSTERDOWN)"
WINDOW = """
local t = redis.call('TIME')
if redis.call('ZCARD', KEYS[1]) >= 100 then return 0 end
redis.call('ZADD', KEYS[1], t[1], t[1] .. t[2])
return 1"""


def elements_of(name: str) -> list[str]:
    """Returns 1.2 MB."""
    return [f"{name}-{i}".ljust(12_000, ".") for i in range(100)]


def send(client: Connection, commands: list[tuple]) -> None:
    client.socket.sendall(b"".join(request_of(*words) for words in commands))


def executed(client: Connection, *commands: tuple) -> object:
    """Returns the last reply. Repeats the commands while an election refuses them."""
    deadline = time.monotonic() + TIMEOUT
    while True:
        try:
            return [client.command(*words) for words in commands][-1]
        except RespError as refusal:
            if not re.search(NOT_EXECUTED, str(refusal)) or time.monotonic() > deadline:
                raise
            time.sleep(0.1)


class Promises(RedisClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.slot = self.shell("redis limit --database 3")["slot"]

    def connect(self, node: int) -> Connection:
        client = self.enterContext(Connection(self.addresses[node % 3], TIMEOUT))
        client.command("SELECT", 3)
        return client

    def test_a_sliding_window_admits_exactly_its_limit(self) -> None:
        def admitted(client: Connection) -> int:
            return sum(client.command("EVAL", WINDOW, 1, "clients") for _ in range(250))

        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(sum(pool.map(admitted, map(self.connect, range(8)))), 100)
        client = self.connect(0)
        send(client, [("EVAL", WINDOW, 1, "pipeline")] * 2000)
        self.assertEqual(sum(client.read() for _ in range(2000)), 100)
        send(client, [("MULTI",), *[("EVAL", WINDOW, 1, "multi")] * 2000, ("EXEC",)])
        self.assertEqual(sum([client.read() for _ in range(2002)][-1]), 100)
        for _ in range(100):
            before = time.time_ns() // 1000
            seconds, micros = client.command("EVAL_RO", "return redis.call('TIME')", 0)
            self.assertGreaterEqual(int(seconds) * 10**6 + int(micros), before)

    def test_large_pops_lose_nothing_when_masters_are_killed(self) -> None:
        outstanding = 0
        for kill in range(KILLS):
            outstanding += self.pop_through_a_kill([f"q{kill}-{i}" for i in range(POPS // KILLS)])
            self.restart()
        self.assertGreater(outstanding, 0)

    def pop_through_a_kill(self, keys: list[str]) -> int:
        """Returns how many pops had no reply at the kill."""
        popped, refused = [], []

        def pop(client: Connection, own: list[str]) -> None:
            send(client, [("LPOP", key, 100) for key in own])
            for key in own:
                try:
                    popped.append(client.read() == elements_of(key))
                except RespError as refusal:  # The failover has taken long.
                    self.assertRegex(str(refusal), NOT_EXECUTED)
                    refused.append(key)

        filler = self.connect(0)
        for key in keys:
            filler.command("RPUSH", key, *elements_of(key))
        master = self.master_of(self.slot)
        clients = [self.connect(master + 1 + i % 2) for i in range(10)]
        with ThreadPoolExecutor(len(clients)) as pool:
            runs = [pool.submit(pop, x, keys[i::len(clients)]) for i, x in enumerate(clients)]
            wait_until(lambda: popped or refused, "the first pop")
            outstanding = len(keys) - len(popped)
            self.end(self.pids()[master])
            for run in runs:
                run.result()
        popped += [executed(clients[0], ("LPOP", x, 100)) == elements_of(x) for x in refused]
        self.assertEqual(popped, [True] * len(keys))
        self.assertEqual(executed(clients[0], ("DBSIZE",)), 0)
        return outstanding

    def test_an_outage_beyond_the_deadline_loses_no_value(self) -> None:
        wait_until(self.take_through_an_outage, "a command that is executed in an outage")

    def take_through_an_outage(self) -> int:
        """Returns how many commands the master took before it missed its slaves."""
        master = self.master_of(self.slot)
        other = self.connect(master)
        value = "v" * 1_200_000
        takes = {
            "a": [("LPOP", "a")],
            "b": [("BLPOP", "b", 0)],
            "c": [("EVAL", "return redis.call('lpop', KEYS[1])", 1, "c")],
            "d": [("MULTI",), ("LPOP", "d"), ("EXEC",)],
            "e": [("GETDEL", "e")],
            "f": [("SET", "f", "", "GET")]}
        other.command(*takes["c"][0])  # A new script needs the catalog.
        clients = {key: self.connect(master) for key in takes}
        for key in takes:
            other.command("SET" if key in "ef" else "RPUSH", key, value)
        slaves = [pid for node, pid in enumerate(self.pids()) if node != master]
        try:
            for pid in slaves:
                os.kill(pid, signal.SIGSTOP)
            for key, client in clients.items():
                send(client, takes[key])
            for _ in range(2):  # Each takes one deadline.
                self.assertRaises(RespError, other.command, "SET", "other", 1)
        finally:
            for pid in slaves:
                os.kill(pid, signal.SIGCONT)
        taken = 0
        for key, client in clients.items():
            with self.subTest(takes[key]):
                try:
                    reply = [client.read() for _ in takes[key]][-1]
                    taken += 1
                except RespError as refusal:
                    self.assertRegex(str(refusal), NOT_EXECUTED)
                    reply = executed(client, *takes[key])
                self.assertTrue(reply in (value, [value], [key, value]))
        return taken

    def test_a_pipeline_keeps_its_order_in_handovers(self) -> None:
        shard = next(x["shard"] for x in self.shell("shards")
                     if any(y["first"] <= self.slot <= y["last"] for y in x["slots"]))
        client = self.connect(0)
        with ThreadPoolExecutor(1) as pool:
            moves = pool.submit(lambda: [self.shell(f"shard transfer {shard}") for _ in range(6)])
            first = 1
            while not moves.done():
                send(client, [("INCR", "n")] * 2000)
                counts = [client.read() for _ in range(2000)]
                self.assertTrue(counts == list(range(first, first + 2000)))
                first += 2000
            moves.result()

    def test_unread_pops_do_not_close_the_connection(self) -> None:
        self.succeeds(self.down())
        self.succeeds(self.up(env=environment(TROUPE_RESP_UNREAD_MAX="1 MiB",
                                              TROUPE_RESP_OUTPUT_MAX="1 MiB")))
        client, other = self.connect(0), self.connect(0)
        value = "v" * 300_000
        for _ in range(45):
            client.command("RPUSH", "q", value)
        client.command("LPOP", "absent")  # The port now expects short replies.
        send(client, [("LPOP", "q")] * 45)
        wait_until(lambda: other.command("LLEN", "q") == 0, "all pops")
        wait_until(lambda: other.command("SET", "large", value, "GET"), "a reply behind them")
        self.assertEqual([client.read() == value for _ in range(45)], [True] * 45)


if __name__ == "__main__":
    main()
