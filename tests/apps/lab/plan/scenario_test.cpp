#include "apps/lab/plan/scenario.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::lab;
using namespace std::chrono_literals;

namespace {

const auto words = scenario_words{
  {fault_kind::kill, fault_kind::kill_all, fault_kind::pause},
  {"linearizable", "nothing_lost"}};

expected<scenario> read(const std::string& text) {
  return parse_scenario(text, "some/kill_master.toml", words);
}

/// The error message for a wrong file.
std::string complaint(const std::string& text) {
  const auto result = read(text);
  REQUIRE_FALSE(result);
  CHECK(result.error() == ec::invalid_config);
  return sentence_of(result.error());
}

bool starts_with_place(const std::string& text, int line) {
  return text.starts_with("some/kill_master.toml:" + std::to_string(line) + ": ");
}

} // namespace

TEST_CASE("scenario: a lasting fault has a value, and bounds on progress") {
  const auto parse = [](const std::string& fault, const std::string& progress = "") {
    return parse_scenario(
      "[run]\nseconds = 90\n[[fault]]\nat = '20 s'\n" + fault + "\n[expect.progress]\n"
        + progress,
      "sick.toml",
      {{fault_kind::delay, fault_kind::starve, fault_kind::power_loss, fault_kind::ring},
       {}});
  };
  const auto x = parse("kind = 'delay'\nvalue = '250 ms'\nfor = '70 s'", "slowdown = 5");
  REQUIRE(x);
  CHECK(x->faults.front().value == 250ms);
  const auto request = request_of(*x, 1);
  REQUIRE(request.progress);
  CHECK(request.progress->after == 15s);
  CHECK(request.progress->slowdown_max == 5);
  CHECK(request.focus == focus{"sick"});
  CHECK(parse("kind = 'power_loss'\nfor = '60 s'")->faults.front().is_silent);
  for (const auto& [fault, part] :
       {std::pair{"kind = 'delay'\nfor = '70 s'", "a delay with a value"},
        {"kind = 'ring'\nfor = '70 s'", "a fault of one node"},
        {"kind = 'ring'\nvalue = '1 s'", "only for the kinds"},
        {"kind = 'starve'\nvalue = '100 ms'", "95"},
        {"kind = 'starve'\nfor = '59 s'", "at least alert_within"},
        {"kind = 'starve'\nfor = '71 s'", "raise run.seconds"}}) {
    const auto wrong = parse(fault);
    REQUIRE_FALSE(wrong);
    CHECK(sentence_of(wrong.error()).find(part) != std::string::npos);
  }
  CHECK(complaint("[expect.progress]\n").find("exactly one") != std::string::npos);
}

TEST_CASE("scenario: an empty file is three nodes without faults") {
  const auto x = read("");
  REQUIRE(x);
  CHECK(x->name == "kill_master");
  CHECK(x->cluster.node_count == 3);
  CHECK(x->faults.empty());
  CHECK_FALSE(x->properties);
}

TEST_CASE("scenario: every key is read") {
  const auto x = read(R"(
[cluster]
nodes = 5
shards = 4
replicas = 3
ack = "async"
[clients]
count = 2
readonly = 1
keys = 7
mix = { read = 1, add = 2 }
timeout = "3 s"
[run]
seconds = 9
seed = 12
[[fault]]
at = "5 s"
kind = "pause"
target = "n5"
[[fault]]
at = "2 s"
kind = "kill"
target = "master:4"
for = "1 s"
[nemesis]
kinds = ["kill_all"]
between = ["100 ms", "2 s"]
[expect]
properties = ["nothing_lost"]
lag = "20 ms"
more_descriptors = 7
more_memory = "3 MiB"
)");
  REQUIRE_MESSAGE(x, render(x.error()));
  CHECK(x->cluster.node_count == 5);
  CHECK(x->cluster.shard_count == 4);
  CHECK(x->cluster.replica_count == 3);
  CHECK(x->cluster.ack == storage::ack_mode::async);
  CHECK(x->clients.count == 2);
  CHECK(x->clients.readonly_count == 1);
  CHECK(x->clients.key_count == 7);
  CHECK(x->clients.mix == operation_mix{1, 0, 0, 0, 2});
  CHECK(x->clients.timeout == 3s);
  CHECK(x->length == 9s);
  CHECK(x->seed == 12);
  REQUIRE(x->faults.size() == 2);
  CHECK(x->faults[0] == planned_fault{1, 2s, fault_kind::kill, 0, "master:4", 1s});
  CHECK(x->faults[1] == planned_fault{2, 5s, fault_kind::pause, 0, "n5", std::nullopt});
  REQUIRE(x->nemesis);
  CHECK(x->nemesis->kinds == fault_kinds{fault_kind::kill_all});
  CHECK(x->nemesis->between_min == 100ms);
  CHECK(x->nemesis->between_max == 2s);
  CHECK(x->properties == std::vector<std::string>{"nothing_lost"});
  CHECK(x->lag_max == 20ms);
  CHECK(x->growth.descriptor_count == 7);
  CHECK(x->growth.memory == mib(3));
}

