/// Reads the servers that the file of a node names.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/grpc/providers/server_spec.hpp"

#include <string>

namespace troupe::router::grpc {

/// Turns the tables `[[providers]]` into the value of the setting `provider.servers`.
[[nodiscard]] std::string servers_setting_of(const toml_entry& root);

/// Replaces `descriptors_file` by its content, and checks all of `x`.
[[nodiscard]] error load_descriptors(server_spec& x);

} // namespace troupe::router::grpc
