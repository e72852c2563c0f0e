#!/usr/bin/env python3
"""Small rules of form: how a file begins and ends, where links lead, how tests are named."""

import posixpath
import re
from collections import Counter

from tree import LAYERS, Tree, Violation, line_of, run

CODE = (".hpp", ".cpp", ".proto", ".py", ".sh", ".cmake", "CMakeLists.txt", "Makefile")
TEXT = CODE + (".md", ".toml", ".json", ".yml", ".yaml", ".example", ".clang-tidy",
               ".clang-format", ".editorconfig", "LICENSE", ".ci/run")

TEST_CASE = re.compile(
    r'\bTEST_CASE(?:_FIXTURE|_TEMPLATE)?\s*\(\s*(?:[\w:]+\s*,\s*)?'
    r'((?:"(?:\\.|[^"\\\n])*"\s*)+)')
SUBJECT_AND_SENTENCE = re.compile(r"[\w:,.<>/+ -]+: \S.*")
EXCERPT = re.compile(r"^<!-- from (\S+) -->\n```\w*\n(.*?)^```", re.MULTILINE | re.DOTALL)
SNIPPET = re.compile(r"^ *```(?:cpp|c\+\+)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
SNIPPETS_APP = "tests/integration/manual/snippets/app.cpp"
LINK = re.compile(r"\]\((?!https?://|mailto:)([^)\s]+)[^)]*\)")
NAMED_PAGE = re.compile(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")
LATER = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|XX" r"X)\b(?!\(#[0-9]+\))")


# What a private copy of the kit looks like, what to use instead, and the paths that may have it.
KIT = [
    (r"\bNewIterators?\(", "checked_iterator (storage/store/rocksdb_iterator.hpp)",
     ("storage/store/rocksdb_iterator.",)),
    (r"\brocksdb::Options\{\}", "watched_options (storage/store/rocksdb_read_watch.hpp)",
     ("storage/store/rocksdb_read_watch.",
      "storage/store/rocksdb_store.")),  # It checks single files.
    (r"\bfrom_chars\(", "parse_number or take_number (actors/base/text.hpp)",
     ("actors/base/text.", "router/redis/")),  # Redis has a grammar of its own.
    (r'(?<!_of\()"0123456789(?:abcdef|ABCDEF)"|0123456789(?:\+/|-_)"',
     "actors/base/encoding.hpp",
     ("actors/base/encoding.",
      "router/http/trace_parent.",  # Must not allocate.
      "router/redis/rdb/value_reader.")),  # The name of a module is no base64.
    (r"^\w.* (?:\w+_)?(?:big|little)_endian\(std::string", "actors/base/bytes.hpp",
     ("actors/base/bytes.",)),
    (r"^\w.* (?:is_digit|hex_digit|trimmed|trim|joined)\((?:char|std::string_view) ",
     "actors/base/text.hpp", ("actors/base/",)),
    (r"\b(\w*(?:pause|backoff)_?) (?:\*= 2|= .*(?:2 \* \1|\1 \* 2))",
     "backoff (actors/base/backoff.hpp)", ()),
    (r"(\w+)\.splice\(\1\.begin\(\), \1,", "lru_map (actors/base/lru_map.hpp)",
     ("actors/base/lru_map.",)),
    (r'wrong_state,\s*"this node has not joined', "not_joined or need (actors/parts/rpc.hpp)",
     ("actors/parts/",)),
]
# A block that is more than forward declarations begins with an empty line.
NAMESPACE = re.compile(r"^namespace troupe::(\w+)\S* \{\n\n", re.MULTILINE)


def check(tree):
    violations = []
    for path in tree.having(".hpp", ".cpp"):
        if posixpath.dirname(path) in LAYERS:
            violations += kit_violations(path, tree.text(path))
            violations += namespace_violations(path, tree.text(path))
    for path in tree.having(*TEXT):
        violations += form_violations(path, tree.text(path))
    for path in tree.having(".hpp"):
        if not re.search(r"^#pragma once$", tree.text(path), re.MULTILINE):
            violations.append(Violation(path, 1, "has no #pragma once"))
    for path in tree.having(".cpp"):
        violations += own_header_violations(tree, path)
    for path in tree.having(".md"):
        violations += link_violations(tree, path) + excerpt_violations(tree, path)
    for path in tree.having(*CODE, ".ts", ".js", ".java", ".yaml"):
        if not path.startswith("tests/data/"):
            violations += named_page_violations(tree, path)
    violations += snippet_violations(tree)
    return violations + test_name_violations(tree) + readme_violations(tree)


def kit_violations(path: str, text: str) -> list[Violation]:
    return [Violation(path, line_of(text, found.start()), f"is a copy of the kit; use {remedy}")
            for pattern, remedy, allowed in KIT if not path.startswith(allowed)
            for found in re.finditer(pattern, text, re.MULTILINE)]


def namespace_violations(path: str, text: str) -> list[Violation]:
    """apps/legacy has the namespaces of release 0.1."""
    return [Violation(path, line_of(text, found.start()),
                      f"troupe::{found[1]} is not the namespace of this folder")
            for found in NAMESPACE.finditer(text)
            if found[1] not in (*path.split("/"), "detail") and not path.startswith("apps/legacy/")]


def form_violations(path, text):
    if not text:
        return [Violation(path, 1, "is empty")]
    rules = [(r"\r", "a carriage return"), (r"[ \t]+$", "white space at the end of a line")]
    if not path.endswith("Makefile"):
        rules.append((r"\t", "a tab"))
    found = [Violation(path, line_of(text, match.start()), what)
             for pattern, what in rules
             for match in re.finditer(pattern, text, re.MULTILINE)]
    if not text.endswith("\n") or text.endswith("\n\n"):
        found.append(Violation(path, text.count("\n"), "must end with exactly one newline"))
    return found + (code_violations(path, text) if path.endswith(CODE) else [])


def code_violations(path, text):
    return [Violation(path, line_of(text, match.start()),
                      f"{match[0]} without an issue's number; write {match[0]}(#7)")
            for match in LATER.finditer(text)]


def own_header_violations(tree, path):
    """x.cpp includes x.hpp first; so the build itself proves that x.hpp compiles alone."""
    header = path.removesuffix(".cpp") + ".hpp"
    if header not in tree.files:
        return []
    includes = tree.includes(path)
    if includes and includes[0].target == header:
        return []
    return [Violation(path, includes[0].line if includes else 1,
                      f'must include "{header}" first')]


def test_name_violations(tree):
    """CTest's discovery breaks on some characters, and on two cases of one name."""
    violations = []
    seen = {}
    for path in tree.having(".cpp"):
        text = tree.text(path)
        for found in TEST_CASE.finditer(text):
            name = "".join(re.findall(r'"((?:\\.|[^"\\\n])*)"', found[1]))
            line = line_of(text, found.start())
            if re.search(r'[;"\\\[\]]', name):
                violations.append(Violation(path, line, 'a case name holds ; " \\ [ or ]'))
            elif not SUBJECT_AND_SENTENCE.fullmatch(name):
                violations.append(
                    Violation(path, line, f'case name is not "subject: sentence": {name}'))
            if name in seen:
                violations.append(
                    Violation(path, line, f"case name is used before, in {seen[name]}"))
            seen.setdefault(name, f"{path}:{line}")
    return violations


def prose_of(text: str) -> str:
    """A page without its examples, its lines kept. A lambda is no link, a comment no heading."""
    return re.sub(r"^ *```.*?^ *```", lambda fence: "\n" * fence[0].count("\n"), text,
                  flags=re.MULTILINE | re.DOTALL)


def anchors_of(text: str) -> set[str]:
    """The anchors of a page, named as GitHub names them."""
    prose = prose_of(text)
    titles = (re.sub(r"\]\([^)]*\)", "", title)
              for title in re.findall(r"^#+ (.*)", prose, re.MULTILINE))
    names = Counter(re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in titles)
    return {*names, *re.findall(r'<a (?:id|name)="([^"]+)"', prose),
            *(f"{name}-{i}" for name, count in names.items() for i in range(1, count))}


def link_problem(tree: Tree, path: str, link: str) -> str | None:
    name, _, anchor = link.partition("#")
    target = posixpath.normpath(posixpath.join(posixpath.dirname(path), name)) if name else path
    if not (tree.root / target).exists():
        return "no such file"
    if anchor and target.endswith(".md") and anchor not in anchors_of(tree.text(target)):
        return "no such heading"
    return None


def link_violations(tree, path):
    """Links between our own pages lead somewhere."""
    text = prose_of(tree.text(path))
    return [Violation(path, line_of(text, found.start()), f"links to {found[1]}: {problem}")
            for found in LINK.finditer(text)
            if (problem := link_problem(tree, path, found[1]))]


def named_page_violations(tree: Tree, path: str) -> list[Violation]:
    """So do the paths of pages in messages and comments."""
    text = tree.text(path)
    return [Violation(path, line_of(text, found.start()), f"names {found[0]}: {problem}")
            for found in NAMED_PAGE.finditer(text)
            if (problem := link_problem(tree, "", found[0]))]


def excerpt_violations(tree, path):
    """An example that names its file is there word by word, so it is compiled and tested. A line
    '...' leaves something out."""
    text = tree.text(path)
    return [Violation(path, line_of(text, found.start()), f"is not in {found[1]}: {part.strip()}")
            for found in EXCERPT.finditer(text)
            for part in re.split(r"^ *\.\.\.\n", found[2], flags=re.MULTILINE)
            if found[1] not in tree.files or part not in tree.text(found[1])]


def snippet_violations(tree: Tree) -> list[Violation]:
    """Each paragraph of C++ in the manual is in the app that both compilers build. The reference of
    the C++ interface only quotes the headers, and has its own test."""
    def bare(code: str) -> str:
        return re.sub(r"(?<!:)//.*|\s", "", code)

    sources = ([SNIPPETS_APP, *(x.target for x in tree.includes(SNIPPETS_APP))]
               if SNIPPETS_APP in tree.files else [])
    compiled = "".join(bare(tree.text(x)) for x in sources if x in tree.files)
    return [Violation(path, line_of(tree.text(path), found.start()),
                      f"is not in {SNIPPETS_APP}: {part.strip()}")
            for path in tree.having(".md") if re.match(r"README|docs/(?!internals/)", path)
            and path != "docs/reference/cpp.md"
            for found in SNIPPET.finditer(tree.text(path))
            for part in re.split(r"\n\n|\.\.\.", re.sub(r"(?<!:)//.*", "", found[1]))
            if bare(part) not in compiled]


def readme_violations(tree):
    """Each folder at the top has one, and so has each feature of router/ and monitor/."""
    folders = sorted({layer.split("/")[0] for layer in LAYERS}
                     | {"/".join(layer.split("/")[:2]) for layer in LAYERS
                        if layer.startswith(("router/", "monitor/"))})
    return [Violation(folder, 1, "has no README.md") for folder in folders
            if any(path.startswith(folder + "/") for path in tree.files)
            and f"{folder}/README.md" not in tree.files]


if __name__ == "__main__":
    run(check)
