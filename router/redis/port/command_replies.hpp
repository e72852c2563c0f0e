/// Builds the RESP replies to Redis's COMMAND and its subcommands, which describe the known
/// commands.
/// Source: Redis 7.0, server.c (form), each command's page (content).
#pragma once

#include "router/redis/commands/command_table.hpp"
#include "router/redis/protocol/reply.hpp"

#include <string>

namespace troupe::router::redis {

/// COMMAND, or COMMAND INFO with names. The entry of an unknown name is nil.
[[nodiscard]] std::string
command_info_reply(request_arguments names, resp_version in = resp_version::two);

/// COMMAND DOCS. Leaves unknown names out. Here and above, no names means all; over 1,024 fail.
[[nodiscard]] std::string
command_docs_reply(request_arguments names, resp_version in = resp_version::two);

/// COMMAND LIST with `FILTERBY` and `PATTERN`, `ACLCAT` or `MODULE`, or nothing.
[[nodiscard]] std::string command_list_reply(request_arguments filter);

/// COMMAND GETKEYS: the keys of the request.
/// @pre `request` is not empty.
[[nodiscard]] std::string command_getkeys_reply(request_arguments request);

} // namespace troupe::router::redis
