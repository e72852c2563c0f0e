#!/usr/bin/env python3
"""The committed bundle of the console is what its sources make, and is small.

    console_bundle.py BUILD_DIRECTORY

Needs npm, and its registry for the first run. Exits with 77 where they are missing, which
is a failure with CI=true."""

import fcntl
import gzip
import os
import shutil
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "monitor" / "console"
BYTES_MAX = 67_000  # Gzipped, of all files together.
SKIPPED = 1 if os.environ.get("CI") == "true" else 77
PACKAGE_FILES = ("package.json", "package-lock.json")
UNREACHABLE = ("ENOTFOUND", "ECONNREFUSED", "ETIMEDOUT", "EAI_AGAIN", "ECONNRESET")


def npm(folder, *words):
    ran = subprocess.run(["npm", *words], cwd=folder, capture_output=True, text=True,
                         timeout=600, check=False)
    return ran.returncode, ran.stdout + ran.stderr


def install(folder):
    """The packages stay in the build directory until the lock file changes."""
    if shutil.which("npm") is None:
        print("npm is not there: nothing was checked. Run 'make setup-tests'.")
        sys.exit(SKIPPED)
    folder.mkdir(parents=True, exist_ok=True)
    wanted = b"".join((SOURCE / name).read_bytes() for name in PACKAGE_FILES)
    # The linter uses these packages, too. The time limit of npm bounds the wait for the lock.
    with open(folder / "installed", "a+b") as mark:
        fcntl.flock(mark, fcntl.LOCK_EX)
        mark.seek(0)
        if mark.read() == wanted:
            return
        mark.truncate(0)
        for name in PACKAGE_FILES:
            shutil.copy(SOURCE / name, folder)
        code, output = npm(folder, "ci", "--no-audit", "--no-fund")
        if code != 0:
            print(output)
            sys.exit(SKIPPED if any(x in output for x in UNREACHABLE) else 1)
        mark.write(wanted)


def files(folder):
    return {path.relative_to(folder): path.read_bytes()
            for part in ("dist", "licenses") for path in (folder / part).iterdir()}


def main(build):
    folder = build / "console"
    install(folder)
    for part in ("src", "test", "dist", "licenses"):
        shutil.rmtree(folder / part, ignore_errors=True)
    for part in ("src", "test"):
        shutil.copytree(SOURCE / part, folder / part)
    for name in ("tsconfig.json", "build.mjs"):
        shutil.copy(SOURCE / name, folder)
    for script in ("check", "test", "build"):
        code, output = npm(folder, "run", script)
        if code != 0:
            sys.exit(output)
    made, committed = files(folder), files(SOURCE)
    if made != committed:
        different = sorted(str(path) for path in made.keys() | committed.keys()
                           if made.get(path) != committed.get(path))
        sys.exit(f"not what the sources make: {', '.join(different)}. Run 'make console'.")
    size = sum(len(gzip.compress(data, 9))
               for path, data in committed.items() if path.parts[0] == "dist")
    print(f"{size:,} bytes, gzipped")
    if size > BYTES_MAX:
        sys.exit(f"the page has more than {BYTES_MAX:,} bytes")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
