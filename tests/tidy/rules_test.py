#!/usr/bin/env python3
"""The rules of form, each seen to fail: a small tree that passes is broken in one place."""

import tempfile
import unittest
from pathlib import Path
from unittest import mock

import clang_tidy
import conventions
import dead_files
import headers_alone
import layering
import messages_without_sender
import mutants_apply
import spawn_arguments
from proof import without_comments
from tree import LAYERS, Tree

HEADER = "#pragma once\n"


def sources(tree):
    """The layering without its search for stale entries, of which a small tree has many."""
    return layering.source_violations(tree, layering.Permits())


class RuleTest(unittest.TestCase):
    def found(self, rule, files):
        """What `rule` says about a tree of `files`."""
        with tempfile.TemporaryDirectory() as folder:
            for path, text in files.items():
                target = Path(folder, path)
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_text(text, encoding="utf-8")
            return [str(violation) for violation in rule(Tree(folder))]

    def assert_passes(self, rule, files):
        self.assertEqual(self.found(rule, files), [])

    def assert_fails(self, rule, files, message):
        found = self.found(rule, files)
        self.assertEqual(len(found), 1, found)
        self.assertIn(message, found[0])


class LayeringTest(RuleTest):
    def including(self, path, target):
        return {target: HEADER, path: f'#include "{target}"\n'}

    def test_a_folder_may_include_itself_and_earlier_ones_only(self):
        files = {f"{layer}/thing.hpp": HEADER for layer in LAYERS}
        everything = "".join(f'#include "{path}"\n' for path in files)
        files |= {f"{layer}/user.hpp": everything for layer in LAYERS}
        self.assertEqual(
            {line for line in self.found(sources, files) if "must do without" not in line},
            {f'{own}/user.hpp:{k + 1}: "{other}/thing.hpp": {own} may not include the later {other}'
             for i, own in enumerate(LAYERS) for k, other in enumerate(LAYERS) if k > i})

    def test_angle_brackets_do_not_hide_a_later_folder(self):
        self.assert_fails(sources, {"registry/a.hpp": "#include <router/data/b.hpp>\n",
                                    "router/data/b.hpp": HEADER}, "the later router/data")

    def test_imports_follow_the_order(self):
        files = {"registry/a.proto": 'import "google/protobuf/any.proto";\n',
                 "router/data/b.proto": 'import "registry/a.proto";\n'}
        self.assert_passes(sources, files)
        for target, message in [("router/data/b.proto", "the later"), ("a.proto", "not a file")]:
            self.assert_fails(sources, {**files, "registry/c.proto": f'import "{target}";\n'},
                              message)

    def test_optional_folders_have_few_users(self):
        for target, user, message in [
            ("actors/sim/a.hpp", "actors/sim/b.cpp", "the simulated world"),
            ("router/sql/protocol/a.hpp", "router/sql/port/b.cpp", "SQL"),
            ("router/sql/port/a.hpp", "apps/node/parts.cpp", "SQL"),
            ("router/front/routes/a.hpp", "router/front/proxy/b.cpp", "the load balancer"),
            ("router/front/proxy/a.hpp", "apps/node/parts.cpp", "the load balancer"),
        ]:
            with self.subTest(target=target):
                for path in (user, "tests/registry/x_test.cpp", "apps/lab/world/b.cpp"):
                    self.assert_passes(sources, self.including(path, target))
                for path in ("router/backups/b.cpp", "apps/node/b.cpp", "cmake/precompiled.hpp"):
                    self.assert_fails(sources, self.including(path, target),
                                      f"must do without {message}")

    def test_no_chain_leads_to_a_private_header(self):
        for private, near, user in [
            ("storage/replica/state.hpp", "storage/shards/a.hpp", "apps/lab/cores/b.cpp"),
            ("storage/replica/row_table.hpp", "storage/replica/a.hpp", "storage/shards/b.cpp"),
            ("cluster/link/link.hpp", "cluster/link/a.hpp", "apps/base/connection.cpp"),
        ]:
            files = self.including(near, private)
            line = f'#include "{near}"\n'
            with self.subTest(private=private):
                self.assert_passes(sources, {**files, user: line, "tests/support/b.cpp": line})
                for path in ("router/data/b.cpp", "cmake/precompiled.hpp"):
                    self.assert_fails(sources, {**files, path: line}, f"{near} -> {private}")

    def test_nothing_includes_tests_or_headers_outside_of_the_folders(self):
        for target in ("tests/support/a.hpp", "cmake/precompiled.hpp", "apps/lab/workload.hpp"):
            self.assert_fails(sources, self.including("apps/mall/user.hpp", target),
                              "outside of the layering")

    def test_includes_are_written_from_the_root(self):
        self.assert_fails(sources, {"registry/a.hpp": '#include "b.hpp"\n',
                                    "registry/b.hpp": HEADER}, "not a file")

    def test_generated_headers_have_a_proto(self):
        for suffix in ("pb.h", "grpc.pb.h"):
            files = {"registry/a_wire.cpp": f'#include "registry/a.{suffix}"\n'}
            self.assert_fails(sources, files, "no .proto file")
            self.assert_passes(sources, {**files, "registry/a.proto": "\n"})

    def test_each_file_has_its_place(self):
        for path, message in [
            ("misc/a.hpp", "is in no folder"), ("misc/a.proto", "is in no folder"),
            ("cmake/a.hpp", "is in no folder"), ("router/a.hpp", "not both"),
            ("apps/lab/a.hpp", "not both"), ("registry/more/a.hpp", "not both"),
            ("tests/router/a_test.cpp", "mirrors no folder"), ("tests/a.cpp", "mirrors no folder"),
            ("tests/misc/a.py", "mirrors no folder"),
        ]:
            with self.subTest(path=path):
                self.assert_fails(sources, {path: HEADER}, message)
        self.assert_passes(sources, dict.fromkeys(
            ["apps/kit/include/troupe/a.hpp", "cmake/precompiled.hpp", "router/README.md",
             "tests/router/data/a.cpp", "tests/simulation/crashes/a.cpp", "tests/a.py"], HEADER))

    def test_a_forwarding_header_only_forwards(self):
        files = self.including("apps/lab/workload.hpp", "apps/lab/plan/workload.hpp")
        self.assert_passes(sources, files)
        files["apps/lab/workload.hpp"] += "int x;\n"
        self.assert_fails(sources, files, "may only include")

    def test_an_entry_without_a_reason_is_found(self):
        for files, message in [
            ({"actors/toml/reader.cpp": "#include <toml++/toml.h>\n"}, "exception for toml++"),
            ({"actors/base/random.cpp": "std::mt19937 x;\n"}, "exception for random"),
            (self.including("apps/node/parts.cpp", "router/sql/port/a.hpp"),
             "parts.cpp needs no exception for SQL"),
            (self.including("apps/base/connection.cpp", "cluster/link/link.hpp"),
             "exception for the core of a link"),
        ]:
            with self.subTest(message=message):
                self.assertNotIn(message, str(self.found(layering.check, files)))
                self.assertIn(message, str(self.found(layering.check, dict.fromkeys(files, ""))))
        for path, message in [("apps/lab/workload.hpp", "workload.hpp does not exist"),
                              ("tests/bench/a.cpp", "tests/bench does not exist"),
                              ("registry/a.cpp", ": registry has no file")]:
            with self.subTest(message=message):
                self.assertNotIn(message, str(self.found(layering.check, {path: HEADER})))
                self.assertIn(message, str(self.found(layering.check, {})))

    def test_no_listed_folder_is_in_another(self):
        with mock.patch.object(layering, "LAYERS", ("a", "a/b")):
            self.assertIn("cmake/folders.txt:1: a has sources and folders",
                          self.found(layering.check, {}))

    def test_each_library_has_its_files(self):
        cases = [
            ("caf/all.hpp", "registry/peer_actor.cpp", "registry/peer.cpp"),
            ("caf/all.hpp", "registry/messages.hpp", "registry/mymessages.hpp"),
            ("caf/all.hpp", "registry/log_messages.hpp", "registry/log_commands.cpp"),
            ("caf/all.hpp", "registry/a_part.cpp", "registry/a_wire.cpp"),
            ("caf/all.hpp", "actors/engine/supervisor.hpp", "actors/access/rights.hpp"),
            ("caf/error.hpp", "actors/base/error.hpp", "actors/base/time_actor.hpp"),
            ("caf/send.hpp", "cluster/tcp/asio_dial.cpp", "actors/os/posix_file.cpp"),
            ("google/protobuf/message.h", "registry/a_wire.hpp", "registry/a.hpp"),
            ("google/protobuf/message.h", "registry/a_commands.cpp", "registry/a_actor.cpp"),
            ("google/protobuf/message.h", "registry/a_rpcs.cpp", "registry/a_io.cpp"),
            ("boost/asio.hpp", "cluster/tcp/asio_dial.cpp", "cluster/tcp/dial.cpp"),
            ("boost/asio.hpp", "router/http/port_io.cpp", "apps/node/port.cpp"),
            ("boost/context/fiber.hpp", "actors/os/fiber.cpp", "registry/a_io.cpp"),
            ("boost/container/small_vector.hpp", "storage/replica/majority.hpp", "registry/a.hpp"),
            ("rocksdb/db.h", "storage/store/rocksdb_engine.cpp", "storage/store/engine.cpp"),
            ("lua5.4/lua.hpp", "router/rules/lua_rule.cpp", "router/rules/rule.cpp"),
            ("re2/re2.h", "router/rules/re2_rule.cpp", "router/rules/rule.cpp"),
            ("openssl/ssl.h", "actors/net/tls_io.cpp", "actors/net/port_io.cpp"),
            ("spdlog/spdlog.h", "actors/base/log.cpp", "actors/base/log.hpp"),
            ("mimalloc.h", "apps/node/run_node.cpp", "apps/node/node.cpp"),
            ("isa-l/crc.h", "actors/base/bytes.cpp", "storage/log/log.cpp"),
            ("tsl/robin_map.h", "storage/replica/pending_requests.hpp", "storage/replica/a.hpp"),
            ("toml++/toml.h", "actors/toml/reader.cpp", "apps/node/config_file.cpp"),
            ("absl/time/time.h", "router/actors/jobs/posix_time_zones.cpp",
             "router/actors/jobs/schedule.cpp"),
            ("CLI/CLI.hpp", "apps/entry/command_line.cpp", "apps/node/flags.cpp"),
            ("histedit.h", "apps/shell/line_editor.cpp", "apps/node/prompt.cpp"),
            ("nlohmann/json.hpp", "apps/shell/print.cpp", "monitor/http/print.cpp"),
            ("sys/socket.h", "actors/os/posix_file.cpp", "actors/os/file.cpp"),
            ("unistd.h", "router/http/port_io.cpp", "router/http/port_io.hpp"),
            ("thread", "storage/log/posix_writer.cpp", "storage/log/writer.cpp"),
        ]
        for library, allowed, forbidden in cases:
            line = f"#include <{library}>\n"
            with self.subTest(library=library, forbidden=forbidden):
                self.assert_passes(sources, {allowed: line, "tests/registry/x_test.cpp": line})
                self.assert_fails(sources, {forbidden: line}, "may not touch")

    def test_cores_and_shells_have_no_clock_chance_or_thread_of_their_own(self):
        for word in ("std::chrono::steady_clock::now()", "clock_gettime(CLOCK_REALTIME, &t)",
                     "time(nullptr)", "std::random_device{}", "rand()", "std::mt19937{1}",
                     "std::thread{run}", "self->clock().now()",
                     "self->delayed_send(self, 1s, x)"):
            with self.subTest(word=word):
                self.assert_fails(sources, {"registry/core.cpp": f"auto x = {word};\n"},
                                  "registry/core.cpp:1")

    def test_comments_and_literals_may_say_anything(self):
        text = '// Not steady_clock.\n/* std::thread */ auto x = "rand()";\n'
        self.assert_passes(sources, {"registry/core.cpp": text})

    def test_edges_may_use_clocks_and_threads(self):
        text = "auto x = std::chrono::steady_clock::now(); std::thread y;\n"
        for path in ("cluster/tcp/asio_dial.cpp", "actors/os/posix_file.cpp", "apps/local/x.cpp"):
            self.assert_passes(sources, {path: text})

    def test_not_even_edges_have_a_resolver_or_an_acceptor_of_their_own(self):
        for path in ("router/http/port_io.cpp", "apps/local/x.cpp"):
            self.assert_fails(sources, {path: "tcp::resolver x;\n"}, "use name_query")
            self.assert_fails(sources, {path: "tcp::acceptor x;\n"}, "use port_listener")
        self.assert_passes(sources, {"actors/net/port_listener_io.hpp": "tcp::acceptor x;\n"})


