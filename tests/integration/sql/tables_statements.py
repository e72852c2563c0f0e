"""Generates the sessions that a sharded database and a single server both execute."""

import itertools
import re
import zlib

from integration.sql.server_kind import IS_MYSQL
from integration.sql.tables_data import CHANGING, LAST_KEPT_USER, SLOTS, SPLIT, TABLES
from integration.sql.tables_reads import MARK, Reads, Step

ENCODINGS = {"utf8mb4": "utf-8", "latin1": "cp1252", "gbk": "gbk"}
AGGREGATES = re.compile(r"(count|sum|avg|min|max)\(", re.IGNORECASE)
# MySQL answers these differently when they are prepared, and the slots get texts: it can miss the
# rows of a TIME IN (?, ?), and gives MIN of a YEAR other flags.
ODD_IF_PREPARED = re.compile(r"took in \(|(min|max)\([\w.]*made\)")
USUAL_MODES = ("STRICT_TRANS_TABLES", "TRADITIONAL", "", "ANSI_QUOTES,STRICT_ALL_TABLES",
               "NO_BACKSLASH_ESCAPES", "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES", "ANSI")
# Each with the statement that ends it.
RARE_SETTINGS = (
    ("character_set_results = null", "character_set_results = @@character_set_client"),
    ("character_set_results = binary", "character_set_results = @@character_set_client"),
    ("character_set_results = ascii", "character_set_results = @@character_set_client"),
    ("collation_connection = latin1_bin", "character_set_connection = @@character_set_client"),
    ("div_precision_increment = 9", "div_precision_increment = default"),
    ("sql_mode = concat(@@sql_mode, ',PAD_CHAR_TO_FULL_LENGTH')", "sql_mode = '{modes}'"),
    ("sql_mode = concat(@@sql_mode, ',HIGH_NOT_PRECEDENCE')", "sql_mode = '{modes}'"),
    ("sql_mode = concat(@@sql_mode, ',EMPTY_STRING_IS_NULL')", "sql_mode = '{modes}'"))
