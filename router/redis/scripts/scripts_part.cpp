#include "actors/base/line_limit.hpp"
#include "actors/engine/behavior.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/commands/script_environment.hpp"
#include "router/redis/databases/parts.hpp"
#include "router/redis/scripts/manager.hpp"
#include "router/redis/scripts/script_feature.hpp"

#include <chrono>
#include <mutex>
#include <optional>
#include <utility>
#include <variant>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::redis {

struct script_task {
  port_task task;
  task_done done;
};

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::script_task)

namespace troupe::router::redis {

namespace {

/// The actor around the node's `script_manager`.
using script_manager_actor = caf::typed_actor<
  // See `script_manager::run`.
  caf::reacts_to<script_task>>;

struct script_manager_state {
  static inline constexpr const char* name = "redis-scripts";
  std::optional<script_manager> core;
};

script_manager_actor::behavior_type make_script_manager(
  script_manager_actor::stateful_pointer<script_manager_state> self,
  const actors::actor_context* context, const data_client_actor& client,
  script_cache* cache) {
  actors::install_defaults(self, context);
  const auto ask = [self, client](
                     const storage::catalog_command& x, duration time_left,
                     const script_manager_environment::answered& then) {
    const auto answered = [then](const expected<data_reply>& reply) {
      then(catalog_reply_of(reply), reply ? reply->at.seq.value() : 0);
    };
    if (
      std::holds_alternative<storage::catalog_put>(x)
      || std::holds_alternative<storage::catalog_delete>(x))
      ask_data(self, client, write_catalog(script_entry_prefix, x, time_left), answered);
    else
      ask_data(self, client, read_catalog(x, time_left), answered);
  };
  self->state.core.emplace(
    script_manager_environment{ask, [context] { return context->clock->now(); }, cache});
  return {[self](script_task& x) {
    self->state.core->run(std::move(x.task), std::move(x.done));
  }};
}

class script_log_of_node final : public script_log {
public:
  explicit script_log_of_node(const actors::actor_context* context) : context_{context} {}

  void write(int level, std::string_view digest, std::string_view text) override {
    constexpr auto notice = 2;
    const auto lock = std::lock_guard{mutex_};
    const auto suppressed
      = (level >= notice ? limit_ : debug_limit_).take(context_->clock->now());
    if (!suppressed)
      return;
    const auto& log = context_->log;
    if (level > notice)
      log.warn(
        "a Redis script logs", "script", digest, "text", text, "suppressed", *suppressed);
    else if (level == notice)
      log.info(
        "a Redis script logs", "script", digest, "text", text, "suppressed", *suppressed);
    else
      log.debug(
        "a Redis script logs", "script", digest, "text", text, "suppressed", *suppressed);
  }

  void stopped(std::string_view digest) override {
    const auto lock = std::lock_guard{mutex_};
    if (const auto suppressed = limit_.take(context_->clock->now()))
      context_->log.warn(
        "a Redis script has passed a limit and was stopped", "script", digest,
        "suppressed", *suppressed);
  }

private:
  const actors::actor_context* context_;
  std::mutex mutex_; // Guards the limits.
  line_limit limit_{20, std::chrono::seconds{1}};
  line_limit debug_limit_{200, std::chrono::seconds{1}};
};

void prepare_scripts(parts::environment& in) {
  auto* cache = in.make<script_cache>();
  script_log* lines = in.make<script_log_of_node>(&in.context);
  const auto to_manager = [locator = in.locator](port_task task, task_done done) {
    if (const auto manager = locator->get<script_manager_actor>())
      caf::anon_send(manager, script_task{std::move(task), std::move(done)});
    else
      done(error_reply("TRYAGAIN this node is not ready"));
  };
  in.locator->put(cache);
  in.locator->put(lines);
  in.locator->put(in.make<script_feature>(cache, to_manager, &in.context));
}

std::vector<actors::child_spec> scripts_children(parts::environment& in) {
  const auto start = [&in] {
    return in.engine->spawn(
      make_script_manager, &in.context, in.get<data_client_actor>(),
      in.get<script_cache*>());
  };
  return {in.child("redis-scripts", start)};
}

parts::document_apply follow_script_flushes(const parts::locator& locator) {
  return [cache = locator.get<script_cache*>()](const parts::document_text& x) {
    cache->flushed_at(x.version);
    x.done({});
  };
}

} // namespace

parts::part redis_scripts_part() {
  return {
    .name = "redis-scripts",
    .stage = parts::part_stage::member,
    .needs = {"data"},
    .prepare = prepare_scripts,
    .children = scripts_children,
    .documents
    = {{.name = script_flush_entry, .journal_kind = "config", .apply = follow_script_flushes}},
  };
}

} // namespace troupe::router::redis
