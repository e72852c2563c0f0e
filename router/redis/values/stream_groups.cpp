#include "router/redis/values/stream_groups.hpp"

#include "router/redis/values/packed_bytes.hpp"

#include <algorithm>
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

} // namespace troupe::router::redis
