#include "router/backups/uploader_actor.hpp"

#include "cluster/founding/identity_store.hpp"
#include "router/backups/reasons.hpp"
#include "router/backups/rpcs.hpp"
#include "router/backups/store_work.hpp"
#include "storage/checkpoint/copy_source_actor.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

/// The source may be busy with other copies.
constexpr auto copy_source_deadline = duration{std::chrono::minutes{1}};

storage::copy_source_actor copy_source_of(const parts::environment& node) {
  return caf::actor_cast<storage::copy_source_actor>(
    node.names->find(storage::copy_source_name));
}

} // namespace

caf::result<own_backup_settings> backup_uploader_state::on(const backup_run_began& x) {
  perform(core_.run_began(x.run));
  auto promise = self_->make_response_promise<own_backup_settings>();
  node_->get<backup_worker>().run<shared_settings>(
    self_,
    [work = store_work{node_->config_of<backup_config>()}] { return work.settings(); },
    [promise](const expected<shared_settings>& found) mutable {
      promise.deliver(
        found ? own_backup_settings{*found}
              : own_backup_settings{{}, reason_of(found.error())});
    });
  return promise;
}

upload_report backup_uploader_state::on(const upload_order& x) {
  auto out = core_.ordered(x, node_->context.clock->now());
  perform(out);
  return std::move(out.report);
}

void backup_uploader_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(core_.tick(node_->context.clock->now()));
}

void backup_uploader_state::perform(const upload_queue::output& out) {
  if (out.cancels)
    work_.cancel();
  // The answers do not matter: a copy expires by itself, and its upload notices if it has.
  if (const auto source = copy_source_of(*node_)) {
    for (const auto& x : out.remove)
      self_
        ->request(
          source, copy_source_deadline,
          storage::copy_query{x.shard, x.cut, storage::copy_done{}})
        .then([](const storage::copy_answer&) {}, [](const error&) {});
    for (const auto& x : out.keep)
      self_->request(source, copy_source_deadline, storage::locate_copy{x.shard, x.cut})
        .then([](const storage::located_copy&) {}, [](const error&) {});
  }
  alarm_.plan(self_, *node_->context.clock, core_.wake_at());
  if (out.start)
    upload(*out.start);
}

void backup_uploader_state::upload(const upload_order& order) {
  const auto copy = upload_queue::copy{order.shards.front(), order.cut};
  const auto lost = [this, copy](const error& why) {
    ended(copy, {true, {}, reason_of(actors::ours(why)), true});
  };
  const auto work = store_work{node_->config_of<backup_config>(), work_.token()};
  const auto found = [this, copy, order, work](const storage::located_copy& x) {
    node_->get<backup_worker>().run<upload_report>(
      self_,
      [order, work, path = x.path] {
        return expected<upload_report>{work.upload(order, path)};
      },
      [this, copy](const expected<upload_report>& y) {
        ended(copy, y ? *y : upload_report{true, {}, reason_of(y.error())});
      });
  };
  if (const auto source = copy_source_of(*node_))
    self_
      ->request(source, copy_source_deadline, storage::locate_copy{copy.shard, copy.cut})
      .then(found, lost);
  else
    lost(fail(ec::not_found, "the node has no copies"));
}

void backup_uploader_state::ended(const upload_queue::copy& of, upload_report result) {
  if (result.is_copy_damaged)
    scrub_soon(*node_, of.shard);
  if (!result.failure.empty())
    result.failure = storable_text(fmt::format(
      "{} cannot upload shard {}: {}",
      node_->get<cluster::stored_identity>().name.value(), of.shard.value(),
      result.failure));
  perform(core_.ended(of, std::move(result)));
}

backup_uploader_actor::behavior_type make_backup_uploader(
  backup_uploader_actor::stateful_pointer<backup_uploader_state> self,
  const parts::environment* node) {
  actors::install_defaults(self, &node->context);
  auto* state = &self->state;
  state->start(node);
  return {
    [state](const backup_run_began& x) { return state->on(x); },
    [state](const upload_order& x) { return state->on(x); },
    [](const backup_work_ended& x) { x.resume(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

} // namespace troupe::router
