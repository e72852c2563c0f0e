#include "router/sql/protocol/answer.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/protocol/gtid.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

// First bytes of payloads.
constexpr auto ok_mark = '\x00';
constexpr auto file_mark = '\xfb';
constexpr auto eof_mark = '\xfe';
constexpr auto error_mark = '\xff';

// The largest packet that is kept until it is complete.
constexpr std::size_t held_bytes_max = std::size_t{1} << 20;

// An error with this code is a report of progress, and the answer goes on.
constexpr auto progress_code = std::uint16_t{0xffff};

// What the server reports about the session.
enum class change : std::uint8_t { variable = 0, database = 1, other = 2, gtids = 3 };

} // namespace

void sql_answer::begin(
  answer_kind kind, std::uint8_t command, std::uint32_t statement, sql::reports reports) {
  *this = {};
  reports_ = reports;
  kind_ = kind;
  client_statement_ = statement;
  last_number_ = command;
  phase_ = kind == answer_kind::none     ? phase::end
           : kind == answer_kind::rows   ? phase::rows
           : kind == answer_kind::fields ? phase::rows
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
    if (const auto count = pass_whole(in); count > 0) {
      out += in.substr(0, count);
      in.remove_prefix(count);
      continue;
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

/// Returns the length of the complete packets at the beginning that pass unread. Most of an
/// answer consists of those.
std::size_t sql_answer::pass_whole(std::string_view in) {
  auto rest = in;
  while (held_.empty() && !is_continued_ && rest.size() > sql_header_bytes) {
    const auto size = payload_bytes(rest);
    if (
      size == 0 || size == sql_payload_max || sql_header_bytes + size > rest.size()
      || is_short_packet(size, rest[sql_header_bytes]))
      break;
    last_number_ = static_cast<std::uint8_t>(rest[sql_header_bytes - 1]);
    passed(false);
    rest.remove_prefix(sql_header_bytes + size);
  }
  return in.size() - rest.size();
}

void sql_answer::passed(bool is_rest) {
  if (is_rest)
    return;
  if (phase_ == phase::rows) {
    ++outcome_.rows;
  } else if (phase_ == phase::first) { // The packet was the number of columns.
    phase_ = phase::definitions;
    outcome_.rows = 0;
  }
}

/// How many bytes of a packet have to be known.
std::size_t sql_answer::wanted() const {
  if (held_.size() < sql_header_bytes)
    return sql_header_bytes;
  const auto size = payload_bytes(held_);
  if (size == 0 || is_continued_)
    return sql_header_bytes;
  if (held_.size() == sql_header_bytes)
    return sql_header_bytes + 1;
  return sql_header_bytes
         + (is_short_packet(size, held_[sql_header_bytes]) ? size : std::size_t{1});
}

/// Whether it is one of the packets whose content matters.
bool sql_answer::is_short_packet(std::size_t size, char first) const {
  if (first == error_mark || kind_ == answer_kind::single)
    return true;
  if (phase_ == phase::first)
    return first == ok_mark || first == file_mark;
  return first == eof_mark && size <= eof_bytes_max;
}

void sql_answer::take(std::string& out) {
  const auto size = payload_bytes(held_);
  last_number_ = static_cast<std::uint8_t>(held_[sql_header_bytes - 1]);
  const auto is_rest = std::exchange(is_continued_, size == sql_payload_max);
  const auto payload = std::string_view{held_}.substr(sql_header_bytes);
  if (is_rest || size == 0 || !is_short_packet(size, payload.front())) {
    out += held_;
    passing_ = size + sql_header_bytes - held_.size();
    passed(is_rest);
  } else if (kind_ == answer_kind::single) {
    out += held_;
    phase_ = phase::end;
  } else if (payload.front() == error_mark) {
    out += held_;
    if (auto why = read_sql_error(payload); why.code != progress_code) {
      outcome_.failure = std::move(why);
      outcome_.row_count = -1;
      phase_ = phase::end;
    }
  } else if (payload.front() == file_mark) {
    out += held_;
    wants_file_ = true;
  } else if (payload.front() == eof_mark) {
    take_eof(payload);
    out += held_;
  } else if (kind_ == answer_kind::prepared) {
    take_prepared(payload);
    auto renumbered = std::string{};
    append_little_endian(renumbered, client_statement_, 4);
    out += held_.replace(sql_header_bytes + 1, renumbered.size(), renumbered);
  } else {
    take_ok(payload, out);
  }
  held_.clear();
}

void sql_answer::take_prepared(std::string_view payload) {
  auto in = reader{payload};
  in.integer(1);
  statement_ = static_cast<std::uint32_t>(in.integer(4));
  const auto columns = in.integer(2);
  parameter_count_ = static_cast<std::uint16_t>(in.integer(2));
  in.integer(1);
  outcome_.warnings = static_cast<std::uint16_t>(in.integer(2));
  definitions_ = (columns > 0 ? 1 : 0) + (parameter_count_ > 0 ? 1 : 0);
  phase_ = definitions_ > 0 ? phase::definitions : phase::end;
  malformed_ = in.failed();
}

void sql_answer::take_eof(std::string_view payload) {
  auto in = reader{payload};
  in.integer(1);
  const auto warnings = static_cast<std::uint16_t>(in.integer(2));
  if (kind_ == answer_kind::prepared) {
    if (--definitions_ == 0)
      phase_ = phase::end;
    return;
  }
  outcome_.status = static_cast<std::uint16_t>(in.integer(2));
  outcome_.has_status = true;
  outcome_.warnings = warnings;
  outcome_.row_count = -1;
  if ((outcome_.status & status_session_changed) != 0) {
    outcome_.has_hidden_changes = true;
    if (
      !reports_.is_understood || (reports_.wanted != nullptr && !reports_.wanted->state))
      held_.back() &= static_cast<char>(~(status_session_changed >> 8));
  }
  const auto is_part = kind_ != answer_kind::result;
  // At the end of these rows, MySQL does not say that an OK follows.
  if (phase_ == phase::definitions)
    awaits_ok_ = (outcome_.status & status_out_parameters) != 0;
  if (phase_ == phase::definitions && (outcome_.status & status_has_cursor) == 0)
    phase_ = phase::rows;
  else if (!is_part && (awaits_ok_ || (outcome_.status & status_more_results) != 0))
    phase_ = phase::first;
  else
    phase_ = phase::end;
}

/// Passes it on with those changes of the session that the client has asked for.
void sql_answer::take_ok(std::string_view payload, std::string& out) {
  auto in = reader{payload};
  in.integer(1);
  outcome_.row_count = static_cast<std::int64_t>(in.length().value_or(0));
  if (const auto id = in.length().value_or(0); id != 0)
    outcome_.insert_id = id;
  const auto status_at = payload.size() - in.rest().size();
  outcome_.status = static_cast<std::uint16_t>(in.integer(2));
  outcome_.has_status = true;
  outcome_.warnings = static_cast<std::uint16_t>(in.integer(2));
  phase_ = (outcome_.status & status_more_results) != 0 ? phase::first : phase::end;
  malformed_ = malformed_ || in.failed();
  if ((outcome_.status & status_session_changed) == 0 || malformed_) {
    out += held_;
    return;
  }
  auto kept = std::string{payload.substr(0, payload.size() - in.rest().size())};
  const auto next_text = [&in] {
    return in.rest().empty() ? std::string_view{}
                             : in.text().value_or(std::string_view{});
  };
  const auto message = next_text();
  const auto changes = take_changes(next_text());
  const auto has_details = reports_.is_understood && !changes.empty();
  if (!has_details)
    kept[status_at + 1] &= static_cast<char>(~(status_session_changed >> 8));
  if (has_details || !message.empty())
    put_text(kept, message);
  if (has_details)
    put_text(kept, changes);
  malformed_ = malformed_ || in.failed();
  out += sql_packet(last_number_, kept);
}

std::string sql_answer::take_changes(std::string_view changes) {
  const auto* asked = reports_.wanted;
  auto result = std::string{};
  auto in = reader{changes};
  while (!in.rest().empty() && !in.failed()) {
    const auto all = in.rest();
    const auto what = static_cast<change>(in.integer(1));
    auto content = reader{in.text().value_or(std::string_view{})};
    auto is_wanted = true;
    if (what == change::other) {
      outcome_.changed_session = true;
      is_wanted = asked == nullptr || asked->state;
    } else if (what == change::database) {
      outcome_.database = content.text().value_or(std::string_view{});
      is_wanted = asked == nullptr || asked->database;
    } else if (what == change::variable) {
      const auto name = content.text().value_or(std::string_view{});
      const auto value = content.text().value_or(std::string_view{});
      if (name == "last_gtid")
        outcome_.position = value;
      else if (name != "statement_id") // MySQL reports it with each OK.
        outcome_.variables.emplace_back(name, value);
      is_wanted = asked == nullptr || asked->reports(name);
    } else if (what == change::gtids) {
      content.integer(1); // There is only one encoding.
      auto gtids = std::string{content.text().value_or(std::string_view{})};
      if (!outcome_.position.empty()) { // Each statement of a text reports its own.
        auto both = sql::position{outcome_.position};
        both.demand(sql::position{gtids});
        gtids = to_string(both);
      }
      outcome_.position = std::move(gtids);
      is_wanted = asked == nullptr || (!asked->gtids.empty() && asked->gtids != "OFF");
    }
    if (is_wanted)
      result += all.substr(0, all.size() - in.rest().size());
  }
  malformed_ = malformed_ || in.failed();
  return result;
}

} // namespace troupe::sql
