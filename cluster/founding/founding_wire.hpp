/// Protobuf encoding for founding (cluster bootstrap): its messages, the charter (the initial
/// nodes' agreement on the cluster id), and the file that identifies a node.
#pragma once

#include "actors/remote/codec.hpp"
#include "cluster/founding/founding.hpp"

#include <string>
#include <string_view>

namespace troupe::cluster {

/// Registers the codec with which a `founding_message` is sent to other nodes.
void register_founding_codec(actors::message_codecs& codecs);

/// The content of the file NODE, which identifies a data directory
/// (docs/internals/formats/node.md).
struct node_file {
  node_id id;
  node_name name;
  troupe::incarnation incarnation; ///< How often the node has started on this directory.
  std::string cluster_name;

  friend bool operator==(const node_file&, const node_file&) = default;
};

[[nodiscard]] std::string encode(const charter& x);
[[nodiscard]] std::string encode(const node_file& x);

/// Both fail with ec::malformed for bytes that `encode` cannot have written.
[[nodiscard]] expected<charter> decode_charter(std::string_view bytes);
[[nodiscard]] expected<node_file> decode_node_file(std::string_view bytes);

} // namespace troupe::cluster