class SpawnArgumentsTest(RuleTest):
    def test_a_function_without_an_argument_fails(self):
        for path, call in [("apps/a.cpp", "system.spawn([a, b](self* x) { f(a, b); })"),
                           ("apps/a.cpp", "in.engine->spawn<caf::detached>(make_a)"),
                           ("apps/a.cpp", "in.spawn_blocking(make_a)"),
                           ("apps/a.cpp", "actors::spawn_at(home, system, make_a)"),
                           ("tests/a.cpp", "caf::actor_system system; system.spawn(make_a)")]:
            self.assert_fails(spawn_arguments.check, {path: call + ";\n"}, "without an argument")

    def test_other_calls_pass(self):
        self.assert_passes(spawn_arguments.check, {
            "apps/a.cpp": "self->spawn(make_a, caf::unit); engine->spawn(xs...); app.spawn(4);\n",
            "tests/a.cpp": "deterministic_system system; system.spawn(make_a);\n"})


class ConventionsTest(RuleTest):
    def case(self, name):
        return {"tests/a_test.cpp": f'TEST_CASE("{name}") {{}}\n'}

    def test_a_clean_tree_passes(self):
        files = {"actors/a.hpp": "#pragma once\n", "actors/README.md": "[x](a.hpp)\n",
                 "actors/a.cpp": '#include "actors/a.hpp"\n', **self.case("a: works")}
        self.assert_passes(conventions.check, files)

    def test_each_rule_of_form(self):
        todo = "TO" + "DO"
        for path, text, message in [
            ("misc/a.cpp", "\tint x;\n", "a tab"),
            ("misc/a.cpp", "int x;\r\n", "carriage return"),
            ("misc/a.cpp", "int x; \n", "white space"),
            ("misc/a.cpp", "int x;", "exactly one newline"),
            ("misc/a.cpp", "int x;\n\n", "exactly one newline"),
            ("misc/a.cpp", "", "is empty"),
            ("misc/a.hpp", "int x;\n", "no #pragma once"),
            ("misc/a.cpp", f"// {todo}: later\n", "without an issue's number"),
            ("misc/a.md", "See [b](b.md).\n", "links to b.md"),
            ("misc/a.md", "# A\n[b](#b)\n", "links to #b: no such heading"),
            ("misc/a.cpp", "// See docs/" "b.md.\n", "b.md: no such file"),
            ("cluster/a.cpp", "int x;\n", "has no README.md"),
        ]:
            with self.subTest(text=text[:30]):
                self.assert_fails(conventions.check, {path: text}, message)

    def test_a_private_copy_is_pointed_to_the_kit(self):
        for text, remedy in [("std::from_chars(a, b, x);", "parse_number"),
                             ('auto x = "0123456789abcdef";', "encoding.hpp"),
                             ("void put_big_endian(std::string& out);", "bytes.hpp"),
                             ("rows->NewIterator(how);", "checked_iterator"),
                             ("auto x = rocksdb::Options{};", "watched_options"),
                             ("bool is_digit(char x);", "text.hpp"),
                             ("pause_ = std::min(2 * pause_, most);", "backoff"),
                             ("xs.splice(xs.begin(), xs, x);", "lru_map"),
                             ('fail(ec::wrong_state, "this node has not joined");', "not_joined")]:
            with self.subTest(remedy):
                files = {"registry/a.cpp": text + "\n", "registry/README.md": "x\n"}
                self.assert_fails(conventions.check, files, remedy)

    def test_a_namespace_follows_the_folder(self):
        for name, count in ("router", 0), ("sql", 0), ("apps", 1):
            text = f"namespace troupe::{name} {{\n\nint x;\n}}\n"
            found = conventions.namespace_violations("router/sql/port/a.cpp", text)
            self.assertEqual(len(found), count)

    def test_anchors_are_headings(self):
        files = {"b.md": "# The `x.y` of [z](b.md)\n## Two\n## Two\n```sh\n# comment\n```\n"}
        for anchor in ("the-xy-of-z", "two", "two-1"):
            self.assert_passes(conventions.check, {**files, "x/a.md": f"[b](../b.md#{anchor})\n"})
        for anchor in ("two-2", "comment"):
            self.assert_fails(conventions.check, {**files, "x/a.md": f"[b](../b.md#{anchor})\n"},
                              "no such heading")

    def test_each_feature_has_a_readme(self):
        for path, feature in [("router/sql/port/a.cpp", "router/sql"),
                              ("monitor/alerts/a.cpp", "monitor/alerts")]:
            files = {path: "int x;\n", path.split("/")[0] + "/README.md": "x\n"}
            self.assert_fails(conventions.check, files, f"{feature}:1: has no README.md")
            self.assert_passes(conventions.check, {**files, f"{feature}/README.md": "x\n"})

    def test_examples_that_name_their_file_are_in_it(self):
        page = "<!-- from misc/a.cpp -->\n```cpp\nint x;\n  ...\nint y;\n```\n"
        files = {"misc/a.md": page, "misc/a.cpp": "int x;\nint z;\nint y;\n"}
        self.assert_passes(conventions.check, files)
        self.assert_fails(conventions.check, {**files, "misc/a.cpp": "int x;\nint z;\n"},
                          "is not in misc/a.cpp: int y;")

    def test_snippets_of_the_manual_are_compiled(self):
        app = conventions.SNIPPETS_APP
        files = {"README.md": "```cpp\nint  x; // One.\n\nint y;\n```\n",
                 app: '#include "misc/a.cpp"\nint x;\n', "misc/a.cpp": "int y;\n"}
        self.assert_passes(conventions.check, files)
        self.assert_fails(conventions.check, {**files, "misc/a.cpp": "// int y;\n"},
                          f"is not in {app}: int y;")

    def test_allowed_forms(self):
        todo = "TO" + "DO(#7)"
        for path, text in [("Makefile", "all:\n\ttrue\n"), ("misc/a.cpp", f"// {todo}: x\n"),
                           ("a.md", "# Z\n[x](https://example.org/y#w) [z](#z)\n")]:
            self.assert_passes(conventions.check, {path: text})

    def test_a_source_includes_its_own_header_first(self):
        files = {"misc/a.hpp": "#pragma once\n", "misc/b.hpp": "#pragma once\n",
                 "misc/a.cpp": '#include "misc/b.hpp"\n#include "misc/a.hpp"\n'}
        self.assert_fails(conventions.check, files, 'must include "misc/a.hpp" first')

    def test_case_names(self):
        for name in ("a: b; c", "a: [0, 1", "a: b\\\\c", 'a: \\"b\\"'):
            self.assert_fails(conventions.check, self.case(name), "a case name holds")
        self.assert_fails(conventions.check, self.case("works"), "subject: sentence")
        self.assert_passes(conventions.check, self.case("a: works, in <b> and c_d (e)"))

    def test_case_names_split_over_lines_or_with_fixtures(self):
        for text in ('TEST_CASE("a: b "\n  "; c") {}\n',
                     'TEST_CASE_FIXTURE(fixture, "a: ;") {}\n'):
            self.assert_fails(conventions.check, {"tests/a.cpp": text}, "a case name holds")

    def test_case_names_are_unique(self):
        text = 'TEST_CASE("a: works") {}\n'
        self.assert_fails(conventions.check, {"tests/a.cpp": text, "tests/b.cpp": text},
                          "used before, in tests/a.cpp:1")