TEST_CASE("scenario: an unknown fault is named with its line and the known ones") {
  const auto text = complaint("[[fault]]\nat = \"1 s\"\nkind = \"kil\"\n");
  CHECK(starts_with_place(text, 3));
  CHECK(text.find("there is no fault 'kil'; did you mean kill?") != std::string::npos);
  CHECK(text.find("Known: kill, kill_all, pause") != std::string::npos);
  CHECK(starts_with_place(complaint("[nemesis]\nkinds = [\"meteor\"]\n"), 2));
}

TEST_CASE("scenario: an unknown property is named with its line and the known ones") {
  const auto text = complaint("[expect]\n\nproperties = [\"nothing_lots\"]\n");
  CHECK(starts_with_place(text, 3));
  CHECK(text.find("did you mean nothing_lost?") != std::string::npos);
  CHECK(text.find("Known: linearizable, nothing_lost") != std::string::npos);
}

TEST_CASE("scenario: an unknown key or section is named with its line") {
  const auto key = complaint("[cluster]\nnodes = 3\nshard = 2\n");
  CHECK(starts_with_place(key, 3));
  CHECK(key.find("unknown key 'shard'; did you mean shards?") != std::string::npos);
  CHECK(starts_with_place(complaint("[clusters]\n"), 1));
}

TEST_CASE("scenario: values that cannot be are named with their lines") {
  const auto cases = std::vector<std::pair<std::string, int>>{
    {"[cluster]\nnodes = 0\n", 2},
    {"[cluster]\nnodes = 2\nreplicas = 3\n", 3},
    {"[cluster]\nack = \"never\"\n", 2},
    {"[run]\nseconds = \"9\"\n", 2},
    {"[clients]\nmix = { read = 0 }\n", 2},
    {"[clients]\ntimeout = 5\n", 2},
    {"[[fault]]\nkind = \"kill\"\n", 1},
    {"[[fault]]\nat = \"1 s\"\nkind = \"kill\"\ntarget = \"n4\"\n", 4},
    {"[run]\nseconds = 9\n[[fault]]\nat = \"9 s\"\nkind = \"kill\"\n", 4},
    {"[[fault]]\nat = \"1\"\nkind = \"kill\"\n", 2},
    {"[nemesis]\nkinds = [\"kill\"]\nbetween = [\"2 s\", \"1 s\"]\n", 3},
    {"[[fault]]\nat = \"1 s\"\nkind = \"kill\"\nfor = \"\"\n", 4},
    {"[[fault]]\nat = \"\"\nkind = \"kill\"\n", 2},
    {"[[fault]]\nat = \"1 s\"\nkind = \"\"\n", 3},
    {"[cluster\n", 1}};
  for (const auto& [text, line] : cases) {
    const auto said = complaint(text);
    CHECK_MESSAGE(starts_with_place(said, line), said);
  }
}

TEST_CASE("scenario: choices, times and sizes are read as people write them") {
  const auto x = read(
    "\xef\xbb\xbf[cluster]\r\nack = 'Async'\r\n[[fault]]\r\nat = '1.5 S'\r\nkind = 'PAUSE'\r\n"
    "target = 'N2 '\r\nfor = '1m30s'\r\n[expect]\r\nproperties = ['Nothing_Lost']\r\n"
    "more_memory = '10M'");
  REQUIRE_MESSAGE(x, render(x.error()));
  CHECK(x->cluster.ack == storage::ack_mode::async);
  const auto& fault = x->faults.at(0);
  CHECK(fault.at == 1500ms);
  CHECK(fault.kind == fault_kind::pause);
  CHECK(fault.target == "n2");
  CHECK(fault.length == duration{90s});
  CHECK(x->properties == std::vector<std::string>{"nothing_lost"});
  CHECK(x->growth.memory == mib(10));
}

TEST_CASE("scenario: the plan has all faults by time, and is the seed's") {
  const auto x
    = read("[[fault]]\nat = \"5 s\"\nkind = \"pause\"\n[nemesis]\nkinds = [\"kill\"]\n");
  REQUIRE(x);
  const auto plan = plan_of(*x, 3);
  CHECK(plan.size() > 3);
  for (std::size_t i = 0; i < plan.size(); ++i) {
    CHECK(plan[i].number == i + 1);
    CHECK((i == 0 || plan[i - 1].at <= plan[i].at));
  }
  CHECK(plan == plan_of(*x, 3));
  CHECK(plan != plan_of(*x, 4));
}

TEST_CASE("scenario: a simulator is asked for its sizes and its plan") {
  const auto x = read("[cluster]\nnodes = 5\n[clients]\ncount = 2\n[run]\nseconds = 9\n"
                      "[[fault]]\nat = \"5 s\"\nkind = \"pause\"\n");
  REQUIRE(x);
  const auto request = request_of(*x, 8);
  CHECK(request.seed == 8);
  CHECK(request.node_count == 5);
  CHECK(request.client_count == 2);
  CHECK(request.length == 9s);
  CHECK(request.plan == plan_of(*x, 8));
  CHECK(request.fault_kinds == fault_kinds{fault_kind::pause});
}
