/// Translates a configuration of nginx, and checks the routes and verdicts as one text.
#pragma once

#include "actors/base/text.hpp"
#include "router/front/import/translate.hpp"
#include "tests/router/front/import/files.hpp"

#include <algorithm>

#include <doctest/doctest.h>

namespace troupe::router::front::nginx::test {

inline expected<translation>
translated(const std::string& text, const file_texts& files = {}) {
  return translate(
    text, "/etc/n", {.files = source_with(files), .exists = [](const std::string& x) {
                       return x.starts_with("/srv");
                     }});
}

/// The routes, followed by the verdicts.
inline std::string report_of(const std::string& text, const file_texts& files = {}) {
  const auto result = translated(text, files);
  if (!result)
    return sentence_of(result.error());
  auto all = result->routes;
  for (const auto& x : result->verdicts)
    all += to_string(x) + "\n";
  return all;
}

inline std::string of_server(const std::string& text) {
  return report_of("server {" + text + "}");
}

inline void
check_has(const std::string& report, std::string_view part, bool wanted = true) {
  INFO(report);
  INFO(part);
  CHECK((report.find(part) != std::string::npos) == wanted);
}

inline void check_lacks(const std::string& report, std::string_view part) {
  check_has(report, part, false);
}

inline std::size_t route_count(const std::string& text) {
  const auto result = translated(text);
  REQUIRE(result);
  REQUIRE(
    std::ranges::count(result->verdicts, verdict_kind::refused, &verdict::kind) == 0);
  const auto marked = replace_all(result->routes, "[[sites.routes]]", "\1");
  return std::ranges::count(marked, '\1');
}

} // namespace troupe::router::front::nginx::test
