#include "router/redis/rdb/file_reader.hpp"

#include "router/redis/protocol/integer.hpp"
#include "router/redis/rdb/value_reader.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

using namespace std::string_view_literals;

constexpr auto rdb_header_bytes = std::size_t{9};
constexpr auto first_version_with_checksum = 5;

/// Types of values count up from 0, and the other codes count down from 255.
constexpr auto last_type_code = rdb_code{127};

/// Says what a file is that does not begin like an RDB file.
std::string other_kind_of_file(std::string_view head) {
  constexpr auto packers = std::to_array<std::array<std::string_view, 2>>({
    {"\x1f\x8b"sv, "gzip"},
    {"\x28\xb5\x2f\xfd"sv, "zstd"},
    {"BZh"sv, "bzip2"},
    {"\xfd\x37zXZ"sv, "xz"},
    {"\x04\x22\x4d\x18"sv, "lz4"},
    {"PK\x03\x04"sv, "zip"},
  });
  for (const auto& x : packers)
    if (head.starts_with(x[0]))
      return fmt::format("it is compressed with {}; unpack it first", x[1]);
  if (head.empty())
    return "it is empty";
  if (head.starts_with('*') || head.starts_with("#TS:"))
    return std::string{"it is an append-only file (AOF)"} + aof_remedy;
  if (head.starts_with("file "))
    return std::string{"it is the manifest of an append-only file (AOF)"} + aof_remedy;
  if (
    head.size() < rdb_header_bytes
    && ("REDIS"sv.starts_with(head.substr(0, 5)) || "VALKEY"sv.starts_with(head.substr(0, 6))))
    return fmt::format("the data ends too early at offset {}", head.size());
  return fmt::format(
    "it is no RDB file: it begins with {} instead of \"REDIS\" and a version",
    quoted_name(head));
}

} // namespace

std::string rdb_key::description() const {
  return is_library
           ? "the function library " + quoted_name(name)
           : fmt::format("the key {} of database {}", quoted_name(name), database);
}

error rdb_file_reader::failure() const {
  if (!is_in_key_ || in_.failure() != ec::malformed)
    return in_.failure();
  return fail(
    ec::malformed, fmt::format(
                     "{}, in {}, which begins at offset {}", sentence_of(in_.failure()),
                     key_.description(), key_.offset));
}

void rdb_file_reader::read_header() {
  auto head = std::string{};
  while (head.size() < rdb_header_bytes && !in_.at_end())
    head += static_cast<char>(in_.byte());
  dialect_ = head.starts_with('V') ? rdb_dialect::valkey : rdb_dialect::redis;
  const auto magic = dialect_ == rdb_dialect::valkey ? "VALKEY"sv : "REDIS"sv;
  if (
    head.size() == rdb_header_bytes && head.starts_with(magic)
    && head.find_first_not_of("0123456789", magic.size()) == std::string::npos)
    version_ = std::stoi(head.substr(magic.size()));
  if (version_ == 0)
    in_.stop(fail(ec::malformed, other_kind_of_file(head)));
}

void rdb_file_reader::read_auxiliary() {
  constexpr auto bytes_max = std::size_t{64};
  auto name = std::string{};
  auto value = std::string{};
  in_.text(name, bytes_max);
  const auto number = parse_integer(in_.text(value, bytes_max)).value_or(0);
  if (name == "repl-stream-db")
    stream_database_ = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(number, 0, std::numeric_limits<std::int32_t>::max()));
  else if ((name == "aof-base" || name == "aof-preamble") && number != 0)
    in_.stop(fail(
      ec::malformed,
      fmt::format(
        "it is marked at offset {} as the base of an append-only file (AOF), and a base "
        "lacks all writes since the last rewrite{}",
        key_.offset, aof_remedy)));
  in_.forget_refusal();
}

/// Its code begins with a line like "#!lua name=mylib".
void rdb_file_reader::read_library() {
  constexpr auto mark = "name="sv;
  auto code = std::string{};
  auto line = in_.text(code);
  line = line.substr(0, line.find('\n'));
  const auto at = line.find(mark);
  line = at == std::string_view::npos ? ""sv : line.substr(at + mark.size());
  key_.name = line.substr(0, line.find(' '));
  in_.forget_refusal();
  in_.refuse("troupe has no functions; use EVAL");
}

