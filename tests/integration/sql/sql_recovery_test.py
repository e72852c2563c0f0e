"""The map of SQL databases, ids and accounts after troupe's data is restored, set back or lost.

EARLIER_TROUPE names a program of release 0.3, for the upgrade."""

import os
import shutil
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from unittest import mock

from integration.lib import TROUPE, main, troupe, wait_until
from integration.sql.mysql_client import Client
from integration.sql.server_kind import either
from integration.sql.sharded_groups import ShardedGroups, output_of

EARLIER = os.environ.get("EARLIER_TROUPE")
TABLE = "create table {} (id bigint auto_increment primary key, uid int not null)"


class ShopTest(unittest.TestCase):
    cluster: ShardedGroups

    def order(self, command: str) -> str:
        return output_of(troupe("shell", "--connect", self.cluster.nodes()[0]["link"],
                                "--timeout", "100s", "-c", command))

    def add_table(self, table: str) -> None:
        self.order(f"sql table shop.{table} --key uid")
        self.cluster.sql(TABLE.format(table), "shop")
        self.insert(table, 100)

    def open_shop(self, groups: str) -> None:
        self.order("sql place shop g1")
        self.cluster.create_database("shop")
        self.order(f"sql shard shop --slots 4 --groups {groups}")
        self.add_table("orders")

    def insert(self, table: str, count: int) -> None:
        self.cluster.sql("".join(
            f"insert into {table} (uid) values ({uid});" for uid in range(count)), "shop")

    def await_alert(self, condition: str, is_on: bool = True) -> None:
        wait_until(lambda: (condition in self.cluster.shell("alerts").stdout) == is_on, condition)

    def stop(self) -> None:
        output_of(troupe("down", "--dir", self.cluster.directory))

    def start(self) -> None:
        self.cluster.start_nodes()
        self.await_groups()

    def await_groups(self) -> None:
        for group in self.cluster.groups:
            self.cluster.wait_until_whole(group)

    def lose_cluster(self) -> None:
        self.stop()
        shutil.rmtree(self.cluster.directory)
        self.cluster.start_nodes()

    def init_groups(self, **groups: list[int]) -> None:
        self.cluster.groups = groups
        for group, (server,) in groups.items():
            self.order(f"sql init {group} n1:{self.cluster.servers.ports[server]}")
        self.await_groups()


