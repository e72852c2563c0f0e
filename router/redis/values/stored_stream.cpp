#include "router/redis/values/stored_stream.hpp"

#include "router/redis/values/packed_bytes.hpp"
#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

// No packed number is the start of another, so none of these is the start of another either.

std::string groups_prefix() { return {'\0'}; }

std::string group_prefix(const stream_group& x) {
  auto result = std::string{};
  put_packed(result, x.number);
  return result;
}

std::string consumers_prefix(const stream_group& x) { return group_prefix(x) + 'c'; }

std::string pending_prefix(const stream_group& x) { return group_prefix(x) + 'p'; }

std::string owned_prefix(const stream_group& x, std::uint64_t consumer) {
  auto result = group_prefix(x) + 'o';
  put_packed(result, consumer);
  return result;
}

std::string consumer_name_key(const stream_group& x, std::uint64_t consumer) {
  auto result = group_prefix(x) + 'n';
  put_packed(result, consumer);
  return result;
}

stream_group read_stream_group(std::string_view name, std::string_view value) {
  auto in = packed_reader{value};
  auto result = stream_group{std::string{name}};
  result.number = in.number();
  result.last_id.ms = in.number();
  result.last_id.sequence = in.number();
  result.entries_read = static_cast<std::int64_t>(in.number() - 1);
  return result;
}

stream_consumer read_stream_consumer(std::string_view name, std::string_view value) {
  auto in = packed_reader{value};
  auto result = stream_consumer{std::string{name}};
  result.number = in.number();
  result.seen_ms = in.number();
  return result;
}

pending_entry read_pending_entry(const tree_entry& x) {
  const auto key = x.key();
  auto in = packed_reader{x.value()};
  auto result = pending_entry{
    id_from_key(key.substr(key.size() - std::min(key.size(), stream_id_bytes)))};
  result.consumer = in.number();
  result.delivered_ms = in.number();
  result.delivery_count = in.number();
  return result;
}

} // namespace

std::uint64_t stream_groups::rank_behind(std::string prefix) const {
  ++prefix.back(); // It is a letter or the end of a packed number, so below 128.
  return tree_.lower_bound(prefix);
}

std::uint64_t stream_groups::count(const std::string& prefix) const {
  const auto first = tree_.lower_bound(prefix);
  return std::max(first, rank_behind(prefix)) - first;
}

void stream_groups::visit_from(
  const std::string& prefix, std::string_view rest, const tree_visitor& each) const {
  const auto first = tree_.lower_bound(std::string{prefix}.append(rest));
  const auto behind = rank_behind(prefix);
  // While pages are lacking, the ranks may be wrong.
  if (first < behind)
    tree_.visit(first, behind, tree_direction::forward, [&](const tree_entry& x) {
      return !x.key_start().starts_with(prefix) || each(x);
    });
}

void stream_groups::remove_all(const std::string& prefix) {
  const auto first = tree_.lower_bound(prefix);
  if (const auto behind = rank_behind(prefix); first < behind)
    tree_.erase_range(first, behind);
}

// -- groups

std::uint64_t stream_groups::size() const { return count(groups_prefix()); }

std::optional<stream_group> stream_groups::find(std::string_view name) const {
  const auto found = tree_.find(groups_prefix().append(name));
  return found ? std::optional{read_stream_group(name, found->value())} : std::nullopt;
}

void stream_groups::visit(const std::function<bool(const stream_group&)>& each) const {
  visit_from(groups_prefix(), {}, [&each](const tree_entry& x) {
    return each(read_stream_group(x.key().substr(1), x.value()));
  });
}

stream_group
stream_groups::add(std::string_view name, stream_id last_id, std::int64_t entries_read) {
  auto result = stream_group{std::string{name}, last_id, entries_read, ++last_number_};
  put(result);
  return result;
}

void stream_groups::put(const stream_group& x) {
  auto value = std::string{};
  put_packed(value, x.number);
  put_packed(value, x.last_id.ms);
  put_packed(value, x.last_id.sequence);
  put_packed(value, static_cast<std::uint64_t>(x.entries_read) + 1);
  tree_.put(groups_prefix() + x.name, value);
}

void stream_groups::remove(const stream_group& x) {
  remove_all(group_prefix(x));
  tree_.erase(groups_prefix() + x.name);
}

// -- consumers

