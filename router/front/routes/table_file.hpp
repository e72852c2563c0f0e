/// Reads a table of the routes file into a struct that describes its keys.
#pragma once

#include "actors/base/any_case.hpp"
#include "actors/base/config_key.hpp"
#include "actors/toml/reader.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front {

[[noreturn]] inline void
reject_unknown(const toml_entry& x, const toml_entry::names& known) {
  x.reject_key(unknown_key(x.key(), known, ""));
}

/// Reads what `keys` describe. `other` takes the remaining entries, and returns whether it
/// knows them. Keys that are absent keep the value of `initial`.
template <class Config, class Other>
Config read_table(
  const toml_entry& from, const std::vector<config_key>& keys,
  std::vector<std::string> other_keys, Other other, Config initial = {}) {
  auto result = config_set{};
  result.of<Config>() = std::move(initial);
  for (const auto& x : from.entries()) {
    const auto name = x.key();
    const auto found = std::ranges::find(keys, name, &config_key::name);
    if (found == keys.end()) {
      if (other(x))
        continue;
      for (const auto& key : keys)
        other_keys.emplace_back(key.name);
      reject_unknown(x, other_keys);
    }
    auto wrong = read_setting(*found, result, x.setting(found->kind, name));
    if (!wrong && found->check)
      wrong = found->check(result);
    if (wrong)
      x.reject(sentence_of(wrong));
  }
  return result.of<Config>();
}

} // namespace troupe::router::front
