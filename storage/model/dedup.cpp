#include "storage/model/dedup.hpp"

#include "actors/base/marks.hpp"

#include <algorithm>
#include <bit>

namespace troupe::storage {

namespace {

/// A client keeps room for so many replies after a burst.
constexpr auto spare_replies_max = std::size_t{64};

/// Whether `more` bytes fit beside `used` ones. 0 is no limit.
bool fits(std::uint64_t used, std::uint64_t more, std::uint64_t bytes_max) {
  return bytes_max == 0 || used + more <= bytes_max;
}

kept_reply no_reply(slot in) { return {{}, {}, true, in}; }

kept_reply reply_of(std::string_view bytes, lsn at, slot in) {
  return {std::string{bytes}, bytes.size() > short_reply_bytes ? at : lsn{0}, false, in};
}

/// Returns the records that leave a trace in the table. Most writes do not, because a later one
/// confirms their reply. Only writes with short replies may be between the two: what other records
/// do can depend on the replies that are confirmed at that moment.
std::vector<const record*> without_confirmed(std::span<const record_ptr> records) {
  struct confirmation {
    client_id client;
    std::uint64_t below = 0;
    std::size_t run = 0;
  };
  // Clients that share a place displace each other, which only leaves more records.
  constexpr auto places_max = std::size_t{1'024};
  auto later
    = std::vector<confirmation>(std::bit_ceil(std::min(records.size(), places_max)));
  auto run = std::size_t{1};
  auto result = std::vector<const record*>{};
  for (auto i = records.size(); i-- > 0;) {
    if (constexpr auto ahead = std::size_t{8}; i >= ahead) // They have left the cache.
      __builtin_prefetch(records[i - ahead]->bytes.data() + record_header_bytes);
    if (const auto x = write_in(*records[i]); x && x->reply.size() <= short_reply_bytes) {
      const auto& [client, number] = x->request;
      auto& next = later[client.connection & (later.size() - 1)];
      if (next.run != run || next.client != client || next.below < x->answered_below)
        next = {client, x->answered_below, run};
      else if (number < next.below)
        continue;
    } else {
      ++run;
    }
    result.push_back(records[i].get());
  }
  std::ranges::reverse(result);
  return result;
}

} // namespace

bool node_row::is_closed(const client_id& client) const {
  if (client.incarnation != incarnation)
    return client.incarnation < incarnation;
  return client.connection < closed_below && !open.contains(client.connection);
}

dedup_table::answer
dedup_table::look_up(const request_id& request, const dedup_limits& limits) const {
  const auto& client = request.client;
  auto found = clients_.find(client);
  if (found == clients_.end()) { // Closed clients have no row.
    if (auto node = nodes_.find(client.node);
        node != nodes_.end() && node->second.is_closed(client))
      return {verdict::expired, {}};
    return {
      clients_.size() < limits.client_count_max ? verdict::fresh : verdict::full, {}};
  }
  const auto& row = found->second.row;
  if (request.number < row.answered_below)
    return {verdict::answered, {}};
  const auto reply = row.replies.lower_bound(request.number);
  if (reply != row.replies.end() && reply->first == request.number)
    return {
      reply->second.dropped ? verdict::dropped : verdict::stored, reply->second.bytes};
  return {
    row.replies.size() < limits.reply_count_max ? verdict::fresh : verdict::full,
    {},
    reply == row.replies.end()};
}

bool dedup_table::has_ended(const request_id& request) const {
  const auto found = clients_.find(request.client);
  if (found == clients_.end())
    return false;
  const auto& row = found->second.row;
  return request.number < row.answered_below || row.replies.contains(request.number);
}

bool dedup_table::has_later(const request_id& request, slot in) const {
  const auto found = clients_.find(request.client);
  if (found == clients_.end())
    return false;
  const auto& replies = found->second.row.replies;
  return std::any_of(
    replies.upper_bound(request.number), replies.end(),
    [in](const auto& x) { return x.second.in == in; });
}

void dedup_table::restore(const client_id& client, client_row row) {
  auto& entry = *clients_.try_emplace(client).first;
  entry.second.row = std::move(row);
  for (const auto& [number, reply] : entry.second.row.replies)
    count(entry, number, reply);
}

// -- moves of slots

void dedup_table::export_clients(
  const slot_range& slots, const client_id& first, const client_visitor& visit) const {
  for (auto i = clients_.lower_bound(first); i != clients_.end(); ++i) {
    const auto& row = i->second.row;
    auto client = moved_client{i->first, row.answered_below, {}};
    for (const auto& [number, reply] : row.replies)
      if (slots.contains(reply.in))
        client.replies.push_back(
          {number, reply.in, reply.dropped ? std::nullopt : std::optional{reply.bytes}});
    if (!visit(std::move(client)))
      return;
  }
}

std::vector<dedup_trim_record> dedup_table::export_closed() const {
  auto result = std::vector<dedup_trim_record>{};
  for (const auto& [node, x] : nodes_)
    result.push_back(
      {node, x.incarnation, x.closed_below, {x.open.begin(), x.open.end()}});
  return result;
}

// -- records

// Copies each row once for the whole batch. Copying it for each record would take
// quadratic time in the depth of a client's pipeline.
dedup_changes dedup_table::apply(std::span<const record_ptr> records) {
  auto touched = touched_rows{};
  for (const auto* x : without_confirmed(records))
    apply(*x, touched);
  auto result = dedup_changes{};
  for (const auto& client : touched.clients) {
    auto found = clients_.find(client);
    auto& changed = result.clients[client];
    if (found == clients_.end())
      continue;
    found->second.is_touched = false;
    changed = found->second.row;
  }
  for (const auto& node : touched.nodes)
    result.nodes.emplace_hint(result.nodes.end(), node, nodes_.at(node));
  if (touched.limits)
    result.limits = limits_;
  return result;
}

void dedup_table::apply(const record& x, touched_rows& touched) {
  if (const auto write = write_in(x)) {
    apply_write(*write, x.at.seq, touched);
  } else if (const auto* trim = x.get_if<dedup_trim_record>()) {
    apply_trim(*trim, touched);
  } else if (const auto* start = x.get_if<epoch_start_record>()) {
    touched.limits = touched.limits || start->replies != limits_;
    limits_ = start->replies;
    drop_oldest(touched);
  } else if (const auto* move = x.get_if<slot_move_record>()) {
    for (const auto& each : move->data.closed)
      apply_trim(each, touched);
    for (const auto& each : move->data.clients)
      apply_moved(each, x.at.seq, touched);
  }
}

dedup_table::client_entry* dedup_table::enter_client(
  const client_id& id, std::uint64_t answered_below, touched_rows& touched) {
  if (touched.last == nullptr || touched.last->first != id) {
    auto found = clients_.find(id);
    if (found == clients_.end()) { // Closed clients have no row.
      if (enter_incarnation(id.node, id.incarnation, touched).is_closed(id))
        return nullptr;
      found = clients_.try_emplace(id).first;
    }
    touched.last = &*found;
    touch(*found, touched);
  }
  auto& entry = *touched.last;
  if (auto& row = entry.second.row; answered_below > row.answered_below) {
    row.answered_below = answered_below;
    forget_answered(entry);
  }
  return &entry;
}

void dedup_table::touch(client_entry& x, touched_rows& touched) {
  if (!std::exchange(x.second.is_touched, true))
    touched.clients.push_back(x.first);
}

// If the client's incarnation has ended meanwhile, the write keeps its effects but gets
// no row. A retry is refused, which also prevents a second execution.
void dedup_table::apply_write(const write_view& x, lsn at, touched_rows& touched) {
  auto* entry = enter_client(x.request.client, x.answered_below, touched);
  if (entry == nullptr || x.request.number < entry->second.row.answered_below)
    return;
  keep(*entry, x.request.number, reply_of(x.reply, at, x.in));
  drop_oldest(touched);
}

void dedup_table::apply_moved(const moved_client& x, lsn at, touched_rows& touched) {
  auto* entry = enter_client(x.id, x.answered_below, touched);
  if (entry == nullptr)
    return;
  if (!x.replies.empty())
    mark<"moves: replies arrive with their slots">();
  for (const auto& [number, in, bytes] : x.replies)
    if (number >= entry->second.row.answered_below)
      keep(*entry, number, bytes ? reply_of(*bytes, at, in) : no_reply(in));
  drop_oldest(touched);
}

// The statements of an incarnation only grow, so a late one changes nothing.
void dedup_table::apply_trim(const dedup_trim_record& x, touched_rows& touched) {
  auto& node = enter_incarnation(x.node, x.incarnation, touched);
  if (node.incarnation != x.incarnation || x.closed_below <= node.closed_below)
    return;
  node.closed_below = x.closed_below;
  node.open = {x.open.begin(), x.open.end()};
  touched.nodes.insert(x.node);
  auto i = clients_.lower_bound({x.node, x.incarnation, 0});
  while (i != clients_.end() && i->first.node == x.node
         && i->first.incarnation == x.incarnation)
    i = node.is_closed(i->first) ? erase(i, touched) : std::next(i);
}

node_row& dedup_table::enter_incarnation(
  const node_id& node, troupe::incarnation incarnation, touched_rows& touched) {
  auto& row = nodes_[node];
  if (incarnation <= row.incarnation)
    return row;
  row = {incarnation, 0, {}};
  touched.nodes.insert(node);
  auto i = clients_.lower_bound({node, troupe::incarnation{0}, 0});
  while (i != clients_.end() && i->first.node == node
         && i->first.incarnation < incarnation)
    i = erase(i, touched);
  return row;
}

// -- replies

void dedup_table::keep(client_entry& of, std::uint64_t number, kept_reply reply) {
  auto& replies = of.second.row.replies;
  auto& place = replies.try_emplace(replies.cend(), number)->second;
  discount(of, number, place);
  auto counts = reply.at != lsn{0};
  if (
    counts && !fits(of.second.reply_bytes, reply.bytes.size(), limits_.client_bytes_max))
    reply = no_reply(reply.in);
  place = std::move(reply);
  count(of, number, place);
}

void dedup_table::forget_answered(client_entry& of) {
  auto& row = of.second.row;
  auto end = row.replies.lower_bound(row.answered_below);
  for (auto i = row.replies.begin(); i != end; ++i)
    discount(of, i->first, i->second);
  row.replies.erase(row.replies.begin(), end);
  if (row.replies.capacity() > spare_replies_max + 4 * row.replies.size())
    row.replies.shrink_to_fit();
}

dedup_table::client_map::iterator
dedup_table::erase(client_map::iterator which, touched_rows& touched) {
  for (const auto& [number, reply] : which->second.row.replies)
    discount(*which, number, reply);
  touch(*which, touched);
  touched.last = nullptr;
  return clients_.erase(which);
}

/// Drops the oldest replies until the others are within the limit. A client repeats a
/// request soon or not at all, so the newest replies matter most.
void dedup_table::drop_oldest(touched_rows& touched) {
  while (!fits(reply_bytes_, 0, limits_.bytes_max)) {
    auto [client, number] = by_age_.begin()->second;
    auto& entry = *clients_.find(client);
    auto& reply = entry.second.row.replies.at(number);
    discount(entry, number, reply);
    reply = no_reply(reply.in);
    touch(entry, touched);
  }
}

void dedup_table::count(client_entry& of, std::uint64_t number, const kept_reply& reply) {
  if (reply.at == lsn{0})
    return;
  of.second.reply_bytes += reply.bytes.size();
  reply_bytes_ += reply.bytes.size();
  by_age_.insert({reply.at, {of.first, number}});
}

void dedup_table::discount(
  client_entry& of, std::uint64_t number, const kept_reply& reply) {
  if (reply.at == lsn{0})
    return;
  of.second.reply_bytes -= reply.bytes.size();
  reply_bytes_ -= reply.bytes.size();
  by_age_.erase({reply.at, {of.first, number}});
}

} // namespace troupe::storage
