#include "router/redis/databases/database_list.hpp"

#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <limits>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto set_name_bytes_max = std::size_t{32};
constexpr auto bound_name_bytes_max = std::size_t{256};
constexpr auto default_ack = std::string_view{"default"};

bool is_set_name(std::string_view x) {
  return !x.empty() && x.size() <= set_name_bytes_max && x.front() != '-'
         && std::ranges::all_of(
           x, [](char c) { return is_alnum(c) || c == '_' || c == '-'; });
}

/// The users of an issuer of tokens have other characters than the names of keys.
bool is_bound_name(std::string_view x) {
  return !x.empty() && x.size() <= bound_name_bytes_max
         && std::ranges::all_of(x, [](char c) { return c > ' ' && c <= '~'; });
}

database_place default_place(std::uint32_t id) {
  return {{.id = id}, id == 0 ? std::nullopt : std::optional{slot_of_database(id)}};
}

error no_such_set(std::string_view name) {
  return fail(ec::not_found, fmt::format("there is no set of databases '{}'", name));
}

error change_ack(database_place& x, std::string_view value) {
  using storage::ack_mode;
  x.ack.reset();
  for (const auto mode : {ack_mode::async, ack_mode::semi, ack_mode::quorum})
    if (value == to_string(mode))
      x.ack = mode;
  if (x.ack || value == default_ack)
    return {};
  return fail(ec::invalid_argument, "ack takes async, semi, quorum or default");
}

/// Also reads "1.5 GB". Not "1.5g", whose letter is a power of 1000 only for Redis.
std::optional<std::uint64_t> typed_memory(std::string_view text) {
  if (const auto bytes = parse_memory(text))
    return bytes;
  const auto size = parse_size(text);
  if (!size || !lower_case(text).ends_with('b'))
    return std::nullopt;
  return size->bytes;
}

error change_place(database_place& x, std::string_view name, std::string_view value) {
  if (name == "max_bytes") {
    const auto bytes = typed_memory(value);
    if (!bytes)
      return fail(
        ec::invalid_argument, "max_bytes takes a size such as 100mb, or 0 for no limit");
    x.terms.bytes_max = *bytes;
  } else if (name == "policy") {
    const auto policy = parse_eviction_policy(lower_case(value));
    if (!policy)
      return fail(
        ec::invalid_argument,
        "policy takes noeviction, allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, "
        "volatile-lfu, volatile-random or volatile-ttl");
    x.terms.policy = *policy;
  } else if (name == "ack") {
    return change_ack(x, lower_case(value));
  } else if (name == "followed" && (value == "yes" || value == "no")) {
    x.is_followed = value == "yes";
  } else {
    return fail(
      ec::invalid_argument, "a database has the settings max_bytes, policy and ack");
  }
  return {};
}

} // namespace

