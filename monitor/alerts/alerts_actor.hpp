/// Watches the cluster: records changes of nodes and shards in the journal (the cluster's event
/// log), raises alerts, and posts a *notice* to the webhook when an alert begins or ends.
///
/// Each node runs this actor, but the master of the catalog (the metadata shard) does the work. It
/// stores its state in that shard, so that the next master can continue. Other nodes raise only the
/// alerts that no master can (own_alerts.hpp).
#pragma once

#include "actors/base/backoff.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/rpc.hpp"
#include "monitor/alerts/alert_gauges.hpp"
#include "monitor/alerts/alert_repeater.hpp"
#include "monitor/alerts/alert_tracker.hpp"
#include "monitor/alerts/alerts_wire.hpp"
#include "monitor/alerts/cluster_news.hpp"
#include "monitor/alerts/own_alerts.hpp"
#include "monitor/alerts/webhook_file.hpp"
#include "monitor/journal/journal_actor.hpp"
#include "router/data/messages.hpp"
#include "router/http/webhook_io.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

struct list_alerts {
  duration timeout{}; ///< For reading the catalog. 0: it is not read.
};
struct alert_list {
  std::vector<alert> alerts; ///< Critical ones first, then the oldest.
};

struct list_reports {}; ///< Asks for a `report_list`.
struct report_list {
  std::vector<finding> troubles; ///< The problems that this node's modules report.
};

/// Asks the master to check early, because a node has a new problem to report.
struct check_soon {};

struct acknowledge_alert {
  std::uint64_t id = 0;
  std::string author;
};

/// Posts an alert that only says that it is a test.
struct test_webhook {
  std::string author;
  duration timeout{};
};

enum class post_kind : std::uint8_t {
  stored, ///< A notice from the catalog.
  own,    ///< A notice that this node has made by itself.
  repeat, ///< Resends active alerts, so that Alertmanager does not expire them.
  test,
};

struct webhook_answer {
  post_kind kind{};
  notice to;     ///< The first notice in the post.
  error failure; ///< None: the webhook has accepted the post.
};

using alerts_actor = caf::typed_actor<
  // Changes of members, of shard masters, and of the load balancer's failed servers.
  caf::reacts_to<cluster::member_news>, caf::reacts_to<router::data_changed>,
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Lists the active alerts. If the catalog cannot be read, the list says so.
  caf::replies_to<list_alerts>::with<alert_list>,
  caf::replies_to<list_reports>::with<report_list>, caf::reacts_to<check_soon>,
  // Marks an alert as acknowledged. Fails with ec::not_found, or if the catalog write fails.
  caf::replies_to<acknowledge_alert>::with<alert>,
  // Posts a test alert. Fails with the webhook's error.
  caf::replies_to<test_webhook>::with<caf::ok_atom>,
  // Private: what the webhook has answered, and the actor's own timer.
  caf::reacts_to<webhook_answer>, caf::reacts_to<caf::tick_atom>>;

class alerts_actor_state;

struct alerts_environment {
  using pointer = alerts_actor::stateful_pointer<alerts_actor_state>;

  const actors::actor_context* context = nullptr;
  /// Asks all nodes which conditions are met. `done` runs in `self`.
  std::function<void(
    pointer self, duration deadline, parts::receiver<std::vector<finding>> done)>
    find_conditions;
  /// Asks the catalog's replicas for their election number; 0 with a master. `done` runs in `self`.
  std::function<void(
    pointer self, duration deadline, parts::receiver<std::uint64_t> done)>
    find_epoch;
  /// Sends `check_soon` to the actor of that node.
  std::function<void(pointer self, const node_id& master)> prompt;
  std::shared_ptr<parts::alerts> troubles; ///< Problems that local modules report.
  node_id self;
  std::string node;               ///< The name of this node.
  std::string cluster;            ///< The name of the cluster.
  router::data_client_actor data; ///< Reads and writes the catalog.
  journal_actor journal;
  alerts_config config;
  boost::asio::io_context* sockets = nullptr; ///< Null in simulations: nothing is posted.
  webhook_target webhook{};
};

