/// Translates between the HTTP admin API (/api) and the RPCs that list and run a node's commands.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/parts/rpc.hpp"
#include "actors/parts/shell_wire.hpp"
#include "monitor/http/api_request.hpp"

#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

using command_descriptions = std::vector<parts::v1::Command>;

/// Wraps the Protobuf query `x` in an admin RPC on behalf of the authenticated client `who`.
template <class Query>
[[nodiscard]] parts::admin_request
admin_request_of(const Query& x, duration deadline, actors::peer_proof who) {
  return {
    parts::method_of(Query::descriptor()), parts::serialize(x), deadline, std::move(who)};
}

/// Reads the answer to a `CommandsQuery`. Fails with ec::malformed.
[[nodiscard]] expected<command_descriptions> read_commands(const std::string& body);

/// Returns the JSON for `GET /api`: the node's name, the client's name and role, and all commands.
[[nodiscard]] std::string list_of(
  const command_descriptions& commands, const std::string& node,
  const actors::peer_proof& who);

/// Returns the command that a request names. Fails with ec::not_found.
[[nodiscard]] expected<const parts::v1::Command*>
find_command(const command_descriptions& commands, const api_request& x);

/// Builds the RPC that runs the command `what` with the arguments of `x`. Fails with
/// ec::invalid_argument and a usage hint.
[[nodiscard]] expected<parts::v1::RunCommand>
order_of(const parts::v1::Command& what, const api_request& x);

/// Converts the reply to a `RunCommand` into the HTTP answer.
[[nodiscard]] api_answer
read_answer(const parts::v1::Command& what, const std::string& body);

} // namespace troupe::monitor
