"""Programs that know nothing of troupe use databases on two groups through one port: Django, knex
and mariadb-dump with split tables, and clients with whole databases."""

import json
import random
import signal
import sys
from pathlib import Path

from integration.lib import (TIMEOUT, LocalClusterTest, leave_out, main, node_environment,
                             run_program, wait_until)
from integration.sql.server_kind import CLIENT, DUMP, either
from integration.sql.sharded_groups import ShardedGroups
from integration.sql.tables_answers import REFUSED, Session, in_any_order
from integration.sql.tables_data import TABLES
from integration.sql.tables_statements import Generator

HERE = Path(__file__).resolve().parent
PYTHON = sys.executable
SEVERAL = "set @troupe_transactions = 'several'"
APP = "app@'127.0.0.1'"
# The rest needs global rights.
DUMP_OPTIONS = either([], ["--no-tablespaces", "--set-gtid-purged=OFF"])


def run(*command, text=False, **options):
    return run_program(*command, timeout=3 * TIMEOUT, text=text, **options)


class GroupsTest(LocalClusterTest):
    def session(self, database="", user="app", password="a", port=None):
        session = Session(port or self.cluster.port, user, password, database)
        self.addCleanup(session.close)
        return session

    def does(self, session, *statements):
        for text in statements:
            answer, = session.query(text)
            self.assertNotEqual(answer[0], "error", f"{text}: {answer}")

    def is_refused(self, session, text, *words):
        answer, = session.query(text)
        self.assertEqual(answer[:2], ("error", REFUSED), answer)
        for word in words:
            self.assertIn(word, answer[2])

    def check_all(self, *checks):
        """They share a cluster, because its start takes longer than most of them."""
        for check in checks:
            with self.subTest(check.__name__):
                check()


class SplitTables(GroupsTest):
    def test_programs_work_unchanged(self):
        self.cluster = self.enterContext(ShardedGroups(spare=1))
        self.single = self.cluster.start_server()
        self.single_port = self.cluster.servers.ports[self.single]
        self.cluster.servers.sql(
            self.single, f"create user {APP} identified by 'a';" + "".join(
                f"create database {x}; grant all on {x}.* to {APP};"
                for x in ("site", "store", "shop")))
        self.check_all(self.check_django, self.check_knex, self.check_dumps)

    def check_program(self, *command, **options):
        """It prints the same as with a single server. Returns that."""
        single, port = (json.loads(self.succeeds(run(*command, x, text=True, **options)).stdout)
                        for x in (self.single_port, self.cluster.port))
        self.assertEqual(port, single)
        return port

    def has_in_both_groups(self, database, table):
        for group in self.cluster.groups:
            self.assertNotEqual(self.cluster.direct(
                group, "select table_schema from information_schema.tables where table_schema "
                f"like '{database}\\_\\_0%' and table_name = '{table}'"), "")

    def check_django(self):
        if run(PYTHON, "-c", "import django, MySQLdb").returncode != 0:
            leave_out("Django needs the packages python3-django and python3-mysqldb")
            return
        self.cluster.shard("site", "shop_customer --key id", "shop_order --key customer_id",
                           "shop_country --global")
        seen = self.check_program(PYTHON, "-B", "-m", "sql_tables_django", cwd=HERE)
        self.assertEqual(seen[0], "ann")
        self.cluster.ask("sql check site")

    def check_knex(self):
        if environment := node_environment("sql/sql_tables_knex"):
            self.cluster.shard("store", "authors --key id", "posts --key author_id")
            seen = self.check_program("node", HERE / "sql_tables_knex" / "migrate.js",
                                      env=environment)
            self.assertEqual(seen["posts"], [{"count": 24}])
            self.has_in_both_groups("store", "posts")
            self.cluster.ask("sql check store")

    def shard_shop(self, name, slots):
        options = {"split": "--key {}", "global": "--global", "apart": "--group g2"}
        self.cluster.shard(name, *(f"{x.name} {options[x.layout].format(x.key)}"
                                   for x in TABLES.values() if x.layout in options), slots=slots)

    def contents(self, session):
        """The next id is left out, because troupe takes ids in blocks."""
        names = [name.decode() for name, in session.values("show tables")]
        return {name: ([x for x in session.values(f"show create table {name}")[0][1].split()
                        if not x.startswith(b"AUTO_INCREMENT=")],
                       in_any_order(session.values(f"select * from {name}"))) for name in names}

    def check_dumps(self):
        self.shard_shop("shop", 4)
        source = self.session("shop")
        self.does(source, *(x.create() for x in TABLES.values()),
                  *(x.text for x in Generator(random.Random(1), False, True).filling()))
        wanted = self.contents(source)
        self.assertEqual([name for name in TABLES if not wanted[name][1]], [])
        self.shard_shop("restored", 3)
        # The second dump replaces the tables of the first.
        for options in [], ["--single-transaction"]:
            dump = self.succeeds(run(DUMP, *self.cluster.login(), *DUMP_OPTIONS, *options, "shop"))
            for port, database in (self.single_port, "shop"), (self.cluster.port, "restored"):
                self.succeeds(run(CLIENT, *self.cluster.login(), f"-P{port}",
                                  f"--init-command={SEVERAL}", database, input=dump.stdout))
                copy = self.session(database, port=port)
                self.assertEqual(self.contents(copy), wanted)
                self.does(copy, "insert into events (user_id) values (1)")
                self.assertEqual(copy.values(
                    "select count(*) from events where id >= last_insert_id()"), [(b"1",)])
        self.has_in_both_groups("restored", "orders")
        self.cluster.ask("sql check restored")