class MessagesWithoutSenderTest(RuleTest):
    interface = ("struct word {\n};\n"
                 "using x_actor = caf::typed_actor<\n"
                 "  caf::reacts_to<word>, caf::replies_to<atom::stop, int>::with<word>>;\n")

    def tree(self, sender, path="cluster/sender.cpp"):
        return {"cluster/x_actor.hpp": self.interface, path: sender}

    def test_what_is_sent_passes(self):
        self.assert_passes(messages_without_sender.check,
                           self.tree("send(x, word{}); send(x, atom::stop_v, 1);\n"))

    def test_what_only_tests_send_is_found(self):
        sends_word, sends_stop = "send(x, word{});\n", "send(x, atom::stop_v, 1);\n"
        self.assert_fails(messages_without_sender.check, self.tree(sends_word), "'stop'")
        self.assert_fails(messages_without_sender.check, self.tree(sends_stop), "'word'")
        files = {**self.tree(sends_word), "tests/x_test.cpp": sends_stop}
        self.assert_fails(messages_without_sender.check, files, "'stop'")

    def test_an_exception_for_what_is_sent_is_found(self):
        with mock.patch.dict(messages_without_sender.EXCEPTIONS, word="none"):
            self.assert_passes(messages_without_sender.check, self.tree("f(atom::stop_v);\n"))
            self.assert_fails(messages_without_sender.check,
                              self.tree("f(word{}, atom::stop_v);\n"), "remove the exception")


