"""What troupe's programs need from the host, and that they run from a folder of their own."""

import contextlib
import io
import re
import shutil
import sys
import sysconfig
from pathlib import Path
from unittest import mock

from integration.lib import MALL, ROOT, TROUPE, LocalClusterTest, main, run_program

sys.path.append(str(ROOT / "packaging"))
import bundle  # noqa: E402
import dist  # noqa: E402
import host  # noqa: E402
from program import Refusal, read_facts, read_system  # noqa: E402

FACTS = Path("apps/troupe/troupe-package.json").resolve()
PROTOC = Path("apps/troupe/troupe_protoc").resolve()


class Relocation(LocalClusterTest):
    def tool(self, *command):
        return self.succeeds(run_program(*command)).stdout

    def install(self, *programs):
        prefix = self.folder / "my tröupe"
        (prefix / "bin").mkdir(parents=True)
        for program in programs:
            shutil.copy(program, prefix / "bin")
            self.tool(sys.executable, ROOT / "packaging/bundle.py", program, FACTS, prefix,
                      "troupe")
        return prefix

    def folder_of_caf(self):
        maps = Path(f"/proc/{self.pids()[0]}/maps").read_text("utf-8")
        return Path(re.findall(r"(/.*)/libcaf_core", maps)[0])

    def test_the_programs_need_nothing_new_from_the_host(self):
        prefix = self.install(TROUPE, MALL, PROTOC)
        print(self.tool(sys.executable, ROOT / "packaging/host.py", prefix))
        next(prefix.glob("lib/troupe/libcaf_core*")).unlink()
        self.fails(run_program(sys.executable, ROOT / "packaging/host.py", prefix), 1,
                   "libcaf_core", "does not take it from the host")

    def test_newer_symbol_versions_are_refused(self):
        for version, count in {"GLIBC_2.4": 0, "GLIBC_2.34": 0, "GLIBC_2.35": 1, "XCRYPT_2.0": 0,
                               "GLIBC_PRIVATE": 1, "GLIBCXX_3.4.31": 1, "OPENSSL_3.2.0": 1}.items():
            with self.subTest(version):
                self.assertEqual(len(host.complaints({"libc.so.6": {version}}, True)), count)

    def test_the_licences_are_those_of_the_libraries(self):
        texts = self.install(TROUPE) / "share/doc/troupe"
        [boost] = texts.glob("copyright.libboost*")
        self.assertIn(b"Boost Software License", boost.read_bytes())
        self.assertEqual(list(texts.glob("*crypt*")), [])

    def compile(self, output, source, *flags):
        output.parent.mkdir(exist_ok=True)
        (self.folder / "a.c").write_text(source, "utf-8")
        self.tool("cc", self.folder / "a.c", "-o", output, *flags)

    def library(self, output, name, versions):
        (self.folder / "versions").write_text(versions, "utf-8")
        self.compile(output, "int old(void) { return 0; } int young(void) { return 0; }", "-shared",
                     f"-Wl,-soname,{name},--version-script={self.folder}/versions")

    def test_only_a_newer_libstdcxx_than_the_systems_is_private(self):
        system, gcc = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH")), self.folder / "gcc"
        for folders, version, is_private in (((gcc, system), "3.4.99", True),
                                             ((gcc, system), "3.4.20", False),
                                             ((system, gcc), "3.4.99", False)):
            self.library(gcc / "libstdc++.so.6", "libstdc++.so.6", f"GLIBCXX_{version} {{ old; }};")
            files = bundle.bundle(Path(TROUPE), read_facts(FACTS) | {
                "LIBRARY_FOLDERS": ";".join(map(str, folders))}, "troupe")
            self.assertEqual("lib/troupe/libstdc++.so.6" in files, is_private, (folders, version))
            self.assertEqual("share/doc/troupe/copyright.gcc" in files, is_private)

    def test_a_missing_licence_is_named_to_an_app_and_stops_a_release(self):
        facts, gcc, copyright_of = read_facts(FACTS), self.folder / "gcc", bundle.copyright_of
        self.library(gcc / "libstdc++.so.6", "libstdc++.so.6", "GLIBCXX_3.4.99 { old; };")
        facts["LIBRARY_FOLDERS"] = f"{gcc};{facts['LIBRARY_FOLDERS']}"
        for lacking in "libstdc++6", "libcaf-dev":
            remedy = f"apt-get install --reinstall {re.escape(lacking)}$"
            with mock.patch.object(bundle, "copyright_of", lambda package, system: (
                    None if package == lacking else copyright_of(package, system))):
                with contextlib.redirect_stderr(io.StringIO()) as warnings:
                    files = bundle.bundle(Path(TROUPE), facts, "shop")
                self.assertRegex(warnings.getvalue(), f"^warning: shop .*{remedy}")
                self.assertIn("share/doc/shop/copyright.libfmt-dev", files)
                with self.assertRaisesRegex(Refusal, remedy):
                    dist.fill(self.folder / "release", facts, Path(TROUPE), Path(MALL), PROTOC)

    def test_packages_take_debians_file_of_a_library_if_it_suffices(self):
        facts, folder = read_facts(FACTS), self.folder / "lib"
        self.library(folder / "liba.so.1.0", "liba.so.1", "V1 { old; };")
        self.library(folder / "liba.so.1.1", "liba.so.1", "V1 { old; }; V2 { young; };")
        (folder / "liba.so.1").symlink_to("liba.so.1.1")
        self.compile(folder / "libb.so", "int young(void); int other(void) { return young(); }",
                     "-shared", "-fPIC", "-Wl,-soname,libb.so", folder / "liba.so.1")
        system = read_system(facts | {"LIBRARY_FOLDERS": f"{folder};{facts['LIBRARY_FOLDERS']}"})
        for function, expected in (("old", "liba.so.1.0"), ("young", "liba.so.1"),
                                   ("other", "liba.so.1")):
            self.compile(self.folder / "a",
                         f"int {function}(void); int main(void) {{ return {function}(); }}",
                         "-Wl,--as-needed", folder / "libb.so", folder / "liba.so.1")
            with mock.patch.object(bundle, "owners_of", lambda files, _: {
                    x: "liba1" for x in files if x.name == "liba.so.1.0"}):
                found = bundle.packaged_libraries(self.folder / "a", system)
            self.assertEqual(found["liba.so.1"], folder / expected, function)

    def test_the_sdks_refuse_a_folder_without_a_node(self):
        self.fails(run_program(sys.executable, ROOT / "tools/sdk_packages.py", self.folder / "out",
                               "--node", self.folder), 1, "lacks bin/troupe")
        self.assertFalse((self.folder / "out").exists())

    def test_static_libraries_replace_nothing_of_the_host(self):
        # libcurl must call the host's zlib, and troupe must call glibc rather than libbsd.
        self.assertEqual(re.findall(r" (?:inflate|ZSTD_|nghttp2_)\w*",
                                    self.tool("nm", "--dynamic", "--defined-only", TROUPE)), [])
        self.assertEqual(re.findall(r" [tT] (closefrom|getentropy)\n",
                                    self.tool("nm", "--no-sort", TROUPE)), [])

    def test_a_rollback_keeps_the_private_libraries(self):
        prefix = self.install(TROUPE)
        program = prefix / "bin/troupe"
        self.first_up(1, "--program", program)
        self.assertEqual(self.folder_of_caf(), prefix.resolve() / "lib/troupe")

        program.unlink()
        program.write_text("#!/bin/sh\nexit 1\n", "utf-8")
        program.chmod(0o755)
        self.fails(self.up("--rolling", "--program", program), 1)
        kept = Path(self.directory).resolve() / "programs/1/lib/troupe"
        self.assertEqual(self.folder_of_caf(), kept)

        shutil.rmtree(prefix / "lib")
        self.succeeds(self.down())
        self.succeeds(self.up())
        self.assertEqual(self.folder_of_caf(), kept)

    def test_no_node_is_changed_if_its_libraries_are_gone(self):
        prefix = self.install(TROUPE)
        self.first_up(1, "--program", prefix / "bin/troupe")
        before = self.pids()
        shutil.rmtree(prefix / "lib")
        self.fails(self.up("--rolling", "--program", TROUPE), 1, "lib/troupe/lib",
                   "no node was changed")
        self.assertEqual(self.pids(), before)


if __name__ == "__main__":
    main()
