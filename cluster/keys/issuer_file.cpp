#include "cluster/keys/issuer_file.hpp"

#include "actors/base/config_key.hpp"
#include "actors/toml/reader.hpp"
#include "cluster/keys/keys.hpp"

#include <algorithm>
#include <utility>

namespace troupe::apps {

namespace {

using cluster::token_issuer;

std::string issuer_value(const toml_entry& from, const std::string& key) {
  const auto found = from.find(key);
  auto result = found ? found->as_setting(key_kind::text) : std::nullopt;
  if (!result || result->empty())
    found.value_or(from).reject("an issuer needs " + key + " = \"...\"");
  return std::move(*result);
}

token_issuer read_issuer(const toml_entry& from) {
  from.allow_only({"name", "issuer", "audience", "public_key"});
  auto result = token_issuer{
    issuer_value(from, "name"),
    issuer_value(from, "issuer"),
    issuer_value(from, "audience"),
    {}};
  if (!cluster::is_key_name(result.name))
    from.need("name").reject("a name consists of letters, digits, '.', '_' and '-'");
  auto key = cluster::public_key::read(issuer_value(from, "public_key"));
  if (!key)
    from.need("public_key").reject(sentence_of(key.error()));
  result.key = std::move(*key);
  return result;
}

std::vector<token_issuer> read_issuers(const toml_entry& root) {
  auto result = std::vector<token_issuer>{};
  for (const auto& from :
       root.only_tables("issuer", "each issuer begins with [[issuer]]")) {
    auto read = read_issuer(from);
    // Otherwise two people could have the same name in the cluster.
    if (std::ranges::any_of(result, [&](const token_issuer& x) {
          return (x.name == read.name) != (x.issuer == read.issuer);
        }))
      from.reject("another issuer has this name, or the same issuer has another name");
    result.push_back(std::move(read));
  }
  return result;
}

} // namespace

expected<std::vector<token_issuer>>
parse_issuer_file(std::string_view text, const std::string& path) {
  auto result = std::vector<token_issuer>{};
  const auto report
    = toml_report{.path = path, .code = ec::invalid_argument, .with_column = true};
  const auto read = [&](const toml_entry& root) { result = read_issuers(root); };
  if (auto trouble = read_toml(text, report, read))
    return trouble;
  return result;
}

} // namespace troupe::apps
