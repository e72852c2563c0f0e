"""Generates queries whose answers a single server determines, apart from what `Step` names."""

import re
from dataclasses import dataclass, field
from decimal import Decimal

from integration.sql.server_kind import IS_MYSQL
from integration.sql.tables_data import SPLIT, TABLES, USERS, Column

MARK = re.compile("\x01(\\d+)\x02")


@dataclass
class Step:
    kind: str
    text: str
    # It is in the table of statements that are supported, so it must not be refused.
    is_supported: bool = False
    is_ordered: bool = False
    folded: tuple = ()  # The columns that may show any of several equal texts.
    writes: str = ""  # The table.
    is_in_one_slot: bool = False
    must_be_refused: bool = False
    has_several_failures: bool = False  # A server may name any of the rows that fail.
    has_varying_warnings: bool = False  # Their number depends on how many rows a server looks at.
    generates_ids: bool = False
    follows: bool = False  # It asks about the step before, and is left out unless that succeeded.
    undone_by: str = ""  # For DDL that fails in some slots only, and so leaves a stopped job.
    # How it is sent.
    data: bytes = b""
    parameters: list | None = None  # Of a prepared statement.
    parts: list = field(default_factory=list)  # The steps of a text with several statements.


@dataclass
class Source:
    """What follows FROM."""
    text: str
    columns: list  # With the names by which the query knows them.
    unique: list
    key: Column
    terms: list = field(default_factory=list)
    is_supported: bool = True


def renamed(column, alias):
    return Column(f"{alias}.{column.name}" if alias else column.name, column.definition,
                  column.kind, column.values, column.folds)


