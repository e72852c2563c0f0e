#include "apps/redis/live_comparison.hpp"

#include "actors/base/text.hpp"
#include "apps/backup/progress.hpp"
#include "apps/base/connection.hpp"
#include "apps/redis/import_run.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/rdb/value_reader.hpp"

#include <map>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

using key_list = std::vector<std::string>;

constexpr auto comparison_attempts = 5;

/// With more than these, the sides differ in any case, and further attempts only take time.
constexpr auto retried_differences_max = std::uint64_t{20};

/// Reads lines like "db3:keys=10,expires=0". Returns the keys of each database.
std::map<std::uint32_t, std::uint64_t> key_counts_in(std::string_view info) {
  constexpr auto mark = std::string_view{":keys="};
  auto result = std::map<std::uint32_t, std::uint64_t>{};
  for (const auto& line : split(info, '\n')) {
    const auto at = line.find(mark);
    if (!line.starts_with("db") || at == std::string::npos)
      continue;
    const auto rest = line.substr(at + mark.size());
    const auto number = router::redis::parse_integer(line.substr(2, at - 2));
    const auto count = router::redis::parse_integer(rest.substr(0, rest.find(',')));
    if (number && count)
      result[static_cast<std::uint32_t>(*number)] = static_cast<std::uint64_t>(*count);
  }
  return result;
}

class live_comparison {
public:
  live_comparison(
    source_link& source, target& cluster, const options& what,
    const comparison_hooks& hooks)
      : source_{source}, cluster_{cluster}, options_{what}, hooks_{hooks} {}

  expected<differences> run() {
    const auto server = source_.info("server");
    const auto info = server ? source_.info("keyspace") : server;
    if (!info)
      return info.error();
    // A payload has its version at its end, which is too late for a reader that holds nothing.
    if (has_substring(*server, "\nvalkey_version:"))
      dialect_ = router::redis::rdb_dialect::valkey;
    auto counts = key_counts_in(*info);
    auto total = std::uint64_t{0};
    for (const auto& x : counts)
      total += x.second;
    progress_ = backup::progress{"comparing", options_.merge ? total : 2 * total};
    for (const auto number : options_.databases.named_sources())
      counts.emplace(number, 0);
    // Before Redis 7, replicas got relative times, so only their existence can be compared.
    has_exact_expiry_ = static_cast<bool>(source_.ask({"PEXPIRETIME", "troupe"}));
    const auto find = existing_databases(cluster_, options_);
    for (const auto& x : counts) {
      const auto into = find(x.first);
      if (!into)
        return into.error();
      if (auto why = *into == nullptr ? error{} : compare_database(x.first, **into))
        return why;
    }
    return found_;
  }

private:
  error compare_database(std::uint32_t number, const target_database& into) {
    if (const auto reply = source_.ask({"SELECT", std::to_string(number)}); !reply)
      return reply.error();
    auto cursor = std::string{"0"};
    do {
      const auto keys = scan(cursor);
      if (!keys)
        return keys.error();
      if (auto why = compare_keys(into, *keys))
        return why;
      if (auto why = end_page(keys->size()))
        return why;
    } while (cursor != "0");
    if (options_.merge)
      return {};
    return cluster_.scan(into.name, [&](const key_list& keys) {
      const auto strays = absent_in_source(keys);
      const auto why = strays ? compare_keys(into, *strays) : strays.error();
      return why ? why : end_page(keys.size());
    });
  }

  error end_page(std::size_t key_count) {
    progress_.add(key_count);
    return hooks_.after_page ? hooks_.after_page() : error{};
  }

  expected<key_list> scan(std::string& cursor) {
    if (const auto head = source_.ask({"SCAN", cursor, "COUNT", "256"}); !head)
      return head.error();
    auto next = source_.read_text();
    const auto count = next ? source_.read_number('*') : next.error();
    if (!count)
      return count.error();
    cursor = std::move(*next);
    auto result = key_list{};
    for (auto i = std::int64_t{0}; i < *count; ++i) {
      auto key = source_.read_text();
      if (!key)
        return key.error();
      result.push_back(std::move(*key));
    }
    return result;
  }

