"""The systems of `make bench BENCH=actors`. Each is there from `with` to its end."""

import contextlib
import json
import os
import pwd
import signal
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from actor_kits import peer_command, postgres_programs, restate_program
from http_load import closed_loop, post_of
from measure import Running, pids_of
from own_network import has_only_loopback
from processes import Cluster, fail, free_base_port
from resident_memory import resident_bytes

START_SECONDS_MAX = 120
SHARDS = 4
RESTATE = """
node-name = "n{number}"
base-dir = "{folder}/data"
listen-mode = "tcp"
bind-address = "127.0.0.1:{port}"
advertised-address = "http://127.0.0.1:{port}"
auto-provision = {is_first}
default-num-partitions = {partitions}
default-replication = {copies}
default-journal-retention = "0s"
default-idempotency-retention = "0s"
disable-telemetry = true
log-filter = "warn"
[metadata-client]
addresses = {addresses}
[admin]
bind-address = "127.0.0.1:{admin}"
[ingress]
bind-address = "127.0.0.1:{ingress}"
"""

Command = Sequence[str | Path]


class Call(NamedTuple):
    service: str
    method: str
    key: str
    fields: Mapping[str, object] = {}


@dataclass(eq=False)
class Contestant:
    ports: list[int]
    servers: Sequence[Running]
    workers: Sequence[Running]
    path: str = "/svc/counting.{service}/{method}"
    creation: str = "Add"  # The method that makes a counter, with the count 1.
    only_adds: bool = False  # The service_bench of release 0.4 has no other method.
    counts: Counter[tuple[str, str]] = field(default_factory=Counter)  # By service and key.

    @property
    def processes(self) -> list[Running]:
        return [*self.servers, *self.workers]

    def request(self, call: Call) -> bytes:
        return post_of(self.path.format(**call._asdict()),
                       json.dumps({"name": call.key, **call.fields}))

    def answers(self, call: Call) -> bool:
        return all(closed_loop([x], [self.request(call)], 1)[0].status == b"200"
                   for x in self.ports)

    def megabytes(self) -> tuple[float, float]:
        """Of the servers, and what the workers add to that."""
        servers = resident_bytes(pids_of(self.servers))
        return servers / 1e6, (resident_bytes(pids_of(self.processes)) - servers) / 1e6


def family_of(pid: int) -> list[int]:
    """The process and all its descendants."""
    found = [pid]
    for file in Path(f"/proc/{pid}/task").glob("*/children"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has ended.
            found += [x for child in file.read_text().split() for x in family_of(int(child))]
    return found


class Server:
    """A program in a session of its own, as a node is."""

    def __init__(self, command: Command, folder: Path, variables: Mapping[str, object],
                 stop: signal.Signals = signal.SIGKILL, **options: Any) -> None:
        self.stop = stop
        self.output = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            command, cwd=folder, env=os.environ | {k: str(x) for k, x in variables.items()},
            stdin=subprocess.DEVNULL, stdout=self.output, stderr=subprocess.STDOUT,
            start_new_session=True, **options)

    def __enter__(self) -> "Server":
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            for pid in family_of(self.process.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, self.stop)
        self.process.wait(60)
        self.output.close()

    def pids(self) -> list[int]:
        return [self.process.pid]

    def wait_until(self, is_ready: Callable[[], object]) -> None:
        deadline = time.monotonic() + START_SECONDS_MAX
        while self.process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError):
                if is_ready():
                    return
            time.sleep(0.2)
        self.output.seek(0)
        fail(f"{self.process.args!r} does not answer: {self.output.read()[-2_000:].decode()}")


class Worker(Server):
    """`troupe-ts run` has grandchildren, which `seconds_with_children` would miss."""

    def pids(self) -> list[int]:
        return family_of(self.process.pid)


FIRST_CALL = Call("Counter", "Read", "first")


