/// Simulated nodes with entities that write letters to each other.
#pragma once

#include "actors/parts/alerts.hpp"
#include "actors/parts/parts.pb.h"
#include "apps/kit/app_services.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/actors/outbox/dispatcher_actor.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "storage/shards/storage_config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>
#include <post.troupe.h>

namespace troupe::post_test {

using namespace std::chrono_literals;

/// Boxes take all letters, whatever their text.
inline bool boxes_are_mended = false;

/// Its letters are those that have failed, each with the code and the reason as its text.
class writer final : public post::Writer {
  result<post::Letters> Write(const post::Batch& x) override {
    for (auto i = 0; i < x.count(); ++i) {
      state_.change().set_sent(state_->sent() + 1);
      for (const auto& to : x.boxes())
        send(x, to);
    }
    return post::Letters{};
  }

  void send(const post::Batch& x, const std::string& to) {
    auto letter = post::Letter{};
    letter.set_name(to);
    letter.set_from(x.name());
    letter.set_number(state_->sent());
    letter.set_text(x.text());
    auto own = post::Letters{};
    own.set_name(x.name());
    if (auto notice = post::Notice{};
        x.as_events() && notice.ParseFromString(letter.SerializeAsString()))
      publish(notice);
    else if (x.with_undo())
      later(boxes_.Take(letter), on_failure(self_.Undo(own)));
    else
      later(boxes_.Take(letter));
  }

  result<post::Letters> Undo(const post::Letters&) override {
    const auto failed = failed_message_of(*this).value();
    auto letter = failed.request<post::Letter>();
    letter.set_text(failed.method + " " + failed.why.code + ": " + failed.why.why);
    *state_.change().add_letters() = letter;
    return post::Letters{};
  }

  result<post::Letters> Read(const post::Letters&) override { return *state_; }

  state<post::Letters> state_{*this};
  post::Box::client boxes_{*this};
  post::Writer::client self_{*this};
};

class box final : public post::Box {
  result<post::Letters> Take(const post::Letter& x) override {
    if (x.text() == "refuse" && !boxes_are_mended)
      return troupe::fail("full", "no room");
    if (x.text() == "throw" && !boxes_are_mended)
      throw std::runtime_error{"a bug"};
    // Now and then a letter is not taken at once, while those behind it are on their way.
    if (x.text() == "stumble" && random(0, 9) == 0)
      return troupe::fail(code::busy, "not now");
    *state_.change().add_letters() = x;
    if (x.text() == "second waits" && x.number() == 2)
      return answer_slowly();
    return post::Letters{};
  }

  result<post::Letters> answer_slowly() {
    co_await sleep(5s);
    co_return post::Letters{};
  }

  result<post::Letters> Hear(const post::Notice& x) override {
    auto letter = post::Letter{};
    letter.set_from(x.from());
    letter.set_number(x.number());
    return Take(letter);
  }

  result<post::Letters> Read(const post::Letters&) override { return *state_; }

  state<post::Letters> state_{*this};
};

struct post_options {
  std::uint64_t seed = 1;
  std::uint32_t shard_count = 2;
  router::outbox_config outbox{};
  bool boxes_on_last_node = false;
};

struct letter_batch {
  std::string from = "ann";
  std::vector<std::string> boxes{"bob"};
  std::int64_t count = 1;
  std::string text{};
  bool as_events = false;
  bool with_undo = false;
};

class post_cluster {
public:
  explicit post_cluster(const post_options& with = {})
      : nodes{
        {.seed = with.seed,
         .services =
           [with](std::size_t index, const apps::service_environment& node) {
             auto made = app{"post"};
             made.serve<writer>();
             if (!with.boxes_on_last_node || index == 2)
               made.serve<box>();
             return apps::services_of(made)(node);
           },
         .configure =
           [with](config_set& x) {
             x.of<storage::storage_config>().shard_count = with.shard_count;
             x.of<router::outbox_config>() = with.outbox;
           },
         .failed = [](const std::string& what) { FAIL(what); }}} {
    boxes_are_mended = false;
    nodes.start();
    nodes.run_for(2s); // Subscriptions are stored.
  }

  /// A node that runs.
  lab::machine& any_node() {
    while (!nodes.at(++turn_ % 3).up() || nodes.at(turn_ % 3).paused()) {
    }
    return nodes.at(turn_ % 3);
  }

