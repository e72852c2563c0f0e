"""What a file NN-name.mutant changes in its source.

A line "Source: PATH" ends the file's head. Blocks follow, separated by empty lines. The lines of a
block that begin with "-" must be in the source exactly once, and those with "+" replace them.
There are no line numbers and no context, so changes nearby leave a mutant valid.
"""

import re
from dataclasses import dataclass

SOURCE = re.compile(r"^Source: (.*)\n", re.MULTILINE)
BLOCK = re.compile(r"((?:-.*\n)+)((?:\+.*\n)*)")


class InvalidMutation(Exception):
    """Its text says what is wrong."""


@dataclass(frozen=True)
class Mutation:
    source: str
    replacements: tuple[tuple[str, str], ...]

    @staticmethod
    def parse(text: str) -> "Mutation":
        if not (source := SOURCE.search(text)):
            raise InvalidMutation("it lacks the line 'Source: PATH'")
        replacements = []
        for block in re.split(r"\n\n+", text[source.end():].strip("\n")):
            if not (sides := BLOCK.fullmatch(block + "\n")):
                raise InvalidMutation(f"expected lines with '-', then with '+', but got {block!r}")
            old, new = (re.sub(r"(?m)^.", "", side) for side in sides.groups())
            replacements.append((old, new))
        return Mutation(source[1], tuple(replacements))

    def applied_to(self, code: str) -> str:
        for old, new in self.replacements:
            places = [x.start() for x in re.finditer(f"(?m)^(?={re.escape(old)})", code)]
            if len(places) != 1:
                raise InvalidMutation(
                    f"{self.source} has {old.strip()!r} {len(places)} times instead of once")
            code = code[:places[0]] + new + code[places[0] + len(old):]
        return code
