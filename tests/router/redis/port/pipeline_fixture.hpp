/// One connection to the port of node 1, for tests.
#pragma once

#include "router/redis/databases/directory.hpp"
#include "router/redis/port/pipeline.hpp"
#include "router/redis/protocol/reply.hpp"
#include "tests/router/data/cluster_fixture.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::test {

struct pipeline_fixture : cluster_fixture {
  router::redis::resp_pipeline_config config;
  router::redis::resp_pipeline pipeline{config, 17, "127.0.0.1:50000"};
  router::redis::cluster_view view = seen_by(1);
  router::redis::port_info info;
  router::redis::near_rows* rows = nullptr;
  router::redis::resp_pipeline::output out; ///< Of all events so far.

  router::redis::feature_table features;
  router::redis::database_directory* databases = nullptr;
  const router::redis::key_check* login = nullptr;
  std::function<wall_point()> wall_time
    = [] { return wall_point{std::chrono::microseconds{1'700'000'000'000'042}}; };

  void restart(router::redis::connection_terms terms = {}) {
    std::destroy_at(&pipeline); // It cannot be moved.
    std::construct_at(&pipeline, config, 17U, "127.0.0.1:50000", std::move(terms));
  }

  [[nodiscard]] router::redis::port_environment environment() const {
    return {
      .cluster = view,
      .info = info,
      .rows = rows,
      .keys = login,
      .features = &features,
      .databases = databases,
      .database_version = databases != nullptr ? databases->version() : 0,
      .wall_time = &wall_time};
  }

  void receive(std::string_view bytes) {
    std::ranges::copy(bytes, pipeline.space(bytes.size()).begin());
    pipeline.received(bytes.size(), environment(), out);
  }

  /// Sends one inline request, and returns what is to be written.
  std::string ask(const std::string& line) {
    receive(line + "\r\n");
    return pipeline.take_replies();
  }

  void end(std::uint64_t ticket, router::data_outcome outcome) {
    pipeline.ended(ticket, std::move(outcome), out);
    pipeline.resume(environment(), out);
  }

  /// The shard has answered with this reply.
  void answer(std::uint64_t ticket, std::string reply) {
    end(ticket, {router::data_status::done, shard_id{1}, std::move(reply), {}, {}});
  }

  [[nodiscard]] std::size_t request_count() const { return out.requests.size(); }
};

} // namespace troupe::test
