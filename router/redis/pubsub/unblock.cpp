#include "router/redis/pubsub/unblock.hpp"

#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/pubsub/hub.hpp"
#include "router/redis/pubsub/waiting_lines.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// A client may end only a command that it could have sent itself.
bool may_unblock(const port_client& caller, const pubsub_topic& x) {
  const auto place = parse_place_in_line(x.line);
  const auto needed = place && place->line == line_of_readers ? actors::right::read
                                                              : actors::right::write;
  return x.scope / databases_per_set == caller.origin.database.id / databases_per_set
         && actors::permits(caller.who.rights, needed, x.name);
}

bool send_unblock(
  pubsub_hub& hub, const port_client& caller, std::int64_t id, std::string_view message) {
  auto result = false;
  hub.use([&](pubsub_hub::access in) {
    const auto found = in.core.waiting().addresses_of(id);
    result = !found.empty() && std::ranges::all_of(found, [&](const auto& x) {
      return x.node == found.front().node && may_unblock(caller, x.topic);
    });
    if (result)
      in.core.tell_blocked(found.back(), message, in.out);
  });
  return result;
}

} // namespace

/// CLIENT UNBLOCK id [TIMEOUT | ERROR]
void unblock_client(pubsub_hub& hub, const port_task& task, task_done done) {
  const auto& words = task.words;
  if (words.size() > 4)
    return done(error_reply(fmt::format(
      "ERR unknown subcommand or wrong number of arguments for '{}'. Try CLIENT HELP.",
      words[1])));
  const auto reason = words.size() == 4 ? std::string_view{words[3]} : "timeout";
  const auto fails = equals_ignoring_case(reason, "error");
  if (!fails && !equals_ignoring_case(reason, "timeout"))
    return done(error_reply("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"));
  const auto id = parse_integer(words[2]);
  if (!id)
    return done(error_reply(not_an_integer));
  // With their answers, the other nodes tell who waits now.
  hub.when_delivered(
    true, [&hub, caller = task.client, id = *id, fails, done = std::move(done)] {
      if (send_unblock(hub, caller, id, fails ? wake_with_error : wake_with_timeout))
        hub.when_delivered(false, [done] { done(integer_reply(1)); });
      else
        done(integer_reply(0));
    });
}

} // namespace troupe::router::redis
