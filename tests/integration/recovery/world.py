"""Three nodes with all ports, and clients for these. The network is the test's own."""

import contextlib
import http.client
import json
import shutil
import signal
import socket
import ssl
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from integration.lib import TIMEOUT, Connection, Process, environment, run_program
from integration.lib.fake_time import wall_clock_variables

HOST = "127.0.0.1"
NODES = 1, 2, 3
LINK, RESP, API, FRONT, FRONT_TLS, SQL, ZOOKEEPER = range(7400, 8100, 100)  # Plus the node.
DAY = 86_400
ANSWER_SECONDS = 15
X509_V_FLAG_NO_CHECK_TIME = 0x200000


class Refused(Exception):
    """A command or a request has failed, and has said so."""


@dataclass(frozen=True)
class Response:
    status: int
    text: str
    cookie: str

    def json(self) -> Any:
        if self.status >= 300:
            raise Refused(f"{self.status} {self.text}")
        return json.loads(self.text or "null")


def exchange(client: http.client.HTTPConnection, method: str, path: str, body: str | None,
             fields: dict[str, str]) -> Response:
    try:
        client.request(method, path, body, {x.replace("_", "-"): y for x, y in fields.items()})
        got = client.getresponse()
        return Response(got.status, got.read().decode(),
                        got.getheader("Set-Cookie", "").partition(";")[0])
    except BaseException:
        client.close()  # It connects again at its next use.
        raise


