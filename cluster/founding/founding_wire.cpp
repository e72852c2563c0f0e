#include "cluster/founding/founding_wire.hpp"

#include "actors/remote/codec_wire.hpp"
#include "cluster/founding/messages.hpp"
#include "cluster/model/cluster.pb.h"
#include "cluster/model/uuid_wire.hpp"

namespace troupe::cluster {

namespace {

void to_wire(const charter& x, v1::Charter& out) {
  out.set_cluster_id(uuid_to_wire(x.cluster.value()));
  for (const auto& id : x.founders)
    out.add_founders(uuid_to_wire(id.value()));
  out.set_settings(x.settings);
}

bool from_wire(const v1::Charter& in, charter& out) {
  if (!uuid_from_wire(in.cluster_id(), out.cluster) || out.cluster.value().nil())
    return false;
  if (in.settings().size() > charter_settings_bytes_max)
    return false;
  out.settings = in.settings();
  for (const auto& bytes : in.founders()) {
    auto id = node_id{};
    if (!uuid_from_wire(bytes, id) || id.value().nil())
      return false;
    out.founders.push_back(id);
  }
  return !out.founders.empty();
}

void to_wire(const founding_message& x, v1::Founding& out) {
  out.set_name(x.name.value());
  for (const auto& each : x.founders) {
    auto& entry = *out.add_founders();
    entry.set_name(each.name.value());
    entry.set_address(each.address);
  }
  if (x.agreed)
    to_wire(*x.agreed, *out.mutable_agreed());
}

bool from_wire(const v1::Founding& in, founding_message& out) {
  out.name = node_name{in.name()};
  for (const auto& each : in.founders())
    out.founders.push_back({node_name{each.name()}, each.address()});
  return !in.has_agreed() || from_wire(in.agreed(), out.agreed.emplace());
}

} // namespace

void register_founding_codec(actors::message_codecs& codecs) {
  add_codec<founding_message, v1::Founding>(
    codecs, actors::lane::control, to_wire, from_wire, "troupe.cluster.founding");
}

std::string encode(const charter& x) {
  auto out = v1::Charter{};
  to_wire(x, out);
  return out.SerializeAsString();
}

std::string encode(const node_file& x) {
  auto out = v1::NodeFile{};
  out.set_id(uuid_to_wire(x.id.value()));
  out.set_name(x.name.value());
  out.set_incarnation(x.incarnation.value());
  out.set_cluster_name(x.cluster_name);
  return out.SerializeAsString();
}

expected<charter> decode_charter(std::string_view bytes) {
  auto in = v1::Charter{};
  auto result = charter{};
  if (!actors::parse_wire(bytes, in) || !from_wire(in, result))
    return fail(ec::malformed, "a charter does not parse");
  return result;
}

expected<node_file> decode_node_file(std::string_view bytes) {
  auto in = v1::NodeFile{};
  auto result = node_file{};
  if (
    !actors::parse_wire(bytes, in) || !uuid_from_wire(in.id(), result.id)
    || result.id.value().nil() || in.incarnation() == 0)
    return fail(ec::malformed, "a node file does not parse");
  result.name = node_name{in.name()};
  result.incarnation = incarnation{in.incarnation()};
  result.cluster_name = in.cluster_name();
  return result;
}

} // namespace troupe::cluster
