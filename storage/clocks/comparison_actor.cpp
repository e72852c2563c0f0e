#include "storage/clocks/comparison_actor.hpp"

#include "actors/parts/readable.hpp"
#include "cluster/model/member_meta.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <fmt/format.h>

namespace troupe::clocks {

namespace {

constexpr auto condition = "clock_differs";

peer_kind kind_of(const cluster::member_news& x) {
  if (!present(x.about.state))
    return peer_kind::absent;
  return cluster::decode_member_meta(x.about.meta).compares_clocks ? peer_kind::answers
                                                                   : peer_kind::too_old;
}

actors::wall_trust trust_of(startup x) {
  if (x == startup::done)
    return actors::wall_trust::trusted;
  return x == startup::alone ? actors::wall_trust::alone : actors::wall_trust::comparing;
}

} // namespace

void comparison_state::start(comparison_environment environment) {
  in_ = std::move(environment);
  offset_ = &in_.context->metrics->make_gauge(
    "troupe_clocks_offset_seconds",
    "How far the wall clock of this machine is ahead of those of the other nodes.");
  jumps_ = &in_.context->metrics->make_counter(
    "troupe_clocks_jumps_total", "Jumps of the wall clock against the monotonic clock.");
  const auto at = in_.clock->read_system();
  core_.emplace(in_.settings, in_.self.id, at);
  self_->send(
    in_.membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  perform(core_->tick(at));
}

void comparison_state::on(const cluster::member_news& x) {
  perform(core_->member(x.about.node.id, kind_of(x), in_.clock->read_system()));
}

void comparison_state::on(const cluster::peer_identity& from, const clock_query& x) {
  if (from.role != cluster::link_role::node)
    return;
  const auto at = in_.clock->read_system();
  perform(core_->asked(x, at));
  self_->send(
    in_.links,
    cluster::post{from.id, comparison_name, caf::make_message(core_->answer_to(x, at))});
}

void comparison_state::on(const cluster::peer_identity& from, const clock_answer& x) {
  if (from.role == cluster::link_role::node)
    perform(core_->answered(from.id, x, in_.clock->read_system()));
}

void comparison_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(core_->tick(in_.clock->read_system()));
}

void comparison_state::perform(const comparison::output& out) {
  in_.clock->use(core_->skew(), trust_of(core_->state()));
  for (const auto& to : out.ask)
    self_->send(
      in_.links, cluster::post{to, comparison_name, caf::make_message(out.question)});
  if (out.jump) {
    jumps_->add();
    in_.context->log.warn("the wall clock has jumped", "ms", to_milliseconds(*out.jump));
  }
  offset_->set(to_seconds(core_->offset()));
  tell_result();
  alarm_.plan(self_, *in_.clock, out.wake_at);
}

void comparison_state::tell_result() {
  const auto result = core_->result();
  // While a jump is being compared, the offset is not yet that of the verdict.
  const auto has_moved
    = std::chrono::abs(core_->offset() - told_offset_) > in_.settings.offset_max
      && std::chrono::abs(core_->offset()) > in_.settings.offset_max;
  if (result == told_ && (result == verdict::agrees || !has_moved))
    return;
  told_ = result;
  told_offset_ = core_->offset();
  in_.replicas->set(condition, result == verdict::differs);
  const auto& subject = in_.self.name.value();
  if (result == verdict::agrees) {
    in_.alerts->end(condition, subject);
    in_.context->log.info("the wall clock agrees with the others again");
    return;
  }
  const auto text = failure_text();
  in_.alerts->raise({condition, subject, text});
  in_.context->log.error("the wall clock differs", "what", text);
}

std::string comparison_state::failure_text() const {
  const auto offset = core_->offset();
  const auto head = fmt::format(
    "The clock of {} is {} {}", in_.self.name.value(),
    parts::readable_seconds(to_seconds(std::chrono::abs(offset))),
    offset > duration::zero() ? "ahead of" : "behind");
  if (told_ == verdict::differs)
    return head
           + " the majority of the nodes. The node uses their time, and leaves its "
             "masterships to others. Set its clock, and check its NTP service.";
  return head
         + " the time that the cluster has used, or that of another node, and no majority "
           "of the nodes agrees on a time. Check the clocks of all nodes.";
}

comparison_actor::behavior_type make_comparison(
  comparison_actor::stateful_pointer<comparison_state> self,
  comparison_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const cluster::peer_identity& from, const clock_query& x) {
      state->on(from, x);
    },
    [state](const cluster::peer_identity& from, const clock_answer& x) {
      state->on(from, x);
    },
    [state](const cluster::member_news& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::clocks
