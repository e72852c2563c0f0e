"""Installs what the contestants of `make bench BENCH=actors` run: Node.js, peers and SDKs.

`provide` needs the network. All else works without one.
"""

import json
import re
import shutil
import sys
from pathlib import Path
from typing import NamedTuple

from processes import fail, run
from yardsticks import ROOT, from_conda_forge, must_succeed

sys.path += [str(ROOT / "tools"), str(ROOT / "tests")]
import node_modules  # noqa: E402
from upgrade.releases import RELEASES  # noqa: E402

APPS = ROOT / "tests/bench/actors"
PEERS = APPS / "peers"
NODE_MAJOR = 26  # Debian 12 has 18, which Restate's SDK does not support.
PYTHON = "/usr/bin/python3"  # The one that has Debian's packages.


class App(NamedTuple):
    name: str  # Of its file in APPS, without the suffix.
    proto: Path
    services: tuple[str, ...]


COUNTERS = App("counters", APPS.parent / "counter.proto",
               ("Counter", "Cart", "SlowEntity", "SlowService"))
FLOWS = App("flows", APPS / "flows.proto", ("Walk", "Tally"))


def node_program(build: Path) -> Path:
    own = shutil.which("node")
    if own and int(run(own, "--version")[1:].split(".")[0]) >= NODE_MAJOR:
        return Path(own)
    return from_conda_forge(build, "node", f"nodejs={NODE_MAJOR}")


def modules_of(project: Path) -> Path:
    if not node_modules.find(project):
        # A dependency of Restate has a script that reports each installation.
        node_modules.install(project, *["--ignore-scripts"] * (project == PEERS))
    return node_modules.folder_of(project) / "node_modules"


def sources_of(troupe: Path, build: Path) -> Path:
    """The tree of the commit that this program names. The build of a release names none."""
    version = run(troupe, "version").strip()
    number, commit = re.findall(r"(\d+\.\d+)\.\d+ \(commit (\w+)", version)[0]
    if commit == "unknown":
        if number not in RELEASES:
            fail(f"cannot tell which SDKs belong to {version}")
        commit = RELEASES[number].commit
    sources = build.resolve() / "yardsticks" / f"sources-{commit[:12]}"
    if not sources.exists():
        unfinished = sources.with_suffix(".unfinished")
        unfinished.mkdir(parents=True, exist_ok=True)
        must_succeed("git", "archive", "--output", unfinished / "sources.tar", commit)
        must_succeed("tar", "-xf", "sources.tar", cwd=unfinished)
        unfinished.rename(sources)
    return sources


def provide(build: Path, trees: list[Path], has_peers: bool) -> None:
    node_program(build)
    for project in [x / "sdk/typescript" for x in trees] + [PEERS] * has_peers:
        modules_of(project)


def worker_command(language: str, sources: Path, folder: Path, node: Path,
                   app: App = COUNTERS) -> list[str | Path]:
    """Puts the app and the SDK of these sources into `folder`, where the command must run."""
    folder.mkdir()
    if language == "java":
        return java_worker_command(folder)
    package = run(PYTHON, sources / "tools/sdk_packages.py", folder, "--only", language).strip()
    code = app.name + (".py" if language == "python" else ".ts")
    for file in APPS / code, app.proto:
        shutil.copy(file, folder)
    words = ["run", app.proto.name, code, *(f"--service=counting.{x}" for x in app.services)]
    if language == "python":
        run(PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", folder / "env")
        run(folder / "env/bin/python", "-m", "pip", "install", "--no-index", package)
        return [folder / "env/bin/troupe-py", *words]
    sdk = folder / "node_modules/troupe-sdk"
    sdk.mkdir(parents=True)
    run("tar", "-xf", package, "-C", sdk, "--strip-components=1")
    for module in modules_of(sources / "sdk/typescript").iterdir():
        (sdk.parent / module.name).symlink_to(module)
    (folder / "package.json").write_text('{"type": "module"}')
    return [node, sdk / json.loads((sdk / "package.json").read_text())["bin"]["troupe-ts"], *words]


def java_worker_command(folder: Path) -> list[str | Path]:
    """The JVM has its default settings."""
    shutil.copy(ROOT / "tests/integration/sdk/java_pom.xml", folder / "pom.xml")
    for kind, file in ("java", APPS / "CounterWorker.java"), ("proto", COUNTERS.proto):
        (folder / "src/main" / kind).mkdir(parents=True)
        shutil.copy(file, folder / "src/main" / kind)
    must_succeed(ROOT / "tools/java_packages.py", folder, "--jar-only")
    must_succeed(ROOT / "tools/maven.py", "--packages", folder, "--repository", folder / "maven",
                 "--batch-mode", "compile", "dependency:build-classpath", "-DincludeScope=runtime",
                 f"-Dmdep.outputFile={folder}/libraries", cwd=folder)
    return [shutil.which("java") or "java", "-cp",
            f"target/classes:{(folder / 'libraries').read_text()}", "CounterWorker"]


def peer_command(name: str, folder: Path, node: Path) -> list[str | Path]:
    """Puts the app of a peer beside its packages, in `folder`."""
    for file in name, "package.json":
        shutil.copy(PEERS / file, folder)
    (folder / "node_modules").symlink_to(modules_of(PEERS))
    return [node, folder / name]


def restate_program() -> Path:
    """The program itself, because the package's command would stay beside it."""
    return next(modules_of(PEERS).glob("@restatedev/restate-server-linux-*/bin/restate-server"))


def postgres_programs() -> Path:
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not found:
        fail("PostgreSQL is missing; run `tools/setup.sh actors`")
    return found[-1].parent
