#include "router/front/cache/purge_manager_actor.hpp"

#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"
#include "storage/catalog/catalog_wire.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::router::front {

namespace {

constexpr auto purges_key = "front/purges";

// A lease begins with its read, so a read that has waited for long is worth little.
constexpr auto purges_deadline = std::chrono::milliseconds{750};

} // namespace

void purge_manager_state::start(purge_manager_environment in) {
  in_ = std::move(in);
  desk_ = purge_tracker{to_string(in_.self.value())};
  // An earlier keeper has taken the number of the last purge with it.
  if (in_.cache != nullptr) {
    in_.cache->trust_until(time_point::min());
    in_.cache->remove({std::string{label_of_all}});
  }
}

purge_manager_state::promise purge_manager_state::take(const purge_request& x) {
  const auto request = ++last_request_;
  auto result = self_->make_response_promise<purge_tracker::ending>();
  requests_.emplace(request, result);
  perform(
    x.labels.empty() ? desk_.confirm(request, x.number, now())
                     : desk_.purge(request, x.labels, now()));
  return result;
}

void purge_manager_state::follow_cache() {
  if (in_.cache == nullptr)
    return;
  perform(desk_.use_cache(in_.cache->is_used(), now()));
  perform(desk_.purge(0, in_.cache->take_purges(), now()));
}

void purge_manager_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(desk_.tick(now()));
}

void purge_manager_state::perform(const purge_tracker::output& out) {
  if (in_.cache != nullptr && !out.remove.empty()) {
    in_.cache->remove(out.remove);
    in_.cache->metrics().purges.add(out.remove.size());
  }
  if (in_.cache != nullptr && out.trust_until)
    in_.cache->trust_until(*out.trust_until);
  if (out.put)
    write(*out.put);
  if (out.read)
    read();
  for (const auto& x : out.questions)
    ask(x);
  for (const auto& x : out.endings)
    if (auto request = requests_.extract(x.request))
      request.mapped().deliver(x);
  alarm_.plan(self_, *in_.context->clock, out.wake_at);
}

void purge_manager_state::read() {
  const auto answered = [this](const expected<data_reply>& x) {
    const auto reply = catalog_reply_of(x);
    if (!reply)
      return perform(desk_.failed(now()));
    const auto entry
      = reply->entries.empty() ? storage::catalog_entry{} : reply->entries.front();
    // A record that is malformed begins anew, so all fronts empty their caches.
    const auto record = decode_purges(entry.value).value_or(purge_record{});
    perform(desk_.seen(entry.version, record, now()));
  };
  ask_data(
    self_, in_.data, read_catalog(storage::catalog_get{purges_key}, purges_deadline),
    answered);
}

void purge_manager_state::write(const purge_tracker::write& x) {
  auto put
    = storage::catalog_put{purges_key, encode_purges(x.record), storage::is_absent{}};
  if (x.expected != 0)
    put.expected = storage::has_version{x.expected};
  const auto answered = [this](const expected<data_reply>& y) {
    const auto reply = catalog_reply_of(y);
    const auto is_written = reply && reply->status == storage::catalog_status::ok;
    perform(is_written ? desk_.written(now()) : desk_.failed(now()));
  };
  ask_data(
    self_, in_.data, write_catalog(purges_key, put, purge_tracker::lease), answered);
}

// A node that cannot be asked needs no handling: the purge waits for the end of its lease.
void purge_manager_state::ask(const purge_tracker::question& x) {
  auto peer = uuid{};
  if (!parse(x.node, peer))
    return;
  const auto request = in_.confirmation(x.number);
  const auto ignore = [](const error&) {};
  const auto ask_admin = [this, x, request, ignore](const caf::strong_actor_ptr& admin) {
    self_
      ->request(caf::actor_cast<parts::admin_actor>(admin), purge_tracker::lease, request)
      .then(
        [this, x](const parts::admin_reply&) { perform(desk_.confirmed(x, now())); },
        ignore);
  };
  self_
    ->request(
      in_.links, purge_tracker::lease, cluster::refer{node_id{peer}, parts::admin_name})
    .then(ask_admin, ignore);
}

purge_manager::behavior_type make_purge_manager(
  purge_manager_state::pointer self, const purge_manager_environment& in) {
  actors::install_defaults(self, in.context);
  auto* state = &self->state;
  state->start(in);
  return {
    [state](const purge_request& x) { return state->take(x); },
    [state](caf::flush_atom) { state->follow_cache(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

} // namespace troupe::router::front
