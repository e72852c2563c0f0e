#!/usr/bin/env python3
"""The life of the Debian packages on a new Debian 12. The cases run in order, on one machine."""

import json
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from debian_root import BUILD, ROOT, Debian, newest, output_of, require_root, wait_for

CONFIG = "/etc/troupe/troupe.toml"
VISITS_CONFIG = """
[link]
listen = "127.0.0.1:7410"
[resp]
listen = "127.0.0.1:6410"
[http]
listen = "127.0.0.1:8410"
[log]
file = "/var/log/visits/node.log"
"""


def check_lintian(*files):
    print(output_of("lintian", "--allow-root", "--fail-on", "error", *files), end="")


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(tempfile.mkdtemp(dir=BUILD, prefix="deb_test-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.deb, cls.symbols, cls.dev = (
            newest(f"{name}_*.deb") for name in ("troupe", "troupe-dbgsym", "libtroupe-dev"))
        cls.machine = Debian(cls.folder / "root")
        cls.addClassCleanup(cls.machine.stop)

    def exists(self, path):
        return self.machine.path(path).exists()

    def text(self, path):
        return self.machine.path(path).read_text("utf-8")

    def runs(self, name):
        return self.machine.attempt("systemctl", "is-active", name).returncode == 0

    def shell(self, program, command, *flags):
        return json.loads(self.machine.run(program, "shell", *flags, "--json", "-c", command))

    def wait_for_node(self, program, command, *flags):
        try:
            wait_for(lambda: self.machine.attempt(program, "shell", *flags, "-c",
                                                  command).returncode == 0, command)
        except TimeoutError:
            self.fail(self.text(f"/run/{program}.log"))

    def check_hardening(self, program):
        facts = output_of("readelf", "--wide", "--segments", "--dynamic", "--dyn-syms",
                          self.machine.path(program))
        for mark in (r"FLAGS_1.* NOW", r"FLAGS_1.* PIE", "GNU_RELRO", r"GNU_STACK.* RW  ",
                     "__stack_chk_fail", r" __\w+_chk@"):
            self.assertTrue(re.search(mark, facts), mark)
        self.assertNotIn("RUNPATH", facts)

    def check_unit(self, name):
        self.assertEqual(self.machine.run("systemd-analyze", "verify", "--man=no",
                                          f"{name}.service"), "")
        verdict = self.machine.run("systemd-analyze", "security", "--offline=true",
                                   "--threshold=20", f"{name}.service")
        print(verdict.splitlines()[-1])

    def allowed_calls(self, group):
        names = re.findall(r"^ +([@\w-]+)$",
                           self.machine.run("systemd-analyze", "syscall-filter", group), re.M)
        return {call for name in names
                for call in (self.allowed_calls(name) if name.startswith("@") else [name])}

    def test_01_the_package_installs_and_starts_nothing(self):
        # A program loads it late, so dpkg does not find it by itself.
        self.assertIn("libcurl4", output_of("dpkg-deb", "--field", self.deb, "Depends"))
        said = self.machine.install([self.deb], "logrotate", "strace")
        self.assertIn("no node was started", said)
        for compiler in "cc", "c++", "g++", "clang":
            self.assertFalse(self.exists(f"/usr/bin/{compiler}"))
        self.assertFalse(list(self.machine.path("/etc/systemd").rglob("troupe*")))
        self.assertEqual(self.machine.run("stat", "-c", "%U %G %a", "/var/lib/troupe"),
                         "troupe troupe 750\n")
        self.assertFalse(list(self.machine.path("/var/lib/troupe").iterdir()))
        self.machine.run("troupe", "node", "--check", "--config", CONFIG)
        self.assertIn("complete -F", self.text("/usr/share/bash-completion/completions/troupe"))
        self.assertIn("#compdef troupe", self.text("/usr/share/zsh/vendor-completions/_troupe"))
        self.assertIn("troupe node", self.machine.run("zcat", "/usr/share/man/man1/troupe.1.gz"))
        self.assertIn("alert:", self.text("/usr/share/troupe/monitoring/troupe.rules.yml"))
        self.check_hardening("/usr/bin/troupe")
        self.check_unit("troupe")

    def test_02_three_nodes_keep_a_write_through_a_kill(self):
        self.machine.run("runuser", "-u", "nobody", "--", "troupe", "up", "--dir", "/tmp/demo",
                         "--nodes", 3)
        keys = [f"key{i}" for i in range(20)]  # Each node is the master of some.
        for key in keys:
            self.assertEqual(self.machine.redis(7501, "set", key, f"of {key}"), "OK")
        first = json.loads(self.text("/tmp/demo/nodes.json"))[0]
        self.machine.run("sh", "-c", f"kill -KILL {first['pid']}")
        wait_for(lambda: self.machine.redis(7501, "ping") != "PONG", "the end of the node")
        for key in keys:
            wait_for(lambda: self.machine.redis(7503, "get", key) == f"of {key}", key)
        self.machine.run("runuser", "-u", "nobody", "--", "troupe", "down", "--dir", "/tmp/demo")

    def test_03_init_starts_the_unit(self):
        self.machine.path("/bin/systemctl").rename(self.machine.path("/bin/systemctl.real"))
        shutil.copy(Path(__file__).with_name("systemctl.sh"), self.machine.path("/bin/systemctl"))
        self.machine.path("/run/systemd/system").mkdir(parents=True)
        self.machine.run("troupe", "init", "--address", "127.0.0.1")
        self.assertTrue(self.runs("troupe"))
        self.assertTrue(list(self.machine.path("/etc/systemd").rglob("troupe*")))
        self.wait_for_node("troupe", "set kept yes")
        self.machine.run("systemctl", "reload", "troupe")
        self.assertIn("yes", self.machine.run("troupe", "shell", "-c", "get kept"))

    def test_04_an_update_keeps_node_data_and_configuration(self):
        newer = self.folder / "newer"
        output_of("dpkg-deb", "--raw-extract", self.deb, newer)
        control = newer / "DEBIAN/control"
        control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>+1", control.read_text("utf-8")))
        output_of("dpkg-deb", "-Znone", "--build", newer, self.folder / "newer.deb")
        before = self.text(CONFIG), self.text("/run/troupe.pid")
        self.assertIn("systemctl restart troupe", self.machine.install([self.folder / "newer.deb"]))
        self.assertRegex(self.machine.run("dpkg-query", "--show", "troupe"), r"\+1\n")
        self.assertEqual((self.text(CONFIG), self.text("/run/troupe.pid")), before)
        self.assertTrue(self.runs("troupe"))
        self.assertTrue(list(self.machine.path("/etc/systemd").rglob("troupe*")))

        self.machine.run("systemctl", "stop", "troupe")
        wait_for(lambda: "total" in self.text("/tmp/troupe.calls"), "the summary of strace")
        used = set(re.findall(r"^[a-z]\w+$", self.text("/tmp/troupe.calls"), re.M))
        self.assertIn("fdatasync", used)
        [allowed] = re.findall("SystemCallFilter=(.*)",
                               self.text("/lib/systemd/system/troupe.service"))
        self.assertEqual(used - self.allowed_calls(allowed), {"syscall", "total"})
        self.machine.run("systemctl", "start", "troupe")
        self.wait_for_node("troupe", "get kept")
        self.assertIn("yes", self.machine.run("troupe", "shell", "-c", "get kept"))

    def test_05_the_symbols_belong_to_the_program(self):
        [identity] = re.findall(r"Build ID: (\w\w)(\w+)", output_of(
            "readelf", "--notes", self.machine.path("/usr/bin/troupe")))
        self.assertEqual(output_of("dpkg-deb", "--field", self.symbols, "Build-Ids").split().count(
            "".join(identity)), 1)

    def test_06_an_app_is_built_and_packed_with_libtroupe_dev(self):
        self.machine.install([self.dev], "debhelper")
        shutil.copytree(ROOT / "examples/visits", self.machine.path("/tmp/visits"))
        # With /bin first, CMake finds the package in /lib.
        self.machine.run("runuser", "-u", "nobody", "--", "sh", "-ec", """
            export PATH=/bin:/usr/bin HOME=/tmp
            cmake -S /tmp/visits -B /tmp/built
            cmake --build /tmp/built --target visits-deb""")
        deb = newest("visits_*.deb", self.machine.path("/tmp/built/packages"))
        shutil.copy(deb, self.folder)
        check_lintian(deb)

    def test_07_the_app_runs_beside_troupe(self):
        self.machine.apt("purge", "--auto-remove", "libtroupe-dev", "debhelper")
        self.assertFalse(self.exists("/usr/share/troupe/packaging"))
        self.machine.install([newest("visits_*.deb", self.folder)])
        self.assertFalse(self.runs("visits"))
        self.check_hardening("/usr/bin/visits")
        self.check_unit("visits")
        with open(self.machine.path("/etc/visits/visits.toml"), "a", encoding="utf-8") as file:
            file.write(VISITS_CONFIG)
        self.machine.run("systemctl", "start", "visits")
        node = "--connect", "127.0.0.1:7410"
        self.wait_for_node("visits", 'call visits.Counter Read {"name": "x"}', *node)
        answer = self.shell("visits", 'call visits.Counter Add {"name": "x"}', *node)
        self.assertEqual(answer["reply"]["count"], "1")
        self.assertTrue(self.runs("troupe"))
        self.assertEqual(self.machine.run("stat", "-c", "%U", "/var/lib/visits/LOCK"), "visits\n")
        self.assertIn("Permission denied", self.machine.attempt(
            "runuser", "-u", "visits", "ls", "/var/lib/troupe").stdout)

    def test_08_logrotate_rotates_the_log(self):
        self.machine.run("logrotate", "--force", "/etc/logrotate.d/visits")
        self.assertTrue(self.text("/var/log/visits/node.log.1"))
        self.machine.run("systemctl", "reload", "visits")
        wait_for(lambda: self.exists("/var/log/visits/node.log"), "a new log")
        self.assertTrue(self.runs("visits"))

    def test_09_removal_stops_the_node_and_a_purge_keeps_the_data(self):
        self.machine.apt("remove", "troupe")
        self.assertFalse(self.runs("troupe"))
        self.assertTrue(self.exists(CONFIG))
        said = self.machine.apt("purge", "troupe")
        self.assertIn("/var/lib/troupe is kept", said)
        self.assertIn("/etc/troupe is kept", said)
        self.assertTrue(self.exists("/var/lib/troupe/LOCK"))
        self.assertTrue(self.exists("/etc/troupe/cluster/cluster.key"))
        self.assertFalse(self.exists(CONFIG))
        self.assertFalse(list(self.machine.path("/etc/systemd").rglob("troupe*")))
        self.assertTrue(self.runs("visits"))

    def test_10_lintian_finds_no_error(self):
        """Without libtroupe.a, for which lintian needs more than 15 minutes and 8 GB."""
        files, dev = self.folder / "dev", self.folder / self.dev.name
        output_of("dpkg-deb", "--raw-extract", self.dev, files)
        (files / "usr/lib/libtroupe.a").unlink()
        output_of("sed", "-i", "/libtroupe\\.a$/d", files / "DEBIAN/md5sums")
        output_of("dpkg-deb", "-Zgzip", "--build", files, dev)
        check_lintian(self.deb, self.symbols, dev)


if __name__ == "__main__":
    require_root()
    unittest.main(verbosity=2, failfast=True)
