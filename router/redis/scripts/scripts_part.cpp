#include "actors/base/line_limit.hpp"
#include "router/redis/commands/script_log.hpp"
#include "router/redis/scripts/manager_actor.hpp"
#include "router/redis/scripts/parts.hpp"
#include "router/redis/scripts/script_feature.hpp"

#include <chrono>
#include <mutex>
#include <utility>

#include <caf/send.hpp>

namespace troupe::router::redis {

namespace {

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
  auto* book = in.make<script_cache>();
  script_log* lines = in.make<script_log_of_node>(&in.context);
  const auto to_keeper = [locator = in.locator](port_task task, task_done done) {
    if (const auto keeper = locator->get<script_manager_actor>())
      caf::anon_send(keeper, script_task{std::move(task), std::move(done)});
    else
      done(error_reply("TRYAGAIN this node is not ready"));
  };
  in.locator->put(book);
  in.locator->put(lines);
  in.locator->put(in.make<script_feature>(book, to_keeper, &in.context));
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
  return [book = locator.get<script_cache*>()](const parts::document_text& x) {
    book->flushed_at(x.version);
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
