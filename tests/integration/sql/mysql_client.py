"""A client of the MySQL protocol that returns all that a server says, so that two servers can be
compared. Drivers hide status flags, warnings and the descriptions of columns."""

import hashlib
import itertools
import socket
import ssl
import struct
import tempfile
import zlib

from integration.lib import run_program

# Capabilities. Those above 32 bits are MariaDB's.
FOUND_ROWS, WITH_DATABASE, COMPRESS, TLS = 2, 8, 32, 1 << 11
SESSION_TRACK, DEPRECATE_EOF = 1 << 23, 1 << 24
BULK, EXTENDED_METADATA = 1 << 34, 1 << 35
# Long flags, protocol 4.1, transactions, secure login, several statements and results, plugins.
BASIC = 4 | 1 << 9 | 1 << 13 | 1 << 15 | 1 << 16 | 1 << 17 | 1 << 18 | 1 << 19

AUTOCOMMIT, MORE_RESULTS, OUT_PARAMETERS, STATE_CHANGED = 2, 8, 0x1000, 0x4000
# No good index, no index, slow: they depend on the statistics and the speed of a server.
ABOUT_THE_PLAN = 0x10 | 0x20 | 0x800
LOST = [("lost",)]
NATIVE, SHA2 = b"mysql_native_password", b"caching_sha2_password"


class Reader:
    def __init__(self, data, at=0):
        self.data, self.at = data, at

    def take(self, count):
        self.at += count
        return self.data[self.at - count:self.at]

    def fixed(self, count):
        return int.from_bytes(self.take(count), "little")

    def number(self):
        first = self.fixed(1)
        return self.fixed({252: 2, 253: 3, 254: 8}[first]) if first > 251 else first

    def text(self):
        return self.take(self.number()) if self.has_more() else b""

    def until_zero(self):
        return self.take(self.data.index(0, self.at) + 1 - self.at)[:-1]

    def has_more(self):
        return self.at < len(self.data)


def masked(data, mask):
    return bytes(a ^ b for a, b in zip(data, itertools.cycle(mask)))


def proof(password, challenge, method=NATIVE):
    if not password:
        return b""
    if method == SHA2:
        key = hashlib.sha256(password.encode()).digest()
        return masked(key, hashlib.sha256(hashlib.sha256(key).digest() + challenge).digest())
    key = hashlib.sha1(password.encode()).digest()
    return masked(key, hashlib.sha1(challenge + hashlib.sha1(key).digest()).digest())


def encrypted(data, public_key):
    with tempfile.NamedTemporaryFile() as key:
        key.write(public_key)
        key.flush()
        return run_program("openssl", "pkeyutl", "-encrypt", "-pubin", "-inkey", key.name,
                           "-pkeyopt", "rsa_padding_mode:oaep", input=data, check=True, timeout=60,
                           text=False).stdout


def error_in(packet):
    return ("error", int.from_bytes(packet[1:3], "little"), packet[3:].decode("utf-8", "replace"))


