#!/usr/bin/env python3
"""Lets the program of a release write a sample of its data. See README.md."""

import argparse
import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import IO

sys.path.append(str(Path(__file__).resolve().parent.parent))

from integration.lib import BareNodes, Connection, run_program, wait_until  # noqa: E402

YEAR_2100_MS = 4_102_444_800_000


class Writer:
    """Writes through one connection, and notes the commands that must find it again."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.replies: dict[tuple[str, ...], object] = {}

    def write(self, address: str, phase: str) -> None:
        """Adds keys of its own, and changes those of the earlier phases."""
        with Connection(address) as client:
            for i in range(self.options.keys):
                client.command("SET", f"{phase}:{i}", f"value {i} of {phase} é\r\n")
                self.replies["GET", f"{phase}:{i}"] = f"value {i} of {phase} é\r\n"
            self.replies["GET", "counter"] = str(client.command("INCRBY", "counter", 7))
            for key in ("a", "b"):  # One in each shard.
                client.command("SET", key, phase)
                self.replies["GET", key] = phase
            self.write_expiring(client, phase)
            client.command("SET", f"deleted:{phase}", "x")
            for words in [x for x in self.replies if x[1].startswith("deleted:")]:
                client.command("DEL", words[1])
                self.replies[words] = None
            self.replies["GET", f"deleted:{phase}"] = "x"
            if self.options.hashes:
                client.command("HSET", "hash", phase, phase.upper())
                self.replies["HGET", "hash", phase] = phase.upper()
            if self.options.patches:
                self.write_patches(client, phase)

    def write_patches(self, client: Connection, phase: str) -> None:
        """Changes parts of a string, of a small hash, and of one that outgrows its row."""
        self.replies["STRLEN", "text"] = client.command("APPEND", "text", phase * 20)
        self.replies["GETRANGE", "text", "-20", "-1"] = (phase * 20)[-20:]
        for key, count in (("small", 20), ("grown", 100)):
            for i in range(count):
                client.command("HSET", key, f"{phase}:{i}", f"field {i}")
            client.command("HDEL", key, f"{phase}:1")
            self.replies["HMGET", key, f"{phase}:0", f"{phase}:1"] = ["field 0", None]
            self.replies["HLEN", key] = client.command("HLEN", key)
        for key in ("text", "small", "grown"):
            client.command("PEXPIREAT", key, YEAR_2100_MS + len(phase))
            self.replies["PEXPIRETIME", key] = YEAR_2100_MS + len(phase)

    def write_collections(self, address: str) -> None:
        """Each type in its small and its large form, in a numbered database and in database 0."""
        with Connection(address) as client:
            for database in ("3", "0"):
                self.replies["SELECT", database] = client.command("SELECT", database)
                for size in (3, 700):
                    self.write_each_type(client, f"{database}:{size}", size)
                if database != "0":
                    client.command("SET", "session", "cart=3", "PXAT", YEAR_2100_MS)
                    self.replies["PEXPIRETIME", "session"] = YEAR_2100_MS
                    self.replies["DBSIZE", ] = 9
                    self.replies["KEYS", "sess*"] = ["session"]

    def write_each_type(self, client: Connection, name: str, size: int) -> None:
        members = [f"member {i}" for i in range(size)]
        members[1] += "x" * size * 3  # It gets a row of its own.
        client.command("RPUSH", f"list:{name}", *members)
        client.command("SADD", f"set:{name}", *members)
        client.command("ZADD", f"zset:{name}", *(x for pair in enumerate(members) for x in pair))
        for i, member in enumerate(members):
            client.command("XADD", f"stream:{name}", f"{i + 1}-0", "field", member)
        client.command("XGROUP", "CREATE", f"stream:{name}", "group", "0")
        client.command("XREADGROUP", "GROUP", "group", "ann", "STREAMS", f"stream:{name}", ">")
        last = members[-1]
        self.replies["LRANGE", f"list:{name}", "-2", "-1"] = members[-2:]
        self.replies["LINDEX", f"list:{name}", "1"] = members[1]
        self.replies["SMISMEMBER", f"set:{name}", last, "other"] = [1, 0]
        self.replies["SCARD", f"set:{name}"] = size
        self.replies["ZRANK", f"zset:{name}", last] = size - 1
        self.replies["ZSCORE", f"zset:{name}", members[1]] = "1"
        self.replies["XRANGE", f"stream:{name}", str(size), "+"] = [[f"{size}-0", ["field", last]]]
        self.replies["XPENDING", f"stream:{name}", "group"] = [
            size, "1-0", f"{size}-0", [["ann", str(size)]]]

    def patch_back_and_forth(self, address: str) -> None:
        """Leaves patches that only the log has. The backup before them gets the same replies."""
        with Connection(address) as client:
            for value in ("another value", "field 0"):
                client.command("HSET", "small", "second:0", value)
            client.command("PERSIST", "text")
            client.command("PEXPIREAT", "text", self.replies["PEXPIRETIME", "text"])

    def write_expiring(self, client: Connection, phase: str) -> None:
        session = f"session:{phase}"
        client.command("SET", session, "cart=3", "PXAT", YEAR_2100_MS)
        self.replies["GET", session] = "cart=3"
        self.replies["PEXPIRETIME", session] = YEAR_2100_MS
        client.command("SET", f"expired:{phase}", "x", "PX", 300)
        self.replies["GET", f"expired:{phase}"] = None

    def overwrite(self, address: str, key: str, megabytes: int) -> None:
        """After 17 MB a store flushes, and after 34 MB its log may drop its beginning. The
        values pack to almost nothing."""
        with Connection(address) as client:
            for _ in range(2 * megabytes):
                client.command("SET", key, "x" * 500_000)
        self.replies["STRLEN", key] = 500_000
        time.sleep(2)


def succeed(program: Path, *arguments: object) -> str:
    result = run_program(program, *arguments)
    if result.returncode != 0:
        sys.exit(f"{program} {arguments[0]} has failed:\n{result.stdout}{result.stderr}")
    return result.stdout


def sale_flags(nodes: BareNodes, options: argparse.Namespace, seconds: int) -> list[str]:
    return ["sale", "--connect", nodes.link(1), "--buyers", str(options.buyers), "--items", "4",
            "--stock", "20", "--seconds", str(seconds), "--journal", str(nodes.folder / "sale")]


@contextlib.contextmanager
def running_sale(nodes: BareNodes, options: argparse.Namespace) -> Iterator[IO[str]]:
    """Gives its output. Ends it together with its check, which would wait for the dead nodes."""
    with subprocess.Popen([options.program, *sale_flags(nodes, options, options.seconds)],
                          stdout=subprocess.PIPE, text=True, start_new_session=True) as sale:
        try:
            assert sale.stdout
            yield sale.stdout
        finally:
            os.killpg(sale.pid, signal.SIGKILL)


def one_node(nodes: BareNodes, writer: Writer, options: argparse.Namespace) -> None:
    nodes.start(options.program, 1, *options.flag)
    nodes.wait_until_served(1)
    writer.write(nodes.resp(1), "first")
    writer.overwrite(nodes.resp(1), "{b}large", options.megabytes)
    writer.write(nodes.resp(1), "second")
    if options.collections:
        writer.write_collections(nodes.resp(1))
    for command in options.shell:
        succeed(options.program, "shell", "--connect", nodes.link(1), "-c", command)
    if options.program.name == "mall":
        succeed(options.program, *sale_flags(nodes, options, 1))
    if options.backup:
        succeed(options.program, "backup", "--connect", nodes.link(1),
                "--to", nodes.folder / "backup")
    if options.patches:
        writer.patch_back_and_forth(nodes.resp(1))
        nodes.kill(1)
    else:
        nodes.stop(1)
    if options.refused_by:
        nodes.start(options.refused_by, 1)
        if nodes.processes[1].wait(60) == 0 or "version_mismatch" not in nodes.log(1):
            sys.exit(f"{options.refused_by} has not refused the directory")


def kill_after_delivery(nodes: BareNodes, buyer: str) -> None:
    """The outbox deletes two executed messages up to 100 ms later. A shell would be too slow."""
    request = json.dumps({"buyer": buyer})
    with Connection(nodes.resp(1)) as client:
        client.command("CALL", "till.Sender", "Send", request)
        read = ("CALL", "till.Receiver", "Read", request)
        wait_until(lambda: json.loads(client.command(*read))["sold"] == 2, "two executed messages")
        nodes.kill(1)


def node_with_messages(nodes: BareNodes, writer: Writer, options: argparse.Namespace) -> None:
    """The messages of ann have failed. Those of bob wait, and his timers are due in an hour.

    With --receipts, two messages of dan are executed and deleted. Four of eve wait, of which her
    receiver has executed the first two."""
    def ask(command: str) -> str:
        return succeed(options.program, "shell", "--connect", nodes.link(1), "--json",
                       "-c", command)

    def serve(variable: str) -> None:
        os.environ[variable] = "1"
        nodes.start(options.program, 1, *options.flag)
        del os.environ[variable]
        nodes.wait_until_served(1)
        wait_until(lambda: "till.Sender" in ask("services"), "the till")

    serve("TILL_RECEIVERS")
    writer.write(nodes.resp(1), "first")
    ask('call till.Sender Offend {"buyer": "ann"}')
    if options.receipts:
        ask('call till.Sender Send {"buyer": "dan"}')
    kept = 1 if options.receipts else 2  # 0.4 keeps no refused message that has a failure method.
    wait_until(lambda: len(json.loads(ask("outbox failed"))) == kept
               and not json.loads(ask("outbox")), "the failed messages")
    if options.receipts:
        time.sleep(1)  # Otherwise eve's messages could be deleted together with earlier ones.
        kill_after_delivery(nodes, "eve")
    else:
        nodes.stop(1)
    serve("TILL_SENDERS")
    if options.receipts:
        wait_until(lambda: len(json.loads(ask("outbox"))) == 2,
                   "the executed messages were deleted before the kill; try again")
        ask('call till.Sender Send {"buyer": "eve"}')
    writer.write(nodes.resp(1), "second")
    for method in ["Send"] * 5 + ["Offend", "Remind"]:
        ask(f'call till.Sender {method} {{"buyer": "bob", "ms": 3600000}}')
    nodes.stop(1)
    (nodes.folder / "written").write_text(str(int(time.time())), encoding="utf-8")


def three_killed_nodes(nodes: BareNodes, writer: Writer, options: argparse.Namespace) -> None:
    """n3 is far behind, and n1 has records that no other node has."""
    for number in nodes.numbers:
        nodes.start(options.program, number, *options.flag)
    for number in nodes.numbers:
        nodes.wait_until_served(number)
    writer.write(nodes.resp(1), "first")
    with running_sale(nodes, options) as report:
        end = time.monotonic() + options.seconds
        writer.overwrite(nodes.resp(1), "{b}large", options.megabytes)
        nodes.kill(3)
        nodes.wait_until_served(1)
        writer.overwrite(nodes.resp(1), "{a}large", 18)
        writer.write(nodes.resp(1), "second")
        time.sleep(max(0.0, end - 2 - time.monotonic()))
        if time.monotonic() > end - 1:
            sys.exit("the sale has ended before the nodes were killed; give more --seconds")
        nodes.kill(2)
        for tag in (b"a", b"b"):
            with socket.create_connection(("127.0.0.1", nodes.base + 101)) as client:
                client.sendall(b"SET {%s}unanswered x\r\n" % tag)
                time.sleep(0.1)
        # Without any node, the sale of 7d9aa6a aborts before it has written its journal.
        print(next(line for line in report if " orders in " in line), end="")
        nodes.kill(1)


def nodes_with_lost_records(nodes: BareNodes, writer: Writer, options: argparse.Namespace) -> None:
    """A master has lost eleven writes. A replay has kept the last one back."""
    def ask(number: int, command: str) -> str:
        return succeed(options.program, "shell", "--connect", nodes.link(number), "--json",
                       "-c", command)

    def serve(*numbers: int) -> None:
        for number in numbers:
            nodes.start(options.program, number, "--ack", "async", *options.flag)
        for number in numbers:
            nodes.wait_until_served(number)

    def write(number: int, value: str, *keys: str) -> None:
        with Connection(nodes.resp(number)) as client:
            for key in keys:
                client.command("SET", key, value)
                writer.replies["GET", key] = value

    serve(*nodes.numbers)
    for phase in ("first", "second"):
        writer.write(nodes.resp(1), phase)
    wait_until(lambda: all(x["equal"] for x in json.loads(ask(1, "shard digest"))),
               "equal replicas")
    master = next(int(x["master"][1:]) for x in json.loads(ask(1, "shards")) if x["shard"] == 1)
    others = [x for x in nodes.numbers if x != master]
    nodes.kill(*others)
    write(master, "lost", *(f"{{f}}lost:{i}" for i in range(10)), "{b}both")
    nodes.kill(master)
    serve(*others)
    write(others[0], "newer", "{b}both")
    serve(master)
    wait_until(lambda: json.loads(ask(master, "shard lost list 1"))["ranges"], "the lost records")
    print(ask(master, "shard lost replay 1"))
    for number in nodes.numbers:
        nodes.stop(number)


def pack(folder: Path, to: Path) -> None:
    def without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        entry.mtime = 0
        is_log = entry.name.endswith(".log") and "/" not in entry.name
        return None if is_log or entry.name.endswith("/BALLAST") else entry

    with tarfile.open(to, "w:xz") as archive:
        for path in sorted(folder.iterdir()):
            archive.add(path, path.name, filter=without_owner)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="troupe, mall or till_app of the release")
    parser.add_argument("to", type=Path, help="writes TO.tar.xz and TO.json")
    parser.add_argument("--three-killed", action="store_true", help="three nodes, during a sale")
    parser.add_argument("--lost-records", action="store_true", help="three nodes, after a replay")
    parser.add_argument("--messages", action="store_true", help="till_app: messages and timers")
    parser.add_argument("--receipts", action="store_true", help="with --messages, since 0.4")
    parser.add_argument("--hashes", action="store_true", help="the release has hashes")
    parser.add_argument("--patches", action="store_true", help="of format level 3; kills the node")
    parser.add_argument("--collections", action="store_true", help="of format level 4")
    parser.add_argument("--backup", action="store_true", help="the release has backups")
    parser.add_argument("--refused-by", type=Path, help="a program that then refuses to start")
    parser.add_argument("--flag", action="append", default=[], help="for the nodes")
    parser.add_argument("--shell", action="append", default=[], help="a command for one node")
    parser.add_argument("--keys", type=int, default=20, help="in each of two phases")
    parser.add_argument("--megabytes", type=int, default=36, help="written to one key")
    parser.add_argument("--buyers", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=15, help="of the sale of three nodes")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    writer = Writer(options)
    with tempfile.TemporaryDirectory() as name:
        count = 3 if options.three_killed or options.lost_records else 1
        with BareNodes(Path(name), count) as nodes:
            if options.messages:
                node_with_messages(nodes, writer, options)
            elif options.lost_records:
                nodes_with_lost_records(nodes, writer, options)
            else:
                (three_killed_nodes if options.three_killed else one_node)(nodes, writer, options)
        pack(Path(name), options.to.with_suffix(".tar.xz"))
    lines = [json.dumps([words, reply], ensure_ascii=False)
             for words, reply in writer.replies.items()]
    options.to.with_suffix(".json").write_text("[\n" + ",\n".join(lines) + "\n]\n",
                                               encoding="utf-8")


if __name__ == "__main__":
    main()
