"""Writers that remember what was acknowledged, one set of keys for each shard."""

import itertools
import time

from .local_cluster import wait_until
from .resp_client import Connection, RespError, slot_of
from .workers import Workers

WRITERS_PER_SHARD = 3  # One begins at each node of three.
READS_AT_ONCE = 200


def tag_in(slots, salt):
    """A hash tag whose slot is in one of the ranges."""
    for i in itertools.count():
        tag = f"{salt}.{i}"
        if any(first <= slot_of(tag) <= last for each in slots
               for first, last in [(each["first"], each["last"])]):
            return tag


class Writer:
    """SETs one new key after another in one shard, through any node that answers."""

    def __init__(self, shard, tag, addresses):
        self.shard = shard
        self.tag = tag
        self.addresses = addresses
        self.acknowledged = {}  # key -> value
        self.times = []         # Of the acknowledgements.
        self.refusals = {}      # First word of the error -> how often.
        self.unknown = 0

    def run(self, stopping):
        nodes = itertools.cycle(self.addresses)
        numbers = itertools.count()
        while not stopping.is_set():
            try:
                with Connection(next(nodes)) as connection:
                    self.write_on(connection, numbers, stopping)
            except OSError:
                self.unknown += 1
                time.sleep(0.005)

    def write_on(self, connection, numbers, stopping):
        while not stopping.is_set():
            number = next(numbers)
            key, value = f"{{{self.tag}}}:{number}", f"{self.tag}={number}"
            try:
                connection.command("SET", key, value)
            except RespError as refusal:
                word = str(refusal).split()[0]
                self.refusals[word] = self.refusals.get(word, 0) + 1
                continue
            self.times.append(time.monotonic())
            self.acknowledged[key] = value


class Load(Workers):
    """Writers on all shards of a cluster, from `with` to its end."""

    def __init__(self, shards, addresses, more_writers=()):
        self.writers = []
        for shard in shards:
            for i in range(WRITERS_PER_SHARD):
                tag = tag_in(shard["slots"], f"s{shard['shard']}w{i}")
                turned = addresses[i % len(addresses):] + addresses[:i % len(addresses)]
                self.writers.append(Writer(shard["shard"], tag, turned))
        self.writers += more_writers
        super().__init__(*(x.run for x in self.writers))

    def count(self):
        return sum(len(writer.acknowledged) for writer in self.writers)

    def wait_for(self, count):
        """Until more writes than that are acknowledged, and one of each writer."""
        wait_until(lambda: self.count() > count and all(x.acknowledged for x in self.writers),
                   f"{count} acknowledged writes")

    def pause(self, shard, begin, end):
        """The longest time in [begin, end] without an acknowledgement of the shard."""
        times = sorted(t for writer in self.writers if writer.shard == shard
                       for t in list(writer.times) if begin <= t <= end)
        marks = [begin, *times, end]
        return max(b - a for a, b in zip(marks, marks[1:]))

    def lost(self, address):
        """Acknowledged keys that do not read back, as (key, wanted, found)."""
        written = [pair for writer in self.writers for pair in writer.acknowledged.items()]
        result = []
        with Connection(address) as connection:
            for begin in range(0, len(written), READS_AT_ONCE):
                batch = written[begin:begin + READS_AT_ONCE]
                connection.socket.sendall("".join(f"GET {key}\r\n" for key, _ in batch).encode())
                result += [(key, value, found) for key, value in batch
                           if (found := connection.read()) != value]
        return result
