"""Starts programs. The words of a command may be paths and numbers."""

import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

TIMEOUT = 120
# So tests pass on a disk with little room. The reserve also sets the sizes of the log and of
# merges, so the benchmarks that use this module keep the default.
RESERVE = {"TROUPE_LIMITS_DISK_RESERVE": "256 MiB"} if sys.argv[0].endswith("_test.py") else {}
PASSED_ON = ("TROUPE_ENGINE_LOOPS", "TROUPE_LIMITS_DISK_RESERVE")


def environment(**more: str) -> dict[str, str]:
    """Ours without settings that would change the nodes, except for those of PASSED_ON."""
    return {**RESERVE, **{name: value for name, value in os.environ.items()
                          if not name.startswith("TROUPE_") or name in PASSED_ON}, **more}


def run_program(*command: object, **options: Any) -> subprocess.CompletedProcess[Any]:
    """Runs a command to its end. The options of subprocess.run override the defaults."""
    defaults = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True,
                "timeout": TIMEOUT, "env": environment()}
    try:
        return subprocess.run([*map(str, command)], **defaults | options)
    except subprocess.CalledProcessError as failure:
        failure.add_note(f"{failure.stdout or ''}{failure.stderr or ''}")
        raise


class Process(subprocess.Popen[Any]):
    """A program that runs in the background, until end() or the end of `with`.

    Its output is appended to the file `log`. With `piped`, stdin and stdout are pipes of text.
    end() sends the signal `stop`, and with `with_children` also to the program's children. If
    `stop` is None, the program must end by itself once its pipes are closed."""

    def __init__(self, *command: object, log: Path | str | None = None, piped: bool = False,
                 stop: int | None = signal.SIGKILL, with_children: bool = False,
                 **options: Any) -> None:
        self.stop, self.with_children = stop, with_children
        defaults: dict[str, Any] = {"env": environment(), "start_new_session": with_children}
        if piped:
            defaults.update(stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        with contextlib.ExitStack() as files:
            if log:
                defaults["stdout"] = defaults["stderr"] = files.enter_context(open(log, "ab"))
            super().__init__([*map(str, command)], **defaults | options)

    def __exit__(self, *_: object) -> None:
        self.end()

    def end(self) -> None:
        """A second call does nothing. A program that outlasts TIMEOUT is killed, and fails."""
        stop, self.stop = self.stop, None
        if stop:
            self._signal(stop)
        for pipe in filter(None, (self.stdout, self.stderr, self.stdin)):
            with contextlib.suppress(BrokenPipeError):
                pipe.close()
        try:
            self.wait(TIMEOUT)
        except subprocess.TimeoutExpired:
            self._signal(signal.SIGKILL)
            raise

    def _signal(self, number: int) -> None:
        if self.with_children:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.pid, number)
        else:
            self.send_signal(number)


def memory_bytes(pid: int, field: str = "VmRSS") -> int:
    """The resident memory of a process, or its peak with the field VmHWM."""
    status = Path(f"/proc/{pid}/status").read_text(encoding="utf-8")
    return int(status.split(f"{field}:")[1].split()[0]) << 10
