#!/usr/bin/env python3
"""Runs a linter on each file of Python, shell, TypeScript and Java.

    linters.py BUILD_DIR

Python gets flake8, and mypy unless it is a test or a fixture. Shell scripts get shellcheck, and
TypeScript gets eslint. Java gets Checkstyle, and must compile without any warning. The files in
`unlinted.txt` are exempt. An entry follows its file when that moves, and no new file enters the
list.
"""

import json
import os
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from tree import ROOT, Tree

sys.path.append(str(ROOT / "tools"))
import node_modules  # noqa: E402

CONSOLE = ROOT / "monitor" / "console"
IS_CI = os.environ.get("CI") == "true"
EXEMPT = "tests/tidy/unlinted.txt"
PYTHON = "/usr/bin/python3"  # The one that has Debian's packages.
FIXTURE_FOLDERS = ("tests/integration/", "tests/packages/", "tests/support/")
TOMCAT = Path("/usr/share/tomcat10")
CURATOR = ":".join(f"/usr/share/java/{x}.jar" for x in (
    "zookeeper", "zookeeper-jute", "curator-client", "curator-framework", "curator-recipes",
    "curator-x-discovery", "guava"))
# Its Java needs generated classes. languages_test.py compiles it, and allows no warning either.
WITH_GENERATED_JAVA = "examples/languages/java"
# The Java of these folders is older than the rules of Checkstyle. Never add one.
WITHOUT_CHECKSTYLE = ("examples/languages/java/", "integrations/tomcat/", "tests/drill/account/",
                      "tests/integration/access/", "tests/integration/sessions/",
                      "tests/integration/sql/", "tests/integration/zookeeper/")
SECONDS_MAX = 600


def complaints(command: Sequence[str | Path], folder: Path, **variables: str) -> list[str]:
    """What a linter says if it fails."""
    run = subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True,
                         text=True, check=False, timeout=SECONDS_MAX)
    if run.returncode == 0:
        return []
    return [(run.stdout + run.stderr).strip() or f"{command[0]} has ended with {run.returncode}"]


def is_test(tree: Tree, path: str) -> bool:
    """A program is no fixture, wherever it is."""
    return path.endswith("_test.py") or (
        path.startswith(FIXTURE_FOLDERS) and "__main__" not in tree.text(path))


def is_shell(tree: Tree, path: str) -> bool:
    if "." in posixpath.basename(path):
        return path.endswith(".sh")
    with open(tree.root / path, "rb") as file:
        return re.match(rb"#!.*\b(ba|da)?sh\b", file.readline(100)) is not None


def lint_python(tree: Tree, paths: list[str], build: Path) -> list[str]:
    found = complaints([PYTHON, "-m", "flake8", "--config", ROOT / ".flake8", *paths], tree.root)
    sources = [path for path in paths if not is_test(tree, path)]
    # Scripts import their neighbours, and those of different folders may have the same name.
    for folder in sorted({posixpath.dirname(path) for path in sources}):
        found += complaints(
            [PYTHON, "-m", "mypy", "--config-file", ROOT / ".mypy.ini", "--cache-dir",
             build / "mypy", *(x for x in sources if posixpath.dirname(x) == folder)],
            tree.root, MYPYPATH=f"{folder or '.'}:tests")
    return found


def lint_shell(tree: Tree, paths: list[str], _build: Path) -> list[str]:
    return complaints(["shellcheck", "--format=gcc", *paths], tree.root)


def lint_typescript(tree: Tree, paths: list[str], _build: Path) -> list[str]:
    """eslint takes only files below its rules, and these need the console's packages."""
    if not (modules := node_modules.find(CONSOLE)):
        if IS_CI:
            return [node_modules.lack(CONSOLE)]
        print(f"skipped: eslint: {node_modules.lack(CONSOLE)}", file=sys.stderr)
        return []
    with tempfile.TemporaryDirectory() as name:
        copy = Path(name).resolve()
        (copy / "node_modules").symlink_to(modules)
        shutil.copy(CONSOLE / "eslint.config.mjs", copy)
        for path in paths:
            (copy / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(tree.root / path, copy / path)
        # eslint's default format needs a newer Node.js than Debian 12 has.
        report = copy / "report.json"
        found = complaints([modules / ".bin/eslint", "--max-warnings=0", "--format=json",
                            f"--output-file={report}", *paths], copy)
        if found and report.exists():
            found += [f"{file['filePath']}:{x.get('line', 1)}: {x['message']} [{x['ruleId']}]"
                      for file in json.loads(report.read_text("utf-8")) for x in file["messages"]]
        return [text.replace(f"{copy}/", "") for text in found]


def java_root(tree: Tree, path: str) -> str:
    """The folder in which the packages of this file begin."""
    package = re.search(r"^package ([\w.]+);", tree.text(path), re.MULTILINE)
    return str(Path(path).parents[package[1].count(".") + 1 if package else 0])


def lint_java(tree: Tree, paths: list[str], _build: Path) -> list[str]:
    """Compiles twice, so that the exempt classes that these files use are not judged."""
    found = []
    # The SDK and its apps need generated classes, too. Their tests compile them as strictly.
    with_sdk = {java_root(tree, path) for path in paths
                if re.search(r"(?m)^(import|package) (static )?troupe\.sdk\b", tree.text(path))}
    for root in sorted({java_root(tree, x) for x in paths} - with_sdk - {WITH_GENERATED_JAVA}):
        own = [path for path in paths if java_root(tree, path) == root]
        with tempfile.TemporaryDirectory() as classes:
            javac = ["javac", "--release", "17", "-d", classes, "-cp",
                     f"{classes}:{TOMCAT}/lib/*:{TOMCAT}/bin/*:{CURATOR}"]
            # `path` is not about the code: the manifests of Debian's jars name missing files.
            found += (complaints([*javac, "-nowarn", "-sourcepath", root, *own], tree.root)
                      or complaints([*javac, "-Xlint:all,-path", "-Werror", *own], tree.root))
    return found


def lint_java_style(tree: Tree, paths: list[str], _build: Path) -> list[str]:
    found = complaints(["checkstyle", "-c", ROOT / "tests/tidy/checkstyle.xml", *paths], tree.root,
                       JAVA_ARGS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
    # Debian's build complains about its own logging. A stack trace means that it cannot parse.
    return [re.sub(r"(?m)^(log4j:|\tat ).*\n?", "", text) for text in found]


def check(tree: Tree, build: Path) -> list[str]:
    exempt = [line for line in tree.text(EXEMPT).splitlines() if not line.startswith("#")]
    found = [f"{EXEMPT}: {path} does not exist; follow its move, or delete the line"
             for path in exempt if path not in tree.files]
    files = sorted(tree.files - set(exempt))
    java = [x for x in files if x.endswith(".java")]
    styled = [x for x in java if not x.startswith(WITHOUT_CHECKSTYLE)]
    for lint, paths in [(lint_python, [x for x in files if x.endswith(".py")]),
                        (lint_shell, [x for x in files if is_shell(tree, x)]),
                        (lint_typescript, [x for x in files if re.search(r"\.[cm]?tsx?$", x)]),
                        (lint_java, java), (lint_java_style, styled)]:
        if paths:
            found += lint(tree, paths, build)
    return found


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.exit("\n".join(check(Tree(), Path(sys.argv[1]).resolve())) or 0)
