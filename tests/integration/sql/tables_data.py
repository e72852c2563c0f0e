"""The tables on which a sharded database is compared with a single server, and their values."""

from dataclasses import dataclass
from decimal import Decimal

from integration.sql.server_kind import either

SLOTS = 5
EXACT = either("utf8mb4_nopad_bin", "utf8mb4_0900_bin")
USERS = [*range(-2, 31), 2147483647, -2147483648]
LAST_KEPT_USER = 12  # The users from 1 to this one are never deleted.


@dataclass(frozen=True)
class Column:
    name: str
    definition: str
    kind: str  # "number" can be summed exactly. The others: "text", "time" and "other".
    values: tuple
    # Different values are equal in its collation, so a server may show any of them for a group.
    folds: bool = False


@dataclass(frozen=True)
class Table:
    name: str
    layout: str  # "split", "global", "apart" or "ordinary".
    columns: tuple
    unique: tuple  # The primary key.
    key: str = ""
    more: str = ""
    rows: int = 20  # At the beginning of a round.

    def column(self, name):
        return next(x for x in self.columns if x.name == name)

    def has_id(self):
        return "auto_increment" in self.columns[0].definition

    def others(self):
        return [x for x in self.columns if x.name not in (*self.unique, self.key)]

    def create(self):
        columns = ", ".join(f"{x.name} {x.definition}" for x in self.columns)
        return (f"create table {self.name} ({columns}, "
                f"primary key ({', '.join(self.unique)}){self.more}) default charset = utf8mb4")


def decimals(*texts):
    return (None, *map(Decimal, texts))


def integer(name, values, definition="int not null"):
    return Column(name, definition, "number", tuple(values))


def text(name, definition, values, folds=True):
    return Column(name, definition, "text", (None, *values), folds)


WORDS = ("ann", "Ann", "ANN", "ann ", "bob", "Bob  ", "rené", "RENE", "", " ", "zoe", "_x", "10",
         "9", "o'k", 'q"t', "a\\b", "null", "tab\t")
# In GBK, the second byte of the first one is a backslash.
WIDE_WORDS = (*WORDS, "縗", "жук", "ЖУК")
LABELS = ("ann", "Ann", "ann ", "", "5", "05", "5.0", "é", "e", "縗", "😀", "o'k", "a\\b", "a%",
          "a\\%", "a\nb", "x;y", "twelve chars")
BYTES = (b"", b"a", b"A", b"a ", b"a\0", b"\0", b"\xff\xfe", b"\xc3\xa9", b"'\\", b"5", b"\x05")
COUNTRIES = ("de", "fr", "cn", "us", "br", "jp")

