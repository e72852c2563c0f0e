#!/usr/bin/env python3
"""No actor handles a message that nobody sends: such a feature only looks finished.

A message is an atom or a struct in the interface of an actor. An atom counts as sent where
its value is used, a struct where one is made, outside of tests and of the lab."""

import re

from tree import Violation, code_of, line_of, run

TYPES = r"<((?:[^<>]|<[^<>]*>)*)>"
HANDLER = re.compile(rf"\b(?:reacts_to|replies_to){TYPES}(?:::with{TYPES})?")

# Messages whose sender is missing or cannot be seen, each with the reason.
EXCEPTIONS = {}


def check(tree):
    sources = {path: code_of(tree.text(path)) for path in tree.having(".hpp", ".cpp")
               if not path.startswith(("tests/", "apps/lab/"))}
    structs = {name for text in sources.values()
               for name in re.findall(r"^struct (\w+) (?:final )?\{", text, re.MULTILINE)}
    handled = {}
    for path, text in sources.items():
        for handler in HANDLER.finditer(text):
            for name in messages_of(handler[1], structs):
                handled.setdefault(name, (path, line_of(text, handler.start())))
    everything = HANDLER.sub("", "\n".join(sources.values()))
    unsent = handled.keys() - sent_in(everything)
    return ([Violation(*handled[name], f"nobody sends '{name}'")
             for name in sorted(unsent - EXCEPTIONS.keys())]
            + [Violation("tests/tidy/messages_without_sender.py", 1,
                         f"'{name}' is sent, or not handled: remove the exception")
               for name in sorted(EXCEPTIONS.keys() - unsent) if name in structs | handled.keys()])


def messages_of(signature, structs):
    """The atoms and structs of ours among the types of a handler."""
    for name in re.findall(r"[\w:]+", signature):
        last = name.rsplit("::", 1)[-1]
        if "atom::" in name or last.endswith("_atom") or last in structs:
            yield last


def sent_in(text):
    """The atoms whose value is used in `text`, and the structs that it makes."""
    return {atom or struct for atom, struct
            in re.findall(r"\b(\w+)_v\b|(?<!add<)\b(\w+)(?=[{>])", text)}


if __name__ == "__main__":
    run(check)