@contextlib.contextmanager
def troupe(program: Path, nodes: int, settings: Mapping[str, str],
           worker: tuple[Command, Path] | None = None,
           first_call: Call = FIRST_CALL) -> Iterator[Contestant]:
    """`worker` is a command and its folder. Without one, the program has the entities."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(Cluster(program, nodes, "--shards", SHARDS, env=settings))
        if nodes > 1:
            cluster.rebalance()
        result = Contestant([cluster.base + 201 + i for i in range(nodes)], [cluster], [])
        if worker:
            command, folder = worker
            links = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-bench-")))
            (links / "troupe").symlink_to(program)  # The SDKs look for this name.
            running = stack.enter_context(Worker(
                [*command, "--connect", f"127.0.0.1:{cluster.base + 1}"], folder,
                {"PATH": f"{links}:{Path(command[0]).parent}:{os.environ['PATH']}"}))
            running.wait_until(lambda: result.answers(first_call))
            result.workers = [running]
        else:
            if not result.answers(FIRST_CALL._replace(method="Add")):
                fail(f"{program} has no counter")
            result.only_adds = not result.answers(FIRST_CALL)
        yield result


@contextlib.contextmanager
def restate(node: Path, nodes: int) -> Iterator[Contestant]:
    if not has_only_loopback():
        fail("Restate looks for updates, so it must not run with a network")
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-bench-")))
        base = free_base_port()
        ports = [base + 1 + i for i in range(nodes)]
        worker = stack.enter_context(Worker(
            peer_command("restate.js", folder, node), folder,
            {"PORT": base, "NODE_ENV": "production", "RESTATE_LOGGING": "WARN"}))
        servers = []
        for port in ports:
            config = folder / f"{port}.toml"
            config.write_text(RESTATE.format(
                number=port, folder=folder, port=port, admin=port + 100, ingress=port + 200,
                is_first=json.dumps(port == ports[0]), partitions=SHARDS, copies=min(nodes, 2),
                addresses=json.dumps([f"http://127.0.0.1:{x}" for x in ports])))
            servers.append(stack.enter_context(
                Server([restate_program(), "--no-logo", "--config-file", config], folder, {})))
        deployment = post_of("/deployments", json.dumps({"uri": f"http://127.0.0.1:{base}"}))
        servers[0].wait_until(
            lambda: closed_loop([base + 101], [deployment], 1)[0].status.startswith(b"2"))
        result = Contestant([x + 200 for x in ports], servers, [worker],
                            "/{service}/{key}/{method}")
        servers[0].wait_until(lambda: result.answers(FIRST_CALL))
        yield result


@contextlib.contextmanager
def postgres(node: Path) -> Iterator[Contestant]:
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="troupe-bench-")))
        user: dict[str, Any] = {}
        if os.geteuid() == 0:  # PostgreSQL refuses root.
            nobody = pwd.getpwnam("nobody")
            user = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
            os.chown(folder, nobody.pw_uid, nobody.pw_gid)
        programs = postgres_programs()
        subprocess.run([programs / "initdb", "--no-sync", "--no-locale", "--encoding=UTF8",
                        "--auth=trust", "--username=postgres", "data"], cwd=folder,
                       stdout=subprocess.DEVNULL, timeout=START_SECONDS_MAX, check=True, **user)
        # SIGKILL would leave its shared memory behind.
        server = stack.enter_context(Server(
            [programs / "postgres", "-D", "data", "-k", folder, "-c", "listen_addresses="],
            folder, {"PGPORT": 5432}, signal.SIGQUIT, **user))
        server.wait_until(lambda: "ready" in (folder / "data/postmaster.pid").read_text())
        port = free_base_port()
        worker = stack.enter_context(Worker(
            peer_command("postgres.js", folder, node), folder,
            {"PORT": port, "NODE_ENV": "production", "PGHOST": folder, "PGPORT": 5432,
             "PGUSER": "postgres", "PGDATABASE": "postgres"}))
        result = Contestant([port], [server], [worker], "/{service}/{method}", "Create")
        worker.wait_until(lambda: result.answers(FIRST_CALL))
        yield result
