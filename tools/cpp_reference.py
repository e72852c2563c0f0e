#!/usr/bin/env python3
"""Writes the reference of the C++ interface from the public headers.

    cpp_reference.py [--check]

With --check, it writes nothing, and fails if the page differs. It always fails if a public
declaration has no comment, or if the page would lack a header that the manual or an example names.
cpp_headers.py has the rules for comments, and cpp_reference.toml the order of the headers.
"""

import argparse
import re
import subprocess
import sys
import textwrap
import tomllib
from collections.abc import Iterable
from itertools import groupby
from pathlib import Path

from cpp_headers import DEADLINE_SECONDS, Declaration, declarations_in, purpose_of
from reference import ROOT, Json, is_current, page, table

PAGE = "docs/reference/cpp.md"
HEADERS = "apps/kit/include/troupe"
NOTES = Path(__file__).with_suffix(".toml")
NAMED_HEADER = re.compile(r"\btroupe/(\w+\.hpp)")
EXAMPLE = re.compile(r"((?:^    .*\n+)+)", re.MULTILINE)
CODE_SPAN = re.compile(r"(`[^`]+`)")


def anchor_of(title: str) -> str:
    return re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")


def full_name(x: Declaration) -> str:
    return f"{x.scope}::{x.name}" if x.scope else x.name


def with_members(declarations: Iterable[Declaration]) -> list[Declaration]:
    return [each for x in declarations for each in (x, *x.members)]


def runs_of(declarations: list[Declaration]) -> list[list[Declaration]]:
    """Each run has one comment."""
    runs: list[list[Declaration]] = []
    for x in declarations:
        if not x.shares_comment:
            runs.append([])
        runs[-1].append(x)
    return runs


def sections_of(declarations: list[Declaration]) -> dict[str, list[list[Declaration]]]:
    """The runs by their heading, which overloads share."""
    sections: dict[str, list[list[Declaration]]] = {}
    for run in runs_of(declarations):
        names = dict.fromkeys([full_name(run[0]), *(x.name for x in run if x.name != run[0].name)])
        sections.setdefault(", ".join(f"`{x}`" for x in names), []).append(run)
    return sections


def codes_title(header: str) -> str:
    return f"Failure codes in `{header}`"


def targets_of(declarations: list[Declaration]) -> dict[str, str]:
    """The anchor for each name that a comment can mention."""
    targets = {full_name(x): anchor_of(codes_title(x.header)) for x in declarations if x.scope}
    scopes = [[x for x in declarations if not x.scope],
              *([x for x in each.members if x.kind == "function"] for each in declarations)]
    for scope in scopes:
        for title, runs in sections_of(scope).items():
            targets |= {full_name(x): anchor_of(title) for run in runs for x in run}
    return targets | {"code": anchor_of(codes_title("failure.hpp"))}


def simplify(declarations: list[Declaration], shown_as: dict[str, str]) -> None:
    """Replaces internal names, and formats the code as the project does."""
    for x in declarations:
        for internal, shown in shown_as.items():
            x.code, x.type = x.code.replace(internal, shown), x.type.replace(internal, shown)
    separator = "\n\n// next\n"
    formatted = subprocess.run(
        ["clang-format-14", "--assume-filename=reference.hpp"], cwd=ROOT, text=True, check=True,
        input=separator.join(x.code or "int unused;" for x in declarations),
        stdout=subprocess.PIPE, timeout=DEADLINE_SECONDS).stdout
    for x, code in zip(declarations, formatted.split(separator), strict=True):
        x.code = code.strip()


