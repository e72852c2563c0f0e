#include "router/actors/outbox/outbox_lanes.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/actors/outbox/subscription.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>

namespace troupe::router {

namespace {

// Of the containers, for each message.
constexpr auto entry_bytes = std::size_t{1'000};

outbox_lanes::lane lane_for(const message_place& where, const outgoing_message& x) {
  const auto sender = entity_of_row(where.key);
  const auto is_unsplit = !x.event.empty() && x.service.empty();
  if (sender.empty() || x.order.position == 0 || !(x.to_entity || is_unsplit))
    return {{where.in, '-' + where.key}, x.service};
  // All groups and versions of a service have the same entities.
  auto service = std::string{interface_of_service(x.service)};
  auto name = std::string{sender} + (x.event.empty() ? 'm' : 'e') + service + '/'
              + x.to_entity.value_or("");
  return {{where.in, std::move(name)}, std::move(service), true};
}

} // namespace

outbox_lanes::lane* outbox_lanes::add(stored_message x, time_point now) {
  const auto at = messages_.lower_bound(x.where);
  const auto* known
    = at != messages_.end() && at->first == x.where ? &at->second : nullptr;
  if (known != nullptr && known->version >= x.version) {
    mark<"messages: a row is read again">();
    return nullptr;
  }
  auto what = decode_message(x.bytes);
  const auto readable = what.has_value();
  auto message = std::move(what).value_or(outgoing_message{});
  const auto order = order_of(message, x.version);
  auto wanted = lane_for(x.where, message);
  auto* to = find_lane(wanted.name);
  // The earlier row with this key is about to be forgotten.
  const auto must_wait = known != nullptr;
  if (to != nullptr && (must_wait || order >= to->missing_from)) {
    mark<"messages: a message stays on the disk behind a gap">();
    note_missing(*to, order, now);
    return nullptr;
  }
  if (to == nullptr) {
    const auto in = x.where.in;
    if (must_wait || (wanted.ordered && reading_->may_lack_lane(in, wanted.service))) {
      mark<"messages: a whole lane stays on the disk">();
      reading_->lane_left_on_disk(in, wanted.service, now);
      if (!reading_->is_pending(in))
        reading_->hurry(in);
      return nullptr;
    }
    if (wanted.ordered && reading_->may_bring_lane(in, wanted.service))
      wanted.sure_below = {};
    auto name = wanted.name;
    to = &lanes_.emplace(std::move(name), std::move(wanted)).first->second;
  }
  // A row that comes from the disk may have had attempts that nobody remembers.
  const auto may_have_run = message.was_parked || reading_->is_pending(x.where.in);
  auto& added = messages_.try_emplace(at, x.where)->second;
  added = entry{
    .where = x.where,
    .what = std::move(message),
    .readable = readable,
    .version = x.version,
    .order = order,
    .bytes = entry_bytes + 3 * x.where.key.size() + x.bytes.size(),
    .since = now,
    .in = to,
    .attempts = attempt_history{may_have_run}};
  if (!readable) {
    added.failures = 1;
    added.last_error = "a newer version of troupe has written it; update this node";
  }
  to->messages.emplace_hint(
    to->messages.end(), std::pair{order, std::move(x.where.key)}, &added);
  auto& used = services_[to->service];
  ++used.count;
  used.bytes += added.bytes;
  bytes_ += added.bytes;
  return to;
}

void outbox_lanes::note_missing(lane& x, const message_order& from, time_point now) {
  reading_->left_on_disk(x.name.in, x.service, now);
  if (!x.ordered)
    return;
  x.missing_from = std::min(x.missing_from, from);
  x.sure_below = std::min(x.sure_below, from);
}

void outbox_lanes::leave_lane(entry& x) {
  auto* from = std::exchange(x.in, nullptr);
  if (from == nullptr)
    return;
  auto& all = from->messages;
  all.erase(&from->first() == &x ? all.begin() : all.find({x.order, x.where.key}));
  const auto used = services_.find(from->service);
  used->second.bytes -= x.bytes;
  if (--used->second.count == 0)
    services_.erase(used);
}

void outbox_lanes::forget(entry& x) {
  leave_lane(x);
  bytes_ -= x.bytes;
  messages_.erase(messages_.find(x.where));
}

void outbox_lanes::add_bytes(entry& x, std::size_t bytes) {
  x.bytes += bytes;
  services_.at(x.in->service).bytes += bytes;
  bytes_ += bytes;
}

outbox_lanes::lane& outbox_lanes::give_own_lane(entry& x) {
  const auto name = message_place{x.where.in, '-' + x.where.key};
  auto& to = lanes_.try_emplace(name, lane{name, x.in->service}).first->second;
  to.messages.insert(x.in->messages.extract({x.order, x.where.key}));
  x.in = &to;
  return to;
}

void outbox_lanes::close(lane& x, time_point now) {
  if (x.missing_from != behind_all)
    reading_->lane_left_on_disk(x.name.in, x.service, now);
  else if (x.sure_below != behind_all)
    reading_->lane_left_unsure(x.name.in, x.service);
  lanes_.erase(lanes_.find(x.name));
}

outbox_lanes::lane* outbox_lanes::find_lane(const message_place& name) {
  return find_or_null(lanes_, name);
}

// -- memory

bool outbox_lanes::has_room_for(const std::string& service) const {
  const auto* found = find_or_null(services_, service);
  return found == nullptr
         || (found->count < config_->messages_max / 8 && found->bytes < config_->bytes_max.bytes / 8);
}

outbox_lanes::changed outbox_lanes::make_room(time_point now) {
  const auto exceeds = [this](std::size_t count, std::size_t bytes) {
    return messages_.size() > 1 && (messages_.size() > count || bytes_ > bytes);
  };
  const auto count_max = messages_.size() > 2 && buggify<"messages: memory is short">()
                           ? 2
                           : std::size_t{config_->messages_max};
  const auto bytes_max = std::size_t{config_->bytes_max.bytes};
  auto result = changed{};
  if (!exceeds(count_max, bytes_max))
    return result;
  for (auto all = ranked();
       !all.empty() && exceeds(count_max - count_max / 16, bytes_max - bytes_max / 16);
       all.pop_back()) {
    auto& x = *all.back();
    note_missing(*x.in, x.order, now);
    result.push_back(x.in->name);
    forget(x);
  }
  return result;
}

std::vector<outbox_lanes::entry*> outbox_lanes::ranked() {
  struct rank {
    bool fails = false;
    std::size_t number
      = 0; // Among the messages of its receiver, and then of its service.
    entry* what = nullptr;
  };
  auto oldest = std::map<std::string_view, const entry*>{};
  for (const auto& [name, x] : lanes_)
    if (!x.messages.empty())
      if (auto& found = oldest[x.service];
          found == nullptr || x.first().since < found->since)
        found = &x.first();
  auto all = std::vector<rank>{};
  auto of_receivers
    = std::map<std::pair<std::string_view, std::string_view>, std::size_t>{};
  for (const auto& [name, x] : lanes_)
    for (const auto& [order, each] : x.messages) {
      const auto& entity = each->what.to_entity;
      const auto number
        = of_receivers[{x.service, entity ? *entity : std::string_view{}}]++;
      // What only the memory knows: when to set a message aside, and when to raise an alert.
      const auto has_history
        = each->attempts.matters() || each->has_outcome() || each == oldest[x.service];
      if (!each->busy)
        all.push_back({x.first().failures > 0 && !has_history, number, each});
    }
  const auto sort_all = [&all] {
    std::stable_sort(all.begin(), all.end(), [](const rank& a, const rank& b) {
      return std::tie(a.fails, a.number) < std::tie(b.fails, b.number);
    });
  };
  sort_all();
  auto of_services = std::map<std::string_view, std::size_t>{};
  for (auto& x : all)
    x.number = of_services[x.what->in->service]++;
  sort_all();
  auto result = std::vector<entry*>{};
  result.reserve(all.size());
  for (const auto& x : all)
    result.push_back(x.what);
  return result;
}

// -- reading

std::vector<outbox_lanes::lane*>
outbox_lanes::lanes_in(const storage::slot_range& slots) {
  auto result = std::vector<lane*>{};
  for (auto x = lanes_.lower_bound({slots.first, {}});
       x != lanes_.end() && x->first.in <= slots.last; ++x)
    if (x->second.ordered)
      result.push_back(&x->second);
  return result;
}

void outbox_lanes::reading_begins(const storage::slot_range& slots) {
  for (auto* x : lanes_in(slots))
    x->missing_from = behind_all;
}

outbox_lanes::changed outbox_lanes::reading_ended(const storage::slot_range& slots) {
  auto result = changed{};
  for (auto* x : lanes_in(slots))
    if (!reading_->is_pending(x->name.in)) { // Else the slot has arrived meanwhile.
      x->sure_below = x->missing_from;
      result.push_back(x->name);
    }
  return result;
}

void outbox_lanes::slots_arrived(const storage::slot_range& slots) {
  reading_->slots_arrived(slots);
  for (auto* x : lanes_in(slots))
    x->sure_below = {};
}

} // namespace troupe::router
