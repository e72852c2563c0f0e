"""Runs the examples of a page of the manual, as a reader would type them into one shell.

In a block of the language `console`, a line that begins with '$ ' is a command. It goes on in the
next line if it ends with a backslash. The other lines are what it prints, where '...' stands for
any text; without such lines, only its exit code counts. A block under `<!-- file NAME -->` is
saved as NAME. Pages name fixed ports and paths, so each has a network and a /tmp of its own."""

import re
import shlex
import subprocess
import unittest
from dataclasses import dataclass
from pathlib import Path

from integration.lib import ROOT, environment, run_program, skip_script

BLOCK = re.compile(r"^(?:<!-- file (\S+) -->\n)?```(\w*)\n(.*?)^```", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.MULTILINE)
END = "--- end of the command, code"
# When bash ends, so do all processes that the page has left. Until then it reaps them.
UNSHARE = ["unshare", "--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child",
           "--mount-proc"]
# A checkout in /tmp is hidden by the new one, except as the current directory.
ISOLATE = """set -e
mount -t tmpfs tmpfs /tmp
[[ $PWD != /tmp/* ]] || { mkdir -p "$PWD"; mount --no-canonicalize --rbind . "$PWD"; }
ip link set lo up
set +e
"""


@dataclass(frozen=True)
class Step:
    command: str
    output: str = ""

    def shows(self, printed: str) -> bool:
        pattern = re.escape(self.output).replace(r"\.\.\.", ".*")
        return re.fullmatch(pattern, printed.strip(), re.DOTALL) is not None


def steps_of(page: str) -> list[Step]:
    steps = []
    for file, language, block in BLOCK.findall(page):
        if file:
            steps.append(Step(f"mkdir -p {Path(file).parent} && "
                              f"printf %s {shlex.quote(block)} > {file}"))
        elif language == "console":
            if not block.startswith("$ "):
                raise ValueError(f"this block must begin with a command:\n{block}")
            steps += [Step(command, output.strip()) for command, output in COMMAND.findall(block)]
    return steps


def need_namespaces() -> None:
    if run_program(*UNSHARE, "true", timeout=60).returncode != 0:
        skip_script("this machine does not allow namespaces")


def check_steps(case: unittest.TestCase, steps: list[Step], prelude: str, seconds: int) -> None:
    """Runs the shell code `prelude` in the checkout, and then the steps."""
    script = "".join(f"{x.command}\ncode=$?; echo; echo '{END}' $code\n" for x in steps)
    variables = {name: value for name, value in environment().items()
                 if name != "TMPDIR" and not name.startswith("XDG_")}
    try:
        printed = run_program(*UNSHARE, "bash", "-c", f"{ISOLATE}{prelude}\n{script}", cwd=ROOT,
                              timeout=seconds, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT,
                              env=variables).stdout
    except subprocess.TimeoutExpired as late:
        printed = (late.stdout or b"").decode(errors="replace") + f"\nno end within {seconds} s"
    *results, rest = re.split(rf"\n{END} (\d+)\n", printed)
    for step, output, code in zip(steps, results[::2], results[1::2]):
        case.assertEqual(code, "0", f"{step.command}\n{output}")
        case.assertTrue(not step.output or step.shows(output),
                        f"{step.command}\nthe page shows:\n{step.output}\nit printed:\n{output}")
    if left := steps[len(results) // 2:]:
        case.fail(f"{left[0].command}\ndid not end:\n{rest}")
