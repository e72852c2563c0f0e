"""Clients of Redis Sentinel find a live node, and queues go on when theirs fails.

ALL_LIBRARIES=1 adds Celery, which `tools/setup.sh test redis-clients` installs."""

import os
import re
import signal
import sys
import time
from pathlib import Path
from typing import Any

from integration.lib import (LONG, LocalClusterTest, environment, main, node_environment, troupe,
                             wait_until)
from integration.redis.comparison.wire import Connection, elements, leaves, pairs

HERE = Path(__file__).resolve().parent / "redis_libraries"
STANDALONE_OFFSET = 55


def ask(address: str, *words: object, protocol: int = 2) -> Any:
    connection = Connection(address)
    try:
        connection.ask("HELLO", protocol)
        return connection.ask(*words)
    finally:
        connection.close()


def named_by(address: str) -> str:
    """Empty if it names nobody."""
    reply = ask(address, "SENTINEL", "get-master-addr-by-name", "mymaster")
    return b":".join(leaves(reply)).decode()


def agreed_master(addresses: list[str]) -> str:
    """Waits until all name the same one of themselves."""
    def agreed() -> str:
        named = set(map(named_by, addresses))
        return named.pop() if len(named) == 1 and named <= set(addresses) else ""

    return str(wait_until(agreed, f"one master among {addresses}"))


def shape(reply: Any) -> Any:
    """The reply without the values of the numbers and ids in its strings."""
    kind, value = reply
    if isinstance(value, list):
        return kind, [shape(x) for x in value]
    return kind, re.sub(rb"[0-9a-f]{40}|\d+", b"N", value) if kind == "$" and value else value


def numbers(output: Path, verb: str) -> set[int]:
    return set(map(int, re.findall(rf"{verb} (\d+)\n", output.read_text(encoding="utf-8"))))


