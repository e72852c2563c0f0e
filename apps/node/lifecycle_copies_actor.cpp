// Other processes with the identity of this node, because a data directory was copied. Part of
// `lifecycle_state`. The process that came later ends.
#include "actors/parts/alerts.hpp"
#include "apps/node/lifecycle_actor.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/messages.hpp"

#include <chrono>
#include <memory>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

// A node that has moved starts later by this, if nothing answers at its former address.
constexpr auto original_deadline = std::chrono::seconds{3};

// Within this time, a node has dialled all members that it knows.
constexpr auto all_met_within = std::chrono::seconds{30};

} // namespace

// Before any other node hears of this incarnation, which would supersede the original's.
void lifecycle_state::seek_original() {
  auto* files = locator_->get<disk*>();
  const auto former
    = files == nullptr ? config_.advertise : cluster::read_address(*files);
  if (former == config_.advertise)
    return await_charter();
  if (former.empty())
    return settle_here();
  self_
    ->request(
      locator_->get<cluster::links_actor>(), original_deadline, cluster::contact{former})
    .then(
      [this](const cluster::peer_identity&) { settle_here(); },
      [this, former](const error& why) {
        if (why == ec::in_use)
          end_as_copy(fmt::format(
            "the data directory is a copy of that of {}, which runs at {}",
            config_.name.value(), former));
        else
          settle_here();
      });
}

void lifecycle_state::settle_here() {
  if (auto why = cluster::store_address(*locator_->get<disk*>(), config_.advertise))
    give_up(why);
  else
    await_charter();
}

void lifecycle_state::meet_copy(const cluster::member_news& x) {
  // One of the members may have restarted, and so have accepted this process at first.
  const auto is_refused = x.what == cluster::member_event::cloned
                          && x.about.endpoints.link == config_.advertise
                          && context_->clock->now() - became_at_ < all_met_within;
  if (has_just_joined() || is_refused)
    return end_as_copy(
      "the cluster knows a later incarnation of this node, or another process with this one; "
      "the data directory is an old copy");
  const auto text = fmt::format(
    "The cluster has taken another process for {0}, which runs with a copy of its data "
    "directory. Stop that process, and then restart {0}.",
    config_.name.value());
  context_->log.error("another process has the identity of this node", "remedy", text);
  if (const auto troubles = locator_->get<std::shared_ptr<parts::alerts>>())
    troubles->raise({"clone_accepted", config_.name.value(), text, true});
}

// A service manager starts the node again, and at some point its incarnation is the latest.
void lifecycle_state::end_as_copy(const std::string& why) {
  if (auto* files = locator_->get<disk*>())
    if (auto failure = cluster::mark_old_copy(*files))
      context_->log.error("the copy cannot be marked", "why", render(failure));
  give_up(fail(
    ec::stale_incarnation,
    why
      + ". Move this directory away, and start with an empty one (docs/operate/damage.md)"));
}

} // namespace troupe::apps
