"""Generates sessions of SQL clients, and the order in which their commands run.

One command runs at a time, so none may wait for another session. Therefore each session has a
*place*, and locks only the row, the table and the name of its place. A session is *heavy* if it
may have state that needs a connection of its own. Only a few are, and the others have to share
the remaining connections.
"""

import itertools
import re
from dataclasses import dataclass

from integration.sql import mysql_client as mysql
from integration.sql.server_kind import IS_MYSQL, either

HEAVY, LIGHT = 4, 12  # Sessions at a time.
PASSWORD = "a"
ELSEWHERE = "127.0.0.9"

ACCOUNTS = f"""
create role rw; grant all on secret.* to rw;
create user app identified by 'a', adm identified by 'a', two identified by 'a',
  two@'127.0.0.1' identified by 'a', loc@'127.0.0.1' identified by 'a',
  rem@'{ELSEWHERE}' identified by 'a';
grant all on app.* to app, two@'127.0.0.1', loc@'127.0.0.1', rem@'{ELSEWHERE}';
grant all on app2.* to app; grant all on `own\\_%`.* to app; grant rw to app;
grant select on app.* to two; grant all on *.* to adm;
"""

DATA = f"""
set sql_mode = '', autocommit = 1;
drop database if exists secret; drop database if exists app2; drop database if exists app;
create database secret; create table secret.s (x int); insert into secret.s values (7);
create database app2; create table app2.w (x int); insert into app2.w values (2);
create database app; use app;
create table w (x int); insert into w values (1);
create table o (a int); insert into o values (1), (2), (3);
create table cfg (tz varchar(9)); insert into cfg values ('+03:00');
create table j (a json, u {either("uuid", "binary(16)")}); insert into j values ('{{"k":1}}', null);
create table log (id int auto_increment primary key, v int);
create table kv (k int primary key, v int, t varchar(4));
insert into kv values {", ".join(f"({k}, 0, 'é')" for k in range(HEAVY + LIGHT + 1))};
create table sales (tenant int, amount int); insert into sales values (1, 10), (1, 20), (2, 5);
create table traced (v int);
create trigger trace before insert on traced for each row set @traced = new.v;
{either("create sequence s;", "")}
create table guarded (v int);
{"".join(f"create table locked{place} (v int);" for place in range(HEAVY))}
delimiter //
create function tenant() returns int no sql return @tenant //
create function enter(x int) returns int no sql begin set @tenant = x; return x; end //
create function take(name text) returns int no sql return get_lock(name, 0) //
create function last_id() returns int no sql return last_insert_id() //
create function note(x int) returns int deterministic
  begin insert into log (v) values (x); return x; end //
create procedure add_row(x int) insert into log (v) values (x) //
create procedure hold(name text) do get_lock(name, 0) //
create procedure zone() set time_zone = '+05:00' //
create procedure scratch()
  begin drop temporary table if exists o; create temporary table o (a int); end //
create trigger guard before insert on guarded for each row select new.v into @guarded //
create function shift() returns int no sql begin set time_zone = '-03:00'; return 1; end //
create procedure twice(out x int) begin select 1; select x from w; set x = 2; end //
delimiter ;
create view mine as select * from sales where tenant = tenant();
create view of_mine as select sum(amount) as total from mine;
create view plain as select * from sales;
create view shifting as select shift() as x;
"""

# What differs from the defaults, on all servers.
PROFILES = [
    {},
    {"autocommit": "0"},
    {"sql_mode": "'NO_BACKSLASH_ESCAPES'", "time_zone": "'+02:00'"},
    {"init_connect": "'set time_zone = \"+08:00\"'"}]

SETTINGS = [
    "set time_zone = '+08:00'", "set time_zone = default", "set names latin1",
    "set names utf8mb4 collate utf8mb4_bin", "set character_set_results = null",
    "/*!80000 set time_zone = '+00:00' */", "/*!40101 set time_zone = '-01:00' */",
    "/*M!999999 set time_zone = '+09:00' */", "set time_zone = (select tz from cfg)",
    "set div_precision_increment = @@div_precision_increment + 1",
    "set div_precision_increment = 8", "set div_precision_increment = 2",
    "set group_concat_max_len = @@div_precision_increment + 4",
    "set sql_mode = 'NO_BACKSLASH_ESCAPES'", "set sql_mode = 'ANSI_QUOTES,PIPES_AS_CONCAT'",
    "set sql_mode = concat(@@sql_mode, ',ONLY_FULL_GROUP_BY')", "set sql_mode = default",
    "set auto_increment_increment = 5", "set sql_select_limit = 2", "set lc_messages = 'de_DE'",
    "set @@session.lc_time_names = 'fr_FR', foreign_key_checks = 0", "set sql_safe_updates = 1",
    "set session transaction isolation level read committed", "set net_write_timeout = 600",
    "set time_zone = 'nowhere'", "set div_precision_increment = 99", "set no_such_thing = 1",
    "use app", "use app2", "use secret"]

