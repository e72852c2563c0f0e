#include "apps/base/connection_actor.hpp"

#include "actors/base/config.hpp"
#include "actors/parts/readable.hpp"
#include "actors/parts/rpc.hpp"
#include "cluster/membership/admin.pb.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto connect_deadline = duration{2s};

constexpr auto race_retries_max = 2;

// After this time the list of members is outdated, and the next request reloads it.
constexpr auto learn_interval = duration{5s};

} // namespace

void connection_state::start(
  const actors::actor_context* context, cluster::links_actor links, bool moves,
  std::function<void(const connected_node&)> moved) {
  context_ = context;
  links_ = std::move(links);
  moves_ = moves;
  moved_ = std::move(moved);
  self_->send(
    links_, cluster::subscribe_links{caf::actor_cast<cluster::link_listener>(self_)});
}

connection_state::place* connection_state::current() {
  return current_ ? &places_.at(*current_) : nullptr;
}

// -- connecting

caf::result<connected_node> connection_state::on(const connect_to& x) {
  if (x.address.empty())
    if (const auto* at = current())
      return at->where;
  auto promise = self_->make_response_promise<connected_node>();
  const auto addresses = x.address.empty() ? known_addresses() : std::vector{x.address};
  connect(addresses, x.deadline, [promise](expected<connected_node> where) mutable {
    if (where)
      promise.deliver(std::move(*where));
    else
      promise.deliver(std::move(where.error()));
  });
  return promise;
}

std::vector<std::string> connection_state::known_addresses() const {
  auto result = std::vector<std::string>{};
  if (!moves_)
    return result;
  if (!last_address_.empty())
    result.push_back(last_address_);
  for (const auto& x : members_)
    if (x != last_address_)
      result.push_back(x);
  return result;
}

// Tries one address after the other. If all fail, reports the error of the first.
void connection_state::connect(
  std::vector<std::string> addresses, duration deadline, const connected& done,
  int race_count) {
  if (addresses.empty())
    return done(fail(
      ec::unreachable,
      moves_ ? "no other node of the cluster is known" : "the connection was lost"));
  const auto all = addresses;
  const auto address = addresses.front();
  addresses.erase(addresses.begin());
  auto try_next = [=, this](const error& cause) {
    auto why = actors::ours(cause);
    // The node has dropped one lane of the new link before the other one arrived. Nodes need this
    // code among themselves, but callers would take it for a final answer.
    if (why == ec::already_exists) {
      if (race_count < race_retries_max)
        return connect(all, deadline, done, race_count + 1);
      why = fail(ec::link_lost, address + ": " + sentence_of(why));
    }
    if (why == ec::deadline_exceeded)
      why = fail(
        ec::deadline_exceeded,
        address + ": no node answered within " + to_text(deadline));
    if (addresses.empty())
      return done(why);
    connect(addresses, deadline, [done, why](expected<connected_node> where) {
      done(where ? std::move(where) : expected<connected_node>{why});
    });
  };
  self_->request(links_, deadline, cluster::contact{address})
    .then(
      [=, this](const cluster::peer_identity& node) {
        arrive({node, address}, deadline, done);
      },
      try_next);
}

void connection_state::arrive(
  const connected_node& where, duration deadline, const connected& done) {
  self_->send(links_, cluster::pin_link{where.node.id, true});
  self_->request(links_, deadline, cluster::refer{where.node.id, parts::admin_name})
    .then(
      [=, this](const caf::strong_actor_ptr& found) {
        const auto id = where.node.id;
        auto& at = places_[id];
        at.where = where;
        at.admin = caf::actor_cast<parts::admin_actor>(found);
        current_ = id;
        last_address_ = where.address;
        moved_(where);
        learn_members();
        release_unused();
        done(where);
      },
      [done](const error& why) { done(actors::ours(why)); });
}

