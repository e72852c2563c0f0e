/// Asks simulated nodes what `troupe backup` and `troupe restore` ask, and writes rows for the
/// probes of backups. Each request is one attempt, through a random node.
#pragma once

#include "actors/base/random.hpp"
#include "actors/parts/rpc.hpp"
#include "apps/lab/world/cluster_cut.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/step_queue.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/catalog/catalog.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace troupe::lab {

struct backup_environment : probe_environment {
  const storage::memory_copies* copies = nullptr; ///< The nodes' snapshots.
  std::size_t shard_count = 1;
};

/// Returns a write that sets or deletes a row of `space::app`.
[[nodiscard]] storage::conditional_write
app_row_write(std::string key, std::optional<std::string> bytes);

/// Returns a `Query` whose settings are these entries of a catalog.
template <class Query>
[[nodiscard]] Query with_entries(const router::backup_entries& all) {
  auto result = Query{};
  for (const auto& [key, value] : all) {
    auto& to = *result.add_settings();
    to.set_key(key);
    to.set_value(value);
  }
  return result;
}

/// Gets the error of a request; none if it has succeeded.
using request_outcome = std::function<void(const error&)>;

class backup_client : public noncopyable {
public:
  backup_client(backup_environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  [[nodiscard]] const backup_environment& in() const { return in_; }
  [[nodiscard]] random_source& random() { return random_; }

  /// From now on, awaits the answer of a node even if each of its steps runs into its deadline.
  /// Otherwise the beginning of a restore could continue, and supersede its own repetition.
  void be_patient() { is_patient_ = true; }

  template <class Query>
  void ask_node(
    const Query& x, const step_outcome& done,
    const std::function<void(typename Query::Reply&)>& answered = {}) {
    ask_admin_of(
      in_.any_machine(random_), parts::method_of(Query::descriptor()),
      parts::serialize(x), [done](const error& why) { done(!why); },
      [answered](const std::string& body) {
        auto reply = typename Query::Reply{};
        const auto is_read = parts::parse(body, reply);
        if (is_read && answered)
          answered(reply);
        return is_read;
      });
  }

  /// Like `ask_node` and `write`, but `done` learns why they have failed.
  template <class Query>
  void try_node(const Query& x, const request_outcome& done) {
    ask_admin_of(
      in_.any_machine(random_), parts::method_of(Query::descriptor()),
      parts::serialize(x), done, [](const std::string&) { return true; });
  }
  void try_write(slot in, storage::conditional_write what, const request_outcome& done);

  /// These await a majority. A write whose condition does not hold succeeds, too.
  void write(slot in, storage::conditional_write what, const step_outcome& done);
  void execute(slot in, storage::command what, const step_outcome& done);
  void put_entry(const storage::catalog_put& x, const step_outcome& done);

  /// Cuts all shards, and checks that the cut has each slot once. Sets `to` only if it succeeds.
  void take_cut(cluster_cut& to, const step_outcome& done);

private:
  using body_reader = std::function<bool(const std::string&)>;

  void ask_admin_of(
    const machine& whom, std::string method, std::string body,
    const request_outcome& done, const body_reader& read) const;
  void send_write(router::data_write_request x, const request_outcome& done);
  void add_copy(storage::copy_answer& made, cluster_cut& to) const;

  backup_environment in_;
  random_source random_;
  bool is_patient_ = false;
};

} // namespace troupe::lab
