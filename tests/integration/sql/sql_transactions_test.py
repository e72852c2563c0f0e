"""Transactions and writes on two groups do what they do on a single server, or are refused
without an effect. The node has its default settings."""

import contextlib
import unittest
import zlib
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from typing import Any

from integration.lib import main, wait_until
from integration.sql.mysql_client import BULK
from integration.sql.server_kind import IS_MYSQL, either
from integration.sql.sharded_groups import ShardedGroups
from integration.sql.tables_answers import Session, text_row

SLOTS = 4
REFUSED = ("error", 1235)
SEVERAL = "set @troupe_transactions = 'several'"
READ_COMMITTED = "set session transaction isolation level read committed"
TABLES = ("notes", "orders", "tags", "logs")  # Ordinary, split, global and apart.
DEFINITIONS = [
    *(f"create table {x} (id int auto_increment primary key, k int not null, v int)"
      for x in TABLES),
    "create table users (id int primary key)",
    "create function note(x int) returns int deterministic "
    "begin if x then update notes set v = x; end if; return x; end",
    "create view noting as select note(1) as n",
    "create view nested as select n from noting",
    "create procedure undoes() rollback",
    "create procedure handles() begin declare exit handler for sqlexception rollback; "
    "signal sqlstate '45000'; end"]

Answer = tuple[str, Any]


def reduced(results: list[Any]) -> Answer:
    kind, detail, *rest = results[-1]
    if kind == "rows":
        return kind, sorted((text_row(x) for x in rest[0]), key=str)
    return kind, detail["rows"] if kind == "ok" else detail


def ask(session: Session, text: str) -> Answer:
    return reduced(session.query(text))


