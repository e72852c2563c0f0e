/// Tracks the calls of one caller to one service: picks a provider (an instance of the service) for
/// each, retries it, and enforces its deadline.
///
/// Every call ends exactly once, by its deadline at the latest. Until then it waits for a provider,
/// so that the restart of the only one delays calls and does not fail them. What may be tried again
/// is decided here: an attempt that the provider surely did not run goes to another provider; one
/// whose fate is unknown (the link broke, the provider died) only when the call is idempotent.
/// Hence a call that is not idempotent runs on at most one provider. There are two exceptions:
/// entities (virtual actors) detect a repeat on every provider, and the modes `broadcast` and
/// `mergeable` run a call on all providers. A stream is never repeated after its first message.
///
/// Does no I/O: the caller performs the output. Not thread-safe. Cost: a call and an answer O(1);
/// losing a provider, and a deadline that has passed, O(calls). Source: Dubbo's cluster modes.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/numbered_table.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "router/calls/call.hpp"
#include "router/calls/config.hpp"
#include "router/calls/joint_call.hpp"
#include "router/rules/app_functions.hpp"
#include "router/rules/choose.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// The result of a successful call.
struct call_answer {
  std::string content;
  std::uint32_t attempts = 0;
  duration took{};
  trace_id trace;
  bool stored = false; ///< The call has failed, and will be repeated. `content` is empty.
  std::string metadata{}; ///< A gRPC server's headers and trailers. Errors, too.
};

/// Receives the end of a call, once.
using call_ended = std::function<void(expected<call_answer>)>;

using choice_table_ptr = std::shared_ptr<const choice_table>; ///< Providers and rules.

/// Returns whether `x` reads a stream of replies, and whether a deadline limits the whole stream.
[[nodiscard]] stream_kind stream_kind_of(const call_request& x);

class call_table {
public:
  struct send {
    std::size_t provider = 0; ///< Index in the latest `choice_table`.
    invocation what;
  };

  struct withdrawal { ///< A cancellation to send. A `target_load` names a provider.
    std::shared_ptr<target_load> provider;
    cancellation what;
  };

  struct credit_report { ///< Flow control to send to the provider of a stream.
    std::shared_ptr<target_load> provider;
    stream_credit what;
  };

  struct stream_delivery {
    stream_receiver to;
    std::string content;
  };

  struct progress_delivery {
    std::shared_ptr<const passed_call> to;
    call_progress what;
  };

  /// A finished call: pass `result` to `done`. The other fields describe the call.
  struct ending {
    std::uint64_t number = 0;
    expected<call_answer> result;
    call_ended done; ///< The callback that `call` has got.
    std::string method;
    std::uint32_t attempts = 0;
    duration took{};
    trace_id trace;
    std::shared_ptr<target_load> provider{}; ///< The last one; null: it went nowhere.
    error hidden{}; ///< What went wrong, if the caller gets an empty reply instead.
  };

  /// What the caller must do, in this order. Events append to it.
  struct output {
    std::vector<withdrawal> withdrawals;
    std::vector<send> sends;
    std::vector<credit_report> credits;
    /// Failed calls to store for a later retry (`cluster_mode::failback`). Report each result to
    /// `answered`, as attempt 0 with `outcome::stored` or `outcome::failed`.
    std::vector<invocation> stores;
    std::vector<progress_delivery> progress;
    std::vector<stream_delivery> messages;
    std::vector<ending> endings;
  };

  /// @param who The caller, as routing rules see it.
  /// @pre `config.validate()` is none.
  call_table(
    call_config config, caller_id self, std::string service, call_side who,
    random_source random);

  /// Names the node that stores the entity (virtual actor) `key`, whose provider is then preferred.
  /// Empty: no preference, as when the service's `provider_count` exceeds the number of shards.
  using entity_finder
    = std::function<std::string(std::string_view key, std::size_t provider_count)>;
  void find_entities_with(entity_finder x) { find_entity_ = std::move(x); }

  /// Replaces the providers and routing rules, and sends the calls that waited for a provider.
  void routes_are(choice_table_ptr routes, time_point now, output& out);

  /// Starts a call. Returns its number. `out` has its ending already if it fails at once.
  std::uint64_t call(call_request x, call_ended done, time_point now, output& out);

  /// Ends a call, if it is under way, with ec::cancelled.
  void cancel(std::uint64_t number, time_point now, output& out);

  /// The reader of a stream has consumed this many messages in total. Ignored if it is not open.
  void credit(std::uint64_t number, std::uint64_t consumed, output& out);

  /// Returns the provider that serves this attempt's stream, or null if no stream is open.
  [[nodiscard]] const target_load*
  provider_of_stream(std::uint64_t number, std::uint32_t attempt);

  /// Handles a provider's answer. Ignores it unless its call is under way.
  void answered(invocation_result x, time_point now, output& out);

  /// The link to a provider broke, or the provider is gone. The fate of its calls is unknown,
  /// unless `why` is ec::unreachable: then it has not begun them.
  void lost(const target_load& provider, const error& why, time_point now, output& out);