READS = [
    "select 1", "do 1", "select x from w", "select database(), current_user(), user()",
    "select @@time_zone, from_unixtime(86400), 1 / 3, monthname('2020-02-02') from w",
    "select from_unixtime(86400), x / 3, monthname('2020-02-02'), 'a' = 'A' from w",
    "select @@div_precision_increment, @@group_concat_max_len, @@sql_mode, "
    + either("@@tx_isolation", "@@transaction_isolation"),
    "select @@character_set_client, @@collation_connection, @@autocommit"
    + either(", @@in_transaction", ""),
    "select @@global.read_only", "show variables like 'read_only'", "select current_role()",
    "select * from app.kv order by k", "select * from app.log order by id desc limit 3",
    "select group_concat(amount order by amount) from app.plain", "select * from app.j",
    "select count(*) from app.o", "select * from secret.s", "show create table app.w",
    "select 'C:\\', 1 -- '", "select \"x\" from w", "select 'a' || 'b' from w",
    "with a as (select x from w) select * from a", "(select x from w) union select 5 order by 1",
    "select last_insert_id()", "select connection_id() = {id} as same",
    "select count(*) from information_schema.processlist where id = connection_id()",
    "select * from no_such_table", "selec 1", "select (select a from app.o)", ""]

WRITES = [
    "insert into app.log (v) values ({n})", "insert into app.log (v) values ({n}), (1), (2)",
    "insert into app.log values (-{serial}, {n})", "insert into app.kv values ({place}, 0, '')",
    "update app.kv set v = {n} where k = {place}", "update app.kv set v = v where k = {place}",
    "update app.kv set t = 'too long' where k = {place}",
    "update ignore app.kv set t = 'too long' where k = {place}",
    "select v from app.kv where k = {place} for update"]

# Commands that belong together. A text is a query, and a tuple a method of the client.
LIGHT_PHRASES = [
    ["insert into app.log (v) values ({n})", "insert into app.log values (-{serial}, 0)", "do 1",
     "select last_insert_id()"],
    ["select last_insert_id({n})", "select x from app.w", "select last_insert_id()"],
    ["update app.kv set v = v + 1 where k = {place}", "select row_count()"],
    ["select sql_calc_found_rows * from app.o order by a limit 1", "select found_rows()"],
    ["select x / 0, cast('1x' as signed) from app.w", "show warnings", "select @@warning_count"],
    ["select * from app.missing", "show errors"],
    ["select get_lock('brief', 0), release_lock('brief')"],
    ["select is_free_lock('place{other}')"],
    [("prepare", "a", "select x, x / 3 from w"), ("execute", "a"), "use app2", ("execute", "a")],
    [("prepare", "b", "select v from app.kv where k = ?"), ("execute", "b", 1)],
    [("prepare", "c", "insert into app.log (v) values (?)"), ("execute", "c", 3),
     ("execute_bulk", "c", 4, 5, 6), "select last_insert_id()"],
    [("prepare", "d", "select 'a' || 'b', \"x\" from app.w"), "set sql_mode = 'ANSI'",
     ("execute", "d")],
    [("prepare", "e", "set time_zone = '+04:00'"), ("execute", "e"), "select @@time_zone"],
    [("prepare", "f", "select * from missing")],
    [("execute", "a")], [("execute", "b", 2)], [("execute", "c", 7)], [("forget", "a")],
    [("ping",)], [("use", "app2")], [("use", "app")], [("use", "missing")], [("refresh",)],
    ["kill 2000000000"]]

