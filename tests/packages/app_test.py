#!/usr/bin/env python3
"""The package and the image of an app, after `make install` and with troupe as a subproject."""

import os
import shutil
import tempfile
import unittest
from pathlib import Path

from debian_root import BUILD, ROOT, attempt, output_of, require_root, wait_for
from image_node import Container

DESCRIPTION = 'says "héllo"; costs ${price} \\ @NAME@ $(id) 100%'

# The target, the program and the package have different names.
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(greeting VERSION 1.2 LANGUAGES CXX)
include(FetchContent)
if(FETCHCONTENT_SOURCE_DIR_TROUPE)
  FetchContent_Declare(troupe URL unused)
  FetchContent_MakeAvailable(troupe)
else()
  find_package(troupe REQUIRED)
endif()
troupe_app(server SOURCES main.cpp PROTOS hello.proto PACKAGE my-hello LICENSE terms.txt
  DESCRIPTION [[{DESCRIPTION}]] MAINTAINER "Åda Byron <ada@example.org>" DEPENDS curl "jq (>= 1.6)")
"""

# Programs that only answer --version.
WRONG = """
cmake_minimum_required(VERSION 3.25)
project(wrong CXX)
include("{root}/cmake/troupe_package.cmake")
add_library(own SHARED own.cpp)
foreach(name IN ITEMS client spaces mail version maintainer package library)
  add_executable(${{name}}_app main.cpp)
  target_compile_definitions(${{name}}_app PRIVATE NAME="${{name}}")
endforeach()
target_link_libraries(library_app PRIVATE -Wl,--no-as-needed own)
set(version_VERSION v1)
set(maintainer_MAINTAINER ada)
set(package_PACKAGE My_Shop)
foreach(name IN ITEMS client spaces mail version maintainer package library)
  troupe_package(${{name}}_app ${{name}})
endforeach()
"""
WRONG_MAIN = """
#include <stdio.h>
#include <string.h>
int main() {
  if (strcmp(NAME, "client") == 0)
    return 1;
  puts(strcmp(NAME, "spaces") == 0 ? "my shop 1" : NAME " 1");
}
"""


class Apps(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(tempfile.mkdtemp(dir=BUILD, prefix="app test-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.source = shutil.copytree(ROOT / "examples/hello", cls.folder / "source")
        (cls.source / "CMakeLists.txt").write_text(PROJECT, "utf-8")
        (cls.source / "terms.txt").write_bytes(b"\xef\xbb\xbfCopyright 2025 Ada\r\nOurs.\r\n")
        output_of("cmake", "--install", BUILD, "--prefix", cls.folder / "prefix")
        cls.built = cls.configure("built", f"-DCMAKE_PREFIX_PATH={cls.folder / 'prefix'}")
        cls.said = output_of("cmake", "--build", cls.built, "--target", "server-deb",
                             "server-image")
        cls.architecture = output_of("dpkg", "--print-architecture").strip()

    @classmethod
    def configure(cls, name, *options, source=None):
        output_of("cmake", "-G", "Ninja", "-S", source or cls.source, "-B", cls.folder / name,
                  "-DCMAKE_CXX_COMPILER=g++", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold -Wl,-S",
                  *options)
        return cls.folder / name

    def product(self, ending, version="1.2", built=None):
        return (built or self.built) / f"packages/my-hello_{version}_{self.architecture}.{ending}"

    def test_the_package_has_the_facts_of_the_app(self):
        self.assertIn("server is not optimised", self.said)
        deb = self.product("deb")

        def field(name):
            return output_of("dpkg-deb", "--field", deb, name).splitlines()[0]
        self.assertEqual(field("Description"), DESCRIPTION)
        self.assertEqual(field("Maintainer"), "Åda Byron <ada@example.org>")
        self.assertRegex(field("Depends"), r"libssl3 .*, curl, jq \(>= 1.6\)$")
        files = self.folder / "files"
        output_of("dpkg-deb", "--extract", deb, files)
        self.assertIn("\nExecStart=/usr/bin/hello node --config /etc/hello/hello.toml\n",
                      (files / "lib/systemd/system/hello.service").read_text("utf-8"))
        self.assertRegex((files / "usr/share/doc/my-hello/copyright").read_bytes(),
                         b"(?s)^Copyright 2025 Ada\nOurs.\n.*the troupe authors")
        self.assertEqual([x for x in files.rglob("*troupe*")], [])
        self.assertEqual(sorted(x.name for x in self.source.iterdir()), [
            "CMakeLists.txt", "hello.proto", "hello_test.cpp", "main.cpp", "terms.txt"])

    def test_its_service_answers_in_its_image(self):
        container = Container(self, self.product("oci.tar"), self.folder)
        container.start_node()
        call = "CALL", "hello.Greeter", "Greet", '{"name":"x"}'
        wait_for(lambda: "Hello, x" in container.redis(6400, *call), "a greeting")

    def test_a_subproject_packs_in_the_same_way(self):
        """It is given the program, because it would compile all of troupe for it."""
        built = self.configure("fetched", f"-DFETCHCONTENT_SOURCE_DIR_TROUPE={ROOT}")
        shutil.copy2(self.built / "server", built)
        for kind, variables in ("image", {}), ("deb", {"PACKAGE_VERSION": "1.3~rc1"}):
            commands = output_of("ninja", "-C", built, "-t", "commands", f"server-{kind}")
            output_of("sh", "-c", commands.splitlines()[-1], variables=os.environ | variables)
        self.assertTrue(self.product("deb", "1.3~rc1", built).exists())
        self.assertTrue(self.product("oci.tar", built=built).read_bytes()
                        == self.product("oci.tar").read_bytes())

    def test_what_cannot_be_packed_is_explained(self):
        source = self.folder / "wrong"
        source.mkdir()
        for name, text in {"CMakeLists.txt": WRONG.format(root=ROOT), "main.cpp": WRONG_MAIN,
                           "own.cpp": "int own() { return 1; }"}.items():
            (source / name).write_text(text, "utf-8")
        built = self.configure("wrong-built", source=source)
        for name, why in {"client": "calls troupe::app::run", "spaces": "'my shop' cannot be",
                          "mail": "has a user or group 'mail'", "version": "VERSION is 'v1'",
                          "maintainer": "MAINTAINER is 'ada'", "package": "PACKAGE is 'My_Shop'",
                          "library": "libown.so, so other machines would lack it"}.items():
            with self.subTest(name):
                run = attempt("cmake", "--build", built, "--target", f"{name}_app-deb")
                self.assertNotEqual(run.returncode, 0)
                self.assertIn(why, run.stdout)
                self.assertNotIn("Traceback", run.stdout)
        self.assertEqual(list(built.glob("packages/*")), [])


if __name__ == "__main__":
    require_root()
    unittest.main(verbosity=2)
