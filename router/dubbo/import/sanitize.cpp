#include "router/dubbo/import/sanitize.hpp"

#include "actors/base/glob.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/readable.hpp"

#include <algorithm>
#include <array>

namespace troupe::dubbo {

namespace {

constexpr auto untagged_parameters = std::to_array<std::string_view>(
  {"anyhost",
   "background",
   "category",
   "deprecated",
   "dubbo",
   "dynamic",
   "executor-management-mode",
   "file-cache",
   "generic",
   "interface",
   "methods",
   "pid",
   "service-name-mapping",
   "side",
   "timestamp",
   "weight",
   "*serialization",
   "*.timeout",
   "*.retries",
   "*token",
   "*password",
   "*secret*",
   "accessKey*"});

} // namespace

std::string printable(std::string_view text) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto size = utf8_size(text);
    result += size == 0 ? "?" : text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return parts::printable(result);
}

bool becomes_tag(std::string_view parameter) {
  return std::ranges::none_of(untagged_parameters, [parameter](std::string_view x) {
    return glob_matches(x, parameter);
  });
}

} // namespace troupe::dubbo
