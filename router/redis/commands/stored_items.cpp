#include "router/redis/commands/stored_items.hpp"

#include "router/redis/values/stored_hash.hpp"
#include "router/redis/values/stored_list.hpp"
#include "router/redis/values/stored_set.hpp"
#include "router/redis/values/stored_sorted_set.hpp"
#include "router/redis/values/stored_stream.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace troupe::router::redis {

namespace {

class value_walk {
public:
  value_walk(walk_cursor& at, const walk_limits& most, const item_sink& each)
      : at_{at}, most_{most}, each_{each} {}

  bool through(const stored_hash& x) {
    constexpr auto page_fields = 16U;
    if (is_refused(x.size()))
      return false;
    if (x.is_small()) {
      pass_fields(x, x.all_names());
      return true;
    }
    // Pages that are only on disk look empty, so their number needs a limit of its own.
    const auto end = most_.all_or_none
                       ? x.page_count()
                       : std::min<std::uint64_t>(
                         x.page_count(), at_.index + most_.count_max / page_fields + 1);
    for (; at_.index < end && goes_on_; ++at_.index)
      pass_fields(x, x.names_in(static_cast<std::uint32_t>(at_.index)));
    return at_.index >= x.page_count();
  }

  bool through(const stored_list& x) {
    return through_ranks(x.size(), [&](std::uint64_t from, std::uint64_t to) {
      x.visit(from, to, tree_direction::forward, [&](const tree_entry& each) {
        return pass_next({.kind = item_kind::element, .name = each.value()});
      });
    });
  }

  bool through(const stored_set& x) {
    const auto pass_member = [this](std::string_view name) {
      return pass_next({.kind = item_kind::member, .name = name});
    };
    return through_ranks(x.size(), [&](std::uint64_t from, std::uint64_t to) {
      x.visit(from, to, pass_member);
    });
  }

  bool through(const stored_sorted_set& x) {
    return through_ranks(x.size(), [&](std::uint64_t from, std::uint64_t to) {
      x.visit(
        {from, to}, tree_direction::forward, [&](std::string_view name, double score) {
          return pass_next({.kind = item_kind::scored, .name = name, .score = score});
        });
    });
  }

  bool through(const stored_stream& x) {
    const auto has_all
      = through_ranks(x.size(), [&](std::uint64_t from, std::uint64_t to) {
          x.visit(
            from, to, tree_direction::forward, [&](stream_id id, stream_fields fields) {
              return pass_next({.kind = item_kind::entry, .id = id, .fields = fields});
            });
        });
    if (!has_all)
      return false;
    if (at_.group == 0) {
      const auto& history = x.history();
      pass(
        {.kind = item_kind::history,
         .id = history.last_id,
         .deleted_id = history.max_deleted_id,
         .count = history.entries_added});
      at_.group = 1;
    }
    auto number = std::uint64_t{0};
    x.groups().visit([&](const stream_group& each) {
      return ++number < at_.group || through_group(x.groups(), each);
    });
    return number < at_.group;
  }

private:
  [[nodiscard]] bool is_refused(std::uint64_t size) const {
    return most_.all_or_none && size > most_.count_max;
  }

  bool pass(const value_item& x) {
    const auto wants_more = each_(x);
    goes_on_ = goes_on_ && wants_more && ++count_ <= most_.count_max;
    return goes_on_;
  }

  bool pass_next(const value_item& x) {
    ++at_.index;
    return pass(x);
  }

  void pass_fields(const stored_hash& x, const std::vector<std::string_view>& names) {
    for (std::size_t i = 0; i < names.size(); ++i)
      pass(
        {.kind = item_kind::field,
         .name = names[i],
         .value = x.find(names, i).value_or("")});
  }

  template <class Visit>
  bool through_ranks(std::uint64_t size, Visit visit) {
    if (is_refused(size))
      return false;
    if (at_.index < size)
      visit(at_.index, std::min(size, at_.index + most_.count_max));
    return at_.index >= size;
  }

  /// These return whether they have passed all of it.
  bool through_group(const stream_groups& all, const stream_group& x) {
    if (!goes_on_)
      return false;
    if (at_.consumer == 0) {
      pass(
        {.kind = item_kind::group,
         .name = x.name,
         .id = x.last_id,
         .count = static_cast<std::uint64_t>(x.entries_read)});
      at_.consumer = 1;
    }
    auto number = std::uint64_t{0};
    all.visit_consumers(x, [&](const stream_consumer& each) {
      return ++number < at_.consumer || through_consumer(all, x, each);
    });
    if (number >= at_.consumer)
      return false;
    ++at_.group;
    at_.consumer = 0;
    return true;
  }

