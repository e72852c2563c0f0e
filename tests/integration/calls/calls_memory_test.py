"""Calls that services make leave no memory behind."""

from integration.lib import (PROGRAMS, LocalClusterTest, environment, main, memory_bytes, troupe,
                             wait_until)

WARM_UP = 100_000
MEASURED = 200_000
GROWTH_MAX = 5_000_000
CALLS_OF_A_RUN = 10_000


class CallsMemoryTest(LocalClusterTest):
    def run_calls(self, count):
        """Lets a service call another one, and returns the memory of their node after it."""
        request = f'{{"calls": {CALLS_OF_A_RUN}, "in_flight": 64}}'
        runs = count // CALLS_OF_A_RUN
        ended = troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}",
                       *["-c", f"call bench.Driver Run {request}"] * runs)
        self.assertEqual(self.succeeds(ended).stdout.count('"failures": "0"'), runs)
        return memory_bytes(self.pids()[0])

    def test_calls_of_services_leave_nothing_behind(self):
        # The driver makes all its calls within one call, which has only 1 s by default.
        self.first_up(1, "--program", PROGRAMS / "service_bench",
                      env=environment(TROUPE_CALL_DEADLINE="60s"))
        wait_until(lambda: troupe("shell", "--connect", f"127.0.0.1:{self.base + 1}", "-c",
                                  "call bench.Echo Echo").returncode == 0, "the services")
        before = self.run_calls(WARM_UP)
        after = self.run_calls(MEASURED)
        self.assertLess(after - before, GROWTH_MAX)


if __name__ == "__main__":
    main()
