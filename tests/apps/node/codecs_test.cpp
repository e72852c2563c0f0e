// Checks every registered codec without naming any. A codec that is named after its Protobuf
// message is checked field by field; others need tests of their own.
#include "apps/node/node.hpp"
#include "router/redis/pubsub/pubsub.pb.h"

#include <memory>
#include <string>

#include <doctest/doctest.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

namespace troupe::apps {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr int depth_max = 3; // Some messages contain themselves.

void fill(Message& x, int depth = 0);

void fill_field(Message& x, const FieldDescriptor* field, int depth) {
  const auto& access = *x.GetReflection();
  const auto set = [&](auto set_one, auto add_one, const auto& value) {
    if (field->is_repeated())
      (access.*add_one)(&x, field, value);
    else
      (access.*set_one)(&x, field, value);
  };
  using all = google::protobuf::Reflection;
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      if (depth < depth_max)
        fill(
          field->is_repeated() ? *access.AddMessage(&x, field)
                               : *access.MutableMessage(&x, field),
          depth + 1);
      break;
    case FieldDescriptor::CPPTYPE_STRING: // As long as a uuid, which many fields are.
      set(&all::SetString, &all::AddString, std::string{"0123456789abcdef"});
      break;
    case FieldDescriptor::CPPTYPE_BOOL:
      set(&all::SetBool, &all::AddBool, true);
      break;
    case FieldDescriptor::CPPTYPE_DOUBLE:
      set(&all::SetDouble, &all::AddDouble, 1.0);
      break;
    case FieldDescriptor::CPPTYPE_INT32:
      set(&all::SetInt32, &all::AddInt32, 1);
      break;
    case FieldDescriptor::CPPTYPE_INT64:
      set(&all::SetInt64, &all::AddInt64, 1);
      break;
    case FieldDescriptor::CPPTYPE_UINT32:
      set(&all::SetUInt32, &all::AddUInt32, 1U);
      break;
    case FieldDescriptor::CPPTYPE_UINT64:
      set(&all::SetUInt64, &all::AddUInt64, 1U);
      break;
    default:
      FAIL("teach this function the type of " << field->full_name());
  }
}

void fill(Message& x, int depth) {
  for (int i = 0; i < x.GetDescriptor()->field_count(); ++i)
    fill_field(x, x.GetDescriptor()->field(i), depth);
}

/// Only the topic of a key has a line, and no key is ever lost.
void make_valid(pubsub::v1::Packet& x) {
  constexpr auto key_kind = 4U;
  auto& batch = *x.mutable_batch();
  batch.mutable_interests(0)->mutable_of()->set_kind(key_kind);
  batch.mutable_letters(0)->mutable_to()->set_kind(key_kind);
  batch.mutable_lost(0)->clear_line();
}

void check_message(const actors::message_codecs& codecs, const Message& prototype) {
  const auto name = prototype.GetDescriptor()->full_name();
  CAPTURE(name);
  const auto sent = std::unique_ptr<Message>{prototype.New()};
  fill(*sent);
  if (auto* packet = dynamic_cast<pubsub::v1::Packet*>(sent.get()))
    make_valid(*packet);
  const auto decoded = codecs.decode(name, sent->SerializeAsString());
  REQUIRE(decoded);
  const auto encoded = codecs.encode(*decoded);
  REQUIRE(encoded);
  const auto arrived = std::unique_ptr<Message>{prototype.New()};
  REQUIRE(arrived->ParseFromString(encoded->payload));
  CHECK(arrived->DebugString() == sent->DebugString());
}

} // namespace

// A field that `to_wire` or `from_wire` forgets would be lost without notice.
TEST_CASE("codecs: every field of every message arrives at the other node") {
  using namespace google::protobuf;
  auto codecs = actors::message_codecs{};
  register_all_codecs(codecs);
  auto checked = 0;
  for (const auto& name : codecs.names())
    if (
      const auto* type = DescriptorPool::generated_pool()->FindMessageTypeByName(name)) {
      check_message(codecs, *MessageFactory::generated_factory()->GetPrototype(type));
      ++checked;
    }
  CHECK(checked > 0);
}

} // namespace troupe::apps
