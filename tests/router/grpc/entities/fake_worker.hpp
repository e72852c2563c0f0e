/// A worker without sockets: the server's end of a channel, and a worker that follows
/// entity_code.proto.
#pragma once

#include "router/grpc/entities/remote_entities.hpp"
#include "router/grpc/entities/worker_client.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::router::test {

using namespace troupe::router::grpc;

class fake_channel final : public channel, public carrier {
public:
  using responder = std::function<void(const expected<std::string>&)>;

  static constexpr auto effects_bytes_max = std::size_t{4} << 20U;

  ~fake_channel() override { lose_stream(); }

  void start(std::shared_ptr<call> x) override {
    x->attach(*this, 1, effects_bytes_max);
    if (x->streams) {
      ++stream_count;
      stream_ = std::move(x);
      is_greeted_ = false;
      reader_ = fresh_reader();
      return woken();
    }
    auto turn = code_v1::Turn{};
    REQUIRE(x->path == entity_code_path);
    REQUIRE(turn.ParseFromString(x->body.substr(prefix_bytes)));
    on_unary(turn, x->deadline, [x](const expected<std::string>& result) {
      if (!x->is_open())
        return;
      if (result) {
        write(*x, *result);
        x->take_field("grpc-status", "0", true);
        x->answered();
      } else {
        x->close({result.error()});
      }
      x->tell();
    });
  }
  void tick() override {}
  bool suspect() override { return false; }
  [[nodiscard]] std::size_t connection_count() const override { return connections; }
  void consumed(std::int32_t, std::size_t) override {}
  void reset(std::int32_t) override {}
  void resume(std::int32_t) override { woken(); }

  [[nodiscard]] bool has_stream() const { return stream_ && stream_->is_open(); }

  /// Greets on a new stream, or refuses it. Then adds what the node has sent to `chains`.
  void receive() {
    if (has_stream() && !offers_stream)
      lose_stream();
    if (has_stream() && !std::exchange(is_greeted_, true))
      send({});
    if (!has_stream())
      return;
    auto bytes = std::string(stream_->body.size(), '\0');
    bytes.resize(stream_->read_body(bytes.data(), bytes.size()));
    for (auto rest = std::string_view{bytes}; !rest.empty(); ++batch_count) {
      auto batch = code_v1::Batch{};
      REQUIRE(batch.ParseFromString(reader_.next(rest).value().value()));
      chains.insert(chains.end(), batch.chains().begin(), batch.chains().end());
    }
  }

  void send(const std::string& answers) {
    if (const auto x = stream_; has_stream()) {
      write(*x, answers);
      x->tell();
    }
  }

  void lose_stream() {
    chains.clear();
    if (const auto x = std::exchange(stream_, nullptr); x && x->is_open()) {
      x->broken("the connection is reset", false);
      x->tell();
    }
  }

  bool offers_stream = true;
  std::function<void()> woken
    = [] {}; ///< Asks for `receive`, which it must not call itself.
  std::function<void(const code_v1::Turn&, time_point deadline, responder)> on_unary;
  std::deque<code_v1::Chain> chains;
  std::size_t connections = 1;
  int stream_count = 0;
  int batch_count = 0;

private:
  static message_reader fresh_reader() { return {effects_bytes_max + 1'024, false}; }

  static void write(call& to, const std::string& message) {
    to.take_field(":status", "200", false);
    to.take_field("content-type", "application/grpc", false);
    auto bytes = std::string{};
    append_grpc_message(message, bytes);
    to.take_data(bytes);
  }

  std::shared_ptr<call> stream_;
  bool is_greeted_ = false;
  message_reader reader_ = fresh_reader();
};

inline std::shared_ptr<worker_client> worker_over(
  const std::shared_ptr<fake_channel>& channel, std::string address,
  const entity_node& node, std::function<time_point()> now) {
  return std::make_shared<worker_client>(worker_client::tools{
    .channel = channel,
    .address = std::move(address),
    .effects_bytes_max = fake_channel::effects_bytes_max,
    .lost = node.lost,
    .now = std::move(now),
    .log = node.context->log});
}

/// Runs the chains of one stream.
struct chain_runner {
  code_v1::Answers run(const code_v1::Chain& chain) {
    auto result = code_v1::Answers{};
    auto state = std::optional{chain.turns(0).state()};
    if (chain.kept_state() != 0) {
      auto found = kept.extract(chain.kept_state());
      state = found ? std::optional{std::move(found.mapped())} : std::nullopt;
      ++(state ? hit_count : miss_count);
    }
    auto id = chain.id();
    auto last_run = std::uint32_t{0};
    auto goes_on = state.has_value();
    for (auto turn : chain.turns()) {
      auto& answer = *result.add_answers();
      answer.set_id(id++);
      if (!goes_on) {
        answer.set_skipped(true);
        continue;
      }
      ahead_count += last_run != 0 ? 1 : 0;
      last_run = answer.id();
      turn.set_state(*state);
      const auto& x = *answer.mutable_effects() = method(turn);
      goes_on = x.needs().empty() && x.listings().empty();
      if (!goes_on || x.has_failure())
        continue;
      if (x.has_state())
        state = x.state();
      if (x.erase())
        state.reset();
      goes_on = state.has_value();
    }
    if (chain.keep() && state)
      kept[last_run] = *state;
    return result;
  }

  std::function<code_v1::Effects(const code_v1::Turn&)> method;
  std::map<std::uint32_t, std::string> kept{};
  int hit_count = 0;
  int miss_count = 0;
  int ahead_count = 0; ///< Turns that were not the first of their chain.
};

} // namespace troupe::router::test
