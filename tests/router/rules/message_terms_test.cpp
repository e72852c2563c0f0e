#include "router/rules/choice_table.hpp"
#include "router/rules/message_terms.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

struct described_method {
  [[nodiscard]] std::string terms(const std::string& overrides = {}) const {
    auto info = route_info{
      .service = "shop.Bank",
      .entity_field = entity_field,
      .settings
      = settings_changes::parse("shop.Bank " + overrides).value().of("shop.Bank", {}),
      .retries = std::make_shared<retry_budget>(retry_budget_config{})};
    info.traits.methods["Charge"].delivery = option;
    return describe(message_terms_of(choice_table{info}, "Charge", of_node));
  }

  std::uint32_t entity_field = 0;
  registry::delivery_option option;
  std::optional<duration> of_node;
};

} // namespace

TEST_CASE_FIXTURE(described_method, "message_terms: the most specific deadline applies") {
  CHECK(terms() == "deadline 5 min (the default)");
  entity_field = 1;
  CHECK(terms() == "deadline 10 s (the default)");
  of_node = 3s;
  CHECK(terms() == "deadline 3 s (outbox.deadline)");
  CHECK(terms("message_deadline=1min deadline=1min") == terms());
  entity_field = 0;
  option.deadline = 2min;
  CHECK(terms() == "deadline 2 min (the method's option)");
  CHECK(terms("message_deadline=1s") == "deadline 1 s (service set)");
}

TEST_CASE_FIXTURE(
  described_method, "message_terms: the deadline of calls only lengthens") {
  CHECK(terms("deadline=300ms") == "deadline 5 min (the default)");
  CHECK(terms("deadline=6min") == "deadline 6 min (the deadline of its calls)");
}

TEST_CASE_FIXTURE(described_method, "message_terms: an operator overrides the options") {
  option = {.give_up_after = 1h, .at_once = 20};
  CHECK(
    terms("give_up_after=2h")
    == "deadline 5 min (the default), given up after 2 h of exceptions or timeouts (service "
       "set), 20 at once at each provider (the method's option)");
  CHECK(
    terms("at_once=0").ends_with("1 h of exceptions or timeouts (the method's option)"));
  for (const auto* wrong : {"message_deadline=0s", "give_up_after=2", "at_once=-1"})
    CHECK(settings_changes{}.set("shop.Bank", wrong) == ec::invalid_argument);
}

} // namespace troupe::router::test