TABLES = {x.name: x for x in (
    Table("users", "split", (
        integer("id", USERS),
        text("name", "varchar(20) collate utf8mb4_general_ci", WIDE_WORDS),
        text("city", "varchar(20) character set latin1", WORDS),
        text("code", "char(6) collate utf8mb4_bin", (*WIDE_WORDS, "😀"), folds=False),
        text("country", "char(2) character set ascii", (*COUNTRIES, "DE", "xx")),
        Column("born", "date", "time", (None, "1999-12-31", "2000-02-29", "1000-01-01",
                                        "2024-06-01", "9999-12-31")),
        Column("level", "enum('low', 'High', 'mid', '1')", "other", (None, "low", "High", "mid")),
        Column("score", "decimal(10, 3)", "number",
               decimals("0", "1.5", "-1.5", "0.001", "33.333", "9999999.999", "10")),
        Column("photo", "varbinary(8)", "other", (None, *BYTES)),
        integer("flag", (0, 1, 1, -128, 127), "tinyint not null default 1"),
    ), ("id",), "id", rows=26),
    Table("orders", "split", (
        integer("user_id", USERS),
        integer("n", range(1, 7)),
        text("status", "varchar(10) collate utf8mb4_unicode_ci", ("new", "NEW", "new ", "paid",
                                                                  "Paid", "sént", "sent")),
        Column("amount", "decimal(30, 10)", "number",
               decimals("0.1", "0.2", "19.99", "-5", "100", "12345678901234567.0123456789")),
        integer("qty", (0, 1, 2, 3, 7, 65535), "smallint unsigned not null default 0"),
        # Sums of these are exact in any order.
        Column("ratio", "double", "number", (None, 0.0, 0.25, -1.5, 1024.125, 3.0)),
        Column("weight", "float", "other", (None, 0.1, 1e-7, 16777216.0, 1.2345678, 1.2345679e20)),
        Column("placed", "datetime(3)", "time", (
            None, "2024-01-01 00:00:00", "2024-01-01 00:00:00.001", "2023-12-31 23:59:59.999")),
        Column("stamp", "timestamp null", "time", (
            None, "2024-03-31 01:30:00", "2001-09-09 01:46:40", "2024-03-30 23:00:00")),
        text("note", "text character set utf16", WIDE_WORDS),
    ), ("user_id", "n"), "user_id",
        ", key (status), foreign key (user_id) references users (id) on delete cascade", rows=70),
    Table("labels", "split", (
        Column("label", f"varchar(12) collate {EXACT} not null", "text", LABELS),
        integer("n", range(1, 4)),
        integer("big", (None, 0, 1, 2**63, 2**64 - 1, 2**53 + 1), "bigint unsigned"),
        text("word", "varchar(8) character set gbk", ("ann", "ANN", "縗", "中", "文", "")),
        Column("tags", "set('x', 'b', 'a')", "other", (None, "", "x", "a", "x,a", "b")),
        Column("took", "time(2)", "other", (None, "-01:00:00", "00:00:00.5", "100:00:00",
                                            "20:00:00")),
    ), ("label", "n"), "label", rows=30),
    Table("files", "split", (
        Column("digest", "varbinary(4) not null", "other", BYTES),
        integer("n", range(1, 4)),
        Column("body", "blob", "other", (None, *BYTES)),
        Column("bits", "bit(10)", "other", (None, 0, 1, 48, 1023)),
        Column("made", "year", "other", (None, 1901, 2024, 2155)),
        integer("padded", (None, 1, 42, 123456), "int(5) zerofill"),
    ), ("digest", "n"), "digest"),
    Table("events", "split", (
        integer("id", range(1, 60), "bigint not null auto_increment"),
        integer("user_id", USERS),
        text("what", "varchar(20)", WORDS),
    ), ("id",), "user_id", ", key (user_id)"),
    Table("tickets", "split", (
        integer("id", range(1, 60), "bigint unsigned not null auto_increment"),
        text("what", "varchar(20)", WORDS),
    ), ("id",), "id", rows=8),
    Table("countries", "global", (
        Column("iso", "char(2) character set ascii not null", "text", COUNTRIES),
        text("title", "varchar(20)", WORDS),
        Column("rate", "decimal(4, 2)", "number", decimals("0.19", "0.07", "1")),
    ), ("iso",), rows=5),
    Table("members", "global", (
        integer("id", range(1, 20)), integer("friend", (None, *range(1, 9)), "bigint"),
    ), ("id",), rows=15),
    Table("notes", "ordinary", (
        integer("id", range(1, 20)), integer("user_id", USERS), text("what", "varchar(20)", WORDS),
    ), ("id",), rows=10),
    Table("audit", "apart", (
        integer("id", range(1, 20)), integer("user_id", USERS), text("what", "varchar(20)", WORDS),
    ), ("id",), rows=10))}
SPLIT = [x for x in TABLES.values() if x.layout == "split"]
# Statements create, change and drop these. Their key is `k`.
CHANGING = {"extra": "split", "extra_global": "global", "extra_apart": "apart",
            "extra_ordinary": "ordinary"}
