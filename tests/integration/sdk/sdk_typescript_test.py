"""The SDK for TypeScript works from its tarball."""

from integration.lib import main, port_is_free, wait_until
from integration.sdk.cases import Cases
from integration.sdk.projects import SdkTest, TypeScript


class TypeScriptTest(Cases, SdkTest):
    @classmethod
    def setUpClass(cls):
        cls.project = TypeScript()

    def test_what_the_scenario_cannot_express(self):
        self.project.must("node", "out/checks.js")

    def test_a_killed_launcher_leaves_no_worker(self):
        self.first_up(1)
        launcher = self.worker(self.project, "books")
        launcher.kill()
        launcher.wait()
        wait_until(lambda: port_is_free(self.port), "the end of the worker")


if __name__ == "__main__":
    main()