class RecoveryTest(ShopTest):
    def back_up(self, name: str) -> None:
        output_of(troupe("backup", "--connect", self.cluster.nodes()[0]["link"],
                         "--to", self.cluster.folder / name))

    def restore(self, name: str, *flags: str) -> None:
        output_of(troupe("restore", "--connect", self.cluster.nodes()[0]["link"],
                         "--from", self.cluster.folder / name, *flags))

    def marks(self) -> list[str]:
        return [self.cluster.servers.sql(x, "select db, version, grp from mysql.troupe_map")
                for x in (0, 1)]

    def check_shop(self) -> None:
        """The first answer must be right. No id returns, not even that of a deleted row."""
        cluster = self.cluster

        def count() -> str:
            return str(cluster.client("select count(*) from bills", "shop").stdout.strip())

        self.assertEqual(wait_until(count, "an answer"), "100")
        self.assertEqual(cluster.sql("select count(*) from orders", "shop"), "120")
        self.assertIn("ERROR 1062",
                      cluster.client("insert into bills values (1, 0)", "shop").stderr)
        given = int(cluster.sql("insert into orders (uid) values (500); select last_insert_id();"
                                "delete from orders where uid = 500", "shop"))
        self.assertGreater(given, self.highest_id)
        self.highest_id: int = given
        self.await_alert("sql_map_outdated", False)

    def check_refused(self) -> None:
        self.assertIn("sql adopt", self.cluster.client("select count(*) from shop.bills").stderr)
        self.await_alert("sql_map_outdated")
        for command in ("sql shard shop", "sql place shop__02 g2", "sql move shop__02 g2"):
            ran = self.cluster.shell(command)
            self.assertIn("sql adopt", ran.stdout + ran.stderr)

    def test_an_older_map_is_never_used(self) -> None:
        cluster = self.cluster = self.enterContext(ShardedGroups(
            groups=2, TROUPE_OUTBOX_DEADLINE="1s", TROUPE_SQL_WAIT_MAX="5 s"))
        self.back_up("without-map")
        self.open_shop("g1")
        self.back_up("early")
        self.add_table("bills")
        self.insert("orders", 20)
        self.highest_id = int(cluster.sql("select max(id) from orders", "shop"))

        # This backup and this snapshot have a move that has begun, and cannot end yet.
        with closing(Client(cluster.servers.ports[0])) as holder:
            holder.log_in("admin", "b", "shop__02")
            holder.query("begin")
            holder.query("select * from orders")
            self.order("sql rebalance shop --groups g1,g2")
            wait_until(lambda: cluster.ask("sql moves")[0]["phase"] == "switching", "the move")
            self.back_up("moving")
            self.stop()
            shutil.copytree(cluster.directory, cluster.folder / "snapshot")
        self.start()
        wait_until(lambda: {x["phase"] for x in cluster.ask("sql moves")} == {"done"}, "the moves")

        self.restore("early", "--force")
        self.stop()
        self.start()
        self.check_shop()

        self.stop()
        shutil.rmtree(cluster.directory)
        shutil.copytree(cluster.folder / "snapshot", cluster.directory)
        self.start()
        self.check_refused()
        self.order("sql adopt")
        self.check_shop()

        for backup in ("early", "without-map"):
            self.lose_cluster()
            self.restore(backup)
            self.check_shop()

        self.lose_cluster()
        marks = self.marks()
        self.restore("moving", "--drill")
        self.assertNotEqual(cluster.shell("sql adopt").returncode, 0)
        ran = cluster.shell(f"sql init again n1:{cluster.servers.ports[0]}")
        self.assertIn("a drill supervises no servers", ran.stdout + ran.stderr)
        self.assertEqual(self.marks(), marks)
        output_of(troupe("restore", "--connect", cluster.nodes()[0]["link"], "--release"))
        self.check_shop()
        self.assertEqual(cluster.ask("sql moves"), [])
        self.await_alert("sql_old_tables")
        ran = cluster.shell("sql adopt shop")
        self.assertIn("leave 'shop' out", ran.stdout + ran.stderr)

        self.lose_cluster()
        self.init_groups(g2=[0])
        ran = cluster.shell("sql adopt")
        self.assertIn("sql init", ran.stdout + ran.stderr)
        self.check_refused()
        self.init_groups(g1=[1])
        self.assertIn("adopted: shop", self.order("sql adopt"))
        self.check_shop()
        cluster.sql("alter table bills add note text", "shop")
        self.assertEqual(cluster.ask("sql check shop"), [])

    def test_a_stale_slave_does_not_overwrite_its_master(self) -> None:
        cluster = self.cluster = self.enterContext(ShardedGroups(groups=1, servers=2))
        cluster.sql("create database books", user="admin")
        wait_until(lambda: "books" in cluster.servers.sql(1, "show databases"), "the replication")
        self.lose_cluster()
        cluster.servers.sql(1, either("stop slave", "stop replica") + " sql_thread")
        cluster.servers.sql(0, "create table books.later (id int primary key)")
        master, slave = cluster.servers.ports[:2]
        ran = cluster.shell(f"sql init g1 n1:{slave} n1:{master} --overwrite")
        self.assertIn(f"n1:{master} is ahead of", ran.stdout + ran.stderr)

    def test_slots_get_their_marks_after_an_upgrade(self) -> None:
        with mock.patch("integration.lib.local_cluster.TROUPE", EARLIER or TROUPE):
            cluster = self.cluster = self.enterContext(ShardedGroups(groups=1))
            self.open_shop("g1")
            self.stop()
        if not EARLIER:
            cluster.servers.sql(0, "drop table mysql.troupe_map")
        output_of(troupe("up", "--dir", cluster.directory, "--program", TROUPE,
                         env=cluster.environment(0)))
        wait_until(lambda: cluster.servers.client(0, "select db from mysql.troupe_map").stdout,
                   "the mark")
        cluster.settings.update(TROUPE_SQL_GROUP="g1", TROUPE_SQL_WAIT_MAX="5 s")
        self.lose_cluster()
        self.init_groups(g1=[0])
        self.assertIn("sql adopt", cluster.client("select count(*) from orders", "shop").stderr)
        self.order("sql adopt")
        self.assertEqual(cluster.sql("select count(*) from orders", "shop"), "100")


