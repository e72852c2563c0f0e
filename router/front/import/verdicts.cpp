#include "router/front/import/verdicts.hpp"

#include "actors/base/containers.hpp"
#include "router/front/import/values.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

std::string_view to_string(verdict_kind x) {
  switch (x) {
    case verdict_kind::not_needed:
      return "not needed";
    case verdict_kind::kept:
      return "kept";
    case verdict_kind::differs:
      return "differs";
    case verdict_kind::refused:
      return "refused";
  }
  return "?";
}

std::string to_string(const verdict& x) {
  return printable(fmt::format(
    "{}: {}: {}{}{}", x.place, x.name, to_string(x.kind), x.reason.empty() ? "" : ": ",
    x.reason));
}

void verdict_table::judge(
  const directive& x, verdict_kind kind, const std::string& reason) {
  if (x.parent == nullptr)
    return; // The root is in no file.
  auto* found = find_or_null(verdicts_, x.number);
  if (found == nullptr || found->kind < kind)
    verdicts_[x.number] = {x.place(), x.name, kind, reason};
  else if (auto& old = *found; old.kind == kind && kind == verdict_kind::not_needed)
    old.reason = reason; // It is more specific than that of the survey.
  else if (old.kind == kind && old.reason.find(reason) == std::string::npos)
    old.reason += "; " + reason;
}

void verdict_table::refuse(const directive& x, const std::string& why) {
  judge(x, verdict_kind::refused, why);
  const auto* block
    = x.name == "map" ? &x : x.parent; // Who reads a closed map is refused.
  while (block != nullptr && is_among(block->name, "if limit_except types"))
    block = block->parent;
  // What is outside of `http` affects no request.
  if (block != nullptr && block->name != "main" && !has_element(closed_, block))
    closed_.push_back(block);
}

void verdict_table::refuse_block(const directive& x, const std::string& why) {
  judge(x, verdict_kind::refused, why);
  if (std::ranges::count(closed_, &x) == 0)
    closed_.push_back(&x);
}

bool verdict_table::is_closed(const directive& block) const {
  return std::ranges::count(closed_, &block) > 0
         || (block.parent != nullptr && is_closed(*block.parent));
}

std::vector<verdict> verdict_table::all() const {
  auto result = std::vector<verdict>{};
  for (const auto& x : verdicts_)
    result.push_back(x.second);
  return result;
}

} // namespace troupe::router::front::nginx
