"""Lets a test set the clocks of nodes, with libfaketime."""

import atexit
import functools
import shutil
import subprocess
import tempfile
from pathlib import Path

from .processes import TIMEOUT

FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)

# libfaketime allocates memory while it holds its lock. If mimalloc then asks for the time, which
# it does to give memory back later, the process hangs.
WITHOUT_DEADLOCK = {"MIMALLOC_ALLOW_DECOMMIT": "0", "MIMALLOC_SEGMENT_DECOMMIT_DELAY": "0",
                    "MIMALLOC_PURGE_DELAY": "-1"}  # The last one is for mimalloc 3.

# Asio sets a timer that is overdue to the absolute time of 1 ns. libfaketime shifts that by the
# offset of the wall clock, and then no timer of that loop expires until that offset has passed.
REAL_TIMERS = """#include <sys/syscall.h>
#include <unistd.h>
int timerfd_settime(int timer, int flags, const void* next, void* former) {
  return syscall(SYS_timerfd_settime, timer, flags, next, former);
}"""


@functools.cache
def preloaded_libraries() -> str:
    """Returns the value of LD_PRELOAD."""
    # LD_PRELOAD allows no spaces in a path, and the folder of a test may have some.
    folder = tempfile.mkdtemp(prefix="troupe-timers-")
    atexit.register(shutil.rmtree, folder)
    library = f"{folder}/timers.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=REAL_TIMERS,
                   text=True, check=True, timeout=TIMEOUT)
    return f"{library}:{FAKETIME}"


def wall_clock_variables(**settings: str) -> dict[str, str]:
    """Returns the variables that shift only the wall clock, as libfaketime's `settings` say."""
    return {**WITHOUT_DEADLOCK, "LD_PRELOAD": preloaded_libraries(), "NO_FAKE_STAT": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0", **settings}
