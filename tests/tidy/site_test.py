#!/usr/bin/env python3
"""The manual's site builds and is complete in itself, and a mistake in a page stops the build."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from urllib.parse import unquote

from tree import ROOT

A, B = (f"docs/{name}.md" for name in "ab")
GOOD = {"README.md": f"# Home\n\n[code](src/a.cpp), [folder](src), [part]({A}#a--b)\n",
        "docs/README.md": "# Manual\n\n## Guides\n\n- [A](a.md)\n",
        A: "# A\n\n## A & `b`\n",
        "src/a.cpp": "auto f = [](int x) { return x; };\n"}


class SiteTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.site = self.folder / "site"

    def build(self, root):
        return subprocess.run(
            ["/usr/bin/python3", "-B", ROOT / "tools" / "manual_site.py", root, self.site],
            capture_output=True, text=True, check=False, timeout=280)

    def build_files(self, files):
        for path, text in files.items():
            (self.folder / "root" / path).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "root" / path).write_text(text, encoding="utf-8")
        return self.build(self.folder / "root")

    def assert_complete(self, run):
        """All links lead somewhere, and only those that a reader follows leave the site."""
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        pages = {x: x.read_text(encoding="utf-8") for x in self.site.rglob("*.html")}
        del pages[self.site / "404.html"]  # Its links begin at the root of a server.
        links = {(page.parent, tag, page.name + link if link.startswith("#") else link)
                 for page, text in pages.items()
                 for tag, link in re.findall(r'<(\w+) [^>]*?\b(?:href|src)="([^"]+)"', text)}
        broken = []
        for folder, tag, link in links:
            name, _, anchor = unquote(link).partition("#")
            target = (folder / name).resolve()
            if not (tag == "a" and link.startswith(("https://", "http://"))) and (
                    not target.exists() or anchor and f'id="{anchor}"' not in pages[target]):
                broken.append(f"{folder}: {link}")
        self.assertEqual(broken, [])

    def assert_fails(self, changes, message):
        run = self.build_files(GOOD | changes)
        self.assertEqual(run.returncode, 1)
        self.assertIn(message, run.stderr)

    def test_the_manual(self):
        self.assert_complete(self.build(ROOT))

    def test_sources_are_shown_but_not_searched(self):
        self.assert_complete(self.build_files(GOOD))
        self.assertIn("return", (self.site / "src/a.cpp.html").read_text(encoding="utf-8"))
        index = (self.site / "search/search_index.json").read_text(encoding="utf-8")
        self.assertIn("docs/a.html#a--b", index)
        self.assertNotIn("a.cpp.html", index)

    def test_a_broken_link_fails(self):
        self.assert_fails({A: "# A & b\n[x](b.md)\n"}, "links to b.md: no such file")

    def test_a_broken_anchor_fails(self):
        self.assert_fails({A: "# A\n"}, "no such heading")

    def test_a_page_that_the_index_lacks_fails(self):
        self.assert_fails({B: "# B\n"}, f"must list {B} once, not 0 times")


if __name__ == "__main__":
    unittest.main()