class WholeDatabases(GroupsTest):
    def test_one_port_serves_all_groups(self):
        self.cluster = self.enterContext(ShardedGroups(servers=[1, 2]))
        for database, group in ("east", "g1"), ("west", "g2"):
            self.place(database, group)
            self.cluster.sql(f"create table t (x int primary key, place char(4) default "
                             f"'{database}'); insert into t (x) values (0)", database)
        self.check_all(
            self.check_routing, self.check_emptiest_group, self.check_list_of_databases,
            self.check_accounts, self.check_equal_names, self.check_merge_limit,
            self.check_failover_in_transaction, self.check_failover_in_commit,
            self.check_port_of_one_group)

    def place(self, database, group):
        self.cluster.ask(f"sql place {database} {group}")
        self.cluster.create_database(database)
        self.assertEqual(self.groups_with(database), [group])

    def groups_with(self, database):
        return [x for x in self.cluster.groups
                if database in self.cluster.direct(x, "show databases").split()]

    def check_routing(self):
        for here, there in ("east", "west"), ("west", "east"):
            session = self.session(here)
            self.assertEqual(session.values("select place from t"), [(here.encode(),)])
            self.assertEqual(session.values(f"select place from {there}.t"), [(there.encode(),)])
            self.assertEqual(session.values("select database()"), [(here.encode(),)])
            self.is_refused(session, f"select * from t join {there}.t u", "east", "west")
            self.is_refused(session, f"insert into {there}.t (x) select x + 1 from t")
            self.does(session, "set time_zone = '+05:00'", f"use {there}")
            self.assertEqual(session.values("select place, @@time_zone from t"),
                             [(there.encode(), b"+05:00")])
            self.does(session, "begin", "insert into t (x) values (1)")
            self.is_refused(session, f"insert into {here}.t (x) values (1)", "several")
            self.does(session, "rollback")

    def check_emptiest_group(self):
        """The fuller group has more databases, more tables and more bytes."""
        for fuller, emptier, count in ("g1", "g2", 1), ("g2", "g1", 3):
            for database in (f"in_{fuller}_{i}" for i in range(count)):
                self.place(database, fuller)
                self.cluster.sql("create table t (x int)", database)
            self.cluster.create_database(f"new_{emptier}")
            self.assertEqual(self.groups_with(f"new_{emptier}"), [emptier])

    def check_list_of_databases(self):
        self.cluster.shard("split", "t --key x")
        self.cluster.sql("create table t (x int primary key)", "split")
        self.cluster.sql("create database secret", user="admin")
        names = self.cluster.sql("show databases", user="admin").split()
        self.assertEqual(names, sorted(set(names)))
        self.assertLessEqual({"east", "west", "split", "secret", "mysql"}, set(names))
        self.assertEqual([x for x in names if "__" in x], [])
        self.assertEqual(self.cluster.sql("show databases like '%st'").split(), ["east", "west"])
        self.assertEqual(self.cluster.sql("show databases like 's%'").split(), ["split"])

    def check_accounts(self):
        bob, admin = "bob@'127.0.0.1'", self.session("", "admin", "b")
        self.cluster.sql(f"{SEVERAL}; insert into t values (1), (2), (3), (4), (5), (6)", "split")
        self.does(admin, f"create user {bob} identified by 'c'",
                  *(f"grant select on {x}.* to {bob}" for x in ("east", "west", "split")))
        session = self.session("", "bob", "c")
        for database, count in ("east", b"1"), ("west", b"1"), ("split", b"6"):
            self.assertEqual(session.values(f"select count(*) from {database}.t"), [(count,)])
            self.assertEqual(session.query(f"delete from {database}.t where x = 1")[0][:2],
                             ("error", 1142))
        self.does(admin, f"revoke select on split.* from {bob}")
        for x in range(1, 7):
            wait_until(lambda x=x: session.query(f"select * from split.t where x = {x}")[0][:2]
                       == ("error", 1142), "the end of the right")
        self.does(admin, f"drop user {bob}")
        for group in self.cluster.groups:
            self.assertEqual(
                self.cluster.direct(group, "select user from mysql.user where user = 'bob'"), "")

    def check_equal_names(self):
        admin = self.session("", "admin", "b")
        self.assertEqual(admin.query("create database west")[0][:2], ("error", 1007))
        for group in self.cluster.groups:
            self.cluster.direct(group, "create database twin; create table twin.t (x int)")
        wait_until(lambda: admin.query("select * from twin.t")[0][:2] == ("error", REFUSED),
                   "the refusal")
        self.is_refused(admin, "insert into twin.t values (1)", "twin", "g1", "g2")
        self.cluster.direct("g1", "drop database twin")
        wait_until(lambda: admin.query("select * from twin.t")[0][0] == "rows", "the only twin")

    def check_merge_limit(self):
        session = self.session("split")
        query = "select x, repeat('x', {}) as filler from t order by filler, x".format
        self.assertEqual(len(session.values(query(1000))), 6)
        self.is_refused(session, query(2_000_000), "sql.merge_max")
        self.assertEqual(session.values("select count(*) from t"), [(b"6",)])

    def begin_in_both_groups(self, x):
        session = self.session()
        self.does(session, SEVERAL, "begin",
                  *(f"insert into {database}.t (x) values ({x})" for database in ("east", "west")))
        return session

    def halves(self, x):
        return [self.cluster.sql(f"select count(*) from {database}.t where x = {x}")
                for database in ("east", "west")]

    def check_failover_in_transaction(self):
        for x, group, rest in (10, "g1", []), (11, "g2", ["insert into east.t (x) values (12)"]):
            session = self.begin_in_both_groups(x)
            self.cluster.kill_master(group)
            self.cluster.wait_until_whole(group)
            # A program stops at the first error.
            answers = (session.query(text)[0] for text in [*rest, "commit"])
            self.assertEqual(next(each[1] for each in answers if each[0] == "error"), 1213)
            self.does(session, "commit")
            self.assertEqual(self.halves(x), ["0", "0"])
        self.does(self.begin_in_both_groups(13), "commit")
        self.assertEqual(self.halves(13), ["1", "1"])

    def check_failover_in_commit(self):
        """Groups share no commit, so a half may stay. Then the error names the groups."""
        session = self.begin_in_both_groups(20)
        self.cluster.servers.signal(self.cluster.master("g2"), signal.SIGSTOP)
        session.send(b"\x03commit")
        self.cluster.kill_master("g2")
        answer, = session.read_results()
        self.cluster.wait_until_whole("g2")
        self.assertEqual(answer[0], "error", f"the groups have {self.halves(20)} rows")
        if self.halves(20) != ["0", "0"]:
            self.assertEqual(self.halves(20), ["1", "0"])
            self.assertRegex(answer[2], "^#08007.*(g1.*g2|g2.*g1)")

    def check_port_of_one_group(self):
        self.cluster.restart_node(0, TROUPE_SQL_GROUP="g1")
        wait_until(lambda: self.cluster.client("select * from east.t").returncode == 0, "the port")
        session = self.session("east", "admin", "b")
        self.assertEqual(session.query("select * from west.t")[0][0], "error")
        self.is_refused(session, "select count(*) from split.t")
        self.assertNotIn((b"west",), session.values("show databases"))
        self.does(session, "create database stays_1", "create database stays_2")
        self.assertEqual(self.groups_with("stays_1") + self.groups_with("stays_2"), ["g1", "g1"])


if __name__ == "__main__":
    main()
