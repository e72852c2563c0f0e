#include "router/zookeeper/tree/own_session.hpp"

#include "router/zookeeper/protocol/path.hpp"

namespace troupe::zookeeper {

namespace {

constexpr auto own_connection = -1; // Those of the port are positive.
constexpr auto own_timeout_ms = 10'000;

} // namespace

own_session::own_session(follower& source, std::string client, std::string password)
    : source_{source}, client_{std::move(client)}, password_{std::move(password)} {
  source_.observe(*this);
}

void own_session::hold(std::map<std::string, std::string> data_by_path) {
  wanted_ = std::move(data_by_path);
  std::erase_if(wanted_, [](const auto& x) { return !is_valid_path(x.first); });
  may_differ_ = true;
}

void own_session::tick() {
  if (!is_active() || source_.tree() == nullptr || asked_count_ > 0)
    return;
  if (!is_attached_)
    return greet();
  if (wanted_.empty())
    return ask({opcode::close_session});
  source_.ask({.bytes = jute_writer{}.int64(id_).take()}, nullptr);
  if (std::exchange(may_differ_, false))
    reconcile(*source_.tree());
}

void own_session::changed(const change& x) {
  may_differ_ = true;
  if (x.kind == change_kind::close_session && x.session == id_) {
    id_ = 0;
    is_attached_ = false;
  }
}

void own_session::lost() {
  is_attached_ = false;
  asked_count_ = 0;
}

void own_session::greet() {
  ++asked_count_;
  source_.ask(
    {proposal_kind::greet, own_connection, 0,
     framed(client_) + encode(greeting{0, own_timeout_ms, id_, password_})},
    [this](const proposal_result& x, time_point) {
      --asked_count_;
      id_ = jute_reader{x.body}.int64();
      is_attached_ = may_differ_ = x.code == status::ok;
      if (is_attached_)
        tick();
    });
}

void own_session::reconcile(const znode_tree& tree) {
  if (tree.ephemerals().contains(id_))
    for (const auto path : tree.ephemerals().at(id_))
      if (!wanted_.contains(std::string{path}))
        ask({opcode::remove, std::string{path}});
  auto parents = std::set<std::string_view>{};
  for (const auto& [path, data] : wanted_)
    for (auto x = parent_of(path); tree.find(x) == nullptr; x = parent_of(x))
      parents.insert(x);
  for (const auto path : parents)
    ask({opcode::create, std::string{path}, std::string{}});
  for (const auto& [path, data] : wanted_)
    if (const auto* found = tree.find(path); found == nullptr)
      ask(
        {opcode::create, path, data, -1,
         static_cast<std::int32_t>(create_mode::ephemeral)});
    else if (found->owner == id_ && found->data != data)
      ask({opcode::set_data, path, data});
}

void own_session::ask(const operation& x) {
  ++asked_count_;
  source_.ask(
    {proposal_kind::request, own_connection, id_, encode(request{0, x.code, {x}})},
    [this](const proposal_result&, time_point) { --asked_count_; });
}

} // namespace troupe::zookeeper
