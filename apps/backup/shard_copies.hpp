/// Lets the masters of a running cluster take snapshots of their shards, and downloads them for
/// `troupe backup`. A cut is a set of snapshots of the same moment.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/backup/progress.hpp"
#include "apps/backup/request_window.hpp"
#include "apps/base/admin_client.hpp"
#include "apps/inject/members.hpp"
#include "storage/checkpoint/copy_transfer.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/shards/admin.pb.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe::apps {

/// The nodes of a cluster, and where its shards are.
struct shard_places {
  members nodes;
  storage::v1::ShardsQuery::Reply shards;
};

[[nodiscard]] inline expected<shard_places>
find_shards(admin_client& client, duration deadline) {
  auto nodes = members::of(client, deadline);
  if (!nodes)
    return nodes.error();
  auto shards = client.ask(storage::v1::ShardsQuery{}, deadline);
  if (!shards)
    return shards.error();
  return shard_places{std::move(*nodes), std::move(*shards)};
}

} // namespace troupe::apps

namespace troupe::apps::backup {

/// Whether the error is transient: it may end by itself, for example with an election.
[[nodiscard]] bool is_passing(const error& why);

/// Calls `attempt` until it succeeds, its error is not transient, or `timeout` is over. The pauses
/// have jitter, so that two programs do not keep colliding. `timeout` counts from the first
/// failure.
[[nodiscard]] error keep_trying(duration timeout, const std::function<error()>& attempt);

/// Calls an rpc, and retries after transient errors. @pre the rpc is idempotent.
template <class Query>
[[nodiscard]] expected<typename Query::Reply>
ask_patiently(admin_client& client, const Query& query, duration timeout) {
  auto result = expected<typename Query::Reply>{typename Query::Reply{}};
  const auto why = keep_trying(timeout, [&] {
    result = client.ask(query, timeout);
    return result ? error{} : result.error();
  });
  return why ? why : result;
}

/// A snapshot that a node keeps for a minute after the last request for it.
struct remote_copy {
  shard_id shard;
  std::string node;         ///< The host:port of the node that has the snapshot.
  std::uint64_t number = 0; ///< A random id that names the snapshot in requests.
  storage::copy_list list;  ///< The snapshot's files and log position.

  [[nodiscard]] std::uint64_t bytes() const;
};

/// Takes and downloads snapshots ("copies"). Blocks. The destructor releases them on the nodes.
class shard_copies : public noncopyable {
public:
  /// `deadline` is the timeout of each request to a node. @pre `client` outlives the object.
  shard_copies(admin_client& client, duration deadline)
      : client_{&client}, deadline_{deadline} {}
  ~shard_copies() { give_back(); }

  /// Releases earlier snapshots, and takes a cut of `shards`, which pauses requests for at most
  /// `pause_max`. Returns its time in milliseconds since 1970. Then `fetch` each copy of `made()`.
  [[nodiscard]] expected<std::uint64_t> cut(
    const shard_places& cluster, const std::vector<shard_id>& shards, duration pause_max);

  /// Replaces `cut` for older nodes: takes a snapshot of each shard in turn. Each snapshot has at
  /// least the records that `cluster` reports as committed.
  [[nodiscard]] error copy_each(const shard_places& cluster);

  /// Returns the snapshots of the last `cut` or `copy_each`, ordered by shard.
  [[nodiscard]] const std::vector<remote_copy>& made() const { return made_; }

  /// Downloads a copy to the directory `path`, reusing matching files of an earlier copy. Calls
  /// `meanwhile` with the size of each chunk; an error from it aborts the transfer. Removes other
  /// files in `path`. After a success the node releases the copy, so it cannot be fetched again.
  [[nodiscard]] error fetch(
    const remote_copy& what, const std::string& path,
    const std::function<error(std::uint64_t)>& meanwhile);

private:
  [[nodiscard]] expected<storage::v1::CopyQuery::Reply> ask_node(
    const std::string& address, const storage::v1::CopyQuery& query, duration deadline);

  template <class Answer>
  [[nodiscard]] expected<Answer>
  ask(const remote_copy& about, decltype(storage::copy_query::what) what);

  [[nodiscard]] error copy_one(remote_copy& x, lsn committed);
  [[nodiscard]] error keep_usable_files(const remote_copy& what, const std::string& path);
  [[nodiscard]] error fetch_file(
    const remote_copy& what, std::uint32_t number, const std::string& path,
    const std::function<error(std::uint64_t)>& meanwhile);
  [[nodiscard]] expected<storage::copy_piece> piece_at(
    const remote_copy& what, std::uint32_t file, std::uint64_t offset,
    std::uint64_t& asked_until);
  [[nodiscard]] error keep_alive();
  void give_back();

  admin_client* client_;
  duration deadline_;
  std::map<std::string, std::unique_ptr<admin_client>> nodes_; // By address.
  // The next pieces of the file that is being fetched.
  request_window<storage::v1::CopyQuery> ahead_{
    storage::copy_transfer_config{}.piece_count_max};
  std::vector<remote_copy> made_;
  std::map<shard_id, std::uint64_t> fetched_; // The number of the last copy.
  // For each path, the database that its files belong to.
  std::map<std::string, std::string> databases_;
  std::chrono::steady_clock::time_point kept_at_;
};

} // namespace troupe::apps::backup
