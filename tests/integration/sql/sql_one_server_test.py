"""The ports of two nodes behave as one server: what reads see, sessions that share connections,
the numbers of clients, hosts of accounts, and TLS.

SQL_READS is the number of reads after a write on the other node.
"""

import contextlib
import json
import os
import re
import socket
import time
import zlib

import pymysql
from pymysql.constants import CLIENT

from integration.lib import (LocalClusterTest, environment, free_base_port, main, memory_bytes,
                             run_program, self_signed, troupe, wait_until)
from integration.sql import mysql_client, server_kind as kind
from integration.sql.mariadb_group import SLAVE, MariadbGroup, sysbench
from integration.sql.pymysql_client import fails, run, value
from integration.sql.server_kind import IS_MYSQL, either
from integration.sql.sql_switch_test import InBackground

READS = int(os.environ.get("SQL_READS", "2000"))
CONNECTIONS = 4
ELSEWHERE = "127.0.0.9"
# MySQL lacks these features. sql_mysql_test has its hosts.
OF_MARIADB = "sequences", "set_statement", "hosts"

OBJECTS = f"""
create role rw; grant all on secret.* to rw; grant rw to app@'127.0.0.1';
create database secret; create table secret.s (x int);
create user rem@'{ELSEWHERE}' identified by 'a'; grant select on app.* to rem@'{ELSEWHERE}';
create user two identified by 'a', two@'127.0.0.1' identified by 'a';
grant select on app.* to two; grant all on app.* to two@'127.0.0.1';
create user safe identified by 'a' require ssl; grant select on app.* to safe;
create database app2; grant all on app2.* to app@'127.0.0.1';
create table app2.w (x int); insert into app2.w values (2);
grant all on gone.* to app@'127.0.0.1';
use app;
create table w (x int); insert into w values (1);
create table cfg (tz varchar(9)); insert into cfg values ('+03:00');
create table sales (tenant int, amount int); insert into sales values (1, 10), (1, 20), (2, 5);
create table quiet (v int);
{either("create sequence s;", "")}
create table thousands (n int); insert into thousands values {", ".join(["(1)"] * 3000)};
delimiter //
create trigger hide before insert on quiet for each row
  if new.v = 1 then select 7 into @hidden; else do get_lock('hidden', 0); end if //
create function tenant() returns int return @tenant //
create function enter(x int) returns int begin set @tenant = x; return x; end //
create function take() returns int return get_lock('taken', 0) //
create function last_id() returns int return last_insert_id() //
create procedure add_row() insert into t (v) values (1) //
create procedure hold() do get_lock('held', 0) //
create procedure demote() set global read_only = 1 //
create procedure two_rows() sql security invoker begin
  insert into t (v) values (-7); call demote(); insert into t (v) values (-8); end //
delimiter ;
create view mine as select * from sales where tenant = tenant();
create view latest as select last_id() as id;
create view plain as select * from sales;
"""

# Statements, and the first value of the last one.
SESSIONS = [
    (["select @@global.read_only"], 0),
    ([f"select variable_value from {either('information', 'performance')}_schema.global_variables "
      "where variable_name = 'read_only'"], "OFF"),
    (["set @tenant = 1", "select sum(amount) from mine"], 30),
    (["select enter(2)", "select @tenant"], 2),
    (["insert into quiet values (1)", "select @hidden"], 7),
    (["insert into t (v) values (1)", "select last_id() = max(id) from t"], 1),
    (["insert into t (v) values (1)", "select id = (select max(id) from t) from latest"], 1),
    (["insert into t (v) values (1)", "insert into t values (-1, 0)",
      "select last_insert_id() = max(id) from t"], 1),
    (["call add_row()", "select last_insert_id() = max(id) from t"], 1),
    (["select last_insert_id()"], 0),
    (["set sql_auto_is_null = 1", "insert into t (v) values (77)",
      "select v from t where id is null"], 77),
    ([either("set statement max_statement_time = 5 for ", "") + "create temporary table w (a int)",
      "select count(*) from w"], 0),
    (["set sql_mode = 'NO_BACKSLASH_ESCAPES'", "set @a = 5",
      "select if('C:\\' = '', 0, @a) from w"], 5),
    (["select 1 / 0", "get diagnostics @n = number", "select @n"], 1),
    (["select x / 0 from w", "get diagnostics @n = number", "select @n"], 1),
    (["select x / 0 from w", "show warnings"], "Warning"),
    (["insert ignore into t (v) values ('1x')", "select @@warning_count"], 1),
    (["select sql_calc_found_rows * from sales limit 1", "set @n = found_rows()", "select @n"], 3),
    (["update w set x = x + 0", "insert into t (v) values (1), (2)", "select row_count()"], 2),
    (["create database gone", "use gone", "select 1", "drop database gone",
      "select database()"], None),
    (["set time_zone = '+08:00'", "/*!80000 set time_zone = '+00:00' */", "begin",
      "select @@time_zone"], either("+08:00", "+00:00")),
    (["set div_precision_increment = @@div_precision_increment + 1"] * 2
     + ["select length(x / 3) from w"], 8),
    (["set div_precision_increment = 8", "set group_concat_max_len = @@div_precision_increment",
      "set div_precision_increment = 2", "select @@group_concat_max_len"], 8),
    (["set time_zone = (select tz from cfg)", "use app2",
      "select hour(from_unixtime(0)) from w"], 3),
    (["set names latin1 collate latin1_bin", "select 'a' = 'A' from w"], 0),
    (["set session_track_system_variables = 'time_zone', time_zone = '+04:00'",
      "select concat(@@session_track_system_variables, @@time_zone)"], "time_zone+04:00"),
    (["set @troupe_reads = 'own'", "select @troupe_reads"], "own"),
    (["select current_role()"], either(None, "NONE")),
]


