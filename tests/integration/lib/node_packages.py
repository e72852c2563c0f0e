"""The npm packages of the programs in JavaScript. tools/node_modules.py installs them."""

import functools
import os
import sys

from .local_cluster import ROOT
from .skipping import leave_out

sys.path.append(str(ROOT / "tools"))
from node_modules import find, lack  # noqa: E402


@functools.cache
def node_environment(client: str) -> dict[str, str] | None:
    """With it, `node` finds the packages of the folder `client`. None if there are none."""
    project = ROOT / "tests/integration" / client
    if modules := find(project):
        return {**os.environ, "NODE_PATH": str(modules)}
    leave_out(lack(project))
    return None
