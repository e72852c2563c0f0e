#!/usr/bin/env python3
"""Records what real MySQL servers answer to the commands of mysql_VERSION_answers.txt, in place.

    cd build; SQL_MYSQL=yardsticks/mysql-8.4 ../tests/router/sql/protocol/record_mysql_answers.py

It starts a master and a slave of its own. The lines of the file:

    # TITLE                          begins a section
    = SERVER USER PASSWORD [tls]     a new connection; server 0 is the master
    > PAYLOAD                        a command; a unit test that lacks one prints its line
    < BYTES                          recorded: a whole answer, or a payload of the login
    : PAYLOAD                        recorded: what the client has sent in the login
"""

import contextlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[2]))

from integration.sql import mysql_client as mysql, server_kind as kind  # noqa: E402
from integration.sql.mariadb_group import MariadbGroup  # noqa: E402

PORT = 6798

OBJECTS = """
create user first identified by 'a', first_tls identified by 'a', empty_one,
  old identified with mysql_native_password by 'a', by_role identified by 'a',
  two identified by 'a', two@'10.0.0.%' identified by 'b';
create user safe identified by 'a' require ssl;
create role mighty; grant connection_admin on *.* to mighty; grant mighty to by_role;
use app;
create table guarded (v int);
delimiter //
create function enter() returns int no sql begin set @tenant = 1; return 1; end //
create function shift() returns int no sql begin set time_zone = '-03:00'; return 1; end //
create function nvl(x int) returns int no sql return x //
delimiter ;
create view shifting as select shift() as x;
create view plain as select any_value(v) as v from t;
"""


def escaped(data: bytes) -> str:
    return re.sub(rb"[^ -\[\]-~]| $", lambda x: b"\\%02x" % x[0][0], data).decode()


def unescaped(text: str) -> bytes:
    return re.sub(rb"\\(..)", lambda x: bytes([int(x[1], 16)]), text.encode())


class Recorder(mysql.Client):
    def __init__(self, port: int) -> None:
        super().__init__(port)
        self.packets: list[tuple[str, int, bytes]] = []

    def read(self) -> bytes:
        payload = super().read()
        self.packets.append(("<", (self.number - 1) % 256, payload))
        return payload

    def send(self, payload: bytes, number: int = 0) -> None:
        self.packets.append((":", number, payload))
        super().send(payload, number)

    def lines_of_login(self, user: str, password: str, tls: str = "") -> list[str]:
        self.log_in(user, password.strip("-"),
                    features=mysql.SESSION_TRACK | (mysql.TLS if tls else 0))
        if tls:
            del self.packets[1]  # The request for TLS.
        return [f"{mark} {escaped(payload)}".rstrip() for mark, _, payload in self.packets]

    def line_of_answer(self, payload: bytes) -> str:
        self.packets = []
        self.command(payload)
        return "< " + escaped(b"".join(len(x).to_bytes(3, "little") + bytes([number]) + x
                                       for _, number, x in self.packets[1:]))


def record(group: MariadbGroup, lines: list[str]) -> Iterator[str]:
    group.sql(0, "flush privileges")  # The server forgets who has logged in.
    with contextlib.ExitStack() as clients:
        for line in lines:
            if not line.startswith(("<", ":")):
                yield line
            if line.startswith("="):
                server, *login = line.split()[1:]
                client = clients.enter_context(
                    contextlib.closing(Recorder(group.ports[int(server)])))
                yield from client.lines_of_login(*login)
            elif line.startswith(">"):
                yield client.line_of_answer(unescaped(line[2:]))


@contextlib.contextmanager
def servers() -> Iterator[MariadbGroup]:
    native = ["--mysql-native-password=ON"] if kind.version() >= (8, 4) else []
    with MariadbGroup(PORT, slaves=1, options=native) as group:
        group.sql(0, OBJECTS)
        group.catch_up(1)
        yield group


def main() -> None:
    if not kind.IS_MYSQL:
        sys.exit("SQL_MYSQL must name the folder of a MySQL installation")
    file = HERE / f"mysql_{kind.version()[0]}.{kind.version()[1]}_answers.txt"
    with servers() as group:
        lines = list(record(group, file.read_text("ascii").splitlines()))
    file.write_text("\n".join(lines) + "\n", "ascii")


if __name__ == "__main__":
    main()
