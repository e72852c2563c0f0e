#include "router/tracing/trace_context.hpp"

#include "actors/base/sip_hash.hpp"
#include "actors/base/text.hpp"
#include "router/http/trace_parent.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

constexpr auto state_entries_max = std::size_t{32};
constexpr auto state_text_bytes_max = std::size_t{256}; // Of a key, and of a value.
constexpr auto large_entry_bytes_min = std::size_t{129};

constexpr auto begins_key = 1U;
constexpr auto fits_key = 2U;
constexpr auto fits_value = 4U;

// Each traced call has its state checked, so a character costs only one look-up.
constexpr auto state_characters = [] {
  auto result = std::array<std::uint8_t, 256>{};
  for (auto x = std::size_t{' '}; x <= '~'; ++x)
    result[x] = (x >= 'a' && x <= 'z') || (x >= '0' && x <= '9')
                  ? begins_key | fits_key | fits_value
                  : fits_value;
  for (const auto x : {'_', '-', '*', '/', '@'})
    result[static_cast<unsigned char>(x)] = fits_key | fits_value;
  result[','] = result['='] = 0;
  return result;
}();

/// Returns how many characters at the start of `text` are of this kind.
std::size_t leading_count(std::string_view text, unsigned kind) {
  const auto fits = [kind](char x) {
    return (state_characters[static_cast<std::uint8_t>(x)] & kind) != 0;
  };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, fits) - text.begin());
}

/// Returns the size of the valid entry at the start of `text`, or 0.
std::size_t state_entry_size(std::string_view text) {
  const auto key = leading_count(text, fits_key);
  if (
    leading_count(text.substr(0, 1), begins_key) == 0 || key > state_text_bytes_max
    || !text.substr(key).starts_with('='))
    return 0;
  const auto value = leading_count(text.substr(key + 1), fits_value);
  const auto size = key + 1 + value;
  return value > 0 && value <= state_text_bytes_max && text[size - 1] != ' ' ? size : 0;
}

/// Whether the header can be kept as it is.
bool is_tidy_state(std::string_view header) {
  if (header.size() > tracestate_bytes_max)
    return false;
  for (std::size_t i = 0; i < state_entries_max; ++i) {
    const auto size = state_entry_size(header);
    if (size == 0 || size == header.size() || header[size] != ',')
      return size > 0 && size == header.size();
    header.remove_prefix(size + 1);
  }
  return false;
}

std::vector<std::string_view> state_entries_of(std::string_view header) {
  auto result = std::vector<std::string_view>{};
  while (!header.empty() && result.size() < state_entries_max) {
    const auto end = std::min(header.find(','), header.size());
    if (const auto entry = trimmed(header.substr(0, end), " \t");
        !entry.empty() && state_entry_size(entry) == entry.size())
      result.push_back(entry);
    header.remove_prefix(std::min(end + 1, header.size()));
  }
  return result;
}

} // namespace

std::string trace_context::traceparent() const {
  if (is_empty())
    return {};
  // Without the flag, a server that does not know the placeholder would record nothing.
  const auto header = parent != 0
                        ? trace_parent{id.value(), parent, flags}
                        : trace_parent{id.value(), placeholder_parent, sampled_flag};
  return std::string{header.text()};
}

void trace_context::set_tracestate(std::string_view header) {
  state = nullptr;
  if (header.empty() || parent == 0)
    return;
  if (is_tidy_state(header)) {
    state = std::make_shared<const std::string>(header);
    return;
  }
  auto entries = state_entries_of(header);
  auto bytes = std::size_t{0}; // With a comma after each.
  for (const auto x : entries)
    bytes += x.size() + 1;
  for (const auto dropped_bytes_min : {large_entry_bytes_min, std::size_t{0}})
    for (auto i = entries.size(); i-- > 0 && bytes > tracestate_bytes_max + 1;)
      if (!entries[i].empty() && entries[i].size() >= dropped_bytes_min)
        bytes -= std::exchange(entries[i], {}).size() + 1;
  auto text = std::string{};
  for (const auto x : entries)
    if (!x.empty())
      text.append(text.empty() ? "" : ",").append(x);
  if (!text.empty())
    state = std::make_shared<const std::string>(std::move(text));
}

trace_context parse_trace(std::string_view traceparent, std::string_view tracestate) {
  const auto header = trace_parent::parse(traceparent);
  if (!header)
    return {};
  auto result = trace_context{trace_id{header->id()}};
  if (const auto parent = header->parent(); parent != placeholder_parent) {
    result.parent = parent;
    result.flags = header->flags() & known_trace_flags;
    result.set_tracestate(tracestate);
  }
  return result;
}

trace_context trace_within(
  const trace_context& cause, std::string_view traceparent, std::string_view tracestate) {
  if (traceparent.empty())
    return cause;
  auto result = parse_trace(traceparent, tracestate);
  result.follows_timer = cause.follows_timer;
  return result.is_empty() ? cause : result;
}

trace_context trace_of_timer(const trace_context& cause, std::string_view which) {
  auto result = cause;
  if (cause.follows_timer) {
    // Derived and stored, so that all attempts and the dead letter name the same trace.
    const auto& earlier = cause.id.value().value();
    const auto text = std::string{earlier.begin(), earlier.end()}.append(which);
    result = trace_id{uuid{sip_hash({1, 0}, text), sip_hash({2, 0}, text)}};
  }
  result.follows_timer = true;
  return result;
}

} // namespace troupe::router
