"""Each common mistake in an app gives one compiler error that names it, with g++ and clang."""

import re
import sys
import tempfile
import unittest
from pathlib import Path

from build_commands import clang, gccs
from integration.lib import ROOT, main, run_program

BUILD = Path.cwd()

PROTO = """syntax = "proto3";
package shop.troupe;
message class { int64 n = 1; }
message Other {}
service Till { rpc Pay(class) returns (class); }
service union {
  rpc delete(class) returns (class);
  rpc call(class) returns (class);
  rpc key(class) returns (class);
  rpc erase(class) returns (class);
  rpc random(class) returns (class);
  rpc name_of(class) returns (class);
}
"""

# Nothing here may give an error.
RIGHT = """#include "shop.troupe.cc"
#include <cstdlib>
#include <unistd.h>
using M = shop::troupe::class_;
using Other = shop::troupe::Other;
using Till = shop::troupe::Till;
using troupe::result;

struct base : Till {
  result<M> Pay(const M& x) override { return x; }
  Till::client till{*this};
};
struct plain : troupe::actor {
  void add(int) {}
  void change(int&) {}
};
struct right : base {
  troupe::table<M> table{*this, "m"};
  shop::troupe::union_::client others{*this};
  result<void> run(M x) {
    co_await table.update("a", [](M& row) { row.set_n(1); });
    auto named = others.delete_(x);
    co_await named;
  }
  static void block() { sleep(1); }
  long draw() { return random() % RAND_MAX; }
};
void serve_right(troupe::app& app) { app.serve<right>({.instances = 2}).spawn<plain>(); }
"""

# Each has one line, and an expression for its error.
MISTAKES = (
    ("struct lazy : Till {}; void f(troupe::app& x) { x.serve<lazy>(); }",
     "abstract.*lazy|lazy.*abstract"),
    ("struct a : base { a(int) {} }; void f(troupe::app& x) { x.serve<a>(); }",
     "no public constructor"),
    ("struct a : base { Till::client b; }; void f(troupe::app& x) { x.serve<a>(); }",
     "lacks its {.this}"),
    ("void f(troupe::app& x) { x.serve<plain>(); }", "start an actor with spawn"),
    ("class a : base {}; void f(troupe::app& x) { x.serve<a>(); }", "derives publicly"),
    ("void f(troupe::app& x) { x.spawn<right>(); }", "from troupe::actor"),
    ("struct a : base { result<M> f() { return till.Pay(Other{}); } };", "Other.*(M|class_)"),
    ("struct a : base { result<M> Pay(const Other&) override; };", "override|hides"),
    ("result<M> f(const result<M>& x) { co_return co_await x; }", "remove its const"),
    ("struct s { int n; }; struct a : base { troupe::state<s> x{*this};"
     " int f() { return x.change().n + x->n; } } y;", "Protobuf message"),
    ('struct a : base { troupe::rows<int> x{*this, "x"}; result<void> f() {'
     ' x.put("a", 1); co_await x.get("a"); co_await x.list(); } } y;', "Protobuf message"),
    ('struct a : base { troupe::table<long> x{*this, "x"}; result<void> f() {'
     ' co_await x.put("a", 1); co_await x.get("a"); } } y;', "Protobuf message"),
    ('void f(troupe::actor_ref<plain>& x) { x.tell(&plain::add, "one"); }', "do not fit"),
    ("void f(troupe::actor_ref<plain>& x) { (void)x.ask(&plain::add); }", "do not fit"),
    ("void f(troupe::actor_ref<plain>& x) { x.tell(&right::draw); }", "no method of the class"),
    ("void f(troupe::actor_ref<plain>& x) { x.tell(&plain::change, 1); }", "share no memory"),
)