void connection_state::learn_members() {
  auto* at = current();
  if (at == nullptr || !moves_)
    return;
  learned_at_ = context_->clock->now();
  using query = cluster::v1::MembersQuery;
  self_
    ->request(
      at->admin, connect_deadline,
      parts::admin_request{parts::method_of(query::descriptor()), {}, connect_deadline})
    .then(
      [this](const parts::admin_reply& x) {
        auto reply = query::Reply{};
        if (!parts::parse(x.body, reply) || reply.members().empty())
          return; // The node has not joined yet: keep the previous list.
        auto rows = std::vector<cluster::v1::MemberRow>{};
        for (const auto& row : reply.members())
          if (!row.link().empty() && (row.state() == "alive" || row.state() == "suspect"))
            rows.push_back(row);
        std::ranges::sort(rows, parts::natural_less, &cluster::v1::MemberRow::name);
        members_.clear();
        for (const auto& row : rows)
          members_.push_back(row.link());
        move_if_leaving();
      },
      [](const error&) {}); // The link reports when the node is lost.
}

// -- requests

caf::result<parts::admin_reply> connection_state::on(const parts::admin_request& x) {
  auto promise = self_->make_response_promise<parts::admin_reply>();
  if (auto* at = current()) {
    request_from(*at, x, promise);
    return promise;
  }
  connect(
    known_addresses(), std::min(x.deadline, connect_deadline),
    [this, x, promise](const expected<connected_node>& where) mutable {
      if (auto* at = current(); where && at != nullptr)
        request_from(*at, x, promise);
      else
        promise.deliver(
          where ? fail(ec::unreachable, "the connection was lost") : where.error());
    });
  return promise;
}

void connection_state::request_from(
  place& at, const parts::admin_request& x,
  caf::typed_response_promise<parts::admin_reply> promise) {
  if (context_->clock->now() - learned_at_ > learn_interval)
    learn_members();
  ++at.requests_count;
  const auto ended = [this, id = at.where.node.id] {
    if (const auto found = places_.find(id); found != places_.end())
      --found->second.requests_count;
    release_unused();
  };
  self_->request(at.admin, x.deadline, x)
    .then(
      [promise, ended](parts::admin_reply& reply) mutable {
        ended();
        promise.deliver(std::move(reply));
      },
      [promise, ended](const error& why) mutable {
        ended();
        promise.deliver(actors::ours(why));
      });
}

// -- moving

void connection_state::on(const cluster::link_news& x) {
  if (x.kind == cluster::link_news_kind::leaving)
    leaving_.insert_or_assign(x.peer.id, x.address);
  else
    leaving_.erase(x.peer.id);
  if (!current_ || x.peer.id != *current_)
    return;
  if (is_up(x.kind)) {
    move_if_leaving();
  } else {
    places_.erase(*current_);
    current_.reset();
  }
}

// Called when the current node announces that it leaves. A node may have announced it
// before this program connected to it, and then no other address is known yet: so also
// called when the list of members arrives.
void connection_state::move_if_leaving() {
  if (!moves_ || !current_ || !leaving_.contains(*current_))
    return;
  auto others = known_addresses();
  std::erase(others, last_address_);
  for (const auto& [id, address] : leaving_)
    std::erase(others, address);
  // If no other node can be reached, requests still go to the leaving node.
  connect(others, connect_deadline, [](const expected<connected_node>&) {});
}

/// Closes the links to former nodes that have answered all requests.
void connection_state::release_unused() {
  std::erase_if(places_, [this](const auto& x) {
    const auto& [id, at] = x;
    if (id == current_ || at.requests_count > 0)
      return false;
    self_->send(links_, cluster::close_link{id});
    return true;
  });
}

connection_actor::behavior_type make_connection(
  connection_actor::stateful_pointer<connection_state> self,
  const actors::actor_context* context, const cluster::links_actor& links, bool moves,
  std::function<void(const connected_node&)> moved) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, links, moves, std::move(moved));
  return {
    [state](const connect_to& x) { return state->on(x); },
    [state](const parts::admin_request& x) { return state->on(x); },
    [state](const cluster::link_news& x) { state->on(x); },
  };
}

} // namespace troupe::apps
