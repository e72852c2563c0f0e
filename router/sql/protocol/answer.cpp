#include "router/sql/protocol/answer.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

// First bytes of payloads.
constexpr auto ok_mark = '\x00';
constexpr auto file_mark = '\xfb';
constexpr auto eof_mark = '\xfe';
constexpr auto error_mark = '\xff';

// The largest packet that is kept until it is complete.
constexpr std::size_t held_bytes_max = std::size_t{1} << 20;

// What the server reports about the session.
enum class change : std::uint8_t { variable = 0, database = 1, other = 2 };

} // namespace

void sql_answer::begin(
  sql_answer_kind kind, std::uint8_t command, std::uint32_t statement) {
  *this = {};
  kind_ = kind;
  client_statement_ = statement;
  last_number_ = command;
  phase_ = kind == sql_answer_kind::none     ? phase::end
           : kind == sql_answer_kind::rows   ? phase::rows
           : kind == sql_answer_kind::fields ? phase::rows
                                             : phase::first;
}

void sql_answer::read(std::string_view in, std::string& out) {
  while (!in.empty() && !malformed_) {
    if (passing_ > 0) {
      const auto count = std::min(passing_, in.size());
      out += in.substr(0, count);
      in.remove_prefix(count);
      passing_ -= count;
      continue;
    }
    if (ended() || wants_file_) {
      malformed_ = true; // Nobody has asked.
      return;
    }
    if (wanted() > held_bytes_max) {
      malformed_ = true;
      return;
    }
    const auto count = std::min(wanted() - held_.size(), in.size());
    held_ += in.substr(0, count);
    in.remove_prefix(count);
    if (held_.size() == wanted())
      take(out);
  }
}

/// How many bytes of a packet have to be known.
std::size_t sql_answer::wanted() const {
  if (held_.size() < sql_header_bytes)
    return sql_header_bytes;
  const auto size = sql_payload_bytes(held_);
  if (size == 0 || is_continued_)
    return sql_header_bytes;
  if (held_.size() == sql_header_bytes)
    return sql_header_bytes + 1;
  return sql_header_bytes
         + (is_short_packet(size, held_[sql_header_bytes]) ? size : std::size_t{1});
}

/// Whether it is one of the packets whose content matters.
bool sql_answer::is_short_packet(std::size_t size, char first) const {
  if (first == error_mark || kind_ == sql_answer_kind::single)
    return true;
  if (phase_ == phase::first)
    return first == ok_mark || first == file_mark;
  return first == eof_mark && size <= sql_eof_bytes_max;
}

void sql_answer::take(std::string& out) {
  const auto size = sql_payload_bytes(held_);
  last_number_ = static_cast<std::uint8_t>(held_[sql_header_bytes - 1]);
  const auto is_rest = std::exchange(is_continued_, size == sql_payload_max);
  const auto payload = std::string_view{held_}.substr(sql_header_bytes);
  if (is_rest || size == 0 || !is_short_packet(size, payload.front())) {
    out += held_;
    passing_ = size + sql_header_bytes - held_.size();
    if (!is_rest && phase_ == phase::first)
      phase_ = phase::definitions; // The packet was the number of columns.
  } else if (kind_ == sql_answer_kind::single) {
    out += held_;
    phase_ = phase::end;
  } else if (payload.front() == error_mark) {
    out += held_;
    outcome_.failure = read_sql_error(payload);
    phase_ = phase::end;
  } else if (payload.front() == file_mark) {
    out += held_;
    wants_file_ = true;
  } else if (payload.front() == eof_mark) {
    take_eof(payload);
    out += held_;
  } else if (kind_ == sql_answer_kind::prepared) {
    take_prepared(payload);
    auto renumbered = std::string{};
    put_sql_integer(renumbered, client_statement_, 4);
    out += held_.replace(sql_header_bytes + 1, renumbered.size(), renumbered);
  } else {
    take_ok(payload, out);
  }
  held_.clear();
}

void sql_answer::take_prepared(std::string_view payload) {
  auto in = sql_reader{payload};
  in.integer(1);
  statement_ = static_cast<std::uint32_t>(in.integer(4));
  const auto columns = in.integer(2);
  parameter_count_ = static_cast<std::uint16_t>(in.integer(2));
  definitions_ = (columns > 0 ? 1 : 0) + (parameter_count_ > 0 ? 1 : 0);
  phase_ = definitions_ > 0 ? phase::definitions : phase::end;
  malformed_ = in.failed();
}

void sql_answer::take_eof(std::string_view payload) {
  auto in = sql_reader{payload};
  in.integer(3); // The mark, and the number of warnings.
  if (kind_ == sql_answer_kind::prepared) {
    if (--definitions_ == 0)
      phase_ = phase::end;
    return;
  }
  outcome_.status = static_cast<std::uint16_t>(in.integer(2));
  if ((outcome_.status & sql_session_changed) != 0)
    outcome_.has_hidden_changes = true;
  const auto is_part = kind_ != sql_answer_kind::result;
  if (phase_ == phase::definitions && (outcome_.status & sql_has_cursor) == 0)
    phase_ = phase::rows;
  else if (!is_part && (outcome_.status & sql_more_results) != 0)
    phase_ = phase::first;
  else
    phase_ = phase::end;
}

/// Passes it on without the changes of the session.
void sql_answer::take_ok(std::string_view payload, std::string& out) {
  auto in = sql_reader{payload};
  in.integer(1);
  in.length(); // Changed rows.
  if (const auto id = in.length().value_or(0); id != 0)
    outcome_.insert_id = id;
  const auto status_at = payload.size() - in.rest().size();
  outcome_.status = static_cast<std::uint16_t>(in.integer(2));
  in.integer(2); // Warnings.
  if (!in.rest().empty())
    in.text();
  auto kept = std::string{payload.substr(0, payload.size() - in.rest().size())};
  if ((outcome_.status & sql_session_changed) != 0) {
    kept[status_at + 1] &= static_cast<char>(~(sql_session_changed >> 8));
    take_changes(in.text().value_or(std::string_view{}));
    outcome_.has_hidden_changes = false; // They are all in this report.
  }
  malformed_ = malformed_ || in.failed();
  out += sql_packet(last_number_, kept);
  phase_ = (outcome_.status & sql_more_results) != 0 ? phase::first : phase::end;
}

void sql_answer::take_changes(std::string_view changes) {
  auto in = sql_reader{changes};
  while (!in.rest().empty() && !in.failed()) {
    const auto what = static_cast<change>(in.integer(1));
    auto content = sql_reader{in.text().value_or(std::string_view{})};
    if (what == change::other)
      outcome_.changed_session = true;
    else if (what == change::database)
      outcome_.database = content.text().value_or(std::string_view{});
    while (what == change::variable && !content.rest().empty() && !content.failed()) {
      const auto name = content.text();
      const auto value = content.text();
      if (name == "last_gtid" && value)
        outcome_.position = *value;
    }
  }
  malformed_ = malformed_ || in.failed();
}

} // namespace troupe::router
