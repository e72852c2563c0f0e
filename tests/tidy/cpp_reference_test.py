#!/usr/bin/env python3
"""The reference of the C++ interface is current, and each kind of gap in it fails the check."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tree import PUBLIC, ROOT

PAGE = "docs/reference/cpp.md"
HEADER = f"{PUBLIC}troupe/json.hpp"
TOOLS = ("cpp_reference.py", "cpp_reference.toml", "cpp_headers.py", "reference.py")
GADGET = """
/// A gadget.
class gadget {
public:
  /// Turns it, as `troupe::fail` does not.
  template <class T>
  void turn(T&& by,
            int times = 1'000) const;
  void twist();

  /// Winds it. Not for apps.
  void unseen_wind();
  void unseen_rewind();

private:
  /// Oils it.
  void unseen_oil();
};

namespace detail {
/// A spring.
struct unseen_spring {};
}
"""


def generate(root: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-B", root / "tools" / TOOLS[0], *arguments],
                          capture_output=True, text=True, check=False, timeout=240)


class CurrentTest(unittest.TestCase):
    def test_the_page_is_what_the_headers_say(self) -> None:
        run = generate(ROOT, "--check")
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)


class ChangedCopyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / PUBLIC, self.root / PUBLIC)
        for name in (".clang-format", PAGE, *(f"tools/{x}" for x in TOOLS)):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)
        (self.root / "README.md").write_text("# Home\n", encoding="utf-8")

    def declare(self, code: str, header: str = HEADER) -> None:
        with (self.root / header).open("a", encoding="utf-8") as file:
            file.write(f"\nnamespace troupe {{\n\n{code}\n\n}}\n")

    def assert_fails(self, *messages: str) -> None:
        run = generate(self.root, "--check")
        self.assertEqual(run.returncode, 1)
        for message in messages:
            self.assertIn(message, run.stderr)

    def test_a_new_class_outdates_the_page_and_only_its_public_part_is_added(self) -> None:
        self.declare(GADGET)
        self.assert_fails(f"not current: {PAGE}")
        self.assertEqual(generate(self.root).returncode, 0)
        text = (self.root / PAGE).read_text(encoding="utf-8")
        self.assertIn("#### `gadget::turn`, `twist`\n\n"
                      "```cpp\ntemplate <class T>\nvoid turn(T&& by, int times = 1'000) const;\n"
                      "void twist();\n```\n\n"
                      "Turns it, as [`troupe::fail`](#fail) does not.\n", text)
        self.assertNotIn("unseen", text)

    def test_each_gap_is_named(self) -> None:
        self.declare("/// Said.\nvoid said();\n\nvoid unsaid();")
        self.declare("/// Leaks.\ndetail::secret leak();")
        self.declare("/// New.\nvoid fresh();", f"{PUBLIC}troupe/fresh.hpp")
        (self.root / "README.md").write_text("`<troupe/hidden.hpp>`\n", encoding="utf-8")
        (self.root / PUBLIC / "troupe" / "sessions.hpp").unlink()
        self.assert_fails("unsaid has no /// comment", "does not explain detail::secret",
                          "lacks the public header fresh.hpp",
                          "README.md names troupe/hidden.hpp",
                          "lists sessions.hpp, which declares nothing")


if __name__ == "__main__":
    unittest.main()
