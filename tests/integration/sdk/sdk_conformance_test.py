"""The worker of each SDK passes the suite in sdk/conformance. No node takes part."""

import signal

from integration.lib import ROOT, TIMEOUT, LocalClusterTest, main, run_program
from integration.sdk.projects import ENVIRONMENT, Python, TypeScript

SUITE = ROOT / "sdk/conformance"
# Stands in for `troupe run`, which starts a worker only when it has joined a cluster.
RUNNER = """#!/bin/sh
while [ "$1" != -- ]; do shift; done
shift
exec "$@"
"""


class ConformanceTest(LocalClusterTest):
    def check(self, project, app):
        self.write_file("troupe", RUNNER).chmod(0o755)
        node = f"127.0.0.1:{self.base + 1}"
        variables = {"PATH": f"{self.folder}:{ENVIRONMENT['PATH']}", "PORT": str(self.base)}
        log = self.folder / "log"
        worker = self.spawn(*project.command, "run", "book.proto", app,
                            "--service", "conformance.Book", "--nodes", node, log=log,
                            cwd=project.folder, env=ENVIRONMENT | variables, stop=signal.SIGTERM)
        done = run_program("/usr/bin/python3", SUITE / "run.py", f"127.0.0.1:{self.base}",
                           "--listen", node, "--pid", worker.pid, "--must-keep",
                           timeout=3 * TIMEOUT)
        print(*(x for x in done.stdout.splitlines() if not x.startswith("passed")), sep="\n")
        self.assertEqual(done.returncode, 0, done.stderr + log.read_text("utf-8")[-2000:])
        self.assertEqual(worker.wait(TIMEOUT), 0)

    def test_python(self):
        project = Python(SUITE / "book.proto", *SUITE.glob("python/*.py"))
        for app in "book.py", "async_book.py":
            with self.subTest(app):
                self.check(project, app)

    def test_typescript(self):
        project = TypeScript(SUITE / "book.proto", SUITE / "typescript/book.ts")
        self.check(project, "book.ts")
        self.succeeds(project.check_types("book.ts"))


if __name__ == "__main__":
    main()
