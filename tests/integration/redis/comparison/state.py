"""Compares all that a database holds."""

from .servers import NAMES, Mismatch
from .wire import leaves, pairs

# For each type: the command that reads a value, and the one that scans it.
READERS = {
    b"string": (("GET",), (), None),
    b"hash": (("HGETALL",), (), "HSCAN"),
    b"list": (("LRANGE",), (0, -1), None),
    b"set": (("SMEMBERS",), (), "SSCAN"),
    b"zset": (("ZRANGE",), (0, -1, "WITHSCORES"), "ZSCAN"),
    b"stream": (("XINFO", "STREAM"), ("FULL", "COUNT", 0), None),
}
SCAN_CALLS_MAX = 20_000


def scan(connection, command, options):
    cursor, found = b"0", []
    for _ in range(SCAN_CALLS_MAX):
        reply = connection.ask(*command, cursor, "COUNT", 200, *options)
        cursor, *part = leaves(reply)
        if not cursor.isdigit():
            raise Mismatch(command[0], f"{command}: {reply}")
        found += part
        if cursor == b"0":
            return found
    raise Mismatch(command[0], f"{command} does not end")


def compare_scans(servers, command, options=()):
    ours, theirs = (scan(x, command, options) for x in servers.connections)
    if command[0] == "ZSCAN":  # Redis writes some scores differently in small sorted sets.
        ours, theirs = ([(x, float(y)) for x, y in pairs(found)] for found in (ours, theirs))
    elif command[0] == "HSCAN":
        ours, theirs = pairs(ours), pairs(theirs)
    for name, only in zip(NAMES, (set(ours) - set(theirs), set(theirs) - set(ours))):
        if only:
            raise Mismatch(command[0], f"{command} {options}: only {name} has {list(only)[:5]}")


def compare_value(servers, key):
    kind = servers.ask("TYPE", key)[1]
    before, behind, scanner = READERS[kind]
    servers.ask("PEXPIRETIME", key)
    servers.ask(*before, key, *behind)
    if scanner:
        compare_scans(servers, (scanner, key))


def compare_state(servers):
    servers.ask("DBSIZE")
    compare_scans(servers, ("SCAN",))
    compare_scans(servers, ("SCAN",), ("TYPE", "hash", "MATCH", "*[01]"))
    for key in leaves(servers.ask("KEYS", "*")):
        compare_value(servers, key)
