#include "apps/shell/place.hpp"

#include "actors/parts/readable.hpp"

#include <vector>

namespace troupe::apps::shell {

error place::reach() {
  if (auto failure = client_->connect(address_, deadline_))
    return failure;
  address_.clear();
  const auto now = client_->node();
  if (node_ && node_->id != now.id) {
    *notes_ << "note: " << parts::printable(node_->name.value())
            << " is gone; connected to " << parts::printable(now.name.value()) << "\n";
    commands_are_of_node_ = false; // The other node may run another version.
  }
  node_ = now;
  return {};
}

const command_list& place::commands() {
  if (commands_are_of_node_)
    return *commands_;
  if (!reach())
    if (auto reply = client_->ask(parts::v1::CommandsQuery{}, deadline_)) {
      commands_.emplace(
        std::vector<description>{reply->commands().begin(), reply->commands().end()});
      commands_are_of_node_ = true;
      return *commands_;
    }
  if (!commands_)
    commands_.emplace(commands_of_program());
  return *commands_;
}

} // namespace troupe::apps::shell
