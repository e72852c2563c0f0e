#include "apps/mall/mall_client.hpp"

#include "apps/mall/inventory.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/calls/admin.pb.h"

#include <chrono>
#include <utility>

namespace troupe::mall {

namespace {

using namespace std::chrono_literals;

constexpr auto connect_deadline = 2s;

// Much longer than call.deadline, so that the node answers first.
constexpr auto call_deadline = 15s;

} // namespace

error mall_client::connect(const std::string& address) {
  if (auto why = client_.connect(address, connect_deadline))
    return why;
  learn(address);
  return {};
}

void mall_client::learn(const std::string& connected) {
  nodes_.clear();
  if (const auto reply = client_.ask(cluster::v1::MembersQuery{}, connect_deadline))
    for (const auto& x : reply->members())
      if ((x.state() == "alive" || x.state() == "suspect") && x.link() != connected)
        nodes_.push_back(x.link());
  nodes_.push_back(connected);
}

std::string mall_client::node_name() const { return client_.node().name.value(); }

void mall_client::call(
  const char* method, std::string request,
  std::function<void(expected<std::string>)> done) {
  auto command = router::v1::InvokeCommand{};
  command.set_service(inventory_service);
  command.set_method(method);
  command.set_request(std::move(request));
  command.set_idempotent(true);
  client_.ask_later(
    command, call_deadline,
    [done = std::move(done)](const expected<router::v1::InvokeCommand::Reply>& x) {
      if (x)
        done(x->reply());
      else
        done(x.error());
    });
}

} // namespace troupe::mall
