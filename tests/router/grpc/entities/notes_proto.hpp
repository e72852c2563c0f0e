/// The .proto file of an entity that no test is compiled for.
#pragma once

#include "router/grpc/entities/effects_wire.hpp"
#include "tests/support/source_path.hpp"

#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include <doctest/doctest.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace troupe::router::test {

using namespace troupe::router::grpc;

inline const auto notes_proto = std::string{R"(
  syntax = "proto3";
  package notes;
  import "troupe/flow.proto";
  import "troupe/options.proto";
  message Note { string name = 1; bytes text = 2; }
  message Kept { string name = 1; string text = 2; }
  service Pad {
    option (troupe.options.entity) = "name";
    option (troupe.options.state) = "Kept";
    option (troupe.options.rows) = { name: "page" type: "notes.Note" };
    rpc Write(Note) returns (Note);
    rpc Copy(Note) returns (Note);
    rpc Read(Note) returns (Note) { option idempotency_level = NO_SIDE_EFFECTS; }
    rpc Watch(Note) returns (stream Note);
  }
  service Mail { rpc Send(Note) returns (Note); })"};

/// A `Note` has the fields of a `Row`.
inline std::string note(const std::string& name, const std::string& text = {}) {
  auto result = code_v1::Row{};
  result.set_name(name);
  if (!text.empty())
    result.set_value(text);
  return result.SerializeAsString();
}

inline std::string text_of(const std::string& bytes) {
  auto found = code_v1::Row{};
  REQUIRE(found.ParseFromString(bytes));
  return found.value();
}

/// Describes notes.Pad, with `from` replaced by `to` in its file.
inline std::shared_ptr<const service_description>
describe_pad(const std::string& from = {}, const std::string& to = {}) {
  namespace protobuf = google::protobuf;
  auto files = protobuf::FileDescriptorSet{};
  protobuf::FileDescriptorSet::descriptor()->file()->CopyTo(files.add_file());
  const auto add = [&files](const std::string& name, const std::string& text) {
    auto bytes
      = protobuf::io::ArrayInputStream{text.data(), static_cast<int>(text.size())};
    auto words = protobuf::io::Tokenizer{&bytes, nullptr};
    auto& file = *files.add_file();
    file.set_name(name);
    REQUIRE(protobuf::compiler::Parser{}.Parse(&words, &file));
  };
  for (const std::string name : {"troupe/options.proto", "troupe/flow.proto"}) {
    auto file = std::ifstream{troupe::test::source_path("apps/kit/include/" + name)};
    add(name, {std::istreambuf_iterator<char>{file}, {}});
  }
  add(
    "notes.proto",
    std::string{notes_proto}.replace(notes_proto.find(from), from.size(), to));
  const auto result = service_description::read("notes.Pad", files.SerializeAsString());
  REQUIRE(result);
  return *result;
}

} // namespace troupe::router::test
