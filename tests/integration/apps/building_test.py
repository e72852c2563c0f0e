"""The ways to build an app: with troupe as a subproject, and with libraries of protos.

LONG=1 also builds examples/hello through FetchContent, which compiles all of troupe, and
a second app with the shared protos.
"""

import json
import os
import re
import shutil
from pathlib import Path

from integration.lib import LONG, ROOT, LocalClusterTest, environment, http_text, main, run_program

PACKAGE_BYTES_MAX = 300_000_000

FETCH = """
include(FetchContent)
FetchContent_Declare(troupe GIT_REPOSITORY "{url}" GIT_TAG main OVERRIDE_FIND_PACKAGE)
"""

# Its names and flags are ones that must not disturb troupe.
PARENT = """
cmake_minimum_required(VERSION 3.25)
project(parent CXX)
add_compile_options(-Wall -Werror)
foreach(name IN ITEMS protos programs build_commit troupe mall)
  add_custom_target(${{name}})
endforeach()
add_subdirectory("{root}" troupe-build)
add_subdirectory("{root}/examples/hello" hello)
"""

SHARED = {
    "CMakeLists.txt": """
cmake_minimum_required(VERSION 3.25)
project(shared CXX)
find_package(troupe 0.1 REQUIRED)
add_subdirectory(api)
troupe_app(server INSTALL SOURCES server.cpp LIBRARIES api crypt TESTS server_test.cpp)
troupe_app(caller SOURCES caller.cpp PROTOS own.proto LIBRARIES api DESCRIPTION INSTALL)
target_link_options(server PRIVATE LINKER:--no-as-needed) # The default of clang.
target_compile_options(caller PRIVATE -D_FORTIFY_SOURCE=3)
target_link_options(caller PRIVATE -fuse-ld=bfd)
troupe_app(faked SOURCES faked.cpp TESTS server_test.cpp)
target_compile_definitions(faked_tested PRIVATE FAKE)
""",
    "faked.cpp": "",
    "api/CMakeLists.txt": """
troupe_proto_library(api PROTOS proto/a/types.proto proto/a/services.proto PROTO_DIRS proto)
""",
    "api/proto/a/types.proto": 'syntax = "proto3"; package a; message Word { string text = 1; }',
    "api/proto/a/services.proto": """
syntax = "proto3"; package a; import "a/types.proto";
service Hash { rpc Of(Word) returns (Word); }
""",
    "own.proto": 'syntax = "proto3"; import "a/types.proto"; message Own { a.Word word = 1; }',
    "server.cpp": """
#include "a/services.troupe.h"
#include <crypt.h>
class hash final : public a::Hash {
  troupe::result<a::Word> Of(const a::Word& x) override {
    auto reply = a::Word{};
    reply.set_text(crypt(x.text().c_str(), "ab"));
    return reply;
  }
};
int main(int argc, char** argv) {
  return troupe::app{"server"}.serve<hash>({.group = "eu", .version = "2"}).run(argc, argv);
}
""",
    "server_test.cpp": "",
    "caller.cpp": """
#include "a/services.troupe.h"
#include "own.pb.h"
#include <iostream>
#include <troupe/connection.hpp>
int main(int, char** argv) {
  auto cluster = troupe::connection{argv[1]};
  auto hash = a::Hash::client{cluster, {.group = "eu", .version = argv[2]}};
  auto own = Own{};
  own.mutable_word()->set_text("x");
  const auto deadline = std::chrono::seconds{std::stoi(argv[3])};
  const auto reply = cluster.wait(hash.Of(own.word(), {.deadline = deadline}));
  std::cout << (reply ? reply->text() : reply.why().code);
}
""",
}


