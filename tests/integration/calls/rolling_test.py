"""`up --rolling`: another program replaces that of a running cluster, and no call fails."""

import filecmp
import shutil

from integration.calls.load_under_change import LoadUnderChange
from integration.lib import TROUPE, main, run_program

NODES = 5


class RollingTest(LoadUnderChange):
    def program_of(self, node):
        return run_program("readlink", f"/proc/{node['pid']}/exe", check=True).stdout.strip()

    def programs(self):
        return {self.program_of(node) for node in self.nodes()}

    def test_no_call_fails_and_none_is_executed_twice(self):
        self.first_up(NODES, "--program", self.program, env=self.environment)
        new = shutil.copy(self.program, self.folder / "new_app")
        with self.load():
            self.succeeds(self.up("--rolling", "--program", new, "--watch", "1 s",
                                  env=self.environment))
        self.assertEqual(self.programs(), {str(new)})
        self.assertEqual(list(self.directory.glob("programs/*")), [])

    def test_a_program_that_does_not_become_ready_is_taken_back(self):
        self.first_up(3, "--program", self.program, env=self.environment)
        broken = self.write_file("broken", "#!/bin/sh\necho no luck today >&2\nexit 3\n")
        broken.chmod(0o755)
        run = self.up("--rolling", "--program", broken, env=self.environment)
        self.fails(run, 1, "n1 exited with code 3", "All nodes run their former program again")
        self.assertEqual(self.programs(), {str(self.program)})
        self.assertIn("0 started now", self.succeeds(self.up(env=self.environment)).stdout)

    def test_a_rollback_does_not_need_the_file_of_the_former_program(self):
        path = shutil.copy(self.program, self.folder / "app")
        self.first_up(3, "--program", path, env=self.environment)
        path.unlink()  # As a linker does.
        shutil.copy(TROUPE, path)  # It lacks the service.
        run = self.up("--rolling", "--program", path, "--watch", "0 s", env=self.environment)
        self.fails(run, 1, "no longer provides", "All nodes run their former program again")
        self.assertIn("has changed, so 'up' starts n2 with", run.stdout)
        self.end(self.pids()[1])
        self.succeeds(self.up(env=self.environment))
        for pid in self.pids():
            self.assertTrue(filecmp.cmp(f"/proc/{pid}/exe", self.program, shallow=False))
        self.assertEqual(len(list(self.directory.glob("programs/*/app"))), 1)

    def test_a_node_that_may_not_leave_goes_on(self):
        self.first_up(2, "--program", self.program, env=self.environment)
        before = self.pids()
        new = shutil.copy(self.program, self.folder / "new_app")
        self.fails(self.up("--rolling", "--program", new, env=self.environment), 1, "majority")
        self.assertEqual(self.pids(), before)

    def test_single_nodes_can_run_another_program(self):
        self.first_up(3, "--program", self.program, env=self.environment)
        new = str(shutil.copy(self.program, self.folder / "new_app"))
        self.fails(self.up("--rolling", "--program", new, "--only", "n9"), 2, "--only names")
        self.succeeds(self.up("--rolling", "--program", new, "--only", "n3", "--watch", "1 s",
                              env=self.environment))
        expected = [str(self.program), str(self.program), new]
        self.assertEqual([self.program_of(node) for node in self.nodes()], expected)
        self.end(self.pids()[2])
        self.succeeds(self.up(env=self.environment))
        self.assertEqual([self.program_of(node) for node in self.nodes()], expected)


if __name__ == "__main__":
    main()