class Reads:
    def __init__(self, random):
        self.random = random
        self.values = []  # Texts have marks for them, which become literals or parameters.
        self.modes = "STRICT_TRANS_TABLES"
        self.encoding = "utf-8"  # In another one, the port does not know the slot of every text.
        self.has_database = True

    # -- pieces

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, share):
        return self.random.random() < share

    def some(self, choices, most):
        return self.random.sample(choices, self.random.randint(1, min(most, len(choices))))

    def literal(self, value):
        if value is None:
            return "null"
        if isinstance(value, bytes):
            return f"x'{value.hex()}'"
        if isinstance(value, float):
            return f"{value:.9e}"
        if isinstance(value, (int, Decimal)):
            return str(value)
        if "NO_BACKSLASH_ESCAPES" in self.modes:
            return "'" + value.replace("'", "''") + "'"
        return "'" + value.replace("\\", "\\\\").replace("'", self.pick("''", "\\'")) + "'"

    def mark(self, value):
        self.values.append(value)
        return f"\x01{len(self.values) - 1}\x02"

    def value(self, column):
        return self.mark(self.pick(*column.values))

    def name(self, table):
        if not self.has_database or self.chance(0.1):
            return self.pick("shop.{}", "`shop`.`{}`", "shop . {}").format(table)
        if "ANSI" in self.modes and self.chance(0.5):
            return f'"{table}"'
        return self.pick(table, table, f"`{table}`")

    def term(self, columns, depth=0):
        if depth < 2 and self.chance(0.2):
            left, right = self.term(columns, depth + 1), self.term(columns, depth + 1)
            return self.pick("({} or {})", "({} and {})", "(not ({} and {}))",
                             "({} xor {})").format(left, right)
        # A server compares these with a constant in one way if it uses an index, and in another
        # if it does not. Not every character exists in each character set.
        column = self.pick(*(x for x in columns if not re.match("float|bit", x.definition)))
        values = [x for x in column.values if not isinstance(x, str) or x.isascii()]
        a, b = self.mark(self.pick(*values)), self.mark(self.pick(*values))
        forms = ["{} = {}", "{} <> {}", "{} < {}", "{} >= {}", "{} <=> {}", "{} is null",
                 "{} is not null", "{} is not null", "{} in ({}, {})", "{} between {} and {}"]
        if column.kind == "text":
            forms += ["{} like 'a%'", "{} not like '%n'"]
        return self.pick(*forms).format(column.name, a, b)

    def where(self, source, *more):
        terms = [*source.terms, *more]
        if self.chance(0.4):
            terms.append(self.term(source.columns))
        self.random.shuffle(terms)
        return " where " + " and ".join(terms) if terms else ""

    def expression(self, columns):
        column = self.pick(*columns)
        forms = {"number": [("{} * 2.5", "number"), ("coalesce({}, 0)", "number"),
                            ("{} % 3", "number"), ("{} > 1", "number"),
                            ("case when {} > 1 then 'many' else 'few' end", "text")],
                 "text": [("lower({})", "text"), ("concat({}, '!')", "other"),
                          ("char_length({})", "number"), ("left({}, 1)", "text"),
                          ("coalesce({}, 'none')", "text"), ("hex({})", "other")],
                 "time": [("year({})", "number"), ("date({})", "time"),
                          ("date_format({}, '%Y-%m')", "other")],
                 "other": [("{} is null", "number")]}[column.kind]
        form, kind = self.pick(*forms)
        if self.chance(0.75) or (form.startswith("concat") and column.folds):
            return column
        return Column(form.format(column.name), "", kind, column.values if kind == column.kind
                      else (0, 1, 3), kind == "text" and (column.folds or "char(" in
                                                          column.definition[:5]))

    def group(self, source):
        """In a temporary table, MariaDB makes a number of a BIT."""
        return self.expression([x for x in source.columns if not x.definition.startswith("bit")])

    def limit(self):
        count = self.mark(self.pick(0, 1, 2, 5, 10, 1000))
        offset = self.mark(self.pick(0, 1, 3, 20))
        return self.pick(f" limit {count}", f" limit {count}", f" limit {offset}, {count}",
                         f" limit {count} offset {offset}")

    def direction(self):
        return self.pick("", "", " asc", " desc", " desc")

    # -- sources

    def table(self, table, alias=None):
        alias = self.pick("", "", "t") if alias is None else alias
        written = self.name(table.name) + (self.pick(" ", " as ") + alias if alias else "")
        prefix = alias or self.pick("", "", "", table.name, f"shop.{table.name}")
        return Source(written, [renamed(x, prefix) for x in table.columns],
                      [renamed(table.column(x), prefix).name for x in table.unique],
                      renamed(table.column(table.key or table.unique[0]), prefix))

    def join(self, left, how, right, condition, is_supported=True):
        a, b = self.table(TABLES[left], "a"), self.table(TABLES[right], "b")
        key = b.key if how == "right join" or TABLES[left].layout != "split" else a.key
        result = Source(f"{a.text} {how} {b.text}", a.columns + b.columns, a.unique + b.unique, key,
                        is_supported=is_supported)
        if how == ",":
            result.terms.append(condition)
        else:
            result.text += f" {condition}" if condition.startswith("using") else f" on {condition}"
        return result

    def supported_join(self):
        inner = self.pick("join", "inner join", ",", "straight_join")
        how = self.pick(inner, inner, "left join", "left outer join", "right join")
        if self.chance(0.15):
            source = self.join("users", "join", "orders", "a.id = b.user_id")
            third = self.table(TABLES["countries"], "c")
            source.text += f" {self.pick('join', 'left join')} {third.text} on c.iso = a.country"
            source.columns += third.columns
            return source
        return self.join(*self.pick(
            ("users", how, "orders", "a.id = b.user_id"),
            ("users", how, "orders", "b.user_id = a.id and b.qty > 1"),
            ("orders", how, "users", "(a.user_id = b.id)"),
            ("orders", self.pick("join", "left join"), "events", "using (user_id)"),
            ("labels", how, "labels", "a.label = b.label and a.n < b.n"),
            ("users", self.pick(inner, "left join"), "countries", "a.country = b.iso"),
            ("countries", self.pick(inner, "right join"), "users", "b.country = a.iso")))

    def doubtful_join(self):
        how = self.pick("join", ",", "left join", "right join")
        user = self.pick(*USERS)
        return self.join(*self.pick(
            ("users", how, "orders", "a.id = b.n"),
            ("users", how, "orders", "a.id = b.user_id + 1"),
            ("users", how, "orders", "(a.id = b.user_id or b.qty = 7)"),
            ("users", how, "orders", f"b.user_id = {user}"),
            ("users", how, "orders", f"a.id = {user} and b.user_id = {user}"),
            ("users", how, "orders", f"a.id = b.user_id and a.id = {user}"),
            ("users", how, "orders", f"a.id = b.user_id and b.user_id = {user}"),
            ("users", how, "users", "a.country = b.country"),
            ("users", how, "tickets", "a.id = b.id"),
            ("users", how, "labels", "cast(a.id as char) = cast(b.n as char)"),
            ("labels", how, "files", "a.label = b.digest"),
            ("countries", "left join", "users", "b.country = a.iso"),
            ("countries", "left join", "users", f"b.country = a.iso and b.id = {user}"),
            ("users", "right join", "countries", "a.country = b.iso"),
            ("users", how, "notes", "a.id = b.user_id"),
            ("users", how, "audit", "a.id = b.user_id"),
            ("notes", how, "audit", "a.id = b.id"),
            ("notes", how, "countries", "a.what = b.title"),
            ("audit", how, "countries", "a.what = b.title")), is_supported=False)

    def source(self):
        return self.supported_join() if self.chance(0.3) else self.table(self.pick(*SPLIT))

    # -- keys

    def has_key(self, key):
        value = self.value(key)
        return self.pick(f"{key.name} = {value}", f"{key.name}={value}", f"{value} = {key.name}")

    def has_keys(self, key):
        return f"{key.name} in ({', '.join(self.value(key) for _ in range(self.pick(1, 2, 3, 6)))})"

    def odd_value(self, key):
        """Another way to write a key, or something that only looks like one."""
        if key.kind == "number":
            digit = self.random.randint(1, 9)
            return self.pick(
                "'{0}'", "{0}.0", "{0}e0", "0{0}", "+{0}", "- -{0}", "-{0}", "0x0{0}", "({0})",
                "' {0}'", "'{0} '", "'0{0}'", "'{0}abc'", "'{0}.0'", "{0}.4", "{0}.5", "'{0}.5'",
                "{0} + 1", "{0}-1", "{0} * 2", "'1' '{0}'", "b'101'", "true", "false", "null", "-0",
                "''", "4294967301", "18446744073709551621", "abs(-{0})", "(select {0})",
                "{0} /* 1 */", "1 /*! + {0} */", "{0} /*!999999 + 1 */", "{0} -- 1\n", "{0}--1",
                "cast('{0}' as signed)", "_utf8mb4'{0}'", "x'3{0}'").format(digit)
        return self.pick(
            "'an' 'n'", '"ann"', "n'ann'", "_latin1'ann'", "_binary'ann'", "binary 'ann'", "0",
            "5", "05", "5.0", "x'616e6e'", "0x616e6e", "0x5", "b'1100001'", "_latin1 x'e9'",
            "_utf8mb4 x'c3a9'", "_utf16 x'0065'", "_utf8mb4'ANN' collate utf8mb4_general_ci",
            "'a\\%'", "'a\\nb'", "'\\a\\n\\n'", "'a\\0'", "concat('an', 'n')", "lower('ANN')",
            "null", "'ann                 '", "'twelve chars and more'", "'a'", "'A'")

    def odd_term(self, source):
        """Most of these do not confine a statement to the slot of the key in them."""
        key = source.key
        if self.chance(0.5):
            return self.pick("{} = {}", "{} = {}", "{} in ({})", "{} <=> {}",
                             "{1} = {0}").format(key.name, self.odd_value(key))
        return self.pick(
            "{k} = {a} or {k} = {b}", "{k} = {a} or {t}", "{t} or {t} and {k} = {a}",
            "{k} = {a} and {t} or {k} = {b}", "{k} = {a} xor {t}", "not {k} = {a}",
            "not ({k} = {a} and {t})", "!({k} = {a})", "{k} = {a} is not true", "{k} = {a} = 0",
            "0 = ({k} = {a})", "{k} = {a} && {t}", "({k} = {a}) || ({t})", "({k}) = ({a})",
            "(({k} = {a}) and ({t}))", "{k} not in ({a}, {b})", "{k} in ({a}, {b}) is false",
            "{k} in ({a}, null)", "{k} between {a} and {b}", "{k} >= {a}", "{k} != {a}",
            "{k} = {a} and {k} = {b}", "{k} = {k}", "({k}, 1) = ({a}, 1)",
            "({k}, 1) in (({a}, 1), ({b}, 1))",
            "case when {t} and {k} = {a} and 1 then 0 else 1 end",
            "if({t} and {k} = {a}, 0, 1)", "{k} = {a} /*! or {k} is not null */",
            "{k} = {a} /* or 1 */", "{k} = {a} # and 0\n or {k} = {b}",
            "1 between 0 and {k} = {a}" if key.kind == "number" else "{k} like {a}",
        ).format(k=key.name, a=self.value(key), b=self.value(key), t=self.term(source.columns))

    # -- queries on a source

    def rows(self, source, *terms):
        if self.chance(0.25):
            star = self.pick("*", "a.*") if source.unique[0].startswith("a.") else "*"
            return Step("", f"select {star} from {source.text}{self.where(source, *terms)}")
        items = [self.expression(source.columns).name + self.pick("", "", f" as c{i}")
                 for i in range(self.pick(1, 2, 4))]
        return Step("", f"select {', '.join(items)} from {source.text}{self.where(source, *terms)}")

    def ordered(self, source, *terms):
        shown = [self.expression(source.columns).name for _ in range(self.pick(1, 2, 3))]
        items = [f"{x} as c{i}" if self.chance(0.3) else x for i, x in enumerate(shown)]
        order = []
        for i in self.some(range(len(items)), 2):
            order.append(self.pick(items[i].split(" as ")[-1], str(i + 1),
                                   self.expression(source.columns).name))
        if self.chance(0.15):
            items, order = ["*"], [self.expression(source.columns).name]
        order = ", ".join(x + self.direction() for x in order + source.unique)
        return Step("", f"select {', '.join(items)} from {source.text}{self.where(source, *terms)} "
                        f"order by {order}{self.limit() if self.chance(0.6) else ''}",
                    is_ordered=True)

    def limited(self, source, *terms):
        """Without an order, only the number of rows is determined."""
        return Step("", f"select 1, 'x' from {source.text}{self.where(source, *terms)}"
                    + self.limit())

    def aggregate(self, source):
        """Its text, and whether it may give any of several equal texts."""
        column = self.expression(source.columns)
        number = self.expression([x for x in source.columns if x.kind == "number"])
        while number.kind != "number":
            number = self.expression(source.columns)
        if self.chance(0.3):
            return f"{self.pick('min', 'max')}({column.name})", column.folds
        return self.pick(
            "count(*)", "count(*)", "COUNT(1)", "count({0})", "count(distinct {0})", "sum({1})",
            "sum({1})", "avg({1})", "avg({1})", "coalesce(sum({1}), 0)", "count(*) + 1",
            "round(avg({1}), 1)", "sum({1}) / count(*)").format(column.name, number.name), False

    def aggregated(self, source, *terms):
        items = [self.aggregate(source) for _ in range(self.pick(1, 1, 2, 4))]
        having = f" having count(*) > {self.mark(self.pick(0, 10))}" if self.chance(0.1) else ""
        return Step("", f"select {', '.join(x for x, _ in items)} from {source.text}"
                        f"{self.where(source, *terms)}{having}",
                    folded=tuple(i for i, (_, folds) in enumerate(items) if folds))

    def distinct(self, source, *terms):
        items = [self.group(source) for _ in range(self.pick(1, 1, 2))]
        step = Step("", f"select distinct {', '.join(x.name for x in items)} from {source.text}"
                    + self.where(source, *terms),
                    folded=tuple(i for i, x in enumerate(items) if x.folds))
        if self.chance(0.5):
            step.is_ordered = True
            step.text += " order by " + ", ".join(x.name + self.direction() for x in items)
            step.text += self.limit() if self.chance(0.5) else ""
        return step

    def grouped(self, source, *terms):
        groups = [self.group(source) for _ in range(self.pick(1, 1, 2))]
        if self.chance(0.15):
            groups[0] = source.key
        shown = groups if self.chance(0.85) else []
        items = [(x.name, x.folds) for x in shown]
        items += [self.aggregate(source) for _ in range(self.pick(1, 2))] + [("count(*)", False)]
        names = [self.pick(x.name, x.name, f"c{i}", str(i + 1)) if shown else x.name
                 for i, x in enumerate(groups)]
        last = f"c{len(items) - 1}"
        listed = ", ".join(f"{x} as c{i}" if f"c{i}" in (*names, last) else x
                           for i, (x, _) in enumerate(items))
        text = (f"select {listed} from {source.text}{self.where(source, *terms)} "
                f"group by {', '.join(names)}")
        if self.chance(0.4):
            text += " having " + self.pick(
                "count(*) > {}", f"{last} <= {{}}", f"count({source.key.name}) <> {{}}",
                f"max({source.key.name}) is not null and {last} >= {{}}").format(
                    self.mark(self.pick(1, 2, 4)))
        is_ordered = self.chance(0.6)
        if is_ordered:
            order = [self.pick(last, "count(*)", f"min({source.key.name})")] * self.pick(0, 1)
            text += " order by " + ", ".join(x + self.direction() for x in order + names)
        # MariaDB sorts by the groups.
        if (is_ordered := is_ordered or not IS_MYSQL) and self.chance(0.4):
            text += self.limit()
        return Step("", text, is_ordered=is_ordered,
                    folded=tuple(i for i, (_, folds) in enumerate(items) if folds))

    def query(self, kind, source, *terms, shape=None):
        shape = shape or self.pick(self.rows, self.rows, self.ordered, self.aggregated,
                                   self.grouped, self.distinct)
        step = shape(source, *terms)
        step.kind, step.is_supported = kind, source.is_supported
        return step

    # -- kinds

    def read_with_key(self):
        source = self.source()
        step = self.query("read with the key", source, self.has_key(source.key))
        if self.chance(0.2):
            step.text += self.pick(" for update", " lock in share mode")
            step.is_supported &= self.encoding == "utf-8" or "label" not in source.key.name
        return step

    def read_of_one_row(self):
        """Few forms, so that a prepared statement is executed again for other slots."""
        table = self.pick(*SPLIT)
        return Step("read with the key", f"select * from shop.{table.name} where {table.key} = "
                    + self.value(table.column(table.key)), is_supported=True)

    def read_with_keys(self):
        source = self.source()
        return self.query("read with IN", source, self.has_keys(source.key))

    def read_without_key(self):
        kind, shape = self.pick(
            ("rows", self.rows), ("ORDER BY", self.ordered), ("ORDER BY", self.ordered),
            ("LIMIT", self.limited), ("aggregates", self.aggregated), ("DISTINCT", self.distinct),
            ("GROUP BY", self.grouped), ("GROUP BY", self.grouped))
        return self.query(f"read of all slots: {kind}", self.source(), shape=shape)

    def read_with_odd_key(self):
        source = self.table(self.pick(*SPLIT))
        term = self.odd_term(source)
        step = self.query("read with an odd key", source, term,
                          shape=self.pick(self.rows, self.rows, self.aggregated))
        step.is_supported = not re.search(r'/\*!|\(select|"', term)
        step.has_varying_warnings = True
        return step

    def read_of_other_table(self):
        table = TABLES[self.pick("countries", "notes", "audit")]
        return self.query(f"read of a table that is {table.layout}", self.table(table))

    def read_of_doubtful_join(self):
        source = self.doubtful_join()
        terms = [self.has_key(source.key)] if self.chance(0.3) else []
        return self.query("join across slots", source, *terms,
                          shape=self.pick(self.rows, self.aggregated, self.ordered))

    def fill(self, form):
        """{k} is one user, and {j} another."""
        user, other = (self.mark(x) for x in self.random.sample(range(1, 20), 2))
        return form.format(k=user, j=other, **{x: self.name(x) for x in TABLES})

    def rich_read_with_key(self):
        return Step("subqueries and the like with the key", self.fill(self.pick(
            "select id, (select sum(amount) from {orders} where user_id = {k}) from {users} "
            "where id = {k}",
            "select u.id, (select max(n) from {orders} o where o.user_id = u.id) from {users} u "
            "where u.id = {k}",
            "select name from {users} u where id = {k} and exists "
            "(select 1 from {orders} o where o.user_id = u.id and qty > 1)",
            "select n from {orders} where user_id = {k} and qty >= "
            "(select avg(qty) from {orders} where user_id = {k})",
            "select id from {users} where id = {k} and country in (select iso from {countries})",
            "select group_concat(n order by n desc separator ';') from {orders} "
            "where user_id = {k}",
            "select n, sum(qty) over (order by n), row_number() over (order by n desc) "
            "from {orders} where user_id = {k}",
            "select n from {orders} where user_id = {k} union "
            "select id from {users} where id = {k}",
            "select d.total from (select sum(qty) as total from {orders} where user_id = {k}) d",
            "with mine as (select n, qty from {orders} where user_id = {k}) select * from mine",
            "select qty, count(*) from {orders} where user_id = {k} group by qty with rollup",
            "select * from {orders} force index (primary) where user_id = {k} for update",
        )), is_supported=True)

    def read_from_global_table(self):
        return Step("read from a global table with the key", self.fill(self.pick(
            "select m.id, n from {members} m left join {orders} on user_id = m.id where m.id = {k}",
            "select id, n from {orders} right join {members} on user_id = friend "
            "where friend = {k}",
            "select id, flag, n from {members} left join {users} using (id) "
            "left join {orders} on user_id = id where id = {k}",
            "select m.id, n from (select * from {members} where id = {k} limit 1) m "
            "left join {orders} on m.id = user_id",
            "select (select count(*) from {orders} where user_id = m.id) from {members} m "
            "where id = {k}",
        )), is_supported=True)

    def counted_subquery(self):
        source = self.source()
        group, rows = self.group(source).name, f"from {source.text}{self.where(source)}"
        inner = self.pick(
            f"select distinct {group} as g {rows}", f"select 1 {rows} limit {self.mark(30)}",
            f"select count(*) as c {rows} group by {group} having count(*) > 3",
            f"select 1 from {source.text}{self.where(source, self.has_keys(source.key))}")
        return Step("EXISTS or COUNT(*) of a subquery", self.pick(
            "select exists ({}) as e", "select case when not exists({}) then 'no' end e",
            "select 1 from dual where exists ({})", "select count(*) from ({}) d",
            "select count(*) from ({}) d", "select count(1) as n from ({}) as d limit 1",
        ).format(inner), source.is_supported)

    def doubtful_read(self):
        kind, forms = self.pick(*DOUBTFUL_READS.items())
        form = self.pick(*forms)
        return Step(kind, self.fill(form), is_ordered=form.endswith(" "))


