"""The programs that are measured: each is there from `with` to its end."""

import contextlib
import json
import os
import random
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ORDER_SECONDS_MAX = 900  # The longest order writes ten million keys.


def fail(text):
    sys.exit(f"bench: {text}")


def run(*arguments, env=None, timeout=300):
    """Runs a program to its end and returns what it prints."""
    done = subprocess.run([str(x) for x in arguments], capture_output=True, text=True,
                          timeout=timeout, check=False, env={**os.environ, **(env or {})})
    if done.returncode != 0:
        fail(f"{' '.join(map(str, arguments))}: {done.stdout}{done.stderr}")
    return done.stdout


def free_base_port():
    while True:
        base = random.randrange(10_000, 31_000, 300)
        with contextlib.ExitStack() as stack:
            try:
                for port in (base, *(base + o + i for o in (0, 100, 200) for i in (1, 2, 3))):
                    probe = stack.enter_context(socket.socket())
                    probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            return base


class Cluster:
    """A cluster of real nodes."""

    def __init__(self, program, nodes, *flags, env=None, has_key=False):
        self.program, self.count, self.flags, self.env = program, nodes, flags, env
        self.key = ()
        self.directory = tempfile.mkdtemp(prefix="troupe-bench-")
        if has_key:
            self.key_folder = tempfile.TemporaryDirectory(prefix="troupe-bench-key-")
            self.key = ("--key-file", Path(self.key_folder.name, "key"))
            run(program, "key", "init", "--out", self.key[1])

    def __enter__(self):
        self.base = free_base_port()
        try:
            run(self.program, "up", "--dir", self.directory, "--nodes", self.count,
                "--base-port", self.base, *self.flags, *self.key, env=self.env)
        except BaseException:
            self.__exit__()  # Nodes that are late keep running.
            raise
        return self

    def __exit__(self, *_):
        if Path(self.directory, "nodes.json").exists():
            run(self.program, "down", "--dir", self.directory)
        shutil.rmtree(self.directory, ignore_errors=True)

    def pids(self):
        nodes = Path(self.directory, "nodes.json").read_text(encoding="utf-8")
        return [node["pid"] for node in json.loads(nodes)]

    def restart_last(self, env):
        """Starts the last node again, with another environment."""
        os.kill(self.pids()[-1], signal.SIGKILL)
        run(self.program, "up", "--dir", self.directory, env=env)

    def rebalance(self):
        """Otherwise masters may change during the load."""
        self.shell(1, "rebalance")
        time.sleep(3)

    def shell(self, node, command):
        return json.loads(run(self.program, "shell", *self.key, "--connect",
                              f"127.0.0.1:{self.base + node}", "--timeout", "120 s", "--json",
                              "-c", command))

    @property
    def port(self):
        """Where the first node serves Redis clients."""
        return self.base + 101


class Redis:
    """A redis-server with nothing but what it is given."""

    # Debian's redis-tools has the whole program under the name of its checker, and so brings no
    # service that runs by itself.
    def __init__(self, *flags, program="/usr/bin/redis-check-rdb"):
        self.flags, self.program = flags, program
        self.directory = tempfile.mkdtemp(prefix="troupe-bench-redis-")

    def __enter__(self):
        self.port = free_base_port()
        # Linux shares the cores among sessions first, and a node has its own.
        self.process = subprocess.Popen(
            ["redis-server", "--port", str(self.port), "--bind", "127.0.0.1", "--dir",
             self.directory, *map(str, self.flags)], executable=self.program,
            stdout=subprocess.DEVNULL, start_new_session=True)
        deadline = time.monotonic() + 20
        while subprocess.run(["redis-cli", "-p", str(self.port), "ping"], capture_output=True,
                             check=False).returncode != 0:
            if time.monotonic() > deadline:
                self.__exit__()
                fail(f"{self.program} does not answer")
            time.sleep(0.05)
        return self

    def __exit__(self, *_):
        os.killpg(self.process.pid, signal.SIGKILL)  # With a child that rewrites the log.
        self.process.wait(20)
        shutil.rmtree(self.directory, ignore_errors=True)

    def pids(self):
        return [self.process.pid]


class Program:
    """A program of ours that takes orders from stdin (tests/bench/yardstick.hpp)."""

    def __init__(self, *command):
        self.command = [str(x) for x in command]

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        if self.process.stdout.readline() != "ready\n":
            fail(f"{' '.join(self.command)} does not start")
        return self

    def __exit__(self, *_):
        self.process.communicate(timeout=20)  # Closes stdin.

    def pids(self):
        return [self.process.pid]

    def order(self, calls, in_flight):
        """Returns the seconds that these calls took, and their p50 in us."""
        return self.times(calls, in_flight)[:2]

    def times(self, calls, in_flight):
        """The same, followed by p99 and p99.9."""
        print(calls, in_flight, file=self.process.stdin, flush=True)
        answer = select.poll()
        answer.register(self.process.stdout, select.POLLIN)
        if not answer.poll(1_000 * ORDER_SECONDS_MAX):
            self.process.kill()
            fail(f"{' '.join(self.command)[:200]}: no result after {ORDER_SECONDS_MAX} s")
        result = self.process.stdout.readline().split()
        if len(result) != 5 or int(result[4]) != 0:
            fail(f"{' '.join(self.command)[:200]}: {result or 'ended'}")
        return tuple(map(float, result[:4]))
