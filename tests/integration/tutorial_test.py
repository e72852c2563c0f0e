"""The commands of docs/start/tutorial.md work as they are written there."""

import fcntl
import os
import re
import socket
import struct
import subprocess
import sys
import unittest
from pathlib import Path

from local_cluster import environment

ROOT = Path(__file__).resolve().parents[2]
END = "--- end of the command, code"
SKIPPED = 77  # Tells CTest.
# Only the last step of `make install`. Its build would replace programs that other tests run.
MAKE = 'make() { command make --dry-run --no-print-directory "$@" | tail -n 1 | bash -e; }\n'


def examples(page):
    """Each command of the page, and what it prints. '...' stands for any text."""
    result = []
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        for line in [] if language else block.splitlines():
            if line.startswith("$ "):
                result.append((line[2:], []))
            else:
                result[-1][1].append(line)
    return [(command, "\n".join(output)) for command, output in result]


def pattern_of(output):
    return re.escape(output).replace(r"\.\.\.", ".*")


def isolate():
    """Gives this process a /tmp and ports of its own, because the page names fixed ones."""
    os.chdir(ROOT)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/tmp"], check=True)
    if ROOT.is_relative_to("/tmp"):  # Now hidden, except as the current directory.
        ROOT.mkdir(parents=True)
        subprocess.run(["mount", "--no-canonicalize", "--rbind", ".", ROOT], check=True)
    with socket.socket() as any_socket:  # Turns the loopback device on.
        fcntl.ioctl(any_socket, 0x8914, struct.pack("16sh14x", b"lo", 1))


class Tutorial(unittest.TestCase):
    def test_commands(self):
        page = (ROOT / "docs" / "start" / "tutorial.md").read_text(encoding="utf-8")
        commands = examples(page)
        self.assertGreater(len(commands), 10)
        script = "".join(f"{command}\necho; echo '{END}' $?\n" for command, _ in commands)
        try:
            run = subprocess.run(
                ["bash", "-c", MAKE + script], cwd=ROOT, text=True, timeout=1150, check=False,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=environment())
        except subprocess.TimeoutExpired as late:
            done = (late.stdout or b"").decode(errors="replace").split(END)
            left = [command for command, _ in commands[len(done) - 1:]]
            self.fail(f"{done[-1]}\nno time was left for {len(left)} commands, from {left[:1]}")
        outputs = re.split(rf"\n{END} (\d+)\n", run.stdout)
        for (command, expected), output, code in zip(commands, outputs[::2], outputs[1::2]):
            self.assertEqual(code, "0", f"{command}\n{output}")
            if expected:
                self.assertRegex(
                    output.strip(), re.compile(f"^{pattern_of(expected)}$", re.DOTALL), command)


if __name__ == "__main__":
    if "--isolated" in sys.argv:
        isolate()
        sys.argv.remove("--isolated")
        unittest.main(verbosity=2)
    unshare = ["unshare", "--map-root-user", "--mount", "--net", "--pid", "--fork", "--mount-proc"]
    if subprocess.run([*unshare, "true"], check=False).returncode != 0:
        print("skipped: this machine does not allow namespaces")
        sys.exit(1 if os.environ.get("CI") == "true" else SKIPPED)
    # When bash ends, so do all processes that the page has left. Until then it reaps them.
    os.execvp("unshare", [
        *unshare, "bash", "-c", '"$@"; exit $?', "bash", sys.executable, __file__, "--isolated"])
