"""Mounts that only one test sees. They end with its processes, also if these are killed."""

import os
import subprocess
import sys

from skipping import skip_script

MARK = "TEST_HAS_OWN_MOUNTS"
UNSHARE = ["unshare", "--mount", "--propagation", "private"]


def continue_with_own_mounts() -> None:
    """Starts the main script anew in a mount namespace, and returns only there."""
    if os.environ.pop(MARK, None):
        return
    if os.geteuid() != 0:
        skip_script("only root may mount")
    tried = subprocess.run([*UNSHARE, "true"], capture_output=True, text=True, timeout=60,
                           check=False)
    if tried.returncode != 0:
        skip_script(f"this machine does not allow namespaces: {tried.stderr}")
    os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv], {**os.environ, MARK: "1"})