DOUBTFUL_WRITES = {
    "change of a key": (
        ("users", "update {users} set id = id + 100 where id = 20 + {k}"),
        ("users", "insert into {users} (id) values ({k}) on duplicate key update _rowid = id + 99"),
        ("events", "update {events} set user_id = {j} where user_id = {k}"),
        ("orders", "update {orders} set user_id = 3, qty = 2 where user_id + 0 = {k} and n = 1"),
        ("orders", "update {orders} set user_id = {k}, qty = 7 where user_id + 0 = {k}"),
        ("events", "update {events} e set what = 'moved', e.`USER_ID` = user_id + 1"),
        ("labels", "update {labels} set label = 'moved' where label = 'ann' and n = 1"),
        ("orders", "insert into {orders} (user_id, n) values (1, 1) "
                   "on duplicate key update user_id = 2, n = 50 + {k}")),
    "INSERT ... SELECT": (
        ("orders", "insert ignore into {orders} (user_id, n) select {k}, 7 from {users} "
                   "where id = {j}"),
        ("orders", "insert ignore into {orders} (user_id, n) select id, 8 from {users} "
                   "where id = {k}"),
        ("orders", "insert ignore into {orders} (user_id, n) select id, 9 from {users}"),
        ("orders", "replace into {orders} (user_id, n) select n, 9 from {orders} "
                   "where user_id = {k} and n < 7"),
        ("notes", "replace into {notes} select 19, count(*), 'all' from {users}"),
        ("countries", "replace into {countries} select 'zz', count(*), 1 from {users}"),
        ("orders", "replace into {orders} (user_id, n, qty) values "
                   "(1, 6, (select count(*) from {users}))")),
    "write with LIMIT, without the key": (
        ("orders", "delete from {orders} order by user_id, n limit 2"),
        ("countries", "update {countries} set rate = 0.5 order by iso limit 2"),
        ("users", "update {users} set flag = 0 order by id desc limit 3"),
        ("orders", "delete from {orders} where user_id in ({k}, {j}) order by n, user_id limit 1")),
    "write with other tables": (
        ("orders", "update {orders} o join {users} u on u.id = o.user_id set o.qty = 2 "
                   "where u.flag = 0"),
        ("orders", "update {orders} o join {users} u on u.id = o.n set o.qty = 3 "
                   "where u.id = {k}"),
        ("countries", "update {countries} c join {users} u on u.country = c.iso set c.rate = 0.5 "
                      "where u.id = {k}"),
        ("countries", "update {countries} set rate = (select count(*) from {users}) / 100"),
        ("countries", "delete from {countries} where iso not in (select country from {users} "
                      "where country is not null)"),
        ("events", "delete from {events} where user_id not in (select id from {users})"),
        ("events", "delete from {events} where user_id in (select user_id from {audit})"),
        ("users", "update {users} set score = (select count(*) from {orders}) where id = {k}"),
        ("notes", "update {notes} set what = 'gone' "
                  "where user_id not in (select id from {users})")),
}
# Each is followed by what would show that it works on a part of the rows only.
STORED_PROGRAMS = (
    ("create view shop.seen as select id from shop.users", "select count(*) from shop.seen",
     "drop view if exists shop.seen"),
    ("create procedure shop.counts() select count(*) from users", "call shop.counts()",
     "drop procedure if exists shop.counts"),
    ("create function shop.total() returns int reads sql data return (select count(*) from orders)",
     "select shop.total()", "drop function if exists shop.total"),
    ("create trigger shop.marks before update on shop.users for each row set new.flag = 5",
     "update shop.users set flag = 6 where id = 3", "select flag from shop.users where id = 3",
     "drop trigger if exists shop.marks"),
    ("prepare counts from 'select count(*) from shop.users'", "execute counts"),
    ("create temporary table shop.copied as select id from shop.users",
     "select count(*) from shop.copied", "drop temporary table if exists shop.copied"),
    ("create table shop.copied as select id from shop.users", "select count(*) from shop.copied",
     "drop table if exists shop.copied"),
    ("handler shop.users open as opened", "handler opened read `PRIMARY` first",
     "handler opened close"))


def slot_of(key):
    return zlib.crc32(str(key).encode()) % SLOTS


