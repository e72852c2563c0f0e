#include "apps/lab/world/expiry_probe.hpp"

#include "apps/lab/world/ask.hpp"
#include "storage/model/row_fetch.hpp"

#include <chrono>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

constexpr auto lasting_pause_max = duration{std::chrono::milliseconds{200}};
constexpr auto lasting_deadline = duration{std::chrono::seconds{2}};
// Longer than any run, and shorter than most jumps.
constexpr auto lasting_time = std::chrono::hours{2};

} // namespace

void expiry_probe::start() {
  expire_at_ms_
    = storage::to_wall_ms(in_.machines->front()->clock().wall_time() + lasting_time);
  act_later();
}

void expiry_probe::act_later() {
  if (!stopped_)
    in_.engine->after(random_.between(duration{}, lasting_pause_max), [this] { act(); });
}

void expiry_probe::act() {
  const auto client = in_.any_actor<router::data_client_actor>(random_);
  if (!client)
    act_later();
  else if (acknowledged_.empty() || random_.chance(0.3))
    write(client);
  else
    read(client);
}

void expiry_probe::write(const router::data_client_actor& through) {
  const auto place = static_cast<std::uint16_t>(random_.below(storage::slot_count));
  const auto row = lasting_row{fmt::format("lasting-{}", ++sent_count_), slot{place}};
  auto request = router::data_write_request{};
  request.in = row.in;
  request.what = storage::conditional_write{
    {},
    {{row.key, storage::row{0, 0, expire_at_ms_, "here"}, storage::space::app}},
    "done",
    "refused"};
  request.mode = storage::ack_mode::quorum;
  request.time_left = lasting_deadline;
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * lasting_deadline, std::move(request),
    [this, row](const router::data_reply&) {
      acknowledged_.push_back(row);
      act_later();
    },
    [this](const error&) { act_later(); });
}

void expiry_probe::read(const router::data_client_actor& through) {
  const auto row = acknowledged_[random_.below(acknowledged_.size())];
  auto request = router::data_read_request{};
  request.in = row.in;
  request.keys = {row.key};
  request.what = storage::row_fetch{storage::space::app};
  request.time_left = lasting_deadline;
  ask<router::data_reply>(
    in_.engine->system(), through, 2 * lasting_deadline, request,
    [this, row](const router::data_reply& x) {
      if (!in_.is_excused()) {
        ++judged_count_;
        const auto rows = storage::decode_rows(x.reply);
        if (!rows || rows->size() != 1 || !rows->front())
          in_.violated(
            fmt::format("expiry: the row {} is gone before its time", row.key));
      }
      act_later();
    },
    [this](const error&) { act_later(); });
}

} // namespace troupe::lab
