"""Writes the results of `make bench` into the docs, where each stands between two marks.

The docs get every figure, but not the project's own targets, which only the output shows. The
summaries are made from the full tables on their page, so a run of one table keeps the other's rows.
"""

import re
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from bars import HEAD

SUMMARY_PAGE, README = "docs/performance.md", "README.md"
TABLE_PAGE, FIGURES_PAGE = "docs/reference/benchmarks.md", "docs/reference/measurements.md"
TARGET_COLUMNS = ("at most", "at least", "goal")
ABSENT = "not measured"
POSTGRES = "Node.js with PostgreSQL"

# What the summary calls a row, and the work and peer of that row in the full tables.
SUMMARY = [
    ("A durable call of an entity", "counter, one node, TypeScript", "Restate"),
    ("A durable call of an entity", "counter, one node, TypeScript", POSTGRES),
    ("The same call, with only one client", "lone call, one node, TypeScript", POSTGRES),
    ("A flow that calls three services", "flow of three steps, one node, TypeScript", "Restate"),
    ("A flow that calls three services", "flow of three steps, one node, TypeScript",
     "Restate with `ctx.run`"),
    ("`GET`", "GET, depth 1", "Valkey"),
    ("A durable `SET`", "SET, one node, depth 1", "Redis"),
    ("A pipelined `LPUSH` across shards", "LPUSH in database 0, keys of all shards, depth 16",
     "Redis"),
    ("An HTTPS request through the proxy", "HTTP with TLS, 1 KiB", "nginx"),
    ("A transaction through the SQL port", "SQL, transactions that read and write", "HAProxy")]
# The rows and columns of the README's table, and the works of its list.
LANGUAGES = ("TypeScript", "Python", "C++")
COUNTER_PEERS = (("Restate", "one node"), ("Restate", "three nodes"), (POSTGRES, "one node"))
HEADLINES = ("GET, depth 16", "SET, one node, depth 16", "SET, three nodes, depth 16")


class Figures(NamedTuple):
    own_us: str = ""
    peer_us: str = ""
    ratio: str = ABSENT


Comparisons = dict[tuple[str, str], Figures]  # By work and peer.


def cells_of(line: str) -> list[str]:
    return line.split("|")[1:-1]


def blocks_of(text: str) -> Iterator[tuple[bool, list[str]]]:
    """Runs of lines, each with whether it is a table."""
    return ((is_table, list(lines))
            for is_table, lines in groupby(text.split("\n"), lambda x: x.startswith("|")))


def without_target_columns(table: list[str]) -> list[str]:
    kept = [x.strip() not in TARGET_COLUMNS for x in cells_of(table[0])]
    return ["|".join(["", *(x for x, is_kept in zip(cells_of(line), kept) if is_kept), ""])
            for line in table]


def without_targets(text: str) -> str:
    """Undoes bars.judged. In a sentence, a target has the form "(at most 3 s)"."""
    text = re.sub(r"\*\*([^*|]+), missed\*\*| \(at most [^)]+\)", r"\1", text)
    return "\n".join(line for is_table, lines in blocks_of(text)
                     for line in (without_target_columns(lines) if is_table else lines))


def split_at(page: Path, part: str) -> tuple[str, str, str]:
    """The part between its marks, and the text before and after it."""
    begin, end = f"<!-- {part} -->\n", f"<!-- end of {part} -->"
    before, rest = page.read_text(encoding="utf-8").split(begin)
    inside, after = rest.split(end)
    return before + begin, inside, end + after


def write_part(page: Path, part: str, text: str) -> None:
    before, _, after = split_at(page, part)
    page.write_text(f"{before}{without_targets(text)}\n\n{after}", encoding="utf-8")


def comparisons_of(page: Path, part: str) -> Comparisons:
    head = without_targets(HEAD).split("\n")
    rows = ([x.strip() for x in cells_of(line)]
            for _, lines in blocks_of(split_at(page, part)[1]) if lines[:2] == head
            for line in lines[2:])
    return {(work, peer): Figures(own_us, peer_us, ratio)
            for work, own_us, peer, peer_us, ratio, _ in rows}


def summary(found: Comparisons) -> str:
    lines = ["| operation | troupe, CPU us | compared with | its CPU us | ratio |",
             "|---|---:|---|---:|---:|"]
    for name, work, peer in SUMMARY:
        own_us, peer_us, ratio = found.get((work, peer), Figures())
        lines.append(f"| {name} | {own_us} | {peer} | {peer_us} | **{ratio}** |")
    return "\n".join(lines)


def counters(found: Comparisons) -> str:
    rows = [["your code is in", *(f"{peer}, {nodes}" for peer, nodes in COUNTER_PEERS)]]
    for language in LANGUAGES:
        rows.append([language, *(found.get((f"counter, {nodes}, {language}", peer), Figures()).ratio
                                 for peer, nodes in COUNTER_PEERS)])
    head, *lines = (f"| {' | '.join(x)} |" for x in rows)
    return "\n".join([head, "|---|" + "---:|" * len(COUNTER_PEERS), *lines])


def headlines(found: Comparisons) -> str:
    worst = max(found, key=lambda x: float(found[x].ratio))
    chosen = [x for x in found if x[0] in HEADLINES and x != worst]
    return "\n".join(f"- {'The worst is ' * (x == worst)}{x[0]}: **{found[x].ratio}** of {x[1]}"
                     for x in (*chosen, worst))


def write_summaries(root: Path) -> None:
    actors, others = (comparisons_of(root / TABLE_PAGE, x) for x in ("actors", "cpu"))
    write_part(root / SUMMARY_PAGE, "summary", summary(actors | others))
    write_part(root / README, "counters", counters(actors))
    write_part(root / README, "headlines", headlines(others))
