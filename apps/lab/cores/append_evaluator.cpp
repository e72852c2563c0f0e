#include "apps/lab/cores/append_evaluator.hpp"

namespace troupe::lab {

using namespace storage;

namespace {

bool has_expired(const row& x, std::uint64_t wall_ms) {
  return x.expire_at_ms != 0 && x.expire_at_ms <= wall_ms;
}

} // namespace

evaluation append_evaluator::evaluate(
  const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const {
  const auto space = what.bytes.find(' ');
  const auto key = what.bytes.substr(0, space);
  if (space == std::string::npos)
    return {{{key, std::nullopt}}, {}};
  auto found = rows.get(in, key);
  if (found && has_expired(*found, wall_ms))
    found.reset();
  auto value = (found ? found->bytes : std::string{}) + what.bytes.substr(space + 1);
  return {{{key, row{1, 0, 0, value}}}, value, {0}};
}

std::optional<std::string> append_evaluator::query(
  const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const {
  const auto found = rows.get(in, what.bytes);
  if (found && has_expired(*found, wall_ms))
    return std::nullopt;
  return found ? found->bytes : std::string{};
}

} // namespace troupe::lab
