/// A node that only notes what exchanges ask of it.
#pragma once

#include "router/grpc/port/call_exchange.hpp"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::router::test {

using namespace troupe::router::grpc;

struct noted_backend final : rpc_backend {
  noted_backend() { message_bytes_max = 1'000'000; }

  void start(rpc_task&& x, std::weak_ptr<rpc_exchange*> to) override {
    x.tell = [to = std::move(to)](rpc_event event) {
      if (const auto exchange = to.lock())
        (*exchange)->take(std::move(event));
    };
    tasks.push_back(std::move(x));
  }
  void cancel(content_form, rpc_cancel x) override { cancelled.push_back(x.ticket); }
  void credit(content_form, rpc_credit x) override { consumed = x.consumed; }
  void upload(rpc_upload&& x) override { uploads.push_back(std::move(x)); }
  void ended(grpc_code how) override { codes.push_back(how); }
  [[nodiscard]] bool is_ready() const override { return true; }
  [[nodiscard]] time_point now() const override { return clock; }

  std::vector<rpc_task> tasks;
  std::vector<rpc_upload> uploads;
  std::vector<std::uint64_t> cancelled;
  std::vector<grpc_code> codes;
  std::uint64_t consumed = 0;
  time_point clock{};
};

} // namespace troupe::router::test
