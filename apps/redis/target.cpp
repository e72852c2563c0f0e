#include "apps/redis/target.hpp"

#include "apps/backup/shard_copies.hpp"
#include "router/redis/databases/admin.pb.h"
#include "router/redis/databases/database_list.hpp"
#include "router/redis/databases/key_walk.hpp"
#include "router/redis/import/import.pb.h"
#include "router/redis/port/admin.pb.h"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::apps::redis {

namespace {

namespace rpc = router::v1;

/// Above the deadline of a node's calls, and well below the 60 s for which a Redis waits for its
/// replica.
constexpr auto rpc_deadline = duration{std::chrono::seconds{15}};

/// The calls in one rpc; a node has a limit for the calls under way.
constexpr auto rpc_calls_max = 2'048;

/// Returns the error in a reply, if it is one. Those of the cluster pass.
error error_in_reply(std::string_view reply) {
  if (!reply.starts_with('-'))
    return {};
  const auto is_passing = reply.starts_with("-TRYAGAIN") || reply.starts_with("-UNKNOWN")
                          || reply.starts_with("-CLUSTERDOWN");
  return fail(
    is_passing ? ec::busy : ec::unexpected_answer,
    std::string{reply.substr(1, reply.find('\r') - 1)});
}

/// Reads the reply to SCAN.
error read_page(
  std::string_view reply, std::string& cursor, std::vector<std::string>& keys) {
  if (auto why = error_in_reply(reply))
    return why;
  auto page = router::redis::read_scan_reply(reply);
  if (!page)
    return fail(ec::malformed, "the node's list of keys is malformed");
  cursor = std::to_string(page->cursor);
  keys = std::move(page->keys);
  return {};
}

template <class Query>
Query query_about(const database_name& x) {
  auto result = Query{};
  result.set_set(x.set);
  result.set_number(x.number);
  return result;
}

} // namespace

template <class Query, class Accept>
error target::ask(const Query& query, Accept accept) {
  return backup::keep_trying(timeout_, [&]() -> error {
    if (meanwhile_)
      meanwhile_();
    auto reply = client_->ask(query, rpc_deadline);
    return reply ? accept(*reply) : reply.error();
  });
}

error target::connect(const std::string& address) {
  if (auto why = client_->connect(address, timeout_))
    return why;
  auto why = ask(rpc::ImportLimitsQuery{}, [this](const auto& reply) {
    value_bytes_max_ = reply.value_bytes_max();
    return error{};
  });
  if (why == ec::not_found)
    return fail(
      ec::version_mismatch,
      address + " runs an earlier version, which cannot import; upgrade all nodes first");
  return why;
}

error target::prepare(const database_map& databases) {
  for (const auto source : databases.named_sources()) {
    const auto x = databases.target_of(source);
    if (!x || !*x || (*x)->set != router::redis::standalone_set || open(**x))
      continue;
    auto creation = rpc::BindRedisKey{};
    creation.set_set((*x)->set);
    if (auto why = ask(creation, [](const auto&) { return error{}; }))
      return why;
  }
  if (!databases.anchor().set.empty())
    return {};
  // Nodes of release 0.3 have neither the rpc nor that port.
  const auto reply = client_->ask(rpc::RedisUrlQuery{}, rpc_deadline);
  if (reply && !reply->url().empty())
    backup::warn(fmt::format(
      "clients of {} will not see these keys, which go to the databases of the port "
      "resp.listen; for that URL, add --set {}",
      reply->url(), router::redis::standalone_set));
  return {};
}

expected<target_database> target::open(const database_name& x) {
  auto query = query_about<rpc::ConfigureRedisDatabase>(x);
  auto result = target_database{x};
  const auto why = ask(query, [&result](const auto& reply) {
    result.terms = {
      reply.id(),
      router::redis::parse_eviction_policy(reply.policy())
        .value_or(router::redis::eviction_policy::noeviction),
      reply.max_bytes()};
    if (reply.has_slot())
      result.home = slot{static_cast<std::uint16_t>(reply.slot())};
    result.is_followed = reply.followed();
    return error{};
  });
  if (why == ec::not_found)
    return fail(
      ec::invalid_argument,
      fmt::format(
        "the cluster has no set '{}'; 'redis sets' in the shell lists them, and 'redis create' "
        "makes one",
        x.set));
  if (why)
    return why;
  return result;
}

error target::set_followed(const database_name& x, bool is_followed) {
  auto query = query_about<rpc::ConfigureRedisDatabase>(x);
  query.add_settings(is_followed ? "followed=yes" : "followed=no");
  return ask(query, [](const auto&) { return error{}; });
}

error target::flush(const database_name& x) {
  return ask(query_about<rpc::ImportFlush>(x), [](const auto& reply) {
    return error_in_reply(reply.reply());
  });
}

error target::scan(
  const database_name& x,
  const std::function<error(const std::vector<std::string>&)>& each) {
  auto query = query_about<rpc::ImportKeysQuery>(x);
  auto cursor = std::string{"0"};
  auto keys = std::vector<std::string>{};
  do {
    query.set_cursor(cursor);
    if (auto why = ask(query, [&](const auto& reply) {
          return read_page(reply.reply(), cursor, keys);
        }))
      return why;
    if (auto why = each(keys))
      return why;
  } while (cursor != "0");
  return {};
}

expected<std::vector<std::string>> target::send(std::span<const slot_call> calls) {
  auto result = std::vector<std::string>(calls.size());
  for (std::size_t next = 0; next < calls.size();) {
    auto query = rpc::ImportCalls{};
    auto indexes = std::vector<std::size_t>{}; // The indexes of the calls in `query`.
    for (; next < calls.size() && query.calls_size() < rpc_calls_max; ++next) {
      auto& call = *query.add_calls();
      call.set_slot(calls[next].in.value());
      call.set_command(calls[next].what.bytes);
      call.set_is_read(calls[next].is_read);
      indexes.push_back(next);
    }
    // Leaves only the failed calls in `query`.
    const auto take = [&](rpc::ImportCalls::Reply& reply) {
      if (reply.outcomes_size() != query.calls_size())
        return fail(ec::malformed, "the node has not answered each call");
      auto failed = rpc::ImportCalls{};
      auto why = error{};
      auto i = 0;
      for (const auto index : std::exchange(indexes, {})) {
        auto& outcome = *reply.mutable_outcomes(i);
        auto& call = *query.mutable_calls(i++);
        if (outcome.code() == 0 && outcome.text().starts_with("-TRYAGAIN"))
          outcome.set_code(
            static_cast<std::uint32_t>(ec::busy)); // The format level rises.
        if (const auto code = static_cast<ec>(outcome.code()); outcome.code() == 0) {
          result[index] = std::move(*outcome.mutable_text());
        } else if (code == ec::too_large) {
          result[index] = router::redis::error_reply(outcome.text());
        } else {
          why = fail(std::min(code, last_ec), outcome.text());
          *failed.add_calls() = std::move(call);
          indexes.push_back(index);
        }
      }
      query = std::move(failed);
      return why;
    };
    if (auto why = ask(query, take))
      return why;
  }
  return result;
}

expected<std::string> target::exchange_record(
  std::uint32_t database, const std::string& present,
  const std::optional<std::string>& next) {
  auto query = rpc::ImportRecordChange{};
  query.set_database(database);
  query.set_present(present);
  if (next)
    query.set_next(*next);
  auto result = std::string{};
  if (auto why = ask(query, [&result](const auto& reply) {
        result = reply.record();
        return error{};
      }))
    return why;
  return result;
}

} // namespace troupe::apps::redis
