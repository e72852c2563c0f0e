"""The keeper of sharded databases with two real groups: commands, rights, rules, jobs that stop
or lose their keeper, and checks."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from integration.lib import main, wait_until
from integration.sql.mysql_client import Client
from integration.sql.sharded_groups import ShardedGroups

# With two slots, the first is in g1, and the second in g2. So are the rows of these keys.
FIRST, SECOND = 4, 1

RIGHTS = """
create database `my_app` character set latin1;
create table my_app.notes (k int, secret int, text varchar(9));
create role reader; grant select on `my\\_%`.* to reader;
create user ann identified by 'x', bob identified by 'y', other identified by 'z';
grant reader to ann; grant select (k, text), insert on my_app.notes to bob;
"""

KINDS = """
create table kinds (id int auto_increment primary key, f float, d decimal(20, 5), t varchar(9)
  character set latin1, b blob, j json, s timestamp(3) null, x bit(9), e enum('b', 'a'), p point,
  twice int as (d * 2) stored);
"""
ROWS = """
set sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
insert into copied.kinds (id, f, d, t, b, j, s, x, e, p) values (0, 1.2345678, -1.5, x'e427',
  x'00ff5c', '{"a": 1}', '2020-02-02 02:02:02.222', 257, 'a', point(1, 2));
