"""Apps with the installed package: the manual's C++ with each compiler, and hidden functions.

AddressSanitizer instruments only the app's sources, but sees each allocation."""

import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from build_commands import clang, gccs
from integration.lib import ROOT, main, run_program

SNIPPETS = ROOT / "tests/integration/manual/snippets"
PROTOS = [SNIPPETS / "shop.proto", ROOT / "tests/apps/kit/ticker.proto",
          *(ROOT / f"examples/{x}/{x}.proto" for x in ("hello", "tickets", "visits"))]

# Each line with "// hidden" gets a message, and no other one.
HIDING = {
    "CMakeLists.txt": """
cmake_minimum_required(VERSION 3.25)
project(hiding CXX)
find_package(troupe REQUIRED)
add_subdirectory(parts)
troupe_app(app SOURCES main.cpp LIBRARIES services m ${CHOICE})
""",
    "parts/CMakeLists.txt": """
add_library(other other.cpp)
target_link_libraries(other PRIVATE m)
add_library(services services.cpp)
target_include_directories(services PUBLIC include)
target_link_libraries(services PRIVATE other troupe::kit)
""",
    "parts/other.cpp": "namespace other { int now(); }",
    "parts/services.cpp": "namespace { inline void erase(void) {} } // hidden: erase",
    "parts/include/day.hpp": "namespace a::b { auto now() -> int; } // hidden: a::b::now",
    "main.cpp": """
#include <day.hpp>
#define BLOCK \\
  {
/* int now(); { */ // int now(); {
const char *text = "\\"{ int now();", *raw = R"x({ " )" int now();)x", brace = '{';
struct clock { static int now(); int key, erase; clock(); };
clock::clock() : key(), erase() {}
int clock::now() { return 1'000; }
int key(int row);
unsigned sleep(unsigned);
namespace shop {
static const char* key() { return ""; } // hidden: shop::key
const auto first = *key();
long random(int, int); // hidden: shop::random
const auto now = [] { return 0; }; // hidden: shop::now
}
extern "C" {
long random(int last = 6); // hidden: random
}
int main() { return clock::now(); }
""",
}


def attempt(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return run_program(*command, stderr=subprocess.STDOUT, timeout=600)


class Snippets(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="troupe test ")))
        self.package = self.folder / "package"
        self.tool("cmake", "--install", Path.cwd(), "--prefix", self.package)

    def tool(self, *command: str | Path) -> None:
        done = attempt(*command)
        self.assertEqual(done.returncode, 0, done.stdout)

    def configure(self, source: Path, compiler: str, *options: str) -> Path:
        built = self.folder / compiler.replace("/", "_")
        self.tool("cmake", "-G", "Ninja", "-S", source, "-B", built, "-DCMAKE_CXX_STANDARD=20",
                  f"-DCMAKE_CXX_COMPILER={compiler}", f"-DCMAKE_PREFIX_PATH={self.package}",
                  *options)
        return built

    def test_the_manual_works_with_each_compiler(self) -> None:
        include, messages = f"-I{self.package}/include", self.folder / "messages.cpp"
        self.tool("protoc", f"--plugin={self.package}/bin/protoc-gen-troupe", include,
                  f"--troupe_out={self.folder}", f"--cpp_out={self.folder}",
                  *(f"-I{x.parent}" for x in PROTOS), *PROTOS)
        # Each generated source has static variables of these names.
        messages.write_text("".join(
            f"#define schemas schemas_{x.stem}\n#define file_default_instances all_{x.stem}\n"
            f'#include "{x.stem}.pb.cc"\n' for x in PROTOS), encoding="utf-8")
        self.tool(clang(), "-w", include, "-c", messages, "-o", messages.with_suffix(".o"))
        for compiler in *gccs(), clang():
            with self.subTest(compiler):
                built = self.configure(SNIPPETS, compiler, f"-DGENERATED={self.folder}",
                                       "-DCMAKE_CXX_FLAGS=-fsanitize=address",
                                       "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold")
                self.tool("ninja", "-C", built, "-j1")
                self.tool(built / "braces")
                self.tool(built / "app")

    def test_functions_that_members_hide_are_named(self) -> None:
        source = self.folder / "source"
        for name, text in HIDING.items():
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            (source / name).write_text(text, encoding="utf-8")
        hidden = [(name, str(number), line.split()[-1]) for name, text in HIDING.items()
                  for number, line in enumerate(text.split("\n"), 1) if "// hidden" in line]
        for choice, severity in ("", "warning"), ("error", "error"), ("ignore", r"\w+"):
            built = self.configure(source, "g++", f"-DCHOICE={choice and 'HIDDEN_NAMES;' + choice}")
            done = attempt("ninja", "-C", built)
            found = re.findall(rf"source/(\S+):(\d+): {severity}: .* function (\S+)\(\) is hidden",
                               done.stdout)
            self.assertCountEqual(found, [] if choice == "ignore" else hidden, done.stdout)
            self.assertEqual(done.returncode != 0, choice == "error", done.stdout)
            self.assertEqual("member troupe::service::now()" in done.stdout, choice != "ignore")
        self.assertIn("is warning, error or ignore",
                      attempt("cmake", built, "-DCHOICE=HIDDEN_NAMES;fatal").stdout)


if __name__ == "__main__":
    main()
