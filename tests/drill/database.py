"""Three MariaDB servers, one beside each of the first nodes, which supervise them."""

import os
import shutil
import signal
from pathlib import Path

from cluster import Cluster
from history import Order, Row
from machines import NETWORK, Machine, run, wait_until
from sandbox import WORK

PORT = 3307
OPTIONS = """[mysqld]
user = root
datadir = {folder}/data
tmpdir = {folder}/tmp
socket = {folder}/socket
pid-file = {folder}/pid
log-error = {log}
bind-address = {address}
port = {port}
skip-name-resolve = 1
performance-schema = 0
innodb-buffer-pool-size = 16M
innodb-log-file-size = 8M
key-buffer-size = 1M
aria-pagecache-buffer-size = 1M
"""
TABLES = """
create database shop;
create table shop.orders (
  number bigint auto_increment primary key,
  id varchar(200) character set ascii collate ascii_bin not null unique,
  item varchar(100) not null,
  buyer varchar(100) not null,
  quantity int not null,
  deliveries int not null default 1);
create user books@'{network}.%' identified by '{password}';
grant select, insert, update on shop.orders to books@'{network}.%';
"""


class Server:
    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.name = f"{machine.name}:{PORT}"
        self.address = f"{machine.address}:{PORT}"
        self.folder = WORK / f"mariadb-{machine.name}"
        (self.folder / "tmp").mkdir(parents=True)

    def start(self, template: Path) -> None:
        shutil.copytree(template, self.folder / "data")
        log = f"mariadb-{self.machine.name}"
        (self.folder / "my.cnf").write_text(OPTIONS.format(
            folder=self.folder, log=self.machine.log(log), address=self.machine.address,
            port=PORT), encoding="utf-8")
        # No child of the drill, because its node ends and starts it, too.
        self.machine.start(log, "setsid", "--fork", "/usr/sbin/mariadbd",
                           f"--defaults-file={self.folder}/my.cnf").wait()

    def sql(self, statements: str) -> str:
        """Asks the server itself, as its administrator."""
        return run("mariadb", "--no-defaults", "-uroot", "-S", self.folder / "socket", "-NB",
                   text=statements).strip()

    def pid(self) -> int:
        return int((self.folder / "pid").read_text(encoding="utf-8"))

    def kill(self) -> None:
        os.kill(self.pid(), signal.SIGKILL)

    def rows(self) -> list[Row]:
        lines = self.sql("select id, item, buyer, quantity, deliveries from shop.orders")
        return [Row(Order(order, item, buyer, int(quantity)), int(deliveries))
                for order, item, buyer, quantity, deliveries
                in (line.split("\t") for line in lines.splitlines())]


class Database:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.servers = [Server(node.machine) for node in cluster.founders]
        self.password = os.urandom(16).hex()

    def start(self) -> None:
        template = WORK / "mariadb-template"
        run("mariadb-install-db", "--no-defaults", f"--datadir={template}", "--user=root",
            "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve",
            "--innodb-log-file-size=8M", "--innodb-buffer-pool-size=16M")
        for server in self.servers:
            server.start(template)
        wait_until(lambda: all(x.sql("select 1") for x in self.servers), "MariaDB to start")
        self.servers[0].sql(TABLES.format(network=NETWORK, password=self.password))
        self.cluster.wait_until_whole()
        self.cluster.shell("sql init shop " + " ".join(x.name for x in self.servers))
        self.wait_until_whole()

    def states(self) -> dict[str, str]:
        return {x["server"]: x["state"] for x in self.cluster.shell("sql status shop")}

    def wait_until_whole(self) -> Server:
        """Returns the master, when both slaves confirm its writes."""
        def master_of_whole_group() -> Server | None:
            states = self.states()
            if sorted(states.values()) != ["master", "slave", "slave"]:
                return None
            master = next(x for x in self.servers if states[x.address] == "master")
            slaves = master.sql("show status like 'Rpl_semi_sync_master_clients'")
            # The master's node notes there that the slaves have all writes.
            options = (master.folder / "my.cnf.troupe").read_text(encoding="utf-8")
            return master if slaves.endswith("\t2") and "init-rpl-role = SLAVE" in options else None
        return wait_until(master_of_whole_group, "a master with two slaves in MariaDB", 0.4)
