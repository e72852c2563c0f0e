#include "apps/entry/entry.hpp"

#include <chrono>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

/// What is written to `stream` while this lives.
class captured {
public:
  explicit captured(std::ostream& stream)
      : stream_{&stream}, before_{stream.rdbuf(text_.rdbuf())} {}
  captured(const captured&) = delete;
  captured& operator=(const captured&) = delete;
  ~captured() { stream_->rdbuf(before_); }

  [[nodiscard]] bool has(const std::string& text) const {
    return text_.str().find(text) != std::string::npos;
  }

private:
  std::ostringstream text_;
  std::ostream* stream_;
  std::streambuf* before_;
};

/// A program with one command of its own.
struct entry_fixture {
  int run(std::vector<std::string> words) {
    words.insert(words.begin(), "mall");
    auto arguments = std::vector<char*>{};
    for (auto& word : words)
      arguments.push_back(word.data());
    return apps::run(static_cast<int>(arguments.size()), arguments.data(), program);
  }

  bool quick = false;
  std::uint32_t buyers = 64;
  std::chrono::milliseconds timeout = 20s;
  actors::address connect{"127.0.0.1", 7400};
  int runs = 0;
  expected<int> result = 0;
  std::vector<app_flag> flags{
    {"--quick", "", "do not wait", &quick},
    {"--buyers", "N", "who buy", &buyers},
    {"--patience", "TIME", "how long", &timeout},
    {"--connect", "HOST:PORT", "a node", &connect}};
  app program{
    .name = "mall",
    .commands
    = {{.name = "sale", .about = "sell everything", .flags = flags, .run = [this] {
          ++runs;
          return result;
        }}}};
  captured out{std::cout};
  captured errors{std::cerr};
};

} // namespace

TEST_CASE_FIXTURE(entry_fixture, "entry: an app's own command runs with its flags") {
  CHECK(
    run({"sale", "--buyers", "3", "--patience", "5 s", "--connect=h:1", "--quick"}) == 0);
  CHECK(runs == 1);
  CHECK(buyers == 3);
  CHECK(timeout == 5s);
  CHECK(connect == actors::address{"h", 1});
  CHECK(quick);
}

TEST_CASE_FIXTURE(entry_fixture, "entry: flags that are not given keep their defaults") {
  CHECK(run({"sale"}) == 0);
  CHECK(buyers == 64);
  CHECK(timeout == 20s);
  CHECK_FALSE(quick);
}

TEST_CASE_FIXTURE(
  entry_fixture, "entry: a bad flag of an app's command is named, nothing runs") {
  CHECK(run({"sale", "--patience", "5"}) == 2);
  CHECK(errors.has("mall: invalid_argument: --patience: "));
  CHECK(run({"sale", "--buyer", "5"}) == 2);
  CHECK(errors.has("unknown argument '--buyer'; did you mean --buyers?"));
  CHECK(runs == 0);
}

TEST_CASE_FIXTURE(entry_fixture, "entry: an app's command decides the exit code") {
  result = 7;
  CHECK(run({"sale"}) == 7);
  result = fail(ec::unreachable, "nobody is there");
  CHECK(run({"sale"}) == 1);
  CHECK(errors.has("mall: unreachable: nobody is there"));
  result = fail(ec::invalid_argument, "too few");
  CHECK(run({"sale"}) == 2);
}

TEST_CASE_FIXTURE(
  entry_fixture, "entry: help shows an app's commands beside those of troupe") {
  CHECK(run({"--help"}) == 0);
  CHECK(out.has("sale"));
  CHECK(out.has("sell everything"));
  CHECK(out.has("shell"));
  CHECK(run({"sale", "--help"}) == 0);
  CHECK(out.has("how long [20 s]"));
  CHECK(runs == 0);
}

TEST_CASE_FIXTURE(entry_fixture, "entry: a mistyped command of an app is guessed") {
  CHECK(run({"slae"}) == 2);
  CHECK(errors.has("did you mean sale?"));
}

TEST_CASE_FIXTURE(entry_fixture, "entry: an app's command replaces one of troupe") {
  for (const auto* name : {"manual", "completion", "init", "join", "report"}) {
    program.commands.front().name = name;
    CHECK(run({name, "--buyers", "3"}) == 0);
  }
  CHECK(runs == 5);
}

TEST_CASE_FIXTURE(entry_fixture, "entry: the manual has an app's name and commands") {
  CHECK(run({"manual"}) == 0);
  CHECK(out.has(".TH \"MALL\" 1 "));
  CHECK(out.has(".SS \"mall sale\"\n\\&sell everything\n"));
  CHECK(out.has("\\fB\\-\\-patience\\fR \\fITIME\\fR\n\\&how long [20 s]\n"));
  CHECK(out.has(".SS \"mall key make\""));
  CHECK(out.has("/etc/mall/mall.toml"));
}

TEST_CASE_FIXTURE(entry_fixture, "entry: an app's texts are no code in the manual") {
  program.commands.front().details = ".so /etc/passwd\n'br \\fB {name}";
  CHECK(run({"manual"}) == 0);
  CHECK(out.has("\n\\&.so /etc/passwd\n\\(aqbr \\efB {name}\n"));
}

TEST_CASE_FIXTURE(entry_fixture, "entry: an app's texts are no code in completions") {
  program.commands.front().flags.front().name = "--it's$(x)";
  program.commands.front().flags.front().about = "a [b]: c\nd";
  CHECK(run({"completion", "bash"}) == 0);
  CHECK(out.has("flags=(--help '--it'\\''s$(x)' '--buyers' "));
  CHECK(run({"completion", "zsh"}) == 0);
  CHECK(out.has("'--it'\\''s$(x)[a \\[b\\]\\: c d]'"));
}

TEST_CASE_FIXTURE(entry_fixture, "entry: hidden flags are in no manual or completion") {
  program.commands.front().flags.front().hidden = true;
  CHECK(run({"manual"}) == 0);
  CHECK(run({"completion", "bash"}) == 0);
  CHECK(run({"completion", "zsh"}) == 0);
  CHECK(out.has("--buyers"));
  CHECK_FALSE(out.has("quick"));
}

TEST_CASE_FIXTURE(entry_fixture, "entry: completion needs a shell that it knows") {
  CHECK(run({"completion"}) == 2);
  CHECK(run({"completion", "fish"}) == 2);
  CHECK(errors.has("unknown argument 'fish'"));
}

} // namespace troupe::apps
