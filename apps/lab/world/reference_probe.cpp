#include "apps/lab/world/reference_probe.hpp"

#include "actors/parts/rpc.hpp"
#include "apps/lab/world/ask.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>

#include <caf/actor_cast.hpp>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto look_interval = duration{500ms};
constexpr auto refer_within = duration{2s};

// After `link.silence_max` the link is lost, and after `link.down_after` it is down. That
// takes 3 s.
constexpr auto ended_within = duration{5s};

} // namespace

void reference_probe::start() {
  references_.resize(in_.machines->size());
  look_around();
}

void reference_probe::look_around() {
  if (stopped_)
    return;
  if (references_.size() > 1)
    for (std::size_t i = 0; i < references_.size(); ++i)
      look_at(i);
  in_.engine->after(look_interval, [this] { look_around(); });
}

void reference_probe::look_at(std::size_t index) {
  const auto& holder = in_.at(index);
  const auto& subject = in_.at((index + 1) % references_.size());
  auto& held = references_[index];
  if (!holder.ready() || holder.paused())
    return;
  if (held && held->holder_life != holder.life_count())
    held = nullptr;
  if (held)
    judge(*held, holder, subject);
  if (!held || held->over)
    held = subject.ready() ? refer(holder, subject) : nullptr;
}

void reference_probe::judge(reference& x, const machine& holder, const machine& subject) {
  const auto now = in_.engine->now();
  if (!x.subject_life || (subject.up() && subject.life_count() == *x.subject_life))
    return;
  if (x.over)
    ++ended_count_;
  else if (!x.gone_since)
    x.gone_since = now;
  else if (std::max(*x.gone_since, holder.undisturbed_since()) + ended_within < now)
    in_.violated(
      "references: " + holder.name() + " still has a reference to a process of "
      + subject.name() + " that has ended");
}

reference_probe::reference_ptr
reference_probe::refer(const machine& holder, const machine& subject) {
  using query = cluster::v1::MembersQuery;
  auto result = std::make_shared<reference>(reference{holder.life_count()});
  const auto failed = [result](const error&) { result->over = true; };
  ask<caf::strong_actor_ptr>(
    in_.engine->system(), holder.find<cluster::links_actor>(), refer_within,
    cluster::refer{subject.identity()->id, parts::admin_name},
    [this, result, &subject, failed](const caf::strong_actor_ptr& admin) {
      admin->get()->attach_functor([result] { result->over = true; });
      ask<parts::admin_reply>(
        in_.engine->system(), caf::actor_cast<parts::admin_actor>(admin), refer_within,
        parts::admin_request{parts::method_of(query::descriptor()), {}, refer_within},
        [result, &subject](const parts::admin_reply&) {
          result->subject_life = subject.life_count();
        },
        failed);
    },
    failed);
  return result;
}

} // namespace troupe::lab
