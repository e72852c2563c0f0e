"""`manual` and `completion`, with the real man, bash and zsh."""

import os
import pty
import re
import select
import tempfile
import termios
import time
import unittest
from pathlib import Path

from integration.lib import (PROGRAMS, TIMEOUT, TROUPE, Process, environment, main, run_program,
                             troupe)

COUNTER = PROGRAMS / "counter_app"  # It calls itself counter, and has the command load.

# What is typed before the tab key, and the arguments that the program then gets.
COMPLETED = [
    ("troupe compl", ["completion"]),
    ("troupe --vers", ["--version"]),
    ("troupe key --vers", ["key", "--vers"]),
    ("troupe down --", ["down", "--"]),
    ("troupe version --", ["version", "--help"]),
    ("troupe key ma", ["key", "make"]),
    ("troupe key make --ro", ["key", "make", "--role"]),
    ("troupe key make --name init --exp", ["key", "make", "--name", "init", "--expires"]),
    ("troupe shell --connect 127.0.0.1:1 --js", ["shell", "--connect", "127.0.0.1:1", "--json"]),
    ("troupe node --config my", ["node", "--config", "my node.toml"]),
    ("troupe node -c my", ["node", "-c", "my node.toml"]),
    ("troupe node --config=my", ["node", "--config=my node.toml"]),
    ("troupe up --dir da", ["up", "--dir", "data"]),  # Not the file dates.
    ("troupe node --data-dir da", ["node", "--data-dir", "data"]),
    ("troupe node --key-file my", ["node", "--key-file", "my node.toml"]),
    ("troupe up --nodes my", ["up", "--nodes", "my"]),
    ("troupe rules check my", ["rules", "check", "my node.toml"]),
    ("troupe node --refer", ["node", "--refer"]),  # Hidden.
    ("troupe loa", ["loa"]),
    ("counter loa", ["load"]),
    ("counter load --in-f", ["load", "--in-flight"]),
]


def output_of(*command, **options):
    return run_program(*command, check=True, env=environment(MANWIDTH="1000", LC_ALL="C.UTF-8"),
                       **options)


class Terminal:
    """An interactive shell, in which `troupe` and `counter` only print their arguments."""

    def __init__(self, case, *command):
        self.side, other = pty.openpty()
        termios.tcsetwinsize(other, (50, 200))  # zsh marks a line that is too long with "<".
        case.addCleanup(os.close, self.side)
        case.enterContext(Process(
            "setsid", "--ctty", *command, stdin=other, stdout=other, stderr=other, cwd=case.folder,
            env={"PATH": "/usr/bin:/bin", "HOME": str(case.folder), "TERM": "dumb"}))
        os.close(other)
        self.enter("""PS1='rea''dy> '; troupe() { printf '<%s>' "$@"; }; """
                   """counter() { troupe "$@"; }""")

    def enter(self, line):
        """What the shell prints up to its next prompt."""
        os.write(self.side, line.encode() + b"\n")
        seen = ""
        deadline = time.monotonic() + TIMEOUT
        # The shell may also draw its prompt again while it completes.
        while not re.search(r"ready> (\x1b\[\?2004h)?$", seen) or "\t" in line and "<" not in seen:
            if not select.select([self.side], [], [], max(deadline - time.monotonic(), 0))[0]:
                raise TimeoutError(f"no prompt after {line!r}, but {seen!r}")
            seen += os.read(self.side, 65536).decode(errors="replace")
        return seen


class Manual(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "data").mkdir()
        (self.folder / "dates").touch()
        (self.folder / "my node.toml").touch()

    def page(self, program):
        shown = output_of("man", "--warnings=w", "--local-file", "-",
                          input=output_of(program, "manual").stdout)
        self.assertEqual(shown.stderr, "")
        return " ".join(shown.stdout.split())

    def test_the_page_has_all_that_help_has(self):
        page = self.page(TROUPE)
        paths = [[]]
        for path in paths:
            text = output_of(TROUPE, *path, "--help").stdout
            listed = text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]
            paths += [[*path, name] for name in re.findall(r"^  (\S+)", listed, re.MULTILINE)]
            if path:
                about = " ".join(text.partition("\n")[0].split())
                title = rf"troupe {' '.join(path)}( [A-Z]\S*)*"
                section = re.search(f"{title} {re.escape(about)}", page)
                self.assertTrue(section, path)
                for flag in re.findall(r"^  (?:-\w,)?(--[\w.-]+)", text, re.MULTILINE):
                    self.assertIn(flag, page[section.end():] + "--help", path)
        self.assertIn(["key", "make"], paths)

    def test_the_help_of_a_node_groups_its_settings(self):
        text = output_of(TROUPE, "node", "--help").stdout
        groups = dict(re.findall(r"^(\w[\w ]*):\n((?: .*\n)+)", text, re.MULTILINE))
        for heading, flag in (("Options", "--config"), ("Node", "--data-dir"),
                              ("Cluster", "--join"), ("Reverse proxy", "--front.listen")):
            self.assertIn(flag, groups[heading])

    def test_an_app_has_its_own_page(self):
        page = self.page(COUNTER)
        self.assertTrue(page.startswith("COUNTER(1)"), page[:100])
        self.assertIn("counter load call test.Counter", page)
        self.assertIn("--connect HOST:PORT a node's link address", page)

    def test_a_full_disk_is_an_error(self):
        with open("/dev/full", "w", encoding="utf-8") as full:
            run = troupe("manual", stdout=full)
        self.assertEqual(run.returncode, 1)
        self.assertIn("cannot write", run.stderr)

    def check_completion(self, terminal):
        for typed, arguments in COMPLETED:
            with self.subTest(typed):
                got = re.findall(r"<([^<>]*)>", terminal.enter(typed + "\t"))
                self.assertEqual([x.rstrip("=/") for x in got], arguments)

    def save(self, program, shell, name):
        (self.folder / name).write_text(output_of(program, "completion", shell).stdout, "utf-8")

    def test_bash(self):
        self.save(TROUPE, "bash", "1.sh")
        self.save(COUNTER, "bash", "2.sh")
        terminal = Terminal(self, "bash", "--norc", "-i")
        terminal.enter("set -u; source ./1.sh; source ./2.sh")
        self.check_completion(terminal)

    def test_zsh(self):
        """It finds one script as a package installs it, and is given the other."""
        self.save(TROUPE, "zsh", "data/_troupe")
        self.save(COUNTER, "zsh", "2.sh")
        run = run_program("zsh", "-f", "-c", 'source <("$0" completion zsh); echo $_comps[troupe]',
                          TROUPE)
        self.assertEqual((run.stdout, run.stderr), ("_troupe_complete_troupe\n", ""))
        terminal = Terminal(self, "zsh", "-f", "-i")
        terminal.enter("fpath=($PWD/data $fpath); autoload compinit; compinit -u -D; source ./2.sh")
        self.check_completion(terminal)


if __name__ == "__main__":
    main()
