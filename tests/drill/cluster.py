"""The nodes of a drill. Each has the shop, a load balancer, a Redis port and an SQL port."""

import json
import os
import signal
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

from machines import PUBLIC_ADDRESS, STEP_SECONDS_MAX, Machine, Process, Trouble, run, wait_until
from sandbox import WORK

LINK_PORT = 7400
RESP_PORT = 6400
HTTP_PORT = 8400
SQL_PORT = 3306
KEY = WORK / "cluster.key"
ROUTES = WORK / "routes.toml"
SQL_PASSWORD = WORK / "sql-password"

# All times are troupe's defaults.
SETTINGS = """[node]
name = "{name}"
data_dir = "{data}"
[link]
listen = "{address}:{link}"
[http]
listen = "{address}:{http}"
[resp]
listen = "{address}:{resp}"
[limits]
memory = "512 MiB"
[app.mall]
password_cost = 4
[cluster]
key_file = "{key}"
"""
PUBLIC_PORTS = f"""[front]
listen = "0.0.0.0:80"
routes = "{ROUTES}"
public_address = "{PUBLIC_ADDRESS}/24"
public_interface = "eth0"
[sql]
listen = "0.0.0.0:{SQL_PORT}"
group = "shop"
password_file = "{SQL_PASSWORD}"
"""


class Node:
    process: Process

    def __init__(self, machine: Machine, more_settings: str) -> None:
        self.machine = machine
        self.name = machine.name
        self.link = f"{machine.address}:{LINK_PORT}"
        self.http = f"http://{machine.address}:{HTTP_PORT}"
        self.config = WORK / f"{self.name}.toml"
        self.config.write_text(SETTINGS.format(
            name=self.name, data=WORK / self.name, address=machine.address, link=LINK_PORT,
            http=HTTP_PORT, resp=RESP_PORT, key=KEY) + more_settings, encoding="utf-8")

    def start(self, program: Path) -> None:
        self.process = self.machine.start(self.name, program, "node", "--config", self.config)

    def end(self, how: signal.Signals) -> int:
        self.process.send_signal(how)
        try:
            return self.process.wait(STEP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            raise Trouble(f"{self.name} does not end after {how.name}") from None

    def wait_until_caught_up(self) -> None:
        def is_caught_up() -> bool:
            with urllib.request.urlopen(f"{self.http}/health?caught_up", timeout=10):
                return True
        wait_until(lambda: self.process.poll() is not None or is_caught_up(),
                   f"{self.name} to catch up", 0.1)
        if self.process.returncode is not None:
            lines = self.machine.log(self.name).read_text("utf-8", "replace").splitlines()
            raise Trouble(f"{self.name} has ended with {self.process.returncode}: "
                          + "".join(lines[-1:]))


class Cluster:
    def __init__(self, machines: list[Machine], program: Path) -> None:
        self.program = program
        run(program, "key", "init", "--out", KEY)
        run(program, "key", "make", "--key-file", KEY, "--name", "drill", "--role", "app",
            "--out", WORK / "app.key")
        self.app_key = (WORK / "app.key").read_text(encoding="utf-8").strip()
        SQL_PASSWORD.write_text(os.urandom(16).hex(), encoding="utf-8")
        founders = json.dumps([f"{x.name}={x.address}:{LINK_PORT}" for x in machines])
        self.founders = [Node(x, f"founders = {founders}\n{PUBLIC_PORTS}") for x in machines]
        self.nodes = list(self.founders)

    def start(self) -> None:
        for node in self.founders:
            node.start(self.program)

    def add(self, machine: Machine) -> Node:
        node = Node(machine, f"join = {json.dumps([x.link for x in self.nodes])}\n{PUBLIC_PORTS}")
        node.start(self.program)
        self.nodes.append(node)
        return node

    def node(self, name: str) -> Node:
        return next(x for x in self.nodes if x.name == name)

    def command(self, name: str, *arguments: object, at: Node | None = None) -> str:
        link = (at or self.nodes[0]).link
        return run(self.program, name, "--connect", link, "--key-file", KEY, *arguments)

    def shell(self, line: str, at: Node | None = None) -> Any:
        return json.loads(self.command("shell", "--json", "-c", line, at=at))

    def format_level(self, at: Node | None = None) -> int:
        """The lowest one of all shards."""
        return min((x["format"] or 0 for x in self.shell("shards", at)), default=0)

    def call(self, method: str, request: object, at: Node | None = None) -> Any:
        """Calls an idempotent method at a node's own port, until it succeeds."""
        message = urllib.request.Request(
            f"{(at or self.nodes[0]).http}/svc/{method}", json.dumps(request).encode(),
            {"Authorization": f"Bearer {self.app_key}", "Connect-Timeout-Ms": "5000"})

        def attempt() -> bytes:
            with urllib.request.urlopen(message, timeout=10) as answer:
                return answer.read()
        return json.loads(wait_until(attempt, method))

    def wait_until_whole(self) -> dict[str, int]:
        """Waits until no replica is away or moves. Returns how many each node has."""
        for node in self.nodes:
            node.wait_until_caught_up()

        def counts() -> dict[str, int] | None:
            shards = self.shell("shards")
            replicas = [replica for shard in shards for replica in shard["replicas"]]
            if not all(x["master"] and len(x["replicas"]) == 3 for x in shards) or not all(
                    x["state"] == "alive" and x["voter"] and x["role"] in ("master", "slave")
                    for x in replicas):
                return None
            return {x.name: sum(y["node"] == x.name for y in replicas) for x in self.nodes}
        return wait_until(counts, "three replicas of each shard", 0.3)
