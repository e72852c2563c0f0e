#include "router/sql/relay/relay.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/relay/binary_row.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::sql {

namespace {

// An error with this code is a report of progress, and the answer goes on.
constexpr auto progress_report = std::string_view{"\xff\xff\xff"};

// A definition ends with its type, flags, decimals and two unused bytes.
constexpr std::size_t type_from_end = 6;

// No server sends a longer row (`max_allowed_packet`).
constexpr std::size_t kept_bytes_max = std::size_t{1} << 30;

// A larger buffer is freed after its use.
constexpr std::size_t idle_bytes_max = std::size_t{16} << 10;

char byte_of(std::size_t value, std::size_t index) {
  return static_cast<char>(value >> 8 * index & 0xff);
}

/// The length of "__07", "__t1" or "__try" at the beginning, if the name ends there. Or 0.
std::size_t slot_suffix_bytes(std::string_view text) {
  if (!text.starts_with("__"))
    return 0;
  auto end = std::size_t{2};
  while (end < text.size() && is_sql_name_byte(text[end]))
    ++end;
  const auto word = text.substr(2, end - 2);
  const auto is_apart = word.starts_with('t');
  const auto digits = word.substr(is_apart ? 1 : 0);
  const auto is_numbered
    = (is_apart ? !digits.empty() : digits.size() == 2 || digits.size() == 3)
      && std::ranges::all_of(digits, is_digit);
  return is_numbered || word == "try" ? end : 0;
}

bool is_schema_of(std::string_view schema, std::string_view database) {
  return !database.empty() && schema.size() > database.size()
         && schema.starts_with(database)
         && slot_suffix_bytes(schema.substr(database.size()))
              == schema.size() - database.size();
}

sql_error unreadable_answer() {
  return {1105, "HY000", "troupe cannot read the answer of a server"};
}

} // namespace

class relay::state {
public:
  void begin_command(std::uint8_t command) {
    number_ = static_cast<std::uint8_t>(command + 1);
    is_open_ = false;
    warnings_before_ = 0;
    begin_part({});
  }

  void begin_part(const relay_options& x) {
    part_ = x;
    phase_ = phase::first;
    head_.clear();
    release_payload();
    missing_ = 0;
    is_continued_ = false;
    file_request_.reset();
    failure.reset();
    rows = x.continues ? rows : 0;
    warnings = 0;
    has_sent = false;
  }

  void read(std::string_view in, std::string& out) {
    const auto before = out.size();
    while (!in.empty() && phase_ != phase::end) {
      if (missing_ > 0)
        read_body(in, out);
      else if (!read_whole(in, out))
        read_head(in, out);
    }
    has_sent = has_sent || out.size() > before;
  }

  void fail(sql_error why, std::string& out) {
    out += error_packet(number_++, why);
    failure = std::move(why);
    has_sent = true;
    is_open_ = false;
    warnings_before_ = 0;
    phase_ = phase::end;
  }

  std::optional<sql_error> failure;
  std::uint64_t rows = 0;
  std::uint16_t warnings = 0;
  bool has_sent = false;

private:
  enum class phase : std::uint8_t { first, definitions, values, end };

  // -- Packets ---------------------------------------------------------------------------

  /// Takes a packet that is complete in the input, without a copy.
  bool read_whole(std::string_view& in, std::string& out) {
    if (!head_.empty() || is_continued_ || in.size() < sql_header_bytes)
      return false;
    const auto size = payload_bytes(in);
    if (size == sql_payload_max || in.size() < sql_header_bytes + size)
      return false;
    note_number(in);
    take(in.substr(sql_header_bytes, size), out);
    in.remove_prefix(sql_header_bytes + size);
    return true;
  }

  /// Collects a header, and the first byte of a new payload.
  void read_head(std::string_view& in, std::string& out) {
    head_ += in.front();
    in.remove_prefix(1);
    if (head_.size() < sql_header_bytes)
      return;
    const auto size = payload_bytes(head_);
    if (!is_continued_ && size > 0 && head_.size() == sql_header_bytes)
      return;
    note_number(head_);
    const auto first = std::string_view{head_}.substr(sql_header_bytes);
    if (!is_continued_) {
      is_passing_ = is_row(first, size) && !part_.to_binary;
      rows += is_passing_ ? 1 : 0;
    }
    is_continued_ = size == sql_payload_max;
    missing_ = size - first.size();
    if (is_passing_) {
      head_[sql_header_bytes - 1] = static_cast<char>(number_++);
      out += head_;
    } else {
      payload_ += first;
    }
    head_.clear();
    if (payload_.size() + missing_ > kept_bytes_max)
      fail(unreadable_answer(), out);
    else
      take_if_complete(out);
  }

  void read_body(std::string_view& in, std::string& out) {
    const auto bytes = in.substr(0, missing_);
    (is_passing_ ? out : payload_) += bytes;
    in.remove_prefix(bytes.size());
    missing_ -= bytes.size();
    take_if_complete(out);
  }

  void take_if_complete(std::string& out) {
    if (missing_ > 0 || is_continued_ || is_passing_)
      return;
    take(payload_, out);
    release_payload();
  }

