"""The accepted differences from Redis. docs/reference/redis-differences.md must have each text."""

from typing import Callable, NamedTuple, Optional

from .arguments import JUNK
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


def without_minus_zero(reply):
    kind, value = reply
    if isinstance(value, list):
        return kind, list(map(without_minus_zero, value))
    return kind, b"0" if value == b"-0" else value


def minus_zero_score(words, ours, theirs):
    return (name_of(words).startswith(("z", "bz"))
            and without_minus_zero(ours) == without_minus_zero(theirs))


def block_in_script(_, ours, theirs):
    return ours[0] == theirs[0] == "-" and theirs[1].endswith(b"BLOCK option from scripts")


def keys_of_invalid_command(words, ours, theirs):
    """All wrong arguments of these commands are among the junk."""
    if name_of(words) != "command|getkeys" or not any(x.decode("latin-1") in JUNK for x in words):
        return False
    return ((words[2] == b"SORT" and ours == ("*", theirs[1][:1]))
            or (words[2].startswith(b"XREAD") and ours[0] == "-"))


DIFFERENCES = [
    Difference("The error for an unknown subcommand lists the known ones, if there is no `HELP`.",
               errors(b"ERR unknown subcommand", b"ERR unknown subcommand")),
    Difference("The error for a string that would be too long names `resp.bulk_max`.",
               errors(b"ERR string exceeds maximum", b"ERR string exceeds maximum")),
    Difference("`GETEX` with an invalid time fails even if the key is absent or not a string.",
               early_getex_error),
    Difference("`RESTORE` refuses a time to live that overflows. Redis 7 answers `OK` and drops "
               "the key."),
    Difference("A score of -0 is always 0. In Redis that depends on the encoding.",
               minus_zero_score),
    Difference("`ZSCAN` may write a score in another notation, such as 1e+17."),
    Difference("`MOVE`, `SWAPDB` and `COPY` with `DB` fail for two different databases."),
    Difference("`EXEC` may also fail after a command that has only rewritten a watched key, such "
               "as `XACK` or a `BITFIELD` without effect."),
    Difference("In database 0, `WATCH` does not notice that an absent key was created and "
               "deleted again, if the master has changed in between."),
    Difference("`XREAD` and `XREADGROUP` with `BLOCK` fail in a script with another text.",
               block_in_script),
    Difference("`COMMAND GETKEYS` finds fewer keys in a `SORT`, `XREAD` or `XREADGROUP` with "
               "invalid options.", keys_of_invalid_command),
    Difference("`MSET` or `MSETNX` without a last value aborts a transaction, as other wrong "
               "numbers of arguments do. Redis fails only that command."),
    Difference("If a command replaces a key, the `STORE` commands send the event `new`, and "
               "`RENAME` and `COPY` may not. In Redis it is the other way round."),
    Difference("The name of a client has at most 512 bytes."),
    Difference("`HELP` subcommands have texts of their own."),
    Difference("`DUMP` may choose another encoding than Redis."),
    Difference("`OBJECT ENCODING` names the closest encoding of Redis, with other thresholds."),
    Difference("`OBJECT REFCOUNT` is always 1."),
    Difference("`OBJECT IDLETIME` is always 0."),
    Difference("`OBJECT FREQ` counts recent uses up to 255, and only in a database with a budget."),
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