class SqlOneServer(LocalClusterTest):
    def setUp(self):
        super().setUp()
        self.certificate, key = self.folder / "certificate.pem", self.folder / "key.pem"
        self_signed(self.certificate, "db", "IP:127.0.0.1", key, days=2)
        self.certificate.write_bytes(self.certificate.read_bytes() + key.read_bytes())
        self.group = self.enterContext(MariadbGroup(free_base_port(), options=[
            f"--ssl-cert={self.certificate}", f"--ssl-key={key}",
            *either(["--proxy-protocol-networks=127.0.0.1"], [])]))
        self.group.sql(0, OBJECTS)
        base = free_base_port()
        self.sql_ports = base, base + 1
        self.first_up(2)
        self.restart(0, TROUPE_SQL_CONNECTIONS_MAX=str(CONNECTIONS))
        self.restart(1, TROUPE_SQL_SERVER_TLS="on", TROUPE_SQL_SERVER_CA=str(self.certificate))

    def restart(self, node, **settings):
        self.end(self.pids()[node])
        self.succeeds(self.up(env=environment(
            **self.group.settings(self.sql_ports[node]), **settings,
            TROUPE_SQL_CHECK_HOSTS="on", TROUPE_SQL_REQUIRE_TLS="false",
            TROUPE_TLS_CERTIFICATES=str(self.certificate), TROUPE_SQL_CHECK_DEADLINE="20 s",
            TROUPE_SQL_CHECK_INTERVAL="200 ms", TROUPE_SQL_ACCOUNTS_INTERVAL="1 s",
            TROUPE_SQL_CLIENT_DEADLINE="3 s", TROUPE_SQL_LAG_MAX="1 h")))
        wait_until(lambda: [x["state"] for x in self.status(node)] == ["master", "slave", "slave"],
                   "roles of the servers")

    def status(self, node):
        shown = troupe("shell", "--connect", self.nodes()[node]["link"], "--json", "-c",
                       "sql status")
        return json.loads(shown.stdout) if shown.returncode == 0 else []

    def slave_reads(self, node=0):
        return sum(int(row["reads"]) for row in self.status(node)[1:])

    def connect(self, node=0, user="app", password="a", **options):
        return pymysql.connect(**{
            "host": "127.0.0.1", "port": self.sql_ports[node], "user": user, "password": password,
            "database": "app", "autocommit": True, **options})

    def take_connections(self):
        """Other clients get all connections of node 0 that their clients can do without."""
        for client in self.crowd:
            run(client, "do last_insert_id(99)")
            run(client, "select x from w")

    def test_the_ports_are_one_server(self):
        self.crowd = [self.enterContext(self.connect()) for _ in range(CONNECTIONS + 1)]
        for name in ("sessions", "sequences", "locks", "leftovers", "dropped_database",
                     "global_settings", "read_only_transactions", "numbers", "hosts", "tls",
                     "commands", "replacements", "set_statement", "many_commands", "many_prepared",
                     "slow_reader", "share_of_slaves", "rare_writes", "late_slave",
                     "quick_handshakes", "demoted_master", "refusal"):
            if IS_MYSQL and name in OF_MARIADB:
                continue
            with self.subTest(name):
                getattr(self, f"check_{name}")()

    def check_sessions(self):
        for statements, right in SESSIONS:
            for between in (lambda: None), self.take_connections:
                self.group.sql(0, "delete from app.t where id < 0")
                with self.subTest(statements), self.connect() as client:
                    for statement in statements:
                        between()
                        rows = run(client, statement)
                    self.assertEqual(rows[0][0], right)

    def check_sequences(self):
        with self.connect() as client:
            number = value(client, "select next value for s")
            self.take_connections()
            self.assertEqual(value(client, "select previous value for s"), number)

    def check_locks(self):
        with self.connect() as first, self.connect() as second:
            self.assertEqual(value(first, "select take()"), 1)
            self.take_connections()
            self.assertEqual(value(second, "select get_lock('taken', 0)"), 0)
        clients = [self.connect() for _ in range(2 * CONNECTIONS)]
        for client in clients:
            self.assertEqual(run(client, "select get_lock('x', 0), release_lock('x')"), ((1, 1),))
            run(client, "lock tables w read")
            run(client, "unlock tables")
        for client in clients:
            client.close()

    def check_leftovers(self):
        for text in "call hold()", "insert into quiet values (2)", "do 1; lock tables w write":
            with self.connect(client_flag=CLIENT.MULTI_STATEMENTS) as client:
                run(client, text)
        self.assertEqual(self.group.sql(0, "select get_lock('held', 20), get_lock('hidden', 20), "
                                           "x from app.w"), "1\t1\t1")
        with self.connect() as client:
            run(client, "set role rw")
            run(client, "select * from secret.s")
        for client in self.crowd:
            fails(1142, run, client, "select * from secret.s")

    def check_dropped_database(self):
        self.group.sql(0, "create database gone")
        with self.connect(database="gone") as client:
            self.group.sql(0, "drop database gone")
            time.sleep(1.1)  # Then the rights are looked at again.
            self.assertEqual(value(client, "select x from app.w"), 1)
            self.take_connections()
            run(client, "create database gone")
            run(client, "drop database gone")

    def check_global_settings(self):
        try:
            self.group.sql(0, "set global autocommit = 0, global time_zone = '+08:00', "
                              "global sql_mode = 'NO_BACKSLASH_ESCAPES'")
            with self.connect() as client:
                run(client, "insert into t (v) values (4711)")
                client.ping()
                self.assertEqual(value(client, "select %s", "O'Brien C:\\d"), "O'Brien C:\\d")
                self.assertEqual(value(client, "select hour(from_unixtime(0)) from w"), 8)
            self.assertEqual(self.group.sql(0, "select count(*) from app.t where v = 4711"), "1")
            self.group.sql(0, "set global init_connect = 'set time_zone = \"+06:00\"'")
            for _ in range(2 * CONNECTIONS):
                with self.connect() as client:
                    run(client, "set names latin1")
                    self.assertEqual(value(client, "select @@time_zone"), "+06:00")
        finally:
            self.group.sql(0, "set global autocommit = 1, global time_zone = 'SYSTEM', "
                              "global sql_mode = default, global init_connect = ''")

    def check_read_only_transactions(self):
        with self.connect() as client, self.connect(1) as other:
            def count():
                return value(client, "select count(*) from t")

            def begins_at_slave():
                before = self.slave_reads()
                run(client, "start transaction read only")
                count()
                return self.slave_reads() > before

            wait_until(begins_at_slave, "a transaction at a slave")
            rows = count()
            run(other, "insert into t (v) values (1)")
            self.assertEqual(count(), rows)
            fails(1792, run, client, "insert into t (v) values (1)")
            run(client, "commit")
            self.assertEqual(count(), rows + 1)
            wait_until(begins_at_slave, "a transaction at a slave")
            fails(1213, run, client, "select sum(amount) from mine")
            self.assertFalse(begins_at_slave())
            self.assertIsNone(value(client, "select sum(amount) from mine"))

    def kill_without_login(self, victim, admin, statement):
        """The log names the thread that a KILL has not reached."""
        running = InBackground(run, victim, statement)
        wait_until(lambda: statement in self.group.sql(0, "show full processlist"), "the statement")
        alter = "set sql_log_bin = 0; alter user app@'127.0.0.1' account "
        self.group.sql(0, alter + "lock")
        log = self.directory / self.nodes()[0]["name"] / "log"
        try:
            run(admin, f"kill query {victim.thread_id()}")
            found = wait_until(
                lambda: re.search(r"KILL failed.* thread=(\d+) .*locked", log.read_text("utf-8")),
                "the warning")
        finally:
            self.group.sql(0, alter + "unlock")
        self.group.sql(0, f"kill query {found[1]}")
        self.assertEqual(running.join(), 1317)

    def check_numbers(self):
        with self.connect(0) as victim, self.connect(1) as killer, \
                self.connect(1, "admin", "b") as admin, self.connect(1, "two") as stranger:
            number = victim.thread_id()
            self.assertNotEqual(number >> 20, killer.thread_id() >> 20)
            self.assertEqual(value(victim, "select connection_id()"), number)
            run(victim, "do get_lock('mine', 0)")
            self.assertEqual(value(killer, "select is_used_lock('mine')"), number)
            run(victim, "do release_lock('mine')")
            statement = either("select sleep(100) from w", "select sleep(100) from w, sales")
            running = InBackground(run, victim, statement)

            def listed(client):
                return {row[0]: row[7] for row in run(client, "show full processlist")}

            wait_until(lambda: listed(admin).get(number) == statement, "the statement")
            self.assertNotIn(number, listed(stranger))
            self.assertEqual(value(killer, "select p.id from information_schema.processlist p "
                                           "where info like 'select sleep%'"), number)
            fails(1095, run, stranger, f"kill {number}")
            self.group.sql(0, "alter user admin@'127.0.0.1' account lock")
            self.assertIn("locked", fails(1105, run, admin, f"kill {number}"))
            self.group.sql(0, "alter user admin@'127.0.0.1' account unlock")
            run(admin, f"/* job 7 */ kill query {number}")
            self.assertEqual(running.join(), 1317)
            self.assertEqual(value(victim, "select 1"), 1)
            self.kill_without_login(victim, admin, statement + " for update")
            run(killer, f"kill {number}")
            self.assertRaises(pymysql.err.OperationalError, run, victim, "select 1")
            fails(1094, run, killer, f"kill {number}")
            with self.connect(0, "two") as far:
                if IS_MYSQL:
                    fails(1064, run, admin, "kill user two")
                else:
                    run(admin, "kill user two")
                    for client in stranger, far:
                        self.assertRaises(pymysql.err.OperationalError, run, client, "select 1")
            self.assertEqual(value(killer, "select 1"), 1)

    def check_hosts(self):
        fails(1045, self.connect, bind_address=ELSEWHERE)
        # For an unknown account, a server picks one of two errors.
        self.assertRaisesRegex(pymysql.err.OperationalError, "denied for user 'rem'@'127.0.0.1'",
                               self.connect, user="rem")
        with self.connect(user="rem", bind_address=ELSEWHERE) as client:
            self.assertEqual(value(client, "select user()"), f"rem@{ELSEWHERE}")
        with self.connect(user="two") as near, \
                self.connect(user="two", bind_address=ELSEWHERE) as far:
            run(near, "insert into t (v) values (1)")
            fails(1142, run, far, "insert into t (v) values (1)")

    def check_tls(self):
        for node in 0, 1:
            fails(1045, self.connect, node, user="safe")
            with self.connect(node, "safe", ssl={"ca": str(self.certificate)}) as client:
                self.assertEqual(value(client, "select x from w"), 1)
        with self.connect(1) as client:
            self.assertNotEqual(run(client, "show status like 'Ssl_cipher'")[0][1], "")

    def check_quick_handshakes(self):
        """On one core, the server often answers before the node has begun to wait for it."""
        def bind(cores):
            for pid in self.pids()[1], *self.group.pids():
                for thread in os.listdir(f"/proc/{pid}/task"):
                    with contextlib.suppress(ProcessLookupError):
                        os.sched_setaffinity(int(thread), cores)

        cores = os.sched_getaffinity(0)
        bind({min(cores)})
        try:
            with self.connect(1) as idle, self.connect(1, "admin", "b") as admin:
                for _ in range(200):  # Each needs a login for the rights.
                    self.assertFalse(run(admin, f"kill query {idle.thread_id()}"))
        finally:
            bind(cores)

    def check_commands(self):
        login = ["--no-defaults", "-h127.0.0.1", f"-P{self.sql_ports[0]}", "-uadmin", "-pb",
                 either("--skip-ssl", "--ssl-mode=disabled")]
        with contextlib.closing(mysql_client.Client(self.sql_ports[0])) as client:
            client.log_in("admin", "b")
            if not IS_MYSQL:
                self.assertEqual(client.refresh()[0][0], "ok")
                self.assertEqual(client.change_user("app", "wrong", "app")[0][1], 1045)
            self.assertEqual(client.query("select current_user()")[0][2], [b"\x0fadmin@127.0.0.1"])
        rows = self.folder / "rows.csv"
        rows.write_text("".join(f"{i}\n" for i in range(100_000)), encoding="ascii")
        shown = self.succeeds(run_program(
            kind.CLIENT, *login, "--compress", "--local-infile", "app", "-NBe",
            f"create temporary table c (v int); load data local infile '{rows}' into table c;"
            "select v from c"))
        self.assertEqual(shown.stdout, rows.read_text("ascii"))

    def check_replacements(self):
        with self.connect(client_flag=CLIENT.MULTI_STATEMENTS) as client:
            self.assertIn("fewer", fails(1105, run, client, "show processlist;" * 20_000))
            self.assertEqual(value(client, "select connection_id()"), client.thread_id())
        for charset in "gbk", "big5", "sjis", "cp932":
            text = b"\xe0`".decode(charset) + ", 4711 -- '\\"
            answers = []
            for port in self.sql_ports[0], self.group.ports[0]:
                with self.connect(port=port, charset=charset) as client, client.cursor() as cursor:
                    cursor.execute("select if(connection_id(), %s, 0)", (text,))
                    answers.append(([x[0] for x in cursor.description], cursor.fetchall()))
            self.assertEqual(*answers, charset)

    def check_set_statement(self):
        with contextlib.ExitStack() as stack:
            # Only clients with the same flags share connections.
            client, *others = (
                stack.enter_context(self.connect(client_flag=CLIENT.MULTI_STATEMENTS))
                for _ in range(CONNECTIONS + 2))
            run(client, "use app2; set time_zone = '+02:00'; "
                        "set statement max_statement_time = 5 for select 1")
            client.ping()  # It waits until the connection is idle.
            for other in others * 2:
                self.assertEqual(value(other, "select database()"), "app")
            self.assertEqual(run(client, "select x, @@time_zone, @@max_statement_time from w"),
                             ((2, "+02:00", 0),))

    def check_many_commands(self):
        """The port answers these itself, and must not run ahead of a client that does not read."""
        def send(client, count):
            commands = b"\1\0\0\0\x63" * count
            frame = zlib.compress(commands)
            client.socket.sendall(len(frame).to_bytes(3, "little") + b"\0"
                                  + len(commands).to_bytes(3, "little") + frame)

        def resident_bytes():
            return memory_bytes(self.pids()[0])

        with contextlib.closing(mysql_client.Client(self.sql_ports[0])) as client:
            client.log_in("app", "a", features=mysql_client.COMPRESS)
            run(self.crowd[0], "do 1")
            send(client, 100_000)
            time.sleep(0.5)
            self.assertEqual({client.read_result()[1] for _ in range(100_000)}, {1047})
            before = resident_bytes()
            send(client, 1_000_000)
            client.read_result()
            for _ in range(300):  # Each gives the other client a turn.
                self.crowd[0].ping(reconnect=False)
            self.assertLess(resident_bytes() - before, 40 << 20)

    def check_many_prepared(self):
        with contextlib.closing(mysql_client.Client(self.sql_ports[0])) as client:
            client.log_in("app", "a")
            text = f"select 1 /* {'x' * 1_000_000} */ + 1"
            results = [client.prepare(number, text)[0] for number in range(35)]
            self.assertEqual([x[0] for x in results], ["prepared"] * 34 + ["error"])
            self.assertEqual(results[-1][1], 1461)
            client.forget(0)
            self.assertEqual(client.prepare(0, text)[0][0], "prepared")

    def check_slow_reader(self):
        with self.connect(cursorclass=pymysql.cursors.SSCursor) as client:
            run(client, "set net_write_timeout = 600")
            with client.cursor() as cursor:
                cursor.execute("select repeat('x', 10000) from thousands")
                time.sleep(3.5)
                self.assertEqual(sum(1 for _ in cursor), 3000)

    def check_share_of_slaves(self):
        self.succeeds(sysbench(self.sql_ports[1], "oltp_read_write", "prepare"))
        # On a busy disk, the slaves need longer for these tables than the reads last.
        self.group.catch_up(1, 2)
        before = self.status(1)
        reader = InBackground(sysbench, self.sql_ports[1], "oltp_read_only", "run", "--threads=4",
                              "--time=3", "--skip-trx=on")
        began, writes = time.monotonic(), 0
        with self.connect() as client:
            while reader.is_alive():
                run(client, "insert into t (v) values (1)")
                writes += 1
                time.sleep(max(0, began + writes / 50 - time.monotonic()))
        self.succeeds(reader.join())
        master, *slaves = (int(after["reads"]) - int(row["reads"])
                           for after, row in zip(self.status(1), before))
        print(f"with {writes} writes: {master} reads at the master, {slaves} at the slaves")
        self.assertGreater(sum(slaves), 0.8 * (master + sum(slaves)))

    def check_rare_writes(self):
        """After many reads without a write, a slave begins before the master has answered."""
        with self.connect(0) as writer, self.connect(1, read_timeout=60) as reader:
            def after_many_reads(statement):
                for _ in range(40):
                    run(reader, "select tz from cfg")
                run(writer, statement)

            for rows in 1, 500:  # Less and more than sql.answer_buffer.
                def read():
                    return run(reader, f"select x, repeat('a', 1000) from w, t limit {rows}")

                def reads_at_slaves():
                    before = self.slave_reads(1)
                    self.assertEqual({len(read()) for _ in range(40)}, {rows})
                    return self.slave_reads(1) >= before + 40

                run(writer, "insert into t (v) select 1 from thousands limit 500")
                for slave in 1, 2:
                    self.group.follow(slave, ", master_delay = 1000")
                self.group.follow(1, ", master_delay = 0")
                wait_until(reads_at_slaves, "reads at a slave")
                self.group.follow(1, ", master_delay = 1000")
                wait_until(reads_at_slaves, "reads at a slave")
                after_many_reads(f"update w set x = {rows + 1}")
                self.assertEqual(read(), ((rows + 1, "a" * 1000),) * rows)

            for slave in 1, 2:
                self.group.follow(slave, ", master_delay = 0")
            wait_until(reads_at_slaves, "reads at a slave")
            with contextlib.ExitStack() as locks:
                for port in self.group.ports[1:]:
                    run(locks.enter_context(self.connect(user="admin", password="b", port=port)),
                        "lock tables w write")
                after_many_reads("update w set x = 1")
                self.assertEqual(value(reader, "select x from w"), 1)

    def check_late_slave(self):
        self.group.follow(2, ", master_delay = 10")
        before = self.slave_reads(1)
        with self.connect(0) as writer, self.connect(1) as reader:
            old = 0
            for number in range(READS):
                run(writer, "insert into t (v) values (%s)", number)
                old += value(reader, "select v from t order by id desc limit 1") != number
            print(f"{old} of {READS} answers are old; {self.slave_reads(1) - before} from slaves")
            self.assertEqual(old, 0)
            self.assertGreater(self.slave_reads(1), before)

            self.group.follow(1, ", master_delay = 1000")
            self.group.follow(2, ", master_delay = 1000")
            new = "select count(*) from t where v = -5"
            run(writer, "insert into t (v) values (-5)")
            self.assertEqual(value(reader, new), 1)
            wait_until(lambda: value(reader, f"/* troupe_reads=any */ {new}") == 0, "an old answer")
            run(reader, "set @troupe_reads = 'own'")
            self.assertEqual(value(reader, new), 0)
            run(reader, "insert into t (v) values (-5)")
            self.assertEqual(value(reader, new), 2)
            fails(1231, run, reader, "set @troupe_reads = 'some'")

    def check_demoted_master(self):
        """The master becomes read-only within a procedure, and the next one is ready."""
        self.group.sql(1, f"stop {SLAVE}; reset {SLAVE} all; set global read_only = 0")
        wait_until(lambda: self.status(0)[1]["state"] == "second master", "a second master")
        with self.connect() as client:
            fails(1105, run, client, "call two_rows()")
            self.assertEqual(value(client, "select @@server_id"), 2)
        self.assertEqual([self.group.sql(x, "select v from app.t where v in (-7, -8)")
                          for x in (0, 1)], ["-7", ""])

    def check_refusal(self):
        """Without any server, the error stands in place of the greeting."""
        for server in range(3):
            self.group.kill(server)
        self.end(self.pids()[0])
        self.succeeds(self.up(env=environment(**self.group.settings(self.sql_ports[0]))))
        with socket.create_connection(("127.0.0.1", self.sql_ports[0])) as client:
            self.assertEqual(client.makefile("rb").read()[4:11], b"\xff\x51\x04None")


if __name__ == "__main__":
    main()
