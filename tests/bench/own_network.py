"""A network namespace that has only loopback, for programs that must not reach other machines."""

import json
import os
import subprocess
from collections.abc import Sequence

from processes import fail, run


def has_only_loopback() -> bool:
    return [x["ifname"] for x in json.loads(run("ip", "-json", "link", "show", "up"))
            if x] == ["lo"]


def run_with_only_loopback(command: Sequence[str]) -> int:
    """Returns the exit code. Users keep their numbers, because PostgreSQL refuses root."""
    user = [] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"]
    prefix = ["unshare", *user, "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    tried = subprocess.run([*prefix, "true"], capture_output=True, text=True, timeout=60,
                           check=False)
    if tried.returncode != 0:
        fail("Restate looks for updates, so this benchmark runs only in a network namespace. That "
             "needs root or user namespaces, and in a container the capability CAP_SYS_ADMIN "
             f"({tried.stderr.strip()})")
    with subprocess.Popen([*prefix, *command]) as process:
        try:
            return process.wait()
        except KeyboardInterrupt:  # It has the signal too, and stops its servers.
            return process.wait(120)
