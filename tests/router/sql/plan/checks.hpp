/// Compares the plans of many statements with what is expected.
#pragma once

#include "tests/router/sql/plan/shop.hpp"

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::sql;

using plan_cases = std::initializer_list<std::pair<std::string, std::string>>;

/// @param outline as `outline_of`.
inline void check_all(
  const std::string& outline, std::initializer_list<std::string> texts,
  const plan_context& context = shop_context()) {
  for (const auto& text : texts) {
    const auto plan = plan_sql(text, context);
    INFO(text, " -> ", plan.why.text);
    CHECK(outline_of(plan) == outline);
  }
}

inline void check_outlines(plan_cases all, const plan_context& context = shop_context()) {
  for (const auto& x : all)
    check_all(x.second, {x.first}, context);
}

/// The second of each pair is a part of the error.
inline void check_refusals(plan_cases all, const plan_context& context = shop_context()) {
  for (const auto& x : all) {
    const auto plan = plan_sql(x.first, context);
    INFO(x.first, " -> ", outline_of(plan), ": ", plan.why.text);
    CHECK(plan.why.code == 1235);
    CHECK(plan.why.text.find(x.second) != std::string::npos);
  }
}

/// The second of each pair has the texts of the pieces, with " | " between them.
inline void check_pieces(plan_cases all, const plan_context& context = shop_context()) {
  for (const auto& x : all) {
    const auto plan = plan_sql(x.first, context);
    auto texts = std::string{};
    for (const auto& piece : plan.pieces)
      texts.append(texts.empty() ? "" : " | ").append(piece.text);
    INFO(x.first, " -> ", plan.why.text);
    CHECK(texts == x.second);
  }
}

} // namespace troupe::router::test