std::optional<std::uint64_t> parse_memory(std::string_view text) {
  using unit = std::pair<std::string_view, std::uint64_t>;
  constexpr auto units = std::to_array<unit>(
    {{"", 1},
     {"b", 1},
     {"k", 1'000},
     {"m", 1'000'000},
     {"g", 1'000'000'000},
     {"kb", 1U << 10},
     {"mb", 1U << 20},
     {"gb", 1U << 30},
     {"kib", 1U << 10},
     {"mib", 1U << 20},
     {"gib", 1U << 30}});
  const auto number = take_number<std::uint64_t>(text);
  const auto name = lower_case(text);
  const auto* found = std::ranges::find(units, std::string_view{name}, &unit::first);
  if (
    !number || found == units.end()
    || *number > std::numeric_limits<std::uint64_t>::max() / found->second)
    return std::nullopt;
  return *number * found->second;
}

bool database_list::read_line(std::string_view line) {
  const auto words = split(line, ' ');
  if (words[0] == "set")
    return words.size() >= 3 && parse_number<std::uint32_t>(words[1]) == sets_.size()
           && !has_element(sets_, words[2]) && !add_set(words[2]);
  if (words[0] == "key")
    return words.size() >= 3 && !bind(words[1], words[2]);
  if (words[0] != "database")
    return true;
  const auto id
    = words.size() >= 2 ? parse_number<std::uint32_t>(words[1]) : std::nullopt;
  if (!id || *id / databases_per_set >= sets_.size())
    return false;
  auto place = default_place(*id);
  for (auto i = std::size_t{2}; i < words.size(); ++i) {
    const auto halves = split(words[i], '=');
    auto changed = place;
    if (halves.size() == 2 && !change_place(changed, halves[0], halves[1]))
      place = changed;
  }
  changed_.insert_or_assign(*id, place);
  return true;
}

expected<database_list> database_list::parse(std::string_view text) {
  auto result = database_list{};
  auto number = 0;
  for (const auto& line : split(text, '\n')) {
    ++number;
    if (!result.read_line(line))
      return fail(
        ec::malformed, fmt::format("line {} of {} is malformed", number, document));
  }
  return result;
}

std::string database_list::text() const {
  auto result = std::string{};
  for (auto i = std::size_t{1}; i < sets_.size(); ++i)
    result += fmt::format("set {} {}\n", i, sets_[i]);
  for (const auto& [key, set] : bindings_)
    result += fmt::format("key {} {}\n", key, set);
  for (const auto& [id, x] : changed_)
    result += fmt::format(
      "database {} max_bytes={} policy={} ack={}{}\n", id, x.terms.bytes_max,
      to_string(x.terms.policy), x.ack ? to_string(*x.ack) : std::string{default_ack},
      x.is_followed ? " followed=yes" : "");
  return result;
}

std::optional<database_place>
database_list::find(std::string_view set, std::uint32_t number) const {
  const auto found = std::ranges::find(sets_, set);
  if (found == sets_.end() || number >= databases_per_set)
    return std::nullopt;
  const auto id
    = static_cast<std::uint32_t>(found - sets_.begin()) * databases_per_set + number;
  return find_or(changed_, id, default_place(id));
}

std::string database_list::set_of(std::string_view key_name) const {
  return find_or(bindings_, key_name);
}

error check_set_name(std::string_view name) {
  if (is_set_name(name))
    return {};
  return fail(
    ec::invalid_argument,
    fmt::format(
      "the name of a set of databases has up to {} letters, digits, '_' and '-'",
      set_name_bytes_max));
}

error database_list::add_set(std::string_view name) {
  if (has_element(sets_, name))
    return {};
  if (auto why = check_set_name(name))
    return why;
  if (sets_.size() == database_sets_max)
    return fail(
      ec::too_large,
      fmt::format("a cluster has at most {} sets of databases", database_sets_max - 1));
  sets_.emplace_back(name);
  return {};
}

error database_list::bind(std::string_view key_name, std::string_view set) {
  if (!is_bound_name(key_name))
    return fail(ec::invalid_argument, "that cannot be the name of a key");
  if (!find(set, 0))
    return no_such_set(set);
  if (set.empty())
    bindings_.erase(std::string{key_name});
  else
    bindings_.insert_or_assign(std::string{key_name}, std::string{set});
  return {};
}

error database_list::change(
  std::string_view set, std::uint32_t number, std::string_view name,
  std::string_view value) {
  if (number >= databases_per_set)
    return fail(
      ec::invalid_argument,
      fmt::format("databases have the numbers 0 to {}", databases_per_set - 1));
  auto place = find(set, number);
  if (!place)
    return no_such_set(set);
  if (auto why = change_place(*place, name, value))
    return why;
  if (!place->home && place->terms != database_terms{})
    return fail(
      ec::invalid_argument,
      "database 0 of the common set is spread over all shards, and has no budget or "
      "policy; use another database or set as a cache");
  if (*place == default_place(place->terms.id))
    changed_.erase(place->terms.id);
  else
    changed_.insert_or_assign(place->terms.id, *place);
  return {};
}

} // namespace troupe::router::redis