class Writer:
    def __init__(self, declarations: list[Declaration]) -> None:
        self.declarations = declarations
        self.targets = targets_of(declarations)

    def linked(self, part: str, own: str) -> str:
        """`part` is a span of code, or the text between two."""
        if part.startswith("`"):
            # A plain word, such as `result`, may be the name of a parameter.
            name = part.strip("`").removeprefix("troupe::")
            is_link = re.search("::|_", part) and name in self.targets and name != own
            return f"[{part}](#{self.targets[name]})" if is_link else part
        part = re.sub(r"(?<=[\w>])<", "&lt;", part)
        part = re.sub(r"\bstd(::\w+)+", r"`\g<0>`", part)
        part = re.sub(r"\bdocs/([\w/-]+\.md)", r"[\g<0>](../\1)", part)
        return NAMED_HEADER.sub(lambda x: f"[`{x[0]}`](#{anchor_of(x[0])})", part)

    def prose(self, text: str, own: str = "") -> str:
        text = text.replace("@pre ", "\nPrecondition: ")
        text = re.sub(r"@param (\w+) (\w)", lambda x: f"`{x[1]}` is {x[2].lower()}", text)
        text = re.sub(r"(?<!\n)\n(?!\n|- ) *", " ", text.strip())
        return "".join(self.linked(x, own) for x in CODE_SPAN.split(text))

    def comment(self, text: str, own: str = "") -> str:
        return page(*(f"```cpp\n{textwrap.dedent(x).strip()}\n```" if x.startswith("    ")
                      else self.prose(x, own) for x in EXAMPLE.split(text + "\n")))

    def fields(self, members: list[Declaration]) -> str:
        has_defaults = any(x.value not in ("", "{}") for x in members)

        def row(x: Declaration) -> list[str]:
            default = [f"`{x.value.strip('{}')}`" if x.value.strip("{}") else ""]
            return [f"`{x.name}`", f"`{x.type}`", *default * has_defaults, self.prose(x.comment)]

        return table(["field", "type", *["default"] * has_defaults, "meaning"], map(row, members))

    def values(self, head: str, values: list[Declaration]) -> str:
        return table([head, "meaning"], ([f"`{full_name(x)}`", self.prose(x.comment)]
                                         for x in values))

    def run(self, run: list[Declaration]) -> str:
        first = run[0]
        code = "// protected\n" * first.is_protected + "\n".join(x.code for x in run)
        bases = [f"[`{x}`](#{self.targets[x]})" for base in first.bases
                 if (x := base.partition("<")[0]) in self.targets]
        fields, values = ([x for x in first.members if x.kind == kind]
                          for kind in ("variable", "enumvalue"))
        return page(f"```cpp\n{code}\n```", self.comment(first.comment, full_name(first)),
                    *(f"It also has the members of {x}." for x in bases),
                    self.fields(fields) if fields else "",
                    self.values("value", values) if values else "",
                    self.sections("####", [x for x in first.members if x not in fields + values]))

    def sections(self, level: str, declarations: list[Declaration]) -> str:
        return page(*(page(f"{level} {title}", *map(self.run, runs))
                      for title, runs in sections_of(declarations).items()))

    def header(self, name: str, guide: str) -> str:
        own = [x for x in self.declarations if x.header == name]
        codes = [x for x in own if x.scope]
        return page(f"## `troupe/{name}`", self.comment(purpose_of(ROOT / HEADERS / name)),
                    f"See also the [manual]({guide}) and the [source](../../{HEADERS}/{name}).",
                    self.sections("###", [x for x in own if not x.scope]),
                    page(f"### {codes_title(name)}", self.values("code", codes)) if codes else "")

    def contents(self, topics: Json) -> str:
        def declared(header: str) -> str:
            own = (x for x in self.declarations if x.header == header)
            return ", ".join(f"[`{name}`](#{self.targets[full_name(next(each))]})"
                             for name, each in groupby(own, lambda x: x.scope or x.name))

        return table(["topic", "header", "declares"],
                     ([topic * (i == 0), f"[`{x}`](#{anchor_of('troupe' + x)})", declared(x)]
                      for topic, headers in topics.items() for i, x in enumerate(headers)))


def named_headers() -> dict[str, str]:
    """The headers that the manual and the examples name, each with one file that names it."""
    paths = [ROOT / "README.md", *ROOT.glob("examples/*/*.[ch]pp"), *ROOT.glob("docs/**/*.md")]
    names = sorted(str(x.relative_to(ROOT)) for x in paths)
    return {header: name for name in names if not name.startswith((PAGE, "docs/internals/"))
            for header in NAMED_HEADER.findall((ROOT / name).read_text(encoding="utf-8"))}


def problems_of(declarations: list[Declaration], notes: Json) -> list[str]:
    listed = {x for headers in notes["topics"].values() for x in headers}
    public = {x.header for x in declarations}
    everything = with_members(declarations)
    internal = {name for x in everything for name in re.findall(r"detail::(\w+)", x.code)}
    file = NOTES.relative_to(ROOT)
    return [
        *(f"{HEADERS}/{x.header}:{x.line}: {full_name(x)} has no /// comment"
          for x in everything if not x.comment),
        *(f"{file} lacks the public header {x}" for x in sorted(public - listed)),
        *(f"{file} lists {x}, which declares nothing for apps" for x in sorted(listed - public)),
        *(f"{name} names troupe/{x}, which is not in {PAGE}"
          for x, name in named_headers().items() if x not in listed),
        *(f"{file} does not explain detail::{x}"
          for x in sorted(internal - notes["unnamed"].keys())),
        *(f"{file} explains detail::{x}, which no declaration has"
          for x in sorted(notes["unnamed"].keys() - internal))]


def generate() -> str:
    notes = tomllib.loads(NOTES.read_text(encoding="utf-8"))
    declarations = declarations_in(ROOT / HEADERS)
    simplify(with_members(declarations), notes["shown_as"])
    if problems := problems_of(declarations, notes):
        sys.exit("\n".join(problems))
    writer = Writer(declarations)
    return page("# C++ interface", notes["introduction"], writer.contents(notes["topics"]),
                *(writer.header(name, guide)
                  for headers in notes["topics"].values() for name, guide in headers.items()),
                "## Internal types",
                "Some declarations have a type of `troupe::detail`. Pass such a value on, or keep "
                "it in an `auto` variable, and do not write the name of its type.",
                table(["type", "is"], ([f"`detail::{name}`", writer.prose(what)]
                                       for name, what in notes["unnamed"].items())))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="compare instead of writing")
    check = parser.parse_args().check
    text = generate()
    if not check:
        (ROOT / PAGE).write_text(text, encoding="utf-8")
    elif not is_current(PAGE, text):
        sys.exit(f"not current: {PAGE}; run 'make docs'")


if __name__ == "__main__":
    main()
