/// Executes the commands of one run of a script, on the rows of its evaluation.
///
/// After a cold row the evaluation will be repeated, so nothing that the script does counts. It
/// still goes on for as many commands again, because these ask for further rows. So a script that
/// reads n cold rows needs about log n repetitions, unless each row names the next. After a few
/// repetitions, the master gives the script to a worker, which waits for each row.
#pragma once

#include "router/redis/commands/script_commands.hpp"
#include "router/redis/lua/interpreter.hpp"
#include "router/redis/values/live_rows.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

class script_calls final : public script_host {
public:
  /// @pre all arguments outlive it.
  script_calls(
    const data_command& script, const script_caller& caller, bool is_read_only,
    live_rows& rows, const string_evaluator_config& limits)
      : script_{script}, caller_{caller}, is_read_only_{is_read_only}, rows_{rows},
        limits_{limits}, changed_before_{rows.changed_bytes()} {}

  call_result call(script_words request, resp_version in, std::string& out) override;
  [[nodiscard]] script_permit permit_of(script_words request) const override;
  void log(int level, std::string_view text) override;

  /// Passes the lines of `redis.log` on. Call it unless the evaluation will be repeated.
  void write_log(script_stop stop) const;

private:
  void answer(script_words request, resp_version in, std::string& out);
  void
  answer_without_rows(const command_spec& spec, script_words request, std::string& out);
  /// Returns the reply if the script must not execute `x`; else nothing.
  /// @param name as the script has written it
  [[nodiscard]] std::string
  refusal_of_call(const data_command& x, std::string_view name) const;
  [[nodiscard]] bool must_stop(std::string_view reply);

  const data_command& script_;
  const script_caller& caller_;
  bool is_read_only_;
  live_rows& rows_;
  const string_evaluator_config& limits_;
  std::size_t changed_before_;

  data_command command_; // A member to reuse its memory.
  std::uint64_t call_count_ = 0;
  std::optional<std::uint64_t> last_call_;        // From the first cold row on.
  std::optional<std::chrono::microseconds> time_; // From the first TIME on.
  std::vector<std::pair<int, std::string>> lines_;
};

} // namespace troupe::router::redis
