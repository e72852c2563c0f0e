"""The npm packages of the programs in JavaScript. tools/node_modules.py installs them."""

import functools
import os
import sys
from pathlib import Path

from skipping import leave_out

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "tools"))
from node_modules import find, lack  # noqa: E402


@functools.cache
def node_environment(client: str) -> dict[str, str] | None:
    """With it, `node` finds the packages of the folder `client`. None if there are none."""
    if modules := find(HERE / client):
        return {**os.environ, "NODE_PATH": str(modules)}
    leave_out(lack(HERE / client))
    return None
