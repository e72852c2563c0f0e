"""Lets tests run troupe as a user who is not root. The user has a number, and no account."""

import os
from pathlib import Path

from .local_cluster import TROUPE, LocalClusterTest
from .own_mounts import continue_with_own_mounts
from .processes import run_program

USER = 61_234
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"]
# The user may be unable to enter the checkout, or the folder for temporary files.
BIN = Path("/run/bin")
FILES = Path("/run/test files")


def do(*words: object) -> None:
    run_program(*words, check=True)


def continue_with_own_run() -> None:
    """Gives the script a /run of its own, with the program in BIN."""
    continue_with_own_mounts()
    os.umask(0o022)
    do("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    BIN.mkdir()
    FILES.mkdir()
    (BIN / "troupe").touch()
    do("mount", "--bind", TROUPE, BIN / "troupe")


class OrdinaryUserTest(LocalClusterTest):
    """The folder of the test is also FILES."""

    def setUp(self) -> None:
        super().setUp()
        self.folder.chmod(0o755)
        self.bind(self.folder, FILES)

    def bind(self, folder: Path, onto: Path) -> None:
        do("mount", "--bind", folder, onto)
        self.addCleanup(do, "umount", "--lazy", onto)

    @staticmethod
    def users_folder(name: str) -> Path:
        (FILES / name).mkdir()
        os.chown(FILES / name, USER, USER)
        return FILES / name