# A blank at the end says that the order of the rows is determined.
DOUBTFUL_READS = {
    "subquery across slots": (
        "select id from {users} where id in (select n from {orders})",
        "select id from {users} where id in (select user_id from {orders} where qty > 2)",
        "select id from {users} where id not in (select user_id from {orders} where qty > 2)",
        "select id from {users} where id in (select max(user_id) from {orders})",
        "select id from {users} where id = {k} and score > (select avg(score) from {users})",
        "select id, (select count(*) from {orders}) from {users} where id = {k}",
        "select id, (select count(*) from {orders} where user_id = {j}) from {users} "
        "where id = {k}",
        "select id, (select count(*) from {orders} o where o.user_id = u.id) from {users} u",
        "select id from {users} u where not exists (select 1 from {orders} where user_id = u.id)",
        "select id from {users} u where exists (select 1 from {events} where user_id = id)",
        "select id from {users} u where id = {k} and exists (select 1 from {users} where id > 20)",
        "select iso from {countries} where iso in (select country from {users})",
        "select iso, (select count(*) from {users} where country = iso) from {countries}",
        "select id from {notes} where user_id in (select id from {users})",
        "select (select count(*) from {users})",
        "select exists (select 1 from {orders} limit 60, 1)",
        "select count(score) from (select distinct score from {users}) d",
        "select count(*) from (select distinct qty, qty from {orders}) d",
        "select m.id, n from {members} m left join {orders} on user_id = friend where id = {k}",
        "select m.id, n from {members} m left join {orders} on user_id = id and id = {k}",
        "select m.id, n from {members} m left join {orders} on user_id = id "
        "where id = {k} or friend = {k}",
        "select id from {members} where friend not in (select user_id from {orders})",
        "select u.id, n from {users} u left join {members} m on friend = u.id "
        "left join {orders} on user_id <=> friend",
        "select count(*), sum(q) from (select qty as q from {orders} where n > 1) d",
        "select max(c) from (select count(*) as c from {orders} group by user_id) d",
        "select * from (select n as user_id, qty from {orders}) d where user_id = 2",
        "with users as (select 1 as id) select * from users",
        "with big as (select user_id from {orders} where qty > 2) select count(*) from big"),
    "window function without the key": (
        "select id, row_number() over (order by id) from {users}",
        "select user_id, n, sum(qty) over (partition by user_id order by n) from {orders}",
        "select id, count(*) over w from {users} where id in ({k}, {j}) window w as ()"),
    "GROUP_CONCAT without the key": (
        "select group_concat(id order by id) from {users}",
        "select user_id, group_concat(n order by n) from {orders} group by user_id",
        "select json_length(json_arrayagg(id)) from {users}"),
    "UNION without the key": (
        "select flag from {users} union select n from {orders}",
        "select id from {users} where id = {k} union all select id from {users} where id = {j}",
        "select id from {users} union all select 1",
        "(select id from {users} order by id limit 2) union all (select 0)",
        "select n from {orders} except select id from {users} where id = {k}"),
    "FOR UPDATE without the key": (
        "select id from {users} for update",
        "select id from {users} where id in ({k}, {j}) for update",
        "select n from {orders} order by user_id, n limit 1 lock in share mode "),
    "rare form of a merge": (
        "select bit_or(qty), bit_xor(qty), bit_and(qty) from {orders}",
        "select sum(distinct qty), avg(distinct qty), count(distinct n, qty) from {orders}",
        "select round(stddev_pop(n), 3), round(variance(n), 3) from {orders}",
        "select flag, count(*) from {users} group by flag with rollup",
        "select distinct count(*) from {orders} group by user_id",
        "select u.id, u.name, count(o.n) from {users} u left join {orders} o on o.user_id = u.id "
        "group by u.id order by 3 desc, 1 limit 7 ",
        "select id as flag, flag as id from {users} order by id, flag limit 9 ",
        "select id + 1 as x from {users} where id < 99 having x > 5 order by -x ",
        "select id from {users} order by name collate utf8mb4_bin, id ",
        "select id from {users} order by field(id, {k}, {j}) desc, id limit 4 ",
        "select id from {users} order by null",
        "select count(*) from {users} limit 1, 1",
        "select count(*), max(id), 'x', 2 + 2 from {users} where false",
        "select id from {users} order by id limit 3, 18446744073709551615 ",
        "select id from {users} order by id offset 2 rows fetch first 3 rows only ",
        "(select id from {users}) order by id desc limit 3 ",
        "select database(), count(*) from {users}",
        "select sql_no_cache high_priority count(*) from {users}",
        "select avg(qty / 7), sum(qty / 7), sum(amount / 3) from {orders}",
        "select sum(level), max(level + 0), min(born) + 0 from {users}"),
    "wrong query": (
        "select nothing from {users}", "select nothing from {users} where id = {k}",
        "select id from {users} order by nothing", "select id from {users} order by 2",
        "select n from {orders} a join {orders} b on a.user_id = b.user_id order by 1",
        "select id from {users} where count(*) > 1", "select * from shop.nothing",
        "select sum(nothing) from {users}", "select id from {users} where",
        "select count(*) from {users} group by 1", "select shop.nothing(id) from {users}"),
}
