#include "storage/model/row_scan.hpp"

#include "actors/base/bytes.hpp"
#include "storage/model/byte_fields.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// Begins a scan for each step.
class rescanning_iterator final : public row_iterator {
public:
  explicit rescanning_iterator(const row_view& rows) : rows_{&rows} {}

  bool seek(slot_space in, std::string_view from, std::string_view end) override {
    in_ = in;
    end_ = end;
    return go_to(std::string{from});
  }
  bool next() override { return go_to(key_ + '\0'); }

  [[nodiscard]] std::string_view key() const override { return key_; }
  [[nodiscard]] row value(bool with_bytes) const override {
    return {
      value_.type, value_.version, value_.expire_at_ms,
      with_bytes ? value_.bytes : std::string{}};
  }

private:
  bool go_to(const std::string& from) {
    auto found = false;
    rows_->scan(in_, from, [&](std::string_view at, const row& x) {
      found = end_.empty() || at < end_;
      if (found) {
        key_ = at;
        value_ = x;
      }
      return false;
    });
    return found;
  }

  const row_view* rows_;
  slot_space in_;
  std::string end_;
  std::string key_;
  row value_;
};

enum scan_flag : std::uint8_t {
  scan_heads_only = 1,
  scan_without_bytes = 2,
  scan_with_expired = 4,
  scan_has_type = 8,
};

enum class page_ending : std::uint8_t { last = 0, more = 1, full = 2 };

/// The slot, the size of the key, the header of a row, and the size of its bytes.
constexpr auto scanned_row_bytes_min = std::size_t{27};

template <class Out>
void put_scan_place(Out& out, const scan_place& x) {
  out.number(x.in.value());
  out.text(x.key);
}

scan_place get_scan_place(byte_reader& in) {
  return {slot{in.number<std::uint16_t>()}, std::string{in.text()}};
}

class page_reader {
public:
  page_reader(const scan_job& job, const row_view& stored)
      : job_{job}, what_{job.what}, stored_{stored.iterate()} {}

  [[nodiscard]] row_page read() && {
    for (auto in = job_.first; !page_.next && scan_place{in} < job_.end; in = in.next())
      read_slot(in);
    if (!page_.next && job_.end.in <= what_.last)
      page_.next = job_.end;
    return std::move(page_);
  }

private:
  void read_slot(slot in) {
    auto has_stored = stored_->seek({in, what_.space}, first_key(job_, in), key_end_);
    for (;;) {
      const auto has_change = change_ != job_.unstored.end() && change_->at.in == in;
      if (!has_stored && !has_change)
        return;
      const auto is_changed
        = has_change && (!has_stored || change_->at.key <= stored_->key());
      const auto at
        = is_changed ? change_->at : scan_place{in, std::string{stored_->key()}};
      if (at >= job_.end)
        return;
      if (steps_++ == scan_steps_max) {
        page_.next = at;
        return;
      }
      if (is_changed)
        offer(at, (change_++)->value);
      else if (!what_.heads_only || head_of(at.key, what_.prefix.size()) == at.key)
        offer(at, stored_->value(!what_.without_bytes));
      if (page_.full)
        return;
      if (has_stored && stored_->key() == at.key)
        has_stored = step(at);
    }
  }

  // A search, not `next`: what belongs to a head may be many rows, also deleted ones that
  // RocksDB would step through.
  [[nodiscard]] bool step(const scan_place& at) {
    const auto head = what_.heads_only ? head_of(at.key, what_.prefix.size()) : "";
    return head.empty() ? stored_->next()
                        : stored_->seek({at.in, what_.space}, key_behind(head), key_end_);
  }

  [[nodiscard]] bool is_wanted(const row& x) const {
    const auto has_expired = x.expire_at_ms != 0 && x.expire_at_ms <= job_.wall_ms;
    return (what_.with_expired || !has_expired) && x.type == what_.type.value_or(x.type);
  }

  void offer(const scan_place& at, std::optional<row> value) {
    if (!value || !is_wanted(*value))
      return;
    bytes_ += at.key.size() + value->bytes.size();
    auto& rows = page_.rows;
    if (rows.empty() || (rows.size() < what_.count_max && bytes_ <= what_.bytes_max)) {
      rows.push_back({at, std::move(*value)});
      return;
    }
    // Directly behind the last row, so that the next page has all that is added meanwhile.
    const auto& last = rows.back().at;
    page_.next
      = scan_place{last.in, what_.heads_only ? key_behind(last.key) : last.key + '\0'};
    page_.full = true;
  }

  const scan_job& job_;
  const row_scan& what_;
  std::unique_ptr<row_iterator> stored_;
  std::string key_end_ = key_behind(what_.prefix);
  std::vector<unstored_row>::const_iterator change_ = job_.unstored.begin();
  std::size_t steps_ = 0;
  std::size_t bytes_ = 0;
  row_page page_;
};

} // namespace