class Building(LocalClusterTest):
    def tool(self, *command, timeout=600):
        return self.succeeds(self.attempt(*command, timeout=timeout)).stdout

    def attempt(self, *command, timeout=600):
        return run_program(*command, timeout=timeout, env=environment(TROUPE_CALL_DEADLINE="20 s"))

    def write(self, files):
        source = self.folder / "source"
        for name, text in files.items():
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            (source / name).write_text(text, encoding="utf-8")
        return source

    def configure(self, source, *options):
        built = self.folder / "built"
        self.tool("cmake", "-G", "Ninja", "-S", source, "-B", built, "-DCMAKE_CXX_COMPILER=g++",
                  *options)
        return built

    def start(self, program):
        self.tool(program, "up", "--dir", self.directory, "--nodes", 1, "--base-port", self.base)

    def call(self, program, what):
        return json.loads(self.tool(program, "shell", "--connect", self.nodes()[0]["link"],
                                    "--json", "-c", f"call {what}"))["reply"]

    def check_hardening(self, commands, name):
        compiled = [line for line in commands
                    if " -c " in line and re.search(rf"/{name}(_protos)?\.dir/", line)]
        self.assertTrue(compiled)
        for line in compiled:
            self.assertIn(" -fstack-protector-strong ", line)
            self.assertIn(" -D_FORTIFY_SOURCE=2 ", line)
        [link] = [line for line in commands if re.search(rf" -o (\S+/)?{name} ", line)]
        self.assertIn("-z,now ", link)

    def check_costs(self, commands):
        """Each source is compiled once, unless its flags differ; mold links, unless overruled."""
        def compiled(name):
            return [line for line in commands if re.search(rf" -c .+/{name}'?$", line)]

        def linkers(name):
            [link] = [line for line in commands if f" -o {name} " in line]
            return re.findall(r"-fuse-ld=(\w+)", link)

        self.assertEqual(len(compiled("server.cpp")), 1)
        self.assertEqual(sorted("-DFAKE" in line for line in compiled("faked.cpp")), [False, True])
        self.assertEqual(compiled("test_main.cpp"), [])
        self.assertEqual([linkers(x) for x in ("server", "server_test", "caller")],
                         [["mold"], ["mold"], ["bfd"]])

    def check_package(self, package):
        self.assertLess(sum(x.stat().st_size for x in package.rglob("*")), PACKAGE_BYTES_MAX)
        for file in "bin/troupe", "lib/libtroupe.a":
            self.assertNotIn(".debug_line", self.tool("readelf", "-SW", package / file))

    def installed(self, built, name):
        """The program in its installed folder, which needs no more of the host than it may."""
        prefix = self.folder / "my app"
        self.tool("cmake", "--install", built, "--prefix", prefix)
        loaded = re.findall(r"(\S+) => (.*) \(", self.tool("ldd", prefix / "bin" / name))
        of_host = {x.partition(".so")[0] for x, path in loaded if not path.startswith(str(prefix))}
        self.assertLessEqual(of_host, {"libc", "libm", "libpthread", "libgcc_s", "libstdc++",
                                       "libssl", "libcrypto", "libcrypt", "libz", "libzstd",
                                       "libtinfo", "libdl"})
        # The host's OpenSSL and libcurl would get them in place of their own.
        self.assertEqual([x for x in prefix.rglob("*.so*")
                          if re.match(r"lib(z|zstd|nghttp2)\.", x.name)], [])
        return prefix / "bin" / name

    def check_subproject(self, built):
        commands = self.tool("ninja", "-C", built, "-t", "commands", "all").splitlines()
        sources = [line for line in commands if " -c " in line]
        of_troupe = [line for line in sources if "-ffp-contract=off" in line]
        self.assertEqual([line for line in sources if "/tests/" in line or "/mall/" in line], [])
        batched = sum(batch.read_text().count("#include") for batch in built.rglob("unity_*.cxx"))
        self.assertLess(4 * len(of_troupe), batched, "the sources are not compiled in batches")
        for line in of_troupe:
            self.assertIn(" -w ", line)
        self.assertTrue([line for line in of_troupe if "router_calls_O2" in line
                         and " -O2 " in line])
        [generator] = [line for line in commands if "--troupe_out" in line]
        self.assertNotIn("protobuf::", generator)
        self.assertIn("apps/kit/include", generator)
        [link] = [line for line in commands if "hello" in line and "libtroupe.a" in line
                  and " -o " in line and "hello_test" not in line]
        self.assertIn("mimalloc", link)
        self.check_hardening(commands, "hello")
        for kind in "deb", "image":
            self.assertRegex(self.tool("ninja", "-C", built, "-t", "commands", f"hello-{kind}"),
                             rf'/packaging/{kind}\.py"? ')  # A path with a space is quoted.
        self.assertIn("Total Tests: 1\n", self.tool("ctest", "--test-dir", built, "-N"))
        self.tool("cmake", "--install", built, "--prefix", self.folder / "installed")
        self.assertFalse((self.folder / "installed").exists())

    def test_fetch_content(self):
        repository = self.folder / "troupe"
        shutil.copytree(ROOT, repository, ignore=shutil.ignore_patterns(
            ".git", "build", "build-*", "node_modules", "tests", "docs", "integrations"))
        git = ("git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@localhost",
               "-c", "core.compression=0")
        self.tool(*git, "init", "-q", "-b", "main")
        self.tool(*git, "add", ".")
        self.tool(*git, "commit", "-q", "-m", "All")
        fetch = self.write({"fetch.cmake": FETCH.format(url=repository.as_uri())}) / "fetch.cmake"
        built = self.configure(ROOT / "examples/hello",
                               f"-DCMAKE_PROJECT_hello_INCLUDE={fetch}")
        self.check_subproject(built)
        if LONG:
            self.tool("cmake", "--build", built, "-j", os.cpu_count(), timeout=7200)
            self.tool("ctest", "--test-dir", built, "--no-tests=error")
            self.start(built / "hello")
            self.assertEqual(self.call(built / "hello", 'hello.Lobby Welcome {"name": "x"}'),
                             {"text": "Hello, x! Come in."})

    def test_add_subdirectory(self):
        source = self.write({
            "CMakeLists.txt": PARENT.format(root=ROOT),
            "packages/troupeConfig.cmake": ""})  # The example looks for it.
        self.check_subproject(self.configure(source, "-DCMAKE_BUILD_TYPE=Debug",
                                             f"-Dtroupe_DIR={source / 'packages'}"))

    def test_two_apps_share_protos_and_name_a_version(self):
        package = self.folder / "package"
        self.tool("cmake", "--install", Path.cwd(), "--prefix", package)
        self.check_package(package)
        source = self.write(SHARED)
        built = self.configure(source, f"-DCMAKE_PREFIX_PATH={package}")
        self.assertIn("-lcrypt ", self.tool("ninja", "-C", built, "-t", "commands", "-s",
                                            "server_test"))
        commands = self.tool("ninja", "-C", built, "-t", "commands", "all").splitlines()
        self.check_hardening(commands, "server")
        self.check_costs(commands)
        [own_level] = [line for line in commands if " -c " in line and "/caller.cpp" in line]
        self.assertEqual(re.findall(r"-D_FORTIFY_SOURCE=(\d)", own_level), ["3"])
        self.tool("ninja", "-C", built, "-j1", "server", "caller_protos_generated/own.pb.h")
        self.assertNotIn("libcurl", self.tool("readelf", "-d", built / "server"))
        self.assertNotIn("caller", (built / "cmake_install.cmake").read_text("utf-8"))
        self.start(self.installed(built, "server"))
        hashed = self.call(built / "server", 'eu/a.Hash:2 Of {"text": "x"}')
        self.assertRegex(hashed["text"], "^ab.{11}$")
        node = self.nodes()[0]
        reply = http_text(f"http://{node['http']}/svc/eu/a.Hash:2/Of", b'{"text": "x"}', timeout=60)
        self.assertEqual(json.loads(reply), hashed)
        if LONG:
            self.tool("ninja", "-C", built, "caller")
            self.assertEqual(self.tool(built / "caller", node["link"], "2", 20), hashed["text"])
            self.assertEqual(self.tool(built / "caller", node["link"], "1", 1), "unreachable")

        with open(source / "CMakeLists.txt", "a", encoding="utf-8") as file:
            file.write("troupe_app(wrong SOURCES caller.cpp PROTOS ../outside.proto)\n")
        self.fails(self.attempt("cmake", built), 1, "PROTO_DIRS")
        self.write({"CMakeLists.txt": SHARED["CMakeLists.txt"].replace("troupe 0.1", "troupe 99")})
        self.fails(self.attempt("cmake", built), 1, 'requested version "99"')


if __name__ == "__main__":
    main()
