/// A *job* is a Redis command that takes several steps, such as an MGET of keys in several slots.
/// Its connection calls `advance` until that returns a reply, and `answered` for each step.
/// A job begins when all earlier commands of its connection are answered, and the later ones wait
/// for its reply. Does no I/O. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/redis/port/client_state.hpp"
#include "router/redis/port/pipeline_output.hpp"
#include "router/redis/port/transaction.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::redis {

/// The steps that a job can start. Each leads to one `port_job::answered`, in the same order. The
/// connection implements this interface; the object is valid only during `port_job::advance`.
class job_steps : public noncopyable {
public:
  job_steps() = default;

  /// Whether the limits of the connection allow another `send`.
  [[nodiscard]] virtual bool has_room() const = 0;

  /// Sends a read or write to the shard of the hash slot `in`. It does not check rights, the keys'
  /// slot or `has_room`, never redirects, and does not wait for earlier steps.
  virtual void send(data_command&& x, slot in) = 0;
  /// Like `send`, for a write that is encoded already, such as that of a transaction.
  virtual void send_write(storage::command&& what, slot in) = 0;

  /// `run` executes a command that needs no shard, and `start` any asynchronous task. Both require
  /// that no other step is in flight.
  virtual void run(const command_spec& spec, const std::vector<std::string>& words) = 0;
  virtual void start(std::function<void(task_done)> task) = 0;

  [[nodiscard]] virtual const client_state& client() const = 0;
  [[nodiscard]] virtual const port_environment& environment() const = 0;
  [[nodiscard]] virtual queued_transaction& current_transaction() = 0;

protected:
  ~job_steps() = default;
};

class port_job : public noncopyable {
public:
  virtual ~port_job() = default;

  /// Takes the next steps. Returns the reply to the command once no step is under way; the job is
  /// then destroyed. None: not finished. May be called again without a new `answered`.
  [[nodiscard]] virtual std::optional<std::string> advance(job_steps& steps) = 0;

  /// Receives the reply to the oldest unanswered step.
  virtual void answered(std::string reply) = 0;

  [[nodiscard]] virtual std::size_t held_bytes() const = 0; ///< The job's memory use.
};

/// Memory of a copy of the request.
[[nodiscard]] inline std::size_t bytes_of_words(request_arguments words) {
  auto result = words.size() * sizeof(std::string);
  for (const auto x : words)
    result += x.size();
  return result;
}

[[nodiscard]] inline std::vector<std::string_view>
views_of_words(const std::vector<std::string>& words) {
  return {words.begin(), words.end()};
}

/// Whether `x` is MGET, MSET, DEL, UNLINK, EXISTS or TOUCH, whose keys may be in several slots.
[[nodiscard]] bool can_split(const command_spec& x);

/// Returns a job that sends one command to each slot, concurrently. The whole is not atomic. An
/// MGET whose replies together exceed `reply_bytes_max` gets an error instead.
/// @pre `can_split(*x.spec)`, and the client has the rights for it.
[[nodiscard]] std::unique_ptr<port_job>
make_split_job(const data_command& x, std::size_t reply_bytes_max);

/// Returns a job for WATCH, which reads and records the versions of the keys.
/// @pre `queued_transaction::begin_watch` has succeeded.
[[nodiscard]] std::unique_ptr<port_job> make_watch_job(request_arguments keys);

/// Returns a job for an EXEC whose reply the shard's master (leader) cannot make alone. `seed` is
/// for commands with random results. Once the replies exceed `reply_bytes_max`, further commands
/// that need no shard get an error instead of being executed.
/// @param plan the result of `x.plan()`; its `refusal` must be empty
[[nodiscard]] std::unique_ptr<port_job> make_exec_job(
  queued_transaction x, const transaction_plan& plan, std::uint64_t seed,
  std::size_t reply_bytes_max);

/// Returns the slot to execute in: that of a single-slot database, else `of_keys`, else 0.
[[nodiscard]] inline slot
slot_for(const client_state& client, std::optional<slot> of_keys) {
  return client.database.home.value_or(of_keys.value_or(slot{0}));
}

} // namespace troupe::router::redis
