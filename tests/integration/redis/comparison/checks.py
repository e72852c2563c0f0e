"""Properties of random and timed replies. Each function gets the commands of a form and the
replies of one server, none of which is an error."""

import fnmatch
import time

from .wire import DEADLINE, elements, leaves, pairs


def values(reply):
    return [x for x in leaves(reply) if x is not None]


def is_sample(commands, replies):
    """The first command draws from what the second one lists."""
    words = commands[0]
    drawn, whole = values(replies[0]), values(replies[1])
    if commands[1][0] == b"HGETALL" or commands[1][-1] == b"WITHSCORES":
        has_pairs = words[-1].startswith(b"WITH")
        drawn, whole = (pairs(drawn), pairs(whole)) if has_pairs else (drawn, whole[::2])
    count = int(words[2]) if len(words) > 2 else 1
    if count < 0:
        return len(drawn) == (-count if whole else 0) and set(drawn) <= set(whole)
    return len(set(drawn)) == len(drawn) == min(count, len(whole)) and set(drawn) <= set(whole)


def is_popped(_, replies):
    """SPOP has removed from a copy exactly what it returns."""
    return sorted(values(replies[1])) == sorted(values(replies[2]))


def is_part_of_scan(commands, replies):
    """A scan returns only matches among what the second command lists, and all if it ends."""
    words = commands[0]
    cursor, *found = leaves(replies[0])
    whole = leaves(replies[1])
    width = 2 if words[0] in (b"HSCAN", b"ZSCAN") else 1
    pattern = words[words.index(b"MATCH") + 1].replace(b"[^", b"[!") if b"MATCH" in words else b"*"
    names = set(found[::width])
    matches = {x for x in whole[::width] if fnmatch.fnmatchcase(x, pattern)}
    return names == matches if cursor == b"0" else names <= matches


def has_id_of_now(_, replies):
    first, second = (tuple(map(int, x[1].split(b"-"))) for x in replies[:2])
    listed = [elements(x)[0] for x in elements(replies[2])]
    return (first < second and abs(first[0] / 1000 - time.time()) < DEADLINE
            and listed == replies[:2])


def is_trimmed_roughly(commands, replies):
    """XTRIM with ~ keeps at least the newest entries that were asked for."""
    before, removed, after = (x[1] for x in replies[1:4])
    return before - removed == after and after >= min(before, int(commands[2][4]))
