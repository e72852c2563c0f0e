"""Compares the keyspace notifications of both servers."""

import re

from .arguments import SPREAD_KEYS
from .groups import ROUGH_KEY
from .servers import Mismatch, side_by_side
from .wire import command_text, leaves

# Notifications keep their order only within a slot. So each slot that is used gets a mark.
MARKS = [f"{{{x}}}mark".encode() for x in ("t", *SPREAD_KEYS)]


def key_and_event(channel, message):
    name = channel.split(b":", 1)[1]
    return (name, message) if channel.startswith(b"__keyspace") else (message, name)


def without_new_of_replaced(found):
    """See `differences`. Each event is there twice, for the key and for its name."""
    def replaces(event):
        return event.endswith(b"store") and event != b"restore" or event in (b"rename_to",
                                                                             b"copy_to")

    # By key, because a BITFIELD without effect may have just made `new` for another one.
    result, replaced = [], None
    for channel, event, key in reversed(found):
        if event not in (b"new", b"rename_from"):
            replaced = key if replaces(event) else None
        if event != b"new" or key != replaced:
            result.append((channel, event, key))
    return result[::-1]


class Notifications:
    def __init__(self, servers):
        self.servers = servers
        servers.ask("CONFIG", "SET", "notify-keyspace-events", "KEAn")
        self.subscribers = servers.another()
        self.subscribers.ask("PSUBSCRIBE", f"__key*@{servers.database}__:*")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.subscribers.__exit__()

    def read_up_to_marks(self, connection):
        found, missing = [], set(MARKS)
        while missing:
            _, _, channel, message = leaves(connection.read())
            key, event = key_and_event(channel, message)
            if key in MARKS:
                if event == b"del" and channel.startswith(b"__keyevent"):
                    missing.remove(key)
            elif key != ROUGH_KEY.encode():
                found.append((channel[:10], event, key))
        if self.servers.database == 0:
            found.sort(key=lambda x: re.sub(rb"\{(.)\}.*", rb"\1", x[2], flags=re.DOTALL))
        return without_new_of_replaced(found)

    def compare(self):
        """Those since the last call."""
        self.servers.ask("MSET", *(x for mark in MARKS for x in (mark, 1)))
        self.servers.ask("DEL", *MARKS)
        ours, theirs = map(self.read_up_to_marks, self.subscribers.connections)
        if ours == theirs:
            return
        at = next((i for i, (a, b) in enumerate(zip(ours, theirs)) if a != b),
                  min(len(ours), len(theirs)))
        first = [x[at] for x in (ours, theirs) if at < len(x)]
        texts = (", ".join(command_text(x[1:]) for x in found[max(at - 6, 0):at + 8:2])
                 for found in (ours, theirs))
        raise Mismatch(
            "event " + " ".join(x[1].decode() for x in first),
            f"notifications differ at {first}" + side_by_side(*texts) + "\n  after:"
            + self.servers.record.before([x[2] for x in first]))
