"""Workers that were made with the SDKs of 0.4 know no stream of turns, and still work."""

import io
import runpy
import shutil
import tarfile
import time

from integration.lib import ROOT, main, wait_until
from integration.sdk.projects import Python, SdkTest, TypeScript
from upgrade.releases import RELEASES, BuildError, check_history, git

RELEASE = RELEASES["0.4"]
SOURCES = ("CMakeLists.txt", "LICENSE", "sdk", "tools", "apps/kit/include", "router/grpc/entities",
           "router/listing", "tests/integration/sdk")


class EarlierSdkTest(SdkTest):
    def checkout(self):
        try:
            check_history(RELEASE)
        except BuildError as why:
            self.skipTest(str(why))
        root = self.folder / "release"
        with tarfile.open(fileobj=io.BytesIO(git("archive", RELEASE.commit, *SOURCES))) as sources:
            sources.extractall(root)
        # Only today's npm packages are installed, and a test must not need a registry.
        for name in "package.json", "package-lock.json":
            shutil.copy(ROOT / "sdk/typescript" / name, root / "sdk/typescript")
        return root

    def check(self, kind):
        project = kind(root=self.checkout())
        scenario = runpy.run_path(project.root / "tests/integration/sdk/scenario.py")
        self.first_up(1)
        self.worker(project, "books")
        self.allow_listing("books.Book")
        wait_until(lambda: "books.Log" in self.shell("subscriptions").stdout, "the subscription")
        player = self.player(project, "books", self.addresses())
        self.play(player, scenario["STEPS"])
        time.sleep(scenario["PAUSE_SECONDS"])
        self.play(player, scenario["AFTER_THE_PAUSE"], patience=15)
        # A stream would take these calls as a chain.
        player.calls("Book.Note", [{"name": "busy", "words": ["x"]}] * 50)
        self.play(player, [("Book.Read", "busy", "", ["x"] * 50)])

    def test_python(self):
        self.check(Python)

    def test_typescript(self):
        self.check(TypeScript)


if __name__ == "__main__":
    main()
