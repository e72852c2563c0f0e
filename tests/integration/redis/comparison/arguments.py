"""Draws the arguments of commands: mostly fitting ones, and now and then wrong ones."""

import hashlib
import random

INT64_MAX = 2**63 - 1
FAR = 4_000_000_000  # A time in seconds that no test reaches.
# None makes the C library set ERANGE: the next SORT of Redis would take that for its own error.
JUNK = ["", "x", "-1", "0", "1.5", "nan", " 1", "01", str(INT64_MAX), str(-INT64_MAX - 1),
        str(2**63)]
KINDS = ["string", "hash", "list", "set", "zset", "stream"]
SMALL_KEYS = 3  # Of each kind. The elements of the first are numbers.
LARGE_SIZE = 4000  # Elements of about 40 bytes, which make a tree of three levels.
FIRST_ID = 100_000_000  # Mistaken for an idle time, it is longer than any test.
SPREAD_KEYS = ["a", "b", "c", "d"]  # In four slots.
HELLO_DUMP = bytes.fromhex("000568656c6c6f0a006372df766534200a")  # DUMP of the string "hello".
SCRIPTS = [
    "return {KEYS[1], ARGV[1], #ARGV[1], 3.99, true, false, 'end', nil, 1}",
    "return redis.call('GET', KEYS[1])",
    "return redis.call('SET', KEYS[1], ARGV[1])",
    "redis.call('APPEND', KEYS[1], 10 / 4); return redis.call('INCR', KEYS[1])",
    "return redis.pcall('HGET', KEYS[1])",
    "return redis.pcall('nosuch')",
    "return {redis.status_reply('fine'), redis.error_reply('MY own'), redis.sha1hex(ARGV[1])}",
    "return {{double = 1.5}, {map = {a = 1}}, {set = {b = true}}, {big_number = '12'}}",
    "redis.setresp(3); return {true, false, redis.call('GET', KEYS[1])}",
    "return cjson.decode(cjson.encode({ARGV[1], tonumber(ARGV[1])}))",
    "return cmsgpack.pack({ARGV[1], tonumber(ARGV[1])})",
    "return {struct.pack('>I2s', #ARGV[1], 'a'), bit.tohex(bit.bxor(#ARGV[1], 255))}",
    "return undefined",
    "error('own')",
]


def key_of(name):
    return f"{{t}}{name}"


def large_element(number):
    return f"{number * 7919 % 10007:05}-" + "e" * (1500 if number % 500 == 0 else number % 70)


def numeric(method):
    """Lets the method return junk now and then."""
    def drawn(self):
        return self.random.choice(JUNK) if self.chance(0.02) else method(self)
    return drawn


