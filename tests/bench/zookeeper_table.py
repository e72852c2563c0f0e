"""What it costs to tell 1,000 watchers a new provider's name, next to ZooKeeper."""

import resource
import select
import sys
import tempfile
import time
from functools import partial
from pathlib import Path
from statistics import mean, median

from bars import Bars
from measure import Round, TimedSide, cpu_seconds
from processes import fail

sys.path.append(str(Path(__file__).resolve().parents[1]))
from integration.zookeeper import client as zk  # noqa: E402
from integration.zookeeper.servers import RealZooKeeper, RegistryNodes  # noqa: E402

WATCHERS = 1_000
CHANGES = 3  # Of each side in a round.
WARM_UP = 45  # Pairs of changes, for the compiler of the JVM.
FOLDER = "/providers"
LIST = zk.jute(zk.jute((0, zk.CHILDREN2, FOLDER, True)))
EVENT_BYTES = 32 + len(FOLDER)


def name_of(number: int) -> str:
    """As long as the URL of a Dubbo service with one method."""
    return f"{number:x<370}"


class Watchers:
    def __init__(self, servers: RegistryNodes | RealZooKeeper) -> None:
        self.servers, self.count, ports = servers, 0, servers.ports
        self.provider = zk.Session(ports[0])
        self.provider.create(FOLDER)
        self.sessions = [zk.Session(ports[x % len(ports)]) for x in range(WATCHERS)]
        self.sockets = {x.socket.fileno(): x.socket for x in self.sessions}
        self.poller, self.buffer = select.epoll(), bytearray(1 << 20)
        for x in self.sessions:
            x.ask(zk.CHILDREN2, FOLDER, True)
            x.socket.settimeout(None)
            self.poller.register(x.socket, select.EPOLLIN)

    def change_to(self, count: int) -> float:
        """Seconds until each watcher has got its event, and then the new list."""
        added = [(zk.CREATE, False, -1, f"{FOLDER}/{name_of(x)}", b"", zk.OPEN_ACL, 1)
                 for x in range(self.count, count)]
        gone = [(zk.DELETE, False, -1, f"{FOLDER}/{name_of(x)}", -1)
                for x in range(count, self.count)]
        self.count = count
        # Only the size is checked, so that this program takes little of the time.
        list_bytes = 92 + count * len(zk.jute(name_of(0)))
        missing = dict.fromkeys(self.sockets, EVENT_BYTES + list_bytes)
        begin = time.perf_counter()
        self.provider.send((zk.MULTI, *added, *gone, -1, True, -1))
        while missing:
            for number, _ in self.poller.poll(20) or fail("a watcher has not got the new list"):
                peer = self.sockets[number]
                missing[number] -= peer.recv_into(self.buffer) or fail("a watcher was closed")
                if missing[number] == list_bytes:
                    peer.send(LIST)
                elif missing[number] == 0:
                    del missing[number]
        result = time.perf_counter() - begin
        self.provider.reply()
        return result

    def add_provider(self, count: int) -> tuple[float, float]:
        """Seconds, and those of the servers' CPU time."""
        self.change_to(count - 1)
        before = cpu_seconds([self.servers])
        return self.change_to(count), cpu_seconds([self.servers]) - before

    def take_round(self, providers: int, _seconds: float) -> Round:
        times, costs = zip(*(self.add_provider(providers) for _ in range(CHANGES)))
        return Round(1e6 * mean(costs), 1 / median(times), 1e6 * median(times))


def bench_zookeeper(build: Path, bars: Bars) -> None:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    for count, where in (1, "one node"), (3, "three nodes"):
        with (tempfile.TemporaryDirectory(prefix="troupe-bench-") as folder,
              RealZooKeeper(Path(folder), count) as real,
              RegistryNodes(Path(folder), count, program=build / "bin" / "troupe") as nodes):
            sides = [Watchers(x) for x in (nodes.serve(), real.serve())]
            for side in sides * WARM_UP:
                side.add_provider(10)
            for providers in 10, 100:
                ours, theirs = (TimedSide(name, partial(x.take_round, providers), [x.servers])
                                for name, x in zip(("troupe", "ZooKeeper"), sides))
                bars.compare(f"{WATCHERS:,} watchers get {providers} providers, {where}", ours,
                             theirs)
