"""Forms of commands, written as in the manual of Redis, and the drawing of commands from them.

    WORD     stays as it is
    $name    is what the method of this name in `arguments.Arguments` returns
    [x y]    is there or not
    (x|y z)  is one of these
    <x y>    is there one to four times
    ;        begins the next command

All commands of a form run without another in between. Together they leave both servers in the
same state, even if one of them is random or depends on the time.
"""

import re
from typing import NamedTuple

from .wire import as_bytes

CLOSING = {"[": "]", "(": ")", "<": ">"}
CONTAINERS = {"client", "cluster", "command", "config", "memory", "object", "pubsub", "script",
              "xgroup", "xinfo"}


def name_of(words):
    """As COMMAND LIST has it."""
    name = words[0].decode("latin-1").lower()
    if name in CONTAINERS and len(words) > 1:
        return f"{name}|{words[1].decode('latin-1').lower()}"
    return name


def parse(tokens, closing=None):
    """Returns alternatives. Each is a list of words, and of brackets with their alternatives."""
    result = [[]]
    for token in tokens:
        if token == closing:
            break
        if token == "|":
            result.append([])
        else:
            result[-1].append((token, parse(tokens, CLOSING[token])) if token in CLOSING else token)
    return result


def expand(alternatives, arguments, out):
    draw = arguments.random
    for part in draw.choice(alternatives):
        if isinstance(part, tuple):
            bracket, inner = part
            least, most = {"[": (0, 1), "(": (1, 1), "<": (1, 4)}[bracket]
            for _ in range(draw.randint(least, most)):
                expand(inner, arguments, out)
        elif part == ";":
            out.append([])
        else:
            word = getattr(arguments, part[1:])() if part.startswith("$") else part
            out[-1].extend(map(as_bytes, word if isinstance(word, list) else [word]))


class Step(NamedTuple):
    form: "Form"
    commands: list


class Form:
    """
    check:    a function of the commands and of one server's replies; says whether these fit
    exact:    no argument may be added, removed or replaced, which would make the effect random
    blocks:   the same, unless the command is in a transaction or script
    plain:    never in a transaction or script
    all_keys: the same in database 0, where it needs all shards
    numbered: never in database 0
    """

    def __init__(self, text, weight=1, *, check=None, exact=False, blocks=False, plain=False,
                 all_keys=False, numbered=False):
        self.alternatives = parse(iter(re.findall(r"[][()<>|;]|[^][()<>|;\s]+", text)))
        self.weight = weight
        self.check = check
        self.exact = exact or ";" in text
        self.blocks = blocks
        self.plain = plain
        self.all_keys = all_keys
        self.numbered = numbered

    def fits(self, database, is_plain):
        if database == 0 and self.numbered:
            return False
        return is_plain or not (self.plain or (self.all_keys and database == 0))

    def draw(self, arguments):
        arguments.begin()
        commands = [[]]
        expand(self.alternatives, arguments, commands)
        return Step(self, commands)
