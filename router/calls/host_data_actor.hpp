/// Lets the actor that executes a service read and write rows in the shards. The requests caused by
/// all messages in its mailbox are batched into one message for each shard. Not thread-safe.
#pragma once

#include "router/calls/service.hpp"
#include "router/data/data_client_actor.hpp"

namespace troupe::router {

class host_data {
public:
  /// @pre `owner` is the actor of `runtime`, has this object in its state, and passes the storage
  /// client's messages (the actor interface `data_client_parts`) to `on`.
  host_data(
    service_runtime& runtime, const data_client_environment* environment,
    random_source random, const data_client_parts& owner)
      : runtime_{runtime}, client_{environment, random, owner} {}

  /// Both queue a request, and call `done` later, never inline. Errors: see `data_client_actor`.
  void read(data_read_request x, rows_answered done);
  void write(data_write_request x, rows_answered done);

  /// Handles a message for the storage client, such as a shard's reply.
  template <class Message>
  void on(Message& x) {
    client_.on(x);
    plan_tick();
  }

private:
  void collect();
  void plan_tick();

  service_runtime& runtime_;
  data_client client_;
  bool collecting_ = false;
  time_point tick_at_ = time_point::max();
};

} // namespace troupe::router