HEAVY_PHRASES = [
    ["begin"], ["commit"], ["commit"], ["rollback"], ["set autocommit = 0"], ["set autocommit = 1"],
    ["start transaction read only", "select sum(v) from app.kv", "select sum(v) from app.kv",
     "insert into app.log (v) values (0)", "commit"],
    ["start transaction with consistent snapshot", "select sum(v) from app.kv", "commit and chain"],
    ["set transaction read only", "begin", "update app.kv set v = 1 where k = {place}", "commit"],
    ["begin", "savepoint p", "insert into app.log (v) values ({n})", "rollback to p", "commit"],
    [("prepare", "g", "begin"), ("execute", "g"), ("execute", "a"), "select @@time_zone"],
    ["set @tenant = {tenant}", "select sum(amount) from app.mine", "select * from app.of_mine"],
    ["select app.enter({tenant})", "select @tenant"], ["select app.tenant(), @a, @traced"],
    ["select @a := x from app.w", "select @a"], ["select x into @a from app.w", "select @a + 1"],
    ["set @a = 5", "set sql_mode = 'NO_BACKSLASH_ESCAPES'", ("ping",), "select 'C:\\', @a"],
    ["insert into app.traced values ({n})", "select @traced"],
    ["select app.take('place{place}')", "select app.take('place{place}')"],
    ["select app.take('place{other}'), release_lock('place{other}')"],
    ["select get_lock('place{place}', 0)"], ["select release_lock('place{place}')"],
    ["select release_all_locks()"], ["call app.hold('place{place}')"],
    ["lock tables app.locked{place} write", "select * from app.w", "unlock tables"],
    ["do 1; lock tables app.locked{place} write"], ["unlock tables"],
    # The variable keeps the connection. Otherwise the port may answer with an error.
    ["set @a = 1", "select next value for app.s", "select previous value for app.s",
     "select lastval(app.s)"],
    ["insert into app.log (v) values ({n})", "select app.last_id()"],
    ["call app.add_row({n})", "do 1", "select last_insert_id()"], ["select app.note({n})"],
    ["call app.zone()", "select from_unixtime(86400) from app.w"],
    ["call app.twice(@a)", "select @a"],
    [("prepare", "h", "call app.twice(?)"), ("execute", "h", 0)],
    ["set sql_auto_is_null = 1", "insert into app.log (v) values ({n})",
     "select v from app.log where id is null"],
    ["create temporary table app.o (a int)", "select count(*) from app.o"],
    ["set statement max_statement_time = 50 for create temporary table app.o (a int)",
     "select count(*) from app.o"],
    ["call app.scratch()", "select count(*) from app.o"], ["drop temporary table if exists app.o"],
    ["select 1 / 0", "get diagnostics @a = number", "select @a"],
    ["select sql_calc_found_rows a from app.o limit 0", "set @a = found_rows()", "select @a"],
    ["prepare p from 'select x from w'", "use app2", "execute p"], ["execute p"],
    ["execute immediate 'set time_zone = \\'+06:00\\''", "select @@time_zone"],
    ["set timestamp = 1000000000", "select now() from app.w"],
    ["set rand_seed1 = {n}, rand_seed2 = 2", "select rand() from app.w"],
    ["set role rw", "select * from secret.s"], ["set role none"],
    ["select 1; set time_zone = '+07:00'; select * from missing; select 2"],
    ["create database own_{serial}", "use own_{serial}", "select 1", "drop database own_{serial}",
     "select database()"],
    [("reset",), "select @a, @@time_zone, last_insert_id(), current_role()"],
    # A server lets the next user keep the role, and the port does not.
    ["set role none", ("change_user", "app", PASSWORD, "app2"),
     "select @a, @@time_zone, database()"]]

# MySQL reports changes late, and gives other counts.
if IS_MYSQL:
    LIGHT_PHRASES += [
        ["update app.kv set v = v where k = {place}", "select found_rows()"],
        ["select a from app.o", "do 1", "select found_rows()"],
        ["set names utf8", "show warnings"], ["table app.w"], ["set character set latin1"],
        ["select x from app.w where x in (table app.w)"],
        ["select any_value(x), regexp_like('a', 'A') from app.w"]]
    HEAVY_PHRASES += [
        ["select * from app.shifting", "select from_unixtime(86400) from app.w"],
        ["select * from app.shifting", "set div_precision_increment = 3", "select @@time_zone"],
        ["insert into app.guarded values ({n})", "do 1", "select @guarded"],
        ["select /*+ set_var(time_zone = '+11:00') */ from_unixtime(86400) from app.w",
         "select from_unixtime(86400) from app.w"],
        ["commit", "select @@session_track_gtids, @@session_track_schema"]]

# A server reports their settings with a later answer, and the port does not.
REPORTED_LATE = re.compile("shifting|set_var")

