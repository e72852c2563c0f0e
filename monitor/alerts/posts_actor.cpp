// The part of the actor of alerts that posts to the webhook.
#include "monitor/alerts/alert_formats.hpp"
#include "monitor/alerts/alerts_actor.hpp"

#include <algorithm>
#include <chrono>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::monitor {

namespace {

/// For posts that are never sent twice.
std::string single_key(std::string_view prefix, wall_point now) {
  return fmt::format("{}-{}", prefix, now.time_since_epoch().count());
}

} // namespace

std::string alerts_actor_state::key_of(const notice& x) const {
  return environment_.cluster + "-" + std::to_string(x.about.id)
         + (x.has_ended ? "-ended" : "-raised");
}

std::string alerts_actor_state::body_of(const std::vector<notice>& all) const {
  const auto format = environment_.config.format;
  if (format == alert_format::alertmanager)
    return alertmanager_json(
      all, environment_.cluster,
      environment_.context->clock->wall_time() + repeater_->lifetime());
  return format == alert_format::slack ? slack_json(all.front(), environment_.cluster)
                                       : json_of(all.front(), environment_.cluster);
}

std::unique_ptr<router::webhook_post> alerts_actor_state::post(
  post_kind kind, const std::vector<notice>& all, const std::string& key,
  duration deadline) {
  const auto& to = environment_.webhook;
  const auto request = router::webhook_request{
    .json = body_of(all), .id = key, .headers = to.headers, .trust = to.trust};
  // The callback does not run within the actor, so it sends a message.
  return std::make_unique<router::webhook_post>(
    *environment_.sockets, *to.url, request, deadline,
    [this, kind, first = all.front()](const error& why) {
      caf::anon_send(
        caf::actor_cast<alerts_actor>(self_), webhook_answer{kind, first, why});
    });
}

void alerts_actor_state::post_next() {
  if (!can_post() || posting_ || now() < post_again_at_)
    return;
  const auto& config = environment_.config;
  const auto next = std::ranges::find_if(notices_, [&](const notice& x) {
    return !posted_.contains({x.about.id, x.has_ended});
  });
  if (!own_posts_.empty())
    posting_ = post(
      post_kind::own, {own_posts_.front().what}, own_posts_.front().key,
      config.webhook_deadline);
  else if (next != notices_.end())
    posting_ = post(post_kind::stored, {*next}, key_of(*next), config.webhook_deadline);
  else if (config.enabled && config.format == alert_format::alertmanager)
    repeat_standing();
}

void alerts_actor_state::repeat_standing() {
  auto known = alert_repeater::input{
    own_->with({}, true), known_.stored,
    is_master_ || (!known_.has_master && own_->tells_of_outage())};
  // This node has stored their ends since it has read them.
  std::erase_if(known.stored, [this](const alert& x) {
    return posted_.contains({x.id, true});
  });
  const auto wall = environment_.context->clock->wall_time();
  if (const auto all = repeater_->due(known, now(), wall); !all.empty())
    posting_ = post(
      post_kind::repeat, all, single_key(environment_.node, wall),
      environment_.config.webhook_deadline);
}

void alerts_actor_state::on(const webhook_answer& x) {
  if (x.kind == post_kind::test)
    return end_test(x.failure);
  posting_.reset();
  const auto age = environment_.context->clock->wall_time() - x.to.at;
  const auto gives_up = x.kind == post_kind::own && x.failure
                        && age >= duration{environment_.config.webhook_repeat};
  if (gives_up)
    environment_.context->log.error(
      "an alert could not be posted; check alerts.webhook", "alert", x.to.about.id,
      "text", x.to.about.what.text);
  if (!x.failure || gives_up) {
    backoff_.reset();
    if (x.kind == post_kind::repeat)
      repeater_->accepted(now());
    else if (x.kind == post_kind::stored)
      posted_.emplace(x.to.about.id, x.to.has_ended);
    else if (!own_posts_.empty() && own_posts_.front().what == x.to)
      own_posts_.pop_front();
    return post_next();
  }
  post_again_at_ = now() + backoff_.next();
  environment_.context->log.warn(
    "the webhook has not accepted an alert; it is posted again", "alert", x.to.about.id,
    "why", x.failure);
}

caf::result<caf::ok_atom> alerts_actor_state::on(const test_webhook& x) {
  if (!can_post())
    return fail(
      ec::wrong_state, environment_.node + " has no webhook; set alerts.webhook");
  if (testing_)
    return fail(ec::busy, "another test is under way; try again in a few seconds");
  const auto wall = environment_.context->clock->wall_time();
  const auto what = finding_of(
    {"test", environment_.node,
     fmt::format(
       "this is a test of the webhook by {}, from {}. Nothing is wrong.", x.author,
       environment_.node)});
  tester_ = self_->make_response_promise<caf::ok_atom>();
  testing_ = post(
    post_kind::test, {notice{alert{0, what, wall}, false, wall}},
    single_key(environment_.node + "-test", wall),
    std::min<duration>(x.timeout, environment_.config.webhook_deadline));
  return tester_;
}

void alerts_actor_state::end_test(const error& failure) {
  testing_.reset();
  if (!failure) {
    tester_.deliver(caf::ok_atom_v);
    return;
  }
  // Not the code of the trouble, which would make the shell think that its node is gone.
  tester_.deliver(fail(
    ec::wrong_state,
    fmt::format(
      "the webhook at {} has not accepted the test from {} (alerts.format is {}): {}",
      to_string(environment_.webhook.url->server), environment_.node,
      to_string(environment_.config.format), sentence_of(failure))));
}

} // namespace troupe::monitor
