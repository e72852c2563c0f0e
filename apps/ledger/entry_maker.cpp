#include "apps/ledger/entry_maker.hpp"

#include <chrono>

#include <fmt/format.h>

namespace troupe::ledger {

namespace {

constexpr auto chain_length_max = 3;
constexpr auto burst_length_max = 6;
constexpr auto trouble_ms_max = 1'500;

} // namespace

entry_maker::entry_maker(lab::stage& on)
    : on_{on}, random_{on.random().fork()},
      erase_ratio_{on.uses(features::entities) || random_.chance(0.5) ? 0.12 : 0},
      has_recurring_jobs_{random_.chance(0.7)}, prefers_events_{
                                                  on.uses(features::messages)
                                                  && random_.chance(0.5)} {
  // Each seed has other slots.
  for (auto count = 2 + random_.below(3); count > 0; --count)
    books_.push_back(fmt::format("book{}-{}", count, random_.below(1'000)));
}

Entry entry_maker::make(Entry::Way way, const std::string& book) {
  auto result = Entry{};
  result.set_id(++last_id_);
  result.set_way(way);
  result.set_book(book);
  result.set_reads_row(random_.chance(0.2));
  result.set_erases(random_.chance(erase_ratio_));
  return result;
}

Entry entry_maker::next() {
  const auto is_keyed = random_.chance(on_.uses(features::entities) ? 0.4 : 0.1);
  auto result = make(is_keyed ? Entry::KEYED_CALL : Entry::CALL, any_book());
  if (on_.uses(features::jobs) && random_.chance(0.15)) {
    result.set_way(Entry::DESK_JOB);
    result.set_name(fmt::format("job {}", result.id()));
    result.set_delay_ms(any_delay_ms());
  } else if (
    !is_keyed
    && random_.chance(
      on_.uses(features::messages) || on_.uses(features::entities) ? 0.15 : 0)) {
    result.set_may_be_stored(true);
    if (random_.chance(0.6))
      add_trouble(result, Entry::BUSY);
  } else if (random_.chance(0.15)) {
    add_trouble(
      result, static_cast<Entry::Trouble>(Entry::BUSY + random_.below(Entry::REFUSES)));
    if (random_.chance(0.5))
      result.clear_trouble_until_ms();
  } else {
    // Its refusals would not be stored.
    result.set_is_idempotent(is_keyed && random_.chance(0.3));
  }
  add_sends(result, 1);
  return result;
}

void entry_maker::add_sends(Entry& to, int depth) {
  if (depth > chain_length_max)
    return;
  const auto draws = [&](const char* feature, double ratio) {
    return random_.chance((on_.uses(feature) ? ratio : 0.04) / (depth * depth));
  };
  if (draws(features::messages, 0.6))
    add_messages(to, depth);
  for (auto i = 0; i < 2; ++i)
    if (draws(features::timers, 0.6))
      add_timer(to, depth);
  if (on_.uses(features::jobs) && draws(features::jobs, 0.6))
    add_job(to, depth);
}

void entry_maker::add_messages(Entry& to, int depth) {
  const auto& receiver = any_book();
  const auto way = random_.chance(prefers_events_ ? 0.4 : 0.75) ? Entry::MESSAGE
                   : random_.chance(0.8)                        ? Entry::EVENT
                                                                : Entry::TO_DESK;
  for (auto count = random_.chance(0.3) ? 1 + random_.below(burst_length_max) : 1;
       count > 0; --count) {
    auto& x = *to.add_sends() = make(way, receiver);
    if (way == Entry::TO_DESK)
      continue;
    x.set_is_idempotent(random_.chance(0.2));
    x.set_may_be_dropped(way == Entry::EVENT && !has_subscription_);
    if (random_.chance(0.04)) {
      add_trouble(x, random_.chance(0.8) ? Entry::BUSY : Entry::THROWS);
    } else if (way == Entry::MESSAGE && random_.chance(0.15)) {
      add_refusal(x, to.book());
    } else if (way == Entry::MESSAGE && random_.chance(0.05)) {
      add_trouble(x, Entry::REFUSES); // It becomes a dead letter.
      continue;
    }
    add_sends(x, depth + 1);
  }
}

void entry_maker::add_timer(Entry& to, int depth) {
  const auto is_named = random_.chance(0.6);
  auto& x = *to.add_sends() = make(Entry::TIMER, is_named ? to.book() : any_book());
  x.set_delay_ms(random_.chance(0.03) ? endless_delay.count() : any_delay_ms());
  if (is_named) {
    // With the name of the timer that fires, it recurs.
    const auto recurs = to.way() == Entry::TIMER && !to.name().empty();
    x.set_name(recurs ? to.name() : fmt::format("timer {}", random_.below(3)));
    if (random_.chance(0.2))
      return x.set_way(Entry::CANCEL);
  }
  if (random_.chance(0.05))
    add_trouble(x, Entry::BUSY);
  else if (!is_named && random_.chance(0.15))
    add_refusal(x, to.book());
  add_sends(x, depth + 1);
}

// A name belongs to one book, whose order of entries says which change is the last.
void entry_maker::add_job(Entry& to, int depth) {
  const auto recurs = has_recurring_jobs_ && random_.chance(0.12);
  auto& x = *to.add_sends()
    = recurs ? make(Entry::RECURRING_JOB, archive_name) : make(Entry::JOB, any_book());
  const auto is_shared = recurs || random_.chance(0.5);
  const auto number = is_shared ? random_.below(2) : x.id();
  x.set_name(fmt::format("{} {} {}", to.book(), recurs ? "every" : "once", number));
  x.set_delay_ms(recurs ? 1'000 : any_delay_ms());
  if (is_shared && random_.chance(0.15))
    return x.set_way(Entry::UNSCHEDULE);
  if (random_.chance(recurs ? 0.4 : 0.05))
    add_trouble(x, recurs && random_.chance(0.5) ? Entry::REFUSES : Entry::BUSY);
  if (!recurs)
    add_sends(x, depth + 1);
}

void entry_maker::add_trouble(Entry& to, Entry::Trouble what) {
  const auto now = std::chrono::ceil<std::chrono::milliseconds>(on_.now());
  const auto length_ms = 1 + static_cast<std::int64_t>(random_.below(trouble_ms_max));
  to.set_trouble(what);
  to.set_trouble_until_ms(now.count() + to.delay_ms() + length_ms);
}

// A refusal that passes shows whether a repeat runs the method after its failure method.
void entry_maker::add_refusal(Entry& to, const std::string& sender) {
  add_trouble(to, Entry::REFUSES);
  if (random_.chance(0.3))
    to.clear_trouble_until_ms();
  *to.mutable_on_failure() = make(Entry::FAILURE, sender);
}

// Short delays let a firing meet the next change of its timer or job.
std::int64_t entry_maker::any_delay_ms() {
  const auto longest = random_.chance(0.5) ? 150U : 2'000U;
  return 1 + static_cast<std::int64_t>(random_.below(longest));
}

} // namespace troupe::ledger
