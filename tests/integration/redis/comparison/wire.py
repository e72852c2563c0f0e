"""A client for RESP2 and RESP3 that keeps the type of each reply.

A reply is a pair: its first byte as text, and its value. That of an aggregate is a list of
replies; a map has names and values in turn. That of a null is None.
"""

import socket
import threading

AGGREGATES = frozenset("*%~>")
DEADLINE = 60  # Seconds for one reply.


def as_bytes(word):
    return word if isinstance(word, bytes) else str(word).encode("latin-1")


def is_error(reply):
    return reply[0] == "-"


def elements(reply):
    """Those of an aggregate; none of any other reply."""
    return (reply[1] or []) if reply[0] in AGGREGATES else []


def leaves(reply):
    """The values of all replies that are no aggregates, in order."""
    if reply[0] not in AGGREGATES:
        return [reply[1]]
    return [x for element in elements(reply) for x in leaves(element)]


def pairs(values):
    return list(zip(values[::2], values[1::2]))


def command_text(words):
    """As redis-cli reads it."""
    def quoted(word):
        if word and all(32 < x < 127 and x not in b"\"'\\" for x in word):
            return word.decode()
        return '"' + "".join(chr(x) if 32 <= x < 127 and x not in b'"\\' else f"\\x{x:02x}"
                             for x in word) + '"'

    return " ".join(quoted(as_bytes(x)) for x in words)


def reply_text(reply):
    kind, value = reply
    if isinstance(value, list):
        return f"{kind}[{', '.join(map(reply_text, value))}]"
    return kind + (repr(value)[1:] if isinstance(value, bytes) else str(value))


def encode(commands):
    return b"".join(b"*%d\r\n" % len(words)
                    + b"".join([b"$%d\r\n%s\r\n" % (len(x), x) for x in map(as_bytes, words)])
                    for words in commands)


class Connection:
    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), DEADLINE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = self.socket.makefile("rb")

    def close(self):
        self.reader.close()
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def send_meanwhile(self, data):
        """A server may read no further commands until its replies are read."""
        thread = threading.Thread(target=self.send, args=(data,), daemon=True)
        thread.start()
        return thread

    def ask(self, *words):
        self.send(encode([words]))
        return self.read()

    def read(self):
        line = self.reader.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the connection ended")
        kind, rest = chr(line[0]), line[1:-2]
        if kind in "$=":
            return kind, None if rest == b"-1" else self.reader.read(int(rest) + 2)[:-2]
        if kind in AGGREGATES:
            count = int(rest) * (2 if kind == "%" else 1)
            return kind, None if count < 0 else [self.read() for _ in range(count)]
        if kind == ":":
            return kind, int(rest)
        if kind not in "+-,#(_":
            raise ConnectionError(f"no reply of Redis: {line!r}")
        return kind, None if kind == "_" else rest