# They take long.
RARE_PHRASES = [
    # A server goes on with its own character set, and the port with that of the login.
    ["set role none", ("change_user", "app", "wrong", "app"), "set names utf8mb4",
     "select current_user()"],
    [("prepare", "i", "select x from app.w /* {padding} */"), ("execute", "i")],
    ["select length('{padding}') as size from app.w"],
    [either("select seq, repeat('x', 100) from app.seq_1_to_3000",
            "select repeat('x', 100) from app.kv a, app.kv b, app.kv c")]]


@dataclass(frozen=True)
class Session:
    number: int
    place: int
    user: str
    source: str
    database: str
    features: int

    def __str__(self):
        return f"#{self.number}"


@dataclass(frozen=True, eq=False)
class Step:
    session: Session
    action: str  # A method of the client, or "end".
    arguments: tuple = ()

    def __str__(self):
        shown = self.arguments
        if self.action == "log_in":
            shown = (self.session.user, self.session.source, self.session.database,
                     hex(self.session.features))
        name = "" if self.action == "query" else self.action + " "
        return f"{self.session}: {name}{', '.join(map(str, shown))}"


class Generator:
    def __init__(self, chance):
        self.chance = chance
        self.serials = itertools.count(1)

    def session(self, place, profile):
        pick = self.chance
        user, source = pick.choices(
            [("app", "127.0.0.1"), ("adm", "127.0.0.1"), ("app", ELSEWHERE), ("two", ELSEWHERE),
             ("two", "127.0.0.1"), ("loc", ELSEWHERE), ("rem", ELSEWHERE), ("rem", "127.0.0.1")],
            [80, 8, 2, 2, 2, 1, 2, 1])[0]
        # It sees the address of the node, and draws the error for an unknown account.
        if IS_MYSQL:
            user, source = user.replace("rem", "loc"), "127.0.0.1"
        features = sum(each for each in (
            mysql.FOUND_ROWS, mysql.COMPRESS, mysql.SESSION_TRACK, mysql.BULK,
            mysql.EXTENDED_METADATA) if pick.random() < 0.4)
        if "init_connect" in profile:  # A server reports its changes later, and the port never.
            features &= ~mysql.SESSION_TRACK
        return Session(next(self.serials), place, user, source,
                       pick.choice(["app", "app", "app", ""]),
                       features if pick.random() < 0.3 else 0)

    def phrase(self, is_heavy):
        pick = self.chance
        kind = pick.choices([SETTINGS, READS, WRITES, LIGHT_PHRASES, HEAVY_PHRASES, RARE_PHRASES],
                            [15, 30, 10, 20, 70 * is_heavy, 0.2 * is_heavy])[0]
        chosen = pick.choice(kind)
        return [chosen] if isinstance(chosen, str) else chosen

    def steps_of(self, session, profile):
        is_heavy = session.place < HEAVY
        yield Step(session, "log_in")
        if "autocommit" in profile and not is_heavy:
            yield Step(session, "query", ("set autocommit = 1",))
        for _ in range(self.chance.randint(1, 30)):
            values = {"n": self.chance.randrange(1, 100), "tenant": self.chance.randint(1, 2),
                      "serial": next(self.serials), "place": session.place,
                      "other": self.chance.randrange(HEAVY), "id": "{id}", "padding": "{padding}"}
            phrase = self.phrase(is_heavy)
            if session.features & mysql.SESSION_TRACK and REPORTED_LATE.search(str(phrase)):
                continue
            for each in phrase:
                action, *arguments = ("query", each) if isinstance(each, str) else each
                yield Step(session, action, tuple(
                    x.format(**values) if isinstance(x, str) else x for x in arguments))
        ends = ["quit", "close", "kill {id}", "/* job 7 */ kill connection {id}"]
        yield Step(session, "end", tuple(self.chance.choices(ends, [10, 5, 1, 1])))

    def history(self, length, profile):
        """Steps of many sessions. Heavy ones get half of them."""
        places = range(HEAVY + LIGHT)
        weights = [LIGHT if place < HEAVY else HEAVY for place in places]
        running, steps = {}, []
        while len(steps) < length:
            place = self.chance.choices(places, weights)[0]
            if place not in running:
                running[place] = self.steps_of(self.session(place, profile), profile)
            for step in itertools.islice(running[place], self.chance.randint(1, 4)):
                steps.append(step)
                if step.action == "end":
                    del running[place]
        unfinished = {step.session: step.action != "end" for step in steps}
        return steps + [Step(x, "end", ("quit",)) for x, is_open in unfinished.items() if is_open]