  void release_payload() {
    payload_.clear();
    if (payload_.capacity() > idle_bytes_max)
      payload_.shrink_to_fit();
  }

  /// The packets of a client's file count, too.
  void note_number(std::string_view header) {
    incoming_ = static_cast<std::uint8_t>(header[sql_header_bytes - 1]);
    if (file_request_)
      number_ = static_cast<std::uint8_t>(number_ + incoming_ - *file_request_ - 1);
    file_request_.reset();
  }

  /// Makes room for a header. Returns its position for `end_packet`.
  static std::size_t begin_packet(std::string& out) {
    out.append(sql_header_bytes, '\0');
    return out.size() - sql_header_bytes;
  }

  void end_packet(std::size_t at, std::string& out) {
    const auto size = out.size() - at - sql_header_bytes;
    if (size < sql_payload_max) {
      for (std::size_t i = 0; i < 3; ++i)
        out[at + i] = byte_of(size, i);
      out[at + 3] = static_cast<char>(number_);
    } else {
      const auto packets
        = sql_packet(number_, std::string_view{out}.substr(at + sql_header_bytes));
      out.resize(at);
      out += packets;
    }
    number_ = static_cast<std::uint8_t>(number_ + 1 + size / sql_payload_max);
  }

  /// @pre it fits one packet.
  void put_header(std::size_t size, std::string& out) {
    const auto header = std::array{
      byte_of(size, 0), byte_of(size, 1), byte_of(size, 2), static_cast<char>(number_++)};
    out.append(header.data(), header.size());
  }

  void send(std::string_view payload, std::string& out) {
    if (payload.size() < sql_payload_max) {
      put_header(payload.size(), out);
      out += payload;
    } else {
      const auto at = begin_packet(out);
      out += payload;
      end_packet(at, out);
    }
  }

  // -- Payloads --------------------------------------------------------------------------

  static bool is_eof(std::string_view first, std::size_t size) {
    return first.starts_with('\xfe') && size <= eof_bytes_max;
  }

  [[nodiscard]] bool is_row(std::string_view first, std::size_t size) const {
    return phase_ == phase::values && !first.starts_with('\xff') && !is_eof(first, size);
  }

  void take(std::string_view payload, std::string& out) {
    if (is_row(payload, payload.size())) {
      take_row(payload, out);
    } else if (payload.starts_with(progress_report)) {
      send(payload, out);
    } else if (payload.starts_with('\xff')) {
      auto why = read_sql_error(payload);
      why.text = without_slots(why.text, part_.database);
      fail(std::move(why), out);
    } else if (phase_ != phase::first) {
      if (is_eof(payload, payload.size()))
        take_eof(payload, out);
      else
        take_definition(payload, out);
    } else if (payload.starts_with('\0')) {
      take_ok(payload, out);
    } else if (payload.starts_with('\xfb')) {
      send(payload, out);
      file_request_ = incoming_;
    } else {
      take_count(payload, out);
    }
  }

  void take_count(std::string_view payload, std::string& out) {
    auto in = reader{payload};
    const auto count = in.length().value_or(0);
    if (in.failed() || count == 0)
      return fail(unreadable_answer(), out);
    phase_ = phase::definitions;
    column_ = 0;
    repeats_definitions_ = part_.continues && is_open_;
    if (repeats_definitions_)
      return count == columns_ ? void() : fail_for_columns(out);
    columns_ = count;
    types_.clear();
    rows = 0;
    is_open_ = true;
    send(payload, out);
  }

  void fail_for_columns(std::string& out) {
    fail(
      sql_refusal(
        "The slots have answered with different columns",
        "Retry the statement when the change of the table has ended"),
      out);
  }

  void take_definition(std::string_view payload, std::string& out) {
    if (payload.size() < type_from_end || column_ >= columns_)
      return fail(unreadable_answer(), out);
    const auto index = column_++;
    if (repeats_definitions_)
      return;
    types_.push_back(static_cast<wire_type>(payload[payload.size() - type_from_end]));
    auto in = reader{payload};
    const auto next = [&in] { return in.text().value_or(std::string_view{}); };
    const auto position = [&] { return payload.size() - in.rest().size(); };
    next(); // Always "def".
    const auto schema_at = position();
    const auto schema = next();
    const auto at = begin_packet(out);
    out += payload.substr(0, schema_at);
    put_text(out, is_schema_of(schema, part_.database) ? part_.database : schema);
    if (part_.names != nullptr && part_.names->size() == columns_) {
      put_text(out, next()); // The table's alias, and its name.
      put_text(out, next());
      next();
      put_text(out, (*part_.names)[index]);
    }
    if (in.failed()) {
      out.resize(at);
      return fail(unreadable_answer(), out);
    }
    out += in.rest();
    end_packet(at, out);
  }

  void take_row(std::string_view payload, std::string& out) {
    if (!part_.to_binary) {
      ++rows;
      return send(payload, out);
    }
    const auto at = begin_packet(out);
    if (!put_binary_row(out, payload, types_)) {
      out.resize(at);
      return fail(
        sql_refusal(
          "A value cannot be converted for a prepared statement",
          "Send the statement as text"),
        out);
    }
    end_packet(at, out);
    ++rows;
  }

