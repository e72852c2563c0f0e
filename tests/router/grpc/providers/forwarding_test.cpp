#include "router/actors/outbox/message_marks.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/message_calls.hpp"
#include "router/grpc/providers/forwarding_wire.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"
#include "tests/router/grpc/entities/notes_proto.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {

namespace {

using namespace std::chrono_literals;

struct silent_server final : channel, carrier {
  void start(std::shared_ptr<call> x) override {
    x->attach(*this, 1, 1);
    requests += x->body.back();
    calls.push_back(std::move(x));
  }
  void tick() override {}
  bool suspect() override { return false; }
  [[nodiscard]] std::size_t connection_count() const override { return 1; }
  void consumed(std::int32_t, std::size_t) override {}
  void reset(std::int32_t) override {}
  void resume(std::int32_t) override {}

  std::string requests;
  std::vector<std::shared_ptr<call>> calls;
};

/// A plain method whose server has collapsed, so that only two calls may be under way.
/// A letter is both the name and the request of a call.
struct collapsed_method {
  collapsed_method() {
    const auto service = define_forwarded(
      describe_pad(R"(option (troupe.options.entity) = "name";)"), {}, server, nullptr,
      {&context, {}});
    REQUIRE(service);
    method = service->make_methods(runtime).front();
    for (const auto* names : {"1234", "5"}) {
      begin(names);
      runtime.present += 1s;
      for (const auto& x : std::exchange(server->calls, {})) {
        x->expire();
        x->tell();
      }
    }
    server->requests.clear();
    answers.clear();
  }

  static call_id id_of(char name) { return {{}, static_cast<std::uint64_t>(name)}; }

  void begin(std::string_view names) {
    for (const auto name : names) {
      auto x = invocation{};
      x.id = id_of(name);
      x.remaining = 1s;
      x.form = content_form::protobuf;
      x.content = name;
      method.handle(x, responder{[this, name](const expected<std::string>& y) {
                      answers[name] = y ? *y : code_name_of(y.error());
                    }});
    }
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::map<char, std::string> answers;
  apps::test::shared_rows rows;
  apps::test::shard_runtime runtime{rows};
  std::shared_ptr<silent_server> server = std::make_shared<silent_server>();
  method_definition method;
};

/// A plain method that gets messages. Its server may reply with one byte at most.
struct messaged_method {
  messaged_method() {
    const auto service = define_forwarded(
      describe_pad(R"(option (troupe.options.entity) = "name";)"), {}, server, nullptr,
      {&context, {}});
    REQUIRE(service);
    method = service->make_methods(runtime).front();
  }

  void deliver(std::uint64_t number, const std::string& losses = "0") {
    auto x = invocation{};
    x.id = {caller_id{uuid{number, 1}}, 1};
    x.remaining = 1s;
    x.content = "x";
    x.keyed = true;
    mark_sender(x.attachments, x.id, {{slot{1}, "e" + std::to_string(number)}});
    set_own_mark(x.attachments, losses_attachment, x.id, losses);
    method.handle(
      x, responder{[this, number](const expected<std::string>& y, answer_notes how) {
        answers[number] = {y ? error{} : y.error(), std::move(how)};
      }});
  }

  /// Returns the last call, whose request has arrived, and whose response has begun.
  call& responding() {
    auto& x = *server->calls.back();
    x.take_field(":status", "200", false);
    x.take_field("content-type", "application/grpc", false);
    return x;
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::map<std::uint64_t, std::pair<error, answer_notes>> answers;
  apps::test::shared_rows rows;
  apps::test::shard_runtime runtime{rows};
  std::shared_ptr<silent_server> server = std::make_shared<silent_server>();
  method_definition method;
};

} // namespace

TEST_CASE_FIXTURE(
  collapsed_method, "forwarding: a call that is cancelled at its gate takes no place") {
  begin("abcde");
  REQUIRE(server->requests == "ab");
  method.cancel(id_of('c'));
  CHECK(answers == std::map<char, std::string>{{'c', "cancelled"}});
  CHECK(server->requests == "ab");
  method.cancel(id_of('a'));
  CHECK(server->requests == "abd");
  CHECK(runtime.overloads_count == 0);
}

TEST_CASE_FIXTURE(
  collapsed_method, "forwarding: a call that waits too long reports an overload") {
  begin("abcd");
  method.cancel(id_of('c'));
  runtime.present += 800ms;
  for (const auto& x : std::exchange(runtime.timers, {}))
    x();
  CHECK(answers == std::map<char, std::string>{{'c', "cancelled"}, {'d', "busy"}});
  CHECK(runtime.overloads_count == 1);
}

TEST_CASE_FIXTURE(messaged_method, "forwarding: a message has its id as its key") {
  deliver(1);
  CHECK(
    server->calls.at(0)->fields == "idempotency-key: " + id_for_receiver("e1") + "\r\n");
}

TEST_CASE_FIXTURE(
  messaged_method, "forwarding: too large a reply is a message's success") {
  deliver(1);
  auto bytes = std::string{};
  append_grpc_message("too much", bytes);
  auto& x = responding();
  x.take_data(bytes);
  x.tell();
  CHECK_FALSE(answers.at(1).first);
  CHECK(answers.at(1).second.metadata == reply_omitted_mark);
}

TEST_CASE_FIXTURE(
  messaged_method, "forwarding: a trailer says that the method has not run") {
  const auto answer = [this](const char* status, const char* code) {
    deliver(1);
    auto& x = responding();
    x.take_field("grpc-status", status, true);
    x.take_field("troupe-code", code, true);
    x.answered();
    x.tell();
    return answers.at(1).second.failure;
  };
  CHECK(answer("14", "busy") == outcome::not_executed);
  CHECK(detail_of(answers.at(1).first) == attempt_detail::no_room);
  CHECK(answer("14", "stopping") == outcome::not_executed);
  CHECK(answer("14", "link_lost") == outcome::abandoned);
  CHECK(detail_of(answers.at(1).first) == attempt_detail::none); // The server lives.
  CHECK(answer("9", "busy") == outcome::failed);
}

TEST_CASE_FIXTURE(
  messaged_method, "forwarding: the neighbours of a suspect are not blamed") {
  deliver(1, "1");
  deliver(2, "1");
  CHECK(detail_of(answers.at(2).first) == attempt_detail::no_room);
  deliver(3);
  for (const auto& x : server->calls) {
    x->take_field(":status", "200", false);
    x->broken("reset", false);
    x->tell();
  }
  CHECK(detail_of(answers.at(1).first) == attempt_detail::worker_lost_alone);
  CHECK(detail_of(answers.at(3).first) == attempt_detail::worker_lost);
}

} // namespace troupe::router::test