std::uint64_t stream_groups::consumer_count(const stream_group& of) const {
  return count(consumers_prefix(of));
}

std::optional<stream_consumer>
stream_groups::find_consumer(const stream_group& of, std::string_view name) const {
  const auto found = tree_.find(consumers_prefix(of).append(name));
  return found ? std::optional{read_stream_consumer(name, found->value())} : std::nullopt;
}

std::string_view
stream_groups::owner_name(const stream_group& of, const pending_entry& x) const {
  const auto found = tree_.find(consumer_name_key(of, x.consumer));
  return found ? found->value() : std::string_view{};
}

void stream_groups::visit_consumers(
  const stream_group& of, const std::function<bool(const stream_consumer&)>& each) const {
  const auto prefix = consumers_prefix(of);
  visit_from(prefix, {}, [&](const tree_entry& x) {
    return each(read_stream_consumer(x.key().substr(prefix.size()), x.value()));
  });
}

stream_consumer stream_groups::add_consumer(
  const stream_group& to, std::string_view name, std::uint64_t seen_ms) {
  auto result = stream_consumer{std::string{name}, seen_ms, ++last_number_};
  put_consumer(to, result);
  tree_.put(consumer_name_key(to, result.number), result.name);
  return result;
}

void stream_groups::put_consumer(const stream_group& of, const stream_consumer& x) {
  auto value = std::string{};
  put_packed(value, x.number);
  put_packed(value, x.seen_ms);
  tree_.put(consumers_prefix(of) + x.name, value);
}

void stream_groups::remove_consumer(const stream_group& of, const stream_consumer& x) {
  auto keys = std::vector<std::string>{};
  visit_pending(of, x, {}, [&](const pending_entry& owned) {
    keys.push_back(pending_prefix(of) + key_of_id(owned.id));
    return true;
  });
  auto items = std::vector<tree_item>{};
  items.reserve(keys.size());
  for (const auto& key : keys)
    items.push_back({key});
  tree_.erase_sorted(items);
  remove_all(owned_prefix(of, x.number));
  tree_.erase(consumer_name_key(of, x.number));
  tree_.erase(consumers_prefix(of) + x.name);
}

// -- pending entries

std::uint64_t stream_groups::pending_count(const stream_group& of) const {
  return count(pending_prefix(of));
}

std::uint64_t
stream_groups::pending_count(const stream_group& of, const stream_consumer& owner) const {
  return count(owned_prefix(of, owner.number));
}

std::optional<pending_entry>
stream_groups::find_pending(const stream_group& of, stream_id id) const {
  const auto found = tree_.find(pending_prefix(of) + key_of_id(id));
  return found ? std::optional{read_pending_entry(*found)} : std::nullopt;
}

stream_id stream_groups::last_pending(const stream_group& of) const {
  const auto prefix = pending_prefix(of);
  const auto found = tree_.at(rank_behind(prefix) - 1);
  return found && found->key_start().starts_with(prefix) ? read_pending_entry(*found).id
                                                         : stream_id{};
}

void stream_groups::visit_pending(
  const stream_group& of, stream_id first, const pending_visitor& each) const {
  visit_from(pending_prefix(of), key_of_id(first), [&each](const tree_entry& x) {
    return each(read_pending_entry(x));
  });
}

void stream_groups::visit_pending(
  const stream_group& of, const stream_consumer& owner, stream_id first,
  const pending_visitor& each) const {
  visit_from(
    owned_prefix(of, owner.number), key_of_id(first),
    [&each](const tree_entry& x) { return each(read_pending_entry(x)); });
}

void stream_groups::put_pending(const stream_group& of, const pending_entry& x) {
  const auto id = key_of_id(x.id);
  if (const auto old = find_pending(of, x.id); old && old->consumer != x.consumer)
    tree_.erase(owned_prefix(of, old->consumer) + id);
  auto value = std::string{};
  put_packed(value, x.consumer);
  put_packed(value, x.delivered_ms);
  put_packed(value, x.delivery_count);
  tree_.put(pending_prefix(of) + id, value);
  tree_.put(owned_prefix(of, x.consumer) + id, value);
}

bool stream_groups::remove_pending(const stream_group& of, stream_id id) {
  const auto old = find_pending(of, id);
  if (!old)
    return false;
  tree_.erase(pending_prefix(of) + key_of_id(id));
  tree_.erase(owned_prefix(of, old->consumer) + key_of_id(id));
  return true;
}

