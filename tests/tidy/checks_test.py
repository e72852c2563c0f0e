#!/usr/bin/env python3
"""The long checks choose what has changed, and each is seen to fail, in small repositories."""

import contextlib
import importlib.util
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import clang_tidy
import gcc_sources
import headers_alone
from tree import ROOT, Tree

import build_commands
import long_tests
import sample
import turn

IS_REFERENCE_SYSTEM = subprocess.call([ROOT / "tools/is_reference_system.sh"]) == 0


def load(name):
    """The runners of mutants and of models have the same name."""
    spec = importlib.util.spec_from_file_location(name, ROOT / "tests" / name / "run.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


mutants = load("mutants")
model = load("model")


class InRepository(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.dict(os.environ, CI="", TURN="", SEED="",
                                          GIT_CONFIG_GLOBAL="/dev/null"))
        self.git("init", "--initial-branch=main")
        self.commit({".gitignore": "/build/\n"})

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words],
                       cwd=self.root, check=True, capture_output=True, timeout=60)

    def write(self, files):
        """None removes a file."""
        for name, text in files.items():
            path = self.root / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if text is None:
                path.unlink()
            else:
                path.write_text(text)

    def commit(self, files):
        self.write(files)
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=Change")

    def run_tool(self, name, *words, **variables):
        return subprocess.run([ROOT / "tools" / name, *words], cwd=self.root, timeout=60,
                              env=os.environ | variables, capture_output=True, text=True)


class SampleTest(InRepository):
    names = [f"{letter}.cpp" for letter in "abcdefg"]

    def setUp(self):
        super().setUp()
        self.commit({name: f'#include "x.hpp"\nint {name[0]}; // Grüße.\n' for name in self.names})

    def choose(self, count, rotating=0, names=names):
        return sample.choose(sample.History(["*.cpp"], self.root), names, lambda paths: paths,
                             count, rotating)

    def test_the_newest_changes_go_first_although_the_last_commit_changes_only_docs(self):
        for files in ({"c.cpp": "int c2;"}, {"f.cpp": "int f2;"}, {"README.md": "Text."}):
            self.commit(files)
        self.assertEqual(list(self.choose(2)), ["f.cpp", "c.cpp"])

    def test_uncommitted_and_new_files_go_before_commits(self):
        self.commit({"c.cpp": "int c2;"})
        self.write({"e.cpp": "int e2;", "h.cpp": "int h;"})
        chosen = list(self.choose(3, names=[*self.names, "h.cpp"]))
        self.assertEqual((sorted(chosen[:2]), chosen[2]), (["e.cpp", "h.cpp"], "c.cpp"))

    def test_moves_includes_and_comments_are_no_change_and_hide_none(self):
        self.commit({"c.cpp": '#include "x.hpp"\nint c2;\n'})
        self.commit({"c.cpp": None, "new/z.cpp": '#include "new/y.hpp"\nint c2;\n',
                     "a.cpp": '#include "new/y.hpp"\n/// Another.\nint  a;\n'})
        changes = sample.History(["*.cpp"], self.root).commits
        self.assertEqual([set(x.paths) for x in changes[:2]], [set(), {"new/z.cpp"}])

    def test_a_mutant_that_follows_a_move_has_not_changed(self):
        mutant = "Run: x\nSource: {0}\n\n-a\n+{1}\n"
        old, moved, changed = (sample.without_includes("m.mutant", mutant.format(*x))
                               for x in (("a.cpp", "b"), ("z.cpp", "b"), ("a.cpp", "c")))
        self.assertEqual(old, moved)
        self.assertNotEqual(old, changed)

    def test_commits_in_a_row_see_every_item(self):
        seen = set()
        for number in range(4):
            self.commit({"a.cpp": f"int a{number};"})
            chosen = self.choose(3, rotating=2)
            self.assertEqual(len(chosen), 3)
            seen.update(chosen)
        self.assertEqual(sorted(seen), self.names)

    def test_old_changes_leave_their_places_to_the_rotation(self):
        self.commit({"c.cpp": "int c2;"})
        with mock.patch.object(sample, "COMMITS_MAX", 1):
            self.assertEqual(list(self.choose(3).values())[1:], ["in rotation"] * 2)

    def test_the_rotation_turns_in_shallow_clones(self):
        turns = set()
        for number in range(2):
            self.commit({"a.cpp": f"int a{number};"})
            self.git("clone", "--depth=1", self.root.as_uri(), f"build/{number}")
            turns.add(sample.History(["*.cpp"], self.root / f"build/{number}").turn)
        self.assertEqual(len(turns), 2)

    def test_an_unpacked_archive_has_the_rotation_and_leaves_out_its_build(self):
        shutil.rmtree(self.root / ".git")
        self.write({"build/x.cpp": "int x;"})
        self.assertEqual(Tree(self.root).having(".cpp"), self.names)
        self.assertEqual(list(self.choose(2).values()), ["in rotation"] * 2)
        for path, code in (("build/y.cpp", 0), ("y.cpp", 1)):
            self.assertEqual(self.run_tool("unchanged.sh", "touch", path).returncode, code)

    def test_clang_tidy_takes_all_of_a_branch_but_a_bounded_number_in_ci(self):
        self.git("switch", "--create", "work")
        self.commit({name: f"long {name[0]};" for name in self.names[:3]})
        with mock.patch.object(clang_tidy, "SOURCES_MAX", 2):
            self.assertEqual(list(clang_tidy.changed_sources(Tree(self.root), self.names)),
                             self.names[:3])
            os.environ["CI"] = "true"
            self.assertEqual(len(clang_tidy.changed_sources(Tree(self.root), self.names)), 2)


