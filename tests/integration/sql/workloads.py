"""Generated transactions for clients that run at the same time, and the invariants that a single
server keeps under them at each isolation level. sql_concurrency_test.py runs them.

A workload has several forms of an operation. Its rows carry tokens, so that the end shows what
has become of each transaction.
"""

import collections
import itertools
import random
from collections.abc import Callable, Iterator
from typing import Any

from integration.sql import mysql_client as mysql
from integration.sql.server_kind import either
from integration.sql.tables_answers import REFUSED, SYNTAX_ERROR, Session, text_row

DUPLICATE, DEADLOCK, LOST, UNKNOWN_TYPE = 1062, 1213, 2013, 4161
LAYOUT = ["members --global", "tags --global", *(f"{x} --key user_id" for x in (
    "accounts", "entries", "profiles", "orders", "tickets", "marks"))]
ID = "id bigint auto_increment primary key"
TABLES = {
    "accounts": f"{ID}, user_id int, balance int",
    "entries": "user_id int, token bigint, account int, amount int",
    "users": "user_id int primary key, visits int",
    "members": "user_id int primary key, visits int",
    "profiles": "user_id int primary key, visits int",
    "orders": f"{ID}, user_id int, token bigint, key (user_id)",
    "tickets": f"{ID}, user_id int, token bigint",
    "tags": f"{ID}, name int unique, state int",
    "marks": "user_id int, token bigint, primary key (user_id, token)",
    "notes": "user_id int, token bigint primary key"}
DEFINITIONS = [
    *(f"create table {name} ({columns})" for name, columns in TABLES.items()),
    "create procedure roll_back() rollback",
    "create procedure begin_anew() begin rollback; start transaction; end",
    "create procedure handle_error() begin declare exit handler for sqlexception rollback; "
    "signal sqlstate '45000'; end",
    "create procedure do_commit() commit"]

Rows = list[tuple[int, ...]]


class Failure(Exception):
    def __init__(self, code: int, text: str) -> None:
        super().__init__(f"{code} {text}")
        self.code = code


class Client:
    """Logs in when it needs to. Errors raise Failure."""

    def __init__(self, port: int, level: str, seed: str) -> None:
        self.port, self.level, self.random = port, level, random.Random(seed)
        self.connected: Session | None = None
        self.sent: list[str] = []  # By the present operation.
        self.needs_new_session = False  # After this operation.

    def close(self) -> None:
        if self.connected:
            self.connected.close()
        self.connected, self.needs_new_session = None, False

    def log_in(self) -> None:
        self.connected = Session(self.port, "app", "a", "shop")
        try:
            self.run(f"set session transaction isolation level {self.level}")
        except Failure:
            self.close()
            raise

    def command(self, name: str, send: Callable[[Session], Any]) -> Any:
        try:
            if not self.connected:
                self.log_in()
            self.sent.append(name)
            results = send(self.connected)
        except ConnectionError as why:
            raise Failure(LOST, str(why)) from None
        if results == mysql.LOST:
            raise Failure(LOST, "the connection has ended")
        if results[-1][0] == "error":
            raise Failure(*results[-1][1:3])
        return results[-1]

    def run(self, text: str) -> Any:
        return self.command(text, lambda x: x.query(text))

    def rows(self, text: str) -> Rows:
        return [tuple(map(int, text_row(x))) for x in self.run(text)[2]]

    def write(self, text: str, *values: int) -> Any:
        """Prepares it or not, by chance."""
        filled = text.replace("?", "{}").format(*values)
        if self.random.random() < 0.7:
            return self.run(filled)
        self.command(f"(prepare) {text}", lambda x: x.prepare_bytes(text.encode()) or [("ok",)])
        return self.command(f"(execute) {filled}", lambda x: x.execute_with(text.encode(), values))

    def fails(self, text: str, *codes: int) -> None:
        try:
            self.run(text)
        except Failure as why:
            if why.code not in codes:
                raise
        else:
            raise Failure(0, f"success instead of error {codes[0]}")

    def begin(self, several: bool = False) -> None:
        how = self.random.choice(["begin", "begin", "start transaction", "set autocommit = 0"])
        self.needs_new_session |= several or "autocommit" in how
        if several:
            self.run("set @troupe_transactions = 'several'")
        self.run(how)


