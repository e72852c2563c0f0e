// Reads a stream. Its entries are in listpacks, each with a first "master" entry whose id and
// field names the others refer to. A group lists its pending entries before it says who owns
// them, so those of one group are held in memory.
//
// Source: Redis 7.4, rdb.c and t_stream.c.
#include "router/redis/rdb/packed.hpp"
#include "router/redis/rdb/value_reader.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// Half of the arguments that a request may have.
constexpr auto entry_fields_max = std::int64_t{65'536};

class rdb_stream_reader {
public:
  rdb_stream_reader(rdb_input& in, int version, const item_sink& each)
      : in_{in}, version_{version}, each_{each} {}

  void read() {
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left)
      read_node();
    read_history();
    auto names = name_set{};
    for (auto left = read_size(); left > 0 && in_.is_good(); --left)
      read_group(names);
    if (version_ >= 4)
      read_producers();
  }

private:
  using name_set = std::set<std::uint64_t>; // Digests, because names may be long.

  struct delivery {
    stream_id id{};
    std::uint64_t time_ms = 0;
    std::uint64_t count = 0;
    bool has_owner = false;
  };

  [[nodiscard]] bool is_refused() const { return !in_.refusal().empty(); }
  stream_id read_id() { return {in_.length(), in_.length()}; }
  stream_id read_raw_id() { return {in_.big_endian(8), in_.big_endian(8)}; }

  std::uint64_t read_size() {
    const auto result = in_.length();
    if (result > in_.limits().group_size_max)
      in_.damaged(fmt::format(
        "a stream has more than {} groups, consumers or pending entries",
        in_.limits().group_size_max));
    return result;
  }

  void read_node() {
    auto key = rdb_input{in_.text(buffer_, 16), {}};
    const auto base = stream_id{key.big_endian(8), key.big_endian(8)};
    auto node = container_reader{
      packing::listpack, in_.text(buffer_, in_.limits().packed_bytes_max)};
    if (!key.is_good())
      return in_.damaged("a node of a stream has no id");
    if (is_refused())
      return;
    auto left = node.next_integer();
    node.next_integer(); // Deleted entries.
    read_texts(node, node.next_integer(), 1, names_, name_digits_);
    auto is_intact = node.next_integer() == 0;
    while (is_intact && !node.at_end() && in_.is_good() && !is_refused())
      is_intact = read_entry(node, base, left);
    if (!is_refused() && (!is_intact || !node.is_good() || left != 0))
      in_.damaged("a node of a stream is malformed, and ends");
  }

  /// Reads `each_count` texts for each field.
  void read_texts(
    container_reader& node, std::int64_t field_count, std::size_t each_count,
    std::vector<std::string_view>& out, std::vector<integer_digits>& digits) {
    out.clear();
    if (field_count > entry_fields_max)
      in_.refuse(
        fmt::format("it has an entry with more than {} fields", entry_fields_max));
    if (field_count <= 0 || field_count > entry_fields_max)
      return;
    const auto count = static_cast<std::size_t>(field_count) * each_count;
    digits.resize(std::max(digits.size(), count));
    while (out.size() < count && node.is_good())
      out.push_back(node.next(digits[out.size()]));
  }

  /// Returns false if it is malformed.
  bool read_entry(container_reader& node, stream_id base, std::int64_t& left) {
    const auto flags = node.next_integer();
    auto id = base;
    id.ms += static_cast<std::uint64_t>(node.next_integer());
    id.sequence += static_cast<std::uint64_t>(node.next_integer());
    if ((flags & entry_has_same_fields) != 0) {
      read_texts(node, static_cast<std::int64_t>(names_.size()), 1, values_, digits_);
      fields_.clear();
      for (std::size_t i = 0; i < values_.size(); ++i)
        fields_.insert(fields_.end(), {names_[i], values_[i]});
    } else {
      read_texts(node, node.next_integer(), 2, fields_, digits_);
    }
    node.next_integer(); // The number of its elements, for readers from the end.
    if (!node.is_good() || fields_.empty())
      return false;
    if ((flags & entry_is_deleted) != 0)
      return true;
    if (id <= top_id_ || left <= 0)
      return false;
    --left;
    if (size_++ == 0)
      first_id_ = id;
    top_id_ = id;
    pass_item(in_, {.kind = item_kind::entry, .id = id, .fields = fields_}, each_);
    return true;
  }

  void read_history() {
    const auto size = in_.length();
    history_ = {.kind = item_kind::history, .id = read_id(), .count = size};
    if (version_ >= 2) {
      read_id(); // The first one.
      history_.deleted_id = read_id();
      history_.count = in_.length();
    }
    if (!is_refused() && (size != size_ || history_.id < top_id_))
      in_.damaged("the length or the last id of a stream does not match its entries");
    pass_item(in_, history_, each_);
  }

  /// Streams before Redis 7 have no such count. Where it follows from the ids, Redis sets it.
  [[nodiscard]] std::uint64_t entries_read_at(stream_id x) const {
    if (size_ == 0 || x == history_.id)
      return size_;
    if (x <= first_id_)
      return x == first_id_ ? 1 : 0;
    return unknown_count;
  }

  void check_new(name_set& names, std::string_view name) {
    auto digest = value_digest{};
    digest.add({.kind = item_kind::member, .name = name});
    if (!names.insert(digest.sum).second && !is_refused())
      in_.damaged("a stream has a group or a consumer twice");
  }

  void read_group(name_set& names) {
    auto x
      = value_item{.kind = item_kind::group, .name = in_.text(group_), .id = read_id()};
    x.count = version_ >= 2 ? in_.length() : entries_read_at(x.id);
    check_new(names, x.name);
    pass_item(in_, x, each_);
    deliveries_.clear();
    for (auto left = read_size(); left > 0 && in_.is_good(); --left) {
      const auto next = delivery{read_raw_id(), in_.little_endian(8), in_.length()};
      if (!deliveries_.empty() && next.id <= deliveries_.back().id)
        in_.damaged("the pending entries of a group are out of order");
      deliveries_.push_back(next);
    }
    auto consumers = name_set{};
    for (auto left = read_size(); left > 0 && in_.is_good(); --left)
      read_consumer(consumers);
    if (const auto released = version_ >= 5 ? read_size() : 0; released > 0) {
      in_.refuse("it has entries that XNACK has released, which troupe does not have; "
                 "claim or acknowledge them");
      in_.take(released * stream_id_bytes, nullptr);
    } else if (!std::ranges::all_of(deliveries_, &delivery::has_owner)) {
      in_.damaged("a pending entry has no consumer");
    }
  }

  /// Reads what XADD with IDMP remembers. Each stream has the settings and the counters.
  void read_producers() {
    in_.length(); // How long it remembers a message.
    in_.length(); // How many it remembers.
    for (auto left = in_.length(); left > 0 && in_.is_good(); --left) {
      in_.skip_text();
      for (auto messages = in_.length(); messages > 0 && in_.is_good(); --messages) {
        in_.refuse(
          "it has producers that use XADD with IDMP, which troupe does not have");
        in_.skip_text();
        read_id();
      }
    }
    in_.length(); // Messages added.
    in_.length(); // Duplicates found.
  }

  void read_consumer(name_set& names) {
    auto x = value_item{
      .kind = item_kind::consumer,
      .name = group_,
      .value = in_.text(buffer_),
      .time_ms = in_.little_endian(8)};
    if (version_ >= 3)
      in_.take(8, nullptr); // When it last got an entry. Redis 7.0 has no such time.
    check_new(names, x.value);
    pass_item(in_, x, each_);
    x.kind = item_kind::pending;
    for (auto left = read_size(); left > 0 && in_.is_good(); --left) {
      x.id = read_raw_id();
      const auto found = std::partition_point(
        deliveries_.begin(), deliveries_.end(),
        [&x](const delivery& each) { return each.id < x.id; });
      if (found == deliveries_.end() || found->id != x.id || found->has_owner)
        return in_.damaged("a consumer has an entry that is not pending");
      found->has_owner = true;
      x.time_ms = found->time_ms;
      x.count = found->count;
      pass_item(in_, x, each_);
    }
  }

  rdb_input& in_;
  int version_;
  const item_sink& each_;

  std::string buffer_;
  std::vector<std::string_view> names_; // Of the master entry.
  std::vector<integer_digits> name_digits_;
  std::vector<std::string_view> values_;
  std::vector<std::string_view> fields_;
  std::vector<integer_digits> digits_;

  std::uint64_t size_ = 0;
  stream_id first_id_{};
  stream_id top_id_{};
  value_item history_{};
  std::string group_;
  std::vector<delivery> deliveries_;
};

} // namespace

void read_rdb_stream(rdb_input& in, int version, const item_sink& each) {
  rdb_stream_reader{in, version, each}.read();
}

} // namespace troupe::router::redis
