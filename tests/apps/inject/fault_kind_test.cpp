#include "apps/inject/fault_kind.hpp"
#include "apps/lab/chaos/nemesis.hpp"
#include "apps/lab/cores/cores.hpp"
#include "apps/lab/world/node_world.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

constexpr auto some
  = std::array{fault_kind::kill, fault_kind::pause, fault_kind::full_disk};

std::string complaint(std::string_view name) {
  const auto found = find_fault(name, some);
  REQUIRE_FALSE(found);
  CHECK(found.error() == ec::invalid_argument);
  return sentence_of(found.error());
}

TEST_CASE("fault_kind: each has its own name and a meaning") {
  auto names = std::set<std::string_view>{};
  for (const auto& x : all_faults()) {
    CHECK(&describe(x.kind) == &x);
    CHECK(names.insert(x.name).second);
    CHECK(x.meaning.ends_with('.'));
  }
}

TEST_CASE("fault_kind: every fault is supported by some tool") {
  auto missing = std::set<fault_kind>{};
  for (const auto& x : all_faults())
    missing.insert(x.kind);
  for (const auto& kinds :
       {lab::chaos_faults(), lab::make_cores_simulator().fault_kinds,
        lab::make_nodes_simulator().supported_faults()})
    for (const auto kind : kinds)
      missing.erase(kind);
  CHECK(missing.empty());
}

TEST_CASE("fault_kind: a name is found among the supported ones") {
  CHECK(find_fault("pause", some) == fault_kind::pause);
}

TEST_CASE("fault_kind: a former name stands for what the tool supports") {
  using enum fault_kind;
  CHECK(find_fault("disk_full", some) == full_disk);
  CHECK(find_fault("drop", fault_kinds{loss, reset}) == reset);
  CHECK(find_fault("drop", fault_kinds{loss}) == loss);
  CHECK(complaint("drop").starts_with("there is no fault 'drop'"));
}

TEST_CASE("fault_kind: a wrong name is refused with what would be right") {
  CHECK(
    complaint("kil")
    == "there is no fault 'kil'; did you mean kill? Known: kill, pause, full_disk");
  CHECK(complaint("meteor").starts_with("there is no fault 'meteor'. Known: "));
  CHECK(complaint("wipe").starts_with("the fault 'wipe' is not supported here. Known: "));
}

} // namespace
} // namespace troupe::apps