class DeadFilesTest(RuleTest):
    alive = {"CMakeLists.txt": "add_subdirectory(x)\n",
             "x/CMakeLists.txt": "lib(NAME x SOURCES a.cpp PROTOS x.proto) # b.cpp\n",
             "x/a.cpp": '#include "x/a.hpp"\n', "x/a.hpp": "#pragma once\n",
             "x/x.proto": "\n"}

    def test_a_tree_of_living_files_passes(self):
        self.assert_passes(dead_files.check, self.alive)

    def test_each_kind_of_dead_file(self):
        for path, message in [("x/b.cpp", "listed in no CMakeLists.txt"),
                              ("x/y.proto", "listed in no CMakeLists.txt"),
                              ("x/b.hpp", "included nowhere"),
                              ("tests/tidy/b.py", "run by no test")]:
            with self.subTest(path=path):
                self.assert_fails(dead_files.check, {**self.alive, path: "\n"}, message)

    def test_a_precompiled_header_lives_by_the_build_and_keeps_nothing_alive(self):
        files = {**self.alive, "cmake/precompiled.hpp": '#include "x/b.hpp"\n'}
        self.assert_fails(dead_files.check, files, "precompiled.hpp:1: is included nowhere")
        files["cmake/a.cmake"] = 'set(header "${PROJECT_SOURCE_DIR}/cmake/precompiled.hpp")\n'
        self.assert_passes(dead_files.check, files)
        self.assert_fails(dead_files.check, {**files, "x/b.hpp": HEADER},
                          "x/b.hpp:1: is included nowhere")


