/// The service notes.Pad with a shard in memory, for tests that play its worker.
#pragma once

#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/calls/call_errors.hpp"
#include "storage/model/key_slot.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"
#include "tests/router/grpc/entities/fake_worker.hpp"
#include "tests/router/grpc/entities/notes_proto.hpp"
#include "tests/support/test_context.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <google/protobuf/text_format.h>

namespace troupe::router::test {

/// Reads Protobuf's text format. `NOTE` stands for a `Note` of the entity "a" with the text "x".
inline std::string effects(std::string text) {
  for (auto at = text.find("NOTE"); at != std::string::npos; at = text.find("NOTE"))
    text.replace(at, 4, R"('\n\001a\022\001x')");
  auto result = code_v1::Effects{};
  REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &result));
  return result.SerializeAsString();
}

struct pad_call {
  std::uint32_t attempt = 1; ///< A later one repeats the last call.
  std::string method{};
  std::string content{};
  router::attachments attachments{};
  std::string from{};
  bool keyed = false;
  duration remaining = std::chrono::seconds{1};
};

/// The entity "a" on one node. The test is its server; `turn` is the last unary call.
struct pad {
  pad() : pad{"*"} {}
  explicit pad(
    const std::string& reach, bool offers_stream = false,
    const std::string& more_methods = {}) {
    server->offers_stream = offers_stream;
    server->on_unary = [this](const code_v1::Turn& x, time_point deadline, auto done) {
      REQUIRE(!waiting);
      turn = x;
      time_left = deadline - runtime.present;
      waiting = std::move(done);
    };
    const auto node = entity_node{&context, {.timers_max = 2}};
    auto service = define_remote_entities(
      {{"", "notes.Pad", ""},
       describe_pad("rpc Watch", more_methods + "rpc Watch"),
       worker_over(server, "here:1", node, [this] { return runtime.present; }),
       {reach}},
      node);
    REQUIRE(service);
    methods = service->make_methods(runtime);
    server->receive();
  }

  /// Does not let the shard work.
  void begin(const pad_call& what) {
    const auto x = invocation{
      .id = {caller, what.attempt > 1 ? last : ++last},
      .attempt = what.attempt,
      .trace = {},
      .remaining = what.remaining,
      .service = "notes.Pad",
      .method = what.method,
      .content = what.content,
      .attachments = what.attachments,
      .from = what.from,
      .keyed = what.keyed,
      .arrived = {.taken_at = time_point{}}}; // Long ago, as that of a view is.
    answers.erase(last);
    std::ranges::find(methods, x.method, &method_definition::name)
      ->handle(x, responder{[this, number = last](const expected<std::string>& y) {
                 errors[number] = y ? error{} : y.error();
                 answers[number]
                   = y ? text_of(*y)
                       : code_name_of(y.error()) + ": " + sentence_of(y.error());
               }});
  }
  void call(const pad_call& x = {.method = "Write", .content = note("a")}) {
    begin(x);
    runtime.settle();
  }
  void respond(const expected<std::string>& x) {
    REQUIRE(waiting);
    std::exchange(waiting, nullptr)(x);
    run_timers();
  }
  /// Also runs what the service has posted to itself.
  void run_timers() {
    for (const auto& x : std::exchange(runtime.timers, {}))
      x();
  }
  /// Returns the answer to the last call.
  std::string end(const expected<std::string>& x) {
    respond(x);
    runtime.settle();
    return answers[last];
  }
  std::string run(const std::string& text) {
    call();
    return end(effects(text));
  }

  /// The messages, and then the timers.
  std::vector<outgoing_message> outbox() const {
    auto result = std::vector<outgoing_message>{};
    rows.scan(
      {storage::key_slot("a"), storage::space::outbox}, {},
      [&](std::string_view key, const auto& x) {
        result.push_back(
          decode_message(x.bytes.substr(key.starts_with(timer_mark) ? 1 : 0)).value());
        return true;
      });
    return result;
  }
  void deliver(const outgoing_message& x) {
    call({.method = x.method, .content = x.content, .from = x.from, .keyed = true});
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::map<std::uint64_t, std::string> answers;
  std::map<std::uint64_t, error> errors;
  apps::test::shared_rows rows;
  apps::test::shard_runtime runtime{rows};
  std::shared_ptr<fake_channel> server = std::make_shared<fake_channel>();
  std::vector<method_definition> methods;
  code_v1::Turn turn;
  duration time_left{};
  fake_channel::responder waiting;
  caller_id caller{uuid{1, 1}};
  std::uint64_t last = 0;
};

inline void check_has(const std::string& text, const std::string& part) {
  CHECK_MESSAGE(text.find(part) != std::string::npos, text, " lacks ", part);
}

} // namespace troupe::router::test
