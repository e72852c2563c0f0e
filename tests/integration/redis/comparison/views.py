"""What is compared of a reply. That is all of it, with its types, except for what is random, timed
or unordered in Redis too, and for what `differences` lists."""

from .forms import name_of
from .groups import ROUGH_KEY
from .wire import AGGREGATES, DEADLINE, elements, pairs

ENCODINGS = {b"int": "string", b"embstr": "string", b"raw": "string", b"quicklist": "list",
             b"stream": "stream", b"listpack": "other", b"hashtable": "other", b"intset": "other",
             b"skiplist": "other"}


class Near:
    """A time that the two servers have taken at different moments."""

    def __init__(self, value, per_second):
        self.value = value
        self.tolerance = DEADLINE * per_second

    def __eq__(self, other):
        return isinstance(other, Near) and abs(self.value - other.value) <= self.tolerance

    def __repr__(self):
        return "a time"  # Sorting must not depend on it.


def near(reply, per_second=1000):
    kind, value = reply
    return (kind, Near(value, per_second)) if kind == ":" and value >= 0 else reply


def shape(reply):
    """Types and sizes."""
    kind, value = reply
    if value is None or kind == "-":
        return reply
    return kind, [shape(x) for x in value] if kind in AGGREGATES else "any"


def kind_only(reply):
    return (reply[0], "any") if elements(reply) else shape(reply)


def unordered(reply):
    return (reply[0], sorted(reply[1], key=repr)) if elements(reply) else reply


def unordered_pairs(reply):
    if not elements(reply):
        return reply
    return reply[0], [x for pair in sorted(pairs(reply[1]), key=lambda x: repr(x[0])) for x in pair]


def canonical(reply):
    """Sorts the maps and sets of RESP3, at any depth."""
    kind, value = reply
    if kind not in AGGREGATES or not value:
        return reply
    reply = kind, [canonical(x) if x[0] in AGGREGATES else x for x in value]
    return unordered_pairs(reply) if kind == "%" else unordered(reply) if kind == "~" else reply


def with_elements(reply, change):
    return (reply[0], change(reply[1])) if elements(reply) else reply


def scanned(reply):
    return with_elements(reply, lambda parts: [(x[0], "any") for x in parts])


def pending_entries(reply):
    """Each has an id, perhaps a consumer, a time and a count."""
    def entry(parts):
        return [*parts[:-2], near(parts[-2]), parts[-1]] if len(parts) >= 3 else parts

    return with_elements(reply, lambda entries: [with_elements(x, entry) for x in entries])


def stream_facts(reply):
    """For XINFO: a map, or an array of maps."""
    if elements(reply) and reply[1][0][0] in AGGREGATES:
        return reply[0], [stream_facts(x) for x in reply[1]]
    views = {b"idle": near, b"seen-time": near, b"radix-tree-keys": shape,
             b"radix-tree-nodes": shape, b"groups": stream_facts, b"consumers": stream_facts,
             b"pending": pending_entries}
    return with_elements(reply, lambda parts: [
        x for name, value in pairs(parts) for x in (name, views.get(name[1], canonical)(value))])


def encoding(reply):
    return reply[0], ENCODINGS.get(reply[1], reply[1])


def clock(reply):
    return with_elements(reply, lambda x: [(x[0][0], Near(int(x[0][1]), 1)), shape(x[1])])


VIEWS = {name: view for view, names in [
    (unordered, "hkeys hvals smembers sinter sunion sdiff keys pubsub|channels "
                "pubsub|shardchannels"),
    (unordered_pairs, "hgetall"),
    (shape, "hrandfield srandmember zrandmember spop randomkey dump object|refcount "
            "object|idletime memory|usage"),
    (kind_only, "object|help memory|help xinfo|help xgroup|help pubsub|help script|help"),
    (scanned, "scan hscan sscan zscan"),
    (near, "pttl"),
    (lambda reply: near(reply, 1), "ttl"),
    (pending_entries, "xpending"),
    (stream_facts, "xinfo|stream xinfo|consumers"),
    (encoding, "object|encoding"),
    (clock, "time"),
] for name in names.split()}


def view_of(words, form=None):
    """Returns the function for the replies of a command."""
    name = name_of(words)
    if name == "xpending" and len(words) == 3:
        return canonical
    # These follow a random command. The check of the form looks at their values.
    is_checked = form is not None and form.check is not None
    if is_checked and (name in ("sdiff", "xadd", "xrange") or words[1:2] == [ROUGH_KEY.encode()]):
        return shape
    view = VIEWS.get(name)
    return canonical if view is None else lambda reply: canonical(view(reply))