class World(contextlib.ExitStack):
    def __init__(self, folder: Path, program: str) -> None:
        super().__init__()
        self.folder, self.program = folder, program
        self.is_upgrading = False  # Nodes of earlier releases refuse keys with dots.
        # The nodes begin in the past, so that the long outage ends at the real time.
        self.seconds_behind = 3 * DAY
        self.cluster_number = 1
        self.nodes: dict[int, Process] = {}
        self.settings = {  # Probes add theirs.
            "cluster.founders": ",".join(f"n{x}={HOST}:{LINK + x}" for x in NODES),
            "limits.disk_reserve": "40MiB", "tls.automatic": "true", "http.client_deadline": "5min",
            # On a busy machine, a node that is only slow must not count as failed.
            "storage.election_timeout": "3s", "storage.beat": "400ms", "storage.lease": "1500ms",
            "storage.disk_stall": "20s", "link.silence_max": "10s", "link.heartbeat_interval": "1s",
            "link.dial_deadline": "10s", "link.handshake_deadline": "10s",
            "membership.probe_interval": "2s", "membership.probe_timeout": "1500ms"}
        self.idle_clients: dict[int, list[http.client.HTTPSConnection]] = {x: [] for x in NODES}
        self.key_locks: dict[str, threading.Lock] = {}
        self.run(program, "key", "init", "--out", "cluster.key")
        self.tls = ssl.create_default_context(
            cadata=self.run(program, "key", "ca", "--key-file", "cluster.key"))
        self.tls.verify_flags |= X509_V_FLAG_NO_CHECK_TIME
        for node in NODES:
            self.disk(node).mkdir()
            self.run("mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", self.disk(node))
            self.callback(self.run, "umount", "--lazy", self.disk(node))
            self.run("ip", "link", "add", f"public{node}", "up", "type", "bridge")

    # -- processes

    def variables(self, **more: str) -> dict[str, str]:
        if self.seconds_behind:
            more |= wall_clock_variables(FAKETIME=f"-{self.seconds_behind}")
        return environment(**more)

    def run(self, *words: object, **variables: str) -> str:
        ran = run_program(*words, cwd=self.folder, env=self.variables(**variables))
        if ran.returncode != 0:
            raise Refused(f"exit code {ran.returncode}: {ran.stdout}{ran.stderr}")
        return ran.stdout

    def spawn(self, name: str, *words: object, **variables: str) -> Process:
        return self.enter_context(Process(*words, cwd=self.folder, log=self.folder / f"{name}.log",
                                          env=environment(**variables)))

    def disk(self, node: int) -> Path:
        return self.folder / f"disk{node}"

    def start(self, *nodes: int) -> None:
        ports = {"link.listen": LINK, "resp.listen": RESP, "http.listen": API, "sql.listen": SQL,
                 "front.listen": FRONT, "front.tls_listen": FRONT_TLS,
                 "zookeeper.listen": ZOOKEEPER}
        for node in nodes:
            settings = self.settings | {x: f"{HOST}:{port + node}" for x, port in ports.items()}
            variables = self.variables(**{"TROUPE_" + x.replace(".", "_").upper(): value
                                          for x, value in settings.items()})
            # The SQL servers that the node starts would inherit the variable.
            preload = variables.pop("LD_PRELOAD", None)
            self.nodes[node] = self.spawn(
                f"n{node}", *(["ld.so", "--preload", preload] if preload else []), self.program,
                "node", "--name", f"n{node}", "--key-file", "cluster.key",
                "--data-dir", self.disk(node) / "data", "--shards", 1 + self.cluster_number,
                "--front.public_interface", f"public{node}", **variables)

    def end(self, *nodes: int, how: signal.Signals = signal.SIGKILL) -> None:
        for node in nodes:
            for client in self.idle_clients[node]:
                client.close()
            self.nodes[node].send_signal(how)
        for node in nodes:
            code = self.nodes.pop(node).wait(TIMEOUT)
            assert code == (-how if how == signal.SIGKILL else 0), f"n{node} has ended with {code}"

    def pass_days(self) -> None:
        self.seconds_behind = 0
        self.tls.verify_flags ^= X509_V_FLAG_NO_CHECK_TIME

    def replace_cluster(self) -> None:
        """The new one has the same key, and one more shard."""
        self.end(*self.nodes)
        for node in NODES:
            shutil.rmtree(self.disk(node) / "data")
        self.cluster_number += 1
        self.start(*NODES)

    # -- clients

    def key(self, name: str) -> str:
        file = self.folder / f"{name}.key"
        with self.key_locks.setdefault(name, threading.Lock()):
            if not file.exists():
                self.run(self.program, "key", "make", "--key-file", "cluster.key", "--name", name,
                         "--role", "operator", "--out", file,
                         *["--former-format"] * self.is_upgrading)
        return file.read_text("utf-8").strip()

    def troupe(self, *words: object) -> str:
        return self.run(self.program, *words, "--connect", f"{HOST}:{LINK + 1}",
                        "--key-file", "cluster.key")

    def shell(self, command: str) -> str:
        return self.troupe("shell", "--timeout", "100s", "-c", command)

    def http(self, node: int, method: str, path: str, body: object = None, who: str = "admin",
             **fields: str) -> Response:
        try:
            client = self.idle_clients[node].pop()
        except IndexError:
            client = http.client.HTTPSConnection(HOST, API + node, timeout=ANSWER_SECONDS,
                                                 context=self.tls)
            self.callback(client.close)
        try:
            return exchange(client, method, path, None if body is None else json.dumps(body), {
                "Authorization": f"Bearer {self.key(who)}", "X-Troupe": who,
                "Content-Type": "application/json", **fields})
        finally:
            self.idle_clients[node].append(client)

    def ask(self, node: int, command: str, *more: str, **flags: object) -> Any:
        """A command of the shell, without the cost of a process."""
        name, *words = command.split()
        return self.http(node, "POST", f"/api/{name}",
                         {"args": [*words, *more], "flags": flags}).json()

    def visit(self, node: int, path: str, **fields: str) -> Response:
        client = http.client.HTTPConnection(HOST, FRONT + node, timeout=ANSWER_SECONDS)
        with contextlib.closing(client):
            return exchange(client, "GET", path, None, {"Host": "shop.test", **fields})

    def handshake(self, port: int, host: str, context: ssl.SSLContext,
                  session: ssl.SSLSession | None = None) -> ssl.SSLSocket:
        with socket.create_connection((HOST, port), ANSWER_SECONDS) as plain:
            return context.wrap_socket(plain, server_hostname=host, session=session)

    @contextlib.contextmanager
    def redis(self, node: int, password: str = "", database: int = 0) -> Iterator[Connection]:
        with Connection(f"{HOST}:{RESP + node}", ANSWER_SECONDS, self.tls) as client:
            client.command("AUTH", password or self.key("admin"))
            if database:
                client.command("SELECT", database)
            yield client
