#include "apps/redis/batch_writer.hpp"

#include "router/redis/commands/database_commands.hpp"
#include "router/redis/protocol/integer.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::apps::redis {

using namespace router::redis;

namespace {

constexpr auto round_weight = std::size_t{2'048};
constexpr auto round_bytes = std::size_t{1} << 20;

// Only transactions come near these. A larger one is applied in several records.
constexpr auto round_weight_max = std::size_t{65'536};
constexpr auto round_bytes_max = std::size_t{4} << 20;

error refusal_of_step(const import_step& step, std::string_view why) {
  auto what = std::string{"a command"};
  if (const auto x = decode_data_command(step.what.bytes)) {
    auto words = std::vector{x->spec->name};
    x->for_each_key([&words](std::string_view key) { words.push_back(key); });
    if (x->spec->name.starts_with("import."))
      words.front() = "restore";
    what = command_description(words);
  }
  return fail(
    ec::unexpected_answer,
    fmt::format("cannot apply {}: the cluster says {}", what, why));
}

} // namespace

error batch_writer::add(
  const target_database& into, slot_command x, std::uint64_t position, bool continues) {
  if (
    weight_ + x.weight > round_weight_max
    || bytes_ + x.what.bytes.size() > round_bytes_max)
    if (auto why = flush())
      return why;
  weight_ += x.weight;
  bytes_ += x.what.bytes.size();
  last_position_ = position;
  auto& to = batches_[{into.terms.id, x.in}];
  to.database = into.terms;
  to.steps.push_back({position, continues, std::move(x.what)});
  return {};
}

bool batch_writer::is_full() const {
  return weight_ >= round_weight || bytes_ >= round_bytes;
}

std::span<const import_step> batch_writer::batch::next() const {
  return std::span{steps}.subspan(
    done_count, std::min(sent_count_max, steps.size() - done_count));
}

error batch_writer::batch::take(std::string_view reply) {
  constexpr auto eviction_count_max = 100;
  if (std::exchange(needs_room, false))
    return {};
  const auto sent = next();
  auto text = reply.substr(0, reply.find('\r'));
  const auto index_in = [&sent](std::string_view digits, std::size_t end) {
    const auto x = parse_integer(digits).value_or(-1);
    return x >= 0 && static_cast<std::size_t>(x) < sent.size() + end ? x : -1;
  };
  if (text.starts_with(':') && index_in(text.substr(1), 1) > 0) {
    done_count += static_cast<std::size_t>(index_in(text.substr(1), 1));
    eviction_count = 0;
    return {};
  }
  if (text.starts_with("-FENCED"))
    return fail(ec::cancelled, "a later import has begun to write to the same database");
  if (text.starts_with("-STEP ")) {
    text.remove_prefix(6);
    const auto space = text.find(' ');
    // One evaluation evicts only so many keys, and a failed batch takes that back.
    needs_room = text.substr(space + 1).starts_with("OOM")
                 && database.policy != eviction_policy::noeviction
                 && ++eviction_count <= eviction_count_max;
    if (needs_room)
      return {};
    const auto index = std::max<std::int64_t>(index_in(text.substr(0, space), 0), 0);
    return refusal_of_step(sent[static_cast<std::size_t>(index)], text.substr(space + 1));
  }
  if (sent.size() == 1)
    return refusal_of_step(sent.front(), text.substr(text.empty() ? 0 : 1));
  sent_count_max
    = sent.size() / 2; // Together they may have been too much for one record.
  return {};
}

error batch_writer::flush() {
  if (batches_.empty())
    return {};
  if (auto why = before_round_())
    return why;
  while (!batches_.empty()) {
    auto calls = std::vector<slot_call>{};
    for (const auto& [place, x] : batches_)
      calls.push_back(
        {place.second, x.needs_room
                         ? database_command(make_room_id, x.database)
                         : batch_command(x.database, place.second, run_, x.next())});
    const auto replies = send_(calls);
    if (!replies)
      return replies.error();
    auto reply = replies->begin();
    for (auto& x : batches_)
      if (auto why = x.second.take(*reply++))
        return why;
    std::erase_if(batches_, [](const auto& x) { return x.second.next().empty(); });
  }
  weight_ = bytes_ = 0;
  done_position_ = last_position_;
  return {};
}

} // namespace troupe::apps::redis