class Arguments:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.large_kind = None  # That of the one large collection.
        self.first_key = None
        self.key_count = 0
        self.last_script = ""
        self.last_id = FIRST_ID
        self.ids = {}  # Of the entries that were added to each stream.

    def begin(self):
        self.first_key = None

    def chance(self, probability):
        return self.random.random() < probability

    def one_of(self, *values):
        return self.random.choice(values)

    def is_large(self):
        return self.first_key == key_of("large")

    # -- keys

    def key(self, kind=None):
        if kind is None or self.chance(0.03):
            kind = self.random.choice(KINDS)
        elif kind == self.large_kind and self.chance(0.4):
            kind = None
        name = key_of(f"{kind}{self.random.randrange(SMALL_KEYS)}" if kind else "large")
        self.first_key = self.first_key or name
        return name

    def same(self):
        return self.first_key

    def any_key(self):
        """For commands that do not destroy the value."""
        return self.key(self.random.choice(KINDS))

    def string(self):
        return self.key("string")

    def hash(self):
        return self.key("hash")

    def list(self):
        return self.key("list")

    def set(self):
        return self.key("set")

    def zset(self):
        return self.key("zset")

    def stream(self):
        return self.key("stream")

    def target(self):
        """For the result of a command, which replaces any value."""
        return self.key() if self.chance(0.3) else key_of("result")

    def hll(self):
        """No other commands change these keys: in Redis a corrupt value may change halfway."""
        return key_of(f"hll{self.random.randrange(4)}")

    def spread_key(self):
        return self.random.choice(SPREAD_KEYS)

    def counted(self, *kinds):
        self.key_count = self.random.randint(1, 3)
        keys = [self.key(self.random.choice(kinds)) for _ in range(self.key_count)]
        return [self.one_of("0", "-1", "x", "99") if self.chance(0.02) else self.key_count, *keys]

    def lists(self):
        return self.counted("list")

    def sets(self):
        return self.counted("set")

    def zsets(self):
        return self.counted("zset")

    def zsets_or_sets(self):
        return self.counted("zset", "zset", "set")

    def pattern(self):
        return self.one_of("*", "*1*", "*[02]", "??", "m*", "*e", "0[^1-4]*", "none")

    # -- values

    def value(self):
        if self.chance(0.01):
            return "y" * self.random.randrange(3000, 5000)
        return self.one_of(self.random.randrange(-100, 100), f"{self.random.uniform(-5, 5):.3f}",
                           "", "text", "x" * self.random.randrange(200), INT64_MAX,
                           self.random.randbytes(self.random.randrange(20)))

    def letters(self):
        return "".join(self.random.choices("abc", k=self.one_of(0, 5, 20, 64, 150)))

    def element(self):
        if self.is_large():
            return large_element(self.random.randrange(LARGE_SIZE * 5 // 4))
        number = self.random.randrange(14)
        if self.first_key.endswith("0"):
            return number
        return {0: "", 1: "\xff\r\n", 2: "long" * 600, 3: "7", 4: "-1.5"}.get(number, f"m{number}")

    def elements(self):
        """Sometimes enough to let a small collection outgrow its row."""
        if self.chance(0.1):
            return [self.random.randrange(400) for _ in range(self.random.randrange(20, 150))]
        return [self.element() for _ in range(self.random.randint(1, 5))]

    def fields(self):
        return [x for name in self.elements() for x in (name, self.value())]

    def visitors(self):
        count = self.one_of(*[1, 2, 5, 30] * 5, 700)
        return [f"visitor{self.random.randrange(10 ** self.random.randint(1, 7))}"
                for _ in range(count)]

    def hello_dump(self):
        return HELLO_DUMP

    def script(self):
        self.last_script = self.random.choice(SCRIPTS)
        return self.last_script

    def digest(self):
        return hashlib.sha1(self.last_script.encode()).hexdigest()

    def unknown_digest(self):
        return "f" * 40

    # -- numbers

    @numeric
    def integer(self):
        return self.random.randrange(-9, 10)

    @numeric
    def decimal(self):
        return self.one_of(f"{self.random.uniform(-5, 5):.3f}", 3, "1e3", "-2.5e-3", "0x10", "inf")

    @numeric
    def count(self):
        return self.random.randrange(200 if self.is_large() and self.chance(0.3) else 6)

    @numeric
    def signed_count(self):
        return self.random.randint(-8, 20)

    @numeric
    def index(self):
        most = LARGE_SIZE if self.is_large() and self.chance(0.8) else 12
        return self.random.randint(-most, most)

    def indexes(self):
        first = self.index()
        if self.is_large() and isinstance(first, int) and self.chance(0.9):
            return [first, first + self.random.randrange(150)]
        return [first, self.index()]

    def kept_indexes(self):
        if self.is_large():
            return [self.random.randrange(150), -1 - self.random.randrange(150)]
        return [self.one_of(0, 1, self.index()), self.one_of(-1, -2, self.index())]

    @numeric
    def bit_offset(self):
        return self.random.randrange(self.one_of(16, 100, 3000)) if self.chance(0.99) else 2**32

    @numeric
    def position(self):
        return self.random.randint(-1, 1) * self.random.randrange(self.one_of(4, 30, 400))

    def bit_field(self):
        width = self.one_of(1, 4, 8, 13, 32, 63, 64, self.random.randint(0, 65))
        offset = self.bit_offset() if self.chance(0.7) else f"#{self.random.randrange(9)}"
        return [self.one_of("i", "u") + str(width), offset]

    def bit_operand(self):
        bits = self.one_of(2, 8, 33, 62)
        return self.random.randint(-2**bits, 2**bits) if self.chance(0.95) else INT64_MAX

    @numeric
    def seconds(self):
        return self.random.randrange(100_000, 200_000)

    @numeric
    def milliseconds(self):
        return self.random.randrange(100_000_000, 200_000_000)

    @numeric
    def second(self):
        return FAR + self.random.randrange(9) if self.chance(0.9) else 1

    @numeric
    def millisecond(self):
        return FAR * 1000 + self.random.randrange(9000) if self.chance(0.9) else 1

    def far(self):
        return FAR * 1000

    def timeout(self):
        return "0.002" if self.chance(0.95) else self.one_of("x", "-1", "")

    # -- sorted sets

    @numeric
    def score(self):
        if self.chance(0.05):
            return self.one_of("inf", "-inf", "+inf", "0.1", "1e30", "-1e-7", 2**53 + 1)
        return self.random.randint(-20, 4000 if self.is_large() else 20) / 4

    def scored(self):
        if self.chance(0.1):
            return [x for name in self.elements() for x in (self.random.randrange(9), name)]
        return [self.score(), self.element()]

    def scores(self):
        low = self.score()
        high = low + self.random.randrange(25) if isinstance(low, float) else self.score()
        if not self.is_large() and self.chance(0.3):
            low, high = self.one_of(("-inf", high), (low, "+inf"), ("-inf", "inf"), (high, low))
        return [self.one_of("", "", "(") + str(x) for x in (low, high)]

    def reversed_scores(self):
        return self.scores()[::-1]

    def weights(self):
        return [self.one_of(1, 2, -1, 0, 0.5, "inf") if self.chance(0.98) else "x"
                for _ in range(self.key_count)]

    def names(self):
        low, high = (self.one_of("[", "(") + x for x in sorted(str(self.element()) for _ in "ab"))
        return self.one_of([low, high], [low, high], ["-", high], [low, "+"], ["-", "+"],
                           [high, low], ["+", "-"], [low[1:], high])

    def reversed_names(self):
        return self.names()[::-1]

    # -- streams

    def new_id(self):
        if self.chance(0.05):
            return self.one_of("0-0", "0-1", "1-x", "-", "", self.id())
        self.last_id += self.random.randrange(3)
        sequence = self.one_of("*", "*", 0, 1, 5)
        self.ids.setdefault(self.first_key, []).append(
            f"{self.last_id}-{0 if sequence == '*' else sequence}")
        return f"{self.last_id}-{sequence}"

    def id(self):
        known = self.ids.get(self.first_key)
        if not known or self.chance(0.1):
            return self.one_of("0", "0-0", self.last_id, f"{self.last_id}-1", f"{FIRST_ID}-7", "x")
        if self.is_large():  # Groups begin at the front.
            return self.random.choice(known[:300] if self.chance(0.5) else known)
        return self.random.choice(known[-10:])

    def low_id(self):
        return self.one_of("-", self.id(), self.id(), f"({self.id()}")

    def high_id(self):
        return self.one_of("+", "+", self.id(), f"({self.id()}")

    def kept_length(self):
        return LARGE_SIZE - self.random.randrange(500) if self.is_large() else self.count()

    def group(self):
        return self.one_of("g1", "g1", "g1", "g2")

    def consumer(self):
        return self.one_of("ann", "bob", "")

    def idle(self):
        """No test runs for so long, but XCLAIM can pretend it."""
        return self.one_of(0, 0, 0, -1, 10**9)

    def streams_from(self, *special):
        keys = [self.stream() for _ in range(self.one_of(1, 1, 2))]
        return [*keys, *(self.one_of(self.id(), *special) for _ in keys)]

    def streams(self):
        return self.streams_from("0", "$")

    def group_streams(self):
        return self.streams_from(">", ">", ">", ">", "0")

    def last(self):
        return "$"