namespace {

// The defaults of Redis for stream-node-max-entries and stream-node-max-bytes.
constexpr auto stream_node_entries_max = std::uint64_t{100};
constexpr auto stream_node_bytes_max = std::uint64_t{4'096};

// Below this, trimming deletes some pages, which is never slow.
constexpr auto stream_rebuild_entries_min = std::uint64_t{10'000};
constexpr auto stream_rebuild_bytes_max = std::uint64_t{4} << 20;

std::uint64_t stream_node_in(const tree_entry& x) {
  return packed_reader{x.key_start().substr(stream_id_bytes)}.number();
}

using stream_tree_copy = std::vector<std::pair<std::string, std::string>>;

stream_tree_copy copy_stream_tree(const counted_tree& tree, std::uint64_t first) {
  auto result = stream_tree_copy{};
  tree.visit(first, tree.size(), tree_direction::forward, [&](const tree_entry& x) {
    result.emplace_back(x.key(), x.value());
    return true;
  });
  return result;
}

void refill_stream_tree(counted_tree& tree, const stream_tree_copy& from) {
  auto items = std::vector<tree_item>{};
  items.reserve(from.size());
  for (const auto& [key, value] : from)
    items.push_back({key, value});
  tree.forget();
  tree.put_sorted(items);
}

} // namespace

struct stored_stream::head {
  bool is_other = false;
  bool exists = false;
  std::uint64_t expire_at_ms = 0;
  std::string_view family{};
  std::string_view groups_root{};
  std::uint64_t last_number = 0;
  stream_history history{};
  open_node node{};
  std::string_view entries_root{};
};

stored_stream::head
stored_stream::read_head(const std::optional<storage::row_ref>& found) {
  if (!found || value_type_of(found->type) != value_type::stream)
    return {.is_other = found.has_value()};
  auto result = head{false, true, found->expire_at_ms, storage::family_of(*found)};
  auto in = packed_reader{found->bytes.substr(result.family.size())};
  result.groups_root = in.text();
  auto& history = result.history;
  for (auto* x :
       {&result.last_number, &history.max_deleted_id.ms, &history.max_deleted_id.sequence,
        &history.last_id.ms, &history.last_id.sequence, &history.entries_added,
        &result.node.number, &result.node.entry_count, &result.node.bytes})
    *x = in.number();
  result.entries_root = in.rest();
  return result;
}

void stored_stream::save() {
  constexpr auto numbers_bytes = std::size_t{64}; // Mostly enough.
  auto bytes = std::string{};
  bytes.reserve(numbers_bytes + groups_.tree_.root().size() + entries_.root().size());
  bytes += family_.id();
  put_packed_text(bytes, groups_.tree_.root());
  for (const auto x :
       {groups_.last_number_, history_.max_deleted_id.ms,
        history_.max_deleted_id.sequence, history_.last_id.ms, history_.last_id.sequence,
        history_.entries_added, node_.number, node_.entry_count, node_.bytes})
    put_packed(bytes, x);
  bytes += entries_.root();
  const auto type = family_.exists() ? stream_row : small_stream_row;
  family_.rows().put(key_, {type, 0, expire_at_ms_, std::move(bytes)});
  exists_ = true;
}

stored_stream::stored_stream(live_rows& rows, std::string_view key)
    : stored_stream{rows, key, read_head(rows.find(key))} {}

stored_stream::stored_stream(live_rows& rows, std::string_view key, const head& found)
    : key_{key}, is_other_{found.is_other}, exists_{found.exists},
      expire_at_ms_{found.expire_at_ms}, history_{found.history}, node_{found.node},
      family_{rows, found.family}, entries_{family_, "e", found.entries_root},
      groups_{family_, found.groups_root, found.last_number} {}

stream_id stored_stream::id_at(std::uint64_t index) const {
  const auto found = entries_.at(index);
  return found ? id_from_key(found->key_start()) : stream_id{};
}

std::optional<std::uint64_t> stored_stream::index_of(stream_id id) const {
  const auto index = count_below(id);
  const auto found = entries_.at(index);
  if (!found || id_from_key(found->key_start()) != id)
    return std::nullopt;
  return index;
}

std::uint64_t stored_stream::count_below(stream_id id) const {
  if (id == stream_id{})
    return 0;
  return id > history_.last_id ? size() : entries_.lower_bound(key_of_id(id));
}

std::uint64_t stored_stream::count_up_to(stream_id id) const {
  const auto next = id_after(id);
  return next ? count_below(*next) : size();
}

void stored_stream::visit(
  std::uint64_t from, std::uint64_t to, tree_direction direction,
  const entry_visitor& each) const {
  if (from >= to)
    return;
  auto fields = std::vector<std::string_view>{};
  entries_.visit(from, to, direction, [&](const tree_entry& x) {
    fields.clear();
    for (auto in = packed_reader{x.value()}; !in.at_end();)
      fields.push_back(in.text());
    return each(id_from_key(x.key_start()), fields);
  });
}

std::optional<std::uint64_t> stored_stream::node_at(std::uint64_t index) const {
  const auto found = entries_.at(index);
  return found ? std::optional{stream_node_in(*found)} : std::nullopt;
}

std::uint64_t stored_stream::start_of_node(std::uint64_t index) const {
  if (index == 0 || index >= size())
    return std::min(index, size());
  const auto node = node_at(index);
  if (node == node_at(0))
    return 0; // So it is for most calls of XADD.
  auto result = index;
  entries_.visit(
    index - std::min(index, stream_node_entries_max), index, tree_direction::backward,
    [&](const tree_entry& x) {
      if (stream_node_in(x) != node)
        return false;
      result = x.rank();
      return true;
    });
  return result;
}

std::uint64_t stored_stream::node_count() const {
  const auto first = node_at(0);
  const auto last = node_at(size() - 1);
  return first && last ? *last - *first + 1 : 0;
}

void stored_stream::append(stream_id id, stream_fields fields) {
  auto value = std::string{};
  auto new_bytes = std::uint64_t{0};
  // About what Redis needs if all entries of a node have the same names, which it stores once.
  auto kept_bytes = std::uint64_t{8};
  for (auto i = std::size_t{0}; i < fields.size(); ++i) {
    put_packed_text(value, fields[i]);
    new_bytes += fields[i].size();
    kept_bytes += i % 2 == 1 ? fields[i].size() + 2 : 0;
  }
  if (
    entries_.empty() || node_.entry_count >= stream_node_entries_max
    || node_.bytes + new_bytes >= stream_node_bytes_max)
    begin_node();
  ++node_.entry_count;
  node_.bytes += kept_bytes;
  auto key = key_of_id(id);
  put_packed(key, node_.number);
  entries_.put(key, value);
  history_.last_id = std::max(history_.last_id, id);
  ++history_.entries_added;
}

bool stored_stream::remove(stream_id id) {
  const auto index = index_of(id);
  if (!index)
    return false;
  entries_.erase_at(*index);
  history_.max_deleted_id = std::max(history_.max_deleted_id, id);
  if (*index == size()) {
    // Redis drops a node without entries. The one before it is taken for full.
    if (const auto last = node_at(size() - 1); last && *last != node_.number)
      node_ = {*last, stream_node_entries_max};
  }
  return true;
}

bool stored_stream::is_faster_to_rebuild(std::uint64_t removed_count) const {
  const auto kept_count = size() - removed_count + groups_.tree_.size();
  if (removed_count < stream_rebuild_entries_min || kept_count > removed_count / 8)
    return false;
  auto bytes = std::uint64_t{0};
  const auto add = [&bytes](const tree_entry& x) {
    bytes += x.key_size() + x.value_size();
    return bytes <= stream_rebuild_bytes_max;
  };
  entries_.visit(removed_count, size(), tree_direction::forward, add);
  groups_.tree_.visit(0, groups_.tree_.size(), tree_direction::forward, add);
  return bytes <= stream_rebuild_bytes_max;
}

void stored_stream::remove_oldest(std::uint64_t count) {
  if (!is_faster_to_rebuild(count))
    return entries_.erase_range(0, count);
  const auto entries = copy_stream_tree(entries_, count);
  const auto groups = copy_stream_tree(groups_.tree_, 0);
  if (family_.rows().lacks_rows())
    return;
  family_.forget(); // It ends when the key is saved without it.
  refill_stream_tree(entries_, entries);
  refill_stream_tree(groups_.tree_, groups);
}

} // namespace troupe::router::redis
