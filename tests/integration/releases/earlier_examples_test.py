"""The examples of earlier releases work unchanged. examples_test.py builds those in C++."""

import json
import shutil

from integration.lib import (ROOT, TROUPE, BareNodes, environment, http_text, main, run_program,
                             troupe, wait_until)
from integration.releases.released_examples import RELEASES, files_of, unpack
from integration.sdk.projects import ENVIRONMENT, Python, SdkTest, TypeScript


class EarlierExamplesTest(SdkTest):
    def setUp(self):
        super().setUp()
        self.releases = [unpack(x, self.folder) for x in RELEASES]

    def released(self, pattern):
        paths = [x for release in self.releases for x in sorted(release.glob(pattern))]
        self.assertTrue(paths, pattern)
        return paths

    def test_settings(self):
        for file in self.released("*.toml.example"):
            (folder := file.with_suffix(".node")).mkdir()
            with self.subTest(file), BareNodes(folder, 1) as nodes:
                nodes.start(TROUPE, 1, "--config", file)
                nodes.wait_until_served(1)

    def test_rules_and_routes(self):
        self.first_up(1, env=environment(TROUPE_FRONT_LISTEN=f"127.0.0.1:{self.base + 50}"))
        for file in self.released("examples/rules/dubbo.yaml"):
            rules = troupe("rules", "import", file, "--settings", file.with_suffix(".settings"))
            file.with_suffix(".toml").write_text(self.succeeds(rules).stdout, encoding="utf-8")
        for file in self.released("examples/rules/*.toml"):
            self.succeeds(self.shell(f"rules check '{file}'"))
        for file in self.released("examples/shop/routes.toml"):
            self.succeeds(self.shell(f"front check '{file}'"))

    def test_providers_build(self):
        """languages_test.py builds and runs those of today."""
        known = [files_of(ROOT / "examples/languages")]
        for folder in self.released("examples/languages"):
            if (files := files_of(folder)) not in known:
                known.append(files)
                self.succeeds(run_program("make", "python", "java", cwd=folder, env=ENVIRONMENT))

    def test_python_workers(self):
        self.sell_tickets(Python())

    def test_typescript_workers(self):
        self.sell_tickets(TypeScript())

    def call(self, method, **order):
        url = f"http://{self.nodes()[0]['http']}/svc/tickets.{method}"
        return json.loads(http_text(url, json.dumps(order).encode()))

    def sell_tickets(self, project):
        """With today's SDK. Both buyers pay, and the one without the hold gets a refund."""
        for source in self.released(f"examples/tickets/*/tickets{project.suffix}"):
            for file in source, source.parents[1] / "tickets.proto":
                shutil.copy(file, project.folder)
            project.must(*project.command, "generate", "tickets.proto")
            self.first_up(1)
            with self.worker(project, "tickets"):
                self.call("Seat/Hold", seat="A1", buyer="ann")
                for buyer in "ann", "bob":
                    self.call("Wallet/Pay", seat="A1", buyer=buyer)
                wait_until(lambda: self.call("Seat/Read", seat="A1")["sold"], "the sale")
                wait_until(lambda: self.call("Wallet/Read", buyer="bob")["spent"] == "0",
                           "the refund")
                self.assertEqual(self.call("Wallet/Read", buyer="ann")["spent"], "40")
            self.succeeds(self.down())
            shutil.rmtree(self.directory)


if __name__ == "__main__":
    main()
