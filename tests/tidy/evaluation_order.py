#!/usr/bin/env python3
"""No expression depends on the order in which a compiler evaluates its parts.

g++ evaluates the arguments of a call from right to left, clang from left to right, and operands
differ too. If two of them draw random numbers, a seed gives another run with each compiler. If
one captures a variable by move and another reads it, only one compiler makes a correct program.
Name the values first. The elements of a list in braces are evaluated in order, and may draw.

The rule reads text. It knows a generator by its name, and does not see a draw inside a function
that is not passed one. tests/simulation/same_runs.py finds those."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from tree import Tree, Violation, run

TOKEN = re.compile(
    r"""(?P<skipped>//[^\n]*|/\*.*?\*/|^[ \t]*\#(?:\\\n|[^\n])*)"""
    r"""|R"(?P<end>\w*)\(.*?\)(?P=end)"|"(?:\\.|[^"\\\n])*"|\d[\w.']*|'(?:\\.|[^'\\\n])+'"""
    r"""|\w+|::|->|\+\+|--|&&|\|\||<<|<=>|[-+*/%^|&<>=!]=|\S""", re.DOTALL | re.MULTILINE)
GENERATOR = re.compile(r"(\w+_)?random_?")
# In tokens joined by spaces. An argument that is only `std::move(x)` is a cast, and whether it
# moves depends on the callee.
MOVED = re.compile(r"(?<=. )std :: move \( (?:\* )?(\w+(?: (?:\.|->) \w+)*) \)")
CONTROL = {"if", "for", "while", "switch"}
ORDERED = {";", ",", "&&", "||", "?", ":", "=", "+=", "-=", "*=", "/=", "%=", "^=", "|=", "&="}
UNORDERED = {"+", "-", "*", "/", "%", "^", "|", "&", "<", ">", "<=", ">=", "==", "!=", "<=>"}


@dataclass
class Node:
    """A token, or an opening bracket with all that it encloses."""
    text: str
    line: int
    inside: list["Node"] = field(default_factory=list)
    is_block: bool = False  # Statements, such as the body of a lambda.


def check(tree: Tree) -> list[Violation]:
    found = []
    for path in tree.having(".hpp", ".cpp"):
        for parts in unordered_parts(parse(tree.text(path))):
            line = parts[0][0].line
            if sum(map(draws, parts)) > 1:
                found.append(Violation(path, line, "the order of two draws is unspecified"))
            found += [Violation(path, line, f"'{name}' may be read after it is moved")
                      for name in moved_and_read(parts)]
    return found


def parse(text: str) -> list[Node]:
    levels: list[list[Node]] = [[]]
    line, position = 1, 0
    for token in TOKEN.finditer(text):
        line += text.count("\n", position, token.start())
        position = token.start()
        if token[0] in (")", "]", "}") and len(levels) > 1:
            inside = levels.pop()
            bracket = levels[-1][-1]
            bracket.is_block = bracket.text == "{" and are_statements(levels[-1][-2:-1], inside)
        elif not token["skipped"]:
            node = Node(token[0], line)
            levels[-1].append(node)
            if node.text in ("(", "[", "{"):
                levels.append(node.inside)
    return levels[0]


def are_statements(before: list[Node], inside: list[Node]) -> bool:
    """Whether a pair of braces holds statements, and not the elements of a list."""
    if not inside:  # The body of a constructor follows its last initialiser.
        return bool(before) and before[-1].text in ("(", "{")
    return any(x.text == ";" or x.text in CONTROL or x.is_block for x in inside
               if not x.is_block or x is inside[0])


def unordered_parts(nodes: list[Node]) -> Iterator[list[list[Node]]]:
    """The arguments of each call, and the operands of each expression, if there are several."""
    candidates = [split(expression, UNORDERED) for expression in expressions(nodes)]
    for i, node in enumerate(nodes):
        if node.text == "(" and i > 0 and nodes[i - 1].text not in CONTROL:
            candidates.append(split(node.inside, {","}))
        if node.inside:
            yield from unordered_parts(node.inside)
    yield from (parts for parts in candidates if len(parts) > 1)


def expressions(nodes: list[Node]) -> Iterator[list[Node]]:
    """`nodes`, cut wherever the language defines the order."""
    for piece in split(nodes, ORDERED):
        start = 0
        for i, node in enumerate(piece):
            if node.is_block or i > 0 and piece[i - 1].text in CONTROL:
                yield piece[start:i]
                start = i + 1
        yield piece[start:]


def split(nodes: list[Node], separators: set[str]) -> list[list[Node]]:
    pieces: list[list[Node]] = [[]]
    for node in nodes:
        if node.text in separators:
            pieces.append([])
        else:
            pieces[-1].append(node)
    return [piece for piece in pieces if piece]


def evaluated(nodes: list[Node]) -> Iterator[str]:
    """The tokens of `nodes`, without the bodies of lambdas, which run later."""
    for node in nodes:
        if not node.is_block:
            yield node.text
            if node.text in ("(", "[", "{"):
                yield from evaluated(node.inside)
                yield ")"


def draws(part: list[Node]) -> bool:
    """Whether `part` calls a generator, or passes one to a function."""
    tokens = list(evaluated(part))
    return "(" in tokens and any(
        GENERATOR.fullmatch(name) and before != "&" and after != "="
        for before, name, after in zip(["", *tokens], tokens, tokens[1:]))


def moved_and_read(parts: list[list[Node]]) -> Iterator[str]:
    """The variables that one part moves into a capture or an object, and another part names."""
    texts = [" ".join(evaluated(part)) for part in parts]
    for i, text in enumerate(texts):
        for name in MOVED.findall(text):
            use = re.compile(rf"(?<!\. )(?<!-> )(?<!:: )\b{re.escape(name)}\b(?! =(?!=))")
            if any(use.search(other) for other in texts[:i] + texts[i + 1:]):
                yield name.replace(" ", "")


if __name__ == "__main__":
    run(check)