class RedisSentinel(LocalClusterTest):
    def start_nodes(self, *arguments: object, **settings: str) -> None:
        self.first_up(3, *arguments, env=environment(**settings))
        self.node_at = {f"127.0.0.1:{int(x['resp'].split(':')[1]) + STANDALONE_OFFSET}": x
                        for x in self.nodes()}
        self.addresses = list(self.node_at)

    def others(self, address: str) -> list[str]:
        return [x for x in self.addresses if x != address]

    def start(self, name: str, *command: object, **options: Any) -> Path:
        """Returns the file with its output."""
        self.spawn(*command, log=self.folder / name, cwd=self.folder, with_children=True, **options)
        return self.folder / name

    def connect(self, address: str, *commands: str) -> Connection:
        connection = Connection(address)
        self.addCleanup(connection.close)
        for command in commands:
            self.assertNotEqual(connection.ask(*command.split())[0], "-", command)
        return connection

    def start_redis(self, port: int, config: str, *arguments: str) -> str:
        path = self.write_file(f"{port}.conf", f"bind 127.0.0.1\nport {port}\n{config}\n")
        # Debian's redis-tools have the server under another name.
        output = self.start(f"{port}.log", "redis-server", path, *arguments,
                            executable="redis-check-rdb")
        wait_until(lambda: re.search(rb"Ready to accept|\+monitor", output.read_bytes()), "Redis")
        return f"127.0.0.1:{port}"

    def test_replies_and_messages_are_those_of_a_real_sentinel(self) -> None:
        self.start_nodes()
        port = self.base + 280
        self.start_redis(port, "repl-diskless-sync-delay 0")
        real, *_ = [self.start_redis(port + i, f"sentinel monitor mymaster 127.0.0.1 {port} 2",
                                     "--sentinel") for i in (1, 2, 3)]
        wait_until(lambda: leaves(ask(real, "SENTINEL", "sentinels", "mymaster"))
                   .count(b"sentinel") == 2, "the other sentinels")
        master = agreed_master(self.addresses)
        both = (self.others(master)[0], real)
        requests = [[command, *words] for words in ([], ["mymaster"], ["a", "b"])
                    for command in ("GET-MASTER-ADDR-BY-NAME", "master", "masters", "replicas",
                                    "slaves", "sentinels")]
        for protocol in (2, 3):
            for words in [[], *requests]:
                with self.subTest(words=words, protocol=protocol):
                    self.assertEqual(*(shape(ask(x, "SENTINEL", *words, protocol=protocol))
                                       for x in both))
        self.assertEqual(*(ask(x, "SENTINEL", "master", "other")[1].split(b";")[0] for x in both))
        self.assertEqual(leaves(ask(master, "ROLE"))[0], b"master")

        listeners = [[self.connect(x, f"HELLO {protocol}", f"{verb} +switch-master") for x in both]
                     for protocol in (2, 3) for verb in ("SUBSCRIBE", "PSUBSCRIBE")]
        self.start_redis(port + 4, f"replicaof 127.0.0.1 {port}")
        wait_until(lambda: ask(real, "SENTINEL", "failover", "mymaster")[0] == "+", "a failover")
        self.end(self.node_at[master]["pid"], signal.SIGTERM)
        for ours, theirs in listeners:
            self.assertEqual(shape(ours.read()), shape(theirs.read()))

    def test_a_node_that_is_cut_off_is_not_named_and_names_nobody(self) -> None:
        self.start_nodes("--allow-inject", TROUPE_RESP_SENTINEL_NAMES="mymaster,jobs")
        agreed_master([x["resp"] for x in self.nodes()])
        master = agreed_master(self.addresses)
        other = self.others(master)[0]
        listener = self.connect(other, "SUBSCRIBE +switch-master")
        # Subscribers of other channels are closed when they lose a node that has published.
        self.assertEqual(leaves(ask(master, "PUBLISH", "+switch-master", "wrong")), [0])
        self.succeeds(troupe("shell", "--connect", self.node_at[other]["link"], "-c",
                             f"inject partition {self.node_at[master]['name']} --for 5min"))
        wait_until(lambda: not named_by(master), "the node notices that it is alone")
        successor = agreed_master(self.others(master)).replace(":", " ")
        wait_until(lambda: re.fullmatch(rf"jobs \S+ \d+ {successor}",
                                        leaves(listener.read())[2].decode()), "the message")
        wait_until(lambda: any(b"s_down" in dict(pairs(leaves(x)))[b"flags"] for x in
                               elements(ask(other, "SENTINEL", "sentinels", "jobs"))), "its death")
        wait_until(lambda: leaves(listener.ask("PING"))[0] == b"pong", "the listener is connected")

    def start_bullmq(self) -> Path:
        packages = node_environment("redis/redis_libraries")
        if not packages:
            self.skipTest("BullMQ is not there")
        return self.start("BullMQ", "node", HERE / "sentinel_jobs.js", *self.addresses,
                          env=packages)

    def goes_on_after(self, how: signal.Signals, output: Path) -> None:
        wait_until(lambda: len(numbers(output, "worked")) >= 10, "the first jobs")
        pid = self.node_at[agreed_master(self.addresses)]["pid"]
        if how == signal.SIGSTOP:
            self.addCleanup(self.end, pid)
        os.kill(pid, how)
        begin = time.monotonic()
        # Five jobs are more than a worker has reserved.
        due = {verb: len(numbers(output, verb)) + 5 for verb in ("added", "worked")}
        (self.folder / "hold").unlink(missing_ok=True)
        wait_until(lambda: all(len(numbers(output, x)) >= due[x] for x in due), "further jobs")
        pause = time.monotonic() - begin
        added = numbers(output, "added")
        wait_until(lambda: added <= numbers(output, "worked"), "all jobs")
        print(f"{output.name} goes on {pause:.1f} s after {how.name}", file=sys.stderr)
        if LONG:
            self.assertLess(pause, 5)

    def test_bullmq_survives_a_kill(self) -> None:
        self.start_nodes()
        self.goes_on_after(signal.SIGKILL, self.start_bullmq())

    def test_bullmq_leaves_a_silent_node(self) -> None:
        self.start_nodes()
        self.goes_on_after(signal.SIGSTOP, self.start_bullmq())

    if os.environ.get("ALL_LIBRARIES") == "1":
        def test_celery_survives_a_kill(self) -> None:
            self.start_nodes()
            for role in ("work", "add"):
                output = self.start("Celery", "/usr/bin/python3", "-B",
                                    HERE / "sentinel_tasks.py", role, *self.addresses)
            wait_until(lambda: len(numbers(output, "worked")) >= 10, "the first tasks")
            # With any server, Celery loses a task whose BRPOP is answered as the connection
            # breaks. So the worker is busy at the kill, with four tasks reserved and more waiting.
            (self.folder / "hold").touch()
            wait_until(lambda: ask(self.addresses[0], "HLEN", "unacked")[1] >= 4, "a busy worker")
            count = len(numbers(output, "added"))
            wait_until(lambda: len(numbers(output, "added")) >= count + 20, "waiting tasks")
            self.goes_on_after(signal.SIGKILL, output)


if __name__ == "__main__":
    main()