class Workload:
    """One instance serves all clients of a round, which begins with empty tables."""

    forms: list[str]
    refusable: list[str] = []  # The other forms must never be refused.
    operations = 30  # In a round.
    waits = False

    def __init__(self, seed: str, has_kills: bool) -> None:
        """A kill may cut a commit of several groups in two, so such rounds have none."""
        self.has_kills = has_kills
        forms = [x for x in self.forms + self.refusable if not (has_kills and "several" in x)]
        self.order = random.Random(seed).sample(forms, len(forms))
        self.tokens = itertools.count()
        # How many rows a token may have, and the statements that say so.
        self.fates: dict[int, tuple[set[int], list[str]]] = {}

    def filling(self) -> list[str]:
        return []

    def form_of(self, token: int) -> str:
        return self.order[token % len(self.order)]

    def operate(self, client: Client, form: str, token: int) -> None:
        raise NotImplementedError

    def violations(self, reader: Client) -> Iterator[str]:
        raise NotImplementedError

    def commit(self, client: Client, token: int, rows: int, text: str = "commit") -> Any:
        self.fates[token] = {0, rows}, client.sent
        try:
            result = client.write(text) if text.startswith("insert") else client.run(text)
        except Failure as why:
            if why.code in (REFUSED, DEADLOCK, DUPLICATE):
                self.fates[token] = {0}, client.sent
            raise
        self.fates[token] = {rows}, client.sent
        return result

    def wrong_fates(self, reader: Client, *tables: str) -> Iterator[str]:
        found = collections.Counter(
            token for x in tables for token, in reader.rows(f"select token from {x}"))
        for token, (counts, sent) in self.fates.items():
            if found[token] not in counts:
                yield f"{found[token]} rows instead of {sorted(counts)} after: {'; '.join(sent)}"


