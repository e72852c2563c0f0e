/// The shell's `inject` and `heal`: how arguments are read, and what each node is told.
#include "apps/inject/fault_wire.hpp"
#include "apps/inject/inject_commands.hpp"
#include "apps/inject/inject_request.hpp"
#include "apps/shell/command.hpp"
#include "tests/apps/shell/fake_client.hpp"

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::shell {
namespace {

using namespace std::chrono_literals;

using names = std::vector<node_name>;
using texts = std::vector<std::string>;

names of(const texts& xs) { return {xs.begin(), xs.end()}; }

const auto every_command = command_list{commands_of_program()};

/// "partition n1:n2,n3" for each node that would be told.
texts told_by(const std::string& line, const names& members) {
  const auto call = parse_line(every_command, line);
  REQUIRE(call);
  const auto request = read_inject_request(call->given);
  REQUIRE(request);
  const auto requests = spread(*request, members);
  REQUIRE(requests);
  auto result = texts{};
  for (const auto& x : *requests)
    result.push_back(
      std::string{to_string(x.what.kind)} + " " + target_of(x.node, x.what));
  return result;
}

/// Three nodes that accept faults; the shell is connected to n1.
struct shell_inject_fixture {
  shell_inject_fixture() {
    for (const auto* name : {"n1", "n2", "n3"}) {
      auto& node
        = nodes->add(address(name), name, static_cast<std::uint64_t>(name[1] - '0'));
      node.answer<inject_v1::FaultsQuery>({});
      node.answer_by<inject_v1::InjectCommand>(
        [this, name = std::string{name}](const inject_v1::InjectCommand& x) {
          auto fault = injected_fault{};
          REQUIRE(from_wire(x.what(), fault));
          authors.insert(x.author());
          injected.emplace_back(name, fault);
          return inject_v1::InjectCommand::Reply{};
        });
      node.answer_by<inject_v1::HealCommand>(
        [this, name = std::string{name}](const auto& x) {
          healed.push_back(name);
          authors.insert(x.author());
          return inject_v1::HealCommand::Reply{};
        });
    }
    for (auto& row : *nodes->members.mutable_members())
      row.set_inject(true);
    REQUIRE_FALSE(client.connect(address("n1"), 1s));
  }

  static std::string address(const std::string& name) { return name + ":7400"; }

  expected<parts::shown> run(const std::string& line) {
    const auto call = parse_line(every_command, line);
    REQUIRE(call);
    REQUIRE_FALSE(check_inject(call->what.name(), call->given));
    auto given = call->given;
    given.user = "ann@desk";
    return run_inject(client, 1s, call->what.name(), given);
  }

  std::shared_ptr<fake_cluster> nodes = std::make_shared<fake_cluster>();
  fake_client client{nodes};
  std::vector<std::pair<std::string, injected_fault>> injected;
  texts healed;
  std::set<std::string> authors;
};

} // namespace

TEST_CASE("inject: the former names of faults mean what they meant") {
  const auto all = of({"n1", "n2"});
  CHECK(told_by("inject drop n1:n2 0.01", all) == texts{"reset n1:n2"});
  CHECK(told_by("inject disk_stall n1 2s", all) == texts{"slow_disk n1"});
  CHECK(told_by("inject disk_stall n1", all) == texts{"stall_disk n1"});
}

TEST_CASE("inject: each side of a partition is told about the other groups") {
  const auto members = of({"n1", "n2", "n3"});
  CHECK(
    told_by("inject partition n1", members)
    == texts{"partition n1:n2,n3", "partition n2:n1", "partition n3:n1"});
  CHECK(
    told_by("inject partition n1/n3", members)
    == texts{"partition n1:n3", "partition n3:n1"});
}

TEST_CASE("inject: a fault of links is told to the one node") {
  const auto members = of({"n1", "n2", "n3"});
  CHECK(told_by("inject one_way n1", members) == texts{"one_way n1"});
  CHECK(
    told_by("inject delay n1:n2,n3 5ms --jitter 1ms", members)
    == texts{"delay n1:n2,n3"});
}

TEST_CASE("inject: values and lengths are read") {
  const auto call
    = parse_line(every_command, "inject delay n1 '50 ms' --jitter 10ms --for 10s");
  REQUIRE(call);
  const auto request = read_inject_request(call->given);
  REQUIRE(request);
  CHECK(request->what.delay == 50ms);
  CHECK(request->what.jitter == 10ms);
  CHECK(request->what.length == 10s);
}

TEST_CASE("inject: what is wrong is named before any node is asked") {
  for (const auto* line :
       {"inject partitoin n1", "inject partition", "inject partition n1,,n2",
        "inject partition n1/n1", "inject partition n1:n2", "inject partition n1 5",
        "inject one_way n1:n1", "inject pause n1:n2 --for 1s", "inject pause n1",
        "inject reset n1 2", "inject reset n1,n2 0.1", "inject reset n1 0.1 --jitter 1ms",
        "inject list n1"}) {
    CAPTURE(line);
    const auto call = parse_line(every_command, line);
    REQUIRE(call);
    CHECK(check_inject(call->what.name(), call->given) == ec::invalid_argument);
  }
}

TEST_CASE_FIXTURE(
  shell_inject_fixture,
  "inject: all nodes of a partition are told, the cut off ones as well") {
  REQUIRE(run("inject partition n2 --for 3s"));
  REQUIRE(injected.size() == 3);
  CHECK(injected[0].first == "n2");
  CHECK(injected[0].second.length == 3s);
}

TEST_CASE_FIXTURE(
  shell_inject_fixture, "inject: when one node refuses, no node gets the fault") {
  nodes->nodes.at(address("n3")).answer_by<inject_v1::FaultsQuery>([](const auto&) {
    return expected<inject_v1::FaultsQuery::Reply>{fail(ec::wrong_state, "refused")};
  });
  const auto reply = run("inject partition n2");
  REQUIRE_FALSE(reply);
  CHECK(reply.error() == ec::wrong_state);
  CHECK(injected.empty());
}

TEST_CASE_FIXTURE(shell_inject_fixture, "inject: a node that is no member is named") {
  const auto reply = run("inject partition n22");
  REQUIRE_FALSE(reply);
  CHECK(reply.error() == ec::not_found);
  CHECK(sentence_of(reply.error()) == "there is no member n22; did you mean n2?");
}

TEST_CASE_FIXTURE(
  shell_inject_fixture,
  "inject: list shows each node's faults and what remains of them") {
  auto fault = injected_fault{};
  fault.kind = fault_kind::delay;
  fault.peers = of({"n3"});
  fault.delay = 50ms;
  auto faults = inject_v1::FaultsQuery::Reply{};
  auto& row = *faults.add_faults();
  row.set_id(4);
  to_wire(fault, *row.mutable_what());
  row.set_remaining_ns(duration{1500ms}.count());
  nodes->nodes.at(address("n2")).answer<inject_v1::FaultsQuery>(faults);
  const auto reply = run("inject list");
  REQUIRE(reply);
  CHECK(
    reply->json
    == R"([{"node":"n2","id":4,"kind":"delay","target":"n2:n3","peers":["n3"],)"
       R"("parameters":{"delay_seconds":0.05,"jitter_seconds":0},)"
       R"("remaining_seconds":1.5}])");
}

TEST_CASE_FIXTURE(
  shell_inject_fixture, "heal: goes to all nodes, and names one that did not answer") {
  REQUIRE(run("heal"));
  CHECK(healed == texts{"n1", "n2", "n3"});
  healed.clear();
  REQUIRE(run("heal n2"));
  CHECK(healed == texts{"n2"});
  healed.clear();
  nodes->kill(address("n2"));
  const auto reply = run("heal");
  REQUIRE_FALSE(reply);
  CHECK(sentence_of(reply.error()).starts_with("n2: nobody listens"));
  CHECK(healed == texts{"n1", "n3"});
}

TEST_CASE_FIXTURE(shell_inject_fixture, "inject: each node is told who does it") {
  REQUIRE(run("inject partition n1"));
  CHECK(authors == std::set<std::string>{"ann@desk"});
  authors.clear();
  REQUIRE(run("heal"));
  CHECK(authors == std::set<std::string>{"ann@desk"});
}

} // namespace troupe::apps::shell
