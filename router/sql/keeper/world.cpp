#include "router/sql/keeper/world.hpp"

#include "actors/base/backoff.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto map_bytes_max = std::size_t{48} << 10;
constexpr auto map_attempts = 50;

// The former holder may have to roll a statement back.
constexpr auto take_over_attempts = 60;

/// Empty if the node is ready.
std::string
reason_to_wait(const node_state& x, std::uint64_t version, bool until_unused) {
  if (!x.failure.empty())
    return fmt::format("the node {} does not answer: {}", x.name, x.failure);
  if (x.has_port && x.map_version < version)
    return fmt::format("the node {} does not follow the new map yet", x.name);
  if (until_unused && x.users > 0)
    return fmt::format("the node {} has {} open transactions there", x.name, x.users);
  return {};
}

} // namespace

text_rows server_link::run(std::string_view statement, duration deadline) {
  auto answer = execute(statement, deadline);
  if (answer.failure)
    throw_error(*answer.failure);
  auto result = text_rows{};
  for (auto& row : answer.rows) {
    auto& texts = result.emplace_back();
    for (auto& x : row)
      texts.push_back(x ? std::move(*x) : std::string{});
  }
  return result;
}

std::string server_link::value(std::string_view query, duration deadline) {
  const auto rows = run(query, deadline);
  return rows.empty() ? std::string{} : rows.front().at(0);
}

void server_link::throw_error(const sql_error& x) const {
  fail_task(
    ec::wrong_state,

    "the master of {} answers with error {}: {}", server().group, x.code, x.text);
}

void server_link::take_over(std::string_view name) {
  const auto lock = quoted_text(name);
  for (auto i = 0; i < take_over_attempts; ++i) {
    if (value(fmt::format("SELECT GET_LOCK({}, 1)", lock)) == "1")
      return;
    // It may have ended meanwhile, so KILL may fail.
    if (const auto owner = count_in(value("SELECT IS_USED_LOCK(" + lock + ")")))
      execute(fmt::format("KILL {}", owner), statement_deadline);
  }
  fail_task(
    ec::busy, "a former statement at the master of {} has not ended", server().group);
}

void fail_task(ec code, std::string text) {
  throw known_failure{fail(code, std::move(text))};
}

void throw_if(const error& why) {
  if (why)
    throw known_failure{why};
}

error try_call(const std::function<void()>& what) {
  try {
    what();
  } catch (const known_failure& x) {
    return x.why();
  }
  return {};
}

std::string quoted_text(std::string_view text) {
  auto result = std::string{"'"};
  for (const auto x : text)
    result.append(x == '\'' || x == '\\' ? 2 : 1, x);
  return result + "'";
}

std::uint64_t count_in(std::string_view text) {
  return take_number<std::uint64_t>(text).value_or(0);
}

void set_entry(
  sql::world& world, const std::string& key, std::optional<std::string> value) {
  static_cast<void>(world.write(key, std::move(value), world.read(key).version));
}

void require_group(const all_roles& all, const std::string& group) {
  if (!all.contains(group))
    throw known_failure{no_such_group(group)};
}

sharding_map current_map(sql::world& world) {
  return or_throw(read_sql_map(world.read(std::string{map_key}).value));
}

sharding_map
update_map(sql::world& world, const std::function<void(sharding_map&)>& change) {
  const auto key = std::string{map_key};
  for (auto i = 0; i < map_attempts; ++i) {
    const auto stored = world.read(key);
    const auto before = or_throw(read_sql_map(stored.value));
    auto after = before;
    change(after);
    if (after == before)
      return after;
    after.version = std::max(after.version, before.version + 1);
    auto bytes = print_sql_map(after);
    if (bytes.size() > map_bytes_max)
      fail_task(
        ec::too_large,
        "the map of SQL databases would exceed 48 KiB; use fewer slots, or "
        "fewer tables that 'sql table' has named");
    if (world.write(key, std::move(bytes), stored.version))
      return after;
  }
  fail_task(ec::busy, "others change the map of SQL databases; try again");
}

void await_nodes(
  sql::world& world, std::uint64_t version, duration deadline, bool until_unused) {
  const auto end = world.now() + deadline;
  for (auto pauses = backoff{5ms, 100ms};; world.sleep(pauses.next())) {
    auto reason = std::string{};
    const auto left = std::clamp(end - world.now(), duration{200ms}, duration{2s});
    for (const auto& x : world.ask_nodes(left, {}))
      if (reason.empty())
        reason = reason_to_wait(x, version, until_unused);
    if (reason.empty())
      return;
    if (world.now() >= end)
      fail_task(ec::deadline_exceeded, std::move(reason));
  }
}

void require_new_nodes(sql::world& world) {
  for (const auto& x : world.ask_nodes(3s, {}))
    if (x.is_old)
      fail_task(
        ec::version_mismatch,

        "the node {} has a release that does not know the map of SQL databases; upgrade "
        "it first",
        x.name);
    else if (!x.failure.empty())
      fail_task(
        ec::unreachable, "the node {} does not answer, so its release is unknown: {}",
        x.name, x.failure);
}

server_link& links::to(std::string_view group) {
  if (const auto* found = find_or_null(links_, group); found != nullptr)
    return **found;
  auto link = world_.connect(std::string{group});
  return *links_.emplace(group, std::move(link)).first->second;
}

std::vector<std::string> databases_at(server_link& link) {
  auto result = std::vector<std::string>{};
  for (auto& row : link.run("SHOW DATABASES"))
    if (auto& x = row.at(0); !is_sql_server_database(x) && !x.starts_with("#mysql50#"))
      result.push_back(std::move(x));
  return result;
}

} // namespace troupe::sql