  template <class Answer, class Actor, class Request>
  expected<Answer> ask(const Actor& whom, Request what) {
    auto answer = std::optional<expected<Answer>>{};
    lab::ask<Answer>(
      nodes.engine().system(), whom, 60s, std::move(what),
      [&](Answer& x) { answer = std::move(x); }, [&](error& why) { answer = why; });
    REQUIRE(nodes.run_until(70s, [&] { return answer.has_value(); }));
    return std::move(*answer);
  }

  /// Repeats the call until it is answered.
  post::Letters
  call(const std::string& service, const std::string& method, const detail::Message& x) {
    const auto order = router::external_call{
      .service = service,
      .request = {.method = method, .content = x.SerializeAsString(), .deadline = 10s},
      .key = std::to_string(++call_count_)};
    auto reply = post::Letters{};
    for (auto i = 0; i < 20; ++i, nodes.run_for(100ms))
      if (const auto answer = ask<router::external_answer>(
            any_node().find<router::external_calls_actor>(), order);
          answer && !answer->why && reply.ParseFromString(answer->content))
        return reply;
    throw std::runtime_error{"no answer of " + service + "." + method};
  }

  void write(const letter_batch& x) {
    auto request = post::Batch{};
    request.set_name(x.from);
    request.mutable_boxes()->Add(x.boxes.begin(), x.boxes.end());
    request.set_count(x.count);
    request.set_text(x.text);
    request.set_as_events(x.as_events);
    request.set_with_undo(x.with_undo);
    call("post.Writer", "Write", request);
  }

  post::Letters read(const std::string& service, const std::string& name) {
    auto request = post::Letters{};
    request.set_name(name);
    return call(service, "Read", request);
  }

  /// The numbers of the letters from one writer, as they have arrived: "1 2 ".
  std::string numbers(const std::string& in = "bob", const std::string& from = "ann") {
    auto text = std::string{};
    const auto found = read("post.Box", in);
    for (const auto& x : found.letters())
      if (x.from() == from)
        text += std::to_string(x.number()) + " ";
    return text;
  }

  /// Returns the JSON of a command, or a text with its error.
  nlohmann::json
  shell(const std::string& name, const std::vector<std::string>& arguments = {}) {
    auto command = parts::v1::RunCommand{};
    command.set_name(name);
    command.mutable_arguments()->Add(arguments.begin(), arguments.end());
    const auto answer = ask<parts::admin_reply>(
      caf::actor_cast<parts::admin_actor>(
        any_node().find<const router::service_client_environment*>()->names->find(
          parts::admin_name)),
      parts::admin_request{
        parts::method_of(parts::v1::RunCommand::descriptor()),
        command.SerializeAsString(), 10s});
    if (!answer)
      return render(answer.error());
    auto reply = parts::v1::RunCommand::Reply{};
    REQUIRE(reply.ParseFromString(answer->body));
    return reply.misuse().empty() ? nlohmann::json::parse(reply.json())
                                  : nlohmann::json(reply.misuse());
  }

  /// Whether a node has an alert of this kind with the boxes.
  bool alerts(const std::string& condition) {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (nodes.at(i).up())
        for (const auto& x : nodes.at(i).find<std::shared_ptr<parts::alerts>>()->list())
          if (x.condition == condition && x.subject == "post.Box")
            return true;
    return false;
  }

  void wait_until_delivered() {
    for (auto quiet = 0, i = 0; quiet < 2;
         ++i) { // A new master may not have read them yet.
      REQUIRE(i < 300);
      nodes.run_for(1s);
      quiet = shell("outbox").empty() ? quiet + 1 : 0;
    }
  }

  std::size_t master_of(shard_id shard) {
    auto found = std::optional<std::size_t>{};
    REQUIRE(nodes.run_until(30s, [&] {
      for (std::size_t i = 0; i < nodes.size(); ++i)
        if (auto& x = nodes.at(i); x.up() && !x.paused())
          if (const auto now = x.find<const router::snapshot_cell*>()->read();
              now->map->master_of(shard) == std::optional{now->self})
            found = i;
      return found.has_value();
    }));
    return *found;
  }

  lab::node_cluster nodes;

private:
  std::size_t turn_ = 0;
  std::uint64_t call_count_ = 0;
};

/// "1 2 3 " for 3.
inline std::string numbers_up_to(std::int64_t last) {
  auto text = std::string{};
  for (auto i = 1; i <= last; ++i)
    text += std::to_string(i) + " ";
  return text;
}

} // namespace troupe::post_test
