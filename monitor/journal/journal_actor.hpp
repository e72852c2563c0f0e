/// The actor, one per node, that writes and queries the journal: the cluster's log of events. The
/// journal is stored in the catalog (the replicated metadata shard), so it survives restarts and is
/// the same on all nodes. While the catalog has no master, events wait in their node's memory.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/locator.hpp"
#include "monitor/journal/catalog_side_rows.hpp"
#include "monitor/journal/event.hpp"
#include "monitor/journal/journal_config.hpp"
#include "monitor/journal/queue.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

struct journal_query {
  wall_point since{};
  std::optional<event_kind> kind;
  std::string node;          ///< Empty: all.
  std::size_t count_max = 0; ///< The newest ones; 0: all.
};

struct journal_excerpt {
  std::vector<journal_event> events; ///< Oldest first.
};

using journal_actor = caf::typed_actor<
  // Stores an event soon.
  caf::reacts_to<journal_event>,
  // Returns the matching events. Fails if the catalog cannot be read.
  caf::replies_to<journal_query>::with<journal_excerpt>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct journal_environment {
  const actors::actor_context* context = nullptr;
  router::data_client_actor data; ///< Reads and writes the catalog.
  journal_config config;
  std::string ids; ///< Prefix of generated event ids. Unique per node and actor start.
};

class journal_state {
public:
  static inline constexpr const char* name = "journal";
  using pointer = journal_actor::stateful_pointer<journal_state>;

  explicit journal_state(pointer self) : self_{self} {}
  void start(journal_environment environment) { environment_ = std::move(environment); }

  void on(journal_event x);
  caf::result<journal_excerpt> on(const journal_query& x);
  void tick(std::uint64_t number);

private:
  struct search;
  using pages_read
    = std::function<void(expected<std::vector<journal_page>>, std::uint64_t version)>;

  void plan(time_point when);
  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }
  void store();
  void write(const std::vector<journal_page>& newest, std::uint64_t version);
  void ended(const error& why);

  /// Reads the newest page and up to `count - 1` before it, oldest first, and the version
  /// of the row with its number.
  void read_newest(std::uint64_t count, pages_read done);
  /// Reads the pages up to `last`. Leaves out those that do not exist.
  void read_pages(
    std::uint64_t last, std::uint64_t count,
    std::function<void(expected<std::vector<journal_page>>)> done);
  void go_on(const std::shared_ptr<search>& x, std::vector<journal_page> pages);

  pointer self_;
  journal_environment environment_;
  journal_queue queue_;
  std::uint64_t own_events_ = 0;
  actors::wake_timer timer_;
  time_point stored_at_{};
  bool storing_ = false;
};

/// Pass this to `spawn` to create the actor.
journal_actor::behavior_type make_journal(
  journal_actor::stateful_pointer<journal_state> self, journal_environment environment);

/// Sends `x` to the journal actor in the node's service locator `of`, if any. Does not wait.
void record(const parts::locator& of, journal_event x);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::journal_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::journal_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::journal_excerpt)
