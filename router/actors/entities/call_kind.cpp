#include "router/actors/entities/call_kind.hpp"

#include "actors/base/assert.hpp"

#include <array>
#include <cstddef>

namespace troupe::router {

reply_policy policy_of(call_kind kind, bool idempotent) {
  struct kind_policies {
    call_kind kind;
    reply_policy usual;
    reply_policy if_idempotent;
  };
  using place = reply_place;
  using on = reply_policy;
  using lookup = reply_lookup;
  static constexpr auto table = std::array<kind_policies, 5>{{
    // A retry stores even the reply to a read. That stops an earlier attempt whose write is still
    // on its way to the shard.
    {call_kind::plain,
     {place::recent, on::change | on::retry, lookup::on_retry},
     {place::nowhere, 0, lookup::never}},
    // A much later retry, even of an idempotent method, would undo the changes of others.
    {call_kind::client_key,
     {place::row, on::any_end, lookup::always},
     {place::row, on::change, lookup::always}},
    // A late attempt must neither overtake the next message nor get another answer.
    {call_kind::message,
     {place::receipt, on::any_end, lookup::always},
     {place::receipt, on::any_end, lookup::always}},
    // Only a refusal leaves the timer in the entity's table.
    {call_kind::timer,
     {place::receipt, on::refusal, lookup::always},
     {place::receipt, on::refusal, lookup::always}},
    {call_kind::stored,
     {place::receipt, on::any_end, lookup::always},
     {place::receipt, on::change | on::refusal, lookup::always}},
  }};
  const auto& row = table.at(static_cast<std::size_t>(kind));
  TROUPE_ASSERT(row.kind == kind);
  return idempotent ? row.if_idempotent : row.usual;
}

} // namespace troupe::router