class Client:
    """Each command returns a list with a tuple for each result."""

    def __init__(self, port, source="127.0.0.1", timeout=60):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout, (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.inflated = b""
        self.is_compressed = False
        self.number = self.features = self.id = 0
        self.challenge, self.method = b"", NATIVE
        self.login_steps = []  # "switch", "fast" and "full", as the server has asked.
        self.statements = {}
        self.awaits_ok = False  # MySQL does not announce the one after OUT parameters.
        self.database = (1, b"\0")  # The last report about it.

    def close(self):
        self.input.close()
        self.socket.close()

    # -- packets

    def read_exactly(self, count):
        data = self.input.read(count)
        if len(data) < count:
            raise ConnectionResetError
        return data

    def read_bytes(self, count):
        if not self.is_compressed:
            return self.read_exactly(count)
        while len(self.inflated) < count:
            header = Reader(self.read_exactly(7))
            data = self.read_exactly(header.fixed(3))
            self.inflated += zlib.decompress(data) if any(header.data[4:]) else data
        data, self.inflated = self.inflated[:count], self.inflated[count:]
        return data

    def read(self):
        header = self.read_bytes(4)
        self.number = (header[3] + 1) % 256
        return self.read_bytes(int.from_bytes(header[:3], "little"))

    def send(self, payload, number=0):
        packet = len(payload).to_bytes(3, "little") + bytes([number]) + payload
        if self.is_compressed:
            data = zlib.compress(packet, 1)
            packet = (len(data).to_bytes(3, "little") + bytes([number])
                      + len(packet).to_bytes(3, "little") + data)
        self.socket.sendall(packet)

    # -- answers

    def status_in(self, flags):
        return flags & ~ABOUT_THE_PLAN & ~(0 if self.features & SESSION_TRACK else STATE_CHANGED)

    def ok_in(self, packet):
        fields = Reader(packet, 1)
        result = {"rows": fields.number(), "id": fields.number(),
                  "status": self.status_in(fields.fixed(2)), "warnings": fields.fixed(2),
                  "info": fields.text(), "changes": []}
        changes = Reader(fields.text())
        while changes.has_more():
            result["changes"].append((changes.fixed(1), changes.text()))
        # After a statement that was prepared in another database, a server reports the present
        # one again.
        if self.database in result["changes"]:
            result["changes"].remove(self.database)
            result["status"] &= ~(0 if result["changes"] else STATE_CHANGED)
        self.database = next((x for x in result["changes"] if x[0] == 1), self.database)
        result["changes"].sort()
        return result

    def end_in(self, packet):
        if self.features & DEPRECATE_EOF:
            return self.ok_in(packet)
        warnings, status = struct.unpack("<HH", packet[1:5])
        return {"status": self.status_in(status) & ~STATE_CHANGED, "warnings": warnings}

    def read_columns(self, count):
        columns = [self.read() for _ in range(count)]
        if count and not self.features & DEPRECATE_EOF:
            self.awaits_ok = bool(int.from_bytes(self.read()[3:5], "little") & OUT_PARAMETERS)
        return columns

    def read_result(self):
        self.awaits_ok = False
        packet = self.read()
        if packet[0] == 255:
            return error_in(packet)
        if packet[0] == 0:
            return ("ok", self.ok_in(packet))
        columns, rows = self.read_columns(Reader(packet).number()), []
        while (packet := self.read())[0] < 254:
            rows.append(packet)
        if packet[0] == 255:
            return (*error_in(packet), rows)
        return ("rows", self.end_in(packet), rows, columns)

    def read_results(self):
        results = [self.read_result()]
        while results[-1][0] != "error" and (self.awaits_ok
                                             or results[-1][1]["status"] & MORE_RESULTS):
            results.append(self.read_result())
        return results

    def command(self, payload, read=None):
        try:
            self.send(payload)
            return (read or self.read_results)()
        except ConnectionError:
            return LOST

    # -- commands

    def log_in(self, user, password, database="", features=0, method=None, charset=45):
        """`method`: of the first proof, if not the one that the server names."""
        packet = self.read()
        if packet[0] == 255:
            return [error_in(packet)]
        greeting = Reader(packet, 1)
        greeting.until_zero()
        self.id, self.challenge = greeting.fixed(4), greeting.take(9)[:8]
        low, _, status, high, _, extended = struct.unpack("<HBHH7sI", greeting.take(18))
        self.challenge += greeting.take(13)[:12]
        self.method = method or greeting.until_zero()
        wanted = BASIC | features | (WITH_DATABASE if database else 0)
        self.features = wanted & (low | high << 16 | extended << 32)
        start = struct.pack("<IIB19xI", self.features & 0xffffffff, 1 << 24, charset,
                            self.features >> 32)
        if self.features & TLS:
            self.send(start, 1)
            self.begin_tls()
        self.send(start + self.names(user, password)
                  + (database.encode() + b"\0" if database else b"") + self.method + b"\0",
                  2 if self.features & TLS else 1)
        result = self.finish_login(password)
        self.is_compressed = bool(self.features & COMPRESS)
        return [("greeting", {"features": hex(self.features), "status": status}), *result]

    def begin_tls(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.input.close()
        self.socket = context.wrap_socket(self.socket)
        self.input = self.socket.makefile("rb")

    def names(self, user, password):
        first = proof(password, self.challenge, self.method)
        return user.encode() + b"\0" + bytes([len(first)]) + first

    def finish_login(self, password):
        self.login_steps = []
        while (packet := self.read())[0] not in (0, 255):
            if packet[0] == 254:
                self.login_steps.append("switch")
                request = Reader(packet, 1)
                self.method, self.challenge = request.until_zero(), request.take(20)
                self.send(proof(password, self.challenge, self.method), self.number)
            elif packet == b"\1\3":
                self.login_steps.append("fast")
            elif packet == b"\1\4":
                self.login_steps.append("full")
                self.send(password.encode() + b"\0" if self.features & TLS else b"\2", self.number)
            else:
                self.send(encrypted(masked(password.encode() + b"\0", self.challenge), packet[1:]),
                          self.number)
        return [error_in(packet) if packet[0] == 255 else ("ok", self.ok_in(packet))]

    def change_user(self, user, password, database):
        self.statements.clear()
        return self.command(
            b"\x11" + self.names(user, password) + database.encode() + b"\0\x2d\0" + self.method
            + b"\0", lambda: self.finish_login(password))

    def query(self, text):
        return self.command(b"\x03" + text.encode())

    def use(self, database):
        return self.command(b"\x02" + database.encode())

    def ping(self):
        return self.command(b"\x0e")

    def reset(self):
        self.statements.clear()
        return self.command(b"\x1f")

    def refresh(self):
        return self.command(b"\x07\x08")  # The cache of hosts.

    def prepare(self, name, text):
        """The server's number of the statement is left out of the result."""
        def read():
            packet = self.read()
            if packet[0] == 255:
                return [error_in(packet)]
            columns, parameters, warnings = struct.unpack("<HHxH", packet[5:12])
            self.statements[name] = packet[1:5]
            return [("prepared", self.read_columns(parameters), self.read_columns(columns),
                     warnings)]
        return self.command(b"\x16" + text.encode(), read)

    def execute(self, name, *numbers):
        if name not in self.statements:
            return []
        values = (bytes((len(numbers) + 7) // 8) + b"\1" + b"\x08\0" * len(numbers)
                  + struct.pack(f"<{len(numbers)}q", *numbers)) if numbers else b""
        return self.command(b"\x17" + self.statements[name] + b"\0\1\0\0\0" + values)

    def execute_bulk(self, name, *numbers):
        """Executes a statement with one parameter for each of the numbers."""
        if name not in self.statements or not self.features & BULK:
            return []
        return self.command(b"\xfa" + self.statements[name] + b"\x80\0\x08\0"
                            + b"".join(struct.pack("<xq", each) for each in numbers))

    def forget(self, name):
        if name not in self.statements:
            return []
        return self.command(b"\x19" + self.statements.pop(name), list)