class Mistakes(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="troupe test ")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def run_here(self, *command):
        return run_program(*command, cwd=self.folder, timeout=300)

    def generate(self, text):
        (self.folder / "shop.proto").write_text(text, encoding="utf-8")
        return self.run_here("protoc", f"--plugin={BUILD / 'bin' / 'protoc-gen-troupe'}",
                             "--troupe_out=.", "--cpp_out=.", "-I.",
                             f"-I{ROOT / 'apps/kit/include'}", "shop.proto")

    def errors_of(self, *compiler):
        """All mistakes share a file, because the headers take most of the time."""
        self.assertEqual(self.generate(PROTO).stderr, "")
        lines = (f"namespace n{i} {{ {code} }}\n" for i, (code, _) in enumerate(MISTAKES))
        (self.folder / "app.cpp").write_text(
            RIGHT + '#line 1 "mistakes"\n' + "".join(lines), encoding="utf-8")
        output = self.run_here(*compiler, "-std=c++20", "-fsyntax-only", "-w",
                               f"-I{ROOT / 'apps/kit/include'}", "app.cpp").stderr
        return re.findall(r"error: (.*)", output), output

    def check(self, *compiler):
        errors, output = self.errors_of(*compiler)
        self.assertEqual(len(errors), len(MISTAKES), output)
        for code, expected in MISTAKES:
            found = [x for x in errors if re.search(expected, x)]
            self.assertTrue(found, f"{code}\n{output}")
            errors.remove(found[0])
        self.assertRegex(output, r"note: .*Pay", "the method that is not overridden")

    def test_with_gcc(self):
        for compiler in gccs():
            with self.subTest(compiler):
                self.check(compiler)

    def test_with_clang(self):
        self.check(clang(), "-ferror-limit=0")

    def test_names_that_cpp_cannot_have(self):
        for text, why in (
                ("package a.new; service S {}", "rename the package"),
                ("service client {}", "rename the service"),
                ("message M {} service S { rpc do(M) returns (M); rpc do_(M) returns (M); }",
                 "S.do: its name in C++ is do_, which is taken")):
            run = self.generate('syntax = "proto3"; ' + text)
            self.assertEqual(run.returncode, 1)
            self.assertIn(why, run.stderr)

    def test_wrong_options_of_flows(self):
        def rpc(name, reply, *options):
            given = "".join(f"option (troupe.options.{x.replace('=', ') =', 1)};" for x in options)
            return f"rpc {name}(M) returns ({reply}) {{ {given} }}"

        status, entity = "troupe.flows.Status", 'option (troupe.options.entity) = "id";'
        flow = entity + rpc("Run", status, "flow=true")
        for methods, why in (
                (rpc("Run", status, "flow=true"), "S.Run: only an entity has flows"),
                (entity + rpc("Run", "M", "flow=true"), "must return troupe.flows.Status"),
                (flow + rpc("Stop", "M", 'cancels="Run"'), "must return troupe.flows.Status"),
                (flow + rpc("Get", "M", 'result_of="Ran"'), "S.Get: 'Ran' is no flow of S"),
                (flow + rpc("Get", "M", 'result_of="Get"'), "'Get' is no flow"),
                (flow + rpc("Get", "stream M", 'result_of="Run"'), "remove 'stream'"),
                (flow + rpc("A", "M", 'result_of="Run"') + rpc("B", status, 'result_of="Run"'),
                 "S.B: another method gives the result of Run the type M"),
                (flow + rpc("A", status, 'status_of="Run"', 'cancels="Run"'), "only one of"),
                (flow + rpc("A", "M", 'retention="1d"'), "has a retention"),
                (flow + rpc("A", "M", 'result_of="Run"', "event=true"), "reply to an event"),
                (rpc("A", "stream M", "delivery={at_once: 1}"), "gets no messages")):
            run = self.generate('syntax = "proto3"; import "troupe/flow.proto"; '
                                'import "troupe/options.proto"; message M { string id = 1; } '
                                f"service S {{ {methods} }}")
            self.assertEqual(run.returncode, 1, methods)
            self.assertIn(why, run.stderr)


if __name__ == "__main__":
    sys.exit(main())
