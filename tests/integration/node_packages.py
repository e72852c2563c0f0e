"""The npm packages of the clients in JavaScript. They are installed in the build directory."""

import fcntl
import functools
import os
import shutil
import subprocess
import time
from pathlib import Path
from typing import IO

from skipping import leave_out

HERE = Path(__file__).resolve().parent
INSTALL_MAX = 180  # Seconds.


@functools.cache
def node_environment(client: str) -> dict[str, str] | None:
    """With it, `node` finds the packages of the folder `client`. None if there are none."""
    if not (shutil.which("node") and shutil.which("npm")):
        leave_out(f"{client} needs the packages nodejs and npm")
        return None
    folder = Path.cwd() / "npm" / client
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "wb") as lock:
        wait_for_lock(lock)
        trouble = install(HERE / client, folder)
    if trouble:
        leave_out(f"{client}: {trouble}")
        return None
    return {**os.environ, "NODE_PATH": str(folder / "node_modules")}


def wait_for_lock(file: IO[bytes]) -> None:
    """Several tests need the same packages, and one of them installs them."""
    deadline = time.monotonic() + 2 * INSTALL_MAX
    while True:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise TimeoutError(f"another test still holds {file.name}") from None
            time.sleep(0.1)


def install(source: Path, folder: Path) -> str | None:
    """Returns why it has failed. The packages stay until the lock file changes."""
    wanted = (source / "package-lock.json").read_bytes()
    mark = folder / "installed"
    if mark.exists() and mark.read_bytes() == wanted:
        return None
    mark.unlink(missing_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(source / name, folder)
    try:
        ran = subprocess.run(
            ["npm", "ci", "--no-audit", "--no-fund", "--prefer-offline"], cwd=folder,
            capture_output=True, text=True, timeout=INSTALL_MAX, check=False)
    except subprocess.TimeoutExpired:
        return f"npm ci has not ended within {INSTALL_MAX} s"
    if ran.returncode != 0:
        return f"npm ci fails: {ran.stderr}"
    mark.write_bytes(wanted)
    return None
