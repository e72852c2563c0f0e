/// Cleans text from Apache Dubbo's files and ZooKeeper nodes (znodes) before troupe uses it.
#pragma once

#include <string>
#include <string_view>

namespace troupe::dubbo {

/// Makes text from files and znodes safe for terminals, comments and Protobuf strings.
/// Replaces control characters and bytes that are not UTF-8 with `?`.
[[nodiscard]] std::string printable(std::string_view text);

/// Whether a parameter of a provider's URL becomes a tag, a label that routing rules can match.
/// False for secrets and Dubbo's bookkeeping: tags are sent to all nodes and shown to people.
[[nodiscard]] bool becomes_tag(std::string_view parameter);

} // namespace troupe::dubbo
