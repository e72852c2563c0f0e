#include "router/data/order_nodes.hpp"

#include "actors/base/containers.hpp"
#include "actors/parts/part.hpp"
#include "cluster/membership/member_choice.hpp"
#include "cluster/membership/messages.hpp"
#include "router/data/catalog_access.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;
using orders_outcome = storage::v1::PlanQuery::Reply;

// Long enough for an election.
constexpr auto orders_deadline = duration{5s};

// Somebody else may change the orders at the same time.
constexpr auto attempts_max = 5;

/// The plan describes the cluster as if the order were in force, but it is not stored.
error refusal_of_order(std::string hindrance) {
  constexpr auto as_planned = std::string_view{" is drained, but "};
  if (const auto at = hindrance.find(as_planned); at != std::string::npos)
    hindrance.replace(at, as_planned.size(), " cannot be drained, because ");
  return fail(ec::wrong_state, "nothing was changed: " + hindrance);
}

/// One change of the orders, from reading them to writing them.
class node_ordering : public std::enable_shared_from_this<node_ordering> {
public:
  node_ordering(
    parts::rpc_context in, order_change change, parts::receiver<order_result> done)
      : in_{std::move(in)}, change_{std::move(change)}, done_{std::move(done)} {}

  void begin() {
    const auto membership = in_.get<cluster::membership_actor>();
    if (!membership)
      return done_(parts::not_joined());
    in_.self->request(membership, in_.deadline, cluster::atom::members_v)
      .then(
        [self = shared_from_this()](std::vector<cluster::member>& all) {
          self->choose(std::move(all));
        },
        [self = shared_from_this()](const error& why) { self->done_(why); });
  }

private:
  void choose(std::vector<cluster::member> all) {
    members_ = std::move(all);
    if (!change_.nodes.empty()) {
      auto chosen = cluster::members_called(change_.nodes, members_);
      if (!chosen)
        return done_(chosen.error());
      chosen_ = std::move(*chosen);
    }
    for (const auto& x : chosen_)
      if (!has_element(result_.nodes, x.node.name.value()))
        result_.nodes.push_back(x.node.name.value());
    in_.ask(
      storage::v1::PlanQuery{},
      [self = shared_from_this()](const expected<orders_outcome>& x) {
        if (!x)
          return self->done_(x.error());
        self->known_ = {x->obstacles().begin(), x->obstacles().end()};
        self->read();
      });
  }

  void read() {
    catalog_access{in_, orders_deadline}.get(
      storage::node_orders_key,
      [self = shared_from_this()](const expected<storage::catalog_entry>& x) {
        if (x)
          self->change(*x);
        else
          self->done_(x.error());
      });
  }

  void change(const storage::catalog_entry& x) {
    auto orders = storage::node_orders{};
    if (auto found = storage::decode_node_orders(as_bytes(x.value)))
      orders = std::move(*found);
    for (const auto& node : chosen_)
      change_.of_node(orders.of(node.node.id), node);
    if (change_.of_all)
      change_.of_all(orders);
    tidy(orders);
    const auto put = put_at_version(storage::node_orders_key, encode(orders), x.version);
    auto query = storage::v1::PlanQuery{};
    query.set_orders(put.value);
    in_.ask(query, [self = shared_from_this(), put](expected<orders_outcome> plan) {
      if (plan)
        self->write(put, std::move(*plan));
      else
        self->done_(plan.error());
    });
  }

  /// Drops the orders for nodes that were forgotten, and those that order nothing.
  void tidy(storage::node_orders& x) const {
    std::erase_if(x.nodes, [&](const storage::node_order& order) {
      const auto is_known = std::ranges::any_of(
        members_, [&](const cluster::member& y) { return y.node.id == order.node; });
      return !is_known || order == storage::node_order{order.node, {}, {}, {}};
    });
  }

  void write(const storage::catalog_put& put, orders_outcome plan) {
    result_.hindrances.clear();
    for (const auto& x : plan.obstacles())
      if (!known_.contains(x))
        result_.hindrances.push_back(x);
    result_.plan = std::move(plan);
    if (change_.needs_room && !result_.hindrances.empty())
      return done_(refusal_of_order(result_.hindrances.front()));
    catalog_access{in_, orders_deadline}.write(
      storage::node_orders_key, put,
      [self = shared_from_this()](const catalog_written& x) {
        if (!x.why)
          self->done_(std::move(self->result_));
        else if (x.why == ec::wrong_state && --self->attempts_ > 0)
          self->read();
        else
          self->done_(x.why);
      });
  }

  parts::rpc_context in_;
  order_change change_;
  parts::receiver<order_result> done_;
  std::vector<cluster::member> members_;
  std::vector<cluster::member> chosen_;
  std::set<std::string> known_; ///< Obstacles that have nothing to do with this order.
  order_result result_;
  int attempts_ = attempts_max;
};

} // namespace

void order_nodes(
  const parts::rpc_context& in, const order_change& x,
  const parts::receiver<order_result>& done) {
  std::make_shared<node_ordering>(in, x, done)->begin();
}

} // namespace troupe::router
