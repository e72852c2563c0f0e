#include "router/sessions/web_session.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/stored_hash.hpp"
#include "router/sessions/stored_value_wire.hpp"
#include "router/sessions/troupe_session.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

const std::vector<config_key>& web_sessions_config::keys() {
  using c = web_sessions_config;
  constexpr auto key = config_section<c>{"sessions"};
  static const auto result = std::vector{
    key(
      "keys", &c::keys_of,
      "Which keys are sessions of web servers, as \"FORM=BEGINNING OF THE KEY\". The forms "
      "are tomcat, spring, php and node. Only the shell commands 'sessions' and "
      "'end-sessions' use it."),
    key(
      "user_attributes", &c::user_attributes,
      "The attribute of a session that has the name of its user. If there are several, the "
      "first that exists counts. In JSON, a dot leads into an object.")};
  return result;
}

error web_sessions_config::validate() const {
  for (const auto& x : keys_of)
    if (const auto parsed = parse_session_keys(x); !parsed)
      return fail(
        ec::invalid_config, "sessions.keys: " + troupe::sentence_of(parsed.error()));
  return {};
}

std::string_view to_string(session_form x) {
  switch (x) {
    case session_form::tomcat:
      return "tomcat";
    case session_form::spring:
      return "spring";
    case session_form::php:
      return "php";
    case session_form::node:
      return "node";
  }
  return "?";
}

expected<session_keys> parse_session_keys(std::string_view text) {
  using enum session_form;
  auto result = session_keys{};
  const auto equals = text.find('=');
  if (equals == std::string_view::npos || equals + 1 == text.size())
    return fail(
      ec::invalid_argument,
      "'" + std::string{text} + "' is not like 'php=PHPREDIS_SESSION:'");
  if (
    auto why
    = read_choice(text.substr(0, equals), result.form, {tomcat, spring, php, node}))
    return why;
  result.prefix = text.substr(equals + 1);
  return result;
}

namespace {

/// Calls `find` with each name until it returns a value.
template <class Find>
std::string first_value(const std::vector<std::string>& names, Find find) {
  for (const auto& name : names)
    if (auto found = find(name))
      return *std::move(found);
  return {};
}

bool read_hash(
  const redis::stored_hash& hash, const std::vector<std::string>& names,
  web_session& out) {
  const auto is_spring = out.form == session_form::spring;
  const auto text = [&hash](std::string_view field) {
    return std::optional<std::string>{hash.find(field)};
  };
  const auto value = [&](const std::string& field) {
    const auto found = text(field);
    return found ? java_value(*found) : std::nullopt;
  };
  out.user = first_value(names, [&](const std::string& name) {
    return value(is_spring ? "sessionAttr:" + name : troupe_session::field_of(name));
  });
  if (is_spring) {
    out.created_ms = parse_number<std::uint64_t>(value("creationTime").value_or(""));
    return out.created_ms.has_value();
  }
  if (out.user.empty())
    out.user = hash.find(troupe_session::user_field).value_or("");
  const auto times = troupe_session::parse_times(text(troupe_session::times_field));
  if (times)
    out.created_ms = times->created_ms;
  return times.has_value();
}

} // namespace

std::optional<web_session> read_web_session(
  redis::live_rows& rows, std::string_view key, session_form form,
  const std::vector<std::string>& user_attributes) {
  const auto row = rows.find(key);
  if (!row)
    return std::nullopt;
  auto result = web_session{std::string{key}, form, {}, {}, row->expire_at_ms};
  const auto has_hash = form == session_form::tomcat || form == session_form::spring;
  if (has_hash) {
    if (!redis::is_hash(*row) || !read_hash({rows, key}, user_attributes, result))
      return std::nullopt;
    return result;
  }
  if (!redis::is_string(*row))
    return std::nullopt;
  result.user = first_value(user_attributes, [&](const std::string& name) {
    return form == session_form::php ? php_value(row->bytes, name)
                                     : json_value(row->bytes, name);
  });
  return result;
}

session_search::session_search(const web_sessions_config& config, session_filter wanted)
    : user_attributes_{config.user_attributes}, wanted_{std::move(wanted)} {
  for (const auto& x : config.keys_of)
    keys_.push_back(*parse_session_keys(x));
  std::ranges::sort(keys_, {}, &session_keys::prefix);
}

bool session_search::matches(const web_session& x) const {
  if (!wanted_.user.empty() && x.user != wanted_.user)
    return false;
  if (!x.key.starts_with(wanted_.key))
    return false;
  return !wanted_.before_ms || (x.created_ms && *x.created_ms < *wanted_.before_ms);
}

std::size_t session_search::visit(
  const storage::row_view& rows, slot in, std::uint64_t wall_ms,
  std::vector<web_session>& out) const {
  auto found = std::vector<std::pair<session_form, std::string>>{};
  // Each scan costs a search on the disk, and most slots have few keys or none. So one scan
  // covers several beginnings, and another one begins only behind a key of another kind.
  auto from = keys_.begin();
  while (from != keys_.end()) {
    auto next = keys_.end();
    rows.scan(in, from->prefix, [&](std::string_view key, const storage::row&) {
      const auto match = std::ranges::find_if(
        keys_, [&](const session_keys& x) { return key.starts_with(x.prefix); });
      if (match == keys_.end()) {
        next = std::ranges::find_if(
          keys_, [&](const session_keys& x) { return x.prefix > key; });
        return false;
      }
      found.emplace_back(match->form, key);
      return true;
    });
    from = next;
  }
  for (const auto& [form, key] : found) { // A scan must not read other rows.
    auto live = redis::live_rows{rows, in, wall_ms};
    auto session = read_web_session(live, key, form, user_attributes_);
    if (session && matches(*session))
      out.push_back(*std::move(session));
  }
  return found.size();
}

} // namespace troupe::router
