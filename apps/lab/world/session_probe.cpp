#include "apps/lab/world/session_probe.hpp"

#include "apps/lab/check/numbered_state.hpp"
#include "apps/lab/world/ask.hpp"
#include "storage/model/row_fetch.hpp"

#include <algorithm>
#include <array>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;
using storage::read_level;
using storage::space;

constexpr auto user_pause_max = duration{150ms};
constexpr auto user_deadline = duration{2s};
const auto user_slot = slot{77};

/// Writes the number unless it is there already: an earlier attempt without an answer may be
/// executed at any time.
storage::conditional_write write_of(std::uint64_t number) {
  const auto key = key_of_number(number);
  const auto before = number_before(number);
  auto condition = storage::precondition{key, storage::is_absent{}, space::app};
  if (before > 0)
    condition.what = storage::has_bytes{std::to_string(before)};
  return {
    {std::move(condition)},
    {{key, storage::row{0, 0, 0, std::to_string(number)}, space::app}},
    "done",
    "done before"};
}

} // namespace

void session_probe::act_later() {
  if (!stopped_)
    in_.engine->after(random_.between(duration{}, user_pause_max), [this] { act(); });
}

void session_probe::act() {
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client)
    act_later();
  else if (random_.chance(0.4))
    write(client);
  else
    read(client);
}

void session_probe::write(const router::data_client_actor& through) {
  auto request = router::data_write_request{};
  request.in = user_slot;
  request.what = write_of(number_);
  request.mode = storage::ack_mode::quorum;
  request.time_left = user_deadline;
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * user_deadline, std::move(request),
    [this](const router::data_reply& x) {
      newest_ = number_++;
      saw(x);
      act_later();
    },
    [this](const error&) { act_later(); });
}

void session_probe::read(const router::data_client_actor& through) {
  constexpr auto levels
    = std::array{read_level::session, read_level::session, read_level::slave};
  const auto key = random_.below(numbered_key_count);
  auto request = router::data_read_request{};
  request.in = user_slot;
  request.keys = {key_of_number(key)};
  request.what = storage::row_fetch{space::app};
  request.level = levels[random_.below(levels.size())];
  request.lag_max = random_.between(duration{300ms}, duration{5s});
  request.time_left = user_deadline;
  request.seen = seen_;
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * user_deadline, request,
    [this, key, level = request.level](const router::data_reply& x) {
      take(level, key, x);
      act_later();
    },
    [this](const error& why) {
      if (why == ec::wrong_state)
        in_.violated("sessions: a committed record was taken for lost: " + render(why));
      act_later();
    });
}

void session_probe::take(
  read_level level, std::uint64_t key, const router::data_reply& reply) {
  ++read_counts_[std::string{to_string(level)}];
  const auto rows = storage::decode_rows(reply.reply);
  if (!rows || rows->size() != 1) {
    in_.violated("sessions: a read has a malformed answer");
    return;
  }
  const auto& row = rows->front();
  const auto shown = std::uint64_t{row ? std::stoull(row->bytes) : 0};
  const auto least = number_in(key, newest_);
  if (shown < least)
    in_.violated(
      "sessions: a read of level " + std::string{to_string(level)} + " shows "
      + std::to_string(shown) + " in " + key_of_number(key) + ", but its user has seen "
      + std::to_string(least));
  newest_ = std::max(newest_, shown);
  saw(reply);
}

void session_probe::saw(const router::data_reply& x) {
  if (!seen_ || seen_->shard != x.seen.shard || seen_->at < x.seen.at)
    seen_ = x.seen;
}

} // namespace troupe::lab