class SqlTransactions(unittest.TestCase):
    """Each table has rows whose `id` and `k` go from 1 to 8. The keys `near` are in different
    slots of the home group, and the keys `far` in those of the other one."""

    cluster: ShardedGroups
    single_port: int
    home_port: int
    away_port: int
    slot_ports: list[int]
    near: list[int]
    far: list[int]

    @classmethod
    def setUpClass(cls) -> None:
        cluster = cls.cluster = cls.enterClassContext(ShardedGroups(spare=1))
        server = cluster.start_server()
        cls.single_port = cluster.servers.ports[server]
        cluster.servers.sql(server, "create database shop")
        cluster.ask("sql place shop g1")
        cluster.shard("shop", "orders --key k", "users --key id", "tags --global",
                      "logs --group g2", slots=SLOTS)
        cls.home_port, cls.away_port = (
            cluster.servers.ports[cluster.master(x)] for x in cluster.groups)
        at_home = cluster.direct("g1", "show databases")
        cls.slot_ports = [cls.home_port if f"shop__0{x}" in at_home else cls.away_port
                          for x in range(SLOTS)]
        keys = {zlib.crc32(b"%d" % x) % SLOTS: x for x in range(1, 9)}
        cls.near, cls.far = ([keys[x] for x in range(SLOTS) if cls.slot_ports[x] == port]
                             for port in (cls.home_port, cls.away_port))
        for port in cluster.port, cls.single_port:
            with contextlib.closing(Session(port, "admin", "b", "shop")) as session:
                for text in DEFINITIONS:
                    assert ask(session, text)[0] == "ok", text

    def setUp(self) -> None:
        self.pool = self.enterContext(ThreadPoolExecutor(2))
        self.watchers = [self.connect(x) for x in (self.cluster.port, self.single_port)]
        self.fill()

    def connect(self, port: int = 0) -> Session:
        session = Session(port or self.cluster.port, "admin", "b", "shop")
        self.addCleanup(session.close)
        return session

    def execute(self, session: Session, *texts: str) -> Session:
        for text in texts:
            result = session.query(text)[-1]
            self.assertNotEqual(result[0], "error", f"{text}: {result}")
        return session

    def fill(self) -> None:
        rows = ", ".join(f"({x}, {x}, 0)" for x in range(1, 9))
        for session in self.watchers:
            self.execute(session, SEVERAL, "begin", *(f"delete from {x}" for x in TABLES),
                         *(f"insert into {x} values {rows}" for x in TABLES), "commit")

    def compare(self, *texts: str) -> None:
        """A statement behind "!" must be refused, and the single server does not get it."""
        with self.subTest(texts), contextlib.ExitStack() as cleanup:
            cleanup.callback(self.fill)
            port, single = (cleanup.enter_context(contextlib.closing(self.connect(x)))
                            for x in (self.cluster.port, self.single_port))
            for text in texts:
                results = port.query(text.lstrip("!"))
                self.assertEqual(reduced(results), REFUSED if text[0] == "!" else ask(single, text),
                                 f"{text}: {results}")
            for table in TABLES:
                found, wanted = (ask(x, f"select k, v from {table}") for x in self.watchers)
                self.assertEqual(found, wanted, table)
            self.check_copies()

    def check_copies(self) -> None:
        wanted = ask(self.watchers[0], "select * from tags")
        for slot, port in enumerate(self.slot_ports):
            with contextlib.closing(self.connect(port)) as master:
                self.assertEqual(ask(master, f"select * from shop__0{slot}.tags"), wanted)

    def start(self, session: Session, text: str, port: int, seen: str) -> Future[Answer]:
        """Returns when the server at `port` executes something like `seen`."""
        answer, master = self.pool.submit(ask, session, text), self.connect(port)
        wait_until(lambda: answer.done() or master.values(
            "select 1 from information_schema.processlist "
            f"where info like '{seen}' and id != connection_id()"), seen)
        self.assertFalse(answer.done())
        return answer

    @contextlib.contextmanager
    def commits_wait(self, port: int) -> Iterator[None]:
        with contextlib.closing(self.connect(port)) as master:
            self.execute(master, "flush tables with read lock")
            yield

    # -- locks

    def test_a_lock_lasts_until_the_writes_are_committed(self) -> None:
        key, lock = self.far[0], "select v from {} where id = 7 for update".format
        update = "update notes set v = v + 1 where id = 7"
        for table, before, end in (
                ("notes", ["begin", lock("notes")], "commit"),
                ("tags", ["begin", lock("tags")], "commit"),
                ("notes", ["begin", lock("notes")], "drop table if exists nothing"),
                ("notes", ["set autocommit = 0", lock("notes")], "set autocommit = 1"),
                ("notes", ["set transaction isolation level serializable", "begin",
                           "select v from notes"], "commit"),
                ("notes", [SEVERAL, "begin", update], "commit"),
                ("notes", [SEVERAL, "set transaction isolation level serializable", "begin",
                           update], "commit"),
                ("notes", [SEVERAL, "begin", "update logs set v = v + 1", update], "commit")):
            with self.subTest(before=before, end=end):
                client = self.execute(
                    self.connect(), *before, f"select count(*) from orders where k = {key}",
                    f"insert into orders (k) values ({key})")
                with self.commits_wait(self.away_port):
                    commit = self.start(client, end, self.away_port, "COMMIT%")
                    rival = ask(self.connect(), lock(table) + " nowait")
                self.assertEqual(commit.result()[0], "ok")
                self.assertEqual(rival, ("error", either(1205, 3572)))

    def test_a_lock_that_would_end_before_a_global_write_is_refused(self) -> None:
        lock, write = "select v from orders where k = {} for update".format, "update tags set v = 1"
        self.compare("begin", lock(self.far[0]), "!" + write, "commit")
        self.compare("begin", write, "!" + lock(self.far[0]), lock(self.near[0]), "commit")

    def test_the_reads_of_serializable_count_as_locks(self) -> None:
        read, write = "select v from orders where k = {}".format, "update tags set v = 1"
        for level in "set transaction", "set session transaction":
            begin = f"{level} isolation level serializable", "begin"
            self.compare(*begin, read(self.far[0]), "!" + write, "commit")
            self.compare(*begin, write, "!" + read(self.far[0]), read(self.near[0]), "commit")

    def test_several_refuses_a_lock_that_no_order_of_commits_keeps(self) -> None:
        begin = SEVERAL, "begin", "select v from logs for update"
        self.compare(*begin, "select v from tags", "!update tags set v = 1", "commit")
        self.compare(*begin, "select v from tags for update", "update tags set v = 1", "commit")

    def test_a_locking_read_needs_no_key(self) -> None:
        for limit in "", "limit 21", "order by v limit 1":
            text = f"select k from orders where id = {self.far[0]} {limit} for update"
            self.compare("begin", text, f"update orders set v = 1 where id = {self.far[0]}",
                         "commit")
            holder = self.execute(self.connect(), "begin", text, "update logs set v = 1")
            rival = self.execute(self.connect(), "begin")
            locked = self.start(rival, text, self.away_port, "%for update%")
            self.execute(holder, "commit")
            self.assertEqual(locked.result()[0], "rows")
            self.assertEqual(rival.values("select min(v) from logs"), [(b"1",)])
            self.execute(rival, "rollback")
            self.fill()
        self.compare("!select k from orders order by id limit 1 for update skip locked")

    def test_lock_tables_applies_in_all_groups(self) -> None:
        self.compare("lock tables notes write", f"update orders set v = 1 where k = {self.far[0]}",
                     "select * from logs", "update notes set v = 1", "unlock tables")
        self.compare("flush tables with read lock", "select * from logs", "unlock tables")

    # -- the ends of transactions

    def test_what_may_end_a_transaction_unseen_is_refused_in_two_groups(self) -> None:
        write = "update orders set v = 1 where k = {}".format
        prepare = "prepare s from 'rollback'"
        for text in ["call undoes()", "call handles()", "execute s", "set autocommit = 2 - 1",
                     *either(["execute immediate 'ROLLBACK'", "begin not atomic rollback; end",
                              "if 1 then rollback; end if"], [])]:
            for rule in "do 0", SEVERAL:
                self.compare(rule, prepare, "begin", write(self.far[0]), "!" + text, "rollback")
            self.compare(prepare, "begin", write(self.near[0]), text, "commit")

    def test_only_a_statement_that_a_server_can_parse_commits(self) -> None:
        for text in ("create table zz (a intt)", "alter table orders add", "create user",
                     "create database zz zz", "lock tables orders wrte", "check table orders zz",
                     "!create table zz select ?", "!create table `zz ` (a int)",
                     "create table notes (a int)", "drop table nothing", "drop user nobody",
                     "drop view if exists nothing", "truncate users", "lock tables orders read",
                     "create procedure has_body() begin do 1; end",
                     "!create procedure zz() begin do 1; ned", "/* ping */",
                     "set autocommit = 1", "begin"):
            self.compare("begin", f"update orders set v = 1 where k = {self.far[0]}", text,
                         "rollback")

    def test_the_savepoint_of_troupe_is_refused(self) -> None:
        self.compare("begin", "!savepoint troupe_statement", "update tags set v = 1",
                     "!rollback to `Troupe_Statement`", "commit")

    # -- where a transaction may write

    def test_writes_in_one_group_are_allowed(self) -> None:
        for column in "id", "k":
            write = f"update orders set v = v + 1 where {column} = {{}}".format
            for end in "commit", "rollback":
                self.compare("begin", *map(write, self.near), "update notes set v = 1",
                             "!" + write(self.far[0]), write(self.near[0]), end)
                self.compare("set autocommit = 0", *map(write, self.far), "delete from logs",
                             "!delete from notes", end)
        insert = "insert into orders (k) values ({}), ({})".format
        self.compare(insert(*self.far), "!" + insert(self.near[0], self.far[0]))

    def test_the_write_of_a_function_counts(self) -> None:
        write = "update logs set v = 1"
        for begin in "begin", "set autocommit = 0":
            self.compare(begin, write, "!select note(1)", "!do shop.note(1)", "!set @a = note(1)",
                         "select note(0) / 0", "show warnings", "commit")
            self.compare(begin, "select note(1)", "!" + write, "commit")
            self.compare(begin, "select sql_calc_found_rows note(0) from notes limit 1",
                         "select found_rows()", write, "commit")
        self.compare("set sql_select_limit = 1", "begin", write, "!select note(1)", "commit")
        self.compare(SEVERAL, "begin", write, "select note(1)", "commit")
        client = self.execute(self.connect(), "begin", write)
        client.prepare("s", "select note(?)")
        self.assertEqual([client.execute("s", x)[-1][0] for x in (0, 1, 0)],
                         ["rows", "error", "rows"])

    def test_the_write_of_a_function_in_a_view_counts(self) -> None:
        self.compare("begin", "update logs set v = 1", "!select * from nested", "commit")
        self.compare("begin", "select * from noting", "!update logs set v = 1", "commit")

    def test_an_earlier_id_that_is_given_is_not_the_last_one(self) -> None:
        for table, other in ("notes", "orders"), ("logs", "orders"), ("notes", "logs"):
            client = self.execute(self.connect(), f"insert into {other} values (9000, 1, 0)",
                                  f"delete from {other} where id = 9000")
            earlier, last = (client.query(f"insert into {x} (k) values (1)")[0][1]["id"]
                             for x in (table, other))
            self.execute(client, f"replace into {table} values ({earlier}, 1, 1)")
            self.assertEqual(int(client.values("select last_insert_id()")[0][0]), last)

    def test_a_late_insert_writes_no_id_twice(self) -> None:
        """Its client or its node is gone while it waits for a lock."""
        running = "select info from information_schema.processlist where info like 'insert%'"
        away = self.connect(self.away_port)
        slot = f"shop__0{zlib.crc32(b'%d' % self.far[0]) % SLOTS}"
        for value, is_node_gone in ("null", False), ("null", True), ("-7", True):
            self.execute(away, "begin", f"select * from {slot}.orders for update")
            client = Session(self.cluster.port, "admin", "b", "shop")
            client.send(f"\3insert orders values ({value}, {self.far[0]}, 1)".encode())
            (text,), = wait_until(lambda: away.values(running), "an insert that waits")
            number = int(text.split(b"(")[-1].split(b",")[0])
            if is_node_gone:
                self.cluster.restart_node(0)
            client.close()
            self.cluster.sql(f"insert orders values ({number}, {self.near[0]}, 1)", "shop")
            self.execute(away, "rollback")
            wait_until(lambda: not away.values(running), "the end of the insert")
            self.assertEqual(
                self.cluster.sql(f"select count(*) from orders where id = {number}", "shop"), "1")

    def test_a_refused_write_counts_for_nothing(self) -> None:
        for table in "notes", "logs":
            self.compare("begin", "!update orders set v = 1", f"delete from {table}", "commit")

    def test_each_clause_with_each_kind_of_table(self) -> None:
        refused_in = {
            "update {t} set v = 1 where id = 5": "",
            "update low_priority {t} x set x.v = default where x.id = 5 order by k": "",
            "update {t} set k = 5, v = 1 where id = 5": "",
            "update {t} force index (primary) set v = 1 where id = 5 limit 1": "tags",
            "update {t} set v = 1 order by id limit 3": "orders",
            "update ignore {t} set v = 'x' where id = 5": "",
            "update {t} partition (p0) set v = 1": "",
            "update {t} a join {t} b using (k) set a.v = b.id where b.id = 5": "",
            "update {t} set _rowid = 1000 where k = 5": "orders tags",
            "update {t} set typo = 1 where k = 5": "",
            "insert into {t} (k, typo) values (5, 1)": "",
            "insert into {t} (k) values (5) on duplicate key update typo = 1": "",
            "delete low_priority quick from {t} where id = 5": "",
            "delete ignore from {t} where id = 5": "",
            "delete from {t} where id = 5 order by id limit 1": "",
            "delete from {t} where id = 5 or v = 0 order by id limit 1": "orders",
            "delete a from {t} a join {t} b using (k) where b.id = 5": "",
            "delete from {t} using {t} where id = 5": "",
            "delete from {t}": "orders",
            **either({
                "insert into {t} (k, v) values (9, 1), (9, 2) returning k, v + 1": "",
                "replace into {t} values (5, 5, 1) returning *": "orders",
                "delete from {t} where id = 5 returning *": "",
                "delete from {t} where id = 0 returning k": "",
                "delete from {t} returning k": "orders",
                "delete history from {t}": "orders tags logs",
                "update {t} for portion of p from 1 to 2 set v = 1": "orders tags logs",
            }, {"with c as (select 5 n) delete from {t} where id in (select n from c)": ""})}
        for text, tables in refused_in.items():
            self.compare(*("!" * (x in tables) + text.format(t=x) for x in TABLES))
        self.compare("!update users set _rowid = 1000 where id = 24")

    # -- ids that a program gives

    def test_a_given_id_is_checked_under_table_locks(self) -> None:
        insert = "insert into orders values ({}, {}, 1)".format
        for before in "do 0", "set autocommit = 0":
            self.compare(before, "lock tables orders write", insert(self.near[0], self.far[0]),
                         insert(self.far[1], self.far[0]), insert(-1, self.far[0]),
                         insert(-1, self.far[0]) + " on duplicate key update v = 2",
                         "unlock tables")

    def test_generated_ids_follow_a_given_id(self) -> None:
        client, insert = self.connect(), "insert into orders values ({}, 1, 0)".format
        for _ in range(3):
            self.execute(client, insert("null"))
            given = client.query(insert("null"))[0][1]["id"] + 1000
            self.execute(client, insert(given))
            self.assertGreater(client.query(insert("null"))[0][1]["id"], given)

    def test_a_given_id_waits_for_an_open_delete(self) -> None:
        delete = f"delete from orders where k = {self.far[0]}"
        insert = f"insert into orders values ({self.far[0]}, {self.near[0]}, 1)"
        self.compare(SEVERAL, "begin", delete, insert, "commit")
        for end, wanted in ("rollback", ("error", 1062)), ("commit", ("ok", 1)):
            deleter = self.execute(self.connect(), "begin", delete)
            answer = self.start(self.connect(), insert, self.away_port, "%SHARE MODE%")
            self.execute(deleter, end)
            self.assertEqual(answer.result(), wanted)

    def test_a_given_id_waits_for_a_slow_insert_that_has_it(self) -> None:
        for value in "null", "-7":
            blocker = self.execute(self.connect(), "begin",
                                   f"select * from orders where k = {self.far[0]} for update")
            slow = self.start(self.connect(), f"insert orders values ({value}, {self.far[0]}, 1)",
                              self.away_port, "insert%")
            (text,), = self.connect(self.away_port).values(
                "select info from information_schema.processlist where info like 'insert%'")
            number = int(text.split(b"(")[-1].split(b",")[0])
            rival = self.pool.submit(
                ask, self.connect(), f"insert orders values ({number}, {self.near[0]}, 1)")
            wait([rival], timeout=3)  # A block of ids has long expired then.
            self.execute(blocker, "rollback")
            self.assertEqual((slow.result(), rival.result()), (("ok", 1), ("error", 1062)))

    if not IS_MYSQL:
        def test_a_bulk_gives_no_id_to_two_slots(self) -> None:
            client = Session(self.cluster.port, "admin", "b", "shop", BULK)
            self.addCleanup(client.close)
            client.prepare("s", "insert into orders values (-3, ?, 0)")
            self.assertEqual(reduced(client.execute_bulk("s", *self.near)), REFUSED)

    # -- global tables

    if not IS_MYSQL:
        def test_returning_tells_the_generated_id(self) -> None:
            client = self.connect()
            returned = ask(client, "insert into tags (k) values (9) returning id")
            self.assertEqual(returned, ask(client, "select last_insert_id()"))
            self.assertEqual(returned, ask(client, "select id from tags where k = 9"))
            rows = []
            for session in self.watchers:
                session.prepare("s", "delete from tags where id = ? returning k")
                rows.append(session.execute("s", 5)[0][2])
            self.assertEqual(rows[0], rows[1])

    def test_a_row_that_is_committed_during_an_update_stays_equal(self) -> None:
        isolation = either("tx_isolation", "transaction_isolation")
        for before in ([READ_COMMITTED], [READ_COMMITTED, "begin"],
                       ["set transaction isolation level read uncommitted", "begin"],
                       [f"set @@{isolation} = 'READ-COMMITTED'", "begin"]):
            with self.subTest(before):
                self.fill()
                inserter = self.execute(self.connect(), READ_COMMITTED, "begin",
                                        "insert into tags (k, v) values (9, 0)")
                # It stops the update behind the home schema.
                blocker = self.execute(self.connect(self.slot_ports[0]), "begin",
                                       "select * from shop__00.tags where id = 1 for update")
                updater = self.execute(self.connect(), *before)
                port, seen = ((self.slot_ports[0], "%update%shop__00%") if "begin" in before
                              else (self.home_port, "%update%tags%"))
                update = self.start(updater, "update tags set v = v + 1", port, seen)
                self.execute(inserter, "commit")
                self.execute(blocker, "rollback")
                answer = update.result()
                self.execute(updater, "commit")
                self.check_copies()
                self.assertEqual(answer, ("ok", 9))

    def test_a_global_write_that_reads_other_rows_needs_gap_locks(self) -> None:
        text = "update tags a join tags b on b.id = a.id + 1 set a.v = b.k"
        self.compare(READ_COMMITTED, text, "begin", "!" + text, "commit")
        self.compare("begin", text, "commit")

    def test_a_global_write_that_only_grows_with_other_rows_locks_them(self) -> None:
        inner = "select id - 1 as n from tags where k = 5"
        for text in (f"update tags set v = k where id in (select n from ({inner}) x)",
                     f"delete from tags where (k between 1 and 7 and (exists ("
                     f"select 1 from ({inner}) x where n = tags.id) or k = 0))",
                     "update tags a join tags b on a.id = b.k - 1 set a.v = a.k where b.id = 5",
                     "delete a from tags a inner join tags b on (a.id = b.k - 1) where b.id = 5",
                     *either([f"update tags set v = 1 where id in ({inner})"], [])):
            self.compare(READ_COMMITTED, "begin", text, "commit")
            writer = self.execute(self.connect(), READ_COMMITTED, "begin", text)
            rival = ask(self.connect(), "select v from tags where id = 5 for update nowait")
            self.execute(writer, "rollback")
            self.assertEqual(rival, ("error", either(1205, 3572)), text)
        self.compare(READ_COMMITTED, "begin", *(f"!delete a from tags a {x}" for x in (
            f"where id not in ({inner})", f"where not (id in ({inner}))",
            f"where not exists ({inner})", f"where id in ({inner}) is false",
            f"where id in ({inner} except select 1)", "where id in (select max(k) from tags)",
            "left join tags b on b.id = a.k + 1 where b.id is null")))

    def test_ignore_is_refused_only_if_the_copies_could_differ(self) -> None:
        for session in self.watchers:
            self.execute(session, "alter table tags add unique one (k)",
                         "alter table users add constraint tag foreign key (id) references tags(k)",
                         "insert into users values (5)")
        client = self.connect()
        self.addCleanup(self.execute, self.watchers[1], *(undo := (
            "delete from users", "alter table users drop foreign key tag",
            "alter table tags drop index one")))
        self.addCleanup(self.execute, client, *undo)
        for text, wanted in {
                "delete ignore from tags where k = 5": REFUSED,
                "update ignore tags set k = 50 where k = 5": REFUSED,
                "insert ignore tags (k) values (5) on duplicate key update k = 50": REFUSED,
                "update ignore tags set k = 50 where k < 3": REFUSED,
                "update ignore tags set k = 2 where k = 1": ("ok", 0),
                "insert ignore tags (k) values (5) on duplicate key update v = 1": ("ok", 2),
                "delete ignore from tags where k < 3": ("ok", 2)}.items():
            self.assertEqual(ask(client, text), wanted, text)
            self.check_copies()

    # -- settings

    def test_a_wrong_setting_of_the_next_transaction_fails_at_once(self) -> None:
        prefix = either("set @@tx", "set @@transaction")
        for text in (f"{prefix}_isolation = 'bad'", f"{prefix}_read_only = 2", "set transaction",
                     "set transaction isolation level bad", "set transaction read only, read write",
                     "set transaction read only, isolation level serializable"):
            self.compare(text, "begin", "update logs set v = 1", "commit")

    def test_settings_for_ids_are_refused(self) -> None:
        insert = f"insert into orders (k) values ({self.near[0]})"
        for setting in ("auto_increment_increment = 10, auto_increment_offset = 3",
                        "insert_id = 7000", "insert_id = 7000, timestamp = 5"):
            self.compare(f"set {setting}", "!" + insert, "insert into notes (k) values (9)")
        self.compare(either(f"!set statement auto_increment_increment = 10 for {insert}",
                            f"!insert /*+ SET_VAR(auto_increment_increment = 10) */{insert[6:]}"))

    def test_the_time_limit_is_that_of_the_whole_statement(self) -> None:
        keys = ", ".join(map(str, self.near + self.far))
        slow = f"orders where id in ({keys}) and sleep(0.3) = 0"
        self.compare(either("set max_statement_time = 0.5", "set max_execution_time = 500"),
                     f"select k from {slow}", f"select sum(k) from {slow}")
        self.compare(SEVERAL, either(
            f"set statement max_statement_time = 0.5 for delete from {slow}",
            f"select /*+ MAX_EXECUTION_TIME(500) */ k from {slow}"))

    def test_each_variable_of_the_server_is_known(self) -> None:
        client, unknown, count = self.connect(), [], 0
        for name, _ in client.values("show session variables"):
            if ask(client, "set session {0} = @@session.{0}".format(name.decode()))[0] == "ok":
                count += 1
                if "cannot obey" in str(client.query("select 1 from users")):
                    unknown.append(name)
                client.close()
                client = self.connect()
        self.assertEqual(unknown, [])
        self.assertGreater(count, 100)


if __name__ == "__main__":
    main()