class TurnTest(InRepository):
    def test_a_branch_keeps_the_turn_of_main_and_a_merge_begins_the_next(self):
        self.git("switch", "--create", "work")
        for _ in range(3):
            self.commit({})
        self.assertEqual(turn.turn(self.root), 1)
        self.git("switch", "main")
        self.git("merge", "--no-ff", "--no-edit", "work")
        self.assertEqual(turn.turn(self.root), 2)

    def test_commits_that_are_not_pushed_keep_the_turn(self):
        self.git("update-ref", "refs/remotes/origin/main", "HEAD")
        self.commit({})
        self.assertEqual(turn.turn(self.root), 1)

    def test_variables_repeat_a_turn_or_a_seed(self):
        os.environ["TURN"] = "7"
        self.assertEqual((sample.History(["*"], self.root).turn, turn.seed()), (7, 7))
        os.environ["SEED"] = "0"
        self.assertEqual(turn.seed(), 0)
        self.assertIn("SEED=7 repeats", self.printed.getvalue())
        os.environ["TURN"] = "-1"
        with self.assertRaisesRegex(SystemExit, "TURN must be a whole number"):
            turn.turn(self.root)


class LongTestsTest(InRepository):
    tenth = long_tests.WORK_OF_RUN // 10
    tests = [long_tests.LongTest(f"t{x}", work, frozenset([f"f{x % 5}"]), frozenset(),
                                 frozenset([f"tests/t{x}.py"]))
             for x, work in enumerate([tenth] * 20 + [12 * tenth])]

    def choose(self, passes=None):
        history = sample.History(long_tests.PATTERNS, self.root)
        return long_tests.choose(self.tests, history, passes or {})

    def changed(self):
        os.environ["TURN"] = "0"
        return [x.name for x, why in self.choose().items() if why != "in rotation"]

    def test_four_turns_on_new_machines_run_every_test_whatever_changes(self):
        seen = set()
        for number in range(4):
            self.commit({"f0/a.cpp": f"int a{number};"})
            seen.update(self.choose())
        self.assertCountEqual(seen, self.tests)

    def test_four_runs_of_one_commit_run_every_test(self):
        os.environ["XDG_CACHE_HOME"] = str(self.root / "build")
        self.commit({"f0/a.cpp": "int a;"})
        passes = long_tests.Passes()
        runs = []
        for _ in range(12):
            runs.append(self.choose(passes.read()))
            passes.add_run(runs[-1])
        for first in range(9):
            self.assertCountEqual(set().union(*runs[first:first + 4]), self.tests)

    def test_a_failed_test_is_the_first_of_the_next_run(self):
        os.environ["XDG_CACHE_HOME"] = str(self.root / "build")
        passes = long_tests.Passes()
        passes.add_run(self.tests[10:])
        passes.add_run([], ["t15"])
        self.assertEqual(next(iter(self.choose(passes.read()))).name, "t15")

    def test_the_rotation_fills_the_time_that_changes_leave(self):
        os.environ["TURN"] = "0"
        self.assertEqual(list(self.choose()), self.tests[:10])

    def test_a_changed_script_and_then_the_tests_of_a_changed_folder_fill_the_time(self):
        self.commit({"f2/a.cpp": "int a;", "tests/t19.py": "x = 1"})
        self.assertEqual(self.changed(), ["t19", "t12"])

    def test_no_test_is_too_long_for_a_change(self):
        self.commit({"tests/t20.py": "x = 1"})
        self.assertEqual(self.changed(), ["t20"])

    def test_scripts_and_build_files_are_changes_but_a_readme_is_not(self):
        for path, expected in [("f1/README.md", []), ("f2/a.sh", ["f2"]),
                               ("f3/CMakeLists.txt", ["f3"]), ("f4/src/a/B.java", ["f4"])]:
            self.commit({path: f"# {path}"})
            os.environ["TURN"] = "0"
            changed = [x for x, why in self.choose().items() if why != "in rotation"]
            self.assertEqual([min(x.folders) for x in changed[:1]], expected)

    def test_a_failing_test_fails_the_run(self):
        self.write({"CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
project(x NONE)
enable_testing()
add_custom_target(input COMMAND touch built)
add_test(NAME "a: passes, (once)" COMMAND test -e built)
add_test(NAME "b: fails" COMMAND false)
add_test(NAME "c: is quick" COMMAND false)
add_test(NAME "d: is a long form" COMMAND false)
set_tests_properties("d: is a long form" PROPERTIES LABELS full)
set_tests_properties("a: passes, (once)" "b: fails" PROPERTIES PROCESSORS 2
  LABELS "long;seconds:5;needs:input;folder:f")
"""})
        build = self.root / "build"
        subprocess.run(["cmake", "-S", self.root, "-B", build], check=True, capture_output=True)
        passing, failing = long_tests.long_tests(build)
        self.assertEqual((passing.work, passing.folders), (10, {"f"}))
        self.assertTrue(long_tests.run([passing], build, 1))
        self.assertFalse(long_tests.run([passing, failing], build, 1))
        self.assertEqual(long_tests.failures(build), ["b: fails"])
        self.assertFalse(long_tests.run([passing], build, 1, with_quick=True))
        self.assertEqual(long_tests.failures(build), ["c: is quick"])
        self.assertFalse(long_tests.run([passing, failing], build, 1, with_quick=True))
        self.assertCountEqual(long_tests.failures(build), ["b: fails", "c: is quick"])

    def test_one_test_runs_in_the_background_of_each_core(self):
        self.write({"CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
project(x NONE)
enable_testing()
add_custom_target(input)
foreach(name IN ITEMS a b)
  add_test(NAME ${name} COMMAND sh -c "mkdir core && sleep 0.3 && rmdir core")
endforeach()
set_tests_properties(a b PROPERTIES RESOURCE_GROUPS cores:1 LABELS "long;seconds:5;needs:input")
"""})
        build = self.root / "build"
        subprocess.run(["cmake", "-S", self.root, "-B", build], check=True, capture_output=True)
        tests = long_tests.long_tests(build)
        self.assertEqual([test.work for test in tests], [20, 20])
        self.assertTrue(long_tests.run(tests, build, 1))


