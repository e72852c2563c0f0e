"""Data moves in from the newest Redis and Valkey of conda-forge, and back to them."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from conda_forge import install

RUN = Path(__file__).resolve().parents[1] / "integration/run"
CASES = {"redis_export_test.py": ("come", "append_only"), "redis_import_test.py": ("follow",)}


def main() -> None:
    failed = []
    for name in "redis-server", "valkey-server":
        # The two packages exclude each other, and a server in the PATH may be old.
        prefix = Path.cwd() / "yardsticks" / f"newest-{name}"
        program = prefix / "bin" / name
        shutil.rmtree(prefix, ignore_errors=True)
        install(prefix, name)
        subprocess.run([program, "--version"], check=True)
        for script, cases in CASES.items():
            choice = [word for case in cases for word in ("-k", case)]
            if subprocess.run([RUN, script, *choice], check=False,
                              env={**os.environ, "SOURCE_REDIS": str(program)}).returncode != 0:
                failed.append(f"{script} with {name}")
    if failed:
        sys.exit("failed: " + ", ".join(failed))


if __name__ == "__main__":
    main()
