"""Remembers in the build directory what a long check has passed, by a digest of what decides it.

Digests cover code only: a change of comments or blank lines keeps them.
"""

import hashlib
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parent.parent

# Literals come first, so that a "//" inside of one is not taken for a comment. clang-tidy
# reads NOLINT comments, so they count as code.
LITERAL_OR_COMMENT = re.compile(
    r'R"(?P<mark>[^(\s]*)\(.*?\)(?P=mark)"'
    r'|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9A-Fa-f])'(?:\\.|[^'\\\n])+'"
    r"|(?P<comment>//(?![^\n]*NOLINT)[^\n]*|/\*.*?\*/)", re.DOTALL)


def without_comments(text):
    """`text`, C++ or Protobuf, without comments and blank lines."""
    code = LITERAL_OR_COMMENT.sub(
        lambda found: " " if found["comment"] else found[0], text)
    return "\n".join(line.rstrip() for line in code.split("\n") if line.strip())


class Passed:
    """The digests that have passed one check, as empty files in `folder`."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)

    def _path(self, digest):
        return self.folder / hashlib.sha256(digest.encode()).hexdigest()

    def __contains__(self, digest):
        return self._path(digest).exists()

    def add(self, digest):
        self.folder.mkdir(parents=True, exist_ok=True)
        self._path(digest).touch()
