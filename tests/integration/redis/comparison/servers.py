"""Both servers as one: sends commands to them, and raises `Mismatch` if the replies differ."""

from collections import Counter, deque

from .differences import accepted_difference
from .forms import name_of
from .frames import Plain
from .views import canonical, view_of
from .wire import Connection, command_text, encode, is_error, reply_text
from .workload import fixed_step

NAMES = ("troupe", "Redis")


class Mismatch(AssertionError):
    def __init__(self, subject, text):
        super().__init__(text)
        self.subject = subject


def shortened(text, most=700):
    return text if len(text) <= most else f"{text[:most]}... ({len(text)} characters)"


def side_by_side(ours, theirs):
    """Long texts begin shortly before their first difference."""
    same = next((i for i, (a, b) in enumerate(zip(ours, theirs)) if a != b),
                min(len(ours), len(theirs)))
    skipped = same - 200 if same > 500 else 0
    return "".join(f"\n  {name:>6}: {'...' if skipped else ''}{shortened(x[skipped:])}"
                   for name, x in zip(NAMES, (ours, theirs)))


class Record:
    """What all connections have sent."""

    def __init__(self):
        self.past = deque(maxlen=20_000)
        self.succeeded = Counter()
        self.accepted = Counter()

    def before(self, words):
        """The last commands that name one of these keys."""
        keys = {x for x in words if x.startswith(b"{t}")}
        found = [x for x in self.past if keys.intersection(x)][-12:]
        return "".join(f"\n    {shortened(command_text(x), 200)}" for x in found)


class Servers:
    """One connection to each."""

    def __init__(self, addresses, record, protocol=2, database=0):
        self.addresses = addresses
        self.record = record
        self.protocol = protocol
        self.database = database
        self.connections = [Connection(x) for x in addresses]
        if protocol == 3:
            for x in self.connections:
                facts = x.ask("HELLO", 3)
                assert facts[0] == "%" and (":", 3) in facts[1], facts
        if database != 0:
            self.ask("SELECT", database)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for x in self.connections:
            x.close()

    def another(self):
        return Servers(self.addresses, self.record, self.protocol, self.database)

    def ask(self, *words):
        """Compares one command, and returns the reply of Redis."""
        return self.run([Plain([fixed_step(words)])])[0]

    def send(self, *words):
        for x in self.connections:
            x.send(encode([words]))

    def receive(self, *words):
        """Compares the next replies, which belong to this command."""
        step = fixed_step(words)
        self.compare(step.commands[0], [x.read() for x in self.connections], "plain")

    def run(self, frames):
        """Compares the frames, which are sent at once. Returns the replies of Redis."""
        requests = [words for x in frames for words in x.requests]
        data = encode(requests)
        senders = [x.send_meanwhile(data) for x in self.connections]
        replies = [[x.read() for _ in requests] for x in self.connections]
        for x in senders:
            x.join()
        at = 0
        for frame in frames:
            self.compare_frame(frame, [x[at:at + len(frame.requests)] for x in replies])
            at += len(frame.requests)
        return replies[1]

    def compare_frame(self, frame, replies):
        own, inner = zip(*map(frame.unpack, replies))
        for words, *both in zip(frame.requests, *own):
            self.compare(words, both, frame.name, canonical, frame.commands)
        if not inner[0]:
            return
        at = 0
        for form, commands in frame.steps:
            parts = [x[at:at + len(commands)] for x in inner]
            at += len(commands)
            for words, *both in zip(commands, *parts):
                self.compare(words, both, frame.name, view_of(words, form))
            for name, part in zip(NAMES, parts):
                # A script puts this in the place of a null of RESP3.
                part = [("_", None) if x == ("+", b"nil") else x for x in part]
                if form.check and not any(map(is_error, part)) and not form.check(commands, part):
                    raise Mismatch(form.check.__name__, "".join(
                        [f"{name} fails {form.check.__name__} ({frame.name}):"]
                        + [f"\n  {command_text(x)}\n    {shortened(reply_text(y))}"
                           for x, y in zip(commands, part)]))

    def compare(self, words, both, where, view=canonical, inside=()):
        ours, theirs = both
        if ours != theirs and view(ours) != view(theirs):
            difference = accepted_difference(words, ours, theirs)
            if difference is None:
                raise Mismatch(
                    name_of(words),
                    f"{shortened(command_text(words))} ({where})"
                    + side_by_side(*(reply_text(view(x)) for x in both))
                    + "".join(f"\n  with: {shortened(command_text(x), 200)}" for x in inside)
                    + "\n  after:" + self.record.before(words))
            self.record.accepted[difference.text] += 1
        if not inside:
            self.record.past.append(words)
        if not is_error(theirs):
            self.record.succeeded[name_of(words)] += 1