  /// Ends what is past its deadline. Call it at `next_deadline`.
  void tick(time_point now, output& out);

  /// When to call `tick`; may be early. `time_point::max()` when no call is under way.
  [[nodiscard]] time_point next_deadline() const { return next_deadline_; }

  /// How a provider would be chosen for a call that `who` made.
  /// @pre The routes are known.
  [[nodiscard]] std::string
  explain(const call_request& x, const call_side& who, time_point now);

  /// The settings for new calls of `method`.
  [[nodiscard]] const call_settings& settings_of(std::string_view method) const {
    return routes_ ? routes_->settings_of(method) : defaults_;
  }

  [[nodiscard]] const caller_id& self() const { return self_; }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  [[nodiscard]] std::size_t open_streams() const { return open_streams_; }

private:
  struct open_stream_state {
    std::shared_ptr<target_load> at;
    duration opened_after{};
    std::uint64_t received = 0;
    std::uint64_t consumed = 0;
    std::uint32_t silent_beats = 0;
    bool has_ended = false; // At its provider.
  };

  struct pending {
    call_request request;
    call_ended done;
    time_point started;
    time_point deadline;
    std::uint32_t attempt = 0;
    active_request request_at{};
    std::vector<std::shared_ptr<target_load>> tried{}; // Earlier providers.
    bool waiting = true;                               // It has no provider yet.
    bool may_have_run = false;                         // An earlier attempt may have.
    bool trims_replies = false;          // Its attempts carry `answered_below`.
    std::unique_ptr<joint_call> parts{}; // If several providers execute it.
    std::uint64_t part_of = 0;           // The number of another call.
    counted_call counted{};
    error failure{}; // Set: the call has failed with it, and is being stored.
    std::unique_ptr<open_stream_state> stream{};
    std::string metadata{};    // Comes with the last result.
    bool is_committed = false; // No other attempt can take over; see `report_progress`.
  };

  void set_deadline(pending& x);
  [[nodiscard]] error begin(pending& x) const;
  void attempt(std::uint64_t number, const error& before, time_point now, output& out);
  void prepare_entity_call(std::uint64_t number, pending& x);
  [[nodiscard]] error entity_obstacle(const pending& x, std::size_t provider) const;
  template <class Use>
  auto choose_with(const pending& x, const Use& use) const;
  [[nodiscard]] std::vector<choice>
  choose_several(const pending& x, cluster_mode mode, choice first, time_point now);
  [[nodiscard]] cluster_mode mode_of(const pending& x) const;
  [[nodiscard]] next_step step_after(const pending& x, const error& why) const;
  [[nodiscard]] invocation
  invocation_of(std::uint64_t number, const pending& x, time_point now) const;
  void send_to(std::uint64_t number, choice chosen, time_point now, output& out);
  void send_to_several(
    std::uint64_t number, cluster_mode mode, choice first, time_point now, output& out);
  void withdraw(std::uint64_t number, output& out);
  void end_part(
    std::uint64_t number, expected<std::string> result, time_point now, output& out);
  [[nodiscard]] bool is_to_store(const pending& x, const error& why) const;
  void store(std::uint64_t number, error why, time_point now, output& out);
  [[nodiscard]] error hide_failure(pending& x, expected<std::string>& result) const;
  [[nodiscard]] call_id id_of(std::uint64_t number) const;
  [[nodiscard]] std::uint64_t number_of(const call_id& x) const;
  [[nodiscard]] error no_provider() const;
  void retry_or_end(
    std::uint64_t number, bool may_have_run, const error& why, time_point now,
    output& out);
  void
  end(std::uint64_t number, expected<std::string> result, time_point now, output& out);
  void
  stream_answered(std::uint64_t number, invocation_result x, time_point now, output& out);
  void open_stream(pending& x, time_point now);
  static void report_progress(pending& x, call_progress what, output& out);
  void prepare_upload(pending& x) const;
  [[nodiscard]] error upload_obstacle(const pending& x, std::size_t provider) const;
  void beat_streams(time_point now, output& out);
  void break_stream(
    std::uint64_t number, const error& why, time_point now, output& out,
    bool may_have_run = true);
  void close_stream(
    std::uint64_t number, const expected<std::string>& result, time_point now,
    output& out);

  call_config config_;
  call_settings defaults_;
  caller_id self_;
  std::string service_;
  caller_routes caller_;
  random_source random_;
  entity_finder find_entity_; // Null: all providers are equal.
  random_source traces_;      // Draws trace ids, apart from the draws of balancers.
  choice_table_ptr routes_;   // Null until the first are known.
  numbered_table<pending, 16> calls_;
  std::uint64_t answered_below_ = 1; // See `invocation`.
  time_point next_deadline_ = time_point::max();
  std::size_t open_streams_ = 0;
  time_point next_beat_ = time_point::max();
};

} // namespace troupe::router
