// What a link replies when it cannot deliver a message of its peer.
#include "actors/base/assert.hpp"
#include "cluster/link/link_actor.hpp"

#include <utility>

#include <caf/make_message.hpp>

namespace troupe::cluster {

// Tells the sender of a note that the addressed actor does not exist.
void link_state::return_to_peer(const payload& note) {
  if (note.kind != payload_kind::note || note.from.value() == 0)
    return;
  const auto told = environment_.codecs->undelivered(
    note.type, note.content,
    fail(ec::unreachable, "the actor does not exist at present"));
  if (!told)
    return;
  auto content = environment_.codecs->encode(*told);
  TROUPE_ASSERT(content);
  perform(core_->send(
    {.kind = payload_kind::note,
     .to = note.from,
     .from = {},
     .call = {},
     .type = std::move(content->type),
     .content = std::move(content->payload)},
    content->lane, now()));
}

void link_state::answer(const payload& request, error why) {
  if (request.kind != payload_kind::request || request.from.value() == 0)
    return;
  auto content = environment_.codecs->encode(caf::make_message(std::move(why)));
  TROUPE_ASSERT(content);
  perform(core_->send(
    {.kind = payload_kind::answer,
     .to = request.from,
     .from = {},
     .call = request.call,
     .type = std::move(content->type),
     .content = std::move(content->payload)},
    content->lane, now()));
}

} // namespace troupe::cluster
