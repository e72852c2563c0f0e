"""Runs an unpacked image as a container engine would, with chroot."""

import json
import os
import stat
import subprocess
import unittest
from pathlib import Path

from debian_root import VARIABLES, Machine, output_of, unpack_image, wait_for

DEVICES = {"null": (1, 3), "urandom": (1, 9)}


class Container(Machine):
    """Only its volume is writable."""

    def __init__(self, case: unittest.TestCase, archive: Path, folder: Path) -> None:
        bundle = unpack_image(archive, folder)
        self.process = json.loads((bundle / "config.json").read_text("utf-8"))["process"]
        for name, numbers in DEVICES.items():
            os.mknod(bundle / "rootfs/dev" / name, stat.S_IFCHR, os.makedev(*numbers))
            (bundle / "rootfs/dev" / name).chmod(0o666)
        super().__init__(bundle / "rootfs")
        self.case = case
        self.log = folder / "node.log"
        case.addCleanup(self.stop)
        volume = self.path(self.process["cwd"])
        output_of(*self.entering(), "mount", "--bind", volume, volume)
        output_of(*self.entering(), "mount", "-o", "remount,bind,ro", self.root)

    def command(self, *arguments: str) -> list[str]:
        user = self.process["user"]
        return [*self.entering(), "unshare", f"--root={self.root}", f"--wd={self.process['cwd']}",
                f"--setuid={user['uid']}", f"--setgid={user['gid']}", self.process["args"][0],
                *arguments]

    def program(self, *arguments: str) -> str:
        return output_of(*self.command(*arguments), variables=VARIABLES)

    def start_node(self, *flags: str) -> None:
        """Returns when the node is ready."""
        with open(self.log, "w", encoding="utf-8") as log:
            node = subprocess.Popen(self.command("node", *flags), stdin=subprocess.DEVNULL,
                                    stdout=log, stderr=log, env=VARIABLES)
        self.case.addCleanup(node.wait, 60)
        self.case.addCleanup(node.kill)

        def is_ready() -> bool:
            assert node.poll() is None, self.log.read_text("utf-8")
            return subprocess.run(
                [*self.entering(), "curl", "-sf", "--noproxy", "*", "http://127.0.0.1:8400/health"],
                capture_output=True, timeout=60, check=False).returncode == 0
        wait_for(is_ready, "a ready node")