std::unique_ptr<row_iterator> row_view::iterate() const {
  return std::make_unique<rescanning_iterator>(*this);
}

std::string key_behind(std::string_view prefix) {
  auto result = std::string{prefix.substr(0, prefix.find_last_not_of('\xff') + 1)};
  if (!result.empty())
    result.back() = static_cast<char>(static_cast<unsigned char>(result.back()) + 1);
  return result;
}

command to_command(const row_scan& x) {
  return {written_by([&](auto& out) {
    out.number(std::uint8_t{0});
    out.number(static_cast<std::uint8_t>(x.space));
    out.number(static_cast<std::uint8_t>(
      (x.heads_only ? scan_heads_only : 0) | (x.without_bytes ? scan_without_bytes : 0)
      | (x.with_expired ? scan_with_expired : 0) | (x.type ? scan_has_type : 0)));
    out.number(x.type.value_or(0));
    out.number(x.last.value());
    out.number(x.count_max);
    out.number(x.bytes_max);
    out.text(x.prefix);
    out.text(x.from);
  })};
}

std::optional<row_scan> decode_scan(const command& x) {
  auto in = byte_reader{as_bytes(x.bytes)};
  auto result = row_scan{};
  const auto mark = in.number<std::uint8_t>();
  result.space = static_cast<space>(in.number<std::uint8_t>());
  const auto flags = in.number<std::uint8_t>();
  result.heads_only = (flags & scan_heads_only) != 0;
  result.without_bytes = (flags & scan_without_bytes) != 0;
  result.with_expired = (flags & scan_with_expired) != 0;
  if (const auto type = in.number<std::uint8_t>(); (flags & scan_has_type) != 0)
    result.type = type;
  result.last = slot{in.number<std::uint16_t>()};
  result.count_max = std::min(in.number<std::uint32_t>(), scan_rows_max);
  result.bytes_max = std::min(in.number<std::uint32_t>(), scan_bytes_max);
  result.prefix = in.text();
  result.from = in.text();
  // The end of a family deletes rows without naming them, which a scan would miss.
  const auto has_space = result.space >= space::keys && result.space < space::fields;
  if (
    !in.done() || mark != 0 || !has_space || flags >= 2 * scan_has_type
    || result.last >= slot{slot_count} || result.count_max == 0)
    return std::nullopt;
  return result;
}

std::string_view head_of(std::string_view key, std::size_t prefix_bytes) {
  const auto start = prefix_bytes + sizeof(std::uint32_t);
  if (key.size() < start)
    return {};
  const auto size = load_big_endian(key.substr(prefix_bytes, sizeof(std::uint32_t)));
  return size <= key.size() - start ? key.substr(0, start + size) : std::string_view{};
}

const std::string& first_key(const scan_job& x, slot in) {
  return in == x.first ? std::max(x.what.prefix, x.what.from) : x.what.prefix;
}

row_page read_page(const scan_job& x, const row_view& stored) {
  return page_reader{x, stored}.read();
}

std::string encode(const row_page& x) {
  const auto ending = x.full   ? page_ending::full
                      : x.next ? page_ending::more
                               : page_ending::last;
  return written_by([&](auto& out) {
    out.number(static_cast<std::uint8_t>(ending));
    if (x.next)
      put_scan_place(out, *x.next);
    out.number(static_cast<std::uint32_t>(x.rows.size()));
    for (const auto& [at, value] : x.rows) {
      put_scan_place(out, at);
      out.number(value.type);
      out.number(value.version);
      out.number(value.expire_at_ms);
      out.text(value.bytes);
    }
  });
}

expected<row_page> decode_page(std::string_view reply) {
  if (reply.starts_with('-')) // An error of the Redis protocol.
    return fail(
      ec::wrong_state,
      "the master of a shard runs a version of troupe that cannot list rows; upgrade all "
      "nodes that store data");
  auto in = byte_reader{as_bytes(reply)};
  auto result = row_page{};
  const auto ending = static_cast<page_ending>(in.number<std::uint8_t>());
  if (ending != page_ending::last)
    result.next = get_scan_place(in);
  result.full = ending == page_ending::full;
  result.rows.resize(in.count(scanned_row_bytes_min));
  for (auto& [at, value] : result.rows) {
    at = get_scan_place(in);
    value.type = in.number<std::uint8_t>();
    value.version = in.number<std::uint64_t>();
    value.expire_at_ms = in.number<std::uint64_t>();
    value.bytes = in.text();
  }
  if (
    !in.done() || ending > page_ending::full
    || (result.next && result.next->in >= slot{slot_count}))
    return fail(ec::malformed, "the page of rows in the reply is malformed");
  return result;
}

} // namespace troupe::storage