class CompilersTest(InRepository):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.object(build_commands, "ROOT", self.root))
        self.build = self.root / "build"
        batch = self.build / "Unity/unity_0_cxx.cxx"
        command = (f"env A=b ccache clang++-19 -I{self.root} -DANSWER=42 -O2 -std=c++23 "
                   f"-include-pch none.pch -ffile-prefix-map={self.root}/= -o a.o -c {batch}")
        self.commit({
            ".clang-tidy": (ROOT / ".clang-tidy").read_text(),
            "actors/a.hpp": "#pragma once\nint answer();\n",
            "actors/a.cpp": '#include "actors/a.hpp"\nint answer() { return ANSWER; }\n',
            batch: '#include "actors/a.cpp"\n',
            "build/compile_commands.json": json.dumps(
                [{"directory": str(self.build), "file": str(batch), "command": command}])})

    def notices(self, check, files, words):
        self.assertTrue(check(Tree(self.root)), self.printed.getvalue())
        self.commit(files)
        self.commit({"README.md": "Text."})
        for _ in range(2):  # A failure is not remembered as a success.
            self.assertFalse(check(Tree(self.root)))
        self.assertIn(words, self.printed.getvalue())

    @unittest.skipUnless(IS_REFERENCE_SYSTEM, "clang-tidy runs only on Debian 12")
    def test_a_finding_of_clang_tidy_on_a_clean_main_fails(self):
        self.notices(lambda tree: clang_tidy.check_all(tree, self.build, "changed"),
                     {"actors/a.hpp": "#pragma once\nint BadName();\n"}, "BadName")

    @unittest.skipUnless(IS_REFERENCE_SYSTEM, "clang-tidy runs only on Debian 12")
    def test_clang_tidy_names_the_source_and_line_of_a_finding_in_a_batch(self):
        self.commit({self.build / "Unity/unity_0_cxx.cxx": "".join(
            f'#include "actors/{name}.cpp"\n' for name in "abc"),
            "actors/b.cpp": '#include "a.hpp"', "actors/c.cpp": "int other();\n"})
        # clang-tidy makes this check only in the file that it was given.
        unused = "namespace n {\nint f();\n}\nusing n::f;\n"
        self.notices(lambda tree: clang_tidy.check_all(tree, self.build, "all"),
                     {"actors/b.cpp": "int one();", "actors/c.cpp": unused},
                     f"{self.root}/actors/c.cpp:4:10: error: using decl 'f' is unused")
        self.commit({"actors/c.cpp": "int mended();\n"})
        before = len(self.printed.getvalue())
        self.assertTrue(clang_tidy.check_all(Tree(self.root), self.build, "all"))
        self.assertEqual(self.printed.getvalue()[before:], "clang-tidy: actors/c.cpp is clean\n")

    @unittest.skipUnless(IS_REFERENCE_SYSTEM, "clang-tidy runs only on Debian 12")
    def test_a_pass_of_clang_tidy_in_a_batch_does_not_count_for_a_source_alone(self):
        self.commit({self.build / "Unity/unity_0_cxx.cxx":
                     '#include "actors/a.cpp"\n#include "actors/b.cpp"\n',
                     "actors/b.cpp": "int twice() { return 2 * answer(); }\n"})
        self.assertTrue(clang_tidy.check_all(Tree(self.root), self.build, "all"))
        self.assertFalse(clang_tidy.check_all(Tree(self.root), self.build, "changed"))

    def test_a_header_that_does_not_compile_alone_fails(self):
        self.notices(lambda tree: headers_alone.check_all(tree, self.build, "changed"),
                     {"actors/a.hpp": "#pragma once\nstd::string f();\n"}, "not compile alone")

    def test_a_header_that_needs_cpp23_fails(self):
        header = "#pragma once\n#include <bit>\nconstexpr int a = std::byteswap(1);\n"
        self.notices(lambda tree: headers_alone.check_all(tree, self.build, "changed"),
                     {"actors/a.hpp": header}, "byteswap")

    def test_a_source_that_only_clang_compiles_fails(self):
        self.notices(lambda tree: gcc_sources.check_all(tree, self.build),
                     {"actors/a.cpp": "int* _Nonnull answer();\n"}, "with g++")

    def test_mutants_keep_the_precompiled_header(self):
        words = build_commands.commands_by_source(self.build)[str(self.root / "actors/a.cpp")]
        self.assertIn("-include-pch", words)
        self.assertEqual(words[-2:], ["-c", str(self.root / "actors/a.cpp")])

    def test_a_mutant_is_linked_with_all_other_sources_of_its_batch(self):
        batch = self.build / "Unity/unity_0_cxx.cxx"
        self.write({batch: "".join(f'#include "{x}.cpp"\n' for x in "abcd")})
        compiled = []
        build = SimpleNamespace(directory=self.build, compile=lambda _, file, output: (
            compiled.append(file.read_text()), output.write_text(file.read_text())))
        with mock.patch.object(mutants, "ROOT", self.root):
            batches = mutants.SplitBatches(build, ["a.cpp", "c.cpp"], self.root)
            for source, others in ("a", "bdc"), ("c", "bda"), ("a", "bdc"):
                self.assertEqual("".join(x.read_text() for x in batches.beside(f"{source}.cpp")),
                                 "".join(f'#include "{x}.cpp"\n' for x in others))
        self.assertEqual(len(compiled), 3)


