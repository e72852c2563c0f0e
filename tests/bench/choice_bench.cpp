// Measures how long the choice of a provider takes, with the report of its end.
//
// Prints one line for each case: name, and nanoseconds of CPU time per call. To profile one case,
// give its name after the number of calls.

#include "router/balance/target_group.hpp"
#include "router/rules/choose.hpp"

#include <chrono>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace troupe;
using namespace troupe::router;

struct bench_case {
  std::string name;
  std::size_t providers;
  int rules;
  std::string balancer = "random";
  std::string after_value{}; ///< Of each rule: a star makes it a pattern.
};

std::shared_ptr<const choice_table> table_of(const bench_case& x) {
  auto info = route_info{.service = "bench.Echo"};
  auto pool = load_pool<std::size_t>{
    std::make_shared<target_group>(balance_config{}, health_config{})};
  auto members = std::vector<load_pool<std::size_t>::member>{};
  for (auto i = std::size_t{0}; i < x.providers; ++i)
    members.push_back({i});
  const auto loads = pool.members_are(members);
  for (auto i = std::size_t{0}; i < x.providers; ++i) {
    auto name = "n" + std::to_string(i);
    info.providers.push_back({name, {name, name, "", {}}});
    info.providers.back().load = loads[i];
  }
  // All depend on the request, which is the most expensive kind.
  for (auto i = 0; i < x.rules; ++i)
    info.rules.push_back(
      {.name = "r" + std::to_string(i),
       .what = *parse_condition(
         "method=E* & request.user=user-" + std::to_string(i) + x.after_value
         + " => node!=n1")});
  info.settings.all.balancer = x.balancer;
  info.retries = std::make_shared<retry_budget>(retry_budget_config{});
  return std::make_shared<const choice_table>(std::move(info));
}

double nanoseconds_per_call(const bench_case& x, int calls) {
  const auto table = table_of(x);
  auto caller = caller_routes{{"n0", "n0", "bench.Caller", {}}};
  auto random = random_source{1};
  const auto fields = std::vector<request_field>{{"user", "user-50"}};
  auto now = time_point{std::chrono::hours{1}};
  const auto call = [&] {
    now += std::chrono::microseconds{2};
    auto made = choose(table, {.method = "Echo", .fields = fields}, caller, now, random);
    made.request.end(request_result::answered, now);
  };
  call(); // Prepares the lists.
  const auto start = std::clock();
  for (auto i = 0; i < calls; ++i)
    call();
  return static_cast<double>(std::clock() - start) * 1e9 / CLOCKS_PER_SEC / calls;
}

} // namespace

int main(int argc, char** argv) {
  const auto calls = argc > 1 ? std::atoi(argv[1]) : 1'000'000;
  if (calls <= 0) {
    std::cerr << "usage: choice_bench [CALLS [CASE]]\n";
    return EXIT_FAILURE;
  }
  auto cases = std::vector<bench_case>{
    {"3 providers", 3, 0},
    {"1,000 providers", 1'000, 0},
    {"3 providers, 100 rules", 3, 100},
    {"3 providers, 100 patterns", 3, 100, "random", "*"}};
  for (const auto* name :
       {"round_robin", "least_active", "weighted_least_conn", "shortest_response", "p2c",
        "consistent_hash"})
    for (const auto size : {std::size_t{3}, std::size_t{1'000}})
      cases.push_back({std::to_string(size) + " providers, " + name, size, 0, name});
  for (const auto& x : cases)
    if (argc < 3 || x.name == argv[2])
      std::cout << x.name << ": " << nanoseconds_per_call(x, calls) << '\n';
  return EXIT_SUCCESS;
}