class alerts_actor_state {
public:
  static inline constexpr const char* name = "alerts";
  using pointer = alerts_actor::stateful_pointer<alerts_actor_state>;

  explicit alerts_actor_state(pointer self) : self_{self} {}
  void start(alerts_environment environment);

  void on(const cluster::member_news& x);
  void on(const router::data_changed& x);
  std::uint64_t on(const registry::push& x);
  caf::result<alert_list> on(const list_alerts&);
  caf::result<alert> on(const acknowledge_alert& x);
  report_list on(list_reports);
  void on(check_soon) { check_again_at_ = {}; }
  caf::result<caf::ok_atom> on(const test_webhook& x);
  void on(const webhook_answer& x);
  void tick();

private:
  struct stored_state {
    watch_state state;
    std::uint64_t version = 0; ///< 0: nothing is stored yet.
  };
  using findings = std::optional<std::vector<finding>>; // None: they are not known.
  using notice_id = std::pair<std::uint64_t, bool>; // Alert, and whether it has ended.

  struct own_post {
    notice what;
    std::string key; ///< The value of the header Idempotency-Key.
  };

  void look_at_node();
  void tell_own(const notice& x);
  void learn_epoch();
  void refresh();
  void remember(const stored_state& x);

  void report_news();
  void check();
  void read(duration deadline, std::function<void(expected<stored_state>)> done);
  void take(const findings& found, const stored_state& before);
  void drop_notices(alert_state& x);
  void acknowledge(
    const acknowledge_alert& x, int attempts, caf::typed_response_promise<alert> to);

  void report(std::vector<notice> all);

  // Posts to the webhook.
  [[nodiscard]] bool can_post() const {
    return environment_.webhook.url && environment_.sockets != nullptr;
  }
  void post_next();
  void repeat_standing();
  [[nodiscard]] std::unique_ptr<router::webhook_post> post(
    post_kind kind, const std::vector<notice>& all, const std::string& key,
    duration deadline);
  [[nodiscard]] std::string body_of(const std::vector<notice>& all) const;
  void end_test(const error& failure);
  [[nodiscard]] std::string key_of(const notice& x) const;

  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  pointer self_;
  alerts_environment environment_;
  std::optional<alert_tracker> tracker_;
  known_cluster seen_;                                                 // By this node.
  std::map<std::string, std::set<registry::owner_id>> failed_servers_; // Who says so.
  bool is_master_ = false; // This node is the catalog's master.
  bool checking_ = false;
  time_point check_again_at_{}; // Not before.

  std::optional<own_alerts> own_;
  std::optional<alert_gauges> gauges_;
  own_alerts::input known_{.has_master = false};
  std::uint64_t known_version_ = 0; // The version of `known_.stored`.
  bool asking_ = false; // A request for the epoch or the stored alerts is open.
  time_point ask_again_at_{};
  time_point learn_epoch_at_{};
  std::optional<node_id> master_; // The catalog's master.
  std::deque<own_post> own_posts_;
  std::map<std::uint64_t, unsigned> repeats_; // How often an own alert has ended.

  std::unique_ptr<router::webhook_post> posting_;
  backoff backoff_{std::chrono::seconds{1}, std::chrono::minutes{1}}; // For failed posts.
  time_point post_again_at_{};
  std::optional<alert_repeater> repeater_;
  std::unique_ptr<router::webhook_post> testing_;
  caf::typed_response_promise<caf::ok_atom> tester_;

  // Only while this node is the master:
  std::optional<known_cluster> reported_; // Events about it are in the journal.
  std::vector<notice> notices_;
  std::set<notice_id> in_journal_;
  std::set<notice_id> posted_;
};

/// Pass this to `spawn` to create the actor.
/// @pre what `environment` points to outlives the actor.
alerts_actor::behavior_type make_alerts(
  alerts_actor::stateful_pointer<alerts_actor_state> self,
  alerts_environment environment);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::list_alerts)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::alert_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::list_reports)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::report_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::check_soon)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::acknowledge_alert)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::alert)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::test_webhook)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::webhook_answer)