class MutantsTest(InRepository):
    def mutant(self, number, check=None):
        name = f"{number:02}-bug.mutant"
        self.write({name: "A bug.\n\nRun: --cores-only\n" + (f"Check: {check}\n" if check else "")
                    + f"Source: s{number}.cpp\n\n-a\n+b\n"})
        return mutants.Mutant(self.root / name)

    def simulator(self, name, violations, first=""):
        """A program that reports `violations`, a list for each seed."""
        self.write({name: f"""#!{sys.executable}
import json, sys, time
{first}
low, high = sys.argv[sys.argv.index("--seeds") + 1].split("..")
for seed in range(int(low), int(high) + 1):
    print(json.dumps(dict(seed=seed, violations={violations}.get(seed, []))), flush=True)
"""})
        (self.root / name).chmod(0o755)
        return self.root / name

    def catch(self, mutant, broken, unbroken=None, first="", name_checks=False):
        return mutants.catch(mutant, self.simulator("broken", broken, first),
                             self.simulator("unbroken", unbroken or {}),
                             SimpleNamespace(seeds=5, name_checks=name_checks))

    def test_the_parts_together_have_each_mutant_once(self):
        numbers = list(range(10))
        parts = [numbers[mutants.part(f"{k}/4")] for k in (1, 2, 3, 4)]
        self.assertEqual(parts, [[0, 4, 8], [1, 5, 9], [2, 6], [3, 7]])
        for text in ("0/4", "5/4", "2", "1/0"):
            with self.assertRaisesRegex(mutants.argparse.ArgumentTypeError, "expected K/N"):
                mutants.part(text)

    def test_only_the_named_check_catches_a_mutant(self):
        mutant = self.mutant(1, "I9: replica * votes")
        others = {1: ["I1: two masters"], 2: ["I9: replica 2 acknowledges"]}
        self.assertEqual(self.catch(mutant, others | {4: ["I9: replica 3 votes early"]}),
                         "I9 at seed 4")
        with self.assertRaisesRegex(mutants.Failure, "survived"):
            self.catch(mutant, others)

    def test_the_unbroken_program_must_pass_the_seed(self):
        with self.assertRaisesRegex(mutants.Failure, "proves nothing"):
            self.catch(self.mutant(1), {2: ["I1: x"]}, {2: ["I2: y"]})

    def test_a_simulation_that_hangs_catches_nothing(self):
        with mock.patch.object(mutants, "SECONDS_MAX", 0.2):
            with self.assertRaisesRegex(mutants.Failure, "after 0 of 5 seeds"):
                self.catch(self.mutant(1), {1: ["I1: x"]}, first="time.sleep(60)")

    def test_the_check_is_written_without_what_differs_between_seeds(self):
        mutant = self.mutant(1, "I1: old")
        self.catch(mutant, {1: ["I9: replica 2 votes in 4/7 (shard 1)\nmore"]}, name_checks=True)
        self.assertEqual(mutants.Mutant(mutant.path).check, "I9: replica * votes in")

    def test_a_changed_checker_and_a_changed_source_bring_their_mutants(self):
        known = [self.mutant(x, f"I{x}: broken") for x in range(1, 31)]
        probe = "apps/lab/world/probe.cpp"
        self.commit({probe: 'if (x) violated("I17: broken");', "s23.cpp": "int a;"})
        self.commit({probe: 'if (false) violated("I17: broken");'})
        self.commit({"s23.cpp": "int b;"})
        chosen = mutants.sample(known, self.root)
        self.assertRegex(chosen[known[16]], "^its check changed")
        self.assertRegex(chosen[known[22]], "^changed")
        self.assertLess(len(chosen), len(known))

    def test_commits_in_a_row_try_every_check(self):
        known = [self.mutant(x, f"I{x % (3 * mutants.ROTATING)}: broken") for x in range(60)]
        seen = set()
        for _ in range(3):
            self.commit({})
            seen.update(x.check for x, why in mutants.sample(known, self.root).items()
                        if why == "in rotation" or why.startswith("changed"))
        self.assertEqual(seen, {x.check for x in known})


