#include "router/sql/supervisor/relay_log.hpp"

#include "actors/base/bytes.hpp"

#include <cstdint>
#include <utility>

namespace troupe::sql {

namespace {

constexpr auto magic_bytes = std::size_t{4};
constexpr auto header_bytes = std::size_t{19};
constexpr auto checksum_bytes = std::size_t{4};

enum class relay_event : std::uint8_t {
  statement = 2,
  commit = 16,
  prepare = 38,
  begin = 162, // With the GTID.
  encryption = 164,
  // They precede the event of a statement.
  number = 5,
  random = 13,
  variable = 14,
  table = 19,
  text_of_rows = 160,
  // They are about the log, and can interrupt a transaction.
  stop = 3,
  rotate = 4,
  format = 15,
  heartbeat = 27,
  checkpoint = 161,
  positions = 163,
};

/// Reads a number whose first byte is the lowest. 0 beyond the end.
std::uint64_t number_at(std::string_view x, std::size_t at, std::size_t size) {
  return at + size <= x.size() ? load_little_endian(x.substr(at, size)) : 0;
}

bool is_about_log(relay_event x) {
  using enum relay_event;
  return x == stop || x == rotate || x == format || x == heartbeat || x == checkpoint
         || x == positions;
}

bool precedes_statement(relay_event x) {
  using enum relay_event;
  return x == number || x == random || x == variable || x == table || x == text_of_rows;
}

/// Whether this statement ends a transaction.
bool ends_transaction(std::string_view body) {
  constexpr auto fixed_bytes = std::size_t{13};
  const auto text_at = fixed_bytes + number_at(body, 8, 1) + 1 + number_at(body, 11, 2);
  if (text_at > body.size())
    return false;
  const auto text = body.substr(text_at);
  const auto is = [text](std::string_view x) { // "ROLLBACK TO x" is something else.
    return text.starts_with(x)
           && (text.size() == x.size() || text.size() == x.size() + checksum_bytes);
  };
  return is("COMMIT") || is("ROLLBACK") || text.starts_with("XA COMMIT")
         || text.starts_with("XA ROLLBACK");
}

class relay_scan {
public:
  explicit relay_scan(const position& applied) : applied_{applied} {}

  error read(const relay_file& x) {
    for (auto at = magic_bytes; at + header_bytes <= x.bytes.size();) {
      const auto size = number_at(x.bytes, at + 9, 4);
      if (size < header_bytes || at + size > x.bytes.size())
        return {}; // A crash has interrupted the writing of this event.
      const auto event = x.bytes.substr(at, size);
      if (type_of(event) == relay_event::encryption)
        return fail(ec::wrong_state, "its relay log is encrypted");
      if (type_of(event) == relay_event::begin)
        begin({x.name, at}, event);
      else if (begun_at_ && is_last(event))
        end({x.name, at + size});
      at += size;
    }
    return {};
  }

  [[nodiscard]] const std::optional<relay_range>& found() const { return found_; }

private:
  static relay_event type_of(std::string_view event) {
    return static_cast<relay_event>(event[4]);
  }

  void begin(relay_place at, std::string_view event) {
    constexpr auto alone = 1U;
    const auto body = event.substr(header_bytes);
    begun_at_ = std::move(at);
    gtid_ = position{
      std::to_string(number_at(body, 8, 4)) + '-' + std::to_string(number_at(event, 5, 4))
      + '-' + std::to_string(number_at(body, 0, 8))};
    is_alone_ = (number_at(body, 12, 1) & alone) != 0;
  }

  void end(relay_place at) {
    const auto from = std::exchange(begun_at_, std::nullopt);
    if (applied_.covers(gtid_))
      return;
    if (!found_)
      found_ = relay_range{*from, {}, applied_};
    found_->end = std::move(at);
    found_->last.add(gtid_);
  }

  [[nodiscard]] bool is_last(std::string_view event) const {
    const auto type = type_of(event);
    if (is_alone_)
      return !precedes_statement(type) && !is_about_log(type);
    return type == relay_event::commit || type == relay_event::prepare
           || (type == relay_event::statement && ends_transaction(event.substr(header_bytes)));
  }

  const position& applied_;
  std::optional<relay_range> found_;
  std::optional<relay_place> begun_at_; // None between transactions.
  position gtid_;
  bool is_alone_ = false; // One statement without a COMMIT.
};

} // namespace

expected<std::optional<relay_range>>
find_unapplied(const std::vector<relay_file>& files, const position& applied) {
  auto scan = relay_scan{applied};
  for (const auto& x : files)
    if (auto why = scan.read(x))
      return why;
  return scan.found();
}

} // namespace troupe::sql
