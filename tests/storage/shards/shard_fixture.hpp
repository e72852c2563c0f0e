/// Nodes with one replica each of the same shard. Their actors run in one actor system,
/// with simulated disks, and exchange messages directly instead of through links.
#pragma once

#include "actors/sim/disk.hpp"
#include "storage/shards/applier_actor.hpp"
#include "storage/shards/codecs_wire.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "storage/shards/replica_actor.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/storage/replica/data_samples.hpp"
#include "tests/support/test_context.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

class shard_fixture {
public:
  struct node {
    std::uint64_t number = 0;
    troupe::incarnation incarnation{0};
    sim::memory_disk disk;
    std::shared_ptr<memory_store> rows = std::make_shared<memory_store>();
    store_number rows_number; ///< That of `rows`.
    std::vector<replica_status> news;
    std::vector<caf::actor> actors; ///< Empty while the node is down.
    replica_actor replica;
    copy_source_actor copies;
    copy_fetcher_actor fetcher;
    error ended; ///< The error of the first actor that failed.
  };

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  actors::message_codecs codecs;
  word_evaluator commands;
  memory_copies copies;
  node_log_config log_config;
  replica_limits limits;
  /// Changes what the replicas get that start from now on.
  std::function<void(replica_environment&, replica_config&)> adjust;
  std::map<std::uint64_t, node> nodes;
  std::set<std::pair<std::uint64_t, std::uint64_t>> cut; ///< From, to.
  std::size_t posts = 0;

  explicit shard_fixture(
    std::uint64_t replica_count = 3, const node_log_config& log = small_log,
    const replica_limits& limits = {});
  ~shard_fixture();
  shard_fixture(const shard_fixture&) = delete;
  shard_fixture& operator=(const shard_fixture&) = delete;

  void start(std::uint64_t number);

  /// Starts a new node with a replica that is no member yet.
  void join(std::uint64_t number);

  /// Tells all replicas which nodes the shard should be on.
  void want(const std::vector<std::uint64_t>& numbers, std::uint64_t version);
  void kill(std::uint64_t number);

  /// Lets time pass until there is a master, and returns its number.
  std::uint64_t elect();
  replica_status status(std::uint64_t number);

  /// Sends requests to a replica, and waits until nothing happens any more.
  std::shared_ptr<test_sink> ask(std::uint64_t number, std::vector<data_request> what);

  /// The same with one request, whose answer it returns. Fails the test if there is none.
  data_answer answer_to(std::uint64_t number, data_request what);

  void carry(std::uint64_t from, const cluster::post& x);

private:
  /// Gives a message to the actor that has this name on a node.
  void deliver(
    const node& to, const std::string& name, const cluster::peer_identity& from,
    const caf::message& content);
  [[nodiscard]] expected<std::shared_ptr<store>>
  open_store(node& of, const std::string& directory, store_number number);

  template <class... Ts>
  auto spawn_on(node& on, Ts&&... xs) {
    auto handle = system.spawn(std::forward<Ts>(xs)...);
    auto plain = caf::actor_cast<caf::actor>(handle);
    plain->attach_functor([&on, here = std::weak_ptr{here_}](const error& why) {
      if (!here.expired() && !on.ended)
        on.ended = why;
    });
    on.actors.push_back(plain);
    return handle;
  }

  std::shared_ptr<bool> here_ = std::make_shared<bool>(true); // The last member.
};

} // namespace troupe::storage::test
