#include "cluster/membership/seed_store_actor.hpp"

#include <cstddef>
#include <sstream>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::cluster {

namespace {

using namespace std::chrono_literals;

constexpr auto seeds_path = "SEEDS";
constexpr auto seed_file_bytes_max = std::size_t{16} << 10;

// One is enough to find the others.
constexpr auto seed_count_max = std::size_t{8};

// Members often change together, for example when a cluster starts.
constexpr auto write_after = 5s;

} // namespace

std::vector<std::string> read_seeds(disk& files) {
  const auto bytes = read_file(files, seeds_path, seed_file_bytes_max);
  auto result = std::vector<std::string>{};
  if (!bytes)
    return result;
  auto lines = std::istringstream{std::string{as_text(*bytes)}};
  for (auto line = std::string{}; std::getline(lines, line);)
    if (!line.empty())
      result.push_back(line);
  return result;
}

void seed_store_state::start(
  const actors::actor_context* context, disk* files, const node_id& own,
  const membership_actor& membership) {
  context_ = context;
  files_ = files;
  own_ = own;
  self_->send(membership, subscribe_members{caf::actor_cast<member_listener>(self_)});
}

void seed_store_state::on(const member_news& x) {
  if (x.about.node.id == own_)
    return;
  if (present(x.about.state))
    present_.insert_or_assign(x.about.node.id, x.about.endpoints.link);
  else
    present_.erase(x.about.node.id);
  if (!std::exchange(armed_, true))
    context_->clock->after(self_, duration{write_after}, caf::tick_atom_v);
}

void seed_store_state::write() {
  armed_ = false;
  auto text = std::string{};
  auto count = std::size_t{0};
  for (const auto& [id, address] : present_)
    if (count++ < seed_count_max)
      text += address + "\n";
  // A node that sees nobody needs the old addresses most.
  if (text.empty() || text == written_)
    return;
  if (auto why = replace_file(*files_, seeds_path, as_bytes(text))) {
    context_->log.error("the addresses of members cannot be stored", "why", render(why));
    self_->quit(std::move(why));
    return;
  }
  written_ = std::move(text);
}

seed_store_actor::behavior_type make_seed_store(
  seed_store_actor::stateful_pointer<seed_store_state> self,
  const actors::actor_context* context, disk* files, const node_id& own,
  const membership_actor& membership) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, files, own, membership);
  return {
    [state](const member_news& x) { state->on(x); },
    [state](caf::tick_atom) { state->write(); },
  };
}

} // namespace troupe::cluster
