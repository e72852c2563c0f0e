"""Runs the tests in sdk/typescript/test against the tarball. They need no node."""

from integration.lib import ROOT, LocalClusterTest, main
from integration.sdk.projects import TypeScript


class WorkerTest(LocalClusterTest):
    project: TypeScript

    @classmethod
    def setUpClass(cls) -> None:
        project = cls.project = TypeScript(*(ROOT / "sdk/typescript/test").iterdir())
        project.must(*project.command, "generate", "probe.proto")
        project.must(*project.tsc, "--types", "node", "probe.ts", "state_test.ts", "worker_test.ts")

    def test_kept_states(self) -> None:
        self.project.must("node", "state_test.js")

    def test_the_server(self) -> None:
        self.project.must("node", "worker_test.js", str(self.base))


if __name__ == "__main__":
    main()