class HeadersAloneTest(RuleTest):
    def problems(self, header):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "a.hpp").write_text(header, encoding="utf-8")
            return headers_alone.compile_alone(Tree(folder), "a.hpp", Path(folder))

    def test_a_header_that_includes_what_it_uses_passes(self):
        self.assertEqual(self.problems("#pragma once\n#include <string>\nstd::string f();\n"),
                         "")

    def test_a_header_that_relies_on_others_fails(self):
        self.assertIn("does not compile alone",
                      self.problems("#pragma once\nstd::string f();\n"))

    def test_a_header_is_tried_again_when_what_it_includes_changed(self):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "a.hpp").write_text('#include "b.hpp"\n', encoding="utf-8")
            Path(folder, "b.hpp").write_text('#include "c.hpp"\n', encoding="utf-8")
            Path(folder, "c.hpp").write_text("\n", encoding="utf-8")
            before = headers_alone.digest_of(Tree(folder), "a.hpp")
            Path(folder, "b.hpp").write_text("\n", encoding="utf-8")
            self.assertNotEqual(before, headers_alone.digest_of(Tree(folder), "a.hpp"))

    def test_a_source_is_checked_again_when_a_header_changed(self):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "a.hpp").write_text('#include "b.hpp"\n', encoding="utf-8")
            Path(folder, "b.hpp").write_text("\n", encoding="utf-8")
            before = Tree(folder).digest("a.hpp")
            Path(folder, "b.hpp").write_text("int x;\n", encoding="utf-8")
            self.assertNotEqual(before, Tree(folder).digest("a.hpp"))

    def test_comments_and_blank_lines_do_not_make_it_be_tried_again(self):
        code = 'auto a = "http://x", b = R"(// "text)"; auto c = \'"\'; int d = 1\'000;\n'
        self.assertEqual(without_comments(f"/// New.\n\n{code}// More.\n/* a\nb */\n"),
                         without_comments(code))
        self.assertEqual(without_comments(code), code.strip())
        self.assertIn("NOLINT", without_comments("f(); // NOLINT(readability)"))