class Generator(Reads):
    """One round: a session that fills the tables, and then uses them."""

    def __init__(self, random, node_allows_several, has_database):
        super().__init__(random)
        self.has_database = has_database
        self.node_allows_several = self.allows_several = node_allows_several
        self.is_in_transaction = self.has_rare_setting = False
        self.fresh = itertools.count(100)  # For rows that collide with no other.
        self.common = {
            self.read_with_key: 8, self.read_of_one_row: 4, self.rich_read_with_key: 3,
            self.read_with_keys: 4, self.read_without_key: 24, self.read_with_odd_key: 8,
            self.read_of_other_table: 2, self.read_of_doubtful_join: 4, self.doubtful_read: 8,
            self.insert: 9, self.insert_with_failing_row: 2, self.insert_with_odd_key: 2,
            self.insert_with_ids: 3, self.change: 10, self.doubtful_write: 2,
            self.rich_write_with_key: 1, self.read_from_global_table: 2, self.counted_subquery: 5}

    # -- writes

    def row(self, columns, **given):
        return "(" + ", ".join(given.get(x.name) or self.value(x) for x in columns) + ")"

    def into(self, table, columns):
        names = ", ".join(self.pick(x.name, x.name, f"`{x.name.upper()}`") for x in columns)
        is_whole = list(columns) == list(table.columns) and self.chance(0.7)
        return f"into {self.name(table.name)} {'' if is_whole else f'({names}) '}values "

    def columns_for(self, table):
        if self.chance(0.4):
            return table.columns
        others = [x for x in table.others() if x.name == "user_id" or self.chance(0.5)]
        columns = [table.column(x) for x in table.unique] + others
        return self.random.sample(columns, len(columns))

    def insert(self):
        table = self.pick(*(x for x in TABLES.values() if not x.has_id()), TABLES["orders"])
        columns, count = self.columns_for(table), self.pick(1, 1, 2, 3, 8)
        first = len(self.values)
        rows = ", ".join(self.row(columns) for _ in range(count))
        verb, end = self.pick("insert", "insert", "insert ignore", "replace"), ""
        if verb == "insert" and self.chance(0.5):
            other = self.pick(*table.others())
            end = f" on duplicate key update {other.name} = " + self.pick(
                f"values({other.name})", other.name, self.value(other))
        text = f"{verb} {self.into(table, columns)}{rows}{end}"
        if count == 1 and self.chance(0.2):
            text = (f"{verb} {self.name(table.name)} set "
                    + ", ".join(f"{x.name} = {self.value(x)}" for x in columns) + end)
        # Only a server can convert a key from another character set.
        is_plain = self.encoding == "utf-8" or table.name != "labels" or all(
            x.isascii() for x in self.values[first:] if isinstance(x, str))
        kind = ("INSERT of one row" if count == 1 else "INSERT of several rows")
        return Step(kind if table.key else f"write to a table that is {table.layout}", text,
                    is_supported=is_plain, writes=table.name, has_several_failures=count > 1,
                    is_in_one_slot=count == 1 and table.layout != "global")

    def insert_with_failing_row(self):
        users = [self.random.randint(1, LAST_KEPT_USER) for _ in range(self.pick(2, 4, 7))]
        rows = [f"({self.mark(user)}, {next(self.fresh)}, 1, 'new')" for user in users]
        user, n = self.random.randint(1, LAST_KEPT_USER), next(self.fresh)
        rows.insert(self.random.randint(0, len(rows)), self.pick(
            rows[0], f"(999, {n}, 1, 'no user')", f"({user}, {n}, null, 'new')",
            f"({user}, {n}, -1, 'new')", f"({user}, {n}, 1, 'much too long')"))
        text = (f"insert into {self.name('orders')} (user_id, n, qty, status) "
                f"values {', '.join(rows)}")
        # Without a strict mode, a server takes this NULL for 0 only among several rows.
        is_strict = re.search("STRICT|TRADITIONAL", self.modes)
        return Step("INSERT with a failing row", text, bool(is_strict) or "null" not in text,
                    writes="orders")

    def insert_with_odd_key(self):
        table = TABLES[self.pick("users", "labels", "files")]
        key = self.pick(*[self.odd_value(table.column(table.key))] * 9, "default")
        columns = [table.column(x) for x in table.unique]
        return Step("INSERT with an odd key",
                    f"{self.pick('replace', 'insert ignore')} {self.into(table, columns)}"
                    + self.row(columns, **{table.key: key}), writes=table.name)

    def insert_with_ids(self, table=None, count=None):
        table = table or TABLES[self.pick("events", "tickets")]
        count = count or self.pick(1, 1, 2, 5)
        columns = self.pick(table.columns, table.columns[1:])
        none = ["null", "default", "0", self.mark(None)]
        rows = ", ".join(self.row(columns, id=self.pick(*none)) for _ in range(count))
        return Step("INSERT with generated ids", f"insert {self.into(table, columns)}{rows}",
                    is_supported=True, writes=table.name, generates_ids=True,
                    is_in_one_slot=count == 1)

    def change(self):
        table = self.pick(*SPLIT, *TABLES.values())
        verb = self.pick("UPDATE", "UPDATE", "UPDATE", "DELETE")
        source = self.table(table, "" if verb == "DELETE" else None)
        how, term = self.pick(
            ("with the key", self.has_key(source.key)), ("with the key", self.has_key(source.key)),
            ("with IN", self.has_keys(source.key)), ("without the key", self.term(source.columns)),
            ("with an odd key", f"({self.odd_term(source)})"))
        terms = [term]
        if verb == "DELETE":
            text = f"delete from {source.text}"
            if table.name == "users":
                terms.append(f"id > {LAST_KEPT_USER}")
            elif how in ("without the key", "with an odd key"):  # Most rows stay.
                terms.append(f"crc32(concat({', '.join(table.unique)})) % 4 = 0")
        else:
            text = f"update {self.pick('', '', '', 'ignore ')}{source.text} set " + ", ".join(
                f"{x.name} = " + (f"{x.name} + 1" if x.kind == "number" and self.chance(0.3)
                                  else self.value(x)) for x in self.some(table.others(), 2))
        text += self.where(source, *terms)
        has_key = how == "with the key" and table.layout != "global"
        is_in_one_slot = has_key and (table.name != "labels" or self.encoding == "utf-8")
        has_limit = has_key and self.chance(0.2)
        if has_limit:
            text += f" order by {', '.join(source.unique)} limit 1"
        is_odd = how == "with an odd key" or (table.layout == "global" and "update ignore" in text)
        return Step(f"{verb} {how}" if table.key else f"write to a table that is {table.layout}",
                    text, is_supported=not is_odd and (is_in_one_slot or not has_limit),
                    writes=table.name, has_several_failures=True, has_varying_warnings=is_odd,
                    is_in_one_slot=is_in_one_slot)

    def rich_write_with_key(self):
        return Step("write with the key and other tables", self.fill(self.pick(
            "update {orders} o join {users} u on u.id = o.user_id set o.qty = 3, u.flag = 0 "
            "where u.id = {k}",
            "update {orders} set qty = (select count(*) from {countries}) where user_id = {k}",
            "update {orders} set amount = (select score from {users} where id = {k}) "
            "where user_id = {k}",
            "delete {orders} from {orders} join {users} on id = user_id where id = {k} and n > 4",
        )), is_supported=True, writes="orders", is_in_one_slot=True)

    def doubtful_write(self):
        kind, forms = self.pick(*DOUBTFUL_WRITES.items())
        table, form = self.pick(*forms)
        return Step(kind, self.fill(form), writes=table, has_several_failures=True)

    # -- how steps are sent

    def finish(self, step, may_prepare=True):
        """Replaces the marks by literals or parameters."""
        marked = step.text
        step.text = MARK.sub(lambda x: self.literal(self.values[int(x[1])]), marked)
        sent = step.text
        if may_prepare and self.chance(0.25) and not (IS_MYSQL and ODD_IF_PREPARED.search(marked)):
            values = (self.values[int(x)] for x in MARK.findall(marked))
            step.parameters = [self.encode(x) if isinstance(x, str) else
                               bytearray(x) if isinstance(x, bytes) else x for x in values]
            sent = MARK.sub("?", marked)
        step.data = self.encode(sent)
        if self.has_rare_setting or (step.writes and not self.allows_several and (
                self.is_in_transaction or not step.is_in_one_slot)):
            step.is_supported = False
        return step

    def encode(self, text):
        return text.encode(self.encoding, "replace")

    def plain(self, kind, text, is_supported=True, **more):
        return self.finish(Step(kind, text, is_supported, **more), may_prepare=False)

    def any_step(self):
        return self.random.choices(list(self.common), list(self.common.values()))[0]()

    # -- scenes, which are lists of steps

    def statement(self):
        step = self.finish(self.any_step())
        if step.generates_ids and self.chance(0.6):
            return [step, self.plain("LAST_INSERT_ID()", self.pick(
                "select last_insert_id()", "select @@last_insert_id",
                f"select * from shop.{step.writes} where id = last_insert_id()"), follows=True)]
        # MariaDB keeps an older FOUND_ROWS() after aggregates with an impossible WHERE.
        if self.chance(0.15 if step.writes else 0 if AGGREGATES.search(step.text) else 0.06):
            question = "row_count()" if step.writes or self.chance(0.2) else "found_rows()"
            return [step, self.plain(question.upper(), f"select {question}", follows=True)]
        return [step]

    def statements(self, most):
        return [x for _ in range(self.random.randint(1, most)) for x in self.statement()]

    def counted_rows(self):
        step = self.query("SQL_CALC_FOUND_ROWS", self.source(),
                          shape=self.pick(self.ordered, self.grouped, self.limited))
        step.text = step.text.replace("select", "select sql_calc_found_rows", 1)
        step.is_supported = False
        return [self.finish(step), self.plain("FOUND_ROWS()", "select found_rows()", follows=True)]

    def several_statements(self):
        parts = [self.any_step() for _ in range(self.pick(2, 3, 4))]
        parts = [self.finish(x, may_prepare=False) for x in parts if not x.generates_ids]
        parts.append(self.plain("", "select 'a;b' /* ; */"))
        return [Step("several statements in one text", "; ".join(x.text for x in parts),
                     all(x.is_supported for x in parts), data=b"; ".join(x.data for x in parts),
                     parts=parts)]

    def transaction(self):
        def control(text):
            return self.plain("transactions and savepoints", text)

        begin = self.pick("begin", "start transaction", "set autocommit = 0", "begin work",
                          "start transaction with consistent snapshot")
        steps = [control(begin)]
        self.is_in_transaction = True
        for _ in range(self.random.randint(1, 5)):
            steps += self.statements(3)
            if self.chance(0.6):
                # With autocommit = 0, the port takes a savepoint for the begin of a transaction,
                # and a server only the use of a table.
                if "autocommit" in begin:
                    steps.append(control("select count(*) from shop.notes"))
                steps.append(control(self.pick(
                    "savepoint a", "savepoint a", "savepoint `B`", "rollback to savepoint a",
                    "rollback to a", "rollback to b", "release savepoint a",
                    self.pick("commit and chain", "rollback and chain", "begin"))))
        steps.append(control(self.pick("commit", "commit", "rollback")))
        if "autocommit" in begin:
            steps += [*self.statements(2), control("set autocommit = 1")]
        self.is_in_transaction = False
        return steps

    def read_only_transaction(self):
        """After its first read at a slave, whatever needs the master would end it with error 1213.
        And the port refuses a write only when it is executed, not when it is prepared."""
        reads = [self.pick(self.read_with_keys, self.read_without_key)() for _ in range(4)]
        return [self.plain("transactions and savepoints", "start transaction read only"),
                self.plain("write in a read-only transaction", "delete from shop.orders "
                           f"where user_id = {self.random.randint(1, 9)}"),
                *map(self.finish, reads), self.plain("transactions and savepoints", "commit")]

    def second_slot(self):
        """By default, it must be in the same group. Each group has one half of the slots."""
        first = self.random.randint(1, LAST_KEPT_USER)
        second = self.pick(*(x for x in range(1, LAST_KEPT_USER) if slot_of(x) != slot_of(first)))
        update = "update shop.users set flag = 1 - sign(flag) where id = {}".format
        return [self.plain("transactions and savepoints", "begin"),
                *(self.plain("writes to one slot in a transaction", update(first), writes="users",
                             is_in_one_slot=True) for _ in range(2)),
                self.plain("write to a second slot", update(second), writes="users",
                           must_be_refused=not self.allows_several
                           and 2 * slot_of(first) // SLOTS != 2 * slot_of(second) // SLOTS),
                self.plain("transactions and savepoints", self.pick("commit", "rollback"))]

    def setting(self):
        what = self.pick("names", "modes", "zone")
        if what == "zone":
            zone = self.pick("+00:00", "+05:30", "-08:00")
            return [self.plain("SET", f"set time_zone = '{zone}'")]
        if what == "modes":
            self.modes = self.pick(*USUAL_MODES)
            return [self.plain("SET", f"set sql_mode = '{self.modes}'")]
        name = self.pick("utf8mb4", *ENCODINGS)
        self.encoding = ENCODINGS[name]
        collation = f" collate {name}_bin" if self.chance(0.2) else ""
        return [self.plain("SET", f"set names {name}{collation}")]

    def rare_setting(self):
        begin, end = self.pick(*RARE_SETTINGS)
        steps = [self.plain("SET", f"set {begin}")]
        self.has_rare_setting = True
        steps += self.statements(8)
        self.has_rare_setting = False
        return [*steps, self.plain("SET", "set " + end.format(modes=self.modes))]

    def session_state(self):
        return [self.plain("variables, locks and limits", self.fill(x), False,
                           writes="users" if x.startswith("update") else "") for x in self.pick(
            ("set @user = {k}", "select * from {users} where id = @user",
             "select count(*) from {orders} where n < @user"),
            ("set @most = 0", "select max(id) into @most from {users}", "select @most"),
            ("set @flag = 0", "select flag into @flag from {users} where id = 2", "select @flag",
             "update {users} set flag = @flag where id = 3"),
            ("set @n = 0", "select @n := @n + 1 from {users}", "select @n"),
            ("set @n = 0", "set @n = (select count(*) from {users})", "select @n"),
            ("set sql_select_limit = 3", "select 1 from {users}", "select count(*) from {users}",
             "select id from {users} order by id", "select id from {users} order by id limit 7",
             "set sql_select_limit = default"),
            ("lock tables shop.users write, shop.countries read", "select count(*) from {users}",
             "update {users} set flag = 1 where id = {k}", "unlock tables"),
            ("insert ignore into {users} (id, flag) values (2, 1)", "show warnings"),
            ("select cast('1x' as signed) from {users} where id = 1", "select @@warning_count"))]

    def stored_program(self):
        first, *rest = self.pick(*STORED_PROGRAMS)
        kind = "routines, triggers and views"
        return [self.plain(kind, first, False),
                *(self.plain(kind, x, False, follows=True) for x in rest)]

    def definitions(self):
        name = self.pick("extra", "extra", *CHANGING)
        table = f"shop.{name}" if not self.has_database or self.chance(0.3) else name

        def ddl(text, is_supported=True):
            undone_by = f"drop index k on {table}" if "unique (k, v)" in text else ""
            return self.plain("DDL" if is_supported else "doubtful DDL", text.format(t=table),
                              is_supported, undone_by=undone_by)

        def look(exists=True):
            return self.plain("tables after DDL", self.pick(
                "select * from {t}", "select * from {t} where k = 3", "show create table {t}",
                "describe {t}", "select * from {t} order by k, n limit 4", "show tables from shop",
                "select table_name, column_name, column_type from information_schema.columns "
                "where table_schema = 'shop' and table_name like 'extra%'").format(t=table), exists)

        def fill():
            rows = ", ".join(f"({k}, {next(self.fresh)}, {k % 3})" for k in (*range(8), 3))
            return self.plain("tables after DDL", f"insert into {table} (k, n, v) values {rows}",
                              writes=name)

        steps = [ddl("create table {t} (k int not null, n int not null, v int, "
                     "primary key (k, n))"), fill()]
        for text, is_supported in self.some((
                ("alter table {t} add column w varchar(5) default 'new' after k", True),
                ("alter table {t} add column x decimal(5, 2) first, add index (x)", True),
                ("create index by_v on {t} (v)", True), ("drop index nothing on {t}", True),
                ("alter table {t} modify v bigint not null", True),
                ("alter table {t} add column v int", True), ("create table {t} (k int)", True),
                ("alter table {t} add unique (k, n, v)", True), ("truncate table {t}", True),
                ("alter table {t} add unique (k, v)", False),  # It fails in one slot only.
                ("alter table {t} add unique (n)", False), ("alter table {t} add colum", False),
                ("alter table {t} add foreign key (v) references shop.users (id)", False),
                ("alter table {t} rename column v to v", True)), 3):
            steps += [ddl(text, is_supported), look()]
        if self.chance(0.3):  # DDL commits.
            self.is_in_transaction = True
            steps += [self.plain("transactions and savepoints", "begin"), fill(),
                      ddl("alter table {t} comment 'changed'"),
                      self.plain("transactions and savepoints", "rollback"), look()]
            self.is_in_transaction = False
        return [*steps, ddl("drop table {t}"), look(exists=False)]

    def upserts(self):
        """Their ids, in the answer and in LAST_INSERT_ID(), between ids from other sources."""
        kind = "upserts and LAST_INSERT_ID(expr)"
        steps = [self.plain("DDL", "create table shop.extra (id int auto_increment primary key, "
                                   "k int not null, v int not null default 1, unique (k))")]
        for v, k in enumerate(self.random.choices((1, 2, 3), k=4)):
            steps.append(self.plain(kind, f"insert into shop.extra values ({k}, {k}, {v}) "
                                    "on duplicate key update id = values(id), v = values(v)"))
        for _ in range(16):
            k = self.mark(self.random.randint(1, 5))
            upsert = f"insert into shop.extra (k) values ({k}) on duplicate key update "
            text = self.pick(
                upsert + "id = last_insert_id(id)", upsert + "id = last_insert_id(id), v = v + 1",
                upsert + "id = values(id), k = values(k)",
                f"update shop.extra set v = last_insert_id(abs(v - 1)) where k = {k}",
                f"insert into shop.users (id, flag) values ({k}, last_insert_id(7)) "
                "on duplicate key update flag = last_insert_id(flag = 0)")
            steps.append(self.finish(Step(
                kind, text, True, writes="users" if "users" in text else "extra",
                is_in_one_slot=True, generates_ids=text.startswith(upsert))))
            if self.chance(0.3):
                steps.append(self.plain(kind, "update shop.notes set user_id = 1 where id = 1"))
            if self.chance(0.6):
                steps.append(self.plain(kind, "select last_insert_id()"))
        return [*steps, self.plain(kind, "select * from shop.extra"),
                self.plain("DDL", "drop table shop.extra")]

    # -- a round

    def choose_transactions(self, choice):
        self.allows_several = self.node_allows_several if choice is None else choice == "several"
        return self.plain("SET", f"set @troupe_transactions = {self.literal(choice)}")

    def filling(self):
        steps = [self.plain("SET", f"set sql_mode = '{self.modes}'"),
                 self.choose_transactions("several")]
        for table in TABLES.values():
            steps.append(self.plain("filling", f"delete from shop.{table.name}", writes=table.name))
            if table.has_id():
                steps.append(self.finish(self.insert_with_ids(table, table.rows)))
                continue
            keys = list(itertools.product(*(table.column(x).values for x in table.unique)))
            chosen = self.random.sample(keys, table.rows)
            if table.name == "users":
                chosen = list(dict.fromkeys(chosen + [(x + 1,) for x in range(LAST_KEPT_USER)]))
                users = chosen
            elif table.name == "orders":
                chosen = [x for x in chosen if x[:1] in users]
            rows = ", ".join(self.row(table.columns, **dict(zip(table.unique, map(self.mark, x))))
                             for x in chosen)
            steps.append(self.plain("filling", f"insert into shop.{table.name} values {rows}",
                                    writes=table.name))
        return steps

    def round(self, length, choice):
        """`choice` is the session's value of @troupe_transactions."""
        scenes = {self.statement: 200, self.transaction: 6, self.setting: 8, self.rare_setting: 2,
                  self.several_statements: 5, self.counted_rows: 2, self.second_slot: 1,
                  self.session_state: 3, self.stored_program: 1, self.read_only_transaction: 2,
                  self.upserts: 1}
        steps = [*self.filling(), self.choose_transactions(choice)]
        for goal, scene in (length // 2, self.definitions), (length, self.second_slot):
            while len(steps) < goal:
                steps += self.random.choices(list(scenes), list(scenes.values()))[0]()
            steps += scene()
        return steps