  expected<key_list> absent_in_source(const key_list& keys) {
    for (const auto& key : keys)
      if (auto why = source_.send({"EXISTS", key}))
        return why;
    auto result = key_list{};
    for (const auto& key : keys) {
      const auto count = source_.read_number(':');
      if (!count)
        return count.error();
      if (*count == 0)
        result.push_back(key);
    }
    return result;
  }

  /// Reads the reply to DUMP as it arrives. Returns whether troupe can store the value.
  expected<bool> read_payload(source_value& x) {
    const auto size = source_.read_number('$');
    if (!size || *size < 0)
      return size ? expected<bool>{true} : size.error();
    auto left = static_cast<std::uint64_t>(*size) + 2;
    auto failure = error{};
    const auto next_bytes = [&]() -> std::string_view {
      if (left == 0 || failure)
        return {};
      const auto bytes = source_.receive(left);
      if (!bytes)
        failure = bytes.error();
      left -= bytes ? bytes->size() : 0;
      return bytes ? *bytes : std::string_view{};
    };
    auto in = router::redis::rdb_input{next_bytes, {cluster_.value_bytes_max()}};
    router::redis::read_rdb_value(
      in, dialect_, router::redis::rdb_code{in.byte()},
      [&x](const auto& item) { return x.add(item); });
    while (!next_bytes().empty()) {
    }
    if (failure)
      return failure;
    return in.is_good() && in.refusal().empty();
  }

  /// Leaves out keys that troupe cannot store, and reports them.
  expected<std::vector<source_value>>
  read_values(const target_database& into, const key_list& keys) {
    for (const auto& key : keys)
      for (const auto* name : {"DUMP", has_exact_expiry_ ? "PEXPIRETIME" : "PTTL"})
        if (auto why = source_.send({name, key}))
          return why;
    auto result = std::vector<source_value>{};
    for (const auto& key : keys) {
      auto x = source_value{key, 0, has_exact_expiry_};
      const auto is_storable = read_payload(x);
      const auto time = is_storable ? source_.read_number(':') : is_storable.error();
      if (!time)
        return time.error();
      if (*time >= 0)
        x.expire_at_ms = static_cast<std::uint64_t>(*time)
                         + static_cast<std::uint64_t>(has_exact_expiry_ ? 0 : wall_ms());
      if (*is_storable)
        result.push_back(std::move(x));
      else if (!options_.skip_unsupported)
        found_.add(into.name, key, "has a value that troupe cannot store");
    }
    return result;
  }

  error compare_keys(const target_database& into, key_list keys) {
    for (auto attempt = 1; !keys.empty(); ++attempt) {
      if (auto why = attempt > 1 ? hooks_.settle() : error{})
        return why;
      const auto values = read_values(into, std::exchange(keys, {}));
      if (!values)
        return values.error();
      const auto results = compare_values(cluster_.sender(), into, *values, wall_ms());
      if (!results)
        return results.error();
      const auto is_last
        = attempt == comparison_attempts || found_.count() > retried_differences_max;
      for (std::size_t i = 0; i < values->size(); ++i) {
        if (const auto what = (*results)[i].difference; is_last || what.empty())
          found_.add(into.name, (*values)[i].key, what);
        else
          keys.push_back((*values)[i].key);
      }
    }
    return {};
  }

  source_link& source_;
  target& cluster_;
  const options& options_;
  const comparison_hooks& hooks_;
  backup::progress progress_{"", 0};
  router::redis::rdb_dialect dialect_ = router::redis::rdb_dialect::redis;
  bool has_exact_expiry_ = true;
  differences found_;
};

} // namespace

expected<differences> compare_live(
  source_link& source, target& cluster, const options& what,
  const comparison_hooks& hooks) {
  return live_comparison{source, cluster, what, hooks}.run();
}

error compare_server(const options& x) {
  auto source = source_link{x};
  if (auto why = source.open())
    return why;
  auto client = connection{};
  auto cluster = target{client, x.deadline};
  if (auto why = cluster.connect(x.address()))
    return why;
  const auto pause = [] {
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    return error{};
  };
  const auto found = compare_live(source, cluster, x, {.settle = pause});
  if (!found)
    return found.error();
  if (found->count() == 0)
    backup::say(fmt::format("compared {} keys: no difference", found->compared_count()));
  return found->verdict();
}

} // namespace troupe::apps::redis
