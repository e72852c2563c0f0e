#include "actors/parts/codecs_wire.hpp"

#include "actors/parts/messages.hpp"
#include "actors/parts/parts.pb.h"
#include "actors/remote/codec_wire.hpp"

namespace troupe::parts {

namespace {

void to_wire(const admin_request& x, v1::AdminRequest& out) {
  out.set_method(x.method);
  out.set_body(x.body);
  out.set_deadline_ns(x.deadline.count());
}

bool from_wire(const v1::AdminRequest& in, admin_request& out) {
  out = {in.method(), in.body(), duration{in.deadline_ns()}, {}};
  return true;
}

void to_wire(const admin_reply& x, v1::AdminReply& out) { out.set_body(x.body); }

bool from_wire(const v1::AdminReply& in, admin_reply& out) {
  out.body = in.body();
  return true;
}

} // namespace

void register_codecs(actors::message_codecs& codecs) {
  using actors::lane;
  actors::add_codec<admin_request, v1::AdminRequest>(
    codecs, lane::control, to_wire, from_wire);
  codecs.accept_from_clients<admin_request>(
    [](admin_request& x, const actors::peer_proof& who) { x.who = who; });
  // A reply may be large, and must not delay heartbeats.
  actors::add_codec<admin_reply, v1::AdminReply>(codecs, lane::bulk, to_wire, from_wire);
}

} // namespace troupe::parts
