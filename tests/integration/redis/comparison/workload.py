"""Draws batches of commands. They depend only on the seed, never on replies."""

from .arguments import INT64_MAX, JUNK, LARGE_SIZE, Arguments, key_of, large_element
from .forms import Form, Step, name_of
from .frames import Plain, Script, Transaction
from .groups import GROUPS
from .later_redis import CHANGED_COMMANDS
from .wire import as_bytes

KIND_OF_GROUP = {"hashes": "hash", "lists": "list", "sets": "set", "zsets": "zset",
                 "streams": "stream"}
FIXED = Form("", exact=True)


def fixed_step(*commands):
    return Step(FIXED, [list(map(as_bytes, words)) for words in commands])


def skips_sorting(words):
    """Such a SORT returns a set in a random order. A form of its own covers the other types."""
    return words[0].startswith(b"SORT") and any(
        option == b"BY" and b"*" not in pattern for option, pattern in zip(words, words[1:]))


def overflows_expiry(words):
    """Redis 7 answers OK and drops the key, which is a bug of it (redis/redis#15756)."""
    return words[0].upper() == b"RESTORE" and words[2:3] == [as_bytes(INT64_MAX)]


class Workload:
    def __init__(self, seed, groups, only_plain=False):
        self.arguments = Arguments(seed)
        self.random = self.arguments.random
        self.groups = groups
        self.only_plain = only_plain
        self.forms, self.weights = [], []
        for share, forms in (GROUPS[x] for x in groups):
            self.forms += forms
            self.weights += [share * x.weight / sum(y.weight for y in forms) for x in forms]

    def step(self, database, is_plain):
        """Returns none if the form that was drawn does not fit."""
        form = self.random.choices(self.forms, self.weights)[0]
        if not form.fits(database, is_plain):
            return None
        step = form.draw(self.arguments)
        if CHANGED_COMMANDS.intersection(map(name_of, step.commands)):
            return None
        # In database 0, a word that moves to the place of a key is in another slot.
        may_spoil = database != 0 and not form.exact and not (form.blocks and is_plain)
        if step.commands[0][0].startswith(b"MSET") and not is_plain:  # See `differences`.
            return step
        if may_spoil and self.arguments.chance(0.1):
            spoiled = list(step.commands[0])
            self.spoil(spoiled)
            if not skips_sorting(spoiled) and not overflows_expiry(spoiled):
                step.commands[0] = spoiled
        return step

    def spoil(self, words):
        at = self.random.randint(1, len(words))
        junk = as_bytes(self.random.choice(JUNK))
        how = self.random.randrange(5)
        if how == 0:
            del words[at:]
        elif how == 1:
            words.insert(at, junk)
        elif how == 2:
            words[at:at + 1] = [junk]
        elif how == 3:
            del words[at:at + 1]
        else:
            words[:] = [x.lower() if x.isupper() else x for x in words]

    def frame(self, database, protocol):
        way = 0 if self.only_plain else self.random.randrange(4)
        drawn = (self.step(database, way < 2) for _ in range(self.random.randint(1, 6)))
        steps = [x for x in drawn if x]
        if way < 2:
            return Plain(steps)
        if way == 2:
            return Transaction(steps, b"DISCARD" if self.arguments.chance(0.03) else b"EXEC")
        return Script(steps, self.random.randint(2, protocol))

    def batch(self, database, protocol):
        return [self.frame(database, protocol) for _ in range(25)]

    def large_collection(self, number):
        """Returns a batch that replaces the large collection. `number` selects its kind."""
        kinds = [KIND_OF_GROUP[x] for x in self.groups if x in KIND_OF_GROUP]
        if not kinds:
            return []
        kind = self.arguments.large_kind = kinds[number % len(kinds)]
        key = key_of("large")
        commands = [["DEL", key]]
        names = list(map(large_element, range(LARGE_SIZE)))
        if kind == "stream":
            first = self.arguments.last_id + 1
            self.arguments.last_id += LARGE_SIZE
            ids = self.arguments.ids[key] = [f"{first + i}-0" for i in range(LARGE_SIZE)]
            commands += [["XADD", key, x, "f", name] for x, name in zip(ids, names)]
            commands += [["XGROUP", "CREATE", key, "g1", "0"],
                         ["XREADGROUP", "GROUP", "g1", "ann", "COUNT", 250, "STREAMS", key, ">"]]
        else:
            command = {"hash": "HSET", "list": "RPUSH", "set": "SADD", "zset": "ZADD"}[kind]
            words = [{"hash": (x, i), "zset": (i // 4, x)}.get(kind, (x,))
                     for i, x in enumerate(names)]
            commands += [[command, key, *(x for each in words[i:i + 500] for x in each)]
                         for i in range(0, LARGE_SIZE, 500)]
        return [Plain([fixed_step(*commands)])]
