#include "storage/objects/s3_credentials.hpp"

#include "actors/base/text.hpp"
#include "actors/toml/reader.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace troupe::storage {

namespace {

/// `where` names the origin of the variables.
expected<s3_credentials>
checked_credentials(const variable_reader& variable, const std::string& where) {
  auto values = std::vector<std::string>{};
  for (const auto* name :
       {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}) {
    values.push_back(bare_value(variable(name)));
    if (values.back().empty() && values.size() < 3)
      return fail(ec::invalid_config, fmt::format("{} has no {}", where, name));
    if (std::ranges::any_of(
          values.back(), [](unsigned char x) { return x <= ' ' || x > '~'; }))
      return fail(
        ec::invalid_config,
        fmt::format(
          "{} of {} has a blank, or a character that is not ASCII", name, where));
  }
  return s3_credentials{values[0], secret{values[1]}, secret{values[2]}};
}

} // namespace

expected<s3_credentials> parse_s3_credentials(
  std::string_view text, const std::string& path, const std::string& profile) {
  const auto clean = checked_text(text, {.path = path});
  if (!clean)
    return clean.error();
  auto values = std::map<std::string, std::string>{};
  auto section = profile;
  auto number = 0;
  for (const auto& raw : split(*clean, '\n')) {
    ++number;
    auto line = bare_value(raw.substr(0, std::min(raw.find(" #"), raw.find(" ;"))));
    if (line.empty() || line.starts_with('#') || line.starts_with(';'))
      continue;
    if (line.starts_with('[') && line.ends_with(']')) {
      section = bare_value(line.substr(1, line.size() - 2));
      if (section.starts_with("profile "))
        section = bare_value(section.substr(section.find(' ')));
      continue;
    }
    if (line.starts_with("export "))
      line.erase(0, line.find(' '));
    const auto equals = line.find('=');
    if (equals == std::string::npos)
      return fail(
        ec::invalid_config,
        fmt::format("{}:{}: expected a line like aws_access_key_id = ...", path, number));
    if (section == profile)
      values[lower_case(bare_value(line.substr(0, equals)))] = line.substr(equals + 1);
  }
  return checked_credentials(
    [&](const char* name) { return values[lower_case(name)]; },
    fmt::format("the profile '{}' in {}", profile, path));
}

expected<s3_credentials> s3_credentials_of(const variable_reader& variable) {
  return checked_credentials(variable, "the environment");
}

} // namespace troupe::storage