  void take_eof(std::string_view payload, std::string& out) {
    auto in = reader{payload.substr(1)};
    const auto count = static_cast<std::uint16_t>(in.integer(2));
    const auto status = static_cast<std::uint16_t>(in.integer(2));
    if (in.failed() || column_ != columns_)
      return fail(unreadable_answer(), out);
    if (phase_ == phase::definitions && (status & status_has_cursor) == 0) {
      phase_ = phase::values;
      if (!repeats_definitions_)
        send_eof(count, status, out);
    } else if (const auto total = end_result(count, status)) {
      send_eof(*total, status, out);
    }
  }

  void send_eof(std::uint16_t count, std::uint16_t status, std::string& out) {
    const auto shown = status_for_client(status);
    const auto payload = std::array{
      '\xfe', byte_of(count, 0), byte_of(count, 1), byte_of(shown, 0), byte_of(shown, 1)};
    send({payload.data(), payload.size()}, out);
  }

  void take_ok(std::string_view payload, std::string& out) {
    auto in = reader{payload.substr(1)};
    const auto affected = in.length().value_or(0);
    const auto id = in.length().value_or(0);
    const auto status = static_cast<std::uint16_t>(in.integer(2));
    const auto count = static_cast<std::uint16_t>(in.integer(2));
    if (in.failed())
      return fail(unreadable_answer(), out);
    const auto ends_rows = is_open_;
    const auto total = end_result(count, status);
    if (!total)
      return;
    if (ends_rows)
      return send_eof(*total, status, out);
    const auto at = begin_packet(out);
    out += '\0';
    put_length(out, affected);
    put_length(out, affected > 0 && part_.insert_id != 0 ? part_.insert_id : id);
    append_little_endian(out, status_for_client(status), 2);
    append_little_endian(out, *total, 2);
    out += in.rest();
    end_packet(at, out);
  }

  /// Returns the warnings that the end of a result reports. None if the end is left out.
  std::optional<std::uint16_t> end_result(std::uint16_t count, std::uint16_t status) {
    warnings = count;
    if ((status & status_more_results) != 0) {
      phase_ = phase::first;
      is_open_ = false;
      return count;
    }
    phase_ = phase::end;
    warnings_before_
      = static_cast<std::uint16_t>(std::min(warnings_before_ + count, 0xffff));
    if (!part_.is_last)
      return std::nullopt;
    is_open_ = false;
    return std::exchange(warnings_before_, std::uint16_t{0});
  }

  [[nodiscard]] std::uint16_t status_for_client(std::uint16_t status) const {
    const auto more = part_.has_more ? status_more_results : status & status_more_results;
    return static_cast<std::uint16_t>(
      (status & ~part_.status_mask) | (part_.status & part_.status_mask) | more);
  }

  relay_options part_;
  phase phase_ = phase::end;
  std::uint8_t number_ = 1;                  // Of the next packet for the client.
  std::uint8_t incoming_ = 0;                // Of the server's present packet.
  std::optional<std::uint8_t> file_request_; // The server's number of that packet.

  std::string head_;
  std::string payload_;     // What has arrived of a payload that does not pass in parts.
  std::size_t missing_ = 0; // Bytes of the present packet.
  bool is_continued_ = false; // The next packet belongs to the present payload.
  bool is_passing_ = false;

  bool is_open_ = false; // The client has got definitions, but not the end of their rows.
  bool repeats_definitions_ = false;
  std::uint64_t columns_ = 0;
  std::uint64_t column_ = 0; // Definitions that this part has had.
  std::vector<wire_type> types_;
  std::uint16_t warnings_before_ = 0; // Of the ends that were left out.
};

relay::relay() : state_{std::make_unique<state>()} {}
relay::~relay() = default;

void relay::begin_command(std::uint8_t command) { state_->begin_command(command); }
void relay::begin_part(const relay_options& x) { state_->begin_part(x); }
void relay::read(std::string_view bytes, std::string& out) { state_->read(bytes, out); }
void relay::fail(const sql_error& why, std::string& out) { state_->fail(why, out); }
const std::optional<sql_error>& relay::failure() const { return state_->failure; }
std::uint64_t relay::rows() const { return state_->rows; }
std::uint16_t relay::warnings() const { return state_->warnings; }
bool relay::has_sent() const { return state_->has_sent; }

std::string without_slots(std::string_view text, std::string_view database) {
  auto result = std::string{};
  auto done = std::size_t{0};
  for (auto at = database.empty() ? text.npos : text.find(database); at != text.npos;
       at = text.find(database, std::max(at + 1, done))) {
    const auto before = text.substr(0, at);
    const auto is_value = before.ends_with(" entry '") || before.ends_with(" value: '");
    if (is_value || (at > 0 && is_sql_name_byte(before.back())))
      continue;
    const auto end = at + database.size();
    if (const auto suffix = slot_suffix_bytes(text.substr(end)); suffix > 0) {
      result += text.substr(done, end - done);
      done = end + suffix;
    }
  }
  return result.append(text.substr(done));
}

} // namespace troupe::sql
