#include "apps/redis/database_map.hpp"

#include "actors/base/text.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/database.hpp"

#include <limits>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

expected<std::optional<database_name>>
parse_target(std::string_view text, std::string_view set) {
  if (text == "skip")
    return std::optional<database_name>{};
  const auto slash = text.find('/');
  const auto has_set = slash != std::string_view::npos;
  const auto number
    = router::redis::parse_integer(has_set ? text.substr(slash + 1) : text);
  if (!number || *number < 0 || *number >= router::redis::databases_per_set || slash == 0)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "'{}' is no database; use NUMBER or SET/NUMBER, with a number from 0 to {}", text,
        router::redis::databases_per_set - 1));
  return std::optional{database_name{
    std::string{has_set ? text.substr(0, slash) : set},
    static_cast<std::uint32_t>(*number)}};
}

} // namespace

std::string to_string(const database_name& x) {
  return (x.set.empty() ? "" : x.set + '/') + std::to_string(x.number);
}

expected<database_map> database_map::parse(
  std::string_view into, const std::vector<std::string>& pairs, const std::string& set) {
  auto all = pairs;
  if (!into.empty())
    all.push_back(fmt::format("0={}", into));
  auto result = database_map{};
  result.set_ = set == "-" ? "" : set;
  result.named_.clear();
  for (const std::string_view pair : all) {
    const auto sign = pair.find('=');
    const auto source = router::redis::parse_integer(pair.substr(0, sign));
    if (
      sign == std::string_view::npos || !source || *source < 0
      || *source > std::numeric_limits<std::int32_t>::max())
      return fail(
        ec::invalid_argument,
        fmt::format("--map: '{}' is not like 1=4, 1=shop/0 or 1=skip", pair));
    const auto target = parse_target(pair.substr(sign + 1), result.set_);
    if (!target)
      return target.error();
    if (!result.named_.emplace(static_cast<std::uint32_t>(*source), *target).second)
      return fail(
        ec::invalid_argument, fmt::format("database {} has two targets", *source));
  }
  result.named_.emplace(0, database_name{result.set_});
  if (const auto& first = result.named_.at(0);
      !set.empty() && first && first->set != result.set_)
    return fail(
      ec::invalid_argument,
      fmt::format("--set {} contradicts {} for database 0", set, to_string(*first)));
  const auto sources = result.named_sources();
  if (sources.empty())
    return fail(ec::invalid_argument, "with 0=skip, --map must name a database to copy");
  for (const auto source : sources)
    if (const auto target = result.target_of(source); !target)
      return target.error();
  return result;
}

expected<std::optional<database_name>>
database_map::target_of(std::uint32_t source) const {
  const auto named = named_.find(source);
  auto result = named != named_.end()
                  ? named->second
                  : database_name{named_.at(0).value_or(database_name{set_}).set, source};
  if (!result)
    return result;
  if (result->number >= router::redis::databases_per_set)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "troupe has no database {0}; add --map {0}=DATABASE or --map {0}=skip", source));
  for (const auto& other : named_)
    if (other.first != source && other.second == result)
      return fail(
        ec::invalid_argument,
        fmt::format(
          "the databases {0} and {1} would both go to {2}; add --map {0}=DATABASE or --map "
          "{0}=skip",
          source, other.first, to_string(*result)));
  return result;
}

std::optional<std::uint32_t> database_map::source_of(const database_name& target) const {
  for (const auto& x : named_)
    if (x.second == target)
      return x.first;
  const auto usual = target_of(target.number);
  return usual && *usual == target ? std::optional{target.number} : std::nullopt;
}

std::vector<std::uint32_t> database_map::named_sources() const {
  auto result = std::vector<std::uint32_t>{};
  for (const auto& x : named_)
    if (x.second)
      result.push_back(x.first);
  return result;
}

database_name database_map::anchor() const {
  return named_.at(named_sources().front()).value();
}

std::string database_map::text() const {
  const auto result = join(named_, " ", [](const auto& x) {
    return fmt::format("--map {}={}", x.first, x.second ? to_string(*x.second) : "skip");
  });
  // Otherwise the target of database 0 shows the set.
  return named_.at(0) || set_.empty() ? result : result + " --set " + set_;
}

} // namespace troupe::apps::redis