  bool through_consumer(
    const stream_groups& all, const stream_group& group, const stream_consumer& x) {
    if (!goes_on_)
      return false;
    auto item = value_item{
      .kind = item_kind::consumer,
      .name = group.name,
      .value = x.name,
      .time_ms = x.seen_ms};
    if (!at_.is_in_pending)
      pass(item);
    item.kind = item_kind::pending;
    at_.is_in_pending = false;
    all.visit_pending(
      group, x, std::exchange(at_.pending, {}), [&](const pending_entry& each) {
        if (!goes_on_) {
          at_.is_in_pending = true;
          at_.pending = each.id;
          return false;
        }
        item.id = each.id;
        item.time_ms = each.delivered_ms;
        item.count = each.delivery_count;
        pass(item);
        return true;
      });
    if (!at_.is_in_pending)
      ++at_.consumer;
    return !at_.is_in_pending;
  }

  walk_cursor& at_;
  walk_limits most_;
  const item_sink& each_;
  std::uint64_t count_ = 0;
  bool goes_on_ = true;
};

/// Returns the names, and the values of fields. None unless all items are of this kind.
std::optional<std::vector<std::string_view>>
texts_of_piece(std::string_view piece, item_kind kind) {
  auto result = std::vector<std::string_view>{};
  const auto is_good = read_items(piece, [&](const value_item& x) {
    result.push_back(x.name);
    if (kind == item_kind::field)
      result.push_back(x.value);
    return x.kind == kind
           && (kind != item_kind::field || x.name.size() <= field_name_bytes_max);
  });
  return is_good ? std::optional{std::move(result)} : std::nullopt;
}

bool store_scored_piece(live_rows& rows, std::string_view key, std::string_view piece) {
  auto members = std::vector<scored_member>{};
  if (!read_items(piece, [&](const value_item& x) {
        members.push_back({std::string{x.name}, x.score == 0 ? 0 : x.score});
        return x.kind == item_kind::scored;
      }))
    return false;
  auto set = stored_sorted_set{rows, key};
  if (set.size() == 0) {
    std::stable_sort(members.begin(), members.end(), [](const auto& a, const auto& b) {
      return a.member < b.member;
    });
    const auto is_same
      = [](const auto& a, const auto& b) { return a.member == b.member; };
    members.erase(std::unique(members.begin(), members.end(), is_same), members.end());
    sort_by_score(members);
    set.assign(members);
  } else {
    for (const auto& x : members)
      set.put(x.member, x.score);
  }
  set.save();
  return true;
}

bool store_group_item(stream_groups& groups, const value_item& x) {
  const auto group = groups.find(x.name);
  if (x.kind == item_kind::group && !group) {
    groups.add(x.name, x.id, static_cast<std::int64_t>(x.count));
    return true;
  }
  if (!group)
    return false;
  const auto consumer = groups.find_consumer(*group, x.value);
  if (x.kind == item_kind::consumer && !consumer)
    groups.add_consumer(*group, x.value, x.time_ms);
  else if (x.kind == item_kind::pending && consumer)
    groups.put_pending(*group, {x.id, consumer->number, x.time_ms, x.count});
  else
    return false;
  return true;
}

bool store_stream_piece(live_rows& rows, std::string_view key, std::string_view piece) {
  auto stream = stored_stream{rows, key};
  const auto is_good = read_items(piece, [&](const value_item& x) {
    if (x.kind == item_kind::entry && x.id > stream.history().last_id)
      stream.append(x.id, x.fields);
    else if (x.kind == item_kind::history && x.id >= stream.history().last_id)
      stream.set_history({x.id, x.deleted_id, x.count});
    else
      return x.kind >= item_kind::group
             && (store_group_item(stream.groups(), x) || rows.lacks_rows());
    return true;
  });
  stream.save();
  return is_good;
}

} // namespace

bool walk_value(
  live_rows& rows, std::string_view key, const storage::row_ref& found, walk_cursor& at,
  const walk_limits& most, const item_sink& each) {
  auto walk = value_walk{at, most, each};
  switch (value_type_of(found.type)) {
    case value_type::hash:
      return walk.through(stored_hash{rows, key});
    case value_type::list:
      return walk.through(stored_list{rows, key});
    case value_type::set:
      return walk.through(stored_set{rows, key});
    case value_type::sorted_set:
      return walk.through(stored_sorted_set{rows, key});
    case value_type::stream:
      return walk.through(stored_stream{rows, key});
    default:
      each({.kind = item_kind::text, .name = found.bytes});
      return true;
  }
}

bool store_piece(live_rows& rows, std::string_view key, std::string_view piece) {
  if (piece.empty())
    return false;
  const auto kind = static_cast<item_kind>(piece.front());
  const auto type = value_type_of(kind);
  if (const auto found = rows.find(key); found && value_type_of(found->type) != type)
    return false;
  if (type == value_type::stream)
    return store_stream_piece(rows, key, piece);
  if (type == value_type::sorted_set)
    return store_scored_piece(rows, key, piece);
  const auto texts = texts_of_piece(piece, kind);
  if (!texts)
    return false;
  if (type == value_type::hash)
    stored_hash{rows, key}.put_all(*texts);
  else if (type == value_type::list)
    stored_list{rows, key}.push(list_end::right, *texts);
  else if (type == value_type::set)
    stored_set{rows, key}.add(*texts);
  else
    rows.put(key, {string_row, 0, 0, std::string{texts->front()}});
  return true;
}

} // namespace troupe::router::redis
