#!/usr/bin/python3
"""Builds the manual as a site, with MkDocs.

    manual_site.py ROOT OUT    replaces the content of the folder OUT

The site has the layout of the repository: README.md, docs/, and all that they link to. A source
file or a folder becomes a page, too. The lists in docs/README.md are the navigation.
"""

import json
import logging
import posixpath
import re
import shutil
import sys
import tempfile
from collections import Counter
from pathlib import Path

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.exceptions import MkDocsException

PROJECT = Path(__file__).resolve().parents[1]
sys.path.append(str(PROJECT / "tests" / "tidy"))
from conventions import LINK, anchors_of, link_violations, prose_of  # noqa: E402
from tree import Tree  # noqa: E402

HOME = "README.md"
INDEX = "docs/README.md"
IMAGES = (".png", ".svg")
FENCE = re.compile(r"(^ *```.*?^ *```)", re.MULTILINE | re.DOTALL)
TABLE_ROW = re.compile(r"^\|.*", re.MULTILINE)
CODE = re.compile(r"`[^`]*`")
HEADING_OR_ENTRY = re.compile(r"^## (.*)|^- \[(.*?)\]\(([^)#]+)\)", re.MULTILINE)

Navigation = list[dict[str, "str | Navigation"] | str]


def resolve(page: str, name: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), name))


def address_of(page: str) -> str:
    return page.replace("README.md", "index.md").removesuffix(".md") + ".html"


def anchor_of(title: str) -> str:
    """The same as on GitHub, so that links work in both places."""
    return min(anchors_of(f"# {title}"))


def files_in(tree: Tree, folder: str) -> list[str]:
    """Without hidden files, which MkDocs leaves out."""
    return sorted(x for x in tree.files if x.startswith(folder + "/") and "/." not in x)


def navigation_of(tree: Tree) -> tuple[Navigation, list[str]]:
    """Returns the navigation, and its pages. A listed folder stands for all of its pages."""
    sections: dict[str, Navigation] = {}
    listed = [HOME, INDEX]
    section = ""
    for heading, title, name in HEADING_OR_ENTRY.findall(prose_of(tree.text(INDEX))):
        if heading:
            section = heading
            continue
        path = resolve(INDEX, name)
        pages = [x for x in files_in(tree, path) if x.endswith(".md")]
        sections.setdefault(section, []).append({title: [*pages] if pages else path})
        listed += pages or [path]
    navigation: Navigation = [{"Overview": HOME}, {"Contents and maturity": INDEX}]
    navigation.extend({name: entries} for name, entries in sections.items())
    return navigation, listed


def index_problems(tree: Tree, listed: list[str]) -> list[str]:
    counts = Counter(listed)
    return [f"{INDEX}: must list {path} once, not {counts[path]} times"
            for path in files_in(tree, "docs") if path.endswith(".md") and counts[path] != 1]


def name_in_site(tree: Tree, path: str) -> str:
    if path not in tree.files:
        return f"{path}/folder-index.md"
    return path if path.endswith((".md", *IMAGES)) else f"{path}.md"


def text_in_site(tree: Tree, path: str) -> str:
    if path not in tree.files:
        names = (posixpath.relpath(x, path) for x in files_in(tree, path))
        return f"# `{path}/`\n\n" + "".join(f"- [`{x}`]({x})\n" for x in names)
    if path.endswith(".md"):
        return tree.text(path)
    return f"# `{path}`\n\n``````{posixpath.splitext(path)[1][1:]}\n{tree.text(path)}\n``````\n"


def for_mkdocs(part: str) -> str:
    """Unlike GitHub, MkDocs needs four spaces within a list, and no \\ before a | in code."""
    if FENCE.match(part):
        indent = len(part) - len(part.lstrip(" "))
        return re.sub(r"(?m)^", " " * (-indent % 4), part)
    part = re.sub(r"(?m)^ {2,3}(?=\S)", "    ", part)
    return TABLE_ROW.sub(lambda row: CODE.sub(lambda x: x[0].replace("\\|", "|"), row[0]), part)


def stage_page(tree: Tree, path: str, folder: Path) -> list[str]:
    """Writes what MkDocs gets for `path`. Returns the paths that it links to."""
    name = name_in_site(tree, path)
    (folder / name).parent.mkdir(parents=True, exist_ok=True)
    if path.endswith(IMAGES):
        shutil.copy(tree.root / path, folder / name)
        return []
    targets = []

    def relink(link: re.Match[str]) -> str:
        file, mark, anchor = link[1].partition("#")
        if not file:
            return link[0]
        targets.append(resolve(name, file))
        moved = posixpath.relpath(name_in_site(tree, targets[-1]), posixpath.dirname(name) or ".")
        return f"]({moved}{mark}{anchor})"

    text = text_in_site(tree, path)
    if path.endswith(".md") or path not in tree.files:
        text = "".join(for_mkdocs(x if FENCE.match(x) else LINK.sub(relink, x))
                       for x in FENCE.split(text))
    (folder / name).write_text(text, encoding="utf-8")
    return targets


def stage(tree: Tree, pages: list[str], folder: Path) -> list[str]:
    """Stages the pages and all that they link to. Returns their broken links."""
    problems, seen, waiting = [], set(), list(pages)
    while waiting:
        path = waiting.pop()
        if path in seen or not (tree.root / path).exists():
            continue
        seen.add(path)
        if path.endswith(".md"):
            problems += [str(x) for x in link_violations(tree, path)]
        if path in tree.files or files_in(tree, path):
            waiting += stage_page(tree, path, folder)
    return sorted(problems)


def improve_search(out: Path, navigation: Navigation, pages: list[str]) -> None:
    """Leaves out source files and the lists of the index, which would hide the guides."""
    file = out / "search" / "search_index.json"
    index = json.loads(file.read_text(encoding="utf-8"))
    wanted = {address_of(x) for x in pages}
    lists = {f"{address_of(INDEX)}#{anchor_of(title)}" for x in navigation for title in x}
    entries = [x for x in index["docs"]
               if x["location"].partition("#")[0] in wanted and x["location"] not in lists]
    # The theme searches a page's label in the navigation, but not its first heading.
    for entry, following in zip(entries, entries[1:]):
        if "#" not in entry["location"] and "#" in following["location"]:
            entry["title"] = following["title"]
    # Short titles rank first, so a release's section "Reverse proxy" would precede its guide.
    for entry in entries:
        if release := re.match(r"docs/releases/([\d.]+)\.html#(?!release)", entry["location"]):
            entry["text"] = f"{entry['title']}: {entry['text']}"
            entry["title"] = f"Changes in {release[1]}"
    file.write_text(json.dumps(index | {"docs": entries}), encoding="utf-8")


def build_site(tree: Tree, out: Path) -> list[str]:
    """Returns the problems that have prevented it."""
    navigation, pages = navigation_of(tree)
    with tempfile.TemporaryDirectory() as folder:
        if problems := index_problems(tree, pages) + stage(tree, pages, Path(folder)):
            return problems
        shutil.copy(PROJECT / "tools/manual_site.css", folder)
        try:
            config = load_config(str(PROJECT / "mkdocs.yml"), docs_dir=folder, site_dir=str(out),
                                 nav=navigation)
            config["mdx_configs"]["toc"]["slugify"] = lambda title, _: anchor_of(title)
            build(config)
        except MkDocsException as failure:
            return [failure.message]
    improve_search(out, navigation, pages)
    return []


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    logging.basicConfig(format="%(message)s")
    sys.exit("\n".join(build_site(Tree(sys.argv[1]), Path(sys.argv[2]).resolve())) or 0)