class Bank(Workload):
    """Transfers keep the total. They compute in the client, so a lost lock loses an update."""

    forms = ["by key", "by id", "relative", "several users"]
    refusable = ["two users"]
    ACCOUNTS, BALANCE = range(2, 18), 1000  # A user has two.

    def filling(self) -> list[str]:
        return ["insert into accounts (id, user_id, balance) values "
                + ", ".join(f"({x}, {x // 2}, {self.BALANCE})" for x in self.ACCOUNTS)]

    def operate(self, client: Client, form: str, token: int) -> None:
        first, second = client.random.sample(self.ACCOUNTS, 2)
        amount = client.random.randrange(1, 100)
        changes = {first: -amount, second if "users" in form else first ^ 1: amount}
        client.begin(several="several" in form)
        for account, change in sorted(changes.items()):
            where = f"id = {account}"
            if form != "by id":
                where += f" and user_id = {account // 2}"
            if form == "relative":
                client.write(f"update accounts set balance = balance + ? where {where}", change)
            else:
                (old,), = client.rows(f"select balance from accounts where {where} for update")
                client.write(f"update accounts set balance = ? where {where}", old + change)
            client.write("insert into entries (user_id, token, account, amount) "
                         "values (?, ?, ?, ?)", account // 2, token, account, change)
        if client.random.random() < 0.2:
            client.write("rollback")
        else:
            self.commit(client, token, 2)

    def violations(self, reader: Client) -> Iterator[str]:
        yield from self.wrong_fates(reader, "entries")
        balances = dict(reader.rows("select id, balance from accounts"))
        if sum(balances.values()) != len(self.ACCOUNTS) * self.BALANCE:
            yield f"the total is {sum(balances.values())}"
        entries = dict(reader.rows("select account, sum(amount) from entries group by account"))
        for account, balance in balances.items():
            if balance != self.BALANCE + entries.get(account, 0):
                yield f"account {account} has {balance} after entries of {entries.get(account)}"


class OneOrder(Workload):
    """Three clients take a lock for the same user, and insert an order if there is none."""

    LOCKS = {
        "own slot": "select visits from profiles where user_id = {} for update",
        "other slot": "select visits from profiles where user_id = {1} for update",
        "ordinary": "select visits from users where user_id = {} for update",
        "global": "select visits from members where user_id = {} for update",
        "several, by a write": "update users set visits = visits + 1 where user_id = {}"}
    forms = list(LOCKS)
    operations = 75
    USERS = 100  # Further users share these locks.

    def filling(self) -> list[str]:
        rows = ", ".join(f"({x}, 0)" for x in range(2 * self.USERS))
        return [f"insert into {x} (user_id, visits) values {rows}"
                for x in ("users", "members", "profiles")]

    def form_of(self, token: int) -> str:
        return super().form_of(token // 3)

    def operate(self, client: Client, form: str, token: int) -> None:
        user = token // 3
        client.begin(several="several" in form)
        client.run(self.LOCKS[form].format(user % self.USERS, user % self.USERS + self.USERS))
        is_first = client.rows(f"select count(*) from orders where user_id = {user}") == [(0,)]
        if is_first:
            client.write("insert into orders (user_id, token) values (?, ?)", user, token)
        self.commit(client, token, int(is_first))

    def violations(self, reader: Client) -> Iterator[str]:
        yield from self.wrong_fates(reader, "orders")
        for user, count in reader.rows("select user_id, count(*) from orders group by user_id"):
            form = self.form_of(3 * user)
            # A kill can end a lock in one group while the commit in another is on its way.
            if count > 1 and (form == "own slot" or not self.has_kills):
                yield f"user {user} has {count} orders with the lock '{form}'"


class Ids(Workload):
    """Clients give ids just above the highest one, while others have theirs generated."""

    forms = ["one row", "three rows", "NULL", "in a transaction", "given", "given"]
    operations = 105
    waits = True  # A given id waits for the statements that have it.

    def __init__(self, seed: str, has_kills: bool) -> None:
        super().__init__(seed, has_kills)
        self.reported: dict[int, int] = {}  # The first id of each token.

    def operate(self, client: Client, form: str, token: int) -> None:
        columns, row = "user_id, token", f"{client.random.randrange(100)}, {token}"
        if form == "given":
            (given,), = client.rows("select coalesce(max(id), 0) from tickets")
            given += client.random.randrange(1, 8)
            columns, row = f"id, {columns}", f"{given}, {row}"
        elif form == "NULL":
            columns, row = f"id, {columns}", f"null, {row}"
        count = 3 if form == "three rows" else 1
        text = f"insert into tickets ({columns}) values " + ", ".join([f"({row})"] * count)
        if form == "in a transaction":
            client.begin()
            result = client.write(text)
            self.commit(client, token, count)
        else:
            result = self.commit(client, token, count, text)
        self.reported[token] = result[1]["id"]

    def violations(self, reader: Client) -> Iterator[str]:
        yield from self.wrong_fates(reader, "tickets")
        tokens = collections.defaultdict(list)
        for number, token in reader.rows("select id, token from tickets"):
            tokens[number].append(token)
        for number, owners in tokens.items():
            if len(owners) > 1:
                yield f"the id {number} is in rows of {[self.form_of(x) for x in sorted(owners)]}"
        for token, number in self.reported.items():
            if token not in tokens[number]:
                yield f"the reported id {number} is not that of the row"


class Copies(Workload):
    """Writes to a global table whose result depends on their order. The test compares the copies,
    because only it can reach them."""

    WRITES = {
        "insert": "insert into tags (name, state) values ({0}, 1)",
        "update all": "update tags set state = (state * 3 + {0}) % 1009",
        "update some": "update tags set state = state + 1 where state % 2 = 1",
        "delete": "delete from tags where state % 7 = {1} % 7",
        "join": "update tags a join tags b on b.id = a.id + 1 set a.state = a.state + 1 "
                "where b.state % 2 = 1",
        "subquery": "update tags set state = state + 3 where id in "
                    "(select n from (select id - 1 as n from tags where state % 3 = 1) x)",
        "upsert": "insert into tags (name, state) values (-{1}, 1) "
                  "on duplicate key update state = state + 5",
        "replace": "replace into tags (name, state) values (-{1}, {0})"}
    forms = [*WRITES, "insert", "insert", "commit", "rollback"]

    def operate(self, client: Client, form: str, token: int) -> None:
        if form in self.WRITES:
            client.write(self.WRITES[form].format(token, client.random.randrange(1, 8)))
            return
        client.begin()
        for each in client.random.sample(list(self.WRITES), 2):
            self.operate(client, each, token)
        client.run(form)

    def violations(self, reader: Client) -> Iterator[str]:
        for token, in reader.rows("select name from tags where name >= 0"):
            if self.form_of(token) == "rollback":
                yield f"the row {token} was rolled back"


class Endings(Workload):
    """A transaction ends in each possible way. Then the client asks for the opposite, which must
    find nothing to do."""

    ROLLBACKS = ["rollback", "rollback work and chain", "rollback to savepoint first"]
    HIDDEN_ROLLBACKS = [
        "/*!50000 rollback */", "do 1; rollback", "call roll_back()", "call begin_anew()",
        "call handle_error()", "prepare s from 'rollback'; execute s", *either(
            ["execute immediate 'rollback'", "begin not atomic rollback; end",
             "set statement max_statement_time = 100 for rollback"], [])]
    COMMITS = ["commit", "commit and chain", "begin"]
    HIDDEN_COMMITS = ["call do_commit()", "drop table if exists absent",
                      *either(["execute immediate 'commit'"], [])]
    # A server cannot parse these, so they do not commit.
    MISTAKES = ["create table absent (a intt)", "alter table marks ad x int", "commit now",
                "start transaction now", "lock tables notes wriet"]
    forms = [*ROLLBACKS, *COMMITS, "disconnect", "reset", "change user", "failed insert"]
    refusable = HIDDEN_ROLLBACKS + HIDDEN_COMMITS + MISTAKES
    operations = 2 * len(forms + refusable)

    def operate(self, client: Client, form: str, token: int) -> None:
        several = not self.has_kills and client.random.random() < 0.4
        users = client.random.sample(range(100), 3 if several else 1)
        client.begin(several)
        client.needs_new_session |= form in ("reset", "change user") or "prepare" in form
        if "savepoint" in form:
            client.run("savepoint first")
        if client.random.random() < 0.3:
            client.run("select visits from users where user_id = 199")
        for user in users:
            client.write("insert into marks (user_id, token) values (?, ?)", user, token)
        if several:
            client.write("insert into notes (user_id, token) values (0, ?)", token)

        if form == "failed insert":
            rows = [(x + 100, token) for x in users[1:]] + [(users[0], token)]
            client.fails(f"insert into marks (user_id, token) values {str(rows)[1:-1]}", DUPLICATE)
            form = "commit"
        if form in self.COMMITS + self.HIDDEN_COMMITS:
            self.commit(client, token, len(users) + several, form)
            client.run("rollback")
        else:
            self.roll_back(client, form)
            client.run("commit")

    def roll_back(self, client: Client, form: str) -> None:
        if form == "disconnect":
            client.close()
        elif form == "reset":
            client.command(form, Session.reset)
        elif form == "change user":
            client.command(form, lambda x: x.change_user("app", "a", "shop"))
        elif form in self.MISTAKES:
            client.fails(form, SYNTAX_ERROR, UNKNOWN_TYPE)
            client.run("rollback")
        else:
            client.run(form)

    def violations(self, reader: Client) -> Iterator[str]:
        return self.wrong_fates(reader, "marks", "notes")


WORKLOADS = [Bank, OneOrder, Ids, Copies, Endings]