class ModelTest(InRepository):
    def test_a_search_that_fails_is_counted_and_is_made_again(self):
        failing = mock.Mock(side_effect=[False, model.Failure("no time"), True])
        with mock.patch.object(model, "searches", lambda: {"x": (model.SLOT_MOVES, failing)}), \
                mock.patch.object(model, "sample", list):
            self.assertEqual([model.check_all(1, self.root) for _ in range(4)], [1, 1, 0, 0])


class ToolsTest(InRepository):
    def test_a_command_that_changes_the_checkout_fails(self):
        self.commit({"kept": "1", "gone": "1"})
        for script, code in [("mkdir build; touch build/x", 0), ("exit 3", 3), ("echo 2 > kept", 1),
                             ("echo 3 > kept", 1), ("touch new", 1), ("rm gone", 1), ("true", 0)]:
            with self.subTest(script=script):
                self.assertEqual(self.run_tool("unchanged.sh", "sh", "-c", script).returncode, code)

    def test_a_failure_of_either_command_is_reported_last(self):
        for background, foreground, result in [(0, 0, (0, "f\nb\n")), (2, 0, (1, "f\nb\n")),
                                               (0, 3, (3, "f\n"))]:
            run = self.run_tool("beside.sh", f"echo b; exit {background}",
                                "sh", "-c", f"echo f; exit {foreground}")
            self.assertEqual((run.returncode, run.stdout), result)

    def test_a_test_that_did_not_run_fails_only_in_ci(self):
        for status, ci, code in [("run", "true", 0), ("notrun", "", 0), ("notrun", "true", 1),
                                 ("disabled", "true", 1)]:
            with self.subTest(status=status, ci=ci):
                self.write({"t.xml": f'<testsuite><testcase status="{status}"/></testsuite>'})
                self.assertEqual(self.run_tool("skipped.py", "t.xml", CI=ci).returncode, code)

    def test_the_end_of_each_failed_test_is_repeated(self):
        self.write({"t.xml": '<testsuite><testcase name="a" status="run"><system-out>fine'
                             '</system-out></testcase><testcase name="b" status="fail">'
                             '<system-out>1 != 2\n-----\n</system-out></testcase></testsuite>'})
        run = self.run_tool("failures.py", "t.xml")
        self.assertEqual((run.returncode, run.stdout), (1, "b ends with:\n  1 != 2\n"))

    def test_a_report_of_a_sanitizer_fails_although_the_tests_pass(self):
        self.write({"node.cpp": "int main(int n, char**) { auto* x = new int; delete x; "
                                "return n > 1 ? *x : 0; }"})
        subprocess.run([build_commands.clang(), "-fsanitize=address", "node.cpp", "-o", "node"],
                       cwd=self.root, check=True)
        for argument, code in ("", 0), ("bug", 1):
            self.write({"CTestTestfile.cmake": f'add_test(t sh -c "./node {argument}; true")\n'
                                               "set_tests_properties(t PROPERTIES "
                                               "LABELS sanitized)\n"})
            run = self.run_tool("sanitize.sh", ".")
            self.assertEqual((run.returncode, "heap-use-after-free" in run.stdout), (code, code),
                             run.stdout + run.stderr)

    def test_a_disk_without_room_for_the_tests_is_named(self):
        self.assertEqual(self.run_tool("room.py", "0").returncode, 0)
        too_much = shutil.disk_usage(self.root).total // 2**30 + 1
        run = self.run_tool("room.py", str(too_much), TMPDIR=str(self.root))
        self.assertEqual(run.returncode, 1)
        self.assertIn(f"need {too_much} GiB in {self.root}, which has", run.stderr)
        run = self.run_tool("room.py", "0", TMPDIR="missing")
        self.assertEqual(run.returncode, 1)
        self.assertEqual(run.stderr, "TMPDIR is missing, which is no folder.\n")

    def test_a_feature_is_named_by_the_end_of_its_path(self):
        self.write({"folders": "router/front/routes\nrouter/http\nmonitor/http\n"})
        for name, folder in [("front", "router/front"), ("router/front/", "router/front"),
                             ("front/routes", "router/front/routes"), ("router", "router")]:
            self.assertEqual(self.run_tool("feature.py", "folders", name).stdout, f"{folder}\n")
        for name, words in [("http", "ambiguous. Take one of: monitor/http, router/http"),
                            ("ont", "router/front/routes"), ("", "is missing")]:
            run = self.run_tool("feature.py", "folders", name)
            self.assertEqual(run.returncode, 1)
            self.assertIn(words, run.stderr)


if __name__ == "__main__":
    unittest.main()
