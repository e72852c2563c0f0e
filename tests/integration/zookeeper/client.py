"""A client of ZooKeeper's protocol that hides nothing, and shares no code with the port."""

import socket
import struct

from integration.lib import TIMEOUT

CREATE, DELETE, EXISTS, GET, SET, CHILDREN, SYNC, PING = 1, 2, 3, 4, 5, 8, 9, 11
CHILDREN2, CHECK, MULTI, CREATE2, REMOVE_WATCHES = 12, 13, 14, 15, 18
CONTAINER, AUTH, SET_WATCHES, SET_WATCHES2, ADD_WATCH, CLOSE = 19, 100, 101, 105, 106, -11
OPEN_ACL = [(31, "world", "anyone")]


class Long(int):
    pass


def jute(x):
    if isinstance(x, tuple):
        return b"".join(map(jute, x))
    if isinstance(x, list):
        return jute((len(x), *x))
    if isinstance(x, str):
        return jute(x.encode())
    if isinstance(x, bytes):
        return jute(len(x)) + x
    return struct.pack({bool: "?", Long: ">q"}.get(type(x), ">i"), -1 if x is None else x)


class Fields:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        result = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return result[0] if len(result) == 1 else result

    def text(self):
        size = self.take("i")
        return None if size < 0 else self.take(f"{size}s")

    def names(self):
        return sorted(self.text() for _ in range(self.take("i")))


class Session:
    def __init__(self, port, former=None, timeout_ms=40_000, zxid=0):
        self.port = port
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.events, self.zxid, self.sent, self.answered = [], zxid, 0, 0
        number, password = (former.id, former.password) if former else (0, bytes(16))
        self.socket.sendall(jute(jute((0, Long(zxid), timeout_ms, Long(number), password, False))))
        reply = self.message()
        _, self.timeout_ms, self.id = reply.take("iiq")
        self.password = reply.text()

    def disconnect(self):
        self.input.close()
        self.socket.close()

    def message(self):
        size = self.input.read(4)
        if not size:
            self.disconnect()
            raise ConnectionError(f"port {self.port} has closed the connection")
        return Fields(self.input.read(int.from_bytes(size, "big")))

    def send(self, *requests):
        self.socket.sendall(b"".join(jute(jute((self.sent + i, x)))
                                     for i, x in enumerate(requests, 1)))
        self.sent += len(requests)

    def reply(self):
        """The error and the body of the next reply. Collects the events before it."""
        while True:
            x = self.message()
            xid, zxid, error = x.take("iqi")
            if xid != -1:
                self.answered += 1
                assert xid in (self.answered, -2), (xid, self.answered)
                self.zxid = max(self.zxid, zxid)
                return error, x
            self.events.append((*x.take("ii"), x.text()))

    def ask(self, *request):
        self.send(request)
        return self.reply()

    def create(self, path, data=b"", mode=0):
        return self.ask(CREATE, path, data, OPEN_ACL, mode)[0]


def word(port, letters):
    """The answer to a four-letter word; empty if there is none."""
    try:
        with (socket.create_connection(("127.0.0.1", port), 5) as peer,
              peer.makefile(encoding="ascii") as answer):
            peer.sendall(letters.encode())
            return answer.read()
    except OSError:
        return ""
