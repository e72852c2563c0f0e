#include "apps/lab/check/ledger.hpp"

#include <fmt/format.h>

namespace troupe::lab {

std::optional<std::string>
fault_in_ledger(const std::vector<ledger_entry>& entries, std::string_view value) {
  auto explained_bytes = std::size_t{0};
  for (const auto& x : entries) {
    const auto begin = value.find(x.text);
    if (begin == std::string_view::npos) {
      if (x.fate == write_fate::done)
        return fmt::format("{} was acknowledged, and is lost", x.text);
      continue;
    }
    if (x.fate == write_fate::refused)
      return fmt::format("{} was refused, and is executed", x.text);
    if (begin != value.rfind(x.text))
      return fmt::format("{} is executed twice", x.text);
    if (const auto end = begin + x.text.size();
        x.fate == write_fate::done && x.length != end)
      return fmt::format("{} ends at {}, but its reply was {}", x.text, end, x.length);
    explained_bytes += x.text.size();
  }
  if (explained_bytes != value.size())
    return "nobody has written a part of the value";
  return std::nullopt;
}

} // namespace troupe::lab
