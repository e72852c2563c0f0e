"""The accepted differences from Redis. docs/redis-differences.md must have each text."""

from typing import Callable, NamedTuple, Optional

from .forms import name_of


class Difference(NamedTuple):
    text: str
    # Recognises it by the command and both replies. None: `views` hides it, or no form draws it.
    applies: Optional[Callable] = None


def errors(ours, theirs):
    """For errors that begin with these texts."""
    return lambda _, a, b: (a[0] == b[0] == "-" and a[1].startswith(ours)
                            and b[1].startswith(theirs))


def early_getex_error(words, ours, theirs):
    return (name_of(words) == "getex" and ours[0] == "-"
            and ours[1].startswith((b"ERR invalid expire time", b"ERR value is not an integer"))
            and (theirs[1] is None or theirs[1].startswith(b"WRONGTYPE")))


DIFFERENCES = [
    Difference("The error for an unknown subcommand lists the known ones.",
               errors(b"ERR unknown subcommand", b"ERR unknown subcommand")),
    Difference("The error for a string that would be too long names `resp.bulk_max`.",
               errors(b"ERR string exceeds maximum", b"ERR string exceeds maximum")),
    Difference("`GETEX` with an invalid time fails even if the key is absent or not a string.",
               early_getex_error),
    Difference("`HELP` subcommands have texts of their own."),
    Difference("`DUMP` may choose another encoding than Redis."),
    Difference("`OBJECT ENCODING` names the closest encoding of Redis, with other thresholds."),
    Difference("`OBJECT REFCOUNT` is always 1."),
    Difference("`MEMORY USAGE` estimates the stored bytes, from at most 1000 elements."),
    Difference("`PFCOUNT` does not store its result in the header of the value."),
    Difference("A command that finds a HyperLogLog corrupt changes nothing."),
    Difference("`BITFIELD` with `OVERFLOW SAT` sets a signed field to its lowest value for an "
               "operand near -2^63."),
    Difference("`HSCAN` accepts only digits as a cursor."),
    Difference("`XINFO STREAM` has other numbers in `radix-tree-keys` and `radix-tree-nodes`."),
    Difference("Trimming a stream with `~` removes another number of entries."),
]


def accepted_difference(words, ours, theirs):
    return next((x for x in DIFFERENCES if x.applies and x.applies(words, ours, theirs)), None)
