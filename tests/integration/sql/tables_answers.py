"""Sends generated steps, and reduces answers to what a single server determines."""

import re
import struct
import unicodedata
from decimal import Decimal

from integration.sql import mysql_client as mysql
from integration.sql.server_kind import IS_MYSQL

REFUSED = 1235
# Errors that one row of a write causes.
ROW_ERRORS = {1048, 1062, 1264, 1265, 1292, 1364, 1365, 1366, 1406, 1451, 1452, 1690}
SYNTAX_ERROR = 1064
STOPPED = ". The job has stopped"
GBK = (28, 87)
# In the binary protocol. Values of all other types begin with their length.
SIZES = {1: 1, 2: 2, 3: 4, 4: 4, 5: 8, 8: 8, 9: 4, 13: 2}
NAMES = ("catalog", "schema", "table", "real table", "name", "real name")
MAY_COPY_ROWS = re.compile("distinct|group by|order by")
OUTER_JOIN = re.compile("(left|right)( outer)? join")
# Of a deprecated word, or of a column that is NULL in several rows.
MYSQL_WARNS_ONCE = re.compile(
    r"sql_calc_found_rows|sql_no_cache|= values\(|\bvalues? ?\(.*\), ?\(", re.DOTALL)
TRANSACTION_STATE, STATE_HAS_CHANGED = 5, 0x4000
# Flags of keys, AUTO_INCREMENT, GROUP BY, and of a missing default.
ABOUT_THE_PLAN = 2 | 4 | 8 | 0x200 | 0x1000 | 0x4000 | 0x8000
NOT_NULL, BLOB, BINARY, ENUM_OR_SET = 1, 0x10, 0x80, 0x900
INTEGERS = (1, 2, 3, 8, 9)
REALS = (4, 5)
NUMBERS = (*INTEGERS, *REALS, 246)
TEXTS = range(249, 255)


def counted(data):
    return bytes([len(data)]) + data  # All values are short.


def parameter(value):
    """Its type and its bytes. `bytes` is a text, and `bytearray` is binary."""
    if value is None:
        return b"\x06\0", b""
    if isinstance(value, int):
        if -2**31 <= value < 2**31 and value % 2:
            return b"\x03\0", struct.pack("<i", value)
        return b"\x08\x80" if value >= 2**63 else b"\x08\0", struct.pack("<Q", value % 2**64)
    if isinstance(value, float):
        return b"\x05\0", struct.pack("<d", value)
    if isinstance(value, Decimal):
        return b"\xf6\0", counted(str(value).encode())
    return b"\xfc\0" if isinstance(value, bytearray) else b"\xfd\0", counted(bytes(value))