class IdsTest(ShopTest):
    def connect(self, node: int) -> Client:
        client = self.enterContext(closing(Client(self.cluster.ports[node])))
        client.log_in("app", "a", "shop")
        return client

    def test_no_id_occurs_twice(self) -> None:
        cluster = self.cluster = self.enterContext(ShardedGroups(groups=2, nodes=2))
        self.open_shop("g1,g2")
        generator, giver = self.connect(0), self.connect(1)
        with ThreadPoolExecutor() as pool:
            generated = pool.submit(lambda: Counter(
                generator.query(f"insert into orders (uid) values ({uid})")[0][0]
                for uid in range(1500)))
            while not generated.done():
                free = cluster.sql("select max(id) + 20 from orders", "shop", node=1)
                answer, = giver.query(f"insert into orders values ({free}, 7)")
                self.assertTrue(answer[0] == "ok" or answer[1] == 1062, answer)
            self.assertEqual(generated.result(), {"ok": 1500})

            # The keys 4 and 1 are in different slots.
            for number in range(100_000, 100_020):
                outcomes = [pool.submit(x.query, f"insert into orders values ({number}, {uid})")
                            for x, uid in ((generator, 4), (giver, 1))]
                self.assertCountEqual([x.result()[0][0] for x in outcomes], ["ok", "error"])
        self.assertEqual(cluster.sql("select count(*) - count(distinct id) from orders", "shop"),
                         "0")
        self.assertIn("ERROR 1062", cluster.client("insert orders values (1, 4)", "shop").stderr)
        cluster.sql("delete from orders where uid = 0; insert orders values (1, 4);"
                    "lock tables orders write; insert orders values (90000, 4)", "shop")

        for number in (0, -5):
            insert = f"set sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; insert orders values ({number}, "
            cluster.sql(insert + "4)", "shop")
            self.assertIn(f"Duplicate entry '{number}'",
                          cluster.client(insert + "1)", "shop").stderr)

        # The keeper gets these in two parts, and either may have the duplicate.
        many = "insert orders values " + ",".join(f"({x}, 1)" for x in range(70_000, 80_001))
        for number in (1, 90_000):
            self.assertIn(f"Duplicate entry '{number}'",
                          cluster.client(f"{many}, ({number}, 1)", "shop").stderr)
        cluster.sql(many, "shop")

    def test_findings_raise_an_alert_until_a_check_finds_none(self) -> None:
        cluster = self.cluster = self.enterContext(ShardedGroups(groups=1))
        self.open_shop("g1")
        self.order("sql table shop.tags --global")
        cluster.sql("create table tags (n int primary key)", "shop")
        cluster.direct("g1", "create database x; create database x__try")
        self.assertIn("has all databases", self.order("sql adopt"))
        many = ",".join(f"({number}, 4)" for number in range(-2500, 0))
        cluster.direct("g1", f"insert shop__00.orders values {many}, (1, 4);"
                       "insert shop__03.orders values (-9, 1)")
        finding, = cluster.ask("sql check shop")
        self.assertEqual(finding["kind"], "duplicate")
        self.assertIn(": 2. The first is -9,", finding["text"])
        self.stop()
        self.start()
        self.await_alert("sql_check_failed")
        cluster.direct("g1", "delete from shop__00.orders")
        self.assertEqual(cluster.ask("sql check shop"), [])
        self.await_alert("sql_check_failed", False)

        cluster.direct("g1", "insert shop__01.tags values (1)")
        self.assertEqual([x["kind"] for x in cluster.ask("sql check shop")], ["copy"])
        self.await_alert("sql_check_failed")
        wait_until(lambda: not cluster.direct("g1", "select * from shop__01.tags"), "the repair")


class AccountsTest(unittest.TestCase):
    def test_a_new_group_gets_all_accounts_unless_it_has_databases(self) -> None:
        cluster = self.enterContext(ShardedGroups(groups=1, spare=2))
        cluster.sql("create database app; grant all on `app%`.* to app@'127.0.0.1';"
                    "create role reader; grant select on later.* to reader;"
                    "create user ann identified by 'x'; grant reader to ann", user="admin")
        used = cluster.start_server()
        cluster.servers.sql(used, "create database other")
        cluster.ask(f"sql init a n1:{cluster.servers.ports[used]}")
        cluster.master("a")
        new = cluster.master(cluster.add_group())
        for who in ("app@'127.0.0.1'", "reader", "ann"):
            query = f"show grants for {who}"
            wait_until(lambda x=query: cluster.servers.client(new, x).stdout.strip()
                       == cluster.direct("g1", x), who)
        cluster.sql("create database appx", user="admin")
        cluster.sql("create table t (n int)", "appx")
        self.assertEqual(cluster.direct("g2", "show tables from appx"), "t")
        self.assertEqual(cluster.direct("a", "select user from mysql.user where user = 'ann'"), "")


if __name__ == "__main__":
    main()
