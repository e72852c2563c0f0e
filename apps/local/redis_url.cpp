#include "apps/local/redis_url.hpp"

#include "router/redis/port/admin.pb.h"
#include "router/redis/values/row_types.hpp"
#include "storage/shards/admin.pb.h"

#include <algorithm>
#include <chrono>
#include <thread>

namespace troupe::apps {

namespace {

constexpr auto url_deadline = std::chrono::seconds{5};
constexpr auto format_pause = std::chrono::milliseconds{20};

/// A new shard raises its format level just after its first election, unless a setting forbids it.
void await_database_format(connection& client) {
  const auto deadline = std::chrono::steady_clock::now() + url_deadline;
  const auto is_ready = [](const auto& x) {
    return x.shard() == 0 || x.format() >= router::redis::collections_format;
  };
  while (std::chrono::steady_clock::now() < deadline) {
    const auto reply = client.ask(storage::v1::ShardsQuery{}, url_deadline);
    if (!reply || std::ranges::all_of(reply->shards(), is_ready))
      return;
    std::this_thread::sleep_for(format_pause);
  }
}

} // namespace

expected<std::string> ask_redis_url(connection& client) {
  const auto reply = client.ask(router::v1::RedisUrlQuery{}, url_deadline);
  if (!reply && reply.error() == ec::not_found)
    return fail(ec::not_found, "the node runs an earlier release");
  if (!reply)
    return reply.error();
  if (reply->url().empty())
    return fail(ec::not_found, reply->problem());
  return reply->url();
}

local_redis_url find_redis_url(const std::vector<local_node>& nodes, bool is_new) {
  auto result = local_redis_url{};
  auto client = connection{reach::one_node};
  for (const auto& node : nodes) {
    if (node.standalone_port == 0)
      return {{}, {"so many nodes leave no room for standalone Redis ports"}};
    const auto why = client.connect(to_string(node.link), url_deadline);
    const auto url = why ? expected<std::string>{why} : ask_redis_url(client);
    if (!url) {
      result.notes.push_back(
        node.name + " has no standalone Redis port: " + sentence_of(url.error()));
    } else if (result.url.empty()) {
      result.url = *url;
      if (is_new)
        await_database_format(client);
    }
  }
  return result;
}

} // namespace troupe::apps
