#include "router/redis/pubsub/waiting_lines.hpp"

#include "router/redis/commands/blocking.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

namespace troupe::router::redis {

std::string to_string(const place_in_line& x) {
  const auto mark = x.line == line_without_turns ? '*' : mark_of_turns;
  return fmt::format("{}{} {} {} {}", mark, x.waiter, x.client, x.key_count, x.line);
}

std::optional<place_in_line> parse_place_in_line(std::string_view text) {
  if (!text.starts_with(mark_of_turns) && !text.starts_with('*'))
    return std::nullopt;
  text.remove_prefix(1);
  auto result = place_in_line{};
  for (auto* field : {&result.waiter, &result.client, &result.key_count}) {
    const auto space = text.find(' ');
    const auto number = parse_integer(text.substr(0, space));
    if (space == std::string_view::npos || !number)
      return std::nullopt;
    *field = *number;
    text.remove_prefix(space + 1);
  }
  result.line = text;
  return result;
}

namespace {

pubsub_topic first_line_of(std::uint32_t database, std::string_view key = {}) {
  return {topic_kind::key, database, std::string{key}};
}

/// Returns the begin and the end of the lines of a key, or without one of the database.
template <class Lines>
auto lines_at(Lines& all, std::uint32_t database, std::optional<std::string_view> key) {
  return std::pair{
    all.lower_bound(first_line_of(database, key.value_or(""))),
    all.lower_bound(
      key ? first_line_of(database, std::string{*key} + '\0')
          : first_line_of(database + 1))};
}

} // namespace

// -- who waits

void waiting_lines::set(const node_id& node, const pubsub_topic& of, topic_interest to) {
  const auto place = parse_place_in_line(of.line);
  if (!place)
    return;
  const auto id = line_id{of.kind, of.scope, of.name, place->line};
  if (to.count == 0)
    return leave(place->waiter, id);
  const auto fresh
    = waiter_record{node, place->client, to.since_us, place->key_count > 1};
  auto& waiter = waiters_.try_emplace(place->waiter, fresh).first->second;
  if (!waiter.places.emplace(id, of.line).second)
    return;
  const auto [line, is_new] = lines_.try_emplace(id);
  if (is_new)
    awaited_->add(id.scope, id.name, 1);
  line->second.waiters.emplace(waiter.since_us, place->waiter);
  line->second.shared_count += waiter.has_several_keys ? 1 : 0;
}

void waiting_lines::leave(std::int64_t waiter, const line_id& id) {
  const auto found = waiters_.find(waiter);
  if (found == waiters_.end() || found->second.places.erase(id) == 0)
    return;
  const auto line = lines_.find(id);
  line->second.waiters.erase({found->second.since_us, waiter});
  line->second.shared_count -= found->second.has_several_keys ? 1 : 0;
  end_turn(line->second, waiter);
  erase_if_unused(line);
  if (found->second.places.empty())
    waiters_.erase(found);
}

void waiting_lines::erase_if_unused(line_map::iterator line) {
  if (!line->second.waiters.empty() || line->second.round)
    return;
  awaited_->add(line->first.scope, line->first.name, -1);
  lines_.erase(line);
}

void waiting_lines::drop(const node_id& node) {
  auto gone = std::vector<std::pair<std::int64_t, line_id>>{};
  for (const auto& [number, waiter] : waiters_)
    if (waiter.node == node)
      for (const auto& [id, text] : waiter.places)
        gone.emplace_back(number, id);
  for (const auto& [number, id] : gone)
    leave(number, id);
  silent_.erase(node);
}

std::vector<waiting_lines::address>
waiting_lines::addresses_of(std::int64_t client) const {
  auto result = std::vector<address>{};
  for (const auto& [number, waiter] : waiters_)
    if (waiter.client == client)
      for (const auto& [id, text] : waiter.places)
        result.push_back({waiter.node, {id.kind, id.scope, id.name, text}});
  return result;
}

std::optional<pubsub_topic> waiting_lines::first_competitor(const address& x) const {
  const auto place = parse_place_in_line(x.topic.line);
  if (!place || place->line == line_of_readers || place->line == line_without_turns)
    return std::nullopt;
  const auto id = line_id{x.topic.kind, x.topic.scope, x.topic.name, place->line};
  if (const auto line = lines_.find(id); line != lines_.end())
    for (const auto& [since_us, number] : line->second.waiters)
      if (const auto& waiter = waiters_.at(number); waiter.node == x.node)
        return pubsub_topic{id.kind, id.scope, id.name, waiter.places.at(id)};
  return std::nullopt;
}

// -- what masters do

void waiting_lines::evaluated(slot in, std::string_view notes) {
  const auto all = read_notes(notes);
  auto types = std::map<std::string_view, event_class>{};
  for (const auto& x : all)
    if (x.kind == note_kind::ready)
      types[x.name] = x.of;
  for (const auto& x : all) {
    if (x.kind == note_kind::touched || x.kind == note_kind::flushed) {
      const auto key
        = x.kind == note_kind::touched ? std::optional{x.name} : std::nullopt;
      for (auto [i, end] = lines_at(lines_, x.database, key); i != end; ++i)
        if (may_serve_line(i->first.line, x, types[x.name]))
          add_to_round(in, *i);
    } else if (x.kind == note_kind::served || x.kind == note_kind::exhausted) {
      attempted(x);
    }
  }
}

void waiting_lines::attempted(const note& x) {
  const auto found = waiters_.find(parse_integer(x.text).value_or(0));
  if (found == waiters_.end())
    return;
  auto& [number, waiter] = *found;
  waiter.is_skipped = x.kind == note_kind::served;
  const auto [begin, end] = lines_at(
    waiter.places, x.database, waiter.is_skipped ? std::nullopt : std::optional{x.name});
  for (auto i = begin; i != end; ++i) {
    auto& line = lines_.at(i->first);
    if (x.kind == note_kind::exhausted && line.in_turn.contains(number))
      line.has_more = false;
    end_turn(line, number);
  }
}

bool waiting_lines::must_wait(const upcoming_use& x) const {
  const auto shared = round_id{x.in, first_line_of(x.database)};
  if (!x.key) {
    const auto end = rounds_.lower_bound({x.in, first_line_of(x.database + 1)});
    return x.is_behind_others || rounds_.lower_bound(shared) != end;
  }
  const auto [begin, end] = lines_at(lines_, x.database, x.key);
  // A command that overtook others could begin new rounds, and keep them waiting.
  return std::any_of(begin, end, [&](const auto& line) {
    return x.is_behind_others || line.second.round.has_value()
           || (line.second.shared_count > 0 && rounds_.contains(shared));
  });
}

bool waiting_lines::must_yield(std::int64_t waiter, std::string_view key) const {
  const auto found = waiters_.find(waiter);
  if (found == waiters_.end())
    return false;
  const auto& places = found->second.places;
  const auto [begin, end] = lines_at(places, places.begin()->first.scope, key);
  return std::any_of(begin, end, [&](const auto& place) {
    const auto& line = lines_.at(place.first);
    return line.round.has_value() && !line.in_turn.contains(waiter);
  });
}

// -- rounds

bool waiting_lines::is_shared(std::uint32_t database, std::string_view key) const {
  const auto [begin, end] = lines_at(lines_, database, key);
  return std::any_of(begin, end, [](const auto& x) { return x.second.shared_count > 0; });
}

void waiting_lines::add_to_round(slot in, line_map::value_type& line) {
  auto& [id, record] = line;
  record.has_more = true;
  if (record.round)
    return;
  record.round.emplace(in, is_shared(id.scope, id.name) ? first_line_of(id.scope) : id);
  auto& lines = rounds_[*record.round].lines;
  lines.push_back(id);
  if (lines.size() == 1)
    plan(*record.round, time_point::min());
}

void waiting_lines::end_turn(line_record& line, std::int64_t waiter) {
  if (line.in_turn.erase(waiter) > 0 && line.in_turn.empty() && line.round)
    plan(*line.round, time_point::min());
}

void waiting_lines::plan(const round_id& id, time_point due) {
  due_.erase({std::exchange(rounds_.at(id).due, due), id});
  due_.emplace(due, id);
}

void waiting_lines::give_turns(
  line_map::value_type& line, bool waits_for_each, output& out) {
  auto& [id, record] = line;
  for (const auto& [since_us, number] : record.waiters) {
    auto& waiter = waiters_.at(number);
    if (waiter.is_skipped)
      continue;
    out.turns.push_back(
      {waiter.node, {id.kind, id.scope, id.name, waiter.places.at(id)}});
    waiter.is_skipped = !waits_for_each || silent_.contains(waiter.node);
    if (waiter.is_skipped)
      continue;
    record.in_turn.insert(number);
    if (id.line != line_of_readers)
      return;
  }
  record.has_more = false;
}

void waiting_lines::advance(const round_id& id, time_point now, output& out) {
  auto& round = rounds_.at(id);
  for (const auto number : std::exchange(lines_.at(round.lines.front()).in_turn, {})) {
    waiters_.at(number).is_skipped = true;
    silent_.insert(waiters_.at(number).node);
    ++round.miss_count;
    ++out.missed_count;
  }
  for (; !round.lines.empty(); round.lines.pop_front()) {
    const auto line = lines_.find(round.lines.front());
    if (line->second.has_more)
      give_turns(*line, round.miss_count < turn_deadlines_max, out);
    if (!line->second.in_turn.empty())
      return plan(id, now + turn_deadline_);
    line->second.round.reset();
    erase_if_unused(line);
  }
  rounds_.erase(id);
}

waiting_lines::output waiting_lines::advance(time_point now) {
  auto result = output{};
  while (wake_at() <= now) {
    const auto due = due_.extract(due_.begin());
    advance(due.value().second, now, result);
    awaited_->set_has_turns(!rounds_.empty());
  }
  return result;
}

time_point waiting_lines::wake_at() const {
  return due_.empty() ? time_point::max() : due_.begin()->first;
}

} // namespace troupe::router::redis
