#!/usr/bin/env python3
"""Runs clang-tidy on what has changed, or on all.

    clang_tidy.py BUILD_DIR changed|all

`changed` takes the sources that differ from the main branch. If there are none, and always with
CI=true, it takes a bounded number: those changed most recently, then others in rotation.

`all` checks the sources of each of the build's batches together, because most of the time for
one source goes to its headers. There, a source may profit from another one's includes or hide
an unused using-declaration in it, so such a pass does not count for `changed`.

A changed header is checked through the source of its name, or through the first source that
includes it. What passed is remembered in the build directory until it, a header of ours that
it includes, or .clang-tidy changes; so an unfinished run goes on where it stopped.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from joined_sources import JoinedSources
from tree import Tree, built_sources

from build_commands import batches_by_source, commands_by_source, portable_flags
from proof import Passed
from sample import History, announce, choose

TOOL = "clang-tidy-14"
SOURCES_MAX = 12  # One takes 10 to 30 s.
SECONDS_MAX = 1_800  # In CI, a step gets only the time that the tests leave.
FINDING = re.compile(r"^(.+?):\d+:\d+: error: ", re.MULTILINE)


def sources_for(tree, built, changed):
    """The sources of `built` that show the changed sources and headers to clang-tidy."""
    result = set(changed) & set(built)
    for header in changed & set(tree.having(".hpp")):
        own = header.removesuffix(".hpp") + ".cpp"
        users = (path for path in built if f'"{header}"' in tree.text(path))
        far_users = (path for path in built if header in tree.closure(path))
        source = own if own in built else next(users, None) or next(far_users, None)
        if source:
            result.add(source)
    return sorted(result)


def changed_sources(tree, built):
    """The sources to check, each with the reason."""
    history = History(["*.cpp", "*.hpp"], tree.root)
    work = sources_for(tree, built, history.work.paths)
    if work and os.environ.get("CI") != "true":
        return dict.fromkeys(work, history.work.when)
    return choose(history, built, lambda paths: sources_for(tree, built, paths), SOURCES_MAX)


def check(tree: Tree, build: Path, passed: Passed, command: list[str],
          sources: list[str]) -> tuple[bool, str]:
    """Checks sources that compile together; returns whether they are clean, and what to say."""
    flags = portable_flags(command)
    rules = tree.root / ".clang-tidy"
    digests = {source: digest for source in sources
               if (digest := tree.digest(source, rules.read_text(), *flags)) not in passed}
    if not digests:
        return True, ""
    joined = JoinedSources({tree.root / source: tree.text(source) for source in digests})
    with tempfile.TemporaryDirectory() as folder:
        file = joined.write(Path(folder, "joined.cpp"))
        run = subprocess.run(
            [TOOL, "--quiet", f"--config-file={rules}", file, "--", *flags, *joined.flags()],
            cwd=build, capture_output=True, text=True, check=False, timeout=SECONDS_MAX)
    said = joined.with_own_places(run.stdout, file)
    clean = list(digests) if run.returncode == 0 else [
        source for source in digests if is_clean(tree.root / source, joined, said)]
    for source in clean:
        passed.add(digests[source])
    if run.returncode != 0:
        return False, said + run.stderr
    return True, "\n".join(f"clang-tidy: {source} is clean" for source in clean)


def is_clean(source: Path, joined: JoinedSources, said: str) -> bool:
    """Whether the run, which has failed, was complete and found fault only with other sources."""
    blamed = {Path(path) for path in FINDING.findall(said)}
    return (bool(blamed) and blamed <= set(joined.texts) - {source}
            and "[clang-diagnostic-error]" not in said)


def in_batches(tree: Tree, build: Path, sources: list[str]) -> list[list[str]]:
    """Each is in the build's order, because a source's private names hide others from later ones."""
    batches = batches_by_source(build)
    members: dict[str, list[str]] = {}
    for source in sources:
        members.setdefault(batches[str(tree.root / source)], []).append(source)
    return [sorted(group, key=lambda x: (build / batch).read_text().find(f'"{x}"'))
            for batch, group in members.items()]


def check_all(tree, build, what):
    """Whether all is clean."""
    if not shutil.which(TOOL):
        sys.exit(f"There is no {TOOL}, and other versions judge otherwise. Debian 12 has it.")
    sources = built_sources(tree, build)
    if what == "changed":
        chosen = changed_sources(tree, sources)
        announce("clang-tidy", chosen, len(sources))
        sources = list(chosen)
    commands = commands_by_source(build)
    groups = in_batches(tree, build, sources) if what == "all" else [[x] for x in sources]
    passed = Passed(build / "passed" / ("clang-tidy-batches" if what == "all" else "clang-tidy"))
    failures = 0
    with ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        for clean, text in pool.map(
                lambda xs: check(tree, build, passed, commands[str(tree.root / xs[0])], xs),
                groups):
            failures += not clean
            if text:
                print(text, flush=True)
    return failures == 0


def main():
    if len(sys.argv) != 3 or sys.argv[2] not in ("changed", "all"):
        return __doc__
    return 0 if check_all(Tree(), Path(sys.argv[1]).resolve(), sys.argv[2]) else 1


if __name__ == "__main__":
    sys.exit(main())
