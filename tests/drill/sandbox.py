"""Namespaces for one drill: its own network, mounts and processes.

The kernel ends all processes of such a namespace with the first one, and then frees its
interfaces and mounts. So nothing stays behind, even if the drill is killed."""

import os
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NoReturn

# In memory, and invisible to the rest of the machine.
WORK = Path("/run/drill")
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def unshare() -> list[str]:
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    return ["setpriv", "--pdeathsig", "KILL", "unshare", *user, "--net", "--ipc", "--mount",
            "--propagation", "private", "--pid", "--fork", "--mount-proc", "--kill-child"]


def obstacle() -> str | None:
    """Why this machine or user cannot have the namespaces."""
    tried = subprocess.run([*unshare(), "ip", "link", "add", "type", "veth"], env={"PATH": PATH},
                           capture_output=True, text=True, timeout=60, check=False)
    if tried.returncode == 0:
        return None
    return ("the drill makes network namespaces, so it needs root or user namespaces, and in a "
            f"container the capability CAP_SYS_ADMIN ({tried.stderr.strip()})")


def run(command: Sequence[str | Path], seconds_max: float) -> int:
    """Runs a program that calls `enter` in new namespaces, and returns its exit code."""
    variables = {"PATH": PATH, "LANG": "C.UTF-8", "HOME": str(WORK), "TMPDIR": str(WORK / "tmp"),
                 "PYTHONDONTWRITEBYTECODE": "1"}
    # With a session of its own, Ctrl-C reaches only the caller, which then ends all at once.
    with subprocess.Popen([*unshare(), *command], env=variables, stdin=subprocess.DEVNULL,
                          start_new_session=True) as process:
        try:
            return process.wait(seconds_max)
        finally:
            process.kill()


def enter(main: Callable[[], int]) -> NoReturn:
    """Prepares the namespaces, and runs `main` in a child. The first process only reaps orphans,
    such as the database servers that nodes have started."""
    if os.getpid() != 1:
        sys.exit("this program changes mounts and interfaces; only run.py may start it")
    # `ip` keeps the names of network namespaces in /run.
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8g,mode=755", "tmpfs", "/run"],
                   check=True, timeout=60)
    (WORK / "tmp").mkdir(parents=True)
    child = os.fork()
    if child == 0:
        code = main()
        sys.stdout.flush()
        os._exit(code)  # Threads may still wait for processes.
    while True:
        pid, status = os.wait()
        if pid == child:
            sys.exit(os.waitstatus_to_exitcode(status))
