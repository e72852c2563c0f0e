/// Runs the scripts of EVAL as Redis 7.0 does, with Lua 5.1 and limits on time and memory.
/// Each thread has an interpreter of its own, which keeps the compiled scripts. No script leaves
/// anything there that a later one could read.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/redis/protocol/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

using script_words = std::span<const std::string_view>;

/// A unit of work is one instruction of Lua, or what takes as long: about 5 ns. This limits
/// one step of a library, and with `script_request::limits_work` a whole script.
inline constexpr auto script_work_max = std::uint64_t{50'000'000};

/// The memory that one run may allocate, including garbage that is not collected yet.
inline constexpr auto script_memory_bytes_max = std::size_t{128} << 20;

enum class script_permit : std::uint8_t { unknown_command, refused, granted };

/// What a script can do outside of Lua. An exception stops the script, and leaves `run_script`.
class script_host : public noncopyable {
public:
  virtual ~script_host() = default;

  struct call_result {
    std::uint64_t work = 0; ///< The command's cost, in units of work.
    bool stops = false;     ///< The script must not go on.
  };

  /// Executes a command, and appends its reply to `out`.
  /// @pre `request` is not empty.
  virtual call_result call(script_words request, resp_version in, std::string& out) = 0;

  /// Checks the client's right to a command without executing it, for `redis.acl_check_cmd`.
  [[nodiscard]] virtual script_permit permit_of(script_words request) const = 0;

  /// Takes a line of `redis.log`. `level` is from 0, `redis.LOG_DEBUG`, to 3, `redis.LOG_WARNING`.
  virtual void log(int level, std::string_view text) = 0;
};

/// Whether a script has time left for a step that takes `ahead`. Null: no time limit.
using time_check = std::function<bool(duration ahead)>;

struct script_request {
  std::string_view digest; ///< The SHA-1 of `text`, from `script_digest`.
  std::string_view text;
  script_words keys{};
  script_words arguments{};
  resp_version protocol = resp_version::two; ///< The protocol of the client.
  std::uint64_t seed = 0;                    ///< For `math.random`.
  std::size_t reply_bytes_max = 0;           ///< Must be set: a larger reply aborts.
  bool limits_work = true;                   ///< Stop after `script_work_max`.
  time_check has_time{};
};

/// Why a script was aborted: by `call_result::stops`, or by a limit. Lua cannot catch these.
enum class script_stop : std::uint8_t { none, by_host, work, time, memory, reply_size };

struct script_result {
  script_stop stop = script_stop::none;
  std::string reply{};    ///< In RESP; also for a Lua error. Empty after a stop.
  std::uint64_t work = 0; ///< Units of work, without those of the host's calls.
};

[[nodiscard]] script_result run_script(const script_request& what, script_host& host);

/// Returns Redis's error if the text cannot be compiled, or "".
[[nodiscard]] std::string compile_error(
  std::string_view digest, std::string_view text, const time_check& has_time = {});

/// How many scripts this thread has compiled.
[[nodiscard]] std::uint64_t compiled_script_count();

} // namespace troupe::router::redis
