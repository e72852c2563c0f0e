"""The commands of docs/start/tutorial.md work as they are written there."""

import unittest

from integration.lib import ROOT, main
from integration.manual.page_session import check_steps, need_namespaces, steps_of

# Only the last step of `make install`. Its build would replace programs that other tests run.
MAKE = 'make() { command make --dry-run --no-print-directory "$@" | tail -n 1 | bash -e; }'


class Tutorial(unittest.TestCase):
    def test_commands(self):
        steps = steps_of((ROOT / "docs/start/tutorial.md").read_text(encoding="utf-8"))
        self.assertGreater(len(steps), 10)
        check_steps(self, steps, MAKE, seconds=1050)


if __name__ == "__main__":
    need_namespaces()
    main()
