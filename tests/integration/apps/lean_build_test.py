"""A node needs neither the sources of SQL nor those of the reverse proxy."""

import os
import shutil

from integration.lib import LONG, ROOT, LocalClusterTest, main, run_program, troupe


class LeanBuild(LocalClusterTest):
    def configure_without(self, *features):
        source = self.folder / "-".join(features)
        shutil.copytree(ROOT, source, ignore=shutil.ignore_patterns(
            ".git", "build", "build-*", "node_modules", "tests"))
        for feature in features:
            shutil.rmtree(source / "router" / feature)
        self.succeeds(run_program("cmake", "--preset", "release",
                                  "-DTROUPE_WITHOUT=" + ";".join(features), cwd=source))
        return source / "build"

    def test_a_node_runs_without_a_feature(self):
        for gone, kept in ("sql", "front"), ("front", "sql"):
            build = self.configure_without(gone)
            if not LONG:
                continue
            self.succeeds(run_program("cmake", "--build", build, "-j", os.cpu_count(),
                                      "--target", "troupe", timeout=3600))
            self.first_up(3, "--program", build / "bin/troupe")
            shell = ("shell", "--connect", self.nodes()[0]["link"], "-c")
            for command in "set a stored", "alerts", "status", f"help {kept}":
                self.succeeds(troupe(*shell, command))
            self.assertIn("stored", troupe(*shell, "get a").stdout)
            self.assertNotEqual(troupe(*shell, f"help {gone}").returncode, 0)
            self.succeeds(self.down())
            shutil.rmtree(self.directory)

    def test_both_features_can_be_left_out(self):
        self.configure_without("sql", "front")


if __name__ == "__main__":
    main()