insert into copied.kinds (id) values (70);
"""


class KeeperTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(ShardedGroups(groups=2))

    def refusal(self, command):
        ran = self.cluster.shell(command)
        self.assertNotEqual(ran.returncode, 0, ran.stdout)
        return ran.stdout + ran.stderr

    def patiently(self, command):
        """On a busy machine, a command can outlast the deadline of the shell."""
        def answer():
            ran = self.cluster.shell(command)
            return "deadline_exceeded" not in ran.stdout + ran.stderr and ran
        ran = wait_until(answer, command)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return json.loads(ran.stdout)

    def shard(self, name, *tables):
        self.patiently(f"sql place {name} g1")
        self.cluster.create_database(name)
        self.patiently(f"sql shard {name} --slots 2")
        for table in tables:
            self.patiently(f"sql table {name}.{table}")

    def findings(self, name):
        return [(x["kind"], x["schema"], x["table"]) for x in self.patiently(f"sql check {name}")]

    def job(self, name):
        ran = self.cluster.shell(f"sql databases {name}")
        return json.loads(ran.stdout)[0]["job"] if ran.returncode == 0 else "unknown"

    def test_slots_get_the_accounts_and_rights_of_the_home_schema(self):
        direct = self.cluster.direct
        direct("g1", RIGHTS)
        direct("g2", "create user bob; create database my_app")
        self.assertIn("g1 and g2 both have", self.refusal("sql shard my_app"))
        self.assertIn("g1 and g2", self.patiently("sql databases my_app")[0]["trouble"])
        direct("g2", "drop database my_app")
        self.assertIn("sql move my_app g2", self.refusal("sql place my_app g2"))
        self.assertIn("'bob'@'%' has another password", self.refusal("sql shard my_app"))
        direct("g2", "drop user bob")
        self.patiently("sql shard my_app --slots 2")
        self.patiently("sql table my_app.notes --key k")

        self.assertEqual(direct("g2", "select user from mysql.user where user in "
                                "('ann', 'bob', 'other') order by 1").split(), ["ann", "bob"])
        self.assertIn("latin1", direct("g2", "show create database my_app__01"))
        self.assertIn("`reader`", direct("g2", "show grants for ann"))
        self.assertRegex(direct("g2", "show grants for reader"), r"SELECT ON `my\\+_app\\+_\\+_01`")
        self.assertRegex(direct("g2", "show grants for bob"),
                         r"SELECT \(`(k|text)`, `(k|text)`\), INSERT ON `my_app__01`.`notes`")
        shown, = self.patiently("sql databases my_app")
        self.assertEqual([(x["group"], x["slots"]) for x in shown["groups"]],
                         [("g1", [0]), ("g2", [1])])
        self.assertNotIn("my_app__01", [x["database"] for x in self.patiently("sql databases")])

        direct("g1", "revoke insert on my_app.notes from bob")
        self.cluster.sql("grant select on my_app.* to app@'127.0.0.1'", user="admin")
        self.assertNotIn("INSERT", direct("g2", "show grants for bob"))

    def test_definitions_that_would_give_wrong_answers_are_refused(self):
        self.shard("rules", "a --key k", "b --key k", "g --global")
        client = self.enterContext(closing(Client(self.cluster.port)))
        client.log_in("app", "a", "rules")
        for statement in [
                "create table a (id int auto_increment primary key) auto_increment = 500",
                "alter table a add k int not null, add unique (k, id)",
                f"insert into a (k) values ({SECOND})", "alter table a modify k bigint not null",
                "create table g (id int primary key)"]:
            answer, = client.query(statement)
            self.assertEqual(answer[0], "ok", answer)
        self.cluster.sql("insert into g values (1)", "rules")
        self.assertGreaterEqual(int(self.cluster.sql("select id from a", "rules")), 500)
        for statement, reason in [
                ("create table b (k varchar(9))", "utf8mb4_nopad_bin"),
                ("create table b (k varbinary(9), unique (k(3)))", "would lack the key"),
                ("create table b (k int) engine = MyISAM", "no transactions"),
                ("create table b (k int, a int, foreign key (a) references a (id))", "foreign key"),
                ("create table b (k int, foreign key (k) references g (id) on update cascade)",
                 "could change 'k'"),
                ("alter table a modify k int not null", "widened"),
                ("alter table g add u double default (rand())", "different values")]:
            with self.subTest(statement):
                answer, = client.query(statement)
                self.assertEqual(answer[:2], ("error", 1235))
                self.assertIn(reason, answer[2])
        self.assertEqual(self.findings("rules"), [])

        self.cluster.sql("create table c (k int); create view v as select * from c", "rules")
        self.assertIn("the view rules.v", self.refusal("sql table rules.c --key k"))
        self.assertIn("has the table", self.refusal("sql unshard rules"))
        self.cluster.sql("drop database rules; create database rules", user="admin")
        self.patiently("sql unshard rules")
        self.assertEqual(self.cluster.direct("g2", "show databases like 'rules%'").strip(), "")

    def test_a_job_that_fails_in_a_later_slot_can_be_undone_or_repeated(self):
        self.shard("halt", "t --key k")
        self.cluster.sql(f"create table t (k int, n int); insert into t values ({SECOND}, 1), "
                         f"({SECOND}, 1); insert into t values ({FIRST}, 1)", "halt")
        statement = "alter table t add unique u (k, n)"
        self.assertRegex(self.cluster.client(statement, "halt").stderr, "ERROR 1062 .*has stopped")
        self.assertEqual(self.job("halt")["left"], ["halt", "halt__01"])
        self.assertIn("halt__01", self.patiently("sql status")[-1]["remedy"])
        self.assertEqual(self.findings("halt"), [("definition", "halt__00", "t")])
        self.cluster.sql("alter table t drop index u", "halt")
        self.assertEqual(self.findings("halt"), [])

        self.assertIn("ERROR 1062", self.cluster.client(statement, "halt").stderr)
        self.cluster.sql(f"delete from t where k = {SECOND} limit 1; {statement}", "halt")
        self.assertIsNone(self.job("halt"))
        self.assertEqual(self.findings("halt"), [])

    def test_a_job_goes_on_after_the_death_of_its_keeper(self):
        cluster = self.cluster
        self.shard("death", "t --key k")
        cluster.sql("create table t (k int)", "death")
        master = cluster.master("g2")

        def connection(pattern):
            return cluster.servers.sql(master, "select id from information_schema.processlist "
                                       f"where info like '{pattern}'").strip()

        with ThreadPoolExecutor() as pool:
            pool.submit(cluster.servers.client, master,
                        "begin; select * from death__01.t; do sleep(600)")
            holder = wait_until(lambda: connection("do sleep%"), "the transaction")
            try:
                # Executed twice, it would add two indexes.
                pool.submit(cluster.client, "alter table t add index (k)", "death")
                wait_until(lambda: connection("alter table%"), "the job in the second slot")
                cluster.kill_node(0)
            finally:
                cluster.servers.sql(master, f"kill {holder}")
        cluster.restart_node(0)
        wait_until(lambda: self.job("death") is None, "the end of the job")
        for group in cluster.groups:
            cluster.wait_until_whole(group)
        for group, schema in [("g1", "death"), ("g1", "death__00"), ("g2", "death__01")]:
            self.assertEqual(cluster.direct(group, f"show create table {schema}.t").count("KEY"), 1)

    def test_the_check_finds_what_was_written_past_the_port(self):
        cluster = self.cluster
        self.shard("copied", "t --key k", "kinds --global")
        cluster.sql("create table t (id int auto_increment primary key, k int);" + KINDS, "copied")
        cluster.direct("g1", f"insert into copied__00.t values (9, {FIRST}), (900, {SECOND});"
                       "insert into copied.t values (1, 1)")
        self.assertEqual(self.findings("copied"), [
            ("hidden", "copied", "t"), ("counter", "copied", "t"),
            ("misplaced", "copied__00", "t")])
        cluster.direct("g1", "delete from copied__00.t; delete from copied.t;" + ROWS)

        # The next keeper compares the copies.
        cluster.restart_node(0)
        for group in cluster.groups:
            cluster.wait_until_whole(group)
        rows = "select id, f + 0e0, d, hex(t), hex(b), j, s, x + 0, e, hex(p), twice from {}.kinds"
        wanted = cluster.direct("g1", rows.format("copied"))
        wait_until(lambda: cluster.direct("g2", rows.format("copied__01")) == wanted, "the copy")
        wait_until(lambda: self.job("copied") is None, "the end of the job")
        # It also raises the counters, and may not have got that far.
        self.assertIn(self.findings("copied"), ([], [("counter", "copied", "kinds")]))
        self.assertGreater(int(cluster.sql(
            f"insert into t (k) values ({FIRST}); select last_insert_id()", "copied")), 900)


if __name__ == "__main__":
    main()
