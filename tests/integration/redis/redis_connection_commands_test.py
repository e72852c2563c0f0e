"""Compares CLIENT REPLY, MONITOR and the facts about the server with Redis, in RESP2 and RESP3."""

import re
import sys
import time
from collections.abc import Callable
from typing import Any

from integration.lib import ROOT, LocalClusterTest, main, wait_until
from integration.redis import redis_comparison_test
from integration.redis.comparison.wire import Connection, encode, leaves, pairs

Reply = tuple[str, Any]
Connect = Callable[[int], Connection]  # Takes the index of a node.

COMMAND_LIST = ROOT / "tools/redis-7.0-commands.txt"
TALKS = (
    "ACL WHOAMI, ACL WHOAMI x, LASTSAVE x, MEMORY STATS x, CLIENT REPLY x",
    "SET a 1, CLIENT REPLY OFF, INCR a, GET a, NOSUCH, CLIENT REPLY SKIP, PING, INFO, "
    "CLIENT REPLY ON, GET a, CLIENT REPLY SKIP, GET a, INCR a",
    "CLIENT REPLY SKIP, CLIENT REPLY SKIP, ECHO a, ECHO b, CLIENT REPLY SKIP, CLIENT REPLY ON",
    "CLIENT REPLY OFF, PUBLISH c m, RPUSH q 1, BLPOP q 0, BLPOP q 0.01, MULTI, PING, EXEC, RESET",
    "CLIENT REPLY OFF, SUBSCRIBE c, PING, PUBLISH c m, UNSUBSCRIBE, CLIENT REPLY ON",
    "CLIENT REPLY SKIP, MULTI, ECHO a, EXEC, CLIENT REPLY SKIP, RESET",
    "MULTI, MONITOR, ACL WHOAMI, CLIENT REPLY ON, EXEC",
    "MONITOR, MONITOR, GET a, RESET, GET a",
)


def talk(client: Connection, commands: str) -> list[Reply]:
    client.send(encode([x.split() for x in f"{commands}, ECHO end".split(",")]))
    return list(iter(client.read, ("$", b"end")))


def talks(connect: Connect) -> list[list[Reply]]:
    return [talk(connect(0), x) for x in TALKS]


def monitored(connect: Connect) -> list[Reply]:
    monitor, client = connect(0), connect(1)
    result = [monitor.ask("MONITOR")]
    client.ask("SET", "bytes", bytes(range(256)))
    talk(client, "AUTH a b, HELLO 2 AUTH default b SETNAME c, CONFIG GET x, NOSUCH, GET, SELECT 4, "
         "MULTI, incr a, EXEC, MULTI, DEL a, DISCARD, EVAL return 0, BLPOP q 0.01, PUBLISH c m, "
         "PUBSUB SHARDCHANNELS")
    head = rb"^\d{10}\.\d{6} \[(\d) 127.0.0.1:%d\]" % client.socket.getsockname()[1]
    while not result[-1][1].endswith(b'"end"'):
        kind, line = monitor.read()
        result.append((kind, re.sub(head, rb"\1", line)))
    result.append(client.ask("PUBSUB", "SHARDCHANNELS"))
    monitor.close()
    return result


def memory(connect: Connect) -> list[str]:
    kind, flat = connect(0).ask("MEMORY", "STATS")
    kinds = {name[1].decode(): value[0] for name, value in pairs(flat)}
    return [kind, *(kinds[x] for x in ("peak.allocated", "total.allocated", "keys.count",
                                       "dataset.bytes"))]


class ConnectionCommands(LocalClusterTest):
    def connector(self, addresses: list[str], protocol: int) -> Connect:
        def connect(node: int) -> Connection:
            result = Connection(addresses[node])
            self.addCleanup(result.close)
            talk(result, f"HELLO {protocol}, SELECT 3")
            return result
        return connect

    def test_commands(self) -> None:
        self.first_up(2)
        nodes = [x["resp"] for x in self.nodes()]
        redis = [redis_comparison_test.RedisComparison.start_redis(self)] * 2
        for protocol in (2, 3):
            ours, theirs = self.connector(nodes, protocol), self.connector(redis, protocol)
            for scene in (talks, monitored, memory):
                with self.subTest(scene.__name__, protocol=protocol):
                    self.assertEqual(scene(ours), scene(theirs))
        self.assertCountEqual(leaves(theirs(0).ask("COMMAND", "LIST")),
                              COMMAND_LIST.read_bytes().split())
        self.check_sizes(ours(0))
        self.check_figures(ours(0), theirs(0))
        self.assertGreater(abs(ours(0).ask("CLIENT", "ID")[1] - ours(1).ask("CLIENT", "ID")[1]), 99)

    def check_sizes(self, client: Connection) -> None:
        count = 1_100_000
        for setting, request in (
                (b"resp.bulk_max", encode([["SET", "b", b"x" * 100_000_000]])),
                (b"resp.request_max", encode([["RPUSH", "b", *[b"x" * 5_000_000] * 3]])),
                (b"resp.argument_count_max", b"*%d\r\n" % count + b"$3\r\nDEL\r\n" * count)):
            client.send(b"MULTI\r\nSET b 1\r\n" + request)
            _, _, refusal, aborted, exists = talk(client, "EXEC, EXISTS b")
            self.assertIn(setting, refusal[1])
            self.assertEqual((aborted[1].split()[0], exists), (b"EXECABORT", (":", 0)))

    def check_figures(self, ours: Connection, theirs: Connection) -> None:
        def figure(client: Connection, name: bytes) -> int:
            flat = leaves(client.ask("MEMORY", "STATS"))
            return int(flat[flat.index(name) + 1])

        before = int(time.time())
        self.assertTrue(before - 1 <= ours.ask("LASTSAVE")[1] <= time.time())
        for client in (ours, theirs):
            client.ask("SET", "large", b"x" * 100_000)
        wait_until(lambda: figure(ours, b"keys.count") == figure(theirs, b"keys.count"), "the keys")
        self.assertAlmostEqual(figure(ours, b"dataset.bytes"), 101_000, delta=1_000)


if __name__ == "__main__":
    sys.exit(main())
