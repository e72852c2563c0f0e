/// Shows a stored message to people.
#pragma once

#include "actors/parts/command.hpp"
#include "router/entities/admin.pb.h"
#include "router/entities/outgoing_message.hpp"

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::router {

/// Empty if the message has none.
[[nodiscard]] std::string failure_method_of(const outgoing_message& x);

/// Fills in what the row has, except `content`. `key` is that of the waiting message.
[[nodiscard]] v1::MessageDetails
details_of(std::string_view key, const outgoing_message& x);

/// Returns the content as JSON, or an empty text if `types` lacks its type.
[[nodiscard]] std::string
content_as_json(const outgoing_message& x, const google::protobuf::DescriptorPool& types);

[[nodiscard]] parts::shown view_message(const v1::MessageDetails& x);

} // namespace troupe::router
