"""All processes of a drill, and how they start."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import shop
from address import AddressWatch
from browsers import Browsers
from buyers import Crowd
from cluster import ROUTES, Cluster
from database import Database
from history import History
from machines import Machine, Process, make_bridge
from plan import TAKEOVER_SECONDS
from provider import start_provider
from sandbox import WORK
from tomcats import Tomcat, build_app

BACKUP = WORK / "backup"


@dataclass(frozen=True)
class Programs:
    shop: Path
    next_shop: Path  # What the upgrade installs.
    sessions_jar: Path


class World:
    provider: Process

    def __init__(self, programs: Programs, history: History, logs: Path) -> None:
        make_bridge()
        self.programs = programs
        self.history = history
        self.logs = logs
        machines = [Machine(f"n{i}", i, logs) for i in (1, 2, 3, 4)]
        self.new_machine = machines[3]
        self.address = AddressWatch(machines)
        history.tenures = self.address.tenures
        self.cluster = Cluster(machines[:3], programs.shop)
        self.database = Database(self.cluster)
        self.tomcats = [Tomcat(Machine(f"tomcat{i}", 20 + i, logs), self.cluster,
                               programs.sessions_jar) for i in (1, 2)]
        self.crowd = Crowd(history)
        self.browsers = Browsers(history)

    def start(self) -> None:
        ROUTES.write_text(shop.routes(x.address for x in self.tomcats), encoding="utf-8")
        self.cluster.start()
        pool = ThreadPoolExecutor()
        for job in [pool.submit(x) for x in (self.start_shop, self.database.start,
                                             self.start_tomcats, self.browsers.start)]:
            job.result()
        self.address.holder()

    def start_shop(self) -> None:
        self.provider = start_provider(
            Machine("python", 30, self.logs), self.cluster, self.database.password)
        # A hold outlasts the death of a node.
        shop.open_sale(self.cluster, self.history.items, hold_seconds=2 * TAKEOVER_SECONDS)

    def start_tomcats(self) -> None:
        build_app()
        for tomcat in self.tomcats:
            tomcat.start()
        for tomcat in self.tomcats:
            tomcat.wait_until_ready()

    def unplanned_ends(self) -> list[str]:
        processes = {"the provider": self.provider,
                     **{x.name: x.process for x in self.cluster.nodes},
                     **{x.name: x.process for x in self.tomcats}}
        return [f"{name} has ended by itself, with {process.returncode}"
                for name, process in processes.items() if process.poll() is not None]