class MutantsTest(RuleTest):
    def test_the_lines_of_a_mutant_are_in_its_source_once(self):
        mutant = {"m.mutant": "A bug.\n\nRun: x\nSource: a.txt\n\n-two\n+three\n"}
        self.assert_passes(mutants_apply.check, {"a.txt": "one or two\ntwo\n"} | mutant)
        self.assert_fails(mutants_apply.check, {"a.txt": "one\n"} | mutant, "0 times")
        self.assert_fails(mutants_apply.check, {"a.txt": "two\ntwo\n"} | mutant, "2 times")
        self.assert_fails(mutants_apply.check, {"m.mutant": "Source: a.txt\n\n+b\n"}, "expected")
        self.assert_fails(mutants_apply.check,
                          {"a.hpp": "a\n", "m.mutant": "Source: a.hpp\n\n-a\n"}, "not a header")

    def test_a_mutant_replaces_and_removes_whole_lines(self):
        mutation = mutants_apply.Mutation.parse("Source: a\n\n-b\n-\n+x\n\n-c\n")
        self.assertEqual(mutation.applied_to("ab\n\nb\n\nc\nd\n"), "ab\n\nx\nd\n")

    def test_a_patch_must_apply(self):
        patch = "--- a/a.txt\n+++ b/a.txt\n@@ -1,2 +1,2 @@\n one\n-two\n+three\n"
        self.assert_passes(mutants_apply.check, {"a.txt": "one\ntwo\n", "m.patch": patch})
        self.assert_fails(mutants_apply.check, {"a.txt": "1\ntwo\n", "m.patch": patch},
                          "does not apply")


class ClangTidyTest(RuleTest):
    def test_a_change_is_seen_through_the_fewest_sources(self):
        with tempfile.TemporaryDirectory() as folder:
            for path, text in {"a.hpp": "\n", "a.cpp": '#include "a.hpp"\n',
                               "b.hpp": "\n", "c.cpp": '#include "b.hpp"\n',
                               "d.cpp": '#include "b.hpp"\n', "e.md": "\n"}.items():
                Path(folder, path).write_text(text, encoding="utf-8")
            tree = Tree(folder)
            for changed, sources in [({"a.hpp"}, ["a.cpp"]), ({"b.hpp"}, ["c.cpp"]),
                                     ({"d.cpp", "gone.cpp", "e.md", ""}, ["d.cpp"])]:
                built = ["a.cpp", "c.cpp", "d.cpp"]
                self.assertEqual(clang_tidy.sources_for(tree, built, changed), sources)


if __name__ == "__main__":
    unittest.main()
