"""Mounts that only one test sees. They end with its processes, also if these are killed."""

import os
import sys

from .processes import run_program
from .skipping import skip_script

MARK = "TEST_HAS_OWN_MOUNTS"
UNSHARE = ["unshare", "--mount", "--propagation", "private"]


def continue_with_own_mounts(*more: str) -> None:
    """Starts the main script anew in a mount namespace, and returns only there. `more` are
    further arguments of `unshare`."""
    if os.environ.pop(MARK, None):
        return
    if os.geteuid() != 0:
        skip_script("only root may mount")
    tried = run_program(*UNSHARE, *more, "true", timeout=60)
    if tried.returncode != 0:
        skip_script(f"this machine does not allow namespaces: {tried.stderr}")
    os.execvpe(UNSHARE[0], [*UNSHARE, *more, sys.executable, *sys.argv],
               {**os.environ, MARK: "1"})


def continue_on_own_machine() -> None:
    """Also with its own network. All processes end with the script, and a shell reaps them."""
    continue_with_own_mounts("--net", "--pid", "--kill-child", "--mount-proc", "sh", "-ec",
                             'ip link set lo up; "$@"; exit', "sh")
