#include "actors/base/log.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/log_queue.hpp"
#include "actors/base/posix_log_file.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include <spdlog/common.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

namespace troupe {

namespace {

constexpr auto level_names
  = std::array<std::string_view, 6>{"trace", "debug", "info", "warn", "error", "off"};

template <class Enum, std::size_t N>
bool parse_name(
  std::string_view text, const std::array<std::string_view, N>& names, Enum& result) {
  const auto* found = std::ranges::find(names, text);
  if (found == names.end())
    return false;
  result = static_cast<Enum>(found - names.begin());
  return true;
}

void append_ascii(std::string& out, char c) {
  const auto code = static_cast<unsigned char>(c);
  if (c == '"' || c == '\\') {
    out += '\\';
    out += c;
  } else if (c == '\n') {
    out += "\\n";
  } else if (code < 0x20 || code == 0x7f) {
    out += "\\u00";
    out += to_hex({&c, 1});
  } else {
    out += c;
  }
}

// Values such as Redis keys may be any bytes. Invalid UTF-8 becomes U+FFFD, because JSON
// parsers would reject the line.
void append_escaped(std::string& out, std::string_view text) {
  while (!text.empty()) {
    const auto size = utf8_size(text);
    if (size == 1)
      append_ascii(out, text.front());
    else if (size == 0)
      out += "\xef\xbf\xbd";
    else
      out += text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(1, size));
  }
}

void append_quoted(std::string& out, std::string_view text) {
  out += '"';
  append_escaped(out, text);
  out += '"';
}

bool needs_quotes(std::string_view text) {
  return text.empty() || std::ranges::any_of(text, [](char c) {
           const auto code = static_cast<unsigned char>(c);
           return code <= 0x20 || code >= 0x7f || c == '"' || c == '\\' || c == '=';
         });
}

// ISO 8601 with microseconds, in UTC.
std::string time_text(wall_point now) {
  using namespace std::chrono;
  const auto at = sys_time<duration>{now.time_since_epoch()};
  const auto day = floor<days>(at);
  const auto date = year_month_day{day};
  const auto time = hh_mm_ss{floor<microseconds>(at - day)};
  auto buffer = std::array<char, 40>{};
  const auto size = std::snprintf(
    buffer.data(), buffer.size(), "%04d-%02u-%02uT%02d:%02d:%02d.%06dZ",
    static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
    static_cast<unsigned>(date.day()), static_cast<int>(time.hours().count()),
    static_cast<int>(time.minutes().count()), static_cast<int>(time.seconds().count()),
    static_cast<int>(time.subseconds().count()));
  return {buffer.data(), static_cast<std::size_t>(size)};
}

void append_text(std::string& out, const log_field& x) {
  if (!out.empty())
    out += ' ';
  out += x.key;
  out += '=';
  if (needs_quotes(x.value))
    append_quoted(out, x.value);
  else
    out += x.value;
}

void append_json(std::string& out, const log_field& x) {
  out += out.empty() ? '{' : ',';
  append_quoted(out, x.key);
  out += ':';
  // JSON has no literals for infinity and NaN.
  const auto special = has_substring(x.value, "inf") || has_substring(x.value, "nan");
  if (x.bare && !special)
    out += x.value;
  else
    append_quoted(out, x.value);
}

wall_point machine_time() {
  return wall_point{std::chrono::system_clock::now().time_since_epoch()};
}

/// Only the thread of the queue uses it. An empty message writes nothing, and only makes it look
/// for a new file.
class log_file_sink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
public:
  explicit log_file_sink(std::unique_ptr<log_file> file) : file_{std::move(file)} {}

private:
  void sink_it_(const spdlog::details::log_msg& x) override {
    file_->follow_name();
    if (x.payload.size() == 0)
      return;
    auto line = std::string{x.payload.data(), x.payload.size()};
    line += '\n';
    if (const auto why = file_->append(line))
      spdlog::throw_spdlog_ex(
        sentence_of(why)); // spdlog prints it, once a second at most.
  }
  void flush_() override {}

  std::unique_ptr<log_file> file_;
};

expected<spdlog::sink_ptr> make_spdlog_sink(const std::string& path) {
  if (path.empty())
    return spdlog::sink_ptr{std::make_shared<spdlog::sinks::stderr_sink_mt>()};
  auto file = log_file::open(path);
  if (!file)
    return file.error();
  return spdlog::sink_ptr{std::make_shared<log_file_sink>(std::move(*file))};
}

const log_sink* flushed_sink = nullptr; // When an assertion fails.

} // namespace

std::string_view to_string(log_level x) {
  return level_names.at(static_cast<std::size_t>(x));
}

std::string_view to_string(log_format x) {
  return x == log_format::json ? "json" : "text";
}

expected<std::unique_ptr<log_sink>> log_sink::open(const log_config& config) {
  auto out = make_spdlog_sink(config.file);
  if (!out)
    return out.error();
  auto queue = std::make_shared<log_queue>(std::move(*out), config.queue_lines_max);
  auto result = std::make_unique<log_sink>(
    config, machine_time, [queue](std::string_view line) { queue->push(line); });
  result->queue_ = std::move(queue);
  result->has_file_ = !config.file.empty();
  return result;
}

log_sink::log_sink(const log_config& config, now_function now, write_function write)
    : level_{config.level}, format_{config.format}, now_{std::move(now)}, write_{
                                                                            std::move(
                                                                              write)} {}

log_sink::~log_sink() { report_dropped({}); }

std::string log_sink::make_line(
  log_level level, std::string_view node, std::string_view part, std::string_view text,
  std::span<const log_field> fields) const {
  const auto append = format_ == log_format::json ? append_json : append_text;
  auto line = std::string{};
  line.reserve(256);
  append(line, {"time", time_text(now_())});
  append(line, {"level", std::string{to_string(level)}});
  append(line, {"node", std::string{node}});
  append(line, {"part", std::string{part}});
  append(line, {"msg", std::string{text}});
  for (const auto& x : fields)
    append(line, x);
  if (format_ == log_format::json)
    line += '}';
  return line;
}

void log_sink::write(
  log_level level, std::string_view node, std::string_view part, std::string_view text,
  std::span<const log_field> fields) const {
  const auto full = queue_ && queue_->is_full();
  if (full && (level < log_level::warn || queue_->has_no_room())) {
    dropped_.fetch_add(1, std::memory_order_relaxed);
    return;
  }
  if (!full)
    report_dropped(node);
  write_(make_line(level, node, part, text, fields));
}

void log_sink::report_dropped(std::string_view node) const {
  if (dropped_.load(std::memory_order_relaxed) == 0)
    return;
  const auto fields = std::array{
    detail::make_field("count", dropped_.exchange(0, std::memory_order_relaxed))};
  write_(make_line(
    log_level::warn, node, "log", "lines were dropped because the log is slow", fields));
}

void log_sink::flush() const {
  if (!queue_ || !queue_->has_no_room())
    report_dropped({});
  if (queue_)
    queue_->flush(std::chrono::seconds{1});
}

void log_sink::reopen() const {
  if (has_file_ && !queue_->is_full()) // Lines that wait have the same effect.
    queue_->push("");
}

flush_on_failed_assertion::flush_on_failed_assertion(const log_sink& sink) {
  flushed_sink = &sink;
  set_assertion_handler([](const failed_assertion&) { flushed_sink->flush(); });
}

flush_on_failed_assertion::~flush_on_failed_assertion() {
  set_assertion_handler(nullptr);
}

} // namespace troupe
