/// Structured logging: a line has a constant text, then keys and values.
///
///     log.info("peer suspected", "peer", id, "silence_ms", silence);
///
/// | level | for |
/// |---|---|
/// | `error` | problems that a person must fix |
/// | `warn` | unusual events that were handled |
/// | `info` | state changes of the node or cluster |
/// | `debug` | decisions |
/// | `trace` | single messages |
///
/// Thread-safe. A disabled level costs one atomic load and a branch. The lines of a process
/// are written by a thread of their own (`log_queue.hpp`), so a slow disk or terminal does
/// not delay the actors that log.
///
/// Both formats, text and JSON, take one line. `part` names the module that has logged:
///
///     time=2024-01-01T00:00:00.000000Z level=info node=n1 part=cluster
///       msg="peer suspected" peer=n2 silence_ms=2000
///     {"time":"...","level":"info","node":"n1","part":"cluster","msg":"...","peer":"n2"}
///
/// In the text format a value that is empty or contains blanks, quotes, `=`, control or
/// non-ASCII characters is quoted and escaped as in JSON. In both formats, bytes that are
/// not valid UTF-8 are replaced by U+FFFD.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <array>
#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace troupe {

enum class log_level : std::uint8_t { trace, debug, info, warn, error, off };
enum class log_format : std::uint8_t { text, json };

[[nodiscard]] std::string_view to_string(log_level x);
[[nodiscard]] std::string_view to_string(log_format x);

struct log_config {
  log_level level = log_level::info; ///< Lines below this level are not written.
  log_format format = log_format::text;
  std::string file{}; ///< The file that lines are appended to. Empty means stderr.
  /// Queue length from which lines below `warn` are dropped and counted. With 256 more lines in the
  /// queue, all levels are dropped, so that a hanging disk blocks no thread. Each entry takes about
  /// 500 bytes, allocated at startup.
  std::size_t queue_lines_max = 4'096;
};

/// A key and its value as text.
struct log_field {
  std::string_view key;
  std::string value;
  bool bare = false; ///< A number or boolean, which JSON writes without quotes.
};

class log_queue;

/// Formats the log lines of a process and writes them to one destination.
class log_sink : public noncopyable {
public:
  using write_function = std::function<void(std::string_view line)>;
  using now_function = std::function<wall_point()>;

  /// Opens the configured file, or stderr, and starts the thread that writes. Fails with
  /// ec::system if the file cannot be opened. The file may be renamed or removed at any time:
  /// the next line creates a new one.
  [[nodiscard]] static expected<std::unique_ptr<log_sink>> open(const log_config& config);

  /// Passes each line to `write`, without a newline. For tests and simulation, which run
  /// in virtual time.
  /// @pre `write` is thread-safe if loggers run on several threads.
  log_sink(const log_config& config, now_function now, write_function write);

  /// Writes the lines that are still queued.
  ~log_sink();

  [[nodiscard]] bool enabled(log_level level) const noexcept {
    return level >= level_.load(std::memory_order_relaxed);
  }

  /// Takes effect immediately on all threads.
  void set_level(log_level level) noexcept {
    level_.store(level, std::memory_order_relaxed);
  }

  void write(
    log_level level, std::string_view node, std::string_view part, std::string_view text,
    std::span<const log_field> fields) const;

  /// Returns when all earlier lines are written, or after a second. Call it before the
  /// process ends without destructors.
  void flush() const;

  /// Reopens the log file after a rotation, without waiting for the next line. Never blocks.
  void reopen() const;

private:
  [[nodiscard]] std::string make_line(
    log_level level, std::string_view node, std::string_view part, std::string_view text,
    std::span<const log_field> fields) const;
  void report_dropped(std::string_view node) const;

  std::atomic<log_level> level_;
  log_format format_;
  now_function now_;
  write_function write_;
  std::shared_ptr<log_queue> queue_;               // Null if `write_` writes directly.
  mutable std::atomic<std::uint64_t> dropped_ = 0; // Not reported yet.
  bool has_file_ = false;
};

