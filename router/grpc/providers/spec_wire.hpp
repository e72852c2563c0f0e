/// Converts the configuration of external gRPC servers (`server_spec`) and the state of their
/// self-registration (`lease_state`) to and from Protobuf (*wire*), JSON and TOML.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/grpc/providers/server_spec.hpp"
#include "router/grpc/providers/wanted_servers.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::v1 {
class LeaseCommand_Reply; // NOLINT(readability-identifier-naming): protoc names them.
class ServerSpec;         // NOLINT(readability-identifier-naming)
} // namespace troupe::router::v1

namespace troupe::router::grpc {

[[nodiscard]] v1::ServerSpec to_wire(const server_spec& x);
[[nodiscard]] server_spec from_wire(const v1::ServerSpec& x);
[[nodiscard]] v1::LeaseCommand_Reply to_wire(const lease_state& x);

[[nodiscard]] std::string server_list_text(const std::vector<server_spec>& all);

/// Parses `server_list_text`: one JSON object per line and server. Fails with ec::invalid_argument,
/// naming the line, also for a repeated address.
[[nodiscard]] expected<std::vector<server_spec>> parse_server_list(std::string_view text);

/// Parses one server. Fails with ec::invalid_argument.
[[nodiscard]] expected<server_spec> parse_server_json(const std::string& text);
[[nodiscard]] std::string lease_json(const lease_state& x);

/// Turns the tables `[[providers]]` into the value of the setting `provider.servers`.
[[nodiscard]] std::string servers_setting_of(const toml_entry& root);

/// Replaces `descriptors_file` by its content, and checks all of `x`.
[[nodiscard]] error load_descriptors(server_spec& x);

} // namespace troupe::router::grpc
