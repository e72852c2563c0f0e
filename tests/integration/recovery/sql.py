"""Probes of two SQL groups, and of tables that are split over both."""

from typing import Any

import pymysql

from integration.sql.sharded_groups import ADMIN, PASSWORDS
from integration.sql.supervised_servers import SupervisedServers

from .probe import Probe, Restore, Wrong, expect, patiently
from .world import ANSWER_SECONDS, HOST, SQL, Refused, World

USERS = range(12)
COLUMNS = ("(id BIGINT AUTO_INCREMENT, user INT, version INT,"
           " PRIMARY KEY (id, user), UNIQUE (user, version))")
NO_SUCH_DATABASE, NO_SUCH_TABLE = 1049, 1146


class SqlGroups(Probe):
    parts = "sql_group"
    entries = "sql/*"
    restore = Restore.OUTSIDE
    may_lag = True

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.servers = world.enter_context(SupervisedServers(3307, 3, has_relays=False))
        world.settings |= {
            "sql.group": "*", "sql.check_deadline": "20s", "sql.wait_max": "4s",
            "sql.password_file": self.servers.settings()["TROUPE_SQL_PASSWORD_FILE"]}

    def prepare(self) -> None:
        for server in 0, 2:
            self.servers.sql(server, ADMIN)
        patiently(lambda: self.world.shell("sql init g1 n1:3307 n2:3308"))
        patiently(lambda: self.world.shell("sql init g2 n3:3309"))

    def diverge(self) -> None:
        patiently(lambda: self.world.shell("sql switchover g1"))

    def check(self, node: int) -> None:
        for group, states in ("g1", ["master", "slave"]), ("g2", ["master"]):
            expect(sorted(x["state"] for x in self.world.ask(node, f"sql status {group}")), states,
                   f"the servers of {group}")


class SplitTables(Probe):
    parts = "sql sql_keeper sql_moves sql_advice"
    entries = "sql-* sql-map sql_restored_entry_key"
    restore = Restore.OUTSIDE

    def execute(self, node: int, *statements: str) -> Any:
        """The rows of the last one."""
        try:
            with pymysql.connect(host=HOST, port=SQL + node, ssl=self.world.tls, user="admin",
                                 password=PASSWORDS["admin"], autocommit=True,
                                 read_timeout=4 * ANSWER_SECONDS) as client:
                cursor = client.cursor()
                for statement in statements:
                    cursor.execute(statement)
                return cursor.fetchall()
        except pymysql.Error as why:
            kind = Wrong if why.args[0] in (NO_SUCH_DATABASE, NO_SUCH_TABLE) else Refused
            raise kind(str(why)) from None

    def prepare(self) -> None:
        self.tables: dict[str, int] = {}  # How many versions each has missed.
        patiently(lambda: self.execute(1, "CREATE DATABASE IF NOT EXISTS shop"))
        patiently(lambda: self.world.shell("sql shard shop --slots 4 --groups g1,g2"))
        self.add_table()

    def add_table(self) -> None:
        table = f"shop.orders{len(self.tables)}"
        patiently(lambda: self.world.shell(f"sql table {table} --key user"))
        patiently(lambda: self.execute(1, f"CREATE TABLE IF NOT EXISTS {table} {COLUMNS}"))
        self.tables[table] = len(self.versions)

    def diverge(self) -> None:
        self.add_table()
        groups = ["g1", "g2"] if len(self.tables) % 2 else ["g1"]
        patiently(lambda: self.world.shell(f"sql rebalance shop --groups {','.join(groups)}"))
        patiently(lambda: expect(
            [(x["phase"], x["to"]) for x in self.world.ask(1, "sql moves")],
            [("done", groups[-1])] * 2, "moves"))

    def write(self, version: int) -> None:
        self.execute(1 + version % 3, *(
            f"INSERT IGNORE INTO {table} (user, version) VALUES ({user}, {version})"
            for table in self.tables for user in USERS))

    def check(self, node: int) -> None:
        for table, missed in self.tables.items():
            # No slave answers in a transaction.
            rows = self.execute(node, "BEGIN", f"SELECT version, user, id FROM {table}")
            right = [(x, user) for x in self.versions[missed:] for user in USERS]
            expect(len(rows), len(right), f"the rows of {table}")
            expect(sorted(x[:2] for x in rows), right, table)
            expect(len({x[2] for x in rows}), len(rows), f"distinct ids in {table}")
            [plan] = self.world.ask(node, "sql explain shop", f"SELECT * FROM {table} WHERE user=1")
            expect(plan["verdict"], "one slot", "the plan")


PROBES = SqlGroups, SplitTables