/// Flushes a sink when an assertion fails, as long as this object exists. There can be only
/// one. Create it before the threads that may fail, and destroy it after them.
class flush_on_failed_assertion : public noncopyable {
public:
  explicit flush_on_failed_assertion(const log_sink& sink);
  ~flush_on_failed_assertion();
};

/// The text of a log line, which must be a compile-time constant so that people can
/// search for it. Put everything that varies into values.
class log_text {
public:
  consteval log_text(const char* text) : text_{text} {}
  [[nodiscard]] constexpr std::string_view view() const noexcept { return text_; }

private:
  std::string_view text_;
};

namespace detail {

template <class T>
log_field make_field(std::string_view key, const T& x) {
  if constexpr (std::same_as<T, bool>)
    return {key, x ? "true" : "false", true};
  else if constexpr (std::same_as<T, char>)
    return {key, std::string(1, x)};
  else if constexpr (std::integral<T> || std::floating_point<T>)
    return {key, value_text(x), true};
  else if constexpr (std::convertible_to<const T&, std::string_view>)
    return {key, std::string{std::string_view{x}}};
  else if constexpr (std::convertible_to<const T&, duration>)
    return {key, to_text(duration{x})};
  else if constexpr (std::same_as<T, byte_size>)
    return {key, to_text(x)};
  else if constexpr (std::same_as<T, error>)
    return {key, render(x)};
  else
    return {key, std::string{to_string(x)}};
}

} // namespace detail

/// Writes the log lines of one part (module) of one node. Cheap to copy. A default-constructed
/// logger writes nothing.
class logger {
public:
  logger() = default;

  /// @pre `sink` outlives the logger.
  logger(const log_sink* sink, std::string node, std::string part)
      : sink_{sink}, node_{std::move(node)}, part_{std::move(part)} {}

  /// Returns a logger for another part of the same node.
  [[nodiscard]] logger of(std::string part) const {
    return {sink_, node_, std::move(part)};
  }

  [[nodiscard]] bool enabled(log_level level) const noexcept {
    return sink_ != nullptr && sink_->enabled(level);
  }

  /// Writes a line whose text is known only at run time, such as one from the user's code.
  void write_line(
    log_level level, std::string_view text, std::span<const log_field> fields) const {
    if (enabled(level))
      sink_->write(level, node_, part_, text, fields);
  }

  template <class... Ts>
  void trace(log_text text, const Ts&... keys_and_values) const {
    log(log_level::trace, text, keys_and_values...);
  }

  template <class... Ts>
  void debug(log_text text, const Ts&... keys_and_values) const {
    log(log_level::debug, text, keys_and_values...);
  }

  template <class... Ts>
  void info(log_text text, const Ts&... keys_and_values) const {
    log(log_level::info, text, keys_and_values...);
  }

  template <class... Ts>
  void warn(log_text text, const Ts&... keys_and_values) const {
    log(log_level::warn, text, keys_and_values...);
  }

  template <class... Ts>
  void error(log_text text, const Ts&... keys_and_values) const {
    log(log_level::error, text, keys_and_values...);
  }

private:
  template <class... Ts>
  void log(log_level level, log_text text, const Ts&... keys_and_values) const {
    static_assert(sizeof...(Ts) % 2 == 0, "every key needs a value");
    if (enabled(level))
      write(
        level, text, std::make_index_sequence<sizeof...(Ts) / 2>{},
        std::tie(keys_and_values...));
  }

  template <std::size_t... Is, class Tuple>
  void write(
    log_level level, log_text text, std::index_sequence<Is...>,
    const Tuple& pairs) const {
    const auto fields = std::array<log_field, sizeof...(Is)>{
      detail::make_field(std::get<2 * Is>(pairs), std::get<2 * Is + 1>(pairs))...};
    sink_->write(level, node_, part_, text.view(), fields);
  }

  const log_sink* sink_ = nullptr;
  std::string node_;
  std::string part_;
};

} // namespace troupe