void rdb_file_reader::read_end() {
  has_ended_ = true;
  checksum_ = in_.checksum();
  const auto at = in_.offset();
  // With "rdbchecksum no", Redis writes 0.
  const auto stored = version_ >= first_version_with_checksum ? in_.little_endian(8) : 0;
  if (stored != 0 && stored != checksum_)
    in_.stop(fail(
      ec::malformed,
      fmt::format("the checksum at offset {} does not match the bytes before it", at)));
  if (!in_.is_good() || in_.at_end())
    return;
  const auto end = in_.offset();
  const auto next = in_.byte();
  in_.stop(fail(
    ec::malformed, next == '*' || next == '#'
                     ? fmt::format(
                       "it is an append-only file (AOF): commands follow at offset {}{}",
                       end, aof_remedy)
                     : fmt::format("bytes follow after the end at offset {}", end)));
}

bool rdb_file_reader::read_other(rdb_code code) {
  const auto set_expiry = [this](std::int64_t ms) {
    key_.expire_at_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 1));
  };
  switch (code) {
    // NOLINTNEXTLINE(bugprone-branch-clone): they skip three, two and one number.
    case rdb_code::slot_sizes:
      in_.length();
      [[fallthrough]];
    case rdb_code::database_sizes:
      in_.length();
      [[fallthrough]];
    case rdb_code::idle_time:
      in_.length();
      return true;
    case rdb_code::frequency:
      in_.byte();
      return true;
    case rdb_code::auxiliary:
      read_auxiliary();
      return true;
    case rdb_code::module_data: // Settings of a module. Its keys are refused one by one.
      skip_module_data(in_);
      return true;
    case rdb_code::early_function:
      in_.damaged("a function of a release candidate of Redis 7 cannot be read");
      return true;
    case rdb_code::key_metadata:
      in_.damaged(
        dialect_ == rdb_dialect::valkey
          ? "Valkey has saved it during an import of slots, which is noted"
          : "troupe has no modules, but a key has metadata of one");
      return true;
    case rdb_code::expiry_ms:
      set_expiry(static_cast<std::int64_t>(in_.little_endian(8)));
      return true;
    case rdb_code::expiry_seconds:
      set_expiry(std::int64_t{static_cast<std::int32_t>(in_.little_endian(4))} * 1'000);
      return true;
    case rdb_code::select_database: {
      const auto number = in_.length();
      if (number > std::numeric_limits<std::int32_t>::max())
        in_.damaged("the number of a database is out of range");
      key_.database = static_cast<std::uint32_t>(number);
      return true;
    }
    case rdb_code::end:
      read_end();
      return true;
    case rdb_code::function_library:
      return false;
    default:
      if (code > last_type_code)
        stop_at_unknown_code(in_, code);
      return !in_.is_good();
  }
}

const rdb_key* rdb_file_reader::next_key() {
  read_value([](const value_item&) { return true; });
  if (version_ == 0 && in_.is_good())
    read_header();
  if (!in_.is_good())
    return nullptr;
  is_in_key_ = false;
  in_.forget_refusal();
  key_.expire_at_ms = 0;
  while (in_.is_good() && !has_ended_) {
    key_.offset = in_.offset();
    const auto code = rdb_code{in_.byte()};
    if (read_other(code))
      continue;
    key_.is_library = code == rdb_code::function_library;
    if (key_.is_library) {
      read_library();
    } else {
      in_.text(key_.name);
      unread_type_ = code;
    }
    is_in_key_ = in_.is_good();
    return is_in_key_ ? &key_ : nullptr;
  }
  return nullptr;
}

void rdb_file_reader::read_value(const item_sink& each) {
  if (const auto type = std::exchange(unread_type_, std::nullopt))
    read_rdb_value(in_, dialect_, *type, each);
}

} // namespace troupe::router::redis
