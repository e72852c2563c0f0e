#include "router/sql/moves/binlog.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "router/sql/keeper/channel.hpp"
#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <zlib.h>

namespace troupe::sql {

namespace {

// `[u32 time][u8 type][u32 server_id][u32 size][u32 end][u16 flags]`, little-endian.
constexpr auto event_header_bytes = std::size_t{19};
constexpr auto type_at = std::size_t{4};
constexpr auto size_at = std::size_t{9};
constexpr auto end_at = std::size_t{13};
constexpr auto event_flags_at = std::size_t{17};
constexpr auto crc_bytes = std::size_t{4};

// Events of tables and rows go on with `[u48 table][u16 flags]`.
constexpr auto table_id_bytes = std::size_t{6};
constexpr auto row_flags_at = event_header_bytes + table_id_bytes;
constexpr auto ends_statement = 1;

constexpr auto statement_bytes = std::size_t{1} << 20;
constexpr auto xa_bytes_max = std::size_t{64} << 20;
constexpr auto open_names_max
  = std::size_t{100'000}; // Savepoints, or prepared transactions.

enum log_event : std::uint8_t {
  query_event = 2,
  rotate_event = 4,
  format_event = 15,
  commit_event = 16,
  load_event = 18,
  table_event = 19,
  write_event = 23, // Then update and delete.
  incident_event = 26,
  heartbeat_event = 27,
  mysql_write_event = 30, // The same.
  prepare_event = 38,
  partial_update_event = 39,
  payload_event = 40,
  mysql_heartbeat_event = 41,
  gtid_event = 162,
  compressed_query_event = 165,
  compressed_write_event = 166, // The same.
};

std::uint64_t field_of(std::string_view x, std::size_t at, std::size_t size) {
  return reader{x.substr(std::min(at, x.size()))}.integer(size);
}

void set_field(std::string& x, std::size_t at, std::uint64_t value) {
  auto bytes = std::string{};
  append_little_endian(bytes, value, 4);
  x.replace(at, bytes.size(), bytes);
}

bool is_one_of_three(std::uint64_t type, log_event first) {
  return type >= first && type < first + 3U;
}

error malformed_event() {
  return fail(ec::malformed, "the binlog of the source has an event that cannot be read");
}

/// MariaDB's `[0x80 | n][size in n bytes, big-endian][zlib]`.
std::optional<std::string> inflated(std::string_view x) {
  auto in = reader{x};
  auto size = uLongf{load_big_endian(in.bytes(in.integer(1) & 7U))};
  if (in.failed() || size > move_packet_max)
    return std::nullopt;
  auto result = std::string(size, '\0');
  const auto status = uncompress(
    reinterpret_cast<Bytef*>(result.data()), &size,
    reinterpret_cast<const Bytef*>(in.rest().data()), in.rest().size());
  if (status != Z_OK || size != result.size())
    return std::nullopt;
  return result;
}

/// A `BINLOG` statement takes no compressed events.
std::optional<std::string> inflated_rows(std::string_view event) {
  const auto which = field_of(event, type_at, 1) - compressed_write_event;
  auto in = reader{event};
  in.bytes(row_flags_at + 2);
  const auto mask_bytes = (in.length().value_or(0) + 7) / 8;
  in.bytes(which == 1 ? 2 * mask_bytes : mask_bytes);
  auto rows = in.failed() ? std::nullopt : inflated(in.rest());
  if (rows) {
    rows->insert(0, event.substr(0, event.size() - in.rest().size()));
    (*rows)[type_at] = static_cast<char>(write_event + which);
  }
  return rows;
}

std::string binlog_statement(std::string_view events) {
  return "BINLOG '" + to_base64(events) + "'";
}

bool is_wide(char x) { return static_cast<unsigned char>(x) >= 0x80; }

bool is_in_word(char x) { return is_alnum(x) || x == '_' || x == '$'; }

/// In lower case, and behind any comments.
std::string first_word_of(std::string_view text) {
  while (!text.empty() && !is_in_word(text.front())) {
    const auto is_line = text.starts_with("--") || text.starts_with('#');
    const auto end = text.starts_with("/*") ? text.find("*/")
                     : is_line              ? text.find('\n')
                                            : 0;
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return lower_case({text.begin(), std::ranges::find_if_not(text, is_in_word)});
}

bool changes_rows(std::string_view word) {
  constexpr auto words = std::array<std::string_view, 7>{
    "insert", "update", "delete", "replace", "select", "do", "with"};
  return has_element(words, word);
}

error logged_as_statement() {
  return fail(
    ec::wrong_state,
    "a session at the source writes with another binlog_format than ROW");
}

} // namespace

std::uint64_t log_number(std::string_view file) {
  return count_in(file.substr(file.rfind('.') + 1));
}

binlog_replayer::binlog_replayer(std::string schema, log_place from, bool has_checksums)
    : schema_{std::move(schema)}, place_{from}, has_checksums_{has_checksums} {}

error binlog_replayer::take(std::string_view event, std::uint32_t seconds) {
  constexpr auto is_artificial = 0x20U;
  constexpr auto is_prepared_xa = 0x40U;
  if (
    event.size() < event_header_bytes + (has_checksums_ ? crc_bytes : 0)
    || field_of(event, size_at, 4) != event.size())
    return malformed_event();
  const auto type = field_of(event, type_at, 1);
  if (type == heartbeat_event || type == mysql_heartbeat_event)
    return {};
  // Newer servers leave the end out within a transaction. It has only 32 bits.
  if (const auto end = field_of(event, end_at, 4); end != 0)
    place_.offset
      += static_cast<std::uint64_t>(static_cast<std::int32_t>(end - place_.offset));
  else if (
    type != format_event && (field_of(event, event_flags_at, 2) & is_artificial) == 0)
    place_.offset += event.size();
  if (type == format_event) {
    take_format(event);
    return {};
  }
  event.remove_suffix(has_checksums_ ? crc_bytes : 0);
  const auto body = event.substr(event_header_bytes);
  if (
    is_one_of_three(type, write_event) || is_one_of_three(type, mysql_write_event)
    || is_one_of_three(type, compressed_write_event) || type == partial_update_event)
    return take_rows(event, seconds);
  switch (type) {
    case rotate_event:
      if (body.size() <= 8)
        return malformed_event();
      place_ = {log_number(body.substr(8)), field_of(body, 0, 8)};
      return {};
    case table_event:
      return take_table(event);
    case query_event:
    case compressed_query_event:
      return take_query(body, type == compressed_query_event);
    case gtid_event:
      if ((field_of(body, 12, 1) & is_prepared_xa) != 0)
        xa_.emplace();
      return {};
    case prepare_event:
      take_prepare(field_of(body, 0, 1) != 0);
      return {};
    case commit_event:
      end_transaction();
      return {};
    case load_event:
      return logged_as_statement();
    case incident_event:
      return fail(ec::wrong_state, "the source says that its binlog lacks changes");
    case payload_event:
      return fail(
        ec::wrong_state, "a session at the source has binlog_transaction_compression");
    default:
      return {};
  }
}

std::vector<log_statement> binlog_replayer::take_statements() {
  auto result = std::vector<log_statement>{};
  for (auto& x : std::exchange(pending_, {}))
    result.push_back(
      {x.what == piece::kind::statement ? std::move(x.bytes) : binlog_statement(x.bytes),
       x.what == piece::kind::format});
  pending_bytes_ = 0;
  return result;
}

// -- events

/// It ends with the kind of the checksums, and always has room for one.
void binlog_replayer::take_format(std::string_view event) {
  constexpr auto created_at = event_header_bytes + 52;
  has_checksums_ = field_of(event, event.size() - crc_bytes - 1, 1) == 1;
  auto bytes = std::string{event.substr(0, event.size() - crc_bytes)};
  if (bytes.size() < created_at + 4)
    return;
  // With a time of creation, it would say that the server has restarted.
  set_field(bytes, created_at, 0);
  set_field(bytes, end_at, 0);
  bytes[event_flags_at] = 0;
  auto format = std::string{};
  add_event(std::move(bytes), 0, format);
  if (std::exchange(format_, format) != format)
    add({piece::kind::format, std::move(format)});
}

error binlog_replayer::take_table(std::string_view event) {
  auto in = reader{event.substr(event_header_bytes)};
  const auto id = in.integer(table_id_bytes);
  in.integer(2);
  const auto size = in.integer(1);
  const auto schema = in.bytes(size);
  if (in.failed())
    return malformed_event();
  if (schema == schema_)
    tables_[id] = event;
  else
    tables_.erase(id);
  return {};
}

/// Each event becomes a statement of its own, because the event that ends the source's
/// statement may belong to another schema.
error binlog_replayer::take_rows(std::string_view event, std::uint32_t seconds) {
  if (event.size() < row_flags_at + 2)
    return malformed_event();
  const auto table = tables_.find(field_of(event, event_header_bytes, table_id_bytes));
  if (table != tables_.end()) {
    auto rows = is_one_of_three(field_of(event, type_at, 1), compressed_write_event)
                  ? inflated_rows(event)
                  : std::optional<std::string>{event};
    if (!rows)
      return malformed_event();
    (*rows)[row_flags_at] |= ends_statement;
    for (; set_savepoints_ < savepoints_.size(); ++set_savepoints_)
      add({piece::kind::statement, fmt::format("SAVEPOINT s{}", set_savepoints_)});
    auto both = piece{};
    add_event(table->second, seconds, both.bytes);
    add_event(std::move(*rows), seconds, both.bytes);
    add(std::move(both));
    has_rows_ = true;
  }
  if ((event[row_flags_at] & ends_statement) != 0)
    tables_.clear();
  if (xa_bytes_ > xa_bytes_max)
    return fail(
      ec::too_large, "prepared XA transactions have more than 64 MiB of changes");
  return {};
}

error binlog_replayer::take_query(std::string_view event, bool is_compressed) {
  auto in = reader{event};
  in.bytes(8);
  const auto name_bytes = in.integer(1);
  in.integer(2);
  in.bytes(in.integer(2));
  const auto database = in.bytes(name_bytes);
  in.integer(1);
  const auto text
    = is_compressed ? inflated(in.rest()) : std::optional<std::string>{in.rest()};
  if (in.failed() || !text)
    return malformed_event();
  return take_statement(database, *text);
}

// -- statements

error binlog_replayer::take_statement(std::string_view database, std::string_view text) {
  constexpr auto savepoint = std::string_view{"SAVEPOINT "};
  constexpr auto rollback = std::string_view{"ROLLBACK TO "};
  if (text == "ROLLBACK" && has_rows_)
    return fail(
      ec::wrong_state, "the source has logged a transaction that it rolled back");
  if (text == "BEGIN" || text == "COMMIT" || text == "ROLLBACK") {
    end_transaction();
    return {};
  }
  if (text.starts_with(savepoint))
    return take_savepoint(text.substr(savepoint.size()), false);
  if (text.starts_with(rollback))
    return take_savepoint(text.substr(rollback.size()), true);
  if (text.starts_with("XA "))
    return take_xa(text.substr(3));
  const auto word = first_word_of(text);
  if (text == expected_ || word == "analyze" || word == "flush")
    return {};
  // By a trigger or a view, it can change any schema.
  if (changes_rows(word))
    return logged_as_statement();
  // The text is not shown, because it may have a password.
  if (database == schema_ || names_schema(text))
    return fail(
      ec::wrong_state,
      fmt::format("a statement '{} ...' may have changed the schema", word));
  return {};
}

/// A server logs savepoints, and rollbacks to them only if it could not undo everything.
error binlog_replayer::take_savepoint(std::string_view name, bool rolls_back) {
  auto plain = lower_case(name);
  std::erase_if(plain, [](char x) { return x == '`' || x == '"'; });
  if (!rolls_back) {
    savepoints_.push_back(std::move(plain));
    if (savepoints_.size() > open_names_max)
      return fail(ec::too_large, "a transaction at the source has too many savepoints");
    return {};
  }
  const auto found = std::find(savepoints_.rbegin(), savepoints_.rend(), plain);
  if (found == savepoints_.rend())
    return has_rows_ ? malformed_event() : error{};
  savepoints_.erase(found.base(), savepoints_.end());
  if (savepoints_.size() <= set_savepoints_) {
    set_savepoints_ = savepoints_.size();
    add({piece::kind::statement, fmt::format("ROLLBACK TO s{}", set_savepoints_ - 1)});
  }
  return {};
}

/// The rows of a prepared transaction stay locked, so it can be applied when it commits.
error binlog_replayer::take_xa(std::string_view text) {
  const auto xid = text.substr(text.find(' ') + 1);
  if (text.starts_with("START ")) {
    xa_.emplace();
  } else if (text.starts_with("END ")) {
    xid_ = xid;
    if (prepared_.size() >= open_names_max)
      return fail(ec::too_large, "the source has too many prepared XA transactions");
  } else if (const auto found = prepared_.find(xid); found != prepared_.end()) {
    for (auto& x : found->second) {
      xa_bytes_ -= x.bytes.size();
      if (text.starts_with("COMMIT "))
        add(std::move(x));
    }
    prepared_.erase(found);
  } else if (is_strict_ && text.starts_with("COMMIT ")) {
    return fail(
      ec::wrong_state,
      "an XA transaction has committed that was prepared before the copy");
  }
  return {};
}

void binlog_replayer::take_prepare(bool commits) {
  prepared_[xid_] = std::exchange(xa_, std::nullopt).value_or(std::vector<piece>{});
  end_transaction();
  if (commits)
    static_cast<void>(take_xa("COMMIT " + xid_)); // It finds the transaction.
}

void binlog_replayer::end_transaction() {
  has_rows_ = false;
  savepoints_.clear();
  set_savepoints_ = 0;
  tables_.clear();
}

bool binlog_replayer::names_schema(std::string_view text) const {
  // The statement may have another character set, and doubles the quotes in a name.
  if (std::ranges::any_of(schema_, is_wide) && std::ranges::any_of(text, is_wide))
    return true;
  const auto plain = [](std::string_view x) {
    auto result = lower_case(x);
    std::ranges::replace(result, '"', '`');
    const auto twice = [](char a, char b) { return a == '`' && b == '`'; };
    result.erase(std::unique(result.begin(), result.end(), twice), result.end());
    return result;
  };
  const auto all = plain(text);
  const auto name = plain(schema_);
  for (auto at = all.find(name); at != std::string::npos; at = all.find(name, at + 1))
    if ((at == 0 || !is_in_word(all[at - 1])) && !is_in_word(all[at + name.size()]))
      return true;
  return false;
}

// -- output

void binlog_replayer::add(piece x) {
  auto& to = xa_ ? *xa_ : pending_;
  (xa_ ? xa_bytes_ : pending_bytes_) += x.bytes.size();
  if (
    x.what == piece::kind::events && !to.empty() && to.back().what == x.what
    && to.back().bytes.size() + x.bytes.size() <= statement_bytes)
    to.back().bytes += x.bytes;
  else
    to.push_back(std::move(x));
}

/// @param event without a checksum.
void binlog_replayer::add_event(
  std::string event, std::uint32_t seconds, std::string& to) const {
  const auto has_crc = has_checksums_ || field_of(event, type_at, 1) == format_event;
  set_field(event, 0, seconds);
  set_field(event, size_at, event.size() + (has_crc ? crc_bytes : 0));
  to += event;
  if (has_crc)
    append_little_endian(
      to, crc32_z(0, reinterpret_cast<const Bytef*>(event.data()), event.size()),
      crc_bytes);
}

} // namespace troupe::sql