class Session(mysql.Client):
    """Prepares each text once, and closes the oldest statements."""

    STATEMENTS_MAX = 40

    def __init__(self, port, user, password, database="", features=0):
        super().__init__(port, timeout=120)
        self.types = {}
        try:
            answer = self.log_in(user, password, database, features)
            if answer[-1][0] != "ok":
                raise ConnectionError(answer)
        except OSError:
            self.close()
            raise

    def text(self, data):
        return self.command(b"\x03" + data)

    def prepare_bytes(self, data):
        """Returns nothing if it is prepared already."""
        if data in self.statements:
            return []
        if len(self.statements) > self.STATEMENTS_MAX:
            self.forget(next(iter(self.statements)))
        self.types.pop(data, None)

        def read():
            packet = self.read()
            if packet[0] == 255:
                return [mysql.error_in(packet)]
            columns, parameters = struct.unpack("<HH", packet[5:9])
            self.statements[data] = packet[1:5]
            return [("prepared", len(self.read_columns(parameters)), self.read_columns(columns))]
        return self.command(b"\x16" + data, read)

    def execute_with(self, data, values):
        """As drivers do, it sends the types only when they change."""
        body = b""
        if values:
            nulls = sum(1 << i for i, x in enumerate(values) if x is None)
            types, contents = (b"".join(x) for x in zip(*map(parameter, values)))
            body = (nulls.to_bytes((len(values) + 7) // 8, "little")
                    + (b"\0" if self.types.get(data) == types else b"\1" + types) + contents)
            self.types[data] = types
        return self.command(b"\x17" + self.statements[data] + b"\0\1\0\0\0" + body)

    def values(self, text):
        """The rows of a query that must succeed."""
        result, = self.query(text)
        if result[0] != "rows":
            raise RuntimeError(f"{text}: {result}")
        return [text_row(x) for x in result[2]]


def is_refusal(result):
    return result[:2] == ("error", REFUSED)


def in_other_words(data):
    """Equal queries that avoid known faults of MariaDB 10.11."""
    # DISTINCT can ignore a column whose expression is repeated in ORDER BY.
    if data.startswith(b"select distinct"):
        yield b"set statement optimizer_switch = 'table_elimination=off' for " + data
    # With an index, an integer column finds 10 for '9.5'. RAND() rules the index out.
    if (numbers := re.sub(rb"'(\d\.5)'", rb"(\1 + 0 * rand())", data)) != data:
        yield numbers
    if (numbers := re.sub(rb" in \((\d\.[45])\)", rb" in (\1 + 0 * rand())", data)) != data:
        yield numbers


def column_in(packet, may_be_copied, has_outer_join=False):
    fields = mysql.Reader(packet)
    result = {name: fields.text() for name in NAMES}
    result["extended"] = packet[fields.at:-13]
    result.update(zip(("charset", "length", "type", "flags", "decimals"),
                      struct.unpack("<HIBHB", packet[-12:-2])))
    if may_be_copied and has_outer_join:  # A server may turn it into an inner one.
        result["flags"] &= ~NOT_NULL
    return without_plan(result) if may_be_copied else result


def without_plan(column):
    """Leaves out what depends on whether a server copies the rows into a temporary table."""
    column["flags"] &= ~(ABOUT_THE_PLAN | (BINARY if column["type"] in NUMBERS else 0))
    if not column["real table"]:  # An expression.
        column["real name"] = b""
        if column["type"] in TEXTS:
            column.update(type="text", decimals=0, length=min(column["length"], 0xffff),
                          flags=column["flags"] & ~(ENUM_OR_SET | BLOB))
        if column["type"] in (*INTEGERS, *REALS):
            column["length"] = 0
    return column


def text_row(packet):
    fields, result = mysql.Reader(packet), []
    while fields.has_more():
        result.append(fields.take(1) and None if packet[fields.at] == 251 else fields.text())
    return tuple(result)


def binary_row(packet, columns):
    fields = mysql.Reader(packet, 1)
    nulls = fields.fixed((len(columns) + 9) // 8) >> 2
    return tuple(None if nulls >> i & 1 else fields.take(SIZES[x["type"]]) if x["type"] in SIZES
                 else fields.text() for i, x in enumerate(columns))


def folded(value, column):
    """The same for all texts of the data that are equal in some collation."""
    if value is None:
        return None
    try:
        text = value.decode("gbk" if column["charset"] in GBK else "utf-8")
    except UnicodeDecodeError:
        text = value.decode("latin-1")
    letters = unicodedata.normalize("NFKD", text.replace("\0", ""))
    letters = letters.replace("ren?", "rene")  # In a character set without accents.
    return "".join(x for x in letters if not unicodedata.combining(x)).lower().rstrip(" ").encode()


def in_any_order(rows):
    return sorted(rows, key=lambda row: [(x is not None, x) for x in row])


def reduced(result, step, features):
    """A dictionary that is equal for all answers that a single server may give."""
    plan = MAY_COPY_ROWS.search(step.text), OUTER_JOIN.search(step.text)
    if result[0] == "error":
        code, text = result[1:3]
        if step.has_several_failures and code in ROW_ERRORS:
            return {"error": "of a row"}
        text = re.sub(r"#sql-[\w-]+", "#sql", text)  # The name of a temporary table.
        text = re.sub(r"at row \d+", "at a row", text)  # It counts within a slot.
        text = text.split(STOPPED)[0]
        return {"error": code, "text": text[:6] if code == SYNTAX_ERROR else text}
    if result[0] == "prepared":
        return {"parameters": result[1],
                "columns": [column_in(x, *plan) for x in result[2]]}
    if result[0] == "lost":
        return {"error": "the connection has ended"}
    answer = dict(result[1])
    if IS_MYSQL and result[0] == "ok":
        # MySQL reports the state of a transaction at its boundaries, even if nobody has asked.
        answer["changes"] = [x for x in answer.get("changes", []) if x[0] != TRANSACTION_STATE]
        answer["status"] &= ~(0 if answer["changes"] else STATE_HAS_CHANGED)
    if step.has_varying_warnings or (IS_MYSQL and MYSQL_WARNS_ONCE.search(step.text)):
        del answer["warnings"]
        answer["info"] = re.sub(rb"Warnings: \d+", b"", answer.get("info", b""))
    if features & mysql.FOUND_ROWS and "on duplicate key" in step.text:
        # A slot with one row gives the same answer for a new row as for an unchanged one.
        answer["info"] = re.sub(rb"Duplicates: \d+", b"", answer["info"])
    if result[0] == "rows":
        columns = answer["columns"] = [column_in(x, *plan) for x in result[3]]
        if IS_MYSQL and step.kind.startswith("EXISTS"):  # It takes this flag from the subquery.
            columns[0]["flags"] &= ~NOT_NULL
        rows = [text_row(x) if step.parameters is None else binary_row(x, columns)
                for x in result[2]]
        rows = [tuple(folded(x, columns[i]) if i in step.folded else x for i, x in enumerate(row))
                for row in rows]
        answer["values"] = rows if step.is_ordered else in_any_order(rows)
    return answer


def difference(single, port):
    """Lines that say how two reduced answers differ."""
    if single.keys() != port.keys():
        return [f"single: {single!s:.400}", f"port:   {port!s:.400}"]
    lines = []
    for name, ours in single.items():
        theirs = port[name]
        if ours == theirs:
            continue
        if name == "columns" and len(ours) == len(theirs):
            lines += [f"column {a['name']}, {x}: single {a[x]}, port {b[x]}"
                      for a, b in zip(ours, theirs) for x in a if a[x] != b[x]][:6]
        elif name == "values":
            first = next((i for i, (a, b) in enumerate(zip(ours, theirs)) if a != b),
                         min(len(ours), len(theirs)))
            lines += [f"{side} {len(rows)} rows, from {first} on: {rows[first:first + 4]!s:.400}"
                      for side, rows in (("single:", ours), ("port:  ", theirs))]
        else:
            lines.append(f"{name}: single {ours!s:.400}, port {theirs!s:.400}")
    return lines
